//! Decides which layers and bitrates a publisher is asked to send: only layers with subscribers, and at no higher
//! bitrate than a subscriber can receive.
//!
//! ```text
//!  edge: available bitrate for the wanted layer ──Budgets──▶ … ──▶ origin ──Layers──▶ publisher
//! ```
//!
//! When no subscriber has the bandwidth for a layer's full bitrate, that bitrate is reduced instead of dropping to a
//! smaller layer. All subscribers then get the larger resolution and make full use of their bandwidth. The subscriber
//! with the most bandwidth sets the limit, so that one slow network path does not reduce the quality for the others.

use std::collections::BTreeMap;

use plenary_model::{MediaKind, TrackId};

use super::meter::LAYER_BITRATE_FACTOR;
use super::{Layer, Shard, ShardContext};
use crate::bandwidth::allocation::{HEADROOM, USED_SHARE};
use crate::io::{Peer, SessionEvent};
use crate::layer::{Budget, Budgets, LayerShape, MAX_LAYERS};
use crate::relay::Frame;

/// The minimum bitrate of a 720p layer, in bit/s: below it, the next smaller layer looks better. A layer needs the
/// first value to start, and the second to continue. (The second, and a maximum of 2,500 kbit/s, are from libwebrtc's
/// `video/config/simulcast.cc`.)
const MIN_HD_BITRATE: (f64, f64) = (800_000.0, 600_000.0);
/// The maximum bitrate for 720p with several subscribers, in bit/s. A low value keeps the steps between layers small,
/// which helps subscribers with less bandwidth.
const MAX_HD_BITRATE_SHARED: f64 = 1_700_000.0;
/// The maximum bitrate for 720p with one subscriber, in bit/s.
const MAX_HD_BITRATE: f64 = 2_700_000.0;
/// The pixels of 720p. For other sizes, the bitrates scale with the number of pixels to the power of 0.75.
const HD_PIXELS: f64 = 1_280.0 * 720.0;
/// The minimum bitrate of the smallest layer, in bit/s.
const MIN_BASE_BITRATE: f64 = 100_000.0;
/// A factor and a count: a layer that exceeds its limit by the factor in that many consecutive measurements shows that
/// the publisher ignores the limit.
const IGNORED_LIMIT: (f64, u32) = (1.4, 8);
/// Bitrate changes smaller than this fraction are ignored.
const MIN_CHANGE: f64 = 0.08;

/// Adds a subscriber's available bitrate to the budget of the layer that it wants. If that layer currently needs more,
/// the subscriber is sent a smaller layer, so the bitrate is added to the smaller layer's budget too.
fn add_subscriber(budgets: &mut Budgets, shapes: &[LayerShape], wanted: u8, bits: u32) {
    for number in (0..=usize::from(wanted)).rev() {
        if let Some(budget) = budgets.get_mut(number) {
            budget.add(Budget { subscribers: 1, bits, only_tapped: false });
        }
        if shapes.get(number).is_none_or(|shape| (1..=bits).contains(&shape.bitrate) || shape.alternative.is_some()) {
            return;
        }
    }
}

/// Whether a bitrate has changed enough to be reported.
fn differs(before: u32, now: u32) -> bool {
    let (less, more) = (f64::from(before.min(now)), f64::from(before.max(now)));
    less < more * (1.0 - MIN_CHANGE)
}

