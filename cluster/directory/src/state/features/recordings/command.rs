//! Commands about recordings.

use std::sync::Arc;

use super::JoinedParts;
use crate::format::{enum_layout, struct_layout};
use crate::model::{
    Author, Caption, Composition, Cut, FileId, MeetingId, NodeId, ParticipantId, RecordedPart, RecordingId, RoomId,
    StorageQuota, StoredObject, Timestamp, WhiteboardId,
};
use crate::state::{Applied, FeatureCommand, Growth, Need, Properties, Rejection, State};

/// A command about recordings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RecordingCommand {
    /// Starts recording a room, or resumes its existing recording. The result contains the recording's id.
    Start {
        meeting: MeetingId,
        /// The id for a new recording.
        recording: RecordingId,
        /// The breakout room; `None` for the main room.
        room: Option<RoomId>,
        /// The participant who starts it; `None` for an application.
        participant: Option<ParticipantId>,
    },
    Pause {
        meeting: MeetingId,
        recording: RecordingId,
    },
    /// Resumes a recording. If the meeting is paused, this takes effect when the meeting resumes.
    Resume {
        meeting: MeetingId,
        recording: RecordingId,
    },
    /// Stops a recording, or pauses it in the main room of a platform's meeting. Has no effect if it has already ended.
    Stop {
        meeting: MeetingId,
        recording: RecordingId,
    },
    /// Assigns a recording to a node, which records it or, once it has ended, processes it.
    Assign {
        meeting: MeetingId,
        recording: RecordingId,
        /// The epoch of the current assignment, if any. The command is rejected if the assignment has changed since.
        expected: Option<u64>,
        node: NodeId,
    },
    /// Appends a few seconds of media. Rejected with
    /// [`Rejection::AlreadyExists`] if the part was already added.
    AddPart {
        meeting: MeetingId,
        recording: RecordingId,
        epoch: u64,
        part: RecordedPart,
        object: Arc<StoredObject>,
        quota: StorageQuota,
    },
    /// Lists a part that waits in the spool of `node`, so that the recording waits for it. Rejected with
    /// [`Rejection::AlreadyExists`] if the part is stored or lost.
    SpoolPart {
        meeting: MeetingId,
        recording: RecordingId,
        /// The assignment under which the part was recorded.
        epoch: u64,
        start_ms: u64,
        end_ms: u64,
        node: NodeId,
    },
    /// Records that a part will never be stored.
    LosePart {
        meeting: MeetingId,
        recording: RecordingId,
        /// As in [`Self::SpoolPart`]; ignored for a part that is listed.
        epoch: u64,
        start_ms: u64,
        end_ms: u64,
    },
    /// Sets or clears the recording's error message.
    Report {
        meeting: MeetingId,
        recording: RecordingId,
        epoch: u64,
        problem: Option<String>,
    },
    /// Replaces a part with a copy that omits the erased participants and the deleted cuts, or with `None` if no media remains.
    ReplacePart {
        meeting: MeetingId,
        recording: RecordingId,
        epoch: u64,
        number: u32,
        part: Option<(RecordedPart, Arc<StoredObject>)>,
    },
    /// Makes the recording playable, without the parts in `missing`. Rejected if a pending erasure is not in `erased`,
    /// unless the recording is held.
    Finish {
        meeting: MeetingId,
        recording: RecordingId,
        epoch: u64,
        /// See [`Recording::index`](crate::model::Recording::index).
        index: FileId,
        object: Arc<StoredObject>,
        duration_ms: u64,
        /// The participants who were removed from all readable parts.
        erased: Vec<ParticipantId>,
        /// Whether to create a composite.
        composes: bool,
        /// The retention in days, unless the meeting sets its own. `None` keeps it as long as the meeting.
        kept_days: Option<u32>,
        /// The numbers of the parts that could not be read because all nodes with a copy are offline.
        missing: Vec<u32>,
        /// Whether the composite waits until somebody asks for it.
        on_demand: bool,
        /// Whether to queue a transcript.
        transcribes: bool,
        /// Whether to queue a summary.
        summarises: bool,
    },
    /// Marks the recording as failed, because it has no playable media.
    Fail {
        meeting: MeetingId,
        recording: RecordingId,
        epoch: u64,
        problem: String,
        /// As in [`Self::Finish`].
        kept_days: Option<u32>,
    },
    /// Records the progress of the composite.
    SetComposition {
        meeting: MeetingId,
        recording: RecordingId,
        epoch: u64,
        composition: Composition,
        /// The stored object of the finished composite.
        object: Option<Arc<StoredObject>>,
        quota: StorageQuota,
    },
    Update {
        meeting: MeetingId,
        recording: RecordingId,
        patch: RecordingPatch,
    },
    /// Erases a participant from all recordings and captions of a meeting. The affected recordings can't be played
    /// until the nodes have rewritten them. For a held recording, erasure is deferred until the hold is released.
    Erase {
        meeting: MeetingId,
        participant: ParticipantId,
    },
    /// Deletes a recording with its captions.
    Delete {
        meeting: MeetingId,
        recording: RecordingId,
    },
    /// Deletes a batch of expired recordings.
    DeleteExpired,
    /// Reprocesses a recording whose missing parts are readable again. It stays playable in the meantime.
    Complete {
        meeting: MeetingId,
        recording: RecordingId,
    },
    /// Makes parts of a finished recording ranges of one object, and deletes their own objects. If the parts have
    /// changed since they were copied, it deletes the new object instead.
    JoinParts {
        meeting: MeetingId,
        recording: RecordingId,
        /// `None` if all remaining parts are lost.
        joined: Option<JoinedParts>,
    },
    /// Deletes stretches that are cut for good. The recording can't be played until a node has rewritten it.
    Purge {
        meeting: MeetingId,
        recording: RecordingId,
        cuts: Vec<Cut>,
    },
    /// Puts pending composites first in the queue. It changes only records that are in memory, so it restores no meeting.
    RequestComposites {
        recordings: Vec<(MeetingId, RecordingId)>,
    },
    /// Queues the transcription of the speech that has no captions yet.
    RequestTranscript {
        meeting: MeetingId,
        recording: RecordingId,
    },
    /// Adds captions for the transcription that is claimed with `epoch`. `apply` fills in all but their speakers, texts,
    /// times and languages.
    AddLines {
        meeting: MeetingId,
        recording: RecordingId,
        epoch: u64,
        lines: Vec<Caption>,
    },
}

