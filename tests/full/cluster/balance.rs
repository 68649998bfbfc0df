//! Small nodes spread the people who join through one of them across the cluster, refuse further joins when all are
//! full, and rebalance once some people have left.

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};
use futures_util::future::join_all;
use plenary_participant::{Options, Participant, Report, SlotKind};
use plenary_protocol::SourceName;
use plenary_tests::{Cluster, DEADLINE, Meeting, now, say, until};
use serde_json::json;

/// Limits a node to four participants. Once a node has two, other nodes are preferred.
const LIMITS: &str = "sessions_per_worker = 4\nsoft_limit = 50\nhard_limit = 100\n";

/// Audio counts as flowing once this many more packets have arrived.
const PACKETS: u64 = 50;

fn talking(cluster: &Cluster, meeting: &Meeting, name: &str) -> Options {
    let microphone = vec![SourceName::Microphone];
    let options = cluster.participant_options(1, meeting, name).resuming();
    Options { sources: microphone.clone(), publish: microphone, ..options }
}

/// The number of people on each node, by the node's number in the cluster.
async fn spread(cluster: &Cluster, people: &[Participant]) -> BTreeMap<usize, usize> {
    let mut spread = BTreeMap::new();
    for report in join_all(people.iter().map(Participant::report)).await {
        let node = report.joined.map(|joined| joined.node);
        let number = (1..=3).find(|number| Some(cluster.node(*number).ports().node) == node);
        *spread.entry(number.unwrap_or(0)).or_default() += 1;
    }
    spread
}

/// Checks that all participants are still connected and receive audio.
async fn all_hear(people: &[Participant]) -> Result<()> {
    let packets = |report: &Report| report.slots_of(SlotKind::Audio).map(|slot| slot.stats.packets).sum::<u64>();
    for person in people {
        let before = packets(&person.report().await);
        let report = person.wait_for(|report| packets(report) > before + PACKETS, DEADLINE).await?;
        ensure!(report.ended.is_none() && report.roster.len() == people.len(), "{:?}", report.roster);
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn three_small_nodes_share_the_people_who_join_through_one() -> Result<()> {
    let cluster = Cluster::start_with(3, 1, LIMITS).await?;
    let meeting = cluster.create_live_meeting().await?;
    until("node 1 knows the load of all", async || {
        let status = cluster.node(1).status().await?;
        Ok((status["loads"].as_array().context("loads")?.len() == 3).then_some(()))
    })
    .await?;
    let mut people = Vec::new();
    for number in 1..=12 {
        let options = talking(&cluster, &meeting, &format!("Person {number}"));
        // Retry the join, since the nodes' loads may be unknown for a moment on a busy machine.
        let joined = until("there is a place", async || Ok(Participant::join(options.clone()).await.ok())).await?;
        people.push(joined);
        if number == 6 {
            say(format!("balance: six people: {:?}", spread(&cluster, &people).await));
        }
    }
    ensure!(spread(&cluster, &people).await == BTreeMap::from([(1, 4), (2, 4), (3, 4)]), "every node must be full");

    all_hear(&people).await.context("before others are refused")?;
    for number in 1..=3 {
        let rest = cluster.node(number).rest()?;
        let from = now();
        let refused =
            rest.post(&format!("/api/meeting/{}/join", meeting.id), json!({"participant_name": "Late"})).await?;
        say(format!("balance: node {number} refused a join after {:.1?}", from.elapsed()));
        ensure!(refused.status.as_u16() == 503 && refused.body["code"] == "NODE_FULL", "{refused:?}");
    }
    all_hear(&people).await.context("after others were refused")?;

    // Nodes 2 and 3 have spare capacity again, so people move there from node 1.
    let (mut staying, mut left) = (Vec::new(), BTreeMap::new());
    for person in people {
        let node = person.report().await.joined.context("has joined")?.node;
        let is_first = node == cluster.node(1).ports().node;
        if is_first || left.insert(node, ()).is_none() {
            staying.push(person);
        } else {
            person.leave().await;
        }
    }
    until("two people are on each node", async || {
        Ok((spread(&cluster, &staying).await == BTreeMap::from([(1, 2), (2, 2), (3, 2)])).then_some(()))
    })
    .await?;
    all_hear(&staying).await.context("after people have moved")?;
    for person in &staying {
        let report = person.report().await;
        say(format!("balance: moves {:?}", report.moves.iter().map(|one| one.audio_gap()).collect::<Vec<_>>()));
        ensure!(report.moves.len() <= 1, "nobody moves to and fro: {:?}", report.moves);
    }
    Ok(())
}
