//! The JSON representation of meetings.

use plenary_calendar::rule::Rule;
use plenary_directory::model::{
    AttendeePermissions, BreakoutPermissions, ChatHistory, Features, Meeting, MeetingId, MeetingStatus, MeetingType,
    ParticipantId, PrivateChat, RecordingAccess, RecordingConfig, Recurrence, RoomId, TenantId, Timestamp, UserId,
    WebinarSettings,
};
use plenary_directory::state::{Attendance, State};
use plenary_protocol::{FeatureName, LiveCaptionsInfo, MeetingSettings, MeetingState, PermissionName};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Map, Value};

use super::draft::SERVER_META_KEY;
use crate::auth::{CodeKey, MeetingCode};
use crate::features::participants::view::denied_permission;
use crate::features::participants::webrtc::view::{RtcIceServer, WebrtcConfig};
use crate::features::telephone::view::DialIn;

/// A meeting in a list.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct MeetingSummary {
    id: MeetingId,
    /// The short code, which also works in the link `/m/CODE`. Webhook events and data exports don't have it.
    #[serde(skip_serializing_if = "Option::is_none")]
    code: Option<MeetingCode>,
    meeting_name: String,
    meeting_start_time: Timestamp,
    meeting_end_time: Option<Timestamp>,
    /// The user ids and email addresses of the invited people.
    participants: Vec<String>,
    /// Always true.
    is_active: bool,
    status: MeetingState,
    meeting_type: MeetingTypeName,
    /// Media and chat are end-to-end encrypted.
    e2ee: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "MeetingType")]
pub(crate) enum MeetingTypeName {
    Instant,
    Scheduled,
    Recurring,
}

impl MeetingSummary {
    pub(super) fn new(meeting: &Meeting) -> Self {
        Self {
            id: meeting.id,
            code: None,
            meeting_name: meeting.name.clone(),
            meeting_start_time: meeting.effective_start(),
            meeting_end_time: meeting.end_time,
            participants: meeting.invited.clone(),
            is_active: true,
            status: meeting_state(meeting.status),
            meeting_type: match meeting.meeting_type {
                MeetingType::Instant => MeetingTypeName::Instant,
                MeetingType::Scheduled => MeetingTypeName::Scheduled,
                MeetingType::Recurring => MeetingTypeName::Recurring,
            },
            e2ee: meeting.e2ee,
        }
    }

    pub(super) fn without_invitees(self) -> Self {
        Self { participants: Vec::new(), ..self }
    }

    pub(crate) fn with_code(self, key: &CodeKey) -> Self {
        Self { code: Some(key.of_meeting(self.id)), ..self }
    }
}

/// A meeting. Its password is never included.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Meeting")]
pub(crate) struct MeetingView {
    #[serde(flatten)]
    summary: MeetingSummary,
    /// The page of the call. Present in the response that creates the meeting.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) join_url: Option<String>,
    /// The tenant.
    campus_id: TenantId,
    creator_id: UserId,
    meeting_description: String,
    meeting_location: String,
    meeting_meta_data: MeetingMetadata,
    max_participants: u32,
    has_password: bool,
    /// People without an invitation wait until a host admits them.
    waiting_room_enabled: bool,
    /// Everyone except hosts and co-hosts waits until a host admits them.
    require_host_approval: bool,
    /// People can join without signing in.
    guests_allowed: bool,
    locked: bool,
    /// Present, and `true`, for a visit to a personal room, which can't be reopened.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_personal: bool,
    recurrence: Option<RecurrenceView>,
    features: Features,
    attendee_permissions: AttendeePermissions,
    /// Absent while it is `everyone`.
    #[serde(skip_serializing_if = "Option::is_none")]
    private_chat: Option<PrivateChat>,
    /// Absent while it is `visible`.
    #[serde(skip_serializing_if = "Option::is_none")]
    chat_history: Option<ChatHistory>,
    recording_config: RecordingConfig,
    /// Absent while it is `tracks`.
    #[serde(skip_serializing_if = "Option::is_none")]
    recording_access: Option<RecordingAccess>,
    /// Absent while all of them are off.
    #[serde(skip_serializing_if = "Option::is_none")]
    webinar: Option<WebinarSettings>,
    /// Absent while both are `false`.
    #[serde(skip_serializing_if = "Option::is_none")]
    breakout_permissions: Option<BreakoutPermissions>,
    /// Absent while it is `false`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    telephone_enabled: bool,
    /// Present if the settings let people join by telephone. Webhook events and data exports don't have it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) telephone: Option<DialIn>,
    started_at: Option<Timestamp>,
    ended_at: Option<Timestamp>,
    /// Always false.
    is_deleted: bool,
    created_at: Timestamp,
    updated_at: Timestamp,
}

