//! The replicated state machine. It has no I/O; `apply` is total and deterministic.
//!
//! The tables are persistent maps ([`tables`]), which are cheap to clone, so that readers can hold a snapshot while
//! `apply` continues. A change copies a part of the map, which is why large records are shared with [`Arc`].
//!
//! Each module in `features` implements the commands and queries of one feature. `deduplication` detects retried
//! proposals, `idempotency` detects repeated client requests, and `invariant` checks the consistency of the state.

mod access;
mod apply;
mod archives;
mod batch;
mod command;
mod content;
mod deduplication;
mod difference;
mod due;
mod event;
mod event_log;
mod eviction;
mod evidence;
mod feature;
mod features;
mod growth;
mod idempotency;
mod index;
mod invariant;
mod jobs;
mod objects;
mod panics;
mod pending_resume;
mod preview;
mod records;
mod rejection;
mod restore;
mod tables;
mod time_correction;
mod time_jump;

#[cfg(test)]
pub(crate) mod tests;

use std::net::SocketAddr;
use std::sync::Arc;

pub use access::actions::{Action, allows, allows_room_token};
pub use access::decisions::Denial;
pub use access::periods::Periods;
pub use access::{Place, Principal, Standing};
pub use archives::content::Content;
use archives::deferred::Deferred;
pub use archives::packs::PackPlan;
pub use archives::participation::Participation;
pub use archives::people::ArchivedPerson;
use archives::segments::Segment;
use archives::segments::erasure::SegmentErasure;
pub use archives::segments::is_archive_file;
pub use archives::segments::needs::Need;
pub use archives::split::Piece;
pub use archives::splitter::{Selection, SplitPlan, Splitter};
pub use archives::{ARCHIVE_FILE, Archive, ArchiveCommand, ArchiveObject};
pub use batch::{BATCH_MAX, Batch, BatchedCommand};
pub use command::Command;
pub use command::applied::Applied;
pub use command::metadata::Properties;
pub use command::proposal::{Proposal, ProposalId};
pub use content::audience::{Readable, Viewer};
pub use content::holds::{Coverage, Recorded};
pub use content::kinds::{ContentKind, SegmentKind};
use content::tables::{OtherKey as _, declarations_of};
pub use deduplication::Outcome;
use deduplication::{OUTCOMES_CAP, Proposer};
pub use difference::{MeetingCursor, RecordingCursor, Topic, VacancyCursor};
pub use due::DueCommands;
pub use event::{Ballot, Event, EventKind, MeetingList};
pub use event_log::OUTBOX_CAP;
use feature::{FeatureCommand, Growth, Hooks};
pub use features::FeatureRejection;
pub use features::accounts::appointments::{RoleReport, RoleSource};
pub use features::accounts::import::{IMPORT_MAX, Import, InvitedPerson};
pub use features::accounts::maker_rights::{Demotion, SuspendedKey};
pub use features::accounts::rejection::AccountRejection;
pub use features::accounts::{AccountCommand, INVITATIONS_CAP, NewAccount};
pub use features::agenda::{AgendaCommand, HIDDEN_MEETINGS_MAX};
pub use features::analytics::engagement::{Attendance, engagement_level};
use features::analytics::screen_sharing::SharingTime;
pub use features::attendance::{Absentee, Attendee, HeldOccurrence, Visit};
use features::attendance::{Return, StoredOccurrence};
use features::audit::archives::ArchivedSubject;
pub use features::audit::archives::{AUDIT_ARCHIVE_ENTRIES, AUDIT_TRAIL, AuditArchive};
pub use features::audit::command::AuditCommand;
pub use features::audit::filter::AuditFilter;
pub use features::audit::jobs::AUDIT_JOB;
use features::audit::{AuditChain, SubjectLink};
pub use features::branding::LOGO_BYTES_MAX;
pub use features::breakouts::plans::{PLANNED_DATES_MAX, PLANNED_MEMBERS_MAX, PlannedGroup};
pub use features::breakouts::rejection::BreakoutRejection;
pub use features::breakouts::{BREAKOUT_ROOMS_MAX, BreakoutCommand, BreakoutPatch};
pub use features::calendar_feeds::CalendarFeedCommand;
pub use features::captions::{CAPTION_TEXT_MAX, CAPTIONS_AT_ONCE, CAPTIONS_MAX, CaptionCommand, CaptionWriter};
pub use features::certificates::{CertificateCommand, SamlKey};
pub use features::chat::rejection::ChatRejection;
pub use features::chat::{
    CHAT_REACTIONS_MAX, ChatSize, ENCRYPTED_MESSAGE_MAX, MENTIONS_MAX, MESSAGE_EMOJIS_MAX, MESSAGES_CAP,
};
pub use features::codes::PersonalRoomCommand;
pub use features::encryption::ENCRYPTED_PARTICIPANTS_MAX;
pub use features::files::rejection::FileRejection;
pub use features::files::{FILE_NAME_MAX, FileCommand, MEDIA_TYPE_MAX, MESSAGE_FILES_MAX};
pub use features::handover::HandoverCommand;
pub use features::handover::rejection::HandoverRejection;
pub use features::integrations::IntegrationCommand;
pub use features::livekit::rejection::LiveKitRejection;
pub use features::livekit::{
    ClientChange, DispatchChange, LIVEKIT_KEYS_MAX, LIVEKIT_METADATA_BYTES_MAX, LiveKitCommand,
};
pub use features::mail::MAILS_CAP;
pub use features::mail::rejection::MailRejection;
pub use features::meetings::deserted::DesertedMeetings;
pub use features::meetings::dormancy::DORMANT_AFTER;
pub use features::meetings::invitations::Invitee;
pub use features::meetings::schedule::ScheduleCommand;
pub use features::meetings::settings::{MeetingPatch, NewMeeting, OptionalField};
pub use features::meetings::vacancies::{DESERTED_MS, EXPECTED_MS};
pub use features::moderation::LISTED_PARTICIPANTS_MAX;
pub use features::moderation::spotlight::SPOTLIGHTS_MAX;
pub use features::moderation::waiting_room::WaitingRoomMessage;
pub use features::nodes::MembershipStatus;
pub use features::nodes::settings::{RECORDING_RETENTION_KEY, SettingDifferences, is_retention_key};
pub use features::notes::rejection::NotesRejection;
pub use features::notes::{NOTES_BYTES_MAX, Notes, NotesCommand, StoredEdit};
pub use features::participants::attributes::ATTRIBUTES_BYTES_MAX;
pub use features::participants::roster::RosterEntry;
pub use features::people::identity::{LINKED_IDS_MAX, PersonIdentity};
pub use features::people::secrets::Secret;
pub use features::placement::NodeChoice;
pub use features::platforms::callbacks::{Callback, CallbackKind};
pub use features::platforms::documents::{DOCUMENTS_MAX, Document};
pub use features::platforms::{
    GuestPolicy, PLATFORM_METADATA_BYTES_MAX, PlatformCommand, PlatformMeeting, RoomSettings,
};
pub use features::policies::PolicyCommand;
pub use features::policies::rejection::PolicyRejection;
pub use features::polls::rejection::PollRejection;
pub use features::polls::{POLL_OPTIONS_MAX, POLLS_MAX, PollCommand, PollPatch, SERIES_POLLS_MAX};
pub use features::profiles::ended_sessions::UserSession;
pub use features::profiles::sign_outs::SIGN_OUT_LIFETIME;
pub use features::profiles::{ProfileCommand, ProfilePatch};
pub use features::quality::{QUALITY_BATCH_MAX, QualityReport, append_period};
pub use features::questions::rejection::QuestionRejection;
pub use features::questions::{QUESTIONS_CAP, QuestionCommand};
use features::quotas::StoredQuota;
use features::quotas::ledger::Ledger;
pub use features::quotas::peaks::UsagePeaks;
pub use features::quotas::{MemoryPressure, Quota, QuotaCommand, QuotaSetting, Usage};
pub use features::reactions::{REACTING_MAX, REACTION_BYTES_MAX, REACTIONS_MAX, Reaction};
pub use features::recordings::consents::ConsentCommand;
pub use features::recordings::rejection::RecordingRejection;
pub use features::recordings::shares::ShareCommand;
pub use features::recordings::summaries::{POINT_TEXT_MAX, SUMMARY_POINTS_MAX, SUMMARY_SPEAKERS_MAX, SummaryCommand};
pub use features::recordings::{CUTS_MAX, JoinedParts, ONGOING, RECORDINGS_MAX, RecordingCommand, RecordingPatch};
pub use features::registrations::rejection::RegistrationRejection;
pub use features::registrations::{CONFIRMATION_LIFETIME, REGISTRATIONS_MAX, RegistrationCommand, RegistrationRequest};
pub use features::streams::STREAM_TARGETS_MAX;
pub use features::streams::command::StreamCommand;
pub use features::streams::links::{WatchLink, WatchSecret};
pub use features::streams::records::{
    Destination, EncoderStatus, NewStream, Stream, StreamId, StreamIdKind, StreamTarget, TargetFailure, TargetStatus,
};
pub use features::streams::rejection::StreamRejection;
pub use features::telephone::rejection::TelephoneRejection;
pub use features::telephone::{CALLS_MAX, CallCommand, CallId, CallIdKind, SEALED_CALL_BYTES_MAX, TelephoneCall};
pub use features::webhooks::rejection::WebhookRejection;
pub use features::webhooks::{
    AttemptResult, Delivery, DeliveryAttempt, DeliveryStatus, DisabledBy, EventContent, RESPONSE_TEXT_MAX,
    ReplaySelection, StoredDeliveries, WEBHOOKS_MAX, Webhook, WebhookCommand, WebhookEvent, WebhookPatch,
    WebhookSecret,
};
pub use features::whiteboards::rejection::WhiteboardRejection;
pub use features::whiteboards::slides::NewSlide;
pub use features::whiteboards::{
    DELETED_ELEMENTS_MAX, DRAWN_BYTES_MAX, DrawnElement, ELEMENT_BYTES_MAX, SERIES_WHITEBOARDS_MAX,
    WHITEBOARD_ELEMENTS_MAX, WHITEBOARDS_MAX, WhiteboardCommand, WhiteboardSize,
};
use idempotency::CompletedRequest;
pub use idempotency::REQUESTS_CAP;
use index::Index;
pub use jobs::{Backlog, Backoff, Bar, JOBS_PER_COMMAND, Job, JobCommand, JobRecord, Queue};
pub use objects::deletions::{BUCKET_DELETION_JOB, BUCKET_SWEEP_JOB};
pub use objects::uploads::Upload;
pub use objects::{OBJECT_COPIES, OBJECTS_MAX, ObjectCommand, RECORDED_OBJECTS_MAX, StorageUse};
pub use panics::Panics;
pub use pending_resume::PendingResume;
pub use records::presence::Stay;
pub use rejection::Rejection;
use tables::Table;
pub use tables::digest::Digest;
pub use tables::rows::{Change, Row, RowError, examples_of_tables};

