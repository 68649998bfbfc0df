//! The URL `SITE/node/ID`, through which a client reaches a specific node when all nodes share one name.
//!
//! ```text
//! client ── /node/3/ws ─► entry node ── stream between nodes ─► node 3
//!    └───────────────────────── media ──────────────────────────►┘
//! ```
//!
//! Clients get this URL when they are sent to a specific node, and for their meeting's standby. When the entry node
//! stops, it has the other node ask the client to reconnect. When it fails, the session lingers (`forward/linger.rs`).

use std::sync::Arc;

use axum::body::Body;
use axum::extract::Request;
use axum::http::{HeaderName, Method, StatusCode, Uri};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{any, delete};
use axum::{Extension, Router};
use hyper::upgrade::OnUpgrade;
use plenary_directory::model::{NodeId, NodeStatus};
use tower::ServiceExt;
use uuid::Uuid;

use super::forward::{forward, forward_until, remove_proxy_headers};
use crate::app::App;
use crate::balance::clients::Order;
use crate::client_address::ClientAddress;
use crate::http::cors::cors;
use crate::http::envelope::route_not_found;
use crate::http::problem::{Code, Problem};
use crate::limits::concurrency::ConcurrencyLimit;
use crate::signalling::{ForwardedId, NODE_URLS_SINCE, refusal};

/// The first segments of the paths that are forwarded. They open sessions; any node can serve all other requests.
const FORWARDED_PATHS: [&str; 3] = ["ws", "whip", "whep"];

/// How many forwarded requests of one address may wait for their response. Each holds one of the streams between two
/// nodes before the other node has authenticated it.
const MAX_WAITING_PER_ADDRESS: u32 = 1_000;

/// The header in which the entry node sends the [`ForwardedId`].
const FORWARDED_ID: HeaderName = HeaderName::from_static("plenary-forwarded-id");

/// Marks a request that was sent to a specific node. It is not forwarded again.
#[derive(Debug, Clone, Copy)]
pub(super) struct Addressed;

/// The routes that open sessions on this node.
#[derive(Debug, Clone)]
pub(crate) struct SessionRoutes(pub(crate) Router);

impl SessionRoutes {
    /// Whether these routes serve the path.
    pub(super) fn include(path: &str) -> bool {
        path.split('/').nth(1).is_some_and(|first| FORWARDED_PATHS.contains(&first))
    }

    /// Serves a request that an entry node has forwarded.
    pub(super) async fn serve_forwarded(&self, mut request: Request, address: ClientAddress) -> Response {
        let id = request.headers().get(FORWARDED_ID).and_then(|id| Uuid::try_parse_ascii(id.as_bytes()).ok());
        if let Some(id) = id {
            request.extensions_mut().insert(ForwardedId(id));
        }
        self.serve(request, address).await
    }

    async fn serve(&self, mut request: Request, address: ClientAddress) -> Response {
        request.extensions_mut().insert(address);
        request.extensions_mut().insert(Addressed);
        let Ok(response) = self.0.clone().oneshot(request).await;
        response
    }
}

/// The routes below `/node/ID`.
#[expect(clippy::disallowed_methods, reason = "the routes that they lead to check access")]
pub(crate) fn routes(app: &App, own: SessionRoutes) -> Router<App> {
    let api = Router::new().route("/node/{node}/api/{*path}", any(redirect_to_site)).layer(cors(app));
    let waiting = ConcurrencyLimit::new(MAX_WAITING_PER_ADDRESS, 0);
    Router::new().route("/node/{node}/{*path}", any(handle)).layer((Extension(own), Extension(waiting))).merge(api)
}

/// The route with which an entry node announces that it stops.
#[expect(clippy::disallowed_methods, reason = "the routes that they lead to check access")]
pub(crate) fn entry_routes() -> Router<App> {
    Router::new().route("/ws", delete(ask_to_reconnect))
}

