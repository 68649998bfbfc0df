//! `/api/meeting/:meeting_id/recordings/:recording_id/summary`.

use plenary_directory::model::{PointKind, Recording, RecordingId, SummaryPoint};
use plenary_directory::state::{
    Command, POINT_TEXT_MAX, Queue, RecordingRejection, SUMMARY_POINTS_MAX, SummaryCommand,
};

use super::view::{RecordingSummary, SummaryView};
use crate::auth::Action;
use crate::features::recordings::cuts::TIME_MS_MAX;
use crate::features::recordings::reader::Reader;
use crate::features::recordings::routes::check_manager;
use crate::features::recordings::transcription::RecordingJob;
use crate::features::recordings::view::ViewBuilder;
use crate::http::body::JsonObject;
use crate::http::caller::IdInMeeting;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::{Fields, Protective};
use crate::http::origin::Site;
use crate::http::participation::ParticipantRequest;
use crate::http::problem::{Code, Problem};
use crate::http::response::{ApiResponse, MessageResponse};
use crate::http::revision::Consistency;

pub(crate) fn endpoints() -> [Endpoint; 4] {
    const SUMMARY: &str = "/api/meeting/{meeting_id}/recordings/{recording_id}/summary";
    let manage = Access::MemberOrAdmin(Action::ManageRecordings);
    [
        Endpoint::get(SUMMARY, "Get the summary of a recording", Access::Custom(Action::ViewRecordings), read)
            .description("Key points, decisions and tasks that a language model has found in the transcript."),
        Endpoint::post(SUMMARY, "Have a recording summarised", manage, create).description(
            "Queues a summary, which then replaces the present one. New recordings get one automatically, if the \
                operator has named a language model.",
        ),
        Endpoint::patch(SUMMARY, "Edit or release a summary", manage, update)
            .body(read_change)
            .description("Cancels a queued summary."),
        Endpoint::delete(SUMMARY, "Delete a summary", manage, delete).description("Cancels a queued summary."),
    ]
}

async fn read(
    IdInMeeting(id): IdInMeeting<RecordingId>,
    reader: Reader,
    site: Site,
    consistency: Consistency,
) -> Result<ApiResponse<RecordingSummary>, Problem> {
    let (state, recording, watcher) = reader.find(consistency, id).await?;
    let views = ViewBuilder { app: &reader.app, site: &site, state: &state, watcher, known_id: reader.known_id };
    Ok(ApiResponse::new(state.revision(), view(&views, &recording)))
}

fn view(views @ &ViewBuilder { app, state, watcher, .. }: &ViewBuilder<'_>, recording: &Recording) -> RecordingSummary {
    let is_host = watcher.sees_all(state, recording.meeting);
    // Summaries of Plenary 0.6 can have points from a pause.
    let hidden: Vec<_> = recording.paused().chain(if is_host { Vec::new() } else { recording.all_cuts() }).collect();
    let summary = state.summary(recording).filter(|summary| is_host || summary.is_released);
    let can_create = is_host && app.settings.summarises;
    RecordingSummary {
        summary: summary.map(|summary| SummaryView::new(summary, &hidden, &views.page_url(recording))),
        progress: RecordingJob::new(state, Queue::Summaries, recording, app.services.clock.now(), is_host)
            .filter(|_| can_create),
        can_create,
    }
}

async fn create(
    IdInMeeting(id): IdInMeeting<RecordingId>,
    request: ParticipantRequest,
) -> Result<MessageResponse, Problem> {
    let (meeting, recording) = (request.id, managed(&request, id).await?);
    if !request.app.settings.summarises {
        return Err(Problem::new(
            Code::Unprocessable,
            "this server has no language model for summaries: ask its operator",
        ));
    }
    propose(&request, SummaryCommand::Request { meeting, recording }, "Summary queued").await
}

async fn update(
    IdInMeeting(id): IdInMeeting<RecordingId>,
    request: ParticipantRequest,
    body: JsonObject,
) -> Result<MessageResponse, Problem> {
    let Change { points, is_released, based_on } = body.read_update(read_change)?;
    let (meeting, recording) = (request.id, managed(&request, id).await?);
    let is_released = is_released.or_else(|| points.is_some().then_some(true));
    let command = SummaryCommand::Update { meeting, recording, points, is_released, based_on };
    propose(&request, command, "Summary updated").await
}

async fn delete(
    IdInMeeting(id): IdInMeeting<RecordingId>,
    request: ParticipantRequest,
) -> Result<MessageResponse, Problem> {
    let (meeting, recording) = (request.id, managed(&request, id).await?);
    propose(&request, SummaryCommand::Delete { meeting, recording }, "Summary deleted").await
}

/// The id of a recording, if the caller may change those of the meeting.
async fn managed(request: &ParticipantRequest, id: Option<RecordingId>) -> Result<RecordingId, Problem> {
    check_manager(request).await?;
    Ok(id.ok_or(RecordingRejection::NotFound)?)
}

async fn propose(
    request: &ParticipantRequest,
    command: SummaryCommand,
    message: &'static str,
) -> Result<MessageResponse, Problem> {
    let written =
        request.app.propose(request.requester.audit_context(), Some(request.id), Command::Summary(command)).await?;
    Ok(MessageResponse::new(written.revision, message))
}

struct Change {
    points: Option<Vec<SummaryPoint>>,
    is_released: Option<bool>,
    based_on: Option<u64>,
}

fn read_change(fields: &mut Fields<'_>) -> Option<Change> {
    fields.about(
        "revision",
        "The `revision` of the summary that you have read. If it has changed since, the response is 409.",
    );
    fields.about("points", "Replaces all points.");
    fields.about(
        "released",
        "Whether everyone who may play the recording gets the summary. Default with `points`: `true`.",
    );
    let points =
        fields.list("points", SUMMARY_POINTS_MAX, |fields, path, item| fields.nested(path, item, read_point).flatten());
    let is_released = fields.protective(Protective::when("released", false), Fields::boolean);
    Some(Change { points, is_released, based_on: fields.integer("revision", 0..=u64::MAX) })
}

fn read_point(fields: &mut Fields<'_>) -> Option<SummaryPoint> {
    fields.about("type", "Default: `key_point`.");
    fields.about("text", "Plain text.");
    fields.about("start_ms", "Its moment, in milliseconds since the start of the recording.");
    let kind = fields.choice("type", &PointKind::NAMES).unwrap_or(PointKind::KeyPoint);
    let (text, start_ms) = (fields.text("text", 1..=POINT_TEXT_MAX), fields.integer("start_ms", 0..=TIME_MS_MAX));
    let (text, start_ms) = (fields.require("text", text), fields.require("start_ms", start_ms));
    Some(SummaryPoint { kind, text: text?, start_ms: start_ms? })
}
