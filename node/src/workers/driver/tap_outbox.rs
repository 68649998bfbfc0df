//! Passes a worker's packets to the owners of taps. Packets are batched per turn, because waking a task costs more than
//! handling a packet.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

use metrics::Counter;
use plenary_directory::model::RoomId;
use plenary_media::io::Command;
use plenary_media::tap::{TapId, TapPacket};
use tokio::sync::mpsc;

/// The capacity of a tap's queue in packets: two seconds of media from 40 people with cameras.
const CAPACITY: usize = 16_384;

/// Counts queued and dropped packets.
#[derive(Debug, Default)]
struct Counts {
    waiting: AtomicUsize,
    dropped: AtomicU64,
}

/// The worker's end of a tap's channel.
#[derive(Debug, Clone)]
pub struct TapSender {
    batches: mpsc::Sender<Vec<TapPacket>>,
    counts: Arc<Counts>,
}

/// The tap owner's end of the channel.
#[derive(Debug)]
pub struct TapReceiver {
    batches: mpsc::Receiver<Vec<TapPacket>>,
    counts: Arc<Counts>,
    /// The packets of the batch that was taken last.
    batch: std::vec::IntoIter<TapPacket>,
}

/// Creates a tap's channel.
#[must_use]
pub fn tap_channel() -> (TapSender, TapReceiver) {
    // This channel never fills up: every batch has at least one packet, so the packet limit is reached first.
    let ((sender, receiver), counts) = (mpsc::channel(CAPACITY), Arc::<Counts>::default());
    (
        TapSender { batches: sender, counts: Arc::clone(&counts) },
        TapReceiver { batches: receiver, counts, batch: Vec::new().into_iter() },
    )
}

impl TapReceiver {
    /// The next packet that passes `is_wanted`; `None` when all senders are gone. Cancel safe.
    pub async fn next(&mut self, is_wanted: impl Fn(&TapPacket) -> bool) -> Option<TapPacket> {
        loop {
            for packet in self.batch.by_ref() {
                self.counts.waiting.fetch_sub(1, Ordering::Relaxed);
                if is_wanted(&packet) {
                    return Some(packet);
                }
            }
            self.batch = self.batches.recv().await?.into_iter();
        }
    }

    /// The number of packets dropped because the queue was full.
    #[must_use]
    pub fn dropped(&self) -> u64 {
        self.counts.dropped.load(Ordering::Relaxed)
    }
}

/// The taps of a worker, with the packets that each tap gets at the end of the turn.
#[derive(Debug, Default)]
pub(super) struct TapOutbox {
    taps: BTreeMap<TapId, Outlet>,
}

#[derive(Debug)]
struct Outlet {
    room: RoomId,
    sender: TapSender,
    batch: Vec<TapPacket>,
    /// Whether packets have been dropped since the last batch was sent.
    has_dropped: bool,
}

impl TapOutbox {
    pub(super) fn insert(&mut self, tap: TapId, room: RoomId, sender: TapSender) {
        self.taps.insert(tap, Outlet { room, sender, batch: Vec::new(), has_dropped: false });
    }

    pub(super) fn push(&mut self, tap: TapId, packet: TapPacket) {
        if let Some(outlet) = self.taps.get_mut(&tap) {
            outlet.batch.push(packet);
        }
    }

    /// Sends the collected packets and counts drops. Returns commands for the `Sfu` that refresh taps that lost packets
    /// and close taps without a reader.
    pub(super) fn flush(&mut self, drops: &Counter) -> Vec<Command> {
        let mut commands = Vec::new();
        self.taps.retain(|tap, outlet| {
            let (tap, room) = (*tap, outlet.room);
            if outlet.sender.batches.is_closed() {
                commands.push(Command::CloseTap { tap, room });
                return false;
            }
            if !outlet.batch.is_empty() {
                let dropped = outlet.flush();
                drops.increment(dropped);
                if std::mem::replace(&mut outlet.has_dropped, dropped > 0) && dropped == 0 {
                    // Video that has lost packets can only continue with a keyframe.
                    commands.push(Command::RefreshTap { tap, room, cameras_of: None });
                }
            }
            true
        });
        commands
    }
}

