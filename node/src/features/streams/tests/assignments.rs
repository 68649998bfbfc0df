//! Tests of which node encodes a stream.

use std::sync::Arc;

use plenary_directory::changes::Topic;
use plenary_directory::directory::Directory;
use plenary_directory::model::NodeId;
use plenary_directory::state::{Command, EncoderStatus, MemoryPressure, QuotaCommand, StreamCommand};
use tempfile::TempDir;
use tokio::time::timeout;

use super::super::Task;
use super::DEADLINE;
use super::cluster::{Cluster, NODES};
use crate::config::Streaming;

async fn two_nodes(configs: [Streaming; 2]) -> (Arc<Cluster>, [TempDir; 2]) {
    let (cluster, folders) = Cluster::new(5, configs).await;
    // On a busy machine, the trial of ffmpeg could outlast the first request to the other node.
    let _ = cluster.node(NODES[0]).offer().await;
    (cluster, folders)
}

/// Lets the leader work until it has changed the stream.
async fn reassigned(cluster: &Cluster) -> NodeId {
    let (mut changes, before) = (cluster.directory.changes().watch(Topic::Streams), cluster.stream());
    tokio::select! {
        () = cluster.node(NODES[0]).lead() => {}
        changed = timeout(DEADLINE, changes.wait_for(|_| cluster.stream() != before)) => assert!(changed.is_ok()),
    }
    cluster.stream().encoder.node
}

fn willing() -> Streaming {
    Streaming { spare_cpu_percent: 0, memory_mb: 1, ..Streaming::default() }
}

#[tokio::test]
async fn a_refusal_names_what_each_node_lacks() {
    for (second, expected) in [
        (Streaming { spare_cpu_percent: u32::MAX, ..willing() }, "node 2 has too little spare CPU time"),
        (Streaming { memory_mb: u32::MAX, ..willing() }, "node 2 has too little free memory"),
        (Streaming { node_streams: 0, ..willing() }, "node 2 encodes no streams"),
    ] {
        let (cluster, _folders) = two_nodes([Streaming { node_streams: 1, ..willing() }, second]).await;
        let refusal = cluster.node(NODES[0]).find_node(None).await.unwrap_err();
        assert!(
            refusal.contains("node 1 encodes as many streams as it may") && refusal.contains(expected),
            "{refusal}"
        );
    }
}

#[tokio::test]
async fn a_stream_leaves_a_node_that_has_restarted_or_is_drained() {
    let (cluster, _folders) = two_nodes([willing(), willing()]).await;
    let task @ Task { meeting, stream, epoch } = Task::of(&cluster.stream());
    cluster.run(Command::Stream(StreamCommand::Report { meeting, stream, epoch, status: EncoderStatus::Live })).await;
    cluster.node(NODES[0]).supervise(task).await;
    assert_eq!(cluster.stream().status, EncoderStatus::Failed("its node was restarted".to_owned()));
    assert_eq!(reassigned(&cluster).await, NODES[1]);
    cluster.run(Command::DrainNode { node: NODES[1], time_ms: 60_000, rate: 0 }).await;
    assert_eq!(reassigned(&cluster).await, NODES[0]);
}

#[tokio::test]
async fn a_node_gives_up_its_streams_under_lasting_memory_pressure() {
    let (cluster, _folders) = two_nodes([willing(), willing()]).await;
    let (node, level) = (NODES[0], MemoryPressure::High);
    let node_epoch = cluster.directory.read_local().node(node).unwrap().epoch;
    cluster.run(Command::Quota(QuotaCommand::SetMemoryPressure { node, node_epoch, level })).await;
    assert_eq!(
        timeout(DEADLINE, cluster.node(node).lasting_problem()).await,
        Ok("its node needs the memory for calls")
    );
}

#[tokio::test]
async fn a_node_gives_up_its_streams_without_a_quorum() {
    let (cluster, _folders) = two_nodes([willing(), willing()]).await;
    cluster.directory.set_available(false);
    assert_eq!(
        timeout(DEADLINE, cluster.node(NODES[0]).lasting_problem()).await,
        Ok("its node has lost contact with the cluster")
    );
}
