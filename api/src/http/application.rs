//! Requests with the token of an application that uses another protocol. It can read a few routes of its own meetings.

use axum::extract::{FromRequestParts, MatchedPath};
use axum::http::request::Parts;
use futures_util::future::BoxFuture;
use plenary_directory::model::MeetingId;

use super::caller::SignedInUser;
use super::problem::Problem;
use crate::app::App;
use crate::auth::User;
use crate::client_address::ClientAddress;

/// The routes that an application can read, below `/api/meeting/{meeting_id}/`.
const READABLE: [&str; 4] = ["chat", "chat/export", "attendance", "attendance/export"];

type Identify =
    for<'r> fn(&'r App, &'r Parts, ClientAddress, MeetingId) -> BoxFuture<'r, Result<Option<User>, Problem>>;

/// Identifies the application that has created a meeting; `None` for a token of another kind. A transport supplies it.
#[derive(Debug)]
pub(crate) struct Applications(pub(crate) Identify);

/// `None` unless the request has an application's token, and its route accepts that.
pub(super) async fn reader(app: &App, meeting: MeetingId, parts: &mut Parts) -> Result<Option<SignedInUser>, Problem> {
    let route = parts.extensions.get::<MatchedPath>().and_then(|route| route.as_str().split_once("{meeting_id}/"));
    if !parts.method.is_safe() || !route.is_some_and(|(_, rest)| READABLE.contains(&rest)) {
        return Ok(None);
    }
    let Ok(address) = ClientAddress::from_request_parts(parts, app).await;
    let identify = app.feature::<Applications>().0;
    let Some(user) = identify(app, parts, address, meeting).await? else { return Ok(None) };
    SignedInUser::new(app, user, None, parts).await.map(Some)
}
