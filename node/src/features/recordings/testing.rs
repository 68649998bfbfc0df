//! A node that records a meeting, with a directory and a storage in memory, for the unit tests.

use std::collections::{BTreeMap, BTreeSet};
use std::future::pending;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use aws_lc_rs::digest::{SHA256, digest};
use bytes::Bytes;
use futures_util::future::BoxFuture;
use futures_util::{FutureExt, StreamExt, TryStreamExt, stream};
use parking_lot::Mutex;
use plenary_api::ports::storage::{Content, Storage, StorageError};
use plenary_codec::packet::{Codec, Lag, Packet};
use plenary_codec::temporal::Temporal;
use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory;
use plenary_directory::local::Local;
use plenary_directory::model::{
    ConsentAnswer, ConsentSource, Device, FileId, MeetingId, NodeId, ObjectId, ObjectPlace, ParticipantId,
    RecordedPart, Recording, RecordingId, Role, RoomId, SessionId, Source, StorageQuota, StoredObject,
};
use plenary_directory::state::{Command, ConsentCommand, NewMeeting, RecordingCommand, State};
use plenary_recorder::Depacketizer;
use plenary_recording::{PartWriter, RecordingIndex, TrackInfo};
use tempfile::TempDir;
use tokio::sync::Notify;
use tokio::task::yield_now;
use tokio::time::{Instant, timeout};
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use super::{Recorder, Settings};
use crate::workers::tap::Taps;

pub(crate) const MEETING: MeetingId = MeetingId::from_uuid(Uuid::from_u128(1));
pub(crate) const RECORDING: RecordingId = RecordingId::from_uuid(Uuid::from_u128(1));

/// Objects in memory.
#[derive(Default)]
pub(crate) struct Memory {
    objects: Mutex<BTreeMap<ObjectId, Bytes>>,
    /// Objects that can't be read, because their nodes are offline.
    offline: Mutex<BTreeSet<ObjectId>>,
    /// An object whose node accepts requests and never responds.
    hanging: Mutex<Option<ObjectId>>,
    /// The current and the maximum number of concurrent reads.
    reading: Mutex<(usize, usize)>,
    /// The size of the largest object that fits, if the storage is nearly full.
    room: Mutex<Option<u64>>,
    /// Notified when an object does not fit.
    refused: Notify,
}

/// A node whose directory has a recording.
pub(crate) struct World {
    pub(crate) directory: Arc<Local>,
    pub(crate) storage: Arc<Memory>,
    pub(super) folder: TempDir,
}

impl Memory {
    pub(super) fn content(&self, object: ObjectId) -> Bytes {
        self.objects.lock().get(&object).expect("it is stored").clone()
    }

    pub(crate) fn set_offline(&self, objects: impl IntoIterator<Item = ObjectId>) {
        *self.offline.lock() = objects.into_iter().collect();
    }

    pub(super) fn set_hanging(&self, object: ObjectId) {
        *self.hanging.lock() = Some(object);
    }

    pub(crate) fn set_room(&self, room: Option<u64>) {
        *self.room.lock() = room;
    }

    /// Waits until an object has not fitted.
    pub(super) async fn until_refused(&self) {
        timeout(DEADLINE, self.refused.notified()).await.expect("an object is too large");
    }

    /// Deletes the objects without a record, as nodes do.
    pub(super) fn keep_only(&self, state: &State) {
        self.objects.lock().retain(|id, _| state.objects().any(|(_, _, object)| object.id == *id));
    }

    /// The maximum number of concurrent reads so far.
    pub(super) fn most_read(&self) -> usize {
        self.reading.lock().1
    }

    /// The number of objects.
    pub(super) fn len(&self) -> usize {
        self.objects.lock().len()
    }
}

impl Storage for Memory {
    fn write(&self, content: Content, size: Option<u64>) -> BoxFuture<'_, Result<StoredObject, StorageError>> {
        async move {
            if self.room.lock().is_some_and(|room| size > Some(room)) {
                self.refused.notify_one();
                return Err(StorageError::Full("the disk of node 1 is nearly full".to_owned()));
            }
            let content = content.try_collect::<Vec<Bytes>>().await.map_err(StorageError::Interrupted)?.concat();
            let (id, size) = (ObjectId::from_uuid(Uuid::now_v7()), content.len() as u64);
            let sha256 = digest(&SHA256, &content).as_ref().try_into().expect("32 bytes");
            self.objects.lock().insert(id, content.into());
            Ok(StoredObject { id, size, sha256, place: ObjectPlace::Bucket })
        }
        .boxed()
    }

    fn read(&self, object: StoredObject, range: Range<u64>) -> BoxFuture<'_, Result<Content, StorageError>> {
        let [start, end] = [range.start, range.end].map(|at| usize::try_from(at).expect("small"));
        let is_offline = self.offline.lock().contains(&object.id);
        let hangs = *self.hanging.lock() == Some(object.id);
        let content = self.objects.lock().get(&object.id).map(|content| content.slice(start..end));
        async move {
            let Some(content) = content.filter(|_| !is_offline) else {
                return Err(StorageError::Unavailable("no node that has it responds".to_owned()));
            };
            if hangs {
                return pending().await;
            }
            {
                let mut reading = self.reading.lock();
                let now = reading.0 + 1;
                *reading = (now, reading.1.max(now));
            }
            // Let other reads start in the meantime.
            for _ in 0..10 {
                yield_now().await;
            }
            self.reading.lock().0 -= 1;
            Ok(stream::once(async { Ok(content) }).boxed())
        }
        .boxed()
    }
}

