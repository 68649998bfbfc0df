//! Slots whose sources switch every second, across nodes: correct announcements, a continuous timeline, and complete
//! frames.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context, Result};
use plenary_participant::{Participant, Report, SlotKind, Speech};
use plenary_protocol::{Interest, SourceName, VideoInterest, WantedTrack};
use plenary_tests::{Cluster, DEADLINE, say, setting};

/// The maximum deviation of a sender report from a straight line: less than a frame of either kind.
const MAX_DRIFT: Duration = Duration::from_millis(15);

fn interest_in(participants: &[Participant]) -> Interest {
    let of = |options: &Participant| WantedTrack {
        participant: options.id().to_owned(),
        source: SourceName::Camera,
        width: 640,
        height: 360,
    };
    Interest { video: VideoInterest::Tracks { tracks: participants.iter().map(of).collect() }, audio: true }
}

#[tokio::test(flavor = "multi_thread")]
async fn switching_slots_stay_correct_and_continuous() -> Result<()> {
    let seconds = setting("SWITCHING_SECONDS", 20);
    let cluster = Cluster::start(3).await?;
    let meeting = cluster.create_live_meeting().await?;
    let mut participants = Vec::new();
    for index in 0..8_u32 {
        let number = if index % 2 == 0 { 1 } else { 3 };
        let mut options = cluster.participant_options(number, &meeting, &format!("Participant {index}"));
        // The participants take turns of one second at speaking, so that audio switches too.
        let turn = Duration::from_secs(1);
        options.speech = Speech::Turns { first: turn * (index / 4), talk: turn, pause: turn };
        participants.push(Participant::join(options).await?);
    }
    let mut subscriber = cluster.participant_options(2, &meeting, "Subscriber").watching();
    subscriber.interest = Some(interest_in(&participants[..4]));
    let subscriber = Participant::join(subscriber).await?;
    let publishers: BTreeMap<String, u64> =
        participants.iter().map(|options| (options.id().to_owned(), options.publisher())).collect();
    let publisher = |id: &str| publishers.get(id).copied();

    let mut seconds_timer = tokio::time::interval(Duration::from_secs(1));
    for second in 0..seconds {
        let half = if second % 2 == 0 { &participants[..4] } else { &participants[4..] };
        subscriber.set_interest(interest_in(half)).await;
        seconds_timer.tick().await;
    }
    let all_shown = |report: &Report| {
        participants.iter().all(|participant| report.frames_from(participant.publisher(), SlotKind::Video) > 0)
    };
    subscriber.wait_for(all_shown, DEADLINE).await.context("a participant was never shown")?;
    // The first packet of a source can arrive before its announcement, since they take different connections.
    let all_announced = |report: &Report| report.slots.iter().all(|slot| slot.mislabelled(publisher).is_empty());
    let settled = subscriber.wait_for(all_announced, DEADLINE).await;
    // On a timeout, continue with the last report, so that the checks below say what was not announced.
    let report = settled.unwrap_or_else(|timeout| *timeout.report);

    let offers = report.offers;
    for slot in report.slots.iter().filter(|slot| !slot.segments.is_empty()) {
        let wrong = slot.mislabelled(publisher);
        let drift = slot.sender_report_drift();
        say(format!(
            "slot {} {:?}: {} switches, {} frames, longest gap {:.0?}, reports {} within {:.1?}",
            slot.mid,
            slot.kind,
            slot.stats.switches,
            slot.stats.frames,
            slot.stats.longest_gap,
            slot.sender_reports.len(),
            drift.unwrap_or_default(),
        ));
        assert!(wrong.is_empty(), "slot {}: {wrong:?}", slot.mid);
        assert_eq!(slot.stats.timestamp_faults, 0, "slot {}: the RTP time is not continuous", slot.mid);
        assert_eq!(slot.stats.switches_without_keyframe, 0, "slot {}", slot.mid);
        assert!(drift.is_none_or(|drift| drift <= MAX_DRIFT), "slot {}: sender reports deviate by {drift:?}", slot.mid);
        assert!(
            slot.sender_reports.iter().all(|report| report.rtp != 0),
            "slot {}: a report with RTP time 0",
            slot.mid
        );
    }
    let switches: u64 = report.slots_of(SlotKind::Video).map(|slot| slot.stats.switches).sum();
    assert!(switches >= u64::from(seconds) * 2, "only {switches} switches in {seconds} s");
    assert_eq!(offers, 1, "switching must not renegotiate");
    Ok(())
}
