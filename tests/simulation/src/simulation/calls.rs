//! People join while disks and nodes are slow, and then go through chains of failovers.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use plenary_cluster::simulation::{Latency, Payload};
use plenary_directory::directory::Directory;
use plenary_directory::model::{NodeId, RoomId};
use plenary_directory::state::{Command, NewMeeting};

use super::{FIRST_NODE, Simulation};
use crate::caller::{Caller, MEETING};
use crate::client::CLIENTS;
use crate::commands::text;
use crate::history::Request;

const CALLERS: usize = 24;
const CHAINS: usize = 3;

/// How long joins may take on slow disks, and how soon after the faults everyone must be back.
const TIMEOUT: Duration = Duration::from_secs(15);

impl Simulation {
    pub(super) fn run_calls(&mut self) {
        self.wait_for_tree();
        self.clients.timeout = TIMEOUT;
        let clients = self.clients.clone();
        drop(self.handle.spawn_in(CLIENTS, async move {
            let new = NewMeeting::new(MEETING, RoomId::from_uuid(MEETING.uuid()), text("campus"), text("ada"), "Class");
            for command in [Command::CreateMeeting(Arc::new(new)), Command::StartMeeting { meeting: MEETING }] {
                clients.request(FIRST_NODE, Request::Write(Box::new(command))).await;
            }
        }));
        self.wait(Duration::from_secs(3));
        self.join_slow_cluster();
        for _ in 0..CHAINS {
            self.heal(TIMEOUT);
            self.fail_twice();
        }
        self.heal(TIMEOUT);
    }

    /// Slowness must cause no failed join, no repeated entry, no election and no failover.
    fn join_slow_cluster(&mut self) {
        let (first, leaders) = (self.reference_log.committed_entries().len(), self.counts.leaders);
        let nodes: Vec<NodeId> = self.slots.keys().copied().collect();
        let most = Duration::from_millis([300, 1_000, 1_500][self.random.index(3)]);
        self.slots.values().for_each(|slot| slot.disk.set_latency(Latency { least: most * 3 / 4, most, rare: most }));
        let throttled = nodes[self.random.index(nodes.len())];
        for node in nodes.iter().cycle().take(CALLERS) {
            let caller = Caller::new(&mut self.random);
            drop(self.handle.spawn_in(CLIENTS, caller.clone().run(self.clients.clone(), *node, self.random.fork())));
            self.callers.push(caller);
            for _ in 0..3 {
                // As under a quota of a fifth of a core.
                self.pause(throttled, Duration::from_millis(80));
                self.wait(Duration::from_millis(100));
            }
        }
        self.drive(self.handle.now() + TIMEOUT, |simulation| simulation.problems_of_calls().is_empty());
        let (mut problems, mut seen) = (self.problems_of_calls(), BTreeSet::new());
        for committed in &self.reference_log.committed_entries()[first..] {
            let Payload::Proposal(proposal) = &committed.entry.payload else { continue };
            let is_repeated = !seen.insert((proposal.id.proposer, proposal.id.sequence));
            if is_repeated || matches!(proposal.command, Command::NodeDown { .. }) {
                problems.push(format!("{} repeats a proposal or declares a node down", committed.id()));
            }
        }
        problems.extend((self.counts.leaders > leaders).then(|| "there was an election".to_owned()));
        if !problems.is_empty() && self.checks.violation.is_none() {
            let message = format!("with syncs of {most:?}: {}", problems.join("; "));
            self.checks.report(
                self.handle.now(),
                "busy_is_not_dead",
                "ARCHITECTURE.md: slowness causes no failure",
                message,
            );
        }
    }

    /// Kills a node while another, which some of its people will try, is cut off from its peers.
    fn fail_twice(&mut self) {
        let mut nodes: Vec<NodeId> = self.slots.keys().copied().collect();
        let [killed, cut_off] = [(); 2].map(|()| nodes.swap_remove(self.random.index(nodes.len())));
        self.network.cut(nodes.iter().flat_map(|other| [(cut_off, *other), (*other, cut_off)]).collect::<Vec<_>>());
        self.crash(killed);
        let time = self.random.time(Duration::from_secs(1), Duration::from_secs(8));
        self.wait(time);
    }

    /// The people who are not in their call, and the queues that are not empty.
    pub(super) fn problems_of_calls(&self) -> Vec<String> {
        let Some(leader) = self.leader().and_then(|id| self.network.host(id)).filter(|_| !self.callers.is_empty())
        else {
            return self.callers.first().map(|_| "there is no leader".to_owned()).into_iter().collect();
        };
        let state = leader.node.read_local();
        let queues = self.network.hosts().into_iter().filter(|(_, host)| host.node.waiting_proposals() > 0);
        let queues = queues.map(|(id, _)| format!("proposals wait on {id}"));
        self.callers.iter().filter_map(|caller| caller.problem(&state)).chain(queues).collect()
    }
}
