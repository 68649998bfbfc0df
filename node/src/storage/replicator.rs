//! Reconciles this node's objects with the directory: restores missing copies and deletes surplus ones. Failed work is
//! retried automatically, since the remaining work is always derived from the directory.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::future::join_all;
use futures_util::{FutureExt, StreamExt, stream};
use plenary_directory::directory::ProposeError;
use plenary_directory::model::{NodeId, NodeStatus, ObjectId, StoredObject};
use plenary_directory::state::{Command, ObjectCommand, State};
use tokio::sync::{Mutex, watch};
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use super::backend::Fault;
use super::duties::{Backlog, Duties, Situation, lacks_copies};
use super::inventory::{Counts, Inventory};
use super::jobs::Job;
use super::records::{RecordKey, Task, compute};
use super::throttle::Throttle;
use super::{ObjectStorage, Timing};
use crate::ticks;

/// How many objects are copied at the same time.
pub(super) const MAX_CONCURRENT_COPIES: usize = 8;

/// The limits of this node's background work, in bytes per second.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Rates {
    /// For new copies, repairs and the move to a bucket.
    pub(crate) copy: u64,
    /// 0 turns the scrub off.
    pub(crate) scrub: u64,
}

/// Maintains the copies on this node.
pub(crate) struct Replicator {
    pub(super) storage: ObjectStorage,
    pub(super) throttle: Throttle,
    pub(super) scrub_throttle: Option<Throttle>,
    pub(super) timing: Timing,
    /// Objects that are being copied to this node: they must not be deleted here meanwhile.
    arriving: Mutex<BTreeSet<ObjectId>>,
    /// Objects without an intact copy, and when to check them again.
    damaged: Mutex<BTreeMap<ObjectId, Instant>>,
    /// How many times this node has checked for missing copies.
    pub(super) looks: watch::Sender<usize>,
}

/// The result of one round of replication.
struct Progress {
    /// Whether anything has changed, so that there may be more to do.
    has_changed: bool,
    /// The number of objects for which some node had to make a copy.
    lacking: usize,
}

/// Tracks which nodes are down, and for how long.
#[derive(Debug, Default)]
struct Absences {
    /// When this node saw each of the others go down.
    since: BTreeMap<NodeId, Instant>,
    /// The nodes that have been down for so long that their copies are replaced.
    gone: BTreeSet<NodeId>,
    /// When the wait for the missing copies began: the last change of nodes, or the last time that no copy was missing.
    changed: Option<Instant>,
    /// All nodes as of `changed`.
    nodes: BTreeSet<NodeId>,
    /// [`State::up_nodes`] at the last update.
    up: Arc<BTreeMap<NodeId, u64>>,
}

impl Absences {
    /// Applies the current status of the nodes. Returns whether to check for missing copies now.
    fn update(&mut self, state: &State, now: Instant, after: Duration) -> bool {
        let before = std::mem::replace(&mut self.up, Arc::clone(state.up_nodes()));
        if Arc::ptr_eq(&before, &self.up) && self.since.len() == self.gone.len() {
            return false;
        }
        let down: BTreeSet<NodeId> =
            state.nodes().filter(|node| node.status == NodeStatus::Down).map(|node| node.id).collect();
        // A node that has returned can take the copies that could not be made while it was down.
        let has_returned = self.since.keys().any(|node| !down.contains(node));
        self.since.retain(|node, _| down.contains(node));
        for node in &down {
            self.since.entry(*node).or_insert(now);
        }
        let is_gone = |(_, since): &(&NodeId, &Instant)| now.saturating_duration_since(**since) >= after;
        let gone: BTreeSet<NodeId> = self.since.iter().filter(is_gone).map(|(node, _)| *node).collect();
        let nodes: BTreeSet<NodeId> = state.nodes().map(|node| node.id).collect();
        let is_changed = has_returned || gone != self.gone || nodes != self.nodes;
        if is_changed || self.changed.is_none() {
            (self.gone, self.nodes, self.changed) = (gone, nodes, Some(now));
        }
        is_changed
    }

