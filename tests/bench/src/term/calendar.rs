//! The wall clock of all nodes. A preloaded library advances it, and leaves their timers alone.

use std::path::Path;
use std::sync::atomic::{AtomicI64, Ordering};

use anyhow::Result;
use plenary_directory::clock::Clock;
use plenary_directory::model::Timestamp;
use plenary_tests::{FaultControl, PreloadLibrary};

pub(super) struct Calendar {
    /// All nodes share it, so their clocks jump together. A node whose clock jumped alone would be outvoted.
    control: FaultControl,
    offset_ms: AtomicI64,
}

impl Calendar {
    /// A clock that shows the real time, with its files in `folder`.
    pub(super) fn new(folder: &Path) -> Result<Self> {
        let control = FaultControl::new(folder, &PreloadLibrary::build(folder)?)?;
        Ok(Self { control, offset_ms: AtomicI64::new(0) })
    }

    /// The environment variables that give a node this clock.
    pub(super) fn environment(&self) -> Vec<(String, String)> {
        self.control.environment()
    }

    pub(super) fn now(&self) -> Timestamp {
        Timestamp::from_millis(Clock::system().now().millis() + self.offset_ms.load(Ordering::Relaxed))
    }

    /// Advances the clock to `time`, unless that has passed.
    pub(super) fn advance_to(&self, time: Timestamp) -> Result<()> {
        let step = i64::try_from(time.millis_since(self.now()))?;
        self.control.set_clock_offset_ms(self.offset_ms.fetch_add(step, Ordering::Relaxed) + step)
    }
}
