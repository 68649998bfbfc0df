//! The audit entries that `apply` still needs after they have left memory.
//!
//! Earlier cluster versions recorded some facts only in the trail. `apply` can't read archives, so copies of those
//! entries stay, without their personal data. New entries add nothing here.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::State;
use crate::model::AuditEntry;

impl State {
    /// The copies, followed by the resident entries, in the order of their sequence numbers.
    pub(crate) fn audit_with_evidence(&self) -> impl Iterator<Item = &AuditEntry> {
        self.evidence.values().map(|entry| &**entry).chain(self.audit(0))
    }

    /// Copies what is needed of entries that are about to be removed, and drops the copies that are no longer needed.
    pub(crate) fn keep_evidence(&mut self, leaving: &[Arc<AuditEntry>]) {
        let of_webhooks = self.creations_of_lost_webhooks();
        let is_needed = |entry: &&Arc<AuditEntry>| self.is_evidence(entry, &of_webhooks);
        let added: Vec<Arc<AuditEntry>> = leaving.iter().filter(is_needed).cloned().collect();
        let dropped: Vec<Arc<AuditEntry>> = self.evidence.values().filter(|one| !is_needed(one)).cloned().collect();
        for entry in added {
            self.hold_subject(entry.subject);
            let copy = AuditEntry { sealed: String::new(), writer: None, ..AuditEntry::clone(&entry) };
            self.evidence.insert(entry.sequence, Arc::new(copy));
        }
        for entry in dropped {
            self.evidence.remove(&entry.sequence);
            self.release_subject(entry.subject);
        }
    }

    fn is_evidence(&self, entry: &AuditEntry, of_webhooks: &BTreeSet<u64>) -> bool {
        let about = entry.about.as_deref().unwrap_or_default();
        match entry.action.as_str() {
            // Version 1 did not store who made a key or an invitation.
            "key.create" => entry.category.is_none() && about.parse().is_ok_and(|id| self.key(id).is_some()),
            "account.invite" => entry.category.is_none() && about.parse().is_ok_and(|id| self.invitation(id).is_some()),
            // Version 2 did not store the owner of a WHIP or WHEP client, whom erasure has to find.
            "meeting.join" => entry.writer.is_none() && entry.meeting.is_some_and(|id| self.has_meeting(id)),
            _ => of_webhooks.contains(&entry.sequence),
        }
    }
}
