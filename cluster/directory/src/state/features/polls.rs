//! Polls and their votes.
//!
//! Each vote is a small separate record, and the index stores the totals. The cost of a vote is therefore independent
//! of the number of voters.
//!
//! Votes in an anonymous poll can't be read outside this module, not even by the voter. They are stored only so that
//! each participant votes once and can change their vote. After the meeting, only the totals remain.

pub(crate) mod content;
mod erasure;
pub(crate) mod rejection;
mod unlinking;

#[cfg(test)]
pub(crate) mod tests;

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::format::{enum_layout, struct_layout};
use crate::model::{
    Author, MeetingId, ParticipantId, Poll, PollContent, PollId, PollKind, PollOption, PollStatus, ResultsFor, Tally,
    Timestamp, UserId,
};
use crate::state::invariant::ensure;
use crate::state::records::participants::is_visible;
use crate::state::{
    Applied, Ballot, Command, ContentKind, EventContent, EventKind, FeatureCommand, Growth, Hooks, Need, PollRejection,
    Properties, Rejection, State, WebhookEvent,
};

/// The maximum number of polls for one date. Before cluster version 6, it counts all occurrences.
pub const POLLS_MAX: usize = 500;

/// The maximum number of polls in all occurrences of a series.
pub const SERIES_POLLS_MAX: usize = 5_000;

/// The maximum number of options in a poll.
pub const POLL_OPTIONS_MAX: usize = 30;

/// The maximum size of all texts in a poll, in bytes. The record has to fit into one value of the store (32 KiB).
const POLL_TEXT_MAX: usize = 28 * 1024;

/// The minimum number of voters before an anonymous poll shows results. With two voters, each could deduce the other's
/// vote.
const ANONYMOUS_VOTERS_MIN: u32 = 3;

/// How many of a poll's most recent authors are stored. This many fit into the record even with the longest ids.
const AUTHORS_MAX: usize = 10;

/// A command about polls.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PollCommand {
    Create {
        meeting: MeetingId,
        poll: PollId,
        content: Arc<PollContent>,
        /// Whether the poll opens immediately.
        open: bool,
    },
    Update {
        meeting: MeetingId,
        poll: PollId,
        patch: Arc<PollPatch>,
    },
    /// Deletes a poll with its votes. Has no effect if there is none.
    Delete {
        meeting: MeetingId,
        poll: PollId,
    },
    /// Votes, or replaces an earlier vote.
    Vote {
        meeting: MeetingId,
        poll: PollId,
        participant: ParticipantId,
        /// The positions of the chosen options, in order of preference. Empty to withdraw the vote.
        choices: Vec<u8>,
    },
    /// Deletes a batch of individual votes from anonymous polls of ended meetings. Used when there were too many votes
    /// to delete at the end of the meeting.
    UnlinkVotes,
}

/// Changes to a poll. Fields with `None` stay as they are. Once a poll has been opened, only `status` and `results_for`
/// can change.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct PollPatch {
    pub question: Option<String>,
    pub kind: Option<PollKind>,
    pub options: Option<Vec<PollOption>>,
    pub is_anonymous: Option<bool>,
    pub results_for: Option<ResultsFor>,
    pub status: Option<PollStatus>,
    /// `Some(None)` removes the date.
    pub planned_for: Option<Option<Timestamp>>,
}

enum_layout!(PollKind { 0 since 2: Single, 1 since 2: Multiple, 2 since 2: Ranking });
enum_layout!(PollStatus { 0 since 2: Draft, 1 since 2: Open, 2 since 2: Closed });
enum_layout!(ResultsFor { 0 since 2: Everyone, 1 since 2: EveryoneAfterwards, 2 since 2: Hosts });
struct_layout!(PollOption { text, is_correct });
struct_layout!(PollContent { question, kind, options, is_anonymous, results_for } since 6 { planned_for });
struct_layout!(Tally { voters, votes, correct });
struct_layout!(Poll { id, meeting, content, status, occurrence, opened_at, closed_at, unlinked } since 3 { authors, is_erased });
struct_layout!(PollPatch { question, kind, options, is_anonymous, results_for, status } since 6 { planned_for });
enum_layout!(PollCommand {
    0 since 2: Create { meeting, poll, content, open },
    1 since 2: Update { meeting, poll, patch },
    2 since 2: Delete { meeting, poll },
    3 since 2: Vote { meeting, poll, participant, choices },
    4 since 2: UnlinkVotes,
});

