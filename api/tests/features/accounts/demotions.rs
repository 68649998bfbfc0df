//! Which tokens demote an administrator who has no account.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::sync::Arc;

use plenary_api::auth::User;
use plenary_directory::directory::Directory as _;
use plenary_directory::model::{Author, TenantId, UserId};
use plenary_directory::state::{AccountCommand, Command, Demotion, RoleSource};
use serde_json::{Value, json};

use super::access::{key, post};
use crate::support::World;
use crate::support::applications::{OTHER, PORTAL, application_token, with_applications};
use crate::support::campus::{as_admin, text};

/// Stands for `plenary token user`.
const OPERATOR: &str = "";

struct Ada {
    world: World,
    key: String,
}

fn token(world: &World, issuer: &str, role: &str) -> String {
    if issuer != OPERATOR {
        return application_token(issuer, "ada", role);
    }
    let (tenant, id) = ada();
    let user = User { user_type: Some(role.to_owned()), ..User::new(id, tenant) };
    world.tokens.issue_user(&user, world.services.clock.now(), std::time::Duration::from_mins(5)).unwrap()
}

fn ada() -> (TenantId, UserId) {
    ("campus_123".parse().unwrap(), "ada".parse().unwrap())
}

impl Ada {
    /// She has made a key and a webhook with an administrator's token.
    async fn new(version: u8, issuer: &str) -> Self {
        let world = with_applications(World::at_cluster_version(version).await);
        let admin = token(&world, issuer, "admin");
        let (_, key) = key(&world, &admin, "timetable").await;
        post(&world, &admin, "/api/webhooks", json!({"url": "https://ada.example/"})).await;
        Self { world, key }
    }

    async fn write(&self, issuer: &str, role: &str) {
        post(&self.world, &token(&self.world, issuer, role), "/api/me/room", json!({})).await;
    }

    async fn upgrade(&self) {
        self.world.directory.propose(None, Command::SetClusterVersion { version: 6 }).await.unwrap();
    }

    async fn change_role_at_provider(&self, role: &str) {
        let ((tenant, user), user_type) = (ada(), Some(role.to_owned()));
        let author = Arc::new(Author::provider(tenant.clone()));
        let change = Command::Account(AccountCommand::SetUserTypeByProvider { tenant, user, user_type });
        self.world.directory.propose_for(Some(author), None, change).await.unwrap();
    }

    /// Whether her key and her webhook work.
    async fn works(&self) -> [bool; 2] {
        let key = self.world.ask("GET", "/api/me", Some(&self.key), None).await.status.is_success();
        [key, as_admin(&self.world, "GET", "webhooks", Value::Null).await[0]["is_enabled"] == true]
    }

    async fn audited_role_changes(&self) -> usize {
        as_admin(&self.world, "GET", "audit?action=account.set_user_type", Value::Null).await.as_array().unwrap().len()
    }

    #[track_caller]
    fn assert_cause(&self, cause: Demotion<'_>) {
        let state = self.world.directory.read_local();
        let keys: Vec<_> = state.suspended_keys().iter().map(|key| (key.name, key.maker.as_str(), key.cause)).collect();
        assert_eq!(keys, [("timetable", "ada", cause)]);
    }
}

#[tokio::test]
async fn only_the_issuer_that_made_an_administrator_demotes_them() {
    for has_policy in [false, true] {
        for (first, second) in [(OPERATOR, PORTAL), (OPERATOR, OPERATOR), (PORTAL, OPERATOR), (PORTAL, OTHER)] {
            let ada = Ada::new(6, first).await;
            if has_policy {
                as_admin(&ada.world, "PUT", "policy", json!({})).await;
            }
            for _ in 0..2 {
                ada.write(second, "teacher").await;
            }
            assert_eq!((ada.works().await, ada.audited_role_changes().await), ([true; 2], 0), "{first}, {second}");
            // The stored role is this one already.
            ada.write(PORTAL, "teacher").await;
            let is_demoted = first == PORTAL;
            assert_eq!((ada.works().await, ada.audited_role_changes().await), ([!is_demoted; 2], is_demoted.into()));
        }
    }
}

#[tokio::test]
async fn a_demotion_has_a_cause_and_can_be_reversed_for_keys() {
    let ada = Ada::new(6, PORTAL).await;
    ada.write(PORTAL, "teacher").await;
    ada.assert_cause(Demotion::By(&RoleSource::Application(PORTAL.to_owned())));
    ada.write(OPERATOR, "admin").await;
    ada.write(PORTAL, "teacher").await;
    assert_eq!((ada.works().await, ada.audited_role_changes().await), ([true, false], 2));
}

