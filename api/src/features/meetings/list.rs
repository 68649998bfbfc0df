//! `GET /api/meeting`: lists meetings, newest first.

use std::borrow::Cow;
use std::sync::Arc;

use plenary_directory::model::{Meeting, MeetingId, MeetingStatus, Timestamp, UserId, folded};
use plenary_directory::search::{MeetingFilter, Search};
use plenary_directory::state::State;
use schemars::JsonSchema;
use serde::Serialize;

use super::view::MeetingSummary;
use crate::app::App;
use crate::auth::{CodeKey, User};
use crate::features::accounts::names::display_name;
use crate::features::agenda::listing::awaits_admission;
use crate::http::access::meetings_of;
use crate::http::caller::Caller;
use crate::http::fields::Fields;
use crate::http::page::Page;
use crate::http::problem::Problem;
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, Paged};
use crate::http::revision::Consistency;
use crate::http::scope::Scope;

const STATUSES: [(&str, MeetingStatus); 4] = [
    ("scheduled", MeetingStatus::Scheduled),
    ("live", MeetingStatus::Live),
    ("paused", MeetingStatus::Paused),
    ("ended", MeetingStatus::Ended),
];

/// The default number of meetings.
const DEFAULT_LIMIT: usize = 50;

/// The maximum number of search candidates for which the user's membership is checked individually. With more
/// candidates, the user's own meetings are scanned instead.
const MAX_CANDIDATES: usize = 500;

/// A meeting in a list, with its organiser and its activity.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct ListedMeeting {
    #[serde(flatten)]
    summary: MeetingSummary,
    creator_id: UserId,
    /// `null` if the user directory does not know the creator.
    creator_name: Option<String>,
    /// When the latest occurrence started.
    started_at: Option<Timestamp>,
    /// The number of connected participants.
    participant_count: u32,
    /// The number of viewers.
    audience_count: u32,
}

impl ListedMeeting {
    fn new(state: &State, codes: &CodeKey, meeting: &Meeting, user: &User, shows_activity: bool) -> Self {
        let summary = MeetingSummary::new(meeting).with_code(codes);
        Self {
            summary: if user.standing(state, meeting).sees_addresses() { summary } else { summary.without_invitees() },
            creator_id: meeting.creator.clone(),
            creator_name: display_name(state, &meeting.tenant, &meeting.creator),
            started_at: meeting.started_at.filter(|_| shows_activity),
            participant_count: if shows_activity { state.connected_count(meeting.id) } else { 0 },
            audience_count: if shows_activity { state.audience(meeting.id) } else { 0 },
        }
    }
}

/// The query parameters.
#[derive(Debug)]
pub(crate) struct Filter {
    scope: Scope,
    id: Option<MeetingId>,
    status: Option<MeetingStatus>,
    from: Option<Timestamp>,
    to: Option<Timestamp>,
    text: Option<String>,
    page: Page<MeetingId>,
}

/// Lists the caller's meetings. Administrators can request all meetings of the tenant instead.
pub(crate) async fn list(
    app: App,
    Caller(user): Caller,
    consistency: Consistency,
    query: Parameters,
) -> Result<Paged<Vec<ListedMeeting>>, Problem> {
    let filter = parameters(query, |fields| Some(Filter::read(fields)))?;
    filter.scope.check(&user)?;
    let state = consistency.state(&app).await?;
    if let Some(id) = filter.id {
        return Ok(filter.one(&state, &app.codes, &user, id));
    }
    if !filter.searches() {
        return Ok(filter.list(&state, &app.codes, &user));
    }
    let ((user, _), search, codes) = (user.into_parts(), Arc::clone(&app.search), Arc::clone(&app.codes));
    Ok(app.background.run(move || filter.find(&state, &codes, &user, &search)).await?)
}

impl Filter {
    pub(crate) fn read(fields: &mut Fields<'_>) -> Self {
        fields.about("meeting_id", "Only this meeting.");
        let scope = "`mine` (default): meetings that the caller created, is invited to or attended. `all`: all meetings of \
                     the tenant. `all` is for administrators, and does not grant access to the listed meetings.";
        fields.about("status", "Only meetings with this status.");
        fields.about("from", "Only meetings that start at this time or later. A date means 00:00 UTC.");
        fields.about("to", "Only meetings that start before this time. A date includes that day (UTC).");
        fields.about("q", "Only meetings with this text in their name or description.");
        Self {
            id: fields.id("meeting_id", "meeting"),
            scope: Scope::read(fields, scope),
            status: fields.choice("status", &STATUSES),
            from: fields.range_start("from"),
            to: fields.range_end("to"),
            text: fields.text("q", 0..=200).map(|text| folded(&text)),
            page: Page::read(fields, DEFAULT_LIMIT),
        }
    }

