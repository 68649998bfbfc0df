//! Closing a connection: the closing handshake, and the update of the directory.

use std::time::Duration;

use axum::extract::ws::{CloseFrame, Message, close_code};
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesOrdered;
use futures_util::{Sink, SinkExt, Stream, StreamExt};
use plenary_directory::claims::Claim;
use plenary_directory::model::{MeetingId, ParticipantId, SessionId};
use plenary_protocol::Reply;
use tokio::time::timeout;

use super::{Completed, Connection};
use crate::app::App;
use crate::balance::clients::Presence;
use crate::features::participants::audience::Viewer;
use crate::hub::Interest;
use crate::ports::media::MediaCommand;
use crate::signalling::admission::{Decision, WaitingClient};
use crate::signalling::session::Admission;

/// How long to wait for the client's Close frame.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(5);

/// How long a client has to continue its session after losing its connection. Meanwhile others see it as reconnecting.
const RESUME_TIMEOUT: Duration = Duration::from_secs(5);

/// If a moving client closes its old connection, how long to wait for its new session before showing it as
/// reconnecting. The directory can lag behind, for example during an election.
const SUCCESSION_TIMEOUT: Duration = Duration::from_secs(3);

/// How long to wait for a departed client's pending requests before recording the end of its session.
const REMAINDER_TIMEOUT: Duration = Duration::from_secs(10);

/// Why a connection ends.
pub(super) struct Disconnect {
    /// Whether the participant chose to leave.
    pub(super) left: bool,
    /// The Close frame to send, unless the client has sent one or has disconnected.
    pub(super) close: Option<CloseFrame>,
}

impl Disconnect {
    /// The client closed the connection.
    pub(super) const BY_CLIENT: Self = Self { left: true, close: None };

    /// The connection was lost. The client may continue its session on another node.
    pub(super) const LOST: Self = Self { left: false, close: None };

    /// The node closes the connection because of an error.
    pub(super) fn by_node(code: u16, reason: &'static str) -> Self {
        Self { left: true, close: Some(CloseFrame { code, reason: reason.into() }) }
    }
}

impl<Tx, Rx> Connection<Tx, Rx>
where
    Tx: Sink<Message, Error = axum::Error> + Unpin,
    Rx: Stream<Item = Result<Message, axum::Error>> + Unpin,
{
    /// Closes the connection, and records the end of the session at the same time.
    pub(super) async fn finish(mut self, Disconnect { left, close }: Disconnect) {
        drop((self.subscription.take(), self.notices.take(), self.permits.take(), self.prepared.take()));
        // Unblock pending `publish` requests, because `Cleanup` waits for them.
        self.is_registered.cancel();
        for request in self.session.take_waiting_rest() {
            self.responses.push_back(self.call_rest(request));
        }
        let Self {
            app,
            session,
            sink,
            stream,
            operations,
            responses,
            opened,
            claim,
            viewer,
            waiting,
            is_sent_away,
            presence,
            disconnected,
            ..
        } = self;
        disconnected.cancel();
        let stays = presence.as_ref().is_none_or(Presence::stays);
        let moves = session.is_asked_to_move() && !stays && !is_sent_away;
        let is_expected_back = is_sent_away || session.rejoins && !left;
        let mut cleanup =
            Cleanup { app, operations, responses, opened, claim, viewer, waiting, moves, is_expected_back };
        let ((), lost) = tokio::join!(close_handshake(sink, stream, close), cleanup.run(left));
        drop(presence);
        if let Some(claim) = lost
            && cleanup.app.shutdown.run_until_cancelled(tokio::time::sleep(RESUME_TIMEOUT)).await.is_some()
        {
            claim.close(cleanup.app.directory(), true).await;
        }
    }
}

/// The work that remains after the connection has ended.
struct Cleanup {
    app: App,
    operations: FuturesOrdered<BoxFuture<'static, Completed>>,
    responses: FuturesOrdered<BoxFuture<'static, Option<Reply>>>,
    opened: Option<(MeetingId, ParticipantId, SessionId)>,
    claim: Option<Claim>,
    viewer: Option<Viewer>,
    waiting: Option<WaitingClient>,
    /// The client was asked to move.
    moves: bool,
    /// The client was sent to another node, or may be reloading its page.
    is_expected_back: bool,
}

