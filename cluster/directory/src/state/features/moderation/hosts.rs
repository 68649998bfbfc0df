//! Participant roles, and succession when all hosts are away.
//!
//! If the last host leaves or stays disconnected for too long, a successor becomes acting host, with the rights of a
//! co-host. If a host returns in time, the successor gets their previous role back. Otherwise the successor becomes a
//! host until the occurrence ends. Any roles that the successor grants also expire at that point, so succession never
//! changes an [assigned role](Participant::assigned_role).

use std::sync::Arc;

use crate::model::{
    Meeting, MeetingId, MeetingType, Participant, ParticipantId, ParticipantStatus, Permission, Right, Role,
    Succession, Timestamp, UserId, UserKind,
};
use crate::state::records::participants::is_visible;
use crate::state::{Applied, MeetingPatch, Rejection, State};

/// How long a successor has only co-host rights before being promoted to host, in milliseconds.
const SUCCESSION_MS: i64 = 10 * 60 * 1000;

/// Whether a participant can use the permissions of a host. An application's users have no controls for them.
fn can_host(participant: &Participant) -> bool {
    participant.account().is_some_and(|user| !matches!(user.kind(), UserKind::ApplicationUser(_)))
}

impl State {
    pub(crate) fn set_role(
        &mut self,
        meeting: MeetingId,
        id: ParticipantId,
        role: Role,
        by: Option<&UserId>,
    ) -> Result<Applied, Rejection> {
        let record = Arc::clone(self.meetings.get(&meeting).ok_or(Rejection::MeetingNotFound)?);
        let participant = self.participant(meeting, id).cloned().ok_or(Rejection::ParticipantNotFound)?;
        let before = participant.role;
        if participant.status == ParticipantStatus::Removed {
            return Err(Rejection::ParticipantRemoved);
        }
        // A participant who joined without an account can't be host. An invitee can, because they may still sign in.
        // Cluster version 1 has no such check.
        let is_guest = !can_host(&participant) && participant.status != ParticipantStatus::Invited;
        if role == Role::Host && is_guest && self.cluster_version() >= 2 {
            return Err(Rejection::HostNeedsAccount);
        }
        let is_creator = participant.user.as_ref() == Some(&record.creator);
        if before == Role::Host && role != Role::Host {
            if is_creator && self.protects_creator(&record, by) {
                return Err(Rejection::MeetingCreator);
            }
            if !self.keeps_host_without(&record, &[id]) {
                return Err(Rejection::LastHost);
            }
        }
        let changer = by.and_then(|user| self.participant_of(meeting, user));
        // Check the caller's role again: a temporary host may have lost it since the API's permission check.
        let is_former_host = changer.is_some_and(|one| one.role != Role::Host) && by != Some(&record.creator);
        if is_former_host && self.cluster_version() >= 3 {
            return Err(Rejection::RecordChanged);
        }
        let is_temporary = changer.is_some_and(|one| one.reverts_to.is_some());
        let reverts_to = Some(participant.assigned_role()).filter(|assigned| is_temporary && *assigned != role);
        // Clear `succession`, so that an explicitly set role is not reverted when another host returns.
        if before != role || participant.succession.is_some() || participant.reverts_to != reverts_to {
            let is_host = role == Role::Host && is_visible(&participant);
            let waits = participant.status == ParticipantStatus::Waiting;
            let participant = Participant { role, succession: None, reverts_to, stage: None, ..participant };
            self.put_and_notify(participant.clone());
            self.update_device_roles(&record, &participant);
            if waits {
                self.release_waiting(meeting);
            }
            if is_host && self.cluster_version() >= 2 {
                self.end_succession(meeting);
            }
        }
        Ok(Applied::RoleSet { before })
    }

    /// Whether the meeting's creator is protected from being removed or demoted by this user. Creators can give up the
    /// host role themselves. Version 1 has no such protection.
    pub(crate) fn protects_creator(&self, meeting: &Meeting, by: Option<&UserId>) -> bool {
        self.cluster_version() >= 2 && by != Some(&meeting.creator)
    }

