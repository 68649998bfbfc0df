//! The credentials of WHIP and WHEP clients.

use axum::extract::FromRequestParts;
use axum::http::request::Parts;

use super::options::Consents;
use crate::app::App;
use crate::auth::audit::AuditContext;
use crate::auth::{Action, User};
use crate::features::recordings::consent::give_consent;
use crate::features::streams::commands::program_consent;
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
    /// Stores the client's consents, if it sent any, and returns the room token.
    pub(super) async fn into_token(self, consents: Consents) -> Result<String, Problem> {
        let Self { token, request } = self;
        if consents.recording.or(consents.streaming).is_some() {
            let state = request.check(Action::TakePart).await?;
            let participant = request.participant(&state).ok_or_else(|| request.not_connected())?.id;
            if let Some(agrees) = consents.recording {
                let context = request.requester.audit_context();
                give_consent(&request.app, context, request.id, participant, agrees).await?;
            }
            if let Some(command) = program_consent(&request.app, request.id, participant, consents.streaming) {
                // The idempotency key can stand for only one command.
                let context = AuditContext { request: None, ..request.requester.audit_context() };
                request.app.propose(context, Some(request.id), command).await?;
            }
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
