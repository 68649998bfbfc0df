//! The index of archived meetings: numbered lists of their ids.
//!
//! It has a dozen entries for each meeting, so the ids are packed into chunks. An entry then takes little more than its
//! 16 bytes. Unrelated lists can share a number, so callers must check the meetings that they find.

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

/// The lowest id, at which the first chunk of a list begins.
const FIRST: MeetingId = MeetingId::from_uuid(Uuid::nil());

/// The list of a tenant's meetings with a status.
pub(crate) fn list_of_status(tenant: &TenantId, status: MeetingStatus) -> u32 {
    (1 << 31) | (crc32fast::hash(tenant.as_str().as_bytes()) << 2) | status as u32
}

/// Sorted chunks of ids, by list and by the lowest id that belongs into the chunk.
#[derive(Debug, Clone, Default)]
pub(crate) struct Lists(Table<(u32, MeetingId), Arc<[MeetingId]>>);

/// Where chunks were split depends on the order of changes, so only the entries are compared.
impl PartialEq for Lists {
    fn eq(&self, other: &Self) -> bool {
        self.entries().eq(other.entries())
    }
}

impl Lists {
    fn entries(&self) -> impl Iterator<Item = (u32, MeetingId)> {
        self.0.iter().flat_map(|((list, _), ids)| ids.iter().map(|id| (*list, *id)))
    }

    /// The key and the ids of the chunk that an id belongs into.
    fn chunk(&self, list: u32, id: MeetingId) -> ((u32, MeetingId), Vec<MeetingId>) {
        let found = self.0.range((list, FIRST)..=(list, id)).next_back();
        found.map_or_else(|| ((list, FIRST), Vec::new()), |(key, ids)| (*key, ids.to_vec()))
    }

    pub(super) fn insert(&mut self, list: u32, id: MeetingId) {
        let (key, mut ids) = self.chunk(list, id);
        ids.insert(ids.partition_point(|other| *other < id), id);
        if ids.len() > CHUNK_IDS {
            let upper = ids.split_off(ids.len() / 2);
            self.0.insert((list, upper[0]), upper.into());
        }
        self.0.insert(key, ids.into());
    }

    pub(super) fn remove(&mut self, list: u32, id: MeetingId) {
        let (key, mut ids) = self.chunk(list, id);
        ids.retain(|other| *other != id);
        if ids.is_empty() {
            self.0.remove(&key)
        } else {
            self.0.insert(key, ids.into())
        };
    }

    /// The meetings in a list that are older than `before`, newest first.
    pub(crate) fn newest(&self, list: u32, before: Option<MeetingId>) -> impl Iterator<Item = MeetingId> + use<'_> {
        // No meeting has the largest possible id.
        let end = before.unwrap_or_else(|| MeetingId::from_uuid(Uuid::max()));
        let ids = self.0.range((list, FIRST)..=(list, end)).rev().flat_map(|(_, ids)| ids.iter().rev().copied());
        ids.skip_while(move |id| *id >= end)
    }

    pub(crate) fn with_unsent_files(&self) -> impl Iterator<Item = MeetingId> {
        self.newest(UNSENT_FILES, None)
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
        let Meeting { tenant, creator, invited, status, recurrence, meeting_type, .. } = archive.meeting();
        let named = invited.iter().map(String::as_str).chain([creator.as_str()]);
        let mut lists: BTreeSet<u32> = named.map(|name| list_of_name(&tenant, name)).collect();
        lists.extend(self.archived_people(id, archive).map(list_of_entry));
        lists.insert(list_of_status(&tenant, status));
        lists.extend((status == MeetingStatus::Scheduled && recurrence.is_some()).then_some(SERIES));
        let is_series = status == MeetingStatus::Scheduled && meeting_type == MeetingType::Recurring;
        lists.extend(is_series.then_some(WHOLE_SERIES));
        lists.extend(archive.unsent_since.map(|_| UNSENT_FILES));
        lists
    }

    /// Builds the index from the rows.
    pub(crate) fn rebuilt_archive_lists(&self) -> Lists {
        let mut lists: HashMap<u32, Vec<MeetingId>> = HashMap::new();
        for (id, archive) in self.archives.iter() {
            self.lists_of(*id, archive).into_iter().for_each(|list| lists.entry(list).or_default().push(*id));
        }
        let mut chunks = Table::default();
        for (list, ids) in lists {
            for chunk in ids.chunks(CHUNK_IDS) {
                chunks.insert((list, chunk[0]), chunk.into());
            }
        }
        Lists(chunks)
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
            changes in prop::collection::vec((0..3_u32, 1..40_u128), 0..200), before in 1..41_u128,
        ) {
            let (mut lists, mut set) = (Lists::default(), BTreeSet::new());
            for (list, number) in changes {
                if set.insert((list, meeting(number))) {
                    lists.insert(list, meeting(number));
                } else {
                    set.remove(&(list, meeting(number)));
                    lists.remove(list, meeting(number));
                }
            }
            prop_assert!(lists.entries().eq(set.iter().copied()));
            let expected = set.range((1, FIRST)..(1, meeting(before))).rev().map(|(_, id)| *id);
            prop_assert!(lists.newest(1, Some(meeting(before))).eq(expected));
        }
    }
}
