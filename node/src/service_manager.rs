//! The process's side of a service manager: notifications for systemd (`sd_notify(3)`), and signals in a container.
//! Without a service manager, these functions do nothing.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use sd_notify::NotifyState;
use tokio::signal::unix::{SignalKind, signal};
use tokio_util::sync::CancellationToken;

use crate::ticks;

/// How often the status is checked for changes.
const STATUS_INTERVAL: Duration = Duration::from_secs(1);

/// Whether the node has started, and handles signals itself.
static IS_READY: AtomicBool = AtomicBool::new(false);

/// Reports that the node accepts clients.
pub(crate) fn ready() {
    IS_READY.store(true, Ordering::Relaxed);
    notify(&[NotifyState::Ready]);
}

/// Reports that the node has begun to stop.
pub(crate) fn stopping() {
    notify(&[NotifyState::Stopping, NotifyState::Status("moving participants to other nodes, then stopping")]);
}

/// Sets the line that `systemctl status` shows.
pub(crate) fn status(text: &str) {
    notify(&[NotifyState::Status(text)]);
}

/// Keeps the status equal to the node's `problem` until cancelled.
pub(crate) async fn follow_status(problem: impl Fn() -> Option<String>, cancelled: CancellationToken) {
    let (mut checks, mut reported) = (ticks::interval(STATUS_INTERVAL), String::new());
    while cancelled.run_until_cancelled(checks.tick()).await.is_some() {
        let text = problem().unwrap_or_else(|| "in contact with the cluster".to_owned());
        if text != reported {
            status(&text);
            reported = text;
        }
    }
}

fn notify(states: &[NotifyState<'_>]) {
    if let Err(error) = sd_notify::notify(states) {
        tracing::warn!(%error, "could not notify the service manager at NOTIFY_SOCKET");
    }
}

/// Lets SIGTERM and SIGINT end a node that is still starting, if it is the first process of a container. The kernel
/// discards the signals that such a process does not handle, and a node can wait for its cluster indefinitely.
///
/// # Errors
/// When the handlers or their thread can't be created.
pub(crate) fn exit_on_signal_until_ready() -> std::io::Result<()> {
    if std::process::id() != 1 {
        return Ok(());
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build()?;
    let (mut terminate, mut interrupt) = {
        let _context = runtime.enter();
        (signal(SignalKind::terminate())?, signal(SignalKind::interrupt())?)
    };
    let wait = move || {
        runtime.block_on(async {
            tokio::select! {
                _ = terminate.recv() => {}
                _ = interrupt.recv() => {}
            }
        });
        if !IS_READY.load(Ordering::Relaxed) {
            std::process::exit(0);
        }
    };
    std::thread::Builder::new().name("signals".to_owned()).spawn(wait).map(drop)
}
