//! A node whose disk is full, tested on a small separate file system.

use std::env;
use std::fs::{self, File};
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::process::Command as Process;

use plenary_directory::directory::ProposeError;
use plenary_directory::model::DiskStatus;

use super::*;

const PLACE: &str = "PLENARY_FULL_DISK";

/// Fills the disk until only `room` bytes are free. Free space must never dip below `room`, even briefly, because the
/// node may check it at any time.
fn fill_except(path: &Path, room: u64) {
    let free = || {
        let found = rustix::fs::statvfs(path).expect("a file system");
        found.f_bavail * found.f_frsize
    };
    let mut file = File::create(path).expect("a file");
    while free() > room + 65536 {
        file.write_all(&[7; 65536]).expect("there is room");
    }
}

/// Fills the rest of the file system while the condition is true.
fn fill_while(path: &Path, holds: impl Fn() -> bool) {
    let mut file = File::options().create(true).append(true).open(path).expect("a file");
    for size in [65536, 512, 1] {
        while holds() {
            match file.write_all(&vec![7; size]) {
                Ok(()) => {}
                Err(error) if error.kind() == ErrorKind::StorageFull => break,
                Err(error) => panic!("{error}"),
            }
        }
    }
}

/// Reruns the named test in a new mount namespace with a 32 MiB RAM disk. In that second run, returns the disk's mount
/// point.
fn on_separate_disk(test: &str) -> Option<PathBuf> {
    if let Some(place) = env::var_os(PLACE) {
        return Some(PathBuf::from(place));
    }
    let place = tempfile::tempdir().expect("a folder");
    let script = format!("mount -t tmpfs -o size=32m tmpfs \"${PLACE}\" && exec \"$@\"");
    let ran = Process::new("unshare")
        .args(["--map-root-user", "--mount", "sh", "-c", &script, "sh"])
        .arg(env::current_exe().expect("this binary"))
        .args(["--exact", &format!("raft::tests::full_disk::{test}")])
        .env(PLACE, place.path())
        .env("TMPDIR", place.path())
        .output()
        .expect("unshare runs");
    let said = [ran.stdout, ran.stderr].map(|said| String::from_utf8_lossy(&said).into_owned());
    assert!(ran.status.success(), "{}", said.concat());
    None
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn full_disk_refuses_changes_until_there_is_space() {
    let Some(place) = on_separate_disk("full_disk_refuses_changes_until_there_is_space") else { return };
    let mut cluster = Cluster::with_one_node().await;
    let node = Arc::clone(cluster.node(0));
    let folder = cluster.members[0].folder.path().to_owned();
    let reserved = || fs::metadata(folder.join("reserve")).map_or(0, |file| file.len());
    node.propose(Some(meeting(1)), create(1)).await.expect("there is room");
    let whole = reserved();
    assert!(whole > 0, "a reserve was allocated");

    // Wait for the leader to raise the cluster version, since that write would fail if it coincided with filling the
    // disk.
    wait_until("the cluster version is raised", || node.read_local().cluster_version() == FORMAT).await;

    // Nearly full: the reserve is kept, changes are refused, reads continue.
    let full = place.join("filler");
    fill_except(&full, 2 * 1024 * 1024);
    wait_until("the node has checked its disk", || !node.space.status().has_space()).await;
    let refused = node.propose(Some(meeting(2)), create(2)).await.expect_err("there is no room");
    assert_eq!(refused, ProposeError::StorageFull { node: node.id() });
    assert_eq!(reserved(), whole);
    assert!(node.read_linearizable().await.expect("reads go on").meeting(meeting(1)).is_some());

    // Completely full: the reserve provides room for commands that free space, for a snapshot, and for the vote after
    // a restart. The node may also free space at any time by deleting older files.
    wait_until("the reserve is freed", || {
        fill_while(&place.join("more"), || reserved() > 0);
        reserved() == 0
    })
    .await;
    node.propose(Some(meeting(1)), Command::DeleteMeeting { meeting: meeting(1) }).await.expect("it makes room");
    node.raft.trigger().snapshot().await.expect("raft runs");
    wait_until("a snapshot in spite of the full disk", || node.with_metrics(|metrics| metrics.snapshot.is_some()))
        .await;
    let term = node.status().term;
    drop(node);
    let kept = cluster.kill(0).await;
    let node = start(&cluster.mesh, 1, &kept).await;
    wait_until("a vote in spite of the full disk", || node.status().term > term && node.status().leader.is_some())
        .await;
    assert!(matches!(node.propose(Some(meeting(3)), create(3)).await, Err(ProposeError::StorageFull { .. })));

    // Once there is free space, the node recovers automatically.
    fs::remove_file(full).expect("removed");
    fs::remove_file(place.join("more")).expect("removed");
    register(&node).await;
    retry(|| node.propose(Some(meeting(4)), create(4))).await;
    assert_eq!(reserved(), whole);
    assert!(node.read_local().meeting(meeting(2)).is_none() && node.read_local().meeting(meeting(4)).is_some());
    node.shutdown().await;
}

/// A cluster of `count` members, each on a disk of its own. The first one leads.
async fn cluster_on_own_disks(count: usize) -> Cluster {
    let folder = || {
        let folder = tempfile::tempdir().expect("a folder");
        let mounted =
            Process::new("mount").args(["-t", "tmpfs", "-o", "size=32m", "tmpfs"]).arg(folder.path()).status();
        assert!(mounted.expect("mount runs").success());
        folder
    };
    let mut cluster = Cluster::with_one_node_in(folder()).await;
    for _ in 1..count {
        cluster.add_node_in(folder()).await;
    }
    if count == 3 {
        cluster.until_three_voters().await;
    }
    wait_until("the cluster version is raised", || cluster.node(0).read_local().cluster_version() == FORMAT).await;
    cluster
}

impl Cluster {
    /// Fills or frees the disk of a member, and waits until all members know its status.
    async fn set_disk(&self, place: usize, disk: DiskStatus) {
        let files = ["filler", "more"].map(|name| self.members[place].folder.path().join(name));
        match disk {
            DiskStatus::Normal => {
                files.iter().filter(|file| file.exists()).for_each(|file| fs::remove_file(file).expect("removed"))
            }
            DiskStatus::NearlyFull => fill_except(&files[0], 2 * 1024 * 1024),
            DiskStatus::Full => fill_except(&files[1], 768 * 1024),
        }
        let id = self.node(place).id();
        let knows = |member: &Member| member.node.read_local().node(id).is_some_and(|node| node.disk == disk);
        wait_until("all members know the status of the disk", || self.members.iter().all(knows)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leadership_goes_to_a_member_with_space_until_the_quorum_is_at_risk() {
    let Some(_) = on_separate_disk("leadership_goes_to_a_member_with_space_until_the_quorum_is_at_risk") else {
        return;
    };
    let cluster = cluster_on_own_disks(3).await;
    cluster.set_disk(0, DiskStatus::NearlyFull).await;
    cluster.set_disk(1, DiskStatus::NearlyFull).await;
    let [first, second, third] = [0, 1, 2].map(|place| cluster.node(place));
    wait_until("the member with space leads", || first.status().leader == Some(third.id())).await;
    retry(|| first.propose(Some(meeting(1)), create(1))).await;
    assert_eq!([first, second, third].map(|node| node.status().full_disk), [Some(first.id()), Some(second.id()), None]);
    let refused = third.transfer_leadership(Some(first.id())).await.expect_err("it has no space");
    assert!(refused.to_string().contains("nearly full"), "{refused}");

    // One voter may run out of space, but not two.
    cluster.set_disk(0, DiskStatus::Full).await;
    retry(|| third.propose(Some(meeting(2)), create(2))).await;
    cluster.set_disk(1, DiskStatus::Full).await;
    assert_eq!(third.propose(Some(meeting(3)), create(3)).await, Err(ProposeError::StorageFull { node: first.id() }));
    assert_eq!(third.status().full_disk, Some(first.id()));

    cluster.set_disk(0, DiskStatus::Normal).await;
    retry(|| second.propose(Some(meeting(3)), create(3))).await;
    assert_eq!(first.status().full_disk, None);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_without_space_does_not_succeed_a_failed_leader() {
    let Some(_) = on_separate_disk("a_member_without_space_does_not_succeed_a_failed_leader") else { return };
    let mut cluster = cluster_on_own_disks(3).await;
    // This member has the lower id of the two followers, so it would normally stand for election first.
    cluster.set_disk(1, DiskStatus::NearlyFull).await;
    let _kept = cluster.kill(0).await;
    let (full, other) = (cluster.node(0), cluster.node(1));
    wait_until("the member with space leads", || {
        assert_ne!(full.status().leader, Some(full.id()));
        full.status().leader == Some(other.id())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_learner_takes_over_from_the_only_voter() {
    let Some(_) = on_separate_disk("the_learner_takes_over_from_the_only_voter") else { return };
    let cluster = cluster_on_own_disks(2).await;
    cluster.set_disk(0, DiskStatus::NearlyFull).await;
    let (first, second) = (cluster.node(0), cluster.node(1));
    wait_until("the former learner leads", || first.status().leader == Some(second.id())).await;
    retry(|| first.propose(Some(meeting(1)), create(1))).await;

    cluster.set_disk(1, DiskStatus::NearlyFull).await;
    assert_eq!(first.propose(Some(meeting(2)), create(2)).await, Err(ProposeError::StorageFull { node: second.id() }));
}

/// This test puts the rows on a separate disk, so that only row writes fail.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn member_stops_when_rows_can_not_be_written() {
    let Some(_) = on_separate_disk("member_stops_when_rows_can_not_be_written") else {
        return;
    };
    let folder = tempfile::tempdir().expect("a folder");
    let rows = folder.path().join("raft.sled");
    fs::create_dir(&rows).expect("a folder");
    let mounted = Process::new("mount").args(["-t", "tmpfs", "-o", "size=4m", "tmpfs"]).arg(&rows).status();
    assert!(mounted.expect("mount runs").success());
    let mesh = Mesh::default();
    let node = start(&mesh, 1, &folder).await;
    node.initialize().await.expect("founds");
    register(&node).await;

    fill_while(&rows.join("filler"), || true);
    let Command::CreateMeeting(mut large) = create(1) else { panic!("it creates one") };
    Arc::make_mut(&mut large).description = "x".repeat(20_000);
    // Ignore the result: the log has space, but an earlier row write may already have failed.
    drop(node.propose(Some(meeting(1)), Command::CreateMeeting(large)).await);
    let reason = tokio::time::timeout(TIMEOUT, node.stopped()).await.expect("it stops with a reason");
    assert!(reason.contains("rows can't be written: sled"), "{reason}");
    node.shutdown().await;
}
