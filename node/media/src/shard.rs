//! One room on one worker: its local subscribers, the tracks that they can subscribe to, and the relays that carry
//! tracks to and from other shards.
//!
//! ```text
//!  local session ─┐                       ┌─▶ slots of local sessions
//!                 ├─▶ track ─▶ forward ───┤
//!  upstream peer ─┘                       └─▶ downstream peers
//! ```
//!
//! The state of a shard is derived from four inputs: the directory's view of the room, the local sessions, their
//! interests, and the pulls of other shards. Each input is replaced as a whole. A change only marks the shard, and
//! [`Shard::reconcile`] derives the rest.
//!
//! **Invariants:** participants never receive their own tracks; a muted or unpublished track is not forwarded by its
//! origin.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use plenary_model::{MediaKind, NodeId, ParticipantId, RoomId, SessionId, Source, TrackId};

use crate::capture::RemoteClock;
use crate::io::{RoomView, SessionEvent};
use crate::layer::LayerId;
use crate::relay::{Cascade, WorkerLocation};
use crate::session::hold::Hold;
use crate::session::{Session, SessionKey, Sessions};
use crate::stats::{ParticipantStats, SessionStats};
use crate::tap::TapId;
use effects::{Effects, Handles};
use speakers::Speakers;

mod audio_copies;
mod budget;
mod caps;
mod cascade;
pub(crate) mod effects;
mod forward;
mod handover;
mod keyframe;
mod lag;
mod layers;
mod messages;
mod meter;
mod quality;
mod reconcile;
mod relay;
mod selection;
pub(crate) mod shedding;
mod speakers;
mod taps;
mod track;

use handover::Replaced;
use messages::MessagePeers;
use quality::FreezeDetector;
use taps::TapStreams;
pub(crate) use track::{Downstream, EndedPull};
use track::{Layer, Track};

/// Minimum time between two speaker events: the highlight around a tile should not change more often than five times a
/// second.
const SPEAKERS_INTERVAL: Duration = Duration::from_millis(200);

/// The state outside a shard that its methods use.
pub(crate) struct ShardContext<'a> {
    pub(crate) now: Instant,
    pub(crate) location: WorkerLocation,
    pub(crate) workers: u16,
    pub(crate) loudest: usize,
    pub(crate) max_video_height: u16,
    pub(crate) linger: Duration,
    pub(crate) shedding: shedding::Level,
    /// The holds that the worker's load allows for video.
    pub(crate) holds: &'static [Hold],
    /// The nodes with a link to this one.
    pub(crate) links: &'a BTreeSet<NodeId>,
    pub(crate) round_trips: &'a BTreeMap<NodeId, Duration>,
    pub(crate) sessions: &'a mut Sessions,
    pub(crate) effects: &'a mut Effects,
    pub(crate) handles: &'a mut Handles,
}

#[derive(Debug)]
pub(crate) struct Shard {
    room: RoomId,
    /// Whether the directory's view of the room has arrived. It is kept until the room is closed.
    has_view: bool,
    /// The time until which the shard keeps relaying although the room is closed on this worker.
    closes_at: Option<Instant>,
    cascade: Cascade,
    /// All publishers in the room, on any node.
    members: BTreeMap<SessionId, ParticipantId>,
    /// Publishers' replaced sessions, which may still be sending.
    replaced: BTreeMap<SessionId, Replaced>,
    message_peers: MessagePeers,
    tracks: BTreeMap<TrackId, Track>,
    sessions: Vec<SessionKey>,
    taps: BTreeMap<TapId, TapStreams>,
    speakers: Speakers,
    /// The clocks of publishers on other nodes.
    clocks: BTreeMap<SessionId, RemoteClock>,
    /// Whether the set of available tracks, or the speaker ranking, has changed.
    stale: bool,
    /// Sessions whose slots or interest changed.
    changed_sessions: Vec<SessionKey>,
    /// Sessions in which a slot switched: the subscriber lists of the layers have to be updated.
    switched_sessions: Vec<SessionKey>,
    /// Whether the demand for any layer has changed, so that pulls have to be updated.
    pulls_changed: bool,
    /// Whether a tap wants different tracks, or has switched layers.
    taps_changed: bool,
    /// Whether layers have to be selected again for all sessions.
    layers_changed: bool,
    /// Sessions whose layers must be selected again, because their available bandwidth has fallen below their bitrate,
    /// or a slot has started to show new video.
    sessions_to_allocate: Vec<SessionKey>,
    /// The time of the next bitrate measurement and layer update.
    next_layer_update: Option<Instant>,
    /// A lower bound for when the next timer is due.
    due: Option<Instant>,
    announced_speakers: Vec<ParticipantId>,
    announced_at: Option<Instant>,
}

