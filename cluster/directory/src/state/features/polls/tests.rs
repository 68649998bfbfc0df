//! Polls and votes.

use std::collections::BTreeSet;

use crate::model::{Poll, PollContent, PollId, PollKind, PollOption, PollStatus, ResultsFor, Tally};
use crate::state::tests::*;
use crate::state::{Ballot, MeetingPatch, POLLS_MAX, PollCommand, PollPatch, PollRejection};

pub(crate) fn poll(n: u128) -> PollId {
    PollId::from_uuid(Uuid::from_u128(n))
}

pub(crate) fn content(kind: PollKind, is_anonymous: bool) -> PollContent {
    let option = |text: &str| PollOption { text: text.to_owned(), is_correct: false };
    let options = ["Monday", "Tuesday", "Friday"].map(option).to_vec();
    PollContent { question: "Which day?".to_owned(), kind, options, is_anonymous, ..PollContent::default() }
}

pub(crate) fn create(m: u128, n: u128, content: PollContent) -> Command {
    Command::Poll(PollCommand::Create { meeting: meeting(m), poll: poll(n), content: Arc::new(content), open: true })
}

fn update(m: u128, n: u128, patch: PollPatch) -> Command {
    Command::Poll(PollCommand::Update { meeting: meeting(m), poll: poll(n), patch: Arc::new(patch) })
}

fn set_status(m: u128, n: u128, status: PollStatus) -> Command {
    update(m, n, PollPatch { status: Some(status), ..PollPatch::default() })
}

pub(crate) fn vote(m: u128, n: u128, p: u128, choices: &[u8]) -> Command {
    let choices = choices.to_vec();
    Command::Poll(PollCommand::Vote { meeting: meeting(m), poll: poll(n), participant: person(p), choices })
}

/// A command for random tests.
pub(crate) fn any_command(m: u128, n: u128, p: u128, what: u8, choice: u8) -> Command {
    match what {
        0 => create(m, n, content(PollKind::Multiple, choice == 0)),
        1 => set_status(m, n, [PollStatus::Draft, PollStatus::Open, PollStatus::Closed][usize::from(choice % 3)]),
        2 if choice == 0 => Command::Poll(PollCommand::Delete { meeting: meeting(m), poll: poll(n) }),
        2 if choice == 1 => Command::Poll(PollCommand::UnlinkVotes),
        _ if choice == 3 => vote(m, n, p, &[]),
        _ => vote(m, n, p, &[choice]),
    }
}

impl Log {
    /// A live meeting with this number of people and an open poll.
    pub(crate) fn with_poll(people: u128, kind: PollKind, is_anonymous: bool) -> Self {
        let mut log = Self::with_node();
        log.run(Command::SetClusterVersion { version: 2 });
        log.live(people);
        assert_eq!(log.run(create(1, 1, content(kind, is_anonymous))), Applied::Done);
        log
    }

    pub(crate) fn first_poll(&self) -> Poll {
        self.state.poll(meeting(1), poll(1)).expect("it was created").clone()
    }

    /// The number of voters, and the votes for each option.
    pub(crate) fn results(&self) -> (u32, Vec<u32>) {
        let Tally { voters, votes, correct: _ } = self.state.tally(&self.first_poll());
        (voters, votes)
    }
}

#[test]
fn everybody_has_one_vote_and_can_change_it() {
    let mut log = Log::with_poll(3, PollKind::Single, false);
    assert_eq!(log.run(vote(1, 1, 1, &[0])), Applied::Done);
    let (ballot, voters) = (Ballot::Poll(poll(1)), vec![(log.index, person(1))]);
    assert_eq!(log.last_events(), [EventKind::Voted { meeting: meeting(1), ballot, voters }]);
    assert_eq!(log.run(vote(1, 1, 1, &[0])), Applied::Done);
    assert_eq!((log.results(), log.last_events()), ((1, vec![1, 0, 0]), vec![]), "a repeated vote counts once");
    log.run(vote(1, 1, 2, &[0]));
    log.run(vote(1, 1, 1, &[2]));
    assert_eq!(log.results(), (2, vec![1, 0, 1]));
    assert_eq!(log.state.vote_of(&log.first_poll(), person(1)), Some(&[2][..]));
    log.run(vote(1, 1, 1, &[]));
    assert_eq!(log.results(), (1, vec![1, 0, 0]));
    assert!(!log.state.has_voted(&log.first_poll(), person(1)));

    for (choices, who, rejection) in [
        (&[3][..], 1, PollRejection::VoteInvalid.into()),
        (&[0, 1], 1, PollRejection::VoteInvalid.into()),
        (&[0], 9, Rejection::ParticipantNotFound),
    ] {
        assert_eq!(log.run(vote(1, 1, who, choices)), refused(rejection));
    }
    log.close(3, true);
    assert_eq!(log.run(vote(1, 1, 3, &[0])), refused(Rejection::NotConnected));
    log.run(register(1));
    assert_eq!(log.run(vote(1, 1, 1, &[1])), Applied::Done, "the voter's node has failed, and they use another one");
}

