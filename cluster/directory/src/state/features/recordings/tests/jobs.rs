//! The queue of composites after faults.

use std::time::Duration;

use super::*;
use crate::model::versions::FORMAT;
use crate::state::archives::tests::Objects;
use crate::state::{Job, JobCommand, JoinedParts, Queue};

const FIRST: NodeId = NodeId::new(1);

impl Log {
    /// A recording that waits for its composite, in a cluster of three nodes.
    fn to_compose() -> (Self, Job, [NodeId; 3]) {
        let mut log = Self::with_recording(1);
        let [second, third] = [2, 3].map(|token| {
            let expires = Timestamp::from_millis(i64::MAX);
            let admitted = log.run(Command::AdmitNode { token, expires, control: address(4600) });
            let Applied::Admitted { node } = admitted else { panic!("{admitted:?}") };
            log.run(register(node.number()));
            node
        });
        log.run(Command::SetClusterVersion { version: FORMAT });
        log.stop_recording(1);
        log.finish(1, 50, &[]);
        let job = Job::of_recording(Queue::Composites, log.the_recording(1));
        (log, job, [FIRST, second, third])
    }

    /// The composite that a node would take after this many seconds.
    fn offered(&self, node: NodeId, seconds: u64) -> Option<Job> {
        self.state.next_composite(node, self.state.now().after(Duration::from_secs(seconds)), |_| true)
    }

    /// Lets a node claim the composite, and returns the epoch.
    fn claim(&mut self, node: NodeId) -> u64 {
        self.report(RecordingCommand::Assign { meeting: meeting(1), recording: recording(1), expected: None, node });
        self.index
    }

    fn postpone(&mut self, job: Job, epoch: u64, faulty_node: Option<NodeId>) {
        let (jobs, epoch, cause) = (vec![job], Some(epoch), "broken".to_owned());
        self.run(Command::Job(JobCommand::Postpone { jobs, epoch, faulty_node, cause }));
    }

    fn barred(&self) -> Vec<NodeId> {
        self.state.bars(Queue::Composites, self.state.now()).map(|(node, _)| node).collect()
    }

    /// The numbers of waiting, retrying and failed composites.
    fn composites(&self) -> [u32; 3] {
        let backlog = self.state.backlog(Queue::Composites, Some(&campus()), self.state.now());
        [backlog.waiting, backlog.retrying, backlog.failed]
    }

    fn retry_all(&mut self, tenant: TenantId) {
        self.run(Command::Job(JobCommand::Retry { queue: None, tenant: Some(tenant) }));
    }
}

#[test]
fn a_fault_of_a_node_bars_it_and_gives_the_job_to_another() {
    let (mut log, job, [first, second, _]) = Log::to_compose();
    let epoch = log.claim(first);
    assert_eq!((log.offered(first, 0), log.offered(second, 0)), (Some(job), None));
    log.postpone(job, epoch, Some(first));
    assert_eq!((log.offered(first, 9), log.offered(second, 0)), (None, Some(job)));
    assert_eq!((log.barred(), log.composites(), log.offered(first, 10)), (vec![first], [1, 1, 0], Some(job)));

    log.claim(second);
    log.postpone(job, epoch, Some(first));
    assert_eq!(log.the_recording(1).recorder.map(|one| one.node), Some(second), "a late report changes nothing");
    log.compose(Composition::Ready(file(60)), Some(object(60, 5)));
    assert_eq!((log.composites(), log.state.job(job)), ([0; 3], None));
    log.run(register(1));
    assert_eq!(log.barred(), [], "a restart ends the bar");
}

#[test]
fn a_job_that_fails_everywhere_bars_one_node_and_is_tried_hourly() {
    let (mut log, job, nodes) = Log::to_compose();
    let mut delays = Vec::new();
    for node in nodes.into_iter().cycle().take(13) {
        let epoch = log.claim(node);
        log.postpone(job, epoch, Some(node));
        assert!(log.barred().iter().all(|barred| *barred == FIRST));
        delays.push(log.state.job(job).expect("it waits").retry_at.millis_since(log.state.now()) / 1_000);
    }
    assert_eq!(delays, [0, 10, 20, 40, 80, 160, 320, 640, 1_280, 2_560, 3_600, 3_600, 3_600]);
    assert_eq!(log.offered(nodes[1], 0), None);
    log.retry_all("elsewhere".parse().expect("a tenant"));
    assert_eq!(log.offered(nodes[1], 0), None, "another tenant can't retry it");
    log.retry_all(campus());
    assert_eq!(log.offered(nodes[1], 0), Some(job));
}

#[test]
fn an_outage_of_the_storage_bars_no_node_and_is_never_final() {
    let (mut log, job, _) = Log::to_compose();
    for _ in 0..100 {
        let epoch = log.claim(FIRST);
        log.postpone(job, epoch, None);
    }
    assert_eq!((log.barred(), log.composites(), log.offered(FIRST, 3_600)), (vec![], [1, 1, 0], Some(job)));
    log.run(Command::SetTimeBack { to: Timestamp::from_millis(1_000) });
    assert_eq!(log.offered(FIRST, 0), Some(job), "no job waits for a time of a wrong clock");
    log.run(delete(1));
    assert!(log.state.jobs.is_empty());
}

#[test]
fn another_node_takes_over_from_one_that_is_down() {
    let (mut log, job, [first, second, _]) = Log::to_compose();
    log.claim(second);
    log.run(Command::NodeDown { node: second, epoch: log.epoch(second.number()) });
    assert_eq!(log.offered(first, 0), Some(job));
}

#[test]
fn hosts_learn_the_cause_only_when_all_nodes_are_barred() {
    let (mut log, job, nodes) = Log::to_compose();
    for node in nodes {
        assert_eq!(log.state.job_problem(job, log.state.now()), None);
        log.run(Command::Job(JobCommand::Bar { queue: Queue::Composites, node, cause: "no ffmpeg".to_owned() }));
    }
    assert_eq!(log.state.job_problem(job, log.state.now()), Some("no ffmpeg"));
}

#[test]
fn a_failed_composite_is_retried_in_its_archive_and_keeps_no_meeting_in_memory() {
    let ((mut log, job, _), mut objects) = (Log::to_compose(), Objects::default());
    log.compose(Composition::Failed("ffmpeg is missing on node 1".to_owned()), None);
    let joined = Some(JoinedParts { first: 0, last: 1, file: file(70), object: object(70, 20) });
    log.report(RecordingCommand::JoinParts { meeting: meeting(1), recording: recording(1), joined });
    log.run(Command::EndMeeting { meeting: meeting(1) });
    log.seal(&mut objects, 1);
    assert_eq!(log.composites(), [0, 0, 1]);

    log.retry_all(campus());
    assert_eq!((log.composites(), log.offered(FIRST, 0)), ([1, 0, 0], Some(job)));
    log.restore(&objects, 1);
    let can_archive =
        |log: &Log| log.state.can_archive(log.state.meeting(meeting(1)).expect("resident"), log.state.now());
    assert!(can_archive(&log));
    log.claim(FIRST);
    assert!(!can_archive(&log));
    assert_eq!(log.compose(Composition::Ready(file(60)), Some(object(60, 5))), Applied::Done);
}
