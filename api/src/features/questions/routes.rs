//! `/api/meeting/:meeting_id/questions`: questions to the hosts.

use std::cmp::Reverse;
use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use plenary_directory::model::{Question, QuestionId, QuestionStatus, Role};
use plenary_directory::state::{Command, ContentKind, QuestionCommand, QuestionRejection, State, Viewer};
use plenary_protocol::QuestionInfo;
use serde_json::json;
use uuid::Uuid;

use super::view::{
    MeetingQuestions, QuestionExport, are_questions_enabled, is_earlier_question, past_question_info, question_info,
};
use crate::auth::Action;
use crate::http::body::JsonObject;
use crate::http::caller::IdInMeeting;
use crate::http::endpoint::{Access, Endpoint, LimitedAction};
use crate::http::fields::Fields;
use crate::http::file::{FileFormat, read_format};
use crate::http::page::Page;
use crate::http::participation::ParticipantRequest;
use crate::http::problem::Problem;
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, Created, FileResponse, MessageResponse, Paged, Streamed};
use crate::http::revision::Consistency;
use crate::http::spreadsheet::{Dialect, mark, optional};
use crate::http::streamed::{self, Parts, parts};
use crate::http::time_range::TimeRange;
use crate::input::{misnamed, text};

/// A response with a question, or with `None` if the question was deleted during the request.
type QuestionResponse = ApiResponse<Option<QuestionInfo>>;

const STATUSES: [(&str, QuestionStatus); 3] =
    [("open", QuestionStatus::Open), ("answered", QuestionStatus::Answered), ("dismissed", QuestionStatus::Dismissed)];

pub(crate) fn endpoints() -> [Endpoint; 7] {
    const QUESTIONS: &str = "/api/meeting/{meeting_id}/questions";
    const QUESTION: &str = "/api/meeting/{meeting_id}/questions/{question_id}";
    const VOTE: &str = "/api/meeting/{meeting_id}/questions/{question_id}/vote";
    let (take_part, manage) = (Access::Member(Action::TakePart), Access::Member(Action::ManageActivities));
    [
        Endpoint::get(QUESTIONS, "List questions", take_part, list).query(read_list).description(
            "Ordered by votes, highest first. Hosts and co-hosts also get dismissed and pending questions. Others get \
                those of earlier occurrences only with `from` or `to`. If a question gets votes while you page through the list, it \
                can be skipped or repeated.",
        ),
        Endpoint::post(QUESTIONS, "Ask a question", take_part, ask)
            .body(read_question)
            .limited_as(LimitedAction::Message)
            .description("Requires an open session on `/ws`. Nobody can find out who asks an anonymous question."),
        Endpoint::patch(QUESTION, "Approve, answer or dismiss a question", Access::Custom(Action::ManageActivities), update).body(read_update).description(
            "A written `answer` also sets `status` to `answered`. For a question that was answered live, set \
                only `status`. `open` approves a pending question. This is for hosts and co-hosts; with \
                `webinar.presenters_answer`, presenters can answer the questions that attendees see.",
        ),
        Endpoint::delete(QUESTION, "Delete a question", take_part, delete)
            .description("Hosts and co-hosts can delete every question, other participants only their own."),
        Endpoint::put(VOTE, "Vote for a question", take_part, vote)
            .description("Each participant has one vote for each question. Requires an open session on `/ws`."),
        Endpoint::delete(VOTE, "Withdraw a vote for a question", take_part, withdraw),
        Endpoint::get("/api/meeting/{meeting_id}/questions/export", "Export questions as a file", manage, export)
            .query(read_export)
            .media_types(crate::http::file::MEDIA_TYPES),
    ]
}

/// A question's sort key, and the pagination cursor: most votes first, then oldest first. A cursor stays valid when its
/// question gets more votes or is deleted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct SortKey(Reverse<u32>, QuestionId);

impl fmt::Display for SortKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self(Reverse(votes), question) = self;
        write!(f, "{votes}-{question}")
    }
}

