//! When content expires: each entry gets the end of its occurrence, and is deleted once that time is old enough.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::Recorded;
use crate::model::{Meeting, MeetingId, ParticipantId, Recording, Timestamp};
use crate::state::State;

/// The end given to content that does not expire; later than any real time.
pub(crate) const NEVER: Timestamp = Timestamp::from_millis(i64::MAX);

const DAY_MS: i64 = 24 * 3_600_000;

/// When the content of a series ends, if the operator lets occurrences expire.
#[derive(Clone, Copy)]
pub(crate) enum Expiry {
    /// The function adds each entry to the inventory, with the end of its occurrence.
    WithOccurrence(fn(&State, &Ends, &mut Inventory)),
    /// A participant has at most one row, which stays as long as their record.
    WithParticipant,
}

type Removal = Box<dyn FnOnce(&mut State, &Ends)>;

/// The content of a series by the ends of its occurrences.
pub(crate) struct Inventory {
    before: Timestamp,
    /// The earliest end of any entry.
    pub(crate) oldest: Timestamp,
    /// What deletes the entries that have expired.
    pub(crate) removals: Vec<Removal>,
    late_removals: Vec<Removal>,
    /// For each participant, the latest end of anything that refers to them.
    pub(crate) needed: BTreeMap<ParticipantId, Timestamp>,
}

impl Inventory {
    pub(crate) fn of(state: &State, ends: &Ends) -> Self {
        let mut all = Self {
            before: ends.before,
            oldest: NEVER,
            removals: Vec::new(),
            late_removals: Vec::new(),
            needed: BTreeMap::new(),
        };
        for kind in super::declarations().rev() {
            if let Expiry::WithOccurrence(list) = kind.expiry {
                list(state, ends, &mut all);
            }
        }
        all.removals.append(&mut all.late_removals);
        all
    }

    /// Adds an entry with its end, the people to whom it refers, and what deletes it.
    pub(crate) fn add(
        &mut self,
        end: Timestamp,
        people: impl IntoIterator<Item = ParticipantId>,
        remove: impl FnOnce(&mut State, &Ends) + 'static,
    ) {
        self.oldest = self.oldest.min(end);
        if end < self.before {
            self.removals.push(Box::new(remove));
        }
        self.need(end, people);
    }

    /// Like [`Self::add`], but the entry is deleted after those of other kinds.
    pub(crate) fn add_late(
        &mut self,
        end: Timestamp,
        people: impl IntoIterator<Item = ParticipantId>,
        remove: impl FnOnce(&mut State, &Ends) + 'static,
    ) {
        let earlier = self.removals.len();
        self.add(end, people, remove);
        self.late_removals.extend(self.removals.drain(earlier..));
    }

    /// Keeps the records of these people until `end`.
    pub(crate) fn need(&mut self, end: Timestamp, people: impl IntoIterator<Item = ParticipantId>) {
        for id in people {
            self.needed.entry(id).and_modify(|latest| *latest = end.max(*latest)).or_insert(end);
        }
    }
}

/// An occurrence that has ended.
struct Occurrence {
    /// The log index of its end.
    revision: u64,
    started_at: Timestamp,
    ended_at: Timestamp,
}

/// The occurrences and recordings of a series.
pub(crate) struct Ends {
    pub(crate) meeting: MeetingId,
    /// What ends before this time has expired.
    pub(crate) before: Timestamp,
    /// The known occurrences, oldest first.
    occurrences: Vec<Occurrence>,
    /// Each recording with the end of its occurrence.
    recordings: Vec<(Arc<Recording>, Timestamp)>,
}

impl Ends {
    pub(crate) fn of(state: &State, series: &Meeting, before: Timestamp) -> Self {
        let stored = state.occurrences.prefixed(&series.id, None);
        let stored = stored.map(|((_, revision), one)| (*revision, (one.held.started_at, one.held.ended_at)));
        // The meeting and its room tell about the latest occurrence, even if it ended before cluster version 3.
        let latest = state.room(series.room).map(|room| room.home_epoch).zip(series.started_at.zip(series.ended_at));
        let occurrence = |(revision, (started_at, ended_at))| Occurrence { revision, started_at, ended_at };
        let mut occurrences: Vec<Occurrence> = stored.chain(latest).map(occurrence).collect();
        // The order of the log differs from the order of time after a wrong clock was corrected.
        occurrences.sort_by_key(|one| one.started_at);
        let mut ends = Self { meeting: series.id, before, occurrences, recordings: Vec::new() };
        for (_, recording) in state.recordings.prefixed(&series.id, None) {
            // A recording with a deletion time of its own is deleted at that time.
            let ended_at = recording.ended_at.filter(|_| !recording.is_held && recording.delete_at.is_none());
            let end = ended_at.map_or(NEVER, |at| ends.at(at));
            ends.recordings.push((Arc::clone(recording), end));
        }
        ends
    }

    /// The end of the occurrence that was live at `time`. If none is known, this is the end of the following day in
    /// UTC, by which any such occurrence was over.
    pub(crate) fn at(&self, time: Timestamp) -> Timestamp {
        let started = &self.occurrences[..self.occurrences.partition_point(|one| one.started_at <= time)];
        let day_after = || time.millis().div_euclid(DAY_MS).saturating_add(2).saturating_mul(DAY_MS);
        let known = started.last().map(|one| one.ended_at).filter(|ended_at| time <= *ended_at);
        known.unwrap_or_else(|| Timestamp::from_millis(day_after()))
    }

    pub(crate) fn recordings(&self) -> impl Iterator<Item = (&Recording, Timestamp)> {
        self.recordings.iter().map(|(recording, end)| (&**recording, *end))
    }

    /// The end for content from the given time. Content without a time, such as a draft, does not expire.
    pub(crate) fn unless_held(&self, state: &State, item: &impl Recorded, time: Option<Timestamp>) -> Timestamp {
        time.filter(|_| !state.is_held(self.meeting, item)).map_or(NEVER, |time| self.at(time))
    }

    /// The end of the first occurrence that ended at or after both a log index and a time.
    pub(crate) fn first_since(&self, revision: u64, time: Timestamp) -> Timestamp {
        let found = self.occurrences.iter().find(|one| one.revision >= revision && one.ended_at >= time);
        found.map_or(NEVER, |one| one.ended_at)
    }

    /// The later of `own` and the ends of the recordings that need an entry.
    pub(crate) fn with_recordings(&self, own: Timestamp, is_concerned: impl Fn(&Recording) -> bool) -> Timestamp {
        self.recordings().filter(|(one, end)| *end > own && is_concerned(one)).map(|(_, end)| end).fold(own, Ord::max)
    }
}
