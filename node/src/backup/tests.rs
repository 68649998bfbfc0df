//! Tests of the repository, with a scripted node. `tests/tests/backup.rs` has the tests with real nodes.

use std::collections::{BTreeSet, VecDeque};
use std::fs::{self, File};
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::UNIX_EPOCH;

use aws_lc_rs::digest::{SHA256, digest};
use futures_util::{StreamExt, TryStreamExt, stream};
use parking_lot::Mutex;
use plenary_api::auth::Keyring;
use plenary_api::ports::storage::Content;
use plenary_cluster::raft::write_state;
use plenary_directory::model::{FileId, MeetingId, NodeId, ObjectId, ObjectPlace, StoredObject, Timestamp};
use plenary_directory::record::{decode, encode};
use plenary_directory::state::State;
use tempfile::TempDir;
use tokio::net::{UnixListener, UnixStream};
use tokio::task::JoinSet;
use uuid::Uuid;

use super::create::{Created, create};
use super::manifest::{Entry, Manifest, Name};
use super::place::{Place, content_of};
use super::progress::Progress;
use super::prune::{DAY_MS, Keep, prune};
use super::repository::Repository;
use super::socket::{self, Request};
use super::verify::verify;
use crate::link::Identity;

const NEWEST_ONLY: Keep = Keep { last: 1, since: None, now: None };

/// Object `n` consists of 100 bytes with the value `n`.
fn entry(n: u8) -> Entry {
    let (id, sha256) = (Uuid::from_u128(n.into()), digest(&SHA256, &[n; 100]).as_ref().try_into().unwrap());
    let object = StoredObject { id: ObjectId::from_uuid(id), size: 100, sha256, place: ObjectPlace::Bucket };
    Entry { meeting: MeetingId::from_uuid(id), file: FileId::from_uuid(id), object }
}

fn object_file(n: u8) -> String {
    format!("objects/{n:02x}/{n:032x}")
}

/// The answers of a node.
struct Script {
    manifest: Manifest,
    /// The objects of the next states. The last state repeats.
    states: VecDeque<Vec<u8>>,
    /// The objects that can't be read.
    gone: BTreeSet<u8>,
    /// The objects that are read with wrong content.
    damaged: BTreeSet<u8>,
    /// Whether the node fails while it sends a state.
    fails: bool,
}

impl Script {
    fn answer(&mut self, request: Request) -> Content {
        let error = || stream::iter([Err(io::Error::other("no copy"))]).boxed();
        match request {
            Request::Manifest => {
                self.manifest.objects = self.states[0].iter().copied().map(entry).collect();
                self.manifest.time = Timestamp::from_millis(self.manifest.time.millis() + 1);
                if self.states.len() > 1 {
                    self.states.pop_front();
                }
                content_of(encode(&self.manifest))
            }
            Request::State if self.fails => content_of(b"PLENARY".to_vec()).chain(error()).boxed(),
            Request::State => {
                let mut bytes = Vec::new();
                write_state(&State::default(), &mut bytes).unwrap();
                content_of(bytes)
            }
            Request::Unreadable(_) | Request::PutBack(_) => error(),
            Request::Object(entry) => match entry.file.uuid().as_bytes()[15] {
                n if self.gone.contains(&n) => error(),
                n if self.damaged.contains(&n) => content_of(vec![0; 100]),
                n => content_of(vec![n; 100]),
            },
        }
    }
}

struct Setup {
    folder: TempDir,
    script: Arc<Mutex<Script>>,
    _node: JoinSet<()>,
}

impl Setup {
    fn new() -> Self {
        let (folder, time) = (tempfile::tempdir().unwrap(), Timestamp::from_millis(1_790_000_000_000));
        let identity = Identity::for_new_cluster(Uuid::from_u128(9), NodeId::new(1), time).unwrap();
        let (keys, keyring) = (identity.keys().to_json(), Keyring::generate().unwrap().to_bytes());
        let (release, objects, missing) = Default::default();
        let manifest = Manifest { cluster: 9, time, release, keys, keyring, objects, missing };
        let (states, gone, damaged, fails) = Default::default();
        let script = Arc::new(Mutex::new(Script { manifest, states, gone, damaged, fails }));
        let (listener, shared) = (UnixListener::bind(socket::path(folder.path())).unwrap(), Arc::clone(&script));
        let mut node = JoinSet::new();
        node.spawn(async move {
            let mut connections = JoinSet::new();
            while let Ok((stream, _)) = listener.accept().await {
                connections.spawn(serve(stream, Arc::clone(&shared)));
            }
        });
        Self { folder, script, _node: node }
    }

