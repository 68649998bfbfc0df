//! Durability tests: the store's content after power failures, process kills and file damage.
//!
//! ```text
//! child process: workload ── preloaded shim ──► journal ──► disk after a power failure at any point ──► opened, checked
//!                        └─ acknowledgements ─────────────────────────────────────────────────────────► by these
//! ```
//!
//! The child is this test binary, with the workload named in its environment. `scripts/torture` runs more rounds of the
//! same tests. Other tests check the harness itself: it must detect a store that acknowledges too early and one that
//! never syncs.

#![expect(clippy::disallowed_methods, reason = "children are told what to do by their environment")]

mod disk;
mod history;
mod workload;

use std::collections::BTreeMap;
use std::env;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::os::unix::process::ExitStatusExt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use plenary_directory::model::NodeId;
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use tempfile::TempDir;

use self::disk::{Disk, Record, Unsynced, records};
use self::history::History;
use self::workload::Plan;
use super::tests::wait_closed;
use super::{Store, StoreError};

/// The step count for a child process that should run until it is killed.
const ENDLESS: u64 = u64::MAX;

/// The number of rounds that `scripts/torture` requests, or else `full` in `scripts/test --full`, and a quarter otherwise.
fn rounds(full: u64) -> u64 {
    let default = if env::var_os("FULL_TESTS").is_some() { full } else { full / 4 };
    env::var("PLENARY_TORTURE_ROUNDS").ok().and_then(|rounds| rounds.parse().ok()).unwrap_or(default)
}

fn seed() -> u64 {
    env::var("PLENARY_TORTURE_SEED").ok().and_then(|seed| seed.parse().ok()).unwrap_or(1)
}

/// A temporary folder, in memory if possible, for files that do not have to be durable.
fn scratch() -> TempDir {
    let memory = Path::new("/dev/shm");
    let mut builder = tempfile::Builder::new();
    builder.prefix("plenary-torture-");
    if memory.is_dir() { builder.tempdir_in(memory) } else { builder.tempdir() }.expect("a folder")
}

/// How a store syncs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum SyncMode {
    /// As in production.
    Correct,
    /// Acknowledges before the sync.
    AcknowledgesEarly,
    /// Leaves syncing to the operating system.
    NeverSyncs,
    /// As in production, except that the nth sync fails.
    Failing(u64),
}

/// Runs a workload in a child process. If a journal is given, the shim records the child's file operations in it.
fn child(plan: &Plan, journal: Option<(&Path, &Path, SyncMode)>) -> Child {
    let mut command = Command::new(env::current_exe().expect("this binary"));
    command.args(["--exact", "store::torture::child_process_runs_its_workload", "--nocapture", "--test-threads=1"]);
    command.env("PLENARY_TORTURE_CHILD", format!("{}:{}:{}", plan.seed, plan.steps, u8::from(plan.acknowledges_early)));
    command.env("PLENARY_TORTURE_FOLDER", &plan.folder).env("PLENARY_TORTURE_ACKS", &plan.acks);
    if let Some((shim, journal, mode)) = journal {
        command.env("LD_PRELOAD", shim).env("JOURNAL_FILE", journal);
        command.env("JOURNAL_ROOT", &plan.folder).env("JOURNAL_ACKS", &plan.acks);
        match mode {
            SyncMode::Correct | SyncMode::AcknowledgesEarly => {}
            SyncMode::NeverSyncs => {
                command.env("JOURNAL_NOSYNC", "1");
            }
            SyncMode::Failing(number) => {
                command.env("JOURNAL_FAIL", number.to_string());
            }
        }
    }
    command.stdin(Stdio::null()).stdout(Stdio::null()).spawn().expect("a child")
}

