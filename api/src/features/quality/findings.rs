//! Turns periods into findings: what went wrong, when, and where. These are pure functions.

#[cfg(test)]
pub(super) mod tests;

use plenary_directory::model::{
    BadLink, LayerSeconds, MoveCause, NodeId, NodeMove, ParticipantId, QualityPeriod, QualityProblem, Timestamp,
    Traffic,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A problem that returns within this many milliseconds belongs to the same finding.
const PAUSE_MS: u64 = 30_000;

/// From this utilisation in percent on, a worker drops and delays packets itself.
const SATURATED_PERCENT: u8 = 90;

/// The quality is poor if problems lasted this many milliseconds, or a tenth of the measured time.
const POOR_MS: u64 = 60_000;

/// The quality is poor from this number of lost connections on.
const POOR_LOSSES: usize = 2;

/// For how many milliseconds a period describes the present. A node reports at least once a minute.
const CURRENT_MS: u64 = 120_000;

/// The maximum number of findings about other participants.
const SENDERS_MAX: usize = 3;

/// The number of unexplained freezes in one period from which the relays are suspected.
const RELAY_FREEZES: u32 = 2;

/// The uplink loss in tenths of a percent from which a sender explains lost speech. It is below the threshold of relay
/// loss, because it is an average of audio and video over a longer time.
const SENDER_LOSS_PERMILLE: u32 = 10;

/// The loss that nodes store for a link that is down.
const DOWN_PERMILLE: u32 = 1000;

/// The symptom that a finding is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "QualitySymptom")]
pub(super) enum Symptom {
    /// The media worker was overloaded.
    Overload,
    /// Packets to the node were lost.
    UplinkLoss,
    /// The video from a camera stopped before it reached its node.
    UplinkFreezes,
    /// Packets from the node were lost.
    DownlinkLoss,
    /// Video was paused, because the downlink was too slow.
    LowBandwidth,
    /// The round-trip time was long.
    HighDelay,
    /// The video of others stopped on its way through the cluster.
    RelayFreezes,
    /// The speech of others was lost on its way through the cluster.
    RelayLoss,
}

/// Where a problem arose.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "QualityCause")]
pub enum Cause {
    /// The participant's device, or their network towards the node.
    Uplink,
    /// The participant's network from the node.
    Downlink,
    /// The participant's network, in an unknown direction.
    Network,
    /// The device, network or node of another participant.
    Sender,
    /// The participant's node, which was overloaded.
    Node,
    /// The links between nodes.
    Relay,
}

/// A rating of a participant's quality. The problems of other participants don't count.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "QualityRating")]
pub enum Rating {
    /// A problem continues, or problems lasted for a minute or for a tenth of the time.
    Poor,
    /// There were short problems.
    Fair,
    Good,
    /// Nothing has been measured.
    Unknown,
}

/// A problem over some time.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Finding {
    pub(super) symptom: Symptom,
    pub(super) cause: Cause,
    /// The merged periods that had the problem. For [`Cause::Sender`], they are the sender's.
    pub(super) period: QualityPeriod,
    /// The time with the problem in milliseconds, without the pauses.
    pub(super) millis: u64,
    pub(super) is_ongoing: bool,
    pub(super) sender: Option<ParticipantId>,
    /// For [`Cause::Relay`], the bad link that led to the participant's node at the time.
    pub(super) link: Option<BadLink>,
}

/// A link that was bad while it carried a meeting, with no pause longer than [`PAUSE_MS`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct LinkFinding {
    pub(super) link: BadLink,
    pub(super) from: Timestamp,
    pub(super) to: Timestamp,
    /// The sum of the durations of all measurements in milliseconds.
    weight: u64,
}

impl Finding {
    /// The media in the direction of the symptom.
    pub(super) const fn traffic(&self) -> Option<&Traffic> {
        match self.symptom {
            Symptom::UplinkLoss | Symptom::UplinkFreezes => Some(&self.period.uplink),
            Symptom::DownlinkLoss | Symptom::LowBandwidth | Symptom::RelayFreezes => Some(&self.period.downlink),
            Symptom::RelayLoss => Some(&self.period.relayed_audio),
            Symptom::Overload | Symptom::HighDelay => None,
        }
    }

    /// Whether the small layer was the largest one in use for at least four fifths of the time with video.
    pub(super) fn has_only_small_layer(&self) -> bool {
        self.traffic().is_some_and(|traffic| {
            let LayerSeconds { small, medium, large } = traffic.layers;
            small > 0 && u64::from(small) >= 4 * (u64::from(medium) + u64::from(large))
        })
    }

    /// Whether the problem impairs the media that others receive from this participant.
    pub(super) const fn affects_others(&self) -> bool {
        matches!(self.symptom, Symptom::UplinkLoss | Symptom::UplinkFreezes)
    }

