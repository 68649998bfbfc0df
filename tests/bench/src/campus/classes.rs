//! What the media of one class costs a node.

use std::time::Duration;

use anyhow::{Result, ensure};
use futures_util::future::join_all;
use plenary_participant::{Options, Participant, SlotKind, Video};
use plenary_protocol::SourceName::{Camera, Microphone, Screen};
use plenary_protocol::{Interest, PoolSize, VideoInterest};
use plenary_tests::bystanders::{Speech, open_meeting};
use plenary_tests::{Cluster, DEFAULTS};
use tokio::time::sleep;

use super::{Figures, cpu_seconds};
use crate::clock::now;

/// How long a class settles, and how long it is measured.
const PHASE: Duration = Duration::from_secs(10);

pub(super) async fn measure() -> Result<Figures> {
    let tile = Video { width: 320, height: 180, frame_rate: 15, bitrate: 150_000, ..Video::default() };
    let seminar = class("seminar", 25, 24, |number, options| {
        let sources = if number < 3 { vec![Microphone, Camera] } else { vec![Camera] };
        Options { publish: sources.clone(), sources, video: tile, ..options }
    });
    let mut figures = seminar.await?;
    // Receiving costs the participants more than sending costs the node, so two sizes stand in for a full hall.
    for size in [50, 100] {
        let lecture = class("lecture", size, 2, |number, options| {
            let sources = if number == 0 { vec![Microphone, Camera, Screen] } else { Vec::new() };
            Options { publish: sources.clone(), sources, ..options }
        });
        figures.extend(lecture.await?);
    }
    Ok(figures)
}

/// Measures a class in which everyone watches this many videos.
async fn class(name: &str, size: u16, videos: u16, person: impl Fn(u16, Options) -> Options) -> Result<Figures> {
    let cluster = Cluster::start_with(1, 1, DEFAULTS).await?;
    let ((meeting, _), mut people) = (open_meeting(&cluster, 1).await?, Vec::new());
    for number in 0..size {
        let interest = Some(Interest { video: VideoInterest::Speakers { max: videos }, audio: true });
        let options = Options {
            pool: PoolSize { audio: 3, video: videos },
            interest,
            ..cluster.participant_options(1, &meeting, "Student")
        };
        people.push(Participant::join(person(number, options)).await?);
    }
    sleep(PHASE).await;
    let reports = || join_all(people.iter().map(Participant::report));
    let bytes = async || reports().await.iter().map(|report| report.network.received_bytes).sum::<u64>() as f64;
    join_all(people.iter().map(Participant::measure)).await;
    let (received, cpu, began) = (bytes().await, cpu_seconds(&cluster)?, now());
    sleep(PHASE).await;
    let (received, cpu, seconds) =
        (bytes().await - received, cpu_seconds(&cluster)? - cpu, began.elapsed().as_secs_f64());
    for report in &reports().await[1..] {
        let playing = report.slots_of(SlotKind::Video).filter(|slot| slot.stats.delays.total() > 0).count();
        ensure!(
            playing == usize::from(videos) && report.paused.is_empty(),
            "this machine can't carry a {name} of {size}"
        );
    }
    let delay = Speech::of(&people).await.delay.as_secs_f64() * 1e3;
    let figures =
        [("cores", cpu / seconds), ("Mbit/s sent", received * 8e-6 / seconds), ("speech at p99 in ms", delay)];
    Ok(figures.map(|(what, value)| (format!("{name} of {size}: {what}"), value)).into())
}
