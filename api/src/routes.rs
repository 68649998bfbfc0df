//! Assembles the endpoints of all features, the probes and the OpenAPI document into one router.

use axum::extract::{DefaultBodyLimit, Request};
use axum::http::{Method, Uri};
use axum::middleware::{Next, from_fn, from_fn_with_state};
use axum::routing::{any, get};
use axum::{Json, Router};

use crate::app::App;
use crate::client_address::ClientAddress;
use crate::features::accounts::guest;
use crate::features::nodes::probes;
use crate::features::profiles::saml;
use crate::http::cors::cors;
use crate::http::measure::measure;
use crate::http::problem::{Code, Problem};
use crate::http::{assets, body, endpoint, envelope, queueing};
use crate::{features, openapi};

/// The routes for health checks.
#[expect(clippy::disallowed_methods, reason = "public: they have no data of meetings or people")]
pub(crate) fn probe_routes() -> Router<App> {
    Router::new().route("/livez", get(probes::live)).route("/readyz", get(probes::ready))
}

/// The routes under `/api` and `/saml`, and the probes.
#[expect(clippy::disallowed_methods, reason = "public: they have no data of meetings or people")]
pub(crate) fn routes(app: &App) -> Router<App> {
    let probes = probe_routes().route("/openapi.json", get(openapi::read));
    let probes = probes.route("/signalling.json", get(async || Json(plenary_protocol::request_schema())));
    let mut endpoints = endpoint::serve(features::endpoints(app.settings.guest_tokens));
    if !app.settings.guest_tokens {
        endpoints = endpoints.route(guest::PATH, any(async || guest::disabled()));
    }
    let in_turn = from_fn_with_state(app.clone(), queueing::in_turn);
    // Each call of `layer` adds a service that clones all inner ones for every request, so there is only one call.
    endpoints
        .layer((DefaultBodyLimit::max(body::MAX_BODY_BYTES), cors(app), in_turn))
        .merge(probes)
        .merge(saml::routes())
}

/// The route of the metrics on the port of the API. It has no authentication, so it is only for direct requests from a
/// private network, and neither the TLS port nor signalling serves it.
pub(crate) fn private_metrics() -> Router<App> {
    metrics().route_layer(from_fn(async |request: Request, next: Next| {
        if !request.extensions().get::<ClientAddress>().copied().unwrap_or_default().is_private_peer(request.headers())
        {
            let message = "this port has no metrics for a proxy or a public address: use that of `http.metrics_listen`";
            return Err(Problem::new(Code::NotFound, message));
        }
        Ok(next.run(request).await)
    }))
}

/// The route of the metrics on the port that the operator has opened for them.
#[expect(clippy::disallowed_methods, reason = "public: they have no data of meetings or people")]
pub(crate) fn metrics() -> Router<App> {
    Router::new().route("/metrics", get(probes::metrics))
}

/// Adds the request id, the security headers, metrics, and JSON errors for unknown routes.
pub(crate) fn finish(router: Router<App>, app: App) -> Router {
    router
        .fallback(async |method: Method, uri: Uri| {
            let page = if method.is_safe() { assets::redirect(&uri) } else { None };
            page.ok_or_else(|| envelope::route_not_found(&uri))
        })
        .method_not_allowed_fallback(async |request: Request| envelope::method_not_allowed(&request))
        .layer(from_fn_with_state(app.clone(), |app: App, request: Request, next: Next| {
            measure(request, |request| envelope::finish_response(app, request, next))
        }))
        .with_state(app)
}
