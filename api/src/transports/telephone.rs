//! The way into a meeting for people who join by telephone. The node speaks to their network, and acts as their client.
//!
//! ```text
//! code ── Callers::join ──► Seat ── Callers::connect, on any node ──► Line
//! ```
//!
//! A caller is a guest. Their [`Line`] is an ordinary signalling connection, so every rule for guests holds for them.

use futures_util::future::OptionFuture;
use plenary_directory::directory::{ProposeError, ReadError};
use plenary_directory::model::{
    Departure, Device, Meeting, MeetingId, MeetingStatus, Participant, ParticipantId, ParticipantStatus, Role,
};
use plenary_directory::state::{Command, FeatureRejection, Place, Rejection, State};
use plenary_protocol::{ClientInfo, Request, RequestFrame, ResumedSession, ServerFrame, SourceName, TrackInfo};
use uuid::Uuid;

use crate::app::App;
use crate::auth::audit::{Actor, AuditContext};
use crate::auth::{Grant, TelephoneCode};
use crate::balance::load::Placement;
use crate::client_address::ClientAddress;
use crate::features::participants::refusals;
use crate::http::in_process::InProcess;
pub use crate::settings::TelephoneNumber;
use crate::signalling::InternalClient;

/// A caller's [`Device::platform`], which hosts see.
const PLATFORM: &str = "telephone";

/// Lets callers into meetings.
#[derive(Debug, Clone)]
pub struct Callers {
    app: App,
    rest: InProcess,
}

/// A caller's place in a meeting. It is all that a node needs to act for them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Seat {
    pub meeting: MeetingId,
    pub participant: ParticipantId,
}

/// Why a caller does not get in.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// Also if the code was replaced, or its meeting has ended or has `telephone_enabled` off.
    #[error("no meeting has this code")]
    UnknownCode,
    #[error("the meeting is end-to-end encrypted")]
    Encrypted,
    #[error("the meeting is locked")]
    Locked,
    #[error("the meeting is full")]
    Full,
    #[error("the meeting has ended")]
    Ended,
    /// The meeting's settings or its tenant's policy refuse this guest.
    #[error("the meeting is not open to callers")]
    NotOpen,
    #[error("a host has removed the caller")]
    Removed,
    /// Another attempt may succeed.
    #[error("the cluster can't take the caller now")]
    Unavailable,
}

/// A caller's signalling connection. If it is dropped, they keep their place, since another node may continue the call.
#[derive(Debug)]
pub struct Line {
    /// `None` only while the line is being closed.
    client: Option<InternalClient>,
    is_resumed: bool,
}

impl Callers {
    pub(crate) const fn new(app: App, rest: InProcess) -> Self {
        Self { app, rest }
    }

    /// Adds a new guest to the meeting with this code. Wrong codes are not limited here. `number` is the same for all
    /// calls from one telephone, and `None` if it is withheld.
    ///
    /// # Errors
    /// Why the caller does not get in.
    pub async fn join(&self, code: &str, name: String, number: Option<&str>) -> Result<Seat, Refusal> {
        let (app, code) = (&self.app, TelephoneCode::parse(code).ok_or(Refusal::UnknownCode)?);
        // The code may just have been made or replaced on another node.
        app.directory().read_linearizable().await?;
        let (id, state) = app.codes.find_for_caller(code).ok_or(Refusal::UnknownCode)?;
        let meeting = state.listed_meeting(id).ok_or(Refusal::UnknownCode)?;
        let seat = Seat { meeting: id, participant: ParticipantId::from_uuid(Uuid::now_v7()) };
        let device = Device {
            platform: PLATFORM.to_owned(),
            // Callers count as one network, which bounds the records that they leave behind.
            network: Some(app.pseudonyms.of_address_in(id, ClientAddress::default())),
            is_telephone: true,
            number: number.filter(|_| state.cluster_version() >= 7).map(|one| app.pseudonyms.of_number_in(id, one)),
            ..Device::default()
        };
        let command = Command::JoinMeeting {
            meeting: id,
            participant: seat.participant,
            user: None,
            email: None,
            name: name.clone(),
            role: Role::Attendee,
            device,
            waits: false,
        };
        self.enter(&state, &meeting, seat, name, command).await?;
        Ok(seat)
    }

    /// Opens a connection on this node, and sends its `join` as request 1. If the caller has a session, or has lost one,
    /// the join resumes it with a microphone that is `muted` or not.
    ///
    /// # Errors
    /// Why the caller can't come back. The reply to the join can be an error too.
    pub async fn connect(&self, seat: Seat, muted: bool) -> Result<Line, Refusal> {
        let app = &self.app;
        let mut state = app.directory().read_linearizable().await?;
        let (meeting, record) = find(&state, seat)?;
        if record.status == ParticipantStatus::Left {
            let Participant { name, device, .. } = record.clone();
            let Seat { meeting: id, participant } = seat;
            let command = Command::RejoinAsGuest { meeting: id, participant, name: name.clone(), device, waits: false };
            self.enter(&state, meeting, seat, name, command).await?;
            state = app.directory().read_local();
        }
        let (meeting, record) = find(&state, seat)?;
        let earlier = record.session.as_ref().map(|open| open.id).or_else(|| Some(record.lost?.id));
        let tracks = vec![TrackInfo { source: SourceName::Microphone, muted }];
        let join = Request::Join {
            token: self.token(&state, meeting, record)?,
            meeting: meeting.id.to_string(),
            client: ClientInfo { name: PLATFORM.to_owned(), version: String::new() },
            resume: earlier.map(|session| ResumedSession { session: session.to_string(), tracks }),
            redirect: false,
            e2ee: false,
            queue: true,
            // A lost caller keeps their place for longer, also in the waiting room.
            rejoins: true,
            roster_limit: Some(0),
        };
        let mut client = InternalClient::connect_with_rest(app, self.rest.clone());
        client.send(join).await;
        Ok(Line { client: Some(client), is_resumed: earlier.is_some() })
    }

