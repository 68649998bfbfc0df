//! Selects which layer of each video track to send, and up to which temporal layer. This is a pure function of the
//! displayed sizes, the sizes and bitrates of the layers, and the available bandwidth.

pub(crate) mod shared;

use plenary_codec::size::Size;
use plenary_codec::temporal;

use super::Queue;
use crate::layer::{LayerSelection, LayerShape};

/// The bandwidth, in bit/s, that is reserved for one audio track, retransmissions and headers.
const RESERVED: f64 = 80_000.0;
/// The factor by which the available bandwidth must exceed a larger layer's bitrate before switching up. Both values
/// vary, and switching up and down again costs two keyframes.
pub(crate) const HEADROOM: f64 = 1.15;
/// The share of a budget that is used: the first value for a new layer, whose keyframe must also get through, the
/// second for an established layer. The margin absorbs variations in video bitrate and available bandwidth.
pub(crate) const USED_SHARE: (f64, f64) = (0.75, 0.9);
/// The path counts as congested when the ratio of available bandwidth to sent bitrate is below this value: its queue
/// would fill up before a smaller layer arrives. Above this value, the current layers are kept briefly, because their
/// publishers are about to get a lower bitrate limit (unless other subscribers can receive more).
const CONGESTED_RATIO: f64 = 0.75;

/// The capacity of the network path to a client.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct PathCapacity {
    /// The available bandwidth in bit/s.
    pub available: f64,
    /// The queueing delay on the path.
    pub queue: Queue,
}

/// A client's subscription to a video track.
#[derive(Debug, Clone, Copy, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub struct Subscription<'a> {
    /// The displayed size.
    pub wanted: Size,
    /// The layers of the track, by number.
    pub shapes: &'a [LayerShape],
    /// The layer that is sent now or being switched to.
    pub current: Option<LayerSelection>,
    /// Whether the slot has yet to send a packet of this track. If so, `current` is the layer being waited for.
    pub is_new: bool,
    /// Whether the track is paused for lack of bandwidth, or any track has only just resumed.
    pub paused: bool,
    /// Whether the worker can afford only the cheapest layer.
    pub is_reduced: bool,
    /// Whether the track waits for free bandwidth, so that it need not be paused.
    pub is_paced: bool,
}

/// The result of [`allocate`].
#[derive(Debug, Clone, PartialEq)]
pub struct Allocation {
    /// The selected layer of each track; `None` when the track is paused for lack of bandwidth.
    pub selections: Vec<Option<LayerSelection>>,
    /// Whether the sent bitrate is so far above the available bandwidth that the current layers should stop now.
    pub congested: bool,
    /// Whether the new bitrate is lower than the current one.
    pub reduced: bool,
    /// Layers have to be allocated again when the available bandwidth falls below this value in bit/s. 0 when no layer
    /// could be smaller.
    pub min_bandwidth: f64,
    /// For each track, the layer that matches the displayed size, and the bitrate available for it in bit/s;
    /// [`u32::MAX`] when that is unknown.
    pub budgets: Vec<(u8, u32)>,
}

/// The layers in which a track can be sent ("rungs"), ordered by increasing bitrate.
#[derive(Debug)]
struct Ladder {
    rungs: Vec<Rung>,
    /// The index of the first rung that is large enough for the displayed size, or of the last rung if none is.
    enough: usize,
    /// The rung that is currently sent.
    current: Option<usize>,
    /// See [`Subscription::is_new`].
    is_new: bool,
}

#[derive(Debug, Clone, Copy)]
struct Rung {
    selection: LayerSelection,
    rate: f64,
    active: bool,
}

