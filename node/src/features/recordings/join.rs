//! Joins the parts of finished recordings into large objects, so that nodes don't keep a record of every part's object
//! in memory. Each node joins one recording at a time.
//!
//! A recording stays playable from its parts until the joined object is stored. So a failure, such as a full disk or a
//! restart, only delays the work.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use futures_util::future::{BoxFuture, ready};
use futures_util::{StreamExt, TryStreamExt, stream};
use plenary_api::features::jobs::Fault;
use plenary_api::ports::storage::StorageError;
use plenary_directory::model::{FileId, MeetingId, Node, NodeId, ObjectPlace, Recording, RecordingId, StoredObject};
use plenary_directory::placement;
use plenary_directory::state::{Job, JoinedParts, Queue, RecordingCommand, State};
use tokio::time::{sleep, timeout};
use uuid::Uuid;

use super::Recorder;
use crate::features::jobs::{Failure, Jobs, Work};
use crate::storage::Throttle;

/// How often a node checks that the recording that it joins is still wanted.
const POLL_INTERVAL: Duration = Duration::from_millis(if cfg!(test) { 20 } else { 1_000 });

/// How long a node tries to record a joined object. The sweep deletes an object that has had no record for an hour, and
/// a later success would replace the parts with that deleted object.
const COMMIT_TIMEOUT: Duration = Duration::from_mins(10);

/// This node's work on the queue of joining.
struct Joining<'r>(&'r Recorder);

impl Work for Joining<'_> {
    const QUEUE: Queue = Queue::Joining;

    /// The newest recording comes first, so that a backlog from an upgrade does not keep a meeting in memory that has
    /// just ended.
    fn next(&self, state: &State, is_wanted: &dyn Fn(Job) -> bool) -> Option<Job> {
        // Nodes of an older release can't read joined parts.
        if state.cluster_version() < 3 {
            return None;
        }
        let jobs = state.recordings_to_join().map(|one| (Job::of_recording(Queue::Joining, one), one));
        jobs.filter(|(job, one)| is_wanted(*job) && self.0.is_responsible(state, one)).map(|(job, _)| job).next()
    }

    fn admits(&self, _: Job, running: usize) -> BoxFuture<'_, Result<bool, String>> {
        Box::pin(ready(Ok(running == 0)))
    }

    fn run(&self, job: Job) -> BoxFuture<'_, Result<(), Failure>> {
        Box::pin(async move {
            let failure =
                |error: anyhow::Error| Failure { fault: Fault::Service, cause: error.to_string(), epoch: None };
            self.0.join(job).await.map_err(failure)
        })
    }
}

/// The number and the object of each part that is joined next.
fn next_parts(state: &State, recording: &Recording) -> Option<Vec<(u32, StoredObject)>> {
    let parts = state.parts_to_join(recording);
    parts.map(|(number, part)| Some((number, state.object(recording.meeting, part.file)?.clone()))).collect()
}

impl Recorder {
    /// Joins the recordings for which this node is responsible.
    pub(super) async fn join_recordings(&self) {
        Jobs::new(Arc::clone(&self.directory), self.clock.clone()).work(&Joining(self)).await;
    }

    /// Whether this node joins the next parts of a recording. The task goes to a node that has the first of them, which
    /// saves traffic and spreads the work. If two nodes disagree, the second copy is discarded.
    ///
    /// These nodes take turns after each failure, since a fault of the storage can be that of one node.
    fn is_responsible(&self, state: &State, recording: &Recording) -> bool {
        let first = state.parts_to_join(recording).next();
        let Some(object) = first.and_then(|(_, part)| state.object(recording.meeting, part.file)) else {
            return self.directory.status().leader == Some(self.node);
        };
        let has_it = |id: NodeId| object.place == ObjectPlace::Bucket || object.place.nodes().contains(&id);
        let candidates = state.nodes().filter(|node: &&Node| node.is_available() && has_it(node.id));
        let failures = state.job(Job::of_recording(Queue::Joining, recording)).map_or(0, |record| record.failures);
        let nodes = placement::for_object(object.id, candidates, &[]);
        nodes.get(failures as usize % nodes.len().max(1)).is_some_and(|node| node.id == self.node)
    }

