//! Serves HTTP/2 on one connection (RFC 9113).
//!
//! WebSockets over HTTP/2 (RFC 8441) are not offered, so browsers open an HTTP/1.1 connection for each one. A download
//! can then never delay signalling.

use std::convert::Infallible;
use std::pin::pin;
use std::time::Duration;

use axum::extract::Request;
use axum::response::Response;
use hyper::body::Incoming;
use hyper::rt::Executor;
use hyper::server::conn::http2::Builder;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tokio::sync::watch;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;
use tower::Service;

use super::client_stream::ClientStream;
use super::flow;

/// The concurrent requests of a connection. RFC 9113 §6.5.2 recommends at least 100.
const MAX_STREAMS: u32 = 100;

/// The bytes of a response that are buffered for a client that reads slowly.
const MAX_SEND_BYTES: usize = 64 * 1024;

/// The size of a request's headers in bytes. Tokens that list many groups exceed the library's default of 16 KiB.
const MAX_HEADER_BYTES: u32 = 64 * 1024;

/// A silent client is pinged after this time, and must respond within the same time. Otherwise a response that waits
/// for the flow control of a vanished client would stay open forever.
const PING_INTERVAL: Duration = Duration::from_mins(1);

/// How long a client that has never sent a request has to acknowledge the end of its connection. It may not even have
/// sent its preface, and pings begin only after that.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

/// Serves requests until the connection has had none for `idle_timeout`, or until `stop` is cancelled. Open requests
/// still get their responses.
pub(super) async fn serve<S>(mut stream: ClientStream, service: S, idle_timeout: Duration, stop: CancellationToken)
where
    S: Service<Request<Incoming>, Response = Response, Error = Infallible, Future: Send> + Clone + Send + 'static,
{
    stream.limit_unsent(flow::QUEUE_BYTES);
    let streams = Streams::default();
    let changes = streams.0.subscribe();
    let mut builder = Builder::new(streams.clone());
    builder
        .timer(TokioTimer::new())
        .max_concurrent_streams(MAX_STREAMS)
        .max_send_buf_size(MAX_SEND_BYTES)
        .max_header_list_size(MAX_HEADER_BYTES)
        .keep_alive_interval(PING_INTERVAL)
        .keep_alive_timeout(PING_INTERVAL);
    let mut connection = pin!(builder.serve_connection(TokioIo::new(stream), TowerToHyperService::new(service)));
    let served = tokio::select! {
        served = connection.as_mut() => served,
        _ = stop.run_until_cancelled(streams.until_idle_for(idle_timeout)) => {
            connection.as_mut().graceful_shutdown();
            let was_used = changes.has_changed().unwrap_or(true);
            if was_used { connection.await } else { timeout(CLOSE_TIMEOUT, connection).await.unwrap_or(Ok(())) }
        }
    };
    if let Err(error) = served {
        tracing::debug!(%error, "connection ended early");
    }
}

/// Runs and counts the streams of a connection. A stream's task ends with the connection, when the last part of its
/// response is queued, or when its client stalls.
#[derive(Clone, Default)]
struct Streams(watch::Sender<u32>);

impl Streams {
    async fn until_idle_for(&self, time: Duration) {
        let mut open = self.0.subscribe();
        // The sender is in `self`, so waiting can't fail.
        while open.wait_for(|open| *open == 0).await.is_ok() {
            if timeout(time, open.changed()).await.is_err() {
                return;
            }
        }
    }
}

impl<F: Future<Output = ()> + Send + 'static> Executor<F> for Streams {
    fn execute(&self, stream: F) {
        self.0.send_modify(|open| *open += 1);
        let counted = OpenStream(self.clone());
        TokioExecutor::new().execute(async move {
            flow::unless_stalled(stream).await;
            drop(counted);
        });
    }
}

/// Ends the count of a stream when it is dropped, also if the handler panics.
struct OpenStream(Streams);

impl Drop for OpenStream {
    fn drop(&mut self) {
        self.0.0.send_modify(|open| *open -= 1);
    }
}
