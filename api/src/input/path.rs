//! Corrects URL paths that were mistyped, pasted with extra characters, or joined carelessly by programs.

use std::fmt::Display;
use std::str::FromStr;

use axum::http::uri::PathAndQuery;
use axum::http::{Method, Uri};
use percent_encoding::percent_decode_str;
use plenary_directory::model::{MeetingId, RecordingId};

use super::text;

/// The first segments of the API paths.
const API_SEGMENTS: [&str; 10] =
    ["api", "whip", "whep", "ws", "rtc", "agent", "twirp", "livez", "readyz", "openapi.json"];

/// Removes a trailing slash and repeated leading slashes from an API path. `None` if it has neither.
///
/// For DELETE, a trailing slash remains an error: `/api/meeting/$ID/$WHAT` with an empty `$WHAT` must not delete the
/// meeting.
pub(crate) fn tidy_uri(method: &Method, uri: &Uri) -> Option<Uri> {
    let path = uri.path().trim_start_matches('/');
    let path = if method == Method::DELETE { path } else { path.strip_suffix('/').unwrap_or(path) };
    let is_tidy = uri.path().strip_prefix('/') == Some(path);
    if is_tidy || !API_SEGMENTS.contains(&path.split('/').next()?) {
        return None;
    }
    let query = uri.query().map(|query| format!("?{query}")).unwrap_or_default();
    let mut parts = uri.clone().into_parts();
    parts.path_and_query = Some(PathAndQuery::try_from(format!("/{path}{query}")).ok()?);
    Uri::from_parts(parts).ok()
}

/// The pages whose path has one segment.
const PAGES: [&str; 9] = ["past", "recordings", "schedule", "account", "admin", "login", "reset", "webhooks", "docs"];

/// The pages below `/m/MEETING_ID`.
const MEETING_PAGES: [&str; 4] = ["recordings", "details", "edit", "recap"];

fn is_recordings(segment: &str) -> bool {
    segment.eq_ignore_ascii_case("recordings")
}

/// The canonical form of an id, or the unchanged text if it is not an id.
fn plain_id<T: FromStr + Display>(id: &str) -> String {
    super::id::<T>(id).map_or_else(|| id.to_owned(), |id| id.to_string())
}

/// Returns the redirect target for a mistyped page path (trailing slash or punctuation, wrong case, invisible
/// characters). The target is relative, since a proxy may add a prefix. `None` if the path is correct or not a page.
pub(crate) fn page_for(uri: &Uri) -> Option<String> {
    let decoded = percent_decode_str(uri.path()).decode_utf8_lossy();
    let is_around = |letter: char| !letter.is_alphanumeric() && !matches!(letter, '_' | '-');
    let segments: Vec<String> =
        decoded.split('/').map(|segment| text::line(segment).trim_matches(is_around).to_owned()).collect();
    let segments: Vec<&str> = segments.iter().map(String::as_str).filter(|segment| !segment.is_empty()).collect();
    let (first, rest) = segments.split_first().map_or(("", &segments[..]), |(first, rest)| (*first, rest));
    let page = match (first.to_lowercase().as_str(), rest) {
        ("" | "index.html" | "m", []) => String::new(),
        (page, []) if PAGES.contains(&page) => page.to_owned(),
        ("admin", [section]) => format!("admin/{}", section.to_lowercase()),
        ("m", [id]) => format!("m/{}", plain_id::<MeetingId>(id)),
        ("m", [id, page]) if MEETING_PAGES.contains(&page.to_lowercase().as_str()) => {
            format!("m/{}/{}", plain_id::<MeetingId>(id), page.to_lowercase())
        }
        ("m", [id, recordings, recording]) if is_recordings(recordings) => {
            format!("m/{}/recordings/{}", plain_id::<MeetingId>(id), plain_id::<RecordingId>(recording))
        }
        // The secret is in the fragment, which browsers keep across a redirect.
        ("invite", []) => "invite/".to_owned(),
        ("invite", [secret]) => format!("invite/{secret}"),
        _ => return None,
    };
    let is_plain = |letter: char| letter.is_ascii_alphanumeric() || matches!(letter, '/' | '-' | '_');
    if uri.path() == format!("/{page}") || !page.chars().all(is_plain) {
        return None;
    }
    let up = "../".repeat(uri.path().matches('/').count().saturating_sub(1));
    let query = uri.query().map(|query| format!("?{query}")).unwrap_or_default();
    Some(format!("./{up}{page}{query}"))
}
