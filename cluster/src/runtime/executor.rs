//! The executor: one thread, a virtual clock, and a seed that determines which task runs next.
//!
//! ```text
//! step ─► is a task ready? ── yes ─► poll one of them, chosen at random
//!              │ no
//!              └─► move the clock to the earliest timer and wake its task
//! ```
//!
//! A task belongs to a [`Group`], by default that of the task that spawned it. Each node is a group. A paused group is
//! like a process after SIGSTOP: its timers expire and its messages arrive, but its tasks do not run. A killed group is
//! like a process after SIGKILL: its tasks are dropped between two polls.

use std::any::Any;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, Wake, Waker};
use std::time::Duration;

use futures_util::future::BoxFuture;
use parking_lot::Mutex;

use super::random::Random;

thread_local! {
    static CURRENT: RefCell<Option<Handle>> = const { RefCell::new(None) };
}

/// Tasks that are paused and killed together.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub struct Group(pub u64);

/// The result of one step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    /// A task of this group was polled.
    Polled(Group),
    /// The clock moved.
    Moved,
    /// No task is ready, and there are no timers.
    Idle,
}

/// Why a task has no result.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum JoinError {
    /// The task was aborted, or its group was killed.
    #[error("task was ended")]
    Ended,
    #[error("task panicked: {0}")]
    Panicked(String),
}

/// Runs the tasks of one simulation. When dropped, it drops them all.
#[derive(Debug)]
pub struct Executor(Handle);

/// Access to the executor from its tasks.
#[derive(Clone)]
pub struct Handle(Arc<Mutex<Core>>);

impl std::fmt::Debug for Handle {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Handle")
    }
}

struct Core {
    now: Duration,
    random: Random,
    tasks: BTreeMap<u64, Task>,
    next_task: u64,
    /// The tasks that are ready. The set is sorted so that wake-up order doesn't affect scheduling, because tokio's
    /// watch channel wakes its waiters in random order.
    ready: BTreeSet<u64>,
    /// The timers, ordered by due time and then by creation order.
    timers: BTreeMap<(Duration, u64), Waker>,
    next_timer: u64,
    /// The paused groups with their ready tasks, which are set aside so that no step has to skip them.
    paused: BTreeMap<Group, Vec<u64>>,
    current: Group,
    panics: Vec<(Group, String)>,
}

struct Task {
    group: Group,
    /// The task's future; `None` while it is being polled.
    future: Option<BoxFuture<'static, ()>>,
    waker: Arc<TaskWaker>,
}

struct TaskWaker {
    id: u64,
    core: Weak<Mutex<Core>>,
    queued: AtomicBool,
}

impl Wake for TaskWaker {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        if self.queued.swap(true, Ordering::SeqCst) {
            return;
        }
        if let Some(core) = self.core.upgrade() {
            core.lock().ready.insert(self.id);
        }
    }
}

/// A guard that sets the thread's current handle until it is dropped.
struct Entered(Option<Handle>);

impl Drop for Entered {
    fn drop(&mut self) {
        CURRENT.set(self.0.take());
    }
}

impl Executor {
    /// Creates an executor at time zero. `random` determines its scheduling.
    #[must_use]
    pub fn new(random: Random) -> Self {
        Self(Handle(Arc::new(Mutex::new(Core {
            now: Duration::ZERO,
            random,
            tasks: BTreeMap::new(),
            next_task: 0,
            ready: BTreeSet::new(),
            timers: BTreeMap::new(),
            next_timer: 0,
            paused: BTreeMap::new(),
            current: Group::default(),
            panics: Vec::new(),
        }))))
    }

    /// A handle for tasks and for the driver of the simulation.
    #[must_use]
    pub fn handle(&self) -> Handle {
        self.0.clone()
    }

    /// Polls one task, or moves the clock.
    pub fn step(&mut self) -> Step {
        let _entered = self.0.enter();
        if let Some(group) = self.0.poll_one() {
            return Step::Polled(group);
        }
        if self.0.advance_clock() { Step::Moved } else { Step::Idle }
    }
}

impl Drop for Executor {
    fn drop(&mut self) {
        let _entered = self.0.enter();
        // Repeat until no task is left, because dropping a task may spawn or wake another.
        loop {
            let tasks = std::mem::take(&mut self.0.0.lock().tasks);
            if tasks.is_empty() {
                break;
            }
            drop(tasks);
        }
        let timers = std::mem::take(&mut self.0.0.lock().timers);
        drop(timers);
    }
}

