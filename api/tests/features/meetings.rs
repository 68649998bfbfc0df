//! Recurring meetings: their rules, occurrences and iCalendar files.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::sync::Arc;

use axum::http::StatusCode;
use plenary_directory::directory::Directory;
use plenary_directory::model::{MeetingId, MeetingType, Recurrence, RoomId};
use plenary_directory::state::{Command, NewMeeting};
use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::World;

/// Version 0.1 accepted these rules, and wrote them into calendars unchanged.
const INJECTING: [&str; 3] = [
    "RRULE:FREQ=DAILY;UNTIL=20300103T090000Z\nATTACH:https://example.org/x",
    "FREQ=DAILY\nx-a:FREQ=DAILY;UNTIL=20300103T090000Z\nattach:https://example.org/x",
    "FREQ=DAILY\r\nATTACH-X:FREQ=DAILY;UNTIL=20300103T090000Z",
];

const START: &str = "2030-01-01T09:00:00Z";

#[tokio::test]
async fn rules_add_no_properties_to_calendars() {
    let world = World::new();
    let host = world.token("host");
    for rule in INJECTING {
        let recurrence = json!({"rrule": rule, "timezone": "UTC"});
        let body = json!({"meeting_name": "M", "meeting_start_time": START, "recurrence": recurrence});
        let refused = world.ask("POST", "/api/meeting", Some(&host), Some(&body)).await;
        assert_eq!(refused.paths(), ["recurrence.rrule"], "{rule}");

        let path = format!("/api/meeting/{}", store(&world, rule).await);
        let calendar = world.ask("GET", &format!("{path}/calendar"), Some(&host), None).await.text;
        assert!(!calendar.to_lowercase().contains("attach"), "{calendar}");
        let expected = "RRULE:FREQ=DAILY;UNTIL=20300103T090000Z";
        assert!(calendar.lines().any(|line| line == expected), "{calendar}");
        let from = format!("{path}/occurrences?from={START}");
        let occurrences = world.ask("GET", &from, Some(&host), None).await.json()["data"]["occurrences"].clone();
        assert_eq!(occurrences.as_array().unwrap().len(), 3, "{rule}");
        // Clients often send back the record that they received.
        let received = world.ask("GET", &path, Some(&host), None).await.json()["data"]["recurrence"].clone();
        let saved = world.ask("PATCH", &path, Some(&host), Some(&json!({"recurrence": received}))).await;
        assert_eq!(saved.status, StatusCode::OK, "{}", saved.text);
    }
}

/// Stores a meeting for the user `host`, bypassing validation of its rule. Returns its id.
async fn store(world: &World, rule: &str) -> MeetingId {
    let (id, room) = (MeetingId::from_uuid(Uuid::now_v7()), RoomId::from_uuid(Uuid::now_v7()));
    let (tenant, creator) = ("campus_123".parse().unwrap(), "host".parse().unwrap());
    let meeting = NewMeeting {
        start_time: serde_json::from_value(Value::from(START)).unwrap(),
        meeting_type: MeetingType::Recurring,
        recurrence: Some(Recurrence { rule: rule.to_owned(), timezone: "UTC".to_owned(), ..Recurrence::default() }),
        ..NewMeeting::new(id, room, tenant, creator, "M")
    };
    world.directory.propose(None, Command::CreateMeeting(Arc::new(meeting))).await.unwrap();
    id
}

