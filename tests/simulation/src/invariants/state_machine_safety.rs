//! Nodes that have applied the same entries have the same state and the same membership.

use std::collections::BTreeMap;

use plenary_cluster::simulation::DiskEvent;
use plenary_directory::model::NodeId;

use super::{ClusterView, Observation};
use crate::check::Invariant;

/// The last applied log index of each node.
#[derive(Debug, Default)]
pub(crate) struct StateMachineSafety(BTreeMap<NodeId, u64>);

impl Invariant for StateMachineSafety {
    fn name(&self) -> &'static str {
        "state_machine_safety"
    }

    fn source(&self) -> &'static str {
        "Raft §3.6.3, state machine safety; §3.1, replicated state machines are deterministic"
    }

    fn observe(&mut self, observation: &Observation<'_>, view: &ClusterView<'_>) -> Result<(), String> {
        if let Observation::Disk(DiskEvent::Opened { node, .. }) = observation {
            self.0.remove(node);
        }
        let Observation::Disk(DiskEvent::Applied { node, id, config, digest, .. }) = observation else { return Ok(()) };
        let before = self.0.insert(*node, id.index).unwrap_or(0);
        if before > id.index {
            return Err(format!("{node} goes back from {before} to {id}"));
        }
        let Some(committed) = view.reference_log.at(id.index) else { return Ok(()) };
        if committed.id() != *id {
            return Err(format!("{node} applied {id} where {} was committed", committed.id()));
        }
        if committed.digest != *digest {
            return Err(format!("{node} has another state than the others at {id}"));
        }
        if *committed.config != *config {
            return Err(format!(
                "{node} has the membership {config:?} at {id}, the others have {:?}",
                committed.config
            ));
        }
        Ok(())
    }
}