impl Shard {
    pub(crate) fn new(room: RoomId) -> Self {
        Self {
            room,
            has_view: false,
            closes_at: None,
            cascade: Cascade::default(),
            members: BTreeMap::new(),
            replaced: BTreeMap::new(),
            message_peers: MessagePeers::default(),
            tracks: BTreeMap::new(),
            sessions: Vec::new(),
            taps: BTreeMap::new(),
            speakers: Speakers::new(),
            clocks: BTreeMap::new(),
            stale: false,
            changed_sessions: Vec::new(),
            switched_sessions: Vec::new(),
            pulls_changed: false,
            taps_changed: false,
            layers_changed: false,
            sessions_to_allocate: Vec::new(),
            next_layer_update: None,
            due: None,
            announced_speakers: Vec::new(),
            announced_at: None,
        }
    }

    /// Whether [`Shard::reconcile`] has something to do.
    pub(crate) fn is_stale(&self) -> bool {
        let some = [&self.changed_sessions, &self.switched_sessions, &self.sessions_to_allocate];
        let changed = [self.stale, self.pulls_changed, self.taps_changed, self.layers_changed];
        changed.contains(&true) || some.iter().any(|sessions| !sessions.is_empty())
    }

    /// Whether the shard can be dropped without losing state.
    pub(crate) fn is_empty(&self) -> bool {
        !self.has_view && self.sessions.is_empty() && self.taps.is_empty()
    }

    pub(crate) fn has_track(&self, track: TrackId) -> bool {
        self.tracks.contains_key(&track)
    }

    pub(crate) fn insert_session(&mut self, context: &mut ShardContext<'_>, key: SessionKey) {
        self.sessions.push(key);
        self.changed_sessions.push(key);
        self.schedule(context.now);
    }

    pub(crate) fn remove_session(&mut self, key: SessionKey) {
        self.sessions.retain(|session| *session != key);
        for some in [&mut self.changed_sessions, &mut self.switched_sessions, &mut self.sessions_to_allocate] {
            some.retain(|session| *session != key);
        }
        // Remove all references to the key, because it may be reused for another session.
        for (_, layer) in self.tracks.values_mut().flat_map(Track::layers_mut) {
            layer.subscribers.retain(|(subscriber, _)| *subscriber != key);
        }
        self.pulls_changed = true;
    }

    /// Records that a session's slots or interest have changed.
    pub(crate) fn session_changed(&mut self, key: SessionKey) {
        self.changed_sessions.push(key);
    }

    /// Applies a new view of the room from the directory. Returns the pulls of tracks that have left the view.
    pub(crate) fn handle_view(&mut self, context: &mut ShardContext<'_>, view: &RoomView) -> Vec<EndedPull> {
        self.has_view = true;
        self.closes_at = None;
        let members = view.members.iter().map(|member| (member.session, member.participant)).collect();
        let before = std::mem::replace(&mut self.members, members);
        self.message_peers = MessagePeers::of(view, context.location);
        let mut live = BTreeSet::new();
        for member in &view.members {
            for published in &member.tracks {
                let id = TrackId { session: member.session, source: published.source };
                let origin = WorkerLocation { node: member.node, worker: member.worker };
                let track = self.tracks.entry(id).or_insert_with(|| {
                    let parent = view.cascade.parent(id.session, origin.node, context.location.node);
                    Track::new(id.source, member.participant, origin, parent)
                });
                track.participant = member.participant;
                track.origin = origin;
                track.is_restricted = member.is_restricted;
                if !published.muted {
                    live.insert(id);
                }
            }
        }
        self.continue_replaced(context, &before);
        self.clocks.retain(|id, _| self.members.contains_key(id) || self.replaced.contains_key(id));
        let ended = self.update_live_tracks(context, &live);
        self.update_parents(context, &view.cascade);
        self.stale = true;
        self.schedule(context.now);
        ended
    }

