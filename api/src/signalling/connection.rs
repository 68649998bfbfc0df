//! Runs a [`Session`] over a WebSocket (`upgrade.rs`), or over the channels of an internal client (`internal_client.rs`).
//! The loop passes inputs to the session and carries out its outputs, but makes no decisions.
//!
//! All queues are bounded. A client that reads nothing for five seconds is disconnected.

mod access;
mod end;
mod measure;
mod moving;
mod notes;
mod output;
mod preparing;
mod queueing;
mod real_time_text;
mod rest;
mod waiting;
mod wake;
mod whiteboards;

use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::ws::{Message, close_code};
use axum::http::HeaderMap;
use futures_util::future::{BoxFuture, OptionFuture};
use futures_util::stream::FuturesOrdered;
use futures_util::{Sink, Stream, StreamExt};
use plenary_directory::claims::Claim;
use plenary_directory::model::{MeetingId, ParticipantId, SessionId, Timestamp};
use plenary_protocol::{ErrorCode, MoveReason, ProtocolError, Reply, ServerFrame, StandbyNode, WaitingRoomMessage};
use tokio::sync::{RwLock, mpsc, oneshot, watch};
use tokio::time::{Instant, MissedTickBehavior, interval};
use tokio_util::sync::CancellationToken;

pub(crate) use self::end::close_handshake;
use self::end::{Disconnect, is_too_long, unreadable};
use self::measure::MediaSetup;
use self::notes::ClientNotes;
use self::wake::{
    Wake, deadline, drawn, join_overdue, next_frame, ordered, receive, receive_notice, receive_updates,
    viewer_replaced, weak_connections_changed,
};
use self::whiteboards::ReadyRequest;
use super::admission::{Decision, Entry, OpenedSession, WaitingClient};
use super::pace::Pace;
use super::prepared::PreparedSession;
use super::session::Session;
use crate::app::App;
use crate::auth::{Grant, Ticket, TokenKeys};
use crate::balance::clients::Presence;
use crate::balance::queue::Place;
use crate::client_address::ClientAddress;
use crate::features::participants::audience::Viewer;
use crate::features::whiteboards::OpenWhiteboards;
use crate::http::in_process::InProcess;
use crate::hub::{MeetingUpdate, RosterView, Subscription};
use crate::input::encoding::decode;
use crate::limits::connections::ConnectionPermits;
use crate::ports::media::MediaEvent;
use crate::room_bus::Listener;
use crate::signalling::{ForwardedId, SharedSite};
use crate::weak_connections::WeakInMeeting;

/// The deadline for `join`, counted from connecting or from being asked to move to this node.
const JOIN_TIMEOUT: Duration = Duration::from_secs(10);

/// The interval between WebSocket pings.
const PING_INTERVAL: Duration = Duration::from_secs(15);

/// The interval between new room tokens. It is less than half of a token's lifetime.
const TOKEN_REFRESH_INTERVAL: Duration = Duration::from_mins(4);

/// A client that sends no frame for this long, not even a pong, is disconnected.
const IDLE_TIMEOUT: Duration = Duration::from_secs(40);

/// How long a request to move stays valid. After that, the client may stay: if a move were still necessary, the request
/// would have been repeated by then.
const TIME_TO_MOVE: Duration = Duration::from_secs(20);

/// The result of an operation that involves the directory.
enum Completed {
    /// A join is still waiting for its turn.
    Queued(Place, Box<Entry>),
    Admission(Result<Decision, ProtocolError>),
    /// The directory has accepted or rejected a resumed session.
    Resumed(Result<u64, ProtocolError>),
    Proposed(Result<(), ProtocolError>),
}

impl Completed {
    /// Whether the operation has timed out, so that its command may still be applied.
    fn is_in_doubt(&self) -> bool {
        // A resume is retried, so any error can follow an attempt that timed out.
        matches!(self, Self::Resumed(Err(_)) | Self::Proposed(Err(ProtocolError { code: ErrorCode::NoQuorum, .. })))
    }
}

