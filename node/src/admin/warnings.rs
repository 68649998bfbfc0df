//! The warnings about single nodes in `plenary cluster status`.

use plenary_directory::directory::RaftStatus;
use plenary_directory::model::{DiskStatus, Node, NodeFault, NodeId};
use plenary_directory::state::State;
use serde::{Deserialize, Serialize};

use crate::membership::settings;
use crate::memory::{MemoryStatus, reported_warning};

/// A problem of one node that the operator should fix.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct NodeWarning {
    pub node: NodeId,
    pub kind: WarningKind,
    /// The cause and the fix.
    pub message: String,
}

/// What a warning is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WarningKind {
    Disk,
    Health,
    Memory,
    Settings,
    Certificate,
    /// Only the node itself reports this.
    Keys,
    /// Retention waits after a jump of the clock. This and the next kind concern the whole cluster.
    TimeJump,
    /// Files are lost or at risk. The command adds these from a survey, which takes longer than the status.
    Files,
}

/// The warnings about all nodes, by node.
pub(super) fn collect(state: &State, raft: &RaftStatus, memory: &MemoryStatus) -> Vec<NodeWarning> {
    let mut warnings = Vec::new();
    for node in state.nodes() {
        let mut add = |kind, message: Option<String>| {
            warnings.extend(message.map(|message| NodeWarning { node: node.id, kind, message }));
        };
        add(WarningKind::Disk, disk(node, raft));
        add(WarningKind::Health, health(node));
        add(
            WarningKind::Memory,
            if node.id == raft.node { memory.warning() } else { reported_warning(state, node.id) },
        );
        add(WarningKind::Settings, settings::describe(&state.minority_settings(node.id)));
    }
    warnings
}

fn health(node: &Node) -> Option<String> {
    let fault = node.health.fault?;
    let fix = match fault {
        NodeFault::SlowDisk => "look for other work on the disk with its `data_dir`, or move that to a local SSD",
        NodeFault::Lagging => "look for other busy processes, swapping or a CPU limit on its machine",
        NodeFault::Flapping => "check its network link, and read its log for crashes",
        NodeFault::MediaUnreachable => "open its media ports in the firewall, and check `media.advertise`",
    };
    let probation = if node.health.on_probation { ", so it is on probation and gets no new meetings" } else { "" };
    let seconds = node.health.recovery_time().as_secs();
    Some(format!("{}{probation}: {fix}; this ends once it has worked for {seconds} s", fault.description()))
}

fn disk(node: &Node, raft: &RaftStatus) -> Option<String> {
    let problem = match node.disk {
        // This node knows about its own disk even if it can't report it to the cluster.
        DiskStatus::Normal if raft.full_disk != Some(node.id) => return None,
        DiskStatus::Normal | DiskStatus::NearlyFull => "nearly full",
        DiskStatus::Full => "full, and the node may stop soon",
    };
    Some(format!("its disk is {problem}: free space on the disk with its `data_dir`"))
}
