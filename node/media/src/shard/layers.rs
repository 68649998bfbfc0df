//! Selects the layer of each video track that each client is sent.
//!
//! ```text
//!  origin: size and bitrate of layers ──Shapes──▶ edges
//!                                               │ with the displayed size and the client's available bandwidth
//!                                               ▼
//!                                      a layer for each slot ──Pull──▶ origin
//! ```
//!
//! A layer that stops arriving is treated like one that was never sent: its subscribers switch to another layer, and
//! back when it returns. A layer that has had no subscribers on any node for a while becomes dormant: its publisher
//! need not send it until there is a subscriber again (see `budget`).

use std::time::{Duration, Instant};

use plenary_codec::packet::{Lag, Packet};
use plenary_codec::size::Size;
use plenary_model::{MediaKind, TrackId};

use super::shedding::Level;
use super::track::Downstream;
use super::{Shard, ShardContext};
use crate::bandwidth::allocation::{Allocation, Subscription, allocate, useful_bitrate};
use crate::io::{Peer, SessionEvent};
use crate::layer::{LayerId, LayerSelection, LayerShape, layers_for};
use crate::relay::Frame;
use crate::session::SessionKey;

/// The time between two updates of layer bitrates and available bandwidth. It spans several frames of the slowest
/// camera, so that an interval without packets means that the layer has stopped.
const INTERVAL: Duration = Duration::from_millis(250);

/// Whether other shards have to be notified: a layer appeared, stopped or changed its size, or its bitrate changed by
/// more than 5%.
fn differs(before: &[LayerShape], now: &[LayerShape]) -> bool {
    let same = |(a, b): (&LayerShape, &LayerShape)| {
        let near = a.bitrate.abs_diff(b.bitrate) <= a.bitrate / 20;
        let kind = |shape: &LayerShape| {
            let has_savings = shape.temporal_savings.map(|share| share == 0);
            (shape.size, shape.active, shape.alternative, shape.bitrate == 0, has_savings)
        };
        kind(a) == kind(b) && near
    };
    before.len() != now.len() || !before.iter().zip(now).all(same)
}

/// Encoders round sizes up to whole blocks, so a picture may exceed the operator's limit by this many pixels.
const SIZE_TOLERANCE: u16 = 16;

/// Presents a layer above the operator's limit as one that does not arrive. No shard selects it then, so it becomes
/// dormant, and its publisher is told to stop sending it.
fn withhold_above(max_height: u16, shape: LayerShape) -> LayerShape {
    let is_too_large = shape.size.width.min(shape.size.height) > max_height.saturating_add(SIZE_TOLERANCE);
    if is_too_large { LayerShape { bitrate: 0, ..shape } } else { shape }
}

impl Shard {
    /// Measures a packet that a local session published, and returns its lag. `None` if its track is not live.
    pub(super) fn measure(&mut self, now: Instant, id: LayerId, packet: &Packet) -> Option<Lag> {
        let track = self.tracks.get_mut(&id.track).filter(|track| track.live)?;
        let Some(layer) = track.layer_mut(id.layer) else { return Some(Lag::NONE) };
        let micros = packet.rtp_time.wrapping_mul(1_000) / u64::from(packet.codec.clock_rate() / 1_000);
        let lag = layer.lag.handle_packet(now, micros);
        if id.track.source.kind() == MediaKind::Video {
            layer.meter.handle_packet(now, packet.temporal.layer, packet.payload.len());
            self.schedule_layer_update(now);
        }
        Some(lag)
    }

    /// Handles a client's available bandwidth falling below the bitrate being sent to it.
    pub(crate) fn handle_bandwidth_drop(&mut self, key: SessionKey) {
        self.sessions_to_allocate.push(key);
    }

    /// Schedules the next layer update, unless one is scheduled.
    fn schedule_layer_update(&mut self, now: Instant) {
        if self.next_layer_update.is_none() {
            self.next_layer_update = Some(now + INTERVAL);
            self.schedule(now + INTERVAL);
        }
    }