/// The maximum bitrate of each layer in bit/s, the smallest layer first; 0 means no limit. Each shape comes with a flag
/// that is set while the layer is new to its subscribers or has not been sent yet.
fn limits(budgets: Budgets, layers: &[(LayerShape, bool)]) -> [u32; MAX_LAYERS] {
    let mut limits = [0; MAX_LAYERS];
    for (number, (shape, is_new)) in layers.iter().enumerate().take(MAX_LAYERS) {
        let (Budget { subscribers, bits, .. }, pixels) = (budgets[number], f64::from(shape.size.area()));
        let scale = (pixels / HD_PIXELS).powf(0.75);
        let room = f64::from(bits) * if *is_new { USED_SHARE.0 } else { USED_SHARE.1 };
        let bits = if subscribers > 1 { room.min(MAX_HD_BITRATE_SHARED * scale) } else { room };
        if subscribers == 0 || pixels == 0.0 || bits >= MAX_HD_BITRATE * scale {
            continue;
        }
        let least = match number {
            _ if number == 0 || shape.alternative.is_some() => MIN_BASE_BITRATE,
            _ if *is_new => MIN_HD_BITRATE.0 * scale,
            _ => MIN_HD_BITRATE.1 * scale,
        };
        #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "at most the budget, which fits")]
        let limit = bits.max(least) as u32;
        limits[number] = limit;
    }
    limits
}

/// With SVC, all layers are in one stream: its budget is the largest budget of any layer.
fn combined(budgets: Budgets) -> Budgets {
    let mut all = Budget::default();
    budgets.into_iter().for_each(|budget| all.add(budget));
    [all; MAX_LAYERS]
}

/// Predicts the shape of a new layer under a bitrate limit. Its bitrate is at most the highest that fits the whole
/// budget, including the headroom for switching up.
fn expected(shape: LayerShape, limit: u32, below: Option<LayerShape>) -> LayerShape {
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "hardly more than the limit")]
    let fits = (f64::from(limit) / USED_SHARE.0 / HEADROOM * (1.0 - MIN_CHANGE)) as u32;
    // Simple content needs a lower bitrate, so estimate the need from the bitrate of the layer below.
    let plain = below.map_or(shape.bitrate, |below| below.bitrate.saturating_mul(LAYER_BITRATE_FACTOR));
    LayerShape { bitrate: if shape.bitrate == 0 { 0 } else { plain.min(fits) }, ..shape }
}

impl Shard {
    /// Computes the budgets of all layers, and sends them towards the publisher if they have changed.
    pub(super) fn update_budgets(&mut self, context: &mut ShardContext<'_>) {
        let mut here: BTreeMap<TrackId, Budgets> = BTreeMap::new();
        for session in self.sessions.iter().filter_map(|key| context.sessions.get(*key)) {
            for (track, layer, bits) in &session.budgets {
                let shapes = self.tracks.get(track).map_or(&[][..], |track| &track.shapes);
                add_subscriber(here.entry(*track).or_default(), shapes, *layer, *bits);
            }
        }
        for (id, track) in &mut self.tracks {
            if id.source.kind() == MediaKind::Audio || !track.live {
                continue;
            }
            let mut budgets = here.remove(id).unwrap_or_default();
            // The subscribers of an alternative don't count for the first layer, so one slow receiver would limit a recording.
            if track.shapes.iter().any(|shape| shape.alternative.is_some())
                && track.layer(0).is_some_and(|one| one.tapped)
            {
                budgets[0].add(Budget::ANY);
            }
            let mut pullers: Vec<Peer> = Vec::new();
            for (_, layer) in track.layers_mut() {
                pullers.extend(layer.downstream.iter().map(|downstream| downstream.peer));
            }
            track.downstream_budgets.retain(|peer, _| pullers.contains(peer));
            for peer in pullers {
                // Assume unlimited bandwidth for a peer that has not reported yet.
                let downstream = track.downstream_budgets.get(&peer).unwrap_or(&[Budget::ANY; MAX_LAYERS]);
                budgets.iter_mut().zip(downstream).for_each(|(budget, downstream)| budget.add(*downstream));
            }
            track.budgets = budgets;
            track.update_only_tapped();
            let budgets = track.budgets;
            let same = |(reported, now): (&Budget, Budget)| {
                (reported.subscribers, reported.only_tapped) == (now.subscribers, now.only_tapped)
                    && !differs(reported.bits, now.bits)
            };
            for peer in track.upstream_peers() {
                if !track.reported.get(&peer).is_some_and(|reported| reported.iter().zip(budgets).all(same)) {
                    track.reported.insert(peer, budgets);
                    context.effects.relay(peer, Frame::Budgets { room: self.room, track: *id, budgets });
                }
            }
        }
    }