use crate::model::{
    Absence, Account, ApiKey, AuditEntry, Breakouts, Caption, Consent, DeliveryId, ElementId, File, FileId, Invitation,
    InvitationId, KeyId, LiveCaptions, Mail, MailCount, MailId, MailPause, Meeting, MeetingId, Message,
    MessageReactions, Node, NodeId, NodeMove, NotesId, Participant, ParticipantId, Person, Poll, PollId,
    ProofOfConsent, QualityPeriod, Question, QuestionId, RecordedPart, Recording, RecordingId, Room, RoomId, RoomVisit,
    SharedSettings, StoredObject, SubjectId, TenantId, Timestamp, UserId, WebhookId, Whiteboard, WhiteboardElement,
    WhiteboardId,
};

/// Declares the tables of [`State`], as `number: name: type => fate`.
///
/// The number is stored and must never be reused. A table that a released version doesn't know is marked with `since` and
/// the version that adds it. The fate says what happens to the rows of a meeting when that meeting is deleted:
///
/// - `kept`: nothing, because the rows don't belong to a meeting or outlive it.
/// - `deleted`: the rows are removed by their key, which must begin with the meeting's id. No index is updated.
/// - `deleted_by(method)`: the method removes them, and can also update indexes and emit events.
/// - `deleted_with(table)`: the method of the other table removes them.
/// - `deleted_last`: only for the meeting's own record, which the methods still need.
///
/// A table with rows of meetings must also be declared in `content::kinds`.
macro_rules! for_each_table {
    ($each:ident) => {
        $each! {
            2: nodes: Table<NodeId, Node> => kept,
            3: meetings: Table<MeetingId, Arc<Meeting>> => deleted_last,
            4: rooms: Table<RoomId, Room> => deleted_by(delete_room),
            5: participants: Table<(MeetingId, ParticipantId), Arc<Participant>> => deleted_by(delete_participants),
            /// Events, keyed by log index and ordinal; see [`State::events_since`].
            6: outbox: Table<(u64, u32), Arc<Event>> => kept,
            /// Used join tokens, with their expiry.
            7: spent: Table<u128, Timestamp> => kept,
            /// Admitted nodes, with the control address from their request for admission.
            8: admitted: Table<NodeId, SocketAddr> => kept,
            /// Deduplication state of each proposer.
            9: proposers: Table<NodeId, Proposer> => kept,
            /// The results of each proposer's latest proposals, by sequence number.
            10: outcomes: Table<(NodeId, u64), Outcome> => kept,
            /// Removed nodes, with the time of their removal.
            11: removed: Table<NodeId, Timestamp> => kept,
            /// The number of viewers of a meeting, by the node that serves them; never 0.
            12: audiences: Table<(NodeId, MeetingId), u32> => deleted_by(clear_audience),
            13: people: Table<(TenantId, UserId), Arc<Person>> => kept,
            /// Chat messages, by the log index of their entry.
            14: chat: Table<(MeetingId, u64), Arc<Message>> => deleted_by(delete_messages),
            15: shared: Table<MeetingId, SharingTime> => deleted,
            16: keys: Table<KeyId, Arc<ApiKey>> => kept,
            /// The audit entries that are not archived, by sequence number.
            17: audit: Table<u64, Arc<AuditEntry>> => kept,
            /// Links users to their subjects in the audit trail.
            18: subjects: Table<((TenantId, UserId), SubjectId), SubjectLink> => kept,
            /// Audit subjects whose keys must be deleted, with the log index of the erasure.
            19: forgotten: Table<SubjectId, u64> => kept,
            /// The results of client requests with an `Idempotency-Key`, by the hash of that key.
            20: requests: Table<u128, CompletedRequest> => kept,
            21: accounts: Table<(TenantId, UserId), Arc<Account>> => kept,
            22: invitations: Table<InvitationId, Arc<Invitation>> => kept,
            /// Emails about meetings, oldest first.
            23: mails: Table<MailId, Arc<Mail>> => deleted_by(cancel_all_mails),
            /// The meeting start time for which reminders were last created.
            24: reminded: Table<MeetingId, Timestamp> => deleted,
            /// The number of emails that each user has triggered within a day.
            25 since 2: mail_counts: Table<(TenantId, UserId), MailCount> => kept,
            /// The reactions to each chat message, with the same key as the message.
            26 since 2: chat_reactions: Table<(MeetingId, u64), Arc<MessageReactions>> => deleted_with(chat),
            /// The emojis that a participant has chosen for a chat message.
            27 since 2: chat_reactors: Table<((MeetingId, u64), ParticipantId), Vec<String>> => deleted_with(chat),
            28 since 2: waiting_room_messages: Table<MeetingId, Arc<WaitingRoomMessage>> => deleted_by(delete_waiting_room_message),
            29 since 2: polls: Table<(MeetingId, PollId), Arc<Poll>> => deleted_by(delete_polls),
            /// Poll votes: the positions of the chosen options, in order of preference. Empty if the vote was
            /// withdrawn.
            30 since 2: votes: Table<(PollId, ParticipantId), Vec<u8>> => deleted_with(polls),
            31 since 2: questions: Table<(MeetingId, QuestionId), Arc<Question>> => deleted_by(delete_questions),
            /// The upvotes of questions.
            32 since 2: question_votes: Table<(QuestionId, ParticipantId), ()> => deleted_with(questions),
            /// Anonymous polls of ended meetings whose votes have to be deleted.
            33 since 2: polls_to_unlink: Table<(MeetingId, PollId), ()> => deleted_with(polls),
            34 since 2: files: Table<(MeetingId, FileId), Arc<File>> => deleted_by(delete_files),
            /// The locations of file contents, which are stored outside the state.
            35 since 2: objects: Table<(MeetingId, FileId), Arc<StoredObject>> => deleted_with(files, recordings),
            36 since 2: whiteboards: Table<(MeetingId, WhiteboardId), Arc<Whiteboard>> => deleted_by(delete_whiteboards),
            37 since 2: whiteboard_elements: Table<(WhiteboardId, ElementId), WhiteboardElement> => deleted_with(whiteboards),
            38 since 2: breakouts: Table<MeetingId, Arc<Breakouts>> => deleted_by(delete_breakouts),
            /// Visits to breakout rooms, by the log index at which they began.
            39 since 2: breakout_visits: Table<((MeetingId, ParticipantId), u64), Arc<RoomVisit>> => deleted,
            40 since 2: recordings: Table<(MeetingId, RecordingId), Arc<Recording>> => deleted_by(delete_recordings),
            /// The parts of recordings, keyed by recording and part number.
            41 since 2: recorded_parts: Table<((MeetingId, RecordingId), u32), RecordedPart> => deleted_with(recordings),
            /// Pending erasures of participants from recordings.
            42 since 2: recording_erasures: Table<((MeetingId, RecordingId), ParticipantId), ()> => deleted_with(recordings),
            /// Each participant's consent to being recorded.
            43 since 2: consents: Table<(MeetingId, ParticipantId), Consent> => deleted_with(participants),
            /// Captions, by the log index of the entry that added them; never empty.
            44 since 2: captions: Table<(MeetingId, u64), Arc<[Caption]>> => deleted_by(delete_captions),
            45 since 2: live_captions: Table<MeetingId, LiveCaptions> => deleted_by(end_live_captions),
            /// Each participant's past periods of absence, oldest first; never empty.
            46 since 2: absences: Table<(MeetingId, ParticipantId), Arc<[Absence]>> => deleted_with(participants),
            /// Recorded parts that can't be played, because no node with a copy was reachable.
            47 since 2: missing_parts: Table<((MeetingId, RecordingId), u32), ()> => deleted_with(recordings),
            /// Recorded parts that are not stored, by their times, with the node whose spool has them; `None` if lost.
            48 since 6: unstored_parts: Table<((MeetingId, RecordingId), (u64, u64)), Option<NodeId>> => deleted_with(recordings),
            /// For each former assignment of a recording, the time in it at which the assignment ended.
            49 since 6: recording_handovers: Table<((MeetingId, RecordingId), u64), u64> => deleted_with(recordings),
            /// The times of deleted transcript lines, by the log index of their deletion.
            54 since 7: deleted_lines: Table<((MeetingId, RecordingId), u64), features::recordings::deleted_lines::DeletedLines> => deleted_with(recordings),
            151 since 6: summaries: Table<(MeetingId, RecordingId), Arc<crate::model::Summary>> => deleted_with(recordings),
            /// The consents that were valid during each recording.
            53 since 3: proofs_of_consent: Table<((MeetingId, RecordingId), ParticipantId), Arc<ProofOfConsent>> => deleted_with(recordings),
            60 since 2: webhooks: Table<(TenantId, WebhookId), Arc<Webhook>> => kept,
            /// Webhook deliveries, in the order of their events.
            61 since 2: deliveries: Table<(WebhookId, DeliveryId), Arc<Delivery>> => kept,
            /// Meetings whose rows are in the object storage. Deleting a meeting removes its archive first.
            70 since 3: archives: Table<MeetingId, Arc<Archive>> => kept,
            /// The people of archived meetings that don't fit into their [`Archive`].
            71 since 3: archived_people: Table<(MeetingId, u32), Arc<[u64]>> => kept,
            /// The chunks that have arrived of archives that are being restored.
            72 since 3: restored_chunks: Table<(MeetingId, u32), Arc<[u8]>> => kept,
            /// Work that is pending in archived meetings, by the log index and position of its cause.
            73 since 3: deferred: Table<(u64, u64), Arc<Deferred>> => kept,
            /// The quotas, by the number of their [`Quota`].
            75 since 3: quotas: Table<u32, StoredQuota> => kept,
            /// The memory pressure that nodes have reported, with their epoch; never normal.
            76 since 3: memory_pressures: Table<NodeId, (u64, MemoryPressure)> => kept,
            /// Digests of each node's shared settings.
            82 since 3: shared_settings: Table<NodeId, Arc<SharedSettings>> => kept,
            /// The times of restores from a backup, by log index; see [`State::restored_at`].
            85 since 3: restores: Table<u64, Timestamp> => kept,
            /// The past occurrences of a series, by the log index of their end.
            94 since 3: occurrences: Table<(MeetingId, u64), StoredOccurrence> => deleted,
            /// The DNS names that get certificates by ACME.
            96 since 3: domains: Table<String, crate::model::Domain> => kept,
            /// The names that each node needs; never empty.
            97 since 3: node_domains: Table<NodeId, Vec<String>> => kept,
            /// The account with the certificate authority; at most one row.
            98 since 3: acme_account: Table<u32, Arc<crate::model::AcmeAccount>> => kept,
            /// The quality of each participant's connection, oldest first; never empty.
            99 since 3: quality: Table<(MeetingId, ParticipantId), Arc<[QualityPeriod]>> => deleted_with(participants),
            /// Each participant's moves between nodes, oldest first; never empty.
            100 since 3: node_moves: Table<(MeetingId, ParticipantId), Arc<[NodeMove]>> => deleted_with(participants),
            /// The people of an archived meeting who were in the room during a recording; see [`archives::participation`].
            104 since 3: archived_witnesses: Table<(MeetingId, RecordingId), Arc<[u8]>> => kept,
            /// The uninvited people of an archived series who attended an occurrence, by its position among those held.
            105 since 3: archived_visitors: Table<(MeetingId, u32), Arc<[u8]>> => kept,
            108 since 3: calendar_feeds: Table<(TenantId, UserId), crate::model::CalendarFeed> => kept,
            /// The owner of each calendar feed, by the digest of its secret.
            109 since 3: calendar_feed_owners: Table<u128, (TenantId, UserId)> => kept,
            /// Each user's personal room.
            111 since 3: personal_rooms: Table<(TenantId, UserId), crate::model::PersonalRoom> => kept,
            /// The branding of each tenant that has one.
            112 since 3: brandings: Table<TenantId, Arc<crate::model::Branding>> => kept,
            /// The attendees of each row of `occurrences`, in numbered rows; never empty.
            117 since 3: attendees: Table<((MeetingId, u64), u32), Arc<[Attendee]>> => deleted,
            /// The participants of a live occurrence who have attended an earlier one.
            118 since 3: returns: Table<(MeetingId, ParticipantId), Arc<Return>> => deleted,
            /// The occurrences of archived meetings; never empty. A row is removed with its archive.
            119 since 3: archived_occurrences: Table<MeetingId, Arc<[HeldOccurrence]>> => kept,
            /// With whom recordings are shared. These rows stay in memory while their meeting is archived.
            120 since 3: recording_shares: Table<(MeetingId, RecordingId), crate::model::RecordingShare> => deleted_with(recordings),
            /// The parts that have arrived of each tenant's latest import of users, with the number of that import.
            121 since 3: import_parts: Table<(TenantId, u32), (u64, Arc<[InvitedPerson]>)> => kept,
            126 since 3: profiles: Table<(TenantId, UserId), Arc<crate::model::Profile>> => kept,
            /// The times of the invitations that were added after a meeting had been held.
            133 since 3: later_invitations: Table<(MeetingId, String), Timestamp> => deleted,
            134 since 3: livekit_keys: Table<crate::model::KeyId, crate::model::LiveKitKey> => kept,
            /// The rows of these two tables are deleted when their meeting ends.
            135 since 3: livekit_rooms: Table<MeetingId, Arc<crate::model::LiveKitRoom>> => kept,
            136 since 3: livekit_room_names: Table<(TenantId, String), MeetingId> => kept,
            /// The policy of each tenant that has chosen one.
            160 since 4: policies: Table<TenantId, crate::state::features::policies::StoredPolicy> => kept,
            /// Who has made each user without an account an administrator.
            161 since 6: appointments: Table<(TenantId, UserId), crate::state::features::accounts::appointments::Appointment> => kept,
            /// The roles that applications had before their last API key was removed.
            162 since 6: key_roles: Table<(TenantId, UserId), String> => kept,
            /// See [`State::linked_ids`]; at least two ids.
            170 since 6: linked_ids: Table<(TenantId, UserId), Arc<[UserId]>> => kept,
            /// The people of archives who are not in the user directory, by their list. A row goes with their last archive.
            171 since 6: archived_names: Table<((TenantId, u32), UserId), crate::state::ArchivedPerson> => kept,
            /// See [`State::contested_links`].
            172 since 7: contested_links: Table<(TenantId, UserId), ()> => kept,
            /// The pseudonyms of the users of identity providers who have erased themselves.
            173 since 7: self_erasures: Table<u64, ()> => kept,
            /// The rows of these two tables are deleted when their meeting ends.
            180 since 4: streams: Table<MeetingId, Arc<crate::state::Stream>> => kept,
            181 since 4: stream_consents: Table<(MeetingId, ParticipantId), crate::state::features::streams::consents::StreamConsent> => kept,
            /// A link is revoked when its meeting is deleted.
            182 since 4: watch_links: Table<MeetingId, crate::state::WatchLink> => kept,
            /// The rows of `watch_links`, by the digest of their secret.
            183 since 4: watched_meetings: Table<u128, MeetingId> => kept,
            /// The archives of the audit trail, by the sequence number of their last entry.
            194 since 6: audit_archives: Table<u64, Arc<AuditArchive>> => kept,
            /// The hash of the last entry of each audit chain that was archived or has expired.
            195 since 6: audit_ends: Table<AuditChain, crate::model::ChainHash> => kept,
            196 since 6: archived_subjects: Table<SubjectId, ArchivedSubject> => kept,
            /// See [`evidence`].
            197 since 6: evidence: Table<u64, Arc<AuditEntry>> => kept,
            /// The archived content of series, by the log index at which it was sealed.
            200 since 4: segments: Table<(MeetingId, u64), Segment> => deleted_by(delete_segments),
            /// The chunks that have arrived of segments that are being restored.
            201 since 4: segment_chunks: Table<((MeetingId, u64), u32), Arc<[u8]>> => deleted_with(segments),
            /// The erasures that have not reached all segments of a series, by their log index.
            202 since 4: segment_erasures: Table<((MeetingId, u64), u32), SegmentErasure> => deleted_with(segments),
            /// The bytes of deleted files that each pack still has; never 0. A row is removed with its pack.
            203 since 6: pack_gaps: Table<(MeetingId, FileId), u64> => kept,
            /// The meetings that each user has removed from their agenda.
            210 since 4: hidden_meetings: Table<((TenantId, UserId), MeetingId), ()> => kept,
            /// By [`Command::kind`].
            216 since 7: panics: Table<String, crate::state::Panics> => kept,
            /// The cluster time before a jump that is not confirmed; at most one row. See [`State::time_jump`].
            215 since 4: time_jumps: Table<u32, Timestamp> => kept,
            /// The user or API key that made each secret. A row is removed with its secret.
            220 since 4: makers: Table<crate::state::features::people::secrets::SecretKey, (TenantId, UserId)> => kept,
            /// The rows of `makers`, by maker.
            221 since 4: made_secrets: Table<((TenantId, UserId), crate::state::features::people::secrets::SecretKey), Secret> => kept,
            222 since 4: disablings: Table<(TenantId, UserId), crate::state::features::people::accounts::Disabling> => kept,
            /// See [`State::former_names`]; never empty.
            223 since 4: former_names: Table<(TenantId, UserId), Vec<String>> => kept,
            /// The labels of the sessions that identity providers have ended, and of their requests to do so.
            224 since 4: sign_outs: Table<u64, crate::state::features::profiles::sign_outs::SignOut> => kept,
            /// The rows of `sign_outs`, oldest first.
            225 since 4: sign_out_times: Table<(Timestamp, u64), ()> => kept,
            /// The session that webhooks in LiveKit's format know, if it is not the current one. A row is deleted when
            /// its participant leaves.
            226 since 4: announced_sessions: Table<(MeetingId, ParticipantId), crate::model::Session> => kept,
            /// The rows of `announced_sessions` with tracks that the current session lacks, and its deadline for them.
            227 since 4: awaited_tracks: Table<(MeetingId, ParticipantId), Timestamp> => kept,
            /// The users who have lost the role `admin`, until they get it back.
            228 since 5: former_administrators: Table<(TenantId, UserId), ()> => kept,
            /// The digests of the users who were erased while they were disabled, until they are enabled.
            229 since 5: erased_disablings: Table<u128, ()> => kept,
            /// The sessions from which each user has signed out.
            230 since 5: ended_sessions: Table<(TenantId, UserId), Arc<crate::state::features::profiles::ended_sessions::EndedSessions>> => kept,
            /// At most one row.
            231 since 5: saml_keys: Table<u32, Arc<crate::state::SamlKey>> => kept,
            /// See [`State::lti_key`]; at most one row.
            233 since 6: lti_keys: Table<u32, Vec<u8>> => kept,
            /// See [`State::embedding_origins`]; never empty.
            232 since 5: embedding_origins: Table<TenantId, Vec<String>> => kept,
            /// When each rehearsal began. A row is deleted when its meeting ends.
            240 since 4: rehearsals: Table<MeetingId, Timestamp> => kept,
            /// The live meetings without people or without a host. A row is deleted when its meeting ends.
            241 since 5: vacancies: Table<MeetingId, crate::state::features::meetings::vacancies::Vacancy> => kept,
            242 since 5: platform_meetings: Table<MeetingId, Arc<crate::state::PlatformMeeting>> => deleted_by(delete_platform_meeting),
            /// The rows of `platform_meetings`, by room.
            243 since 5: room_meetings: Table<(crate::state::features::platforms::RoomKey, MeetingId), ()> => kept,
            /// The rows of these four tables are deleted when their meeting ends.
            244 since 5: room_settings: Table<MeetingId, Arc<crate::state::RoomSettings>> => deleted,
            245 since 5: open_rooms: Table<crate::state::features::platforms::RoomKey, MeetingId> => kept,
            246 since 5: room_deadlines: Table<(Timestamp, MeetingId), ()> => kept,
            247 since 5: documents: Table<(MeetingId, FileId), crate::state::Document> => deleted,
            /// Pending callbacks, by the number of their kind.
            248 since 5: callbacks: Table<(MeetingId, u32), crate::state::Callback> => deleted,
            /// The nodes that were chosen for live meetings. The rows are deleted when their meeting ends.
            250 since 4: node_choices: Table<(MeetingId, NodeId), crate::state::NodeChoice> => kept,
            /// Unfinished background jobs. A row is removed when its job leaves the queue.
            140 since 6: jobs: Table<crate::state::jobs::JobKey, crate::state::JobRecord> => kept,
            /// The nodes that are or recently were barred, by the number of the queue.
            141 since 6: bars: Table<(u32, NodeId), crate::state::Bar> => kept,
            /// The objects that are announced and have no record yet.
            142 since 7: uploads: Table<crate::model::ObjectId, crate::state::Upload> => kept,
            /// At most one row.
            143 since 7: upload_marks: Table<u32, crate::state::objects::uploads::UploadMarks> => kept,
            /// When each deletion from the bucket was queued, by its rank.
            144 since 7: bucket_deletions: Table<(u32, crate::model::ObjectId), Timestamp> => kept,
            /// The deletions from the disks, by the log index at which they were queued.
            145 since 7: disk_deletions: Table<(u64, crate::model::ObjectId), crate::state::objects::deletions::DiskDeletion> => kept,
            /// The log index up to which each node has done the `disk_deletions`.
            146 since 7: disk_progress: Table<NodeId, u64> => kept,
            /// See [`State::sweep_request`].
            147 since 7: sweeps: Table<Option<NodeId>, crate::state::objects::deletions::SweepRequest> => kept,
            /// At most one row; see [`State::separate`].
            148 since 7: separations: Table<u32, Arc<crate::state::objects::takeover::Separation>> => kept,
            /// The time of the upgrade to cluster version 6, by its log index; see [`State::over_since`]. The last row counts.
            150 since 6: retention_starts: Table<u64, Timestamp> => kept,
            /// The times that meetings have spent backstage, by the log index of their start.
            152 since 6: backstages: Table<(MeetingId, u64), records::backstage::Backstage> => deleted,
            /// The registrations that are not approved, by their address in lower case.
            153 since 6: registration_requests: Table<(MeetingId, String), Arc<RegistrationRequest>> => deleted,
            /// The prepared groups, by the start of their occurrence and their position.
            154 since 6: planned_groups: Table<((MeetingId, Timestamp), u32), Arc<PlannedGroup>> => deleted,
            155 since 6: notes: Table<(MeetingId, NotesId), Arc<Notes>> => deleted_by(delete_notes),
            /// See [`State::edits_of`].
            156 since 6: notes_edits: Table<(NotesId, u32), Arc<[StoredEdit]>> => deleted_with(notes),
            251 since 6: telephone_calls: Table<CallId, Arc<TelephoneCall>> => kept,
            /// The rows of `telephone_calls`, oldest first.
            252 since 6: telephone_call_starts: Table<(Timestamp, CallId), ()> => kept,
        }
    };
}
pub(crate) use for_each_table;

