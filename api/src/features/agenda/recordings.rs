//! `GET /api/recordings`: recordings across meetings.

use std::collections::BTreeMap;

use plenary_directory::model::{Meeting, Recording, Timestamp};
use plenary_directory::state::State;

use super::listing::{DEFAULT_LIMIT, Position, Words, is_shared_with, part_in};
use super::view::{AgendaMeeting, ListedRecording};
use crate::app::App;
use crate::auth::{CodeKey, User};
use crate::features::recordings::demand::read_demand;
use crate::features::recordings::summary::{recorded_millis, status_name};
use crate::features::recordings::view::RecordingType;
use crate::http::access::meetings_of;
use crate::http::caller::Caller;
use crate::http::fields::Fields;
use crate::http::page::Page;
use crate::http::problem::Problem;
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, Paged};
use crate::http::revision::Consistency;
use crate::http::scope::Scope;

/// The query parameters.
#[derive(Debug)]
pub(super) struct Query {
    scope: Scope,
    words: Words,
    page: Page<Position>,
}

/// A recording that the caller may see.
struct Visible<'s> {
    recording: &'s Recording,
    is_shared_with_me: bool,
}

pub(super) async fn list(
    app: App,
    Caller(user): Caller,
    consistency: Consistency,
    query: Parameters,
) -> Result<Paged<Vec<ListedRecording>>, Problem> {
    let query = parameters(query, |fields| Some(Query::read(fields)))?;
    query.scope.check(&user)?;
    let (state, (user, _), now) = (consistency.state(&app).await?, user.into_parts(), app.services.clock.now());
    let key = CodeKey::clone(&app.codes);
    Ok(app.background.run(move || query.list(&state, &key, &user, now)).await?)
}

fn position(recording: &Recording) -> Position {
    Position(recording.started_at, recording.id.uuid())
}

impl Query {
    pub(super) fn read(fields: &mut Fields<'_>) -> Self {
        let scope = "`mine` (default): the recordings of the caller's meetings, and those shared with them. `all`: all \
                     recordings of the tenant, for administrators.";
        let words = "Only recordings with all of these words in their title, or the name of their meeting, room or meeting's creator.";
        // Clients send it for all lists of recordings, but this one has no `composition` to wait for.
        read_demand(fields);
        Self {
            scope: Scope::read(fields, scope),
            words: Words::read(fields, words),
            page: Page::read(fields, DEFAULT_LIMIT),
        }
    }

    fn list(&self, state: &State, key: &CodeKey, user: &User, now: Timestamp) -> Paged<Vec<ListedRecording>> {
        let mut candidates = self.candidates(state, user, now);
        if let Some(after) = self.page.after() {
            candidates.split_off(after);
        }
        let matching = candidates.values().rev().filter_map(|one| {
            let meeting =
                state.listed_meeting(one.recording.meeting).filter(|meeting| meeting.tenant == user.tenant)?;
            let names = format!("{} {}", one.recording.title().unwrap_or_default(), one.recording.room_name);
            self.words.are_in(state, &meeting, &names).then_some((one, meeting))
        });
        let (page, next) = self.page.take_from(matching, |(one, _)| position(one.recording));
        let entries = page.iter().map(|(one, meeting)| one.view(state, key, meeting, user, now)).collect();
        ApiResponse::new(state.revision(), entries).with_next_cursor(next)
    }

    /// The recordings in scope. With [`Scope::All`], they include those of other tenants.
    fn candidates<'s>(&self, state: &'s State, user: &User, now: Timestamp) -> BTreeMap<Position, Visible<'s>> {
        let entry = |recording, is_shared_with_me| (position(recording), Visible { recording, is_shared_with_me });
        if self.scope == Scope::All {
            return state.all_recordings().map(|one| entry(one, false)).collect();
        }
        let shared = state.recordings_shared_with(&user.tenant, now);
        let shared = shared.filter(|(one, _)| {
            state.listed_meeting(one.meeting).is_some_and(|meeting| is_shared_with(state, &meeting, one, user, now))
        });
        let mut found: BTreeMap<_, _> = shared.map(|(one, _)| entry(one, true)).collect();
        for meeting in meetings_of(state, user, None).filter(|one| state.recordings(one.id).next().is_some()) {
            found.extend(part_in(state, &meeting, user).recordings.into_iter().map(|one| entry(one, false)));
        }
        found
    }
}

impl Visible<'_> {
    fn view(&self, state: &State, key: &CodeKey, meeting: &Meeting, user: &User, now: Timestamp) -> ListedRecording {
        let one = self.recording;
        let is_member = user.standing(state, meeting).belongs();
        let mut listed = AgendaMeeting::new(state, meeting, is_member && part_in(state, meeting, user).is_host);
        // Nodes of cluster version 3 don't know the ids of shares.
        let hides_meeting = self.is_shared_with_me && !is_member && state.cluster_version() >= 4;
        if let Some(share) = state.recording_share(meeting.id, one.id).filter(|_| hides_meeting) {
            listed.id = key.of_share(share);
        }
        let duration_ms =
            if one.status.is_running() { recorded_millis(one, now) } else { one.duration_without(&one.all_cuts()) };
        ListedRecording {
            id: one.id,
            title: one.title().map(str::to_owned),
            meeting: listed,
            r#type: if one.video { RecordingType::Video } else { RecordingType::Audio },
            status: status_name(one.status),
            started_at: one.started_at,
            duration_seconds: duration_ms / 1000,
            room_name: Some(one.room_name.clone()).filter(|name| !name.is_empty()),
            delete_at: state.deletion_time(one),
            is_shared_with_me: self.is_shared_with_me,
        }
    }
}