    /// How many candidates have run out of time to make the missing copies since the last change.
    fn turn(&self, now: Instant, each: Duration) -> usize {
        let since = self.changed.map_or(Duration::ZERO, |changed| now.saturating_duration_since(changed));
        usize::try_from(since.as_millis() / each.as_millis().max(1)).unwrap_or(usize::MAX)
    }
}

impl Replicator {
    pub(crate) fn new(storage: ObjectStorage, rates: Rates, timing: Timing) -> Self {
        let (throttle, looks) = (Throttle::new(rates.copy), watch::Sender::new(0));
        let scrub_throttle = (rates.scrub > 0).then(|| Throttle::new(rates.scrub));
        Self { storage, throttle, scrub_throttle, timing, arriving: Mutex::default(), damaged: Mutex::default(), looks }
    }

    /// Runs until cancelled.
    pub(crate) async fn run(self, cancelled: CancellationToken) {
        let work = join_all([
            self.delete_from_disk().boxed(),
            self.delete_from_bucket().boxed(),
            self.abandon_uploads().boxed(),
            self.replicate().boxed(),
            self.record_missing().boxed(),
            self.repair_damaged().boxed(),
            self.sweep(Some(self.storage.node)).boxed(),
            self.sweep(None).boxed(),
            self.scrub().boxed(),
            self.run_jobs().boxed(),
            self.count().boxed(),
        ]);
        cancelled.run_until_cancelled(work).await;
    }

    /// Runs the jobs that the operator starts.
    async fn run_jobs(&self) {
        let jobs = &self.storage.jobs;
        loop {
            let job = jobs.next().await;
            let outcome = tokio::select! {
                outcome = self.run_job(job) => outcome,
                () = jobs.cancelled() => Err("it was cancelled; run the command again to continue".to_owned()),
            };
            tracing::info!(?job, ?outcome, "a `plenary storage` command has ended");
            jobs.update(|status| status.outcome = Some(outcome));
        }
    }

    async fn run_job(&self, job: Job) -> Result<(), String> {
        let no_bucket = "this node has no bucket: configure `storage.bucket` on all nodes, and restart them";
        let bucket = self.storage.bucket.as_ref().ok_or(no_bucket)?;
        match job {
            Job::Move => self.move_to_bucket(bucket).await,
            Job::CountOrphans | Job::DeleteOrphans => {
                self.handle_kept_orphans(&bucket.backend, job).await.map_err(|error| error.to_string())
            }
        }
    }

    /// Deletes the copy on this node if the directory does not list it and enough other copies exist.
    pub(super) async fn delete_unneeded(&self, Task { meeting, file, object }: &Task) {
        if let Err(fault) = self.delete_copy(object.id, Some((*meeting, *file))).await {
            tracing::warn!(object = %object.id, %fault, "could not delete a copy; the next sweep tries again");
        }
    }

    /// Deletes the copy on this node, unless the `record` still needs it. Returns false if that has to wait.
    pub(super) async fn delete_copy(&self, object: ObjectId, record: Option<RecordKey>) -> Result<bool, Fault> {
        // Hold the lock until the copy is deleted, so that it can't be recreated meanwhile.
        let arriving = self.arriving.lock().await;
        let (state, node) = (self.storage.directory.read_local(), self.storage.node);
        let now = record.and_then(|(meeting, file)| state.object(meeting, file)).filter(|now| now.id == object);
        if now
            .is_some_and(|now| now.place.nodes().contains(&node) || lacks_copies(&state, now, self.storage.max_copies))
        {
            return Ok(true);
        }
        if arriving.contains(&object) || state.shares_disk(node) {
            return Ok(false);
        }
        self.storage.disk.backend.delete(object).await.map(|()| true)
    }

    /// Writes a copy to this node, during which its deletion waits. Returns `None` if the object is deleted already.
    pub(super) async fn receive<T>(&self, task: &Task, write: impl Future<Output = T>) -> Option<T> {
        let id = task.object.id;
        self.arriving.lock().await.insert(id);
        let is_recorded =
            self.storage.directory.read_local().object(task.meeting, task.file).is_some_and(|now| now.id == id);
        let written = if is_recorded { Some(write.await) } else { None };
        self.arriving.lock().await.remove(&id);
        written
    }

