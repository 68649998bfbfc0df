//! The archives of the audit trail. Each holds the oldest entries of all tenants at the time when it was sealed, so the
//! archives in their order, followed by the resident entries, are the whole trail.
//!
//! An archive is never rewritten. Erasure needs only the link from a user to their subject, which stays in memory, unless
//! the subject follows from the user's id.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use sha2::{Digest as _, Sha256};
use uuid::Uuid;

use super::chain_of;
use super::filter::Terms;
use crate::format::struct_layout;
use crate::model::{AuditEntry, FileId, MeetingId, StoredObject, SubjectId, TenantId, Timestamp, UserId};
use crate::record::{decode, encode, measure};
use crate::state::{Rejection, State};

/// The meeting id under which [`State::objects`] lists the archives. No meeting has it, since their ids are UUIDv7.
pub const AUDIT_TRAIL: MeetingId = MeetingId::from_uuid(Uuid::max());

/// The number of entries in a full archive. Sealing blocks `apply` for a time proportional to it, and a reader loads
/// whole archives.
pub const AUDIT_ARCHIVE_ENTRIES: usize = 5_000;

/// An archive takes no further entry at this size. An entry that lists many participants can have 32 kB.
const BYTES_MAX: usize = 4 << 20;

pub(super) const DAY_MS: i64 = 24 * 3_600_000;

/// How long a throwaway id stays linked after its last entry. Administrators find it by name meanwhile, and the links to
/// recordings that it has got need the link.
const THROWAWAY_LINK_MS: i64 = 2 * DAY_MS;

/// What stays in memory of an archive: enough to tell that a search need not read it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AuditArchive {
    /// The sequence number of its first entry.
    pub first: u64,
    /// The sequence number of its last entry, which identifies it.
    pub last: u64,
    entries: u64,
    /// The beginning of the day (UTC) of all its entries, so that retention can delete it as a whole.
    pub(super) day: Timestamp,
    pub(super) terms: Terms,
}

struct_layout!(AuditArchive { first, last, entries, day, terms });

/// The newest archived entry of a subject that belongs to a user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ArchivedSubject {
    pub(super) sequence: u64,
    /// It has the name by which an administrator finds the person.
    sealed: Arc<str>,
}

struct_layout!(ArchivedSubject { sequence, sealed });

impl AuditArchive {
    /// The entries in the bytes of its object. `None` if those are damaged, or belong to another archive.
    #[must_use]
    pub fn decode(&self, object: &StoredObject, bytes: &[u8]) -> Option<Vec<AuditEntry>> {
        let is_intact = <[u8; 32]>::from(Sha256::digest(bytes)) == object.sha256;
        let entries: Vec<AuditEntry> = is_intact.then(|| decode(bytes).ok())??;
        let range = (entries.first()?.sequence, entries.last()?.sequence, entries.len() as u64);
        (range == (self.first, self.last, self.entries)).then_some(entries)
    }

    /// Like the file id of a segment, this marks the object as an archive, which counts towards no quota.
    pub(super) const fn file(&self) -> FileId {
        FileId::from_uuid(Uuid::from_u64_pair(u64::MAX, self.last))
    }
}

impl fmt::Display for AuditArchive {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "entries {} to {}", self.first, self.last)
    }
}

/// The beginning of a time's day in UTC.
pub(super) const fn day_of(time: Timestamp) -> Timestamp {
    Timestamp::from_millis(time.millis().saturating_sub(time.millis().rem_euclid(DAY_MS)))
}

impl State {
    /// Before this cluster version, each chain evicts at a limit of its own.
    pub(super) fn archives_audit_trail(&self) -> bool {
        self.cluster_version() >= 6
    }

    /// The archives that end at a sequence number or later, oldest first.
    pub fn audit_archives(&self, from: u64) -> impl DoubleEndedIterator<Item = &Arc<AuditArchive>> {
        self.audit_archives.range(from..).map(|(_, archive)| archive)
    }

    /// The number of archives.
    #[must_use]
    pub fn audit_archive_count(&self) -> usize {
        self.audit_archives.len()
    }

    /// The object of an archive; `None` if it has expired, or the operator has given it up.
    #[must_use]
    pub fn audit_object(&self, archive: &AuditArchive) -> Option<&StoredObject> {
        self.object(AUDIT_TRAIL, archive.file())
    }

    /// The subjects of a tenant's users that have archived entries, each with [`AuditEntry::sealed`] of the newest.
    pub fn archived_subjects(&self, tenant: &TenantId) -> impl Iterator<Item = (SubjectId, &str)> {
        let subjects = self.subjects.prefixed(tenant, None).map(|((_, subject), _)| *subject);
        subjects.filter_map(|subject| Some((subject, &*self.archived_subjects.get(&subject)?.sealed)))
    }

    /// The subject that a user may have in the archives although no link says so.
    pub(crate) fn unlinked_subject(&self, tenant: &TenantId, user: &UserId) -> Option<SubjectId> {
        let derived = self.derived_subject(tenant, user);
        derived.filter(|subject| !self.audit_archives.is_empty() && self.owner(*subject).is_none())
    }

