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
    let (meeting, (sent, problem)) = (call.meeting()?.ok_or_else(Failure::no_meeting)?, read(body).await?);
    let too_many =
        (sent.len() > DOCUMENTS_MAX).then(|| format!("a request can have at most {DOCUMENTS_MAX} documents"));
    if let Some(problem) = problem.or(too_many) {
        return Err(Failure::new("validationError", problem));
    }
    let sent = NewDocuments::new(sent);
    let (documents, downloadable) = (sent.names(), sent.downloadable(&call.app));
    if documents.is_empty() {
        return Err(Failure::invalid("modules/module/document", "is required in the body"));
    }
    let command = Command::Platform(PlatformCommand::AddDocuments { meeting, documents, downloadable });
    let too_many = || Some(format!("at most {DOCUMENTS_MAX} documents can wait for a host: send fewer"));
    let added = call.integration.propose(&call.app, meeting, command).await;
    added.map_err(|problem| problem.with_cause(Rejection::TooLarge, too_many))?;
    sent.load(&call.app, &call.integration.key, meeting).await;
    Ok(Xml::success().text("message", "The documents are being added."))
}

/// The documents of `create`. They never stop a class: one failed document stands for those that don't fit or can't be read.
pub(super) async fn of_new_meeting(call: &Call, body: Body) -> Result<NewDocuments, Failure> {
    let (mut sent, mut problem) = read(body).await?;
    if let Some(url) = call.text("preUploadedPresentation") {
        let name = call.text("preUploadedPresentationName").map_or_else(|| file_name(url), str::to_owned);
        sent.insert(0, SentDocument { name, source: Source::Url(url.to_owned()), is_downloadable: false });
    }
    let mut name = String::new();
    if sent.len() + usize::from(problem.is_some()) > DOCUMENTS_MAX {
        let rest = sent.split_off(DOCUMENTS_MAX - 1);
        problem =
            Some(format!("the platform has sent too many files at once, so the last {} are left out", rest.len()));
        name = rest.into_iter().next().map(|first| first.name).unwrap_or_default();
    }
    sent.extend(problem.map(|problem| SentDocument { name, source: Source::Missing(problem), is_downloadable: false }));
    Ok(NewDocuments::new(sent))
}

/// The documents in a body, beginning with the one to show, and the reason if there were more.
async fn read(body: Body) -> Result<(Vec<SentDocument>, Option<String>), Failure> {
    static QUEUE: LazyLock<Background> = LazyLock::new(Background::default);
    let (mut chunks, mut xml, mut is_cut) = (body.into_data_stream(), Vec::new(), false);
    while !is_cut && let Some(chunk) = chunks.next().await {
        // The platform can repeat the call, which it could not if the meeting existed.
        let chunk =
            chunk.map_err(|_| Failure::new("validationError", "the request body is incomplete: send it again"))?;
        // Growing in steps would copy a large body several times. Unused capacity takes no memory.
        if xml.len() > PIECE_BYTES {
            xml.reserve_exact(BODY_BYTES_MAX - xml.len());
        }
        let room = BODY_BYTES_MAX - xml.len();
        is_cut = chunk.len() > room;
        xml.extend_from_slice(&chunk[..chunk.len().min(room)]);
    }
    let is_small = xml.len() <= PIECE_BYTES;
    let mut work = move || {
        let mut documents = Vec::new();
        let problem = match parse(&mut xml, &mut documents) {
            _ if is_cut => Some(format!("is larger than {}: send URLs", shown_size(BODY_BYTES_MAX as u64))),
            Err(error) => Some(format!("is not a valid list of documents: {error}")),
            Ok(()) => None,
        };
        (documents, problem.map(|problem| format!("the request body {problem}")))
    };
    Ok(if is_small { work() } else { QUEUE.run(work).await? })
}

/// The parser takes only UTF-8, but a file name in another encoding must not stop a class. A lossy copy could triple the body.
fn mask_invalid_bytes(mut rest: &mut [u8]) {
    while let Err(error) = str::from_utf8(rest) {
        rest = &mut rest[error.valid_up_to()..];
        rest[0] = b'_';
    }
}

fn parse(xml: &mut [u8], documents: &mut Vec<SentDocument>) -> Result<(), Box<dyn Error>> {
    mask_invalid_bytes(xml);
    let mut reader = Reader::from_reader(&*xml);
    reader.config_mut().expand_empty_elements = true;
    let (mut open, mut elements) = (None::<OpenDocument>, 0);
    loop {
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
            Event::Eof => return Ok(()),
            _ => {}
        }
    }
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
        let name = attribute(element, "filename").or_else(|| attribute(element, "name"));
        let name = name.unwrap_or_else(|| file_name(url.as_deref().unwrap_or_default()));
        let is_on = |name| attribute(element, name).is_some_and(|value| value.eq_ignore_ascii_case("true"));
        let source = url.map_or(Source::Content(Vec::new()), Source::Url);
        let document = SentDocument { name, source, is_downloadable: is_on("downloadable") };
        Self { document, is_first: is_on("current"), rest: Vec::new() }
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

fn file_name(url: &str) -> String {
    let file = url.split('?').next().and_then(|path| path.rsplit('/').next()).unwrap_or_default();
    percent_decode_str(file).decode_utf8_lossy().into_owned()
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
        let mut documents = Vec::new();
        parse(&mut xml, &mut documents).unwrap();
        assert_eq!(documents[0].name, "Gr__e.pdf");
    }
}
