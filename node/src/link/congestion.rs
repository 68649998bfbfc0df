//! The congestion controller of media links, which never holds a packet back.
//!
//! A QUIC connection has one queue of datagrams, in which speech would wait behind video. So the rate is controlled before
//! that queue, by [`plenary_media::relay::Link`], as RFC 9221 §5.4 leaves it to the sender to delay or drop datagrams.

use std::any::Any;
use std::sync::Arc;
use std::time::Instant;

use quinn::congestion::{Controller, ControllerFactory};

/// The congestion window in bytes: 10 Gbit/s at a round trip of 200 ms. It bounds the memory for unacknowledged packets.
const WINDOW: u64 = 256 << 20;

#[derive(Clone, Copy)]
pub(super) struct FixedWindow;

impl ControllerFactory for FixedWindow {
    fn build(self: Arc<Self>, _: Instant, _: u16) -> Box<dyn Controller> {
        Box::new(Self)
    }
}

impl Controller for FixedWindow {
    fn on_congestion_event(&mut self, _: Instant, _: Instant, _: bool, _: u64) {}

    fn on_mtu_update(&mut self, _: u16) {}

    fn window(&self) -> u64 {
        WINDOW
    }

    fn clone_box(&self) -> Box<dyn Controller> {
        Box::new(Self)
    }

    fn initial_window(&self) -> u64 {
        WINDOW
    }

    fn into_any(self: Box<Self>) -> Box<dyn Any> {
        self
    }
}

#[cfg(test)]
mod tests;
