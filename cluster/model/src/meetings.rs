//! The meeting record.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use super::{
    MeetingId, NodeId, Participant, RegistrationMode, Role, RoomId, TenantId, Timestamp, UserId, WebinarSettings,
    is_same_address,
};

/// How a meeting is planned and started.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum MeetingType {
    /// Starts when its host joins.
    Instant,
    /// Has a start time.
    #[default]
    Scheduled,
    /// Repeats; see [`Recurrence`].
    Recurring,
}

/// The recurrence rule of a meeting. The first occurrence is the meeting's own start time.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Recurrence {
    /// An `RRULE` value of RFC 5545, without the property name.
    pub rule: String,
    /// The time zone of the rule: a name from the IANA time zone database.
    pub timezone: String,
    /// Excluded occurrences, like `EXDATE`.
    pub except: Vec<Timestamp>,
    /// Additional occurrences, like `RDATE`.
    pub also: Vec<Timestamp>,
    /// Pairs each moved occurrence with its original time. The times are also listed in `also` and `except`, and only
    /// those two lists determine the schedule.
    pub moved: Vec<MovedOccurrence>,
}

/// An occurrence that was rescheduled from the time given by the recurrence rule.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MovedOccurrence {
    /// The time according to the rule.
    pub from: Timestamp,
    pub to: Timestamp,
}

/// What attendees may do in a breakout room, even if they may not in the main room.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, JsonSchema)]
pub struct BreakoutPermissions {
    /// Share a screen, and present slides.
    pub share_screen: bool,
    pub draw: bool,
}

/// The lifecycle status of a meeting.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MeetingStatus {
    /// Not started.
    Scheduled,
    Live,
    /// Over. It can't start again unless a host reopens it.
    Ended,
    /// In progress, but no media is forwarded.
    Paused,
}

/// Which features are enabled in a meeting.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[expect(clippy::struct_excessive_bools, reason = "the contract names most of these switches")]
pub struct Features {
    /// Whether participants may publish cameras.
    pub video_enabled: bool,
    /// Whether participants may publish microphones.
    pub audio_enabled: bool,
    /// Whether participants may share screens.
    pub screen_sharing_enabled: bool,
    pub chat_enabled: bool,
    /// Whether recording may be started.
    pub recording_enabled: bool,
    /// Whether hosts can create and open breakout rooms.
    pub breakout_rooms_enabled: bool,
    pub whiteboard_enabled: bool,
    /// Whether participants may raise their hands.
    pub hand_raise_enabled: bool,
    /// Whether questions are disabled. Records of older versions don't have this field, and allow questions. Responses
    /// include it only when questions are disabled, because applications compare `features` with what they sent.
    #[serde(
        rename = "questions_enabled",
        serialize_with = "serialize_negated",
        skip_serializing_if = "std::ops::Not::not"
    )]
    #[schemars(description = "Present, and `false`, only if participants can't ask questions.")]
    pub questions_disabled: bool,
}

fn serialize_negated<S: Serializer>(off: &bool, to: S) -> Result<S::Ok, S::Error> {
    to.serialize_bool(!off)
}

impl Features {
    /// Whether these enable anything that `other` does not.
    #[must_use]
    pub fn exceed(self, other: Self) -> bool {
        self.switches().into_iter().zip(other.switches()).any(|(own, other)| own && !other)
    }

    const fn switches(self) -> [bool; 9] {
        let Self {
            video_enabled: video,
            audio_enabled: audio,
            screen_sharing_enabled: screens,
            chat_enabled: chat,
            recording_enabled: recording,
            breakout_rooms_enabled: breakouts,
            whiteboard_enabled: whiteboard,
            hand_raise_enabled: hands,
            questions_disabled,
        } = self;
        [video, audio, screens, chat, recording, breakouts, whiteboard, hands, !questions_disabled]
    }
}

impl Default for Features {
    fn default() -> Self {
        Self {
            video_enabled: true,
            audio_enabled: true,
            screen_sharing_enabled: true,
            chat_enabled: true,
            recording_enabled: true,
            breakout_rooms_enabled: false,
            whiteboard_enabled: true,
            hand_raise_enabled: true,
            questions_disabled: false,
        }
    }
}

