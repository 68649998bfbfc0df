//! Users with several roles or addresses, which a provider lists in any order.

use std::sync::Arc;

use axum::http::StatusCode;
use jsonwebtoken::{Algorithm, EncodingKey, Header, encode, get_current_timestamp};
use plenary_api::auth::{ClaimNames, Issuer, Keys, Mapping};
use plenary_api::settings::Settings;
use plenary_directory::directory::Directory;
use plenary_directory::model::versions::FORMAT;
use plenary_directory::model::{Node, NodeId, Person};
use plenary_directory::state::{Command, State};
use serde_json::{Value, json};

use super::single_sign_on::{Browser, scene};
use crate::support::{Answer, World};

const SHARED: &[u8] = b"a shared secret of thirty-two bytes or more";
const ADDRESSES: [&str; 2] = ["ada@example.org", "lovelace@example.org"];

fn application(mapping: Mapping) -> World {
    let issuer = Issuer::new("HS256", Keys::Shared(SHARED.to_vec()), None, None, ClaimNames::default()).unwrap();
    World::with(Settings { issuers: vec![issuer.with_mapping(mapping)], ..World::new().settings })
}

fn ada(addresses: &[&str], roles: &[&str]) -> String {
    token_of("ada", addresses, roles)
}

fn token_of(id: &str, addresses: &[&str], roles: &[&str]) -> String {
    let expiry = get_current_timestamp() + 600;
    let claims = json!({"sub": id, "campus_id": "campus_123", "email": addresses, "user_type": roles, "exp": expiry});
    encode(&Header::new(Algorithm::HS256), &claims, &EncodingKey::from_secret(SHARED).unwrap()).unwrap()
}

async fn done(world: &World, method: &str, path: &str, token: &str, body: Value) -> Value {
    let answer = world.ask(method, path, Some(token), Some(&body)).await;
    assert!(answer.status.is_success(), "{method} {path}: {}", answer.text);
    answer.json()["data"].clone()
}

async fn choose_school_preset(world: &World, tenant: &str) {
    let admin = world.token_with("root", tenant, Some("admin"));
    let presets = done(world, "GET", "/api/policy", &admin, json!({})).await["presets"].clone();
    done(world, "PUT", "/api/policy", &admin, presets["school"].clone()).await;
}

fn stored(world: &World, tenant: &str) -> Person {
    world.directory.read_local().person(&tenant.parse().unwrap(), &"ada".parse().unwrap()).unwrap().clone()
}

/// A live meeting with a waiting room and without guests, which has invited Ada's second address.
async fn meeting_for_second_address(world: &World) -> String {
    let host = world.token("host");
    let settings = json!({
        "meeting_name": "Seminar",
        "meeting_start_time": "2099-01-01T09:00:00Z",
        "waiting_room_enabled": true,
        "guests_allowed": false,
        "participants": [ADDRESSES[1]],
    });
    let id = world.meeting(&host, &settings).await;
    done(world, "POST", &format!("/api/meeting/{id}/start"), &host, json!({})).await;
    id
}

async fn join(world: &World, id: &str, token: &str) -> Answer {
    world.ask("POST", &format!("/api/meeting/{id}/join"), Some(token), Some(&json!({"participant_name": "Ada"}))).await
}

async fn join_by_link(world: &World, id: &str) -> Answer {
    let link = world.tokens.issue_invited(id.parse().unwrap(), ADDRESSES[1]);
    let body = json!({"participant_name": "Ada", "invitation": link});
    world.ask("POST", &format!("/api/meeting/{id}/join"), None, Some(&body)).await
}

async fn block(world: &World, id: &str, joined: &Answer) {
    let body = json!({"participant_ids": [joined.json()["data"]["participant_id"]], "block": true});
    done(world, "DELETE", &format!("/api/meeting/{id}/participants"), &world.token("host"), body).await;
}

/// A new meeting of Ada's, which also records her in the user directory.
async fn record_ada(world: &World, addresses: &[&str]) {
    world.meeting(&ada(addresses, &[]), &json!({"meeting_name": "Office hour"})).await;
}

