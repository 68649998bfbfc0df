//! The nodes that a remote track is pulled from: normally one, and more during a failover.
//!
//! ```text
//!  parent in the cascade ──silent for 500 ms──▶ origin ──no link──▶ other nodes
//!                        ◀────retried every two seconds────
//! ```
//!
//! Nodes learn of changes at different times, so a parent may not know the room yet, or may have left it. The track is
//! then also pulled from the origin, or through other nodes if the origin is unreachable. The previous node keeps
//! delivering until the next one does, and duplicates are dropped by sequence number.
//!
//! **Loops.** While their views differ, nodes can select each other as parents. Each node therefore sends a track's
//! route to the nodes that pull from it. A node that finds itself in the route selects another parent. The previous
//! node still delivers at that point, so no packet is missed.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use plenary_model::{NodeId, Source, SourceType};

use super::Frame;

/// How long a node may deliver no packets of a track before it counts as silent. This exceeds the 400 ms between two
/// packets of a silent microphone (RFC 6716 §2.1.9).
const SILENCE_TIMEOUT: Duration = Duration::from_millis(500);
/// The silence timeout for a screen share. Browsers repeat a static picture only once a second.
const SCREEN_SILENCE_TIMEOUT: Duration = Duration::from_millis(1_500);
/// How long two nodes deliver in parallel before the previous one is released: several round trips, enough to detect a
/// loop.
const OVERLAP: Duration = Duration::from_millis(250);
/// How long to wait before retrying a node that delivered nothing, or that receives the track through this node.
const RETRY: Duration = Duration::from_secs(2);
/// How many fallback nodes are tried simultaneously. If they deliver nothing, the next nodes are tried.
const MAX_DETOURS: usize = 2;

/// The planned source of a track.
#[derive(Debug, Clone, Copy)]
pub struct Plan {
    /// The parent in the cascade.
    pub parent: NodeId,
    /// The node of the publisher.
    pub origin: NodeId,
    /// Whether there is a link to the origin. If there is, and the origin delivers nothing either, then the publisher
    /// is not sending.
    pub has_link_to_origin: bool,
}

/// The nodes that one track is pulled from.
#[derive(Debug)]
pub struct Uplinks {
    silence_timeout: Duration,
    /// The nodes that the track is currently pulled from, in order of preference.
    current: Vec<Uplink>,
    /// Nodes that are skipped until the given time.
    avoided: Vec<(NodeId, Instant)>,
}

#[derive(Debug, Clone)]
struct Uplink {
    node: NodeId,
    /// When the pull was sent, or the link came up.
    since: Instant,
    /// The arrival times of the first and the latest packet of the current uninterrupted run.
    heard: Option<(Instant, Instant)>,
    is_down: bool,
    /// Whether the node has said that a link on the route has no room for the track. Other routes likely share that link.
    is_paused: bool,
    /// The route of the track up to this node; empty while it is unknown.
    via: Vec<NodeId>,
}

impl Uplink {
    const fn new(now: Instant, node: NodeId) -> Self {
        Self { node, since: now, heard: None, is_down: false, is_paused: false, via: Vec::new() }
    }

    /// When the node will count as silent, unless a packet arrives.
    fn silent_at(&self, silence_timeout: Duration) -> Instant {
        self.heard.map_or(self.since, |(_, latest)| latest.max(self.since)) + silence_timeout
    }

    fn is_silent(&self, now: Instant, silence_timeout: Duration) -> bool {
        self.is_down || !self.is_paused && self.silent_at(silence_timeout) <= now
    }

    /// Whether this node has delivered for long enough to be the only source.
    fn is_settled(&self, now: Instant, silence_timeout: Duration) -> bool {
        let has_delivered = self.heard.is_some_and(|(since, latest)| since + OVERLAP <= latest);
        !self.is_silent(now, silence_timeout) && (has_delivered || self.is_paused)
    }
}

