//! The calls of the room service that are about participants.

use livekit_protocol::data_packet::{Kind, Value};
use livekit_protocol::{
    DataPacket, ListParticipantsRequest, ListParticipantsResponse, MuteRoomTrackRequest, MuteRoomTrackResponse,
    ParticipantInfo, ParticipantPermission, RemoveParticipantResponse, RoomParticipantIdentity, SendDataRequest,
    SendDataResponse, UpdateParticipantMetadata, UpdateParticipantRequest, UpdateSubscriptionsRequest,
    UpdateSubscriptionsResponse, UserPacket,
};
use plenary_directory::model::{MeetingId, Packet, Participant, ParticipantId};
use plenary_directory::state::Command;
use prost::Message;
use tokio::time::Instant;

use super::{Call, running};
use crate::http::problem::{Code, Problem};
use crate::ports::media::NOBODY;
use crate::room_bus::{LiveKitNotice, NoticeContent, RoomNotice};
use crate::transports::livekit::{client, view};

pub(super) async fn list(call: &Call, request: ListParticipantsRequest) -> Result<ListParticipantsResponse, Problem> {
    call.require_admin(&request.room)?;
    let state = call.app.directory().read_linearizable().await?;
    let Some(meeting) = running(&state, &call.access, &request.room) else { return Ok(Default::default()) };
    let records = state.roster(meeting).filter_map(|entry| state.participant(meeting, entry.participant));
    Ok(ListParticipantsResponse {
        participants: records.filter(|one| view::is_in_call(one)).map(view::participant).collect(),
    })
}

pub(super) async fn get(call: &Call, request: RoomParticipantIdentity) -> Result<ParticipantInfo, Problem> {
    Ok(view::participant(&find(call, &request.room, &request.identity).await?))
}

/// As in LiveKit, the participant can join again with a valid token. Single tokens can't be revoked, so a request that
/// asks for that blocks the identity until the meeting ends.
pub(super) async fn remove(
    call: &Call,
    request: RoomParticipantIdentity,
) -> Result<RemoveParticipantResponse, Problem> {
    let Participant { meeting, id, .. } = find(call, &request.room, &request.identity).await?;
    let (participants, invited, reason) = (vec![id], Vec::new(), String::new());
    let may_return = request.revoke_token_ts == 0;
    let command = Command::RemoveParticipants { meeting, participants, invited, reason, may_return };
    call.access.propose(&call.app, meeting, command).await?;
    Ok(RemoveParticipantResponse {})
}

pub(super) async fn mute(call: &Call, request: MuteRoomTrackRequest) -> Result<MuteRoomTrackResponse, Problem> {
    let record = find(call, &request.room, &request.identity).await?;
    let track = view::tracks(&record).find(|(_, track)| track.sid == request.track_sid);
    let (source, mut track) = track.ok_or_else(|| Problem::new(Code::NotFound, "the participant has no such track"))?;
    if !request.muted {
        return Err(Problem::new(Code::Conflict, "only participants themselves can unmute their tracks"));
    }
    let (meeting, participants) = (record.meeting, Some(vec![record.id]));
    let command =
        Command::MuteParticipants { meeting, participants, except: None, source, muted: true, all_tracks: false };
    call.access.propose(&call.app, meeting, command).await?;
    track.muted = true;
    Ok(MuteRoomTrackResponse { track: Some(track) })
}

#[expect(deprecated, reason = "the SDKs still take a participant with `permission.agent` for an agent")]
pub(super) async fn update(call: &Call, request: UpdateParticipantRequest) -> Result<ParticipantInfo, Problem> {
    let UpdateParticipantRequest { room, identity, metadata, permission, name, attributes } = request;
    let record = find_client(call, &room, &identity).await?;
    if permission.as_ref().is_some_and(|permission| permission.hidden) {
        call.access.check_may_hide(&call.app.directory().read_local(), record.meeting)?;
    }
    // Only a token makes an agent.
    let permission = permission.map(|permission| ParticipantPermission { agent: false, ..permission });
    let request = UpdateParticipantMetadata { metadata, name, attributes, request_id: 0 };
    client::update(&call.app, &call.access, &record, request, permission, false).await?;
    let state = call.app.directory().read_local();
    Ok(view::participant(state.participant(record.meeting, record.id).unwrap_or(&record)))
}

pub(super) async fn update_subscriptions(
    call: &Call,
    request: UpdateSubscriptionsRequest,
) -> Result<UpdateSubscriptionsResponse, Problem> {
    let record = find_client(call, &request.room, &request.identity).await?;
    let tracks = request.participant_tracks.into_iter().flat_map(|one| one.track_sids).chain(request.track_sids);
    let notice = LiveKitNotice::Subscribe { tracks: tracks.collect(), is_subscribed: request.subscribe };
    notify(call, record.meeting, Some(record.id), notice);
    Ok(UpdateSubscriptionsResponse {})
}

#[expect(deprecated, reason = "older SDKs name recipients by their sids, and read the packet's `kind`")]
pub(super) async fn send_data(call: &Call, request: SendDataRequest) -> Result<SendDataResponse, Problem> {
    let (state, meeting) = call.administer(&request.room).await?;
    let is_reliable = request.kind() == Kind::Reliable;
    let SendDataRequest { data, kind, topic, destination_identities: identities, destination_sids: sids, .. } = request;
    let value = Some(Value::User(UserPacket { payload: data, topic, ..UserPacket::default() }));
    let bytes = DataPacket { kind, value, ..DataPacket::default() }.encode_to_vec();
    if bytes.len() > Packet::BYTES_MAX {
        let message = format!("a packet can have at most {} bytes: split the data", Packet::BYTES_MAX);
        return Err(Problem::new(Code::PayloadTooLarge, message));
    }
    let notice = LiveKitNotice::Packet { is_reliable, bytes: bytes.into() };
    if identities.is_empty() && sids.is_empty() {
        notify(call, meeting, None, notice);
        return Ok(SendDataResponse {});
    }
    let is_named = |one: &&Participant| {
        identities.contains(&view::identity(one)) || !sids.is_empty() && sids.contains(&view::participant_sid(one))
    };
    state.connected(meeting).filter(is_named).for_each(|one| notify(call, meeting, Some(one.id), notice.clone()));
    Ok(SendDataResponse {})
}

async fn find(call: &Call, room: &str, identity: &str) -> Result<Participant, Problem> {
    let (state, meeting) = call.administer(room).await?;
    let missing = || Problem::new(Code::NotFound, "the room has no participant with this identity");
    view::find(&state, meeting, identity).cloned().ok_or_else(missing)
}

/// Finds a participant who uses a LiveKit client.
pub(super) async fn find_client(call: &Call, room: &str, identity: &str) -> Result<Participant, Problem> {
    let other = || Problem::new(Code::Conflict, "this participant has no LiveKit client: use Plenary's REST API");
    Some(find(call, room, identity).await?).filter(|record| record.livekit().is_some()).ok_or_else(other)
}

pub(super) fn notify(call: &Call, meeting: MeetingId, to: Option<ParticipantId>, notice: LiveKitNotice) {
    let notice = RoomNotice { meeting, from: NOBODY, to, room: None, content: NoticeContent::LiveKit(notice) };
    call.app.services.room_bus.send(notice, Instant::now());
}
