//! Fits the video that a peer pulls to the link's rate.
//!
//! The link learns the tracks from the frames that pass it, and changes two kinds of them. In [`Frame::Shapes`], layers
//! without room appear as stopped, so the peer's subscribers switch to smaller ones. In [`Frame::Budgets`], no subscriber has
//! more bandwidth than the track's share, so a publisher without other subscribers sends less.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::{Duration, Instant};

use plenary_codec::size::Size;
use plenary_model::{MediaKind, RoomId, Source, TrackId};

use super::queue::Queue;
use crate::bandwidth::allocation::shared::{Demand, Path, Share, divide};
use crate::bandwidth::allocation::{Subscription, USED_SHARE};
use crate::layer::{Budget, Budgets, LayerId, LayerSelection, LayerShape, MAX_LAYERS};
use crate::relay::Frame;

/// How long the peer needs to switch layers: a round trip, and a keyframe from the publisher.
const SWITCH: Duration = Duration::from_secs(2);
/// While a camera has waited this long, no video grows.
const QUEUED: Duration = Duration::from_millis(250);
/// A step up has failed if it is taken back this soon. Further steps then need half of it as a margin, which
/// shrinks to a third in the second time.
const FAILED_STEP: (Duration, f64) = (Duration::from_secs(8), 30.0);
/// A layer whose bitrate is within these factors of its limit is taken to follow it.
const AT_LIMIT: Range<f64> = 0.75..1.3;
/// A screen with one layer costs at most this part of its room's even share, unless that is under so many bit/s.
const SCREEN_SHARE: (f64, f64) = (0.8, 100_000.0);
/// A track's share is passed on when it has changed by this much.
const MIN_CHANGE: f64 = 0.08;

/// The layers of a track that the peer may have.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Grant {
    Paused,
    UpTo(u8),
    #[default]
    All,
}

#[derive(Debug, Default)]
struct Track {
    /// The handle of each layer that is pulled.
    handles: [Option<u32>; MAX_LAYERS],
    shapes: Vec<LayerShape>,
    budgets: Option<Budgets>,
    grant: Grant,
    /// When the grant last changed, and by how many bit/s it grew.
    change: Option<(Instant, f64)>,
    /// The largest layer that the last division has considered.
    considered: Option<u8>,
    /// What each layer costs, up to the wanted one.
    costs: Vec<LayerShape>,
    /// The largest layer that the peer would pull if it could.
    wanted: u8,
    /// What the granted layer cost when it was granted, and the track's even part of the link, in bit/s.
    nominal: Option<(f64, f64)>,
    /// The limit for `budgets`, in bit/s.
    bits: Option<f64>,
}

/// A frame that the link sends of its own accord.
#[derive(Debug)]
pub(super) enum Notice {
    ToPeer(Frame),
    ToWorker(Frame),
}

/// The video tracks that the peer pulls.
#[derive(Debug, Default)]
pub(super) struct Tracks {
    by_id: BTreeMap<(RoomId, TrackId), Track>,
    /// The margin for steps up, when it was last raised.
    margin: Option<(Instant, f64)>,
}

impl Tracks {
    /// Takes note of a frame from the peer. Returns whether it was changed.
    pub(super) fn handle_incoming(&mut self, now: Instant, frame: &mut Frame, queue: &mut Queue) -> bool {
        match frame {
            Frame::Pull { room, layer, handle, .. } if layer.track.source.kind() == MediaKind::Video => {
                let track = self.by_id.entry((*room, layer.track)).or_default();
                track.handles[usize::from(layer.layer)].replace(*handle).into_iter().for_each(|old| queue.close(old));
                queue.open(*handle, *room, *layer);
                track.end_withheld(now, queue);
            }
            Frame::Pull { room, layer, handle, .. } => queue.open(*handle, *room, *layer),
            Frame::Release { room, layer: LayerId { track: id, layer }, handle } => {
                queue.close(*handle);
                let Some(track) = self.by_id.get_mut(&(*room, *id)) else { return false };
                track.handles[usize::from(*layer)].take_if(|pulled| pulled == handle);
                if track.highest_pulled().is_none() {
                    self.by_id.remove(&(*room, *id));
                }
            }
            Frame::Budgets { room, track, budgets } => {
                let Some(track) = self.by_id.get_mut(&(*room, *track)) else { return false };
                track.budgets = Some(*budgets);
                *budgets = track.limited(*budgets);
                return track.bits.is_some();
            }
            Frame::Keyframe { .. }
            | Frame::Media { .. }
            | Frame::Nack { .. }
            | Frame::Shapes { .. }
            | Frame::Via { .. }
            | Frame::Message { .. } => {}
        }
        false
    }

    /// Takes note of a frame for the peer. Returns whether it was changed.
    pub(super) fn handle_outgoing(&mut self, frame: &mut Frame) -> bool {
        let Frame::Shapes { room, track, shapes } = frame else { return false };
        let Some(track) = self.by_id.get_mut(&(*room, *track)) else { return false };
        track.shapes = std::mem::take(shapes);
        *shapes = track.offered();
        track.grant != Grant::All
    }

