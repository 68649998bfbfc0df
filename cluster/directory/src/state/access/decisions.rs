//! What a person may do and read in a meeting.

use super::actions::{Action, allows, allows_room_token};
use super::periods::sees_everything;
use super::{Place, Principal, Standing};
use crate::model::{Meeting, Participant, ParticipantStatus, Role, Timestamp, UserId};
use crate::state::archives::people::Membership;
use crate::state::index::is_live;
use crate::state::{Periods, Rejection, State};

/// Why a person may not perform an action.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Denial {
    /// The same reason for which a command would be rejected. Strangers are told that the meeting does not exist.
    Rejected(Rejection),
    /// A host has removed them, and they have not joined again.
    Dismissed,
    /// They attended only earlier occurrences. This one may have a password that they don't know.
    MissedOccurrence,
    Role(Action),
    ActingHost(Action),
    RoomToken(Action),
}

impl From<Rejection> for Denial {
    fn from(rejection: Rejection) -> Self {
        Self::Rejected(rejection)
    }
}

impl State {
    /// Whether an email to this address may have the [telephone code](Standing::sees_telephone_code).
    #[must_use]
    pub fn address_sees_telephone_code(&self, meeting: &Meeting, address: &str) -> bool {
        let sees_code = |user: &UserId| {
            let who = Principal { tenant: &meeting.tenant, user: Some(user), email: Some(address), is_guest: false };
            self.standing(meeting, who).sees_telephone_code()
        };
        UserId::of_address(address).as_ref().is_none_or(sees_code)
            && self.users_at(&meeting.tenant, address).all(sees_code)
    }
}

