//! Makes a recording playable: removes erased people and deleted cuts from its parts, then joins their indexes. Parts on
//! offline nodes are left out at first; see `complete.rs`.

use std::collections::{BTreeMap, BTreeSet};
use std::future::ready;
use std::ops::Range;
use std::sync::Arc;

use bytes::{Bytes, BytesMut};
use futures_util::{StreamExt, TryStreamExt, stream};
use plenary_api::features::recordings::{NeededLines, StoredParts, cuts_of, encode_index};
use plenary_api::ports::storage::StorageError;
use plenary_directory::model::{
    Cut, FileId, ObjectPlace, ParticipantId, RecordedPart, Recording, RecordingStatus, StoredObject, WhiteboardId,
};
use plenary_directory::state::{RECORDING_RETENTION_KEY, RecordingCommand, Rejection, State};
use plenary_recording::{IndexError, PartIndex, Piece, RecordingIndex, Span, without_cuts, without_participant};
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep};
use uuid::Uuid;

use super::assign::is_up;
use super::{RETRY, Recorder, Task};

/// The size of the first read from the end of a part. Most indexes fit into it.
const INDEX_BYTES: u64 = 64 * 1024;

/// How many parts are read at the same time.
const MAX_CONCURRENT_READS: usize = 16;

/// The problem shown to hosts while no part is readable.
pub(super) const OFFLINE: &str = "the nodes that have it are offline";

/// The delay between attempts stops growing after this many attempts.
const MAX_BACKOFF_STEPS: u32 = 60;

/// Why a recording can't be finished at present.
#[derive(Debug, thiserror::Error)]
enum FinishError {
    #[error(transparent)]
    Storage(#[from] StorageError),
    #[error("{0}")]
    Rejected(Rejection),
    /// A task panicked, or the process is stopping.
    #[error("a task has stopped")]
    Stopped,
}

/// How far the last frame before a pause, or the first after it, can reach into it, in milliseconds.
const PAUSE_EDGE_MS: u64 = 300;

/// The times whose frames no file has: deleted cuts, and pauses. A node that is cut off learns of a pause too late.
fn left_out(recording: &Recording) -> Vec<Span> {
    let inner = |pause: Cut| Cut {
        start_ms: pause.start_ms + PAUSE_EDGE_MS,
        end_ms: pause.end_ms.saturating_sub(PAUSE_EDGE_MS),
    };
    let times = recording.paused().map(inner).chain(recording.deleted_cuts().iter().copied());
    Cut::merged(times).into_iter().map(Span::from).collect()
}

/// What has to be removed from the parts.
#[derive(Default)]
struct Removal {
    people: Vec<ParticipantId>,
    cuts: Vec<Span>,
    /// The lines that outlive the cuts. Other whiteboards are shown nowhere in the recording.
    lines: BTreeMap<WhiteboardId, NeededLines>,
}

/// The result of reading a part's index.
enum Part {
    /// A readable part: its number, size and index.
    Intact((u32, u64, PartIndex)),
    Damaged,
    /// The number of a part that is currently unreadable.
    Missing(u32),
}

impl Recorder {
    /// Retries until the recording is playable, or no longer assigned to this node.
    pub(super) async fn finish(&self, task: Task) {
        let mut begun = None;
        for attempt in 1.. {
            self.until_unspooled(task).await;
            let begun = *begun.get_or_insert_with(Instant::now);
            let turn = self.finishing.acquire().await;
            let state = self.directory.read_local();
            // Check the state first: an earlier attempt may have succeeded although its response was lost.
            let Some(recording) = task.find(&state).filter(|one| one.needs_processing()) else { return };
            // Wait a while for unreadable parts, since their nodes may be starting.
            let waits = begun.elapsed() < self.settings.wait;
            match self.try_finish(task, &state, recording, waits).await {
                Ok(()) => return,
                // The state may have changed meanwhile: another person has to be erased, a part was spooled, or the
                // recording was reassigned.
                Err(FinishError::Rejected(Rejection::RecordChanged | Rejection::UploadAbandoned)) => {}
                Err(FinishError::Rejected(rejection)) => {
                    return tracing::info!(%rejection, recording = %task.recording, "could not finish a recording");
                }
                Err(error @ (FinishError::Storage(_) | FinishError::Stopped)) => {
                    tracing::info!(%error, recording = %task.recording, "a recording can't be finished yet");
                }
            }
            drop((turn, state));
            sleep(RETRY * attempt.min(MAX_BACKOFF_STEPS)).await;
        }
    }

