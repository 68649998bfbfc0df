//! Reports the backlog of each queue of background jobs, and the nodes that are barred from one.

use std::time::Duration;

use plenary_directory::model::Timestamp;
use plenary_directory::state::{Backlog, Queue, State};

use super::finding::Finding;
use crate::config::Config;
use crate::features::jobs::queues_in_use;

const CHECK: &str = "jobs";

pub(super) fn check(state: &State, config: &Config, now: Timestamp) -> Vec<Finding> {
    let mut findings = Vec::new();
    for queue in queues_in_use(config) {
        findings.extend(judge(queue, &state.backlog(queue, None, now), now));
        for (node, bar) in state.bars(queue, now) {
            let summary = format!("{}: the node takes no jobs: {}", queue.name(), bar.cause);
            let fix = "remove the cause; the node takes jobs again within five minutes";
            findings.push(Finding::warning(CHECK, summary, "jobs wait for the other nodes", fix).on([node]));
        }
    }
    if findings.is_empty() {
        findings.push(Finding::ok(CHECK, "no background job has a backlog"));
    }
    findings
}

fn judge(queue: Queue, backlog: &Backlog, now: Timestamp) -> Option<Finding> {
    let &Backlog { waiting, retrying, failed, oldest, .. } = backlog;
    if waiting + failed == 0 {
        return None;
    }
    let age = Duration::from_millis(oldest.map_or(0, |since| now.millis_since(since)));
    let (name, minutes) = (queue.name(), age.as_secs() / 60);
    let cause = backlog.problem.as_ref().map(|problem| format!(": {problem}")).unwrap_or_default();
    let summary =
        format!("{name}: {waiting} waiting for up to {minutes} min, {retrying} retrying, {failed} failed{cause}");
    let fix = if retrying + failed > 0 || backlog.problem.is_some() {
        "remove the cause, and choose \"Retry all\" at /admin/jobs"
    } else if age > queue.patience() {
        "look for a slow service or busy nodes, or add a node"
    } else {
        return Some(Finding::ok(CHECK, summary));
    };
    Some(Finding::warning(CHECK, summary, affected(queue), fix))
}

const fn affected(queue: Queue) -> &'static str {
    match queue {
        Queue::Recordings => "these recordings can't be played, and get gaps if a spool fills up",
        Queue::Composites => "these recordings can be played, but have no MP4 to download",
        Queue::Transcripts => "these recordings have no transcript to read or search, and no summary",
        Queue::Summaries => "hosts get no summaries",
        Queue::Joining => "nobody yet, but these meetings stay in memory",
        Queue::Archives => "meetings stay in memory, and erasures and retention wait",
        Queue::Audit => "the audit trail drops entries once 38 archives are waiting",
        Queue::Deletions => "erased and deleted data is still stored",
        Queue::Callbacks => "learning platforms don't learn of ended meetings and their recordings",
        Queue::Webhooks => "applications get their events late or not at all",
        Queue::Mail => "invitations and reminders arrive late or not at all",
    }
}

#[cfg(test)]
mod tests {
    use super::super::finding::assert_faults;
    use super::*;

    #[test]
    fn a_backlog_is_a_warning_once_an_attempt_has_failed_or_it_is_old() {
        let start = Timestamp::default();
        let judged = |queue, backlog: &Backlog, minutes| {
            Vec::from_iter(judge(queue, backlog, start.after(Duration::from_mins(minutes))))
        };
        let waiting = Backlog { waiting: 2, oldest: Some(start), ..Backlog::default() };
        assert_faults(&judged(Queue::Composites, &waiting, 60), &[]);
        assert_faults(&judged(Queue::Archives, &waiting, 60), &["archives: 2 waiting for up to 60 min…slow service"]);
        let hanging = Backlog { retrying: 1, problem: Some("timed out".to_owned()), ..waiting };
        assert_faults(&judged(Queue::Callbacks, &hanging, 1), &["callbacks…1 retrying, 0 failed: timed out…Retry all"]);
        assert_faults(&judged(Queue::Composites, &Backlog { failed: 3, ..Backlog::default() }, 0), &["3 failed"]);
    }
}
