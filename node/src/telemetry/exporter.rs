//! Answers a scrape with the recorded metrics and the present status of consensus, members, links and workers. The
//! cost depends only on the number of nodes and workers, and of running erasures and uploads.

use std::fmt::Display;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use metrics_exporter_prometheus::PrometheusHandle;
use plenary_cluster::raft::RaftNode;
use plenary_directory::directory::{Directory, RaftStatus};
use plenary_directory::model::{Node, NodeId, NodeStatus};
use plenary_directory::state::State;
use rustix::time::{ClockId, clock_gettime};

use super::samples::Samples;
use crate::features::quality::survey::Measurements;
use crate::link::{ControlLink, MediaLink};
use crate::workers::driver::WorkerGauges;

/// The parts of the node that a scrape reads.
pub(crate) struct Exporter {
    pub(crate) recorded: PrometheusHandle,
    pub(crate) raft: Arc<RaftNode>,
    pub(crate) control_link: Arc<ControlLink>,
    pub(crate) media_link: Arc<MediaLink>,
    pub(crate) measurements: Measurements,
    pub(crate) workers: Vec<Arc<WorkerGauges>>,
    pub(crate) zone: String,
}

impl Exporter {
    /// All metrics in the Prometheus text format.
    pub(crate) fn render(&self) -> String {
        let (status, state, mut samples) = (self.raft.status(), self.raft.read_local(), Samples::default());
        let version = env!("CARGO_PKG_VERSION");
        samples.add_with(
            "plenary_node_info",
            &[("node_id", &status.node), ("version", &version), ("zone", &self.zone)],
            1,
        );
        let cpu_time = Duration::try_from(clock_gettime(ClockId::ProcessCPUTime)).unwrap_or_default();
        samples.add("process_cpu_seconds_total", cpu_time.as_secs_f64());
        self.add_consensus(&mut samples, &status);
        add_directory(&mut samples, &state);
        // A node without a quorum may not know of an erasure.
        samples.add("plenary_history_pending_erasures", state.pending_erasures().max(usize::from(!status.quorum)));
        self.add_links(&mut samples, &status, &state);
        self.add_media_links(&mut samples, &state);
        self.add_workers(&mut samples);
        format!("{}{samples}", self.recorded.render())
    }

    fn add_consensus(&self, samples: &mut Samples, status: &RaftStatus) {
        samples.add("plenary_raft_quorum", u8::from(status.quorum));
        samples.add("plenary_raft_leader", u8::from(status.leader == Some(status.node)));
        samples.add("plenary_raft_term", status.term);
        samples.add("plenary_raft_voters", status.voters.len());
        samples.add("plenary_raft_log_index", status.last_log);
        samples.add("plenary_raft_applied_index", status.applied);
        samples.add("plenary_raft_feeder", self.raft.feeder().map_or(0, NodeId::number));
        for (peer, entries) in self.raft.replication_lag() {
            samples.add_with("plenary_raft_lag_entries", &[("peer", &peer)], entries);
        }
    }

    fn add_links(&self, samples: &mut Samples, status: &RaftStatus, state: &State) {
        // The status of other control links is that of their last use, which may be long ago.
        let regular = self.raft.regular_peers();
        let is_in_use =
            |peer: NodeId| status.voters.contains(&peer) || (regular.contains(&peer) && state.is_member(peer));
        let control = self.control_link.peers().into_iter().filter(|peer| is_in_use(peer.node));
        let control = control.map(|peer| ("control", peer.node, peer.silence.is_none(), peer.rtt_micros));
        let media = self.media_link.stats().into_iter().filter(|link| self.media_link.needs(link.peer));
        let media = media.map(|link| ("media", link.peer, link.up, link.rtt_micros));
        for (link, drops) in [("control", self.control_link.socket_drops()), ("media", self.media_link.socket_drops())]
        {
            samples.add_with("plenary_link_receive_dropped_total", &[("link", &link)], drops);
        }
        for (link, peer, is_up, rtt_micros) in control.chain(media) {
            samples.add_with("plenary_link_up", &[("link", &link), ("peer", &peer)], u8::from(is_up));
            if let Some(micros) = rtt_micros {
                let seconds = Duration::from_micros(micros).as_secs_f64();
                samples.add_with("plenary_link_round_trip_seconds", &[("link", &link), ("peer", &peer)], seconds);
            }
        }
    }

    /// Adds the traffic of the media links to members, also of idle ones, so that their counters have no gaps.
    fn add_media_links(&self, samples: &mut Samples, state: &State) {
        let measured = self.measurements.links();
        for link in self.media_link.stats().iter().filter(|link| state.node(link.peer).is_some()) {
            let peer: &[(&str, &dyn Display)] = &[("peer", &link.peer)];
            let sent = link.datagram_bytes_sent + link.reliable_bytes_sent;
            let received = link.datagram_bytes_received + link.reliable_bytes_received;
            samples.add_with("plenary_media_link_sent_bytes_total", peer, sent);
            samples.add_with("plenary_media_link_received_bytes_total", peer, received);
            samples.add_with("plenary_media_link_sent_packets_total", peer, link.packets_sent);
            samples.add_with("plenary_media_link_lost_packets_total", peer, link.packets_lost);
            samples.add_with("plenary_media_link_parity_bytes_total", peer, link.parity_bytes);
            samples.add_with("plenary_media_link_stale_bytes_total", peer, link.stale_bytes);
            samples.add_with("plenary_media_link_reduced_tracks", peer, link.reduced_tracks);
            samples.add_with("plenary_media_link_paused_tracks", peer, link.paused_tracks);
            let estimate = link.estimate.map_or_else(|| "+Inf".to_owned(), |bits| (bits / 8).to_string());
            samples.add_with("plenary_media_link_estimate_bytes_per_second", peer, estimate);
            let verdict = measured.iter().find(|one| one.peer == link.peer);
            samples.add_with("plenary_media_link_capped", peer, u8::from(verdict.is_some_and(|one| one.is_at_limit)));
            let bad = verdict.and_then(|one| one.bad);
            let (loss, full_at) = bad.map(|bad| (bad.loss_permille, bad.full_at_kbps)).unwrap_or_default();
            samples.add_with("plenary_media_link_lossy", peer, u8::from(loss.is_some()));
            samples.add_with("plenary_media_link_full", peer, u8::from(full_at.is_some()));
        }
    }

    fn add_workers(&self, samples: &mut Samples) {
        for (worker, gauges) in self.workers.iter().enumerate() {
            let busy = Duration::from_micros(gauges.busy_micros.load(Ordering::Relaxed)).as_secs_f64();
            samples.add_with("plenary_media_worker_busy_seconds_total", &[("worker", &worker)], busy);
            samples.add_with("plenary_media_sessions", &[("worker", &worker)], gauges.sessions.load(Ordering::Relaxed));
            samples.add_with("plenary_media_rooms", &[("worker", &worker)], gauges.rooms.load(Ordering::Relaxed));
        }
    }
}

fn add_directory(samples: &mut Samples, state: &State) {
    samples.add("plenary_cluster_version", state.cluster_version());
    samples.add("plenary_meetings_live", state.live_meetings());
    samples.add("plenary_participants", state.sessions());
    for status in ["up", "draining", "down"] {
        let members = state.nodes().filter(|node| member_status(node) == status).count();
        samples.add_with("plenary_members", &[("status", &status)], members);
    }
}

const fn member_status(node: &Node) -> &'static str {
    match node.status {
        NodeStatus::Up if node.drain.is_some() => "draining",
        NodeStatus::Up => "up",
        NodeStatus::Down => "down",
    }
}
