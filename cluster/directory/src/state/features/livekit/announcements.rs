//! Tells the webhooks in LiveKit's format who is in a room, and what they publish.
//!
//! A client that reconnects gets a new session and publishes its tracks again, with new sids. The receivers learn none
//! of that: they keep the *announced* session until the participant leaves. So each end that they are told about has the
//! sid of its beginning. That session is only stored while it is not the current one.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::LiveKitCommand;
use super::clients::{MESSAGES_BYTES_MAX, check_size};
use crate::model::{LiveKitClient, MeetingId, Participant, ParticipantStatus, PublishedTrack, Session, Timestamp};
use crate::state::due::DUE_MAX;
use crate::state::records::participants::is_visible;
use crate::state::{Command, EventContent, State, WebhookEvent};

/// How long a new session has to publish the tracks of the one before it, in milliseconds. The SDKs give up after 10 s.
const REPUBLISH_TIME_MS: i64 = 15_000;

/// The table has only the participants who have just reconnected, so it needs no index.
pub(super) fn overdue_tracks(state: &State, now: Timestamp) -> Vec<Command> {
    let overdue = state.awaited_tracks.iter().filter(|(_, until)| **until <= now).take(DUE_MAX);
    overdue
        .map(|(&(meeting, participant), _)| Command::LiveKit(LiveKitCommand::ExpireTracks { meeting, participant }))
        .collect()
}

impl State {
    /// A quick check that spares most clusters the work of [`Self::announce`].
    pub(crate) fn may_announce(&self) -> bool {
        !(self.webhooks.is_empty() && self.announced_sessions.is_empty()) && self.cluster_version() >= 4
    }

    /// Queues the events for the change from `old` to the participant's current record.
    pub(crate) fn announce(&mut self, old: &Participant) {
        let key = (old.meeting, old.id);
        let stored = self.announced_sessions.get(&key).cloned();
        let is_followed = stored.is_some() || self.has_livekit_webhook(old.meeting);
        let Some(new) = self.participants.get(&key).filter(|_| is_followed).cloned() else { return };
        let (before, current) = (session_in_call(old), session_in_call(&new));
        let announced = match (stored.clone().or_else(|| before.cloned()), current) {
            (announced, None) if is_visible(&new) => announced,
            (announced, None) => {
                if is_visible(old) {
                    self.announce_departure(&new, announced.as_ref());
                }
                None
            }
            (Some(announced), Some(current)) => Some(self.announce_tracks(&new, &announced, before, current)),
            (None, Some(current)) => {
                self.queue_announcement(WebhookEvent::ParticipantJoined, Participant::clone(&new));
                Some(self.announce_tracks(&new, &with_tracks(current, Vec::new()), None, current))
            }
        };
        let announced = announced.filter(|one| current.is_none_or(|current| current.id != one.id)).map(storable);
        let is_incomplete = |current: &&Session| {
            announced.as_ref().is_some_and(|one| one.tracks.iter().any(|track| !publishes(current, *track)))
        };
        if let Some(current) = current.filter(is_incomplete) {
            self.awaited_tracks.insert(key, deadline_of(current));
        } else if self.awaited_tracks.contains_key(&key) {
            self.awaited_tracks.remove(&key);
        }
        if announced != stored {
            match announced {
                Some(announced) => self.announced_sessions.insert(key, announced),
                None => self.announced_sessions.remove(&key),
            };
        }
    }

    fn has_livekit_webhook(&self, meeting: MeetingId) -> bool {
        self.meeting(meeting).is_some_and(|record| self.webhooks(&record.tenant).any(|one| one.livekit_key.is_some()))
    }

    /// Announces the tracks that have ended or begun. Returns the session as the receivers then know it.
    fn announce_tracks(
        &mut self,
        who: &Participant,
        announced: &Session,
        before: Option<&Session>,
        current: &Session,
    ) -> Session {
        let (before, is_late) = (before.filter(|before| before.id == current.id), self.now >= deadline_of(current));
        let has_ended = |track: &PublishedTrack| {
            !publishes(current, *track) && (is_late || before.is_some_and(|before| publishes(before, *track)))
        };
        let (ended, kept): (Vec<_>, Vec<_>) = announced.tracks.iter().copied().partition(has_ended);
        let added: Vec<_> = current.tracks.iter().copied().filter(|track| !publishes(announced, *track)).collect();
        let mut next = Session { id: announced.id, opened_at: announced.opened_at, ..current.clone() };
        if let (Some(client), Some(known)) = (&mut next.livekit, with_tracks(announced, kept.clone()).livekit) {
            Arc::make_mut(client).tracks.extend(known.tracks.clone());
        }
        for track in ended {
            self.announce_track(WebhookEvent::TrackUnpublished, who, announced, track);
        }
        for track in &added {
            self.announce_track(WebhookEvent::TrackPublished, who, &next, *track);
        }
        with_tracks(&next, [kept, added].concat())
    }

    fn announce_departure(&mut self, who: &Participant, announced: Option<&Session>) {
        if let Some(announced) = announced {
            for track in &announced.tracks {
                self.announce_track(WebhookEvent::TrackUnpublished, who, announced, *track);
            }
        }
        let is_removed = who.status == ParticipantStatus::Removed;
        let event = if is_removed { WebhookEvent::ParticipantRemoved } else { WebhookEvent::ParticipantLeft };
        let session = announced.map(|session| with_tracks(session, Vec::new()));
        self.queue_announcement(event, Participant { session, ..who.clone() });
    }

    /// The event's copy of the participant has only this track.
    fn announce_track(&mut self, event: WebhookEvent, who: &Participant, session: &Session, track: PublishedTrack) {
        let session = Some(without_metadata(with_tracks(session, vec![track])));
        self.queue_announcement(event, Participant { session, attributes: BTreeMap::new(), ..who.clone() });
    }

    fn queue_announcement(&mut self, event: WebhookEvent, who: Participant) {
        let (meeting, content) = (who.meeting, EventContent::Participant(Arc::new(who)));
        self.notify_some(event, meeting, &content, |webhook| webhook.livekit_key.is_some());
    }
}

/// The session of a LiveKit client counts once it has its metadata.
fn session_in_call(who: &Participant) -> Option<&Session> {
    who.session.as_ref().filter(|session| session.livekit.is_some() || who.application_identity().is_none())
}

fn publishes(session: &Session, track: PublishedTrack) -> bool {
    session.tracks.iter().any(|one| one.source == track.source)
}

fn deadline_of(session: &Session) -> Timestamp {
    Timestamp::from_millis(session.opened_at.millis().saturating_add(REPUBLISH_TIME_MS))
}

/// A copy of a session with only these tracks and their descriptions.
fn with_tracks(session: &Session, tracks: Vec<PublishedTrack>) -> Session {
    let livekit = session.livekit.as_deref().map(|client| {
        let mut client = LiveKitClient { subscribers: None, ..client.clone() };
        client.tracks.retain(|source, _| tracks.iter().any(|track| track.source == *source));
        Arc::new(client)
    });
    Session { tracks, livekit, ..session.clone() }
}

fn without_metadata(mut session: Session) -> Session {
    if let Some(client) = session.livekit.as_mut().map(Arc::make_mut) {
        (client.metadata, client.attributes) = Default::default();
    }
    session
}

/// With the tracks of several sessions, a record can be too large for the store.
fn storable(session: Session) -> Session {
    if session.livekit.as_deref().is_some_and(|client| check_size(client, MESSAGES_BYTES_MAX).is_err()) {
        return without_metadata(session);
    }
    session
}
