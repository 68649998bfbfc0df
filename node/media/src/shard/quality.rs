//! Detects freezes of cameras, and collects the statistics for the quality history of each session.
//!
//! A camera **freezes** when no frame of any layer reaches the shard during two consecutive layer updates, which is
//! half a second. The freeze is counted when the next frame arrives, so a camera that is switched off or a publisher who
//! leaves causes none. Screens are not watched, because they send no frames while nothing changes.

use plenary_model::{MediaKind, SessionId, Source, TrackId};

use super::track::Track;
use super::{Shard, ShardContext};
use crate::session::{Session, SessionKey, Sessions};
use crate::stats::{LayerRank, QualityStats};

/// The number of consecutive layer updates without a frame that make a freeze.
const SILENT_UPDATES: u32 = 2;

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
