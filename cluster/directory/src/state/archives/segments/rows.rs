//! Which rows move into a segment, and how they are added to a state again.

use std::sync::Arc;

use super::ContentKind;
use super::needs::Need;
use crate::model::{Meeting, MeetingId, Poll, PollStatus, Question, Timestamp};
use crate::state::archives::content::Content;
use crate::state::index::is_live;
use crate::state::tables::{Merge, Set, Table};
use crate::state::{State, append_period};

impl Content {
    /// Combines this segment with another one of the same series.
    pub fn append(&mut self, other: &Self) {
        self.0.add_rows(&other.0);
    }
}

fn is_past_poll(series: &Meeting, poll: &Poll) -> bool {
    poll.status == PollStatus::Closed && poll.occurrence < series.occurrence
}

const fn is_past_question(series: &Meeting, question: &Question) -> bool {
    question.occurrence < series.occurrence
}

impl State {
    /// The log index up to which rows belong to past occurrences, and the end of the latest of them.
    fn end_of_past(&self, series: &Meeting) -> Option<(u64, Timestamp)> {
        if is_live(series) {
            let ((_, end), latest) = self.occurrences.prefixed(&series.id, None).next_back()?;
            return Some((*end, latest.held.ended_at));
        }
        Some((u64::MAX, series.ended_at?))
    }

    /// The kinds of which a series has resident content that can move into a segment at `now`.
    #[must_use]
    pub fn kinds_to_seal(&self, series: &Meeting, now: Timestamp) -> Vec<ContentKind> {
        let Some((end, _)) = self.uses_segments(series).then(|| self.end_of_past(series)).flatten() else {
            return Vec::new();
        };
        let id = series.id;
        let mut kinds = self.kinds_for(id, Need::Everything);
        kinds.retain(|kind| match kind {
            ContentKind::Chat => self.messages_before(id, end).next().is_some(),
            ContentKind::Captions => {
                self.captions(id).next().is_some_and(|(entry, _)| entry < end) && !self.has_expired_recording(id, now)
            }
            ContentKind::Polls => {
                self.polls(id).any(|poll| is_past_poll(series, poll))
                    && self.polls_to_unlink.prefixed(&id, None).next().is_none()
            }
            ContentKind::Questions => self.questions(id).any(|question| is_past_question(series, question)),
            ContentKind::Attendance => self.attendees.prefixed(&id, None).next().is_some(),
            // A live occurrence continues the rows of these two kinds.
            ContentKind::Quality => !is_live(series) && self.quality.prefixed(&id, None).next().is_some(),
            // The drawings on a deck stay resident like its pages, so that an erasure can delete all of it at once.
            ContentKind::Drawing(whiteboard) => {
                !is_live(series)
                    && self.whiteboard(id, *whiteboard).is_some_and(|one| !one.is_shown && one.slides.is_none())
                    && self.elements(*whiteboard).next().is_some()
            }
        });
        kinds
    }

    /// The bytes of the next segment of a kind. The same rows always give the same bytes.
    #[must_use]
    pub fn segment_bytes(&self, series: MeetingId, kind: ContentKind) -> Option<Vec<u8>> {
        self.past_rows(self.meeting(series)?, kind)?.0.encoded_rows()
    }

    /// A state with only the resident rows of past occurrences, and the end of the latest occurrence.
    pub(super) fn past_rows(&self, series: &Meeting, kind: ContentKind) -> Option<(Self, Timestamp)> {
        let (id, (end, ended_at), mut rows) = (series.id, self.end_of_past(series)?, Self::default());
        match kind {
            ContentKind::Chat => {
                for (key, message) in self.chat.range((id, 0)..(id, end)) {
                    rows.chat.insert(*key, Arc::clone(message));
                    if let Some(reactions) = self.chat_reactions.get(key) {
                        rows.chat_reactions.insert(*key, Arc::clone(reactions));
                        rows.chat_reactors.copy_prefixed(&self.chat_reactors, key);
                    }
                }
            }
            ContentKind::Captions => {
                let past = self.captions.range((id, 0)..(id, end));
                rows.captions = past.map(|(key, captions)| (*key, Arc::clone(captions))).collect();
            }
            ContentKind::Polls => {
                for poll in self.polls(id).filter(|poll| is_past_poll(series, poll)) {
                    rows.polls.copy_prefixed(&self.polls, &(id, poll.id));
                    rows.votes.copy_prefixed(&self.votes, &poll.id);
                }
            }
            ContentKind::Questions => {
                for question in self.questions(id).filter(|question| is_past_question(series, question)) {
                    rows.questions.copy_prefixed(&self.questions, &(id, question.id));
                    rows.question_votes.copy_prefixed(&self.question_votes, &question.id);
                }
            }
            ContentKind::Attendance => rows.attendees.copy_prefixed(&self.attendees, &id),
            ContentKind::Quality => rows.quality.copy_prefixed(&self.quality, &id),
            ContentKind::Drawing(whiteboard) => {
                rows.whiteboard_elements.copy_prefixed(&self.whiteboard_elements, &whiteboard);
            }
        }
        Some((rows, ended_at))
    }

