//! Encodes keys as bytes that sort in the same order as the keys.

use std::cmp::Ordering;
use std::sync::Arc;

use crate::model::{ElementId, Id, IdKind, NodeId, SubjectId, TenantId, Timestamp, UserId};

/// How many bytes of a [`Key`] are stored inline: enough for two UUIDs.
const HEAD: usize = 32;

/// How many bytes a [`KeyWriter`] takes without allocating: enough for a tenant and a user id.
const BUFFER: usize = 80;

/// An encoded key in the form that maps store, which compares as a few integers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Key {
    /// The first bytes, padded with zeros.
    head: (u64, u64, u64, u64),
    /// The remaining bytes, behind a thin pointer.
    tail: Option<Arc<Vec<u8>>>,
}

impl Key {
    pub(super) fn new(bytes: &[u8]) -> Self {
        Self::padded(bytes, 0)
    }

    /// A key that is at least `low` and less than `high`, without a tail if possible.
    pub(super) fn between(low: &[u8], high: &[u8]) -> Self {
        let common = low.iter().zip(high).take_while(|(a, b)| a == b).count();
        Self::padded(&low[..=common], u8::MAX).max(Self::new(low))
    }

    #[inline]
    fn padded(bytes: &[u8], padding: u8) -> Self {
        let ((start, rest), mut head) = (bytes.split_at(bytes.len().min(HEAD)), [padding; HEAD]);
        head[..start.len()].copy_from_slice(start);
        let (words, _) = head.as_chunks();
        let word = |at: usize| u64::from_be_bytes(words[at]);
        Self { head: (word(0), word(1), word(2), word(3)), tail: (!rest.is_empty()).then(|| Arc::new(rest.to_vec())) }
    }
}

/// Encodes a key.
pub(crate) struct KeyWriter {
    length: usize,
    short: [u8; BUFFER],
    /// The whole key, if it is longer than [`BUFFER`] bytes.
    long: Vec<u8>,
}

impl KeyWriter {
    pub(super) const EMPTY: Self = Self { length: 0, short: [0; BUFFER], long: Vec::new() };

    pub(crate) fn of(key: &impl SortKey) -> Self {
        let mut writer = Self::EMPTY;
        key.write(&mut writer);
        writer
    }

    #[inline]
    pub(crate) fn bytes(&self) -> &[u8] {
        self.short.get(..self.length).unwrap_or(&self.long)
    }

    /// The smallest byte string that sorts after this one.
    pub(super) fn successor(mut self) -> Self {
        self.add(&[0]);
        self
    }

    /// The first key after all keys with this prefix; `None` if there is none.
    pub(super) fn end_of_prefix(&self) -> Option<Self> {
        let (bytes, mut end) = (self.bytes(), Self::EMPTY);
        let last = bytes.iter().rposition(|byte| *byte < u8::MAX)?;
        end.add(&bytes[..last]);
        end.add(&[bytes[last] + 1]);
        Some(end)
    }

    #[inline]
    fn add(&mut self, bytes: &[u8]) {
        match self.short.get_mut(self.length..self.length + bytes.len()) {
            Some(place) => place.copy_from_slice(bytes),
            None => self.add_long(bytes),
        }
        self.length += bytes.len();
    }

    #[cold]
    fn add_long(&mut self, bytes: &[u8]) {
        self.long.extend_from_slice(self.short.get(..self.length).unwrap_or_default());
        self.long.extend_from_slice(bytes);
    }
}

/// A key with an encoding that preserves its order. No encoded key is a prefix of another one of the same type.
pub(crate) trait SortKey: Sized {
    fn write(&self, to: &mut KeyWriter);

    /// The order of the encoded keys. Most types can tell it without encoding.
    fn compare(&self, other: &Self) -> Ordering {
        KeyWriter::of(self).bytes().cmp(KeyWriter::of(other).bytes())
    }
}

macro_rules! number_keys {
    ($($number:ty),*) => {$(
        impl SortKey for $number {
            fn write(&self, to: &mut KeyWriter) {
                to.add(&self.to_be_bytes());
            }

            fn compare(&self, other: &Self) -> Ordering {
                self.cmp(other)
            }
        }
    )*};
}

number_keys!(u32, u64, u128);

impl<K: IdKind> SortKey for Id<K> {
    fn write(&self, to: &mut KeyWriter) {
        to.add(self.uuid().as_bytes());
    }

    fn compare(&self, other: &Self) -> Ordering {
        self.uuid().as_u128().cmp(&other.uuid().as_u128())
    }
}

macro_rules! text_id_keys {
    ($($id:ty),*) => {$(
        impl SortKey for $id {
            /// Writes the id and a zero terminator. Ids contain no control characters, so an id sorts before any longer
            /// id that starts with it.
            fn write(&self, to: &mut KeyWriter) {
                to.add(self.as_bytes());
                to.add(&[0]);
            }

            fn compare(&self, other: &Self) -> Ordering {
                self.cmp(other)
            }
        }
    )*};
}

text_id_keys!(ElementId, TenantId, UserId);

impl SortKey for String {
    /// Writes the text and the terminator `[0, 0]`. A zero byte within the text is escaped as `[0, 1]`.
    fn write(&self, to: &mut KeyWriter) {
        for (number, part) in self.as_bytes().split(|byte| *byte == 0).enumerate() {
            if number > 0 {
                to.add(&[0, 1]);
            }
            to.add(part);
        }
        to.add(&[0, 0]);
    }

    fn compare(&self, other: &Self) -> Ordering {
        self.cmp(other)
    }
}

impl SortKey for NodeId {
    fn write(&self, to: &mut KeyWriter) {
        self.number().write(to);
    }

    fn compare(&self, other: &Self) -> Ordering {
        self.cmp(other)
    }
}

impl SortKey for SubjectId {
    fn write(&self, to: &mut KeyWriter) {
        self.number().write(to);
    }

    fn compare(&self, other: &Self) -> Ordering {
        self.cmp(other)
    }
}

impl SortKey for Timestamp {
    fn write(&self, to: &mut KeyWriter) {
        // Inverts the sign bit, so that negative numbers come first.
        (self.millis().cast_unsigned() ^ (1 << 63)).write(to);
    }

    fn compare(&self, other: &Self) -> Ordering {
        self.cmp(other)
    }
}

impl<K: SortKey> SortKey for Option<K> {
    fn write(&self, to: &mut KeyWriter) {
        to.add(&[self.is_some().into()]);
        self.iter().for_each(|key| key.write(to));
    }

    fn compare(&self, other: &Self) -> Ordering {
        self.as_ref().zip(other.as_ref()).map_or_else(|| self.is_some().cmp(&other.is_some()), |(a, b)| a.compare(b))
    }
}

impl<A: SortKey, B: SortKey> SortKey for (A, B) {
    fn write(&self, to: &mut KeyWriter) {
        self.0.write(to);
        self.1.write(to);
    }

    fn compare(&self, other: &Self) -> Ordering {
        self.0.compare(&other.0).then_with(|| self.1.compare(&other.1))
    }
}

impl<A: SortKey, B: SortKey, C: SortKey> SortKey for (A, B, C) {
    fn write(&self, to: &mut KeyWriter) {
        self.0.write(to);
        self.1.write(to);
        self.2.write(to);
    }

    fn compare(&self, other: &Self) -> Ordering {
        self.0.compare(&other.0).then_with(|| self.1.compare(&other.1)).then_with(|| self.2.compare(&other.2))
    }
}