impl FeatureCommand for PollCommand {
    fn meeting(&self) -> Option<MeetingId> {
        match self {
            Self::Create { meeting, .. }
            | Self::Update { meeting, .. }
            | Self::Delete { meeting, .. }
            | Self::Vote { meeting, .. } => Some(*meeting),
            Self::UnlinkVotes => None,
        }
    }

    /// Votes are never audited.
    fn properties(&self) -> Properties<'_> {
        match self {
            Self::Create { meeting, poll, .. } => Properties::audited_in("poll.create", *meeting).creates(poll.uuid()),
            Self::Update { meeting, .. } => Properties::audited_in("poll.update", *meeting),
            Self::Delete { meeting, .. } => Properties::audited_in("poll.delete", *meeting).frees_space(),
            Self::Vote { .. } => Properties::default(),
            Self::UnlinkVotes => Properties::default().frees_space(),
        }
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the others add no content")]
    fn growth(&self) -> Option<Growth<'_>> {
        match self {
            Self::Create { meeting, .. } => Some(Growth::Content(*meeting)),
            Self::Update { meeting, patch, .. } if patch.question.is_some() || patch.options.is_some() => {
                Some(Growth::Content(*meeting))
            }
            Self::Vote { meeting, choices, .. } if !choices.is_empty() => Some(Growth::Content(*meeting)),
            _ => None,
        }
    }

    fn need(&self) -> Need {
        match self {
            Self::Update { poll, .. } | Self::Delete { poll, .. } | Self::Vote { poll, .. } => Need::poll(*poll),
            Self::Create { .. } | Self::UnlinkVotes => Need::Nothing,
        }
    }

    fn batchable_since(&self) -> Option<u8> {
        matches!(self, Self::Vote { .. }).then_some(5)
    }

    fn execute(&self, state: &mut State, author: Option<&Author>) -> Result<Applied, Rejection> {
        let by = author.and_then(|author| author.user.as_ref());
        // Version 2 stores no authors.
        let by = by.filter(|_| state.cluster_version() >= 3);
        match self {
            Self::Create { meeting, poll, content, open } => state.create_poll(*meeting, *poll, content, by, *open),
            Self::Update { meeting, poll, patch } => state.update_poll(*meeting, *poll, patch, by),
            Self::Delete { meeting, poll } => {
                state.poll(*meeting, *poll).map_or(Ok(()), |found| state.check_not_held(*meeting, found))?;
                state.delete_poll(*meeting, *poll);
                Ok(Applied::Done)
            }
            Self::Vote { meeting, poll, participant, choices } => state.vote(*meeting, *poll, *participant, choices),
            Self::UnlinkVotes => {
                state.unlink_some_votes();
                Ok(Applied::Done)
            }
        }
    }
}

impl PollPatch {
    /// Returns the content with these changes applied.
    #[must_use]
    pub fn applied_to(&self, content: &PollContent) -> PollContent {
        PollContent {
            question: self.question.as_ref().unwrap_or(&content.question).clone(),
            kind: self.kind.unwrap_or(content.kind),
            options: self.options.as_ref().unwrap_or(&content.options).clone(),
            is_anonymous: self.is_anonymous.unwrap_or(content.is_anonymous),
            results_for: self.results_for.unwrap_or(content.results_for),
            planned_for: self.planned_for.unwrap_or(content.planned_for),
        }
    }
}

pub(crate) const HOOKS: Hooks = Hooks {
    due: |state, _| {
        state.has_votes_to_unlink().then_some(Command::Poll(PollCommand::UnlinkVotes)).into_iter().collect()
    },
    ..Hooks::NONE
};

