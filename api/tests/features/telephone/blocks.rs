//! Calling again does not undo what a host has decided about a caller.

use plenary_api::telephone::Refusal;
use serde_json::{Value, json};

use super::live;
use crate::support::lesson::Lesson;
use crate::support::telephone::Caller;

const TROLL: Option<&str> = Some("550123456");
const OTHER: Option<&str> = Some("550987654");

/// Calls and hangs up. Returns `joined`, or `host` if the caller had to wait.
async fn outcome(lesson: &Lesson, code: &str, number: Option<&str>) -> Result<String, Refusal> {
    let mut caller = Caller::dial_from(&lesson.server.callers, code, number).await?;
    let outcome = caller.outcome().await;
    caller.line.leave().await;
    Ok(outcome)
}

async fn enter(lesson: &Lesson, code: &str, number: Option<&str>) -> Caller {
    let mut caller = Caller::dial_from(&lesson.server.callers, code, number).await.unwrap();
    caller.joined().await;
    caller
}

#[tokio::test]
async fn a_blocked_number_is_refused_and_withheld_ones_wait_until_a_host_unblocks_it() {
    let (lesson, code) = live(json!({})).await;
    let troll = enter(&lesson, &code, TROLL).await;
    lesson.host("DELETE", "/participants", json!({"participant_ids": [troll.id()], "block": true})).await;
    let blocked = lesson.host("GET", "/blocked", Value::Null).await;
    assert_eq!(json!([blocked["total_count"], blocked["participants"][0]["id"]]), json!([1, troll.id()]));
    assert_eq!(outcome(&lesson, &code, TROLL).await, Err(Refusal::Removed));
    assert_eq!(outcome(&lesson, &code, OTHER).await.unwrap(), "joined");

    let mut withheld = Caller::dial(&lesson.server.callers, &code).await.unwrap();
    assert_eq!(withheld.outcome().await, "host");
    for is_on in [true, false] {
        lesson.host("PATCH", "", json!({"waiting_room_enabled": is_on})).await;
    }
    assert_eq!(lesson.host("GET", "/waiting-room", Value::Null).await["participants"][0]["id"], withheld.id());
    lesson.host("POST", "/waiting-room/admit", json!({"participant_ids": [withheld.id()]})).await;
    withheld.joined().await;

    lesson.host("DELETE", &format!("/blocked/{}", troll.id()), json!({})).await;
    for number in [TROLL, None] {
        assert_eq!(outcome(&lesson, &code, number).await.unwrap(), "joined");
    }
}

#[tokio::test]
async fn a_number_is_recognised_only_within_its_meeting() {
    let mut pseudonyms = Vec::new();
    for _ in 0..2 {
        let (lesson, code) = live(json!({})).await;
        let caller = enter(&lesson, &code, TROLL).await;
        pseudonyms.push(lesson.record(&caller.id()).device.number.unwrap());
    }
    assert_ne!(pseudonyms[0], pseudonyms[1]);
}

#[tokio::test]
async fn calling_again_does_not_lead_out_of_the_waiting_room() {
    let (lesson, code) = live(json!({})).await;
    let mut troll = enter(&lesson, &code, TROLL).await;
    lesson.host("POST", "/waiting-room/move", json!({"participant_ids": [troll.id()]})).await;
    troll.until(|frame| frame["type"] == "closed").await;
    for (number, expected) in [(TROLL, "host"), (None, "host"), (OTHER, "joined"), (TROLL, "host")] {
        assert_eq!(outcome(&lesson, &code, number).await.unwrap(), expected, "{number:?}");
    }
    let mut again = Caller::dial_from(&lesson.server.callers, &code, TROLL).await.unwrap();
    assert_eq!(again.outcome().await, "host");
    lesson.host("POST", "/waiting-room/admit", json!({"participant_ids": [again.id()]})).await;
    again.joined().await;
    again.line.leave().await;
    assert_eq!(outcome(&lesson, &code, TROLL).await.unwrap(), "joined");
}
