//! Deletes the captions of a meeting, a recording or a person. Captions of a held recording are retained.

use std::sync::Arc;

use crate::model::{Caption, MeetingId, Participant, ParticipantId, Recording};
use crate::state::content::{ANONYMOUS, Recorded};
use crate::state::{Applied, EventKind, Job, Queue, RecordingRejection, Rejection, SegmentKind, State};

impl State {
    /// Changes or deletes the selected captions of a meeting. `change` returns the replacement, or `None` to delete.
    pub(super) fn rewrite_captions(
        &mut self,
        meeting: MeetingId,
        is_selected: impl Fn(&Self, &Caption) -> bool,
        change: impl Fn(&Caption) -> Option<Caption>,
    ) {
        let concerned =
            self.captions.prefixed(&meeting, None).filter(|(_, all)| all.iter().any(|one| is_selected(self, one)));
        let rewritten = concerned.filter_map(|(key, before)| {
            let left = |one: &Caption| if is_selected(self, one) { change(one) } else { Some(one.clone()) };
            let after: Arc<[Caption]> = before.iter().filter_map(left).collect();
            (after != *before).then_some((*key, after))
        });
        let rewritten: Vec<_> = rewritten.collect();
        if rewritten.is_empty() {
            return;
        }
        for (key, captions) in rewritten {
            self.put_captions(key, Some(captions));
        }
        // Notify clients, which may be displaying these captions.
        self.emit_once(EventKind::CaptionsChanged { meeting });
    }

    pub(crate) fn remove_captions(&mut self, meeting: MeetingId, is_selected: impl Fn(&Self, &Caption) -> bool) {
        self.rewrite_captions(meeting, is_selected, |_| None);
    }

    /// Whether a caption belongs to a speaker. A match by name alone only counts if the speaker typed the caption.
    fn is_said_by(&self, caption: &Caption, speaker: &Participant) -> bool {
        if let Some(participant) = caption.participant {
            return participant == speaker.id;
        }
        // Cluster version 2 accepts a match by name regardless of who typed the caption.
        let is_believed = caption.writer == Some(speaker.id) || self.cluster_version() < 3;
        is_believed && !caption.name.is_empty() && caption.name == speaker.name
    }

    /// Deletes the captions of a meeting or of one participant. Rejected if any of them belongs to a held recording.
    pub(super) fn delete_unheld_captions(
        &mut self,
        meeting: MeetingId,
        participant: Option<ParticipantId>,
    ) -> Result<Applied, Rejection> {
        self.meeting(meeting).ok_or(Rejection::MeetingNotFound)?;
        let find = |id| self.participant(meeting, id).cloned().ok_or(Rejection::ParticipantNotFound);
        let speaker = participant.map(find).transpose()?;
        let is_selected = |state: &Self, one: &Caption| speaker.as_ref().is_none_or(|who| state.is_said_by(one, who));
        if self.captions(meeting).any(|(_, one)| is_selected(self, one) && self.index.is_held(meeting, one)) {
            return Err(RecordingRejection::Held.into());
        }
        self.remove_captions(meeting, is_selected);
        if participant.is_none() && self.has_archived(meeting, SegmentKind::Captions) {
            self.delete_segments_of(meeting, SegmentKind::Captions);
            self.emit_once(EventKind::CaptionsChanged { meeting });
        }
        self.note_deleted_captions(meeting, participant);
        let recordings = self.recordings(meeting).filter(|_| participant.is_none());
        for job in recordings.map(|one| Job::of_recording(Queue::Transcripts, one)).collect::<Vec<Job>>() {
            self.remove_job(job);
        }
        self.discard_summaries(meeting, |summary| participant.is_none_or(|who| summary.speakers.contains(&who)));
        Ok(Applied::Done)
    }

    pub(crate) fn delete_captions(&mut self, meeting: MeetingId) {
        self.remove_captions(meeting, |_, _| true);
    }

    /// Deletes a participant's captions. Like their audio, captions in a held recording are retained until the hold is
    /// released.
    pub(crate) fn delete_captions_of(&mut self, speaker: &Participant) {
        let meeting = speaker.meeting;
        let has_theirs = |held: &&Recording| {
            self.captions(meeting).any(|(_, one)| self.is_said_by(one, speaker) && one.belongs_to(held))
        };
        let held = self.recordings(meeting).filter(|recording| recording.is_held).filter(has_theirs);
        for recording in held.map(|recording| recording.id).collect::<Vec<_>>() {
            self.recording_erasures.insert(((meeting, recording), speaker.id), ());
        }
        self.remove_captions(meeting, |state, one| {
            state.is_said_by(one, speaker) && !state.index.is_held(meeting, one)
        });
    }

    /// Deletes the captions of an erased participant, including unattributed captions that they typed. Retained
    /// captions are anonymised.
    pub(crate) fn forget_captions_of(&mut self, speaker: &Participant) {
        let (meeting, id) = (speaker.meeting, speaker.id);
        self.delete_captions_of(speaker);
        if self.cluster_version() >= 3 {
            self.remove_captions(meeting, |state, one| {
                one.participant.or(one.writer) == Some(id) && !state.is_held(meeting, one)
            });
        }
        let anonymous =
            |one: &Caption| Some(Caption { participant: Some(id), name: ANONYMOUS.to_owned(), ..one.clone() });
        self.rewrite_captions(meeting, |state, one| state.is_said_by(one, speaker), anonymous);
    }

    /// Deletes the captions of participants who were erased while the recording was on hold.
    pub(crate) fn delete_erased_captions(&mut self, released: &Recording) {
        let meeting = released.meeting;
        let held = self.recordings(meeting).filter(|one| one.is_held && one.id != released.id);
        let held: Vec<Recording> = held.cloned().collect();
        for id in self.erasures(released).collect::<Vec<ParticipantId>>() {
            let speaker = self.participant(meeting, id).cloned();
            let before = self.caption_count(meeting);
            self.remove_captions(meeting, |state, one| {
                let is_theirs =
                    one.participant == Some(id) || speaker.as_ref().is_some_and(|who| state.is_said_by(one, who));
                is_theirs && one.belongs_to(released) && !held.iter().any(|held| one.belongs_to(held))
            });
            let was_forgotten = speaker.is_none_or(|speaker| speaker.name == ANONYMOUS);
            if was_forgotten && self.caption_count(meeting) < before {
                self.forgot_at = self.revision;
            }
        }
    }

    /// Deletes the captions of a recording, except those that overlap a held recording.
    pub(crate) fn delete_captions_in(&mut self, recording: &Recording) {
        let meeting = recording.meeting;
        self.remove_captions(meeting, |state, one| one.belongs_to(recording) && !state.is_held(meeting, one));
    }
}
