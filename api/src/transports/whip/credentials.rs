//! The credentials of WHIP and WHEP clients.

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use plenary_directory::model::ConsentSource;

use crate::app::App;
use crate::auth::{Action, User};
use crate::features::recordings::consent::give_consent;
use crate::http::caller::{MaybeCaller, bearer_token};
use crate::http::participation::ParticipantRequest;
use crate::http::problem::Problem;

/// The credentials with which a WHIP or WHEP client joins.
#[derive(Debug)]
pub(crate) enum JoinCredentials {
    /// A user token, or none for guests.
    User(Option<Box<User>>),
    /// The room token of an existing participant, whose session this client takes over.
    Participant(Box<ExistingParticipant>),
}

/// A participant whose session a WHIP or WHEP client takes over.
#[derive(Debug)]
pub(crate) struct ExistingParticipant {
    token: String,
    request: ParticipantRequest,
}

impl ExistingParticipant {
    /// Stores the client's recording consent, if it sent one, and returns the room token.
    pub(crate) async fn into_token(self, recording_consent: Option<bool>) -> Result<String, Problem> {
        let Self { token, request } = self;
        if let Some(agrees) = recording_consent {
            let state = request.check(Action::TakePart).await?;
            let participant = request.participant(&state).ok_or_else(|| request.not_connected())?.id;
            let context = request.requester.audit_context();
            give_consent(&request.app, context, request.id, participant, ConsentSource::Program, agrees).await?;
        }
        Ok(token)
    }
}

impl JoinCredentials {
    /// Whether the client joins the audience.
    pub(super) fn is_viewer(&self, app: &App) -> bool {
        let Self::Participant(participant) = self else { return false };
        app.tokens.verify_room(&participant.token).is_ok_and(|grant| grant.audience)
    }
}

impl FromRequestParts<App> for JoinCredentials {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let token = bearer_token(parts)?.filter(|token| app.tokens.verify_room(token).is_ok()).map(str::to_owned);
        let Some(token) = token else {
            let MaybeCaller(user) = MaybeCaller::from_request_parts(parts, app).await?;
            return Ok(Self::User(user.map(Box::new)));
        };
        let request = ParticipantRequest::from_request_parts(parts, app).await?;
        request.check(Action::TakePart).await?;
        Ok(Self::Participant(Box::new(ExistingParticipant { token, request })))
    }
}
