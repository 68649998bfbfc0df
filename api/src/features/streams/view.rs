//! The JSON representations of a stream for the people in its meeting.

use plenary_directory::model::{MeetingId, ParticipantId};
use plenary_directory::state::{EncoderStatus, State, Stream, StreamTarget, TargetStatus};
use plenary_protocol::{StreamInfo, StreamNotice, StreamState, StreamTargetInfo, StreamTargetState};
use schemars::JsonSchema;
use serde::Serialize;

use super::link::WatchLink;

/// The maximum number of participants in a notification.
const CONSENTING_MAX: usize = 1_000;

/// A meeting's running stream and its watch link. Each can exist without the other.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Streaming {
    pub(super) stream: Option<StreamInfo>,
    /// Only regular hosts and co-hosts see this.
    pub(super) link: Option<WatchLink>,
}

/// The caller's answer to the request for consent to be streamed.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct StreamConsent {
    pub(super) consent: bool,
}

pub(crate) fn stream_notice(state: &State, meeting: MeetingId, me: ParticipantId, is_host: bool) -> StreamNotice {
    let Some(stream) = state.stream(meeting) else { return StreamNotice::default() };
    let (consent, listed) = (state.stream_consent(meeting, me), if is_host { CONSENTING_MAX } else { 0 });
    StreamNotice {
        stream: Some(Box::new(stream_info(state, stream, is_host))),
        consent,
        // Viewers have no participant record, and no media. A webinar's attendees are asked only on stage.
        consent_needed: consent.is_none() && state.participant(meeting, me).is_some_and(|one| !state.is_off_stage(one)),
        consenting: state.consenting_to_stream(meeting).take(listed).map(|id| id.to_string()).collect(),
    }
}

pub(crate) fn stream_info(state: &State, stream: &Stream, is_host: bool) -> StreamInfo {
    let problem = if let EncoderStatus::Failed(problem) = &stream.status { Some(problem) } else { None };
    StreamInfo {
        id: stream.id.to_string(),
        started_at: stream.started_at.to_string(),
        status: stream_state(state, stream),
        problem: problem.filter(|_| is_host).cloned(),
        node: is_host.then(|| stream.encoder.node.number()),
        targets: stream.targets.iter().filter(|_| is_host).map(target_info).collect(),
    }
}

pub(super) fn stream_state(state: &State, stream: &Stream) -> StreamState {
    if state.is_interrupted(stream) {
        StreamState::Interrupted
    } else if stream.status == EncoderStatus::Live {
        StreamState::Live
    } else {
        StreamState::Starting
    }
}

fn target_info(target: &StreamTarget) -> StreamTargetInfo {
    let (status, problem) = match &target.status {
        TargetStatus::Connecting => (StreamTargetState::Connecting, None),
        TargetStatus::Live => (StreamTargetState::Live, None),
        TargetStatus::Failed(problem) => (StreamTargetState::Failed, Some(problem.clone())),
    };
    StreamTargetInfo { id: target.id, server: target.destination.server.clone(), status, problem }
}
