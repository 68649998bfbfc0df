//! The settings that a meeting is created with, and changes to them.

use std::collections::{BTreeMap, BTreeSet};

use crate::format::{enum_layout, struct_layout};
use crate::model::{
    BreakoutPermissions, ChatHistory, Features, Meeting, MeetingId, MeetingType, Permission, PrivateChat,
    RecordingAccess, RecordingConfig, Recurrence, RoomId, TenantId, Timestamp, UserId, WebinarSettings,
};
use crate::state::{Rejection, State};

/// The maximum size of all texts in a meeting, in bytes. The record has to fit into one value of the store (32 KiB).
const MEETING_TEXT_MAX: usize = 28 * 1024;

/// The settings of a new meeting. The proposer generates the ids.
#[derive(Debug, Clone, PartialEq)]
pub struct NewMeeting {
    pub id: MeetingId,
    pub room: RoomId,
    pub tenant: TenantId,
    pub creator: UserId,
    pub name: String,
    pub description: String,
    pub start_time: Option<Timestamp>,
    pub end_time: Option<Timestamp>,
    pub location: String,
    /// The user ids or email addresses of invited people.
    pub invited: Vec<String>,
    /// A JSON object as text.
    pub meta_data: String,
    pub meeting_type: MeetingType,
    /// The maximum number of connected participants.
    pub max_participants: u32,
    /// An Argon2id hash in PHC string format.
    pub password_hash: Option<String>,
    /// Guests and users without an invitation have to wait until a host admits them.
    pub waiting_room_enabled: bool,
    /// Everyone except hosts has to wait until a host admits them.
    pub require_host_approval: bool,
    /// Whether people without an account may join.
    pub guests_allowed: bool,
    /// Whether media and chat are end-to-end encrypted.
    pub e2ee: bool,
    pub features: Features,
    /// The permissions that attendees don't have.
    pub denied: BTreeSet<Permission>,
    pub private_chat: PrivateChat,
    pub chat_history: ChatHistory,
    pub recording: RecordingConfig,
    pub recording_access: RecordingAccess,
    pub recurrence: Option<Recurrence>,
    pub webinar: WebinarSettings,
    pub breakout_permissions: BreakoutPermissions,
    pub telephone_enabled: bool,
    /// See [`Self::measured`].
    pub long: bool,
}

impl NewMeeting {
    /// Selects the compact encoding of newer format versions if the texts are too long for version 1.
    #[must_use]
    pub fn measured(self) -> Self {
        let long = is_long([&self.name, &self.description, &self.location, &self.meta_data], &self.invited);
        Self { long, ..self }
    }

    /// An instant meeting for members of `tenant` with at most 100 participants and default settings.
    #[must_use]
    pub fn new(id: MeetingId, room: RoomId, tenant: TenantId, creator: UserId, name: impl Into<String>) -> Self {
        Self {
            id,
            room,
            tenant,
            creator,
            name: name.into(),
            description: String::new(),
            start_time: None,
            end_time: None,
            location: String::new(),
            invited: Vec::new(),
            meta_data: "{}".to_owned(),
            meeting_type: MeetingType::Instant,
            max_participants: 100,
            password_hash: None,
            waiting_room_enabled: false,
            require_host_approval: false,
            guests_allowed: false,
            e2ee: false,
            features: Features::default(),
            denied: BTreeSet::new(),
            private_chat: PrivateChat::default(),
            chat_history: ChatHistory::default(),
            recording: RecordingConfig::default(),
            recording_access: RecordingAccess::default(),
            recurrence: None,
            webinar: WebinarSettings::default(),
            breakout_permissions: BreakoutPermissions::default(),
            telephone_enabled: false,
            long: false,
        }
    }
}

fn is_long(texts: [&String; 4], invited: &[String]) -> bool {
    texts.into_iter().map(String::len).sum::<usize>() + list_size(invited) > MEETING_TEXT_MAX
}

