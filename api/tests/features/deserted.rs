//! Meetings that everybody has left.

use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory as _;
use plenary_directory::model::{Role, Timestamp};
use plenary_directory::state::Command;
use serde_json::{Value, json};

use crate::support::campus::as_admin;
use crate::support::lesson::Lesson;

/// A daily series whose first occurrence is planned this many minutes from now.
fn daily(start: i64, minutes: Option<i64>) -> Value {
    let now = Clock::system().now().millis() / 1_000 * 1_000;
    let at = |minutes: i64| Timestamp::from_millis(now + minutes * 60_000);
    let (end, recurrence) =
        (minutes.map(|minutes| at(start + minutes)), json!({"rrule": "FREQ=DAILY", "timezone": "UTC"}));
    json!({"meeting_start_time": at(start), "meeting_end_time": end, "recurrence": recurrence})
}

async fn is_live(lesson: &Lesson) -> bool {
    lesson.host("GET", "", Value::Null).await["status"] == "live"
}

/// Whether a recording and a stream are running.
fn running(lesson: &Lesson) -> [bool; 2] {
    let (state, id) = (lesson.server.world.directory.read_local(), lesson.id.parse().expect("an id"));
    [state.running_recordings_of(id).next().is_some(), state.stream(id).is_some()]
}

#[tokio::test]
async fn an_empty_occurrence_ends_after_its_planned_end() {
    let cases = [
        ("on time", daily(0, Some(45)), 45),
        ("started early", daily(120, Some(45)), 165),
        ("left shortly before its end", daily(-40, Some(45)), 15),
        ("started after its end", daily(-120, Some(45)), 15),
        ("without an end", daily(5, None), 23 * 60 + 5),
        ("without an end, and late", daily(-5, None), 23 * 60 - 5),
    ];
    for (case, plan, ends_after) in cases {
        let mut lesson = Lesson::new(plan).await;
        lesson.enter("host").await;
        lesson.leave("host").await;
        lesson.wait(ends_after - 1).await;
        assert!(is_live(&lesson).await, "{case}");
        lesson.wait(1).await;
        assert!(!is_live(&lesson).await, "{case}");
    }
}

#[tokio::test]
async fn an_outage_does_not_count_as_leaving() {
    let mut lesson = Lesson::new(daily(0, Some(45))).await;
    lesson.enter("host").await;
    lesson.host("POST", "/recordings/start", json!({})).await;
    let (node, epoch) = *lesson.server.world.media.node.lock();
    lesson.server.world.directory.propose(None, Command::NodeDown { node, epoch }).await.unwrap();
    // The time starts when there is a leader again who gives up on the host.
    for (minutes, goes_on) in [(600, true), (14, true), (1, false)] {
        lesson.wait(minutes).await;
        assert_eq!((is_live(&lesson).await, running(&lesson)[0]), (goes_on, goes_on), "{minutes}");
    }
}

#[tokio::test]
async fn a_single_meeting_stays_joinable_without_its_admissions_and_consents() {
    let mut lesson =
        Lesson::new(json!({"waiting_room_enabled": true, "recording_config": {"auto_record": true}})).await;
    lesson.enter("host").await;
    lesson.enter("eve").await;
    lesson.host("POST", "/stream/start", json!({})).await;
    lesson.succeed("eve", "POST", "/recordings/consent", json!({"consent": true})).await;
    lesson.leave("eve").await;
    lesson.host("POST", "/chat", json!({"message": "Monday"})).await;
    for _ in ["a break", "the end"] {
        lesson.enter("host").await;
        lesson.leave("host").await;
        lesson.wait(14).await;
        assert_eq!(running(&lesson), [true, true]);
    }
    lesson.wait(1).await;
    assert_eq!((running(&lesson), is_live(&lesson).await), ([false, false], true));

    let sam = lesson.enter("sam").await;
    assert_eq!((lesson.record(&sam).role, running(&lesson)), (Role::Attendee, [true, false]));
    lesson.succeed("sam", "POST", "/chat", json!({"message": "Tuesday"})).await;
    lesson.leave("sam").await;
    lesson.wait(15).await;
    assert_eq!((lesson.reads("eve", "Monday").await, lesson.reads("eve", "Tuesday").await), (true, false));
    assert_eq!(lesson.succeed("eve", "GET", "/preview", Value::Null).await["participant"]["consent"], Value::Null);
    assert_eq!(lesson.join("eve").await["status"], "waiting");
}

