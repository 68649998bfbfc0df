//! Learns that the nodes' own URLs are unreachable.
//!
//! Clients of Plenary 0.4 and older wait seconds for such a URL, and then return. After one has done so, all of them are
//! sent through `SITE/node/ID`. Newer clients try both ways at once.

use std::collections::VecDeque;
use std::time::Duration;

use parking_lot::Mutex;
use plenary_directory::model::ParticipantId;
use tokio::time::Instant;

/// How long it takes until the URLs get another try.
const MEMORY: Duration = Duration::from_mins(30);

/// In a rush, clients also return from a long queue. By then, they are no longer among this many redirects.
const REMEMBERED: usize = 32;

/// A later join is a new attempt, and no return from a redirect.
const RETURN_TIME: Duration = Duration::from_secs(30);

#[derive(Debug, Default)]
pub(crate) struct Redirects {
    latest: Mutex<VecDeque<(ParticipantId, Instant)>>,
    failed_at: Mutex<Option<Instant>>,
}

impl Redirects {
    pub(crate) fn record(&self, participant: ParticipantId) {
        let mut latest = self.latest.lock();
        latest.truncate(REMEMBERED - 1);
        latest.push_front((participant, Instant::now()));
    }

    /// Whether redirects fail. `insists` is a participant who joins here and accepts no redirect.
    pub(crate) fn fail(&self, insists: Option<ParticipantId>) -> bool {
        let has_returned = self.latest.lock().iter().any(|(id, at)| insists == Some(*id) && at.elapsed() < RETURN_TIME);
        let mut failed_at = self.failed_at.lock();
        *failed_at = has_returned.then(Instant::now).or(*failed_at);
        failed_at.is_some_and(|at| at.elapsed() < MEMORY)
    }
}
