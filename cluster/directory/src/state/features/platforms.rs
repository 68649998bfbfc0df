//! The rooms of learning platforms. A room is a name that an application has chosen, and it gets a new meeting each
//! time it is opened.
//!
//! [`RoomSettings`] and documents last only while the meeting runs, and callbacks until they are delivered. The
//! [`PlatformMeeting`] stays in memory like the records of recordings, so that listing those opens no archive.

pub(crate) mod callbacks;
pub(crate) mod documents;
mod privacy;
mod rooms;

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::format::{enum_layout, struct_layout};
use crate::model::{Author, FileId, MeetingId, StorageQuota, StoredObject, TenantId, Timestamp, UserId};
use crate::state::{Applied, FeatureCommand, Growth, Hooks, NewMeeting, Properties, Rejection, State};
use callbacks::CallbackKind;

/// The maximum size of a meeting's metadata in bytes. Moodle sends about 600.
pub const PLATFORM_METADATA_BYTES_MAX: usize = 4 * 1024;

pub(crate) const HOOKS: Hooks = Hooks { due: rooms::overrun, ..Hooks::NONE };

/// An application with its tenant, and the name of one of its rooms.
pub(crate) type RoomKey = ((TenantId, UserId), String);

/// Links a meeting to the room for which it was created.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlatformMeeting {
    pub tenant: TenantId,
    pub application: UserId,
    pub room: String,
    /// Names and values that the platform reads back. They outlast the meeting's end only with a recording.
    pub metadata: Vec<(String, String)>,
    /// Whether playback links expire.
    pub is_protected: bool,
    /// The hash of the course to which the room belongs. It is the same in all meetings of a room.
    pub context: Option<String>,
}

/// What a platform has set for a running meeting, beyond the meeting's own settings.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct RoomSettings {
    /// These select a role in a signed request, and admit nobody on their own.
    pub attendee_password: String,
    pub moderator_password: String,
    pub guest_policy: GuestPolicy,
    /// Hosts can't turn recording on.
    pub forbids_recording: bool,
    pub return_url: Option<String>,
    pub welcome: String,
    /// Follows the welcome, for hosts only.
    pub host_message: String,
    /// The protective parameters that are not in force.
    pub unsupported: Vec<String>,
    /// When the meeting ends, even with people in it.
    pub ends_at: Option<Timestamp>,
    /// The URLs to call after the meeting.
    pub callbacks: Vec<(CallbackKind, String)>,
    /// For how many minutes the meeting may be empty before anyone has joined, and afterwards, if that is longer than usual.
    pub unused_minutes: u32,
    pub empty_minutes: u32,
    /// No document is downloadable, whatever it says itself.
    pub forbids_handouts: bool,
}

/// What happens to attendees whom the platform has not exempted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum GuestPolicy {
    #[default]
    Accept,
    Ask,
    Deny,
}

/// A command about the rooms of platforms.
#[derive(Debug, Clone, PartialEq)]
pub enum PlatformCommand {
    /// Creates and starts a meeting, unless its creator's room of that name is open.
    Open {
        room: String,
        meeting: Arc<NewMeeting>,
        settings: Arc<RoomSettings>,
        metadata: BTreeMap<String, String>,
        /// As in [`Self::AddDocuments`].
        documents: Vec<(FileId, String)>,
        downloadable: Vec<FileId>,
    },
    /// Ends a meeting, if it has been empty for long enough or its time is up.
    EndDue {
        meeting: MeetingId,
    },
    /// An empty value removes its name from the metadata.
    UpdateRecording {
        meeting: MeetingId,
        metadata: BTreeMap<String, String>,
        is_protected: Option<bool>,
    },
    /// Announces documents by id and name. Their content follows.
    AddDocuments {
        meeting: MeetingId,
        documents: Vec<(FileId, String)>,
        /// Those that the attendees are to get as files.
        downloadable: Vec<FileId>,
    },
    StoreDocument {
        meeting: MeetingId,
        document: FileId,
        object: Arc<StoredObject>,
        quota: StorageQuota,
    },
    FailDocument {
        meeting: MeetingId,
        document: FileId,
        error: String,
    },
    DeleteDocument {
        meeting: MeetingId,
        document: FileId,
    },
    /// Schedules a callback's next attempt, or deletes the callback.
    RecordCallback {
        meeting: MeetingId,
        kind: CallbackKind,
        retry_at: Option<Timestamp>,
        /// Why the attempt failed. Needs cluster version 6.
        problem: Option<String>,
    },
    /// Gives the room of a meeting to a course, unless it belongs to one.
    ClaimRoom {
        meeting: MeetingId,
        context: String,
    },
}

