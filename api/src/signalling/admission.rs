//! Handles `join`: verifies the token, checks the state of the meeting, opens a session on a media worker, and
//! registers it in the directory.

use std::sync::Arc;
use std::time::Duration;

use plenary_directory::claims::Claim;
use plenary_directory::directory::ProposeError;
use plenary_directory::model::{
    Meeting, MeetingId, MeetingStatus, NodeId, ParticipantId, ParticipantStatus, PublishedTrack, Savings, SessionId,
    Source,
};
use plenary_directory::state::{Command, Event, EventKind, Need, Place, Rejection, State};
use plenary_protocol::{ErrorCode, Joined, MeetingInfo, PoolSize, ProtocolError, WaitingFor};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep};
use uuid::Uuid;

use super::placement::{check_placement, has_session, workers_full};
use super::prepared::PreparedSession;
use super::resume::{ResumedSession, resumption};
use super::session::Admission;
use super::wire::{error, field_error, propose_error, published_tracks, rejected};
use crate::app::App;
use crate::archives::IfUnreadable;
use crate::auth::{Grant, Ticket, TokenError};
use crate::balance::queue::Lane;
use crate::client_address::ClientAddress;
use crate::features::participants::audience::{Audience, TOO_MANY_VIEWERS, VIEWER_RETRY_AFTER, Viewer};
use crate::features::participants::refusals;
use crate::features::participants::view::member_of;
use crate::hub::{Interest, RosterView, Subscription};
use crate::input;
use crate::ports::media::{MediaCommand, MediaError, MediaEvent, SessionHandle, SessionRequest};

/// The number of slots in a client's first offer: three for audio and four for video.
const INITIAL_POOL: PoolSize = PoolSize { audio: 3, video: 4 };

/// How long joins are retried while a node that was declared down registers again.
const REGISTRATION_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a node may take, after its process was suspended, to learn that it was declared down.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(1);
const REGISTRATION_RETRY_INTERVAL: Duration = Duration::from_millis(200);

/// The data of an open session.
pub(super) struct OpenedSession {
    pub(super) admission: Admission,
    pub(super) claim: Claim,
    pub(super) events: mpsc::Receiver<MediaEvent>,
    pub(super) subscription: Subscription,
    /// Set in a large meeting or a webinar. The roster in `admission` is empty then.
    pub(super) roster: Option<RosterView>,
    /// Keeps the client counted in the audience. Set only for viewers.
    pub(super) viewer: Option<Viewer>,
    /// The content of the client's token.
    pub(super) grant: Grant,
    /// Set if this session resumes an earlier session and is not in the directory yet.
    pub(super) resumed: Option<ResumedSession>,
}

/// The parameters of a join.
#[derive(Debug)]
pub(super) struct Entry {
    pub(super) grant: Grant,
    /// The session that the client continues, and the tracks that it publishes.
    pub(super) continues: Option<(SessionId, Vec<PublishedTrack>)>,
    /// The client has a ticket for the old session, so the new session can open before the directory confirms it.
    has_ticket: bool,
    /// The client may be redirected to another node even if this node is not full.
    pub(super) redirect: bool,
    /// The client encrypts its media end to end.
    pub(super) e2ee: bool,
    pub(super) roster_limit: Option<u32>,
    /// The media session that the client has connected in advance, and its events.
    pub(super) prepared: Option<(PreparedSession, mpsc::Receiver<MediaEvent>)>,
}

impl From<Grant> for Entry {
    fn from(grant: Grant) -> Self {
        Self {
            grant,
            continues: None,
            has_ticket: false,
            redirect: false,
            e2ee: false,
            roster_limit: None,
            prepared: None,
        }
    }
}

impl Entry {
    pub(super) fn lane(&self, state: &State) -> Lane {
        let resumes = self.has_ticket || self.continues.is_some() && has_session(state, &self.grant);
        match (resumes, self.grant.role.can_moderate()) {
            (true, _) => Lane::Resume,
            (false, true) => Lane::Host,
            (false, false) => Lane::Session(self.grant.meeting),
        }
    }
}

