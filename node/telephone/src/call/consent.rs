//! Asks a caller whether they may be recorded or streamed, and tells them what applies.

use plenary_protocol::Request;
use serde_json::json;

use crate::prompts::{Player, Prompt};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Subject {
    Recording,
    Stream,
}

impl Subject {
    /// The question, and the statements after a yes and after a no.
    const fn prompts(self) -> [Prompt; 3] {
        match self {
            Self::Recording => [Prompt::RecordingQuestion, Prompt::RecordingAgreed, Prompt::RecordingDeclined],
            Self::Stream => [Prompt::StreamQuestion, Prompt::StreamAgreed, Prompt::StreamDeclined],
        }
    }

    const fn path(self) -> &'static str {
        match self {
            Self::Recording => "recordings/consent",
            Self::Stream => "stream/consent",
        }
    }
}

/// What the meeting says about a recording or a stream of the caller's room.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Status {
    pub(super) is_running: bool,
    pub(super) needs_answer: bool,
    pub(super) answer: Option<bool>,
}

#[derive(Debug, Default)]
pub(super) struct Consents {
    /// By subject; `None` until the meeting has said anything.
    statuses: [Option<Status>; 2],
    /// The questions without an answer. Only the first has been asked, so a key can't mean another.
    open: Vec<Subject>,
    /// After a takeover, the caller knows the first status already.
    pub(super) is_continued: bool,
}

impl Consents {
    pub(super) fn handle_status(&mut self, subject: Subject, status: Status, player: &mut Player) {
        let before = self.statuses[subject as usize].replace(status);
        let is_known = before.map_or(self.is_continued, |before| {
            (before.is_running, before.answer) == (status.is_running, status.answer)
        });
        if status.needs_answer && !before.is_some_and(|before| before.needs_answer) {
            self.set_open(player, |open| open.extend(Some(subject).filter(|one| !open.contains(one))));
        } else if !status.needs_answer && before.is_some_and(|before| before != status) {
            self.set_open(player, |open| open.retain(|one| *one != subject));
        }
        // Stored captions need the consent too, without a recording.
        let matters = status.is_running || before.is_some_and(|before| before.answer != status.answer);
        if let Some(agrees) = status.answer.filter(|_| matters && !status.needs_answer && !is_known) {
            player.say(subject.prompts()[if agrees { 1 } else { 2 }]);
        }
    }

    /// Lets the caller change their answers.
    pub(super) fn ask_again(&mut self, player: &mut Player) {
        let mut subjects = vec![Subject::Recording, Subject::Stream];
        subjects.retain(|subject| {
            let status = self.statuses[*subject as usize].unwrap_or_default();
            status.is_running || status.needs_answer || *subject == Subject::Recording && status.answer.is_some()
        });
        if subjects.is_empty() {
            player.say(Prompt::RecordingDeclined);
        }
        self.open.clear();
        self.set_open(player, |open| *open = subjects);
    }

    /// The request with the answer to the question that was asked, if there is one.
    pub(super) fn answer(&mut self, agrees: bool, player: &mut Player) -> Option<Request> {
        let subject = *self.open.first()?;
        // An unchanged answer changes no status, so it would get no confirmation.
        if self.statuses[subject as usize].is_some_and(|status| status.answer == Some(agrees)) {
            player.say(subject.prompts()[if agrees { 1 } else { 2 }]);
        }
        self.set_open(player, |open| open.retain(|one| *one != subject));
        let (method, path) = ("POST".to_owned(), subject.path().to_owned());
        Some(Request::Rest { method, path, body: json!({ "consent": agrees }), idempotency_key: None })
    }

    fn set_open(&mut self, player: &mut Player, change: impl FnOnce(&mut Vec<Subject>)) {
        let asked = self.open.first().copied();
        change(&mut self.open);
        if let Some(next) = self.open.first().filter(|next| Some(**next) != asked) {
            player.interrupt(next.prompts()[0]);
        }
    }
}
