//! A meeting stays on one node when that node fails or is drained, and when a node fails that only forwards signalling.

use std::net::SocketAddr;

use anyhow::{Context, Result};
use plenary_participant::{Options, Participant, Report, SlotKind};
use plenary_tests::{Cluster, DEADLINE, Meeting, say, until};
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinSet;

async fn start() -> Result<(Cluster, Meeting)> {
    let cluster = Cluster::start_with(3, 1, "placement = \"room\"\n").await?;
    let meeting = cluster.create_live_meeting().await?;
    Ok((cluster, meeting))
}

fn number_of(cluster: &Cluster, node: u64) -> Result<usize> {
    (1..=3).find(|number| cluster.node(*number).ports().node == node).context("an unknown node")
}

async fn node_of(cluster: &Cluster, person: &Participant) -> Result<usize> {
    number_of(cluster, person.report().await.joined.context("not joined")?.node)
}

async fn hear_each_other(one: &Participant, other: &Participant) -> Result<()> {
    for (who, from) in [(one, other), (other, one)] {
        let frames = |report: &Report| report.frames_from(from.publisher(), SlotKind::Audio);
        let before = frames(&who.report().await);
        who.wait_for(|report| frames(report) > before + 25, DEADLINE).await.context("no audio arrives")?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_meeting_that_fails_over_has_media_without_waiting_for_the_directory() -> Result<()> {
    let (mut cluster, meeting) = start().await?;
    let ada = Participant::join(cluster.participant_options(1, &meeting, "Ada").resuming()).await?;
    let bob = Participant::join(cluster.participant_options(2, &meeting, "Bob").resuming()).await?;
    hear_each_other(&ada, &bob).await?;
    let standby = ada.report().await.joined.and_then(|joined| joined.resume?.preferred).context("no standby")?;
    let standby = number_of(&cluster, standby.node)?;
    for number in (1..=3).filter(|number| *number != standby) {
        cluster.kill(number);
    }
    for person in [&ada, &bob] {
        person.wait_for(|report| !report.moves.is_empty(), DEADLINE).await.context("somebody has not moved")?;
    }
    hear_each_other(&ada, &bob).await
}

#[tokio::test(flavor = "multi_thread")]
async fn people_are_drained_together_and_return_to_those_who_could_not_move() -> Result<()> {
    let (cluster, meeting) = start().await?;
    let mut people = Vec::new();
    for number in 0..5 {
        let options = cluster.participant_options(number % 3 + 1, &meeting, &number.to_string());
        people.push(Participant::join(if number < 2 { options.resuming() } else { options.watching() }).await?);
    }
    let (ada, bob, home) = (&people[0], &people[1], node_of(&cluster, &people[2]).await?);
    hear_each_other(ada, bob).await?;
    let nodes = async || anyhow::Ok([node_of(&cluster, ada).await?, node_of(&cluster, bob).await?]);

    cluster.node(home).command(&["node", "drain", "--no-wait"]).await?;
    let [one, other] =
        until("both have moved", async || Ok(Some(nodes().await?).filter(|all| !all.contains(&home)))).await?;
    assert_eq!(one, other);

    cluster.node(home).command(&["node", "undrain"]).await?;
    until("both are back", async || Ok((nodes().await? == [home; 2]).then_some(()))).await?;
    hear_each_other(ada, bob).await?;
    assert_eq!(people[2].report().await.roster_leaves, 0);
    let gaps: Vec<_> = ada.report().await.moves.iter().map(|one| one.audio_gap()).collect();
    say(format!("audio gaps of a drain and of gathering: {gaps:?}"));
    Ok(())
}

/// Passes each new connection to the current `target`.
async fn balance(listener: TcpListener, target: watch::Receiver<SocketAddr>) {
    let mut connections = JoinSet::new();
    while let Ok((mut client, _)) = listener.accept().await {
        let target = *target.borrow();
        connections.spawn(async move { copy_bidirectional(&mut client, &mut TcpStream::connect(target).await?).await });
    }
}

async fn survives_entry_node(fail: impl FnOnce(&mut Cluster, usize) -> Result<()>) -> Result<()> {
    let (mut cluster, meeting) = start().await?;
    let ada = Participant::join(cluster.participant_options(1, &meeting, "Ada")).await?;
    let home = node_of(&cluster, &ada).await?;
    let entry = home % 3 + 1;
    let (listener, mut tasks) = (TcpListener::bind("127.0.0.1:0").await?, JoinSet::new());
    let site = format!("http://{}", listener.local_addr()?);
    let target = watch::Sender::new(cluster.node(entry).ports().http);
    tasks.spawn(balance(listener, target.subscribe()));
    let bob = Participant::join(Options::new(site, &meeting.id, "Bob").resuming()).await?;
    hear_each_other(&ada, &bob).await?;
    assert!(bob.report().await.joined.and_then(|joined| joined.resume?.serving).is_some(), "Bob is forwarded");

    target.send_replace(cluster.node(entry % 3 + 1).ports().http);
    fail(&mut cluster, entry)?;
    let moved = bob.wait_for(|report| !report.moves.is_empty(), DEADLINE).await.context("Bob has not reconnected")?;
    // Bob would have gone to his standby if media had stopped.
    assert_eq!(number_of(&cluster, moved.moves[0].to)?, home);
    hear_each_other(&ada, &bob).await?;
    assert_eq!(ada.report().await.roster_leaves, 0);
    say(format!("audio gap after the loss of an entry node: {:?}", moved.moves[0].audio_gap()));
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn media_continues_when_the_entry_node_is_killed() -> Result<()> {
    survives_entry_node(|cluster, entry| {
        cluster.kill(entry);
        Ok(())
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn media_continues_when_the_entry_node_hangs() -> Result<()> {
    survives_entry_node(|cluster, entry| cluster.pause(entry)).await
}