    async fn join(&self, job: Job) -> anyhow::Result<()> {
        let state = self.directory.read_local();
        let Some(record) = state.recording_of(job) else { return Ok(()) };
        let (meeting, recording) = (record.meeting, record.id);
        let parts = next_parts(&state, record).context("a part has no object")?;
        drop(state);
        let numbers = parts.first().zip(parts.last()).map(|(first, last)| (first.0, last.0));
        let joined = match numbers {
            Some((first, last)) => {
                let object = tokio::select! {
                    object = self.concatenate(parts) => Arc::new(object?),
                    () = self.until_not_joinable(meeting, recording) => return Ok(()),
                };
                Some(JoinedParts { first, last, file: FileId::from_uuid(Uuid::now_v7()), object })
            }
            None => None,
        };
        let commit = self.propose_about(meeting, RecordingCommand::JoinParts { meeting, recording, joined });
        Ok(timeout(COMMIT_TIMEOUT, commit).await.context("the cluster has not accepted the change")??)
    }

    /// Streams the parts into a new object, no faster than the node copies other files.
    async fn concatenate(&self, parts: Vec<(u32, StoredObject)>) -> Result<StoredObject, StorageError> {
        let _turn = self.finishing.acquire().await;
        let size = parts.iter().map(|(_, object)| object.size).sum();
        let (storage, throttle) = (Arc::clone(&self.storage), Arc::new(Throttle::new(self.settings.copy_rate)));
        let contents = stream::iter(parts).then(move |(_, object)| {
            let (storage, throttle, size) = (Arc::clone(&storage), Arc::clone(&throttle), object.size);
            async move {
                throttle.wait(usize::try_from(size).unwrap_or(usize::MAX)).await;
                storage.read(object, 0..size).await.map_err(io::Error::other)
            }
        });
        let object = self.storage.write(contents.try_flatten().boxed(), Some(size)).await?;
        if object.size == size {
            Ok(object)
        } else {
            Err(StorageError::Interrupted(io::ErrorKind::UnexpectedEof.into()))
        }
    }

