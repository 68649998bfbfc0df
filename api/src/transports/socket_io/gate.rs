//! Authenticates Socket.IO clients and builds their join requests.

use plenary_directory::model::MeetingId;
use plenary_protocol::Reply;
use serde_json::{Map, Value, json};

use super::arguments::{decoded, fields};
use super::engine::Transport;
use super::events::{acknowledgement_of, refusal};
use crate::app::App;
use crate::auth::TokenError;
use crate::auth::join_link::is_link_token;
use crate::client_address::ClientAddress;
use crate::http::in_process::{Answer, Call, InProcess};
use crate::http::problem::Problem;
use crate::input;
use crate::limits::connections::ConnectionPermits;

const NO_MEETING: &str = "there is no meeting with this id that you can access: check `meeting`";

/// The error for a missing token. It says where to put the token, because client libraries offer several places.
const NO_TOKEN: &str = "there is no meeting with this id that guests can join, and this client has sent no token: check \
    `meeting`, or send a token in `auth.token` or in the header `Authorization`";

/// The services that all clients share.
#[derive(Clone)]
pub(super) struct Gate {
    pub(super) app: App,
    pub(super) rest: InProcess,
}

/// The credentials and options that a client sent on connecting or with `join-meeting`.
#[derive(Debug, Clone, Default)]
pub(super) struct Auth {
    /// A user token, an API key, or the room token of a participant.
    token: Option<String>,
    /// The ticket for continuing the client's last session.
    ticket: Option<String>,
    /// The meeting to join.
    meeting: Option<String>,
    /// Additional fields for the join request, such as a guest's name.
    details: Map<String, Value>,
    /// The token is valid.
    pub(super) is_known: bool,
}

impl Auth {
    fn read(mut fields: Map<String, Value>) -> Self {
        let mut text = |names: &[&str]| {
            let found: Vec<Value> = names.iter().filter_map(|name| fields.remove(*name)).collect();
            let found = found.iter().filter_map(Value::as_str).map(str::trim).find(|text| !text.is_empty());
            found.map(str::to_owned)
        };
        let (token, ticket) = (text(&["token"]), text(&["ticket"]));
        // Accept the token in the form of an `Authorization` header, too.
        let token = token.map(|token| token.trim_start_matches("Bearer ").trim().to_owned());
        let meeting = text(&["meeting", "meeting_id"]);
        Self { token, ticket, meeting, details: fields, is_known: false }
    }

    /// A copy in which the given fields override the current ones.
    pub(super) fn with(&self, fields: Map<String, Value>) -> Self {
        let Self { token, ticket, meeting, details, .. } = Self::read(fields);
        let mut all = self.details.clone();
        all.extend(details);
        Self {
            token: token.or_else(|| self.token.clone()),
            ticket: ticket.or_else(|| self.ticket.clone()),
            meeting: meeting.or_else(|| self.meeting.clone()),
            details: all,
            is_known: self.is_known,
        }
    }

    /// Whether the client joins a meeting as part of connecting.
    pub(super) const fn joins(&self) -> bool {
        self.meeting.is_some() || self.ticket.is_some()
    }
}

