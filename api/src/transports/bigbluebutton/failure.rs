//! Failed calls, as XML or JSON for programs, and as a page for people.

use std::time::Duration;

use axum::Json;
use axum::http::header::{CONTENT_SECURITY_POLICY, RETRY_AFTER};
use axum::http::{HeaderName, StatusCode};
use axum::response::{Html, IntoResponse, Response};
use plenary_input::text::shortened;
use quick_xml::escape::partial_escape;
use serde_json::json;

use super::xml::Xml;
use crate::http::file::POLICY;
use crate::http::problem::{Code, Problem};

#[derive(Debug)]
pub(super) struct Failure {
    /// The `messageKey`.
    key: &'static str,
    message: String,
    /// 200, as clients expect, unless the same call may work later.
    status: StatusCode,
    retry_after: Option<Duration>,
}

impl Failure {
    pub(super) fn new(key: &'static str, message: impl Into<String>) -> Self {
        Self { key, message: shortened(message.into()), status: StatusCode::OK, retry_after: None }
    }

    pub(super) fn invalid(parameter: &str, problem: &str) -> Self {
        Self::new("validationError", format!("`{parameter}` {problem}"))
    }

    pub(super) fn no_meeting() -> Self {
        Self::new("notFound", "this meeting has ended or has not started: open it again from your course or room")
    }

    /// For the calls whose answer is JSON.
    pub(super) fn json(self) -> Response {
        let failed = json!({"response": {"returncode": "FAILED", "messageKey": self.key, "message": self.message}});
        (self.status, self.retry_header(), Json(failed)).into_response()
    }

    fn retry_header(&self) -> Option<[(HeaderName, String); 1]> {
        self.retry_after.map(|after| [(RETRY_AFTER, after.as_secs().max(1).to_string())])
    }

    pub(super) fn page(self) -> Response {
        let page = format!(
            "<!doctype html><html lang=en><meta charset=utf-8><meta name=viewport content='width=device-width'>\
            <title>You can't join this meeting</title><style>:root{{color-scheme:light dark;font:1rem/1.5 system-ui}}\
            main{{max-width:32rem;margin:15vh auto;padding:1rem}}p::first-letter{{text-transform:uppercase}}</style>\
            <main><h1>You can't join this meeting</h1><p>{}.</p><small>{}</small></main></html>",
            partial_escape(self.message),
            self.key
        );
        let status = if self.status.is_success() { StatusCode::FORBIDDEN } else { self.status };
        (status, [(CONTENT_SECURITY_POLICY, POLICY)], Html(page)).into_response()
    }
}

impl<T: Into<Problem>> From<T> for Failure {
    fn from(problem: T) -> Self {
        let Problem { code, message, retry_after, .. } = problem.into();
        if matches!(code, Code::MeetingNotFound | Code::MeetingEnded) {
            return Self::no_meeting();
        }
        let is_temporary = retry_after.is_some() || code.status().is_server_error();
        // Platforms show the message to people, who see no headers.
        let message = message.replace("after the time in `Retry-After`", "in a minute");
        let status = if is_temporary { code.status() } else { StatusCode::OK };
        Self { key: code.as_str(), message, status, retry_after }
    }
}

impl IntoResponse for Failure {
    fn into_response(self) -> Response {
        (self.status, self.retry_header(), Xml::default().text("returncode", "FAILED").message(self.key, &self.message))
            .into_response()
    }
}
