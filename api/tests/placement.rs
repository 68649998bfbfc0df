//! The people of a meeting share a node, whichever node they reach.

use std::sync::atomic::Ordering;

use futures_util::future::join_all;
use plenary_api::balance::{Load, LoadLimits, LoadReport, Loads, PlacementPolicy};
use plenary_api::ports::media::Media as _;
use plenary_directory::directory::Directory as _;
use plenary_directory::state::Command;
use serde_json::{Value, json};

use crate::support::socket::{Client, LiveServer};
use crate::support::{World, offer};

/// Three nodes of one zone, and a fourth in another zone. Each has its own view of the loads.
pub(crate) async fn cluster(policy: PlacementPolicy) -> [LiveServer; 4] {
    let far = World::new();
    let near = async || serve(far.second_node().await, policy).await;
    [near().await, near().await, near().await, serve(far, policy).await]
}

async fn serve(mut world: World, policy: PlacementPolicy) -> LiveServer {
    world.services.loads = Loads::with_policy(LoadLimits::percent(70, 90), policy);
    LiveServer::with(world).await
}

fn id(node: &LiveServer) -> u64 {
    node.world.media.node().0.number()
}

pub(crate) fn sessions(node: &LiveServer) -> usize {
    node.world.media.sessions.lock().len()
}

/// Makes `observer` believe that `node` has this load. At 100 %, it can take only one session.
fn report(observer: &LiveServer, node: &LiveServer, percent: u32) {
    let load = Load { used: percent * (Load::FULL / 100), per_session: percent / 100 * Load::FULL };
    observer.world.services.loads.learn(LoadReport { node: node.world.media.node().0, load, age_ms: 0 });
}

async fn start(node: &LiveServer, mut settings: Value) -> String {
    (settings["meeting_name"], settings["guests_allowed"]) = (json!("Standup"), json!(true));
    let host = node.world.token("host");
    let meeting = node.world.meeting(&host, &settings).await;
    assert_eq!(node.world.ask("POST", &format!("/api/meeting/{meeting}/start"), Some(&host), None).await.status, 200);
    meeting
}

/// Returns the connection, and the node at which the client should prepare.
async fn prepare(node: &LiveServer, meeting: &str) -> (Client, u64) {
    let mut client = node.connect().await;
    let reply = client.ask(json!({"type": "prepare", "meeting": meeting})).await;
    assert_eq!(reply["type"], "prepared", "{reply}");
    (client, reply["to"]["node"].as_u64().unwrap_or_else(|| id(node)))
}

async fn join_request(node: &LiveServer, meeting: &str, user: &str) -> Value {
    json!({"type": "join", "meeting": meeting, "token": node.world.room_token(meeting, user).await, "redirect": true})
}

async fn reply_to_join(node: &LiveServer, meeting: &str, user: &str) -> Value {
    node.connect().await.ask(join_request(node, meeting, user).await).await
}

/// Joins as user `n`, and follows at most one redirect.
async fn join_via(entry: &LiveServer, nodes: &[&LiveServer], meeting: &str, n: usize) -> Client {
    let request = join_request(entry, meeting, &format!("user{n}")).await;
    let mut client = entry.connect().await;
    let mut reply = client.ask(request.clone()).await;
    if let Some(node) = nodes.iter().find(|node| reply["to"]["node"] == id(node)) {
        client = node.connect().await;
        reply = client.ask(request).await;
    }
    assert_eq!(reply["type"], "joined", "{reply}");
    client
}

#[tokio::test]
async fn simultaneous_first_joins_agree_despite_different_views_of_the_load() {
    let [a, b, c, far] = &cluster(PlacementPolicy::Room).await;
    for (observer, node) in [(a, b), (b, c), (c, a)] {
        report(observer, node, 80);
    }
    let meeting = start(a, json!({})).await;
    let before = a.world.directory.read_local().revision();
    let all = join_all([a, b, c].repeat(4).into_iter().map(|node| prepare(node, &meeting))).await;
    assert!(all.iter().all(|(_, node)| *node == all[0].1));
    assert_eq!(prepare(far, &meeting).await.1, id(far), "people stay in their zone");
    assert!(a.world.directory.read_local().revision() <= before + 3, "at most one proposal for each node");
}

