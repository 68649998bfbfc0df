//! The order in which an overloaded worker gives up video. Audio is never given up.
//!
//! Each subscription has two steps: dropping to its cheapest layer or bitrate, and pausing. All steps of a worker are ordered, and
//! those below its [`Level`] are taken. A level changes only on command, so varying bitrates cause no flicker.

use std::time::Instant;

use plenary_model::{Source, TrackId};

use super::caps::reduced_bitrate;
use super::{Shard, ShardContext};
use crate::bandwidth::allocation::{Subscription, bitrate_range};
use crate::layer::layers_for;
use crate::session::{Session, Sessions};

/// Sending the frames of a track takes about as much CPU time as this many more bits per second.
const TRACK_COST: f64 = 100_000.0;

/// What a step gives up, in the order in which that happens.
#[derive(Debug, Clone, Copy)]
enum Stage {
    ReduceCamera,
    ReduceSpeaker,
    PauseCamera,
    ReduceScreen,
    PauseSpeaker,
    PauseScreen,
}

/// A position in the order of steps: the stage, then the subscriber's last tiles first, then any fixed order of sessions.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Level(u32);

impl Level {
    pub(crate) const NONE: Self = Self(0);
    /// The highest level at which active speakers and shared screens still play.
    pub(crate) const ESSENTIALS: Self = Self((Stage::PauseSpeaker as u32) << 24);

    fn of(stage: Stage, tile: usize, session: &Session) -> Self {
        let [.., high, low] = *session.id.uuid().as_bytes();
        Self(u32::from_be_bytes([stage as u8, u8::MAX - u8::try_from(tile).unwrap_or(u8::MAX), high, low]))
    }

    /// The level at which the remaining video costs `factor` times as much. It moves by at least one step, if it can.
    pub(crate) fn scaled(self, factor: f64, mut steps: Vec<(Self, f64)>) -> Self {
        steps.retain(|(_, saving)| *saving > 0.0);
        steps.sort_unstable_by_key(|(level, _)| *level);
        let (taken, open) = steps.split_at(steps.partition_point(|(level, _)| *level < self));
        let mut change = open.iter().map(|(_, saving)| saving).sum::<f64>() * (factor - 1.0).abs();
        let suffices = |(_, saving): &&(Self, f64)| {
            change -= saving;
            change <= 0.0
        };
        if factor < 1.0 {
            open.iter().find(suffices).map_or(self, |(level, _)| Self(level.0 + 1))
        } else {
            taken.iter().skip(1).rev().find(suffices).map_or(Self::NONE, |(level, _)| *level)
        }
    }
}

impl Shard {
    /// The steps that reduce and that pause one of a session's tiles.
    pub(super) fn steps_of(&self, session: &Session, tile: usize, track: TrackId) -> [Level; 2] {
        let stages = if track.source.first() == Source::Screen {
            [Stage::ReduceScreen, Stage::PauseScreen]
        } else if self.speaker_of(session) == Some(track) {
            [Stage::ReduceSpeaker, Stage::PauseSpeaker]
        } else {
            [Stage::ReduceCamera, Stage::PauseCamera]
        };
        stages.map(|stage| Level::of(stage, tile, session))
    }

    /// The camera of the active speaker as a session sees it, or else its first one.
    fn speaker_of(&self, session: &Session) -> Option<TrackId> {
        let cameras =
            || session.wanted_video.iter().map(|(id, _)| *id).filter(|id| id.source.first() == Source::Camera);
        let voice = self.speakers.ranking().find(|voice| voice.session != session.id);
        voice.and_then(|voice| cameras().find(|id| id.session == voice.session)).or_else(|| cameras().next())
    }

    /// Adds the steps of all subscriptions, each with the cost that it saves.
    pub(crate) fn list_steps(&self, now: Instant, sessions: &Sessions, steps: &mut Vec<(Level, f64)>) {
        for session in self.sessions.iter().filter_map(|key| sessions.get(*key)) {
            for (tile, (id, wanted)) in session.wanted_video.iter().enumerate() {
                let Some(track) = self.tracks.get(id) else { continue };
                let (_, shapes) =
                    layers_for(track.uncapped_shapes(now), true, |codec| session.accepts_alternative(codec));
                let (least, most) = bitrate_range(&Subscription { wanted: *wanted, shapes, ..Default::default() });
                // Only the worker of a publisher can cap it.
                let is_local = sessions.key(id.session).is_some();
                let least = if is_local { least.min(reduced_bitrate(id.source).into()) } else { least };
                steps.extend(self.steps_of(session, tile, *id).into_iter().zip([most - least, least + TRACK_COST]));
            }
        }
    }

    pub(crate) fn handle_shedding_change(&mut self, context: &mut ShardContext<'_>) {
        self.layers_changed = true;
        self.update_caps(context);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_level_moves_by_the_share_of_the_remaining_cost() {
        let scaled =
            |from, factor| Level(from).scaled(factor, (1..=10).map(|step| (Level(step * 10), 1.0)).collect()).0;
        assert_eq!([scaled(0, 0.5), scaled(51, 0.5), scaled(0, 0.99), scaled(101, 0.5)], [51, 81, 11, 101]);
        assert_eq!([scaled(101, 2.0), scaled(81, 2.0), scaled(51, 2.0), scaled(11, 1.01)], [100, 70, 0, 0]);
        assert_eq!(Level(51).scaled(1.1, Vec::new()), Level::NONE, "the subscribers have left");
    }
}
