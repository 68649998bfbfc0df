//! Media workers get less CPU time than a seminar needs, as on slow cores. `term/cpu_limit.rs` has a container's limit.

use std::time::Duration;

use anyhow::{Result, ensure};
use futures_util::future::{join_all, try_join_all};
use plenary_participant::{Layers, Options, Participant, SlotKind, Speech as Talk, Video};
use plenary_protocol::SourceName::{Camera, Microphone, Screen};
use plenary_protocol::{Interest, PoolSize, VideoInterest};
use plenary_tests::bystanders::{Bystanders, Speech, hear, open_meeting};
use plenary_tests::cgroup::{Group, thread_time};
use plenary_tests::{Cluster, DEADLINE, DEFAULTS, now, report_duration, say, setting, until};

/// Short, because a slow core never pauses.
const PERIOD: Duration = Duration::from_millis(10);

/// The audio packets of a second.
const SECOND: u64 = 50;

/// Everyone watches everyone. The first person talks and shares a screen, and the others are muted.
async fn seminar(cluster: &Cluster, layers: Layers, size: u32) -> Result<Vec<Participant>> {
    let ((meeting, _), size) = (open_meeting(cluster, 1).await?, u16::try_from(setting("SEMINAR", size))?);
    let mut people = Vec::new();
    for number in 0..size {
        let sources = if number == 0 { vec![Microphone, Camera, Screen] } else { vec![Camera] };
        let options = Options {
            publish: if number == 0 { sources.clone() } else { Vec::new() },
            sources,
            video: Video { layers, bitrate: 250_000, ..Video::default() },
            speech: Talk::Talking,
            pool: PoolSize { audio: 3, video: size },
            interest: Some(Interest { video: VideoInterest::Speakers { max: size }, audio: true }),
            ..cluster.participant_options(1, &meeting, "Student").resuming()
        };
        people.push(Participant::join(options).await?);
    }
    Ok(people)
}

async fn set_cameras(people: &[Participant], on: bool) {
    join_all(people[1..].iter().map(|person| person.publish(Vec::from_iter(on.then_some(Camera))))).await;
}

/// The number of videos that each listener receives, and how many listeners were told that the node is busy.
async fn watching(people: &[Participant]) -> (Vec<usize>, usize) {
    let reports = join_all(people[1..].iter().map(Participant::report)).await;
    let playing = reports.iter().map(|report| {
        let gaps = report.slots_of(SlotKind::Video).filter_map(|slot| slot.stats.current_gap);
        gaps.filter(|gap| *gap < Duration::from_millis(500)).count()
    });
    (playing.collect(), reports.iter().filter(|report| report.is_node_busy).count())
}

async fn until_full_video(people: &[Participant]) -> Result<()> {
    until("everyone sees everyone", async || {
        let (videos, busy) = watching(people).await;
        ensure!(busy == 0 && videos.iter().all(|count| *count == people.len()), "{videos:?}, {busy} are busy");
        Ok(Some(()))
    })
    .await
}

/// Turns the cameras on, and measures the share of a core that the workers then need.
async fn need(cluster: &Cluster, workers: usize, people: &[Participant]) -> Result<f64> {
    set_cameras(people, true).await;
    until_full_video(people).await?;
    hear(&people[1], 3 * SECOND).await?;
    let pid = cluster.node(1).pid()?;
    let used = || (0..workers).map(|index| thread_time(pid, &format!("media-{index}"))).sum::<Result<Duration>>();
    let (before, began) = (used()?, now());
    hear(&people[1], 2 * SECOND).await?;
    Ok((used()? - before).div_duration_f64(began.elapsed()))
}

/// The kernel refuses a quota below a millisecond, so a small share needs a longer period.
fn limit(group: &Group, cluster: &Cluster, worker: usize, share: f64) -> Result<()> {
    let period = PERIOD.max(Duration::from_micros(1_010).div_f64(share));
    group.limit_thread(cluster.node(1).pid()?, &format!("media-{worker}"), share, period)
}

