//! The applied state: read from memory, persisted in sled.
//!
//! `apply` works on a cheap clone of the state and then publishes it. [`super::row_writer`] writes the rows later,
//! atomically with the applied log id. The rows are not synced here: after a crash, sled has an earlier version, and
//! openraft applies the missing entries again. The rows can always be restored from the newest snapshot and the log.

use std::io;
use std::sync::Arc;

use arc_swap::ArcSwap;
use futures_util::{Stream, StreamExt};
use openraft::OptionalSend;
use openraft::entry::EntryPayload;
use openraft::storage::{EntryResponder, RaftSnapshotBuilder, RaftStateMachine, Snapshot};
use plenary_directory::changes::Changes;
use plenary_directory::record::decode;
use plenary_directory::state::{Applied, Change, Event, Outcome, Proposal, State};
use tokio::sync::watch;

use super::StorageFault;
use super::fingerprint::{Fingerprinter, Fingerprints};
use super::layout::LayoutFile;
use super::packs::{is_packed, unpack};
use super::row_writer::{AppliedState, RowWriter, metadata_rows};
use super::rows::Rows;
use super::snapshot::{SnapshotFile, Snapshots};
use super::space::DiskSpace;
use super::sync::Durable;
use super::trial::Trials;
use crate::runtime::blocking;
use crate::types::{LogId, SnapshotMeta, StoredMembership, TypeConfig};

/// The key of the last applied log id. It can't collide with the state's rows, whose keys begin with a table number of
/// 1 or more.
pub(crate) const APPLIED_KEY: &[u8] = b"\0applied";
/// Key of the membership at that log id.
pub(crate) const MEMBERSHIP_KEY: &[u8] = b"\0member";

/// The number of rows per write when the whole state is replaced.
const INSTALL_BATCH: usize = 512;

/// The number of events beyond which a backlog of entries is published in parts. A node that catches up applies
/// its whole backlog in one call, and the events take several times the size of the log.
pub(super) const MAX_COLLECTED_EVENTS: usize = 10_000;

/// The advice for a node that stops because only it panics on a command.
pub(crate) const PANICS_ALONE: &str = "report the panic above, and run the release of the other nodes on this one; if \
    it does already, check its hardware, and join the cluster again with --replace-data";

/// The data that the state machine shares with readers.
#[derive(Debug)]
pub(crate) struct View {
    state: ArcSwap<State>,
    revisions: watch::Sender<u64>,
    pub(crate) changes: Changes,
    pub(crate) trials: Trials,
    fingerprints: watch::Receiver<Fingerprints>,
    fault: watch::Receiver<Option<String>>,
}

impl View {
    /// The applied state.
    pub(crate) fn state(&self) -> Arc<State> {
        self.state.load_full()
    }

    /// A channel that is notified whenever the applied revision changes.
    pub(crate) fn revisions(&self) -> watch::Receiver<u64> {
        self.revisions.subscribe()
    }

    /// Makes this member's state diverge from the log.
    #[cfg(test)]
    pub(crate) fn corrupt(&self, token: u128) {
        let mut state = State::clone(&self.state.load());
        state.insert_untracked_row(token);
        self.state.store(Arc::new(state));
    }

    /// The latest fingerprints of the applied state.
    pub(crate) fn fingerprints(&self) -> watch::Receiver<Fingerprints> {
        self.fingerprints.clone()
    }

    /// A channel that receives the error once the state can no longer be persisted.
    pub(crate) fn fault(&self) -> watch::Receiver<Option<String>> {
        self.fault.clone()
    }

    fn publish(&self, state: &Arc<State>, events: Option<&[Arc<Event>]>) {
        let revision = state.revision();
        self.state.store(Arc::clone(state));
        self.changes.publish(state, events);
        self.revisions.send_replace(revision);
    }
}

/// The state machine of openraft.
#[derive(Debug)]
pub(crate) struct StateMachine {
    rows: Arc<dyn Rows>,
    snapshots: Arc<Snapshots>,
    view: Arc<View>,
    applied: Option<LogId>,
    membership: StoredMembership,
    fingerprinter: Fingerprinter,
    writer: RowWriter,
    space: Arc<DiskSpace>,
    layout: Option<Arc<LayoutFile>>,
}

