//! The requests that nodes send to each other for `plenary doctor`. Requests and responses are JSON.

use std::time::Duration;

use bytes::Bytes;
use plenary_cluster::raft::{Rpc, RpcError};
use plenary_directory::model::Node;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};

use super::Doctor;
use super::probes::{self, Probe};
use crate::link::request_tag;

/// How long a node without a connection is tried. A single call gives up before a distant node has answered.
const CONNECT_TIME: Duration = Duration::from_millis(1500);
const CONNECT_INTERVAL: Duration = Duration::from_millis(100);

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Request {
    /// Returns `null`.
    Ping,
    /// Returns the node's examination of itself.
    Examine,
    /// Sends probes. Returns the ids of those that the node can't send.
    Send(Vec<Probe>),
    /// Returns whether probes arrive at the node's own media ports.
    ReceivesProbes,
}

impl Doctor {
    /// Handles another node's request.
    pub(crate) async fn answer(&self, request: Bytes) -> Result<Bytes, String> {
        let response = match serde_json::from_slice(&request[1..]).map_err(|error| error.to_string())? {
            Request::Ping => serde_json::to_vec(&()),
            Request::Examine => serde_json::to_vec(&self.examine().await),
            Request::ReceivesProbes => serde_json::to_vec(&self.receives_probes().await),
            Request::Send(probes) => serde_json::to_vec(&probes::send(&probes).await),
        };
        response.map(Bytes::from).map_err(|error| error.to_string())
    }

    /// Sends a request to another node. A node of Plenary 0.2 refuses it.
    pub(super) async fn ask<T: DeserializeOwned>(
        &self,
        node: &Node,
        request: &Request,
        timeout: Duration,
    ) -> Result<T, RpcError> {
        let mut bytes = vec![request_tag::DOCTOR];
        serde_json::to_writer(&mut bytes, request).expect("a request is plain data");
        let (bytes, started) = (Bytes::from(bytes), Instant::now());
        let response = loop {
            let left = timeout.saturating_sub(started.elapsed());
            match self.control.call(node.id, node.addresses.control, bytes.clone(), left).await {
                Err(RpcError::Unreachable { .. }) if started.elapsed() < CONNECT_TIME => sleep(CONNECT_INTERVAL).await,
                outcome => break outcome?,
            }
        };
        let unreadable = |error: serde_json::Error| RpcError::Refused { target: node.id, reason: error.to_string() };
        serde_json::from_slice(&response).map_err(unreadable)
    }
}
