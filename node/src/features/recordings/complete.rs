//! Completes recordings that were finished without some parts, because the nodes holding those parts were unreachable.
//! Once the parts are readable, the index and the composite video are rebuilt. Until then, the incomplete recording
//! stays playable.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::{StreamExt, stream};
use plenary_directory::directory::ProposeError;
use plenary_directory::model::{Completeness, MeetingId, NodeId, Recording, RecordingId};
use plenary_directory::state::{Command, RecordingCommand, State};
use tokio::time::{Instant, timeout};

use super::Recorder;
use crate::ticks;

/// How often the leader checks whether nodes are back.
const INTERVAL: Duration = Duration::from_millis(if cfg!(test) { 20 } else { 2_000 });

/// The maximum interval between two checks of a recording.
const LONGEST_PAUSE: Duration = Duration::from_hours(1);

/// The timeout for reading the missing parts of one recording. Tests must not depend on it expiring.
const READ_TIMEOUT: Duration = Duration::from_secs(if cfg!(test) { 3_600 } else { 10 });

/// How many recordings are checked concurrently, so that one hanging node does not delay the others.
const MAX_CONCURRENT_CHECKS: usize = 8;

/// Exponential backoff for each recording. Some recordings can never be completed, and each attempt interrupts the work
/// on their composite video.
#[derive(Debug, Default)]
struct Schedule {
    /// The nodes that are up, with their epochs.
    nodes: Arc<BTreeMap<NodeId, u64>>,
    /// For each recording, the time of the next check and the backoff delay that follows that check.
    next: BTreeMap<(MeetingId, RecordingId), (Instant, Duration)>,
}

impl Schedule {
    /// Updates the schedule. Resets all backoffs when the nodes change, as a returning node may hold any part.
    fn update(&mut self, state: &State) {
        if std::mem::replace(&mut self.nodes, Arc::clone(state.up_nodes())) != self.nodes {
            self.next.clear();
        }
        let is_incomplete = |one: &Recording| one.completeness != Completeness::Complete;
        self.next.retain(|(meeting, id), _| state.recording(*meeting, *id).is_some_and(is_incomplete));
    }

    /// Whether to check a recording now. The delay doubles after each check.
    fn is_due(&mut self, recording: &Recording, now: Instant) -> bool {
        let (next, pause) = self.next.entry((recording.meeting, recording.id)).or_insert((now, INTERVAL));
        let is_due = *next <= now;
        if is_due {
            (*next, *pause) = (now + *pause, (*pause * 2).min(LONGEST_PAUSE));
        }
        is_due
    }
}

impl Recorder {
    /// While this node is the leader, requests that recordings be finished again once their missing parts are readable.
    pub(super) async fn complete_recordings(&self) {
        let mut schedule = Schedule::default();
        loop {
            ticks::next(INTERVAL).await;
            let status = self.directory.status();
            if status.leader != Some(status.node) {
                continue;
            }
            let state = self.directory.read_local();
            schedule.update(&state);
            let due = state.incomplete_recordings().filter(|recording| schedule.is_due(recording, Instant::now()));
            let tries: Vec<_> = due.map(|recording| self.try_complete(&state, recording)).collect();
            stream::iter(tries).buffer_unordered(MAX_CONCURRENT_CHECKS).collect::<()>().await;
        }
    }

    async fn try_complete(&self, state: &State, recording: &Recording) {
        if timeout(READ_TIMEOUT, self.can_read_missing(state, recording)).await != Ok(true) {
            return;
        }
        let (meeting, recording) = (recording.meeting, recording.id);
        let command = Command::Recording(RecordingCommand::Complete { meeting, recording });
        match self.directory.propose(Some(meeting), command).await {
            Ok(_) => tracing::info!(%recording, "missing parts of a recording are readable again"),
            // A rejection means that the state has changed in the meantime.
            Err(ProposeError::Rejected(_)) => {}
            Err(error) => tracing::debug!(%error, %recording, "could not add the missing parts to a recording yet"),
        }
    }
}

#[cfg(test)]
mod tests {
    use plenary_directory::directory::Directory;
    use plenary_directory::model::{ObjectPlace, RecordingStatus};
    use plenary_recording::PartIndex;
    use uuid::Uuid;

    use super::*;
    use crate::features::recordings::testing::{DEADLINE, MEETING, World, participant};
    use crate::features::recordings::{MAX_CONCURRENT_FINISHES, Settings};

    fn is_ready(recording: &Recording) -> bool {
        recording.status == RecordingStatus::Ready
    }

    fn is_complete(recording: &Recording) -> bool {
        is_ready(recording) && recording.completeness == Completeness::Complete
    }

    #[tokio::test]
    async fn checks_of_an_incomplete_recording_back_off() {
        let (world, _) = World::recording(&[]).await;
        let (recording, begun) = (world.recorded(), Instant::now());
        let mut schedule = Schedule::default();
        schedule.update(&world.directory.read_local());
        let looked =
            |schedule: &mut Schedule| (0..8).filter(|at| schedule.is_due(&recording, begun + INTERVAL * *at)).count();
        assert_eq!(looked(&mut schedule), 4, "after 0, 1, 3 and 7 times the shortest pause");
        assert_eq!(looked(&mut schedule), 0);
        // Pretend that another node was up earlier.
        Arc::make_mut(&mut schedule.nodes).insert(NodeId::new(9), 1);
        schedule.update(&world.directory.read_local());
        assert_eq!(looked(&mut schedule), 4, "somebody has come back");
    }

