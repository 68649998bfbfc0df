//! The people of an archived meeting: eight bytes for each participant with a user id or an email address.
//!
//! ```text
//! | list: 24 bits | hash of meeting and name: 37 bits | relation: 3 bits |
//! ```
//!
//! The entries are stored, so these functions must never change.

use std::collections::BTreeSet;
use std::ops::Range;

use sha2::{Digest, Sha256};

use super::Archive;
use super::participation::is_host;
use crate::model::{Meeting, MeetingId, Participant, ParticipantStatus, TenantId, UserId};
use crate::state::State;
use crate::state::features::privacy::erasure::is_client_without_owner;

/// The number of entries in the [`Archive`] row. Further entries have their own rows, since the size of a row is limited.
pub(super) const INLINE_PEOPLE: usize = if cfg!(test) { 2 } else { 100 };

/// The bits of an entry that hold its relation.
const RELATION: u64 = 0b111;

/// The first relation of entries for a user id. [`Membership`] is added to it.
const USER: u64 = 0;

/// The first relation of entries for the email address of a participant without an account.
const ADDRESS: u64 = 3;

/// The relation of names that give no access, and only help to find a person's data.
const TRACE: u64 = 6;

/// The relation of a second entry for the user id or address of an assigned host or co-host.
const HOST: u64 = 7;

/// What a participant record means for access to the meeting.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Membership {
    Member = 0,
    /// The participant waits for admission, or must rejoin after a removal. Only an invitation gives access.
    Unadmitted = 1,
    Removed = 2,
}

impl Membership {
    #[must_use]
    fn of(record: &Participant) -> Self {
        let must_rejoin = record.was_removed && record.status == ParticipantStatus::Left;
        if record.status == ParticipantStatus::Removed {
            Self::Removed
        } else if must_rejoin || record.status == ParticipantStatus::Waiting {
            Self::Unadmitted
        } else {
            Self::Member
        }
    }
}

/// The list of the archived meetings that involve a user id or an email address, in any letter case.
pub(crate) fn list_of_name(tenant: &TenantId, name: &str) -> u32 {
    let mut hasher = crc32fast::Hasher::new();
    hasher.update(tenant.as_str().as_bytes());
    hasher.update(name.to_lowercase().as_bytes());
    hasher.finalize() >> 8
}

pub(super) const fn list_of_entry(entry: u64) -> u32 {
    (entry >> 40) as u32
}

/// The entry of a name, without its relation. The meeting's id salts the hash, so that nobody can search for a name that
/// collides with any member of any meeting.
fn entry(meeting: &Meeting, name: &str) -> u64 {
    let hash = Sha256::new().chain_update(meeting.id.uuid()).chain_update(name).finalize();
    let hash = hash.iter().take(5).fold(0, |sum, byte| (sum << 8) | u64::from(*byte));
    (u64::from(list_of_name(&meeting.tenant, name)) << 40) | (hash & !RELATION)
}

/// The entry of a participant's user id.
pub(super) fn entry_of_user(meeting: &Meeting, one: &Participant) -> Option<u64> {
    Some(entry(meeting, one.user.as_ref()?.as_str()) | (USER + Membership::of(one) as u64))
}

/// The entry of the email address of a participant without an account.
pub(super) fn entry_of_address(meeting: &Meeting, one: &Participant) -> Option<u64> {
    let address = one.email.as_ref().filter(|_| one.account().is_none())?;
    Some(entry(meeting, &address.to_lowercase()) | (ADDRESS + Membership::of(one) as u64))
}

/// What the entries of an archived meeting say about a user id or an email address.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Found {
    /// The position of its entry among the people of the archive.
    pub(super) position: Option<usize>,
    pub(super) is_host: bool,
}

