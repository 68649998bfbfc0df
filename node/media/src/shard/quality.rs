//! Detects camera freezes and lost relayed audio, and collects the statistics for each session's quality history.
//!
//! A camera **freezes** when no frame of any layer reaches the shard during two consecutive layer updates, which is
//! half a second. The freeze is counted when the next frame arrives, so a camera that is switched off or a publisher who
//! leaves causes none. Screens are not watched, because they send no frames while nothing changes.

use plenary_model::{MediaKind, SessionId, Source, TrackId};

use super::track::{Track, Upstream};
use super::{Shard, ShardContext};
use crate::session::{Session, SessionKey, Sessions};
use crate::stats::{LayerRank, QualityStats};

/// The number of consecutive layer updates without a frame that make a freeze.
const SILENT_UPDATES: u32 = 2;

/// An audio packet is too late to be played once this many later ones have arrived. That is usually 200 ms.
const LATE_PACKETS: u64 = 10;

/// How many audio packets are added to the listeners' counters at a time, so that few packets have to visit them.
const BATCH_PACKETS: u64 = 50;

/// RFC 3550 §A.1: a larger jump of the sequence number is a restart, not loss.
const MAX_DROPOUT: u64 = 3_000;

/// Counts the packets of a relayed audio track that no copy or retransmission delivered in time. It can't tell those
/// that a relay lost from those that never reached the origin.
#[derive(Debug, Default)]
pub(super) struct AudioLoss {
    /// The pull that is measured. The packets between two pulls are not lost.
    pull: Option<Upstream>,
    highest: u64,
    /// Bit n is set if the packet n before the highest one is missing.
    missing: u64,
    /// The packets of the current batch, and how many of them were lost.
    packets: u64,
    lost: u64,
}

impl AudioLoss {
    /// Records a packet. At the end of a batch, returns its number of packets and how many were lost.
    fn handle_packet(&mut self, pull: Option<Upstream>, sequence: u64) -> Option<(u64, u64)> {
        if pull.is_none() || pull != self.pull || sequence.abs_diff(self.highest) > MAX_DROPOUT {
            *self = Self { pull, highest: sequence, ..Self::default() };
        }
        if let Some(age @ 0..LATE_PACKETS) = self.highest.checked_sub(sequence) {
            self.missing &= !(1 << age);
        }
        while self.highest < sequence {
            self.highest += 1;
            self.missing = (self.missing << 1) | u64::from(self.highest < sequence);
            self.packets += 1;
            self.lost += (self.missing >> LATE_PACKETS) & 1;
        }
        (self.packets >= BATCH_PACKETS).then(|| (std::mem::take(&mut self.packets), std::mem::take(&mut self.lost)))
    }
}

/// Watches the frames of one track. It starts anew whenever the track becomes live.
#[derive(Debug, Default)]
pub(super) struct FreezeDetector {
    /// Whether a frame has ended since the last layer update.
    pub(super) has_frame: bool,
    /// The number of layer updates since the last frame; `None` before the first frame.
    silent: Option<u32>,
    /// The sessions that were shown the track when its frames stopped. They are kept, because a track without frames
    /// is soon paused.
    subscribers: Vec<SessionId>,
}

impl Track {
    /// Counts an audio packet from another node for the sessions that listen to it.
    pub(super) fn count_relayed_audio(&mut self, number: u8, sequence: u64, sessions: &mut Sessions) {
        let pull = self.layer(number).and_then(|layer| layer.upstream.first().copied()).filter(|_| self.live);
        let Some((packets, lost)) = self.audio_loss.handle_packet(pull, sequence) else { return };
        for (key, _) in self.layer(number).into_iter().flat_map(|layer| &layer.subscribers) {
            if let Some(listener) = sessions.get_mut(*key) {
                listener.relayed_audio.packets += packets;
                listener.relayed_audio.lost += lost;
            }
        }
    }

    /// Ends one interval between layer updates. If a freeze has ended, returns the sessions that were shown it.
    fn poll_freeze(&mut self, id: TrackId, sessions: &Sessions) -> Option<Vec<SessionId>> {
        if std::mem::take(&mut self.freezes.has_frame) {
            let subscribers = std::mem::take(&mut self.freezes.subscribers);
            return self.freezes.silent.replace(0).filter(|silent| *silent >= SILENT_UPDATES).map(|_| subscribers);
        }
        if self.freezes.silent? == 0 {
            let shown_to = |(key, index): &(SessionKey, usize)| {
                let session = sessions.get(*key)?;
                (session.slots.get(*index)?.forwarder.current()?.track == id).then_some(session.id)
            };
            let slots = self.numbers().filter_map(|number| self.layer(number)).flat_map(|layer| &layer.subscribers);
            let mut subscribers: Vec<SessionId> = slots.filter_map(shown_to).collect();
            // A slot that is switching layers subscribes to both.
            subscribers.sort_unstable();
            subscribers.dedup();
            self.freezes.subscribers = subscribers;
        }
        self.freezes.silent = self.freezes.silent.map(|silent| silent.saturating_add(1));
        None
    }

