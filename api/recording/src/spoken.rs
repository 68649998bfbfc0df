//! The packets of a microphone in which somebody speaks, for transcripts.

use crate::container::Container;
use crate::file::Piece;
use crate::recording::{FragmentLocation, Track};
use crate::sound::{MARGIN_MS, may_be_audible};

/// A few seconds of an audio track.
#[derive(Debug, Clone, Copy)]
pub struct AudioFragment(FragmentLocation);

impl AudioFragment {
    /// Where it is stored.
    #[must_use]
    pub fn piece(self) -> Piece {
        self.0.piece()
    }

    /// The time and the content of each Opus packet in the stored bytes.
    pub fn packets(self, bytes: &[u8]) -> impl Iterator<Item = (u64, &[u8])> {
        let samples = Container::WebM.read_fragment(self.0.fragment.start_ms, bytes);
        samples.into_iter().map(|(sample, data)| (sample.time_ms, &bytes[data]))
    }
}

impl Track {
    /// The fragments of a microphone in which somebody may be speaking.
    #[must_use]
    pub fn spoken_fragments(&self) -> Vec<AudioFragment> {
        let is_spoken = |FragmentLocation { fragment, .. }: &&FragmentLocation| {
            // Some senders report no audio levels.
            if self.speech.is_empty() {
                return may_be_audible(*fragment);
            }
            let next = self.speech.partition_point(|one| one.end_ms + MARGIN_MS <= fragment.start_ms);
            self.speech.get(next).is_some_and(|one| one.start_ms < fragment.end_ms() + MARGIN_MS)
        };
        self.locations.iter().filter(is_spoken).copied().map(AudioFragment).collect()
    }
}