impl Standing<'_> {
    /// Checks that the person may perform an action.
    ///
    /// # Errors
    /// Why they may not.
    pub fn check(&self, action: Action) -> Result<(), Denial> {
        if self.is_absent_creator() || action == Action::Leave && self.waits() {
            return Ok(());
        }
        let role = self.role().ok_or(Rejection::MeetingNotFound)?;
        let is_former_visitor = self.has_missed_occurrence() && !self.is_invited();
        if is_former_visitor && (self.meeting.require_host_approval || self.meeting.waiting_room_enabled) {
            return Err(Rejection::NotAdmitted.into());
        }
        if action != Action::ViewMeeting && self.place == Place::Dismissed {
            return Err(Denial::Dismissed);
        }
        if action != Action::ViewMeeting && self.waits() && self.record.is_some_and(|one| one.was_removed) {
            return Err(Rejection::NotAdmitted.into());
        }
        if !allows(role, action) {
            return Err(Denial::Role(action));
        }
        if action.concerns_latest_occurrence() && (self.waits() || self.lacks_approval()) {
            return Err(Rejection::NotAdmitted.into());
        }
        if action.concerns_latest_occurrence() && action != Action::Leave && self.waits_for_live() {
            return Err(Rejection::MeetingNotLive.into());
        }
        if action.concerns_latest_occurrence() && is_former_visitor && !self.is_creator() {
            return Err(Denial::MissedOccurrence);
        }
        let is_entitled = self.record.is_none_or(|record| allows(action.deciding_role(record), action));
        if is_entitled { Ok(()) } else { Err(Denial::ActingHost(action)) }
    }

    /// Like [`Self::check`], for a participant's room token. It stands for one admission, never for an invitation.
    ///
    /// # Errors
    /// Why the token does not allow the action.
    pub fn check_room_token(&self, action: Action) -> Result<(), Denial> {
        // A guest who was made co-host has no other token.
        let guest = self.record.filter(|one| one.account().is_none() && self.moderates_call());
        if !allows_room_token(action) && !guest.is_some_and(|one| allows(one.role, action)) {
            return Err(Denial::RoomToken(action));
        }
        let has_joined = self.record.is_some_and(|one| one.status != ParticipantStatus::Invited);
        match self.place {
            Place::Waiting | Place::Held if action == Action::Leave => return Ok(()),
            Place::Waiting | Place::Held => return Err(Rejection::NotAdmitted.into()),
            Place::Outside if has_joined => {}
            Place::Inside | Place::Away | Place::Outside | Place::Dismissed | Place::Blocked => {
                self.place.check_connection()?;
            }
        }
        self.check(action)?;
        let is_outdated = action.concerns_latest_occurrence() && self.has_missed_occurrence();
        if is_outdated { Err(Denial::MissedOccurrence) } else { Ok(()) }
    }

    /// Whether they are in the call as host or co-host.
    #[must_use]
    pub fn moderates_call(&self) -> bool {
        self.place == Place::Inside && self.is_moderator()
    }

    /// The role with which the signed links to files and recordings that they have received work; `None` if they don't.
    #[must_use]
    pub fn role_for_links(&self) -> Option<Role> {
        let record = self.record.filter(|one| !one.was_removed && !self.state.has_participant_lost_access(one))?;
        matches!(self.place, Place::Inside | Place::Away | Place::Outside).then(|| record.assigned_role())
    }

    /// Whether they may see other people's user ids and email addresses. A guest sees only those that they have entered,
    /// and the attendees of a webinar or of an application see none.
    #[must_use]
    pub fn sees_addresses(&self) -> bool {
        let is_kept_apart = (self.meeting.is_webinar() || self.link().is_some())
            && self.role().is_none_or(|role| role == Role::Attendee);
        !self.who.is_guest && !is_kept_apart || self.is_creator()
    }

    /// Whether the meeting's details include the telephone code for them. A caller is a new guest, so the code would lead
    /// around a removal or a move to the waiting room, and into occurrences to which a former visitor is not invited.
    #[must_use]
    pub fn sees_telephone_code(&self) -> bool {
        if self.is_creator() {
            return true;
        }
        if let Some(user) = self.who.user.filter(|_| self.state.archive(self.meeting.id).is_some()) {
            // An archive does not tell who attended the latest occurrence, or was moved out of one that is still live.
            let memberships = self.state.archived_memberships(self.meeting, user, self.who.email);
            let is_member = memberships.into_iter().flatten().all(|one| one == Membership::Member);
            return is_member && self.is_invited() && !is_live(self.meeting);
        }
        matches!(self.place, Place::Inside | Place::Away | Place::Outside)
            && (!self.has_missed_occurrence() || self.is_invited())
    }

    /// The periods whose content and people they may see.
    #[must_use]
    pub fn periods(&self) -> Periods {
        let own = self.record.filter(|one| one.user.as_ref() == self.who.user);
        if self.is_creator() || own.is_some_and(|one| sees_everything(self.meeting, one)) {
            return Periods::all();
        }
        let periods = if self.is_invited() && !self.state.is_personal(self.meeting) {
            Periods::all()
        } else {
            own.map(|one| self.state.attended_periods(self.meeting, one)).unwrap_or_default()
        };
        let periods = periods.until(self.shut_out_at());
        self.state.without_backstage(periods, self.meeting, self.record)
    }

    /// When they were moved to the waiting room or their admission lapsed, unless they have been let in since.
    fn shut_out_at(&self) -> Option<Timestamp> {
        let record = self.record.filter(|_| self.place != Place::Inside && self.state.cluster_version() >= 5)?;
        let lapsed_at = || record.lapsed_at.filter(|_| self.meeting.require_host_approval || !self.is_invited());
        let declined_at = || record.left_at.filter(|_| self.state.has_left_declined(self.meeting, record));
        record
            .sent_to_wait_in
            .map(|_| record.left_at.unwrap_or(record.added_at))
            .or_else(lapsed_at)
            .or_else(declined_at)
    }

    const fn waits(&self) -> bool {
        matches!(self.place, Place::Waiting | Place::Held)
    }

    fn has_missed_occurrence(&self) -> bool {
        self.record.is_some_and(|one| {
            one.status == ParticipantStatus::Left && !one.role.can_moderate() && !self.attended_latest_date(one)
        })
    }

    /// The hosts' preparation does not replace the date before it.
    fn attended_latest_date(&self, one: &Participant) -> bool {
        if !self.meeting.is_preparation || is_live(self.meeting) {
            return self.state.attended_latest(one);
        }
        let latest = self.state.held_occurrences(self.meeting.id).into_iter().rfind(|held| !held.is_preparation);
        one.joined_at.is_some() && latest.is_some_and(|held| one.left_at.is_none_or(|left| left >= held.started_at))
    }

    fn lacks_approval(&self) -> bool {
        let is_required = self.meeting.require_host_approval && self.meeting.started_at.is_some();
        let has_attended = || self.record.is_some_and(|one| self.attended_latest_date(one));
        is_required && self.place != Place::Inside && !self.is_creator() && !self.is_moderator() && !has_attended()
    }
}
