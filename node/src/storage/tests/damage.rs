//! Damaged copies: verified reads, repair and the scrub.

use super::*;
use crate::link::testing::Log;
use crate::storage::checksums::BLOCK;
use crate::storage::scrub::{self, Position};

const DAMAGED: &str = "this file is damaged, and can't be read until the operator restores it";

/// Captures the log. With only one subscriber, `tracing` disables a message for good if another test's thread is the
/// first to log it, so this installs two.
fn capture_log() -> (Log, impl Sized) {
    let (_, outer) = Log::capture();
    let (log, inner) = Log::capture();
    (log, (inner, outer))
}

impl Cluster {
    fn is_intact(&self, node: NodeId, object: &StoredObject, content: &[u8]) -> bool {
        std::fs::read(self.path(node, object)).is_ok_and(|stored| stored == content)
    }

    fn checksums_path(&self, node: NodeId, object: &StoredObject) -> PathBuf {
        self.path(node, object).with_extension("crc")
    }

    fn position(&self, node: NodeId) -> Option<Position> {
        serde_json::from_slice(&std::fs::read(self.folders[&node].path().join(scrub::FILE)).ok()?).ok()
    }
}

#[tokio::test]
async fn every_node_reads_past_a_flipped_bit() {
    for (size, has_checksums) in [(1_000, false), (BLOCK, false), (3 * BLOCK + 5, true), (3 * BLOCK + 5, false)] {
        let (cluster, content) = (Cluster::of_three().await, content(size));
        let object = cluster.store(&content, || ()).await.expect("stored");
        let first = object.place.nodes()[0];
        if size > BLOCK && !has_checksums {
            // Release 0.2.0 stored no checksums.
            for node in object.place.nodes() {
                std::fs::remove_file(cluster.checksums_path(*node, &object)).expect("removed");
            }
        }
        flip(&cluster.path(first, &object), size * 2 / 3);
        for node in 0..3 {
            for range in [0..size, size / 2..size - 1, size * 2 / 3..size * 2 / 3 + 1, size - 1..size] {
                let read = cluster.read_range(node, &object, range.start as u64..range.end as u64).await;
                assert!(read.expect("read") == content[range.clone()], "{range:?} of {size} by {node}");
            }
        }
        assert_eq!(cluster.storages.iter().map(|one| one.findings.damaged()).collect::<Vec<_>>(), [1, 0, 0]);
    }
}

#[tokio::test]
async fn a_copy_that_another_node_reads_is_repaired_and_logged_once() {
    let (log, _guard) = capture_log();
    let (mut cluster, content) = (Cluster::of_three().await, content(2 * BLOCK));
    let object = cluster.store(&content, || ()).await.expect("stored");
    let first = object.place.nodes()[0];
    let reader = cluster.storages.iter().position(|one| !object.place.nodes().contains(&one.node));
    flip(&cluster.path(first, &object), BLOCK + 1);
    for _ in 0..2 {
        assert!(cluster.read(reader.expect("one has no copy"), &object).await.expect("read") == content);
    }
    cluster.keep();
    until("the damage is repaired", async || cluster.storages[0].findings.damaged() == 0).await;
    assert!(cluster.is_intact(first, &object, &content));
    let lines = |text: &str| log.text().lines().filter(|line| line.contains(text)).count();
    assert_eq!((lines("of this node is damaged"), lines("repaired a damaged file")), (1, 1), "{}", log.text());
}

#[tokio::test]
async fn copies_that_are_damaged_in_different_blocks_repair_each_other() {
    let (mut cluster, content) = (Cluster::of_three().await, content(4 * BLOCK));
    let object = cluster.store(&content, || ()).await.expect("stored");
    let nodes = object.place.nodes();
    for (node, block) in [(nodes[0], 0), (nodes[1], 1), (nodes[0], 2), (nodes[1], 3)] {
        flip(&cluster.path(node, &object), block * BLOCK);
    }
    for node in 0..3 {
        assert!(cluster.read(node, &object).await.expect("read") == content, "by {node}");
    }
    cluster.keep();
    until("both are repaired", async || nodes.iter().all(|node| cluster.is_intact(*node, &object, &content))).await;
}

#[tokio::test]
async fn without_an_intact_copy_a_read_fails_and_the_copies_are_kept() {
    let (log, _guard) = capture_log();
    let (mut cluster, content) = (Cluster::of_three().await, content(3 * BLOCK));
    let object = cluster.store(&content, || ()).await.expect("stored");
    let nodes = object.place.nodes();
    nodes.iter().for_each(|node| flip(&cluster.path(*node, &object), 3 * BLOCK - 1));
    let last = 2 * BLOCK as u64;
    for (node, storage) in cluster.storages.iter().enumerate() {
        assert_eq!(cluster.read(node, &object).await, Err(DAMAGED.to_owned()), "the stream ends with an error");
        let refusal = storage.read(object.clone(), last..last + 1).await.err().map(|error| error.to_string());
        assert_eq!(refusal.as_deref(), Some(DAMAGED), "the read does not begin");
        let start = cluster.read_range(node, &object, 0..last).await;
        assert!(start.expect("a range reads only its own blocks") == content[..2 * BLOCK]);
    }
    cluster.keep();
    until("a repair has failed", async || log.text().contains("could not repair a damaged file")).await;
    assert_eq!(cluster.holders(&object).await, nodes);
    // The operator restores one copy.
    flip(&cluster.path(nodes[1], &object), 3 * BLOCK - 1);
    until("no damage is left", async || cluster.storages.iter().all(|one| one.findings.damaged() == 0)).await;
    assert!(cluster.is_intact(nodes[0], &object, &content));
}

