//! The requests of platforms, with the parameters, order, encoding and checksum that their source code gives them.

use aws_lc_rs::digest::SHA1_FOR_LEGACY_USE_ONLY;
use plenary_directory::model::{ParticipantStatus, Role};
use serde_json::{Value, json};

use super::callbacks::announced;
use super::platform::{Platform, Xml, signed};
use crate::support::campus::text;

/// From `meeting.php` and the proxies in `mod/bigbluebuttonbn/classes`.
#[tokio::test]
async fn moodle_holds_a_class() {
    const ROOM: &str = "meetingID=5f2c-2-3%5B0%5D";
    const LOGOUT: &str = "logoutURL=https%3A%2F%2Fmoodle.example%2Fbbb_view.php%3Faction%3Dlogout%26id%3D9";
    let lms = Platform::new().await;
    assert_eq!(lms.call("", "").await.at("version"), "2.0");
    assert_eq!(lms.refusal("getMeetingInfo", ROOM).await, "notFound");
    let query = format!(
        "{ROOM}&name=Week+1&attendeePW=ap&moderatorPW=mp&{LOGOUT}&record=true&welcome=&guestPolicy=ASK_MODERATOR\
        &lockSettingsDisableCam=true&lockSettingsLockOnJoin=true&lockSettingsDisableMic=false\
        &lockSettingsDisablePrivateChat=false&lockSettingsDisablePublicChat=false&lockSettingsDisableNote=false\
        &lockSettingsHideUserList=false&meta_bbb-origin=Moodle&meta_bbb-origin-version=4.1\
        &meta_bbb-origin-server-name=moodle.example&meta_bbb-origin-server-common-name=\
        &meta_bbb-origin-tag=moodle-mod_bigbluebuttonbn+%282022112800%29&meta_bbb-context=Maths&meta_bbb-context-id=2\
        &meta_bbb-context-name=Maths&meta_bbb-context-label=M1&meta_bbb-recording-name=Week+1\
        &meta_bbb-recording-description=&meta_bbb-recording-tags=&meta_bbb-meeting-size-hint=30\
        &meta_bn-recording-ready-url=https%3A%2F%2Fmoodle.example%2Fbbb_broker.php%3Faction%3Drecording_ready"
    );
    let slides = "<?xml version='1.0' encoding='UTF-8'?><modules><module name='presentation'>\
        <document url='https://moodle.example/pluginfile.php/20/presentation/81/week1.pdf' /></module></modules>";
    let created = lms.post("create", &query, slides).await;
    assert_eq!(
        ["meetingID", "attendeePW", "hasBeenForciblyEnded"].map(|name| created.at(name)),
        ["5f2c-2-3[0]", "ap", "false"]
    );
    let join = async |name, password, role, id| {
        let query = format!(
            "{ROOM}&fullName={name}&password={password}&{LOGOUT}&role={role}&userID={id}&guest=false&createTime={}\
            &userdata-bbb_override_default_locale=en",
            created.at("createTime")
        );
        let person = lms.follow(&lms.url("join", &query)).await;
        lms.world().connect(&person.meeting, &person.id).await;
        person
    };
    let (teacher, student) = (join("Ada+King", "mp", "MODERATOR", 2).await, join("Ben", "ap", "VIEWER", 3).await);
    let session = lms.rest(&student, "POST", "link-session", Value::Null).await;
    assert_eq!(session["return_url"], "https://moodle.example/bbb_view.php?action=logout&id=9");
    assert_eq!(lms.documents(&teacher).await[0]["status"], "ready");
    let info = lms.call("getMeetingInfo", ROOM).await;
    assert_eq!(["running", "participantCount", "moderatorCount"].map(|name| info.at(name)), ["true", "2", "1"]);
    assert_eq!(info.all("attendees/attendee/fullName"), ["Ada King", "Ben"]);
    let (recorder, id) = (lms.start_recording(&teacher).await, created.at("internalMeetingID"));
    lms.call("end", &format!("{ROOM}&password=mp")).await;
    recorder.finish(&teacher.id).await;
    lms.delivered().await;
    assert_eq!(announced(&lms, &lms.key), json!({"meeting_id": "5f2c-2-3[0]", "record_id": id}));
    lms.call("updateRecordings", &format!("recordID={id}&meta_bbb-recording-name=Fractions")).await;
    let listed = lms.call("getRecordings", &format!("recordID=183f0bf3-1531240585189%2C{id}&state=any")).await;
    assert_eq!(["published", "metadata/bbb-recording-name"].map(|name| listed.recorded(name)), ["true", "Fractions"]);
}

