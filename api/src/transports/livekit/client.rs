//! Serves one LiveKit client.
//!
//! An [`InternalClient`] holds its place in the meeting, so admission, removal and draining work as for Plenary's own
//! clients. Its notifications only say what to read again from the directory. The media session is driven from here.

mod chat;
mod data;
mod moving;
mod negotiation;
mod publications;
mod requests;
mod roster;
mod rpc;
mod sdk;
mod selection;
mod subscriptions;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use livekit_protocol::leave_request::Action;
use livekit_protocol::signal_response::Message as Response;
use livekit_protocol::{
    AddTrackRequest, DisconnectReason, IceServer, JoinResponse, LeaveRequest, ReconnectResponse, SessionDescription,
    SignalRequest, SignalResponse,
};
use plenary_directory::model::{ControlRequest, LiveKitClient, MeetingId, ParticipantId, SessionId};
use plenary_directory::state::{ClientChange, Command, LiveKitCommand};
use plenary_protocol::{ClientInfo, Close, ErrorCode, Joined, ProtocolError, Push, Reply, Request, ServerFrame};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, sleep_until};

pub(super) use self::data::fuzz_packet;
pub(super) use self::requests::{CONSENT, STREAMING_CONSENT, consent_in, update};
pub(super) use self::sdk::Sdk;
use super::access::Access;
use super::resume::{self, Registration, Resumable};
use super::socket::{Closed, Socket};
use super::view;
use crate::app::App;
use crate::http::in_process::InProcess;
use crate::http::problem::Problem;
use crate::limits::connections::ConnectionPermits;
use crate::ports::media::{MediaCommand, MediaEvent};
use crate::signalling::InternalClient;

/// How often clients send a ping, and after how long without a response they reconnect, in seconds.
const PING_INTERVAL: i32 = 5;
const PING_TIMEOUT: i32 = 15;

/// How long a session survives without its WebSocket or without packets. The SDKs count on LiveKit's value.
const OUTAGE: Duration = Duration::from_secs(15);

/// How long a session survives without its WebSocket if its media has never connected, so that there is no call to save.
const UNCONNECTED_OUTAGE: Duration = Duration::from_secs(2);

/// The SDKs give up after a few seconds in the waiting room. Their participant stays there for this long, so that a
/// host can admit them before the next attempt.
const WAITING_TIME: Duration = Duration::from_mins(1);

/// A client that has joined its meeting, but has no session yet.
#[derive(Debug)]
pub(super) struct Entry {
    pub(super) access: Access,
    pub(super) meeting: MeetingId,
    pub(super) participant: ParticipantId,
    pub(super) client: Arc<LiveKitClient>,
    pub(super) has_one_connection: bool,
    pub(super) auto_subscribe: bool,
    /// The tracks to publish and the offer that came with the join request.
    pub(super) tracks: Vec<AddTrackRequest>,
    pub(super) offer: Option<SessionDescription>,
    pub(super) sdk: Sdk,
}

/// Why a connection ends, and what the client should do next.
#[derive(Debug, Clone, Copy)]
pub(super) struct End {
    action: Action,
    reason: DisconnectReason,
}

impl End {
    const LOST: Self = Self::reconnect(DisconnectReason::SignalClose);
    const MEDIA_FAILED: Self = Self::reconnect(DisconnectReason::MediaFailure);

    const fn reconnect(reason: DisconnectReason) -> Self {
        Self { action: Action::Reconnect, reason }
    }

    const fn disconnect(reason: DisconnectReason) -> Self {
        Self { action: Action::Disconnect, reason }
    }

    fn of_close(close: &Close) -> Self {
        match close.code.as_str() {
            "meeting_ended" => Self::disconnect(DisconnectReason::RoomDeleted),
            "session_replaced" => Self::disconnect(DisconnectReason::DuplicateIdentity),
            "removed" => Self::disconnect(DisconnectReason::ParticipantRemoved),
            _ if close.rejoin => Self::reconnect(DisconnectReason::ServerShutdown),
            _ => Self::disconnect(DisconnectReason::JoinFailure),
        }
    }

