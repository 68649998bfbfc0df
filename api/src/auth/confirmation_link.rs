//! The link that confirms a registration. Its token has the name and the address, so that the cluster need not keep
//! those of people who never confirm.

use plenary_directory::model::{MeetingId, Timestamp};
use plenary_directory::state::CONFIRMATION_LIFETIME;
use serde::{Deserialize, Serialize};

use super::credential::Kind;
use super::token::{Tokens, expiry};

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct ConfirmationLink {
    pub(crate) meeting: MeetingId,
    pub(crate) email: String,
    pub(crate) name: String,
}

impl Tokens {
    pub(crate) fn issue_confirmation(&self, link: &ConfirmationLink, requested_at: Timestamp) -> Option<String> {
        self.sign(Kind::ConfirmationLink, link, Some(expiry(requested_at, CONFIRMATION_LIFETIME))).ok()
    }

    pub(crate) fn verify_confirmation(&self, token: &str, meeting: MeetingId) -> Option<ConfirmationLink> {
        self.open(Kind::ConfirmationLink, token).ok().filter(|link: &ConfirmationLink| link.meeting == meeting)
    }
}
