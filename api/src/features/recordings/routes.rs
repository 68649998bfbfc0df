//! `/api/meeting/:meeting_id/recordings`: recordings, their files, and consent.

use std::time::Duration;

use plenary_directory::model::{Cut, ParticipantId, Recording, RecordingId, RoomId, Timestamp};
use plenary_directory::state::{Command, RecordingCommand, RecordingPatch, RecordingRejection, State};
use uuid::Uuid;

use super::cut_slides::cut_slides;
use super::cuts::{hidden_cuts, media_without, read_cuts, timeline_for, timeline_of_composite};
use super::demand::{self, read_demand};
use super::files::FileSources;
use super::media::{composed_index_of, index_of};
use super::reader::Reader;
use super::summary::is_latest;
use super::view::{MeetingRecordings, RecordingDetails, RecordingView, Transcript, ViewBuilder, recorded_as};
use crate::auth::Action;
use crate::auth::recordings::Watcher;
use crate::features::captions::view::Words;
use crate::http::body::JsonObject;
use crate::http::caller::{IdInMeeting, ParticipantPath};
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::{Fields, Protective};
use crate::http::origin::Site;
use crate::http::page::Page;
use crate::http::participation::ParticipantRequest;
use crate::http::problem::{Code, Problem};
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, MessageResponse, Paged, Streamed};
use crate::http::revision::Consistency;
use crate::http::streamed;
use crate::http::time_range::TimeRange;
use crate::input::misnamed::ids_in;

/// The maximum retention period of a recording, in days.
const MAX_RETENTION_DAYS: u64 = 3650;

/// The maximum length of a title in characters.
pub(crate) const MAX_TITLE: usize = 200;

const DAY: Duration = Duration::from_hours(24);

const LIST_DESCRIPTION: &str = "Oldest first. Hosts, co-hosts and administrators see all recordings. Other \
    participants see the recordings that were made while they were in the room, once these are `ready` and unless they \
    are for hosts only, and those that are shared with them.";

const READ_DESCRIPTION: &str = "Also lists the recording's `tracks`, which can be played individually, its active \
    speakers and screen shares, and its `files`.";

const FILE_DESCRIPTION: &str = "Returns a track, the composite video, or a file with the transcript, chapters, chat, \
    polls, questions or a whiteboard. GET …/recordings/{recording_id} lists the names, each with a `url` that \
    requires no token. Supports `Range`.";

