//! The content of files that operators supply. Editors and shells on Windows add byte-order marks, save UTF-16, and end
//! lines with CR LF. None of that belongs to the content.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use crate::encoding::{decode, utf_16_lossy};

/// The text of a file, with `\n` as its line break.
///
/// # Errors
/// A message to append to the name of the file.
pub fn text(bytes: &[u8]) -> Result<String, String> {
    Ok(decoded(bytes)?.replace("\r\n", "\n"))
}

/// The secret in a file, without the final line break. Other line breaks are kept, since the secret is compared with
/// somebody else's copy.
///
/// # Errors
/// A message to append to the name of the file. It does not quote the content.
pub fn secret(bytes: &[u8]) -> Result<String, String> {
    let mut text = decoded(bytes)?;
    text.truncate(without_line_break(text.as_bytes()).len());
    Ok(text)
}

/// Removes one final line break.
#[must_use]
pub fn without_line_break(bytes: &[u8]) -> &[u8] {
    bytes.strip_suffix(b"\r\n").or_else(|| bytes.strip_suffix(b"\n")).unwrap_or(bytes)
}

/// The text of a PEM file, without what editors and `cat` leave in it: byte-order marks, indentation, and a missing line
/// break between two blocks. Comments may have any encoding. A certificate in DER, which Windows exports by default, is
/// converted.
#[must_use]
pub fn pem(bytes: &[u8]) -> String {
    if is_der_certificate(bytes) {
        // RFC 7468 §2: a line has 64 characters.
        let lines: Vec<String> = bytes.chunks(48).map(|line| STANDARD.encode(line)).collect();
        return format!("-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n", lines.join("\n"));
    }
    let text = utf_16_lossy(bytes).unwrap_or_else(|| String::from_utf8_lossy(bytes));
    let text = text.replace('\u{feff}', "").replace("----------", "-----\n-----");
    text.lines().flat_map(|line| [line.trim(), "\n"]).collect()
}

/// Whether a file is one ASN.1 sequence that begins with another (RFC 5280 §4.1). Those of PKCS #7 and #12 don't.
#[must_use]
pub fn is_der_certificate(bytes: &[u8]) -> bool {
    const SEQUENCE: u8 = 0x30;
    let (length, content) = match bytes {
        [SEQUENCE, 0x81, length, content @ ..] => (u16::from(*length), content),
        [SEQUENCE, 0x82, high, low, content @ ..] => (u16::from_be_bytes([*high, *low]), content),
        _ => return false,
    };
    content.len() == usize::from(length) && content.first() == Some(&SEQUENCE)
}

fn decoded(bytes: &[u8]) -> Result<String, String> {
    decode(bytes, None).map(String::from).map_err(|_| "is not text in UTF-8 or UTF-16: save it as UTF-8".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The file as Linux, Notepad and Windows PowerShell save it.
    fn saved(text: &str) -> [Vec<u8>; 4] {
        let windows = format!("\u{feff}{}", text.replace('\n', "\r\n"));
        let wide = |unit: fn(u16) -> [u8; 2]| windows.encode_utf16().flat_map(unit).collect();
        [text.into(), windows.clone().into(), wide(u16::to_le_bytes), wide(u16::to_be_bytes)]
    }

    #[test]
    fn a_file_from_windows_has_the_same_content() {
        for bytes in saved("grün \n") {
            assert_eq!(secret(&bytes).unwrap(), "grün ");
            assert_eq!(text(&bytes).unwrap(), "grün \n");
        }
        let block = "-----BEGIN A-----\nAAAA\n-----END A-----\n";
        for bytes in saved(block) {
            assert_eq!(pem(&bytes.repeat(2)), block.repeat(2));
        }
    }

    #[test]
    fn only_a_whole_certificate_in_der_is_converted() {
        let file = |first: u8| [&[0x30, 0x82, 1, 0, first][..], &[0; 255]].concat();
        let converted = pem(&file(0x30));
        assert!(converted.starts_with("-----BEGIN CERTIFICATE-----\nMIIBADAA"), "{converted}");
        assert_eq!(converted.lines().map(str::len).collect::<Vec<_>>(), [27, 64, 64, 64, 64, 64, 28, 25]);
        let (pkcs_7, pkcs_12, truncated) = (file(0x06), file(0x02), file(0x30)[..200].to_vec());
        assert!([pkcs_7, pkcs_12, truncated].iter().all(|bytes| !pem(bytes).contains("BEGIN")));
    }

    #[test]
    fn a_secret_keeps_its_inner_line_breaks_and_is_never_quoted() {
        assert_eq!(secret(b"a\r\nb\n\n").unwrap(), "a\r\nb\n");
        assert!(!secret(b"hunter2\xfc").unwrap_err().contains("hunter2"));
    }
}
