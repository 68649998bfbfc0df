//! The attendance of all dates of a series, as one table.

use std::collections::BTreeMap;

use plenary_directory::model::{ParticipantId, Timestamp, UserId, folded};
use plenary_directory::state::HeldOccurrence;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;

use super::roll::minutes;
use super::view::{AttendanceList, PersonAttendance};
use crate::features::participants::view::RoleName;
use crate::http::spreadsheet::{Dialect, mark, optional};
use crate::http::streamed::{Parts, parts};

/// A class that is started again this soon, as after a break or an end by mistake, continues its date.
const RESTART_MS: u64 = 3_600_000;

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct SeriesAttendance {
    /// The start of each date, oldest first. Preparations are left out, and a restart within an hour adds no date.
    pub(super) dates: Vec<Timestamp>,
    /// By name.
    pub(super) people: Vec<PersonInSeries>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct PersonInSeries {
    /// `null` for an invitee without a participant record.
    participant_id: Option<ParticipantId>,
    /// `null` for people without an account.
    user_id: Option<UserId>,
    /// The name, or else the email address or the user id.
    name: String,
    /// Present, and `true`, for a guest.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    unverified: bool,
    email: Option<String>,
    role: RoleName,
    /// The number of dates that they attended.
    attended: u32,
    /// The number of dates that they missed while they were invited.
    absent: u32,
    /// For each of `dates`: the seconds that they attended, which are at least 1; 0 if they were absent; or `null` if
    /// they were not expected.
    seconds: Vec<Option<u64>>,
}

impl SeriesAttendance {
    pub(super) fn new(mut held: Vec<HeldOccurrence>, list_of: impl Fn(&HeldOccurrence) -> AttendanceList) -> Self {
        held.retain(|one| !one.is_preparation);
        let dates: Vec<&[HeldOccurrence]> =
            held.chunk_by(|one, next| next.started_at.millis_since(one.ended_at) < RESTART_MS).collect();
        let mut people: BTreeMap<String, PersonInSeries> = BTreeMap::new();
        for (column, date) in dates.iter().enumerate() {
            for one in date.iter().flat_map(|held| list_of(held).people) {
                let time = if one.attendance.visits.is_empty() { 0 } else { one.attendance.attended_seconds.max(1) };
                let row = people.entry(key_of(&one)).or_insert_with(|| PersonInSeries::new(one, dates.len()));
                row.seconds[column] = Some(row.seconds[column].unwrap_or(0) + time);
            }
        }
        let mut people: Vec<PersonInSeries> = people.into_values().map(PersonInSeries::counted).collect();
        people.sort_by_cached_key(|one| folded(&one.name));
        Self { dates: dates.iter().map(|date| date[0].started_at).collect(), people }
    }

    /// A row for each person, and a column with the minutes of each date.
    pub(super) fn table(self, dialect: Dialect) -> Parts {
        let names = ["name", "email", "role", "attended", "absent", "user_id", "participant_id", "guest"];
        let header = names.map(str::to_owned).into_iter().chain(self.dates.iter().map(|at| dialect.time(*at)));
        let row = move |one: PersonInSeries| {
            let cells = [
                one.name,
                optional(one.email),
                optional(json!(one.role).as_str()),
                one.attended.to_string(),
                one.absent.to_string(),
                optional(one.user_id),
                optional(one.participant_id),
                mark(one.unverified),
            ];
            let cell = |seconds| if seconds == 0 { "absent".to_owned() } else { minutes(seconds, dialect) };
            cells.into_iter().chain(one.seconds.into_iter().map(|seconds| optional(seconds.map(cell)))).collect()
        };
        parts(dialect.wide_table(header.collect(), self.people.into_iter().map(row)))
    }
}

/// The address comes first, because a person can have used both the link in an email and their account.
fn key_of(one: &PersonAttendance) -> String {
    let address = one.email.as_ref().map(|email| email.to_lowercase());
    let id = || one.user_id.as_ref().map(UserId::to_string).or_else(|| one.participant_id.map(|id| id.to_string()));
    address.or_else(id).unwrap_or_else(|| one.name.clone())
}

impl PersonInSeries {
    fn new(one: PersonAttendance, dates: usize) -> Self {
        let PersonAttendance { participant_id, user_id, name, unverified, email, role, .. } = one;
        Self {
            participant_id,
            user_id,
            name,
            unverified,
            email,
            role,
            attended: 0,
            absent: 0,
            seconds: vec![None; dates],
        }
    }

    fn counted(mut self) -> Self {
        for seconds in self.seconds.iter().flatten() {
            *(if *seconds == 0 { &mut self.absent } else { &mut self.attended }) += 1;
        }
        self
    }
}