#[tokio::test]
async fn a_provider_demotes_only_its_own_administrators() {
    let ada = Ada::new(6, OPERATOR).await;
    ada.change_role_at_provider("teacher").await;
    assert_eq!(ada.works().await, [true; 2]);
    ada.change_role_at_provider("admin").await;
    ada.write(PORTAL, "teacher").await;
    ada.change_role_at_provider("teacher").await;
    assert_eq!(ada.works().await, [false; 2]);
    ada.assert_cause(Demotion::By(&RoleSource::Provider));
}

#[tokio::test]
async fn an_administrator_from_before_the_upgrade_is_demoted_by_any_issuer_that_may_have_made_them_one() {
    for (issuer, shows_role_again, keeps) in [(OPERATOR, false, true), (PORTAL, false, false), (OTHER, true, true)] {
        let ada = Ada::new(5, issuer).await;
        ada.upgrade().await;
        if shows_role_again {
            ada.write(issuer, "admin").await;
        }
        for _ in 0..2 {
            ada.write(PORTAL, "teacher").await;
        }
        assert_eq!(ada.works().await, [keeps; 2], "{issuer}");
    }
}

#[tokio::test]
async fn what_version_5_suspended_returns_with_the_role() {
    for returns_before_upgrade in [true, false] {
        let ada = Ada::new(5, OPERATOR).await;
        ada.write(PORTAL, "teacher").await;
        if returns_before_upgrade {
            ada.write(OPERATOR, "admin").await;
            assert_eq!(ada.works().await, [true, false]);
        }
        ada.upgrade().await;
        if !returns_before_upgrade {
            assert_eq!(ada.works().await, [false; 2]);
            ada.assert_cause(Demotion::Unrecorded);
            ada.write(OPERATOR, "admin").await;
        }
        ada.write(PORTAL, "teacher").await;
        assert_eq!(ada.works().await, [true; 2]);
        as_admin(&ada.world, "POST", "users/ada/disable", Value::Null).await;
        assert_eq!(ada.works().await, [false; 2], "the webhook has its maker again");
    }
}

#[tokio::test]
async fn archiving_the_audit_trail_does_not_change_which_webhooks_return() {
    for was_disabled in [false, true] {
        let ada = Ada::new(5, OPERATOR).await;
        let world = &ada.world;
        ada.write(PORTAL, "teacher").await;
        ada.upgrade().await;
        for has_cause in [false, was_disabled] {
            if has_cause {
                as_admin(world, "POST", "users/ada/disable", Value::Null).await;
                as_admin(world, "POST", "users/ada/enable", Value::Null).await;
            }
            for _ in 0..2 {
                world.meeting(&world.token("bob"), &json!({"meeting_name": "M"})).await;
            }
            crate::features::audit::archive(world, 1).await;
        }
        ada.write(OPERATOR, "admin").await;
        assert_eq!(as_admin(world, "GET", "webhooks", Value::Null).await[0]["is_enabled"], !was_disabled);
    }
}

#[tokio::test]
async fn the_upgrade_restores_no_webhook_that_had_another_cause_or_a_replacement() {
    for cause in ["provider", "disabled", "redirected", "replaced", "replaced and lost again"] {
        let ada = Ada::new(5, OPERATOR).await;
        let world = &ada.world;
        let path = format!("webhooks/{}", text(&as_admin(world, "GET", "webhooks", Value::Null).await[0]["id"]));
        match cause {
            "provider" => ada.change_role_at_provider("teacher").await,
            "disabled" => {
                as_admin(world, "POST", "users/ada/disable", Value::Null).await;
                as_admin(world, "POST", "users/ada/enable", Value::Null).await;
            }
            "redirected" => {
                let (eve, url) = (application_token(PORTAL, "eve", "admin"), json!({"url": "https://eve.example/"}));
                crate::support::campus::succeed(world, "PATCH", &path, Some(&eve), url).await;
                as_admin(world, "POST", "users/eve/disable", Value::Null).await;
            }
            "replaced and lost again" => {
                ada.write(PORTAL, "teacher").await;
                let admin = token(world, OPERATOR, "admin");
                post(world, &admin, "/api/webhooks", json!({"url": "https://ada.example/"})).await;
                ada.write(PORTAL, "teacher").await;
            }
            _ => {
                ada.write(PORTAL, "teacher").await;
                as_admin(world, "POST", "webhooks", json!({"url": "https://ada.example/"})).await;
            }
        }
        ada.write(OPERATOR, "admin").await;
        ada.upgrade().await;
        assert_eq!(as_admin(world, "GET", &path, Value::Null).await["is_enabled"], false, "{cause}");
    }
}

#[tokio::test]
async fn an_erasure_removes_who_made_a_user_an_administrator() {
    let (Ada { world, .. }, (tenant, user)) = (Ada::new(6, PORTAL).await, ada());
    assert!(world.directory.read_local().has_appointment(&tenant, &user));
    as_admin(&world, "DELETE", "people/ada", Value::Null).await;
    assert!(!world.directory.read_local().knows_user(&tenant, &user));
}
