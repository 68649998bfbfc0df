//! Stores recordings as the recorder of a node does.

use axum::body::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};
use plenary_api::features::recordings::{StoredParts, cuts_of, encode_index};
use plenary_api::features::whiteboards::timeline::Follower;
use plenary_api::ports::storage::Storage as _;
use plenary_directory::directory::{Directory as _, Written};
use plenary_directory::model::{
    Composition, FileId, MeetingId, NodeId, ParticipantId, RecordedPart, RecordingId, Source, StorageQuota,
    StoredObject,
};
use plenary_directory::state::{Command, JoinedParts, RecordingCommand};
use plenary_recording::{
    Codec, Frame, PartIndex, PartWriter, RecordingIndex, Setup, TrackInfo, WhiteboardWriter, thumbnail, without_cuts,
};
use uuid::Uuid;

use super::World;

/// The length of a recording.
const LENGTH_MS: u64 = 6_000;

/// The content of the composite video.
pub(crate) const COMPOSED: &str = "a video of everything";

/// The recorder of a running recording.
pub(crate) struct Recorder<'w> {
    world: &'w World,
    meeting: MeetingId,
    recording: RecordingId,
    epoch: u64,
    composes_on_demand: bool,
}

impl<'w> Recorder<'w> {
    pub(crate) async fn assigned(world: &'w World, meeting: &str, recording: &str) -> Self {
        let (meeting, recording) = (meeting.parse().expect("an id"), recording.parse().expect("an id"));
        Self::assign(world, meeting, recording).await
    }

    async fn assign(world: &'w World, meeting: MeetingId, recording: RecordingId) -> Self {
        let assign = RecordingCommand::Assign { meeting, recording, expected: None, node: NodeId::new(1) };
        let epoch = propose(world, meeting, assign).await.revision;
        Self { world, meeting, recording, epoch, composes_on_demand: false }
    }

    /// Records six seconds of speech, ends the recording, and makes it playable.
    pub(crate) async fn finish(self, speaker: &str) {
        self.finish_with(&[speaker]).await;
    }

    /// Like `finish`, with several people who speak in turn.
    pub(crate) async fn finish_with(self, speakers: &[&str]) {
        let mut parts = Vec::new();
        for (speaker, number) in speakers.iter().zip(0..) {
            parts.push(self.record(speaker, number).await);
        }
        self.stop().await;
        self.publish(parts, &[]).await;
        self.compose().await;
    }

    /// Like `finish`, with `count` parts. `before` runs before each, with its number.
    pub(crate) async fn finish_in_steps(self, speaker: &str, count: u32, before: impl AsyncFn(u32)) {
        let mut parts = Vec::new();
        for number in 0..count {
            before(number).await;
            parts.push(self.record(speaker, number).await);
        }
        self.stop().await;
        self.publish(parts, &[]).await;
    }

    /// Like `finish`, on a cluster that creates the composite video only on demand.
    pub(crate) async fn finish_on_demand(self, speaker: &str) {
        let parts = vec![self.record(speaker, 0).await];
        self.stop().await;
        Self { composes_on_demand: true, ..self }.publish(parts, &[]).await;
    }

    /// Makes a recording playable again that is being processed, without its deleted cuts.
    pub(crate) async fn finish_again(self) {
        let (Self { world, meeting, recording, epoch, .. }, mut parts) = (&self, Vec::new());
        let (state, (meeting, recording, epoch)) = (world.directory.read_local(), (*meeting, *recording, *epoch));
        let record = state.recording(meeting, recording).expect("it exists");
        for (number, part) in state.parts(record) {
            let object = state.object(meeting, part.file).expect("a stored part").clone();
            let content = world.storage.read(object, part.in_object(0..part.size)).await.expect("a readable part");
            let content = content.try_collect::<Vec<Bytes>>().await.expect("a readable part").concat();
            let changed = without_cuts(&cuts_of(record, false), |_, _| true, &content).expect("a part");
            // An unchanged part must leave its joined object too.
            let (rest, index) =
                changed.unwrap_or_else(|| (content.clone(), PartIndex::decode(&content).expect("an index")));
            let (file, object) = self.store(rest).await;
            parts.push((number, object.size, index));
            let part = Some((RecordedPart { file, ..*part }, object.into()));
            self.propose(RecordingCommand::ReplacePart { meeting, recording, epoch, number, part }).await;
        }
        self.publish(parts, &[]).await;
    }