impl Gate {
    /// Reads the data that a client sent on connecting. The error says why its token is invalid.
    pub(super) async fn check(&self, sent: Value, transport: &Transport) -> Result<Auth, String> {
        let sent = Some(decoded(sent)).filter(Value::is_object);
        let fields = fields(sent.unwrap_or_default(), "");
        if fields.get("token").is_some_and(|token| !token.is_null() && !token.is_string()) {
            return Err("INVALID_TOKEN: `auth.token` must be a string".to_owned());
        }
        let mut auth = Auth::read(fields);
        auth.token = auth.token.or_else(|| transport.token.clone());
        let Some(token) = auth.token.clone() else { return Ok(auth) };
        auth.is_known = match self.app.tokens.verify_room(&token) {
            Ok(_) => true,
            // Tolerate an expired token if the client has a ticket, which is enough to continue its session.
            Err(TokenError::Expired) if auth.ticket.is_some() => false,
            Err(TokenError::Expired) => {
                return Err(
                    "TOKEN_EXPIRED: the room token has expired: get a new one with POST /api/meeting/:id/join".into()
                );
            }
            // It works only in its meeting, so the join checks the rest.
            Err(_) if self.app.tokens.verify_join_link(&token).is_ok() => true,
            Err(_) if is_link_token(&token) && auth.ticket.is_some() => false,
            Err(_) => {
                let (method, path) = ("GET".to_owned(), "/api/me".to_owned());
                let call = Call { method, path, token: Some(token), address: transport.address, ..Call::default() };
                let Answer { status, body, .. } = self.rest.call(call).await;
                // A replacement of the cluster's keys renews the client's ticket, but not the token that it keeps sending.
                let has_ticket = auth.ticket.as_ref().is_some_and(|one| self.app.tokens.verify_ticket(one).is_ok());
                if status.is_client_error() && !(has_ticket && body["code"] == "INVALID_TOKEN") {
                    let text = |name: &str| body[name].as_str().unwrap_or_default().to_owned();
                    return Err(format!("{}: {}", text("code"), text("message")));
                }
                // If the token can't be verified now, the join will verify it.
                status.is_success()
            }
        };
        if let Some(permits) = transport.permits.lock().as_mut().filter(|_| auth.is_known) {
            // This can't fail, since the connection already holds the permit.
            let _ = permits.set_joined(&self.app.connections, transport.address);
        }
        Ok(auth)
    }

    /// The client's signalling join request, and a fallback in case it is rejected. On failure, returns the error
    /// acknowledgement.
    pub(super) async fn join_request(
        &self,
        entry: Auth,
        address: ClientAddress,
    ) -> Result<(Value, Option<Auth>), Value> {
        let join = |meeting: &str, token: &str| json!({"type": "join", "meeting": meeting, "token": token});
        let wanted = entry.meeting.as_deref().map(input::id::<MeetingId>);
        if let Some(ticket) = &entry.ticket
            && let Ok(known) = self.app.tokens.verify_ticket(ticket)
            && wanted.is_none_or(|wanted| wanted == Some(known.grant.meeting))
        {
            let mut request = join(&known.grant.meeting.to_string(), ticket);
            let tracks = entry.details.get("tracks").cloned().unwrap_or_else(|| json!([]));
            request["resume"] = json!({"session": known.session, "tracks": tracks});
            let meeting = entry.meeting.clone().or_else(|| Some(known.grant.meeting.to_string()));
            return Ok((request, Some(Auth { ticket: None, meeting, ..entry })));
        }
        let Auth { token, meeting, details, .. } = entry;
        if let Some(token) = &token
            && let Ok(grant) = self.app.tokens.verify_room(token)
        {
            return Ok((join(&meeting.unwrap_or_else(|| grant.meeting.to_string()), token), None));
        }
        let Some(meeting) = meeting else {
            return Err(refusal("VALIDATION_FAILED", "`meeting` is missing: send the id of the meeting"));
        };
        if meeting.contains('/') {
            let message =
                "`meeting` is a link or a path: send only the id of the meeting, which begins with `meeting_`";
            return Err(refusal("MEETING_NOT_FOUND", message));
        }
        let (method, path) = ("POST".to_owned(), format!("/api/meeting/{meeting}/join"));
        let (body, is_guest) = (Value::Object(details), token.is_none());
        let mut answer = self.rest.call(Call { method, path, body, token, address, ..Call::default() }).await;
        match answer.body["code"].as_str() {
            Some("AUTHENTICATION_REQUIRED" | "MEETING_NOT_FOUND") if is_guest => {
                answer.body["message"] = NO_TOKEN.into()
            }
            Some("MEETING_NOT_FOUND") => answer.body["message"] = NO_MEETING.into(),
            _ => {}
        }
        match answer.body["data"]["access_token"].as_str() {
            Some(token) => Ok((join(&meeting, token), None)),
            None => Err(acknowledgement_of(json!(Reply::from(answer)))),
        }
    }

    /// Acquires the permits for a connection. On failure, returns the error acknowledgement.
    pub(super) fn acquire_permits(&self, address: ClientAddress) -> Result<ConnectionPermits, Value> {
        self.app.connections.take(address).map_err(|full| {
            let Problem { code, message, .. } = crate::signalling::refusal(full);
            refusal(code.as_str(), &message)
        })
    }
}
