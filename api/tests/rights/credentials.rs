//! The claims of tokens and links are a promise: during an upgrade, each version reads those of the other.

use std::collections::BTreeSet;

use jsonwebtoken::{EncodingKey, Header, dangerous, encode};
use plenary_api::auth::Ticket;
use plenary_api::auth::credential::{Form, Kind};
use serde_json::{Value, json};

use super::scene::Scene;
use crate::support::{SECRET, World};

#[test]
fn the_audiences_and_purposes_of_released_versions_stay() {
    let names = Kind::ALL.iter().filter_map(|kind| match kind.declaration().form {
        Form::Signed(name) | Form::Lasting(name) | Form::Derived(name) => Some(name),
        Form::Stored | Form::Foreign => None,
    });
    let names: BTreeSet<&str> = names.collect();
    for audience in "user room invited sign-in reset resume file recording rejoin join-link playback".split(' ') {
        assert!(names.contains(&*format!("plenary-{audience}")), "{audience}");
    }
    for name in ["urn:plenary:development", "plenary TURN passwords", "plenary account invitations"] {
        assert!(names.contains(name), "{name}");
    }
}

#[tokio::test]
async fn a_ticket_has_the_claims_of_released_versions() {
    let world = World::new();
    let scene = Scene::new(&world).await;
    let (grant, now) = (world.tokens.verify_room(scene.room_token("attendee")).unwrap(), world.services.clock.now());
    let claims = json!({
        "meeting": grant.meeting, "room": grant.room, "participant": grant.participant, "role": grant.role,
        "name": "Ada", "audience": false, "guest": false, "inside": true, "renewal": {"until": 9, "removals": 1},
        "aud": "plenary-resume", "exp": now.millis() / 1000 + 600,
        "session": plenary_directory::model::SessionId::from_uuid(uuid::Uuid::now_v7()), "node": 3, "node_epoch": 4,
    });
    let released = encode(&Header::default(), &claims, &EncodingKey::from_secret(SECRET).unwrap()).unwrap();
    let ticket: Ticket = world.tokens.verify_ticket(&released).unwrap();
    let issued = world.tokens.issue_ticket(&ticket, now).unwrap();
    assert_eq!(dangerous::insecure_decode::<Value>(&issued).unwrap().claims, claims);
}
