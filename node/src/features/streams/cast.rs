//! Follows who is in a stream, up to its end.
//!
//! A stream runs behind the call, so a stop finds the last words still on their way. The stop also deletes the consents.
//!
//! **Invariant:** after a stop, a stream gets only what was captured before its encoder last saw the person consenting.

use plenary_directory::model::Departure;
use plenary_directory::state::State;

use super::Task;
use super::scene::{self, Person};

/// Times are milliseconds on the stream's timeline.
#[derive(Default)]
pub(super) struct Cast {
    people: Vec<Person>,
    /// When the stream was last seen running.
    seen_ms: u64,
    has_stopped: bool,
}

impl Cast {
    /// The people for the frames up to `until_ms`. `state` was read at `now_ms` or later.
    pub(super) fn update(&mut self, state: &State, task: Task, now_ms: u64, until_ms: u64) -> &[Person] {
        self.has_stopped = task.find(state).is_none();
        if self.has_stopped {
            // Removing or erasing a person can be the cause of the stop.
            let remains = |person: &Person| {
                let record = state.participant(task.meeting, person.id);
                record.is_some_and(|one| one.departure != Some(Departure::Removed) && !one.is_erased)
            };
            self.people.retain(|person| until_ms <= self.seen_ms && remains(person));
        } else {
            (self.people, self.seen_ms) = (scene::people(state, task.meeting), now_ms);
        }
        &self.people
    }

    /// Whether the stream has stopped, and nothing is left to show.
    pub(super) fn is_over(&self) -> bool {
        self.has_stopped && self.people.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use plenary_directory::state::Command;

    use super::super::tests::cluster::{Cluster, MEETING};
    use super::*;

    #[tokio::test]
    async fn the_end_has_nothing_from_after_the_stop_and_nobody_who_was_removed() {
        for may_return in [false, true] {
            let ((cluster, _folders), mut cast) = (Cluster::of_three(5).await, Cast::default());
            let (ada, bob) = (cluster.join_and_agree(1, "Ada").await, cluster.join_and_agree(2, "Bob").await);
            let task = Task::of(&cluster.stream());
            let mut shown = |until_ms: u64| {
                let people = cast.update(&cluster.state(), task, until_ms + 400, until_ms);
                (Vec::from_iter(people.iter().map(|one| one.id)), cast.is_over())
            };
            assert_eq!(shown(100), (vec![ada, bob], false));
            let (meeting, participants, invited, reason) = (MEETING, vec![bob], Vec::new(), String::new());
            cluster.run(Command::RemoveParticipants { meeting, participants, invited, reason, may_return }).await;
            cluster.run(Command::EndMeeting { meeting }).await;
            assert_eq!(shown(500), (vec![ada], false));
            assert_eq!(shown(600), (Vec::new(), true));
        }
    }
}
