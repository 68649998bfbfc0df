//! The tables of a kind of content, and the check that no table with rows of meetings is left undeclared.

use super::kinds::{DECLARATIONS, OTHER_TABLES};
use crate::model::{MailId, MeetingId, NodeId, ParticipantId, RoomId};
use crate::state::State;
use crate::state::tables::{MeetingKey, Merge, SortKey, Table};

/// What the shared rules do with the rows of a kind, without knowing their types. [`tables!`] generates it.
pub(crate) struct Tables {
    pub(crate) names: &'static [&'static str],
    pub(crate) len: fn(&State) -> usize,
    /// Copies the rows of a meeting from the second state into the first.
    pub(crate) copy: fn(&mut State, &State, MeetingId),
    /// Combines the rows that can leave memory, and their indexes, with those of another state.
    pub(crate) merge: fn(&mut State, &State, Merge),
    /// Lists the uncounted changes of parents.
    pub(crate) parents: fn(&State, &mut Vec<ChangedParent>),
    /// Lists the uncounted changes of references to participants.
    pub(crate) references: fn(&State, &mut dyn FnMut(Reference)),
    /// Whether all rows belong to an existing meeting or parent.
    pub(crate) have_owners: fn(&State) -> bool,
}

/// The kind and the id of a record to which the rows of another table belong.
pub(crate) type Parent = (u32, u128);

/// A parent with its meeting, or `None` if it was deleted.
pub(crate) type ChangedParent = (Parent, Option<MeetingId>);

/// A row's reference to a participant that was added (1) or removed (-1).
pub(crate) type Reference = (Owner, ParticipantId, i64);

/// What a row belongs to.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Owner {
    Meeting(MeetingId),
    Parent(Parent),
    /// The row is not counted.
    Nobody,
}

/// A key whose first component says what the row belongs to.
pub(crate) trait OwnedKey {
    fn owner(&self) -> Owner;
}

impl OwnedKey for MeetingId {
    fn owner(&self) -> Owner {
        Owner::Meeting(*self)
    }
}

impl<A: OwnedKey, B> OwnedKey for (A, B) {
    fn owner(&self) -> Owner {
        self.0.owner()
    }
}

macro_rules! uncounted_keys {
    ($($id:ty),+) => {$(
        impl OwnedKey for $id {
            fn owner(&self) -> Owner {
                Owner::Nobody
            }
        }
    )+};
}

// A meeting has one small row for its room, and one for its audience on each node. The mail queue has its own limits.
uncounted_keys!(RoomId, NodeId, MailId);

/// Declares `TABLES` for a kind of content. Each table has one of these forms:
///
/// - `table => names`: its keys begin with the meeting's id.
/// - `table of parent(Id) => names`: they begin with the id of a row of `parent`, whose key is `(MeetingId, Id)`.
/// - `table in memory => names`: its rows stay while the meeting is archived, and the archive has a copy.
///
/// `names` is `nobody`, or a closure in parentheses that returns the participants to whom a key and value refer. The
/// records of these participants are not evicted. `indexes` are the fields of the index that are derived from the rows
/// that leave memory.
macro_rules! tables {
    ($kind:ident {
        $($table:ident $(of $parent:ident($id:ty))? $(in $memory:ident)? => $names:tt,)+
    } $(indexes: $($index:ident),+)?) => {
        const TABLES: $crate::state::content::tables::Tables = $crate::state::content::tables::Tables {
            names: &[$(stringify!($table)),+],
            len: |state| [$(state.$table.len()),+].iter().sum(),
            copy: |rows, whole, meeting| { $(tables!(@copy rows, whole, meeting, $table $(, $parent)?);)+ },
            merge: |state, other, merge| {
                $(tables!(@moved $($memory)? { state.$table.merge(&other.$table, merge); });)+
                $($(state.index.$index.merge(&other.index.$index, merge);)+)?
            },
            parents: |_state, _all| { $($(if _state.$parent.has_uncounted() {
                let parent = |id: &$id| ($crate::state::ContentKind::$kind as u32, id.uuid().as_u128());
                _all.extend(_state.$parent.uncounted().map(|((meeting, id), _, now)| (parent(id), now.map(|_| *meeting))));
            })?)+ },
            references: |_state, _all| { $(tables!(@names _state.$table, _all, $names);)+ },
            have_owners: |state| {
                $(tables!(@moved $($memory)? { if !tables!(@owned state, $table $(, $parent)?) { return false; } });)+
                true
            },
        };
        $($(impl $crate::state::content::tables::OwnedKey for $id {
            fn owner(&self) -> $crate::state::content::tables::Owner {
                $crate::state::content::tables::Owner::Parent(($crate::state::ContentKind::$kind as u32, self.uuid().as_u128()))
            }
        })?)+
    };
    (@moved memory $code:block) => {};
    (@moved $code:block) => { $code };
    (@copy $rows:ident, $whole:ident, $meeting:ident, $table:ident) => {
        $rows.$table.copy_prefixed(&$whole.$table, &$meeting)
    };
    (@copy $rows:ident, $whole:ident, $meeting:ident, $table:ident, $parent:ident) => {
        $rows.$parent.keys().for_each(|(_, id)| $rows.$table.copy_prefixed(&$whole.$table, id))
    };
    (@names $state:ident.$table:ident, $all:ident, nobody) => {};
    (@names $state:ident.$table:ident, $all:ident, ($names:expr)) => {
        if $state.$table.has_uncounted() {
            $state.$table.list_references($all, $names);
        }
    };
    (@owned $state:ident, $table:ident) => { $state.$table.belongs_to_meetings_of($state) };
    (@owned $state:ident, $table:ident, $parent:ident) => {{
        let parents: std::collections::BTreeSet<_> = $state.$parent.keys().map(|(_, id)| id).collect();
        $state.$table.keys().all(|(id, _)| parents.contains(id))
    }};
}
pub(crate) use tables;

