use std::net::UdpSocket;
use std::sync::atomic::{AtomicUsize, Ordering};

use plenary_codec::packet::{Codec, Lag, Packet};
use plenary_codec::temporal::Temporal;
use plenary_directory::model::{RoomId, SessionId, Source, TrackId};
use plenary_media::layer::LayerId;
use plenary_media::relay::{Frame, wire as relay_wire};
use tokio::task::JoinSet;
use uuid::Uuid;

use super::*;
use crate::link::LinkThreads;
use crate::link::refusal::Refusal;
use crate::link::testing::{ANY_PORT, Cluster, Log, assert_duration_if_idle, eventually, kill, separate_runtime};

#[derive(Debug, Clone, PartialEq, Eq)]
enum Seen {
    Up(u64),
    Down(u64, DownReason),
    Datagram(u64, Bytes),
    Reliable(u64, Bytes),
}

/// Records the calls of a link and checks their order.
#[derive(Default)]
struct EventLog(Mutex<Vec<Seen>>);

impl EventLog {
    fn write(&self, peer: NodeId, seen: Seen, must_be_up: bool) {
        let mut events = self.0.lock();
        let last = events.iter().rev().find_map(|seen| match seen {
            Seen::Up(node) if *node == peer.number() => Some(true),
            Seen::Down(node, _) if *node == peer.number() => Some(false),
            Seen::Up(_) | Seen::Down(..) | Seen::Datagram(..) | Seen::Reliable(..) => None,
        });
        assert_eq!(last.unwrap_or(false), must_be_up, "{seen:?} after {events:?}");
        events.push(seen);
    }

    fn seen(&self) -> Vec<Seen> {
        self.0.lock().clone()
    }

    fn ups(&self) -> usize {
        self.0.lock().iter().filter(|seen| matches!(seen, Seen::Up(_))).count()
    }

    fn downs(&self) -> Vec<DownReason> {
        let reason = |seen: &Seen| if let Seen::Down(_, reason) = seen { Some(*reason) } else { None };
        self.0.lock().iter().filter_map(reason).collect()
    }
}

impl MediaSink for EventLog {
    fn up(&self, peer: NodeId) {
        self.write(peer, Seen::Up(peer.number()), false);
    }

    fn down(&self, peer: NodeId, reason: DownReason) {
        self.write(peer, Seen::Down(peer.number(), reason), true);
    }

    fn round_trip(&self, _: NodeId, _: Duration) {}

    fn datagrams(&self, peer: NodeId, payloads: Vec<Bytes>) {
        for payload in payloads {
            self.write(peer, Seen::Datagram(peer.number(), payload), true);
        }
    }

    fn reliable(&self, peer: NodeId, payload: &Bytes) -> bool {
        self.write(peer, Seen::Reliable(peer.number(), payload.clone()), true);
        true
    }
}

struct TestNode {
    link: MediaLink,
    events: Arc<EventLog>,
    node: u64,
    address: SocketAddr,
}

impl TestNode {
    fn start(identity: &Arc<Identity>) -> Self {
        Self::try_start(identity, ANY_PORT).unwrap()
    }

    fn try_start(identity: &Arc<Identity>, address: SocketAddr) -> Result<Self, LinkError> {
        let events = Arc::new(EventLog::default());
        let sink = Arc::clone(&events);
        let link = MediaLink::bind(address, Arc::clone(identity), sink, Roster::default())?;
        let address = link.local_address().unwrap();
        Ok(Self { link, events, node: identity.node().number(), address })
    }

    fn want(&self, peers: &[(u64, SocketAddr)]) {
        self.link.set_peers(&peers.iter().map(|(node, address)| (NodeId::new(*node), *address)).collect());
    }

    fn is_up(&self, peer: u64) -> bool {
        self.link.stats().iter().any(|stats| stats.peer == NodeId::new(peer) && stats.up)
    }

    async fn up(&self, peer: u64) {
        eventually("link up", || self.is_up(peer)).await;
    }
}

async fn pair() -> (Cluster, TestNode, TestNode) {
    let cluster = Cluster::new();
    let (one, two) = (TestNode::start(&cluster.node(1)), TestNode::start(&cluster.node(2)));
    one.want(&[(2, two.address)]);
    one.up(2).await;
    two.up(1).await;
    (cluster, one, two)
}

