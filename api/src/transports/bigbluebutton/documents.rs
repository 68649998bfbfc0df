//! The documents in the body of `create` and `insertDocument`. The checksum does not cover the body.

use std::error::Error;
use std::sync::LazyLock;

use axum::body::Body;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use futures_util::StreamExt;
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
use crate::limits::background::Background;

/// Room for the largest document in Base64, with line breaks.
const BODY_BYTES_MAX: usize = DOCUMENT_BYTES_MAX / 5 * 7;

/// The maximum number of elements in a body, and of bytes in a tag. The parser remembers each open tag.
const ELEMENTS_MAX: usize = 1_000;
const TAG_BYTES_MAX: usize = 16 * 1024;

/// Base64 is decoded in pieces of this many bytes, so that no copy of a whole document is needed.
const PIECE_BYTES: usize = 64 * 1024;

const NO_CONTENT: &str = "a `document` needs a `url`, or content in Base64";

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
    static QUEUE: LazyLock<Background> = LazyLock::new(Background::default);
    let failure = |problem: String| Failure::new("validationError", format!("the request body {problem}"));
    let too_large =
        || failure(format!("is incomplete or larger than {}: send URLs", shown_size(BODY_BYTES_MAX as u64)));
    let (mut chunks, mut xml) = (body.into_data_stream(), Vec::new());
    while let Some(chunk) = chunks.next().await {
        let chunk = chunk.ok().filter(|chunk| xml.len() + chunk.len() <= BODY_BYTES_MAX).ok_or_else(too_large)?;
        // Growing in steps would copy a large body several times. Unused capacity takes no memory.
        if xml.len() > PIECE_BYTES {
            xml.reserve_exact(BODY_BYTES_MAX - xml.len());
        }
        xml.extend_from_slice(&chunk);
    }
    let is_small = xml.len() <= PIECE_BYTES;
    let mut work =
        move || parse(&mut xml).map_err(|error| failure(format!("is not a valid list of documents: {error}")));
    Ok(NewDocuments::new(if is_small { work()? } else { QUEUE.run(work).await?? }))
}

/// The parser takes only UTF-8, but a file name in another encoding must not stop a class. A lossy copy could triple the body.
fn mask_invalid_bytes(mut rest: &mut [u8]) {
    while let Err(error) = str::from_utf8(rest) {
        rest = &mut rest[error.valid_up_to()..];
        rest[0] = b'_';
    }
}

fn parse(xml: &mut [u8]) -> Result<Vec<SentDocument>, Box<dyn Error>> {
    mask_invalid_bytes(xml);
    let mut reader = Reader::from_reader(&*xml);
    reader.config_mut().expand_empty_elements = true;
    let (mut documents, mut open, mut elements) = (Vec::new(), None::<OpenDocument>, 0);
    while documents.len() <= DOCUMENTS_MAX {
        #[expect(clippy::wildcard_enum_match_arm, reason = "nothing else belongs to a document")]
        match reader.read_event()? {
            Event::Start(element) => {
                elements += 1;
                if elements > ELEMENTS_MAX || element.len() > TAG_BYTES_MAX {
                    return Err(
                        format!("it can have {ELEMENTS_MAX} elements, with tags of {TAG_BYTES_MAX} bytes").into()
                    );
                }
                if element.name().as_ref() == "document" {
                    open = Some(OpenDocument::new(&element));
                }
            }
            Event::Text(part) => open.as_mut().map_or(Ok(()), |open| open.append(part.as_bytes()))?,
            Event::CData(part) => open.as_mut().map_or(Ok(()), |open| open.append(part.as_bytes()))?,
            Event::End(_) => {
                let Some(OpenDocument { document, is_first, rest }) = open.take() else { continue };
                if !rest.is_empty() {
                    return Err(NO_CONTENT.into());
                }
                documents.insert(if is_first { 0 } else { documents.len() }, document);
            }
            Event::Eof if open.is_some() => return Err("a `document` is not closed".into()),
            Event::Eof => return Ok(documents),
            _ => {}
        }
    }
    Err(format!("it can have at most {DOCUMENTS_MAX}").into())
}

/// A `document` element whose end has not been read.
struct OpenDocument {
    document: SentDocument,
    is_first: bool,
    /// The characters of an incomplete group of Base64.
    rest: Vec<u8>,
}

impl OpenDocument {
    fn new(element: &BytesStart<'_>) -> Self {
        let url = attribute(element, "url");
        let file = url.as_ref().and_then(|url| url.split('?').next()?.rsplit('/').next()).unwrap_or_default();
        let name = attribute(element, "filename").or_else(|| attribute(element, "name"));
        let name = name.unwrap_or_else(|| percent_decode_str(file).decode_utf8_lossy().into_owned());
        let document = SentDocument { name, source: url.map_or(Source::Content(Vec::new()), Source::Url) };
        let is_first = attribute(element, "current").is_some_and(|value| value == "true");
        Self { document, is_first, rest: Vec::new() }
    }

    fn append(&mut self, base64: &[u8]) -> Result<(), &'static str> {
        let Source::Content(content) = &mut self.document.source else { return Ok(()) };
        content.reserve(base64.len() / 4 * 3 + 3);
        for piece in base64.chunks(PIECE_BYTES) {
            self.rest.extend(piece.iter().filter(|byte| !byte.is_ascii_whitespace()));
            let whole = self.rest.len() / 4 * 4;
            BASE64_STANDARD.decode_vec(&self.rest[..whole], content).map_err(|_| NO_CONTENT)?;
            self.rest.drain(..whole);
        }
        Ok(())
    }
}

fn attribute(element: &BytesStart<'_>, name: &str) -> Option<String> {
    let raw = element.try_get_attribute(name).ok()??.value;
    // Moodle does not escape its URL.
    Some(unescape(&raw).map_or_else(|_| raw.to_string(), String::from)).filter(|value| !value.is_empty())
}

#[cfg(test)]
mod tests {
    use super::parse;

    #[test]
    fn a_file_name_in_latin_1_does_not_refuse_the_documents() {
        let mut xml = *b"<modules><document name='Gr\xfc\xdfe.pdf'>JVBERi0=</document></modules>";
        assert_eq!(parse(&mut xml).unwrap()[0].name, "Gr__e.pdf");
    }
}
