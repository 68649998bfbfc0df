//! The scenarios with whole `Sfu`s.

use std::time::Duration;

use anyhow::ensure;

use crate::client::Publishes;
use crate::simulation::{RtcpCounts, Simulation};

/// The names of all scenarios, for the error message.
pub(crate) const NAMES: &str =
    "forwarder, fanout-1, fanout-25, livekit-25, audio-3x10, room-4, seminar-12, relay, viewers-100, viewers-2000";

/// The deadline for all clients to connect after their offers. One second normally suffices, but a lost DTLS flight may
/// have to be retransmitted.
const CONNECT: Duration = Duration::from_secs(5);
/// The warm-up before counting starts, in which keyframes and first reports arrive, retransmission caches fill, and
/// speakers are ranked.
const WARM_UP: Duration = Duration::from_secs(2);
/// The time between the starts of the participants of a call, so that their packets arrive separately.
const STAGGER: Duration = Duration::from_micros(4_700);
/// The number of participants of a seminar who are not muted.
const SPEAKERS: usize = 3;
/// The deadline for a scenario, longer than any of them takes.
const DEADLINE: Duration = Duration::from_secs(600);

/// The participants of a scenario.
#[derive(Debug)]
pub(crate) struct Scenario {
    publishers: usize,
    publishes: Publishes,
    subscribers: usize,
    /// The number of nodes. If there are several, the subscribers are on the last one, and the publishers on the others.
    nodes: u8,
    /// How often the scenario is repeated. str0m keeps its streams in hash maps whose order differs between sessions,
    /// which affects the cost of a packet. With few sessions, more rounds are needed for a stable average.
    rounds: u64,
    /// Whether the sessions are those of LiveKit's clients.
    is_livekit: bool,
}

impl Scenario {
    /// The scenario with this name.
    pub(crate) fn named(name: &str) -> Option<Self> {
        let both = Publishes::SoundAndPicture;
        let (publishers, publishes, subscribers, nodes, rounds) = match name {
            "fanout-1" => (1, both, 1, 1, 6),
            "fanout-25" | "livekit-25" => (1, both, 25, 1, 1),
            "audio-3x10" => (3, Publishes::Sound, 10, 1, 3),
            "room-4" => (4, Publishes::InCall, 0, 1, 1),
            "seminar-12" => (12, Publishes::InSeminar, 0, 1, 1),
            "relay" => (1, both, 1, 2, 6),
            // Measures one of four nodes, which serves a quarter of the viewers.
            "viewers-100" => (3, Publishes::Sound, 25, 4, 1),
            "viewers-2000" => (3, Publishes::Sound, 500, 4, 1),
            _ => return None,
        };
        Some(Self { publishers, publishes, subscribers, nodes, rounds, is_livekit: name.starts_with("livekit") })
    }
}

/// Runs all rounds until subscribers have received at least `packets` packets after the warm-ups; returns how many.
pub(crate) fn run(scenario: &Scenario, packets: u64) -> anyhow::Result<(u64, RtcpCounts)> {
    (0..scenario.rounds).try_fold((0, RtcpCounts::default()), |(total, sum), _| {
        let (packets, rtcp) = round(scenario, packets.div_ceil(scenario.rounds))?;
        Ok((total + packets, RtcpCounts { received: sum.received + rtcp.received, sent: sum.sent + rtcp.sent }))
    })
}

fn round(scenario: &Scenario, packets: u64) -> anyhow::Result<(u64, RtcpCounts)> {
    let mut simulation = Simulation::new(scenario.nodes, scenario.is_livekit);
    let last = usize::from(scenario.nodes) - 1;
    for number in 0..scenario.publishers {
        let is_muted = scenario.publishes == Publishes::InSeminar && number >= SPEAKERS;
        simulation.join(number % last.max(1), if is_muted { Publishes::MutedInSeminar } else { scenario.publishes })?;
    }
    for _ in 0..scenario.subscribers {
        simulation.join(last, Publishes::Nothing)?;
    }
    simulation.run_until(CONNECT, |simulation| simulation.clients.iter().all(|client| client.connected))?;
    simulation.announce()?;
    let has_viewers = scenario.nodes > 2;
    simulation.clients.iter_mut().for_each(|client| client.only_counts = has_viewers);
    let now = simulation.now;
    let is_call = matches!(scenario.publishes, Publishes::InCall | Publishes::InSeminar);
    let stagger = if is_call { STAGGER } else { Duration::ZERO };
    for (number, client) in (0..).zip(&mut simulation.clients[..scenario.publishers]) {
        client.publish(now + number * stagger);
    }
    simulation.run_until(DEADLINE, |simulation| simulation.now >= now + WARM_UP)?;
    for client in simulation.clients.iter().filter(|client| client.publishes == Publishes::Nothing) {
        ensure!(client.received > 0, "{} received nothing in {WARM_UP:?}", client.address);
    }
    let before = received(&simulation);
    // For viewers, only the work of their own node counts.
    simulation.measured_from = Some(if has_viewers { last } else { 0 });
    simulation.run_until(DEADLINE, |simulation| received(simulation) >= before + packets)?;
    Ok((received(&simulation) - before, simulation.rtcp))
}

fn received(simulation: &Simulation) -> u64 {
    simulation.clients.iter().map(|client| client.received).sum()
}
