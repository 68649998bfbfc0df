//! What administrators do with users: importing them, listing them, and changing their types.

use axum::http::{Request, StatusCode};
use plenary_api::settings::Settings;
use serde_json::{Value, json};

use super::{accept, ada, admin, invite, token};
use crate::support::mail::letters;
use crate::support::{Answer, World};

const CLASS: &str = "E-Mail;Vorname;Nachname;Rolle\nzoe@example.org;Zoë;Müller;Student\nbob@example.org;Bob;Ray;\n";

async fn import(world: &World, query: &str, file: &str) -> Answer {
    let path = format!("/api/auth/invitations/import?{query}");
    world.ask_as("POST", &path, Some(&admin(world)), "text/csv", file.to_owned()).await
}

async fn get(world: &World, path: &str) -> Value {
    let answer = world.ask("GET", path, Some(&admin(world)), None).await;
    assert_eq!(answer.status, StatusCode::OK, "{}", answer.text);
    answer.json()["data"].take()
}

/// The text of the queued emails, as the mail server would get them.
fn mailed(world: &World) -> String {
    letters(world).iter().rev().map(|letter| letter["text"].as_str().unwrap()).collect()
}

/// The value of a field in each item of a list.
fn column(list: &Value, field: &str) -> Value {
    list.as_array().unwrap().iter().map(|item| item[field].clone()).collect()
}

#[tokio::test]
async fn an_import_invites_everybody_once_and_its_dry_run_nobody() {
    let world = World::with(Settings { sends_mails: true, ..World::new().settings });
    ada(&world).await;
    let file = format!("{CLASS}ADA@example.org;Ada;King;admin\nbob@example.org;Bob;Ray;\n");
    let preview = import(&world, "dry_run=true&send_email=true", &file).await.json()["data"]["people"].take();
    assert_eq!(column(&preview, "status"), json!(["new", "new", "exists", "duplicate"]));
    let faulty = import(&world, "", &format!("{file}nobody;No;Body;\n")).await;
    assert_eq!(faulty.paths(), ["rows.6"]);
    assert_eq!(get(&world, "/api/auth/invitations").await, json!([]));

    let people = import(&world, "send_email=true", &file).await.json()["data"]["people"].take();
    let link = people[0]["link"].as_str().unwrap();
    let secret = link.split_once('#').unwrap().1;
    let mails = get(&world, "/api/outbox").await;
    assert_eq!(column(&mails, "type"), json!(["account_invitation", "account_invitation"]));
    assert!(!mails.to_string().contains(secret), "{mails}");
    assert!(mailed(&world).contains(secret));
    let other = world.token_with("other", "campus_123", Some("admin"));
    let theirs = world.ask_as("POST", "/api/auth/invitations/import", Some(&other), "text/csv", CLASS.to_owned()).await;
    let theirs = theirs.json()["data"]["people"].take();
    assert_eq!(column(&theirs, "status"), json!(["invited", "invited"]));
    assert_eq!(column(&theirs, "link"), json!([null, null]));

    let again = import(&world, "", &file.replace("Ray;", "Ray;teacher")).await.json()["data"]["people"].take();
    assert_eq!(column(&again, "status"), json!(["invited", "changed", "exists", "duplicate"]));
    assert_eq!(again[0]["link"], link);
    assert_eq!(
        accept(&world, people[1]["link"].as_str().unwrap(), "bob@example.org").await.code(),
        "INVITATION_NOT_FOUND"
    );
    assert_eq!(
        column(&get(&world, "/api/outbox").await, "type"),
        json!(["account_invitation"]),
        "Bob's old link is not sent"
    );

    let invited = world.ask("POST", "/api/auth/invitation", None, Some(&json!({"invitation": secret}))).await.json();
    assert_eq!(invited["data"]["name"], "Zoë Müller");
    let zoe = token(&accept(&world, link, "zoe@example.org").await);
    assert_eq!(world.ask("GET", "/api/me", Some(&zoe), None).await.json()["data"]["user_type"], "student");
}

