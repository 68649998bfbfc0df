//! Key messages for end-to-end encryption, which the node forwards without interpreting them.

use std::sync::Arc;

use plenary_directory::model::ParticipantId;
use plenary_protocol::{ErrorCode, ProtocolError, Push, Reply};

use super::{Output, Session};
use crate::input;
use crate::room_bus::KeyMessage;
use crate::signalling::wire::field_error;

/// The maximum number of messages in a request: one for each participant of the largest encrypted meeting.
const MESSAGES_MAX: usize = 200;

/// The maximum number of those messages that go to the whole room, since each is copied for every participant.
const BROADCASTS_MAX: usize = 8;

/// The maximum size of a message in bytes.
const DATA_BYTES_MAX: usize = 1024;

impl Session {
    pub(super) fn send_keys(&mut self, id: u64, messages: Vec<plenary_protocol::KeyMessage>) {
        match read(messages) {
            Ok(messages) => {
                self.outputs.push_back(Output::Keys(messages));
                self.reply_now(id, Reply::Ok);
            }
            Err(fault) => self.reply_now(id, Reply::Error(fault)),
        }
    }

    /// Passes on those of a participant's messages that are for this client.
    pub(super) fn receive_keys(&mut self, from: ParticipantId, messages: &[KeyMessage]) {
        let Some((_, me, _)) = self.identity() else { return };
        for message in messages.iter().filter(|message| message.to.is_none_or(|to| to == me)) {
            self.push(Push::E2ee { from: from.to_string(), data: message.data.clone() });
        }
    }
}

fn read(messages: Vec<plenary_protocol::KeyMessage>) -> Result<Arc<[KeyMessage]>, ProtocolError> {
    let broadcasts = messages.iter().filter(|message| message.to.is_none()).count();
    if messages.len() > MESSAGES_MAX || broadcasts > BROADCASTS_MAX {
        let message = format!(
            "`messages` is too long: send at most {MESSAGES_MAX} in one request, and at most {BROADCASTS_MAX} without `to`"
        );
        return Err(field_error(ErrorCode::InvalidField, "messages", "too_many", message));
    }
    let read_one = |(index, plenary_protocol::KeyMessage { to, data })| {
        let invalid = |field: &str, fault: &str| {
            let path = format!("messages.{index}.{field}");
            field_error(ErrorCode::InvalidField, &path, "invalid", format!("`{path}` {fault}"))
        };
        if data.len() > DATA_BYTES_MAX {
            return Err(invalid("data", &format!("is too long: send at most {DATA_BYTES_MAX} bytes")));
        }
        let to = to
            .map(|to| input::id(&to).ok_or_else(|| invalid("to", "is not a participant id: take it from the roster")));
        Ok(KeyMessage { to: to.transpose()?, data })
    };
    messages.into_iter().enumerate().map(read_one).collect()
}