/// Splits `/node/ID/PATH?QUERY` into the node and the rest.
fn split(uri: &Uri) -> Option<(NodeId, Uri)> {
    let rest = uri.path_and_query()?.as_str().strip_prefix("/node/")?;
    let (node, rest) = rest.split_at(rest.find('/')?);
    Some((NodeId::new(node.parse().ok()?), rest.parse().ok()?))
}

/// Redirects instead of serving the request, so that a proxy's rules for the paths of the REST API still apply.
async fn redirect_to_site(app: App, uri: Uri) -> Result<Redirect, Problem> {
    let (_, rest) = split(&uri).ok_or_else(|| route_not_found(&uri))?;
    Ok(Redirect::temporary(&format!("{}{rest}", app.path_prefix)))
}

/// Forwards a request to the node in its path. If that node is gone, this node serves the request, so that the URL
/// never stops working.
async fn handle(
    app: App,
    Extension(own): Extension<SessionRoutes>,
    Extension(waiting): Extension<Arc<ConcurrencyLimit>>,
    address: ClientAddress,
    request: Request,
) -> Result<Response, Problem> {
    let target = split(request.uri()).filter(|(_, uri)| SessionRoutes::include(uri.path()));
    let (node, uri) = target.ok_or_else(|| route_not_found(request.uri()))?;
    let _permit = waiting.take(address.to_string()).map_err(refusal)?;
    let mut request = with_uri(request, uri);
    let stream = if can_forward(&app, node) { app.services.peers.open(node).await.ok() } else { None };
    let Some(stream) = stream else { return Ok(own.serve(request, address).await) };
    let ForwardedId(id) = ForwardedId::new(app.media().node().0);
    set_id(&mut request, id);
    forward_until(&app, stream, request, address, hand_off(app.clone(), node, id)).await.map_err(|error| {
        tracing::debug!(%node, %error, "a request could not be forwarded");
        Problem::new(Code::NodeFull, format!("node {node} did not answer: send the request to the site's URL"))
    })
}

pub(super) fn can_forward(app: &App, node: NodeId) -> bool {
    let state = app.directory().read_local();
    let is_up = state.node(node).is_some_and(|node| node.status == NodeStatus::Up);
    is_up && node != app.media().node().0 && state.cluster_version() >= NODE_URLS_SINCE && !app.clients.is_stopping()
}

/// Prepares a request for being routed again.
fn with_uri(mut request: Request, uri: Uri) -> Request {
    *request.uri_mut() = uri;
    // The extensions contain the path parameters of the first route, to which those of the second would be added.
    let upgrade = std::mem::take(request.extensions_mut()).remove::<OnUpgrade>();
    if let Some(upgrade) = upgrade {
        request.extensions_mut().insert(upgrade);
    }
    remove_proxy_headers(&mut request);
    request
}

fn set_id(request: &mut Request, id: Uuid) {
    request.headers_mut().insert(FORWARDED_ID, id.to_string().try_into().expect("a UUID is ASCII"));
}

/// Has `node` ask the client of a forwarded WebSocket to reconnect when this node stops. Completes when the WebSocket
/// can be closed instead, because it has no session.
async fn hand_off(app: App, node: NodeId, id: Uuid) {
    let mut presence = app.clients.add_passing();
    while matches!(presence.ordered().await, Order::Move { .. }) {
        let Ok(stream) = app.services.peers.open(node).await else { return };
        let mut request = Request::new(Body::empty());
        (*request.method_mut(), *request.uri_mut()) = (Method::DELETE, Uri::from_static("/ws"));
        set_id(&mut request, id);
        let response = forward(&app, stream, request, ClientAddress(None)).await;
        if !response.is_ok_and(|response| response.status().is_success()) {
            return;
        }
    }
}

async fn ask_to_reconnect(app: App, id: Option<Extension<ForwardedId>>) -> Response {
    let is_asked = id.is_some_and(|Extension(ForwardedId(id))| app.clients.ask_to_reconnect(id));
    if is_asked { StatusCode::NO_CONTENT } else { StatusCode::NOT_FOUND }.into_response()
}