pub(crate) fn endpoints() -> [Endpoint; 16] {
    const RECORDINGS: &str = "/api/meeting/{meeting_id}/recordings";
    const RECORDING: &str = "/api/meeting/{meeting_id}/recordings/{recording_id}";
    const CONSENT: &str = "/api/meeting/{meeting_id}/recordings/consent";
    let (view, record) = (Access::Custom(Action::ViewRecordings), Access::Member(Action::Record));
    let manage = Access::MemberOrAdmin(Action::ManageRecordings);
    [
        Endpoint::get(RECORDINGS, "List recordings", view, list).query(read_list).description(LIST_DESCRIPTION),
        Endpoint::post("/api/meeting/{meeting_id}/recordings/start", "Start a recording", record, start)
            .body(read_room)
            .description(
                "If the room is already being recorded, returns that recording. Only participants who have \
                    agreed are recorded; the others are asked for consent.",
            ),
        Endpoint::post("/api/meeting/{meeting_id}/recordings/pause", "Pause recordings", record, pause)
            .body(read_choice)
            .description("Without `recording_id`, pauses all recordings of the meeting."),
        Endpoint::post("/api/meeting/{meeting_id}/recordings/resume", "Resume recordings", record, resume)
            .body(read_choice)
            .description("Without `recording_id`, resumes all recordings of the meeting."),
        Endpoint::post("/api/meeting/{meeting_id}/recordings/stop", "Stop recordings", record, stop)
            .body(read_choice)
            .description(
                "Without `recording_id`, stops all recordings of the meeting. They can be played a few seconds later.",
            ),
        Endpoint::post(
            CONSENT,
            "Agree to be recorded, or decline",
            Access::Member(Action::TakePart),
            super::consent::answer,
        )
        .body(super::consent::read_answer)
        .description(
            "Valid for this occurrence of the meeting. A participant who declines or does not answer stays \
                    in the meeting and is not recorded. The answer can be changed at any time, and applies from then \
                    on.",
        ),
        Endpoint::get(
            "/api/meeting/{meeting_id}/recordings/notice",
            "Find out whether a meeting is recorded",
            Access::Anyone,
            super::consent::notice,
        )
        .description(
            "For people who are about to join. Says whether a recording is running, and whether they will be \
                asked for consent.",
        ),
        Endpoint::get(
            "/api/meeting/{meeting_id}/recordings/consents",
            "List consents to be recorded",
            Access::Custom(Action::Record),
            super::consent::list,
        )
        .query(super::consent::read_query)
        .description(
            "Also lists connected participants who have not answered. With `recording_id`, lists every answer \
                that was valid while that recording ran. These answers are kept as long as the recording, and \
                administrators can read them too.",
        ),
        Endpoint::get(RECORDING, "Get a recording", view, read).query(read_demand).description(READ_DESCRIPTION),
        Endpoint::patch(RECORDING, "Update a recording", manage, update).body(read_change).description(
            "Administrators can do this too, and only they can set `hold`. A hold prevents the deletion of the \
                recording and changes to its content.",
        ),
        Endpoint::post("/api/meeting/{meeting_id}/recordings/{recording_id}/purge", "Delete cuts for good", manage, purge)
            .body(read_purge)
            .description(
                "Deletes the media and the captions of stretches that are cut. This can't be undone. The recording \
                    can't be played until it has been rewritten. Administrators can do this, too.",
            ),
        Endpoint::delete(RECORDING, "Delete a recording", manage, delete)
            .description("Also deletes its transcript. Administrators can do this, too."),
        Endpoint::get(
            "/api/meeting/{meeting_id}/recordings/{recording_id}/transcript",
            "Get or search the transcript of a recording",
            view,
            transcript,
        )
        .query(read_search)
        .description("The captions of the recorded participants."),
        Endpoint::get(
            "/api/meeting/{meeting_id}/recordings/{recording_id}/thumbnail",
            "Get the thumbnail of a recording",
            view,
            super::thumbnail::read,
        )
        .description(
            "A JPEG from the composite video. Without that video, a slide or a frame as JPEG or WebP. The body is empty \
                if the recording has none.",
        ),
        Endpoint::get(
            "/api/meeting/{meeting_id}/recordings/{recording_id}/files/{file_name}",
            "Get a file of a recording",
            view,
            super::content::read,
        )
        .description(FILE_DESCRIPTION)
        .path_parameter("file_name", "The `name` of a track or file of the recording."),
        Endpoint::delete(
            "/api/meeting/{meeting_id}/participants/{participant_id}/recordings",
            "Erase a participant from recordings",
            Access::Member(Action::ViewRecordings),
            erase,
        )
        .description(
            "Removes the participant's tracks and captions from all recordings and transcripts of the meeting, \
                also those of their second device. The recordings cannot be played until this has finished. Participants can erase themselves; hosts and \
                co-hosts can erase anyone.",
        ),
    ]
}

fn read_list(fields: &mut Fields<'_>) -> Option<(TimeRange, Page<RecordingId>, bool)> {
    Some((TimeRange::read(fields), Page::read_or_all(fields), read_demand(fields)))
}

async fn list(
    reader: Reader,
    site: Site,
    consistency: Consistency,
    query: Parameters,
) -> Result<Paged<MeetingRecordings>, Problem> {
    let (time, page, composes) = parameters(query, read_list)?;
    let state = reader.state(consistency).await?;
    let after = page.after().copied();
    let later = reader.visible(&state).skip_while(|(one, _)| after.is_some_and(|after| one.id <= after));
    let later = later.filter(|(one, _)| time.overlaps(one.started_at, one.ended_at));
    let (recordings, next) = page.take_from(later, |(one, _)| one.id);
    if composes {
        let newest_first: Vec<&Recording> = recordings.iter().rev().map(|(one, _)| *one).collect();
        demand::request(&reader.app, &state, newest_first).await;
    }
    let view = |(one, watcher)| {
        ViewBuilder { app: &reader.app, site: &site, state: &state, watcher, known_id: reader.known_id }.summary(one)
    };
    let recordings = recordings.into_iter().map(view).collect();
    let recorded_as =
        reader.request().and_then(|request| recorded_as(request, &state, state.recordings(reader.meeting)));
    Ok(ApiResponse::new(state.revision(), MeetingRecordings { recordings, recorded_as }).with_next_cursor(next))
}

