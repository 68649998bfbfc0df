//! A site with a path prefix, such as `https://example.org/video`. Some proxies strip the prefix, others forward it.

use axum::http::StatusCode;
use plenary_api::settings::Settings;
use serde_json::json;

use crate::support::{World, offer, request};

fn world() -> World {
    World::with(Settings { url: Some("https://example.org/video/".to_owned()), ..World::new().settings })
}

#[tokio::test]
async fn pages_and_their_files_are_below_the_path_of_the_site() {
    let world = world();
    for page in ["/m/meeting_1", "/video/m/meeting_1", "/video", "/video/", "/video?x=1", "/video/docs", "/login"] {
        let answer = world.ask("GET", page, None, None).await;
        assert_eq!(answer.status, StatusCode::OK, "{page}: {}", answer.text);
        let links = answer.text.split("=\"/").skip(1).map(|link| format!("/{}", link.split('"').next().unwrap()));
        let links: Vec<String> = links.collect();
        assert!(links.len() >= 3, "{page}: {links:?}");
        for link in links {
            let below = link.strip_prefix("/video").unwrap_or_else(|| panic!("{page}: {link}"));
            for path in [below, &*link] {
                let file = world.respond(request("GET", path, None, None)).await;
                assert_eq!(file.status(), StatusCode::OK, "{page}: {path}");
            }
        }
    }
    let mut again = request("GET", "/login", None, None);
    let tag = world.ask("GET", "/login", None, None).await.headers["etag"].to_str().unwrap().replace('"', "");
    again.headers_mut().insert("if-none-match", format!("W/\"{tag}-gzip\"").parse().unwrap());
    assert_eq!(world.send(again).await.status, StatusCode::NOT_MODIFIED);
    for path in ["/videos", "/video/none", "/none"] {
        assert_eq!(world.ask("GET", path, None, None).await.code(), "NOT_FOUND", "{path}");
    }
}

#[tokio::test]
async fn clients_are_sent_to_urls_below_the_path_of_the_site() {
    let world = world();
    let (meeting, host) = world.live().await;
    let description = world.ask("GET", "/video/openapi.json", None, None).await.json();
    assert_eq!(description["servers"], json!([{"url": "/video"}]));
    let path = format!("/video/whip/{meeting}");
    let answer = world.ask_as("POST", &path, Some(&host), "application/sdp", offer("/whip/")).await;
    assert_eq!(answer.status, StatusCode::CREATED, "{}", answer.text);
    let session = answer.headers["location"].to_str().unwrap();
    assert!(session.starts_with(&format!("{path}/")), "{session}");
    assert_eq!(world.ask("DELETE", session, Some(&host), None).await.status, StatusCode::OK);
    let mut sign_out = request("POST", "/api/auth/logout", None, None);
    sign_out.headers_mut().insert("sec-fetch-site", "same-origin".parse().unwrap());
    let cookie = world.send(sign_out).await.headers["set-cookie"].to_str().unwrap().to_owned();
    assert!(cookie.contains("Path=/video/api;"), "{cookie}");
}
