//! The meeting and the API key that `plenary dev` starts with.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use plenary_api::auth::{User, mint_key};
use plenary_api::with_new_role;
use plenary_directory::directory::Directory;
use plenary_directory::model::{ApiKey, KeyId, MeetingId, RoomId, TenantId, Timestamp, UserId};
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

    /// Creates the API key of the application `dev`. That of an earlier start can't be printed again, and is revoked.
    pub(crate) async fn replace_development_key(&self, lifetime: Duration) -> anyhow::Result<String> {
        let (raft, tenant): (_, TenantId) = (&self.parts.raft, "default".parse()?);
        let (state, user) = (raft.read_local(), UserId::of_integration("dev").context("invalid application")?);
        for earlier in state.keys_of(&tenant, &user).filter(|key| key.created_by.is_none()) {
            raft.propose(None, Command::RevokeKey { tenant: tenant.clone(), key: earlier.id }).await?;
        }
        let (id, now) = (KeyId::from_uuid(Uuid::now_v7()), crate::clock::now());
        let (text, digest) = mint_key(id).context("no random numbers")?;
        let key = ApiKey {
            id,
            tenant,
            name: "Development".to_owned(),
            user,
            user_type: None,
            digest,
            created_at: now,
            expires_at: Some(Timestamp::from_millis(now.millis() + i64::try_from(lifetime.as_millis())?)),
            created_by: None,
            platform: None,
        };
        raft.propose(None, Command::CreateKey(Arc::new(key))).await?;
        Ok(text)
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
