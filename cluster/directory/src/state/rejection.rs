//! Reasons for rejecting a command.

use super::{MemoryPressure, Quota};
use crate::format::enum_layout;
use crate::model::Permission;

/// Why a command was rejected.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Rejection {
    #[error("meeting not found")]
    MeetingNotFound,
    /// A record with this id exists already.
    #[error("id already taken")]
    AlreadyExists,
    #[error("meeting has ended")]
    MeetingEnded,
    /// The meeting has not started.
    #[error("meeting is not live")]
    MeetingNotLive,
    /// The command requires a meeting that is not live.
    #[error("meeting is live")]
    MeetingLive,
    /// The number of connected participants has reached `max_participants`.
    #[error("meeting is full")]
    MeetingFull,
    #[error("participant not found")]
    ParticipantNotFound,
    /// The session is not the participant's current one.
    #[error("session is not current")]
    SessionNotCurrent,
    /// The node doesn't exist, is down, or has a newer epoch.
    #[error("node epoch is not current")]
    NodeNotCurrent,
    /// The join token was already used or has expired.
    #[error("join token is spent or has expired")]
    TokenSpent,
    /// The meeting's features don't allow this source.
    #[error("source not allowed in this meeting")]
    SourceNotAllowed,
    /// The record would exceed the maximum size of a value in the store.
    #[error("record is too large: shorten its texts")]
    TooLarge,
    /// The proposer has a newer epoch, or the proposal is so old that it may have been applied before.
    #[error("proposal has expired")]
    ProposalExpired,
    /// The node was never a member, or was removed.
    #[error("no such node")]
    NodeNotFound,
    /// The node is still up, and must be stopped before it can be removed.
    #[error("node is up")]
    NodeUp,
    /// No other node is up, so the cluster would stop.
    #[error("no other node is up")]
    LastNode,
    /// Removing this node would leave too few responsive voters to change the membership. Returned by the leader, never
    /// by `apply`.
    #[error("the other reachable voters are not a majority")]
    QuorumNeedsNode,
    /// A host has removed the participant.
    #[error("participant was removed from the meeting")]
    ParticipantRemoved,
    /// The change would leave the meeting without a host.
    #[error("participant is the last host")]
    LastHost,
    #[error("participant is not connected")]
    NotConnected,
    #[error("chat is off in this meeting")]
    ChatDisabled,
    /// The record has changed since the client read it.
    #[error("record has changed in the meantime")]
    RecordChanged,
    /// The key doesn't exist or belongs to another tenant.
    #[error("key not found")]
    KeyNotFound,
    /// The meeting is locked: only hosts and previously admitted participants can join.
    #[error("meeting is locked")]
    MeetingLocked,
    /// The participant is still in the waiting room.
    #[error("participant is in the waiting room")]
    NotAdmitted,
    /// The tenant has no data about this person.
    #[error("person not found")]
    PersonNotFound,
    /// The `Idempotency-Key` was already used for a different request.
    #[error("idempotency key was used for another request")]
    IdempotencyKeyReused,
    /// The waiting room already has the maximum number of participants without an account.
    #[error("waiting room is full for people without an account")]
    WaitingRoomFull,
    /// The account doesn't exist or belongs to another tenant.
    #[error("account not found")]
    AccountNotFound,
    /// Another account of the tenant has this email address.
    #[error("email address already taken")]
    EmailTaken,
    /// The invitation doesn't exist, has expired, or was used or revoked.
    #[error("invitation not found")]
    InvitationNotFound,
    #[error("account is disabled")]
    AccountDisabled,
    /// The tenant would have no account of an administrator left.
    #[error("account is the last administrator")]
    LastAdministrator,
    /// Another import or an erasure has discarded parts of this import.
    #[error("import was interrupted")]
    ImportInterrupted,
    /// The tenant has reached the limit of open invitations.
    #[error("too many invitations are open")]
    TooManyInvitations,
    #[error("hands can't be raised in this meeting")]
    HandsDisabled,
    /// The user has reached the daily email quota.
    #[error("user has sent {limit} emails within a day")]
    UserMailQuotaReached {
        limit: u32,
        /// Seconds until the request can succeed.
        retry_after: u32,
    },
    /// The tenant has reached the daily email quota.
    #[error("tenant has sent {limit} emails within a day")]
    TenantMailQuotaReached {
        limit: u32,
        /// Seconds until the request can succeed.
        retry_after: u32,
    },
    /// The email queue is so full that further emails would be dropped.
    #[error("{limit} emails are queued for the mail server")]
    TooManyUnsentMails { limit: u32 },
    /// The command needs a newer cluster version (see [`super::State::cluster_version`]). Returned by the node that
    /// received the request, never by `apply`.
    #[error("not every node supports this yet")]
    NotSupportedYet,
    /// Other users can't remove or demote the meeting's creator.
    #[error("participant created the meeting")]
    MeetingCreator,
    /// The maximum number of participants is already spotlighted.
    #[error("spotlight is full")]
    TooManySpotlights,
    /// The chat message doesn't exist, was deleted, or is not visible to this participant.
    #[error("chat message not found")]
    MessageNotFound,
    /// Only the sender can edit a chat message, and only the sender or a host can delete it.
    #[error("chat message belongs to another participant")]
    NotMessageSender,
    /// The reply would be visible to people who can't read the original message.
    #[error("chat message is private")]
    MessagePrivate,
    #[error("chat message has {limit} different reactions")]
    TooManyEmojis { limit: u32 },
    #[error("chat has {limit} reactions")]
    TooManyChatReactions { limit: u32 },
    /// The hosts have denied this permission to attendees.
    #[error("not permitted to attendees")]
    PermissionDenied { permission: Permission },
    #[error("poll not found")]
    PollNotFound,
    /// The poll is no longer a draft, so it can't be changed.
    #[error("poll is not a draft any more")]
    PollNotDraft,
    #[error("poll is not open")]
    PollNotOpen,
    /// The poll was opened in an earlier occurrence of the meeting.
    #[error("poll belongs to an earlier occurrence")]
    PollOver,
    /// The poll has too few or too many options, has duplicate options, or is a ranking with a correct answer.
    #[error("poll has invalid options")]
    PollInvalid,
    /// The choices don't match the options and the kind of the poll.
    #[error("these options can't be chosen")]
    VoteInvalid,
    /// The meeting has the maximum number of polls.
    #[error("meeting has too many polls")]
    TooManyPolls,
    #[error("question not found")]
    QuestionNotFound,
    #[error("questions are off in this meeting")]
    QuestionsDisabled,
    /// Only a user with an account can be host.
    #[error("participant has no account")]
    HostNeedsAccount,
    /// The file doesn't exist, was already sent, or is not visible to this participant.
    #[error("file not found")]
    FileNotFound,
    /// Only its owner and hosts can delete a file.
    #[error("file belongs to another participant")]
    NotFileOwner,
    /// The meeting has to be restored from its archive first.
    #[error("meeting is archived")]
    Archived,
    /// The object was deleted.
    #[error("stored object not found")]
    ObjectNotFound,
    /// The copy can't be removed, because too few other nodes have a copy.
    #[error("copy of a stored object is needed")]
    CopyNeeded,
    #[error("meeting has {limit} stored objects")]
    TooManyObjects { limit: u32 },
    #[error("storage of the meeting is limited to {limit} bytes")]
    MeetingStorageFull { limit: u64 },
    #[error("storage of the tenant is limited to {limit} bytes")]
    TenantStorageFull { limit: u64 },
    /// A quota is used up. The limit is in bytes or meetings.
    #[error("`{}` is used up", quota.key())]
    QuotaReached { quota: Quota, limit: u64 },
    /// A node is close to its memory limit.
    #[error("cluster is low on memory")]
    MemoryLow { level: MemoryPressure },
    /// Too many guests from one network address have joined and left in this occurrence.
    #[error("{limit} guests from this address have left the meeting")]
    TooManyGuests { limit: u32 },
    #[error("whiteboard not found")]
    WhiteboardNotFound,
    #[error("whiteboards are off in this meeting")]
    WhiteboardsDisabled,
    /// The meeting has the maximum number of whiteboards.
    #[error("meeting has too many whiteboards")]
    TooManyWhiteboards,
    /// The participant whose screen should be annotated is not sharing it.
    #[error("participant is not sharing a screen")]
    ScreenNotShared,
    #[error("breakout rooms are off in this meeting")]
    BreakoutRoomsDisabled,
    #[error("breakout room not found")]
    BreakoutRoomNotFound,
    #[error("breakout rooms are closed")]
    BreakoutRoomsClosed,
    /// The meeting has the maximum number of breakout rooms.
    #[error("meeting has too many breakout rooms")]
    TooManyBreakoutRooms,
    /// The settings don't let the participant enter this room or return to the main room.
    #[error("participant may not enter this room")]
    BreakoutRoomNotAllowed,
    /// Only participants in a breakout room can ask for help.
    #[error("participant is not in a breakout room")]
    NotInBreakoutRoom,
    /// The message was addressed to a room that the sender has since left.
    #[error("participant has changed rooms")]
    RoomChanged,
    #[error("recording not found")]
    RecordingNotFound,
    #[error("recording is off in this meeting")]
    RecordingDisabled,
    /// The recording has ended, so it can't be resumed and no media can be added.
    #[error("recording has ended")]
    RecordingEnded,
    /// A hold protects the recording, its content and its meeting from deletion.
    #[error("recording is held")]
    RecordingHeld,
    /// The participants of this recording were not told that it may be shared.
    #[error("recording can't be shared")]
    RecordingNotShareable,
    /// The meeting has the maximum number of recordings.
    #[error("meeting has too many recordings")]
    TooManyRecordings,
    /// The recording or speech recognition is no longer assigned to this node.
    #[error("task is no longer assigned to this node")]
    AssignmentNotCurrent,
    /// The webhook doesn't exist or belongs to another tenant.
    #[error("webhook not found")]
    WebhookNotFound,
    /// The tenant has the maximum number of webhooks.
    #[error("tenant has too many webhooks")]
    TooManyWebhooks,
    /// The webhook is disabled, so nothing can be sent to it.
    #[error("webhook is disabled")]
    WebhookDisabled,
    /// The delivery is no longer stored, or belongs to another webhook.
    #[error("event not found")]
    DeliveryNotFound,
    /// Recording and speech recognition need media that nodes can decode.
    #[error("meeting is end-to-end encrypted")]
    MeetingEncrypted,
    /// `max_participants` exceeds the limit for encrypted meetings.
    #[error("meeting is too large for end-to-end encryption")]
    TooManyToEncrypt,
    #[error("the tenant has the maximum number of LiveKit keys")]
    TooManyLiveKitKeys,
}