async fn read(
    IdInMeeting(id): IdInMeeting<RecordingId>,
    reader: Reader,
    site: Site,
    consistency: Consistency,
    query: Parameters,
) -> Result<ApiResponse<RecordingDetails>, Problem> {
    let composes = parameters(query, |fields| Some(read_demand(fields)))?;
    let (state, recording, watcher) = reader.find(consistency, id).await?;
    let (app, recording) = (&reader.app, &recording);
    if composes {
        demand::request(app, &state, [recording]).await;
    }
    let whole = index_of(app, &state, recording).await?;
    let index = timeline_for(&state, recording, watcher, &whole);
    let media = media_without(&whole, &hidden_cuts(&state, recording, watcher));
    let views = ViewBuilder { app, site: &site, state: &state, watcher, known_id: reader.known_id };
    let composed = composed_index_of(app, &state, recording).await.ok();
    let composed = composed.map(|whole| timeline_of_composite(recording, &whole));
    let sources = FileSources { state: &state, recording, index: &index, composed: composed.as_deref(), watcher };
    Ok(ApiResponse::new(state.revision(), views.details(&sources, &media, reader.request())))
}

async fn transcript(
    IdInMeeting(id): IdInMeeting<RecordingId>,
    reader: Reader,
    consistency: Consistency,
    query: Parameters,
) -> Result<Streamed<ApiResponse<Transcript>>, Problem> {
    let words = parameters(query, |fields| Some(read_search(fields)))?;
    let (state, recording, watcher) = reader.find(consistency, id).await?;
    let (index, revision) = (index_of(&reader.app, &state, &recording).await?, state.revision());
    let write = move || {
        let index = timeline_for(&state, &recording, watcher, &index);
        let sources = FileSources { state: &state, recording: &recording, index: &index, composed: None, watcher };
        sources.transcript_json(&words).success()
    };
    Ok(streamed::slow_json(&reader.app, reader.meeting, revision, write).await?)
}

/// Finds a recording that the caller may see. Hidden recordings cause the same error as nonexistent ones.
pub(crate) fn find<'s>(
    state: &'s State,
    request: &ParticipantRequest,
    watcher: Watcher,
    id: Option<RecordingId>,
) -> Result<&'s Recording, Problem> {
    let recording = id.and_then(|id| state.recording(request.id, id)).filter(|one| watcher.may_see(state, one));
    recording.ok_or_else(|| RecordingRejection::NotFound.into())
}

async fn start(
    request: ParticipantRequest,
    site: Site,
    body: JsonObject,
) -> Result<ApiResponse<Option<RecordingView>>, Problem> {
    let room = body.read(|fields| Some(read_room(fields)))?;
    let state = request.check(Action::Record).await?;
    let participant = request.participant(&state).map(|me| me.id);
    let (meeting, recording) = (request.id, RecordingId::from_uuid(Uuid::now_v7()));
    let command = RecordingCommand::Start { meeting, recording, room, participant };
    let revision = propose(&request, 0, command).await?;
    let (state, watcher) = request.watcher(Consistency::Local).await?;
    let views = ViewBuilder { app: &request.app, site: &site, state: &state, watcher, known_id: request.id };
    let running = state.running_recordings_of(meeting).find(|one| one.room == room);
    let view = running.map(|one| views.summary(one));
    Ok(ApiResponse::new(revision, view).with_message("Recording started"))
}

async fn pause(
    request: ParticipantRequest,
    site: Site,
    body: JsonObject,
) -> Result<ApiResponse<MeetingRecordings>, Problem> {
    let change = |recording| RecordingCommand::Pause { meeting: request.id, recording };
    Ok(change_running(&request, &site, body, change).await?.with_message("Recording paused"))
}

async fn resume(
    request: ParticipantRequest,
    site: Site,
    body: JsonObject,
) -> Result<ApiResponse<MeetingRecordings>, Problem> {
    let change = |recording| RecordingCommand::Resume { meeting: request.id, recording };
    Ok(change_running(&request, &site, body, change).await?.with_message("Recording resumed"))
}

async fn stop(
    request: ParticipantRequest,
    site: Site,
    body: JsonObject,
) -> Result<ApiResponse<MeetingRecordings>, Problem> {
    let change = |recording| RecordingCommand::Stop { meeting: request.id, recording };
    Ok(change_running(&request, &site, body, change).await?.with_message("Recording stopped"))
}

