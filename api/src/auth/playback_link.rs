//! The links with which a learning platform lets its users play a recording. Unlike a share, they store nothing: they
//! give what the attendees get, except separate tracks. An instructor's link gives everything, and so names its holder.

use plenary_directory::model::{KeyId, RecordingId, SubjectId, UserId};
use serde::{Deserialize, Serialize};

use super::credential::Kind;
use super::recordings::Watcher;
use super::token::{TokenError, Tokens};

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct PlaybackLink {
    pub(crate) recording: RecordingId,
    pub(crate) is_host: bool,
    /// Set if `is_host` is, except in links of version 0.5.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) holder: Option<Instructor>,
    /// The expiry time, in seconds since 1970.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) exp: Option<i64>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Instructor {
    pub(crate) user: UserId,
    /// Their audit subject, which erasure deletes. `None` if they have never done anything here.
    pub(crate) subject: Option<SubjectId>,
    /// The registration through which they came.
    pub(crate) key: KeyId,
    /// The log index at which the link was made.
    pub(crate) revision: u64,
}

impl PlaybackLink {
    pub(crate) fn watcher(&self) -> Watcher {
        let holder = self.holder.as_ref().and_then(|one| Some((one.subject?, one.revision)));
        Watcher::Platform { recording: self.recording, is_host: self.is_host, holder, is_permanent: self.exp.is_none() }
    }
}

impl Tokens {
    pub(crate) fn issue_playback_link(&self, link: &PlaybackLink) -> Result<String, TokenError> {
        self.sign(Kind::PlaybackLink, link, None)
    }

    pub(crate) fn verify_playback_link(&self, token: &str) -> Result<PlaybackLink, TokenError> {
        self.open(Kind::PlaybackLink, token)
    }
}
