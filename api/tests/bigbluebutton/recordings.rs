//! Listing and managing recordings.

use plenary_directory::model::RecordingStatus;
use plenary_directory::state::Command;
use serde_json::{Value, json};

use super::platform::{Person, Platform, TEACHER, Xml};
use crate::support::Answer;
use crate::support::campus::{as_admin, succeed};
use crate::support::recorder::join_parts;

#[tokio::test]
async fn a_meeting_has_one_recording_with_its_own_id_in_a_format_that_students_see() {
    let lms = Platform::new().await;
    let (id, teacher) = (lms.create("record=true").await, lms.enter(TEACHER).await);
    let recorder = lms.start_recording(&teacher).await;
    for (action, status) in [("stop", RecordingStatus::Paused), ("start", RecordingStatus::Active)] {
        lms.wait(10).await;
        lms.rest(&teacher, "POST", &format!("recordings/{action}"), json!({})).await;
        assert_eq!(Vec::from_iter(lms.state().all_recordings().map(|one| one.status)), [status]);
    }
    lms.end().await;
    assert_eq!(lms.call("getRecordings", "").await.at("messageKey"), "noRecordings");
    assert_eq!(lms.call("getRecordings", "state=any").await.recorded("state"), "processing");
    recorder.finish(&teacher.id).await;
    let listed = lms.call("getRecordings", &format!("recordID={id}")).await;
    let fields = ["recordID", "state", "playback/format/type", "playback/format/length"];
    assert_eq!(fields.map(|name| listed.recorded(name)), [&id, "published", "presentation", "11"]);
}

#[tokio::test]
async fn an_outage_is_an_error_and_lists_need_no_archive() {
    let lms = Platform::new().await;
    let id = lms.record_class("meta_course=7").await;
    assert_eq!(lms.world().archive().await, 1);
    lms.world().storage.lose_all();
    assert_eq!(lms.call("getRecordings", "meetingID=maths").await.recorded("metadata/course"), "7");
    assert!(lms.get(&lms.url("deleteRecordings", &format!("recordID={id}"))).await.status.is_server_error());
    lms.world().directory.set_available(false);
    for call in ["getRecordings", "getMeetings", "getMeetingInfo", "isMeetingRunning", "create"] {
        let answer = lms.get(&lms.url(call, "meetingID=unknown")).await;
        let xml = Xml::of(&answer);
        assert_eq!((answer.status.as_u16(), xml.at("returncode"), xml.at("messageKey")), (503, "FAILED", "NO_QUORUM"));
    }
}

#[tokio::test]
async fn an_archived_recording_is_unpublished_renamed_protected_and_deleted() {
    let lms = Platform::new().await;
    let id = lms.record_class("meta_name=Old&meta_tags=a").await;
    let change = async |call, query| {
        assert_eq!(lms.world().archive().await, 1);
        lms.call(call, &format!("recordID={id}&{query}")).await;
        lms.world().archive().await;
        lms.call("getRecordings", "").await
    };
    let hidden = change("publishRecordings", "publish=false").await;
    let url = hidden.recorded("playback/format/url");
    assert_eq!((hidden.recorded("state"), lms.plays(url).await), ("unpublished", false));
    assert_eq!(change("publishRecordings", "publish=true").await.recorded("published"), "true");
    assert!(lms.plays(url).await);
    let updated = change("updateRecordings", "meta_name=New&meta_tags=&protect=true").await;
    assert_eq!([updated.recorded("metadata/name"), updated.recorded("protected")], ["New", "true"]);
    assert!(updated.all("recordings/recording/metadata/tags").is_empty());
    let recording = lms.state().all_recordings().next().unwrap().clone();
    assert_eq!(recording.title(), Some("New"));
    as_admin(lms.world(), "PATCH", &format!("meeting/{id}/recordings/{}", recording.id), json!({"title": "Own"})).await;
    change("updateRecordings", "meta_name=New").await;
    assert_eq!(lms.state().all_recordings().next().unwrap().title(), Some("Own"));
    let temporary = updated.recorded("playback/format/url");
    assert_eq!([lms.plays(url).await, lms.plays(temporary).await], [false, true]);
    lms.wait(13 * 60).await;
    assert!(!lms.plays(temporary).await);
    assert_eq!(change("deleteRecordings", "").await.at("messageKey"), "noRecordings");
    assert!(lms.state().platform_meeting(id.parse().unwrap()).unwrap().metadata.is_empty());
}

