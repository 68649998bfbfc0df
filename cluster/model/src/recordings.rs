//! Recordings, and consent to being recorded.

use std::ops::Range;
use std::sync::Arc;

use super::{
    Cut, FileId, MeetingId, NodeId, ParticipantId, RecordingAccess, RecordingEdits, RecordingId, RoomId, Timestamp,
};

/// A recording of one room of a meeting. Its media is in [`RecordedPart`]s.
#[derive(Debug, Clone, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "three of them are settings of the meeting")]
pub struct Recording {
    pub id: RecordingId,
    pub meeting: MeetingId,
    /// The breakout room; `None` for the main room.
    pub room: Option<RoomId>,
    /// The breakout room's name at the time; empty for the main room.
    pub room_name: String,
    /// The participant who started it. `None` if it started automatically, or an application started it.
    pub started_by: Option<ParticipantId>,
    pub started_at: Timestamp,
    /// When the recording ended; `None` while it is active or paused.
    pub ended_at: Option<Timestamp>,
    pub status: RecordingStatus,
    /// The pauses in chronological order. While the recording is paused, the last pause has no end time.
    pub pauses: Vec<Pause>,
    /// Whether cameras and screens are recorded.
    pub video: bool,
    /// Whether microphones and screen audio are recorded.
    pub audio: bool,
    /// Whether the recording includes the chat.
    pub chat: bool,
    /// The node assigned to record, process or compose this recording. `None` if there is no work, or no node is
    /// assigned yet.
    pub recorder: Option<Assignment>,
    /// An error message for hosts, such as a full disk.
    pub problem: Option<String>,
    /// The stored duration so far, including pauses.
    pub duration_ms: u64,
    /// The total size of the recording's parts in bytes.
    pub size: u64,
    /// The object that indexes the content of the parts. `None` until the recording is ready.
    pub index: Option<FileId>,
    pub composition: Composition,
    /// When the recording will be deleted. `None` keeps it as long as its meeting.
    pub delete_at: Option<Timestamp>,
    /// Whether the recording is on legal hold, which prevents deleting it or its meeting, and changing its content.
    pub is_held: bool,
    /// Log index of the last change to this record.
    pub revision: u64,
    pub completeness: Completeness,
    /// The previous composite. It is kept until a new composite includes the parts that were missing.
    pub former: Option<FormerComposition>,
    /// Whether the recording has a [`ProofOfConsent`] for each participant who answered the consent prompt. False for
    /// recordings from before cluster version 3, and for those that rely on a consent from that time.
    pub has_proofs: bool,
    /// Whether all parts that can be read are ranges of joined objects; see [`RecordedPart::offset`].
    pub is_joined: bool,
    /// What a host has allowed the attendees for this recording. `None` follows the meeting.
    pub access: Option<RecordingAccess>,
    /// Whether its files mark guests. False for recordings from before cluster version 4, whose files must not change.
    pub marks_guests: bool,
    /// `None` without a title and cuts. The records of archived meetings stay in memory, and most have neither.
    pub edits: Option<Arc<RecordingEdits>>,
    /// Whether somebody has asked for the composite, which then goes first in the queue.
    pub is_requested: bool,
}

impl Recording {
    /// The length of an ended recording without its pauses, in milliseconds.
    #[must_use]
    pub fn recorded_ms(&self) -> u64 {
        let end = self.ended_at.unwrap_or(self.started_at);
        let paused = self.pauses.iter().map(|pause| pause.to.unwrap_or(end).millis_since(pause.from));
        end.millis_since(self.started_at).saturating_sub(paused.sum())
    }

    /// The pauses, in milliseconds since the start.
    pub fn paused(&self) -> impl Iterator<Item = Cut> {
        let since = |at: Timestamp| at.millis_since(self.started_at);
        let cut = move |pause: &Pause| Cut { start_ms: since(pause.from), end_ms: pause.to.map_or(u64::MAX, since) };
        self.pauses.iter().map(cut).filter(|cut| cut.duration_ms() > 0)
    }

