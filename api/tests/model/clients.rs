//! Clients that keep everything that they receive, whatever their protocol.

use std::collections::BTreeSet;

use futures_util::{SinkExt as _, StreamExt as _};
use serde_json::{Value, json};
use tokio::net::TcpStream;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::timeout;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::{MaybeTlsStream, WebSocketStream};

use super::Outcome;
use super::facts::{Person, Via};
use super::rules::Entry;
use crate::support::socket::{DEADLINE, LiveServer};

/// A person's connection to a meeting.
pub(crate) struct Client {
    pub(crate) who: Person,
    pub(crate) via: Via,
    pub(crate) meeting: usize,
    pub(crate) socket: Socket,
    /// Whether the rules have let it in or wait ever since it connected.
    pub(crate) is_current: bool,
    /// The markers that it was ever allowed to receive. A frame can still be on its way when access ends.
    pub(crate) allowed: BTreeSet<String>,
    /// How many of its frames have been searched.
    pub(crate) searched: usize,
}

pub(crate) struct Socket {
    pub(crate) frames: watch::Receiver<Vec<String>>,
    outgoing: mpsc::Sender<Message>,
    _reader: JoinSet<()>,
}

impl Socket {
    pub(crate) fn new(mut socket: WebSocketStream<MaybeTlsStream<TcpStream>>) -> Self {
        let ((received, frames), (outgoing, mut queue)) = (watch::channel(Vec::new()), mpsc::channel::<Message>(4));
        let mut reader = JoinSet::new();
        reader.spawn(async move {
            loop {
                tokio::select! {
                    Some(message) = queue.recv() => drop(socket.send(message).await),
                    frame = socket.next() => match frame {
                        // Socket.IO's ping.
                        Some(Ok(Message::Text(text))) if text == "2" => drop(socket.send(Message::text("3")).await),
                        // Protobuf leaves strings as they are.
                        Some(Ok(frame)) => {
                            received.send_modify(|all| all.push(String::from_utf8_lossy(&frame.into_data()).into_owned()));
                        }
                        Some(Err(_)) | None => return,
                    },
                }
            }
        });
        Self { frames, outgoing, _reader: reader }
    }

    /// Connects to signalling, and sends a `join` with these fields.
    pub(crate) async fn join(server: &LiveServer, mut fields: Value) -> Outcome<(Entry, Self)> {
        let mut client = server.connect().await;
        fields["type"] = json!("join");
        client.send(fields).await;
        let socket = Self::new(client.into_socket());
        let reply = socket.find(&[r#""re":1"#, r#""type":"waiting""#]).await?.unwrap_or_default();
        let entry = match serde_json::from_str::<Value>(&reply).unwrap_or_default()["type"].as_str() {
            Some("joined") => Entry::Enters,
            Some("waiting") => Entry::Waits,
            _ => Entry::Refused,
        };
        Ok((entry, socket))
    }

    /// Does nothing if the connection has ended.
    pub(crate) async fn send(&self, message: Message) {
        drop(self.outgoing.send(message).await);
    }

    /// Waits for a frame with one of these texts. `None` if the connection ends first.
    pub(crate) async fn find(&self, texts: &[&str]) -> Outcome<Option<String>> {
        let find = |frames: &[String]| frames.iter().rfind(|one| texts.iter().any(|text| one.contains(text))).cloned();
        let mut frames = self.frames.clone();
        let waited = timeout(DEADLINE, frames.wait_for(|all| find(all).is_some())).await.map(drop);
        waited.map_err(|_| format!("a client gets none of {texts:?} after {:?}", self.frames.borrow().last()))?;
        Ok(find(&self.frames.borrow()))
    }

    pub(crate) async fn close(&self) -> Outcome {
        self.send(Message::Close(None)).await;
        self.find(&[]).await.map(drop)
    }
}