    /// Waits until the recording is deleted, or someone has to be erased from it.
    async fn until_not_joinable(&self, meeting: MeetingId, recording: RecordingId) {
        while self.directory.read_local().recording(meeting, recording).is_some_and(Recording::needs_joining) {
            sleep(POLL_INTERVAL).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use plenary_api::Archives;
    use plenary_api::features::recordings::read_track;
    use plenary_api::ports::storage::Content;
    use plenary_directory::directory::Directory;
    use plenary_directory::model::{Cut, RecordingStatus};
    use plenary_directory::state::{Command, RecordingPatch};
    use plenary_recording::{PartIndex, RecordingIndex};

    use super::*;
    use crate::features::recordings::Settings;
    use crate::features::recordings::testing::{MEETING, World, participant};

    impl World {
        /// An ended recording of three parts. Ada speaks in all of them, and Bob in the second.
        async fn to_join() -> (Self, Settings) {
            let (world, epoch) = Self::recording(&["Ada", "Bob"]).await;
            world.enter(2).await;
            for (times, speakers) in [(0..2_000, &[1][..]), (2_000..4_000, &[1, 2]), (4_000..6_000, &[1])] {
                world.add(epoch, times, speakers, None).await;
            }
            world.stop().await;
            let settings = Settings { composes: false, ..world.settings() };
            (world, settings)
        }

        fn archives(&self) -> Archives {
            Archives::new(Arc::clone(&self.directory) as _, Arc::clone(&self.storage) as _)
        }

        /// Starts to download Ada's track.
        fn download(&self) -> Content {
            let (state, recording) = (self.directory.read_local(), self.recorded());
            let object = state.object(MEETING, recording.index.expect("it is ready")).expect("on record");
            let index = RecordingIndex::decode(&self.storage.content(object.id)).expect("an index");
            let (storage, directory) = (Arc::clone(&self.storage) as _, Arc::new(self.archives()) as _);
            read_track(&storage, &directory, &state, &recording, &index.tracks()[0], 0..u64::MAX).expect("it exists")
        }
    }

    async fn bytes_of(content: Content) -> io::Result<Vec<u8>> {
        Ok(content.try_collect::<Vec<Bytes>>().await?.concat())
    }

    fn is_joined(recording: &Recording) -> bool {
        recording.status == RecordingStatus::Ready && recording.is_joined
    }

    #[tokio::test]
    async fn a_download_continues_when_the_parts_are_joined_after_a_full_disk() {
        let (world, settings) = World::to_join().await;
        // The index fits, and the joined object does not.
        let size = world.recorded().size;
        world.storage.set_room(Some(size - 1));
        let test = async {
            world.storage.until_refused().await;
            let recording = world.recorded();
            assert_eq!((recording.status, &recording.problem), (RecordingStatus::Ready, &None));
            let expected = bytes_of(world.download()).await.expect("it plays from its parts");
            let (mut running, slow) = (world.download(), world.download());
            let header = running.next().await.expect("a header").expect("readable");

            world.storage.set_room(None);
            world.until("the parts are joined", is_joined).await;
            world.storage.keep_only(&world.directory.read_local());
            assert_eq!((world.storage.len(), world.recorded().size), (2, size), "the index and the joined object");
            assert_eq!([header.to_vec(), bytes_of(running).await.expect("it continues")].concat(), expected);
            assert_eq!(bytes_of(world.download()).await.expect("it plays"), expected);

            world.directory.propose(None, Command::EndMeeting { meeting: MEETING }).await.expect("possible");
            world.archives().archive(MEETING, crate::clock::now()).await.expect("nothing is left to do");
            assert_eq!(world.directory.read_local().parts(&recording).count(), 0);
            assert_eq!(bytes_of(slow).await.expect("it finds the parts in the archive"), expected);
        };
        world.run_during(settings, test).await;
    }

    #[tokio::test]
    async fn a_purge_replaces_the_joined_object() {
        let (world, settings) = World::to_join().await;
        let test = async {
            world.until("the parts are joined", is_joined).await;
            let (meeting, recording, cuts) =
                (MEETING, world.recorded().id, vec![Cut { start_ms: 1_500, end_ms: 4_500 }]);
            let patch = RecordingPatch { cuts: Some(cuts.clone()), ..RecordingPatch::default() };
            world.change(RecordingCommand::Update { meeting, recording, patch }).await;
            world.change(RecordingCommand::Purge { meeting, recording, cuts }).await;
            world.until("the new parts are joined", is_joined).await;
            world.storage.keep_only(&world.directory.read_local());
            assert_eq!((world.storage.len(), world.heard()), (2, vec![(1, 0)]));
            let packets = |part: &Bytes| part.windows(3).filter(|bytes| *bytes == [0xf8, 0xff, 0xfe]).count();
            assert_eq!(Vec::from_iter(world.stored_parts().iter().map(packets)), [75, 0, 75]);
        };
        world.run_during(settings, test).await;
    }

    #[tokio::test]
    async fn an_erasure_replaces_the_joined_object() {
        let (world, settings) = World::to_join().await;
        let test = async {
            world.until("the parts are joined", is_joined).await;
            let (expected, running) = (bytes_of(world.download()).await.expect("it plays"), world.download());
            world.change(RecordingCommand::Erase { meeting: MEETING, participant: participant(2) }).await;
            world.until("the new parts are joined", is_joined).await;
            let state = world.directory.read_local();
            world.storage.keep_only(&state);
            assert_eq!((world.storage.len(), world.heard()), (2, vec![(1, 0)]));
            for part in world.stored_parts() {
                let index = PartIndex::decode(&part).expect("an index");
                assert!(index.tracks().all(|track| track.participant == participant(1)));
            }
            assert_eq!(state.parts_beside_erased_media(&world.recorded()).count(), 0);
            assert_eq!(bytes_of(world.download()).await.expect("it plays"), expected, "Ada has lost nothing");
            assert!(bytes_of(running).await.is_err(), "the old index does not fit the rewritten part");
        };
        world.run_during(settings, test).await;
    }
}
