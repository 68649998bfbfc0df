//! The memory budget that all transfers of a node share (`api/adr/0035-transfers.md`).
//!
//! Each transfer holds an estimate of its buffers, including those in the kernel. Downloads and uploads are refused before
//! they fill the budget. The rest is the reserve for what is never refused: slides, and the storage's own reads and writes.

pub(crate) mod paced;

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::body::Bytes;
use futures_util::{Stream, StreamExt};
use parking_lot::Mutex;
use plenary_directory::model::{ObjectPlace, StoredObject};

/// What a connection gets of a response at once. A client that stops reading holds one such piece.
pub(crate) const PIECE_BYTES: usize = 64 << 10;

/// Small pieces would slow a fast network down. So a client that has read `LARGE_AFTER_BYTES` in one go gets large ones, and
/// a longer queue in its socket, while less than a fraction (1/n) of the budget is held.
pub(crate) const LARGE_AFTER_BYTES: u64 = 2 << 20;
pub(crate) const LARGE_PIECE_BYTES: usize = 256 << 10;
pub(crate) const LARGE_QUEUE_BYTES: u32 = 1 << 20;
const LARGE_DIVISOR: u64 = 8;

/// The memory of a download: its piece, the unsent bytes in its socket, and its connection.
const DOWNLOAD_BYTES: u64 = 150_000;

/// The memory of an export, which also has a chunk in preparation and a compressor.
const EXPORT_BYTES: u64 = 600_000;

/// The most that the socket, HTTP/2 and the form's parser buffer of an upload.
const UPLOAD_BUFFER_BYTES: u64 = 4 << 20;

/// The block that the storage verifies before it returns any of its bytes.
const BLOCK_BYTES: u64 = 256 << 10;

/// How far a source can be ahead of its reader: another node by QUIC's window and a frame, a bucket by TCP's window.
const NODE_WINDOW_BYTES: u64 = 512 << 10;
const BUCKET_WINDOW_BYTES: u64 = 4 << 20;

/// A transfer up to this size is short, such as an image in the chat or a segment of a live stream.
const SHORT_BYTES: u64 = 2 << 20;

/// The percentages of the budget up to which long and short transfers are admitted.
const LONG_PERCENT: u64 = 80;
const SHORT_PERCENT: u64 = 90;

/// A client that holds this fraction (1/n) of the budget is refused so many percentage points earlier. It may be a whole
/// campus behind one address, so it can have most of the budget, but it can't shut out the others.
const LARGE_CLIENT_DIVISOR: u64 = 100;
const LARGE_CLIENT_MARGIN: u64 = 5;

/// The smallest and the largest budget, as percentages of the memory limit.
const MIN_PERCENT: u64 = 5;
const MAX_PERCENT: u64 = 45;

/// The budget ends where the node would use this percentage of its limit, which is below the first warning.
const CEILING_PERCENT: u64 = 55;

/// The smallest budget, whatever the limit.
const MIN_BYTES: u64 = 16_000_000;

/// The budget until the memory has been measured. Its percentages don't overflow.
const UNLIMITED: u64 = 1 << 50;

/// The budget, and what is held of it. Clones share both.
#[derive(Debug, Clone)]
pub struct Transfers(Arc<Mutex<Ledger>>);

#[derive(Debug, Default)]
struct Ledger {
    budget: u64,
    held: u64,
    /// The part of `held` that belongs to no client.
    reserved: u64,
    /// The part of `held` that belongs to long transfers.
    long: u64,
    /// The number of transfers that were admitted and have not ended.
    admitted: u32,
    by_client: BTreeMap<String, u64>,
}

/// A transfer that can be refused. Each has its length in bytes, if that is known.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Transfer {
    Download { length: u64, extra_memory: u64 },
    Export,
    Upload(Option<u64>),
}

/// The budget has no room for a transfer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Refused;

/// A part of the budget, which is returned when this is dropped.
#[derive(Debug)]
#[must_use]
pub struct Lease {
    transfers: Transfers,
    bytes: u64,
    client: Option<String>,
    is_long: bool,
}

