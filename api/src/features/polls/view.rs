//! Polls, filtered by what each viewer may see. REST and signalling send the same representation.
//!
//! The state maintains the vote totals, so a change costs each session only a few lookups. Each person receives only
//! the differences, which are usually a few numbers.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use plenary_directory::model::{ParticipantId, Poll, PollId, PollKind, PollStatus, ResultsFor};
use plenary_directory::state::{SegmentKind, State, Viewer};
use plenary_protocol::{PollInfo, PollKindName, PollList, PollOptionInfo, PollResults, PollState, ResultsForName};
use schemars::JsonSchema;
use serde::Serialize;

use crate::limits::list_size::fitting;

/// Builds the update for changed polls. A poll's flag in `changed` is true if only other people's votes changed.
pub(crate) fn changed_polls(changed: &BTreeMap<PollId, bool>, state: &State, viewer: &Viewer) -> PollList {
    let mut list = PollList::default();
    for (id, is_only_vote) in changed {
        let Some(poll) = state.poll(viewer.meeting, *id) else {
            list.removed.push(id.to_string());
            continue;
        };
        if !*is_only_vote {
            list.polls.extend(poll_info(state, poll, viewer));
        } else if let Some(results) = results(state, poll, viewer) {
            list.results.insert(id.to_string(), results);
        }
    }
    list
}

pub(crate) fn latest_polls(state: &State, viewer: &Viewer) -> PollList {
    const DAY_MS: u64 = 24 * 60 * 60 * 1000;
    let mut latest: Vec<&Poll> = state.polls(viewer.meeting).filter(|poll| !is_earlier_poll(state, poll)).collect();
    // The drafts of a whole term don't fit, so those of the most distant dates are left out.
    let distance = |poll: &Poll| {
        let date = poll.content.planned_for.filter(|_| poll.status == PollStatus::Draft);
        date.map_or(0, |at| state.moved_start(poll.meeting, at).millis().abs_diff(state.now().millis()) / DAY_MS)
    };
    latest.sort_by_key(|poll| (poll.status != PollStatus::Open, distance(poll), Reverse(poll.id)));
    let (mut polls, is_cut) = fitting(latest.into_iter().filter_map(|poll| poll_info(state, poll, viewer)));
    polls.sort_by(|one, other| one.id.cmp(&other.id));
    let has_earlier = viewer.is_host
        && (state.has_archived(viewer.meeting, SegmentKind::Polls)
            || state.polls(viewer.meeting).any(|poll| is_earlier_poll(state, poll)));
    PollList { reset: true, polls, more: is_cut || has_earlier, ..PollList::default() }
}

/// Whether a poll belongs to an earlier occurrence. Drafts belong to no particular occurrence.
fn is_earlier_poll(state: &State, poll: &Poll) -> bool {
    poll.status != PollStatus::Draft && !state.is_of_latest_occurrence(poll.meeting, poll.occurrence)
}

/// A poll, or `None` if the viewer can't see it. Only hosts see drafts and polls from earlier occurrences.
pub(crate) fn poll_info(state: &State, poll: &Poll, viewer: &Viewer) -> Option<PollInfo> {
    let is_shown = viewer.is_host || !is_earlier_poll(state, poll);
    if is_shown { past_poll_info(state, poll, viewer) } else { None }
}

