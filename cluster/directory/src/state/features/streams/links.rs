//! Watch links. A meeting has at most one, which serves all of its streams and stays in memory while it is archived.

use std::sync::Arc;

use super::rejection::StreamRejection;
use crate::format::struct_layout;
use crate::model::{MeetingId, Timestamp};
use crate::state::{Rejection, Secret, State};

/// The secret of a watch link.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WatchSecret {
    /// Its hash, by which the meeting is found.
    pub digest: u128,
    /// Its encrypted form, so that hosts can see the link again.
    pub sealed: Arc<[u8]>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WatchLink {
    pub secret: WatchSecret,
    /// When the latest stream ended.
    pub ended_at: Option<Timestamp>,
}

struct_layout!(WatchSecret { digest, sealed });
struct_layout!(WatchLink { secret, ended_at });

impl State {
    #[must_use]
    pub fn watch_link(&self, meeting: MeetingId) -> Option<&WatchLink> {
        self.watch_links.get(&meeting)
    }

    /// The meeting whose watch link has this digest.
    #[must_use]
    pub fn watched_meeting(&self, digest: u128) -> Option<MeetingId> {
        self.watched_meetings.get(&digest).copied()
    }

    pub(super) fn create_watch_link(&mut self, meeting: MeetingId, secret: &WatchSecret) -> Result<(), Rejection> {
        if self.meeting(meeting).ok_or(Rejection::MeetingNotFound)?.e2ee {
            return Err(StreamRejection::Encrypted.into());
        }
        if self.watch_link(meeting).is_some() {
            return Ok(());
        }
        if self.watched_meetings.contains_key(&secret.digest) {
            return Err(Rejection::AlreadyExists);
        }
        self.watched_meetings.insert(secret.digest, meeting);
        self.watch_links.insert(meeting, WatchLink { secret: secret.clone(), ended_at: None });
        Ok(())
    }

    pub(crate) fn revoke_watch_link(&mut self, meeting: MeetingId) {
        if let Some(link) = self.watch_links.remove(&meeting) {
            self.watched_meetings.remove(&link.secret.digest);
            self.remove_maker(Secret::WatchLink(meeting));
        }
    }

    pub(super) fn record_stream_end(&mut self, meeting: MeetingId) {
        if let Some(link) = self.watch_link(meeting).cloned() {
            self.watch_links.insert(meeting, WatchLink { ended_at: Some(self.now), ..link });
        }
    }

    pub(super) fn correct_watch_links(&mut self, to: Timestamp) {
        for (meeting, link) in self.watch_links.clone().iter().filter(|(_, link)| link.ended_at > Some(to)) {
            self.watch_links.insert(*meeting, WatchLink { ended_at: Some(to), ..link.clone() });
        }
    }
}