/// Changes to a recording. Fields with `None` stay as they are.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct RecordingPatch {
    /// See [`Recording::is_held`](crate::model::Recording::is_held).
    pub is_held: Option<bool>,
    /// See [`Recording::delete_at`](crate::model::Recording::delete_at).
    pub delete_at: Option<Option<Timestamp>>,
    /// Whether the recording should have a composite. `Some(true)` also retries after a failure.
    pub composes: Option<bool>,
    /// An empty title removes it.
    pub title: Option<String>,
    /// The cuts that can be undone, in any order.
    pub cuts: Option<Vec<Cut>>,
    /// The pages of each deck that the recording then shows only in cuts. Only its stored timelines tell that.
    pub cut_slides: Option<Vec<(WhiteboardId, Vec<u16>)>>,
}

struct_layout!(RecordingPatch { is_held, delete_at, composes } since 6 { title, cuts } since 7 { cut_slides });
struct_layout!(JoinedParts { first, last, file, object });
enum_layout!(RecordingCommand {
    0 since 2: Start { meeting, recording, room, participant },
    1 since 2: Pause { meeting, recording },
    2 since 2: Resume { meeting, recording },
    3 since 2: Stop { meeting, recording },
    4 since 2: Assign { meeting, recording, expected, node },
    5 since 2: AddPart { meeting, recording, epoch, part, object, quota },
    6 since 2: Report { meeting, recording, epoch, problem },
    7 since 2: ReplacePart { meeting, recording, epoch, number, part },
    8 since 2: Finish { meeting, recording, epoch, index, object, duration_ms, erased, composes, kept_days, missing; since 6 on_demand, transcribes, summarises },
    9 since 2: Fail { meeting, recording, epoch, problem, kept_days },
    10 since 2: SetComposition { meeting, recording, epoch, composition, object, quota },
    11 since 2: Update { meeting, recording, patch },
    12 since 2: Erase { meeting, participant },
    13 since 2: Delete { meeting, recording },
    14 since 2: DeleteExpired,
    15 since 2: Complete { meeting, recording },
    16 since 3: JoinParts { meeting, recording, joined },
    30 since 6: SpoolPart { meeting, recording, epoch, start_ms, end_ms, node },
    31 since 6: LosePart { meeting, recording, epoch, start_ms, end_ms },
    32 since 6: Purge { meeting, recording, cuts },
    33 since 6: RequestComposites { recordings },
    34 since 6: RequestTranscript { meeting, recording },
    35 since 6: AddLines { meeting, recording, epoch, lines },
});

