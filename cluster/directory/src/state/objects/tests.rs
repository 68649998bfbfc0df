//! The queue of deletions, uploads, and the takeover of a restored cluster.

use super::ObjectCommand;
use crate::model::{FileInfo, ObjectId, ObjectPlace, StoredObject};
use crate::state::tests::files::{NO_LIMIT, file, object, upload};
use crate::state::tests::*;
use crate::state::{FileCommand, Queue};

const NODE: NodeId = NodeId::new(1);

fn id(n: u128) -> ObjectId {
    ObjectId::from_uuid(Uuid::from_u128(n))
}

fn upload_to_bucket(n: u128, who: u128) -> Command {
    let info = FileInfo { id: file(n), name: format!("{n}.png"), media_type: "image/png".to_owned(), size: 0 };
    Command::File(FileCommand::Add {
        meeting: meeting(1),
        participant: person(who),
        file: Arc::new(info),
        object: Arc::new(StoredObject { place: ObjectPlace::Bucket, ..StoredObject::clone(&object(n, 10, &[])) }),
        quota: NO_LIMIT,
        whiteboard: None,
    })
}

fn erase_bob() -> Command {
    Command::ForgetPerson { tenant: campus(), user: user("bob"), alias: user("erased"), pseudonyms: Vec::new() }
}

/// A live meeting on nodes of cluster version 7, which have done the sweeps of their upgrade.
struct Cluster {
    log: Log,
    nodes: Vec<NodeId>,
}

impl Cluster {
    fn new(size: u128) -> Self {
        let (mut log, mut nodes) = (Log::with_users(), vec![NODE]);
        for token in 1..size {
            let expires = Timestamp::from_millis(i64::MAX);
            log.run(Command::AdmitNode { token, expires, control: address(2) });
            nodes.push(NodeId::new(log.index));
            log.run(register(log.index));
        }
        log.run(Command::SetClusterVersion { version: 7 });
        let mut cluster = Self { log, nodes };
        assert_eq!(cluster.pending(), cluster.nodes.len() + 1, "each disk and the bucket are swept");
        cluster.nodes.clone().into_iter().map(Some).chain([None]).for_each(|place| cluster.sweep(place));
        assert_eq!(cluster.pending(), 0);
        cluster
    }

    fn run(&mut self, command: Command) {
        assert_eq!(self.log.run(command), Applied::Done);
    }

    fn report(&mut self, command: ObjectCommand) {
        self.run(Command::Object(command));
    }

    fn pending(&self) -> usize {
        let state = &self.log.state;
        assert_eq!(state.backlog(Queue::Deletions, None, state.now()).waiting as usize, state.pending_erasures());
        state.pending_erasures()
    }

    fn bucket_queue(&self) -> Vec<ObjectId> {
        self.log.state.bucket_deletions().collect()
    }

    fn sweep(&mut self, place: Option<NodeId>) {
        let request = self.log.state.sweep_request(place).expect("a sweep was requested");
        self.report(ObjectCommand::FinishSweep { place, request });
    }

    fn clean_disk(&mut self, node: NodeId) {
        let (revision, ..) = self.log.state.disk_deletions(node).last().expect("a deletion is queued");
        self.report(ObjectCommand::FinishDiskDeletions { node, revision });
    }

    fn begin(&mut self, n: u128, node: NodeId) {
        self.report(ObjectCommand::BeginUpload { object: id(n), node, is_in_bucket: true });
    }

    fn kill(&mut self, node: NodeId) {
        self.run(Command::NodeDown { node, epoch: self.log.epoch(node.number()) });
    }
}

#[test]
fn deletions_from_the_bucket_are_pending_until_they_are_done_and_erasures_come_first() {
    let mut cluster = Cluster::new(1);
    [(1, 3), (2, 3), (3, 2)].into_iter().for_each(|(n, who)| cluster.run(upload_to_bucket(n, who)));
    cluster.run(files::delete(1, 1, 3, false));
    cluster.run(erase_bob());
    assert_eq!((cluster.bucket_queue(), cluster.pending()), (vec![id(3), id(1)], 2));
    cluster.report(ObjectCommand::FinishBucketDeletions(vec![id(3), id(1)]));
    assert_eq!(cluster.pending(), 0);
}