#[tokio::test]
async fn the_role_that_the_policy_lists_counts_in_a_token() {
    let world = application(Mapping::default());
    choose_school_preset(&world, "campus_123").await;
    for roles in [["maths", "student", "teacher"], ["teacher", "student", "maths"]] {
        let token = ada(&ADDRESSES, &roles);
        assert_eq!(done(&world, "GET", "/api/me", &token, json!({})).await["user_type"], "teacher");
        world.meeting(&token, &json!({"meeting_name": "Algebra"})).await;
    }
}

#[tokio::test]
async fn roles_translate_the_values_in_a_token_and_can_be_required() {
    let roles = [("pupils", "student"), ("faculty", "teacher")].map(|(value, to)| (value.to_owned(), to.to_owned()));
    let world = application(Mapping { roles: roles.into(), requires_role: true, ..Mapping::default() });
    let me = done(&world, "GET", "/api/me", &ada(&[], &["faculty", "pupils"]), json!({})).await;
    assert_eq!(me["user_type"], "student");
    let refused = world.ask("GET", "/api/me", Some(&ada(&[], &["teacher"])), None).await;
    assert!(refused.status == StatusCode::UNAUTHORIZED && refused.text.contains("require_role"), "{}", refused.text);
}

#[tokio::test]
async fn a_sign_in_with_more_values_in_another_order_changes_nothing() {
    let (world, provider, mut first) = scene();
    let sent = |roles: Value, addresses: Value| json!({"roles": roles, "email": addresses, "email_verified": true});
    provider.behaviour().claims = sent(json!(["maths"]), json!([ADDRESSES[1]]));
    first.sign_in(&world, &provider).await;
    for addresses in [[ADDRESSES[0], ADDRESSES[1]], [ADDRESSES[1], ADDRESSES[0]]] {
        provider.behaviour().claims = sent(json!(["art", "maths"]), json!(addresses));
        Browser::default().sign_in(&world, &provider).await;
        let Person { user_type, email, other_emails, .. } = stored(&world, "default");
        assert_eq!((user_type.as_deref(), email.as_deref()), (Some("maths"), Some(ADDRESSES[1])));
        assert_eq!(other_emails, [ADDRESSES[0]]);
        assert_eq!(first.me(&world).await["user_type"], "maths");
    }

    choose_school_preset(&world, "default").await;
    provider.behaviour().claims = sent(json!(["maths", "teacher"]), json!(ADDRESSES));
    first.sign_in(&world, &provider).await;
    assert_eq!(first.me(&world).await["user_type"], "teacher");
}

#[tokio::test]
async fn unverified_addresses_match_nothing() {
    let (world, provider, mut browser) = scene();
    provider.behaviour().claims = json!({"name": "Ada", "email": ADDRESSES});
    browser.sign_in(&world, &provider).await;
    assert_eq!(stored(&world, "default").addresses().count(), 0);
}

#[tokio::test]
async fn an_invitation_to_a_second_address_reaches_the_user_until_the_provider_drops_it() {
    let world = application(Mapping::default());
    let (id, token) = (meeting_for_second_address(&world).await, ada(&ADDRESSES, &[]));
    let path = format!("/api/meeting/{id}");
    assert_eq!(world.ask("GET", &path, Some(&ada(&ADDRESSES[..1], &[])), None).await.status, StatusCode::NOT_FOUND);
    assert!(world.ask("GET", "/api/meeting", Some(&token), None).await.text.contains(&id));

    record_ada(&world, &ADDRESSES).await;
    let url = done(&world, "POST", "/api/me/calendar", &token, json!({})).await["url"].as_str().unwrap().to_owned();
    assert!(world.ask("GET", &url[url.find("/api/").unwrap()..], None, None).await.text.contains("Seminar"));

    done(&world, "POST", &format!("{path}/end"), &world.token("host"), json!({})).await;
    assert_eq!(world.archive().await, 1);
    done(&world, "GET", &path, &token, json!({})).await;
}

#[tokio::test]
async fn a_user_with_the_most_addresses_skips_the_waiting_room_and_can_rejoin() {
    let world = application(Mapping::default());
    let many: Vec<String> = (0..9).map(|number| format!("{number:039}@example.org")).collect();
    let addresses: Vec<&str> = many.iter().map(String::as_str).chain(ADDRESSES).collect();
    let id = meeting_for_second_address(&world).await;
    let joined = join(&world, &id, &ada(&addresses, &[])).await;
    assert!(joined.status.is_success() && joined.json()["data"]["status"] != "waiting", "{}", joined.text);
    let again = join(&world, &id, &ada(&addresses, &[])).await;
    assert_eq!(again.json()["data"]["participant_id"], joined.json()["data"]["participant_id"]);
}

