//! The numbers and the code in emails and calendars.

use plenary_directory::directory::Directory as _;
use plenary_directory::model::Timestamp;
use plenary_directory::state::Command;
use serde_json::{Value, json};

use super::planned;
use crate::support::campus::{as_admin, succeed, text};
use crate::support::lesson::Lesson;
use crate::support::mail::{letters, personal_link};

async fn invited() -> (Lesson, String) {
    let (lesson, code) = planned(json!({"meeting_start_time": "2090-03-20T08:00:00Z"})).await;
    let invitation = json!({"participants": [{"email": "cyd@example.org"}], "send_invitation": true});
    lesson.host("POST", "/participants", invitation).await;
    (lesson, code)
}

/// The newest email whose text has these words.
fn mail_with(lesson: &Lesson, words: &str) -> Value {
    let mails = letters(&lesson.server.world);
    mails
        .iter()
        .find(|mail| text(&mail["text"]).contains(words))
        .unwrap_or_else(|| panic!("{words}: {mails:?}"))
        .clone()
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
    let mail = mail_with(&lesson, &format!("enter the code {}, followed by #", grouped(&old)));
    assert!(text(&mail["text"]).contains(&format!("+49 30 1234567 (Berlin): tel:+49301234567,,{old}%23")), "{mail}");
    assert!(text(&mail["html"]).contains(&format!("href=\"tel:+12025550100,,{old}%23\"")), "{mail}");
    assert!(has_code(&text(&mail["calendar"]), &old), "{mail}");

    let new = text(&lesson.host("POST", "/telephone/code", json!({})).await["telephone"]["code"]);
    let change = mail_with(&lesson, "The details for joining by telephone have changed");
    assert!(has_code(&text(&change["calendar"]), &new) && !change.to_string().contains(&old), "{change}");

    lesson.host("PATCH", "", json!({"guests_allowed": false})).await;
    let closed = mail_with(&lesson, "The details for joining by telephone have changed");
    assert!(!closed.to_string().contains("tel:"), "{closed}");
}

#[tokio::test]
async fn no_email_in_the_outbox_has_a_personal_link_or_the_code() {
    let (lesson, _) = invited().await;
    let world = &lesson.server.world;
    let code = text(&lesson.host("POST", "/telephone/code", json!({})).await["telephone"]["code"]);
    let meeting = world.directory.read_local().mails(&"campus_123".parse().unwrap()).next().unwrap().meeting;
    let reminders = Command::SendReminders { meeting, start: Timestamp::from_millis(3_793_680_000_000) };
    world.directory.propose(None, reminders).await.unwrap();
    let sent: Vec<Value> = letters(world).into_iter().filter(|mail| mail["to"] == "cyd@example.org").collect();
    assert_eq!(sent.len(), 3, "the invitation, the change and the reminder");
    let outbox = as_admin(world, "GET", "outbox", Value::Null).await.to_string().replace("\\r\\n ", "");
    for mail in sent {
        assert!(text(&mail["text"]).contains(&code), "{mail}");
        let secrets = [personal_link(&mail).unwrap(), "#invitation".to_owned(), grouped(&code), code.clone()];
        assert!(secrets.iter().all(|secret| !outbox.contains(secret)), "{outbox}");
    }
    assert!(outbox.contains("Only the recipient can see the link") && outbox.contains("BEGIN:VCALENDAR"), "{outbox}");
}

#[tokio::test]
async fn every_language_has_the_telephone_texts() {
    let (lesson, code) = invited().await;
    let world = &lesson.server.world;
    for language in ["ar", "de", "es", "fr", "ja", "pt", "zh"] {
        succeed(world, "PATCH", "me", Some(&world.token("host")), json!({"language": language})).await;
        let mail = mail_with(&lesson, &grouped(&code));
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