    /// Measures the layers of local publishers, and updates budgets and limits, when that is due.
    pub(super) fn update_layers(&mut self, context: &mut ShardContext<'_>) {
        let Some(at) = self.next_layer_update else { return };
        if at > context.now {
            return self.schedule(at);
        }
        self.next_layer_update = None;
        self.count_freezes(context);
        let mut changed = Vec::new();
        let mut has_video = false;
        for (id, track) in &mut self.tracks {
            if track.origin == context.location && track.live && id.source.kind() == MediaKind::Video {
                let session = context.sessions.key(id.session).and_then(|key| context.sessions.get_mut(key));
                let Some(published) = session.map(|session| session.layers(id.source)) else { continue };
                self.pulls_changed |= track.set_layer_count(published.len());
                let mut shapes: Vec<LayerShape> = Vec::new();
                for ((_, layer), (size, alternative)) in track.layers_mut().zip(published) {
                    // An alternative needs a size before its first frame, so that it starts with a limit.
                    let twin = shapes.last().filter(|_| alternative.is_some() && size == Size::default());
                    let size = twin.map_or(size, |twin| twin.size);
                    let below = shapes.last().copied().filter(|_| alternative.is_none());
                    let shape = LayerShape { alternative, ..layer.meter.read(context.now, size, below) };
                    let shape = layer.effective_shape(shape, below);
                    shapes.push(if below.is_none() { shape } else { withhold_above(context.max_video_height, shape) });
                }
                if differs(&track.shapes, &shapes) {
                    track.shapes = shapes;
                    changed.push(*id);
                }
            }
            has_video |= track.live && !track.shapes.is_empty();
        }
        for id in changed {
            self.send_shapes(context, id, None);
        }
        self.update_budgets(context);
        for id in self.tracks.keys().copied().collect::<Vec<_>>() {
            self.update_publisher(context, id);
        }
        self.update_caps(context);
        if has_video {
            // The clients' available bandwidth changes over time too, so always select layers again.
            self.layers_changed = true;
            self.schedule_layer_update(context.now);
        }
    }

    /// Sends the shapes of a track's layers to one peer, or to all that pull one of them.
    pub(super) fn send_shapes(&self, context: &mut ShardContext<'_>, id: TrackId, to: Option<Peer>) {
        let Some(track) = self.tracks.get(&id).filter(|track| !track.shapes.is_empty()) else { return };
        let mut peers: Vec<Peer> = to.into_iter().collect();
        if peers.is_empty() {
            let pullers = track.numbers().filter_map(|layer| track.layer(layer)).flat_map(|layer| &layer.downstream);
            peers.extend(pullers.map(|Downstream { peer, .. }| *peer));
            peers.sort_unstable();
            peers.dedup();
        }
        for peer in peers {
            context.effects.relay(peer, Frame::Shapes { room: self.room, track: id, shapes: track.shapes.clone() });
        }
    }

    /// Handles an upstream peer's report of the shapes of a track's layers.
    pub(crate) fn handle_shapes(
        &mut self,
        context: &mut ShardContext<'_>,
        from: Peer,
        id: TrackId,
        shapes: Vec<LayerShape>,
    ) {
        let Some(track) = self.tracks.get_mut(&id) else { return };
        if !track.upstream_peers().contains(&from) {
            return;
        }
        // Reselect now only if a layer appeared, stopped or was resized. Bitrate changes wait for the next update.
        let come =
            |shapes: &[LayerShape]| shapes.iter().map(|shape| (shape.size, shape.bitrate > 0)).collect::<Vec<_>>();
        self.layers_changed |= come(&track.shapes) != come(&shapes);
        let is_new = track.shapes != shapes;
        let is_paused = shapes.first().is_some_and(|shape| shape.is_withheld);
        track.shapes = shapes;
        if matches!(from, Peer::Node(node) if track.uplinks.handle_pause(context.now, node, is_paused)) {
            self.choose_sources(context, id);
        }
        self.schedule_layer_update(context.now);
        // Forward only changed shapes: during a failover, two nodes deliver the track and both report them.
        if is_new {
            self.send_shapes(context, id, None);
        }
    }

