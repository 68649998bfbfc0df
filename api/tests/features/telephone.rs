//! People who join by telephone, and where others learn the numbers and the code.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod blocks;
mod invitations;
mod secrecy;

use plenary_api::settings::{Limits, Settings};
use plenary_api::telephone::Refusal;
use plenary_directory::directory::Directory as _;
use plenary_directory::model::{Participant, ParticipantStatus, Role, Source};
use plenary_directory::record::measure;
use plenary_directory::state::Command;
use serde_json::{Value, json};

use crate::support::World;
use crate::support::campus::{as_admin, succeed, text};
use crate::support::lesson::Lesson;
use crate::support::socket::LiveServer;
use crate::support::telephone::{Caller, MASKED, numbers};

fn world() -> World {
    World::with(Settings { telephone_numbers: numbers(), ..World::new().settings })
}

/// A lesson that is open to callers and has not started, and its code.
async fn planned(mut settings: Value) -> (Lesson, String) {
    settings["telephone_enabled"] = true.into();
    let lesson = Lesson::scheduled(world(), settings).await;
    let code = text(&lesson.host("GET", "", Value::Null).await["telephone"]["code"]);
    (lesson, code)
}

async fn live(settings: Value) -> (Lesson, String) {
    let (lesson, code) = planned(settings).await;
    lesson.host("POST", "/start", json!({})).await;
    (lesson, code)
}

async fn enter(lesson: &Lesson, code: &str) -> Caller {
    let mut caller = Caller::dial(&lesson.server.callers, code).await.unwrap();
    caller.joined().await;
    caller
}

async fn refusal(lesson: &Lesson, code: &str) -> Option<Refusal> {
    lesson.server.callers.join(code, MASKED.to_owned(), None).await.err()
}

async fn until(lesson: &Lesson, id: &str, holds: impl Fn(&Participant) -> bool) {
    let (meeting, id) = (lesson.id.parse().unwrap(), id.parse().unwrap());
    lesson.server.until(|state| state.participant(meeting, id).is_some_and(&holds)).await;
}

/// Waits until the empty meeting is dormant, and archives it.
async fn archive_dormant(lesson: &mut Lesson) {
    for minutes in [24 * 60; 9] {
        lesson.wait(minutes).await;
        let world = &lesson.server.world;
        world.directory.propose(None, Command::ConfirmTime { time: world.services.clock.now() }).await.unwrap();
    }
    lesson.wait(1).await;
    assert_eq!(lesson.server.world.archive().await, 1);
}

#[tokio::test]
async fn a_meeting_is_closed_to_callers_until_a_host_opens_it() {
    let lesson = Lesson::scheduled(world(), json!({})).await;
    let closed = lesson.host("GET", "", Value::Null).await;
    assert_eq!((closed.get("telephone_enabled"), closed.get("telephone")), (None, None));
    let for_host = json!({"telephone": null, "availability": "available"});
    assert_eq!(lesson.host("GET", "/telephone", Value::Null).await, for_host);
    assert_eq!(lesson.succeed("sam", "GET", "/telephone", Value::Null).await, json!({"telephone": null}));
    assert_eq!(lesson.ask("sam", "PATCH", "", json!({"telephone_enabled": true})).await.status, 403);

    let opened = lesson.host("PATCH", "", json!({"telephone_enabled": true})).await;
    let code = text(&opened["telephone"]["code"]);
    assert!(code.len() == 12 && !code.starts_with('0'), "{code}");
    let numbers = json!([
        {"number": "+49 30 1234567", "label": "Berlin", "url": format!("tel:+49301234567,,{code}%23")},
        {"number": "+1 (202) 555-0100", "label": "", "url": format!("tel:+12025550100,,{code}%23")},
    ]);
    assert_eq!((&opened["telephone_enabled"], &opened["telephone"]["numbers"]), (&json!(true), &numbers));
    assert_eq!(lesson.succeed("sam", "GET", "/telephone", Value::Null).await["telephone"], opened["telephone"]);
    assert!(!lesson.ask("", "GET", "/preview", Value::Null).await.text.contains(&code));
    assert_eq!(refusal(&lesson, &code).await, None);
    for wrong in ["", "123", "100000000000", &format!("0{code}"), &format!("{code}0")] {
        assert_eq!(refusal(&lesson, wrong).await, Some(Refusal::UnknownCode), "{wrong}");
    }
}

