//! The tasks that move data between a connection and the rest of the node. Each runs until the connection is closed.

use std::sync::Arc;

use bytes::Bytes;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt as _, StreamExt as _};
use quinn::{Connection, RecvStream, SendStream};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;

use super::DownReason;
use super::driver::Driver;
use super::sender::{LinkSender, Queues};
use super::wire::{self, Frame, Incoming, StreamError};

/// A peer's limit of open streams. It needs the reliable stream, plus one stream per oversized datagram.
pub(crate) const MAX_STREAMS: u16 = 64;

/// The maximum number of received datagrams passed on in one batch. The kernel puts up to this many into one buffer.
const MAX_BATCH: usize = 64;

/// A link's reliable streams: this node's, if it is already open, and the peer's, whose first frame was read.
pub(crate) struct ReliableStreams {
    pub(crate) ours: Option<SendStream>,
    pub(crate) theirs: RecvStream,
}

/// Starts all tasks of a link. When one of them ends, the link is down.
pub(crate) fn start(
    driver: &Arc<Driver>,
    queues: Queues,
    streams: ReliableStreams,
    wanted: bool,
    peer_wants: watch::Sender<bool>,
) -> JoinSet<()> {
    let mut pumps = JoinSet::new();
    let Queues { reliable, frames, datagrams, oversize } = queues;
    let (sender, driver) = (|| Arc::clone(&driver.sender), || Arc::clone(driver));
    pumps.spawn(take_reliable(driver(), reliable));
    pumps.spawn(take_datagrams(driver(), datagrams));
    pumps.spawn(run_pump(sender(), write_reliable(sender(), streams.ours, wanted, frames)));
    pumps.spawn(run_pump(sender(), write_oversize(sender(), oversize)));
    pumps.spawn(run_pump(sender(), read_reliable(streams.theirs, driver(), peer_wants)));
    pumps.spawn(run_pump(sender(), read_oversize(driver())));
    let (reader, timer) = (driver(), driver());
    pumps.spawn(run_pump(sender(), async move { Err(read_datagrams(&reader.sender.connection, &reader).await) }));
    pumps.spawn(async move { timer.run_timer().await });
    pumps
}

/// Runs a task. If the peer violates the protocol, the link is closed.
async fn run_pump(sender: Arc<LinkSender>, pump: impl Future<Output = Result<(), StreamError>>) {
    match pump.await {
        Ok(()) => {}
        Err(StreamError::Ended(reason)) => tracing::debug!(reason, "a stream of a media link ended"),
        Err(StreamError::Malformed(what)) => {
            tracing::warn!(remote = %sender.connection.remote_address(), what, "media link closed: protocol violation");
            sender.close(DownReason::Malformed);
        }
    }
}

async fn write_reliable(
    sender: Arc<LinkSender>,
    ours: Option<SendStream>,
    wanted: bool,
    mut queue: mpsc::Receiver<Frame>,
) -> Result<(), StreamError> {
    let mut send = match ours {
        Some(send) => send,
        None => wire::open_reliable(&sender.connection, wanted).await?,
    };
    while let Some(frame) = queue.recv().await {
        wire::write_frame(&mut send, frame).await?;
    }
    Ok(())
}

async fn take_reliable(driver: Arc<Driver>, mut queue: mpsc::Receiver<Bytes>) {
    while let Some(frame) = queue.recv().await {
        driver.send_reliable(frame).await;
    }
}

/// The connection transmits only when this task yields. So small datagrams share a packet, and several packets share a
/// system call.
async fn take_datagrams(driver: Arc<Driver>, mut queue: mpsc::Receiver<Vec<Bytes>>) {
    while let Some(frames) = queue.recv().await {
        driver.sender.dequeue(&frames);
        driver.send_datagrams(frames);
    }
}

async fn write_oversize(sender: Arc<LinkSender>, mut queue: mpsc::Receiver<Bytes>) -> Result<(), StreamError> {
    while let Some(payload) = queue.recv().await {
        wire::write_datagram(&sender.connection, payload).await?;
    }
    Ok(())
}

async fn read_reliable(
    mut recv: RecvStream,
    driver: Arc<Driver>,
    peer_wants: watch::Sender<bool>,
) -> Result<(), StreamError> {
    loop {
        match wire::read_frame(&mut recv).await? {
            Frame::Data(payload) => driver.receive_reliable(payload).await,
            Frame::Wanted(wanted) => {
                peer_wants.send_replace(wanted);
            }
        }
    }
}

/// Reads a connection until it is closed, and returns why it was.
pub(crate) async fn read_datagrams(connection: &Connection, driver: &Driver) -> StreamError {
    loop {
        let mut batch = match connection.read_datagram().await {
            Ok(first) => vec![first],
            Err(error) => return StreamError::Ended(error.to_string()),
        };
        while batch.len() < MAX_BATCH
            && let Some(Ok(next)) = connection.read_datagram().now_or_never()
        {
            batch.push(next);
        }
        driver.receive_datagrams(batch);
    }
}

async fn read_oversize(driver: Arc<Driver>) -> Result<(), StreamError> {
    // QUIC's stream limit bounds these reads. This task owns them, so nothing is delivered after it ends.
    let mut reading = FuturesUnordered::new();
    loop {
        tokio::select! {
            stream = driver.sender.connection.accept_uni() => {
                let stream = stream.map_err(|error| StreamError::Ended(error.to_string()))?;
                reading.push(read_one(stream));
            }
            Some(datagram) = reading.next() => match datagram {
                Ok(datagram) => driver.receive_datagrams(vec![datagram]),
                Err(StreamError::Ended(reason)) => tracing::debug!(reason, "the stream of a datagram ended early"),
                Err(error @ StreamError::Malformed(_)) => return Err(error),
            },
        }
    }
}

async fn read_one(stream: RecvStream) -> Result<Bytes, StreamError> {
    match wire::read_kind(stream).await? {
        Incoming::Datagram(recv) => wire::read_datagram(recv).await,
        Incoming::Reliable(_) | Incoming::Flow => {
            Err(StreamError::Malformed("only the first stream may be of this kind"))
        }
    }
}
