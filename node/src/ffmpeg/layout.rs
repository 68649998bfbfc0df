//! The layout of composites and live streams: a large picture, and a small one beside it.

use plenary_directory::model::Source;
use plenary_recording::{RecordingIndex, Track};

/// The usual frame rate of cameras.
pub(crate) const FRAME_RATE: u64 = 30;

/// The colours of the background, and of the tiles of participants without video.
pub(crate) const BACKGROUND: &str = "0x202124";
pub(crate) const TILE: &str = "0x3c4043";

/// The size of the video in pixels.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Canvas {
    pub(crate) width: u32,
    pub(crate) height: u32,
}

/// A rectangle of the canvas, in pixels.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Area {
    pub(crate) x: u32,
    pub(crate) y: u32,
    pub(crate) width: u32,
    pub(crate) height: u32,
}

impl Canvas {
    /// A canvas large enough to keep the text on shared screens readable.
    pub(crate) fn fitting(index: &RecordingIndex) -> Self {
        let is_large =
            |track: &Track| track.info.source.first() == Source::Screen && track.size().0.min(track.size().1) > 720;
        if index.tracks().iter().any(is_large) {
            Self { width: 1_920, height: 1_080 }
        } else {
            Self { width: 1_280, height: 720 }
        }
    }

    /// Scales a length given for a 720p video to this canvas.
    pub(crate) const fn scaled(self, length: u32) -> u32 {
        length * self.height / 720
    }

    pub(crate) const fn whole(self) -> Area {
        Area { x: 0, y: 0, width: self.width, height: self.height }
    }

    /// The areas for the stage and for the speaker's tile beside it.
    pub(crate) const fn beside(self) -> (Area, Area) {
        let (screen, margin) = (self.width * 4 / 5, self.scaled(8));
        // Round down, since the encoder needs even dimensions.
        let width = (self.width - screen - 2 * margin) & !1;
        let speaker = Area { x: screen + margin, y: margin, width, height: (width * 9 / 16) & !1 };
        (Area { width: screen, ..self.whole() }, speaker)
    }
}

/// The filters that put a picture of any size into an area of the canvas.
pub(crate) fn fit(Area { x, y, width, height }: Area, canvas: Area, colour: &str) -> String {
    format!(
        "scale=w={width}:h={height}:force_original_aspect_ratio=decrease:force_divisible_by=2,\
         pad=w={}:h={}:x={x}+({width}-iw)/2:y={y}+({height}-ih)/2:color={colour}:eval=frame,setsar=1,format=yuv420p",
        canvas.width, canvas.height
    )
}