    /// Divides `available` bit/s of payload among the tracks; `None` lifts all limits. Returns what all tracks would need.
    pub(super) fn allocate(
        &mut self,
        now: Instant,
        available: Option<f64>,
        queue: &mut Queue,
        notices: &mut Vec<Notice>,
    ) -> f64 {
        let faded = |(at, margin): (Instant, f64)| margin * (-(now - at).as_secs_f64() / FAILED_STEP.1).exp();
        let (waited, backlog) = queue.expire(now);
        let (is_queued, backlog) = (waited > QUEUED, 8.0 * super::to_f64(backlog));
        let margin = self.margin.map_or(0.0, faded);
        let mut tracks: Vec<(RoomId, TrackId, &mut Track)> =
            self.by_id.iter_mut().map(|((room, id), track)| (*room, *id, track)).collect();
        tracks.iter_mut().for_each(|(.., track)| track.update_costs(now));
        let even =
            available.map(|available| available / super::to_f64(tracks.chunk_by(|one, next| one.0 == next.0).count()));
        for (.., track) in tracks.iter_mut().filter(|(_, id, _)| is_screen(*id)) {
            // A change of slides is a burst. It waits in the queue, where it can't take more than its room's share.
            if let ([only], Some(even)) = (&mut track.costs[..], even) {
                only.bitrate = only.bitrate.min(to_bits((even * SCREEN_SHARE.0).max(SCREEN_SHARE.1)));
            }
        }
        tracks.sort_by_key(|(room, id, track)| (*room, !is_screen(*id), std::cmp::Reverse(track.wanted)));
        let demand = margin + tracks.iter().map(|(.., track)| track.demand()).sum::<f64>();
        let shares = available.map(|available| {
            let mut rooms: BTreeMap<RoomId, Demand<'_>> = BTreeMap::new();
            for (room, id, track) in &tracks {
                let demand = rooms.entry(*room).or_default();
                demand.tracks.push(track.subscription());
                demand.screens += usize::from(is_screen(*id));
            }
            divide(Path { available, backlog, is_queued, margin }, &Vec::from_iter(rooms.into_values())).concat()
        });
        for (at, (room, id, track)) in tracks.into_iter().enumerate() {
            let share = shares.as_ref().map(|shares| shares[at]);
            let (old, before) = (track.grant, track.change);
            let is_new = track.set_grant(now, share);
            if let Some((_, step)) =
                before.filter(|(at, step)| track.grant < old && *step > 0.0 && now < *at + FAILED_STEP.0)
            {
                self.margin = Some((now, self.margin.map_or(0.0, faded).max(margin + step / 2.0)));
            }
            if is_new {
                track.end_withheld(now, queue);
                notices.push(Notice::ToPeer(Frame::Shapes { room, track: id, shapes: track.offered() }));
            }
            if let Some(budgets) = track.set_bits(share) {
                notices.push(Notice::ToWorker(Frame::Budgets { room, track: id, budgets }));
            }
        }
        demand
    }

    /// How many tracks are smaller than the peer wants them, and how many are paused.
    pub(super) fn shed(&self) -> [usize; 2] {
        let count = |is_counted: fn(Grant) -> bool| self.by_id.values().filter(|track| is_counted(track.grant)).count();
        [count(|grant| matches!(grant, Grant::UpTo(_))), count(|grant| grant == Grant::Paused)]
    }
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the conversion saturates")]
const fn to_bits(rate: f64) -> u32 {
    rate.max(1.0) as u32
}

fn is_screen(track: TrackId) -> bool {
    track.source.first() == Source::Screen
}

impl Track {
    fn highest_pulled(&self) -> Option<u8> {
        (0..).zip(self.handles).filter_map(|(layer, handle)| handle.and(Some(layer))).last()
    }

    /// A layer costs its own bitrate and that of the smaller ones that other subscribers need beside it. A screen and its
    /// alternative can't replace each other, so they count as one layer.
    fn update_costs(&mut self, now: Instant) {
        // While the peer switches, it pulls two layers, and a keyframe inflates the new one.
        if self.change.is_some_and(|(at, _)| now < at + SWITCH) {
            return;
        }
        let (highest, mut beside) = (self.highest_pulled().unwrap_or(0), 0_u32);
        // A peer that takes all it is offered may want more.
        let wanted = if Grant::UpTo(highest) < self.grant { highest } else { highest.max(self.wanted) };
        if std::mem::replace(&mut self.wanted, wanted) != wanted {
            self.nominal = None;
        }
        // If the cost followed the limit, and the limit the cost, both would drift.
        let steady = self.nominal.filter(|_| self.is_at_limit());
        self.costs.clear();
        for ((layer, shape), handle) in (0..=self.wanted).zip(&self.shapes).zip(self.handles) {
            let mut bitrate = if shape.bitrate == 0 && shape.alternative.is_none() {
                0
            } else {
                shape.bitrate.saturating_add(beside)
            };
            if let Some((nominal, even)) = steady.filter(|_| layer == highest) {
                bitrate = to_bits(nominal.max(even.min(bitrate.into())));
            }
            if handle.is_some() && layer < highest {
                beside = beside.saturating_add(shape.bitrate);
            }
            if shape.alternative.is_some() {
                self.costs.clear();
            }
            // The link can't drop temporal layers, and takes the sizes from `wanted`.
            self.costs.push(LayerShape { bitrate, active: true, ..LayerShape::default() });
        }
    }

