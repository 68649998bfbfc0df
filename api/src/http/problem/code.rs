//! The stable error codes of the REST API.

use axum::http::StatusCode;

macro_rules! codes {
    ($($(#[$doc:meta])* $name:ident = $status:ident, $text:literal, $title:literal;)*) => {
        /// Stable error codes, each with its status.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub(crate) enum Code { $($(#[$doc])* $name,)* }

        impl Code {
            /// All codes.
            pub(crate) const ALL: &'static [Self] = &[$(Self::$name,)*];

            /// The HTTP status of the code.
            pub(crate) const fn status(self) -> StatusCode {
                match self { $(Self::$name => StatusCode::$status,)* }
            }

            /// The code in responses.
            pub(crate) const fn as_str(self) -> &'static str {
                match self { $(Self::$name => $text,)* }
            }

            /// A short summary, the same for every occurrence (RFC 9457 §3.1.4).
            pub(crate) const fn title(self) -> &'static str {
                match self { $(Self::$name => $title,)* }
            }
        }
    };
}

codes! {
    /// The body is not valid JSON, or not an object.
    MalformedJson = BAD_REQUEST, "MALFORMED_JSON", "The request body is not a JSON object";
    /// Required fields are missing, or fields have invalid values.
    ValidationFailed = BAD_REQUEST, "VALIDATION_FAILED", "Some fields are invalid";
    /// The request has no token.
    AuthenticationRequired = UNAUTHORIZED, "AUTHENTICATION_REQUIRED", "Authentication is required";
    /// The token is malformed, or its issuer is not trusted.
    InvalidToken = UNAUTHORIZED, "INVALID_TOKEN", "The token is not valid";
    /// The token has expired.
    TokenExpired = UNAUTHORIZED, "TOKEN_EXPIRED", "The token has expired";
    /// The email address or the password is wrong.
    InvalidCredentials = UNAUTHORIZED, "INVALID_CREDENTIALS", "The email address or the password is wrong";
    /// The password is correct, but the LDAP server demands that it is changed.
    PasswordChangeRequired = UNAUTHORIZED, "PASSWORD_CHANGE_REQUIRED", "The password must be changed";
    /// An administrator has disabled the user.
    AccountDisabled = UNAUTHORIZED, "ACCOUNT_DISABLED", "The account is disabled";
    /// A single sign-on at an identity provider has failed.
    SignInFailed = BAD_REQUEST, "SIGN_IN_FAILED", "The single sign-on failed";
    /// The password reset link is malformed, has expired or was used.
    InvalidResetLink = BAD_REQUEST, "INVALID_RESET_LINK", "The reset link is not valid";
    /// The meeting password is wrong or missing.
    InvalidMeetingPassword = UNAUTHORIZED, "INVALID_MEETING_PASSWORD", "The meeting password is wrong";
    /// The caller has access to the meeting, but their role does not allow the request.
    AccessDenied = FORBIDDEN, "ACCESS_DENIED", "Access denied";
    /// The tenant's policy forbids the request.
    PolicyDenied = FORBIDDEN, "POLICY_DENIED", "The organisation's policy does not allow this";
    /// The meeting does not allow recording.
    RecordingDisabled = FORBIDDEN, "RECORDING_DISABLED", "Recording is off in this meeting";
    /// The meeting is end-to-end encrypted, and the client or the requested feature needs clear media.
    E2eeRequired = FORBIDDEN, "E2EE_REQUIRED", "The meeting is end-to-end encrypted";
    /// A host must admit the caller first.
    AdmissionRequired = FORBIDDEN, "ADMISSION_REQUIRED", "A host must admit you";
    /// The meeting accepts no new participants.
    MeetingLocked = FORBIDDEN, "MEETING_LOCKED", "The meeting is locked";
    /// The role of the caller does not allow recording.
    UnauthorizedRecording = FORBIDDEN, "UNAUTHORIZED_RECORDING", "You can't record this meeting";
    /// The meeting does not exist, or the caller has no access to it.
    MeetingNotFound = NOT_FOUND, "MEETING_NOT_FOUND", "There is no such meeting";
    /// The participant does not exist.
    ParticipantNotFound = NOT_FOUND, "PARTICIPANT_NOT_FOUND", "There is no such participant";
    /// The poll does not exist, or the caller can't see it.
    PollNotFound = NOT_FOUND, "POLL_NOT_FOUND", "There is no such poll";
    /// The question does not exist, or the caller can't see it.
    QuestionNotFound = NOT_FOUND, "QUESTION_NOT_FOUND", "There is no such question";
    /// The file does not exist, or the caller can't see it.
    FileNotFound = NOT_FOUND, "FILE_NOT_FOUND", "There is no such file";
    /// The whiteboard does not exist or was deleted.
    WhiteboardNotFound = NOT_FOUND, "WHITEBOARD_NOT_FOUND", "There is no such whiteboard";
    /// The shared notes do not exist or were deleted.
    NotesNotFound = NOT_FOUND, "NOTES_NOT_FOUND", "There are no such notes";
    /// The recording does not exist, or the caller can't see it.
    RecordingNotFound = NOT_FOUND, "RECORDING_NOT_FOUND", "There is no such recording";
    /// The account does not exist.
    AccountNotFound = NOT_FOUND, "ACCOUNT_NOT_FOUND", "There is no such account";
    /// The invitation was used or revoked, or has expired.
    InvitationNotFound = NOT_FOUND, "INVITATION_NOT_FOUND", "There is no such invitation";
    /// The path or the resource does not exist.
    NotFound = NOT_FOUND, "NOT_FOUND", "There is no such resource";
    /// The path does not support the method.
    MethodNotAllowed = METHOD_NOT_ALLOWED, "METHOD_NOT_ALLOWED", "The method is not allowed";
    /// The meeting has not started.
    MeetingNotLive = CONFLICT, "MEETING_NOT_LIVE", "The meeting is not live";
    /// The meeting admits only those who are invited, or whose registration is approved.
    RegistrationRequired = FORBIDDEN, "REGISTRATION_REQUIRED", "A registration is required";
    /// The meeting takes no registrations.
    RegistrationClosed = CONFLICT, "REGISTRATION_CLOSED", "Registration is closed";
    /// The meeting must be ended first.
    MeetingLive = CONFLICT, "MEETING_LIVE", "The meeting is live";
    /// The meeting has reached its `max_participants` limit.
    MeetingFull = CONFLICT, "MEETING_FULL", "The meeting is full";
    /// The waiting room has reached its limit for people without an account.
    WaitingRoomFull = CONFLICT, "WAITING_ROOM_FULL", "The waiting room is full";
    /// The request would leave the meeting without a host.
    LastHost = CONFLICT, "LAST_HOST", "A meeting needs a host";
    /// The caller has no session in the meeting.
    NotConnected = CONFLICT, "NOT_CONNECTED", "You are not connected to the meeting";
    /// The poll is not open for voting.
    PollNotOpen = CONFLICT, "POLL_NOT_OPEN", "The poll is not open";
    /// The recording has ended, so it can't be continued.
    RecordingEnded = CONFLICT, "RECORDING_ENDED", "The recording has ended";
    /// The recording is on hold and can't be deleted.
    RecordingHeld = CONFLICT, "RECORDING_HELD", "The recording is on hold";
    /// The meeting already has a live stream.
    StreamRunning = CONFLICT, "STREAM_RUNNING", "The meeting is already being streamed";
    /// The request needs a running stream.
    NoStream = CONFLICT, "NO_STREAM", "The meeting is not being streamed";
    /// No node has `ffmpeg` and the capacity for another stream.
    NoEncoder = SERVICE_UNAVAILABLE, "NO_ENCODER", "No node can encode the stream";
    /// Another account has this email address.
    EmailTaken = CONFLICT, "EMAIL_TAKEN", "The email address is already in use";
    /// Several tenants have an account with this email address and password.
    TenantRequired = CONFLICT, "TENANT_REQUIRED", "The account exists in several tenants";
    /// Another request has changed the data at the same time.
    Conflict = CONFLICT, "CONFLICT", "The request conflicts with another change";
    /// `If-Match` does not match the current revision.
    PreconditionFailed = PRECONDITION_FAILED, "PRECONDITION_FAILED", "The record has changed";
    /// The meeting has ended.
    MeetingEnded = GONE, "MEETING_ENDED", "The meeting has ended";
    /// An m-line of an SDP offer is not supported. The whole offer is rejected.
    NotAcceptable = NOT_ACCEPTABLE, "NOT_ACCEPTABLE", "Part of the offer is not supported";
    /// The `Range` is beyond the end of the file.
    RangeNotSatisfiable = RANGE_NOT_SATISFIABLE, "RANGE_NOT_SATISFIABLE", "The range is beyond the end of the file";
    /// The body exceeds the maximum length.
    PayloadTooLarge = PAYLOAD_TOO_LARGE, "PAYLOAD_TOO_LARGE", "The request body is too large";
    /// The endpoint does not support the content type.
    UnsupportedMediaType = UNSUPPORTED_MEDIA_TYPE, "UNSUPPORTED_MEDIA_TYPE", "The content type is not supported";
    /// The caller has reached a rate limit.
    RateLimitExceeded = TOO_MANY_REQUESTS, "RATE_LIMIT_EXCEEDED", "Too many requests";
    /// The events are too old and were deleted.
    EventsGone = GONE, "EVENTS_GONE", "These events are no longer available";
    /// The request is valid, but the server does not support it.
    Unprocessable = UNPROCESSABLE_ENTITY, "UNPROCESSABLE", "The operation is not supported";
    /// The `Idempotency-Key` was used for a different request.
    IdempotencyKeyReused = UNPROCESSABLE_ENTITY, "IDEMPOTENCY_KEY_REUSED", "The idempotency key was reused";
    /// Some nodes run an older version that does not know the request's feature.
    NotSupportedYet = SERVICE_UNAVAILABLE, "NOT_SUPPORTED_YET", "The cluster is being upgraded";
    /// The message is addressed to a room that the caller has since left.
    RoomChanged = CONFLICT, "ROOM_CHANGED", "You are in another room now";
    /// The meeting or its tenant has reached its file storage limit.
    StorageLimitReached = CONFLICT, "STORAGE_LIMIT_REACHED", "The file storage limit has been reached";
    /// A quota of the meeting, its creator, its tenant or the cluster is used up.
    QuotaReached = CONFLICT, "QUOTA_REACHED", "A quota has been reached";
    /// A node is close to its memory limit, so the cluster stores no new content.
    MemoryLow = INSUFFICIENT_STORAGE, "MEMORY_LOW", "The cluster is low on memory";
    /// None of the nodes that store the content is responding.
    StorageUnavailable = SERVICE_UNAVAILABLE, "STORAGE_UNAVAILABLE", "The storage is not available";
    /// The disk of a node is nearly full.
    InsufficientStorage = INSUFFICIENT_STORAGE, "INSUFFICIENT_STORAGE", "The cluster has no free disk space";
    /// This node accepts no more sessions, but another node might.
    NodeFull = SERVICE_UNAVAILABLE, "NODE_FULL", "This node is full";
    /// This node is about to be stopped.
    Draining = SERVICE_UNAVAILABLE, "DRAINING", "This node is about to be stopped";
    /// Too few nodes are responding to form a quorum.
    NoQuorum = SERVICE_UNAVAILABLE, "NO_QUORUM", "The cluster has no quorum";
    /// An identity provider can't be reached, so its tokens can't be verified and its users can't sign in.
    IssuerUnavailable = SERVICE_UNAVAILABLE, "ISSUER_UNAVAILABLE", "The identity provider is not available";
    /// This node has not applied the requested revision yet.
    RevisionNotReached = SERVICE_UNAVAILABLE, "REVISION_NOT_REACHED", "This node has not reached the requested revision";
    /// An internal error.
    Internal = INTERNAL_SERVER_ERROR, "INTERNAL", "Internal server error";
}