impl Handle {
    /// The executor that runs on this thread right now.
    #[must_use]
    pub fn current() -> Option<Self> {
        CURRENT.with_borrow(Clone::clone)
    }

    fn enter(&self) -> Entered {
        Entered(CURRENT.replace(Some(self.clone())))
    }

    /// Time since the simulation began.
    #[must_use]
    pub fn now(&self) -> Duration {
        self.0.lock().now
    }

    /// 64 random bits.
    #[must_use]
    pub fn random(&self) -> u64 {
        self.0.lock().random.next()
    }

    /// A random duration between `first` and `last`.
    #[must_use]
    pub fn random_time(&self, first: Duration, last: Duration) -> Duration {
        self.0.lock().random.time(first, last)
    }

    /// Returns the panics since the last call, each with the group of the task that panicked.
    #[must_use]
    pub fn take_panics(&self) -> Vec<(Group, String)> {
        std::mem::take(&mut self.0.lock().panics)
    }

    /// Spawns a task in the group of the current one.
    pub fn spawn<T: Send + 'static>(&self, future: impl Future<Output = T> + Send + 'static) -> JoinHandle<T> {
        let group = self.0.lock().current;
        self.spawn_in(group, future)
    }

    /// Spawns a task in `group`.
    pub fn spawn_in<T: Send + 'static>(
        &self,
        group: Group,
        future: impl Future<Output = T> + Send + 'static,
    ) -> JoinHandle<T> {
        let outcome = Arc::new(Mutex::new(Outcome { result: None, waiting: None }));
        let sender = ResultSender(Arc::clone(&outcome));
        let mut core = self.0.lock();
        let id = core.next_task;
        core.next_task += 1;
        let waker = Arc::new(TaskWaker { id, core: Arc::downgrade(&self.0), queued: AtomicBool::new(true) });
        let future = Box::pin(async move {
            let value = future.await;
            sender.send(Ok(value));
        });
        core.tasks.insert(id, Task { group, future: Some(future), waker });
        core.ready.insert(id);
        drop(core);
        JoinHandle { id, handle: self.clone(), outcome }
    }

    /// Suspends all tasks of a group.
    pub fn pause(&self, group: Group) {
        self.0.lock().paused.entry(group).or_default();
    }

    /// Resumes a paused group.
    pub fn resume(&self, group: Group) {
        let mut core = self.0.lock();
        let waiting = core.paused.remove(&group).unwrap_or_default();
        core.ready.extend(waiting);
    }

    /// Drops all tasks of a group. Must not be called by a task in that group.
    pub fn kill(&self, group: Group) {
        let _entered = self.enter();
        loop {
            let mut core = self.0.lock();
            core.paused.remove(&group);
            let ids: Vec<u64> = core.tasks.iter().filter(|(_, task)| task.group == group).map(|(id, _)| *id).collect();
            let gone: Vec<Task> = ids.iter().filter_map(|id| core.tasks.remove(id)).collect();
            let before = std::mem::replace(&mut core.current, group);
            drop(core);
            // Dropping a task may wake others, or spawn more in this group: repeat until there are none.
            let finished = gone.is_empty();
            drop(gone);
            self.0.lock().current = before;
            if finished {
                return;
            }
        }
    }

    fn abort(&self, id: u64) {
        let task = self.0.lock().tasks.remove(&id);
        drop(task);
    }

    /// Polls one random task that is ready and not paused.
    fn poll_one(&self) -> Option<Group> {
        let mut core = self.0.lock();
        let (id, group, mut future, waker) = core.take_random_task()?;
        core.current = group;
        drop(core);
        waker.queued.store(false, Ordering::SeqCst);
        let as_waker = Waker::from(waker);
        let mut context = Context::from_waker(&as_waker);
        let polled = catch_unwind(AssertUnwindSafe(|| future.as_mut().poll(&mut context)));
        let mut core = self.0.lock();
        match polled {
            Ok(Poll::Pending) => {
                if let Some(task) = core.tasks.get_mut(&id) {
                    task.future = Some(future);
                } else {
                    drop(core);
                    drop(future); // It was aborted while it ran.
                }
            }
            Ok(Poll::Ready(())) => {
                let task = core.tasks.remove(&id);
                drop(core);
                drop((task, future));
            }
            Err(panic) => {
                let task = core.tasks.remove(&id);
                core.panics.push((group, panic_message(&*panic)));
                drop(core);
                drop((task, future));
            }
        }
        Some(group)
    }

    /// Moves the clock to the earliest timer and wakes all tasks that are due. False when there are no timers.
    fn advance_clock(&self) -> bool {
        let mut core = self.0.lock();
        let Some((&(at, _), _)) = core.timers.first_key_value() else { return false };
        core.now = core.now.max(at);
        let after = core.now + Duration::from_nanos(1);
        let later = core.timers.split_off(&(after, 0));
        let due = std::mem::replace(&mut core.timers, later);
        drop(core);
        for waker in due.into_values() {
            waker.wake();
        }
        true
    }
}

