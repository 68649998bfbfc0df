//! Makes archived content readable for the routes that name a meeting, so that no handler needs to know about archives.

use axum::extract::{FromRequestParts, MatchedPath, RawPathParams, Request, State};
use axum::http::Method;
use axum::http::request::Parts;
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use plenary_directory::model::MeetingId;
use plenary_directory::state::SegmentKind::{Attendance, Captions, Chat, Notes, Polls, Quality, Questions};
use plenary_directory::state::{ContentKind, Need};

use super::caller::MeetingPath;
use super::fields::Fields;
use super::problem::Problem;
use super::query::{Parameters, parameters};
use crate::app::App;
use crate::archives::IfUnreadable;
use crate::input::id;

/// What analytics count.
const ANALYSED: &[ContentKind] =
    &[ContentKind::Chat, ContentKind::Polls, ContentKind::Questions, ContentKind::Attendance, ContentKind::Quality];

/// The middleware for routes whose first parameter may be a meeting id.
pub(crate) async fn include_meeting(State(app): State<App>, request: Request, next: Next) -> Response {
    let (mut parts, body) = request.into_parts();
    let subject = subject(&app, &mut parts).await;
    let response = next.run(Request::from_parts(parts, body));
    let Some((meeting, need, if_unreadable)) = subject else { return response.await };
    // Boxed, so that other requests don't allocate and copy this large future.
    let response = Box::pin(app.archives.about(meeting, need, if_unreadable, response)).await;
    response.unwrap_or_else(|error| Problem::from(error).into_response())
}

/// The meeting of a request, and what its handler reads of it.
async fn subject(app: &App, parts: &mut Parts) -> Option<(MeetingId, Need, IfUnreadable)> {
    let route = parts.extensions.get::<MatchedPath>().filter(|_| parts.method != Method::OPTIONS)?.clone();
    let (_, rest) = route.as_str().split_once("{meeting_id}")?;
    let MeetingPath(meeting) = MeetingPath::from_request_parts(parts, app).await.ok()?;
    if parts.method == Method::DELETE && rest.is_empty() {
        // A meeting whose archive is lost can still be deleted by an administrator.
        return Some((meeting, Need::Nothing, IfUnreadable::Continue));
    }
    let ids = RawPathParams::from_request_parts(parts, app).await.ok();
    let [item, file] = [1, 2].map(|place| ids.iter().flatten().nth(place).map_or("", |(_, text)| text));
    let (state, query) = (app.directory().read_local(), parts.uri.query().unwrap_or_default());
    let is_live = state.meeting(meeting).is_some_and(|one| one.ended_at.is_none());
    let path: Vec<&str> = rest.split('/').skip(1).collect();
    let time = |name| parameter(query, |fields| fields.range_start(name));
    let need = match path[..] {
        ["chat", "{message_id}", ..] => id(item).map(Need::message),
        ["files", "{file_id}", ..] => id(item).map(Need::File),
        ["notes", "{notes_id}", ..] => id(item).map(Need::notes),
        ["polls", "{poll_id}", ..] => id(item).map(Need::poll),
        ["questions", "{question_id}", ..] => id(item).map(Need::question),
        ["whiteboards", "{whiteboard_id}", "slides", ..] => id(item).map(Need::images),
        ["whiteboards", "{whiteboard_id}", ..] => id(item).map(Need::Whiteboard),
        // A share can be withdrawn while the storage is down. Thumbnails and playback read only media.
        ["recordings", "{recording_id}", "share" | "access" | "thumbnail" | "playback", ..] => None,
        ["recordings", "{recording_id}", "summary"] => id(item).map(Need::summary),
        ["recordings", "search"] => {
            let only = parameter(query, |fields| fields.id("recording_id", "recording"));
            Some(only.map_or(Need::All(Captions), Need::transcript))
        }
        ["recordings", "{recording_id}", "files", _] => match file.rsplit_once('.') {
            Some((name, "svg" | "excalidraw")) => id(name).map(Need::Whiteboard),
            Some((_, "txt" | "json" | "vtt")) => id(item).map(|recording| Need::Recorded(recording, None)),
            // Media and timelines have objects of their own.
            _ => None,
        },
        ["recordings", "{recording_id}", ..] => id(item).map(|recording| Need::Recorded(recording, None)),
        // Other writes read no old content. If their command changes some, it restores that itself.
        _ if !parts.method.is_safe() => None,
        ["chat" | "files", ..] => Some(Need::All(Chat)),
        ["captions"] => Some(Need::All(Captions)),
        ["notes"] => Some(Need::All(Notes)),
        ["polls", ..] => Some(Need::All(Polls)),
        ["questions", ..] => Some(Need::All(Questions)),
        ["whiteboards"] => time("from").map(|_| Need::Kinds(&[ContentKind::Whiteboards])),
        ["attendance" | "held-occurrences", ..] => Some(Need::All(Attendance)),
        ["analytics"] => Some(Need::Kinds(ANALYSED)),
        [.., "quality"] if !is_live || time("since").is_some() => Some(Need::All(Quality)),
        _ => None,
    };
    let need = need.unwrap_or(Need::Nothing);
    let can_do_without = state.archive(meeting).is_none() && is_optional(&state, meeting, need, &path, query);
    Some((meeting, need, if can_do_without { IfUnreadable::ContinueSoon } else { IfUnreadable::Fail }))
}

/// Whether a list can be returned without its segments: it asks only for newer items, or accepts a partial result.
fn is_optional(
    state: &plenary_directory::state::State,
    series: MeetingId,
    need: Need,
    path: &[&str],
    query: &str,
) -> bool {
    let Need::All(kind @ (Chat | Captions | Notes | Polls | Questions)) = need else { return false };
    let is_caught_up = |since| state.archives_for(series, need).iter().all(|one| one.sealed <= since);
    let is_live_chat = || {
        parameter(query, |fields| fields.boolean("partial")) == Some(true)
            || parameter(query, |fields| fields.integer("since", 0..=u64::MAX)).is_some_and(is_caught_up)
    };
    let from = parameter(query, |fields| fields.range_start("from"));
    from.is_some_and(|from| !state.has_archived_from(series, kind, from)) || path == ["chat"] && is_live_chat()
}

/// The value of a query parameter. The handler reports an invalid one.
fn parameter<T>(query: &str, read: impl FnOnce(&mut Fields<'_>) -> Option<T>) -> Option<T> {
    parameters(Parameters::of(query), |fields| Some(read(fields))).ok()?
}
