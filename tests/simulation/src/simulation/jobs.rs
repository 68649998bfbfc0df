//! The last phase of a simulation with jobs: soon after the faults, every job has been done once.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::time::Duration;

use plenary_cluster::simulation::Payload;
use plenary_directory::directory::Directory;
use plenary_directory::model::{Composition, RecordingId};
use plenary_directory::state::{Applied, Command, JobCommand, Queue, RecordingCommand};

use super::Simulation;

/// How long the remaining jobs may take. Delays and bars have doubled while the faults lasted.
const TIMEOUT: Duration = Duration::from_mins(2);

impl Simulation {
    pub(super) fn expect_jobs_done_once(&mut self) {
        self.end_lasting_faults();
        self.drive(self.handle.now() + TIMEOUT, |simulation| {
            let last = simulation.reference_log.committed_entries().last();
            last.is_some_and(|last| last.state.recordings_to_compose().next().is_none())
        });
        let mut results: BTreeMap<RecordingId, u64> = BTreeMap::new();
        let entries = self.reference_log.committed_entries();
        for committed in entries.iter().filter(|one| one.decided && one.applied == Some(Applied::Done)) {
            let Payload::Proposal(proposal) = &committed.entry.payload else { continue };
            if let Command::Recording(RecordingCommand::Finish { recording, .. }) = &proposal.command {
                results.insert(*recording, 0);
            } else if let Command::Recording(RecordingCommand::SetComposition {
                recording,
                composition: Composition::Ready(_),
                ..
            }) = &proposal.command
            {
                *results.entry(*recording).or_default() += 1;
            } else if matches!(proposal.command, Command::Job(JobCommand::Postpone { .. })) {
                self.counts.postponed_jobs += 1;
            }
        }
        self.counts.jobs = results.len() as u64;
        let wrong = results.iter().filter(|(_, count)| **count != 1);
        let mut problems: Vec<String> = wrong.map(|(id, count)| format!("{id} was composed {count} times")).collect();
        let left = entries.last().into_iter().flat_map(|last| last.state.recorded_jobs(Queue::Composites));
        problems.extend(left.map(|(_, record)| format!("a job is left: {record:?}")));
        if !problems.is_empty() {
            let source = "cluster/adr/0025-jobs.md: only a fault of the input is final";
            self.checks.report(self.handle.now(), "jobs_done_once", source, problems.join("; "));
        }
    }

    /// Does what the probes would, which searches run without: they make the clocks agree, and have a node declared down
    /// that never returns.
    fn end_lasting_faults(&self) {
        let Some(last) = self.reference_log.committed_entries().last() else { return };
        for (id, host) in self.network.hosts() {
            self.slots[&id].skew.fetch_add(last.state.now().millis() - host.node.time().millis(), Ordering::Relaxed);
        }
        let Some(leader) = self.leader().and_then(|id| self.network.host(id)) else { return };
        let lost = last.state.nodes().filter(|node| self.damaged.contains(&node.id));
        let lost: Vec<Command> = lost.map(|node| Command::NodeDown { node: node.id, epoch: node.epoch }).collect();
        drop(self.handle.spawn_in(leader.group, async move {
            for command in lost {
                drop(leader.node.propose(None, command).await);
            }
        }));
    }
}
