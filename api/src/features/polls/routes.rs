//! `/api/meeting/:meeting_id/polls`: polls and their votes.

use plenary_directory::model::{PollContent, PollId, PollKind, PollOption, PollStatus, ResultsFor, Timestamp};
use plenary_directory::state::{Command, ContentKind, POLL_OPTIONS_MAX, PollCommand, PollPatch, PollRejection, State};
use plenary_protocol::PollInfo;
use uuid::Uuid;

use super::errors::{options_fault, vote_fault};
use super::export::{export, read_export};
use super::view::{MeetingPolls, PollDetails, past_poll_info, poll_info};
use crate::auth::Action;
use crate::http::body::JsonObject;
use crate::http::caller::IdInMeeting;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::{Fields, Protective};
use crate::http::page::Page;
use crate::http::participation::ParticipantRequest;
use crate::http::problem::Problem;
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, Created, MessageResponse, Paged, Streamed};
use crate::http::revision::Consistency;
use crate::http::streamed;
use crate::http::time_range::TimeRange;
use crate::input::misnamed;

/// A response with a poll, or with `None` if the poll was deleted during the request.
type PollResponse = ApiResponse<Option<PollInfo>>;

const KINDS: [(&str, PollKind); 3] =
    [("single", PollKind::Single), ("multiple", PollKind::Multiple), ("ranking", PollKind::Ranking)];
const RESULTS_FOR: [(&str, ResultsFor); 3] = [
    ("everyone", ResultsFor::Everyone),
    ("everyone_afterwards", ResultsFor::EveryoneAfterwards),
    ("hosts", ResultsFor::Hosts),
];

pub(crate) fn endpoints() -> [Endpoint; 8] {
    const POLLS: &str = "/api/meeting/{meeting_id}/polls";
    const POLL: &str = "/api/meeting/{meeting_id}/polls/{poll_id}";
    const VOTE: &str = "/api/meeting/{meeting_id}/polls/{poll_id}/vote";
    let (take_part, manage) = (Access::Member(Action::TakePart), Access::Member(Action::ManageActivities));
    [
        Endpoint::get(POLLS, "List polls", take_part, list).query(read_list).description(
            "Hosts and co-hosts also get drafts. Others get the polls of earlier occurrences only with `from` or `to`.",
        ),
        Endpoint::post(POLLS, "Create a poll", manage, create).body(read_new).description(
            "The poll opens immediately unless `status` is `draft`. If an option is `correct`, the poll is a \
                quiz: the correct answer is revealed when it closes.",
        ),
        Endpoint::get(POLL, "Get a poll", take_part, read).description(
            "Unless the poll is anonymous, hosts and co-hosts also get `votes`, with each participant's choices.",
        ),
        Endpoint::patch(POLL, "Update a poll", manage, update).body(read_patch).description(
            "Opens and closes a poll with `status`, and shares its results with `results_for`. All other fields \
                can be changed only while it is a draft.",
        ),
        Endpoint::delete(POLL, "Delete a poll", manage, delete),
        Endpoint::put(VOTE, "Vote in a poll", take_part, vote)
            .body(read_vote)
            .description("Replaces an earlier vote of the same participant. Requires an open session on `/ws`."),
        Endpoint::delete(VOTE, "Withdraw a vote", take_part, withdraw),
        Endpoint::get(
            "/api/meeting/{meeting_id}/polls/export",
            "Export polls as a file",
            Access::Member(Action::ManageStoredData),
            export,
        )
        .query(read_export)
        .media_types(crate::http::file::MEDIA_TYPES)
        .description("All polls except drafts. Anonymous polls do not include the names of voters."),
    ]
}

fn read_list(fields: &mut Fields<'_>) -> Option<(TimeRange, Page<PollId>)> {
    Some((TimeRange::read(fields), Page::read_or_all(fields)))
}

async fn list(
    request: ParticipantRequest,
    consistency: Consistency,
    query: Parameters,
) -> Result<Streamed<Paged<MeetingPolls>>, Problem> {
    let (time, page) = parameters(query, read_list)?;
    let state = request.check_read(consistency, ContentKind::Polls.readers()).await?;
    let (revision, viewer) = (state.revision(), request.viewer(&state));
    let write = move || {
        let info = if time.is_limited() { past_poll_info } else { poll_info };
        let later = state.polls_after(viewer.meeting, page.after().copied());
        let visible = later.filter(|poll| time.admits(poll.opened_at) && info(&state, poll, &viewer).is_some());
        let (ids, next) = page.take_from(visible.map(|poll| poll.id), |id| *id);
        let polls = ids.into_iter().filter_map(move |id| info(&state, state.poll(viewer.meeting, id)?, &viewer));
        streamed::json_list(|polls| MeetingPolls { polls }, polls).page(next)
    };
    Ok(streamed::json(&request.app, request.id, revision, write).await?)
}

