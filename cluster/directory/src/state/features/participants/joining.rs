//! Joining: which record a person gets, and whether they may connect or have to wait.

use super::{JoinRequest, PARTICIPANT_TEXT_MAX, new_participant};
use crate::model::{MeetingId, MeetingType, Participant, ParticipantId, ParticipantStatus, Role, UserId};
use crate::state::index::is_live;
use crate::state::{AccountRejection, Applied, Place, Rejection, Standing, State};

impl State {
    pub(crate) fn join_meeting(
        &mut self,
        meeting: MeetingId,
        id: ParticipantId,
        user: Option<&UserId>,
        email: Option<&str>,
        role: Role,
        request: JoinRequest<'_>,
    ) -> Result<Applied, Rejection> {
        let record = self.unless_ended(meeting)?;
        check_size(request, email)?;
        let host = user == Some(&record.creator);
        let own = user.and_then(|user| self.participant_of(meeting, user)).cloned();
        let mut replaced = None;
        // Look for a record from an email link, since the person may have created an account after using the link.
        let by_mail = user.and_then(|_| self.participant_at(meeting, email?)).filter(|one| one.account().is_none());
        let participant = match (own, by_mail.cloned()) {
            (Some(own), Some(again))
                if own.status == ParticipantStatus::Removed && again.status != ParticipantStatus::Removed =>
            {
                // The user was removed and later invited by email address. If they have also joined through the email
                // link, both participant records are kept.
                let came = again.joined_at.is_some() || again.status != ParticipantStatus::Invited;
                if !came {
                    replaced = Some(again.id);
                }
                let (role, email) = (again.assigned_role(), if came { own.email } else { again.email });
                Participant { status: ParticipantStatus::Invited, role, email, ..own }
            }
            (Some(own), _) | (None, Some(own)) if own.status == ParticipantStatus::Removed => {
                return Err(Rejection::ParticipantRemoved);
            }
            (Some(own), _) => own,
            (None, Some(invited)) if host => Participant { role: Role::Host, reverts_to: None, ..invited },
            (None, Some(invited)) => invited,
            (None, None) if self.participants.contains_key(&(meeting, id)) => return Err(Rejection::AlreadyExists),
            (None, None) => {
                let address = user.and_then(UserId::address);
                // Reject the email link if its invitation was revoked, or was used by a person with an account.
                if address
                    .is_some_and(|at| !record.invites(None, Some(at)) || self.participant_at(meeting, at).is_some())
                {
                    return Err(AccountRejection::InvitationNotFound.into());
                }
                let email = address.map(str::to_owned);
                Participant {
                    email,
                    ..new_participant(meeting, id, user, if host { Role::Host } else { role }, self.now)
                }
            }
        };
        self.enter(Participant { user: user.cloned(), ..participant }, email, request, replaced)
    }

    pub(crate) fn rejoin_as_guest(
        &mut self,
        meeting: MeetingId,
        id: ParticipantId,
        request: JoinRequest<'_>,
    ) -> Result<Applied, Rejection> {
        self.unless_ended(meeting)?;
        check_size(request, None)?;
        let is_guest = |one: &&Participant| one.user.is_none() && one.email.is_none();
        let guest = self.participant(meeting, id).filter(is_guest).ok_or(Rejection::ParticipantNotFound)?;
        if guest.was_removed || guest.status == ParticipantStatus::Removed {
            return Err(Rejection::ParticipantRemoved);
        }
        self.enter(guest.clone(), None, request, None)
    }

    /// Lets a participant connect, or makes them wait for a host. `replaced` is their unused invitation record, if any.
    fn enter(
        &mut self,
        mut participant: Participant,
        email: Option<&str>,
        JoinRequest { name, device, waits }: JoinRequest<'_>,
        replaced: Option<ParticipantId>,
    ) -> Result<Applied, Rejection> {
        let meeting = participant.meeting;
        let record = self.unless_ended(meeting)?;
        let instant = record.meeting_type == MeetingType::Instant && !is_live(record);
        let locked = record.locked;
        let waited = participant.status == ParticipantStatus::Waiting;
        let keeps_name = record.keeps_name_of(&participant);
        let waits =
            waits || self.cluster_version() < 5 && self.standing_of(record, &participant).needs_admission_in_v4();
        if participant.account().is_none() {
            // Only people with an account can be hosts. In cluster version 1, co-hosts need an account too.
            let highest = if self.cluster_version() >= 2 { Role::CoHost } else { Role::Presenter };
            participant.role = participant.role.max(highest);
        }
        participant = self.with_allowed_role(record, participant)?;
        if !keeps_name {
            name.clone_into(&mut participant.name);
        }
        participant.device = device.clone();
        let is_second = device.is_second();
        if is_second {
            participant = self.joining_second_device(record, participant)?;
        } else if device.owner.is_some() && self.needs_presenter_role(record, &participant) {
            participant.role = Role::Presenter;
        }
        // A new join restarts the time limit for connecting.
        participant.awaited_since = None;
        if participant.status == ParticipantStatus::Left {
            // Earlier mutes by hosts don't apply after leaving and rejoining.
            participant.muted.clear();
        }
        let leads = participant.role.can_moderate();
        let standing = Standing::of_record(self, record, &participant, email);
        let is_new = !is_second && !standing.is_welcome();
        if device.is_telephone && is_new {
            self.check_callers(record)?;
        }
        let is_held_caller = device.is_telephone && is_new && self.screen_caller(record, device.number)?;
        if device.owner.is_none() {
            standing.check_registration()?;
        }
        // The proposer may not have seen the change that makes admission necessary.
        let waits = match &device.owner {
            _ if self.cluster_version() < 5 => waits,
            Some(owner) => self.standing_of_user(record, owner).check_device().map(|()| waits)?,
            None => waits || is_held_caller || standing.needs_admission(),
        };
        if (standing.place() == Place::Held || is_held_caller) && self.cluster_version() >= 5 {
            participant.sent_to_wait_in = Some(record.occurrence);
        }
        // Cluster version 1 deletes the invitation even if the meeting is locked, so the person can never join.
        if let Some(id) = replaced.filter(|_| !locked || !is_new || self.cluster_version() < 2) {
            self.remove_participant(meeting, id);
        }
        if locked && is_new {
            return Err(Rejection::MeetingLocked);
        }
        participant.status = match participant.status {
            ParticipantStatus::Invited | ParticipantStatus::Left | ParticipantStatus::Waiting if waits && is_new => {
                ParticipantStatus::Waiting
            }
            ParticipantStatus::Invited | ParticipantStatus::Left | ParticipantStatus::Waiting => {
                ParticipantStatus::Joining
            }
            here @ (ParticipantStatus::Joining
            | ParticipantStatus::Connected
            | ParticipantStatus::Reconnecting
            | ParticipantStatus::Removed) => here,
        };
        if participant.user.is_none() && participant.status == ParticipantStatus::Waiting && !waited {
            self.reserve_guest_slot(meeting)?;
        }
        let joined = Applied::Joined { participant: participant.id, role: participant.role };
        let starts = instant && leads;
        self.put_and_notify(participant);
        if starts {
            self.start_meeting(meeting)?;
        }
        Ok(joined)
    }
}

fn check_size(JoinRequest { name, device, .. }: JoinRequest<'_>, email: Option<&str>) -> Result<(), Rejection> {
    let texts = [name, &device.platform, &device.browser, email.unwrap_or_default()];
    let size: usize = texts.iter().map(|text| text.len()).sum();
    if size > PARTICIPANT_TEXT_MAX { Err(Rejection::TooLarge) } else { Ok(()) }
}
