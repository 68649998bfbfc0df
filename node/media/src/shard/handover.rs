//! Continues the tracks of a participant who moves to another session, on this node or another one.
//!
//! ```text
//!  the view names the new session      its first packets arrive
//!          │ slots wait for them               │
//!  o o o o o o o o o o o o o o o o o o o o o o n n n n n n n
//! ```
//!
//! The directory lists the new session before its connection is established. Until its packets arrive, slots show the
//! tracks of the old session, whose connection is still open. After that, the old tracks have no subscribers.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use plenary_model::{ParticipantId, SessionId, TrackId};

use super::{Shard, ShardContext};

/// How long the tracks of a replaced session are kept: more than a client needs to connect.
const HANDOVER_TIME: Duration = Duration::from_secs(20);

/// A session that its participant has replaced with another one.
#[derive(Debug, Clone, Copy)]
pub(super) struct Replaced {
    by: SessionId,
    until: Instant,
}

impl Replaced {
    /// The track that continues a track of the replaced session.
    pub(super) const fn successor(&self, track: TrackId) -> TrackId {
        TrackId { session: self.by, source: track.source }
    }
}

impl Shard {
    /// Finds the participants whose session has changed since the view `before`, and lets their new tracks continue the
    /// old ones.
    pub(super) fn continue_replaced(
        &mut self,
        context: &mut ShardContext<'_>,
        before: &BTreeMap<SessionId, ParticipantId>,
    ) {
        for (session, participant) in before {
            if self.members.contains_key(session) {
                continue;
            }
            let Some((by, _)) = self.members.iter().find(|(_, other)| *other == participant) else { continue };
            let replaced = Replaced { by: *by, until: context.now + HANDOVER_TIME };
            for earlier in self.replaced.values_mut().filter(|earlier| earlier.by == *session) {
                earlier.by = replaced.by;
            }
            self.replaced.insert(*session, replaced);
            self.schedule(replaced.until);
            for track in self.track_ids(*session) {
                self.continue_track(context, track, replaced.successor(track));
            }
        }
        let members = &self.members;
        self.replaced.retain(|old, replaced| members.contains_key(&replaced.by) && !members.contains_key(old));
    }

    fn track_ids(&self, session: SessionId) -> Vec<TrackId> {
        self.tracks_of(session).map(|(id, _)| *id).collect()
    }

    fn continue_track(&mut self, context: &mut ShardContext<'_>, track: TrackId, by: TrackId) {
        if !self.tracks.contains_key(&by) {
            return;
        }
        self.speakers.replace(track, by);
        for key in &self.sessions {
            if let Some(session) = context.sessions.get_mut(*key) {
                session.continue_track(context.now, track, by);
            }
        }
    }

    /// Whether a track belongs to a replaced session. Such a track gets no new subscribers.
    pub(super) fn is_replaced(&self, track: TrackId) -> bool {
        self.replaced.contains_key(&track.session)
    }

    /// Removes the tracks of sessions that were replaced long ago.
    pub(super) fn remove_replaced(&mut self, context: &mut ShardContext<'_>) {
        let due = |replaced: &Replaced| replaced.until <= context.now;
        let ended: Vec<SessionId> =
            self.replaced.iter().filter(|(_, replaced)| due(replaced)).map(|(session, _)| *session).collect();
        for session in ended {
            self.replaced.remove(&session);
            for track in self.track_ids(session) {
                self.remove_track(context, track);
            }
            self.stale = true;
        }
        if let Some(next) = self.replaced.values().map(|replaced| replaced.until).min() {
            self.schedule(next);
        }
    }
}