#[tokio::test]
async fn a_meeting_that_callers_could_not_enter_is_not_opened_to_them() {
    let mailing = World::with(Settings { sends_mails: true, ..world().settings });
    let registration = json!({"guests_allowed": true, "webinar": {"registration": "automatic"}});
    for (world, has_telephone, mut settings, reason, availability) in [
        (World::new(), Value::Null, json!({"guests_allowed": true}), "no telephone number", "no_number"),
        (world(), json!(true), json!({"guests_allowed": true, "e2ee": true}), "`e2ee`", "encryption"),
        (world(), json!(true), json!({}), "`guests_allowed`", "guests"),
        (mailing, json!(true), registration, "`webinar.registration`", "registration"),
    ] {
        let host = world.token("host");
        assert_eq!(succeed(&world, "GET", "me", Some(&host), Value::Null).await["has_telephone"], has_telephone);
        settings["meeting_name"] = "Lesson".into();
        let path = format!("/api/meeting/{}", world.meeting(&host, &settings).await);
        let details = world.ask("GET", &format!("{path}/telephone"), Some(&host), None).await;
        assert_eq!(details.json()["data"]["availability"], availability);
        settings["telephone_enabled"] = true.into();
        for (method, path) in [("POST", "/api/meeting"), ("PATCH", &path)] {
            let answer = world.ask(method, path, Some(&host), Some(&settings)).await;
            assert!(answer.paths() == ["telephone_enabled"] && answer.text.contains(reason), "{}", answer.text);
        }
    }
}

#[tokio::test]
async fn only_a_caller_has_the_mark() {
    let (lesson, code) = live(json!({"waiting_room_enabled": true})).await;
    let (mut host, _) = lesson.server.joined(&lesson.id, "host").await;
    let claim = json!({"participant_name": MASKED, "device_info": {"platform": "telephone", "is_telephone": true}});
    let impostor = text(&lesson.succeed("", "POST", "/join", claim).await["participant_id"]);
    lesson.server.world.wait_for_host(&lesson.id, &impostor).await;
    let mut caller = Caller::dial(&lesson.server.callers, &code).await.unwrap();
    assert_eq!(caller.outcome().await, "host");
    let waiting = host.until("both", |frame| frame["type"] == "waiting_room" && frame["people"][1].is_object()).await;
    let listed = lesson.host("GET", "/waiting-room", Value::Null).await;
    for people in [&waiting["people"], &listed["participants"]] {
        assert_eq!(
            json!([people[0]["id"], people[0].get("telephone"), people[1]["telephone"]]),
            json!([impostor, null, true])
        );
    }
    lesson.host("POST", "/waiting-room/admit", json!({"participant_ids": [caller.id()]})).await;
    let roster = host.until("the caller", |frame| frame["changes"][0]["member"]["id"] == caller.id()).await;
    let member = &roster["changes"][0]["member"];
    assert_eq!(json!([member["name"], member["telephone"], member["unverified"]]), json!([MASKED, true, true]));
}

