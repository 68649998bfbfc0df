//! User ids that could pass to another person.

use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use plenary_api::auth::{NameIdPolicy, SamlAttributes, SamlProvider, SamlRegistration, SamlUsers};
use serde_json::{Value, json};

use super::provider::{Asked, MockSaml, PERSISTENT, SITE};
use super::{provider_id, scene, sign_in, world_of};
use crate::support::World;

const UNSPECIFIED: &str = "urn:oasis:names:tc:SAML:1.1:nameid-format:unspecified";

fn keycloak() -> Arc<MockSaml> {
    let provider = MockSaml::new();
    let metadata = provider.metadata.lock().take();
    *provider.metadata.lock() = metadata.map(|xml| xml.replace("/sso?a=1", "/realms/school/protocol/saml"));
    provider
}

/// Changes the provider's settings, as a restart of the node would.
fn configure(world: &mut World, provider: &Arc<MockSaml>, url: &str, name_id: NameIdPolicy) {
    let users = SamlUsers { name_id, ..SamlUsers::default() };
    let registration = SamlRegistration { metadata: format!("https://id.example.org/{url}"), label: None, users };
    world.settings.saml = vec![Arc::new(SamlProvider::new(registration, SITE, Arc::clone(provider) as _).unwrap())];
    world.router = world.server().router();
}

/// The id that a user named `tess` gets. Like Keycloak, the provider sends `lasting` only if it is asked to.
async fn id_of_tess(world: &World, provider: &MockSaml, lasting: &str) -> Value {
    let respond = |asked: &Asked| {
        let (format, id) = if asked.xml.contains(PERSISTENT) { (PERSISTENT, lasting) } else { (UNSPECIFIED, "tess") };
        provider.key.sign_assertion(&asked.response().replace(PERSISTENT, format).replace("ada-7", id))
    };
    sign_in(world, respond).await[0].take()
}

#[tokio::test]
async fn a_new_person_with_a_former_username_at_keycloak_is_a_new_user() {
    let provider = keycloak();
    let mut world = world_of(&provider, SamlUsers::default());
    for id in ["G-1", "G-2"] {
        assert_eq!(id_of_tess(&world, &provider, id).await, id);
    }
    configure(&mut world, &provider, "moved", NameIdPolicy::Automatic);
    assert_eq!(id_of_tess(&world, &provider, "G-2").await, "G-2");
    let forced = |asked: &Asked| provider.key.sign_assertion(&asked.response().replace(PERSISTENT, UNSPECIFIED));
    assert_eq!(sign_in(&world, forced).await, "reusable_id");
}

#[tokio::test]
async fn existing_users_keep_their_ids_until_the_operator_asks_for_persistent_ones() {
    let (provider, mut world) = (keycloak(), scene().0);
    for (url, policy, expected) in [
        ("metadata", NameIdPolicy::Any, "tess"),
        ("metadata", NameIdPolicy::Automatic, "tess"),
        ("moved", NameIdPolicy::Automatic, "tess"),
        ("moved", NameIdPolicy::Persistent, "G-1"),
        ("moved", NameIdPolicy::Automatic, "G-1"),
    ] {
        configure(&mut world, &provider, url, policy);
        assert_eq!(id_of_tess(&world, &provider, "G-1").await, expected, "{url} {policy:?}");
    }
}

#[tokio::test]
async fn keycloak_is_asked_for_nothing_new_while_older_nodes_may_answer() {
    let (provider, mut world) = (keycloak(), World::at_cluster_version(5).await);
    world.settings.url = Some(SITE.to_owned());
    configure(&mut world, &provider, "metadata", NameIdPolicy::Automatic);
    assert_eq!(id_of_tess(&world, &provider, "G-1").await, "tess");
}

#[tokio::test]
async fn a_test_warns_of_each_id_that_may_be_reused_and_does_not_advise_keeping_it() {
    let (provider, address) = (MockSaml::new(), "urn:oasis:names:tc:SAML:1.1:nameid-format:emailAddress");
    for (format, source, expected) in [
        (PERSISTENT, None, vec!["id_source"]),
        (UNSPECIFIED, None, vec!["id_is_reusable"]),
        (UNSPECIFIED, Some("NameID"), vec!["id_is_reusable"]),
        (address, None, vec!["id_is_address"]),
        (PERSISTENT, Some("uid"), vec!["id_is_reusable"]),
        (PERSISTENT, Some("mail"), vec!["id_is_address"]),
        (UNSPECIFIED, Some("number"), vec![]),
    ] {
        let attributes = SamlAttributes { user: source.map(str::to_owned), ..SamlAttributes::default() };
        let world = world_of(&provider, SamlUsers { attributes, ..SamlUsers::default() });
        let admin = world.token_with("root", "campus_123", Some("admin"));
        let ask = async |step: &str, body: Value| {
            world.ask("POST", &format!("/api/auth/sso/test/{step}"), Some(&admin), Some(&body)).await.json()["data"]
                .take()
        };
        let started = ask("start", json!({"provider": provider_id(&world).await})).await;
        let asked = Asked::at(&started["url"]);
        let xml = asked.response_with(0, &[("uid", "ada"), ("mail", "ada@example.org"), ("number", "41")]);
        let response = STANDARD.encode(provider.key.sign_assertion(&xml.replace(PERSISTENT, format)));
        let test =
            ask("finish", json!({"test": started["test"], "state": asked.state, "saml_response": response})).await;
        let codes = test["notes"].as_array().unwrap().iter().map(|note| note["code"].as_str().unwrap());
        assert_eq!(Vec::from_iter(codes.filter(|code| code.starts_with("id_"))), expected, "{format} {source:?}");
    }
}
