//! The tasks of an endpoint, which end together.

use std::future::Future;
use std::time::Duration;

use tokio::runtime::Handle;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// Owns tasks of two kinds. Loops (accepting, connecting) end as soon as closing starts. Work in progress gets some
/// time to finish.
#[derive(Debug)]
pub(crate) struct Scope {
    loops: CancellationToken,
    work: CancellationToken,
    tasks: TaskTracker,
    /// The runtime that runs the tasks, regardless of which thread starts them.
    runtime: Handle,
}

impl Scope {
    /// Creates a scope for tasks on the current runtime.
    pub(crate) fn new() -> Self {
        let work = CancellationToken::new();
        Self { loops: work.child_token(), work, tasks: TaskTracker::new(), runtime: Handle::current() }
    }

    /// Starts a task that ends as soon as closing starts.
    pub(crate) fn spawn_loop(&self, task: impl Future<Output = ()> + Send + 'static) {
        let token = self.loops.clone();
        let task = async move {
            token.run_until_cancelled(task).await;
        };
        self.tasks.spawn_on(task, &self.runtime);
    }

    /// Starts a task that may finish its work after closing has started.
    pub(crate) fn spawn_work(&self, task: impl Future<Output = ()> + Send + 'static) {
        self.spawn_work_on(&self.runtime, task);
    }

    /// Like [`Self::spawn_work`], on other threads.
    pub(crate) fn spawn_work_on(&self, runtime: &Handle, task: impl Future<Output = ()> + Send + 'static) {
        let token = self.work.clone();
        let task = async move {
            token.run_until_cancelled(task).await;
        };
        self.tasks.spawn_on(task, runtime);
    }

    /// Ends all tasks immediately. Call this in `drop`, since a task and its scope may keep each other alive.
    pub(crate) fn end(&self) {
        self.work.cancel();
    }

    /// Cancelled when closing starts.
    pub(crate) fn closing(&self) -> CancellationToken {
        self.loops.clone()
    }

    /// Ends the loops, waits up to `grace` for the work in progress, then ends the rest.
    pub(crate) async fn close(&self, grace: Duration) {
        self.loops.cancel();
        self.tasks.close();
        if tokio::time::timeout(grace, self.tasks.wait()).await.is_err() {
            self.work.cancel();
            self.tasks.wait().await;
        }
    }
}