#[tokio::test]
async fn released_clients_are_sent_through_the_site_after_a_failed_redirect() {
    let [a, b, ..] = &cluster(PlacementPolicy::Room).await;
    let (meeting, own) = (start(a, json!({})).await, "https://a.example.org");
    let name = Command::NameNode { node: a.world.media.node().0, host: "a".to_owned(), url: own.to_owned() };
    a.world.directory.propose(None, name).await.unwrap();
    let _first = [join_via(a, &[], &meeting, 0).await, join_via(a, &[], &meeting, 1).await];
    let join = async |user, redirect: bool, queue: bool| {
        let mut request = join_request(b, &meeting, user).await;
        (request["redirect"], request["queue"]) = (redirect.into(), queue.into());
        b.connect_securely("/ws", "203.0.113.9").await.unwrap().ask(request).await
    };
    assert_eq!(join("ada", true, false).await["to"]["url"], own);
    assert_eq!(join("ada", false, false).await["type"], "joined");
    let redirect = join("bob", true, false).await;
    assert!(redirect["to"]["url"].as_str().is_some_and(|url| url.ends_with(&format!("/node/{}", id(a)))), "{redirect}");
    assert_eq!(join("eve", true, true).await["to"]["url"], own, "a current client tries both");
}

#[tokio::test]
async fn a_meeting_uses_one_node_in_each_zone() {
    let [a, b, c, x] = &cluster(PlacementPolicy::Room).await;
    let y = &serve(x.world.neighbour().await, PlacementPolicy::Room).await;
    let (nodes, meeting) = ([a, x, b, y, c], start(a, json!({})).await);
    let join = |n: usize| join_via(nodes[n % nodes.len()], &nodes, &meeting, n);
    let used = |zone: &[&LiveServer]| zone.iter().copied().map(sessions).filter(|n| *n > 0).collect::<Vec<_>>();
    let _first = join_all((0..5).map(join)).await;
    assert_eq!((used(&[a, b, c]), used(&[x, y])), (vec![3], vec![2]), "simultaneous first joins");
    let _later = join_all((5..10).map(join)).await;
    assert_eq!((used(&[a, b, c]), used(&[x, y])), (vec![6], vec![4]));
}

#[tokio::test]
async fn new_meetings_avoid_busy_nodes_and_those_that_expect_many_people() {
    let [a, b, c, _] = &cluster(PlacementPolicy::Room).await;
    report(a, b, 75);
    let invited: Vec<String> = (0..11).map(|n| format!("user{n}")).collect();
    assert_eq!(prepare(a, &start(a, json!({"participants": invited})).await).await.1, id(a));
    for expected in [c, c, c, a] {
        assert_eq!(prepare(a, &start(a, json!({})).await).await.1, id(expected));
    }
}

#[tokio::test]
async fn similar_loads_around_the_soft_limit_do_not_make_placement_uneven() {
    let [a, b, c, _] = &cluster(PlacementPolicy::Room).await;
    let drain = Command::DrainNode { node: a.world.media.node().0, time_ms: 60_000, rate: 1 };
    a.world.directory.propose(None, drain).await.expect("drained");
    for expected in [b, c, b, c] {
        let meeting = start(a, json!({})).await;
        report(a, b, 62);
        report(a, c, 78);
        assert_eq!(prepare(a, &meeting).await.1, id(expected));
    }
}

#[tokio::test]
async fn a_join_is_sent_to_its_meeting_by_a_url_that_the_client_can_reach() {
    let [a, b, ..] = &cluster(PlacementPolicy::Room).await;
    let meeting = start(a, json!({})).await;
    let _host = a.joined(&meeting, "host").await;
    let site = b.url.replace("ws:", "http:").replace("/ws", "");
    for user in ["bob", "host"] {
        let to = json!({"node": id(a), "url": format!("{site}/node/{}", id(a))});
        assert_eq!(reply_to_join(b, &meeting, user).await["to"], to, "{user}");
    }
    let url = "https://a.example.org";
    let name = Command::NameNode { node: a.world.media.node().0, host: "a".to_owned(), url: url.to_owned() };
    a.world.directory.propose(None, name).await.expect("named");
    assert_eq!(reply_to_join(b, &meeting, "bob").await["to"]["url"], url);
    report(b, a, 100);
    assert_eq!(reply_to_join(b, &meeting, "host").await["to"]["url"], url, "replacing a session needs no capacity");
}

#[tokio::test]
async fn clients_stay_if_they_follow_no_redirects_or_have_connected_their_media() {
    let [a, b, c, _] = &cluster(PlacementPolicy::Room).await;
    let meeting = start(a, json!({})).await;
    let _host = a.joined(&meeting, "host").await;
    let (mut bob, to) = prepare(b, &meeting).await;
    assert_eq!(to, id(a));
    assert_eq!(bob.ask(json!({"type": "offer", "sdp": "v=0", "tracks": [], "slots": []})).await["type"], "answer");
    assert_eq!(bob.ask(join_request(b, &meeting, "bob").await).await["node"], id(b));
    assert_eq!(c.joined(&meeting, "cyd").await.1["node"], id(c));
}

