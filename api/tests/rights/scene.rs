//! A live meeting with participants of all roles, and the tokens of all callers.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use plenary_api::auth::User;
use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory as _;
use plenary_directory::model::{Invitation, InvitationId, NodeId, NotesId, Role, Timestamp};
use plenary_directory::state::{
    AccountCommand, Command, NewAccount, NotesCommand, Proposal, ProposalId, State, StoredEdit,
};
use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::notes::insertion;
use crate::support::recorder::Recorder;
use crate::support::{Answer, World};

/// The token with which a node joins a cluster, as `plenary token` prints it.
const JOIN_TOKEN: &str = "plenary-join_AQABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4fAAAAAAAAAAAAAAAAAAAAAAAAA7ssw9gAAAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8";

/// The start time of an occurrence after the first one.
pub(crate) const OCCURRENCE: &str = "2030-01-01T09:00:00Z";

/// The user who has an account on the cluster. The id has the format that the cluster generates.
pub(crate) const ACCOUNT: &str = "user_0190a000000070008000000000000001";

/// The media type and the body of a page's upload. The node checks only the signatures of the images.
pub(crate) const SLIDE_FORM: (&str, &str) = (
    "multipart/form-data; boundary=b",
    "--b\r\nContent-Disposition: form-data; name=\"small\"\r\n\r\nRIFF0000WEBPVP8 \r\n\
     --b\r\nContent-Disposition: form-data; name=\"large\"\r\n\r\nRIFF0000WEBPVP8 \r\n--b--\r\n",
);
pub(crate) const SLIDE_QUERY: &str = "?pages=2&width=1600&height=900";

/// The history of the meeting that a kind of caller needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Setting {
    Usual,
    /// Hosts have to approve everyone, and an invited user waits for that.
    Approval,
    /// The attendee is in one breakout room, and someone else in another one.
    BreakoutRooms,
    /// The hosts have left, and an attendee is acting host.
    StandIn,
    /// Like `StandIn`, but ten minutes later, when the acting host has become host.
    Promoted,
    /// The account of a co-host is removed: during the meeting, or after its end.
    AccountRemoved,
}

/// The states during and after a meeting.
pub(crate) type Phases = [Arc<State>; 2];

/// A live meeting.
#[derive(Clone)]
pub(crate) struct Scene {
    pub(crate) meeting: String,
    /// The participant id and the room token of each participant.
    places: BTreeMap<&'static str, (String, String)>,
}

impl Scene {
    pub(crate) async fn new(world: &World) -> Self {
        let new = json!({
            "meeting_name": "M",
            "meeting_start_time": OCCURRENCE,
            "meeting_type": "recurring",
            "recurrence": {"rrule": "FREQ=DAILY", "timezone": "UTC"},
            "waiting_room_enabled": true,
            "guests_allowed": false,
            "features": {"breakout_rooms_enabled": true},
            "participants": ["viewer"],
        });
        let mut scene = Self { meeting: world.meeting(&world.token("host"), &new).await, places: BTreeMap::new() };
        scene.ask(world, "host", "POST", "start", json!({})).await;
        // The participant who has been present longest becomes acting host.
        scene.invite(world, "stand_in", "attendee").await;
        scene.join(world, "host").await;
        for who in ["attendee", "left", "removed", "blocked"] {
            scene.invite(world, who, "attendee").await;
        }
        for (who, role) in
            [("presenter", "presenter"), ("co_host", "co_host"), ("left_co_host", "co_host"), ("former", "host")]
        {
            scene.invite(world, who, role).await;
        }
        scene.join(world, "lobby").await;
        let viewer = scene.ask(world, "viewer", "POST", "join", json!({"audience": true})).await;
        scene.places.insert("viewer", (String::new(), viewer["access_token"].as_str().unwrap().to_owned()));
        // This room token was issued when the participant was still host.
        let demoted = format!("participants/{}/role", scene.participant("former"));
        scene.ask(world, "host", "PATCH", &demoted, json!({"new_role": "attendee"})).await;
        for (who, block) in [("removed", false), ("blocked", true)] {
            scene.ask(world, "host", "DELETE", "participants", json!({"participant_ids": [who], "block": block})).await;
        }
        scene.leave(world, ["left", "left_co_host"]).await;
        pass_a_moment(world).await;
        scene
    }

