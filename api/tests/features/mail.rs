//! The recipients and the content of emails, and who can read them in the outbox.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use crate::support::mail::{letters, personal_link};
use crate::support::{World, request};
use axum::http::StatusCode;
use plenary_api::settings::Settings;
use plenary_directory::directory::Directory;
use plenary_directory::model::{MailPause, MailQuota, MailStatus, Timestamp};
use plenary_directory::state::Command;
use serde_json::{Value, json};

/// Invites people by email and returns the response.
async fn invite(world: &World, token: &str, meeting: &str, message: &str, people: Value) -> crate::support::Answer {
    let body = json!({"participants": people, "send_invitation": true, "invitation_message": message});
    world.ask("POST", &format!("/api/meeting/{meeting}/participants"), Some(token), Some(&body)).await
}

async fn outbox(world: &World, tenant: &str, query: &str) -> Value {
    let admin = world.token_with("root", tenant, Some("admin"));
    let answer = world.ask("GET", &format!("/api/outbox?{query}"), Some(&admin), None).await;
    assert_eq!(answer.status, StatusCode::OK, "{}", answer.text);
    answer.json()
}

/// The lines of an iCalendar file without line folding (RFC 5545 §3.1).
fn unfolded(calendar: &Value) -> Vec<String> {
    calendar.as_str().unwrap().replace("\r\n ", "").lines().map(str::to_owned).collect()
}

#[tokio::test]
async fn an_invitation_has_the_host_title_time_and_link() {
    let world = World::new();
    let host = world.token("host");
    let meeting = json!({
        "meeting_name": "Standup",
        "meeting_start_time": "2030-03-25T09:00:00Z",
        "meeting_end_time": "2030-03-25T09:30:00Z",
        "recurrence": {"rrule": "FREQ=WEEKLY", "timezone": "Europe/Berlin"},
        "meeting_password": "secret",
    });
    let id = world.meeting(&host, &meeting).await;
    // Invite a user with a known address, an unknown user, and a plain email address.
    world.meeting(&world.token("bob"), &json!({"meeting_name": "His own"})).await;
    let people = json!([{"user_id": "bob"}, {"user_id": "nobody-knows"}, {"email": "cyd@example.org", "name": "Cyd"}]);
    let answer = invite(&world, &host, &id, "Bring\ncake", people).await.json();
    assert_eq!(
        (&answer["data"]["invitations_sent"], &answer["message"]),
        (&json!(2), &json!("3 participants added successfully"))
    );

    let mails = outbox(&world, "campus_123", "").await["data"].clone();
    let to = |address| mails.as_array().unwrap().iter().find(|mail| mail["mail"]["to"] == address).unwrap();
    let sent = letters(&world);
    let to_bob = sent.iter().find(|mail| mail["to"] == "bob@example.org").unwrap()["text"].as_str().unwrap();
    assert!(
        to_bob.contains("Sign in to join it") && !to_bob.contains("#invitation="),
        "Bob is a user, so his link has no token: {to_bob}"
    );
    let mail = to("cyd@example.org");
    assert_eq!(
        (&mail["type"], &mail["status"], &mail["attempts"]),
        (&json!("invitation"), &json!("waiting"), &json!(0))
    );
    let mail = &mail["mail"];
    assert_eq!((&mail["subject"], &mail["reply_to"]), (&json!("Invitation: Standup"), &json!("host@example.org")));
    let text = mail["text"].as_str().unwrap();
    for line in
        ["host invites you to a meeting.", "Monday, 25 March 2030, 10:00 to 10:30 (Europe/Berlin)", "> Bring", "> cake"]
    {
        assert!(text.lines().any(|found| found == line), "{line} in {text}");
    }
    let calendar = unfolded(&mail["calendar"]);
    for line in ["METHOD:REQUEST", "ORGANIZER:mailto:host@example.org", "RRULE:FREQ=WEEKLY"] {
        assert!(calendar.iter().any(|found| found == line), "{line} in {calendar:?}");
    }
    let attendee = calendar.iter().find(|line| line.starts_with("ATTENDEE")).unwrap();
    assert!(attendee.contains("RSVP=TRUE") && attendee.ends_with(":mailto:cyd@example.org"), "{attendee}");
}

