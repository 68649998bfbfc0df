//! The datagrams that wait to be written to one client's TCP or TURN connection.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use plenary_media::io::Train;
use tokio::sync::mpsc;

/// The bytes that may be queued on one connection, not counting the system's buffer: about one keyframe. Further
/// datagrams are dropped, as a congested router would, because media that is seconds late is useless.
const MAX_QUEUED_BYTES: usize = 256 * 1024;
/// The maximum number of trains (runs of datagrams) queued on one connection.
const MAX_QUEUED_TRAINS: usize = 1_024;

/// The sending side of the queue. It never waits. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct ClientQueue {
    trains: mpsc::Sender<(SocketAddr, Train)>,
    bytes: Arc<AtomicUsize>,
}

/// The receiving side of the queue. Each train comes with the address that sent it.
#[derive(Debug)]
pub(crate) struct QueuedTrains {
    trains: mpsc::Receiver<(SocketAddr, Train)>,
    bytes: Arc<AtomicUsize>,
}

pub(crate) fn client_queue() -> (ClientQueue, QueuedTrains) {
    let ((sender, receiver), bytes) = (mpsc::channel(MAX_QUEUED_TRAINS), Arc::default());
    (ClientQueue { trains: sender, bytes: Arc::clone(&bytes) }, QueuedTrains { trains: receiver, bytes })
}

impl ClientQueue {
    /// Returns false if the train was dropped.
    pub(crate) fn push(&self, from: SocketAddr, train: Train) -> bool {
        let bytes = train.contents.len();
        let fits = self.bytes.fetch_add(bytes, Ordering::Relaxed) + bytes <= MAX_QUEUED_BYTES;
        let is_queued = fits && self.trains.try_send((from, train)).is_ok();
        if !is_queued {
            self.bytes.fetch_sub(bytes, Ordering::Relaxed);
        }
        is_queued
    }

    pub(super) fn is_closed(&self) -> bool {
        self.trains.is_closed()
    }
}

impl QueuedTrains {
    /// Waits for the next train. This is cancel-safe.
    pub(crate) async fn next(&mut self) -> Option<(SocketAddr, Train)> {
        self.trains.recv().await.inspect(|(_, train)| self.release(train))
    }

    pub(crate) fn try_next(&mut self) -> Option<(SocketAddr, Train)> {
        self.trains.try_recv().ok().inspect(|(_, train)| self.release(train))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.trains.is_empty()
    }

    fn release(&self, train: &Train) {
        self.bytes.fetch_sub(train.contents.len(), Ordering::Relaxed);
    }
}
