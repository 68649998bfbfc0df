//! The content of held recordings, and proof of consent.

use crate::model::{Caption, ConsentAnswer, PollKind, PollStatus, QuestionStatus};
use crate::state::tests::*;
use crate::state::{CAPTIONS_MAX, CaptionWriter, RecordingRejection, WhiteboardCommand};

impl Log {
    /// A held recording that has ended, with one contribution of each kind from Bob.
    fn with_hold() -> Self {
        let mut log = Self::with_users();
        log.run(recordings::start(1, 1, None));
        log.run_for(webhooks::author("bob", 1), polls::create(1, 1, polls::content(PollKind::Single, false)));
        for command in [
            chat::say(1, 2, None, "Evidence"),
            files::upload(1, 1, 2, 10, files::NO_LIMIT),
            files::send(1, 5, 2, None, "", &[1]),
            captions::write(1, 2, "Evidence"),
            questions::ask(1, 1, 2, false, "Evidence"),
            whiteboards::create(1, 1, 1, None, true),
            whiteboards::draw(1, 1, vec![whiteboards::drawn(1, 1, 1, 2, "Evidence")]),
        ] {
            assert_eq!(log.run(command), Applied::Done);
        }
        log.stop_recording(1);
        assert_eq!(log.run(recordings::hold(1, true)), Applied::Done);
        log
    }

    /// Returns, for each of Bob's contributions, whether it still exists.
    fn evidence(&self) -> [bool; 6] {
        [
            self.messages_of(2).iter().any(|one| one.text == "Evidence"),
            self.state.files(meeting(1)).count() == 1,
            self.transcript().contains("Evidence"),
            self.state.questions(meeting(1)).any(|one| one.text == "Evidence"),
            self.content(1) == "Evidence",
            self.first_poll().content.question == "Which day?",
        ]
    }
}

#[test]
fn content_of_a_held_recording_cannot_be_changed() {
    let mut log = Log::with_hold();
    let changes = [
        chat::edit(2, 2, "Forged"),
        chat::react(1, 2, "👍", true),
        chat::delete(1, 2, true),
        files::delete(1, 1, 2, false),
        captions::write(1, 2, "Backdated"),
        polls::vote(1, 1, 3, &[0]),
        polls::any_command(1, 1, 1, 2, 0),
        questions::vote(1, 1, 3, true),
        questions::answer(1, 1, 1, QuestionStatus::Dismissed, None),
        questions::any_command(1, 1, 1, 3, true),
        Command::Whiteboard(WhiteboardCommand::Delete { meeting: meeting(1), whiteboard: whiteboards::board(1) }),
    ];
    for change in &changes {
        assert_eq!(log.run(change.clone()), refused(RecordingRejection::Held.into()), "{change:?}");
    }
    log.run(whiteboards::draw(1, 1, vec![whiteboards::drawn(1, 2, 1, 2, "Forged")]));
    assert_eq!(log.evidence(), [true; 6]);

    log.run(chat::say(1, 3, None, "Later"));
    assert_eq!(log.run(chat::edit(3, 3, "Later on")), Applied::Done, "the meeting goes on");
    log.run(polls::any_command(1, 1, 1, 1, 2));
    assert_eq!(log.first_poll().status, PollStatus::Closed);
    log.run(recordings::hold(1, false));
    for change in changes {
        assert_ne!(log.run(change), refused(RecordingRejection::Held.into()));
    }
}

#[test]
fn held_content_is_not_evicted_even_by_its_own_writer() {
    let mut log = Log::with_hold();
    log.flood_chat(&[2], None);
    let later = Caption { start: log.state.now(), ..captions::caption(Some(2), "Later") };
    log.flood((0..2 * CAPTIONS_MAX).map(|_| captions::add(1, CaptionWriter::Program, vec![later.clone()])));
    log.flood((10..60).map(|n| questions::ask(1, n, 2, false, "Later")));
    assert_eq!((log.evidence(), log.state.caption_count(meeting(1))), ([true; 6], CAPTIONS_MAX + 1));
}

#[test]
fn a_running_recording_that_is_held_has_a_limit() {
    let mut log = Log::with_users();
    log.run(recordings::start(1, 1, None));
    log.run(recordings::hold(1, true));
    log.flood((0..3 * CAPTIONS_MAX).map(|_| captions::write(1, 2, "Kept")));
    assert_eq!(log.run(captions::write(1, 2, "Too much")), refused(RecordingRejection::Held.into()));
    assert_eq!(log.state.caption_count(meeting(1)), 3 * CAPTIONS_MAX);
}

#[test]
fn erasure_takes_the_name_from_held_content_and_the_rest_at_its_release() {
    let mut log = Log::with_hold();
    assert_eq!(log.run(privacy::identity::forget("bob")), Applied::Done);
    assert_eq!(log.evidence(), [true; 6]);
    let left = format!("{:?}", log.state);
    assert!(!left.contains("Person 2") && !left.contains("bob"), "{left}");
    log.run(recordings::hold(1, false));
    assert_eq!((log.evidence(), log.state.forgot_at()), ([false; 6], log.index));
    assert!(!format!("{:?}", log.state).contains("Evidence"));
}

#[test]
fn proof_of_consent_lasts_as_long_as_its_recording() {
    use ConsentAnswer::{Agreed, Declined};
    let mut log = Log::with_users();
    log.run(recordings::answer(1, 1, true));
    log.run(recordings::start(1, 1, None));
    for agrees in [true, false, true, false, true, false, true] {
        log.run(recordings::answer(1, 2, agrees));
    }
    log.stop_recording(1);
    log.run(recordings::answer(1, 1, false));
    log.run(recordings::answer(1, 3, true));
    log.run(Command::EndMeeting { meeting: meeting(1) });
    log.run(privacy::identity::forget("bob"));
    let answers = [1, 2, 3].map(|n| {
        let proof = log.state.proof_of_consent(log.the_recording(1), person(n));
        proof.iter().flat_map(|proof| &proof.answers).map(|one| one.answer).collect::<Vec<_>>()
    });
    assert_eq!(answers, [vec![Agreed], vec![Agreed, Declined, Agreed, Agreed], vec![]]);
    log.run(recordings::delete(1));
    assert!(log.state.proofs_of_consent.is_empty());
}
