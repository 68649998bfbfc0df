//! Lenient readers for text that people and programs send: character encodings, JSON, Unicode forms and misspelt names.
//! The API, the configuration loader and the command line share them. This crate has no I/O.

pub mod code_page;
pub mod encoding;
pub mod file;
pub mod json;
pub mod spelling;
pub mod text;

use serde_json::Value;

/// Reads JSON in any encoding that editors use. Also returns the decoded text, which has the original notation of
/// numbers.
///
/// # Errors
/// A message to append to the name of the input, such as "is not valid UTF-8".
pub fn read_json(bytes: &[u8]) -> Result<(Value, String), String> {
    let text = encoding::decode(bytes, None)?;
    Ok((json::parse(&text)?.value, text.into_owned()))
}
