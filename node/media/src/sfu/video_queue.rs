//! Lets speech overtake video. Most of a packet's cost is sending it to its subscribers, so a worker can read all its
//! input, but send only so much video in one turn. The rest waits here.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use plenary_codec::packet::Packet;
use plenary_model::{MediaKind, RoomId};

use super::Sfu;
use crate::io::Peer;
use crate::layer::LayerId;

/// Beyond this many packets (about 20 MB), video no longer waits, and the sockets fill up instead.
const CAPACITY: usize = 16_384;

/// A packet on its way to its shard.
#[derive(Debug)]
pub(super) struct Arrival {
    pub(super) room: RoomId,
    pub(super) layer: LayerId,
    /// The sender and the handle, if it was relayed.
    pub(super) relay: Option<(Peer, u32)>,
    pub(super) packet: Packet,
}

#[derive(Debug, Default)]
pub(super) struct VideoQueue {
    waiting: VecDeque<(Instant, Arrival)>,
    /// Video waits while the backlog has this many packets.
    limit: Option<usize>,
}

impl Sfu {
    /// Forwards waiting video until the [`Self::backlog`] has `limit` packets, and lets video wait beyond that from now
    /// on. Returns the age of the oldest packet that is left; if there is one, take the outputs and call this again.
    pub fn release_video(&mut self, limit: usize) -> Option<Duration> {
        self.video.limit = Some(limit);
        while self.effects.backlog.packets < limit {
            self.forward_oldest()?;
        }
        self.video.waiting.front().map(|(since, _)| self.now.duration_since(*since))
    }

    pub(super) fn handle_arrival(&mut self, arrival: Arrival) {
        let VideoQueue { waiting, limit } = &mut self.video;
        let is_full = limit.is_some_and(|limit| self.effects.backlog.packets >= limit || !waiting.is_empty());
        if !is_full || arrival.layer.track.source.kind() == MediaKind::Audio {
            return self.forward(arrival);
        }
        waiting.push_back((self.now, arrival));
        if waiting.len() > CAPACITY {
            self.forward_oldest();
        }
    }

    fn forward_oldest(&mut self) -> Option<()> {
        self.video.waiting.pop_front().map(|(_, arrival)| self.forward(arrival))
    }

    fn forward(&mut self, Arrival { room, layer, relay, packet }: Arrival) {
        self.with_shard(room, |shard, context| match relay {
            Some((from, handle)) => shard.handle_media(context, from, layer, handle, packet),
            None => shard.handle_published(context, layer, &packet),
        });
    }
}