impl StateMachine {
    /// Loads the applied state, and completes an interrupted installation of a snapshot.
    pub(crate) fn open(rows: Arc<dyn Rows>, snapshots: Arc<Snapshots>) -> Result<Self, StorageFault> {
        let fingerprinter = Fingerprinter::default();
        let writer = RowWriter::new(Arc::clone(&rows), Arc::default());
        let view = View {
            state: ArcSwap::from_pointee(State::default()),
            revisions: watch::Sender::new(0),
            changes: Changes::default(),
            trials: Trials::default(),
            fingerprints: fingerprinter.subscribe(),
            fault: writer.fault(),
        };
        let (view, membership) = (Arc::new(view), StoredMembership::default());
        let (applied, space) = (None, Arc::new(DiskSpace::unlimited()));
        let mut machine =
            Self { rows, snapshots, view, applied, membership, fingerprinter, writer, space, layout: None };
        if let Some(name) = machine.rows.installing()? {
            let (_, file) = machine
                .snapshots
                .current()
                // Snapshot names sort by index, so a newer snapshot includes this one. If a newer one exists, the
                // installation did finish, and only the record of its completion was lost.
                .filter(|(_, file)| file.path.file_name().is_some_and(|current| *current >= *name))
                .ok_or_else(|| {
                    StorageFault::Inconsistent(format!("snapshot {name} was to be installed and is gone"))
                })?;
            machine.replace_all(&file)?;
        } else {
            machine.load()?;
        }
        Ok(machine)
    }

    /// Makes row writes wait until the log is durable up to their entry. sled syncs on its own schedule, and the state
    /// must not reach the disk before the log that produced it.
    ///
    /// # Errors
    /// When the schema number can't be raised, which a previously installed snapshot may require, or no thread starts.
    pub(super) fn attach(
        &mut self,
        durable: Durable,
        space: Arc<DiskSpace>,
        layout: Arc<LayoutFile>,
    ) -> io::Result<()> {
        layout.raise_to(self.view.state().cluster_version())?;
        self.writer.attach(durable);
        self.fingerprinter.start_thread()?;
        self.space = space;
        self.layout = Some(layout);
        Ok(())
    }

    /// The disk space of the store.
    pub(crate) fn space(&self) -> Arc<DiskSpace> {
        Arc::clone(&self.space)
    }

    /// The last applied log id.
    pub(super) const fn applied(&self) -> Option<LogId> {
        self.applied
    }

    /// The data that the state machine shares with readers.
    pub(crate) fn view(&self) -> Arc<View> {
        Arc::clone(&self.view)
    }

    /// The folder of snapshots.
    pub(crate) fn snapshots(&self) -> Arc<Snapshots> {
        Arc::clone(&self.snapshots)
    }

    fn load(&mut self) -> Result<(), StorageFault> {
        self.applied = self.rows.get(APPLIED_KEY)?.map(|value| decode(&value)).transpose()?.flatten();
        self.membership = self.rows.get(MEMBERSHIP_KEY)?.map(|value| decode(&value)).transpose()?.unwrap_or_default();
        let state = State::from_rows(self.rows.from(&[1]).flat_map(unpack))?;
        state.check_records().map_err(StorageFault::Inconsistent)?;
        let state = Arc::new(state);
        self.snapshots.erasure_index().raise(state.forgot_at());
        self.writer.restart(Arc::clone(&state))?;
        self.view.publish(&state, None);
        Ok(())
    }

    /// Replaces the applied state by the snapshot in `file`. If interrupted, this is repeated at the next start.
    fn replace_all(&mut self, file: &SnapshotFile) -> Result<(), StorageFault> {
        self.writer.discard();
        let (SnapshotMeta { last_log_id, last_membership, .. }, state) = file.read()?;
        if let Some(layout) = &self.layout {
            layout.raise_to(state.cluster_version())?;
        }
        // Packs take seconds, so the writer stores them in the background, with the next entry.
        let is_packed = is_packed(&state);
        if is_packed || state.forgot_at() > self.view.state().forgot_at() {
            self.snapshots.erasure_index().raise(state.forgot_at());
            self.rows.recreate()?;
        }
        self.applied = last_log_id;
        self.membership = last_membership;
        if !is_packed {
            self.replace_rows(file, &state)?;
        }
        self.fingerprinter.reset();
        self.writer.restart(if is_packed { Arc::default() } else { Arc::clone(&state) })?;
        self.view.publish(&state, None);
        Ok(())
    }

    fn replace_rows(&self, file: &SnapshotFile, state: &State) -> Result<(), StorageFault> {
        let name = file.path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
        self.rows.set_installing(Some(name))?;
        let metadata_rows = metadata_rows(self.applied, &self.membership)?;
        let empty = State::default();
        let rows = state.changes_since(&empty).map(|change| change.map_err(StorageFault::from));
        let mut changes = self
            .rows
            .from(&[1])
            .map(|row| row.map(|(key, value)| Change { key, before: Some(value), after: None }))
            .chain(rows)
            .chain(metadata_rows.into_iter().map(Ok))
            .peekable();
        while changes.peek().is_some() {
            self.rows.write(&mut changes.by_ref().take(INSTALL_BATCH))?;
        }
        drop(changes);
        self.rows.set_installing(None)
    }

