//! The task that rates this node's sessions, and tells the nodes of each meeting whose connection is weak. Nodes
//! exchange nothing while all connections are good, and none of this needs a quorum.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use plenary_api::ports::media::Media;
use plenary_api::weak_connections::{REPORT_LIFETIME, WeakConnection, WeakConnections};
use plenary_cluster::raft::Rpc;
use plenary_directory::directory::Directory;
use plenary_directory::model::{MeetingId, Node, NodeId, NodeStatus, SessionId};
use plenary_protocol::Weakness;
use tokio::time::{Instant, timeout};
use tokio_util::sync::CancellationToken;

use super::monitor::WORKER_TIMEOUT;
use super::rating::Rating;
use super::survey::SINCE_VERSION;
use crate::link::request_tag;
use crate::ticks;
use crate::workers::media_adapter::MediaAdapter;

/// The time between two readings. Lasting loss is detected after two or three of them.
const RATING_INTERVAL: Duration = Duration::from_secs(2);
const _: () = assert!(REPORT_LIFETIME.as_secs() > 3 * RATING_INTERVAL.as_secs());

/// The minimum time between two pushes to a client.
const PUBLISH_INTERVAL: Duration = Duration::from_secs(1);

/// How long another node may take to accept a report.
const SEND_TIMEOUT: Duration = Duration::from_secs(1);

/// The ratings of one worker's sessions.
type Ratings = BTreeMap<SessionId, (MeetingId, Rating)>;

pub(crate) struct LiveQuality {
    pub(crate) directory: Arc<dyn Directory>,
    pub(crate) media: Arc<MediaAdapter>,
    pub(crate) rpc: Arc<dyn Rpc>,
    pub(crate) weak_connections: WeakConnections,
}

impl LiveQuality {
    /// Runs until cancelled.
    pub(crate) async fn run(self, cancelled: CancellationToken) {
        cancelled.run_until_cancelled(async { tokio::join!(self.keep_rating(), self.keep_publishing()) }).await;
    }

    async fn keep_publishing(&self) {
        let mut ticks = ticks::interval(PUBLISH_INTERVAL);
        loop {
            ticks.tick().await;
            self.weak_connections.publish(&self.directory.read_local(), Instant::now());
        }
    }

    async fn keep_rating(&self) {
        let mut ticks = ticks::interval(RATING_INTERVAL);
        let mut workers: Vec<Ratings> = self.media.media_loads().iter().map(|_| Ratings::new()).collect();
        let mut informed = BTreeSet::new();
        loop {
            ticks.tick().await;
            let each = (0..).zip(&mut workers).zip(self.media.media_loads());
            join_all(each.map(|((worker, ratings), load)| self.rate(worker, load, ratings))).await;
            let connections = workers.iter().flat_map(Ratings::values).map(|(meeting, rating)| WeakConnection {
                meeting: *meeting,
                participant: rating.participant(),
                weakness: rating.weakness(),
            });
            let weak: Vec<WeakConnection> = connections.filter(|one| one.weakness != Weakness::default()).collect();
            self.weak_connections.report(self.media.node().0, weak.clone(), Instant::now());
            informed = self.inform_others(&weak, informed).await;
        }
    }

    /// Rates the sessions of a worker. Their ratings stay as they are if it does not respond.
    async fn rate(&self, worker: u16, load_percent: u8, ratings: &mut Ratings) {
        let Ok(Some(sessions)) = timeout(WORKER_TIMEOUT, self.media.quality_stats(worker)).await else { return };
        let mut before = std::mem::take(ratings);
        // Viewers are not in the roster, so nobody could be told about them.
        for (meeting, stats) in sessions.into_iter().filter(|(_, stats)| !stats.view_only) {
            let mut rating = before.remove(&stats.session).map_or_else(|| Rating::new(stats), |(_, known)| known);
            rating.handle_reading(stats, load_percent);
            ratings.insert(stats.session, (meeting, rating));
        }
    }

    /// Sends each node the weak connections in its meetings. A node in `informed` gets a report even if it is empty, to
    /// replace the last one. Returns the nodes whose report is not empty.
    async fn inform_others(&self, weak: &[WeakConnection], informed: BTreeSet<NodeId>) -> BTreeSet<NodeId> {
        let (state, this) = (self.directory.read_local(), self.media.node().0);
        let is_recipient = |node: &&Node| {
            node.id != this && node.status == NodeStatus::Up && node.supported_version() >= SINCE_VERSION
        };
        let mut reports: BTreeMap<NodeId, Vec<WeakConnection>> =
            informed.into_iter().map(|node| (node, Vec::new())).collect();
        for connection in weak {
            for node in state.nodes_serving(connection.meeting).filter(is_recipient) {
                reports.entry(node.id).or_default().push(*connection);
            }
        }
        let requests = reports.iter().filter_map(|(node, report)| {
            let mut request = vec![request_tag::WEAK_CONNECTIONS];
            serde_json::to_writer(&mut request, report).expect("a report is plain data");
            Some(self.rpc.call(*node, state.control_address(*node)?, request.into(), SEND_TIMEOUT))
        });
        // Failures are ignored: the next report replaces a lost one, and the last one expires.
        join_all(requests).await;
        reports.into_iter().filter(|(_, report)| !report.is_empty()).map(|(node, _)| node).collect()
    }
}

/// Handles the report of another node.
pub(crate) fn receive(weak_connections: &WeakConnections, from: NodeId, request: &Bytes) -> Result<Bytes, String> {
    let report = serde_json::from_slice(request.get(1..).unwrap_or_default()).map_err(|error| error.to_string())?;
    weak_connections.report(from, report, Instant::now());
    Ok(Bytes::new())
}
