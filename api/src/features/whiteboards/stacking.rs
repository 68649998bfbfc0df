//! Stacks elements that arrive without an `index`, such as those of older Excalidraw files and of libraries.
//!
//! An index is a key of Excalidraw's fractional indexing, and keys are compared as text. A key begins with an integer:
//! a letter for the number of digits (`a` for one, `b` for two), then the digits in base 62. A fraction may follow.
//! Keys that begin with a capital letter are negative.

use std::iter::repeat_n;

/// The first key. It also stands for the missing `index` of an element that an earlier release has stored.
pub(super) const DEFAULT_INDEX: &str = "a0";

const DIGITS: &str = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

/// The integer part of the highest key on a whiteboard. `None` if no key is as high as [`DEFAULT_INDEX`].
#[derive(Debug, Clone, Default)]
pub(super) struct Top(Option<String>);

impl Top {
    /// Takes an element's index into account. Ignores text that is not a key.
    pub(super) fn raise_to(&mut self, index: &str) {
        let Some(head @ b'a'..=b'z') = index.bytes().next() else { return };
        let integer = index.get(..usize::from(head - b'a') + 2);
        let integer = integer.filter(|integer| integer.bytes().all(|digit| digit.is_ascii_alphanumeric()));
        if integer > self.0.as_deref() {
            self.0 = integer.map(str::to_owned);
        }
    }

    /// The key for an element on top of all others.
    pub(super) fn above(&self) -> String {
        let Some(top) = &self.0 else { return DEFAULT_INDEX.to_owned() };
        // The trailing digits that overflow become zeros. If all of them do, the next letter announces one more digit.
        let mut kept = top.trim_end_matches('z').chars();
        let Some(next) = kept.next_back().and_then(|last| DIGITS.chars().find(|digit| *digit > last)) else {
            return top.clone();
        };
        let kept = kept.as_str();
        let zeros = top.len() - kept.len() - usize::from(!kept.is_empty());
        kept.chars().chain([next]).chain(repeat_n('0', zeros)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_next_key_is_the_next_integer() {
        for (indexes, above) in [
            (&[][..], "a0"),
            (&["Zz", "", "~", "text", "aé"], "a0"),
            (&["a9", "a0V"], "aA"),
            (&["aZV"], "aa"),
            (&["az"], "b00"),
            (&["b0z", "az"], "b10"),
            (&["bzz"], "c000"),
        ] {
            let mut top = Top::default();
            indexes.iter().for_each(|index| top.raise_to(index));
            assert_eq!(top.above(), above, "{indexes:?}");
        }
    }
}
