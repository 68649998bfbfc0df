//! The end of a session, for which the client always gets a reason.

use plenary_protocol::{Close, Push};

use super::{Output, Phase, Session};

impl Session {
    /// Handles a newer session of the same participant.
    pub(crate) fn handle_replaced(&mut self) {
        self.close("session_replaced", "you joined again from another connection", false, false);
    }

    /// Handles a client that resumed this session elsewhere but did not close it in time. The client may have abandoned
    /// the new session, for example on a slow connection, and then has to join again.
    pub(crate) fn handle_continued(&mut self) {
        self.close(
            "session_continued",
            "this session has moved to another connection: join again if that connection is lost",
            true,
            false,
        );
    }

    /// Handles the removal of the participant by a host.
    pub(crate) fn handle_removed(&mut self) {
        self.close("removed", "a host removed you from the meeting", false, false);
    }

    /// Handles the shutdown of the node.
    pub(crate) fn handle_shutdown(&mut self) {
        self.close("shutting_down", "this node is shutting down: join again through another node", true, false);
    }

    /// Handles a client that sends nothing, not even pongs.
    pub(crate) fn handle_silence(&mut self) {
        self.close("too_slow", "nothing has arrived from you for a long time: join again", true, true);
    }

    /// Handles a standby client that has not sent a new ticket in time.
    pub(crate) fn handle_expiry(&mut self) {
        self.close("NOT_JOINED", "no new ticket has arrived in time: stand by again", true, true);
    }

    /// Handles data that is not a valid message. `status` is the WebSocket status code for the error.
    pub(crate) fn handle_unreadable(&mut self, status: u16, message: &str) {
        self.close_with(status, "MALFORMED_MESSAGE", message, true, true);
    }

    pub(super) fn close(&mut self, code: &str, message: impl Into<String>, rejoin: bool, left: bool) {
        self.close_with(status(code), code, message, rejoin, left);
    }

    fn close_with(&mut self, status: u16, code: &str, message: impl Into<String>, rejoin: bool, left: bool) {
        if matches!(self.phase, Phase::Closed) {
            return;
        }
        self.push(Push::Closed(Close { code: code.to_owned(), message: message.into(), rejoin }));
        self.outputs.push_back(Output::Close { left, status, reason: code.to_owned() });
        self.phase = Phase::Closed;
    }
}

/// The WebSocket status code for a close reason. It is 1000 if there was no error.
fn status(code: &str) -> u16 {
    match code {
        "shutting_down" => 1001,
        "NOT_JOINED" | "too_slow" => 1008,
        "MESSAGE_TOO_LARGE" => 1009,
        "media_failed" => 1011,
        _ => 1000,
    }
}
