//! Registration for a public meeting: what strangers can cause and learn, and who gets in.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use plenary_api::auth::CodeKey;
use plenary_api::features::mail::{RenderedEmail, Writer};
use plenary_api::settings::{Limits, Settings};
use plenary_directory::directory::Directory as _;
use plenary_directory::state::Command;
use serde_json::{Value, json};

use crate::support::campus::as_admin;
use crate::support::lesson::Lesson;
use crate::support::{Answer, World};

const ZOE: &str = "Zoe@example.org";

async fn webinar(mode: &str) -> Lesson {
    let world = World::with(Settings { sends_mails: true, ..World::new().settings });
    let settings = json!({"webinar": {"registration": mode}, "meeting_description": "All about owls.", "meeting_start_time": "2040-01-01T10:00:00Z"});
    Lesson::scheduled(world, settings).await
}

impl Lesson {
    /// The emails to an address as the mail server would get them, oldest first.
    fn mails(&self, address: &str) -> Vec<RenderedEmail> {
        let (world, codes, tenant) = (&self.server.world, CodeKey::new(b"codes"), "campus_123".parse().unwrap());
        let writer = Writer {
            address: "https://example.org",
            sender: "plenary@example.org",
            tokens: &world.tokens,
            codes: &codes,
            telephone_numbers: &[],
        };
        let state = world.directory.read_local();
        let own = state.mails(&tenant).filter(|mail| mail.address.eq_ignore_ascii_case(address));
        own.map(|mail| writer.letter_to_send(&state, mail).unwrap()).collect()
    }

    fn latest_link(&self, address: &str) -> String {
        let mail = self.mails(address).pop().unwrap();
        mail.text.split_whitespace().find(|word| word.starts_with("https://")).unwrap().to_owned()
    }

    async fn request(&self, address: &str, name: &str) -> Answer {
        self.ask("", "POST", "/registrations", json!({"email": address, "name": name})).await
    }

    async fn register(&self, address: &str) -> Value {
        self.request(address, "Zoe").await;
        self.succeed("", "POST", "/registrations/confirm", json!({"token": self.latest_link(address)})).await
    }

    async fn join_with(&self, link: &str) -> Answer {
        self.ask("", "POST", "/join", json!({"participant_name": "Zoe", "invitation": link})).await
    }

    async fn registrations(&self) -> Value {
        let listed = self.host("GET", "/registrations", Value::Null).await;
        let row = |one: &Value| json!([one["email"], one["status"], one["joined_at"].is_string()]);
        listed["registrations"].as_array().unwrap().iter().map(row).collect()
    }
}

#[tokio::test]
async fn a_confirmed_address_gets_a_personal_link_a_calendar_entry_and_a_reminder() {
    let lesson = webinar("automatic").await;
    let preview = lesson.succeed("", "GET", "/preview", Value::Null).await;
    assert_eq!(
        preview["registration"],
        json!({"is_open": true, "needs_approval": false, "description": "All about owls."})
    );
    lesson.request(ZOE, "Zoe").await;
    assert_eq!(lesson.registrations().await, json!([]));
    let confirmation = json!({"token": lesson.latest_link(ZOE)});
    for _ in 0..2 {
        let confirmed = lesson.succeed("", "POST", "/registrations/confirm", confirmation.clone()).await;
        assert!(confirmed["status"] == "approved" && confirmed["invitation"].is_string(), "{confirmed}");
    }
    let [mail] = &lesson.mails(ZOE)[..] else { panic!("{:?}", lesson.mails(ZOE)) };
    assert!(mail.subject == "You're registered: Lesson" && mail.calendar.is_some(), "{mail:?}");

    let (meeting, start) = (lesson.id.parse().unwrap(), serde_json::from_value(json!("2040-01-01T10:00:00Z")).unwrap());
    lesson.server.world.directory.propose(None, Command::SendReminders { meeting, start }).await.unwrap();
    assert_eq!(lesson.mails(ZOE)[1].subject, "Soon: Lesson");
    lesson.host("POST", "/start", json!({})).await;
    // Somebody who leaves before they have connected stays registered.
    let token = lesson.join_with(&lesson.latest_link(ZOE)).await.json()["data"]["access_token"].take();
    lesson
        .server
        .world
        .ask("POST", &format!("/api/meeting/{}/leave", lesson.id), token.as_str(), Some(&json!({})))
        .await;
    assert_eq!(lesson.registrations().await, json!([[ZOE, "approved", false]]));
    let joined = lesson.join_with(&lesson.latest_link(ZOE)).await.json();
    lesson.server.world.connect(&lesson.id, joined["data"]["participant_id"].as_str().unwrap()).await;
    assert_eq!(lesson.registrations().await, json!([[ZOE, "approved", true]]));
}

