//! Keeps a prune from deleting the objects that a running backup needs.
//!
//! A lock is a lease: a file that its process rewrites regularly. A process first writes its own file and then lists
//! the others, so of two conflicting processes, at least one sees the other. Ages are measured with the clock of the
//! place, so the machines' clocks need not agree.

use std::time::Duration;

use anyhow::{Context, bail, ensure};
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::{sleep, timeout};
use uuid::Uuid;

use super::place::{Place, content_of};
use crate::clock::now;

pub(super) const FOLDER: &str = "locks";

/// How often a lock is rewritten.
const RENEWAL_INTERVAL: Duration = Duration::from_secs(30);

/// A process gives up if it could not rewrite its lock for this long.
const GIVE_UP_AFTER: Duration = Duration::from_mins(4);

/// A lock of this age belongs to a process that was killed.
const STALE_AFTER: Duration = Duration::from_mins(5);

const _: () = assert!(GIVE_UP_AFTER.as_secs() + RENEWAL_INTERVAL.as_secs() < STALE_AFTER.as_secs());

/// Which other locks may exist at the same time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Mode {
    /// Other shared locks. Backups only add files, so several can run at the same time.
    Shared,
    Exclusive,
}

impl Mode {
    const fn suffix(self) -> &'static str {
        match self {
            Self::Shared => ".shared",
            Self::Exclusive => ".exclusive",
        }
    }
}

/// Runs `work` under a lock. SIGINT and SIGTERM end the work and release the lock.
pub(super) async fn hold<T>(
    place: &Place,
    mode: Mode,
    work: impl Future<Output = anyhow::Result<T>>,
) -> anyhow::Result<T> {
    let (mut terminate, mut interrupt) = (signal(SignalKind::terminate())?, signal(SignalKind::interrupt())?);
    let name = format!("{FOLDER}/{}{}", Uuid::now_v7().as_simple(), mode.suffix());
    write(place, &name).await?;
    let locked_work = async {
        check_others(place, &name, mode).await?;
        work.await
    };
    let outcome = tokio::select! {
        biased;
        lost = renew(place, &name) => lost,
        _ = terminate.recv() => Err(anyhow::anyhow!("interrupted")),
        _ = interrupt.recv() => Err(anyhow::anyhow!("interrupted")),
        outcome = locked_work => outcome,
    };
    // A lock that can't be deleted expires.
    let _ = place.delete(&name).await;
    outcome
}

async fn write(place: &Place, name: &str) -> anyhow::Result<()> {
    let host = hostname::get().unwrap_or_default();
    let owner = format!("process {} on {}\n", std::process::id(), host.to_string_lossy());
    Ok(place.write(name, content_of(owner.into_bytes()), 0).await?)
}

/// Refuses a conflicting lock, and deletes stale ones.
async fn check_others(place: &Place, own: &str, mode: Mode) -> anyhow::Result<()> {
    let locks = place.list(FOLDER).await?;
    let written = locks.iter().find(|lock| lock.location.as_ref() == own);
    let now = written.with_context(|| format!("{place}/{own} was written, but is not listed"))?.last_modified;
    for lock in locks.iter().filter(|lock| lock.location.as_ref() != own) {
        let name: &str = lock.location.as_ref();
        if (now - lock.last_modified).to_std().is_ok_and(|age| age > STALE_AFTER) {
            // A backup may lack the permission to delete, and ignoring the lock is enough.
            let _ = place.delete(name).await;
        } else if mode == Mode::Exclusive || name.ends_with(Mode::Exclusive.suffix()) {
            bail!(
                "another backup or prune is using {place}: try again when it has ended; if it was killed, wait five \
                 minutes or delete {place}/{name}"
            );
        }
    }
    Ok(())
}

/// Rewrites the lock. Returns only when other processes may consider it stale.
async fn renew<T>(place: &Place, name: &str) -> anyhow::Result<T> {
    // Use the wall clock, because it also advances while the machine is suspended.
    let mut renewed = now();
    loop {
        sleep(RENEWAL_INTERVAL).await;
        let began = now();
        ensure!(
            Duration::from_millis(began.millis_since(renewed)) < GIVE_UP_AFTER,
            "the lock {place}/{name} could not be renewed in time; run the command again"
        );
        if matches!(timeout(RENEWAL_INTERVAL, write(place, name)).await, Ok(Ok(()))) {
            renewed = began;
        }
    }
}
