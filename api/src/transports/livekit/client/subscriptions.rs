//! Decides which tracks a client receives.

use std::collections::BTreeMap;

use livekit_protocol::signal_response::Message as Response;
use livekit_protocol::{
    StreamState, StreamStateInfo, StreamStateUpdate, SubscriptionError, SubscriptionPermissionUpdate,
    SubscriptionResponse, UpdateTrackSettings, VideoQuality,
};
use plenary_directory::model::{ParticipantId, Source};

use super::selection::{Need, select};
use super::{Client, End};

/// The maximum number of tracks that a client receives at a time.
const MAX_SUBSCRIPTIONS: usize = 100;

/// The size that selects the largest layer, which clients get unless they ask for less.
const LARGEST: (u16, u16) = (3_840, 2_160);

/// Another participant's track.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Track {
    pub(super) participant: ParticipantId,
    pub(super) source: Source,
    pub(super) participant_sid: String,
    pub(super) sid: String,
}

/// What the client has asked for about a track, and what it has been told.
#[derive(Debug, Default)]
struct Choice {
    is_subscribed: Option<bool>,
    /// Whether the client needs no media at the moment, for example because the video is not in view.
    is_disabled: bool,
    size: Option<(u16, u16)>,
    is_forbidden: bool,
    is_over_limit: bool,
    /// Whether the client can't decode the track. It stays unsubscribed until the client asks for it again.
    is_unsupported: bool,
}

#[derive(Debug, Default)]
pub(super) struct Subscriptions {
    /// Set when an input of the selection has changed.
    pub(super) is_stale: bool,
    /// The subscribed tracks, oldest first.
    pub(super) tracks: Vec<Track>,
    /// By the sid of each track in the room.
    choices: BTreeMap<String, Choice>,
    paused: Vec<Track>,
}

impl Subscriptions {
    /// The size at which the client shows a track. `None` while it needs no media.
    pub(super) fn size_of(&self, track: &Track) -> Option<(u16, u16)> {
        self.choices.get(&track.sid).filter(|choice| !choice.is_disabled).map(|choice| choice.size.unwrap_or(LARGEST))
    }

    pub(super) fn subscribe(&mut self, sids: &[String], is_subscribed: bool) {
        self.change(sids, |choice| (choice.is_subscribed, choice.is_unsupported) = (Some(is_subscribed), false));
    }

    pub(super) fn apply_settings(&mut self, settings: &UpdateTrackSettings) {
        let pixels = |length| u16::try_from(length).unwrap_or(u16::MAX);
        let size = match settings.quality() {
            _ if settings.width > 0 => (pixels(settings.width), pixels(settings.height)),
            VideoQuality::Low | VideoQuality::Off => (320, 180),
            VideoQuality::Medium => (640, 360),
            VideoQuality::High => LARGEST,
        };
        self.change(&settings.track_sids, |choice| (choice.is_disabled, choice.size) = (settings.disabled, Some(size)));
    }

    fn change(&mut self, sids: &[String], change: impl Fn(&mut Choice)) {
        self.is_stale = true;
        for sid in sids {
            self.choices.get_mut(sid).into_iter().for_each(&change);
        }
    }
}

impl Client {
    /// Selects the tracks again if necessary, and starts the negotiation that the result needs.
    pub(super) fn update_subscriptions(&mut self) -> Result<(), End> {
        if !std::mem::take(&mut self.subscriptions.is_stale) {
            return Ok(());
        }
        let wanted = self.wanted_tracks();
        let Subscriptions { tracks, choices, .. } = &mut self.subscriptions;
        *tracks = select(tracks, &wanted, MAX_SUBSCRIPTIONS);
        for (track, _) in &wanted {
            let Some(choice) = choices.get_mut(&track.sid) else { continue };
            let was_over_limit = std::mem::replace(&mut choice.is_over_limit, !tracks.contains(track));
            if choice.is_over_limit && !was_over_limit {
                let (track_sid, err) = (track.sid.clone(), SubscriptionError::SeUnknown.into());
                self.outbox.push(Response::SubscriptionResponse(SubscriptionResponse { track_sid, err }));
            }
        }
        // Plenary's own clients receive every track without asking for it.
        if self.roster.peers.values().any(|peer| !peer.is_livekit) {
            self.tell_subscribed(|_| true);
        }
        self.negotiate()
    }

    /// The tracks that the client wants and may have. Tells it when a publisher's permission changes.
    fn wanted_tracks(&mut self) -> Vec<(Track, Need)> {
        let can_subscribe = self.roster.permissions().can_subscribe;
        let (mut before, mut wanted) = (std::mem::take(&mut self.subscriptions.choices), Vec::new());
        for (participant, peer) in &self.roster.peers {
            for (info, (source, allowed)) in peer.info.tracks.iter().zip(peer.sources.iter().copied()) {
                let (participant_sid, sid) = (peer.info.sid.clone(), info.sid.clone());
                let mut choice = before.remove(&sid).unwrap_or_default();
                if std::mem::replace(&mut choice.is_forbidden, !allowed) == allowed {
                    let (participant_sid, track_sid) = (participant_sid.clone(), sid.clone());
                    let update = SubscriptionPermissionUpdate { participant_sid, track_sid, allowed };
                    self.outbox.push(Response::SubscriptionPermissionUpdate(update));
                }
                let is_wanted = choice.is_subscribed.unwrap_or(self.entry.auto_subscribe) && !choice.is_unsupported;
                if can_subscribe && allowed && is_wanted {
                    let track = Track { participant: *participant, source, participant_sid, sid: sid.clone() };
                    wanted.push((track, Need::of(info, choice.is_disabled)));
                }
                self.subscriptions.choices.insert(sid, choice);
            }
        }
        wanted
    }

    /// Tells the client which videos are paused for lack of bandwidth, and which continue.
    pub(super) fn tell_paused(&mut self, is_paused: impl Fn(&Track) -> bool) {
        let Subscriptions { tracks, paused, .. } = &mut self.subscriptions;
        let before = std::mem::replace(paused, tracks.iter().filter(|track| is_paused(track)).cloned().collect());
        let changed = tracks.iter().filter(|track| before.contains(track) != is_paused(track));
        let stream_states = changed.map(|track| StreamStateInfo {
            participant_sid: track.participant_sid.clone(),
            track_sid: track.sid.clone(),
            state: if is_paused(track) { StreamState::Paused } else { StreamState::Active }.into(),
        });
        self.outbox.push(Response::StreamStateUpdate(StreamStateUpdate { stream_states: stream_states.collect() }));
    }

    /// Tells the client that it can't decode some of its tracks, and unsubscribes it from them.
    pub(super) fn tell_unsupported(&mut self, is_unsupported: impl Fn(&Track) -> bool) {
        let Subscriptions { tracks, choices, is_stale, .. } = &mut self.subscriptions;
        for track in tracks.iter().filter(|track| is_unsupported(track)) {
            let Some(choice) = choices.get_mut(&track.sid) else { continue };
            (choice.is_unsupported, *is_stale) = (true, true);
            let (track_sid, err) = (track.sid.clone(), SubscriptionError::SeCodecUnsupported.into());
            self.outbox.push(Response::SubscriptionResponse(SubscriptionResponse { track_sid, err }));
        }
    }
}
