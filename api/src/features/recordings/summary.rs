//! Recording and consent state, filtered by what each person may see. Used by REST and signalling.

use plenary_directory::model::{
    Composition, Consent, ConsentAnswer, FileId, MeetingId, Participant, ParticipantId, Recording, RecordingStatus,
    RoomId, Timestamp,
};
use plenary_directory::state::State;
use plenary_protocol::{ConsentList, ConsentName, RecordingInfo, RecordingList, RecordingState};

use crate::auth::recordings::Watcher;

/// The maximum number of recordings, and of consent answers, in a push.
const MAX_LISTED: usize = 200;

/// Whether a breakout room, or the main room, is currently being recorded.
pub(crate) fn is_recorded(state: &State, meeting: MeetingId, room: Option<RoomId>) -> bool {
    state.running_recordings_of(meeting).any(|one| one.status == RecordingStatus::Active && one.room == room)
}

/// Whether a participant must be asked for consent to be recorded. A webinar's attendees are asked only on stage.
pub(crate) fn needs_consent(state: &State, one: &Participant) -> bool {
    state.needs_consent(one.meeting) && state.consent(one.meeting, one.id).is_none() && !state.is_off_stage(one)
}

/// Whether a recording is from the latest occurrence of its meeting.
pub(crate) fn is_latest(state: &State, recording: &Recording) -> bool {
    let began = state.meeting(recording.meeting).and_then(|meeting| meeting.started_at);
    began.is_some_and(|began| recording.started_at >= began)
}

/// The latest finished composite video, which stays in use while a new one is built. `None` while a participant is
/// being erased from it.
pub(crate) fn composed_file(recording: &Recording) -> Option<FileId> {
    let file = match recording.composition {
        Composition::Ready(file) => Some(file),
        Composition::None
        | Composition::OnDemand
        | Composition::Waiting
        | Composition::Composing { .. }
        | Composition::Failed(_) => recording.former.map(|former| former.file),
    };
    file.filter(|_| recording.status == RecordingStatus::Ready)
}

/// A recording's duration up to `now` in milliseconds, excluding pauses.
pub(crate) fn recorded_millis(recording: &Recording, now: Timestamp) -> u64 {
    let end = recording.ended_at.unwrap_or(now);
    let paused: u64 = recording.pauses.iter().map(|pause| pause.to.unwrap_or(end).millis_since(pause.from)).sum();
    end.millis_since(recording.started_at).saturating_sub(paused)
}

/// The recordings that a connected participant is told about.
pub(crate) fn recording_list(state: &State, meeting: MeetingId, me: ParticipantId, is_host: bool) -> RecordingList {
    let own = state.participant(meeting, me);
    let room = own.and_then(|one| one.room);
    let is_here = |one: &Recording| one.status.is_running() && one.room == room;
    let watcher = Watcher::Participant(me);
    let latest = state.recordings(meeting).rev().take_while(|one| is_latest(state, one));
    let shown = latest.filter(|one| is_host || is_here(one) || watcher.may_see(state, one));
    let mut recordings: Vec<RecordingInfo> = shown.take(MAX_LISTED).map(|one| info(one, is_host)).collect();
    recordings.reverse();
    let consent = state.consent(meeting, me).map(|consent| consent_name(consent.answer));
    // Viewers have no participant record, and send no media that could be recorded.
    let consent_needed = own.is_some_and(|own| needs_consent(state, own));
    RecordingList { recordings, consent, consent_needed }
}

fn info(recording: &Recording, is_host: bool) -> RecordingInfo {
    RecordingInfo {
        id: recording.id.to_string(),
        status: status_name(recording.status),
        room: recording.room.map(|room| room.to_string()),
        started_at: recording.started_at.to_string(),
        ended_at: recording.ended_at.map(|at| at.to_string()),
        started_by: recording.started_by.map(|host| host.to_string()),
        problem: recording.problem.clone().filter(|_| is_host),
    }
}

/// The participants who have agreed or declined to be recorded.
pub(crate) fn consent_list(state: &State, meeting: MeetingId) -> ConsentList {
    let mut list = ConsentList::default();
    for (number, (participant, Consent { answer, .. })) in state.consents(meeting).enumerate() {
        if number == MAX_LISTED {
            list.more = true;
            break;
        }
        match answer {
            ConsentAnswer::Agreed => list.agreed.push(participant.to_string()),
            ConsentAnswer::Declined => list.declined.push(participant.to_string()),
        }
    }
    list
}

/// The name of a status in the API.
pub(crate) const fn status_name(status: RecordingStatus) -> RecordingState {
    match status {
        RecordingStatus::Active => RecordingState::Active,
        RecordingStatus::Paused => RecordingState::Paused,
        RecordingStatus::Processing => RecordingState::Processing,
        RecordingStatus::Ready => RecordingState::Ready,
        RecordingStatus::Failed => RecordingState::Failed,
    }
}

/// The name of an answer in the API.
pub(crate) const fn consent_name(answer: ConsentAnswer) -> ConsentName {
    match answer {
        ConsentAnswer::Agreed => ConsentName::Agreed,
        ConsentAnswer::Declined => ConsentName::Declined,
    }
}