#[tokio::test]
async fn a_caller_waits_for_the_start_and_for_a_host_instead_of_the_password() {
    let (lesson, code) = planned(json!({})).await;
    let mut early = Caller::dial(&lesson.server.callers, &code).await.unwrap();
    assert_eq!(early.outcome().await, "start");
    lesson.host("POST", "/start", json!({})).await;
    early.joined().await;

    lesson.host("PATCH", "", json!({"meeting_password": "sesame"})).await;
    let mut late = Caller::dial(&lesson.server.callers, &code).await.unwrap();
    assert_eq!(late.outcome().await, "host");
    lesson.host("POST", "/waiting-room/admit", json!({"participant_ids": [late.id()]})).await;
    late.joined().await;
    assert_eq!(lesson.record(&early.id()).status, ParticipantStatus::Connected);
}

#[tokio::test]
async fn what_refuses_a_guest_refuses_a_caller() {
    let mut mailing = world();
    mailing.settings.sends_mails = true;
    let lesson = Lesson::scheduled(mailing, json!({"telephone_enabled": true})).await;
    let code = text(&lesson.host("GET", "", Value::Null).await["telephone"]["code"]);
    let registration = |mode| json!({"webinar": {"registration": mode}});
    for (change, undo, expected) in [
        (json!({"e2ee": true}), json!({"e2ee": false}), Refusal::Encrypted),
        (json!({"guests_allowed": false}), json!({"guests_allowed": true}), Refusal::NotOpen),
        (registration("automatic"), registration("off"), Refusal::NotOpen),
        (json!({"telephone_enabled": false}), json!({"telephone_enabled": true}), Refusal::UnknownCode),
    ] {
        assert_eq!(lesson.host("PATCH", "", change).await.get("telephone"), None);
        assert_eq!(refusal(&lesson, &code).await, Some(expected));
        assert_eq!(lesson.host("PATCH", "", undo).await["telephone"]["code"], code);
    }
    lesson.host("POST", "/start", json!({})).await;
    let first = enter(&lesson, &code).await;
    lesson.host("PATCH", "", json!({"locked": true})).await;
    assert_eq!(refusal(&lesson, &code).await, Some(Refusal::Locked));
    lesson.host("PATCH", "", json!({"locked": false, "max_participants": 1})).await;
    assert_eq!(refusal(&lesson, &code).await, Some(Refusal::Full));
    lesson.host("POST", "/end", json!({})).await;
    assert_eq!(refusal(&lesson, &code).await, Some(Refusal::UnknownCode));
    assert_eq!(lesson.server.callers.connect(first.seat, false).await.err(), Some(Refusal::Ended));
}

#[tokio::test]
async fn an_early_caller_does_not_get_into_a_meeting_that_is_encrypted_meanwhile() {
    let (lesson, code) = planned(json!({})).await;
    let mut caller = Caller::dial(&lesson.server.callers, &code).await.unwrap();
    assert_eq!(caller.outcome().await, "start");
    lesson.host("PATCH", "", json!({"e2ee": true})).await;
    lesson.host("POST", "/start", json!({})).await;
    assert_eq!(caller.until(|frame| frame["re"] == 1).await["code"], "E2EE_REQUIRED");
}

#[tokio::test]
async fn only_a_host_lets_in_a_caller_who_has_waited_since_before_the_meeting_was_closed_to_callers() {
    for (is_by_policy, has_waiting_room) in [(false, false), (false, true), (true, false), (true, true)] {
        let (lesson, code) = planned(json!({"waiting_room_enabled": has_waiting_room})).await;
        let mut caller = Caller::dial(&lesson.server.callers, &code).await.unwrap();
        caller.until(|frame| frame["type"] == "waiting").await;
        if is_by_policy {
            let policy = json!({"denied_rights": {"other_roles": ["admit_callers"]}});
            as_admin(&lesson.server.world, "PUT", "policy", policy).await;
            assert_eq!(lesson.host("GET", "/telephone", Value::Null).await["availability"], "policy");
        } else {
            lesson.host("PATCH", "", json!({"telephone_enabled": false})).await;
        }
        lesson.host("PATCH", "", json!({"waiting_room_enabled": false})).await;
        lesson.host("POST", "/start", json!({})).await;
        assert_eq!(lesson.record(&caller.id()).status, ParticipantStatus::Waiting);
        lesson.host("POST", "/waiting-room/admit", json!({"participant_ids": [caller.id()]})).await;
        caller.joined().await;
    }
}

