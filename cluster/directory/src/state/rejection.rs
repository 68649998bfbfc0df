//! Reasons for rejecting a command. Each feature declares its own in a [`FeatureRejection`].

use super::{FeatureRejection, MemoryPressure, Quota};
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
    /// The meeting has started, but has not gone live yet.
    #[error("meeting is backstage")]
    Backstage,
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
    /// `apply` has panicked on the command, which is a bug.
    #[error("a bug in the server prevents this change")]
    Panicked,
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
    #[error("hands can't be raised in this meeting")]
    HandsDisabled,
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
    /// The hosts have denied this permission to attendees.
    #[error("not permitted to attendees")]
    PermissionDenied { permission: Permission },
    /// Only a user with an account can be host.
    #[error("participant has no account")]
    HostNeedsAccount,
    /// The meeting has to be restored from its archive first.
    #[error("meeting is archived")]
    Archived,
    /// The object was deleted.
    #[error("stored object not found")]
    ObjectNotFound,
    /// The copy can't be removed, because too few other nodes have a copy.
    #[error("copy of a stored object is needed")]
    CopyNeeded,
    /// The object was written so long ago that it may have been deleted.
    #[error("upload was abandoned")]
    UploadAbandoned,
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
    /// The messages, questions or captions of a meeting have reached the limit for everyone.
    #[error("the meeting's list of messages, questions or captions is full")]
    ListFull,
    /// Such a list is full, and this writer has a large share of it.
    #[error("the meeting's list of messages, questions or captions is full, and this writer has used their share")]
    ShareOfListUsed,
    /// The recording or speech recognition is no longer assigned to this node.
    #[error("task is no longer assigned to this node")]
    AssignmentNotCurrent,
    /// Recording and speech recognition need media that nodes can decode, and a webinar hides the roster that the key
    /// exchange needs.
    #[error("meeting is end-to-end encrypted")]
    MeetingEncrypted,
    /// `max_participants` exceeds the limit for encrypted meetings.
    #[error("meeting is too large for end-to-end encryption")]
    TooManyToEncrypt,
    #[error("an acting host can't turn on what a regular host has turned off")]
    TurnedOffByHost,
    #[error("no host has invited the participant on stage")]
    NotInvitedToStage,
    #[error(transparent)]
    Feature(FeatureRejection),
}

impl<T: Into<FeatureRejection>> From<T> for Rejection {
    fn from(rejection: T) -> Self {
        Self::Feature(rejection.into())
    }
}

enum_layout!(Rejection {
    0: MeetingNotFound,
    1: AlreadyExists,
    2: MeetingEnded,
    3: MeetingNotLive,
    560 since 6: Backstage,
    4: MeetingLive,
    5: MeetingFull,
    6: ParticipantNotFound,
    7: SessionNotCurrent,
    8: NodeNotCurrent,
    9: TokenSpent,
    10: SourceNotAllowed,
    11: TooLarge,
    12: ProposalExpired,
    790 since 7: Panicked,
    13: NodeNotFound,
    14: NodeUp,
    15: LastNode,
    16: QuorumNeedsNode,
    17: ParticipantRemoved,
    18: LastHost,
    19: NotConnected,
    21: RecordChanged,
    22: KeyNotFound,
    23: MeetingLocked,
    24: NotAdmitted,
    25: PersonNotFound,
    26: IdempotencyKeyReused,
    27: WaitingRoomFull,
    32 since 2: HandsDisabled,
    33 since 2: NotSupportedYet,
    37 since 2: MeetingCreator,
    38 since 2: TooManySpotlights,
    44 since 2: PermissionDenied { permission },
    54 since 2: HostNeedsAccount,
    57 since 2: ObjectNotFound,
    58 since 2: CopyNeeded,
    680 since 7: UploadAbandoned,
    59 since 2: TooManyObjects { limit },
    60 since 2: MeetingStorageFull { limit },
    61 since 2: TenantStorageFull { limit },
    78 since 2: AssignmentNotCurrent,
    140 since 3: Archived,
    145 since 3: QuotaReached { quota, limit },
    146 since 3: MemoryLow { level },
    147 since 3: TooManyGuests { limit },
    722 since 7: ListFull,
    723 since 7: ShareOfListUsed,
    230 since 3: MeetingEncrypted,
    231 since 3: TooManyToEncrypt,
    440 since 5: TurnedOffByHost,
    460 since 5: NotInvitedToStage,
} nested { Feature(FeatureRejection) });
