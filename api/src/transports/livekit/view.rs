//! Rooms, participants and tracks as LiveKit's messages describe them.

use livekit_protocol::participant_info::{Kind, State as Status};
use livekit_protocol::{
    DisconnectReason, Job, ParticipantInfo, ParticipantPermission, Room, ServerInfo, TrackInfo, TrackSource, TrackType,
};
use plenary_directory::model::{
    Departure, Dispatch, MediaKind, Meeting, MeetingId, Participant, ParticipantId, PublishedTrack, Source, SourceType,
    UserId, UserKind,
};
use plenary_directory::state::State;
use prost::Message;
use uuid::Uuid;

use crate::features::meetings::draft::MAX_PARTICIPANTS;
use crate::features::participants::join::MAX_NAME_LENGTH;
use crate::features::recordings::summary::is_recorded;
use crate::http::envelope::short_hash;
use crate::input::text;

/// The last version of the client protocol in which clients open their data channels in-band.
const PROTOCOL: i32 = 17;

/// The SDKs enable features by the version of LiveKit's server. This one has RPC, but no simulcast of VP9 and AV1.
const VERSION: &str = "1.9.0";

pub(super) fn server() -> ServerInfo {
    let debug_info = concat!("Plenary ", env!("CARGO_PKG_VERSION")).to_owned();
    ServerInfo { version: VERSION.to_owned(), protocol: PROTOCOL, agent_protocol: 1, debug_info, ..Default::default() }
}

/// An id with one of LiveKit's prefixes. It is short enough for an `a=msid` line, and does not reveal a session id,
/// which is a credential.
pub(super) fn sid(prefix: &str, id: Uuid) -> String {
    format!("{prefix}_{:016x}", short_hash(&[prefix.as_bytes(), id.as_bytes()]) >> u64::BITS)
}

pub(super) fn room(state: &State, meeting: &Meeting) -> Room {
    let room = state.livekit_room(meeting.id);
    let unlisted =
        || if meeting.creator.kind() == UserKind::Application { meeting.name.clone() } else { meeting.id.to_string() };
    let listed = || state.connected(meeting.id).filter(|one| is_listed(one));
    let count = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
    let created = meeting.started_at.unwrap_or(meeting.created_at).millis();
    Room {
        sid: format!("RM_{}", meeting.id),
        name: room.map_or_else(unlisted, |room| room.name.clone()),
        empty_timeout: room.map_or(0, |room| room.empty_timeout),
        departure_timeout: room.map_or(0, |room| room.departure_timeout),
        // 0 means that there is no limit.
        max_participants: if meeting.max_participants == MAX_PARTICIPANTS { 0 } else { meeting.max_participants },
        creation_time: created / 1_000,
        creation_time_ms: created,
        metadata: room.map(|room| room.metadata.clone()).unwrap_or_default(),
        num_participants: count(listed().count()),
        num_publishers: count(listed().filter(|one| tracks(one).next().is_some()).count()),
        active_recording: is_recorded(state, meeting.id, None) || state.stream(meeting.id).is_some(),
        ..Room::default()
    }
}

/// The job with this id for a dispatch.
pub(super) fn job(state: &State, meeting: MeetingId, dispatch: &Dispatch, id: Uuid) -> Option<Job> {
    Some(Job {
        id: sid("AJ", id),
        dispatch_id: sid("AD", dispatch.id),
        room: Some(room(state, state.meeting(meeting)?)),
        metadata: dispatch.metadata.clone(),
        agent_name: dispatch.agent_name.clone(),
        ..Job::default()
    })
}

/// The identity of a participant. For those without a LiveKit token, it is their participant id.
pub(super) fn identity(participant: &Participant) -> String {
    participant.application_identity().map_or_else(|| participant.id.to_string(), str::to_owned)
}

/// A name as Plenary shows it: on one line, and shortened. `None` if nothing is left.
pub(super) fn display_name(name: &str) -> Option<String> {
    Some(text::line(name).chars().take(MAX_NAME_LENGTH).collect()).filter(|name: &String| !name.is_empty())
}

/// The participant in the call who has an identity.
pub(super) fn find<'s>(state: &'s State, meeting: MeetingId, identity: &str) -> Option<&'s Participant> {
    let found = match identity.parse::<ParticipantId>() {
        Ok(id) => state.participant(meeting, id).filter(|one| one.application_identity().is_none()),
        Err(_) => state.participant_of(meeting, &UserId::of_application_user(identity)?),
    };
    found.filter(|one| is_in_call(one))
}

/// Whether a participant is in the call. A LiveKit client that reconnects leaves and joins again, as the SDKs expect.
pub(super) fn is_in_call(participant: &Participant) -> bool {
    match participant.application_identity() {
        Some(_) => participant.livekit().is_some(),
        None => participant.session.is_some() || participant.lost.is_some(),
    }
}

