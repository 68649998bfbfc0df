//! One week: its classes, its fault, the work after class, and what is left of them.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context, Result};
use futures_util::{StreamExt, stream};
use serde::Serialize;
use tokio::sync::Notify;
use tokio::time::{sleep, timeout};

use super::class::{self, Held};
use super::figures::Week;
use super::metrics::Metrics;
use super::nodes::Nodes;
use super::timetable::{Class, Kind};
use super::university::University;
use crate::clock::now;

/// The number of classes that are held simultaneously.
const CONCURRENCY: usize = 16;

const CLASS_TIMEOUT: Duration = Duration::from_mins(5);

/// How long a recorded teacher speaks.
pub(super) const RECORDED: Duration = Duration::from_secs(8);

/// What the loss of its node may cost a recording. In a week with such a fault, teachers speak this much longer.
const TAKEOVER: Duration = Duration::from_secs(15);

/// How long a service is away.
const OUTAGE: Duration = Duration::from_secs(15);

/// The steps of the clock, from the start of the classes. By the evening, the deserted meetings are cleared, and no
/// delivery has expired. By midweek, those of the week before are due for archiving. No step takes a whole week, which
/// would pause retention.
const EVENING: Duration = Duration::from_hours(6);
const MIDWEEK: Duration = Duration::from_hours(3 * 24);

/// How long deliveries and composites may make no progress. Retries run on timers, which the clock does not advance.
const DELIVERY_PATIENCE: Duration = Duration::from_secs(90);

/// How long archiving may make no progress. It begins 20 s after a meeting has become due.
const ARCHIVE_PATIENCE: Duration = Duration::from_secs(45);

/// For how long the state must not have changed before it is measured.
const QUIET: Duration = Duration::from_secs(3);

const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// What happens once half of a week's classes are over.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub(super) enum Fault {
    Restart,
    Bucket,
    Crash,
    Webhooks,
    Callbacks,
    Mail,
}

impl Fault {
    const fn of(week: u32) -> Self {
        [Self::Restart, Self::Bucket, Self::Crash, Self::Webhooks, Self::Callbacks, Self::Mail][(week as usize - 1) % 6]
    }

    async fn inject(self, university: &University, nodes: &mut Nodes) -> Result<()> {
        match self {
            Self::Restart => return nodes.restart_follower().await,
            Self::Crash => return nodes.crash_leader().await,
            Self::Bucket => outage(|is_down| university.bucket.set_down(is_down)).await,
            Self::Webhooks => outage(|is_down| university.webhooks.set_down(is_down)).await,
            Self::Callbacks => outage(|is_down| university.callbacks.set_down(is_down)).await,
            Self::Mail => outage(|is_down| university.mail.set_down(is_down)).await,
        }
        Ok(())
    }
}

async fn outage(set_down: impl Fn(bool)) {
    set_down(true);
    sleep(OUTAGE).await;
    set_down(false);
}

/// What the term has made so far.
#[derive(Default)]
pub(super) struct Records {
    /// The next meeting of each course that has no room.
    pub(super) scheduled: BTreeMap<u32, String>,
    pub(super) held: Vec<Held>,
    /// What has failed or is missing.
    pub(super) problems: Vec<String>,
}

/// Plays a week, and measures the cluster once it has nothing left to do.
pub(super) async fn play(
    number: u32,
    university: &University,
    nodes: &mut Nodes,
    records: &mut Records,
) -> Result<Week> {
    let (start, fault, steady) = (university.start_of(number), Fault::of(number), nodes.steady()?);
    university.advance_to(start).await?;
    nodes.restore_leader().await?;
    let (began, cpu_before, earlier) = (now(), nodes.cpu_seconds(), records.held.len());
    let mut longest_queues: BTreeMap<String, u64> = BTreeMap::new();
    let watch_queues = async {
        loop {
            let metrics = Metrics::of(&steady).await;
            for (queue, length) in metrics.iter().flat_map(|metrics| metrics.jobs("waiting")) {
                let longest = longest_queues.entry(queue.to_owned()).or_default();
                *longest = length.max(*longest);
            }
            sleep(POLL_INTERVAL).await;
        }
    };
    let work = async {
        let halfway = Notify::new();
        let disturb = async {
            halfway.notified().await;
            fault.inject(university, nodes).await
        };
        tokio::try_join!(hold_classes(number, fault, university, records, &halfway), disturb)?;
        let class_seconds = began.elapsed().as_secs_f64();
        university.advance_to(start.after(EVENING)).await?;
        until_delivered(university, &records.held[earlier..]).await?;
        university.advance_to(start.after(MIDWEEK)).await?;
        let live = records.held[earlier..].iter().filter(|held| held.class.stays_live()).count();
        let in_use = (records.scheduled.len() + live) as u64;
        anyhow::Ok((class_seconds, in_use, until_archived(nodes, in_use).await?))
    };
    let (class_seconds, in_use, metrics) = tokio::select! {
        done = work => done?,
        never = watch_queues => never,
    };
    let (after_seconds, [cpu, ffmpeg]) = (began.elapsed().as_secs_f64() - class_seconds, nodes.cpu_seconds());
    for (what, receiver) in university.receivers() {
        let owed = receiver.give_up().await;
        records.problems.extend(owed.iter().map(|subject| format!("week {number}: no {what} {subject}")));
    }

    let (steady_bytes, disk_bytes) = (nodes.steady_memory()?, nodes.disk());
    let (objects, bucket_bytes) = university.bucket.usage();
    let snapshot_bytes = nodes.back_up().await.inspect_err(|error| records.problems.push(format!("{error:#}")));
    let (restart_seconds, restarted_bytes) = nodes.time_restart().await?;
    let this_week = || records.held[earlier..].iter().map(|held| &held.class);
    Ok(Week {
        number,
        fault,
        classes: records.held.len() as u64,
        attendances: this_week().map(|class| class.students.len() + 1).sum(),
        recordings: this_week().filter(|class| class.is_recorded).count(),
        class_seconds,
        after_seconds,
        cpu_seconds: cpu - cpu_before[0],
        ffmpeg_seconds: ffmpeg - cpu_before[1],
        steady_bytes,
        restarted_bytes,
        record_bytes: metrics.value("plenary_usage_memory_bytes"),
        audit_entries: metrics.value("plenary_audit_resident_entries"),
        snapshot_bytes: snapshot_bytes.unwrap_or_default(),
        disk_bytes,
        objects,
        bucket_bytes,
        restart_seconds,
        longest_queues,
        jobs_left: metrics.all_jobs("waiting") + metrics.all_jobs("failed"),
        meetings_left: metrics.value("plenary_meetings_resident").saturating_sub(in_use),
    })
}

