//! The sending side of an open link. Sending never waits: when a queue is full, data is dropped and counted.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;
use parking_lot::Mutex;
use plenary_media::relay::LinkCondition;
use plenary_media::relay::wire::link::Traffic;
use quinn::{Connection, VarInt};
use tokio::sync::mpsc;

use super::flows::MAX_FLOWS;
use super::stats::{Counters, Totals};
use super::wire::{Frame, MAX_PAYLOAD};
use super::{DownReason, SendError};
use crate::link::socket::DATAGRAM_SEND_BUFFER;

/// The maximum number of queued reliable frames. A full queue means that the peer is not reading. The link is then
/// closed, because no frame may be skipped.
pub(crate) const RELIABLE_QUEUE: usize = 1024;
/// The maximum number of datagram batches queued for the link's task; [`DATAGRAM_SEND_BUFFER`] limits their total size.
/// Batches accumulate only while that task gets no CPU time. The limit is high because many batches hold a single
/// packet, such as audio.
const DATAGRAM_BATCHES: usize = 16_384;
/// The maximum number of oversized datagrams (too large for a packet) that are queued for a stream.
pub(crate) const OVERSIZE_QUEUE: usize = 64;
/// The maximum number of batches queued for one extra flow.
const FLOW_BATCHES: usize = 256;

/// The sending side of a link, shared by all tasks that send.
#[derive(Debug)]
pub(crate) struct LinkSender {
    pub(crate) connection: Connection,
    pub(crate) dialled_by_us: bool,
    pub(crate) condition: Mutex<LinkCondition>,
    /// The reliable frames from the workers, and those for the stream.
    reliable: mpsc::Sender<Bytes>,
    frames: mpsc::Sender<Frame>,
    datagrams: mpsc::Sender<Vec<Bytes>>,
    /// The number of bytes in the datagram queue.
    waiting: AtomicUsize,
    oversize: mpsc::Sender<Bytes>,
    flows: Mutex<Flows>,
    /// Why this side closed the link, if it did.
    local_reason: OnceLock<DownReason>,
}

/// The link's [extra flows](super::flows).
#[derive(Debug, Default)]
struct Flows {
    /// Those of both directions, including closed ones.
    connections: Vec<Connection>,
    /// The queues of those towards the peer.
    outgoing: Vec<mpsc::Sender<Vec<Bytes>>>,
}

/// The receiving ends of a [`LinkSender`]'s queues.
pub(crate) struct Queues {
    pub(crate) reliable: mpsc::Receiver<Bytes>,
    pub(crate) frames: mpsc::Receiver<Frame>,
    pub(crate) datagrams: mpsc::Receiver<Vec<Bytes>>,
    pub(crate) oversize: mpsc::Receiver<Bytes>,
}

impl LinkSender {
    pub(crate) fn new(connection: Connection, dialled_by_us: bool) -> (Self, Queues) {
        let (reliable, reliable_queue) = mpsc::channel(RELIABLE_QUEUE);
        // A change of the link's rate adds a frame for each track.
        let (frames, frame_queue) = mpsc::channel(64 * RELIABLE_QUEUE);
        let (datagrams, datagram_queue) = mpsc::channel(DATAGRAM_BATCHES);
        let (oversize, oversize_queue) = mpsc::channel(OVERSIZE_QUEUE);
        let queues = Queues {
            reliable: reliable_queue,
            frames: frame_queue,
            datagrams: datagram_queue,
            oversize: oversize_queue,
        };
        let (waiting, local_reason) = (AtomicUsize::new(0), OnceLock::new());
        let (condition, flows) = Default::default();
        (
            Self {
                connection,
                dialled_by_us,
                condition,
                reliable,
                frames,
                datagrams,
                waiting,
                oversize,
                flows,
                local_reason,
            },
            queues,
        )
    }

    /// Queues datagrams. A media worker must not use the connection directly, because the connection is locked while it
    /// encrypts and sends.
    pub(crate) fn send_datagrams(&self, payloads: Vec<Bytes>) -> Result<(), SendError> {
        if payloads.iter().any(|payload| payload.len() > MAX_PAYLOAD) {
            return Err(SendError::TooLarge);
        }
        let bytes = total_length(&payloads);
        let has_room = self.waiting.fetch_add(bytes, Ordering::Relaxed) + bytes <= DATAGRAM_SEND_BUFFER;
        let queued =
            if has_room { self.datagrams.try_send(payloads).map_err(SendError::of) } else { Err(SendError::Full) };
        queued.inspect_err(|_| {
            self.waiting.fetch_sub(bytes, Ordering::Relaxed);
        })
    }

    /// Frees the room of a batch that has left the queue.
    pub(crate) fn dequeue(&self, payloads: &[Bytes]) {
        self.waiting.fetch_sub(total_length(payloads), Ordering::Relaxed);
    }

