//! The video and the messages that wait for a link. Rooms take turns (deficit round robin), and within a room the
//! [`Class`] decides.
//!
//! A frame that has waited too long is dropped whole. The following frames depend on it, so its layer then stays
//! **interrupted** until the next keyframe, and nothing before that keyframe is retransmitted.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::{Duration, Instant};

use bytes::Bytes;
use plenary_model::{RoomId, Source};

use crate::layer::LayerId;
use crate::relay::Reliability;
use crate::relay::wire::link::VideoHeader;

/// The bytes that a room may send in its turn.
const QUANTUM: isize = 1_200;

/// Reliable messages that have waited this long are sent even if speech fills the link, up to so many bytes at a time.
const STARVED: (Duration, usize) = (Duration::from_millis(200), 2_000);

/// The order within a room.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Class {
    Repair,
    ReliableMessage,
    Screen,
    Camera,
    /// Lossy messages, and layers that the peer is switching away from.
    Rest,
}

impl Class {
    /// How long the start of a frame may wait. A screen's keyframe is large, and a late slide does little harm.
    /// A reliable message is dropped only if its room keeps sending more than its share. Receivers see the gap in the numbers.
    const fn patience(self) -> Duration {
        Duration::from_millis(match self {
            Self::Repair => 150,
            Self::ReliableMessage => 10_000,
            Self::Screen => 2_000,
            Self::Camera | Self::Rest => 400,
        })
    }
}

/// A frame whose turn has come.
#[derive(Debug)]
pub(super) enum Next {
    Video(Bytes),
    Message(Reliability, Bytes),
}

/// A layer that the peer pulls.
#[derive(Debug)]
struct Flow {
    room: RoomId,
    layer: LayerId,
    seen: Seen,
    /// The sequence numbers that are in the queue, or have left it less than a round trip ago.
    waiting: BTreeSet<u64>,
    /// The timestamp of the frame that was begun last.
    frame: Option<u64>,
    /// The first packet that is still of use; `None` while the layer is interrupted.
    usable_from: Option<u64>,
    /// When a withheld layer stops.
    ends_at: Option<Instant>,
}

#[derive(Debug)]
struct Waiting {
    since: Instant,
    /// `None` for a message.
    video: Option<VideoHeader>,
    is_repair: bool,
    frame: Bytes,
}

#[derive(Debug, Default)]
struct RoomQueue {
    classes: [VecDeque<Waiting>; 5],
    deficit: isize,
}

#[derive(Debug, Default)]
pub(super) struct Queue {
    flows: Flows,
    rooms: BTreeMap<RoomId, RoomQueue>,
    /// The keys of `rooms`, in the order of their turns.
    turns: VecDeque<RoomId>,
    /// The video that has left the queue, until a request for it can't have crossed it on the way.
    in_flight: VecDeque<(Instant, VideoHeader)>,
}

#[derive(Debug, Default)]
struct Flows {
    by_handle: BTreeMap<u32, Flow>,
    /// The interrupted layers for which no keyframe has been requested.
    need_keyframe: Vec<(RoomId, LayerId)>,
    dropped_bytes: u64,
}

impl Queue {
    pub(super) fn open(&mut self, handle: u32, room: RoomId, layer: LayerId) {
        let (seen, waiting) = Default::default();
        let flow = Flow { room, layer, seen, waiting, frame: None, usable_from: Some(0), ends_at: None };
        self.flows.by_handle.insert(handle, flow);
    }

    pub(super) fn close(&mut self, handle: u32) {
        self.flows.by_handle.remove(&handle);
    }

    /// Lets a layer end at a time, or with `None` continue.
    pub(super) fn set_end(&mut self, handle: u32, at: Option<Instant>) {
        let Some(flow) = self.flows.by_handle.get_mut(&handle) else { return };
        if flow.ends_at.is_some() && at.is_none() && flow.usable_from.is_none() {
            self.flows.need_keyframe.push((flow.room, flow.layer));
        }
        flow.ends_at = at.map(|at| flow.ends_at.map_or(at, |earlier| earlier.min(at)));
    }

