//! The meeting that `plenary dev` starts.

use std::sync::Arc;

use plenary_api::auth::User;
use plenary_api::with_new_role;
use plenary_directory::directory::Directory;
use plenary_directory::model::{MeetingId, RoomId, UserId};
use plenary_directory::state::{Command, NewMeeting};
use uuid::Uuid;

use super::Node;

impl Node {
    /// Creates and starts a meeting in the tenant `default`. Guests may join if the policy allows it.
    ///
    /// # Errors
    /// When a command is rejected or there is no leader.
    pub async fn create_live_meeting(&self, name: &str, creator: UserId) -> anyhow::Result<MeetingId> {
        let (raft, tenant) = (&self.parts.raft, "default".parse()?);
        let (meeting, room) = (MeetingId::from_uuid(Uuid::now_v7()), RoomId::from_uuid(Uuid::now_v7()));
        let open = NewMeeting { guests_allowed: true, ..NewMeeting::new(meeting, room, tenant, creator, name) };
        let new = raft.read_local().with_meeting_defaults(open);
        raft.propose(Some(meeting), Command::CreateMeeting(Arc::new(new))).await?;
        raft.propose(Some(meeting), Command::StartMeeting { meeting }).await?;
        Ok(meeting)
    }

    /// Stores a user's role, because a policy treats a user who is missing from the user directory as a guest.
    pub(crate) async fn record_role(&self, user: &User) -> anyhow::Result<()> {
        let state = self.parts.raft.read_local();
        if let Some(person) = state.policy(&user.tenant).and_then(|_| with_new_role(&state, user)) {
            self.parts.raft.propose(None, Command::UpdatePerson(Arc::new(person))).await?;
        }
        Ok(())
    }
}