    /// The number of entries in the rows of a segment, as the limit of its kind counts them.
    pub(super) fn entry_count(&self) -> usize {
        let lists = self.captions.values().map(|row| row.len()).chain(self.attendees.values().map(|row| row.len()));
        let drawn = self.whiteboard_elements.values().map(|element| element.content.len());
        self.chat.len() + self.polls.len() + self.questions.len() + lists.chain(drawn).sum::<usize>()
    }

    pub(super) fn remove_past_rows(&mut self, series: MeetingId, rows: &Self) {
        let mut content = self.content_of(series);
        self.remove_content(&content);
        content.0.merge_distinct_rows(rows, Merge::Remove);
        content.0.quality.merge(&rows.quality, Merge::Remove);
        self.add_content(Content(content.0.with_rebuilt_index()));
    }

    /// Adds the rows of segments, except those whose participant or occurrence has been deleted since. The eviction
    /// index is not updated.
    pub(super) fn add_past_rows(&mut self, series: MeetingId, rows: &Self) {
        self.add_rows(rows);
        for key in rows.quality.keys() {
            if self.participant(series, key.1).is_none_or(|one| one.is_erased) {
                self.quality.remove(key);
            }
        }
        for key in rows.attendees.keys().filter(|(occurrence, _)| !self.occurrences.contains_key(occurrence)) {
            self.attendees.remove(key);
        }
    }

    /// A view for reading a series with the content of some of its segments. It can lack the chat of other meetings.
    #[must_use]
    pub fn with_segments(self: &Arc<Self>, series: MeetingId, Content(rows): &Content) -> Arc<Self> {
        let (mut view, mut rows) = (Self::clone(self), rows.clone());
        if !rows.chat.is_empty() {
            // Everyone who joins reads the chat. Adding the resident messages to the archived ones, and not the other
            // way round, takes no longer for an older series.
            (view.chat, rows.chat) = (rows.chat, Table::default());
            (view.index.message_ids, rows.index.message_ids) = (rows.index.message_ids, Set::default());
            view.chat.copy_prefixed(&self.chat, &series);
            self.index.message_ids.prefixed(&series).for_each(|key| view.index.message_ids.insert(*key));
        }
        view.add_past_rows(series, &rows);
        view.index.whole = Some(Arc::clone(self));
        Arc::new(view)
    }

    /// Merges the tables in which no two segments share a key.
    fn merge_distinct_rows(&mut self, rows: &Self, merge: Merge) {
        self.chat.merge(&rows.chat, merge);
        self.chat_reactions.merge(&rows.chat_reactions, merge);
        self.chat_reactors.merge(&rows.chat_reactors, merge);
        self.captions.merge(&rows.captions, merge);
        self.polls.merge(&rows.polls, merge);
        self.votes.merge(&rows.votes, merge);
        self.questions.merge(&rows.questions, merge);
        self.question_votes.merge(&rows.question_votes, merge);
        self.attendees.merge(&rows.attendees, merge);
        self.whiteboard_elements.merge(&rows.whiteboard_elements, merge);
    }

    fn add_rows(&mut self, rows: &Self) {
        self.merge_distinct_rows(rows, Merge::Add);
        for (key, added) in rows.quality.iter() {
            let mut lists = [&**added, self.quality_of(key.0, key.1)];
            lists.sort_by_key(|periods| (periods.is_empty(), periods.first().map(|one| one.from)));
            let mut periods = lists[0].to_vec();
            lists[1].iter().for_each(|period| append_period(&mut periods, period.clone()));
            self.quality.insert(*key, periods.into());
        }
        let (index, added) = (&mut self.index, &rows.index);
        index.message_ids.merge(&added.message_ids, Merge::Add);
        index.chat_changes.merge(&added.chat_changes, Merge::Add);
        index.tallies.merge(&added.tallies, Merge::Add);
        index.question_votes.merge(&added.question_votes, Merge::Add);
        index.whiteboard_sizes.merge(&added.whiteboard_sizes, Merge::Add);
        index.drawn.merge(&added.drawn, Merge::Add);
        added.messages.iter().for_each(|(key, size)| index.messages.change(*key, |sum| sum.add_all(*size)));
        added.private_messages.iter().for_each(|(key, count)| index.private_messages.change(*key, |sum| *sum += count));
        added.room_messages.iter().for_each(|(key, count)| index.room_messages.change(*key, |sum| *sum += count));
        added.captions.iter().for_each(|(key, count)| index.captions.change(*key, |sum| *sum += count));
    }
}
