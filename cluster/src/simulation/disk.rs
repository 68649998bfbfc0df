//! A simulated disk. Written data is readable immediately, but can be lost in a crash until it is synced.
//!
//! ```text
//! write ─► cache (what the member reads) ─► in order of writing ─► durable
//!                                              ▲ by a sync, or by chance at a crash
//! ```
//!
//! Writes to the log and the vote form one sequence. A crash preserves a prefix of that sequence, which includes all
//! synced operations. Row writes form a second sequence with separate syncs. A crash preserves a prefix of those too;
//! it may be far behind the log, but never ahead. Snapshots are real files, written by the store's own code.

use std::collections::{BTreeMap, VecDeque};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use plenary_directory::model::NodeId;
use plenary_directory::planted::{Bug, is_planted};
use plenary_directory::record::decode;
use plenary_directory::state::{Change, Row};

use super::events::{Ballot, DiskEvent, Journal, LogId};
use super::replica::{Entry, Rows, config_of};
use crate::runtime::random::Random;
use crate::store::{APPLIED_KEY, Changes, MEMBERSHIP_KEY, Rows as RowStore, StorageFault};
use crate::types::{self, StoredMembership};

/// The percentage of log syncs that also sync the rows.
const ROWS_SYNC_PERCENT: u64 = 10;

/// How long a sync takes.
#[derive(Debug, Clone, Copy)]
pub struct Latency {
    /// The minimum duration of a normal sync.
    pub least: Duration,
    /// The maximum duration of a normal sync.
    pub most: Duration,
    /// The maximum for the slowest one percent of syncs.
    pub rare: Duration,
}

/// Damage to a disk while it is not in use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Damage {
    /// A synced entry becomes unreadable.
    Rot,
    /// The latest synced entries are lost, because the disk did not really sync them.
    ShortTail,
}

/// A disk. Clones share it.
#[derive(Debug, Clone)]
pub struct Disk {
    node: NodeId,
    folder: PathBuf,
    journal: Journal,
    pub(super) content: Arc<Mutex<Content>>,
}

/// The content of a disk.
#[derive(Debug)]
pub(super) struct Content {
    pub(super) cache: Image,
    durable: Image,
    /// Operations on the log that are not synced, oldest first.
    pending: VecDeque<Op>,
    /// The number of log operations written so far.
    written: u64,
    /// Number of durable operations on the log.
    synced: u64,
    /// Operations on the rows that are not synced, oldest first, each with the number of log operations before it.
    rows: VecDeque<(u64, Op)>,
    /// The high-water mark, always durable: the end of the log, and the highest vote.
    mark: Mark,
    /// Incremented each time the disk is opened, so that handles from before then can no longer write.
    generation: u64,
    random: Random,
    latency: Latency,
    damaged: Option<u64>,
    /// Entries that were lost despite being synced.
    lost: BTreeMap<u64, LogId>,
}

#[derive(Debug, Clone, Copy, Default)]
struct Mark {
    end: u64,
    ballot: Option<Ballot>,
}

/// The disk's content after a certain operation.
#[derive(Debug, Clone, Default)]
pub(super) struct Image {
    pub(super) entries: BTreeMap<u64, Stored>,
    pub(super) vote: Option<types::Vote>,
    pub(super) vote_before: Option<types::Vote>,
    pub(super) committed: Option<types::LogId>,
    pub(super) purged: Option<types::LogId>,
    pub(super) rows: Rows,
    pub(super) installing: Option<String>,
    /// The last log index of the installed snapshot, if any.
    installed: Option<u64>,
}

/// A log entry in two forms: openraft's type, and the type that the simulation's checks use.
#[derive(Debug, Clone)]
pub(super) struct Stored {
    pub(super) raft: Arc<types::Entry>,
    pub(super) recorded: Arc<Entry>,
}

#[derive(Debug, Clone)]
pub(super) enum Op {
    Append(Stored),
    Vote(types::Vote),
    Committed(Option<types::LogId>),
    Cut(u64),
    Purge(types::LogId),
    Rows(Vec<Change>),
    Installing(Option<String>),
}

impl Image {
    fn apply(&mut self, op: Op) {
        match op {
            Op::Append(stored) => {
                self.entries.insert(stored.recorded.id.index, stored);
            }
            Op::Vote(vote) => self.vote_before = self.vote.replace(vote),
            Op::Committed(id) => self.committed = id,
            Op::Cut(end) => drop(self.entries.split_off(&end)),
            Op::Purge(upto) => {
                self.entries = self.entries.split_off(&(upto.index() + 1));
                self.purged = Some(upto);
            }
            Op::Rows(changes) => {
                let keeps = self.installing.is_some() && is_planted(Bug::InstallLeavesRows);
                for change in changes {
                    if !(keeps && change.after.is_none()) {
                        self.rows.apply(change);
                    }
                }
            }
            Op::Installing(name) => {
                // The name of a snapshot begins with its index.
                let index = name.as_deref().and_then(|name| name.get(..20)).and_then(|index| index.parse().ok());
                self.installed = self.installed.max(index);
                self.installing = name;
            }
        }
    }

