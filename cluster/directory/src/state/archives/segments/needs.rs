//! Which segments a read, a command or the leader's background work needs.

use super::ContentKind::{self, Attendance, Captions, Chat, Drawing, Polls, Quality, Questions};
use crate::model::{FileId, MeetingId, MessageId, PollId, QuestionId, Recording, RecordingId, Timestamp};
use crate::state::{
    ArchiveObject, CaptionCommand, Command, FileCommand, PollCommand, QuestionCommand, RecordingCommand, State,
    WhiteboardCommand,
};

/// The content of a meeting that is read or changed. A single item needs no segment while it is resident.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Need {
    Nothing,
    Everything,
    All(ContentKind),
    /// What analytics count.
    Activity,
    /// The elements of all whiteboards.
    Drawings,
    Message(MessageId),
    /// The message with this sequence number.
    MessageAt(u64),
    /// The message with which a file was sent.
    File(FileId),
    Poll(PollId),
    Question(QuestionId),
    /// The captions of a recording.
    Transcript(RecordingId),
    /// The texts of a recording.
    Recorded(RecordingId),
}

impl Command {
    /// The content that must be resident for this command, in addition to [`Command::meeting`].
    #[must_use]
    #[expect(clippy::wildcard_enum_match_arm, reason = "most commands touch no content of past occurrences")]
    pub fn need(&self) -> Need {
        use WhiteboardCommand::{Delete, Draw, Update};
        match self {
            Self::SendMessage { reply_to: Some(message), .. }
            | Self::EditMessage { message, .. }
            | Self::DeleteMessage { message, .. }
            | Self::ReactToMessage { message, .. } => Need::Message(*message),
            Self::File(FileCommand::Delete { file, .. }) => Need::File(*file),
            Self::Poll(
                PollCommand::Update { poll, .. } | PollCommand::Delete { poll, .. } | PollCommand::Vote { poll, .. },
            ) => Need::Poll(*poll),
            Self::Question(
                QuestionCommand::Update { question, .. }
                | QuestionCommand::Delete { question, .. }
                | QuestionCommand::Vote { question, .. },
            ) => Need::Question(*question),
            Self::Whiteboard(
                Draw { whiteboard, .. } | Delete { whiteboard, .. } | Update { whiteboard, is_shown: Some(true), .. },
            ) => Need::All(Drawing(*whiteboard)),
            Self::Caption(CaptionCommand::Delete { .. }) | Self::Recording(RecordingCommand::Erase { .. }) => {
                Need::All(Captions)
            }
            Self::Recording(RecordingCommand::Delete { recording, .. }) => Need::Transcript(*recording),
            // The end of a hold deletes what it has kept of erased people.
            Self::Recording(RecordingCommand::Update { patch, .. }) if patch.is_held == Some(false) => Need::Everything,
            Self::ExpireOccurrences { .. } => Need::Everything,
            _ => Need::Nothing,
        }
    }
}

impl State {
    /// The kinds of content whose segments are needed.
    #[must_use]
    pub fn kinds_for(&self, id: MeetingId, need: Need) -> Vec<ContentKind> {
        let unless = |is_resident: bool, kind| if is_resident { Vec::new() } else { vec![kind] };
        let drawings = || self.whiteboards(id).map(|one| Drawing(one.id));
        let recorded = |recording: RecordingId, kinds: &[ContentKind]| {
            let start = self.recording(id, recording).map(|one| one.started_at);
            let is_needed = |kind: &ContentKind| start.is_some_and(|start| self.has_archived_from(id, *kind, start));
            kinds.iter().copied().filter(is_needed).collect()
        };
        match need {
            Need::Nothing => Vec::new(),
            Need::Everything => {
                [Chat, Captions, Polls, Questions, Attendance, Quality].into_iter().chain(drawings()).collect()
            }
            Need::All(kind) => vec![kind],
            Need::Activity => vec![Chat, Polls, Questions, Attendance, Quality],
            Need::Drawings => drawings().collect(),
            Need::Message(message) => unless(self.message(id, message).is_some(), Chat),
            Need::MessageAt(sequence) => unless(self.message_at(id, sequence).is_some(), Chat),
            Need::File(file) => {
                let sequence = self.file(id, file).and_then(|file| file.message);
                self.kinds_for(id, sequence.map_or(Need::Nothing, Need::MessageAt))
            }
            Need::Poll(poll) => unless(self.poll(id, poll).is_some(), Polls),
            Need::Question(question) => unless(self.question(id, question).is_some(), Questions),
            Need::Transcript(recording) => recorded(recording, &[Captions]),
            Need::Recorded(recording) => recorded(recording, &[Chat, Captions, Polls, Questions]),
        }
    }

    /// The archives that must be read or restored for a need.
    #[must_use]
    pub fn archives_for(&self, meeting: MeetingId, need: Need) -> Vec<ArchiveObject> {
        self.archives_with(meeting, &self.kinds_for(meeting, need))
    }

    /// Whether a segment can hold content of this kind from `time` or later.
    #[must_use]
    pub fn has_archived_from(&self, series: MeetingId, kind: ContentKind, time: Timestamp) -> bool {
        self.segments_of(series, kind).any(|(_, segment)| segment.until >= time)
    }

    /// Whether the parts and captions of a recording are resident, so that it can be deleted.
    #[must_use]
    pub fn is_recording_resident(&self, recording: &Recording) -> bool {
        self.archives_for(recording.meeting, Need::Transcript(recording.id)).is_empty()
    }

    /// The segments of a resident meeting that have to be restored at `now`, because work on their content is due.
    pub(crate) fn segments_to_restore(&self, id: MeetingId, now: Timestamp) -> Vec<ArchiveObject> {
        let needs_captions = self.has_expired_recording(id, now);
        let mut all = self.archives_for(id, Need::Everything);
        all.retain(|one| {
            let key = (id, one.sealed);
            self.is_outdated(one)
                || self.segment_chunks.prefixed(&key, None).next().is_some()
                || needs_captions && self.segments.get(&key).is_some_and(|segment| segment.kind == Captions)
        });
        all
    }
}
