//! Counts the objects and bytes that a command has processed.

use std::fmt;
use std::sync::Arc;

use futures_util::{StreamExt, TryStreamExt};
use parking_lot::Mutex;
use plenary_api::ports::storage::Content;

use crate::storage::Amount;

impl fmt::Display for Amount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} object{} ({})", self.objects, if self.objects == 1 { "" } else { "s" }, size(self.bytes))
    }
}

/// The progress of a command. Clones share it.
#[derive(Debug, Clone, Default)]
pub(crate) struct Progress(Arc<Mutex<Counts>>);

#[derive(Debug, Default)]
struct Counts {
    done: Amount,
    planned: Amount,
}

impl Progress {
    /// Adds to the planned work.
    pub(super) fn plan(&self, more: Amount) {
        let planned = &mut self.0.lock().planned;
        planned.objects += more.objects;
        planned.bytes += more.bytes;
    }

    /// Counts the bytes of `content` as they are read, so that a large object shows progress too.
    pub(super) fn count(&self, content: Content) -> Content {
        let progress = self.clone();
        content.inspect_ok(move |part| progress.add_bytes(part.len() as u64)).boxed()
    }

    pub(super) fn add_bytes(&self, bytes: u64) {
        self.0.lock().done.bytes += bytes;
    }

    pub(super) fn finish_object(&self) {
        self.0.lock().done.objects += 1;
    }
}

impl fmt::Display for Progress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Counts { done, planned } = *self.0.lock();
        write!(f, "{} of {} objects, {} of {}", done.objects, planned.objects, size(done.bytes), size(planned.bytes))
    }
}

/// A size in its largest decimal unit, such as `1.5 GB`.
fn size(bytes: u64) -> String {
    let units = [(1e12, "TB"), (1e9, "GB"), (1e6, "MB"), (1e3, "kB")];
    let unit = units.into_iter().find(|(size, _)| bytes as f64 >= *size);
    unit.map_or_else(|| format!("{bytes} bytes"), |(size, name)| format!("{:.1} {name}", bytes as f64 / size))
}
