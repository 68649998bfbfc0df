//! Sends a worker's frames to other nodes. Unreliable frames are batched until the end of the worker's turn, because
//! waking the link for each packet would cost more than the packet itself.

use std::sync::Arc;

use bytes::Bytes;
use plenary_directory::model::NodeId;
use plenary_media::relay::{Frame, Reliability, wire};

/// A batch with this many frames is sent before the turn ends, so that the link can start transmitting.
const MAX_BATCH: usize = 64;

/// Sends relay frames to other nodes. The calls never block. The implementation drops and counts frames that it can't
/// take.
pub trait NodeLinks: Send + Sync + 'static {
    /// Sends frames that may be lost.
    fn send_datagrams(&self, to: NodeId, frames: Vec<Bytes>);
    /// Sends a frame that must arrive in order. If that is impossible, the link is closed and opened again.
    fn send_reliable(&self, to: NodeId, frame: Bytes);
    /// How many datagrams from other nodes have not fitted into the receive buffer.
    fn socket_drops(&self) -> u64 {
        0
    }
}

pub(super) struct RelayOutbox {
    links: Arc<dyn NodeLinks>,
    /// The frames to send at the end of the turn.
    batches: Vec<(NodeId, Vec<Bytes>)>,
}

impl RelayOutbox {
    pub(super) const fn new(links: Arc<dyn NodeLinks>) -> Self {
        Self { links, batches: Vec::new() }
    }

    pub(super) fn socket_drops(&self) -> u64 {
        self.links.socket_drops()
    }

    pub(super) fn send(&mut self, node: NodeId, frame: &Frame) {
        // Start empty, since encoding a media frame reserves exactly the bytes that it needs.
        let mut encoded = Vec::new();
        wire::encode(frame, &mut encoded);
        match frame.reliability() {
            Reliability::Datagram => self.collect(node, encoded.into()),
            Reliability::Reliable => self.links.send_reliable(node, encoded.into()),
        }
    }

    fn collect(&mut self, node: NodeId, frame: Bytes) {
        let at = self.batches.iter().position(|(to, _)| *to == node).unwrap_or_else(|| {
            self.batches.push((node, Vec::new()));
            self.batches.len() - 1
        });
        let batch = &mut self.batches[at].1;
        batch.push(frame);
        if batch.len() == MAX_BATCH {
            self.links.send_datagrams(node, std::mem::take(batch));
        }
    }

    /// Sends the collected frames.
    pub(super) fn flush(&mut self) {
        for (node, batch) in self.batches.drain(..).filter(|(_, batch)| !batch.is_empty()) {
            self.links.send_datagrams(node, batch);
        }
    }
}

#[cfg(test)]
mod tests {
    use parking_lot::Mutex;
    use plenary_directory::model::{RoomId, SessionId, Source, TrackId};
    use plenary_media::layer::LayerId;
    use plenary_media::message::{Lane, Message};
    use uuid::Uuid;

    use super::*;

    /// The number of frames in each call, by node; 0 for a reliable frame.
    #[derive(Default)]
    struct Calls(Mutex<Vec<(u64, usize)>>);

    impl NodeLinks for Calls {
        fn send_datagrams(&self, to: NodeId, frames: Vec<Bytes>) {
            self.0.lock().push((to.number(), frames.len()));
        }

        fn send_reliable(&self, to: NodeId, _: Bytes) {
            self.0.lock().push((to.number(), 0));
        }
    }

    #[test]
    fn frames_of_a_turn_leave_together_unless_they_are_many_or_reliable() {
        let calls = Arc::new(Calls::default());
        let mut outbox = RelayOutbox::new(Arc::clone(&calls) as _);
        let room = RoomId::from_uuid(Uuid::nil());
        let track = TrackId { session: SessionId::from_uuid(Uuid::nil()), source: Source::Camera };
        let lossy = Frame::Message { room, message: Message { lane: Lane::Lossy, contents: [1].into() } };
        let reliable = Frame::Keyframe { room, layer: LayerId::lowest(track) };
        for _ in 0..=MAX_BATCH {
            outbox.send(NodeId::new(1), &lossy);
        }
        outbox.send(NodeId::new(2), &lossy);
        outbox.send(NodeId::new(2), &reliable);
        outbox.flush();
        outbox.flush();
        assert_eq!(*calls.0.lock(), [(1, MAX_BATCH), (2, 0), (1, 1), (2, 1)]);
    }
}
