//! Reads the lists of `Accept-Encoding` and `Accept-Language`, whose values can have weights (RFC 9110 §12.4.2).

use axum::http::{HeaderMap, HeaderName};

/// The values with a weight above 0, in the header's order.
pub(crate) fn acceptable(headers: &HeaderMap, name: HeaderName) -> impl Iterator<Item = &str> {
    let lines = headers.get_all(name).into_iter().filter_map(|line| line.to_str().ok());
    lines.flat_map(|line| line.split(',')).filter_map(|element| {
        let (value, weight) = element.split_once(';').unwrap_or((element, "q=1"));
        (weight.split_once('=')?.1.trim().parse::<f32>().ok()? > 0.0).then_some(value.trim())
    })
}
