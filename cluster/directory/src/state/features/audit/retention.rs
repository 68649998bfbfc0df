//! Deletes the beginning of the trail, in whole days.

use std::sync::Arc;

use super::archives::{AUDIT_ARCHIVE_ENTRIES, AuditArchive, day_of};
use crate::model::{SubjectId, Timestamp};
use crate::state::{Rejection, State};

/// The maximum number of archives that one command deletes, so that a backlog does not block `apply` for long.
const ARCHIVES_MAX: usize = 32;

impl State {
    /// The sequence number up to which one command deletes the entries whose day has ended before a time.
    #[must_use]
    pub fn expired_audit_entries(&self, before: Timestamp) -> Option<u64> {
        let archived = self.audit_archives(0).map(|archive| (archive.last, archive.day));
        // The newest entry stays, because the next one continues its sequence number.
        let resident = self.audit(0).take(AUDIT_ARCHIVE_ENTRIES.min(self.audit.len().saturating_sub(1)));
        let all = archived.chain(resident.map(|entry| (entry.sequence, day_of(entry.at))));
        // Entries from a clock that was ahead expire with the next one that has a correct time.
        let dated = all.filter(|(_, day)| *day <= self.now);
        let expired = dated.take_while(|(_, day)| *day < day_of(before)).map(|(last, _)| last);
        let most = if self.audit_archives.len() > ARCHIVES_MAX { ARCHIVES_MAX } else { usize::MAX };
        expired.take(most).last().filter(|_| self.archives_audit_trail())
    }

    pub(super) fn expire_audit_entries(&mut self, before: Timestamp) -> Result<(), Rejection> {
        let last = self.expired_audit_entries(before).ok_or(Rejection::RecordChanged)?;
        let archives: Vec<Arc<AuditArchive>> =
            self.audit_archives(0).take_while(|archive| archive.last <= last).cloned().collect();
        for archive in archives {
            self.audit_archives.remove(&archive.last);
            // An archive that was given up has no object.
            let _ = self.remove_audit_object(archive.file());
        }
        let subjects = self.archived_subjects.iter().filter(|(_, newest)| newest.sequence <= last);
        for subject in subjects.map(|(subject, _)| *subject).collect::<Vec<SubjectId>>() {
            self.archived_subjects.remove(&subject);
            self.release_subject(subject);
        }
        self.remove_audit_entries(last);
        Ok(())
    }
}
