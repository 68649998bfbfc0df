//! Fair eviction: a full list evicts the oldest entry of the writer who uses the most space, so that one writer can't
//! displace the entries of others.
//!
//! A guest can join as any number of participants. Writers are therefore grouped, and the largest group is chosen
//! first. Guests with the same network address form one group, and every other writer is a separate group. Ties go to
//! the writer with the oldest entry. Every operation takes logarithmic time.

use std::fmt::Debug;

use super::State;
use super::content::{ContentKind, Limit, declarations};
use super::index::Index;
use super::tables::{KeyWriter, Merge, Set, SortKey, Table};
use crate::model::{MeetingId, Participant, ParticipantId, Pseudonym};

/// A set of writers that eviction treats as a single writer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Group {
    /// The writer is a group of its own.
    Single,
    /// The kinds of webhook events of the meeting with this id.
    Meeting(u128),
    /// The guests with the same network address.
    Network(Pseudonym),
    /// Erased people, and guests whose address is not known.
    Unknown,
}

impl SortKey for Group {
    fn write(&self, to: &mut KeyWriter) {
        match self {
            Self::Meeting(meeting) => (0_u32, *meeting).write(to),
            Self::Network(network) => (1_u32, network.number()).write(to),
            Self::Unknown => 2_u32.write(to),
            Self::Single => 3_u32.write(to),
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Writer {
    pub(crate) id: u128,
    pub(crate) group: Group,
}

impl Writer {
    /// The writer used for applications, and for entries that don't record their writer.
    pub(crate) const UNNAMED: Self = Self::single(u128::MAX);

    pub(crate) const fn single(id: u128) -> Self {
        Self { id, group: Group::Single }
    }

    pub(crate) fn of(participant: &Participant) -> Self {
        let id = participant.id.uuid().as_u128();
        match (participant.device.network, participant.user.as_ref().or(participant.device.owner.as_ref())) {
            (Some(network), _) => Self { id, group: Group::Network(network) },
            (None, Some(_)) => Self::single(id),
            (None, None) => Self { id, group: Group::Unknown },
        }
    }
}

/// The total size of a set of entries.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct Size {
    pub(crate) count: usize,
    /// The size in bytes. It is counted only for lists that have a byte limit.
    pub(crate) bytes: usize,
}

impl Size {
    pub(crate) const ONE: Self = Self { count: 1, bytes: 0 };

    /// A fixed weight that is added to each entry's size in bytes. It is chosen so that the chat's count limit and byte
    /// limit have about equal influence.
    const ENTRY_WEIGHT: usize = 400;

    const fn weight(self) -> u64 {
        (self.count * Self::ENTRY_WEIGHT + self.bytes) as u64
    }

    /// The total after replacing the size `old` with `new`.
    const fn replace(self, old: Self, new: Self) -> Self {
        Self { count: self.count + new.count - old.count, bytes: self.bytes + new.bytes - old.bytes }
    }
}

/// A sort key that puts the highest weight first. Ties are broken by the entry that would be evicted next.
type Rank = (u64, u128);

/// The evictable entries of each list, by writer. `L` identifies a list. Entry numbers increase over time.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct EvictionIndex<L: SortKey + Clone + Debug + Send + Sync + 'static> {
    totals: Table<L, Size>,
    /// Entry sizes, keyed by list, writer and entry number.
    entries: Table<(L, u128, u128), Size>,
    writers: Table<(L, u128), (Group, Size, Rank)>,
    /// This set and `groups` leave out single writers, who are the common case.
    ranked_writers: Set<((L, Group), Rank, u128)>,
    groups: Table<(L, Group), (Size, Rank)>,
    /// The groups by rank, each with its largest writer.
    ranked_groups: Set<(L, Rank, u128)>,
}

impl<L: SortKey + Clone + Debug + Send + Sync + 'static> Default for EvictionIndex<L> {
    fn default() -> Self {
        Self {
            totals: Table::default(),
            entries: Table::default(),
            writers: Table::default(),
            ranked_writers: Set::default(),
            groups: Table::default(),
            ranked_groups: Set::default(),
        }
    }
}

/// The next entry to evict from a list.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Victim {
    pub(crate) entry: u128,
    pub(crate) writer: u128,
    /// The weight of the writer's group.
    pub(crate) weight: u64,
}

