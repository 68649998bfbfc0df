//! Commands: the changes to the replicated state.
//!
//! A command contains all ids and random values that it needs. A feature has an enum of its own, which implements
//! [`FeatureCommand`]. The older commands are variants of [`Command`] itself, because their numbers are released.

pub(crate) mod applied;
pub(crate) mod metadata;
pub(crate) mod proposal;
mod subject;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;

use super::{
    AccountCommand, ArchiveCommand, BreakoutCommand, CaptionCommand, ConsentCommand, FeatureCommand, FileCommand,
    Invitee, MeetingPatch, NewMeeting, ObjectCommand, PollCommand, QualityReport, QuestionCommand, QuotaCommand,
    Reaction, RecordingCommand, WebhookCommand, WhiteboardCommand,
};
use crate::format::enum_layout;
use crate::model::{
    ApiKey, ChatScope, Device, DiskStatus, FileId, KeyId, MailId, MailPause, MailQuota, MailStatus, MeetingId,
    Mentions, MessageId, NodeAddresses, NodeFault, NodeHealth, NodeId, NodeNames, ParticipantId, Person, Pseudonym,
    PublishedTrack, Role, RoomId, SessionId, SharedSettings, Source, StageStatus, TenantId, Timestamp, UserId,
};

/// A change to the replicated state.
#[derive(Debug, Clone, PartialEq)]
pub enum Command {
    /// Admits a new node. Its id is the log index of this entry. The join token can't be used again.
    AdmitNode {
        /// The token's random id.
        token: u128,
        /// When the token expires. Until then, the state remembers that the token has been used.
        expires: Timestamp,
        /// The new node's control address.
        control: SocketAddr,
    },
    /// Registers a node that has started. The node gets a new epoch, and sessions of its older epochs are lost.
    RegisterNode {
        node: NodeId,
        addresses: NodeAddresses,
        /// The number of media workers, ≥ 1.
        workers: u16,
        zone: String,
        /// See [`crate::model::Node::version`].
        version: String,
    },
    /// Records a node's host name, for display, and the URL at which clients reach it.
    NameNode {
        node: NodeId,
        host: String,
        /// See [`crate::model::Node::url`].
        url: String,
    },
    /// Records how much disk space a node has.
    ReportDisk {
        node: NodeId,
        disk: DiskStatus,
    },
    /// Records a node's fault. Without one, it clears the fault or else the failures, unless the health has changed.
    ReportHealth {
        node: NodeId,
        /// The health that the node knows of.
        seen: NodeHealth,
        fault: Option<NodeFault>,
    },
    /// Records the digests of a node's shared settings.
    ReportSettings {
        node: NodeId,
        settings: Arc<SharedSettings>,
    },
    /// Only adds an audit entry, since the cluster's keys are not in the state.
    RecordKeyReplacement,
    /// Takes the place of a command on which `apply` has panicked, and is rejected with [`Rejection::Panicked`].
    ///
    /// [`Rejection::Panicked`]: super::Rejection::Panicked
    RecordPanic {
        /// See [`Command::kind`].
        kind: String,
        /// The node on which it has panicked.
        node: NodeId,
    },
    /// Starts moving all clients from a node to other nodes, or changes the parameters of a running drain. Rejected if
    /// no other node is available.
    DrainNode {
        node: NodeId,
        /// Milliseconds until the node closes the sessions that are still open.
        time_ms: u64,
        /// See [`crate::model::Drain::rate`].
        rate: u32,
    },
    /// Ends a drain, so that the node accepts clients again.
    UndrainNode {
        node: NodeId,
    },
    /// Changes the addresses of a node. Unlike a registration, this does not end its sessions.
    MoveNode {
        node: NodeId,
        addresses: NodeAddresses,
        names: NodeNames,
    },
    /// Marks a node as down. Rejected if the node has a newer epoch. Participants with a session on it become
    /// reconnecting.
    NodeDown {
        node: NodeId,
        /// The epoch in which the node was found to be down.
        epoch: u64,
    },
    /// Creates a meeting and its room.
    CreateMeeting(Arc<NewMeeting>),
    /// Changes the settings of a meeting.
    UpdateMeeting {
        meeting: MeetingId,
        patch: Arc<MeetingPatch>,
        /// The expected revision of the meeting. The command is rejected if the actual revision differs.
        expected: Option<u64>,
    },
    /// Deletes a meeting that is not live.
    DeleteMeeting {
        meeting: MeetingId,
    },
    /// Starts a meeting. Succeeds without effect if it is already live.
    StartMeeting {
        meeting: MeetingId,
    },
    /// Ends a meeting and closes its sessions. Succeeds without effect if it has already ended.
    EndMeeting {
        meeting: MeetingId,
    },
    /// Adds a participant, or finds the existing record of a signed-in user. If a host joins an instant meeting, this
    /// starts it.
    JoinMeeting {
        meeting: MeetingId,
        /// The id for a new participant record.
        participant: ParticipantId,
        /// The user id; `None` for guests.
        user: Option<UserId>,
        /// The user's email address, which may match an invitation.
        email: Option<String>,
        /// The display name.
        name: String,
        /// The role to assign if the participant is new. The meeting's creator always becomes a host.
        role: Role,
        device: Device,
        /// Whether the participant must wait until a host admits them. Ignored for hosts, co-hosts and previously
        /// admitted participants.
        waits: bool,
    },
    /// Lets a guest without a user id rejoin as the same participant, unless the guest has ever been removed.
    RejoinAsGuest {
        meeting: MeetingId,
        participant: ParticipantId,
        /// The display name.
        name: String,
        device: Device,
        /// As in [`Command::JoinMeeting`].
        waits: bool,
    },
    /// Opens a participant's session on a node, replacing any previous session. Subject to `max_participants`.
    OpenSession {
        meeting: MeetingId,
        participant: ParticipantId,
        session: SessionId,
        /// The node that serves the session.
        node: NodeId,
        node_epoch: u64,
        /// The media worker that serves the session.
        worker: u16,
    },
    /// Resumes a participant's session on a node. Rejected if the participant has since joined from another client. If
    /// a client tries several nodes, the newest session wins.
    ResumeSession {
        meeting: MeetingId,
        participant: ParticipantId,
        /// The session to resume.
        continues: SessionId,
        /// The new session.
        session: SessionId,
        /// The node that serves the new session.
        node: NodeId,
        node_epoch: u64,
        /// The media worker that serves the new session.
        worker: u16,
        /// The published tracks. Tracks that the meeting no longer allows are dropped.
        tracks: Vec<PublishedTrack>,
    },
    /// Closes a participant's current session or most recently lost session, or unregisters their waiting client.
    CloseSession {
        meeting: MeetingId,
        participant: ParticipantId,
        session: SessionId,
        /// True if the participant left, false if the connection was lost.
        left: bool,
    },
    /// Replaces the published tracks of a session.
    PublishTracks {
        meeting: MeetingId,
        participant: ParticipantId,
        /// The session. The command is rejected unless this is the participant's current session.
        session: SessionId,
        tracks: Vec<PublishedTrack>,
    },
    /// Mutes or unmutes one published track for its publisher, and leaves their other tracks as they are.
    MuteTrack {
        meeting: MeetingId,
        participant: ParticipantId,
        /// As in [`Command::PublishTracks`].
        session: SessionId,
        source: Source,
        muted: bool,
    },
    /// Executes [batchable](Command::is_batchable) commands in order. Each succeeds or is rejected on its own.
    Batch(super::Batch<super::BatchedCommand>),
    /// Removes a node permanently: deletes its record and never reuses its id. Participants with a session on it become
    /// reconnecting.
    RemoveNode {
        node: NodeId,
        /// Whether the node may be removed while it is up.
        while_up: bool,
    },
    /// Sets the number of a meeting's viewers on a node.
    SetAudience {
        meeting: MeetingId,
        node: NodeId,
        node_epoch: u64,
        size: u32,
    },
    /// Stores the details of a user, so that others can find them.
    UpdatePerson(Arc<Person>),
    /// Invites people to a meeting.
    AddParticipants {
        meeting: MeetingId,
        people: Arc<[Invitee]>,
        /// Whether connected participants are notified.
        notify: bool,
    },
    /// Removes participants and revokes their invitations.
    RemoveParticipants {
        meeting: MeetingId,
        participants: Vec<ParticipantId>,
        /// The user ids or email addresses of invitees who have no participant record. Their invitations are revoked.
        invited: Vec<String>,
        /// The reason that the removed participants see.
        reason: String,
        /// Whether the removed participants may rejoin. If there is a waiting room, they must be admitted again.
        may_return: bool,
    },
    /// Changes the role of a participant.
    SetRole {
        meeting: MeetingId,
        participant: ParticipantId,
        role: Role,
    },
    CreateKey(Arc<ApiKey>),
    /// Revokes an API key.
    RevokeKey {
        tenant: TenantId,
        key: KeyId,
    },
    /// Sends a chat message.
    SendMessage {
        meeting: MeetingId,
        /// The id of the new message.
        message: MessageId,
        /// The sender.
        participant: ParticipantId,
        /// The recipient of a private message; `None` if it is for everyone.
        to: Option<ParticipantId>,
        text: Arc<str>,
        /// The message that it replies to.
        reply_to: Option<MessageId>,
        /// The mentioned people. Mentions of people who are not in the meeting are dropped.
        mentions: Mentions,
        /// Files that the sender has uploaded.
        files: Vec<FileId>,
        /// The audience of a public message: either one room, which the sender must still be in, or all rooms (hosts
        /// only). `None` means the sender's current room.
        scope: Option<ChatScope>,
    },
    /// Replaces the text of a chat message.
    EditMessage {
        meeting: MeetingId,
        message: MessageId,
        /// The participant who edits the message, who must be its sender.
        participant: ParticipantId,
        text: Arc<str>,
        mentions: Mentions,
    },
    /// Deletes the text of a chat message and leaves a tombstone.
    DeleteMessage {
        meeting: MeetingId,
        message: MessageId,
        /// The participant who deletes it; `None` for a user who has never joined.
        participant: Option<ParticipantId>,
        /// Whether the caller may delete other participants' messages.
        is_host: bool,
    },
    /// Adds a reaction to a chat message, or removes it.
    ReactToMessage {
        meeting: MeetingId,
        message: MessageId,
        participant: ParticipantId,
        emoji: String,
        is_added: bool,
    },
    /// Pauses or resumes all media of a meeting.
    PauseMeeting {
        meeting: MeetingId,
        paused: bool,
    },
    /// Ends a participant's session or unregisters their waiting client, on any node.
    LeaveMeeting {
        meeting: MeetingId,
        participant: ParticipantId,
    },
    /// Registers a client that waits to be admitted or for the meeting to start. Replaces an earlier waiting client of
    /// the same participant.
    StartWaiting {
        meeting: MeetingId,
        participant: ParticipantId,
        /// The id of the waiting client. [`Command::CloseSession`] with this id unregisters it.
        wait: SessionId,
        /// The node that the client is connected to.
        node: NodeId,
        node_epoch: u64,
    },
    /// Admits participants from the waiting room, or denies them access.
    AdmitParticipants {
        meeting: MeetingId,
        /// The participants to admit or deny; `None` means all waiting participants.
        participants: Option<Vec<ParticipantId>>,
        /// True to admit, false to deny.
        admitted: bool,
    },
    /// Changes the display name of a participant.
    RenameParticipant {
        meeting: MeetingId,
        participant: ParticipantId,
        name: String,
        /// True if the participant is changing their own name, which hosts can forbid.
        by_themselves: bool,
    },
    /// Mutes participants, or asks them to unmute. Only participants themselves can unmute.
    MuteParticipants {
        meeting: MeetingId,
        /// The participants to mute or ask; `None` means all participants.
        participants: Option<Vec<ParticipantId>>,
        /// A participant to exclude. When muting everyone, only the room that this participant is in is muted.
        except: Option<ParticipantId>,
        source: Source,
        /// True to mute, false to ask them to unmute.
        muted: bool,
        /// Whether the source stands for all tracks of its type, and the microphone for all audio.
        all_tracks: bool,
    },
    /// Deletes or anonymises all personal data of a user.
    ForgetPerson {
        tenant: TenantId,
        user: UserId,
        /// A generated placeholder user id. It replaces the user as the creator of their meetings.
        alias: UserId,
        /// The pseudonyms of the user's id and email addresses; see [`crate::model::Participant::blocked_as`].
        pseudonyms: Vec<Pseudonym>,
    },
    Account(AccountCommand),
    Profile(super::ProfileCommand),
    /// Like [`Command::AddParticipants`], but also sends an email to invitees who have not joined yet.
    InviteByMail {
        meeting: MeetingId,
        people: Arc<[Invitee]>,
        /// Whether connected participants are notified.
        notify: bool,
        /// The user who sends the invitation.
        from: UserId,
        /// A personal message; may be empty.
        message: Arc<str>,
        /// The command is rejected if it would exceed this quota.
        quota: MailQuota,
    },
    /// Sends email reminders to the members of a meeting, once for each start time.
    SendReminders {
        meeting: MeetingId,
        /// The start time.
        start: Timestamp,
    },
    /// Records the result of a delivery attempt.
    RecordMailAttempt {
        mail: MailId,
        status: MailStatus,
        /// Why the attempt failed, if it did.
        fault: Option<String>,
        /// See [`crate::model::Mail::refused_since`].
        refused_since: Option<Timestamp>,
        /// Set to pause all sending, because the mail server currently accepts no email.
        pause: Option<MailPause>,
    },
    /// Raises or lowers hands.
    SetHands {
        meeting: MeetingId,
        /// The participants to mute or ask; `None` means all participants.
        participants: Option<Vec<ParticipantId>>,
        raised: bool,
    },
    /// Spotlights a participant for everyone, or ends the spotlight.
    SetSpotlight {
        meeting: MeetingId,
        /// The affected participant; `None` means all spotlighted participants.
        participant: Option<ParticipantId>,
        spotlighted: bool,
    },
    /// Invites an attendee on stage or accepts that invitation. `None` ends either.
    SetStage {
        meeting: MeetingId,
        participant: ParticipantId,
        stage: Option<StageStatus>,
    },
    /// Sets attributes of a participant.
    SetAttributes {
        meeting: MeetingId,
        participant: ParticipantId,
        /// The new values by name. Attributes without a value are removed.
        changes: BTreeMap<String, Option<String>>,
    },
    /// Sends reactions to everyone in a room of a meeting.
    React {
        meeting: MeetingId,
        /// The breakout room; `None` for the main room.
        room: Option<RoomId>,
        /// The reactions that one node has collected.
        reactions: Vec<Reaction>,
        /// The senders who are credited with a contribution. Omits those whose contributions are at the cap.
        people: Vec<ParticipantId>,
    },
    /// Raises the cluster version, once every node supports the new one.
    SetClusterVersion {
        version: u8,
    },
    /// Undoes joins that were never followed by a connection. Invitations remain.
    UndoJoins {
        /// Only joins before this time are undone.
        before: Timestamp,
    },
    /// Retries a tenant's emails immediately, including failed ones.
    RetryMails {
        tenant: TenantId,
        /// The emails to retry; `None` means all queued emails.
        mails: Option<Vec<MailId>>,
    },
    /// Promotes an acting host to host, if the original host has been away long enough.
    PromoteSuccessor {
        meeting: MeetingId,
        participant: ParticipantId,
    },
    /// Disconnects participants until a host admits them again.
    MoveToWaitingRoom {
        meeting: MeetingId,
        participants: Vec<ParticipantId>,
    },
    /// Lets blocked people join again.
    UnblockParticipants {
        meeting: MeetingId,
        participants: Vec<ParticipantId>,
    },
    /// Sets the message that the people in the waiting room see.
    WriteToWaitingRoom {
        meeting: MeetingId,
        /// The name of the host who wrote the message.
        name: String,
        /// The message. An empty text removes the current message.
        text: Arc<str>,
    },
    /// Moves the cluster time back after a leader with a wrong clock has pushed it into the future. Has no effect if
    /// `to` is later than the cluster time.
    SetTimeBack {
        to: Timestamp,
    },
    /// Confirms that it really is `time`, which lets retention continue after a jump of the clock. Rejected if the
    /// cluster time is much later.
    ConfirmTime {
        time: Timestamp,
    },
    /// Reserves the least occupied of `nodes`, which are in one zone, for `expected` people of a live meeting. Does
    /// nothing if a node of that zone was chosen for the meeting after the log index `seen`.
    PlaceMeeting {
        meeting: MeetingId,
        nodes: Vec<NodeId>,
        expected: u32,
        seen: u64,
    },
    Quota(QuotaCommand),
    /// Deletes the content of the occurrences of a series that ended before the given time. Rejected while the series is
    /// live, and while nodes disagree about retention.
    ExpireOccurrences {
        meeting: MeetingId,
        before: Timestamp,
    },
    /// Adds a node's measurements to the quality histories of participants, who may be in different meetings.
    RecordQuality {
        node: NodeId,
        reports: Arc<[QualityReport]>,
    },
    /// Removes a move that gathered a meeting from the participant's history, because it was no interruption.
    ForgetMove {
        meeting: MeetingId,
        participant: ParticipantId,
        from: NodeId,
    },
    Audit(super::AuditCommand),
    Handover(super::HandoverCommand),
    Platform(super::PlatformCommand),
    Integration(super::IntegrationCommand),
    Job(super::JobCommand),
    Policy(super::PolicyCommand),
    Poll(PollCommand),
    Certificate(super::CertificateCommand),
    Question(QuestionCommand),
    PersonalRoom(super::PersonalRoomCommand),
    Schedule(super::ScheduleCommand),
    LiveKit(super::LiveKitCommand),
    /// Replaces the branding of a tenant.
    SetBranding {
        tenant: TenantId,
        branding: Arc<crate::model::Branding>,
    },
    CalendarFeed(super::CalendarFeedCommand),
    /// Changes a user's own agenda.
    Agenda(super::AgendaCommand),
    File(FileCommand),
    Object(ObjectCommand),
    Whiteboard(WhiteboardCommand),
    Breakout(BreakoutCommand),
    Recording(RecordingCommand),
    Consent(ConsentCommand),
    /// Shares a recording, or withdraws its share.
    Registration(super::RegistrationCommand),
    Notes(super::NotesCommand),
    Share(super::ShareCommand),
    Summary(super::SummaryCommand),
    Stream(super::StreamCommand),
    Caption(CaptionCommand),
    Webhook(WebhookCommand),
    Archive(ArchiveCommand),
    TelephoneCall(super::CallCommand),
}

