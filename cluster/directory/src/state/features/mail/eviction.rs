//! Selects the emails to evict when there are too many.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};

use crate::model::MailId;
use crate::state::State;

impl State {
    /// Selects up to `count` emails to evict from `mails`, which is sorted oldest first. It picks the oldest emails of
    /// the meeting creator with the most emails. Eviction is rare and batched, so it needs no index.
    pub(super) fn mails_to_evict(&self, mut mails: Vec<MailId>, count: usize) -> Vec<MailId> {
        if !self.evicts_fairly() || count == 0 {
            mails.truncate(count);
            return mails;
        }
        let mut by_creator: BTreeMap<_, Vec<MailId>> = BTreeMap::new();
        for mail in mails.into_iter().filter_map(|id| self.mail(id)) {
            let creator = self.listed_meeting(mail.meeting).map(|meeting| meeting.creator.clone());
            by_creator.entry((&mail.tenant, creator)).or_default().push(mail.id);
        }
        oldest_of_largest(by_creator.values().map(Vec::as_slice), count)
    }
}

/// Takes `count` items in total, always removing the first item of whichever list is longest.
fn oldest_of_largest<'l, T: Ord + Copy + 'l>(lists: impl Iterator<Item = &'l [T]>, count: usize) -> Vec<T> {
    let mut lists: BinaryHeap<(usize, Reverse<&[T]>)> = lists.map(|list| (list.len(), Reverse(list))).collect();
    let next = || {
        let (_, Reverse(list)) = lists.pop()?;
        let (oldest, rest) = list.split_first()?;
        lists.push((rest.len(), Reverse(rest)));
        Some(*oldest)
    };
    std::iter::from_fn(next).take(count).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_list_loses_its_oldest_items() {
        let lists: [&[u32]; 2] = [&[1, 2], &[3, 4, 5, 6, 7]];
        assert_eq!(oldest_of_largest(lists.into_iter(), 3), [3, 4, 5]);
        assert_eq!(oldest_of_largest(lists.into_iter(), 9), [3, 4, 5, 1, 6, 2, 7]);
    }
}
