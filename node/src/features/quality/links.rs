//! Decides whether a media link from this node is down, lossy or full, and puts that into words. It does no I/O.
//!
//! Metrics, alerts, `doctor`, `explain`, the history and the REST API all use this verdict, and have no thresholds of
//! their own.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use plenary_api::ports::relays::RelayCondition;
use plenary_directory::model::{BadLink, NodeId};
use plenary_directory::state::State;
use serde::{Deserialize, Serialize};

use super::sampler::SAMPLE_SECONDS;
use crate::link::LinkStats;

/// The packet loss in tenths of a percent at which a link becomes lossy, and below which it recovers. Its loss hits
/// everyone behind it, and adds to their own.
const LOSS_PERMILLE: (u32, u32) = (20, 10);

/// The loss that stands for a link that is down. A connection that loses everything is closed within a second.
const DOWN_PERMILLE: u32 = 1000;

/// Fewer lost or dropped packets than this in one sample may be chance, as on an almost idle link.
const MIN_LOST: u64 = 10;

/// A link is full if it drops a twentieth of its bytes as stale, and at least this many. One late keyframe is smaller.
const MIN_STALE_BYTES: u64 = 100_000;

/// The media link to another node during the last sample. Nodes of release 0.6.0 send only the first three fields.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct LinkQuality {
    pub(crate) peer: NodeId,
    /// `None` while the link is down.
    pub(super) round_trip_ms: Option<f64>,
    /// The share of packets to the peer that were lost; `None` if none were sent.
    pub(super) loss_percent: Option<f64>,
    /// Whether a meeting needed the link throughout the sample; `None` from release 0.6.0.
    #[serde(default)]
    pub(super) is_needed: Option<bool>,
    /// Whether the link was needed but down throughout the sample.
    #[serde(skip)]
    pub(super) stays_down: bool,
    /// Whether video is reduced because of the operator's limit, which is no fault.
    #[serde(default)]
    pub(crate) is_at_limit: bool,
    /// Set if the link is lossy or full.
    #[serde(default)]
    pub(crate) bad: Option<BadLink>,
}

impl LinkQuality {
    /// Whether the link is closed, and its node does not report a need for it. Only release 0.6.0 lists such links, and
    /// they are down if a meeting's routes use them.
    pub(super) fn is_idle(&self) -> bool {
        self.round_trip_ms.is_none() && self.is_needed != Some(true)
    }

    /// Adds the verdict that release 0.6.0 leaves to the asking node.
    pub(super) fn complete(&mut self, from: NodeId) {
        if self.is_needed.is_none() {
            #[expect(clippy::cast_possible_truncation, reason = "the loss is at most 100 %")]
            let loss = self.loss_percent.map(|percent| (percent * 10.0).round() as u32);
            let lossy = |loss| BadLink { from, to: self.peer, loss_permille: Some(loss), full_at_kbps: None };
            self.bad = loss.filter(|loss| *loss >= LOSS_PERMILLE.0).map(lossy);
        }
    }

    /// What the history of a meeting keeps of this link. The history averages consecutive samples of a bad link, so
    /// the samples in which an outage begins and ends have no fault.
    pub(super) const fn stored(&self, from: NodeId) -> Option<BadLink> {
        match self.round_trip_ms {
            _ if self.stays_down => Some(down(from, self.peer)),
            Some(_) => self.bad,
            None => None,
        }
    }

    pub(super) const fn condition(&self) -> RelayCondition {
        match self.bad {
            _ if self.round_trip_ms.is_none() => RelayCondition::Down,
            Some(BadLink { loss_permille: Some(_), .. }) => RelayCondition::Lossy,
            Some(_) => RelayCondition::Full,
            None => RelayCondition::Up,
        }
    }
}

/// Compares each reading of a node's links with the previous one.
#[derive(Debug, Default)]
pub(super) struct LinkSampler(BTreeMap<NodeId, Reading>);

#[derive(Debug)]
struct Reading {
    stats: LinkStats,
    is_needed: bool,
    /// Whether this sample alone lost too many packets.
    loses: bool,
    /// Whether this sample alone lacked bandwidth.
    lacks_rate: bool,
    is_lossy: bool,
}

impl LinkSampler {
    /// Takes the statistics of the links from `node`, each with whether a meeting needs it. Omits idle links from the
    /// result.
    pub(super) fn handle_reading(
        &mut self,
        node: NodeId,
        links: impl IntoIterator<Item = (LinkStats, bool)>,
    ) -> Vec<LinkQuality> {
        let before = std::mem::take(&mut self.0);
        let sample = |(stats, is_needed): (LinkStats, bool)| {
            let (quality, reading) = judge(node, before.get(&stats.peer), stats, is_needed);
            self.0.insert(quality.peer, reading);
            quality
        };
        links.into_iter().map(sample).filter(|link| !link.is_idle()).collect()
    }
}