/// Defines [`Command::of_feature`], and a pattern for the same variants that keeps matches over [`Command`] exhaustive.
macro_rules! feature_commands {
    ($($variant:ident),+ $(,)?) => {
        impl Command {
            pub(crate) fn of_feature(&self) -> Option<&dyn FeatureCommand> {
                match self {
                    $(Self::$variant(command) => Some(command),)+
                    _ => None,
                }
            }
        }

        macro_rules! feature_command {
            () => { $(Command::$variant(_))|+ };
        }
        pub(super) use feature_command;
    };
}

feature_commands! {
    Account, Agenda, Archive, Audit, Breakout, CalendarFeed, Caption, Certificate, Consent, File, Handover,
    Integration, Job, LiveKit, Notes, Object, PersonalRoom, Platform, Policy, Poll, Profile, Question, Quota,
    Recording, Registration, Schedule, Share, Stream, Summary, TelephoneCall, Webhook, Whiteboard,
}

enum_layout!(Command {
    0: AdmitNode { token, expires, control },
    1: RegisterNode { node, addresses, workers, zone, version },
    2: NodeDown { node, epoch },
    3: CreateMeeting(new),
    4: UpdateMeeting { meeting, patch, expected },
    5: DeleteMeeting { meeting },
    6: StartMeeting { meeting },
    7: EndMeeting { meeting },
    8: JoinMeeting { meeting, participant, user, email, name, role, device, waits },
    9: OpenSession { meeting, participant, session, node, node_epoch, worker },
    10: CloseSession { meeting, participant, session, left },
    11: PublishTracks { meeting, participant, session, tracks },
    12: RemoveNode { node, while_up },
    13: SetAudience { meeting, node, node_epoch, size },
    14: UpdatePerson(person),
    15: AddParticipants { meeting, people, notify },
    16: RemoveParticipants { meeting, participants, invited, reason; since 2 may_return },
    17: SetRole { meeting, participant, role },
    18: CreateKey(key),
    19: RevokeKey { tenant, key },
    20: SendMessage { meeting, message, participant, to, text; since 2 reply_to, mentions, files, scope },
    21: PauseMeeting { meeting, paused },
    22: LeaveMeeting { meeting, participant },
    23: StartWaiting { meeting, participant, wait, node, node_epoch },
    24: AdmitParticipants { meeting, participants, admitted },
    25: RenameParticipant { meeting, participant, name; since 2 by_themselves },
    26: MuteParticipants { meeting, participants, except, source, muted; since 4 all_tracks },
    27: ForgetPerson { tenant, user, alias; since 3 pseudonyms },
    28: Account(command),
    29: InviteByMail { meeting, people, notify, from, message; since 2 quota },
    30: SendReminders { meeting, start },
    31: RecordMailAttempt { mail, status, fault; since 2 refused_since, pause },
    32 since 2: SetClusterVersion { version },
    33 since 2: SetHands { meeting, participants, raised },
    34 since 2: React { meeting, room, reactions, people },
    35 since 2: SetAttributes { meeting, participant, changes },
    36 since 2: UndoJoins { before },
    37 since 2: RetryMails { tenant, mails },
    38 since 2: PromoteSuccessor { meeting, participant },
    39 since 2: NameNode { node, host, url },
    40 since 2: ResumeSession { meeting, participant, continues, session, node, node_epoch, worker, tracks },
    41 since 2: SetTimeBack { to },
    42 since 2: DrainNode { node, time_ms, rate },
    43 since 2: UndrainNode { node },
    44 since 2: MoveNode { node, addresses, names },
    45 since 2: EditMessage { meeting, message, participant, text, mentions },
    46 since 2: DeleteMessage { meeting, message, participant, is_host },
    47 since 2: ReactToMessage { meeting, message, participant, emoji, is_added },
    48 since 2: SetSpotlight { meeting, participant, spotlighted },
    460 since 5: SetStage { meeting, participant, stage },
    49 since 2: UnblockParticipants { meeting, participants },
    235 since 4: MoveToWaitingRoom { meeting, participants },
    50 since 2: WriteToWaitingRoom { meeting, name, text },
    51 since 2: Poll(command),
    52 since 2: Question(command),
    53 since 2: File(command),
    54 since 2: Object(command),
    55 since 2: Whiteboard(command),
    56 since 2: Breakout(command),
    57 since 2: Recording(command),
    58 since 2: Consent(command),
    59 since 2: Caption(command),
    60 since 2: Webhook(command),
    61 since 3: RejoinAsGuest { meeting, participant, name, device, waits },
    70 since 3: Archive(command),
    72 since 3: Quota(command),
    76 since 3: ReportDisk { node, disk },
    77 since 3: ReportSettings { node, settings },
    82 since 3: RecordKeyReplacement,
    84 since 3: ExpireOccurrences { meeting, before },
    86 since 3: Certificate(command),
    255 since 4: ForgetMove { meeting, participant, from },
    89 since 3: RecordQuality { node, reports },
    94 since 3: CalendarFeed(command),
    210 since 4: Agenda(command),
    96 since 3: PersonalRoom(command),
    97 since 3: SetBranding { tenant, branding },
    101 since 3: Share(command),
    105 since 3: Profile(command),
    106 since 3: LiveKit(command),
    215 since 4: ConfirmTime { time },
    216 since 7: RecordPanic { kind, node },
    240 since 4: Schedule(command),
    250 since 4: PlaceMeeting { meeting, nodes, expected, seen },
    270 since 4: Batch(commands),
    271 since 4: MuteTrack { meeting, participant, session, source, muted },
    300 since 4: Policy(command),
    360 since 4: Stream(command),
    545 since 6: Audit(command),
    420 since 5: Handover(command),
    461 since 5: Integration(command),
    530 since 6: Job(command),
    550 since 6: Summary(command),
    551 since 6: Registration(command),
    580 since 6: Notes(command),
    590 since 6: TelephoneCall(command),
    520 since 5: Platform(command),
    400 since 5: ReportHealth { node, seen, fault },
});
