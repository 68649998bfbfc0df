//! The interface between `api` and the media plane. `plenary` implements it with its media workers.

use std::time::Duration;

use futures_util::future::BoxFuture;
use plenary_directory::model::{
    ControlEvent, ControlRequest, MeetingId, NodeId, ParticipantId, RoomId, Savings, SessionId, Source, SourceType,
};
use plenary_protocol::{Interest, SlotAnnouncement, SourceName};
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;

use crate::balance::load::Load;

/// The participant of a session that is prepared for somebody who has not joined yet.
pub const NOBODY: ParticipantId = ParticipantId::from_uuid(uuid::Uuid::nil());

/// The parameters of a new session.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SessionRequest {
    /// The id of the new session.
    pub session: SessionId,
    /// The participant that the session belongs to.
    pub participant: ParticipantId,
    /// The meeting.
    pub meeting: MeetingId,
    pub room: RoomId,
    /// Whether the client is a viewer. Viewers can't use the capacity that is reserved for participants.
    pub audience: bool,
    /// Whether the session is prepared in advance. It connects, but joins the room only on [`MediaCommand::Start`].
    pub is_prepared: bool,
}

/// The media side of an open session.
#[derive(Debug)]
pub struct SessionHandle {
    /// The media worker that serves the session.
    pub worker: u16,
    /// Events of the session. The channel is closed when the session ends.
    pub events: mpsc::Receiver<MediaEvent>,
}

/// A command for the media side of a session.
#[derive(Debug, Clone, PartialEq)]
pub enum MediaCommand {
    /// An SDP offer. The result is [`MediaEvent::Answer`].
    Offer {
        /// The id of the signalling request.
        request: u64,
        /// The session description.
        sdp: String,
        /// The mid and the source of each sending m-line.
        tracks: Vec<(String, Source)>,
        /// The mids of all slots.
        slots: Vec<String>,
    },
    /// A trickled ICE candidate.
    Candidate(String),
    /// The client's subscriptions.
    Interest(Interest),
    /// The savings that apply to the client from now on.
    Savings(Savings),
    /// Requests a keyframe for the track in a slot.
    Keyframe {
        /// The mid of the slot.
        mid: String,
    },
    /// Activates a prepared session with this id and participant, so that it joins the room.
    Start(SessionRequest),
    /// A request from a transport that controls the session itself.
    Control(ControlRequest),
    /// Closes the session.
    Close,
}

/// An event from the media side of a session.
#[derive(Debug, Clone, PartialEq)]
pub enum MediaEvent {
    /// The result of an offer.
    Answer {
        /// The id of the signalling request.
        request: u64,
        /// The SDP answer, or why the offer is invalid.
        result: Result<String, OfferFault>,
    },
    /// ICE and DTLS are complete.
    Connected,
    /// The client has stopped sending packets. The session is closed soon unless they resume.
    Silent,
    /// The listed slots now carry different tracks.
    Slots(Vec<SlotAnnouncement>),
    /// The complete list of slots that are about to switch to another track.
    Switching(Vec<String>),
    /// The layers of a source that subscribers need.
    Layers {
        /// The source.
        source: Source,
        /// The RIDs from the client's offer.
        rids: Vec<String>,
        /// The mids of the layers, if the source has an alternative.
        mids: Vec<String>,
        /// The maximum useful bitrate of each layer, in bits per second.
        bitrates: Vec<u32>,
    },
    /// The complete list of subscribed video tracks that are paused, because the client's available bandwidth is too
    /// low, or the worker is busy.
    Paused(Vec<(ParticipantId, Source)>),
    /// Whether the client gets less video because its worker is overloaded.
    Busy(bool),
    /// The complete list of subscribed tracks that the client can't decode, because its offer has none of their
    /// codecs. Each has the name of its codec.
    Unsupported(Vec<(ParticipantId, Source, String)>),
    /// The client needs more slots.
    Pool {
        /// Audio slots.
        audio: u16,
        /// Video slots.
        video: u16,
    },
    /// The participants who are speaking, loudest first.
    Speakers(Vec<ParticipantId>),
    /// An event for a transport that controls the session itself.
    Control(ControlEvent),
    /// The session has ended.
    Closed(MediaClose),
}

/// Why an offer is invalid.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OfferFault {
    /// The invalid field of the request: `sdp`, `tracks` or `slots`.
    pub field: &'static str,
    /// What is wrong and how to fix it.
    pub message: String,
}