/// The connection of a client.
pub(crate) struct Connection<Tx, Rx> {
    app: App,
    /// The address of the client.
    address: ClientAddress,
    /// Set if the client may be unable to use the addresses of nodes.
    site: Option<SharedSite>,
    /// Set if another node forwards the connection.
    forwarded: Option<ForwardedId>,
    /// The connection permits; `None` for internal clients.
    permits: Option<ConnectionPermits>,
    /// The in-process REST API client. `None` for clients that never call the REST API.
    rest: Option<InProcess>,
    /// REST API write requests hold this lock while they run.
    changes: Arc<RwLock<()>>,
    /// Slows down clients that send too much.
    pace: Pace,
    session: Session,
    sink: Tx,
    stream: Rx,
    operations: FuturesOrdered<BoxFuture<'static, Completed>>,
    /// An operation has timed out. From then on, the local state can't prove that a command is needless.
    is_in_doubt: bool,
    /// The pending REST API responses, in request order. A response is `None` if the client disconnected. They have
    /// their own queue, so that slow responses don't block `operations`.
    responses: FuturesOrdered<BoxFuture<'static, Option<Reply>>>,
    events: Option<mpsc::Receiver<MediaEvent>>,
    /// Gets the media events instead, if an internal client drives the media session itself.
    pub(super) media_owner: Option<oneshot::Sender<mpsc::Receiver<MediaEvent>>>,
    media_setup: MediaSetup,
    subscription: Option<Subscription>,
    /// The members of a large meeting as JSON, until they are sent in `joined`.
    joined_roster: String,
    /// Notices from the room bus.
    notices: Option<Listener>,
    weak_connections: Option<watch::Receiver<WeakInMeeting>>,
    /// The rate limit state for notices, data messages and real-time text. Each field holds the time when all earlier
    /// messages of its kind would have been sent at the allowed rate.
    notices_paid_at: Instant,
    data_paid_at: Instant,
    text_paid_at: Instant,
    /// When the client began its unfinished line of real-time text.
    line_began_at: Option<Timestamp>,
    /// The number of data messages that the client has broadcast.
    data_sent: u32,
    /// The client's open whiteboards. Absent until it uses one.
    whiteboards: Option<OpenWhiteboards>,
    /// Requests that wait until this node has loaded their whiteboard.
    whiteboard_requests: FuturesOrdered<BoxFuture<'static, ReadyRequest>>,
    notes: ClientNotes,
    /// The session to close when the connection ends.
    opened: Option<(MeetingId, ParticipantId, SessionId)>,
    /// The claim on that session.
    claim: Option<Claim>,
    /// Keeps the client counted in the audience. Set only for viewers, whose sessions are not in the directory.
    viewer: Option<Viewer>,
    /// The deadline for `join`. It does not apply to standby connections.
    join_by: Instant,
    /// Set while the connection stands by for a session on another node.
    stands_by: Option<Ticket>,
    /// Completes when the process of that node ends. A client whose connection is forwarded can't see that itself.
    node_exit: Option<BoxFuture<'static, ()>>,
    /// The meeting that the client has named in `prepare`.
    prepares_for: Option<MeetingId>,
    /// The media session, if the client has sent an offer before `join`. Its events go to `events`.
    prepared: Option<PreparedSession>,
    /// Notifies of changes to the nodes of the cluster.
    node_changes: watch::Receiver<u64>,
    /// Notifies of each step in a replacement of the cluster's keys.
    key_changes: watch::Receiver<TokenKeys>,
    /// The standby nodes that the client was last told about.
    standbys: Vec<StandbyNode>,
    /// Cancelled once the session is registered in the directory.
    is_registered: CancellationToken,
    /// The deadline for the client to close a session that it has continued elsewhere.
    superseded_until: Option<Instant>,
    /// Set while the client has a session or waits for one, which means that it has to move before the node stops.
    presence: Option<Presence>,
    /// When the client was last asked to move to another node. `None` if it does not have to move.
    asked_to_move_at: Option<Instant>,
    /// The client had too little time to move, or this node had no capacity for it. It is expected to reconnect here or
    /// on another node.
    is_sent_away: bool,
    /// Set while the client has to wait.
    waiting: Option<WaitingClient>,
    /// The last waiting room message that was sent to the client.
    read_message: Option<WaitingRoomMessage>,
    /// The content of the client's room token, and when it was issued.
    granted: Option<(Grant, Instant)>,
    /// When the client got its TURN credentials.
    turn_credentials_at: Timestamp,
    /// Whether the owner of the session had access to the meeting at the last check.
    is_member: bool,
    /// [`Grant::revisions`] when the person was last checked.
    checked_revisions: Option<[Option<u64>; 3]>,
    /// Cancelled when the client disconnects. It ends operations that only serve the client.
    disconnected: CancellationToken,
    last_received: Instant,
}

