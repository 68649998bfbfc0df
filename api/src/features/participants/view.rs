//! The JSON representation of participants.

use std::collections::BTreeMap;

use plenary_directory::model::{
    Participant, ParticipantId, ParticipantStatus, Permission, PublishedTrack, Role, Source, Timestamp,
};
use plenary_directory::state::{ContentKind, RosterEntry, State};
use plenary_protocol::{Member, PermissionName, StageName, TrackInfo};
use schemars::JsonSchema;
use serde::Serialize;

use crate::features::webinars::view::stage_name;
use crate::http::participation::ParticipantRequest;
use crate::ports::media::source_name;

/// A member of a meeting. Guests and callers with a room token do not see the user ids and email addresses of others.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Participant")]
pub(crate) struct ParticipantView {
    id: ParticipantId,
    /// The user id; empty for guests. For people invited by email, this holds their address until they join.
    user_id: String,
    email: Option<String>,
    /// Present for an encoder or a player: the user whose token it has joined with.
    #[serde(skip_serializing_if = "Option::is_none")]
    owner_id: Option<String>,
    name: String,
    /// Present, and `true`, for a guest: neither the organisation nor an application vouches for the name.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    unverified: bool,
    /// Present, and `true`, for a person who has joined by telephone.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    telephone: bool,
    role: RoleName,
    added_at: Timestamp,
    /// When the participant joined. Equal to `added_at` until then.
    joined_at: Timestamp,
    left_at: Option<Timestamp>,
    status: ParticipantState,
    media_status: MediaStatus,
    /// Present while the participant is invited on a webinar's stage, or has accepted that.
    #[serde(skip_serializing_if = "Option::is_none")]
    stage: Option<StageName>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum RoleName {
    Host,
    CoHost,
    Presenter,
    Attendee,
}

impl From<Role> for RoleName {
    fn from(role: Role) -> Self {
        match role {
            Role::Host => Self::Host,
            Role::CoHost => Self::CoHost,
            Role::Presenter => Self::Presenter,
            Role::Attendee => Self::Attendee,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum ParticipantState {
    Invited,
    Joining,
    Connected,
    Reconnecting,
    Left,
    Removed,
    Waiting,
}

/// The media that a participant is currently sending.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct MediaStatus {
    audio: bool,
    video: bool,
    screen_share: bool,
}

impl ParticipantView {
    pub(crate) fn new(one: &Participant) -> Self {
        let sends = |source| one.session.as_ref().is_some_and(|session| session.sends(source));
        Self {
            id: one.id,
            user_id: one.account().map(ToString::to_string).or_else(|| one.email.clone()).unwrap_or_default(),
            email: one.email.clone(),
            owner_id: one.device.owner.as_ref().map(ToString::to_string),
            name: one.name.clone(),
            unverified: one.is_unverified(),
            telephone: one.device.is_telephone,
            role: one.role.into(),
            added_at: one.added_at,
            // Never null, for compatibility with version 0.1.
            joined_at: one.joined_at.unwrap_or(one.added_at),
            left_at: one.left_at,
            status: match one.status {
                ParticipantStatus::Invited => ParticipantState::Invited,
                ParticipantStatus::Joining => ParticipantState::Joining,
                ParticipantStatus::Connected => ParticipantState::Connected,
                ParticipantStatus::Reconnecting => ParticipantState::Reconnecting,
                ParticipantStatus::Left => ParticipantState::Left,
                ParticipantStatus::Removed => ParticipantState::Removed,
                ParticipantStatus::Waiting => ParticipantState::Waiting,
            },
            media_status: MediaStatus {
                audio: sends(Source::Microphone),
                video: sends(Source::Camera),
                screen_share: sends(Source::Screen),
            },
            stage: one.stage.map(stage_name),
        }
    }

    /// The participant as the caller may see them: room tokens and guests get no user ids and addresses of others,
    /// and only hosts get those of people who have registered.
    pub(crate) fn for_caller(request: &ParticipantRequest, state: &State, one: &Participant) -> Self {
        let view = Self::new(one);
        let sees_address = request.sees_addresses(state)
            && (one.registered_at.is_none() || request.may(state, ContentKind::Registrations.readers()));
        if request.owns(one) || sees_address { view } else { view.without_addresses() }
    }

    pub(super) fn without_addresses(self) -> Self {
        Self { user_id: String::new(), email: None, owner_id: None, ..self }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct ParticipantList {
    /// The total number of participants across all pages.
    pub(crate) total_count: usize,
    pub(crate) connected_count: u32,
    /// The number of viewers, who are not listed.
    pub(crate) audience_count: u32,
    pub(crate) max_participants: u32,
    pub(crate) participants: Vec<ParticipantView>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct ParticipantAddition {
    pub(crate) added_participants: Vec<ParticipantView>,
    /// The number of emails created. Without a mail server, they stay in `/api/outbox`.
    pub(crate) invitations_sent: u32,
    /// The number of connected participants who were notified.
    pub(crate) notifications_sent: u32,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct ParticipantRemoval {
    /// Participant ids, and the user ids or email addresses of revoked invitations.
    pub(crate) removed_participants: Vec<String>,
    pub(crate) remaining_count: usize,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct RoleUpdate {
    pub(crate) participant_id: ParticipantId,
    pub(crate) old_role: RoleName,
    pub(crate) new_role: RoleName,
    pub(crate) updated_at: Timestamp,
}

#[derive(Debug, Default, Serialize, JsonSchema)]
pub(crate) struct ParticipantAttributes {
    /// Values that applications have attached to the participant, by name.
    pub(super) attributes: BTreeMap<String, String>,
}

/// The name of a role in the API.
pub(crate) const fn role(role: Role) -> &'static str {
    match role {
        Role::Host => "host",
        Role::CoHost => "co_host",
        Role::Presenter => "presenter",
        Role::Attendee => "attendee",
    }
}

/// A participant as a roster entry.
pub(crate) fn member_of(entry: &RosterEntry, is_unverified: impl Fn(ParticipantId) -> bool) -> Member {
    Member {
        id: entry.participant.to_string(),
        name: entry.name.clone(),
        role: role(entry.role).to_owned(),
        tracks: tracks(&entry.tracks),
        reconnecting: entry.reconnecting,
        hand_raised_at: entry.hand_raised_at.map(|at| at.to_string()),
        spotlighted_at: entry.spotlighted_at.map(|at| at.to_string()),
        attributes: entry.attributes.clone(),
        acting_host: entry.is_acting_host,
        guest: entry.is_guest,
        unverified: is_unverified(entry.participant),
        telephone: entry.is_telephone,
        may_unmute: entry.may_unmute,
        may_use_camera: entry.may_use_camera,
        stage: entry.stage.map(stage_name),
        may_caption: entry.may_caption,
        breakout_room: entry.room.map(|room| room.to_string()),
        assigned_room: entry.assigned_room.map(|room| room.to_string()),
        asked_for_help_at: entry.asked_for_help_at.map(|at| at.to_string()),
    }
}

/// [`member_of`] for the hub, which knows no feature.
pub(crate) fn describe_member(entry: &RosterEntry, is_unverified: bool) -> Member {
    member_of(entry, |_| is_unverified)
}

/// One track for each type of source, which is muted if all tracks of the type are. Clients expect no more than one.
pub(crate) fn tracks(published: &[PublishedTrack]) -> Vec<TrackInfo> {
    let mut tracks: Vec<TrackInfo> = Vec::with_capacity(published.len());
    for track in published {
        let source = source_name(track.source);
        match tracks.iter_mut().find(|known| known.source == source) {
            Some(known) => known.muted &= track.muted,
            None => tracks.push(TrackInfo { source, muted: track.muted }),
        }
    }
    tracks
}

/// The signalling name of a permission that a meeting can deny to attendees.
pub(crate) const fn denied_permission(permission: Permission) -> Option<PermissionName> {
    Some(match permission {
        Permission::ShareScreen => PermissionName::ShareScreen,
        Permission::Chat => PermissionName::Chat,
        Permission::Unmute => PermissionName::Unmute,
        Permission::Rename => PermissionName::Rename,
        Permission::React => PermissionName::React,
        Permission::ShareFiles => PermissionName::ShareFiles,
        Permission::Draw => PermissionName::Draw,
        Permission::Camera => PermissionName::Camera,
        Permission::JoinUnmuted => PermissionName::JoinUnmuted,
        Permission::SeeAttendees => PermissionName::SeeAttendees,
        Permission::Ask => PermissionName::Ask,
        Permission::AskAnonymously => PermissionName::AskAnonymously,
        Permission::EditNotes => PermissionName::EditNotes,
        // This permission has no meeting-wide setting: hosts grant it to individual participants.
        Permission::Caption => return None,
    })
}
