//! Signing in with the password of an LDAP user. `tests/providers/ldap.py` does so at a real server.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use axum::http::StatusCode;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use plenary_api::auth::{Attributes, EmailTrust, Mapping};
use plenary_api::ports::ldap::{ISSUER, Ldap, LdapCause, LdapError, LdapUser, MayTry};
use plenary_api::settings::{Limits, Settings};
use plenary_directory::directory::Directory;
use plenary_directory::model::{Author, TenantId, UserId};
use plenary_directory::state::{AccountCommand, Command, RowError, State};
use serde_json::{Value, json};

use super::{PASSWORD, account, cause, patch};
use crate::support::campus::as_admin;
use crate::support::{Answer, World};

const ID: &str = "ldap-7";
const AT_SERVER: &str = "at the server";
const FIRST_PASSWORD: &str = "to be changed";
const HOST: &str = "dc1.school.example";

/// A server with one user, who goes by every name that contains `ada`.
struct Server {
    tenant: TenantId,
    user_type: Mutex<Option<String>>,
    is_down: Mutex<bool>,
    hides_status: Mutex<bool>,
    requests: Mutex<u32>,
    addresses: Mutex<BTreeSet<String>>,
}

impl Server {
    fn answer(&self, name: &str, password: &str, may_try: MayTry<'_>) -> Result<LdapUser, LdapCause> {
        *self.requests.lock() += 1;
        let id: UserId = ID.parse().unwrap();
        if *self.is_down.lock() {
            return Err(LdapCause::Unreachable);
        } else if !name.contains("ada") {
            return Err(LdapCause::UnknownUser);
        } else if !may_try(&id) {
            return Err(LdapCause::TooManyAttempts);
        } else if password == FIRST_PASSWORD {
            return Err(LdapCause::PasswordMustChange);
        } else if password != AT_SERVER {
            return Err(LdapCause::WrongPassword);
        }
        let roles = self.user_type.lock().iter().map(|user_type| ("cn=group".to_owned(), user_type.clone())).collect();
        let hides_status = *self.hides_status.lock();
        Ok(LdapUser {
            id,
            name: Some("Ada Lovelace".to_owned()),
            sent: Attributes {
                groups: BTreeSet::from(["cn=group".to_owned()]),
                addresses: self.addresses.lock().clone(),
                ..Attributes::default()
            },
            mapping: Mapping { roles, ..Mapping::default() },
            hidden_status: hides_status.then_some("pwdAccountLockedTime"),
            is_known_active: !hides_status,
            attributes: BTreeMap::from([("uid".to_owned(), vec!["ada".to_owned()])]),
            missing_groups: Vec::new(),
        })
    }
}

impl Ldap for Server {
    fn label(&self) -> &str {
        "School"
    }

    fn tenant(&self) -> &TenantId {
        &self.tenant
    }

    fn email_trust(&self) -> EmailTrust {
        EmailTrust::default()
    }

    fn authenticate<'a>(
        &'a self,
        name: &'a str,
        password: &'a str,
        may_try: MayTry<'a>,
    ) -> BoxFuture<'a, Result<LdapUser, LdapError>> {
        let answer =
            self.answer(name, password, may_try).map_err(|cause| LdapError::new(cause, format!("said by {HOST}")));
        Box::pin(std::future::ready(answer))
    }
}

fn scene(limits: Limits) -> (World, Arc<Server>) {
    let (tenant, user_type) = ("campus_123".parse().unwrap(), Mutex::new(Some("admin".to_owned())));
    let (is_down, hides_status, requests, addresses) = Default::default();
    let server = Arc::new(Server { tenant, user_type, is_down, hides_status, requests, addresses });
    (World::with(Settings { ldap: Some(Arc::clone(&server) as _), limits, ..World::new().settings }), server)
}

async fn login(world: &World, name: &str, password: &str) -> Answer {
    world.ask("POST", "/api/auth/login", None, Some(&json!({"email": name, "password": password}))).await
}

async fn session(world: &World) -> String {
    let answer = login(world, "ada", AT_SERVER).await;
    answer.json()["data"]["token"].as_str().unwrap_or_else(|| panic!("{}", answer.text)).to_owned()
}

/// `null` if the token is refused.
async fn me(world: &World, token: &str) -> Value {
    world.ask("GET", "/api/me", Some(token), None).await.json()["data"].clone()
}

/// Does what the periodic check does.
async fn disable_at_server(world: &World) {
    let (tenant, user): (TenantId, UserId) = ("campus_123".parse().unwrap(), ID.parse().unwrap());
    let author = Arc::new(Author::provider(tenant.clone()));
    let command = Command::Account(AccountCommand::DisableByProvider { tenant, user });
    world.directory.propose_for(Some(author), None, command).await.unwrap();
}

