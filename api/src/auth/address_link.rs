//! The link that confirms an address from an identity provider. It works only together with its user's session, so that
//! the owner of the mailbox can't confirm somebody else's claim by opening it.

use plenary_directory::model::{RESET_MAIL_LIFETIME, TenantId, Timestamp, UserId};
use serde::{Deserialize, Serialize};

use super::credential::Kind;
use super::token::{Tokens, expiry};

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct AddressLink {
    pub(crate) tenant: TenantId,
    pub(crate) user: UserId,
    pub(crate) email: String,
}

impl Tokens {
    /// The path and the fragment of the link.
    pub(crate) fn issue_address_link(&self, link: &AddressLink, requested_at: Timestamp) -> Option<String> {
        let token = self.sign(Kind::AddressLink, link, Some(expiry(requested_at, RESET_MAIL_LIFETIME))).ok()?;
        Some(format!("/account#confirm={token}"))
    }

    pub(crate) fn verify_address_link(&self, token: &str) -> Option<AddressLink> {
        self.open(Kind::AddressLink, token).ok()
    }
}