/// When run in a child process, executes the given workload. When run as a normal test, executes a short workload to
/// test the workload code itself.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn child_process_runs_its_workload() {
    let Ok(instructions) = env::var("PLENARY_TORTURE_CHILD") else {
        let folder = scratch();
        let acks = folder.path().join("acks");
        let data = folder.path().join("data");
        workload::run(&Plan {
            folder: data.clone(),
            acks: acks.clone(),
            seed: seed(),
            steps: 60,
            acknowledges_early: false,
        })
        .await;
        wait_closed(&data).await;
        assert_eq!(verify(&data, &History::of(&fs::read_to_string(acks).expect("read")), true).await, Outcome::Intact);
        return;
    };
    let mut words = instructions.split(':').map(|word| word.parse::<u64>().expect("a number"));
    let mut next = || words.next().expect("three numbers");
    let path = |name| PathBuf::from(env::var_os(name).expect("a path"));
    let (seed, steps, acknowledges_early) = (next(), next(), next() == 1);
    let plan = Plan {
        folder: path("PLENARY_TORTURE_FOLDER"),
        acks: path("PLENARY_TORTURE_ACKS"),
        seed,
        steps,
        acknowledges_early,
    };
    workload::run(&plan).await;
    // Exit as if killed, without closing anything or waiting for work in progress.
    std::process::abort();
}

/// The result of opening a data folder.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Outcome {
    /// Everything that was acknowledged is there.
    Intact,
    /// The store refuses to open.
    Refused(String),
    /// The store opened, but data is missing or wrong.
    Lost(String),
}

/// Opens a data folder and compares it with what was acknowledged.
async fn verify(folder: &Path, history: &History, snapshots: bool) -> Outcome {
    let opened = catch_unwind(AssertUnwindSafe(|| Store::open(folder, NodeId::new(1))));
    let mut store = match opened {
        Ok(Ok(store)) => store,
        Ok(Err(
            error @ (StoreError::Damaged { .. }
            | StoreError::OldLayout { .. }
            | StoreError::TooNew { .. }
            | StoreError::NotOurs { .. }
            | StoreError::Incomplete { .. }
            | StoreError::OtherNode { .. }),
        )) => {
            return Outcome::Refused(error.to_string());
        }
        Ok(Err(error @ (StoreError::Folder { .. } | StoreError::InUse { .. }))) => {
            return Outcome::Lost(format!("refused without damage: {error}"));
        }
        Err(_) => return Outcome::Lost("opening it panicked".to_owned()),
    };
    let broken = history.find_loss(&mut store, snapshots).await;
    drop(store);
    wait_closed(folder).await;
    broken.map_or(Outcome::Intact, Outcome::Lost)
}

/// The results of several trials.
#[derive(Debug, Default)]
struct Results {
    trials: u64,
    intact: u64,
    refused: Vec<String>,
    lost: Vec<String>,
}

impl Results {
    fn add(&mut self, trial: impl FnOnce() -> String, outcome: Outcome) {
        self.trials += 1;
        match outcome {
            Outcome::Intact => self.intact += 1,
            Outcome::Refused(reason) => self.refused.push(format!("{}: {reason}", trial())),
            Outcome::Lost(reason) => self.lost.push(format!("{}: {reason}", trial())),
        }
    }

    #[expect(clippy::print_stdout, reason = "figures of a test run")]
    fn report(&self, what: &str) {
        let Self { trials, intact, refused, lost } = self;
        println!("{what}: {trials} trials, {intact} intact, {} refused, {} lost", refused.len(), lost.len());
        for line in refused.iter().take(5).chain(lost.iter().take(20)) {
            println!("  {line}");
        }
    }
}

/// Compiles the shim.
fn shim(folder: &Path) -> PathBuf {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/shim/journal.c");
    let shim = folder.join("journal.so");
    let compiler =
        Command::new("cc").args(["-shared", "-fPIC", "-O1", "-o"]).arg(&shim).arg(source).arg("-ldl").status();
    assert!(compiler.expect("a C compiler").success(), "the shim does not compile");
    shim
}

