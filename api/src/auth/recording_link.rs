//! Signed links to recording files for media players and downloads, which need no other token. Each is valid for one
//! person, one file and, except for platforms, five minutes. It contains no personal data, since URLs are widely logged.

use std::time::Duration;

use plenary_directory::model::{MeetingId, RecordingId, Timestamp};
use serde::{Deserialize, Serialize};

use super::credential::Kind;
use super::file_link::LIFETIME;
use super::recordings::Watcher;
use super::token::{TokenError, Tokens, expiry};

/// The claims of a link. It works only while its owner may see the recording.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RecordingLink {
    pub(crate) meeting: MeetingId,
    pub(crate) recording: RecordingId,
    /// The name of the file.
    pub(crate) file: String,
    pub(crate) watcher: Watcher,
}

impl Tokens {
    /// Issues the key of a link.
    pub(crate) fn issue_recording_link(&self, link: &RecordingLink, now: Timestamp) -> Result<String, TokenError> {
        self.issue_recording_link_for(link, now, LIFETIME)
    }

    /// For a learning platform, which keeps a thumbnail's or a text track's link for longer.
    pub(crate) fn issue_recording_link_for(
        &self,
        link: &RecordingLink,
        now: Timestamp,
        lifetime: Duration,
    ) -> Result<String, TokenError> {
        self.sign(Kind::RecordingLink, link, Some(expiry(now, lifetime)))
    }

    pub(crate) fn verify_recording_link(&self, key: &str) -> Result<RecordingLink, TokenError> {
        self.open(Kind::RecordingLink, key)
    }
}

#[cfg(test)]
mod tests {
    use plenary_directory::clock::Clock;
    use plenary_directory::model::ParticipantId;
    use uuid::Uuid;

    use super::*;

    #[test]
    fn a_link_expires_and_is_no_other_token() {
        let tokens = Tokens::new(b"0123456789abcdef0123456789abcdef");
        let id = Uuid::from_u128(7);
        for watcher in [
            Watcher::Participant(ParticipantId::from_uuid(id)),
            Watcher::Creator,
            Watcher::Administrator { account: Some(7) },
        ] {
            let (meeting, recording) = (MeetingId::from_uuid(id), RecordingId::from_uuid(id));
            let link = RecordingLink { meeting, recording, file: "chat.txt".to_owned(), watcher };
            let now = Clock::system().now();
            let key = tokens.issue_recording_link(&link, now).unwrap();
            assert_eq!(tokens.verify_recording_link(&key), Ok(link.clone()));
            assert_eq!(tokens.verify_file_link(&key), Err(TokenError::Invalid));
            let old = Timestamp::from_millis(now.millis() - 6 * 60_000);
            let key = tokens.issue_recording_link(&link, old).unwrap();
            assert_eq!(tokens.verify_recording_link(&key), Err(TokenError::Expired));
        }
    }
}
