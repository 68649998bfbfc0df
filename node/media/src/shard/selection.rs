//! The tracks that a subscriber would receive if it had enough slots, by priority.
//!
//! A subscriber whose slots the SFU assigns knows only the types of sources. Of a participant's cameras or screens, it
//! therefore gets the first one that is live.

use plenary_codec::size::Size;
use plenary_model::{MediaKind, ParticipantId, Source, TrackId};

use super::Shard;
use crate::io::{Interest, VideoInterest};
use crate::session::Session;
use crate::session::slot_table::SlotIndex;

/// The most audio slots that one publisher can fill, so that another participant can always be heard.
const MAX_AUDIO_PER_PUBLISHER: usize = 2;

impl Shard {
    /// The audio tracks for a participant: the loudest ones of the other participants.
    pub(super) fn select_audio(&self, own: ParticipantId, interest: &Interest, loudest: usize) -> Vec<TrackId> {
        if !interest.audio {
            return Vec::new();
        }
        let ranking = self.speakers.loudest(self.tracks.len());
        let mut selected: Vec<TrackId> = Vec::new();
        let mut available = ranking.into_iter().filter(|track| self.is_available_to(own, *track));
        while selected.len() < loudest
            && let Some(track) = available.next()
        {
            if selected.iter().filter(|other| other.session == track.session).count() < MAX_AUDIO_PER_PUBLISHER {
                selected.push(track);
            }
        }
        selected
    }

    /// The video tracks for a participant, with the size at which each is displayed.
    pub(super) fn select_video(&self, own: ParticipantId, interest: &Interest) -> Vec<(TrackId, Size)> {
        match &interest.video {
            VideoInterest::Speakers { max } => {
                let mut wanted = self.screens_then_speakers();
                wanted.retain(|track| self.is_available_to(own, *track));
                wanted.truncate(usize::from(*max));
                wanted.into_iter().map(|track| (track, Size::default())).collect()
            }
            VideoInterest::Tracks(tracks) => {
                let found = tracks.iter().filter_map(|wanted| {
                    let size = Size { width: wanted.width, height: wanted.height };
                    Some((self.find_first_live(wanted.participant, wanted.source)?, size))
                });
                found.filter(|(track, _)| self.is_available_to(own, *track)).collect()
            }
        }
    }

    /// The live tracks that are bound to a session's slots, with their sizes. `None` if the SFU chooses the tracks.
    pub(super) fn select_bound(&self, session: &Session) -> Option<Vec<(SlotIndex, TrackId, Size)>> {
        let found = session.bound_slots()?.filter_map(|(slot, binding)| {
            let (width, height) = binding.size;
            Some((
                slot,
                self.find_track(binding.participant, |source| source == binding.source)?,
                Size { width, height },
            ))
        });
        Some(found.collect())
    }

    fn screens_then_speakers(&self) -> Vec<TrackId> {
        let first_live = |source: Source| {
            let live = self.tracks.iter().filter(|(id, track)| id.source.first() == source && track.live);
            let mut tracks: Vec<TrackId> = live.map(|(id, _)| *id).collect();
            tracks.dedup_by_key(|track| track.session);
            tracks
        };
        let (mut wanted, mut cameras) = (first_live(Source::Screen), first_live(Source::Camera));
        let voices = self.speakers.loudest(self.tracks.len()).into_iter();
        for voice in voices.filter(|track| track.source.first() == Source::Microphone) {
            if let Ok(at) = cameras.binary_search_by_key(&voice.session, |camera| camera.session) {
                wanted.push(cameras.remove(at));
            }
        }
        wanted.append(&mut cameras);
        wanted
    }

    /// A participant's first live track with the type of this source.
    fn find_first_live(&self, participant: ParticipantId, source: Source) -> Option<TrackId> {
        let last = self.find_track(participant, |other| other.first() == source)?;
        if last.source.is_first() { Some(last) } else { self.first_live(last.session, source).map(|(id, _)| *id) }
    }

    /// A participant's last live track whose source fits.
    fn find_track(&self, participant: ParticipantId, fits: impl Fn(Source) -> bool) -> Option<TrackId> {
        let ids = self.tracks.iter().filter(|(id, track)| fits(id.source) && track.participant == participant);
        // If the view still contains an old session of the participant, the newest one counts.
        ids.filter(|(id, track)| track.live && !self.is_replaced(**id)).map(|(id, _)| *id).next_back()
    }

    /// Whether a track is live, open to every client, and belongs to another participant.
    fn is_available_to(&self, own: ParticipantId, id: TrackId) -> bool {
        !self.is_replaced(id)
            && self.tracks.get(&id).is_some_and(|track| track.live && track.participant != own && !track.is_restricted)
    }

    /// Whether any local listener would hear this track.
    pub(super) fn is_audible(&self, id: TrackId, listeners: &[ParticipantId]) -> bool {
        id.source.kind() == MediaKind::Audio
            && !self.is_replaced(id)
            && self.tracks.get(&id).is_some_and(|track| listeners.iter().any(|own| *own != track.participant))
    }
}
