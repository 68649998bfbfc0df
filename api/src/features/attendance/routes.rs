//! `/api/meeting/:meeting_id/held-occurrences` and `…/attendance`.

use std::collections::BTreeMap;

use plenary_directory::model::{MeetingStatus, Timestamp};
use plenary_directory::state::{Attendee, ContentKind, HeldOccurrence, State};

use super::occurrence::{self, read_at};
use super::roll::{Roll, Rows, table};
use super::series::SeriesAttendance;
use super::view::{AttendanceList, HeldOccurrenceList, HeldOccurrenceView};
use crate::auth::Action;
use crate::http::access::MeetingRequest;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::Fields;
use crate::http::file::{FileFormat, MEDIA_TYPES, read_format};
use crate::http::page::Page;
use crate::http::participation::ParticipantRequest;
use crate::http::problem::Problem;
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, FileResponse, Paged};
use crate::http::revision::Consistency;
use crate::http::spreadsheet::Dialect;
use crate::http::streamed;

/// The default number of people on a page.
const DEFAULT_LIMIT: usize = 200;

pub(crate) fn endpoints() -> [Endpoint; 5] {
    const SERIES: &str = "/api/meeting/{meeting_id}/attendance/series";
    const SERIES_EXPORT: &str = "/api/meeting/{meeting_id}/attendance/series/export";
    let (view, analyse) = (Access::Member(Action::ViewRecordings), Access::Member(Action::ViewAnalytics));
    [
        Endpoint::get("/api/meeting/{meeting_id}/held-occurrences", "List the occurrences that were held", view, held)
            .description(
                "A single meeting has one, and a series its latest 1,000. For room tokens and uninvited users, the list has only the \
                occurrences that the caller attended. Pass `started_at` and `ended_at` as `from` and `to` to get the \
                chat, files, polls, questions, whiteboards, captions and recordings of one occurrence.",
            ),
        Endpoint::get("/api/meeting/{meeting_id}/attendance", "Get the attendance of an occurrence", analyse, list)
            .query(read_list)
            .description("Without `at`, returns the latest occurrence that has ended."),
        Endpoint::get("/api/meeting/{meeting_id}/attendance/export", "Export attendance as a file", analyse, export)
            .query(read_export)
            .media_types(MEDIA_TYPES)
            .description("Without `at`, exports the latest occurrence that has ended."),
        Endpoint::get(SERIES, "Get the attendance of all dates", analyse, list_series).query(read_page),
        Endpoint::get(SERIES_EXPORT, "Export the attendance of all dates as a file", analyse, export_series)
            .query(read_format)
            .media_types(MEDIA_TYPES)
            .description("A CSV file has a column with the minutes of each date."),
    ]
}

async fn held(
    request: ParticipantRequest,
    consistency: Consistency,
) -> Result<ApiResponse<HeldOccurrenceList>, Problem> {
    let state = request.check_read(consistency, Action::ViewRecordings).await?;
    let (background, id) = (request.app.background.clone(), request.id);
    background.run_for(id.to_string(), move || find_held(&state, &request)).await?
}

fn find_held(state: &State, request: &ParticipantRequest) -> Result<ApiResponse<HeldOccurrenceList>, Problem> {
    let meeting = state.meeting(request.id).ok_or_else(Problem::meeting_not_found)?;
    let own: BTreeMap<Timestamp, Attendee> =
        request.participant(state).into_iter().flat_map(|me| state.attendance_of(me)).collect();
    let shows_totals = request.may(state, Action::ViewAnalytics);
    let periods = request.viewer(state).periods;
    let occurrences = state.held_occurrences(request.id).into_iter().filter_map(|held| {
        let own = own.get(&held.started_at);
        let follows = request.user().is_some() && periods.overlap(held.started_at, Some(held.ended_at));
        (follows || own.is_some()).then(|| HeldOccurrenceView::new(&held, own, shows_totals))
    });
    let data = HeldOccurrenceList {
        meeting_name: meeting.name.clone(),
        is_live: matches!(meeting.status, MeetingStatus::Live | MeetingStatus::Paused),
        occurrences: occurrences.collect(),
    };
    Ok(ApiResponse::new(state.revision(), data))
}

/// Returns the revision, and what `find` makes of the state with a function that lists an occurrence's people.
async fn with_rolls<T: Send + 'static>(
    request: &MeetingRequest,
    consistency: Consistency,
    find: impl FnOnce(&State, &dyn Fn(&HeldOccurrence) -> AttendanceList) -> Result<T, Problem> + Send + 'static,
) -> Result<(u64, T), Problem> {
    let state = request.check_read(consistency, ContentKind::Attendance.readers()).await?;
    let (id, uses_directory) = (request.id, request.user.is_member());
    let sees_addresses =
        state.meeting(id).is_some_and(|meeting| request.user.standing(&state, meeting).sees_addresses());
    let find = move || {
        let meeting = state.meeting(id).ok_or_else(Problem::meeting_not_found)?;
        let list_of = |held: &HeldOccurrence| {
            let mut list = Roll { state: &state, meeting, uses_directory }.list(held);
            if !sees_addresses {
                // Absent invitees may have no name but their address.
                list.people.retain(|one| !one.attendance.visits.is_empty());
                list.people.iter_mut().for_each(|one| (one.email, one.user_id) = (None, None));
            }
            list
        };
        Ok::<_, Problem>((state.revision(), find(&state, &list_of)?))
    };
    request.app.exports.run_for(id.to_string(), find).await?
}