#[tokio::test]
async fn only_the_invited_and_the_approved_get_in() {
    let lesson = webinar("approval").await;
    lesson.host("POST", "/start", json!({})).await;
    lesson.host("POST", "/participants", json!({"participants": ["kim"]})).await;
    lesson.join("kim").await;
    for (user, audience) in [("", false), ("", true), ("stranger", false), ("stranger", true)] {
        let refused = lesson.ask(user, "POST", "/join", json!({"participant_name": "A", "audience": audience})).await;
        assert_eq!(refused.code(), "REGISTRATION_REQUIRED");
    }
    assert_eq!(lesson.device("whep", "stranger").await, None);

    let confirmed = lesson.register(ZOE).await;
    assert_eq!((&confirmed["status"], &confirmed["invitation"]), (&json!("pending"), &Value::Null));
    assert_eq!(lesson.mails(ZOE), []);
    let decide = async |status: &str| {
        lesson.host("PATCH", "/registrations", json!({"emails": ["zoe@example.org"], "status": status})).await
    };
    decide("approved").await;
    let link = lesson.latest_link(ZOE);
    assert_eq!(lesson.join_with(&link).await.status, 200);
    decide("declined").await;
    assert_eq!(lesson.join_with(&link).await.code(), "REGISTRATION_REQUIRED");
    assert_eq!(lesson.register(ZOE).await["status"], "declined");
    assert_eq!(lesson.registrations().await, json!([[ZOE, "declined", false]]));
    let file = lesson.ask("host", "GET", "/registrations/export?format=csv", Value::Null).await.text;
    assert!(file.contains("Zoe,Zoe@example.org,declined,"), "{file}");
}

