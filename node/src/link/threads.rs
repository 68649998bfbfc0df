//! Dedicated threads for the traffic between nodes: one set relays media, and another runs Raft and the failure
//! detector. Thousands of clients can connect simultaneously, and neither may wait behind them.

use std::io;
use std::num::NonZero;

use tokio::runtime::{Builder, Handle, Runtime};

/// The threads of one link.
#[derive(Debug)]
pub struct LinkThreads(Option<Runtime>);

impl LinkThreads {
    /// Starts the threads of the media link. A node that relays all of its media spends half of its CPU time there.
    ///
    /// # Errors
    /// When the system refuses them.
    pub fn start() -> io::Result<Self> {
        Self::named("media-link", |cpus| cpus.div_ceil(2))
    }

    /// Starts the threads of the control link and Raft. Probes need a second one while the first installs a snapshot.
    pub(crate) fn for_control() -> io::Result<Self> {
        Self::named("control", |cpus| cpus.div_ceil(4).max(2))
    }

    /// Starts the threads of telephone calls, which decode and encode sound, and may need every core for it.
    pub(crate) fn for_calls() -> io::Result<Self> {
        Self::named("telephone", |cpus| cpus)
    }

    pub(crate) fn handle(&self) -> &Handle {
        self.0.as_ref().expect("only `drop` takes it").handle()
    }

    fn named(name: &str, threads: fn(usize) -> usize) -> io::Result<Self> {
        let threads = threads(std::thread::available_parallelism().map_or(1, NonZero::get));
        let runtime = Builder::new_multi_thread().worker_threads(threads).thread_name(name).enable_all().build()?;
        Ok(Self(Some(runtime)))
    }

    /// Calls `open` in this runtime, so that the tasks of the link that it opens run on these threads.
    pub fn run<T>(&self, open: impl FnOnce() -> T) -> T {
        let _entered = self.0.as_ref().map(Runtime::enter);
        open()
    }
}

impl Drop for LinkThreads {
    fn drop(&mut self) {
        if let Some(runtime) = self.0.take() {
            // Shut down without waiting, since this may be dropped inside a task, which must not block.
            runtime.shutdown_background();
        }
    }
}
