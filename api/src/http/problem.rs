//! Error responses with a status, a stable code, and a message that names the cause and the fix.

mod code;
mod convert;
mod denial;
mod quotas;
mod rejection;

use std::time::Duration;

use axum::response::{IntoResponse, Response};
use plenary_directory::model::TenantId;
use plenary_input::text::shortened;
use plenary_protocol::{ErrorCode, FieldError};
use schemars::JsonSchema;
use serde::Serialize;

use crate::limits::rate::QuotaStatus;
pub(crate) use code::Code;

/// An error response.
#[derive(Debug, Clone)]
pub(crate) struct Problem {
    pub(crate) code: Code,
    /// The code in the signalling protocol. `Internal` unless signalling requests can cause this error.
    pub(crate) signalling_code: ErrorCode,
    /// What happened, and how to fix it.
    pub(crate) message: String,
    pub(crate) errors: Vec<FieldError>,
    pub(crate) retry_after: Option<Duration>,
    pub(crate) choices: Vec<TenantChoice>,
    pub(crate) limit: Option<ReachedLimit>,
}

/// The limit that a request has reached.
#[derive(Debug, Clone, Copy, Serialize, JsonSchema)]
pub(crate) struct ReachedLimit {
    /// What is counted, such as `whiteboards_per_date`.
    name: &'static str,
    max: u32,
}

/// A tenant in which the caller has an account.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct TenantChoice {
    pub(crate) campus_id: TenantId,
    /// The caller's name in that tenant.
    pub(crate) name: String,
}

impl Problem {
    /// An error that is not tied to a particular field.
    pub(crate) fn new(code: Code, message: impl Into<String>) -> Self {
        Self {
            code,
            signalling_code: ErrorCode::Internal,
            message: shortened(message.into()),
            errors: Vec::new(),
            retry_after: None,
            choices: Vec::new(),
            limit: None,
        }
    }

    /// The refusal of one more of something. Its code is general, so `name` lets a client say what to do.
    pub(crate) fn of_limit(name: &'static str, max: impl TryInto<u32>, message: impl Into<String>) -> Self {
        let limit = Some(ReachedLimit { name, max: max.try_into().unwrap_or(u32::MAX) });
        Self { limit, ..Self::new(Code::Conflict, message) }
    }

    pub(crate) fn in_signalling(self, signalling_code: ErrorCode) -> Self {
        Self { signalling_code, ..self }
    }

    /// An error that one field caused. `fault` is the stable code for that field.
    pub(crate) fn of_field(code: Code, path: &str, fault: &str, message: impl Into<String>) -> Self {
        let message = shortened(message.into());
        let field = FieldError { path: path.to_owned(), code: fault.to_owned(), message: message.clone() };
        Self { errors: vec![field], ..Self::new(code, message) }
    }

    /// If this is the error for `rejection`, replaces its general message with the cause that applies, and keeps its
    /// codes. Stored rejections can't get more detail, because nodes of different releases must agree on them.
    pub(crate) fn with_cause(mut self, rejection: impl Into<Self>, cause: impl FnOnce() -> Option<String>) -> Self {
        if self.message == rejection.into().message
            && let Some(cause) = cause()
        {
            self.message = shortened(cause);
            self.errors.iter_mut().for_each(|error| error.message.clone_from(&self.message));
        }
        self
    }

    /// An error for all invalid fields, or `Ok` if there are none.
    pub(crate) fn of_fields(errors: Vec<FieldError>) -> Result<(), Self> {
        let Some(first) = errors.first() else { return Ok(()) };
        let message = match errors.len() {
            1 => first.message.clone(),
            all => format!("{} ({} more in `errors`)", first.message, all - 1),
        };
        Err(Self { errors, ..Self::new(Code::ValidationFailed, message) })
    }

    /// The error for meetings that do not exist or that the caller has no access to. It must be the same for both.
    pub(crate) fn meeting_not_found() -> Self {
        let message = "there is no meeting with this id that you can access: check the meeting id";
        Self::of_field(Code::MeetingNotFound, "meeting_id", "not_found", message)
    }

    /// The error for kinds of clients that never get media keys.
    pub(crate) fn e2ee_required() -> Self {
        let message = "this meeting is end-to-end encrypted, so viewers, WHIP and WHEP clients can't join: join as a \
            regular participant in a browser, with the link or passphrase from the host";
        Self::new(Code::E2eeRequired, message)
    }

    /// An internal error.
    pub(crate) fn internal() -> Self {
        Self::new(Code::Internal, "internal server error: try again, and report the `request_id` if it happens again")
    }

    /// The error for a repeated request whose original response contained a secret that is not stored.
    pub(crate) fn shown_once(what: &str) -> Self {
        let message = format!(
            "this request was already processed, and {what} is shown only once: revoke it and create a new one"
        );
        Self::new(Code::Conflict, message)
    }

    /// Replaces a `PayloadTooLarge` error for a meeting with one that names the fields and their combined size limit.
    pub(crate) fn with_meeting_limit(self) -> Self {
        if self.code != Code::PayloadTooLarge {
            return self;
        }
        let message = "`participants`, `meeting_description`, `meeting_location` and `meeting_meta_data` are limited \
            to 28,000 bytes in total, and each person counts as 4 extra bytes: shorten them, or invite fewer people";
        Self::of_field(Code::PayloadTooLarge, "participants", "too_large", message)
    }

    /// The error for callers who have reached a rate limit.
    pub(crate) fn rate_limited(QuotaStatus { name, limit, resets_in, .. }: QuotaStatus) -> Self {
        let message =
            format!("rate limit exceeded (at most {limit} {name} a minute): try again after the time in `Retry-After`");
        Self { retry_after: Some(resets_in), ..Self::new(Code::RateLimitExceeded, message) }
    }

    /// The error for a cluster without a quorum.
    pub(crate) fn no_quorum(retry_after: Duration) -> Self {
        let message =
            "the cluster has no quorum because too few nodes respond: try again after the time in `Retry-After`";
        Self { retry_after: Some(retry_after), ..Self::new(Code::NoQuorum, message) }
    }
}

impl IntoResponse for Problem {
    /// Sets only the status. `envelope::finish_response` adds the body later, because that needs the request.
    fn into_response(self) -> Response {
        let mut response = self.code.status().into_response();
        response.extensions_mut().insert(self);
        response
    }
}

/// A human-readable size, such as `5.4 GB`.
pub(crate) fn shown_size(bytes: u64) -> String {
    let units = [(1_000_000_000, "GB"), (1_000_000, "MB"), (1_000, "kB")];
    let Some((unit, name)) = units.into_iter().find(|(unit, _)| bytes >= *unit) else {
        return format!("{bytes} bytes");
    };
    let (whole, tenth) = (bytes / unit, bytes % unit * 10 / unit);
    if tenth == 0 { format!("{whole} {name}") } else { format!("{whole}.{tenth} {name}") }
}