#[tokio::test]
async fn datagrams_and_frames_cross_a_link_both_ways_and_are_counted() {
    let (_cluster, one, two) = pair().await;
    assert_eq!(one.link.send_datagrams(NodeId::new(2), vec![Bytes::from("ping")]), Ok(()));
    assert_eq!(two.link.send_datagrams(NodeId::new(1), vec![Bytes::from("pong")]), Ok(()));
    assert_eq!(one.link.send_reliable(NodeId::new(2), Bytes::from("pull")), Ok(()));
    assert_eq!(two.link.send_reliable(NodeId::new(1), Bytes::from("pulled")), Ok(()));
    eventually("all arrive", || one.events.seen().len() == 3 && two.events.seen().len() == 3).await;
    let seen = two.events.seen();
    assert!(seen.contains(&Seen::Datagram(1, Bytes::from("ping"))), "{seen:?}");
    assert!(seen.contains(&Seen::Reliable(1, Bytes::from("pull"))), "{seen:?}");
    let stats = &one.link.stats()[0];
    assert!(stats.up && stats.dialled_by_us && stats.rtt_micros.is_some());
    assert_eq!((stats.datagrams_sent, stats.datagram_bytes_sent, stats.datagrams_received), (1, 4, 1));
    assert_eq!((stats.reliable_sent, stats.reliable_bytes_received, stats.dropped), (1, 6, 0));
    assert_eq!(one.link.send_datagrams(NodeId::new(9), vec![Bytes::new()]), Err(SendError::NoLink));
    one.link.close().await;
    eventually("the other end goes down", || two.events.downs() == [DownReason::Closed]).await;
    assert_eq!(one.events.downs(), [DownReason::Closed]);
}

#[tokio::test]
async fn reliable_frames_keep_their_order_and_large_datagrams_take_a_stream() {
    let (_cluster, one, two) = pair().await;
    for number in 0..500_u32 {
        one.link.send_reliable(NodeId::new(2), Bytes::from(number.to_be_bytes().to_vec())).unwrap();
    }
    one.link.send_datagrams(NodeId::new(2), vec![Bytes::from(vec![3; 30_000])]).unwrap();
    eventually("all arrive", || two.events.seen().len() == 502).await;
    let frames: Vec<_> = two.events.seen().into_iter().filter(|seen| matches!(seen, Seen::Reliable(..))).collect();
    let sent = (0..500_u32).map(|number| Seen::Reliable(1, Bytes::from(number.to_be_bytes().to_vec())));
    assert!(frames.into_iter().eq(sent));
    assert!(two.events.seen().contains(&Seen::Datagram(1, Bytes::from(vec![3; 30_000]))));
    assert_eq!(one.link.stats()[0].datagrams_on_streams, 1);
    assert_eq!(one.link.send_reliable(NodeId::new(2), Bytes::from(vec![0; 70_000])), Err(SendError::TooLarge));
    assert_eq!(one.link.send_datagrams(NodeId::new(2), vec![Bytes::from(vec![0; 70_000])]), Err(SendError::TooLarge));
}

/// Forwards UDP datagrams of at most `largest` bytes between the first sender and `to`, and drops larger ones. Returns
/// its address, the size of the largest forwarded datagram, and its task.
async fn narrow_path(to: SocketAddr, largest: usize) -> (SocketAddr, Arc<AtomicUsize>, JoinSet<()>) {
    let [near, far] =
        [tokio::net::UdpSocket::bind(ANY_PORT).await.unwrap(), tokio::net::UdpSocket::bind(ANY_PORT).await.unwrap()];
    far.connect(to).await.unwrap();
    let (address, seen) = (near.local_addr().unwrap(), Arc::new(AtomicUsize::new(0)));
    let forwarded = Arc::clone(&seen);
    let mut path = JoinSet::new();
    path.spawn(async move {
        let (mut there, mut back) = ([0; 2048], [0; 2048]);
        let mut client = None;
        loop {
            tokio::select! {
                Ok((length, from)) = near.recv_from(&mut there) => {
                    client = Some(from);
                    if length <= largest {
                        forwarded.fetch_max(length, Ordering::Relaxed);
                        far.send(&there[..length]).await.unwrap();
                    }
                }
                Ok(length) = far.recv(&mut back) => if length <= largest && let Some(client) = client {
                    near.send_to(&back[..length], client).await.unwrap();
                },
            }
        }
    });
    (address, seen, path)
}

