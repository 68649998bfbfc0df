//! Meetings that move into archives and back while faults are injected.
//!
//! The state machine and Raft are the product's. The [`archiver`] follows the steps of `api/src/archives.rs` and
//! `node/src/features/archives.rs`, which can't run here because they use tokio's threads and clock.

pub(crate) mod archiver;
mod bucket;

pub use bucket::Bucket;
use plenary_cluster::simulation::Payload;
use plenary_directory::model::Meeting;
use plenary_directory::state::{Applied, ArchiveCommand, Command, Rejection, State};

use crate::reference_log::ReferenceLog;

/// The number of the table with the chunks of unfinished restores.
const RESTORED_CHUNKS: u8 = 72;

/// Counts how often each case of archiving has occurred.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ArchiveCounts {
    /// Meetings that were moved into an archive.
    pub sealed: u64,
    /// Seals without effect, mostly because a write reached the meeting first.
    pub stale_seals: u64,
    /// Meetings that became resident again.
    pub restored: u64,
    /// Commands that were rejected because their meeting was archived.
    pub late_writes: u64,
    /// Erasures that had to be carried out in archives.
    pub deferred_erasures: u64,
    /// Meetings that were deleted while they were archived.
    pub deleted: u64,
}

impl ArchiveCounts {
    pub(crate) fn of(log: &ReferenceLog) -> Self {
        let mut counts = Self::default();
        for (before, after) in log.committed_entries().iter().zip(log.committed_entries().iter().skip(1)) {
            let Payload::Proposal(proposal) = &after.entry.payload else { continue };
            let [old, new] = [before, after].map(|one| one.state.meeting_counts().1 + one.state.segment_count());
            let is_seal = matches!(
                proposal.command,
                Command::Archive(ArchiveCommand::Seal { .. } | ArchiveCommand::SealSegment { .. })
            );
            let is_deletion = matches!(proposal.command, Command::DeleteMeeting { .. });
            counts.add(Self {
                sealed: (new > old).into(),
                stale_seals: (is_seal && new == old && after.decided).into(),
                restored: (new < old && !is_deletion).into(),
                late_writes: (after.applied == Some(Applied::Rejected(Rejection::Archived))).into(),
                deferred_erasures: (after.state.deferred_work_count() > before.state.deferred_work_count()).into(),
                deleted: (new < old && is_deletion).into(),
            });
        }
        counts
    }

    /// Adds the counts of another simulation.
    pub const fn add(&mut self, other: Self) {
        self.sealed += other.sealed;
        self.stale_seals += other.stale_seals;
        self.restored += other.restored;
        self.late_writes += other.late_writes;
        self.deferred_erasures += other.deferred_erasures;
        self.deleted += other.deleted;
    }
}

impl std::fmt::Display for ArchiveCounts {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { sealed, stale_seals, restored, late_writes, deferred_erasures, deleted } = self;
        write!(
            f,
            "archives: {sealed} sealed, {stale_seals} stale seals, {restored} restored, {late_writes} late writes, \
             {deferred_erasures} deferred erasures, {deleted} deleted"
        )
    }
}

/// Whether a meeting is a series that stays resident, and whose latest occurrence has ended.
pub(crate) fn is_between_occurrences(state: &State, meeting: &Meeting) -> bool {
    state.uses_segments(meeting) && meeting.ended_at.is_some()
}

/// Describes what the archiver has left undone in a state. The list is empty once all meetings are archived.
pub(crate) fn unfinished_work(state: &State) -> Vec<String> {
    let empty = State::default();
    let chunks = state.changes_since(&empty).flatten().filter(|row| row.key.first() == Some(&RESTORED_CHUNKS)).count();
    let is_at_rest = |one| is_between_occurrences(state, one) && state.kinds_to_seal(one, state.now()).is_empty();
    let counts = [
        (state.meetings().filter(|one| !is_at_rest(one)).count(), "meetings with resident content"),
        (state.archives_to_restore(state.now()).count(), "archives to restore"),
        (state.deferred_work_count(), "deferred erasures"),
        (chunks, "chunks of unfinished restores"),
    ];
    counts.into_iter().filter(|(count, _)| *count > 0).map(|(count, what)| format!("{what}: {count}")).collect()
}