    pub(super) fn last(&self) -> Option<types::LogId> {
        self.entries.last_key_value().map(|(_, stored)| stored.raft.log_id).or(self.purged)
    }

    /// The id of the entry before `index`, which may be the last purged entry.
    fn before(&self, index: u64) -> Option<LogId> {
        let before = index.checked_sub(1)?;
        let purged = self.purged.as_ref().filter(|purged| purged.index() == before).map(LogId::of);
        self.entries.get(&before).map(|stored| stored.recorded.id).or(purged)
    }

    fn end(&self) -> u64 {
        self.last().map_or(0, |last| last.index() + 1)
    }
}

impl Content {
    fn write(&mut self, op: Op) {
        self.cache.apply(op.clone());
        match op {
            Op::Rows(_) | Op::Installing(_) => self.rows.push_back((self.written, op)),
            Op::Append(_) | Op::Vote(_) | Op::Committed(_) | Op::Cut(_) | Op::Purge(_) => {
                self.pending.push_back(op);
                self.written += 1;
            }
        }
    }

    /// Makes the first `upto` log operations durable.
    fn sync(&mut self, upto: u64) {
        while self.synced < upto {
            let Some(op) = self.pending.pop_front() else { break };
            self.synced += 1;
            self.persist(op);
        }
    }

    /// Makes up to `count` row operations durable, stopping at any whose log entries are not durable yet.
    fn sync_rows(&mut self, count: usize) {
        for _ in 0..count {
            let Some((_, op)) = self.rows.pop_front_if(|(after, _)| *after <= self.synced) else { break };
            self.persist(op);
        }
    }

    fn persist(&mut self, op: Op) {
        match &op {
            Op::Cut(_) if is_planted(Bug::ConflictNotCut) => {}
            Op::Rows(changes) if is_planted(Bug::AppliedNotWritten) => {
                let kept = |change: &&Change| change.key != APPLIED_KEY && change.key.first() != Some(&1);
                self.durable.apply(Op::Rows(changes.iter().filter(kept).cloned().collect()));
            }
            Op::Append(_)
            | Op::Vote(_)
            | Op::Committed(_)
            | Op::Cut(_)
            | Op::Purge(_)
            | Op::Rows(_)
            | Op::Installing(_) => self.durable.apply(op),
        }
    }
}

impl Disk {
    /// An empty disk, whose snapshots are in `folder`.
    #[must_use]
    pub fn new(node: NodeId, folder: &Path, journal: Journal, random: Random, latency: Latency) -> Self {
        let content = Content {
            cache: Image::default(),
            durable: Image::default(),
            pending: VecDeque::new(),
            written: 0,
            synced: 0,
            rows: VecDeque::new(),
            mark: Mark::default(),
            generation: 0,
            random,
            latency,
            damaged: None,
            lost: BTreeMap::new(),
        };
        Self { node, folder: folder.to_owned(), journal, content: Arc::new(Mutex::new(content)) }
    }

    /// The node that uses the disk.
    #[must_use]
    pub const fn node(&self) -> NodeId {
        self.node
    }

    pub(super) fn folder(&self) -> &Path {
        &self.folder
    }

    /// Sets how long syncs take from now on.
    pub fn set_latency(&self, latency: Latency) {
        self.content.lock().latency = latency;
    }

    /// Simulates a power failure: a random prefix of the operations that were not synced survives.
    pub fn crash(&self) {
        let mut content = self.content.lock();
        content.generation += 1;
        let unsynced = content.pending.len() as u64;
        // Lose all unsynced operations half of the time, because that case reveals the most bugs.
        let left = if content.random.chance(50) { 0 } else { content.random.between(0, unsynced) };
        let upto = content.synced + left;
        content.sync(upto);
        let unsynced = content.rows.len();
        let left = if content.random.chance(50) { 0 } else { content.random.index(unsynced + 1) };
        content.sync_rows(left);
        content.pending.clear();
        content.rows.clear();
        content.written = content.synced;
        content.cache = content.durable.clone();
    }