impl MeetingView {
    pub(crate) fn new(meeting: &Meeting) -> Self {
        Self {
            summary: MeetingSummary::new(meeting),
            join_url: None,
            campus_id: meeting.tenant.clone(),
            creator_id: meeting.creator.clone(),
            meeting_description: meeting.description.clone(),
            meeting_location: meeting.location.clone(),
            meeting_meta_data: MeetingMetadata::new(meeting),
            max_participants: meeting.max_participants,
            has_password: meeting.password_hash.is_some(),
            waiting_room_enabled: meeting.waiting_room_enabled,
            require_host_approval: meeting.require_host_approval,
            guests_allowed: meeting.guests_allowed,
            locked: meeting.locked,
            is_personal: meeting.is_personal,
            recurrence: meeting.recurrence.clone().map(RecurrenceView::new),
            features: meeting.features,
            attendee_permissions: AttendeePermissions::denying(meeting.denied.iter().copied()),
            private_chat: unless_default(meeting.private_chat),
            chat_history: unless_default(meeting.chat_history),
            recording_config: meeting.recording.clone(),
            recording_access: unless_default(meeting.chosen_recording_access()),
            webinar: unless_default(meeting.webinar),
            breakout_permissions: unless_default(meeting.breakout_permissions),
            telephone_enabled: meeting.telephone_enabled,
            telephone: None,
            started_at: meeting.started_at,
            ended_at: meeting.ended_at,
            is_deleted: false,
            created_at: meeting.created_at,
            updated_at: meeting.updated_at,
        }
    }

    pub(crate) fn with_code(self, key: &CodeKey) -> Self {
        Self { summary: self.summary.with_code(key), ..self }
    }

    pub(super) fn without_invitees(self) -> Self {
        Self { summary: self.summary.without_invitees(), ..self }
    }
}

/// Responses leave out newer settings that have their default value, and so stay as the contract describes them.
fn unless_default<T: Default + PartialEq>(value: T) -> Option<T> {
    (value != T::default()).then_some(value)
}

/// The application's own metadata, plus the server's `webrtc_config`.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct MeetingMetadata {
    #[serde(flatten)]
    custom: Map<String, Value>,
    webrtc_config: RouterConfig,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct RouterConfig {
    router_id: RoomId,
    transport_options: TransportOptions,
}

#[derive(Debug, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct TransportOptions {
    enable_udp: bool,
    enable_tcp: bool,
    prefer_udp: bool,
}

