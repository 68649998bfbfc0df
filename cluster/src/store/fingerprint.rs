//! Fingerprints of the applied state at fixed intervals, which nodes compare.
//!
//! The first fingerprint covers the whole state. Later ones are computed incrementally from the changes. All nodes do
//! that at the same moment, so a low-priority thread does it: in `apply`, it would stall every write of the cluster.

use std::collections::VecDeque;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::{io, thread};

use plenary_directory::state::{Digest, State};
use tokio::sync::watch;

/// The number of log entries between two fingerprints. Every node computes them at the same log indices.
const INTERVAL: u64 = 1000;

/// The number of retained fingerprints, so that a slightly lagging node still finds the one it needs.
const MAX_KEPT: usize = 16;

/// The number of states that can wait for the thread. If it lags further behind, it skips fingerprints. The next one
/// still covers all changes.
const QUEUE_SIZE: usize = 2;

/// The `nice` value of the thread. On Linux it affects only this thread.
const NICENESS: i32 = 10;

/// The latest fingerprints with their log indices, oldest first.
pub(crate) type Fingerprints = VecDeque<(u64, Digest)>;

/// Computes the fingerprints.
#[derive(Debug, Default)]
pub(super) struct Fingerprinter {
    latest: watch::Sender<Fingerprints>,
    /// The previous fingerprint and its state, from which the next one is computed.
    base: (State, Digest),
    /// Without a thread, as in simulations, the caller computes the fingerprints. `None` in the queue is a reset.
    thread: Option<SyncSender<Option<State>>>,
}

impl Fingerprinter {
    /// Computes on a thread from now on. It ends after this value is dropped.
    pub(super) fn start_thread(&mut self) -> io::Result<()> {
        let (queue, states) = sync_channel(QUEUE_SIZE);
        let mut own = Self { latest: self.latest.clone(), ..Self::default() };
        thread::Builder::new().name("fingerprints".to_owned()).spawn(move || {
            if let Err(error) = rustix::process::nice(NICENESS) {
                tracing::debug!(%error, "fingerprints are computed with normal priority");
            }
            states.into_iter().for_each(|state| own.submit(state));
        })?;
        self.thread = Some(queue);
        Ok(())
    }

    pub(super) fn subscribe(&self) -> watch::Receiver<Fingerprints> {
        self.latest.subscribe()
    }

    /// Releases the previous state, because the state was replaced. The fingerprints don't depend on this call.
    pub(super) fn reset(&mut self) {
        self.submit(None);
    }

    /// Computes a fingerprint if `state` is at a log index where one is due.
    pub(super) fn update(&mut self, state: &State) {
        if state.revision().is_multiple_of(INTERVAL) && state.revision() > 0 {
            self.submit(Some(state.clone()));
        }
    }

    fn submit(&mut self, state: Option<State>) {
        match (&self.thread, state) {
            (Some(thread), state) => drop(thread.try_send(state)),
            (None, Some(state)) => self.compute(state),
            (None, None) => self.base = Default::default(),
        }
    }

    fn compute(&mut self, state: State) {
        let digest = match state.digest_after(&self.base.0, self.base.1) {
            Ok(digest) => digest,
            Err(error) => {
                tracing::warn!(%error, "can't compute the state's fingerprint; will retry at the next index");
                return;
            }
        };
        self.latest.send_modify(|latest| {
            latest.push_back((state.revision(), digest));
            if latest.len() > MAX_KEPT {
                latest.pop_front();
            }
        });
        self.base = (state, digest);
    }
}

#[cfg(test)]
mod tests {
    use plenary_directory::model::{NodeId, Timestamp};
    use plenary_directory::state::{Command, Proposal, ProposalId};

    use super::*;

    #[tokio::test]
    async fn fingerprints_do_not_depend_on_when_a_node_started_or_on_the_thread() {
        let (mut fingerprinter, mut late) = (Fingerprinter::default(), Fingerprinter::default());
        late.start_thread().expect("starts");
        let mut state = State::default();
        for index in 1..=3500 {
            let id = ProposalId { proposer: NodeId::new(1), epoch: 0, sequence: index };
            let command = Command::AdmitNode {
                token: u128::from(index),
                expires: Timestamp::from_millis(i64::MAX),
                control: ([127, 0, 0, 1], 1).into(),
            };
            state.apply(index, &Proposal { id, time: Timestamp::from_millis(0), command, author: None });
            fingerprinter.update(&state);
            // This fingerprinter starts late, so its first fingerprint is computed from the whole state.
            if index > 1500 {
                late.update(&state);
            }
        }
        drop(late.subscribe().wait_for(|latest| latest.len() == 2).await);
        let (all, some) = (fingerprinter.subscribe().borrow().clone(), late.subscribe().borrow().clone());
        assert_eq!(all.iter().map(|(index, _)| *index).collect::<Vec<_>>(), [1000, 2000, 3000]);
        assert_eq!(all.range(1..).collect::<Vec<_>>(), some.iter().collect::<Vec<_>>());
        assert_ne!(all[0].1, all[1].1);
    }
}
