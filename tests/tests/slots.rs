//! Real nodes announce each source of a slot through signalling. `sfu/slots.rs` checks the media of switching slots.

use anyhow::{Context, Result, ensure};
use plenary_participant::{Participant, Report, SlotKind};
use plenary_protocol::{Interest, SourceName, VideoInterest, WantedTrack};
use plenary_tests::{Cluster, DEADLINE, until};

/// Without audio, so that all cameras use one slot instead of the slot that is paired with their microphone.
fn camera_of(publisher: &Participant) -> Interest {
    let participant = publisher.id().to_owned();
    let tracks = vec![WantedTrack { participant, source: SourceName::Camera, width: 640, height: 360 }];
    Interest { video: VideoInterest::Tracks { tracks }, audio: false }
}

#[tokio::test(flavor = "multi_thread")]
async fn each_source_of_a_switching_slot_is_announced() -> Result<()> {
    let cluster = Cluster::start(3).await?;
    let meeting = cluster.create_live_meeting().await?;
    let options = |node, name| cluster.participant_options(node, &meeting, name);
    let publishers = [Participant::join(options(1, "Ada")).await?, Participant::join(options(3, "Bob")).await?];
    let mut subscriber = options(2, "Cyd").watching();
    subscriber.interest = Some(camera_of(&publishers[0]));
    let subscriber = Participant::join(subscriber).await?;

    for publisher in publishers.iter().cycle().take(6) {
        let frames = |report: &Report| report.frames_from(publisher.publisher(), SlotKind::Video);
        let before = frames(&subscriber.report().await);
        subscriber.set_interest(camera_of(publisher)).await;
        subscriber.wait_for(|report| frames(report) > before + 5, DEADLINE).await.context("a camera is not shown")?;
    }
    cluster.assert_relayed(1, 2).await?;
    cluster.assert_relayed(3, 2).await?;
    let publisher = |id: &str| publishers.iter().find(|one| one.id() == id).map(Participant::publisher);
    // The first packet of a source can arrive before its announcement, since they take different connections.
    let report = until("all sources are announced", async || {
        let report = subscriber.report().await;
        for slot in &report.slots {
            let wrong = slot.mislabelled(publisher);
            ensure!(wrong.is_empty(), "slot {}: {wrong:?}", slot.mid);
        }
        Ok(Some(report))
    })
    .await?;
    for slot in &report.slots {
        ensure!(slot.stats.timestamp_faults == 0 && slot.stats.switches_without_keyframe == 0, "{:?}", slot.stats);
    }
    let switches: u64 = report.slots_of(SlotKind::Video).map(|slot| slot.stats.switches).sum();
    ensure!(switches >= 5, "only {switches} switches");
    ensure!(report.offers == 1, "switching must not renegotiate");
    Ok(())
}