impl State {
    #[must_use]
    pub fn poll(&self, meeting: MeetingId, id: PollId) -> Option<&Poll> {
        self.polls.get(&(meeting, id)).map(|poll| &**poll)
    }

    /// The polls of a meeting, oldest first.
    pub fn polls(&self, meeting: MeetingId) -> impl DoubleEndedIterator<Item = &Poll> {
        self.polls_after(meeting, None)
    }

    /// The polls of a meeting with an id after `after`, by id.
    pub fn polls_after(&self, meeting: MeetingId, after: Option<PollId>) -> impl DoubleEndedIterator<Item = &Poll> {
        let after = after.map(|id| (meeting, id));
        self.polls.prefixed(&meeting, after.as_ref()).map(|(_, poll)| &**poll)
    }

    /// The results of a poll. An anonymous poll's results are withheld while they could reveal individual votes.
    #[must_use]
    pub fn tally(&self, poll: &Poll) -> Tally {
        let tally = self.index.tallies.get(&poll.id);
        let tally = tally.map_or_else(|| poll.unlinked.clone(), |tally| poll.unlinked.plus(tally));
        let is_revealing = poll.content.is_anonymous && tally.voters < ANONYMOUS_VOTERS_MIN;
        if is_revealing { tally.withheld() } else { tally }
    }

    #[must_use]
    pub fn has_voted(&self, poll: &Poll, participant: ParticipantId) -> bool {
        self.votes.get(&(poll.id, participant)).is_some_and(|choices| !choices.is_empty())
    }

    /// The voters of a poll with their choices. Empty for anonymous polls.
    pub fn votes(&self, poll: &Poll) -> impl Iterator<Item = (ParticipantId, &[u8])> {
        let votes = self.votes.prefixed(&poll.id, None).filter(|(_, choices)| !choices.is_empty());
        let is_anonymous = poll.content.is_anonymous;
        votes.filter(move |_| !is_anonymous).map(|((_, participant), choices)| (*participant, &**choices))
    }

    /// A participant's choices. `None` if they haven't voted, and for anonymous polls.
    #[must_use]
    pub fn vote_of(&self, poll: &Poll, participant: ParticipantId) -> Option<&[u8]> {
        let choices = self.votes.get(&(poll.id, participant)).filter(|choices| !choices.is_empty());
        choices.filter(|_| !poll.content.is_anonymous).map(|choices| &**choices)
    }

    fn create_poll(
        &mut self,
        meeting: MeetingId,
        id: PollId,
        content: &PollContent,
        by: Option<&UserId>,
        open: bool,
    ) -> Result<Applied, Rejection> {
        let occurrence = self.unless_ended(meeting)?.occurrence;
        if self.polls.contains_key(&(meeting, id)) {
            return Err(Rejection::AlreadyExists);
        }
        let all = self.polls(meeting).count() + self.archived_entries(meeting, ContentKind::Polls);
        let is_of_date = |one: &&Poll| {
            one.content.planned_for == content.planned_for
                && (one.status == PollStatus::Draft || one.occurrence == occurrence)
        };
        let counted = if self.cluster_version() >= 6 { self.polls(meeting).filter(is_of_date).count() } else { all };
        if counted >= POLLS_MAX {
            return Err(PollRejection::TooMany.into());
        }
        if all >= SERIES_POLLS_MAX {
            return Err(PollRejection::TooManyInSeries.into());
        }
        check_content(content)?;
        self.put_poll(Poll {
            id,
            meeting,
            content: content.clone(),
            status: if open { PollStatus::Open } else { PollStatus::Draft },
            occurrence,
            opened_at: open.then_some(self.now),
            closed_at: None,
            unlinked: Tally::default(),
            authors: by.into_iter().cloned().collect(),
            is_erased: false,
        });
        Ok(Applied::Done)
    }

