//! `/api/meeting/:meeting_id/quality`: the quality of all participants, and the history of one.

use plenary_directory::model::ParticipantId;
use plenary_directory::state::{ContentKind, Rejection, State};

use super::history::{MeetingQuality, Selection};
use super::view::{QualityHistory, QualitySummary};
use crate::auth::Action;
use crate::http::access::find_state;
use crate::http::caller::ParticipantPath;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::Fields;
use crate::http::page::Page;
use crate::http::participation::ParticipantRequest;
use crate::http::problem::Problem;
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, Paged};
use crate::http::revision::Consistency;
use crate::http::spreadsheet::read_timezone;

const LIST_DESCRIPTION: &str = "Lists everyone who is connected or was measured, with a rating and a conclusion. \
    Viewers are not listed. Administrators of the tenant can also make this request. A new problem appears within ten \
    seconds; unchanged measurements are up to a minute old.";

const HISTORY_DESCRIPTION: &str = "Returns the measurements, the moves between nodes, and the findings from them. \
    Participants can read their own history. Hosts, co-hosts and administrators of the tenant can read everyone's.";

pub(crate) fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(
            "/api/meeting/{meeting_id}/quality",
            "List the call quality of all participants",
            Access::MemberOrAdmin(Action::ViewAnalytics),
            list,
        )
        .query(read_list)
        .description(LIST_DESCRIPTION),
        Endpoint::get(
            "/api/meeting/{meeting_id}/participants/{participant_id}/quality",
            "Get the quality history of a participant",
            Access::MemberOrAdmin(Action::TakePart),
            history,
        )
        .query(read_selection)
        .description(HISTORY_DESCRIPTION),
    ]
}

fn read_selection(fields: &mut Fields<'_>) -> Selection {
    fields.about("since", "The start of the history. Default: the start of the latest occurrence.");
    fields.about("until", "The end of the history, such as that of an earlier occurrence. Default: now.");
    fields.about(
        "timezone",
        "The IANA time zone of the times in sentences, such as `Europe/Berlin`. Default: that of the series, or UTC.",
    );
    Selection { since: fields.range_start("since"), until: fields.range_end("until"), zone: read_timezone(fields) }
}

fn read_list(fields: &mut Fields<'_>) -> (Selection, Page<ParticipantId>) {
    (read_selection(fields), Page::read(fields, 200))
}

/// Checks that the caller may read the quality of all participants. Administrators may, because they have to diagnose
/// problems and the measurements reveal no content.
fn check_all(request: &ParticipantRequest, state: &State) -> Result<(), Problem> {
    let is_admin = state.meeting(request.id).is_some_and(|meeting| request.is_admin_of(meeting));
    if is_admin { Ok(()) } else { request.check_in(state, ContentKind::Quality.readers()) }
}

/// `GET …/quality`.
async fn list(
    request: ParticipantRequest,
    consistency: Consistency,
    query: Parameters,
) -> Result<Paged<Vec<QualitySummary>>, Problem> {
    let (selection, page) = parameters(query, |fields| Some(read_list(fields)))?;
    let state = find_state(&request.app, consistency, |state| check_all(&request, state)).await?;
    let (id, now) = (request.id, request.app.services.clock.now());
    let read = move || {
        let quality = MeetingQuality::stored(&state, state.meeting(id)?, now, selection);
        let (summaries, next) = page.take_from(quality.summaries(page.after().copied()), |one| one.participant_id);
        Some(ApiResponse::new(state.revision(), summaries).with_next_cursor(next))
    };
    request.app.background.run_for(id.to_string(), read).await?.ok_or_else(Problem::meeting_not_found)
}

/// `GET …/participants/:participant_id/quality`.
async fn history(
    request: ParticipantRequest,
    ParticipantPath(id, participant): ParticipantPath,
    consistency: Consistency,
    query: Parameters,
) -> Result<ApiResponse<QualityHistory>, Problem> {
    let selection = parameters(query, |fields| Some(read_selection(fields)))?;
    let check = |state: &State| -> Result<(), Problem> {
        if let Err(refusal) = check_all(&request, state) {
            request.check_in(state, Action::TakePart)?;
            request.participant(state).filter(|own| own.id == participant).ok_or(refusal)?;
        }
        state.participant(id, participant).map(drop).ok_or_else(|| Rejection::ParticipantNotFound.into())
    };
    let state = find_state(&request.app, consistency, check).await?;
    let (sees_all, now) = (check_all(&request, &state).is_ok(), request.app.services.clock.now());
    let read = move || {
        let quality = MeetingQuality::stored(&state, state.meeting(id)?, now, selection);
        let quality = if sees_all { quality } else { quality.without_senders() };
        Some(ApiResponse::new(state.revision(), quality.history(participant)?))
    };
    let found = request.app.background.run_for(id.to_string(), read).await?;
    found.ok_or_else(|| Rejection::ParticipantNotFound.into())
}
