//! Transcribing a recording afterwards, and correcting its transcript.

use axum::extract::Path;
use axum::extract::rejection::PathRejection;
use plenary_directory::model::{Recording, RecordingId, Timestamp};
use plenary_directory::state::{CaptionCommand, Command, Job, Queue, RecordingCommand, RecordingRejection, State};
use schemars::JsonSchema;
use serde::Serialize;

use super::routes::check_manager;
use crate::auth::Action;
use crate::features::captions::routes::MAX_TEXT;
use crate::features::captions::view::CaptionId;
use crate::http::body::JsonObject;
use crate::http::caller::IdInMeeting;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::Fields;
use crate::http::participation::ParticipantRequest;
use crate::http::problem::{Code, Problem};
use crate::http::response::MessageResponse;

/// The parameters of a path that ends with a line's id.
type LinePath = Result<Path<Vec<String>>, PathRejection>;

/// A transcript or a summary that is still being made.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct RecordingJob {
    status: RecordingJobStatus,
    /// Why it is held up. Only for hosts, co-hosts and administrators.
    problem: Option<String>,
}

#[derive(Debug, Clone, Copy, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum RecordingJobStatus {
    Waiting,
    Running,
}

impl RecordingJob {
    pub(crate) fn new(
        state: &State,
        queue: Queue,
        recording: &Recording,
        now: Timestamp,
        is_host: bool,
    ) -> Option<Self> {
        let job = Job::of_recording(queue, recording);
        state.job(job)?;
        let is_running = state.running_claim(job).is_some() && state.is_text_job_ready(job);
        let status = if is_running { RecordingJobStatus::Running } else { RecordingJobStatus::Waiting };
        let problem = if recording.is_held { Some("the recording is on hold") } else { state.job_problem(job, now) };
        Some(Self { status, problem: problem.filter(|_| is_host && !is_running).map(str::to_owned) })
    }
}

pub(crate) fn endpoints() -> [Endpoint; 3] {
    const LINE: &str = "/api/meeting/{meeting_id}/recordings/{recording_id}/transcript/{line_id}";
    const LINE_ID: &str = "The `id` of a line of the transcript.";
    let manage = Access::MemberOrAdmin(Action::ManageRecordings);
    [
        Endpoint::post("/api/meeting/{meeting_id}/recordings/{recording_id}/transcript", "Transcribe a recording", manage, request)
            .description(
                "Queues the transcription of the speech that has no captions yet. New recordings get that \
                    automatically, if the operator has turned it on. The recording's `transcription` shows the progress.",
            ),
        Endpoint::patch(LINE, "Correct a line of a transcript", manage, correct).body(read_text).path_parameter("line_id", LINE_ID),
        Endpoint::delete(LINE, "Delete a line of a transcript", manage, delete).path_parameter("line_id", LINE_ID),
    ]
}

async fn request(
    IdInMeeting(id): IdInMeeting<RecordingId>,
    request: ParticipantRequest,
) -> Result<MessageResponse, Problem> {
    check_manager(&request).await?;
    let (meeting, recording) = (request.id, id.ok_or(RecordingRejection::NotFound)?);
    if !request.app.settings.transcribes {
        return Err(Problem::new(Code::Unprocessable, "this server does not transcribe recordings: ask its operator"));
    }
    let command = Command::Recording(RecordingCommand::RequestTranscript { meeting, recording });
    let written = request.app.propose(request.requester.audit_context(), Some(meeting), command).await?;
    Ok(MessageResponse::new(written.revision, "Transcription queued"))
}

async fn correct(
    IdInMeeting(id): IdInMeeting<RecordingId>,
    path: LinePath,
    request: ParticipantRequest,
    body: JsonObject,
) -> Result<MessageResponse, Problem> {
    let text = body.read(read_text)?;
    Ok(MessageResponse::new(change_line(&request, id, path, Some(text)).await?, "Line corrected"))
}

async fn delete(
    IdInMeeting(id): IdInMeeting<RecordingId>,
    path: LinePath,
    request: ParticipantRequest,
) -> Result<MessageResponse, Problem> {
    Ok(MessageResponse::new(change_line(&request, id, path, None).await?, "Line deleted"))
}

/// Changes the line whose id ends the path, and returns the revision.
async fn change_line(
    request: &ParticipantRequest,
    recording: Option<RecordingId>,
    path: LinePath,
    text: Option<String>,
) -> Result<u64, Problem> {
    check_manager(request).await?;
    let (meeting, recording) = (request.id, recording.ok_or(RecordingRejection::NotFound)?);
    let line = path.ok().and_then(|Path(path)| path.last()?.trim().parse().ok());
    let CaptionId { entry, number } = line.ok_or(RecordingRejection::LineNotFound)?;
    let command = Command::Caption(CaptionCommand::Correct { meeting, recording, entry, number, text });
    Ok(request.app.propose(request.requester.audit_context(), Some(meeting), command).await?.revision)
}

fn read_text(fields: &mut Fields<'_>) -> Option<String> {
    fields.about("text", "What was said.");
    let text = fields.text("text", 1..=MAX_TEXT);
    fields.require("text", text)
}