    /// Proposes a join. `apply` decides whether the caller gets in or waits, but knows no limits before they connect.
    async fn enter(
        &self,
        state: &State,
        meeting: &Meeting,
        seat: Seat,
        name: String,
        join: Command,
    ) -> Result<(), Refusal> {
        let app = &self.app;
        // An archived meeting is empty, and only the proposal restores it.
        if state.archive(meeting.id).is_none() {
            let joined = state.preview(join.clone())?;
            let record = joined.participant(seat.meeting, seat.participant);
            if record.is_some_and(|one| one.status == ParticipantStatus::Joining) && !state.has_seat(meeting, record) {
                refusals::tell_hosts(app, meeting.id);
                return Err(Refusal::Full);
            }
        }
        // A caller can't follow a redirect.
        match app.place(meeting.id) {
            Placement::Here | Placement::Better(_) => {}
            Placement::Elsewhere(_) if app.room_node(meeting.id) == Some(app.media().node().0) => {}
            Placement::Elsewhere(_) | Placement::Nowhere => return Err(Refusal::Unavailable),
        }
        let actor = Actor { name: Some(name), ..Actor::default() };
        app.propose(AuditContext { tenant: &meeting.tenant, actor: &actor, request: None }, Some(meeting.id), join)
            .await?;
        Ok(())
    }

    fn token(&self, state: &State, meeting: &Meeting, record: &Participant) -> Result<String, Refusal> {
        let (grant, now) = (Grant::of_guest(meeting.room, record), self.app.services.clock.now());
        self.app.tokens.issue_room(&grant.joined(state, now, None), now).map_err(|_| Refusal::Unavailable)
    }
}

/// The records of a seat whose caller may still come back.
fn find(state: &State, seat: Seat) -> Result<(&Meeting, &Participant), Refusal> {
    let meeting = state.meeting(seat.meeting).filter(|one| one.status != MeetingStatus::Ended).ok_or(Refusal::Ended)?;
    // The join of a caller who has never connected is undone when they leave.
    let record = state.participant(seat.meeting, seat.participant).filter(|one| one.device.is_telephone);
    let record = record.ok_or(Refusal::NotOpen)?;
    if matches!(state.place_of(record), Place::Blocked | Place::Dismissed) {
        Err(Refusal::Removed)
    } else if record.departure == Some(Departure::MeetingEnded) {
        // They must not wait on the line for the next date of a series.
        Err(Refusal::Ended)
    } else {
        Ok((meeting, record))
    }
}

impl Line {
    /// Whether the join continues an earlier session, so that the microphone is published already.
    #[must_use]
    pub const fn is_resumed(&self) -> bool {
        self.is_resumed
    }

    /// Sends a request, whose id must be 2 or more. If the connection has ended, [`Self::next`] says so.
    pub async fn send(&mut self, frame: RequestFrame) {
        if let Some(client) = &mut self.client {
            client.send_frame(&frame).await;
        }
    }

    /// The next reply or notification; `None` once the connection has ended. It is cancel safe, and must be called
    /// continually, because it also answers pings.
    pub async fn next(&mut self) -> Option<ServerFrame> {
        self.client.as_mut()?.next_frame().await
    }

    /// Leaves the meeting, and returns when the directory has recorded it.
    pub async fn leave(mut self) {
        OptionFuture::from(self.client.take().map(InternalClient::leave)).await;
    }

    /// Disconnects like a client whose network has failed, so that the caller keeps their place for a while.
    pub async fn lose(mut self) {
        OptionFuture::from(self.client.take().map(InternalClient::lose)).await;
    }
}

impl Drop for Line {
    fn drop(&mut self) {
        self.client.iter().for_each(InternalClient::mark_lost);
    }
}

impl From<Rejection> for Refusal {
    #[expect(clippy::wildcard_enum_match_arm, reason = "most rejections have nothing to do with a join")]
    fn from(rejection: Rejection) -> Self {
        match rejection {
            Rejection::MeetingEncrypted => Self::Encrypted,
            Rejection::MeetingLocked => Self::Locked,
            Rejection::MeetingFull | Rejection::WaitingRoomFull | Rejection::TooManyGuests { .. } => Self::Full,
            Rejection::MeetingEnded | Rejection::MeetingNotFound => Self::Ended,
            Rejection::ParticipantRemoved => Self::Removed,
            Rejection::ParticipantNotFound
            | Rejection::Feature(
                FeatureRejection::Policy(_) | FeatureRejection::Registration(_) | FeatureRejection::Telephone(_),
            ) => Self::NotOpen,
            _ => Self::Unavailable,
        }
    }
}

impl From<ProposeError> for Refusal {
    fn from(error: ProposeError) -> Self {
        match error {
            ProposeError::Rejected(rejection) => rejection.into(),
            ProposeError::Unavailable { .. } | ProposeError::StorageFull { .. } => Self::Unavailable,
        }
    }
}

impl From<ReadError> for Refusal {
    fn from(ReadError::Unavailable { .. }: ReadError) -> Self {
        Self::Unavailable
    }
}