impl<K: OwnedKey + SortKey + Clone + Send + Sync + 'static, V: Clone + Send + Sync + 'static> Table<K, V> {
    pub(crate) fn list_references(&self, all: &mut dyn FnMut(Reference), names: fn(&K, &V) -> Vec<ParticipantId>) {
        for (key, before, now) in self.uncounted() {
            for (value, change) in [(before, -1), (now, 1)] {
                let named = value.map(|value| names(key, value)).unwrap_or_default();
                named.into_iter().for_each(|who| all((key.owner(), who, change)));
            }
        }
    }

    pub(crate) fn belongs_to_meetings_of(&self, state: &State) -> bool {
        let mut known = None;
        self.keys().all(|key| {
            let Owner::Meeting(id) = key.owner() else { return false };
            known.replace(id) == Some(id) || state.meetings.contains_key(&id)
        })
    }
}

/// How long the rows of a table without content last.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Lifetime {
    Occurrence,
    Meeting,
}

/// Declares the tables that have rows of meetings but no content.
macro_rules! other_tables {
    (archived: $($archived:ident),+; resident: $($resident:ident),+; live: $($live:ident),+;) => {
        pub(super) const OTHER_TABLES: &[(&str, super::tables::Lifetime)] = &[
            $((stringify!($archived), super::tables::Lifetime::Meeting),)+
            $((stringify!($resident), super::tables::Lifetime::Meeting),)+
            $((stringify!($live), super::tables::Lifetime::Occurrence),)+
        ];

        impl crate::state::State {
            /// Copies the rows of a meeting that move into its archive and are no content.
            pub(crate) fn copy_records(&mut self, whole: &Self, meeting: crate::model::MeetingId) {
                $(self.$archived.copy_prefixed(&whole.$archived, &meeting);)+
            }

            pub(crate) fn merge_records(&mut self, other: &Self, merge: crate::state::tables::Merge) {
                $(self.$archived.merge(&other.$archived, merge);)+
            }
        }
    };
}
pub(super) use other_tables;

/// The fallback for the tables whose keys don't begin with a meeting's id.
pub(crate) trait OtherKey {
    const HAS_MEETING_KEY: bool = false;
}

impl<K, V> OtherKey for Table<K, V> {}

impl<K: MeetingKey, V> Table<K, V> {
    pub(crate) const HAS_MEETING_KEY: bool = true;
}

/// How many kinds of content and other tables have this name.
pub(crate) const fn declarations_of(table: &str) -> usize {
    let (mut count, mut other, mut kind) = (0, 0, 0);
    while other < OTHER_TABLES.len() {
        count += OTHER_TABLES[other].0.eq_ignore_ascii_case(table) as usize;
        other += 1;
    }
    while kind < DECLARATIONS.len() {
        let mut names = DECLARATIONS[kind].tables.names;
        while let [name, rest @ ..] = names {
            count += name.eq_ignore_ascii_case(table) as usize;
            names = rest;
        }
        kind += 1;
    }
    count
}
