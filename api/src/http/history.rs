//! Makes archived meetings readable for the routes that name a meeting, so that no handler needs to know about them.

use axum::extract::{FromRequestParts, MatchedPath, Request, State};
use axum::http::Method;
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};

use super::caller::MeetingPath;
use super::problem::Problem;
use crate::app::App;

/// The middleware for routes whose first parameter may be a meeting id.
pub(crate) async fn include_meeting(State(app): State<App>, request: Request, next: Next) -> Response {
    let (mut parts, body) = request.into_parts();
    let route = parts.extensions.get::<MatchedPath>().map_or("", MatchedPath::as_str);
    let has_meeting = route.contains("{meeting_id}") && parts.method != Method::OPTIONS;
    // A meeting whose archive is lost can still be deleted by an administrator.
    let needs_content = !(parts.method == Method::DELETE && route.ends_with("{meeting_id}"));
    let meeting = if has_meeting { MeetingPath::from_request_parts(&mut parts, &app).await.ok() } else { None };
    let response = next.run(Request::from_parts(parts, body));
    let Some(MeetingPath(meeting)) = meeting else { return response.await };
    app.history
        .about(meeting, needs_content, response)
        .await
        .unwrap_or_else(|error| Problem::from(error).into_response())
}
