//! The layout of a table in memory: sorted pages of entries, in a persistent map.
//!
//! ```text
//! bounded: OrdMap   "f" ─► [a c f]   "m" ─► [g k]          last: [p q z]
//! ```
//!
//! A map entry takes about 200 bytes, which is why a page of entries shares one. Ids grow with time, so most writes go to
//! the last page, which is outside the map. Nothing here knows the types of keys and values, because instantiating
//! [`OrdMap`] for each table would double the compile time.
//!
//! **Invariant:** a page in the map is not empty. Its keys are at most its bound, and above the previous page's bound.

use std::any::Any;
use std::cmp::Ordering;
use std::ops::Bound;
use std::sync::Arc;

use imbl::OrdMap;
use imbl::ordmap::DiffItem;

use super::key::{Key, KeyWriter, SortKey};

/// A sorted list of entries of any type.
pub(super) trait Entries: Any + Send + Sync {
    fn count(&self) -> usize;

    fn key(&self, at: usize) -> KeyWriter;

    fn copy(&self) -> Page;

    /// Removes and returns the second half, if the list is longer than a page.
    fn split(&mut self) -> Option<Page>;
}

/// A page is split above this many entries or bytes. The first write to a shared page clones all of its entries.
const PAGE_ENTRIES: usize = if cfg!(test) { 4 } else { 32 };
const PAGE_BYTES: usize = 1024;

impl<K: SortKey + Clone + Send + Sync + 'static, V: Clone + Send + Sync + 'static> Entries for Vec<(K, V)> {
    fn count(&self) -> usize {
        self.len()
    }

    fn key(&self, at: usize) -> KeyWriter {
        KeyWriter::of(&self[at].0)
    }

    fn copy(&self) -> Page {
        // A page is copied for a write, which often adds an entry.
        let mut copy = Self::with_capacity(self.len() + 1);
        copy.extend_from_slice(self);
        Page(Arc::new(copy))
    }

    fn split(&mut self) -> Option<Page> {
        if self.len() <= (PAGE_BYTES / size_of::<(K, V)>()).clamp(3, PAGE_ENTRIES) {
            return None;
        }
        let second = self.split_off(self.len() / 2);
        shrink(self);
        Some(Page(Arc::new(second)))
    }
}

/// Frees the spare capacity. After `shrink_to_fit`, the allocator would keep a block that is still half used.
pub(super) fn shrink<T>(entries: &mut Vec<T>) {
    let mut exact = Vec::with_capacity(entries.len());
    exact.append(entries);
    *entries = exact;
}

#[derive(Clone)]
pub(super) struct Page(pub(super) Arc<dyn Entries>);

/// Pages are compared by pointer, which works because clones of a table share their unchanged pages.
impl PartialEq for Page {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Page {
    pub(super) fn entries<T: 'static>(&self) -> &Vec<T> {
        (&*self.0 as &dyn Any).downcast_ref().expect("a table has only its own entries")
    }

    fn make_mut(&mut self) -> &mut dyn Entries {
        if Arc::strong_count(&self.0) > 1 {
            *self = self.0.copy();
        }
        Arc::get_mut(&mut self.0).expect("the page is not shared")
    }

    /// The number of entries before `key`.
    fn rank(&self, key: &[u8]) -> usize {
        let (mut low, mut high) = (0, self.0.count());
        while low < high {
            let middle = low.midpoint(high);
            if self.0.key(middle).bytes() < key { low = middle + 1 } else { high = middle }
        }
        low
    }
}

/// The position of an entry, or the end of a page.
#[derive(Clone, Copy)]
pub(super) struct Cursor<'p> {
    /// The page's key in the map; `None` for the last page.
    pub(super) bound: Option<&'p Key>,
    pub(super) page: &'p Page,
    at: usize,
}

impl<'p> Cursor<'p> {
    pub(super) fn entry<T: 'static>(self) -> &'p T {
        &self.page.entries()[self.at]
    }

    fn key(self) -> KeyWriter {
        self.page.0.key(self.at)
    }

    fn seek(self, key: &[u8]) -> Self {
        Self { at: self.page.rank(key), ..self }
    }

    fn end(self) -> Self {
        Self { at: self.page.0.count(), ..self }
    }
}

#[derive(Clone)]
pub(super) struct Pages {
    bounded: OrdMap<Key, Page>,
    /// The largest key in the map.
    highest_bound: Option<Key>,
    last: Page,
    len: usize,
}

impl Pages {
    pub(super) fn new(empty: Page) -> Self {
        Self { bounded: OrdMap::new(), highest_bound: None, last: empty, len: 0 }
    }

    pub(super) const fn len(&self) -> usize {
        self.len
    }

