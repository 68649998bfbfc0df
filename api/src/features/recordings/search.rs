//! `GET …/recordings/search`: finds words on the slides and in the transcripts of a meeting's recordings.

use std::collections::BTreeSet;
use std::sync::Arc;

use plenary_directory::model::{Recording, RecordingId, RecordingStatus, Timestamp};
use plenary_directory::state::State;
use schemars::JsonSchema;
use serde::Serialize;

use super::gaps::timeline;
use super::playback::{Plan, Source};
use super::reader::Reader;
use super::routes::read_choice;
use super::view::{ViewBuilder, url_at};
use crate::features::captions::view::{Words, transcript};
use crate::http::fields::Fields;
use crate::http::origin::Site;
use crate::http::page::Page;
use crate::http::problem::Problem;
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, Paged};
use crate::http::revision::Consistency;

/// How many recordings a request searches by default. Each takes a read of its index.
const RECORDINGS_PER_PAGE: usize = 20;

/// The maximum number of matches in one recording.
const MATCHES_MAX: usize = 100;

/// The maximum length of the text of a slide's match, in characters.
const EXCERPT_MAX: usize = 300;

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct RecordingSearch {
    recordings: Vec<FoundRecording>,
    /// The recordings that were not searched, because they can't be read at the moment.
    unreadable: Vec<RecordingId>,
}

/// A recording with matches.
#[derive(Debug, Serialize, JsonSchema)]
struct FoundRecording {
    id: RecordingId,
    title: Option<String>,
    started_at: Timestamp,
    /// Where the player's clock shows 0:00, in milliseconds since the start of the recording.
    start_ms: u64,
    page_url: String,
    /// In the order of time. A slide is listed for its first showing.
    matches: Vec<RecordingMatch>,
    /// It has more than the 100 matches that are listed.
    has_more_matches: bool,
}

#[derive(Debug, Serialize, JsonSchema)]
struct RecordingMatch {
    r#type: RecordingMatchType,
    /// In milliseconds since the start of the recording.
    start_ms: u64,
    /// The line of the transcript, or the slide's lines that have a search term.
    text: String,
    /// The slide's page number.
    page: Option<u16>,
    /// The speaker of the line.
    participant_name: Option<String>,
    /// The player page at this moment.
    url: String,
}

#[derive(Debug, Clone, Copy, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum RecordingMatchType {
    Slide,
    Transcript,
}

pub(super) fn read_query(fields: &mut Fields<'_>) -> Option<(Words, Option<RecordingId>, Page<RecordingId>)> {
    fields.about(
        "q",
        "Words or word parts that a slide or a line of the transcript must all have. Ignores case and accents.",
    );
    let (text, only, page) = (fields.text("q", 1..=200), read_choice(fields), Page::read(fields, RECORDINGS_PER_PAGE));
    Some((Words::new(&fields.require("q", text)?).without_punctuation(), only, page))
}

pub(super) async fn search(
    reader: Reader,
    site: Site,
    consistency: Consistency,
    query: Parameters,
) -> Result<Paged<RecordingSearch>, Problem> {
    let (words, only, page) = parameters(query, read_query)?;
    let (app, state) = (&reader.app, reader.state(consistency).await?);
    let (searched, next) = {
        let playable = reader.visible(&state).filter(|(one, _)| one.status == RecordingStatus::Ready);
        let wanted = playable.filter(|(one, _)| only.is_none_or(|id| id == one.id) && page.after() < Some(&one.id));
        page.take_from(wanted.map(|(one, watcher)| (one.clone(), watcher)), |(one, _)| one.id)
    };
    let (mut recordings, mut unreadable) = (Vec::new(), Vec::new());
    for (recording, watcher) in searched {
        let source = Source::new(app, Arc::clone(&state), recording.clone());
        let plan = match source.plan(false).await {
            Err(_) if only.is_none() => {
                unreadable.push(recording.id);
                continue;
            }
            plan => plan?,
        };
        let views = ViewBuilder { app, site: &site, state: &state, watcher, known_id: reader.known_id };
        let page_url = views.page_url(&recording);
        // A host's player also has what is cut from the beginning.
        let own = source.plan(watcher.sees_all(&state, recording.meeting)).await?;
        let start_ms = timeline(&state, &recording, &own.index).0.start_ms;
        let (state, words) = (Arc::clone(&state), words.clone());
        let find = move || FoundRecording::new(&state, &recording, &plan, &words, page_url, start_ms);
        let found = app.background.run_for(reader.meeting.to_string(), find).await?;
        recordings.extend(Some(found).filter(|found| !found.matches.is_empty()));
    }
    Ok(ApiResponse::new(state.revision(), RecordingSearch { recordings, unreadable }).with_next_cursor(next))
}

impl FoundRecording {
    fn new(state: &State, recording: &Recording, plan: &Plan, words: &Words, page_url: String, start_ms: u64) -> Self {
        let found = |r#type, start_ms: u64, text| {
            let url = url_at(&page_url, start_ms);
            RecordingMatch { r#type, start_ms, text, page: None, participant_name: None, url }
        };
        let mut pages = BTreeSet::new();
        let slides =
            plan.slides.iter().filter(|one| pages.insert((one.whiteboard, one.page)) && words.are_all_in(&one.text));
        let slides = slides.map(|slide| {
            let lines: Vec<&str> = slide.text.lines().filter(|line| words.is_any_in(line)).map(str::trim).collect();
            let text = lines.join(" … ").chars().take(EXCERPT_MAX).collect();
            RecordingMatch { page: Some(slide.page), ..found(RecordingMatchType::Slide, slide.span.start_ms, text) }
        });
        let lines = transcript(state, recording, &plan.index, words).into_iter().filter_map(|line| {
            let caption = line.id.find(state, recording.meeting)?;
            let participant_name = Some(caption.name.clone()).filter(|name| !name.is_empty());
            let line = found(RecordingMatchType::Transcript, line.said.start_ms, caption.text.clone());
            Some(RecordingMatch { participant_name, ..line })
        });
        let mut matches: Vec<RecordingMatch> = slides.chain(lines.take(MATCHES_MAX + 1)).collect();
        matches.sort_by_key(|one| one.start_ms);
        let has_more_matches = matches.len() > MATCHES_MAX;
        matches.truncate(MATCHES_MAX);
        let (id, title, started_at) = (recording.id, recording.title().map(str::to_owned), recording.started_at);
        Self { id, title, started_at, start_ms, page_url, matches, has_more_matches }
    }
}