    #[tokio::test]
    async fn a_recording_plays_without_offline_parts_and_gets_them_later() {
        let (world, epoch) = World::recording(&["Ada", "Bob"]).await;
        world.add(epoch, 0..2_000, &[1], None).await;
        let offline = world.add(epoch, 2_000..4_000, &[1, 2], None).await;
        world.storage.set_offline([offline]);
        world.stop().await;
        let settings = Settings { composes: false, ..world.settings() };
        let test = async {
            world.until("people can play the first part", is_ready).await;
            assert_eq!(world.heard(), [(1, 0)]);
            assert_eq!((world.recorded().duration_ms, is_complete(&world.recorded())), (4_000, false));
            world.storage.set_offline([]);
            let can_play = |recording: &Recording| {
                assert_eq!(recording.status, RecordingStatus::Ready, "people can play it all the time");
                is_complete(recording)
            };
            world.until("people can play both", can_play).await;
            assert_eq!(world.heard(), [(1, 0), (2, 2)]);
        };
        world.run_during(settings, test).await;
    }

    #[tokio::test]
    async fn a_node_that_hangs_does_not_delay_recordings_of_others() {
        let (world, mut epoch) = World::recording(&["Ada"]).await;
        let mut offline = Vec::new();
        let other = RecordingId::from_uuid(Uuid::from_u128(2));
        for next in [Some(other), None] {
            world.add(epoch, 0..2_000, &[1], None).await;
            offline.push(world.add(epoch, 2_000..4_000, &[1], None).await);
            world.stop().await;
            if let Some(next) = next {
                epoch = world.start(next).await;
            }
        }
        world.storage.set_offline(offline.iter().copied());
        let settings = Settings { composes: false, ..world.settings() };
        let are_ready = |_: &Recording| world.directory.read_local().recordings(MEETING).all(is_ready);
        world.run_during(settings.clone(), world.until("people can play the first parts", are_ready)).await;
        world.storage.set_offline([]);
        world.storage.set_hanging(offline[0]);
        let is_back = |_: &Recording| world.directory.read_local().recording(MEETING, other).is_some_and(is_complete);
        world.run_during(settings, world.until("people can play all of the second one", is_back)).await;
        assert!(!is_complete(&world.recorded()));
    }

    #[tokio::test]
    async fn few_recordings_are_prepared_at_the_same_time() {
        let (world, epoch) = World::recording(&["Ada"]).await;
        world.add(epoch, 0..2_000, &[1], None).await;
        world.stop().await;
        for number in 2..=10 {
            let epoch = world.start(RecordingId::from_uuid(Uuid::from_u128(number))).await;
            world.add(epoch, 0..2_000, &[1], None).await;
            world.stop().await;
        }
        let settings = Settings { composes: false, ..world.settings() };
        let are_ready = |_: &Recording| world.directory.read_local().recordings(MEETING).all(is_ready);
        world.run_during(settings, world.until("people can play all of them", are_ready)).await;
        assert_eq!(world.storage.most_read(), MAX_CONCURRENT_FINISHES);
    }

    #[tokio::test]
    async fn erased_people_are_removed_from_parts_that_come_back() {
        let (world, epoch) = World::recording(&["Ada", "Bob"]).await;
        world.add(epoch, 0..2_000, &[1, 2], None).await;
        let offline = world.add(epoch, 2_000..4_000, &[1, 2], None).await;
        world.storage.set_offline([offline]);
        world.enter(2).await;
        world.change(RecordingCommand::Erase { meeting: MEETING, participant: participant(2) }).await;
        world.stop().await;
        let settings = Settings { composes: false, ..world.settings() };
        let test = async {
            world.until("people can play the first part", is_ready).await;
            assert_eq!(world.heard(), [(1, 0)]);
            world.storage.set_offline([]);
            world.until("people can play both", is_complete).await;
            assert_eq!(world.heard(), [(1, 0)]);
        };
        world.run_during(settings, test).await;
        let state = world.directory.read_local();
        let stored = world.stored_parts();
        assert_eq!(stored.len(), 2, "nobody else has lost anything");
        for part in stored {
            let index = PartIndex::decode(&part).expect("an index");
            assert!(index.tracks().all(|track| track.participant == participant(1)));
        }
        assert!(state.objects().all(|(_, _, object)| object.id != offline), "its copies are deleted");
    }

    #[tokio::test]
    async fn nobody_waits_for_a_part_whose_nodes_were_removed() {
        let (world, epoch) = World::recording(&["Ada"]).await;
        world.add(epoch, 0..2_000, &[1], None).await;
        let lost = world.add(epoch, 2_000..4_000, &[1], Some(ObjectPlace::Nodes(vec![NodeId::new(7)]))).await;
        world.storage.set_offline([lost]);
        world.stop().await;
        let settings = Settings { composes: false, wait: DEADLINE * 10, ..world.settings() };
        world.run_during(settings, world.until("people can play the first part", is_ready)).await;
        assert_eq!(world.heard(), [(1, 0)]);
    }

    #[tokio::test]
    async fn a_recording_that_is_offline_as_a_whole_is_no_failure() {
        let (world, epoch) = World::recording(&["Ada"]).await;
        let offline = world.add(epoch, 0..2_000, &[1], None).await;
        world.storage.set_offline([offline]);
        world.stop().await;
        let settings = Settings { composes: false, ..world.settings() };
        let test = async {
            world.until("hosts read why", |recording| recording.problem.is_some()).await;
            assert_eq!(world.recorded().status, RecordingStatus::Processing);
            world.storage.set_offline([]);
            world.until("people can play it", is_complete).await;
            assert_eq!((world.heard(), world.recorded().problem), (vec![(1, 0)], None));
        };
        world.run_during(settings, test).await;
    }
}
