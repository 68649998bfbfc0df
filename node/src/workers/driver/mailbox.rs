//! A worker's message queues. Other threads add messages and wake the worker through an eventfd.

use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering, fence};
use std::sync::mpsc::{Receiver, SyncSender, TrySendError, sync_channel};

use bytes::Bytes;
use plenary_api::ports::media::MediaEvent;
use plenary_directory::model::{NodeId, RoomId};
use plenary_media::io::{Command, Peer};
use plenary_media::relay::Frame;
use plenary_media::stats::{ParticipantStats, QualityStats};
use rustix::event::{EventfdFlags, eventfd};
use tokio::sync::{mpsc, oneshot};

use super::tap_outbox::TapSender;
use super::tcp::TcpConnection;

/// The capacity of a worker's queue of commands and link changes. A worker this far behind can't recover.
const CONTROL_CAPACITY: usize = 4096;

/// The capacity of a worker's queue of relayed frames: about 50 ms at 100 Mbit/s with 1100-byte packets.
const MEDIA_CAPACITY: usize = 1024;

/// The capacity of a worker's queue of TCP datagrams. Clients are slowed down when the queue is full.
const TCP_CAPACITY: usize = 256;

/// A message to a worker.
#[derive(Debug)]
pub enum Message {
    /// Open a session. The worker sends the session's events to `events`.
    Open {
        /// [`Command::OpenSession`] or [`Command::PrepareSession`].
        command: Command,
        /// A bounded channel. The session is closed if its owner does not read the events in time.
        events: mpsc::Sender<MediaEvent>,
    },
    /// Select the tracks of a tap.
    Tap {
        /// [`Command::Tap`].
        command: Command,
        /// Where the tap's packets go; set only in the first command. Dropping the receiver closes the tap.
        packets: Option<TapSender>,
    },
    /// Any other command.
    Command(Command),
    /// Report the state of a room's sessions.
    Stats { room: RoomId, reply: oneshot::Sender<Vec<ParticipantStats>> },
    /// Report the quality measurements of all sessions.
    Quality { reply: oneshot::Sender<Vec<QualityStats>> },
    /// A relay peer (another node or worker) became reachable.
    PeerUp(Peer),
    /// A relay peer became unreachable.
    PeerDown(Peer),
    /// The round-trip time to another node has changed.
    RoundTrip(NodeId, std::time::Duration),
    /// A relay frame from another node, still encoded.
    Encoded {
        from: NodeId,
        /// The frame; the module `plenary_media::relay::wire` has the format.
        bytes: Bytes,
    },
    /// A relay frame from another worker of this node.
    Frame { from: Peer, frame: Frame },
    /// A datagram that arrived over a TCP connection.
    TcpDatagram {
        /// The connection, for the response.
        connection: TcpConnection,
        contents: Bytes,
    },
    /// A TCP connection was closed.
    TcpClosed(TcpConnection),
    /// Stop the thread.
    Stop,
    /// Panic, to simulate a bug.
    #[cfg(test)]
    Panic,
}

/// The worker's queue is full or the worker has stopped. The message was dropped.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the media worker is overloaded or has stopped")]
pub struct MailboxFull;

/// The sending side of a worker's queues. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Mailbox {
    control: SyncSender<Message>,
    media: SyncSender<Message>,
    tcp: mpsc::Sender<Message>,
    wake: Arc<Wake>,
}

/// The receiving side of a worker's queues.
#[derive(Debug)]
pub(super) struct Inbox {
    control: Receiver<Message>,
    media: Receiver<Message>,
    tcp: mpsc::Receiver<Message>,
    wake: Arc<Wake>,
}

#[derive(Debug)]
struct Wake {
    fd: OwnedFd,
    pending: AtomicBool,
}

