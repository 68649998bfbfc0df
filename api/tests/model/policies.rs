//! Plays random policies and changes of role during a call. After each, it makes every attempt that a policy can forbid,
//! and compares the results with a model that uses none of the product's code.

use std::collections::{BTreeMap, BTreeSet};

use fastrand::Rng;
use serde_json::{Value, json};

use super::seeds;
use crate::support::campus::{self, Attempt, Campus, RIGHTS, Transport, as_admin, strictest_settings, succeed, text};

const STEPS: usize = 8;

/// The roles that a policy may list, and those that Ada may have.
const LISTED: [&str; 3] = ["teacher", "student", "application"];
const HELD: [&str; 4] = ["teacher", "TEACHER", "student", "janitor"];

type Rights = BTreeSet<&'static str>;

#[derive(Debug)]
struct Model {
    roles: BTreeMap<&'static str, Rights>,
    other_roles: Rights,
    locked: BTreeSet<String>,
    role: &'static str,
    /// These two effects outlast the policy that caused them.
    has_lost_the_class: bool,
    is_stream_closed: bool,
}

fn random_rights(random: &mut Rng) -> Rights {
    // Losing `host` decides most later results, so it is rare.
    let hosts = random.u8(..8) > 0;
    let is_granted = |right: &&str| match *right {
        "host" => hosts,
        "create_meetings" | "personal_room" => hosts && random.u8(..4) > 0,
        _ => random.u8(..4) > 0,
    };
    RIGHTS.into_iter().filter(is_granted).collect()
}

impl Model {
    /// Chooses a new policy, and returns its JSON.
    fn choose_policy(&mut self, random: &mut Rng) -> Value {
        self.roles.clear();
        for role in LISTED {
            if random.bool() {
                self.roles.insert(role, random_rights(random));
            }
        }
        self.other_roles = random_rights(random);
        let settings = strictest_settings();
        self.locked = settings.as_object().unwrap().keys().filter(|_| random.u8(..5) == 0).cloned().collect();
        let roles: Vec<Value> =
            self.roles.iter().map(|(role, rights)| json!({"role": role, "rights": rights})).collect();
        json!({"roles": roles, "other_roles": self.other_roles, "meeting_defaults": settings, "locked": self.locked})
    }

    fn has(&self, role: &str, right: &str) -> bool {
        self.roles.get(&*role.to_lowercase()).unwrap_or(&self.other_roles).contains(right)
    }

    fn settle(&mut self) {
        self.has_lost_the_class |= !self.has(self.role, "host");
        self.is_stream_closed |= !self.has(self.role, "admit_guests")
            || self.locked.contains("guests_allowed")
            || self.locked.contains("waiting_room_enabled");
    }

    fn allows(&self, attempt: Attempt) -> bool {
        let (may, is_free) = (|right| self.has(self.role, right), |setting: &str| !self.locked.contains(setting));
        let hosts = !self.has_lost_the_class;
        match attempt {
            Attempt::TurnOffWaitingRoom => hosts && is_free("waiting_room_enabled"),
            Attempt::AllowGuests => hosts && may("admit_guests") && is_free("guests_allowed"),
            Attempt::OpenPrivateChat => hosts && is_free("private_chat"),
            Attempt::ShowChatHistory => hosts && is_free("chat_history"),
            Attempt::OfferTracks => hosts && is_free("recording_access"),
            Attempt::EnableRecording => hosts && is_free("recording_enabled"),
            Attempt::InviteMember => hosts,
            Attempt::InviteOutsider => hosts && may("invite_outsiders"),
            Attempt::AdmitGuest => hosts && may("admit_guests"),
            Attempt::Promote => hosts && self.has("student", "host"),
            Attempt::Record => hosts && may("record") && is_free("recording_enabled"),
            Attempt::CreateWatchLink => hosts && may("stream"),
            Attempt::SharePublicly => hosts && may("share_publicly"),
            Attempt::Create => may("create_meetings"),
            Attempt::CreateEncrypted => may("create_meetings") && may("encrypt"),
            Attempt::CreateWithOutsider => may("create_meetings") && may("invite_outsiders"),
            Attempt::CreateWithAutoRecord => may("create_meetings") && may("record"),
            Attempt::OpenPersonalRoom => may("personal_room"),
            Attempt::StartByWhip => may("host"),
            Attempt::GuestByWhip | Attempt::GuestByWhep => !self.is_stream_closed,
            Attempt::CreateLiveKitRoom => self.has("application", "create_meetings"),
            Attempt::ResizeLiveKitRoom => self.has("application", "host"),
            Attempt::JoinLiveKitRoom => self.has("application", "admit_guests"),
        }
    }
}

async fn play(transport: Transport, seed: u64) {
    let (mut random, server) = (Rng::with_seed(seed * 3 + transport as u64), campus::server().await);
    let invitation = json!({"email": "ada@example.org", "user_type": "teacher"});
    let invitation = as_admin(&server.world, "POST", "auth/invitations", invitation).await;
    let account = json!({"invitation": invitation["link"], "name": "Ada", "password": "correct horse"});
    let account = succeed(&server.world, "POST", "auth/accept", None, account).await;
    let mut campus = Campus::new(server, text(&account["token"]), transport, STEPS).await;
    let mut model = Model {
        roles: BTreeMap::new(),
        other_roles: RIGHTS.into(),
        locked: BTreeSet::new(),
        role: "teacher",
        has_lost_the_class: false,
        is_stream_closed: false,
    };
    for step in 0..STEPS {
        if random.u8(..3) == 0 {
            model.role = random.choice(HELD).unwrap();
            let path = format!("accounts/{}", text(&account["user_id"]));
            as_admin(&campus.server.world, "PATCH", &path, json!({"user_type": model.role})).await;
        } else {
            as_admin(&campus.server.world, "PUT", "policy", model.choose_policy(&mut random)).await;
        }
        model.settle();
        for (attempt, is_allowed) in campus.attempt_all().await {
            assert_eq!(is_allowed, model.allows(attempt), "seed {seed}, step {step}: {attempt:?} with {model:?}");
        }
    }
}

async fn check(transport: Transport) {
    for seed in seeds() {
        play(transport, seed).await;
    }
}

#[tokio::test]
async fn policies_hold_over_rest() {
    check(Transport::Rest).await;
}

#[tokio::test]
async fn policies_hold_over_websocket() {
    check(Transport::WebSocket).await;
}

#[tokio::test]
async fn policies_hold_over_socket_io() {
    check(Transport::SocketIo).await;
}