/// Why the media side of a session ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MediaClose {
    /// The client's connection was lost.
    Lost,
    /// No connection was established in time.
    NeverConnected {
        /// Whether other clients have connected to this node lately, so that its addresses are known to work.
        others_connect: bool,
    },
    /// An internal error.
    Fault,
}

/// The media plane rejected a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum MediaError {
    /// This node accepts no more sessions, or the worker of the session is overloaded.
    #[error("this node accepts no more sessions")]
    Full,
    /// The session does not exist any more.
    #[error("the session no longer exists")]
    Gone,
}

/// The current load of a media worker.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct WorkerStatus {
    /// The number of sessions.
    pub sessions: u32,
    /// The number of rooms that have a shard on this worker.
    pub rooms: u32,
    /// The CPU usage over the last second, in percent of one core (0 to 100).
    pub load_percent: u8,
}

/// The supported codecs, by their SDP names (RFC 8866 §6.6), such as `opus` and `VP8`.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Codecs {
    pub audio: Vec<String>,
    pub video: Vec<String>,
}

/// The connection quality of a session, as its node measures it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SessionStatus {
    pub session: SessionId,
    /// The bitrate from the client, in bits per second.
    pub received_bps: u64,
    /// The bitrate to the client, in bits per second.
    pub sent_bps: u64,
    /// The round-trip time between node and client. `None` until the client has sent a report.
    pub round_trip_ms: Option<u32>,
    /// The recent packet loss towards the client, as a fraction from 0 to 1.
    pub lost: Option<f64>,
    /// The heights of the video tracks that the client receives, in pixels.
    pub heights: Vec<u16>,
    /// Whether the participant spoke within the last ten seconds.
    pub spoke: bool,
}

/// The state of the media planes of all nodes that responded in time.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct MeetingStats {
    /// The media workers.
    pub workers: Vec<WorkerStatus>,
    /// The sessions of the requested room.
    pub sessions: Vec<SessionStatus>,
}

/// The media plane of this node.
pub trait Media: Send + Sync + 'static {
    /// Opens a session on one of the workers.
    ///
    /// # Errors
    /// [`MediaError::Full`] if this node accepts no more sessions.
    fn open(&self, request: SessionRequest) -> Result<SessionHandle, MediaError>;

    /// Sends a command to an open session. Never blocks.
    ///
    /// # Errors
    /// [`MediaError::Gone`] if the session does not exist, [`MediaError::Full`] if its worker is overloaded.
    fn command(&self, session: SessionId, command: MediaCommand) -> Result<(), MediaError>;

    /// Counts a prepared session as active, so that it is not evicted while it waits for [`MediaCommand::Start`].
    ///
    /// # Errors
    /// [`MediaError::Gone`] if the session was evicted already.
    fn reserve(&self, session: SessionId) -> Result<(), MediaError>;

    /// Lets this node's clients receive an open session's tracks before the directory has it. A meeting that fails over
    /// together thus does not wait for an election.
    fn expect_resume(&self, _pending: plenary_directory::state::PendingResume) {}

    /// The codecs that clients can send and receive.
    fn codecs(&self) -> Codecs;

    /// The current load of the workers of this node.
    fn workers(&self) -> Vec<WorkerStatus>;

    /// The load of this node, including `joining` pending joins.
    fn load(&self, joining: u32) -> Load;

    /// Collects statistics from all nodes: either for their workers, or for the sessions in a meeting's room and
    /// breakout rooms. Bitrates are measured over the duration `over`, and are 0 if that duration is zero.
    fn stats(&self, room: Option<RoomId>, over: Duration) -> BoxFuture<'_, MeetingStats>;

    /// This node's id and current epoch, which are recorded in each session that it opens.
    fn node(&self) -> (NodeId, u64);
}

/// Converts a source from the protocol's type.
#[must_use]
pub const fn source(name: SourceName) -> Source {
    match name {
        SourceName::Microphone => Source::Microphone,
        SourceName::Camera => Source::Camera,
        SourceName::Screen => Source::Screen,
        SourceName::ScreenAudio => Source::ScreenAudio,
    }
}

/// Converts a source to the protocol's type, which does not tell the sources of one type apart.
#[must_use]
pub const fn source_name(source: Source) -> SourceName {
    match source.source_type() {
        SourceType::Microphone => SourceName::Microphone,
        SourceType::Camera => SourceName::Camera,
        SourceType::Screen => SourceName::Screen,
        SourceType::ScreenAudio => SourceName::ScreenAudio,
    }
}
