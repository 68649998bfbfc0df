//! Input that is cheap to send must be cheap to handle. `tests/bench/sizes.py` tries every field on a real node.

use axum::body::{Body, Bytes};
use axum::http::StatusCode;
use futures_util::stream::FuturesUnordered;
use futures_util::{StreamExt, stream};
use serde_json::{Map, Value, json};

use crate::ALLOCATOR;
use crate::support::{World, request};

#[tokio::test]
async fn large_requests_allocate_little_and_get_short_responses() {
    let world = World::new();
    let admin = world.token_with("root", "campus_123", Some("admin"));
    let invite = |people: String| json!({"meeting_name": "M", "participants": people}).to_string();
    let unknown: Map<String, Value> = (0..20_000).map(|n| (format!("unknown_{n}"), json!(""))).collect();
    let (plain, form) = ("application/json", "application/x-www-form-urlencoded");
    let wide_rows = format!("{}\n", "a,".repeat(400)).repeat(1000);
    // The first request fills caches.
    world.ask("POST", "/api/meeting", Some(&admin), None).await;
    for (path, kind, body, words) in [
        ("auth/reset/request", plain, json!({"email": "a,".repeat(100_000)}).to_string(), "not a single valid address"),
        ("meeting", plain, invite("a,".repeat(100_000) + "@"), "not a valid address"),
        ("meeting", plain, invite((0..20_000).map(|n| n.to_string() + "@b,").collect()), "too many addresses"),
        ("meeting", plain, json!({"locked": "ﷺ".repeat(100_000)}).to_string(), "true or false"),
        ("meeting", plain, json!({"a": vec![json!({"": 0}); 30_000]}).to_string(), "20000 objects"),
        ("meeting", plain, json!({"a": vec![0; 150_000]}).to_string(), "150000 values"),
        ("meeting", plain, json!(unknown).to_string(), "1000 fields"),
        ("meeting", form, "a&".repeat(100_000), "5000 parameters"),
        ("auth/invitations/import", "text/csv", wide_rows, "no email addresses"),
    ] {
        let (size, before) = (body.len(), ALLOCATOR.total_allocated());
        let answer = world.ask_as("POST", &format!("/api/{path}"), Some(&admin), kind, body).await;
        let allocated = ALLOCATOR.total_allocated() - before;
        assert_eq!(answer.status, StatusCode::BAD_REQUEST, "{words}");
        assert!(answer.text.contains(words) && answer.text.len() < 10_000, "{words}: {}", answer.text);
        assert!(allocated < 20 * size, "{words}: {allocated} bytes for {size}");
    }
    let answer = world.ask("PATCH", "/api/me", Some(&admin), Some(&unknown.into())).await;
    assert_eq!(answer.json()["warnings"].as_array().map(Vec::len), Some(100), "{}", answer.text);
}

#[tokio::test]
async fn moved_occurrences_do_not_multiply_a_long_description() {
    let world = World::new();
    let (host, description) = (world.token("host"), "語".repeat(4000));
    let at = |day: i64, hour: i64| 4_102_444_800 + (24 * day + hour) * 3600;
    let moved = (0..366).map(|day| json!({"original_start_time": at(day, 9), "start_time": at(day, 10)}));
    let series = json!({
        "meeting_name": "M",
        "meeting_description": description,
        "meeting_start_time": at(0, 9),
        "recurrence": {"rrule": "FREQ=DAILY", "timezone": "UTC", "moved": Vec::from_iter(moved)},
    });
    let path = format!("/api/meeting/{}/calendar", world.meeting(&host, &series).await);
    let file = world.ask("GET", &path, Some(&host), None).await.text.replace("\r\n ", "");
    assert!(file.len() < 500_000 && file.contains(&description), "{} bytes", file.len());
    assert_eq!(file.matches("Join: ").count(), 367);
}

#[tokio::test]
async fn large_bodies_share_a_budget_that_small_ones_do_not_need() {
    let (world, spaces) = (World::new(), Bytes::from(vec![b' '; 500_000]));
    let (mut unfinished, path) = (FuturesUnordered::new(), "/api/auth/login");
    let refusal = loop {
        // A request's body is read once it has had its turn in the queue.
        let ((unread, read), chunk) = (tokio::sync::oneshot::channel::<()>(), spaces.clone());
        let first = stream::once(async move {
            drop(unread);
            std::io::Result::Ok(chunk)
        });
        let chunks = first.chain(stream::pending());
        unfinished.push(world.send(request("POST", path, None, None).map(|_| Body::from_stream(chunks))));
        tokio::select! {
            biased;
            Some(refusal) = tokio::task::unconstrained(unfinished.next()) => break refusal,
            _ = read => {}
        }
        assert!(unfinished.len() * spaces.len() <= 64 << 20);
    };
    assert!(refusal.text.contains("NODE_FULL") && refusal.headers.contains_key("retry-after"), "{refusal:?}");
    // 14 kB of text become more than a megabyte.
    let (small, expanding) = (json!({}), json!({"a": vec![json!({"": 0}); 2_000]}));
    let status = async |body: &Value| world.ask("POST", path, None, Some(body)).await.status.as_u16();
    assert_eq!([status(&small).await, status(&expanding).await], [400, 503]);
    drop(unfinished);
    assert_eq!(status(&expanding).await, 400);
}
