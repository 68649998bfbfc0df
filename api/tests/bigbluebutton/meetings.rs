//! Creating, joining and ending meetings.

use plenary_directory::directory::Directory;
use plenary_directory::model::MeetingStatus;
use plenary_directory::state::{Command, PlatformCommand};
use serde_json::json;
use tracing::Level;

use super::platform::{Platform, STUDENT, TEACHER, Xml};
use crate::support::log::Log;
use crate::support::request;

#[tokio::test]
async fn a_meeting_runs_from_its_first_join_and_is_not_found_after_its_end() {
    let lms = Platform::new().await;
    let first = lms.create("").await;
    let teacher = lms.arrive(TEACHER).await;
    assert_eq!(lms.call("getMeetingInfo", "meetingID=maths").await.at("running"), "false");
    lms.world().connect(&first, &teacher.id).await;
    assert_eq!(lms.call("isMeetingRunning", "meetingID=maths").await.at("running"), "true");
    assert_eq!(lms.call("getMeetings", "").await.at("meetings/meeting/attendees/attendee/userID"), "2");
    lms.rest(&teacher, "POST", "end", json!({})).await;
    for call in ["getMeetingInfo", "end", "join", "insertDocument"] {
        assert_eq!(lms.refusal(call, &format!("meetingID=maths&{STUDENT}")).await, "notFound");
    }
    assert_eq!(lms.call("getMeetings", "").await.at("messageKey"), "noMeetings");
    let reopened = lms.world().ask("POST", &format!("/api/meeting/{first}/reopen"), Some(&teacher.token), None).await;
    assert_eq!(reopened.code(), "MEETING_ENDED");
    assert_ne!(lms.create("").await, first);
}

#[tokio::test]
async fn simultaneous_creates_on_two_nodes_make_one_meeting() {
    let lms = Platform::new().await;
    let (other, url) = (lms.world().second_node().await, lms.url("create", "meetingID=maths"));
    // The first request has read the state, and then waits for its body until the second is done.
    let (reading, is_reading) = tokio::sync::oneshot::channel();
    let (finish, finished) = tokio::sync::oneshot::channel::<String>();
    let body = axum::body::Body::from_stream(futures_util::stream::once(async {
        reading.send(()).unwrap();
        finished.await
    }));
    let (slow, fast) = tokio::join!(other.send(request("POST", &url, None, None).map(|_| body)), async {
        is_reading.await.unwrap();
        let answer = lms.get(&url).await;
        finish.send(String::new()).unwrap();
        Xml::of(&answer)
    });
    assert_eq!(fast.at("messageKey"), "");
    for repeated in [Xml::of(&slow), Xml::of(&lms.get(&url).await)] {
        assert_eq!(repeated.at("messageKey"), "duplicateWarning");
        for name in ["returncode", "internalMeetingID", "createTime", "moderatorPW"] {
            assert_eq!(repeated.at(name), fast.at(name));
        }
    }
    assert_eq!(lms.state().meetings().count(), 1);
    assert_eq!(lms.refusal("create", "meetingID=maths&moderatorPW=other").await, "idNotUnique");
}

#[tokio::test]
async fn a_join_url_with_a_create_time_ends_with_its_meeting_and_a_browser_is_told_so() {
    let lms = Platform::new().await;
    let created = lms.call("create", "meetingID=maths").await;
    let query = format!("meetingID=maths&{TEACHER}&createTime={}", created.at("createTime"));
    assert!(lms.call("join", &format!("{query}&redirect=false")).await.at("url").contains("#link="));
    lms.end().await;
    lms.create("").await;
    assert_eq!(lms.refusal("join", &query).await, "mismatchCreateTimeParam");
    let mut visit = request("GET", &lms.url("join", &query), None, None);
    visit.headers_mut().insert("accept", "text/html,application/xml;q=0.9".parse().unwrap());
    let page = lms.world().send(visit).await;
    assert!(page.status == 403 && page.text.contains("<p>this link is for an earlier meeting"), "{page:?}");
    assert_eq!([&page.headers["referrer-policy"], &page.headers["cache-control"]], ["no-referrer", "no-store"]);
}

