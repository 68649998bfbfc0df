//! HTTP requests to other servers, such as identity providers.

use std::io;
use std::time::Duration;

use axum::http::{Request, Response};
use futures_util::future::BoxFuture;

/// An extension of a request to a learning platform, which replaces the client's default limits.
#[derive(Debug, Clone, Copy)]
pub struct ResponseLimits {
    pub bytes: usize,
    pub time: Duration,
}

/// An HTTP client that limits the duration of requests and the size of responses, and follows no redirects.
pub trait WebClient: Send + Sync + 'static {
    /// Sends a request and reads the whole response.
    ///
    /// The result is an error if there is no complete response. An error status is a response like any other.
    fn send(&self, request: Request<Vec<u8>>) -> BoxFuture<'static, io::Result<Response<Vec<u8>>>>;
}