#[tokio::test]
async fn an_email_is_in_the_language_of_its_recipient_or_else_of_its_sender() {
    let world = World::new();
    for (user, language) in [("host", "ar-EG"), ("bob", "en-GB"), ("dan", "tlh")] {
        let token = world.token(user);
        world.meeting(&token, &json!({"meeting_name": "Their own"})).await;
        world.ask("PATCH", "/api/me", Some(&token), Some(&json!({"language": language}))).await;
    }
    let host = world.token("host");
    let meeting = json!({"meeting_name": "<b>{host}", "meeting_start_time": "2030-03-25T09:00:00Z"});
    let id = world.meeting(&host, &meeting).await;
    invite(&world, &host, &id, "", json!([{"user_id": "bob"}, {"user_id": "dan"}, "cyd@example.org"])).await;

    let mails = letters(&world);
    let to =
        |address: &str, part: &str| mails.iter().find(|mail| mail["to"] == address).unwrap()[part].as_str().unwrap();
    assert_eq!(to("bob@example.org", "subject"), "Invitation: <b>{host}");
    for address in ["cyd@example.org", "dan@example.org"] {
        let (text, html) = (to(address, "text"), to(address, "html"));
        assert!(html.contains("<html lang=\"ar\" dir=\"rtl\">") && html.contains("&lt;b&gt;{host}"), "{html}");
        assert!(text.contains("\u{2068}host\u{2069}") && text.contains("25 مارس 2030"), "{text}");
        let link = text.lines().find(|line| line.contains("/m/")).unwrap();
        assert!(link.ends_with(|letter: char| letter.is_ascii_graphic()), "a mark would become part of {link}");
    }
}

#[tokio::test]
async fn an_email_names_the_organisation_and_the_recurrence_in_the_language_of_the_senders_browser() {
    let world = World::with(Settings { sends_mails: true, ..World::new().settings });
    let (host, admin) = (world.token("host"), world.token_with("root", "campus_123", Some("admin")));
    let send = async |token: &str, method: &str, path: &str, body: Value| {
        let answer = world.ask(method, path, Some(token), Some(&body)).await;
        assert!(answer.status.is_success(), "{path}: {}", answer.text);
        answer.json()["data"].take()
    };
    send(&admin, "PATCH", "/api/branding", json!({"name": "Nord <b>"})).await;
    let me = send(&host, "PATCH", "/api/me", json!({"browser_language": "de"})).await;
    assert_eq!(json!([me["language"], me["browser_language"]]), json!([null, "de"]));
    let recurrence = json!({"rrule": "FREQ=WEEKLY;UNTIL=20300628", "timezone": "Europe/Berlin"});
    let meeting = json!({"meeting_name": "M", "meeting_start_time": "2030-03-25T09:00:00Z", "recurrence": recurrence});
    invite(&world, &host, &world.meeting(&host, &meeting).await, "", json!(["cyd@example.org"])).await;

    let mail = outbox(&world, "campus_123", "").await["data"][0]["mail"].take();
    let (text, html) = (mail["text"].as_str().unwrap(), mail["html"].as_str().unwrap());
    for line in [
        "Dieses Meeting findet jede Woche am Montag statt.",
        "Die Serie endet am Freitag, 28. Juni 2030.",
        "Diese E-Mail kommt von Nord <b>.",
    ] {
        assert!(text.lines().any(|found| found == line), "{line} in {text}");
    }
    assert!(!html.contains("<b>"), "{html}");

    let visit = send(&host, "POST", "/api/me/room/open", json!({})).await["meeting_id"].take();
    let visit = world.ask("GET", &format!("/api/meeting/{}", visit.as_str().unwrap()), Some(&host), None).await;
    assert_eq!(visit.json()["data"]["meeting_name"], "Persönlicher Raum");

    send(&admin, "POST", "/api/auth/invitations", json!({"email": "dan@example.org", "send_email": true})).await;
    let mails = outbox(&world, "campus_123", "").await.to_string();
    assert!(
        mails.contains("Invitation: Your account at Nord <b>") && mails.contains("meetings at Nord <b>."),
        "{mails}"
    );
}

#[tokio::test]
async fn an_invitation_to_an_encrypted_meeting_says_that_its_link_is_not_enough() {
    let world = World::new();
    let host = world.token("host");
    let id = world.meeting(&host, &json!({"meeting_name": "M", "e2ee": true})).await;
    invite(&world, &host, &id, "", json!(["cyd@example.org"])).await;
    let mail = outbox(&world, "campus_123", "").await["data"][0]["mail"].clone();
    assert!(mail["text"].as_str().unwrap().contains("the full link or the passphrase"), "{mail}");
}

