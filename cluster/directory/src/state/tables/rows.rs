//! Converts the state to and from rows, the form in which it is kept in the store and in snapshots.
//!
//! A row consists of a key (the table number, then the record's key in big-endian order) and a [`crate::record`]. There
//! are no rows for the index, which is derived from the records.

use super::{KeyWriter, SortKey, Table};
use crate::format::examples::{Examples, Lines, add, hex};
use crate::format::{Layout, struct_layout};
use crate::model::{ElementId, Id, IdKind, MailPause, NodeId, SubjectId, TenantId, Timestamp, UserId};
use crate::record::{RecordError, decode, encode_value};
use crate::state::{State, Totals, for_each_table};

/// The scalar fields of the state, which are stored as one row.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Header {
    revision: u64,
    now: Timestamp,
    trimmed: u64,
    totals: Totals,
    forgot_at: u64,
    cluster_version: u8,
    mail_pause: Option<MailPause>,
}

struct_layout!(Header { revision, now, trimmed, totals, forgot_at } since 2 { cluster_version, mail_pause });
struct_layout!(Totals { created_at, meetings, participants } since 2 { recordings });

/// The stored key and value of a record.
pub type Row = (Vec<u8>, Vec<u8>);

/// The change of a row between two states.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Change {
    pub key: Vec<u8>,
    /// The old value; `None` for a new row.
    pub before: Option<Vec<u8>>,
    /// The new value; `None` for a deleted row.
    pub after: Option<Vec<u8>>,
}

/// The table number of the [`Header`].
const HEADER: u8 = 1;

/// Why rows can't be converted to a state.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RowError {
    /// This version of the program doesn't know the table.
    #[error("row of unknown table {0}")]
    UnknownTable(u8),
    /// The key is invalid for its table.
    #[error("key of table {0} is malformed")]
    Key(u8),
    /// The value is not a valid record.
    #[error("row of table {0}: {1}")]
    Record(u8, RecordError),
}

/// A key that can be decoded from its [`SortKey`] bytes.
trait RowKey: SortKey + Sized {
    /// Decodes the key and removes it from the front of `bytes`.
    fn read(bytes: &mut &[u8]) -> Option<Self>;
}

fn take<const N: usize>(bytes: &mut &[u8]) -> Option<[u8; N]> {
    let (head, rest) = bytes.split_first_chunk::<N>()?;
    *bytes = rest;
    Some(*head)
}

macro_rules! number_key {
    ($($number:ty),*) => {$(
        impl RowKey for $number {
            fn read(bytes: &mut &[u8]) -> Option<Self> {
                take(bytes).map(Self::from_be_bytes)
            }
        }
    )*};
}

number_key!(u32, u64, u128);

impl<K: IdKind> RowKey for Id<K> {
    fn read(bytes: &mut &[u8]) -> Option<Self> {
        take(bytes).map(|bytes| Self::from_uuid(uuid::Uuid::from_bytes(bytes)))
    }
}

macro_rules! text_key {
    ($($id:ty),*) => {$(
        impl RowKey for $id {
            fn read(bytes: &mut &[u8]) -> Option<Self> {
                let end = bytes.iter().position(|byte| *byte == 0)?;
                let (text, rest) = bytes.split_at(end);
                *bytes = &rest[1..];
                std::str::from_utf8(text).ok()?.parse().ok()
            }
        }
    )*};
}

text_key!(ElementId, TenantId, UserId);

/// Only for names without zero bytes, which need no escapes.
impl RowKey for String {
    fn read(bytes: &mut &[u8]) -> Option<Self> {
        let (text, rest) = bytes.split_at(bytes.iter().position(|byte| *byte == 0)?);
        *bytes = rest.strip_prefix(&[0, 0])?;
        Self::from_utf8(text.to_vec()).ok()
    }
}

impl RowKey for Timestamp {
    fn read(bytes: &mut &[u8]) -> Option<Self> {
        u64::read(bytes).map(|key| Self::from_millis((key ^ (1 << 63)).cast_signed()))
    }
}

impl RowKey for NodeId {
    fn read(bytes: &mut &[u8]) -> Option<Self> {
        u64::read(bytes).map(Self::new)
    }
}

impl RowKey for SubjectId {
    fn read(bytes: &mut &[u8]) -> Option<Self> {
        u64::read(bytes).map(Self::new)
    }
}

impl<K: RowKey> RowKey for Option<K> {
    fn read(bytes: &mut &[u8]) -> Option<Self> {
        match take(bytes)? {
            [0] => Some(None),
            [1] => K::read(bytes).map(Some),
            _ => None,
        }
    }
}

impl<A: RowKey, B: RowKey> RowKey for (A, B) {
    fn read(bytes: &mut &[u8]) -> Option<Self> {
        Some((A::read(bytes)?, B::read(bytes)?))
    }
}

fn value<V: Layout>(table: u8, value: &V) -> Result<Vec<u8>, RowError> {
    encode_value(value).map_err(|error| RowError::Record(table, error))
}

/// The changed rows between two versions of a table. This is fast, since it skips the parts that the maps share.
fn diff<'s, K, V>(
    number: u8,
    old: &'s Table<K, V>,
    new: &'s Table<K, V>,
) -> impl Iterator<Item = Result<Change, RowError>> + 's
where
    K: SortKey + Clone + Send + Sync + 'static,
    V: Layout + Clone + PartialEq + Send + Sync + 'static,
{
    new.changes(old).map(move |(key, before, after)| {
        let encoded = |record: Option<&V>| record.map(|record| value(number, record)).transpose();
        let key = [&[number], KeyWriter::of(key).bytes()].concat();
        Ok(Change { key, before: encoded(before)?, after: encoded(after)? })
    })
}

