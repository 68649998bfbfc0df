//! Removing, blocking and unblocking participants.

use super::all_of;
use crate::model::{Meeting, MeetingId, Participant, ParticipantId, ParticipantStatus, Role, UserId, is_same_address};
use crate::state::{Applied, Rejection, State};

/// How a host sends people away.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Removal {
    /// They may join again.
    Dismiss,
    Block,
    /// From the waiting room. This blocks them too, except anonymous guests who have never been inside.
    Deny,
}

impl State {
    pub(crate) fn remove_participants(
        &mut self,
        meeting: MeetingId,
        participants: &[ParticipantId],
        invited: &[String],
        reason: &str,
        removal: Removal,
        by: Option<&UserId>,
    ) -> Result<Applied, Rejection> {
        let mut record = Meeting::clone(self.meetings.get(&meeting).ok_or(Rejection::MeetingNotFound)?);
        let here = |id: &&ParticipantId| {
            self.participant(meeting, **id).is_some_and(|one| one.status != ParticipantStatus::Removed)
        };
        let mut others = self.other_records(&record, participants);
        if self.protects_creator(&record, by) {
            let is_creator = |id: &ParticipantId| {
                self.participant(meeting, *id).is_some_and(|one| one.user.as_ref() == Some(&record.creator))
            };
            if participants.iter().any(is_creator) {
                return Err(Rejection::MeetingCreator);
            }
            others.retain(|id| !is_creator(id));
        }
        let mut removed: Vec<ParticipantId> = participants.iter().chain(&others).filter(here).copied().collect();
        removed.sort();
        removed.dedup();
        if !self.keeps_host_without(&record, &removed) {
            return Err(Rejection::LastHost);
        }
        self.attribute_devices(&record, participants);
        removed.retain(|id| self.participant(meeting, *id).is_some());
        let host = removed.iter().any(|id| self.participant(meeting, *id).is_some_and(super::hosts::leads));
        let mut names = invited.to_vec();
        // Refusing someone in the waiting room changes no setting, because that person never had a media key.
        let was_inside = |id: &ParticipantId| self.participant(meeting, *id).is_some_and(|one| one.joined_at.is_some());
        let needs_admission = record.e2ee && removed.iter().any(was_inside);
        if needs_admission {
            self.require_admission(&mut record);
        }
        for id in &removed {
            let Some(participant) = self.participant(meeting, *id).cloned() else { continue };
            let has_come = participant.status != ParticipantStatus::Invited || participant.joined_at.is_some();
            if has_come && removal == Removal::Dismiss {
                self.end_participation(participant, Some(reason));
                self.allow_return(meeting, *id);
                continue;
            }
            let user = participant.user.as_ref().map(ToString::to_string);
            let addresses = self.addresses_of_account(&record, &participant).into_iter().map(str::to_owned);
            let own: Vec<String> = user.into_iter().chain(participant.email.clone()).chain(addresses).collect();
            if has_come {
                let is_invited = |name: &&String| record.invited.iter().any(|one| is_same_address(name, one));
                // Cluster version 1 does not record which sources a host has muted.
                let revoked = own.iter().filter(|_| self.cluster_version() >= 2).filter(is_invited).cloned().collect();
                let is_blocked_before_entry =
                    removal == Removal::Block && participant.joined_at.is_none() && self.cluster_version() >= 7;
                self.end_participation(Participant { revoked, is_blocked_before_entry, ..participant }, Some(reason));
            } else {
                self.remove_stream_targets_of(&participant);
                // Delete the record entirely, since no one else has seen this participant.
                self.remove_participant(meeting, *id);
            }
            names.extend(own);
        }
        let is_gone = |one: &str| names.iter().any(|name| is_same_address(name, one));
        record.invited.retain(|one| !is_gone(one));
        self.cancel_mails(&record, is_gone);
        if self.meeting(meeting) != Some(&record) {
            self.put_meeting(record);
        }
        if needs_admission {
            self.apply_admission_rules(meeting);
        }
        if host {
            self.ensure_host(meeting);
        }
        Ok(Applied::Participants(removed))
    }

    /// Lets a removed person join again, as an attendee unless they are the creator.
    fn allow_return(&mut self, meeting: MeetingId, id: ParticipantId) {
        let Some(removed) = self.participant(meeting, id).cloned() else { return };
        if removed.is_erased {
            // Only lift the block: an erased person rejoins as a new participant.
            return self.put_participant(Participant { blocked_as: Vec::new(), ..removed });
        }
        if removed.joined_at.is_none() {
            // Delete the record: this person only reached the waiting room, so other participants never saw them.
            return self.remove_participant(meeting, id);
        }
        let is_creator = self.meeting(meeting).is_some_and(|record| removed.user.as_ref() == Some(&record.creator));
        let role = if is_creator { removed.role } else { Role::Attendee };
        self.put_participant(Participant { status: ParticipantStatus::Left, role, was_removed: true, ..removed });
    }

    /// The participants whom a host has blocked, by id.
    pub fn blocked(&self, meeting: MeetingId) -> impl Iterator<Item = &Participant> {
        let records =
            self.index.blocked.range(all_of(meeting)).filter_map(move |(_, id)| self.participant(meeting, *id));
        records.filter(|one| self.is_blocked(one))
    }

    /// Unblocks participants and restores their invitations, which people without an account need in order to join.
    pub(crate) fn unblock_participants(
        &mut self,
        meeting: MeetingId,
        participants: &[ParticipantId],
    ) -> Result<Applied, Rejection> {
        let mut record = Meeting::clone(self.unless_ended(meeting)?);
        let unblocked: Vec<Participant> =
            self.blocked(meeting).filter(|one| participants.contains(&one.id)).cloned().collect();
        for one in &unblocked {
            let email = one.email.as_ref().filter(|_| one.account().is_none());
            for name in one.revoked.iter().chain(email) {
                if !record.invited.iter().any(|invited| is_same_address(invited, name)) {
                    record.invited.push(name.clone());
                }
            }
        }
        record = self.with_checked_size(record)?;
        let ids = unblocked.iter().map(|one| one.id).collect();
        for one in &unblocked {
            self.allow_return(meeting, one.id);
        }
        if self.meeting(meeting) != Some(&record) {
            self.put_meeting(record);
        }
        Ok(Applied::Participants(ids))
    }
}