    /// Handles a downstream peer's report of its subscribers' budgets.
    pub(crate) fn handle_budgets(&mut self, from: Peer, id: TrackId, budgets: Budgets) {
        let Some(track) = self.tracks.get_mut(&id) else { return };
        if track.layers_mut().any(|(_, layer)| layer.downstream.iter().any(|downstream| downstream.peer == from)) {
            track.downstream_budgets.insert(from, budgets);
            track.update_only_tapped();
        }
    }

    /// Tells a local publisher which layers are in use and at which bitrates, if that has changed. The smallest layer
    /// is always sent, since every subscriber starts with it, unless an alternative takes its place.
    pub(super) fn update_publisher(&mut self, context: &mut ShardContext<'_>, id: TrackId) {
        let Some(track) = self.tracks.get_mut(&id) else { return };
        if track.origin != context.location || !track.live || id.source.kind() == MediaKind::Audio {
            return;
        }
        let session = context.sessions.key(id.session).and_then(|key| context.sessions.get_mut(key));
        // A publisher who has moved to another room gets its limits from that room, once they are known.
        let Some(session) = session.filter(|session| session.room == self.room) else { return };
        let layers = track.numbers().filter_map(|number| track.layer(number));
        let shapes = track.shapes.iter().copied();
        let layers: Vec<_> = shapes.zip(layers.map(|layer| !layer.is_settled())).collect();
        let is_simulcast = session.is_simulcast(id.source);
        let budgets = if is_simulcast { track.budgets } else { combined(track.budgets) };
        let limits = limits(budgets, &layers);
        let mut changes = !track.shapes.is_empty() && session.take_stale_limits(id.source);
        let mut sent = Vec::new();
        let mut bitrates = Vec::new();
        if is_simulcast {
            let needs_first = !track.sends_alternative();
            for (number, layer) in track.layers_mut() {
                let wanted = number == 0 && needs_first || layer.is_wanted();
                changes |= layer.meter.set_wanted(context.now, wanted);
                let limited = layer.set_limit(limits[usize::from(number)]);
                if !layer.meter.is_dormant() {
                    changes |= limited;
                    sent.push(number);
                    bitrates.push(layer.limit);
                }
            }
        } else if let Some((number, layer)) = track.layers_mut().take(layers.len().max(1)).last() {
            // The stream is dormant if it has had an alternative.
            changes |= number == 0 && layer.meter.set_wanted(context.now, true);
            // The limit of the largest layer applies to the whole stream.
            changes |= layer.set_limit(limits[usize::from(number)]);
            bitrates.push(layer.limit);
        }
        if changes {
            let (rids, mids) = session.layer_names(id.source, &sent);
            context.effects.notify(session.id, SessionEvent::Layers { source: id.source, rids, mids, bitrates });
        }
    }
}

impl Layer {
    /// The shape to use for this layer: as measured, or as expected from its limit until a subscriber has received the
    /// layer for a moment.
    pub(super) fn effective_shape(&mut self, shape: LayerShape, below: Option<LayerShape>) -> LayerShape {
        let exceeds =
            self.limit > 0 && shape.active && f64::from(shape.bitrate) > f64::from(self.limit) * IGNORED_LIMIT.0;
        if shape.active {
            self.over_limit = if exceeds { IGNORED_LIMIT.1.min(self.over_limit + 1) } else { 0 };
        }
        let use_measured = self.is_settled() || self.limit == 0 || self.over_limit == IGNORED_LIMIT.1;
        if use_measured { shape } else { expected(shape, self.limit, below) }
    }

    const fn is_settled(&self) -> bool {
        !self.meter.is_new() && self.is_wanted() && !self.only_tapped
    }

    /// Sets the maximum bitrate. Returns whether it has changed considerably.
    fn set_limit(&mut self, limit: u32) -> bool {
        let differs = differs(self.limit, limit);
        if differs {
            self.limit = limit;
        }
        differs
    }
}

