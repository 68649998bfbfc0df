//! Decodes the bytes of a request body.

use std::borrow::Cow;

use axum::http::HeaderMap;
use axum::http::header::{CONTENT_ENCODING, CONTENT_TYPE};
use encoding_rs::{DecoderResult, Encoding, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};

/// The media type of a body in lower case, without parameters. `None` if there is no `Content-Type`, or an empty one.
pub(crate) fn media_type(headers: &HeaderMap) -> Option<String> {
    let value = String::from_utf8_lossy(headers.get(CONTENT_TYPE)?.as_bytes()).to_ascii_lowercase();
    let essence = value.split([';', ',']).next().unwrap_or_default().trim();
    (!essence.is_empty()).then(|| essence.to_owned())
}

/// A parameter of the `Content-Type`, without quotation marks. `None` if it is absent or empty.
pub(crate) fn parameter(headers: &HeaderMap, name: &str) -> Option<String> {
    let header = String::from_utf8_lossy(headers.get(CONTENT_TYPE)?.as_bytes());
    let mut parameters = header.split(';').skip(1).filter_map(|parameter| parameter.split_once('='));
    let (_, value) = parameters.find(|(written, _)| written.trim().eq_ignore_ascii_case(name))?;
    Some(value.trim().trim_matches('"').to_owned()).filter(|value| !value.is_empty())
}

fn charset(headers: &HeaderMap) -> Option<String> {
    let charset = parameter(headers, "charset")?.trim_matches('\'').trim().to_ascii_lowercase();
    Some(charset).filter(|charset| !charset.is_empty())
}

/// Decodes a body that begins with an ASCII character, as JSON and SDP do. A byte-order mark decides, then zero bytes
/// (UTF-16 and UTF-32 without a mark), then the declared `charset`; otherwise it is UTF-8.
///
/// # Errors
/// What is wrong, with the position of the first invalid byte, and how to fix it.
pub(crate) fn decode<'a>(bytes: &'a [u8], headers: &HeaderMap) -> Result<Cow<'a, str>, String> {
    let compression = headers.get(CONTENT_ENCODING).map(|value| String::from_utf8_lossy(value.as_bytes()));
    if let Some(compression) = compression.filter(|name| !bytes.is_empty() && !name.eq_ignore_ascii_case("identity")) {
        return Err(format!("is compressed (`{compression}`): send it without `Content-Encoding`"));
    }
    if let Some(text) = utf_32(bytes) {
        return text.map(Cow::Owned);
    }
    if let Some((encoding, mark)) = Encoding::for_bom(bytes) {
        return decode_as(encoding, bytes, mark);
    }
    match bytes {
        [0, 1..=255, ..] => return decode_as(UTF_16BE, bytes, 0),
        [1..=255, 0, ..] => return decode_as(UTF_16LE, bytes, 0),
        _ => {}
    }
    let utf_8 = std::str::from_utf8(bytes);
    let Some(charset) = charset(headers) else {
        return utf_8.map(Cow::Borrowed).or_else(|_| decode_as(UTF_8, bytes, 0));
    };
    match (Encoding::for_label_no_replacement(charset.as_bytes()), utf_8) {
        // Some HTTP libraries declare ISO-8859-1 whatever they send. What is valid UTF-8 is never meant as Latin-1,
        // where it would read like `GrÃ¼ÃŸe`.
        (Some(encoding), Ok(text)) if encoding == WINDOWS_1252 => Ok(Cow::Borrowed(text)),
        // Text in UTF-16 was recognised above.
        (Some(encoding), _) if encoding.output_encoding() == encoding => decode_as(encoding, bytes, 0),
        (_, Ok(text)) => Ok(Cow::Borrowed(text)),
        (_, Err(_)) => Err(format!("is not UTF-8, and its charset `{charset}` is not known: send UTF-8")),
    }
}

/// Decodes UTF-32, which is recognised by three zero bytes beside the first character or the byte-order mark.
fn utf_32(bytes: &[u8]) -> Option<Result<String, String>> {
    let (read, mark): (fn([u8; 4]) -> u32, usize) = match bytes {
        [0xff, 0xfe, 0, 0, ..] => (u32::from_le_bytes, 4),
        [0, 0, 0xfe, 0xff, ..] => (u32::from_be_bytes, 4),
        [1..=255, 0, 0, 0, ..] => (u32::from_le_bytes, 0),
        [0, 0, 0, 1..=255, ..] => (u32::from_be_bytes, 0),
        _ => return None,
    };
    let letters = bytes[mark..].chunks(4).enumerate().map(|(index, unit)| {
        let unit: Option<[u8; 4]> = unit.try_into().ok();
        let letter = unit.and_then(|unit| char::from_u32(read(unit)));
        letter.ok_or_else(|| invalid("UTF-32", mark + 4 * index, ""))
    });
    Some(letters.collect())
}

/// Decodes the bytes after a byte-order mark of `mark` bytes.
fn decode_as<'a>(encoding: &'static Encoding, bytes: &'a [u8], mark: usize) -> Result<Cow<'a, str>, String> {
    let content = &bytes[mark..];
    if let Some(text) = encoding.decode_without_bom_handling_and_without_replacement(content) {
        return Ok(text);
    }
    let mut decoder = encoding.new_decoder_without_bom_handling();
    let mut text = String::with_capacity(decoder.max_utf8_buffer_length(content.len()).unwrap_or(4 * content.len()));
    let (result, read) = decoder.decode_to_string_without_replacement(content, &mut text, true);
    let behind = match result {
        DecoderResult::Malformed(length, after) => usize::from(length) + usize::from(after),
        DecoderResult::InputEmpty | DecoderResult::OutputFull => 0,
    };
    Err(invalid(encoding.name(), mark + read.saturating_sub(behind), &text))
}

/// `before` is the text up to the invalid byte.
fn invalid(encoding: &str, position: usize, before: &str) -> String {
    let start = before.char_indices().rev().nth(19).map_or(0, |(at, _)| at);
    let context = match before[start..].trim() {
        "" => String::new(),
        context => format!(", after {context:?}"),
    };
    format!(
        "is not valid {encoding} at byte {position}{context}: send UTF-8, or name the encoding in `Content-Type`, such as \
         `charset=windows-1252`"
    )
}
