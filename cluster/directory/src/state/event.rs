//! Events: the changes that are reported to clients and to other parts of a node.

mod content;

use std::sync::Arc;

use super::{Reaction, RosterEntry};
use crate::format::{enum_layout, struct_layout};
use crate::model::{
    Caption, ChatScope, FileId, MeetingId, MeetingStatus, Message, MessageId, MessageReactions, NodeId, ObjectId,
    ParticipantId, PollId, QuestionId, RoomId, Source, TenantId,
};

/// An entry of the outbox. `apply` creates it, and it stays in the replicated state until it is trimmed.
#[derive(Debug, Clone, PartialEq)]
pub struct Event {
    /// Log index of the entry that caused the event.
    pub revision: u64,
    /// The event's position among the events of the same log entry.
    pub ordinal: u32,
    pub kind: EventKind,
}

/// A kind of event, with its details.
#[derive(Debug, Clone, PartialEq)]
pub enum EventKind {
    /// A node was registered, went down, was removed, or started or stopped draining.
    NodeChanged {
        node: NodeId,
    },
    MeetingChanged {
        meeting: MeetingId,
        tenant: TenantId,
        /// The current status; `None` if the meeting was deleted.
        status: Option<MeetingStatus>,
    },
    /// A participant connected, lost their session, or changed their name, role, tracks or raised hand.
    ParticipantChanged {
        meeting: MeetingId,
        /// The new state of the participant.
        entry: RosterEntry,
    },
    ParticipantLeft {
        meeting: MeetingId,
        participant: ParticipantId,
    },
    /// The number of viewers of a meeting changed.
    AudienceChanged {
        meeting: MeetingId,
        /// The current number of viewers across all nodes.
        size: u32,
    },
    /// People were invited, and connected participants are notified.
    ParticipantsInvited {
        meeting: MeetingId,
        /// The names of the invited people.
        names: Vec<String>,
    },
    /// A participant was removed.
    ParticipantRemoved {
        meeting: MeetingId,
        participant: ParticipantId,
        /// The reason that the participant sees; may be empty.
        reason: String,
    },
    MessageSent {
        meeting: MeetingId,
        message: Arc<Message>,
    },
    /// A chat message was edited or deleted.
    MessageChanged {
        meeting: MeetingId,
        /// Log index of the entry that added the message.
        sequence: u64,
        message: Arc<Message>,
    },
    /// The reactions to a chat message changed.
    MessageReactionsChanged {
        meeting: MeetingId,
        message: MessageId,
        /// The sender and the recipient, if the message is private. No one else may see the event.
        readers: Option<(ParticipantId, ParticipantId)>,
        /// The rooms in which a public message is visible.
        scope: ChatScope,
        reactions: Arc<MessageReactions>,
    },
    /// The waiting room's participants, its message, or the list of blocked people changed.
    WaitingChanged {
        meeting: MeetingId,
    },
    /// A host muted a participant, or asked them to unmute.
    MuteRequested {
        meeting: MeetingId,
        participant: ParticipantId,
        source: Source,
        /// True if muted, false if asked to unmute.
        muted: bool,
    },
    /// A host muted everyone. Unlike `MuteRequested`, it also reaches those whose source is muted only for the moment.
    AllMuted {
        meeting: MeetingId,
        source: Source,
        /// The host, and the room to which the request is limited.
        host: Option<(ParticipantId, Option<RoomId>)>,
    },
    /// Participants sent reactions.
    Reacted {
        meeting: MeetingId,
        /// The breakout room of the senders; `None` for the main room.
        room: Option<RoomId>,
        reactions: Vec<Reaction>,
    },
    /// A poll was created, changed or deleted.
    PollChanged {
        meeting: MeetingId,
        poll: PollId,
    },
    /// A question was asked, changed or deleted.
    QuestionChanged {
        meeting: MeetingId,
        question: QuestionId,
    },
    /// Participants cast, changed or withdrew votes.
    Voted {
        meeting: MeetingId,
        ballot: Ballot,
        /// The voters, each with the log index of their vote. May repeat votes from an earlier event.
        voters: Vec<(u64, ParticipantId)>,
    },
    /// One of a meeting's lists changed. Clients receive the whole list again; media is not affected.
    ListChanged {
        meeting: MeetingId,
        list: MeetingList,
    },
    /// A recording was started, paused, resumed, stopped, changed, deleted or assigned to another node.
    RecordingsChanged {
        meeting: MeetingId,
    },
    /// A stream has started, changed or stopped, or a consent to it has changed.
    StreamChanged {
        meeting: MeetingId,
    },
    /// Speech recognition was turned on or off, or assigned to another node.
    LiveCaptionsChanged {
        meeting: MeetingId,
    },
    CaptionsAdded {
        meeting: MeetingId,
        captions: Arc<[Caption]>,
    },
    /// Captions were deleted or modified.
    CaptionsChanged {
        meeting: MeetingId,
    },
    /// Before cluster version 7: a stored object was deleted soon after its upload began.
    NewObjectDeleted {
        meeting: MeetingId,
        file: FileId,
        object: ObjectId,
    },
}

