//! Joins the parts of finished recordings into large objects, so that nodes don't keep a record of every part's object
//! in memory. Each node joins one recording at a time.
//!
//! A recording stays playable from its parts until the joined object is stored. So a failure, such as a full disk or a
//! restart, only delays the work.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use futures_util::{StreamExt, TryStreamExt, stream};
use plenary_api::ports::storage::StorageError;
use plenary_directory::model::{FileId, MeetingId, Node, NodeId, ObjectPlace, Recording, RecordingId, StoredObject};
use plenary_directory::placement;
use plenary_directory::state::{JoinedParts, RecordingCommand, State};
use tokio::time::{Instant, sleep, timeout};
use uuid::Uuid;

use super::Recorder;
use crate::storage::Throttle;
use crate::ticks;

/// How often a node looks for a recording to join, and checks that the current one is still wanted.
const POLL_INTERVAL: Duration = Duration::from_millis(if cfg!(test) { 20 } else { 1_000 });

/// The delay after the first failure with a recording. It doubles with each further failure.
const SHORTEST_PAUSE: Duration = Duration::from_millis(if cfg!(test) { 20 } else { 10_000 });

/// The maximum delay between two attempts with a recording.
const LONGEST_PAUSE: Duration = Duration::from_hours(1);

/// How long a node tries to record a joined object. The sweep deletes an object that has had no record for an hour, and
/// a later success would replace the parts with that deleted object.
const COMMIT_TIMEOUT: Duration = Duration::from_mins(10);

/// The next parts of a recording that this node has to join.
struct Job {
    meeting: MeetingId,
    recording: RecordingId,
    /// The number and the object of each part.
    parts: Vec<(u32, StoredObject)>,
}

impl Recorder {
    /// Joins the recordings for which this node is responsible. The newest comes first, so that a backlog from an
    /// upgrade does not keep a meeting in memory that has just ended.
    pub(super) async fn join_recordings(&self) {
        // For each recording that has failed: the time of the next attempt, and the delay before it.
        let mut postponed: BTreeMap<(MeetingId, RecordingId), (Instant, Duration)> = BTreeMap::new();
        loop {
            let (state, now) = (self.directory.read_local(), Instant::now());
            postponed.retain(|(meeting, id), _| state.recording(*meeting, *id).is_some_and(Recording::needs_joining));
            let job =
                self.next_job(&state, |one| postponed.get(&(one.meeting, one.id)).is_none_or(|(at, _)| *at <= now));
            drop(state);
            if let Some(job) = job {
                let (meeting, recording) = (job.meeting, job.recording);
                let Err(error) = self.join(job).await else { continue };
                tracing::info!(%error, %recording, "could not join the parts of a recording; trying again later");
                let before = postponed.get(&(meeting, recording));
                let pause = before.map_or(SHORTEST_PAUSE, |(_, pause)| (*pause * 2).min(LONGEST_PAUSE));
                postponed.insert((meeting, recording), (Instant::now() + pause, pause));
            }
            ticks::next(POLL_INTERVAL).await;
        }
    }

    fn next_job(&self, state: &State, is_due: impl Fn(&Recording) -> bool) -> Option<Job> {
        // Nodes of an older release can't read joined parts.
        if state.cluster_version() < 3 {
            return None;
        }
        let recording = state.recordings_to_join().find(|one| is_due(one) && self.is_responsible(state, one))?;
        let parts = state.parts_to_join(recording);
        let parts = parts.map(|(number, part)| Some((number, state.object(recording.meeting, part.file)?.clone())));
        Some(Job { meeting: recording.meeting, recording: recording.id, parts: parts.collect::<Option<_>>()? })
    }

    /// Whether this node joins the next parts of a recording. The task goes to a node that has the first of them, which
    /// saves traffic and spreads the work. If two nodes disagree, the second copy is discarded.
    fn is_responsible(&self, state: &State, recording: &Recording) -> bool {
        let first = state.parts_to_join(recording).next();
        let Some(object) = first.and_then(|(_, part)| state.object(recording.meeting, part.file)) else {
            return self.directory.status().leader == Some(self.node);
        };
        let has_it = |id: NodeId| object.place == ObjectPlace::Bucket || object.place.nodes().contains(&id);
        let candidates = state.nodes().filter(|node: &&Node| node.is_available() && has_it(node.id));
        placement::for_object(object.id, candidates, &[]).first().is_some_and(|node| node.id == self.node)
    }

    async fn join(&self, Job { meeting, recording, parts }: Job) -> anyhow::Result<()> {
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
    use plenary_directory::model::RecordingStatus;
    use plenary_directory::state::Command;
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
