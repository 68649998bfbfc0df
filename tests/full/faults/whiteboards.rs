//! People on three nodes draw continuously on one whiteboard, while first the leader and then a follower fails.
//!
//! ```text
//! partition: all draw ─► one node is cut off together with its people, all draw ─► contact: until all copies are equal
//! kill:      all draw ─► 2 s later, kill -9 ─► is everything stored that others had seen by then?
//! ```

mod artist;
mod board;

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use plenary_tests::chaos::on_client_host;
use plenary_tests::faults::Cut;
use plenary_tests::history::Consistency;
use plenary_tests::{Cluster, Meeting, now, report_duration, until, until_within};
use serde_json::{Value, json};
use tokio::time::sleep;

use self::artist::Artist;
use self::board::Version;

const NODES: usize = 3;
const PEOPLE: usize = 9;

/// How many lines the people of a node draw while it is cut off. That takes about six seconds, so that the other nodes
/// declare it down.
const LINES_APART: usize = 4 * PEOPLE / NODES;

/// An element that others have seen for this long must survive the loss of any node.
const SEEN_FOR: Duration = Duration::from_secs(2);

/// The timeout for surviving elements to be stored.
const STORED_WITHIN: Duration = Duration::from_secs(10);

/// The goal for the time until all copies are equal after a partition.
const EQUAL_WITHIN: Duration = Duration::from_secs(2);

/// A dedicated meeting with its whiteboard and the people who draw on it.
struct Scene {
    meeting: Meeting,
    whiteboard: String,
    artists: Vec<Artist>,
}

/// Needs root.
#[test]
fn all_copies_converge_after_a_partition() -> Result<()> {
    on_client_host("boards", NODES, async |lan| {
        let cluster = Cluster::start_on(lan, NODES, |_| Vec::new()).await?;
        for after_leader in [0, 1] {
            let scene = Scene::begin(&cluster).await?;
            let victim = node_after(cluster.leader_seen_by(1).await?, after_leader);
            let cut_off = scene.artists_on(&cluster, victim).await?;
            // The node's people are not told of any other node meanwhile, so they stay there.
            let others = (1..=NODES).filter(|node| *node != victim);
            let links = others.flat_map(|other| [(other, victim), (victim, other)]);
            lan.cut(&links.map(|(from, to)| Cut { from, to, share: 1.0 }).collect::<Vec<_>>())?;
            scene.until_more_lines(LINES_APART).await?;
            scene.set_drawing(false);
            ensure!(!scene.are_equal(), "people saw each other's lines although their nodes had no contact");

            let since = now();
            lan.cut(&[])?;
            scene.until_equal().await?;
            report_duration("whiteboards: all copies are equal", since.elapsed(), EQUAL_WITHIN);
            until("everybody has returned", async || {
                let all = cut_off.iter().all(|index| scene.artists[*index].has_returned(since));
                Ok((all && scene.are_equal()).then_some(()))
            })
            .await?;
        }
        Ok(())
    })
}

#[tokio::test(flavor = "multi_thread")]
async fn lines_that_others_have_seen_survive_a_killed_node() -> Result<()> {
    let mut cluster = Cluster::start(NODES).await?;
    for after_leader in [0, 1] {
        let mut scene = Scene::begin(&cluster).await?;
        let victim = node_after(cluster.leader_seen_by(1).await?, after_leader);
        let seen = scene.seen_by_others();
        ensure!(!seen.is_empty(), "nobody has seen a line of another person");
        // This time is part of the guarantee under test.
        sleep(SEEN_FOR).await;
        // The node's people don't return, so they can't send their lines again.
        let gone = scene.artists_on(&cluster, victim).await?;
        let gone: Vec<Artist> = gone.into_iter().rev().map(|index| scene.artists.remove(index)).collect();
        cluster.kill(victim);
        drop(gone);
        scene.set_drawing(false);
        scene.until_equal().await?;
        scene.until_stored(&cluster, node_after(victim, 1), &seen).await?;
        cluster.restart(victim).await?;
    }
    Ok(())
}

const fn node_after(node: usize, steps: usize) -> usize {
    (node - 1 + steps) % NODES + 1
}

