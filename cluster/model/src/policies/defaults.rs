//! The meeting settings that a policy can preset and lock.
//!
//! The values of each setting are ordered from loose to strict. A lock is a bound and not a fixed value, so applying it
//! to an existing meeting can never expose anything.

use std::borrow::Cow;
use std::collections::BTreeSet;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Serialize, Serializer};

use crate::{AttendeePermissions, ChatHistory, Meeting, Permission, PrivateChat, RecordingAccess};

/// A meeting setting that a policy can lock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum LockableSetting {
    WaitingRoomEnabled,
    GuestsAllowed,
    PrivateChat,
    ChatHistory,
    RecordingAccess,
    RecordingEnabled,
    MaxParticipants,
    /// One of the permissions of attendees.
    Attendees(Permission),
}

impl LockableSetting {
    pub const ALL: [Self; 20] = [
        Self::WaitingRoomEnabled,
        Self::GuestsAllowed,
        Self::PrivateChat,
        Self::ChatHistory,
        Self::RecordingAccess,
        Self::RecordingEnabled,
        Self::MaxParticipants,
        Self::Attendees(Permission::ShareScreen),
        Self::Attendees(Permission::Chat),
        Self::Attendees(Permission::Unmute),
        Self::Attendees(Permission::Rename),
        Self::Attendees(Permission::React),
        Self::Attendees(Permission::ShareFiles),
        Self::Attendees(Permission::Draw),
        Self::Attendees(Permission::Camera),
        Self::Attendees(Permission::JoinUnmuted),
        Self::Attendees(Permission::SeeAttendees),
        Self::Attendees(Permission::Ask),
        Self::Attendees(Permission::AskAnonymously),
        Self::Attendees(Permission::EditNotes),
    ];

    /// The name in the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::WaitingRoomEnabled => "waiting_room_enabled",
            Self::GuestsAllowed => "guests_allowed",
            Self::PrivateChat => "private_chat",
            Self::ChatHistory => "chat_history",
            Self::RecordingAccess => "recording_access",
            Self::RecordingEnabled => "recording_enabled",
            Self::MaxParticipants => "max_participants",
            Self::Attendees(Permission::ShareScreen) => "attendee_permissions.share_screen",
            Self::Attendees(Permission::Chat) => "attendee_permissions.chat",
            Self::Attendees(Permission::Unmute) => "attendee_permissions.unmute",
            Self::Attendees(Permission::Rename) => "attendee_permissions.rename",
            Self::Attendees(Permission::React) => "attendee_permissions.react",
            Self::Attendees(Permission::ShareFiles) => "attendee_permissions.share_files",
            Self::Attendees(Permission::Draw) => "attendee_permissions.draw",
            Self::Attendees(Permission::Caption) => "attendee_permissions.caption",
            Self::Attendees(Permission::Camera) => "attendee_permissions.camera",
            Self::Attendees(Permission::JoinUnmuted) => "attendee_permissions.join_unmuted",
            Self::Attendees(Permission::SeeAttendees) => "attendee_permissions.see_attendees",
            Self::Attendees(Permission::Ask) => "attendee_permissions.ask",
            Self::Attendees(Permission::AskAnonymously) => "attendee_permissions.ask_anonymously",
            Self::Attendees(Permission::EditNotes) => "attendee_permissions.edit_notes",
        }
    }
}

impl Serialize for LockableSetting {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(self.name())
    }
}

impl JsonSchema for LockableSetting {
    fn schema_name() -> Cow<'static, str> {
        "LockableSetting".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        let names = Self::ALL.map(Self::name);
        json_schema!({ "description": "A meeting setting that a policy can lock.", "type": "string", "enum": names })
    }
}

/// The settings that a new meeting begins with.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
pub struct MeetingDefaults {
    pub waiting_room_enabled: bool,
    /// `true` applies only to meetings that a password or a waiting room protects.
    pub guests_allowed: bool,
    pub private_chat: PrivateChat,
    pub chat_history: ChatHistory,
    pub recording_access: RecordingAccess,
    pub recording_enabled: bool,
    /// Absent while attendees may do everything.
    #[serde(skip_serializing_if = "AttendeePermissions::is_open")]
    pub attendee_permissions: AttendeePermissions,
    /// The participant limit. Absent if the policy sets none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_participants: Option<u32>,
    /// Present, and `true`, if people can join by telephone. It has no lock: deny the right `admit_callers` instead.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub telephone_enabled: bool,
}

