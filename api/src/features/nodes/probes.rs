//! Probes for orchestrators and monitoring: liveness, readiness and metrics.

use std::time::Duration;

use axum::Json;
use axum::http::header::CONTENT_TYPE;
use axum::response::IntoResponse;
use serde_json::{Value, json};

use crate::app::App;
use crate::http::problem::{Code, Problem};

/// The `Retry-After` time of a node that is not ready.
const RETRY_AFTER: Duration = Duration::from_secs(1);

/// `GET /livez`: the process is running.
pub(crate) async fn live() -> Json<Value> {
    Json(json!({"status": "alive"}))
}

/// `GET /readyz`: meetings can be created and joined here. The cluster has a quorum, considers this node to be up, and
/// is not draining it. This node has disk space, and so has the cluster.
pub(crate) async fn ready(app: App) -> Result<Json<Value>, Problem> {
    if app.clients.is_draining() {
        let message =
            "this node is about to be stopped, and its participants are moving to other nodes: use another node";
        return Err(Problem { retry_after: Some(RETRY_AFTER), ..Problem::new(Code::Draining, message) });
    }
    let status = app.directory().status();
    let problem = (app.services.problem)();
    if status.quorum && problem.is_none() {
        if let Some(node) = status.full_disk {
            let effect = if node == status.node { "use another node" } else { "the cluster refuses changes" };
            let message = format!("the disk of node {node} is nearly full: {effect} until the operator frees space");
            return Err(Problem { retry_after: Some(RETRY_AFTER), ..Problem::new(Code::NodeFull, message) });
        }
        return Ok(Json(json!({"status": "ready", "node": status.node, "applied": status.applied})));
    }
    let reason = problem.unwrap_or_else(|| "this node has no connection to a quorum of the cluster".to_owned());
    let message = format!("{reason}. Running meetings continue, but new participants can't join here");
    Err(Problem { retry_after: Some(RETRY_AFTER), ..Problem::new(Code::NoQuorum, message) })
}

/// `GET /metrics`: metrics in the Prometheus text format.
pub(crate) async fn metrics(app: App) -> impl IntoResponse {
    ([(CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8")], (app.services.metrics)())
}
