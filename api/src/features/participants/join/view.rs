//! The response to a join.

use plenary_directory::model::{Meeting, MeetingId, MeetingStatus, ParticipantId, ParticipantStatus, UserId};
use plenary_directory::state::State;
use schemars::JsonSchema;
use serde::Serialize;

use super::RoomToken;
use crate::app::App;
use crate::features::participants::rejoin::Joiner;
use crate::features::participants::view::RoleName;
use crate::features::participants::webrtc::view::WebrtcConfig;
use crate::features::recordings::summary::{is_recorded, needs_consent};

/// The tokens and settings that a client needs to connect to a meeting.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct MeetingAccess {
    /// The room token, for `join` on `/ws` and as a bearer token.
    access_token: String,
    /// The request had a user token or the web client's cookie, which scripts cannot read.
    signed_in: bool,
    /// A bearer token for joining again as the same participant. `null` for viewers, for joins that use an API key or
    /// the cookie, and while any node of the cluster lacks support for rejoin tokens.
    rejoin_token: Option<String>,
    participant_id: ParticipantId,
    role: RoleName,
    status: JoinStatus,
    webrtc_config: WebrtcConfig,
    meeting_info: JoinedMeeting,
    recording: JoinRecordingNotice,
}

/// `waiting` until the meeting starts and a host admits the participant; otherwise the meeting's status.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum JoinStatus {
    Waiting,
    Live,
    Paused,
    Ended,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct JoinedMeeting {
    id: MeetingId,
    name: String,
    /// The meeting's creator.
    host: UserId,
    features_enabled: EnabledFeatures,
    /// Media and chat are end-to-end encrypted.
    e2ee: bool,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct EnabledFeatures {
    audio: bool,
    video: bool,
    chat: bool,
    screen_share: bool,
    recording: bool,
    speech_recognition: bool,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct JoinRecordingNotice {
    /// The participant's room is being recorded.
    is_active: bool,
    /// The client must ask the participant for consent to be recorded.
    consent_needed: bool,
}

impl MeetingAccess {
    pub(super) fn new(app: &App, state: &State, meeting: &Meeting, joined: RoomToken, joiner: &Joiner) -> Self {
        let RoomToken { grant, token, .. } = joined;
        let (record, features) = (state.participant(meeting.id, grant.participant), meeting.features);
        Self {
            access_token: token,
            signed_in: joiner.is_signed_in(),
            rejoin_token: record.and_then(|record| joiner.rejoin_token(app, state, record)),
            participant_id: grant.participant,
            role: grant.role.into(),
            status: match meeting.status {
                _ if record.is_some_and(|record| record.status == ParticipantStatus::Waiting) => JoinStatus::Waiting,
                _ if grant.standing(state, meeting).waits_for_live()
                    || grant.audience && state.is_backstage(meeting.id) =>
                {
                    JoinStatus::Waiting
                }
                MeetingStatus::Scheduled => JoinStatus::Waiting,
                MeetingStatus::Live => JoinStatus::Live,
                MeetingStatus::Paused => JoinStatus::Paused,
                MeetingStatus::Ended => JoinStatus::Ended,
            },
            webrtc_config: WebrtcConfig::new(meeting.room, app.ice_servers(&grant.participant)),
            meeting_info: JoinedMeeting {
                id: meeting.id,
                name: meeting.name.clone(),
                host: meeting.creator.clone(),
                features_enabled: EnabledFeatures {
                    audio: features.audio_enabled,
                    video: features.video_enabled,
                    chat: features.chat_enabled,
                    screen_share: features.screen_sharing_enabled,
                    recording: meeting.can_be_recorded(),
                    speech_recognition: app.settings.speech_recognition && !meeting.e2ee,
                },
                e2ee: meeting.e2ee,
            },
            recording: JoinRecordingNotice {
                is_active: is_recorded(state, meeting.id, record.and_then(|record| record.room)),
                consent_needed: record.is_some_and(|record| needs_consent(state, record)),
            },
        }
    }

    pub(super) fn is_waiting(&self) -> bool {
        self.status == JoinStatus::Waiting
    }
}
