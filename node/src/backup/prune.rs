//! Deletes old backups, and the objects that no remaining backup needs.

use std::collections::BTreeMap;

use anyhow::{Context, ensure};
use futures_util::{StreamExt, TryStreamExt, stream};
use plenary_directory::model::{ObjectId, Timestamp};
use serde::Serialize;

use super::CONCURRENT_OBJECTS;
use super::lock::{self, Mode};
use super::manifest::Name;
use super::progress::Progress;
use super::repository::Repository;
use crate::storage::Amount;

pub(crate) const DAY_MS: i64 = 86_400_000;

/// A pause between backups that exceeds all earlier ones by this much looks like a jump of the clock.
const JUMP_MS: i64 = 7 * DAY_MS;

/// Which backups to keep. A backup is kept if either rule applies to it.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Keep {
    /// The number of newest backups. The newest one is kept even if this is 0.
    pub(crate) last: usize,
    /// The backups from this time on.
    pub(crate) since: Option<Timestamp>,
    /// The current time, which must fit the times of the backups. `None` if the operator has confirmed it.
    pub(crate) now: Option<Timestamp>,
}

/// What a prune deletes.
#[derive(Debug, Serialize)]
pub(crate) struct Pruned {
    pub(crate) kept: Vec<Name>,
    pub(crate) deleted: Vec<Name>,
    pub(crate) freed: Amount,
}

struct Plan {
    pruned: Pruned,
    /// The unused objects with their sizes.
    unused: BTreeMap<ObjectId, u64>,
    /// A pause between backups that is longer than the recorded one, in milliseconds.
    longer_pause: Option<i64>,
}

/// What [`prune`] would delete.
pub(crate) async fn dry_run(repository: &Repository, keep: Keep) -> anyhow::Result<Pruned> {
    Ok(plan(repository, keep).await?.pruned)
}

pub(crate) async fn prune(repository: &Repository, keep: Keep, progress: &Progress) -> anyhow::Result<Pruned> {
    let work = async {
        let Plan { pruned, unused, longer_pause } = plan(repository, keep).await?;
        // The backups that show this pause may be deleted now.
        if let Some(pause) = longer_pause {
            repository.record_longest_pause(pause).await?;
        }
        // Delete the backups first, so that an interruption leaves no backup without its objects.
        for name in &pruned.deleted {
            repository.delete_backup(*name).await?;
        }
        progress.plan(pruned.freed);
        let deletions = stream::iter(unused).map(|(id, size)| async move {
            progress.add_bytes(size);
            progress.finish_object();
            repository.delete_object(id).await
        });
        deletions.buffer_unordered(CONCURRENT_OBJECTS).try_collect::<()>().await?;
        repository.remove_unfinished()?;
        Ok(pruned)
    };
    lock::hold(&repository.place, Mode::Exclusive, work).await
}

async fn plan(repository: &Repository, keep: Keep) -> anyhow::Result<Plan> {
    let mut deleted = repository.names().await?;
    let recent = keep.since.map_or(0, |since| deleted.iter().filter(|name| name.0 >= since).count());
    let count = deleted.len().saturating_sub(keep.last.max(recent).max(1));
    let recorded = repository.longest_pause().await?;
    if let Some(now) = keep.now.filter(|_| count > 0) {
        check_clock(&deleted, recorded, keep, now)?;
    }
    let pause = longest_pause(keep.now.map_or(&deleted[..], |now| confirmed(&deleted, now)));
    let longer_pause = (count > 0 && pause > recorded.max(DAY_MS)).then_some(pause);
    let kept = deleted.split_off(count);
    let mut unused = repository.objects().await?;
    for name in &kept {
        let manifest = repository.read_manifest(*name).await;
        let manifest =
            manifest.context("nothing was deleted; if a backup is damaged, delete its file and try again")?;
        for entry in manifest.objects {
            unused.remove(&entry.object.id);
        }
    }
    Ok(Plan { pruned: Pruned { kept, deleted, freed: Amount::of(unused.values().copied()) }, unused, longer_pause })
}

/// The backups whose time counts as right. The one just before a prune has the same wrong time, so that takes a day.
fn confirmed(names: &[Name], now: Timestamp) -> &[Name] {
    &names[..names.partition_point(|name| name.0.millis() <= now.millis() - DAY_MS)]
}

fn longest_pause(names: &[Name]) -> i64 {
    names.windows(2).map(|pair| pair[1].0.millis() - pair[0].0.millis()).max().unwrap_or(0)
}

/// Fails if a wrong clock may make recent backups look old. `names` begins with the oldest.
fn check_clock(names: &[Name], recorded_pause: i64, keep: Keep, now: Timestamp) -> anyhow::Result<()> {
    if let Some(newest) = names.last() {
        ensure!(
            newest.0.millis() <= now.millis() + DAY_MS,
            "nothing was deleted, because backup {newest} is from the future: correct the clock, or delete its file"
        );
    }
    let earlier = confirmed(names, now);
    let usual = longest_pause(earlier).max(recorded_pause);
    if let Some(latest) = earlier.last().filter(|_| keep.since.is_some()) {
        ensure!(
            now.millis() - DAY_MS - latest.0.millis() - JUMP_MS <= usual,
            "nothing was deleted, because the time has jumped since backup {latest}: correct the clock, or add \
             --confirm-time if it is right"
        );
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_jump_of_the_clock_differs_from_rare_backups() {
        let day = |number: i64| Timestamp::from_millis(number * DAY_MS);
        for (days, today, is_plausible) in [
            (&[1, 2, 3][..], 3, true),
            (&[1, 8], 8, true),
            (&[1, 29, 60], 60, true),
            (&[1, 2, 3], 400, false),
            (&[1, 2, 400], 400, false),
            (&[1, 2, 400, 401], 401, true),
            (&[1, 2, 400], 3, false),
        ] {
            let names: Vec<Name> = days.iter().map(|number| Name(day(*number))).collect();
            let keep = Keep { last: 1, since: Some(day(today - 1)), now: None };
            assert_eq!(check_clock(&names, 0, keep, day(today)).is_ok(), is_plausible, "{days:?} on day {today}");
        }
    }
}
