//! Persistent ordered maps, which are cheap to clone.
//!
//! All tables share one instantiation of [`imbl::OrdMap`], with byte keys. Instantiating that large generic type
//! separately for each of the forty tables took half of the compile time.

pub(crate) mod digest;
pub(crate) mod rows;

use std::any::Any;
use std::fmt;
use std::marker::PhantomData;
use std::ops::{Bound, RangeBounds};
use std::sync::Arc;

use imbl::OrdMap;
use imbl::ordmap::DiffItem;

use crate::model::{
    DeliveryId, ElementId, FileId, InvitationId, KeyId, MailId, MeetingId, MessageId, NodeId, ParticipantId, PollId,
    QuestionId, RecordingId, RoomId, SubjectId, TenantId, Timestamp, UserId, WebhookId, WhiteboardId,
};

/// The maximum size of a key that is stored inline, in bytes: enough for two UUIDs and a number.
const SHORT: usize = 40;

/// An encoded key. Encoded keys sort in the same order as the original keys.
#[derive(Clone)]
pub(crate) enum Key {
    Short(u8, [u8; SHORT]),
    Long(Arc<[u8]>),
}

impl Key {
    pub(crate) fn of<K: SortKey>(key: &K) -> Self {
        let mut writer = KeyWriter { length: 0, short: [0; SHORT], long: Vec::new() };
        key.write(&mut writer);
        match u8::try_from(writer.length) {
            Ok(length) if writer.long.is_empty() => Self::Short(length, writer.short),
            Ok(_) | Err(_) => Self::Long(writer.long.into()),
        }
    }

    pub(crate) fn bytes(&self) -> &[u8] {
        match self {
            Self::Short(length, bytes) => &bytes[..usize::from(*length)],
            Self::Long(bytes) => bytes,
        }
    }
}

impl Key {
    /// The first key after all keys with this prefix; `None` if there is none.
    fn end_of_prefix(&self) -> Option<Self> {
        let last = self.bytes().iter().rposition(|byte| *byte < u8::MAX)?;
        let mut end = self.bytes()[..=last].to_vec();
        end[last] += 1;
        Some(Self::Long(end.into()))
    }
}

impl PartialEq for Key {
    fn eq(&self, other: &Self) -> bool {
        self.bytes() == other.bytes()
    }
}

impl Eq for Key {}

impl PartialOrd for Key {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Key {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        self.bytes().cmp(other.bytes())
    }
}

/// Encodes a key.
pub(crate) struct KeyWriter {
    length: usize,
    short: [u8; SHORT],
    /// The whole key, if it is longer than [`SHORT`] bytes.
    long: Vec<u8>,
}

impl KeyWriter {
    fn add(&mut self, bytes: &[u8]) {
        let end = self.length + bytes.len();
        if self.long.is_empty() {
            if let Some(place) = self.short.get_mut(self.length..end) {
                place.copy_from_slice(bytes);
                self.length = end;
                return;
            }
            self.long.extend_from_slice(&self.short[..self.length]);
        }
        self.long.extend_from_slice(bytes);
        self.length = end;
    }
}

/// A key with an encoding that preserves its order.
pub(crate) trait SortKey {
    fn write(&self, to: &mut KeyWriter);
}

macro_rules! number_keys {
    ($($number:ty),*) => {$(
        impl SortKey for $number {
            fn write(&self, to: &mut KeyWriter) {
                to.add(&self.to_be_bytes());
            }
        }
    )*};
}

number_keys!(u32, u64, u128);

macro_rules! id_keys {
    ($($id:ty),*) => {$(
        impl SortKey for $id {
            fn write(&self, to: &mut KeyWriter) {
                to.add(self.uuid().as_bytes());
            }
        }
    )*};
}

id_keys!(
    DeliveryId,
    FileId,
    InvitationId,
    KeyId,
    MailId,
    MeetingId,
    MessageId,
    ParticipantId,
    PollId,
    QuestionId,
    RecordingId,
    RoomId,
    WebhookId,
    WhiteboardId
);

