//! Runs threads and programs in the network namespaces of a [`crate::Lan`] or a [`crate::Network`].

use std::ffi::OsStr;
use std::fs::File;
use std::os::fd::AsFd;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::atomic::{AtomicU32, Ordering};
use std::thread;

use anyhow::{Context, Result};
use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};

/// A prefix for the namespaces of one network. It is unique even among tests that are threads of one process.
pub(crate) fn unique_prefix(label: &str) -> String {
    static NEXT: AtomicU32 = AtomicU32::new(0);
    format!("plenary-{}-{label}-{}", std::process::id(), NEXT.fetch_add(1, Ordering::Relaxed))
}

/// The file of a namespace.
#[must_use]
pub fn path(namespace: &str) -> PathBuf {
    Path::new("/run/netns").join(namespace)
}

/// Moves this thread into a namespace. Threads and processes that it starts afterwards are there too.
///
/// # Errors
/// When the namespace can't be entered.
pub fn enter(namespace: &str) -> Result<()> {
    let file = File::open(path(namespace)).with_context(|| format!("network namespace {namespace}"))?;
    Ok(move_into_link_name_space(file.as_fd(), Some(LinkNameSpaceType::Network))?)
}

/// Runs `work` in a new thread in a namespace. The thread gets this thread's name, which identifies the test.
pub(crate) fn inside<T: Send>(namespace: &str, work: impl FnOnce() -> T + Send) -> Result<T> {
    let builder = thread::Builder::new().name(thread::current().name().unwrap_or("main").to_owned());
    thread::scope(|scope| {
        let running = builder.spawn_scoped(scope, || enter(namespace).map(|()| work()))?;
        running.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}

/// A command that runs a program in a namespace.
pub(crate) fn command(namespace: &str, program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new("ip");
    command.args(["netns", "exec", namespace]).arg(program);
    command
}

/// Runs a program in a namespace and returns its output.
///
/// # Errors
/// When it fails, with its error output.
pub fn run(namespace: &str, program: &str, arguments: &[&str]) -> Result<String> {
    crate::disturb::run(command(namespace, program).args(arguments))
}
