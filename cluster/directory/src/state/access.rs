//! The one answer to "may this person?": their [`Standing`] in a meeting.
//!
//! The API only finds out who is calling. Joins ask [`entry`], requests ask [`decisions`], and both `apply` and the
//! transports use them. [`actions`] has the rights of roles, and [`commands`] the rights that a policy can withhold.
//!
//! Other code may check that a token or a command is still valid, but lets nobody in on its own.

pub(crate) mod actions;
mod addresses;
pub(crate) mod commands;
pub(crate) mod decisions;
mod entry;
pub(crate) mod periods;
mod viewer;

use std::cell::OnceCell;

use super::State;
use super::archives::people::Membership;
use super::index::is_live;
use super::records::participants::is_visible;
use crate::model::{Meeting, Participant, ParticipantStatus, Pseudonym, RegistrationMode, Role, TenantId, UserId};

/// A person, as their token or their participant record describes them.
#[derive(Debug, Clone, Copy)]
pub struct Principal<'s> {
    pub tenant: &'s TenantId,
    /// `None` for an anonymous guest.
    pub user: Option<&'s UserId>,
    pub email: Option<&'s str>,
    pub is_guest: bool,
}

/// Where a person is in relation to the call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Place {
    /// Connected, reconnecting, or let in and about to connect.
    Inside,
    /// Has left the live occurrence, and may come back without a new admission.
    Away,
    /// Has not entered the live occurrence, or their admission has lapsed.
    Outside,
    Waiting,
    /// Was moved to the waiting room, and has left that too.
    Held,
    /// Was removed, and may join again.
    Dismissed,
    Blocked,
}

/// What a person is in one meeting, whichever client or token they use.
#[derive(Debug, Clone)]
pub struct Standing<'s> {
    state: &'s State,
    meeting: &'s Meeting,
    who: Principal<'s>,
    record: Option<&'s Participant>,
    place: Place,
    /// Found on demand, since the list can have thousands of entries.
    is_invited: OnceCell<bool>,
}

impl State {
    /// The standing of a user, or of an anonymous guest who has no record. People of other tenants count as blocked.
    #[must_use]
    pub fn standing<'s>(&'s self, meeting: &'s Meeting, who: Principal<'s>) -> Standing<'s> {
        if *who.tenant != meeting.tenant {
            return Standing { place: Place::Blocked, ..self.anonymous_standing(meeting) };
        }
        let own = who.user.and_then(|user| self.participant_of(meeting.id, user));
        let by_address = || self.participant_at(meeting.id, who.email?).filter(|one| one.account().is_none());
        let record = own.filter(|own| own.status != ParticipantStatus::Removed).or_else(by_address).or(own);
        Standing::new(self, meeting, who, record)
    }

    /// The standing of a user whose address is only in the user directory.
    pub(crate) fn standing_of_user<'s>(&'s self, meeting: &'s Meeting, user: &'s UserId) -> Standing<'s> {
        let (tenant, email) = (&meeting.tenant, user.address().or_else(|| self.stored_address_in(meeting, user)));
        self.standing(meeting, Principal { tenant, user: Some(user), email, is_guest: false })
    }

    #[must_use]
    pub fn anonymous_standing<'s>(&'s self, meeting: &'s Meeting) -> Standing<'s> {
        let who = Principal { tenant: &meeting.tenant, user: None, email: None, is_guest: true };
        Standing::new(self, meeting, who, None)
    }

    /// The standing of the person behind a record. An encoder's record has none of its owner's rights.
    #[must_use]
    pub fn standing_of<'s>(&'s self, meeting: &'s Meeting, record: &'s Participant) -> Standing<'s> {
        let email = record.email.as_deref().or_else(|| self.listed_address_in(meeting, record.account()?));
        Standing::of_record(self, meeting, record, email)
    }

    #[must_use]
    pub fn place_of(&self, record: &Participant) -> Place {
        let is_held = || {
            record.sent_to_wait_in.is_some()
                && self.meeting(record.meeting).is_some_and(|meeting| is_sent_to_wait(meeting, record))
        };
        match record.status {
            ParticipantStatus::Joining | ParticipantStatus::Connected | ParticipantStatus::Reconnecting => {
                Place::Inside
            }
            ParticipantStatus::Waiting => Place::Waiting,
            ParticipantStatus::Removed => Place::Blocked,
            ParticipantStatus::Left if record.was_removed => Place::Dismissed,
            ParticipantStatus::Left if self.was_admitted(record) => Place::Away,
            ParticipantStatus::Left | ParticipantStatus::Invited if !record.role.can_moderate() && is_held() => {
                Place::Held
            }
            ParticipantStatus::Left | ParticipantStatus::Invited => Place::Outside,
        }
    }

    /// Whether a participant has been admitted to the live occurrence, and that admission still holds. In an encrypted
    /// meeting, a removal ends the admission of everyone who has left. In a personal room, leaving ends it.
    #[must_use]
    pub fn was_admitted(&self, record: &Participant) -> bool {
        let is_unbroken = record.joined_at.is_some() && !record.was_removed && record.lapsed_at.is_none();
        is_unbroken
            && self.meeting(record.meeting).is_some_and(|meeting| {
                let began = meeting.started_at.max(meeting.last_removal_at);
                is_live(meeting)
                    && !is_sent_to_wait(meeting, record)
                    && !self.has_left_visit(meeting, record)
                    && !self.has_left_declined(meeting, record)
                    && record.left_at.is_none_or(|left| Some(left) >= began)
            })
    }

    /// Whether somebody is out of the call, and a host has declined the registration that let them in.
    fn has_left_declined(&self, meeting: &Meeting, record: &Participant) -> bool {
        let is_declined = |address: &String| {
            self.registration_requests.get(&(meeting.id, address.to_lowercase())).is_some_and(|one| one.is_declined)
                && !meeting.invites(record.user.as_ref(), Some(address))
        };
        meeting.webinar.registration != RegistrationMode::Off
            && self.cluster_version() >= 7
            && !is_visible(record)
            && record.email.as_ref().is_some_and(is_declined)
    }
}