#[tokio::test]
async fn replacing_the_code_is_audited_and_drops_nobody() {
    let (lesson, old) = live(json!({})).await;
    let mut caller = enter(&lesson, &old).await;
    let new = text(&lesson.host("POST", "/telephone/code", json!({})).await["telephone"]["code"]);
    assert_eq!([refusal(&lesson, &old).await, refusal(&lesson, &new).await], [Some(Refusal::UnknownCode), None]);
    let trail = as_admin(&lesson.server.world, "GET", "audit", Value::Null).await.to_string();
    assert!(trail.contains("meeting.replace_telephone_code") && !trail.contains(&new), "{trail}");
    lesson.host("PATCH", "", json!({"telephone_enabled": false})).await;
    assert_eq!(caller.ask(json!({"type": "hand", "raised": true})).await["type"], "ok");
}

#[tokio::test]
async fn hosts_moderate_a_caller_who_never_stands_in_for_them() {
    let (lesson, code) = live(json!({"features": {"breakout_rooms_enabled": true}})).await;
    lesson.enter("host").await;
    let mut caller = enter(&lesson, &code).await;
    let (id, callers) = (caller.id(), &lesson.server.callers);
    let named = json!({"participant_ids": [id]});
    caller.ask(json!({"type": "publish", "tracks": [{"source": "microphone"}]})).await;
    lesson.host("PATCH", &format!("/participants/{id}"), json!({"name": "Grandma"})).await;
    lesson.host("POST", "/participants/mute", named.clone()).await;
    assert_eq!(caller.until(|frame| frame["type"] == "mute").await["muted"], true);

    lesson.host("POST", "/breakout-rooms", json!({"count": 1})).await;
    lesson.host("POST", "/breakout-rooms/distribute", json!({})).await;
    for is_open in [true, false] {
        lesson.host("PATCH", "/breakout-rooms", json!({"open": is_open})).await;
        assert_eq!(lesson.record(&id).room.is_some(), is_open);
    }

    lesson.host("POST", "/waiting-room/move", named.clone()).await;
    caller.until(|frame| frame["type"] == "closed").await;
    let mut caller = Caller::connect(callers, caller.seat, true).await.unwrap();
    assert_eq!(caller.outcome().await, "host");
    lesson.host("POST", "/waiting-room/admit", named).await;
    caller.joined().await;
    lesson.leave("host").await;
    assert_eq!((lesson.record(&id).role, &*lesson.record(&id).name), (Role::Attendee, "Grandma"));

    lesson.enter("host").await;
    lesson.host("DELETE", "/participants", json!({"participant_ids": [id], "block": false})).await;
    assert_eq!(caller.until(|frame| frame["type"] == "closed").await["code"], "removed");
    assert_eq!(callers.connect(caller.seat, false).await.err(), Some(Refusal::Removed));
}

#[tokio::test]
async fn a_caller_is_recorded_only_after_agreeing() {
    let (lesson, code) = live(json!({"recording_config": {"auto_record": true}})).await;
    let mut caller = enter(&lesson, &code).await;
    assert_eq!(caller.until(|frame| frame["type"] == "recordings").await["consent_needed"], true);
    let seat = caller.seat;
    let may_record = || lesson.server.world.directory.read_local().may_record(seat.meeting, seat.participant);
    assert!(!may_record());
    for consent in [false, true] {
        let answer =
            json!({"type": "rest", "method": "POST", "path": "recordings/consent", "body": {"consent": consent}});
        assert_eq!(caller.ask(answer).await["status"], 200);
        assert_eq!(may_record(), consent);
    }
}

