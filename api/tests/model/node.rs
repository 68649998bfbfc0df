//! A server, and requests to it. For speed, responses are not validated against their schemas.

use std::sync::Arc;

use axum::body::{Body, to_bytes};
use axum::http::Request;
use parking_lot::Mutex;
use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory as _;
use plenary_directory::local::Local;
use plenary_directory::state::{Command, State};
use serde_json::{Value, json};
use tower::ServiceExt as _;

use super::Outcome;
use super::commands::CommandLog;
use super::facts::{Credential, Limit, Meeting, Person, Secret, Via};
use crate::support::socket::LiveServer;
use crate::support::{Answer, World, request};

/// Of all accounts and meetings.
pub(crate) const PASSWORD: &str = "correct horse";

pub(crate) struct Node {
    pub(crate) server: Arc<LiveServer>,
    pub(crate) log: Arc<CommandLog>,
}

pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is no string"))
}

/// The bearer token and the fields of a join.
pub(crate) fn join_request<'c>(
    who: Person,
    meeting: &Meeting,
    credential: &'c Credential,
    via: Via,
) -> (&'c str, Value) {
    let mut fields = json!({"participant_name": who.alias(), "audience": via == Via::Viewer});
    if meeting.has(Limit::Password) && who.knows_password() {
        fields["meeting_password"] = json!(PASSWORD);
    }
    if matches!(credential.secret, Secret::MailLink(_)) {
        fields["invitation"] = json!(credential.text);
        return ("", fields);
    }
    (&credential.text, fields)
}

impl Node {
    pub(crate) async fn new(mut world: World, clock: Clock) -> Self {
        world.directory = Arc::new(Local::single(clock.clone(), 1));
        let log = Arc::new(CommandLog { directory: Arc::clone(&world.directory), applied: Mutex::default() });
        world.services.directory = Arc::clone(&log) as _;
        world.services.clock = clock;
        Self { server: Arc::new(LiveServer::with(world).await), log }
    }

    pub(crate) fn world(&self) -> &World {
        &self.server.world
    }

    pub(crate) fn state(&self) -> Arc<State> {
        self.log.read_local()
    }

    pub(crate) async fn send(&self, request: Request<Body>) -> Answer {
        let uri = request.uri().clone();
        let (head, body) = self.world().router.clone().oneshot(request).await.unwrap().into_parts();
        let text = String::from_utf8_lossy(&to_bytes(body, usize::MAX).await.unwrap()).into_owned();
        assert!(!head.status.is_server_error(), "{uri}: {text}");
        Answer { status: head.status, headers: head.headers, text }
    }

    /// A relative path begins at `/api/`. An empty token is none.
    pub(crate) async fn fetch(&self, method: &str, path: &str, token: &str, body: Value) -> Answer {
        let path = if path.starts_with('/') { path.to_owned() } else { format!("/api/{path}") };
        let (token, body) =
            (Some(token).filter(|token| !token.is_empty()), (!body.is_null()).then(|| body.to_string()));
        self.send(request(method, &path, token, body)).await
    }

    /// Returns the data of the response, or the refusal.
    pub(crate) async fn ask(&self, method: &str, path: &str, token: &str, body: Value) -> Outcome<Value> {
        let answer = self.fetch(method, path, token, body).await;
        if answer.status.is_success() {
            Ok(answer.json()["data"].take())
        } else {
            Err(format!("{method} {path}: {}", answer.text))
        }
    }

    /// Returns the body, unless the request is refused.
    pub(crate) async fn read(&self, path: &str, token: &str) -> Option<String> {
        let answer = self.fetch("GET", path, token, Value::Null).await;
        answer.status.is_success().then_some(answer.text)
    }

    pub(crate) async fn post(&self, path: &str, token: &str, body: Value) -> Outcome<Value> {
        self.ask("POST", path, token, body).await
    }

    /// Returns the id of a file that has this name and content.
    pub(crate) async fn upload(&self, meeting: &str, token: &str, name: &str) -> Outcome<String> {
        let path = format!("/api/meeting/{meeting}/files?name={name}.txt");
        let answer = self.world().ask_as("POST", &path, Some(token), "text/plain", name.to_owned()).await;
        answer.json()["data"]["files"][0]["id"].as_str().map(str::to_owned).ok_or(answer.text)
    }

    /// Opens a link to a recording as the player does.
    pub(crate) async fn play(&self, link: &Credential) -> Outcome<Value> {
        let (meeting, recording, token) = link.as_share();
        self.ask("GET", &format!("meeting/{meeting}/recordings/{recording}"), token, Value::Null).await
    }

    pub(crate) async fn join(
        &self,
        who: Person,
        meeting: &Meeting,
        credential: &Credential,
        via: Via,
    ) -> Outcome<Value> {
        let (token, fields) = join_request(who, meeting, credential, via);
        self.post(&format!("meeting/{}/join", meeting.id), token, fields).await
    }

    pub(crate) async fn propose(&self, command: Command) -> Outcome {
        self.log.propose(None, command).await.map(drop).map_err(|error| format!("{error:?}"))
    }
}
