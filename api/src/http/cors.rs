//! Cross-origin requests (CORS).

use std::net::Ipv4Addr;

use axum::http::header::{AUTHORIZATION, CONTENT_TYPE, ETAG, IF_MATCH, IF_NONE_MATCH, RETRY_AFTER};
use axum::http::request::Parts;
use axum::http::{HeaderName, HeaderValue, Method};
use tower_http::cors::{AllowOrigin, CorsLayer};

use super::origin::{self, node_origins};
use super::{envelope, framing, revision};
use crate::app::App;
use crate::client_address::ClientAddress;

/// The fonts that the conversion of a document has replaced.
pub(crate) const REPLACED_FONTS: HeaderName = HeaderName::from_static("plenary-replaced-fonts");

/// Allows requests from the configured origins, the site and all nodes. Nodes are included because a page must reach
/// another node if its own fails. Cookies are not allowed: requests need an `Authorization` header.
pub(crate) fn cors(app: &App) -> CorsLayer {
    let app = app.clone();
    let site = app.settings.url.as_deref().and_then(origin::origin_of);
    let is_allowed = move |origin: &HeaderValue, _: &Parts| {
        let local = ClientAddress(Some(Ipv4Addr::LOCALHOST.into()));
        app.settings.origins.contains(origin)
            || app.settings.loopback_origins && origin.to_str().is_ok_and(framing::is_loopback)
            || site.as_ref().is_some_and(|site| site == origin)
            || node_origins(&app, local).iter().any(|node| node == origin)
    };
    CorsLayer::new()
        .allow_origin(AllowOrigin::predicate(is_allowed))
        .allow_methods([Method::GET, Method::POST, Method::PUT, Method::PATCH, Method::DELETE])
        .allow_headers([
            AUTHORIZATION,
            CONTENT_TYPE,
            IF_MATCH,
            IF_NONE_MATCH,
            envelope::IDEMPOTENCY_KEY,
            envelope::INVITATION,
            revision::CONSISTENCY,
            revision::AT_LEAST,
            envelope::REQUEST_ID,
        ])
        .expose_headers([
            ETAG,
            RETRY_AFTER,
            revision::REVISION,
            envelope::REQUEST_ID,
            envelope::RATE_LIMIT,
            envelope::RATE_LIMIT_POLICY,
            REPLACED_FONTS,
        ])
}