    fn overlaps(&self, period: &QualityPeriod) -> bool {
        self.period.from < period.to && period.from < self.period.to
    }

    fn node(&self) -> NodeId {
        self.period.node
    }
}

/// Whether the last period describes the present. Later ones are missing if a quota or the memory is used up.
pub(super) fn is_current(periods: &[QualityPeriod], now: Timestamp) -> bool {
    periods.last().is_some_and(|last| now.millis_since(last.to) <= CURRENT_MS)
}

/// The findings from a participant's own periods. With `may_continue`, the problems of the last period are ongoing.
pub(super) fn own_findings(periods: &[QualityPeriod], may_continue: bool) -> Vec<Finding> {
    let mut findings = Vec::new();
    for (place, period) in periods.iter().enumerate() {
        let is_saturated =
            period.problems.contains(&QualityProblem::Overload) && period.load_percent >= SATURATED_PERCENT;
        for problem in &period.problems {
            let (symptom, cause) = match problem {
                QualityProblem::Overload => (Symptom::Overload, Cause::Node),
                QualityProblem::UplinkLoss => (Symptom::UplinkLoss, Cause::Uplink),
                // Loss explains the freezes, and its finding counts them.
                QualityProblem::UplinkFreezes if period.problems.contains(&QualityProblem::UplinkLoss) => continue,
                QualityProblem::UplinkFreezes => (Symptom::UplinkFreezes, Cause::Uplink),
                QualityProblem::DownlinkLoss => (Symptom::DownlinkLoss, Cause::Downlink),
                QualityProblem::LowBandwidth => (Symptom::LowBandwidth, Cause::Downlink),
                QualityProblem::HighDelay => (Symptom::HighDelay, Cause::Network),
                QualityProblem::RelayLoss => (Symptom::RelayLoss, Cause::Relay),
            };
            let cause = if is_saturated { Cause::Node } else { cause };
            add(&mut findings, symptom, cause, period, may_continue && place + 1 == periods.len());
        }
    }
    findings
}

/// Extends the finding that a period continues, or starts a new one.
fn add(findings: &mut Vec<Finding>, symptom: Symptom, cause: Cause, period: &QualityPeriod, is_ongoing: bool) {
    let continued = findings.iter_mut().rfind(|one| (one.symptom, one.cause) == (symptom, cause)).filter(|one| {
        // A participant takes the problems of their own network along to another node.
        let is_same_place = cause != Cause::Node || one.node() == period.node;
        is_same_place && period.from.millis_since(one.period.to) <= PAUSE_MS
    });
    if let Some(one) = continued {
        one.period.absorb(period);
        (one.millis, one.is_ongoing) = (one.millis + period.millis(), is_ongoing);
    } else {
        let (millis, period) = (period.millis(), period.clone());
        findings.push(Finding { symptom, cause, period, millis, is_ongoing, sender: None, link: None });
    }
}

/// The findings about the media that a participant received. `senders` are the findings that affect others, of those
/// who were in the participant's room.
pub(super) fn received_findings(
    periods: &[QualityPeriod],
    is_connected: bool,
    senders: &[(ParticipantId, &Finding)],
) -> Vec<Finding> {
    let was_received = |finding: &Finding| {
        let mut during = periods.iter().filter(|period| finding.overlaps(period));
        // Only those who were shown a camera see it freeze.
        let needs_freezes = finding.symptom == Symptom::UplinkFreezes;
        during.any(|period| period.downlink.kilobits > 0 && (!needs_freezes || period.downlink.freezes > 0))
    };
    let mut received: Vec<_> = senders.iter().filter(|(_, finding)| was_received(finding)).collect();
    received.sort_by_key(|(_, finding)| std::cmp::Reverse((finding.is_ongoing, finding.millis)));
    let of_sender = |(id, finding): &(ParticipantId, &Finding)| Finding {
        cause: Cause::Sender,
        sender: Some(*id),
        is_ongoing: finding.is_ongoing && is_connected,
        ..Finding::clone(finding)
    };
    let mut findings: Vec<Finding> = received.into_iter().take(SENDERS_MAX).map(of_sender).collect();

    for period in periods.iter().filter(|period| period.downlink.freezes >= RELAY_FREEZES) {
        let is_near = |finding: &Finding| is_near(&finding.period, period.from, period.to);
        let is_explained = period.problems.contains(&QualityProblem::Overload)
            || senders.iter().any(|(_, finding)| finding.period.uplink.freezes > 0 && is_near(finding));
        if !is_explained {
            add(&mut findings, Symptom::RelayFreezes, Cause::Relay, period, false);
        }
    }
    findings
}

