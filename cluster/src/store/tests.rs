//! The store either keeps all acknowledged data, or refuses to open.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use futures_util::stream;
use openraft::StorageError;
use openraft::entry::RaftEntry;
use openraft::storage::{RaftLogReader, RaftLogStorage, RaftLogStorageExt, RaftStateMachine};
use openraft::testing::log::{StoreBuilder, Suite};
use openraft::vote::RaftLeaderId;
use plenary_directory::model::{MeetingId, RoomId, Timestamp};
use plenary_directory::state::{Command, NewMeeting, Proposal, ProposalId};
use tempfile::TempDir;
use tokio::time::{Instant, interval};
use uuid::Uuid;

use super::machine::MAX_COLLECTED_EVENTS;
use super::*;
use crate::types::{Entry, LogId, TypeConfig, Vote};

struct Builder;

impl StoreBuilder<TypeConfig, LogStore, StateMachine, TempDir> for Builder {
    async fn build(&self) -> Result<(TempDir, LogStore, StateMachine), StorageError<TypeConfig>> {
        let folder = tempfile::tempdir().expect("a folder");
        let Store { log, machine } = Store::open(folder.path(), NodeId::new(1)).expect("opens");
        Ok((folder, log, machine))
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn store_passes_openraft_test_suite() {
    Suite::test_all(Builder).await.expect("the contract holds");
}

fn log_id(index: u64) -> LogId {
    let leader = <openraft::alias::LeaderIdOf<TypeConfig> as RaftLeaderId>::new(1, NodeId::new(1));
    LogId::new(leader.to_committed(), index)
}

async fn fill(folder: &Path, upto: u64) -> Store {
    let mut store = open(folder).expect("opens");
    store.log.save_vote(&Vote::new_committed(1, NodeId::new(1))).await.expect("saved");
    let entries: Vec<Entry> = (0..=upto).map(|index| Entry::new_blank(log_id(index))).collect();
    store.log.blocking_append(entries).await.expect("appended");
    store
}

fn open(folder: &Path) -> Result<Store, StoreError> {
    Store::open(folder, NodeId::new(1))
}

/// Waits until the threads of a dropped store have closed its files.
pub(super) async fn wait_closed(folder: &Path) {
    let deadline = Instant::now() + Duration::from_secs(20);
    let mut tries = interval(Duration::from_millis(5));
    for file in ["wal/LOCK", "raft.sled/db"] {
        let file = fs::File::open(folder.join(file)).expect("opens");
        while file.try_lock().is_err() {
            assert!(Instant::now() < deadline, "the store stays open");
            tries.tick().await;
        }
    }
}

/// Opens the folder once the previous instance has closed it.
async fn reopen(folder: &Path) -> Result<Store, StoreError> {
    let deadline = Instant::now() + Duration::from_secs(20);
    let mut tries = interval(Duration::from_millis(5));
    loop {
        match open(folder) {
            Err(StoreError::InUse { .. }) if Instant::now() < deadline => drop(tries.tick().await),
            other => return other,
        }
    }
}

#[tokio::test]
async fn acknowledged_data_survives_a_restart() {
    let folder = tempfile::tempdir().expect("a folder");
    drop(fill(folder.path(), 20).await);
    let mut store = reopen(folder.path()).await.expect("opens");
    let state = store.log.get_log_state().await.expect("read");
    assert_eq!(state.last_log_id, Some(log_id(20)));
    assert_eq!(store.log.read_vote().await.expect("read"), Some(Vote::new_committed(1, NodeId::new(1))));
}

#[tokio::test]
async fn truncated_and_purged_log_opens() {
    let folder = tempfile::tempdir().expect("a folder");
    let mut store = fill(folder.path(), 20).await;
    store.log.truncate_after(Some(log_id(9))).await.expect("cut");
    apply(&mut store, (0..=4).map(|index| Entry::new_blank(log_id(index))).collect()).await;
    store.log.purge(log_id(4)).await.expect("purged");
    drop(store);
    let mut store = reopen(folder.path()).await.expect("opens");
    let state = store.log.get_log_state().await.expect("read");
    assert_eq!((state.last_purged_log_id, state.last_log_id), (Some(log_id(4)), Some(log_id(9))));
    assert_eq!(store.log.try_get_log_entries(..).await.expect("read").len(), 5);
}

/// Damages a closed store, and returns the reason why it then refuses to open.
async fn refusal_after(damage: impl FnOnce(&Path)) -> String {
    let folder = tempfile::tempdir().expect("a folder");
    drop(fill(folder.path(), 20).await);
    wait_closed(folder.path()).await;
    damage(folder.path());
    match reopen(folder.path()).await {
        Err(StoreError::Damaged { reason, .. }) => reason,
        Err(other) => panic!("refused for another reason: {other}"),
        Ok(_) => panic!("opened in spite of the damage"),
    }
}

fn chunk(folder: &Path) -> PathBuf {
    let mut files: Vec<PathBuf> = fs::read_dir(folder.join("wal"))
        .expect("a folder")
        .map(|entry| entry.expect("an entry").path())
        .filter(|path| path.extension().is_some_and(|extension| extension == "wal"))
        .collect();
    files.sort();
    files.pop().expect("a chunk")
}

fn shorten(path: &Path, bytes: u64) {
    let file = fs::OpenOptions::new().write(true).open(path).expect("opens");
    file.set_len(file.metadata().expect("read").len() - bytes).expect("cut");
}

#[tokio::test]
async fn damaged_log_refuses_to_open() {
    let short = refusal_after(|folder| shorten(&chunk(folder), 1)).await;
    assert_eq!(short, "the log ends at 20 and once reached 21");
    let flipped = refusal_after(|folder| {
        let mut content = fs::read(chunk(folder)).expect("read");
        let middle = content.len() / 2;
        content[middle] ^= 1;
        fs::write(chunk(folder), content).expect("written");
    });
    let flipped = flipped.await;
    assert!(flipped.contains("decode Record"), "{flipped}");
    let vote =
        refusal_after(|folder| shorten(&chunk(folder), fs::metadata(chunk(folder)).expect("read").len() - 60)).await;
    assert!(vote.contains("once reached 21") || vote.contains("once was"), "{vote}");
}

#[tokio::test]
async fn torn_tail_is_dropped_and_a_refused_log_stays_as_it_is() {
    let folder = tempfile::tempdir().expect("a folder");
    drop(fill(folder.path(), 20).await);
    wait_closed(folder.path()).await;
    let path = chunk(folder.path());
    let whole = fs::read(&path).expect("read");
    // Simulate a torn write whose second sector reached the disk but whose first did not.
    let torn = [whole.as_slice(), &[0; 512], &whole[..512]].concat();

    let mut damaged = torn.clone();
    damaged[whole.len() - 1] ^= 1;
    fs::write(&path, &damaged).expect("written");
    assert!(matches!(reopen(folder.path()).await, Err(StoreError::Damaged { .. })));
    assert_eq!(fs::read(&path).expect("read"), damaged);

    fs::write(&path, torn).expect("written");
    let mut store = reopen(folder.path()).await.expect("opens");
    store.log.blocking_append([Entry::new_blank(log_id(21))]).await.expect("appended");
    drop(store);
    let mut store = reopen(folder.path()).await.expect("opens");
    assert_eq!(store.log.try_get_log_entries(..).await.expect("read").len(), 22);
}

#[tokio::test]
async fn store_without_log_or_mark_refuses_to_open() {
    let log = refusal_after(|folder| fs::remove_dir_all(folder.join("wal")).expect("removed")).await;
    assert_eq!(log, "the log ends at 0 and once reached 21");
    let mark = refusal_after(|folder| fs::remove_file(folder.join("mark")).expect("removed")).await;
    assert_eq!(mark, "the high-water mark is missing");
}

/// A proposal that changes the state.
fn entry(index: u64) -> Entry {
    let id = ProposalId { proposer: NodeId::new(1), epoch: 0, sequence: index };
    let addresses = plenary_directory::model::NodeAddresses {
        http: ([127, 0, 0, 1], 1).into(),
        control: ([127, 0, 0, 1], 2).into(),
        media_link: ([127, 0, 0, 1], 3).into(),
    };
    let command = Command::RegisterNode {
        node: NodeId::new(1),
        addresses,
        workers: 1,
        zone: String::new(),
        version: index.to_string(),
    };
    Entry::new_normal(log_id(index), Proposal { id, time: Timestamp::from_millis(1000), command, author: None })
}

async fn apply(store: &mut Store, entries: Vec<Entry>) {
    store.machine.apply(stream::iter(entries.into_iter().map(|entry| Ok((entry, None))))).await.expect("applied");
}

#[tokio::test]
async fn damaged_rows_are_restored_from_the_log_or_refused() {
    let folder = tempfile::tempdir().expect("a folder");
    let mut store = open(folder.path()).expect("opens");
    store.log.save_vote(&Vote::new_committed(1, NodeId::new(1))).await.expect("saved");
    let entries: Vec<Entry> = [Entry::new_blank(log_id(0))].into_iter().chain((1..9).map(entry)).collect();
    store.log.blocking_append(entries.clone()).await.expect("appended");
    apply(&mut store, entries).await;
    drop(store);

    let rows = folder.path().join("raft.sled");
    wait_closed(folder.path()).await;
    for file in fs::read_dir(&rows).expect("a folder") {
        let path = file.expect("an entry").path();
        if path.is_file() {
            fs::write(path, [7; 100]).expect("written");
        }
    }
    let mut store = reopen(folder.path()).await.expect("opens");
    assert_eq!(store.machine.applied(), None);
    assert_eq!(store.log.get_log_state().await.expect("read").last_log_id, Some(log_id(8)));

    store.log.purge(log_id(3)).await.expect("purged");
    drop(store);
    let Err(StoreError::Damaged { reason, .. }) = reopen(folder.path()).await else {
        panic!("the state can't be restored")
    };
    assert!(reason.contains("purged"), "{reason}");
}

#[tokio::test]
async fn unsupported_folders_are_refused_with_a_reason() {
    let cases = [
        ("schema", "9", "written by a newer version of Plenary (layout 9;"),
        ("schema", "1", "has layout 1, and this program reads layouts 2 to 8"),
        ("node", "1", "has layout 1, and this program reads layouts 2 to 8"),
        ("schema", "hello", "has a file `schema` that Plenary did not write"),
        ("wal", "", "lacks the file `schema`"),
    ];
    for (file, content, expected) in cases {
        let folder = tempfile::tempdir().expect("a folder");
        fs::write(folder.path().join(file), content).expect("written");
        let refused = open(folder.path()).err().expect("refused").to_string();
        assert!(refused.contains(expected), "{refused}");
    }
}

#[tokio::test]
async fn layout_is_raised_before_newer_records_are_written() {
    let folder = tempfile::tempdir().expect("a folder");
    let mut store = fill(folder.path(), 1).await;
    let schema = || fs::read_to_string(folder.path().join("schema")).expect("written");
    assert_eq!(schema(), "2");
    for (version, layout) in [(2, "3"), (3, "4")] {
        let id = ProposalId { proposer: NodeId::new(1), epoch: 0, sequence: version.into() };
        let command = Command::SetClusterVersion { version };
        let proposal = Proposal { id, time: Timestamp::from_millis(0), command, author: None };
        store.log.blocking_append([Entry::new_normal(log_id(version.into()), proposal)]).await.expect("appended");
        assert_eq!(schema(), layout);
    }
}

#[test]
fn folder_of_another_node_is_refused() {
    let folder = tempfile::tempdir().expect("a folder");
    drop(open(folder.path()).expect("opens"));
    let refused = Store::open(folder.path(), NodeId::new(2)).err().expect("refused").to_string();
    assert!(refused.contains("belongs to node 1, not to node 2"), "{refused}");
}

/// The format on disk must stay readable: a change here needs a new version of the format.
#[test]
fn entry_encoding_is_stable() {
    let id = ProposalId { proposer: NodeId::new(3), epoch: 5, sequence: 300 };
    let command = Command::NodeDown { node: NodeId::new(6), epoch: 8 };
    let proposal = Proposal { id, time: Timestamp::from_millis(1000), command, author: None };
    let entry = Entry::new_normal(log_id(9), proposal);
    let bytes = plenary_directory::record::encode(&entry);
    assert_eq!(bytes[5..], [1, 1, 9, 1, 3, 5, 251, 44, 1, 251, 208, 7, 2, 6, 8, 0]);
    assert_eq!(plenary_directory::record::decode::<Entry, _>(&bytes).expect("decodes"), entry);
}

#[tokio::test]
async fn a_backlog_of_several_reads_is_streamed_in_order() {
    use futures_util::TryStreamExt;
    let folder = tempfile::tempdir().expect("a folder");
    let mut store = open(folder.path()).expect("opens");
    let (node, time) = (NodeId::new(1), Timestamp::from_millis(0));
    let command = Command::NameNode { node, host: "x".repeat(30_000), url: String::new() };
    let proposal = Proposal { id: ProposalId { proposer: node, epoch: 0, sequence: 0 }, time, command, author: None };
    let entry = |index| Entry { log_id: log_id(index), payload: openraft::EntryPayload::Normal(proposal.clone()) };
    store.log.blocking_append((0..100).map(entry)).await.expect("appended");
    let indices = store.log.entries_stream(3..97).await.map_ok(|entry| entry.log_id.index());
    assert_eq!(indices.try_collect::<Vec<_>>().await.expect("read"), Vec::from_iter(3..97));
}

/// Appends commands to the log, and applies them in one call.
async fn catch_up(store: &mut Store, commands: impl IntoIterator<Item = Command>) {
    let entries = (store.machine.view().state().revision() + 1..).zip(commands).map(|(index, command)| {
        let id = ProposalId { proposer: NodeId::new(1), epoch: 0, sequence: index };
        Entry::new_normal(log_id(index), Proposal { id, time: Timestamp::from_millis(1000), command, author: None })
    });
    let entries: Vec<Entry> = entries.collect();
    store.log.blocking_append(entries.clone()).await.expect("appended");
    apply(store, entries).await;
}

#[tokio::test]
async fn a_backlog_beyond_the_event_bound_delivers_every_event() {
    let folder = tempfile::tempdir().expect("a folder");
    let mut store = fill(folder.path(), 0).await;
    store.log.blocking_append([entry(1)]).await.expect("appended");
    apply(&mut store, vec![entry(1)]).await;
    let (meeting, room) = (MeetingId::from_uuid(Uuid::from_u128(1)), RoomId::from_uuid(Uuid::from_u128(1)));
    let new = NewMeeting::new(meeting, room, "campus".parse().unwrap(), "ada".parse().unwrap(), "Class");
    catch_up(&mut store, [Command::CreateMeeting(Arc::new(new)), Command::StartMeeting { meeting }]).await;
    let view = store.machine.view();
    let feed = view.changes.feed(|_, _| false);
    feed.follow(meeting);
    // Each command causes one event.
    let commands = (1..).map(|size| Command::SetAudience { meeting, node: NodeId::new(1), node_epoch: 1, size });
    let expected: Vec<u64> = (view.state().revision() + 1..).take(MAX_COLLECTED_EVENTS + 10).collect();
    catch_up(&mut store, commands.take(expected.len())).await;
    let batch = feed.take();
    assert!(batch.missed.is_empty() && !batch.has_gap);
    assert!(batch.events[&meeting].iter().map(|event| event.revision).eq(expected));
}
