//! The error for a client that would exceed a limit of connections.

use std::time::Duration;

use crate::http::problem::{Code, Problem};
use crate::limits::concurrency::Full;

/// How long a refused client should wait before trying again.
const RETRY_AFTER: Duration = Duration::from_secs(10);

pub(crate) fn refusal(full: Full) -> Problem {
    let (code, message) = match full {
        Full::Caller => (
            Code::RateLimitExceeded,
            "too many connections from your network address are open: close some, or try again later",
        ),
        Full::Node => (Code::NodeFull, "this node is full: join through another node, or try again later"),
    };
    Problem { retry_after: Some(RETRY_AFTER), ..Problem::new(code, message) }
}
