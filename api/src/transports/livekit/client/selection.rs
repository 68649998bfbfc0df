//! Chooses the subscriptions of a client that wants more tracks than it can have.
//!
//! Each new subscription uses up an m-line, so a track replaces another one only for a good reason.

use std::cmp::Reverse;

use livekit_protocol::{TrackInfo, TrackSource, TrackType};

/// How much a client would miss a track, the least first.
///
/// A muted track comes back when it is unmuted. A hidden one ranks higher, because the SDKs report that a video is in
/// view only while they have it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Need {
    MutedVideo,
    MutedAudio,
    HiddenCamera,
    Camera,
    Screen,
    Audio,
}

impl Need {
    pub(super) fn of(track: &TrackInfo, is_hidden: bool) -> Self {
        match (track.r#type() == TrackType::Audio, track.muted) {
            (true, true) => Self::MutedAudio,
            (true, false) => Self::Audio,
            (false, true) => Self::MutedVideo,
            (false, false) if track.source() == TrackSource::ScreenShare => Self::Screen,
            (false, false) if is_hidden => Self::HiddenCamera,
            (false, false) => Self::Camera,
        }
    }

    const fn is_audio(self) -> bool {
        matches!(self, Self::MutedAudio | Self::Audio)
    }

    /// The highest need that a track with this one displaces. Cameras leave half of the subscriptions to microphones,
    /// which would otherwise be replaced each time that they are muted.
    const fn displaces(self, is_mostly_audio: bool) -> Option<Self> {
        match self {
            Self::Audio | Self::Screen => Some(Self::Camera),
            Self::Camera | Self::HiddenCamera if is_mostly_audio => Some(Self::MutedAudio),
            Self::Camera | Self::HiddenCamera => Some(Self::MutedVideo),
            Self::MutedAudio | Self::MutedVideo => None,
        }
    }
}

/// The tracks to subscribe to, oldest subscription first: at most `limit` of the `wanted` ones.
pub(super) fn select<T: Clone + PartialEq>(current: &[T], wanted: &[(T, Need)], limit: usize) -> Vec<T> {
    let mut chosen: Vec<_> = current.iter().filter_map(|track| wanted.iter().find(|(one, _)| one == track)).collect();
    let mut waiting: Vec<_> = wanted.iter().filter(|(track, _)| !current.contains(track)).collect();
    waiting.sort_by_key(|(_, need)| (!need.is_audio(), Reverse(*need)));
    for new in waiting {
        if chosen.len() == limit {
            let is_mostly_audio = chosen.iter().filter(|(_, need)| need.is_audio()).count() > limit / 2;
            let least = chosen.iter().map(|(_, need)| *need).zip(0..).min();
            let Some((_, at)) = least.filter(|(need, _)| Some(*need) <= new.1.displaces(is_mostly_audio)) else {
                continue;
            };
            chosen.remove(at);
        }
        chosen.push(new);
    }
    chosen.into_iter().map(|(track, _)| track.clone()).collect()
}

#[cfg(test)]
mod tests {
    use super::Need::{Audio, Camera, HiddenCamera, MutedAudio, MutedVideo, Screen};
    use super::*;

    /// Selects four tracks, which are numbered by their position. The first `subscribed` ones are the current ones.
    fn selected(subscribed: usize, needs: &[Need]) -> Vec<usize> {
        let wanted: Vec<_> = needs.iter().copied().enumerate().collect();
        let chosen = select(&(0..subscribed).collect::<Vec<_>>(), &wanted, 4);
        assert_eq!(select(&chosen, &wanted, 4), chosen, "the selection is stable");
        chosen
    }

    #[test]
    fn live_audio_and_screens_displace_what_is_missed_least() {
        let full = [Camera, HiddenCamera, MutedAudio, MutedVideo];
        let with = |new: &[Need]| selected(4, &[&full[..], new].concat());
        assert_eq!(with(&[Audio]), [0, 1, 2, 4]);
        assert_eq!(with(&[Screen, Audio]), [0, 1, 5, 4]);
        assert_eq!(with(&[Audio; 3]), [0, 4, 5, 6]);
        assert_eq!(with(&[Audio; 5]), [4, 5, 6, 7]);
    }

    #[test]
    fn muted_tracks_displace_nothing() {
        assert_eq!(selected(4, &[MutedVideo, MutedVideo, MutedVideo, Camera, MutedAudio, MutedVideo]), [0, 1, 2, 3]);
    }

    #[test]
    fn cameras_leave_half_to_muted_microphones() {
        let needs = [[MutedAudio; 4], [Camera; 4]].concat();
        assert_eq!(selected(4, &needs), [2, 3, 4, 5]);
        assert_eq!(selected(0, &needs), [2, 3, 4, 5]);
    }
}