#[tokio::test]
async fn a_recurring_meeting_lists_and_cancels_occurrences() {
    let world = World::new();
    let host = world.token("host");
    let times = json!({"meeting_start_time": "2030-03-25T09:00:00Z", "meeting_end_time": "2030-03-25T09:30:00Z"});
    let with = |recurrence: Value| {
        let mut body = times.clone();
        body["meeting_name"] = "Standup".into();
        body["meeting_type"] = "recurring".into();
        body["recurrence"] = recurrence;
        body
    };
    let refused =
        async |recurrence: Value| world.ask("POST", "/api/meeting", Some(&host), Some(&with(recurrence))).await;
    assert_eq!(refused(json!({"rrule": "FREQ=OFTEN", "timezone": "UTC"})).await.paths(), ["recurrence.rrule"]);
    assert_eq!(refused(json!({"rrule": "FREQ=DAILY", "timezone": "Moon"})).await.paths(), ["recurrence.timezone"]);
    assert_eq!(refused(json!({})).await.paths(), ["recurrence.rrule", "recurrence.timezone"]);
    let id = world.meeting(&host, &with(json!({"rrule": "FREQ=WEEKLY", "timezone": "Europe/Berlin"}))).await;
    let path = format!("/api/meeting/{id}/occurrences");
    let list = async || {
        let from = format!("{path}?from=2030-03-25T00:00:00Z&limit=3");
        let answer = world.ask("GET", &from, Some(&host), None).await.json();
        let all = answer["data"]["occurrences"].as_array().unwrap().clone();
        all.iter().map(|one| one["end_time"].as_str().unwrap().to_owned()).collect::<Vec<_>>()
    };
    let [first, second, third] = ["2030-03-25T09:30:00Z", "2030-04-01T08:30:00Z", "2030-04-08T08:30:00Z"];
    assert_eq!(list().await, [first, second, third], "10:00 in Berlin");
    let skip = async |time: &str| world.ask("DELETE", &format!("{path}/{time}"), Some(&host), None).await;
    assert_eq!(skip("2030-04-01T08:00:00Z").await.status, StatusCode::OK);
    assert_eq!(list().await, [first, third, "2030-04-15T08:30:00Z"]);
    assert_eq!(skip("2030-04-01T08:00:00Z").await.status, StatusCode::NOT_FOUND);
    let calendar = world.ask("GET", &format!("/api/meeting/{id}/calendar"), Some(&host), None).await;
    assert_eq!(calendar.headers["content-type"], "text/calendar; charset=utf-8");
    for line in [
        "DTSTART;TZID=Europe/Berlin:20300325T100000",
        "DTEND;TZID=Europe/Berlin:20300325T103000",
        "RRULE:FREQ=WEEKLY",
        "EXDATE;TZID=Europe/Berlin:20300401T100000",
        "TZID:Europe/Berlin",
        "SUMMARY:Standup",
    ] {
        assert!(calendar.text.lines().any(|found| found == line), "{line} in {}", calendar.text);
    }
}

#[tokio::test]
async fn a_rescheduled_occurrence_appears_in_the_calendar() {
    let world = World::new();
    let host = world.token("host");
    let body = json!({
        "meeting_name": "Standup", "meeting_type": "recurring",
        // A Friday. The first occurrence of the rule is three days later.
        "meeting_start_time": "2030-03-22T09:00:00Z", "meeting_end_time": "2030-03-22T09:30:00Z",
        "recurrence": {"rrule": "FREQ=WEEKLY;BYDAY=MO;COUNT=3", "timezone": "Europe/Berlin"},
    });
    let meeting = format!("/api/meeting/{}", world.meeting(&host, &body).await);
    let path = format!("{meeting}/occurrences");
    let shift = async |from: &str, to: &str| {
        let body = json!({"start_time": to});
        world.ask("PATCH", &format!("{path}/{from}"), Some(&host), Some(&body)).await
    };
    let [first, second, third] = ["2030-03-25T09:00:00Z", "2030-04-01T08:00:00Z", "2030-04-08T08:00:00Z"];
    let [tuesday, friday] = ["2030-04-02T12:00:00Z", "2030-04-12T06:30:00Z"];
    let moved = shift(second, tuesday).await.json()["data"].clone();
    assert_eq!(moved, json!({"id": tuesday, "start_time": tuesday, "end_time": "2030-04-02T12:30:00Z"}));
    assert_eq!(shift(second, tuesday).await.status, StatusCode::NOT_FOUND);
    assert_eq!(shift(third, tuesday).await.paths(), ["start_time"], "there is an occurrence at that time already");
    assert_eq!(shift(third, "soon").await.paths(), ["start_time"]);
    assert_eq!(shift(first, friday).await.status, StatusCode::OK);

    let list = world.ask("GET", &format!("{path}?from=2030-01-01T00:00:00Z"), Some(&host), None).await.json();
    let told: Vec<&str> =
        list["data"]["occurrences"].as_array().unwrap().iter().map(|one| one["id"].as_str().unwrap()).collect();
    assert_eq!(told, [tuesday, third, friday]);

    let calendar = world.ask("GET", &format!("{meeting}/calendar"), Some(&host), None).await.text;
    assert!(calendar.contains("DTSTART;TZID=Europe/Berlin:20300325T100000"), "{calendar}");
    let unfolded = calendar.replace("\r\n ", "");
    let events: Vec<&str> = unfolded.split("BEGIN:VEVENT").skip(1).collect();
    assert_eq!(events.len(), 3, "{calendar}");
    assert!(events[0].contains("RRULE:FREQ=WEEKLY;BYDAY=MO;COUNT=3") && !events[0].contains("EXDATE"), "{calendar}");
    for (event, from, to) in
        [(events[1], "20300401T100000", "20300402T140000"), (events[2], "20300325T100000", "20300412T083000")]
    {
        for line in [format!("RECURRENCE-ID;TZID=Europe/Berlin:{from}"), format!("DTSTART;TZID=Europe/Berlin:{to}")] {
            assert!(event.lines().any(|found| found == line), "{line} in {calendar}");
        }
    }
}

