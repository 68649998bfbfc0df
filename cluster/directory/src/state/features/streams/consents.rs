//! Consent to being streamed. A person's answer lasts for one stream. A program can't be asked, so it answers when it
//! joins, and its answer lasts until the occurrence ends. The audit trail keeps all answers.

use super::rejection::StreamRejection;
use crate::format::struct_layout;
use crate::model::{ConsentSource, MeetingId, ParticipantId, ParticipantStatus};
use crate::state::{EventKind, Rejection, State};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct StreamConsent {
    agrees: bool,
    pub(super) given_by: ConsentSource,
}

struct_layout!(StreamConsent { agrees, given_by });

impl State {
    /// Whether a participant has agreed to be streamed.
    #[must_use]
    pub fn may_stream(&self, meeting: MeetingId, participant: ParticipantId) -> bool {
        self.stream_consent(meeting, participant) == Some(true)
    }

    /// A participant's answer, if they have given one.
    #[must_use]
    pub fn stream_consent(&self, meeting: MeetingId, participant: ParticipantId) -> Option<bool> {
        self.stream_consents.get(&(meeting, participant)).map(|consent| consent.agrees)
    }

    /// The participants who have agreed to be streamed.
    pub fn consenting_to_stream(&self, meeting: MeetingId) -> impl Iterator<Item = ParticipantId> {
        self.stream_consents.prefixed(&meeting, None).filter(|(_, one)| one.agrees).map(|((_, who), _)| *who)
    }

    pub(super) fn answer_stream_consent(
        &mut self,
        meeting: MeetingId,
        who: ParticipantId,
        agrees: bool,
        given_by: ConsentSource,
    ) -> Result<(), Rejection> {
        self.unless_ended(meeting)?;
        if self.participant(meeting, who).ok_or(Rejection::ParticipantNotFound)?.status == ParticipantStatus::Removed {
            return Err(Rejection::ParticipantRemoved);
        }
        if given_by == ConsentSource::Program || self.stream(meeting).is_some() {
            self.put_stream_consent(meeting, who, agrees, given_by);
        } else if agrees {
            return Err(StreamRejection::NotRunning.into());
        } else {
            self.remove_stream_consent(meeting, who);
        }
        Ok(())
    }

    pub(super) fn put_stream_consent(
        &mut self,
        meeting: MeetingId,
        who: ParticipantId,
        agrees: bool,
        given_by: ConsentSource,
    ) {
        if self.stream_consent(meeting, who) != Some(agrees) {
            self.stream_consents.insert((meeting, who), StreamConsent { agrees, given_by });
            self.stream_consents_changed(meeting);
        }
    }

    pub(crate) fn remove_stream_consent(&mut self, meeting: MeetingId, who: ParticipantId) {
        if self.stream_consents.remove(&(meeting, who)).is_some() {
            self.stream_consents_changed(meeting);
        }
    }

    pub(super) fn remove_stream_consents(&mut self, meeting: MeetingId, is_selected: impl Fn(&StreamConsent) -> bool) {
        let selected = self.stream_consents.prefixed(&meeting, None).filter(|(_, one)| is_selected(one));
        for key in selected.map(|(key, _)| *key).collect::<Vec<_>>() {
            self.stream_consents.remove(&key);
        }
    }

    /// Replaces the previous event, so that a thousand answers don't push everything else out of the outbox.
    fn stream_consents_changed(&mut self, meeting: MeetingId) {
        if self.stream(meeting).is_some() {
            let kind = EventKind::StreamChanged { meeting };
            self.take_recent_event(|recent| *recent == kind);
            self.emit(kind);
        }
    }
}