#[tokio::test]
async fn truncated_copies_are_kept_while_no_intact_one_exists() {
    let (log, _guard) = capture_log();
    let (mut cluster, content) = (Cluster::of_three().await, content(1_000));
    let object = cluster.store(&content, || ()).await.expect("stored");
    let nodes = object.place.nodes();
    for node in nodes {
        std::fs::write(cluster.path(*node, &object), &content[..999]).expect("written");
    }
    cluster.keep();
    // With two copies, the third message is from a later sweep.
    until("a copy is found again", async || log.text().matches("could not use an unlisted copy").count() > 2).await;
    assert_eq!(cluster.holders(&object).await, nodes);
}

#[tokio::test]
async fn a_range_beyond_the_end_is_refused() {
    let cluster = Cluster::of_three().await;
    let object = cluster.store(&content(1_000), || ()).await.expect("stored");
    assert!(cluster.storages[0].read(object, 500..1_001).await.is_err());
}

#[tokio::test]
async fn absent_or_damaged_checksums_are_computed_again() {
    let (cluster, content) = (Cluster::of_three().await, content(2 * BLOCK));
    let object = cluster.store(&content, || ()).await.expect("stored");
    let path = cluster.checksums_path(NodeId::new(1), &object);
    let original = std::fs::read(&path).expect("stored with the object");
    let changes: [fn(&Path); 2] = [|path| flip(path, 0), |path| std::fs::remove_file(path).expect("removed")];
    for change in changes {
        change(&path);
        assert_eq!(cluster.read_range(0, &object, 5..9).await, Ok(content[5..9].to_vec()));
        assert_eq!(std::fs::read(&path).expect("stored again"), original);
    }
    assert_eq!(cluster.storages[0].findings.damaged(), 0);
}

#[tokio::test]
async fn a_damaged_object_in_a_bucket_is_not_delivered() {
    for size in [1_000, 2 * BLOCK] {
        let bucket = Backend::for_tests();
        let (cluster, mut content) = (Cluster::with_bucket(Some(bucket.clone())).await, content(size));
        let object = cluster.store(&content, || ()).await.expect("stored");
        content[size - 1] ^= 1;
        bucket.overwrite(object.id, content).await;
        assert_eq!(cluster.read(0, &object).await, Err(DAMAGED.to_owned()));
        assert_eq!(cluster.read_range(1, &object, object.size - 1..object.size).await, Err(DAMAGED.to_owned()));
    }
}

#[tokio::test]
async fn the_scrub_continues_where_it_stopped_and_repairs_files_that_nobody_reads() {
    let (mut cluster, content, node) = (Cluster::of_three().await, content(1_000), NodeId::new(1));
    let early = cluster.store(&content, || ()).await.expect("stored");
    let late = cluster.store(&content, || ()).await.expect("stored");
    for object in [&early, &late] {
        flip(&cluster.path(node, object), 7);
    }
    let after = Some((meeting(), file_of(&early)));
    let stopped = Position { started_at: crate::clock::now(), after, is_complete: false };
    let text = serde_json::to_vec(&stopped).expect("JSON");
    std::fs::write(cluster.folders[&node].path().join(scrub::FILE), text).expect("written");
    cluster.rates.scrub = 1 << 30;
    cluster.keep();
    let complete = Position { after: None, is_complete: true, ..stopped };
    until("the pass is complete", async || cluster.position(node) == Some(complete)).await;
    until("the damage is repaired", async || cluster.storages[0].findings.damaged() == 0).await;
    assert_eq!([&early, &late].map(|object| cluster.is_intact(node, object, &content)), [false, true]);

    cluster.replicators.shutdown().await;
    cluster.keep_with(Timing { scrub: TICK, ..short_timing() });
    until("the next pass finds the rest", async || cluster.is_intact(node, &early, &content)).await;
}

#[tokio::test]
async fn the_scrub_keeps_to_its_rate_and_saves_its_position() {
    let (mut cluster, node) = (Cluster::of_three().await, NodeId::new(1));
    let first = cluster.store(&content(1_000), || ()).await.expect("stored");
    cluster.store(&content(10_000_000), || ()).await.expect("stored");
    // The first object takes a third of a second, and the second one takes longer than the deadline.
    cluster.rates.scrub = 200_000;
    cluster.keep();
    until("a position is saved", async || cluster.position(node).is_some()).await;
    let position = cluster.position(node).map(|position| (position.after, position.is_complete));
    assert_eq!(position, Some((Some((meeting(), file_of(&first))), false)));
}