#[tokio::test]
async fn user_input_is_escaped_in_mail() {
    let world = World::new();
    let host = world.token("host");
    let name = "<b>Standup</b>\r\nBcc: eve@example.org";
    let id = world.meeting(&host, &json!({"meeting_name": name, "meeting_start_time": "2030-03-25T09:00:00Z"})).await;
    let people = json!([{"email": "cyd@example.org"}]);
    invite(&world, &host, &id, "<script>alert(\"hello\")</script>", people).await;
    let mail = letters(&world).remove(0);
    assert_eq!(mail["subject"], "Invitation: <b>Standup</b> Bcc: eve@example.org");
    let html = mail["html"].as_str().unwrap();
    assert!(html.contains("&lt;script&gt;alert(&quot;hello&quot;)&lt;/script&gt;"), "{html}");
    assert!(!html.contains("<script") && !html.contains("<b>"), "{html}");
    assert!(html.contains(&format!("<a href=\"https://meet.example.org/m/{id}#invitation=")), "{html}");
    assert!(!unfolded(&mail["calendar"]).iter().any(|line| line.starts_with("Bcc")), "{}", mail["calendar"]);
    let broken = json!([{"email": "cyd@example.org\r\nATTENDEE:eve"}]);
    assert_eq!(invite(&world, &host, &id, "", broken).await.paths(), ["participants.0.email"]);
}

#[tokio::test]
async fn administrators_page_through_the_mails_of_their_own_tenant() {
    let world = World::new();
    let host = world.token("host");
    let id = world.meeting(&host, &json!({"meeting_name": "M"})).await;
    for name in ["a", "b", "c"] {
        invite(&world, &host, &id, "", json!([format!("{name}@example.org")])).await;
    }
    let (mut seen, mut cursor) = (Vec::new(), String::new());
    loop {
        let page = outbox(&world, "campus_123", &format!("limit=2&status=waiting{cursor}")).await;
        seen.extend(page["data"].as_array().unwrap().iter().map(|mail| mail["mail"]["to"].clone()));
        let Some(next) = page["next_cursor"].as_str() else { break };
        cursor = format!("&cursor={next}");
    }
    assert_eq!(seen, ["c@example.org", "b@example.org", "a@example.org"]);
    assert_eq!(outbox(&world, "campus_123", "status=sent").await["data"], json!([]));
    assert_eq!(outbox(&world, "elsewhere", "").await["data"], json!([]));
}

#[tokio::test]
async fn guests_can_not_send_mail() {
    let world = World::new();
    let guest = world.ask("POST", "/api/auth/guest", None, Some(&json!({"name": "Eve"}))).await.json();
    let guest = guest["data"]["token"].as_str().unwrap().to_owned();
    let id = world.meeting(&guest, &json!({"meeting_name": "Buy now"})).await;
    let refused = invite(&world, &guest, &id, "Cheap!", json!(["cyd@example.org"])).await;
    assert_eq!((refused.code(), refused.paths()), ("ACCESS_DENIED".to_owned(), vec!["send_invitation".to_owned()]));
}