    fn path(&self, file: &str) -> PathBuf {
        self.folder.path().join("backup").join(file)
    }

    async fn back_up(&self, states: &[&[u8]]) -> anyhow::Result<Created> {
        self.script.lock().states = states.iter().map(|objects| objects.to_vec()).collect();
        create(self.folder.path(), || Place::new_folder(&self.path("")), None, &Progress::default()).await
    }

    async fn open(&self) -> anyhow::Result<Repository> {
        Repository::open(Place::folder(&self.path(""))?, None).await
    }

    /// Everything that is wrong with the backups.
    async fn faults(&self) -> String {
        let faults = async {
            let repository = self.open().await?;
            let results = verify(&repository, &repository.names().await?, &Progress::default()).await;
            anyhow::Ok(results.into_iter().flat_map(|one| one.faults).collect::<Vec<_>>().join("\n"))
        };
        faults.await.unwrap_or_else(|error| format!("{error:#}"))
    }

    async fn prune(&self, keep: Keep) -> anyhow::Result<Vec<Name>> {
        Ok(prune(&self.open().await?, keep, &Progress::default()).await?.deleted)
    }

    fn has(&self, object: u8) -> bool {
        self.path(&object_file(object)).exists()
    }
}

async fn serve(stream: UnixStream, script: Arc<Mutex<Script>>) -> io::Result<()> {
    let mut frames = socket::frames(stream);
    while let Some(frame) = frames.try_next().await? {
        let content = script.lock().answer(decode(&frame).unwrap());
        socket::respond(&mut frames, content).await?;
    }
    Ok(())
}

fn refusal<T: std::fmt::Debug>(result: anyhow::Result<T>) -> String {
    format!("{:#}", result.unwrap_err())
}

#[tokio::test]
async fn objects_that_are_replaced_during_a_backup_lead_to_a_newer_state() {
    let setup = Setup::new();
    setup.script.lock().gone = [2, 3, 4].into();
    let created = setup.back_up(&[&[1, 2], &[1, 3], &[1, 4], &[1, 5], &[1, 6]]).await.unwrap();
    assert_eq!((created.missing.len(), created.copied.objects), (0, 2));
    let manifest = setup.open().await.unwrap().read_manifest(created.name).await.unwrap();
    assert_eq!(manifest.objects, [entry(1), entry(5)]);
    assert_eq!(setup.faults().await, "");
}

#[tokio::test]
async fn unreadable_objects_are_named_and_a_later_backup_adds_them() {
    let setup = Setup::new();
    setup.script.lock().gone = [2].into();
    setup.script.lock().damaged = [3].into();
    let missing = setup.back_up(&[&[1, 2, 3]]).await.unwrap().missing;
    assert_eq!(missing, [format!("{}: no copy", entry(2)), format!("{}: its hash is wrong", entry(3))]);
    let faults = setup.faults().await;
    assert!([2, 3].iter().all(|n| faults.contains(&format!("{} is missing", object_file(*n)))), "{faults}");

    setup.script.lock().gone.clear();
    setup.script.lock().damaged.clear();
    assert_eq!(setup.back_up(&[&[1, 2, 3]]).await.unwrap().copied.objects, 2);
    assert_eq!(setup.faults().await, "");
}

#[tokio::test]
async fn an_interrupted_backup_is_invisible_and_the_next_one_keeps_its_objects() {
    let setup = Setup::new();
    let first = setup.back_up(&[&[1]]).await.unwrap().name;
    setup.script.lock().fails = true;
    setup.back_up(&[&[1, 2]]).await.unwrap_err();
    assert_eq!(setup.open().await.unwrap().names().await.unwrap(), [first]);
    assert_eq!(setup.faults().await, "");
    setup.script.lock().fails = false;
    assert_eq!(setup.back_up(&[&[1, 2]]).await.unwrap().copied.objects, 0);
}

#[tokio::test]
async fn every_damaged_or_truncated_file_is_named() {
    let setup = Setup::new();
    let name = setup.back_up(&[&[1]]).await.unwrap().name;
    for file in ["repository.json".to_owned(), format!("backups/{name}"), object_file(1)] {
        let intact = fs::read(setup.path(&file)).unwrap();
        // Try every byte of the headers and the snapshot, and a sample of the bytes between them.
        for at in (0..intact.len()).filter(|at| *at < 20 || at % 16 == 0 || at + 80 > intact.len()) {
            let mut flipped = intact.clone();
            flipped[at] ^= 1;
            for content in [&flipped[..], &intact[..at]] {
                fs::write(setup.path(&file), content).unwrap();
                let faults = setup.faults().await;
                assert!(faults.contains(&format!("{file} is damaged")), "{file} at {at}: {faults}");
            }
        }
        fs::write(setup.path(&file), intact).unwrap();
    }
}