    /// Selects a layer for each video track of a session. Adds to `awaited` the layers that need a keyframe.
    pub(super) fn choose_layers(&self, context: &mut ShardContext<'_>, key: SessionKey, awaited: &mut Vec<LayerId>) {
        let Some(session) = context.sessions.get_mut(key) else { return };
        let mut slot_indices: Vec<(usize, TrackId, u8)> = Vec::new();
        let mut subscriptions = Vec::new();
        let (mut shed, mut withheld, mut is_busy) = (Vec::new(), Vec::new(), false);
        for (tile, (id, wanted)) in session.wanted_video.iter().enumerate() {
            let Some(track) = self.tracks.get(id) else { continue };
            let slot = session.table.slot_of(*id).and_then(|slot| session.slot_index(slot.kind, slot.index));
            let Some(index) = slot.filter(|index| slot_indices.iter().all(|(taken, ..)| taken != index)) else {
                continue;
            };
            let [is_reduced, is_shed] = if context.shedding == Level::NONE {
                [false; 2]
            } else {
                self.steps_of(session, tile, *id).map(|step| step < context.shedding)
            };
            is_busy |= is_reduced;
            if is_shed {
                shed.push((index, *id));
                continue;
            }
            // The slot keeps its layer, so that the pull stays, and the link can resume it.
            withheld.extend(track.shapes.first().is_some_and(|shape| shape.is_withheld).then_some(*id));
            let forwarder = &session.slots[index].forwarder;
            let is_new = forwarder.current().is_none_or(|shown| shown.track != *id);
            let paused = session.was_paused(context.now, *id);
            // A paused screen has to resume in its cheaper codec, even if that is dormant.
            let (first, shapes) =
                layers_for(&track.shapes, !is_new || paused, |codec| session.accepts_alternative(codec));
            let target = forwarder.target().filter(|target| target.track == *id);
            let current = target.and_then(|target| target.layer.checked_sub(first));
            slot_indices.push((index, *id, first));
            subscriptions.push(Subscription {
                wanted: *wanted,
                shapes,
                current: current
                    .filter(|layer| usize::from(*layer) < shapes.len().max(1))
                    .map(|layer| LayerSelection { layer, max_temporal: forwarder.max_temporal() }),
                is_new,
                paused,
                is_reduced,
                is_paced: !is_new && session.can_pace(context.now, *id),
            });
        }
        let path_capacity = session.path_capacity(context.now);
        let Allocation { selections, congested, reduced, min_bandwidth, budgets } =
            allocate(path_capacity, &subscriptions);
        if reduced {
            session.handle_reduction();
        }
        if path_capacity.is_some()
            && session.set_bandwidth_goals(context.now, min_bandwidth, useful_bitrate(&subscriptions))
        {
            context.effects.mark_dirty(key, session);
        }
        session.budgets.clear();
        for ((index, track, first), (layer, bits)) in slot_indices.iter().zip(budgets) {
            session.budgets.push((*track, first + layer, bits));
            // The first layer is forwarded until the alternative has a keyframe.
            if *first > 0 && session.slots[*index].forwarder.current() == Some(LayerId { track: *track, layer: 0 }) {
                session.budgets.push((*track, 0, bits));
            }
        }
        session.choose_hold(context.now, selections.iter().flatten().count(), context.holds);
        let mut paused = Vec::new();
        let reductions = subscriptions.iter().map(|subscription| subscription.is_reduced);
        let selections = selections.into_iter().zip(reductions);
        for ((index, track, first), (selection, is_reduced)) in slot_indices.into_iter().zip(selections) {
            let to = selection.map(|LayerSelection { layer, .. }| LayerId { track, layer: first + layer });
            if to.is_none() {
                paused.push(track);
            }
            if session.slots[index].forwarder.target() != to {
                session.switch(context.now, index, to);
                // An alternative may never start.
                if (congested || is_reduced) && first == 0 {
                    session.slots[index].forwarder.pause_current();
                }
                awaited.extend(session.slots[index].awaits_keyframe());
                context.effects.mark_dirty(key, session);
            }
            if let Some(LayerSelection { max_temporal, .. }) = selection {
                session.slots[index].forwarder.limit_temporal(max_temporal);
            }
        }
        for (index, _) in &shed {
            if session.slots[*index].forwarder.target().is_some() {
                session.switch(context.now, *index, None);
                context.effects.mark_dirty(key, session);
            }
        }
        if std::mem::replace(&mut session.is_busy, is_busy) != is_busy {
            context.effects.notify(session.id, SessionEvent::Busy(is_busy));
        }
        withheld.retain(|track| !paused.contains(track));
        let shed: Vec<TrackId> = shed.into_iter().map(|(_, track)| track).chain(withheld).collect();
        if session.set_paused(context.now, paused.clone()) || session.shed != shed {
            paused.extend(&shed);
            session.shed = shed;
            let whose = |track: TrackId| Some((self.tracks.get(&track)?.participant, track.source));
            let event = SessionEvent::Paused(paused.into_iter().filter_map(whose).collect());
            context.effects.notify(session.id, event);
        }
    }
}

#[cfg(test)]
mod tests {
    use plenary_codec::size::Size;

    use super::*;

    #[test]
    fn layers_above_the_limit_are_not_selected_for_any_tile() {
        let selected = |max_height, sizes: [(u16, u16); 3]| {
            let shapes = sizes.map(|(width, height)| {
                let (size, bitrate) = (Size { width, height }, u32::from(width) * u32::from(height));
                withhold_above(
                    max_height,
                    LayerShape {
                        size,
                        bitrate,
                        temporal_savings: [0, 0],
                        active: true,
                        is_withheld: false,
                        alternative: None,
                    },
                )
            });
            let wanted = Size { width: 3_840, height: 2_160 };
            let subscription = Subscription { wanted, shapes: &shapes, ..Default::default() };
            allocate(None, &[subscription]).selections[0].map(|selection| selection.layer)
        };
        let camera = [(480, 270), (1_280, 720), (3_840, 2_160)];
        assert_eq!([2_160, 1_080, 360].map(|limit| selected(limit, camera)), [Some(2), Some(1), Some(0)]);
        assert_eq!(selected(1_080, [(272, 480), (544, 960), (1_088, 1_920)]), Some(2), "portrait, rounded up");
    }
}
