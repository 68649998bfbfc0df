//! Consent to being recorded. Participants are asked when they join and when a recording starts, and are recorded only
//! if they agree.
//!
//! The log entry that stores an answer also adds it to the audit trail, so the answer is audited before any node can
//! store that person's media. Each recording also keeps the answers that were valid while it ran
//! ([`super::consent_proofs`]).

use crate::format::enum_layout;
use crate::model::{
    Author, Consent, ConsentAnswer, ConsentSource, ExternalProcessing, Meeting, MeetingId, Participant, ParticipantId,
    ParticipantStatus, Timestamp,
};
use crate::state::content::{Archiving, Audience, Declaration, Erasure, Expiry, Hold, Limit, tables};
use crate::state::index::is_live;
use crate::state::records::participants::is_present;
use crate::state::{Action, Applied, EventKind, FeatureCommand, MeetingList, Properties, Rejection, State};

/// A command about consent to being recorded.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ConsentCommand {
    /// Sets whether a participant may be recorded from now on. The answer can be changed at any time.
    Answer {
        meeting: MeetingId,
        participant: ParticipantId,
        answer: ConsentAnswer,
        given_by: ConsentSource,
        external: Option<ExternalProcessing>,
    },
}

enum_layout!(ConsentCommand { 0 since 2: Answer { meeting, participant, answer, given_by; since 6 external } });

impl FeatureCommand for ConsentCommand {
    fn meeting(&self) -> Option<MeetingId> {
        let Self::Answer { meeting, .. } = self;
        Some(*meeting)
    }

    fn properties(&self) -> Properties<'_> {
        let Self::Answer { meeting, participant, answer, .. } = self;
        let whom = std::slice::from_ref(participant);
        match answer {
            ConsentAnswer::Agreed => Properties::audited_of("recording.agree", *meeting, whom).by_anyone(),
            ConsentAnswer::Declined => {
                Properties::audited_of("recording.decline", *meeting, whom).by_anyone().frees_space()
            }
        }
    }

    fn execute(&self, state: &mut State, _: Option<&Author>) -> Result<Applied, Rejection> {
        let Self::Answer { meeting, participant, answer, given_by, external } = *self;
        // A program repeats its `recording_consent` with each join, which must not end what it has agreed to besides.
        let kept = state.consent(meeting, participant).filter(|_| given_by == ConsentSource::Program);
        let external = external.or_else(|| kept?.external).filter(|_| answer == ConsentAnswer::Agreed);
        let occurrence = state.unless_ended(meeting)?.occurrence;
        let status = state.participant(meeting, participant).ok_or(Rejection::ParticipantNotFound)?.status;
        if status == ParticipantStatus::Removed {
            return Err(Rejection::ParticipantRemoved);
        }
        let is_new = state
            .consent(meeting, participant)
            .is_none_or(|before| (before.answer, before.external) != (answer, external));
        if is_new {
            let consent = Consent { answer, at: state.now, given_by, occurrence, has_lapsed: false, external };
            state.consents.insert((meeting, participant), consent);
            state.add_to_proofs(meeting, participant, consent);
            state.consents_changed(meeting);
        }
        Ok(Applied::Done)
    }
}

tables!(Consents {
    consents => (|(_, who), _| vec![*who]),
    stream_consents => nobody,
});

pub(crate) const CONTENT: Declaration = Declaration {
    tables: TABLES,
    audience: Audience::only(Action::Record),
    permission: None,
    close: None,
    expiry: Expiry::WithParticipant,
    limit: Limit::OnWrite,
    hold: Hold::Exempt,
    archiving: Archiving::WITHOUT_SEGMENTS,
    erasure: Erasure { participant: remove_answers, record: remove_answers, ..Erasure::NOTHING },
    index: |_, _| (),
    check: |_| Ok(()),
};

fn remove_answers(state: &mut State, one: &Participant) {
    state.remove_consent(one.meeting, one.id);
    state.remove_stream_consent(one.meeting, one.id);
}

