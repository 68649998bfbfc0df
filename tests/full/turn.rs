//! The built-in TURN server carries media to the workers of every node, and nothing to anywhere else. Its port also
//! serves ICE-TCP.

use std::io::ErrorKind;
use std::net::{SocketAddr, UdpSocket};
use std::process::Stdio;

use anyhow::{Context, Result};
use plenary_participant::{Options, Participant, Report, SlotKind, Ticket, TurnServer};
use plenary_tests::{DEADLINE, Signalling, TurnCluster, until};
use serde_json::json;
use str0m::ice::{StunMessage, TransId};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::process::Command;

const RELAYED: &str = "plenary_turn_datagrams_total{direction=\"in\"}";
const REFUSED_PEERS: &str = "plenary_turn_refused_total{reason=\"peer\"}";
const FORWARDED: &str = "plenary_turn_forwarded_datagrams_total";

#[tokio::test(flavor = "multi_thread")]
async fn participants_reach_their_node_through_the_turn_server_of_any_node() -> Result<()> {
    let turn = TurnCluster::start(2, 2).await?;
    let meeting = turn.cluster.live_meeting_on(1).await?;
    // Both have their session on node 1. Bob's TURN connection arrives at node 2, with credentials from node 1.
    let join = async |name, server| {
        Participant::join(Options { turn: Some(server), ..turn.cluster.participant_options(1, &meeting, name) }).await
    };
    let ada = join("ada", TurnServer { uses_channels: false, ..turn.server(1, &meeting).await? }).await?;
    let bob = join("bob", turn.server(2, &meeting).await?).await?;
    for (receiver, sender) in [(&ada, bob.publisher()), (&bob, ada.publisher())] {
        let receives = |report: &Report| {
            [SlotKind::Audio, SlotKind::Video].iter().all(|kind| report.frames_from(sender, *kind) >= 20)
        };
        receiver.wait_for(receives, DEADLINE).await?;
    }
    assert_eq!(turn.metric(1, FORWARDED).await?, 0);
    assert!(turn.metric(2, FORWARDED).await? >= 80);

    ada.leave().await;
    bob.leave().await;
    until("the allocations have ended", async || {
        let open =
            turn.metric(1, "plenary_turn_allocations").await? + turn.metric(2, "plenary_turn_allocations").await?;
        Ok((open == 0).then_some(()))
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn clients_get_new_credentials_when_the_keys_are_replaced() -> Result<()> {
    let turn = TurnCluster::start(1, 1).await?;
    let (node, meeting) = (turn.cluster.node(1), turn.cluster.live_meeting_on(1).await?);
    let (options, old) = (turn.cluster.participant_options(1, &meeting, "ada"), turn.server(1, &meeting).await?);
    let mut client = Signalling::join(node.ports().http, &meeting.id, &Ticket::request(&options).await?.token).await?;
    node.command(&["cluster", "replace-keys", "--grace", "0"]).await?;

    let join = async |server| Participant::join(Options { turn: Some(server), ..options.clone() }).await;
    let refused = join(old.clone()).await.err().context("the old credentials still work")?;
    assert!(format!("{refused:?}").contains("401"), "{refused:?}");
    // Each step of the replacement sends credentials, and those of the first step still have the old key.
    loop {
        let push = client.until(|frame| frame["type"] == "ice_servers").await?;
        let server = &push["ice_servers"][0];
        assert_eq!(server["urls"], json!([format!("turns:localhost:{}?transport=tcp", old.address.port())]));
        let [username, password] = ["username", "credential"].map(|key| server[key].as_str().unwrap_or("").to_owned());
        if join(TurnServer { username, password, ..old.clone() }).await.is_ok() {
            return Ok(());
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_tls_port_is_a_tcp_candidate_that_answers_connectivity_checks() -> Result<()> {
    let turn = TurnCluster::start(1, 2).await?;
    let meeting = turn.cluster.live_meeting_on(1).await?;
    let (ticket, port) =
        (Ticket::request(&turn.cluster.participant_options(1, &meeting, "ada")).await?, turn.tls_address(1)?);
    let mut client = Signalling::join(turn.cluster.node(1).ports().http, &meeting.id, &ticket.token).await?;
    let (sdp, tracks) = (include_str!("../fuzz/offer.sdp"), json!([{"mid": "0", "source": "microphone"}]));
    let reply = client.request(json!({"type": "offer", "sdp": sdp, "tracks": tracks, "slots": ["1"]})).await?;
    let answer = reply["sdp"].as_str().with_context(|| reply.to_string())?;
    assert!(answer.contains(&format!("{} {} typ host tcptype passive", port.ip(), port.port())), "{answer}");

    let attribute = |name| answer.lines().find_map(|line| line.strip_prefix(name)).context(name);
    let (username, password) = (format!("{}:peer", attribute("a=ice-ufrag:")?), attribute("a=ice-pwd:")?);
    let crypto = str0m::crypto::from_feature_flags();
    let mut check = [0; 200];
    let length = StunMessage::binding_request(&username, TransId::new(), true, 1, 1, false).to_bytes(
        Some(password.as_bytes()),
        &mut check,
        |key, parts| crypto.sha1_hmac_provider.sha1_hmac(key, parts),
    )?;
    let mut stream = TcpStream::connect(port).await?;
    stream.write_all(&[&u16::try_from(length)?.to_be_bytes(), &check[..length]].concat()).await?;
    let mut response = [0; 4];
    tokio::time::timeout(DEADLINE, stream.read_exact(&mut response)).await??;
    assert_eq!(response[2..], [1, 1], "the frame has a successful binding response");
    Ok(())
}

/// coturn's client, which sends five datagrams to `peer`. It also binds a channel to the port after that of `peer`.
fn uclient(server: &TurnServer, peer: SocketAddr) -> Command {
    let mut command = Command::new("turnutils_uclient");
    command.args(["-v", "-t", "-S", "-c", "-X", "-n", "5", "-u", &server.username, "-w", &server.password]);
    command.args(["-e", &peer.ip().to_string(), "-r", &peer.port().to_string()]);
    command.args(["-p", &server.address.port().to_string(), &server.address.ip().to_string()]);
    if !server.uses_channels {
        command.arg("-s");
    }
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null()).kill_on_drop(true);
    command
}

/// Runs a client for each peer until a counter has all of their datagrams. They run concurrently, because each one waits
/// some seconds before it sends.
async fn until_counted(turn: &TurnCluster, series: &str, clients: &[(&TurnServer, SocketAddr)]) -> Result<()> {
    let running: Result<Vec<_>, _> = clients.iter().map(|(server, peer)| uclient(server, *peer).spawn()).collect();
    let _running = running.context("install the package coturn")?;
    until(series, async || Ok((turn.metric(1, series).await? == 5 * clients.len() as u64).then_some(()))).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stock_turn_client_is_refused_for_every_peer_but_a_media_worker() -> Result<()> {
    let turn = TurnCluster::start(1, 2).await?;
    let meeting = turn.cluster.live_meeting_on(1).await?;
    let (ports, on_channels) = (turn.cluster.node(1).ports(), turn.server(1, &meeting).await?);
    let in_indications = TurnServer { uses_channels: false, ..on_channels.clone() };
    let sockets = turn.spare_addresses().map(UdpSocket::bind).into_iter().collect::<Result<Vec<_>, _>>()?;

    let forbidden = [sockets[0].local_addr()?, ports.control, ports.media_link];
    until_counted(&turn, REFUSED_PEERS, &forbidden.map(|peer| (&in_indications, peer))).await?;
    for peer in [sockets[0].local_addr()?, ports.control] {
        let output = tokio::time::timeout(DEADLINE, uclient(&on_channels, peer).output()).await??;
        let printed = String::from_utf8_lossy(&output.stdout);
        assert!(!output.status.success() && printed.contains("channel bind: error 403"), "{peer}: {printed}");
    }
    assert_eq!(turn.metric(1, RELAYED).await?, 0);
    for socket in sockets {
        socket.set_nonblocking(true)?;
        assert_eq!(socket.recv(&mut [0]).map_err(|error| error.kind()), Err(ErrorKind::WouldBlock));
    }

    until_counted(&turn, RELAYED, &[(&on_channels, ports.media[0]), (&in_indications, ports.media[0])]).await
}
