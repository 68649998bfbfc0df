//! Applications that send more requests than a node can serve.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::convert::Infallible;
use std::sync::atomic::Ordering;
use std::task::{Context, Poll, Waker};

use aws_lc_rs::digest::SHA256;
use axum::body::{Body, Bytes, to_bytes};
use axum::http::Request;
use axum::response::Response;
use futures_util::future::{BoxFuture, FutureExt, join_all};
use futures_util::stream;
use plenary_directory::directory::Directory;
use serde_json::{Value, json};
use tokio::task::unconstrained;
use tokio::time::Instant;
use tower::ServiceExt;

use crate::bigbluebutton::platform::signed;
use crate::support::campus::{as_admin, text};
use crate::support::socket::LiveServer;
use crate::support::{World, request, unreliable};

type Pending = BoxFuture<'static, Response>;

/// Returns the response if there is one at once. No other task runs meanwhile, so nobody in the queue gets a turn.
fn start(world: &World, request: Request<Body>) -> Result<Response, Pending> {
    let mut response = unconstrained(world.router.clone().oneshot(request)).map(Result::unwrap).boxed();
    match response.poll_unpin(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(response) => Ok(response),
        Poll::Pending => Err(response),
    }
}

async fn platform_key(world: &World, application: &str) -> Value {
    let body = json!({"name": "Courses", "application": application, "platform": "bigbluebutton"});
    as_admin(world, "POST", "keys", body).await
}

fn call(key: &Value, name: &str, query: &str) -> Request<Body> {
    request("GET", &signed(&SHA256, &text(&key["key"]), name, query), None, None)
}

async fn body_of(response: Response) -> String {
    String::from_utf8(to_bytes(response.into_body(), usize::MAX).await.unwrap().into()).unwrap()
}

#[tokio::test]
async fn pollers_are_refused_while_others_pass_or_get_their_turn() {
    let open = LiveServer::new().await;
    let (world, (meeting, host)) = (&open.world, open.world.live().await);
    let (_bob, _) = open.joined(&meeting, "bob").await;
    let (moodle, canvas) = (platform_key(world, "moodle").await, platform_key(world, "canvas").await);
    let rest_key =
        text(&as_admin(world, "POST", "keys", json!({"name": "Portal", "application": "portal"})).await["key"]);
    let (chat, room_token) = (format!("/api/meeting/{meeting}/chat"), world.room_token(&meeting, "bob").await);

    // Requests whose body never arrives take all places.
    let stall = |_| {
        let body = Body::from_stream(stream::pending::<Result<Bytes, Infallible>>());
        start(world, request("POST", "/api/meeting", Some(&rest_key), None).map(|_| body)).unwrap_err()
    };
    let stalled: Vec<Pending> = (0..300).map(stall).collect();
    let mut polls = Vec::new();
    let mut poll_until_refused = |poll: &dyn Fn() -> Request<Body>| loop {
        match start(world, poll()) {
            Ok(refusal) => break refusal,
            Err(pending) => polls.push(pending),
        }
    };
    let refusals = [
        poll_until_refused(&|| call(&moodle, "getMeetings", "")),
        poll_until_refused(&|| request("GET", "/api/meeting", Some(&rest_key), None)),
    ];

    let (admin, bob) = (world.token_with("root", "default", Some("admin")), world.token("bob"));
    for (path, token) in [
        ("/readyz", None),
        ("/api/meeting/system/health", None),
        ("/api/nodes", Some(&*admin)),
        (&*chat, Some(&*room_token)),
        (&*chat, Some(&*bob)),
    ] {
        let status = start(world, request("GET", path, token, None)).ok().map(|response| response.status().as_u16());
        assert_eq!(status, Some(200), "{path}");
    }
    let others = [
        request("GET", &chat, Some(&host), None),
        call(&canvas, "create", "meetingID=maths"),
        call(&moodle, "create", "meetingID=maths"),
    ];
    let others = others.map(|request| start(world, request).unwrap_err());
    tokio::select! {
        responses = join_all(others) => assert!(responses.iter().all(|one| one.status() == 200), "{responses:?}"),
        _ = join_all(stalled) => panic!("the stalled requests have kept their places"),
    }
    for (refusal, code) in refusals.into_iter().zip(["<messageKey>NODE_FULL<", "\"code\":\"NODE_FULL\""]) {
        assert!(refusal.status() == 503 && refusal.headers().contains_key("retry-after"), "{refusal:?}");
        assert!(body_of(refusal).await.contains(code));
    }
}

#[tokio::test]
async fn wrong_checksums_share_their_quorum_reads() {
    let ((world, faults), began) = (unreliable::world(), Instant::now());
    let send = || world.send(call(&json!({"key": "wrong"}), "getMeetings", ""));
    for answer in join_all(std::iter::repeat_with(send).take(100)).await {
        assert!(answer.text.contains("checksumError"), "{}", answer.text);
    }
    let reads = faults.linearizable_reads.load(Ordering::Relaxed);
    assert!(u128::from(reads) <= 1 + began.elapsed().as_millis() / 100, "{reads} reads");
}

#[tokio::test]
async fn a_lagging_node_accepts_a_new_secret_and_refuses_a_revoked_one() {
    let (world, faults) = unreliable::world();
    let answer_from = async |old, key: &Value| {
        *faults.old.lock() = Some(old);
        world.send(call(key, "getMeetings", "")).await.text
    };
    let without_key = world.directory.read_local();
    let key = platform_key(&world, "moodle").await;
    assert!(answer_from(without_key, &key).await.contains("SUCCESS"));
    let with_key = world.directory.read_local();
    as_admin(&world, "DELETE", &format!("keys/{}", text(&key["id"])), Value::Null).await;
    assert!(answer_from(with_key, &key).await.contains("checksumError"));
}