impl<'s> Standing<'s> {
    /// The standing of a record, which need not be stored yet, with the address of its person.
    pub(crate) fn of_record(
        state: &'s State,
        meeting: &'s Meeting,
        record: &'s Participant,
        email: Option<&'s str>,
    ) -> Self {
        let who = Principal { tenant: &meeting.tenant, user: record.user.as_ref(), email, is_guest: record.is_guest() };
        Self::new(state, meeting, who, Some(record))
    }

    fn new(state: &'s State, meeting: &'s Meeting, who: Principal<'s>, record: Option<&'s Participant>) -> Self {
        let mut place = record.map_or(Place::Outside, |record| state.place_of(record));
        // The link in an email must not lead around what a host has decided about the user with that address.
        if let (Place::Outside, Some(address)) = (place, who.user.and_then(UserId::address)) {
            let mut records =
                state.users_at(who.tenant, address).filter_map(|user| state.participant_of(meeting.id, user));
            if records.any(|one| is_sent_to_wait(meeting, one)) {
                place = Place::Held;
            }
        }
        Self { state, meeting, who, record, place, is_invited: OnceCell::new() }
    }

    /// Applies a block from before the person's erasure. Only the API has the key for their pseudonyms.
    #[must_use]
    pub fn with_pseudonyms(self, own: impl FnOnce() -> Vec<Pseudonym>) -> Self {
        let mut blocked = self.state.blocked(self.meeting.id).flat_map(|one| &one.blocked_as).peekable();
        let own = if blocked.peek().is_some() { own() } else { Vec::new() };
        // A new invitation lifts a block.
        if blocked.any(|one| own.contains(one)) && !self.is_expected() {
            Self { place: Place::Blocked, ..self }
        } else {
            self
        }
    }

    #[must_use]
    pub const fn place(&self) -> Place {
        self.place
    }

    #[must_use]
    pub fn is_blocked(&self) -> bool {
        self.place == Place::Blocked
    }

