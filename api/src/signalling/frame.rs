//! Parses the frames of clients. Errors name the invalid field and the fix. This module has no I/O.

use plenary_directory::model::ParticipantId;
use plenary_input::json::{Document, exact_text, parse as parse_json};
use plenary_input::spelling::nearest_name;
use plenary_protocol::{
    ErrorCode, FieldError, Interest, ProtocolError, Reply, Request, RequestFrame, VERSION, VideoInterest, accept,
};
use serde_json::Value;

use super::wire::{error, field_error};
use crate::http::fields::as_integer;
use crate::input::misnamed;

/// The maximum number of video tracks in an `interest` request.
const MAX_TRACKS: usize = 64;

/// Validates an `interest` request.
pub(super) fn check_interest(interest: &Interest) -> Result<(), ProtocolError> {
    let VideoInterest::Tracks { tracks } = &interest.video else { return Ok(()) };
    if tracks.len() > MAX_TRACKS {
        let message = format!("`video.tracks` has {} tracks: send at most {MAX_TRACKS}", tracks.len());
        return Err(field_error(ErrorCode::InvalidField, "video.tracks", "too_many", message));
    }
    for (index, wanted) in tracks.iter().enumerate() {
        if wanted.participant.parse::<ParticipantId>().is_err() {
            let path = format!("video.tracks.{index}.participant");
            let message = format!("`{path}` is not a participant id: take it from the roster");
            return Err(field_error(ErrorCode::InvalidField, &path, "invalid", message));
        }
    }
    Ok(())
}

/// Parses a frame. `sender` is known only after the join. The error includes the request id, or 0 if it is unreadable.
pub(super) fn parse(text: &str, sender: Option<ParticipantId>) -> Result<RequestFrame, (u64, ProtocolError)> {
    let document = parse_json(text.trim_start_matches('\u{feff}')).map_err(|fault| {
        let message = format!("the message {fault}: send one JSON object in each text frame");
        (0, error(ErrorCode::MalformedMessage, message))
    })?;
    let Document { value: plain, written } = document;
    let body = written.as_ref().and_then(|written| exact_body(&plain, written));
    let mut value = match written {
        Some(written) => with_plain_numbers(written, &plain),
        None => plain,
    };
    let [version, number] = ["v", "id"].map(|name| value.get(name).and_then(as_integer));
    let id = number.unwrap_or(0);
    let missing = |field: &str, what: &str| {
        let fault = if value.get(field).is_none_or(Value::is_null) { "is missing" } else { "is invalid" };
        let message = format!("`{field}` {fault}: {what}");
        (id, field_error(ErrorCode::MalformedMessage, field, "invalid", message))
    };
    if version != Some(u64::from(VERSION)) {
        let message = format!("`v` must be {VERSION}, the supported protocol version");
        return Err((id, field_error(ErrorCode::UnsupportedVersion, "v", "unsupported", message)));
    }
    if number.is_none() {
        return Err(missing("id", "send a positive integer that increases with each request"));
    }
    let Some(kind) = value.get("type").and_then(Value::as_str) else {
        return Err(missing("type", "send the type of the request, such as \"join\""));
    };
    let kind = kind.to_owned();
    (value["v"], value["id"]) = (VERSION.into(), id.into());
    accept(&mut value).map_err(|FieldError { path, code, message }| {
        (
            id,
            field_error(
                ErrorCode::MalformedMessage,
                &path,
                &code,
                format!("the `{kind}` request is invalid: {message}"),
            ),
        )
    })?;
    check_recipient(&value, sender).map_err(|fault| (id, fault))?;
    if let (Some(body), "rest") = (body, value["type"].as_str().unwrap_or_default()) {
        value["body"] = body.into();
    }
    serde_json::from_value(value).map_err(|fault| {
        let fault = fault.to_string();
        if fault.starts_with("unknown variant") && fault.contains(&format!("`{kind}`")) {
            // serde's message lists all valid types in backticks, after the unknown one.
            let hint = match nearest_name(&kind, fault.split('`').skip(3).step_by(2)) {
                Some(meant) => format!("did you mean `{meant}`?"),
                None => "see the list of requests in the documentation".to_owned(),
            };
            let message = format!("`type` {kind:?} is not a known request type: {hint}");
            return (id, field_error(ErrorCode::UnknownType, "type", "unknown", message));
        }
        (id, error(ErrorCode::MalformedMessage, format!("the `{kind}` request is invalid: {fault}")))
    })
}

/// Rejects a request that seems to be meant for one participant but has no `to`.
fn check_recipient(request: &Value, sender: Option<ParticipantId>) -> Result<(), ProtocolError> {
    let fields = request.as_object().filter(|_| request["type"] == "typing" || request["type"] == "data");
    match fields.and_then(|fields| misnamed::recipient(fields, &["topic", "payload"], sender)) {
        Some(name) => Err(field_error(ErrorCode::InvalidField, name, "unknown_field", misnamed::recipient_fault(name))),
        None => Ok(()),
    }
}

/// Restores the parsed `elements` and `payload`, because their numbers must stay numbers in any notation.
fn with_plain_numbers(mut written: Value, plain: &Value) -> Value {
    for field in ["elements", "payload"] {
        if let Some(value) = plain.get(field) {
            written[field] = value.clone();
        }
    }
    written
}

/// Returns the body's original text if parsing would alter any of its numbers. The REST API then reads that text as if
/// it had arrived over HTTP.
fn exact_body(plain: &Value, written: &Value) -> Option<String> {
    let (plain, written) = (plain.get("body")?, written.get("body")?);
    (plain != written && !plain.is_string()).then(|| exact_text(plain, written))
}

/// The immediate reply to requests that viewers are not allowed to make. `None` if the request is allowed.
pub(super) fn reply_to_viewer(request: &Request) -> Option<Reply> {
    let is_participation = matches!(
        request,
        Request::Hand { .. }
            | Request::Attributes { .. }
            | Request::Typing { .. }
            | Request::RealTimeText(_)
            | Request::Data { .. }
            | Request::E2ee { .. }
            | Request::Draw { .. }
            | Request::EditNotes(_)
            | Request::TurnSlide { .. }
    );
    if is_participation {
        let message =
            "viewers can't raise their hand, write, draw, present or have attributes: join without `audience`";
        return Some(Reply::Error(error(ErrorCode::AccessDenied, message)));
    }
    #[expect(clippy::wildcard_enum_match_arm, reason = "only these requests have tracks")]
    let tracks = match request {
        Request::Offer { tracks, .. } => tracks.len(),
        Request::Publish { tracks } if tracks.is_empty() => return Some(Reply::Ok),
        Request::Publish { tracks } => tracks.len(),
        _ => 0,
    };
    let message = "viewers can't publish: leave `tracks` empty, or join without `audience`";
    (tracks > 0).then(|| Reply::Error(field_error(ErrorCode::AccessDenied, "tracks", "not_allowed", message)))
}