    /// Makes one attempt to finish the recording. With `waits`, newly unreadable parts make the attempt fail.
    async fn try_finish(
        &self,
        task: Task,
        state: &State,
        recording: &Recording,
        waits: bool,
    ) -> Result<(), FinishError> {
        let erased: Vec<ParticipantId> = state.erasures(recording).collect();
        let (erased, missing) = match (erased.is_empty() && !recording.is_purge_due(), recording.is_held) {
            (true, _) => (erased, BTreeSet::new()),
            // A hold forbids erasing, so leave out the missing parts, which may contain erased people.
            (false, true) => (Vec::new(), state.missing_parts(recording).map(|(number, _)| number).collect()),
            (false, false) => {
                let removal = Removal { people: erased.clone(), ..self.plan_purge(state, recording, waits).await? };
                let missing = self.erase(task, state, recording, Arc::new(removal), waits).await?;
                (erased, missing)
            }
        };
        // Read the state again, to include the parts that were just replaced.
        let state = self.directory.read_local();
        let Some(recording) = task.find(&state) else { return Ok(()) };
        let mut parts = self.read_indexes(&state, recording, missing.clone(), waits).await?;
        let is_missing_in_bucket = |part: &Part| {
            let Part::Missing(number) = part else { return false };
            let object = state.part(recording, *number).and_then(|part| state.object(task.meeting, part.file));
            object.is_some_and(|object| object.place == ObjectPlace::Bucket)
        };
        // If the bucket has returned some parts, its outage may have ended during this attempt.
        if parts.iter().any(is_missing_in_bucket) && parts.iter().any(|part| matches!(part, Part::Intact(_))) {
            parts = self.read_indexes(&state, recording, missing, waits).await?;
        }
        let (mut indexes, mut missing, mut is_damaged) = (Vec::new(), Vec::new(), false);
        for part in parts {
            match part {
                Part::Intact(index) => indexes.push(index),
                Part::Damaged => is_damaged = true,
                Part::Missing(number) => missing.push(number),
            }
        }
        let index = RecordingIndex::join(indexes).without_frames_in(&left_out(recording));
        let absent = || missing.iter().filter_map(|number| state.part(recording, *number));
        let lost_until_ms = state.lost_times(recording).map(|time| time.end).max();
        if index.is_empty() {
            if absent().any(|part| !state.is_lost(recording, part)) {
                self.report(task, Some(OFFLINE)).await;
                return Err(StorageError::Unavailable(OFFLINE.to_owned()).into());
            }
            let nothing = "no participant who agreed to be recorded sent audio or video";
            let is_complete = !is_damaged && missing.is_empty() && lost_until_ms.is_none();
            return self.fail(task, if is_complete { nothing } else { "everything that was stored is lost" }).await;
        }
        self.report(task, None).await;
        let ends = absent().map(|part| part.end_ms).chain(lost_until_ms);
        let duration_ms = ends.fold(index.span().end_ms, u64::max);
        let parts = StoredParts { storage: &self.storage, directory: &self.directory, state: &state, recording };
        let command = RecordingCommand::Finish {
            meeting: task.meeting,
            recording: task.recording,
            epoch: task.epoch,
            index: FileId::from_uuid(Uuid::now_v7()),
            object: self.store(Bytes::from(encode_index(parts, &index).await)).await?,
            duration_ms,
            erased,
            composes: self.settings.composes,
            kept_days: self.kept_days(task),
            missing,
            on_demand: self.settings.composes_on_demand && state.takes_composite_requests(),
            transcribes: self.settings.transcribes && state.records_jobs(),
            summarises: self.settings.summarises && state.records_jobs(),
        };
        self.propose(task, command).await.map_err(FinishError::Rejected)
    }

    /// The retention period for a recording that ends now. A period that most nodes don't share is not used, because
    /// the deletion date would remain after the setting is corrected.
    pub(super) fn kept_days(&self, task: Task) -> Option<u32> {
        let days = self.settings.kept_days?;
        if self.directory.read_local().minority_settings(self.node).contains_key(RECORDING_RETENTION_KEY) {
            let recording = task.recording;
            tracing::warn!(%recording, "`recording.keep_days` differs between nodes and is not applied to a recording");
            return None;
        }
        Some(days)
    }

    async fn fail(&self, task: Task, problem: &str) -> Result<(), FinishError> {
        let Task { meeting, recording, epoch } = task;
        let (kept_days, problem) = (self.kept_days(task), problem.to_owned());
        let command = RecordingCommand::Fail { meeting, recording, epoch, problem, kept_days };
        self.propose(task, command).await.map_err(FinishError::Rejected)
    }

