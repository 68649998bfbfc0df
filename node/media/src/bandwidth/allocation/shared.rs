//! Divides one path among the video of several rooms, so that no room can take another's share (max-min fairness).
//!
//! Each room lists its steps: every track's cheapest layer, then the larger layers of its screens, then those of its
//! cameras. All steps are ordered by the bitrate that their room would then have, and each is taken if it fits.

use super::{HEADROOM, Ladder, Subscription};

/// A step that is in use, or within an even share, ranks as if its room had this much less. Without that, similar rooms
/// would keep changing places.
const INCUMBENCY: f64 = 0.75;
/// The share of the available bandwidth by which the steps in use may exceed it, while nothing waits. Their
/// publishers are about to get a lower limit.
const SLACK: f64 = 0.2;
/// How many cameras a screen counts as, when a room's bitrate is divided among its publishers.
const SCREEN_WEIGHT: f64 = 4.0;

/// The path that the rooms share. Rates are in bit/s.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Path {
    pub(crate) available: f64,
    /// The bits that wait. Publishers make room for them within a second.
    pub(crate) backlog: f64,
    /// Whether video is waiting for the path, so that none may grow.
    pub(crate) is_queued: bool,
    /// What a step up must leave free, beyond the usual headroom.
    pub(crate) margin: f64,
}

/// The video of one room.
#[derive(Debug, Default)]
pub(crate) struct Demand<'a> {
    /// The tracks by priority. A paused one has no `current` layer.
    pub(crate) tracks: Vec<Subscription<'a>>,
    /// How many of them, from the first, are screens.
    pub(crate) screens: usize,
}

/// What one track gets.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Share {
    /// `None` pauses the track.
    pub(crate) layer: Option<u8>,
    /// Its publisher may use the layer's bitrate times `scale`, or `floor` bit/s if that is more.
    pub(crate) scale: f64,
    pub(crate) floor: f64,
}

#[derive(Debug)]
struct Step {
    rank: f64,
    room: usize,
    track: usize,
    /// The rung that it leads to.
    rung: usize,
    more: f64,
    /// The free bandwidth that it needs.
    needs: f64,
}

/// Returns the shares of each room's tracks.
pub(crate) fn divide(path: Path, rooms: &[Demand<'_>]) -> Vec<Vec<Share>> {
    let ladders: Vec<Vec<Ladder>> = rooms.iter().map(|room| room.tracks.iter().map(Ladder::new).collect()).collect();
    let of_room =
        |room: usize| steps_of(room, &ladders[room], rooms[room].screens, path, path.available / count(rooms.len()));
    let mut steps: Vec<Step> = (0..rooms.len()).flat_map(of_room).collect();
    steps.sort_by(|one, other| one.rank.total_cmp(&other.rank));
    let mut rungs: Vec<Vec<Option<usize>>> = ladders.iter().map(|room| vec![None; room.len()]).collect();
    let mut left = path.available;
    for Step { room, track, rung, more, needs, .. } in steps {
        if rungs[room][track] == rung.checked_sub(1) && needs <= left {
            (rungs[room][track], left) = (Some(rung), left - more);
        }
    }
    let usable = (path.available - path.backlog).max(0.0);
    let (scale, even) = (usable / (path.available - left).max(1.0), usable / count(rooms.len()));
    let rooms = rooms.iter().zip(&ladders).zip(&rungs);
    rooms.map(|((room, ladders), rungs)| shares_of(ladders, rungs, room.screens, scale, even)).collect()
}

fn steps_of(room: usize, ladders: &[Ladder], screens: usize, path: Path, even: f64) -> Vec<Step> {
    let Path { available, is_queued, margin, backlog } = path;
    let slack = if is_queued { 0.0 } else { available * SLACK };
    let (mut steps, mut total) = (Vec::new(), 0.0);
    let mut add = |track: usize, rung: usize, (more, needs): (f64, f64)| {
        total += more;
        let is_used = ladders[track].current >= Some(rung);
        let rank = if is_used || total <= even { total * INCUMBENCY } else { total };
        let needs = if is_used { needs } else { needs + margin + backlog };
        steps.push(Step { rank, room, track, rung, more, needs });
    };
    for (track, ladder) in ladders.iter().enumerate() {
        let rate = ladder.rate(0);
        if ladder.current.is_some() || ladder.rungs.is_empty() {
            add(track, 0, (rate, rate - slack));
        } else if !is_queued {
            add(track, 0, (rate, rate * HEADROOM));
        }
    }
    let height = ladders.iter().map(|ladder| ladder.rungs.len()).max().unwrap_or(0);
    for tracks in [0..screens, screens..ladders.len()] {
        for (rung, track) in (1..height).flat_map(|rung| tracks.clone().map(move |track| (rung, track))) {
            if let Some(step) = ladders[track].step(rung - 1, is_queued, slack) {
                add(track, rung, step);
            }
        }
    }
    steps
}

/// While a track is paused, all of its room's publishers are asked to make do with equal parts, so that it can resume.
fn shares_of(ladders: &[Ladder], rungs: &[Option<usize>], screens: usize, scale: f64, even: f64) -> Vec<Share> {
    let used = |track: usize| rungs[track].map_or(0.0, |rung| ladders[track].rate(rung));
    let weight = |track: usize| if track < screens { SCREEN_WEIGHT } else { 1.0 };
    let [total, weights] = [&used as &dyn Fn(usize) -> f64, &weight].map(|of| (0..ladders.len()).map(of).sum::<f64>());
    let (scale, divided) = if rungs.contains(&None) { (0.0, even.max(total)) } else { (scale, even) };
    let share = |track: usize| Share {
        layer: rungs[track].map(|rung| ladders[track].rungs.get(rung).map_or(0, |rung| rung.selection.layer)),
        scale,
        floor: divided * weight(track) / weights,
    };
    (0..ladders.len()).map(share).collect()
}

fn count(number: usize) -> f64 {
    f64::from(u32::try_from(number).unwrap_or(u32::MAX))
}
