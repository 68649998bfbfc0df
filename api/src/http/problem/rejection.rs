//! Translates the rejections of the replicated state into errors, for both the REST API and signalling.

use std::time::Duration;

use plenary_directory::model::Permission;
use plenary_directory::state::{ENCRYPTED_PARTICIPANTS_MAX, Rejection, SPOTLIGHTS_MAX};
use plenary_protocol::ErrorCode;

use super::{Code, Problem, quotas, shown_size};

/// The retry delay while an archive can't be read.
const ARCHIVE_RETRY_AFTER: Duration = Duration::from_secs(5);

impl From<Rejection> for Problem {
    fn from(rejection: Rejection) -> Self {
        match rejection {
            Rejection::Feature(rejection) => rejection.into(),
            Rejection::MeetingNotFound => Self::meeting_not_found().in_signalling(ErrorCode::MeetingNotFound),
            Rejection::MeetingEnded => Self::new(Code::MeetingEnded, "the meeting has ended: create a new one")
                .in_signalling(ErrorCode::MeetingEnded),
            Rejection::Backstage => Self::new(
                Code::MeetingNotLive,
                "the meeting is backstage, where nothing is recorded or streamed: go live with POST /api/meeting/:id/go-live",
            )
            .in_signalling(ErrorCode::MeetingNotLive),
            Rejection::MeetingNotLive => Self::new(
                Code::MeetingNotLive,
                "the meeting has not started: wait for a host to start it (POST /api/meeting/:id/start)",
            )
            .in_signalling(ErrorCode::MeetingNotLive),
            Rejection::MeetingLive => {
                Self::new(Code::MeetingLive, "the meeting is live: end it first with POST /api/meeting/:id/end")
            }
            Rejection::MeetingFull => Self::new(
                Code::MeetingFull,
                "the meeting already has `max_participants` participants: try again when someone has left",
            )
            .in_signalling(ErrorCode::MeetingFull),
            Rejection::ParticipantNotFound => Self::new(
                Code::ParticipantNotFound,
                "this participant does not belong to the meeting: check the id, or get a new room token with \
                 POST /api/meeting/:id/join",
            )
            .in_signalling(ErrorCode::ParticipantNotFound),
            Rejection::TooLarge => {
                Self::new(Code::PayloadTooLarge, "the text fields of this record are too long in total: shorten them")
                    .in_signalling(ErrorCode::InvalidField)
            }
            Rejection::SourceNotAllowed => Self::new(
                Code::AccessDenied,
                "`tracks` has a source that the `features` of this meeting do not allow: remove that track",
            )
            .in_signalling(ErrorCode::AccessDenied),
            Rejection::ParticipantRemoved => Self::new(
                Code::AccessDenied,
                "a host removed this participant from the meeting: ask a host for a new invitation",
            )
            .in_signalling(ErrorCode::AccessDenied),
            Rejection::LastHost => {
                Self::new(Code::LastHost, "a meeting needs at least one host: make another participant host first")
            }
            Rejection::MeetingCreator => Self::new(
                Code::AccessDenied,
                "only the creator of a meeting can remove themselves or give up the host role",
            ),
            Rejection::TurnedOffByHost => {
                Self::new(Code::AccessDenied, "an acting host can't turn on what a host has left off: ask a host")
            }
            Rejection::HostNeedsAccount => {
                let message = "a guest without an account can't be host: make them `co_host`, or ask them to sign in and join \
                    again";
                Self::of_field(Code::ValidationFailed, "new_role", "not_allowed", message)
            }
            Rejection::NotConnected => Self::new(
                Code::NotConnected,
                "you are not connected to this meeting: get an `access_token` from POST /api/meeting/:id/join, open \
                 `/ws`, and send `join` with that token and without `resume`",
            )
            .in_signalling(ErrorCode::ParticipantNotFound),
            Rejection::RecordChanged => Self::new(
                Code::PreconditionFailed,
                "the record has changed since you read it: read it again and send the new `ETag` in `If-Match`",
            ),
            Rejection::MeetingLocked => {
                Self::new(Code::MeetingLocked, "the meeting is locked: ask a host to set `locked` to false")
                    .in_signalling(ErrorCode::AccessDenied)
            }
            Rejection::NotAdmitted => Self::new(Code::AdmissionRequired, "a host must admit you to the meeting first")
                .in_signalling(ErrorCode::AccessDenied),
            Rejection::IdempotencyKeyReused => Self::new(
                Code::IdempotencyKeyReused,
                "this `Idempotency-Key` was already used for another request: send a new key with each request",
            ),
            Rejection::PersonNotFound => {
                Self::new(Code::NotFound, "no person with this id is known: check `user_id` in the path")
            }
            Rejection::WaitingRoomFull => Self::new(
                Code::WaitingRoomFull,
                "the waiting room has no space for more people without an account: sign in, or try again later",
            )
            .in_signalling(ErrorCode::MeetingFull),
            Rejection::KeyNotFound => {
                Self::new(Code::NotFound, "there is no API key with this id: take the `id` from GET /api/keys")
            }
            Rejection::NotSupportedYet => Self::new(
                Code::NotSupportedYet,
                "not all nodes of the cluster support this yet: upgrade the remaining nodes, then retry",
            )
            .in_signalling(ErrorCode::NoQuorum),
            Rejection::TooManySpotlights => Self::new(
                Code::Conflict,
                format!("only {SPOTLIGHTS_MAX} participants can be spotlighted: remove another spotlight first"),
            ),
            Rejection::NotInvitedToStage => {
                Self::new(Code::Conflict, "no host has invited you on stage: raise your hand")
            }
            Rejection::HandsDisabled => {
                Self::new(Code::AccessDenied, "the `features` of the meeting do not allow raised hands")
                    .in_signalling(ErrorCode::AccessDenied)
            }
            Rejection::PermissionDenied { permission } => {
                Self::new(Code::AccessDenied, denial(permission)).in_signalling(ErrorCode::AccessDenied)
            }
            Rejection::TooManyObjects { limit } => Self::new(
                Code::StorageLimitReached,
                format!("a meeting can have at most {limit} files: delete some of them"),
            ),
            Rejection::MeetingStorageFull { limit } => Self::new(
                Code::StorageLimitReached,
                format!(
                    "the files of a meeting can take up at most {} in total (`storage.meeting_mb`): delete some files",
                    shown_size(limit)
                ),
            ),
            Rejection::TenantStorageFull { limit } => Self::new(
                Code::StorageLimitReached,
                format!(
                    "the files of your organisation can take up at most {} in total (`storage.tenant_mb`): delete \
                     some files or ended meetings",
                    shown_size(limit)
                ),
            ),
            Rejection::QuotaReached { quota, limit } => quotas::quota_reached(quota, limit),
            Rejection::MemoryLow { level } => quotas::memory_low(level),
            Rejection::TooManyGuests { limit } => quotas::too_many_guests(limit),
            Rejection::ListFull => quotas::list_full(),
            Rejection::ShareOfListUsed => quotas::share_of_list_used(),
            Rejection::MeetingEncrypted => Self::new(
                Code::E2eeRequired,
                "the server can't record an end-to-end encrypted meeting, recognise its speech or hide its attendees: \
                 do without recordings, `auto_record` and speech recognition, and allow `see_attendees`, or use a \
                 meeting without `e2ee`",
            ),
            Rejection::TooManyToEncrypt => Self::of_field(
                Code::ValidationFailed,
                "max_participants",
                "out_of_range",
                format!(
                    "an end-to-end encrypted meeting holds at most {ENCRYPTED_PARTICIPANTS_MAX} people: lower \
                     `max_participants`, or use a meeting without `e2ee`"
                ),
            ),
            Rejection::SessionNotCurrent => Self::new(Code::Conflict, "another connection has replaced this session")
                .in_signalling(ErrorCode::SessionReplaced),
            Rejection::ProposalExpired => Self::new(Code::Conflict, "the change was not committed in time: try again")
                .in_signalling(ErrorCode::NoQuorum),
            Rejection::Panicked => Self::new(
                Code::Internal,
                "a bug in the server prevents this change, and nothing was changed: ask the operator to report it",
            ),
            Rejection::Archived => {
                let message = "the history of this meeting can't be read at the moment, because no node or bucket \
                    has delivered an intact copy: try again after the time in `Retry-After`, or ask the operator";
                Self { retry_after: Some(ARCHIVE_RETRY_AFTER), ..Self::new(Code::StorageUnavailable, message) }
                    .in_signalling(ErrorCode::NoQuorum)
            }
            Rejection::UploadAbandoned => {
                Self::new(Code::StorageUnavailable, "the file was not stored in time: upload it again")
            }
            Rejection::AlreadyExists
            | Rejection::AssignmentNotCurrent
            | Rejection::ObjectNotFound
            | Rejection::CopyNeeded
            | Rejection::NodeNotCurrent
            | Rejection::TokenSpent
            | Rejection::NodeNotFound
            | Rejection::NodeUp
            | Rejection::LastNode
            | Rejection::QuorumNeedsNode => Self::new(Code::Conflict, format!("{rejection}: try again")),
        }
    }
}