impl Uplinks {
    /// Creates the initial state for a track of type `source`, with nothing pulled yet.
    #[must_use]
    pub const fn new(source: Source) -> Self {
        let silence_timeout = match source.source_type() {
            SourceType::Screen => SCREEN_SILENCE_TIMEOUT,
            SourceType::Microphone | SourceType::Camera | SourceType::ScreenAudio => SILENCE_TIMEOUT,
        };
        Self { silence_timeout, current: Vec::new(), avoided: Vec::new() }
    }

    /// The nodes to pull from, in order of preference.
    pub fn nodes(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.current.iter().map(|uplink| uplink.node)
    }

    /// Resets the state when the track is no longer pulled.
    pub fn reset(&mut self) {
        self.current.clear();
        self.avoided.clear();
    }

    /// Reselects the nodes to pull from. `detours` returns the reachable fallback nodes. Returns whether the planned
    /// node was abandoned because another one delivers.
    pub fn choose(&mut self, now: Instant, plan: &Plan, detours: impl FnOnce() -> Vec<NodeId>) -> bool {
        self.avoided.retain(|(_, until)| *until > now);
        let planned = [plan.parent, plan.origin];
        let others = if plan.has_link_to_origin { Vec::new() } else { self.select_detours(now, planned, detours()) };
        let mut previous = std::mem::take(&mut self.current);
        let mut chosen: Vec<Uplink> = Vec::with_capacity(1);
        let is_avoided = |node: &NodeId| self.avoided.iter().any(|(avoided, _)| avoided == node);
        let ask = |node: NodeId| {
            if is_avoided(&node) || chosen.iter().any(|uplink| uplink.node == node) {
                return false;
            }
            let at = previous.iter().position(|uplink| uplink.node == node);
            let uplink = at.map_or_else(|| Uplink::new(now, node), |at| previous.remove(at));
            let may_deliver = !uplink.is_silent(now, self.silence_timeout);
            chosen.push(uplink);
            may_deliver
        };
        planned.into_iter().chain(others).any(ask);
        // Only the last chosen node can be delivering, since a node is added only when those before it are silent.
        let mut given_up = false;
        if chosen.last().is_some_and(|uplink| uplink.is_settled(now, self.silence_timeout)) {
            let silent = chosen.drain(..chosen.len() - 1);
            given_up = silent.len() > 0;
            self.avoided.extend(silent.map(|uplink| (uplink.node, now + RETRY)));
        } else {
            chosen.extend(previous.into_iter().filter(|uplink| !uplink.is_silent(now, self.silence_timeout)));
        }
        self.current = chosen;
        given_up
    }

    /// Selects fallback nodes from the reachable ones. If all selected nodes are silent, the one that has been silent
    /// longest is skipped until the others have been tried.
    fn select_detours(&mut self, now: Instant, planned: [NodeId; 2], mut reachable: Vec<NodeId>) -> Vec<NodeId> {
        let turn = self.silence_timeout * u32::try_from(reachable.len()).unwrap_or(u32::MAX);
        reachable.retain(|node| !planned.contains(node) && self.avoided.iter().all(|(avoided, _)| avoided != node));
        while reachable.len() > MAX_DETOURS {
            let is_silent =
                |uplink: &&Uplink| reachable.contains(&uplink.node) && uplink.is_silent(now, self.silence_timeout);
            let latest = |uplink: &Uplink| (uplink.heard.map(|(_, latest)| latest), uplink.node);
            let silent: BTreeSet<_> = self.current.iter().filter(is_silent).map(latest).collect();
            let Some((_, longest)) = silent.first().filter(|_| silent.len() >= MAX_DETOURS) else { break };
            self.avoided.push((*longest, now + turn));
            reachable.retain(|node| node != longest);
        }
        reachable.truncate(MAX_DETOURS);
        reachable
    }