    /// Invites a user, who then joins.
    pub(crate) async fn invite(&mut self, world: &World, who: &'static str, role: &str) {
        self.ask(world, "host", "POST", "participants", json!({"participants": [{"user_id": who, "role": role}]}))
            .await;
        self.join(world, who).await;
    }

    /// Lets a user join, and connect or wait.
    pub(crate) async fn join(&mut self, world: &World, who: &'static str) {
        let joined = self.ask(world, who, "POST", "join", json!({})).await;
        let [id, token] = ["participant_id", "access_token"].map(|name| joined[name].as_str().unwrap().to_owned());
        if joined["status"] == "waiting" {
            world.wait_for_host(&self.meeting, &id).await;
        } else {
            world.connect(&self.meeting, &id).await;
        }
        self.places.insert(who, (id, token));
    }

    pub(crate) async fn leave<const N: usize>(&self, world: &World, people: [&str; N]) {
        for who in people {
            self.ask(world, who, "POST", "leave", json!({})).await;
        }
    }

    /// The scene with the people that a setting needs.
    pub(crate) async fn with_people_of(mut self, world: &World, setting: Setting) -> Self {
        match setting {
            Setting::Usual | Setting::StandIn | Setting::Promoted => {}
            Setting::Approval => {
                self.ask(world, "host", "PATCH", "", json!({"require_host_approval": true})).await;
                // Use one waiting user per kind of token, because closing a connection ends that user's wait.
                for who in ["waiting", "also_waiting"] {
                    self.invite(world, who, "attendee").await;
                }
            }
            Setting::BreakoutRooms => {
                self.invite(world, "other_room", "attendee").await;
                self.open_breakout_room(world, "other_room").await;
                self.open_breakout_room(world, "attendee").await;
            }
            Setting::AccountRemoved => {
                create_account(world).await;
                self.invite(world, ACCOUNT, "co_host").await;
            }
        }
        pass_a_moment(world).await;
        self
    }

    /// Runs the remaining steps of a setting, and then ends the meeting permanently.
    pub(crate) async fn play(&self, world: &World, setting: Setting) -> Phases {
        if matches!(setting, Setting::StandIn | Setting::Promoted) {
            self.leave(world, ["co_host", "host"]).await;
        }
        if setting == Setting::Promoted {
            self.promote_stand_in(world);
        }
        let during = world.directory.read_local();
        self.ask(world, "host", "PATCH", "", json!({"recurrence": null})).await;
        self.ask(world, "host", "POST", "end", json!({})).await;
        let mut phases = [during, world.directory.read_local()];
        if setting == Setting::AccountRemoved {
            for state in &mut phases {
                world.directory.restore(Arc::clone(state));
                remove_account(world).await;
                *state = world.directory.read_local();
            }
        }
        phases
    }

    /// Promotes the acting host to host, as the leader does after ten minutes.
    pub(crate) fn promote_stand_in(&self, world: &World) {
        let mut state = State::clone(&world.directory.read_local());
        let (meeting, participant) = (self.meeting.parse().unwrap(), self.participant("stand_in").parse().unwrap());
        let (id, now) = (ProposalId { proposer: NodeId::new(1), epoch: 0, sequence: 0 }, state.now());
        let time = Timestamp::from_millis(now.millis() + 600_000);
        for command in [Command::PromoteSuccessor { meeting, participant }, Command::SetTimeBack { to: now }] {
            state.apply(state.revision() + 1, &Proposal { id, time, command, author: None });
        }
        assert_eq!(state.participant(meeting, participant).unwrap().role, Role::Host);
        world.directory.restore(Arc::new(state));
    }

    pub(crate) fn participant(&self, who: &str) -> &str {
        &self.places[who].0
    }