/// An action that can be restricted. Hosts can reserve most of these for hosts, co-hosts and presenters. An action that
/// the meeting's [`Features`] disable is unavailable to everyone.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Permission {
    ShareScreen,
    /// Write chat messages. Reading is always allowed.
    Chat,
    /// Turn on one's own microphone.
    Unmute,
    /// Change one's own name.
    Rename,
    /// Send reactions.
    React,
    /// Send files in the chat. Downloading is always allowed.
    ShareFiles,
    /// Draw on whiteboards and shared screens.
    Draw,
    /// Write captions. Only hosts, co-hosts and [permitted participants](super::Participant::may_caption) can do this.
    Caption,
    /// Turn on one's own camera.
    Camera,
    /// Arrive with the microphone on. Without it, attendees are muted on entry.
    JoinUnmuted,
    /// See the other attendees. Without it, the meeting is a webinar.
    SeeAttendees,
    /// Ask questions. Upvoting is always allowed.
    Ask,
    /// Ask questions without one's name. This needs [`Self::Ask`] too.
    AskAnonymously,
    /// Edit the shared notes. This needs [`Self::Chat`] and [`Self::SeeAttendees`] too, so that notes are no way around
    /// them.
    EditNotes,
}

impl Permission {
    /// All permissions that a meeting can deny to attendees.
    pub const ALL: [Self; 13] = [
        Self::ShareScreen,
        Self::Chat,
        Self::Unmute,
        Self::Rename,
        Self::React,
        Self::ShareFiles,
        Self::Draw,
        Self::Camera,
        Self::JoinUnmuted,
        Self::SeeAttendees,
        Self::Ask,
        Self::AskAnonymously,
        Self::EditNotes,
    ];

    /// The permissions that can be denied only from cluster version 5 on.
    pub const SINCE_5: [Self; 3] = [Self::Camera, Self::JoinUnmuted, Self::SeeAttendees];

    /// The permissions that can be denied only from cluster version 6 on.
    pub const SINCE_6: [Self; 3] = [Self::Ask, Self::AskAnonymously, Self::EditNotes];

    /// Whether a cluster can be too old to store this permission. Such a one is named only where it is denied.
    #[must_use]
    pub fn is_recent(self) -> bool {
        Self::SINCE_5.contains(&self) || Self::SINCE_6.contains(&self)
    }

    /// The name in the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::ShareScreen => "share_screen",
            Self::Chat => "chat",
            Self::Unmute => "unmute",
            Self::Rename => "rename",
            Self::React => "react",
            Self::ShareFiles => "share_files",
            Self::Draw => "draw",
            Self::Caption => "caption",
            Self::Camera => "camera",
            Self::JoinUnmuted => "join_unmuted",
            Self::SeeAttendees => "see_attendees",
            Self::Ask => "ask",
            Self::AskAnonymously => "ask_anonymously",
            Self::EditNotes => "edit_notes",
        }
    }
}

/// The recording settings of a meeting.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[expect(clippy::struct_excessive_bools, reason = "the contract names these switches")]
pub struct RecordingConfig {
    /// Starts recording when the meeting starts.
    pub auto_record: bool,
    pub record_video: bool,
    pub record_audio: bool,
    pub record_chat: bool,
    /// `local` or `cloud`.
    pub storage_location: String,
    /// Days to keep the recording, ≥ 1; the server's default if absent.
    pub retention_days: Option<u32>,
}

impl Default for RecordingConfig {
    fn default() -> Self {
        Self {
            auto_record: false,
            record_video: true,
            record_audio: true,
            record_chat: true,
            storage_location: "local".to_owned(),
            retention_days: None,
        }
    }
}

/// Who can exchange private messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum PrivateChat {
    /// Any two participants.
    #[default]
    Everyone,
    /// The sender or the recipient must be a host or co-host.
    Hosts,
}

/// Whether people can read the chat from before they joined.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ChatHistory {
    /// Newcomers get the earlier messages.
    #[default]
    Visible,
    /// Only hosts and co-hosts get the messages from before they joined.
    Hidden,
}

/// What attendees may do with a recording. Each level includes the ones before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum RecordingAccess {
    /// Nothing: the recording is for hosts and co-hosts.
    Hosts,
    /// Play it.
    Play,
    /// Download it.
    Download,
    /// Download each participant's separate tracks too.
    #[default]
    Tracks,
}

