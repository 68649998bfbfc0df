//! Slides that a platform sends.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use plenary_directory::directory::Directory;
use plenary_directory::model::FileId;
use plenary_directory::state::{Command, PlatformCommand};
use serde_json::{Value, json};

use super::platform::{PDF, Platform, STUDENT, TEACHER};
use crate::support::campus::text;

const LINKED: &str = "<document url='https://lms.example/Week%201.pdf?a=1&amp;b=2'/>";

fn modules(documents: &str) -> String {
    format!("<modules><module name='presentation'>{documents}</module></modules>")
}

fn embedded(content: &str) -> String {
    format!("<document name='sent.pdf' current='true'>\n{}\n</document>", BASE64_STANDARD.encode(content))
}

#[tokio::test]
async fn a_url_is_downloaded_once_before_anyone_joins_and_only_hosts_get_the_file() {
    let lms = Platform::new().await;
    lms.site.answer(302, "/storage/1");
    for _ in 0..3 {
        lms.post("create", "meetingID=maths", &modules(&[LINKED, &embedded(PDF)].concat())).await;
    }
    lms.server.until(|state| state.objects().count() == 2).await;
    let (teacher, student) = (lms.enter(TEACHER).await, lms.enter(STUDENT).await);
    let documents = lms.documents(&teacher).await;
    assert_eq!(
        [&documents[0]["name"], &documents[1]["name"], &documents[1]["status"]],
        ["sent.pdf", "Week 1.pdf", "ready"]
    );
    let path = format!("platform/documents/{}", text(&documents[1]["id"]));
    let url = format!("/api/meeting/{}/{path}", teacher.meeting);
    assert_eq!(lms.world().ask("GET", &url, Some(&teacher.token), None).await.text, PDF);
    assert_eq!(lms.world().ask("GET", &url, Some(&student.token), None).await.status, 403);
    assert_eq!(lms.documents(&student).await, json!([]));
    assert_eq!(lms.site.urls(), ["https://lms.example/Week%201.pdf?a=1&b=2", "https://lms.example/storage/1"]);
    for _ in 0..2 {
        let deck = lms.rest(&teacher, "PUT", &format!("{path}/deck"), json!({"name": "Week 1"})).await;
        assert_eq!(deck["id"], documents[1]["deck"]);
    }
    lms.rest(&teacher, "DELETE", &path, Value::Null).await;
    assert_eq!(lms.state().objects().count(), 1);
    lms.end().await;
    assert_eq!(lms.state().objects().count(), 0);
}

#[tokio::test]
async fn hosts_learn_why_a_document_has_failed() {
    let lms = Platform::with(|settings| (settings.largest_file, settings.storage_quota.per_meeting) = (20, 10)).await;
    lms.create("").await;
    let (teacher, private) = (lms.enter(TEACHER).await, lms.server.url.replace("ws://", "https://"));
    lms.site.answer(302, &private);
    lms.site.answer(404, "");
    let cases = [
        (format!("<document url='{private}'/>"), "webhooks.private_networks"),
        (LINKED.to_owned(), "webhooks.private_networks"),
        (LINKED.to_owned(), "404"),
        (embedded("PK"), "not a PDF"),
        (embedded("PK\x03\x04"), "can't convert office documents"),
        (embedded(&PDF.repeat(2)), "20 bytes"),
        (embedded(PDF), "10 bytes"),
    ];
    for (place, (document, cause)) in cases.into_iter().enumerate() {
        assert_eq!(
            lms.post("insertDocument", "meetingID=maths", &modules(&document)).await.at("returncode"),
            "SUCCESS"
        );
        let shown = &lms.documents(&teacher).await[place];
        assert!(shown["status"] == "failed" && text(&shown["error"]).contains(cause), "{shown}");
    }
    for invalid in ["", "<document>", "<document>?</document>", &LINKED.repeat(15), &LINKED.repeat(21)] {
        assert_eq!(lms.post("insertDocument", "meetingID=maths", &modules(invalid)).await.at("returncode"), "FAILED");
    }
    assert_eq!((lms.site.urls().len(), lms.state().objects().count()), (2, 0));
}

