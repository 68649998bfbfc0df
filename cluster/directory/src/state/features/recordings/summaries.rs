//! The summaries of recordings. A node stores what a language model has written, and hosts edit and release it.
//!
//! A summary can't be told apart by speaker or time. So the erasure of one of its speakers deletes it, also under a
//! hold, and queues a new one.

use std::sync::Arc;

use crate::format::{enum_layout, struct_layout};
use crate::model::{
    Author, MeetingId, Participant, ParticipantId, PointKind, Recording, RecordingId, Summary, SummaryPoint,
};
use crate::state::archives::segments::people::Named;
use crate::state::content::{
    Archiving, Audience, Declaration, Details, Erasure, Expiry, Hold, Limit, SegmentKind, Segments, Split, tables,
};
use crate::state::{
    Action, Applied, FeatureCommand, Growth, Job, Need, Properties, Queue, RecordingRejection, Rejection, State,
};

/// The maximum number of points in a summary.
pub const SUMMARY_POINTS_MAX: usize = 25;

/// The maximum length of a point in characters.
pub const POINT_TEXT_MAX: usize = 300;

/// The maximum number of people from whose lines a summary is made.
pub const SUMMARY_SPEAKERS_MAX: usize = 300;

/// The maximum size of all points in bytes, so that a summary fits into one stored value (32 KiB).
const TEXT_BYTES_MAX: usize = 3 * SUMMARY_POINTS_MAX * POINT_TEXT_MAX;

/// A command about the summary of a recording.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SummaryCommand {
    /// Queues a new summary.
    Request { meeting: MeetingId, recording: RecordingId },
    /// Completes the job that is claimed with `epoch`, and replaces the summary with one that only hosts see.
    Store {
        meeting: MeetingId,
        recording: RecordingId,
        epoch: u64,
        points: Vec<SummaryPoint>,
        speakers: Vec<ParticipantId>,
    },
    /// Applies a host's changes, and cancels a queued summary, which would replace them.
    Update {
        meeting: MeetingId,
        recording: RecordingId,
        points: Option<Vec<SummaryPoint>>,
        is_released: Option<bool>,
        /// The [`Summary::revision`] that the host has read. Their points may be from before an erasure.
        based_on: Option<u64>,
    },
    /// Deletes the summary, and cancels a queued one.
    Delete { meeting: MeetingId, recording: RecordingId },
}

enum_layout!(PointKind { 0 since 6: KeyPoint, 1 since 6: Decision, 2 since 6: Task });
struct_layout!(SummaryPoint { kind, text, start_ms });
struct_layout!(Summary { points, speakers, is_edited, is_released, revision } since 7 { needs_release });
enum_layout!(SummaryCommand {
    0 since 6: Request { meeting, recording },
    1 since 6: Store { meeting, recording, epoch, points, speakers },
    2 since 6: Update { meeting, recording, points, is_released, based_on },
    3 since 6: Delete { meeting, recording },
});

impl SummaryCommand {
    const fn key(&self) -> (MeetingId, RecordingId) {
        let (Self::Request { meeting, recording }
        | Self::Store { meeting, recording, .. }
        | Self::Update { meeting, recording, .. }
        | Self::Delete { meeting, recording }) = self;
        (*meeting, *recording)
    }
}

impl FeatureCommand for SummaryCommand {
    fn meeting(&self) -> Option<MeetingId> {
        Some(self.key().0)
    }

    fn properties(&self) -> Properties<'_> {
        match self {
            Self::Request { meeting, .. } => Properties::audited_in("summary.request", *meeting),
            Self::Store { .. } => Properties::default(),
            Self::Update { meeting, .. } => Properties::audited_in("summary.update", *meeting),
            Self::Delete { meeting, .. } => Properties::audited_in("summary.delete", *meeting).frees_space(),
        }
    }

    fn growth(&self) -> Option<Growth<'_>> {
        matches!(self, Self::Store { .. } | Self::Update { points: Some(_), .. }).then(|| Growth::Content(self.key().0))
    }

    fn need(&self) -> Need {
        Need::summary(self.key().1)
    }

    fn execute(&self, state: &mut State, _: Option<&Author>) -> Result<Applied, Rejection> {
        let key = self.key();
        let recording = state.existing_recording(key.0, key.1)?;
        let (job, revision) = (Job::of_recording(Queue::Summaries, &recording), state.revision);
        let summary = match self {
            Self::Request { .. } => return state.request_text_job(Queue::Summaries, &recording),
            Self::Store { epoch, points, speakers, .. } => {
                state.check_claim(job, *epoch)?;
                if speakers.len() > SUMMARY_SPEAKERS_MAX {
                    return Err(Rejection::TooLarge);
                }
                let (points, speakers) = (checked(points)?, speakers.clone());
                Some(Summary { points, speakers, is_edited: false, is_released: false, revision, needs_release: false })
            }
            Self::Update { points, is_released, based_on, .. } => {
                let before = state.summary(&recording).filter(|one| based_on.is_none_or(|read| read == one.revision));
                let before = before.ok_or(RecordingRejection::NoSummary)?;
                let points = points.as_deref().map_or_else(|| Ok(before.points.clone()), checked)?;
                let (is_edited, is_released) =
                    (before.is_edited || points != before.points, is_released.unwrap_or(before.is_released));
                let (speakers, needs_release) = (before.speakers.clone(), before.needs_release && !is_released);
                Some(Summary { points, speakers, is_edited, is_released, revision, needs_release })
            }
            Self::Delete { .. } => None,
        };
        state.remove_job(job);
        match summary {
            Some(summary) => state.summaries.insert(key, Arc::new(summary)),
            None => state.summaries.remove(&key),
        };
        Ok(Applied::Done)
    }
}

