//! Flow control for long responses: a connection gets the next piece when it has written the last, and a response whose
//! client takes no piece in time is ended.
//!
//! hyper does not poll a body while it can't write, so the body can't time out itself. Its task is dropped instead, which
//! closes an HTTP/1 connection, and resets one stream of an HTTP/2 connection.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker, ready};
use std::time::Duration;

use axum::body::{Body, Bytes, HttpBody};
use axum::response::Response;
use hyper::body::{Frame, SizeHint};
use parking_lot::Mutex;
use tokio::time::{Instant, sleep_until};

use crate::transfers::{LARGE_AFTER_BYTES, LARGE_PIECE_BYTES, LARGE_QUEUE_BYTES, PIECE_BYTES};

/// Small pieces need not wait for each other, up to this many bytes.
const MAX_UNWRITTEN: usize = PIECE_BYTES / 4;

/// The bytes that may wait in a socket before they are sent. Linux would otherwise buffer up to 4 MiB for a slow client.
/// Bytes in flight don't count, so this does not limit the speed of a distant client.
pub(super) const QUEUE_BYTES: u32 = 32 << 10;

/// Only the storage makes frames between this size and [`LARGE_PIECE_BYTES`] late in a response, and it has a lease for them.
const MIN_LARGE_BYTES: usize = 2 * PIECE_BYTES;

tokio::task_local! {
    static FLOW: Arc<Mutex<Flow>>;
}

/// The pieces that a task has given to its connection.
#[derive(Default)]
struct Flow {
    unwritten: usize,
    /// When the next piece must have been written; `None` if there is none.
    deadline: Option<Instant>,
    waker: Option<Waker>,
}

/// Runs a task that sends responses. Returns `None` if its client has stalled.
pub(super) async fn unless_stalled<F: Future>(task: F) -> Option<F::Output> {
    let flow = Arc::<Mutex<Flow>>::default();
    let stalled = async {
        loop {
            // This needs no waker: only `task` sets the first deadline, and it is polled just before.
            let deadline = poll_fn(|_| flow.lock().deadline.map_or(Poll::Pending, Poll::Ready)).await;
            if deadline <= Instant::now() {
                return metrics::counter!("plenary_transfers_stalled_total").increment(1);
            }
            sleep_until(deadline).await;
        }
    };
    tokio::select! {
        biased;
        output = FLOW.scope(Arc::clone(&flow), task) => Some(output),
        () = stalled => None,
    }
}

/// How many unsent bytes the socket should take; `None` unless this task is sending a long response.
pub(super) fn queue_bytes() -> Option<u32> {
    match FLOW.try_with(|flow| flow.lock().unwritten).ok()? {
        0 => None,
        1..MIN_LARGE_BYTES => Some(QUEUE_BYTES),
        MIN_LARGE_BYTES.. => Some(LARGE_QUEUE_BYTES),
    }
}

/// Sends a long response in pieces, each of which may take `timeout`. Call this within [`unless_stalled`].
pub(super) fn in_pieces(response: Response, timeout: Duration) -> Response {
    if response.body().size_hint().upper().is_some_and(|bytes| bytes <= PIECE_BYTES as u64) {
        return response;
    }
    response.map(|body| Body::new(Pieces { body, rest: Bytes::new(), sent: 0, flow: FLOW.with(Arc::clone), timeout }))
}

struct Pieces {
    body: Body,
    /// What is left of the body's last frame.
    rest: Bytes,
    sent: u64,
    flow: Arc<Mutex<Flow>>,
    timeout: Duration,
}

impl HttpBody for Pieces {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        let Self { body, rest, sent, flow, timeout } = self.get_mut();
        {
            let mut flow = flow.lock();
            if flow.unwritten >= MAX_UNWRITTEN {
                flow.waker = Some(cx.waker().clone());
                return Poll::Pending;
            }
        }
        let is_new_frame = rest.is_empty();
        while rest.is_empty() {
            match ready!(Pin::new(&mut *body).poll_frame(cx)) {
                Some(Ok(frame)) if frame.is_data() => *rest = frame.into_data().unwrap_or_default(),
                other => return Poll::Ready(other),
            }
        }
        let is_large =
            is_new_frame && *sent >= LARGE_AFTER_BYTES && (MIN_LARGE_BYTES..=LARGE_PIECE_BYTES).contains(&rest.len());
        let bytes = rest.split_to(if is_large { rest.len() } else { rest.len().min(PIECE_BYTES) });
        *sent += bytes.len() as u64;
        let mut state = flow.lock();
        state.unwritten += bytes.len();
        state.deadline.get_or_insert_with(|| Instant::now() + *timeout);
        drop(state);
        let piece = Piece { bytes, flow: Arc::clone(flow), timeout: *timeout };
        Poll::Ready(Some(Ok(Frame::data(Bytes::from_owner(piece)))))
    }

    fn size_hint(&self) -> SizeHint {
        let exact = self.body.size_hint().exact();
        exact.map_or_else(SizeHint::new, |bytes| SizeHint::with_exact(bytes + self.rest.len() as u64))
    }
}

/// The connection drops a piece when it has written it.
struct Piece {
    bytes: Bytes,
    flow: Arc<Mutex<Flow>>,
    timeout: Duration,
}

impl AsRef<[u8]> for Piece {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Drop for Piece {
    fn drop(&mut self) {
        let mut flow = self.flow.lock();
        flow.unwritten -= self.bytes.len();
        flow.deadline = (flow.unwritten > 0).then(|| Instant::now() + self.timeout);
        if let Some(waker) = flow.waker.take() {
            waker.wake();
        }
    }
}
