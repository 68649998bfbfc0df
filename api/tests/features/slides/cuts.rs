//! A slide that is cut out of a recording leaves the recap too.

use plenary_directory::directory::Directory;
use plenary_directory::state::Command;
use serde_json::{Value, json};

use super::{Deck, meeting};
use crate::support::World;
use crate::support::campus::{succeed, text};
use crate::support::recorder::{Recorder, join_parts};
use crate::support::socket::LiveServer;

#[tokio::test]
async fn a_slide_is_private_while_all_its_showings_are_cut() {
    let open = LiveServer::new().await;
    let (world, meeting) = (&open.world, meeting(&open.world).await);
    let (host, ada) = (world.token("host"), world.token("ada"));
    let ask = async |method: &str, path: &str, body: Value| {
        succeed(world, method, &format!("meeting/{meeting}/{path}"), Some(&host), body).await
    };
    let ((_host, joined), _ada) = (open.joined(&meeting, "host").await, open.joined(&meeting, "ada").await);
    let deck = Deck::new(world, &meeting, "host", 4).await;
    ask("POST", "recordings/consent", json!({"consent": true})).await;
    let id = text(&ask("POST", "recordings/start", json!({})).await["id"]);
    // Each showing lasts six seconds.
    let turn = async |step: u32| deck.show("host", [1, 2, 3, 2, 4][step as usize]).await;
    Recorder::assigned(world, &meeting, &id).await.finish_in_steps(&text(&joined["participant"]), 5, turn).await;
    let path = format!("recordings/{id}");
    let cuts = |start: u64, end: u64| json!({"cuts": [{"start_ms": start * 1_000, "end_ms": end * 1_000}]});
    let after = async |change: Value| {
        ask("PATCH", &path, change).await;
        deck.readable(&ada).await
    };
    assert_eq!(after(cuts(13, 18)).await, [1, 2, 3, 4], "a second of page 3 is left");
    assert_eq!(after(cuts(5, 19)).await, [1, 2, 4], "page 2 is shown again later");
    assert_eq!(after(cuts(6, 30)).await, [1, 4], "page 4 is still on the stage");
    assert_eq!(deck.readable(&host).await, [1, 2, 3, 4]);

    let stopped = world.services.clock.now();
    while world.services.clock.now() <= stopped {
        tokio::task::yield_now().await;
    }
    deck.show("host", 2).await;
    assert_eq!(deck.readable(&ada).await, [1, 2]);
    ask("POST", "end", json!({})).await;
    join_parts(world).await;
    assert_eq!(world.archive().await, 1);
    assert_eq!(after(cuts(6, 24)).await, [1, 2, 4], "page 2 was shown after the recording");

    ask("POST", &format!("{path}/purge"), cuts(6, 24)).await;
    Recorder::assigned(world, &meeting, &id).await.finish_again().await;
    assert_eq!(after(json!({"cuts": []})).await, [1, 2, 4]);
    ask("DELETE", &path, Value::Null).await;
    assert_eq!(deck.readable(&ada).await, [1, 2, 4]);
}

#[tokio::test]
async fn the_upgrade_applies_earlier_cuts_to_their_slides() {
    let open = LiveServer::with(World::at_cluster_version(6).await).await;
    let (world, meeting) = (&open.world, meeting(&open.world).await);
    let (host, ada) = (world.token("host"), world.token("ada"));
    let ask = async |method: &str, path: &str, body: Value| {
        succeed(world, method, &format!("meeting/{meeting}/{path}"), Some(&host), body).await
    };
    let ((_host, joined), _ada) = (open.joined(&meeting, "host").await, open.joined(&meeting, "ada").await);
    let deck = Deck::new(world, &meeting, "host", 3).await;
    ask("POST", "recordings/consent", json!({"consent": true})).await;
    let id = text(&ask("POST", "recordings/start", json!({})).await["id"]);
    let turn = async |step: u32| deck.show("host", [1, 2, 3][step as usize]).await;
    Recorder::assigned(world, &meeting, &id).await.finish_in_steps(&text(&joined["participant"]), 3, turn).await;
    ask("PATCH", &format!("recordings/{id}"), json!({"cuts": [{"start_ms": 5_000, "end_ms": 13_000}]})).await;
    ask("POST", "end", json!({})).await;
    join_parts(world).await;
    assert_eq!(world.archive().await, 1);
    assert_eq!(deck.readable(&ada).await, [1, 2, 3]);

    world.directory.propose(None, Command::SetClusterVersion { version: 7 }).await.unwrap();
    open.until(|state| state.all_recordings().all(|one| !one.has_uncut_slides())).await;
    assert_eq!(deck.readable(&ada).await, [1, 3]);
    assert_eq!(deck.readable(&host).await, [1, 2, 3]);
}
