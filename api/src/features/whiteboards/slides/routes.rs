//! `/api/meeting/:meeting_id/whiteboards/:whiteboard_id/slides`: the pages of a deck.

use std::collections::BTreeSet;
use std::ops::Range;

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use aws_lc_rs::digest::{SHA256, digest};
use axum::body::Bytes;
use axum::http::header::{CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use axum::http::{HeaderValue, StatusCode};
use futures_util::{StreamExt, stream};
use plenary_directory::model::{FileContent, SlideSize, WhiteboardId};
use plenary_directory::state::{ContentKind, State, WhiteboardRejection};

use super::cache::SlideCache;
use super::{Page, page_of, upload};
use crate::app::App;
use crate::auth::Action;
use crate::features::files::media_types::image_type;
use crate::features::files::names;
use crate::features::whiteboards::routes::find;
use crate::features::whiteboards::view::SlideList;
use crate::http::access::find_state;
use crate::http::caller::IdInMeeting;
use crate::http::content::ContentRequest;
use crate::http::endpoint::{Access, Endpoint, LimitedAction};
use crate::http::fields::Fields;
use crate::http::file::POLICY;
use crate::http::participation::ParticipantRequest;
use crate::http::path::Path;
use crate::http::problem::Problem;
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, StoredFile};
use crate::http::revision::Consistency;
use crate::ports::storage::{Content, StorageError};
use crate::room_bus::Element;

const PAGE_DESCRIPTION: &str = "The number of the page, from 1.";

pub(crate) fn endpoints() -> [Endpoint; 4] {
    const SLIDES: &str = "/api/meeting/{meeting_id}/whiteboards/{whiteboard_id}/slides";
    const SLIDE: &str = "/api/meeting/{meeting_id}/whiteboards/{whiteboard_id}/slides/{page}";
    const SEALED: &str = "/api/meeting/{meeting_id}/whiteboards/{whiteboard_id}/slides/{page}/sealed";
    let take_part = Access::Member(Action::TakePart);
    [
        Endpoint::get(SLIDES, "List slides", take_part, list).description(
            "Lists the pages of a whiteboard that was created with `slides`, each with its text. Hosts, presenters \
                and the person who added the slides get all pages, and others only those that have been shown.",
        ),
        Endpoint::put(SLIDE, "Add a slide", take_part, upload::add)
            .path_parameter("page", PAGE_DESCRIPTION)
            .query(upload::read_query)
            .takes_form(upload::form_schema())
            .limited_as(LimitedAction::Slide)
            .description(
                "Hosts, presenters and the person who created the whiteboard add its pages, in order. Pages never \
                    change, so sending one again has no effect.",
            ),
        Endpoint::get(SLIDE, "Get the image of a slide", take_part, image)
            .path_parameter("page", PAGE_DESCRIPTION)
            .query(read_size)
            .limited_as(LimitedAction::Slide)
            .description("For attendees, a page does not exist until it has been shown."),
        Endpoint::get(SEALED, "Prefetch the next slide", take_part, sealed)
            .path_parameter("page", PAGE_DESCRIPTION)
            .limited_as(LimitedAction::Slide)
            .description(
                "The small image of the page after the current one, encrypted with AES-256-GCM and a nonce of zeros. Its \
                 key is `slides.key` once the page is shown, so a large audience need not download it at that moment.",
            ),
    ]
}

async fn list(
    IdInMeeting(id): IdInMeeting<WhiteboardId>,
    request: ParticipantRequest,
    consistency: Consistency,
) -> Result<ApiResponse<SlideList>, Problem> {
    let state = request.check_read(consistency, ContentKind::Whiteboards.readers()).await?;
    let (deck, viewer) = (find(&request, &state, id)?, request.viewer(&state));
    let ready = deck.slides.as_ref().ok_or(WhiteboardRejection::NotSlides)?.ready;
    let pages = (1..=ready).filter_map(|number| Page::readable(&state, &viewer, deck, number, SlideSize::Small));
    let slides: Vec<_> = pages.map(Page::info).collect();
    let drawings = state.elements(deck.id).filter_map(|(element, stored)| Element::from_stored(element, stored)?.json);
    let drawn: BTreeSet<u16> = drawings.map(|json| page_of(&json)).collect();
    let pages_with_drawings = slides.iter().map(|slide| slide.page).filter(|page| drawn.contains(page)).collect();
    Ok(ApiResponse::new(state.revision(), SlideList { slides, pages_with_drawings }))
}