/// Like [`poll_info`], but also returns polls of an earlier occurrence that the viewer attended.
pub(crate) fn past_poll_info(state: &State, poll: &Poll, viewer: &Viewer) -> Option<PollInfo> {
    if !viewer.sees(state, poll) {
        return None;
    }
    let shows_answers = viewer.manages(state, poll.occurrence) || poll.status == PollStatus::Closed;
    let options = poll.content.options.iter();
    Some(PollInfo {
        id: poll.id.to_string(),
        question: poll.content.question.clone(),
        kind: kind_name(poll.content.kind),
        options: options
            .map(|one| PollOptionInfo { text: one.text.clone(), correct: one.is_correct && shows_answers })
            .collect(),
        anonymous: poll.content.is_anonymous,
        results_for: match poll.content.results_for {
            ResultsFor::Everyone => ResultsForName::Everyone,
            ResultsFor::EveryoneAfterwards => ResultsForName::EveryoneAfterwards,
            ResultsFor::Hosts => ResultsForName::Hosts,
        },
        status: match poll.status {
            PollStatus::Draft => PollState::Draft,
            PollStatus::Open => PollState::Open,
            PollStatus::Closed => PollState::Closed,
        },
        opened_at: poll.opened_at.map(|at| at.to_string()),
        planned_for: poll.content.planned_for.map(|at| state.moved_start(poll.meeting, at).to_string()),
        earlier: is_earlier_poll(state, poll),
        results: results(state, poll, viewer),
        voted: viewer.participant.is_some_and(|me| state.has_voted(poll, me)),
        choices: viewer.participant.and_then(|me| state.vote_of(poll, me)).map(<[u8]>::to_vec),
    })
}

/// The name of a kind of poll in the API.
pub(crate) const fn kind_name(kind: PollKind) -> PollKindName {
    match kind {
        PollKind::Single => PollKindName::Single,
        PollKind::Multiple => PollKindName::Multiple,
        PollKind::Ranking => PollKindName::Ranking,
    }
}

/// The results of a poll, if the viewer may currently see them.
fn results(state: &State, poll: &Poll, viewer: &Viewer) -> Option<PollResults> {
    let is_shared = match (poll.status, poll.content.results_for) {
        (PollStatus::Draft, _) => return None,
        (PollStatus::Open | PollStatus::Closed, ResultsFor::Everyone)
        | (PollStatus::Closed, ResultsFor::EveryoneAfterwards) => true,
        (PollStatus::Open, ResultsFor::EveryoneAfterwards) | (_, ResultsFor::Hosts) => false,
    };
    let manages = viewer.manages(state, poll.occurrence);
    let sees_end = poll.closed_at.map_or_else(|| viewer.periods.are_ongoing(), |at| viewer.periods.contain(at));
    if !is_shared && !manages || !sees_end {
        return None;
    }
    let mut tally = state.tally(poll);
    if tally.is_withheld() {
        return Some(PollResults { voters: tally.voters, ..PollResults::default() });
    }
    tally.votes.resize(poll.content.options.len(), 0);
    // Hide the number of correct answers, which would tell early voters whether they were right.
    let shows_answers = manages || poll.status == PollStatus::Closed;
    let correct = (shows_answers && poll.content.is_quiz()).then_some(tally.correct);
    Some(PollResults { voters: tally.voters, votes: tally.votes, correct })
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct MeetingPolls {
    pub(crate) polls: Vec<PollInfo>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct PollExport {
    pub(crate) polls: Vec<PollDetails>,
}

/// A poll with its individual votes.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct PollDetails {
    #[serde(flatten)]
    poll: PollInfo,
    /// The individual votes. Included only for hosts and co-hosts, and never for anonymous polls.
    #[serde(skip_serializing_if = "Option::is_none")]
    votes: Option<Vec<NamedVote>>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct NamedVote {
    participant_id: ParticipantId,
    name: Option<String>,
    /// Present, and `true`, if the voter is a guest.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    unverified: bool,
    /// The positions of the chosen options, starting at 0.
    choices: Vec<u8>,
}

impl PollDetails {
    /// Builds the details of a poll. Returns `None` if the viewer can't see the poll.
    pub(super) fn new(state: &State, poll: &Poll, viewer: &Viewer) -> Option<Self> {
        let info = poll_info(state, poll, viewer)?;
        let votes = state.votes(poll).map(|(id, choices)| NamedVote {
            participant_id: id,
            name: state.participant_name(poll.meeting, id),
            unverified: state.is_unverified(poll.meeting, id),
            choices: choices.to_vec(),
        });
        Some(Self { poll: info, votes: (viewer.is_host && !poll.content.is_anonymous).then(|| votes.collect()) })
    }
}