    /// Takes the datagrams, and passes each to its flow. A layer keeps to one flow, so that its packets stay in order.
    pub(crate) fn spread(&self, datagrams: &mut Vec<Bytes>, counters: &Counters) {
        if datagrams.is_empty() {
            return;
        }
        let mut flows = self.flows.lock();
        flows.outgoing.retain(|queue| !queue.is_closed());
        if !flows.outgoing.is_empty() {
            let mut batches = vec![Vec::new(); flows.outgoing.len()];
            datagrams.retain_mut(|datagram| {
                let Traffic::Video(layer) = Traffic::of(datagram) else { return true };
                batches[layer as usize % flows.outgoing.len()].push(std::mem::take(datagram));
                false
            });
            for (queue, batch) in flows.outgoing.iter().zip(batches).filter(|(_, batch)| !batch.is_empty()) {
                if let Err(batch) = queue.try_send(batch).map_err(mpsc::error::TrySendError::into_inner) {
                    counters.dropped.add_many(batch.len(), total_length(&batch));
                }
            }
        }
        drop(flows);
        self.write(&self.connection, datagrams.drain(..), counters);
    }

    /// Passes datagrams to one of the connections. A datagram that is too large for a packet is sent on a stream.
    pub(crate) fn write(
        &self,
        connection: &Connection,
        payloads: impl IntoIterator<Item = Bytes>,
        counters: &Counters,
    ) {
        let largest = connection.max_datagram_size().unwrap_or(0);
        let mut space = connection.datagram_send_buffer_space();
        for payload in payloads {
            let (length, is_counted) = (payload.len(), !Traffic::is_measurement(&payload));
            let is_sent = if length > largest {
                self.oversize.try_send(payload).is_ok()
            } else {
                // This fails when the path MTU has just dropped, or the link is about to close.
                connection.send_datagram(payload).is_ok()
            };
            if !is_sent {
                counters.dropped.add(length);
                continue;
            }
            if is_counted {
                counters.datagrams_sent.add(length);
            }
            if length > largest {
                counters.datagrams_on_streams.add(length);
            } else {
                if space < length {
                    counters.displacing.add(length);
                }
                space = space.saturating_sub(length);
            }
        }
    }

    pub(crate) fn send_reliable(&self, payload: Bytes, counters: &Counters) -> Result<(), SendError> {
        let length = payload.len();
        if length > MAX_PAYLOAD {
            return Err(SendError::TooLarge);
        }
        self.enqueue(&self.reliable, payload)?;
        counters.reliable_sent.add(length);
        Ok(())
    }

    pub(crate) fn send_frame(&self, frame: Frame) -> Result<(), SendError> {
        self.enqueue(&self.frames, frame)
    }

    /// Whether the stream is so far behind that the workers' frames should stay in their queue.
    pub(crate) fn is_behind(&self) -> bool {
        self.frames.max_capacity() - self.frames.capacity() >= RELIABLE_QUEUE
    }

    fn enqueue<T>(&self, queue: &mpsc::Sender<T>, frame: T) -> Result<(), SendError> {
        queue.try_send(frame).map_err(SendError::of).inspect_err(|error| {
            if *error == SendError::Full {
                self.close(DownReason::QueueFull);
            }
        })
    }

    /// Closes the link from this side.
    pub(crate) fn close(&self, reason: DownReason) {
        // Only the first reason counts.
        let _ = self.local_reason.set(reason);
        for connection in self.connections() {
            connection.close(VarInt::from_u32(reason.code()), reason.label().as_bytes());
        }
    }

    /// The link's own connection, and those of its extra flows.
    pub(crate) fn connections(&self) -> Vec<Connection> {
        [std::slice::from_ref(&self.connection), &self.flows.lock().connections].concat()
    }

    pub(crate) fn add_incoming_flow(&self, connection: Connection) {
        self.flows.lock().connections.push(connection);
    }

    /// Returns the datagrams to write to the flow, or `None` if the peer has opened too many.
    pub(crate) fn add_outgoing_flow(&self, connection: Connection) -> Option<mpsc::Receiver<Vec<Bytes>>> {
        let mut flows = self.flows.lock();
        (flows.connections.len() < 2 * MAX_FLOWS).then(|| {
            let (queue, datagrams) = mpsc::channel(FLOW_BATCHES);
            flows.connections.push(connection);
            flows.outgoing.push(queue);
            datagrams
        })
    }

    /// How many connections carry media to the peer.
    pub(crate) fn flows(&self) -> usize {
        1 + self.flows.lock().outgoing.iter().filter(|queue| !queue.is_closed()).count()
    }

    pub(crate) fn totals(&self) -> Totals {
        let condition = *self.condition.lock();
        let paths: Vec<_> = self.connections().iter().map(|connection| connection.stats().path).collect();
        Totals {
            packets_sent: paths.iter().map(|path| path.sent_packets).sum(),
            packets_lost: paths.iter().map(|path| path.lost_packets).sum(),
            stale_bytes: condition.dropped_bytes,
            parity_bytes: condition.parity_bytes,
        }
    }

    /// Why the link went down. Call this once it is down.
    pub(crate) fn down_reason(&self) -> DownReason {
        match (self.local_reason.get(), self.connection.close_reason()) {
            (Some(reason), _) => *reason,
            (None, Some(error)) => DownReason::of(&error),
            (None, None) => DownReason::Closed,
        }
    }
}

impl SendError {
    fn of<T>(error: mpsc::error::TrySendError<T>) -> Self {
        match error {
            mpsc::error::TrySendError::Full(_) => Self::Full,
            mpsc::error::TrySendError::Closed(_) => Self::NoLink,
        }
    }
}

fn total_length(payloads: &[Bytes]) -> usize {
    payloads.iter().map(Bytes::len).sum()
}
