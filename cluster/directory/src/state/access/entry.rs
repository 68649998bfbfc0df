//! What a person needs in order to enter a meeting.

use super::{Place, Standing, is_sent_to_wait};
use crate::model::{
    Departure, LinkGrant, Meeting, Participant, ParticipantStatus, Pseudonym, RegistrationMode, Right, Role, UserKind,
};
use crate::state::{GuestPolicy, RegistrationRejection, Rejection, State, TelephoneRejection};

impl Place {
    /// Checks that a participant may open a session.
    ///
    /// # Errors
    /// Why they must join again, or be admitted, first.
    pub const fn check_connection(self) -> Result<(), Rejection> {
        match self {
            Self::Inside | Self::Away => Ok(()),
            Self::Waiting => Err(Rejection::NotAdmitted),
            Self::Blocked => Err(Rejection::ParticipantRemoved),
            Self::Outside | Self::Held | Self::Dismissed => Err(Rejection::ParticipantNotFound),
        }
    }
}

impl State {
    /// Checks that a participant need not wait for the meeting to go live.
    ///
    /// # Errors
    /// For an attendee of a meeting that is backstage, the same as before its start.
    pub fn check_live_for(&self, meeting: &Meeting, one: &Participant) -> Result<(), Rejection> {
        let waits = one.role == Role::Attendee && self.is_backstage(meeting.id) && !self.is_hosts_device(meeting, one);
        if waits { Err(Rejection::MeetingNotLive) } else { Ok(()) }
    }

    /// Checks that a meeting's settings let new callers in. The lock and the limit of participants are not among them.
    ///
    /// # Errors
    /// What keeps callers out.
    pub fn check_callers(&self, meeting: &Meeting) -> Result<(), Rejection> {
        let is_enabled = self.has_telephone_enabled(meeting);
        if is_enabled && meeting.e2ee {
            return Err(Rejection::MeetingEncrypted);
        }
        if !is_enabled || !self.counts_callers_as_guests(meeting) {
            return Err(TelephoneRejection::NotOpen.into());
        }
        if meeting.webinar.registration != RegistrationMode::Off {
            return Err(RegistrationRejection::Required.into());
        }
        Ok(self.check_guest(meeting, None, None)?)
    }

    /// Applies what hosts have decided about earlier calls to a new caller. Returns whether only a host can admit them.
    ///
    /// A withheld number may be anybody's, so it waits while any caller is blocked or was moved to the waiting room.
    pub(crate) fn screen_caller(&self, meeting: &Meeting, number: Option<Pseudonym>) -> Result<bool, Rejection> {
        if self.cluster_version() < 7 {
            return Ok(false);
        }
        let mut callers = self.participants(meeting.id).filter(|one| one.device.is_telephone);
        if number.is_none() {
            return Ok(
                callers.any(|one| self.is_blocked(one) || one.joined_at.is_some() && is_sent_to_wait(meeting, one))
            );
        }
        if self.blocked(meeting.id).any(|one| one.device.number == number) {
            return Err(Rejection::ParticipantRemoved);
        }
        let calls = callers.filter(|one| one.device.number == number && one.joined_at.is_some());
        Ok(calls.last().is_some_and(|latest| is_sent_to_wait(meeting, latest)))
    }

    fn has_telephone_enabled(&self, meeting: &Meeting) -> bool {
        meeting.telephone_enabled && self.creator_has_right(&meeting.tenant, &meeting.creator, Right::AdmitCallers)
    }

    /// Whether a meeting's rule for guests lets callers in. An application's room lacks `guests_allowed` only so that its
    /// id admits nobody, which says nothing about its telephone code.
    #[must_use]
    pub fn counts_callers_as_guests(&self, meeting: &Meeting) -> bool {
        let denies_guests =
            || self.room_settings(meeting.id).is_some_and(|room| room.guest_policy == GuestPolicy::Deny);
        meeting.guests_allowed || meeting.creator.kind() == UserKind::Integration && !denies_guests()
    }
}