/// The points in the order of their moments.
fn checked(points: &[SummaryPoint]) -> Result<Vec<SummaryPoint>, Rejection> {
    if points.len() > SUMMARY_POINTS_MAX || points.iter().map(|one| one.text.len()).sum::<usize>() > TEXT_BYTES_MAX {
        return Err(Rejection::TooLarge);
    }
    let mut points = points.to_vec();
    points.sort_by_key(|one| one.start_ms);
    Ok(points)
}

// The speakers' records stay because of their proofs of consent.
tables!(Summaries { summaries => nobody, });

pub(crate) const CONTENT: Declaration = Declaration {
    tables: TABLES,
    // As for its recording, the API's `Watcher` decides.
    audience: Audience::only(Action::ViewRecordings),
    permission: None,
    close: None,
    // It is deleted with its recording.
    expiry: Expiry::WithOccurrence(|_, _, _| ()),
    limit: Limit::OnWrite,
    hold: Hold::Exempt,
    archiving: Archiving::with(Segments {
        split: Split::ByTime(SegmentKind::Summaries),
        is_due: |state, past| state.summaries.prefixed(&past.series.id, None).any(|(_, one)| one.revision < past.end),
        copy: |state, past, rows| {
            let old = state.summaries.prefixed(&past.series.id, None).filter(|(_, one)| one.revision < past.end);
            past.copy(&mut rows.summaries, old.take_while(|_| past.has_room()));
        },
        count: |rows| rows.summaries.len(),
        names: |rows| rows.summaries.values().flat_map(|one| &one.speakers).copied().map(Named::Participant).collect(),
        erase: |state, missed| missed.participant.iter().for_each(|one| state.discard_summaries_of(one)),
        details: Details { is_needed: State::has_expired_recording, ..Details::NONE },
    }),
    erasure: Erasure { participant: State::discard_summaries_of, ..Erasure::NOTHING },
    index: |_, _| (),
    check: |state| {
        let have_recordings = state.summaries.keys().all(|key| state.recordings.contains_key(key));
        crate::state::invariant::ensure(have_recordings, || "each summary has its recording".to_owned())
    },
};

impl State {
    #[must_use]
    pub fn summary(&self, recording: &Recording) -> Option<&Summary> {
        self.summaries.get(&(recording.meeting, recording.id)).map(|summary| &**summary)
    }

    pub(crate) fn discard_summaries_of(&mut self, speaker: &Participant) {
        self.discard_summaries(speaker.meeting, |summary| summary.speakers.contains(&speaker.id));
    }

    /// Has the selected summaries of a meeting made anew, and those that are being made.
    pub(crate) fn discard_summaries(&mut self, meeting: MeetingId, is_selected: impl Fn(&Summary) -> bool) {
        for recording in self.recordings(meeting).cloned().collect::<Vec<Recording>>() {
            self.discard_summary(&recording, &is_selected);
        }
    }

    pub(super) fn discard_summary(&mut self, recording: &Recording, is_selected: impl Fn(&Summary) -> bool) {
        self.revoke_claim(Job::of_recording(Queue::Summaries, recording));
        if self.summary(recording).is_some_and(is_selected) {
            self.summaries.remove(&(recording.meeting, recording.id));
            self.queue_text_job(Queue::Summaries, recording);
        }
    }

    /// Follows a new cut, or the deletion of a line. What a host has edited or released is kept, but has to be released
    /// again. Before cluster version 7, only an edited summary is kept.
    pub(crate) fn withdraw_summary(&mut self, recording: &Recording) {
        let needs_release = self.cluster_version() >= 7
            && self.summary(recording).is_some_and(|one| one.is_released || one.needs_release);
        self.discard_summary(recording, |summary| !summary.is_edited && !needs_release);
        self.change_summary(recording, |summary| (summary.is_released, summary.needs_release) = (false, needs_release));
    }

    pub(super) fn change_summary(&mut self, recording: &Recording, change: impl FnOnce(&mut Summary)) {
        let Some(before) = self.summary(recording) else { return };
        let mut summary = Summary { revision: self.revision, ..before.clone() };
        change(&mut summary);
        self.summaries.insert((recording.meeting, recording.id), Arc::new(summary));
    }
}