#[test]
fn the_votes_of_many_people_take_few_places_in_the_outbox() {
    const PEOPLE: u128 = 250;
    let mut log = Log::with_poll(0, PollKind::Single, false);
    let patch = MeetingPatch { max_participants: Some(1000), ..MeetingPatch::default() };
    log.run(Command::UpdateMeeting { meeting: meeting(1), patch: Arc::new(patch), expected: None });
    for p in 1..=PEOPLE {
        log.run(join(1, p, None, Role::Attendee));
        log.open(p, p);
    }
    let then = log.index;
    for p in 1..=PEOPLE {
        assert_eq!(log.run(vote(1, 1, p, &[0])), Applied::Done);
        log.run(questions::ask(1, p % 2, p, false, "Why?"));
        log.run(questions::vote(1, p % 2, p, true));
    }
    let (mut events, mut votes) = (0, BTreeSet::new());
    for event in log.state.events_since(then).expect("nothing was trimmed") {
        if let EventKind::Voted { voters, .. } = &event.kind {
            events += 1;
            votes.extend(voters.iter().copied());
        }
    }
    assert_eq!((events, votes.len() as u128), (7, 2 * PEOPLE), "everyone learns that their own vote has changed");
}

#[test]
fn votes_count_only_while_the_poll_is_open() {
    let mut log = Log::with_poll(2, PollKind::Multiple, false);
    log.run(vote(1, 1, 1, &[0, 1]));
    assert_eq!(log.run(set_status(1, 1, PollStatus::Closed)), Applied::Done);
    assert_eq!(log.run(vote(1, 1, 2, &[0])), refused(PollRejection::NotOpen.into()));
    assert_eq!(log.run(set_status(1, 1, PollStatus::Draft)), refused(PollRejection::NotDraft.into()));
    assert_eq!(log.run(set_status(1, 1, PollStatus::Open)), Applied::Done);
    assert_eq!(log.run(vote(1, 1, 2, &[0])), Applied::Done);
    assert_eq!(log.results(), (2, vec![2, 1, 0]));

    log.run(Command::Poll(PollCommand::Delete { meeting: meeting(1), poll: poll(1) }));
    assert_eq!(log.run(vote(1, 1, 2, &[1])), refused(PollRejection::NotFound.into()));
    assert_eq!(log.run(create(1, 1, content(PollKind::Single, false))), Applied::Done);
    assert_eq!(log.results(), (0, vec![]), "deleted votes don't return");
}

#[test]
fn only_drafts_can_be_rewritten_but_results_can_be_shared_later() {
    let mut log = Log::with_poll(1, PollKind::Single, false);
    let reworded = || PollPatch { question: Some("When?".to_owned()), ..PollPatch::default() };
    assert_eq!(log.run(update(1, 1, reworded())), refused(PollRejection::NotDraft.into()));
    let shared = PollPatch { results_for: Some(ResultsFor::Everyone), ..PollPatch::default() };
    assert_eq!(log.run(update(1, 1, shared)), Applied::Done);
    assert_eq!(log.first_poll().content.results_for, ResultsFor::Everyone);

    let (draft, open) = (Arc::new(content(PollKind::Ranking, false)), false);
    log.run(Command::Poll(PollCommand::Create { meeting: meeting(1), poll: poll(2), content: draft, open }));
    assert_eq!(log.run(vote(1, 2, 1, &[0, 1, 2])), refused(PollRejection::NotOpen.into()));
    assert_eq!(log.run(set_status(1, 2, PollStatus::Closed)), refused(PollRejection::NotOpen.into()));
    assert_eq!(log.run(update(1, 2, reworded())), Applied::Done);
    let options = |texts: &[&str], is_correct| {
        let option = |text: &&str| PollOption { text: (*text).to_owned(), is_correct };
        PollPatch { options: Some(texts.iter().map(option).collect()), ..PollPatch::default() }
    };
    for impossible in [options(&["One"], false), options(&["One", "One"], false), options(&["One", "Two"], true)] {
        assert_eq!(log.run(update(1, 2, impossible)), refused(PollRejection::Invalid.into()));
    }
    assert_eq!(log.run(update(1, 2, options(&["a", &"b".repeat(30_000)], false))), refused(Rejection::TooLarge));
}

