//! User ids that could pass to another person.

use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use plenary_api::auth::{NameIdPolicy, SamlAttributes, SamlProvider, SamlRegistration, SamlUsers};
use plenary_directory::directory::Directory as _;
use plenary_directory::state::Command;
use serde_json::{Value, json};

use super::provider::{Asked, MockSaml, PERSISTENT, SITE};
use super::{provider_id, scene, sign_in, world_of};
use crate::support::World;
use crate::support::campus::succeed;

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
async fn a_new_person_with_a_former_username_is_a_new_user() {
    let provider = MockSaml::new();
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
async fn a_provider_is_asked_for_nothing_new_while_older_nodes_may_answer() {
    for (version, provider, expected) in [(5, keycloak(), "tess"), (6, keycloak(), "G-1"), (6, MockSaml::new(), "tess")]
    {
        let mut world = World::at_cluster_version(version).await;
        world.settings.url = Some(SITE.to_owned());
        configure(&mut world, &provider, "metadata", NameIdPolicy::Automatic);
        assert_eq!(id_of_tess(&world, &provider, "G-1").await, expected, "version {version}");
    }
}

#[tokio::test]
async fn a_new_provider_can_send_no_kind_of_reusable_id() {
    let (world, provider) = scene();
    let transient = "urn:oasis:names:tc:SAML:2.0:nameid-format:transient";
    let address = "urn:oasis:names:tc:SAML:1.1:nameid-format:emailAddress";
    for (format, attribute) in
        [(UNSPECIFIED, "cn"), (address, "cn"), (transient, "uid"), (transient, "eduPersonPrincipalName")]
    {
        let respond = |asked: &Asked| {
            provider.key.sign_assertion(&asked.response_with(0, &[(attribute, "ada")]).replace(PERSISTENT, format))
        };
        assert_eq!(sign_in(&world, respond).await, "reusable_id", "{format} {attribute}");
    }
}

/// The id of the user `ada-7` with this name and address, or the cause of their refusal.
async fn try_as(world: &World, provider: &MockSaml, format: &str, name: &str, address: &str) -> Value {
    let sent = [("displayName", name), ("mail", address)];
    let result =
        sign_in(world, |asked| provider.key.sign_assertion(&asked.response_with(0, &sent).replace(PERSISTENT, format)))
            .await;
    result.get(0).unwrap_or(&result).clone()
}

#[tokio::test]
async fn a_username_with_another_name_and_address_is_held_until_an_administrator_decides() {
    let (provider, mut world) = (MockSaml::new(), World::at_cluster_version(6).await);
    world.settings.url = Some(SITE.to_owned());
    configure(&mut world, &provider, "metadata", NameIdPolicy::Automatic);
    let admin = world.token_with("root", "default", Some("admin"));
    let attempt = async |name: &str, address: &str| try_as(&world, &provider, UNSPECIFIED, name, address).await;
    // A provider without users would be asked for persistent ids.
    assert_eq!(id_of_tess(&world, &provider, "G-1").await, "tess");
    assert_eq!(attempt("John Smith", "john@example.org").await, "ada-7");
    assert_eq!(attempt("Jane Smith", "jane@example.org").await, "held", "also before the upgrade is complete");

    world.directory.propose(None, Command::SetClusterVersion { version: 7 }).await.unwrap();
    for (name, address, expected) in [
        ("John Roe", "John@example.org", "ada-7"),
        ("JOHN ROE", "roe@example.org", "ada-7"),
        ("Jane Smith", "jane@example.org", "held"),
        ("Jane Smith", "jane@example.org", "held"),
    ] {
        assert_eq!(attempt(name, address).await, expected, "{name} {address}");
    }
    let users = succeed(&world, "GET", "users?q=jane", Some(&admin), Value::Null).await;
    assert_eq!(
        json!([users["users"][0]["name"], users["users"][0]["unconfirmed_name"]]),
        json!(["JOHN ROE", "Jane Smith"])
    );
    assert_eq!(world.directory.read_local().users_to_confirm().count(), 1);
    let export = world.ask("GET", "/api/people/ada-7/export", Some(&admin), None).await;
    assert!(export.text.contains("roe@example.org") && !export.text.contains("Jane"), "{}", export.text);

    for (name, code) in [("Jim Smith", "NOT_FOUND"), ("Jane Smith", "")] {
        let confirmed = world.ask("POST", "/api/users/ada-7/confirm", Some(&admin), Some(&json!({"name": name}))).await;
        assert_eq!(confirmed.code(), code);
    }
    assert_eq!(attempt("Jane Smith", "jane@example.org").await, "ada-7");
    assert_eq!(attempt("Jim Poe", "jim@example.org").await, "held");
    succeed(&world, "DELETE", "people/ada-7", Some(&admin), Value::Null).await;
    assert_eq!(attempt("Jim Poe", "jim@example.org").await, "ada-7");
}

#[tokio::test]
async fn an_address_that_is_the_id_does_not_vouch_for_another_name() {
    let (provider, address) = (MockSaml::new(), "smith@example.org");
    let world = world_of(&provider, SamlUsers { name_id: NameIdPolicy::Any, ..SamlUsers::default() });
    for (name, expected) in [("John Smith", address), ("John Smith", address), ("Jane Smith", "held")] {
        let result = sign_in(&world, |asked| {
            let xml = asked.response_with(0, &[("displayName", name), ("mail", address)]);
            provider.key.sign_assertion(&xml.replace(PERSISTENT, UNSPECIFIED).replace("ada-7", address))
        })
        .await;
        assert_eq!(result.get(0).unwrap_or(&result), expected, "{name}");
    }
}

#[tokio::test]
async fn a_persistent_id_is_never_held() {
    let (world, provider) = scene();
    for (name, address) in [("Ada Byron", "byron@example.org"), ("Ada Lovelace", "lovelace@example.org")] {
        assert_eq!(try_as(&world, &provider, PERSISTENT, name, address).await, "ada-7");
    }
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
        let world = world_of(&provider, SamlUsers { attributes, name_id: NameIdPolicy::Any, ..SamlUsers::default() });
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