    /// What the track would take of an unlimited link. A publisher at its limit may want more.
    fn demand(&self) -> f64 {
        let measured = self.shapes.get(usize::from(self.wanted)).filter(|_| self.costs.len() == 1);
        let measured = measured.map_or(0.0, |shape| shape.bitrate.into());
        self.cost(Grant::All).max(measured).max(self.bits.filter(|_| self.is_at_limit()).unwrap_or(0.0))
    }

    fn is_at_limit(&self) -> bool {
        let measured = self.highest_pulled().and_then(|layer| self.shapes.get(usize::from(layer)));
        measured.zip(self.bits).is_some_and(|(shape, bits)| AT_LIMIT.contains(&(f64::from(shape.bitrate) / bits)))
    }

    fn cost(&self, grant: Grant) -> f64 {
        let granted = (0..).zip(&self.costs).filter(|(layer, _)| Grant::UpTo(*layer) <= grant);
        granted.map(|(_, shape)| f64::from(shape.bitrate)).fold(0.0, f64::max)
    }

    fn subscription(&self) -> Subscription<'_> {
        let shapes = &self.costs[..];
        let granted = (0..).zip(shapes).filter(|(layer, shape)| {
            Grant::UpTo(*layer) <= self.grant && self.considered.is_none_or(|most| *layer <= most) && shape.bitrate > 0
        });
        let current = granted.max_by_key(|(_, shape)| shape.bitrate).map(|(layer, _)| LayerSelection::whole(layer));
        Subscription { wanted: Size { width: u16::MAX, height: u16::MAX }, shapes, current, ..Subscription::default() }
    }

    /// Returns whether the grant has changed.
    fn set_grant(&mut self, now: Instant, share: Option<Share>) -> bool {
        let costs = &self.costs;
        let cost = |layer: u8| costs.get(usize::from(layer)).map_or(0, |shape| shape.bitrate);
        let grant = match share.map(|share| share.layer) {
            Some(None) if costs.iter().any(|shape| shape.bitrate > 0) => Grant::Paused,
            Some(Some(layer)) if costs.iter().any(|shape| shape.bitrate > cost(layer)) => Grant::UpTo(layer),
            Some(_) | None => Grant::All,
        };
        if grant != self.grant {
            (self.change, self.nominal) = (Some((now, self.cost(grant) - self.cost(self.grant))), None);
        }
        self.considered = share.map(|_| self.wanted);
        std::mem::replace(&mut self.grant, grant) != grant
    }

    /// A layer that is too large continues until the peer can have switched, as far as the link has room for it.
    fn end_withheld(&self, now: Instant, queue: &mut Queue) {
        let end = if self.grant == Grant::Paused { now } else { now + SWITCH };
        for (layer, handle) in (0..).zip(self.handles).filter_map(|(layer, handle)| Some((layer, handle?))) {
            queue.set_end(handle, (Grant::UpTo(layer) > self.grant).then_some(end));
        }
    }

    fn offered(&self) -> Vec<LayerShape> {
        let offer = |(layer, shape): (u8, &LayerShape)| {
            if Grant::UpTo(layer) > self.grant {
                LayerShape { bitrate: 0, is_withheld: true, ..*shape }
            } else {
                *shape
            }
        };
        (0..).zip(&self.shapes).map(offer).collect()
    }

    /// Returns the budgets to report, if they have changed considerably.
    fn set_bits(&mut self, share: Option<Share>) -> Option<Budgets> {
        let nominal = self.nominal.map_or_else(|| self.cost(self.grant), |(nominal, _)| nominal);
        self.nominal = share.filter(|_| nominal > 0.0).map(|share| (nominal, share.floor));
        let bits = share.map(|share| share.floor.max(nominal * share.scale));
        let is_near = |(old, new): (f64, f64)| (new - old).abs() < old * MIN_CHANGE;
        if self.bits == bits || self.bits.zip(bits).is_some_and(is_near) {
            return None;
        }
        self.bits = bits;
        self.budgets.map(|budgets| self.limited(budgets))
    }

    /// Layers that the peer may switch to get a limit too, so that they start with it.
    fn limited(&self, mut budgets: Budgets) -> Budgets {
        let Some(bits) = self.bits else { return budgets };
        let most = to_bits(bits / USED_SHARE.1);
        if let Some(used) = budgets.into_iter().rfind(|budget| budget.subscribers > 0) {
            let unused =
                budgets.iter_mut().take(usize::from(self.wanted) + 1).filter(|budget| **budget == Budget::default());
            unused.for_each(|budget| *budget = used);
        }
        budgets.map(|budget| Budget { bits: budget.bits.min(most), ..budget })
    }
}