#[test]
fn every_disk_must_delete_an_object_and_a_node_that_is_down_sweeps_instead() {
    let mut cluster = Cluster::new(3);
    let [first, second, third] = cluster.nodes[..] else { panic!("three nodes") };
    cluster.run(upload(1, 1, 2, 10, NO_LIMIT));
    cluster.run(erase_bob());
    [first, second].into_iter().for_each(|node| cluster.clean_disk(node));
    assert_eq!(cluster.pending(), 1, "a disk can have a copy that the record did not list");
    cluster.kill(third);
    assert_eq!((cluster.log.state.disk_deletions(third).count(), cluster.pending()), (0, 1));

    // A sweep that began before a later deletion does not cover it.
    let request = cluster.log.state.sweep_request(Some(third)).unwrap();
    cluster.run(upload(1, 2, 3, 10, NO_LIMIT));
    cluster.run(files::delete(1, 2, 3, false));
    [first, second].into_iter().for_each(|node| cluster.clean_disk(node));
    cluster.report(ObjectCommand::FinishSweep { place: Some(third), request });
    assert_eq!(cluster.pending(), 1);
    cluster.run(Command::RemoveNode { node: third, while_up: false });
    assert_eq!(cluster.pending(), 0);
}

#[test]
fn an_upload_holds_up_an_erasure_until_it_is_recorded_or_deleted() {
    let mut cluster = Cluster::new(1);
    [1, 2].into_iter().for_each(|n| cluster.begin(n, NODE));
    assert_eq!(cluster.pending(), 0);
    cluster.run(erase_bob());
    assert_eq!(cluster.pending(), 2);
    cluster.run(upload_to_bucket(1, 3));
    cluster.report(ObjectCommand::AbandonUploads { objects: vec![id(1), id(2)], by: NODE });
    assert_eq!((cluster.bucket_queue(), cluster.pending()), (vec![id(2)], 1));
    cluster.report(ObjectCommand::FinishBucketDeletions(vec![id(2)]));
    assert_eq!(cluster.pending(), 0);
}

#[test]
fn an_object_that_may_be_deleted_gets_no_record() {
    let mut cluster = Cluster::new(1);
    [1, 2].into_iter().for_each(|n| cluster.begin(n, NODE));
    cluster.report(ObjectCommand::AbandonUploads { objects: vec![id(2)], by: NODE });
    cluster.report(ObjectCommand::FinishBucketDeletions(vec![id(2)]));
    cluster.report(ObjectCommand::FenceUploads { object: id(3) });
    for n in [2, 3] {
        assert_eq!(cluster.log.run(upload_to_bucket(n, 3)), Applied::Rejected(Rejection::UploadAbandoned));
    }
    cluster.run(upload_to_bucket(1, 3));
    assert_ne!(cluster.log.run(upload_to_bucket(1, 3)), Applied::Rejected(Rejection::UploadAbandoned));
    assert_eq!(cluster.pending(), 0);
}

#[test]
fn the_upload_of_a_node_that_was_down_is_deleted_again_when_it_returns() {
    let mut cluster = Cluster::new(2);
    let other = cluster.nodes[1];
    cluster.begin(1, other);
    cluster.run(erase_bob());
    cluster.kill(other);
    cluster.report(ObjectCommand::AbandonUploads { objects: vec![id(1)], by: NODE });
    cluster.report(ObjectCommand::FinishBucketDeletions(vec![id(1)]));
    assert_eq!(cluster.pending(), 0);
    cluster.log.run(register(other.number()));
    assert_eq!(cluster.pending(), 1);
    assert_eq!(cluster.log.run(upload_to_bucket(1, 3)), Applied::Rejected(Rejection::UploadAbandoned));
    cluster.report(ObjectCommand::AbandonUploads { objects: vec![id(1)], by: other });
    assert_eq!((cluster.bucket_queue(), cluster.log.state.uploads().count()), (vec![id(1)], 0));
}

#[test]
fn before_cluster_version_7_nothing_is_queued_and_an_erasure_stays_pending() {
    let mut log = Log::with_users();
    log.run(Command::SetClusterVersion { version: 6 });
    log.run(upload_to_bucket(1, 2));
    assert_eq!(log.state.pending_erasures(), 0);
    log.run(erase_bob());
    assert_eq!((log.state.bucket_deletions().count(), log.state.pending_erasures()), (0, 1));
}

#[test]
fn a_restored_cluster_remembers_the_folders_of_its_originals_until_they_are_swept() {
    let mut cluster = Cluster::new(1);
    cluster.begin(1, NODE);
    cluster.log.state.separate("first".to_owned(), "second".to_owned(), None);
    cluster.log.state.separate("second".to_owned(), "third".to_owned(), Some(NODE));
    cluster.sweep(None);
    let state = &cluster.log.state;
    assert_eq!((state.awaits_takeover(), state.shares_disk(NODE), state.uploads().count()), (true, true, 0));
    assert_eq!(state.former_bucket_folders(), ["first", "second"]);
    cluster.report(ObjectCommand::TakeOver);
    [None, Some(NODE)].into_iter().for_each(|place| cluster.sweep(place));
    let state = &cluster.log.state;
    assert_eq!((state.awaits_takeover(), state.shares_disk(NODE)), (false, false));
    assert_eq!((state.bucket_folder(), state.former_bucket_folders().len()), (Some("third"), 0));
}
