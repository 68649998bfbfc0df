//! The index of a tenant's meetings.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::words::{Numbers, Part, Words};
use crate::model::{Meeting, MeetingId, Timestamp};
use crate::state::State;

/// The search criteria.
#[derive(Debug, Default)]
pub struct MeetingFilter<'f> {
    /// A normalised substring of the name or the description.
    pub text: Option<&'f str>,
    /// The earliest start.
    pub from: Option<Timestamp>,
    /// The exclusive upper bound of the start time.
    pub to: Option<Timestamp>,
}

/// The index of meetings, oldest first. Changing or deleting a meeting leaves its stale entries in the index.
#[derive(Debug, Default)]
pub(super) struct Meetings {
    /// The meeting ids in ascending order. A meeting's position is its record number.
    ids: Arc<Vec<MeetingId>>,
    words: Words,
    starts: BTreeSet<(Timestamp, u32)>,
}

/// The searchable fields of a meeting.
#[derive(PartialEq)]
pub(super) struct Texts<'m>([&'m str; 2], Timestamp);

impl<'m> Texts<'m> {
    pub(super) fn of(meeting: &'m Meeting) -> Self {
        Self([&meeting.name, &meeting.description], meeting.effective_start())
    }
}

impl Meetings {
    /// Adds new meetings. Returns how many entries have become outdated.
    pub(super) fn add(&mut self, state: &State, created: Vec<MeetingId>, folded: fn(&str) -> String) -> usize {
        let first = created.iter().copied().min();
        let ids = Arc::make_mut(&mut self.ids);
        // Ids are time-based and node clocks differ slightly, so the index may already contain a few larger ids.
        let later = ids.split_off(first.map_or(ids.len(), |first| ids.partition_point(|id| *id < first)));
        let mut added = created;
        added.extend(later.iter().filter(|id| state.has_meeting(**id)));
        added.sort_unstable();
        ids.extend(&added);
        for meeting in added.into_iter().filter_map(|id| state.listed_meeting(id)) {
            self.change(&meeting, folded);
        }
        later.len()
    }

    /// Indexes the new version of a meeting that is already in the index.
    pub(super) fn change(&mut self, meeting: &Meeting, folded: fn(&str) -> String) {
        let Some(number) = number_of(&self.ids, meeting.id) else { return };
        let Texts(texts, start) = Texts::of(meeting);
        for text in texts {
            folded(text).split_whitespace().for_each(|word| self.words.add(number, word));
        }
        self.starts.insert((start, number));
    }

    pub(super) fn find(&self, filter: &MeetingFilter<'_>) -> FoundMeetings {
        let mut found: Option<Numbers> = None;
        let mut add = |numbers: Numbers| match &mut found {
            Some(found) => found.keep_common(&numbers),
            None => found = Some(numbers),
        };
        // Each word of the search phrase must match a word of the text. Only the phrase's first and last word can
        // match partially.
        let mut parts = filter.text.into_iter().flat_map(str::split_whitespace).peekable();
        let mut is_start = false;
        while let Some(text) = parts.next() {
            add(self.words.find(Part { text, is_start, is_end: parts.peek().is_some() }));
            is_start = true;
        }
        if filter.from.is_some() || filter.to.is_some() {
            let first = (filter.from.unwrap_or(Timestamp::from_millis(i64::MIN)), 0);
            let end = (filter.to.unwrap_or(Timestamp::from_millis(i64::MAX)), 0);
            let mut numbers = Numbers::default();
            if first < end {
                self.starts.range(first..end).for_each(|(_, number)| numbers.insert(*number));
            }
            add(numbers);
        }
        let found = found.unwrap_or_else(|| {
            let mut all = Numbers::default();
            (0..self.ids.len()).filter_map(|number| u32::try_from(number).ok()).for_each(|number| all.insert(number));
            all
        });
        FoundMeetings { ids: Arc::clone(&self.ids), found }
    }
}

fn number_of(ids: &[MeetingId], id: MeetingId) -> Option<u32> {
    ids.binary_search(&id).ok().and_then(|number| u32::try_from(number).ok())
}

/// The meetings that may match.
#[derive(Debug, Default)]
pub struct FoundMeetings {
    ids: Arc<Vec<MeetingId>>,
    found: Numbers,
}

impl FoundMeetings {
    #[must_use]
    pub fn len(&self) -> usize {
        self.found.len()
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    #[must_use]
    pub fn contains(&self, id: MeetingId) -> bool {
        number_of(&self.ids, id).is_some_and(|number| self.found.contains(number))
    }

    /// The meetings older than `before`, newest first.
    pub fn newest(&self, before: Option<MeetingId>) -> impl Iterator<Item = MeetingId> {
        let end = before.map_or(self.ids.len(), |before| self.ids.partition_point(|id| *id < before));
        let last = move |end: u32| self.found.last_before(end);
        let numbers = std::iter::successors(u32::try_from(end).ok().and_then(last), move |number| last(*number));
        numbers.filter_map(|number| self.ids.get(number as usize).copied())
    }
}