    /// Whether a node must process or reprocess the recording for playback.
    #[must_use]
    pub const fn needs_processing(&self) -> bool {
        match self.status {
            RecordingStatus::Processing => true,
            RecordingStatus::Ready => matches!(self.completeness, Completeness::Completing),
            RecordingStatus::Active | RecordingStatus::Paused | RecordingStatus::Failed => false,
        }
    }

    /// Whether the participants were told that hosts may share the recording. The request for consent says so since
    /// cluster version 3, which also introduced proofs of consent.
    #[must_use]
    pub const fn can_be_shared(&self) -> bool {
        self.has_proofs
    }

    /// Whether a node must still join the recording's parts. Nodes begin when the cluster version is 3.
    #[must_use]
    pub const fn needs_joining(&self) -> bool {
        let is_finished = matches!(self.status, RecordingStatus::Ready | RecordingStatus::Failed);
        is_finished && matches!(self.completeness, Completeness::Complete) && self.size > 0 && !self.is_joined
    }

    /// Whether a node must create the recording's composite.
    #[must_use]
    pub const fn needs_composition(&self) -> bool {
        match self.composition {
            Composition::Waiting | Composition::Composing { .. } => {
                matches!(self.status, RecordingStatus::Ready) && !self.needs_processing()
            }
            Composition::None | Composition::OnDemand | Composition::Ready(_) | Composition::Failed(_) => false,
        }
    }

    #[must_use]
    pub fn title(&self) -> Option<&str> {
        self.edits.as_deref().map(|edits| edits.title.as_str()).filter(|title| !title.is_empty())
    }

    /// See [`RecordingEdits::cuts`].
    #[must_use]
    pub fn undoable_cuts(&self) -> &[Cut] {
        self.edits.as_deref().map_or(&[], |edits| &edits.cuts)
    }

    /// See [`RecordingEdits::deleted`].
    #[must_use]
    pub fn deleted_cuts(&self) -> &[Cut] {
        self.edits.as_deref().map_or(&[], |edits| &edits.deleted)
    }

    /// See [`RecordingEdits::has_uncut_slides`].
    #[must_use]
    pub fn has_uncut_slides(&self) -> bool {
        self.edits.as_deref().is_some_and(|edits| edits.has_uncut_slides)
    }

    /// The cuts of both kinds, merged.
    #[must_use]
    pub fn all_cuts(&self) -> Vec<Cut> {
        Cut::merged(self.undoable_cuts().iter().chain(self.deleted_cuts()).copied())
    }

    /// Whether something that lasted from `from` to `to` reaches into one of `cuts` of this recording.
    #[must_use]
    pub fn is_cut(&self, cuts: &[Cut], from: Timestamp, to: Timestamp) -> bool {
        cuts.iter().any(|cut| cut.overlaps(from.millis_since(self.started_at), to.millis_since(self.started_at)))
    }

    /// [`Self::duration_ms`] without `cuts`, which must be merged.
    #[must_use]
    pub fn duration_without(&self, cuts: &[Cut]) -> u64 {
        Cut { start_ms: 0, end_ms: self.duration_ms }.without(cuts).map(Cut::duration_ms).sum()
    }

    /// Whether a node must remove the media of deleted cuts from the parts. A hold postpones that.
    #[must_use]
    pub fn is_purge_due(&self) -> bool {
        !self.is_held && self.edits.as_deref().is_some_and(|edits| edits.needs_purge)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RecordingStatus {
    Active,
    Paused,
    /// The recording has ended, and a node is processing it for playback.
    Processing,
    /// The recording can be played.
    Ready,
    /// The recording has no playable media.
    Failed,
}

impl RecordingStatus {
    /// Whether the recording has not ended.
    #[must_use]
    pub const fn is_running(self) -> bool {
        match self {
            Self::Active | Self::Paused => true,
            Self::Processing | Self::Ready | Self::Failed => false,
        }
    }
}

/// Whether all parts of a recording can be played.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Completeness {
    #[default]
    Complete,
    /// Some parts are missing, because no node with a copy was reachable.
    Incomplete,
    /// Some missing parts are reachable again, and a node is reprocessing the recording. It stays playable in the
    /// meantime.
    Completing,
}

/// A period in which the recording was paused.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Pause {
    pub from: Timestamp,
    /// The end of the pause; `None` while it lasts.
    pub to: Option<Timestamp>,
    /// Whether this pause ends automatically when the meeting is resumed.
    pub ends_with_meeting: bool,
}

