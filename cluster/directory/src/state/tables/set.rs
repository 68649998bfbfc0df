//! A table without values.

use std::fmt;
use std::ops::RangeBounds;

use super::{Merge, SortKey, Table};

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

    /// Replaces the key that a record had in this index with the one that it has now.
    pub(crate) fn replace(&mut self, [old, new]: [Option<K>; 2]) {
        if old.as_ref().zip(new.as_ref()).is_some_and(|(old, new)| old.compare(new).is_eq()) {
            return;
        }
        old.iter().for_each(|key| self.remove(key));
        new.into_iter().for_each(|key| self.insert(key));
    }

    pub(crate) fn first_from(&self, key: &K) -> Option<&K> {
        self.0.first_from(key).map(|(key, ())| key)
    }

    pub(crate) fn last_up_to(&self, key: &K) -> Option<&K> {
        self.0.last_up_to(key).map(|(key, ())| key)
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