#[tokio::test]
async fn a_recording_of_an_empty_meeting_gets_the_full_time() {
    let mut lesson = Lesson::new(json!({})).await;
    for empty_for in [14, 60] {
        lesson.wait(empty_for).await;
        lesson.host("POST", "/recordings/start", json!({})).await;
        for (minutes, records) in [(14, true), (1, false)] {
            lesson.wait(minutes).await;
            assert_eq!(running(&lesson)[0], records);
        }
    }
}

#[tokio::test]
async fn a_join_without_a_connection_keeps_no_admission_alive() {
    let mut lesson = Lesson::new(json!({"waiting_room_enabled": true})).await;
    lesson.enter("eve").await;
    lesson.leave("eve").await;
    lesson.wait(10).await;
    assert_ne!(lesson.join("eve").await["status"], "waiting");
    lesson.wait(5).await;
    lesson.wait(60).await;
    assert_eq!(lesson.join("eve").await["status"], "waiting");
}

#[tokio::test]
async fn the_time_counts_from_the_planned_start_unless_people_have_met_long_before() {
    let single = |start: i64| json!({"meeting_start_time": daily(start, None)["meeting_start_time"]});
    for (plan, is_tried_out, stops_after) in [
        (single(20), false, 35),
        (single(3_000), false, 3_015),
        (daily(120, Some(45)), false, 135),
        (single(20), true, 35),
        (single(120), true, 15),
    ] {
        let mut lesson = Lesson::new(plan.clone()).await;
        lesson.host("POST", "/recordings/start", json!({})).await;
        if is_tried_out {
            lesson.enter("host").await;
            lesson.leave("host").await;
        }
        for (minutes, records) in [(stops_after - 1, true), (1, false)] {
            lesson.wait(minutes).await;
            assert_eq!(running(&lesson)[0], records, "{plan}");
        }
    }
}

#[tokio::test]
async fn the_first_arrival_restarts_only_a_recording_that_waited_for_them() {
    for case in ["late", "a day late", "stopped by the host", "replaced", "after a visit", "forbidden"] {
        let mut lesson = Lesson::new(json!({})).await;
        let record = async |lesson: &Lesson, stops: bool| {
            lesson.host("POST", "/recordings/start", json!({})).await;
            if stops {
                lesson.host("POST", "/recordings/stop", json!({})).await;
            }
        };
        record(&lesson, case == "stopped by the host").await;
        if case == "after a visit" {
            lesson.enter("host").await;
            lesson.leave("host").await;
        }
        lesson.wait(15).await;
        assert!(!running(&lesson)[0]);
        match case {
            "a day late" => lesson.wait(24 * 60).await,
            "replaced" => record(&lesson, true).await,
            "forbidden" => {
                drop(as_admin(&lesson.server.world, "PUT", "policy", json!({"other_roles": ["host"]})).await)
            }
            _ => {}
        }
        lesson.enter("sam").await;
        assert_eq!(running(&lesson)[0], case == "late", "{case}");
    }
}

#[tokio::test]
async fn a_stream_waits_half_a_day_for_the_first_arrival() {
    let mut lesson = Lesson::new(json!({})).await;
    lesson.host("POST", "/stream/start", json!({})).await;
    for (minutes, streams) in [(12 * 60 + 14, true), (1, false)] {
        lesson.wait(minutes).await;
        assert_eq!(running(&lesson)[1], streams);
    }
}

#[tokio::test]
async fn an_extra_occurrence_waits_for_its_people_until_the_next_planned_one() {
    for (plan, ends_after) in [(daily(-120, Some(45)), 12 * 60 + 15), (daily(-720, Some(45)), 11 * 60)] {
        let mut lesson = Lesson::new(plan).await;
        for (minutes, goes_on) in [(15, true), (ends_after - 16, true), (1, false)] {
            lesson.wait(minutes).await;
            assert_eq!(is_live(&lesson).await, goes_on, "{ends_after}");
        }
    }
}
