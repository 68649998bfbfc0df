//! The relay part of a shard: the layers that it pulls from peers, and those that peers pull from it.

use std::time::Instant;

use plenary_codec::packet::Packet;
use plenary_model::{MediaKind, TrackId};

use super::track::{Downstream, Track, Upstream};
use super::{Shard, ShardContext};
use crate::capture::RemoteClock;
use crate::io::Peer;
use crate::layer::LayerId;
use crate::relay::{Arrival, Frame, Gaps};

impl Shard {
    /// Pulls a layer that is in use from its upstream peers. Starts the linger time when it is not in use any more,
    /// unless another layer has replaced it.
    pub(super) fn reconcile_pull(&mut self, context: &mut ShardContext<'_>, id: LayerId, audible: bool) {
        let Some(track) = self.tracks.get_mut(&id.track) else { return };
        let (live, sources) = (track.live, track.sources.clone());
        let replacement = track.layers_mut().find(|(_, layer)| layer.is_wanted()).map(|(number, _)| number);
        let Some(layer) = track.layer_mut(id.layer) else { return };
        let wanted = live && (audible || layer.is_wanted());
        let is_relayed = !layer.upstream.is_empty() && matches!(sources[..], [Peer::Node(_), ..]);
        if let Some(layer) = replacement.filter(|_| live && !wanted && is_relayed) {
            // Two layers of a track may not fit the link. It forgets a track without pulls, so the new layer comes first.
            self.reconcile_pull(context, LayerId { layer, ..id }, audible);
            return self.release(context, id);
        }
        let pulled: Vec<Peer> = layer.upstream.iter().map(|pull| pull.peer).collect();
        layer.idle_since = if wanted || pulled.is_empty() { None } else { layer.idle_since.or(Some(context.now)) };
        if let Some(since) = layer.idle_since {
            self.schedule(since + context.linger);
        }
        for peer in sources.iter().filter(|peer| wanted && !pulled.contains(peer)) {
            self.pull(context, id, *peer);
        }
        for peer in pulled.iter().filter(|peer| !sources.contains(peer)) {
            self.release_from(context, id, *peer);
        }
    }

    fn pull(&mut self, context: &mut ShardContext<'_>, id: LayerId, peer: Peer) {
        let (room, handle) = (self.room, context.handles.open(self.room, id));
        let Some(track) = self.tracks.get_mut(&id.track) else { return };
        let begins = !track.is_relayed();
        let only_tapped = track.budgets.get(usize::from(id.layer)).is_some_and(|budget| budget.only_tapped);
        let budgets = (!track.reported.is_empty() || only_tapped).then_some(track.budgets);
        let has_delivered = track.uplinks.has_delivered();
        let Some(layer) = track.layer_mut(id.layer) else { return };
        let is_first = layer.upstream.is_empty();
        let continues = !is_first && has_delivered;
        layer.upstream.push(Upstream { peer, handle });
        context.effects.relay(peer, Frame::Pull { room, layer: id, handle, continues });
        if let Some(budgets) =
            budgets.filter(|_| !is_first || only_tapped && id.track.source.kind() == MediaKind::Video)
        {
            // Until it gets a report, the peer assumes that we have subscribers with unlimited bandwidth.
            track.reported.insert(peer, budgets);
            context.effects.relay(peer, Frame::Budgets { room, track: id.track, budgets });
        }
        if begins {
            track.uplinks.reset();
            self.choose_sources(context, id.track);
        }
    }

    /// Releases the pulls of a layer whose linger time has passed.
    pub(super) fn poll_linger(&mut self, context: &mut ShardContext<'_>, id: LayerId) {
        let Some(since) = self.layer(id).and_then(|layer| layer.idle_since) else { return };
        if since + context.linger <= context.now {
            self.release(context, id);
        } else {
            self.schedule(since + context.linger);
        }
    }

    /// Releases the pulls of a layer, if there are any.
    pub(super) fn release(&mut self, context: &mut ShardContext<'_>, id: LayerId) {
        let pulled = self.layer(id).map_or_else(Vec::new, |layer| layer.upstream.clone());
        for Upstream { peer, .. } in pulled {
            self.release_from(context, id, peer);
        }
    }

