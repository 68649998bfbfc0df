//! A follower's responses to append requests.
//!
//! openraft holds back every response until all earlier entries are synced, even the response to a heartbeat. Slow
//! disks would thus cost the leader its lease. A heartbeat only asks whether the follower still has the same vote and
//! the entries that it has acknowledged before, so it is answered without the sync.

use std::future::pending;
use std::time::Duration;

use openraft::Instant as _;
use openraft::errors::RaftError;
use openraft::raft::{AppendEntriesRequest, AppendError};
use plenary_directory::planted;
use tokio::sync::oneshot;

use super::node::RaftNode;
use super::wire::AppendReply;
use crate::runtime::{Instant, now, sleep_until};
use crate::types::{LogId, TypeConfig, Vote};

/// How long a heartbeat waits for openraft's own response.
const SYNC_WAIT: Duration = Duration::from_millis(50);

/// A disk that completes no sync in this time is stalled, and not just slow. Heartbeats then wait for it, so that the
/// leader refuses writes that it can't commit, and eventually declares this node down.
pub(super) const STALL_TIMEOUT: Duration = Duration::from_secs(4);

/// What this process has last reported as durable.
#[derive(Debug, Clone, Copy)]
pub(super) struct Acknowledged {
    vote: Vote,
    last: Option<LogId>,
    at: Instant,
}

impl RaftNode {
    pub(super) async fn handle_append(
        &self,
        request: AppendEntriesRequest<TypeConfig>,
    ) -> Result<AppendReply, RaftError<TypeConfig>> {
        let (vote, last) = (request.vote, request.entries.last().map(|entry| entry.log_id).or(request.prev_log_id));
        let is_heartbeat = request.entries.is_empty() && !planted!(HeartbeatAwaitsSync);
        let response = tokio::select! {
            biased;
            response = self.raft.append_entries(request) => response?,
            () = self.confirm(vote, last), if is_heartbeat => return Ok(AppendReply::Success),
        };
        Ok(match response {
            Ok(accepted) if accepted < last => AppendReply::PartialSuccess(accepted),
            Ok(_) => {
                let mut acknowledged = self.acknowledged.lock();
                let before = acknowledged.filter(|before| before.vote == vote).and_then(|before| before.last);
                *acknowledged = Some(Acknowledged { vote, last: last.max(before), at: now() });
                AppendReply::Success
            }
            Err(AppendError::Conflict { .. }) => AppendReply::Conflict,
            Err(AppendError::HigherVote(vote)) => AppendReply::HigherVote(vote),
        })
    }

    /// Appends entries from a feeder, and returns whether they were accepted. They are committed already, so nobody
    /// depends on a slow sync, and waiting for it would let this node's lease run out.
    pub(super) async fn append_committed(&self, request: AppendEntriesRequest<TypeConfig>) -> bool {
        let vote = request.vote;
        let accepted = async {
            sleep_until(now() + SYNC_WAIT).await;
            // The entries follow committed ones, so only a newer vote makes openraft refuse them.
            self.has_vote(vote).await
        };
        tokio::select! {
            biased;
            response = self.raft.append_entries(request) => matches!(response, Ok(Ok(_))),
            accepted = accepted, if self.sync_time.current() < STALL_TIMEOUT => accepted,
        }
    }

    /// Unlike `with_raft_state`, this logs no error when it is cancelled.
    async fn has_vote(&self, vote: Vote) -> bool {
        let (sender, current) = oneshot::channel();
        drop(self.raft.external_request(|state| sender.send(*state.vote_ref()).unwrap_or_default()).await);
        current.await == Ok(vote)
    }

    /// Resolves only if this node still follows `vote`, and has acknowledged the log up to `last` to that leader.
    async fn confirm(&self, vote: Vote, last: Option<LogId>) {
        sleep_until(now() + SYNC_WAIT).await;
        let acknowledged = self.acknowledged.lock().filter(|one| one.at.elapsed() < STALL_TIMEOUT);
        let is_durable = acknowledged.is_some_and(|one| one.vote == vote && last <= one.last);
        // Linearizable reads rely on this response, so the vote can't come from the metrics, which lag.
        if !is_durable || !self.has_vote(vote).await {
            pending().await
        }
    }
}