async fn speech_comes_first(layers: Layers) -> Result<()> {
    let group = Group::new()?;
    let cluster = Cluster::start_with(1, 1, DEFAULTS).await?;
    let (bystanders, people) = (Bystanders::start(&cluster).await?, seminar(&cluster, layers, 29).await?);
    let need = need(&cluster, 1, &people).await?;
    let listeners = || people[1..].iter().chain(bystanders.people());
    join_all(listeners().map(Participant::measure)).await;
    // A busy worker sends larger batches, so half of that would almost suffice. A third carries under half the video.
    limit(&group, &cluster, 0, need * f64::from(setting("PERCENT", 34)) / 100.0)?;
    let mut course = Vec::new();
    for _ in 0..30 {
        hear(&people[1], SECOND).await?;
        let (videos, busy) = watching(&people).await;
        course.push((videos.iter().sum::<usize>(), busy));
        for report in join_all(people[1..].iter().map(Participant::report)).await {
            ensure!(
                report.paused.iter().all(|one| one.participant != people[0].id()),
                "the speaker is paused: {course:?}"
            );
        }
    }
    let speech = Speech::of(listeners()).await;
    say(format!("{layers:?}: needs {need:.2} cores; {speech:.3?}; videos and busy people by second: {course:?}"));
    ensure!(course.iter().any(|(_, busy)| *busy > 0), "nobody was told that the node is busy");
    ensure!(speech.loss < 0.01 && speech.delay < Duration::from_secs(1), "speech has suffered");
    report_duration("the delay of speech", speech.delay, Duration::from_millis(100));

    limit(&group, &cluster, 0, 1.0)?;
    let relieved = now();
    until_full_video(&people).await?;
    report_duration("until all video is back", relieved.elapsed(), Duration::from_secs(10));
    bystanders.check(None).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn speech_comes_before_simulcast_cameras() -> Result<()> {
    speech_comes_first(Layers::Two).await
}

#[tokio::test(flavor = "multi_thread")]
async fn speech_comes_before_single_layer_cameras() -> Result<()> {
    speech_comes_first(Layers::One).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_room_spreads_over_the_workers_when_its_cameras_go_on() -> Result<()> {
    const WORKERS: u16 = 8;
    let groups = (0..WORKERS).map(|_| Group::new()).collect::<Result<Vec<_>>>()?;
    let cluster = Cluster::start_with(1, WORKERS, DEFAULTS).await?;
    let (bystanders, people) = (Bystanders::start(&cluster).await?, seminar(&cluster, Layers::One, 20).await?);
    let need = need(&cluster, WORKERS.into(), &people).await?;
    set_cameras(&people, false).await;
    until("the cameras are off", async || Ok(watching(&people).await.0.iter().all(|count| *count == 2).then_some(())))
        .await?;
    groups.iter().enumerate().try_for_each(|(worker, group)| {
        limit(group, &cluster, worker, need * f64::from(setting("PERCENT", 25)) / 100.0)
    })?;

    let began = now();
    set_cameras(&people, true).await;
    let sessions = |worker| format!("plenary_media_sessions{{worker=\"{worker}\"}}");
    let spread = plenary_tests::until_within(DEADLINE, "the room has three workers", async || {
        let counts =
            try_join_all((0..WORKERS).map(async |worker| cluster.node(1).metric(&sessions(worker)).await)).await?;
        // The bystanders have a fourth.
        ensure!(counts.iter().filter(|count| **count > 0).count() > 3, "{counts:?}");
        Ok(Some(counts))
    })
    .await?;
    until_full_video(&people).await?;
    say(format!(
        "needs {need:.2} cores: full video after {:.1?}, with {spread:?} sessions; {:.3?}",
        began.elapsed(),
        Speech::of(&people).await
    ));
    bystanders.check(None).await.map(drop)
}
