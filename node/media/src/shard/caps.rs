//! Asks the publishers of an overloaded worker to send no more than it still forwards. Receiving video costs CPU time and
//! space in the socket's buffer, even if nobody gets it.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use plenary_model::{MediaKind, SessionId, Source, TrackId};

use super::shedding::Level;
use super::track::Track;
use super::{Shard, ShardContext};
use crate::layer::LayerShape;
use crate::session::Cap;

/// The bitrates of a camera and of a screen that are reduced for all subscribers, in bit/s.
const REDUCED: (u32, u32) = (150_000, 600_000);
/// The bitrate of video that nobody receives. libwebrtc doesn't go lower.
const UNWATCHED: u32 = 30_000;
/// What a cap leaves for each audio track.
const AUDIO: u32 = 64_000;
/// A publisher needs at most this long to return to its bitrate after a cap.
const RECOVERY: Duration = Duration::from_secs(10);

/// What is still forwarded of a video track.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Demand {
    None,
    Reduced,
    Full,
}

pub(super) fn reduced_bitrate(source: Source) -> u32 {
    if source.first() == Source::Screen { REDUCED.1 } else { REDUCED.0 }
}

impl Track {
    /// The shapes that the layers would have without a cap.
    pub(super) fn uncapped_shapes(&self, now: Instant) -> &[LayerShape] {
        self.before_cap.as_ref().filter(|(_, until)| now < *until).map_or(&self.shapes, |(shapes, _)| shapes)
    }

    /// Other workers may have time to spare, and recordings keep their quality.
    fn is_needed_elsewhere(&self) -> bool {
        self.numbers().filter_map(|number| self.layer(number)).any(|layer| layer.is_pulled() || layer.tapped)
    }
}

impl Shard {
    /// Renews the caps of the local publishers. A cap covers a whole session, so one track in full demand rules it out.
    pub(super) fn update_caps(&mut self, context: &mut ShardContext<'_>) {
        if context.shedding == Level::NONE {
            return;
        }
        let (demands, now) = (self.demands(context), context.now);
        let mut caps: BTreeMap<SessionId, Option<Cap>> = BTreeMap::new();
        for (id, track) in self.tracks.iter().filter(|(_, track)| track.origin == context.location && track.live) {
            let demand = demands.get(id).copied().unwrap_or(Demand::None);
            let need = match if track.is_needed_elsewhere() { Demand::Full } else { demand } {
                _ if id.source.kind() == MediaKind::Audio => Some((AUDIO, false)),
                Demand::None => Some((UNWATCHED, false)),
                Demand::Reduced => Some((reduced_bitrate(id.source), true)),
                Demand::Full => None,
            };
            let cap = caps.entry(id.session).or_insert_with(|| Some(Cap::default()));
            *cap = cap.zip(need).map(|(cap, (bits, is_watched))| Cap {
                bits: cap.bits + bits,
                is_watched: cap.is_watched || is_watched,
            });
        }
        for (id, track) in &mut self.tracks {
            if caps.get(&id.session).is_some_and(Option::is_some) {
                track.before_cap = Some((track.uncapped_shapes(now).to_vec(), now + RECOVERY));
            }
        }
        for (id, cap) in caps {
            let session = context.sessions.key(id).and_then(|key| context.sessions.get_mut(key));
            if let Some(session) = session.filter(|session| session.room == self.room) {
                session.set_cap(now, cap);
            }
        }
    }

    /// The highest demand of the local subscribers of each track.
    fn demands(&self, context: &ShardContext<'_>) -> BTreeMap<TrackId, Demand> {
        let mut demands = BTreeMap::new();
        for session in self.sessions.iter().filter_map(|key| context.sessions.get(*key)) {
            for (tile, (id, _)) in session.wanted_video.iter().enumerate() {
                let demand = match self.steps_of(session, tile, *id).map(|step| step < context.shedding) {
                    [_, true] => Demand::None,
                    [true, false] => Demand::Reduced,
                    [false, false] => Demand::Full,
                };
                let highest = demands.entry(*id).or_insert(demand);
                *highest = demand.max(*highest);
            }
        }
        demands
    }
}
