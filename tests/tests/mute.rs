//! A muted track is not forwarded on any node, even if its client continues to send.

use std::time::Duration;

use anyhow::{Context, Result};
use plenary_participant::{Participant, Report, SlotKind};
use plenary_protocol::{Request, SourceName, TrackInfo};
use plenary_tests::{Cluster, DEADLINE, now, say, until};

/// How long to check that no packet of a muted track arrives.
const OBSERVATION: Duration = Duration::from_secs(2);
/// Audio packets arrive every 20 ms and video frames every 33 ms. After this long without a packet, nothing is still in
/// transit, even on a busy machine.
const IN_TRANSIT: Duration = Duration::from_secs(1);

/// The number of packets of this kind that a subscriber received. There is only one publisher.
fn packets(report: &Report, kind: SlotKind) -> u64 {
    report.slots_of(kind).map(|slot| slot.stats.packets + slot.stats.empty_packets).sum()
}

/// Changes which tracks the publisher declares, while it keeps sending all of them. Returns the time until the nodes of
/// all subscribers know of the change.
async fn declare(publisher: &Participant, subscribers: &[Participant], tracks: Vec<TrackInfo>) -> Result<Duration> {
    let from = now();
    publisher.request(Request::Publish { tracks: tracks.clone() }).await;
    for subscriber in subscribers {
        let updated = |report: &Report| report.roster.get(publisher.id()).is_some_and(|member| member.tracks == tracks);
        subscriber.wait_for(updated, DEADLINE).await.context("a node does not know the new tracks")?;
    }
    Ok(from.elapsed())
}

/// Waits until every subscriber receives more packets of these kinds.
async fn until_received(subscribers: &[Participant], kinds: &[SlotKind]) -> Result<()> {
    for subscriber in subscribers {
        let before = subscriber.report().await;
        let more = |report: &Report| kinds.iter().all(|kind| packets(report, *kind) > packets(&before, *kind) + 20);
        subscriber.wait_for(more, DEADLINE).await.context("a track that is not muted does not arrive")?;
    }
    Ok(())
}

/// Checks that nothing of this kind arrives while `publisher` continues to send. Returns when the last packet arrived.
async fn assert_not_forwarded(
    publisher: &Participant,
    subscribers: &[Participant],
    kind: SlotKind,
) -> Result<Duration> {
    let sent = |report: &Report| report.published.values().map(|published| published.packets).sum::<u64>();
    let received = async || {
        let mut received = Vec::new();
        for subscriber in subscribers {
            received.push(packets(&subscriber.report().await, kind));
        }
        received
    };
    let from = now();
    let mut last = (received().await, now());
    // Packets may still be in transit.
    until("the last packets arrive", async || {
        let received = received().await;
        if received != last.0 {
            last = (received, now());
        }
        Ok((last.1.elapsed() >= IN_TRANSIT).then_some(()))
    })
    .await?;
    let sent_before = sent(&publisher.report().await);
    tokio::time::sleep(OBSERVATION).await;
    assert!(sent(&publisher.report().await) > sent_before + 100, "the client stopped sending");
    assert_eq!(received().await, last.0, "{kind:?}");
    Ok(last.1.duration_since(from))
}

#[tokio::test(flavor = "multi_thread")]
async fn muted_tracks_are_not_forwarded() -> Result<()> {
    let cluster = Cluster::start(3).await?;
    let meeting = cluster.create_live_meeting().await?;
    let publisher = Participant::join(cluster.participant_options(1, &meeting, "Publisher")).await?;
    let mut subscribers = Vec::new();
    for number in 1..=3 {
        subscribers
            .push(Participant::join(cluster.participant_options(number, &meeting, "Subscriber").watching()).await?);
    }
    let track = |source, muted| TrackInfo { source, muted };
    let (microphone, camera) = (SourceName::Microphone, SourceName::Camera);
    let both = [SlotKind::Audio, SlotKind::Video];
    until_received(&subscribers, &both).await?;
    cluster.assert_relayed(1, 2).await?;
    cluster.assert_relayed(1, 3).await?;

    let declared_after = declare(&publisher, &subscribers, vec![track(microphone, true), track(camera, false)]).await?;
    let last_after = assert_not_forwarded(&publisher, &subscribers, SlotKind::Audio).await?;
    say(format!("muted: every node knows after {declared_after:.1?}, the last packet arrives {last_after:.1?} later"));
    until_received(&subscribers, &[SlotKind::Video]).await?;

    let declared_after = declare(&publisher, &subscribers, vec![track(microphone, false)]).await?;
    let last_after = assert_not_forwarded(&publisher, &subscribers, SlotKind::Video).await?;
    say(format!(
        "no camera: every node knows after {declared_after:.1?}, the last packet arrives {last_after:.1?} later"
    ));
    until_received(&subscribers, &[SlotKind::Audio]).await?;
    Ok(())
}