    fn update_poll(
        &mut self,
        meeting: MeetingId,
        id: PollId,
        patch: &PollPatch,
        by: Option<&UserId>,
    ) -> Result<Applied, Rejection> {
        let current = self.meeting(meeting).ok_or(Rejection::MeetingNotFound)?.occurrence;
        let old = self.polls.get(&(meeting, id)).cloned().ok_or(PollRejection::NotFound)?;
        let mut poll = Poll { content: patch.applied_to(&old.content), ..Poll::clone(&old) };
        let shared = PollContent { results_for: poll.content.results_for, ..old.content.clone() };
        if old.status != PollStatus::Draft && poll.content != shared {
            return Err(PollRejection::NotDraft.into());
        }
        check_content(&poll.content)?;
        match (old.status, patch.status.unwrap_or(old.status)) {
            (before, after) if before == after => {}
            (_, PollStatus::Draft) => return Err(PollRejection::NotDraft.into()),
            (PollStatus::Draft, PollStatus::Closed) => return Err(PollRejection::NotOpen.into()),
            (PollStatus::Open | PollStatus::Closed, PollStatus::Closed) => {
                (poll.status, poll.closed_at) = (PollStatus::Closed, Some(self.now));
            }
            (before, PollStatus::Open) => {
                self.unless_ended(meeting)?;
                // Don't reopen a poll from an earlier occurrence: without its voter records, people could vote twice.
                if before == PollStatus::Closed && old.occurrence != current {
                    return Err(PollRejection::Over.into());
                }
                (poll.status, poll.occurrence, poll.closed_at) = (PollStatus::Open, current, None);
                poll.opened_at.get_or_insert(self.now);
            }
        }
        let is_rewritten = poll.content.question != old.content.question || poll.content.options != old.content.options;
        if let Some(author) = by.filter(|by| is_rewritten && !poll.authors.contains(by)) {
            poll.authors.push(author.clone());
            poll.authors.drain(..poll.authors.len().saturating_sub(AUTHORS_MAX));
        }
        // Allow closing a poll of a held recording, because ending the meeting would close it anyway.
        if poll.content != old.content || poll.status == PollStatus::Open && old.status != PollStatus::Open {
            self.check_not_frozen(meeting, &poll)?;
        }
        if poll != *old {
            self.put_poll(poll);
        }
        Ok(Applied::Done)
    }

    pub(crate) fn close_polls(&mut self, meeting: MeetingId) {
        let open = self.polls(meeting).filter(|poll| poll.status == PollStatus::Open);
        for poll in open.cloned().collect::<Vec<Poll>>() {
            self.put_poll(Poll { status: PollStatus::Closed, closed_at: Some(self.now), ..poll });
        }
    }

    /// Turns the polls that are prepared for a date, and were only tried out in this occurrence, back into drafts.
    pub(crate) fn reset_rehearsed_polls(&mut self, meeting: MeetingId) {
        let current = self.meeting(meeting).map(|record| record.occurrence);
        let tried = self.polls(meeting).filter(|poll| {
            poll.content.planned_for.is_some() && poll.status != PollStatus::Draft && Some(poll.occurrence) == current
        });
        for poll in tried.cloned().collect::<Vec<Poll>>() {
            self.remove_poll(meeting, poll.id);
            let (status, unlinked) = (PollStatus::Draft, Tally::default());
            self.put_poll(Poll { status, opened_at: None, closed_at: None, unlinked, ..poll });
        }
    }

    /// Deletes a poll if it still exists.
    fn delete_poll(&mut self, meeting: MeetingId, id: PollId) {
        if self.polls.contains_key(&(meeting, id)) {
            self.remove_poll(meeting, id);
            self.emit(EventKind::PollChanged { meeting, poll: id });
        }
    }

