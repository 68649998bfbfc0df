//! How packets pass through the shard to subscribers and downstream peers, and how keyframe requests pass towards the
//! publisher.

use plenary_codec::packet::Packet;
use plenary_model::MediaKind;

use super::taps::{self, Tapped};
use super::track::{Layer, Upstream};
use super::{Shard, ShardContext};
use crate::io::Peer;
use crate::layer::{LayerId, PublishedLayer};
use crate::relay::Frame;
use crate::session::hold::Hold;
use crate::session::{Delivery, SessionKey};

/// The maximum number of packets of a keyframe that may have overtaken its first packet.
pub(super) const MAX_REORDERED: u64 = 128;

impl Shard {
    /// Handles a packet that a local session published.
    pub(crate) fn handle_published(&mut self, context: &mut ShardContext<'_>, id: LayerId, packet: &Packet) {
        let Some(lag) = self.measure(context.now, id, packet) else {
            context.effects.stats.silenced_packets += 1;
            return;
        };
        if lag > packet.lag {
            self.forward(context, id, None, &Packet { lag, ..packet.clone() });
        } else {
            self.forward(context, id, None, packet);
        }
    }

    /// Forwards a packet to all local subscribers and downstream peers, but never back to the peer that it came from.
    pub(super) fn forward(&mut self, context: &mut ShardContext<'_>, id: LayerId, from: Option<Peer>, packet: &Packet) {
        let Some(track) = self.tracks.get_mut(&id.track) else { return };
        if let (Some(level), true) = (packet.audio_level, track.live) {
            let voice = self.replaced.get(&id.track.session).map_or(id.track, |replaced| replaced.successor(id.track));
            self.speakers.handle_level(context.now, voice, level, packet.voice);
        }
        track.freezes.has_frame |= packet.marker;
        if from.is_some() && packet.codec.is_audio() && track.origin.node != context.location.node {
            track.count_relayed_audio(id.layer, packet.sequence, context.sessions);
        }
        let of = PublishedLayer { participant: track.participant, layer: id };
        let Some(layer) = track.layer_mut(id.layer) else { return };
        if packet.keyframe && id.track.source.kind() == MediaKind::Video {
            layer.arbiter.handle_keyframe();
        }
        if layer.is_pulled() {
            layer.ring.keep(context.now, packet);
            for downstream in layer.downstream.iter().filter(|downstream| Some(downstream.peer) != from) {
                if let Some(copy) =
                    layer.audio_copies.before(context.now, downstream.peer, packet.sequence, &layer.ring)
                {
                    let frame = Frame::Media { handle: downstream.handle, packet: copy.clone() };
                    context.effects.relay(downstream.peer, frame);
                }
                let frame = Frame::Media { handle: downstream.handle, packet: packet.clone() };
                context.effects.relay(downstream.peer, frame);
            }
        }
        // Not only tapped layers: a tap may still miss packets of the layer that it has just left.
        let tapped = if self.taps.is_empty() {
            Tapped::default()
        } else {
            taps::deliver(&mut self.taps, context, layer, of, packet)
        };
        self.taps_changed |= tapped.has_changed;
        let (mut needs_keyframe, mut unsupported) = (tapped.needs_keyframe, Vec::new());
        let mut switched = Vec::new();
        let backlog = &mut context.effects.backlog;
        backlog.packets += layer.subscribers.len();
        let is_complete = packet.marker || packet.codec.is_audio() || packet.payload.is_empty();
        backlog.unfinished_frames = if is_complete { 0 } else { layer.subscribers.len() };
        for (key, index) in &layer.subscribers {
            match deliver(context, of, *key, *index, packet) {
                Delivery::Sent | Delivery::Held(_) | Delivery::AwaitsBundle | Delivery::Dropped => {}
                Delivery::Unsupported => unsupported.push(*key),
                Delivery::Switched => switched.push((*key, *index)),
                Delivery::NeedsKeyframe => needs_keyframe = true,
            }
        }
        if needs_keyframe && !layer.is_pulled() {
            layer.ring.keep(context.now, packet);
        }
        self.changed_sessions.extend(unsupported);
        for (key, index) in switched {
            self.switched_sessions.push(key);
            if id.track.source.kind() == MediaKind::Video {
                // Reselect layers: a slot that shows video can afford to wait for a larger layer, even a dormant one.
                self.sessions_to_allocate.push(key);
            }
            catch_up(context, layer, of, key, index, packet.sequence);
        }
        layer.highest = layer.highest.max(packet.sequence);
        // If a request is already pending, the arbiter repeats it.
        if needs_keyframe && layer.arbiter.poll_timeout().is_none() {
            self.request_keyframe(context, id);
        }
    }

