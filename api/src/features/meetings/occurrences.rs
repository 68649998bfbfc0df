//! `/api/meeting/:meeting_id/occurrences`: lists and changes the occurrences of a meeting.

use std::sync::Arc;

use plenary_calendar::occurrences::{Occurrences, cancel_occurrence, first, includes, move_occurrence, times};
use plenary_calendar::rule::Rule;
use plenary_calendar::series::keep_exceptions;
use plenary_directory::model::{Meeting, MeetingId, Recurrence, Timestamp};
use plenary_directory::state::{Command, MeetingPatch, State};
use serde_json::Value;

use super::view::{Occurrence, OccurrenceList};
use crate::app::App;
use crate::auth::Action;
use crate::http::access::{Member, check, check_read};
use crate::http::body::JsonObject;
use crate::http::caller::{MeetingPath, SignedInUser};
use crate::http::fields::Fields;
use crate::http::path::Path;
use crate::http::problem::{Code, Problem};
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, MessageResponse};
use crate::http::revision::Consistency;
use crate::input::{self, time};
use crate::limits::background::evaluate_recurrence;

/// The default number of occurrences.
const DEFAULT_LIMIT: u64 = 20;

/// The start and end of a time range, and the maximum number of occurrences to list.
type TimeRange = (Option<Timestamp>, Option<Timestamp>, usize);

/// `GET`: lists the next occurrences, or those in a time range.
pub(crate) async fn list(
    app: App,
    MeetingPath(id): MeetingPath,
    Member(user): Member,
    consistency: Consistency,
    query: Parameters,
) -> Result<ApiResponse<OccurrenceList>, Problem> {
    let (from, to, limit) = parameters(query, |fields| Some(read_time_range(fields)))?;
    let state = check_read(&app, consistency, id, &user, Action::ViewMeeting).await?;
    let meeting = state.meeting(id).cloned().ok_or_else(Problem::meeting_not_found)?;
    let from = from.unwrap_or_else(|| app.services.clock.now());
    let occurrences = evaluate_recurrence(move || {
        if let (Some(recurrence), Some(start)) = (&meeting.recurrence, meeting.start_time) {
            check_evaluation(recurrence, start, Code::Unprocessable)?;
        }
        let times = times(&meeting, from, to, limit);
        Ok::<_, Problem>(times.iter().map(|time| Occurrence::new(&meeting, *time)).collect())
    });
    Ok(ApiResponse::new(state.revision(), OccurrenceList { occurrences: occurrences.await?? }))
}

/// Rejects rules that take too long to evaluate. Earlier versions stored such rules.
fn check_evaluation(recurrence: &Recurrence, start: Timestamp, code: Code) -> Result<(), Problem> {
    let path = |field| format!("recurrence.{field}");
    let fault = Occurrences::new(recurrence, start).err();
    fault.map_or(Ok(()), |(field, message)| Err(Problem::of_field(code, &path(field), "unknown_value", message)))
}

/// Validates `recurrence` for a meeting that starts at `start`. On an update, carries the old recurrence's exceptions
/// over to the new one.
///
/// # Errors
///
/// If the meeting would never take place.
pub(crate) async fn planned(
    state: &State,
    before: Option<(Recurrence, Timestamp)>,
    recurrence: Recurrence,
    start: Timestamp,
) -> Result<Recurrence, Problem> {
    let recurrence = evaluate_recurrence(move || {
        let recurrence = match before {
            Some((before, before_start)) => keep_exceptions(&before, before_start, recurrence, start),
            None => recurrence,
        };
        check_evaluation(&recurrence, start, Code::ValidationFailed)?;
        if first(&recurrence, start).is_none() && recurrence.also.is_empty() {
            let message = format!("the meeting would never take place, because {}", why_never(&recurrence, start));
            return Err(Problem::of_field(Code::ValidationFailed, "recurrence.rrule", "unknown_value", message));
        }
        Ok(recurrence)
    });
    let recurrence = recurrence.await??;
    Ok(supported(state, recurrence))
}

/// Why a valid rule has no occurrence.
fn why_never(recurrence: &Recurrence, start: Timestamp) -> &'static str {
    let rule = Rule::parse_stored(&recurrence.rule).map(|rule| rule.without_until()).unwrap_or_default();
    if rule.split(';').any(|part| part == "COUNT=0") {
        "`COUNT` is 0: raise it"
    } else if first(&Recurrence { rule, ..recurrence.clone() }, start).is_some() {
        "`UNTIL` is before its first occurrence: choose a later one"
    } else {
        "no day after `meeting_start_time` matches the rule: change its `BY…` parts"
    }
}

