//! The life cycle of recordings, with their parts and their proofs of consent.

use crate::model::{MeetingId, ParticipantId, Recording, RecordingId, Timestamp};
use crate::state::content::expiry::{Ends, Inventory};
use crate::state::content::{Archiving, Audience, ContentKind, Declaration, Erasure, Expiry, Hold, Limit, tables};
use crate::state::{Action, Need, State};

tables!(Recordings {
    recordings in memory => (|_, one| one.started_by.into_iter().collect()),
    recorded_parts => nobody,
    missing_parts => nobody,
    unstored_parts => nobody,
    recording_handovers => nobody,
    deleted_lines => (|_, one| one.speaker.into_iter().collect()),
    recording_erasures => (|(_, who), ()| vec![*who]),
    proofs_of_consent => (|(_, who), _| vec![*who]),
});

pub(crate) const CONTENT: Declaration = Declaration {
    tables: TABLES,
    // Links and shares reach people without a standing too, so the API's `Watcher` decides about each recording.
    audience: Audience::only(Action::ViewRecordings),
    permission: None,
    close: None,
    expiry: Expiry::WithOccurrence(list),
    limit: Limit::OnWrite,
    // A recording is what is held. Its own erasures wait for the end of the hold.
    hold: Hold::Exempt,
    archiving: Archiving {
        has_work,
        due: |state, now| state.recordings_expired_at(now).map(|recording| recording.meeting).collect(),
        ..Archiving::WITHOUT_SEGMENTS
    },
    erasure: Erasure {
        participant: State::erase_from_recordings,
        record: |state, one| {
            if one.joined_at.is_none() {
                state.remove_proofs_of(one.meeting, one.id);
            }
        },
        ..Erasure::NOTHING
    },
    index: |state, index| state.recordings.values().for_each(|one| index.change_recording(None, Some(one))),
    check: State::check_recordings,
};

/// What is derived from the speech in a recording.
const TEXTS: &[ContentKind] = &[ContentKind::Captions, ContentKind::Summaries];

impl Need {
    /// What the deletion of all captions needs. Their segments are dropped unread, unless a hold may cover some.
    pub(crate) const CAPTIONS_TO_DELETE: Self = Self::Chosen(|state, meeting| {
        let is_read = state.cluster_version() < 7 || state.recordings(meeting).any(|one| one.is_held);
        if is_read { TEXTS } else { &[ContentKind::Summaries] }
    });

    /// The captions of a participant, and the summaries that were made from them.
    pub(crate) const fn texts_of(participant: ParticipantId) -> Self {
        Self::Naming(participant, TEXTS)
    }

    /// The captions of a recording.
    #[must_use]
    pub const fn transcript(recording: RecordingId) -> Self {
        Self::Recorded(recording, Some(&[ContentKind::Captions]))
    }

    #[must_use]
    pub const fn summary(recording: RecordingId) -> Self {
        Self::Recorded(recording, Some(&[ContentKind::Summaries]))
    }

    /// The captions and the summary of a recording.
    pub(crate) const fn texts(recording: RecordingId) -> Self {
        Self::Recorded(recording, Some(TEXTS))
    }
}

fn list(state: &State, ends: &Ends, inventory: &mut Inventory) {
    for (recording @ &Recording { meeting, id, .. }, end) in ends.recordings() {
        let answered = state.proofs_of_consent.prefixed(&(meeting, id), None).map(|((_, who), _)| *who);
        // Erasure finds recorded people by their participant records. With proofs, all of them have answered.
        let others = (!recording.has_proofs).then(|| state.participants(meeting)).into_iter().flatten();
        let recorded = others.filter(|one| state.may_be_recorded(recording, one)).map(|one| one.id);
        let people = answered.chain(recorded).chain(state.erasures(recording)).chain(recording.started_by);
        inventory.add(end, people, move |state, _| {
            state.recording(meeting, id).cloned().iter().for_each(|one| state.delete_recording(one));
        });
    }
}

fn has_work(state: &State, meeting: MeetingId, now: Timestamp) -> bool {
    let is_unfinished = |one: &Recording| {
        let is_incomplete = state.missing_parts(one).any(|(_, part)| !state.is_lost(one, part));
        one.needs_processing()
            || one.needs_joining()
            || state.is_resident_for_composite(one)
            || is_incomplete
            || state.has_running_text_job(one)
    };
    state.has_expired_recording(meeting, now) || state.recordings(meeting).any(is_unfinished)
}
