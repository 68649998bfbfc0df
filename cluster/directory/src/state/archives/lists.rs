//! The index of archived meetings: numbered lists of their ids.
//!
//! It has an entry for each participant of each meeting. So an entry is only the number of a slot that has the id, and
//! entries are stored in chunks: one takes little more than its four bytes. Unrelated lists can share a number, so
//! callers must check the meetings that they find.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use uuid::Uuid;

use super::Archive;
use super::people::{list_of_entry, list_of_name};
use crate::model::{Meeting, MeetingId, MeetingStatus, MeetingType, TenantId};
use crate::state::State;
use crate::state::tables::Table;

/// The maximum number of ids in a chunk. A change copies one chunk.
const CHUNK_IDS: usize = if cfg!(test) { 4 } else { 256 };

/// The list of recurring meetings that can start again. The lists of names have smaller numbers.
const SERIES: u32 = 1 << 30;

/// The list of meetings with files that were never sent.
const UNSENT_FILES: u32 = SERIES + 1;

/// The list of series that cluster version 3 has archived as a whole, with or without a recurrence rule.
const WHOLE_SERIES: u32 = SERIES + 2;

/// The list of meetings that were archived with several files before files were packed.
const LOOSE_FILES: u32 = SERIES + 3;

/// The usual number of objects of a recording: its index, its joined parts and its composite.
const OBJECTS_PER_RECORDING: usize = 3;

/// The lowest id, at which the first chunk of a list begins.
const FIRST: MeetingId = MeetingId::from_uuid(Uuid::nil());

/// The list of a tenant's meetings with a status.
pub(crate) fn list_of_status(tenant: &TenantId, status: MeetingStatus) -> u32 {
    (1 << 31) | (crc32fast::hash(tenant.as_str().as_bytes()) << 2) | status as u32
}

#[derive(Debug, Clone, Default)]
pub(crate) struct Lists {
    /// Chunks of slots in the order of their ids, by list and by the lowest id that belongs into the chunk.
    chunks: Table<(u32, MeetingId), Arc<[u32]>>,
    /// The meeting in each slot.
    ids: Table<u32, MeetingId>,
}

/// Slots and the borders of chunks depend on the order of changes, so only the entries are compared.
impl PartialEq for Lists {
    fn eq(&self, other: &Self) -> bool {
        self.entries().eq(other.entries())
    }
}

impl Lists {
    fn entries(&self) -> impl Iterator<Item = (u32, MeetingId)> {
        self.chunks.iter().flat_map(move |((list, _), slots)| slots.iter().map(move |slot| (*list, self.id(*slot))))
    }

    fn id(&self, slot: u32) -> MeetingId {
        *self.ids.get(&slot).expect("a slot is freed only after it has left its lists")
    }

    fn new_slot(&mut self, id: MeetingId) -> u32 {
        let slot = self.ids.get_max().map_or(0, |(last, _)| last + 1);
        self.ids.insert(slot, id);
        slot
    }

    /// The key and the slots of the chunk that an id belongs into, and the id's position among them.
    fn chunk(&self, list: u32, id: MeetingId) -> ((u32, MeetingId), Vec<u32>, Result<usize, usize>) {
        let found = self.chunks.range((list, FIRST)..=(list, id)).next_back();
        let (key, slots) = found.map_or_else(|| ((list, FIRST), Vec::new()), |(key, slots)| (*key, slots.to_vec()));
        let position = slots.binary_search_by_key(&id, |slot| self.id(*slot));
        (key, slots, position)
    }

    pub(super) fn insert(&mut self, id: MeetingId, lists: BTreeSet<u32>) {
        let slot = self.new_slot(id);
        for list in lists {
            let (key, mut slots, Ok(position) | Err(position)) = self.chunk(list, id);
            slots.insert(position, slot);
            if slots.len() > CHUNK_IDS {
                let upper = slots.split_off(slots.len() / 2);
                let lowest = self.id(upper[0]);
                self.chunks.insert((list, lowest), upper.into());
            }
            self.chunks.insert(key, slots.into());
        }
    }

    pub(super) fn remove(&mut self, id: MeetingId, lists: BTreeSet<u32>) {
        let mut freed = None;
        // The objects that put the meeting into `LOOSE_FILES` may be deleted by now.
        for list in lists.into_iter().chain([LOOSE_FILES]) {
            let (key, mut slots, Ok(position)) = self.chunk(list, id) else { continue };
            freed = Some(slots.remove(position));
            if slots.is_empty() {
                self.chunks.remove(&key);
            } else {
                self.chunks.insert(key, slots.into());
            }
        }
        if let Some(slot) = freed {
            self.ids.remove(&slot);
        }
    }

