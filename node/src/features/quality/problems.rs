//! Turns two readings of a session's counters into a period, and decides which problems it has.

use std::collections::BTreeSet;

use plenary_directory::model::{
    LayerSeconds, MediaTransport, NodeId, QualityPeriod, QualityProblem, Timestamp, Traffic,
};
use plenary_media::io::Transport;
use plenary_media::stats::{DirectionStats, LayerRank, QualityStats};

/// The packet loss in tenths of a percent at which a problem begins, and below which it ends. Retransmission and
/// redundant audio hide lower loss.
const LOSS_PERMILLE: (u32, u32) = (50, 30);

/// The same for relayed audio, which is counted after all repairs.
const RELAY_LOSS_PERMILLE: (u32, u32) = (30, 10);

/// Fewer lost packets than this in one sample may be chance.
const MIN_LOST: u32 = 5;

/// The round-trip time in milliseconds at which a problem begins, and below which it ends. With the delays in the
/// clients, this approaches the one-way limit of 400 ms in ITU-T G.114.
const ROUND_TRIP_MS: (u32, u32) = (400, 300);

/// The utilisation in percent from which a worker drops and delays packets. `media.hard_limit` only limits admission.
pub(super) const OVERLOAD_PERCENT: u8 = 90;

/// Where and when a sample was taken.
#[derive(Debug, Clone, Copy)]
pub(super) struct Circumstances {
    pub(super) from: Timestamp,
    pub(super) to: Timestamp,
    pub(super) node: NodeId,
    pub(super) worker: u16,
    pub(super) load_percent: u8,
}

/// The period between two readings. `before` is `None` for a new session, and `known` has the previous sample's problems.
pub(super) fn sample(
    at: Circumstances,
    before: Option<&QualityStats>,
    now: &QualityStats,
    known: &BTreeSet<QualityProblem>,
) -> QualityPeriod {
    let seconds = small((at.to.millis_since(at.from) + 500) / 1000);
    let uplink = traffic(before.map(|before| before.uplink).unwrap_or_default(), now.uplink, seconds);
    let downlink = traffic(before.map(|before| before.downlink).unwrap_or_default(), now.downlink, seconds);
    #[expect(clippy::cast_possible_truncation, reason = "the estimate is at most 100 Mbit/s")]
    let available_kbps = now.path.estimate.map(|bits| (bits / 1000.0) as u32);
    QualityPeriod {
        from: at.from,
        to: at.to,
        node: at.node,
        worker: at.worker,
        transport: match now.path.transport {
            Some(Transport::Udp) | None => MediaTransport::Udp,
            Some(Transport::Tcp) => MediaTransport::Tcp,
            Some(Transport::Turn) => MediaTransport::Turn,
        },
        uplink,
        downlink,
        round_trip_ms: round_trip_ms(now),
        available_kbps,
        load_percent: at.load_percent,
        problems: problems(before, now, at.load_percent, known),
        relayed_audio: relayed_audio(before, now),
        bad_links: Vec::new(),
    }
}

/// The problems between two readings. Those in `known` have a lower threshold, so that they do not come and go.
pub(super) fn problems(
    before: Option<&QualityStats>,
    now: &QualityStats,
    load_percent: u8,
    known: &BTreeSet<QualityProblem>,
) -> BTreeSet<QualityProblem> {
    let uplink = traffic(before.map(|before| before.uplink).unwrap_or_default(), now.uplink, 0);
    let downlink = traffic(before.map(|before| before.downlink).unwrap_or_default(), now.downlink, 0);
    let threshold = |problem, (begins, ends): (u32, u32)| if known.contains(&problem) { ends } else { begins };
    let is_lossy = |problem, traffic: &Traffic, permille| {
        traffic.lost >= MIN_LOST && traffic.loss_permille() >= Some(threshold(problem, permille))
    };
    let has = |problem: &QualityProblem| match *problem {
        QualityProblem::Overload => load_percent >= OVERLOAD_PERCENT,
        QualityProblem::UplinkLoss => is_lossy(*problem, &uplink, LOSS_PERMILLE),
        QualityProblem::UplinkFreezes => uplink.freezes > 0,
        QualityProblem::DownlinkLoss => is_lossy(*problem, &downlink, LOSS_PERMILLE),
        // Video is often paused for a moment while the estimate of a new session rises.
        QualityProblem::LowBandwidth => now.lacks_bandwidth && before.is_some_and(|before| before.lacks_bandwidth),
        QualityProblem::HighDelay => round_trip_ms(now) >= Some(threshold(*problem, ROUND_TRIP_MS)),
        QualityProblem::RelayLoss => is_lossy(*problem, &relayed_audio(before, now), RELAY_LOSS_PERMILLE),
    };
    QualityProblem::ALL.into_iter().filter(has).collect()
}

fn relayed_audio(before: Option<&QualityStats>, now: &QualityStats) -> Traffic {
    traffic(before.map(|before| before.relayed_audio).unwrap_or_default(), now.relayed_audio, 0)
}

fn round_trip_ms(stats: &QualityStats) -> Option<u32> {
    stats.path.round_trip.map(|time| u32::try_from(time.as_millis()).unwrap_or(u32::MAX))
}

fn traffic(before: DirectionStats, now: DirectionStats, seconds: u32) -> Traffic {
    let seconds_of = |rank| if now.layer == Some(rank) { seconds } else { 0 };
    Traffic {
        packets: small(now.packets.saturating_sub(before.packets)),
        lost: small(now.lost.saturating_sub(before.lost)),
        kilobits: now.bytes.saturating_sub(before.bytes) * 8 / 1000,
        freezes: small(now.freezes.saturating_sub(before.freezes)),
        layers: LayerSeconds {
            small: seconds_of(LayerRank::Small),
            medium: seconds_of(LayerRank::Medium),
            large: seconds_of(LayerRank::Large),
        },
    }
}

fn small(count: u64) -> u32 {
    u32::try_from(count).unwrap_or(u32::MAX)
}
