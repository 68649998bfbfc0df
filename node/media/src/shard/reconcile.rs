//! Derives slot assignments, layers and pulls from the inputs of the shard.

use plenary_model::{MediaKind, ParticipantId, TrackId};

use super::track::Track;
use super::{Shard, ShardContext};
use crate::io::SessionEvent;
use crate::layer::LayerId;
use crate::session::SessionKey;
use crate::session::slot_table;
use crate::session::slot_table::AUDIO_SLOTS;

impl Shard {
    /// Updates everything that depends on a changed input.
    pub(crate) fn reconcile(&mut self, context: &mut ShardContext<'_>) {
        let mut awaited = Vec::new();
        let (stale, layers_changed) = (std::mem::take(&mut self.stale), std::mem::take(&mut self.layers_changed));
        let all = |all: bool, some: &mut Vec<SessionKey>| {
            let some = std::mem::take(some);
            if all { self.sessions.clone() } else { some }
        };
        let mut to_assign = all(stale, &mut self.changed_sessions);
        to_assign.sort_unstable();
        to_assign.dedup();
        let mut to_choose = all(stale || layers_changed, &mut self.sessions_to_allocate);
        if !stale && !layers_changed {
            to_choose.extend(&to_assign);
        }
        to_choose.sort_unstable();
        to_choose.dedup();
        for key in &to_assign {
            self.assign(context, *key);
        }
        for key in &to_choose {
            self.choose_layers(context, *key, &mut awaited);
        }
        self.choose_tapped_layers(context, &mut awaited);
        // Both calls above can switch slots, so update the subscriber lists of these sessions.
        self.switched_sessions.append(&mut to_choose);
        self.update_subscribers(context);
        self.reconcile_pulls(context);
        awaited.sort_unstable();
        awaited.dedup();
        for layer in awaited {
            self.request_keyframe(context, layer);
        }
    }

    /// Assigns the tracks that a session wants to its slots. The layers of new video tracks are selected by
    /// [`Self::choose_layers`].
    fn assign(&self, context: &mut ShardContext<'_>, key: SessionKey) {
        let Some(session) = context.sessions.get_mut(key) else { return };
        if !session.is_connected() {
            // Wait until the client is connected: an earlier keyframe would be lost, and the next takes half a second.
            return;
        }
        let bound = self.select_bound(session);
        let mut audio;
        (audio, session.wanted_video) = match &bound {
            Some(bound) => {
                let of_kind = |kind| bound.iter().filter(move |(slot, ..)| slot.kind == kind);
                let video = of_kind(MediaKind::Video).map(|(_, track, size)| (*track, *size));
                (of_kind(MediaKind::Audio).map(|(_, track, _)| *track).collect(), video.collect())
            }
            None => (
                self.select_audio(session.participant, &session.interest, context.loudest),
                self.select_video(session.participant, &session.interest),
            ),
        };
        let known = session.unsupported.len();
        let wanted =
            |track: &TrackId| audio.contains(track) || session.wanted_video.iter().any(|(other, _)| other == track);
        session.unsupported.retain(|(_, track, _)| wanted(track));
        if session.unsupported.len() < known {
            let event = session.unsupported_tracks();
            context.effects.notify(session.id, event);
        }
        let supported = |track: &TrackId| session.unsupported.iter().all(|(_, other, _)| other != track);
        audio.retain(supported);
        session.wanted_video.retain(|(track, _)| supported(track));
        let video: Vec<TrackId> = session.wanted_video.iter().map(|(track, _)| *track).collect();
        let moves = match &bound {
            Some(bound) => {
                let bound = bound.iter().map(|(slot, track, _)| (*slot, *track));
                session.table.bind(bound.filter(|(_, track)| supported(track)))
            }
            None => session.table.assign(&audio, &video),
        };
        for change in &moves {
            let Some(index) = session.slot_index(change.slot.kind, change.slot.index) else { continue };
            if change.to.is_none() || change.slot.kind == MediaKind::Audio {
                session.switch(context.now, index, change.to.map(LayerId::lowest));
            }
        }
        let slots = session.table.len(MediaKind::Video);
        if let Some(pool) = slot_table::wanted_pool(video.len(), slots)
            && bound.is_none()
            && !session.slots.is_empty()
            && pool > session.requested_pool
            && let (Ok(audio), Ok(video)) = (u16::try_from(AUDIO_SLOTS), u16::try_from(pool))
        {
            session.requested_pool = pool;
            context.effects.notify(session.id, SessionEvent::Pool { audio, video });
        }
        if !moves.is_empty() {
            context.effects.mark_dirty(key, session);
        }
    }

    /// Updates the subscriber lists of all layers from the slots of the sessions that switched.
    fn update_subscribers(&mut self, context: &mut ShardContext<'_>) {
        let mut switched = std::mem::take(&mut self.switched_sessions);
        switched.sort_unstable();
        switched.dedup();
        for (_, layer) in self.tracks.values_mut().flat_map(Track::layers_mut) {
            layer.subscribers.retain(|(subscriber, _)| switched.binary_search(subscriber).is_err());
        }
        for key in &switched {
            let Some(session) = context.sessions.get(*key) else { continue };
            for (index, slot) in session.slots.iter().enumerate() {
                let (current, pending) = (slot.forwarder.current(), slot.forwarder.pending());
                for id in current.into_iter().chain(pending.filter(|pending| Some(*pending) != current)) {
                    let track = self.tracks.get_mut(&id.track);
                    if let Some(layer) = track.and_then(|track| track.layer_mut(id.layer)) {
                        layer.subscribers.push((*key, index));
                    }
                }
            }
        }
        let layers = self.tracks.values_mut().flat_map(Track::layers_mut).map(|(_, layer)| layer);
        for layer in layers.filter(|layer| !layer.is_pulled()) {
            if !layer.is_wanted() {
                layer.arbiter.cancel();
            }
            let awaited = layer.arbiter.poll_timeout().is_some();
            if !awaited {
                layer.ring.clear();
            }
        }
    }

    /// Pulls the layers that are in use, and starts the linger time of the others.
    fn reconcile_pulls(&mut self, context: &mut ShardContext<'_>) {
        self.pulls_changed = false;
        // Collecting two listeners is enough: for any publisher, at least one of the two is somebody else.
        let mut listeners: Vec<ParticipantId> = Vec::with_capacity(2);
        for session in self.sessions.iter().filter_map(|key| context.sessions.get(*key)) {
            if session.interest.audio && !listeners.contains(&session.participant) {
                listeners.push(session.participant);
            }
            if listeners.len() == 2 {
                break;
            }
        }
        for id in self.layer_ids() {
            // If there is any listener, all live microphones are pulled: the speaker ranking needs all audio levels,
            // and a first syllable must not wait for a round trip. Large rooms would need a separate channel for the
            // levels.
            let audible = self.is_audible(id.track, &listeners);
            self.reconcile_pull(context, id, audible);
        }
    }
}
