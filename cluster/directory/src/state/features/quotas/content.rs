//! Decides which commands add content. Only those are refused because of a quota or of memory pressure.
//!
//! Calls, joins, moderation, deletions and administration always continue. What they store has limits of its own.

use crate::model::MeetingId;
use crate::record::measure;
use crate::state::features::meetings::settings::patched;
use crate::state::{
    BreakoutCommand, CaptionCommand, ClientChange, Command, DispatchChange, FileCommand, LiveKitCommand, MeetingPatch,
    PersonalRoomCommand, PollCommand, QuestionCommand, RecordingCommand, Rejection, State, WhiteboardCommand,
};

/// The number of bytes by which a change of settings can enlarge a meeting's record without counting as content. It
/// lets a host set a password.
const SETTINGS_BYTES_MAX: usize = 256;

impl State {
    /// Checks a command against the quotas, the memory pressure and the bound on former guests.
    #[expect(clippy::wildcard_enum_match_arm, reason = "all other commands are about existing meetings or about none")]
    pub(crate) fn check_quotas(&self, command: &Command) -> Result<(), Rejection> {
        match command {
            Command::CreateMeeting(new) => self.check_new_meeting(&new.tenant, &new.creator),
            Command::PersonalRoom(PersonalRoomCommand::Open { meeting, .. })
            | Command::LiveKit(LiveKitCommand::OpenRoom { meeting, .. }) => {
                self.check_new_meeting(&meeting.tenant, &meeting.creator)
            }
            Command::JoinMeeting { meeting, user: None, device, .. } => self.check_new_guest(*meeting, device),
            _ => self.meeting_enlarged_by(command).map_or(Ok(()), |meeting| self.check_new_content(meeting)),
        }
    }

    /// The meeting to which a command adds content.
    ///
    /// [`WhiteboardCommand::Draw`] is missing, because it stores what a node has already accepted and shown to others.
    /// That node calls [`State::check_new_content`] first.
    #[expect(clippy::wildcard_enum_match_arm, reason = "most commands add no content")]
    fn meeting_enlarged_by(&self, command: &Command) -> Option<MeetingId> {
        let (meeting, adds) = match command {
            Command::SendMessage { meeting, .. }
            | Command::AddParticipants { meeting, .. }
            | Command::InviteByMail { meeting, .. }
            | Command::Poll(PollCommand::Create { meeting, .. })
            | Command::Question(QuestionCommand::Ask { meeting, .. })
            | Command::File(FileCommand::Add { meeting, .. })
            | Command::Whiteboard(WhiteboardCommand::Create { meeting, .. })
            | Command::Breakout(BreakoutCommand::Create { meeting, .. })
            | Command::Recording(RecordingCommand::Start { meeting, .. })
            | Command::Caption(CaptionCommand::Add { meeting, .. }) => (meeting, true),
            Command::UpdateMeeting { meeting, patch, .. } => (meeting, self.enlarges_record(*meeting, patch)),
            Command::EditMessage { meeting, message, text, .. } => {
                (meeting, self.message(*meeting, *message).is_some_and(|(_, old)| text.len() > old.text.len()))
            }
            Command::LiveKit(LiveKitCommand::SetRoomMetadata { meeting, metadata }) => (meeting, !metadata.is_empty()),
            Command::LiveKit(LiveKitCommand::ChangeDispatch { meeting, change, .. }) => {
                (meeting, matches!(change, DispatchChange::Create { .. }))
            }
            Command::LiveKit(LiveKitCommand::ChangeClient {
                meeting,
                change: ClientChange::Update { metadata, attributes, .. },
                ..
            }) => (meeting, metadata.is_some() || attributes.values().any(|value| !value.is_empty())),
            Command::ReactToMessage { meeting, is_added, .. } => (meeting, *is_added),
            Command::SetAttributes { meeting, changes, .. } => (meeting, changes.values().any(Option::is_some)),
            Command::Poll(PollCommand::Update { meeting, patch, .. }) => {
                (meeting, patch.question.is_some() || patch.options.is_some())
            }
            Command::Poll(PollCommand::Vote { meeting, choices, .. }) => (meeting, !choices.is_empty()),
            Command::Question(QuestionCommand::Update { meeting, answer, .. }) => {
                (meeting, answer.as_ref().is_some_and(|answer| !answer.is_empty()))
            }
            Command::Question(QuestionCommand::Vote { meeting, voted, .. }) => (meeting, *voted),
            _ => return None,
        };
        adds.then_some(*meeting)
    }

    fn enlarges_record(&self, meeting: MeetingId, patch: &MeetingPatch) -> bool {
        self.meeting(meeting)
            .is_some_and(|old| measure(&patched(old.clone(), patch.clone())).0 > measure(old).0 + SETTINGS_BYTES_MAX)
    }
}