    fn release_from(&mut self, context: &mut ShardContext<'_>, id: LayerId, peer: Peer) {
        let Some(track) = self.tracks.get_mut(&id.track) else { return };
        // A peer forgets the budgets that we sent once we pull nothing from it.
        track.reported.remove(&peer);
        let Some(layer) = track.layer_mut(id.layer) else { return };
        let Some(at) = layer.upstream.iter().position(|pull| pull.peer == peer) else { return };
        let Upstream { handle, .. } = layer.upstream.remove(at);
        if layer.upstream.is_empty() {
            layer.gaps = Gaps::default();
            layer.idle_since = None;
        }
        context.handles.close(handle);
        context.effects.relay(peer, Frame::Release { room: self.room, layer: id, handle });
        if !track.is_relayed() {
            self.choose_sources(context, id.track);
        }
    }

    /// Releases all pulls of a track.
    pub(super) fn release_all(&mut self, context: &mut ShardContext<'_>, track: TrackId) {
        for layer in self.tracks.get(&track).into_iter().flat_map(Track::numbers).collect::<Vec<_>>() {
            self.release(context, LayerId { track, layer });
        }
    }

    /// Handles a peer's pull of a layer. `continues` means that it has been receiving the layer from another peer.
    pub(crate) fn handle_pull(
        &mut self,
        context: &mut ShardContext<'_>,
        from: Peer,
        id: LayerId,
        handle: u32,
        continues: bool,
    ) {
        if self.is_loop(from, id) {
            // The two views of the room disagree. Accepting the pull would create a loop.
            self.send_via(context, id.track, Some(from));
            return;
        }
        let Some(layer) = self.layer_mut(id) else { return };
        layer.downstream.retain(|downstream| downstream.peer != from);
        layer.downstream.push(Downstream { peer: from, handle });
        self.pulls_changed = true;
        self.send_shapes(context, id.track, Some(from));
        self.send_via(context, id.track, Some(from));
        let audible = false;
        self.reconcile_pull(context, id, audible);
        if !continues {
            self.request_keyframe(context, id);
        }
    }

    /// Handles a peer's release of a layer.
    pub(crate) fn handle_release(&mut self, id: LayerId, from: Peer, handle: u32) {
        let Some(layer) = self.layer_mut(id) else { return };
        layer.downstream.retain(|downstream| *downstream != Downstream { peer: from, handle });
        if !layer.is_pulled() {
            layer.ring.clear();
        }
        self.pulls_changed = true;
    }

    /// Handles a peer's keyframe request.
    pub(crate) fn handle_relay_keyframe(&mut self, context: &mut ShardContext<'_>, from: Peer, id: LayerId) {
        let pulls = |peer| move |downstream: &Downstream| downstream.peer == peer;
        if self.layer(id).is_some_and(|layer| layer.downstream.iter().any(pulls(from))) {
            self.request_keyframe(context, id);
        }
    }

    /// Handles a peer's request to retransmit lost packets.
    pub(crate) fn handle_nack(
        &mut self,
        context: &mut ShardContext<'_>,
        from: Peer,
        id: LayerId,
        handle: u32,
        nacked: &[u64],
    ) {
        let Some(layer) = self.layer_mut(id) else { return };
        if !layer.downstream.contains(&Downstream { peer: from, handle }) {
            return;
        }
        layer.audio_copies.handle_nack(context.now, from, nacked, &layer.ring);
        for packet in nacked.iter().filter_map(|sequence| layer.ring.find(context.now, *sequence)) {
            context.effects.stats.relay_resent += 1;
            context.effects.relay(from, Frame::Media { handle, packet: packet.clone() });
        }
    }

