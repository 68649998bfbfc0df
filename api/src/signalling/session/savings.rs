//! Decides which savings of bytes and packets apply to a client's media.

use plenary_directory::model::{Permission, Savings};
use plenary_directory::state::State;

use super::{Output, Session};
use crate::ports::media::MediaCommand;

#[derive(Debug, Default)]
pub(super) struct ClientSavings {
    /// What the operator and the meeting allow; nothing before the join.
    pub(super) allowed: Savings,
    /// What the client's latest offer accepts.
    accepted: Savings,
    /// Whether the participant may not unmute, so that a little more delay disturbs no conversation.
    is_listener: bool,
}

impl ClientSavings {
    /// Whether the savings depend on the participant's record.
    pub(super) const fn follow_record(&self) -> bool {
        self.allowed.bundled_audio && self.accepted.bundled_audio
    }

    /// Alternatives are limited where they are published, so a prepared session can start with one.
    const fn current(&self) -> Savings {
        Savings { bundled_audio: self.follow_record() && self.is_listener, ..self.accepted }
    }
}

impl Session {
    /// Handles the savings of an offer, which may be the first of a media session.
    pub(super) fn accept_savings(&mut self, accepted: Savings) {
        let before = std::mem::replace(&mut self.savings.accepted, accepted);
        if [before, accepted] != [Savings::default(); 2] {
            self.send_savings();
        }
    }

    /// Checks whether the participant only listens.
    pub(crate) fn review_savings(&mut self, state: &State) {
        let Some((meeting, me, _)) = self.identity() else { return };
        let speaks = state.participant(meeting, me).is_some_and(|record| {
            record.may_unmute || state.check_permission(meeting, Some(me), Permission::Unmute).is_ok()
        });
        let before = self.savings.current();
        self.savings.is_listener = !speaks;
        if self.savings.current() != before {
            self.send_savings();
        }
    }

    fn send_savings(&mut self) {
        self.outputs.push_back(Output::Media(MediaCommand::Savings(self.savings.current())));
    }
}
