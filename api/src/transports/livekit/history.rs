//! Lets a key read the chat and the attendance of the rooms that it has created, also after their end.

use axum::http::request::Parts;
use futures_util::future::BoxFuture;
use plenary_directory::model::{KeyId, MeetingId, UserId};

use super::access::authenticate;
use super::token::{self, DEVELOPMENT_KEY};
use crate::app::App;
use crate::auth::{GUEST, User};
use crate::client_address::ClientAddress;
use crate::http::caller::bearer_token;
use crate::http::problem::Problem;

/// The key as a user, if the request has one of its tokens. See [`crate::http::application::Applications`].
pub(crate) fn reader<'r>(
    app: &'r App,
    parts: &'r Parts,
    address: ClientAddress,
    meeting: MeetingId,
) -> BoxFuture<'r, Result<Option<User>, Problem>> {
    Box::pin(async move {
        let issuer = bearer_token(parts)?.and_then(|token| token::issuer(token).ok()).unwrap_or_default();
        if issuer != DEVELOPMENT_KEY && issuer.parse::<KeyId>().is_err() {
            return Ok(None);
        }
        let access = authenticate(app, parts, address).await?;
        access.count_request(app, parts)?;
        let (id, grants) = (UserId::of_application(access.key.id), &access.claims.video);
        let state = app.directory().read_linearizable().await?;
        let record = state.listed_meeting(meeting).filter(|record| record.creator == id);
        let record = record.ok_or_else(Problem::meeting_not_found)?;
        let is_named = grants.room == record.name || grants.room == meeting.to_string();
        access.require(grants.room_admin && is_named, "roomAdmin")?;
        // As a guest, the key learns nothing from the user directory.
        let (tenant, name, user_type) =
            (access.key.tenant.clone(), Some(access.key.name.clone()), Some(GUEST.to_owned()));
        Ok(Some(User { name, user_type, ..User::new(id, tenant) }))
    })
}
