//! The usage counters. No feature reports what it stores: after each command, the ledger reads the journals of the
//! tables, and charges every changed row to its meeting.
//!
//! In a state that was just loaded, all rows count as new. The counters therefore depend only on the rows, and are never
//! stored or sent.

use std::collections::BTreeMap;

use super::Usage;
use super::guests::FormerGuests;
use super::pressure::HEAVY_BYTES_MIN;
use crate::format::Layout;
use crate::record::measure;
use crate::state::content::declarations;
use crate::state::content::tables::{OwnedKey, Owner, Parent};
use crate::state::invariant::ensure;
use crate::state::tables::{KeyWriter, Set, SortKey};
// The list of tables needs all types that the state imports.
use crate::state::*;

/// The bytes that are charged for a row in addition to its key and value. They stand for its entries in the table and
/// in the indexes, so that many small rows are not cheaper than a few large ones.
pub(crate) const ROW_BYTES: u64 = 256;

/// The counters, and what is needed to update them. Empty values are omitted, so that equal rows give equal ledgers.
#[derive(Debug, Clone, PartialEq, Default)]
pub(crate) struct Ledger {
    /// The version of the archives that the counters describe. It shares its rows with the state.
    archives: Table<MeetingId, Arc<Archive>>,
    /// The meeting of each parent, because the keys of its rows don't name it.
    parents: Table<Parent, MeetingId>,
    pub(super) charges: Table<MeetingId, Charge>,
    pub(super) users: Table<Payer, Usage>,
    /// The users by [`Usage::memory_bytes`], from [`HEAVY_BYTES_MIN`] on.
    by_memory: Set<(u64, TenantId, UserId)>,
    pub(super) tenants: Table<TenantId, Usage>,
    pub(super) total: Usage,
    pub(super) guests: FormerGuests,
}

/// What a meeting is charged, without its archive. The records of its objects and recordings are never archived.
#[derive(Debug, Clone, PartialEq, Default)]
pub(super) struct Charge {
    /// The size of its rows in memory and in segments, and of its files.
    size: Size,
    /// `None` unless the meeting is resident.
    payer: Option<Payer>,
}

impl Charge {
    fn usage(&self) -> Usage {
        let Size { rows, segments, files } = self.size;
        let (bytes, meetings) = ((rows + segments).cast_unsigned(), self.payer.is_some().into());
        Usage { meetings, bytes, memory_bytes: rows.cast_unsigned(), file_bytes: files.cast_unsigned() }
    }

    fn payer(&self, meeting: MeetingId, archives: &Table<MeetingId, Arc<Archive>>) -> Option<Payer> {
        self.payer.clone().or_else(|| archives.get(&meeting).map(|archive| archive.owner()))
    }
}

/// A size in bytes, or the change of one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
struct Size {
    rows: i64,
    segments: i64,
    files: i64,
}

/// The tenant and the creator of a meeting.
pub(super) type Payer = (TenantId, UserId);

/// For each payer, the usage to subtract and the usage to add.
type Bookings = BTreeMap<Payer, [Usage; 2]>;

/// Expands to the code only for tables whose rows belong to a meeting.
macro_rules! unless_kept {
    (kept, $code:expr) => {};
    ($fate:ident, $code:expr) => {
        $code
    };
}

