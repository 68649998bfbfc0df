//! Continues the measurements of a slot in the next session of its participant.

use std::time::Instant;

use super::Receiver;
use crate::report::{SlotKind, SlotStats};

impl Receiver {
    /// When the first usable frame of this session arrived, and the latest one.
    pub(crate) const fn first_and_latest(&self) -> (Option<Instant>, Option<Instant>) {
        (self.first_usable, self.gap_since)
    }

    /// Carries over the counters of the same slot in the previous session. The time in between counts as a gap.
    pub(crate) fn continue_from(&mut self, old: &Self) {
        self.stats.add(&old.stats);
        let gap = old.gap_since.zip(self.first_usable).map(|(last, first)| first.saturating_duration_since(last));
        self.longest_gap = self.longest_gap.max(old.longest_gap).max(gap.unwrap_or_default());
        if self.gap_since.is_none() {
            (self.gap_since, self.announced_idle) = (old.gap_since, old.announced_idle);
        }
        if let Some(gap) = gap.filter(|gap| self.kind == SlotKind::Video && old.freezes.is_freeze(*gap)) {
            self.stats.freezes += 1;
            self.stats.frozen += gap;
        }
    }
}

impl SlotStats {
    fn add(&mut self, old: &Self) {
        self.packets += old.packets;
        self.payload_bytes += old.payload_bytes;
        self.empty_packets += old.empty_packets;
        self.late_packets += old.late_packets;
        self.repeated_packets += old.repeated_packets;
        self.missing_packets += old.missing_packets;
        self.frames += old.frames;
        for (publisher, frames) in &old.frames_by_publisher {
            *self.frames_by_publisher.entry(*publisher).or_default() += frames;
        }
        self.usable_frames += old.usable_frames;
        self.usable_bytes += old.usable_bytes;
        self.keyframes += old.keyframes;
        self.dimensions = self.dimensions.or(old.dimensions);
        self.switches += old.switches;
        self.switches_without_keyframe += old.switches_without_keyframe;
        self.layer = self.layer.or(old.layer);
        self.layer_switches += old.layer_switches;
        self.timestamp_faults += old.timestamp_faults;
        self.foreign_packets += old.foreign_packets;
        self.hash_mismatches += old.hash_mismatches;
        self.freezes += old.freezes;
        self.frozen += old.frozen;
        self.paused += old.paused;
        self.delays.merge(&old.delays);
        self.level = self.level.or(old.level);
        self.voice_packets += old.voice_packets;
    }
}
