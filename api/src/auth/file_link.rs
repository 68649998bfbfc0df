//! Signed download links, which need no other token. Each is valid for one person, one file and five minutes. It
//! contains no personal data, since URLs are widely logged.

use std::time::Duration;

use plenary_directory::model::{FileId, MeetingId, ParticipantId, Timestamp};
use serde::{Deserialize, Serialize};

use super::credential::Kind;
use super::token::{TokenError, Tokens, expiry};

/// How long a link is valid.
pub(super) const LIFETIME: Duration = Duration::from_mins(5);

/// The claims of a download link.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct FileLink {
    pub(crate) meeting: MeetingId,
    pub(crate) file: FileId,
    /// The participant who requested it; `None` if they have never joined.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) participant: Option<ParticipantId>,
    /// Whether the requester was allowed to read public messages in all rooms.
    #[serde(default)]
    pub(crate) is_host: bool,
    /// [`plenary_directory::model::Account::password_revision`], if the requester has an account on this cluster and
    /// has never joined.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) account: Option<u64>,
}

impl Tokens {
    /// Issues the key for a download link, and returns it with its expiry time.
    pub(crate) fn issue_file_link(&self, link: FileLink, now: Timestamp) -> Result<(String, Timestamp), TokenError> {
        let exp = expiry(now, LIFETIME);
        Ok((self.sign(Kind::FileLink, &link, Some(exp))?, Timestamp::from_millis(exp * 1000)))
    }

    pub(crate) fn verify_file_link(&self, key: &str) -> Result<FileLink, TokenError> {
        self.open(Kind::FileLink, key)
    }
}

#[cfg(test)]
mod tests {
    use plenary_directory::clock::Clock;
    use uuid::Uuid;

    use super::*;

    #[test]
    fn a_link_expires_and_is_no_other_token() {
        let tokens = Tokens::new(b"0123456789abcdef0123456789abcdef");
        let id = Uuid::from_u128(7);
        let link = FileLink {
            meeting: MeetingId::from_uuid(id),
            file: FileId::from_uuid(id),
            participant: Some(ParticipantId::from_uuid(id)),
            is_host: false,
            account: None,
        };
        let now = Clock::system().now();
        let (key, expires) = tokens.issue_file_link(link, now).unwrap();
        assert_eq!(tokens.verify_file_link(&key), Ok(link));
        assert!((299_000..=301_000).contains(&expires.millis_since(now)));
        assert_eq!(tokens.verify_room(&key), Err(TokenError::Invalid));
        let old = Timestamp::from_millis(now.millis() - 6 * 60_000);
        let (key, _) = tokens.issue_file_link(link, old).unwrap();
        assert_eq!(tokens.verify_file_link(&key), Err(TokenError::Expired));
    }
}