pub(crate) fn participant(number: u128) -> ParticipantId {
    ParticipantId::from_uuid(Uuid::from_u128(number))
}

impl World {
    /// A meeting with these people, whose recording is assigned to the node. Returns the epoch of the assignment.
    pub(crate) async fn recording(names: &[&str]) -> (Self, u64) {
        let world = Self::before_recording(names, Clock::system()).await;
        let epoch = world.start(RECORDING).await;
        (world, epoch)
    }

    /// A meeting with these people, who agree to be recorded.
    pub(crate) async fn before_recording(names: &[&str], clock: Clock) -> Self {
        let directory = Arc::new(Local::single(clock, 1));
        let (storage, folder) = (Arc::<Memory>::default(), tempfile::tempdir().expect("a folder"));
        let world = Self { directory, storage, folder };
        let (tenant, creator) = ("default".parse().expect("an id"), "ada".parse().expect("an id"));
        let new = NewMeeting::new(MEETING, RoomId::from_uuid(Uuid::from_u128(1)), tenant, creator, "Plan = #1");
        world.run(Command::CreateMeeting(Arc::new(new))).await;
        world.run(Command::StartMeeting { meeting: MEETING }).await;
        for (number, name) in (1..).zip(names) {
            let (user, email, role, device) = (None, None, Role::Attendee, Device::default());
            let (meeting, participant, name, waits) = (MEETING, participant(number), (*name).to_owned(), false);
            let join = Command::JoinMeeting { meeting, participant, user, email, name, role, device, waits };
            world.run(join).await;
            let (answer, given_by) = (ConsentAnswer::Agreed, ConsentSource::Person);
            world
                .run(Command::Consent(ConsentCommand::Answer {
                    meeting,
                    participant,
                    answer,
                    given_by,
                    external: None,
                }))
                .await;
        }
        world
    }

    /// Starts a recording on the node, and returns the epoch of the assignment.
    pub(crate) async fn start(&self, recording: RecordingId) -> u64 {
        let meeting = MEETING;
        self.change(RecordingCommand::Start { meeting, recording, room: None, participant: None }).await;
        self.change(RecordingCommand::Assign { meeting, recording, expected: None, node: NodeId::new(1) }).await
    }

    pub(crate) async fn run(&self, command: Command) -> u64 {
        self.directory.propose(None, command).await.expect("possible").revision
    }

    pub(super) async fn change(&self, command: RecordingCommand) -> u64 {
        self.run(Command::Recording(command)).await
    }

    /// The recording as it is now.
    pub(crate) fn recorded(&self) -> Recording {
        self.directory.read_local().recording(MEETING, RECORDING).expect("it exists").clone()
    }

    /// The content of each part of the recording.
    pub(super) fn stored_parts(&self) -> Vec<Bytes> {
        let (state, recording) = (self.directory.read_local(), self.recorded());
        let content = |part: &RecordedPart| {
            let range = part.in_object(0..part.size);
            let [start, end] = [range.start, range.end].map(|at| usize::try_from(at).expect("small"));
            self.storage.content(state.object(MEETING, part.file).expect("on record").id).slice(start..end)
        };
        state.parts(&recording).map(|(_, part)| content(part)).collect()
    }

    pub(crate) fn settings(&self) -> Settings {
        Settings {
            height: 720,
            accepts_av1: false,
            wait: Duration::from_millis(50),
            spool: self.folder.path().join("spool"),
            spool_bytes: 1 << 20,
            composes: true,
            composes_on_demand: false,
            transcribes: false,
            summarises: false,
            kept_days: None,
            quota: StorageQuota::default(),
            copy_rate: 100_000_000,
            ffmpeg: "ffmpeg",
            folder: self.folder.path().join("compositions"),
        }
    }

    pub(super) fn recorder(&self, settings: Settings) -> Recorder {
        let (directory, storage) = (Arc::clone(&self.directory) as _, Arc::clone(&self.storage) as _);
        Recorder::new(NodeId::new(1), directory, Clock::system(), Taps::new(&[]), storage, settings)
    }
}

