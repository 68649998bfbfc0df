//! Requests about whiteboards, and data messages.

use std::collections::BTreeSet;
use std::sync::Arc;

use plenary_directory::model::{ParticipantId, WhiteboardId};
use plenary_directory::state::{Command, WhiteboardCommand};
use plenary_protocol::{ErrorCode, FieldError, ProtocolError, Reply};
use serde_json::{Map, Value};

use super::{Awaits, Output, Session};
use crate::input;
use crate::room_bus::Element;
use crate::signalling::wire::{error, field_error};

/// The maximum length of the topic of a message, in characters.
const TOPIC_MAX: usize = 64;

/// The maximum size of the content of a message, in bytes of JSON.
const PAYLOAD_BYTES_MAX: usize = 4_000;

/// An operation on a whiteboard.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum WhiteboardRequest {
    /// Subscribe to its elements and to all later changes.
    Open {
        /// The hashes of the element versions that the client already has.
        known: BTreeSet<u32>,
    },
    /// Unsubscribe.
    Close,
    /// Draw these elements.
    Draw(Vec<Element>),
}

impl Session {
    pub(super) fn send_data(&mut self, id: u64, topic: String, payload: Value, to: Option<&str>) {
        let length = topic.chars().count();
        let fault = if length == 0 || length > TOPIC_MAX {
            Some(("topic", format!("`topic` must have 1 to {TOPIC_MAX} characters")))
        } else if payload.to_string().len() > PAYLOAD_BYTES_MAX {
            Some(("payload", format!("`payload` is too long: send at most {PAYLOAD_BYTES_MAX} bytes of JSON")))
        } else {
            None
        };
        if let Some((path, message)) = fault {
            return self.reply_now(id, Reply::Error(field_error(ErrorCode::InvalidField, path, "invalid", message)));
        }
        if let Some(to) = self.recipient(id, to) {
            self.expect_reply(id, Awaits::Node);
            self.outputs.push_back(Output::Data { id, topic, payload, to });
        }
    }

    /// Reads the recipient of a private notice. Returns `None` after replying with an error if it is invalid.
    pub(super) fn recipient(&mut self, id: u64, to: Option<&str>) -> Option<Option<ParticipantId>> {
        let recipient = to.map(input::id::<ParticipantId>);
        if recipient == Some(None) {
            let message = "`to` is not a participant id: take it from the roster";
            self.reply_now(id, Reply::Error(field_error(ErrorCode::InvalidField, "to", "invalid", message)));
            return None;
        }
        Some(recipient.flatten())
    }

    pub(super) fn use_whiteboard(&mut self, id: u64, whiteboard: &str, request: WhiteboardRequest) {
        let Some(whiteboard) = input::id::<WhiteboardId>(whiteboard) else {
            return self.reply_now(id, Reply::Error(whiteboard_not_found()));
        };
        self.expect_reply(id, Awaits::Node);
        self.outputs.push_back(Output::Whiteboard { id, whiteboard, request });
    }

    pub(super) fn draw(&mut self, id: u64, whiteboard: &str, elements: Vec<Map<String, Value>>) {
        let Some((_, me, _)) = self.identity() else { return };
        let read = |(index, element)| Element::read(element, me, &format!("elements.{index}"));
        match elements.into_iter().enumerate().map(read).collect() {
            Ok(elements) => self.use_whiteboard(id, whiteboard, WhiteboardRequest::Draw(elements)),
            Err(FieldError { path, code, message }) => {
                self.reply_now(id, Reply::Error(field_error(ErrorCode::InvalidField, &path, &code, message)));
            }
        }
    }

    pub(super) fn turn_slide(&mut self, id: u64, whiteboard: &str, page: u16) {
        let Some(whiteboard) = input::id::<WhiteboardId>(whiteboard) else {
            return self.reply_now(id, Reply::Error(whiteboard_not_found()));
        };
        self.propose(id, Awaits::Directory, |meeting, me, _| {
            let (page, presenter) = (Some(page), Some(me));
            Command::Whiteboard(WhiteboardCommand::ShowSlide { meeting, whiteboard, page, presenter, opens: false })
        });
    }

    /// Handles the result of an [`Output::Data`] or [`Output::Whiteboard`], by the id of its request.
    pub(crate) fn handle_decided(&mut self, id: u64, outcome: Result<(), ProtocolError>) {
        self.resolve_id(id, Awaits::Node, outcome.map_or_else(Reply::Error, |()| Reply::Ok));
    }

    /// Handles notifications about open whiteboards, in JSON.
    pub(crate) fn handle_drawings(&mut self, drawings: Vec<Arc<str>>) {
        drawings.into_iter().for_each(|drawing| self.push_shared(drawing));
    }
}

pub(crate) fn whiteboard_not_found() -> ProtocolError {
    let message = "there is no whiteboard with this id: take it from the `whiteboards` notification";
    error(ErrorCode::WhiteboardNotFound, message)
}