#[tokio::test]
async fn unpublishing_suspends_all_shares_and_protecting_the_public_ones() {
    let lms = Platform::new().await;
    let (id, admin) = (lms.record_class("").await, lms.world().token_with("root", "campus_123", Some("admin")));
    let recording = format!("/api/meeting/{id}/recordings/{}", lms.state().all_recordings().next().unwrap().id);
    let share = async |audience: &str| {
        lms.world().ask("PUT", &format!("{recording}/share"), Some(&admin), Some(&json!({"audience": audience}))).await
    };
    let change = async |call: &str, query: &str| drop(lms.call(call, &format!("recordID={id}&{query}")).await);
    let url = share("anyone").await.json()["data"]["url"].as_str().unwrap().to_owned();
    for (call, close, open) in
        [("publishRecordings", "publish=false", "publish=true"), ("updateRecordings", "protect=true", "protect=false")]
    {
        change(call, close).await;
        assert_eq!((lms.plays(&url).await, share("anyone").await.code().as_str()), (false, "UNPROCESSABLE"), "{close}");
        change(call, open).await;
        assert!(lms.plays(&url).await, "{open}");
    }
    change("updateRecordings", "protect=true").await;
    assert_eq!(share("organisation").await.status, 200);
    let colleague = lms.world().token("cy");
    for publishes in [true, false] {
        change("publishRecordings", &format!("publish={publishes}")).await;
        assert_eq!(lms.world().ask("GET", &recording, Some(&colleague), None).await.status.is_success(), publishes);
        let listed = lms.world().ask("GET", "/api/recordings", Some(&colleague), None).await;
        assert_eq!(listed.text.contains("recording_"), publishes, "{}", listed.text);
    }
}

#[tokio::test]
async fn a_playback_link_never_gives_the_separate_tracks() {
    let lms = Platform::new().await;
    lms.record_class("").await;
    let listed = lms.call("getRecordings", "").await;
    let link = listed.recorded("playback/format/url").split_once("/m/").unwrap().1;
    let (path, secret) = link.split_once("#share=").unwrap();
    let path = format!("meeting/{path}");
    as_admin(lms.world(), "PUT", &format!("{path}/access"), json!({"access": "tracks"})).await;
    assert_ne!(as_admin(lms.world(), "GET", &path, Value::Null).await["tracks"], json!([]));
    assert_eq!(succeed(lms.world(), "GET", &path, Some(secret), Value::Null).await["tracks"], json!([]));
}

