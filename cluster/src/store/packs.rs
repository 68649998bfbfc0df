//! The form in which sled stores the state of a busy cluster: many rows in each value.
//!
//! Each session changes its rows about once a minute. With many sessions, writing the whole state in packs from time to
//! time is cheaper than writing the changed rows, and needs no old version of the state in memory.

use plenary_directory::record::{decode, encode};
use plenary_directory::state::{Change, Row, RowError, State};

use super::StorageFault;
use super::rows::Rows;

/// The state is packed above this many sessions in the cluster.
pub(crate) const PACKED_ABOVE: usize = if cfg!(test) { 40 } else { 20_000 };

/// The key of a pack is this and its number. No row has such a key, since the only row of table 1 has an empty one.
const PREFIX: &[u8] = b"\x01pack";

/// The size at which a pack is closed, in bytes. A page of sled has 16 values, and must stay below 128 KiB.
const PACK_BYTES: usize = 4 * 1024;

/// Releases before cluster version 4 can't read packs.
pub(super) fn is_packed(state: &State) -> bool {
    state.sessions() > PACKED_ABOVE && state.cluster_version() >= 4
}

/// Whether packs that were written at `revision` must be replaced with this state. A write then costs at most two
/// records per log entry.
pub(super) fn are_outdated(revision: u64, state: &State) -> bool {
    let has_many_entries = state.revision() - revision >= state.records() as u64 / 2;
    has_many_entries || state.forgot_at() > revision || state.sessions() <= PACKED_ABOVE / 2
}

fn key(number: u32) -> Vec<u8> {
    [PREFIX, &number.to_be_bytes()].concat()
}

pub(super) fn has_packs(rows: &dyn Rows) -> Result<bool, StorageFault> {
    Ok(rows.get(&key(0))?.is_some())
}

/// Groups the new values of these rows into lists of about `bytes` each.
pub(super) fn grouped(
    changes: impl Iterator<Item = Result<Change, RowError>>,
    bytes: usize,
) -> impl Iterator<Item = Result<Vec<Row>, RowError>> {
    let mut changes = changes.fuse();
    let mut next = move || {
        let (mut rows, mut size) = (Vec::new(), 0);
        while size < bytes
            && let Some(change) = changes.next()
        {
            let Change { key, after: Some(value), .. } = change? else { continue };
            size += key.len() + value.len();
            rows.push((key, value));
        }
        Ok(Some(rows).filter(|rows| !rows.is_empty()))
    };
    std::iter::from_fn(move || next().transpose())
}

/// Turns all rows of a state into packs.
pub(super) fn pack(
    rows: impl Iterator<Item = Result<Change, RowError>>,
) -> impl Iterator<Item = Result<Change, RowError>> {
    let packs = (0..).zip(grouped(rows, PACK_BYTES));
    packs.map(|(number, rows)| Ok(Change { key: key(number), before: None, after: Some(encode(&rows?)) }))
}

/// The rows in a stored value: those of a pack, or else the value itself.
pub(super) fn unpack(stored: Result<Row, StorageFault>) -> Vec<Result<Row, StorageFault>> {
    match stored {
        Ok((key, pack)) if key.starts_with(PREFIX) => match decode::<Vec<Row>, _>(&pack) {
            Ok(rows) => rows.into_iter().map(Ok).collect(),
            Err(error) => vec![Err(error.into())],
        },
        row => vec![row],
    }
}