/// Marks a meeting that nobody uses any more, although nobody has ended it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Idle {
    /// When it was deserted, or last used after that. Like the time of an end, it is never set back.
    pub since: Timestamp,
    /// Whether it has been unused for long enough to be archived.
    pub is_dormant: bool,
}

/// A meeting with its title, times and settings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Meeting {
    pub id: MeetingId,
    /// The tenant that owns the meeting. Users of other tenants have no access.
    pub tenant: TenantId,
    /// The user who created the meeting. They become a host when they join.
    pub creator: UserId,
    /// The title, 1 to 200 characters.
    pub name: String,
    pub description: String,
    pub start_time: Option<Timestamp>,
    pub end_time: Option<Timestamp>,
    pub location: String,
    /// The user ids or email addresses of invited people, as entered.
    pub invited: Vec<String>,
    /// A JSON object defined by the API client, as text of at most 16 KiB.
    pub meta_data: String,
    pub meeting_type: MeetingType,
    /// The maximum number of connected participants, cluster-wide. Hosts count, but are never refused.
    pub max_participants: u32,
    /// An Argon2id hash in PHC string format.
    pub password_hash: Option<String>,
    /// Guests and users without an invitation have to wait until a host admits them.
    pub waiting_room_enabled: bool,
    /// Everyone except hosts has to wait until a host admits them.
    pub require_host_approval: bool,
    /// Whether people without an account may join.
    pub guests_allowed: bool,
    /// Whether joining is limited to hosts and to participants who were admitted before.
    pub locked: bool,
    /// Whether media and chat are end-to-end encrypted. Nodes never learn the secret.
    pub e2ee: bool,
    /// When a host last removed someone while the meeting was encrypted. People who left before need admission again.
    pub last_removal_at: Option<Timestamp>,
    pub features: Features,
    /// The permissions that attendees don't have.
    pub denied: BTreeSet<Permission>,
    pub recording: RecordingConfig,
    /// Set if the meeting is recurring.
    pub recurrence: Option<Recurrence>,
    pub status: MeetingStatus,
    pub room: RoomId,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
    /// When the meeting last went live.
    pub started_at: Option<Timestamp>,
    /// When the meeting last ended.
    pub ended_at: Option<Timestamp>,
    /// How many times the meeting has ended. In a recurring meeting, this identifies the occurrence.
    pub occurrence: u32,
    /// The highest number of connected participants so far.
    pub peak_participants: u32,
    /// Log index of the last change to this record. Used as the ETag.
    pub revision: u64,
    /// Whether the texts are too long for version 1 of the record format, which repeats the domain of each address.
    pub long: bool,
    /// Whether the meeting is a visit to its creator's personal room.
    pub is_personal: bool,
    pub private_chat: PrivateChat,
    pub chat_history: ChatHistory,
    /// Read it with [`Self::chosen_recording_access`].
    pub recording_access: RecordingAccess,
    /// Whether somebody has chosen [`RecordingAccess::Tracks`]. Before cluster version 7, it was the default.
    pub offers_tracks: bool,
    /// How often hosts have revoked the invitation link that bypasses the password. Nodes derive the link from it.
    pub revoked_links: u32,
    /// Set in a deserted single meeting, and in a series that has run out.
    pub idle: Option<Idle>,
    pub webinar: WebinarSettings,
    pub breakout_permissions: BreakoutPermissions,
    /// Whether the latest occurrence has had only hosts or a backstage, and was neither recorded nor streamed.
    pub is_preparation: bool,
    /// Whether people may join by telephone.
    pub telephone_enabled: bool,
    /// How often hosts have replaced the telephone code. Nodes derive the code from it.
    pub replaced_telephone_codes: u32,
}

impl Meeting {
    /// Whether a join ignores the name that it gives. Otherwise, people who may not rename themselves would just rejoin.
    #[must_use]
    pub fn keeps_name_of(&self, participant: &Participant) -> bool {
        participant.joined_at.is_some() && !self.permits(participant.role, Permission::Rename)
    }

    /// When the meeting ended or, if it never started, should have ended. `None` if it is not over.
    #[must_use]
    pub fn over_since(&self) -> Option<Timestamp> {
        match self.status {
            MeetingStatus::Ended => self.ended_at,
            MeetingStatus::Scheduled if self.meeting_type == MeetingType::Recurring => None,
            // If the planned time was moved into the past, the retention period starts at the time of that change.
            MeetingStatus::Scheduled => Some(self.planned_end()?.max(self.updated_at)),
            MeetingStatus::Live | MeetingStatus::Paused => None,
        }
    }

