//! Delivers tracks to taps. A shard pulls them like subscribed tracks, so they arrive from any worker and node, and
//! lost packets are requested again.

use std::collections::BTreeMap;
use std::time::Instant;

use plenary_codec::packet::{Codec, Packet};
use plenary_model::{MediaKind, ParticipantId, Source, TrackId};

use super::forward::MAX_REORDERED;
use super::track::{Layer, Track};
use super::{Shard, ShardContext};
use crate::layer::{LayerId, PublishedLayer, layers_for};
use crate::tap::{TapId, TapOutcome, TapPacket, TapStream, TapTrack, choose_layer};

/// The streams of a tap. Streams of deselected sources are kept, since they continue when the source is selected again.
pub(super) type TapStreams = BTreeMap<(ParticipantId, Source), TapStream>;

/// The result of passing a packet to taps.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Tapped {
    /// Whether a tap needs another keyframe to use the layer.
    pub(super) needs_keyframe: bool,
    /// Whether a tap has switched to this layer.
    pub(super) has_changed: bool,
}

impl Shard {
    /// Replaces the tracks that a tap receives.
    pub(crate) fn select_tapped(&mut self, now: Instant, tap: TapId, tracks: &[TapTrack]) {
        let streams = self.taps.entry(tap).or_default();
        let wanted: BTreeMap<_, _> = tracks.iter().map(|track| ((track.participant, track.source), *track)).collect();
        for key in wanted.keys() {
            streams.entry(*key).or_insert_with(|| TapStream::new(now));
        }
        streams.iter_mut().for_each(|(key, stream)| stream.select(now, wanted.get(key).copied()));
        self.taps_changed = true;
    }

    /// Requests keyframes of all video that a tap gets, or only of one participant's cameras.
    pub(crate) fn refresh_tap(
        &mut self,
        context: &mut ShardContext<'_>,
        tap: TapId,
        cameras_of: Option<ParticipantId>,
    ) {
        let streams = self.taps.get(&tap).into_iter().flatten().filter(|((participant, source), _)| {
            cameras_of.is_none_or(|one| one == *participant && source.first() == Source::Camera)
        });
        for layer in streams.flat_map(|(_, stream)| stream.layers()).collect::<Vec<_>>() {
            self.request_keyframe(context, layer);
        }
    }

    pub(crate) fn close_tap(&mut self, tap: TapId) {
        self.taps_changed |= self.taps.remove(&tap).is_some();
    }

    /// Selects a layer of each track that a tap wants. Adds to `awaited` the layers that need a keyframe.
    pub(super) fn choose_tapped_layers(&mut self, context: &ShardContext<'_>, awaited: &mut Vec<LayerId>) {
        if !std::mem::take(&mut self.taps_changed) && self.taps.is_empty() {
            return;
        }
        let is_available = |(id, track): &(&TrackId, &Track)| {
            track.live && !track.is_restricted && !self.replaced.contains_key(&id.session)
        };
        let available = self.tracks.iter().filter(is_available);
        // If the view still contains an old session of a participant, the newest one counts.
        let published: BTreeMap<(ParticipantId, Source), TrackId> =
            available.map(|(id, track)| ((track.participant, id.source), *id)).collect();
        let restricted: Vec<_> =
            self.tracks.values().filter(|one| one.is_restricted).map(|one| one.participant).collect();
        for (key, stream) in self.taps.values_mut().flatten() {
            let track = published.get(key).copied();
            stream.set_live(context.now, track.is_some());
            let Some(selected) = stream.selected.filter(|_| !restricted.contains(&key.0)) else {
                stream.switch(None);
                continue;
            };
            // Skip a muted or absent source; its stream continues later.
            let Some(track) = track else { continue };
            let shapes = self.tracks.get(&track).map_or(&[][..], |track| &track.shapes);
            let has_picture = stream.shows(track);
            let (first, shapes) = layers_for(shapes, has_picture, |codec| codec == Codec::Av1 && selected.accepts_av1);
            let layer = LayerId { track, layer: first + choose_layer(shapes, selected.max_height, has_picture) };
            if stream.switch(Some(layer)) && track.source.kind() == MediaKind::Video {
                awaited.push(layer);
            }
        }
        self.mark_tapped_layers();
    }

    /// Marks the layers that taps get or wait for.
    fn mark_tapped_layers(&mut self) {
        self.tracks.values_mut().flat_map(Track::layers_mut).for_each(|(_, layer)| layer.tapped = false);
        for id in self.taps.values().flat_map(BTreeMap::values).flat_map(TapStream::layers) {
            if let Some(layer) = self.tracks.get_mut(&id.track).and_then(|track| track.layer_mut(id.layer)) {
                layer.tapped = true;
            }
        }
        self.tracks.values_mut().for_each(Track::update_only_tapped);
    }
}

/// Passes a packet to the taps that want its layer.
pub(super) fn deliver(
    taps: &mut BTreeMap<TapId, TapStreams>,
    context: &mut ShardContext<'_>,
    layer: &Layer,
    PublishedLayer { participant, layer: id }: PublishedLayer,
    packet: &Packet,
) -> Tapped {
    let (now, effects) = (context.now, &mut *context.effects);
    let mut tapped = Tapped::default();
    for (tap, streams) in taps {
        let Some(stream) = streams.get_mut(&(participant, id.track.source)) else { continue };
        let mut pass = |packet: &Packet| {
            let taken = stream.handle_packet(now, id, packet);
            if let TapOutcome::Delivered { sequence, .. } = taken {
                let packet = Packet { sequence, ..packet.clone() };
                let LayerId { track, layer } = id;
                effects.tap(*tap, TapPacket { participant, source: track.source, track, layer, packet });
            }
            taken
        };
        match pass(packet) {
            TapOutcome::Delivered { starts, is_damaged, .. } => {
                tapped.needs_keyframe |= is_damaged;
                if starts {
                    tapped.has_changed = true;
                    // The rest of the keyframe may have overtaken its first packet.
                    let overtaken = packet.sequence + 1..=layer.highest.min(packet.sequence + MAX_REORDERED);
                    for packet in overtaken.filter_map(|sequence| layer.ring.find(now, sequence)) {
                        pass(packet);
                    }
                }
            }
            TapOutcome::NeedsKeyframe => tapped.needs_keyframe = true,
            TapOutcome::Dropped => {}
        }
    }
    tapped
}
