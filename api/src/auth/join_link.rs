//! The token of a join link, and the longer-lived one for which a page exchanges it. Both stand for one participant
//! record, and so hold neither a name nor a role.

use plenary_directory::model::{ApiKey, KeyId, MeetingId, ParticipantId, Timestamp};
use plenary_directory::state::{Action, Secret, State};
use serde::{Deserialize, Serialize};

use super::token::{JOIN_LINK_AUDIENCE, TokenError, Tokens};
use super::user::{GUEST, User};

/// Distinguishes these tokens from other bearer tokens without verifying a signature.
const PREFIX: &str = "link_";

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct LinkToken {
    pub(crate) meeting: MeetingId,
    pub(crate) participant: ParticipantId,
    pub(crate) key: KeyId,
    /// The log index at which the link was made.
    pub(crate) revision: u64,
    pub(crate) return_url: Option<String>,
    /// Whether this token is the result of an exchange.
    pub(crate) is_session: bool,
    /// The expiry time, in seconds since 1970.
    pub(crate) exp: i64,
}

#[derive(Clone, Serialize, Deserialize)]
struct LinkClaims {
    #[serde(flatten)]
    link: LinkToken,
    aud: String,
}

pub(crate) fn is_link_token(token: &str) -> bool {
    token.starts_with(PREFIX)
}

/// Whether a key still works, for those who use it without its secret.
pub(crate) fn is_usable(state: &State, key: &ApiKey, now: Timestamp) -> bool {
    key.expires_at.is_none_or(|end| now < end)
        && !state.is_suspended(&key.tenant, Secret::ApiKey(key.id))
        && !state.is_disabled(&key.tenant, &key.user)
}

impl LinkToken {
    pub(crate) const fn expires_at(&self) -> Timestamp {
        Timestamp::from_millis(self.exp.saturating_mul(1000))
    }

    /// `None` once the key could no longer make the link, or the user was erased or disabled.
    pub(crate) fn user(&self, state: &State, now: Timestamp) -> Option<User> {
        let key = state.key(self.key).filter(|key| is_usable(state, key, now))?;
        User::from(key).standing(state, state.meeting(self.meeting)?).check(Action::InvitePeople).ok()?;
        let record = state.participant(self.meeting, self.participant)?;
        let id = record.user.clone().filter(|id| state.disabled_at(&key.tenant, id) < Some(self.revision))?;
        let user_type = record.link?.is_guest.then(|| GUEST.to_owned());
        Some(User { name: Some(record.name.clone()), user_type, ..User::new(id, key.tenant.clone()) })
    }
}

impl Tokens {
    pub(crate) fn issue_join_link(&self, link: LinkToken) -> Result<String, TokenError> {
        self.sign(&LinkClaims { link, aud: JOIN_LINK_AUDIENCE.to_owned() }).map(|token| format!("{PREFIX}{token}"))
    }

    /// Verifies the signature and the expiry time. See also [`LinkToken::user`].
    pub(crate) fn verify_join_link(&self, token: &str) -> Result<LinkToken, TokenError> {
        self.join_link
            .verify(token.strip_prefix(PREFIX).ok_or(TokenError::Invalid)?)
            .map(|LinkClaims { link, .. }| link)
    }
}
