//! The roster and the tracks of participants.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::webinars::StageName;

/// A participant in the roster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Member {
    /// The participant id.
    pub id: String,
    /// The display name.
    pub name: String,
    /// `host`, `co_host`, `presenter` or `attendee`.
    pub role: String,
    /// The published tracks.
    pub tracks: Vec<TrackInfo>,
    /// The participant has lost the connection and may return.
    #[serde(default)]
    pub reconnecting: bool,
    /// When the participant raised their hand, as an RFC 3339 time in UTC. Absent while it is not raised. Sort by this time, and
    /// then by `id`, to get the order in which hands were raised.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hand_raised_at: Option<String>,
    /// When the participant was spotlighted, as an RFC 3339 time in UTC. Absent if they are not. Sort by this time and
    /// then by `id`, so that all clients show the same order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub spotlighted_at: Option<String>,
    /// Values that applications have attached to the participant, by name. Absent if there are none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub attributes: BTreeMap<String, String>,
    /// The participant stands in for a host who is away, with the rights of a co-host. They become host if no host returns
    /// within 10 minutes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub acting_host: bool,
    /// The participant has no account. They can be made co-host, but not host, and get a new id when they join again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub guest: bool,
    /// Show the participant as a guest: neither the organisation nor an application vouches for their name. Unlike
    /// `guest`, this includes users with a guest token, and excludes the WHIP and WHEP clients of other users.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unverified: bool,
    /// The participant has joined by telephone. They have only audio, and `name` is a masked number until a host changes it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub telephone: bool,
    /// A host has allowed this participant to unmute, even though `settings` forbids attendees to do so.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub may_unmute: bool,
    /// A host has allowed this participant to turn on their camera, even though `settings` forbids attendees to do so.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub may_use_camera: bool,
    /// Present while an attendee is invited on stage, or has accepted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stage: Option<StageName>,
    /// A host has allowed this participant to write captions. Hosts and co-hosts can always write them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub may_caption: bool,
    /// The id of the breakout room that the participant is in. Absent in the main room. Clients receive audio, video,
    /// messages and reactions only from participants in the same room.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub breakout_room: Option<String>,
    /// The id of the breakout room that the participant goes to when the rooms open. Absent if there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub assigned_room: Option<String>,
    /// When the participant asked a host for help in their breakout room, as an RFC 3339 time in UTC. Absent if there
    /// is no open request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub asked_for_help_at: Option<String>,
}

/// A published track.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TrackInfo {
    /// The source of the track.
    pub source: SourceName,
    /// The track is published, but muted.
    #[serde(default)]
    pub muted: bool,
}

/// A change to the roster.
#[expect(clippy::large_enum_variant, reason = "most changes are of the larger kind")]
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "change", rename_all = "snake_case")]
pub enum RosterChange {
    /// A participant joined or changed.
    Set {
        /// The participant's current data.
        member: Member,
    },
    /// A participant left.
    Left {
        /// The participant's id.
        id: String,
    },
}

/// The source of a track.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum SourceName {
    /// The microphone.
    Microphone,
    /// The camera.
    Camera,
    /// A shared screen.
    Screen,
    /// The audio of a shared screen.
    ScreenAudio,
}