/// The message for a denied attendee permission.
const fn denial(permission: Permission) -> &'static str {
    match permission {
        Permission::ShareScreen => "the hosts do not let attendees share their screens in this meeting",
        Permission::Chat => "the hosts do not let attendees write in the chat of this meeting",
        Permission::Unmute => "the hosts do not let attendees unmute themselves in this meeting",
        Permission::Rename => "the hosts do not let attendees rename themselves in this meeting",
        Permission::React => "the hosts do not let attendees send reactions in this meeting",
        Permission::ShareFiles => "the hosts do not let attendees send files in this meeting",
        Permission::Draw => "the hosts do not let attendees draw in this meeting",
        Permission::Camera => "the hosts do not let attendees turn on their cameras in this meeting",
        Permission::JoinUnmuted => "the hosts do not let attendees join with their microphones on in this meeting",
        Permission::SeeAttendees => "the hosts do not let attendees see each other in this meeting",
        Permission::Ask => "the hosts do not let attendees ask questions in this meeting",
        Permission::AskAnonymously => "the hosts do not let attendees ask questions anonymously in this meeting",
        Permission::EditNotes => {
            "attendees can't edit the notes while they are locked, while the chat is off, or in a webinar"
        }
        Permission::Caption => "only hosts and the participants they have authorised can write captions",
    }
}
