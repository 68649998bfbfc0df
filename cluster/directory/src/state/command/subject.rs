//! The meeting and the content that each command reads or changes.

use super::feature_command;
use crate::model::MeetingId;
use crate::state::{Command, FeatureCommand, Need};

impl Command {
    /// The meeting that must be resident for this command, if there is one. See [`Rejection::Archived`].
    ///
    /// [`Rejection::Archived`]: crate::state::Rejection::Archived
    #[must_use]
    pub fn meeting(&self) -> Option<MeetingId> {
        match self {
            Self::CreateMeeting(new) => Some(new.id),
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
            | Self::SetStage { meeting, .. }
            | Self::SetAttributes { meeting, .. }
            | Self::React { meeting, .. }
            | Self::PromoteSuccessor { meeting, .. }
            | Self::MoveToWaitingRoom { meeting, .. }
            | Self::UnblockParticipants { meeting, .. }
            | Self::ExpireOccurrences { meeting, .. }
            | Self::WriteToWaitingRoom { meeting, .. } => Some(*meeting),
            feature_command!() => self.of_feature()?.meeting(),
            // These also work while their meeting is archived.
            Self::DeleteMeeting { .. } | Self::RecordQuality { .. } | Self::ForgetMove { .. } => None,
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
            | Self::RecordMailAttempt { .. }
            | Self::RetryMails { .. }
            | Self::SetClusterVersion { .. }
            | Self::UndoJoins { .. }
            | Self::SetTimeBack { .. }
            | Self::ConfirmTime { .. }
            | Self::RecordPanic { .. }
            | Self::SetBranding { .. }
            | Self::ReportDisk { .. }
            | Self::ReportHealth { .. }
            | Self::ReportSettings { .. }
            | Self::RecordKeyReplacement => None,
        }
    }

    /// The content that must be resident for this command, in addition to [`Command::meeting`].
    #[must_use]
    #[expect(clippy::wildcard_enum_match_arm, reason = "most commands touch no content of past occurrences")]
    pub fn need(&self) -> Need {
        match self {
            Self::SendMessage { reply_to: Some(message), .. }
            | Self::EditMessage { message, .. }
            | Self::DeleteMessage { message, .. }
            | Self::ReactToMessage { message, .. } => Need::message(*message),
            Self::ExpireOccurrences { .. } => Need::Everything,
            _ => self.of_feature().map_or(Need::Nothing, FeatureCommand::need),
        }
    }
}
