//! The queue of deletions, objects that get no record, and the files of a restored cluster's original.

use plenary_directory::state::Queue;

use super::jobs::{error, objects_in};
use super::*;

/// Only the queue and requested sweeps delete anything.
fn without_periodic_sweeps() -> Timing {
    Timing { sweep: DEADLINE * 10, upload: TICK * 2, ..short_timing() }
}

impl Cluster {
    /// Writes an object without announcing it, as release 0.6.0 did.
    pub(super) async fn leave_behind(&self) -> StoredObject {
        let content = stream::iter([Ok(Bytes::from_static(b"left behind"))]).boxed();
        self.storages[0].write_object(ObjectId::from_uuid(Uuid::now_v7()), content, None).await.expect("stored")
    }

    async fn report(&self, command: ObjectCommand) {
        self.directory.propose(None, Command::Object(command)).await.expect("recorded");
    }

    fn pending(&self) -> usize {
        self.directory.read_local().pending_erasures()
    }

    async fn until_nothing_is_pending(&self) {
        until("nothing is pending", async || self.pending() == 0).await;
    }

    /// Whether a disk or the bucket has an object.
    async fn has(&self, object: &StoredObject) -> bool {
        match &self.storages[0].bucket {
            Some(bucket) => objects_in(&bucket.backend).await.contains(&object.id),
            None => !self.holders(object).await.is_empty(),
        }
    }

    /// Changes the state as a restore does.
    async fn separate(&self, shared_disk: Option<NodeId>) {
        self.report(ObjectCommand::MarkRestored { at: crate::clock::now() }).await;
        let mut state = State::clone(&self.directory.read_local());
        state.separate("original".to_owned(), "cluster".to_owned(), shared_disk);
        self.directory.restore(Arc::new(state));
    }

    fn problem(&self) -> String {
        let state = self.directory.read_local();
        state.backlog(Queue::Deletions, None, state.now()).problem.unwrap_or_default()
    }
}

#[tokio::test]
async fn an_object_that_gets_no_record_is_deleted_and_a_running_upload_is_not() {
    for bucket in [None, Some(Backend::for_tests())] {
        let mut cluster = Cluster::with_bucket(bucket).await;
        let (storage, (release, released)) = (cluster.storages[0].clone(), tokio::sync::oneshot::channel::<()>());
        let slow = stream::once(released.map(|_| Ok(Bytes::from_static(b"slow")))).boxed();
        let others = async {
            let unused = storage.write(stream::iter([Ok(Bytes::from_static(b"unused"))]).boxed(), None).await;
            let unused = unused.expect("stored");
            assert!(cluster.has(&unused).await);
            cluster.keep_with(without_periodic_sweeps());
            until("it is abandoned", async || !cluster.directory.read_local().is_uploading(unused.id)).await;
            cluster.until_nothing_is_pending().await;
            assert!(!cluster.has(&unused).await);
            cluster.replicators.shutdown().await;
            drop(release);
        };
        let (slow, ()) = tokio::join!(storage.write(slow, None), others);
        let slow = cluster.record(slow.expect("stored")).await;
        assert_eq!(cluster.read(1, &slow).await.expect("read"), b"slow");
    }
}

#[tokio::test]
async fn a_copy_that_no_record_lists_is_deleted_with_its_object() {
    let mut cluster = Cluster::of_three().await;
    let object = cluster.store(&content(1_000), || ()).await.expect("stored");
    let third = cluster.storages.iter().find(|one| !object.place.nodes().contains(&one.node)).expect("a third node");
    third.copy(&object, object.place.nodes()[0], third.node, None).await.expect("copied");
    cluster.delete_meeting().await;
    assert_eq!((cluster.holders(&object).await.len(), cluster.pending()), (3, 1));
    cluster.keep_with(without_periodic_sweeps());
    cluster.until_nothing_is_pending().await;
    assert!(!cluster.has(&object).await);
}

#[tokio::test]
async fn a_deletion_that_fails_stays_pending_and_holds_up_no_other() {
    let mut cluster = Cluster::of_three().await;
    let stuck = cluster.store(&content(1_000), || ()).await.expect("stored");
    let other = cluster.store(&content(1_000), || ()).await.expect("stored");
    // A folder can't be deleted like a file.
    let (node, path) = (NodeId::new(1), cluster.path(NodeId::new(1), &stuck));
    std::fs::remove_file(&path).and_then(|()| std::fs::create_dir(&path)).expect("replaced");
    cluster.delete_meeting().await;
    cluster.keep_with(without_periodic_sweeps());
    let is_reported = || cluster.directory.read_local().bar(Queue::Deletions, node, crate::clock::now()).is_some();
    until("the failure is reported", async || is_reported() && !cluster.has(&other).await).await;
    assert!(cluster.pending() > 0);
    std::fs::remove_dir(&path).expect("removed");
    cluster.until_nothing_is_pending().await;
}

