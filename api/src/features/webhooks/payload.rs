//! The payload of a webhook request: the event's type, its time, and the affected records as the REST API returns them
//! to hosts.

use std::sync::Arc;

use plenary_directory::directory::{Directory, ProposeError};
use plenary_directory::state::{Delivery, EventContent, State};
use serde_json::{Value, json};

use crate::auth::viewer::Viewer;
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
    let has_own_copy = matches!(delivery.content, EventContent::Meeting(_) | EventContent::Participant(_));
    let state = match delivery.meeting.filter(|_| !has_own_copy) {
        Some(meeting) => directory.with_meeting(state, meeting).await?,
        None => state,
    };
    Ok(json!({"type": delivery.event.name(), "timestamp": delivery.at, "data": data(&state, delivery)}))
}

fn data(state: &State, delivery: &Delivery) -> Value {
    let Some(meeting) = delivery.meeting else { return json!({"webhook_id": delivery.webhook}) };
    let host = Viewer { meeting, participant: None, is_host: true };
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
        EventContent::Recording(id) => {
            let recording = state.recording(meeting, *id).map(|one| RecordingRecord::new(state, one, state.now()));
            // The id identifies the recording even after it has been deleted.
            return json!({"meeting_id": meeting, "recording_id": id, "recording": recording});
        }
    };
    json!({"meeting_id": meeting, name: record})
}
