//! Checks that the cost of a request does not grow with data that is not in its response. Cost is measured in allocated
//! bytes, which, unlike time, are the same on every machine.

mod archives;
mod instructions;

use std::sync::Arc;

use axum::http::StatusCode;
use futures_util::TryStreamExt;
use plenary_directory::directory::Directory;
use plenary_directory::model::{
    ApiKey, Device, KeyId, MailQuota, MeetingId, ParticipantId, Person, Role, RoomId, Timestamp,
};
use plenary_directory::state::{Command, Invitee, NewMeeting};
use serde_json::{Value, json};
use uuid::Uuid;

use crate::ALLOCATOR;
use crate::support::{World, request};

async fn propose(world: &World, command: Command) {
    world.directory.propose(None, command).await.expect("the command is carried out");
}

/// Creates meetings in order of age and returns the id of the last one.
async fn create(world: &World, count: usize, creator: &str, change: impl Fn(&mut NewMeeting)) -> MeetingId {
    let mut last = MeetingId::from_uuid(Uuid::nil());
    for _ in 0..count {
        let (id, room) = (MeetingId::from_uuid(Uuid::now_v7()), RoomId::from_uuid(Uuid::now_v7()));
        let (tenant, creator) = ("campus_123".parse().expect("a tenant"), creator.parse().expect("a user"));
        let mut meeting = NewMeeting::new(id, room, tenant, creator, "Standup");
        change(&mut meeting);
        propose(world, Command::CreateMeeting(Arc::new(meeting))).await;
        last = id;
    }
    last
}

/// The bytes that a request allocates, and its response.
async fn cost(world: &World, method: &str, path: &str, token: &str, body: Option<&Value>) -> (usize, Value) {
    // The first request fills caches.
    world.ask(method, path, Some(token), body).await;
    let before = ALLOCATOR.total_allocated();
    let answer = world.ask(method, path, Some(token), body).await;
    let allocated = ALLOCATOR.total_allocated() - before;
    assert_eq!(answer.status, StatusCode::OK, "{}", answer.text);
    (allocated, answer.json())
}

#[tokio::test]
async fn listing_own_meetings_does_not_visit_those_of_others() {
    let world = World::new();
    // Use a long user id, so that each access to this user's records shows up in the allocated bytes.
    let eve = world.token(&"eve".repeat(50));
    create(&world, 10, "ada", |_| ()).await;
    let (few, _) = cost(&world, "GET", "/api/meeting", &eve, None).await;
    create(&world, 400, "ada", |_| ()).await;
    let (many, answer) = cost(&world, "GET", "/api/meeting", &eve, None).await;
    assert_eq!(answer["data"], json!([]));
    assert!(many < few * 3 / 2, "{few} bytes with 10 meetings, {many} with 410");
}

#[tokio::test]
async fn searching_users_does_not_compare_each_with_all_invitations() {
    let world = World::new();
    for number in 0..100 {
        let person = Person {
            tenant: "campus_123".parse().expect("a tenant"),
            id: format!("user_{number}").parse().expect("a user"),
            name: format!("Zoë {number}"),
            email: Some(format!("zoë.{number}@example.org")),
            user_type: None,
            other_emails: Vec::new(),
            image: None,
            seen_at: Timestamp::default(),
        };
        propose(&world, Command::UpdatePerson(Arc::new(person))).await;
    }
    let ada = world.token("ada");
    let mut costs = Vec::new();
    for invited in [10, 500] {
        let invite = |meeting: &mut NewMeeting| {
            meeting.invited = (0..invited).map(|n| format!("ZOË.{}@example.org", n * 10)).collect()
        };
        let path = format!("/api/meeting/{}/search-users", create(&world, 1, "ada", invite).await);
        let (bytes, answer) = cost(&world, "POST", &path, &ada, Some(&json!({"query": "zoe"}))).await;
        // Ten of the invitees are known users.
        assert_eq!(answer["data"]["total_found"], 90);
        costs.push(bytes);
    }
    assert!(costs[1] < costs[0] * 2, "{} bytes with 10 invitations, {} with 500", costs[0], costs[1]);
}