#[tokio::test]
async fn a_preview_shows_how_a_file_is_read_and_the_administrator_corrects_it() {
    let world = World::new();
    // Saved by Excel on a Mac.
    let file: &[u8] = b"Email;Pupil;Status\nzoe@example.org;M\x9fller;\n;Cy;\nbob@example.org;Bob;Suspended\n";
    let send = async |query: &str| {
        let path = format!("/api/auth/invitations/import?{query}");
        let request = Request::post(path).header("authorization", format!("Bearer {}", admin(&world)));
        world.send(request.header("content-type", "text/csv").body(file.into()).unwrap()).await
    };
    let preview = send("dry_run=true").await.json()["data"].take();
    assert_eq!(preview["is_encoding_guessed"], true);
    assert_eq!(column(&preview["columns"], "label"), json!(["Email", "Pupil", "Status"]));
    assert_eq!(column(&preview["columns"], "field"), json!(["email", "ignored", "status"]));
    let skipped = json!([
        {"row": 3, "email": null, "name": null, "reason": "no_email"},
        {"row": 4, "email": "bob@example.org", "name": null, "reason": "inactive"},
    ]);
    assert_eq!(preview["skipped"], skipped);

    let wrong = "columns=email,name,status&encoding=utf-8";
    let preview = send(&format!("{wrong}&dry_run=true&list_faults=true")).await.json()["data"].take();
    assert!(preview["faults"][0].as_str().unwrap().starts_with("row 2: the name"), "{preview}");
    for query in ["dry_run=true", "list_faults=true"] {
        assert_eq!(send(&format!("{wrong}&{query}")).await.paths(), ["rows.2"]);
    }
    assert_eq!(send("encoding=ansi").await.paths(), ["encoding"]);
    assert_eq!(send("columns=email,pupil").await.paths(), ["columns"]);

    let result = send("columns=email,name,status&encoding=mac").await.json()["data"].take();
    assert_eq!([&result["encoding"], &result["is_encoding_guessed"]], [&json!("macintosh"), &json!(false)]);
    assert_eq!(column(&get(&world, "/api/auth/invitations").await, "name"), json!(["Müller"]));
}

#[tokio::test]
async fn the_language_of_the_administrator_guides_the_guess_of_the_code_page() {
    let world = World::new();
    // The byte is ě in Windows-1250, and ì in Windows-1252.
    let file: &[u8] = b"Email;Name\r\np0@example.org;Zden\xeck Svoboda\r\n";
    let is_read_as_czech = async |accepted: &str| {
        let request = Request::post("/api/auth/invitations/import?dry_run=true").header("accept-language", accepted);
        let request = request.header("authorization", format!("Bearer {}", admin(&world)));
        let answer = world.send(request.header("content-type", "text/csv").body(file.into()).unwrap()).await;
        assert_eq!(answer.json()["data"]["is_encoding_guessed"], true, "{}", answer.text);
        answer.json()["data"]["people"][0]["name"] == "Zdeněk Svoboda"
    };
    let set = async |profile: Value| {
        let answer = world.ask("PATCH", "/api/me", Some(&admin(&world)), Some(&profile)).await;
        assert_eq!(answer.status, StatusCode::OK, "{}", answer.text);
    };
    assert!(is_read_as_czech("en-US,en;q=0.9, cs;q=0.8, de;q=0.7").await);
    for accepted in ["en", "de, cs;q=0.8", "cs;q=0", ";;=,*,.,cs;q=high"] {
        assert!(!is_read_as_czech(accepted).await, "{accepted}");
    }
    set(json!({"browser_language": "cs"})).await;
    assert!(is_read_as_czech("en").await);
    assert!(!is_read_as_czech("de").await);
    set(json!({"language": "de"})).await;
    assert!(!is_read_as_czech("cs").await);
}

#[tokio::test]
async fn an_import_can_be_larger_than_a_log_entry() {
    let world = World::new();
    let rows: Vec<String> = (0..1200).map(|number| format!("student.{number}@example.org,Student {number}")).collect();
    let people = import(&world, "send_email=true", &rows.join("\n")).await.json()["data"].take();
    assert_eq!(people["is_mailed"], false, "no mail server is configured");
    assert!(people["people"].as_array().unwrap().iter().all(|one| one["link"].is_string()));
    assert_eq!(get(&world, "/api/auth/invitations").await.as_array().unwrap().len(), 1200);
}

#[tokio::test]
async fn imported_people_can_be_found_invited_exported_and_erased_before_they_accept() {
    let world = World::new();
    let host = world.token("host");
    let meeting = world.meeting(&host, &json!({"meeting_name": "Algebra"})).await;
    let post = async |path: &str, body: Value| {
        world.ask("POST", &format!("/api/meeting/{meeting}/{path}"), Some(&host), Some(&body)).await.json()["data"]
            .take()
    };
    let found = async |query: &str| {
        column(
            &post("search-users", json!({"query": query, "exclude_current_participants": false})).await["users"],
            "id",
        )
    };
    assert_eq!(found("muller").await, json!([]));
    let people = import(&world, "", CLASS).await.json()["data"]["people"].take();
    assert_eq!(found("muller").await, json!(["mailto:zoe@example.org"]));
    assert_eq!(found("bob@example.org").await, json!(["mailto:bob@example.org"]));
    post("participants", json!({"participants": [{"user_id": "mailto:zoe@example.org"}]})).await;

    let zoe = accept(&world, people[0]["link"].as_str().unwrap(), "zoe@example.org").await;
    assert_eq!(found("zoe@example.org").await, json!([zoe.json()["data"]["user_id"]]));
    let hers = world.ask("GET", &format!("/api/meeting/{meeting}"), Some(&token(&zoe)), None).await;
    assert_eq!(hers.status, StatusCode::OK);

    assert_eq!(get(&world, "/api/people/bob@example.org/export").await["invitations"][0]["name"], "Bob Ray");
    let erased = world.ask("DELETE", "/api/people/bob@example.org", Some(&admin(&world)), None).await;
    assert_eq!(erased.status, StatusCode::OK, "{}", erased.text);
    assert_eq!(found("bob").await, json!([]));
}

