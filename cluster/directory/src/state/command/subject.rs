//! The meeting that each command reads or changes.

use crate::model::MeetingId;
use crate::state::{
    BreakoutCommand, CaptionCommand, Command, ConsentCommand, FileCommand, PollCommand, QuestionCommand,
    RecordingCommand, ShareCommand, WhiteboardCommand,
};

/// The `meeting` field of the listed variants of an enum; `None` for those after `none`.
macro_rules! meeting_of {
    ($command:expr, $name:ident: $($with:ident)|+ $(; none: $($without:ident)|+)?) => {
        match $command {
            $($name::$with { meeting, .. })|+ => Some(*meeting),
            $($($name::$without { .. })|+ => None,)?
        }
    };
}

impl Command {
    /// The meeting that must be resident for this command, if there is one. See [`Rejection::Archived`].
    ///
    /// [`Rejection::Archived`]: crate::state::Rejection::Archived
    #[must_use]
    pub fn meeting(&self) -> Option<MeetingId> {
        match self {
            Self::CreateMeeting(new) => Some(new.id),
            Self::Schedule(one) => Some(one.meeting()),
            Self::UpdateMeeting { meeting, .. }
            | Self::StartMeeting { meeting }
            | Self::EndMeeting { meeting }
            | Self::JoinMeeting { meeting, .. }
            | Self::RejoinAsGuest { meeting, .. }
            | Self::OpenSession { meeting, .. }
            | Self::ResumeSession { meeting, .. }
            | Self::CloseSession { meeting, .. }
            | Self::PublishTracks { meeting, .. }
            | Self::MuteTrack { meeting, .. }
            | Self::SetAudience { meeting, .. }
            | Self::PlaceMeeting { meeting, .. }
            | Self::AddParticipants { meeting, .. }
            | Self::RemoveParticipants { meeting, .. }
            | Self::SetRole { meeting, .. }
            | Self::SendMessage { meeting, .. }
            | Self::EditMessage { meeting, .. }
            | Self::DeleteMessage { meeting, .. }
            | Self::ReactToMessage { meeting, .. }
            | Self::PauseMeeting { meeting, .. }
            | Self::LeaveMeeting { meeting, .. }
            | Self::StartWaiting { meeting, .. }
            | Self::AdmitParticipants { meeting, .. }
            | Self::RenameParticipant { meeting, .. }
            | Self::MuteParticipants { meeting, .. }
            | Self::InviteByMail { meeting, .. }
            | Self::SendReminders { meeting, .. }
            | Self::SetHands { meeting, .. }
            | Self::SetSpotlight { meeting, .. }
            | Self::SetAttributes { meeting, .. }
            | Self::React { meeting, .. }
            | Self::PromoteSuccessor { meeting, .. }
            | Self::MoveToWaitingRoom { meeting, .. }
            | Self::UnblockParticipants { meeting, .. }
            | Self::ExpireOccurrences { meeting, .. }
            | Self::WriteToWaitingRoom { meeting, .. } => Some(*meeting),
            Self::Poll(one) => meeting_of!(one, PollCommand: Create | Update | Delete | Vote; none: UnlinkVotes),
            Self::Question(one) => meeting_of!(one, QuestionCommand: Ask | Update | Delete | Vote),
            Self::File(one) => meeting_of!(one, FileCommand: Add | Delete; none: DeleteUnsent),
            Self::Whiteboard(one) => meeting_of!(one, WhiteboardCommand: Create | Update | Delete | Draw),
            Self::Breakout(one) => meeting_of!(one, BreakoutCommand:
                Create | Rename | Delete | Update | Assign | Distribute | Enter | AskForHelp | CloseDue),
            Self::Recording(one) => meeting_of!(one, RecordingCommand:
                Start | Pause | Resume | Stop | Assign | AddPart | Report | ReplacePart | Finish | Fail
                    | SetComposition | Update | Erase | Delete | Complete | JoinParts; none: DeleteExpired),
            Self::Share(one) => meeting_of!(one, ShareCommand: Share | Withdraw),
            Self::Consent(one) => meeting_of!(one, ConsentCommand: Answer),
            Self::Caption(one) => meeting_of!(one, CaptionCommand: Add | SetLive | AssignRecognizer | Permit | Delete),
            // These also work while their meeting is archived.
            Self::DeleteMeeting { .. }
            | Self::Object(_)
            | Self::Archive(_)
            | Self::RecordQuality { .. }
            | Self::ForgetMove { .. } => None,
            // Each of its commands is checked when it is executed.
            Self::Batch(_) => None,
            Self::AdmitNode { .. }
            | Self::RegisterNode { .. }
            | Self::NameNode { .. }
            | Self::DrainNode { .. }
            | Self::UndrainNode { .. }
            | Self::MoveNode { .. }
            | Self::NodeDown { .. }
            | Self::RemoveNode { .. }
            | Self::UpdatePerson(_)
            | Self::CreateKey(_)
            | Self::RevokeKey { .. }
            | Self::ForgetPerson { .. }
            | Self::Account(_)
            | Self::Profile(_)
            | Self::Certificate(_)
            | Self::RecordMailAttempt { .. }
            | Self::RetryMails { .. }
            | Self::Agenda(_)
            | Self::CalendarFeed(_)
            | Self::SetClusterVersion { .. }
            | Self::UndoJoins { .. }
            | Self::SetTimeBack { .. }
            | Self::ConfirmTime { .. }
            | Self::Quota(_)
            | Self::PersonalRoom(_)
            | Self::LiveKit(_)
            | Self::SetBranding { .. }
            | Self::ReportDisk { .. }
            | Self::ReportSettings { .. }
            | Self::RecordKeyReplacement
            | Self::Webhook(_) => None,
        }
    }
}