#[tokio::test]
async fn an_export_is_sent_in_parts_while_it_is_written() {
    let world = World::new();
    let ada = world.token("ada");
    create(&world, 100, "ada", |meeting| meeting.description = "a".repeat(5000)).await;
    create(&world, 2, "bob", |_| ()).await;
    let response = world.respond(request("GET", "/api/me/export", Some(&ada), None)).await;
    let parts: Vec<_> = response.into_body().into_data_stream().try_collect().await.expect("the whole export");
    let longest = parts.iter().map(|part| part.len()).max();
    assert!(parts.len() > 5 && longest < Some(80_000), "{} parts, the longest of {longest:?} bytes", parts.len());
    let export: Value = serde_json::from_slice(&parts.concat()).expect("JSON");
    let meetings = export["data"]["meetings_created"].as_array().expect("a list");
    assert_eq!((meetings.len(), &export["success"]), (100, &json!(true)));
    assert!(meetings.is_sorted_by_key(|meeting| meeting["id"].as_str()), "the oldest comes first");
}

/// Creates a meeting with the given number of invitees.
async fn create_with_people(world: &World, count: u32) -> MeetingId {
    let meeting = create(world, 1, "ada", |_| ()).await;
    let invitee = |n| Invitee {
        participant: ParticipantId::from_uuid(Uuid::now_v7()),
        user: Some(format!("u{n}").parse().expect("a user")),
        email: None,
        name: String::new(),
        role: Role::Attendee,
    };
    let people = (0..count).map(invitee).collect();
    propose(world, Command::AddParticipants { meeting, people, notify: false }).await;
    meeting
}

/// A record count that is large enough for debug builds to skip checking all records after each write.
const UNCHECKED: u32 = 2_100;

#[tokio::test]
async fn lowering_all_hands_does_not_visit_everybody_else() {
    let world = World::new();
    let ada = world.token("ada");
    create_with_people(&world, UNCHECKED).await;
    let mut costs = Vec::new();
    for invited in [10, 2_000] {
        let meeting = create_with_people(&world, invited).await;
        let (bytes, _) = cost(&world, "DELETE", &format!("/api/meeting/{meeting}/hands"), &ada, None).await;
        costs.push(bytes);
    }
    assert!(costs[1] < costs[0] * 5 / 4, "{} bytes with 10 participants, {} with 2,000", costs[0], costs[1]);
}

#[tokio::test]
async fn changing_a_permission_does_not_visit_everybody() {
    let world = World::new();
    let ada = world.token("ada");
    create_with_people(&world, UNCHECKED).await;
    let mut costs = Vec::new();
    for guests in [10, 1_000] {
        let meeting = create(&world, 1, "ada", |meeting| meeting.guests_allowed = true).await;
        for _ in 0..guests {
            let join = Command::JoinMeeting {
                meeting,
                participant: ParticipantId::from_uuid(Uuid::now_v7()),
                user: None,
                email: None,
                name: "Eve".to_owned(),
                role: Role::Attendee,
                device: Device::default(),
                waits: false,
            };
            propose(&world, join).await;
        }
        let mut allocated = 0;
        // The first requests fill caches.
        for unmute in [false, true, false] {
            let body = json!({"attendee_permissions": {"unmute": unmute}});
            let before = ALLOCATOR.total_allocated();
            let answer = world.ask("PATCH", &format!("/api/meeting/{meeting}"), Some(&ada), Some(&body)).await;
            allocated = ALLOCATOR.total_allocated() - before;
            assert_eq!(answer.status, StatusCode::OK, "{}", answer.text);
        }
        costs.push(allocated);
    }
    assert!(costs[1] < costs[0] * 3 / 2, "{} bytes with 10 attendees, {} with 1,000", costs[0], costs[1]);
}

#[tokio::test]
async fn forgetting_a_person_does_not_visit_the_mails_of_others() {
    let world = World::new();
    let admin = world.token_with("root", "campus_123", Some("admin"));
    create_with_people(&world, UNCHECKED).await;
    let mut costs = Vec::new();
    for (user, count) in [("eve", 10_u32), ("fay", 2_000)] {
        let meeting = create(&world, 1, "ada", |_| ()).await;
        let invitee = |n| Invitee {
            participant: ParticipantId::from_uuid(Uuid::now_v7()),
            user: None,
            email: Some(format!("{n}@example.org")),
            name: String::new(),
            role: Role::Attendee,
        };
        let people = (0..count).map(invitee).collect();
        let (from, message, quota) = ("ada".parse().expect("a user"), "".into(), MailQuota::default());
        propose(&world, Command::InviteByMail { meeting, people, notify: false, from, message, quota }).await;
        world.ask("POST", "/api/meeting", Some(&world.token(user)), Some(&json!({"meeting_name": "M"}))).await;
        let before = ALLOCATOR.total_allocated();
        let answer = world.ask("DELETE", &format!("/api/people/{user}"), Some(&admin), None).await;
        costs.push(ALLOCATOR.total_allocated() - before);
        assert_eq!(answer.status, StatusCode::OK, "{}", answer.text);
    }
    assert!(costs[1] < costs[0] * 3 / 2, "{} bytes with 10 mails, {} with 2,000", costs[0], costs[1]);
}