async fn read(
    IdInMeeting(id): IdInMeeting<PollId>,
    request: ParticipantRequest,
    consistency: Consistency,
) -> Result<ApiResponse<PollDetails>, Problem> {
    let state = request.check_read(consistency, ContentKind::Polls.readers()).await?;
    let poll = id.and_then(|id| state.poll(request.id, id)).ok_or(PollRejection::NotFound)?;
    let view = PollDetails::new(&state, poll, &request.viewer(&state)).ok_or(PollRejection::NotFound)?;
    Ok(ApiResponse::new(state.revision(), view))
}

async fn create(request: ParticipantRequest, body: JsonObject) -> Result<Created<PollResponse>, Problem> {
    let (mut content, open) = body.read(read_new)?;
    request.check(Action::ManageActivities).await?;
    content.planned_for = ruled(&request, content.planned_for);
    let (meeting, poll) = (request.id, PollId::from_uuid(Uuid::now_v7()));
    let command = PollCommand::Create { meeting, poll, content: content.clone().into(), open };
    let explain = |problem: Problem| problem.with_cause(PollRejection::Invalid, || options_fault(&content));
    let revision = propose(&request, command).await.map_err(explain)?;
    let created = request.requester.created_id(&request.app.directory().read_local());
    let response = respond(&request, revision, created.map_or(poll, PollId::from_uuid));
    Ok(Created(response.with_message("Poll created")))
}

async fn update(
    IdInMeeting(id): IdInMeeting<PollId>,
    request: ParticipantRequest,
    body: JsonObject,
) -> Result<PollResponse, Problem> {
    let mut patch = body.read_update(read_patch)?;
    check_manager(&request, id).await?;
    patch.planned_for = patch.planned_for.map(|start| ruled(&request, start));
    let poll = id.ok_or(PollRejection::NotFound)?;
    let command = PollCommand::Update { meeting: request.id, poll, patch: patch.clone().into() };
    let cause =
        || options_fault(&patch.applied_to(&request.app.directory().read_local().poll(request.id, poll)?.content));
    let revision =
        propose(&request, command).await.map_err(|problem| problem.with_cause(PollRejection::Invalid, cause))?;
    Ok(respond(&request, revision, poll).with_message("Poll updated"))
}

async fn delete(IdInMeeting(id): IdInMeeting<PollId>, request: ParticipantRequest) -> Result<MessageResponse, Problem> {
    check_manager(&request, id).await?;
    let poll = id.ok_or(PollRejection::NotFound)?;
    let revision = propose(&request, PollCommand::Delete { meeting: request.id, poll }).await?;
    Ok(MessageResponse::new(revision, "Poll deleted"))
}

async fn vote(
    IdInMeeting(id): IdInMeeting<PollId>,
    request: ParticipantRequest,
    body: JsonObject,
) -> Result<PollResponse, Problem> {
    let choices = body.read(read_vote)?;
    let message = if choices.is_empty() { "Vote withdrawn" } else { "Vote counted" };
    Ok(set_vote(request, id, choices).await?.with_message(message))
}

async fn withdraw(IdInMeeting(id): IdInMeeting<PollId>, request: ParticipantRequest) -> Result<PollResponse, Problem> {
    Ok(set_vote(request, id, Vec::new()).await?.with_message("Vote withdrawn"))
}

async fn set_vote(request: ParticipantRequest, id: Option<PollId>, choices: Vec<u8>) -> Result<PollResponse, Problem> {
    let state = request.check(Action::TakePart).await?;
    let participant = request.participant(&state).ok_or_else(|| request.not_connected())?.id;
    let (meeting, poll) = (request.id, id.ok_or(PollRejection::NotFound)?);
    let command = Command::Poll(PollCommand::Vote { meeting, poll, participant, choices: choices.clone() });
    // Propose without an author, to keep the voter's name and IP address out of the log. Votes are idempotent, so they
    // need no request key.
    let written = request.app.directory().propose(Some(meeting), command).await;
    let cause = || vote_fault(&request.app.directory().read_local().poll(meeting, poll)?.content, &choices);
    let written = written.map_err(|error| Problem::from(error).with_cause(PollRejection::VoteInvalid, cause))?;
    Ok(respond(&request, written.revision, poll))
}

/// Checks that the caller may change and delete a poll.
async fn check_manager(request: &ParticipantRequest, id: Option<PollId>) -> Result<(), Problem> {
    let is_earlier = |state: &State| {
        let poll = id.and_then(|id| state.poll(request.id, id));
        poll.is_some_and(|poll| !state.is_of_latest_occurrence(poll.meeting, poll.occurrence))
    };
    request.check_within_occurrence(Action::ManageActivities, Action::ManageStoredData, is_earlier).await.map(drop)
}