/// Returns the revision and the whole attendance of an occurrence.
async fn attendance(
    request: &MeetingRequest,
    consistency: Consistency,
    at: Option<Timestamp>,
) -> Result<(u64, AttendanceList), Problem> {
    let id = request.id;
    with_rolls(request, consistency, move |state, list_of| Ok(list_of(&occurrence::find(state, id, at)?))).await
}

async fn series(request: &MeetingRequest, consistency: Consistency) -> Result<(u64, SeriesAttendance), Problem> {
    let id = request.id;
    with_rolls(request, consistency, move |state, list_of| {
        Ok(SeriesAttendance::new(state.held_occurrences(id), list_of))
    })
    .await
}

async fn list_series(
    request: MeetingRequest,
    consistency: Consistency,
    query: Parameters,
) -> Result<Paged<SeriesAttendance>, Problem> {
    let page = parameters(query, |fields| Some(read_page(fields)))?;
    let (revision, all) = series(&request, consistency).await?;
    let (people, next) = page.take_by_position(all.people.into_iter());
    Ok(ApiResponse::new(revision, SeriesAttendance { people, ..all }).with_next_cursor(next))
}

async fn export_series(
    request: MeetingRequest,
    consistency: Consistency,
    query: Parameters,
) -> Result<FileResponse<ApiResponse<SeriesAttendance>>, Problem> {
    let (format, dialect) = parameters(query, read_format)?;
    let (revision, all) = series(&request, consistency).await?;
    let write = move || match format {
        FileFormat::Csv => all.table(dialect),
        FileFormat::Json => {
            let SeriesAttendance { dates, people } = all;
            streamed::json_list(|people| SeriesAttendance { dates, people }, people.into_iter()).success().into_parts()
        }
    };
    Ok(format.response("attendance", revision, streamed::export(&request.app, request.id, write).await?))
}

fn read_page(fields: &mut Fields<'_>) -> Page<usize> {
    Page::read(fields, DEFAULT_LIMIT)
}

async fn list(
    request: MeetingRequest,
    consistency: Consistency,
    query: Parameters,
) -> Result<Paged<AttendanceList>, Problem> {
    let (at, has_attended, page) = parameters(query, |fields| Some(read_list(fields)))?;
    let (revision, all) = attendance(&request, consistency, at).await?;
    let wanted = all.people.into_iter().filter(|one| has_attended != Some(one.attendance.visits.is_empty()));
    // An occurrence that has ended gains no people, so a position is a good cursor.
    let (people, next) = page.take_by_position(wanted);
    Ok(ApiResponse::new(revision, AttendanceList { people, ..all }).with_next_cursor(next))
}

async fn export(
    request: MeetingRequest,
    consistency: Consistency,
    query: Parameters,
) -> Result<FileResponse<ApiResponse<AttendanceList>>, Problem> {
    let (at, (format, dialect), rows) = parameters(query, read_export)?;
    let (revision, mut all) = attendance(&request, consistency, at).await?;
    let people = std::mem::take(&mut all.people);
    let write = move || match format {
        FileFormat::Csv => table(people, rows, dialect),
        FileFormat::Json => {
            streamed::json_list(|people| AttendanceList { people, ..all }, people.into_iter()).success().into_parts()
        }
    };
    Ok(format.response("attendance", revision, streamed::export(&request.app, request.id, write).await?))
}

/// Reads the occurrence, whether to list only those who attended or only those who did not, and the page.
fn read_list(fields: &mut Fields<'_>) -> (Option<Timestamp>, Option<bool>, Page<usize>) {
    fields.about("status", "Only the people who `attended`, or only the invitees who were `absent`.");
    let has_attended = fields.choice("status", &[("attended", true), ("absent", false)]);
    (read_at(fields), has_attended, read_page(fields))
}

fn read_export(fields: &mut Fields<'_>) -> Option<(Option<Timestamp>, (FileFormat, Dialect), Rows)> {
    fields.about("rows", "`people` (default): one row per person. `visits`: one row per join.");
    let rows = fields.choice("rows", &[("people", Rows::People), ("visits", Rows::Visits)]);
    Some((read_at(fields), read_format(fields)?, rows.unwrap_or(Rows::People)))
}