    pub(super) fn is_leader(&self) -> bool {
        let status = self.storage.directory.status();
        status.leader == Some(status.node)
    }

    /// Keeps the metrics up to date, even during heavy copying.
    async fn count(&self) {
        let (mut inventory, mut counts) =
            (Inventory::new(self.storage.node, self.storage.max_copies), Counts::default());
        let mut ticks = ticks::interval(self.timing.tick);
        loop {
            ticks.tick().await;
            let state = self.storage.directory.read_local();
            if !inventory.skip_to(&state) {
                (counts, inventory) = compute(move || (inventory.update(state), inventory)).await;
            }
            let Counts { held, held_bytes, lacking, unavailable } = counts;
            for (name, value) in [
                ("plenary_storage_objects", held as f64),
                ("plenary_storage_bytes", held_bytes as f64),
                ("plenary_storage_lacking_copies", lacking as f64),
                ("plenary_storage_unavailable_files", unavailable as f64),
                ("plenary_storage_damaged_copies", self.storage.findings.damaged() as f64),
            ] {
                metrics::gauge!(name).set(value);
            }
        }
    }

    /// Restores missing copies and releases surplus ones.
    async fn replicate(&self) {
        let (mut absences, mut backlog) = (Absences::default(), Backlog::default());
        let mut ticks = ticks::interval(self.timing.tick);
        let (mut next, mut lacking) = (Instant::now(), 0);
        loop {
            let now = ticks.tick().await;
            let state = self.storage.directory.read_local();
            let is_changed = absences.update(&state, now, self.timing.absence);
            let mut has_news = false;
            if is_changed || !backlog.skip_to(&state) {
                let (gone, max_copies) = (absences.gone.clone(), self.storage.max_copies);
                (has_news, backlog) = compute(move || (backlog.update(&state, &gone, max_copies), backlog)).await;
            }
            if !is_changed && !has_news && now < next {
                continue;
            }
            if lacking == 0 {
                absences.changed = Some(now);
            }
            let (this, situation) = (self.storage.node, self.situation(&absences, now).await);
            let duties;
            (duties, backlog) = compute(move || (backlog.duties(this, &situation), backlog)).await;
            let progress = self.work(duties).await;
            lacking = progress.lacking;
            next = Instant::now() + if progress.has_changed { Duration::ZERO } else { self.timing.check };
            self.looks.send_modify(|looks| *looks += 1);
        }
    }

    async fn situation(&self, absences: &Absences, now: Instant) -> Situation {
        let mut damaged = self.damaged.lock().await;
        damaged.retain(|_, until| *until > now);
        Situation { turn: absences.turn(now, self.timing.check), postponed: damaged.keys().copied().collect() }
    }

    /// Carries out one round of the plan.
    async fn work(&self, Duties { mut fetch, take_over, release, lacking }: Duties) -> Progress {
        // Missing copies come first. A node without room leaves the others where they are, which needs no warning.
        let has_room = |task: &Task| self.storage.disk.backend.check_room(task.object.size).is_ok();
        fetch.extend(take_over.into_iter().filter(has_room));
        let is_full = AtomicBool::new(false);
        // Stop copying after a while, so that the next plan uses the current state.
        let fetched = stream::iter(fetch).take_until(sleep(self.timing.check)).map(|task| self.fetch(task, &is_full));
        let fetched: Vec<bool> = fetched.buffer_unordered(MAX_CONCURRENT_COPIES).collect().await;
        let released = stream::iter(release).map(|task| self.release(task));
        let released: Vec<bool> = released.buffer_unordered(MAX_CONCURRENT_COPIES).collect().await;
        Progress { has_changed: fetched.into_iter().chain(released).any(|is_done| is_done), lacking }
    }

