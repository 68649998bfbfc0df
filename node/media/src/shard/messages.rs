//! Distributes data channel messages in a room: to all sessions on this worker, and once to each other worker and node
//! that has participants of the room.
//!
//! ```text
//!  sender's shard ─┬▶ its own sessions
//!                  ├▶ its siblings that serve the room ─▶ their sessions
//!                  └▶ each other node's ingress shard ─┬▶ its sessions
//!                                                      └▶ its siblings ─▶ their sessions
//! ```
//!
//! **Invariant:** a message from another worker is not relayed further, and one from another node is relayed only to
//! workers of this node. So no client receives a message twice.

use std::collections::BTreeSet;

use plenary_model::{ControlEvent, NodeId};

use super::{Shard, ShardContext};
use crate::io::{Peer, RoomView, SessionEvent};
use crate::limits::bucket::Rate;
use crate::message::{Lane, Message, cost};
use crate::relay::{Frame, WorkerLocation};
use crate::session::{ChannelEvent, SessionKey};
use crate::stats::Stats;

/// The byte rate limit for reliable messages to peers: 2,000 small messages per second, with bursts of 400. They share
/// a queue with media control frames, and the link is closed when that queue is full (1,024 frames). Opaque
/// packets have the same limit again.
const RELAY_MESSAGE_RATE: Rate = Rate::new(2_000_000, 400_000);

/// The byte rate limit for messages to all clients of a worker: 20,000 small messages per second. Each takes about 20
/// µs, and must not delay media. Lossy messages have a smaller burst, so they are dropped first.
const fn client_message_rate(lane: Lane) -> Rate {
    let burst = match lane {
        Lane::Reliable => 20_000_000,
        Lane::Lossy => 5_000_000,
    };
    Rate::new(20_000_000, burst)
}

/// The other workers and nodes that have participants of the room.
#[derive(Debug, Default)]
pub(super) struct MessagePeers {
    siblings: BTreeSet<u16>,
    nodes: BTreeSet<NodeId>,
}

impl MessagePeers {
    pub(super) fn of(view: &RoomView, here: WorkerLocation) -> Self {
        let mut peers = Self::default();
        for (node, worker) in &view.locations {
            if *node != here.node {
                peers.nodes.insert(*node);
            } else if *worker != here.worker {
                peers.siblings.insert(*worker);
            }
        }
        peers
    }

    fn siblings(&self) -> impl Iterator<Item = Peer> + '_ {
        self.siblings.iter().copied().map(Peer::Worker)
    }

    fn all(&self) -> impl Iterator<Item = Peer> + '_ {
        self.siblings().chain(self.nodes.iter().copied().map(Peer::Node))
    }
}

impl Shard {
    /// Handles an event of a session's data channels.
    pub(crate) fn handle_channel(&mut self, context: &mut ShardContext<'_>, key: SessionKey, event: ChannelEvent) {
        let stats = &mut context.effects.stats;
        match event {
            ChannelEvent::Message(message) => self.handle_message(context, key, message),
            ChannelEvent::Packet(packet) => {
                if let Some(session) = context.sessions.get(key) {
                    context.effects.notify(session.id, SessionEvent::Control(ControlEvent::Received(packet)));
                }
            }
            ChannelEvent::Written => stats.messages_sent += 1,
            ChannelEvent::Rejected(lane) => count_rejected(stats, lane),
            ChannelEvent::Dropped(lane) => count_dropped(stats, lane),
        }
    }

    /// Handles a message that a local session sent.
    fn handle_message(&mut self, context: &mut ShardContext<'_>, key: SessionKey, message: Message) {
        let Some(session) = context.sessions.get(key).filter(|session| !session.is_prepared) else { return };
        if !session.view_only && self.distribute(context, key, &message) {
            return;
        }
        count_rejected(&mut context.effects.stats, message.lane);
        if let Some(session) = context.sessions.get_mut(key) {
            session.signal_message_loss(context.now, message.lane);
            context.effects.mark_dirty(key, session);
        }
    }

    /// Sends an opaque packet for the client of a local session. Returns false if that exceeds the rate limit.
    pub(crate) fn send_packet(&self, context: &mut ShardContext<'_>, key: SessionKey, message: &Message) -> bool {
        let Some(session) = context.sessions.get_mut(key) else { return true };
        // The API uses such packets to tell the client about Plenary's chat.
        if message.addressed().is_some_and(|(to, _)| to.is_only(session.participant)) {
            session.send_message(message);
            context.effects.mark_dirty(key, session);
            return true;
        }
        let is_sent = self.distribute(context, key, message);
        context.effects.stats.messages_refused += u64::from(!is_sent);
        is_sent
    }

    /// Sends a message of a local session to all others. Returns false if that exceeds the rate limit.
    fn distribute(&self, context: &mut ShardContext<'_>, sender: SessionKey, message: &Message) -> bool {
        let within_limit = message.lane == Lane::Lossy
            || self.message_peers.all().next().is_none()
            || context.effects.relay_message_buckets[bucket_of(message)].take(
                context.now,
                &RELAY_MESSAGE_RATE,
                // The link's queue counts frames, and clients send files in large opaque packets.
                cost(message.contents.len() / if message.addressed().is_some() { 8 } else { 1 }),
            );
        if !within_limit {
            return false;
        }
        context.effects.stats.messages_received += 1;
        self.broadcast(context, Some(sender), message);
        for peer in self.message_peers.all() {
            context.effects.relay(peer, Frame::Message { room: self.room, message: message.clone() });
        }
        true
    }

    /// Handles a message that a peer relayed.
    pub(crate) fn handle_relayed_message(&mut self, context: &mut ShardContext<'_>, from: Peer, message: &Message) {
        self.broadcast(context, None, message);
        match from {
            Peer::Worker(_) => {}
            Peer::Node(_) => {
                for sibling in self.message_peers.siblings() {
                    context.effects.relay(sibling, Frame::Message { room: self.room, message: message.clone() });
                }
            }
        }
    }

    /// Sends a message to all local sessions except its sender.
    fn broadcast(&self, context: &mut ShardContext<'_>, sender: Option<SessionKey>, message: &Message) {
        for key in self.sessions.iter().filter(|key| Some(**key) != sender) {
            let Some(session) = context.sessions.get_mut(*key) else { continue };
            if !session.receives(message) {
                continue;
            }
            let rate = client_message_rate(message.lane);
            if context.effects.client_message_buckets[bucket_of(message)].take(
                context.now,
                &rate,
                cost(message.contents.len()),
            ) {
                session.send_message(message);
            } else {
                session.signal_message_loss(context.now, message.lane);
                count_dropped(&mut context.effects.stats, message.lane);
            }
            context.effects.mark_dirty(*key, session);
        }
    }
}

fn bucket_of(message: &Message) -> usize {
    usize::from(message.addressed().is_some())
}

/// Counts a message that was rejected, and the channel that was closed because of it.
fn count_rejected(stats: &mut Stats, lane: Lane) {
    stats.messages_refused += 1;
    stats.channels_closed += u64::from(lane == Lane::Reliable);
}

/// Counts a message that was dropped on its way to a client, and the channel that was closed because of it.
fn count_dropped(stats: &mut Stats, lane: Lane) {
    stats.messages_left_out += 1;
    stats.channels_closed += u64::from(lane == Lane::Reliable);
}
