//! Divides the operator's limit on what this zone sends to another one among the links between the two.
//!
//! Every node of the zone computes the same shares from the directory, so they add up to the limit without any message.
//! The directory knows the published tracks and their cascades, but not who watches them, or at which bitrate. A link
//! may therefore use less than its share, and no other link gets the rest.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use plenary_directory::changes::Topic;
use plenary_directory::directory::Directory;
use plenary_directory::model::{MediaKind, MeetingId, NodeId, Session};
use plenary_directory::state::State;
use tokio::task::{JoinError, spawn_blocking};
use tokio_util::sync::CancellationToken;

use super::hops::hops;
use crate::config::{Config, Link};
use crate::link::MediaLink;
use crate::ticks;

/// How often the links are weighed. Each pass visits the participants of all meetings in this zone.
const INTERVAL: Duration = Duration::from_secs(1);

/// The percentage of a limit that all links share evenly. It covers media that has no weight: a track that has started
/// since the last pass, or one that takes a detour.
const EVEN_PERCENT: u64 = 5;

/// The weight of a video track, where an audio track has 1: about 750 kbit/s against 50.
const VIDEO_WEIGHT: u64 = 15;

/// The weights of the tracks that links carry, by sender and receiver.
type Weights = BTreeMap<(NodeId, NodeId), u64>;

/// Keeps the caps of this node's media links up to date.
pub(crate) struct ZoneLimiter {
    limits: Arc<Limits>,
    directory: Arc<dyn Directory>,
    links: Arc<MediaLink>,
    /// The caps that were set last, in bit/s.
    caps: BTreeMap<NodeId, u64>,
    has_checked_names: bool,
}

/// This node, and the limits that are configured on it.
struct Limits {
    node: NodeId,
    zone: String,
    config: Link,
}

impl ZoneLimiter {
    /// `None` if no limit is configured.
    pub(crate) fn new(
        node: NodeId,
        config: &Config,
        directory: Arc<dyn Directory>,
        links: Arc<MediaLink>,
    ) -> Option<Self> {
        if config.media_link.zone_limits_mbps.is_empty() {
            return None;
        }
        let limits = Arc::new(Limits { node, zone: config.zone.clone(), config: config.media_link.clone() });
        Some(Self { limits, directory, links, caps: BTreeMap::new(), has_checked_names: false })
    }

    /// Runs until cancelled.
    pub(crate) async fn run(mut self, cancelled: CancellationToken) -> Result<(), JoinError> {
        let mut nodes = self.directory.changes().watch(Topic::Nodes);
        let (mut passes, mut weights) = (ticks::interval(INTERVAL), Weights::new());
        loop {
            self.set_caps(&weights);
            self.check_names();
            tokio::select! {
                () = cancelled.cancelled() => return Ok(()),
                // The link to a new node must not be unlimited until the next pass.
                Ok(()) = nodes.changed() => {}
                _ = passes.tick() => {
                    let (limits, state) = (Arc::clone(&self.limits), self.directory.read_local());
                    weights = spawn_blocking(move || limits.weights(&state)).await?;
                }
            }
        }
    }

    fn set_caps(&mut self, weights: &Weights) {
        let caps = self.limits.caps(&self.directory.read_local(), weights);
        for node in self.caps.keys().filter(|node| !caps.contains_key(*node)) {
            self.links.set_cap(*node, None);
        }
        for (node, cap) in &caps {
            self.links.set_cap(*node, Some(*cap));
        }
        self.caps = caps;
    }

    /// Warns once of zones that no node has. A node that joins knows all others as soon as it has its own record.
    fn check_names(&mut self) {
        let state = self.directory.read_local();
        if self.has_checked_names || state.node(self.limits.node).is_none() {
            return;
        }
        self.has_checked_names = true;
        let zones: Vec<&str> = state.nodes().map(|node| node.zone.as_str()).collect();
        for zone in self.limits.config.unknown_zones(&zones) {
            tracing::warn!(zone, "`media_link.zone_limits_mbps` names a zone that no node has; check its spelling");
        }
    }
}

impl Limits {
    /// The nodes of this zone, and the limit and the nodes of each limited zone. A limit for this zone is ignored, so
    /// that all zones can share one configuration.
    fn zones(&self, state: &State) -> (BTreeSet<NodeId>, Vec<(u64, BTreeSet<NodeId>)>) {
        let mut zones: BTreeMap<&str, BTreeSet<NodeId>> = BTreeMap::new();
        for node in state.nodes().filter(|node| node.id != self.node) {
            zones.entry(node.zone.as_str()).or_default().insert(node.id);
        }
        let mut senders = zones.remove(self.zone.as_str()).unwrap_or_default();
        senders.insert(self.node);
        let limited = zones.into_iter().filter_map(|(zone, nodes)| Some((self.config.zone_limit(zone)?, nodes)));
        (senders, limited.collect())
    }

    /// The caps of this node's links to all nodes of the limited zones, in bit/s.
    fn caps(&self, state: &State, weights: &Weights) -> BTreeMap<NodeId, u64> {
        let (senders, limited) = self.zones(state);
        limited.iter().flat_map(|(limit, receivers)| divide(*limit, self.node, &senders, receivers, weights)).collect()
    }

    /// Weighs the links from this zone to the limited ones.
    fn weights(&self, state: &State) -> Weights {
        let (senders, limited) = self.zones(state);
        let receivers: BTreeSet<NodeId> = limited.into_iter().flat_map(|(_, nodes)| nodes).collect();
        let meetings: BTreeSet<MeetingId> = senders.iter().flat_map(|node| state.meetings_on(*node)).collect();
        let records = meetings.into_iter().filter_map(|meeting| state.meeting(meeting));
        let mut weights = Weights::new();
        for record in records {
            for (ends, publisher) in hops(state, record, |node| receivers.contains(&node)) {
                *weights.entry(ends).or_default() += weight(publisher);
            }
        }
        weights.retain(|(from, _), _| senders.contains(from));
        weights
    }
}

fn weight(publisher: &Session) -> u64 {
    let kinds = publisher.tracks.iter().filter(|track| !track.muted).map(|track| track.source.kind());
    kinds.map(|kind| if kind == MediaKind::Video { VIDEO_WEIGHT } else { 1 }).sum()
}

/// Divides `limit` among all links from `senders` to `receivers`, and returns the shares of those from `here`, which is
/// one of the senders.
fn divide(
    limit: u64,
    here: NodeId,
    senders: &BTreeSet<NodeId>,
    receivers: &BTreeSet<NodeId>,
    weights: &Weights,
) -> BTreeMap<NodeId, u64> {
    let between = weights.iter().filter(|((from, to), _)| senders.contains(from) && receivers.contains(to));
    let total: u64 = between.map(|(_, weight)| weight).sum();
    let even = if total == 0 { limit } else { limit / 100 * EVEN_PERCENT };
    let links = (senders.len() * receivers.len()) as u64;
    let per_weight = (limit - even) / total.max(1);
    let share = |to: NodeId| even / links + per_weight * weights.get(&(here, to)).copied().unwrap_or(0);
    receivers.iter().map(|to| (*to, share(*to))).collect()
}

#[cfg(test)]
mod tests;