/// The result of a join.
pub(super) enum Decision {
    /// The session is open.
    Opened(Box<OpenedSession>),
    /// The client has to wait first: see [`WaitingClient::still_waits`].
    Waiting(Box<WaitingClient>),
}

/// A client that waits for a host or for the start of the meeting.
#[derive(Debug)]
pub(super) struct WaitingClient {
    pub(super) grant: Grant,
    pub(super) what: WaitingFor,
    /// The id of the waiting entry in the directory. Viewers have no such entry.
    pub(super) id: SessionId,
    pub(super) claim: Claim,
    /// The client encrypts its media end to end.
    e2ee: bool,
    /// The client may be redirected to its meeting's node after the wait.
    redirect: bool,
}

/// The event that the client has to wait for, if any.
fn waits_for(state: &State, grant: &Grant) -> Result<Option<WaitingFor>, ProtocolError> {
    let meeting = state.meeting(grant.meeting).ok_or_else(|| rejected(Rejection::MeetingNotFound))?;
    if meeting.status == MeetingStatus::Ended {
        return Err(rejected(Rejection::MeetingEnded));
    }
    grant.check_person(state, meeting).map_err(rejected)?;
    if grant.audience && grant.is_revoked(state) {
        return Err(error(ErrorCode::InvalidToken, grant.revocation(state)));
    }
    // `OpenSession` refuses those who must join again.
    if !grant.audience
        && place_of(state, grant)?.ok_or_else(|| rejected(Rejection::ParticipantNotFound))? == Place::Waiting
    {
        return Ok(Some(WaitingFor::Host));
    }
    Ok((meeting.status == MeetingStatus::Scheduled || waits_for_live(state, grant)).then_some(WaitingFor::Start))
}

/// To its attendees and viewers, a meeting that is backstage has not started.
fn waits_for_live(state: &State, grant: &Grant) -> bool {
    let own = state.participant(grant.meeting, grant.participant).zip(state.meeting(grant.meeting));
    state.is_backstage(grant.meeting) && own.is_none_or(|(own, meeting)| state.check_live_for(meeting, own).is_err())
}

impl WaitingClient {
    /// The parameters of the join that follows the wait.
    pub(super) fn entry(&self) -> Entry {
        Entry { e2ee: self.e2ee, redirect: self.redirect, ..self.grant.clone().into() }
    }

    /// Whether the client is still waiting for the same reason. Fails if it has joined again from another connection.
    pub(super) fn still_waits(&self, state: &State) -> Result<bool, ProtocolError> {
        let Self { grant, what, id, .. } = self;
        if state.archive(grant.meeting).is_some() {
            // Viewers have no record, so they don't keep a meeting resident. Any change to it restores it first.
            return Ok(grant.audience);
        }
        let record = state.participant(grant.meeting, grant.participant);
        let last = record.and_then(|record| record.wait);
        if last.is_some_and(|last| last.id != *id) || record.is_some_and(|record| record.session.is_some()) {
            return Err(error(ErrorCode::SessionReplaced, "you joined again from another connection"));
        }
        // The directory forgets waiting clients when their node is declared down, so they must be registered again.
        let is_forgotten = last.is_none() && !grant.audience;
        Ok(!is_forgotten && waits_for(state, grant) == Ok(Some(*what)))
    }
}

/// Opens a session for the holder of a room token or ticket, unless they have to wait.
pub(super) async fn admit(app: &App, entry: Entry, address: ClientAddress) -> Result<Decision, ProtocolError> {
    let (meeting, started) = (entry.grant.meeting, Instant::now());
    let decision = app.archives.about(meeting, Need::Nothing, IfUnreadable::Fail, decide(app, entry, address)).await;
    if matches!(decision, Ok(Ok(Decision::Opened(_)))) {
        metrics::histogram!("plenary_join_phase_seconds", "phase" => "admission").record(started.elapsed());
    }
    decision.map_err(|fault| propose_error(&fault))?
}

