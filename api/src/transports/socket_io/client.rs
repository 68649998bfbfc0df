//! A Socket.IO client. It is connected to a signalling session like that of `/ws`, for as long as it is in a meeting.

use std::future::{pending, ready};
use std::sync::Arc;
use std::time::Duration;

use axum::extract::ws::Message;
use futures_util::future::{BoxFuture, join_all};
use parking_lot::Mutex;
use plenary_directory::model::MeetingId;
use plenary_protocol::MAX_FRAME_BYTES;
use serde_json::{Value, json};
use socketioxide::extract::{SocketRef, TryData};
use socketioxide::socket::DisconnectReason;
use tokio::sync::mpsc::error::TrySendError;
use tokio::sync::mpsc::{self, OwnedPermit};
use tokio::sync::watch;
use tokio::time::sleep;

use super::arguments::{Arguments, fields_of};
use super::engine::Transport;
use super::events::{acknowledgement_of, events_of, refusal, unknown_event};
use super::gate::{Auth, Gate};
use super::intake::{Excess, now};
use super::people::People;
use super::sender::{Acknowledgement, Gone, emit};
use super::session::{JOIN, Session, read};
use crate::signalling::{COST_OF_JOIN, Incoming, Pace};

/// The maximum number of events queued for a client that exceeds its rate limit.
const MAX_WAITING_EVENTS: usize = 128;

/// An idle guest who is not in a meeting is disconnected after this time.
const IDLE_TIMEOUT: Duration = Duration::from_mins(1);

/// The close codes after which the client should open a new session.
const RETRYABLE_CODES: [&str; 4] = ["shutting_down", "media_failed", "too_slow", "session_continued"];

/// An event of a client.
struct Event {
    arguments: Arguments,
    acknowledgement: Acknowledgement,
}

/// An admitted client, which `socketioxide` holds until it is connected.
type Admitted = Arc<Mutex<Option<Client>>>;

struct Client {
    gate: Gate,
    transport: Arc<Transport>,
    auth: Auth,
    events: mpsc::Receiver<Event>,
    left: watch::Receiver<Option<DisconnectReason>>,
    /// The session in the client's current meeting.
    session: Option<Session>,
    /// The session that is joining a meeting. The current session stays open until the join succeeds: the client may
    /// have to wait, and rejoining the same meeting must not look like leaving.
    entering: Option<Session>,
    /// The next session, while it is still being opened.
    opening: Option<Opening>,
    /// Limits how often the client joins.
    joins: Pace,
    /// The client was asked to continue on another node.
    moves: bool,
}

/// A session that is being opened, with the pending acknowledgement of its join.
struct Opening {
    session: BoxFuture<'static, Result<Session, Value>>,
    acknowledgement: Option<Acknowledgement>,
}

/// One of the sessions of a client.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    Joined,
    Entering,
}

/// The next input for a client.
enum Next {
    Event(Event, Option<OwnedPermit<Incoming>>),
    Opened(Result<Session, Value>),
    Frame(Stage, Option<Message>),
    /// Disconnect the client, optionally with a reason.
    End(Option<Closing>),
}

/// Why the client's session ended or its join failed.
struct Closing {
    /// The reason code, as in signalling's `closed` notification.
    code: Value,
    message: Value,
    /// Whether joining again can help.
    rejoin: bool,
}

impl Closing {
    fn new(code: &str, message: &str, rejoin: bool) -> Self {
        Self { code: code.into(), message: message.into(), rejoin }
    }

    /// The reason for disconnecting a client that has exceeded a limit.
    fn after(excess: Excess) -> Self {
        match excess {
            Excess::TooLong => {
                let message = format!("the event is too long: send at most {MAX_FRAME_BYTES} bytes");
                Self::new("MESSAGE_TOO_LARGE", &message, true)
            }
            Excess::TooMuch => {
                let message = "you are sending too many events: wait for the acknowledgements of earlier ones";
                Self::new("RATE_LIMIT_EXCEEDED", message, true)
            }
        }
    }
}

