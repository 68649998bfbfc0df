//! A WebSocket that carries protobuf messages.

use std::time::Duration;

use axum::body::Bytes;
use axum::extract::ws::{Message as Frame, WebSocket, WebSocketUpgrade};
use axum::response::{IntoResponse, Response};
use prost::Message;
use tokio::time::{Instant, sleep_until, timeout};

use super::protobuf;
use crate::http::problem::Problem;
use crate::signalling::Pace;

/// The maximum size of a message. A browser's offer with 160 m-lines is about 700 KiB.
const MAX_MESSAGE_BYTES: usize = 1024 * 1024;

/// A peer that does not accept a frame within this time is too slow.
const SEND_TIMEOUT: Duration = Duration::from_secs(5);

/// How long a peer has to act on the last message before the connection ends.
const LINGER: Duration = Duration::from_millis(250);

/// A peer that has been silent for this long gets a ping, and is lost if it stays silent for as long again.
const SILENCE: Duration = Duration::from_secs(15);

pub(super) struct Socket {
    /// `None` once the connection has ended. The native SDKs wait for that before they resume.
    socket: Option<WebSocket>,
    pub(super) pace: Pace,
    /// Whether a message was invalid or too large.
    pub(super) has_refused: bool,
    /// When the silence is over, and whether the peer has been pinged.
    silence: (Instant, bool),
}

/// The connection has ended.
#[derive(Debug)]
pub(super) struct Closed;

impl Socket {
    /// Completes the handshake, and then runs `serve`.
    pub(super) fn accept<F>(upgrade: WebSocketUpgrade, serve: impl FnOnce(Self) -> F + Send + 'static) -> Response
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let upgrade = upgrade.max_message_size(MAX_MESSAGE_BYTES).read_buffer_size(4 * 1024).write_buffer_size(0);
        upgrade.on_upgrade(|socket| {
            let now = Instant::now();
            serve(Self {
                socket: Some(socket),
                pace: Pace::new(now),
                has_refused: false,
                silence: (now + SILENCE, false),
            })
        })
    }

    /// The next message. Anything but a valid one ends the connection. Cancel-safe.
    pub(super) async fn receive<M: Message + Default>(&mut self) -> Result<M, Closed> {
        let bytes = self.receive_bytes().await.inspect_err(|_| self.socket = None)?;
        protobuf::decode(&bytes).inspect_err(|_| self.has_refused = true).map_err(|_| Closed)
    }

    async fn receive_bytes(&mut self) -> Result<Bytes, Closed> {
        loop {
            let socket = self.socket.as_mut().ok_or(Closed)?;
            if let Some(at) = self.pace.resumes_at(Instant::now()) {
                sleep_until(at).await;
            }
            let frame = tokio::select! {
                biased;
                frame = socket.recv() => frame.and_then(Result::ok).ok_or(Closed)?,
                () = sleep_until(self.silence.0) => {
                    if self.silence.1 {
                        return Err(Closed);
                    }
                    self.silence = (Instant::now() + SILENCE, true);
                    self.send_frame(Frame::Ping(Default::default())).await?;
                    continue;
                }
            };
            let now = Instant::now();
            self.silence = (now + SILENCE, false);
            match frame {
                Frame::Binary(bytes) => {
                    self.pace.count(1, bytes.len(), now);
                    return Ok(bytes);
                }
                Frame::Ping(_) | Frame::Pong(_) => self.pace.count(1, 0, now),
                // The next read sends the reply, and reports the end.
                Frame::Close(_) => {}
                Frame::Text(_) => return Err(Closed),
            }
        }
    }

    pub(super) async fn send(&mut self, message: &impl Message) -> Result<(), Closed> {
        self.send_frame(Frame::Binary(message.encode_to_vec().into())).await
    }

    /// Ends the connection without a Close frame. Android's SDK reconnects only once the connection has ended, and after
    /// that frame it stops reading, so it would not notice.
    pub(super) async fn close(self) {
        let Some(mut socket) = self.socket else { return };
        let _ = timeout(LINGER, async { while let Some(Ok(_)) = socket.recv().await {} }).await;
    }

    async fn send_frame(&mut self, frame: Frame) -> Result<(), Closed> {
        let sent = timeout(SEND_TIMEOUT, self.socket.as_mut().ok_or(Closed)?.send(frame)).await;
        sent.ok().and_then(Result::ok).ok_or(Closed).inspect_err(|_| self.socket = None)
    }
}

/// Refuses a handshake. The SDKs show the body to their users, so it is plain text.
pub(super) fn refuse(problem: Problem) -> Response {
    (problem.code.status(), problem.message).into_response()
}