/// From `app/models/big_blue_button_conference.rb`.
#[tokio::test]
async fn canvas_holds_a_class() {
    const ROOM: &str = "meetingID=instructure_web_conference_Xy7";
    let lms = Platform::new().await;
    let url = |call: &str, query: &str| signed(&SHA1_FOR_LEGACY_USE_ONLY, &text(&lms.key["key"]), call, query);
    let call = async |call: &str, query: &str| Xml::of(&lms.get(&url(call, query)).await);
    let create = format!(
        "attendeePW=u1&bbbCanvasCourseCode=M1&bbbCanvasCourseName=Maths&guestPolicy=ASK_MODERATOR\
        &lockSettingsDisableCam=false&lockSettingsDisableMic=false&lockSettingsDisablePrivateChat=false\
        &lockSettingsDisablePublicChat=false&logoutURL=https%3A%2F%2Fcanvas.example%2Fcourses%2F1&{ROOM}\
        &meta_canvas-recording-ready-url=https%3A%2F%2Fcanvas.example%2Frecording_ready\
        &meta_canvas-recording-ready-user=Ada+%3Cada%40example.org%3E&moderatorPW=a1&name=Maths+Conference&record=true\
        &voiceBridge=00000010000000000042&webcamsOnlyForModerator=false"
    );
    let join = async |name, password, id| {
        let time = call("create", &create).await.at("createTime").to_owned();
        lms.follow(&url("join", &format!("createTime={time}&fullName={name}&{ROOM}&password={password}&userID={id}")))
            .await
    };
    let (teacher, student) = (join("Ada", "a1", 1).await, lms.participant(&join("Ben", "u1", 2).await));
    assert_eq!((student.role, student.status), (Role::Attendee, ParticipantStatus::Waiting));
    lms.world().connect(&teacher.meeting, &teacher.id).await;
    assert_eq!(call("isMeetingRunning", ROOM).await.at("running"), "true");
    assert!(!format!("{:?}", lms.state()).contains("ada@example.org"));
    let recorder = lms.start_recording(&teacher).await;
    call("end", &format!("{ROOM}&password=a1")).await;
    recorder.finish(&teacher.id).await;
    lms.delivered().await;
    assert_eq!(announced(&lms, &lms.key)["meeting_id"], "instructure_web_conference_Xy7");
    let listed = call("getRecordings", &format!("{ROOM}%2Cinstructure_web_conference_other")).await;
    assert_eq!(["name", "playback/format/length"].map(|name| listed.recorded(name)), ["Maths Conference", "1"]);
    let deleted = call("deleteRecordings", &format!("recordID={}", listed.recorded("recordID"))).await;
    assert_eq!(deleted.at("deleted"), "true");
}

#[tokio::test]
async fn nextcloud_checks_its_secret_and_greenlight_joins_by_role() {
    let lms = Platform::new().await;
    assert_eq!(lms.call("isMeetingRunning", "meetingID=foobar").await.at("running"), "false");
    lms.create("logoutURL=%2Fnextcloud").await;
    for (name, role) in [("Moderator", Role::Host), ("Viewer", Role::Attendee)] {
        assert_eq!(lms.participant(&lms.arrive(&format!("fullName=Kim&password=&role={name}")).await).role, role);
    }
}
