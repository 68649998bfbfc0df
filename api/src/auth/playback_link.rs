//! The links with which a learning platform lets its users play a recording. Unlike a share, they store nothing: they
//! give what the attendees get, except separate tracks, so withholding the recording stops them all.

use plenary_directory::model::{Meeting, RecordingId, Right, Timestamp};
use plenary_directory::state::State;
use serde::{Deserialize, Serialize};

use super::join_link::is_usable;
use super::recordings::Watcher;
use super::token::{PLAYBACK_AUDIENCE, TokenError, Tokens};

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct PlaybackLink {
    pub(crate) recording: RecordingId,
    pub(crate) is_host: bool,
    /// The expiry time, in seconds since 1970.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) exp: Option<i64>,
}

#[derive(Clone, Serialize, Deserialize)]
struct PlaybackClaims {
    #[serde(flatten)]
    link: PlaybackLink,
    aud: String,
}

impl PlaybackLink {
    /// `None` unless the application still has a key. A link that never expires is a public one, and needs that right.
    pub(crate) fn watcher(self, state: &State, meeting: &Meeting, now: Timestamp) -> Option<Watcher> {
        let Meeting { tenant, creator, .. } = meeting;
        let has_key = state.keys_of(tenant, creator).any(|key| is_usable(state, key, now));
        let is_protected = state.platform_meeting(meeting.id).is_some_and(|one| one.is_protected);
        let is_allowed =
            self.exp.is_some() || !is_protected && state.has_right(tenant, Some(creator), Right::SharePublicly);
        (has_key && is_allowed).then_some(Watcher::Platform { recording: self.recording, is_host: self.is_host })
    }
}

impl Tokens {
    pub(crate) fn issue_playback_link(&self, link: PlaybackLink) -> Result<String, TokenError> {
        self.sign(&PlaybackClaims { link, aud: PLAYBACK_AUDIENCE.to_owned() })
    }

    pub(crate) fn verify_playback_link(&self, token: &str) -> Result<PlaybackLink, TokenError> {
        self.playback.verify(token).map(|PlaybackClaims { link, .. }| link)
    }
}