#[tokio::test]
async fn a_node_that_was_down_deletes_what_it_has_missed() {
    let mut cluster = Cluster::of_three().await;
    let object = cluster.store(&content(1_000), || ()).await.expect("stored");
    let at = cluster.storages.iter().position(|one| one.node == object.place.nodes()[1]).expect("a second copy");
    let absent = cluster.storages.remove(at);
    cluster.kill(absent.node).await;
    cluster.delete_meeting().await;
    cluster.keep_with(without_periodic_sweeps());
    until("only its sweep is left", async || cluster.problem().contains("is down")).await;
    assert_eq!((cluster.pending(), cluster.path(absent.node, &object).exists()), (1, true));

    cluster.replicators.shutdown().await;
    cluster.storages.push(absent.clone());
    cluster.restart(absent.node).await;
    cluster.keep_with(without_periodic_sweeps());
    cluster.until_nothing_is_pending().await;
    assert!(!cluster.has(&object).await);
}

#[tokio::test]
async fn a_requested_sweep_deletes_what_older_releases_have_left_behind() {
    let mut cluster = Cluster::with_bucket(Some(Backend::for_tests())).await;
    let known = cluster.store(&content(1_000), || ()).await.expect("stored");
    let announced = cluster.storages[0].write(stream::empty().boxed(), None).await.expect("stored");
    let orphan = cluster.leave_behind().await;
    // Like an upgrade, this requests a sweep.
    cluster.report(ObjectCommand::UnmarkRestored).await;
    assert_eq!(cluster.pending(), 1);
    cluster.keep_with(Timing { upload: DEADLINE * 10, ..without_periodic_sweeps() });
    cluster.until_nothing_is_pending().await;
    assert_eq!(
        [cluster.has(&known).await, cluster.has(&announced).await, cluster.has(&orphan).await],
        [true, true, false]
    );
    cluster.record(announced).await;
}

#[tokio::test]
async fn the_originals_folder_stays_as_it_is_until_the_takeover() {
    let bucket = Backend::for_tests();
    let (mut cluster, original) = (Cluster::with_bucket(Some(bucket.clone())).await, bucket.sibling("original"));
    let known = cluster.store(&content(1_000), || ()).await.expect("stored");
    let newer = ObjectId::from_uuid(Uuid::now_v7());
    for id in [known.id, newer] {
        original.overwrite(id, content(1_000)).await;
    }
    cluster.separate(None).await;
    cluster.keep();
    until("the bucket is swept", async || cluster.problem().contains("take-over")).await;
    assert!(error(cluster.run(Job::DeleteOrphans).await).contains("take-over"));
    assert_eq!(objects_in(&original).await, [known.id, newer]);

    cluster.report(ObjectCommand::TakeOver).await;
    until("it is swept again", async || cluster.problem().contains("storage orphans --delete")).await;
    assert_eq!((objects_in(&original).await, cluster.pending()), (vec![newer], 1));
    assert_eq!(cluster.run(Job::DeleteOrphans).await.done, Amount { objects: 1, bytes: 1_000 });
    cluster.until_nothing_is_pending().await;
    assert_eq!((objects_in(&original).await, objects_in(&bucket).await), (vec![], vec![known.id]));
}

#[tokio::test]
async fn a_disk_that_may_be_the_originals_keeps_its_files_until_the_takeover() {
    let mut cluster = Cluster::new(1, None).await;
    let (known, newer) = (cluster.store(&content(1_000), || ()).await.expect("stored"), cluster.leave_behind().await);
    cluster.separate(Some(NodeId::new(1))).await;
    cluster.delete_meeting().await;
    let replicator = Replicator::new(cluster.storages[0].clone(), cluster.rates, short_timing());
    assert_eq!(replicator.delete_copy(known.id, None).await, Ok(false));
    assert!(!replicator.sweep_disk(Timestamp::from_millis(i64::MAX)).await.expect("swept"));
    assert!(cluster.has(&known).await && cluster.has(&newer).await);
    cluster.report(ObjectCommand::TakeOver).await;
    cluster.keep_with(without_periodic_sweeps());
    cluster.until_nothing_is_pending().await;
    assert!(!cluster.has(&known).await && !cluster.has(&newer).await);
}