impl Outlet {
    /// Sends the batch. Returns the number of dropped packets.
    fn flush(&mut self) -> u64 {
        let (batch, counts) = (std::mem::take(&mut self.batch), &self.sender.counts);
        let count = batch.len();
        let has_room = counts.waiting.load(Ordering::Relaxed) + count <= CAPACITY;
        // Add to the count before sending, or the receiver might subtract the packets first.
        counts.waiting.fetch_add(count, Ordering::Relaxed);
        if has_room && self.sender.batches.try_send(batch).is_ok() {
            return 0;
        }
        counts.waiting.fetch_sub(count, Ordering::Relaxed);
        let dropped = count as u64;
        counts.dropped.fetch_add(dropped, Ordering::Relaxed);
        dropped
    }
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use plenary_codec::packet::{Codec, Lag, Packet};
    use plenary_codec::temporal::Temporal;
    use plenary_directory::model::{ParticipantId, SessionId, Source, TrackId};
    use uuid::Uuid;

    use super::*;
    use crate::workers::driver::worker::clock;

    const TAP: TapId = TapId::new(1);

    fn packet(sequence: u64, now: Instant) -> TapPacket {
        let track = TrackId { session: SessionId::from_uuid(Uuid::nil()), source: Source::Microphone };
        let packet = Packet {
            sequence,
            rtp_time: 0,
            capture: now,
            origin_capture: 0,
            lag: Lag::NONE,
            marker: false,
            codec: Codec::Opus,
            keyframe: true,
            temporal: Temporal::default(),
            down_switch: false,
            audio_level: None,
            voice: None,
            payload: [1].into(),
        };
        let participant = ParticipantId::from_uuid(Uuid::nil());
        TapPacket { participant, source: track.source, track, layer: 0, packet }
    }

    /// Sends packets with these numbers in one turn.
    fn turn(outbox: &mut TapOutbox, numbers: std::ops::Range<u64>) -> Vec<Command> {
        let now = clock();
        numbers.for_each(|number| outbox.push(TAP, packet(number, now)));
        outbox.flush(&Counter::noop())
    }

    async fn next(receiver: &mut TapReceiver) -> Option<u64> {
        receiver.next(|_| true).await.map(|packet| packet.packet.sequence)
    }

    #[tokio::test]
    async fn packets_that_are_not_wanted_any_more_are_skipped() {
        let (mut outbox, (sender, mut receiver)) = (TapOutbox::default(), tap_channel());
        outbox.insert(TAP, RoomId::from_uuid(Uuid::nil()), sender);
        turn(&mut outbox, 0..3);
        turn(&mut outbox, 3..6);
        let packet = receiver.next(|packet| packet.packet.sequence >= 4).await;
        assert_eq!(packet.map(|packet| packet.packet.sequence), Some(4));
        assert_eq!(receiver.counts.waiting.load(Ordering::Relaxed), 1);
    }

    #[tokio::test]
    async fn a_slow_owner_loses_packets_and_then_gets_a_keyframe() {
        let (mut outbox, (sender, mut receiver)) = (TapOutbox::default(), tap_channel());
        outbox.insert(TAP, RoomId::from_uuid(Uuid::nil()), sender);
        let (full, more) = (CAPACITY as u64, CAPACITY as u64 + 10);
        assert!(turn(&mut outbox, 0..full).is_empty());
        assert!(turn(&mut outbox, full..more).is_empty() && receiver.dropped() == 10);
        for number in 0..full {
            assert_eq!(next(&mut receiver).await, Some(number));
        }
        let commands = turn(&mut outbox, more..more + 1);
        assert!(matches!(commands[..], [Command::RefreshTap { tap: TAP, .. }]), "{commands:?}");
        assert_eq!(next(&mut receiver).await, Some(more));
        assert!(turn(&mut outbox, more..more + 1).is_empty());
        drop(receiver);
        let commands = turn(&mut outbox, 0..0);
        assert!(matches!(commands[..], [Command::CloseTap { tap: TAP, .. }]), "{commands:?}");
        assert!(outbox.taps.is_empty());
    }
}
