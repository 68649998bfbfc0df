//! The receivers of webhooks, of a platform's callbacks and of email. They know what the cluster still owes them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::Result;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, Uri};
use bytes::Bytes;
use serde_json::Value;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Mutex;
use tokio::task::JoinSet;

#[derive(Default)]
pub(super) struct Receiver {
    is_down: AtomicBool,
    /// For each subject, the deliveries that are expected minus those that have arrived.
    owed: Mutex<BTreeMap<String, i32>>,
    /// The ids of the deliveries that have arrived, since one can arrive twice.
    seen: Mutex<BTreeSet<String>>,
}

impl Receiver {
    /// While it is down, it refuses every delivery as a temporary failure.
    pub(super) fn set_down(&self, is_down: bool) {
        self.is_down.store(is_down, Ordering::Relaxed);
    }

    /// Expects one more delivery about `subject`, which may have arrived already.
    pub(super) async fn expect(&self, subject: String) {
        *self.owed.lock().await.entry(subject).or_default() += 1;
    }

    /// The subjects of the deliveries that have not arrived.
    pub(super) async fn owed(&self) -> Vec<String> {
        self.owed.lock().await.iter().filter(|(_, count)| **count > 0).map(|(subject, _)| subject.clone()).collect()
    }

    /// Stops expecting those, and returns their subjects.
    pub(super) async fn give_up(&self) -> Vec<String> {
        let owed = self.owed().await;
        self.owed.lock().await.clear();
        owed
    }

    async fn receive(&self, id: &str, subject: String) -> StatusCode {
        if self.is_down.load(Ordering::Relaxed) {
            return StatusCode::SERVICE_UNAVAILABLE;
        }
        if self.seen.lock().await.insert(id.to_owned()) {
            *self.owed.lock().await.entry(subject).or_default() -= 1;
        }
        StatusCode::OK
    }
}

/// The subject of a webhook event is its type and its meeting.
pub(super) async fn webhook(State(receiver): State<Arc<Receiver>>, headers: HeaderMap, body: Bytes) -> StatusCode {
    let event: Value = serde_json::from_slice(&body).unwrap_or_default();
    let [kind, meeting] = [&event["type"], &event["data"]["meeting_id"]].map(|text| text.as_str().unwrap_or_default());
    let id = headers.get("webhook-id").and_then(|id| id.to_str().ok()).unwrap_or_default();
    receiver.receive(id, format!("{kind} {meeting}")).await
}

/// The subject of a callback is its path.
pub(super) async fn callback(State(receiver): State<Arc<Receiver>>, uri: Uri, _body: Bytes) -> StatusCode {
    receiver.receive(uri.path(), uri.path().to_owned()).await
}

/// Serves SMTP. The subject of an email is its recipient's address.
pub(super) async fn mail(listener: TcpListener, receiver: Arc<Receiver>) {
    let mut sessions = JoinSet::new();
    while let Ok((stream, _)) = listener.accept().await {
        // The sender retries after a broken session.
        while sessions.try_join_next().is_some() {}
        sessions.spawn(mail_session(stream, Arc::clone(&receiver)));
    }
}

async fn mail_session(mut stream: TcpStream, receiver: Arc<Receiver>) -> Result<()> {
    let (reader, mut writer) = stream.split();
    let (mut lines, mut recipient, mut reply) = (BufReader::new(reader).lines(), String::new(), "220 ready");
    while !receiver.is_down.load(Ordering::Relaxed) {
        writer.write_all(format!("{reply}\r\n").as_bytes()).await?;
        let Some(line) = lines.next_line().await? else { return Ok(()) };
        reply = if line == "QUIT" { "221 bye" } else { "250 ok" };
        if let Some(address) = line.strip_prefix("RCPT TO:<").and_then(|rest| rest.split('>').next()) {
            recipient = address.to_owned();
        } else if line == "DATA" {
            writer.write_all(b"354 go on\r\n").await?;
            while lines.next_line().await?.is_some_and(|line| line != ".") {}
            if receiver.receive(&recipient, recipient.clone()).await != StatusCode::OK {
                break;
            }
        }
    }
    Ok(writer.write_all(b"421 try again later\r\n").await?)
}
