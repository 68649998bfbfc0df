//! The closed list of queues. Metrics, `doctor`, the REST API and "retry all" iterate over it.

use std::time::Duration;

use super::{Backlog, Backoff, Job};
use crate::format::enum_layout;
use crate::model::TenantId;
use crate::state::State;
use crate::state::features::{audit, mail, platforms, recordings, webhooks};
use crate::state::objects::deletions;

/// Adds a tenant's jobs to a backlog. `None` stands for all tenants.
type Count = fn(&State, Option<&TenantId>, &mut Backlog);

/// What a queue adds to the shared rules. Begin with [`Declaration::RECORDED`].
#[derive(Debug, Clone, Copy)]
pub(crate) struct Declaration {
    /// Counts the jobs in the feature's own records. Without it, the queue consists of its [`super::JobRecord`]s.
    pub(crate) count: Option<Count>,
    /// Does the part of "retry all" that concerns the feature's own records.
    pub(crate) retry: fn(&mut State, Option<&TenantId>),
    /// Ends the assignment with this epoch after a fault. Returns `false` if the job is done or has been reassigned.
    pub(crate) release: fn(&mut State, Job, Option<u64>) -> bool,
    /// The delay after [`super::JobCommand::Postpone`].
    pub(crate) backoff: Backoff,
    /// How long a job may wait before that is a problem. The alert `PlenaryJobsStuck` has the same limits.
    pub(crate) patience: Duration,
}

impl Declaration {
    /// A queue whose jobs nodes enter with [`super::JobCommand::Add`], and that has no assignments.
    pub(crate) const RECORDED: Self = Self {
        count: None,
        retry: |_, _| (),
        release: |_, _, _| true,
        backoff: Backoff { first: Duration::from_secs(5), longest: Duration::from_hours(1) },
        patience: Duration::from_mins(30),
    };
}

/// Attempts are cheap, and erasures and memory wait for them.
const ARCHIVES: Declaration = Declaration {
    backoff: Backoff { first: Duration::from_secs(5), longest: Duration::from_secs(15) },
    ..Declaration::RECORDED
};

macro_rules! queues {
    ($($(#[$doc:meta])* $number:literal since $since:literal: $queue:ident($name:literal) => $declaration:expr,)+) => {
        /// A queue of background jobs.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Queue { $($(#[$doc])* $queue = $number,)+ }

        enum_layout!(Queue { $($number since $since: $queue),+ });

        impl Queue {
            pub const ALL: &'static [Self] = &[$(Self::$queue,)+];

            /// The name in metrics and in the REST API.
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self { $(Self::$queue => $name,)+ }
            }

            pub(super) const fn declaration(self) -> Declaration {
                match self { $(Self::$queue => $declaration,)+ }
            }
        }
    };
}

// The numbers are stored. docs/contributors/background-work.md says what else a new queue needs.
queues! {
    /// Recordings whose parts wait in a spool, or that are being made playable.
    7 since 6: Recordings("recordings") => recordings::jobs::RECORDINGS,
    0 since 6: Composites("composites") => recordings::jobs::COMPOSITES,
    /// Recordings whose parts are copied into one object.
    1 since 6: Joining("joining") => recordings::jobs::JOINING,
    8 since 6: Transcripts("transcripts") => recordings::transcription::TRANSCRIPTS,
    9 since 6: Summaries("summaries") => recordings::transcription::SUMMARIES,
    /// Meetings that are overdue for being archived or restored.
    2 since 6: Archives("archives") => ARCHIVES,
    /// Requests to learning platforms.
    3 since 6: Callbacks("callbacks") => platforms::callbacks::QUEUE,
    4 since 6: Webhooks("webhooks") => webhooks::jobs::QUEUE,
    5 since 6: Mail("mail") => mail::jobs::QUEUE,
    /// Archives of the audit trail.
    6 since 6: Audit("audit") => audit::jobs::QUEUE,
    /// Objects that the bucket or a disk still has to delete.
    10 since 7: Deletions("deletions") => deletions::QUEUE,
}

impl Queue {
    #[must_use]
    pub const fn backoff(self) -> Backoff {
        self.declaration().backoff
    }

    /// How long a job may wait before that is a problem.
    #[must_use]
    pub const fn patience(self) -> Duration {
        self.declaration().patience
    }
}
