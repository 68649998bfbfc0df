//! Records the cameras' small simulcast layers too, while a slide or a screen is shown (`api/recording/src/inset.rs`).

use std::collections::BTreeMap;
use std::time::Instant;

use plenary_directory::model::{ParticipantId, Source};
use plenary_recorder::Depacketizer;
use plenary_recording::{Frame, TrackInfo};

use crate::workers::tap::{Tap, TapPacket, TapTrack};

/// The height of the camera beside a stage, in pixels.
const HEIGHT: u16 = 180;

/// A camera without simulcast arrives at its full size. Above this height, its copy would save nothing.
const HEIGHT_MAX: u16 = 270;

/// How long insets go on after the stage, until the full cameras have sent a keyframe.
const OVERLAP_MS: u64 = 3_000;

pub(super) struct Insets {
    pub(super) tap: Tap,
    selected: Vec<TapTrack>,
    /// Each camera, and whether its last keyframe was small.
    cameras: BTreeMap<ParticipantId, (Depacketizer, bool)>,
    until_ms: u64,
}

impl Insets {
    pub(super) const fn new(tap: Tap) -> Self {
        Self { tap, selected: Vec::new(), cameras: BTreeMap::new(), until_ms: 0 }
    }

    /// Follows the `recorded` tracks.
    pub(super) fn select(&mut self, recorded: &[TapTrack], has_stage: bool, now_ms: u64) {
        if has_stage {
            self.until_ms = now_ms + OVERLAP_MS;
        }
        let crowded: Vec<&TapTrack> = recorded.iter().filter(|one| one.source == TrackInfo::BEFORE_INSET).collect();
        let cameras = recorded
            .iter()
            .filter(|one| one.source == Source::Camera && one.max_height > HEIGHT_MAX && now_ms < self.until_ms);
        let cameras = cameras.filter(|one| crowded.iter().all(|other| other.participant != one.participant));
        let selected: Vec<TapTrack> = cameras.map(|one| TapTrack { max_height: HEIGHT, ..*one }).collect();
        if selected != self.selected {
            self.tap.select(selected.clone());
            self.selected = selected;
        }
    }

    /// Passes on the frames that a packet of the tap completes. `start` is the start of the recording.
    pub(super) fn take(
        &mut self,
        TapPacket { participant, packet, .. }: &TapPacket,
        start: Instant,
        mut write: impl FnMut(TrackInfo, Frame),
    ) {
        let (depacketizer, is_small) =
            self.cameras.entry(*participant).or_insert_with(|| (Depacketizer::new(start), false));
        for frame in depacketizer.push(packet) {
            if frame.keyframe {
                *is_small = frame.setup.width.min(frame.setup.height) <= HEIGHT_MAX;
            }
            if *is_small {
                write(TrackInfo::inset_of(*participant), frame);
            }
        }
    }
}