    /// Whether a meeting would still have an assigned host if the participants in `left_out` were gone. Always true if
    /// none of those participants is a host. The creator counts as a host until they have a participant record.
    pub(crate) fn keeps_host_without(&self, meeting: &Meeting, left_out: &[ParticipantId]) -> bool {
        let is_host = |one: &&Participant| one.assigned_role() == Role::Host;
        if !left_out.iter().any(|id| self.participant(meeting.id, *id).as_ref().is_some_and(is_host)) {
            return true;
        }
        let others = self.participants(meeting.id).filter(|one| one.account().is_some() && !left_out.contains(&one.id));
        let hosts = others.filter(is_host).filter(|one| one.status != ParticipantStatus::Removed).count();
        hosts > 0 || self.participant_of(meeting.id, &meeting.creator).is_none()
    }

    /// Whether a participant can be acting host. That takes an account, and the right to host in the tenant's policy.
    /// A webinar's attendees never can, because they would get all names. Nor can an application's attendees.
    pub(crate) fn can_take_over(&self, one: &Participant) -> bool {
        let is_allowed = |meeting: &Meeting| {
            meeting.permits(one.assigned_role(), Permission::SeeAttendees)
                && self.has_right(&meeting.tenant, one.user.as_ref(), Right::Host)
        };
        let is_eligible = one.link.is_none() || one.assigned_role().can_moderate();
        can_host(one) && is_eligible && self.meeting(one.meeting).is_none_or(is_allowed)
    }

    /// Appoints a successor if no host is connected: a co-host, or else the participant who joined first. If nobody can
    /// take over, the next such person who arrives does.
    pub(crate) fn ensure_host(&mut self, meeting: MeetingId) {
        let here = || self.visible(meeting).filter(|one| self.can_take_over(one));
        // A visitor of a personal room must not admit the next ones.
        if here().any(leads) || self.keeps_visitors_apart(meeting) {
            return self.change_vacancy(meeting, |one| one.needs_host = false);
        }
        let next = here().min_by_key(|one| (one.role != Role::CoHost, one.joined_at, one.id)).cloned();
        // Those who arrive before any host has been in the call wait for one.
        let has_hosted = |one: &Participant| {
            let is_creator = self.meeting(meeting).is_some_and(|record| one.user.as_ref() == Some(&record.creator));
            (one.role == Role::Host || is_creator) && one.lapsed_at.is_none() && self.attended_latest(one)
        };
        let needs_host = next.is_none() && self.participants(meeting).any(has_hosted);
        self.change_vacancy(meeting, |one| one.needs_host = needs_host);
        let Some(next) = next else { return };
        // Version 1 promotes the successor immediately.
        if self.cluster_version() >= 2 && self.has_absent_host(meeting) {
            let succession = Some(Succession { since: self.now, previous_role: next.role });
            self.put_and_notify(Participant { role: Role::CoHost, succession, ..next });
        } else {
            self.promote(next);
        }
    }

    /// Checks that an acting host's change turns on no feature or permission that the regular hosts have turned off.
    ///
    /// # Errors
    /// [`Rejection::TurnedOffByHost`] if it does.
    pub fn check_change_by_acting_host(&self, meeting: &Meeting, patch: &MeetingPatch) -> Result<(), Rejection> {
        let earlier = self.vacancies.get(&meeting.id).and_then(|one| one.host_settings.as_ref());
        let (features, denied) = earlier.map_or((meeting.features, &meeting.denied), |(one, other)| (*one, other));
        let grants =
            patch.permissions.iter().any(|(permission, is_granted)| *is_granted && denied.contains(permission));
        let enables = patch.features.is_some_and(|wanted| wanted.exceed(features));
        if grants || enables { Err(Rejection::TurnedOffByHost) } else { Ok(()) }
    }

    /// Remembers the settings before an acting host's first change, so that they can undo their own changes.
    pub(crate) fn note_host_settings(&mut self, before: &Meeting, patch: &MeetingPatch) {
        if patch.features.is_some() || !patch.permissions.is_empty() {
            self.change_vacancy(before.id, |one| {
                let earlier = one.host_settings.take().unwrap_or_else(|| (before.features, before.denied.clone()));
                one.host_settings = patch.is_by_acting_host.then_some(earlier);
            });
        }
    }

