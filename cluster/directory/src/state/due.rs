//! The commands that the leader has to propose because time has passed.

use std::time::Duration;

use super::features::HOOKS;
use super::features::participants::timeouts::abandoned_sessions;
use super::{Command, DesertedMeetings, OUTCOMES_CAP, State};
use crate::model::Timestamp;

/// The maximum number of commands in a group.
pub(crate) const DUE_MAX: usize = 256;

// Other proposals of the leader must still be retryable.
const _: () = assert!(4 * DUE_MAX <= OUTCOMES_CAP as usize);

/// What the leader remembers between two checks. A new leader begins with the default.
#[derive(Debug, Default)]
pub struct DueCommands {
    deserted: DesertedMeetings,
}

impl DueCommands {
    /// The commands that are due at `now`, in groups whose commands can be proposed concurrently. `led_for` is how long
    /// this node has been the leader.
    pub fn groups(&mut self, state: &State, now: Timestamp, led_for: Duration) -> Vec<Vec<Command>> {
        let mut groups = vec![abandoned_sessions(state, now, led_for)];
        groups.extend(HOOKS.iter().map(|hooks| (hooks.due)(state, now)));
        groups.push(self.deserted.due(state, now));
        groups.retain_mut(|group| {
            group.truncate(DUE_MAX);
            !group.is_empty()
        });
        groups
    }
}