    /// Whether the filter may be very selective, so that filling a page could require a long scan.
    const fn searches(&self) -> bool {
        let by_status = self.status.is_some() && matches!(self.scope, Scope::Mine);
        by_status || self.from.is_some() || self.to.is_some() || self.text.is_some()
    }

    /// The page with only this meeting, or an empty page if the meeting is not in scope.
    fn one(&self, state: &State, codes: &CodeKey, user: &User, id: MeetingId) -> Paged<Vec<ListedMeeting>> {
        let meeting = state.listed_meeting(id).filter(|meeting| meeting.tenant == user.tenant);
        let meeting = meeting.filter(|meeting| self.scope == Scope::All || user.standing(state, meeting).belongs());
        self.page_of(state, codes, user, meeting.into_iter())
    }

    /// Finds the requested page by scanning all meetings in scope.
    fn list(&self, state: &State, codes: &CodeKey, user: &User) -> Paged<Vec<ListedMeeting>> {
        match self.scope {
            Scope::Mine => self.page_of(state, codes, user, self.meetings_of(state, user)),
            Scope::All => self.page_of(
                state,
                codes,
                user,
                state.meetings_in(&user.tenant, self.status, self.page.after().copied()),
            ),
        }
    }

    /// Like [`Self::list`], but uses the search index to visit only candidates.
    fn find(&self, state: &Arc<State>, codes: &CodeKey, user: &User, search: &Search) -> Paged<Vec<ListedMeeting>> {
        if self.text.is_none() && self.from.is_none() && self.to.is_none() {
            return self.list(state, codes, user);
        }
        let filter = MeetingFilter { text: self.text.as_deref(), from: self.from, to: self.to };
        let found = search.meetings(state, &user.tenant, &filter);
        let newest = || found.newest(self.page.after().copied()).filter_map(|id| state.listed_meeting(id));
        match self.scope {
            Scope::All => self.page_of(state, codes, user, newest()),
            Scope::Mine if found.len() <= MAX_CANDIDATES => {
                self.page_of(state, codes, user, newest().filter(|meeting| user.standing(state, meeting).belongs()))
            }
            Scope::Mine => self.page_of(
                state,
                codes,
                user,
                self.meetings_of(state, user).filter(|meeting| found.contains(meeting.id)),
            ),
        }
    }

    /// The user's own meetings, newest first.
    fn meetings_of<'s>(&self, state: &'s State, user: &User) -> impl Iterator<Item = Cow<'s, Meeting>> {
        meetings_of(state, user, self.page.after().copied())
    }

    fn page_of<'s>(
        &self,
        state: &State,
        codes: &CodeKey,
        user: &User,
        meetings: impl Iterator<Item = Cow<'s, Meeting>>,
    ) -> Paged<Vec<ListedMeeting>> {
        let matching = meetings.filter(|meeting| self.matches(state, meeting));
        let (page, next) = self.page.take_from(matching, |meeting| meeting.id);
        let shows_activity = |meeting: &Meeting| self.scope == Scope::All || !awaits_admission(state, meeting, user);
        let listed = |meeting: &Meeting| ListedMeeting::new(state, codes, meeting, user, shows_activity(meeting));
        let data: Vec<_> = page.iter().map(Cow::as_ref).map(listed).collect();
        ApiResponse::new(state.revision(), data).with_next_cursor(next)
    }

    fn matches(&self, state: &State, meeting: &Meeting) -> bool {
        let time = meeting.effective_start();
        let creator = || state.person(&meeting.tenant, &meeting.creator).filter(|_| self.scope == Scope::All);
        let holds = |text: &String| {
            let mut texts = [&meeting.name, &meeting.description].into_iter().chain(creator().map(|one| &one.name));
            texts.any(|one| folded(one).contains(text))
        };
        self.status.is_none_or(|status| meeting.status == status)
            && self.from.is_none_or(|from| time >= from)
            && self.to.is_none_or(|to| time < to)
            && self.text.as_ref().is_none_or(holds)
    }
}