    /// Queues a packet of video. Returns it instead if the link `has_room` and nothing waits.
    pub(super) fn push_video(
        &mut self,
        now: Instant,
        has_room: bool,
        video: VideoHeader,
        frame: Bytes,
    ) -> Option<Next> {
        while let Some((_, sent)) = self.in_flight.pop_front_if(|(until, _)| *until <= now) {
            self.flows.by_handle.get_mut(&sent.handle).map(|flow| flow.waiting.remove(&sent.sequence));
        }
        // The peer also requests packets that are only late.
        let flow =
            self.flows.by_handle.get_mut(&video.handle).filter(|flow| !flow.waiting.contains(&video.sequence))?;
        let is_repair = !flow.seen.insert(video.sequence);
        let class = match (flow.ends_at, is_repair, flow.layer.track.source.first()) {
            (Some(_), ..) => Class::Rest,
            (None, true, _) => Class::Repair,
            (None, false, Source::Screen) => Class::Screen,
            (None, false, _) => Class::Camera,
        };
        let (room, waiting) = (flow.room, Waiting { since: now, video: Some(video), is_repair, frame });
        if has_room && self.turns.is_empty() {
            return self.flows.keeps(now, class, &waiting).then(|| self.flows.send(class, waiting));
        }
        flow.waiting.insert(video.sequence);
        self.push(room, class, waiting);
        None
    }

    /// Records a packet of speech, and returns whether it has passed before.
    pub(super) fn is_repeated(&mut self, handle: u32, sequence: u64) -> bool {
        self.flows.by_handle.get_mut(&handle).is_some_and(|flow| !flow.seen.insert(sequence))
    }

    /// Like [`Self::push_video`].
    pub(super) fn push_message(
        &mut self,
        now: Instant,
        has_room: bool,
        room: RoomId,
        reliability: Reliability,
        frame: Bytes,
    ) -> Option<Next> {
        if has_room && self.turns.is_empty() {
            return Some(Next::Message(reliability, frame));
        }
        let class = if reliability == Reliability::Reliable { Class::ReliableMessage } else { Class::Rest };
        self.push(room, class, Waiting { since: now, video: None, is_repair: false, frame });
        None
    }

    fn push(&mut self, room: RoomId, class: Class, waiting: Waiting) {
        let queue = self.rooms.entry(room).or_insert_with(|| {
            self.turns.push_back(room);
            RoomQueue::default()
        });
        // Pacing would make a packet that is only slightly out of order so late that the peer requests it.
        let list = &mut queue.classes[class as usize];
        let is_later = |other: &&Waiting| {
            let pair = other.video.zip(waiting.video);
            pair.is_some_and(|(other, this)| other.handle == this.handle && other.sequence > this.sequence)
        };
        list.insert(list.len() - list.iter().rev().take_while(is_later).count(), waiting);
    }

    /// The next frame to send.
    pub(super) fn pop(&mut self, now: Instant, round_trip: Duration) -> Option<Next> {
        loop {
            let queue = self.rooms.get_mut(self.turns.front()?)?;
            queue.drop_useless(now, &mut self.flows);
            if queue.deficit < 0 {
                queue.deficit += QUANTUM;
                self.turns.rotate_left(1);
            } else if let Some((class, waiting)) = queue.pop() {
                queue.deficit -= waiting.frame.len().cast_signed();
                self.in_flight.extend(waiting.video.map(|video| (now + round_trip, video)));
                return Some(self.flows.send(class, waiting));
            } else {
                self.rooms.remove(&self.turns.pop_front()?);
            }
        }
    }

    pub(super) fn take_starved_messages(&mut self, now: Instant) -> Vec<Bytes> {
        let (mut frames, mut bytes) = (Vec::new(), 0);
        loop {
            let lists = self.rooms.values_mut().map(|queue| &mut queue.classes[Class::ReliableMessage as usize]);
            let oldest = lists.filter_map(|list| Some((list.front()?.since, list))).min_by_key(|(since, _)| *since);
            let starved = oldest.filter(|(since, _)| *since + STARVED.0 <= now && bytes < STARVED.1);
            let Some(waiting) = starved.and_then(|(_, list)| list.pop_front()) else { return frames };
            bytes += waiting.frame.len();
            frames.push(waiting.frame);
        }
    }

    /// Treats all frames as if they had just arrived.
    pub(super) fn renew(&mut self, now: Instant) {
        self.rooms.values_mut().flat_map(|queue| &mut queue.classes).flatten().for_each(|waiting| waiting.since = now);
    }

    pub(super) fn is_empty(&self) -> bool {
        self.turns.is_empty()
    }