impl Default for Transfers {
    fn default() -> Self {
        Self(Arc::new(Mutex::new(Ledger { budget: UNLIMITED, ..Ledger::default() })))
    }
}

impl Transfers {
    /// Adapts the budget to the bytes that the node uses and may use, and updates the metrics. Each download takes one of
    /// `open_files`, and half of those are left to calls.
    pub fn follow_memory(&self, used: u64, limit: u64, open_files: u64) {
        let mut ledger = self.0.lock();
        let of_limit = |percent: u64| limit.min(UNLIMITED) * percent / 100;
        let room = (ledger.held + of_limit(CEILING_PERCENT)).saturating_sub(used);
        let by_memory = room.clamp(of_limit(MIN_PERCENT), of_limit(MAX_PERCENT));
        ledger.budget = by_memory.min((open_files / 2).saturating_mul(DOWNLOAD_BYTES)).max(MIN_BYTES);
        metrics::gauge!("plenary_transfer_budget_bytes").set(ledger.budget as f64);
        metrics::gauge!("plenary_transfer_memory_bytes").set(ledger.held as f64);
        metrics::gauge!("plenary_transfers").set(ledger.admitted);
    }

    /// Counts memory that is never refused.
    pub fn reserve(&self, bytes: u64) -> Lease {
        let mut ledger = self.0.lock();
        ledger.held += bytes;
        ledger.reserved += bytes;
        Lease { transfers: self.clone(), bytes, client: None, is_long: false }
    }

    /// Whether so much is reserved that reads which wait for their readers should end.
    #[must_use]
    pub fn is_reserve_strained(&self) -> bool {
        let ledger = self.0.lock();
        ledger.reserved > ledger.budget * (100 - LONG_PERCENT) / 100
    }

    pub(crate) fn admit(&self, client: &impl ToString, transfer: Transfer) -> Result<Lease, Refused> {
        let (bytes, length, direction) = match transfer {
            Transfer::Download { length, extra_memory } => (DOWNLOAD_BYTES + extra_memory, Some(length), "download"),
            Transfer::Export => (EXPORT_BYTES, None, "download"),
            Transfer::Upload(length) => {
                (DOWNLOAD_BYTES + length.unwrap_or(u64::MAX).min(UPLOAD_BUFFER_BYTES), length, "upload")
            }
        };
        let (client, mut ledger) = (client.to_string(), self.0.lock());
        let is_short = length.is_some_and(|length| length <= SHORT_BYTES);
        let is_large = ledger.by_client.get(&client).is_some_and(|own| *own >= ledger.budget / LARGE_CLIENT_DIVISOR);
        let percent = if is_short { SHORT_PERCENT } else { LONG_PERCENT };
        let percent = if is_large { percent - LARGE_CLIENT_MARGIN } else { percent };
        // If the budget has shrunk under the long transfers, the short ones keep their share.
        let excess = ledger.long.saturating_sub(ledger.budget * LONG_PERCENT / 100);
        if ledger.held - excess + bytes > ledger.budget * percent / 100 {
            metrics::counter!("plenary_transfers_refused_total", "direction" => direction).increment(1);
            return Err(Refused);
        }
        ledger.held += bytes;
        ledger.admitted += 1;
        ledger.long += if is_short { 0 } else { bytes };
        *ledger.by_client.entry(client.clone()).or_default() += bytes;
        Ok(Lease { transfers: self.clone(), bytes, client: Some(client), is_long: !is_short })
    }

    fn lease_for_large_piece(&self) -> Option<Lease> {
        let ledger = self.0.lock();
        let has_room = ledger.held < ledger.budget / LARGE_DIVISOR;
        drop(ledger);
        has_room.then(|| self.reserve(LARGE_PIECE_BYTES as u64 + u64::from(LARGE_QUEUE_BYTES)))
    }

    fn budget(&self) -> u64 {
        self.0.lock().budget
    }
}

/// The memory of an open read of so many bytes of an object.
#[must_use]
pub fn memory_of_read(object: &StoredObject, length: u64) -> u64 {
    let window = if object.place == ObjectPlace::Bucket { BUCKET_WINDOW_BYTES } else { NODE_WINDOW_BYTES };
    object.size.min(BLOCK_BYTES) + length.min(window)
}