#[tokio::test]
async fn another_node_continues_a_call_with_its_room_its_hand_and_a_hosts_mute() {
    let (lesson, code) = live(json!({"features": {"breakout_rooms_enabled": true}})).await;
    let other = LiveServer::with(lesson.server.world.second_node().await).await;
    let mut first = enter(&lesson, &code).await;
    let (id, seat) = (first.id(), first.seat);
    assert!(!first.line.is_resumed());
    lesson.host("POST", "/breakout-rooms", json!({"count": 1})).await;
    lesson.host("POST", "/breakout-rooms/distribute", json!({})).await;
    lesson.host("PATCH", "/breakout-rooms", json!({"open": true})).await;
    first.ask(json!({"type": "publish", "tracks": [{"source": "microphone"}]})).await;
    first.ask(json!({"type": "hand", "raised": true})).await;
    let before = lesson.record(&id);

    // In a drain, the old line is still open, and closing it afterwards changes nothing.
    let mut second = Caller::connect(&other.callers, seat, false).await.unwrap();
    assert!(second.line.is_resumed());
    second.joined().await;
    first.line.leave().await;
    let session = lesson.record(&id).session.unwrap();
    assert_eq!((session.node, session.sends(Source::Microphone)), (other.world.media.node.lock().0, true));
    assert_eq!(other.clients.count(), 1, "a drain waits for a caller");

    second.line.lose().await;
    lesson.host("POST", "/participants/mute", json!({"participant_ids": [id]})).await;
    let mut third = Caller::connect(&lesson.server.callers, seat, false).await.unwrap();
    third.joined().await;
    let after = lesson.record(&id);
    assert!(third.line.is_resumed() && before.room.is_some() && before.hand_raised_at.is_some());
    assert_eq!((after.room, after.hand_raised_at), (before.room, before.hand_raised_at));
    assert!(!after.session.unwrap().sends(Source::Microphone));
}

#[tokio::test]
async fn a_waiting_caller_keeps_their_place_on_another_node() {
    let (lesson, code) = live(json!({"waiting_room_enabled": true})).await;
    let other = LiveServer::with(lesson.server.world.second_node().await).await;
    let mut first = Caller::dial(&lesson.server.callers, &code).await.unwrap();
    assert_eq!(first.outcome().await, "host");
    first.line.lose().await;
    let mut second = Caller::connect(&other.callers, first.seat, false).await.unwrap();
    assert_eq!(second.outcome().await, "host");
    lesson.host("POST", "/waiting-room/admit", json!({"participant_ids": [second.id()]})).await;
    second.joined().await;
}

#[tokio::test]
async fn a_caller_who_hangs_up_has_left_even_if_a_frame_was_on_its_way() {
    let (lesson, code) = live(json!({})).await;
    let mut caller = enter(&lesson, &code).await;
    let id = caller.id();
    caller.send(json!({"type": "limit_roster", "limit": 1})).await;
    caller.line.leave().await;
    assert_eq!(lesson.record(&id).status, ParticipantStatus::Left);

    lesson.host("PATCH", "", json!({"waiting_room_enabled": true})).await;
    let mut caller = Caller::dial(&lesson.server.callers, &code).await.unwrap();
    assert_eq!(caller.outcome().await, "host");
    caller.line.leave().await;
    assert_eq!(lesson.host("GET", "/waiting-room", Value::Null).await["total_count"], 0);
    assert_eq!(lesson.server.callers.connect(caller.seat, false).await.err(), Some(Refusal::NotOpen));
}

#[tokio::test]
async fn a_caller_whose_place_has_lapsed_comes_back_without_a_code() {
    let (mut lesson, code) = live(json!({})).await;
    lesson.enter("host").await;
    let caller = enter(&lesson, &code).await;
    let (id, seat) = (caller.id(), caller.seat);
    caller.line.lose().await;
    lesson.wait(1).await;
    until(&lesson, &id, |one| one.status == ParticipantStatus::Left).await;
    lesson.host("PATCH", "", json!({"locked": true, "telephone_enabled": false})).await;
    let mut again = Caller::connect(&lesson.server.callers, seat, false).await.unwrap();
    assert_eq!(again.joined().await["participant"], id);
    assert!(!again.line.is_resumed() && lesson.record(&id).device.is_telephone);
}

