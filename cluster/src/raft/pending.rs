//! The proposals that this leader has appended and not yet applied. A retry waits for the first attempt's result, so
//! that slow commits don't multiply the entries to commit.

use std::collections::BTreeMap;
use std::time::Duration;

use openraft::Instant as _;
use parking_lot::Mutex;
use plenary_directory::model::NodeId;
use plenary_directory::state::ProposalId;
use tokio::sync::oneshot;

use super::wire::ProposeReply;
use crate::runtime::{Instant, now};

type Key = (NodeId, u64, u64);

#[derive(Debug, Default)]
pub(super) struct PendingProposals {
    retries: Mutex<BTreeMap<Key, Vec<oneshot::Sender<ProposeReply>>>>,
    /// The applied revision, and since when an entry has been waiting behind it.
    progress: Mutex<Option<(u64, Instant)>>,
}

/// The first attempt of a proposal. If it is dropped unfinished, its retries get no reply.
pub(super) struct FirstAttempt<'p> {
    pending: &'p PendingProposals,
    key: Key,
    retries: Option<Vec<oneshot::Sender<ProposeReply>>>,
}

impl PendingProposals {
    /// Registers an attempt. If another one is pending, returns the channel for its reply instead.
    pub(super) fn begin(&self, id: ProposalId) -> Result<FirstAttempt<'_>, oneshot::Receiver<ProposeReply>> {
        let (key, mut all) = ((id.proposer, id.epoch, id.sequence), self.retries.lock());
        if let Some(retries) = all.get_mut(&key) {
            let (sender, reply) = oneshot::channel();
            retries.push(sender);
            return Err(reply);
        }
        all.insert(key, Vec::new());
        Ok(FirstAttempt { pending: self, key, retries: None })
    }

    pub(super) fn len(&self) -> usize {
        self.retries.lock().len()
    }

    /// How long entries have been waiting without any commit. Call this before each append.
    pub(super) fn stalled_for(&self, applied: u64, last_log: u64) -> Duration {
        let mut progress = self.progress.lock();
        progress.take_if(|(revision, _)| *revision != applied || last_log <= applied);
        progress.get_or_insert_with(|| (applied, now())).1.elapsed()
    }
}

impl FirstAttempt<'_> {
    pub(super) fn finish(mut self, reply: &ProposeReply) {
        self.retries = self.pending.retries.lock().remove(&self.key);
        for retry in self.retries.iter_mut().flat_map(|retries| retries.drain(..)) {
            drop(retry.send(reply.clone()));
        }
    }
}

impl Drop for FirstAttempt<'_> {
    fn drop(&mut self) {
        if self.retries.is_none() {
            self.pending.retries.lock().remove(&self.key);
        }
    }
}
