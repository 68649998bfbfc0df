//! The roll of an occurrence: its attendees and absent invitees with their names, as a list and as a table.

use plenary_directory::model::{Meeting, Participant, Role, UserId, folded};
use plenary_directory::state::{Absentee, HeldOccurrence, State};
use serde_json::json;

use super::view::{AttendanceList, AttendanceView, PersonAttendance};
use crate::http::spreadsheet::{Dialect, mark, optional};
use crate::http::streamed::{Parts, parts};
use crate::rounding::one_decimal;

const MINUTE_SECONDS: u64 = 60;

/// The kind of rows in a CSV export.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Rows {
    People,
    /// Each join and leave.
    Visits,
}

/// Looks up who the people of a meeting are.
pub(super) struct Roll<'s> {
    pub(super) state: &'s State,
    pub(super) meeting: &'s Meeting,
    /// Whether the caller may search the user directory, and may therefore see names and addresses from it.
    pub(super) uses_directory: bool,
}

impl Roll<'_> {
    pub(super) fn list(&self, held: &HeldOccurrence) -> AttendanceList {
        let attendees = self.state.attendees(self.meeting, held.started_at);
        let has_scores = self.state.shows_engagement(&self.meeting.tenant);
        let attended = attendees.iter().filter_map(|one| {
            let record = self.state.participant(self.meeting.id, one.participant)?;
            let (attendance, engagement) = (AttendanceView::new(one), one.engagement(held).filter(|_| has_scores));
            Some(PersonAttendance { attendance, engagement, ..self.person(Some(record), None, "") })
        });
        let absentees = self.state.absentees(self.meeting, held, &attendees);
        let total_absent = absentees.len();
        let absent =
            absentees.into_iter().map(|Absentee { invited_as, user, record }| self.person(record, user, invited_as));
        let mut people: Vec<PersonAttendance> = attended.chain(absent).collect();
        people.sort_by_cached_key(|one| (one.attendance.visits.is_empty(), folded(&one.name)));
        AttendanceList {
            started_at: held.started_at,
            ended_at: held.ended_at,
            total_attended: held.people,
            total_unlisted: (held.people as usize).saturating_sub(attendees.len()),
            total_absent,
            people,
        }
    }

    /// A person without their attendance. `invited_as` is their entry in the list of invitees, or empty.
    fn person(&self, record: Option<&Participant>, user: Option<UserId>, invited_as: &str) -> PersonAttendance {
        let user = user.filter(|user| self.uses_directory || user.as_str() == invited_as);
        let user_id = record.and_then(Participant::account).cloned().or(user);
        let known = user_id.as_ref().filter(|_| self.uses_directory);
        let person = known.and_then(|user| self.state.person(&self.meeting.tenant, user));
        let account = known.and_then(|user| self.state.account(&self.meeting.tenant, user));
        let addresses = [
            record.and_then(|one| one.email.as_deref()),
            Some(invited_as).filter(|name| name.contains('@')),
            account.map(|one| one.email.as_str()),
            person.and_then(|one| one.email.as_deref()),
        ];
        let email = addresses.into_iter().flatten().next();
        let imported = email
            .filter(|_| self.uses_directory)
            .and_then(|email| self.state.invited_name(&self.meeting.tenant, email));
        let names = [record.map(|one| &one.name), account.map(|one| &one.name), person.map(|one| &one.name), imported];
        let name = names.into_iter().flatten().map(String::as_str).chain(email).find(|name| !name.is_empty());
        PersonAttendance {
            participant_id: record.map(|one| one.id),
            name: name.unwrap_or(invited_as).to_owned(),
            unverified: record.is_some_and(Participant::is_unverified),
            email: email.map(str::to_owned),
            user_id,
            role: record.map_or(Role::Attendee, Participant::assigned_role).into(),
            attendance: AttendanceView::default(),
            engagement: None,
        }
    }
}

pub(super) fn table(people: Vec<PersonAttendance>, rows: Rows, dialect: Dialect) -> Parts {
    match rows {
        Rows::People => {
            let header = [
                "name",
                "email",
                "role",
                "status",
                "first_joined_at",
                "last_left_at",
                "minutes",
                "joins",
                "camera_minutes",
                "microphone_minutes",
                "messages",
                "engagement",
                "user_id",
                "participant_id",
                "guest",
            ];
            parts(dialect.extended_table(header, people.into_iter().map(move |one| row_of_person(one, dialect))))
        }
        Rows::Visits => {
            let header = ["name", "email", "joined_at", "left_at", "minutes", "user_id", "participant_id", "guest"];
            parts(dialect.extended_table(header, people.into_iter().flat_map(move |one| rows_of_visits(&one, dialect))))
        }
    }
}

fn row_of_person(one: PersonAttendance, dialect: Dialect) -> [String; 15] {
    let AttendanceView { visits, attended_seconds, camera_seconds, microphone_seconds, messages } = one.attendance;
    [
        one.name,
        optional(one.email),
        optional(json!(one.role).as_str()),
        if visits.is_empty() { "absent" } else { "attended" }.to_owned(),
        optional(visits.first().map(|visit| dialect.time(visit.joined_at))),
        optional(visits.last().map(|visit| dialect.time(visit.left_at))),
        minutes(attended_seconds, dialect),
        visits.len().to_string(),
        optional(camera_seconds.map(|seconds| minutes(seconds, dialect))),
        optional(microphone_seconds.map(|seconds| minutes(seconds, dialect))),
        optional(messages),
        optional(one.engagement),
        optional(one.user_id),
        optional(one.participant_id),
        mark(one.unverified),
    ]
}

fn rows_of_visits(one: &PersonAttendance, dialect: Dialect) -> Vec<[String; 8]> {
    let rows = one.attendance.visits.iter().map(|visit| {
        [
            one.name.clone(),
            optional(one.email.as_ref()),
            dialect.time(visit.joined_at),
            dialect.time(visit.left_at),
            minutes(visit.left_at.millis_since(visit.joined_at) / 1000, dialect),
            optional(one.user_id.as_ref()),
            optional(one.participant_id),
            mark(one.unverified),
        ]
    });
    rows.collect()
}

pub(super) fn minutes(seconds: u64, dialect: Dialect) -> String {
    dialect.decimal(one_decimal(seconds, MINUTE_SECONDS))
}