    pub(crate) fn room_token(&self, who: &str) -> &str {
        &self.places[who].1
    }

    /// Sends a request. `path` is relative to the meeting's path.
    pub(crate) async fn send(&self, world: &World, token: &str, method: &str, path: &str, body: Value) -> Answer {
        let (path, body) = (format!("/api/meeting/{}/{path}", self.meeting), Some(body).filter(|body| !body.is_null()));
        world.ask(method, path.trim_end_matches('/'), Some(token), body.as_ref()).await
    }

    /// Sends the request of a user, which has to succeed, and returns its data.
    pub(crate) async fn ask(&self, world: &World, who: &str, method: &str, path: &str, body: Value) -> Value {
        let answer = self.send(world, &world.token(who), method, path, body).await;
        assert!(answer.status.is_success(), "{method} {path} by {who}: {}", answer.text);
        answer.json()["data"].take()
    }

    /// Creates something in the meeting as a user, and returns its id.
    pub(crate) async fn create(&self, world: &World, who: &str, what: &str, body: Value) -> String {
        self.ask(world, who, "POST", what, body).await["id"].as_str().unwrap().to_owned()
    }

    /// Creates a breakout room with someone in it, and returns its id.
    pub(crate) async fn open_breakout_room(&self, world: &World, who: &str) -> String {
        let made = self.ask(world, "host", "POST", "breakout-rooms", json!({"count": 1})).await;
        let room = made["rooms"].as_array().unwrap().last().unwrap()["id"].as_str().unwrap().to_owned();
        let assignment = json!({"participant_ids": [self.participant(who)], "room_id": room});
        self.ask(world, "host", "POST", "breakout-rooms/assign", assignment).await;
        self.ask(world, "host", "PATCH", "breakout-rooms", json!({"open": true})).await;
        room
    }

    /// Records the main room, and returns the id of the recording.
    pub(crate) async fn record(&self, world: &World) -> String {
        let id = self.create(world, "host", "recordings/start", json!({})).await;
        Recorder::assigned(world, &self.meeting, &id).await.finish(self.participant("host")).await;
        id
    }

    /// Adds two slides as the attendee, who then shows the first. Returns the id of their whiteboard.
    pub(crate) async fn present_slides(&self, world: &World) -> String {
        let id = self.create(world, "attendee", "whiteboards", json!({"slides": true})).await;
        for page in 1..=2 {
            let path = format!("/api/meeting/{}/whiteboards/{id}/slides/{page}{SLIDE_QUERY}", self.meeting);
            let (kind, form) = SLIDE_FORM;
            let answer = world.ask_as("PUT", &path, Some(&world.token("attendee")), kind, form.to_owned()).await;
            assert!(answer.status.is_success(), "{}", answer.text);
        }
        self.ask(world, "attendee", "PATCH", &format!("whiteboards/{id}"), json!({"shown": true})).await;
        id
    }

    /// Starts the notes of the attendee's room, with an edit so that they outlast the meeting. Returns their id.
    pub(crate) async fn write_notes(&self, world: &World) -> String {
        let (meeting, author) = (self.meeting.parse().unwrap(), self.participant("attendee").parse().unwrap());
        let room = world.directory.read_local().participant(meeting, author).unwrap().room;
        let update = insertion((1, 0), None, "Plan").into();
        let (notes, edit) =
            (NotesId::from_uuid(Uuid::now_v7()), StoredEdit { author: Some(author), update, erased: Arc::default() });
        for command in
            [NotesCommand::Start { meeting, notes, room }, NotesCommand::Store { meeting, notes, edits: vec![edit] }]
        {
            world.directory.propose(Some(meeting), Command::Notes(command)).await.unwrap();
        }
        notes.to_string()
    }

    /// Shares a file in the chat as the attendee, and returns its id.
    pub(crate) async fn share_file(&self, world: &World) -> String {
        let path = format!("/api/meeting/{}/files", self.meeting);
        let stored =
            world.ask_as("POST", &path, Some(&world.token("attendee")), "text/plain", "hello".to_owned()).await.json();
        let id = stored["data"]["files"][0]["id"].as_str().unwrap().to_owned();
        self.create(world, "attendee", "chat", json!({"files": [id]})).await;
        id
    }
}