/// Sets up a client before confirming its connection, so that no event arrives too early. An error becomes the reason
/// in a `connect_error`.
pub(super) async fn admit(gate: Gate, socket: SocketRef, TryData(auth): TryData<Value>) -> Result<(), String> {
    let transport = socket.req_parts().extensions.get::<Arc<Transport>>().cloned();
    let transport = transport.ok_or_else(|| "the connection has no transport".to_owned())?;
    let auth = gate.check(auth.unwrap_or_default(), &transport).await?;
    let (queue, events) = mpsc::channel(MAX_WAITING_EVENTS);
    socket.on_fallback(move |arguments: Arguments, acknowledgement: Acknowledgement| {
        let event = Event { arguments, acknowledgement };
        if let Err(TrySendError::Full(event)) = queue.try_send(event) {
            let message = "too many events: wait for the acknowledgements of earlier ones";
            event.acknowledgement.try_send(&refusal("RATE_LIMIT_EXCEEDED", message));
        }
        ready(())
    });
    let (leave, left) = watch::channel(None);
    let leave = Arc::new(leave);
    socket.on_disconnect(move |reason: DisconnectReason| {
        leave.send_replace(Some(reason));
        ready(())
    });
    let (session, entering, opening, moves) = (None, None, None, false);
    let joins = Pace::new(now());
    let client = Client { gate, transport, auth, events, left, session, entering, opening, joins, moves };
    socket.extensions.insert::<Admitted>(Arc::new(Mutex::new(Some(client))));
    Ok(())
}

/// Serves a client until it disconnects.
pub(super) async fn run(socket: SocketRef) {
    let admitted = socket.extensions.remove::<Admitted>();
    let Some(mut client) = admitted.and_then(|admitted| admitted.lock().take()) else { return };
    let mut left = client.left.clone();
    let reason = tokio::select! {
        reason = async { left.wait_for(Option::is_some).await.ok().and_then(|reason| *reason) } => reason,
        Err(Gone) = client.attend(&socket) => None,
    };
    client.transport.end();
    drop(socket);
    client.finish(reason).await;
}

impl Client {
    async fn attend(&mut self, socket: &SocketRef) -> Result<(), Gone> {
        if self.auth.joins() {
            self.join(self.auth.clone(), None);
        }
        loop {
            match self.next().await {
                Next::Event(event, permit) => self.handle_event(socket, event, permit).await?,
                Next::Opened(opened) => self.handle_opened(socket, opened).await?,
                Next::Frame(stage, frame) => self.handle_frame(socket, stage, frame).await?,
                Next::End(closing) => {
                    if let Some(closing) = closing {
                        report(socket, closing, None).await?;
                    }
                    return Err(Gone);
                }
            }
        }
    }

    /// Waits for the next event or frame. Events stay queued while the session can't accept more requests.
    async fn next(&mut self) -> Next {
        let is_idle = self.session.is_none() && self.entering.is_none() && self.opening.is_none();
        let requests = self.at(self.stage()).as_ref().map(Session::requests);
        let Self { session, entering, opening, events, auth, gate, transport, .. } = self;
        let is_opening = opening.is_some();
        let event = async {
            let permit = match requests {
                Some(requests) => requests.reserve_owned().await.ok(),
                None => None,
            };
            events.recv().await.map_or(Next::End(None), |event| Next::Event(event, permit))
        };
        tokio::select! {
            opened = opened(opening) => Next::Opened(opened),
            frame = read(session) => Next::Frame(Stage::Joined, frame),
            frame = read(entering) => Next::Frame(Stage::Entering, frame),
            event = event, if !is_opening => event,
            excess = transport.exceeded() => Next::End(Some(Closing::after(excess))),
            () = sleep(IDLE_TIMEOUT), if is_idle && !auth.is_known => {
                let message = "you were idle outside a meeting for a minute: connect again when you want to join one";
                Next::End(Some(Closing::new("NOT_JOINED", message, false)))
            }
            () = gate.app.shutdown.cancelled(), if is_idle => {
                let message = "this node is shutting down: connect again to reach another node";
                Next::End(Some(Closing::new("shutting_down", message, true)))
            }
        }
    }

