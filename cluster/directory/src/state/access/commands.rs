//! What each command needs from its author, and whether it changes anyone's access.
//!
//! The table has no wildcard, so a new command does not compile until it is listed.

use crate::format::examples::of_each_variant;
use crate::model::{RecordingAccess, Right, ShareAudience, StageStatus};
use crate::state::{
    AccountCommand, AgendaCommand, ArchiveCommand, AuditCommand, BreakoutCommand, CalendarFeedCommand, CallCommand,
    CaptionCommand, CertificateCommand, ClientChange, Command, ConsentCommand, FileCommand, HandoverCommand,
    IntegrationCommand, JobCommand, LiveKitCommand, NotesCommand, ObjectCommand, PersonalRoomCommand, PlatformCommand,
    PolicyCommand, PollCommand, ProfileCommand, QuestionCommand, QuotaCommand, RecordingCommand, RecordingPatch,
    RegistrationCommand, ScheduleCommand, ShareCommand, StreamCommand, SummaryCommand, WebhookCommand,
    WhiteboardCommand,
};

/// For the cluster's own commands, and for those that only a route's access limits. Ending and deleting are among
/// them, so that people can clear away what they made before the policy.
const NONE: &[Right] = &[];
const HOST: &[Right] = &[Right::Host];
const RECORD: &[Right] = &[Right::Host, Right::Record];
const STREAM: &[Right] = &[Right::Host, Right::Stream];

struct Declaration {
    rights: &'static [Right],
    changes_access: bool,
}

const fn changes_access(rights: &'static [Right]) -> Declaration {
    Declaration { rights, changes_access: true }
}

const fn keeps_access(rights: &'static [Right]) -> Declaration {
    Declaration { rights, changes_access: false }
}

