//! A track is relayed once between two nodes, however many subscribers it has there, and not at all without
//! subscribers.

use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use plenary_participant::{Participant, Report, SlotKind};
use plenary_protocol::{Interest, VideoInterest};
use plenary_tests::{Cluster, DEADLINE, LEAVE_DEADLINE, now, report_duration, say, until, until_within};

/// Media counts as flowing once this many frames have arrived.
const FRAMES: u64 = 30;
/// How many bytes a measurement covers, enough to keep the error from frames in transit below 0.5%.
const MEASURED_BYTES: u64 = 1_000_000;
/// How long a link must be without traffic to count as idle.
const IDLE_AFTER: Duration = Duration::from_secs(3);
/// A link without subscriptions must be idle within this time.
const IDLE_WITHIN: Duration = Duration::from_secs(2);
/// A link must stay active at least this long after its last subscriber has unsubscribed, in case they subscribe again
/// (`media.linger_ms`, 500 by default).
const MIN_LINGER: Duration = Duration::from_millis(300);

/// Checks that each counter of relayed bytes counts one copy of the published media.
async fn assert_one_copy<const COUNTERS: usize>(
    publisher: &Participant,
    names: [&str; COUNTERS],
    relayed: impl AsyncFn() -> Result<[u64; COUNTERS]>,
) -> Result<()> {
    let published = async || publisher.report().await.published_rtp_bytes();
    // Repeat slow reads: the counters may or may not include what was published while they were being read.
    let read = async || {
        until("the counters are read without much delay", async || {
            let (earlier, counters, later) = (published().await, relayed().await?, published().await);
            Ok((later - earlier <= MEASURED_BYTES / 50).then_some((earlier.midpoint(later), counters)))
        })
        .await
    };
    let (first, before) = read().await?;
    let enough = publisher.wait_for(|report| report.published_rtp_bytes() > first + MEASURED_BYTES, DEADLINE).await;
    enough.context("too little is published")?;
    let (last, after) = read().await?;
    let measured = last - first;
    for ((name, before), after) in names.into_iter().zip(before).zip(after) {
        #[expect(clippy::cast_precision_loss, reason = "at most some megabytes")]
        let copies = (after - before) as f64 / measured as f64;
        say(format!("relay: {copies:.3} copies of {measured} bytes {name} (limit 1.05)"));
        assert!((0.9..=1.05).contains(&copies), "{name}: {copies} copies");
    }
    Ok(())
}

fn receives(publisher: u64) -> impl Fn(&Report) -> bool {
    move |report| {
        report.frames_from(publisher, SlotKind::Video) >= FRAMES
            && report.frames_from(publisher, SlotKind::Audio) >= FRAMES
    }
}

/// Waits until more frames of a publisher have arrived.
async fn receives_more(subscriber: &Participant, publisher: u64) -> Result<Report> {
    let now = subscriber.report().await;
    let seen = [SlotKind::Video, SlotKind::Audio].map(|kind| (kind, now.frames_from(publisher, kind)));
    let more = |report: &Report| seen.iter().all(|(kind, seen)| report.frames_from(publisher, *kind) >= seen + FRAMES);
    Ok(subscriber.wait_for(more, DEADLINE).await?)
}

/// Returns the time from `from` until the link from node 1 to node 2 sent its last byte.
async fn idle_after(cluster: &Cluster, from: Instant) -> Result<Duration> {
    let mut last = (cluster.relayed_bytes(1, 2).await?, now());
    until("the link is idle", async || {
        let bytes = cluster.relayed_bytes(1, 2).await?;
        if bytes != last.0 {
            last = (bytes, now());
        }
        Ok((last.1.elapsed() >= IDLE_AFTER).then_some(()))
    })
    .await?;
    Ok(last.1.saturating_duration_since(from))
}

#[tokio::test(flavor = "multi_thread")]
async fn two_subscribers_need_one_relayed_copy_and_none_needs_none() -> Result<()> {
    let cluster = Cluster::start(3).await?;
    let meeting = cluster.create_live_meeting().await?;
    let ada = Participant::join(cluster.participant_options(1, &meeting, "Ada")).await?;
    ada.wait_for(|report| report.published_rtp_bytes() > 100_000, DEADLINE).await?;
    assert_eq!(cluster.relayed_bytes(1, 2).await?, 0, "node 2 has no participants");

    let bob = Participant::join(cluster.participant_options(2, &meeting, "Bob").watching()).await?;
    let cleo = Participant::join(cluster.participant_options(2, &meeting, "Cleo").watching()).await?;
    for subscriber in [&bob, &cleo] {
        subscriber
            .wait_for(receives(ada.publisher()), DEADLINE)
            .await
            .context("a subscriber on node 2 does not receive Ada")?;
    }

    assert_one_copy(&ada, ["for two subscribers"], async || Ok([cluster.relayed_bytes(1, 2).await?])).await?;
    assert_eq!(cluster.relayed_bytes(1, 3).await?, 0, "node 3 has no participants");

    let nothing = Interest { video: VideoInterest::Tracks { tracks: Vec::new() }, audio: false };
    let unsubscribed = now();
    for subscriber in [&bob, &cleo] {
        subscriber.set_interest(nothing.clone()).await;
    }
    let lingered = idle_after(&cluster, unsubscribed).await?;
    for subscriber in [&bob, &cleo] {
        subscriber.set_interest(Interest::default()).await;
        receives_more(subscriber, ada.publisher()).await.context("a subscriber does not receive Ada again")?;
    }
    bob.leave().await;
    cleo.leave().await;
    let after_leaving = idle_after(&cluster, now()).await?;
    say(format!(
        "relay: idle {lingered:.1?} after both unsubscribed (linger 500 ms, limit 2 s), \
         {after_leaving:.1?} after both had remaining (limit 2 s)"
    ));
    assert!(lingered >= MIN_LINGER, "after unsubscribing: {lingered:?}");
    report_duration("until the relay is idle after unsubscribing", lingered, IDLE_WITHIN);
    report_duration("until the relay is idle after leaving", after_leaving, IDLE_WITHIN);
    ada.leave().await;
    Ok(())
}

