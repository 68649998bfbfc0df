//! Translates the rejections of the replicated state into errors, for both the REST API and signalling.

use std::time::Duration;

use plenary_directory::model::Permission;
use plenary_directory::state::{
    BREAKOUT_ROOMS_MAX, ENCRYPTED_PARTICIPANTS_MAX, LIVEKIT_KEYS_MAX, POLLS_MAX, RECORDINGS_MAX, Rejection,
    SPOTLIGHTS_MAX, WEBHOOKS_MAX, WHITEBOARDS_MAX,
};
use plenary_protocol::ErrorCode;

use super::{Code, Problem, quotas, shown_size};

/// The retry delay for invitations while the mail server has a long backlog.
const MAILS_RETRY_AFTER: Duration = Duration::from_mins(30);

/// The retry delay while an archive can't be read.
const ARCHIVE_RETRY_AFTER: Duration = Duration::from_secs(5);

impl From<Rejection> for Problem {
    fn from(rejection: Rejection) -> Self {
        match rejection {
            Rejection::MeetingNotFound => Self::meeting_not_found().in_signalling(ErrorCode::MeetingNotFound),
            Rejection::MeetingEnded => Self::new(Code::MeetingEnded, "the meeting has ended: create a new one")
                .in_signalling(ErrorCode::MeetingEnded),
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
            Rejection::AccountNotFound => Self::new(
                Code::AccountNotFound,
                "there is no account with this id: take the `user_id` from GET /api/accounts",
            ),
            Rejection::AccountDisabled => {
                Self::new(Code::AccountDisabled, "your account is disabled: ask an administrator to enable it")
            }
            Rejection::EmailTaken => Self::new(
                Code::EmailTaken,
                "there is already an account with this email address: sign in, or use another address",
            ),
            Rejection::InvitationNotFound => Self::new(
                Code::InvitationNotFound,
                "this invitation was already used, was revoked or has expired: ask an administrator for a new one",
            ),
            Rejection::LastAdministrator => Self::new(
                Code::Conflict,
                "this is the last account of an administrator: make another account an administrator first",
            ),
            Rejection::ImportInterrupted => Self::new(
                Code::Conflict,
                "nobody was imported, because users were imported or removed at the same time: import the file again",
            ),
            Rejection::TooManyInvitations => Self::new(
                Code::Conflict,
                "there are too many open invitations: revoke some with DELETE /api/auth/invitations/:id",
            ),
            Rejection::NotSupportedYet => Self::new(
                Code::NotSupportedYet,
                "not all nodes of the cluster support this yet: upgrade the remaining nodes, then retry",
            )
            .in_signalling(ErrorCode::NoQuorum),
            Rejection::UserMailQuotaReached { limit, retry_after } => {
                let limit = format!("one person can send at most {limit} emails a day");
                too_many_mails(&limit, "daily_per_user", Duration::from_secs(retry_after.into()))
            }
            Rejection::TenantMailQuotaReached { limit, retry_after } => {
                let limit = format!("your organisation can send at most {limit} emails a day");
                too_many_mails(&limit, "daily_per_tenant", Duration::from_secs(retry_after.into()))
            }
            Rejection::TooManyUnsentMails { limit } => {
                let limit = format!("{limit} emails are already queued for the mail server");
                too_many_mails(&limit, "smtp", MAILS_RETRY_AFTER)
            }
            Rejection::TooManySpotlights => Self::new(
                Code::Conflict,
                format!("only {SPOTLIGHTS_MAX} participants can be spotlighted: remove another spotlight first"),
            ),
            Rejection::HandsDisabled => {
                Self::new(Code::AccessDenied, "the `features` of the meeting do not allow raised hands")
                    .in_signalling(ErrorCode::AccessDenied)
            }
            Rejection::ChatDisabled => {
                Self::new(Code::AccessDenied, "the `features` of this meeting do not allow chat")
            }
            Rejection::MessageNotFound => Self::new(
                Code::NotFound,
                "there is no message with this id that you can read, or it was deleted: take the `id` from GET …/chat",
            ),
            Rejection::NotMessageSender => Self::new(
                Code::AccessDenied,
                "this is not your message: only its sender can edit it, and only its sender and hosts can delete it",
            ),
            Rejection::MessagePrivate => Self::new(
                Code::AccessDenied,
                "`reply_to` is a private message: set `to` to the other person in that conversation",
            ),
            Rejection::TooManyEmojis { limit } => Self::new(
                Code::Conflict,
                format!("a message can have at most {limit} different reactions: choose an existing one"),
            ),
            Rejection::TooManyChatReactions { limit } => Self::new(
                Code::Conflict,
                format!("the messages of a meeting can have at most {limit} reactions in total"),
            ),
            Rejection::PermissionDenied { permission } => {
                Self::new(Code::AccessDenied, denial(permission)).in_signalling(ErrorCode::AccessDenied)
            }
            Rejection::PollNotFound => Self::new(
                Code::PollNotFound,
                "there is no poll with this id: take the `id` from GET /api/meeting/:id/polls",
            ),
            Rejection::PollNotOpen => {
                Self::new(Code::PollNotOpen, "the poll is not open: a host can set its `status` to `open`")
            }
            Rejection::PollNotDraft => Self::new(
                Code::Conflict,
                "the poll is not a draft, so only `status` and `results_for` can change: create another poll instead",
            ),
            Rejection::PollOver => Self::new(
                Code::Conflict,
                "this poll belongs to an earlier occurrence of the meeting: create another poll instead",
            ),
            Rejection::PollInvalid => {
                let message =
                    "`options` must have at least two distinct entries, and a `ranking` can't mark any as `correct`";
                Self::of_field(Code::ValidationFailed, "options", "invalid", message)
            }
            Rejection::VoteInvalid => {
                let message = "`choices` must be zero-based indexes into the poll's `options`. Send one index for a \
                    `single` poll, one or more for `multiple`, and all of them in order of preference for `ranking`";
                Self::of_field(Code::ValidationFailed, "choices", "invalid", message)
            }
            Rejection::TooManyPolls => {
                Self::new(Code::Conflict, format!("a meeting can have at most {POLLS_MAX} polls: delete some of them"))
            }
            Rejection::BreakoutRoomsDisabled => Self::new(
                Code::AccessDenied,
                "breakout rooms are off in this meeting: a host can set `breakout_rooms_enabled` in its `features`",
            ),
            Rejection::BreakoutRoomNotFound => Self::new(
                Code::NotFound,
                "there is no such breakout room: list the rooms with GET /api/meeting/:id/breakout-rooms, or create \
                 them with POST",
            ),
            Rejection::BreakoutRoomsClosed => Self::new(
                Code::Conflict,
                "the breakout rooms are closed: a host can set `open` to true with PATCH …/breakout-rooms",
            ),
            Rejection::TooManyBreakoutRooms => Self::new(
                Code::Conflict,
                format!("a meeting can have at most {BREAKOUT_ROOMS_MAX} breakout rooms: delete some of them"),
            ),
            Rejection::BreakoutRoomNotAllowed => Self::new(
                Code::AccessDenied,
                "participants are not allowed to enter that room: ask a host to move you, or to set \
                 `participants_choose` or `participants_may_return`",
            ),
            Rejection::NotInBreakoutRoom => {
                Self::new(Code::Conflict, "only participants in a breakout room can ask a host for help")
            }
            Rejection::RoomChanged => {
                let message = "you have moved to another room: omit `room` to write to your current room";
                Self::of_field(Code::RoomChanged, "room", "changed", message)
            }
            Rejection::QuestionNotFound => Self::new(
                Code::QuestionNotFound,
                "there is no question with this id, or it was dismissed: take the `id` from GET /api/meeting/:id/questions",
            ),
            Rejection::QuestionsDisabled => {
                Self::new(Code::AccessDenied, "the `features` of this meeting do not allow questions")
            }
            Rejection::FileNotFound => Self::new(
                Code::FileNotFound,
                "there is no file with this id that you can use: take the `id` from POST or GET …/files. A file is \
                 private until it is sent with a message, and each file can be sent only once",
            ),
            Rejection::NotFileOwner => {
                Self::new(Code::AccessDenied, "this is not your file: only its owner and hosts can delete it")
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
            Rejection::WhiteboardNotFound => Self::new(
                Code::WhiteboardNotFound,
                "there is no whiteboard with this id: take the `id` from GET /api/meeting/:id/whiteboards",
            ),
            Rejection::WhiteboardsDisabled => {
                Self::new(Code::AccessDenied, "the `features` of this meeting do not allow whiteboards")
                    .in_signalling(ErrorCode::AccessDenied)
            }
            Rejection::TooManyWhiteboards => Self::new(
                Code::Conflict,
                format!("a meeting can have at most {WHITEBOARDS_MAX} whiteboards: delete some of them"),
            ),
            Rejection::ScreenNotShared => {
                Self::new(Code::Conflict, "`annotates` must be a participant who is sharing a screen in your room")
            }
            Rejection::RecordingNotFound => Self::new(
                Code::RecordingNotFound,
                "there is no recording with this id that you can see: take the `id` from GET /api/meeting/:id/recordings. \
                 Participants see a recording only when it is `ready`",
            ),
            Rejection::RecordingDisabled => Self::new(
                Code::RecordingDisabled,
                "recording is off in this meeting: a host can set `recording_enabled` in its `features`",
            ),
            Rejection::MeetingEncrypted => Self::new(
                Code::E2eeRequired,
                "the server can't record an end-to-end encrypted meeting or recognise its speech: do without \
                 recordings, `auto_record` and speech recognition, or use a meeting without `e2ee`",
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
            Rejection::RecordingEnded => Self::new(
                Code::RecordingEnded,
                "this recording has ended: start another one with POST /api/meeting/:id/recordings/start",
            ),
            Rejection::RecordingHeld => Self::new(
                Code::RecordingHeld,
                "a recording is on hold, which protects its meeting and related data, such as whiteboards: an \
                 administrator must set the recording's `hold` to false first",
            )
            .in_signalling(ErrorCode::AccessDenied),
            Rejection::RecordingNotShareable => Self::new(
                Code::Conflict,
                "this recording was made before participants were told that hosts may share it: ask them, and pass \
                 on a download instead",
            ),
            Rejection::TooManyRecordings => Self::new(
                Code::Conflict,
                format!("a meeting can have at most {RECORDINGS_MAX} recordings: delete some of them"),
            ),
            Rejection::WebhookNotFound => {
                Self::new(Code::NotFound, "there is no webhook with this id: take the `id` from GET /api/webhooks")
            }
            Rejection::TooManyLiveKitKeys => Self::new(
                Code::Conflict,
                format!("your organisation can have at most {LIVEKIT_KEYS_MAX} LiveKit keys: revoke some of them"),
            ),
            Rejection::TooManyWebhooks => Self::new(
                Code::Conflict,
                format!("your organisation can have at most {WEBHOOKS_MAX} webhooks: delete some of them"),
            ),
            Rejection::WebhookDisabled => Self::new(
                Code::Conflict,
                "the webhook is disabled: set `is_enabled` to true with PATCH /api/webhooks/:id first",
            ),
            Rejection::DeliveryNotFound => Self::new(
                Code::NotFound,
                "this event does not exist or has expired: take the `id` from GET /api/webhooks/:id/deliveries",
            ),
            Rejection::SessionNotCurrent => Self::new(Code::Conflict, "another connection has replaced this session")
                .in_signalling(ErrorCode::SessionReplaced),
            Rejection::ProposalExpired => Self::new(Code::Conflict, "the change was not committed in time: try again")
                .in_signalling(ErrorCode::NoQuorum),
            Rejection::Archived => {
                let message = "the history of this meeting can't be read at the moment, because no node or bucket \
                    has delivered an intact copy: try again after the time in `Retry-After`, or ask the operator";
                Self { retry_after: Some(ARCHIVE_RETRY_AFTER), ..Self::new(Code::StorageUnavailable, message) }
                    .in_signalling(ErrorCode::NoQuorum)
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
        Permission::Caption => "only hosts and the participants they have authorised can write captions",
    }
}

/// The error for invitations that would exceed an email limit. None of the emails is sent.
fn too_many_mails(limit: &str, key: &str, retry_after: Duration) -> Problem {
    let message = format!(
        "nobody was invited, because {limit} (`mail.{key}`): invite fewer people, or try again after the time in \
             `Retry-After`"
    );
    let problem = Problem::of_field(Code::RateLimitExceeded, "send_invitation", "limit_reached", message);
    Problem { retry_after: Some(retry_after), ..problem }
}