#[tokio::test]
async fn a_published_recording_has_a_preview_and_its_transcript_as_a_text_track() {
    let lms = Platform::new().await;
    let (id, teacher) = (lms.create("record=true").await, lms.enter(TEACHER).await);
    let recorder = lms.start_recording(&teacher).await;
    lms.rest(&teacher, "POST", "captions", json!({"captions": [{"text": "Guten Tag", "language": "de"}]})).await;
    lms.end().await;
    recorder.finish_with_thumbnail(&teacher.id, b"a picture").await;
    join_parts(lms.world()).await;
    assert_eq!(lms.world().archive().await, 1);
    let text_tracks =
        async |id: &str| lms.get(&lms.url("getRecordingTextTracks", &format!("recordID={id}"))).await.json();
    let track = text_tracks(&id).await["response"]["tracks"][0].clone();
    assert_eq!([&track["kind"], &track["lang"]], ["captions", "de"]);
    let preview = lms.call("getRecordings", "").await.recorded("playback/format/preview/images/image").to_owned();
    let (subtitles, read) =
        (track["href"].as_str().unwrap(), async |url: &str| lms.get(&url[url.find("/api/").unwrap()..]).await);
    lms.wait(60).await;
    assert_eq!(read(&preview).await.text, "a picture");
    assert!(read(subtitles).await.text.contains("Guten Tag"));
    for other in ["files/recording.mp4", "playback/sound.webm", "subtitles"] {
        assert_eq!(read(&preview.replace("thumbnail", other)).await.status, 401, "{other}");
    }
    lms.call("publishRecordings", &format!("recordID={id}&publish=false")).await;
    assert_eq!([read(&preview).await.status, read(subtitles).await.status], [404, 404]);
    assert_eq!(text_tracks(&id).await["response"]["tracks"], json!([]));
    assert_eq!(text_tracks("unknown").await["response"]["messageKey"], "notFound");
}

#[tokio::test]
async fn recordings_are_filtered_and_go_with_their_meeting() {
    let lms = Platform::new().await;
    let ids = [lms.record_class("meta_week=1").await, lms.record_class("meta_week=2").await];
    for (query, expected) in [
        ("meetingID=art,maths", &ids[..]),
        ("meetingID=math", &[]),
        ("meta_week=2", &ids[1..]),
        ("limit=1", &ids[..1]),
        ("offset=1", &ids[1..]),
    ] {
        assert_eq!(lms.call("getRecordings", query).await.all("recordings/recording/recordID"), expected, "{query}");
    }
    let meeting = lms.meeting(&ids[0]);
    lms.world().archive().await;
    as_admin(lms.world(), "DELETE", &format!("meeting/{}", meeting.id), Value::Null).await;
    assert!(lms.state().platform_meeting(meeting.id).is_none());
    assert_eq!(lms.state().room_meetings(&meeting.tenant, &meeting.creator, None).len(), 1);
}

async fn allow_recording(lms: &Platform, host: &Person, is_on: bool) -> Answer {
    let (path, body) = (format!("/api/meeting/{}", host.meeting), json!({"features": {"recording_enabled": is_on}}));
    lms.world().ask("PATCH", &path, Some(&host.token), Some(&body)).await
}

#[tokio::test]
async fn a_host_cannot_record_unless_the_platform_allows_it() {
    let lms = Platform::new().await;
    for query in ["record=false", "record=true&allowStartStopRecording=false"] {
        lms.create(query).await;
        assert_eq!(
            allow_recording(&lms, &lms.enter(TEACHER).await, true).await.code(),
            "RECORDING_DISABLED",
            "{query}"
        );
        lms.end().await;
    }
}

#[tokio::test]
async fn turning_recording_off_and_on_continues_the_same_recording() {
    let lms = Platform::new().await;
    let (id, teacher) = (lms.create("record=true").await, lms.enter(TEACHER).await);
    let statuses = || Vec::from_iter(lms.state().all_recordings().map(|one| one.status));
    lms.start_recording(&teacher).await;
    allow_recording(&lms, &teacher, false).await;
    for action in ["start", "resume"] {
        let path = format!("/api/meeting/{id}/recordings/{action}");
        let answer = lms.world().ask("POST", &path, Some(&teacher.token), Some(&json!({}))).await;
        assert_eq!((answer.code().as_str(), statuses()), ("RECORDING_DISABLED", vec![RecordingStatus::Paused]));
    }
    allow_recording(&lms, &teacher, true).await;
    lms.rest(&teacher, "POST", "recordings/start", json!({})).await;
    assert_eq!(statuses(), [RecordingStatus::Active]);
}

