//! Classes that are recorded while faults are injected, and nodes that claim their composites.
//!
//! The queue and its rules are the product's. The [`worker`] follows the steps of `node/src/features/jobs.rs` and
//! `node/src/features/recordings/compose.rs`, which can't run here because they use tokio's clock and ffmpeg.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use plenary_cluster::raft::RaftNode;
use plenary_cluster::simulation::{Random, sleep};
use plenary_directory::directory::Directory;
use plenary_directory::model::{
    Composition, FileId, MeetingId, NodeId, ObjectId, ObjectPlace, RecordingId, RoomId, StorageQuota, StoredObject,
};
use plenary_directory::state::{Command, Job, JobCommand, NewMeeting, RecordingCommand};
use uuid::Uuid;

use crate::client::{CLIENTS, Clients};
use crate::commands::text;
use crate::history::{Outcome, Request};

const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// The longest time that an attempt takes. It is long enough for faults to interrupt it.
const WORK_MAX: Duration = Duration::from_secs(2);

/// The percentage of attempts that fail until the faults end.
const FAILURE_PERCENT: u64 = 40;

/// Starts the classes, which stop when the faults end, and a worker in each process.
pub(crate) fn start(clients: &Clients, random: &mut Random) {
    for _ in 0..2 {
        let (classes, mut random) = (clients.clone(), random.fork());
        drop(clients.handle.spawn_in(CLIENTS, async move {
            while !classes.stopped.load(Ordering::Relaxed) {
                sleep(POLL_INTERVAL).await;
                record(&classes, &mut random).await;
            }
        }));
    }
    drop(clients.handle.spawn_in(CLIENTS, start_workers(clients.clone(), random.fork())));
}

fn object(random: &mut Random) -> (FileId, Arc<StoredObject>) {
    let id = Uuid::from_u128(random.wide());
    let object = StoredObject { id: ObjectId::from_uuid(id), size: 1, sha256: [0; 32], place: ObjectPlace::Bucket };
    (FileId::from_uuid(id), Arc::new(object))
}

/// Returns the revision of an acknowledged write.
async fn write(clients: &Clients, node: NodeId, command: Command) -> Option<u64> {
    match clients.request(node, Request::Write(Box::new(command))).await? {
        Outcome::Written { revision, .. } => Some(revision),
        Outcome::Rejected(_) | Outcome::State(_) | Outcome::Unknown => None,
    }
}

/// Records a class, so that it needs a composite. Gives up if a write is not acknowledged.
async fn record(clients: &Clients, random: &mut Random) -> Option<u64> {
    let node = random.pick(&clients.network.servers())?.0;
    let send = |command| write(clients, node, command);
    let id = Uuid::from_u128(random.wide());
    let (meeting, recording) = (MeetingId::from_uuid(id), RecordingId::from_uuid(id));
    let new = NewMeeting::new(meeting, RoomId::from_uuid(id), text("campus"), text("ada"), "Class");
    send(Command::CreateMeeting(Arc::new(new))).await?;
    send(Command::StartMeeting { meeting }).await?;
    send(Command::Recording(RecordingCommand::Start { meeting, recording, room: None, participant: None })).await?;
    let epoch = send(Command::Recording(RecordingCommand::Assign { meeting, recording, expected: None, node })).await?;
    send(Command::EndMeeting { meeting }).await?;
    let (index, object) = object(random);
    send(Command::Recording(RecordingCommand::Finish {
        meeting,
        recording,
        epoch,
        index,
        object,
        duration_ms: 1,
        erased: Vec::new(),
        composes: true,
        kept_days: None,
        missing: Vec::new(),
        on_demand: false,
        transcribes: false,
        summarises: false,
    }))
    .await
}

async fn start_workers(clients: Clients, mut random: Random) {
    let mut started = BTreeSet::new();
    loop {
        for (_, host) in clients.network.servers().into_iter().filter(|(_, host)| started.insert(host.group)) {
            drop(clients.handle.spawn_in(host.group, worker(host.node, Arc::clone(&clients.stopped), random.fork())));
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// Claims and creates composites until the process is killed.
async fn worker(node: Arc<RaftNode>, is_healed: Arc<AtomicBool>, mut random: Random) {
    loop {
        sleep(random.time(Duration::ZERO, POLL_INTERVAL)).await;
        let Some(job) = node.read_local().next_composite(node.id(), node.time(), |_| true) else { continue };
        let Some((recording, epoch)) = claim(&node, job).await else { continue };
        sleep(random.time(Duration::ZERO, WORK_MAX)).await;
        let result = if !is_healed.load(Ordering::Relaxed) && random.chance(FAILURE_PERCENT) {
            let (faulty_node, cause) = (random.chance(50).then(|| node.id()), "simulated".to_owned());
            Command::Job(JobCommand::Postpone { jobs: vec![job], epoch: Some(epoch), faulty_node, cause })
        } else {
            let ((file, object), meeting, quota) = (object(&mut random), job.meeting, StorageQuota::default());
            let (composition, object) = (Composition::Ready(file), Some(object));
            Command::Recording(RecordingCommand::SetComposition {
                meeting,
                recording,
                epoch,
                composition,
                object,
                quota,
            })
        };
        // If the result is lost, the job is still assigned to this node, which does it again.
        drop(node.propose(None, result).await);
    }
}

/// Returns the recording and the epoch, if the job is now assigned to this node.
async fn claim(node: &RaftNode, job: Job) -> Option<(RecordingId, u64)> {
    let (recording, present) = node.read_local().recording_of(job).map(|one| (one.id, one.recorder))?;
    if present.is_none_or(|present| present.node != node.id()) {
        let expected = present.map(|present| present.epoch);
        let assign = RecordingCommand::Assign { meeting: job.meeting, recording, expected, node: node.id() };
        node.propose(None, Command::Recording(assign)).await.ok()?;
    }
    let assignment = node.read_local().recording_of(job)?.recorder?;
    (assignment.node == node.id()).then_some((recording, assignment.epoch))
}