    /// Applies a committed proposal, unless this node has done so as the leader. Some leader has applied it without a
    /// panic, so one here stops this node.
    fn apply_proposal(
        &self,
        state: &mut State,
        id: LogId,
        proposal: &Proposal,
        events: &mut Vec<Arc<Event>>,
    ) -> Result<Outcome, io::Error> {
        if let Some(trial) = self.view.trials.take(id) {
            *state = Arc::unwrap_or_clone(trial.state);
            events.extend(trial.events);
            return Ok(trial.outcome);
        }
        self.view.trials.apply(state, id.index(), proposal, events).ok_or_else(|| {
            let (index, kind) = (id.index(), proposal.command.kind());
            io::Error::other(format!("this node panics on the committed entry {index} ({kind}): {PANICS_ALONE}"))
        })
    }

    /// Hands the applied state to the writer of rows and to the readers.
    fn publish(&mut self, state: State, events: &[Arc<Event>]) -> Result<(), io::Error> {
        let (state, applied, membership) = (Arc::new(state), self.applied, self.membership.clone());
        self.snapshots.erasure_index().raise(state.forgot_at());
        self.writer.submit(AppliedState { state: Arc::clone(&state), applied, membership })?;
        self.view.publish(&state, Some(events));
        Ok(())
    }
}

impl RaftStateMachine<TypeConfig> for StateMachine {
    type SnapshotData = SnapshotFile;
    type SnapshotBuilder = SnapshotBuilder;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, StoredMembership), io::Error> {
        Ok((self.applied, self.membership.clone()))
    }

    async fn apply<S>(&mut self, mut entries: S) -> Result<(), io::Error>
    where
        S: Stream<Item = Result<EntryResponder<TypeConfig>, io::Error>> + Unpin + OptionalSend,
    {
        let mut state = State::clone(&self.view.state());
        let (mut responses, mut events) = (Vec::new(), Vec::new());
        while let Some(item) = entries.next().await {
            let (entry, responder) = item?;
            if events.len() > MAX_COLLECTED_EVENTS {
                self.publish(state.clone(), &events)?;
                events.clear();
            }
            let index = entry.log_id.index();
            let outcome = match entry.payload {
                EntryPayload::Normal(proposal) => {
                    #[cfg(feature = "simulation")]
                    let proposal = super::planted::with_apply_bug(proposal, responses.len());
                    self.apply_proposal(&mut state, entry.log_id, &proposal, &mut events)?
                }
                EntryPayload::Blank => {
                    state.advance(index);
                    Outcome { revision: index, applied: Applied::Done }
                }
                EntryPayload::Membership(membership) => {
                    state.advance(index);
                    self.membership = StoredMembership::new(Some(entry.log_id), membership);
                    Outcome { revision: index, applied: Applied::Done }
                }
            };
            self.applied = Some(entry.log_id);
            self.fingerprinter.update(&state);
            responses.extend(responder.map(|responder| (responder, outcome)));
        }
        self.publish(state, &events)?;
        for (responder, outcome) in responses {
            responder.send(outcome);
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotBuilder {
        let meta = SnapshotMeta { last_log_id: self.applied, last_membership: self.membership.clone() };
        #[cfg(feature = "simulation")]
        let meta = super::planted::with_snapshot_bug(meta);
        SnapshotBuilder { meta, state: self.view.state(), snapshots: self.snapshots() }
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMeta, file: SnapshotFile) -> Result<(), io::Error> {
        self.snapshots.set_current(meta, &file)?;
        Ok(self.replace_all(&file)?)
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<SnapshotOf>, io::Error> {
        Ok(self.snapshots.current().map(|(meta, snapshot)| Snapshot { meta, snapshot }))
    }
}

type SnapshotOf = openraft::alias::SnapshotOf<TypeConfig, SnapshotFile>;

/// Writes a snapshot of the state as it was when the builder was created.
#[derive(Debug)]
pub(crate) struct SnapshotBuilder {
    meta: SnapshotMeta,
    state: Arc<State>,
    snapshots: Arc<Snapshots>,
}

impl RaftSnapshotBuilder<TypeConfig> for SnapshotBuilder {
    type SnapshotData = SnapshotFile;

    async fn build_snapshot(&mut self) -> Result<SnapshotOf, io::Error> {
        let (meta, state, snapshots) = (self.meta.clone(), Arc::clone(&self.state), Arc::clone(&self.snapshots));
        let written = blocking(move || snapshots.write(&meta, &state)).await;
        let snapshot = written.ok_or_else(|| io::Error::other("writing a snapshot was interrupted"))??;
        Ok(Snapshot { meta: self.meta.clone(), snapshot })
    }
}