impl Command {
    /// The rights that the tenant's policy must give the command's author.
    pub(crate) const fn rights(&self) -> &'static [Right] {
        self.declaration().rights
    }

    /// An example of each command that can change who may enter, read or do something. The model-based test in
    /// `api/tests/model` fails unless it has a step for each.
    #[must_use]
    pub fn examples_that_change_access() -> Vec<Self> {
        of_each_variant::<Self>().into_iter().filter(|one| one.declaration().changes_access).collect()
    }

    const fn declaration(&self) -> Declaration {
        match self {
            Self::RenameParticipant { by_themselves: false, .. } => keeps_access(HOST),
            // Each of its commands is checked when it is executed.
            Self::Batch(_) => keeps_access(NONE),
            Self::CreateMeeting(_) => changes_access(&[Right::CreateMeetings]),
            Self::UpdateMeeting { .. }
            | Self::StartMeeting { .. }
            | Self::AddParticipants { .. }
            | Self::RemoveParticipants { .. }
            | Self::SetRole { .. }
            | Self::AdmitParticipants { .. }
            | Self::InviteByMail { .. }
            | Self::UnblockParticipants { .. }
            | Self::SetStage { stage: Some(StageStatus::Invited), .. }
            | Self::MoveToWaitingRoom { .. } => changes_access(HOST),
            Self::DeleteMeeting { .. }
            | Self::EndMeeting { .. }
            | Self::JoinMeeting { .. }
            | Self::OpenSession { .. }
            | Self::CloseSession { .. }
            | Self::UpdatePerson(_)
            | Self::CreateKey(_)
            | Self::RevokeKey { .. }
            | Self::LeaveMeeting { .. }
            | Self::StartWaiting { .. }
            | Self::ForgetPerson { .. }
            | Self::UndoJoins { .. }
            | Self::PromoteSuccessor { .. }
            | Self::ResumeSession { .. }
            | Self::SetStage { .. }
            | Self::RejoinAsGuest { .. } => changes_access(NONE),
            Self::PauseMeeting { .. }
            | Self::MuteParticipants { .. }
            | Self::SetSpotlight { .. }
            | Self::WriteToWaitingRoom { .. } => keeps_access(HOST),
            Self::AdmitNode { .. }
            | Self::RegisterNode { .. }
            | Self::NodeDown { .. }
            | Self::PublishTracks { .. }
            | Self::RemoveNode { .. }
            | Self::SetAudience { .. }
            | Self::SendMessage { .. }
            | Self::RenameParticipant { .. }
            | Self::SendReminders { .. }
            | Self::RecordMailAttempt { .. }
            | Self::SetClusterVersion { .. }
            | Self::SetHands { .. }
            | Self::React { .. }
            | Self::SetAttributes { .. }
            | Self::RetryMails { .. }
            | Self::NameNode { .. }
            | Self::SetTimeBack { .. }
            | Self::DrainNode { .. }
            | Self::UndrainNode { .. }
            | Self::MoveNode { .. }
            | Self::EditMessage { .. }
            | Self::DeleteMessage { .. }
            | Self::ReactToMessage { .. }
            | Self::ReportDisk { .. }
            | Self::ReportSettings { .. }
            | Self::RecordKeyReplacement
            | Self::ExpireOccurrences { .. }
            | Self::ForgetMove { .. }
            | Self::RecordQuality { .. }
            | Self::SetBranding { .. }
            | Self::ConfirmTime { .. }
            | Self::RecordPanic { .. }
            | Self::PlaceMeeting { .. }
            | Self::MuteTrack { .. }
            | Self::ReportHealth { .. } => keeps_access(NONE),
            Self::Account(command) => match command {
                AccountCommand::Invite(_)
                | AccountCommand::RevokeInvitation { .. }
                | AccountCommand::Accept { .. }
                | AccountCommand::SetPassword { .. }
                | AccountCommand::Remove { .. }
                | AccountCommand::InviteByMail { .. }
                | AccountCommand::Import(_)
                | AccountCommand::SetUserType { .. }
                | AccountCommand::Disable { .. }
                | AccountCommand::Enable { .. }
                | AccountCommand::DisableByProvider { .. }
                | AccountCommand::EnableByProvider { .. }
                | AccountCommand::ReportRole(_)
                | AccountCommand::SetUserTypeByProvider { .. } => changes_access(NONE),
                AccountCommand::AddImportPart { .. } => keeps_access(NONE),
            },
            Self::Agenda(AgendaCommand::Hide { .. } | AgendaCommand::Show { .. }) => keeps_access(NONE),
            Self::Archive(
                ArchiveCommand::Seal { .. }
                | ArchiveCommand::Restore { .. }
                | ArchiveCommand::SealSegment { .. }
                | ArchiveCommand::Pack { .. }
                | ArchiveCommand::ListPeople { .. }
                | ArchiveCommand::Split { .. }
                | ArchiveCommand::GiveUp { .. },
            ) => keeps_access(NONE),
            Self::Breakout(command) => match command {
                BreakoutCommand::Delete { .. }
                | BreakoutCommand::Update { .. }
                | BreakoutCommand::Assign { .. }
                | BreakoutCommand::Distribute { .. }
                | BreakoutCommand::Enter { .. }
                | BreakoutCommand::CloseDue { .. } => changes_access(NONE),
                BreakoutCommand::Create { .. }
                | BreakoutCommand::Rename { .. }
                | BreakoutCommand::Plan { .. }
                | BreakoutCommand::UsePlan { .. }
                | BreakoutCommand::AskForHelp { .. } => keeps_access(NONE),
            },
            Self::CalendarFeed(CalendarFeedCommand::Create { .. } | CalendarFeedCommand::Delete { .. }) => {
                changes_access(NONE)
            }
            Self::Caption(command) => match command {
                CaptionCommand::Permit { .. } => changes_access(NONE),
                CaptionCommand::Add { .. }
                | CaptionCommand::SetLive { .. }
                | CaptionCommand::AssignRecognizer { .. }
                | CaptionCommand::Correct { .. }
                | CaptionCommand::Delete { .. } => keeps_access(NONE),
            },
            Self::Certificate(
                CertificateCommand::SetDomains { .. }
                | CertificateCommand::SetOrders { .. }
                | CertificateCommand::Store { .. }
                | CertificateCommand::SetAccount(_)
                | CertificateCommand::AddSamlKey(_),
            ) => keeps_access(NONE),
            Self::Audit(AuditCommand::Seal { .. } | AuditCommand::Expire { .. } | AuditCommand::GiveUp { .. }) => {
                keeps_access(NONE)
            }
            Self::Consent(ConsentCommand::Answer { .. }) => keeps_access(NONE),
            Self::File(FileCommand::Add { .. } | FileCommand::Delete { .. } | FileCommand::DeleteUnsent { .. }) => {
                keeps_access(NONE)
            }
            Self::Handover(
                HandoverCommand::Transfer { .. } | HandoverCommand::TransferAll { .. } | HandoverCommand::Link { .. },
            ) => changes_access(NONE),
            Self::Integration(IntegrationCommand::Link { .. }) => changes_access(&[Right::Host, Right::AdmitGuests]),
            Self::Integration(IntegrationCommand::SetTrust { .. }) => changes_access(NONE),
            // Creating the pending key was the change of access.
            Self::Integration(
                IntegrationCommand::SetOrigins { .. }
                | IntegrationCommand::Register { .. }
                | IntegrationCommand::AddLtiKey { .. },
            ) => keeps_access(NONE),
            Self::Job(
                JobCommand::Add(_)
                | JobCommand::Remove(_)
                | JobCommand::Postpone { .. }
                | JobCommand::Bar { .. }
                | JobCommand::Claim { .. }
                | JobCommand::Complete { .. }
                | JobCommand::Retry { .. },
            ) => keeps_access(NONE),
            Self::LiveKit(command) => match command {
                LiveKitCommand::ChangeClient { change: ClientChange::Update { permissions: Some(_), .. }, .. } => {
                    keeps_access(HOST)
                }
                LiveKitCommand::OpenRoom { .. } => changes_access(&[Right::CreateMeetings]),
                LiveKitCommand::CreateKey(_)
                | LiveKitCommand::RevokeKey { .. }
                | LiveKitCommand::EndIdleRoom { .. } => changes_access(NONE),
                LiveKitCommand::SetRoomMetadata { .. } | LiveKitCommand::SetRoomTimeouts { .. } => keeps_access(HOST),
                LiveKitCommand::ChangeClient { .. }
                | LiveKitCommand::ChangeDispatch { .. }
                | LiveKitCommand::SealSecret { .. }
                | LiveKitCommand::ExpireTracks { .. } => keeps_access(NONE),
            },
            Self::Object(
                ObjectCommand::AddCopy { .. }
                | ObjectCommand::RemoveCopy { .. }
                | ObjectCommand::MoveToBucket { .. }
                | ObjectCommand::MarkRestored { .. }
                | ObjectCommand::UnmarkRestored
                | ObjectCommand::BeginUpload { .. }
                | ObjectCommand::AbandonUploads { .. }
                | ObjectCommand::FenceUploads { .. }
                | ObjectCommand::FinishBucketDeletions(_)
                | ObjectCommand::FinishDiskDeletions { .. }
                | ObjectCommand::FinishSweep { .. }
                | ObjectCommand::TakeOver,
            ) => keeps_access(NONE),
            Self::PersonalRoom(command) => match command {
                PersonalRoomCommand::Create { .. } | PersonalRoomCommand::Open { .. } => {
                    changes_access(&[Right::PersonalRoom])
                }
                PersonalRoomCommand::Delete { .. } | PersonalRoomCommand::EndVisit { .. } => changes_access(NONE),
            },
            Self::Platform(command) => match command {
                PlatformCommand::Open { .. } => changes_access(&[Right::CreateMeetings]),
                PlatformCommand::EndDue { .. } => changes_access(NONE),
                PlatformCommand::UpdateRecording { .. } | PlatformCommand::AddDocuments { .. } => keeps_access(HOST),
                PlatformCommand::StoreDocument { .. }
                | PlatformCommand::ClaimRoom { .. }
                | PlatformCommand::FailDocument { .. }
                | PlatformCommand::DeleteDocument { .. }
                | PlatformCommand::RecordCallback { .. } => keeps_access(NONE),
            },
            Self::Policy(PolicyCommand::Set { .. }) => changes_access(NONE),
            Self::Poll(
                PollCommand::Create { .. }
                | PollCommand::Update { .. }
                | PollCommand::Delete { .. }
                | PollCommand::Vote { .. }
                | PollCommand::UnlinkVotes,
            ) => keeps_access(NONE),
            Self::Profile(command) => match command {
                ProfileCommand::SignIn { .. }
                | ProfileCommand::Confirm { .. }
                | ProfileCommand::MailResetLinks { .. }
                | ProfileCommand::RecordResetLink { .. }
                | ProfileCommand::SignOut { .. }
                | ProfileCommand::EndSession { .. } => changes_access(NONE),
                ProfileCommand::Update { .. }
                | ProfileCommand::HoldSignIn { .. }
                | ProfileCommand::MailAddressLink { .. }
                | ProfileCommand::NoteSelfErasure { .. } => keeps_access(NONE),
            },
            Self::Question(
                QuestionCommand::Ask { .. }
                | QuestionCommand::Update { .. }
                | QuestionCommand::Delete { .. }
                | QuestionCommand::Vote { .. },
            ) => keeps_access(NONE),
            Self::Quota(QuotaCommand::SetQuotas(_) | QuotaCommand::SetMemoryPressure { .. }) => keeps_access(NONE),
            Self::Recording(command) => match command {
                RecordingCommand::Update { patch: RecordingPatch { cuts: Some(_), .. }, .. }
                | RecordingCommand::Purge { .. } => changes_access(NONE),
                RecordingCommand::Pause { .. }
                | RecordingCommand::Stop { .. }
                | RecordingCommand::Assign { .. }
                | RecordingCommand::AddPart { .. }
                | RecordingCommand::SpoolPart { .. }
                | RecordingCommand::LosePart { .. }
                | RecordingCommand::Report { .. }
                | RecordingCommand::ReplacePart { .. }
                | RecordingCommand::Finish { .. }
                | RecordingCommand::Fail { .. }
                | RecordingCommand::SetComposition { .. }
                | RecordingCommand::Update { .. }
                | RecordingCommand::Erase { .. }
                | RecordingCommand::Delete { .. }
                | RecordingCommand::DeleteExpired
                | RecordingCommand::Complete { .. }
                | RecordingCommand::RequestComposites { .. }
                | RecordingCommand::RequestTranscript { .. }
                | RecordingCommand::AddLines { .. }
                | RecordingCommand::JoinParts { .. } => keeps_access(NONE),
                RecordingCommand::Start { .. } | RecordingCommand::Resume { .. } => keeps_access(RECORD),
            },
            Self::Notes(
                NotesCommand::Start { .. }
                | NotesCommand::Store { .. }
                | NotesCommand::Show { .. }
                | NotesCommand::Delete { .. },
            ) => keeps_access(NONE),
            Self::Registration(command) => match command {
                RegistrationCommand::Request { .. } => keeps_access(NONE),
                RegistrationCommand::Confirm { .. } => changes_access(NONE),
                RegistrationCommand::Decide { .. } => changes_access(HOST),
            },
            Self::Schedule(command) => match command {
                ScheduleCommand::Start { .. } | ScheduleCommand::GoLive { .. } | ScheduleCommand::Reopen { .. } => {
                    changes_access(HOST)
                }
                ScheduleCommand::End { .. }
                | ScheduleCommand::EndAbandoned { .. }
                | ScheduleCommand::ClearDeserted { .. } => changes_access(NONE),
                ScheduleCommand::MarkDormant { .. } | ScheduleCommand::DeleteDeserted { .. } => keeps_access(NONE),
            },
            Self::Share(command) => match command {
                ShareCommand::Share { audience: ShareAudience::Anyone, .. } => {
                    changes_access(&[Right::Host, Right::SharePublicly])
                }
                ShareCommand::SetAccess { access: RecordingAccess::Hosts, .. } => changes_access(NONE),
                ShareCommand::Share { .. } | ShareCommand::SetAccess { .. } => changes_access(HOST),
                ShareCommand::Withdraw { .. } => changes_access(NONE),
            },
            Self::Summary(command) => match command {
                SummaryCommand::Update { .. } => changes_access(NONE),
                SummaryCommand::Request { .. } | SummaryCommand::Store { .. } | SummaryCommand::Delete { .. } => {
                    keeps_access(NONE)
                }
            },
            Self::Stream(command) => match command {
                StreamCommand::Stop { .. } | StreamCommand::RemoveTarget { .. } | StreamCommand::RevokeLink { .. } => {
                    changes_access(NONE)
                }
                StreamCommand::Start(_) | StreamCommand::AddTarget { .. } | StreamCommand::CreateLink { .. } => {
                    changes_access(STREAM)
                }
                StreamCommand::Assign { .. }
                | StreamCommand::Report { .. }
                | StreamCommand::ReportTarget { .. }
                | StreamCommand::Consent { .. } => keeps_access(NONE),
            },
            Self::TelephoneCall(
                CallCommand::Start { .. }
                | CallCommand::Update { .. }
                | CallCommand::TakeOver { .. }
                | CallCommand::End { .. },
            ) => keeps_access(NONE),
            Self::Webhook(
                WebhookCommand::Create(_)
                | WebhookCommand::Update { .. }
                | WebhookCommand::RotateSecret { .. }
                | WebhookCommand::Delete { .. }
                | WebhookCommand::Test { .. }
                | WebhookCommand::Replay { .. }
                | WebhookCommand::Record(_)
                | WebhookCommand::DeleteOld { .. }
                | WebhookCommand::SealSecret { .. },
            ) => keeps_access(NONE),
            Self::Whiteboard(
                WhiteboardCommand::Create { .. }
                | WhiteboardCommand::Update { .. }
                | WhiteboardCommand::Delete { .. }
                | WhiteboardCommand::Draw { .. }
                | WhiteboardCommand::CreateSlides { .. }
                | WhiteboardCommand::AddSlide { .. },
            ) => keeps_access(NONE),
            Self::Whiteboard(WhiteboardCommand::ShowSlide { .. }) => changes_access(NONE),
        }
    }
}