#[tokio::test]
async fn a_stranger_learns_nothing_and_can_send_neither_their_words_nor_many_emails() {
    let lesson = webinar("automatic").await;
    lesson.register(ZOE).await;
    let outline = |answer: Answer| (answer.status, answer.json()["message"].take(), answer.json()["data"].take());
    let known = outline(lesson.request(ZOE, "Zoe").await);
    for _ in 0..5 {
        assert_eq!(outline(lesson.request("victim@example.org", "Buy pills at pills.example").await), known);
    }
    let mails = lesson.mails("victim@example.org");
    assert_eq!(mails.len(), 3);
    assert!(!format!("{mails:?}").contains("pills"), "{mails:?}");
    assert_eq!(outline(lesson.request("Victim+1@example.org", "A").await), known);
    assert_eq!(lesson.mails("victim+1@example.org"), []);

    let token = lesson.join_with(lesson.register("amy@example.org").await["invitation"].as_str().unwrap()).await;
    for path in ["/registrations", "/registrations/export", "/participants", "/invitees", ""] {
        let token = token.json()["data"]["access_token"].take();
        let answer =
            lesson.server.world.ask("GET", &format!("/api/meeting/{}{path}", lesson.id), token.as_str(), None).await;
        assert!(
            !answer.text.contains("Zoe@") && answer.text.matches(r#""Zoe""#).count() <= 1,
            "{path}: {}",
            answer.text
        );
    }
}

#[tokio::test]
async fn only_hosts_find_registered_people_and_their_addresses_among_the_participants() {
    let lesson = webinar("automatic").await;
    lesson.host("PATCH", "", json!({"participants": ["kim"], "presenters": ["pat"]})).await;
    lesson.register(ZOE).await;
    lesson.host("POST", "/start", json!({})).await;
    for user in ["kim", "pat"] {
        lesson.enter(user).await;
    }
    let mentions = async |text: &str| {
        let mut found = Vec::new();
        for user in ["host", "pat", "kim"] {
            found.push(lesson.succeed(user, "GET", "/participants", Value::Null).await.to_string().contains(text));
        }
        found
    };
    assert_eq!(mentions("Zoe").await, [true, false, false]);
    let joined = lesson.join_with(&lesson.latest_link(ZOE)).await.json();
    lesson.server.world.connect(&lesson.id, joined["data"]["participant_id"].as_str().unwrap()).await;
    assert_eq!((mentions("Zoe").await, mentions(ZOE).await), (vec![true; 3], vec![true, false, false]));
}

#[tokio::test]
async fn one_network_address_can_register_only_so_often() {
    let limits = Limits { people: 2, ..Limits::default() };
    let world = World::with(Settings { sends_mails: true, limits, ..World::new().settings });
    let lesson = Lesson::scheduled(world, json!({"webinar": {"registration": "automatic"}})).await;
    let mut statuses = Vec::new();
    for number in 0..3 {
        statuses.push(lesson.request(&format!("{number}@example.org"), "A").await.status.as_u16());
    }
    assert_eq!(statuses, [200, 200, 429]);
}

#[tokio::test]
async fn a_link_confirms_nothing_for_another_meeting_or_once_registration_is_off() {
    let lesson = webinar("automatic").await;
    let world = &lesson.server.world;
    lesson.request(ZOE, "Zoe").await;
    let body = json!({"token": lesson.latest_link(ZOE)});
    let other = world
        .meeting(&world.token("host"), &json!({"meeting_name": "Other", "webinar": {"registration": "automatic"}}))
        .await;
    let path = format!("/api/meeting/{other}/registrations/confirm");
    assert_eq!(world.ask("POST", &path, None, Some(&body)).await.code(), "INVITATION_NOT_FOUND");
    lesson.host("PATCH", "", json!({"webinar": {"registration": "off"}})).await;
    assert_eq!(lesson.ask("", "POST", "/registrations/confirm", body).await.code(), "REGISTRATION_CLOSED");
    assert_eq!(lesson.request(ZOE, "Zoe").await.code(), "REGISTRATION_CLOSED");
}

#[tokio::test]
async fn registration_needs_a_mail_server_guests_and_no_password() {
    let cases = [
        (false, json!({}), "mail server"),
        (true, json!({"guests_allowed": false}), "guests"),
        (true, json!({"meeting_password": "x"}), "password"),
    ];
    for (sends_mails, mut new, cause) in cases {
        let world = World::with(Settings { sends_mails, ..World::new().settings });
        (new["meeting_name"], new["webinar"]) = (json!("Owls"), json!({"registration": "automatic"}));
        let refused = world.ask("POST", "/api/meeting", Some(&world.token("host")), Some(&new)).await;
        assert!(refused.paths() == ["webinar.registration"] && refused.text.contains(cause), "{}", refused.text);
    }
}

#[tokio::test]
async fn registrations_are_exported_and_erased_and_unconfirmed_ones_go_with_the_end() {
    let lesson = webinar("approval").await;
    let world = &lesson.server.world;
    let [ada, bob, cyd, dan] = ["ada", "bob", "cyd", "dan"].map(|name| format!("{name}@example.net"));
    for address in [&ada, &bob, &cyd] {
        lesson.register(address).await;
    }
    lesson.request(&dan, "Dan").await;
    lesson.host("PATCH", "/registrations", json!({"emails": [ada], "status": "approved"})).await;
    for (address, list) in [(&ada, "registrations"), (&bob, "registration_requests")] {
        assert_eq!(
            as_admin(world, "GET", &format!("people/{address}/export"), Value::Null).await[list][0]["name"],
            "Zoe"
        );
        as_admin(world, "DELETE", &format!("people/{address}"), Value::Null).await;
    }
    assert_eq!(lesson.registrations().await, json!([[cyd, "pending", false]]));

    lesson.host("POST", "/start?keep_scheduled=true", json!({})).await;
    lesson.host("POST", "/end?keep_scheduled=true", json!({})).await;
    assert_eq!(lesson.registrations().await, json!([[cyd, "pending", false]]), "a rehearsal keeps them");
    lesson.host("POST", "/start", json!({})).await;
    lesson.host("POST", "/end", json!({})).await;
    assert_eq!((lesson.registrations().await, lesson.mails(&dan)), (json!([[cyd, "pending", false]]), vec![]));
    assert_eq!(world.archive().await, 1);
}

#[tokio::test]
async fn unapproved_registrations_are_archived_with_their_meeting_where_exports_and_erasures_find_them() {
    let lesson = webinar("approval").await;
    let world = &lesson.server.world;
    let [ada, bob] = ["ada", "bob"].map(|name| format!("{name}@example.net"));
    for address in [&ada, &bob] {
        lesson.register(address).await;
    }
    lesson.host("PATCH", "/registrations", json!({"emails": [bob], "status": "declined"})).await;
    lesson.host("POST", "/start", json!({})).await;
    lesson.host("POST", "/end", json!({})).await;
    assert_eq!(world.archive().await, 1);
    assert_eq!(lesson.registrations().await, json!([[ada, "pending", false], [bob, "declined", false]]));

    let export = as_admin(world, "GET", &format!("people/mailto:{ada}/export"), Value::Null).await;
    assert_eq!(
        export["registration_requests"].as_array().map(|all| (all.len(), &all[0]["email"])),
        Some((1, &json!(ada)))
    );
    as_admin(world, "DELETE", &format!("people/mailto:{ada}"), Value::Null).await;
    assert_eq!(lesson.registrations().await, json!([[bob, "declined", false]]));

    lesson.host("POST", "/reopen", json!({})).await;
    lesson.register(&bob).await;
    assert_eq!(lesson.registrations().await, json!([[bob, "declined", false]]));
}

#[tokio::test]
async fn registering_again_sends_the_link_again_and_lifts_no_block() {
    let lesson = webinar("automatic").await;
    lesson.register(ZOE).await;
    lesson.register(ZOE).await;
    assert_eq!(lesson.mails(ZOE).iter().filter(|mail| mail.calendar.is_some()).count(), 2);

    lesson.host("POST", "/start", json!({})).await;
    lesson.host("POST", "/participants", json!({"participants": ["kim"], "send_invitation": false})).await;
    let kim = lesson.enter("kim").await;
    lesson.host("DELETE", "/participants", json!({"participant_ids": [kim], "block": true})).await;
    lesson.request("kim@example.org", "Kim").await;
    let token = json!({"token": lesson.latest_link("kim@example.org")});
    assert_eq!(lesson.ask("", "POST", "/registrations/confirm", token).await.status, 403);
}

#[tokio::test]
async fn a_declined_person_who_has_left_cannot_return() {
    let lesson = webinar("automatic").await;
    lesson.register(ZOE).await;
    lesson.host("POST", "/start", json!({})).await;
    let link = lesson.latest_link(ZOE);
    let joined = lesson.join_with(&link).await.json()["data"].take();
    let (world, leave) = (&lesson.server.world, format!("/api/meeting/{}/leave", lesson.id));
    world.connect(&lesson.id, joined["participant_id"].as_str().unwrap()).await;
    world.ask("POST", &leave, joined["access_token"].as_str(), Some(&json!({}))).await;
    lesson.host("PATCH", "/registrations", json!({"emails": [ZOE], "status": "declined"})).await;
    assert_eq!(lesson.join_with(&link).await.code(), "REGISTRATION_REQUIRED");
}

#[tokio::test]
async fn a_person_who_is_declined_in_the_call_stays_until_they_leave_and_returns_only_once_approved() {
    let lesson = webinar("automatic").await;
    lesson.register(ZOE).await;
    lesson.host("POST", "/start", json!({})).await;
    let link = lesson.latest_link(ZOE);
    let joined = lesson.join_with(&link).await.json()["data"].take();
    let world = &lesson.server.world;
    let ask = async |path: &str, token: &str| {
        let path = format!("/api/meeting/{}/{path}", lesson.id);
        world.ask("POST", &path, joined[token].as_str(), Some(&json!({}))).await
    };
    world.connect(&lesson.id, joined["participant_id"].as_str().unwrap()).await;
    lesson.host("PATCH", "/registrations", json!({"emails": [ZOE], "status": "declined"})).await;
    assert_eq!(ask("join", "rejoin_token").await.status, 200, "a reload");
    assert_eq!(ask("leave", "access_token").await.status, 200);
    assert_eq!(lesson.join_with(&link).await.code(), "REGISTRATION_REQUIRED");
    assert_eq!(ask("join", "rejoin_token").await.code(), "REGISTRATION_REQUIRED");
    assert_ne!(lesson.signal(&joined).await.1["type"], "joined");
    lesson.host("PATCH", "/registrations", json!({"emails": [ZOE], "status": "approved"})).await;
    assert_eq!(lesson.join_with(&link).await.json()["data"]["status"], "live");
}

#[tokio::test]
async fn a_password_cannot_close_a_registration_unnoticed() {
    let lesson = webinar("automatic").await;
    for change in [json!({"meeting_password": "secret-owl"}), json!({"guests_allowed": false})] {
        assert_eq!(lesson.ask("host", "PATCH", "", change).await.code(), "VALIDATION_FAILED");
    }
}