    /// Copies an object to this node, unless `is_full` is set. Returns whether anything has changed.
    async fn fetch(&self, task: Task, is_full: &AtomicBool) -> bool {
        let id = task.object.id;
        let state = self.storage.directory.read_local();
        let is_as_planned = |now: &StoredObject| now.id == id && now.place == task.object.place;
        if !state.object(task.meeting, task.file).is_some_and(is_as_planned) {
            // The object was deleted meanwhile, or another node has made the copy.
            return true;
        }
        if is_full.load(Ordering::Relaxed) {
            return false;
        }
        let Some(Err(fault)) = self.receive(&task, self.copy_here(&task)).await else {
            // The object may have been deleted during the copy. If so, delete the new copy too.
            self.delete_unneeded(&task).await;
            return true;
        };
        match fault {
            Fault::Full { .. } if is_full.swap(true, Ordering::Relaxed) => {}
            Fault::Full { .. } => tracing::warn!(%fault, "this node can't store copies of files"),
            Fault::Damaged { .. } => {
                tracing::warn!(%fault, object = %id, "a file can't be copied, since no copy of it is intact");
                self.damaged.lock().await.insert(id, Instant::now() + self.timing.sweep);
            }
            Fault::Missing | Fault::Failed(_) => tracing::info!(%fault, object = %id, "could not copy an object"),
        }
        false
    }

    /// Copies an object to this node, and records the new copy in the directory.
    async fn copy_here(&self, Task { meeting, file, object }: &Task) -> Result<(), Fault> {
        let damaged = self.copy_from_any(object).await?;
        metrics::counter!("plenary_storage_copied_bytes_total").increment(object.size);
        let (meeting, file, object, node) = (*meeting, *file, object.id, self.storage.node);
        self.propose(ObjectCommand::AddCopy { meeting, file, object, node }).await?;
        // Release the damaged copies, now that an intact copy exists.
        for node in damaged {
            self.propose(ObjectCommand::RemoveCopy { meeting, file, object, node, is_lost: true }).await?;
        }
        Ok(())
    }

    /// Copies an object from one of the nodes that have it. Returns the nodes whose copy turned out to be damaged.
    async fn copy_from_any(&self, object: &StoredObject) -> Result<Vec<NodeId>, Fault> {
        let (mut damaged, mut failure) = (Vec::new(), None);
        for from in self.storage.sources(object.place.nodes()) {
            match self.storage.copy(object, from, self.storage.node, Some(&self.throttle)).await {
                Ok(()) => return Ok(damaged),
                Err(fault @ Fault::Full { .. }) => return Err(fault),
                Err(Fault::Damaged { node }) => damaged.push(node),
                Err(fault @ (Fault::Missing | Fault::Failed(_))) => failure = Some(fault),
            }
        }
        let all_damaged = damaged.pop().map(|node| Fault::Damaged { node });
        Err(failure.or(all_damaged).unwrap_or(Fault::Missing))
    }

    /// Records that this node no longer has a copy, and deletes it.
    async fn release(&self, task: Task) -> bool {
        let (meeting, file, object) = (task.meeting, task.file, &task.object);
        // Another copy may have been lost since the plan was made.
        if self.storage.directory.read_local().object(meeting, file) != Some(object) {
            return true;
        }
        if !self.is_intact_elsewhere(object).await {
            return false;
        }
        let (object, node) = (object.id, self.storage.node);
        let released = self.propose(ObjectCommand::RemoveCopy { meeting, file, object, node, is_lost: false }).await;
        self.delete_unneeded(&task).await;
        released == Ok(true)
    }

    /// Whether the other nodes deliver all of an object. The records don't show damage that nobody has noticed yet.
    async fn is_intact_elsewhere(&self, object: &StoredObject) -> bool {
        let mut others = self.storage.sources(object.place.nodes());
        others.retain(|node| *node != self.storage.node);
        let Ok(mut content) = self.storage.read_from(&others, object.clone(), 0..object.size).await else {
            return false;
        };
        while let Some(part) = content.next().await {
            let Ok(part) = part else { return false };
            self.throttle.wait(part.len()).await;
        }
        true
    }

    /// Records a change of copies. Returns false if it no longer applies, for example because the object was deleted.
    pub(super) async fn propose(&self, command: ObjectCommand) -> Result<bool, Fault> {
        match self.storage.directory.propose(None, Command::Object(command)).await {
            Ok(_) => Ok(true),
            Err(ProposeError::Rejected(_)) => Ok(false),
            Err(error @ (ProposeError::Unavailable { .. } | ProposeError::StorageFull { .. })) => {
                Err(Fault::failed(error))
            }
        }
    }
}
