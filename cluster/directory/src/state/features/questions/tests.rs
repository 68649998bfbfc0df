//! Questions to the hosts.

use crate::model::{Features, Permission, QuestionId, QuestionStatus};
use crate::state::features::moderation::tests::permissions::permit;
use crate::state::tests::*;
use crate::state::{MeetingPatch, QUESTIONS_CAP, QuestionCommand, QuestionRejection};

fn question(n: u128) -> QuestionId {
    QuestionId::from_uuid(Uuid::from_u128(n))
}

pub(crate) fn ask(m: u128, n: u128, p: u128, anonymous: bool, text: &str) -> Command {
    let (meeting, question, participant) = (meeting(m), question(n), person(p));
    Command::Question(QuestionCommand::Ask { meeting, question, participant, anonymous, text: text.into() })
}

pub(crate) fn answer(m: u128, n: u128, by: u128, status: QuestionStatus, answer: Option<&str>) -> Command {
    let (meeting, question, by) = (meeting(m), question(n), Some(person(by)));
    let (status, answer) = (Some(status), answer.map(Into::into));
    Command::Question(QuestionCommand::Update { meeting, question, by, status, answer })
}

pub(crate) fn vote(m: u128, n: u128, p: u128, voted: bool) -> Command {
    let (meeting, question, participant) = (meeting(m), question(n), person(p));
    Command::Question(QuestionCommand::Vote { meeting, question, participant, voted })
}

/// A command for random tests.
pub(crate) fn any_command(m: u128, n: u128, p: u128, what: u8, yes: bool) -> Command {
    match what {
        0 | 1 => ask(m, n, p, yes, "Why?"),
        2 => answer(m, n, p, if yes { QuestionStatus::Answered } else { QuestionStatus::Dismissed }, None),
        3 if yes => Command::Question(QuestionCommand::Delete { meeting: meeting(m), question: question(n) }),
        _ => vote(m, n, p, yes),
    }
}

#[test]
fn questions_are_asked_voted_for_and_answered() {
    let mut log = Log::with_node();
    log.live(3);
    assert_eq!(log.run(ask(1, 1, 1, false, "Why?")), Applied::Done);
    assert_eq!(log.run(ask(1, 2, 2, true, "Who?")), Applied::Done);
    let asked_by = |n| log.state.question(meeting(1), question(n)).expect("asked").participant;
    assert_eq!((asked_by(1), asked_by(2)), (Some(person(1)), None));

    for (who, voted, votes) in [(2, true, 1), (2, true, 1), (3, true, 2), (2, false, 1), (1, false, 1)] {
        assert_eq!(log.run(vote(1, 1, who, voted)), Applied::Done);
        assert_eq!(log.state.question_votes(question(1)), votes, "{who} {voted}");
    }
    assert_eq!(log.run(vote(1, 9, 1, true)), refused(QuestionRejection::NotFound.into()));

    log.run(answer(1, 1, 3, QuestionStatus::Answered, Some("Because.")));
    let answered = log.state.question(meeting(1), question(1)).expect("asked");
    assert_eq!((answered.answer.as_str(), answered.answered_by), ("Because.", Some(person(3))));
    log.run(answer(1, 1, 2, QuestionStatus::Dismissed, None));
    assert_eq!(log.run(vote(1, 1, 2, true)), refused(QuestionRejection::NotFound.into()));
    log.run(answer(1, 1, 2, QuestionStatus::Answered, None));
    let restored = log.state.question(meeting(1), question(1)).expect("asked");
    assert_eq!((restored.answer.as_str(), restored.answered_by), ("Because.", Some(person(3))), "the answer stays");

    for events in [1, 0] {
        let delete = QuestionCommand::Delete { meeting: meeting(1), question: question(1) };
        assert_eq!(log.run(Command::Question(delete)), Applied::Done);
        assert_eq!(log.last_events().len(), events, "somebody else may have deleted it a moment before");
    }
}

#[test]
fn hosts_can_turn_questions_off() {
    let mut log = Log::with_node();
    log.live(1);
    let features = Features { questions_disabled: true, ..Features::default() };
    let patch = Arc::new(MeetingPatch { features: Some(features), ..MeetingPatch::default() });
    log.run(Command::UpdateMeeting { meeting: meeting(1), patch, expected: None });
    assert_eq!(log.run(ask(1, 1, 1, false, "Why?")), refused(QuestionRejection::Disabled.into()));
}

#[test]
fn hosts_can_deny_attendees_anonymous_questions_or_all_of_them() {
    let mut log = Log::denying(&[Permission::Chat]);
    log.run(Command::SetClusterVersion { version: 6 });
    let denied = |permission| refused(Rejection::PermissionDenied { permission });
    assert_eq!(log.run(ask(1, 1, 2, true, "Why?")), Applied::Done, "a webinar has questions without a chat");
    permit(&mut log, Permission::AskAnonymously, false);
    assert_eq!(log.run(ask(1, 2, 2, true, "Why?")), denied(Permission::AskAnonymously));
    assert_eq!(log.run(ask(1, 2, 2, false, "Why?")), Applied::Done);
    permit(&mut log, Permission::AskAnonymously, true);
    permit(&mut log, Permission::Ask, false);
    for anonymous in [false, true] {
        assert_eq!(log.run(ask(1, 3, 2, anonymous, "Why?")), denied(Permission::Ask));
    }
    assert_eq!(log.run(vote(1, 1, 2, true)), Applied::Done);
    assert_eq!(log.run(ask(1, 3, 1, true, "Why?")), Applied::Done, "the host");
}

#[test]
fn only_the_newest_questions_are_kept() {
    let mut log = Log::with_node();
    log.live(1);
    for number in 1..=QUESTIONS_CAP + 2 {
        assert_eq!(log.run(ask(1, number as u128, 1, false, "Why?")), Applied::Done);
        log.run(vote(1, number as u128, 1, true));
    }
    let ids: Vec<QuestionId> = log.state.questions(meeting(1)).map(|question| question.id).collect();
    assert_eq!((ids.len(), ids[0]), (QUESTIONS_CAP, question(3)));
    log.run(Command::EndMeeting { meeting: meeting(1) });
    log.run(Command::DeleteMeeting { meeting: meeting(1) });
    assert!(log.state.questions.is_empty() && log.state.question_votes.is_empty());
}
