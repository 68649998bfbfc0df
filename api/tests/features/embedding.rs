//! Which pages can be framed, and by whom.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

use serde_json::{Value, json};

use crate::support::{Answer, World, request};

const APP: &str = "https://app.example.org";

async fn allow(world: &World, tenant: &str, origins: Value) -> Answer {
    let admin = world.token_with("root", tenant, Some("admin"));
    world.ask("PUT", "/api/embedding", Some(&admin), Some(&json!({"origins": origins}))).await
}

async fn ancestors(world: &World, path: &str) -> String {
    let headers = world.ask("GET", path, None, None).await.headers;
    let (_, ancestors) = headers["content-security-policy"].to_str().unwrap().split_once("frame-ancestors ").unwrap();
    assert_eq!(headers.contains_key("x-frame-options"), ancestors == "'none'", "{path}");
    ancestors.to_owned()
}

async fn is_allowed(world: &World, meeting: &str, origin: &str) -> bool {
    let mut request = request("GET", &format!("/api/meeting/{meeting}/embedding"), None, None);
    request.headers_mut().insert("origin", origin.parse().unwrap());
    let answer = world.send(request).await;
    assert_eq!(answer.headers.get_all("access-control-allow-origin").iter().count(), 1);
    answer.json()["data"]["allowed"].as_bool().unwrap()
}

#[tokio::test]
async fn only_a_call_can_be_framed_and_only_by_its_tenants_origins() {
    let mut settings = World::new().settings;
    settings.origins = vec![APP.parse().unwrap()];
    let world = World::with(settings);
    let meeting = world.meeting(&world.token("host"), &json!({"meeting_name": "Class"})).await;
    let call = format!("/m/{meeting}");
    assert_eq!(allow(&world, "another", json!([APP])).await.status, 200);
    assert_eq!(ancestors(&world, &call).await, "'none'");
    assert!(!is_allowed(&world, &meeting, APP).await);

    allow(&world, "campus_123", json!([APP])).await;
    assert_eq!(ancestors(&world, &call).await, APP);
    assert!(is_allowed(&world, &meeting, APP).await && !is_allowed(&world, &meeting, "http://localhost:3000").await);
    for page in ["/", "/admin", "/admin/keys", "/account", "/login", &format!("{call}/edit"), &format!("{call}/recap")]
    {
        assert_eq!(ancestors(&world, page).await, "'none'", "{page}");
    }
    allow(&world, "campus_123", json!([])).await;
    assert_eq!(ancestors(&world, &call).await, "'none'");
}

#[tokio::test]
async fn origins_are_taken_as_people_paste_them_and_cannot_change_the_policy() {
    let world = World::new();
    let pasted = json!([
        " App.Example.org ",
        "https://app.example.org:443/course?id=1",
        "http://localhost:3000/",
        "bücher.example"
    ]);
    let expected = json!(["http://localhost:3000", APP, "https://xn--bcher-kva.example"]);
    assert_eq!(allow(&world, "campus_123", pasted).await.json()["data"]["origins"], expected);
    for wrong in ["*", "https://*.example.org", "https://a;script-src", "http://app.example.org", "file:///page", "a b"]
    {
        assert_eq!(allow(&world, "campus_123", json!([wrong])).await.paths(), ["origins.0"], "{wrong}");
    }
}