pub(crate) const DEADLINE: Duration = Duration::from_secs(20);

/// Twenty milliseconds of speech.
pub(crate) fn speech(number: u64, start: std::time::Instant) -> Packet {
    Packet {
        sequence: number,
        rtp_time: number * 960,
        capture: start + Duration::from_millis(number * 20),
        origin_capture: 0,
        lag: Lag::NONE,
        marker: false,
        codec: Codec::Opus,
        keyframe: true,
        temporal: Temporal::default(),
        down_switch: false,
        audio_level: Some(30),
        voice: Some(true),
        payload: [0xf8, 0xff, 0xfe].into(),
    }
}

/// A part in which these people speak.
pub(super) fn spoken(times: &Range<u64>, speakers: &[u128]) -> PartWriter {
    let (mut writer, start) = (PartWriter::new(times.start), Instant::now().into_std());
    for speaker in speakers {
        let track = TrackInfo { participant: participant(*speaker), source: Source::Microphone };
        let mut depacketizer = Depacketizer::new(start);
        for number in times.start / 20..times.end / 20 {
            depacketizer.push(&speech(number, start)).iter().for_each(|frame| writer.push(track, frame));
        }
    }
    writer
}

impl World {
    /// The recording that was started last.
    fn latest(&self) -> RecordingId {
        self.directory.read_local().recordings(MEETING).next_back().expect("there is one").id
    }

    /// Adds a part to the running recording. Without a `place`, the storage chooses one.
    pub(super) async fn add(
        &self,
        epoch: u64,
        times: Range<u64>,
        speakers: &[u128],
        place: Option<ObjectPlace>,
    ) -> ObjectId {
        self.add_written(epoch, spoken(&times, speakers), times, place).await
    }

    pub(crate) async fn add_written(
        &self,
        epoch: u64,
        part: PartWriter,
        times: Range<u64>,
        place: Option<ObjectPlace>,
    ) -> ObjectId {
        let content = Bytes::from(part.finish(times.end).0);
        let (file, size) = (FileId::from_uuid(Uuid::now_v7()), content.len() as u64);
        let stored = self.storage.write(stream::once(async { Ok(content) }).boxed(), None).await.expect("stored");
        let object = Arc::new(StoredObject { place: place.unwrap_or(ObjectPlace::Bucket), ..stored });
        let (meeting, recording, quota, id) = (MEETING, self.latest(), StorageQuota::default(), object.id);
        let part = RecordedPart { file, start_ms: times.start, end_ms: times.end, size, offset: None };
        self.change(RecordingCommand::AddPart { meeting, recording, epoch, part, object, quota }).await;
        id
    }

    /// Adds a participant to the meeting, so that they can be recorded.
    pub(crate) async fn enter(&self, number: u128) {
        let (meeting, participant, node) = (MEETING, participant(number), NodeId::new(1));
        let node_epoch = self.directory.read_local().node(node).expect("it exists").epoch;
        let session = SessionId::from_uuid(Uuid::from_u128(number));
        let open = Command::OpenSession { meeting, participant, session, node, node_epoch, worker: 0 };
        self.directory.propose(None, open).await.expect("possible");
    }

    pub(crate) async fn stop(&self) {
        self.change(RecordingCommand::Stop { meeting: MEETING, recording: self.latest() }).await;
    }

    pub(crate) async fn until(&self, what: &str, is_so: impl Fn(&Recording) -> bool) {
        let mut revisions = self.directory.revisions();
        let waited = timeout(DEADLINE, async {
            while !is_so(&self.recorded()) {
                revisions.changed().await.expect("the directory exists");
            }
        });
        assert!(waited.await.is_ok(), "{what}: {:?}", self.recorded());
    }

    /// The speakers in the recording, each with their start in seconds.
    pub(super) fn heard(&self) -> Vec<(u128, u64)> {
        let (state, recording) = (self.directory.read_local(), self.recorded());
        let object = state.object(MEETING, recording.index.expect("it is ready")).expect("on record");
        let index = RecordingIndex::decode(&self.storage.content(object.id)).expect("an index");
        let heard =
            |track: &plenary_recording::Track| (track.info.participant.uuid().as_u128(), track.span.start_ms / 1_000);
        index.tracks().iter().map(heard).collect()
    }

    /// Runs the recorder of the node during a test.
    pub(crate) async fn run_during(&self, settings: Settings, test: impl Future<Output = ()>) {
        let (recorder, cancelled) = (self.recorder(settings), CancellationToken::new());
        let test = async {
            test.await;
            cancelled.cancel();
        };
        tokio::join!(test, recorder.run(cancelled.clone()));
    }
}
