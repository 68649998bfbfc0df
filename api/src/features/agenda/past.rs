//! `GET /api/agenda/past`: the occurrences that were held.

use std::cmp::Reverse;

use plenary_directory::model::{Meeting, Recording, RecordingStatus, Timestamp};
use plenary_directory::state::{HeldOccurrence, Participation, State};

use super::listing::{DEFAULT_LIMIT, Position, Words, is_shared_with, part_in};
use super::view::{AgendaMeeting, PastOccurrence};
use crate::app::App;
use crate::auth::User;
use crate::http::access::meetings_of;
use crate::http::caller::Caller;
use crate::http::fields::Fields;
use crate::http::page::Page;
use crate::http::problem::Problem;
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, Paged};
use crate::http::revision::Consistency;

/// The query parameters.
#[derive(Debug)]
pub(super) struct Query {
    words: Words,
    page: Page<Position>,
}

pub(super) async fn list(
    app: App,
    Caller(user): Caller,
    consistency: Consistency,
    query: Parameters,
) -> Result<Paged<Vec<PastOccurrence>>, Problem> {
    let query = parameters(query, |fields| Some(Query::read(fields)))?;
    let (state, (user, _), now) = (consistency.state(&app).await?, user.into_parts(), app.services.clock.now());
    Ok(app.background.run(move || query.list(&state, &user, now)).await?)
}

impl Query {
    pub(super) fn read(fields: &mut Fields<'_>) -> Self {
        let about = "Only meetings with all of these words in their name, their description or their creator's name.";
        Self { words: Words::read(fields, about), page: Page::read(fields, DEFAULT_LIMIT) }
    }

    fn list(&self, state: &State, user: &User, now: Timestamp) -> Paged<Vec<PastOccurrence>> {
        let matching = meetings_of(state, user, None)
            .filter(|one| one.started_at.is_some() && self.words.are_in(state, one, &one.description));
        let meetings: Vec<_> = matching.map(|meeting| (part_in(state, &meeting, user), meeting)).collect();
        let mut all = Vec::new();
        for (part, meeting) in &meetings {
            let entries = part.occurrences.iter().map(|held| (Position(held.started_at, meeting.id.uuid()), held));
            let older = entries.filter(|(position, _)| self.page.after().is_none_or(|after| position < after));
            all.extend(older.map(|(position, held)| (position, meeting, part, held)));
        }
        all.sort_unstable_by_key(|(position, ..)| Reverse(*position));
        let (page, next) = self.page.take_from(all.into_iter(), |(position, ..)| *position);
        let entries = page.into_iter().map(|(_, meeting, part, held)| view(state, user, now, meeting, part, held));
        ApiResponse::new(state.revision(), entries.collect()).with_next_cursor(next)
    }
}

fn view(
    state: &State,
    user: &User,
    now: Timestamp,
    meeting: &Meeting,
    part: &Participation<'_>,
    held: &HeldOccurrence,
) -> PastOccurrence {
    let is_playable = |one: &&Recording| {
        let is_own = || part.recordings.iter().any(|own| own.id == one.id);
        one.status == RecordingStatus::Ready
            && (held.started_at..=held.ended_at).contains(&one.started_at)
            && (is_own() || is_shared_with(state, meeting, one, user, now))
    };
    PastOccurrence {
        meeting: AgendaMeeting::new(state, meeting, part.is_host),
        started_at: held.started_at,
        ended_at: held.ended_at,
        is_preparation: held.is_preparation,
        participant_count: part.is_host.then_some(held.people),
        recording_ids: state.recordings(meeting.id).filter(is_playable).map(|one| one.id).collect(),
    }
}
