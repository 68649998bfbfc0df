//! Applies the signalling rate limit (`websocket/pace.rs`) and the maximum event size to the engine's input. Without
//! this, the engine reads without limit, and closes the connection after an oversized event without giving a reason.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use plenary_protocol::MAX_FRAME_BYTES;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Instant, Sleep, sleep_until};

use super::engine::Transport;
use crate::signalling::Pace;

/// A client that stays above its rate limit for this long is disconnected and told why. Otherwise its pongs would queue
/// up behind its other data, and the engine would soon disconnect it without an explanation.
pub(super) const OVER_LIMIT_TIMEOUT: Duration = Duration::from_secs(15);

/// Why the engine has stopped reading from a client.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Excess {
    TooLong,
    TooMuch,
}

/// The stream of a WebSocket, as the engine reads it.
pub(super) struct Intake<S> {
    stream: S,
    transport: Arc<Transport>,
    frames: Frames,
    pace: Pace,
    /// Set while reading is paused because the client has exceeded its rate limit.
    pause: Option<Pin<Box<Sleep>>>,
    /// When the client's current period above its rate limit began.
    behind_since: Option<Instant>,
    /// The session is about to end, so nothing more is read.
    is_over: bool,
}

impl<S> Intake<S> {
    pub(super) fn new(stream: S, transport: Arc<Transport>) -> Self {
        let (frames, pace) = (Frames::default(), Pace::new(now()));
        Self { stream, transport, frames, pace, pause: None, behind_since: None, is_over: false }
    }

    /// Accounts for received bytes. Returns how many of them the engine may read.
    fn count(&mut self, bytes: &[u8]) -> usize {
        let now = now();
        let Arrived { frames, too_long_at } = self.frames.read(bytes);
        self.pace.count(frames, bytes.len(), now);
        if let Some(at) = self.pace.resumes_at(now) {
            self.pause = Some(Box::pin(sleep_until(at)));
            if now - *self.behind_since.get_or_insert(now) > OVER_LIMIT_TIMEOUT {
                self.refuse(Excess::TooMuch);
            }
        }
        if too_long_at.is_some() {
            self.refuse(Excess::TooLong);
        }
        too_long_at.unwrap_or(bytes.len())
    }

    fn refuse(&mut self, excess: Excess) {
        self.is_over = true;
        self.transport.refuse(excess);
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for Intake<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if let Some(pause) = &mut self.pause {
            ready!(pause.as_mut().poll(context));
            self.pause = None;
        }
        if self.is_over {
            // No wake-up is needed: the enclosing stream ends with the session.
            return Poll::Pending;
        }
        let before = buffer.filled().len();
        let read = Pin::new(&mut self.stream).poll_read(context, buffer);
        if read.is_pending() {
            self.behind_since = None;
            return Poll::Pending;
        }
        let arrived = buffer.filled().len() - before;
        let readable = self.count(&buffer.filled()[before..]);
        if arrived > 0 && readable == 0 {
            buffer.set_filled(before);
            return Poll::Pending;
        }
        buffer.set_filled(before + readable);
        read
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Intake<S> {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

/// Tracks the frame boundaries in a WebSocket stream (RFC 6455 §5.2).
#[derive(Debug, Default)]
struct Frames {
    /// The bytes of the next frame's header that have arrived so far.
    header: Vec<u8>,
    /// The remaining payload bytes of the current frame.
    payload_left: usize,
    /// The length of the current message, which can span several frames.
    message: usize,
}

#[derive(Debug, PartialEq, Eq)]
struct Arrived {
    frames: usize,
    /// The offset of the frame that makes a message too long.
    too_long_at: Option<usize>,
}

impl Frames {
    fn read(&mut self, bytes: &[u8]) -> Arrived {
        let (mut frames, mut at) = (0, 0);
        while at < bytes.len() {
            if self.payload_left > 0 {
                let passed = self.payload_left.min(bytes.len() - at);
                (self.payload_left, at) = (self.payload_left - passed, at + passed);
                continue;
            }
            self.header.push(bytes[at]);
            at += 1;
            let Some(length) = payload_length(&self.header) else { continue };
            frames += 1;
            self.payload_left = length;
            self.message = match self.header[0] & 0x0f {
                0 => self.message.saturating_add(length),
                1..8 => length,
                // A control frame between the fragments of a message.
                _ => self.message,
            };
            if self.message > MAX_FRAME_BYTES {
                return Arrived { frames, too_long_at: Some(at.saturating_sub(self.header.len())) };
            }
            self.header.clear();
        }
        Arrived { frames, too_long_at: None }
    }
}

/// The length of the payload that follows a header; `None` if the header is not complete.
fn payload_length(header: &[u8]) -> Option<usize> {
    let [_, second, rest @ ..] = header else { return None };
    let (short, mask) = (second & 0x7f, if second & 0x80 == 0 { 0 } else { 4 });
    let extended = match short {
        126 => 2,
        127 => 8,
        _ => 0,
    };
    let length = match rest.get(..extended)? {
        [] => u64::from(short),
        bytes => bytes.iter().fold(0, |length, byte| length << 8 | u64::from(*byte)),
    };
    (rest.len() >= extended + mask).then(|| usize::try_from(length).unwrap_or(usize::MAX))
}

/// The only place where Socket.IO reads the clock.
pub(super) fn now() -> Instant {
    Instant::now()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A frame as a client sends it.
    fn frame(first: u8, length: usize) -> Vec<u8> {
        let header = match u16::try_from(length) {
            Ok(short @ 0..126) => vec![first, 0x80 | short.to_be_bytes()[1]],
            Ok(long) => [&[first, 0xfe][..], &long.to_be_bytes()].concat(),
            Err(_) => [&[first, 0xff][..], &(length as u64).to_be_bytes()].concat(),
        };
        [header, vec![0; 4 + length]].concat()
    }

    #[test]
    fn frames_are_counted_however_they_arrive() {
        let all = [frame(0x81, 0), frame(0x81, 125), frame(0x81, 70_000), frame(0x8a, 3), frame(0x82, 300)].concat();
        for size in [1, 7, 4096, all.len()] {
            let mut frames = Frames::default();
            let arrived: Vec<Arrived> = all.chunks(size).map(|chunk| frames.read(chunk)).collect();
            assert_eq!(arrived.iter().map(|arrived| arrived.frames).sum::<usize>(), 5, "in parts of {size}");
            assert!(arrived.iter().all(|arrived| arrived.too_long_at.is_none()));
        }
    }

    #[test]
    fn a_message_that_is_too_long_is_found_at_its_beginning_or_where_it_grows_too_long() {
        let before = frame(0x81, 10);
        let long = [before.clone(), frame(0x81, MAX_FRAME_BYTES + 1)].concat();
        assert_eq!(Frames::default().read(&long), Arrived { frames: 2, too_long_at: Some(before.len()) });
        // Two frames of one message, and a ping between them.
        let half = [frame(0x01, MAX_FRAME_BYTES), frame(0x89, 0)].concat();
        let parts = [half.clone(), frame(0x80, 1)].concat();
        assert_eq!(Frames::default().read(&parts), Arrived { frames: 3, too_long_at: Some(half.len()) });
        assert_eq!(Frames::default().read(&frame(0x81, MAX_FRAME_BYTES)), Arrived { frames: 1, too_long_at: None });
    }
}