    /// The meetings in a list that are older than `before`, newest first.
    pub(crate) fn newest(&self, list: u32, before: Option<MeetingId>) -> impl Iterator<Item = MeetingId> + use<'_> {
        // No meeting has the largest possible id.
        let end = before.unwrap_or_else(|| MeetingId::from_uuid(Uuid::max()));
        let slots = self.chunks.range((list, FIRST)..=(list, end)).rev().flat_map(|(_, all)| all.iter().rev().copied());
        slots.filter_map(self.ids.getter()).copied().skip_while(move |id| *id >= end)
    }

    pub(crate) fn with_unsent_files(&self) -> impl Iterator<Item = MeetingId> {
        self.newest(UNSENT_FILES, None)
    }

    pub(super) fn with_loose_files(&self) -> impl Iterator<Item = MeetingId> {
        self.newest(LOOSE_FILES, None)
    }
}

impl State {
    /// The archived meetings that recur and can start again.
    pub fn archived_series(&self) -> impl Iterator<Item = Meeting> {
        self.index.archived.newest(SERIES, None).filter_map(|id| Some(self.listed_meeting(id)?.into_owned()))
    }

    /// The series that are archived as a whole, and therefore need the storage to start.
    pub fn series_to_migrate(&self) -> impl Iterator<Item = MeetingId> {
        self.index.archived.newest(WHOLE_SERIES, None)
    }

    /// The lists that an archive is in.
    pub(super) fn lists_of(&self, id: MeetingId, archive: &Archive) -> BTreeSet<u32> {
        let Meeting { tenant, creator, invited, status, recurrence, meeting_type, idle, .. } = archive.meeting();
        let named = invited.iter().map(String::as_str).chain([creator.as_str()]);
        let mut lists: BTreeSet<u32> = named.map(|name| list_of_name(&tenant, name)).collect();
        lists.extend(self.archived_people(id, archive).map(list_of_entry));
        lists.insert(list_of_status(&tenant, status));
        // A dormant series has run out, and belongs in one archive.
        let is_planned = status == MeetingStatus::Scheduled && idle.is_none();
        lists.extend((is_planned && recurrence.is_some()).then_some(SERIES));
        let is_series = is_planned && meeting_type == MeetingType::Recurring;
        lists.extend(is_series.then_some(WHOLE_SERIES));
        lists.extend(archive.unsent_since.map(|_| UNSENT_FILES));
        // Only the archive says which objects are files.
        let recorded = || OBJECTS_PER_RECORDING * self.recordings(id).count();
        let has_loose_files = !archive.is_packed && self.objects.prefixed(&id, None).nth(recorded() + 1).is_some();
        lists.extend(has_loose_files.then_some(LOOSE_FILES));
        lists
    }

    /// Builds the index from the rows.
    pub(crate) fn rebuilt_archive_lists(&self) -> Lists {
        let (mut index, mut lists) = (Lists::default(), HashMap::<u32, Vec<u32>>::new());
        for (id, archive) in self.archives.iter() {
            let slot = index.new_slot(*id);
            self.lists_of(*id, archive).into_iter().for_each(|list| lists.entry(list).or_default().push(slot));
        }
        for (list, slots) in lists {
            for chunk in slots.chunks(CHUNK_IDS) {
                let lowest = index.id(chunk[0]);
                index.chunks.insert((list, lowest), chunk.into());
            }
        }
        index
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::state::tests::meeting;

    proptest! {
        #[test]
        fn lists_behave_like_sorted_sets(
            changes in prop::collection::vec((prop::collection::btree_set(0..3_u32, 1..3), 1..40_u128), 0..200),
            before in 1..41_u128,
        ) {
            let (mut lists, mut set) = (Lists::default(), BTreeSet::new());
            for (new, number) in changes {
                let id = meeting(number);
                let old: BTreeSet<u32> = (0..3).filter(|list| set.remove(&(*list, id))).collect();
                if old.is_empty() {
                    set.extend(new.iter().map(|list| (*list, id)));
                    lists.insert(id, new);
                } else {
                    lists.remove(id, old);
                }
            }
            prop_assert_eq!(lists.ids.len(), set.iter().map(|(_, id)| id).collect::<BTreeSet<_>>().len());
            prop_assert!(lists.entries().eq(set.iter().copied()));
            let expected = set.range((1, FIRST)..(1, meeting(before))).rev().map(|(_, id)| *id);
            prop_assert!(lists.newest(1, Some(meeting(before))).eq(expected));
        }
    }
}