    /// The session that receives the client's events. Events after `join-meeting` go to the new meeting, unless the
    /// client is waiting to be admitted to it.
    fn stage(&self) -> Stage {
        match &self.entering {
            Some(entering) if !entering.waits || self.session.is_none() => Stage::Entering,
            Some(_) | None => Stage::Joined,
        }
    }

    const fn at(&mut self, stage: Stage) -> &mut Option<Session> {
        match stage {
            Stage::Joined => &mut self.session,
            Stage::Entering => &mut self.entering,
        }
    }

    async fn handle_event(
        &mut self,
        socket: &SocketRef,
        Event { arguments, acknowledgement }: Event,
        permit: Option<OwnedPermit<Incoming>>,
    ) -> Result<(), Gone> {
        let name = acknowledgement.event.clone();
        let arguments = match arguments.0 {
            Ok(arguments) => arguments,
            Err(refused) => return acknowledgement.send(&refused).await,
        };
        if name == "join-meeting" {
            if self.joins.resumes_at(now()).is_some() {
                let message = "you are joining too often: wait a few seconds";
                return acknowledgement.send(&refusal("RATE_LIMIT_EXCEEDED", message)).await;
            }
            self.joins.charge(COST_OF_JOIN, now());
            match fields_of(&name, arguments, "meeting") {
                Ok(fields) => self.join(self.auth.with(fields), Some(acknowledgement)),
                Err(refused) => acknowledgement.send(&refused).await?,
            }
            return Ok(());
        }
        if name == "leave-meeting"
            && let Some(waiting) = self.entering.take_if(|entering| entering.waits)
        {
            return self.stop_waiting(socket, waiting, acknowledgement).await;
        }
        let Some((session, permit)) = self.at(self.stage()).as_mut().zip(permit) else {
            let message = "you are not in a meeting: send `join-meeting` first";
            return acknowledgement.send(&refusal("NOT_JOINED", message)).await;
        };
        session.send(permit, &name, arguments, acknowledgement).await
    }

    /// Opens a signalling session, which joins a meeting.
    fn join(&mut self, entry: Auth, acknowledgement: Option<Acknowledgement>) {
        let session = Box::pin(Session::open(self.gate.clone(), Arc::clone(&self.transport), entry));
        self.opening = Some(Opening { session, acknowledgement });
    }

    async fn handle_opened(&mut self, socket: &SocketRef, opened: Result<Session, Value>) -> Result<(), Gone> {
        let acknowledgement = self.opening.take().and_then(|opening| opening.acknowledgement);
        match (opened, acknowledgement) {
            (Ok(mut session), acknowledgement) => {
                session.replies.extend(acknowledgement.map(|acknowledgement| (JOIN, acknowledgement)));
                end(self.entering.replace(session)).await
            }
            (Err(refused), Some(acknowledgement)) => acknowledgement.send(&refused).await,
            (Err(refused), None) => report_refusal(socket, &refused, None).await,
        }
    }

    async fn handle_frame(&mut self, socket: &SocketRef, stage: Stage, frame: Option<Message>) -> Result<(), Gone> {
        match frame {
            Some(Message::Text(text)) => {
                let message: Value = serde_json::from_str(&text).unwrap_or_default();
                match message["re"].as_u64() {
                    Some(to) => self.handle_reply(socket, stage, to, message).await,
                    None => self.handle_notification(socket, stage, message).await,
                }
            }
            Some(Message::Ping(payload)) => {
                if let Some(session) = self.at(stage) {
                    session.pong(payload);
                }
                Ok(())
            }
            Some(Message::Binary(_) | Message::Pong(_)) => Ok(()),
            Some(Message::Close(frame)) => {
                let is_too_slow = frame.is_some_and(|frame| frame.reason == "too_slow");
                self.end_session(socket, stage, is_too_slow).await
            }
            None => self.end_session(socket, stage, false).await,
        }
    }

