//! The passphrase of a repository, as read from a file.

use encoding_rs::WINDOWS_1252;
use plenary_input::encoding::windows_1252;
use plenary_input::file::{secret, without_line_break};

/// The content of a passphrase file.
pub(crate) struct Passphrase(Vec<u8>);

impl Passphrase {
    /// `None` if the file is empty.
    pub(crate) fn of_file(content: Vec<u8>) -> Option<Self> {
        (!without_line_break(&content).is_empty()).then_some(Self(content))
    }

    /// What the key of a new repository is derived from: the text in UTF-8, or the bytes of a file that is no text.
    pub(super) fn bytes(&self) -> Vec<u8> {
        secret(&self.0).map_or_else(|_| without_line_break(&self.0).to_vec(), String::into_bytes)
    }

    /// What the key of an existing repository may have been derived from, the most likely first. Release 0.3.0 used the
    /// bytes of the file, so these include each form in which Windows saves the same text.
    pub(super) fn candidates(&self) -> Vec<Vec<u8>> {
        let text = secret(&self.0).unwrap_or_else(|_| windows_1252(without_line_break(&self.0)).into_owned());
        let mut files = vec![self.0.clone(), text.clone().into(), format!("\u{feff}{text}").into()];
        if let (bytes, _, false) = WINDOWS_1252.encode(&text) {
            files.push(bytes.into());
        }
        for unit in [u16::to_le_bytes, u16::to_be_bytes] {
            for line_break in ["\r\n", ""] {
                files.push(format!("\u{feff}{text}{line_break}").encode_utf16().flat_map(unit).collect());
            }
        }
        let mut candidates = vec![self.bytes()];
        for bytes in files.iter().map(|file| without_line_break(file).to_vec()) {
            if !candidates.contains(&bytes) {
                candidates.push(bytes);
            }
        }
        candidates
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TYPED: &[u8] = "sieben grüne Lampen\n".as_bytes();

    fn read(file: &[u8]) -> Passphrase {
        Passphrase::of_file(file.to_vec()).unwrap()
    }

    fn unicode_files() -> Vec<Vec<u8>> {
        let texts = ["\u{feff}sieben grüne Lampen\r\n", "\u{feff}sieben grüne Lampen"];
        let forms = |text: &str| -> [Vec<u8>; 3] {
            let wide = |unit: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(unit).collect();
            [text.into(), wide(u16::to_le_bytes), wide(u16::to_be_bytes)]
        };
        texts.into_iter().flat_map(forms).collect()
    }

    #[test]
    fn a_new_key_does_not_depend_on_how_the_text_was_saved() {
        for file in unicode_files() {
            assert_eq!(read(&file).bytes(), "sieben grüne Lampen".as_bytes());
        }
        assert_eq!(read(b"\x9f\x03\xff\n").bytes(), b"\x9f\x03\xff");
    }

    #[test]
    fn a_key_from_the_bytes_of_a_file_is_found_with_that_file_and_with_the_typed_text() {
        for file in unicode_files().into_iter().chain([b"sieben gr\xfcne Lampen\r\n".to_vec()]) {
            let used = without_line_break(&file).to_vec();
            assert!(read(&file).candidates().contains(&used) && read(TYPED).candidates().contains(&used), "{file:x?}");
            assert!(read(&file).candidates().contains(&read(TYPED).bytes()), "{file:x?}");
        }
        let random = b"\x41\0\x9f\x03";
        assert!(read(random).candidates().contains(&random.to_vec()), "random bytes can look like UTF-16");
    }
}