macro_rules! counted_tables {
    ($($(#[$doc:meta])* $number:literal $(since $since:literal)?: $table:ident: $type:ty
        => $fate:ident $(($($argument:ident),+))?,)+) => {
        impl State {
            fn mark_tables_counted(&mut self) {
                $(unless_kept!($fate, self.$table.mark_counted());)+
            }

            fn mark_tables_uncounted(&mut self) {
                $(unless_kept!($fate, self.$table.mark_uncounted());)+
            }
        }

        impl Ledger {
            fn add_changed_rows(&self, state: &State, changes: &mut BTreeMap<MeetingId, Size>) {
                $(unless_kept!($fate, if state.$table.has_uncounted() {
                    self.add_changes_of(&state.$table, changes);
                });)+
            }
        }
    };
}

for_each_table!(counted_tables);

/// The bytes that are charged for a row.
pub(crate) fn row_bytes<K: SortKey, V: Layout>(key: &K, value: &V) -> u64 {
    ROW_BYTES + (KeyWriter::of(key).bytes().len() + measure(value).0) as u64
}

fn usage_of_archive(archive: &Archive) -> Usage {
    Usage { meetings: 1, bytes: archive.bytes, ..Usage::default() }
}

impl Ledger {
    /// Who pays for a meeting, resident or archived; `None` if the meeting does not exist.
    pub(super) fn payer(&self, meeting: MeetingId) -> Option<Payer> {
        self.charges.get(&meeting).cloned().unwrap_or_default().payer(meeting, &self.archives)
    }

    pub(super) fn usage(&self, meeting: MeetingId) -> Usage {
        let archived = self.archives.get(&meeting).map(|archive| usage_of_archive(archive));
        self.resident_usage(meeting) + archived.unwrap_or_default()
    }

    fn resident_usage(&self, meeting: MeetingId) -> Usage {
        self.charges.get(&meeting).map(Charge::usage).unwrap_or_default()
    }

    /// The highest [`Usage::memory_bytes`] of any user; 0 if it is below [`HEAVY_BYTES_MIN`].
    pub(super) fn largest_user_memory(&self) -> u64 {
        self.by_memory.iter().next_back().map_or(0, |(bytes, _, _)| *bytes)
    }

    pub(super) fn meeting_of(&self, owner: Owner) -> Option<MeetingId> {
        match owner {
            Owner::Meeting(meeting) => Some(meeting),
            Owner::Parent(parent) => self.parents.get(&parent).copied(),
            Owner::Nobody => None,
        }
    }

    fn update(&mut self, state: &State) {
        // New parents are needed to count their first rows, and deleted ones to subtract their last rows.
        let mut parents = Vec::new();
        declarations().for_each(|kind| (kind.tables.parents)(state, &mut parents));
        for (parent, meeting) in &parents {
            if let Some(meeting) = meeting {
                self.parents.insert(*parent, *meeting);
            }
        }
        let mut changes = self.changed_sizes(state);
        self.update_guests(state);
        for (parent, _) in parents.iter().filter(|(_, meeting)| meeting.is_none()) {
            self.parents.remove(parent);
        }
        let mut bookings = Bookings::new();
        if !state.archives.is_same(&self.archives) {
            self.add_changed_archives(state, &mut changes, &mut bookings);
        }
        for (meeting, change) in changes {
            self.charge(state, meeting, change, &mut bookings);
        }
        self.archives.clone_from(&state.archives);
        bookings.into_iter().for_each(|(payer, [old, new])| self.book(payer, old, new));
    }

    fn add_changed_archives(&self, state: &State, changes: &mut BTreeMap<MeetingId, Size>, bookings: &mut Bookings) {
        for (meeting, before, now) in state.archives.changes(&self.archives) {
            for (side, archive) in [before, now].into_iter().enumerate() {
                archive.iter().for_each(|one| add(bookings, one.owner(), side, usage_of_archive(one)));
            }
            if self.charges.contains_key(meeting) {
                changes.entry(*meeting).or_default();
            }
        }
    }

    /// Subtracts and adds a meeting as a whole, because an erasure changes who pays for it.
    fn charge(&mut self, state: &State, meeting: MeetingId, change: Size, bookings: &mut Bookings) {
        let old = self.charges.get(&meeting).cloned().unwrap_or_default();
        let Size { rows, segments, files } = old.size;
        let size = Size { rows: rows + change.rows, segments: segments + change.segments, files: files + change.files };
        let payer = if state.meetings.has_uncounted() {
            state.meetings.get(&meeting).map(|one| (one.tenant.clone(), one.creator.clone()))
        } else {
            old.payer.clone()
        };
        let new = Charge { size, payer };
        for (side, (charge, archives)) in [(&old, &self.archives), (&new, &state.archives)].into_iter().enumerate() {
            charge.payer(meeting, archives).into_iter().for_each(|payer| add(bookings, payer, side, charge.usage()));
        }
        if new != old {
            set(&mut self.charges, meeting, new);
        }
    }

    fn changed_sizes(&self, state: &State) -> BTreeMap<MeetingId, Size> {
        let mut changes = BTreeMap::new();
        self.add_changed_rows(state, &mut changes);
        if !state.segments.has_uncounted() && !state.objects.has_uncounted() {
            return changes;
        }
        for ((meeting, _), before, now) in state.segments.uncounted() {
            let [before, now] = [before, now].map(|segment| segment.map_or(0, |segment| segment.bytes.cast_signed()));
            changes.entry(*meeting).or_default().segments += now - before;
        }
        let objects = state.objects.uncounted();
        for ((meeting, _), before, now) in objects.filter(|((_, file), ..)| !is_archive_file(*file)) {
            let [before, now] = [before, now].map(|object| object.map_or(0, |object| object.size.cast_signed()));
            changes.entry(*meeting).or_default().files += now - before;
        }
        changes
    }

    fn add_changes_of<K, V>(&self, table: &Table<K, V>, changes: &mut BTreeMap<MeetingId, Size>)
    where
        K: OwnedKey + SortKey + Clone + Send + Sync + 'static,
        V: Layout + Clone + Send + Sync + 'static,
    {
        for (key, before, now) in table.uncounted() {
            if let Some(meeting) = self.meeting_of(key.owner()) {
                let bytes = |value: Option<&V>| value.map_or(0, |value| row_bytes(key, value).cast_signed());
                changes.entry(meeting).or_default().rows += bytes(now) - bytes(before);
            }
        }
    }

    /// Replaces a part of a user's usage, and of the totals of their tenant and the cluster.
    fn book(&mut self, payer: Payer, old: Usage, new: Usage) {
        if old == new {
            return;
        }
        let (tenant, user) = payer.clone();
        self.total = self.total + new - old;
        let of_tenant = self.tenants.get(&tenant).copied().unwrap_or_default();
        set(&mut self.tenants, tenant.clone(), of_tenant + new - old);
        let before = self.users.get(&payer).copied().unwrap_or_default();
        let now = before + new - old;
        set(&mut self.users, payer, now);
        self.by_memory.remove(&(before.memory_bytes, tenant.clone(), user.clone()));
        if now.memory_bytes >= HEAVY_BYTES_MIN {
            self.by_memory.insert((now.memory_bytes, tenant, user));
        }
    }
}

/// Adds to a payer's old usage (side 0) or new usage (side 1).
fn add(bookings: &mut Bookings, payer: Payer, side: usize, usage: Usage) {
    let sum = &mut bookings.entry(payer).or_default()[side];
    *sum = *sum + usage;
}

/// Sets a counter, or removes it if it is zero.
pub(super) fn set<K, V>(table: &mut Table<K, V>, key: K, value: V)
where
    K: SortKey + Clone + Send + Sync + 'static,
    V: Default + PartialEq + Clone + Send + Sync + 'static,
{
    if value == V::default() {
        table.remove(&key);
    } else {
        table.insert(key, value);
    }
}

impl State {
    /// Brings the counters up to date with the tables.
    pub(crate) fn count_changes(&mut self) {
        // A view keeps the counters of the state that it was made from.
        if self.index.whole.is_some() {
            return;
        }
        let mut ledger = std::mem::take(&mut self.ledger);
        ledger.update(self);
        self.ledger = ledger;
        self.mark_tables_counted();
    }

    /// The bytes of the rows that the current command has removed from a meeting so far.
    pub(crate) fn removed_bytes(&mut self, meeting: MeetingId) -> u64 {
        let before = self.ledger.resident_usage(meeting).bytes;
        self.count_changes();
        before.saturating_sub(self.ledger.resident_usage(meeting).bytes)
    }

    /// Checks that updating the counters gives the same result as counting all rows.
    pub(crate) fn check_ledger(&self) -> Result<(), String> {
        // Tests check after every command. Counting is slow and an error persists, so large states are sampled.
        if self.records() > 32 && !self.revision.is_multiple_of(16) {
            return Ok(());
        }
        let (mut updated, mut rebuilt, mut loaded) = (self.ledger.clone(), Ledger::default(), self.clone());
        updated.update(self);
        loaded.mark_tables_uncounted();
        rebuilt.update(&loaded);
        ensure(updated == rebuilt, || "the usage counters match the records".to_owned())
    }
}