    async fn handle_reply(&mut self, socket: &SocketRef, stage: Stage, to: u64, mut reply: Value) -> Result<(), Gone> {
        let Some(session) = self.at(stage) else { return Ok(()) };
        let acknowledgement = session.replies.remove(&to);
        if to != JOIN {
            let Some(acknowledgement) = acknowledgement else { return Ok(()) };
            if reply["code"] == "UNKNOWN_TYPE" {
                let message = unknown_event(&acknowledgement.event, reply["message"].as_str().unwrap_or_default());
                reply["message"] = message.into();
            }
            return acknowledgement.send(&acknowledgement_of(reply)).await;
        }
        let Some(mut session) = self.entering.take() else { return Ok(()) };
        if reply["type"] != "joined" {
            return self.handle_refusal(socket, session, reply, acknowledgement).await;
        }
        session.people = People::new(&reply);
        let before = self.session.replace(session);
        let resumption = reply["resume"].clone();
        let joined = acknowledgement_of(reply);
        match acknowledgement {
            Some(acknowledgement) => acknowledgement.send(&joined).await?,
            // There is no pending acknowledgement: the client had to wait, or joined as part of connecting.
            None => emit(socket, "joined", &joined["data"]).await?,
        }
        // Send the ticket as an event, so that one listener in the client handles this ticket and all later ones.
        emit(socket, "standbys", &resumption).await?;
        end(before).await
    }

    /// Handles a refused join. If the client was in another meeting, it stays there.
    async fn handle_refusal(
        &mut self,
        socket: &SocketRef,
        mut session: Session,
        reply: Value,
        acknowledgement: Option<Acknowledgement>,
    ) -> Result<(), Gone> {
        let (fallback, missed) = (session.fallback.take(), self.missed(session.meeting));
        session.end().await?;
        if let Some(entry) = fallback {
            self.join(entry, acknowledgement);
            return Ok(());
        }
        self.acquire_permits()?;
        let refused = acknowledgement_of(reply);
        match acknowledgement {
            Some(acknowledgement) => acknowledgement.send(&refused).await,
            None => report_refusal(socket, &refused, missed).await,
        }
    }

    async fn handle_notification(&mut self, socket: &SocketRef, stage: Stage, mut push: Value) -> Result<(), Gone> {
        let joins_again = self.joins_again();
        let stays = stage == Stage::Entering && self.session.is_some();
        let Some(session) = self.at(stage) else { return Ok(()) };
        let text = |name: &str| push[name].as_str().unwrap_or_default().to_owned();
        let (kind, code, reason) = (text("type"), text("code"), text("reason"));
        if kind == "waiting" {
            session.waits = true;
            if let Some(acknowledgement) = session.replies.remove(&JOIN) {
                // Acknowledge now: a host may take a long time to decide, and clients time out acknowledgements.
                let waits = json!({"success": true, "data": {"status": "waiting", "for": push["for"]}});
                acknowledgement.send(&waits).await?;
            }
        }
        if kind == "closed" {
            session.is_told = true;
            if code.starts_with(char::is_uppercase)
                && let Some(entry) = session.fallback.take()
            {
                // The cluster has refused to let the client resume its last session.
                let ended = self.at(stage).take();
                self.join(entry, None);
                return end(ended).await;
            }
            if stage == Stage::Joined && matches!(&*code, "session_replaced" | "session_continued") && joins_again {
                // The old session was replaced by the one that the client has just requested.
                return Ok(());
            }
            if stays {
                push["meeting"] = json!(session.meeting);
            }
        }
        for (event, data) in events_of(push, &mut session.people) {
            emit(socket, &event, &data).await?;
        }
        self.moves |= kind == "move" && reason != "overloaded";
        if self.moves || kind == "closed" && RETRYABLE_CODES.contains(&&*code) { Err(Gone) } else { Ok(()) }
    }

    /// Returns `meeting`, which the client failed to join, only if the client is still in another meeting.
    fn missed(&self, meeting: Option<MeetingId>) -> Option<MeetingId> {
        meeting.filter(|_| self.session.is_some())
    }

    /// Whether the client is rejoining its current meeting.
    fn joins_again(&self) -> bool {
        self.session.as_ref().zip(self.entering.as_ref()).is_some_and(|(here, next)| here.meeting == next.meeting)
    }