    /// What attendees may do with the meeting's recordings. They get separate tracks only by somebody's choice.
    #[must_use]
    pub fn chosen_recording_access(&self) -> RecordingAccess {
        if self.offers_tracks { self.recording_access } else { self.recording_access.min(RecordingAccess::Download) }
    }

    /// How often the telephone code was replaced. `None` if the meeting has ended or has `telephone_enabled` off.
    #[must_use]
    pub fn telephone_code_version(&self) -> Option<u32> {
        (self.telephone_enabled && self.status != MeetingStatus::Ended).then_some(self.replaced_telephone_codes)
    }

    /// The planned end time, or the planned start time if there is none.
    #[must_use]
    pub fn planned_end(&self) -> Option<Timestamp> {
        self.end_time.or(self.start_time)
    }

    /// See [`Idle::is_dormant`].
    #[must_use]
    pub fn is_dormant(&self) -> bool {
        self.idle.is_some_and(|idle| idle.is_dormant)
    }

    /// Whether this is a single, scheduled meeting that can still get a recurrence rule.
    #[must_use]
    pub fn can_become_series(&self) -> bool {
        self.meeting_type == MeetingType::Scheduled && self.status != MeetingStatus::Ended
    }

    /// Whether this is a series, or a single meeting that was scheduled again after it had been held.
    #[must_use]
    pub fn has_several_occurrences(&self) -> bool {
        self.meeting_type == MeetingType::Recurring || self.occurrence > u32::from(self.status == MeetingStatus::Ended)
    }

    /// Whether hosts may record the meeting.
    #[must_use]
    pub const fn can_be_recorded(&self) -> bool {
        self.features.recording_enabled && !self.e2ee
    }

    /// The planned start time, or the creation time if there is none.
    #[must_use]
    pub fn effective_start(&self) -> Timestamp {
        self.start_time.unwrap_or(self.created_at)
    }

    /// Whether participants with this role have a permission.
    #[must_use]
    pub fn permits(&self, role: Role, permission: Permission) -> bool {
        match permission {
            Permission::Caption => role.can_moderate(),
            Permission::EditNotes => {
                let needed = [permission, Permission::Chat, Permission::SeeAttendees];
                role != Role::Attendee || !needed.iter().any(|one| self.denied.contains(one))
            }
            Permission::ShareScreen
            | Permission::Chat
            | Permission::Unmute
            | Permission::Rename
            | Permission::React
            | Permission::ShareFiles
            | Permission::Draw
            | Permission::Camera
            | Permission::JoinUnmuted
            | Permission::SeeAttendees
            | Permission::Ask
            | Permission::AskAnonymously => role != Role::Attendee || !self.denied.contains(&permission),
        }
    }

    /// Whether attendees are hidden from each other: see [`Participant::is_shown_to`].
    #[must_use]
    pub fn is_webinar(&self) -> bool {
        self.denied.contains(&Permission::SeeAttendees)
    }

    /// Whether people can register now. A registration replaces neither an account nor a password.
    #[must_use]
    pub fn is_open_for_registration(&self) -> bool {
        self.webinar.registration != RegistrationMode::Off
            && self.guests_allowed
            && self.password_hash.is_none()
            && self.status != MeetingStatus::Ended
    }

    /// Whether a person is invited, by user id or email address.
    #[must_use]
    pub fn invites(&self, user: Option<&UserId>, email: Option<&str>) -> bool {
        let by_email = |one: &str| email.is_some_and(|email| is_same_address(email, one));
        self.invited.iter().any(|one| user.is_some_and(|user| user.as_str() == one) || by_email(one))
    }
}

/// The media routing scope of a meeting. It spans the nodes that serve sessions of its participants.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Room {
    pub id: RoomId,
    pub meeting: MeetingId,
    /// A node that is assigned by hash while the meeting is live and not dormant. It has no duties, and says nothing about
    /// sessions.
    pub home: Option<NodeId>,
    /// The epoch of the home assignment. It increases with each assignment, and identifies a past occurrence.
    pub home_epoch: u64,
}