    /// Damages the disk while it is closed. Returns false if it has too little content to damage.
    pub fn harm(&self, damage: Damage) -> bool {
        let mut content = self.content.lock();
        let indices: Vec<u64> = content.durable.entries.keys().copied().collect();
        if indices.len() < 8 {
            return false;
        }
        match damage {
            Damage::Rot => {
                let at = content.random.index(indices.len() / 2);
                content.damaged = indices.get(indices.len() / 2 + at).copied();
            }
            Damage::ShortTail => {
                let gone = 1 + content.random.index(4);
                let end = indices.get(indices.len() - gone).copied().unwrap_or(u64::MAX);
                content.lost =
                    content.durable.entries.range(end..).map(|(at, stored)| (*at, stored.recorded.id)).collect();
                content.durable.apply(Op::Cut(end));
                content.cache = content.durable.clone();
            }
        }
        true
    }

    /// Whether an entry is durable. Entries lost through disk damage also count, because the member did sync them; a
    /// member with such damage must no longer take part in Raft.
    #[must_use]
    pub fn holds(&self, id: LogId) -> bool {
        let content = self.content.lock();
        let Image { entries, purged, installed, .. } = &content.durable;
        let behind = |index: u64| index >= id.index;
        purged.as_ref().is_some_and(|purged| behind(purged.index()))
            || installed.is_some_and(behind)
            || content.cache.installed.is_some_and(behind)
            || entries.get(&id.index).is_some_and(|stored| stored.recorded.id == id)
            || content.lost.get(&id.index) == Some(&id)
    }

    /// Returns the last purged log id and the log entries that the member can read, including unsynced ones.
    #[must_use]
    pub fn log(&self) -> (Option<LogId>, Vec<Arc<Entry>>) {
        let content = self.content.lock();
        let entries = content.cache.entries.values().map(|stored| Arc::clone(&stored.recorded)).collect();
        (content.cache.purged.as_ref().map(LogId::of), entries)
    }

    /// Opens the disk and returns the new generation. Fails if the log is damaged or shorter than the high-water mark.
    pub(super) fn open(&self) -> Result<u64, String> {
        let mut content = self.content.lock();
        if let Err(reason) = check(&mut content) {
            if !is_planted(Bug::ComesBackEmpty) {
                self.journal.note(DiskEvent::Refused { node: self.node, reason: reason.clone() });
                return Err(reason);
            }
            (content.cache, content.durable) = (Image::default(), Image::default());
            content.mark = Mark::default();
        }
        // Operations that survived a crash without a sync count as durable from now on.
        content.mark.end = content.durable.end();
        content.generation += 1;
        let ballot = read_vote(&content.cache).as_ref().map(Ballot::of);
        let last = content.cache.last().as_ref().map(LogId::of);
        self.journal.note(DiskEvent::Opened { node: self.node, ballot, last });
        Ok(content.generation)
    }

    /// Writes an operation, unless the disk has been reopened or has crashed since `generation` began.
    pub(super) fn write(&self, generation: u64, op: Op) -> Result<(), StorageFault> {
        let mut content = self.content.lock();
        if content.generation != generation {
            return Err(StorageFault::Inconsistent("the disk was opened again".to_owned()));
        }
        match &op {
            Op::Append(stored) => {
                let previous = content.cache.before(stored.recorded.id.index);
                self.journal.note(DiskEvent::Appended {
                    node: self.node,
                    entry: Arc::clone(&stored.recorded),
                    previous,
                });
            }
            Op::Cut(end) => self.journal.note(DiskEvent::Cut { node: self.node, end: *end }),
            Op::Purge(upto) => self.journal.note(DiskEvent::Purged { node: self.node, upto: LogId::of(upto) }),
            Op::Vote(_) | Op::Committed(_) | Op::Rows(_) | Op::Installing(_) => {}
        }
        content.write(op);
        Ok(())
    }

    /// Starts a sync. Returns the number of the latest operation, and how long the sync will take.
    pub(super) fn begin_sync(&self) -> (u64, Duration) {
        let mut content = self.content.lock();
        let Latency { least, most, rare } = content.latency;
        let most = if content.random.chance(1) { rare } else { most };
        let time = content.random.time(least, most);
        (content.written, time)
    }

    pub(super) fn end_sync(&self, generation: u64, upto: u64, ballot: Option<Ballot>) -> bool {
        let mut content = self.content.lock();
        if content.generation != generation {
            return false;
        }
        content.sync(upto);
        if content.random.chance(ROWS_SYNC_PERCENT) {
            let all = content.rows.len();
            content.sync_rows(all);
        }
        let end = content.durable.end();
        content.mark.end = end;
        content.mark.ballot = content.mark.ballot.max(ballot);
        self.journal.note(DiskEvent::Synced { node: self.node, end });
        true
    }

