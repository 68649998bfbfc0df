//! What each preset, each right and each lock allows, in meetings that existed before the policy.

use serde_json::{Value, json};

use crate::support::campus::{self, Attempt, Campus, RIGHTS, Transport, as_admin, strictest_settings};

/// The columns of [`TABLE`]: a preset, and Ada's role.
const COLUMNS: [(&str, Option<&str>); 7] = [
    ("open", Some("student")),
    ("school", Some("Teacher")),
    ("school", Some("student")),
    ("school", Some("janitor")),
    ("school", None),
    ("school", Some("admin")),
    ("confidential", None),
];

/// Each attempt, its result in each of the [`COLUMNS`], and the missing rights and the locks that forbid it.
#[rustfmt::skip]
const TABLE: [(Attempt, &str, &str); 24] = [
    (Attempt::TurnOffWaitingRoom,   "+ + - - - + -", "host waiting_room_enabled"),
    (Attempt::AllowGuests,          "+ + - - - + +", "host admit_guests guests_allowed"),
    (Attempt::OpenPrivateChat,      "+ - - - - - +", "host private_chat"),
    (Attempt::ShowChatHistory,      "+ + - - - + -", "host chat_history"),
    (Attempt::OfferTracks,          "+ - - - - - -", "host recording_access"),
    (Attempt::EnableRecording,      "+ + - - - + -", "host recording_enabled"),
    (Attempt::InviteMember,         "+ + - - - + +", "host"),
    (Attempt::InviteOutsider,       "+ + - - - + +", "host invite_outsiders"),
    (Attempt::AdmitGuest,           "+ + - - - + +", "host admit_guests"),
    (Attempt::Promote,              "+ - - - - - +", "host"),
    (Attempt::Record,               "+ + - - - + -", "host record recording_enabled"),
    (Attempt::CreateWatchLink,      "+ + - - - + -", "host stream"),
    (Attempt::SharePublicly,        "+ - - - - + -", "host share_publicly"),
    (Attempt::Create,               "+ + - - - + +", "host create_meetings"),
    (Attempt::CreateEncrypted,      "+ - - - - + +", "host create_meetings encrypt"),
    (Attempt::CreateWithOutsider,   "+ + - - - + +", "host create_meetings invite_outsiders"),
    (Attempt::CreateWithAutoRecord, "+ + - - - + -", "host create_meetings record"),
    (Attempt::OpenPersonalRoom,     "+ + - - - + +", "host personal_room"),
    (Attempt::StartByWhip,          "+ + - - - + +", "host"),
    (Attempt::GuestByWhip,          "+ + - - - + -", "admit_guests guests_allowed waiting_room_enabled"),
    (Attempt::GuestByWhep,          "+ + - - - + -", "admit_guests guests_allowed waiting_room_enabled"),
    (Attempt::CreateLiveKitRoom,    "+ + + + + + +", "host create_meetings"),
    (Attempt::ResizeLiveKitRoom,    "+ + + + + + +", "host"),
    (Attempt::JoinLiveKitRoom,      "+ + + + + + +", "admit_guests"),
];

/// The results of all attempts under a policy, or under the preset that `policy` names.
async fn results(transport: Transport, role: Option<&str>, policy: Value) -> Vec<(Attempt, bool)> {
    let server = campus::server().await;
    let ada = server.world.token_with("ada", "campus_123", role);
    let mut campus = Campus::new(server, ada, transport, 1).await;
    let presets = as_admin(&campus.server.world, "GET", "policy", Value::Null).await["presets"].take();
    let policy = policy.as_str().map_or(&policy, |name| &presets[name]).clone();
    as_admin(&campus.server.world, "PUT", "policy", policy).await;
    campus.attempt_all().await
}

/// The policies that differ from `open` in one right or one lock, by its name.
fn single_rules() -> Vec<(String, Value)> {
    let without = |missing: &str| {
        let needs_host = |right: &str| missing == "host" && ["create_meetings", "personal_room"].contains(&right);
        let rights: Vec<&str> = RIGHTS.into_iter().filter(|right| *right != missing && !needs_host(right)).collect();
        (missing.to_owned(), json!({"other_roles": rights}))
    };
    let settings = strictest_settings();
    let locks = settings.as_object().unwrap().iter();
    let locks = locks.map(|(name, value)| (name.clone(), json!({"meeting_defaults": {name: value}, "locked": [name]})));
    RIGHTS.into_iter().map(without).chain(locks).collect()
}

async fn check(transport: Transport) {
    let mut wrong = Vec::new();
    let mut compare = |what: String, actual: Vec<(Attempt, bool)>, expected: [(Attempt, bool); 24]| {
        let differing = actual.into_iter().zip(expected).filter(|(actual, expected)| actual != expected);
        wrong.extend(differing.map(|((attempt, is_allowed), _)| format!("{what}: {attempt:?} allowed: {is_allowed}")));
    };
    for (column, (preset, role)) in COLUMNS.into_iter().enumerate() {
        let expected = TABLE.map(|(attempt, cells, _)| (attempt, cells.split(' ').nth(column) == Some("+")));
        compare(format!("{preset}, {role:?}"), results(transport, role, preset.into()).await, expected);
    }
    for (rule, policy) in single_rules() {
        let expected = TABLE.map(|(attempt, _, rules)| (attempt, rules.split(' ').all(|one| one != rule)));
        compare(rule, results(transport, None, policy).await, expected);
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[tokio::test]
async fn policies_match_the_table_over_rest() {
    check(Transport::Rest).await;
}

#[tokio::test]
async fn policies_match_the_table_over_websocket() {
    check(Transport::WebSocket).await;
}

#[tokio::test]
async fn policies_match_the_table_over_socket_io() {
    check(Transport::SocketIo).await;
}
