//! Joins the parts of a finished recording. While a recording runs, each part is an object of its own, and every node
//! keeps a record of each object in memory. Afterwards a node copies the parts into one large object, and the parts
//! become byte ranges of it.
//!
//! An erasure reverses this for the objects that contain the person: a node replaces each of their parts with an object
//! of its own, which deletes the joined object. The new parts are then joined again.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::model::{FileId, MeetingId, RecordedPart, Recording, RecordingId, StoredObject};
use crate::state::State;
use crate::state::objects::ContentOf;

/// The maximum size of a joined object in bytes; a larger recording gets several. Joining and erasing need this much
/// spare disk space, and a bucket accepts no object above 52 GB.
const JOINED_BYTES_MAX: u64 = if cfg!(test) { 50 } else { 4 << 30 };

/// An object that contains consecutive parts of a recording, in the order of their numbers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct JoinedParts {
    /// The number of the first part.
    pub first: u32,
    /// The number of the last part.
    pub last: u32,
    pub file: FileId,
    pub object: Arc<StoredObject>,
}

impl State {
    /// The finished recordings whose parts are not joined yet, newest first.
    pub fn recordings_to_join(&self) -> impl Iterator<Item = &Recording> {
        self.index.recordings_to_join.iter().rev().filter_map(|(id, meeting)| self.recording(*meeting, *id))
    }

    /// The parts for the next joined object of a recording, with their numbers. Lost parts are never joined.
    pub fn parts_to_join(&self, recording: &Recording) -> impl Iterator<Item = (u32, &RecordedPart)> {
        let can_join = |part: &RecordedPart| part.offset.is_none() && !self.is_lost(recording, part);
        let mut size = 0;
        self.parts(recording).skip_while(move |(_, part)| !can_join(part)).take_while(move |(_, part)| {
            let is_first = size == 0;
            size += part.size;
            can_join(part) && (is_first || size <= JOINED_BYTES_MAX)
        })
    }

    /// The parts whose joined object also contains a part that has been replaced, and therefore erased media.
    pub fn parts_beside_erased_media(&self, recording: &Recording) -> impl Iterator<Item = (u32, &RecordedPart)> {
        let mut used: BTreeMap<FileId, u64> = BTreeMap::new();
        for (_, part) in self.parts(recording).filter(|(_, part)| part.offset.is_some()) {
            *used.entry(part.file).or_default() += part.size;
        }
        used.retain(|file, used| self.object(recording.meeting, *file).is_some_and(|object| object.size > *used));
        self.parts(recording).filter(move |(_, part)| used.contains_key(&part.file))
    }

    pub(super) fn join_parts(&mut self, meeting: MeetingId, id: RecordingId, joined: Option<&JoinedParts>) {
        let recording = self.recording(meeting, id).filter(|one| one.needs_joining()).cloned();
        // If the object is known, this is a retry of a command that has already succeeded.
        if let Some(joined) = joined.filter(|joined| self.object(meeting, joined.file).is_none()) {
            match recording.as_ref().and_then(|recording| self.parts_in(recording, joined)) {
                Some(parts) => self.move_parts(meeting, id, parts, joined),
                None => self.discard_object(meeting, joined.file, &joined.object),
            }
        }
        if let Some(recording) = recording.filter(|recording| self.parts_to_join(recording).next().is_none()) {
            // Emit no event: clients see no difference.
            self.store_recording(Recording { is_joined: true, ..recording });
        }
    }

    /// The parts that an object contains; `None` if they have changed since they were copied. Only an erasure or a
    /// purge changes the content of a part, and it always makes the part smaller.
    fn parts_in(&self, recording: &Recording, joined: &JoinedParts) -> Option<Vec<(u32, RecordedPart)>> {
        let parts = self.parts(recording).filter(|(number, _)| (joined.first..=joined.last).contains(number));
        let parts: Vec<(u32, RecordedPart)> = parts.map(|(number, part)| (number, *part)).collect();
        let are_separate = !parts.is_empty() && parts.iter().all(|(_, part)| part.offset.is_none());
        let size: u64 = parts.iter().map(|(_, part)| part.size).sum();
        (are_separate && size == joined.object.size).then_some(parts)
    }

    /// Replaces the objects of parts with a joined object. No quota applies, since the total size stays the same.
    fn move_parts(
        &mut self,
        meeting: MeetingId,
        id: RecordingId,
        parts: Vec<(u32, RecordedPart)>,
        joined: &JoinedParts,
    ) {
        let mut offset = 0;
        for (number, part) in parts {
            self.remove_object(meeting, part.file, ContentOf::Recording);
            let moved = RecordedPart { file: joined.file, offset: Some(offset), ..part };
            self.recorded_parts.insert(((meeting, id), number), moved);
            offset += part.size;
        }
        self.put_object(meeting, joined.file, Arc::clone(&joined.object), ContentOf::Recording);
    }

    /// Whether a playable part shares its object with erased media.
    pub(super) fn keeps_erased_media(&self, recording: &Recording, missing: &[u32]) -> bool {
        let missing: BTreeSet<&u32> = missing.iter().collect();
        self.parts_beside_erased_media(recording).any(|(number, _)| !missing.contains(&number))
    }
}
