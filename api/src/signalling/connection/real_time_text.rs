//! Passes real-time text to the room bus, and finished lines also to the transcript.

use std::sync::Arc;
use std::time::Duration;

use plenary_directory::model::{Caption, CaptionSource, Timestamp};
use plenary_directory::state::{CaptionCommand, CaptionWriter, Command};
use plenary_protocol::{ErrorCode, ProtocolError, Push, RealTimeTextInfo};

use super::{Completed, Connection, now};
use crate::room_bus::{NoticeContent, RoomNotice};
use crate::signalling::pace::CHANGE;
use crate::signalling::session::TypedText;
use crate::signalling::wire::{error, field_error, rejected};

/// The minimum average interval between a client's updates, and its burst allowance.
const INTERVAL: Duration = Duration::from_millis(100);
const BURST: Duration = Duration::from_secs(2);

/// The first cluster version that stores real-time text.
const STORED_SINCE: u8 = 6;

impl<Tx, Rx> Connection<Tx, Rx> {
    /// Sends a line that a later update can make up for, so a busy room may drop it.
    pub(super) fn show_text(&mut self, typed: TypedText) -> Result<(), ProtocolError> {
        let now = now();
        let paid_at = self.text_paid_at.max(now);
        if let Some(wait) = paid_at.checked_duration_since(now + BURST) {
            let retry_after_ms = u64::try_from((wait + INTERVAL).as_millis()).ok();
            let message = "too many `real_time_text` requests: send at most 10 a second, and skip outdated ones";
            return Err(ProtocolError { retry_after_ms, ..error(ErrorCode::RateLimitExceeded, message) });
        }
        self.text_paid_at = paid_at + INTERVAL;
        let began_at = self.line_began_at.unwrap_or_else(|| self.app.services.clock.now());
        self.line_began_at = typed.is_readable().then_some(began_at);
        self.send_text(typed, |push| NoticeContent::Data { push })
    }

    /// Sends a finished line. The reply waits until it is stored, so that a client whose node fails sends it again.
    pub(super) fn finish_line(&mut self, typed: TypedText) {
        self.pace.charge(CHANGE, now());
        let command = self.command_to_store(&typed);
        self.line_began_at = None;
        let sent = self.count_message().and_then(|()| self.send_text(typed, |push| NoticeContent::TypedLine { push }));
        let directory = Arc::clone(&self.app.services.directory);
        self.operations.push_back(Box::pin(async move {
            // The room has read the line, so it has succeeded even if a quota keeps it out of the transcript.
            if let Some(command) = command.filter(|_| sent.is_ok())
                && let Err(error) = directory.propose(command.meeting(), command).await
            {
                tracing::debug!(%error, "real-time text was not stored");
            }
            Completed::Proposed(sent)
        }));
    }

    fn send_text(&self, typed: TypedText, content: fn(Arc<str>) -> NoticeContent) -> Result<(), ProtocolError> {
        let Some((meeting, from, _)) = self.session.identity() else { return Ok(()) };
        let TypedText { line, text, is_finished, room } = typed;
        let state = self.app.directory().read_local();
        let me = state.typist(meeting, from).map_err(rejected)?;
        if me.room != room {
            let message = "you are in another room: set `breakout_room` as in your entry in the roster";
            return Err(field_error(ErrorCode::InvalidField, "breakout_room", "other_room", message));
        }
        let (participant, name, unverified) = (from.to_string(), me.name.clone(), me.is_unverified());
        let info = RealTimeTextInfo { participant, name, unverified, line, text, finished: is_finished };
        let push = serde_json::to_string(&Push::RealTimeText(info)).expect("notifications are plain data").into();
        self.app.services.room_bus.send(RoomNotice { meeting, from, to: None, room, content: content(push) }, now());
        Ok(())
    }

    /// `None` unless speech would be stored. The directory checks that too, but by then the text is in its log.
    fn command_to_store(&self, typed: &TypedText) -> Option<Command> {
        let (meeting, me, _) = self.session.identity()?;
        let (state, at) = (self.app.directory().read_local(), self.app.services.clock.now());
        if !typed.is_readable()
            || state.cluster_version() < STORED_SINCE
            || !state.stores_speech(meeting, me, typed.room)
        {
            return None;
        }
        // A line counts from its end, unless that would take what was typed in a pause or without consent into a recording.
        let is_partly_recorded = |began_at: &Timestamp| {
            let mut here = state.running_recordings_of(meeting).filter(|one| one.room == typed.room);
            here.any(|one| !state.is_recorded_throughout(one, Some(me), *began_at, at))
        };
        let line = Caption {
            participant: Some(me),
            name: String::new(),
            text: typed.text.trim().to_owned(),
            start: self.line_began_at.filter(is_partly_recorded).unwrap_or(at),
            end: at,
            language: None,
            source: CaptionSource::RealTimeText,
            room: typed.room,
            number: 0,
            writer: None,
            is_untimed: true,
        };
        Some(Command::Caption(CaptionCommand::Add { meeting, writer: CaptionWriter::Typist(me), captions: vec![line] }))
    }
}