#[tokio::test]
async fn the_link_in_an_invitation_admits_people_without_an_account() {
    let world = World::new();
    let host = world.token("host");
    let members_only = json!({"meeting_name": "M", "meeting_password": "secret", "guests_allowed": false});
    let id = world.meeting(&host, &members_only).await;
    world.ask("POST", &format!("/api/meeting/{id}/start"), Some(&host), None).await;
    let people = json!([{"email": "cyd@example.org", "role": "presenter"}, {"email": "dan@example.org"}]);
    let added = invite(&world, &host, &id, "", people).await.json();
    let invitation = |to: &str| letters(&world).iter().find(|mail| mail["to"] == to).and_then(personal_link).unwrap();
    let join_as = async |who: Option<&str>, meeting: &str, invitation: &str| {
        let body = json!({"participant_name": "Cyd", "invitation": invitation});
        world.ask("POST", &format!("/api/meeting/{meeting}/join"), who, Some(&body)).await
    };
    let join = async |meeting: &str, invitation: &str| join_as(None, meeting, invitation).await;
    let (cyd, dan) = (invitation("cyd@example.org"), invitation("dan@example.org"));
    for _ in 0..2 {
        let joined = join(&id, &cyd).await;
        assert_eq!(joined.status, StatusCode::OK, "{}", joined.text);
        let place = &joined.json()["data"];
        assert_eq!(
            (&place["participant_id"], &place["role"]),
            (&added["data"]["added_participants"][0]["id"], &json!("presenter"))
        );
    }
    let eve = join_as(Some(&world.token("eve")), &id, &cyd).await.json();
    assert_eq!(
        eve["data"]["participant_id"], added["data"]["added_participants"][0]["id"],
        "she joins as the invited participant"
    );
    for invitation in [&cyd, "broken"] {
        let own = join_as(Some(&host), &id, invitation).await.json();
        assert_eq!(own["data"]["role"], "host", "users with access join as themselves: {own}");
    }
    let other = world.meeting(&host, &json!({"meeting_name": "Another"})).await;
    assert_eq!(join(&other, &cyd).await.code(), "INVITATION_NOT_FOUND");
    assert_eq!(join(&id, &cyd[..cyd.len() - 3]).await.code(), "INVITATION_NOT_FOUND");
    assert_eq!(join(&id, &host).await.code(), "INVITATION_NOT_FOUND", "a user token is not an invitation");

    let removed = json!({"participant_ids": ["cyd@example.org", "dan@example.org"]});
    world.ask("DELETE", &format!("/api/meeting/{id}/participants"), Some(&host), Some(&removed)).await;
    assert_eq!(join(&id, &dan).await.code(), "INVITATION_NOT_FOUND", "the invitation was revoked");
    assert!(!join(&id, &cyd).await.status.is_success());
}