#[tokio::test]
async fn several_recordings_of_a_class_are_listed_announced_published_and_deleted_together() {
    // This version stops a recording when recording is turned off.
    let lms = Platform::of_version(6).await;
    let id = lms.create("record=true&meta_bbb-recording-ready-url=https://lms.example/ready").await;
    let (teacher, mut recorders) = (lms.enter(TEACHER).await, Vec::new());
    for minutes in [1, 30, 2] {
        allow_recording(&lms, &teacher, true).await;
        recorders.push(lms.start_recording(&teacher).await);
        lms.wait(minutes).await;
        allow_recording(&lms, &teacher, false).await;
    }
    lms.propose(Command::SetClusterVersion { version: 7 }).await;
    lms.end().await;
    for recorder in recorders {
        assert_eq!(lms.call("getRecordings", "state=any").await.recorded("state"), "processing");
        assert_eq!(Vec::from_iter(lms.state().callbacks().map(|(_, one)| one.due_at)), [None]);
        recorder.finish(&teacher.id).await;
    }
    lms.delivered().await;
    assert_eq!(lms.site.urls(), ["https://lms.example/ready"]);
    let listed = lms.call("getRecordings", &format!("recordID={id}")).await;
    let all = |name: &str| listed.all(&format!("recordings/recording/playback/format/{name}"));
    assert_eq!([all("type"), all("length")], [["presentation", "part-1", "part-3"], ["31", "2", "3"]]);
    for publishes in [false, true] {
        lms.call("publishRecordings", &format!("recordID={id}&publish={publishes}")).await;
        for url in all("url") {
            assert_eq!(lms.plays(url).await, publishes, "{url}");
        }
    }
    let first = lms.state().all_recordings().next().unwrap().id;
    as_admin(lms.world(), "PUT", &format!("meeting/{id}/recordings/{first}/access"), json!({"access": "hosts"})).await;
    let listed = lms.call("getRecordings", "").await;
    assert_eq!(listed.all("recordings/recording/playback/format/type"), ["presentation", "part-3"]);
    lms.call("deleteRecordings", &format!("recordID={id}")).await;
    assert_eq!(lms.state().all_recordings().count(), 0);
}

#[tokio::test]
async fn a_lasting_link_only_plays_and_ends_with_the_publication_or_the_permission() {
    let mut lms = Platform::new().await;
    lms.choose_policy("school").await;
    let id = lms.record_class("").await;
    let lasting =
        json!({"name": "Courses", "application": "moodle", "platform": "bigbluebutton", "lasting_links": true});
    let publish =
        async |lms: &Platform, on| drop(lms.call("publishRecordings", &format!("recordID={id}&publish={on}")).await);
    publish(&lms, true).await;
    let temporary = lms.call("getRecordings", "").await.recorded("playback/format/url").to_owned();
    lms.use_key("campus_123", lasting).await;
    let listed = lms.call("getRecordings", "").await;
    let url = listed.recorded("playback/format/url");
    assert_eq!((listed.recorded("protected"), &lms.key["lasting_links"]), ("false", &json!(true)));
    lms.call("updateRecordings", &format!("recordID={id}&protect=false")).await;

    let (path, token) = url.split_once("/m/").unwrap().1.split_once("#share=").unwrap();
    as_admin(lms.world(), "PUT", &format!("meeting/{path}/access"), json!({"access": "download"})).await;
    let access = async |token| {
        succeed(lms.world(), "GET", &format!("meeting/{path}"), Some(token), Value::Null).await["access"].take()
    };
    assert_eq!([access(token).await, access(temporary.split_once("#share=").unwrap().1).await], ["play", "download"]);

    lms.wait(48 * 60).await;
    assert_eq!([lms.plays(url).await, lms.plays(&temporary).await], [true, false]);
    for is_published in [false, true] {
        publish(&lms, is_published).await;
        assert_eq!(lms.plays(url).await, is_published);
    }
    // The application still has its first secret.
    as_admin(lms.world(), "DELETE", &format!("keys/{}", lms.key["id"].as_str().unwrap()), Value::Null).await;
    assert!(!lms.plays(url).await);
}