/// Runs a workload in several processes, one after the other, and simulates power failures at `failures` random points.
async fn simulate_power_failures(mode: SyncMode, failures: u64, seed: u64, results: &mut Results) {
    let folder = tempfile::tempdir().expect("a folder");
    let (data, acks, journal) = (folder.path().join("data"), folder.path().join("acks"), folder.path().join("journal"));
    fs::create_dir(&data).expect("a folder");
    let shim = shim(folder.path());
    let mut random = SmallRng::seed_from_u64(seed);
    for session in 0..3 {
        let steps = random.random_range(40..600);
        let acknowledges_early = mode == SyncMode::AcknowledgesEarly;
        let plan =
            Plan { folder: data.clone(), acks: acks.clone(), seed: seed * 10 + session, steps, acknowledges_early };
        let status = child(&plan, Some((&shim, &journal, mode))).wait().expect("it ends");
        assert_eq!(status.signal(), Some(6), "the child did not get to its end");
    }
    let journal = fs::read(journal).expect("a journal");
    let records = records(&journal);
    assert!(records.iter().any(|record| matches!(record, Record::Acknowledge { .. })), "nothing was acknowledged");
    let mut moments: Vec<usize> = (0..failures).map(|_| random.random_range(0..=records.len())).collect();
    moments.sort_unstable();
    let mut disk = Disk::new(fs::metadata(&data).expect("the folder").ino());
    let mut history = History::default();
    let mut replayed = 0;
    let scratch = scratch();
    for (number, moment) in moments.into_iter().enumerate() {
        for record in &records[replayed..moment] {
            disk.replay(record).into_iter().for_each(|event| history.add(event));
        }
        replayed = moment;
        let unsynced = match random.random_range(0..10) {
            0 | 1 => Unsynced::Lost,
            2 => Unsynced::Kept,
            3 => Unsynced::NamesKept,
            4 | 5 => Unsynced::Scattered(random.random()),
            _ => Unsynced::Torn(random.random()),
        };
        let found = scratch.path().join(number.to_string());
        disk.fail_power(unsynced, &found);
        let outcome = verify(&found, &history, true).await;
        results.add(|| format!("seed {seed}, power failure at {moment} of {}, {unsynced:?}", records.len()), outcome);
        fs::remove_dir_all(&found).expect("removed");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn power_failure_keeps_acknowledged_data() {
    let mut results = Results::default();
    let failures = rounds(250);
    for part in 0..failures.div_ceil(125) {
        simulate_power_failures(SyncMode::Correct, 125.min(failures - part * 125), seed() + part, &mut results).await;
    }
    results.report("power failures");
    assert!(results.lost.is_empty() && results.refused.is_empty());
}

/// The kernel reports a failed write only once, and may have dropped the data. A store that syncs again and continues
/// would lose that data, so nothing may be acknowledged after the first failure.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nothing_is_acknowledged_after_a_failed_sync() {
    let mut results = Results::default();
    let mut random = SmallRng::seed_from_u64(seed());
    let (mut ended, mut acknowledged) = (0, 0);
    for number in 0..rounds(24) {
        let folder = scratch();
        let (data, acks, journal) =
            (folder.path().join("data"), folder.path().join("acks"), folder.path().join("journal"));
        fs::create_dir(&data).expect("a folder");
        let mode = SyncMode::Failing(random.random_range(12..120));
        let plan = Plan { folder: data.clone(), acks, seed: seed() + number, steps: 400, acknowledges_early: false };
        let mut child = child(&plan, Some((&shim(folder.path()), &journal, mode)));
        // A failed sync of the rows doesn't stop the store, since they can be restored, so the workload may complete.
        ended += u64::from(child.wait().expect("it ends").signal() != Some(6));
        let journal = fs::read(journal).expect("a journal");
        let mut disk = Disk::new(fs::metadata(&data).expect("the folder").ino());
        let mut history = History::default();
        for record in records(&journal) {
            disk.replay(&record).into_iter().for_each(|event| history.add(event));
        }
        acknowledged += history.acknowledged;
        let found = folder.path().join("found");
        disk.fail_power(Unsynced::Lost, &found);
        results.add(|| format!("{mode:?}"), verify(&found, &history, true).await);
    }
    results.report(&format!("failed syncs, {ended} ended the node, {acknowledged} entries acknowledged before"));
    assert!(results.lost.is_empty() && results.refused.is_empty() && ended > 0 && acknowledged > 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn harness_detects_missing_syncs() {
    for mode in [SyncMode::AcknowledgesEarly, SyncMode::NeverSyncs] {
        let mut results = Results::default();
        simulate_power_failures(mode, 40, seed(), &mut results).await;
        results.report(&format!("power failures, {mode:?}"));
        assert!(!results.lost.is_empty(), "{mode:?} was not detected");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn killed_process_keeps_acknowledged_data() {
    let mut results = Results::default();
    let mut random = SmallRng::seed_from_u64(seed());
    let kills = rounds(40);
    let mut acknowledged = 0;
    for part in 0..kills.div_ceil(20) {
        let folder = tempfile::tempdir().expect("a folder");
        let (data, acks) = (folder.path().join("data"), folder.path().join("acks"));
        for round in 0..20.min(kills - part * 20) {
            let seed = seed() + part * 1000 + round;
            let before = fs::metadata(&acks).map_or(0, |file| file.len());
            let plan =
                Plan { folder: data.clone(), acks: acks.clone(), seed, steps: ENDLESS, acknowledges_early: false };
            let mut child = child(&plan, None);
            wait_for_size(&acks, before + random.random_range(1..4000), &mut child).await;
            child.kill().expect("killed");
            child.wait().expect("it ends");
            let history = History::of(&fs::read_to_string(&acks).expect("acknowledgements"));
            acknowledged = history.acknowledged;
            let outcome = verify(&data, &history, true).await;
            results.add(|| format!("kill {round} of folder {part}, seed {seed}"), outcome);
        }
        results.report(&format!("kill -9, {acknowledged} entries acknowledged in the last folder"));
    }
    assert!(results.lost.is_empty() && results.refused.is_empty());
}

/// Waits until a child has recorded this many bytes.
async fn wait_for_size(acks: &Path, length: u64, child: &mut Child) {
    let deadline = tokio::time::Instant::now() + Duration::from_secs(60);
    let mut looks = tokio::time::interval(Duration::from_millis(1));
    while fs::metadata(acks).map_or(0, |file| file.len()) < length {
        assert!(child.try_wait().expect("asked").is_none(), "the child ended by itself");
        assert!(tokio::time::Instant::now() < deadline, "the child makes no progress");
        looks.tick().await;
    }
}

/// All files in a folder and its subfolders.
fn files(folder: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).expect("a folder") {
        let path = entry.expect("an entry").path();
        if path.is_dir() { found.extend(files(&path)) } else { found.push(path) }
    }
    found.sort();
    found
}

fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("a folder");
    for file in files(from) {
        let target = to.join(file.strip_prefix(from).expect("it is below"));
        fs::create_dir_all(target.parent().expect("a folder")).expect("a folder");
        fs::copy(file, target).expect("copied");
    }
}

/// Flips a bit, truncates a file, or overwrites a part with zeros. Returns a description.
fn damage(path: &Path, random: &mut SmallRng) -> String {
    let mut content = fs::read(path).expect("read");
    if content.is_empty() {
        return "nothing to damage".to_owned();
    }
    let at = random.random_range(0..content.len());
    let what = match random.random_range(0..5) {
        0 => {
            content.truncate(at);
            format!("cut to {at} bytes")
        }
        1 => {
            let end = (at + 512).min(content.len());
            content[at..end].fill(0);
            format!("bytes {at}..{end} blanked")
        }
        _ => {
            let bit = random.random_range(0..8);
            content[at] ^= 1 << bit;
            format!("bit {bit} of byte {at} flipped")
        }
    };
    fs::write(path, content).expect("written");
    what
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn damaged_files_never_lose_data_silently() {
    let trials = rounds(300);
    let mut random = SmallRng::seed_from_u64(seed());
    let mut results_by_kind: BTreeMap<PathBuf, Results> = BTreeMap::new();
    for part in 0..trials.div_ceil(100) {
        let folder = scratch();
        let (data, acks) = (folder.path().join("data"), folder.path().join("acks"));
        for session in 0..2 {
            let seed = seed() + part * 10 + session;
            let plan = Plan { folder: data.clone(), acks: acks.clone(), seed, steps: 300, acknowledges_early: false };
            child(&plan, None).wait().expect("it ends");
        }
        let history = History::of(&fs::read_to_string(&acks).expect("acknowledgements"));
        // Open the store once to update the mark, which lags slightly after the process is killed.
        assert_eq!(verify(&data, &history, true).await, Outcome::Intact);
        let mut kinds: BTreeMap<PathBuf, Vec<PathBuf>> = BTreeMap::new();
        for file in files(&data).into_iter().filter(|path| !path.ends_with("LOCK")) {
            let kind = file.strip_prefix(&data).expect("it is below").iter().next().expect("a name");
            kinds.entry(kind.into()).or_default().push(file);
        }
        for trial in 0..100.min(trials - part * 100) {
            let place = folder.path().join(format!("trial-{trial}"));
            copy(&data, &place);
            let kind = usize::try_from(trial).expect("small") % kinds.len();
            let (kind, members) = kinds.iter().nth(kind).expect("a kind");
            let file = &members[random.random_range(0..members.len())];
            let name = file.strip_prefix(&data).expect("it is below");
            let what = damage(&place.join(name), &mut random);
            let outcome = verify(&place, &history, false).await;
            results_by_kind.entry(kind.clone()).or_default().add(|| format!("{}: {what}", name.display()), outcome);
            fs::remove_dir_all(&place).expect("removed");
        }
    }
    for (kind, results) in &results_by_kind {
        results.report(&format!("damage to {}", kind.display()));
    }
    assert!(results_by_kind.values().all(|results| results.lost.is_empty()));
    assert!(["mark", "raft.sled", "snapshots", "wal"].iter().all(|kind| results_by_kind.contains_key(Path::new(kind))));
}

/// Without the mark, a log that lost its end opens as if nothing were missing. The harness has to detect that.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn harness_detects_a_missing_mark() {
    // In some runs the rows are ahead of the truncated log, which is detected without the mark. In others, only the
    // mark reveals the loss.
    let mut lost = 0;
    for run in 0..8 {
        let folder = scratch();
        let (data, acks) = (folder.path().join("data"), folder.path().join("acks"));
        let plan = Plan {
            folder: data.clone(),
            acks: acks.clone(),
            seed: seed() + run,
            steps: 100,
            acknowledges_early: false,
        };
        child(&plan, None).wait().expect("it ends");
        let history = History::of(&fs::read_to_string(&acks).expect("acknowledgements"));
        assert_eq!(verify(&data, &history, true).await, Outcome::Intact);
        // Skip a newly started chunk, which has no entries to lose.
        let length = |log: &PathBuf| fs::metadata(log).expect("read").len();
        let log = files(&data.join("wal")).into_iter().rfind(|log| length(log) > 1000).expect("a chunk with entries");
        let length = length(&log);
        fs::OpenOptions::new().write(true).open(&log).expect("opens").set_len(length * 9 / 10).expect("cut");
        let outcome = verify(&data, &history, false).await;
        assert!(matches!(outcome, Outcome::Refused(_)), "{outcome:?}");
        super::mark::MarkFile::open(&data.join("mark")).expect("a mark").0.reset().expect("reset");
        lost += usize::from(matches!(verify(&data, &history, false).await, Outcome::Lost(_)));
    }
    assert!(lost > 0, "no run lost data without its mark");
}
