//! A whole node gets a third of the CPU time that its classes need, as a container would.

use std::time::Duration;

use anyhow::{Result, ensure};
use futures_util::future::join_all;
use plenary_participant::{Options, Participant, SlotKind, Speech as Talk, Video};
use plenary_protocol::SourceName::{Camera, Microphone};
use plenary_protocol::{Interest, PoolSize, VideoInterest};
use plenary_tests::bystanders::{Bystanders, Speech, hear, open_meeting};
use plenary_tests::cgroup::{Group, PERIOD};
use plenary_tests::{Cluster, DEFAULTS, now, report_duration, say, setting, until};

/// The socket buffers that a node asks for, and those that Ubuntu 24.04 grants.
const LARGE: u64 = 4 << 20;
const SMALL: u64 = 208 << 10;

const CLASS: u16 = 8;

/// The audio packets of a second.
const SECOND: u64 = 50;

/// Everyone watches everyone in the class, and two people talk. If all did, speech alone would need a third of the time in a
/// development build, which no shedding can help.
async fn classes(cluster: &Cluster, heeds_remb: bool) -> Result<Vec<Participant>> {
    let mut people = Vec::new();
    for _ in 0..setting("CLASSES", 4) {
        let (meeting, _) = open_meeting(cluster, 1).await?;
        for number in 0..u32::from(CLASS) {
            let sources = if number < setting("TALKERS", 2) { vec![Microphone, Camera] } else { vec![Camera] };
            let options = Options {
                publish: sources.clone(),
                sources,
                video: Video { bitrate: 500_000, heeds_remb, ..Video::default() },
                speech: Talk::Talking,
                pool: PoolSize { audio: 3, video: CLASS },
                interest: Some(Interest { video: VideoInterest::Speakers { max: CLASS }, audio: true }),
                ..cluster.participant_options(1, &meeting, "Student").resuming()
            };
            people.push(Participant::join(options).await?);
        }
    }
    Ok(people)
}

/// The number of videos that play, and the bytes of video that have been published so far.
async fn video(people: &[Participant]) -> (usize, u64) {
    let reports = join_all(people.iter().map(Participant::report)).await;
    let gaps = reports.iter().flat_map(|one| one.slots_of(SlotKind::Video)).filter_map(|slot| slot.stats.current_gap);
    let bytes = reports.iter().filter_map(|one| one.published.get(&Camera)).map(|camera| camera.payload_bytes);
    (gaps.filter(|gap| *gap < Duration::from_millis(500)).count(), bytes.sum())
}

/// Waits for a second. Returns the number of videos that then play, and the kbit/s that an average camera has sent.
async fn second(people: &[Participant], listener: &Participant) -> Result<(usize, u64)> {
    let ((_, before), began) = (video(people).await, now());
    hear(listener, SECOND).await?;
    let (playing, bytes) = video(people).await;
    Ok((playing, (bytes - before) * 8 / u64::try_from(began.elapsed().as_millis().max(1))? / people.len() as u64))
}

async fn until_full_video(people: &[Participant], listener: &Participant) -> Result<()> {
    until("everyone sees everyone at the full bitrate", async || {
        let (playing, kbps) = second(people, listener).await?;
        ensure!(playing == people.len() * usize::from(CLASS - 1) && kbps > 450, "{playing} videos, {kbps} kbit/s");
        Ok(Some(()))
    })
    .await
}

async fn speech_survives(buffer: u64, heeds_remb: bool) -> Result<()> {
    let group = Group::new()?;
    let (mut cluster, controls) = Cluster::start_disturbable(1, DEFAULTS, None).await?;
    controls[0].set_socket_buffer_limit(buffer)?;
    cluster.kill(1);
    cluster.restart(1).await?;
    let (node, pid) = (cluster.node(1), cluster.node(1).pid()?);
    std::fs::write(group.processes(), pid.to_string())?;
    let (bystanders, people) = (Bystanders::start(&cluster).await?, classes(&cluster, heeds_remb).await?);
    let listener = bystanders.people().next().expect("the node has a call");
    until_full_video(&people, listener).await?;
    let (before, began) = (group.nanos()?, now());
    hear(listener, 2 * SECOND).await?;
    let need = Duration::from_nanos(group.nanos()? - before).div_duration_f64(began.elapsed());

    join_all(people.iter().chain(bystanders.people()).map(Participant::measure)).await;
    group.limit(pid, need * f64::from(setting("PERCENT", 33)) / 100.0, PERIOD)?;
    let mut course = Vec::new();
    for _ in 0..15 {
        course.push(second(&people, listener).await?);
    }
    let (in_class, beside) = (Speech::of(&people).await, Speech::of(bystanders.people()).await);
    let mut drops = Vec::new();
    for socket in ["speech", "main"] {
        drops.push(
            node.metric(&format!("plenary_media_receive_dropped_total{{worker=\"0\",socket=\"{socket}\"}}")).await.ok(),
        );
    }
    say(format!(
        "needs {need:.2} cores; in class {in_class:.3?}; beside {beside:.3?}; drops {drops:?}; videos and kbit/s {course:?}"
    ));
    ensure!(in_class.loss < 0.01 && beside.loss < 0.01, "speech was lost");
    ensure!(drops.iter().all(Option::is_some) && (buffer == LARGE || drops[1] > Some(0)), "the drops are not exported");
    ensure!(!heeds_remb || course.iter().any(|(_, kbps)| *kbps < 300), "the publishers never sent less");
    report_duration("the delay of speech", beside.delay, Duration::from_millis(400));

    group.limit(pid, 2.0, PERIOD)?;
    let relieved = now();
    until_full_video(&people, listener).await?;
    report_duration("until all video is back", relieved.elapsed(), Duration::from_secs(15));
    bystanders.check(None).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn speech_survives_with_large_buffers() -> Result<()> {
    speech_survives(LARGE, true).await
}

#[tokio::test(flavor = "multi_thread")]
async fn speech_survives_with_small_buffers() -> Result<()> {
    speech_survives(SMALL, true).await
}

#[tokio::test(flavor = "multi_thread")]
async fn speech_survives_with_small_buffers_and_publishers_that_ignore_feedback() -> Result<()> {
    speech_survives(SMALL, false).await
}
