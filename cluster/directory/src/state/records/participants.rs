//! Lookups of participants, and the change of a record that others in the meeting see.

use std::collections::BTreeSet;

use crate::model::{MeetingId, Participant, ParticipantId, ParticipantStatus, RoomId, RoomVisit, Source};
use crate::state::content::ANONYMOUS;
use crate::state::{EventKind, RosterEntry, State};

impl State {
    #[must_use]
    pub fn participant(&self, meeting: MeetingId, id: ParticipantId) -> Option<&Participant> {
        self.participants.get(&(meeting, id)).map(|participant| &**participant)
    }

    /// All participants of a meeting, oldest first.
    pub fn participants(&self, meeting: MeetingId) -> impl Iterator<Item = &Participant> {
        self.participants_after(meeting, None)
    }

    /// The participants of a meeting with an id after `after`, by id.
    pub fn participants_after(
        &self,
        meeting: MeetingId,
        after: Option<ParticipantId>,
    ) -> impl Iterator<Item = &Participant> {
        let after = after.map(|id| (meeting, id));
        self.participants.prefixed(&meeting, after.as_ref()).map(|(_, participant)| &**participant)
    }

    /// The participants of a meeting who have a session.
    pub fn connected(&self, meeting: MeetingId) -> impl Iterator<Item = &Participant> {
        self.visible(meeting).filter(|participant| participant.session.is_some())
    }

    /// The participants whom others in the meeting can see, oldest first.
    pub(crate) fn visible(&self, meeting: MeetingId) -> impl Iterator<Item = &Participant> {
        self.index.visible.prefixed(&meeting, None).map(|(_, participant)| &**participant)
    }

    /// The number of participants in a meeting who have a session. Takes logarithmic time.
    #[must_use]
    pub fn connected_count(&self, meeting: MeetingId) -> u32 {
        self.index.connected.get(&meeting).map_or(0, |counts| counts.total())
    }

    /// The number of sessions in all meetings.
    #[must_use]
    pub fn sessions(&self) -> usize {
        self.index.sessions.len()
    }

    /// Whether a participant attended the meeting's latest occurrence, even if that occurrence has ended.
    #[must_use]
    pub fn attended_latest(&self, participant: &Participant) -> bool {
        let began = self.meeting(participant.meeting).and_then(|record| record.started_at);
        let stayed = || participant.left_at.zip(began).is_none_or(|(left, began)| left >= began);
        participant.joined_at.is_some() && stayed()
    }

    /// Whether a participant is on the list of blocked people. Anonymous guests are since cluster version 7.
    #[must_use]
    pub fn is_blocked(&self, participant: &Participant) -> bool {
        is_blocked_person(participant) || self.cluster_version() >= 7 && is_blocked_guest(participant)
    }

    /// The record that acts for a participant: a second device's first, while that is in the meeting.
    pub(crate) fn leading_device<'s>(&'s self, one: &'s Participant) -> &'s Participant {
        self.first_device_of(one).filter(|first| is_visible(first)).unwrap_or(one)
    }

    /// The own record of a second device's user. `None` for any other record.
    pub(crate) fn first_device_of(&self, second: &Participant) -> Option<&Participant> {
        let owner = second.device.owner.as_ref().filter(|_| second.device.is_second())?;
        let first = self.standing_of_user(self.meeting(second.meeting)?, owner).record()?;
        self.participant(second.meeting, first.id).filter(|first| first.id != second.id)
    }

    /// One participant's visits to breakout rooms, oldest first.
    pub fn room_visits_of(&self, meeting: MeetingId, participant: ParticipantId) -> impl Iterator<Item = &RoomVisit> {
        self.breakout_visits.prefixed(&(meeting, participant), None).map(|(_, visit)| &**visit)
    }

    /// Whether a participant may read a breakout room's chat. Hosts and anyone who has visited the room may read it.
    /// Being an acting host is not enough.
    #[must_use]
    pub fn may_read_room(&self, meeting: MeetingId, participant: ParticipantId, room: RoomId) -> bool {
        let role = |one: &Participant| if self.cluster_version() >= 3 { one.assigned_role() } else { one.role };
        self.participant(meeting, participant).is_some_and(|one| role(one).can_moderate())
            || self.room_visits_of(meeting, participant).any(|visit| visit.room == room)
    }

    /// Stores a participant record, and emits an event if others in the meeting can see the participant. Tracks that the
    /// participant is not permitted to publish are stopped, as if a host had done so.
    pub(crate) fn put_and_notify(&mut self, participant: Participant) {
        self.put_and_notify_muted(participant, BTreeSet::new());
    }

    /// Like `put_and_notify`, but also tells the participant that these sources were muted.
    pub(crate) fn put_and_notify_muted(&mut self, mut participant: Participant, mut muted: BTreeSet<Source>) {
        muted.extend(self.withhold_tracks(&mut participant));
        let (meeting, id) = (participant.meeting, participant.id);
        let event = is_visible(&participant).then(|| {
            let entry = RosterEntry::of(&participant);
            // Cluster version 1 does not record which sources a host has muted.
            let is_guest = entry.is_guest && self.cluster_version() >= 2;
            EventKind::ParticipantChanged { meeting, entry: RosterEntry { is_guest, ..entry } }
        });
        self.put_participant(participant);
        if let Some(event) = event {
            self.emit(event);
        }
        for source in muted {
            self.emit(EventKind::MuteRequested { meeting, participant: id, source, muted: true });
        }
    }
}

/// Whether others in the meeting can see this participant.
pub(crate) fn is_visible(participant: &Participant) -> bool {
    match participant.status {
        ParticipantStatus::Connected | ParticipantStatus::Reconnecting => true,
        ParticipantStatus::Invited
        | ParticipantStatus::Joining
        | ParticipantStatus::Left
        | ParticipantStatus::Removed
        | ParticipantStatus::Waiting => false,
    }
}

/// Whether the participant is connected, reconnecting, joining or waiting.
pub(crate) const fn is_present(participant: &Participant) -> bool {
    match participant.status {
        ParticipantStatus::Joining
        | ParticipantStatus::Connected
        | ParticipantStatus::Reconnecting
        | ParticipantStatus::Waiting => true,
        ParticipantStatus::Invited | ParticipantStatus::Left | ParticipantStatus::Removed => false,
    }
}

/// Whether a record blocks a user id or an email address.
pub(crate) fn is_blocked_person(record: &Participant) -> bool {
    let is_known = record.user.is_some() || record.email.is_some() || !record.blocked_as.is_empty();
    is_known && record.status == ParticipantStatus::Removed
}

/// Whether a record blocks a rejoin token or a telephone number. A newcomer who was only denied entry may ask again, and
/// a user's device is blocked through its owner's record.
pub(crate) fn is_blocked_guest(record: &Participant) -> bool {
    record.status == ParticipantStatus::Removed
        && (record.joined_at.is_some() || record.is_blocked_before_entry)
        && record.device.owner.is_none()
        && !record.is_erased
        && !is_forgotten(record)
}

/// Whether a participant record belongs to an erased person.
pub(crate) fn is_forgotten(record: &Participant) -> bool {
    record.status == ParticipantStatus::Removed
        && record.user.is_none()
        && record.email.is_none()
        && record.name == ANONYMOUS
}
