//! The move to a bucket, and the orphans that a restore leaves in it.

use super::*;
use crate::storage::checksums::BLOCK;

impl Cluster {
    /// Gives a node a bucket, as a restart with a new configuration does.
    fn add_bucket(&mut self, node: usize, bucket: &Backend) {
        let storage = &mut self.storages[node];
        storage.bucket = Some(Verifier::new(bucket.clone(), storage.node));
        self.network.nodes.lock().insert(storage.node, storage.clone());
    }

    /// Gives all nodes the same bucket, and starts their replicators.
    fn switch_to_bucket(&mut self) -> Backend {
        let bucket = Backend::for_tests();
        (0..3).for_each(|node| self.add_bucket(node, &bucket));
        self.keep();
        bucket
    }

    /// Runs a job on the first node.
    pub(super) async fn run(&self, job: Job) -> JobStatus {
        self.storages[0].handle_job(JobRequest::Start(job)).expect("started");
        self.until_job_ends().await
    }

    async fn until_job_ends(&self) -> JobStatus {
        let status = || self.storages[0].handle_job(JobRequest::Status).expect("a status");
        until("the job has ended", async || status().outcome.is_some()).await;
        status()
    }
}

pub(super) fn error(status: JobStatus) -> String {
    status.outcome.expect("it has ended").expect_err("it has failed")
}

pub(super) async fn objects_in(bucket: &Backend) -> Vec<ObjectId> {
    let all: Vec<_> = bucket.list().try_collect().await.expect("listed");
    let mut ids: Vec<ObjectId> = all.into_iter().filter(|one| !one.is_checksums).map(|one| one.id).collect();
    ids.sort_unstable();
    ids
}

#[tokio::test]
async fn a_move_skips_unreadable_files_and_a_second_one_does_the_rest() {
    let (mut cluster, content) = (Cluster::of_three().await, content(2 * BLOCK));
    let mut objects = Vec::new();
    for _ in 0..3 {
        objects.push(cluster.store(&content, || ()).await.expect("stored"));
    }
    flip(&cluster.path(NodeId::new(1), &objects[0]), BLOCK);
    objects[1].place.nodes().iter().for_each(|node| flip(&cluster.path(*node, &objects[1]), BLOCK));
    let bucket = cluster.switch_to_bucket();
    let amount = |objects| Amount { objects, bytes: objects * 2 * BLOCK as u64 };

    let first = cluster.run(Job::Move).await;
    assert_eq!((first.total, first.done), (amount(3), amount(2)));
    assert!(error(first).starts_with("1 of the files could not be read"));
    assert_eq!(objects_in(&bucket).await, [objects[0].id, objects[2].id]);
    assert_eq!(cluster.holders(&objects[1]).await.len(), 2);

    flip(&cluster.path(NodeId::new(1), &objects[1]), BLOCK);
    let second = cluster.run(Job::Move).await;
    assert_eq!((second.total, second.done, second.outcome), (amount(1), amount(1), Some(Ok(()))));
    for object in &objects {
        cluster.until_held_by(object, 0).await;
        for node in 0..3 {
            // This record is from before the move, like that of a download that was running.
            assert!(cluster.read(node, object).await.expect("read") == content, "by {node}");
        }
    }
    cluster.delete_meeting().await;
    until("the bucket is empty", async || bucket.list().count().await == 0).await;
}

#[tokio::test]
async fn nothing_is_moved_until_all_nodes_have_the_same_bucket() {
    let mut cluster = Cluster::of_three().await;
    let object = cluster.store(&content(1_000), || ()).await.expect("stored");
    cluster.keep();
    assert!(error(cluster.run(Job::Move).await).starts_with("this node has no bucket"));
    cluster.replicators.shutdown().await;

    let bucket = Backend::for_tests();
    (0..2).for_each(|node| cluster.add_bucket(node, &bucket));
    cluster.keep();
    let third = cluster.storages[2].node;
    let refusal =
        |why| format!("node {third} can't read this bucket ({why}): give all nodes the same `storage.bucket`");
    assert_eq!(error(cluster.run(Job::Move).await), refusal("it has no `storage.bucket.name`"));
    cluster.add_bucket(2, &Backend::for_tests());
    assert_eq!(error(cluster.run(Job::Move).await), refusal("the object was not found"));
    assert_eq!((cluster.recorded(&object).len(), objects_in(&bucket).await), (2, vec![]));
}

#[tokio::test]
async fn a_running_move_can_be_joined_and_cancelled() {
    let mut cluster = Cluster::of_three().await;
    let object = cluster.store(&content(2 * BLOCK), || ()).await.expect("stored");
    cluster.rates.copy = 1;
    cluster.switch_to_bucket();
    let ask = |request| cluster.storages[0].handle_job(request);
    assert!(ask(JobRequest::Status).is_err() && ask(JobRequest::Cancel).is_err());
    let start = || ask(JobRequest::Start(Job::Move)).expect("started or joined");
    until("the move has begun", async || start().total.objects == 1).await;
    assert!(ask(JobRequest::Start(Job::DeleteOrphans)).is_err());
    ask(JobRequest::Cancel).expect("cancelled");
    assert!(error(cluster.until_job_ends().await).contains("cancelled"));
    assert_eq!(cluster.holders(&object).await, cluster.recorded(&object));
    assert_eq!(cluster.recorded(&object).len(), 2);
}

#[tokio::test]
async fn after_a_restore_newer_objects_are_kept_until_the_operator_deletes_them() {
    let bucket = Backend::for_tests();
    let mut cluster = Cluster::with_bucket(Some(bucket.clone())).await;
    let known = cluster.store(&content(1_000), || ()).await.expect("stored");
    let backup = cluster.directory.read_local();
    let newer = cluster.store(&content(2 * BLOCK), || ()).await.expect("stored");
    cluster.directory.restore(backup);
    let at = crate::clock::now();
    cluster.directory.propose(None, Command::Object(ObjectCommand::MarkRestored { at })).await.expect("recorded");
    until("time has passed", async || crate::clock::now() > at).await;
    let interrupted = cluster.leave_behind().await;
    assert_eq!(objects_in(&bucket).await, [known.id, newer.id, interrupted.id]);

    let replicator = Replicator::new(cluster.storages[0].clone(), cluster.rates, short_timing());
    let kept = Amount { objects: 1, bytes: newer.size };
    assert_eq!(replicator.sweep_bucket(&bucket, Timestamp::from_millis(i64::MAX)).await.expect("swept"), kept);
    assert_eq!(objects_in(&bucket).await, [known.id, newer.id]);

    cluster.keep();
    assert_eq!(cluster.run(Job::CountOrphans).await.total, kept);
    let uploading = cluster.storages[0].write(stream::empty().boxed(), None).await.expect("stored");
    assert_eq!(cluster.run(Job::DeleteOrphans).await.done, kept);
    assert_eq!(objects_in(&bucket).await, [known.id, uploading.id]);
    assert_eq!((bucket.list().count().await, cluster.directory.read_local().restored_at()), (2, None));
}