    /// Handles a packet of a layer that this shard pulls.
    pub(crate) fn handle_media(
        &mut self,
        context: &mut ShardContext<'_>,
        from: Peer,
        id: LayerId,
        handle: u32,
        mut packet: Packet,
    ) {
        let Some(track) = self.tracks.get_mut(&id.track) else { return };
        let layer = track.layer_mut(id.layer).filter(|layer| layer.upstream.contains(&Upstream { peer: from, handle }));
        let Some(layer) = layer else {
            context.effects.stats.relay_dropped += 1;
            return;
        };
        let arrival = layer.gaps.handle_packet(context.now, packet.sequence);
        if packet.keyframe {
            layer.gaps.handle_keyframe(packet.sequence);
        }
        let nack_at = layer.gaps.poll_timeout();
        let changes_sources = match from {
            Peer::Worker(_) => false,
            Peer::Node(node) => {
                packet.lag = packet.lag.max(layer.lag.handle_packet(context.now, packet.origin_capture));
                track.uplinks.handle_packet(context.now, node)
            }
        };
        if changes_sources {
            self.choose_sources(context, id.track);
        }
        match arrival {
            Arrival::New => {}
            Arrival::Recovered => context.effects.stats.relay_recovered += 1,
            // Dropping duplicates ensures that no packet passes a node twice, even if pulls form a loop.
            Arrival::Duplicate => {
                context.effects.stats.relay_dropped += 1;
                return;
            }
        }
        if let Some(at) = nack_at {
            self.schedule(at);
        }
        match from {
            // Workers of the same node share a clock, so no conversion is needed.
            Peer::Worker(_) => {}
            Peer::Node(_) => {
                let clock = self.clocks.entry(id.track.session).or_insert_with(|| RemoteClock::new(context.now));
                packet.capture = clock.handle_packet(context.now, packet.origin_capture);
            }
        }
        self.forward(context, id, Some(from), &packet);
    }

    /// The peer that NACKs and keyframe requests for a layer are sent to.
    pub(super) fn main_upstream(&self, now: Instant, id: LayerId) -> Option<Upstream> {
        let upstream = &self.layer(id)?.upstream;
        let main = self.tracks.get(&id.track)?.uplinks.main(now).map(Peer::Node);
        upstream.iter().find(|pull| Some(pull.peer) == main).or_else(|| upstream.last()).copied()
    }

    /// Sends NACKs for the missing packets of a layer.
    pub(super) fn poll_nack(&mut self, context: &mut ShardContext<'_>, id: LayerId) {
        let upstream =
            self.layer(id).filter(|layer| layer.gaps.has_missing()).and_then(|_| self.main_upstream(context.now, id));
        let Some(Upstream { peer, handle }) = upstream else { return };
        let round_trip = match peer {
            Peer::Node(node) => context.round_trips.get(&node).copied(),
            Peer::Worker(_) => None,
        };
        let Some(layer) = self.layer_mut(id) else { return };
        // A browser would wait three seconds before it asks.
        let needs_keyframe = layer.gaps.expire(context.now) && matches!(peer, Peer::Node(_));
        let sequences = layer.gaps.poll_nack(context.now, round_trip.unwrap_or_default());
        let next = layer.gaps.poll_timeout();
        if !sequences.is_empty() {
            context.effects.stats.relay_nacked += sequences.len() as u64;
            context.effects.relay(peer, Frame::Nack { room: self.room, layer: id, handle, sequences });
        }
        if let Some(at) = next {
            self.schedule(at);
        }
        if needs_keyframe {
            self.request_keyframe(context, id);
        }
    }

    /// Sends all pulls again to a peer that has reconnected, since it has lost its state.
    pub(crate) fn handle_peer_up(&mut self, context: &mut ShardContext<'_>, peer: Peer) {
        let mut again = Vec::new();
        for (id, track) in &mut self.tracks {
            track.reported.remove(&peer);
            let has_delivered = track.uplinks.has_delivered();
            for (layer, of_layer) in track.layers_mut() {
                let Some(pulled) = of_layer.upstream.iter().find(|pulled| pulled.peer == peer) else { continue };
                let is_only = of_layer.upstream.len() == 1;
                let continues = !is_only && has_delivered;
                let layer = LayerId { track: *id, layer };
                let frame = Frame::Pull { room: self.room, layer, handle: pulled.handle, continues };
                context.effects.relay(peer, frame);
                if is_only {
                    of_layer.gaps = Gaps::default();
                }
                if !continues && id.source.kind() == MediaKind::Video {
                    again.push(layer);
                }
            }
        }
        self.update_link(context, peer);
        for id in again {
            self.request_keyframe(context, id);
        }
    }

    /// Ends the pulls of a peer that has become unreachable.
    pub(crate) fn handle_peer_down(&mut self, context: &mut ShardContext<'_>, peer: Peer) {
        for (_, layer) in self.tracks.values_mut().flat_map(Track::layers_mut) {
            layer.downstream.retain(|downstream| downstream.peer != peer);
            if !layer.is_pulled() {
                layer.ring.clear();
            }
        }
        self.pulls_changed = true;
        self.update_link(context, peer);
    }
}
