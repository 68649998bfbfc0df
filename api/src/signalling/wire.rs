//! Converts types of the directory to types of the signalling protocol.

use plenary_directory::directory::ProposeError;
use plenary_directory::model::{MeetingId, Participant, ParticipantId, PublishedTrack};
use plenary_directory::state::{Rejection, State};
use plenary_protocol::{
    ConsentList, ErrorCode, FieldError, MeetingSettings, ProtocolError, Push, RecordingList, TrackInfo, WaitingPerson,
};

use crate::features::breakouts::view::breakout_rooms_of;
use crate::features::meetings::view::settings_of;
use crate::features::moderation::view::message_in;
use crate::features::notes::view::{notes_in_call, notes_info};
use crate::features::policies::view::policy_of;
use crate::features::recordings::summary::{consent_list, recording_list};
use crate::features::streams::view::stream_notice;
use crate::features::whiteboards::view::whiteboards_of;
use crate::http::problem::Problem;
use crate::ports::media::source;

/// The maximum length of an error message in bytes. Messages can quote client input, and replies are held in memory.
const MAX_MESSAGE_BYTES: usize = 1000;

fn shorten(mut text: String) -> String {
    if text.len() > MAX_MESSAGE_BYTES {
        text.truncate(text.floor_char_boundary(MAX_MESSAGE_BYTES));
        text.shrink_to_fit();
        text.push('…');
    }
    text
}

/// Creates an error that is not tied to a particular field.
pub(super) fn error(code: ErrorCode, message: impl Into<String>) -> ProtocolError {
    ProtocolError { code, message: shorten(message.into()), errors: Vec::new(), retry_after_ms: None, to: None }
}

/// Creates an error that one field caused.
pub(super) fn field_error(code: ErrorCode, path: &str, fault: &str, message: impl Into<String>) -> ProtocolError {
    let message = shorten(message.into());
    let field = FieldError { path: shorten(path.to_owned()), code: fault.to_owned(), message: message.clone() };
    ProtocolError { code, message, errors: vec![field], retry_after_ms: None, to: None }
}

/// The error for a failed proposal.
pub(super) fn propose_error(fault: &ProposeError) -> ProtocolError {
    match fault {
        ProposeError::Unavailable { retry_after } => ProtocolError {
            retry_after_ms: Some(u64::try_from(retry_after.as_millis()).unwrap_or(u64::MAX)),
            ..error(ErrorCode::NoQuorum, "the cluster has no quorum: try again")
        },
        ProposeError::Rejected(rejection) => rejected(*rejection),
        full @ ProposeError::StorageFull { .. } => error(ErrorCode::InsufficientStorage, full.to_string()),
    }
}

/// The error for a command that the cluster rejected.
pub(super) fn rejected(rejection: Rejection) -> ProtocolError {
    let Problem { signalling_code, message, .. } = rejection.into();
    // No signalling request should cause this rejection, and its advice about REST requests would be misleading.
    if signalling_code == ErrorCode::Internal {
        return error(signalling_code, "internal error: try again");
    }
    error(signalling_code, message)
}

/// The tracks of a client, from the field `path` of its request.
pub(super) fn published_tracks(wanted: &[TrackInfo], path: &str) -> Result<Vec<PublishedTrack>, ProtocolError> {
    let mut tracks: Vec<PublishedTrack> = Vec::with_capacity(wanted.len());
    for (index, track) in wanted.iter().enumerate() {
        let published = PublishedTrack { source: source(track.source), muted: track.muted };
        if tracks.iter().any(|other| other.source == published.source) {
            let path = format!("{path}.{index}.source");
            let message = format!("`{path}` repeats the source {}: send each source once", published.source);
            return Err(field_error(ErrorCode::InvalidField, &path, "duplicate", message));
        }
        tracks.push(published);
    }
    Ok(tracks)
}

/// The maximum number of people in a `waiting_room` push, and in a `blocked` push.
const MAX_LISTED_PEOPLE: usize = 100;

/// One of a meeting's lists. Clients receive the whole list whenever it changes.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct List {
    pub(super) push: Push,
    pub(super) is_empty: bool,
}

/// The lists of a meeting for a participant. Sessions request them after a `ListChanged`, `MeetingChanged`,
/// `WaitingChanged`, `RecordingsChanged`, `StreamChanged` or `LiveCaptionsChanged` event, and when their participant's
/// room or role changes.
pub(super) fn lists_of(state: &State, meeting: MeetingId, me: ParticipantId, is_host: bool) -> Vec<List> {
    let record = state.meeting(meeting);
    let settings = record.map(|record| settings_of(state, record)).unwrap_or_default();
    let max_participants = record.filter(|_| is_host).map(|record| record.max_participants);
    let settings = MeetingSettings { policy: policy_of(state, meeting, me), max_participants, ..settings };
    let rooms = state.breakouts(meeting).map(breakout_rooms_of).unwrap_or_default();
    let rooms = List { is_empty: rooms.rooms.is_empty(), push: Push::BreakoutRooms(rooms) };
    let whiteboards = whiteboards_of(state, meeting, me);
    let whiteboards = List { is_empty: whiteboards.is_empty(), push: Push::Whiteboards { whiteboards } };
    let notes = notes_in_call(state, meeting, me).map(|notes| notes_info(state, notes));
    let notes = List { is_empty: notes.is_none(), push: Push::Notes { notes } };
    let recordings = recording_list(state, meeting, me, is_host);
    let is_empty = recordings == RecordingList::default();
    let recordings = List { is_empty, push: Push::Recordings(recordings) };
    let stream = stream_notice(state, meeting, me, is_host);
    let stream = List { is_empty: stream.stream.is_none(), push: Push::Stream(stream) };
    // The settings are always sent last. When a client that moved here receives them, it knows that any list it has
    // not received is empty.
    let mut lists =
        vec![rooms, whiteboards, notes, recordings, stream, List { is_empty: false, push: Push::Settings(settings) }];
    if is_host {
        let consents = consent_list(state, meeting);
        lists.push(List { is_empty: consents == ConsentList::default(), push: Push::Consents(consents) });
        let person = |one: &Participant| WaitingPerson {
            id: one.id.to_string(),
            name: one.name.clone(),
            unverified: one.is_unverified(),
            telephone: one.device.is_telephone,
        };
        let people: Vec<WaitingPerson> = state.waiting(meeting).take(MAX_LISTED_PEOPLE).map(person).collect();
        let more = u32::try_from(state.waiting(meeting).skip(MAX_LISTED_PEOPLE).count()).unwrap_or(u32::MAX);
        let message = message_in(state, meeting);
        let is_empty = people.is_empty() && message.is_none();
        lists.push(List { is_empty, push: Push::WaitingRoom { people, more, message } });
        let people: Vec<WaitingPerson> = state.blocked(meeting).take(MAX_LISTED_PEOPLE).map(person).collect();
        lists.push(List { is_empty: people.is_empty(), push: Push::Blocked { people } });
    }
    lists
}