impl FromStr for SortKey {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let (votes, question) = text.split_once('-').ok_or(())?;
        Ok(Self(Reverse(votes.parse().map_err(drop)?), question.parse().map_err(drop)?))
    }
}

async fn list(
    request: ParticipantRequest,
    consistency: Consistency,
    query: Parameters,
) -> Result<Streamed<Paged<MeetingQuestions>>, Problem> {
    let (time, page) = parameters(query, read_list)?;
    let state = request.check_read(consistency, ContentKind::Questions.readers()).await?;
    let (revision, viewer) = (state.revision(), request.viewer(&state));
    let write = move || {
        let (keys, next) = page.take_from(sorted(&state, &viewer, time, page.after().copied()), |key| *key);
        let enabled = are_questions_enabled(&state, viewer.meeting);
        let questions = keys.into_iter().filter_map(move |key| info_at(&state, &viewer, key));
        streamed::json_list(|questions| MeetingQuestions { enabled, questions }, questions).page(next)
    };
    Ok(streamed::json(&request.app, request.id, revision, write).await?)
}

/// The sort keys of the questions that the viewer can see, in order, starting after `after`.
fn sorted(state: &State, viewer: &Viewer, time: TimeRange, after: Option<SortKey>) -> impl Iterator<Item = SortKey> {
    let asked = state.questions(viewer.meeting).filter(|one| time.contains(one.asked_at));
    let asked = asked.filter(|one| time.is_limited() || viewer.is_host || !is_earlier_question(state, one));
    let all = asked.map(|one| SortKey(Reverse(state.question_votes(one.id)), one.id));
    let mut later: Vec<SortKey> = all.filter(|key| after.is_none_or(|after| *key > after)).collect();
    later.sort_unstable();
    later.into_iter().filter(move |key| info_at(state, viewer, *key).is_some())
}

fn info_at(state: &State, viewer: &Viewer, SortKey(_, id): SortKey) -> Option<QuestionInfo> {
    past_question_info(state, state.question(viewer.meeting, id)?, viewer)
}

async fn ask(request: ParticipantRequest, body: JsonObject) -> Result<Created<QuestionResponse>, Problem> {
    let (text, anonymous) = body.read(read_question)?;
    let state = request.check(Action::TakePart).await?;
    let participant = request.participant(&state).ok_or_else(|| request.not_connected())?.id;
    let (meeting, question) = (request.id, QuestionId::from_uuid(Uuid::now_v7()));
    let command = QuestionCommand::Ask { meeting, question, participant, anonymous, text: text.into() };
    let revision = propose(&request, command).await?;
    let created = request.requester.created_id(&request.app.directory().read_local());
    let response = respond(&request, revision, created.map_or(question, QuestionId::from_uuid));
    Ok(Created(response.with_message("Question asked")))
}

async fn update(
    IdInMeeting(id): IdInMeeting<QuestionId>,
    request: ParticipantRequest,
    body: JsonObject,
) -> Result<QuestionResponse, Problem> {
    let denial = request.check(Action::ManageActivities).await.err();
    let is_panellist =
        denial.is_some() && request.check(Action::TakePart).await.is_ok_and(|state| is_panellist(&request, &state));
    denial.filter(|_| !is_panellist).map_or(Ok(()), Err)?;
    let (status, answer) = body.read_update(read_update)?;
    let state =
        if is_panellist { check_answer(&request, id, status).await? } else { check_manager(&request, id).await? };
    let question = id.ok_or(QuestionRejection::NotFound)?;
    let by = request.participant(&state).map(|me| me.id);
    let answer = answer.map(Into::into);
    let command = QuestionCommand::Update { meeting: request.id, question, by, status, answer };
    let revision = propose(&request, command).await?;
    Ok(respond(&request, revision, question).with_message("Question updated"))
}

