//! Selects one of the occurrences that were held, with the query parameter `at`.

use plenary_directory::model::{MeetingId, Timestamp};
use plenary_directory::state::{HeldOccurrence, State};

use crate::http::fields::Fields;
use crate::http::problem::{Code, Problem};

pub(crate) fn read_at(fields: &mut Fields<'_>) -> Option<Timestamp> {
    fields.about("at", "Any time within an occurrence that has ended, such as its `started_at`.");
    fields.time("at")
}

/// The occurrence that was live at `at`, or the latest one.
pub(crate) fn find(state: &State, meeting: MeetingId, at: Option<Timestamp>) -> Result<HeldOccurrence, Problem> {
    let is_meant = |one: &HeldOccurrence| at.is_none_or(|at| (one.started_at..=one.ended_at).contains(&at));
    state.held_occurrences(meeting).into_iter().rfind(is_meant).ok_or_else(|| match at {
        Some(_) => {
            let message = "no occurrence that has ended was live at `at`: GET …/held-occurrences lists their times";
            Problem::of_field(Code::NotFound, "at", "not_found", message)
        }
        None => Problem::new(Code::NotFound, "this meeting has not been held yet: ask again when it has ended"),
    })
}