#[tokio::test]
async fn a_refusal_reveals_nothing_and_a_new_role_ends_earlier_sessions() {
    let (world, server) = scene(Limits::NONE);
    assert_eq!(world.ask("GET", "/api/auth/methods", None, None).await.json()["data"]["ldap"], "School");
    let (unknown, wrong) = (login(&world, "bob", AT_SERVER).await, login(&world, "ada", "guess").await);
    assert_eq!((unknown.status, &unknown.json()["errors"]), (StatusCode::UNAUTHORIZED, &wrong.json()["errors"]));
    assert_eq!(wrong.status, StatusCode::UNAUTHORIZED);

    let (first, second) = (session(&world).await, session(&world).await);
    assert_eq!(me(&world, &first).await["user_type"], "admin");
    *server.user_type.lock() = Some("teacher".to_owned());
    let third = session(&world).await;
    assert_eq!([me(&world, &first).await, me(&world, &second).await], [Value::Null, Value::Null]);
    assert_eq!(me(&world, &third).await["user_type"], "teacher");
}

#[tokio::test]
async fn a_changed_address_counts_once_it_is_confirmed() {
    let (world, server) = scene(Limits::NONE);
    let addresses_with = async |address: &str| {
        *server.addresses.lock() = BTreeSet::from([address.to_owned()]);
        let me = me(&world, &session(&world).await).await;
        json!([me["email"], me["unconfirmed_emails"]])
    };
    assert_eq!(addresses_with("ada@example.org").await, json!(["ada@example.org", null]));
    assert_eq!(addresses_with("head@example.org").await, json!([null, ["head@example.org"]]));
    as_admin(&world, "POST", &format!("users/{ID}/confirm"), json!({"email": "head@example.org"})).await;
    assert_eq!(addresses_with("head@example.org").await, json!(["head@example.org", null]));
}

#[tokio::test]
async fn a_linked_former_user_cannot_sign_in() {
    let (world, _) = scene(Limits::NONE);
    let earlier = session(&world).await;
    world.meeting(&world.token("new"), &json!({"meeting_name": "Notes"})).await;
    as_admin(&world, "POST", &format!("users/{ID}/link"), json!({"user_id": "new"})).await;
    assert_eq!(me(&world, &earlier).await, Value::Null);
    assert_eq!(cause(&login(&world, "ada", AT_SERVER).await), "closed_id");
}

#[tokio::test]
async fn the_server_can_enable_only_those_whom_it_has_disabled() {
    let (world, _) = scene(Limits::NONE);
    let admin = world.token_with("root", "campus_123", Some("admin"));
    let disable = async || disable_at_server(&world).await;
    let before = session(&world).await;
    disable().await;
    let after = session(&world).await;
    assert_eq!((me(&world, &before).await.is_object(), me(&world, &after).await.is_object()), (false, true));
    let trail = world.ask("GET", "/api/audit", Some(&admin), None).await.text;
    assert!(["account.disable", "account.enable", "Identity provider"].iter().all(|word| trail.contains(word)));

    disable().await;
    let answer = world.ask("POST", &format!("/api/users/{ID}/disable"), Some(&admin), None).await;
    assert_eq!(answer.status, StatusCode::OK, "{}", answer.text);
    disable().await;
    let refused = login(&world, "ada", AT_SERVER).await;
    assert!(!refused.status.is_success() && refused.text.contains("disabled"), "{}", refused.text);
}

#[tokio::test]
async fn an_unknown_status_admits_active_users_but_enables_nobody() {
    let (world, server) = scene(Limits::NONE);
    *server.hides_status.lock() = true;
    let (admin, body) = (session(&world).await, json!({"username": "ada", "password": AT_SERVER}));
    let test = world.ask("POST", "/api/auth/ldap/test", Some(&admin), Some(&body)).await;
    assert!(test.text.contains("status_unknown") && test.text.contains("pwdAccountLockedTime"), "{}", test.text);
    disable_at_server(&world).await;
    assert_eq!(login(&world, "ada", AT_SERVER).await.code(), "INVALID_CREDENTIALS");
    *server.hides_status.lock() = false;
    assert_eq!(login(&world, "ada", AT_SERVER).await.status, StatusCode::OK);
}

#[tokio::test]
async fn a_password_that_must_be_changed_is_not_treated_as_a_wrong_one() {
    let (world, _) = scene(Limits { passwords: 2, account_passwords: 2, ..Limits::NONE });
    for _ in 0..30 {
        let answer = login(&world, "ada", FIRST_PASSWORD).await;
        assert_eq!(answer.code(), "PASSWORD_CHANGE_REQUIRED");
        assert!(answer.status == StatusCode::UNAUTHORIZED && answer.text.contains("at School"), "{}", answer.text);
    }
    assert_eq!(login(&world, "ada", "guess").await.code(), "INVALID_CREDENTIALS");
}