macro_rules! text_id_keys {
    ($($id:ty),*) => {$(
        impl SortKey for $id {
            /// Writes the id and a zero terminator. Ids contain no control characters, so an id sorts before any longer
            /// id that starts with it.
            fn write(&self, to: &mut KeyWriter) {
                to.add(self.as_str().as_bytes());
                to.add(&[0]);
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
}

impl SortKey for NodeId {
    fn write(&self, to: &mut KeyWriter) {
        self.number().write(to);
    }
}

impl SortKey for SubjectId {
    fn write(&self, to: &mut KeyWriter) {
        self.number().write(to);
    }
}

impl SortKey for Timestamp {
    fn write(&self, to: &mut KeyWriter) {
        // Inverts the sign bit, so that negative numbers come first.
        (self.millis().cast_unsigned() ^ (1 << 63)).write(to);
    }
}

impl<K: SortKey> SortKey for Option<K> {
    fn write(&self, to: &mut KeyWriter) {
        to.add(&[self.is_some().into()]);
        self.iter().for_each(|key| key.write(to));
    }
}

impl<A: SortKey, B: SortKey> SortKey for (A, B) {
    fn write(&self, to: &mut KeyWriter) {
        self.0.write(to);
        self.1.write(to);
    }
}

impl<A: SortKey, B: SortKey, C: SortKey> SortKey for (A, B, C) {
    fn write(&self, to: &mut KeyWriter) {
        self.0.write(to);
        self.1.write(to);
        self.2.write(to);
    }
}

/// A type-erased key-value pair.
#[derive(Clone)]
struct Entry(Arc<dyn Any + Send + Sync>);

/// Entries are compared by pointer, which works because clones of a map share their unchanged entries.
impl PartialEq for Entry {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Entry {
    fn pair<K: 'static, V: 'static>(&self) -> &(K, V) {
        self.0.downcast_ref().expect("a table has only its own entries")
    }
}

/// How the entries of another table are combined with a table.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Merge {
    Add,
    Remove,
    /// Keep only the entries of the other table. This takes constant time.
    Replace,
}

/// A persistent ordered map. Clones share their common parts.
pub(crate) struct Table<K, V> {
    entries: OrdMap<Key, Entry>,
    kinds: PhantomData<fn() -> (K, V)>,
}

impl<K: SortKey + Clone + Send + Sync + 'static, V: Clone + Send + Sync + 'static> Table<K, V> {
    pub(crate) fn len(&self) -> usize {
        self.entries.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    pub(crate) fn get(&self, key: &K) -> Option<&V> {
        self.entries.get(&Key::of(key)).map(|entry| &entry.pair::<K, V>().1)
    }

    pub(crate) fn contains_key(&self, key: &K) -> bool {
        self.entries.contains_key(&Key::of(key))
    }

    /// Inserts a value, and returns the previous value for that key.
    pub(crate) fn insert(&mut self, key: K, value: V) -> Option<V> {
        let before = self.entries.insert(Key::of(&key), Entry(Arc::new((key, value))));
        before.map(|entry| entry.pair::<K, V>().1.clone())
    }

    /// Removes a key, and returns its value.
    pub(crate) fn remove(&mut self, key: &K) -> Option<V> {
        self.entries.remove(&Key::of(key)).map(|entry| entry.pair::<K, V>().1.clone())
    }

    /// Changes a value, starting with the default if the key is missing.
    pub(crate) fn change(&mut self, key: K, change: impl FnOnce(&mut V))
    where
        V: Default,
    {
        let mut value = self.get(&key).cloned().unwrap_or_default();
        change(&mut value);
        self.insert(key, value);
    }

    pub(crate) fn get_min(&self) -> Option<&(K, V)> {
        self.entries.get_min().map(|(_, entry)| entry.pair())
    }

    pub(crate) fn get_max(&self) -> Option<&(K, V)> {
        self.entries.get_max().map(|(_, entry)| entry.pair())
    }

    pub(crate) fn iter(&self) -> impl DoubleEndedIterator<Item = (&K, &V)> {
        self.entries.values().map(|entry| entry.pair()).map(|(key, value)| (key, value))
    }

    pub(crate) fn keys(&self) -> impl DoubleEndedIterator<Item = &K> {
        self.iter().map(|(key, _)| key)
    }

    pub(crate) fn values(&self) -> impl DoubleEndedIterator<Item = &V> {
        self.iter().map(|(_, value)| value)
    }

    pub(crate) fn range(&self, range: impl RangeBounds<K>) -> impl DoubleEndedIterator<Item = (&K, &V)> {
        let bound = |bound: Bound<&K>| bound.map(Key::of);
        let entries = self.entries.range((bound(range.start_bound()), bound(range.end_bound())));
        entries.map(|(_, entry)| entry.pair()).map(|(key, value)| (key, value))
    }

    /// The entries whose keys start with the component `first`, beginning after the key `after`.
    pub(crate) fn prefixed<P: SortKey>(
        &self,
        first: &P,
        after: Option<&K>,
    ) -> impl DoubleEndedIterator<Item = (&K, &V)> + use<'_, K, V, P> {
        let first = Key::of(first);
        let end = first.end_of_prefix().map_or(Bound::Unbounded, Bound::Excluded);
        let start = after.map_or(Bound::Included(first), |after| Bound::Excluded(Key::of(after)));
        self.entries.range((start, end)).map(|(_, entry)| entry.pair()).map(|(key, value)| (key, value))
    }

    /// Copies the entries of `other` whose keys start with the component `first`. Both tables share them.
    pub(crate) fn copy_prefixed<P: SortKey>(&mut self, other: &Self, first: &P) {
        let first = Key::of(first);
        let end = first.end_of_prefix().map_or(Bound::Unbounded, Bound::Excluded);
        let entries = other.entries.range((Bound::Included(first), end));
        self.entries.extend(entries.map(|(key, entry)| (key.clone(), entry.clone())));
    }

    pub(crate) fn merge(&mut self, other: &Self, merge: Merge) {
        match merge {
            Merge::Add => self.entries.extend(other.entries.iter().map(|(key, entry)| (key.clone(), entry.clone()))),
            Merge::Remove => other.entries.keys().for_each(|key| drop(self.entries.remove(key))),
            Merge::Replace => self.entries = other.entries.clone(),
        }
    }

    /// The entries that were written since `old`, with their previous and current value. Skips the parts that both maps
    /// share.
    pub(crate) fn diff<'t>(&'t self, old: &'t Self) -> impl Iterator<Item = (&'t Key, Option<&'t V>, Option<&'t V>)> {
        let value = |entry: &'t Entry| &entry.pair::<K, V>().1;
        old.entries.diff(&self.entries).map(move |item| match item {
            DiffItem::Add(key, new) => (key, None, Some(value(new))),
            DiffItem::Update { old: (_, old), new: (key, new) } => (key, Some(value(old)), Some(value(new))),
            DiffItem::Remove(key, old) => (key, Some(value(old)), None),
        })
    }

    /// Like `diff`, but with the original keys.
    pub(crate) fn changes<'t>(&'t self, old: &'t Self) -> impl Iterator<Item = (&'t K, Option<&'t V>, Option<&'t V>)> {
        let (key, value) = (|entry: &'t Entry| &entry.pair::<K, V>().0, |entry: &'t Entry| &entry.pair::<K, V>().1);
        old.entries.diff(&self.entries).map(move |item| match item {
            DiffItem::Add(_, new) => (key(new), None, Some(value(new))),
            DiffItem::Update { old: (_, old), new: (_, new) } => (key(new), Some(value(old)), Some(value(new))),
            DiffItem::Remove(_, old) => (key(old), Some(value(old)), None),
        })
    }

    /// The entries that were replaced or removed since `old`, with their old values.
    pub(crate) fn changed_since<'t>(&'t self, old: &'t Self) -> impl Iterator<Item = (&'t K, &'t V)> {
        let before = old.entries.diff(&self.entries).filter_map(|item| match item {
            DiffItem::Add(..) => None,
            DiffItem::Update { old: (_, entry), .. } | DiffItem::Remove(_, entry) => Some(entry.pair::<K, V>()),
        });
        before.map(|(key, value)| (key, value))
    }
}

/// A key that begins with the id of a meeting.
pub(crate) trait MeetingKey {}

impl MeetingKey for MeetingId {}
impl<A: MeetingKey, B> MeetingKey for (A, B) {}

impl<K: MeetingKey + SortKey + Clone + Send + Sync + 'static, V: Clone + Send + Sync + 'static> Table<K, V> {
    /// Removes all entries of a meeting.
    pub(crate) fn remove_meeting(&mut self, meeting: MeetingId) {
        for key in self.prefixed(&meeting, None).map(|(key, _)| key.clone()).collect::<Vec<K>>() {
            self.remove(&key);
        }
    }
}

impl<K, V> Clone for Table<K, V> {
    fn clone(&self) -> Self {
        Self { entries: self.entries.clone(), kinds: PhantomData }
    }
}

impl<K, V> Default for Table<K, V> {
    fn default() -> Self {
        Self { entries: OrdMap::new(), kinds: PhantomData }
    }
}

impl<K, V> PartialEq for Table<K, V>
where
    K: SortKey + Clone + Send + Sync + 'static,
    V: Clone + PartialEq + Send + Sync + 'static,
{
    fn eq(&self, other: &Self) -> bool {
        self.len() == other.len() && other.diff(self).all(|(_, one, other)| one == other)
    }
}

impl<K, V> fmt::Debug for Table<K, V>
where
    K: SortKey + Clone + fmt::Debug + Send + Sync + 'static,
    V: Clone + fmt::Debug + Send + Sync + 'static,
{
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

impl<K, V> FromIterator<(K, V)> for Table<K, V>
where
    K: SortKey + Clone + Send + Sync + 'static,
    V: Clone + Send + Sync + 'static,
{
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        let mut table = Self::default();
        entries.into_iter().for_each(|(key, value)| drop(table.insert(key, value)));
        table
    }
}

/// A persistent ordered set.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Set<K: SortKey + Clone + fmt::Debug + Send + Sync + 'static>(Table<K, ()>);

impl<K: SortKey + Clone + fmt::Debug + Send + Sync + 'static> Set<K> {
    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    pub(crate) fn contains(&self, key: &K) -> bool {
        self.0.contains_key(key)
    }

    pub(crate) fn insert(&mut self, key: K) {
        self.0.insert(key, ());
    }

    pub(crate) fn remove(&mut self, key: &K) {
        self.0.remove(key);
    }

    pub(crate) fn merge(&mut self, other: &Self, merge: Merge) {
        self.0.merge(&other.0, merge);
    }

    pub(crate) fn get_min(&self) -> Option<&K> {
        self.0.get_min().map(|(key, ())| key)
    }

    pub(crate) fn iter(&self) -> impl DoubleEndedIterator<Item = &K> {
        self.0.keys()
    }

    pub(crate) fn range(&self, range: impl RangeBounds<K>) -> impl DoubleEndedIterator<Item = &K> {
        self.0.range(range).map(|(key, ())| key)
    }

    /// The keys that begin with `first`, the first component of a tuple.
    pub(crate) fn prefixed<P: SortKey>(&self, first: &P) -> impl DoubleEndedIterator<Item = &K> + use<'_, K, P> {
        self.0.prefixed(first, None).map(|(key, ())| key)
    }
}

