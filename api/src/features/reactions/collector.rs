//! Batches the reactions that reach this node, so that a thousand people clapping cost the cluster two log entries per
//! second instead of a thousand.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use parking_lot::Mutex;
use plenary_directory::directory::Directory;
use plenary_directory::model::{MeetingId, ParticipantId, Permission, RoomId};
use plenary_directory::state::{Command, REACTING_MAX, REACTIONS_MAX, Reaction, Rejection, State};
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

/// The interval between batches. The first reaction after a pause is sent immediately.
const SEND_INTERVAL: Duration = Duration::from_millis(500);

/// Batches up to this size include the senders' ids. Larger batches contain only counts.
const MAX_NAMED: usize = 10;

/// The number of different reactions that a participant can send in one interval. Further ones are ignored.
const MAX_PER_PARTICIPANT: usize = 3;

/// The cluster version that [`Command::React`] needs.
const SINCE_CLUSTER_VERSION: u8 = 2;

/// Each participant's distinct reactions in one room, and whether they are anonymous. The ids of viewers and of a
/// webinar's audience are never shown to others.
type Collected = BTreeMap<ParticipantId, (bool, BTreeSet<String>)>;

/// The reactions that have not been sent yet.
#[derive(Debug, Default)]
pub(crate) struct Reactions {
    /// The collected reactions, keyed by meeting and breakout room.
    collected: Mutex<BTreeMap<(MeetingId, Option<RoomId>), Collected>>,
    added: Notify,
}

impl Reactions {
    /// Adds a reaction to the next batch.
    ///
    /// # Errors
    /// [`Rejection::NotSupportedYet`] while the cluster is being upgraded, [`Rejection::PermissionDenied`] if attendees
    /// can't react.
    pub(crate) fn add_to(
        &self,
        state: &State,
        meeting: MeetingId,
        participant: ParticipantId,
        is_viewer: bool,
        emoji: String,
    ) -> Result<(), Rejection> {
        if state.cluster_version() < SINCE_CLUSTER_VERSION {
            return Err(Rejection::NotSupportedYet);
        }
        state.check_permission(meeting, (!is_viewer).then_some(participant), Permission::React)?;
        let record = state.participant(meeting, participant);
        let is_anonymous = is_viewer || record.is_some_and(|one| state.is_off_stage(one));
        self.add(meeting, record.and_then(|one| one.room), participant, is_anonymous, emoji);
        Ok(())
    }

    fn add(
        &self,
        meeting: MeetingId,
        room: Option<RoomId>,
        participant: ParticipantId,
        is_anonymous: bool,
        emoji: String,
    ) {
        let mut collected = self.collected.lock();
        let (_, emojis) = collected
            .entry((meeting, room))
            .or_default()
            .entry(participant)
            .or_insert_with(|| (is_anonymous, BTreeSet::new()));
        if emojis.len() < MAX_PER_PARTICIPANT {
            emojis.insert(emoji);
        }
        drop(collected);
        self.added.notify_one();
    }

    /// Sends batches until cancelled.
    pub(crate) async fn run(&self, directory: &dyn Directory, cancelled: CancellationToken) {
        loop {
            tokio::select! {
                () = cancelled.cancelled() => return,
                () = self.added.notified() => {}
            }
            let collected = std::mem::take(&mut *self.collected.lock());
            for ((meeting, room), reactions) in collected {
                let people = contributors(&directory.read_local(), meeting, &reactions);
                let command = Command::React { meeting, room, reactions: summarize(&reactions), people };
                if let Err(error) = directory.propose(Some(meeting), command).await {
                    tracing::debug!(%meeting, %error, "reactions were not sent");
                }
            }
            tokio::select! {
                () = cancelled.cancelled() => return,
                () = tokio::time::sleep(SEND_INTERVAL) => {}
            }
        }
    }
}

/// The participants whose reactions are still counted.
fn contributors(state: &State, meeting: MeetingId, collected: &Collected) -> Vec<ParticipantId> {
    let is_counted = |id: &&ParticipantId| {
        state.participant(meeting, **id).is_some_and(|one| state.activity_with_reaction(one).is_some())
    };
    collected.keys().filter(is_counted).take(REACTING_MAX).copied().collect()
}

/// Summarises a batch: small batches list their senders, and large ones contain only counts.
fn summarize(collected: &Collected) -> Vec<Reaction> {
    let all = collected.iter().flat_map(|(participant, (is_anonymous, emojis))| {
        emojis.iter().map(move |emoji| (emoji.clone(), (!is_anonymous).then_some(*participant)))
    });
    if collected.values().map(|(_, emojis)| emojis.len()).sum::<usize>() <= MAX_NAMED {
        return all.map(|(emoji, participant)| Reaction { emoji, count: 1, participant }).collect();
    }
    let mut counts: BTreeMap<String, u32> = BTreeMap::new();
    all.for_each(|(emoji, _)| *counts.entry(emoji).or_default() += 1);
    let mut counts: Vec<Reaction> =
        counts.into_iter().map(|(emoji, count)| Reaction { emoji, count, participant: None }).collect();
    counts.sort_by_key(|reaction| std::cmp::Reverse(reaction.count));
    counts.truncate(REACTIONS_MAX);
    counts
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    #[test]
    fn few_reactions_are_named_and_many_are_counted() {
        let reactions = Reactions::default();
        let meeting = MeetingId::from_uuid(Uuid::from_u128(1));
        let person = |number| ParticipantId::from_uuid(Uuid::from_u128(number));
        for emoji in ["👏", "👏", "🎉"] {
            reactions.add(meeting, None, person(1), false, emoji.to_owned());
        }
        reactions.add(meeting, None, person(2), true, "👏".to_owned());
        let sent = |reactions: &Reactions| summarize(&reactions.collected.lock()[&(meeting, None)]);
        let named = |emoji: &str, participant| Reaction { emoji: emoji.to_owned(), count: 1, participant };
        let few = [named("🎉", Some(person(1))), named("👏", Some(person(1))), named("👏", None)];
        assert_eq!(sent(&reactions), few);

        (3..=1000).for_each(|number| reactions.add(meeting, None, person(number), false, "👏".to_owned()));
        let many = [("👏", 1000), ("🎉", 1)];
        let many = many.map(|(emoji, count)| Reaction { emoji: emoji.to_owned(), count, participant: None });
        assert_eq!(sent(&reactions), many);
    }
}