/// Changes the recording named in the request, or all running recordings if none is named. Returns them.
async fn change_running(
    request: &ParticipantRequest,
    site: &Site,
    body: JsonObject,
    change: impl Fn(RecordingId) -> RecordingCommand,
) -> Result<ApiResponse<MeetingRecordings>, Problem> {
    let chosen = body.read(|fields| Some(read_choice(fields)))?;
    request.check(Action::Record).await?;
    // Use a linearizable read, because another node may have just started a recording.
    let before = request.app.directory().read_linearizable().await?;
    let running = before.running_recordings_of(request.id).map(|one| one.id);
    let changed: Vec<RecordingId> = chosen.map_or_else(|| running.collect(), |one| vec![one]);
    let mut revision = before.revision();
    for (part, recording) in (0..).zip(&changed) {
        revision = propose(request, part, change(*recording)).await?;
    }
    let (state, watcher) = request.watcher(Consistency::Local).await?;
    let views = ViewBuilder { app: &request.app, site, state: &state, watcher, known_id: request.id };
    let recordings = changed.iter().filter_map(|id| state.recording(request.id, *id));
    // An acting host can pass the id of a recording from an earlier occurrence. That recording is not running, so
    // nothing changes, but the response must not reveal it.
    let shown = recordings.filter(|one| is_latest(&state, one) || watcher.may_see(&state, one));
    let recordings = shown.map(|one| views.summary(one)).collect();
    Ok(ApiResponse::new(revision, MeetingRecordings { recordings, recorded_as: None }))
}

async fn update(
    IdInMeeting(id): IdInMeeting<RecordingId>,
    request: ParticipantRequest,
    site: Site,
    body: JsonObject,
) -> Result<ApiResponse<Option<RecordingView>>, Problem> {
    let RecordingChange { is_held, days, composes, title, cuts } = body.read_update(read_change)?;
    let watcher = check_manager(&request).await?;
    // If the question is not found locally, use a linearizable read, because the local state may lag behind.
    let state = request.app.directory().read_linearizable().await?;
    let recording = find(&state, &request, watcher, id)?;
    if is_held.is_some() && !is_administrator(watcher) {
        let message = "only administrators can set `hold`: use a token whose `user_type` is `admin`";
        return Err(Problem::new(Code::AccessDenied, message));
    }
    let since = recording.ended_at.unwrap_or(recording.started_at);
    let delete_at = days.map(|days| days.map(|days| later(since, days)));
    let cut_slides = match &cuts {
        Some(cuts) => cut_slides(&request.app, &state, recording, cuts).await?,
        None => None,
    };
    let (meeting, recording) = (request.id, recording.id);
    let patch = RecordingPatch { is_held, delete_at, composes, title, cuts, cut_slides };
    let revision = propose(&request, 0, RecordingCommand::Update { meeting, recording, patch }).await?;
    let state = request.app.directory().read_local();
    let views = ViewBuilder { app: &request.app, site: &site, state: &state, watcher, known_id: request.id };
    let view = state.recording(meeting, recording).map(|one| views.summary(one));
    Ok(ApiResponse::new(revision, view).with_message("Recording updated"))
}

async fn purge(
    IdInMeeting(id): IdInMeeting<RecordingId>,
    request: ParticipantRequest,
    site: Site,
    body: JsonObject,
) -> Result<ApiResponse<Option<RecordingView>>, Problem> {
    let cuts = body.read(read_purge)?;
    let watcher = check_manager(&request).await?;
    let (meeting, recording) = (request.id, id.ok_or(RecordingRejection::NotFound)?);
    let revision = propose(&request, 0, RecordingCommand::Purge { meeting, recording, cuts }).await?;
    let state = request.app.directory().read_local();
    let views = ViewBuilder { app: &request.app, site: &site, state: &state, watcher, known_id: request.id };
    let view = state.recording(meeting, recording).map(|one| views.summary(one));
    Ok(ApiResponse::new(revision, view).with_message("Cuts deleted"))
}

/// Deletes a recording. Succeeds if the recording is already gone, for example because the request is a retry.
async fn delete(
    IdInMeeting(id): IdInMeeting<RecordingId>,
    request: ParticipantRequest,
) -> Result<MessageResponse, Problem> {
    const DELETED: &str = "Recording deleted";
    check_manager(&request).await?;
    let (meeting, recording) = (request.id, id.ok_or(RecordingRejection::NotFound)?);
    match propose(&request, 0, RecordingCommand::Delete { meeting, recording }).await {
        Ok(revision) => Ok(MessageResponse::new(revision, DELETED)),
        Err(problem) if problem.code == Code::RecordingNotFound => {
            Ok(MessageResponse::new(request.app.directory().read_local().revision(), DELETED))
        }
        Err(problem) => Err(problem),
    }
}

