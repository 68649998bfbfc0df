//! The times of the lines that hosts have deleted from a transcript. Their speech is still in the recording, so a later
//! transcription has to know what to leave out.

use crate::format::struct_layout;
use crate::model::{Caption, CaptionSource, Cut, MeetingId, ParticipantId, Recording};
use crate::state::State;

/// The first cluster version that remembers deleted lines.
const SINCE: u8 = 7;

/// A time in which a speaker's lines were deleted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct DeletedLines {
    /// `None` if it may be anybody's speech.
    pub(crate) speaker: Option<ParticipantId>,
    time: Cut,
}

struct_layout!(DeletedLines { speaker, time });

impl State {
    /// The times in a recording whose speech of a participant must not be transcribed again.
    pub fn deleted_lines_of(&self, recording: &Recording, speaker: ParticipantId) -> impl Iterator<Item = Cut> {
        let all = self.deleted_lines.prefixed(&(recording.meeting, recording.id), None).map(|(_, one)| one);
        all.filter(move |one| one.speaker.is_none_or(|own| own == speaker)).map(|one| one.time)
    }

    pub(crate) fn note_deleted_line(&mut self, recording: &Recording, line: &Caption) {
        // Typed text was never spoken.
        if line.source != CaptionSource::RealTimeText {
            let [start_ms, end_ms] = [line.start, line.end].map(|at| at.millis_since(recording.started_at));
            self.put_deleted_lines(recording, line.participant, Cut { start_ms, end_ms });
        }
    }

    /// Follows the deletion of all of a speaker's captions so far, or of everyone's. After the latter, a host can still
    /// request a new transcript of a finished recording.
    pub(crate) fn note_deleted_captions(&mut self, meeting: MeetingId, speaker: Option<ParticipantId>) {
        let is_concerned =
            |one: &&Recording| speaker.map_or_else(|| one.index.is_none(), |who| self.may_have_media_of(one, who));
        for recording in self.recordings(meeting).filter(is_concerned).cloned().collect::<Vec<Recording>>() {
            let end_ms = self.now.millis_since(recording.started_at).max(recording.duration_ms);
            self.remove_deleted_lines(&recording, |earlier| speaker.is_none() || earlier == speaker);
            self.put_deleted_lines(&recording, speaker, Cut { start_ms: 0, end_ms });
        }
    }

    fn put_deleted_lines(&mut self, recording: &Recording, speaker: Option<ParticipantId>, time: Cut) {
        if self.cluster_version() >= SINCE {
            let key = ((recording.meeting, recording.id), self.revision);
            self.deleted_lines.insert(key, DeletedLines { speaker, time });
        }
    }

    pub(super) fn remove_deleted_lines(
        &mut self,
        recording: &Recording,
        is_selected: impl Fn(Option<ParticipantId>) -> bool,
    ) {
        let all = self.deleted_lines.prefixed(&(recording.meeting, recording.id), None);
        for key in all.filter(|(_, one)| is_selected(one.speaker)).map(|(key, _)| *key).collect::<Vec<_>>() {
            self.deleted_lines.remove(&key);
        }
    }
}