impl Scene {
    /// Starts a meeting, and returns once its people have drawn some lines.
    async fn begin(cluster: &Cluster) -> Result<Self> {
        cluster.until_all_are_voters().await?;
        let meeting = cluster.create_live_meeting().await?;
        let path = format!("/api/meeting/{}/whiteboards", meeting.id);
        let created = cluster.host(1)?.post(&path, json!({"shown": true})).await?.success()?;
        let whiteboard = created["data"]["id"].as_str().context("the whiteboard has no id")?.to_owned();
        let joining = (0..PEOPLE).map(|index| {
            let options = cluster.participant_options(1 + index % NODES, &meeting, &format!("Artist {index}"));
            let whiteboard = &whiteboard;
            async move { Artist::join(&options, whiteboard, index as u64).await }
        });
        let artists = try_join_all(joining).await?;
        until("everybody has opened the whiteboard", async || {
            Ok(artists.iter().all(|artist| artist.board().is_loaded()).then_some(()))
        })
        .await?;
        let scene = Self { meeting, whiteboard, artists };
        scene.set_drawing(true);
        scene.until_more_lines(2 * PEOPLE).await?;
        Ok(scene)
    }

    fn set_drawing(&self, draws: bool) {
        self.artists.iter().for_each(|artist| artist.set_drawing(draws));
    }

    /// The indices of the artists on a node, in ascending order.
    async fn artists_on(&self, cluster: &Cluster, number: usize) -> Result<Vec<usize>> {
        let nodes = try_join_all(self.artists.iter().map(Artist::node)).await?;
        let there: Vec<usize> =
            (0..nodes.len()).filter(|index| nodes[*index] == cluster.node(number).ports().node).collect();
        ensure!(!there.is_empty(), "nobody is on node {number}");
        Ok(there)
    }

    /// Waits until every copy has `count` more lines.
    async fn until_more_lines(&self, count: usize) -> Result<()> {
        let lines = || self.artists.iter().map(|artist| artist.board().digest().0);
        let wanted = lines().max().unwrap_or(0) + count;
        until("everybody has more lines", async || Ok(lines().all(|lines| lines >= wanted).then_some(()))).await
    }

    async fn until_equal(&self) -> Result<()> {
        let equal = until("all copies are equal", async || Ok(self.are_equal().then_some(()))).await;
        equal.with_context(|| self.artists.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n"))
    }

    fn are_equal(&self) -> bool {
        let mut digests = self.artists.iter().map(|artist| artist.board().digest());
        let first = digests.next();
        digests.all(|digest| Some(digest) == first) && {
            // Compare the actual versions, because copies with the same checksum could still differ.
            let all = self.versions();
            self.artists.iter().all(|artist| artist.board().versions() == all)
        }
    }

    /// The element versions in one artist's copy.
    fn versions(&self) -> BTreeMap<String, Version> {
        self.artists.first().map(|artist| artist.board().versions()).unwrap_or_default()
    }

    /// The highest version of each element that somebody other than its author has received.
    fn seen_by_others(&self) -> BTreeMap<String, Version> {
        let mut seen = BTreeMap::new();
        for artist in &self.artists {
            for (id, version) in artist.board().of_others() {
                let known = seen.entry(id.clone()).or_insert(version);
                *known = version.max(*known);
            }
        }
        seen
    }

    /// Waits until the directory has these versions or newer ones.
    async fn until_stored(&self, cluster: &Cluster, asked: usize, seen: &BTreeMap<String, Version>) -> Result<()> {
        let host = cluster.host(asked)?;
        let path = format!("/api/meeting/{}/whiteboards/{}/export", self.meeting.id, self.whiteboard);
        until_within(STORED_WITHIN, "all elements are stored", async || {
            let stored = versions_in(&host.read(&path, Consistency::Linearizable).await?.success()?);
            let lost = seen.iter().filter(|(id, version)| stored.get(*id) < Some(*version)).count();
            ensure!(lost == 0, "{lost} of {} elements were lost", seen.len());
            Ok(Some(()))
        })
        .await
    }
}

/// The versions of the elements in an Excalidraw file.
fn versions_in(file: &Value) -> BTreeMap<String, Version> {
    let elements = file["elements"].as_array().into_iter().flatten().filter_map(Value::as_object);
    elements.filter_map(|one| Some((one.get("id")?.as_str()?.to_owned(), Version::of(one)?))).collect()
}
