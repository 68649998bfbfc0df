//! Persistent ordered maps, which are cheap to clone. [`pages`] describes their layout.
//!
//! A write can clone the neighbours of its entry, so large values belong in an [`Arc`].

pub(crate) mod digest;
mod key;
mod pages;
pub(crate) mod rows;
mod set;

#[cfg(test)]
mod tests;

use std::any::Any;
use std::collections::BTreeMap;
use std::fmt;
use std::marker::PhantomData;
use std::ops::{Bound, RangeBounds};
use std::sync::Arc;

use key::Key;
pub(crate) use key::{KeyWriter, SortKey};
use pages::{Cursor, Diff, Page, Pages, Range, shrink};
pub(crate) use set::Set;

use crate::model::MeetingId;

/// The number of entries by which a page's allocation grows. Doubling it would leave a quarter of the memory unused.
const GROWTH: usize = 2;

/// How the entries of another table are combined with a table.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Merge {
    Add,
    Remove,
    /// Keep only the entries of the other table. This takes constant time, and is not recorded in the journal.
    Replace,
}

/// A persistent ordered map. Clones share their common parts.
pub(crate) struct Table<K, V> {
    /// `None` until the first write.
    content: Option<Arc<Content>>,
    /// Whether the usage counters include this table, which then keeps a journal.
    is_counted: bool,
    kinds: PhantomData<fn() -> (K, V)>,
}

#[derive(Clone)]
struct Content {
    pages: Pages,
    /// The keys that were written since [`Table::mark_counted`], each as `(K, Option<V>)` with its value at that time.
    journal: BTreeMap<Key, Arc<dyn Any + Send + Sync>>,
}

impl Content {
    fn new(empty: Page) -> Arc<Self> {
        Arc::new(Self { pages: Pages::new(empty), journal: BTreeMap::new() })
    }
}

/// The bound of a key's page, and the position in that page at which the key is or belongs.
type Place = (Option<Key>, Result<usize, usize>);

/// The parts of a [`Place`], with the entries of the page between them.
type Found<'t, T> = (Option<&'t Key>, &'t [T], Result<usize, usize>);

