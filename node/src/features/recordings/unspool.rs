//! Empties the [spool](super::spool), whether or not this node still records. One loop lists the parts in the directory,
//! so that their recordings wait for them. Another uploads them, because a silent storage must not delay the listing.

use std::collections::{BTreeMap, BTreeSet};
use std::future::ready;
use std::io::ErrorKind;
use std::sync::OnceLock;
use std::time::Duration;

use futures_util::{StreamExt, stream};
use plenary_directory::model::Recording;
use plenary_directory::state::{RecordingCommand, Rejection, State};
use tokio::fs::File;
use tokio::time::timeout;
use tokio_util::io::ReaderStream;

use super::assign::is_up;
use super::finish::OFFLINE;
use super::parts::{Failure, count_loss};
use super::spool::Part;
use super::{Recorder, Task};
use crate::ticks;

/// How often the spool is checked, and a failed upload is repeated.
const INTERVAL: Duration = Duration::from_millis(if cfg!(test) { 5 } else { 1_000 });

/// How many parts are listed or uploaded concurrently.
const MAX_CONCURRENT: usize = 8;

/// An upload may take this long, and a second more for each [`SLOWEST_RATE`] bytes. The bucket's client would wait
/// for minutes on a connection that died during an outage.
const UPLOAD_TIMEOUT: Duration = Duration::from_secs(20);
const SLOWEST_RATE: u64 = 100_000;

const READ_SIZE: usize = 128 << 10;

/// The bytes that a recording may keep in the spool while a quota refuses its parts. The rest is for outages.
const OVER_QUOTA_MAX: u64 = 512 << 20;

/// The problem shown to hosts while another node has parts in its spool.
const WAITING: &str = "some parts are waiting for the storage";

impl Recorder {
    pub(super) async fn empty_spool(&self) {
        if self.spool.is_readable {
            self.report_vanished_parts().await;
        }
        let list = async {
            loop {
                metrics::gauge!("plenary_recording_spool_bytes").set(self.spool.bytes() as f64);
                self.list_spooled_parts().await;
                ticks::next(INTERVAL).await;
            }
        };
        let upload = async {
            loop {
                self.upload_spooled_parts().await;
                ticks::next(INTERVAL).await;
            }
        };
        tokio::join!(list, upload);
    }

    /// Gives up the listed parts whose files are gone, as they are after a backup was restored.
    async fn report_vanished_parts(&self) {
        let state = self.directory.read_local();
        let present: BTreeSet<_> = self.spool.parts().iter().map(|part| (part.task.recording, part.start_ms)).collect();
        let own = state.all_spooled_parts().filter(|(_, _, node)| *node == self.node);
        let vanished = own.filter(|(one, time, _)| !present.contains(&(one.id, time.start)));
        // A listed part needs no assignment.
        let vanished: Vec<_> =
            vanished.map(|(one, time, _)| (Task { recording: one.id, meeting: one.meeting, epoch: 0 }, time)).collect();
        drop(state);
        for (task, time) in vanished {
            self.lose(task, time, "its file is not in the spool").await;
        }
    }

    /// Lists the parts that the directory doesn't know, and deletes those that it has no use for.
    pub(super) async fn list_spooled_parts(&self) {
        let (mut parts, state) = (self.spool.parts(), self.directory.read_local());
        parts.retain(|part| !is_expected(&state, part));
        drop(state);
        stream::iter(parts).for_each_concurrent(MAX_CONCURRENT, |part| self.list(part)).await;
    }

    async fn list(&self, part: Part) {
        let Part { task: task @ Task { recording, meeting, epoch }, start_ms, end_ms, .. } = part;
        if self.directory.read_local().lists_spooled_parts() {
            let command = RecordingCommand::SpoolPart { meeting, recording, epoch, start_ms, end_ms, node: self.node };
            match self.propose(task, command).await {
                // An archived meeting can't be restored without the storage, or while memory is low.
                Ok(()) | Err(Rejection::Archived | Rejection::MemoryLow { .. }) => return,
                // The part is stored, or it reaches into the time of the next node and is part of the handover's gap.
                Err(Rejection::AlreadyExists | Rejection::AssignmentNotCurrent) => {}
                Err(rejection) => self.lose(task, part.time(), &rejection.to_string()).await,
            }
        } else if self.directory.read_local().recording(meeting, recording).is_some() {
            count_loss(task, "its recording was reassigned before the cluster version was raised");
        }
        self.spool.remove(&part).await;
    }

