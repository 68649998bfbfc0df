//! The requests in which the id of a share stands for its meeting: those that play recordings, and no others.

use axum::extract::MatchedPath;
use axum::http::request::Parts;
use plenary_directory::model::MeetingId;

use crate::app::App;

/// The meeting that the id in a request's path refers to.
pub(super) async fn resolve(app: &App, parts: &Parts, id: MeetingId) -> MeetingId {
    let route = parts.extensions.get::<MatchedPath>().map_or("", MatchedPath::as_str);
    let plays = route.ends_with("{meeting_id}/recordings")
        || route.ends_with("/recordings/search")
        || route.contains("/recordings/{recording_id}");
    if plays && parts.method.is_safe() { app.codes.behind_share(id).await } else { id }
}
