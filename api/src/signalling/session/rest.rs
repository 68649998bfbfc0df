//! REST API requests that arrive over signalling.

use plenary_protocol::{ErrorCode, MAX_FRAME_BYTES, Reply};
use serde_json::Value;

use super::{Awaits, Output, Session};
use crate::signalling::wire::error;

/// The maximum number of concurrent requests. Their responses can be large, and are buffered behind earlier ones.
const MAX_IN_PROGRESS: usize = 8;

/// The maximum number and total size of queued requests. The limits match a client's burst allowance.
const MAX_WAITING: usize = 400;
const MAX_WAITING_BYTES: usize = MAX_FRAME_BYTES;

/// A REST API request about the meeting, as the client sent it.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct RestRequest {
    /// The HTTP method.
    pub method: String,
    /// The path relative to the meeting's path, including the query.
    pub path: String,
    /// The body; `null` if there is none.
    pub body: Value,
    /// The value of the header `Idempotency-Key`.
    pub idempotency_key: Option<String>,
}

impl Session {
    /// Starts or queues a request. Meanwhile, the client can send other requests, such as those for its media.
    pub(super) fn request_rest(&mut self, id: u64, request: RestRequest, bytes: usize) {
        let waiting_bytes: usize = self.waiting_rest.iter().map(|(_, bytes)| bytes).sum();
        let has_room = self.waiting_rest.len() < MAX_WAITING && waiting_bytes + bytes <= MAX_WAITING_BYTES;
        // A request that starts immediately needs no room in the queue.
        if !has_room && self.rest_in_progress() >= MAX_IN_PROGRESS {
            let message = "too many `rest` requests are waiting: wait for the responses to earlier ones";
            return self.reply_now(id, Reply::Error(error(ErrorCode::RateLimitExceeded, message)));
        }
        self.expect_reply(id, Awaits::Rest);
        self.waiting_rest.push_back((request, bytes));
        self.begin_rest();
    }

    /// Handles the response to the oldest pending [`Output::Rest`].
    pub(crate) fn handle_response(&mut self, response: Reply) {
        self.resolve(Awaits::Rest, response);
    }

    /// Returns the requests that have not been started when the connection ends. This includes those that became ready
    /// while the last response was being sent.
    pub(crate) fn take_waiting_rest(&mut self) -> Vec<RestRequest> {
        let begun = |output: Output| if let Output::Rest(request) = output { Some(request) } else { None };
        let waiting = self.waiting_rest.drain(..).map(|(request, _)| request);
        self.outputs.drain(..).filter_map(begun).chain(waiting).collect()
    }

    /// Starts queued requests as earlier ones finish.
    pub(super) fn begin_rest(&mut self) {
        while self.rest_in_progress() < MAX_IN_PROGRESS
            && let Some((request, _)) = self.waiting_rest.pop_front()
        {
            self.outputs.push_back(Output::Rest(request));
        }
    }

    /// The number of requests that have started but whose responses have not been sent.
    fn rest_in_progress(&self) -> usize {
        let all = self.pending_replies.iter().filter(|pending| pending.awaits == Awaits::Rest).count();
        all - self.waiting_rest.len()
    }
}