impl<K: SortKey + Clone + Send + Sync + 'static, V: Clone + Send + Sync + 'static> Table<K, V> {
    pub(crate) fn len(&self) -> usize {
        self.pages().map_or(0, Pages::len)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Whether one table is a clone of the other, and neither was written since. Takes constant time.
    pub(crate) fn is_same(&self, other: &Self) -> bool {
        self.content.as_ref().map(Arc::as_ptr) == other.content.as_ref().map(Arc::as_ptr)
    }

    pub(crate) fn get(&self, key: &K) -> Option<&V> {
        let (_, entries, at) = self.find(key);
        Some(&entries[at.ok()?].1)
    }

    /// Like [`Self::get`], for many keys in order. It searches the map, which allocates, only once per page.
    pub(crate) fn getter<'t>(&'t self) -> impl FnMut(K) -> Option<&'t V> {
        let mut page: &'t [(K, V)] = &[];
        move |key| {
            let mut at = page.binary_search_by(|(other, _)| other.compare(&key));
            if at.is_err() {
                (_, page, at) = self.find(&key);
            }
            Some(&page[at.ok()?].1)
        }
    }

    pub(crate) fn contains_key(&self, key: &K) -> bool {
        self.get(key).is_some()
    }

    /// Inserts a value, and returns the previous value for that key.
    pub(crate) fn insert(&mut self, key: K, value: V) -> Option<V> {
        let (bound, _, at) = self.find(&key);
        self.write((bound.cloned(), at), Some((key, value)))
    }

    /// Removes a key, and returns its value.
    pub(crate) fn remove(&mut self, key: &K) -> Option<V> {
        let (bound, _, at) = self.find(key);
        self.write((bound.cloned(), Ok(at.ok()?)), None)
    }

    /// Changes a value, starting with the default if the key is missing.
    pub(crate) fn change(&mut self, key: K, change: impl FnOnce(&mut V))
    where
        V: Default,
    {
        let (bound, entries, at) = self.find(&key);
        let mut value = at.map(|at| entries[at].1.clone()).unwrap_or_default();
        change(&mut value);
        self.write((bound.cloned(), at), Some((key, value)));
    }

    pub(crate) fn get_min(&self) -> Option<&(K, V)> {
        Range::new(self.pages(), &[], None).next().map(Cursor::entry)
    }

    pub(crate) fn get_max(&self) -> Option<&(K, V)> {
        Range::new(self.pages(), &[], None).next_back().map(Cursor::entry)
    }

    /// The first entry whose key is at least `key`.
    pub(crate) fn first_from(&self, key: &K) -> Option<&(K, V)> {
        Range::new(self.pages(), KeyWriter::of(key).bytes(), None).next().map(Cursor::entry)
    }

    /// The last entry whose key is at most `key`.
    pub(crate) fn last_up_to(&self, key: &K) -> Option<&(K, V)> {
        Range::new(self.pages(), &[], Some(KeyWriter::of(key).successor().bytes())).next_back().map(Cursor::entry)
    }

    pub(crate) fn iter(&self) -> impl DoubleEndedIterator<Item = (&K, &V)> {
        self.between(&KeyWriter::EMPTY, None)
    }

    pub(crate) fn keys(&self) -> impl DoubleEndedIterator<Item = &K> {
        self.iter().map(|(key, _)| key)
    }

    pub(crate) fn values(&self) -> impl DoubleEndedIterator<Item = &V> {
        self.iter().map(|(_, value)| value)
    }

    pub(crate) fn range(&self, range: impl RangeBounds<K>) -> impl DoubleEndedIterator<Item = (&K, &V)> {
        let start = match range.start_bound() {
            Bound::Included(key) => KeyWriter::of(key),
            Bound::Excluded(key) => KeyWriter::of(key).successor(),
            Bound::Unbounded => KeyWriter::EMPTY,
        };
        let end = match range.end_bound() {
            Bound::Included(key) => Some(KeyWriter::of(key).successor()),
            Bound::Excluded(key) => Some(KeyWriter::of(key)),
            Bound::Unbounded => None,
        };
        self.between(&start, end.as_ref())
    }

    /// The entries whose keys start with the component `first`, beginning after the key `after`.
    pub(crate) fn prefixed<P: SortKey>(
        &self,
        first: &P,
        after: Option<&K>,
    ) -> impl DoubleEndedIterator<Item = (&K, &V)> + use<'_, K, V, P> {
        let (first, after) = (KeyWriter::of(first), after.map(|key| KeyWriter::of(key).successor()));
        self.between(after.as_ref().unwrap_or(&first), first.end_of_prefix().as_ref())
    }

    /// Copies the entries of `other` whose keys start with the component `first`.
    pub(crate) fn copy_prefixed<P: SortKey>(&mut self, other: &Self, first: &P) {
        for (key, value) in other.prefixed(first, None) {
            self.insert(key.clone(), value.clone());
        }
    }

    pub(crate) fn merge(&mut self, other: &Self, merge: Merge) {
        match merge {
            Merge::Add => other.iter().for_each(|(key, value)| drop(self.insert(key.clone(), value.clone()))),
            Merge::Remove => other.keys().for_each(|key| drop(self.remove(key))),
            Merge::Replace => self.content.clone_from(&other.content),
        }
    }

    /// The entries that differ from `old`, with their previous and current value. Skips the pages that both maps share.
    pub(crate) fn changes<'t>(&'t self, old: &'t Self) -> impl Iterator<Item = (&'t K, Option<&'t V>, Option<&'t V>)>
    where
        V: PartialEq,
    {
        Diff::new(old.pages(), self.pages()).filter_map(|(old, new)| {
            let (old, new) = (old.map(Cursor::entry::<(K, V)>), new.map(Cursor::entry::<(K, V)>));
            let (before, now) = (old.map(|entry| &entry.1), new.map(|entry| &entry.1));
            (before != now).then_some((&new.or(old)?.0, before, now))
        })
    }

    /// The entries that were changed or removed since `old`, with their old values.
    pub(crate) fn changed_since<'t>(&'t self, old: &'t Self) -> impl Iterator<Item = (&'t K, &'t V)>
    where
        V: PartialEq,
    {
        self.changes(old).filter_map(|(key, before, _)| Some((key, before?)))
    }

    /// Whether [`Self::uncounted`] may return anything. This is much faster than asking it.
    pub(crate) fn has_uncounted(&self) -> bool {
        self.content.as_ref().is_some_and(|content| !self.is_counted || !content.journal.is_empty())
    }

    /// The entries that were written since [`Self::mark_counted`], with their previous and current value. Unlike
    /// [`Self::changes`], this needs no older version, which would make every write copy its page.
    pub(crate) fn uncounted(&self) -> impl Iterator<Item = (&K, Option<&V>, Option<&V>)> {
        let mut all = Range::new(self.pages().filter(|_| !self.is_counted), &[], None);
        let mut journal = self.content.as_ref().filter(|_| self.is_counted).map(|content| content.journal.values());
        std::iter::from_fn(move || {
            let Some(journal) = &mut journal else {
                return all.next().map(Cursor::entry::<(K, V)>).map(|(key, value)| (key, None, Some(value)));
            };
            let (key, before) = journal.next()?.downcast_ref::<(K, Option<V>)>().expect("the table's own types");
            Some((key, before.as_ref(), self.get(key)))
        })
    }

    pub(crate) fn mark_counted(&mut self) {
        self.is_counted = true;
        if let Some(content) = self.content.as_mut().filter(|content| !content.journal.is_empty()) {
            Arc::make_mut(content).journal.clear();
        }
    }

    /// Makes all entries count as new.
    pub(crate) const fn mark_uncounted(&mut self) {
        self.is_counted = false;
    }

    fn pages(&self) -> Option<&Pages> {
        self.content.as_ref().map(|content| &content.pages)
    }

    fn between(
        &self,
        start: &KeyWriter,
        end: Option<&KeyWriter>,
    ) -> impl DoubleEndedIterator<Item = (&K, &V)> + use<'_, K, V> {
        Range::new(self.pages(), start.bytes(), end.map(KeyWriter::bytes)).map(|cursor| {
            let (key, value) = cursor.entry::<(K, V)>();
            (key, value)
        })
    }

    fn find(&self, key: &K) -> Found<'_, (K, V)> {
        let Some(pages) = self.pages() else { return (None, &[], Err(0)) };
        let Cursor { bound, page, .. } = pages.only().unwrap_or_else(|| pages.find(KeyWriter::of(key).bytes()));
        let entries = page.entries::<(K, V)>();
        (bound, entries, entries.binary_search_by(|(other, _)| other.compare(key)))
    }

    /// Inserts, replaces or removes an entry, and returns the previous value.
    fn write(&mut self, (bound, at): Place, mut entry: Option<(K, V)>) -> Option<V> {
        let content = self.content.get_or_insert_with(|| Content::new(Page(Arc::new(Vec::<(K, V)>::new()))));
        let Content { pages, journal } = Arc::make_mut(content);
        let (is_counted, mut previous) = (self.is_counted, None);
        pages.change(bound.as_ref(), &mut |entries| {
            let entries = entries.downcast_mut::<Vec<(K, V)>>().expect("a table has only its own entries");
            let old = at.ok().map(|at| &entries[at]);
            if is_counted && let Some((key, _)) = old.or(entry.as_ref()) {
                let before = Arc::new((key.clone(), old.map(|(_, value)| value.clone())));
                journal.entry(Key::new(KeyWriter::of(key).bytes())).or_insert(before);
            }
            previous = write_at(entries, at, entry.take());
        });
        previous.map(|(_, value)| value)
    }
}

fn write_at<T>(entries: &mut Vec<T>, at: Result<usize, usize>, entry: Option<T>) -> Option<T> {
    match (at, entry) {
        (Ok(at), Some(entry)) => Some(std::mem::replace(&mut entries[at], entry)),
        (Ok(at), None) => {
            let removed = entries.remove(at);
            if entries.capacity() > 2 * entries.len() + GROWTH {
                shrink(entries);
            }
            Some(removed)
        }
        (Err(at), entry) => {
            if entries.len() == entries.capacity() {
                entries.reserve_exact(GROWTH);
            }
            entries.insert(at, entry?);
            None
        }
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
        Self { content: self.content.clone(), is_counted: self.is_counted, kinds: PhantomData }
    }
}

impl<K, V> Default for Table<K, V> {
    fn default() -> Self {
        Self { content: None, is_counted: false, kinds: PhantomData }
    }
}

impl<K, V> PartialEq for Table<K, V>
where
    K: SortKey + Clone + Send + Sync + 'static,
    V: Clone + PartialEq + Send + Sync + 'static,
{
    fn eq(&self, other: &Self) -> bool {
        self.len() == other.len() && self.changes(other).next().is_none()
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