    fn of_refusal(fault: &ProtocolError) -> Self {
        let may_pass = matches!(fault.code, ErrorCode::NodeFull | ErrorCode::NoQuorum);
        let action = if may_pass { Action::Reconnect } else { Action::Disconnect };
        Self { action, reason: DisconnectReason::JoinFailure }
    }

    /// Tells a client that can't resume to join again, or why it must not.
    pub(super) async fn refuse_resume(mut socket: Socket, reason: Option<DisconnectReason>) {
        let Some(reason) = reason else { return Self::reconnect(DisconnectReason::StateMismatch).tell(socket).await };
        // The browser SDK joins again after any `Leave` that is the first message.
        if socket.send(&SignalResponse { message: Some(Response::Reconnect(Default::default())) }).await.is_ok() {
            Self::disconnect(reason).tell(socket).await;
        }
    }

    async fn tell(self, mut socket: Socket) {
        let (action, reason, can_reconnect) =
            (self.action.into(), self.reason.into(), self.action == Action::Reconnect);
        let leave = Response::Leave(LeaveRequest { action, reason, can_reconnect, regions: None });
        if socket.send(&SignalResponse { message: Some(leave) }).await.is_ok() {
            socket.close().await;
        }
    }
}

struct Client {
    app: App,
    entry: Entry,
    session: SessionId,
    socket: Socket,
    /// Set while the socket is closed: when the session ends unless the client has resumed it.
    resume_by: Option<Instant>,
    /// Whether a PeerConnection has ever connected.
    has_connected: bool,
    ice_servers: Vec<IceServer>,
    signalling: InternalClient,
    calls: rpc::Calls,
    /// The messages to send once the current input is handled.
    outbox: Vec<Response>,
    roster: roster::Roster,
    publications: Vec<publications::Publication>,
    /// The requests to publish that wait for an older track to end, and until when.
    deferred: VecDeque<(AddTrackRequest, Instant)>,
    subscriptions: subscriptions::Subscriptions,
    negotiation: negotiation::Negotiation,
    packets: data::Queue,
    /// The highest sequence number of the client's reliable packets.
    last_sequence: u32,
    /// The chat messages that the client is still sending, by the id of their stream.
    chat_streams: BTreeMap<String, chat::ChatStream>,
}

pub(super) async fn run(
    app: App,
    mut socket: Socket,
    entry: Entry,
    token: String,
    permits: ConnectionPermits,
    rest: InProcess,
    resumable: Resumable,
) {
    let (mut signalling, events) = InternalClient::connect_without_media(&app, entry.access.address, permits, rest);
    let (meeting, client) =
        (entry.meeting.to_string(), ClientInfo { name: "livekit".to_owned(), version: String::new() });
    signalling
        .send(Request::Join {
            token,
            meeting,
            client,
            resume: None,
            redirect: false,
            e2ee: false,
            queue: false,
            rejoins: false,
            roster_limit: None,
        })
        .await;
    let mut early = Vec::new();
    let admitted = tokio::select! {
        admitted = admission(&mut signalling, &mut early) => Some(admitted),
        _ = socket.receive::<SignalRequest>() => None,
    };
    let joined = match admitted {
        Some(Ok(joined)) => joined,
        Some(Err(end)) => return end.tell(socket).await,
        None => {
            drop(socket);
            tokio::select! {
                _ = admission(&mut signalling, &mut early) => signalling.lose().await,
                () = sleep(WAITING_TIME) => signalling.leave().await,
            }
            return;
        }
    };
    let (Ok(events), Ok(session)) = (events.await, joined.session.parse()) else {
        return End::MEDIA_FAILED.tell(socket).await;
    };
    let mut client = Client {
        app,
        entry,
        session,
        socket,
        resume_by: None,
        has_connected: false,
        ice_servers: Vec::new(),
        signalling,
        calls: rpc::Calls::default(),
        outbox: Vec::new(),
        roster: roster::Roster::default(),
        publications: Vec::new(),
        deferred: VecDeque::new(),
        subscriptions: subscriptions::Subscriptions::default(),
        negotiation: negotiation::Negotiation::default(),
        packets: data::Queue::default(),
        last_sequence: 0,
        chat_streams: BTreeMap::new(),
    };
    let Err(mut end) = client.serve(*joined, early, events, resumable.register(session)).await;
    let Client { app, entry, socket, signalling, negotiation, roster, .. } = client;
    drop(negotiation);
    // The media session of a removed client can end before the notification arrives that says why.
    if end.action == Action::Reconnect {
        end = resume::reason_to_stay_out(&app, &entry.access, &roster.own.sid).await.map_or(end, End::disconnect);
    }
    if end.action == Action::Reconnect {
        tokio::join!(signalling.lose(), end.tell(socket));
    } else {
        tokio::join!(signalling.leave(), end.tell(socket));
    }
}