#[tokio::test]
async fn media_crosses_paths_of_every_size() {
    /// The largest relayed packets from browsers, and from clients that fill a whole Ethernet frame.
    const PACKETS: [(usize, usize); 2] = [(1190, 60), (1400, 20)];
    // The UDP payload sizes for MTUs of 1280, 1400 and 1500 bytes over IPv6.
    for largest in [1232, 1352, 1452] {
        let cluster = Cluster::new();
        let (one, two) = (TestNode::start(&cluster.node(1)), TestNode::start(&cluster.node(2)));
        let (path, forwarded, _task) = narrow_path(two.address, largest).await;
        one.want(&[(2, path)]);
        one.up(2).await;
        two.up(1).await;
        for (size, count) in PACKETS {
            for _ in 0..count {
                one.link.send_datagrams(NodeId::new(2), vec![Bytes::from(vec![5; size])]).unwrap();
            }
        }
        eventually("all arrive", || two.events.seen().len() == 81).await;
        assert!(one.link.stats()[0].datagrams_on_streams <= 20, "packets of browsers need no stream");
        eventually("the link uses the path", || forwarded.load(Ordering::Relaxed) > largest - 40).await;
        assert_eq!((one.events.ups(), one.events.downs()), (1, vec![]), "with {largest} bytes");
    }
}

#[tokio::test]
async fn simultaneous_connections_of_a_pair_leave_one_and_no_flap() {
    // Give the node with the larger id a growing head start, so that the two attempts collide at every stage.
    for head_start in (0..60).step_by(3) {
        let cluster = Cluster::new();
        let (one, two) = (TestNode::start(&cluster.node(1)), TestNode::start(&cluster.node(2)));
        two.want(&[(1, one.address)]);
        for _ in 0..head_start {
            tokio::task::yield_now().await;
        }
        one.want(&[(2, two.address)]);
        one.up(2).await;
        two.up(1).await;
        one.link.send_reliable(NodeId::new(2), Bytes::from("a")).unwrap();
        two.link.send_reliable(NodeId::new(1), Bytes::from("b")).unwrap();
        eventually("one connection is left", || one.link.shared.dialler.endpoint.open_connections() == 1).await;
        eventually("both hear", || one.events.seen().len() >= 2 && two.events.seen().len() >= 2).await;
        let kept_by_smaller = one.link.stats()[0].dialled_by_us;
        assert_ne!(kept_by_smaller, two.link.stats()[0].dialled_by_us);
        assert!(kept_by_smaller || head_start > 0);
        assert_eq!((one.events.ups(), two.events.ups()), (1, 1), "head start {head_start}");
    }
}

#[tokio::test]
async fn three_nodes_link_as_wanted_and_a_link_ends_when_neither_wants_it() {
    let cluster = Cluster::new();
    let (one, two, three) =
        (TestNode::start(&cluster.node(1)), TestNode::start(&cluster.node(2)), TestNode::start(&cluster.node(3)));
    one.want(&[(2, two.address), (3, three.address)]);
    three.want(&[(2, two.address), (1, one.address)]);
    for (end, peers) in [(&one, [2, 3]), (&two, [1, 3]), (&three, [1, 2])] {
        for peer in peers {
            end.up(peer).await;
        }
    }
    // Node 3 still needs its link with node 1.
    one.want(&[]);
    eventually("nodes 1 and 2 part", || one.events.downs() == [DownReason::NotWanted]).await;
    one.link.send_reliable(NodeId::new(3), Bytes::from("still here")).unwrap();
    eventually("it arrives", || three.events.seen().contains(&Seen::Reliable(1, Bytes::from("still here")))).await;
    three.want(&[(2, two.address)]);
    eventually("nodes 1 and 3 part", || one.events.downs().len() == 2 && three.events.downs().len() == 1).await;
    assert!(three.is_up(2) && two.is_up(3) && !one.is_up(3));
    three.want(&[(2, two.address), (1, one.address)]);
    three.up(1).await;
}

#[tokio::test]
async fn a_link_comes_back_when_its_peer_restarts_on_the_same_and_on_another_port() {
    let (cluster, one, two) = pair().await;
    let (identity, address) = (cluster.node(2), two.address);
    drop(two);
    let mut again = None;
    eventually("the port is free", || {
        again = TestNode::try_start(&identity, address).ok();
        again.is_some()
    })
    .await;
    let two = again.unwrap();
    eventually("the link is back", || one.events.ups() == 2 && two.is_up(one.node)).await;
    drop(two);
    let two = TestNode::start(&identity);
    one.want(&[(2, two.address)]);
    eventually("the link is back elsewhere", || one.is_up(2) && two.is_up(one.node)).await;
}

