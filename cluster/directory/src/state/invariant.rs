//! Invariants of the state. Debug builds check them after each applied entry.

use std::collections::BTreeSet;

use super::archives::packs::is_pack;
use super::content::{ContentKind, Declaration, declarations};
use super::index::Index;
use super::{OUTBOX_CAP, OUTCOMES_CAP, Proposal, State, is_archive_file};
use crate::model::{FileId, MeetingId};

/// Debug builds skip the check if the state has more records than this, because the check reads every record.
const CHECKED_UP_TO: usize = 2000;

impl State {
    /// Panics if applying `proposal` has violated an invariant.
    pub(crate) fn check_after(&self, proposal: &Proposal) {
        if self.index.whole.is_some() {
            return;
        }
        let content: usize = declarations().map(|kind| (kind.tables.len)(self)).sum();
        // Count each delivery ten times, because checking it means encoding it to measure its size.
        let activities = content + 10 * self.deliveries.len();
        if self.participants.len() + self.meetings.len() + self.archives.len() + self.audit.len() + activities
            > CHECKED_UP_TO
        {
            return;
        }
        // Reuse the eviction indexes: rebuilding them would take longer than all other checks together.
        let (shares, audit_shares) = (self.index.shares.clone(), self.index.audit_shares.clone());
        if let Err(broken) = self.check_with(|index| Index { shares, audit_shares, ..index }) {
            panic!("{broken} after {proposal:?} at {}", self.revision);
        }
    }

    /// Checks all invariants.
    ///
    /// # Errors
    /// A description of the violated invariant.
    pub fn check(&self) -> Result<(), String> {
        self.check_ledger()?;
        self.check_with(|index| self.with_rebuilt_shares(index))
    }

    fn check_with(&self, add_shares: impl FnOnce(Index) -> Index) -> Result<(), String> {
        self.check_records()?;
        let rebuilt = add_shares(self.rebuilt_index(self.index.references.clone()));
        ensure(self.has_current_references() && self.index == rebuilt, || "the index matches the records".to_owned())
    }

    /// Checks the invariants of a state whose index and usage counters have just been built from its rows.
    ///
    /// # Errors
    /// A description of the violated invariant.
    pub fn check_records(&self) -> Result<(), String> {
        self.meetings.values().try_for_each(|meeting| self.check_meeting(meeting))?;
        self.participants.values().try_for_each(|participant| self.check_participant(participant))?;
        self.check_rooms()?;
        self.check_archives()?;
        self.check_audiences()?;
        ensure(self.index.accounts.len() == self.accounts.len(), || {
            "email addresses of accounts are unique in a tenant".to_owned()
        })?;
        for kind in ContentKind::ALL {
            let Declaration { tables, check, .. } = kind.declaration();
            ensure((tables.have_owners)(self), || format!("the rows of {kind:?} belong to existing records"))?;
            check(self)?;
        }
        self.check_objects()?;
        self.check_breakouts()?;
        self.check_streams()?;
        self.check_mails()?;
        self.check_waiting_rooms()?;
        self.check_deliveries()?;
        ensure(!self.removed.keys().any(|id| self.is_member(*id)), || "removed nodes are not members".to_owned())?;
        self.check_bounds()?;
        self.check_audit()
    }

    fn check_objects(&self) -> Result<(), String> {
        let recorded: BTreeSet<(MeetingId, FileId)> = self.recorded_files().collect();
        let is_used = |file: &(MeetingId, FileId)| {
            self.files.contains_key(file)
                || recorded.contains(file)
                || self.documents.contains_key(file)
                || self.archive(file.0).is_some()
                || is_archive_file(file.1)
                || is_pack(file.1) && self.is_pack_used(file.0, file.1)
        };
        let are_used = self.objects.keys().all(is_used) && recorded.iter().all(|file| self.objects.contains_key(file));
        ensure(are_used, || "stored objects belong to recordings or files".to_owned())
    }

    fn check_bounds(&self) -> Result<(), String> {
        ensure(self.outbox.len() <= OUTBOX_CAP, || "the outbox is within its limit".to_owned())?;
        let after = self.outbox.get_min().is_none_or(|((first, _), _)| *first > self.trimmed);
        ensure(after, || "the outbox starts after the trimmed events".to_owned())?;
        for (id, proposer) in self.proposers.iter() {
            let held = u32::try_from(self.sequences(*id).count()).unwrap_or(u32::MAX);
            ensure(held == proposer.held && held <= OUTCOMES_CAP, || {
                format!("the stored results of node {id} are counted and within their limit")
            })?;
        }
        Ok(())
    }
}

pub(crate) fn ensure(condition: bool, sentence: impl FnOnce() -> String) -> Result<(), String> {
    if condition { Ok(()) } else { Err(format!("broken invariant: {}", sentence())) }
}