/// The assignment of an exclusive task to a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Assignment {
    pub node: NodeId,
    /// The epoch, which increases with each assignment. Reports with an older epoch are rejected.
    pub epoch: u64,
}

/// The status of the composite: a single video file of the whole recording.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub enum Composition {
    #[default]
    None,
    /// The composite is queued for creation.
    Waiting,
    Composing {
        percent: u8,
    },
    Ready(FileId),
    /// The composite can't be created, for the given reason.
    Failed(String),
    /// The composite is queued when somebody asks for it.
    OnDemand,
}

impl Composition {
    /// The status after the content of the recording has changed.
    #[must_use]
    pub const fn renewed(&self) -> Self {
        match self {
            Self::None => Self::None,
            Self::OnDemand => Self::OnDemand,
            Self::Waiting | Self::Composing { .. } | Self::Ready(_) | Self::Failed(_) => Self::Waiting,
        }
    }

    /// Whether a composite is still to come.
    #[must_use]
    pub const fn is_pending(&self) -> bool {
        matches!(self, Self::OnDemand | Self::Waiting | Self::Composing { .. })
    }
}

/// A composite that was created while some parts were missing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FormerComposition {
    pub file: FileId,
    /// The recording index that the composite was created from, which describes its content.
    pub index: FileId,
}

/// A few seconds of all tracks of a recording. The content is in the [`StoredObject`](super::StoredObject) of `file`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RecordedPart {
    pub file: FileId,
    /// The start of the part, in milliseconds since the start of the recording.
    pub start_ms: u64,
    pub end_ms: u64,
    /// The size in bytes.
    pub size: u64,
    /// The position in bytes within a joined object, which contains many parts. `None` if the part is an object of its
    /// own.
    pub offset: Option<u64>,
}

impl RecordedPart {
    /// Converts a byte range of the part to a range of its object.
    #[must_use]
    pub fn in_object(&self, range: Range<u64>) -> Range<u64> {
        let offset = self.offset.unwrap_or(0);
        offset + range.start..offset + range.end
    }
}

/// A participant's answer to the request for consent to being recorded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Consent {
    pub answer: ConsentAnswer,
    pub at: Timestamp,
    pub given_by: ConsentSource,
    /// The [`occurrence`](super::Meeting::occurrence) of the meeting in which the answer is valid.
    pub occurrence: u32,
    /// Whether it ended before its occurrence did, because everybody had left.
    pub has_lapsed: bool,
    /// What may leave the cluster. Always `None` with [`ConsentAnswer::Declined`].
    pub external: Option<ExternalProcessing>,
}

/// What is sent to the servers that the operator has named for transcripts and summaries. Each includes the one before.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ExternalProcessing {
    /// A person's lines of the transcript, with their name.
    Text,
    /// Their recorded speech.
    Speech,
}

/// A participant's answers for one recording. The proof is retained as long as the recording.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ProofOfConsent {
    /// The answer that was valid when the recording began, followed by the answers given while it ran.
    pub answers: Vec<Consent>,
    /// Whether the participant has been erased from the recording, or is scheduled to be.
    pub is_erased: bool,
}

impl ProofOfConsent {
    /// Whether what the person said at a time may be sent to another server. A later answer that agrees to less counts
    /// too, because it may be meant for what has not been sent yet.
    #[must_use]
    pub fn allows(&self, processing: ExternalProcessing, at: Timestamp) -> bool {
        let valid = self.answers.iter().rposition(|one| one.at <= at).unwrap_or(0);
        let since = &self.answers[valid..];
        // Declining later only ends the recording.
        let counts = |(place, one): &(usize, &Consent)| *place == 0 || one.answer == ConsentAnswer::Agreed;
        !self.is_erased
            && since.iter().enumerate().filter(counts).map(|(_, one)| one.external).min().flatten() >= Some(processing)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ConsentAnswer {
    Agreed,
    Declined,
}

/// The origin of an answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ConsentSource {
    Person,
    /// An application that publishes media included the answer in its request.
    Program,
}
