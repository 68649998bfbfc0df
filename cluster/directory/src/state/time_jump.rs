//! Keeps a clock that is far ahead from deleting data.
//!
//! A jump is part of the state, so neither a restart nor a new leader forgets it. It ends when the time is set back, or
//! with [`Command::ConfirmTime`].
//!
//! **Invariant:** whatever deletes data because of its age asks [`State::trusts_time`] first.

use super::{Applied, Command, Proposal, Rejection, State};
use crate::model::Timestamp;

/// The first cluster version that records jumps.
const SINCE_VERSION: u8 = 4;

/// The longest step of the time that needs no confirmation, in milliseconds.
const STEP_MAX_MS: u64 = 7 * 24 * 3_600_000;

/// How many milliseconds a confirmed time may be behind the cluster time, since a proposal takes a while.
const DELAY_MAX_MS: u64 = 60_000;

/// The key of the only row.
const JUMP: u32 = 0;

fn is_jump(from: Timestamp, to: Timestamp) -> bool {
    from != Timestamp::default() && to.millis_since(from) > STEP_MAX_MS
}

impl State {
    /// Whether data may be deleted for being too old at `now`.
    #[must_use]
    pub fn trusts_time(&self, now: Timestamp) -> bool {
        if self.cluster_version() < SINCE_VERSION {
            // If the version is about to be raised, wait for that, because it may reveal a jump.
            return self.supported_version() < SINCE_VERSION;
        }
        self.time_jump(now).is_none()
    }

    /// The last trusted time, if the cluster time or `now` has jumped ahead of it and that is not confirmed yet.
    #[must_use]
    pub fn time_jump(&self, now: Timestamp) -> Option<Timestamp> {
        let is_new = self.cluster_version() >= SINCE_VERSION && is_jump(self.now, now);
        self.time_jumps.get(&JUMP).copied().or_else(|| is_new.then_some(self.now))
    }

    /// Whether confirming `time` also confirms the cluster time.
    #[must_use]
    pub fn can_confirm_time(&self, time: Timestamp) -> bool {
        self.now.millis_since(time) <= DELAY_MAX_MS
    }

    /// Call this before the cluster time follows the proposal.
    pub(super) fn record_time_jump(&mut self, proposal: &Proposal) {
        let is_upgrade = self.cluster_version() < SINCE_VERSION
            && matches!(proposal.command, Command::SetClusterVersion { version } if version >= SINCE_VERSION)
            && self.supported_version() >= SINCE_VERSION;
        let from = if is_upgrade {
            // The start of the new release has moved the cluster time already. The audit trail has an earlier time.
            self.audit(0).next_back().map(|entry| entry.at).filter(|at| is_jump(*at, proposal.time))
        } else {
            self.time_jump(proposal.time)
        };
        if let Some(from) = from.filter(|_| self.time_jumps.is_empty()) {
            self.time_jumps.insert(JUMP, from);
        }
    }

    pub(super) fn confirm_time(&mut self, time: Timestamp) -> Result<Applied, Rejection> {
        if !self.can_confirm_time(time) {
            return Err(Rejection::RecordChanged);
        }
        self.time_jumps.remove(&JUMP);
        Ok(Applied::Done)
    }

    /// Ends a jump that setting the time back to `to` undoes.
    pub(super) fn correct_time_jump(&mut self, to: Timestamp) {
        if self.time_jumps.get(&JUMP).is_some_and(|from| !is_jump(*from, to)) {
            self.time_jumps.remove(&JUMP);
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::model::{Author, Node};
    use crate::state::tests::*;

    const fn day(number: i64) -> Timestamp {
        Timestamp::from_millis(1_790_000_000_000 + number * 24 * 3_600_000)
    }

    fn run(state: &mut State, on: i64, command: Command) -> Applied {
        let (index, author) = (state.revision() + 1, Some(Arc::new(Author::retention(campus()))));
        let id = ProposalId { proposer: NodeId::new(1), epoch: 0, sequence: index };
        state.apply(index, &Proposal { id, time: day(on), command, author })
    }

    fn start(format: u8) -> Command {
        let addresses = NodeAddresses { http: address(1), control: address(2), media_link: address(3) };
        let version = Node::version_of("0", format);
        Command::RegisterNode { node: NodeId::new(1), addresses, workers: 1, zone: String::new(), version }
    }

    fn cluster(version: u8) -> State {
        let (mut state, create) = (State::default(), Command::CreateMeeting(Arc::new(new_meeting(1))));
        for command in [start(version), Command::SetClusterVersion { version }, create] {
            run(&mut state, 0, command);
        }
        state
    }

    #[test]
    fn a_jump_lasts_until_it_is_confirmed_or_undone() {
        let mut state = cluster(4);
        assert_eq!([7, 8].map(|on| state.trusts_time(day(on))), [true, false]);
        run(&mut state, 400, start(4));
        run(&mut state, 401, start(4));
        assert_eq!([1, 401].map(|on| state.time_jump(day(on))), [Some(day(0)); 2], "a restart confirms nothing");
        let refused = run(&mut state, 1, Command::ConfirmTime { time: day(1) });
        assert_eq!(refused, Applied::Rejected(Rejection::RecordChanged));

        let mut confirmed = state.clone();
        run(&mut confirmed, 401, Command::ConfirmTime { time: day(401) });
        assert!(confirmed.trusts_time(day(401)));
        for (to, is_trusted) in [(100, false), (1, true)] {
            run(&mut state, to, Command::SetTimeBack { to: day(to) });
            assert_eq!(state.trusts_time(day(to)), is_trusted);
        }
    }

    #[test]
    fn a_jump_at_the_first_start_after_an_upgrade_is_found() {
        for (on, jump) in [(1, None), (400, Some(day(0)))] {
            let mut state = cluster(3);
            assert!(state.trusts_time(day(on)));
            run(&mut state, on, start(4));
            assert!(!state.trusts_time(day(on)) && state.time_jumps.is_empty());
            run(&mut state, on, Command::SetClusterVersion { version: 4 });
            assert_eq!(state.time_jump(day(on)), jump);
        }
    }
}