impl FeatureCommand for RecordingCommand {
    fn meeting(&self) -> Option<MeetingId> {
        match self {
            Self::Start { meeting, .. }
            | Self::Pause { meeting, .. }
            | Self::Resume { meeting, .. }
            | Self::Stop { meeting, .. }
            | Self::Assign { meeting, .. }
            | Self::AddPart { meeting, .. }
            | Self::SpoolPart { meeting, .. }
            | Self::LosePart { meeting, .. }
            | Self::Report { meeting, .. }
            | Self::ReplacePart { meeting, .. }
            | Self::Finish { meeting, .. }
            | Self::Fail { meeting, .. }
            | Self::SetComposition { meeting, .. }
            | Self::Update { meeting, .. }
            | Self::Erase { meeting, .. }
            | Self::Delete { meeting, .. }
            | Self::Complete { meeting, .. }
            | Self::JoinParts { meeting, .. }
            | Self::RequestTranscript { meeting, .. }
            | Self::AddLines { meeting, .. }
            | Self::Purge { meeting, .. } => Some(*meeting),
            Self::DeleteExpired | Self::RequestComposites { .. } => None,
        }
    }

    /// Stopping a recording and reporting its problems work even on a nearly full disk.
    fn properties(&self) -> Properties<'_> {
        match self {
            Self::Start { meeting, .. } => Properties::audited_in("recording.start", *meeting),
            Self::Pause { meeting, .. } => Properties::audited_in("recording.pause", *meeting).frees_space(),
            Self::Resume { meeting, .. } => Properties::audited_in("recording.resume", *meeting),
            Self::Stop { meeting, .. } => Properties::audited_in("recording.stop", *meeting).frees_space(),
            Self::Update { meeting, patch, .. } => {
                let name = match patch.is_held {
                    Some(true) => "recording.hold",
                    Some(false) => "recording.release",
                    // Like a recording, a stretch can be withheld on a nearly full disk.
                    None if patch.cuts.is_some() => {
                        return Properties::audited_in("recording.cut", *meeting).frees_space();
                    }
                    None => "recording.update",
                };
                Properties::audited_in(name, *meeting)
            }
            Self::Erase { meeting, participant } => {
                let whom = std::slice::from_ref(participant);
                Properties::audited_of("recording.erase", *meeting, whom).by_anyone().frees_space()
            }
            Self::Delete { meeting, .. } => Properties::audited_in("recording.delete", *meeting).frees_space(),
            Self::Purge { meeting, .. } => Properties::audited_in("recording.purge", *meeting).frees_space(),
            Self::RequestTranscript { meeting, .. } => Properties::audited_in("recording.transcribe", *meeting),
            Self::AddPart { .. } | Self::RequestComposites { .. } | Self::AddLines { .. } => Properties::default(),
            Self::Assign { .. }
            | Self::SpoolPart { .. }
            | Self::LosePart { .. }
            | Self::Report { .. }
            | Self::ReplacePart { .. }
            | Self::Finish { .. }
            | Self::Fail { .. }
            | Self::SetComposition { .. }
            | Self::Complete { .. }
            | Self::JoinParts { .. }
            | Self::DeleteExpired => Properties::default().frees_space(),
        }
    }

    fn growth(&self) -> Option<Growth<'_>> {
        let (Self::Start { meeting, .. } | Self::AddLines { meeting, .. }) = self else { return None };
        Some(Growth::Content(*meeting))
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the others touch no content of past occurrences")]
    fn need(&self) -> Need {
        match self {
            Self::Erase { participant, .. } => Need::texts_of(*participant),
            Self::Delete { recording, .. } | Self::Purge { recording, .. } => Need::texts(*recording),
            // The end of a hold deletes what it has kept of erased people.
            Self::Update { patch, .. } if patch.is_held == Some(false) => Need::Everything,
            Self::Update { recording, patch, .. } if patch.cuts.is_some() => Need::summary(*recording),
            _ => Need::Nothing,
        }
    }

    fn execute(&self, state: &mut State, _: Option<&Author>) -> Result<Applied, Rejection> {
        state.execute_recording_command(self)
    }
}
