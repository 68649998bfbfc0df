//! The people of an archived meeting: eight bytes for each participant with a user id or an email address.
//!
//! ```text
//! | list: 24 bits | hash of meeting and name: 37 bits | relation: 3 bits |
//! ```
//!
//! The entries are stored, so these functions must never change.
//!
//! Hashes can't be searched by name. People who are not in the user directory therefore also have one [`ArchivedPerson`]
//! for all their archives.

use std::collections::BTreeSet;
use std::ops::Range;

use sha2::{Digest, Sha256};

use super::Archive;
use super::participation::is_host;
use crate::format::struct_layout;
use crate::model::{Meeting, MeetingId, Participant, ParticipantStatus, TenantId, UserId};
use crate::state::features::privacy::erasure::is_client_without_owner;
use crate::state::{PersonIdentity, State};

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

/// The first cluster version that stores an [`ArchivedPerson`].
const NAMES_SINCE_VERSION: u8 = 6;

/// How a person appeared in the last of their meetings that was archived.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ArchivedPerson {
    pub name: String,
    pub is_unverified: bool,
}

struct_layout!(ArchivedPerson { name, is_unverified });

/// The text that a [person's](Participant::person) entries are made of.
fn entry_name(person: &UserId) -> &str {
    person.address().unwrap_or_else(|| person.as_str())
}

fn key_of(tenant: &TenantId, person: UserId) -> ((TenantId, u32), UserId) {
    ((tenant.clone(), list_of_name(tenant, entry_name(&person))), person)
}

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

    /// The entries for the participants of a resident meeting, and for the registrations that are not approved.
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
        for request in self.registration_requests(meeting.id) {
            add(&request.address.to_lowercase(), TRACE);
        }
        entries.into_iter().collect()
    }

    /// The people of a tenant's archives who were not in the user directory, except those with a throwaway id, and
    /// LiveKit's identities that came only once.
    pub fn archived_names(&self, tenant: &TenantId) -> impl Iterator<Item = (&UserId, &ArchivedPerson)> {
        self.archived_names.prefixed(tenant, None).map(|((_, id), person)| (id, person))
    }

    /// Keeps the names of a meeting that is being archived.
    pub(super) fn keep_archived_names(&mut self, meeting: &Meeting) {
        if self.cluster_version() < NAMES_SINCE_VERSION {
            return;
        }
        let named = self.participants(meeting.id).filter_map(|one| {
            let id = one.person().filter(|id| !id.is_throwaway() && !self.is_in_directory(&meeting.tenant, id))?;
            // Many applications of LiveKit make up an identity for each visit, and nothing in it says so.
            if id.application_identity().is_some() && !self.is_in_archives(&meeting.tenant, &id) {
                return None;
            }
            let person = ArchivedPerson { name: one.name.clone(), is_unverified: one.is_unverified() };
            Some((one.user.is_some(), key_of(&meeting.tenant, id), person))
        });
        for (is_own, key, person) in named.collect::<Vec<_>>() {
            // An encoder or an invitation may have any name.
            if is_own || !self.archived_names.contains_key(&key) {
                self.archived_names.insert(key, person);
            }
        }
    }

    /// Deletes the names that no archive needs any more, after this one has left the lists.
    pub(super) fn release_archived_names(&mut self, id: MeetingId, archive: &Archive) {
        let (tenant, _) = archive.owner();
        let lists: BTreeSet<u32> = self.archived_people(id, archive).map(list_of_entry).collect();
        let rows = lists.into_iter().flat_map(|list| self.archived_names.prefixed(&(tenant.clone(), list), None));
        let unused = rows.map(|(key, _)| key).filter(|(_, person)| !self.is_in_archives(&tenant, person));
        for key in unused.cloned().collect::<Vec<_>>() {
            self.archived_names.remove(&key);
        }
    }

    /// Whether any archived meeting in the lists has a record of a person.
    fn is_in_archives(&self, tenant: &TenantId, person: &UserId) -> bool {
        let name = entry_name(person);
        let mut all = self.index.archived.newest(list_of_name(tenant, name), None).filter_map(|id| self.archive(id));
        all.any(|archive| self.has_trace_of(&archive.meeting(), name))
    }

    pub(crate) fn delete_archived_names(&mut self, identity: &PersonIdentity) {
        for person in identity.users() {
            self.archived_names.remove(&key_of(identity.tenant(), person));
        }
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

#[cfg(test)]
mod tests {
    use super::super::tests::{Objects, forget};
    use crate::state::tests::*;

    const LEARNER: &str = "plenary-app:lms:7";

    /// Two archived meetings, each with a member, the learner and two people with throwaway ids.
    fn archived(version: u8) -> (Log, Objects) {
        archived_with(version, |_| LEARNER.to_owned())
    }

    fn archived_with(version: u8, learner_of: impl Fn(u128) -> String) -> (Log, Objects) {
        let (mut log, mut objects) = (Log::with_node(), Objects::default());
        log.run(Command::SetClusterVersion { version });
        log.run(chat::update_person("ada", "Ada"));
        let guest = UserId::of_guest(Uuid::nil()).to_string();
        for m in [1, 2] {
            log.run(Command::CreateMeeting(Arc::new(NewMeeting { max_participants: 9, ..new_meeting(m) })));
            log.run(Command::StartMeeting { meeting: meeting(m) });
            for (n, who) in (10 * m..).zip(["ada", &learner_of(m), "plenary-app:lms:anonymous-1", &guest]) {
                log.run(join(m, n, Some(who), Role::Attendee));
                let (node, node_epoch, meeting) = (NodeId::new(1), log.epoch(1), meeting(m));
                let (participant, session) = (person(n), session(n));
                log.run(Command::OpenSession { meeting, participant, session, node, node_epoch, worker: 0 });
            }
            log.run(Command::EndMeeting { meeting: meeting(m) });
            log.seal(&mut objects, m);
        }
        (log, objects)
    }

    fn names(log: &Log) -> Vec<(&str, &str)> {
        log.state.archived_names.iter().map(|((_, id), person)| (id.as_str(), person.name.as_str())).collect()
    }

    #[test]
    fn a_name_is_kept_from_cluster_version_6_until_its_last_archive_goes() {
        assert_eq!(names(&archived(5).0), []);
        let (mut log, objects) = archived(6);
        assert_eq!(names(&log), [(LEARNER, "Person 21")]);
        log.restore(&objects, 1);
        assert_eq!(names(&log), [(LEARNER, "Person 21")]);
        assert_eq!(log.state.delete_archived_meeting(meeting(2)), Ok(Applied::Done));
        assert_eq!(names(&log), []);
    }

    #[test]
    fn the_name_of_a_livekit_identity_is_kept_only_if_it_returns() {
        assert_eq!(names(&archived_with(6, |m| format!("livekit:random-{m}")).0), []);
        assert_eq!(names(&archived_with(6, |_| "livekit:7".to_owned()).0), [("livekit:7", "Person 21")]);
    }

    #[test]
    fn an_erasure_deletes_the_name_before_it_reaches_the_archives() {
        let (mut log, _) = archived(6);
        assert_eq!(log.run(forget(LEARNER)), Applied::Done);
        assert_eq!(names(&log), []);
    }
}
