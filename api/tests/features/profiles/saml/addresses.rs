//! Addresses that users may have edited at their provider.

use std::sync::Arc;

use axum::http::StatusCode;
use plenary_api::auth::{EmailTrust, SamlUsers};
use plenary_api::settings::Settings;
use plenary_directory::directory::Directory as _;
use plenary_directory::state::Command;
use serde_json::{Value, json};

use super::provider::{MockSaml, SITE};
use super::{Browser, account, finish, sign_in, visit};
use crate::support::World;
use crate::support::campus::{as_admin, succeed, text};
use crate::support::mail::letters;

const EVE: &str = "eve@example.org";
const LAWYER: &str = "lawyer@firm.example";

struct School {
    world: World,
    provider: Arc<MockSaml>,
}

impl School {
    fn new() -> Self {
        let mut school = Self { world: World::new(), provider: MockSaml::new() };
        school.trust(EmailTrust::default());
        school
    }

    fn trust(&mut self, email_trust: EmailTrust) {
        let users = SamlUsers { email_trust, tenant: Some("campus_123".parse().unwrap()), ..SamlUsers::default() };
        let (saml, url) = (vec![self.provider.registered(users)], Some(SITE.to_owned()));
        self.world.settings = Settings { saml, url, sends_mails: true, ..self.world.settings.clone() };
        self.world.router = self.world.server().router();
    }

    async fn sign_in(&self, id: &str, addresses: &[&str]) -> Browser {
        let (mut browser, asked) = visit(&self.world).await;
        let sent: Vec<_> = addresses.iter().map(|address| ("mail", *address)).chain([("displayName", "Eve")]).collect();
        let response = self.provider.key.sign_assertion(&asked.response_with(0, &sent).replace("ada-7", id));
        let finished = finish(&self.world, &mut browser, &asked, &response).await;
        assert_eq!(finished.status, StatusCode::OK, "{}", finished.text);
        browser
    }

    /// Whether a sign-in with these addresses opens a new meeting that has invited the last one.
    async fn opens(&self, id: &str, addresses: &[&str]) -> bool {
        let new = json!({"meeting_name": "The case", "participants": [addresses.last()]});
        let meeting = self.world.meeting(&self.world.token("host"), &new).await;
        let mut browser = self.sign_in(id, addresses).await;
        browser.ask(&self.world, "GET", &format!("/api/meeting/{meeting}"), json!({})).await.status.is_success()
    }
}

#[tokio::test]
async fn a_changed_or_added_address_opens_nothing_unless_the_operator_trusts_it() {
    for changed in [&[LAWYER][..], &[EVE, LAWYER]] {
        let mut school = School::new();
        assert!(school.opens("eve", &[EVE]).await);
        for _ in 0..2 {
            assert!(!school.opens("eve", changed).await, "{changed:?}");
        }
        let me = school.sign_in("eve", changed).await.me(&school.world).await;
        assert_eq!(
            json!([me["email"], me["unconfirmed_emails"]]),
            json!([changed.contains(&EVE).then_some(EVE), [LAWYER]])
        );
        let (state, tenant) = (school.world.directory.read_local(), "campus_123".parse().unwrap());
        assert_eq!([EVE, LAWYER].map(|address| state.user_at(&tenant, address).is_some()), [changed.len() == 2, false]);
        school.trust(EmailTrust::All);
        assert!(school.opens("eve", changed).await);
    }
}

#[tokio::test]
async fn a_user_with_the_role_of_a_guest_keeps_their_first_address_too() {
    let School { world, provider } = School::new();
    for (address, expected) in [(EVE, Some(EVE)), (EVE, Some(EVE)), (LAWYER, None)] {
        let sent = [("mail", address), ("role", "guest")];
        let me = sign_in(&world, |asked| provider.key.sign_assertion(&asked.response_with(0, &sent))).await;
        assert_eq!(json!([me[2], me[3]]), json!([expected, "guest"]));
        let found = as_admin(&world, "GET", "people?q=eve", Value::Null).await;
        assert_eq!(found["total_found"], 0, "members don't find a guest");
    }
}

#[tokio::test]
async fn a_first_sign_in_takes_nobodys_address() {
    let school = School::new();
    let world = &school.world;
    account(world, "account@example.org", "teacher").await;
    school.sign_in("colleague", &["colleague@example.org"]).await;
    let meeting = world.meeting(&world.token("host"), &json!({"meeting_name": "M", "participants": [LAWYER]})).await;
    let link = json!({"participant_name": "Lawyer", "invitation": world.tokens.issue_invited(meeting.parse().unwrap(), LAWYER)});
    succeed(world, "POST", &format!("meeting/{meeting}/join"), None, link).await;
    for (number, address) in ["account@example.org", "Colleague@example.org", LAWYER].into_iter().enumerate() {
        assert!(!school.opens(&format!("eve-{number}"), &[address]).await, "{address}");
        assert!(!school.opens(address, &[address]).await, "{address} as the id");
    }
    assert!(school.opens("colleague", &["colleague@example.org"]).await);
}