#[tokio::test]
async fn people_who_joined_by_link_are_deleted_by_their_address() {
    let world = World::new();
    let host = world.token("host");
    let id = world.meeting(&host, &json!({"meeting_name": "M"})).await;
    invite(&world, &host, &id, "", json!(["cyd@example.org"])).await;
    let invitation = personal_link(&letters(&world)[0]).unwrap();
    let body = json!({"participant_name": "Cyd", "invitation": invitation});
    let join = async || world.ask("POST", &format!("/api/meeting/{id}/join"), None, Some(&body)).await;
    assert_eq!(join().await.status, StatusCode::OK);

    let admin = world.token_with("root", "campus_123", Some("admin"));
    let theirs = "/api/audit?user_id=cyd@example.org";
    let trail = world.ask("GET", theirs, Some(&admin), None).await.json();
    assert_eq!(
        (&trail["data"][0]["action"], &trail["data"][0]["name"]),
        (&json!("meeting.join"), &json!("Cyd")),
        "{trail}"
    );
    let person = "/api/people/cyd@example.org";
    let known = world.ask("GET", &format!("{person}/export"), Some(&admin), None).await.json();
    assert_eq!(known["data"]["participations"].as_array().unwrap().len(), 1, "{known}");
    assert_eq!(world.ask("DELETE", person, Some(&admin), None).await.status, StatusCode::OK);
    assert_eq!(join().await.code(), "INVITATION_NOT_FOUND");
    assert_eq!(world.ask("GET", theirs, Some(&admin), None).await.json()["data"], json!([]));
    assert_eq!(world.ask("DELETE", person, Some(&admin), None).await.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn a_mail_quota_is_refused_before_anybody_is_invited() {
    for (quota, key) in [
        (MailQuota { per_user: 2, per_tenant: 0 }, "`mail.daily_per_user`"),
        (MailQuota { per_user: 0, per_tenant: 2 }, "`mail.daily_per_tenant`"),
    ] {
        let mut settings = World::new().settings;
        // Without a mail server there is no quota: the outbox just keeps the latest mails.
        (settings.sends_mails, settings.mail_quota) = (true, quota);
        let world = World::with(settings);
        let host = world.token("host");
        let id = world.meeting(&host, &json!({"meeting_name": "M"})).await;
        let refused = invite(&world, &host, &id, "", json!(["a@example.org", "b@example.org", "c@example.org"])).await;
        assert_eq!((refused.status, refused.code()), (StatusCode::TOO_MANY_REQUESTS, "RATE_LIMIT_EXCEEDED".to_owned()));
        assert!(refused.headers.contains_key("retry-after"), "{:?}", refused.headers);
        assert!(refused.text.contains(key) && refused.text.contains("at most 2 emails a day"), "{}", refused.text);
        assert_eq!(outbox(&world, "campus_123", "").await["data"], json!([]));
        let invited = invite(&world, &host, &id, "", json!(["a@example.org", "b@example.org"])).await.json();
        assert_eq!(invited["data"]["invitations_sent"], 2, "{invited}");
    }
}

#[tokio::test]
async fn administrators_see_why_a_mail_waits_and_can_retry_it() {
    let mut settings = World::new().settings;
    settings.sends_mails = true;
    let world = World::with(settings);
    let host = world.token("host");
    let id = world.meeting(&host, &json!({"meeting_name": "M"})).await;
    invite(&world, &host, &id, "", json!(["a@example.org", "b@example.org"])).await;
    let mail = world.directory.read_local().next_mail().unwrap().1.id;
    let (since, until) = (Timestamp::from_millis(1_900_000_000_000), Timestamp::from_millis(1_900_000_600_000));
    let fault = "the mail server accepts no mail".to_owned();
    let tried = Command::RecordMailAttempt {
        mail,
        status: MailStatus::Failed,
        fault: Some("no such mailbox".to_owned()),
        refused_since: None,
        pause: Some(MailPause { since, until, fault: fault.clone() }),
    };
    world.directory.propose(None, tried).await.unwrap();
    let waits = outbox(&world, "campus_123", "status=waiting").await["data"][0].clone();
    assert_eq!((&waits["next_attempt_at"], &waits["error"]), (&json!(until), &json!(fault)));
    let explained = format!("Not sent yet: {fault}. The next attempt is at {until}.");
    assert_eq!(waits["explanation"], explained);
    let failed = outbox(&world, "campus_123", "status=failed").await["data"][0].clone();
    let explained = failed["explanation"].as_str().unwrap();
    let retry = format!("`mail_ids` [{}]", failed["id"]);
    assert!(explained.contains("no such mailbox") && explained.contains(&retry), "{failed}");

    let admin = world.token_with("root", "campus_123", Some("admin"));
    let retry = async |body: Value| world.ask("POST", "/api/outbox/retry", Some(&admin), Some(&body)).await;
    assert_eq!(retry(json!({})).await.json()["data"]["queued"], 1);
    assert_eq!(retry(json!({"mail_ids": [failed["id"]]})).await.json()["data"]["queued"], 1);
    assert_eq!(outbox(&world, "campus_123", "status=waiting").await["data"].as_array().unwrap().len(), 2);
    for (ids, status) in [(json!(["nonsense"]), 400), (json!([format!("mail_{}", "0".repeat(32))]), 404)] {
        let refused = retry(json!({"mail_ids": ids})).await;
        assert_eq!((refused.status.as_u16(), refused.paths()), (status, vec!["mail_ids".to_owned()]));
    }
}

#[tokio::test]
async fn hundreds_of_people_are_invited_by_mail_at_once() {
    let mut settings = World::new().settings;
    (settings.sends_mails, settings.mail_quota) = (true, MailQuota { per_user: 1000, per_tenant: 0 });
    let world = World::with(settings);
    let host = world.token("host");
    let id = world.meeting(&host, &json!({"meeting_name": "Assembly"})).await;
    let people: Vec<Value> = (0..1000)
        .map(|n| json!({"email": format!("firstname.lastname{n}@students.example.org"), "name": format!("Zoe {n}")}))
        .collect();
    let ask = async |people: &[Value], key: &str| {
        let path = format!("/api/meeting/{id}/participants");
        let body = json!({"participants": people, "send_invitation": true});
        let mut sent = request("POST", &path, Some(&host), Some(body.to_string()));
        sent.headers_mut().insert("idempotency-key", key.parse().unwrap());
        world.send(sent).await
    };
    let invited = ask(&people, "one").await.json();
    assert_eq!((&invited["data"]["invitations_sent"], &invited["success"]), (&json!(1000), &json!(true)));
    assert_eq!(invited["data"]["added_participants"].as_array().unwrap().len(), 1000);
    // Repeating the request returns the same response, even at the daily limit, and sends no further emails.
    let repeated = ask(&people, "one").await.json();
    assert_eq!((&repeated["data"], &repeated["message"]), (&invited["data"], &invited["message"]));
    assert_eq!(world.directory.read_local().mails(&"campus_123".parse().unwrap()).count(), 1000);
}
