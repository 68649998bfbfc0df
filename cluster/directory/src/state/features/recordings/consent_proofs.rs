//! Proof of consent: the participants' answers to the consent prompt that were valid while a recording ran. A proof
//! refers only to the participant record, so it survives the person's erasure.

use std::sync::Arc;

use crate::model::{
    Consent, ConsentAnswer, MeetingId, Participant, ParticipantId, ProofOfConsent, Recording, RecordingId,
};
use crate::state::State;

/// The maximum number of consent answers per person and recording. Beyond that, a new answer replaces the latest one.
const ANSWERS_MAX: usize = if cfg!(test) { 4 } else { 100 };

impl State {
    /// The consent answers of a participant that were valid during a recording.
    #[must_use]
    pub fn proof_of_consent(&self, recording: &Recording, participant: ParticipantId) -> Option<&ProofOfConsent> {
        self.proofs_of_consent.get(&((recording.meeting, recording.id), participant)).map(|proof| &**proof)
    }

    /// Whether a recording may contain a participant's audio or video whose erasure has not been requested yet.
    pub(crate) fn may_have_media_of(&self, recording: &Recording, participant: ParticipantId) -> bool {
        let proof = self.proof_of_consent(recording, participant);
        let has_agreed = if recording.has_proofs {
            proof.is_some_and(|proof| proof.answers.iter().any(|one| one.answer == ConsentAnswer::Agreed))
        } else {
            // Without proofs, count any answer, because a participant who has declined may have consented earlier.
            self.last_consent(recording.meeting, participant).is_some()
        };
        has_agreed && !proof.is_some_and(|proof| proof.is_erased)
    }

    pub(crate) fn note_erasure(&mut self, recording: &Recording, participant: ParticipantId) {
        self.change_proof((recording.meeting, recording.id), participant, |proof| proof.is_erased = true);
    }

    /// Whether a valid consent is as old as a recording that can't be shared. Such a consent may have been given
    /// before cluster version 3, without the notice about sharing.
    pub(crate) fn has_consent_without_notice(&self, meeting: MeetingId) -> bool {
        let old = self.recordings(meeting).filter(|one| !one.can_be_shared());
        old.map(|one| one.ended_at.unwrap_or(self.now)).max().is_some_and(|until| {
            self.consents(meeting).any(|(_, one)| one.answer == ConsentAnswer::Agreed && one.at <= until)
        })
    }

    /// Copies the currently valid consent answers into the proofs of a new recording.
    pub(crate) fn copy_consents(&mut self, recording: &Recording) {
        if !recording.has_proofs {
            return;
        }
        let valid: Vec<_> = self.consents(recording.meeting).map(|(who, consent)| (who, *consent)).collect();
        for (participant, consent) in valid {
            self.change_proof((recording.meeting, recording.id), participant, |proof| proof.answers.push(consent));
        }
    }

    /// Adds a new consent answer to the proofs of a meeting's running recordings.
    pub(crate) fn add_to_proofs(&mut self, meeting: MeetingId, participant: ParticipantId, consent: Consent) {
        let running = self.running_recordings_of(meeting).filter(|one| one.has_proofs).map(|one| one.id);
        for recording in running.collect::<Vec<RecordingId>>() {
            self.change_proof((meeting, recording), participant, |proof| {
                proof.answers.truncate(ANSWERS_MAX - 1);
                proof.answers.push(consent);
            });
        }
    }

    fn change_proof(
        &mut self,
        recording: (MeetingId, RecordingId),
        participant: ParticipantId,
        change: impl FnOnce(&mut ProofOfConsent),
    ) {
        self.proofs_of_consent.change((recording, participant), |proof| change(Arc::make_mut(proof)));
    }

    /// Deletes the proofs of a recording.
    pub(crate) fn remove_proofs(&mut self, recording: &Recording) {
        let all = self.proofs_of_consent.prefixed(&(recording.meeting, recording.id), None).map(|(key, _)| *key);
        for key in all.collect::<Vec<_>>() {
            self.proofs_of_consent.remove(&key);
        }
    }

    /// Deletes the proofs of a participant who never connected and whose record is being deleted.
    pub(crate) fn remove_proofs_of(&mut self, meeting: MeetingId, participant: ParticipantId) {
        for recording in self.recordings(meeting).map(|one| one.id).collect::<Vec<RecordingId>>() {
            self.proofs_of_consent.remove(&((meeting, recording), participant));
        }
    }

    /// Whether an erasure of the participant would have to rewrite the recording.
    pub(crate) fn may_be_recorded(&self, recording: &Recording, one: &Participant) -> bool {
        let had_joined = one.joined_at.is_some_and(|at| recording.ended_at.is_none_or(|end| at <= end));
        had_joined
            && one.left_at.is_none_or(|at| at >= recording.started_at)
            && self.may_have_media_of(recording, one.id)
    }
}