/// Creates the account [`ACCOUNT`] directly, to skip the slow password hashing.
pub(crate) async fn create_account(world: &World) {
    let id = InvitationId::from_uuid(Uuid::now_v7());
    let invitation = Invitation {
        name: None,
        id,
        tenant: "campus_123".parse().unwrap(),
        email: None,
        user_type: None,
        digest: [0; 32],
        created_at: Timestamp::default(),
        expires_at: Timestamp::from_millis(Clock::system().now().millis() + 3_600_000),
        created_by: None,
    };
    let (email, name) = ("eve@example.org".to_owned(), "Eve".to_owned());
    let account = Arc::new(NewAccount { id: ACCOUNT.parse().unwrap(), email, name, password_hash: String::new() });
    for command in [AccountCommand::Invite(Arc::new(invitation)), AccountCommand::Accept { invitation: id, account }] {
        world.directory.propose(None, Command::Account(command)).await.unwrap();
    }
}

pub(crate) async fn remove_account(world: &World) {
    let admin = world.token_with("root", "campus_123", Some("admin"));
    let answer = world.ask("DELETE", &format!("/api/accounts/{ACCOUNT}"), Some(&admin), None).await;
    assert!(answer.status.is_success(), "{}", answer.text);
}

/// Waits for the clock to advance, since timestamps have millisecond resolution.
pub(crate) async fn pass_a_moment(world: &World) {
    let now = world.services.clock.now();
    while world.services.clock.now() <= now {
        tokio::task::yield_now().await;
    }
}

/// The user id for a kind of caller.
pub(crate) fn user_of(caller: &str) -> &str {
    match caller {
        "promoted" => "stand_in",
        "waiting_rt" => "also_waiting",
        "no_account_rt" => ACCOUNT,
        caller => caller.trim_end_matches("_rt"),
    }
}

/// The token with which a caller sends HTTP requests.
pub(crate) fn http_token(world: &World, scene: &Scene, who: &str) -> Option<String> {
    match who {
        "nobody" => None,
        "late" => {
            let user = User {
                id: "host".parse().unwrap(),
                tenant: "campus_123".parse().unwrap(),
                name: None,
                email: None,
                user_type: None,
                other_emails: Vec::new(),
                picture: None,
            };
            Some(world.tokens.issue_user(&user, an_hour_ago(), Duration::from_mins(1)).unwrap())
        }
        "other_tenant" => Some(world.token_of("host", "elsewhere")),
        "admin" => Some(world.token_with("admin", "campus_123", Some("admin"))),
        "node" => Some(JOIN_TOKEN.to_owned()),
        who if who == "viewer" || who.ends_with("_rt") => Some(scene.room_token(user_of(who)).to_owned()),
        who => Some(world.token(user_of(who))),
    }
}

/// The room token of a caller. Callers who do not belong to the meeting use a token for another meeting.
pub(crate) async fn room_token(world: &World, scene: &Scene, who: &str) -> String {
    match who {
        "nobody" => String::new(),
        "node" => JOIN_TOKEN.to_owned(),
        "late" => {
            let grant = world.tokens.verify_room(scene.room_token("host")).unwrap();
            world.tokens.issue_room(&grant, an_hour_ago()).unwrap()
        }
        "other_tenant" | "stranger" | "admin" => {
            let token = http_token(world, scene, who).unwrap();
            let own = world.meeting(&token, &json!({"meeting_name": "Their own"})).await;
            let joined: Value =
                world.ask("POST", &format!("/api/meeting/{own}/join"), Some(&token), Some(&json!({}))).await.json();
            joined["data"]["access_token"].as_str().unwrap().to_owned()
        }
        who => scene.room_token(user_of(who)).to_owned(),
    }
}

fn an_hour_ago() -> Timestamp {
    Timestamp::from_millis(Clock::system().now().millis() - 3_600_000)
}