/// The bad links in the periods of all participants. An outage is a finding of its own.
pub(super) fn link_findings<'p>(periods: impl Iterator<Item = &'p QualityPeriod>) -> Vec<LinkFinding> {
    let mut measured = Vec::new();
    for period in periods {
        let (from, to, weight) = (period.from, period.to, period.millis());
        measured.extend(period.bad_links.iter().map(|link| LinkFinding { link: *link, from, to, weight }));
    }
    let kind = |one: &LinkFinding| (one.link.ends(), one.link.loss_permille == Some(DOWN_PERMILLE));
    measured.sort_by_key(|one| (kind(one), one.from));
    measured.dedup_by(|next, known| {
        let continues = kind(next) == kind(known) && next.from.millis_since(known.to) <= PAUSE_MS;
        if continues {
            known.link.absorb(&next.link, [known.weight, next.weight]);
            (known.to, known.weight) = (known.to.max(next.to), known.weight + next.weight);
        }
        continues
    });
    measured.sort_by_key(|one| (one.link.ends(), one.from));
    measured
}

/// Whether the uplink lost enough for listeners on other nodes to miss speech, even below the sender's threshold.
pub(super) fn has_lossy_uplink(period: &QualityPeriod) -> bool {
    period.uplink.loss_permille() >= Some(SENDER_LOSS_PERMILLE)
}

/// Adds the bad link to the findings about relays. Without one, lost speech that the senders' uplinks explain is
/// removed, because it never reached a relay. `lossy` are the senders' periods with a [lossy uplink](has_lossy_uplink).
pub(super) fn attribute_to_links(findings: &mut Vec<Finding>, links: &[LinkFinding], lossy: &[&QualityPeriod]) {
    for one in findings.iter_mut().filter(|one| one.cause == Cause::Relay) {
        let near = links.iter().filter(|bad| bad.link.to == one.node() && is_near(&one.period, bad.from, bad.to));
        one.link = near.map(|bad| bad.link).max_by_key(|link| link.loss_permille);
    }
    findings.retain(|one| {
        let near =
            lossy.iter().filter(|theirs| theirs.node != one.node() && is_near(&one.period, theirs.from, theirs.to));
        let is_unexplained = || 2 * near.map(|theirs| theirs.millis()).sum::<u64>() < one.millis;
        one.symptom != Symptom::RelayLoss || one.link.is_some() || is_unexplained()
    });
}

/// Whether a period is at most [`PAUSE_MS`] away from a time range. Nodes don't sample at the same moments.
fn is_near(period: &QualityPeriod, from: Timestamp, to: Timestamp) -> bool {
    period.from.millis_since(to) <= PAUSE_MS && from.millis_since(period.to) <= PAUSE_MS
}

/// Sorts findings by importance: the participant's own first, then those that continue, then the longest. An overload
/// precedes its effects.
pub(super) fn sort(findings: &mut [Finding]) {
    findings.sort_by_key(|one| {
        let is_effect = one.cause == Cause::Node && one.symptom != Symptom::Overload;
        (one.cause == Cause::Sender, !one.is_ongoing, is_effect, std::cmp::Reverse(one.millis), one.period.from)
    });
}

/// The number of moves that interrupted the call. The others were planned.
pub(super) fn lost_connections(moves: &[NodeMove]) -> usize {
    moves.iter().filter(|one| matches!(one.cause, MoveCause::ConnectionLost | MoveCause::NodeDown)).count()
}

pub(super) fn rating(periods: &[QualityPeriod], findings: &[Finding], moves: &[NodeMove]) -> Rating {
    match lost_connections(moves) {
        0 => measured_rating(periods, findings),
        POOR_LOSSES.. => Rating::Poor,
        _ => measured_rating(periods, findings).min(Rating::Fair),
    }
}

fn measured_rating(periods: &[QualityPeriod], findings: &[Finding]) -> Rating {
    let own = || findings.iter().filter(|one| one.cause != Cause::Sender);
    let measured: u64 = periods.iter().map(QualityPeriod::millis).sum();
    let is_troubled = |period: &&QualityPeriod| {
        // Speech that a sender lost has no finding.
        let has_finding = || own().any(|one| one.symptom == Symptom::RelayLoss && one.overlaps(period));
        period.problems.iter().any(|problem| *problem != QualityProblem::RelayLoss || has_finding())
    };
    let troubled: u64 = periods.iter().filter(is_troubled).map(QualityPeriod::millis).sum();
    if periods.is_empty() {
        Rating::Unknown
    } else if own().next().is_none() {
        Rating::Good
    } else if own().any(|one| one.is_ongoing) || troubled >= POOR_MS.min(measured / 10) {
        Rating::Poor
    } else {
        Rating::Fair
    }
}