impl Ladder {
    fn new(subscription: &Subscription<'_>) -> Self {
        let mut flowing: Vec<(u8, &LayerShape)> =
            (0..).zip(subscription.shapes).filter(|(_, shape)| shape.bitrate > 0).collect();
        flowing.sort_by_key(|(_, shape)| shape.bitrate);
        let mut rungs: Vec<Rung> = Vec::new();
        let mut enough = subscription.is_reduced.then_some(0);
        for (layer, shape) in flowing {
            let below = rungs.last().map(|rung| rung.rate);
            let mut slower: Vec<u8> = (0..temporal::ALL)
                .filter(|max_temporal| shape.rate(*max_temporal) < shape.rate(temporal::ALL))
                .collect();
            if let Some(below) = below {
                // Allow half the frame rate in exchange for a larger resolution, but nothing slower. Omit that option
                // if its bitrate is barely above that of the rung below.
                slower = slower
                    .pop()
                    .filter(|max_temporal| shape.rate(*max_temporal) > below * HEADROOM)
                    .into_iter()
                    .collect();
            }
            for max_temporal in slower.into_iter().chain([temporal::ALL]) {
                rungs.push(Rung {
                    selection: LayerSelection { layer, max_temporal },
                    rate: shape.rate(max_temporal),
                    active: shape.active,
                });
            }
            enough = enough.or_else(|| shape.size.covers(subscription.wanted).then(|| rungs.len() - 1));
        }
        let is_current = |rung: &Rung| {
            subscription.current.is_some_and(|LayerSelection { layer, max_temporal }| {
                rung.selection.layer == layer && rung.selection.max_temporal >= max_temporal
            })
        };
        Self {
            enough: enough.unwrap_or_else(|| rungs.len().saturating_sub(1)),
            current: rungs.iter().position(is_current),
            is_new: subscription.is_new,
            rungs,
        }
    }

    fn rate(&self, rung: usize) -> f64 {
        self.rungs.get(rung).map_or(0.0, |rung| rung.rate)
    }

    /// The layer that matches the displayed size, and the bitrate available for it: the track's current bitrate plus
    /// `spare`.
    fn budget(&self, rung: usize, paused: bool, spare: f64) -> (u8, u32) {
        let used = if paused { 0.0 } else { self.rate(rung) };
        #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "what is more is the most")]
        let bits = (used + spare).max(1.0) as u32;
        (self.rungs.get(self.enough).map_or(0, |rung| rung.selection.layer), bits)
    }

    /// Returns the extra bitrate of the next rung, and the free bandwidth required to move up to it. Returns `None`
    /// when there is no higher rung, or moving up is not allowed now.
    fn step(&self, from: usize, queued: bool, slack: f64) -> Option<(f64, f64)> {
        let next = self.rungs.get(from + 1).filter(|_| from < self.enough)?;
        let more = next.rate - self.rate(from);
        match self.current {
            // A new subscriber does not wait for a dormant layer. The publisher would have to enable it first, and may
            // be unable to: browsers send no third layer for a small camera.
            _ if self.is_new && !next.active => None,
            Some(current) if current > from => Some((more, more - slack)),
            Some(_) | None => (!queued).then_some((more, more + next.rate * (HEADROOM - 1.0))),
        }
    }
}

