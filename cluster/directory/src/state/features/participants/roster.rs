//! The roster: the participants as others in the meeting see them.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::format::struct_layout;
use crate::model::{
    MeetingId, Participant, ParticipantId, ParticipantStatus, PublishedTrack, Role, RoomId, SessionId, StageStatus,
    Timestamp,
};
use crate::state::State;

/// A participant as shown to others in the meeting.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RosterEntry {
    pub participant: ParticipantId,
    pub name: String,
    pub role: Role,
    /// The current session, while connected.
    pub session: Option<SessionId>,
    pub tracks: Vec<PublishedTrack>,
    /// Whether the session was lost and may be resumed.
    pub reconnecting: bool,
    /// When they raised their hand; `None` while it is lowered.
    pub hand_raised_at: Option<Timestamp>,
    /// When they were spotlighted; `None` if they are not.
    pub spotlighted_at: Option<Timestamp>,
    /// The attributes that applications have set, by name.
    pub attributes: BTreeMap<String, String>,
    /// Whether the participant is standing in for an absent host.
    pub is_acting_host: bool,
    /// The id of the earlier session that the current session resumed.
    pub continues: Option<SessionId>,
    /// Whether the participant has no account.
    pub is_guest: bool,
    /// See [`crate::model::Participant::may_unmute`].
    pub may_unmute: bool,
    /// See [`crate::model::Participant::may_use_camera`].
    pub may_use_camera: bool,
    /// See [`crate::model::Participant::stage`].
    pub stage: Option<StageStatus>,
    /// See [`crate::model::Participant::may_caption`].
    pub may_caption: bool,
    /// See [`crate::model::Participant::room`].
    pub room: Option<RoomId>,
    /// See [`crate::model::Participant::assigned_room`].
    pub assigned_room: Option<RoomId>,
    /// See [`crate::model::Participant::asked_for_help_at`].
    pub asked_for_help_at: Option<Timestamp>,
    /// See [`crate::model::Device::is_telephone`].
    pub is_telephone: bool,
}

struct_layout!(RosterEntry { participant, name, role, session, tracks, reconnecting } since 2 {
    hand_raised_at,
    attributes,
    is_acting_host,
    continues,
    spotlighted_at,
    is_guest,
    may_unmute,
    may_caption,
    room,
    assigned_room,
    asked_for_help_at,
} since 5 { may_use_camera, stage } since 6 { is_telephone });

impl RosterEntry {
    #[must_use]
    pub fn of(participant: &Participant) -> Self {
        Self {
            participant: participant.id,
            name: participant.name.clone(),
            role: participant.role,
            session: participant.session.as_ref().map(|session| session.id),
            tracks: participant.session.as_ref().map_or_else(Vec::new, |session| session.tracks.clone()),
            reconnecting: participant.status == ParticipantStatus::Reconnecting,
            hand_raised_at: participant.hand_raised_at,
            spotlighted_at: participant.spotlighted_at,
            attributes: participant.attributes.clone(),
            is_acting_host: participant.succession.is_some(),
            continues: participant.session.as_ref().and(participant.predecessor),
            is_guest: participant.account().is_none(),
            may_unmute: participant.may_unmute,
            may_use_camera: participant.may_use_camera,
            stage: participant.stage,
            may_caption: participant.may_caption,
            room: participant.room,
            assigned_room: participant.assigned_room,
            asked_for_help_at: participant.asked_for_help_at,
            is_telephone: participant.device.is_telephone,
        }
    }
}

impl State {
    /// Whether a participant is marked as a guest: see [`Participant::is_unverified`].
    #[must_use]
    pub fn is_unverified(&self, meeting: MeetingId, id: ParticipantId) -> bool {
        self.participant(meeting, id).is_some_and(Participant::is_unverified)
    }

    /// One of the [`State::roster_records`].
    #[must_use]
    pub fn roster_record(&self, meeting: MeetingId, id: ParticipantId) -> Option<&Arc<Participant>> {
        self.index.visible.get(&(meeting, id))
    }

    /// The records behind [`State::roster`]. States share a record's allocation until it changes.
    pub fn roster_records(&self, meeting: MeetingId) -> impl Iterator<Item = &Arc<Participant>> {
        self.index.visible.prefixed(&meeting, None).map(|(_, participant)| participant)
    }

    /// The visible participants of a meeting, oldest first.
    pub fn roster(&self, meeting: MeetingId) -> impl Iterator<Item = RosterEntry> {
        self.visible(meeting).map(RosterEntry::of)
    }
}
