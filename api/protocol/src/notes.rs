//! Wire types for shared notes, shared by REST and signalling.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The shared notes of one room and one occurrence.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct NotesInfo {
    /// The id of the notes.
    pub id: String,
    /// When the notes were first opened, as an RFC 3339 time in UTC.
    pub created_at: String,
    /// The notes are on the stage of their room.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub shown: bool,
    /// The id of the breakout room. Absent for the main room.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub room: Option<String>,
    /// The name of the breakout room.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub room_name: Option<String>,
}

/// A change to shared notes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct NotesEdit {
    /// The id of the notes, from `notes_update`.
    pub notes: String,
    /// A number that the client raises with each edit. `saved` in `notes_update` refers to it.
    pub sequence: u32,
    /// A Yjs update in encoding 1, as base64, of at most 128 KiB. It changes the `Y.Text` called `notes`. What the node
    /// already has is skipped, and so is what other people have inserted.
    pub update: String,
    /// Also take what other people have inserted and the node lacks. It then counts as the sender's. This is the way
    /// out of `NOTES_BEHIND` when their unsaved text was lost with a node.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub fill_gaps: bool,
}

/// News about the shared notes that a client has open.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct NotesUpdate {
    /// The id of the notes.
    pub notes: String,
    /// A Yjs update in encoding 1, as base64. It can repeat what the client has.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub update: Option<String>,
    /// Present once after each `open_notes`, when the client has received the whole document.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub synced: Option<NotesSynced>,
    /// The edits since `open_notes` up to this `sequence` survive the loss of any node, unless they were refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub saved: Option<u32>,
    /// How often somebody's text was erased. When this rises, clear the undo history, which can hold that text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub erasures: Option<u32>,
}

/// What a client needs to edit shared notes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct NotesSynced {
    /// The first of the participant's 1,048,576 Yjs client ids. Give each new `Y.Doc` a random one of them.
    pub first_client_id: u64,
    /// The node's Yjs state vector, as base64.
    pub state_vector: String,
}