#[test]
fn only_the_sums_of_anonymous_polls_remain() {
    let mut log = Log::with_poll(3, PollKind::Single, true);
    for (who, choice) in [(1, 0), (2, 0), (3, 1)] {
        log.run(vote(1, 1, who, &[choice]));
    }
    log.run(vote(1, 1, 3, &[2]));
    let poll = log.first_poll();
    assert_eq!((log.state.votes(&poll).count(), log.state.vote_of(&poll, person(1))), (0, None));
    assert!(log.state.has_voted(&poll, person(1)));

    log.run(Command::EndMeeting { meeting: meeting(1) });
    assert_eq!((log.results(), log.first_poll().status), ((3, vec![2, 0, 1]), PollStatus::Closed));
    assert!(log.state.votes.is_empty() && !log.state.has_voted(&poll, person(1)));
}

#[test]
fn many_anonymous_votes_are_deleted_step_by_step() {
    let mut log = Log::with_poll(3, PollKind::Single, true);
    for number in 2..=5 {
        log.run(create(1, number, content(PollKind::Single, true)));
    }
    for (number, who) in (1..=5).flat_map(|number| (1..=3).map(move |who| (number, who))) {
        log.run(vote(1, number, who, &[1]));
    }
    log.run(Command::EndMeeting { meeting: meeting(1) });
    let mut left = vec![log.state.votes.len()];
    while log.state.has_votes_to_unlink() {
        log.run(Command::Poll(PollCommand::UnlinkVotes));
        left.push(log.state.votes.len());
        assert!(
            log.state.polls(meeting(1)).all(|poll| log.state.tally(poll).votes == [0, 3, 0]),
            "only sums are shown"
        );
    }
    assert_eq!(left, [10, 5, 0, 0]);
}

#[test]
fn polls_of_an_earlier_occurrence_are_over() {
    let mut log = Log::with_node();
    log.run(Command::SetClusterVersion { version: 2 });
    let recurring = NewMeeting { meeting_type: MeetingType::Recurring, ..new_meeting(1) };
    log.run(Command::CreateMeeting(Arc::new(recurring)));
    log.run(create(1, 1, content(PollKind::Single, true)));
    log.run(Command::StartMeeting { meeting: meeting(1) });
    let is_latest = |log: &Log| log.state.is_of_latest_occurrence(meeting(1), log.first_poll().occurrence);
    assert!(is_latest(&log), "prepared before the meeting");
    log.run(Command::EndMeeting { meeting: meeting(1) });
    assert!(is_latest(&log), "the next one hasn't started");
    assert_eq!(log.run(set_status(1, 1, PollStatus::Open)), refused(PollRejection::Over.into()));
    log.run(Command::StartMeeting { meeting: meeting(1) });
    assert!(!is_latest(&log));
    log.run(Command::EndMeeting { meeting: meeting(1) });
    log.run(Command::DeleteMeeting { meeting: meeting(1) });
    assert!(log.state.polls.is_empty());
}

#[test]
fn number_of_polls_is_limited() {
    let mut log = Log::with_poll(1, PollKind::Single, false);
    for number in 2..=POLLS_MAX {
        log.run(create(1, number as u128, content(PollKind::Single, false)));
    }
    assert_eq!(log.run(create(1, 0, content(PollKind::Single, false))), refused(PollRejection::TooMany.into()));
}

#[test]
fn anonymous_votes_and_questions_are_no_engagement() {
    let mut log = Log::with_users();
    for (n, is_anonymous) in [(1, true), (2, false)] {
        log.run(create(1, n, content(PollKind::Single, is_anonymous)));
        let before = log.state.participant(meeting(1), person(2)).cloned();
        assert_eq!(log.run(vote(1, n, 2, &[0])), Applied::Done);
        assert_eq!(log.run(questions::ask(1, n, 2, is_anonymous, "Why?")), Applied::Done);
        assert_eq!(log.state.participant(meeting(1), person(2)) == before.as_ref(), is_anonymous);
    }
    assert_eq!(log.state.participant(meeting(1), person(2)).map(|one| one.activity.contributions), Some(2));
}