#[tokio::test]
async fn people_who_have_waited_for_the_start_are_sent_to_one_node() {
    let [a, b, c, _] = &cluster(PlacementPolicy::Room).await;
    let host = a.world.token("host");
    let meeting = a.world.meeting(&host, &json!({"meeting_name": "Class", "participants": ["a", "b", "c"]})).await;
    let mut waiting = Vec::new();
    for (node, user) in [(a, "a"), (b, "b"), (c, "c")] {
        let (mut client, join) = (node.connect().await, join_request(node, &meeting, user).await);
        let request = client.send(join.clone()).await;
        client.push("waiting").await;
        waiting.push((client, request, join));
    }
    a.world.ask("POST", &format!("/api/meeting/{meeting}/start"), Some(&host), None).await;
    let mut connected = Vec::new();
    for (mut client, request, join) in waiting {
        let reply = client.reply(request).await;
        if let Some(node) = [a, b, c].into_iter().find(|node| reply["to"]["node"] == id(node)) {
            client.close(1000).await;
            client = node.connect().await;
            assert_eq!(client.ask(join).await["type"], "joined");
        }
        connected.push(client);
    }
    assert_eq!([a, b, c].map(sessions).into_iter().max(), Some(3));
}

#[tokio::test]
async fn a_small_meeting_overflows_at_the_session_limit_and_a_large_audience_at_the_soft_limit() {
    for (viewers, stays, overflows) in [(1, 99, 100), (100, 69, 70)] {
        let [a, b, c, _] = &cluster(PlacementPolicy::Room).await;
        let (meeting, (node, node_epoch)) = (start(a, json!({})).await, a.world.media.node());
        let audience = Command::SetAudience { meeting: meeting.parse().unwrap(), node, node_epoch, size: viewers };
        a.world.directory.propose(None, audience).await.expect("an audience");
        for (percent, expected) in [(stays, a), (overflows, b)] {
            for entry in [b, c] {
                report(entry, a, percent);
                assert_eq!(prepare(entry, &meeting).await.1, id(expected), "{viewers} viewers, {percent} %");
            }
        }
    }
}

#[tokio::test]
async fn whip_and_whep_are_forwarded_unless_the_node_is_full_or_unreachable() {
    let [a, b, ..] = &cluster(PlacementPolicy::Room).await;
    let (meeting, host) = (start(a, json!({})).await, a.world.token("host"));
    let _host = a.joined(&meeting, "host").await;
    let post = async |protocol: &str, token: &str| {
        let path = format!("/{protocol}/{meeting}");
        let created = b.world.ask_as("POST", &path, Some(token), "application/sdp", offer(&path)).await;
        assert_eq!(created.status, 201, "{}", created.text);
        created.headers["location"].to_str().unwrap().to_owned()
    };
    let watch = json!({"participant_name": "Eve", "audience": true});
    let viewer = b.world.ask("POST", &format!("/api/meeting/{meeting}/join"), None, Some(&watch)).await.json();
    let viewer = viewer["data"]["access_token"].as_str().unwrap();
    let locations = [post("whip", &host).await, post("whep", &host).await, post("whep", viewer).await];
    assert_eq!([a, b].map(sessions), [4, 0]);

    a.world.media.capacity.store(4, Ordering::Relaxed);
    report(a, b, 0);
    post("whip", &host).await;
    assert_eq!([a, b].map(sessions), [4, 1]);
    for location in &locations[1..] {
        assert_eq!(b.world.ask("DELETE", location, None, None).await.status, 200, "{location}");
    }
    a.world.media.capacity.store(0, Ordering::Relaxed);
    b.world.peers.remove(a.world.media.node().0);
    post("whip", &host).await;
    assert_eq!(sessions(b), 2);
}

#[tokio::test]
async fn a_socket_io_session_opens_on_the_node_of_the_meeting_in_its_query() {
    let [a, b, ..] = &cluster(PlacementPolicy::Room).await;
    let meeting = start(a, json!({})).await;
    let _host = a.joined(&meeting, "host").await;
    for (named, expected) in [(meeting.as_str(), a), ("nonsense", b)] {
        let path = format!("/socket.io/?EIO=4&transport=polling&meeting={named}");
        let opened: Value = serde_json::from_str(&b.world.ask("GET", &path, None, None).await.text[1..]).unwrap();
        assert!(opened["sid"].as_str().unwrap().ends_with(&format!(".{}", id(expected))), "{opened}");
    }
}

#[tokio::test]
async fn the_policy_arrival_sends_nobody_away() {
    let [a, b, ..] = &cluster(PlacementPolicy::Arrival).await;
    let meeting = start(a, json!({})).await;
    let _host = a.joined(&meeting, "host").await;
    assert_eq!(prepare(b, &meeting).await.1, id(b));
    assert_eq!(reply_to_join(b, &meeting, "bob").await["node"], id(b));
}