impl MeetingMetadata {
    fn new(meeting: &Meeting) -> Self {
        let mut custom: Map<String, Value> = serde_json::from_str(&meeting.meta_data).unwrap_or_default();
        custom.remove(SERVER_META_KEY);
        let transport_options = TransportOptions { enable_udp: true, enable_tcp: true, prefer_udp: true };
        Self { custom, webrtc_config: RouterConfig { router_id: meeting.room, transport_options } }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Recurrence")]
pub(crate) struct RecurrenceView {
    /// An RFC 5545 recurrence rule, such as `FREQ=WEEKLY;BYDAY=MO`.
    rrule: String,
    /// The rule's IANA time zone, such as `Europe/Berlin`.
    timezone: String,
    /// The start times of cancelled occurrences.
    except: Vec<Timestamp>,
    /// The start times of additional occurrences.
    also: Vec<Timestamp>,
    moved: Vec<MovedOccurrenceView>,
}

#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "MovedOccurrence")]
pub(crate) struct MovedOccurrenceView {
    original_start_time: Timestamp,
    start_time: Timestamp,
}

impl RecurrenceView {
    fn new(Recurrence { rule, timezone, except, also, moved }: Recurrence) -> Self {
        let moved = moved.iter().map(|one| MovedOccurrenceView { original_start_time: one.from, start_time: one.to });
        // Normalise rules stored by version 0.1, which would be rejected if a client sent them back unchanged.
        let rrule = Rule::parse_stored(&rule).map(|rule| rule.to_string()).unwrap_or(rule);
        Self { rrule, timezone, except, also, moved: moved.collect() }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct OccurrenceList {
    pub(crate) occurrences: Vec<Occurrence>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Occurrence {
    /// The start time, which identifies the occurrence in paths.
    id: Timestamp,
    start_time: Timestamp,
    end_time: Option<Timestamp>,
}

impl Occurrence {
    /// Builds the occurrence that starts at `start_time`. It has the same duration as the first occurrence.
    pub(super) fn new(meeting: &Meeting, start_time: Timestamp) -> Self {
        let duration = meeting.start_time.zip(meeting.end_time).map(|(start, end)| end.millis() - start.millis());
        let end_time = duration.map(|duration| Timestamp::from_millis(start_time.millis() + duration));
        Self { id: start_time, start_time, end_time }
    }
}

/// A meeting with its live statistics.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct MeetingDetails {
    #[serde(flatten)]
    pub(crate) meeting: MeetingView,
    pub(crate) live_stats: RatedMeetingActivity,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct MeetingActivity {
    /// The number of connected participants.
    participant_count: u32,
    /// The number of viewers.
    audience_count: u32,
    peak_participants: u32,
    duration_minutes: u64,
    start_time: Option<Timestamp>,
}

impl MeetingActivity {
    pub(super) fn new(state: &State, meeting: &Meeting, now: Timestamp) -> Self {
        Self {
            participant_count: state.connected_count(meeting.id),
            audience_count: state.audience(meeting.id),
            peak_participants: meeting.peak_participants,
            duration_minutes: duration_minutes(meeting, now),
            start_time: meeting.started_at,
        }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct RatedMeetingActivity {
    #[serde(flatten)]
    pub(crate) activity: MeetingActivity,
    /// The estimated audio quality as a mean opinion score from 1 to 5; 0 if it is unknown.
    pub(crate) quality_score: f64,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct StartedMeeting {
    pub(crate) id: MeetingId,
    pub(crate) status: MeetingState,
    pub(crate) webrtc_config: StartWebrtcConfig,
    pub(crate) live_stats: MeetingActivity,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct StartWebrtcConfig {
    #[serde(flatten)]
    pub(crate) config: WebrtcConfig,
    /// The same as `ice_servers`.
    pub(crate) turn_servers: Vec<RtcIceServer>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct MeetingStatusChange {
    pub(crate) id: MeetingId,
    pub(crate) status: MeetingState,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Departure {
    pub(crate) participant_id: ParticipantId,
    pub(crate) left_at: Option<Timestamp>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct EndedMeeting {
    pub(crate) id: MeetingId,
    /// The meeting's new status; `scheduled` if the meeting is recurring.
    pub(crate) status: MeetingState,
    pub(crate) final_stats: FinalStatistics,
}

#[derive(Debug, Default, Serialize, JsonSchema)]
pub(crate) struct FinalStatistics {
    pub(crate) duration_minutes: u64,
    /// The highest number of simultaneously connected participants.
    pub(crate) max_participants: u32,
    pub(crate) total_chat_messages: u64,
    /// The player page of the latest recording.
    pub(crate) recording_url: Option<String>,
}

/// The elapsed time of a live meeting, or the total duration of an ended one, in milliseconds. 0 before the start.
pub(crate) fn duration(meeting: &Meeting, now: Timestamp) -> u64 {
    let Some(start) = meeting.started_at else { return 0 };
    meeting.ended_at.unwrap_or(now).millis_since(start)
}

pub(crate) fn duration_minutes(meeting: &Meeting, now: Timestamp) -> u64 {
    duration(meeting, now) / 60_000
}

/// The meeting-wide settings that signalling sends to all participants.
pub(crate) fn settings_of(state: &State, meeting: &Meeting) -> MeetingSettings {
    let features = meeting.features;
    let disabled = [
        (features.audio_enabled, FeatureName::Audio),
        (features.video_enabled, FeatureName::Video),
        (features.screen_sharing_enabled, FeatureName::ScreenSharing),
        (features.chat_enabled, FeatureName::Chat),
        (features.hand_raise_enabled, FeatureName::HandRaise),
        (features.whiteboard_enabled, FeatureName::Whiteboard),
        (!features.questions_disabled, FeatureName::Questions),
        (meeting.can_be_recorded(), FeatureName::Recording),
    ];
    let BreakoutPermissions { share_screen, draw } = meeting.breakout_permissions;
    let in_breakout_rooms = [share_screen.then_some(PermissionName::ShareScreen), draw.then_some(PermissionName::Draw)];
    MeetingSettings {
        in_breakout_rooms: in_breakout_rooms.into_iter().flatten().collect(),
        backstage: state.is_backstage(meeting.id),
        review_questions: meeting.webinar.review_questions,
        presenters_answer: meeting.webinar.presenters_answer,
        locked: meeting.locked,
        waiting_room: meeting.waiting_room_enabled || meeting.require_host_approval,
        has_password: meeting.password_hash.is_some(),
        private_chat_limited: meeting.private_chat == PrivateChat::Hosts || meeting.is_webinar(),
        chat_history_hidden: meeting.chat_history == ChatHistory::Hidden,
        denied: meeting.denied.iter().filter_map(|permission| denied_permission(*permission)).collect(),
        disabled: disabled.into_iter().filter(|(is_enabled, _)| !is_enabled).map(|(_, name)| name).collect(),
        live_captions: state.live_captions(meeting.id).map(|live| LiveCaptionsInfo { language: live.language.clone() }),
        policy: None,
        max_participants: None,
    }
}

/// Converts a meeting's status to its signalling equivalent.
pub(crate) const fn meeting_state(status: MeetingStatus) -> MeetingState {
    match status {
        MeetingStatus::Scheduled => MeetingState::Scheduled,
        MeetingStatus::Live => MeetingState::Live,
        MeetingStatus::Paused => MeetingState::Paused,
        MeetingStatus::Ended => MeetingState::Ended,
    }
}

/// The activity of all attendees up to `now`, or up to the end of the meeting.
pub(crate) fn attendance(state: &State, meeting: &Meeting, now: Timestamp) -> Attendance {
    state.attendance(meeting.id, meeting.ended_at.unwrap_or(now), duration(meeting, now))
}
