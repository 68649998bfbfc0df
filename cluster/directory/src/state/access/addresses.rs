//! A user can have several email addresses, but each meeting knows them by one.

use std::cmp::Reverse;

use super::{Place, Principal};
use crate::model::{Meeting, ParticipantStatus, Person, TenantId, UserId};
use crate::state::State;
use crate::state::archives::people::Membership;

impl State {
    /// The address that decides a user's standing: one that a host has shut out, or else the one that opens the most.
    /// With a single address, nothing is looked up.
    pub fn address_in<'a>(
        &self,
        meeting: &Meeting,
        user: &UserId,
        main: &'a str,
        others: impl ExactSizeIterator<Item = &'a str>,
    ) -> &'a str {
        if others.len() == 0 {
            return main;
        }
        let own = self.participant_of(meeting.id, user);
        let is_archived = self.archive(meeting.id).is_some();
        let is_blocked = own.is_some_and(|own| own.status == ParticipantStatus::Removed)
            || is_archived && self.archived_memberships(meeting, user, None)[0] == Some(Membership::Removed);
        // A shared address would give the user the record, role and messages of somebody else.
        let others = others.filter(|other| !self.is_address_of_other(&meeting.tenant, user, other));
        // A block leaves the invitations to an address that is not stored.
        let others = others.filter(|other| !is_blocked || self.is_secondary_address(&meeting.tenant, user, other));
        let rank = |address: &&str| {
            let email = Some(*address);
            let who = Principal { tenant: &meeting.tenant, user: Some(user), email, is_guest: false };
            let standing = self.standing(meeting, who);
            // What a host has decided about the user's own record comes before that about an address.
            let (is_shut_out, is_host) = if is_archived {
                let is_blocked = self.archived_memberships(meeting, user, email) == [None, Some(Membership::Removed)];
                (is_blocked, self.participation(meeting, user, email, false).is_host)
            } else {
                let is_out = matches!(standing.place(), Place::Blocked | Place::Held);
                (is_out && own.is_none(), standing.is_moderator())
            };
            Reverse((is_shut_out, is_host, standing.belongs(), standing.is_invited(), standing.record().is_some()))
        };
        [main].into_iter().chain(others).min_by_key(rank).unwrap_or(main)
    }

    /// [`Self::address_in`] for a user whose addresses are only in the user directory.
    #[must_use]
    pub fn stored_address_in(&self, meeting: &Meeting, user: &UserId) -> Option<&str> {
        let account = self.account(&meeting.tenant, user);
        account.map(|account| account.email.as_str()).or_else(|| self.listed_address_in(meeting, user))
    }

    /// [`Self::stored_address_in`] without the lookup of an account.
    pub(super) fn listed_address_in(&self, meeting: &Meeting, user: &UserId) -> Option<&str> {
        let person = self.person(&meeting.tenant, user)?;
        Some(self.address_in(meeting, user, person.email.as_deref()?, person.other_emails.iter().map(String::as_str)))
    }

    /// A user's main address, and then the secondary ones that no other user has.
    #[must_use]
    pub fn stored_addresses(&self, tenant: &TenantId, user: &UserId) -> Vec<&str> {
        match self.account(tenant, user) {
            Some(account) => vec![&account.email],
            None => self.person(tenant, user).into_iter().flat_map(|person| self.own_addresses(person)).collect(),
        }
    }

    pub(crate) fn own_addresses<'s>(&'s self, person: &'s Person) -> impl Iterator<Item = &'s str> {
        let is_own = |other: &&String| !self.is_address_of_other(&person.tenant, &person.id, other);
        person.email.iter().chain(person.other_emails.iter().filter(is_own)).map(String::as_str)
    }
}