enum_layout!(Rejection {
    0: MeetingNotFound,
    1: AlreadyExists,
    2: MeetingEnded,
    3: MeetingNotLive,
    4: MeetingLive,
    5: MeetingFull,
    6: ParticipantNotFound,
    7: SessionNotCurrent,
    8: NodeNotCurrent,
    9: TokenSpent,
    10: SourceNotAllowed,
    11: TooLarge,
    12: ProposalExpired,
    13: NodeNotFound,
    14: NodeUp,
    15: LastNode,
    16: QuorumNeedsNode,
    17: ParticipantRemoved,
    18: LastHost,
    19: NotConnected,
    20: ChatDisabled,
    21: RecordChanged,
    22: KeyNotFound,
    23: MeetingLocked,
    24: NotAdmitted,
    25: PersonNotFound,
    26: IdempotencyKeyReused,
    27: WaitingRoomFull,
    28: AccountNotFound,
    29: EmailTaken,
    30: InvitationNotFound,
    31: TooManyInvitations,
    32 since 2: HandsDisabled,
    33 since 2: NotSupportedYet,
    34 since 2: UserMailQuotaReached { limit, retry_after },
    35 since 2: TenantMailQuotaReached { limit, retry_after },
    36 since 2: TooManyUnsentMails { limit },
    37 since 2: MeetingCreator,
    38 since 2: TooManySpotlights,
    39 since 2: MessageNotFound,
    40 since 2: NotMessageSender,
    41 since 2: MessagePrivate,
    42 since 2: TooManyEmojis { limit },
    43 since 2: TooManyChatReactions { limit },
    44 since 2: PermissionDenied { permission },
    45 since 2: PollNotFound,
    46 since 2: PollNotDraft,
    47 since 2: PollNotOpen,
    48 since 2: PollOver,
    49 since 2: PollInvalid,
    50 since 2: VoteInvalid,
    51 since 2: TooManyPolls,
    52 since 2: QuestionNotFound,
    53 since 2: QuestionsDisabled,
    54 since 2: HostNeedsAccount,
    55 since 2: FileNotFound,
    56 since 2: NotFileOwner,
    57 since 2: ObjectNotFound,
    58 since 2: CopyNeeded,
    59 since 2: TooManyObjects { limit },
    60 since 2: MeetingStorageFull { limit },
    61 since 2: TenantStorageFull { limit },
    62 since 2: WhiteboardNotFound,
    63 since 2: WhiteboardsDisabled,
    64 since 2: TooManyWhiteboards,
    65 since 2: ScreenNotShared,
    66 since 2: BreakoutRoomsDisabled,
    67 since 2: BreakoutRoomNotFound,
    68 since 2: BreakoutRoomsClosed,
    69 since 2: TooManyBreakoutRooms,
    70 since 2: BreakoutRoomNotAllowed,
    71 since 2: NotInBreakoutRoom,
    72 since 2: RoomChanged,
    73 since 2: RecordingNotFound,
    74 since 2: RecordingDisabled,
    75 since 2: RecordingEnded,
    76 since 2: RecordingHeld,
    77 since 2: TooManyRecordings,
    78 since 2: AssignmentNotCurrent,
    90 since 2: WebhookNotFound,
    91 since 2: TooManyWebhooks,
    92 since 2: WebhookDisabled,
    93 since 2: DeliveryNotFound,
    140 since 3: Archived,
    145 since 3: QuotaReached { quota, limit },
    146 since 3: MemoryLow { level },
    147 since 3: TooManyGuests { limit },
    210 since 3: RecordingNotShareable,
    211 since 3: LastAdministrator,
    220 since 4: AccountDisabled,
    212 since 3: ImportInterrupted,
    230 since 3: MeetingEncrypted,
    231 since 3: TooManyToEncrypt,
    232 since 3: TooManyLiveKitKeys,
});
