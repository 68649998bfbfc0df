//! Measures this node's load, shares it with the other nodes, and moves clients to them when it is too high.
//!
//! Once a second, each node exchanges the loads that have changed with its neighbours in the replication tree. Before
//! cluster version 4, it asks the voters for all loads instead.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::{join, join_all};
use plenary_api::balance::{Clients, Load, LoadLimits, LoadReport, Loads, PacedQueue};
use plenary_api::ports::media::Media;
use plenary_cluster::raft::{NodeLoad, RaftNode, Rpc};
use plenary_directory::directory::Directory;
use plenary_directory::model::{Node, NodeId, NodeStatus};
use plenary_directory::placement::mix;
use plenary_directory::state::State;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::shedder::Balancer;
use super::usage::UsageMeter;
use crate::link::request_tag;
use crate::link::{ControlLink, MediaLink};
use crate::ticks;
use crate::workers::media_adapter::{MediaAdapter, Usage};

const INTERVAL: Duration = Duration::from_secs(1);

/// How long a voter may take to respond. This allows for one retransmission to a distant one.
const TIMEOUT: Duration = Duration::from_millis(900);

/// Every change reaches every node, so a fed node publishes a smaller one than this only every [`REFRESH_TICKS`].
const MIN_CHANGE: u32 = Load::FULL / 100;
const REFRESH_TICKS: u64 = 10;

/// In a cluster without sessions, an exchange every this many ticks keeps the loads from expiring.
const IDLE_TICKS: u64 = 2;

/// Sessions move between workers every this many ticks, so that the previous moves show in the measurements.
const SPREAD_TICKS: u64 = 4;

/// Exchanges load reports with the other nodes.
pub(crate) struct LoadExchange {
    pub(crate) directory: Arc<RaftNode>,
    pub(crate) control: Arc<ControlLink>,
    pub(crate) media: Arc<MediaAdapter>,
    pub(crate) loads: Loads,
    pub(crate) clients: Clients,
    pub(crate) joins: PacedQueue,
    pub(crate) requests: PacedQueue,
    pub(crate) links: Arc<MediaLink>,
    pub(crate) bandwidth_mbps: u32,
}

impl LoadExchange {
    /// Runs until cancelled.
    pub(crate) async fn run(&self, cancelled: CancellationToken) {
        cancelled.run_until_cancelled(join(self.publish(), self.receive())).await;
    }

    /// Renews the other nodes' loads after each exchange, so that they expire when this node is cut off.
    async fn receive(&self) {
        loop {
            for (node, NodeLoad { used, per_session }) in self.directory.exchanged_loads().await {
                self.loads.learn(LoadReport { node, load: Load { used, per_session }, age_ms: 0 });
            }
        }
    }

    async fn publish(&self) {
        let mut seconds = ticks::interval(INTERVAL);
        let (mut published, mut measured_at) = (Load::default(), None::<Instant>);
        let (mut usage, mut was_full) = (UsageMeter::default(), false);
        let mut balancer = Balancer::new(self.directory.id(), self.clients.clone(), self.loads.clone());
        let mut choice = mix(self.directory.id().number());
        loop {
            seconds.tick().await;
            // The shared timer can tick twice in quick succession, which would distort the CPU usage.
            if measured_at.is_some_and(|at| at.elapsed() < INTERVAL / 2) {
                continue;
            }
            measured_at = Some(Instant::now());
            let state = self.directory.read_local();
            let load = self.measure(&state, usage.measure(self, &state));
            let is_full = load.used >= self.loads.limits().hard;
            if is_full != was_full {
                let load_percent = load.percent();
                tracing::info!(load_percent, is_full, "this node's load has crossed the hard limit");
                was_full = is_full;
            }
            balancer.tick(&state, Instant::now(), load, self.media.open_sessions());
            choice = choice.wrapping_add(1);
            if choice.is_multiple_of(SPREAD_TICKS) {
                self.spread_over_workers();
            }
            let is_due = self.directory.feeder().is_none() || choice.is_multiple_of(REFRESH_TICKS);
            let has_changed = is_significant(published, load, self.loads.limits());
            if is_due || has_changed {
                published = load;
            }
            if !self.directory.can_exchange_loads() {
                self.ask_voters(&state, load, choice).await;
            } else if has_changed || state.sessions() > 0 || choice.is_multiple_of(IDLE_TICKS) {
                let Load { used, per_session } = published;
                self.directory.exchange_loads(NodeLoad { used, per_session }).await;
            }
        }
    }