#[tokio::test]
async fn a_prune_remembers_the_pause_between_the_backups_that_it_deletes() {
    let day = |number: i64| Timestamp::from_millis((20_000 + number) * DAY_MS);
    for is_confirmed in [true, false] {
        let setup = Setup::new();
        for today in [0, 31, 59, 90, 120, 151, 500] {
            setup.script.lock().manifest.time = day(today);
            setup.back_up(&[&[1]]).await.unwrap();
            let now = (today != 31 || !is_confirmed).then_some(day(today));
            let pruned = setup.prune(Keep { last: 1, since: Some(day(today - 30)), now }).await;
            // The first long pause can't be told from a jump.
            assert_eq!(pruned.is_err(), today == 500 || today == 31 && !is_confirmed, "day {today}: {pruned:?}");
        }
    }
}

#[tokio::test]
async fn a_prune_deletes_what_only_old_backups_need() {
    let setup = Setup::new();
    let mut names = Vec::new();
    for objects in [[1, 2], [1, 3], [1, 4]] {
        names.push(setup.back_up(&[&objects]).await.unwrap().name);
    }
    let unfinished = setup.path(&format!("{}#1", object_file(1)));
    fs::write(&unfinished, "left by a killed backup").unwrap();
    assert_eq!(setup.prune(Keep { last: 3, since: Some(names[2].0), now: None }).await.unwrap(), []);
    assert!(!unfinished.exists());
    let next_year = Some(Timestamp::from_millis(names[2].0.millis() + 365 * DAY_MS));
    assert!(refusal(setup.prune(Keep { last: 1, since: next_year, now: next_year }).await).contains("--confirm-time"));
    assert_eq!(setup.prune(Keep { last: 1, since: Some(names[1].0), now: None }).await.unwrap(), [names[0]]);
    assert_eq!([1, 2, 3, 4].map(|n| setup.has(n)), [true, false, true, true]);
    assert_eq!(setup.prune(Keep { last: 0, since: None, now: None }).await.unwrap(), [names[1]]);
    assert_eq!(setup.faults().await, "");

    fs::write(setup.path(&format!("backups/{}", names[2])), "damaged").unwrap();
    assert!(refusal(setup.prune(NEWEST_ONLY).await).contains("nothing was deleted"));
    assert!(setup.has(4));
}

#[tokio::test]
async fn a_backup_and_a_prune_exclude_each_other_until_a_lock_is_stale() {
    let setup = Setup::new();
    setup.back_up(&[&[1]]).await.unwrap();
    let expire = |lock: File| lock.set_modified(UNIX_EPOCH).unwrap();

    let of_backup = File::create(setup.path("locks/other.shared")).unwrap();
    setup.back_up(&[&[1]]).await.unwrap();
    assert!(refusal(setup.prune(NEWEST_ONLY).await).contains("locks/other.shared"));
    expire(of_backup);
    setup.prune(NEWEST_ONLY).await.unwrap();

    let of_prune = File::create(setup.path("locks/other.exclusive")).unwrap();
    assert!(refusal(setup.back_up(&[&[1]]).await).contains("locks/other.exclusive"));
    expire(of_prune);
    setup.back_up(&[&[1]]).await.unwrap();
    assert_eq!(fs::read_dir(setup.path("locks")).unwrap().count(), 0);
}

#[tokio::test]
async fn a_newer_incomplete_or_empty_repository_is_named_as_such() {
    let setup = Setup::new();
    setup.back_up(&[&[1]]).await.unwrap();
    let fault = async || setup.open().await.err().unwrap().to_string();
    fs::write(setup.path("repository.json"), r#"{"layout": 2, "new": true}"#).unwrap();
    assert!(fault().await.contains("was written by a newer version"));
    fs::remove_file(setup.path("repository.json")).unwrap();
    assert!(fault().await.contains("repository.json is missing"));
    fs::remove_dir_all(setup.path("backups")).unwrap();
    assert!(fault().await.contains("there is no backup in"));
}

#[tokio::test]
async fn a_place_with_other_content_is_refused() {
    let setup = Setup::new();
    setup.back_up(&[&[1]]).await.unwrap();
    setup.script.lock().manifest.cluster = 10;
    assert!(refusal(setup.back_up(&[&[1]]).await).contains("another cluster"));
    fs::remove_file(setup.path("repository.json")).unwrap();
    assert!(refusal(setup.back_up(&[&[1]]).await).contains("use an empty folder"));
    assert!(Place::new_folder(&setup.path("not-mounted/backup")).is_err());
}
