//! `GET /api/meeting/:meeting_id/polls/export`: polls as a file.

use std::sync::Arc;

use plenary_directory::model::{ParticipantId, Poll, PollId, PollKind, PollOption, PollStatus};
use plenary_directory::state::{State, Viewer};
use serde_json::json;

use super::view::{PollDetails, PollExport, kind_name};
use crate::auth::Action;
use crate::http::fields::Fields;
use crate::http::file::{FileFormat, read_format};
use crate::http::participation::ParticipantRequest;
use crate::http::problem::Problem;
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, FileResponse};
use crate::http::revision::Consistency;
use crate::http::spreadsheet::{Dialect, mark, optional};
use crate::http::streamed::{self, Parts, parts};
use crate::http::time_range::TimeRange;
use crate::rounding::one_decimal;

/// The kind of rows in a CSV export.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Rows {
    /// The results of each option.
    Options,
    /// Each person's vote.
    Votes,
}

pub(crate) async fn export(
    request: ParticipantRequest,
    consistency: Consistency,
    query: Parameters,
) -> Result<FileResponse<ApiResponse<PollExport>>, Problem> {
    let (format, dialect, rows, time) = parameters(query, read_export)?;
    let state = request.check_read(consistency, Action::ManageStoredData).await?;
    let (revision, viewer) = (state.revision(), request.viewer(&state));
    let write = move || write(state, viewer, format, dialect, rows, time);
    Ok(format.response("polls", revision, streamed::export(&request.app, request.id, write).await?))
}

fn write(
    state: Arc<State>,
    viewer: Viewer,
    format: FileFormat,
    dialect: Dialect,
    rows: Rows,
    time: TimeRange,
) -> Parts {
    let meeting = viewer.meeting;
    let polls = state.polls(meeting).filter(|poll| poll.status != PollStatus::Draft && time.admits(poll.opened_at));
    let polls: Vec<PollId> = polls.map(|poll| poll.id).collect();
    match (format, rows) {
        (FileFormat::Json, _) => {
            let polls =
                polls.into_iter().filter_map(move |id| PollDetails::new(&state, state.poll(meeting, id)?, &viewer));
            streamed::sorted_json_list(|polls| PollExport { polls }, polls).success().into_parts()
        }
        (FileFormat::Csv, Rows::Options) => {
            let header = ["question", "kind", "opened_at", "voters", "option", "correct", "votes", "average_place"];
            let rows = move |id| Some(rows_of_options(&state, state.poll(meeting, id)?, dialect));
            parts(dialect.table(header, polls.into_iter().filter_map(rows).flatten()))
        }
        (FileFormat::Csv, Rows::Votes) => {
            let header = ["question", "opened_at", "name", "choices", "participant_id", "guest"];
            let rows = move |id| Some(rows_of_votes(&state, state.poll(meeting, id)?, dialect));
            parts(dialect.extended_table(header, polls.into_iter().filter_map(rows).flatten()))
        }
    }
}

/// One row per option. For ranking polls, the row shows the option's average rank instead of its votes.
fn rows_of_options(state: &State, poll: &Poll, dialect: Dialect) -> Vec<[String; 8]> {
    let (tally, content) = (state.tally(poll), &poll.content);
    let row = |(index, option): (usize, &PollOption)| {
        let votes = tally.votes.get(index).copied().unwrap_or(0);
        let (votes, place) = match content.kind {
            PollKind::Single | PollKind::Multiple => (votes.to_string(), String::new()),
            PollKind::Ranking => {
                let place = average_place(votes, tally.voters, content.options.len());
                (String::new(), optional(place.map(|place| dialect.decimal(place))))
            }
        };
        let shown = |text: String| if tally.is_withheld() { String::new() } else { text };
        [
            content.question.clone(),
            name_of(content.kind),
            opened_at(poll, dialect),
            tally.voters.to_string(),
            option.text.clone(),
            mark(option.is_correct),
            shown(votes),
            shown(place),
        ]
    };
    content.options.iter().enumerate().map(row).collect()
}

/// One row per vote, and none for anonymous polls. Each row repeats the poll's texts, so rows are generated lazily.
fn rows_of_votes(state: &Arc<State>, poll: &Poll, dialect: Dialect) -> impl Iterator<Item = [String; 6]> + use<> {
    let votes: Vec<(ParticipantId, Vec<u8>)> = state.votes(poll).map(|(id, choices)| (id, choices.to_vec())).collect();
    let (state, poll) = (Arc::clone(state), poll.clone());
    votes.into_iter().map(move |(id, choices)| {
        let name = optional(state.participant(poll.meeting, id).map(|one| &one.name));
        let options = choices.into_iter().filter_map(|choice| poll.content.options.get(usize::from(choice)));
        let choices: Vec<&str> = options.map(|option| option.text.as_str()).collect();
        [
            poll.content.question.clone(),
            opened_at(&poll, dialect),
            name,
            choices.join("; "),
            id.to_string(),
            mark(state.is_unverified(poll.meeting, id)),
        ]
    })
}

fn name_of(kind: PollKind) -> String {
    json!(kind_name(kind)).as_str().unwrap_or_default().to_owned()
}

fn opened_at(poll: &Poll, dialect: Dialect) -> String {
    optional(poll.opened_at.map(|at| dialect.time(at)))
}

/// An option's average rank in a ranking of n options, where first place scores n points. `None` if nobody voted.
fn average_place(points: u32, voters: u32, options: usize) -> Option<f64> {
    let (points, voters) = (u64::from(points), u64::from(voters));
    let places = (options as u64 + 1) * voters;
    (voters > 0).then(|| one_decimal(places.saturating_sub(points), voters))
}

/// Reads the file format, the kind of rows and the period.
pub(crate) fn read_export(fields: &mut Fields<'_>) -> Option<(FileFormat, Dialect, Rows, TimeRange)> {
    fields.about("rows", "`options` (default): one row per option. `votes`: one row per vote.");
    let (format, dialect) = read_format(fields)?;
    let rows = fields.choice("rows", &[("options", Rows::Options), ("votes", Rows::Votes)]);
    Some((format, dialect, rows.unwrap_or(Rows::Options), TimeRange::read(fields)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_best_option_of_a_ranking_has_the_first_place() {
        assert_eq!(average_place(6, 2, 3), Some(1.0));
        assert_eq!(average_place(3, 2, 3), Some(2.5));
        assert_eq!(average_place(0, 0, 3), None);
    }
}
