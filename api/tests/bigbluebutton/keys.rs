//! Checksums, and what belongs to a shared secret.

use aws_lc_rs::digest::{SHA1_FOR_LEGACY_USE_ONLY, SHA256, SHA384, SHA512};
use plenary_directory::model::{self, ParticipantStatus};
use plenary_directory::state::Command;
use serde_json::{Value, json};

use super::platform::{Platform, STUDENT, TEACHER, Xml, signed};
use crate::support::campus::{as_admin, text};

#[tokio::test]
async fn the_checksum_covers_the_query_as_it_was_encoded() {
    let lms = Platform::new().await;
    let names = ["O%27Neil+%C3%A9%7E", "O%27Neil%20%c3%a9~", "O'Neil%20%C3%A9~", "O%27Neil+%C3%A9~"];
    for (name, algorithm) in names.into_iter().zip([&SHA1_FOR_LEGACY_USE_ONLY, &SHA256, &SHA384, &SHA512]) {
        let url = signed(algorithm, &text(&lms.key["key"]), "create", &format!("meetingID={name}"));
        for sent in [url.replace('\'', "%27"), url] {
            assert_eq!(Xml::of(&lms.get(&sent).await).at("meetingID"), "O'Neil é~");
        }
    }
    assert_eq!(Xml::of(&lms.get(&lms.url("getMeetings", "").replace("?&", "?")).await).at("returncode"), "SUCCESS");
}

#[tokio::test]
async fn a_changed_or_unsigned_url_is_refused() {
    let lms = Platform::new().await;
    lms.create("").await;
    let query = format!("meetingID=maths&{STUDENT}");
    let (url, before) = (lms.url("join", &query), lms.state().revision());
    for wrong in [
        url.replace("VIEWER", "MODERATOR"),
        url.replace("/join", "/end"),
        format!("{url}&role=MODERATOR"),
        url[..url.len() - 24].to_owned(),
        url[..url.len() - 64].to_owned(),
        format!("/bigbluebutton/api/join?{query}"),
        signed(&SHA256, "", "join", &query),
    ] {
        assert_eq!(Xml::of(&lms.get(&wrong).await).at("messageKey"), "checksumError", "{wrong}");
    }
    assert_eq!(lms.state().revision(), before);
}

#[tokio::test]
async fn the_secret_selects_the_application_and_others_rooms_and_recordings_do_not_exist() {
    let mut lms = Platform::new().await;
    let (recording, meeting) = (format!("recordID={}", lms.record_class("").await), lms.create("").await);
    for (tenant, application) in [("campus_123", "moodle2"), ("campus_123", "moodl"), ("other", "moodle")] {
        lms.use_new_key(tenant, application).await;
        for call in [
            "getMeetingInfo",
            "join",
            "end",
            "insertDocument",
            "publishRecordings",
            "updateRecordings",
            "deleteRecordings",
        ] {
            let query = format!("meetingID=maths&{TEACHER}&{recording}&publish=false");
            assert_eq!(lms.refusal(call, &query).await, "notFound");
        }
        assert_eq!(lms.call("getMeetings", "").await.at("messageKey"), "noMeetings");
        for query in ["", "meetingID=maths", &recording] {
            assert_eq!(lms.call("getRecordings", query).await.at("messageKey"), "noRecordings");
        }
        assert_ne!(lms.create("").await, meeting);
    }
}

#[tokio::test]
async fn a_replaced_secret_keeps_rooms_people_and_recordings() {
    let mut lms = Platform::new().await;
    lms.record_class("").await;
    let (meeting, student) = (lms.create("").await, lms.arrive(STUDENT).await);
    let (old_url, listed) = (lms.url("getMeetings", ""), lms.call("getRecordings", "").await);
    let old = lms.use_new_key("campus_123", "moodle").await;
    as_admin(lms.world(), "DELETE", &format!("keys/{}", text(&old["id"])), Value::Null).await;
    assert_eq!(Xml::of(&lms.get(&old_url).await).at("messageKey"), "checksumError");
    assert_eq!((lms.create("").await, lms.arrive(STUDENT).await.id), (meeting, student.id));
    assert_eq!(lms.call("getRecordings", "").await.recorded("recordID"), listed.recorded("recordID"));
    assert!(lms.plays(listed.recorded("playback/format/url")).await);
}