impl State {
    /// Whether a participant's media may currently be recorded. Consent is checked when the media arrives, so media
    /// that arrived before the meeting ended can still be stored afterwards.
    #[must_use]
    pub fn may_record(&self, meeting: MeetingId, participant: ParticipantId) -> bool {
        self.consent(meeting, participant).is_some_and(|consent| consent.answer == ConsentAnswer::Agreed)
    }

    /// A participant's current consent answer. In a recurring meeting, an answer is valid for one occurrence only.
    #[must_use]
    pub fn consent(&self, meeting: MeetingId, participant: ParticipantId) -> Option<&Consent> {
        let occurrence = self.meeting(meeting)?.occurrence;
        self.consents
            .get(&(meeting, participant))
            .filter(|consent| consent.occurrence == occurrence && !consent.has_lapsed)
    }

    /// A participant's last answer, from any occurrence.
    #[must_use]
    pub fn last_consent(&self, meeting: MeetingId, participant: ParticipantId) -> Option<&Consent> {
        self.consents.get(&(meeting, participant))
    }

    /// The answers of all participants of a meeting, oldest first.
    pub fn consents(&self, meeting: MeetingId) -> impl Iterator<Item = (ParticipantId, &Consent)> {
        let occurrence = self.meeting(meeting).map(|record| record.occurrence);
        let current = self
            .consents
            .prefixed(&meeting, None)
            .filter(move |(_, one)| Some(one.occurrence) == occurrence && !one.has_lapsed);
        current.map(|((_, participant), consent)| (*participant, consent))
    }

    /// Whether participants must be asked for consent, because their audio or video is being stored or will be when the
    /// meeting starts.
    #[must_use]
    pub fn needs_consent(&self, meeting: MeetingId) -> bool {
        let will_record = |record: &Meeting| {
            let is_to_come = || !is_live(record) || self.is_backstage(meeting);
            record.recording.auto_record && record.features.recording_enabled && is_to_come()
        };
        // Version 1 has neither recordings nor consents.
        let will_be_recorded = || self.cluster_version() >= 2 && self.unless_ended(meeting).is_ok_and(will_record);
        self.running_recordings_of(meeting).next().is_some()
            || self.live_captions(meeting).is_some()
            || will_be_recorded()
    }

    /// Makes all answers invalid, except those of newcomers who wait. They are kept, because erasure looks for them.
    pub(crate) fn lapse_consents(&mut self, meeting: MeetingId) {
        let absent = self.consents(meeting).filter(|(who, _)| {
            !self.participant(meeting, *who).is_some_and(|one| is_present(one) && one.lapsed_at.is_none())
        });
        for (who, consent) in absent.map(|(who, consent)| (who, *consent)).collect::<Vec<_>>() {
            self.consents.insert((meeting, who), Consent { has_lapsed: true, ..consent });
        }
    }

    /// Deletes the answer of a participant.
    pub(crate) fn remove_consent(&mut self, meeting: MeetingId, participant: ParticipantId) {
        if self.consents.remove(&(meeting, participant)).is_some() {
            self.consents_changed(meeting);
        }
    }

    /// Emits an event that replaces the previous consent event. A thousand people can answer within seconds, and
    /// separate events would push everything else out of the outbox.
    fn consents_changed(&mut self, meeting: MeetingId) {
        let kind = EventKind::ListChanged { meeting, list: MeetingList::Consents };
        self.take_recent_event(|recent| *recent == kind);
        self.emit(kind);
    }

    /// Clamps the times of consents to `to`.
    pub(crate) fn correct_consents(&mut self, to: Timestamp) {
        let late: Vec<_> = self.consents.iter().filter(|(_, one)| one.at > to).map(|(key, one)| (*key, *one)).collect();
        for (key, consent) in late {
            self.consents.insert(key, Consent { at: to, ..consent });
        }
    }
}