/// Erases a participant from the meeting's recordings and captions. Hosts can erase anyone.
async fn erase(path: ParticipantPath, request: ParticipantRequest) -> Result<MessageResponse, Problem> {
    let ParticipantPath(meeting, participant) = path;
    let state = request.check(Action::ViewRecordings).await?;
    if request.participant(&state).is_none_or(|me| me.id != participant) {
        request.check(Action::ManageRecordings).await?;
    }
    let devices = state.participant(meeting, participant).map(|one| state.with_second_devices(one).skip(1));
    let devices: Vec<ParticipantId> = devices.into_iter().flatten().map(|one| one.id).collect();
    let mut revision = propose(&request, 0, RecordingCommand::Erase { meeting, participant }).await?;
    for (part, participant) in (1..).zip(devices) {
        revision = propose(&request, part, RecordingCommand::Erase { meeting, participant }).await?;
    }
    Ok(MessageResponse::new(revision, "Participant erased from the recordings"))
}

/// Checks that the caller may change and delete recordings. This is allowed for administrators, and for assigned hosts
/// and co-hosts. A host's room token is accepted only while the host is in the meeting.
pub(crate) async fn check_manager(request: &ParticipantRequest) -> Result<Watcher, Problem> {
    let (_, watcher) = request.watcher(Consistency::Local).await?;
    if !is_administrator(watcher) {
        request.check(Action::ManageRecordings).await?;
    }
    Ok(watcher)
}

pub(super) const fn is_administrator(watcher: Watcher) -> bool {
    matches!(watcher, Watcher::Administrator { .. })
}

/// Proposes a command and returns its revision. `part` numbers the commands within one request.
async fn propose(request: &ParticipantRequest, part: u128, command: RecordingCommand) -> Result<u64, Problem> {
    let context = request.requester.audit_context_of_part(part);
    Ok(request.app.propose(context, Some(request.id), Command::Recording(command)).await?.revision)
}

fn later(time: Timestamp, days: u64) -> Timestamp {
    let days = DAY.saturating_mul(u32::try_from(days).unwrap_or(u32::MAX));
    Timestamp::from_millis(time.millis().saturating_add(i64::try_from(days.as_millis()).unwrap_or(i64::MAX)))
}

/// Reads the breakout room to record; `None` for the main room.
fn read_room(fields: &mut Fields<'_>) -> Option<RoomId> {
    fields.about("room_id", "The `id` of the breakout room to record. Default: the main room.");
    fields.refuse_misnamed("room_id", |_, value| ids_in::<RoomId>(value).next().is_some());
    fields.id("room_id", "breakout room")
}

pub(crate) fn read_choice(fields: &mut Fields<'_>) -> Option<RecordingId> {
    fields.about("recording_id", "The `id` of a recording.");
    fields.refuse_misnamed("recording_id", |_, value| ids_in::<RecordingId>(value).next().is_some());
    fields.id("recording_id", "recording")
}

fn read_search(fields: &mut Fields<'_>) -> Words {
    fields.about("q", "Words or word parts in the text or the speaker's name. Ignores case and accents.");
    Words::new(&fields.text("q", 0..=200).unwrap_or_default())
}

fn read_purge(fields: &mut Fields<'_>) -> Option<Vec<Cut>> {
    fields.about("cuts", "The stretches to delete, from the recording's `cuts`.");
    let cuts = read_cuts(fields);
    fields.require("cuts", cuts)
}

/// Changes to a recording. Omitted fields are unchanged.
struct RecordingChange {
    is_held: Option<bool>,
    /// The retention period in days; `Some(None)` keeps the recording for as long as the meeting exists.
    days: Option<Option<u64>>,
    composes: Option<bool>,
    /// Empty to remove the title.
    title: Option<String>,
    cuts: Option<Vec<Cut>>,
}

fn read_change(fields: &mut Fields<'_>) -> Option<RecordingChange> {
    fields.about("hold", "A legal hold: the recording and its meeting can't be deleted. Administrators only.");
    fields.about("compose", "Whether to create the composite video. `true` also retries after a failure.");
    fields.about("retention_days", "Days to keep the recording after its end; `null` for no limit.");
    fields.about("title", "The title; `null` for none.");
    fields.about(
        "cuts",
        "The stretches that only hosts, co-hosts and administrators get. Replaces those that are not deleted.",
    );
    let (is_held, composes) = (
        fields.protective(Protective::when("hold", true).hints("legal hold held"), Fields::boolean),
        fields.boolean("compose"),
    );
    let days = fields.protective(Protective::always("retention_days"), |fields, name| {
        fields.removable(name, |fields| fields.integer(name, 1..=MAX_RETENTION_DAYS))
    });
    let title = fields.removable("title", |fields| fields.text("title", 0..=MAX_TITLE)).map(Option::unwrap_or_default);
    let cuts = fields.protective(Protective::always("cuts"), |fields, _| read_cuts(fields));
    Some(RecordingChange { is_held, days, composes, title, cuts })
}
