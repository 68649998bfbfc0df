//! Changes what a LiveKit client has added to its session.

use std::sync::Arc;

use super::{ClientChange, LIVEKIT_METADATA_BYTES_MAX};
use crate::model::{
    Departure, LiveKitClient, MeetingId, ParticipantId, ParticipantStatus, SessionId, TenantId, UserId,
};
use crate::state::features::participants::departing;
use crate::state::{Rejection, State};

/// The maximum size of a client's permissions, track descriptions and list of subscribers together, in bytes.
pub(super) const MESSAGES_BYTES_MAX: usize = 10 * 1024;

/// The same limit before cluster version 4.
const MESSAGES_BYTES_MAX_V3: usize = 8 * 1024;

impl State {
    /// Whether a user's last visit to a room of this name was cut short, by the room's end or by their removal. Only
    /// meetings that are not archived yet count.
    #[must_use]
    pub fn was_sent_out_of_room(&self, tenant: &TenantId, name: &str, user: &UserId) -> bool {
        let records = self.records_of(tenant, [user.as_str()]).filter(|one| one.user.as_ref() == Some(user));
        let visits = records.filter_map(|one| Some((one, self.meeting(one.meeting).filter(|room| room.name == name)?)));
        visits.max_by_key(|(_, room)| room.started_at).is_some_and(|(one, room)| {
            let stayed_to_end = room.ended_at.is_some() && one.left_at == room.ended_at;
            stayed_to_end || one.status == ParticipantStatus::Removed || one.was_removed
        })
    }

    pub(super) fn change_client(
        &mut self,
        meeting: MeetingId,
        id: ParticipantId,
        session: SessionId,
        change: &ClientChange,
    ) -> Result<(), Rejection> {
        let participant = self.participant(meeting, id).ok_or(Rejection::ParticipantNotFound)?;
        let open =
            participant.session.as_ref().filter(|open| open.id == session).ok_or(Rejection::SessionNotCurrent)?;
        let client = changed(open.livekit.as_deref(), change).ok_or(Rejection::SessionNotCurrent)?;
        check_size(&client, if self.cluster_version() >= 4 { MESSAGES_BYTES_MAX } else { MESSAGES_BYTES_MAX_V3 })?;
        match change {
            ClientChange::Introduce(_) => self.change_livekit_room(meeting, |_| Ok(()))?,
            ClientChange::Publish { tracks, .. } => {
                let tracks: Vec<_> = tracks.iter().map(|(track, _)| *track).collect();
                // Cluster version 3 stores the descriptions in a second step, with an event of its own.
                let described = (self.cluster_version() >= 4).then(|| Arc::new(client.clone()));
                self.publish_described_tracks(meeting, id, session, &tracks, described)?;
            }
            ClientChange::MoveOut => {
                self.leave(departing(participant.clone(), Departure::Moved));
                return Ok(());
            }
            ClientChange::Update { .. } | ClientChange::SetSubscribers(_) => {}
        }
        let mut participant = self.participant(meeting, id).cloned().ok_or(Rejection::ParticipantNotFound)?;
        if participant.livekit() == Some(&client) {
            return Ok(());
        }
        if let Some(open) = &mut participant.session {
            open.livekit = Some(Arc::new(client));
        }
        self.put_and_notify(participant);
        if matches!(change, ClientChange::Introduce(_)) {
            self.notify_of_livekit_client(meeting, id);
        }
        Ok(())
    }
}

/// The client after a change. `None` if it has not been introduced.
fn changed(before: Option<&LiveKitClient>, change: &ClientChange) -> Option<LiveKitClient> {
    Some(match change {
        ClientChange::Introduce(client) => LiveKitClient::clone(client),
        ClientChange::Update { metadata, attributes, permissions } => {
            let mut client = before?.clone();
            client.metadata = metadata.clone().unwrap_or(client.metadata);
            client.permissions = permissions.clone().unwrap_or(client.permissions);
            client.attributes.extend(attributes.clone());
            client.attributes.retain(|_, value| !value.is_empty());
            client
        }
        ClientChange::Publish { tracks, is_encrypted } => {
            let tracks = tracks.iter().map(|(track, description)| (track.source, Arc::clone(description))).collect();
            LiveKitClient { tracks, is_encrypted: *is_encrypted, ..before?.clone() }
        }
        ClientChange::SetSubscribers(subscribers) => {
            LiveKitClient { subscribers: subscribers.clone(), ..before?.clone() }
        }
        ClientChange::MoveOut => before?.clone(),
    })
}

pub(super) fn check_size(client: &LiveKitClient, messages_max: usize) -> Result<(), Rejection> {
    let texts = LiveKitClient::size_of(&client.metadata, &client.attributes);
    let messages = client.tracks.values().chain(&client.subscribers).chain([&client.permissions]);
    let messages: usize = messages.map(|message| message.len()).sum();
    if texts > LIVEKIT_METADATA_BYTES_MAX || messages > messages_max { Err(Rejection::TooLarge) } else { Ok(()) }
}
