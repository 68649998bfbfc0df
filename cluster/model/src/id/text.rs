//! The text of an id. Tables copy and compare many ids for each write, and each pointer would cost a cache miss.

use std::cmp::Ordering;
use std::hash::{Hash, Hasher};
use std::ops::Deref;
use std::sync::Arc;

use serde::{Serialize, Serializer};

/// An immutable string that is stored inline if it has at most `N` bytes. It compares and hashes like a `str`.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum Text<const N: usize> {
    Inline(u8, [u8; N]),
    Shared(Arc<str>),
}

impl<const N: usize> Text<N> {
    #[inline]
    pub(super) fn as_bytes(&self) -> &[u8] {
        match self {
            Self::Inline(length, bytes) => &bytes[..usize::from(*length)],
            Self::Shared(text) => text.as_bytes(),
        }
    }
}

impl<const N: usize> From<&str> for Text<N> {
    fn from(text: &str) -> Self {
        let mut bytes = [0; N];
        let (Some(place), Ok(length)) = (bytes.get_mut(..text.len()), u8::try_from(text.len())) else {
            return Self::Shared(text.into());
        };
        place.copy_from_slice(text.as_bytes());
        Self::Inline(length, bytes)
    }
}

impl<const N: usize> Deref for Text<N> {
    type Target = str;

    fn deref(&self) -> &str {
        match self {
            Self::Inline(..) => std::str::from_utf8(self.as_bytes()).expect("copied from a string"),
            Self::Shared(text) => text,
        }
    }
}

impl<const N: usize> Ord for Text<N> {
    #[inline]
    fn cmp(&self, other: &Self) -> Ordering {
        self.as_bytes().cmp(other.as_bytes())
    }
}

impl<const N: usize> PartialOrd for Text<N> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<const N: usize> Hash for Text<N> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (**self).hash(hasher);
    }
}

impl<const N: usize> Serialize for Text<N> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_and_long_texts_behave_like_strings() {
        let texts = ["a", "abcd", "abcde", "abcé", "b", "éé"];
        for (one, other) in texts.into_iter().flat_map(|one| texts.map(|other| (one, other))) {
            let [a, b] = [one, other].map(Text::<4>::from);
            assert_eq!((&*a, a.cmp(&b), a == b), (one, one.cmp(other), one == other));
        }
    }
}
