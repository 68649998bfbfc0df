//! Passes each event in the simulation to every invariant.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use plenary_cluster::simulation::{Ballot, Disk, DiskEvent};
use plenary_directory::model::NodeId;

use crate::archives::Bucket;
use crate::history::{CommittedEntry, Outcome, Request, RequestId};
use crate::reference_log::ReferenceLog;

/// An event in the simulation that invariants can check.
#[derive(Debug)]
pub enum Observation<'a> {
    /// A disk or a state changed.
    Disk(&'a DiskEvent),
    /// A node was the first to apply an entry.
    Committed {
        /// The entry and its effects.
        committed: &'a CommittedEntry,
        /// The nodes that have the entry on disk, so that a crash can't lose it.
        holders: &'a BTreeSet<NodeId>,
    },
    /// A node became leader.
    Leads {
        node: NodeId,
        /// The number of the node's process, which changes with each restart.
        process: u64,
        /// The vote that elected it.
        ballot: Ballot,
    },
    /// A client sent a request.
    Requested {
        /// The id of the request.
        request_id: RequestId,
        request: &'a Request,
    },
    /// A client received a response.
    Responded {
        /// The id of the request.
        request_id: RequestId,
        request: &'a Request,
        outcome: &'a Outcome,
    },
    /// An event consumer read the events between two revisions.
    Followed {
        node: NodeId,
        /// The revision before the first event.
        after: u64,
        /// The revision of the last event.
        upto: u64,
        /// The events; `None` if the consumer has to read the state again.
        events: Option<&'a [plenary_directory::state::Event]>,
    },
    /// A node stopped unexpectedly or panicked.
    Stopped { node: NodeId, reason: &'a str },
    /// The recovery period after the last fault has ended.
    Healed {
        /// The length of that period.
        within: Duration,
        /// The remaining problems, as one sentence per node.
        unrecovered: &'a [String],
    },
}

/// The state of the cluster when something happens.
pub struct ClusterView<'a> {
    /// All committed entries.
    pub reference_log: &'a ReferenceLog,
    /// All disks.
    pub disks: &'a BTreeMap<NodeId, Disk>,
    /// Nodes whose disks were damaged: they may refuse to start.
    pub damaged: &'a BTreeSet<NodeId>,
    /// The object storage, in a simulation with archives.
    pub bucket: Option<&'a Bucket>,
}

/// A property that must always hold.
pub trait Invariant {
    /// The name of the invariant, which is also the name of its file.
    fn name(&self) -> &'static str;

    /// The publication or document that requires the invariant.
    fn source(&self) -> &'static str;

    /// Checks an event.
    ///
    /// # Errors
    /// Describes the violation.
    fn observe(&mut self, observation: &Observation<'_>, view: &ClusterView<'_>) -> Result<(), String>;
}

/// A violated invariant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Violation {
    /// The name of the invariant.
    pub invariant: &'static str,
    /// The publication or document that requires the invariant.
    pub source: &'static str,
    /// A description.
    pub message: String,
    /// The simulated time.
    pub at: Duration,
}

impl std::fmt::Display for Violation {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { invariant, source, message, at } = self;
        write!(f, "{invariant} at {:.3} s: {message} ({source})", at.as_secs_f64())
    }
}

/// All invariants, and the first violation.
pub(crate) struct Checks {
    invariants: Vec<Box<dyn Invariant>>,
    pub(crate) violation: Option<Violation>,
}

impl Checks {
    pub(crate) fn new(invariants: Vec<Box<dyn Invariant>>) -> Self {
        Self { invariants, violation: None }
    }

    pub(crate) fn observe(&mut self, at: Duration, observation: &Observation<'_>, view: &ClusterView<'_>) {
        for invariant in &mut self.invariants {
            if let Err(message) = invariant.observe(observation, view) {
                let (invariant, source) = (invariant.name(), invariant.source());
                self.violation.get_or_insert(Violation { invariant, source, message, at });
            }
        }
    }

    pub(crate) fn report(&mut self, at: Duration, invariant: &'static str, source: &'static str, message: String) {
        self.violation.get_or_insert(Violation { invariant, source, message, at });
    }
}