    /// Stores the composite video that is waiting.
    pub(crate) async fn compose_again(world: &World, meeting: &str, recording: &str) {
        let (meeting, recording) = (meeting.parse().expect("an id"), recording.parse().expect("an id"));
        Recorder { world, meeting, recording, epoch: 0, composes_on_demand: false }.compose().await;
    }

    /// Like `finish`, with a thumbnail in the composite video.
    pub(crate) async fn finish_with_thumbnail(self, speaker: &str, picture: &[u8]) {
        let parts = vec![self.record(speaker, 0).await];
        self.stop().await;
        self.publish(parts, &[]).await;
        self.compose_as([COMPOSED.into(), thumbnail::in_box(picture).expect("a picture")].concat()).await;
    }

    /// Like `finish`, but records twelve seconds. The second half is on nodes that stay offline while `meanwhile` runs.
    /// The composite video is not recreated.
    pub(crate) async fn finish_late(self, speaker: &str, meanwhile: impl Future<Output = ()>) {
        let Self { world, meeting, recording, .. } = self;
        let parts = vec![self.record(speaker, 0).await, self.record(speaker, 1).await];
        self.stop().await;
        self.publish(parts[..1].to_vec(), &[1]).await;
        self.compose().await;
        meanwhile.await;
        self.propose(RecordingCommand::Complete { meeting, recording }).await;
        Self::assign(world, meeting, recording).await.publish(parts, &[]).await;
    }

    /// Stores these parts of six seconds, ends the recording, and makes it playable without a composite video.
    pub(crate) async fn finish_parts(self, writers: Vec<PartWriter>) {
        let mut parts = Vec::new();
        for (writer, number) in writers.into_iter().zip(0..) {
            parts.push(self.add_part(writer, number).await);
        }
        self.stop().await;
        self.publish(parts, &[]).await;
    }

    /// Stores a part in which someone speaks, with the whiteboard that is shown.
    async fn record(&self, speaker: &str, number: u32) -> (u32, u64, PartIndex) {
        let Self { meeting, recording, .. } = *self;
        let track =
            TrackInfo { participant: speaker.parse::<ParticipantId>().expect("an id"), source: Source::Microphone };
        let start_ms = u64::from(number) * LENGTH_MS;
        let mut writer = PartWriter::new(start_ms);
        for time_ms in (start_ms..start_ms + LENGTH_MS).step_by(20) {
            writer.push(track, &sound(time_ms));
        }
        let (state, mut whiteboards) = (self.world.directory.read_local(), WhiteboardWriter::default());
        let (changes, _) =
            Follower::default().look(&state, state.recording(meeting, recording).expect("it exists"), start_ms);
        changes.write(&mut whiteboards);
        writer.take_whiteboards(&mut whiteboards, start_ms + LENGTH_MS);
        self.add_part(writer, number).await
    }

    async fn add_part(&self, writer: PartWriter, number: u32) -> (u32, u64, PartIndex) {
        let Self { meeting, recording, epoch, .. } = *self;
        let start_ms = u64::from(number) * LENGTH_MS;
        let (part, index) = writer.finish(start_ms + LENGTH_MS);
        let size = part.len() as u64;
        let (file, object) = self.store(part).await;
        let part = RecordedPart { file, start_ms, end_ms: start_ms + LENGTH_MS, size, offset: None };
        let quota = StorageQuota::default();
        self.propose(RecordingCommand::AddPart { meeting, recording, epoch, part, object: object.into(), quota }).await;
        (number, size, index)
    }

