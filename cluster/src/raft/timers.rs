//! Proposes the commands that are due because time has passed. One that panics stays due, so its kind pauses for a while.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::future::join_all;
use plenary_directory::directory::{Directory, ProposeError};
use plenary_directory::state::{Command, DueCommands, Rejection, State};

use super::node::RaftNode;
use crate::runtime::{Instant, now};
use crate::store::unless_panicking;

/// How long timers pause after a panic. This also delays those of the same kind that work.
pub(super) const PAUSE: Duration = Duration::from_secs(5);

/// What the leader remembers between two ticks.
#[derive(Debug, Default)]
pub(super) struct Timers {
    due: DueCommands,
    /// Until when each kind of command pauses. `None` stands for all, after the search for due commands has panicked.
    paused: BTreeMap<Option<String>, Instant>,
}

impl RaftNode {
    /// `led_for` is how long this node has been the leader.
    pub(super) async fn propose_due(&self, timers: &mut Timers, state: &State, led_for: Duration) {
        let Timers { due, paused } = timers;
        paused.retain(|_, until| now() < *until);
        if paused.contains_key(&None) {
            return;
        }
        let Some(groups) = unless_panicking(|| due.groups(state, self.time(), led_for)) else {
            metrics::counter!("plenary_directory_panics_total").increment(1);
            tracing::warn!("timers don't run because of a bug; please report the panic above");
            paused.insert(None, now() + PAUSE);
            return;
        };
        for mut group in groups {
            group.retain(|command| !paused.keys().flatten().any(|kind| command.has_kind(kind)));
            while !group.is_empty() {
                let results = join_all(group.iter().map(|command| self.propose(None, command.clone()))).await;
                for (command, result) in std::mem::take(&mut group).into_iter().zip(results) {
                    let Err(error) = result else { continue };
                    tracing::debug!(%error, "a due command failed");
                    if error == ProposeError::Rejected(Rejection::Panicked) {
                        paused.insert(Some(command.kind()), now() + PAUSE);
                        // The other commands of a batch must not wait for the one with the bug.
                        if let Command::Batch(commands) = command {
                            group.extend(commands.iter().map(|(command, _)| command.clone()));
                        }
                    }
                }
            }
        }
    }
}