    /// Promotes a successor to host until the occurrence ends.
    fn promote(&mut self, successor: Participant) {
        // In versions 1 and 2, the promotion is permanent.
        let assigned = successor.assigned_role();
        let reverts_to = (self.cluster_version() >= 3 && assigned != Role::Host).then_some(assigned);
        self.put_and_notify(Participant { role: Role::Host, succession: None, reverts_to, ..successor });
    }

    /// Restores everyone's assigned role at the end of an occurrence. In a recurring meeting, guest co-hosts become
    /// attendees, so that their rejoin token does not give them access to later occurrences.
    pub(crate) fn end_temporary_roles(&mut self, meeting: MeetingId) {
        let temporary: Vec<Participant> =
            self.participants(meeting).filter(|one| one.reverts_to.is_some()).cloned().collect();
        for participant in temporary {
            self.put_participant(with_assigned_role(participant));
        }
        let is_series = self.meeting(meeting).is_some_and(|one| one.meeting_type == MeetingType::Recurring);
        if is_series && self.cluster_version() >= 3 {
            self.demote_guest_co_hosts(meeting);
        }
    }

    pub(crate) fn demote_guest_co_hosts(&mut self, meeting: MeetingId) {
        let is_guest_co_host =
            |one: &&Participant| one.role == Role::CoHost && one.user.is_none() && one.email.is_none();
        let guests: Vec<Participant> = self.participants(meeting).filter(is_guest_co_host).cloned().collect();
        for guest in guests {
            self.put_participant(Participant { role: Role::Attendee, ..guest });
        }
    }

    /// Whether the meeting has a disconnected host who may still return.
    fn has_absent_host(&self, meeting: MeetingId) -> bool {
        let may_return = |one: &Participant| one.account().is_some() && one.status != ParticipantStatus::Removed;
        self.participants(meeting).any(|one| one.role == Role::Host && may_return(one))
    }

    /// Gives successors their previous role back, since a host is connected again.
    pub(crate) fn end_succession(&mut self, meeting: MeetingId) {
        if self.index.successions.get_min().is_none() {
            return;
        }
        let theirs = self.participants(meeting).filter(|one| one.succession.is_some());
        let mut successors: Vec<Participant> = theirs.cloned().collect();
        successors.sort_by_key(|one| one.succession.map(|succession| succession.since));
        for successor in successors {
            self.put_and_notify(without_succession(successor));
        }
    }

    /// The acting hosts who are due for promotion to host, longest serving first.
    pub(super) fn due_successors(&self, now: Timestamp) -> impl Iterator<Item = &Participant> {
        self.index
            .successions
            .iter()
            .take_while(move |(since, _, _)| is_due(*since, now))
            .filter_map(|(_, meeting, id)| self.participant(*meeting, *id))
    }

    /// Promotes an acting host to host. Does nothing if the promotion is not due, e.g. because the host has returned.
    pub(crate) fn promote_successor(&mut self, meeting: MeetingId, id: ParticipantId) -> Result<Applied, Rejection> {
        let participant = self.participant(meeting, id).cloned().ok_or(Rejection::ParticipantNotFound)?;
        if participant.succession.is_some_and(|succession| is_due(succession.since, self.now)) {
            self.promote(participant);
        }
        Ok(Applied::Done)
    }
}

const fn is_due(since: Timestamp, now: Timestamp) -> bool {
    now.millis().saturating_sub(since.millis()) >= SUCCESSION_MS
}

/// Whether a participant is a host or an acting host.
pub(crate) fn leads(participant: &Participant) -> bool {
    participant.role == Role::Host || participant.succession.is_some()
}

/// Returns the participant with the role that they had before they became acting host.
pub(crate) fn without_succession(participant: Participant) -> Participant {
    let role = participant.succession.map_or(participant.role, |succession| succession.previous_role);
    Participant { role, succession: None, ..participant }
}

/// Returns the participant with their assigned role instead of any temporary role.
pub(crate) fn with_assigned_role(participant: Participant) -> Participant {
    Participant { role: participant.assigned_role(), succession: None, reverts_to: None, ..participant }
}
