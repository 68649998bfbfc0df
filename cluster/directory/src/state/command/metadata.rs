//! Metadata that every command must declare: how it is audited, and whether it is accepted on a nearly full disk.

use uuid::Uuid;

use super::feature_command;
use crate::model::{AuditCategory, MeetingId, ParticipantId, StageStatus};
use crate::state::{Command, FeatureCommand};

/// The properties of a command.
#[derive(Debug, Clone, Copy, Default)]
pub struct Properties<'c> {
    /// How the audit trail records the command; `None` for frequent or automatic commands.
    pub(crate) audit: Option<AuditAction<'c>>,
    /// Whether the command is accepted on a nearly full disk, because it ends something or maintains the cluster.
    pub frees_space: bool,
    /// The id of the record that the command creates, unless the result already contains that id.
    pub(crate) creates: Option<Uuid>,
    /// True if clients never propose the same command twice, so applying it twice indicates a bug.
    pub is_unique: bool,
}

/// The parts of an audit entry that depend on the command.
#[derive(Debug, Clone, Copy)]
pub(crate) struct AuditAction<'c> {
    pub(crate) name: &'static str,
    pub(crate) meeting: Option<MeetingId>,
    pub(crate) participants: &'c [ParticipantId],
    pub(crate) category: AuditCategory,
}

impl<'c> Properties<'c> {
    pub(crate) const fn audited(name: &'static str) -> Self {
        let category = AuditCategory::Administration;
        let audit = Some(AuditAction { name, meeting: None, participants: &[], category });
        Self { audit, frees_space: false, creates: None, is_unique: false }
    }

    pub(crate) const fn audited_in(name: &'static str, meeting: MeetingId) -> Self {
        Self::audited_of(name, meeting, &[])
    }

    pub(crate) const fn audited_of(name: &'static str, meeting: MeetingId, participants: &'c [ParticipantId]) -> Self {
        let category = AuditCategory::Meetings;
        let audit = Some(AuditAction { name, meeting: Some(meeting), participants, category });
        Self { audit, frees_space: false, creates: None, is_unique: false }
    }

    /// Marks an action that any user can perform on their own behalf.
    pub(crate) const fn by_anyone(self) -> Self {
        match self.audit {
            Some(audit) => Self { audit: Some(AuditAction { category: AuditCategory::Own, ..audit }), ..self },
            None => self,
        }
    }

    pub(crate) const fn frees_space(self) -> Self {
        Self { frees_space: true, ..self }
    }

    pub(crate) const fn creates(self, record: Uuid) -> Self {
        Self { creates: Some(record), ..self }
    }

    pub(crate) const fn unique(self) -> Self {
        Self { is_unique: true, ..self }
    }
}

