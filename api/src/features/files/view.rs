//! The JSON representation of files.

use plenary_directory::model::{self, File, MessageId, ParticipantId, Timestamp};
use plenary_directory::state::State;
use plenary_protocol::FileInfo;
use schemars::JsonSchema;
use serde::Serialize;

use super::names::hex;

/// A file's metadata as clients receive it.
pub(crate) fn file_of(file: &model::FileInfo) -> FileInfo {
    let model::FileInfo { id, name, media_type, size } = file;
    FileInfo { id: id.to_string(), name: name.clone(), media_type: media_type.clone(), size: *size }
}

/// An uploaded file.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct SharedFile {
    #[serde(flatten)]
    info: FileInfo,
    /// The SHA-256 hash of the content, in hexadecimal.
    sha256: Option<String>,
    uploaded_at: Timestamp,
    participant_id: ParticipantId,
    participant_name: Option<String>,
    /// Present, and `true`, if a guest uploaded the file.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    unverified: bool,
    /// The chat message that contains the file; `null` until it is sent.
    message_id: Option<MessageId>,
}

impl SharedFile {
    pub(crate) fn new(state: &State, file: &File) -> Self {
        let message = file.message.and_then(|sequence| state.message_at(file.meeting, sequence));
        Self {
            info: file_of(&file.info),
            sha256: state.file_content(file).map(|content| hex(&content.sha256)),
            uploaded_at: file.uploaded_at,
            participant_id: file.participant,
            participant_name: state.participant_name(file.meeting, file.participant),
            unverified: state.is_unverified(file.meeting, file.participant),
            message_id: message.map(|message| message.id),
        }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct FileList {
    pub(crate) files: Vec<SharedFile>,
    /// The size limit for the next upload.
    pub(crate) max_file_bytes: u64,
    /// The meeting's remaining storage; `null` if it is unlimited.
    pub(crate) free_bytes: Option<u64>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct UploadedFiles {
    /// The uploaded files. An entry is `null` if the file was deleted during the request.
    pub(crate) files: Vec<Option<SharedFile>>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct DownloadLink {
    /// The download URL, which works without a token.
    pub(crate) url: String,
    pub(crate) expires_at: Timestamp,
}
