//! Work about a person that `apply` can't do in archived meetings. It is done in each of them when it is next restored,
//! and the leader restores them one by one.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::Archive;
use super::people::list_of_name;
use crate::format::{enum_layout, struct_layout};
use crate::model::{Meeting, MeetingId, Pseudonym, SubjectId, UserId};
use crate::state::features::accounts::access::Cause;
use crate::state::{PersonIdentity, State};

/// Work about one person.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Deferred {
    pub(crate) identity: PersonIdentity,
    pub(crate) work: Work,
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Work {
    /// See [`Command::ForgetPerson`](crate::state::Command::ForgetPerson).
    Erase { alias: UserId, pseudonyms: Vec<Pseudonym>, subjects: Vec<SubjectId> },
    /// Removes the user from their meetings, because their account was deleted.
    Remove,
    /// Revokes a disabled user's tokens, and makes their encrypted meetings require admission.
    Disable,
    /// Gives the user's meetings to someone else.
    Transfer { to: UserId },
    /// Gives the user's meetings, invitations and roles to their new id.
    Link { to: UserId },
}

struct_layout!(Deferred { identity, work });
enum_layout!(Work {
    0 since 3: Erase { alias, pseudonyms, subjects },
    1 since 3: Remove,
    2 since 4: Disable,
    420 since 5: Transfer { to },
    421 since 5: Link { to },
});

impl State {
    /// Stores work for the archived meetings of a person, if there are any.
    pub(crate) fn defer(&mut self, deferred: Deferred) {
        if self.archives_of(&deferred.identity).next().is_some() {
            let ordinal = self.deferred.prefixed(&self.revision, None).count() as u64;
            self.deferred.insert((self.revision, ordinal), Arc::new(deferred));
        }
    }

    /// The archived meetings that a person has created, was invited to or has attended. A meeting can appear more than
    /// once.
    pub fn archives_of<'s>(&'s self, identity: &'s PersonIdentity) -> impl Iterator<Item = MeetingId> {
        self.archives_sealed_before(u64::MAX, identity)
    }

    fn archives_sealed_before<'s>(
        &'s self,
        index: u64,
        identity: &'s PersonIdentity,
    ) -> impl Iterator<Item = MeetingId> {
        let lists: BTreeSet<u32> = identity.search_names().map(|name| list_of_name(identity.tenant(), &name)).collect();
        let found = lists.into_iter().flat_map(|list| self.index.archived.newest(list, None));
        let is_theirs = move |archive: &Archive| archive.sealed < index && self.involves(&archive.meeting(), identity);
        found.filter(move |id| self.archive(*id).is_some_and(is_theirs))
    }

    fn involves(&self, meeting: &Meeting, identity: &PersonIdentity) -> bool {
        let is_invited = || meeting.invited.iter().any(|one| identity.invites(meeting.id, one));
        let has_record = || identity.search_names().any(|name| self.has_trace_of(meeting, &name));
        meeting.tenant == *identity.tenant() && (identity.has_id(&meeting.creator) || is_invited() || has_record())
    }

    /// The work that was deferred after an archive was sealed, oldest first. It may be about people in other meetings.
    fn deferred_since(&self, sealed: u64) -> impl Iterator<Item = &Arc<Deferred>> {
        self.deferred.range((sealed, 0)..).map(|(_, deferred)| deferred)
    }

    /// The archived meetings in which work is still to be done. A meeting can appear more than once.
    pub fn archives_with_deferred_work(&self) -> impl Iterator<Item = MeetingId> {
        self.deferred.iter().flat_map(|((since, _), deferred)| self.archives_sealed_before(*since, &deferred.identity))
    }

    /// Whether an archive is outdated by deferred work, and must therefore be restored instead of read.
    #[must_use]
    pub fn has_deferred_work(&self, archive: &Archive) -> bool {
        !self.deferred_work(archive).is_empty()
    }

    /// The work that is still to be done in an archive, oldest first.
    pub(super) fn deferred_work(&self, archive: &Archive) -> Vec<Arc<Deferred>> {
        let is_due = |deferred: &&Arc<Deferred>| self.involves(&archive.meeting(), &deferred.identity);
        self.deferred_since(archive.sealed).filter(is_due).cloned().collect()
    }

    /// Whether deferred work will remove a user from an archived meeting.
    pub(super) fn is_leaving_archive(&self, meeting: &Meeting, user: &UserId) -> bool {
        let is_theirs = |one: &Arc<Deferred>| {
            matches!(one.work, Work::Erase { .. } | Work::Remove | Work::Link { .. })
                && *one.identity.tenant() == meeting.tenant
                && one.identity.is_user(user)
        };
        self.archive(meeting.id).is_some_and(|archive| self.deferred_since(archive.sealed).any(is_theirs))
    }

    /// The record of an archived meeting, without the people whose erasure is deferred, and with its new owner.
    pub(crate) fn without_erased(&self, archive: &Archive) -> Meeting {
        self.deferred_since(archive.sealed).fold(archive.meeting(), |meeting, deferred| match &deferred.work {
            Work::Erase { alias, .. } if *deferred.identity.tenant() == meeting.tenant => {
                self.without_person(&meeting, &deferred.identity, alias)
            }
            Work::Transfer { to } | Work::Link { to }
                if *deferred.identity.tenant() == meeting.tenant && *deferred.identity.user() == meeting.creator =>
            {
                Meeting { creator: to.clone(), ..meeting }
            }
            Work::Erase { .. } | Work::Remove | Work::Disable | Work::Transfer { .. } | Work::Link { .. } => meeting,
        })
    }

    /// Does the deferred work in a meeting that has just been restored.
    pub(super) fn do_deferred_work(&mut self, meeting: MeetingId, due: &[Arc<Deferred>]) {
        for Deferred { identity, work } in due.iter().map(|one| &**one).filter(|_| !planted!(ArchiveNotErased)) {
            match work {
                Work::Erase { alias, pseudonyms, subjects } => {
                    self.erase_in_meeting(meeting, identity, alias, pseudonyms, subjects);
                }
                Work::Remove => self.end_access_to(meeting, identity, Cause::Removed),
                Work::Disable => self.end_access_to(meeting, identity, Cause::Disabled),
                Work::Transfer { to } => self.transfer_meeting(meeting, identity.user(), to),
                Work::Link { to } => self.link_in_meeting(meeting, identity, to),
            }
        }
        if !due.is_empty() {
            self.finish_deferred_work();
        }
    }

    /// Drops the work that is done in all archives. After an erasure, the nodes purge their disks once more, because the
    /// restored rows have passed through the log.
    fn finish_deferred_work(&mut self) {
        let is_done = |((since, _), one): &(&(u64, u64), &Arc<Deferred>)| {
            self.archives_sealed_before(*since, &one.identity).next().is_none()
        };
        let done: Vec<(u64, u64)> = self.deferred.iter().filter(is_done).map(|(key, _)| *key).collect();
        for key in done {
            if self.deferred.remove(&key).is_some_and(|one| matches!(one.work, Work::Erase { .. })) {
                self.forgot_at = self.revision;
            }
        }
    }
}