impl Lease {
    /// Keeps the lease for as long as a stream exists.
    pub(crate) fn for_stream<S: Stream>(self, stream: S) -> impl Stream<Item = S::Item> {
        stream.inspect(move |_| {
            let _kept = &self;
        })
    }

    /// Keeps the lease for as long as any part of `content` exists.
    pub(crate) fn for_bytes(self, content: Bytes) -> Bytes {
        struct Leased {
            content: Bytes,
            _lease: Lease,
        }
        impl AsRef<[u8]> for Leased {
            fn as_ref(&self) -> &[u8] {
                &self.content
            }
        }
        Bytes::from_owner(Leased { content, _lease: self })
    }
}

impl Drop for Lease {
    fn drop(&mut self) {
        let mut ledger = self.transfers.0.lock();
        ledger.held -= self.bytes;
        let Some(client) = &self.client else {
            ledger.reserved -= self.bytes;
            return;
        };
        ledger.admitted -= 1;
        ledger.long -= if self.is_long { self.bytes } else { 0 };
        let own = ledger.by_client.get_mut(client).expect("`admit` has added the client");
        *own -= self.bytes;
        if *own == 0 {
            ledger.by_client.remove(client);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MB: u64 = 1_000_000;
    const VIDEO: Transfer = Transfer::Download { length: 400 * MB, extra_memory: 0 };
    const IMAGE: Transfer = Transfer::Download { length: MB, extra_memory: 0 };

    #[test]
    fn the_budget_is_what_the_node_can_spare() {
        for (used, limit, open_files, budget) in [
            (90, 1_000, 65_536, 450),
            (400, 1_000, 65_536, 150),
            (900, 1_000, 65_536, 50),
            (90, 1, 65_536, 16),
            (90, 64_000, 40_000, 3_000),
        ] {
            let transfers = Transfers::default();
            transfers.follow_memory(used * MB, limit * MB, open_files);
            assert_eq!(transfers.budget(), budget * MB, "with {used} of {limit} MB");
        }
    }

    #[test]
    fn the_memory_of_transfers_does_not_shrink_their_budget() {
        let transfers = Transfers::default();
        let _lease = transfers.reserve(300 * MB);
        transfers.follow_memory(400 * MB, 1_000 * MB, u64::MAX);
        assert_eq!(transfers.budget(), 450 * MB);
    }

    #[test]
    fn short_transfers_go_on_when_the_budget_shrinks_under_the_viewers() {
        let transfers = Transfers::default();
        let _viewers: Vec<Lease> = (0..2_000).map(|number| transfers.admit(&number, VIDEO).unwrap()).collect();
        transfers.follow_memory(900 * MB, 1_000 * MB, u64::MAX);
        assert_eq!([VIDEO, IMAGE].map(|transfer| transfers.admit(&"new", transfer).is_ok()), [false, true]);
    }

    #[test]
    fn a_campus_gets_most_but_leaves_room_for_others_for_short_transfers_and_for_the_reserve() {
        let transfers = Transfers::default();
        transfers.follow_memory(90 * MB, 1_000 * MB, u64::MAX);
        let fill = |transfer, client: fn(u32) -> u32| -> Vec<Lease> {
            (1..).map_while(|number| transfers.admit(&client(number), transfer).ok()).collect()
        };
        let all = [fill(VIDEO, |_| 0), fill(VIDEO, |number| number), fill(IMAGE, |_| 0)];
        assert_eq!(all.each_ref().map(Vec::len), [2_250, 150, 150]);
        assert_eq!(transfers.admit(&"new", Transfer::Upload(None)).map(drop), Err(Refused));
        assert_eq!(transfers.admit(&"new", Transfer::Upload(Some(MB))).map(drop), Ok(()));
        drop(all);
        assert!(transfers.0.lock().by_client.is_empty());

        let recording = transfers.reserve(500 * MB);
        assert_eq!(transfers.admit(&"new", VIDEO).map(drop), Err(Refused));
        drop(recording);
        assert_eq!(transfers.admit(&"new", VIDEO).map(drop), Ok(()));
    }
}