#[tokio::test]
async fn a_peer_that_was_killed_and_restarted_is_recognised_before_any_timeout() {
    let cluster = Cluster::new();
    let (one, identity) = (TestNode::start(&cluster.node(1)), cluster.node(2));
    let process = separate_runtime();
    let guard = process.enter();
    let killed = TestNode::start(&identity);
    drop(guard);
    one.want(&[(2, killed.address)]);
    one.up(2).await;
    kill(process).await;
    let address = killed.address;
    drop(killed);
    let mut again = None;
    eventually("the port is free", || {
        again = TestNode::try_start(&identity, address).ok();
        again.is_some()
    })
    .await;
    eventually("the link is back", || one.events.ups() == 2).await;
    assert_eq!(one.events.downs(), [DownReason::Restarted]);
}

#[tokio::test]
async fn a_dead_peer_is_noticed_and_a_hung_one_delays_nobody() {
    let (_cluster, one, two) = pair().await;
    let hung = UdpSocket::bind(ANY_PORT).unwrap();
    one.want(&[(2, two.address), (3, hung.local_addr().unwrap())]);
    let begin = tokio::time::Instant::now();
    one.link.send_reliable(NodeId::new(2), Bytes::from("hi")).unwrap();
    eventually("it arrives", || two.events.seen().len() == 2).await;
    assert_duration_if_idle(begin.elapsed(), Duration::from_millis(500));
    assert!(!one.is_up(3));
    // The endpoint moves to another socket without a close message, as if the cable were cut.
    let deaf = UdpSocket::bind(ANY_PORT).unwrap();
    two.link.shared.dialler.endpoint.rebind(deaf).unwrap();
    let begin = tokio::time::Instant::now();
    eventually("the dead link is down", || !one.events.downs().is_empty()).await;
    assert_duration_if_idle(begin.elapsed(), Duration::from_secs(3));
}

#[tokio::test]
async fn a_stalled_reader_loses_the_link_but_no_frame() {
    let (_cluster, one, two) = pair().await;
    // There is no await between these calls, so the task that reads the queue does not run.
    let full =
        (0..=sender::RELIABLE_QUEUE).find_map(|_| one.link.send_reliable(NodeId::new(2), Bytes::from("x")).err());
    assert_eq!(full, Some(SendError::Full));
    eventually("it comes up anew", || one.events.ups() == 2).await;
    assert_eq!(one.events.downs(), [DownReason::QueueFull]);
    eventually("the peer heard why", || two.events.downs() == [DownReason::QueueFull]).await;
}

#[tokio::test]
async fn datagrams_wait_for_a_busy_link_until_they_have_too_many_bytes() {
    let (_cluster, one, two) = pair().await;
    let send = |size| one.link.send_datagrams(NodeId::new(2), vec![Bytes::from(vec![0; size])]);
    // There is no await between these calls, so the task that reads the queue does not run.
    let small = (0..300).map(|_| send(100)).collect::<Result<Vec<()>, _>>();
    assert!(small.is_ok(), "{small:?}");
    eventually("all arrive", || two.events.seen().len() == 301).await;
    let accepted = (0..).take_while(|_| send(1_000).is_ok()).count();
    assert_eq!((accepted, send(1_000)), (socket::DATAGRAM_SEND_BUFFER / 1_000, Err(SendError::Full)));
    let stats = &one.link.stats()[0];
    assert_eq!((stats.datagrams_sent, stats.dropped), (300, 2), "the others still wait");
}