#[tokio::test]
async fn one_invitation_is_mailed_only_on_request() {
    let world = World::with(Settings { sends_mails: true, ..World::new().settings });
    invite(&world, &json!({"email": "bob@example.org"})).await;
    invite(&world, &json!({"email": "zoe@example.org", "name": "Zoë", "send_email": true})).await;
    let mails = get(&world, "/api/outbox").await;
    assert_eq!(column(&column(&mails, "mail"), "to"), json!(["zoe@example.org"]));
    let text = mails[0]["mail"]["text"].as_str().unwrap();
    assert!(text.starts_with("Hello Zoë,"), "{text}");
    assert_eq!(accept(&world, &mailed(&world), "zoe@example.org").await.status, StatusCode::CREATED);
}

#[tokio::test]
async fn users_are_listed_by_name_with_search_and_pages() {
    let world = World::new();
    ada(&world).await;
    for token in [world.token("cyd"), world.token("bob"), world.token_of("eve", "elsewhere")] {
        world.meeting(&token, &json!({"meeting_name": "M"})).await;
    }
    let first = world.ask("GET", "/api/users?limit=2", Some(&admin(&world)), None).await.json();
    assert_eq!(column(&first["data"]["users"], "name"), json!(["Ada", "bob"]));
    assert_eq!(column(&first["data"]["users"], "sign_in"), json!(["password", "provider"]));
    let rest = get(&world, &format!("/api/users?cursor={}", first["next_cursor"].as_str().unwrap())).await;
    // The administrator is known since they invited Ada.
    assert_eq!((column(&rest["users"], "name"), &rest["total"]), (json!(["cyd", "root"]), &json!(4)));

    let account = format!("/api/accounts/{}", first["data"]["users"][0]["user_id"].as_str().unwrap());
    world.ask("DELETE", &account, Some(&admin(&world)), None).await;
    // The prefix also matches the role `admin`.
    assert_eq!(column(&get(&world, "/api/users?q=AD").await["users"], "sign_in"), json!(["none", "provider"]));
    assert_eq!(import(&world, "dry_run=true", "ada@example.org").await.json()["data"]["people"][0]["status"], "new");
}

#[tokio::test]
async fn a_new_type_applies_to_existing_tokens_and_one_administrator_remains() {
    let world = World::new();
    let ada = ada(&world).await;
    let id = world.ask("GET", "/api/me", Some(&ada), None).await.json()["data"]["user_id"].take();
    let set = async |user: &Value, user_type: Value| {
        let path = format!("/api/accounts/{}", user.as_str().unwrap());
        world.ask("PATCH", &path, Some(&admin(&world)), Some(&json!({"user_type": user_type}))).await
    };
    let administers = async |token: &str| world.ask("GET", "/api/users", Some(token), None).await.status.is_success();
    assert!(!administers(&ada).await);
    assert_eq!(set(&id, json!("admin")).await.json()["data"]["user_type"], "admin");
    assert!(administers(&ada).await);
    let key = json!({"name": "Script", "user_id": id, "user_type": "admin"});
    let key = world.ask("POST", "/api/keys", Some(&ada), Some(&key)).await.json()["data"]["key"].take();
    assert!(administers(key.as_str().unwrap()).await);
    assert!(set(&id, Value::Null).await.text.contains("make another account an administrator first"));

    let (_, secret) = invite(&world, &json!({"email": "bob@example.org", "user_type": "admin"})).await;
    accept(&world, &secret, "bob@example.org").await;
    assert_eq!(set(&id, Value::Null).await.status, StatusCode::OK);
    assert!(!administers(&ada).await && !administers(key.as_str().unwrap()).await);

    world.meeting(&world.token("cyd"), &json!({"meeting_name": "M"})).await;
    assert!(set(&json!("cyd"), json!("admin")).await.text.contains("change it at the identity provider"));
}