/// Deletes a question. Succeeds if the question is already gone, for example because the request is a retry or the
/// asker has deleted it.
async fn delete(
    IdInMeeting(id): IdInMeeting<QuestionId>,
    request: ParticipantRequest,
) -> Result<MessageResponse, Problem> {
    const DELETED: &str = "Question deleted";
    let local = request.check(Action::TakePart).await?;
    let (meeting, id) = (request.id, id.ok_or(QuestionRejection::NotFound)?);
    // If the question is not found locally, use a linearizable read, because the local state may lag behind.
    let state =
        if local.question(meeting, id).is_some() { local } else { request.app.directory().read_linearizable().await? };
    let Some(question) = state.question(meeting, id) else {
        return Ok(MessageResponse::new(state.revision(), DELETED));
    };
    let me = request.participant(&state).map(|me| me.id);
    if me.is_none() || question.participant != me {
        check_manager(&request, Some(id)).await?;
    }
    let revision = propose(&request, QuestionCommand::Delete { meeting, question: id }).await?;
    Ok(MessageResponse::new(revision, DELETED))
}

async fn vote(
    IdInMeeting(id): IdInMeeting<QuestionId>,
    request: ParticipantRequest,
) -> Result<QuestionResponse, Problem> {
    Ok(set_vote(request, id, true).await?.with_message("Vote counted"))
}

async fn withdraw(
    IdInMeeting(id): IdInMeeting<QuestionId>,
    request: ParticipantRequest,
) -> Result<QuestionResponse, Problem> {
    Ok(set_vote(request, id, false).await?.with_message("Vote withdrawn"))
}

async fn set_vote(
    request: ParticipantRequest,
    id: Option<QuestionId>,
    voted: bool,
) -> Result<QuestionResponse, Problem> {
    let state = request.check(Action::TakePart).await?;
    let participant = request.participant(&state).ok_or_else(|| request.not_connected())?.id;
    let (meeting, question) = (request.id, id.ok_or(QuestionRejection::NotFound)?);
    let command = Command::Question(QuestionCommand::Vote { meeting, question, participant, voted });
    // Propose without an author, as for poll votes, to keep the voter's identity out of the log.
    let written = request.app.directory().propose(Some(meeting), command).await?;
    Ok(respond(&request, written.revision, question))
}

/// Whether the caller is in the call as a presenter who may answer.
fn is_panellist(request: &ParticipantRequest, state: &State) -> bool {
    state.meeting(request.id).is_some_and(|meeting| meeting.webinar.presenters_answer)
        && request.participant(state).is_some_and(|me| me.role == Role::Presenter && me.session.is_some())
}

/// Checks that a panellist's change is an answer, which neither publishes nor hides a question.
async fn check_answer(
    request: &ParticipantRequest,
    id: Option<QuestionId>,
    status: Option<QuestionStatus>,
) -> Result<Arc<State>, Problem> {
    let state = request.app.directory().read_linearizable().await?;
    let question = id.and_then(|id| state.question(request.id, id));
    let is_public = |one: &&Question| matches!(one.status, QuestionStatus::Open | QuestionStatus::Answered);
    let viewer = request.viewer(&state);
    question
        .filter(is_public)
        .and_then(|one| question_info(&state, one, &viewer))
        .ok_or(QuestionRejection::NotFound)?;
    if status == Some(QuestionStatus::Dismissed) {
        request.check_in(&state, Action::ManageActivities)?;
    }
    Ok(state)
}

/// Checks that the caller may change and delete another person's question.
async fn check_manager(request: &ParticipantRequest, id: Option<QuestionId>) -> Result<Arc<State>, Problem> {
    let is_earlier = |state: &State| {
        let question = id.and_then(|id| state.question(request.id, id));
        question.is_some_and(|question| !state.is_of_latest_occurrence(question.meeting, question.occurrence))
    };
    request.check_within_occurrence(Action::ManageActivities, Action::ManageStoredData, is_earlier).await
}