/// Waits for the reply to `join`, and collects the notifications that precede it.
#[expect(clippy::wildcard_enum_match_arm, reason = "all other notifications are handled later")]
async fn admission(signalling: &mut InternalClient, early: &mut Vec<Push>) -> Result<Box<Joined>, End> {
    loop {
        match signalling.next_frame().await.ok_or(End::LOST)? {
            ServerFrame::Reply(frame) => match frame.reply {
                Reply::Joined(joined) => return Ok(joined),
                Reply::Error(fault) => return Err(End::of_refusal(&fault)),
                Reply::Ok | Reply::Prepared { .. } | Reply::StandingBy { .. } => {}
                Reply::Answer { .. } | Reply::Response { .. } => {}
            },
            ServerFrame::Push(frame) => match frame.push {
                Push::Closed(close) => return Err(End::of_close(&close)),
                Push::Move { .. } => return Err(End::reconnect(DisconnectReason::Migration)),
                Push::Waiting(_) => {}
                push => early.push(push),
            },
        }
    }
}

impl Client {
    async fn serve(
        &mut self,
        joined: Joined,
        early: Vec<Push>,
        mut events: mpsc::Receiver<MediaEvent>,
        mut registration: Registration,
    ) -> Result<std::convert::Infallible, End> {
        let mut notices = self.app.services.room_bus.listen(self.entry.meeting, self.entry.participant, None);
        self.join(joined).await?;
        for push in early {
            self.handle_push(push).await?;
        }
        loop {
            self.add_tracks().await;
            self.send_packets()?;
            self.update_subscriptions()?;
            self.flush().await;
            let due = self.packets.next_at().into_iter().chain(self.deferred.front().map(|(_, until)| *until)).min();
            tokio::select! {
                request = self.socket.receive::<SignalRequest>(), if self.resume_by.is_none() => match request {
                    Ok(SignalRequest { message: Some(request) }) => self.handle_request(request).await?,
                    Ok(SignalRequest { message: None }) => {}
                    // The session must not resume without the message, which may have restricted who subscribes.
                    Err(Closed) if self.socket.has_refused => return Err(End::reconnect(DisconnectReason::StateMismatch)),
                    Err(Closed) => self.wait_for_resume(),
                },
                () = sleep_until(self.resume_by.unwrap_or_else(Instant::now)), if self.resume_by.is_some() => {
                    return Err(End::LOST);
                }
                Some(socket) = registration.sockets.recv() => self.resume(socket).await?,
                frame = self.signalling.next_frame() => {
                    if let ServerFrame::Push(frame) = frame.ok_or(End::LOST)? {
                        self.handle_push(frame.push).await?;
                    }
                }
                event = events.recv() => self.handle_media(event.ok_or(End::MEDIA_FAILED)?).await?,
                event = self.negotiation.next_event() => self.handle_second(event.ok_or(End::MEDIA_FAILED)?).await?,
                Some(notice) = notices.notices.recv() => self.handle_notice(&notice.content).await?,
                () = sleep_until(due.unwrap_or_else(Instant::now)), if due.is_some() => {}
            }
        }
    }