impl Standing<'_> {
    /// Whether the meeting is backstage, and they are not one of the people there.
    #[must_use]
    pub fn waits_for_live(&self) -> bool {
        self.state.is_backstage(self.meeting.id)
            && !self.is_moderator()
            && self.record.is_none_or(|one| self.state.check_live_for(self.meeting, one).is_err())
    }

    /// Whether the meeting requires a registration, and nothing replaces it for them.
    #[must_use]
    pub fn needs_registration(&self) -> bool {
        let by_address = || self.state.participant_at(self.meeting.id, self.who.email?);
        self.meeting.webinar.registration != RegistrationMode::Off
            && !self.record.into_iter().chain(by_address()).any(|one| one.registered_at.is_some())
            && !self.is_welcome()
            && !self.is_expected()
            && self.link().is_none()
            && self.who.user.is_none_or(|user| user.application_identity().is_none())
    }

    /// Checks that they need no registration.
    ///
    /// # Errors
    /// If they do.
    pub fn check_registration(&self) -> Result<(), Rejection> {
        if self.needs_registration() { Err(RegistrationRejection::Required.into()) } else { Ok(()) }
    }

    /// Whether they have been in the live occurrence, and that admission still holds.
    #[must_use]
    pub fn was_admitted(&self) -> bool {
        self.record.is_some_and(|record| self.state.was_admitted(record))
    }

    /// Whether a host has moved them from the live occurrence to the waiting room, and they have not connected since.
    #[must_use]
    pub fn was_moved(&self) -> bool {
        self.record.is_some_and(|one| {
            let was_inside = || self.state.attended_latest(one) && !one.was_removed && one.lapsed_at.is_none();
            // A new password also holds people back, but they have left in another way.
            is_sent_to_wait(self.meeting, one) && one.departure == Some(Departure::Removed) && was_inside()
        })
    }

    /// Whether they must sign in. The guests of an issuer need not, because it vouches for them.
    #[must_use]
    pub fn needs_account(&self) -> bool {
        if self.is_telephone() {
            return !self.state.counts_callers_as_guests(self.meeting);
        }
        let has_none = self.who.user.is_none_or(|user| self.who.is_guest && user.kind() == UserKind::Guest);
        !self.meeting.guests_allowed && has_none && !self.is_creator() && !self.is_expected_user()
    }

    #[must_use]
    pub fn needs_password(&self) -> bool {
        self.meeting.password_hash.is_some() && !self.is_expected_user() && self.link().is_none()
    }

    /// Whether this is an application's room, which they can enter only with its token or join link. Every client learns the id of
    /// such a room, so the id admits nobody.
    #[must_use]
    pub fn needs_application_token(&self) -> bool {
        let is_closed = !self.meeting.guests_allowed
            && matches!(self.meeting.creator.kind(), UserKind::Application | UserKind::Integration);
        is_closed && !self.is_invited() && !self.is_creator() && self.link().is_none()
    }

    /// Whether a new client of theirs has to wait for a host, unless it continues an [admission](Self::was_admitted).
    #[must_use]
    pub fn needs_admission(&self) -> bool {
        // A caller can't enter a password, so a host decides instead.
        let lacks_password = self.is_telephone() && self.needs_password();
        (self.meeting.require_host_approval
            || self.is_stopped_by_waiting_room()
            || self.is_held_back()
            || lacks_password)
            && !self.is_moderator()
    }

    /// Whether neither the lock nor a waiting room applies to their own record.
    pub(crate) fn is_welcome(&self) -> bool {
        // A second device was let in because its owner is inside.
        let follows_owner = |one: &Participant| one.device.is_second() && one.status == ParticipantStatus::Joining;
        // The creator can always join, even after giving up the host role.
        self.record.is_some_and(|one| one.role.can_moderate() || follows_owner(one))
            || self.is_creator() && self.state.cluster_version() >= 2
            || self.was_admitted()
    }

    /// Whether a participant who has joined but not connected would get in if they joined now.
    pub(crate) fn would_enter(&self) -> bool {
        self.is_welcome()
            || !self.meeting.locked
                && !self.needs_admission()
                && !self.needs_account()
                && (!self.is_telephone() || self.state.has_telephone_enabled(self.meeting))
                && !self.needs_registration()
                && self.check_policy().is_ok()
    }

    /// Checks that they may watch as a viewer. No host admits viewers, so the meeting's current rules apply for as long
    /// as they watch. Only the lock, and approval for invited people, spare one who `is_watching` already.
    ///
    /// # Errors
    /// What keeps them out.
    pub fn check_viewer(&self, is_watching: bool, has_password: bool) -> Result<(), Rejection> {
        if self.is_blocked() {
            return Err(Rejection::ParticipantRemoved);
        }
        let needs_approval = self.meeting.require_host_approval && !(is_watching && self.is_invited());
        if (self.meeting.locked && !is_watching || needs_approval) && !self.is_moderator() {
            return Err(Rejection::MeetingLocked);
        }
        if (self.is_stopped_by_waiting_room() || self.is_held_back()) && !self.is_moderator() {
            return Err(Rejection::NotAdmitted);
        }
        if self.needs_account() || !has_password && self.needs_password() {
            return Err(Rejection::ParticipantNotFound);
        }
        self.check_registration()?;
        self.check_policy()
    }

    /// Checks that no host has shut them out, which also holds for their encoders and players.
    ///
    /// # Errors
    /// What a host has decided.
    pub fn check_device(&self) -> Result<(), Rejection> {
        if self.is_blocked() {
            return Err(Rejection::ParticipantRemoved);
        }
        self.check_registration()?;
        let was_removed = self.place != Place::Inside && self.record.is_some_and(|one| one.was_removed);
        if (was_removed || self.is_held_back()) && self.needs_admission() {
            Err(Rejection::NotAdmitted)
        } else {
            Ok(())
        }
    }

    /// The reasons to wait that `apply` adds to the proposer's verdict before cluster version 5.
    pub(crate) fn needs_admission_in_v4(&self) -> bool {
        let meeting = self.meeting;
        meeting.e2ee && meeting.require_host_approval
            || self.record.is_some_and(|one| {
                one.was_removed && (meeting.waiting_room_enabled || meeting.require_host_approval)
                    || is_sent_to_wait(meeting, one)
                    || meeting.waiting_room_enabled && self.state.has_left_visit(meeting, one)
            })
    }

    fn is_stopped_by_waiting_room(&self) -> bool {
        let has_used_invitation =
            || self.record.is_some_and(|one| one.was_removed || self.state.has_left_visit(self.meeting, one));
        let is_expected = || self.is_invited() || self.link().is_some_and(|link| link.skips_waiting_room);
        self.meeting.waiting_room_enabled && (has_used_invitation() || !is_expected())
    }

    /// A join link opens the way in as an invitation does, but gives nothing of the occurrences that its user missed.
    pub(super) fn link(&self) -> Option<LinkGrant> {
        self.record?.link
    }

    /// Whether their record exists only because of a join link, with which they would have to wait.
    pub(super) fn has_link_to_waiting_room(&self) -> bool {
        self.record.is_some_and(|one| one.link.is_some() && one.joined_at.is_none()) && self.needs_admission()
    }

    fn is_telephone(&self) -> bool {
        self.record.is_some_and(|one| one.device.is_telephone)
    }

    fn is_held_back(&self) -> bool {
        let is_sent = || self.record.is_some_and(|one| is_sent_to_wait(self.meeting, one));
        self.place == Place::Held || self.place != Place::Inside && is_sent()
    }

    /// An anonymous co-host is not: only their rejoin token names them, and that outlasts their admission.
    fn is_expected_user(&self) -> bool {
        self.who.user.is_some() && self.is_expected()
    }

    fn check_policy(&self) -> Result<(), Rejection> {
        if self.who.is_guest {
            self.state.check_guest(self.meeting, self.who.user, self.who.email)?;
        }
        Ok(())
    }
}
