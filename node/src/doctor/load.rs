//! Checks how busy a node and its media workers are.

use plenary_api::ports::media::{Media, WorkerStatus};

use super::Doctor;
use super::finding::Finding;

const CHECK: &str = "load";

/// A worker that uses this many percent of its core delays and drops packets.
const OVERLOADED_PERCENT: u8 = 90;

impl Doctor {
    pub(super) fn check_load(&self) -> Vec<Finding> {
        // A worker that holds back video has idle time again, but counts as fully used.
        let workers = self.media.workers().into_iter().zip(self.media.media_loads());
        let workers: Vec<_> =
            workers.map(|(one, load)| WorkerStatus { load_percent: one.load_percent.max(load), ..one }).collect();
        vec![judge(&workers, self.media.load(0).percent(), self.config.media.hard_limit)]
    }
}

/// `percent` is the load of the node, and `limit` is `media.hard_limit`.
fn judge(workers: &[WorkerStatus], percent: u32, limit: u32) -> Finding {
    let fix = "add a node or CPU cores; `plenary explain` shows which meetings have poor quality";
    let busiest = workers.iter().enumerate().max_by_key(|(_, worker)| worker.load_percent);
    if let Some((index, worker)) = busiest.filter(|(_, worker)| worker.load_percent >= OVERLOADED_PERCENT) {
        let summary = format!("media worker {index} is overloaded: it uses {} % of a core", worker.load_percent);
        let affected = format!("the {} sessions on this worker get smaller or paused video", worker.sessions);
        return Finding::problem(CHECK, summary, &affected, fix);
    }
    if limit > 0 && percent >= limit {
        let summary = format!("the node is full: its load is {percent} %, and `media.hard_limit` is {limit} %");
        return Finding::warning(CHECK, summary, "new participants go to other nodes, or are refused", fix);
    }
    Finding::ok(CHECK, "no media worker is overloaded")
}

#[cfg(test)]
mod tests {
    use super::super::finding::assert_faults;
    use super::*;

    #[test]
    fn one_busy_worker_is_a_problem_even_if_the_node_has_capacity() {
        let workers = [10, 97].map(|load_percent| WorkerStatus { sessions: 40, rooms: 1, load_percent });
        assert_faults(&[judge(&workers, 50, 90)], &["Problem load…worker 1…97 %…`plenary explain`"]);
        assert_faults(&[judge(&workers[..1], 90, 90)], &["Warning load…is full"]);
        assert_faults(&[judge(&workers[..1], 95, 0)], &[]);
    }
}
