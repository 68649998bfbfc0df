//! Requests about shared notes, which the connection carries out.

use plenary_protocol::{NotesEdit, NotesUpdate, Push};

use super::{Awaits, Output, Session};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum NotesRequest {
    Open,
    Close,
    Edit(NotesEdit),
}

impl Session {
    pub(super) fn use_notes(&mut self, id: u64, request: NotesRequest) {
        self.expect_reply(id, Awaits::Node);
        self.outputs.push_back(Output::Notes { id, request });
    }

    pub(crate) fn handle_notes(&mut self, news: NotesUpdate) {
        self.push(Push::NotesUpdate(news));
    }
}
