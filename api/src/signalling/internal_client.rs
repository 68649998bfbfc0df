//! A signalling client that runs inside the node. It acts for people whose own client uses another protocol, such as
//! WHIP or Socket.IO.

use axum::extract::ws::{Message, Utf8Bytes};
use futures_util::{SinkExt, stream};
use plenary_directory::state::Rejection;
use plenary_protocol::{
    ProtocolError, Push, PushFrame, Reply, ReplyFrame, Request, RequestFrame, ServerFrame, VERSION, WaitingFor,
};
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinHandle;
use tokio_util::sync::PollSender;

use super::connection::Connection;
use super::wire::{error, rejected};
use crate::app::App;
use crate::client_address::ClientAddress;
use crate::http::in_process::InProcess;
use crate::limits::connections::ConnectionPermits;
use crate::ports::media::MediaEvent;

/// The capacity of the queues in both directions. The client reads continuously.
const QUEUE_CAPACITY: usize = 64;

/// The input of a connection: a message, or the error that ended it.
pub(crate) type Incoming = Result<Message, axum::Error>;

/// The input that marks the client as lost but able to return. If the channel closes without it, the participant
/// leaves.
pub(crate) fn connection_lost() -> axum::Error {
    axum::Error::new(std::io::Error::other("the client was lost without closing handshake"))
}

/// The client side of a connection. Dropping it disconnects the participant.
#[derive(Debug)]
pub(crate) struct InternalClient {
    /// Ends after the directory has recorded that the participant left.
    connection: JoinHandle<()>,
    requests: mpsc::Sender<Incoming>,
    frames: mpsc::Receiver<Message>,
    last_id: u64,
}

impl InternalClient {
    /// Opens a connection for a client with this address.
    pub(crate) fn connect(app: &App, address: ClientAddress) -> Self {
        Self::open(app, address, None, None, None)
    }

    /// Opens a connection that can call the REST API, for a client that has no address and can't move.
    pub(crate) fn connect_with_rest(app: &App, rest: InProcess) -> Self {
        Self::open(app, ClientAddress::default(), None, Some(rest), None)
    }

    /// Opens a connection with all capabilities of `/ws`. Returns the sender for requests and the receiver for frames.
    pub(crate) fn connect_fully(
        app: &App,
        address: ClientAddress,
        permits: ConnectionPermits,
        rest: InProcess,
    ) -> (mpsc::Sender<Incoming>, mpsc::Receiver<Message>) {
        let Self { requests, frames, .. } = Self::open(app, address, Some(permits), Some(rest), None);
        (requests, frames)
    }

    /// Opens a connection whose caller drives the media session. The caller gets its events once it has joined.
    pub(crate) fn connect_without_media(
        app: &App,
        address: ClientAddress,
        permits: ConnectionPermits,
        rest: InProcess,
    ) -> (Self, oneshot::Receiver<mpsc::Receiver<MediaEvent>>) {
        let (owner, events) = oneshot::channel();
        (Self::open(app, address, Some(permits), Some(rest), Some(owner)), events)
    }

    fn open(
        app: &App,
        address: ClientAddress,
        permits: Option<ConnectionPermits>,
        rest: Option<InProcess>,
        media_owner: Option<oneshot::Sender<mpsc::Receiver<MediaEvent>>>,
    ) -> Self {
        let (requests, mut incoming) = mpsc::channel(QUEUE_CAPACITY);
        let (outgoing, frames) = mpsc::channel(QUEUE_CAPACITY);
        let sink = PollSender::new(outgoing).sink_map_err(axum::Error::new);
        let stream = stream::poll_fn(move |context| incoming.poll_recv(context));
        let mut connection = Connection::new(app.clone(), address, permits, rest, sink, stream);
        connection.media_owner = media_owner;
        Self { connection: app.sessions.spawn(connection.run()), requests, frames, last_id: 0 }
    }

    /// Sends a request. If the connection has ended, the next read says so.
    pub(crate) async fn send(&mut self, request: Request) {
        self.last_id += 1;
        self.send_frame(&RequestFrame { v: VERSION, id: self.last_id, request }).await;
    }

    /// Like [`Self::send`], for a caller that numbers its requests itself.
    pub(crate) async fn send_frame(&mut self, frame: &RequestFrame) {
        let text = serde_json::to_string(frame).expect("frames are plain data");
        let _ = self.requests.send(Ok(Message::Text(text.into()))).await;
    }

    /// The next reply or notification. `None` once the connection has ended.
    pub(crate) async fn next_frame(&mut self) -> Option<ServerFrame> {
        loop {
            if let Ok(frame) = serde_json::from_str(&self.read().await?) {
                return Some(frame);
            }
        }
    }

    /// Sends a request and waits for the reply. A join fails if it would have to wait for a host or for the meeting to
    /// start.
    pub(crate) async fn request(&mut self, request: Request) -> Result<Reply, ProtocolError> {
        self.send(request).await;
        while let Some(text) = self.read().await {
            match serde_json::from_str(&text) {
                Ok(ServerFrame::Reply(ReplyFrame { re, reply: Reply::Error(fault), .. })) if re == self.last_id => {
                    return Err(fault);
                }
                Ok(ServerFrame::Reply(ReplyFrame { re, reply, .. })) if re == self.last_id => return Ok(reply),
                Ok(ServerFrame::Push(PushFrame { push: Push::Waiting(waiting), .. })) => {
                    return Err(rejected(match waiting.what {
                        WaitingFor::Host => Rejection::NotAdmitted,
                        WaitingFor::Start => Rejection::MeetingNotLive,
                    }));
                }
                Ok(ServerFrame::Reply(_) | ServerFrame::Push(_)) | Err(_) => {}
            }
        }
        Err(error(plenary_protocol::ErrorCode::Internal, "the session was closed before it was ready: try again"))
    }

    /// Leaves the meeting, and returns when the directory has recorded it.
    pub(crate) async fn leave(self) {
        let Self { connection, requests, mut frames, last_id: _ } = self;
        drop(requests);
        // A connection that fails to send a frame would count as lost.
        while frames.recv().await.is_some() {}
        // If the task of the connection failed, the participant has left as well.
        let _ = connection.await;
    }

    /// Disconnects like a client whose network has failed, so that the participant keeps their place for a while.
    pub(crate) async fn lose(self) {
        let _ = self.requests.send(Err(connection_lost())).await;
        let Self { connection, requests, mut frames, last_id: _ } = self;
        while frames.recv().await.is_some() {}
        drop(requests);
        let _ = connection.await;
    }

    /// Like [`Self::lose`], for a client that is about to be dropped.
    pub(crate) fn mark_lost(&self) {
        // If the queue is full or closed, the connection is ending anyway.
        let _ = self.requests.try_send(Err(connection_lost()));
    }

    /// Stays connected until the node closes the session.
    pub(crate) async fn run_until_closed(mut self) {
        while self.read().await.is_some() {}
    }

    /// Returns the next text frame, and answers pings.
    async fn read(&mut self) -> Option<Utf8Bytes> {
        loop {
            match self.frames.recv().await? {
                Message::Text(text) => return Some(text),
                Message::Ping(payload) => {
                    let _ = self.requests.send(Ok(Message::Pong(payload))).await;
                }
                Message::Close(_) => return None,
                Message::Binary(_) | Message::Pong(_) => {}
            }
        }
    }
}
