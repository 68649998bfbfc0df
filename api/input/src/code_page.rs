//! Decodes files that don't name their encoding. Spreadsheet programs save CSV in the code page of the system's language.

use std::borrow::Cow;
use std::ops::RangeInclusive;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{BIG5, EUC_KR, Encoding, GBK, IBM866, ISO_8859_2, SHIFT_JIS};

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
    // Greek or Cyrillic capitals are also pairs of common characters, so such a guess stands if it gives only letters.
    // Katakana gives them in IBM866, which spreadsheets don't use by default.
    let is_other_script = |letter: char| letter.is_ascii() || letter.is_alphabetic() && letter >= 'Ͱ';
    let has_letters = || by_content.decode_without_bom_handling(sample).0.chars().all(is_other_script);
    let is_sure = !by_content.is_single_byte() || by_content != IBM866 && has_letters();
    let by_content = if is_sure { by_content } else { east_asian(sample).unwrap_or(by_content) };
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

/// The detector takes a short list of East Asian names for Western text, although that is then full of symbols and lacks
/// words. This returns the first code page in which nearly all characters are common. Korean comes before Chinese,
/// because all Hangul is also common Chinese, but few Chinese lists are all Hangul.
fn east_asian(sample: &[u8]) -> Option<&'static Encoding> {
    // The first bytes of kana, Hangul, and the first level of ideographs, which has the frequent ones.
    let common = [(SHIFT_JIS, 0x81..=0x98), (EUC_KR, 0xb0..=0xc8), (GBK, 0xb0..=0xd7), (BIG5, 0xa4..=0xc6)];
    let fits = |(encoding, leads): &(&'static Encoding, RangeInclusive<u8>)| {
        let Some(text) = encoding.decode_without_bom_handling_and_without_replacement(sample) else { return false };
        let is_common = |letter: &char| {
            let lead = encoding.encode(letter.encode_utf8(&mut [0; 4])).0.first().copied();
            lead.is_some_and(|lead| leads.contains(&lead))
        };
        let letters: Vec<char> = text.chars().filter(|letter| !letter.is_ascii()).collect();
        // In Western text, an accented letter would pair up with its neighbour in the middle of a word.
        let is_apart = text
            .split(|one: char| !one.is_alphanumeric())
            .all(|word| word.is_ascii() || !word.contains(|one: char| one.is_ascii_alphabetic()));
        is_apart
            && letters.len() >= 4
            && letters.iter().filter(|letter| is_common(letter)).count() * 10 >= letters.len() * 9
    };
    common.into_iter().find(fits).map(|(encoding, _)| encoding)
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

#[cfg(test)]
mod tests {
    use encoding_rs::WINDOWS_1251;

    use super::*;

    #[test]
    fn a_short_east_asian_list_needs_no_language() {
        let lists: [(&'static Encoding, &[&str]); 8] = [
            (WINDOWS_1251, &["ПЕТРОВ ИВАН", "ОРЛОВА АННА"]),
            (SHIFT_JIS, &["山田 太郎", "鈴木 一郎", "田中 健", "中村 愛"]),
            (SHIFT_JIS, &["高橋　誠", "小林　優子"]),
            (SHIFT_JIS, &["ヤマダ タロウ"]),
            (EUC_KR, &["김민준", "이서연"]),
            (EUC_KR, &["박지훈", "최수아", "정우진", "강하은"]),
            (GBK, &["王伟", "张敏", "赵丽"]),
            (BIG5, &["陳大文", "林小明"]),
        ];
        for (encoding, names) in lists {
            let text: String = names.iter().flat_map(|name| ["p0@example.org;", name, "\r\n"]).collect();
            let bytes = encoding.encode(&text).0;
            let decoded = decode_or_guess(&bytes, None, &[]).expect("no line is in UTF-8");
            assert_eq!(decoded.text, text, "{}", decoded.encoding);
        }
    }
}