    /// Lowers the high-water mark before the log is truncated, since the shorter log would otherwise look damaged.
    pub(super) fn lower_mark(&self, end: u64) {
        let mut content = self.content.lock();
        content.mark.end = content.mark.end.min(end);
    }

    pub(super) fn voted(&self, ballot: Ballot) {
        self.journal.note(DiskEvent::Voted { node: self.node, ballot });
    }
}

/// The checks that the real store makes on opening: the log has no damage or gaps, and reaches the high-water mark.
fn check(content: &mut Content) -> Result<(), String> {
    if let Some(index) = content.damaged.take() {
        if !is_planted(Bug::CutMidLog) {
            content.damaged = Some(index);
            return Err(format!("entry {index} is damaged"));
        }
        content.durable.apply(Op::Cut(index));
        content.cache = content.durable.clone();
        return Ok(());
    }
    let Content { durable, mark, .. } = content;
    let first = durable.purged.as_ref().map_or(0, |purged| purged.index() + 1);
    if let Some(at) = (first..).zip(durable.entries.keys()).find(|(expected, index)| expected != *index) {
        return Err(format!("the log lacks entry {}", at.0));
    }
    if is_planted(Bug::MarkIgnored) {
        return Ok(());
    }
    if durable.end() < mark.end {
        return Err(format!("the log ends at {} and once reached {}", durable.end(), mark.end));
    }
    let ballot = durable.vote.as_ref().map(Ballot::of);
    if ballot < mark.ballot {
        return Err("the vote is older than one that was given".to_owned());
    }
    Ok(())
}

pub(super) fn read_vote(image: &Image) -> Option<types::Vote> {
    if is_planted(Bug::OldVoteRead) { image.vote_before.or(image.vote) } else { image.vote }
}

/// Access to a disk's rows, valid for one generation (until the disk is reopened).
#[derive(Debug)]
pub(super) struct DiskRows {
    pub(super) disk: Disk,
    pub(super) generation: u64,
}

impl DiskRows {
    /// Records the applied log id, if these changes contain its membership. That row comes last, and an installation
    /// can write it in a batch of its own.
    fn record_applied(&self, changes: &[Change]) -> Result<(), StorageFault> {
        if !changes.iter().any(|change| change.key == MEMBERSHIP_KEY) {
            return Ok(());
        }
        let content = self.disk.content.lock();
        let value = |key: &[u8]| content.cache.rows.rows.get(key);
        let Some(applied) = value(APPLIED_KEY) else { return Ok(()) };
        let Some(applied) = decode::<Option<types::LogId>, _>(applied)? else { return Ok(()) };
        let membership: StoredMembership =
            value(MEMBERSHIP_KEY).map(|value| decode(value)).transpose()?.unwrap_or_default();
        self.disk.journal.note(DiskEvent::Applied {
            node: self.disk.node,
            id: LogId::of(&applied),
            config: config_of(membership.membership()),
            digest: content.cache.rows.digest,
            installed: content.cache.installing.is_some(),
        });
        Ok(())
    }
}

impl RowStore for DiskRows {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StorageFault> {
        Ok(self.disk.content.lock().cache.rows.rows.get(key).cloned())
    }

    fn from(&self, first: &[u8]) -> Box<dyn Iterator<Item = Result<Row, StorageFault>> + '_> {
        let content = self.disk.content.lock();
        let rows: Vec<Row> =
            content.cache.rows.rows.range(first.to_vec()..).map(|(key, value)| (key.clone(), value.clone())).collect();
        Box::new(rows.into_iter().map(Ok))
    }

    fn write(&self, changes: Changes<'_>) -> Result<(), StorageFault> {
        let changes: Vec<Change> = changes.collect::<Result<_, _>>()?;
        self.disk.write(self.generation, Op::Rows(changes.clone()))?;
        self.record_applied(&changes)
    }

    fn recreate(&self) -> Result<(), StorageFault> {
        let rows: Vec<Vec<u8>> = self.disk.content.lock().cache.rows.rows.keys().cloned().collect();
        let gone = |key| Change { key, before: None, after: None };
        self.disk.write(self.generation, Op::Rows(rows.into_iter().map(gone).collect()))
    }

    fn check(&self) -> Result<(), StorageFault> {
        Ok(())
    }

    fn installing(&self) -> Result<Option<String>, StorageFault> {
        Ok(self.disk.content.lock().cache.installing.clone())
    }

    fn set_installing(&self, name: Option<&str>) -> Result<(), StorageFault> {
        self.disk.write(self.generation, Op::Installing(name.map(str::to_owned)))
    }
}
