//! Webhook events in LiveKit's format.

use aws_lc_rs::digest::{SHA256, digest};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use livekit_protocol::participant_info::State as Status;
use livekit_protocol::{ParticipantInfo, WebhookEvent};
use plenary_directory::model::{KeyId, Timestamp};
use plenary_directory::state::{Delivery, EventContent, State, WebhookEvent as Kind};

use super::key::Key;
use super::token::{self, Claims};
use super::view;
use crate::auth::SigningSecrets;

/// An event that is ready to be sent.
#[derive(Debug)]
pub struct LiveKitEvent {
    pub body: String,
    /// The value of the `Authorization` header: a token that contains the hash of the body.
    pub authorization: String,
}

impl LiveKitEvent {
    /// LiveKit's own type, which keeps web frameworks from parsing the body before it is verified.
    pub const CONTENT_TYPE: &str = "application/webhook+json";

    /// Describes and signs an event. `None` if the key has been revoked.
    #[must_use]
    pub fn new(
        state: &State,
        delivery: &Delivery,
        key: KeyId,
        secrets: &SigningSecrets,
        now: Timestamp,
    ) -> Option<Self> {
        let listed = delivery.meeting.and_then(|id| state.listed_meeting(id)).map(|one| view::room(state, &one));
        let mut event = WebhookEvent {
            event: delivery.event.livekit_name().unwrap_or_else(|| delivery.event.name()).to_owned(),
            id: delivery.id.to_string(),
            created_at: delivery.at.millis() / 1_000,
            room: listed,
            ..WebhookEvent::default()
        };
        if let EventContent::Meeting(meeting) = &delivery.content {
            event.room = Some(view::room(state, meeting));
        }
        if let EventContent::Participant(participant) = &delivery.content {
            let mut info = view::participant(participant);
            if matches!(delivery.event, Kind::ParticipantLeft | Kind::ParticipantRemoved) {
                info.set_state(Status::Disconnected);
                info.set_disconnect_reason(view::disconnect_reason(participant));
            } else if matches!(delivery.event, Kind::TrackPublished | Kind::TrackUnpublished) {
                event.track = info.tracks.pop();
                info = ParticipantInfo { sid: info.sid, identity: info.identity, ..ParticipantInfo::default() };
            }
            event.participant = Some(info);
        }
        let body = serde_json::to_string(&event).ok()?;
        let claims = Claims { sha256: STANDARD.encode(digest(&SHA256, body.as_bytes())), ..Claims::default() };
        let key = Key::open(state.livekit_key(key)?.clone(), secrets)?;
        Some(Self { body, authorization: token::sign(claims, &key, now) })
    }
}
