//! The tracks that a subscriber would receive if it had enough slots, by priority.

use plenary_codec::size::Size;
use plenary_model::{MediaKind, ParticipantId, Source, TrackId};

use super::Shard;
use crate::io::{Interest, VideoInterest};
use crate::session::Session;
use crate::session::slot_table::{self, SlotIndex};

impl Shard {
    /// The audio tracks for a participant: the loudest ones of the other participants.
    pub(super) fn select_audio(&self, own: ParticipantId, interest: &Interest, loudest: usize) -> Vec<TrackId> {
        if !interest.audio {
            return Vec::new();
        }
        let ranking = self.speakers.loudest(self.tracks.len());
        ranking.into_iter().filter(|track| self.is_available_to(own, *track)).take(loudest).collect()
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
                    Some((self.find_track(wanted.participant, wanted.source)?, size))
                });
                found.filter(|(track, _)| self.is_available_to(own, *track)).collect()
            }
        }
    }

    /// The live tracks that are bound to a session's slots, with their sizes. `None` if the SFU chooses the tracks.
    pub(super) fn select_bound(&self, session: &Session) -> Option<Vec<(SlotIndex, TrackId, Size)>> {
        let found = session.bound_slots()?.filter_map(|(slot, binding)| {
            let (width, height) = binding.size;
            Some((slot, self.find_track(binding.participant, binding.source)?, Size { width, height }))
        });
        Some(found.collect())
    }

    fn screens_then_speakers(&self) -> Vec<TrackId> {
        let of_source = |source: Source| self.tracks.keys().filter(move |track| track.source == source).copied();
        let mut wanted: Vec<TrackId> = of_source(Source::Screen).collect();
        let voices = self.speakers.loudest(self.tracks.len()).into_iter();
        wanted.extend(voices.filter(|track| track.source == Source::Microphone).map(slot_table::partner));
        let ranked = wanted.len();
        for camera in of_source(Source::Camera) {
            if !wanted[..ranked].contains(&camera) {
                wanted.push(camera);
            }
        }
        wanted
    }

    fn find_track(&self, participant: ParticipantId, source: Source) -> Option<TrackId> {
        let ids = self.tracks.iter().filter(|(id, track)| id.source == source && track.participant == participant);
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