impl<L: SortKey + Clone + Debug + Send + Sync + 'static> EvictionIndex<L> {
    pub(crate) fn total(&self, list: &L) -> Size {
        self.totals.get(list).copied().unwrap_or_default()
    }

    /// The size of the entries of a writer's group.
    pub(crate) fn share(&self, list: &L, Writer { id, group }: Writer) -> Size {
        let share = if group == Group::Single {
            self.writers.get(&(list.clone(), id)).map(|(_, share, _)| *share)
        } else {
            self.groups.get(&(list.clone(), group)).map(|(share, _)| *share)
        };
        share.unwrap_or_default()
    }

    /// The total size of each list that has entries.
    pub(crate) fn totals(&self) -> impl Iterator<Item = (&L, &Size)> {
        self.totals.iter()
    }

    /// The oldest entry of the largest writer in the largest group.
    pub(crate) fn victim(&self, list: &L) -> Option<Victim> {
        let (_, (lightness, entry), writer) = self.ranked_groups.prefixed(list).next()?;
        Some(Victim { entry: *entry, writer: *writer, weight: u64::MAX - lightness })
    }

    /// Adds an entry or changes its size; `None` removes it.
    pub(crate) fn set(&mut self, list: &L, writer: Writer, entry: u128, size: Option<Size>) {
        let key = (list.clone(), writer.id, entry);
        let old = match size {
            Some(size) => self.entries.insert(key, size),
            None => self.entries.remove(&key),
        };
        if old == size {
            return;
        }
        let (old, new) = (old.unwrap_or_default(), size.unwrap_or_default());
        match self.total(list).replace(old, new) {
            Size { count: 0, .. } => self.totals.remove(list),
            total => self.totals.insert(list.clone(), total),
        };
        let key = (list.clone(), writer.id);
        let known = self.writers.get(&key).map(|(_, share, (_, oldest))| (*share, *oldest));
        let (share, oldest) = known.unwrap_or_else(|| (Size::default(), entry));
        let share = share.replace(old, new);
        let oldest = if share.count == 0 {
            None
        } else if size.is_none() && entry == oldest {
            self.entries.first_from(&(key.0, key.1, entry)).map(|((_, _, next), _)| *next)
        } else {
            Some(oldest.min(entry))
        };
        self.rank_writer(list, writer, share, oldest);
    }

    /// Moves a writer into another group.
    pub(crate) fn regroup(&mut self, list: &L, writer: Writer) {
        if let Some((group, share, (_, oldest))) = self.writers.get(&(list.clone(), writer.id)).copied() {
            self.rank_writer(list, Writer { group, ..writer }, Size::default(), None);
            self.rank_writer(list, writer, share, Some(oldest));
        }
    }

    /// Combines this index with one that has other lists.
    pub(crate) fn merge(&mut self, other: &Self, merge: Merge) {
        let Self { totals, entries, writers, ranked_writers, groups, ranked_groups } = other;
        self.totals.merge(totals, merge);
        self.entries.merge(entries, merge);
        self.writers.merge(writers, merge);
        self.ranked_writers.merge(ranked_writers, merge);
        self.groups.merge(groups, merge);
        self.ranked_groups.merge(ranked_groups, merge);
    }

    /// Removes all entries of a list.
    pub(crate) fn clear(&mut self, list: &L) {
        let all = self.writers.prefixed(list, None).map(|((_, id), (group, _, _))| Writer { id: *id, group: *group });
        for writer in all.collect::<Vec<Writer>>() {
            self.rank_writer(list, writer, Size::default(), None);
        }
        for key in self.entries.prefixed(list, None).map(|(key, _)| key.clone()).collect::<Vec<_>>() {
            self.entries.remove(&key);
        }
        self.totals.remove(list);
    }

    /// Updates the total size and the oldest entry of a writer within their group.
    fn rank_writer(&mut self, list: &L, Writer { id, group }: Writer, share: Size, oldest: Option<u128>) {
        let key = (list.clone(), id);
        let rank = oldest.map(|oldest| (u64::MAX - share.weight(), oldest));
        let before = match rank {
            Some(rank) => self.writers.insert(key, (group, share, rank)),
            None => self.writers.remove(&key),
        };
        if group == Group::Single {
            before.iter().for_each(|(_, _, rank)| self.ranked_groups.remove(&(list.clone(), *rank, id)));
            rank.into_iter().for_each(|rank| self.ranked_groups.insert((list.clone(), rank, id)));
            return;
        }
        let of_group = (list.clone(), group);
        let largest = |shares: &Self| {
            let first = shares.ranked_writers.prefixed(&of_group).next();
            first.map(|(_, (_, entry), writer)| (*entry, *writer))
        };
        let mut sum = Size::default();
        if let Some(((size, rank), (_, writer))) = self.groups.get(&of_group).copied().zip(largest(self)) {
            self.ranked_groups.remove(&(list.clone(), rank, writer));
            sum = size;
        }
        before.iter().for_each(|(_, _, rank)| self.ranked_writers.remove(&(of_group.clone(), *rank, id)));
        rank.into_iter().for_each(|rank| self.ranked_writers.insert((of_group.clone(), rank, id)));
        let sum = sum.replace(before.map(|(_, share, _)| share).unwrap_or_default(), share);
        if let Some((entry, writer)) = largest(self) {
            let rank = (u64::MAX - sum.weight(), entry);
            self.ranked_groups.insert((list.clone(), rank, writer));
            self.groups.insert(of_group, (sum, rank));
        } else {
            self.groups.remove(&of_group);
        }
    }
}