#[tokio::test]
async fn erasing_oneself_gives_no_second_first_sign_in() {
    let school = School::new();
    let erased = school.sign_in("eve", &[EVE]).await.ask(&school.world, "DELETE", "/api/me", json!({})).await;
    assert_eq!(erased.status, StatusCode::OK, "{}", erased.text);
    assert!(!school.opens("eve", &[LAWYER]).await);
}

#[tokio::test]
async fn an_emailed_link_confirms_an_address_only_for_the_user_who_asked() {
    let school = School::new();
    let world = &school.world;
    school.sign_in("eve", &[EVE]).await;
    let (mut eve, mut other) = (school.sign_in("eve", &[LAWYER]).await, school.sign_in("other", &[]).await);
    for (address, code) in
        [("any@example.org", "NOT_FOUND"), (LAWYER, ""), (LAWYER, ""), (LAWYER, ""), (LAWYER, "CONFLICT")]
    {
        assert_eq!(eve.ask(world, "POST", "/api/me/emails/request", json!({"email": address})).await.code(), code);
    }
    let mail = letters(world).remove(0);
    let body = text(&mail["text"]);
    let link = json!({"token": body.split_whitespace().find(|word| word.contains("/account#confirm=")).unwrap()});
    assert_eq!(mail["to"], LAWYER);
    assert!(!as_admin(world, "GET", "outbox", Value::Null).await.to_string().contains("#confirm"));

    assert_eq!(other.ask(world, "POST", "/api/me/emails/confirm", link.clone()).await.code(), "NOT_FOUND");
    assert!(!school.opens("eve", &[LAWYER]).await);
    assert_eq!(eve.ask(world, "POST", "/api/me/emails/confirm", link.clone()).await.code(), "");
    assert_eq!(eve.me(world).await, Value::Null);
    assert!(school.opens("eve", &[LAWYER]).await);
    let used = school.sign_in("eve", &[LAWYER]).await.ask(world, "POST", "/api/me/emails/confirm", link).await;
    assert_eq!(used.code(), "NOT_FOUND");
}

#[tokio::test]
async fn erasure_deletes_an_unconfirmed_address_and_its_emails() {
    let school = School::new();
    let world = &school.world;
    school.sign_in("eve", &[EVE]).await;
    school.sign_in("eve", &[LAWYER]).await.ask(world, "POST", "/api/me/emails/request", json!({"email": LAWYER})).await;
    let export = as_admin(world, "GET", "people/eve/export", Value::Null).await;
    assert_eq!(
        json!([export["profile"]["unconfirmed_emails"], export["mails"][0]["type"]]),
        json!([[LAWYER], "address_confirmation"])
    );
    as_admin(world, "DELETE", "people/eve", Value::Null).await;
    assert!(letters(world).is_empty() && world.directory.read_local().users_to_confirm().next().is_none());
}

#[tokio::test]
async fn an_administrator_confirms_the_address_that_they_saw_or_links_its_owner() {
    let school = School::new();
    let world = &school.world;
    let (former, _) = account(world, EVE, "teacher").await;
    assert!(!school.opens("eve", &[EVE]).await);
    as_admin(world, "POST", &format!("users/{former}/link"), json!({"user_id": "eve"})).await;
    assert!(school.opens("eve", &[EVE]).await);

    school.sign_in("eve", &["new@example.org"]).await;
    let listed = as_admin(world, "GET", "users?q=new", Value::Null).await;
    assert_eq!(listed["users"][0]["unconfirmed_emails"], json!(["new@example.org"]));
    let admin = world.token_with("root", "campus_123", Some("admin"));
    for (sent, code) in [(LAWYER, "NOT_FOUND"), ("new@example.org", "")] {
        school.sign_in("eve", &[sent]).await;
        let body = json!({"email": "new@example.org"});
        assert_eq!(world.ask("POST", "/api/users/eve/confirm", Some(&admin), Some(&body)).await.code(), code);
        assert_eq!(school.opens("eve", &[sent]).await, code.is_empty());
    }
}

#[tokio::test]
async fn after_the_upgrade_users_keep_their_address_unless_they_share_it() {
    let mut school = School { world: World::at_cluster_version(6).await, provider: MockSaml::new() };
    // Earlier releases believed every address.
    school.trust(EmailTrust::All);
    let users = [("ada", "ada@example.org"), ("bob", "bob@example.org"), ("eve", "bob@example.org")];
    for (id, address) in users.into_iter().chain([("cyd", "cyd@example.org")]) {
        school.sign_in(id, &[address]).await;
    }
    let second = ["aaa@example.org", "ada@example.org"];
    let mut earlier = school.sign_in("dan", &second).await;
    school.trust(EmailTrust::default());
    assert!(!school.opens("cyd", &[LAWYER]).await, "also before the upgrade is complete");
    school.world.directory.propose(None, Command::SetClusterVersion { version: 7 }).await.unwrap();
    assert_eq!(earlier.me(&school.world).await, Value::Null);
    assert_eq!(school.sign_in("dan", &second).await.me(&school.world).await["unconfirmed_emails"], json!([second[1]]));
    for (id, address) in users {
        assert_eq!(school.opens(id, &[address]).await, id == "ada", "{id}");
    }
}