#[tokio::test]
async fn media_does_not_wait_for_the_tasks_of_the_node() {
    let (cluster, threads) = (Cluster::new(), LinkThreads::start().unwrap());
    let [one, two] = [1, 2].map(|node| threads.run(|| TestNode::start(&cluster.node(node))));
    // This yields to other threads, but not to tasks of the test's own runtime.
    let wait_for = |what: &str, holds: &dyn Fn() -> bool| {
        let began = tokio::time::Instant::now();
        while !holds() {
            assert!(began.elapsed() < Duration::from_secs(10), "never: {what}");
            std::thread::yield_now();
        }
    };
    one.want(&[(2, two.address)]);
    wait_for("both ends are up", &|| one.is_up(2) && two.is_up(1));
    one.link.send_datagrams(NodeId::new(2), vec![Bytes::from("a packet")]).unwrap();
    wait_for("it arrives", &|| two.events.seen().len() == 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_busy_link_spreads_its_video_over_more_flows_and_outlasts_them() {
    let (_cluster, one, two) = pair().await;
    let track = TrackId { session: SessionId::from_uuid(Uuid::nil()), source: Source::Camera };
    let encoded = |frame: &Frame| {
        let mut bytes = Vec::new();
        relay_wire::encode(frame, &mut bytes);
        Bytes::from(bytes)
    };
    for handle in [0, 1] {
        let (room, layer) = (RoomId::from_uuid(Uuid::from_u128(handle.into())), LayerId::lowest(track));
        let pull = Frame::Pull { room, layer, handle, continues: false };
        two.link.send_reliable(NodeId::new(1), encoded(&pull)).unwrap();
    }
    eventually("the pulls arrive", || one.events.seen().len() == 3).await;
    let arrives = async |sequence: u64| {
        let packet = Packet {
            sequence,
            rtp_time: 0,
            capture: tokio::time::Instant::now().into_std(),
            origin_capture: 0,
            lag: Lag::NONE,
            marker: true,
            codec: Codec::Vp8,
            keyframe: true,
            temporal: Temporal::default(),
            down_switch: false,
            audio_level: None,
            voice: None,
            payload: [1; 100].into(),
        };
        let frames = [0, 1].map(|handle| encoded(&Frame::Media { handle, packet: packet.clone() }));
        one.link.send_datagrams(NodeId::new(2), frames.to_vec()).unwrap();
        let has = |frame: &Bytes| two.events.0.lock().contains(&Seen::Datagram(1, frame.clone()));
        eventually("both layers arrive", || frames.iter().all(has)).await;
    };
    assert_eq!(one.link.stats()[0].flows, 1);
    two.link.shared.peers.load()[&NodeId::new(1)].counters.datagrams_received.add(10 << 20);
    eventually("the flows open", || {
        one.link.send_datagrams(NodeId::new(2), vec![Bytes::from("speech")]).unwrap();
        one.link.stats()[0].flows == 3
    })
    .await;
    arrives(1).await;
    let flows = one.link.connections().split_off(1);
    assert_eq!(flows.iter().map(|flow| flow.stats().frame_tx.datagram).collect::<Vec<_>>(), [1, 1]);
    assert_ne!(flows[0].remote_address(), flows[1].remote_address());
    flows.iter().for_each(|flow| flow.close(VarInt::from_u32(0), b""));
    eventually("the flows end", || one.link.stats()[0].flows == 1).await;
    arrives(2).await;
    assert_eq!((one.events.ups(), two.events.downs()), (1, vec![]));
}

#[tokio::test]
async fn strangers_and_wrong_nodes_are_refused_and_the_log_says_why() {
    let (log, _guard) = Log::capture();
    let (cluster, one, two) = pair().await;
    let three = TestNode::start(&cluster.node(3));
    three.want(&[(4, two.address)]);
    eventually("the wrong node is refused", || three.link.refusals().of(Refusal::WrongNode) > 0).await;
    let stranger = TestNode::start(&Cluster::new().node(5));
    stranger.want(&[(1, one.address)]);
    eventually("the stranger refuses", || stranger.link.refusals().of(Refusal::UnknownAuthority) > 0).await;
    for (client, refusal) in [
        (tls::client_with_parts(&cluster.node(6), &Cluster::new().node(6), Alpn::Media), Refusal::UnknownAuthority),
        (tls::client_without_certificate(&cluster.node(6), Alpn::Media), Refusal::NoCertificate),
        (tls::client(&cluster.node(6), Alpn::Control), Refusal::Protocol),
    ] {
        let transport = socket::media_transport(0);
        let client = socket::client(client.unwrap(), &transport);
        let endpoint = Endpoint::client(ANY_PORT).unwrap();
        let name = cluster.node(1).server_name(NodeId::new(1));
        let connection = endpoint.connect_with(client, one.address, &name).unwrap().await;
        eventually("it is refused", || one.link.refusals().of(refusal) > 0).await;
        assert!(log.text().contains(&format!("reason=\"{}\"", refusal.label())), "{}", log.text());
        drop(connection);
    }
    assert!(one.is_up(2) && two.is_up(1), "the link between members saw nothing of it");
    assert_eq!(two.events.ups(), 1);
}