    /// Handles a keyframe request for a slot's track. An empty slot has nothing to request.
    pub(crate) fn handle_slot_keyframe(&mut self, context: &mut ShardContext<'_>, key: SessionKey, index: usize) {
        let slot = context.sessions.get(key).and_then(|session| session.slots.get(index));
        let Some(slot) = slot.filter(|slot| slot.kind == MediaKind::Video) else { return };
        for layer in slot.forwarder.usable_keyframes() {
            self.request_keyframe(context, layer);
        }
    }

    /// Requests a keyframe of a layer from its publisher, or from the upstream peer, unless a recent request covers
    /// this one.
    pub(super) fn request_keyframe(&mut self, context: &mut ShardContext<'_>, id: LayerId) {
        let live = self.tracks.get_mut(&id.track).filter(|track| track.live);
        let Some(layer) = live.and_then(|track| track.layer_mut(id.layer)) else { return };
        if id.track.source.kind() == MediaKind::Audio {
            return;
        }
        context.effects.stats.keyframes_asked += 1;
        layer.arbiter.request();
        self.update_publisher(context, id.track);
        if !self.poll_keyframe(context, id) {
            context.effects.stats.keyframes_coalesced += 1;
        }
    }

    /// Sends the layer's keyframe request if one is due.
    pub(super) fn poll_keyframe(&mut self, context: &mut ShardContext<'_>, id: LayerId) -> bool {
        let Some(layer) = self.layer_mut(id) else { return false };
        let requested = layer.arbiter.poll_request(context.now);
        let retry_at = layer.arbiter.poll_timeout();
        if requested {
            if let Some(Upstream { peer, .. }) = self.main_upstream(context.now, id) {
                context.effects.relay(peer, Frame::Keyframe { room: self.room, layer: id });
            } else if let Some(key) = context.sessions.key(id.track.session)
                && let Some(session) = context.sessions.get_mut(key)
                && session.request_keyframe(context.now, id.track.source, id.layer)
            {
                context.effects.stats.keyframes_requested += 1;
                context.effects.mark_dirty(key, session);
            }
        }
        if let Some(at) = retry_at {
            self.schedule(at);
        }
        requested
    }
}

/// Forwards a packet to one slot.
fn deliver(
    context: &mut ShardContext<'_>,
    of: PublishedLayer,
    key: SessionKey,
    index: usize,
    packet: &Packet,
) -> Delivery {
    let Some(session) = context.sessions.get_mut(key) else { return Delivery::Dropped };
    let delivery = session.deliver(context.now, index, of, packet);
    match delivery {
        Delivery::Sent | Delivery::Held(_) | Delivery::AwaitsBundle | Delivery::Switched => {
            context.effects.stats.packets_forwarded += 1;
            context.effects.stats.payload_forwarded += packet.payload.len() as u64;
            if let Delivery::Held(hold) = delivery {
                if session.held_until.is_none() {
                    session.held_until = Some(context.effects.held.push(context.now, hold, key));
                }
            } else if delivery == Delivery::AwaitsBundle {
                context.effects.held.push(context.now, Hold::Listener, key);
            } else {
                context.effects.mark_sent(key, session);
            }
        }
        Delivery::Unsupported => {
            let PublishedLayer { participant, layer: LayerId { track, .. } } = of;
            if session.unsupported.iter().all(|(_, known, _)| *known != track) {
                tracing::info!(session = %session.id, codec = packet.codec.name(), "a client lacks a track's codec");
                session.unsupported.push((participant, track, packet.codec));
                let event = session.unsupported_tracks();
                context.effects.notify(session.id, event);
            }
        }
        Delivery::NeedsKeyframe | Delivery::Dropped => {}
    }
    delivery
}

/// Forwards the packets of a keyframe that arrived before its first packet, now that the slot has switched. They
/// overtook it on the network, or the first packet was lost on a relay and retransmitted.
fn catch_up(
    context: &mut ShardContext<'_>,
    layer: &Layer,
    of: PublishedLayer,
    key: SessionKey,
    index: usize,
    first: u64,
) {
    for sequence in first + 1..=layer.highest.min(first + MAX_REORDERED) {
        if let Some(packet) = layer.ring.find(context.now, sequence) {
            deliver(context, of, key, index, packet);
        }
    }
}