async fn decide(app: &App, entry: Entry, address: ClientAddress) -> Result<Decision, ProtocolError> {
    let state = find_state(app, &entry).await?;
    check_encryption(&state, &entry)?;
    if entry.has_ticket && !entry.grant.audience && !waits_for_live(&state, &entry.grant) {
        // Others get no media and no roster before the directory has confirmed their session.
        let is_admitted = place_of(&state, &entry.grant)?.is_some_and(|place| place.check_connection().is_ok());
        let entry = Entry { has_ticket: is_admitted, ..entry };
        return open(app, entry, address, &state).await.map(|opened| Decision::Opened(Box::new(opened)));
    }
    let Some(what) = waits_for(&state, &entry.grant)? else {
        return open(app, entry, address, &state).await.map(|opened| Decision::Opened(Box::new(opened)));
    };
    let id = SessionId::from_uuid(Uuid::now_v7());
    let Grant { meeting, participant, audience, .. } = entry.grant;
    let claim = app.claims.claim(meeting, participant, id);
    if !audience && !register_waiting(app, meeting, participant, id).await? {
        let state = app.directory().read_local();
        return open(app, entry, address, &state).await.map(|opened| Decision::Opened(Box::new(opened)));
    }
    let redirect = entry.redirect && app.services.loads.keeps_rooms_together();
    Ok(Decision::Waiting(Box::new(WaitingClient { grant: entry.grant, what, id, claim, redirect, e2ee: entry.e2ee })))
}

/// Keeps clients that would send or expect clear media out of an encrypted meeting.
fn check_encryption(state: &State, entry: &Entry) -> Result<(), ProtocolError> {
    if !state.is_encrypted(entry.grant.meeting) || entry.e2ee && !entry.grant.audience {
        return Ok(());
    }
    // Older clients show this message to people as it is.
    let message = "this meeting is end-to-end encrypted, and this client does not encrypt: open the host's link in a \
        current browser, or use the current client library with the meeting's key or passphrase. Viewers and \
        Socket.IO clients can't join";
    Err(error(ErrorCode::E2eeRequired, message))
}

/// Registers a waiting client in the directory. Returns `false` if the participant was admitted through another
/// connection.
async fn register_waiting(
    app: &App,
    meeting: MeetingId,
    participant: ParticipantId,
    wait: SessionId,
) -> Result<bool, ProtocolError> {
    let command = |node, node_epoch| Command::StartWaiting { meeting, participant, wait, node, node_epoch };
    match propose_registered(app, meeting, command).await {
        Ok(()) => Ok(true),
        Err(ProposeError::Rejected(Rejection::SessionNotCurrent)) => Ok(false),
        Err(fault) => Err(propose_error(&fault)),
    }
}

/// Proposes an idempotent command that contains this node's id and epoch. If the cluster has declared the node down,
/// for example while its process was suspended, this waits until the node has registered again.
async fn propose_registered(
    app: &App,
    meeting: MeetingId,
    command: impl Fn(NodeId, u64) -> Command,
) -> Result<(), ProposeError> {
    let start = Instant::now();
    loop {
        let (node, epoch) = app.media().node();
        let proposed = app.directory().propose(Some(meeting), command(node, epoch)).await;
        let patience = match &proposed {
            Err(ProposeError::Rejected(Rejection::NodeNotCurrent)) => REGISTRATION_TIMEOUT,
            // Keep retrying until the node has had time to learn that it was declared down.
            Err(ProposeError::Unavailable { .. }) => CATCH_UP_TIMEOUT,
            Ok(_) | Err(ProposeError::Rejected(_) | ProposeError::StorageFull { .. }) => Duration::ZERO,
        };
        if start.elapsed() >= patience {
            return proposed.map(drop);
        }
        sleep(REGISTRATION_RETRY_INTERVAL).await;
    }
}

/// Where the holder of a room token or ticket is. `None` if they have not joined, as far as this node knows.
fn place_of(state: &State, grant: &Grant) -> Result<Option<Place>, ProtocolError> {
    let record = state.participant(grant.meeting, grant.participant);
    match record.filter(|record| record.status != ParticipantStatus::Invited).map(|record| state.place_of(record)) {
        Some(Place::Blocked) => Err(rejected(Rejection::ParticipantRemoved)),
        Some(_) if grant.is_revoked(state) => Err(error(ErrorCode::InvalidToken, grant.revocation(state))),
        place => Ok(place),
    }
}

