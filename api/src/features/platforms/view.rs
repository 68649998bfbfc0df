//! What participants see of a platform's settings.

use plenary_directory::model::{FileId, MeetingId, Timestamp, WhiteboardId};
use plenary_directory::state::{Document, State};
use schemars::JsonSchema;
use serde::Serialize;

use super::documents::LOADING_TIME;

/// What a learning platform has sent for a running meeting. The lists are empty except for hosts and co-hosts.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct PlatformRoom {
    /// Text with the formatting of the chat. For hosts and co-hosts, it includes the platform's message to them.
    welcome: Option<String>,
    /// The parameters that the platform has set and that are not in force.
    unsupported: Vec<String>,
    /// The documents that have not been turned into slides, beginning with the one to show.
    documents: Vec<PlatformDocument>,
}

/// A PDF, picture or office document from a learning platform.
#[derive(Debug, Serialize, JsonSchema)]
struct PlatformDocument {
    id: FileId,
    name: String,
    status: DocumentStatus,
    /// Why it has failed.
    error: Option<String>,
    /// The whiteboard for its pages, which may not exist yet.
    deck: WhiteboardId,
    /// The platform wants the attendees to get the file.
    downloadable: bool,
}

/// Whether a document can be downloaded.
#[derive(Debug, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum DocumentStatus {
    Loading,
    Ready,
    Failed,
}

/// The whiteboard for the pages of a document.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct DocumentDeck {
    pub(super) id: WhiteboardId,
}

/// The id is fixed, so that several hosts can convert a document simultaneously, or continue each other's work.
pub(super) fn deck_of(document: FileId) -> WhiteboardId {
    WhiteboardId::from_uuid(document.uuid())
}

impl PlatformRoom {
    pub(super) fn new(state: &State, meeting: MeetingId, is_host: bool, now: Timestamp) -> Option<Self> {
        let settings = state.room_settings(meeting)?;
        let welcome = [settings.welcome.as_str(), if is_host { &settings.host_message } else { "" }].join("\n\n");
        let welcome = Some(welcome.trim().to_owned()).filter(|text| !text.is_empty());
        if !is_host {
            return Some(Self { welcome, unsupported: Vec::new(), documents: Vec::new() });
        }
        let view = |(id, document): (FileId, &Document)| {
            let (status, error) = match &document.error {
                _ if state.object(meeting, id).is_some() => (DocumentStatus::Ready, None),
                Some(error) => (DocumentStatus::Failed, Some(error.clone())),
                None if now < document.added_at.after(LOADING_TIME) => (DocumentStatus::Loading, None),
                None => (DocumentStatus::Failed, Some("the download was interrupted or is taking too long".to_owned())),
            };
            PlatformDocument {
                id,
                name: document.name.clone(),
                status,
                error,
                deck: deck_of(id),
                downloadable: document.is_downloadable,
            }
        };
        let documents = state.documents(meeting).map(view).collect();
        Some(Self { welcome, unsupported: settings.unsupported.clone(), documents })
    }
}
