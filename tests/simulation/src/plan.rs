//! The plan that a seed determines: cluster size, network and disk quality, and how long faults are injected.

use std::time::Duration;

use plenary_cluster::raft::TreeShape;
use plenary_cluster::simulation::{Latency, Random, Tuning};

/// The plan of one simulation.
#[derive(Debug, Clone)]
pub(crate) struct Plan {
    /// The final number of nodes, including the node that bootstraps the cluster.
    pub(crate) nodes: usize,
    /// How many of the nodes join while faults are being injected.
    pub(crate) late: usize,
    pub(crate) clients: u64,
    /// How long faults are injected.
    pub(crate) chaos: Duration,
    /// The average time between two faults, if there are any.
    pub(crate) between_faults: Option<Duration>,
    pub(crate) loss: u64,
    pub(crate) duplicates: u64,
    pub(crate) delay: (Duration, Duration),
    pub(crate) latency: Latency,
    pub(crate) tuning: Tuning,
    /// The maximum error of a node's wall clock in milliseconds.
    pub(crate) skew: u64,
}

impl Plan {
    pub(crate) fn draw(random: &mut Random) -> Self {
        let nodes = [3, 3, 4, 5][random.index(4)];
        let millis = Duration::from_millis;
        let most = [millis(3), millis(15), millis(60)][random.index(3)];
        let mut plan = Self {
            nodes,
            late: if nodes > 3 { random.index(nodes - 2) } else { 0 },
            clients: random.between(3, 6),
            chaos: millis(random.between(12_000, 20_000)),
            between_faults: Some(millis(random.between(300, 1_500))),
            loss: [0, 1, 3, 8][random.index(4)],
            duplicates: [0, 2, 10][random.index(3)],
            delay: (Duration::from_micros(200), most),
            latency: Latency {
                least: Duration::from_micros(100),
                most: [millis(1), millis(6), millis(30)][random.index(3)],
                rare: millis(400),
            },
            tuning: Tuning {
                snapshot_every: random.between(10, 80),
                keep_behind: random.between(0, 20),
                probes: false,
                tree: TreeShape::default(),
            },
            skew: [0, 50, 5_000][random.index(3)],
        };
        if random.chance(30) {
            // Only the voters are members, and each node feeds one other, so that ten nodes have two levels.
            plan.tuning.tree = TreeShape { members: 0, fan_out: 1 };
            plan.nodes = [4, 7, 10][random.index(3)];
            plan.late = random.index(2);
        }
        plan
    }

    /// The plan of a cluster of `nodes` with the product's timing, on a reliable network.
    pub(crate) fn without_faults(self, nodes: usize) -> Self {
        let disk = Duration::from_millis(1);
        Self {
            nodes,
            late: 0,
            between_faults: None,
            loss: 0,
            duplicates: 0,
            tuning: Tuning { snapshot_every: 10_000, keep_behind: 1_000, probes: true, tree: TreeShape::default() },
            latency: Latency { least: disk, most: disk, rare: disk },
            ..self
        }
    }
}