async fn open(app: &App, entry: Entry, address: ClientAddress, state: &State) -> Result<OpenedSession, ProtocolError> {
    let Entry { grant, continues, has_ticket, redirect, e2ee, roster_limit, prepared } = entry;
    let record = running_meeting(state, grant.meeting)?;
    if waits_for_live(state, &grant) {
        return Err(rejected(Rejection::MeetingNotLive));
    }
    // Without a ticket, the directory decides whether there is a session to continue.
    let is_continued = has_ticket || continues.is_some() && !grant.audience;
    if !is_continued {
        // A prepared client has had its chance to go to the meeting's node. A redirect now would delay its join.
        let is_placed = prepared.is_some() && app.services.loads.keeps_rooms_together();
        check_placement(app, &grant, address, redirect && !is_placed).await?;
    }
    let permit = grant.audience.then(|| app.feature::<Audience>().reserve(grant.meeting, address)).transpose();
    let permit = permit.map_err(|_| too_many_viewers())?;
    if grant.audience {
        // A viewer proposes nothing that would restore a dormant meeting, and workers serve only resident ones.
        app.archives.restore_for(grant.meeting, Need::Nothing).await.map_err(|fault| propose_error(&fault))?;
    }
    // Subscribe before opening the session, so that no update is missed.
    let subscription = app.hub.subscribe(grant.meeting, Interest::Session(grant.participant));
    let Grant { meeting, participant, audience, .. } = grant;
    let session = match &continues {
        Some((earlier, _)) if !audience => state.successor_of(meeting, participant, *earlier, Uuid::now_v7()),
        Some(_) | None => SessionId::from_uuid(Uuid::now_v7()),
    };
    let claim = app.claims.claim(meeting, participant, session);
    let room = state.media_room(meeting, participant).unwrap_or(record.room);
    let prepared = prepared.filter(|(prepared, _)| prepared.belongs_to(&grant));
    let is_prepared = prepared.is_some();
    let request = SessionRequest { session, participant, meeting, room, audience, is_prepared: false };
    let (opened, unstarted) = match prepared {
        Some((prepared, events)) => {
            let handle = SessionHandle { worker: prepared.worker, events };
            // Media flows as soon as the session starts, so without a ticket the directory has to accept it first.
            if has_ticket {
                (prepared.start(request).map(|()| handle), None)
            } else {
                // If the session was just evicted, the client joins on a new connection.
                prepared.reserve().map_err(|_| node_full())?;
                (Ok(handle), Some(prepared))
            }
        }
        None => (app.media().open(request), None),
    };
    let handle = opened.map_err(|fault| match fault {
        MediaError::Full | MediaError::Gone => workers_full(app, &grant, address),
    })?;
    let worker = handle.worker;
    let resumed = continues.filter(|_| !audience).map(|(continues, tracks)| ResumedSession {
        meeting,
        participant,
        continues,
        session,
        worker,
        tracks,
    });
    let is_resuming = resumed.is_some() && has_ticket;
    let proposed = if audience || is_resuming {
        Ok(None)
    } else if let Some(resumed) = &resumed {
        resumed.propose(app).await.map(Some)
    } else {
        let command =
            |node, node_epoch| Command::OpenSession { meeting, participant, session, node, node_epoch, worker };
        propose_registered(app, meeting, command).await.map(|()| None)
    };
    let resumed_at = proposed.map_err(|fault| {
        // Close the media session. Ignore errors, since it may have ended already.
        let _ = app.media().command(session, MediaCommand::Close);
        if matches!(fault, ProposeError::Rejected(Rejection::MeetingFull)) {
            refusals::tell_hosts(app, meeting);
        }
        propose_error(&fault)
    })?;
    // The local state is recent enough, because a write returns only after this node has applied it.
    let state = app.directory().read_local();
    if let Err(fault) = running_meeting(&state, grant.meeting) {
        // The meeting ended in the meantime. Fail here, because the subscription started too late to report that.
        let _ = app.media().command(session, MediaCommand::Close);
        return Err(fault);
    }
    if let Some(prepared) = unstarted {
        let room = state.media_room(meeting, participant).unwrap_or(room);
        // If this fails, the session's events end, which closes the connection and the session in the directory.
        let _ = prepared.start(SessionRequest { room, ..request });
    }
    let roster = subscription.roster(&state, participant, roster_limit);
    // The library of Plenary 0.5 decrypts only VP8 and single Opus frames, and its nodes know no alternatives.
    let is_clear = !record.e2ee && !e2ee;
    let savings = Savings {
        alternatives: app.settings.savings.alternatives && is_clear && state.cluster_version() >= 6,
        bundled_audio: app.settings.savings.bundled_audio && is_clear,
    };
    let joined = Joined {
        participant: grant.participant.to_string(),
        session: session.to_string(),
        node: app.media().node().0.number(),
        meeting: MeetingInfo { id: grant.meeting.to_string(), name: record.name.clone(), e2ee: record.e2ee },
        roster: state
            .roster(grant.meeting)
            .take_while(|_| roster.is_none())
            .map(|entry| member_of(&entry, |id| state.is_unverified(grant.meeting, id)))
            .collect(),
        total: None,
        revision: state.revision(),
        ice_servers: app.ice_servers(&grant.participant),
        pool: INITIAL_POOL,
        resume: Some(resumption(app, &grant, session, address)),
        time: Some(app.services.clock.now().to_string()),
        max_video_height: Some(app.settings.max_video_height),
        alternatives: savings.alternatives,
    };
    let admission = Admission {
        meeting: grant.meeting,
        participant: grant.participant,
        session,
        is_viewer: grant.audience,
        audience: state.audience(grant.meeting),
        paused: state.meeting(grant.meeting).is_some_and(|meeting| meeting.status == MeetingStatus::Paused),
        is_host: state.participant(grant.meeting, grant.participant).is_some_and(|me| me.role.can_moderate()),
        is_resuming,
        is_prepared,
        muted: resumed_at.map(|revision| muted_at(&state, revision, participant)).unwrap_or_default(),
        room: state.participant(grant.meeting, grant.participant).and_then(|me| me.room),
        savings,
        joined,
    };
    let viewer = permit.map(|permit| app.feature::<Audience>().add(grant.meeting, grant.participant, permit));
    let resumed = resumed.filter(|_| is_resuming);
    Ok(OpenedSession { admission, claim, events: handle.events, subscription, roster, viewer, grant, resumed })
}

