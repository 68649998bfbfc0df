//! Requests with the token of a join link. It counts as a user token, but only in the routes of its meeting.

use axum::extract::{FromRequestParts, RawPathParams};
use axum::http::request::Parts;

use super::caller::{bearer_token, count_request, quota_key, state_at, token_required};
use super::problem::{Code, Problem};
use crate::app::App;
use crate::auth::join_link::LinkToken;
use crate::auth::{TokenError, User};
use crate::client_address::ClientAddress;
use crate::input;

/// Extracts a valid token of a join link, and its user.
pub(crate) struct LinkedCaller(pub(crate) LinkToken, pub(crate) User);

impl FromRequestParts<App> for LinkedCaller {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let link = app.tokens.verify_join_link(bearer_token(parts)?.ok_or_else(token_required)?).map_err(refusal)?;
        let path = RawPathParams::from_request_parts(parts, app).await.ok();
        if !path.iter().flatten().any(|(name, id)| name == "meeting_id" && input::id(id) == Some(link.meeting)) {
            let message = "the token of a join link works only in its own meeting: send a user token or an API key";
            return Err(Problem::new(Code::AccessDenied, message));
        }
        let Ok(address) = ClientAddress::from_request_parts(parts, app).await;
        let state = state_at(app, link.revision, address).await?;
        let user = link.user(&state, app.services.clock.now()).ok_or_else(|| refusal(TokenError::Invalid))?;
        count_request(app, &quota_key(&user), parts)?;
        Ok(Self(link, user))
    }
}

fn refusal(error: TokenError) -> Problem {
    let (code, fault) =
        if error == TokenError::Expired { (Code::TokenExpired, "expired") } else { (Code::InvalidToken, "invalid") };
    let message = format!("this join link is {fault}: get a new one from the application");
    Problem::of_field(code, "Authorization", fault, message)
}