    fn vote(
        &mut self,
        meeting: MeetingId,
        id: PollId,
        participant: ParticipantId,
        choices: &[u8],
    ) -> Result<Applied, Rejection> {
        self.unless_ended(meeting)?;
        let poll = self.polls.get(&(meeting, id)).cloned().ok_or(PollRejection::NotFound)?;
        let voter = self.participant(meeting, participant).ok_or(Rejection::ParticipantNotFound)?;
        // A person has one vote, which their first device casts.
        if !is_visible(voter) || voter.device.is_second() {
            return Err(Rejection::NotConnected);
        }
        if poll.status != PollStatus::Open {
            return Err(PollRejection::NotOpen.into());
        }
        if !choices.is_empty() && !poll.content.accepts(choices) {
            return Err(PollRejection::VoteInvalid.into());
        }
        let before = self.votes.get(&(id, participant)).cloned();
        if before.as_deref().unwrap_or_default() == choices {
            return Ok(Applied::Done);
        }
        self.check_not_frozen(meeting, &*poll)?;
        // Anonymous votes don't count as engagement, except in cluster version 2.
        if before.is_none() && (!poll.content.is_anonymous || self.cluster_version() < 3) {
            self.count_contribution(meeting, participant);
        }
        let mut tally = self.index.tallies.get(&id).cloned().unwrap_or_default();
        tally.remove(&poll.content, &before.unwrap_or_default());
        tally.add(&poll.content, choices);
        self.put_tally(id, tally);
        self.votes.insert((id, participant), choices.to_vec());
        self.emit_vote(meeting, Ballot::Poll(id), participant);
        Ok(Applied::Done)
    }

    /// Stores a new or changed poll, and emits an event.
    fn put_poll(&mut self, poll: Poll) {
        let (meeting, id, status) = (poll.meeting, poll.id, poll.status);
        let before = self.polls.insert((meeting, id), Arc::new(poll));
        self.emit(EventKind::PollChanged { meeting, poll: id });
        if status == PollStatus::Closed && before.is_none_or(|before| before.status != PollStatus::Closed) {
            self.notify(WebhookEvent::PollClosed, meeting, &EventContent::Poll(id));
        }
    }

    fn put_tally(&mut self, poll: PollId, tally: Tally) {
        if tally.voters == 0 {
            self.index.tallies.remove(&poll);
        } else {
            self.index.tallies.insert(poll, tally);
        }
    }

    /// The totals of all individually stored votes.
    pub(crate) fn summed_votes(&self, poll: &Poll) -> Tally {
        let mut tally = Tally::default();
        self.votes.prefixed(&poll.id, None).for_each(|(_, choices)| tally.add(&poll.content, choices));
        tally
    }

    pub(crate) fn remove_poll(&mut self, meeting: MeetingId, id: PollId) {
        let votes: Vec<_> = self.votes.prefixed(&id, None).map(|(key, _)| *key).collect();
        for key in votes {
            self.votes.remove(&key);
        }
        self.index.tallies.remove(&id);
        self.polls_to_unlink.remove(&(meeting, id));
        self.polls.remove(&(meeting, id));
    }

    pub(crate) fn delete_polls(&mut self, meeting: MeetingId) {
        let ids: Vec<PollId> = self.polls(meeting).map(|poll| poll.id).collect();
        for id in ids {
            self.remove_poll(meeting, id);
        }
    }

    pub(crate) fn check_polls(&self) -> Result<(), String> {
        let is_known = self.polls_to_unlink.keys().all(|poll| self.polls.contains_key(poll));
        ensure(is_known, || "votes are left to be deleted only in existing polls".to_owned())
    }
}

/// Checks that a poll fits into the store and has valid options.
fn check_content(content: &PollContent) -> Result<(), Rejection> {
    let texts: BTreeSet<&str> = content.options.iter().map(|option| option.text.as_str()).collect();
    if content.question.len() + content.options.iter().map(|option| option.text.len() + 4).sum::<usize>()
        > POLL_TEXT_MAX
    {
        return Err(Rejection::TooLarge);
    }
    let is_possible = (2..=POLL_OPTIONS_MAX).contains(&content.options.len()) && texts.len() == content.options.len();
    // A ranking orders all options, so it can't have correct and wrong answers.
    let is_ranked_quiz = content.kind == PollKind::Ranking && content.is_quiz();
    if is_possible && !is_ranked_quiz { Ok(()) } else { Err(PollRejection::Invalid.into()) }
}
