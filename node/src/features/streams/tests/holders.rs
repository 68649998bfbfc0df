//! Tests of how segments get from the encoder's folder to the viewers of any node.

use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;

use plenary_api::ports::encoders::Encoders;
use plenary_directory::model::NodeId;
use plenary_directory::state::StreamId;
use uuid::Uuid;

use super::super::packager::Packager;
use super::super::{SIZES, Task};
use super::cluster::{Cluster, LINK, MEETING, NODES};
use super::ffmpegs_playlist;

/// Writes the files of ffmpeg for the current assignment. Each segment contains its own name.
struct FakeEncoder {
    packager: Packager,
    folder: PathBuf,
    prefix: String,
}

impl FakeEncoder {
    fn new(cluster: &Cluster) -> Self {
        let (node, task) = (cluster.node(cluster.stream().encoder.node), Task::of(&cluster.stream()));
        let folder = node.settings.folder.join(task.prefix());
        std::fs::create_dir_all(&folder).unwrap();
        Self { packager: Packager::new(Arc::clone(node), task), folder, prefix: task.prefix() }
    }

    fn write(&self, numbers: Range<u64>) {
        for number in numbers.clone() {
            for name in SIZES.map(|(height, _)| format!("{}-{height}p-{number}.ts", self.prefix)) {
                std::fs::write(self.folder.join(&name), &name).unwrap();
            }
        }
        std::fs::write(self.folder.join("720p.m3u8"), ffmpegs_playlist(numbers)).unwrap();
    }

    /// Returns whether the segments were accepted.
    async fn send(&mut self, numbers: Range<u64>) -> bool {
        self.write(numbers);
        self.packager.send_new_segments().await.is_some()
    }
}

/// Bypasses the node's cache.
async fn read(cluster: &Cluster, node: NodeId, name: &str) -> Option<String> {
    Some(String::from_utf8(cluster.node(node).find_file(LINK, MEETING, name).await?.into()).unwrap())
}

async fn playlist_name(cluster: &Cluster) -> String {
    read(cluster, NODES[1], "index.m3u8").await.unwrap().lines().last().unwrap().to_owned()
}

/// Checks that a node serves all segments of a playlist. Returns the playlist in short, such as "from 1: 1 2 gap 9 end".
async fn played(cluster: &Cluster, node: NodeId, name: &str) -> String {
    let mut words = Vec::new();
    for line in read(cluster, node, name).await.unwrap().lines() {
        if let Some(segment) = line.strip_suffix(".ts") {
            assert_eq!(read(cluster, node, line).await.as_deref(), Some(line));
            words.push(segment.rsplit('-').next().unwrap().to_owned());
        }
        words.extend(line.strip_prefix("#EXT-X-MEDIA-SEQUENCE:").map(|number| format!("from {number}:")));
        words.extend((line == "#EXT-X-DISCONTINUITY").then(|| "gap".to_owned()));
        words.extend((line == "#EXT-X-ENDLIST").then(|| "end".to_owned()));
    }
    words.join(" ")
}

#[tokio::test]
async fn every_node_serves_the_playlist_while_the_encoder_is_dead_and_a_successor_continues_it() {
    let (cluster, _folders) = Cluster::of_three(5).await;
    let (mut first, name) = (FakeEncoder::new(&cluster), playlist_name(&cluster).await);
    assert!(first.send(1..2).await);
    // The successor has missed the last segment.
    *cluster.silent.lock() = [NODES[1]].into();
    assert!(first.send(1..3).await);
    *cluster.silent.lock() = [NODES[0]].into();
    for node in [NODES[1], NODES[2]] {
        assert_eq!(played(&cluster, node, &name).await, "from 1: 1 2");
    }
    cluster.assign(NODES[1]).await;
    assert!(!first.send(1..4).await, "the old encoder is refused");
    assert!(FakeEncoder::new(&cluster).send(9..11).await);
    for node in [NODES[1], NODES[2]] {
        assert_eq!(played(&cluster, node, &name).await, "from 1: 1 2 gap 9 10");
    }
}

#[tokio::test]
async fn a_successor_never_overlaps_an_encoder_that_was_ahead_or_stopped_late() {
    let (cluster, _folders) = Cluster::of_three(5).await;
    assert!(FakeEncoder::new(&cluster).send(60..62).await);
    cluster.assign(NODES[1]).await;
    let earliest = cluster.node(NODES[1]).earliest_age_ms(Task::of(&cluster.stream())).await;
    assert_eq!(earliest, Some(62_000), "whatever its clock says");
    // As if segment 61 had reached the holders only after the successor's start.
    assert!(FakeEncoder::new(&cluster).send(62..65).await);
    assert_eq!(played(&cluster, NODES[2], "720p.m3u8").await, "from 60: 60 61 gap 63 64");
}

#[tokio::test]
async fn nothing_is_listed_before_another_node_has_it() {
    let (cluster, _folders) = Cluster::of_three(5).await;
    let mut encoder = FakeEncoder::new(&cluster);
    assert!(encoder.send(1..2).await);
    *cluster.silent.lock() = [NODES[1], NODES[2]].into();
    assert!(!encoder.send(1..3).await);
    assert_eq!(played(&cluster, NODES[0], "720p.m3u8").await, "from 1: 1");
    cluster.silent.lock().clear();
    assert!(encoder.send(1..4).await);
    assert_eq!(played(&cluster, NODES[0], "720p.m3u8").await, "from 1: 1 2 3");
}

#[tokio::test]
async fn a_stop_ends_the_playlist_and_a_new_stream_leaves_it_alone() {
    let (cluster, _folders) = Cluster::of_three(5).await;
    let (mut encoder, name) = (FakeEncoder::new(&cluster), playlist_name(&cluster).await);
    assert!(encoder.send(1..2).await);
    cluster.stop().await;
    encoder.write(1..3);
    encoder.packager.finish().await;
    assert_eq!(playlist_name(&cluster).await, name);
    assert_eq!(played(&cluster, NODES[2], "360p.m3u8").await, "from 1: 1 2 end");

    cluster.start(StreamId::from_uuid(Uuid::from_u128(2))).await;
    assert!(FakeEncoder::new(&cluster).send(1..2).await);
    assert_eq!(played(&cluster, NODES[2], &name).await, "from 1: 1 2 end");
    for current in ["360p.m3u8", &playlist_name(&cluster).await] {
        assert_eq!(played(&cluster, NODES[2], current).await, "from 1: 1");
    }
}

#[tokio::test]
async fn a_successor_without_a_playlist_jumps_forward() {
    let (cluster, _folders) = Cluster::of_three(5).await;
    cluster.assign(NODES[1]).await;
    assert!(FakeEncoder::new(&cluster).send(9..11).await);
    assert_eq!(played(&cluster, NODES[2], "720p.m3u8").await, "from 9: 9 10");
}

#[tokio::test]
async fn before_version_5_any_node_serves_the_encoders_files_if_it_knows_the_link() {
    let (cluster, _folders) = Cluster::of_three(4).await;
    let mut encoder = FakeEncoder::new(&cluster);
    let read = |link| cluster.node(NODES[1]).read(link, MEETING, "7.ts".to_owned());
    assert_eq!(read(LINK).await, None);
    std::fs::write(encoder.folder.join("7.ts"), [7; 5_000]).unwrap();
    assert_eq!(read(LINK).await.unwrap(), [7; 5_000][..]);
    assert_eq!(read(1).await, None);
    assert!(!encoder.send(1..2).await, "older nodes would not understand it");
}