impl Command {
    /// The properties of this command.
    #[must_use]
    pub fn properties(&self) -> Properties<'_> {
        let one = std::slice::from_ref;
        match self {
            Self::CreateMeeting(new) => {
                Properties::audited_in("meeting.create", new.id).creates(new.id.uuid()).unique()
            }
            Self::UpdateMeeting { meeting, patch, .. } => {
                let only_revokes = patch.revokes_link && patch.password_hash.is_none();
                let action = match (only_revokes, patch.replaces_telephone_code) {
                    (true, _) => "meeting.revoke_link",
                    (false, true) => "meeting.replace_telephone_code",
                    (false, false) => "meeting.update",
                };
                Properties::audited_in(action, *meeting).unique()
            }
            Self::DeleteMeeting { meeting } => Properties::audited_in("meeting.delete", *meeting).frees_space(),
            Self::StartMeeting { meeting } => Properties::audited_in("meeting.start", *meeting),
            Self::EndMeeting { meeting } => Properties::audited_in("meeting.end", *meeting).frees_space(),
            Self::PauseMeeting { meeting, paused } => {
                Properties::audited_in(if *paused { "meeting.pause" } else { "meeting.resume" }, *meeting)
            }
            Self::JoinMeeting { meeting, .. } | Self::RejoinAsGuest { meeting, .. } => {
                Properties::audited_in("meeting.join", *meeting).by_anyone()
            }
            Self::LeaveMeeting { meeting, participant } => {
                Properties::audited_of("meeting.leave", *meeting, one(participant)).by_anyone().frees_space()
            }
            Self::AddParticipants { meeting, .. } | Self::InviteByMail { meeting, .. } => {
                Properties::audited_in("participants.add", *meeting)
            }
            Self::RemoveParticipants { meeting, may_return, .. } => {
                let name = if *may_return { "participants.dismiss" } else { "participants.remove" };
                Properties::audited_in(name, *meeting).frees_space()
            }
            Self::MoveToWaitingRoom { meeting, .. } => Properties::audited_in("waiting_room.move", *meeting),
            Self::UnblockParticipants { meeting, .. } => Properties::audited_in("participants.unblock", *meeting),
            Self::WriteToWaitingRoom { meeting, .. } => Properties::audited_in("waiting_room.write", *meeting),
            Self::AdmitParticipants { meeting, admitted, .. } => {
                Properties::audited_in(if *admitted { "participants.admit" } else { "participants.deny" }, *meeting)
            }
            Self::MuteParticipants { meeting, muted, .. } => Properties::audited_in(
                if *muted { "participants.mute" } else { "participants.ask_to_unmute" },
                *meeting,
            ),
            Self::SetSpotlight { meeting, participant, spotlighted } => Properties::audited_of(
                if *spotlighted { "participants.spotlight" } else { "participants.end_spotlight" },
                *meeting,
                participant.as_slice(),
            ),
            Self::SetStage { meeting, participant, stage } => {
                let audited = |action| Properties::audited_of(action, *meeting, one(participant));
                match stage {
                    Some(StageStatus::Invited) => audited("stage.invite"),
                    Some(StageStatus::Accepted) => audited("stage.join").by_anyone(),
                    None => audited("stage.leave").by_anyone().frees_space(),
                }
            }
            Self::RenameParticipant { meeting, participant, .. } => {
                Properties::audited_of("participant.rename", *meeting, one(participant)).by_anyone()
            }
            Self::SetRole { meeting, participant, .. } => {
                Properties::audited_of("participant.set_role", *meeting, one(participant))
            }
            Self::SendMessage { message, .. } => Properties::default().creates(message.uuid()),
            Self::DeleteMessage { meeting, is_host: true, .. } => {
                Properties::audited_in("message.delete", *meeting).frees_space()
            }
            Self::DeleteMessage { .. } => Properties::default().frees_space(),
            Self::CreateKey(key) => Properties::audited("key.create").creates(key.id.uuid()),
            Self::RevokeKey { .. } => Properties::audited("key.revoke").frees_space(),
            Self::ForgetPerson { .. } => Properties::audited("person.forget").frees_space(),
            Self::DrainNode { .. } => Properties::audited("node.drain").frees_space(),
            Self::UndrainNode { .. } => Properties::audited("node.undrain").frees_space(),
            Self::RecordKeyReplacement => Properties::audited("cluster.replace_keys").frees_space(),
            Self::ConfirmTime { .. } => Properties::audited("cluster.confirm_time").frees_space(),
            Self::ExpireOccurrences { meeting, .. } => {
                Properties::audited_in("meeting.expire_occurrences", *meeting).frees_space()
            }
            Self::RetryMails { .. } => Properties::audited("mail.retry"),
            Self::SetBranding { .. } => Properties::audited("branding.update"),
            feature_command!() => self.of_feature().map(FeatureCommand::properties).unwrap_or_default(),
            Self::Batch(commands) => {
                let frees_space = commands.iter().all(|(command, _)| command.properties().frees_space);
                Properties { frees_space, ..Properties::default() }
            }
            Self::OpenSession { .. } | Self::ResumeSession { .. } => Properties::default().unique(),
            Self::SetAudience { size: 0, .. }
            | Self::RegisterNode { .. }
            | Self::MoveNode { .. }
            | Self::ReportDisk { .. }
            | Self::ReportHealth { .. }
            | Self::ReportSettings { .. }
            | Self::NodeDown { .. }
            | Self::RemoveNode { .. }
            | Self::CloseSession { .. }
            | Self::SetClusterVersion { .. }
            | Self::SetTimeBack { .. }
            | Self::RecordPanic { .. }
            | Self::UndoJoins { .. } => Properties::default().frees_space(),
            Self::AdmitNode { .. }
            | Self::PublishTracks { .. }
            | Self::MuteTrack { .. }
            | Self::SetAudience { .. }
            | Self::PlaceMeeting { .. }
            | Self::UpdatePerson(_)
            | Self::StartWaiting { .. }
            | Self::SendReminders { .. }
            | Self::RecordMailAttempt { .. }
            | Self::NameNode { .. }
            | Self::EditMessage { .. }
            | Self::ReactToMessage { .. }
            | Self::SetHands { .. }
            | Self::SetAttributes { .. }
            | Self::React { .. }
            | Self::RecordQuality { .. }
            | Self::ForgetMove { .. }
            | Self::PromoteSuccessor { .. } => Properties::default(),
        }
    }
}
