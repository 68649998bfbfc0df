//! `GET /api/agenda` and `GET /api/agenda/live`.

use std::borrow::Cow;
use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap};
use std::rc::Rc;

use plenary_calendar::occurrences::times;
use plenary_directory::model::{Meeting, MeetingStatus, MeetingType, Timestamp, UserId};
use plenary_directory::state::{HeldOccurrence, State};
use plenary_protocol::FieldError;

use super::budget::{evaluate_for, visit_meetings};
use super::listing::{DEFAULT_LIMIT, Position, part_in};
use super::view::{AgendaEntry, AgendaMeeting, AgendaStatus, LiveMeeting};
use crate::app::App;
use crate::auth::{Action, User};
use crate::http::access::{check_permission, meetings_of};
use crate::http::caller::Caller;
use crate::http::envelope::RequestContext;
use crate::http::fields::Fields;
use crate::http::page::Page;
use crate::http::problem::{Code, Problem};
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, Paged};
use crate::http::revision::Consistency;

/// The assumed length of a meeting without an end time, in milliseconds.
const USUAL_LENGTH_MS: i64 = 3_600_000;

/// A series that starts at most this many milliseconds before a planned time is live for that occurrence.
const EARLY_START_MS: i64 = 30 * 60_000;

/// How far `from` may lie in the future, in milliseconds: 100 years. A rule with `COUNT` is evaluated from its start.
const MAX_AHEAD_MS: i64 = 36_525 * 24 * 3_600_000;

/// The maximum number of live meetings in a response.
const MAX_LIVE: usize = 200;

/// The query parameters of the agenda.
#[derive(Debug)]
pub(super) struct Query {
    from: Option<Timestamp>,
    to: Option<Timestamp>,
    page: Page<Position>,
}

pub(super) async fn list(
    app: App,
    Caller(user): Caller,
    consistency: Consistency,
    query: Parameters,
) -> Result<Paged<Vec<AgendaEntry>>, Problem> {
    let context = query.context();
    let query = parameters(query, |fields| Some(Query::read(fields)))?;
    let (state, (user, _), now) = (consistency.state(&app).await?, user.into_parts(), app.services.clock.now());
    if query.from.is_some_and(|from| from > shifted(now, MAX_AHEAD_MS)) {
        let message = "`from` must be at most 100 years in the future";
        return Err(Problem::of_field(Code::ValidationFailed, "from", "too_large", message));
    }
    evaluate_for(user, move |user| query.list(&state, user, now, &context)).await
}

pub(super) async fn live(
    app: App,
    Caller(user): Caller,
    consistency: Consistency,
) -> Result<ApiResponse<Vec<LiveMeeting>>, Problem> {
    let (state, (user, _)) = (consistency.state(&app).await?, user.into_parts());
    Ok(app.background.run(move || ApiResponse::new(state.revision(), live_meetings(&state, &user))).await?)
}

fn live_meetings(state: &State, user: &User) -> Vec<LiveMeeting> {
    // The tenant's live meetings would include all that were ever deserted.
    let all = meetings_of(state, user, None);
    let all = all.filter(|one| matches!(one.status, MeetingStatus::Live | MeetingStatus::Paused));
    let hidden = state.hidden_meetings(&user.tenant, &user.id);
    let all = all.filter(|one| hidden.binary_search(&one.id).is_err());
    let view = |meeting: Cow<'_, Meeting>| {
        let part = part_in(state, &meeting, user);
        // One visit to a series without a schedule must not reveal whenever it is in use.
        if part.is_outsider && meeting.recurrence.is_none() {
            return None;
        }
        let may_view = state.archive(meeting.id).is_some()
            || check_permission(state, meeting.id, user, Action::ViewMeeting).is_ok();
        Some(LiveMeeting {
            meeting: AgendaMeeting::new(state, &meeting, part.is_host),
            started_at: meeting.started_at?,
            participant_count: may_view.then(|| state.connected_count(meeting.id)),
        })
    };
    let mut live: Vec<LiveMeeting> = all.filter_map(view).collect();
    live.sort_by_key(|one| Reverse(one.started_at));
    live.truncate(MAX_LIVE);
    live
}

impl Query {
    pub(super) fn read(fields: &mut Fields<'_>) -> Self {
        fields.about(
            "from",
            "Only occurrences whose planned end is after this time. Without an end time, a meeting counts as one hour \
             long. A date means 00:00 UTC. Default: now.",
        );
        fields.about("to", "Only occurrences that start before this time. A date includes that day (UTC).");
        Self { from: fields.range_start("from"), to: fields.range_end("to"), page: Page::read(fields, DEFAULT_LIMIT) }
    }