/// Changes to a meeting. Fields with `None` stay as they are.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct MeetingPatch {
    pub name: Option<String>,
    pub description: Option<String>,
    pub start_time: Option<Timestamp>,
    pub end_time: Option<Timestamp>,
    pub location: Option<String>,
    /// Replaces the list of invitations. Current participants stay.
    pub invited: Option<Vec<String>>,
    /// A JSON object as text.
    pub meta_data: Option<String>,
    pub max_participants: Option<u32>,
    /// The new password hash; `Some(None)` removes the password.
    pub password_hash: Option<Option<String>>,
    pub waiting_room_enabled: Option<bool>,
    pub require_host_approval: Option<bool>,
    pub guests_allowed: Option<bool>,
    pub locked: Option<bool>,
    /// Can change only while the meeting is not live.
    pub e2ee: Option<bool>,
    pub features: Option<Features>,
    /// The attendee permissions to grant (`true`) or revoke (`false`).
    pub permissions: BTreeMap<Permission, bool>,
    pub private_chat: Option<PrivateChat>,
    pub chat_history: Option<ChatHistory>,
    pub recording: Option<RecordingConfig>,
    pub recording_access: Option<RecordingAccess>,
    pub recurrence: Option<Recurrence>,
    pub webinar: Option<WebinarSettings>,
    pub breakout_permissions: Option<BreakoutPermissions>,
    pub telephone_enabled: Option<bool>,
    pub replaces_telephone_code: bool,
    /// Revokes the invitation link that bypasses the password.
    pub revokes_link: bool,
    /// See [`State::check_change_by_acting_host`].
    pub is_by_acting_host: bool,
    /// The optional fields to clear.
    pub removed: BTreeSet<OptionalField>,
    /// See [`Self::measured`].
    pub long: bool,
}

impl MeetingPatch {
    /// Like [`NewMeeting::measured`].
    #[must_use]
    pub fn measured(self) -> Self {
        let empty = String::new();
        let texts = [&self.name, &self.description, &self.location, &self.meta_data];
        let long =
            is_long(texts.map(|text| text.as_ref().unwrap_or(&empty)), self.invited.as_deref().unwrap_or_default());
        Self { long, ..self }
    }
}

/// An optional field of a meeting.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum OptionalField {
    StartTime,
    EndTime,
    /// Clearing the recurrence makes the meeting a one-off.
    Recurrence,
}

struct_layout!(NewMeeting {
    id,
    room,
    tenant,
    creator,
    name,
    description,
    start_time,
    end_time,
    location,
    invited,
    meta_data,
    meeting_type,
    max_participants,
    password_hash,
    waiting_room_enabled,
    require_host_approval,
    guests_allowed,
    features,
    recording,
    recurrence,
} since 2 { long, denied } since 3 { e2ee } since 4 { private_chat, chat_history, recording_access } since 6 {
    webinar,
    breakout_permissions,
    telephone_enabled,
});
struct_layout!(MeetingPatch {
    name,
    description,
    start_time,
    end_time,
    location,
    invited,
    meta_data,
    max_participants,
    password_hash,
    waiting_room_enabled,
    require_host_approval,
    guests_allowed,
    locked,
    features,
    recording,
    recurrence,
} since 2 { removed, long, permissions } since 3 { e2ee } since 4 {
    private_chat,
    chat_history,
    recording_access,
    revokes_link,
} since 5 { is_by_acting_host } since 6 { webinar, breakout_permissions, telephone_enabled, replaces_telephone_code });
enum_layout!(OptionalField { 0: StartTime, 1: EndTime, 2: Recurrence });