/// One of the lists of a kind of content that are subject to eviction. Content of a recording on hold is exempt.
///
/// Private and anonymous entries need separate lists. Otherwise, the eviction of public entries would reveal who writes
/// them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct List(pub(crate) ContentKind, pub(crate) u8);

impl SortKey for List {
    fn write(&self, to: &mut KeyWriter) {
        ((self.0 as u32) << u8::BITS | u32::from(self.1)).write(to);
    }
}

/// An entry in a list of a meeting.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Evictable {
    pub(crate) list: (MeetingId, List),
    pub(crate) writer: Writer,
    pub(crate) entry: u128,
    pub(crate) size: Size,
    pub(crate) is_held: bool,
}

impl EvictionIndex<(MeetingId, List)> {
    pub(crate) fn add(&mut self, Evictable { list, writer, entry, size, is_held }: Evictable) {
        self.set(&list, writer, entry, (!is_held).then_some(size));
    }

    pub(crate) fn remove(&mut self, Evictable { list, writer, entry, .. }: Evictable) {
        self.set(&list, writer, entry, None);
    }

    /// Updates the writer's group after a participant record has changed.
    pub(crate) fn change_participant(&mut self, old: Option<&Participant>, new: Option<&Participant>) {
        let Some(one) = new.or(old) else { return };
        let writer = |record: Option<&Participant>| record.map_or_else(|| unknown_writer(one.id), Writer::of);
        if writer(old) != writer(new) {
            self.lists_of(one.meeting).iter().for_each(|list| self.regroup(list, writer(new)));
        }
    }

    pub(crate) fn clear_meeting(&mut self, meeting: MeetingId) {
        self.lists_of(meeting).iter().for_each(|list| self.clear(list));
    }

    fn lists_of(&self, meeting: MeetingId) -> Vec<(MeetingId, List)> {
        self.totals.prefixed(&meeting, None).map(|(list, _)| *list).collect()
    }
}

/// A writer without a participant record.
const fn unknown_writer(id: ParticipantId) -> Writer {
    Writer { id: id.uuid().as_u128(), group: Group::Unknown }
}

impl State {
    /// Whether full lists evict from their largest writer. Older cluster versions evict the oldest entry.
    pub(crate) fn evicts_fairly(&self) -> bool {
        self.cluster_version() >= 3
    }

    /// The entries in all lists of a meeting. `index` determines which entries are protected by a hold.
    pub(crate) fn shares_of<'s>(&'s self, index: &'s Index, meeting: MeetingId) -> impl Iterator<Item = Evictable> {
        declarations().flat_map(move |kind| match kind.limit {
            Limit::Evicts { entries, .. } => entries(self, index, meeting),
            Limit::OnWrite => Vec::new(),
        })
    }

    pub(crate) fn writer(&self, meeting: MeetingId, participant: Option<ParticipantId>) -> Writer {
        participant
            .map_or(Writer::UNNAMED, |id| self.participant(meeting, id).map_or_else(|| unknown_writer(id), Writer::of))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;

    fn writer(id: u128) -> Writer {
        if id < 3 { Writer { id, group: Group::Network(Pseudonym::new(7)) } } else { Writer::single(id) }
    }

    proptest! {
        #[test]
        fn the_victim_is_the_oldest_entry_of_the_largest_writer_of_the_largest_group(
            steps in prop::collection::vec((0..30_u128, prop::option::of(0..3_usize)), 1..60),
        ) {
            let (mut shares, mut stored) = (EvictionIndex::<u32>::default(), BTreeMap::new());
            for (entry, bytes) in steps {
                let size = bytes.map(|bytes| Size { count: 1, bytes: bytes * 400 });
                shares.set(&0, writer(entry % 6), entry, size);
                stored.insert(entry, size.map_or(0, Size::weight));
                let sum = |is_selected: &dyn Fn(Writer) -> bool| -> u64 {
                    stored.iter().filter(|(entry, _)| is_selected(writer(**entry % 6))).map(|(_, weight)| weight).sum()
                };
                let Some(victim) = shares.victim(&0) else {
                    prop_assert_eq!(&shares, &EvictionIndex::default());
                    prop_assert_eq!(sum(&|_| true), 0);
                    continue;
                };
                let chosen = writer(victim.writer);
                let together = |one: Writer, other: Writer| one == other || one.id.max(other.id) < 3;
                for other in (0..6).map(writer) {
                    prop_assert!(sum(&|one| together(one, other)) <= sum(&|one| together(one, chosen)));
                    prop_assert!(!together(other, chosen) || sum(&|one| one == other) <= sum(&|one| one == chosen));
                }
                let oldest = stored.iter().find(|(entry, weight)| **entry % 6 == chosen.id && **weight > 0);
                prop_assert_eq!(oldest.map(|(entry, _)| *entry), Some(victim.entry));
            }
            shares.clear(&0);
            prop_assert_eq!(shares, EvictionIndex::default());
        }
    }
}