    /// Uploads parts until one fails, and tells the hosts why theirs are waiting.
    async fn upload_spooled_parts(&self) {
        let (mut parts, state) = (self.spool.parts(), self.directory.read_local());
        parts.retain(|part| is_expected(&state, part));
        drop(state);
        let mut waiting: BTreeMap<Task, u64> = BTreeMap::new();
        // Each part with the size of its recording's parts up to it.
        let with_backlog = |part: Part| {
            let bytes = waiting.entry(part.task).or_default();
            *bytes += part.size;
            (part, *bytes)
        };
        let parts: Vec<(Part, u64)> = parts.into_iter().map(with_backlog).collect();
        let outage = OnceLock::new();
        let uploads = stream::iter(parts).take_while(|_| ready(outage.get().is_none()));
        let uploads = uploads.map(|(part, backlog)| self.upload(part, backlog, &outage));
        let over_quota: BTreeMap<Task, String> =
            uploads.buffer_unordered(MAX_CONCURRENT).filter_map(ready).collect().await;
        for task in waiting.into_keys() {
            self.report(task, over_quota.get(&task).or_else(|| outage.get()).map(String::as_str)).await;
        }
    }

    /// Notes a failure of the storage in `outage`. Returns the quota that keeps the part waiting, if there is one.
    async fn upload(&self, part: Part, backlog: u64, outage: &OnceLock<String>) -> Option<(Task, String)> {
        let attempt = async {
            let file = File::open(self.spool.path(&part)).await.map_err(|error| {
                if error.kind() == ErrorKind::NotFound {
                    Failure::Unreadable
                } else {
                    Failure::Unstored(error.to_string())
                }
            })?;
            self.store_part(part, ReaderStream::with_capacity(file, READ_SIZE).boxed()).await
        };
        let deadline = UPLOAD_TIMEOUT + Duration::from_secs(part.size / SLOWEST_RATE);
        match timeout(deadline, attempt).await.unwrap_or_else(|_| Err(Failure::silent())) {
            Ok(()) => {}
            Err(Failure::OverQuota(quota)) if backlog < OVER_QUOTA_MAX && !self.has_waited(part.task) => {
                return Some((part.task, quota));
            }
            Err(Failure::OverQuota(quota)) => self.lose(part.task, part.time(), &quota).await,
            Err(Failure::Unreadable) => self.lose(part.task, part.time(), "its file in the spool is unreadable").await,
            Err(Failure::Unstored(problem)) => {
                outage.get_or_init(|| problem);
                return None;
            }
            // The directory has changed, and the other loop finds out what that means for the part.
            Err(Failure::Replaced) => return None,
        }
        self.spool.remove(&part).await;
        None
    }

    /// Whether the recording has ended more than `recording.wait_seconds` ago.
    pub(super) fn has_waited(&self, task: Task) -> bool {
        let state = self.directory.read_local();
        let ended_at = state.recording(task.meeting, task.recording).and_then(|one| one.ended_at);
        ended_at.is_some_and(|at| Duration::from_millis(self.clock.now().millis_since(at)) >= self.settings.wait)
    }

    /// Waits until no spool has a part of the recording, or it is reassigned. The parts of removed nodes are lost.
    pub(super) async fn until_unspooled(&self, task: Task) {
        loop {
            let state = self.directory.read_local();
            let Some(recording) = task.find(&state) else { return };
            let spooled: Vec<_> = state.spooled_parts(recording).collect();
            let has_own = self.spool.has(task.recording);
            if spooled.is_empty() && !has_own {
                return;
            }
            if !has_own {
                let are_up = spooled.iter().all(|(_, node)| is_up(&state, *node));
                self.report(task, Some(if are_up { WAITING } else { OFFLINE })).await;
            }
            for (time, node) in spooled {
                if !state.is_member(node) {
                    self.lose(task, time, "the node with the spool was removed").await;
                }
            }
            drop(state);
            ticks::next(INTERVAL).await;
        }
    }
}

/// Whether the directory would accept a spooled part.
fn is_expected(state: &State, part: &Part) -> bool {
    let is_listed = |one: &Recording| state.is_spooled(one, &part.time());
    if state.lists_spooled_parts() {
        state.recording(part.task.meeting, part.task.recording).is_some_and(is_listed)
    } else {
        part.task.find(state).is_some()
    }
}
