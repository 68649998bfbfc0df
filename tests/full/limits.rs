//! One address that exhausts all its limits does not affect other addresses.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use futures_util::{SinkExt, StreamExt};
use plenary_participant::{Options, Participant, Report, SlotKind};
use plenary_protocol::SourceName;
use plenary_tests::{Cluster, DEADLINE, Meeting, say};
use reqwest::{Client, StatusCode};
use serde_json::{Value, json};
use tokio::net::{TcpSocket, TcpStream};
use tokio::task::JoinSet;
use tokio_tungstenite::tungstenite::{Error, Message};
use tokio_tungstenite::{WebSocketStream, client_async};

/// Low limits, so that the test reaches them quickly.
const LIMITS: &str = "[limits]\nrequests = 0\nanonymous_requests = 0\njoins = 40\npasswords = 10\nconnections = 40\nunjoined = 20\n\
                      viewers = 5\nhttp_connections = 100\nwaiting_hashes = 30\n";

/// The address that exhausts its limits. All other clients use 127.0.0.1.
const GREEDY: IpAddr = IpAddr::V4(Ipv4Addr::new(127, 0, 0, 9));

const OTHERS: usize = 20;

const PASSWORD: &str = "correct horse";

type Socket = WebSocketStream<TcpStream>;

async fn connect(node: SocketAddr) -> Result<TcpStream> {
    let socket = TcpSocket::new_v4()?;
    socket.bind(SocketAddr::new(GREEDY, 0))?;
    Ok(socket.connect(node).await?)
}

/// Opens a signalling connection, or returns the status of the refusal.
async fn open(node: SocketAddr) -> Result<Result<Socket, StatusCode>> {
    match client_async(format!("ws://{node}/ws"), connect(node).await?).await {
        Ok((socket, _)) => Ok(Ok(socket)),
        Err(Error::Http(response)) => Ok(Err(response.status())),
        Err(error) => Err(error.into()),
    }
}

/// The resources that the greedy address holds.
struct Greedy {
    _sockets: Vec<Socket>,
    _streams: Vec<TcpStream>,
    _guesses: JoinSet<()>,
}

/// Requests each limited resource until it is refused.
async fn take_everything(node: SocketAddr, meeting: &Meeting) -> Result<Greedy> {
    let rest = Client::builder().no_proxy().local_address(GREEDY).build()?;
    let join = async |audience: bool| {
        let body = json!({"participant_name": "Greedy", "audience": audience});
        let url = format!("http://{node}/api/meeting/{}/join", meeting.id);
        anyhow::Ok(rest.post(url).json(&body).send().await?)
    };
    let mut sockets = Vec::new();
    let refused = loop {
        let response = join(true).await?;
        if !response.status().is_success() {
            break response.status();
        }
        let token = response.json::<Value>().await?["data"]["access_token"].clone();
        let mut socket = open(node).await?.map_err(|status| anyhow::anyhow!("{status}"))?;
        let request = json!({"v": 1, "id": 1, "type": "join", "meeting": meeting.id, "token": token});
        socket.send(Message::text(request.to_string())).await?;
        let reply = loop {
            let message = socket.next().await.context("no reply")??;
            if message.is_text() {
                break message;
            }
        };
        ensure!(reply.to_text()?.contains("\"joined\""), "{reply}");
        sockets.push(socket);
    };
    ensure!((refused, sockets.len()) == (StatusCode::TOO_MANY_REQUESTS, 5), "{refused}: {} viewers", sockets.len());
    let refused = loop {
        let response = join(false).await?;
        if !response.status().is_success() {
            break response.status();
        }
    };
    ensure!(refused == StatusCode::TOO_MANY_REQUESTS, "{refused}");
    let refused = loop {
        match open(node).await? {
            Ok(socket) => sockets.push(socket),
            Err(status) => break status,
        }
    };
    ensure!((refused, sockets.len()) == (StatusCode::TOO_MANY_REQUESTS, 25), "{refused}: {}", sockets.len());
    let mut guesses = JoinSet::new();
    for number in 0..3 {
        let rest = rest.clone();
        guesses.spawn(async move {
            let body = json!({"email": format!("{number}@example.org"), "password": "a guess"});
            // Keep guessing passwords until the test ends.
            while rest.post(format!("http://{node}/api/auth/login")).json(&body).send().await.is_ok() {
                tokio::task::yield_now().await;
            }
        });
    }
    let mut streams = Vec::new();
    for _ in 0..120 {
        streams.push(connect(node).await?);
    }
    Ok(Greedy { _sockets: sockets, _streams: streams, _guesses: guesses })
}

#[tokio::test(flavor = "multi_thread")]
async fn others_join_talk_and_sign_in_while_one_address_is_at_all_its_limits() -> Result<()> {
    let cluster = Cluster::start_with(1, 1, LIMITS).await?;
    let meeting = cluster.create_live_meeting().await?;
    let node = cluster.node(1);
    let invited: Value = serde_json::from_str(&node.command(&["init", "--json"]).await?)?;
    let secret = invited["link"].as_str().and_then(|link| link.rsplit('/').next()).context("a link")?;
    let account = json!({"invitation": secret, "name": "Ada", "email": "ada@example.org", "password": PASSWORD});
    node.rest()?.post("/api/auth/accept", account).await?.success()?;

    let _greedy = take_everything(node.ports().http, &meeting).await?;
    say("one address is at all its limits");

    let rest = node.rest()?;
    try_join_all((0..OTHERS).map(async |_| {
        let credentials = json!({"email": "ada@example.org", "password": PASSWORD});
        rest.post("/api/auth/login", credentials).await?.success()
    }))
    .await
    .context("sign in")?;
    let talking = |number: usize| Options {
        sources: vec![SourceName::Microphone],
        publish: vec![SourceName::Microphone],
        ..cluster.participant_options(1, &meeting, &format!("Person {number}"))
    };
    let people = try_join_all((0..OTHERS).map(|number| Participant::join(talking(number)))).await?;
    let hears = |report: &Report| report.slots_of(SlotKind::Audio).map(|slot| slot.stats.packets).sum::<u64>() > 50;
    try_join_all(people.iter().map(|person| person.wait_for(hears, DEADLINE))).await.context("nothing is heard")?;
    Ok(())
}