/// The bytes on the links between these nodes, in both directions.
async fn relayed_between(cluster: &Cluster, pairs: &[(usize, usize)]) -> Result<u64> {
    let mut bytes = 0;
    for (one, other) in pairs {
        bytes += cluster.relayed_bytes(*one, *other).await? + cluster.relayed_bytes(*other, *one).await?;
    }
    Ok(bytes)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_track_enters_a_zone_once_and_takes_another_way_when_a_node_fails() -> Result<()> {
    let mut cluster = Cluster::start_in_zones(&["north", "south", "south"]).await?;
    let meeting = cluster.create_live_meeting().await?;
    let ada = Participant::join(cluster.participant_options(1, &meeting, "Ada")).await?;
    let mut viewers = Vec::new();
    for node in [2, 3] {
        viewers.push(Participant::join(cluster.participant_options(node, &meeting, "Viewer").in_audience()).await?);
    }
    for viewer in &viewers {
        viewer.wait_for(receives(ada.publisher()), DEADLINE).await.context("a viewer does not receive Ada")?;
    }
    // Until nodes 2 and 3 know of each other, both pull from node 1.
    let (across, within) = ([(1, 2), (1, 3)], [(2, 3)]);
    let mut settled = 0;
    let is_settled = async || {
        let before = cluster.relayed_bytes(1, 2).await?.min(cluster.relayed_bytes(1, 3).await?);
        let published = ada.report().await.published_rtp_bytes();
        ada.wait_for(|report| report.published_rtp_bytes() > published + MEASURED_BYTES / 10, DEADLINE).await?;
        let after = cluster.relayed_bytes(1, 2).await?.min(cluster.relayed_bytes(1, 3).await?);
        // Require two idle checks in a row, since a busy machine can also silence a link briefly.
        settled = if after - before < MEASURED_BYTES / 100 { settled + 1 } else { 0 };
        Ok((settled == 2).then_some(()))
    };
    until("only one node of the zone pulls from node 1", is_settled).await?;

    let relayed = async || Ok([relayed_between(&cluster, &across).await?, relayed_between(&cluster, &within).await?]);
    assert_one_copy(&ada, ["into the zone", "within the zone"], relayed).await?;

    let entry = if cluster.relayed_bytes(2, 3).await? > cluster.relayed_bytes(3, 2).await? { 2 } else { 3 };
    cluster.kill(entry);
    let other = &viewers[3 - entry];
    receives_more(other, ada.publisher()).await.context("the other node of the zone receives nothing any more")?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn workers_of_one_node_relay_a_room() -> Result<()> {
    let cluster = Cluster::start_with(1, 2, "sessions_per_shard = 1\n").await?;
    let meeting = cluster.create_live_meeting().await?;
    let ada = Participant::join(cluster.participant_options(1, &meeting, "Ada")).await?;
    let bob = Participant::join(cluster.participant_options(1, &meeting, "Bob")).await?;
    ada.wait_for(receives(bob.publisher()), DEADLINE).await.context("Ada does not receive Bob")?;
    bob.wait_for(receives(ada.publisher()), DEADLINE).await.context("Bob does not receive Ada")?;
    let status = cluster.node(1).status().await?;
    let sessions: Vec<_> =
        status["workers"].as_array().context("workers")?.iter().map(|w| w["sessions"].as_u64()).collect();
    assert_eq!(sessions, [Some(1), Some(1)], "each worker must have one session");
    ada.leave().await;
    bob.leave().await;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn participants_on_three_nodes_receive_each_other() -> Result<()> {
    let cluster = Cluster::start(3).await?;
    let meeting = cluster.create_live_meeting().await?;
    let mut participants = Vec::new();
    for (number, name) in [(1, "Ada"), (2, "Bob"), (3, "Cleo")] {
        participants.push(Participant::join(cluster.participant_options(number, &meeting, name)).await?);
    }
    for participant in &participants {
        for other in participants.iter().filter(|other| other.publisher() != participant.publisher()) {
            participant
                .wait_for(receives(other.publisher()), DEADLINE)
                .await
                .with_context(|| format!("{} does not receive {}", participant.id(), other.id()))?;
        }
    }
    for (from, to) in [(1, 2), (2, 3), (3, 1)] {
        cluster.assert_relayed(from, to).await?;
    }
    for participant in participants {
        let report = participant.leave().await;
        assert!(report.errors.is_empty(), "{:?}", report.errors);
        let faults: u64 = report.slots.iter().map(|slot| slot.stats.hash_mismatches + slot.stats.foreign_packets).sum();
        assert_eq!(faults, 0, "packets were changed in transit");
    }
    until_within(LEAVE_DEADLINE, "all sessions have ended", async || {
        let status = cluster.node(1).status().await?;
        let remaining: u64 =
            status["workers"].as_array().context("workers")?.iter().filter_map(|w| w["sessions"].as_u64()).sum();
        Ok((remaining == 0).then_some(()))
    })
    .await
}
