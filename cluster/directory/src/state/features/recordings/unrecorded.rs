//! The times of which a recording has nothing, whether that would be media or text.

use std::ops::Range;
use std::time::Duration;

use crate::model::{ConsentAnswer, ParticipantId, Recording, Timestamp};
use crate::state::State;

const ALWAYS: Timestamp = Timestamp::from_millis(0);

/// The end of a time that still lasts.
pub const ONGOING: Timestamp = Timestamp::from_millis(i64::MAX);

impl State {
    /// The times before a recording, after it and in its pauses, and those without the consent of `speaker`. They can
    /// overlap. Old recordings have no proofs, so their speakers count as having agreed throughout.
    pub fn unrecorded_times(
        &self,
        recording: &Recording,
        speaker: Option<ParticipantId>,
    ) -> impl Iterator<Item = Range<Timestamp>> {
        let pauses = recording.pauses.iter().map(|pause| pause.from..pause.to.unwrap_or(ONGOING));
        // The last frame can outlast the stop, and so can its transcript.
        let last = recording.started_at.after(Duration::from_millis(recording.duration_ms));
        let after = recording.ended_at.map(|end| end.max(last).after(Duration::from_millis(1))..ONGOING);
        let proof = speaker.and_then(|speaker| self.proof_of_consent(recording, speaker));
        let answers = proof.map_or(&[][..], |proof| &proof.answers[..]);
        let unasked = answers.first().map(|first| ALWAYS..first.at);
        let ends = answers.iter().skip(1).map(|next| next.at).chain([ONGOING]);
        let declined = answers.iter().zip(ends).filter(|(one, _)| one.answer == ConsentAnswer::Declined);
        let all = [Some(ALWAYS..recording.started_at), after, unasked].into_iter().flatten();
        all.chain(pauses).chain(declined.map(|(one, end)| one.at..end)).filter(|time| !time.is_empty())
    }

    /// Whether a recording may have something that lasted from `from` to `to`, or happened at that one moment.
    #[must_use]
    pub fn is_recorded_throughout(
        &self,
        recording: &Recording,
        speaker: Option<ParticipantId>,
        from: Timestamp,
        to: Timestamp,
    ) -> bool {
        !self
            .unrecorded_times(recording, speaker)
            .any(|time| from < time.end && (to > time.start || from >= time.start))
    }
}
