//! The numbers and the code in emails and calendars.

use serde_json::{Value, json};

use super::planned;
use crate::support::campus::{as_admin, succeed, text};
use crate::support::lesson::Lesson;

async fn invited() -> (Lesson, String) {
    let (lesson, code) = planned(json!({"meeting_start_time": "2090-03-20T08:00:00Z"})).await;
    let invitation = json!({"participants": [{"email": "cyd@example.org"}], "send_invitation": true});
    lesson.host("POST", "/participants", invitation).await;
    (lesson, code)
}

/// The email in the outbox whose text has these words.
async fn mail_with(lesson: &Lesson, words: &str) -> Value {
    let outbox = as_admin(&lesson.server.world, "GET", "outbox", Value::Null).await;
    let mut mails = outbox.as_array().unwrap().iter().map(|one| &one["mail"]);
    mails.find(|mail| text(&mail["text"]).contains(words)).unwrap_or_else(|| panic!("{words}: {outbox}")).clone()
}

fn grouped(code: &str) -> String {
    [&code[..4], &code[4..8], &code[8..]].join(" ")
}

fn has_code(calendar: &str, code: &str) -> bool {
    let unfolded = calendar.replace("\r\n ", "");
    unfolded.contains(&grouped(code)) && unfolded.contains(&format!("(Berlin): tel:+49301234567\\,\\,{code}%23"))
}

#[tokio::test]
async fn an_invitation_has_the_numbers_and_the_code_and_a_new_code_is_announced() {
    let (lesson, old) = invited().await;
    let mail = mail_with(&lesson, &format!("enter the code {}, followed by #", grouped(&old))).await;
    assert!(text(&mail["text"]).contains(&format!("+49 30 1234567 (Berlin): tel:+49301234567,,{old}%23")), "{mail}");
    assert!(text(&mail["html"]).contains(&format!("href=\"tel:+12025550100,,{old}%23\"")), "{mail}");
    assert!(has_code(&text(&mail["calendar"]), &old), "{mail}");

    let new = text(&lesson.host("POST", "/telephone/code", json!({})).await["telephone"]["code"]);
    let change = mail_with(&lesson, "The details for joining by telephone have changed").await;
    assert!(has_code(&text(&change["calendar"]), &new) && !change.to_string().contains(&old), "{change}");

    lesson.host("PATCH", "", json!({"guests_allowed": false})).await;
    let closed = mail_with(&lesson, "The details for joining by telephone have changed").await;
    assert!(!closed.to_string().contains("tel:"), "{closed}");
}

#[tokio::test]
async fn every_language_has_the_telephone_texts() {
    let (lesson, code) = invited().await;
    let world = &lesson.server.world;
    for language in ["ar", "de", "es", "fr", "ja", "pt", "zh"] {
        succeed(world, "PATCH", "me", Some(&world.token("host")), json!({"language": language})).await;
        let mail = mail_with(&lesson, &grouped(&code)).await;
        assert!(text(&mail["html"]).contains(&format!("lang=\"{language}\"")), "{mail}");
        assert!(!text(&mail["text"]).contains("by telephone"), "{mail}");
    }
}

#[tokio::test]
async fn calendar_files_and_feeds_have_the_current_code() {
    let (lesson, old) = invited().await;
    let world = &lesson.server.world;
    let url = text(&succeed(world, "POST", "me/calendar", Some(&world.token("sam")), Value::Null).await["url"]);
    let calendars = async || {
        let feed = world.ask("GET", &url[url.find("/api/").unwrap()..], None, None).await;
        [feed.text, lesson.ask("sam", "GET", "/calendar", Value::Null).await.text]
    };
    assert_eq!(calendars().await.map(|one| has_code(&one, &old)), [true; 2]);
    let new = text(&lesson.host("POST", "/telephone/code", json!({})).await["telephone"]["code"]);
    assert_eq!(calendars().await.map(|one| (has_code(&one, &old), has_code(&one, &new))), [(false, true); 2]);
}
