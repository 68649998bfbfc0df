//! White space, invisible characters and Unicode normalisation (UAX #15).

use icu_normalizer::{ComposingNormalizerBorrowed, DecomposingNormalizerBorrowed};

/// The length in bytes above which a text is no number, time, id or option name.
pub const MAX_SYMBOL_BYTES: usize = 1024;

/// The maximum length of the path or the message of an error, in bytes. Both can quote the request.
const MAX_MESSAGE_BYTES: usize = 2000;

/// Invisible characters that are often pasted along with text: soft hyphens, zero-width spaces and text direction
/// controls. Joiners are excluded, because emoji and some scripts need them.
const fn is_invisible(letter: char) -> bool {
    matches!(letter, '\u{ad}' | '\u{200b}' | '\u{202a}'..='\u{202e}' | '\u{2060}' | '\u{2066}'..='\u{2069}' | '\u{feff}')
}

/// Whether a character is a direction mark or a joiner. These are meaningless at the start or end of a string.
const fn is_mark(letter: char) -> bool {
    matches!(letter, '\u{200c}'..='\u{200f}')
}

/// Whether a character has zero width: an invisible character, a direction mark or a joiner.
pub const fn is_zero_width(letter: char) -> bool {
    is_invisible(letter) || is_mark(letter)
}

/// Whether a text has only characters that no normalisation changes. Most texts do.
fn is_printable_ascii(text: &str) -> bool {
    text.bytes().all(|byte| matches!(byte, b' '..=b'~'))
}

/// Whether a text has no visible characters.
pub fn is_blank(text: &str) -> bool {
    text.chars().all(|letter| letter.is_whitespace() || is_zero_width(letter))
}

/// Normalises a single-line text such as a name: converts all white space to spaces, trims it, and applies NFC.
pub fn line(text: &str) -> String {
    if is_printable_ascii(text) {
        return text.trim_ascii().to_owned();
    }
    let text = text.replace("\r\n", "\n");
    let visible = text.chars().filter(|letter| !is_invisible(*letter));
    let spaced: String = visible.map(|letter| if letter.is_whitespace() { ' ' } else { letter }).collect();
    let trimmed = spaced.trim_matches(|letter: char| letter == ' ' || is_mark(letter));
    ComposingNormalizerBorrowed::new_nfc().normalize(trimmed).into_owned()
}

/// Normalises a machine-readable value such as a number, a time or an option name. Typographic variants of its
/// characters are replaced (NFKC), unless the text is too long for such a value: one character can become 18.
pub fn symbol(text: &str) -> String {
    if text.len() > MAX_SYMBOL_BYTES {
        return text.to_owned();
    }
    if is_printable_ascii(text) {
        return line(text);
    }
    let text: String = text.chars().filter(|letter| !is_mark(*letter)).collect();
    compatible(&line(&text)).trim().to_owned()
}

/// Normalises a password so that it is the same on all keyboards and systems (NFKC; NIST SP 800-63B §5.1.1.2).
pub fn compatible(text: &str) -> String {
    ComposingNormalizerBorrowed::new_nfkc().normalize(text).into_owned()
}

/// All distinct Unicode normalisation forms of a text, the preferred one first.
pub fn forms(text: &str) -> Vec<String> {
    let mut forms = vec![compatible(text)];
    let others = [
        text.to_owned(),
        ComposingNormalizerBorrowed::new_nfc().normalize(text).into_owned(),
        DecomposingNormalizerBorrowed::new_nfd().normalize(text).into_owned(),
        DecomposingNormalizerBorrowed::new_nfkd().normalize(text).into_owned(),
    ];
    for form in others {
        if !forms.contains(&form) {
            forms.push(form);
        }
    }
    forms
}

/// Leaves out the middle of a long text, because a message begins with the field and ends with the fix.
pub fn shortened(text: String) -> String {
    if text.len() <= MAX_MESSAGE_BYTES {
        return text;
    }
    let [head, tail] =
        [MAX_MESSAGE_BYTES / 2, text.len() - MAX_MESSAGE_BYTES / 2].map(|at| text.floor_char_boundary(at));
    format!("{}…{}", &text[..head], &text[tail..])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pasted_white_space_and_unicode_forms_make_no_difference() {
        for sent in [
            "Zoë Łoś",
            " Zoë\u{a0}Łoś\r\n",
            "Zoe\u{308} Łos\u{301}",
            "\u{feff}Zoë\nŁoś\u{200b}",
            "\u{202a}Zoë\tŁoś\u{202c}\u{200e}",
        ] {
            assert_eq!(line(sent), "Zoë Łoś", "{sent:?}");
        }
        assert_eq!(line("👩\u{200d}💻"), "👩\u{200d}💻");
    }
}
