//! Decodes text in the encodings that clients send and editors save.

use std::borrow::Cow;

use encoding_rs::{DecoderResult, Encoding, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};

/// Decodes text that begins with an ASCII character, as JSON and SDP do. The encoding is taken from a byte-order mark,
/// then from zero bytes (UTF-16 and UTF-32), then from the declared `charset`. The default is UTF-8.
///
/// # Errors
/// A message with the position of the first invalid byte and how to fix it.
pub fn decode<'a>(bytes: &'a [u8], charset: Option<&str>) -> Result<Cow<'a, str>, String> {
    decode_and_name(bytes, charset).map(|(text, _)| text)
}

/// Like [`decode`], and also returns the name of the encoding.
pub(crate) fn decode_and_name<'a>(
    bytes: &'a [u8],
    charset: Option<&str>,
) -> Result<(Cow<'a, str>, &'static str), String> {
    if let Some(text) = utf_32(bytes) {
        return Ok((text?.into(), "UTF-32"));
    }
    let (encoding, mark) = match (detect(bytes), charset) {
        (Some(detected), _) => detected,
        (None, Some(charset)) => (declared(bytes, charset)?, 0),
        (None, None) => (UTF_8, 0),
    };
    Ok((decode_as(encoding, bytes, mark)?, encoding.name()))
}

/// The encoding of a text for which `charset` is declared.
fn declared(bytes: &[u8], charset: &str) -> Result<&'static Encoding, String> {
    match (Encoding::for_label_no_replacement(charset.as_bytes()), std::str::from_utf8(bytes)) {
        // Some HTTP libraries always declare ISO-8859-1. Prefer valid UTF-8, which as Latin-1 would read `GrÃ¼ÃŸe`.
        (Some(encoding), Ok(_)) if encoding == WINDOWS_1252 => Ok(UTF_8),
        // Use the declared charset unless it is UTF-16: real UTF-16 would have been detected.
        (Some(encoding), _) if encoding.output_encoding() == encoding => Ok(encoding),
        (_, Ok(_)) => Ok(UTF_8),
        (_, Err(_)) => Err(format!("is not UTF-8, and its charset `{charset}` is not known: send UTF-8")),
    }
}

/// Decodes UTF-16, replacing invalid sequences. `None` if the text has another encoding.
#[must_use]
pub fn utf_16_lossy(bytes: &[u8]) -> Option<Cow<'_, str>> {
    let (encoding, mark) = detect(bytes).filter(|(encoding, _)| *encoding != UTF_8)?;
    Some(encoding.decode_without_bom_handling(&bytes[mark..]).0)
}

/// Decodes Windows-1252, in which every byte is valid.
#[must_use]
pub fn windows_1252(bytes: &[u8]) -> Cow<'_, str> {
    WINDOWS_1252.decode_without_bom_handling(bytes).0
}

/// The encoding and the length of its byte-order mark. Without a mark, UTF-16 is recognised by the zero byte of the first character.
fn detect(bytes: &[u8]) -> Option<(&'static Encoding, usize)> {
    Encoding::for_bom(bytes).or(match bytes {
        [0, 1..=255, ..] => Some((UTF_16BE, 0)),
        [1..=255, 0, ..] => Some((UTF_16LE, 0)),
        _ => None,
    })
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

/// Builds the error message for an invalid byte. `before` is the text that precedes the byte.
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
