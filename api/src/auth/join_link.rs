//! The token of a join link, and the longer-lived one for which a page exchanges it. Both stand for one participant
//! record, and so hold neither a name nor a role.

use plenary_directory::model::{KeyId, MeetingId, ParticipantId, Timestamp};
use plenary_directory::state::State;
use serde::{Deserialize, Serialize};

use super::credential::{Credential, Kind};
use super::token::{TokenError, Tokens};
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

pub(crate) fn is_link_token(token: &str) -> bool {
    token.starts_with(PREFIX)
}

impl LinkToken {
    pub(crate) const fn expires_at(&self) -> Timestamp {
        Timestamp::from_millis(self.exp.saturating_mul(1000))
    }

    /// `None` once the link has ended.
    pub(crate) fn user(&self, state: &State, now: Timestamp) -> Option<User> {
        let (meeting, record) = (state.meeting(self.meeting)?, state.participant(self.meeting, self.participant)?);
        let user_type = record.link?.is_guest.then(|| GUEST.to_owned());
        let user = User::new(record.user.clone()?, meeting.tenant.clone());
        Credential::JoinLink(self, &user).check(state, now).ok()?;
        Some(User { name: Some(record.name.clone()), user_type, ..user })
    }
}

impl Tokens {
    pub(crate) fn issue_join_link(&self, link: &LinkToken) -> Result<String, TokenError> {
        self.sign(Kind::JoinLink, link, None).map(|token| format!("{PREFIX}{token}"))
    }

    /// Verifies the signature and the expiry time. See also [`LinkToken::user`].
    pub(crate) fn verify_join_link(&self, token: &str) -> Result<LinkToken, TokenError> {
        self.open(Kind::JoinLink, token.strip_prefix(PREFIX).ok_or(TokenError::Invalid)?)
    }
}
