//! The web app manifest, with which browsers install the web client. There is no service worker: installation needs
//! none, and a cached client could outlive an upgrade.

use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE};
use axum::response::IntoResponse;
use serde_json::json;

use crate::app::App;
use crate::auth::DEFAULT_TENANT;

/// Browsers fetch a manifest without cookies, so it has the name of the default tenant. Its URLs are relative, so they
/// follow a path prefix.
pub(super) async fn manifest(app: App) -> impl IntoResponse {
    let state = app.directory().read_local();
    let branding = DEFAULT_TENANT.parse().ok().and_then(|tenant| state.branding(&tenant));
    // Browsers cache `assets` forever, so a changed icon needs a new name.
    let icon = |file: &str, size: &str, purpose: &str| json!({"src": format!("assets/icon-{file}.png"), "sizes": size, "type": "image/png", "purpose": purpose});
    let manifest = json!({
        "name": branding.and_then(|branding| branding.name.as_deref()).unwrap_or("Plenary"),
        "start_url": "./",
        "scope": "./",
        "display": "standalone",
        "icons": [icon("192", "192x192", "any"), icon("512", "512x512", "any"), icon("maskable", "512x512", "maskable")],
    });
    ([(CONTENT_TYPE, "application/manifest+json"), (CACHE_CONTROL, "no-cache")], manifest.to_string())
}
