//! `PUT`: stores a page of a deck. The images are recognised by their signatures, and are not decoded.

use std::sync::Arc;

use axum::Extension;
use axum::body::{Body, Bytes};
use futures_util::{StreamExt, stream};
use multer::{Constraints, Multipart, SizeLimit};
use plenary_directory::model::{SLIDE_SIDE, SLIDE_TEXT_MAX, SLIDES_MAX, Slide, SlideSize, WhiteboardId};
use plenary_directory::state::{NewSlide, State, WhiteboardCommand, WhiteboardRejection};
use serde_json::{Value, json};

use super::may_present;
use super::routes::read_number;
use crate::auth::Action;
use crate::features::files::media_types::by_signature;
use crate::features::files::upload::{UploadBody, form_boundary, malformed_form, too_many};
use crate::features::whiteboards::routes::{find, propose, respond};
use crate::features::whiteboards::view::WhiteboardView;
use crate::http::access::find_state;
use crate::http::caller::IdInMeeting;
use crate::http::envelope::RequestContext;
use crate::http::fields::Fields;
use crate::http::participation::ParticipantRequest;
use crate::http::path::Path;
use crate::http::problem::{Code, Problem};
use crate::http::query::{Parameters, parameters};
use crate::http::response::ApiResponse;
use crate::http::revision::Consistency;

/// The formats that browsers can encode, and that composites and live streams can decode.
const IMAGE_TYPES: [&str; 3] = ["image/webp", "image/jpeg", "image/png"];

/// How many bytes a form may have beside its images: the text, the headers and the boundaries.
const BESIDE_IMAGES_MAX: u64 = 20_000;

/// The content of a page's form.
struct Form {
    media_type: &'static str,
    small: Bytes,
    large: Bytes,
    text: String,
}

pub(super) async fn add(
    IdInMeeting(id): IdInMeeting<WhiteboardId>,
    request: ParticipantRequest,
    Path((_, _, page)): Path<(String, String, String)>,
    query: Parameters,
    Extension(context): Extension<RequestContext>,
    UploadBody { headers, body }: UploadBody,
) -> Result<ApiResponse<Option<WhiteboardView>>, Problem> {
    let (pages, width, height) = parameters(query, read_query)?;
    let page = page.parse().ok().filter(|page| (1..=pages).contains(page)).ok_or_else(|| {
        let message = format!("the page in the path must be a number from 1 to `pages`, which is {pages}");
        Problem::of_field(Code::ValidationFailed, "page", "out_of_range", message)
    })?;
    let (app, meeting, whiteboard) = (&request.app, request.id, id.ok_or(WhiteboardRejection::NotFound)?);
    // Another node may have just stored the previous page.
    let state = find_state(app, Consistency::Local, |state| check(&request, state, whiteboard, page, pages)).await?;
    let uploader = request.participant(&state).map(|me| me.id);
    drop(state);
    request.check_size(0)?;
    let sender = uploader.map_or_else(|| meeting.to_string(), |me| me.to_string());
    let _place = app.uploads.take(sender).map_err(too_many)?;
    let _lease = app.settings.transfers.reserve(SlideSize::Small.bytes_max() + SlideSize::Large.bytes_max());
    let boundary = form_boundary(&headers)?.ok_or_else(|| {
        let message = "send a form (`multipart/form-data`) with the fields `small`, `large` and `text`";
        Problem::of_field(Code::ValidationFailed, "Content-Type", "invalid", message)
    })?;
    let Form { media_type, small, large, text } = read_form(body, boundary).await?;
    request.check_size(small.len().max(large.len()) as u64)?;
    let store = |image: Bytes| {
        let size = image.len() as u64;
        app.services.storage.write(stream::iter([Ok(image)]).boxed(), Some(size))
    };
    let (small, large) = tokio::try_join!(store(small), store(large))?;
    // Include the content in the idempotency check.
    context.hash_content(&[&small.sha256[..], &large.sha256[..], text.as_bytes()].concat());
    let (slide, media_type) = (Slide { width, height, text }, media_type.to_owned());
    let slide = Arc::new(NewSlide { page, pages, slide, media_type, small: Arc::new(small), large: Arc::new(large) });
    let command =
        WhiteboardCommand::AddSlide { meeting, whiteboard, uploader, slide, quota: app.settings.storage_quota };
    let revision = propose(&request, command).await?;
    Ok(respond(&request, revision, whiteboard).with_message("Slide added"))
}

