//! Content codings (RFC 9110 §8.4): finds those that a client accepts, and compresses large JSON responses.
//!
//! Only responses to GET are compressed. Tokens and keys are issued in response to other methods, so the length of a
//! compressed response can't reveal them (BREACH). A compressed response keeps its `ETag`, because the tag names the
//! revision of a record, and clients send it back in `If-Match`.

use axum::Router;
use axum::body::HttpBody;
use axum::extract::Request;
use axum::http::header::{ACCEPT_ENCODING, ACCEPT_RANGES, CONTENT_TYPE};
use axum::http::{HeaderMap, HeaderValue, Response};
use tower::util::MapRequestLayer;
use tower_http::CompressionLevel;
use tower_http::compression::{CompressionLayer, Predicate};

use super::weights::acceptable;

/// The codings that this server uses, best first, and the endings of precompressed files.
const CODINGS: [(&str, &str); 2] = [("br", "br"), ("gzip", "gz")];

/// The smallest response that is compressed, in bytes. A smaller one takes only a few packets.
const MIN_BYTES: u64 = 4 * 1024;

/// The codings that a request accepts, best first, and the endings of precompressed files.
pub(crate) fn accepted(headers: &HeaderMap) -> impl Iterator<Item = (&'static str, &'static str)> {
    CODINGS
        .into_iter()
        .filter(|(coding, _)| acceptable(headers, ACCEPT_ENCODING).any(|name| name.eq_ignore_ascii_case(coding)))
}

/// Compresses the large JSON responses of a router with gzip.
pub(crate) fn compress_json(router: Router) -> Router {
    // The threads that compress also serve signalling, so speed matters more than size.
    let layer = CompressionLayer::new().quality(CompressionLevel::Fastest).compress_when(LargeJson);
    router.layer((MapRequestLayer::new(keep_usable_codings), layer))
}

/// Reduces `Accept-Encoding` to the codings that the response may have. The compression layer would otherwise answer
/// some headers with 406, after the request has had its effect.
fn keep_usable_codings(mut request: Request) -> Request {
    let is_read = request.method().is_safe();
    let usable: Vec<&str> = accepted(request.headers()).filter(|_| is_read).map(|(coding, _)| coding).collect();
    request.headers_mut().remove(ACCEPT_ENCODING);
    for coding in usable {
        request.headers_mut().append(ACCEPT_ENCODING, HeaderValue::from_static(coding));
    }
    request
}

#[derive(Clone, Copy)]
struct LargeJson;

impl Predicate for LargeJson {
    fn should_compress<B: HttpBody>(&self, response: &Response<B>) -> bool {
        let headers = response.headers();
        headers.get(CONTENT_TYPE).is_some_and(|kind| kind == "application/json")
            // A stored file keeps its bytes, so that a client can resume the download.
            && !headers.contains_key(ACCEPT_RANGES)
            // A body has no known size if it is too long to be in memory.
            && response.body().size_hint().exact().is_none_or(|size| size >= MIN_BYTES)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_coding_is_accepted_if_it_is_named_with_a_weight_above_zero() {
        for (sent, expected) in [
            ("gzip, deflate, br, zstd", "br gzip"),
            ("GZIP;q=0.5", "gzip"),
            ("br;q=0, gzip ; q=1.0", "gzip"),
            ("br;q=0.000", ""),
            ("identity;q=0", ""),
            ("", ""),
        ] {
            let headers = HeaderMap::from_iter([(ACCEPT_ENCODING, HeaderValue::from_static(sent))]);
            let codings: Vec<&str> = accepted(&headers).map(|(coding, _)| coding).collect();
            assert_eq!(codings.join(" "), expected, "{sent}");
        }
    }
}