    #[must_use]
    pub const fn email(&self) -> Option<&'s str> {
        self.who.email
    }

    /// Their participant record, which may have been created for their email address.
    #[must_use]
    pub const fn record(&self) -> Option<&'s Participant> {
        self.record
    }

    #[must_use]
    pub fn is_creator(&self) -> bool {
        self.who.user == Some(&self.meeting.creator)
    }

    #[must_use]
    pub fn is_invited(&self) -> bool {
        let Principal { user, email, .. } = self.who;
        *self.is_invited.get_or_init(|| (user.is_some() || email.is_some()) && self.meeting.invites(user, email))
    }

    /// Their current role. `None` if they don't belong to the meeting.
    #[must_use]
    pub fn role(&self) -> Option<Role> {
        if self.is_absent_creator() {
            return Some(Role::Host);
        }
        let as_invitee = || self.is_invited().then_some(Role::Attendee);
        match self.place {
            Place::Outside if self.has_link_to_waiting_room() => as_invitee(),
            Place::Inside | Place::Away | Place::Outside => self.record.map(|one| one.role).or_else(as_invitee),
            Place::Waiting | Place::Held | Place::Dismissed => as_invitee(),
            Place::Blocked => None,
        }
    }

    /// Their role without what they have only for this occurrence, as an acting host.
    #[must_use]
    pub fn assigned_role(&self) -> Option<Role> {
        let temporary = self.record.filter(|one| one.assigned_role() != one.role && !self.is_absent_creator());
        self.role().map(|role| temporary.map_or(role, Participant::assigned_role))
    }

    /// Whether they have a role. Unlike [`Self::role`], this also works while the meeting is archived.
    #[must_use]
    pub fn belongs(&self) -> bool {
        let Some(user) = self.who.user.filter(|_| self.state.archive(self.meeting.id).is_some()) else {
            return self.role().is_some();
        };
        let [own, by_address] = self.state.archived_memberships(self.meeting, user, self.who.email);
        match own.filter(|own| *own != Membership::Removed).or(by_address).or(own) {
            _ if self.is_creator() && own.is_none() => true,
            Some(Membership::Member) => true,
            Some(Membership::Removed) => false,
            Some(Membership::Unadmitted) | None => self.is_invited(),
        }
    }

    /// Whether they are host or co-host.
    #[must_use]
    pub fn is_moderator(&self) -> bool {
        let has_role = matches!(self.place, Place::Inside | Place::Away | Place::Outside);
        has_role && self.record.is_some_and(|one| one.role.can_moderate()) || self.is_absent_creator()
    }

    /// The creator is a host until they have a participant record.
    fn is_absent_creator(&self) -> bool {
        self.is_creator()
            && self.record.is_none_or(|one| {
                one.user.as_ref() != self.who.user
                    && self.state.participant_of(self.meeting.id, &self.meeting.creator).is_none()
            })
    }

    fn is_expected(&self) -> bool {
        self.is_moderator() || self.is_invited()
    }
}

/// Whether only a host can let a participant into this occurrence, whatever the meeting's settings.
fn is_sent_to_wait(meeting: &Meeting, record: &Participant) -> bool {
    record.sent_to_wait_in == Some(meeting.occurrence)
}

#[cfg(test)]
mod tests {
    use super::Place;
    use crate::model::Person;
    use crate::state::MeetingPatch;
    use crate::state::tests::*;

    #[test]
    fn the_link_in_an_email_does_not_let_a_moved_user_back_in() {
        let (mut log, address) = (Log::with_users(), "bob@example.org".to_owned());
        log.run(Command::SetClusterVersion { version: 5 });
        let (name, email, seen_at) = (String::new(), Some(address.clone()), Timestamp::default());
        let bob = Person {
            tenant: campus(),
            id: user("bob"),
            name,
            email,
            other_emails: vec![],
            user_type: None,
            image: None,
            seen_at,
        };
        log.run(Command::UpdatePerson(Arc::new(bob)));
        let patch = Arc::new(MeetingPatch { invited: Some(vec![address]), ..MeetingPatch::default() });
        log.run(Command::UpdateMeeting { meeting: meeting(1), patch, expected: None });
        log.run(Command::MoveToWaitingRoom { meeting: meeting(1), participants: vec![person(2)] });
        for _ in 0..2 {
            log.run(join(1, 9, Some("mailto:bob@example.org"), Role::Attendee));
            assert_eq!(log.state.place_of(log.state.participant(meeting(1), person(9)).unwrap()), Place::Waiting);
        }
    }
}
