//! A WebSocket that carries protobuf messages.

use std::time::Duration;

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

/// A peer that has been silent for this long gets a ping, and is lost if it stays silent for as long again.
const SILENCE: Duration = Duration::from_secs(15);

pub(super) struct Socket {
    socket: WebSocket,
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
            serve(Self { socket, pace: Pace::new(now), has_refused: false, silence: (now + SILENCE, false) })
        })
    }

    /// The next message. Anything but a valid one ends the connection. Cancel-safe.
    pub(super) async fn receive<M: Message + Default>(&mut self) -> Result<M, Closed> {
        loop {
            if let Some(at) = self.pace.resumes_at(Instant::now()) {
                sleep_until(at).await;
            }
            let frame = tokio::select! {
                biased;
                frame = self.socket.recv() => frame.and_then(Result::ok).ok_or(Closed)?,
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
                    return protobuf::decode(&bytes).inspect_err(|_| self.has_refused = true).map_err(|_| Closed);
                }
                Frame::Ping(_) | Frame::Pong(_) => self.pace.count(1, 0, now),
                Frame::Text(_) | Frame::Close(_) => return Err(Closed),
            }
        }
    }

    pub(super) async fn send(&mut self, message: &impl Message) -> Result<(), Closed> {
        self.send_frame(Frame::Binary(message.encode_to_vec().into())).await
    }

    /// Waits until the peer closes the connection, so that it reads the last message before it notices the end.
    pub(super) async fn close(mut self) {
        let _ = timeout(SEND_TIMEOUT, async { while let Some(Ok(_)) = self.socket.recv().await {} }).await;
    }

    async fn send_frame(&mut self, frame: Frame) -> Result<(), Closed> {
        timeout(SEND_TIMEOUT, self.socket.send(frame)).await.map_err(|_| Closed)?.map_err(|_| Closed)
    }
}

/// Refuses a handshake. The SDKs show the body to their users, so it is plain text.
pub(super) fn refuse(problem: Problem) -> Response {
    (problem.code.status(), problem.message).into_response()
}