macro_rules! define_state {
    ($($(#[$doc:meta])* $number:literal $(since $since:literal)?: $table:ident: $type:ty
        => $fate:ident $(($($argument:ident),+))?,)+) => {
        /// The state that all nodes replicate.
        #[derive(Debug, Clone, PartialEq, Default)]
        pub struct State {
            $($(#[$doc])* $table: $type,)+
            revision: u64,
            /// The latest timestamp of any applied command. It decreases only when the clock of a leader was wrong
            /// ([`Command::SetTimeBack`]).
            now: Timestamp,
            /// See [`State::cluster_version`]; 0 until it is raised for the first time.
            cluster_version: u8,
            forgot_at: u64,
            /// Set while sending is paused because the mail server accepts no email.
            mail_pause: Option<MailPause>,
            totals: Totals,
            /// The log index up to which events have been trimmed from the outbox.
            trimmed: u64,
            /// Data derived from the tables.
            index: Index,
            /// The usage counters, which are also derived from the tables.
            ledger: Ledger,
        }

        $(const _: () = assert!(
            declarations_of(stringify!($table)) == (<$type>::HAS_MEETING_KEY || !is_kept!($fate)) as usize,
            concat!(
                "`", stringify!($table), "` must be declared once if it has rows of meetings, and else not at all: ",
                "in the `tables!` of a kind that state/content/kinds.rs lists, or in `other_tables!` there; ",
                "see docs/contributors/add-a-feature.md",
            ),
        );)+

        impl State {
            /// Deletes the rows that belong to a meeting, in the order of the table numbers.
            fn delete_rows_of(&mut self, meeting: MeetingId) {
                $(apply_fate!(self.$table, meeting, $fate $(($($argument),+))?);)+
            }
        }
    };
}

macro_rules! is_kept {
    (kept) => {
        true
    };
    ($fate:ident) => {
        false
    };
}

macro_rules! apply_fate {
    ($state:ident.$table:ident, $meeting:ident, kept) => {};
    ($state:ident.$table:ident, $meeting:ident, deleted_last) => {};
    ($state:ident.$table:ident, $meeting:ident, deleted_with($($other:ident),+)) => { $(let _ = &$state.$other;)+ };
    ($state:ident.$table:ident, $meeting:ident, deleted_by($method:ident)) => { $state.$method($meeting) };
    ($state:ident.$table:ident, $meeting:ident, deleted) => { $state.$table.remove_meeting($meeting) };
}

for_each_table!(define_state);

/// Statistics since the cluster was created. They include deleted records.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Totals {
    /// When the cluster was created.
    pub created_at: Timestamp,
    pub meetings: u64,
    /// The number of participants. A guest is counted once per join.
    pub participants: u64,
    pub recordings: u64,
}

/// The requested events are no longer available, since they were trimmed or a snapshot was installed. The reader has to
/// read the whole state again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Resync {
    /// The log index from which to continue after reading the state.
    pub revision: u64,
}

impl State {
    /// Log index of the last applied entry.
    #[must_use]
    pub const fn revision(&self) -> u64 {
        self.revision
    }

    /// The newest record format version that every member supports (see [`crate::format`]). Commands that need a newer
    /// version are rejected. Changing the behaviour of an existing command also requires a new cluster version, so that
    /// members running different releases compute the same state.
    #[must_use]
    pub fn cluster_version(&self) -> u8 {
        self.cluster_version.max(1)
    }

    /// The total number of meetings, rooms, participants and archives.
    #[must_use]
    pub fn records(&self) -> usize {
        self.meetings.len() + self.rooms.len() + self.participants.len() + self.archives.len()
    }

    #[must_use]
    pub const fn totals(&self) -> Totals {
        self.totals
    }

    /// The latest timestamp of any applied command.
    #[must_use]
    pub const fn now(&self) -> Timestamp {
        self.now
    }
}