/// Release 0.3.0 expected Vancouver to return to UTC−8 in winter, and stored exceptions at 17:00 UTC for 9:00.
#[tokio::test]
async fn a_calendar_has_the_exceptions_that_were_stored_under_former_time_zone_rules() {
    let world = World::new();
    let host = world.token("host");
    let (cancelled, from, to) = ("2027-01-11T17:00:00Z", "2027-01-18T17:00:00Z", "2027-01-19T17:00:00Z");
    let recurrence = json!({
        "rrule": "FREQ=WEEKLY", "timezone": "America/Vancouver", "except": [cancelled, from], "also": [to],
        "moved": [{"original_start_time": from, "start_time": to}],
    });
    let body = json!({"meeting_name": "M", "meeting_start_time": "2026-09-07T16:00:00Z", "recurrence": recurrence});
    let path = format!("/api/meeting/{}/calendar", world.meeting(&host, &body).await);
    let calendar = world.ask("GET", &path, Some(&host), None).await.text;
    for (name, day) in [("EXDATE", 11), ("RECURRENCE-ID", 18)] {
        let line = format!("{name};TZID=America/Vancouver:202701{day}T090000");
        assert!(calendar.lines().any(|found| found == line), "{line} in {calendar}");
    }
}

#[tokio::test]
async fn exceptions_move_with_their_series() {
    let world = World::new();
    let host = world.token("host");
    let body = json!({
        "meeting_name": "Standup", "meeting_start_time": "2030-01-07T09:00:00Z",
        "recurrence": {"rrule": " rrule:freq=weekly; count=4;", "timezone": "utc"},
    });
    let path = format!("/api/meeting/{}", world.meeting(&host, &body).await);
    let ask = async |method: &str, rest: &str, body: Value| {
        let answer = world.ask(method, &format!("{path}{rest}"), Some(&host), Some(&body)).await;
        assert_eq!(answer.status, StatusCode::OK, "{}", answer.text);
        answer.json()["data"].clone()
    };
    let starts = async || {
        let from = format!("{path}/occurrences?from=2030-01-01T00:00:00Z");
        let all =
            world.ask("GET", &from, Some(&host), None).await.json()["data"]["occurrences"].as_array().unwrap().clone();
        all.iter().map(|one| one["id"].as_str().unwrap()[5..16].to_owned()).collect::<Vec<_>>()
    };
    ask("DELETE", "/occurrences/2030-01-14T09:00:00Z", json!({})).await;
    ask("PATCH", "/occurrences/2030-01-21T09:00:00Z", json!({"start_time": "2030-01-22T09:00:00Z"})).await;
    let record = ask("PATCH", "", json!({"meeting_start_time": "2030-01-07T10:00:00Z"})).await;
    assert_eq!(starts().await, ["01-07T10:00", "01-22T09:00", "01-28T10:00"]);
    assert_eq!(record["recurrence"]["rrule"], "FREQ=WEEKLY;COUNT=4");
    // A client sends back the record that it received, with a different rule.
    let mut recurrence = record["recurrence"].clone();
    recurrence["rrule"] = "FREQ=WEEKLY;COUNT=4;BYDAY=WE".into();
    ask("PATCH", "", json!({"recurrence": recurrence})).await;
    assert_eq!(starts().await, ["01-09T10:00", "01-22T09:00", "01-30T10:00"]);
    ask("PATCH", "", json!({"recurrence": {"rrule": "FREQ=WEEKLY;COUNT=2", "timezone": "UTC", "except": []}})).await;
    assert_eq!(starts().await, ["01-07T10:00", "01-14T10:00"]);
}

#[tokio::test]
async fn rules_that_cost_too_much_or_never_apply_are_refused_with_the_reason() {
    let world = World::new();
    let host = world.token("host");
    let list = |end: usize| (0..end).map(|number| number.to_string()).collect::<Vec<_>>().join(",");
    let every_second = format!("FREQ=YEARLY;BYHOUR={};BYMINUTE={};BYSECOND={}", list(24), list(60), list(60));
    for (rule, reason) in [
        (every_second.as_str(), "86400 meetings a day"),
        ("FREQ=YEARLY;BYMONTH=2;BYMONTHDAY=30", "never take place, because no day"),
        ("FREQ=DAILY;UNTIL=20290101", "because `UNTIL` is before"),
        ("FREQ=DAILY;COUNT=0", "because `COUNT` is 0"),
        ("FREQ=DAILY;X-COLOUR=RED", "`X-COLOUR`"),
    ] {
        let recurrence = json!({"rrule": rule, "timezone": "Europe/Berlin"});
        let body = json!({"meeting_name": "M", "meeting_start_time": "2030-01-07T09:00:00Z", "recurrence": recurrence});
        let refused = world.ask("POST", "/api/meeting", Some(&host), Some(&body)).await;
        assert_eq!(refused.paths(), ["recurrence.rrule"], "{rule}");
        assert!(refused.text.contains(reason), "{rule}: {}", refused.text);
    }
}
