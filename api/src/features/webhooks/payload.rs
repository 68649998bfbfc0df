//! The payload of a webhook request: the event's type, its time, and the affected records as the REST API returns them
//! to hosts.

use std::sync::Arc;

use plenary_directory::directory::{Directory, ProposeError};
use plenary_directory::state::{Delivery, EventContent, Need, State, Viewer};
use serde_json::{Value, json};

use crate::features::chat::view::MessageView;
use crate::features::files::view::SharedFile;
use crate::features::meetings::view::MeetingView;
use crate::features::participants::view::ParticipantView;
use crate::features::polls::view::poll_info;
use crate::features::questions::view::question_info;
use crate::features::recordings::view::RecordingRecord;

/// The body of an event. Records that have been deleted since the event are `null`.
///
/// # Errors
/// When the event refers to the content of an archive that can't be read.
pub async fn payload(directory: &dyn Directory, state: Arc<State>, delivery: &Delivery) -> Result<Value, ProposeError> {
    let need = match delivery.content {
        // The delivery has its own copy of these records.
        EventContent::Meeting(_) | EventContent::Participant(_) | EventContent::Stream { .. } => None,
        EventContent::Webhook | EventContent::Recording(_) => Some(Need::Nothing),
        EventContent::Message(sequence) => Some(Need::message_at(sequence)),
        EventContent::File(file) => Some(Need::File(file)),
        EventContent::Poll(poll) => Some(Need::poll(poll)),
        EventContent::Question(question) => Some(Need::question(question)),
    };
    let state = match delivery.meeting.zip(need) {
        Some((meeting, need)) => directory.with_meeting(state, meeting, need).await?,
        None => state,
    };
    Ok(json!({"type": delivery.event.name(), "timestamp": delivery.at, "data": data(&state, delivery)}))
}

fn data(state: &State, delivery: &Delivery) -> Value {
    let Some(meeting) = delivery.meeting else { return json!({"webhook_id": delivery.webhook}) };
    let host = &Viewer::host(meeting, None);
    let (name, record) = match &delivery.content {
        EventContent::Webhook => ("webhook_id", json!(delivery.webhook)),
        EventContent::Meeting(meeting) => ("meeting", json!(MeetingView::new(meeting))),
        EventContent::Participant(participant) => ("participant", json!(ParticipantView::new(participant))),
        EventContent::Message(sequence) => {
            let message = state.message_at(meeting, *sequence);
            ("message", json!(message.map(|message| MessageView::new(state, meeting, *sequence, message, None))))
        }
        EventContent::File(file) => {
            ("file", json!(state.file(meeting, *file).map(|file| SharedFile::new(state, file))))
        }
        EventContent::Poll(poll) => {
            ("poll", json!(state.poll(meeting, *poll).and_then(|poll| poll_info(state, poll, host))))
        }
        EventContent::Question(question) => {
            let question = state.question(meeting, *question);
            ("question", json!(question.and_then(|question| question_info(state, question, host))))
        }
        EventContent::Stream { stream, failure: None } => ("stream_id", json!(stream)),
        EventContent::Stream { stream, failure: Some(failure) } => {
            let target = json!({"id": failure.id, "server": failure.server, "problem": failure.problem});
            return json!({"meeting_id": meeting, "stream_id": stream, "target": target});
        }
        EventContent::Recording(id) => {
            let recording = state.recording(meeting, *id).map(|one| RecordingRecord::new(state, one, state.now()));
            // The id identifies the recording even after it has been deleted.
            return json!({"meeting_id": meeting, "recording_id": id, "recording": recording});
        }
    };
    json!({"meeting_id": meeting, name: record})
}