fn insert<K, V>(number: u8, table: &mut Table<K, V>, mut key: &[u8], value: &[u8]) -> Result<(), RowError>
where
    K: RowKey + Clone + Send + Sync + 'static,
    V: Layout + Clone + Send + Sync + 'static,
{
    let read = K::read(&mut key).filter(|_| key.is_empty()).ok_or(RowError::Key(number))?;
    table.insert(read, decode(value).map_err(|error| RowError::Record(number, error))?);
    Ok(())
}

macro_rules! table_code {
    ($($(#[$doc:meta])* $number:literal $(since $since:literal)?: $table:ident: $type:ty
        => $fate:ident $(($($argument:ident),+))?,)+) => {
        impl State {
            /// The changed rows of all tables.
            fn tables_since<'s>(&'s self, old: &'s Self) -> impl Iterator<Item = Result<Change, RowError>> + 's {
                // Box the iterators, because one iterator type compiles faster than a chain of dozens.
                let tables: [Box<dyn Iterator<Item = Result<Change, RowError>> + 's>; _] =
                    [$(Box::new(diff($number, &old.$table, &self.$table))),+];
                tables.into_iter().flatten()
            }

            fn insert_into_table(&mut self, number: u8, key: &[u8], value: &[u8]) -> Result<(), RowError> {
                match number {
                    $($number => insert(number, &mut self.$table, key, value),)+
                    unknown => Err(RowError::UnknownTable(unknown)),
                }
            }
        }
    };
}

for_each_table!(table_code);

impl State {
    /// The changed rows between `old` and this state, encoded lazily.
    pub fn changes_since<'s>(&'s self, old: &'s Self) -> impl Iterator<Item = Result<Change, RowError>> + 's {
        self.header_since(old).chain(self.tables_since(old))
    }

    /// The change to the header row, if any. The empty state has no header row.
    fn header_since(&self, old: &Self) -> impl Iterator<Item = Result<Change, RowError>> + use<> {
        let header = |state: &Self| (state.header() != Self::default().header()).then(|| state.header());
        let (before, after) = (header(old), header(self));
        let encoded = |header: Option<_>| header.map(|header| value(HEADER, &header)).transpose();
        let moved = before != after;
        let change = move || Ok(Change { key: vec![HEADER], before: encoded(before)?, after: encoded(after)? });
        moved.then(change).into_iter()
    }

    /// Restores a state from its rows.
    pub fn from_rows<E: From<RowError>>(rows: impl IntoIterator<Item = Result<Row, E>>) -> Result<Self, E> {
        let mut state = Self::from_rows_uncounted(rows)?;
        state.count_changes();
        Ok(state)
    }

    /// Like [`State::from_rows`], but without the usage counters.
    pub(crate) fn from_rows_uncounted<E: From<RowError>>(
        rows: impl IntoIterator<Item = Result<Row, E>>,
    ) -> Result<Self, E> {
        let mut state = Self::default();
        for row in rows {
            let (key, value) = row?;
            state.insert_row(&key, &value)?;
        }
        Ok(state.with_rebuilt_index())
    }

    /// Derives the indexes from the tables.
    pub(crate) fn with_rebuilt_index(mut self) -> Self {
        self.index = self.with_rebuilt_shares(self.rebuilt_index(self.rebuilt_references()));
        self
    }

    pub(crate) fn insert_row(&mut self, key: &[u8], value: &[u8]) -> Result<(), RowError> {
        let (&number, key) = key.split_first().ok_or(RowError::UnknownTable(0))?;
        if number != HEADER {
            return self.insert_into_table(number, key, value);
        }
        let header: Header = decode(value).map_err(|error| RowError::Record(number, error))?;
        Header {
            revision: self.revision,
            now: self.now,
            trimmed: self.trimmed,
            totals: self.totals,
            forgot_at: self.forgot_at,
            cluster_version: self.cluster_version,
            mail_pause: self.mail_pause,
        } = header;
        Ok(())
    }

    fn header(&self) -> Header {
        Header {
            revision: self.revision,
            now: self.now,
            trimmed: self.trimmed,
            totals: self.totals,
            forgot_at: self.forgot_at,
            cluster_version: self.cluster_version,
            mail_pause: self.mail_pause.clone(),
        }
    }
}

/// Adds an encoded example row of each table for the format tests: its key, without the table number, and its value.
pub fn examples_of_tables(lines: &mut Lines, version: u8) {
    fn add_table<K: RowKey + Layout, V: Layout>(
        _: &Table<K, V>,
        lines: &mut Lines,
        name: &str,
        since: u8,
        version: u8,
    ) {
        if version < since {
            return;
        }
        add::<V, _>(lines, &format!("table {name}"), version);
        if version == since {
            let key = KeyWriter::of(&K::example(&mut Examples::default()));
            lines.insert(format!("key of table {name}"), hex(key.bytes()));
        }
    }
    macro_rules! add_tables {
        ($($(#[$doc:meta])* $number:literal $(since $since:literal)?: $table:ident: $type:ty
        => $fate:ident $(($($argument:ident),+))?,)+) => {
            $(
                let since = [1, $($since)?].into_iter().max().unwrap_or_default();
                let name = concat!($number, " ", stringify!($table));
                add_table(&State::default().$table, lines, name, since, version);
            )+
        };
    }
    for_each_table!(add_tables);
    add::<Header, _>(lines, "table 1 clock", version);
}
