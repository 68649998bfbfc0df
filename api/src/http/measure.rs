//! Counts and times HTTP requests. Every label comes from a fixed set, so clients can't create new time series.

use axum::extract::{MatchedPath, Request};
use axum::http::{Method, StatusCode};
use axum::response::Response;
use tokio::time::Instant;

/// The methods that some route accepts.
const METHODS: [&str; 7] = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"];

/// Records a request once the head of its response is ready. Sending the body depends on the client, and is not timed.
pub(crate) async fn measure<F: Future<Output = Response>>(
    request: Request,
    respond: impl FnOnce(Request) -> F,
) -> Response {
    let route = request.extensions().get::<MatchedPath>().map_or("unmatched", MatchedPath::as_str).to_owned();
    let (method, started) = (method_label(request.method()), Instant::now());
    let response = respond(request).await;
    let status = status_label(response.status());
    metrics::histogram!("plenary_http_request_duration_seconds", "route" => route.clone()).record(started.elapsed());
    metrics::counter!("plenary_http_requests_total", "route" => route, "method" => method, "status" => status)
        .increment(1);
    response
}

fn method_label(method: &Method) -> &'static str {
    METHODS.into_iter().find(|known| *known == method.as_str()).unwrap_or("other")
}

const fn status_label(status: StatusCode) -> &'static str {
    match status.as_u16() {
        ..200 => "1xx",
        200..300 => "2xx",
        300..400 => "3xx",
        400..500 => "4xx",
        500.. => "5xx",
    }
}
