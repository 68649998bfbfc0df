//! The server under test, with its users and a virtual clock.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use axum::body::to_bytes;
use plenary_api::auth::User;
use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory as _;
use plenary_directory::local::Local;
use plenary_directory::model::{SessionId, Timestamp};
use plenary_directory::state::Command;
use serde_json::{Value, json};
use tower::ServiceExt as _;

use super::Outcome;
use super::facts::{Credential, Facts, Kind, Meeting, Person, Secret};
use crate::support::{World, request};

const PASSWORD: &str = "correct horse";

pub(super) struct School {
    pub(super) world: World,
    pub(super) facts: Facts,
    /// The token of an administrator who takes no part in meetings.
    pub(super) operator: String,
    pub(super) user_ids: BTreeMap<Person, String>,
    millis: Arc<AtomicI64>,
}

pub(super) fn text(value: &Value) -> &str {
    value.as_str().expect("a string")
}

fn external_token(world: &World, name: &str, is_admin: bool) -> String {
    let short_lived = world.token_with(name, "campus_123", is_admin.then_some("admin"));
    let user: User = world.tokens.verify_user(&short_lived).unwrap();
    world.tokens.issue_user(&user, Clock::system().now(), Duration::from_hours(24)).unwrap()
}

impl School {
    pub(super) async fn new(kind: Kind, has_waiting_room: bool) -> Outcome<Self> {
        let millis = Arc::new(AtomicI64::new(Clock::system().now().millis()));
        let (mut world, time) = (World::new(), Arc::clone(&millis));
        world.services.clock = Clock::from_fn(move || Timestamp::from_millis(time.load(Ordering::Relaxed)));
        world.directory = Arc::new(Local::single(world.services.clock.clone(), 1));
        world.services.directory = Arc::clone(&world.directory) as _;
        world.router = world.server().router();
        let (operator, facts) = (external_token(&world, "operator", true), Facts::new(kind, has_waiting_room));
        let mut school = Self { world, facts, operator, user_ids: BTreeMap::new(), millis };
        school.facts.issue(Person::Stranger, Secret::None, "");
        for who in Person::USERS {
            school.register(who).await?;
        }
        school.create_meeting().await?;
        Ok(school)
    }

    pub(super) async fn register(&mut self, who: Person) -> Outcome {
        if who.has_account() {
            let invitation = json!({"email": who.address(), "user_type": who.is_admin().then_some("admin")});
            let invitation = self.post("auth/invitations", &self.operator, invitation).await?;
            let account = json!({"invitation": invitation["link"], "name": who.name(), "password": PASSWORD});
            let account = self.post("auth/accept", "", account).await?;
            self.facts.issue(who, Secret::UserToken, text(&account["token"]));
            self.user_ids.insert(who, text(&account["user_id"]).to_owned());
        } else {
            if self.user_ids.insert(who, who.name()).is_none() {
                self.facts.issue(who, Secret::UserToken, &external_token(&self.world, &who.name(), who.is_admin()));
            }
            // The cluster learns of such a user when they first store something.
            self.post("me/room", self.token(who), json!({})).await?;
        }
        Ok(())
    }

    pub(super) async fn sign_in(&mut self, who: Person) -> Outcome {
        let session = self.post("auth/login", "", json!({"email": who.address(), "password": PASSWORD})).await?;
        self.facts.issue(who, Secret::UserToken, text(&session["token"]));
        Ok(())
    }

    pub(super) async fn create_meeting(&mut self) -> Outcome {
        let host = self.token(Person::Host);
        let id = if self.facts.kind == Kind::PersonalRoom {
            self.post("me/room/open", host, json!({})).await?["meeting_id"].take()
        } else {
            let recurrence = json!({"rrule": "FREQ=DAILY", "timezone": "UTC"});
            let plan = json!({
                "meeting_name": "Class",
                "meeting_start_time": Timestamp::from_millis(self.world.services.clock.now().millis() + 86_400_000),
                "recurrence": (self.facts.kind == Kind::Series).then_some(recurrence),
                "guests_allowed": true,
                "waiting_room_enabled": self.facts.has_waiting_room,
            });
            self.post("meeting", host, plan).await?["id"].take()
        };
        self.facts.meetings.push(Meeting { id: text(&id).to_owned(), ..Meeting::default() });
        Ok(())
    }

    pub(super) fn advance(&self, seconds: i64) {
        self.millis.fetch_add(seconds * 1_000, Ordering::Relaxed);
    }

    pub(super) fn token(&self, who: Person) -> &str {
        &self.facts.newest(who, Secret::UserToken).unwrap().text
    }

    /// Returns the data of the response, or the refusal. For speed, the response is not validated against its schema.
    pub(super) async fn ask(&self, method: &str, path: &str, token: &str, body: Value) -> Outcome<Value> {
        let (token, body) =
            (Some(token).filter(|token| !token.is_empty()), (!body.is_null()).then(|| body.to_string()));
        let response = self.world.router.clone().oneshot(request(method, &format!("/api/{path}"), token, body));
        let (head, body) = response.await.unwrap().into_parts();
        let mut body: Value = serde_json::from_slice(&to_bytes(body, usize::MAX).await.unwrap()).unwrap();
        assert!(!head.status.is_server_error(), "{method} {path}: {body}");
        if head.status.is_success() { Ok(body["data"].take()) } else { Err(format!("{method} {path}: {body}")) }
    }

    pub(super) async fn get(&self, path: &str, token: &str) -> Outcome<Value> {
        self.ask("GET", path, token, Value::Null).await
    }

    pub(super) async fn post(&self, path: &str, token: &str, body: Value) -> Outcome<Value> {
        self.ask("POST", path, token, body).await
    }

    pub(super) async fn join(&self, meeting: &Meeting, credential: &Credential) -> Outcome<Value> {
        let (path, Credential { secret, text, .. }) = (format!("meeting/{}/join", meeting.id), credential);
        if matches!(secret, Secret::MailLink(_)) {
            self.post(&path, "", json!({"participant_name": "Someone", "invitation": text})).await
        } else {
            self.post(&path, text, json!({"participant_name": "Someone"})).await
        }
    }

    /// Opens a session with a room token, as signalling does after it has checked that the token is not revoked.
    pub(super) async fn connect(&self, token: &str) -> Outcome {
        let grant = self.world.tokens.verify_room(token).unwrap();
        let (meeting, participant) = (grant.meeting, grant.participant);
        let (session, (node, node_epoch)) = (SessionId::from_uuid(uuid::Uuid::now_v7()), *self.world.media.node.lock());
        self.propose(Command::OpenSession { meeting, participant, session, node, node_epoch, worker: 0 }).await
    }

    pub(super) async fn propose(&self, command: Command) -> Outcome {
        self.world.directory.propose(None, command).await.map(drop).map_err(|error| format!("{error:?}"))
    }
}