/// Checks that the caller may add this page now, before its images are read.
fn check(request: &ParticipantRequest, state: &State, id: WhiteboardId, page: u16, pages: u16) -> Result<(), Problem> {
    request.check_in(state, Action::TakePart)?;
    let (deck, viewer) = (find(request, state, Some(id))?, request.viewer(state));
    deck.slides.as_ref().ok_or(WhiteboardRejection::NotSlides)?;
    if !may_present(state, &viewer, deck) {
        return Err(WhiteboardRejection::NotPresenter.into());
    }
    Ok(state.check_new_slide(request.id, id, viewer.participant, page, pages)?)
}

async fn read_form(body: Body, boundary: String) -> Result<Form, Problem> {
    let (small_max, large_max) = (SlideSize::Small.bytes_max(), SlideSize::Large.bytes_max());
    let limits = SizeLimit::new()
        .whole_stream(small_max + large_max + BESIDE_IMAGES_MAX)
        .for_field("small", small_max)
        .for_field("large", large_max)
        .for_field("text", SLIDE_TEXT_MAX as u64);
    let mut form =
        Multipart::with_constraints(body.into_data_stream(), boundary, Constraints::new().size_limit(limits));
    let (mut small, mut large, mut text, mut has_begun) = (Bytes::new(), Bytes::new(), Bytes::new(), false);
    while let Some(field) = form.next_field().await.map_err(|error| unreadable(&error, has_begun))? {
        has_begun = true;
        let content = match field.name() {
            Some("small") => &mut small,
            Some("large") => &mut large,
            Some("text") => &mut text,
            _ => continue,
        };
        *content = field.bytes().await.map_err(|error| unreadable(&error, has_begun))?;
    }
    let invalid = |name: &str, fault: &str| {
        Problem::of_field(Code::ValidationFailed, name, "invalid", format!("the form's field `{name}` must be {fault}"))
    };
    let media_type = by_signature(&small).filter(|found| IMAGE_TYPES.contains(found));
    let media_type = media_type.ok_or_else(|| invalid("small", "a WebP, JPEG or PNG image"))?;
    if by_signature(&large) != Some(media_type) {
        return Err(invalid("large", "an image in the same format as `small`"));
    }
    let text = String::from_utf8(text.into()).map_err(|_| invalid("text", "in UTF-8"))?;
    Ok(Form { media_type, small, large, text })
}

fn unreadable(error: &multer::Error, has_begun: bool) -> Problem {
    if !matches!(error, multer::Error::FieldSizeExceeded { .. } | multer::Error::StreamSizeExceeded { .. }) {
        return malformed_form(error, has_begun);
    }
    let (small, large) = (SlideSize::Small.bytes_max(), SlideSize::Large.bytes_max());
    let message = format!(
        "the slide is too large: send at most {small} bytes in `small`, {large} in `large` and {SLIDE_TEXT_MAX} in `text`"
    );
    Problem::of_field(Code::PayloadTooLarge, "body", "too_large", message)
}

/// Reads the number of pages in the document, and this page's width and height.
pub(super) fn read_query(fields: &mut Fields<'_>) -> Option<(u16, u16, u16)> {
    fields.about("pages", "Required. The number of pages in the document, which is the same for each of them.");
    fields.about("width", "Required. The page's width on the whiteboard.");
    fields.about("height", "Required. The page's height on the whiteboard.");
    let [pages, width, height] =
        [("pages", SLIDES_MAX), ("width", SLIDE_SIDE), ("height", SLIDE_SIDE)].map(|(name, max)| {
            let number = read_number(fields, name, max);
            fields.require(name, number)
        });
    Some((pages?, width?, height?))
}

pub(super) fn form_schema() -> Value {
    let image = |usage: &str, size: SlideSize| {
        let description = format!("{usage}, of at most {} bytes.", size.bytes_max());
        json!({"type": "string", "format": "binary", "description": description})
    };
    let text = format!("The page's text for screen readers, of at most {SLIDE_TEXT_MAX} bytes.");
    let properties = json!({
        "small": image("The page as a WebP, JPEG or PNG image", SlideSize::Small),
        "large": image("A sharper image in the same format", SlideSize::Large),
        "text": {"type": "string", "description": text},
    });
    json!({"type": "object", "properties": properties, "required": ["small", "large"]})
}
