//! Invitations to meetings.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::format::struct_layout;
use crate::model::{
    MailKind, MailQuota, Meeting, MeetingId, Participant, ParticipantId, ParticipantStatus, Role, UserId,
    is_same_address,
};
use crate::state::features::mail::MESSAGE_MAX;
use crate::state::{Applied, EventKind, Rejection, State};

/// The maximum total size of the names in one event, in bytes. The event has to fit into one stored value.
const NAMES_MAX: usize = 8 * 1024;

/// A person to invite.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Invitee {
    /// The id for a new participant record.
    pub participant: ParticipantId,
    /// The user id, if they are known to have an account.
    pub user: Option<UserId>,
    pub email: Option<String>,
    /// The display name; may be empty.
    pub name: String,
    pub role: Role,
}

struct_layout!(Invitee { participant, user, email, name, role });

impl State {
    pub(crate) fn add_participants(
        &mut self,
        meeting: MeetingId,
        people: &[Invitee],
        notify: bool,
    ) -> Result<Vec<ParticipantId>, Rejection> {
        let mut record = Meeting::clone(self.unless_ended(meeting)?);
        for invitee in people {
            let names = [invitee.user.as_ref().map(ToString::to_string), invitee.email.clone()];
            let named = names.into_iter().flatten().next().unwrap_or_default();
            if !record.invited.contains(&named) {
                record.invited.push(named);
            }
        }
        record = self.with_checked_size(record)?;
        let added: Vec<ParticipantId> = people.iter().filter_map(|invitee| self.invite(meeting, invitee)).collect();
        if notify && !added.is_empty() {
            let names = self.names(meeting, &added);
            self.emit(EventKind::ParticipantsInvited { meeting, names });
        }
        if self.meeting(meeting) != Some(&record) {
            self.put_meeting(record);
            self.release_waiting(meeting);
        }
        Ok(added)
    }

    /// The names of participants, as many as fit into one event.
    fn names(&self, meeting: MeetingId, people: &[ParticipantId]) -> Vec<String> {
        let mut room = NAMES_MAX;
        let names = people.iter().filter_map(|id| self.participant(meeting, *id)).map(|one| one.name.clone());
        let fits = |name: &String| {
            room = room.saturating_sub(name.len() + 8);
            room > 0
        };
        names.take_while(fits).collect()
    }

    /// The existing participant record of an invited person.
    pub(crate) fn participant_for(&self, meeting: MeetingId, invitee: &Invitee) -> Option<&Participant> {
        let by_user = invitee.user.as_ref().and_then(|user| self.participant_of(meeting, user));
        by_user.or_else(|| self.participant_at(meeting, invitee.email.as_ref()?))
    }

    /// Creates a participant record for an invitee, or reuses the record of a removed participant. Other existing
    /// records stay unchanged. A new record for the meeting's creator always has the host role.
    fn invite(&mut self, meeting: MeetingId, invitee: &Invitee) -> Option<ParticipantId> {
        let user = invitee.user.as_ref();
        let known = self.participant_for(meeting, invitee).cloned();
        let is_theirs = known.as_ref().is_some_and(|known| known.account() == user);
        let creates =
            !is_theirs && user.is_some_and(|user| self.meeting(meeting).is_some_and(|one| one.creator == *user));
        let role = if creates { Role::Host } else { invitee.role };
        let mut participant = match known {
            Some(known) if known.status != ParticipantStatus::Removed => return None,
            Some(removed) if is_theirs => removed,
            _ if self.participants.contains_key(&(meeting, invitee.participant)) => return None,
            other => {
                // Create a new record for the user who now has this address. The old one keeps its private messages.
                if let Some(other) = other {
                    self.put_participant(Participant { email: None, ..other });
                }
                crate::state::features::participants::new_participant(
                    meeting,
                    invitee.participant,
                    user,
                    role,
                    self.now,
                )
            }
        };
        participant.status = ParticipantStatus::Invited;
        participant.role = role;
        let free = |email: &&String| self.participant_at(meeting, email).is_none();
        participant.email = invitee.email.as_ref().filter(free).cloned().or(participant.email);
        if participant.name.is_empty() {
            participant.name.clone_from(&invitee.name);
        }
        let id = participant.id;
        self.put_participant(participant);
        Some(id)
    }

    /// Removes people who have been dropped from the invitation list since `before`, unless they have joined or can
    /// moderate the meeting. People who were invited by email get a cancellation.
    pub(crate) fn withdraw_invitations(&mut self, before: &Meeting) {
        let Some(meeting) = self.meetings.get(&before.id).map(Arc::clone) else { return };
        let kept: BTreeSet<&str> = meeting.invited.iter().map(String::as_str).collect();
        let dropped = before.invited.iter().filter(|one| !kept.contains(one.as_str()));
        let records = dropped.flat_map(|one| {
            let by_id = one.parse().ok().and_then(|user| self.participant_of(meeting.id, &user));
            by_id.or_else(|| self.participant_at(meeting.id, one))
        });
        let addresses: BTreeSet<String> = meeting.invited.iter().map(|one| one.to_lowercase()).collect();
        let is_withdrawn = |one: &&Participant| {
            let has_joined = one.status != ParticipantStatus::Invited || one.joined_at.is_some();
            // A person who was invited by user id may now be listed by address.
            let mut by_address = self.addresses_of_account(&meeting, one).into_iter().chain(one.email.as_deref());
            let is_invited = one.user.as_ref().is_some_and(|user| kept.contains(user.as_str()))
                || by_address.any(|email| addresses.contains(&email.to_lowercase()));
            !has_joined && !one.role.can_moderate() && !is_invited
        };
        let withdrawn: Vec<Participant> = records.filter(is_withdrawn).cloned().collect();
        let addresses: Vec<String> = withdrawn.iter().filter_map(|one| self.address_of(&meeting.tenant, one)).collect();
        for one in &withdrawn {
            self.remove_participant(meeting.id, one.id);
        }
        if !addresses.is_empty() {
            self.cancel_mails(&meeting, |address| addresses.iter().any(|one| is_same_address(one, address)));
        }
    }

    pub(crate) fn invite_by_mail(
        &mut self,
        id: MeetingId,
        people: &[Invitee],
        notify: bool,
        from: &UserId,
        quota: MailQuota,
        message: &Arc<str>,
    ) -> Result<Applied, Rejection> {
        if message.len() > MESSAGE_MAX {
            return Err(Rejection::TooLarge);
        }
        self.check_mail_limits(id, people, from, quota)?;
        let participants = self.add_participants(id, people, notify)?;
        let meeting = Arc::clone(self.meetings.get(&id).ok_or(Rejection::MeetingNotFound)?);
        let records = people.iter().filter_map(|invitee| self.participant_for(id, invitee));
        let invited = records.filter(|record| record.status == ParticipantStatus::Invited);
        let addresses: Vec<String> = invited.filter_map(|record| self.address_of(&meeting.tenant, record)).collect();
        let kind = MailKind::Invitation { from: from.clone(), message: Arc::clone(message) };
        let (written, dropped) = self.queue_mails(&meeting, addresses, &kind);
        Ok(Applied::Mailed { participants, written, dropped })
    }
}