/// Clears `moved` on cluster version 1, which can't store which occurrence replaces a cancelled one.
fn supported(state: &State, mut recurrence: Recurrence) -> Recurrence {
    if state.cluster_version() < 2 {
        recurrence.moved.clear();
    }
    recurrence
}

/// `DELETE …/:occurrence_id`: cancels one occurrence.
pub(crate) async fn cancel(
    app: App,
    Path((meeting, occurrence)): Path<(String, String)>,
    Member(user): Member,
) -> Result<MessageResponse, Problem> {
    let (revision, _) = change(&app, &meeting, occurrence, &user, None).await?;
    Ok(MessageResponse::new(revision, "Occurrence cancelled"))
}

/// `PATCH …/:occurrence_id`: reschedules one occurrence.
pub(crate) async fn reschedule(
    app: App,
    Path((meeting, occurrence)): Path<(String, String)>,
    Member(user): Member,
    body: JsonObject,
) -> Result<ApiResponse<Occurrence>, Problem> {
    let to = body.read(read_new_time)?;
    let (revision, meeting) = change(&app, &meeting, occurrence, &user, Some(to)).await?;
    Ok(ApiResponse::new(revision, Occurrence::new(&meeting, to)).with_message("Occurrence rescheduled"))
}

/// Cancels one occurrence, or moves it to `to`. Returns the meeting as it was before the change.
async fn change(
    app: &App,
    meeting: &str,
    occurrence: String,
    user: &SignedInUser,
    to: Option<Timestamp>,
) -> Result<(u64, Meeting), Problem> {
    let id: MeetingId = input::id(meeting).ok_or_else(Problem::meeting_not_found)?;
    let state = check(app, id, user, Action::UpdateMeeting).await?;
    let meeting = state.meeting(id).ok_or_else(Problem::meeting_not_found)?;
    let time = time::read(&Value::from(occurrence)).ok();
    let kept = (time, meeting.start_time, meeting.recurrence.clone());
    let (Some(time), Some(start), Some(recurrence)) = kept else { return Err(occurrence_not_found()) };
    let recurrence = supported(&state, evaluate_recurrence(move || changed(recurrence, start, time, to)).await??);
    let patch = Arc::new(MeetingPatch { recurrence: Some(recurrence), ..MeetingPatch::default() });
    // The command fails if someone else has changed the meeting in the meantime.
    let command = Command::UpdateMeeting { meeting: id, patch, expected: Some(meeting.revision) };
    let written = app.propose(user.audit_context(), Some(id), command).await?;
    Ok((written.revision, meeting.clone()))
}

/// The recurrence with the occurrence at `time` cancelled, or moved to `to`.
fn changed(
    mut recurrence: Recurrence,
    start: Timestamp,
    time: Timestamp,
    to: Option<Timestamp>,
) -> Result<Recurrence, Problem> {
    if !includes(&recurrence, start, time) {
        return Err(occurrence_not_found());
    }
    match to {
        Some(to) if to != time && includes(&recurrence, start, to) => {
            let message = "the meeting already has an occurrence at `start_time`: choose another time, or cancel this \
                occurrence";
            return Err(Problem::of_field(Code::ValidationFailed, "start_time", "duplicate", message));
        }
        Some(to) => move_occurrence(&mut recurrence, start, time, to),
        None => cancel_occurrence(&mut recurrence, start, time),
    }
    Ok(recurrence)
}

fn occurrence_not_found() -> Problem {
    let message = "this meeting has no occurrence with this id: take the `id` from GET …/occurrences";
    Problem::of_field(Code::NotFound, "occurrence_id", "not_found", message)
}

pub(crate) fn read_time_range(fields: &mut Fields<'_>) -> TimeRange {
    fields.about("from", "Only occurrences that start at this time or later. A date means 00:00 UTC.");
    fields.about("to", "Only occurrences that start before this time. A date includes that day (UTC).");
    fields.about("limit", "The maximum number of occurrences.");
    let limit = usize::try_from(fields.integer("limit", 1..=200).unwrap_or(DEFAULT_LIMIT)).unwrap_or(usize::MAX);
    (fields.range_start("from"), fields.range_end("to"), limit)
}

pub(crate) fn read_new_time(fields: &mut Fields<'_>) -> Option<Timestamp> {
    fields.about("start_time", "The new start time.");
    let time = fields.time("start_time");
    fields.require("start_time", time)
}