    fn spread_over_workers(&self) {
        for (sessions, count) in self.media.surplus() {
            let asked =
                self.clients.ask_to_change_worker(Instant::now().into_std(), self.directory.id(), &sessions, count);
            metrics::counter!("plenary_worker_moves_total").increment(asked as u64);
        }
    }

    fn measure(&self, state: &State, usage: Usage) -> Load {
        self.media.measure(usage);
        metrics::gauge!("plenary_joins_waiting").set(self.joins.waiting() as f64);
        metrics::gauge!("plenary_http_requests_waiting").set(self.requests.waiting() as f64);
        let node = self.directory.id();
        let load = self.media.load(self.loads.joining(state, node));
        self.loads.learn(LoadReport { node, load, age_ms: 0 });
        metrics::gauge!("plenary_load_ratio").set(f64::from(load.used) / f64::from(Load::FULL));
        let peers = self.control.peers().into_iter();
        let times = peers.filter_map(|peer| Some((peer.node, Duration::from_micros(peer.rtt_micros?))));
        self.loads.set_round_trips(times.collect::<BTreeMap<NodeId, Duration>>());
        load
    }

    /// Sends this node's load to the voters and stores the loads that they return. A learner uses only the voter that
    /// `choice` selects, since each response lists every node.
    async fn ask_voters(&self, state: &State, load: Load, choice: u64) {
        let this = self.directory.id();
        let mut request = vec![request_tag::LOAD];
        serde_json::to_writer(&mut request, &load).expect("a load is plain data");
        let request = Bytes::from(request);
        let understands = |node: &&Node| node.id != this && node.supported_version() >= LoadReport::SINCE_VERSION;
        let voters = self.directory.status().voters;
        let mut asked: Vec<&Node> = voters.iter().filter_map(|voter| state.node(*voter)).filter(understands).collect();
        if !voters.contains(&this) {
            asked.retain(|voter| voter.status != NodeStatus::Down);
            let index = choice.checked_rem(asked.len() as u64).and_then(|index| usize::try_from(index).ok());
            asked = index.map(|index| asked.swap_remove(index)).into_iter().collect();
        }
        let ask = async |voter: &Node| {
            let response = self.control.call(voter.id, voter.addresses.control, request.clone(), TIMEOUT).await;
            let reports = response.map_err(|error| error.to_string()).and_then(|response| {
                serde_json::from_slice::<Vec<LoadReport>>(&response).map_err(|error| error.to_string())
            });
            match reports {
                Ok(reports) => {
                    reports.into_iter().filter(|report| report.node != this).for_each(|one| self.loads.learn(one))
                }
                Err(error) => tracing::debug!(voter = %voter.id, error, "could not exchange load reports with a voter"),
            }
        };
        join_all(asked.into_iter().map(ask)).await;
    }
}

/// Whether a change of this node's load can change where the others send clients.
fn is_significant(before: Load, after: Load, limits: LoadLimits) -> bool {
    let crosses = |limit| (before.used >= limit) != (after.used >= limit);
    before.used.abs_diff(after.used) >= MIN_CHANGE
        || before.per_session.abs_diff(after.per_session) > before.per_session / 4
        || crosses(limits.soft)
        || crosses(limits.hard)
}

/// Handles another node's load report, before cluster version 4.
pub(crate) fn answer(loads: &Loads, from: NodeId, request: &Bytes) -> Result<Bytes, String> {
    let load: Load = serde_json::from_slice(request.get(1..).unwrap_or_default()).map_err(|error| error.to_string())?;
    loads.learn(LoadReport { node: from, load, age_ms: 0 });
    serde_json::to_vec(&loads.reports()).map(Bytes::from).map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_small_change_is_significant_only_at_a_limit() {
        let (limits, load) = (LoadLimits { soft: 700_000, hard: 900_000 }, |used| Load { used, per_session: 100 });
        assert!(!is_significant(load(0), load(MIN_CHANGE - 1), limits));
        assert!(is_significant(load(0), load(MIN_CHANGE), limits));
        assert!(is_significant(load(limits.hard - 1), load(limits.hard), limits));
        assert!(is_significant(Load::default(), load(0), limits), "the first measurement");
    }
}
