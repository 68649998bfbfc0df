//! Judges people again who have joined but are not in the call yet, when the rules for entering change.

use crate::model::{Meeting, MeetingId, Participant, ParticipantStatus, RegistrationMode};
use crate::state::State;

impl State {
    /// Applies the changes of a meeting's settings and invitations since `before`.
    pub(crate) fn review_admissions(&mut self, before: &Meeting) {
        let Some(now) = self.meeting(before.id) else { return };
        let is_current = self.cluster_version() >= 5;
        let barriers = |of: &Meeting| {
            let has_registration = of.webinar.registration != RegistrationMode::Off;
            [
                of.locked,
                of.require_host_approval,
                of.waiting_room_enabled,
                is_current && !of.guests_allowed,
                has_registration,
                !of.telephone_enabled,
            ]
        };
        let has_more = |one, other| barriers(one).into_iter().zip(barriers(other)).any(|(one, other)| one && !other);
        let (is_stricter, is_looser) = (has_more(now, before), has_more(before, now) || now.invited != before.invited);
        if is_current && now.password_hash != before.password_hash {
            self.hold_without_password(before.id);
        }
        if is_stricter {
            self.apply_admission_rules(before.id);
        }
        if is_looser {
            self.release_waiting(before.id);
        }
    }

    /// Applies tightened rules by moving participants who have joined but not connected to the waiting room.
    pub(crate) fn apply_admission_rules(&mut self, meeting: MeetingId) {
        self.apply_admission_rules_to(meeting, |_| true);
    }

    pub(crate) fn apply_admission_rules_to(&mut self, meeting: MeetingId, is_concerned: fn(&Participant) -> bool) {
        let Some(record) = self.meeting(meeting) else { return };
        let waits = |one: &&Participant| {
            let standing = self.standing_of(record, one);
            if self.cluster_version() >= 5 {
                return !standing.would_enter();
            }
            let everyone = record.require_host_approval || record.locked;
            !standing.is_welcome() && (everyone || !record.invites(one.user.as_ref(), one.email.as_deref()))
        };
        let joining =
            self.participants(meeting).filter(|one| one.status == ParticipantStatus::Joining && is_concerned(one));
        for participant in joining.filter(waits).cloned().collect::<Vec<_>>() {
            self.put_participant(Participant { status: ParticipantStatus::Waiting, ..participant });
        }
    }

    /// Lets in those who wait although a newcomer like them would not.
    pub(crate) fn release_waiting(&mut self, meeting: MeetingId) {
        let Some(record) = self.meeting(meeting).filter(|_| self.cluster_version() >= 5) else { return };
        let waiting = self.participants(meeting).filter(|one| one.status == ParticipantStatus::Waiting);
        let released = waiting.filter(|one| self.standing_of(record, one).would_enter());
        for participant in released.cloned().collect::<Vec<_>>() {
            self.put_participant(Participant { status: ParticipantStatus::Joining, ..participant });
        }
    }

    /// Those who joined before a new password was set have not given it, so only a host can let them in.
    fn hold_without_password(&mut self, meeting: MeetingId) {
        let Some(record) = self.meeting(meeting) else { return };
        let lacks_it = |one: &&Participant| {
            let standing = self.standing_of(record, one);
            // An application admits its users by signing their tokens.
            standing.needs_password() && !standing.is_welcome() && one.application_identity().is_none()
        };
        let is_pending =
            |one: &&Participant| matches!(one.status, ParticipantStatus::Joining | ParticipantStatus::Waiting);
        let sent_to_wait_in = Some(record.occurrence);
        for participant in self.participants(meeting).filter(is_pending).filter(lacks_it).cloned().collect::<Vec<_>>() {
            self.put_participant(Participant { status: ParticipantStatus::Waiting, sent_to_wait_in, ..participant });
        }
    }
}