    /// Marks exactly these tracks as live, and removes tracks whose publisher has left. Returns the pulls of the
    /// removed tracks.
    fn update_live_tracks(&mut self, context: &mut ShardContext<'_>, live: &BTreeSet<TrackId>) -> Vec<EndedPull> {
        let mut unmuted = Vec::new();
        let mut removed = Vec::new();
        for (id, track) in &mut self.tracks {
            let replaced = self.replaced.get(&id.session);
            // A participant who mutes in the new session must not be heard through the old one.
            let is_live = replaced
                .map_or_else(|| live.contains(id), |replaced| track.live && live.contains(&replaced.successor(*id)));
            if is_live && !track.live && id.source.kind() == MediaKind::Video {
                unmuted.push(*id);
            }
            if is_live != track.live && id.source.kind() == MediaKind::Audio && replaced.is_none() {
                if is_live { self.speakers.insert(*id) } else { self.speakers.remove(*id) }
            }
            if is_live && !track.live {
                for (_, layer) in track.layers_mut() {
                    layer.meter.expect_packets();
                    // Some senders stop their clock while they are muted.
                    layer.lag = lag::LagMeter::default();
                }
                track.freezes = FreezeDetector::default();
                track.audio_loss = quality::AudioLoss::default();
            }
            track.live = is_live;
            if !self.members.contains_key(&id.session) && replaced.is_none() {
                removed.push(*id);
            }
        }
        let mut ended = Vec::new();
        for track in removed {
            if let Some(gone) = self.tracks.get_mut(&track) {
                let budgets = std::mem::take(&mut gone.downstream_budgets);
                for (layer, of_layer) in gone.layers_mut() {
                    let layer = LayerId { track, layer };
                    let pull = |by: &Downstream| EndedPull { layer, by: *by, budgets: budgets.get(&by.peer).copied() };
                    ended.extend(of_layer.downstream.iter().map(pull));
                }
            }
            self.remove_track(context, track);
        }
        for id in self.layer_ids().into_iter().filter(|id| unmuted.contains(&id.track)) {
            if self.layer(id).is_some_and(Layer::is_wanted) {
                self.request_keyframe(context, id);
            }
        }
        ended
    }

    fn remove_track(&mut self, context: &mut ShardContext<'_>, id: TrackId) {
        self.release_all(context, id);
        self.speakers.remove(id);
        self.tracks.remove(&id);
        // The track returns if its publisher has only muted everything in a large room.
        if let Some(session) = context.sessions.key(id.session).and_then(|key| context.sessions.get_mut(key)) {
            session.mark_stale_limits(id.source);
        }
    }

    /// Removes all tracks and releases all pulls.
    pub(crate) fn close(&mut self, context: &mut ShardContext<'_>) {
        for id in self.layer_ids() {
            self.release(context, id);
        }
        self.tracks.clear();
        self.members.clear();
        self.replaced.clear();
        self.message_peers = MessagePeers::default();
        self.closes_at = None;
        self.has_view = false;
        self.stale = true;
    }

    /// When [`Shard::handle_timeout`] is due.
    pub(crate) const fn poll_timeout(&self) -> Option<Instant> {
        self.due
    }

    /// Schedules [`Shard::handle_timeout`] for `at` or earlier.
    fn schedule(&mut self, at: Instant) {
        self.due = Some(self.due.map_or(at, |due| due.min(at)));
    }

    /// Runs all timers that are due.
    pub(crate) fn handle_timeout(&mut self, context: &mut ShardContext<'_>) {
        self.due = None;
        for id in self.layer_ids() {
            self.poll_keyframe(context, id);
            self.poll_nack(context, id);
            self.poll_linger(context, id);
        }
        self.poll_uplinks(context);
        self.poll_close(context);
        self.remove_replaced(context);
        self.update_layers(context);
        self.update_speakers(context);
    }