struct_layout!(PlatformMeeting { tenant, application, room, metadata, is_protected } since 6 { context });
struct_layout!(RoomSettings {
    attendee_password,
    moderator_password,
    guest_policy,
    forbids_recording,
    return_url,
    welcome,
    host_message,
    unsupported,
    ends_at,
    callbacks,
} since 6 { unused_minutes, empty_minutes, forbids_handouts });
enum_layout!(GuestPolicy { 0 since 5: Accept, 1 since 5: Ask, 2 since 5: Deny });
enum_layout!(PlatformCommand {
    0 since 5: Open { room, meeting, settings, metadata, documents; since 6 downloadable },
    1 since 5: EndDue { meeting },
    2 since 5: UpdateRecording { meeting, metadata, is_protected },
    3 since 5: AddDocuments { meeting, documents; since 6 downloadable },
    4 since 5: StoreDocument { meeting, document, object, quota },
    5 since 5: FailDocument { meeting, document, error },
    6 since 5: DeleteDocument { meeting, document },
    7 since 5: RecordCallback { meeting, kind, retry_at; since 6 problem },
    8 since 6: ClaimRoom { meeting, context },
});

impl FeatureCommand for PlatformCommand {
    fn meeting(&self) -> Option<MeetingId> {
        // The others need a running meeting, or no archived rows.
        let Self::UpdateRecording { meeting, .. } = self else { return None };
        Some(*meeting)
    }

    fn properties(&self) -> Properties<'_> {
        match self {
            Self::Open { meeting, .. } => Properties::audited_in("meeting.create", meeting.id),
            Self::UpdateRecording { meeting, .. } => Properties::audited_in("recording.update", *meeting),
            Self::AddDocuments { meeting, .. } => Properties::audited_in("file.upload", *meeting),
            Self::StoreDocument { .. } | Self::ClaimRoom { .. } => Properties::default(),
            Self::EndDue { .. }
            | Self::FailDocument { .. }
            | Self::DeleteDocument { .. }
            | Self::RecordCallback { .. } => Properties::default().frees_space(),
        }
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the others add no content")]
    fn growth(&self) -> Option<Growth<'_>> {
        match self {
            Self::Open { meeting, .. } => Some(Growth::Meeting(meeting)),
            Self::UpdateRecording { meeting, metadata, .. } if !metadata.is_empty() => Some(Growth::Content(*meeting)),
            Self::AddDocuments { meeting, .. } | Self::StoreDocument { meeting, .. } => Some(Growth::Content(*meeting)),
            _ => None,
        }
    }

    fn execute(&self, state: &mut State, _: Option<&Author>) -> Result<Applied, Rejection> {
        match self {
            Self::Open { room, meeting, settings, metadata, documents, downloadable } => {
                state.check_document_count(meeting.id, documents.len())?;
                state.open_platform_room(room, meeting, settings, metadata)?;
                state.add_documents(meeting.id, documents, downloadable)?;
            }
            Self::EndDue { meeting } => {
                if state.is_room_due(*meeting, state.now) {
                    state.end_meeting(*meeting)?;
                }
            }
            Self::UpdateRecording { meeting, metadata, is_protected } => {
                let mut row = state.platform_meeting(*meeting).ok_or(Rejection::MeetingNotFound)?.clone();
                row.metadata = merged(row.metadata, metadata)?;
                row.is_protected = is_protected.unwrap_or(row.is_protected);
                state.platform_meetings.insert(*meeting, Arc::new(row));
            }
            Self::AddDocuments { meeting, documents, downloadable } => {
                state.add_documents(*meeting, documents, downloadable)?
            }
            Self::StoreDocument { meeting, document, object, quota } => {
                state.store_document(*meeting, *document, object, *quota)?;
            }
            Self::FailDocument { meeting, document, error } => state.fail_document(*meeting, *document, error)?,
            Self::DeleteDocument { meeting, document } => state.delete_document(*meeting, *document),
            Self::RecordCallback { meeting, kind, retry_at, problem } => {
                state.record_callback(*meeting, *kind, *retry_at, problem.as_deref());
            }
            Self::ClaimRoom { meeting, context } => state.claim_room(*meeting, context),
        }
        Ok(Applied::Done)
    }
}

fn merged(old: Vec<(String, String)>, changes: &BTreeMap<String, String>) -> Result<Vec<(String, String)>, Rejection> {
    let mut all: BTreeMap<String, String> = old.into_iter().chain(changes.clone()).collect();
    all.retain(|_, value| !value.is_empty());
    let bytes: usize = all.iter().map(|(name, value)| name.len() + value.len()).sum();
    if bytes > PLATFORM_METADATA_BYTES_MAX { Err(Rejection::TooLarge) } else { Ok(all.into_iter().collect()) }
}
