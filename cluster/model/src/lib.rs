//! Ids and records of the replicated state. Pure: no clock, no randomness, no I/O.

mod account;
mod audit;
mod breakout;
mod caption;
mod file;
mod folding;
mod id;
mod key;
mod mail;
mod meeting;
mod message;
mod node;
mod object;
mod participant;
mod person;
mod poll;
mod pseudonym;
mod question;
mod recording;
mod room;
mod time;
mod track;
pub mod versions;
mod whiteboard;

pub use account::{Account, Invitation};
pub use audit::{AuditCategory, AuditEntry, AuditWriter, Author, ChainHash, IdempotencyKey, SubjectId};
pub use breakout::{BreakoutRoom, Breakouts, RoomVisit};
pub use caption::{Caption, CaptionSource, LiveCaptions};
pub use file::{File, FileInfo};
pub use folding::{folded, words};
pub use id::{
    DeliveryId, ElementId, FileId, IdError, InvitationId, KeyId, MailId, MeetingId, MessageId, NodeId, ObjectId,
    ParticipantId, PollId, QuestionId, RecordingId, RoomId, SessionId, TenantId, UserId, WebhookId, WhiteboardId,
};
pub use key::ApiKey;
pub use mail::{Mail, MailCount, MailKind, MailPause, MailQuota, MailStatus, WebhookProblem, is_same_address};
pub use meeting::{
    Features, Meeting, MeetingStatus, MeetingType, MovedOccurrence, Permission, RecordingConfig, Recurrence,
};
pub use message::{ChatReader, ChatScope, DeletedBy, Mentions, Message, MessageReactions};
pub use node::{Drain, Node, NodeAddresses, NodeNames, NodeStatus};
pub use object::{ObjectPlace, StorageQuota, StoredObject};
pub use participant::{
    Absence, Activity, Device, LostSession, Participant, ParticipantStatus, Role, Session, Succession, WaitingClient,
};
pub use person::{ADMIN, Person};
pub use poll::{Poll, PollContent, PollKind, PollOption, PollStatus, ResultsFor, Tally};
pub use pseudonym::Pseudonym;
pub use question::{Question, QuestionStatus};
pub use recording::{
    Assignment, Completeness, Composition, Consent, ConsentAnswer, ConsentSource, FormerComposition, Pause,
    ProofOfConsent, RecordedPart, Recording, RecordingStatus,
};
pub use room::Room;
pub use time::Timestamp;
pub use track::{MediaKind, PublishedTrack, Source, TrackId};
pub use whiteboard::{ElementVersion, Whiteboard, WhiteboardElement};