    /// Handles the end of a session. The client can then join another meeting.
    async fn end_session(&mut self, socket: &SocketRef, stage: Stage, is_too_slow: bool) -> Result<(), Gone> {
        let joins_again = self.joins_again();
        let Some(session) = self.at(stage).take() else { return Ok(()) };
        let is_told = session.is_told;
        session.end().await?;
        if !is_told {
            let closing = if is_too_slow {
                Closing::new("too_slow", "this connection could not keep up with the meeting: join again", true)
            } else {
                Closing::new("media_failed", "the session ended because of an internal error: join again", true)
            };
            report(socket, closing, None).await?;
            return Err(Gone);
        }
        if self.session.is_none() && !joins_again {
            // Clear the ticket, or the client would return to the meeting on every reconnect.
            emit(socket, "standbys", &json!({"ticket": null, "standbys": []})).await?;
        }
        self.acquire_permits()
    }

    /// Handles a client that gives up waiting to join.
    async fn stop_waiting(
        &mut self,
        socket: &SocketRef,
        waiting: Session,
        acknowledgement: Acknowledgement,
    ) -> Result<(), Gone> {
        let missed = self.missed(waiting.meeting);
        waiting.end().await?;
        acknowledgement.send(&json!({"success": true, "data": {}})).await?;
        report(socket, Closing::new("left", "you are no longer waiting to join", false), missed).await?;
        self.acquire_permits()
    }

    /// Acquires new connection permits after the client's last signalling session has ended and released its own.
    fn acquire_permits(&self) -> Result<(), Gone> {
        if self.session.is_some() || self.entering.is_some() || self.opening.is_some() {
            return Ok(());
        }
        let mut permits = self.gate.acquire_permits(self.transport.address).map_err(|_| Gone)?;
        if self.auth.is_known {
            permits.set_joined(&self.gate.app.connections, self.transport.address).map_err(|_| Gone)?;
        }
        *self.transport.permits.lock() = Some(permits);
        Ok(())
    }

    /// Ends the sessions after the client has disconnected.
    async fn finish(self, reason: Option<DisconnectReason>) {
        let has_left = matches!(reason, Some(DisconnectReason::ClientNSDisconnect | DisconnectReason::TransportClose));
        if !has_left || self.moves {
            let sessions = [self.session, self.entering].into_iter().flatten();
            join_all(sessions.map(|session| session.lose(self.moves))).await;
        }
    }
}

/// Sends `closed` with the reason why the client is not in a meeting. If the client is still in another meeting,
/// `missed` identifies the meeting that it failed to join.
async fn report(
    socket: &SocketRef,
    Closing { code, message, rejoin }: Closing,
    missed: Option<MeetingId>,
) -> Result<(), Gone> {
    let mut closed = json!({"code": code, "message": message, "rejoin": rejoin});
    if let Some(meeting) = missed {
        closed["meeting"] = json!(meeting);
    }
    emit(socket, "closed", &closed).await
}

/// Reports a failed join as a `closed` event. If a retry can help, then disconnects the client after the delay.
async fn report_refusal(socket: &SocketRef, refused: &Value, missed: Option<MeetingId>) -> Result<(), Gone> {
    // No delay is needed if another node has capacity.
    let retry_after = refused["retry_after_ms"].as_u64().or_else(|| refused["to"].is_object().then_some(0));
    let (code, message) = (refused["code"].clone(), refused["message"].clone());
    report(socket, Closing { code, message, rejoin: retry_after.is_some() }, missed).await?;
    let Some(retry_after) = retry_after.filter(|_| missed.is_none()) else { return Ok(()) };
    sleep(Duration::from_millis(retry_after)).await;
    Err(Gone)
}

async fn end(session: Option<Session>) -> Result<(), Gone> {
    match session {
        Some(session) => session.end().await,
        None => Ok(()),
    }
}

/// Waits for the pending session to open.
async fn opened(opening: &mut Option<Opening>) -> Result<Session, Value> {
    match opening {
        Some(opening) => opening.session.as_mut().await,
        None => pending().await,
    }
}
