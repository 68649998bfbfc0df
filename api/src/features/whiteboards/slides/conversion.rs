//! `/api/meeting/:meeting_id/slide-conversion`: turns an office document into a PDF for its sender. Nothing is stored.

use std::io;
use std::time::Duration;

use axum::body::Body;
use axum::http::header::{CONTENT_LENGTH, CONTENT_TYPE};
use axum::response::IntoResponse;
use futures_util::StreamExt;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use plenary_directory::model::MeetingStatus;
use plenary_directory::state::Rejection;
use schemars::JsonSchema;
use serde::Serialize;

use crate::app::App;
use crate::auth::Action;
use crate::features::files::upload::{UploadBody, too_many};
use crate::http::cors::REPLACED_FONTS;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::participation::ParticipantRequest;
use crate::http::problem::{Code, Problem, shown_size};
use crate::http::response::{ApiResponse, FileResponse};
use crate::ports::converter::{ConversionError, Converted, Converter, NO_CONVERTER};
use crate::transfers::Transfer;

/// The web client has the same limit for a PDF.
const DOCUMENT_BYTES_MAX: u64 = 100_000_000;

const PDF: &str = "application/pdf";

/// What this node converts.
#[derive(Debug, Serialize, JsonSchema)]
struct SlideConversion {
    /// The maximum size of an office document; `null` if this node has no converter.
    max_bytes: Option<u64>,
}

pub(crate) fn endpoints() -> [Endpoint; 2] {
    const PATH: &str = "/api/meeting/{meeting_id}/slide-conversion";
    let take_part = Access::Member(Action::TakePart);
    [
        Endpoint::get(PATH, "Ask whether office documents can be converted", take_part, read),
        Endpoint::post(PATH, "Convert an office document to PDF", take_part, convert).takes_file().media_types(&[PDF]).description(
            "For those who may add slides. Takes presentations and texts of PowerPoint, Word and LibreOffice, if the \
             operator has installed LibreOffice. That can take 85 s. The header `Plenary-Replaced-Fonts` \
             lists the fonts that the server lacks, percent-encoded and separated by commas.",
        ),
    ]
}

fn converter(app: &App) -> Option<&dyn Converter> {
    app.settings.converter.as_deref().filter(|converter| converter.is_available())
}

fn max_bytes(app: &App) -> u64 {
    app.settings.largest_file.min(DOCUMENT_BYTES_MAX)
}

async fn read(request: ParticipantRequest) -> Result<ApiResponse<SlideConversion>, Problem> {
    request.check(Action::TakePart).await?;
    let max_bytes = converter(&request.app).map(|_| max_bytes(&request.app));
    Ok(ApiResponse::without_revision(SlideConversion { max_bytes }))
}

async fn convert(request: ParticipantRequest, UploadBody { body, .. }: UploadBody) -> Result<FileResponse, Problem> {
    let (app, state) = (&request.app, request.check(Action::TakePart).await?);
    if state.meeting(request.id).is_some_and(|meeting| meeting.status == MeetingStatus::Ended) {
        return Err(Rejection::MeetingEnded.into());
    }
    let me = request.participant(&state).map(|me| me.id);
    if !request.viewer(&state).is_host {
        state.check_presenting(request.id, me.ok_or_else(|| request.not_connected())?)?;
    }
    drop(state);
    let converter = converter(app).ok_or_else(|| Problem::new(Code::UnsupportedMediaType, NO_CONVERTER))?;
    request.check_size(0)?;
    let _place = app.uploads.take(me.map_or_else(|| request.id.to_string(), |me| me.to_string())).map_err(too_many)?;
    let (limit, mut size) = (max_bytes(app), 0);
    let file = body.into_data_stream().map(move |chunk| {
        let chunk = chunk.map_err(io::Error::other)?;
        size += chunk.len() as u64;
        if size > limit { Err(io::ErrorKind::FileTooLarge.into()) } else { Ok(chunk) }
    });
    let Converted { pdf, size, replaced_fonts } =
        converter.convert(file.boxed()).await.map_err(|error| problem(error, limit))?;
    let lease = app.settings.transfers.admit(&request.id, Transfer::Export)?;
    let fonts =
        Vec::from_iter(replaced_fonts.iter().map(|font| utf8_percent_encode(font, NON_ALPHANUMERIC).to_string()));
    let headers =
        [(CONTENT_TYPE, PDF.to_owned()), (CONTENT_LENGTH, size.to_string()), (REPLACED_FONTS, fonts.join(","))];
    Ok(FileResponse::new((headers, Body::from_stream(lease.for_stream(pdf))).into_response()))
}

fn problem(error: ConversionError, limit: u64) -> Problem {
    let of_file = |code, fault| Problem::of_field(code, "file", fault, error.to_string());
    match &error {
        ConversionError::OtherType => of_file(Code::UnsupportedMediaType, "other_type"),
        ConversionError::Encrypted => of_file(Code::ValidationFailed, "encrypted"),
        ConversionError::Damaged => of_file(Code::ValidationFailed, "damaged"),
        ConversionError::Equations => of_file(Code::ValidationFailed, "equations"),
        ConversionError::TooSlow => of_file(Code::ValidationFailed, "too_slow"),
        ConversionError::Busy => {
            Problem { retry_after: Some(Duration::from_mins(1)), ..Problem::new(Code::NodeFull, error.to_string()) }
        }
        ConversionError::Upload(cause) if cause.kind() == io::ErrorKind::FileTooLarge => {
            let message = format!("the file is larger than {}: export it as a PDF", shown_size(limit));
            Problem::of_field(Code::PayloadTooLarge, "file", "too_large", message)
        }
        ConversionError::Upload(_) => Problem::of_field(
            Code::ValidationFailed,
            "file",
            "incomplete",
            "the upload was interrupted: send the file again",
        ),
        ConversionError::Node(_) => {
            tracing::warn!(%error, "could not convert an office document");
            Problem::internal()
        }
    }
}
