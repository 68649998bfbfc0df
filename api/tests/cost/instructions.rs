//! The workloads in which `scripts/count` counts the instructions of a new meeting and of a join.
//!
//! Everything runs on one thread, and each step waits for its last effect, so that batching does not depend on timing.

use axum::body::{Body, to_bytes};
use axum::http::Request;
use plenary_api::settings::{Limits, Settings};
use serde_json::{Value, json};
use tokio::runtime::{Builder, Runtime};
use tower::ServiceExt;

use crate::support::socket::{Client, LiveServer};
use crate::support::{World, request};

/// The number of meetings or joins that are counted. `scripts/count` divides by it.
const COUNTED: usize = 100;

const ROOM_SIZE: usize = 4;

/// `scripts/count` counts from the start to the end of this function.
#[inline(never)]
fn counted(work: impl FnOnce()) {
    work();
}

/// Under valgrind, the joins can outlast the server's idle timeout. `scripts/count` leaves this function out, by its name.
#[inline(never)]
fn keep_clients_alive(runtime: &Runtime, clients: &mut [Client]) {
    for client in clients {
        runtime.block_on(client.ask(json!({"type": "ping"})));
    }
}

fn start() -> (Runtime, LiveServer) {
    let runtime = Builder::new_current_thread().enable_all().build().expect("a runtime");
    let server = runtime.block_on(async {
        let world = World::new();
        super::create_with_people(&world, super::UNCHECKED).await;
        // Requests are counted towards their limits, but never reach them.
        let limits = Limits { requests: u32::MAX, meetings: u32::MAX, joins: u32::MAX, ..Limits::NONE };
        LiveServer::with(World { settings: Settings { limits, ..world.settings.clone() }, ..world }).await
    });
    (runtime, server)
}

/// Returns the body of a successful response. Unlike [`World::send`], it does not validate it, which would be counted.
async fn send(world: &World, request: Request<Body>) -> Body {
    let response = world.router.clone().oneshot(request).await.expect("the router answers");
    assert!(response.status().is_success(), "{response:?}");
    response.into_body()
}

#[test]
fn meeting() {
    let (runtime, server) = start();
    let body = json!({
        "meeting_name": "Planning of the third quarter",
        "meeting_description": "Bring figures and the list of open points.",
        "participants": ["bob@example.org", "carol@example.org", "dave@example.org"],
        "meeting_type": "instant",
        "max_participants": 50,
    });
    let token = server.world.token("host");
    let new = || request("POST", "/api/meeting", Some(&token), Some(body.to_string()));
    // The first request fills caches.
    drop(runtime.block_on(send(&server.world, new())));
    let requests: Vec<_> = std::iter::repeat_with(new).take(COUNTED).collect();
    let work = async {
        for request in requests {
            drop(send(&server.world, request).await);
        }
    };
    counted(|| runtime.block_on(work));
}

#[test]
fn join() {
    let (runtime, server) = start();
    let users: Vec<String> = (0..COUNTED).map(|number| format!("user_{number:03}")).collect();
    let rooms = users.chunks(ROOM_SIZE).map(|users| {
        let tokens: Vec<String> = users.iter().map(|user| server.world.token(user)).collect();
        let body = json!({"meeting_name": "Standup", "participants": users}).to_string();
        let created = send(&server.world, request("POST", "/api/meeting", Some(&tokens[0]), Some(body)));
        (runtime.block_on(async { field(created.await, "id").await }), tokens, Vec::new())
    });
    let mut rooms: Vec<_> = rooms.collect();
    let mut connected = Vec::with_capacity(COUNTED);
    counted(|| {
        for some_rooms in rooms.chunks_mut(5) {
            keep_clients_alive(&runtime, &mut connected);
            for (meeting, tokens, clients) in some_rooms {
                for token in tokens {
                    runtime.block_on(join_and_publish(&server, meeting, token, clients));
                }
                connected.append(clients);
            }
        }
    });
}

/// `scripts/count` leaves this function out, by its name.
async fn field(body: Body, name: &str) -> String {
    let response: Value = serde_json::from_slice(&to_bytes(body, usize::MAX).await.expect("a body")).expect("JSON");
    response["data"][name].as_str().expect("a text").to_owned()
}

async fn join_and_publish(server: &LiveServer, meeting: &str, token: &str, others: &mut Vec<Client>) {
    let joined = send(&server.world, request("POST", &format!("/api/meeting/{meeting}/join"), Some(token), None)).await;
    let token = field(joined, "access_token").await;
    let mut client = server.connect().await;
    let joined = client.ask(json!({"type": "join", "token": token, "meeting": meeting})).await;
    assert_eq!(joined["type"], "joined", "{joined}");
    for other in &mut *others {
        other.push("roster").await;
    }
    client.send(json!({"type": "publish", "tracks": [{"source": "microphone"}, {"source": "camera"}]})).await;
    others.push(client);
    let has_tracks = |change: &Value| change["member"]["tracks"][1].is_object();
    for client in others {
        client.until("the tracks", |frame| frame["changes"].as_array().into_iter().flatten().any(has_tracks)).await;
    }
}