/// Creates a worker's queues.
pub(super) fn mailbox() -> std::io::Result<(Mailbox, Inbox)> {
    let fd = eventfd(0, EventfdFlags::CLOEXEC | EventfdFlags::NONBLOCK)?;
    let wake = Arc::new(Wake { fd, pending: AtomicBool::new(false) });
    let (control, control_inbox) = sync_channel(CONTROL_CAPACITY);
    let (media, media_inbox) = sync_channel(MEDIA_CAPACITY);
    let (tcp, tcp_inbox) = mpsc::channel(TCP_CAPACITY);
    Ok((
        Mailbox { control, media, tcp, wake: Arc::clone(&wake) },
        Inbox { control: control_inbox, media: media_inbox, tcp: tcp_inbox, wake },
    ))
}

impl Mailbox {
    /// The mailbox of a worker that has stopped.
    #[cfg(test)]
    pub(crate) fn stopped() -> Self {
        mailbox().expect("an eventfd").0
    }

    /// Queues a message that must not be lost.
    ///
    /// # Errors
    /// [`MailboxFull`]. The caller must undo what it started.
    pub fn control(&self, message: Message) -> Result<(), MailboxFull> {
        self.push(&self.control, message)
    }

    /// Queues media, which may be lost.
    ///
    /// # Errors
    /// [`MailboxFull`]. The caller counts the drop.
    pub fn media(&self, message: Message) -> Result<(), MailboxFull> {
        self.push(&self.media, message)
    }

    /// Queues media without waking the worker. Call [`Self::wake`] afterwards.
    ///
    /// # Errors
    /// [`MailboxFull`]. The caller counts the drop.
    pub fn queue_media(&self, message: Message) -> Result<(), MailboxFull> {
        self.media.try_send(message).map_err(|_| MailboxFull)
    }

    /// Wakes the worker for the queued messages. Waking it once per batch avoids turns that handle only one packet.
    pub fn wake(&self) {
        self.wake.signal();
    }

    /// Queues a message about a TCP connection, and waits while the queue is full. The message is dropped if the worker
    /// has stopped.
    pub(super) async fn tcp(&self, message: Message) {
        if self.tcp.send(message).await.is_ok() {
            self.wake.signal();
        }
    }

    fn push(&self, queue: &SyncSender<Message>, message: Message) -> Result<(), MailboxFull> {
        queue.try_send(message).map_err(|error| match error {
            TrySendError::Full(_) | TrySendError::Disconnected(_) => MailboxFull,
        })?;
        self.wake.signal();
        Ok(())
    }
}

impl Wake {
    fn signal(&self) {
        // Signal only once: one write wakes the worker for all messages queued before it reads them.
        if !self.pending.swap(true, Ordering::AcqRel) {
            // The counter can't overflow: `pending` keeps it at 0 or 1.
            let _ = rustix::io::write(&self.fd, &1_u64.to_ne_bytes());
        }
    }
}

impl Inbox {
    /// Becomes readable when a message is queued.
    pub(super) fn fd(&self) -> BorrowedFd<'_> {
        self.wake.fd.as_fd()
    }

    /// Called before the worker reads its queues. Messages queued from now on wake it again.
    pub(super) fn acknowledge(&self) {
        let mut counter = [0; 8];
        let _ = rustix::io::read(&self.wake.fd, &mut counter);
        // The swap and the fence make sure that the queues are read only after the flag is cleared. Otherwise a message
        // queued in between would not wake the worker.
        self.wake.pending.swap(false, Ordering::AcqRel);
        fence(Ordering::SeqCst);
    }

    /// The next message: commands first, then relayed media, then TCP datagrams.
    pub(super) fn take(&mut self) -> Option<Message> {
        self.control.try_recv().or_else(|_| self.media.try_recv()).ok().or_else(|| self.tcp.try_recv().ok())
    }

    /// Schedules another wake-up when the worker leaves messages unread, since those would not wake it again.
    pub(super) fn rearm(&self) {
        self.wake.signal();
    }
}