/// Proposes a command, and returns its revision.
async fn propose(request: &ParticipantRequest, command: QuestionCommand) -> Result<u64, Problem> {
    let context = request.requester.audit_context();
    Ok(request.app.propose(context, Some(request.id), Command::Question(command)).await?.revision)
}

/// Responds with the question's current state.
fn respond(request: &ParticipantRequest, revision: u64, id: QuestionId) -> QuestionResponse {
    let state = request.app.directory().read_local();
    let question = state.question(request.id, id);
    ApiResponse::new(revision, question.and_then(|one| question_info(&state, one, &request.viewer(&state))))
}

async fn export(
    request: ParticipantRequest,
    consistency: Consistency,
    query: Parameters,
) -> Result<FileResponse<ApiResponse<QuestionExport>>, Problem> {
    let ((format, dialect), time) = parameters(query, read_export)?;
    let state = request.check_read(consistency, Action::ManageActivities).await?;
    let (revision, viewer) = (state.revision(), request.viewer(&state));
    let write = move || write(state, viewer, time, format, dialect);
    Ok(format.response("questions", revision, streamed::export(&request.app, request.id, write).await?))
}

/// Writes the questions as an export file.
fn write(state: Arc<State>, viewer: Viewer, time: TimeRange, format: FileFormat, dialect: Dialect) -> Parts {
    let keys: Vec<SortKey> = sorted(&state, &viewer, time, None).collect();
    if format == FileFormat::Json {
        let questions = keys.into_iter().filter_map(move |key| info_at(&state, &viewer, key));
        return streamed::json_list(|questions| QuestionExport { questions }, questions).success().into_parts();
    }
    let header = [
        "asked_at",
        "name",
        "question",
        "votes",
        "status",
        "answer",
        "answered_by",
        "participant_id",
        "answered_by_id",
        "guest",
    ];
    let row = move |SortKey(_, id)| {
        let question: &Question = state.question(viewer.meeting, id)?;
        let info = question_info(&state, question, &viewer)?;
        Some([
            dialect.time(question.asked_at),
            optional(info.name),
            info.text,
            info.votes.to_string(),
            optional(json!(info.status).as_str()),
            optional(info.answer),
            optional(info.answered_by),
            optional(question.participant),
            optional(question.answered_by),
            mark(info.unverified),
        ])
    };
    parts(dialect.extended_table(header, keys.into_iter().filter_map(row)))
}

fn read_list(fields: &mut Fields<'_>) -> Option<(TimeRange, Page<SortKey>)> {
    Some((TimeRange::read(fields), Page::read_or_all(fields)))
}

fn read_export(fields: &mut Fields<'_>) -> Option<((FileFormat, Dialect), TimeRange)> {
    Some((read_format(fields)?, TimeRange::read(fields)))
}

/// Reads a question, and whether it is anonymous.
fn read_question(fields: &mut Fields<'_>) -> Option<(String, bool)> {
    fields.about("text", "The question.");
    fields.about("anonymous", "Hide the author from everyone.");
    let text = fields.paragraphs("text", 1..=2000);
    let anonymous = fields.boolean("anonymous").unwrap_or(false);
    fields.refuse_misnamed("anonymous", misnamed::asks_for_anonymity);
    fields.require("text", text).map(|text| (text, anonymous))
}

/// Reads the new status and the new answer. An empty answer removes the existing one.
fn read_update(fields: &mut Fields<'_>) -> Option<(Option<QuestionStatus>, Option<String>)> {
    fields.about("answer", "The written answer; `null` removes it.");
    fields.about("status", "`answered` (in writing or live), `dismissed`, or `open`, which approves or restores it.");
    let answer = fields.removable("answer", |fields| fields.paragraphs("answer", 0..=2000));
    let answer = answer.map(|answer| answer.filter(|text| !text::is_blank(text)).unwrap_or_default());
    let is_answer = answer.as_ref().is_some_and(|answer| !answer.is_empty());
    let status = fields.choice("status", &STATUSES).or_else(|| is_answer.then_some(QuestionStatus::Answered));
    Some((status, answer))
}