    /// Frees what has become useless, also where nothing is sent. Returns the longest wait of a camera, and the bytes
    /// of all that wait.
    pub(super) fn expire(&mut self, now: Instant) -> (Duration, usize) {
        self.rooms.values_mut().for_each(|queue| queue.drop_useless(now, &mut self.flows));
        let cameras = || self.rooms.values().flat_map(|queue| &queue.classes[Class::Camera as usize]);
        let longest = cameras().map(|one| now.saturating_duration_since(one.since)).max();
        (longest.unwrap_or_default(), cameras().map(|one| one.frame.len()).sum())
    }

    pub(super) fn poll_keyframe_request(&mut self) -> Option<(RoomId, LayerId)> {
        self.flows.need_keyframe.pop()
    }

    pub(super) const fn dropped_bytes(&self) -> u64 {
        self.flows.dropped_bytes
    }
}

impl RoomQueue {
    fn lists(&mut self) -> impl Iterator<Item = (Class, &mut VecDeque<Waiting>)> {
        [Class::Repair, Class::ReliableMessage, Class::Screen, Class::Camera, Class::Rest]
            .into_iter()
            .zip(&mut self.classes)
    }

    fn pop(&mut self) -> Option<(Class, Waiting)> {
        self.lists().find_map(|(class, list)| Some((class, list.pop_front()?)))
    }

    fn drop_useless(&mut self, now: Instant, flows: &mut Flows) {
        for (class, list) in self.lists() {
            while list.pop_front_if(|waiting| !flows.keeps(now, class, waiting)).is_some() {}
        }
    }
}

impl Flows {
    /// Whether the next packet of its class is still of use. If not, it counts as dropped.
    fn keeps(&mut self, now: Instant, class: Class, waiting: &Waiting) -> bool {
        let (waited, patience) = (now.saturating_duration_since(waiting.since), class.patience());
        let keeps = waiting.video.map_or(waited <= patience, |video| {
            let Some(flow) = self.by_handle.get_mut(&video.handle) else { return false };
            let has_ended = flow.ends_at.is_some_and(|at| at <= now);
            // The peer also requests the keyframes that were dropped.
            let resumes = video.starts_keyframe && !waiting.is_repair;
            let is_decodable = flow.usable_from.map_or(resumes, |first| video.sequence >= first);
            // A frame that was begun is finished, unless even that takes too long.
            let is_begun = !waiting.is_repair && Some(video.rtp_time) <= flow.frame;
            let is_in_time = if is_begun { waited <= 2 * patience } else { waited <= patience && !has_ended };
            if is_decodable && is_in_time {
                return true;
            }
            flow.waiting.remove(&video.sequence);
            if is_decodable && !waiting.is_repair {
                flow.usable_from = None;
                self.need_keyframe.extend(flow.ends_at.is_none().then_some((flow.room, flow.layer)));
            }
            false
        });
        self.dropped_bytes += if keeps || waiting.is_repair { 0 } else { waiting.frame.len() as u64 };
        keeps
    }

    fn send(&mut self, class: Class, waiting: Waiting) -> Next {
        let Some(video) = waiting.video else {
            let is_reliable = class == Class::ReliableMessage;
            return Next::Message(
                if is_reliable { Reliability::Reliable } else { Reliability::Datagram },
                waiting.frame,
            );
        };
        if let Some(flow) = self.by_handle.get_mut(&video.handle) {
            flow.usable_from.get_or_insert(video.sequence);
            if !waiting.is_repair {
                flow.frame = Some(video.rtp_time);
            }
        }
        Next::Video(waiting.frame)
    }
}

/// Which of the latest sequence numbers have passed. Packets are out of order when they have been repaired upstream.
#[derive(Debug, Default)]
struct Seen {
    highest: u64,
    /// Bit n is for the number that is n below the highest.
    bits: u128,
}

impl Seen {
    /// Returns whether the number is new. One that is too old to tell is not.
    fn insert(&mut self, sequence: u64) -> bool {
        let distance = u32::try_from(sequence.abs_diff(self.highest)).unwrap_or(u32::MAX);
        if sequence > self.highest {
            *self = Self { highest: sequence, bits: self.bits.unbounded_shl(distance) | 1 };
            return true;
        }
        let bit = 1_u128.unbounded_shl(distance) & !self.bits;
        self.bits |= bit;
        bit != 0
    }
}