#[tokio::test]
async fn a_profile_is_in_the_rows_of_a_backup_until_it_is_erased() {
    let (world, server) = scene(Limits::NONE);
    *server.user_type.lock() = Some("teacher".to_owned());
    let token = session(&world).await;
    assert_eq!(patch(&world, &token, json!({"timezone": "Europe/Berlin"})).await.status, StatusCode::OK);
    let (tenant, user): (TenantId, UserId) = ("campus_123".parse().unwrap(), ID.parse().unwrap());
    // The time zone, the role, and the number of users that the periodic check visits.
    let after_restore = || {
        let (state, empty) = (world.directory.read_local(), State::default());
        let rows = state.changes_since(&empty).map(|change| change.map(|row| (row.key, row.after.unwrap())));
        let mut restored = State::from_rows::<RowError>(rows).unwrap();
        restored.restore("127.0.0.1:1".parse().unwrap(), state.cluster_version(), state.now()).unwrap();
        let timezone = restored.profile(&tenant, &user).and_then(|profile| profile.timezone.clone());
        let role = restored.person(&tenant, &user).and_then(|person| person.user_type.clone());
        let checked = restored.users_of_provider(ISSUER).count();
        json!([timezone, role, checked])
    };
    assert_eq!(after_restore(), json!(["Europe/Berlin", "teacher", 1]));

    let admin = world.token_with("root", "campus_123", Some("admin"));
    let erased = world.ask("DELETE", &format!("/api/people/{ID}"), Some(&admin), None).await;
    assert_eq!(erased.status, StatusCode::OK, "{}", erased.text);
    assert_eq!(after_restore(), json!([null, null, 0]));
    let again = me(&world, &session(&world).await).await;
    assert_eq!(json!([again["user_id"], again["timezone"]]), json!([ID, null]));
    assert_eq!(me(&world, &token).await, Value::Null, "a new sign-in does not revive the erased session");
}

#[tokio::test]
async fn an_outage_neither_delays_nor_locks_out_built_in_accounts() {
    let (world, server) = scene(Limits { passwords: 2, ..Limits::NONE });
    account(&world, "root@example.org", "admin").await;
    *server.is_down.lock() = true;
    for number in 0..4 {
        let answer = login(&world, &format!("user{number}"), AT_SERVER).await;
        assert!(answer.status == StatusCode::SERVICE_UNAVAILABLE && !answer.text.contains(HOST), "{}", answer.text);
    }
    assert_eq!(login(&world, "root@example.org", PASSWORD).await.status, StatusCode::OK);
    assert_eq!(*server.requests.lock(), 4);
}

#[tokio::test]
async fn wrong_passwords_are_limited_across_all_names_of_a_user() {
    let (world, _) = scene(Limits { passwords: 100, account_passwords: 2, ..Limits::NONE });
    for _ in 0..3 {
        session(&world).await;
    }
    for _ in 0..2 {
        assert_eq!(login(&world, "ada", "guess").await.status, StatusCode::UNAUTHORIZED);
    }
    assert_eq!(login(&world, "ada", AT_SERVER).await.status, StatusCode::TOO_MANY_REQUESTS);
    // A 429 would reveal that both names belong to one user.
    assert_eq!(login(&world, "SCHOOL\\ada", AT_SERVER).await.status, StatusCode::UNAUTHORIZED);
}

#[tokio::test]
async fn a_password_at_the_server_gives_no_free_guesses_at_an_account() {
    let (world, _) = scene(Limits { passwords: 100, account_passwords: 1, ..Limits::NONE });
    account(&world, "ada@example.org", "admin").await;
    assert_eq!(login(&world, "ada@example.org", AT_SERVER).await.json()["data"]["user_id"], ID);
    assert_eq!(login(&world, "ada@example.org", AT_SERVER).await.status, StatusCode::TOO_MANY_REQUESTS);
}

#[tokio::test]
async fn a_test_explains_and_changes_nothing() {
    let (world, _) = scene(Limits::NONE);
    let before = world.directory.read_local().revision();
    let test = async |tenant: &str, name: &str| {
        let (admin, body) =
            (world.token_with("root", tenant, Some("admin")), json!({"username": name, "password": AT_SERVER}));
        world.ask("POST", "/api/auth/ldap/test", Some(&admin), Some(&body)).await
    };
    let found = test("campus_123", "ada").await.json()["data"].clone();
    assert_eq!([&found["user"]["user_id"], &found["received"][0]["claims"]["uid"]], [ID, "ada"]);
    assert_eq!(found["notes"][0]["code"], "email_missing");
    assert_eq!(test("default", "bob").await.json()["data"]["failure"]["code"], "unknown_user");
    assert_eq!(test("another", "ada").await.status, StatusCode::NOT_FOUND);
    assert_eq!(world.directory.read_local().revision(), before);
}
