//! Reads values in the forms in which people and programs send them: text in several encodings, numbers as text, pasted
//! e-mail addresses, and times in many notations. What has more than one meaning is refused, never guessed.

pub(crate) mod address;
pub(crate) mod emoji;
pub(crate) mod encoding;
pub(crate) mod json;
pub(crate) mod misnamed;
pub(crate) mod path;
mod spelling;
pub(crate) mod text;
pub(crate) mod time;

use std::str::FromStr;

use axum::http::HeaderMap;
use serde_json::Value;
pub use spelling::nearest_name;
pub(crate) use spelling::snake_case;

/// Reads JSON in any encoding in which editors save it. Also returns its text, in which numbers are as they were written.
///
/// # Errors
/// What is wrong, as the end of a sentence that begins with the name of the text.
pub fn read_json(bytes: &[u8]) -> Result<(Value, String), String> {
    let text = encoding::decode(bytes, &HeaderMap::new())?;
    Ok((json::parse(&text)?.value, text.into_owned()))
}

/// Reads an id of this cluster, such as `meeting_0197…`, which may have been pasted or typed.
pub(crate) fn id<T: FromStr>(text: &str) -> Option<T> {
    text::symbol(text).to_lowercase().parse().ok()
}

#[cfg(test)]
mod tests;
