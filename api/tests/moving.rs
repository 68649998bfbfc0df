//! The clients of a meeting move together: to a standby, off an overloaded node, and to the rest of their meeting.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use plenary_api::balance::{Load, LoadLimits, LoadReport, Loads, PlacementPolicy, Rebalancer};
use plenary_api::ports::media::Media as _;
use plenary_api::settings::{Limits, Settings};
use plenary_directory::directory::Directory as _;
use plenary_directory::model::{NodeId, SessionId};
use plenary_directory::state::PendingResume;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::support::World;
use crate::support::socket::{Client, LiveServer};

/// Node 1, and three nodes in another zone. The tests are about the first of these, `here`.
struct Cluster {
    far: LiveServer,
    here: LiveServer,
    others: [LiveServer; 2],
    rebalancer: Rebalancer,
    start: Instant,
}

fn id(server: &LiveServer) -> NodeId {
    server.world.media.node().0
}

impl Cluster {
    async fn new() -> Self {
        let mut world = World::with(Settings { limits: Limits::NONE, ..World::new().settings });
        world.services.loads = Loads::with_policy(LoadLimits::percent(70, 90), PlacementPolicy::Room);
        let node = async || LiveServer::with(world.second_node().await).await;
        let (here, others) = (node().await, [node().await, node().await]);
        let rebalancer = Rebalancer::new(id(&here), here.clients.clone(), world.services.loads.clone());
        Self {
            far: LiveServer::with(world).await,
            here,
            others,
            rebalancer,
            start: tokio::time::Instant::now().into_std(),
        }
    }

    async fn meeting(&self) -> String {
        let world = &self.far.world;
        let host = world.token("host");
        let meeting = world.meeting(&host, &json!({"meeting_name": "M", "guests_allowed": true})).await;
        world.ask("POST", &format!("/api/meeting/{meeting}/start"), Some(&host), None).await;
        meeting
    }

    /// Reports this load for all other nodes. Each session adds 1 %.
    fn report(&self, percent: u32) {
        let load = Load { used: percent * (Load::FULL / 100), per_session: Load::FULL / 100 };
        for server in self.others.iter().chain([&self.far]) {
            self.here.world.services.loads.learn(LoadReport { node: id(server), load, age_ms: 0 });
        }
    }

    /// How many clients are gathered at each of these seconds, while the other nodes have this load.
    fn gather<const N: usize>(&mut self, percent: u32, seconds: [u64; N]) -> [usize; N] {
        self.report(percent);
        let state = self.here.world.directory.read_local();
        seconds.map(|second| self.rebalancer.gather(&state, self.start + Duration::from_secs(second)))
    }
}

async fn join(server: &LiveServer, meeting: &str, count: usize) -> Vec<(Client, Value)> {
    let mut people = Vec::new();
    for number in 0..count {
        people.push(server.joined(meeting, &format!("user-{}-{number}", id(server))).await);
    }
    people
}

fn first_standbys(people: &[(Client, Value)]) -> BTreeSet<u64> {
    people.iter().map(|(_, joined)| joined["resume"]["standbys"][0]["node"].as_u64().expect("a node id")).collect()
}

#[tokio::test]
async fn a_meeting_has_one_standby_and_meetings_spread_over_the_zone() {
    let cluster = Cluster::new().await;
    let mut all = BTreeSet::new();
    for _ in 0..30 {
        let people = join(&cluster.here, &cluster.meeting().await, 2).await;
        assert_eq!(first_standbys(&people).len(), 1);
        assert_eq!(people[0].1["resume"]["preferred"]["node"], people[0].1["resume"]["standbys"][0]["node"]);
        all.extend(first_standbys(&people));
    }
    assert_eq!(all, cluster.others.iter().map(|other| id(other).number()).collect());
}

#[tokio::test]
async fn a_meeting_that_fits_on_no_other_node_shares_no_standby() {
    let cluster = Cluster::new().await;
    let meeting = cluster.meeting().await;
    let _people = join(&cluster.here, &meeting, 26).await;
    for (percent, user, is_shared) in [(10, "ada", true), (60, "bob", false)] {
        cluster.report(percent);
        let (_, joined) = cluster.here.joined(&meeting, user).await;
        assert_eq!(joined["resume"]["preferred"].is_object(), is_shared, "{joined}");
    }
}

#[tokio::test]
async fn a_standby_names_the_node_that_forwards_it() {
    let cluster = Cluster::new().await;
    let (_ada, joined) = cluster.here.joined(&cluster.meeting().await, "ada").await;
    let path = format!("/node/{}/ws", id(&cluster.others[0]));
    let mut standby = cluster.here.connect_securely(&path, "203.0.113.9").await.unwrap();
    let reply = standby.ask(json!({"type": "stand_by", "ticket": joined["resume"]["ticket"]})).await;
    assert_eq!([&reply["node"], &reply["entry"]], [id(&cluster.others[0]).number(), id(&cluster.here).number()]);
}

