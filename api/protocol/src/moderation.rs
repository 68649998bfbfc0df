//! The waiting room and the permissions of attendees.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::nodes::StandbyNode;

/// The status of a client that waits to join.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Waiting {
    /// The event that the client waits for.
    #[serde(rename = "for")]
    pub what: WaitingFor,
    /// The names of the hosts and co-hosts who are present. If none is present, the creator's name, if known.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub hosts: Vec<String>,
    /// The hosts' message to the waiting room.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message: Option<WaitingRoomMessage>,
    /// The nodes to fall back to if this one fails. Send `join` there with the latest room token to keep the position
    /// in the waiting room.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub standbys: Vec<StandbyNode>,
}

/// The event that a waiting client waits for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum WaitingFor {
    /// A host must admit the client.
    Host,
    /// The meeting must start.
    Start,
}

/// The hosts' message to the waiting room.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WaitingRoomMessage {
    /// The text.
    pub text: String,
    /// The name of the host.
    pub name: String,
    /// When the message was written, as an RFC 3339 time in UTC.
    pub timestamp: String,
}

/// A person in the waiting room.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WaitingPerson {
    /// The participant id.
    pub id: String,
    /// The name that the person joined with.
    pub name: String,
    /// The person is a guest.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unverified: bool,
    /// The person has joined by telephone.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub telephone: bool,
}

/// A permission that hosts can withhold from attendees.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum PermissionName {
    /// Share the screen.
    ShareScreen,
    /// Write chat messages.
    Chat,
    /// Unmute the microphone. A host can allow this for individual participants: see their `may_unmute` field.
    Unmute,
    /// Change one's own name.
    Rename,
    /// Send reactions.
    React,
    /// Send files in the chat.
    ShareFiles,
    /// Draw on whiteboards and shared screens, and create and show whiteboards.
    Draw,
    /// Turn on the camera. A host can allow this for individual participants: see their `may_use_camera` field.
    Camera,
    /// Join with the microphone on. Without it, attendees are muted on entry.
    JoinUnmuted,
    /// See the other attendees. Without it, the meeting is a webinar: the roster of an attendee has only themselves and
    /// those on stage.
    SeeAttendees,
    /// Ask questions.
    Ask,
    /// Ask questions without one's name.
    AskAnonymously,
    /// Edit the shared notes. This needs `chat` and `see_attendees` too.
    EditNotes,
}