    /// The entries whose arrival has made an archive of `size` entries due, oldest first. The newest `size` entries
    /// always stay in memory.
    pub fn audit_backlog(&self, size: usize) -> impl Iterator<Item = &AuditEntry> {
        let is_due = self.archives_audit_trail() && self.audit.len() > 2 * size;
        is_due.then(|| self.audit(0).skip(2 * size).step_by(size)).into_iter().flatten()
    }

    /// The next archive of up to `size` entries and the bytes of its object, if one is due.
    #[must_use]
    pub fn next_audit_archive(&self, size: usize) -> Option<(AuditArchive, Vec<u8>)> {
        self.audit_backlog(size).next()?;
        let (day, mut bytes) = (day_of(self.audit(0).next()?.at), 0);
        let oldest = self.audit(0).take(size).take_while(|entry| {
            let has_room = bytes < BYTES_MAX;
            bytes += measure(*entry).0;
            has_room && day_of(entry.at) == day
        });
        // The writer serves only eviction, and erasure could not remove it from an archive.
        let entries: Vec<AuditEntry> = oldest.map(|entry| AuditEntry { writer: None, ..entry.clone() }).collect();
        let (first, last) = (entries.first()?.sequence, entries.last()?.sequence);
        let terms = Terms::of(&entries, |subject| self.owner(subject).is_some());
        Some((AuditArchive { first, last, entries: entries.len() as u64, day, terms }, encode(&entries)))
    }

    /// Replaces the oldest entries with their archive. Only eviction changes an entry, so it is enough to count them.
    pub(super) fn seal_audit_archive(&mut self, archive: &Arc<AuditArchive>, object: &Arc<StoredObject>) {
        let is_current = self.audit(0).next().is_some_and(|entry| entry.sequence == archive.first)
            && self.audit(0).next_back().is_some_and(|entry| entry.sequence > archive.last)
            && self.audit.range(..=archive.last).count() as u64 == archive.entries;
        if !is_current {
            return self.discard_object(AUDIT_TRAIL, archive.file(), object);
        }
        let oldest = self.audit.range(..=archive.last).map(|(_, entry)| (entry.subject, Arc::clone(entry)));
        let newest_of_subjects: BTreeMap<SubjectId, Arc<AuditEntry>> = oldest.collect();
        for (subject, entry) in newest_of_subjects {
            let archived = || ArchivedSubject { sequence: entry.sequence, sealed: entry.sealed.as_str().into() };
            if self.owner(subject).is_some() && self.archived_subjects.insert(subject, archived()).is_none() {
                self.hold_subject(subject);
            }
        }
        self.remove_audit_entries(archive.last);
        if self.audit_archives.get_max().is_some_and(|(_, previous)| previous.day != archive.day) {
            self.release_throwaway_subjects(archive.day.millis().saturating_sub(THROWAWAY_LINK_MS));
        }
        self.audit_archives.insert(archive.last, Arc::clone(archive));
        self.objects.insert((AUDIT_TRAIL, archive.file()), Arc::clone(object));
    }

    /// Drops the links of the derived subjects that have no entry from that day on. Every visit can add one.
    fn release_throwaway_subjects(&mut self, day_ms: i64) {
        let Some(last) = self.audit_archives(0).rfind(|one| one.day.millis() < day_ms).map(|one| one.last) else {
            return;
        };
        let is_derived = |subject: &SubjectId| {
            let owner = self.index.subjects.get(subject);
            owner.is_some_and(|(tenant, user)| self.derived_subject(tenant, user) == Some(*subject))
        };
        let old = self.archived_subjects.iter().filter(|(_, newest)| newest.sequence <= last);
        for subject in old.map(|(subject, _)| *subject).filter(is_derived).collect::<Vec<SubjectId>>() {
            self.archived_subjects.remove(&subject);
            self.release_subject(subject);
        }
    }

    /// Removes the resident entries up to a sequence number, and keeps the hashes at which their chains continue.
    pub(super) fn remove_audit_entries(&mut self, last: u64) {
        let leaving: Vec<Arc<AuditEntry>> = self.audit.range(..=last).map(|(_, entry)| Arc::clone(entry)).collect();
        self.keep_evidence(&leaving);
        let mut ends = BTreeMap::new();
        for entry in &leaving {
            self.remove_audit_entry(entry.sequence);
            ends.extend(entry.category.map(|category| ((&entry.tenant, category), entry)));
        }
        for ((tenant, category), entry) in ends {
            self.audit_ends.insert(chain_of(tenant, category), entry.hash());
        }
    }

    /// The archive whose object has this file id.
    pub(super) fn audit_archive_in(&self, file: FileId) -> Option<&Arc<AuditArchive>> {
        self.audit_archives.get(&file.uuid().as_u64_pair().1)
    }

    /// Forgets the object of an archive, which the nodes then delete. Unless retention removes the archive's row too,
    /// that explains the gap in the chains.
    pub(super) fn remove_audit_object(&mut self, file: FileId) -> Result<(), Rejection> {
        let object = self.objects.remove(&(AUDIT_TRAIL, file)).ok_or(Rejection::ObjectNotFound)?;
        self.announce_deletion(AUDIT_TRAIL, file, &object);
        Ok(())
    }
}