    /// When [`Self::choose`] has to be called next, unless something happens before.
    #[must_use]
    pub fn poll_timeout(&self, now: Instant, plan: &Plan) -> Option<Instant> {
        if plan.parent == plan.origin && plan.has_link_to_origin && self.nodes().eq([plan.origin]) {
            // There is no other node to switch to.
            return None;
        }
        let delivering =
            self.current.iter().filter(|uplink| !uplink.is_paused && !uplink.is_silent(now, self.silence_timeout));
        let silent = delivering.map(|uplink| uplink.silent_at(self.silence_timeout));
        silent.chain(self.avoided.iter().map(|(_, until)| *until)).min()
    }

    /// Records a packet from a node. Returns whether [`Self::choose`] must be called as a result.
    pub fn handle_packet(&mut self, now: Instant, from: NodeId) -> bool {
        let silence_timeout = self.silence_timeout;
        // A queued packet can be handled after the report that its link is down.
        let sender = self.current.iter_mut().find(|uplink| uplink.node == from && !uplink.is_down);
        let Some(uplink) = sender else { return false };
        let before = uplink.heard.filter(|_| !uplink.is_silent(now, silence_timeout));
        let since = before.map_or(now, |(since, _)| since);
        uplink.heard = Some((since, now));
        let settled_at = since + OVERLAP;
        before.is_none_or(|(_, latest)| latest < settled_at && settled_at <= now)
    }

    /// Whether a node has delivered packets over a link that is still up, so that another node can continue without a
    /// keyframe.
    #[must_use]
    pub fn has_delivered(&self) -> bool {
        self.current.iter().any(|uplink| uplink.heard.is_some())
    }

    /// Records whether a node has paused the track. Returns whether [`Self::choose`] must be called as a result.
    pub fn handle_pause(&mut self, now: Instant, from: NodeId, is_paused: bool) -> bool {
        let changed = self.current.iter_mut().find(|uplink| uplink.node == from && uplink.is_paused != is_paused);
        changed.map(|uplink| (uplink.is_paused, uplink.since) = (is_paused, now)).is_some()
    }

    /// Records that the link to a node is up.
    pub fn handle_up(&mut self, now: Instant, node: NodeId) {
        self.avoided.retain(|(avoided, _)| *avoided != node);
        self.current
            .iter_mut()
            .filter(|uplink| uplink.node == node)
            .for_each(|uplink| *uplink = Uplink::new(now, node));
    }

    /// Records that the link to a node is down.
    pub fn handle_down(&mut self, now: Instant, node: NodeId) {
        let down = self.current.iter_mut().filter(|uplink| uplink.node == node);
        down.for_each(|uplink| *uplink = Uplink { is_down: true, ..Uplink::new(now, node) });
    }

    /// Handles a node's report of the track's route, which includes that node. If the route loops through `here`, the
    /// node is avoided for a while.
    pub fn handle_via(&mut self, now: Instant, here: NodeId, from: NodeId, via: Vec<NodeId>) {
        let Some(at) = self.current.iter().position(|uplink| uplink.node == from) else { return };
        if via.contains(&here) || via.len() >= Frame::MAX_VIA {
            self.current.remove(at);
            self.avoided.push((from, now + RETRY));
        } else {
            self.current[at].via = via;
        }
    }

    /// The node to send feedback to: the most preferred node that is delivering, or else the last node pulled from.
    #[must_use]
    pub fn main(&self, now: Instant) -> Option<NodeId> {
        self.main_uplink(now).map(|uplink| uplink.node)
    }

    /// The route of the track before this node; empty while it is unknown.
    #[must_use]
    pub fn via(&self, now: Instant) -> &[NodeId] {
        self.main_uplink(now).map_or(&[], |uplink| &uplink.via)
    }

    fn main_uplink(&self, now: Instant) -> Option<&Uplink> {
        let delivers = |uplink: &&Uplink| uplink.heard.is_some() && !uplink.is_silent(now, self.silence_timeout);
        self.current.iter().find(delivers).or_else(|| self.current.last())
    }
}

#[cfg(test)]
mod tests;