/// The participant's sources that were muted by the log entry at `revision`. These must be looked up, because the
/// client receives only events that follow its join.
fn muted_at(state: &State, revision: u64, who: ParticipantId) -> Vec<Source> {
    let events = state.events_since(revision.saturating_sub(1)).into_iter().flatten();
    let muted = |event: &Event| {
        let EventKind::MuteRequested { participant, source, muted: true, .. } = event.kind else { return None };
        (participant == who).then_some(source)
    };
    events.take_while(|event| event.revision == revision).filter_map(muted).collect()
}

pub(super) fn node_full() -> ProtocolError {
    error(ErrorCode::NodeFull, "this node is full: join through another node, or try again later")
}

pub(super) fn node_stopping() -> ProtocolError {
    error(ErrorCode::NodeFull, "this node is about to be stopped: join through another node")
}

fn too_many_viewers() -> ProtocolError {
    let retry_after_ms = u64::try_from(VIEWER_RETRY_AFTER.as_millis()).ok();
    ProtocolError { retry_after_ms, ..error(ErrorCode::RateLimitExceeded, TOO_MANY_VIEWERS) }
}

/// Verifies the room token or ticket of a `join` request.
pub(super) fn verify(
    app: &App,
    token: &str,
    meeting: &str,
    resume: Option<plenary_protocol::ResumedSession>,
) -> Result<Entry, ProtocolError> {
    let Some(plenary_protocol::ResumedSession { session, tracks }) = resume else {
        return verify_room(app, token, meeting).map(Entry::from);
    };
    let Some(session) = input::id::<SessionId>(&session) else {
        let message = "`resume.session` is not a session id: take it from the old session's `joined` reply";
        return Err(field_error(ErrorCode::InvalidField, "resume.session", "invalid", message));
    };
    let tracks = published_tracks(&tracks, "resume.tracks")?;
    let ticket = app.tokens.verify_ticket(token.trim()).ok().filter(|ticket| ticket.session == session);
    let has_ticket = ticket.is_some();
    let grant = match ticket {
        Some(ticket) => check_meeting(ticket.grant, meeting)?,
        None => verify_room(app, token, meeting)?,
    };
    Ok(Entry { continues: Some((session, tracks)), has_ticket, ..grant.into() })
}