/// Holds the class of every course. A class that fails is a problem, but the term goes on.
async fn hold_classes(
    week: u32,
    fault: Fault,
    university: &University,
    records: &mut Records,
    halfway: &Notify,
) -> Result<()> {
    let timetable = university.timetable;
    let classes = || (0..timetable.courses).map(|course| timetable.class(course, week));
    for class in classes().filter(|class| week == 1 && class.kind != Kind::Room) {
        records.scheduled.insert(class.course, class::schedule(university, &class).await?);
    }
    let recorded = if matches!(fault, Fault::Restart | Fault::Crash) { RECORDED + TAKEOVER } else { RECORDED };
    let scheduled = records.scheduled.clone();
    let hold = async |class: Class| {
        let (course, name, is_single) = (class.course, class.to_string(), class.kind == Kind::Single);
        let held = timeout(CLASS_TIMEOUT, class::hold(university, class, scheduled.get(&course), recorded)).await;
        let held = held.context("it takes too long").flatten().context(name);
        let next = timetable.class(course, week + 1);
        (held, if is_single { Some((course, class::schedule(university, &next).await)) } else { None })
    };
    let (mut outcomes, mut over) = (stream::iter(classes()).map(&hold).buffer_unordered(CONCURRENCY), 0);
    while let Some((held, next)) = outcomes.next().await {
        match held {
            Ok(held) => records.held.push(held),
            Err(error) => records.problems.push(format!("{error:#}")),
        }
        if let Some((course, meeting)) = next {
            records.scheduled.insert(course, meeting?);
        }
        over += 1;
        if over == timetable.courses.div_ceil(2) {
            halfway.notify_one();
        }
    }
    Ok(())
}

/// Waits until the receivers have got everything and these classes have their composites, or nothing moves.
async fn until_delivered(university: &University, classes: &[Held]) -> Result<()> {
    let path = |held: &Held| Some(format!("/api/meeting/{}/recordings/{}", held.meeting, held.recording.as_ref()?));
    let (mut recordings, administrator) =
        (classes.iter().filter_map(path).collect::<Vec<_>>(), university.administrator());
    let (mut least, mut since) = (usize::MAX, now());
    while least > 0 && since.elapsed() < DELIVERY_PATIENCE {
        sleep(POLL_INTERVAL).await;
        while let Some(path) = recordings.last() {
            // The final check reports a recording that has failed.
            let recording = administrator.get(path).await?;
            let composite = &recording["composition"]["status"];
            if recording["status"] != "failed" && composite != "failed" && composite != "ready" {
                break;
            }
            recordings.pop();
        }
        let mut left = recordings.len();
        for (_, receiver) in university.receivers() {
            left += receiver.owed().await.len();
        }
        if left < least {
            (least, since) = (left, now());
        }
    }
    Ok(())
}

/// Waits until no job waits and only the meetings that are `in_use` are in memory, or nothing moves.
async fn until_archived(nodes: &Nodes, in_use: u64) -> Result<Metrics> {
    let (steady, mut last, mut since) = (nodes.steady()?, [0; 3], now());
    loop {
        let metrics = Metrics::of(&steady).await?;
        let (jobs, resident) = (metrics.all_jobs("waiting"), metrics.value("plenary_meetings_resident"));
        let state = [jobs, resident, metrics.value("plenary_usage_memory_bytes")];
        if state != last {
            (last, since) = (state, now());
        }
        if since.elapsed() > if jobs == 0 && resident <= in_use { QUIET } else { ARCHIVE_PATIENCE } {
            return Ok(metrics);
        }
        sleep(POLL_INTERVAL).await;
    }
}