    /// The tracks of a session, ordered by source.
    fn tracks_of(&self, session: SessionId) -> impl Iterator<Item = (&TrackId, &Track)> {
        self.tracks.range(TrackId { session, source: Source::Microphone }..=TrackId { session, source: Source::LAST })
    }

    /// A session's first live track with the type of this source.
    fn first_live(&self, session: SessionId, source: Source) -> Option<(&TrackId, &Track)> {
        self.tracks_of(session).find(|(id, track)| id.source.first() == source && track.live)
    }

    fn layer(&self, id: LayerId) -> Option<&Layer> {
        self.tracks.get(&id.track)?.layer(id.layer)
    }

    fn layer_mut(&mut self, id: LayerId) -> Option<&mut Layer> {
        self.tracks.get_mut(&id.track)?.layer_mut(id.layer)
    }

    /// All layers of all tracks.
    fn layer_ids(&self) -> Vec<LayerId> {
        let of_track = |(id, track): (&TrackId, &Track)| {
            let track_id = *id;
            track.numbers().map(move |layer| LayerId { track: track_id, layer })
        };
        self.tracks.iter().flat_map(of_track).collect()
    }

    /// Statistics of the participants whose sessions are on this worker.
    pub(crate) fn participant_stats(&self, now: Instant, sessions: &Sessions) -> Vec<ParticipantStats> {
        let height = |layer: LayerId| {
            let shape = self.tracks.get(&layer.track)?.shapes.get(usize::from(layer.layer))?;
            Some(shape.size.height).filter(|height| *height > 0)
        };
        let presence = |session: &Session| {
            let SessionStats { session, path, sources, slots, .. } = session.stats();
            ParticipantStats {
                session,
                received: sources.iter().map(|source| source.bytes).sum(),
                sent: slots.iter().map(|slot| slot.counts.bytes).sum(),
                path,
                heights: slots.iter().filter_map(|slot| slot.shows).filter_map(height).collect(),
                spoke: self
                    .tracks_of(session)
                    .any(|(id, _)| id.source.first() == Source::Microphone && self.speakers.spoke(now, *id)),
            }
        };
        self.sessions.iter().filter_map(|key| sessions.get(*key)).map(presence).collect()
    }

    /// Updates the speaker ranking. A shard without sessions does not need one.
    fn update_speakers(&mut self, context: &mut ShardContext<'_>) {
        if self.sessions.is_empty() {
            return;
        }
        if self.speakers.poll_timeout().is_none_or(|at| at <= context.now) && self.speakers.tick(context.now).is_some()
        {
            self.stale = true;
        }
        if self.announced_at.is_none_or(|at| context.now >= at + SPEAKERS_INTERVAL) {
            self.announce_speakers(context);
        }
        if let Some(at) = self.speakers.poll_timeout() {
            self.schedule(at);
        }
    }

    /// Sends the active speakers, if any, to a new session. They may not change for minutes.
    pub(crate) fn greet(&self, context: &mut ShardContext<'_>, key: SessionKey) {
        if !self.announced_speakers.is_empty() && self.sessions.contains(&key) {
            self.send_speakers_to(context, key);
        }
    }

    /// Sends the active speakers to a session that has come from another room.
    pub(crate) fn send_speakers_to(&self, context: &mut ShardContext<'_>, key: SessionKey) {
        if let Some(session) = context.sessions.get(key) {
            context.effects.notify(session.id, SessionEvent::Speakers(self.announced_speakers.clone()));
        }
    }

    fn announce_speakers(&mut self, context: &mut ShardContext<'_>) {
        let mut speaking: Vec<ParticipantId> = Vec::new();
        for track in self.speakers.speaking() {
            let Some(participant) = self.members.get(&track.session) else { continue };
            if !speaking.contains(participant) {
                speaking.push(*participant);
            }
        }
        if speaking == self.announced_speakers {
            return;
        }
        for key in &self.sessions {
            if let Some(session) = context.sessions.get(*key) {
                context.effects.notify(session.id, SessionEvent::Speakers(speaking.clone()));
            }
        }
        self.announced_speakers = speaking;
        self.announced_at = Some(context.now);
    }
}
