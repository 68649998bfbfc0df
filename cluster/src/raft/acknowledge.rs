//! A follower's responses to append requests.
//!
//! openraft answers a heartbeat without waiting for the sync of later entries, so slow disks don't cost the leader its
//! lease. This module adds the limit of that: a node with a stalled disk must not look healthy.

use std::time::Duration;

use openraft::errors::RaftError;
use openraft::raft::{AppendEntriesRequest, AppendError};
use tokio::sync::oneshot;

use super::node::RaftNode;
use super::wire::AppendReply;
use crate::runtime::{now, sleep_until};
use crate::types::{TypeConfig, Vote};

/// How long to wait for a sync before looking again.
const SYNC_WAIT: Duration = Duration::from_millis(50);

/// A disk that completes no sync in this time is stalled, and not just slow. Heartbeats then wait for it, so that the
/// leader refuses writes that it can't commit, and eventually declares this node down.
pub(super) const STALL_TIMEOUT: Duration = Duration::from_secs(4);

impl RaftNode {
    pub(super) async fn handle_append(
        &self,
        request: AppendEntriesRequest<TypeConfig>,
    ) -> Result<AppendReply, RaftError<TypeConfig>> {
        let last = request.entries.last().map(|entry| entry.log_id).or(request.prev_log_id);
        let response = self.raft.append_entries(request).await?;
        while self.sync_time.running() >= STALL_TIMEOUT {
            sleep_until(now() + SYNC_WAIT).await;
        }
        Ok(match response {
            Ok(accepted) if accepted < last => AppendReply::PartialSuccess(accepted),
            Ok(_) => AppendReply::Success,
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
}