#[tokio::test]
async fn a_block_holds_for_the_user_and_for_the_link_to_their_second_address() {
    let world = application(Mapping::default());
    let token = ada(&ADDRESSES, &[]);
    record_ada(&world, &ADDRESSES).await;

    let id = meeting_for_second_address(&world).await;
    block(&world, &id, &join(&world, &id, &token).await).await;
    assert!(join_by_link(&world, &id).await.status.is_client_error());

    let id = meeting_for_second_address(&world).await;
    block(&world, &id, &join_by_link(&world, &id).await).await;
    assert_eq!(join(&world, &id, &token).await.code(), "ACCESS_DENIED");
}

#[tokio::test]
async fn export_disabling_and_erasure_include_a_second_address() {
    let world = application(Mapping::default());
    let admin = world.token_with("root", "campus_123", Some("admin"));
    record_ada(&world, &ADDRESSES).await;
    let id = meeting_for_second_address(&world).await;
    let export = world.ask("GET", "/api/people/ada/export", Some(&admin), None).await;
    assert!(export.text.contains(&format!(r#""other_emails":["{}"]"#, ADDRESSES[1])), "{}", export.text);

    done(&world, "POST", "/api/users/ada/disable", &admin, json!({})).await;
    assert!(join_by_link(&world, &id).await.status.is_client_error());
    done(&world, "POST", "/api/users/ada/enable", &admin, json!({})).await;
    assert!(join_by_link(&world, &id).await.status.is_success());

    done(&world, "DELETE", "/api/people/ada", &admin, json!({})).await;
    let state = world.directory.read_local();
    assert_eq!(state.meeting(id.parse().unwrap()).unwrap().invited, [""; 0]);
    assert_eq!(state.user_at(&"campus_123".parse().unwrap(), ADDRESSES[1]), None);
}

/// Ada also has Bob's main address, and shares the office's with Cyd.
const SHARING: [(&str, &[&str]); 3] = [
    ("ada", &["ada@example.org", "bob@example.org", "office@example.org"]),
    ("bob", &["bob@example.org"]),
    ("cyd", &["cyd@example.org", "office@example.org"]),
];

async fn users_who_share_addresses() -> World {
    let world = application(Mapping::default());
    for (id, addresses) in SHARING {
        world.meeting(&token_of(id, addresses, &[]), &json!({"meeting_name": "Notes"})).await;
    }
    world
}

#[tokio::test]
async fn erasing_an_address_erases_its_owner_and_not_those_who_share_it() {
    let world = users_who_share_addresses().await;
    let admin = world.token_with("root", "campus_123", Some("admin"));
    let erase = async |name: &str| {
        let answer = world.ask("DELETE", &format!("/api/people/mailto:{name}@example.org"), Some(&admin), None).await;
        let (state, tenant) = (world.directory.read_local(), "campus_123".parse().unwrap());
        let known = SHARING.into_iter().filter(|(id, _)| state.person(&tenant, &id.parse().unwrap()).is_some());
        (answer, known.map(|(id, _)| id).collect::<Vec<_>>())
    };
    assert_eq!(erase("office").await.1, ["ada", "bob", "cyd"]);
    assert_eq!(erase("bob").await.1, ["ada", "cyd"]);
    let (repeated, left) = erase("bob").await;
    assert_eq!((repeated.code().as_str(), left), ("VALIDATION_FAILED", vec!["ada", "cyd"]));
    let export = world.ask("GET", "/api/people/bob@example.org/export", Some(&admin), None).await;
    assert_eq!(export.code(), "VALIDATION_FAILED");
}

#[tokio::test]
async fn a_block_leaves_shared_addresses_invited_and_still_holds() {
    let world = users_who_share_addresses().await;
    let (host, token) = (world.token("host"), ada(SHARING[0].1, &[]));
    let id = world.meeting(&host, &json!({"meeting_name": "Seminar", "participants": SHARING[0].1})).await;
    done(&world, "POST", &format!("/api/meeting/{id}/start"), &host, json!({})).await;
    block(&world, &id, &join(&world, &id, &token).await).await;
    assert_eq!(world.directory.read_local().meeting(id.parse().unwrap()).unwrap().invited, SHARING[0].1[1..]);

    let office = json!({"participants": [{"email": "office@example.org"}], "send_invitation": false});
    done(&world, "POST", &format!("/api/meeting/{id}/participants"), &host, office).await;
    assert_eq!(join(&world, &id, &token).await.code(), "ACCESS_DENIED");
}

#[tokio::test]
async fn a_shared_secondary_address_opens_nothing() {
    let world = users_who_share_addresses().await;
    let host = world.token("host");
    let settings = json!({"meeting_name": "Seminar", "guests_allowed": false, "participants": SHARING[0].1[1..]});
    let path = format!("/api/meeting/{}", world.meeting(&host, &settings).await);
    for ((id, addresses), is_invited) in SHARING.into_iter().zip([false, true, false]) {
        let answer = world.ask("GET", &path, Some(&token_of(id, addresses, &[])), None).await;
        assert_eq!(answer.status.is_success(), is_invited, "{id}");
    }
}

#[tokio::test]
async fn nobody_takes_the_record_or_the_block_of_an_address_that_they_share() {
    let world = users_who_share_addresses().await;
    let host = world.token("host");
    let [ada, bob, _] = SHARING.map(|(id, addresses)| token_of(id, addresses, &[]));
    let id = world.meeting(&host, &json!({"meeting_name": "Seminar", "participants": [SHARING[0].1[0]]})).await;
    done(&world, "POST", &format!("/api/meeting/{id}/start"), &host, json!({})).await;
    let entered = json!({"participants": [{"email": "bob@example.org", "role": "co_host"}], "send_invitation": false});
    done(&world, "POST", &format!("/api/meeting/{id}/participants"), &host, entered).await;
    let joined = join(&world, &id, &ada).await;
    assert_eq!(joined.json()["data"]["role"], "attendee", "{}", joined.text);
    block(&world, &id, &joined).await;
    assert_eq!(join(&world, &id, &bob).await.json()["data"]["role"], "co_host");
}

#[tokio::test]
async fn a_user_whose_id_is_their_secondary_address_can_be_exported_and_erased() {
    let world = application(Mapping::default());
    world.meeting(&token_of(ADDRESSES[1], &ADDRESSES, &[]), &json!({"meeting_name": "Notes"})).await;
    let (admin, path) =
        (world.token_with("root", "campus_123", Some("admin")), format!("/api/people/{}", ADDRESSES[1]));
    assert!(world.ask("GET", &format!("{path}/export"), Some(&admin), None).await.text.contains("Notes"));
    assert!(world.ask("DELETE", &path, Some(&admin), None).await.status.is_success());
    assert!(
        world.directory.read_local().person(&"campus_123".parse().unwrap(), &ADDRESSES[1].parse().unwrap()).is_none()
    );
}

#[tokio::test]
async fn at_cluster_version_4_only_the_token_has_a_second_address() {
    let world = application(Mapping::default());
    // A cluster version never falls, so begin with an empty state.
    world.directory.restore(Arc::new(State::default()));
    world.register_node(NodeId::new(1), "127.0.0.1:4500", Node::version_of(env!("CARGO_PKG_VERSION"), FORMAT)).await;
    world.directory.propose(None, Command::SetClusterVersion { version: 4 }).await.unwrap();
    record_ada(&world, &ADDRESSES).await;
    assert!(stored(&world, "campus_123").addresses().eq([ADDRESSES[0]]));
    let id = meeting_for_second_address(&world).await;
    let token = ada(&ADDRESSES, &[]);
    done(&world, "GET", &format!("/api/meeting/{id}"), &token, json!({})).await;

    let invited = json!({"participants": ADDRESSES});
    done(&world, "PATCH", &format!("/api/meeting/{id}"), &world.token("host"), invited).await;
    block(&world, &id, &join(&world, &id, &token).await).await;
    assert_eq!(join(&world, &id, &token).await.code(), "ACCESS_DENIED");
}