impl<K: SortKey + Clone + fmt::Debug + Send + Sync + 'static> Default for Set<K> {
    fn default() -> Self {
        Self(Table::default())
    }
}

impl<K: SortKey + Clone + fmt::Debug + Send + Sync + 'static> FromIterator<K> for Set<K> {
    fn from_iter<I: IntoIterator<Item = K>>(keys: I) -> Self {
        Self(keys.into_iter().map(|key| (key, ())).collect())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use uuid::Uuid;

    use super::*;

    fn sorts<K: SortKey + Ord>(one: &K, other: &K) {
        assert_eq!(Key::of(one).cmp(&Key::of(other)), one.cmp(other));
    }

    proptest! {
        #[test]
        fn encoded_keys_keep_their_order(
            texts in any::<[String; 2]>(), numbers in any::<[u64; 2]>(), times in any::<[i64; 2]>(), none in any::<bool>(),
        ) {
            let id = |number| ParticipantId::from_uuid(Uuid::from_u128(u128::from(number) << 40));
            let key = |place: usize| {
                let text = texts[place].clone();
                let some = (place == 0 || !none).then_some(numbers[place]);
                ((text.clone(), some), (Timestamp::from_millis(times[place]), id(numbers[place]), text))
            };
            sorts(&key(0), &key(1));
            sorts(&key(0).1, &key(1).1);
            sorts(&(texts[0].clone(), numbers[0]), &(format!("{}\0", texts[0]), numbers[1]));
        }
    }

    #[test]
    fn clones_are_independent_and_diff_returns_changes() {
        let old: Table<u64, String> = (0..1000).map(|number| (number, number.to_string())).collect();
        let mut new = old.clone();
        new.remove(&7);
        new.insert(2000, "new".to_owned());
        new.change(8, |value| value.push('!'));
        let diff: Vec<_> = new.diff(&old).map(|(_, old, new)| (old.cloned(), new.cloned())).collect();
        let text = |text: &str| Some(text.to_owned());
        assert_eq!(diff, [(text("7"), None), (text("8"), text("8!")), (None, text("new"))]);
        assert_eq!((old.get(&7), old.len(), new.len()), (Some(&"7".to_owned()), 1000, 1000));
        assert_eq!(old.range(998..).map(|(key, _)| *key).collect::<Vec<_>>(), [998, 999]);
        assert_ne!(old, new);
    }
}
