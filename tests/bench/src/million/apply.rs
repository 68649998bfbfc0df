//! Measures how fast one core applies complete joins to a copy of the node's state.

use std::time::Duration;

use anyhow::Result;
use plenary_directory::state::{Proposal, ProposalId, State};

use super::cpu_time;
use super::population::{Population, ROOM_SIZE, check};

/// A node publishes its state after each run of committed entries, and the next run copies what it changes. At 6,000
/// joins a second, this many entries arrive in about 2 ms. Each of them belongs to another meeting.
const RUN: u32 = 64;

/// How many times that number of meetings begin.
const ROUNDS: u32 = 40;

/// Each command has a log entry of its own, and the time includes the start of the meetings.
pub(super) fn joins_per_second(state: &State, population: &Population) -> Result<f64> {
    let (mut published, mut used) = (state.clone(), Duration::ZERO);
    for first in (0..ROUNDS).map(|round| population.live.end + round * RUN) {
        let entries = |number| (number, population.start(number).into_iter().chain(population.joins(number)));
        let mut meetings: Vec<_> = (first..first + RUN).map(entries).collect();
        let before = cpu_time();
        loop {
            let mut state = published.clone();
            for (number, entries) in &mut meetings {
                let Some((command, author)) = entries.next() else { break };
                let ((proposer, epoch), sequence) = (population.node(*number), state.revision() + 1);
                let proposal =
                    Proposal { id: ProposalId { proposer, epoch, sequence }, time: state.now(), command, author };
                check(&state.apply(sequence, &proposal))?;
            }
            if state.revision() == published.revision() {
                break;
            }
            published = state;
        }
        used += cpu_time() - before;
    }
    Ok(f64::from(ROUNDS * RUN * ROOM_SIZE) / used.as_secs_f64())
}