    /// Reads the indexes of all parts that are not in `missing`.
    async fn read_indexes(
        &self,
        state: &State,
        recording: &Recording,
        missing: BTreeSet<u32>,
        waits: bool,
    ) -> Result<Vec<Part>, StorageError> {
        let dispensable = dispensable(state, recording, waits);
        let parts = state.parts(recording).filter(|(number, _)| !missing.contains(number));
        let read = parts.filter_map(|(number, part)| {
            let object = state.object(recording.meeting, part.file)?.clone();
            let is_dispensable = dispensable.contains(&number);
            Some(async move {
                match self.read_index(number, *part, &object).await {
                    Err(error) if is_dispensable => {
                        tracing::warn!(%error, object = %object.id, "finishing a recording without an unreadable part");
                        Ok(Part::Missing(number))
                    }
                    read => read,
                }
            })
        });
        let read: Vec<Part> =
            stream::iter(read.collect::<Vec<_>>()).buffered(MAX_CONCURRENT_READS).try_collect().await?;
        Ok(read.into_iter().chain(missing.into_iter().map(Part::Missing)).collect())
    }

    /// Reads the index of a part.
    async fn read_index(&self, number: u32, part: RecordedPart, object: &StoredObject) -> Result<Part, StorageError> {
        let mut length = INDEX_BYTES.min(part.size);
        loop {
            let end = self.read(object, part.in_object(part.size - length..part.size)).await?;
            match PartIndex::decode(&end) {
                Ok(index) => return Ok(Part::Intact((number, part.size, index))),
                Err(IndexError::Incomplete { needed }) if needed > length && needed <= part.size => length = needed,
                Err(error) => {
                    tracing::warn!(%error, object = %object.id, "a part of a recording can't be used");
                    return Ok(Part::Damaged);
                }
            }
        }
    }

    /// Whether at least one missing part of a recording is readable again.
    pub(super) async fn can_read_missing(&self, state: &State, recording: &Recording) -> bool {
        let read = state.missing_parts(recording).filter_map(|(number, part)| {
            let object = state.object(recording.meeting, part.file).filter(|object| is_reachable(state, object))?;
            let object = object.clone();
            Some(async move { self.read_index(number, *part, &object).await.is_ok() })
        });
        let read = stream::iter(read.collect::<Vec<_>>()).buffer_unordered(MAX_CONCURRENT_READS);
        read.any(ready).await
    }

    /// Reads a range of an object into memory.
    pub(super) async fn read(&self, object: &StoredObject, range: Range<u64>) -> Result<Bytes, StorageError> {
        let mut content = self.storage.read(object.clone(), range).await?;
        let mut bytes = BytesMut::new();
        while let Some(piece) = content.next().await {
            bytes.extend_from_slice(&piece.map_err(StorageError::Interrupted)?);
        }
        Ok(bytes.freeze())
    }

    /// Finds out what the deleted cuts remove, if that is due. This reads the timelines of all whiteboards.
    async fn plan_purge(&self, state: &State, recording: &Recording, waits: bool) -> Result<Removal, StorageError> {
        if !recording.is_purge_due() {
            return Ok(Removal::default());
        }
        let parts = self.read_indexes(state, recording, BTreeSet::new(), waits).await?;
        let intact =
            parts.into_iter().filter_map(|part| if let Part::Intact(index) = part { Some(index) } else { None });
        let (cuts, mut lines) = (cuts_of(recording, false), BTreeMap::new());
        for whiteboard in RecordingIndex::join(intact.collect()).cut(&cuts).whiteboards() {
            let mut needed = NeededLines::new(&cuts, &whiteboard.shown);
            for piece in whiteboard.file().read(0..u64::MAX) {
                if let Piece::Part { number, range } = piece
                    && let Some(part) = state.part(recording, number)
                    && let Some(object) = state.object(recording.meeting, part.file)
                {
                    needed.read(&self.read(object, part.in_object(range)).await?);
                }
            }
            lines.insert(whiteboard.id, needed.finish());
        }
        Ok(Removal { people: Vec::new(), cuts, lines })
    }