#[cfg(test)]
mod tests {
    use plenary_codec::size::Size;

    use super::*;

    const fn shape(width: u16, height: u16, bitrate: u32) -> LayerShape {
        LayerShape {
            size: Size { width, height },
            bitrate,
            temporal_savings: [0, 0],
            active: false,
            is_withheld: false,
            alternative: None,
        }
    }

    const CAMERA: [LayerShape; 3] = [shape(320, 180, 150_000), shape(640, 360, 800_000), shape(1_280, 720, 2_500_000)];

    const fn budget(subscribers: u8, bits: u32) -> Budget {
        Budget { subscribers, bits, only_tapped: false }
    }

    /// The limits of the camera's layers, for subscribers that want the largest layer and have these bitrates
    /// available.
    fn limits_of(ways: &[u32], new: bool) -> [u32; 3] {
        let mut budgets = Budgets::default();
        ways.iter().for_each(|bits| add_subscriber(&mut budgets, &CAMERA, 2, *bits));
        limits(budgets, &CAMERA.map(|shape| (shape, new)))
    }

    #[test]
    fn layer_limits_follow_the_subscribers_budgets() {
        let limits_of = |bits| [true, false].map(|new| limits_of(&[bits], new));
        assert_eq!(limits_of(2_500_000), [[0, 0, 1_875_000], [0, 0, 2_250_000]]);
        assert_eq!(limits_of(1_200_000), [[0, 900_000, 900_000], [0, 0, 1_080_000]]);
        assert_eq!(limits_of(700_000), [[0, 525_000, 800_000], [0, 630_000, 630_000]]);
        assert_eq!(limits_of(600_000), [[0, 450_000, 800_000], [0, 540_000, 600_000]]);
        assert_eq!(limits_of(50_000)[1][0], 100_000);
        let screen = [(shape(1_920, 1_080, 2_500_000), false)];
        assert_eq!(limits([budget(1, 600_000), Budget::default(), Budget::default()], &screen), [540_000, 0, 0]);
        let unknown = [(LayerShape::default(), false)];
        assert_eq!(limits([budget(1, 600_000); 3], &unknown), [0; 3], "the size is not known yet");
    }

    #[test]
    fn a_single_subscriber_may_get_more_than_the_shared_maximum() {
        let limits_of = |ways| limits_of(ways, false)[2];
        assert_eq!([limits_of(&[2_400_000]), limits_of(&[2_400_000; 2])], [2_160_000, 1_700_000]);
    }

    #[test]
    fn a_subscriber_short_of_bandwidth_limits_the_next_smaller_layer() {
        assert_eq!(limits_of(&[9_000_000, 500_000], false), [0, 450_000, 1_700_000]);
    }

    #[test]
    fn svc_layers_are_limited_for_the_subscriber_with_the_most_bandwidth() {
        let layers = CAMERA.map(|shape| (shape, false));
        let narrow_wants_more = [Budget::default(), budget(1, 1_500_000), budget(1, 300_000)];
        assert_eq!(limits(combined(narrow_wants_more), &layers)[2], 1_350_000);
    }

    #[test]
    fn the_expected_bitrate_of_an_inactive_layer_fits_the_budget() {
        let headroom =
            |room| f64::from(expected(CAMERA[2], limits_of(&[room], true)[2], Some(CAMERA[1])).bitrate) * HEADROOM;
        assert!((1_100_000.0..1_200_000.0).contains(&headroom(1_200_000)));
        assert!(headroom(800_000) > 900_000.0, "a layer at its minimum bitrate does not fit");
        let plain = LayerShape { bitrate: 90_000, ..CAMERA[1] };
        assert_eq!(expected(CAMERA[2], 800_000, Some(plain)).bitrate, 270_000);
    }

    #[test]
    fn small_limit_changes_are_ignored() {
        assert_eq!([920, 921, 1_086, 1_088, 0].map(|now| differs(1_000, now)), [false, false, false, true, true]);
        assert!(!differs(0, 0));
    }
}
