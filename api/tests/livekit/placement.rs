//! Which node serves LiveKit's clients.

use futures_util::future::join_all;
use plenary_api::balance::PlacementPolicy;
use serde_json::json;

use super::{Application, connect};
use crate::placement::{cluster, sessions};

#[tokio::test]
async fn clients_that_open_a_room_at_different_nodes_share_one() {
    let [a, b, c, _] = &cluster(PlacementPolicy::Room).await;
    let application = Application::of(a, "campus_123").await;
    let join = async |(node, identity)| {
        let mut client = connect(node, "/rtc/v1", &application.token(identity, "lobby", &json!({}))).await.unwrap();
        client.joined().await;
        client
    };
    let _clients = join_all([(a, "ada"), (b, "bob"), (c, "cyd")].map(join)).await;
    assert_eq!([a, b, c].into_iter().filter(|node| sessions(node) > 0).count(), 1);
}