    /// Rewrites the parts that have something to remove. Returns the numbers of unreadable parts, which stay
    /// unchanged and unplayable. `waits` says whether to wait for those parts.
    async fn erase(
        &self,
        task: Task,
        state: &State,
        recording: &Recording,
        removal: Arc<Removal>,
        waits: bool,
    ) -> Result<BTreeSet<u32>, FinishError> {
        let dispensable = dispensable(state, recording, waits);
        let before: BTreeSet<u32> = state.missing_parts(recording).map(|(number, _)| number).collect();
        let mut missing = BTreeSet::new();
        for (number, part) in state.parts(recording) {
            if recording.status == RecordingStatus::Ready && !before.contains(&number) {
                // This part is already playable, so it contains no erased people.
                continue;
            }
            let Some(content) = self.read_part(state, recording, part, dispensable.contains(&number)).await? else {
                missing.insert(number);
                continue;
            };
            let removal = Arc::clone(&removal);
            let left = spawn_blocking(move || erased(content, &removal)).await;
            let left = match left {
                Ok(Ok(Some(left))) => left,
                Ok(Ok(None)) => continue,
                // A damaged part may contain anyone, so it is emptied.
                Ok(Err(_)) => Bytes::new(),
                Err(_) => return Err(FinishError::Stopped),
            };
            self.replace_part(task, number, part, left).await?;
        }
        // A joined object keeps the erased media until all of its parts have been replaced.
        let state = self.directory.read_local();
        let remaining: Vec<(u32, &RecordedPart)> = state.parts_beside_erased_media(recording).collect();
        for (number, part) in remaining {
            if missing.contains(&number) {
                // This part was not checked for erased people, so it stays unplayable.
                continue;
            }
            match self.read_part(&state, recording, part, dispensable.contains(&number)).await? {
                Some(content) => self.replace_part(task, number, part, content).await?,
                None => {
                    missing.insert(number);
                }
            }
        }
        Ok(missing)
    }

    /// Reads a part into memory. `None` if it is unreadable and may be left out.
    async fn read_part(
        &self,
        state: &State,
        recording: &Recording,
        part: &RecordedPart,
        is_dispensable: bool,
    ) -> Result<Option<Bytes>, StorageError> {
        let Some(object) = state.object(recording.meeting, part.file) else { return Ok(None) };
        match self.read(object, part.in_object(0..part.size)).await {
            Err(_) if is_dispensable => Ok(None),
            read => read.map(Some),
        }
    }

    /// Replaces a part with an object of its own, or deletes the part if `content` is empty.
    async fn replace_part(
        &self,
        task: Task,
        number: u32,
        old: &RecordedPart,
        content: Bytes,
    ) -> Result<(), FinishError> {
        let part = if content.is_empty() {
            None
        } else {
            let (file, size) = (FileId::from_uuid(Uuid::now_v7()), content.len() as u64);
            Some((RecordedPart { file, size, offset: None, ..*old }, self.store(content).await?))
        };
        let Task { meeting, recording, epoch } = task;
        let command = RecordingCommand::ReplacePart { meeting, recording, epoch, number, part };
        self.propose(task, command).await.map_err(FinishError::Rejected)
    }
}

/// Returns the parts that may be left out if unreadable. With `waits`, only parts that were already missing or are
/// permanently lost qualify. Otherwise all parts do.
fn dispensable(state: &State, recording: &Recording, waits: bool) -> BTreeSet<u32> {
    let mut dispensable: BTreeSet<u32> = state.missing_parts(recording).map(|(number, _)| number).collect();
    let others = state.parts(recording).filter(|(_, part)| !waits || state.is_lost(recording, part));
    dispensable.extend(others.map(|(number, _)| number));
    dispensable
}

/// Whether an attempt to read an object can succeed.
fn is_reachable(state: &State, object: &StoredObject) -> bool {
    match &object.place {
        ObjectPlace::Nodes(nodes) => nodes.iter().any(|node| is_up(state, *node)),
        ObjectPlace::Bucket => true,
    }
}

/// Removes cuts, and the tracks and drawings of some people, from a part. `None` if it contains none of them.
fn erased(content: Bytes, Removal { people, cuts, lines }: &Removal) -> Result<Option<Bytes>, IndexError> {
    let mut left = None;
    if !cuts.is_empty() {
        let unshown = NeededLines::new(cuts, &[]);
        let keeps_line = |whiteboard, line: &[u8]| lines.get(&whiteboard).unwrap_or(&unshown).contains(line);
        left = without_cuts(cuts, keeps_line, &content)?.map(|(bytes, _)| Bytes::from(bytes));
    }
    for participant in people {
        let present = left.as_ref().unwrap_or(&content);
        if let Some((bytes, _)) = without_participant(*participant, present)? {
            left = Some(Bytes::from(bytes));
        }
    }
    Ok(left)
}