#[tokio::test]
async fn a_download_that_no_node_finishes_is_shown_as_failed() {
    let lms = Platform::new().await;
    let (meeting, teacher) = (lms.create("").await.parse().unwrap(), lms.enter(TEACHER).await);
    let documents = vec![(FileId::from_uuid(uuid::Uuid::now_v7()), "lost.pdf".to_owned())];
    let command = Command::Platform(PlatformCommand::AddDocuments { meeting, documents, downloadable: Vec::new() });
    lms.world().directory.propose(None, command).await.unwrap();
    for status in ["loading", "failed"] {
        lms.wait(2).await;
        assert_eq!(lms.rest(&teacher, "GET", "platform", Value::Null).await["documents"][0]["status"], status);
    }
}

#[tokio::test]
async fn a_silent_platform_does_not_hold_up_the_downloads_of_another() {
    let mut lms = Platform::new().await;
    let silent = modules(&"<document url='https://lms.example/silent'/>".repeat(20));
    assert_eq!(lms.post("create", "meetingID=maths", &silent).await.at("returncode"), "SUCCESS");
    lms.use_new_key("campus_123", "canvas").await;
    lms.post("create", "meetingID=maths", &modules(LINKED)).await;
    assert_eq!(lms.documents(&lms.enter(TEACHER).await).await[0]["status"], "ready");
}

#[tokio::test]
async fn a_body_has_few_and_short_tags() {
    let lms = Platform::new().await;
    let long = format!("<document url='https://lms.example/{}'/>", "a".repeat(20_000));
    lms.create("").await;
    for body in ["<a>".repeat(100_000), "<a/>".repeat(1_000), long] {
        let answer = lms.post("insertDocument", "meetingID=maths", &modules(&body)).await;
        assert!(answer.at("message").contains("1000 elements"));
    }
}

#[tokio::test]
async fn slides_never_stop_a_class_and_are_there_when_create_answers() {
    let lms = Platform::new().await;
    for (rest, ready, cause) in [
        (LINKED.repeat(19), 20, None),
        (LINKED.repeat(30), 19, Some("the last 12 are left out")),
        ("<document>?</document>".to_owned(), 1, Some("content in Base64")),
        ("<a>".repeat(2_000), 1, Some("1000 elements")),
        (format!("<document>{}</document>", "A".repeat(43_000_000)), 1, Some("larger than 42 MB")),
    ] {
        let answer = lms.post("create", "meetingID=maths", &modules(&[LINKED, &rest].concat())).await;
        assert_eq!((answer.at("returncode"), lms.state().objects().count()), ("SUCCESS", ready));
        let shown = lms.documents(&lms.enter(TEACHER).await).await;
        assert_eq!(shown.as_array().unwrap().len(), ready + usize::from(cause.is_some()));
        assert!(cause.is_none_or(|cause| text(&shown[ready]["error"]).contains(cause)), "{shown}");
        lms.end().await;
    }
}

#[tokio::test]
async fn a_picture_is_kept_for_a_slide() {
    let lms = Platform::new().await;
    lms.post("create", "meetingID=maths", &modules(&embedded("GIF89a"))).await;
    assert_eq!(lms.documents(&lms.enter(TEACHER).await).await[0]["status"], "ready");
}

#[tokio::test]
async fn a_large_document_with_line_breaks_arrives_unchanged() {
    let (lms, content) = (Platform::new().await, PDF.repeat(10_001) + "!");
    let base64 = BASE64_STANDARD.encode(&content);
    let lines: Vec<_> = base64.as_bytes().chunks(75).map(String::from_utf8_lossy).collect();
    let documents = ["\n", "&#13;\n"].map(|end| format!("<document name='a.pdf'>{}</document>", lines.join(end)));
    lms.post("create", "meetingID=maths", &modules(&documents.concat())).await;
    let teacher = lms.enter(TEACHER).await;
    let stored = lms.documents(&teacher).await;
    for id in [&stored[0]["id"], &stored[1]["id"]] {
        let url = format!("/api/meeting/{}/platform/documents/{}", teacher.meeting, text(id));
        assert!(lms.world().ask("GET", &url, Some(&teacher.token), None).await.text == content);
    }
}
