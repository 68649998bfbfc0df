//! Isolates panics that occur in one session while it forwards another session's packet.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Instant;

use plenary_codec::packet::Packet;

use super::{Delivery, Session};
use crate::layer::PublishedLayer;

impl Session {
    /// Forwards a packet of a layer to a slot. If that panics, the session is marked as broken and the packet counts as
    /// sent, so that the next flush closes the session. The publisher and all other sessions are unaffected.
    pub(crate) fn deliver(&mut self, now: Instant, index: usize, of: PublishedLayer, packet: &Packet) -> Delivery {
        if self.broken {
            return Delivery::Dropped;
        }
        let written = catch_unwind(AssertUnwindSafe(|| self.bundle_or_write(now, index, of, packet)));
        self.broken = written.is_err();
        written.unwrap_or(Delivery::Sent)
    }
}
