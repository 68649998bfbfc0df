//! Decodes files that don't name their encoding. Spreadsheet programs save CSV in the code page of the system's language.

use std::borrow::Cow;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, ISO_8859_2};

/// The number of bytes from which the code page is guessed. The detector is slow, and needs only a few names.
const SAMPLE_BYTES: usize = 32 * 1024;

/// A text, and how it was decoded.
#[derive(Debug)]
pub struct Decoded<'a> {
    pub text: Cow<'a, str>,
    /// The name in the WHATWG Encoding Standard, or `UTF-32`.
    pub encoding: &'static str,
    /// The encoding was inferred from the frequencies of letters, which can go wrong in a short text.
    pub is_guessed: bool,
}

/// Decodes a file as its byte-order mark says, or else in `encoding`. Invalid bytes become U+FFFD.
#[must_use]
pub fn decode_with<'a>(bytes: &'a [u8], encoding: &'static Encoding) -> Decoded<'a> {
    let (text, encoding, _) = encoding.decode(bytes);
    Decoded { text, encoding: encoding.name(), is_guessed: false }
}

/// Decodes a file like [`crate::encoding::decode`], or else in the most likely code page.
///
/// # Errors
/// If parts of the file are in UTF-8: the number of the first line that is not.
pub fn decode_or_guess<'a>(bytes: &'a [u8], charset: Option<&str>) -> Result<Decoded<'a>, usize> {
    if let Ok((text, encoding)) = crate::encoding::decode_and_name(bytes, charset) {
        return Ok(Decoded { text, encoding, is_guessed: false });
    }
    let lines = || bytes.split_inclusive(|byte| *byte == b'\n');
    let telling = || lines().filter(|line| !line.is_ascii());
    let is_utf_8 = |line: &[u8]| str::from_utf8(line).is_ok();
    let encoding = guess(&telling().flatten().copied().take(SAMPLE_BYTES).collect::<Vec<u8>>());
    // A short Chinese or Japanese name can be valid UTF-8 by chance.
    let by_chance = if encoding.is_single_byte() { 0 } else { telling().count().saturating_sub(1) / 2 };
    if telling().filter(|line| is_utf_8(line)).count() > by_chance {
        return Err(lines().take_while(|line| is_utf_8(line)).count() + 1);
    }
    Ok(Decoded { is_guessed: true, ..decode_with(bytes, encoding) })
}

fn guess(sample: &[u8]) -> &'static Encoding {
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(sample, sample.len() < SAMPLE_BYTES);
    let encoding = detector.guess(None, Utf8Detection::Deny);
    // ISO-8859-2 differs from Windows-1250 in few letters, and is much rarer in spreadsheets. The detector prefers
    // Windows-1250 if it is told that the text is from a Czech domain.
    if encoding == ISO_8859_2 { detector.guess(Some(b"cz"), Utf8Detection::Deny) } else { encoding }
}
