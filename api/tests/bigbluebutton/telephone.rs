//! Callers in a platform's room.

use plenary_api::telephone::Refusal;
use serde_json::{Value, json};

use super::platform::{Platform, TEACHER};
use crate::support::campus::as_admin;
use crate::support::telephone::{Caller, numbers};

const CREATE: &str =
    "meetingID=maths&voiceBridge=700000000001&dialNumber=555&welcome=Call+%25%25DIALNUM%25%25:%25%25CONFNUM%25%25";

async fn platform() -> Platform {
    Platform::with(|settings| settings.telephone_numbers = numbers()).await
}

fn welcome(lms: &Platform, meeting: &str) -> String {
    lms.state().room_settings(meeting.parse().unwrap()).unwrap().welcome.clone()
}

#[tokio::test]
async fn a_room_has_no_number_until_its_host_opens_it() {
    let lms = platform().await;
    let created = lms.call("create", CREATE).await;
    assert_eq!([created.at("voiceBridge"), created.at("dialNumber")], ["0", ""]);
    let meeting = created.at("internalMeetingID");
    assert_eq!(welcome(&lms, meeting), "Call :");

    let teacher = lms.enter(TEACHER).await;
    assert_eq!(lms.rest(&teacher, "GET", "telephone", Value::Null).await["availability"], "available");
    let opening = json!({"telephone_enabled": true});
    lms.world().ask("PATCH", &format!("/api/meeting/{meeting}"), Some(&teacher.token), Some(&opening)).await;
    let info = lms.call("getMeetingInfo", "meetingID=maths").await;
    assert_eq!(info.at("dialNumber"), "+49 30 1234567");
    Caller::dial(&lms.server.callers, info.at("voiceBridge")).await.unwrap().joined().await;
    assert_eq!(Caller::dial(&lms.server.callers, "700000000001").await.err(), Some(Refusal::UnknownCode));
}

#[tokio::test]
async fn a_lock_on_guests_keeps_rooms_closed_to_callers() {
    let lms = platform().await;
    let defaults = json!({"telephone_enabled": true, "guests_allowed": false});
    as_admin(lms.world(), "PUT", "policy", json!({"meeting_defaults": defaults, "locked": ["guests_allowed"]})).await;
    let created = lms.call("create", CREATE).await;
    assert_eq!([created.at("voiceBridge"), &welcome(&lms, created.at("internalMeetingID"))], ["0", "Call :"]);
    let (path, teacher) = (format!("/api/meeting/{}", created.at("internalMeetingID")), lms.enter(TEACHER).await);
    assert_eq!(lms.rest(&teacher, "GET", "telephone", Value::Null).await["availability"], "policy");
    let opened = lms.world().ask("PATCH", &path, Some(&teacher.token), Some(&json!({"telephone_enabled": true}))).await;
    assert_eq!(opened.paths(), ["telephone_enabled"]);
}

#[tokio::test]
async fn a_policy_opens_rooms_and_the_guest_policy_holds_for_callers() {
    let lms = platform().await;
    as_admin(lms.world(), "PUT", "policy", json!({"meeting_defaults": {"telephone_enabled": true}})).await;
    for (guest_policy, outcome) in [("ALWAYS_ACCEPT", "joined"), ("ASK_MODERATOR", "host")] {
        let created = lms.call("create", &format!("{CREATE}&guestPolicy={guest_policy}")).await;
        let code = created.at("voiceBridge");
        let expected = format!("Call +49 30 1234567:{} {} {}", &code[..4], &code[4..8], &code[8..]);
        assert_eq!(welcome(&lms, created.at("internalMeetingID")), expected);
        assert_eq!(Caller::dial(&lms.server.callers, code).await.unwrap().outcome().await, outcome);
        lms.end().await;
    }
    let created = lms.call("create", &format!("{CREATE}&guestPolicy=ALWAYS_DENY")).await;
    assert_eq!([created.at("voiceBridge"), &welcome(&lms, created.at("internalMeetingID"))], ["0", "Call :"]);
    let (path, teacher) = (format!("/api/meeting/{}", created.at("internalMeetingID")), lms.enter(TEACHER).await);
    let opened = lms.world().ask("PATCH", &path, Some(&teacher.token), Some(&json!({"telephone_enabled": true}))).await;
    assert_eq!(opened.paths(), ["telephone_enabled"]);
}