/// Whether somebody waits, and whether their name is marked.
async fn arrival(lms: &Platform, who: &str) -> [bool; 2] {
    let record = lms.participant(&lms.arrive(&format!("fullName=Kim&{who}")).await);
    [record.status == ParticipantStatus::Waiting, record.is_unverified()]
}

#[tokio::test]
async fn a_user_id_skips_the_waiting_room_only_if_the_administrator_trusts_it_and_it_is_no_visitors() {
    let mut lms = Platform::new().await;
    lms.choose_policy("school").await;
    assert_eq!((&lms.key["trust_user_ids"], &lms.key["needs_decision"]), (&json!(false), &Value::Null));
    for is_trusted in [false, true] {
        lms.create("").await;
        for (who, expected) in [
            ("role=VIEWER&userID=gl-1", [!is_trusted; 2]),
            ("role=VIEWER&userID=gl-guest-2", [true, true]),
            ("role=VIEWER", [true, true]),
            ("role=VIEWER&guest=false", [false, true]),
            ("role=VIEWER&userID=4&guest=false", [false, false]),
            ("role=MODERATOR&userID=5", [false, false]),
        ] {
            assert_eq!(arrival(&lms, who).await, expected, "{who}, trusted: {is_trusted}");
        }
        for id in ["gl-1", "gl-guest-2"] {
            let record = lms.participant(&lms.arrive(&format!("fullName=Kim&role=VIEWER&userID={id}")).await);
            assert_eq!(record.user.unwrap().is_throwaway(), id.contains("gl-guest-"), "{id}");
        }
        lms.end().await;
        let key =
            json!({"name": "Rooms", "application": "moodle", "platform": "bigbluebutton", "trust_user_ids": true});
        lms.use_key("campus_123", key).await;
    }
}

#[tokio::test]
async fn an_older_cluster_creates_a_trusting_secret_as_one_that_needs_a_decision() {
    let mut lms = Platform::of_version(6).await;
    let key = json!({"name": "Rooms", "application": "moodle", "platform": "bigbluebutton", "trust_user_ids": true});
    lms.use_key("campus_123", key).await;
    assert_eq!((&lms.key["trust_user_ids"], &lms.key["needs_decision"]), (&json!(false), &json!(true)));
    // Other keys ignore the field.
    as_admin(lms.world(), "POST", "keys", json!({"name": "Script", "trust_user_ids": true})).await;
}

#[tokio::test]
async fn a_secret_of_version_6_trusts_no_user_id_until_an_administrator_decides() {
    let lms = Platform::new().await;
    let mut key = lms.state().platform_keys().next().unwrap().clone();
    lms.propose(Command::RevokeKey { tenant: key.tenant.clone(), key: key.id }).await;
    let Some(model::Platform::BigBlueButton { doubts_user_ids, .. }) = &mut key.platform else { panic!("{key:?}") };
    *doubts_user_ids = false;
    lms.propose(Command::CreateKey(key.into())).await;
    lms.create("guestPolicy=ALWAYS_ACCEPT_AUTH").await;
    assert_eq!(as_admin(lms.world(), "GET", "keys", Value::Null).await[0]["needs_decision"], true);
    assert_eq!(arrival(&lms, "role=VIEWER&userID=1").await, [true, true]);
    for is_trusted in [true, false] {
        let key = lms.trust_user_ids(is_trusted).await;
        assert_eq!((&key["trust_user_ids"], &key["needs_decision"]), (&json!(is_trusted), &Value::Null));
        assert_eq!(arrival(&lms, &format!("role=VIEWER&userID={is_trusted}")).await, [!is_trusted; 2]);
    }
    let path = format!("/api/keys/{}", text(&lms.key["id"]));
    for (tenant, body, status) in [
        ("other", json!({"trust_user_ids": true}), 404),
        ("campus_123", json!({"lti": {"host_roles": ["instructor"]}}), 409),
        ("campus_123", json!({}), 409),
    ] {
        let admin = lms.world().token_with("root", tenant, Some("admin"));
        assert_eq!(lms.world().ask("PATCH", &path, Some(&admin), Some(&body)).await.status, status, "{body}");
    }
}
