//! What is measured each week, and the figures of the whole term.

use std::collections::BTreeMap;

use serde::Serialize;

use super::week::Fault;

/// From this week on, the caches should be full, so that only archived classes add memory.
const WARM_WEEK: u32 = 3;

/// The goals: the bytes of a node's memory for each archived class, and the last restart divided by the first.
const CLASS_BYTES: f64 = 1_000.0;
const RESTART_RATIO: f64 = 1.5;

pub(super) const HEAD: &str = "\
| week | fault | classes | memory, MB | after a restart | records | snapshot, MB | disk, MB | objects | bucket, MB \
| restart, s | classes, s | work after, s | longest queues | left over |\n\
|--:|---|--:|--:|--:|--:|--:|--:|--:|--:|--:|--:|--:|---|---|";

#[derive(Debug, Serialize)]
pub(super) struct Week {
    pub(super) number: u32,
    pub(super) fault: Fault,
    /// Those of all weeks so far.
    pub(super) classes: u64,
    /// How many people were in this week's classes, and how many classes were recorded.
    pub(super) attendances: usize,
    pub(super) recordings: usize,
    /// The real time of the classes with their fault, and of the work afterwards.
    pub(super) class_seconds: f64,
    pub(super) after_seconds: f64,
    /// The CPU time in both, of all nodes and of their ffmpeg processes.
    pub(super) cpu_seconds: f64,
    pub(super) ffmpeg_seconds: f64,
    /// The memory of the node that never stops, and of one that has just started.
    pub(super) steady_bytes: u64,
    pub(super) restarted_bytes: u64,
    /// The meetings' records in memory, as the state counts them.
    pub(super) record_bytes: u64,
    /// The audit entries in memory. They swing between two limits, and the memory with them.
    pub(super) audit_entries: u64,
    pub(super) snapshot_bytes: u64,
    /// One node's data folder.
    pub(super) disk_bytes: u64,
    pub(super) objects: u64,
    pub(super) bucket_bytes: u64,
    pub(super) restart_seconds: f64,
    /// The greatest length of each queue of background jobs.
    pub(super) longest_queues: BTreeMap<String, u64>,
    /// The jobs that still wait or have failed, and the meetings that are over but still in memory.
    pub(super) jobs_left: u64,
    pub(super) meetings_left: u64,
}

impl Week {
    pub(super) fn row(&self) -> String {
        let Self { number, fault, classes, objects, restart_seconds, class_seconds, after_seconds, .. } = self;
        let sizes = [self.steady_bytes, self.restarted_bytes, self.record_bytes, self.snapshot_bytes, self.disk_bytes];
        let sizes = sizes.map(|bytes| format!("{:.2}", bytes as f64 / 1e6)).join(" | ");
        let queues = counts(self.longest_queues.iter().map(|(queue, length)| (queue.as_str(), *length)));
        let left = counts([("jobs", self.jobs_left), ("meetings", self.meetings_left)].into_iter());
        format!(
            "| {number} | {fault:?} | {classes} | {sizes} | {objects} | {:.1} | {restart_seconds:.2} \
             | {class_seconds:.0} | {after_seconds:.0} | {queues} | {left} |",
            self.bucket_bytes as f64 / 1e6
        )
    }
}

fn counts<'c>(named: impl Iterator<Item = (&'c str, u64)>) -> String {
    named.filter(|(_, count)| *count > 0).map(|(name, count)| format!("{name} {count}")).collect::<Vec<_>>().join(", ")
}

/// The table of the goals' figures, and of what a class costs. `empty_bytes` is a node's memory before the term.
pub(super) fn summary(weeks: &[Week], empty_bytes: u64, students: u32) -> String {
    let warm: Vec<&Week> = weeks.iter().filter(|week| week.number >= WARM_WEEK).collect();
    let ([first, .., last], [third, _, ..]) = (weeks, &warm[..]) else {
        return format!("The figures of a term need more than {WARM_WEEK} weeks.");
    };
    let per_class = |value: fn(&Week) -> u64| slope(warm.iter().map(|week| [week.classes, value(week)]));
    let level = |week: &Week| (week.steady_bytes as f64 - CLASS_BYTES * week.classes as f64) / 1e6;
    let highest = warm.iter().map(|week| level(week)).fold(0.0, f64::max);
    let total = |value: fn(&Week) -> f64| weeks.iter().map(value).sum::<f64>();
    let (classes, recordings) = (last.classes as f64, total(|week| week.recordings as f64));
    let class_bytes = per_class(|week| week.restarted_bytes);
    let other_bytes = last.restarted_bytes as f64 - empty_bytes as f64 - class_bytes * classes;
    let rows = [
        "| figure | measured | goal |\n|---|--:|--:|".to_owned(),
        format!("| memory per class after a restart, bytes | {class_bytes:.0} | {CLASS_BYTES} |"),
        format!("| memory per class without restarts, bytes | {:.0} | |", per_class(|week| week.steady_bytes)),
        format!(
            "| memory without restarts, less {CLASS_BYTES} bytes per class, MB: week {WARM_WEEK}, last week, highest \
             | {:.1}, {:.1}, {highest:.1} | level |",
            level(third),
            level(last)
        ),
        format!(
            "| restart in the last week, divided by the first | {:.2} | {RESTART_RATIO} |",
            last.restart_seconds / first.restart_seconds
        ),
        format!("| memory of an empty node, MB | {:.1} | |", empty_bytes as f64 / 1e6),
        format!("| other memory after a restart, per student, bytes | {:.0} | |", other_bytes / f64::from(students)),
        format!("| records per class, bytes | {:.0} | |", per_class(|week| week.record_bytes)),
        format!("| snapshot per class, bytes | {:.0} | |", per_class(|week| week.snapshot_bytes)),
        format!("| data folder per class, bytes | {:.0} | |", per_class(|week| week.disk_bytes)),
        format!("| objects per class | {:.2} | |", per_class(|week| week.objects)),
        format!("| bucket per class, bytes | {:.0} | |", per_class(|week| week.bucket_bytes)),
        format!("| people per class | {:.1} | |", total(|week| week.attendances as f64) / classes),
        format!("| CPU time of all nodes per class, s | {:.2} | |", total(|week| week.cpu_seconds) / classes),
        format!("| CPU time of ffmpeg per recording, s | {:.2} | |", total(|week| week.ffmpeg_seconds) / recordings),
    ];
    rows.join("\n")
}

/// The slope of the least-squares line through some points.
fn slope(points: impl Iterator<Item = [u64; 2]>) -> f64 {
    let points: Vec<[f64; 2]> = points.map(|point| point.map(|value| value as f64)).collect();
    let mean = |of: &dyn Fn(&[f64; 2]) -> f64| points.iter().map(of).sum::<f64>() / points.len() as f64;
    let (mean_x, mean_y) = (mean(&|[x, _]| *x), mean(&|[_, y]| *y));
    mean(&|[x, y]| (x - mean_x) * (y - mean_y)) / mean(&|[x, _]| (x - mean_x).powi(2))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_slope_leaves_out_a_fixed_cost() {
        assert_eq!(slope([[10, 520], [20, 540], [30, 560]].into_iter()).round(), 2.0);
    }
}
