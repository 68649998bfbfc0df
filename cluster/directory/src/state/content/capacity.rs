//! The capacity of the lists to which every participant adds: messages, questions and captions.
//!
//! A full list refuses the writers who have a large share of it, so that one of them can't silence the others. When its resident
//! entries reach twice its capacity, it refuses everyone. Writers are grouped as for [eviction](crate::state::eviction), which these lists use
//! before cluster version 7.

use crate::model::MeetingId;
use crate::state::eviction::{List, Size, Writer};
use crate::state::{Rejection, State};

/// A large share is this part of the capacity. It therefore takes as many writers to fill the rest of a list.
const SHARE_DIVISOR: usize = 20;

/// The resident entries of a list never exceed this multiple of its capacity. Quotas limit the archived ones, so that no
/// writer can close the list of a series for good.
const OVERFILL_FACTOR: usize = 2;

impl State {
    /// Whether full lists drop entries, as they do before cluster version 7.
    pub(crate) fn evicts_content(&self) -> bool {
        self.cluster_version() < 7
    }

    /// Checks that a writer may add to the first of some lists that share a capacity. A capacity of 0 bytes limits only
    /// the number of entries. The segments of a series help to fill each list of their kind, but count for no writer.
    pub(crate) fn check_capacity(
        &self,
        meeting: MeetingId,
        lists: &[List],
        writer: Writer,
        capacity: Size,
    ) -> Result<(), Rejection> {
        let Some(&own @ List(kind, _)) = lists.first().filter(|_| !self.evicts_content()) else { return Ok(()) };
        let shares = &self.index.shares;
        let mut total = Size::default();
        for Size { count, bytes } in lists.iter().map(|list| shares.total(&(meeting, *list))) {
            total = Size { count: total.count + count, bytes: total.bytes + bytes };
        }
        let fills = |count, bytes| count >= capacity.count || capacity.bytes > 0 && bytes >= capacity.bytes;
        if fills(total.count / OVERFILL_FACTOR, total.bytes / OVERFILL_FACTOR) {
            return Err(Rejection::ListFull);
        }
        let (share, archived) = (shares.share(&(meeting, own), writer), self.archived_size(meeting, kind));
        if fills(total.count + archived.count, total.bytes + archived.bytes)
            && fills(share.count * SHARE_DIVISOR, share.bytes * SHARE_DIVISOR)
        {
            return Err(Rejection::ShareOfListUsed);
        }
        Ok(())
    }
}
