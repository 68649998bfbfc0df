//! Decodes files that don't name their encoding. Spreadsheet programs save CSV in the code page of the system's language.

use std::borrow::Cow;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, ISO_8859_2};

/// The number of bytes from which the code page is guessed. The detector is slow, and needs only a few names.
const SAMPLE_BYTES: usize = 32 * 1024;

/// With this many bytes outside ASCII, the content is a better guide than the language of the sender.
const TELLING_BYTES: usize = 32;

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

/// Decodes a file like [`crate::encoding::decode`], or else in the most likely code page. `languages` are the BCP 47
/// tags of the person who sends the file, the preferred one first.
///
/// # Errors
/// If parts of the file are in UTF-8: the number of the first line that is not.
pub fn decode_or_guess<'a>(bytes: &'a [u8], charset: Option<&str>, languages: &[String]) -> Result<Decoded<'a>, usize> {
    if let Ok((text, encoding)) = crate::encoding::decode_and_name(bytes, charset) {
        return Ok(Decoded { text, encoding, is_guessed: false });
    }
    let lines = || bytes.split_inclusive(|byte| *byte == b'\n');
    let telling = || lines().filter(|line| !line.is_ascii());
    let is_utf_8 = |line: &[u8]| str::from_utf8(line).is_ok();
    let encoding = guess(&telling().flatten().copied().take(SAMPLE_BYTES).collect::<Vec<u8>>(), languages);
    // A short Chinese or Japanese name can be valid UTF-8 by chance.
    let by_chance = if encoding.is_single_byte() { 0 } else { telling().count().saturating_sub(1) / 2 };
    if telling().filter(|line| is_utf_8(line)).count() > by_chance {
        return Err(lines().take_while(|line| is_utf_8(line)).count() + 1);
    }
    Ok(Decoded { is_guessed: true, ..decode_with(bytes, encoding) })
}

fn guess(sample: &[u8], languages: &[String]) -> &'static Encoding {
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(sample, sample.len() < SAMPLE_BYTES);
    let detect = |domain: Option<&str>| {
        let encoding = detector.guess(domain.map(str::as_bytes), Utf8Detection::Deny);
        // ISO-8859-2 differs from Windows-1250 in few letters, and is much rarer in spreadsheets. The detector prefers
        // Windows-1250 if it is told that the text is from a Czech domain.
        if encoding == ISO_8859_2 { detector.guess(Some(b"cz"), Utf8Detection::Deny) } else { encoding }
    };
    let by_content = detect(None);
    let mut tags = languages.iter().map(|tag| tag.to_ascii_lowercase());
    let Some((domain, tag)) = tags.find_map(|tag| Some((domain_of(&tag)?, tag))) else { return by_content };
    let text = |encoding: &'static Encoding| encoding.decode_without_bom_handling(sample).0;
    // The detector nearly always obeys a domain, so it gets one only if the content leaves doubt. Hungarian leaves doubt
    // at any length: its ő and ű have the bytes of the Western õ and û, and its other letters are the same.
    let is_short = sample.iter().filter(|byte| !byte.is_ascii()).count() < TELLING_BYTES;
    let may_be_hungarian = tag.split('-').next() == Some("hu") && text(by_content).contains(['õ', 'Õ', 'û', 'Û']);
    if !is_short && !may_be_hungarian {
        return by_content;
    }
    // Symbols reveal a wrong code page, as in `Micha³`.
    let symbols = |encoding| text(encoding).chars().filter(|one| !one.is_ascii() && !one.is_alphabetic()).count();
    let by_language = detect(Some(domain));
    if symbols(by_language) <= symbols(by_content) { by_language } else { by_content }
}

/// A top-level domain whose sites use the code page that Windows has for a language, since the detector takes no other
/// hint. `tag` is in lower case. English has none, because people everywhere use it.
fn domain_of(tag: &str) -> Option<&'static str> {
    let mut subtags = tag.split('-');
    Some(match subtags.next()? {
        // To the detector, `pl` and `hu` mean ISO-8859-2.
        "bs" | "cs" | "hr" | "hu" | "pl" | "ro" | "sk" | "sl" | "sq" => "cz",
        "ca" | "da" | "de" | "es" | "eu" | "fi" | "fr" | "gl" | "it" | "nb" | "nl" | "nn" | "no" | "pt" | "sv" => "de",
        "be" | "bg" | "mk" | "ru" | "uk" => "ru",
        "et" | "lt" | "lv" => "lt",
        "ar" | "fa" | "ur" => "sa",
        "az" | "tr" => "tr",
        "el" => "gr",
        "he" => "il",
        "ja" => "jp",
        "ko" => "kr",
        "th" => "th",
        "vi" => "vn",
        // The script comes before the region, so `zh-Hans-HK` is simplified.
        "zh" if matches!(subtags.next(), Some("hant" | "hk" | "mo" | "tw")) => "tw",
        "zh" => "cn",
        _ => return None,
    })
}