/// A fault counts from its second consecutive sample. One sample may have a stall, or an estimate that is still
/// adapting to new tracks.
fn judge(from: NodeId, before: Option<&Reading>, now: LinkStats, is_needed: bool) -> (LinkQuality, Reading) {
    let added = |count: fn(&LinkStats) -> u64| count(&now).saturating_sub(before.map_or(0, |old| count(&old.stats)));
    let lost = added(|link| link.packets_lost);
    let loss = permille(lost, added(|link| link.packets_sent));
    let threshold = if before.is_some_and(|old| old.is_lossy) { LOSS_PERMILLE.1 } else { LOSS_PERMILLE.0 };
    let loses = lost >= MIN_LOST && loss >= Some(threshold);
    // Nothing from a sample that ended without a connection confirms a fault.
    let connected = before.filter(|old| old.stats.up);
    let is_lossy = loses && connected.is_some_and(|old| old.loses);

    let is_unchanged = before.is_some_and(|old| (old.stats.up, old.stats.ups) == (now.up, now.ups));
    // What is dropped for lack of a connection says nothing about the rate.
    let dropped = if now.up && is_unchanged { added(|link| link.dropped + link.displacing) } else { 0 };
    let offered = added(|link| link.datagrams_sent + link.dropped);
    let overflows = dropped >= MIN_LOST && permille(dropped, offered) >= Some(LOSS_PERMILLE.0);
    let sent_bytes = added(|link| link.datagram_bytes_sent);
    let lacks_rate = overflows
        || now.reduced_tracks + now.paused_tracks > 0
        || added(|link| link.stale_bytes) >= MIN_STALE_BYTES.max(sent_bytes / 20);
    let is_limited = lacks_rate && connected.is_some_and(|old| old.lacks_rate);
    // The operator's limit sheds video, but fills no queue.
    let is_at_limit = is_limited && now.is_capped && !overflows;
    let sent_rate = sent_bytes * 8 / u64::from(SAMPLE_SECONDS);
    let rate = now.estimate.filter(|_| !now.is_capped).unwrap_or(sent_rate);
    let full_at_kbps = (is_limited && !is_at_limit).then(|| u32::try_from(rate / 1000).unwrap_or(u32::MAX));

    let bad = BadLink { from, to: now.peer, loss_permille: loss.filter(|_| is_lossy), full_at_kbps };
    let stays_needed = is_needed && before.is_some_and(|old| old.is_needed);
    let quality = LinkQuality {
        peer: now.peer,
        round_trip_ms: now.rtt_micros.map(|micros| (micros / 100) as f64 / 10.0),
        loss_percent: loss.map(percent),
        is_needed: Some(stays_needed),
        stays_down: stays_needed && !now.up && is_unchanged,
        is_at_limit,
        bad: (is_lossy || full_at_kbps.is_some()).then_some(bad),
    };
    (quality, Reading { stats: now, is_needed, loses, lacks_rate, is_lossy })
}

/// A link that is down.
pub(super) const fn down(from: NodeId, to: NodeId) -> BadLink {
    BadLink { from, to, loss_permille: Some(DOWN_PERMILLE), full_at_kbps: None }
}

fn permille(part: u64, all: u64) -> Option<u32> {
    (part * 1000).checked_div(all).map(|permille| u32::try_from(permille).unwrap_or(1000).min(1000))
}

fn percent(permille: u32) -> f64 {
    f64::from(permille) / 10.0
}

/// What is wrong with a link, such as "link from node 1 to node 2 loses 10.2 % of its packets".
pub(crate) fn present_fault(link: &BadLink) -> String {
    fault(link, "loses", "is")
}

/// Like [`present_fault`], in the past tense.
pub(super) fn past_fault(link: &BadLink) -> String {
    fault(link, "lost", "was")
}

fn fault(link: &BadLink, loses: &str, is: &str) -> String {
    let lossy = link.loss_permille.map(|loss| match loss {
        DOWN_PERMILLE => format!("{is} down"),
        _ => format!("{loses} {} % of its packets", percent(loss)),
    });
    let full = link.full_at_kbps.map(|kbps| format!("{is} full at {kbps} kbit/s"));
    let faults: Vec<String> = lossy.into_iter().chain(full).collect();
    format!("link from node {} to node {} {}", link.from, link.to, faults.join(" and "))
}

/// What to do about a bad link, in lower case.
pub(crate) fn advice(state: &State, link: &BadLink) -> String {
    let (from, to) = link.ends();
    let lossy = link.loss_permille.map(|loss| match loss {
        DOWN_PERMILLE => {
            "check that both nodes run, and allow UDP between their `media_link.advertise` addresses".to_owned()
        }
        _ => format!(
            "find the hop that drops packets, for example with `mtr` from node {from} to node {to}; if \
             `plenary_link_receive_dropped_total` rises on node {to}, give that node more CPU or larger socket buffers"
        ),
    });
    let full = link.full_at_kbps.map(|_| {
        format!(
            "give the network from node {from} to node {to} more bandwidth, or move other traffic off it; if the \
             network has room, give node {from} more CPU"
        )
    });
    let crosses_zones = state.node(from).zip(state.node(to)).is_some_and(|(from, to)| from.zone != to.zone);
    let limit = (full.is_some() && crosses_zones).then(|| {
        "if the network's limit is intended, set `media_link.zone_limits_mbps` just below the total rate between the \
         two zones"
            .to_owned()
    });
    Vec::from_iter([lossy, full, limit].into_iter().flatten()).join("; ")
}
