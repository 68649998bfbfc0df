//! Email addresses as people paste them: with a name, as a link, or several at once.

use mailparse::{MailAddr, SingleInfo, addrparse_header, parse_header};
use percent_encoding::percent_decode_str;

use super::text;

/// The maximum length of an address in characters (RFC 5321 §4.5.3.1.3, without the angle brackets).
pub(crate) const MAX_LENGTH: usize = 254;

/// The maximum size of one address as it is written, with its name and encoding. Longer text is never decoded, since
/// the decoders of domains and names need more than linear time.
const MAX_WRITTEN_BYTES: usize = 2048;

/// A person's email address, and their name if one was given.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Mailbox {
    pub(crate) name: String,
    pub(crate) address: String,
}

/// Reads all addresses in a text. They are separated by commas, semicolons, line breaks or spaces.
///
/// # Errors
/// The part of the text that is not an address.
pub(crate) fn read(text: &str) -> Result<Vec<Mailbox>, String> {
    if is_simple(text) { Ok(vec![Mailbox { name: String::new(), address: text.to_owned() }]) } else { parse(text) }
}

/// Whether the text is one canonical address of the most common form, which needs no parsing.
fn is_simple(text: &str) -> bool {
    let Some((user, domain)) = text.split_once('@').filter(|_| text.len() <= MAX_LENGTH) else { return false };
    let is_label = |label: &str| {
        let is_punycode = label.starts_with("xn--");
        !label.is_empty() && !is_punycode && label.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'))
    };
    let is_letter = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'_' | b'-' | b'+');
    !user.is_empty() && user.bytes().all(is_letter) && domain.split('.').all(is_label)
}

fn parse(text: &str) -> Result<Vec<Mailbox>, String> {
    let mut found = Vec::new();
    let mut pending = String::new();
    for part in split(text, &[',', ';', '\n', '\r', '\t']) {
        // `Lovelace, Ada <ada@example.org>`: the comma belongs to the name.
        pending.extend([if pending.is_empty() { "" } else { ", " }, &part]);
        if part.contains('@') {
            found.extend(mailboxes(&std::mem::take(&mut pending))?);
        } else if pending.len() > MAX_WRITTEN_BYTES {
            break;
        }
    }
    if pending.is_empty() { Ok(found) } else { Err(pending) }
}

/// Reads one address. `None` if there is none, or more than one.
pub(crate) fn read_one(text: &str) -> Option<Mailbox> {
    if text.len() > MAX_WRITTEN_BYTES {
        return None;
    }
    let mut found = read(text).ok()?;
    found.pop().filter(|_| found.is_empty())
}

/// Splits a text at separators that are not in quotes or angle brackets. Empty parts are left out.
pub(super) fn split(text: &str, separators: &[char]) -> impl Iterator<Item = String> {
    let (mut quoted, mut bracketed, mut escaped) = (false, false, false);
    let parts = text.split(move |letter: char| {
        let is_escaped = escaped;
        escaped = quoted && letter == '\\' && !is_escaped;
        match letter {
            '"' if !is_escaped => quoted = !quoted,
            '<' if !quoted => bracketed = true,
            '>' if !quoted => bracketed = false,
            _ => {}
        }
        // A closing angle bracket ends an address, whether or not a separator follows.
        !quoted && (letter == '>' || !bracketed && separators.contains(&letter))
    });
    parts.filter(|part| !text::is_blank(part)).map(text::line)
}

/// Reads a part that has an `@`.
fn mailboxes(part: &str) -> Result<Vec<Mailbox>, String> {
    let invalid = || part.to_owned();
    if let Some((name, bracketed)) = part.rsplit_once('<') {
        if name.contains('<') && name.matches('"').count() % 2 == 1 {
            // A missing quotation mark has merged several addresses into one.
            return Err(invalid());
        }
        let address = plain(bracketed.trim_end().trim_end_matches('>')).ok_or_else(invalid)?;
        return Ok(vec![Mailbox { name: display_name(name.trim()), address }]);
    }
    let words = part.split(' ').filter(|word| !word.is_empty());
    let address = |word: &str| Some(Mailbox { name: String::new(), address: plain(undecorated(word))? });
    words.map(|word| address(word).ok_or_else(invalid)).collect()
}