#[tokio::test]
async fn a_series_keeps_its_code_but_not_its_callers() {
    let series =
        json!({"meeting_start_time": "2090-03-20T08:00:00Z", "recurrence": {"rrule": "FREQ=DAILY", "timezone": "UTC"}});
    let (lesson, code) = live(series).await;
    let caller = enter(&lesson, &code).await;
    lesson.host("POST", "/end", json!({})).await;
    assert_eq!(lesson.server.callers.connect(caller.seat, false).await.err(), Some(Refusal::Ended));
    lesson.host("POST", "/start", json!({})).await;
    enter(&lesson, &code).await;
}

#[tokio::test]
async fn the_code_wakes_a_dormant_meeting_also_on_another_node() {
    let (mut lesson, code) = live(json!({})).await;
    let other = LiveServer::with(lesson.server.world.second_node().await).await;
    enter(&lesson, &code).await.line.leave().await;
    archive_dormant(&mut lesson).await;
    assert_eq!(lesson.server.world.directory.read_local().telephone_code_version(lesson.id.parse().unwrap()), Some(0));
    Caller::dial(&other.callers, &code).await.unwrap().joined().await;

    lesson.host("POST", "/end", json!({})).await;
    lesson.host("DELETE", "", Value::Null).await;
    assert_eq!(refusal(&lesson, &code).await, Some(Refusal::UnknownCode));
}

#[tokio::test]
async fn callers_share_no_limit_of_an_address() {
    let mut world = world();
    world.settings.limits = Limits { joins: 1, connections: 1, ..Limits::NONE };
    let lesson = Lesson::scheduled(world, json!({"telephone_enabled": true})).await;
    lesson.host("POST", "/start", json!({})).await;
    let code = text(&lesson.host("GET", "", Value::Null).await["telephone"]["code"]);
    let callers = [enter(&lesson, &code).await, enter(&lesson, &code).await, enter(&lesson, &code).await];
    assert_eq!(lesson.server.clients.count(), callers.len());
}

#[tokio::test]
async fn a_policy_opens_new_meetings_and_can_forbid_callers() {
    let server = LiveServer::with(world()).await;
    let (world, teacher) = (&server.world, server.world.token_with("ada", "campus_123", Some("teacher")));
    let create = async |mut body: Value| {
        (body["meeting_name"], body["guests_allowed"]) = ("Lesson".into(), true.into());
        world.ask("POST", "/api/meeting", Some(&teacher), Some(&body)).await.json()
    };
    let may_admit = async || {
        let rights = succeed(world, "GET", "me", Some(&teacher), Value::Null).await["policy"]["rights"].take();
        rights.as_array().unwrap().contains(&json!("admit_callers"))
    };
    let mut policy = json!({"meeting_defaults": {"telephone_enabled": true}});
    as_admin(world, "PUT", "policy", policy.clone()).await;
    assert!(may_admit().await);
    let code = text(&create(json!({})).await["data"]["telephone"]["code"]);
    for body in [json!({"telephone_enabled": false}), json!({"e2ee": true})] {
        assert_eq!(create(body).await["data"].as_object().unwrap().get("telephone_enabled"), None);
    }
    let visit = succeed(world, "POST", "me/room/open", Some(&teacher), json!({})).await;
    let visit =
        succeed(world, "GET", &format!("meeting/{}", text(&visit["meeting_id"])), Some(&teacher), Value::Null).await;
    assert!(server.callers.join(&text(&visit["telephone"]["code"]), MASKED.to_owned(), None).await.is_ok());

    policy["denied_rights"] = json!({"other_roles": ["admit_callers"]});
    let saved = as_admin(world, "PUT", "policy", policy).await;
    assert_eq!(saved["policy"]["denied_rights"]["other_roles"], json!(["admit_callers"]));
    assert!(!may_admit().await);
    assert_eq!(server.callers.join(&code, MASKED.to_owned(), None).await, Err(Refusal::UnknownCode));
    assert_eq!(create(json!({})).await["data"].as_object().unwrap().get("telephone_enabled"), None);
    assert_eq!(create(json!({"telephone_enabled": true})).await["errors"][0]["code"], "admit_callers");
}

