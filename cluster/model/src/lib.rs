//! Ids and records of the replicated state. Pure: no clock, no randomness, no I/O.

mod accounts;
mod audit;
mod branding;
mod breakouts;
mod calendar_feeds;
mod captions;
mod certificates;
mod chat;
mod codes;
mod duplicate_names;
mod files;
mod folding;
mod health;
mod id;
mod integrations;
mod lineage;
mod livekit;
mod mail;
mod meetings;
mod name_source;
mod nodes;
mod objects;
mod participants;
mod permissions;
mod policies;
mod polls;
mod privacy;
mod profiles;
mod quality;
mod questions;
mod recording_edits;
mod recording_shares;
mod recordings;
mod sdp;
mod session_control;
mod slides;
mod summaries;
mod time;
mod tracks;
mod user_kind;
pub mod versions;
mod webinars;
mod whiteboards;

pub use accounts::{ADMIN, Account, ApiKey, Invitation, Person, is_same_address};
pub use audit::{AuditCategory, AuditEntry, AuditWriter, Author, ChainHash, IdempotencyKey, SubjectId};
pub use branding::{Branding, LegalLink, Logo};
pub use breakouts::{BreakoutRoom, Breakouts, RoomVisit};
pub use calendar_feeds::CalendarFeed;
pub use captions::{Caption, CaptionSource, LiveCaptions};
pub use certificates::{AcmeAccount, CertificateOrders, Domain, IssuedCertificate};
pub use chat::{ChatReader, ChatScope, DeletedBy, Mentions, Message, MessageReactions};
pub use codes::PersonalRoom;
pub use duplicate_names::DuplicateNames;
pub use files::{File, FileContent, FileInfo, Packed};
pub use folding::{folded, words};
pub use health::{NodeFault, NodeHealth};
pub use id::{
    DeliveryId, ElementId, FileId, Id, IdError, IdKind, InvitationId, KeyId, MailId, MeetingId, MessageId, NodeId,
    NotesId, ObjectId, ParticipantId, PollId, QuestionId, RecordingId, RoomId, SessionId, TenantId, UserId, WebhookId,
    WhiteboardId,
};
pub use integrations::{LtiRegistration, LtiRole, Platform};
pub use livekit::{AgentJob, Dispatch, LiveKitClient, LiveKitKey, LiveKitRoom};
pub use mail::{Mail, MailCount, MailKind, MailPause, MailQuota, MailStatus, RESET_MAIL_LIFETIME, WebhookProblem};
pub use meetings::{
    BreakoutPermissions, ChatHistory, Features, Idle, Meeting, MeetingStatus, MeetingType, MovedOccurrence, Permission,
    PrivateChat, RecordingAccess, RecordingConfig, Recurrence, Room,
};
pub use name_source::NameSource;
pub use nodes::{DiskStatus, Drain, Node, NodeAddresses, NodeNames, NodeStatus, SharedSettings};
pub use objects::{ObjectPlace, StorageQuota, StoredObject};
pub use participants::{
    Absence, Activity, Departure, Device, LinkGrant, LostSession, Participant, ParticipantStatus, Role, Session,
    StageStatus, Succession, WaitingClient,
};
pub use permissions::AttendeePermissions;
pub use policies::{
    APPLICATION_ROLE, DeniedRights, GUEST_ROLE, LockableSetting, MeetingDefaults, OwnPolicy, Policy, Preset,
    RetentionDays, Right, RoleRights,
};
pub use polls::{Poll, PollContent, PollKind, PollOption, PollStatus, ResultsFor, Tally};
pub use privacy::Pseudonym;
pub use profiles::Profile;
pub use quality::{BadLink, LayerSeconds, MediaTransport, MoveCause, NodeMove, QualityPeriod, QualityProblem, Traffic};
pub use questions::{Question, QuestionStatus};
pub use recording_edits::{Cut, RecordingEdits};
pub use recording_shares::{RecordingShare, ShareAudience};
pub use recordings::{
    Assignment, Completeness, Composition, Consent, ConsentAnswer, ConsentSource, ExternalProcessing,
    FormerComposition, Pause, ProofOfConsent, RecordedPart, Recording, RecordingStatus,
};
pub use sdp::check_sdp_size;
pub use session_control::{Binding, ControlEvent, ControlRequest, Packet, Savings, SessionOptions};
pub use slides::{SLIDE_PITCH, SLIDE_SIDE, SLIDE_TEXT_MAX, SLIDES_MAX, Slide, SlideSize, Slides, slide_file};
pub use summaries::{PointKind, Summary, SummaryPoint};
pub use time::Timestamp;
pub use tracks::{MediaKind, PublishedTrack, Source, SourceType, TrackId};
pub use user_kind::UserKind;
pub use webinars::{RegistrationMode, WebinarSettings};
pub use whiteboards::{ElementVersion, Whiteboard, WhiteboardElement};