/// The loosest values of the settings that can be locked.
impl Default for MeetingDefaults {
    fn default() -> Self {
        Self {
            waiting_room_enabled: false,
            guests_allowed: true,
            private_chat: PrivateChat::Everyone,
            chat_history: ChatHistory::Visible,
            recording_access: RecordingAccess::Tracks,
            recording_enabled: true,
            attendee_permissions: AttendeePermissions::default(),
            max_participants: None,
            telephone_enabled: false,
        }
    }
}

impl MeetingDefaults {
    /// The defaults where a policy sets none.
    #[must_use]
    pub fn usual() -> Self {
        Self { recording_access: RecordingAccess::Download, ..Self::default() }
    }

    /// The current values in a meeting.
    #[must_use]
    pub fn of(meeting: &Meeting) -> Self {
        Self {
            waiting_room_enabled: meeting.waiting_room_enabled,
            guests_allowed: meeting.guests_allowed,
            private_chat: meeting.private_chat,
            chat_history: meeting.chat_history,
            recording_access: meeting.recording_access,
            recording_enabled: meeting.features.recording_enabled,
            attendee_permissions: AttendeePermissions::denying(meeting.denied.iter().copied()),
            max_participants: Some(meeting.max_participants),
            telephone_enabled: meeting.telephone_enabled,
        }
    }

    /// The settings in which these values are looser than the `other` ones.
    pub fn looser_than(self, other: Self) -> impl Iterator<Item = LockableSetting> {
        LockableSetting::ALL.into_iter().filter(move |setting| match setting {
            LockableSetting::WaitingRoomEnabled => !self.waiting_room_enabled && other.waiting_room_enabled,
            LockableSetting::GuestsAllowed => self.guests_allowed && !other.guests_allowed,
            LockableSetting::PrivateChat => {
                (self.private_chat, other.private_chat) == (PrivateChat::Everyone, PrivateChat::Hosts)
            }
            LockableSetting::ChatHistory => {
                (self.chat_history, other.chat_history) == (ChatHistory::Visible, ChatHistory::Hidden)
            }
            LockableSetting::RecordingAccess => self.recording_access > other.recording_access,
            LockableSetting::RecordingEnabled => self.recording_enabled && !other.recording_enabled,
            LockableSetting::MaxParticipants => {
                other.max_participants.is_some_and(|most| self.max_participants.is_none_or(|own| own > most))
            }
            LockableSetting::Attendees(permission) => {
                self.attendee_permissions.allows(*permission) && !other.attendee_permissions.allows(*permission)
            }
        })
    }

    /// The stricter value of each setting.
    #[must_use]
    pub fn within(self, limits: Self) -> Self {
        self.looser_than(limits).fold(self, |values, setting| values.with(setting, limits))
    }

    /// These values for the given settings, and the loosest for all others.
    pub(super) fn only(self, settings: &BTreeSet<LockableSetting>) -> Self {
        settings.iter().fold(Self::default(), |values, setting| values.with(*setting, self))
    }

    const fn with(mut self, setting: LockableSetting, from: Self) -> Self {
        match setting {
            LockableSetting::WaitingRoomEnabled => self.waiting_room_enabled = from.waiting_room_enabled,
            LockableSetting::GuestsAllowed => self.guests_allowed = from.guests_allowed,
            LockableSetting::PrivateChat => self.private_chat = from.private_chat,
            LockableSetting::ChatHistory => self.chat_history = from.chat_history,
            LockableSetting::RecordingAccess => self.recording_access = from.recording_access,
            LockableSetting::RecordingEnabled => self.recording_enabled = from.recording_enabled,
            LockableSetting::MaxParticipants => self.max_participants = from.max_participants,
            LockableSetting::Attendees(permission) => {
                let is_granted = from.attendee_permissions.allows(permission);
                self.attendee_permissions = self.attendee_permissions.with(permission, is_granted);
            }
        }
        self
    }
}