    fn list(
        &self,
        state: &State,
        user: &User,
        now: Timestamp,
        context: &RequestContext,
    ) -> Result<Paged<Vec<AgendaEntry>>, Problem> {
        let found = self.earliest(state, user, self.from.unwrap_or(now), context)?;
        let (page, next) = self.page.take_from(found.into_iter(), |(position, _)| *position);
        let mut parts = HashMap::new();
        let entry = |(Position(start_time, _), meeting): (Position, Rc<Cow<'_, Meeting>>)| {
            let part = parts.entry(meeting.id).or_insert_with(|| part_in(state, &meeting, user));
            let (status, started_at) = progress(&meeting, &part.occurrences, start_time, now);
            AgendaEntry {
                meeting: AgendaMeeting::new(state, &meeting, part.is_host),
                start_time,
                end_time: meeting.end_time.map(|_| shifted(start_time, length_ms(&meeting))),
                status,
                started_at,
            }
        };
        let entries = page.into_iter().map(entry).collect();
        Ok(ApiResponse::new(state.revision(), entries).with_next_cursor(next))
    }

    /// The occurrences of the page, and the first one after it.
    fn earliest<'s>(
        &self,
        state: &'s State,
        user: &User,
        from: Timestamp,
        context: &RequestContext,
    ) -> Result<BTreeMap<Position, Rc<Cow<'s, Meeting>>>, Problem> {
        let (wanted, after) = (self.page.limit() + 1, self.page.after().copied());
        let (mut found, mut to) = (BTreeMap::new(), self.to);
        let incomplete = visit_meetings(state, user, |meeting| {
            if meeting.meeting_type == MeetingType::Instant {
                return 0;
            }
            let first = shifted(from, 1 - length_ms(&meeting));
            let first = after.map_or(first, |Position(time, _)| first.max(time));
            // One more is needed, because the first may be the last entry of the previous page.
            let (starts, meeting) = (times(&meeting, first, to, wanted + 1), Rc::new(meeting));
            let positions = starts.into_iter().map(|start| Position(start, meeting.id.uuid()));
            found.extend(positions.filter(|one| Some(*one) > after).map(|one| (one, Rc::clone(&meeting))));
            while found.len() > wanted {
                found.pop_last();
                // Later occurrences can't be on the page, so the remaining rules are not evaluated that far.
                to = found.last_key_value().map(|(Position(last, _), _)| shifted(*last, 1));
            }
            // The page bounds the output.
            0
        })?;
        context.add_unknown_fields(incomplete.iter().map(omission).collect());
        Ok(found)
    }
}

fn omission(creator: &UserId) -> FieldError {
    let message = format!(
        "some meetings of `{creator}` are left out, because your agenda takes too long to evaluate: remove series \
         that you don't need with PUT /api/agenda/hidden/:id"
    );
    FieldError { path: "data".to_owned(), code: "incomplete".to_owned(), message }
}

fn shifted(time: Timestamp, millis: i64) -> Timestamp {
    Timestamp::from_millis(time.millis().saturating_add(millis))
}

/// The planned length of each occurrence, in milliseconds.
fn length_ms(meeting: &Meeting) -> i64 {
    meeting.start_time.zip(meeting.end_time).map_or(USUAL_LENGTH_MS, |(start, end)| end.millis() - start.millis())
}

/// The status of the occurrence that is planned for `start`, and when it really started.
fn progress(
    meeting: &Meeting,
    held: &[HeldOccurrence],
    start: Timestamp,
    now: Timestamp,
) -> (AgendaStatus, Option<Timestamp>) {
    let (is_single, end) = (meeting.meeting_type != MeetingType::Recurring, shifted(start, length_ms(meeting)));
    let is_live = matches!(meeting.status, MeetingStatus::Live | MeetingStatus::Paused);
    let is_current = meeting.started_at.is_some_and(|at| at < end) && shifted(start, -EARLY_START_MS) <= now;
    if is_live && (is_single || is_current) {
        return (AgendaStatus::Live, meeting.started_at);
    }
    // It was rehearsed or reopened, and can still take place.
    if is_single && meeting.status == MeetingStatus::Scheduled {
        return (AgendaStatus::Scheduled, None);
    }
    // A series that is tried out before its time has not taken place yet.
    match held.iter().rfind(|one| is_single || one.started_at < end && one.ended_at > start) {
        Some(one) => (AgendaStatus::Ended, Some(one.started_at)),
        None => (AgendaStatus::Scheduled, None),
    }
}