#[tokio::test]
async fn a_join_url_and_its_link_stay_out_of_the_log_at_every_level() {
    let lms = Platform::new().await;
    let (log, _guard) = Log::capture(Level::TRACE);
    lms.create("attendeePW=open-sesame").await;
    let url = lms.url("join", "meetingID=maths&fullName=Kimberley&userID=3&password=open-sesame");
    lms.follow(&url).await;
    assert_eq!(lms.get(&url.replace("/bigbluebutton", "")).await.status, 404);
    lms.end().await;
    assert_eq!(Xml::of(&lms.get(&url).await).at("messageKey"), "notFound");
    let logged = log.take();
    assert!(logged.contains("request refused"), "{logged}");
    for secret in [url.rsplit_once('=').unwrap().1, "open-sesame", "Kimberley", "link_ey"] {
        assert!(!logged.contains(secret), "{secret}: {logged}");
    }
}

#[tokio::test]
async fn joins_without_a_user_id_are_new_people_at_a_limited_rate() {
    let lms = Platform::with(|settings| settings.limits.people = 2).await;
    lms.create("").await;
    let url = lms.url("join", "meetingID=maths&fullName=Kim&role=VIEWER");
    assert_ne!(lms.follow(&url).await.id, lms.follow(&url).await.id);
    let (start, checksum) = url.rsplit_once('=').unwrap();
    assert_eq!(lms.get(&format!("{start}={}", checksum.to_uppercase())).await.status, 429);
    assert_eq!(lms.arrive(STUDENT).await.id, lms.arrive(STUDENT).await.id);
}

#[tokio::test]
async fn a_meeting_ends_when_it_is_empty_or_its_time_is_up() {
    let lms = Platform::new().await;
    let ends_after = async |id: &str, minutes: i64| {
        lms.wait(minutes - 1).await;
        let early = Command::Platform(PlatformCommand::EndDue { meeting: id.parse().unwrap() });
        lms.world().directory.propose(None, early).await.unwrap();
        assert_eq!(lms.meeting(id).status, MeetingStatus::Live);
        lms.wait(1).await;
        assert_eq!(lms.meeting(id).status, MeetingStatus::Ended);
    };
    ends_after(&lms.create("").await, 5).await;
    let id = lms.create("").await;
    lms.call("join", &format!("meetingID=maths&{TEACHER}&redirect=false")).await;
    ends_after(&id, 15).await;
    let (id, teacher) = (lms.create("").await, lms.enter(TEACHER).await);
    lms.wait(30).await;
    lms.rest(&teacher, "POST", "leave", json!({})).await;
    ends_after(&id, 5).await;
    let id = lms.create("duration=45").await;
    lms.enter(TEACHER).await;
    assert_eq!(lms.call("getMeetingInfo", "meetingID=maths").await.at("duration"), "45");
    ends_after(&id, 45).await;
}

#[tokio::test]
async fn invalid_parameters_are_refused_and_texts_stay_text() {
    let lms = Platform::new().await;
    let (id, metadata) = (format!("meetingID={}", "x".repeat(257)), format!("meta_a={}", "x".repeat(4_096)));
    let invalid = ["lockSettingsDisableCam=yes", "guestPolicy=ASK", "duration=1h", "attendeePW=a&moderatorPW=a"];
    for query in invalid.into_iter().chain(["meta_endCallbackUrl=nowhere", "meetingID=a,b", &id, &metadata]) {
        assert_eq!(lms.refusal("create", &format!("meetingID=maths&{query}")).await, "validationError", "{query}");
    }
    assert_eq!(lms.refusal("create", "name=Maths").await, "missingParamMeetingID");
    assert_eq!(lms.refusal("hooks/list", "").await, "unsupportedRequest");
    lms.create("meta_Topic=%3Cb%3E%26%00&meta_a%3Eb=c").await;
    assert_eq!(lms.call("getMeetingInfo", "meetingID=maths").await.at("metadata/topic"), "<b>&");
    for query in ["password=wrong", "password=", "role=ADMIN"] {
        assert_eq!(lms.refusal("join", &format!("meetingID=maths&fullName=Kim&{query}")).await, "invalidPassword");
    }
}
