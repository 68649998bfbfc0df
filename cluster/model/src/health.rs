//! The health of a node that is running but does not work well.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// How long the first probation outlasts its cause. Each further failure doubles it, up to [`NodeHealth::MEMORY`].
const FIRST_PROBATION: Duration = Duration::from_secs(15);

/// What is wrong with a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum NodeFault {
    /// Its disk takes long to sync the log, or has stalled.
    SlowDisk,
    /// Its request handling or one of its media workers runs seconds late.
    Lagging,
    /// It was declared down repeatedly.
    Flapping,
    /// Clients can't connect to its media ports.
    MediaUnreachable,
}

impl NodeFault {
    pub const ALL: [Self; 4] = [Self::SlowDisk, Self::Lagging, Self::Flapping, Self::MediaUnreachable];

    /// The name in metrics and in JSON.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::SlowDisk => "slow_disk",
            Self::Lagging => "lagging",
            Self::Flapping => "flapping",
            Self::MediaUnreachable => "media_unreachable",
        }
    }

    /// A clause about the node, for operators.
    #[must_use]
    pub const fn description(self) -> &'static str {
        match self {
            Self::SlowDisk => "its disk is slow or has stalled",
            Self::Lagging => "its request handling or a media worker runs seconds late",
            Self::Flapping => "it was declared down repeatedly",
            Self::MediaUnreachable => "clients can't reach its media ports",
        }
    }
}

/// The one health state that placement, standbys, leadership and diagnosis read. It survives restarts.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeHealth {
    /// The latest fault. It stays until the node has worked for [`NodeHealth::recovery_time`].
    pub fault: Option<NodeFault>,
    /// How often the node has had a fault or was declared down lately.
    pub failures: u8,
    /// Whether the node gets no new work because of its fault. This holds for at most a minority of the nodes.
    pub on_probation: bool,
}

impl NodeHealth {
    /// The first cluster version that records health.
    pub const SINCE_VERSION: u8 = 5;

    /// How long a node without a fault must work until its failures are forgotten.
    pub const MEMORY: Duration = Duration::from_mins(10);

    /// How long the node must work until its fault is cleared or, if it has none, its failures.
    #[must_use]
    pub fn recovery_time(self) -> Duration {
        let probation = FIRST_PROBATION * 2_u32.saturating_pow(self.failures.saturating_sub(1).into());
        if self.fault.is_some() { probation.min(Self::MEMORY) } else { Self::MEMORY }
    }
}
