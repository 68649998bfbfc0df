//! A minimal client of the signalling WebSocket.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures_util::{SinkExt, StreamExt};
use serde_json::{Value, json};
use tokio::net::{TcpSocket, TcpStream};
use tokio::time::{Instant, sleep};
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::protocol::WebSocketConfig;
use tokio_tungstenite::{MaybeTlsStream, WebSocketStream, client_async_with_config, connect_async_with_config};

use crate::wait::{DEADLINE, RETRY_AFTER};

/// The timeout. A healthy node responds much faster.
const TIMEOUT: Duration = Duration::from_secs(30);

/// One connection. It can also send invalid messages.
pub struct Signalling {
    socket: WebSocketStream<MaybeTlsStream<TcpStream>>,
    last: u64,
}

impl std::fmt::Debug for Signalling {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Signalling").field("last", &self.last).finish_non_exhaustive()
    }
}

impl Signalling {
    /// Connects to a node's HTTP server.
    ///
    /// # Errors
    /// When the node does not accept the connection.
    pub async fn open(node: SocketAddr) -> Result<Self> {
        // Disable Nagle's algorithm, as browsers do, since it would hold back small messages.
        let connecting = connect_async_with_config(format!("ws://{node}/ws"), None, true);
        let (socket, _) = connecting.await.context("WebSocket")?;
        Ok(Self { socket, last: 0 })
    }

    /// Connects from a local address, with buffers that are small enough for thousands of connections.
    pub async fn open_from(local: IpAddr, node: SocketAddr) -> Result<Self> {
        let socket = TcpSocket::new_v4()?;
        socket.bind((local, 0).into())?;
        socket.set_nodelay(true)?;
        let (stream, config) =
            (MaybeTlsStream::Plain(socket.connect(node).await?), WebSocketConfig::default().read_buffer_size(8192));
        Ok(Self { socket: client_async_with_config(format!("ws://{node}/ws"), stream, Some(config)).await?.0, last: 0 })
    }

    /// Connects and joins.
    ///
    /// # Errors
    /// When the node rejects it, with its response.
    pub async fn join(node: SocketAddr, meeting: &str, token: &str) -> Result<Self> {
        let (signalling, reply) = Self::request_join(node, meeting, token).await?;
        ensure!(reply["type"] == "joined", "join: {reply}");
        Ok(signalling)
    }

    /// Connects, asks to join, and returns the response. Waits out any loss of quorum, as happens on a busy machine.
    ///
    /// # Errors
    /// When the connection fails, or nothing arrives in time.
    pub async fn request_join(node: SocketAddr, meeting: &str, token: &str) -> Result<(Self, Value)> {
        let deadline = Instant::now() + DEADLINE;
        loop {
            let mut signalling = Self::open(node).await?;
            let reply = signalling.request(json!({ "type": "join", "meeting": meeting, "token": token })).await?;
            if reply["code"] != "NO_QUORUM" || Instant::now() > deadline {
                return Ok((signalling, reply));
            }
            sleep(RETRY_AFTER).await;
        }
    }

    /// Sends a request with the next id and waits for the response.
    ///
    /// # Errors
    /// When the connection closes, or nothing arrives in time.
    pub async fn request(&mut self, mut request: Value) -> Result<Value> {
        self.last += 1;
        request["v"] = json!(1);
        request["id"] = json!(self.last);
        self.send(&request.to_string()).await?;
        let number = self.last;
        self.until(|frame| frame["re"] == number).await
    }

    /// Sends a text unchanged.
    ///
    /// # Errors
    /// When the connection is closed.
    pub async fn send(&mut self, text: &str) -> Result<()> {
        Ok(self.socket.send(Message::text(text)).await?)
    }

    /// Skips messages until one matches.
    ///
    /// # Errors
    /// When the connection closes, or nothing arrives in time.
    pub async fn until(&mut self, mut matches: impl FnMut(&Value) -> bool) -> Result<Value> {
        loop {
            let frame = self.next().await?.context("the node closed the connection")?;
            if matches(&frame) {
                return Ok(frame);
            }
        }
    }

    /// The next message; `None` when the node has closed the connection.
    ///
    /// # Errors
    /// When nothing arrives in time, or the message is not JSON.
    pub async fn next(&mut self) -> Result<Option<Value>> {
        let text = tokio::time::timeout(TIMEOUT, self.receive()).await.context("nothing arrived in time")?;
        text.map(|text| serde_json::from_str(&text).context("not JSON")).transpose()
    }

    /// The text of the next message, whenever it comes; `None` when the node has closed the connection. The future may be
    /// dropped at any time.
    pub async fn receive(&mut self) -> Option<String> {
        loop {
            match self.socket.next().await {
                Some(Ok(Message::Text(text))) => return Some(text.as_str().to_owned()),
                // A reset after the last message counts as a close.
                None | Some(Ok(Message::Close(_)) | Err(_)) => return None,
                Some(Ok(Message::Ping(_) | Message::Pong(_) | Message::Binary(_) | Message::Frame(_))) => {}
            }
        }
    }

    /// All messages until the node closes the connection.
    ///
    /// # Errors
    /// When it does not close it.
    pub async fn remainder(&mut self) -> Result<Vec<Value>> {
        let mut frames = Vec::new();
        while let Some(frame) = self.next().await? {
            frames.push(frame);
        }
        Ok(frames)
    }
}