/// Verifies the ticket of a `stand_by` request.
pub(super) fn verify_ticket(app: &App, ticket: &str) -> Result<Ticket, ProtocolError> {
    const FIX: &str = "take it from `joined`, or from the latest `standbys`";
    app.tokens.verify_ticket(ticket.trim()).map_err(|fault| match fault {
        TokenError::Expired => {
            field_error(ErrorCode::TokenExpired, "ticket", "expired", format!("`ticket` has expired: {FIX}"))
        }
        TokenError::Invalid
        | TokenError::NotYetValid { .. }
        | TokenError::Claim { .. }
        | TokenError::KeysUnavailable => {
            let message = format!("`ticket` is not a ticket of this cluster: {FIX}");
            field_error(ErrorCode::InvalidToken, "ticket", "invalid", message)
        }
    })
}

fn verify_room(app: &App, token: &str, meeting: &str) -> Result<Grant, ProtocolError> {
    const FIX: &str = "get a room token with POST /api/meeting/:id/join and send its `access_token`";
    if token.is_empty() {
        let message = format!("`token` is required: {FIX}");
        return Err(field_error(ErrorCode::InvalidToken, "token", "required", message));
    }
    let grant = app.tokens.verify_room(token.trim()).map_err(|fault| match fault {
        TokenError::Expired => {
            let message = format!("`token` has expired: {FIX}");
            field_error(ErrorCode::TokenExpired, "token", "expired", message)
        }
        TokenError::Invalid
        | TokenError::NotYetValid { .. }
        | TokenError::Claim { .. }
        | TokenError::KeysUnavailable => {
            let message = format!("`token` is not a room token of this cluster: {FIX}");
            field_error(ErrorCode::InvalidToken, "token", "invalid", message)
        }
    })?;
    check_meeting(grant, meeting)
}

/// Checks that a token was issued for the meeting that the client names.
fn check_meeting(grant: Grant, meeting: &str) -> Result<Grant, ProtocolError> {
    let Some(meeting) = input::id::<MeetingId>(meeting) else {
        let message = "`meeting` is not a meeting id: send the id of the meeting that the token was issued for";
        return Err(field_error(ErrorCode::MeetingNotFound, "meeting", "invalid", message));
    };
    if meeting != grant.meeting {
        let message = "`token` was issued for another meeting: get a room token for this meeting";
        return Err(field_error(ErrorCode::TokenMeetingMismatch, "token", "mismatch", message));
    }
    Ok(grant)
}

/// Returns the local state if it has the participant. Otherwise does a linearizable read, since another node may have
/// issued the token.
async fn find_state(app: &App, Entry { grant, has_ticket, .. }: &Entry) -> Result<Arc<State>, ProtocolError> {
    let local = app.directory().read_local();
    if running_meeting(&local, grant.meeting).is_ok()
        && !waits_for_live(&local, grant)
        && (grant.audience || *has_ticket || local.participant(grant.meeting, grant.participant).is_some())
    {
        return Ok(local);
    }
    app.directory()
        .read_linearizable()
        .await
        .map_err(|_| error(ErrorCode::NoQuorum, "the cluster has no quorum: try again"))
}

pub(super) fn running_meeting(state: &State, id: MeetingId) -> Result<&Meeting, ProtocolError> {
    let meeting = state.meeting(id).ok_or_else(|| rejected(Rejection::MeetingNotFound))?;
    match meeting.status {
        MeetingStatus::Live | MeetingStatus::Paused => Ok(meeting),
        MeetingStatus::Scheduled => Err(rejected(Rejection::MeetingNotLive)),
        MeetingStatus::Ended => Err(rejected(Rejection::MeetingEnded)),
    }
}