#[tokio::test]
async fn a_policy_opens_no_meeting_that_was_created_without_guests() {
    let world = world();
    as_admin(&world, "PUT", "policy", json!({"meeting_defaults": {"telephone_enabled": true}})).await;
    let key = as_admin(&world, "POST", "keys", json!({"name": "Courses", "application": "courses"})).await;
    for token in [text(&key["key"]), world.token("host")] {
        for guests_allowed in [false, true] {
            let body = json!({"meeting_name": "Lesson", "guests_allowed": guests_allowed});
            let created = succeed(&world, "POST", "meeting", Some(&token), body).await;
            assert_eq!(["telephone_enabled", "telephone"].map(|name| created.get(name).is_some()), [guests_allowed; 2]);
        }
    }
}

#[tokio::test]
async fn a_lock_on_guests_stops_an_early_caller_of_an_applications_meeting() {
    let server = LiveServer::with(world()).await;
    let world = &server.world;
    let key = as_admin(world, "POST", "keys", json!({"name": "Courses", "application": "courses"})).await;
    let (key, body) = (text(&key["key"]), json!({"meeting_name": "Lesson", "telephone_enabled": true}));
    let created = succeed(world, "POST", "meeting", Some(&key), body).await;
    let mut caller = Caller::dial(&server.callers, &text(&created["telephone"]["code"])).await.unwrap();
    assert_eq!(caller.outcome().await, "start");
    let policy = json!({"meeting_defaults": {"guests_allowed": false}, "locked": ["guests_allowed"]});
    as_admin(world, "PUT", "policy", policy).await;
    succeed(world, "POST", &format!("meeting/{}/start", text(&created["id"])), Some(&key), json!({})).await;
    // If the node handles the policy before the start, it tells the caller once more to wait for the start.
    let next = caller.until(|frame| frame["re"] == 1 || frame["type"] == "waiting" && frame["for"] != "start").await;
    assert_eq!(next["for"], "host", "{next}");
}

/// Raft refuses a command that needs a newer version than the cluster's.
#[tokio::test]
async fn only_what_uses_the_telephone_needs_cluster_version_6() {
    let mut world = World::at_cluster_version(5).await;
    world.settings.telephone_numbers = numbers();
    world.router = world.server().router();
    let (host, tenant) = (world.token("host"), "campus_123".parse().unwrap());
    assert_eq!(succeed(&world, "GET", "me", Some(&host), Value::Null).await.get("has_telephone"), None);
    for is_on in [false, true] {
        let body = json!({"meeting_name": "Lesson", "guests_allowed": true, "telephone_enabled": is_on});
        let id = world.meeting(&host, &body).await.parse().unwrap();
        assert_eq!(measure(world.directory.read_local().meeting(id).unwrap()).1 == 6, is_on);
    }
    for (policy, is_new) in [
        (json!({"other_roles": ["admit_callers"], "meeting_defaults": {"telephone_enabled": false}}), false),
        (json!({"denied_rights": {"other_roles": ["admit_callers"]}}), true),
        (json!({"meeting_defaults": {"telephone_enabled": true}}), true),
    ] {
        as_admin(&world, "PUT", "policy", policy.clone()).await;
        assert_eq!(measure(world.directory.read_local().policy(&tenant).unwrap()).1 == 6, is_new, "{policy}");
    }
}
