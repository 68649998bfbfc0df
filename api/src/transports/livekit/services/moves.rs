//! `MoveParticipant`: gives a client a token for another room, and tells it to reconnect. It then joins like any other
//! client, so the destination's rules are checked twice: before it leaves its room, and when it arrives.

use std::time::Duration;

use livekit_protocol::{MoveParticipantRequest, MoveParticipantResponse, RoomConfiguration};
use plenary_directory::model::Participant;
use plenary_directory::state::State;
use prost::Message;
use tokio::time::timeout;

use super::participants::{find_client, notify};
use super::{Call, Failure, running};
use crate::http::problem::{Code, Problem};
use crate::room_bus::LiveKitNotice;
use crate::transports::livekit::access::Access;
use crate::transports::livekit::client::{CONSENT, STREAMING_CONSENT};
use crate::transports::livekit::token::{self, Claims, Grants};
use crate::transports::livekit::{admission, rooms, view};

/// How long the call waits for the client to leave, and then for it to arrive. The server SDKs wait 10 s in total.
const STEP_TIME: Duration = Duration::from_secs(4);

pub(super) async fn move_participant(
    call: &Call,
    MoveParticipantRequest { room, identity, destination_room }: MoveParticipantRequest,
) -> Result<MoveParticipantResponse, Failure> {
    let Call { app, access, .. } = call;
    call.require_admin(&room)?;
    access.require(access.claims.video.destination_room == destination_room, "destinationRoom")?;
    call.require_upgrade()?;
    let record = find_client(call, &room, &identity).await?;
    let destination = rooms::open(app, access, &destination_room, &RoomConfiguration::default()).await?;
    if destination == record.meeting {
        let message = "the participant is already in the destination room: name another one";
        return Err(Problem::new(Code::ValidationFailed, message).into());
    }
    let moved = Access { claims: claims_of(&record, &destination_room), ..access.clone() };
    // The SDKs give up waiting after a few seconds, which would leave the client without any room.
    if admission::preview(app, &moved).await? {
        let message = "a host must admit people to the destination: let the participant join it with a token";
        return Err(Problem::new(Code::Conflict, message).into());
    }
    let state = app.directory().read_local();
    let not_live = || Problem::new(Code::Conflict, "the destination's meeting has not started: start it first");
    let meeting =
        running(&state, access, &destination_room).and_then(|id| state.listed_meeting(id)).ok_or_else(not_live)?;
    let token = token::sign(moved.claims, &access.key, app.services.clock.now());
    let notice = LiveKitNotice::Move { token, room: view::room(&state, &meeting).encode_to_vec().into() };
    notify(call, record.meeting, Some(record.id), notice);
    let unreachable = |_| Failure::unavailable("the participant's client is not reachable: try again");
    timeout(STEP_TIME, call.until_gone(&record)).await.map_err(unreachable)?;
    // Applications expect to find the participant in the destination. A slow client has its token, and follows later.
    let has_arrived = |state: &State| view::find(state, destination, &identity).is_some();
    let _ = timeout(STEP_TIME, call.until(destination, has_arrived)).await;
    Ok(MoveParticipantResponse {})
}

/// The claims with which a participant joins another room as they are now.
fn claims_of(record: &Participant, room: &str) -> Claims {
    let mut client = record.livekit().cloned().unwrap_or_default();
    // Consent to recording is given for one meeting.
    client.attributes.remove(CONSENT);
    client.attributes.remove(STREAMING_CONSENT);
    Claims {
        sub: view::identity(record),
        name: record.name.clone(),
        kind: if client.is_agent { "agent" } else { "" }.to_owned(),
        metadata: client.metadata,
        attributes: client.attributes,
        video: Grants::to_join(room, &view::permissions(record)),
        limits_subscribers: client.subscribers.is_some(),
        ..Claims::default()
    }
}