/// What a vote was cast on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ballot {
    Poll(PollId),
    Question(QuestionId),
}

/// A list that belongs to a meeting.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MeetingList {
    /// The whiteboards, without their elements.
    Whiteboards,
    /// The breakout rooms and their settings. Room membership is part of the participant records.
    BreakoutRooms,
    /// The participants' consents to being recorded.
    Consents,
    /// The shared notes, without their text.
    Notes,
}

/// What an event holds besides ids, and what expiry and erasure must therefore remove from the outbox.
enum PersonalData<'a> {
    Entry(MeetingId, &'a RosterEntry),
    Names(&'a [String]),
    Message(MeetingId, &'a Message),
    Captions(MeetingId, &'a [Caption]),
}

impl EventKind {
    fn personal_data(&self) -> Option<PersonalData<'_>> {
        match self {
            Self::ParticipantChanged { meeting, entry } => Some(PersonalData::Entry(*meeting, entry)),
            Self::ParticipantsInvited { names, .. } => Some(PersonalData::Names(names)),
            Self::MessageSent { meeting, message } | Self::MessageChanged { meeting, message, .. } => {
                Some(PersonalData::Message(*meeting, message))
            }
            Self::CaptionsAdded { meeting, captions } => Some(PersonalData::Captions(*meeting, captions)),
            Self::MessageReactionsChanged { .. }
            | Self::NodeChanged { .. }
            | Self::MeetingChanged { .. }
            | Self::ParticipantLeft { .. }
            | Self::AudienceChanged { .. }
            | Self::ParticipantRemoved { .. }
            | Self::WaitingChanged { .. }
            | Self::MuteRequested { .. }
            | Self::AllMuted { .. }
            | Self::Reacted { .. }
            | Self::PollChanged { .. }
            | Self::QuestionChanged { .. }
            | Self::Voted { .. }
            | Self::ListChanged { .. }
            | Self::RecordingsChanged { .. }
            | Self::StreamChanged { .. }
            | Self::LiveCaptionsChanged { .. }
            | Self::CaptionsChanged { .. }
            | Self::NewObjectDeleted { .. } => None,
        }
    }

    /// The meeting that the event belongs to. `None` for events that only concern nodes.
    #[must_use]
    pub const fn meeting(&self) -> Option<MeetingId> {
        match self {
            Self::MeetingChanged { meeting, .. }
            | Self::ParticipantChanged { meeting, .. }
            | Self::ParticipantLeft { meeting, .. }
            | Self::AudienceChanged { meeting, .. }
            | Self::ParticipantsInvited { meeting, .. }
            | Self::ParticipantRemoved { meeting, .. }
            | Self::MessageSent { meeting, .. }
            | Self::MessageChanged { meeting, .. }
            | Self::MessageReactionsChanged { meeting, .. }
            | Self::WaitingChanged { meeting }
            | Self::MuteRequested { meeting, .. }
            | Self::AllMuted { meeting, .. }
            | Self::Reacted { meeting, .. }
            | Self::PollChanged { meeting, .. }
            | Self::QuestionChanged { meeting, .. }
            | Self::Voted { meeting, .. }
            | Self::ListChanged { meeting, .. }
            | Self::StreamChanged { meeting }
            | Self::RecordingsChanged { meeting }
            | Self::LiveCaptionsChanged { meeting }
            | Self::CaptionsAdded { meeting, .. }
            | Self::CaptionsChanged { meeting } => Some(*meeting),
            Self::NodeChanged { .. } | Self::NewObjectDeleted { .. } => None,
        }
    }
}

struct_layout!(Event { revision, ordinal, kind });
enum_layout!(EventKind {
    0: NodeChanged { node },
    1: MeetingChanged { meeting, tenant, status },
    2: ParticipantChanged { meeting, entry },
    3: ParticipantLeft { meeting, participant },
    4: AudienceChanged { meeting, size },
    5: ParticipantsInvited { meeting, names },
    6: ParticipantRemoved { meeting, participant, reason },
    7: MessageSent { meeting, message },
    8: WaitingChanged { meeting },
    9: MuteRequested { meeting, participant, source, muted },
    10 since 2: Reacted { meeting, room, reactions },
    11 since 2: MessageChanged { meeting, sequence, message },
    12 since 2: MessageReactionsChanged { meeting, message, readers, scope, reactions },
    13 since 2: PollChanged { meeting, poll },
    14 since 2: QuestionChanged { meeting, question },
    15 since 2: Voted { meeting, ballot, voters },
    18 since 2: RecordingsChanged { meeting },
    20 since 2: LiveCaptionsChanged { meeting },
    21 since 2: CaptionsAdded { meeting, captions },
    22 since 2: CaptionsChanged { meeting },
    23 since 2: NewObjectDeleted { meeting, file, object },
    24 since 2: ListChanged { meeting, list },
    25 since 5: AllMuted { meeting, source, host },
    360 since 4: StreamChanged { meeting },
});
enum_layout!(MeetingList { 0 since 2: Whiteboards, 1 since 2: BreakoutRooms, 2 since 2: Consents, 3 since 6: Notes });
enum_layout!(Ballot { 0: Poll(poll), 1: Question(question) });
