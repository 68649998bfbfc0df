//! Password reset links. The URL fragment, which browsers don't send, holds a signed token that names the account's
//! current password. Any password change therefore invalidates the link, including the one that it allows.

use std::time::Duration;

use plenary_directory::model::{Account, KeyId, TenantId, Timestamp, UserId};
use serde::{Deserialize, Serialize};

use super::credential::{Kind, Subject};
use super::token::{TokenError, Tokens, expiry};

/// The lifetime of a link that an administrator or operator has to pass on themselves.
pub(crate) const HANDED_LINK_LIFETIME: Duration = Duration::from_hours(24);

/// The content of a reset link.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct ResetLink {
    pub(crate) tenant: TenantId,
    pub(crate) user: UserId,
    /// [`plenary_directory::model::Account::password_revision`] of the password to replace.
    pub(crate) replaces: u64,
    /// The account of the administrator who created the link. The link works only while they are an administrator.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) by: Option<UserId>,
    /// The API key with which the link was created. The link works only until the key is revoked.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) key: Option<KeyId>,
    /// The audit subject of the link's creator, with or without an account, and the log index of its creation. The
    /// link works only until they are demoted, disabled or erased.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) maker: Option<Subject>,
}

impl ResetLink {
    /// A link that depends on no administrator.
    pub(crate) fn new(account: &Account) -> Self {
        let (tenant, user) = (account.tenant.clone(), account.id.clone());
        Self { tenant, user, replaces: account.password_revision, by: None, key: None, maker: None }
    }
}

#[derive(Clone, Serialize, Deserialize)]
struct ResetClaims {
    link: ResetLink,
}

impl Tokens {
    /// Returns the path and fragment of a link that an operator creates, and its expiry time.
    ///
    /// # Errors
    /// [`TokenError::Invalid`] if signing fails, which only happens if the crypto library is broken.
    pub fn issue_operator_reset_link(
        &self,
        account: &Account,
        now: Timestamp,
    ) -> Result<(String, Timestamp), TokenError> {
        self.issue_reset_link(ResetLink::new(account), now, HANDED_LINK_LIFETIME)
    }

    /// Returns the path and fragment of a link that expires `lifetime` after `now`, and its expiry time.
    pub(crate) fn issue_reset_link(
        &self,
        link: ResetLink,
        now: Timestamp,
        lifetime: Duration,
    ) -> Result<(String, Timestamp), TokenError> {
        let exp = expiry(now, lifetime);
        let token = self.sign(Kind::ResetLink, &ResetClaims { link }, Some(exp))?;
        Ok((format!("/reset#{token}"), Timestamp::from_millis(exp * 1000)))
    }

    pub(crate) fn verify_reset_link(&self, token: &str) -> Result<ResetLink, TokenError> {
        self.open::<ResetClaims>(Kind::ResetLink, token).map(|claims| claims.link)
    }
}