    /// The start of the page to which a key belongs.
    pub(super) fn find(&self, key: &[u8]) -> Cursor<'_> {
        let key = self.highest_bound.as_ref().and_then(|highest| Some(Key::new(key)).filter(|key| key <= highest));
        self.start_of(key.and_then(|key| self.bounded.get_next(&key)))
    }

    /// The start of the page, if there is only one. A search then needs no encoded key.
    pub(super) fn only(&self) -> Option<Cursor<'_>> {
        self.highest_bound.is_none().then(|| self.start_of(None))
    }

    fn first(&self) -> Cursor<'_> {
        self.start_of(self.bounded.get_min().map(|(bound, page)| (bound, page)))
    }

    fn start_of<'p>(&'p self, bounded: Option<(&'p Key, &'p Page)>) -> Cursor<'p> {
        let (bound, page) = bounded.unzip();
        Cursor { bound, page: page.unwrap_or(&self.last), at: 0 }
    }

    /// Changes the entries of a page, and then splits or removes the page if necessary.
    pub(super) fn change(&mut self, bound: Option<&Key>, change: &mut dyn FnMut(&mut dyn Any)) {
        let page = bound.and_then(|bound| self.bounded.get_mut(bound)).unwrap_or(&mut self.last);
        let entries = page.make_mut();
        self.len -= entries.count();
        change(entries);
        self.len += entries.count();
        if let Some(second) = entries.split() {
            let bound = Key::between(entries.key(entries.count() - 1).bytes(), second.0.key(0).bytes());
            let first = std::mem::replace(page, second);
            self.bounded.insert(bound, first);
        } else if let Some(bound) = bound.filter(|_| entries.count() == 0) {
            self.bounded.remove(bound);
        } else {
            return;
        }
        self.highest_bound = self.bounded.get_max().map(|(bound, _)| bound.clone());
    }
}

/// Iterates over the entries between two positions.
pub(super) struct Range<'p>(Option<(&'p Pages, Cursor<'p>, Cursor<'p>)>);

impl<'p> Range<'p> {
    /// The entries from `start` up to, but not including, `end`.
    pub(super) fn new(pages: Option<&'p Pages>, start: &[u8], end: Option<&[u8]>) -> Self {
        Self(pages.filter(|_| end.is_none_or(|end| start < end)).map(|pages| {
            let front = if start.is_empty() { pages.first() } else { pages.find(start).seek(start) };
            let back = match end {
                Some(end) if front.bound.is_none_or(|bound| Key::new(end) <= *bound) => front.seek(end),
                Some(end) => pages.find(end).seek(end),
                None => pages.start_of(None).end(),
            };
            (pages, front, back)
        }))
    }
}

impl<'p> Iterator for Range<'p> {
    type Item = Cursor<'p>;

    fn next(&mut self) -> Option<Cursor<'p>> {
        let (pages, front, back) = self.0.as_mut()?;
        if front.page != back.page && front.at == front.page.0.count() {
            let later = (Bound::Excluded(front.bound?), Bound::Unbounded);
            *front = pages.start_of(pages.bounded.range::<_, Key>(later).next());
        }
        if front.page == back.page && front.at == back.at {
            return None;
        }
        let entry = *front;
        front.at += 1;
        Some(entry)
    }
}

impl DoubleEndedIterator for Range<'_> {
    fn next_back(&mut self) -> Option<Self::Item> {
        let (pages, front, back) = self.0.as_mut()?;
        if front.page != back.page && back.at == 0 {
            let end = back.bound.map_or(Bound::Unbounded, Bound::Excluded);
            *back = pages.start_of(pages.bounded.range::<_, Key>((Bound::Unbounded, end)).next_back()).end();
        }
        if front.page == back.page && front.at == back.at {
            return None;
        }
        back.at -= 1;
        Some(*back)
    }
}

/// Iterates over the entries in the pages that two versions don't share, as pairs of old and new entry with the same key.
pub(super) struct Diff<'p>([Vec<Cursor<'p>>; 2]);

impl<'p> Diff<'p> {
    pub(super) fn new(old: Option<&'p Pages>, new: Option<&'p Pages>) -> Self {
        let all = |of: Option<&'p Pages>| of.into_iter().flat_map(|of| of.bounded.values().chain([&of.last])).collect();
        let unshared = old.zip(new).map_or_else(|| [old, new].map(all), |(old, new)| unshared(old, new));
        // Each side is a stack with the next page on top.
        Self(unshared.map(|pages| {
            let pages = pages.into_iter().rev().filter(|page| page.0.count() > 0);
            pages.map(|page| Cursor { bound: None, page, at: 0 }).collect()
        }))
    }
}

fn unshared<'p>(old: &'p Pages, new: &'p Pages) -> [Vec<&'p Page>; 2] {
    let (mut before, mut after) = (Vec::new(), Vec::new());
    for item in old.bounded.diff(&new.bounded) {
        match item {
            DiffItem::Add(_, page) => after.push(page),
            DiffItem::Remove(_, page) => before.push(page),
            DiffItem::Update { old, new } => {
                before.push(old.1);
                after.push(new.1);
            }
        }
    }
    if old.last != new.last {
        before.push(&old.last);
        after.push(&new.last);
    }
    [before, after]
}

impl<'p> Iterator for Diff<'p> {
    type Item = (Option<Cursor<'p>>, Option<Cursor<'p>>);

    fn next(&mut self) -> Option<Self::Item> {
        let [old, new] = &mut self.0;
        let order = match (old.last(), new.last()) {
            (Some(old), Some(new)) => old.key().bytes().cmp(new.key().bytes()),
            (Some(_), None) => Ordering::Less,
            (None, Some(_)) => Ordering::Greater,
            (None, None) => return None,
        };
        let take = |side: &mut Vec<Cursor<'p>>, is_next: bool| {
            let entry = side.pop_if(|_| is_next)?;
            if entry.at + 1 < entry.page.0.count() {
                side.push(Cursor { at: entry.at + 1, ..entry });
            }
            Some(entry)
        };
        Some((take(old, order.is_le()), take(new, order.is_ge())))
    }
}