async fn image(
    IdInMeeting(id): IdInMeeting<WhiteboardId>,
    request: ParticipantRequest,
    Path((_, _, number)): Path<(String, String, String)>,
    consistency: Consistency,
    query: Parameters,
    wanted: ContentRequest,
) -> Result<StoredFile, Problem> {
    let size = parameters(query, read_size)?;
    let number = number.parse().map_err(|_| WhiteboardRejection::NoSuchPage)?;
    let (app, found) = (&request.app, |state: &State| find_page(&request, state, id, number, size).map(drop));
    // The client may have learnt of the turn from a node that is ahead of this one.
    let state = find_state(app, consistency, found).await?;
    let page = find_page(&request, &state, id, number, size)?;
    let (media_type, image) = (image_type(&page.file.media_type).unwrap_or("application/octet-stream"), page.content());
    drop(state);
    let tag = names::hex(&image.sha256[..16]);
    let mut response = wanted.respond(&tag, image.size, |range| read_range(app, &image, range)).await?;
    if response.status() != StatusCode::RANGE_NOT_SATISFIABLE {
        // Browsers may cache the image, but must revalidate each time, so that access is checked again.
        let headers =
            [(CONTENT_TYPE, media_type), (CONTENT_SECURITY_POLICY, POLICY), (CACHE_CONTROL, "private, no-cache")];
        response.headers_mut().extend(headers.map(|(name, value)| (name, HeaderValue::from_static(value))));
    }
    Ok(StoredFile(response))
}

async fn sealed(
    IdInMeeting(id): IdInMeeting<WhiteboardId>,
    request: ParticipantRequest,
    Path((_, _, number)): Path<(String, String, String)>,
    wanted: ContentRequest,
) -> Result<StoredFile, Problem> {
    let number = number.parse().map_err(|_| WhiteboardRejection::NoSuchPage)?;
    let (app, state) = (&request.app, request.check(Action::TakePart).await?);
    let page = Page::upcoming(&state, find(&request, &state, id)?, number).ok_or(WhiteboardRejection::NoSuchPage)?;
    let (key, image) = (page.key(), page.content());
    drop(state);
    let (tag, size) = (names::hex(&digest(&SHA256, &key).as_ref()[..16]), image.size + AES_256_GCM.tag_len() as u64);
    let read = async |range| {
        let mut content = app.feature::<SlideCache>().read(&*app.services.storage, &image).await?.to_vec();
        // The nonce can be constant, because a key belongs to one image.
        let key = LessSafeKey::new(UnboundKey::new(&AES_256_GCM, &key).expect("the key has 32 bytes"));
        let nonce = Nonce::assume_unique_for_key([0; NONCE_LEN]);
        key.seal_in_place_append_tag(nonce, Aad::empty(), &mut content).expect("an image is small enough");
        Ok(part_of(&content.into(), range))
    };
    let mut response = wanted.respond(&tag, size, read).await?;
    let headers = [(CONTENT_TYPE, "application/octet-stream"), (CACHE_CONTROL, "no-store")];
    if response.status() != StatusCode::RANGE_NOT_SATISFIABLE {
        response.headers_mut().extend(headers.map(|(name, value)| (name, HeaderValue::from_static(value))));
    }
    Ok(StoredFile(response))
}

async fn read_range(app: &App, image: &FileContent, range: Range<u64>) -> Result<Content, StorageError> {
    Ok(part_of(&app.feature::<SlideCache>().read(&*app.services.storage, image).await?, range))
}

fn part_of(content: &Bytes, range: Range<u64>) -> Content {
    let [start, end] = [range.start, range.end].map(|at| usize::try_from(at).unwrap_or(usize::MAX).min(content.len()));
    stream::iter([Ok(content.slice(start..end))]).boxed()
}

/// Finds a page that the caller may read. Pages that were not shown cause the same error as nonexistent ones.
pub(in crate::features::whiteboards) fn find_page<'s>(
    request: &ParticipantRequest,
    state: &'s State,
    id: Option<WhiteboardId>,
    number: u16,
    size: SlideSize,
) -> Result<Page<'s>, Problem> {
    request.check_in(state, Action::TakePart)?;
    let deck = find(request, state, id)?;
    deck.slides.as_ref().ok_or(WhiteboardRejection::NotSlides)?;
    Ok(Page::readable(state, &request.viewer(state), deck, number, size).ok_or(WhiteboardRejection::NoSuchPage)?)
}

fn read_size(fields: &mut Fields<'_>) -> Option<SlideSize> {
    fields.about("size", "`small` (default), or `large` for screens with many pixels.");
    Some(fields.choice("size", &[("small", SlideSize::Small), ("large", SlideSize::Large)]).unwrap_or(SlideSize::Small))
}

/// Reads a number from 1 to `max`.
pub(in crate::features::whiteboards) fn read_number(fields: &mut Fields<'_>, name: &str, max: u16) -> Option<u16> {
    fields.integer(name, 1..=max.into()).and_then(|number| number.try_into().ok())
}