#[tokio::test]
async fn whole_meetings_are_shed_at_the_requested_rate() {
    let mut cluster = Cluster::new().await;
    let mut meetings = Vec::new();
    for _ in 0..2 {
        meetings.push(join(&cluster.here, &cluster.meeting().await, 3).await);
    }
    cluster.report(10);
    let state = cluster.here.world.directory.read_local();
    assert_eq!([1; 4].map(|count| cluster.rebalancer.shed(&state, cluster.start, count)), [3, 0, 0, 3]);
    for people in &mut meetings {
        let mut targets = BTreeSet::new();
        for (client, _) in people {
            targets.insert(client.push("move").await["to"]["node"].as_u64().unwrap());
        }
        assert_eq!(targets.len(), 1);
    }
}

#[tokio::test]
async fn a_new_overload_sheds_a_meeting_at_once() {
    let mut cluster = Cluster::new().await;
    let mut meetings = Vec::new();
    for _ in 0..2 {
        meetings.push(join(&cluster.here, &cluster.meeting().await, 3).await);
        cluster.report(10);
        assert_eq!(cluster.rebalancer.shed(&cluster.here.world.directory.read_local(), cluster.start, 1), 3);
        cluster.rebalancer.end_overload();
    }
    drop(meetings);
}

#[tokio::test]
async fn a_meeting_is_split_if_it_can_not_be_shed_as_a_whole() {
    let mut cluster = Cluster::new().await;
    let _people = join(&cluster.here, &cluster.meeting().await, 4).await;
    cluster.report(68);
    assert_eq!(cluster.rebalancer.shed(&cluster.here.world.directory.read_local(), cluster.start, 1), 1);
}

#[tokio::test]
async fn the_smaller_part_is_gathered_once_there_is_space_and_that_is_no_interruption() {
    let mut cluster = Cluster::new().await;
    let meeting = cluster.meeting().await;
    let _rest = join(&cluster.others[0], &meeting, 2).await;
    let (mut ada, joined) = cluster.here.joined(&meeting, "ada").await;
    assert_eq!(cluster.gather(70, [0, 100]), [0, 0]);
    assert_eq!(cluster.gather(50, [101, 110, 111, 112]), [0, 0, 1, 0]);
    assert_eq!(ada.push("move").await["to"]["node"], id(&cluster.others[0]).number());

    let resume = json!({"session": joined["session"], "tracks": []});
    let mut there = cluster.others[0].connect().await;
    there.ask(json!({"type": "join", "token": joined["resume"]["ticket"], "meeting": meeting, "resume": resume})).await;
    let (meeting, ada) = (meeting.parse().unwrap(), joined["participant"].as_str().unwrap().parse().unwrap());
    cluster
        .here
        .until(|state| state.people_by_node(meeting).len() == 1 && state.moves_of(meeting, ada).is_empty())
        .await;
}

#[tokio::test]
async fn the_larger_part_goes_to_one_that_stays_and_nobody_is_asked_again() {
    let mut cluster = Cluster::new().await;
    let meeting = cluster.meeting().await;
    let _people = join(&cluster.here, &meeting, 2).await;
    let (mut bob, _) = cluster.others[0].joined(&meeting, "bob").await;
    assert_eq!(cluster.gather(10, [0, 100]), [0, 0], "Bob publishes nothing");
    bob.ask(json!({"type": "publish", "tracks": [{"source": "microphone", "muted": false}]})).await;
    assert_eq!(cluster.gather(10, [101, 140, 141]), [0, 0, 2]);
    let _newcomer = cluster.here.joined(&meeting, "ada").await;
    assert_eq!(cluster.gather(10, [160, 220, 600]), [0; 3], "two people have ignored the request");
}

#[tokio::test]
async fn a_part_is_not_gathered_where_its_present_cost_would_not_fit() {
    let mut cluster = Cluster::new().await;
    let meeting = cluster.meeting().await;
    let _people = (join(&cluster.here, &meeting, 1).await, join(&cluster.others[0], &meeting, 2).await);
    let load = Load { used: Load::FULL / 2, per_session: 1 };
    cluster.here.world.services.loads.learn(LoadReport { node: id(&cluster.here), load, age_ms: 0 });
    assert_eq!(cluster.gather(50, [0, 100]), [0, 0]);
}

#[tokio::test]
async fn nobody_is_gathered_in_another_zone() {
    let mut cluster = Cluster::new().await;
    let meeting = cluster.meeting().await;
    let _people = (join(&cluster.here, &meeting, 1).await, join(&cluster.far, &meeting, 2).await);
    assert_eq!(cluster.gather(10, [0, 100]), [0, 0]);
}

#[tokio::test]
async fn a_preview_has_only_the_sessions_that_the_directory_would_accept() {
    let cluster = Cluster::new().await;
    let meeting = cluster.meeting().await;
    let (_ada, joined) = cluster.here.joined(&meeting, "ada").await;
    let (node, node_epoch) = cluster.others[0].world.media.node();
    let pending = PendingResume {
        meeting: meeting.parse().unwrap(),
        participant: joined["participant"].as_str().unwrap().parse().unwrap(),
        continues: joined["session"].as_str().unwrap().parse().unwrap(),
        session: SessionId::from_uuid(Uuid::now_v7()),
        node,
        node_epoch,
        worker: 0,
        tracks: Vec::new(),
    };
    let state = || cluster.here.world.directory.read_local();
    assert!(pending.is_in(&state().with_resumed(vec![pending.clone()])) && !pending.is_in(&state()));
    let _other_tab = cluster.here.joined(&meeting, "ada").await;
    assert!(!pending.is_in(&state().with_resumed(vec![pending.clone()])));
}
