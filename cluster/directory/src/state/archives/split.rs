//! Replaces an oversized archive or segment with segments, without bringing its content into memory. Cluster version 6 has
//! no size limit for either.
//!
//! The leader copies the rows into [`Piece`]s, as the [splitter](super::splitter) has planned. The rest of a whole archive,
//! such as its participants, goes through the log like a restore. One command then makes the switch.

use std::sync::Arc;

use super::content::Content;
use super::segments::{ARCHIVE_BYTES_MAX, SEGMENT_BYTES, Segment, file_of};
use super::{ARCHIVE_FILE, ArchiveObject};
use crate::format::struct_layout;
use crate::model::{MeetingId, MeetingType, ObjectId, StoredObject, Timestamp};
use crate::state::index::is_live;
use crate::state::{SegmentKind, State};

/// A new segment with some rows of an archive or of another segment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Piece {
    pub(super) kind: SegmentKind,
    pub(super) entries: u64,
    pub(super) bytes: u64,
    pub(crate) object: Arc<StoredObject>,
}

struct_layout!(Piece { kind, entries, bytes, object });

impl State {
    /// Whether an archive of a series or a segment is large enough to be split instead of restored.
    #[must_use]
    pub fn is_oversized(&self, archive: &ArchiveObject) -> bool {
        let is_large = match self.archive(archive.meeting) {
            Some(whole) => {
                let meeting = whole.meeting();
                whole.bytes > ARCHIVE_BYTES_MAX && meeting.meeting_type == MeetingType::Recurring && !is_live(&meeting)
            }
            None => {
                self.segments.get(&(archive.meeting, archive.sealed)).is_some_and(|one| one.bytes > 2 * SEGMENT_BYTES)
            }
        };
        is_large && self.bounds_segments()
    }

    /// See [`ArchiveCommand::Split`](super::ArchiveCommand::Split).
    pub(super) fn split(&mut self, key: (MeetingId, u64), source: ObjectId, pieces: &[Piece], rest: &[u8; 32]) {
        if self.replace_with_pieces(key, source, pieces, rest).is_none() {
            for piece in pieces {
                self.discard_object(key.0, ARCHIVE_FILE, &piece.object);
            }
        }
    }

    fn replace_with_pieces(
        &mut self,
        key @ (id, sealed): (MeetingId, u64),
        source: ObjectId,
        pieces: &[Piece],
        rest: &[u8; 32],
    ) -> Option<()> {
        // With log indexes from before their source was sealed, the pieces miss the same erasures.
        let free = (1..sealed).rev().filter(|index| !self.segments.contains_key(&(id, *index)));
        let numbered: Vec<(u64, &Piece)> = free.zip(pieces).collect();
        if numbered.len() < pieces.len() {
            return None;
        }
        if let Some(&Segment { until, oldest_expirable, .. }) = self.segment_with(key, source) {
            self.add_pieces(id, &numbered, until, oldest_expirable);
            self.remove_segment(key);
            return Some(());
        }
        let archive = self.archive(id).filter(|one| one.object.id == source)?;
        let (until, oldest_expirable) = (archive.meeting().ended_at.unwrap_or(self.now), archive.oldest_expirable);
        let content = Content::decode_hashed(rest, &self.take_chunks(id))?;
        self.replace_archive(id, content, |state| state.add_pieces(id, &numbered, until, oldest_expirable));
        Some(())
    }

    fn add_pieces(
        &mut self,
        id: MeetingId,
        pieces: &[(u64, &Piece)],
        until: Timestamp,
        oldest_expirable: Option<Timestamp>,
    ) {
        for &(index, &Piece { kind, entries, bytes, ref object }) in pieces {
            self.segments.insert((id, index), Segment { kind, until, entries, bytes, oldest_expirable, people: None });
            self.objects.insert((id, file_of(index)), Arc::clone(object));
        }
    }
}