/// Why a participant has left, if that is known. Agents stop when a participant has hung up.
pub(super) const fn disconnect_reason(participant: &Participant) -> DisconnectReason {
    match participant.departure {
        Some(Departure::Left) => DisconnectReason::ClientInitiated,
        Some(Departure::TimedOut) => DisconnectReason::ConnectionTimeout,
        Some(Departure::Removed) => DisconnectReason::ParticipantRemoved,
        Some(Departure::MeetingEnded) => DisconnectReason::RoomDeleted,
        Some(Departure::Moved) => DisconnectReason::Migration,
        None => DisconnectReason::UnknownReason,
    }
}

/// Why other clients no longer see the session that had this sid.
pub(super) fn why_gone(participant: Option<&Participant>, sid: &str) -> DisconnectReason {
    match participant {
        Some(one) if one.session.is_some() && participant_sid(one) != sid => DisconnectReason::DuplicateIdentity,
        Some(one) if one.lost.is_some() => DisconnectReason::ConnectionTimeout,
        Some(one) => disconnect_reason(one),
        None => DisconnectReason::UnknownReason,
    }
}

/// Whether other LiveKit clients see a participant.
pub(super) fn is_listed(participant: &Participant) -> bool {
    is_in_call(participant) && !permissions(participant).hidden
}

pub(super) fn permissions(participant: &Participant) -> ParticipantPermission {
    match participant.livekit() {
        Some(client) => ParticipantPermission::decode(&*client.permissions).unwrap_or_default(),
        None => ParticipantPermission { can_publish: true, can_subscribe: true, ..Default::default() },
    }
}

/// A LiveKit client has a new sid in each session. Other participants keep theirs when they move to another node.
pub(super) fn participant_sid(participant: &Participant) -> String {
    let open = participant.session.as_ref().map(|session| session.id);
    let session = open.or_else(|| participant.lost.map(|lost| lost.id)).or(participant.ended);
    let session = session.filter(|_| participant.application_identity().is_some());
    sid("PA", session.map_or_else(|| participant.id.uuid(), |session| session.uuid()))
}

pub(super) fn participant(participant: &Participant) -> ParticipantInfo {
    let client = participant.livekit();
    let tracks: Vec<TrackInfo> = tracks(participant).map(|(_, track)| track).collect();
    let since = participant.session.as_ref().filter(|_| client.is_some()).map(|session| session.opened_at);
    let joined = since.or(participant.joined_at).unwrap_or_default().millis();
    ParticipantInfo {
        sid: participant_sid(participant),
        identity: identity(participant),
        client_protocol: client.map_or(0, |client| client.protocol.cast_signed()),
        state: if is_in_call(participant) { Status::Active } else { Status::Disconnected }.into(),
        is_publisher: !tracks.is_empty(),
        tracks,
        name: participant.name.clone(),
        metadata: client.map(|client| client.metadata.clone()).unwrap_or_default(),
        attributes: client.map_or(&participant.attributes, |client| &client.attributes).clone().into_iter().collect(),
        joined_at: joined / 1_000,
        joined_at_ms: joined,
        permission: Some(permissions(participant)),
        kind: if client.is_some_and(|client| client.is_agent) { Kind::Agent } else { Kind::Standard }.into(),
        ..ParticipantInfo::default()
    }
}

/// The published tracks of a participant.
pub(super) fn tracks(participant: &Participant) -> impl Iterator<Item = (Source, TrackInfo)> {
    let published = participant.session.iter().flat_map(|session| &session.tracks);
    published.filter_map(|PublishedTrack { source, muted }| {
        let track = match participant.livekit() {
            Some(client) => TrackInfo::decode(&**client.tracks.get(source)?).ok()?,
            None => own_track(participant.id, *source),
        };
        Some((*source, TrackInfo { muted: *muted, ..track }))
    })
}

/// A track of one of Plenary's own clients.
fn own_track(participant: ParticipantId, source: Source) -> TrackInfo {
    let named = match source.source_type() {
        SourceType::Microphone => TrackSource::Microphone,
        SourceType::Camera => TrackSource::Camera,
        SourceType::Screen => TrackSource::ScreenShare,
        SourceType::ScreenAudio => TrackSource::ScreenShareAudio,
    };
    TrackInfo {
        sid: format!("{}{}", sid("TR", participant.uuid()), i32::from(named)),
        r#type: match source.kind() {
            MediaKind::Audio => TrackType::Audio,
            MediaKind::Video => TrackType::Video,
        }
        .into(),
        name: source.name().to_owned(),
        source: named.into(),
        ..TrackInfo::default()
    }
}
