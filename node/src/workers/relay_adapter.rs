//! Connects the workers to the media link: outgoing frames go to the link, and incoming frames to their worker.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use metrics::counter;
use parking_lot::RwLock;
use plenary_directory::model::NodeId;
use plenary_media::io::Peer;
use plenary_media::relay::wire;

use super::driver::{Mailbox, Message, NodeLinks};
use crate::link::{DownReason, MediaLink, MediaSink};

/// Passes frames from the media link to the workers. It is created before the workers, but no link opens until they
/// run.
#[derive(Debug, Default)]
pub struct WorkerSink {
    mailboxes: RwLock<Vec<Mailbox>>,
}

impl WorkerSink {
    /// Sets the workers, once they run.
    pub fn connect(&self, mailboxes: &[Mailbox]) {
        *self.mailboxes.write() = mailboxes.to_vec();
    }

    fn send_to_all(&self, message: impl Fn() -> Message) {
        for mailbox in self.mailboxes.read().iter() {
            if mailbox.control(message()).is_err() {
                counter!("plenary_relay_dropped_total", "kind" => "link_change").increment(1);
            }
        }
    }
}

/// The worker that an encoded frame is for; `None` for a malformed frame.
fn route(mailboxes: &[Mailbox], bytes: &[u8]) -> Option<usize> {
    let count = u16::try_from(mailboxes.len()).expect("a node has at most 128 workers");
    wire::route(bytes, count).map(usize::from)
}

impl MediaSink for WorkerSink {
    fn up(&self, node: NodeId) {
        self.send_to_all(|| Message::PeerUp(Peer::Node(node)));
    }

    fn down(&self, node: NodeId, reason: DownReason) {
        tracing::info!(%node, reason = reason.label(), "media link down");
        self.send_to_all(|| Message::PeerDown(Peer::Node(node)));
    }

    fn round_trip(&self, node: NodeId, round_trip: Duration) {
        self.send_to_all(|| Message::RoundTrip(node, round_trip));
    }

    fn datagrams(&self, from: NodeId, payloads: Vec<Bytes>) {
        let mailboxes = self.mailboxes.read();
        let mut receivers: Vec<usize> = Vec::with_capacity(1);
        for bytes in payloads {
            let Some(worker) = route(&mailboxes, &bytes) else { continue };
            if mailboxes[worker].queue_media(Message::Encoded { from, bytes }).is_err() {
                counter!("plenary_relay_dropped_total", "kind" => "media").increment(1);
            }
            if !receivers.contains(&worker) {
                receivers.push(worker);
            }
        }
        receivers.into_iter().for_each(|worker| mailboxes[worker].wake());
    }

    fn reliable(&self, from: NodeId, bytes: &Bytes) -> bool {
        let mailboxes = self.mailboxes.read();
        let Some(worker) = route(&mailboxes, bytes) else { return true };
        mailboxes[worker].control(Message::Encoded { from, bytes: bytes.clone() }).is_ok()
    }
}

/// Sends the workers' frames to other nodes.
pub struct RelaySender(pub Arc<MediaLink>);

impl NodeLinks for RelaySender {
    fn send_datagrams(&self, to: NodeId, frames: Vec<Bytes>) {
        // Ignore errors, since the link already counts dropped frames.
        let _ = self.0.send_datagrams(to, frames);
    }

    fn send_reliable(&self, to: NodeId, bytes: Bytes) {
        let _ = self.0.send_reliable(to, bytes);
    }

    fn socket_drops(&self) -> u64 {
        self.0.socket_drops()
    }
}