impl Cleanup {
    /// Closes the media session immediately, and then records its end in the directory. Returns the session to end
    /// if its lost client does not return.
    async fn run(&mut self, left: bool) -> Option<Claim> {
        self.close_media();
        // A pending join can still open a session, which must then be closed.
        while let Some(completed) = self.operations.next().await {
            match completed {
                Completed::Admission(Ok(Decision::Opened(opened))) => {
                    let Admission { meeting, participant, session, .. } = opened.admission;
                    self.opened = Some((meeting, participant, session));
                    (self.viewer, self.claim) = (opened.viewer, Some(opened.claim));
                }
                Completed::Admission(Ok(Decision::Waiting(waiting))) => self.waiting = Some(*waiting),
                Completed::Queued(..)
                | Completed::Admission(Err(_))
                | Completed::Resumed(_)
                | Completed::Proposed(_) => {}
            }
        }
        let Some(((meeting, participant, session), claim)) = self.opened.zip(self.claim.take()) else {
            if let Some(waiting) = self.waiting.take() {
                waiting.claim.close(self.app.directory(), !self.returns()).await;
            }
            return None;
        };
        self.close_media();
        // Finish pending requests first: some, such as sending a message, need the participant to still be in the
        // meeting.
        let remainder = async { while self.responses.next().await.is_some() {} };
        let _ = timeout(REMAINDER_TIMEOUT, remainder).await;
        self.responses = FuturesOrdered::new();
        if self.viewer.take().is_some() {
            return None;
        }
        if self.moves && has_successor(&self.app, meeting, participant, session).await {
            return None;
        }
        // A client can't resume without a quorum. If the loss is recorded later, it gets the leader's longer timeout.
        let is_recorded = claim.close(self.app.directory(), left).await;
        (is_recorded && !left && !self.returns()).then_some(claim)
    }

    fn close_media(&self) {
        if let Some((.., session)) = self.opened {
            // The media plane may have closed the session already.
            let _ = self.app.media().command(session, MediaCommand::Close);
        }
    }

    /// Whether the client is expected to reconnect, so that the leader's longer timeout applies.
    fn returns(&self) -> bool {
        self.is_expected_back || self.app.shutdown.is_cancelled()
    }
}

/// Waits for the participant to open another session. Returns whether that happened in time.
async fn has_successor(app: &App, meeting: MeetingId, participant: ParticipantId, session: SessionId) -> bool {
    let mut subscription = app.hub.subscribe(meeting, Interest::AnyChange);
    let replaced = async {
        loop {
            let state = app.directory().read_local();
            let open = state.participant(meeting, participant).and_then(|record| record.session.as_ref());
            if open.is_none_or(|open| open.id != session) {
                return;
            }
            subscription.updates.recv().await;
        }
    };
    timeout(SUCCESSION_TIMEOUT, replaced).await.is_ok()
}

/// Completes the closing handshake (RFC 6455 §7.1.2). Without a Close frame, the client would treat this as a
/// connection failure.
pub(crate) async fn close_handshake<Tx, Rx>(mut sink: Tx, mut stream: Rx, close: Option<CloseFrame>)
where
    Tx: Sink<Message, Error = axum::Error> + Unpin,
    Rx: Stream<Item = Result<Message, axum::Error>> + Unpin,
{
    let handshake = async {
        if let Some(frame) = close {
            // The client may have disconnected, or sent its own Close frame at the same time.
            let _ = sink.send(Message::Close(Some(frame))).await;
        }
        // Reading completes the handshake in both directions. Other frames are discarded. If they remained unread, the
        // operating system would reset the connection, and the client could lose the Close frame.
        while let Some(Ok(_)) = stream.next().await {}
    };
    let _ = timeout(CLOSE_TIMEOUT, handshake).await;
}

/// Whether a read error means that a message exceeds the size limit. The library reveals this only in the error text.
pub(super) fn is_too_long(fault: &axum::Error) -> bool {
    fault.to_string().starts_with("Space limit exceeded")
}

/// The error message and WebSocket status code for unreadable data. `None` if the connection was lost.
pub(super) fn unreadable(fault: &axum::Error) -> Option<(u16, &'static str)> {
    let fault = fault.to_string();
    if fault.contains("without closing handshake") {
        return None;
    }
    match fault.split_once(':').map_or(fault.as_str(), |(kind, _)| kind) {
        "UTF-8 encoding error" => Some((close_code::INVALID, "the message is not UTF-8: send JSON in text frames")),
        "WebSocket protocol error" => Some((close_code::PROTOCOL, "this is not a valid WebSocket frame: see RFC 6455")),
        _ => None,
    }
}
