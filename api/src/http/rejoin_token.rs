//! Extracts and verifies rejoin tokens.

use std::sync::Arc;

use axum::extract::MatchedPath;
use axum::http::request::Parts;
use plenary_directory::model::MeetingId;
use plenary_directory::state::State;

use super::access::find_state;
use super::caller::bearer_token;
use super::problem::{Code, Problem};
use super::revision::Consistency;
use crate::app::App;
use crate::auth::Rejoin;
use crate::auth::credential::Credential;

pub(crate) fn token_in(app: &App, parts: &Parts) -> Result<Option<Rejoin>, Problem> {
    Ok(bearer_token(parts)?.and_then(|token| app.tokens.verify_rejoin(token).ok()))
}

/// Returns the rejoin token if the request is about recordings. All other requests require joining first, so that the
/// password, the lock and the waiting room apply.
pub(crate) fn token_for_recordings(app: &App, parts: &Parts) -> Result<Option<Rejoin>, Problem> {
    let route = parts.extensions.get::<MatchedPath>();
    let is_accepted = route.is_some_and(|route| route.as_str().contains("/recordings"));
    if is_accepted { token_in(app, parts) } else { Ok(None) }
}

/// Returns a state in which a rejoin token is valid for the meeting.
pub(crate) async fn check(app: &App, id: MeetingId, rejoin: &Rejoin) -> Result<Arc<State>, Problem> {
    let invalid = |fault, message: &str| Problem::of_field(Code::InvalidToken, "Authorization", fault, message);
    if rejoin.meeting != id {
        return Err(invalid("mismatch", "the rejoin token is for another meeting: join this one without it"));
    }
    let ended = |_| invalid("invalid", "the rejoin token was revoked, for example by a removal: join without it");
    let check = |state: &State| {
        let token = Credential::RejoinToken(rejoin, state.participant(id, rejoin.participant));
        token.check(state, app.services.clock.now()).map_err(ended)
    };
    find_state(app, Consistency::Local, check).await
}
