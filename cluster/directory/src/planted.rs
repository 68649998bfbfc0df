//! Planted bugs: deliberately injected faults that check whether the simulation detects them.
//!
//! At most one is active per thread. Most are in the simulated disk or network. A bug in production code uses a
//! one-line hook, `planted!(..)`, which is always `false` without the `simulation` feature.

use std::cell::Cell;

thread_local! {
    static PLANTED: Cell<Option<Bug>> = const { Cell::new(None) };
}

macro_rules! bugs {
    ($($(#[doc = $words:literal])+ $bug:ident,)+) => {
        /// The injected bug.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum Bug {
            $($(#[doc = $words])+ $bug,)+
        }

        impl Bug {
            /// All bugs.
            pub const ALL: &[Self] = &[$(Self::$bug,)+];

            /// The name that the command line uses.
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$bug => stringify!($bug),)+
                }
            }

            /// A description in one sentence.
            #[must_use]
            pub const fn words(self) -> &'static str {
                match self {
                    $(Self::$bug => concat!($($words),+),)+
                }
            }
        }
    };
}

bugs! {
    /// The log acknowledges entries before they are synced.
    AcknowledgeBeforeSync,
    /// A vote is granted before it is synced.
    VoteNotSynced,
    /// Conflicting entries at the end of the log are not truncated on disk.
    ConflictNotCut,
    /// Corruption in the middle of the log is treated as a torn tail, and the log is truncated there.
    CutMidLog,
    /// The high-water mark is ignored, so a log that has lost its last entries is accepted.
    MarkIgnored,
    /// The saved commit position is too high, so uncommitted entries are applied at the next start.
    CommittedTooFar,
    /// Rows are written without the applied log id: entries are applied twice after a restart.
    AppliedNotWritten,
    /// Installing a snapshot leaves old rows that the snapshot does not contain.
    InstallLeavesRows,
    /// A snapshot lacks the membership.
    SnapshotWithoutMembership,
    /// A snapshot contains a later state than its log id says.
    SnapshotOfLaterState,
    /// Nodes use their own clock when they apply entries.
    ApplyReadsClock,
    /// The result of `apply` depends on the size of the batch.
    ApplyDependsOnBatch,
    /// Repeated proposals are not recognised.
    ForgetRepeats,
    /// Each attempt of a forwarded proposal has a new id.
    RetryUnderNewName,
    /// Opening a session does not check the node's epoch.
    IgnoreNodeEpoch,
    /// A node does not close the sessions for which it has no connection.
    OrphansStay,
    /// A failure report for an older epoch marks a restarted node as down.
    DownForOlderEpoch,
    /// The participant limit of a meeting is checked against a local read, outside of `apply`.
    CapOutsideApply,
    /// A room's epoch is not incremented when the room moves to another node.
    HomeEpochNotRaised,
    /// The cluster time goes backwards when the leader's clock does.
    TimeGoesBack,
    /// The outbox is trimmed without recording the trimmed index.
    OutboxTrimmedInSilence,
    /// A meeting is archived although it has changed since its archive was written.
    SealStaleArchive,
    /// A command about an archived meeting is applied without its rows.
    LateWriteToArchive,
    /// A deferred erasure is not applied to a restored meeting.
    ArchiveNotErased,
    /// A leader answers linearizable reads without asking a quorum.
    StaleRead,
    /// A read at a given revision does not wait until that revision is applied.
    ReadDoesNotWait,
    /// A write returns before it is applied on the node that proposed it.
    AnswerBeforeApply,
    /// A repeated proposal whose first result is unknown is reported as rejected.
    UnknownReportedRefused,
    /// A message reaches the wrong member: a learner's response counts as a voter's.
    LearnerCounted,
    /// A member that lost its data folder returns with its old id.
    ComesBackEmpty,
    /// A restarted node reads an older vote than its last one.
    OldVoteRead,
    /// A lagging member rejects a leader because it has not yet applied that leader's admission.
    StrangerRefused,
    /// Messages from a former leader are mistaken for those of the current leader.
    OldLeaderHeard,
    /// After a partition, nodes wait ten seconds before they try to reach each other again.
    LateReconnect,
    /// A proposal fails at its deadline although the cluster is about to commit it.
    SlowCommitAbandoned,
    /// The leader appends each retry of a proposal.
    RetryAppended,
    /// A resume continues only a session that the directory knows.
    ResumeWithoutLineage,
}

/// Sets or clears the planted bug for simulations on this thread.
pub fn plant(bug: Option<Bug>) {
    PLANTED.set(bug);
}

/// Whether this bug is injected on this thread.
#[must_use]
pub fn is_planted(bug: Bug) -> bool {
    PLANTED.get() == Some(bug)
}
