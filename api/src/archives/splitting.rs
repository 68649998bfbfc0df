//! Copies the rows of an oversized archive or segment into smaller segments. Only one of them is in memory at a time.

use futures_util::TryStreamExt;
use plenary_directory::state::{ArchiveCommand, ArchiveObject, Command, Selection, SplitPlan, Splitter};
use tokio::task::spawn_blocking;
use tokio::time::timeout;

use super::{Archives, SealError, UNREADABLE, deadline};

impl Archives {
    /// Replaces an archive with its pieces. Returns false if it has no rows that can be divided.
    pub(super) async fn split(&self, archive: &ArchiveObject) -> Result<bool, SealError> {
        let (meeting, limit) = (archive.meeting, deadline(archive.object.size));
        let _turn = self.cache.turn(archive).await;
        let SplitPlan { pieces: plan, rest } =
            timeout(limit, self.plan_split(archive)).await.ok().flatten().ok_or(UNREADABLE)?;
        let is_whole = self.directory.read_local().archive(meeting).is_some();
        let is_divided = if is_whole { !plan.is_empty() } else { plan.len() > 1 && rest.ranges().is_empty() };
        if !is_divided {
            return Ok(false);
        }
        let (mut pieces, mut kept) = (Vec::new(), Vec::new());
        for (kind, rows) in plan {
            let bytes = timeout(limit, self.select(archive, &rows)).await.ok().flatten().ok_or(UNREADABLE)?;
            let object = self.write(bytes).await?;
            kept.push(self.storage.keep(object.id));
            pieces.push(rows.piece(kind, object));
        }
        let rest = timeout(limit, self.select(archive, &rest)).await.ok().flatten().ok_or(UNREADABLE)?;
        let split = Command::Archive(ArchiveCommand::split(archive, pieces, &rest));
        if is_whole {
            self.propose_chunks(archive, rest).await?;
        }
        self.directory.propose(Some(meeting), split).await?;
        drop(kept);
        // Chunks that an interrupted restore had left are gone by now, so the next attempt succeeds.
        if self.directory.read_local().has_archive(meeting, archive.sealed) { Err(UNREADABLE.into()) } else { Ok(true) }
    }

    async fn plan_split(&self, ArchiveObject { object, .. }: &ArchiveObject) -> Option<SplitPlan> {
        let mut content = self.storage.read(object.clone(), 0..object.size).await.ok()?;
        let mut splitter = Splitter::default();
        while let Some(bytes) = content.try_next().await.ok()? {
            splitter = spawn_blocking(move || splitter.handle_bytes(&bytes).map(|()| splitter)).await.ok()??;
        }
        splitter.finish(object)
    }

    /// The bytes of an archive that has only the selected rows.
    async fn select(&self, archive: &ArchiveObject, rows: &Selection) -> Option<Vec<u8>> {
        let mut bytes = Vec::new();
        for range in rows.ranges() {
            self.append_range(archive, range.clone(), &mut bytes).await.ok()?;
        }
        rows.encode(&bytes)
    }
}
