//! Validates real-time text.

use plenary_directory::model::RoomId;
use plenary_protocol::{ErrorCode, ProtocolError, RealTimeTextUpdate, Reply};

use super::{Awaits, Output, Session};
use crate::features::captions::routes::MAX_TEXT;
use crate::input;
use crate::signalling::wire::field_error;

/// How clients mark text that they have encrypted end to end.
const CIPHERTEXT_PREFIX: &str = "e2ee:";

/// The maximum size of an encrypted line in bytes. The longest line has 2,709 with its nonce and tag, in Base64.
const CIPHERTEXT_MAX: usize = 3_000;

/// A valid state of a line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct TypedText {
    pub line: u32,
    pub text: String,
    pub is_finished: bool,
    /// The breakout room for which it is meant.
    pub room: Option<RoomId>,
}

impl TypedText {
    /// Whether it has words that a transcript or a stream could show.
    pub(crate) fn is_readable(&self) -> bool {
        !self.text.trim().is_empty() && !self.text.starts_with(CIPHERTEXT_PREFIX)
    }
}

impl Session {
    pub(super) fn type_text(&mut self, id: u64, update: RealTimeTextUpdate) {
        let is_new_line = update.finished && !update.repeated;
        match read(update) {
            Ok(typed) if is_new_line => {
                self.expect_reply(id, Awaits::Directory);
                self.outputs.push_back(Output::TypedLine(typed));
            }
            Ok(typed) => {
                self.expect_reply(id, Awaits::Node);
                self.outputs.push_back(Output::TypedText { id, typed });
            }
            Err(fault) => self.reply_now(id, Reply::Error(fault)),
        }
    }
}

fn read(update: RealTimeTextUpdate) -> Result<TypedText, ProtocolError> {
    let RealTimeTextUpdate { line, text, finished, breakout_room, .. } = update;
    let fits = if text.starts_with(CIPHERTEXT_PREFIX) {
        text.len() <= CIPHERTEXT_MAX
    } else {
        text.chars().count() <= MAX_TEXT
    };
    if !fits {
        let message = format!("`text` is too long: finish a line after at most {MAX_TEXT} characters");
        return Err(field_error(ErrorCode::InvalidField, "text", "too_long", message));
    }
    let no_room = || {
        let message = "`breakout_room` is not a room's id: take it from your entry in the roster";
        field_error(ErrorCode::InvalidField, "breakout_room", "invalid", message)
    };
    let room = breakout_room.map(|room| input::id(&room).ok_or_else(no_room)).transpose()?;
    // A line break could pass for another person's line in a transcript.
    let text = text.replace(|one: char| one.is_control() || matches!(one, '\u{2028}' | '\u{2029}'), " ");
    Ok(TypedText { line, text, is_finished: finished, room })
}