/// Strips the quotes that Outlook puts around a bare address, and the brackets that other programs use.
fn undecorated(word: &str) -> &str {
    const PAIRS: [(char, char); 3] = [('(', ')'), ('[', ']'), ('*', '*')];
    let mut word = word.trim_matches(['"', '\'', '`', '“', '”', '„', '‘', '’', '«', '»']);
    while let Some(inner) = PAIRS.into_iter().find_map(|(open, close)| word.strip_prefix(open)?.strip_suffix(close)) {
        word = inner;
    }
    word
}

/// Decodes a name as it is written in the header of an email: with quotes, or as encoded words (RFC 5322 §3.4, RFC 2047).
fn display_name(written: &str) -> String {
    let decode = || {
        let header = format!("To: {written} <a@a>");
        match addrparse_header(&parse_header(header.as_bytes()).ok()?.0).ok()?.first()? {
            MailAddr::Single(SingleInfo { display_name, .. }) => display_name.clone(),
            MailAddr::Group(_) => None,
        }
    };
    let is_encoded = written.starts_with('"') || written.contains("=?");
    let decoded = if is_encoded && written.len() <= MAX_WRITTEN_BYTES { decode() } else { None };
    text::line(decoded.as_deref().unwrap_or(written).trim_matches('\''))
}

/// Reads an address without a name, or its `mailto:` link.
fn plain(text: &str) -> Option<String> {
    let text = Some(text.trim()).filter(|text| text.len() <= MAX_WRITTEN_BYTES)?;
    let is_link = text.get(..7).is_some_and(|scheme| scheme.eq_ignore_ascii_case("mailto:"));
    let address = if is_link {
        let address = text[7..].split('?').next().unwrap_or_default();
        percent_decode_str(address).decode_utf8().ok()?.into_owned()
    } else {
        text.to_owned()
    };
    Some(canonical(&address)).filter(|address| is_plain(address))
}

/// Whether the text has the form of a plain email address. Only its mail server knows whether the mailbox exists.
fn is_plain(text: &str) -> bool {
    let Some((user, domain)) = text.rsplit_once('@') else { return false };
    // RFC 5322 §3.2.3. Quoted local parts, which could contain these characters, are not supported.
    let is_special = |letter: char| letter.is_whitespace() || letter.is_control() || "()<>[]\\,;:\"@".contains(letter);
    let is_letter = |letter: char| !letter.is_ascii() || letter.is_ascii_alphanumeric() || matches!(letter, '-' | '_');
    let is_label = |label: &str| !label.is_empty() && label.chars().all(is_letter);
    let number = domain.strip_prefix('[').and_then(|domain| domain.strip_suffix(']')).unwrap_or(domain);
    !user.is_empty() && !user.contains(is_special) && number.split('.').all(is_label)
}

/// The canonical form of an address. The letter case of the local part is preserved, and international domains are
/// decoded: `xn--mnchen-3ya.example` becomes `münchen.example` (UTS #46).
pub(crate) fn canonical(address: &str) -> String {
    if address.len() > MAX_WRITTEN_BYTES {
        return address.to_owned();
    }
    let address = text::line(address);
    let Some((user, domain)) = address.rsplit_once('@') else { return address };
    let domain = domain.trim_end_matches('.');
    let (readable, valid) = idna::domain_to_unicode(domain);
    if valid.is_ok() { format!("{user}@{readable}") } else { format!("{user}@{}", domain.to_lowercase()) }
}

/// The forms of an address that older versions may have stored: the canonical one first, then the Punycode one.
pub(crate) fn forms(address: &str) -> Vec<String> {
    let canonical = canonical(address);
    let in_dns =
        canonical.rsplit_once('@').filter(|_| canonical.len() <= MAX_WRITTEN_BYTES).and_then(|(user, domain)| {
            let domain = idna::domain_to_ascii(domain).ok().filter(|ascii| ascii != domain)?;
            Some(format!("{user}@{domain}"))
        });
    std::iter::once(canonical).chain(in_dns).collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn simple_addresses_are_read_as_the_parser_reads_them(
            text in "[aB1._+' -]{0,3}@([a-fB1-]{1,4}|xn--mnchen-3ya)([.][a-f1-]{0,3}){0,2}",
        ) {
            prop_assert_eq!(read(&text), parse(&text));
        }
    }
}