    fn rank(&self, layer: usize) -> LayerRank {
        match layer {
            _ if layer + 1 >= self.shapes.len() => LayerRank::Large,
            0 => LayerRank::Small,
            _ => LayerRank::Medium,
        }
    }
}

impl Shard {
    /// Counts the freezes that have ended since the last layer update.
    pub(super) fn count_freezes(&mut self, context: &mut ShardContext<'_>) {
        let sessions = &mut *context.sessions;
        for (id, track) in
            self.tracks.iter_mut().filter(|(id, track)| id.source.first() == Source::Camera && track.live)
        {
            let Some(subscribers) = track.poll_freeze(*id, sessions) else { continue };
            if let Some(publisher) = sessions.key(id.session).and_then(|key| sessions.get_mut(key)) {
                publisher.uplink_freezes += 1;
            }
            for subscriber in subscribers {
                if let Some(subscriber) = sessions.key(subscriber).and_then(|key| sessions.get_mut(key)) {
                    subscriber.downlink_freezes += 1;
                }
            }
        }
    }

    /// The statistics of the connected sessions.
    pub(crate) fn quality_stats<'s>(&'s self, sessions: &'s Sessions) -> impl Iterator<Item = QualityStats> + 's {
        let connected = self.sessions.iter().filter_map(|key| sessions.get(*key)).filter(|one| one.is_connected());
        connected.map(|session| {
            let mut stats = session.quality_stats();
            stats.uplink.layer = self.sent_layer(session);
            stats.downlink.layer = self.received_layer(session);
            // A track is also paused while its publisher sends nothing, which is not the subscriber's problem.
            let mut paused = session.paused.iter().filter_map(|id| self.tracks.get(id));
            stats.lacks_bandwidth = paused.any(|track| track.shapes.iter().any(|shape| shape.bitrate > 0));
            stats
        })
    }

    /// The largest layer that arrives from a session's camera.
    fn sent_layer(&self, session: &Session) -> Option<LayerRank> {
        let (_, camera) = self.first_live(session.id, Source::Camera)?;
        camera.shapes.iter().rposition(|shape| shape.active && shape.bitrate > 0).map(|layer| camera.rank(layer))
    }

    /// The largest layer of any camera that a session is sent.
    fn received_layer(&self, session: &Session) -> Option<LayerRank> {
        let video = session.slots.iter().filter(|slot| slot.kind == MediaKind::Video);
        let cameras =
            video.filter_map(|slot| slot.forwarder.current()).filter(|id| id.track.source.first() == Source::Camera);
        cameras.filter_map(|id| Some(self.tracks.get(&id.track)?.rank(id.layer.into()))).max()
    }
}

#[cfg(test)]
mod tests {
    use plenary_model::NodeId;

    use super::*;
    use crate::io::Peer;

    /// The first batch of these packets, each with the handle of its pull.
    fn batch(packets: impl IntoIterator<Item = (u32, u64)>) -> Option<(u64, u64)> {
        let (mut loss, peer) = (AudioLoss::default(), Peer::Node(NodeId::new(1)));
        packets.into_iter().find_map(|(handle, sequence)| loss.handle_packet(Some(Upstream { peer, handle }), sequence))
    }

    #[test]
    fn a_repair_counts_only_if_it_arrives_in_time() {
        let repaired_after = |last| batch((0..5).chain(6..=last).chain([5]).chain(last + 1..99).map(|one| (1, one)));
        assert_eq!([14, 15].map(repaired_after), [Some((50, 0)), Some((50, 1))]);
    }

    #[test]
    fn an_outage_is_loss_but_a_new_pull_and_a_restart_are_not() {
        let resumed = |handle, at| batch([(1, 0)].into_iter().chain((at..at + 60).map(|one| (handle, one))));
        assert_eq!([resumed(1, 31), resumed(2, 31), resumed(1, 9_000)], [Some((50, 30)), Some((50, 0)), Some((50, 0))]);
    }
}