    async fn stop(&self) {
        self.propose(RecordingCommand::Stop { meeting: self.meeting, recording: self.recording }).await;
    }

    /// Makes these parts playable.
    async fn publish(&self, parts: Vec<(u32, u64, PartIndex)>, missing: &[u32]) {
        let length = u64::try_from(parts.len() + missing.len()).expect("few");
        let (services, state) = (&self.world.services, self.world.directory.read_local());
        let recording = state.recording(self.meeting, self.recording).expect("it exists");
        let stored =
            StoredParts { storage: &services.storage, directory: &services.directory, state: &state, recording };
        let (index, object) = self.store(encode_index(stored, &RecordingIndex::join(parts)).await).await;
        let state = self.world.directory.read_local();
        let erased = state.erasures(state.recording(self.meeting, self.recording).expect("it exists")).collect();
        self.propose(RecordingCommand::Finish {
            meeting: self.meeting,
            recording: self.recording,
            epoch: self.epoch,
            index,
            object: object.into(),
            duration_ms: length * LENGTH_MS,
            erased,
            composes: true,
            kept_days: None,
            missing: missing.to_vec(),
            on_demand: self.composes_on_demand,
            transcribes: false,
            summarises: false,
        })
        .await;
    }

    /// Stores a composite video.
    async fn compose(&self) {
        self.compose_as(COMPOSED.into()).await;
    }

    async fn compose_as(&self, video: Vec<u8>) {
        let Self { epoch, meeting, recording, .. } = Self::assign(self.world, self.meeting, self.recording).await;
        let (file, object) = self.store(video).await;
        let (composition, object, quota) = (Composition::Ready(file), Some(object.into()), StorageQuota::default());
        self.propose(RecordingCommand::SetComposition { meeting, recording, epoch, composition, object, quota }).await;
    }

    async fn store(&self, content: Vec<u8>) -> (FileId, StoredObject) {
        let content = stream::iter([Ok(Bytes::from(content))]).boxed();
        let stored = self.world.storage.write(content, None).await.expect("there is room");
        (FileId::from_uuid(Uuid::now_v7()), stored)
    }

    async fn propose(&self, command: RecordingCommand) -> Written {
        propose(self.world, self.meeting, command).await
    }
}

/// Joins the parts of each finished recording into one object, as the leader does.
pub(crate) async fn join_parts(world: &World) {
    let state = world.directory.read_local();
    for one in state.meetings().flat_map(|meeting| state.recordings(meeting.id)).filter(|one| one.needs_joining()) {
        let mut content = Vec::new();
        for (_, part) in state.parts(one) {
            let object = state.object(one.meeting, part.file).expect("a stored part").clone();
            content.push(world.storage.read(object, 0..part.size).await.expect("a readable part"));
        }
        let object = world.storage.write(stream::iter(content).flatten().boxed(), None).await.expect("there is room");
        let (file, object) = (FileId::from_uuid(Uuid::now_v7()), object.into());
        let joined = Some(JoinedParts { first: 0, last: u32::MAX, file, object });
        propose(world, one.meeting, RecordingCommand::JoinParts { meeting: one.meeting, recording: one.id, joined })
            .await;
    }
}

/// A frame with 20 ms of speech.
fn sound(time_ms: u64) -> Frame {
    let (data, setup) = (vec![0xf8, 0xff, 0xfe], Setup { bytes: vec![1], ..Setup::default() });
    Frame { time_ms, audio_samples: 960, codec: Codec::Opus, keyframe: true, speech: true, data, setup }
}

async fn propose(world: &World, meeting: MeetingId, command: RecordingCommand) -> Written {
    world.directory.propose(Some(meeting), Command::Recording(command)).await.expect("possible")
}
