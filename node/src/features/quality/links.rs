//! Decides whether a media link from this node is lossy or full, and puts that into words. It does no I/O.
//!
//! Metrics, alerts, `doctor`, `explain`, the history and the REST API all use this verdict, and have no thresholds of
//! their own.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use plenary_api::ports::relays::RelayCondition;
use plenary_directory::model::{BadLink, NodeId};
use serde::{Deserialize, Serialize};

use crate::link::LinkStats;

/// The packet loss in tenths of a percent at which a link becomes lossy, and below which it recovers. Its loss hits
/// everyone behind it, and adds to their own.
const LOSS_PERMILLE: (u32, u32) = (20, 10);

/// Fewer lost packets than this in one sample may be chance, as on an almost idle link.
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
    /// Whether a meeting needed the link throughout the sample.
    #[serde(default)]
    pub(super) is_needed: bool,
    /// Whether video is reduced because of the operator's limit, which is no fault.
    #[serde(default)]
    pub(super) is_at_limit: bool,
    #[serde(default)]
    pub(crate) bad: Option<BadLink>,
}

impl LinkQuality {
    /// Whether the link is closed because nobody needs it, or is still being opened.
    pub(super) const fn is_idle(&self) -> bool {
        self.round_trip_ms.is_none() && !self.is_needed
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
            let quality = judge(node, before.get(&stats.peer), &stats, is_needed);
            let is_lossy = quality.condition() == RelayCondition::Lossy;
            self.0.insert(stats.peer, Reading { stats, is_needed, is_lossy });
            quality
        };
        links.into_iter().map(sample).filter(|link| !link.is_idle()).collect()
    }
}

fn judge(from: NodeId, before: Option<&Reading>, now: &LinkStats, is_needed: bool) -> LinkQuality {
    let added = |count: fn(&LinkStats) -> u64| count(now).saturating_sub(before.map_or(0, |old| count(&old.stats)));
    let lost = added(|link| link.packets_lost);
    let loss = (lost * 1000).checked_div(added(|link| link.packets_sent));
    let loss = loss.map(|permille| u32::try_from(permille).unwrap_or(1000).min(1000));
    let threshold = if before.is_some_and(|old| old.is_lossy) { LOSS_PERMILLE.1 } else { LOSS_PERMILLE.0 };
    let loss_permille = loss.filter(|loss| lost >= MIN_LOST && *loss >= threshold);

    // Video is often reduced for a moment, while the estimate adapts to new tracks.
    let sheds = |link: &LinkStats| link.reduced_tracks + link.paused_tracks > 0;
    let lacks_rate = sheds(now) && before.is_some_and(|old| sheds(&old.stats))
        || added(|link| link.stale_bytes) >= MIN_STALE_BYTES.max(added(|link| link.datagram_bytes_sent) / 20);
    let estimate_kbps = now.estimate.map(|bits| u32::try_from(bits / 1000).unwrap_or(u32::MAX));
    let full_at_kbps = estimate_kbps.filter(|_| lacks_rate && !now.is_capped);

    let is_bad = loss_permille.is_some() || full_at_kbps.is_some();
    LinkQuality {
        peer: now.peer,
        round_trip_ms: now.rtt_micros.map(|micros| (micros / 100) as f64 / 10.0),
        loss_percent: loss.map(percent),
        is_needed: is_needed && before.is_some_and(|old| old.is_needed),
        is_at_limit: lacks_rate && now.is_capped,
        bad: is_bad.then_some(BadLink { from, to: now.peer, loss_permille, full_at_kbps }),
    }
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
    let lossy = link.loss_permille.map(|loss| format!("{loses} {} % of its packets", percent(loss)));
    let full = link.full_at_kbps.map(|kbps| format!("{is} full at {kbps} kbit/s"));
    let faults: Vec<String> = lossy.into_iter().chain(full).collect();
    format!("link from node {} to node {} {}", link.from, link.to, faults.join(" and "))
}

/// What to do about a bad link, in lower case.
pub(crate) fn advice(BadLink { from, to, loss_permille, .. }: &BadLink) -> String {
    if loss_permille.is_some() {
        format!(
            "find the hop that drops packets, for example with `mtr` from node {from} to node {to}; if \
             `plenary_link_receive_dropped_total` rises on node {to}, give that node more CPU or larger socket buffers"
        )
    } else {
        format!(
            "give the network from node {from} to node {to} more bandwidth, or move other traffic off it; if the limit \
             is intended, set `media_link.zone_limits_mbps` just below it"
        )
    }
}