/// Selects the layers to send, given the tracks by priority.
///
/// The target is the layer that matches the displayed size, within the available bandwidth if that is known. Every
/// track first gets its cheapest layer, and then the tracks take turns to step up. When the available bandwidth is far
/// below the sent bitrate, all tracks immediately drop to their cheapest layer, which gets through a full queue
/// soonest. If even that is too much, the track with the lowest priority is paused until there is enough bandwidth
/// again, so that audio gets through.
#[must_use]
pub fn allocate(path: Option<PathCapacity>, subscriptions: &[Subscription<'_>]) -> Allocation {
    let ladders: Vec<Ladder> = subscriptions.iter().map(Ladder::new).collect();
    let sum = |rate: &dyn Fn(&Ladder) -> f64| ladders.iter().map(rate).sum::<f64>();
    let sent = sum(&|ladder| ladder.current.map_or(0.0, |current| ladder.rate(current)));
    let congested = path.is_some_and(|path| path.available < (sent + RESERVED) * CONGESTED_RATIO);
    let queue = path.map_or(Queue::Empty, |path| path.queue);
    let slack = if queue < Queue::Standing { (sent + RESERVED) * (1.0 - CONGESTED_RATIO) } else { 0.0 };
    let mut left = path.map_or(f64::INFINITY, |path| path.available) - RESERVED;
    let paused = pause(path, left, subscriptions, &ladders);
    let sending = || ladders.iter().zip(&paused).filter(|(_, paused)| !**paused).map(|(ladder, _)| ladder);
    left -= sending().map(|ladder| ladder.rate(0)).sum::<f64>();
    let mut rungs = vec![0; ladders.len()];
    let mut raised = !congested;
    while std::mem::take(&mut raised) {
        for ((ladder, rung), _) in ladders.iter().zip(&mut rungs).zip(&paused).filter(|(_, paused)| !**paused) {
            if let Some((more, room)) = ladder.step(*rung, !queue.allows_more(), slack)
                && room <= left
            {
                left -= more;
                *rung += 1;
                raised = true;
            }
        }
    }
    let chosen = || ladders.iter().zip(&rungs);
    let will_send = chosen().zip(&paused).filter(|(_, paused)| !**paused).map(|((ladder, rung), _)| ladder.rate(*rung));
    let will_send: f64 = will_send.sum();
    let min_bandwidth = if rungs.iter().any(|rung| *rung > 0) { (RESERVED + will_send) * CONGESTED_RATIO } else { 0.0 };
    let spare = left / f64::from(u32::try_from(subscriptions.len()).unwrap_or(u32::MAX));
    let budgets = chosen().zip(&paused).map(|((ladder, rung), paused)| ladder.budget(*rung, *paused, spare)).collect();
    let selection = |((ladder, rung), subscription): ((&Ladder, &usize), &Subscription<'_>)| {
        // A track without any active layer keeps its current selection.
        ladder
            .rungs
            .get(*rung)
            .map_or_else(|| subscription.current.unwrap_or(LayerSelection::whole(0)), |rung| rung.selection)
    };
    let selections = chosen().zip(subscriptions).map(selection).zip(&paused);
    let selections = selections.map(|(selection, paused)| (!paused).then_some(selection)).collect();
    Allocation { selections, congested, reduced: will_send < sent, min_bandwidth, budgets }
}

/// Decides which tracks are paused. Pausing begins when the queue does not drain although all tracks are at their
/// cheapest layer. From then on, the highest-priority tracks that fit are kept, and the others resume only when there
/// is bandwidth for them.
fn pause(
    path: Option<PathCapacity>,
    mut room: f64,
    subscriptions: &[Subscription<'_>],
    ladders: &[Ladder],
) -> Vec<bool> {
    let cheapest = || ladders.iter().all(|ladder| ladder.current.is_none_or(|current| current == 0));
    let none = vec![false; subscriptions.len()];
    let Some(path) = path else { return none };
    let stuck = path.queue == Queue::Stuck && cheapest();
    if !stuck && subscriptions.iter().all(|subscription| !subscription.paused) {
        return none;
    }
    let is_sent = |at: usize| subscriptions[at].current.is_some();
    let mut paused = none;
    // A resumed track displaces lower-priority tracks that don't fit alongside it.
    let mut came = false;
    // A track that has resumed on too high an estimate must pause again before the queue overflows and drops audio.
    let is_queueing = !path.queue.allows_more() && cheapest();
    let mut has_video = false;
    for (at, ladder) in ladders.iter().enumerate() {
        let rate = ladder.rate(0);
        let fits = if subscriptions[at].is_paced {
            true
        } else if is_sent(at) {
            rate <= room || !(stuck || came || is_queueing && has_video)
        } else {
            path.queue.allows_more() && rate * HEADROOM <= room
        };
        came |= fits && !is_sent(at);
        has_video |= fits && rate > 0.0;
        paused[at] = !fits;
        room -= if fits { rate } else { 0.0 };
    }
    if stuck && (0..paused.len()).all(|at| paused[at] != is_sent(at)) {
        // The estimate must be too high, because the queue does not drain.
        if let Some(last) = (0..paused.len()).rfind(|at| !paused[*at] && !subscriptions[*at].is_paced) {
            paused[last] = true;
        }
    }
    paused
}

/// The bitrates of a track's cheapest layer and of the one for its displayed size, in bit/s.
pub(crate) fn bitrate_range(subscription: &Subscription<'_>) -> (f64, f64) {
    let ladder = Ladder::new(subscription);
    (ladder.rate(0), ladder.rate(ladder.enough))
}

/// The bandwidth, in bit/s, needed to send all tracks at their displayed size, with room for any one track to switch to
/// its largest layer, since a tile may grow. Returns 0 when no layer is active.
#[must_use]
pub fn useful_bitrate(subscriptions: &[Subscription<'_>]) -> f64 {
    let ladders = subscriptions.iter().map(Ladder::new);
    let wanted: f64 = ladders.map(|ladder| ladder.rate(ladder.enough)).sum();
    let largest =
        subscriptions.iter().flat_map(|subscription| subscription.shapes).map(|shape| f64::from(shape.bitrate));
    let most = largest.fold(wanted, f64::max);
    if most > 0.0 { RESERVED + HEADROOM * most } else { 0.0 }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn shape(width: u16, height: u16, bitrate: u32) -> LayerShape {
        LayerShape {
            size: Size { width, height },
            bitrate,
            temporal_savings: [0, 0],
            active: true,
            is_withheld: false,
            alternative: None,
        }
    }

    const fn path(available: f64) -> Option<PathCapacity> {
        Some(PathCapacity { available, queue: Queue::Empty })
    }

    fn layers(path: Option<PathCapacity>, subscriptions: &[Subscription<'_>]) -> Vec<u8> {
        layers_or_none(path, subscriptions).into_iter().map(Option::unwrap).collect()
    }

    fn layers_or_none(path: Option<PathCapacity>, subscriptions: &[Subscription<'_>]) -> Vec<Option<u8>> {
        let selections = allocate(path, subscriptions).selections.into_iter();
        selections.map(|selection| selection.map(|selection| selection.layer)).collect()
    }

    /// The layers that the web client sends for a 720p camera.
    const CAMERA: [LayerShape; 3] = [shape(320, 180, 150_000), shape(640, 360, 500_000), shape(1_280, 720, 1_700_000)];

    const fn shown(width: u16, height: u16, current: Option<u8>) -> Subscription<'static> {
        let is_new = current.is_none();
        let current = match current {
            Some(layer) => Some(LayerSelection::whole(layer)),
            None => None,
        };
        Subscription {
            wanted: Size { width, height },
            shapes: &CAMERA,
            current,
            is_new,
            paused: false,
            is_paced: false,
            is_reduced: false,
        }
    }

    #[test]
    fn the_layer_matches_the_displayed_size() {
        let layer = |width, height| layers(None, &[shown(width, height, None)])[0];
        assert_eq!([layer(160, 90), layer(320, 180), layer(400, 225), layer(402, 226)], [0, 0, 0, 1]);
        assert_eq!([layer(800, 450), layer(1_000, 563), layer(3_840, 2_160)], [1, 2, 2]);
        assert_eq!(layer(0, 0), 2, "the displayed size is unknown");
    }

    #[test]
    fn layers_without_packets_are_skipped() {
        let shapes = [shape(320, 180, 150_000), shape(640, 360, 0), shape(1_280, 720, 1_700_000)];
        let shown = |shapes| Subscription { shapes, ..shown(640, 360, Some(1)) };
        assert_eq!(layers(None, &[shown(&shapes)]), [2]);
        assert_eq!(layers(None, &[shown(&shapes[..2])]), [0]);
        assert_eq!(layers(None, &[shown(&shapes[1..2])]), [1], "no layer is active: it stays as it is");
        assert_eq!(layers(None, &[shown(&[])]), [1]);
    }

    #[test]
    fn layers_in_any_order_and_of_unknown_size_are_ranked() {
        let wanted = Size { width: 300, height: 170 };
        let shapes = [CAMERA[2], CAMERA[0], CAMERA[1]];
        assert_eq!(layers(None, &[Subscription { wanted, shapes: &shapes, ..shown(0, 0, None) }]), [1]);
        let unknown = LayerShape { size: Size::default(), ..CAMERA[2] };
        let shapes = [CAMERA[0], CAMERA[1], unknown];
        let shown = Subscription { shapes: &shapes, ..shown(1_280, 720, Some(2)) };
        assert_eq!(layers(path(300_000.0), &[shown]), [0]);
        assert_eq!(layers(None, &[Subscription { wanted, ..shown }]), [0]);
    }

    #[test]
    fn a_new_subscription_does_not_wait_for_a_dormant_layer() {
        let resting = LayerShape { active: false, ..CAMERA[2] };
        let shapes = [CAMERA[0], CAMERA[1], resting];
        let shown = |current| Subscription { shapes: &shapes, ..shown(1_280, 720, current) };
        assert_eq!([None, Some(1)].map(|current| layers(None, &[shown(current)])), [[1], [2]]);
        // The subscriber has requested a layer, and no packet of it has arrived yet.
        let awaited = |layer| Subscription { is_new: true, ..shown(Some(layer)) };
        assert_eq!([0, 1, 2].map(|layer| layers(None, &[awaited(layer)])), [[1], [1], [1]]);
    }

    #[test]
    fn every_subscription_gets_video_and_the_first_gets_more() {
        let subscriptions = [shown(1_280, 720, None); 3];
        let layers = |available| layers(path(available), &subscriptions);
        assert_eq!(layers(100_000.0), [0, 0, 0]);
        assert_eq!(layers(1_100_000.0), [1, 0, 0]);
        assert_eq!(layers(2_000_000.0), [1, 1, 1]);
        assert_eq!(layers(3_300_000.0), [2, 1, 1]);
        assert_eq!(layers(9_000_000.0), [2, 2, 2]);
    }

    #[test]
    fn useful_bitrate_covers_the_wanted_layers_and_one_larger() {
        assert_eq!(useful_bitrate(&[shown(160, 90, None)]), 80_000.0 + HEADROOM * 1_700_000.0);
        assert_eq!(useful_bitrate(&[shown(1_280, 720, None); 3]), 80_000.0 + HEADROOM * 5_100_000.0);
        assert_eq!(
            useful_bitrate(&[Subscription { shapes: &CAMERA[..1], ..shown(0, 0, None) }]),
            80_000.0 + HEADROOM * 150_000.0
        );
        assert_eq!(useful_bitrate(&[Subscription { shapes: &[], ..shown(0, 0, None) }]), 0.0);
    }

    #[test]
    fn a_budget_is_the_used_bitrate_and_a_share_of_the_spare() {
        let budgets = |path, subscriptions: &[Subscription<'_>]| allocate(path, subscriptions).budgets;
        assert_eq!(budgets(path(880_000.0), &[shown(1_280, 720, Some(1))]), [(2, 800_000)]);
        assert_eq!(budgets(path(1_580_000.0), &[shown(1_280, 720, Some(1)); 2]), [(2, 750_000); 2]);
        assert_eq!(budgets(None, &[shown(640, 360, None)]), [(1, u32::MAX)]);
    }

    #[test]
    fn a_path_is_congested_when_its_capacity_is_far_below_the_sent_bitrate() {
        let allocate = |path, current| allocate(path, &[shown(640, 360, current)]);
        let congestion = allocate(path(1_000_000.0), Some(2));
        assert!(congestion.congested && congestion.selections == [Some(LayerSelection::whole(0))]);
        let congested = |path, current| allocate(path, current).congested;
        assert!(
            !congested(path(1_500_000.0), Some(2))
                && !congested(path(1_000_000.0), Some(1))
                && !congested(None, Some(2))
        );
    }

    #[test]
    fn a_layer_is_kept_while_it_fits_and_added_only_with_headroom() {
        let layer = |available, current| layers(path(available), &[shown(640, 360, Some(current))])[0];
        let fits = 80_000.0 + 500_000.0;
        assert_eq!([layer(fits, 1), layer(fits, 0)], [1, 0]);
        let min_bandwidth = allocate(path(fits), &[shown(640, 360, Some(1))]).min_bandwidth;
        assert_eq!(min_bandwidth, fits * 0.75, "its publisher is told a lower bitrate");
        assert_eq!(allocate(path(fits), &[shown(160, 90, Some(1))]).min_bandwidth, 0.0);
        assert_eq!([layer(min_bandwidth - 1.0, 1), layer(fits + 75_001.0, 0)], [0, 1]);
        let not_limited_yet = PathCapacity { available: fits * 0.9, queue: Queue::Standing };
        assert_eq!(layers(Some(not_limited_yet), &[shown(640, 360, Some(1))]), [0]);
    }

    #[test]
    fn a_queued_path_gets_no_larger_layer() {
        let queued = Some(PathCapacity { available: 5_000_000.0, queue: Queue::Short });
        assert_eq!([0, 1, 2].map(|current| layers(queued, &[shown(640, 360, Some(current))])), [[0], [1], [1]]);
    }

    #[test]
    fn video_grows_and_resumes_behind_the_queue_of_a_download() {
        let shared = Some(PathCapacity { available: 5_000_000.0, queue: Queue::Shared });
        let paused = Subscription { paused: true, ..shown(640, 360, None) };
        assert_eq!(layers(shared, &[shown(640, 360, Some(0)), paused]), [1, 1]);
    }

    #[test]
    fn subscriptions_are_paused_on_a_stuck_path_and_resumed() {
        let [first, second] = [shown(640, 360, Some(0)); 2];
        let stuck = PathCapacity { available: 260_000.0, queue: Queue::Stuck };
        assert_eq!(layers_or_none(Some(stuck), &[first, second]), [Some(0), None]);
        let wide = PathCapacity { available: 9_000_000.0, ..stuck };
        assert_eq!(
            layers_or_none(Some(wide), &[first, second]),
            [Some(0), None],
            "the queue shows that the estimate is too high"
        );
        assert_eq!(layers_or_none(Some(stuck), &[first; 4]), [Some(0), None, None, None]);
        let second = Subscription { current: None, paused: true, ..second };
        let queued = PathCapacity { queue: Queue::Short, ..stuck };
        assert_eq!(layers_or_none(Some(queued), &[first, second]), [Some(0), None], "the queue has to drain");
        let layers = |available| layers_or_none(path(available), &[first, second]);
        assert_eq!(layers(400_000.0), [Some(0), None]);
        assert_eq!(layers(410_000.0), [Some(0), Some(0)]);
        assert_eq!(layers_or_none(None, &[first, second]), [Some(1), Some(1)]);
        let larger = Subscription { current: Some(LayerSelection::whole(1)), ..first };
        assert_eq!(
            layers_or_none(Some(stuck), &[larger, first]),
            [Some(0), Some(0)],
            "all get their cheapest layer first"
        );
    }

    #[test]
    fn a_paced_track_is_not_paused_but_the_others_are() {
        let camera = shown(640, 360, Some(0));
        let screen = Subscription { is_paced: true, ..camera };
        for available in [100_000.0, 9_000_000.0] {
            let stuck = Some(PathCapacity { available, queue: Queue::Stuck });
            assert_eq!(layers_or_none(stuck, &[camera, screen]), [None, Some(0)]);
            assert_eq!(layers_or_none(stuck, &[screen]), [Some(0)]);
        }
    }

    #[test]
    fn a_short_queue_pauses_a_resumed_video_but_not_the_only_one() {
        let queued = |available| Some(PathCapacity { available, queue: Queue::Short });
        let sent = shown(640, 360, Some(0));
        let resumed = Subscription { paused: true, ..sent };
        assert_eq!(layers_or_none(queued(260_000.0), &[sent, sent]), [Some(0), Some(0)]);
        assert_eq!(layers_or_none(queued(260_000.0), &[sent, resumed]), [Some(0), None]);
        let silent = Subscription { shapes: &[], ..sent };
        assert_eq!(layers_or_none(queued(200_000.0), &[silent, resumed]), [Some(0), Some(0)]);
    }

    #[test]
    fn a_subscription_that_never_fits_does_not_block_the_others() {
        let screen = [shape(1_920, 1_080, 2_500_000)];
        let left_out = Subscription { paused: true, ..shown(640, 360, None) };
        let subscriptions = [Subscription { shapes: &screen, ..left_out }, left_out, shown(640, 360, None)];
        assert_eq!(layers_or_none(path(500_000.0), &subscriptions), [None, Some(0), Some(0)]);
        assert_eq!(
            layers_or_none(path(300_000.0), &subscriptions),
            [None, Some(0), None],
            "a new one is not added without need"
        );
    }

    #[test]
    fn a_resumed_subscription_replaces_one_of_lower_priority() {
        let [first, second] =
            [None, Some(0)].map(|current| Subscription { paused: current.is_none(), ..shown(320, 180, current) });
        let layers = |available| layers_or_none(path(available), &[first, second]);
        assert_eq!(layers(240_000.0), [None, Some(0)], "it needs more bandwidth than one that is already sent");
        assert_eq!(layers(300_000.0), [Some(0), None]);
        assert_eq!(layers(410_000.0), [Some(0), Some(0)]);
    }

    /// The same camera with three temporal layers: the lowest uses 40% of the bitrate, and the second 20%.
    const LAYERED: [LayerShape; 3] = {
        let mut layers = CAMERA;
        (layers[0].temporal_savings, layers[1].temporal_savings, layers[2].temporal_savings) =
            ([60, 40], [60, 40], [60, 40]);
        layers
    };

    #[test]
    fn a_larger_layer_starts_with_half_the_frame_rate() {
        let selection = |available| {
            let shown = Subscription { shapes: &LAYERED, ..shown(1_280, 720, None) };
            let LayerSelection { layer, max_temporal } = allocate(path(available), &[shown]).selections[0].unwrap();
            (layer, max_temporal)
        };
        let ladder = [100_000.0, 190_000.0, 260_000.0, 430_000.0, 660_000.0, 1_260_000.0, 2_100_000.0].map(selection);
        assert_eq!(ladder, [(0, 0), (0, 1), (0, 2), (1, 1), (1, 2), (2, 1), (2, 2)]);
    }

    #[test]
    fn every_frame_rate_is_reduced_before_a_subscription_is_paused() {
        let shown = Subscription { shapes: &LAYERED, ..shown(320, 180, Some(0)) };
        let stuck = Some(PathCapacity { available: 260_000.0, queue: Queue::Stuck });
        let slowest = Some(LayerSelection { layer: 0, max_temporal: 0 });
        assert_eq!(allocate(stuck, &[shown; 3]).selections, [slowest; 3]);
        let slow = Subscription { current: slowest, ..shown };
        assert_eq!(allocate(stuck, &[slow; 4]).selections, [slowest, slowest, slowest, None]);
    }
}