impl Core {
    fn take_random_task(&mut self) -> Option<(u64, Group, BoxFuture<'static, ()>, Arc<TaskWaker>)> {
        let (tasks, paused) = (&self.tasks, &mut self.paused);
        self.ready.retain(|id| {
            let Some(task) = tasks.get(id) else { return false };
            let Some(waiting) = paused.get_mut(&task.group) else { return true };
            waiting.push(*id);
            false
        });
        let able: Vec<u64> = self.ready.iter().copied().collect();
        let id = *self.random.pick(&able)?;
        self.ready.remove(&id);
        let task = self.tasks.get_mut(&id)?;
        let future = task.future.take()?;
        Some((id, task.group, future, Arc::clone(&task.waker)))
    }
}

fn panic_message(panic: &(dyn Any + Send)) -> String {
    let text = panic.downcast_ref::<&str>().map(|text| (*text).to_owned());
    text.or_else(|| panic.downcast_ref::<String>().cloned()).unwrap_or_else(|| "no message".to_owned())
}

struct Outcome<T> {
    result: Option<Result<T, JoinError>>,
    waiting: Option<Waker>,
}

/// The sending half of a task's result. If it is dropped without a value, the task was aborted.
struct ResultSender<T>(Arc<Mutex<Outcome<T>>>);

impl<T> ResultSender<T> {
    fn send(&self, result: Result<T, JoinError>) {
        let mut outcome = self.0.lock();
        if outcome.result.is_none() {
            outcome.result = Some(result);
        }
        let waiting = outcome.waiting.take();
        drop(outcome);
        if let Some(waiting) = waiting {
            waiting.wake();
        }
    }
}

impl<T> Drop for ResultSender<T> {
    fn drop(&mut self) {
        self.send(Err(JoinError::Ended));
    }
}

/// A future for a task's result. Dropping the handle does not stop the task.
pub struct JoinHandle<T> {
    id: u64,
    handle: Handle,
    outcome: Arc<Mutex<Outcome<T>>>,
}

impl<T> JoinHandle<T> {
    /// Aborts the task.
    pub fn abort(&self) {
        self.handle.abort(self.id);
    }

    /// Takes the result if the task has ended. It can be taken only once.
    #[must_use]
    pub fn try_take(&self) -> Option<Result<T, JoinError>> {
        self.outcome.lock().result.take()
    }
}

impl<T> Future for JoinHandle<T> {
    type Output = Result<T, JoinError>;

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        let mut outcome = self.outcome.lock();
        match outcome.result.take() {
            Some(result) => Poll::Ready(result),
            None => {
                outcome.waiting = Some(context.waker().clone());
                Poll::Pending
            }
        }
    }
}

/// Waits until a simulated time.
#[derive(Debug)]
pub(crate) struct Sleep {
    handle: Handle,
    until: Duration,
    timer: Option<(Duration, u64)>,
}

impl Sleep {
    pub(crate) const fn new(handle: Handle, until: Duration) -> Self {
        Self { handle, until, timer: None }
    }
}

impl Future for Sleep {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        let handle = self.handle.clone();
        let mut core = handle.0.lock();
        if let Some(timer) = self.timer.take() {
            core.timers.remove(&timer);
        }
        if core.now >= self.until {
            return Poll::Ready(());
        }
        let timer = (self.until, core.next_timer);
        core.next_timer += 1;
        core.timers.insert(timer, context.waker().clone());
        drop(core);
        self.timer = Some(timer);
        Poll::Pending
    }
}

impl Drop for Sleep {
    fn drop(&mut self) {
        if let Some(timer) = self.timer.take() {
            let waker = self.handle.0.lock().timers.remove(&timer);
            drop(waker);
        }
    }
}

/// Sleeps in simulated time. Only for tasks of an executor.
///
/// # Panics
/// When called elsewhere.
pub async fn sleep(time: Duration) {
    let handle = Handle::current().expect("called by a task of an executor");
    let until = handle.now() + time;
    Sleep::new(handle, until).await;
}
