//! Selects the container for each codec. A track file is a header followed by stored fragments. The fragments are
//! served unchanged, except that their start times are rewritten so that the file begins at time 0.

mod mp4;
mod webm;

use std::ops::Range;

pub use webm::live;
pub(crate) use webm::{PADDED_CLUSTER_HEADER, pad_cluster};

use crate::codec::Codec;
use crate::index::{Format, Fragment};

/// A frame in a fragment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Sample {
    pub(crate) time_ms: u64,
    pub(crate) duration_ms: u32,
    pub(crate) length: u32,
    pub(crate) keyframe: bool,
}

/// A frame in a stored fragment, and the position of its data there.
pub(crate) type StoredSample = (Sample, Range<usize>);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Container {
    WebM,
    Mp4,
}

impl Container {
    pub(crate) const fn of(codec: Codec) -> Self {
        match codec {
            Codec::Opus | Codec::Vp8 | Codec::Vp9 | Codec::Av1 => Self::WebM,
            Codec::H264 | Codec::H265 => Self::Mp4,
        }
    }

    /// Appends a fragment with these frames, and returns its length.
    pub(crate) fn write_fragment(self, samples: &[Sample], data: &[u8], out: &mut Vec<u8>) -> u32 {
        let start = out.len();
        match self {
            Self::WebM => webm::write_cluster(samples, data, out),
            Self::Mp4 => mp4::write_fragment(samples, data, out),
        }
        u32::try_from(out.len() - start).unwrap_or(u32::MAX)
    }

    /// The frames of a stored fragment that begins at this time, up to the first damaged one.
    pub(crate) fn read_fragment(self, start_ms: u64, bytes: &[u8]) -> Vec<StoredSample> {
        match self {
            Self::WebM => webm::read_cluster(start_ms, bytes),
            Self::Mp4 => mp4::read_fragment(start_ms, bytes).unwrap_or_default(),
        }
    }

    /// A fragment with only the first frames of a stored one: its first bytes, and the stored bytes that follow them.
    pub(crate) fn shorten(self, kept: &[StoredSample], number: u32, time_ms: u64) -> Option<(Vec<u8>, Range<usize>)> {
        let data = kept.first()?.1.start..kept.last()?.1.end;
        Some(match self {
            Self::WebM => (webm::begin_cluster(u32::try_from(data.end).ok()?, time_ms), webm::CLUSTER_HEADER..data.end),
            Self::Mp4 => {
                let samples: Vec<Sample> = kept.iter().map(|(sample, _)| *sample).collect();
                (mp4::fragment_header(number, time_ms, &samples, data.len()), data)
            }
        })
    }

    /// Builds the first bytes of a fragment, with its number and start time in the file.
    pub(crate) fn begin_fragment(self, fragment: &Fragment, number: u32, time_ms: u64) -> Vec<u8> {
        match self {
            Self::WebM => webm::begin_cluster(fragment.length, time_ms),
            Self::Mp4 => mp4::begin_fragment(fragment.frames, number, time_ms),
        }
    }

    /// Builds the file header for these fragments, each given with its time in the file. `None` when `format` lacks a
    /// decoder configuration that players need.
    pub(crate) fn header(self, format: &Format, fragments: &[(u64, Fragment)]) -> Option<Vec<u8>> {
        match self {
            Self::WebM => webm::header(format, fragments),
            Self::Mp4 => mp4::header(format, fragments),
        }
    }
}

/// The duration of a file with these fragments.
pub(crate) fn duration_ms(fragments: &[(u64, Fragment)]) -> u64 {
    fragments.last().map_or(0, |(time_ms, fragment)| time_ms.saturating_add(u64::from(fragment.duration_ms)))
}
