//! Measures this node's load, shares it with the other nodes, and moves clients to them when it is too high.
//!
//! Once a second, each voter sends its load to the other voters, and each learner sends it to each voter in turn. They
//! respond with all the loads that they know. So every node usually learns every other node's load within three seconds,
//! without needing a connection to each.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use plenary_api::balance::{Clients, Load, LoadReport, Loads};
use plenary_api::ports::media::Media;
use plenary_cluster::raft::{RaftNode, Rpc};
use plenary_directory::directory::Directory;
use plenary_directory::model::{Node, NodeId, NodeStatus};
use plenary_directory::placement::mix;
use plenary_directory::state::State;
use plenary_protocol::MoveReason;
use tokio::time::{Instant, MissedTickBehavior};
use tokio_util::sync::CancellationToken;

use super::cpu::CpuUsage;
use super::shedder::LoadShedder;
use crate::link::ControlLink;
use crate::link::request_tag;
use crate::workers::media_adapter::MediaAdapter;

const INTERVAL: Duration = Duration::from_secs(1);

/// How long a voter may take to respond. This allows for one retransmission to a distant one.
const TIMEOUT: Duration = Duration::from_millis(900);

/// Exchanges load reports with the voters.
pub(crate) struct LoadExchange {
    pub(crate) directory: Arc<RaftNode>,
    pub(crate) control: Arc<ControlLink>,
    pub(crate) media: Arc<MediaAdapter>,
    pub(crate) loads: Loads,
    pub(crate) clients: Clients,
}

impl LoadExchange {
    /// Runs until cancelled.
    pub(crate) async fn run(&self, cancelled: CancellationToken) {
        let mut seconds = tokio::time::interval(INTERVAL);
        seconds.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let (mut cpu, mut shedder, mut was_full) = (CpuUsage::default(), LoadShedder::default(), false);
        let mut choice = mix(self.directory.id().number());
        while cancelled.run_until_cancelled(seconds.tick()).await.is_some() {
            let state = self.directory.read_local();
            let load = self.measure(&state, cpu.used_percent(Instant::now()));
            let is_full = load.used >= self.loads.limits().hard;
            if is_full != was_full {
                let load_percent = load.percent();
                tracing::info!(load_percent, is_full, "this node's load has crossed the hard limit");
                was_full = is_full;
            }
            self.shed_load(&state, &mut shedder, load);
            choice = choice.wrapping_add(1);
            if cancelled.run_until_cancelled(self.exchange(&state, load, choice)).await.is_none() {
                return;
            }
        }
    }

    fn measure(&self, state: &State, cpu_percent: u8) -> Load {
        self.media.measure(cpu_percent);
        let node = self.directory.id();
        let load = self.media.load(self.loads.joining(state, node));
        self.loads.learn(LoadReport { node, load, age_ms: 0 });
        metrics::gauge!("plenary_load_ratio").set(f64::from(load.used) / f64::from(Load::FULL));
        let peers = self.control.peers().into_iter();
        let times = peers.filter_map(|peer| Some((peer.node, Duration::from_micros(peer.rtt_micros?))));
        self.loads.set_round_trips(times.collect::<BTreeMap<NodeId, Duration>>());
        load
    }

    /// Asks clients to move if this node is overloaded and another one has capacity.
    fn shed_load(&self, state: &State, shedder: &mut LoadShedder, load: Load) {
        let now = Instant::now();
        let most = shedder.moves(now, self.loads.limits(), load.used, self.media.open_sessions());
        let node = self.directory.id();
        // A draining node already moves all its clients.
        if most == 0 || !state.node(node).is_some_and(Node::is_available) || !self.loads.has_room_elsewhere(state, node)
        {
            return;
        }
        let asked = self.clients.ask_to_move(now.into_std(), most as usize, MoveReason::Overloaded);
        metrics::counter!("plenary_relief_moves_total").increment(asked as u64);
    }

    /// Sends this node's load to the voters and stores the loads that they return. A learner uses only the voter that
    /// `choice` selects, since each response lists every node.
    async fn exchange(&self, state: &State, load: Load, choice: u64) {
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

/// Handles another node's load report.
pub(crate) fn answer(loads: &Loads, from: NodeId, request: &Bytes) -> Result<Bytes, String> {
    let load: Load = serde_json::from_slice(request.get(1..).unwrap_or_default()).map_err(|error| error.to_string())?;
    loads.learn(LoadReport { node: from, load, age_ms: 0 });
    serde_json::to_vec(&loads.reports()).map(Bytes::from).map_err(|error| error.to_string())
}
