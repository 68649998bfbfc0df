//! The state and settings of a meeting.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::captions::LiveCaptionsInfo;
use crate::moderation::PermissionName;

/// The meeting.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct MeetingInfo {
    /// The id of the meeting.
    pub id: String,
    /// The title of the meeting.
    pub name: String,
    /// Present, and `true`, if the meeting is end-to-end encrypted.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub e2ee: bool,
}

/// The state of a meeting.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum MeetingState {
    /// The meeting has not started.
    Scheduled,
    /// The meeting is in progress.
    Live,
    /// The meeting is in progress, but no media is forwarded.
    Paused,
    /// The meeting has ended.
    Ended,
}

/// The meeting settings that affect all participants.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize, JsonSchema)]
pub struct MeetingSettings {
    /// Only hosts, co-hosts and people who have already been in the meeting can join.
    pub locked: bool,
    /// The waiting room is on: see `waiting_room_enabled` and `require_host_approval` in the REST API.
    pub waiting_room: bool,
    /// People without an invitation need the password, or the hosts' invitation link.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_password: bool,
    /// The sender or the recipient of a private message must be a host or co-host: see `private_chat` in the REST API.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub private_chat_limited: bool,
    /// Only hosts and co-hosts get the chat from before they joined: see `chat_history` in the REST API.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub chat_history_hidden: bool,
    /// The permissions that are denied to attendees. Hosts, co-hosts and presenters still have them.
    pub denied: Vec<PermissionName>,
    /// The permissions that attendees have in a breakout room even if they are `denied`. They can always unmute there.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub in_breakout_rooms: Vec<PermissionName>,
    /// The meeting has not gone live yet: attendees wait, and nothing can be recorded or streamed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub backstage: bool,
    /// New questions are `pending` until a host or co-host approves them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub review_questions: bool,
    /// Presenters can answer questions.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub presenters_answer: bool,
    /// The features that are turned off for everyone.
    pub disabled: Vec<FeatureName>,
    /// Present while automatic captions are on: see `captions`. Participants can write captions even while they are
    /// off.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub live_captions: Option<LiveCaptionsInfo>,
    /// Present if the tenant has a policy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub policy: Option<PolicyInfo>,
    /// The participant limit. Only hosts and co-hosts receive this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_participants: Option<u32>,
}

/// What the tenant's policy means for this participant: see `policy` in `GET /api/me`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PolicyInfo {
    /// The participant's rights, such as `record`. Their role in the meeting must allow an action too.
    pub rights: Vec<String>,
    /// The settings that hosts can't loosen, such as `private_chat`.
    pub locked: Vec<String>,
    /// People without an account can't be made host or co-host.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub guests_cannot_host: bool,
    /// The highest participant limit that hosts can set. Absent if the policy does not lock it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_participants: Option<u32>,
}

/// A meeting feature that can be turned off with `features` in the REST API.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum FeatureName {
    /// Microphones.
    Audio,
    /// Cameras.
    Video,
    /// Shared screens.
    ScreenSharing,
    /// The chat.
    Chat,
    /// Raised hands.
    HandRaise,
    /// The whiteboard.
    Whiteboard,
    /// Questions to the hosts.
    Questions,
    /// Recordings.
    Recording,
}