pub(crate) fn patched(mut meeting: Meeting, patch: MeetingPatch) -> Meeting {
    let MeetingPatch {
        name,
        description,
        start_time,
        end_time,
        location,
        invited,
        meta_data,
        max_participants,
        password_hash,
        waiting_room_enabled,
        require_host_approval,
        guests_allowed,
        locked,
        e2ee,
        features,
        permissions,
        private_chat,
        chat_history,
        recording,
        recording_access,
        recurrence,
        webinar,
        breakout_permissions,
        telephone_enabled,
        replaces_telephone_code,
        revokes_link,
        removed,
        is_by_acting_host: _,
        long: _,
    } = patch;
    set(&mut meeting.name, name);
    set(&mut meeting.description, description);
    set(&mut meeting.start_time, start_time.map(Some));
    set(&mut meeting.end_time, end_time.map(Some));
    set(&mut meeting.location, location);
    set(&mut meeting.invited, invited);
    set(&mut meeting.meta_data, meta_data);
    set(&mut meeting.max_participants, max_participants);
    set(&mut meeting.password_hash, password_hash);
    set(&mut meeting.waiting_room_enabled, waiting_room_enabled);
    set(&mut meeting.require_host_approval, require_host_approval);
    set(&mut meeting.features, features);
    set(&mut meeting.private_chat, private_chat);
    set(&mut meeting.chat_history, chat_history);
    set(&mut meeting.recording, recording);
    set(&mut meeting.recording_access, recording_access);
    set(&mut meeting.guests_allowed, guests_allowed);
    set(&mut meeting.locked, locked);
    set(&mut meeting.e2ee, e2ee);
    set(&mut meeting.webinar, webinar);
    set(&mut meeting.breakout_permissions, breakout_permissions);
    set(&mut meeting.recurrence, recurrence.map(Some));
    set(&mut meeting.telephone_enabled, telephone_enabled);
    meeting.replaced_telephone_codes = meeting.replaced_telephone_codes.wrapping_add(replaces_telephone_code.into());
    meeting.revoked_links = meeting.revoked_links.wrapping_add(revokes_link.into());
    for (permission, is_granted) in permissions {
        if is_granted {
            meeting.denied.remove(&permission)
        } else {
            meeting.denied.insert(permission)
        };
    }
    for field in removed {
        match field {
            OptionalField::StartTime => meeting.start_time = None,
            OptionalField::EndTime => meeting.end_time = None,
            OptionalField::Recurrence if meeting.recurrence.is_none() => {}
            OptionalField::Recurrence => {
                meeting.recurrence = None;
                meeting.meeting_type = MeetingType::Scheduled;
            }
        }
    }
    meeting
}

fn set<T>(field: &mut T, value: Option<T>) {
    if let Some(value) = value {
        *field = value;
    }
}

/// The size of a list of texts in bytes, including an allowance for each length prefix.
fn list_size(texts: &[String]) -> usize {
    texts.iter().map(|one| one.len() + 4).sum()
}

/// Like `list_size`, for version 2 of the record format, which stores each domain once.
fn short_list_size(texts: &[String]) -> usize {
    let domains: BTreeSet<&str> = texts.iter().filter_map(|one| Some(one.rsplit_once('@')?.1)).collect();
    let users = texts.iter().map(|one| one.rsplit_once('@').map_or(one.as_str(), |(user, _)| user).len() + 4);
    users.sum::<usize>() + domains.into_iter().map(|domain| domain.len() + 4).sum::<usize>()
}

/// The size of all texts in a meeting in bytes, apart from the list of invited people.
fn text_size(meeting: &Meeting) -> usize {
    let texts = [&meeting.name, &meeting.description, &meeting.location, &meeting.meta_data];
    texts.iter().map(|text| text.len()).sum::<usize>()
        + meeting.password_hash.as_ref().map_or(0, String::len)
        + meeting.recording.storage_location.len()
        + meeting.recurrence.as_ref().map_or(0, |recurrence| {
            let times = recurrence.except.len() + recurrence.also.len() + 2 * recurrence.moved.len();
            recurrence.rule.len() + recurrence.timezone.len() + times * size_of::<Timestamp>()
        })
}

impl State {
    /// Checks that a meeting fits into one value of the store, and selects its encoding.
    pub(crate) fn with_checked_size(&self, meeting: Meeting) -> Result<Meeting, Rejection> {
        let other_texts = text_size(&meeting);
        let long = other_texts + list_size(&meeting.invited) > MEETING_TEXT_MAX;
        let can_be_long =
            self.cluster_version() >= 2 && other_texts + short_list_size(&meeting.invited) <= MEETING_TEXT_MAX;
        if long && !can_be_long { Err(Rejection::TooLarge) } else { Ok(Meeting { long, ..meeting }) }
    }
}
