//! The people of a meeting arrive at all nodes, and are served by as few as possible.

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use plenary_participant::{Options, Participant, Report, SlotKind};
use plenary_protocol::SourceName;
use plenary_tests::{Cluster, DEADLINE, Meeting};

/// Joins through node `entry`. Returns the participant and the id of their node. They never move.
async fn join(
    cluster: &Cluster,
    entry: usize,
    meeting: &Meeting,
    publish: &[SourceName],
) -> Result<(Participant, u64)> {
    let options = cluster.participant_options(entry, meeting, "Guest");
    let options = Options { sources: vec![SourceName::Microphone], publish: publish.to_vec(), ..options };
    let participant = Participant::join(options).await?;
    let node = participant.report().await.joined.context("has joined")?.node;
    Ok((participant, node))
}

#[tokio::test(flavor = "multi_thread")]
async fn meetings_that_begin_together_stay_whole_and_spread_evenly() -> Result<()> {
    let cluster = Cluster::start_with(3, 1, "placement = \"room\"\n").await?;
    let meetings = try_join_all((0..9).map(|_| cluster.create_live_meeting())).await?;
    let fill = |meeting| try_join_all([1, 2, 3].map(|entry| join(&cluster, entry, meeting, &[])));
    let rooms = try_join_all(meetings.iter().map(fill)).await?;
    let nodes: Vec<BTreeSet<u64>> = rooms.iter().map(|room| room.iter().map(|(_, node)| *node).collect()).collect();
    for node in cluster.nodes() {
        let alone = BTreeSet::from([node.ports().node]);
        ensure!(nodes.iter().filter(|serving| **serving == alone).count() == 3, "{nodes:?}");
    }
    let explained = cluster.node(1).command(&["explain", &meetings[0].id]).await?;
    ensure!(explained.matches("chosen as the least occupied node").count() == 1, "{explained}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_meeting_that_outgrows_its_node_cascades_to_one_more() -> Result<()> {
    let settings = "placement = \"room\"\nsessions_per_worker = 3\nsoft_limit = 100\nhard_limit = 100\n";
    let cluster = Cluster::start_with(3, 1, settings).await?;
    let meeting = cluster.create_live_meeting().await?;
    let (_speaker, first) = join(&cluster, 1, &meeting, &[SourceName::Microphone]).await?;
    let mut listeners = Vec::new();
    for _ in 0..4 {
        listeners.push(join(&cluster, 1, &meeting, &[]).await?);
    }
    let nodes: Vec<u64> = listeners.iter().map(|(_, node)| *node).collect();
    ensure!(nodes[..2] == [first; 2] && nodes[2] != first && nodes[3] == nodes[2], "{first}, {nodes:?}");
    for (listener, _) in &listeners {
        let hears = |report: &Report| report.slots_of(SlotKind::Audio).any(|slot| slot.stats.packets > 20);
        listener.wait_for(hears, DEADLINE).await?;
    }
    let explained = cluster.node(1).command(&["explain", &meeting.id]).await?;
    ensure!(explained.contains("could take no more people"), "{explained}");
    Ok(())
}