    async fn join(&mut self, joined: Joined) -> Result<(), End> {
        self.configure(self.session)?;
        if self.app.directory().read_local().cluster_version() >= 4 {
            Arc::make_mut(&mut self.entry.client).protocol = self.entry.sdk.protocol;
        }
        let introduced = self.change(ClientChange::Introduce(Arc::clone(&self.entry.client))).await;
        introduced.map_err(|_| End::reconnect(DisconnectReason::JoinFailure))?;
        let (room, participant, other_participants) = self.read_roster()?;
        let ice_servers = joined.ice_servers.into_iter().map(|server| IceServer {
            urls: server.urls,
            username: server.username.unwrap_or_default(),
            credential: server.credential.unwrap_or_default(),
        });
        self.ice_servers = ice_servers.collect();
        let server = view::server();
        // The client's own offer opens the first connection in both modes, and that one carries the data channels.
        self.outbox.push(Response::Join(JoinResponse {
            room: Some(room),
            participant: Some(participant),
            other_participants,
            ice_servers: self.ice_servers.clone(),
            server_version: server.version.clone(),
            server_info: Some(server),
            ping_interval: PING_INTERVAL,
            ping_timeout: PING_TIMEOUT,
            // Without it, the native SDKs let negotiations overlap, and some of their versions then hang.
            fast_publish: true,
            ..JoinResponse::default()
        }));
        self.tell_quality_of_all();
        // These tracks replace no others, so they don't wait.
        self.deferred.extend(self.entry.tracks.drain(..).map(|request| (request, Instant::now())));
        self.add_tracks().await;
        match self.entry.offer.take() {
            Some(offer) => self.handle_offer(offer).await,
            None => Ok(()),
        }
    }

    fn wait_for_resume(&mut self) {
        self.resume_by = Some(Instant::now() + if self.has_connected { OUTAGE } else { UNCONNECTED_OUTAGE });
    }

    /// Continues on a new socket. The last messages on the old one may have been lost, so the state is sent again.
    async fn resume(&mut self, mut socket: Socket) -> Result<(), End> {
        // Reconnecting must not reset the rate limit.
        std::mem::swap(&mut socket.pace, &mut self.socket.pace);
        (self.socket, self.resume_by) = (socket, None);
        if !self.resume_negotiation() {
            return Err(End::reconnect(DisconnectReason::StateMismatch));
        }
        let response = ReconnectResponse {
            ice_servers: self.ice_servers.clone(),
            server_info: Some(view::server()),
            last_message_seq: self.last_sequence,
            client_configuration: None,
        };
        self.outbox.insert(0, Response::Reconnect(response));
        self.repeat_publications();
        self.repeat_roster();
        self.renew_token();
        self.refresh(None).await;
        Ok(())
    }

    /// Sends the messages. While the socket is closed, they wait for the next one.
    async fn flush(&mut self) {
        let mut messages = std::mem::take(&mut self.outbox).into_iter();
        while let Some(message) = self.resume_by.is_none().then(|| messages.next()).flatten() {
            if self.socket.send(&SignalResponse { message: Some(message) }).await.is_err() {
                self.wait_for_resume();
            }
        }
        self.outbox = messages.collect();
    }

    fn configure(&self, session: SessionId) -> Result<(), End> {
        self.command(session, MediaCommand::Control(ControlRequest::Configure(self.entry.sdk.session_options())))
    }

    fn command(&self, session: SessionId, command: MediaCommand) -> Result<(), End> {
        self.app.media().command(session, command).map_err(|_| End::MEDIA_FAILED)
    }

    /// Changes the client's record in the directory.
    async fn change(&mut self, change: ClientChange) -> Result<(), Problem> {
        self.socket.pace.charge(crate::signalling::COST_OF_CHANGE, Instant::now());
        let (Entry { meeting, participant, .. }, session) = (&self.entry, self.session);
        let command = LiveKitCommand::ChangeClient { meeting: *meeting, participant: *participant, session, change };
        self.app.directory().propose(Some(*meeting), Command::LiveKit(command)).await?;
        Ok(())
    }
}
