//! `GET /api/people/:user_id/calls`: the occurrences that a person took part in, for administrators who follow up a
//! complaint.

use std::cmp::Reverse;

use plenary_directory::model::{MeetingId, MeetingStatus, Timestamp};
use plenary_directory::state::{Rejection, State};
use schemars::JsonSchema;
use serde::Serialize;

use super::listing::{DEFAULT_LIMIT, Position};
use crate::app::App;
use crate::auth::User;
use crate::features::accounts::people;
use crate::http::access::meetings_of;
use crate::http::caller::Admin;
use crate::http::fields::Fields;
use crate::http::page::Page;
use crate::http::path::Path;
use crate::http::problem::Problem;
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, Paged};
use crate::http::revision::Consistency;

/// An occurrence that a person has attended or hosted.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct PersonsCall {
    meeting_id: MeetingId,
    meeting_name: String,
    started_at: Timestamp,
    /// `null` while it is live.
    ended_at: Option<Timestamp>,
}

pub(super) fn read_page(fields: &mut Fields<'_>) -> Page<Position> {
    Page::read(fields, DEFAULT_LIMIT)
}

pub(super) async fn list(
    app: App,
    Admin(admin): Admin,
    Path(person): Path<String>,
    consistency: Consistency,
    query: Parameters,
) -> Result<Paged<Vec<PersonsCall>>, Problem> {
    let page = parameters(query, |fields| Some(read_page(fields)))?;
    let (state, tenant) = (consistency.state(&app).await?, admin.tenant.clone());
    let id = people::data_subject(&state, &tenant, &person).ok_or(Rejection::PersonNotFound)?;
    let find = move || {
        let identity = state.whole_identity_of(&tenant, &id);
        let users =
            identity.users().map(|id| User { email: id.address().map(str::to_owned), ..User::new(id, tenant.clone()) });
        let position = |call: &PersonsCall| Position(call.started_at, call.meeting_id.uuid());
        let mut calls: Vec<PersonsCall> = users.flat_map(|user| calls_of(&state, &user)).collect();
        calls.sort_unstable_by_key(|call| Reverse(position(call)));
        calls.dedup_by_key(|call| position(call));
        let older = calls.into_iter().filter(|call| page.after().is_none_or(|after| position(call) < *after));
        let (calls, next) = page.take_from(older, position);
        ApiResponse::new(state.revision(), calls).with_next_cursor(next)
    };
    Ok(app.background.run(find).await?)
}

fn calls_of(state: &State, user: &User) -> Vec<PersonsCall> {
    let mut calls = Vec::new();
    for meeting in meetings_of(state, user, None) {
        let call = |started_at, ended_at| PersonsCall {
            meeting_id: meeting.id,
            meeting_name: meeting.name.clone(),
            started_at,
            ended_at,
        };
        let held = state.participation(&meeting, &user.id, user.email.as_deref(), false).occurrences;
        calls.extend(held.iter().map(|one| call(one.started_at, Some(one.ended_at))));
        let is_live = matches!(meeting.status, MeetingStatus::Live | MeetingStatus::Paused);
        let has_come = || state.participant_of(meeting.id, &user.id).is_some_and(|one| state.attended_latest(one));
        calls.extend(meeting.started_at.filter(|_| is_live && has_come()).map(|at| call(at, None)));
    }
    calls
}