impl State {
    /// Looks up a user id and an email address among the people of an archive.
    pub(super) fn find_archived(
        &self,
        meeting: &Meeting,
        archive: &Archive,
        user: &UserId,
        email: Option<&str>,
    ) -> [Found; 2] {
        let find = |name: &str, relations: Range<u64>| {
            let (wanted, mut found) = (entry(meeting, name), Found::default());
            let all = self.archived_people(meeting.id, archive).enumerate();
            for (position, entry) in all.filter(|(_, entry)| entry & !RELATION == wanted) {
                found.is_host |= entry & RELATION == HOST;
                if relations.contains(&(entry & RELATION)) {
                    found.position = Some(position);
                }
            }
            found
        };
        let by_address = email.map(|email| find(&email.to_lowercase(), ADDRESS..TRACE));
        [find(user.as_str(), USER..ADDRESS), by_address.unwrap_or_default()]
    }

    /// The entries for the participants of a resident meeting.
    pub(super) fn people_of(&self, meeting: &Meeting) -> Vec<u64> {
        let mut entries = BTreeSet::new();
        let mut add = |name: &str, relation: u64| entries.insert(entry(meeting, name) | relation);
        for one in self.participants(meeting.id) {
            let membership = Membership::of(one) as u64;
            if let Some(user) = one.user.as_ref().map(UserId::as_str) {
                add(user, USER + membership);
                if is_host(one) {
                    add(user, HOST);
                }
                // A user id that is an email address can be given in any letter case when the person is erased.
                if user.contains('@') && user != user.to_lowercase() {
                    add(&user.to_lowercase(), TRACE);
                }
            }
            if let (Some(address), None) = (&one.email, one.account()) {
                add(&address.to_lowercase(), ADDRESS + membership);
                if is_host(one) {
                    add(&address.to_lowercase(), HOST);
                }
            }
            if let Some(owner) = &one.device.owner {
                add(owner.as_str(), TRACE);
            }
            if is_client_without_owner(one) {
                add(&one.name, TRACE);
            }
        }
        entries.into_iter().collect()
    }

    pub(super) fn archived_people<'s>(&'s self, id: MeetingId, archive: &'s Archive) -> impl Iterator<Item = u64> {
        let has_more = archive.people.len() == INLINE_PEOPLE;
        let more = has_more.then(|| self.archived_people.prefixed(&id, None)).into_iter().flatten();
        archive.people.iter().chain(more.flat_map(|(_, row)| row.iter())).copied()
    }

    /// Whether anyone was removed from an archived meeting.
    pub(super) fn has_archived_removals(&self, id: MeetingId, archive: &Archive) -> bool {
        let removed = [USER, ADDRESS].map(|first| first + Membership::Removed as u64);
        self.archived_people(id, archive).any(|entry| removed.contains(&(entry & RELATION)))
    }

    /// The relations of a name to an archived meeting.
    fn relations(&self, meeting: &Meeting, name: &str) -> impl Iterator<Item = u64> {
        let (wanted, id) = (entry(meeting, name), meeting.id);
        let all = self.archive(id).into_iter().flat_map(move |archive| self.archived_people(id, archive));
        all.filter(move |entry| entry & !RELATION == wanted).map(|entry| entry & RELATION)
    }

    /// Whether a participant record of an archived meeting has this name.
    pub(super) fn has_trace_of(&self, meeting: &Meeting, name: &str) -> bool {
        self.relations(meeting, name).next().is_some()
    }

    /// The membership of a user in an archived meeting, and that of their email address. `None` means no record.
    #[must_use]
    pub(crate) fn archived_memberships(
        &self,
        meeting: &Meeting,
        user: &UserId,
        email: Option<&str>,
    ) -> [Option<Membership>; 2] {
        let membership = |name: &str, first: u64| {
            let all = [Membership::Member, Membership::Unadmitted, Membership::Removed];
            let of = |relation| all.into_iter().find(|membership| first + *membership as u64 == relation);
            self.relations(meeting, name).find_map(of)
        };
        let own = membership(user.as_str(), USER);
        let by_address = email.and_then(|email| membership(&email.to_lowercase(), ADDRESS));
        if self.is_leaving_archive(meeting, user) {
            return [own, by_address].map(|membership| membership.map(|_| Membership::Removed));
        }
        [own, by_address]
    }
}