/// Proposes a host's command, and returns its revision.
async fn propose(request: &ParticipantRequest, command: PollCommand) -> Result<u64, Problem> {
    let context = request.requester.audit_context();
    Ok(request.app.propose(context, Some(request.id), Command::Poll(command)).await?.revision)
}

/// Responds with the poll's current state.
fn respond(request: &ParticipantRequest, revision: u64, id: PollId) -> PollResponse {
    let state = request.app.directory().read_local();
    let poll = state.poll(request.id, id).and_then(|poll| poll_info(&state, poll, &request.viewer(&state)));
    ApiResponse::new(revision, poll)
}

fn ruled(request: &ParticipantRequest, start: Option<Timestamp>) -> Option<Timestamp> {
    start.map(|start| request.app.directory().read_local().ruled_start(request.id, start))
}

/// Reads a new poll, and whether it opens immediately.
fn read_new(fields: &mut Fields<'_>) -> Option<(PollContent, bool)> {
    fields.about(
        "status",
        "`open`, or `draft` for a poll that only hosts see. The default is `open`, or `draft` with `planned_for`.",
    );
    let patch = read_content(fields);
    let status = fields.choice("status", &[("draft", PollStatus::Draft), ("open", PollStatus::Open)]);
    let question = fields.require("question", patch.question.clone());
    let options = fields.require("options", patch.options.clone());
    let content = patch.applied_to(&PollContent::default());
    if content.kind == PollKind::Ranking && content.is_quiz() {
        fields.add_error("options", "invalid", "a ranking has no correct answer: leave out `correct`");
    }
    let is_planned = content.planned_for.is_some();
    if is_planned && status == Some(PollStatus::Open) {
        fields.add_error("status", "invalid", "a poll with `planned_for` is a draft: leave out one of the two fields");
    }
    (question.is_some() && options.is_some()).then_some((content, !is_planned && status != Some(PollStatus::Draft)))
}

fn read_patch(fields: &mut Fields<'_>) -> Option<PollPatch> {
    fields.about("status", "`open` starts or reopens the vote; `closed` ends it.");
    let status = fields.choice("status", &[("open", PollStatus::Open), ("closed", PollStatus::Closed)]);
    Some(PollPatch { status, ..read_content(fields) })
}

fn read_content(fields: &mut Fields<'_>) -> PollPatch {
    fields.about("question", "The question.");
    fields.about("kind", "`single` (default) or `multiple` choice, or a `ranking` of all options.");
    fields.about("options", "2 to 30 different options: strings, or objects with `text` and `correct`.");
    fields.about("planned_for", "The start of the occurrence for which a draft is prepared; `null` for none.");
    fields.about("anonymous", "Hide who voted for which option, even from hosts.");
    fields.about(
        "results_for",
        "Who sees the results besides hosts. `everyone_afterwards` (default): everyone, once the poll is closed. \
         `everyone`: everyone, immediately. `hosts`: nobody else.",
    );
    let options = fields.list("options", POLL_OPTIONS_MAX, |fields, path, item| {
        if item.is_object() || item.is_null() {
            return fields.nested(path, item, read_option).flatten();
        }
        Some(PollOption { text: fields.text_at(path, item, &(1..=200))?, is_correct: false })
    });
    if options.as_ref().is_some_and(|options| options.len() < 2) {
        fields.add_error("options", "out_of_range", "`options` must have at least 2 items");
    }
    fields.refuse_misnamed("anonymous", misnamed::asks_for_anonymity);
    PollPatch {
        question: fields.text("question", 1..=500),
        kind: fields.choice("kind", &KINDS),
        options,
        is_anonymous: fields.boolean("anonymous"),
        results_for: fields.protective(Protective::unless("results_for", "everyone"), |fields, name| {
            fields.choice(name, &RESULTS_FOR)
        }),
        status: None,
        planned_for: fields.removable("planned_for", |fields| fields.time("planned_for")),
    }
}

fn read_option(fields: &mut Fields<'_>) -> Option<PollOption> {
    fields.about("text", "The text of the option.");
    fields.about("correct", "Marks a correct answer.");
    let text = fields.text("text", 1..=200);
    let is_correct = fields.boolean("correct").unwrap_or(false);
    Some(PollOption { text: fields.require("text", text)?, is_correct })
}

/// Reads the positions of the chosen options.
fn read_vote(fields: &mut Fields<'_>) -> Option<Vec<u8>> {
    fields.about(
        "choices",
        "The zero-based positions of the chosen options: one, several, or all in order of preference, depending on \
         `kind`. An empty list withdraws the vote.",
    );
    let choices = fields.integers("choices", POLL_OPTIONS_MAX, 0..=POLL_OPTIONS_MAX as u64 - 1);
    Some(fields.require("choices", choices)?.into_iter().filter_map(|choice| u8::try_from(choice).ok()).collect())
}
