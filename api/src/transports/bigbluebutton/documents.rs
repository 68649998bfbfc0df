//! The documents in the body of `create` and `insertDocument`. The checksum does not cover the body.

use std::error::Error;

use axum::body::{Body, to_bytes};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use percent_encoding::percent_decode_str;
use plenary_directory::state::{Command, DOCUMENTS_MAX, PlatformCommand, Rejection};
use quick_xml::Reader;
use quick_xml::escape::unescape;
use quick_xml::events::{BytesStart, Event};

use super::call::Call;
use super::failure::Failure;
use super::xml::Xml;
use crate::features::platforms::documents::{DOCUMENT_BYTES_MAX, NewDocuments, SentDocument, Source};
use crate::http::problem::shown_size;

/// Room for the largest document in Base64, with line breaks.
const BODY_BYTES_MAX: usize = DOCUMENT_BYTES_MAX / 5 * 7;

pub(super) async fn insert(call: &Call, body: Body) -> Result<Xml, Failure> {
    let (meeting, sent) = (call.meeting()?.ok_or_else(Failure::no_meeting)?, read(body).await?);
    let documents = sent.names();
    if documents.is_empty() {
        return Err(Failure::invalid("modules/module/document", "is required in the body"));
    }
    let command = Command::Platform(PlatformCommand::AddDocuments { meeting, documents });
    let too_many = || Some(format!("at most {DOCUMENTS_MAX} documents can wait for a host: send fewer"));
    let added = call.integration.propose(&call.app, meeting, command).await;
    added.map_err(|problem| problem.with_cause(Rejection::TooLarge, too_many))?;
    sent.load(&call.app, &call.integration.key, meeting).await;
    Ok(Xml::success().text("message", "The documents are being added."))
}

/// The documents in a body, beginning with the one to show.
pub(super) async fn read(body: Body) -> Result<NewDocuments, Failure> {
    let failure = |problem: String| Failure::new("validationError", format!("the request body {problem}"));
    let too_large = |_| format!("is incomplete or larger than {}: send URLs", shown_size(BODY_BYTES_MAX as u64));
    let xml = to_bytes(body, BODY_BYTES_MAX).await.map_err(too_large).map_err(failure)?;
    parse(&xml).map(NewDocuments::new).map_err(|error| failure(format!("is not a valid list of documents: {error}")))
}

fn parse(xml: &[u8]) -> Result<Vec<SentDocument>, Box<dyn Error>> {
    let mut reader = Reader::from_reader(xml);
    reader.config_mut().expand_empty_elements = true;
    let (mut documents, mut open, mut text) = (Vec::new(), None, Vec::new());
    while documents.len() <= DOCUMENTS_MAX {
        #[expect(clippy::wildcard_enum_match_arm, reason = "nothing else belongs to a document")]
        match reader.read_event()? {
            Event::Start(element) if element.name().as_ref() == b"document" => {
                (open, text) = (Some(element), Vec::new())
            }
            Event::Text(part) => text.extend_from_slice(&part),
            Event::CData(part) => text.extend_from_slice(&part),
            Event::End(_) => {
                let Some(element) = open.take() else { continue };
                text.retain(|byte| !byte.is_ascii_whitespace());
                let is_first = attribute(&element, "current").is_some_and(|value| value == "true");
                documents.insert(if is_first { 0 } else { documents.len() }, document(&element, &text)?);
            }
            Event::Eof if open.is_some() => return Err("a `document` is not closed".into()),
            Event::Eof => return Ok(documents),
            _ => {}
        }
    }
    Err(format!("it can have at most {DOCUMENTS_MAX}").into())
}

fn document(element: &BytesStart<'_>, base64: &[u8]) -> Result<SentDocument, &'static str> {
    let name = attribute(element, "filename").or_else(|| attribute(element, "name"));
    let Some(url) = attribute(element, "url") else {
        let content = BASE64_STANDARD.decode(base64).map_err(|_| "a `document` needs a `url`, or content in Base64")?;
        return Ok(SentDocument { name: name.unwrap_or_default(), source: Source::Content(content) });
    };
    let file = url.split('?').next().and_then(|path| path.rsplit('/').next()).unwrap_or_default();
    let name = name.unwrap_or_else(|| percent_decode_str(file).decode_utf8_lossy().into_owned());
    Ok(SentDocument { name, source: Source::Url(url) })
}

fn attribute(element: &BytesStart<'_>, name: &str) -> Option<String> {
    let value = element.try_get_attribute(name).ok()??.value;
    let raw = String::from_utf8_lossy(&value);
    // Moodle does not escape its URL.
    Some(unescape(&raw).map_or_else(|_| raw.to_string(), String::from)).filter(|value| !value.is_empty())
}
