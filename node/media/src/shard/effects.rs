//! The effects of handled inputs: outputs, sessions to flush, and counters.

use std::collections::{BTreeMap, VecDeque};
use std::time::Instant;

use plenary_model::{RoomId, SessionId};

use crate::io::{Backlog, Output, Peer, SessionEvent};
use crate::layer::LayerId;
use crate::limits::bucket::Bucket;
use crate::relay::Frame;
use crate::session::hold::Hold;
use crate::session::{Dirty, Session, SessionKey, Sessions};
use crate::stats::{FrameCounts, Stats};
use crate::tap::{TapId, TapPacket};

/// Collects effects while inputs are handled; `poll_output` drains them.
#[derive(Debug, Default)]
pub(crate) struct Effects {
    pub(crate) outputs: VecDeque<Output>,
    /// The sessions that have unsent data, each listed once.
    pub(crate) dirty: VecDeque<SessionKey>,
    pub(crate) held: Deadlines,
    pub(crate) backlog: Backlog,
    pub(crate) stats: Stats,
    /// The rate limits for reliable messages to peers, and for messages to clients. Opaque packets have a
    /// higher limit, so they have the second bucket of each pair to themselves.
    pub(crate) relay_message_buckets: [Bucket; 2],
    pub(crate) client_message_buckets: [Bucket; 2],
}

impl Effects {
    /// Marks a session, so that it is flushed before the next outputs are returned.
    pub(crate) fn mark_dirty(&mut self, key: SessionKey, session: &mut Session) {
        self.mark_sent(key, session);
        session.dirty = Dirty::All;
    }

    /// Like [`Self::mark_dirty`], if nothing has happened but that a packet was forwarded to the session.
    pub(crate) fn mark_sent(&mut self, key: SessionKey, session: &mut Session) {
        if session.dirty == Dirty::No {
            session.dirty = Dirty::Media;
            self.dirty.push_back(key);
        }
    }

    pub(crate) fn notify(&mut self, session: SessionId, event: SessionEvent) {
        self.outputs.push_back(Output::Session { session, event });
    }

    pub(crate) fn tap(&mut self, tap: TapId, packet: TapPacket) {
        self.stats.packets_tapped += 1;
        self.outputs.push_back(Output::Tap { tap, packet: Box::new(packet) });
    }

    pub(crate) fn relay(&mut self, to: Peer, frame: Frame) {
        count(&mut self.stats.frames_sent, &frame);
        self.outputs.push_back(Output::Relay { to, frame });
    }
}

/// The deadlines of held packets, in order for each [`Hold`]. A session's own timer would cost more, and audio usually
/// takes the packets along before their deadline.
#[derive(Debug, Default)]
pub(crate) struct Deadlines([VecDeque<(Instant, SessionKey)>; 2]);

impl Deadlines {
    /// Adds the deadline of a hold that begins now, and returns it.
    pub(crate) fn push(&mut self, now: Instant, hold: Hold, key: SessionKey) -> Instant {
        let until = now + hold.duration();
        self.0[hold as usize].push_back((until, key));
        until
    }

    pub(crate) fn next(&self) -> Option<Instant> {
        self.0.iter().filter_map(|queue| Some(queue.front()?.0)).min()
    }

    pub(crate) fn pop_due(&mut self, now: Instant) -> Option<(Instant, SessionKey)> {
        self.0.iter_mut().find_map(|queue| queue.pop_front_if(|(until, _)| *until <= now))
    }

    /// Drops the next deadlines for which nothing waits any more, so that they cause no wake-up.
    pub(crate) fn drop_obsolete(&mut self, sessions: &Sessions) {
        let is_obsolete =
            |(until, key): &mut (Instant, SessionKey)| sessions.get(*key).is_none_or(|one| !one.is_held_until(*until));
        for queue in &mut self.0 {
            while queue.pop_front_if(is_obsolete).is_some() {}
        }
    }
}

/// Counts a relay frame by its kind.
pub(crate) fn count(counts: &mut FrameCounts, frame: &Frame) {
    match frame {
        Frame::Pull { .. } => counts.pull += 1,
        Frame::Release { .. } => counts.release += 1,
        Frame::Keyframe { .. } => counts.keyframe += 1,
        Frame::Media { packet, .. } => {
            counts.media += 1;
            counts.media_bytes += packet.payload.len() as u64;
        }
        Frame::Nack { .. } => counts.nack += 1,
        Frame::Shapes { .. } => counts.shapes += 1,
        Frame::Budgets { .. } => counts.budgets += 1,
        Frame::Via { .. } => counts.via += 1,
        Frame::Message { .. } => counts.message += 1,
    }
}

/// The handles of the layers that this worker pulls. The top byte of a handle is the worker's number, so a node has at
/// most 256 workers.
#[derive(Debug)]
pub(crate) struct Handles {
    worker: u32,
    next: u32,
    layers: BTreeMap<u32, (RoomId, LayerId)>,
}

/// The number of handles per worker before they repeat.
const HANDLES: u32 = 1 << 24;

impl Handles {
    pub(crate) fn new(worker: u16) -> Self {
        Self { worker: u32::from(worker) << 24, next: 0, layers: BTreeMap::new() }
    }

    pub(crate) fn open(&mut self, room: RoomId, layer: LayerId) -> u32 {
        loop {
            let handle = self.worker | self.next;
            self.next = (self.next + 1) % HANDLES;
            if let std::collections::btree_map::Entry::Vacant(entry) = self.layers.entry(handle) {
                entry.insert((room, layer));
                return handle;
            }
        }
    }

    pub(crate) fn close(&mut self, handle: u32) {
        self.layers.remove(&handle);
    }

    pub(crate) fn find(&self, handle: u32) -> Option<(RoomId, LayerId)> {
        self.layers.get(&handle).copied()
    }
}