#[tokio::test]
async fn forgetting_a_person_does_not_visit_the_keys_of_others() {
    let world = World::new();
    let admin = world.token_with("root", "campus_123", Some("admin"));
    create_with_people(&world, UNCHECKED).await;
    let mut costs = Vec::new();
    for (user, count) in [("eve", 10), ("fay", 2_000)] {
        for _ in 0..count {
            let id = KeyId::from_uuid(Uuid::now_v7());
            propose(&world, Command::CreateKey(Arc::new(new_key(id)))).await;
        }
        world.ask("POST", "/api/meeting", Some(&world.token(user)), Some(&json!({"meeting_name": "M"}))).await;
        let before = ALLOCATOR.total_allocated();
        let answer = world.ask("DELETE", &format!("/api/people/{user}"), Some(&admin), None).await;
        costs.push(ALLOCATOR.total_allocated() - before);
        assert_eq!(answer.status, StatusCode::OK, "{}", answer.text);
    }
    assert!(costs[1] < costs[0] * 3 / 2, "{} bytes with 10 keys, {} with 2,000", costs[0], costs[1]);
}

fn new_key(id: KeyId) -> ApiKey {
    ApiKey {
        id,
        tenant: "campus_123".parse().expect("a tenant"),
        name: "Timetable".to_owned(),
        user: id.to_string().parse().expect("a user"),
        user_type: None,
        digest: [0; 32],
        created_at: Timestamp::default(),
        expires_at: None,
        created_by: None,
        platform: None,
    }
}

#[tokio::test]
async fn mails_that_are_sent_next_anyway_are_not_written_again() {
    let world = World::new();
    let admin = world.token_with("root", "campus_123", Some("admin"));
    create_with_people(&world, UNCHECKED).await;
    let mut costs = Vec::new();
    for queued in [10_u32, 2_000] {
        let meeting = create(&world, 1, "ada", |_| ()).await;
        let invitee = |n| Invitee {
            participant: ParticipantId::from_uuid(Uuid::now_v7()),
            user: None,
            email: Some(format!("{n}@example.org")),
            name: String::new(),
            role: Role::Attendee,
        };
        let people = (0..queued).map(invitee).collect();
        let (from, message, quota) = ("ada".parse().expect("a user"), "".into(), MailQuota::default());
        propose(&world, Command::InviteByMail { meeting, people, notify: false, from, message, quota }).await;
        let (bytes, answer) = cost(&world, "POST", "/api/outbox/retry", &admin, None).await;
        assert!(answer["data"]["queued"].as_u64() >= Some(queued.into()), "{answer}");
        costs.push(bytes);
    }
    assert!(costs[1] < costs[0] * 3 / 2, "{} bytes with 10 mails, {} with 2,010", costs[0], costs[1]);
}

#[tokio::test]
async fn analytics_do_not_visit_everybody_who_has_left() {
    let world = World::new();
    let ada = world.token("ada");
    create_with_people(&world, UNCHECKED).await;
    let mut costs = Vec::new();
    for people in [10, 1_000] {
        let meeting = create(&world, 1, "ada", |_| ()).await;
        propose(&world, Command::StartMeeting { meeting }).await;
        for number in 0..people {
            let participant = ParticipantId::from_uuid(Uuid::now_v7());
            let (name, role, device) = ("Guest".to_owned(), Role::Attendee, Device::default());
            // They are users, because a meeting keeps only a limited number of guests who left this quickly.
            let (user, email, waits) = (format!("user-{number}").parse().ok(), None, false);
            propose(&world, Command::JoinMeeting { meeting, participant, user, email, name, role, device, waits })
                .await;
            world.connect(&meeting.to_string(), &participant.to_string()).await;
            propose(&world, Command::LeaveMeeting { meeting, participant }).await;
        }
        let (bytes, answer) = cost(&world, "GET", &format!("/api/meeting/{meeting}/analytics"), &ada, None).await;
        assert_eq!(answer["data"]["meeting_analytics"]["total_participants"], people);
        costs.push(bytes);
    }
    assert!(costs[1] < costs[0] * 5 / 4, "{} bytes after 10 participants, {} after 1,000", costs[0], costs[1]);
}