impl<Tx, Rx> Connection<Tx, Rx>
where
    Tx: Sink<Message, Error = axum::Error> + Unpin,
    Rx: Stream<Item = Result<Message, axum::Error>> + Unpin,
{
    pub(crate) fn new(
        app: App,
        address: ClientAddress,
        permits: Option<ConnectionPermits>,
        rest: Option<InProcess>,
        sink: Tx,
        stream: Rx,
    ) -> Self {
        Self {
            turn_credentials_at: app.services.clock.now(),
            node_changes: app.hub.node_changes(),
            key_changes: app.tokens.key_changes(),
            media_setup: MediaSetup::new(app.media_failures.clone(), address),
            app,
            address,
            site: None,
            forwarded: None,
            permits,
            rest,
            changes: Arc::default(),
            pace: Pace::new(now()),
            session: Session::default(),
            sink,
            stream,
            operations: FuturesOrdered::new(),
            is_in_doubt: false,
            responses: FuturesOrdered::new(),
            events: None,
            media_owner: None,
            subscription: None,
            joined_roster: String::new(),
            notices: None,
            weak_connections: None,
            notices_paid_at: now(),
            data_paid_at: now(),
            text_paid_at: now(),
            line_began_at: None,
            data_sent: 0,
            whiteboards: None,
            whiteboard_requests: FuturesOrdered::new(),
            notes: ClientNotes::Closed,
            opened: None,
            claim: None,
            viewer: None,
            join_by: now() + JOIN_TIMEOUT,
            stands_by: None,
            node_exit: None,
            prepares_for: None,
            prepared: None,
            standbys: Vec::new(),
            is_registered: CancellationToken::new(),
            superseded_until: None,
            presence: None,
            asked_to_move_at: None,
            is_sent_away: false,
            waiting: None,
            read_message: None,
            granted: None,
            is_member: false,
            checked_revisions: None,
            disconnected: CancellationToken::new(),
            last_received: now(),
        }
    }

    /// Records how the client has reached this node.
    pub(crate) fn through(self, site: Option<SharedSite>, forwarded: Option<ForwardedId>) -> Self {
        Self { site, forwarded, ..self }
    }

    pub(crate) async fn run(mut self) {
        let mut ping = interval(PING_INTERVAL);
        ping.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let shutdown = self.app.shutdown.clone();
        let mut stopping = false;
        let end = loop {
            let wake = tokio::select! {
                () = shutdown.cancelled(), if !stopping => Wake::Shutdown,
                Some(completed) = self.operations.next() => Wake::Completed(completed),
                Some(response) = self.responses.next() => Wake::Response(response),
                event = receive(&mut self.events), if self.events.is_some() => Wake::Media(event),
                updates = receive_updates(&mut self.subscription), if self.subscription.is_some() => {
                    Wake::Updates(updates)
                }
                notice = receive_notice(&mut self.notices), if self.notices.is_some() => Wake::Notice(notice),
                () = weak_connections_changed(&mut self.weak_connections) => Wake::WeakConnections,
                () = drawn(&self.whiteboards), if self.whiteboards.is_some() => Wake::Drawn,
                Some(ready) = self.whiteboard_requests.next() => Wake::Whiteboard(ready),
                wake = self.notes.next() => Wake::Notes(wake),
                frame = next_frame(self.pace.resumes_at(now()), &mut self.stream), if self.session.wants_input() => {
                    Wake::Frame(frame)
                }
                _ = ping.tick() => Wake::Ping,
                order = ordered(&mut self.presence), if self.presence.is_some() => Wake::Ordered(order),
                () = join_overdue(&self.session, self.join_by) => Wake::JoinDeadline,
                Ok(()) = self.node_changes.changed() => Wake::NodesChanged,
                Some(()) = OptionFuture::from(self.node_exit.as_mut()) => Wake::NodeExited,
                Ok(()) = self.key_changes.changed() => Wake::KeysChanged,
                () = deadline(self.superseded_until), if self.superseded_until.is_some() => Wake::SupersededDeadline,
                () = viewer_replaced(&self.viewer), if self.viewer.is_some() => Wake::ViewerReplaced,
            };
            stopping |= matches!(wake, Wake::Shutdown);
            // Boxed, here and below, so that an idle connection's task does not reserve the memory of these futures.
            if let ControlFlow::Break(end) = Box::pin(self.handle(wake)).await {
                break end;
            }
        };
        Box::pin(self.finish(end)).await;
    }

    async fn handle(&mut self, wake: Wake) -> ControlFlow<Disconnect> {
        match wake {
            Wake::Frame(Some(Ok(message))) => self.frame(message)?,
            Wake::Frame(Some(Err(fault))) if is_too_long(&fault) => self.session.handle_oversized(),
            Wake::Frame(Some(Err(fault))) => match unreadable(&fault) {
                Some((status, message)) => self.session.handle_unreadable(status, message),
                None => return ControlFlow::Break(Disconnect::LOST),
            },
            Wake::Frame(None) => return ControlFlow::Break(Disconnect::BY_CLIENT),
            Wake::Completed(completed) => self.completed(completed),
            Wake::Response(Some(response)) => self.session.handle_response(response),
            Wake::Response(None) => {}
            Wake::Media(Some(event)) => {
                self.media_setup.observe_event(&event, now());
                self.session.handle_media(event);
            }
            Wake::Media(None) => {
                self.events = None;
                self.session.handle_media_gone();
            }
            Wake::Updates(updates) => {
                self.check_person();
                let (room, was_restricted) = (self.session.room(), self.session.is_restricted());
                self.updates(&updates);
                // A restricted client learns only of the connections on stage, which may have changed.
                if self.session.room() != room || was_restricted || self.session.is_restricted() {
                    self.tell_weak_connections();
                }
                self.notices.iter_mut().for_each(|notices| notices.enter(self.session.room()));
            }
            Wake::Notice(notice) => notice.iter().for_each(|notice| self.session.handle_notice(notice)),
            Wake::WeakConnections => self.tell_weak_connections(),
            Wake::Drawn => self.drawn(),
            Wake::Whiteboard(ready) => self.use_whiteboard(ready),
            Wake::Notes(wake) => self.notes_woke(wake),
            Wake::Ping => self.ping().await?,
            Wake::Ordered(order) => self.follow(order),
            Wake::NodesChanged => {
                self.check_standby();
                self.refresh_standbys();
            }
            Wake::NodeExited => self.call_client(MoveReason::NodeDown),
            Wake::KeysChanged => self.handle_new_keys(),
            Wake::SupersededDeadline => self.session.handle_continued(),
            Wake::JoinDeadline => self.session.handle_join_deadline(),
            Wake::Shutdown => self.session.handle_shutdown(),
            Wake::ViewerReplaced => self.session.handle_replaced(),
        }
        self.refresh_turn_credentials();
        self.carry_out().await
    }

    fn frame(&mut self, message: Message) -> ControlFlow<Disconnect> {
        self.last_received = now();
        let length = match &message {
            Message::Text(text) => text.len(),
            Message::Binary(bytes) | Message::Ping(bytes) | Message::Pong(bytes) => bytes.len(),
            Message::Close(_) => 0,
        };
        self.pace.count(1, length, self.last_received);
        match message {
            Message::Text(text) => self.session.handle_text(&text),
            Message::Binary(bytes) => {
                // Some libraries send encoded text as a binary frame.
                match decode(&bytes, &HeaderMap::new()) {
                    Ok(text) if text.trim_start().starts_with('{') => self.session.handle_text(&text),
                    Ok(_) | Err(_) => self.session.handle_binary(),
                }
            }
            Message::Ping(_) | Message::Pong(_) => {}
            // Browsers send this code for a reload as well as for a closed tab.
            Message::Close(Some(frame)) if self.session.rejoins && frame.code == close_code::AWAY => {
                return ControlFlow::Break(Disconnect::LOST);
            }
            Message::Close(_) => return ControlFlow::Break(Disconnect::BY_CLIENT),
        }
        ControlFlow::Continue(())
    }

    fn completed(&mut self, completed: Completed) {
        self.is_in_doubt |= completed.is_in_doubt();
        match completed {
            Completed::Queued(place, entry) => self.still_queued(place, *entry),
            Completed::Admission(Ok(Decision::Waiting(waiting))) => {
                self.granted = Some((waiting.grant.clone(), now()));
                self.stands_by = None;
                self.wait(*waiting);
                self.register_presence();
            }
            Completed::Admission(Ok(Decision::Opened(opened))) => {
                let OpenedSession { mut admission, claim, events, subscription, viewer, grant, resumed, roster } =
                    *opened;
                if let Some(mut roster) = roster {
                    (self.joined_roster, admission.joined.total) = roster.open(self.session.roster_limit);
                    self.session.roster = Some(roster);
                }
                (self.waiting, self.stands_by, self.is_sent_away) = (None, None, false);
                self.register_session(&mut admission);
                (self.viewer, self.claim) = (viewer, Some(claim));
                self.opened = Some((admission.meeting, admission.participant, admission.session));
                self.events = match self.media_owner.take() {
                    Some(owner) => owner.send(events).err(),
                    None => Some(events),
                };
                self.subscription = Some(subscription);
                let bus = &self.app.services.room_bus;
                self.notices = Some(bus.listen(admission.meeting, admission.participant, admission.room));
                self.weak_connections = Some(self.app.services.weak_connections.watch(admission.meeting));
                self.turn_credentials_at = self.app.services.clock.now();
                match resumed {
                    Some(resumed) => {
                        let registered = resumed.register(self.app.clone(), self.disconnected.clone());
                        self.operations.push_back(Box::pin(async { Completed::Resumed(registered.await) }));
                    }
                    None => self.is_registered.cancel(),
                }
                self.session.handle_admission(Ok(admission));
                self.refresh_token(grant);
                self.check_person();
            }
            Completed::Admission(Err(mut fault)) => {
                fault.to = fault.to.map(|to| self.reachable(to));
                // Keep the client's place: a host may already have admitted it, and it must not have to wait again.
                self.is_sent_away |= self.waiting.is_some() && fault.code == ErrorCode::NodeFull;
                self.granted = None;
                self.session.handle_admission(Err(fault));
            }
            Completed::Resumed(outcome) => {
                self.is_registered.cancel();
                self.session.handle_resumed(outcome, &self.app.directory().read_local());
            }
            Completed::Proposed(outcome) => self.session.handle_proposed(outcome),
        }
    }

    fn updates(&mut self, updates: &[MeetingUpdate]) {
        if self.waits() {
            return self.check_waiting_room();
        }
        if self.stands_by.is_some() {
            return self.check_standby();
        }
        // A client that was not admitted must not see the roster.
        let Some((meeting, me, _)) = self.opened else { return };
        let missed = updates.iter().any(|update| matches!(update, MeetingUpdate::Reset));
        if missed {
            let state = self.app.directory().read_local();
            self.session.roster = self.subscription.as_ref().and_then(|updates| updates.roster(&state, me, None));
            self.review_pages();
            return self.session.handle_reset(&state);
        }
        for update in updates {
            if let MeetingUpdate::Events(_, Some(roster)) = update {
                self.session.roster.get_or_insert_with(|| RosterView::new(Arc::clone(roster), me)).advance(roster);
            }
        }
        let events = updates.iter().flat_map(|update| match update {
            MeetingUpdate::Events(events, _) => events.iter(),
            MeetingUpdate::Reset => [].iter(),
        });
        let events = events.map(Arc::as_ref);
        self.session.handle_events(events.filter(|one| access::may_receive(&self.app, meeting, me, &one.event.kind)));
    }

    fn tell_weak_connections(&mut self) {
        if let Some(weak) = &self.weak_connections {
            self.session.handle_weak_connections(&weak.borrow());
        }
    }

    async fn ping(&mut self) -> ControlFlow<Disconnect> {
        if self.waits() && self.still_waits() {
            // Repeat the status, because clients reconnect if they receive nothing for a long time.
            self.tell_waiting();
        }
        if self.granted.as_ref().is_some_and(|(_, since)| since.elapsed() > TOKEN_REFRESH_INTERVAL) {
            self.refresh_token_and_ticket();
        }
        self.refresh_shared_standbys();
        if self.asked_to_move_at.take_if(|at| at.elapsed() > TIME_TO_MOVE).is_some() {
            self.session.handle_stay();
        }
        if self.prepared.as_ref().is_some_and(|prepared| prepared.has_expired(now())) {
            self.session.handle_expiry();
        }
        // Check periodically, because removing a person who has no participant record emits no event.
        self.checked_revisions = None;
        self.check_person();
        if now().duration_since(self.last_received) > IDLE_TIMEOUT {
            self.session.handle_silence();
        }
        self.send(Message::Ping(axum::body::Bytes::new())).await
    }
}

pub(crate) fn text(frame: &ServerFrame) -> Message {
    Message::Text(serde_json::to_string(frame).expect("frames are plain data").into())
}

/// The only place where signalling reads the clock. The session state machine has none.
fn now() -> Instant {
    Instant::now()
}
