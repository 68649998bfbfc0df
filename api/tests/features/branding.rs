//! The branding of tenants.

use axum::http::StatusCode;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use plenary_directory::directory::Directory as _;
use plenary_directory::record::encode_value;
use plenary_directory::state::LOGO_BYTES_MAX;
use serde_json::{Value, json};

use crate::support::{Answer, World};

async fn change(world: &World, body: Value) -> Answer {
    let admin = world.token_with("root", "campus_123", Some("admin"));
    world.ask("PATCH", "/api/branding", Some(&admin), Some(&body)).await
}

fn png(size: usize) -> String {
    let mut bytes = b"\x89PNG\r\n\x1a\n".to_vec();
    bytes.resize(size, 0);
    BASE64_STANDARD.encode(bytes)
}

#[tokio::test]
async fn pages_get_the_branding_of_the_meeting_or_of_the_user_or_the_default() {
    let world = World::new();
    let links = json!([{"label": "Privacy", "url": "https://north.example/privacy"}]);
    change(&world, json!({"name": "North", "colour": "rgb(255 0 0)", "links": links})).await;
    let north = json!({"name": "North", "colour": "#ff0000", "logo_url": null, "links": links});
    let plain = json!({"name": null, "colour": null, "logo_url": null, "links": []});
    let (own, other) = (world.token("ada"), world.token_of("eve", "elsewhere"));
    let of_meeting = format!("?meeting_id={}", world.meeting(&own, &json!({"meeting_name": "M"})).await);
    for (query, token, expected) in [
        ("", None, &plain),
        ("", Some(&*other), &plain),
        ("", Some(&*own), &north),
        (&*of_meeting, Some(&*other), &north),
        ("?campus_id=campus_123", None, &north),
    ] {
        assert_eq!(&world.ask("GET", &format!("/api/branding{query}"), token, None).await.json()["data"], expected);
    }
    let changed = change(&world, json!({"colour": null, "links": []})).await.json();
    assert_eq!(changed["data"], json!({"name": "North", "colour": null, "logo_url": null, "links": []}));
}

#[tokio::test]
async fn the_installed_app_has_the_name_of_the_default_tenant_and_its_icons_exist() {
    let world = World::new();
    let admin = world.token_with("root", "default", Some("admin"));
    world.ask("PATCH", "/api/branding", Some(&admin), Some(&json!({"name": "North"}))).await;
    let manifest = world.ask("GET", "/manifest.webmanifest", None, None).await.json();
    assert_eq!((&manifest["name"], &manifest["start_url"]), (&json!("North"), &json!("./")));
    for icon in [0, 1, 2].map(|place| &manifest["icons"][place]["src"]) {
        let path = format!("/{}", icon.as_str().unwrap_or_default());
        let response = world.respond(crate::support::request("GET", &path, None, None)).await;
        assert_eq!(response.headers()["content-type"], "image/png", "{path}");
    }
}

#[tokio::test]
async fn a_logo_is_served_so_that_its_scripts_never_run() {
    let world = World::new();
    let svg = "\u{feff}<?xml version=\"1.0\"?>\n<!-- Generator -->\n<!DOCTYPE svg [<!ENTITY a \"b\">]>\n\
        <svg xmlns=\"http://www.w3.org/2000/svg\"><script>alert(1)</script></svg>";
    let changed =
        change(&world, json!({"logo": format!("data:text/html;base64,{}", BASE64_STANDARD.encode(svg))})).await;
    let logo = world.ask("GET", changed.json()["data"]["logo_url"].as_str().expect("a URL"), None, None).await;
    assert_eq!(logo.text, svg);
    let header = |name| logo.headers[name].to_str().expect("a text");
    assert_eq!(
        ["content-type", "content-disposition", "x-content-type-options"].map(header),
        ["image/svg+xml", "attachment", "nosniff"]
    );
    assert!(header("content-security-policy").ends_with("sandbox") && header("cache-control").contains("immutable"));
}

#[tokio::test]
async fn a_logo_may_be_an_svg_file_in_utf_16() {
    let world = World::new();
    for (root, status) in [("svg", StatusCode::OK), ("html", StatusCode::BAD_REQUEST)] {
        let text = format!("\u{feff}<?xml version=\"1.0\" encoding=\"UTF-16\"?>\r\n<{root}/>");
        let file: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        assert_eq!(change(&world, json!({"logo": BASE64_STANDARD.encode(file)})).await.status, status);
    }
}

#[tokio::test]
async fn a_logo_may_be_an_svg_file_in_latin_1() {
    let file = b"<?xml version=\"1.0\" encoding=\"iso-8859-1\"?><!-- Universit\xe4t --><svg id=\"Fl\xe4che\"/>";
    assert_eq!(change(&World::new(), json!({"logo": BASE64_STANDARD.encode(file)})).await.status, StatusCode::OK);
}

#[tokio::test]
async fn unsafe_or_oversized_values_are_refused_and_the_largest_branding_fits_into_the_store() {
    let world = World::new();
    for (body, path) in [
        (json!({"links": [{"label": "Terms", "url": " JavaScript:alert(1)"}]}), "links.0.url"),
        (json!({"links": [{"url": "https://north.example"}]}), "links.0.label"),
        (json!({"colour": "red; background: url(x)"}), "colour"),
        (json!({"logo": BASE64_STANDARD.encode("<html><svg/></html>")}), "logo"),
        (json!({"logo": "https://north.example/logo.png"}), "logo"),
        (json!({"logo": png(LOGO_BYTES_MAX + 1)}), "logo"),
    ] {
        assert_eq!(change(&world, body).await.paths(), [path]);
    }
    let long = format!("https://a.example/{}", "ü".repeat(200));
    for (url, cause) in
        [("north.example", "must begin with"), ("https://a b", "not a valid URL"), (&*long, "more than")]
    {
        let refused = change(&world, json!({"links": [{"label": "Terms", "url": url}]})).await;
        assert!(refused.text.contains(cause), "{}", refused.text);
    }
    let link = json!({"label": "𝄞".repeat(40), "url": format!("https://a.example/{}", "a".repeat(482))});
    let largest = json!({"name": "𝄞".repeat(60), "logo": png(LOGO_BYTES_MAX), "links": vec![link; 5]});
    assert_eq!(change(&world, largest).await.status, StatusCode::OK);
    let state = world.directory.read_local();
    encode_value(state.branding(&"campus_123".parse().expect("a tenant")).expect("stored")).expect("it fits");
}
