//! What a person hears and sees of another during a period, judged from the packets that their client has received.

use std::ops::Range;
use std::time::{Duration, Instant};

use super::{Received, ms};

/// The bytes of IP, UDP, QUIC and the relay around a payload.
const HEADERS: usize = 85;
/// Speech that is this much later than the earliest counts as lost.
const TOO_LATE: Duration = ms(300);
/// WebRTC's statistics count a longer time between two of 30 frames per second as a freeze.
const FREEZE: Duration = ms(183);

#[derive(Debug, Default)]
pub(crate) struct Speech {
    /// The delay of each packet beyond the shortest that the client has seen.
    delays: Vec<Duration>,
    expected: usize,
    /// The bytes that the packets have taken on the link.
    pub(crate) bytes: usize,
    pub(crate) longest_gap: Duration,
}

impl Speech {
    /// Adds the audio from one publisher.
    pub(crate) fn add(&mut self, packets: &[Received], period: &Range<Instant>) {
        let age = |packet: &Received| ms((packet.timestamp - packets[0].timestamp.min(packet.timestamp)) / 48);
        let start = packets.iter().map(|packet| packet.at - age(packet)).min().unwrap();
        let mut heard: Vec<(Instant, Duration)> =
            packets.iter().map(|packet| (start + age(packet), packet.at - (start + age(packet)))).collect();
        heard.sort();
        heard.dedup_by_key(|(due, _)| *due);
        heard.retain(|(due, delay)| period.contains(due) && *delay < TOO_LATE);
        let times: Vec<Instant> =
            [period.start].into_iter().chain(heard.iter().map(|one| one.0)).chain([period.end]).collect();
        self.longest_gap = times.array_windows().map(|[one, next]| *next - *one).fold(self.longest_gap, Duration::max);
        self.expected += usize::try_from((period.end - period.start).as_millis() / 20).unwrap();
        self.bytes += heard.len() * (HEADERS + packets[0].bytes);
        self.delays.extend(heard.iter().map(|(_, delay)| *delay));
        self.delays.sort();
    }

    pub(crate) fn loss(&self) -> f64 {
        1.0 - self.delays.len() as f64 / self.expected as f64
    }

    pub(crate) fn delay(&self, percentile: usize) -> Duration {
        self.delays[(self.delays.len() - 1) * percentile / 100]
    }
}

#[derive(Debug, Default)]
pub(crate) struct Video {
    frozen: Duration,
    watched: Duration,
    /// The bytes that the decodable frames have taken on the link.
    pub(crate) bytes: usize,
}

impl Video {
    /// Adds the video from one publisher. A frame is decoded once all packets since its keyframe have arrived.
    pub(crate) fn add(&mut self, packets: &[Received], period: &Range<Instant>) {
        let mut packets = packets.to_vec();
        packets.sort_by_key(|packet| (packet.sequence, packet.at));
        packets.dedup_by_key(|packet| packet.sequence);
        let (mut shown, mut chain, mut bytes) = (vec![period.start, period.end], None::<(u64, Instant)>, 0);
        for packet in packets {
            let before = chain.filter(|(sequence, _)| sequence + 1 == packet.sequence).map(|(_, at)| at.max(packet.at));
            let ready = if packet.starts_keyframe { Some(packet.at) } else { before };
            chain = ready.map(|at| (packet.sequence, at));
            bytes = HEADERS + packet.bytes + if packet.starts_keyframe || before.is_none() { 0 } else { bytes };
            if let Some(at) = ready.filter(|_| packet.marker) {
                shown.extend(period.contains(&at).then_some(at));
                self.bytes += std::mem::take(&mut bytes) * usize::from(period.contains(&at));
            }
        }
        shown.sort();
        self.frozen +=
            shown.array_windows().map(|[one, next]| *next - *one).filter(|gap| *gap > FREEZE).sum::<Duration>();
        self.watched += period.end - period.start;
    }

    /// The share of the time, including that in which the video was paused.
    pub(crate) fn frozen(&self) -> f64 {
        self.frozen.div_duration_f64(self.watched)
    }
}
