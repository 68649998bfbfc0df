use plenary_directory::directory::Directory;
use plenary_directory::model::{NodeId, Recording, RecordingStatus, StorageQuota};

use super::*;
use crate::features::recordings::Settings;
use crate::features::recordings::testing::{DEADLINE, MEETING, RECORDING, World, spoken};

impl World {
    fn tracks_only(&self) -> Settings {
        Settings { composes: false, ..self.settings() }
    }

    /// Captures parts of two seconds in a process that ends afterwards. Each begins at the second of its speaker.
    async fn capture(&self, settings: Settings, epoch: u64, seconds: Range<u64>) {
        let (recorder, task) = (self.recorder(settings), Task { recording: RECORDING, meeting: MEETING, epoch });
        let (sender, parts) = recorder.queue_parts(task);
        for second in seconds.step_by(2) {
            let time = second * 1_000..(second + 2) * 1_000;
            sender.push(spoken(&time, &[second.into()]), time.start, time.end);
        }
        drop(sender);
        recorder.store_parts(task, parts).await;
    }

    fn spooled_files(&self) -> usize {
        std::fs::read_dir(self.settings().spool).map_or(0, Iterator::count)
    }

    fn lost(&self) -> Vec<(u64, u64)> {
        self.directory.read_local().lost_times(&self.recorded()).map(|time| (time.start, time.end)).collect()
    }

    async fn until_ready(&self, settings: Settings) {
        self.run_during(settings, self.until("people can play it", is_ready)).await;
    }
}

fn is_ready(recording: &Recording) -> bool {
    recording.status == RecordingStatus::Ready
}

#[tokio::test]
async fn spooled_parts_outlast_the_class_a_restart_and_a_reassignment() {
    let (world, epoch) = World::recording(&[]).await;
    world.capture(world.settings(), epoch, 0..2).await;
    world.storage.set_room(Some(0));
    world.capture(world.settings(), epoch, 2..6).await;
    world.stop().await;
    assert_eq!(world.spooled_files(), 2);
    world.run_during(world.tracks_only(), world.until("hosts read why", |one| one.problem.is_some())).await;
    assert_eq!(world.recorded().status, RecordingStatus::Processing);

    let (meeting, recording, node) = (MEETING, RECORDING, NodeId::new(1));
    world.change(RecordingCommand::Assign { meeting, recording, expected: Some(epoch), node }).await;
    world.storage.set_room(None);
    world.until_ready(world.tracks_only()).await;
    assert_eq!(world.heard(), [(0, 0), (2, 2), (4, 4)]);
    assert_eq!((world.recorded().problem, world.spooled_files()), (None, 0));
}

#[tokio::test]
async fn parts_are_spooled_while_there_is_no_quorum() {
    let (world, epoch) = World::recording(&[]).await;
    world.directory.set_available(false);
    world.capture(world.settings(), epoch, 0..4).await;
    assert_eq!(world.spooled_files(), 2);
    world.directory.set_available(true);
    world.stop().await;
    world.until_ready(world.tracks_only()).await;
    assert_eq!(world.heard(), [(0, 0), (2, 2)]);
}

#[tokio::test]
async fn hosts_learn_what_did_not_fit_into_the_spool() {
    let (world, epoch) = World::recording(&[]).await;
    let spool_bytes = spoken(&(0..2_000), &[0]).finish(2_000).0.len() as u64 * 3 / 2;
    world.storage.set_room(Some(0));
    world.stop().await;
    world.capture(Settings { spool_bytes, ..world.settings() }, epoch, 0..6).await;
    world.storage.set_room(None);
    world.until_ready(world.tracks_only()).await;
    let Recording { problem, duration_ms, .. } = world.recorded();
    assert_eq!((world.heard(), world.lost()), (vec![(0, 0)], vec![(2_000, 6_000)]));
    assert_eq!((problem.as_deref(), duration_ms), (Some(LOST), 6_000));
}

#[tokio::test]
async fn nobody_waits_for_a_removed_node_or_a_vanished_file() {
    let (world, epoch) = World::recording(&[]).await;
    world.capture(world.settings(), epoch, 0..2).await;
    for (start_ms, node) in [(2_000, 1), (6_000, 7)] {
        let (meeting, recording, end_ms, node) = (MEETING, RECORDING, start_ms + 2_000, NodeId::new(node));
        world.change(RecordingCommand::SpoolPart { meeting, recording, epoch, start_ms, end_ms, node }).await;
    }
    world.stop().await;
    world.until_ready(world.tracks_only()).await;
    assert_eq!(world.lost(), [(2_000, 4_000), (6_000, 8_000)]);
    assert_eq!(world.recorded().problem.as_deref(), Some(LOST));
}

#[tokio::test]
async fn parts_over_a_quota_wait_without_being_uploaded() {
    let (world, epoch) = World::recording(&[]).await;
    let quota = StorageQuota { per_meeting: 1, per_tenant: 0 };
    let full = Settings { quota, wait: DEADLINE * 10, ..world.tracks_only() };
    world.capture(full.clone(), epoch, 0..2).await;
    world.stop().await;
    world.run_during(full, world.until("hosts read why", |one| one.problem.is_some())).await;
    assert_eq!((world.storage.len(), world.spooled_files()), (0, 1));
    world.until_ready(world.tracks_only()).await;
    assert_eq!((world.heard(), world.recorded().problem), (vec![(0, 0)], None));
}

#[tokio::test]
async fn a_quota_that_stays_full_does_not_keep_the_recording_from_playing() {
    let (world, epoch) = World::recording(&[]).await;
    world.capture(world.settings(), epoch, 0..2).await;
    let full = Settings { quota: StorageQuota { per_meeting: 1, per_tenant: 0 }, ..world.tracks_only() };
    world.capture(full.clone(), epoch, 2..4).await;
    world.stop().await;
    world.until_ready(full).await;
    assert_eq!((world.heard(), world.lost()), (vec![(0, 0)], vec![(2_000, 4_000)]));
}

#[tokio::test]
async fn deleting_a_recording_empties_the_spool_even_while_the_storage_is_down() {
    let (world, epoch) = World::recording(&[]).await;
    world.storage.set_room(Some(0));
    world.capture(world.settings(), epoch, 0..4).await;
    let recorder = world.recorder(world.settings());
    recorder.list_spooled_parts().await;
    assert_eq!(world.spooled_files(), 2);
    world.change(RecordingCommand::Delete { meeting: MEETING, recording: RECORDING }).await;
    recorder.list_spooled_parts().await;
    assert_eq!((world.spooled_files(), recorder.spool.bytes()), (0, 0));
}
