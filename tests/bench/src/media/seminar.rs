//! The seminar workload: everyone publishes a simulcast camera, and shows all others in a grid of small tiles.
//!
//! Like the web client, participants subscribe by participant id and tile size. The ids are only known after the joins,
//! and without a size the node would send the highest layers. Everyone therefore joins without publishing.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use plenary_participant::load::Crowd;
use plenary_participant::{Layers, Participant, Report, SlotKind, SlotReport, TemporalLayers, Video};
use plenary_protocol::SourceName::{Camera, Microphone};
use plenary_protocol::{Interest, VideoInterest, WantedTrack};

use super::cell::ratio;
use super::window::Window;
use super::workload::{TIMEOUT, TRACE, VOICES};

/// The bitrate of the lowest layer in kbit/s.
pub(super) const TILE_KBPS: u32 = 150;
/// The width and height of a tile and of the lowest layer.
const TILE: (u16, u16) = (320, 180);
/// Cameras start over one keyframe interval, so that their keyframes don't coincide.
const START_SPREAD: Duration = Duration::from_secs(3);
/// A video whose last frame is older than this has stopped.
const MAX_GAP: Duration = Duration::from_secs(1);
/// The share of the cameras' bitrate that must arrive, since a node could save CPU time by dropping temporal layers.
const MIN_DELIVERED: f64 = 0.9;

/// The lowest of three layers has a quarter of the width and height, and a tenth of the bitrate.
pub(super) fn camera() -> Video {
    Video {
        width: 4 * TILE.0,
        height: 4 * TILE.1,
        bitrate: 10 * TILE_KBPS * 1000,
        trace: TRACE,
        layers: Layers::Three,
        temporal_layers: TemporalLayers::Three,
        ..Video::default()
    }
}

/// Starts the media, and waits until the node has turned off the layers that nobody watches.
pub(super) async fn start(crowd: &Crowd) -> Result<()> {
    let size = crowd.participants().count();
    for participant in crowd.participants() {
        let others = crowd.participants().filter(|other| other.id() != participant.id());
        let video = VideoInterest::Tracks { tracks: others.map(tile).collect() };
        participant.set_interest(Interest { video, audio: true }).await;
    }
    for (number, participant) in crowd.participants().enumerate() {
        let speaks = number < usize::from(VOICES);
        participant.publish(if speaks { vec![Microphone, Camera] } else { vec![Camera] }).await;
        tokio::time::sleep(START_SPREAD / u32::try_from(size)?).await;
    }
    for participant in crowd.participants() {
        let shown = participant.wait_for(|report| shows_grid(report, size), TIMEOUT).await;
        shown.context("a participant does not receive the lowest layer of every camera")?;
        let sends_one = |report: &Report| report.published.get(&Camera).is_some_and(|camera| camera.layers == 1);
        participant.wait_for(sends_one, TIMEOUT).await.context("a camera still sends layers that nobody watches")?;
    }
    Ok(())
}

/// Fails unless the node delivered the whole grid during a window that has just ended.
pub(super) async fn check(crowd: &Crowd, window: &Window) -> Result<()> {
    let size = crowd.participants().count();
    for participant in crowd.participants() {
        ensure!(shows_grid(&participant.report().await, size), "a video stopped or changed its layer");
    }
    let videos = u64::try_from(size * size.saturating_sub(1))?;
    // The bytes include audio, which adds 3 % with twenty participants.
    let kbps = ratio(window.bytes, videos.max(1)) / 125.0 / window.seconds;
    ensure!(kbps >= MIN_DELIVERED * f64::from(TILE_KBPS), "videos arrived with {kbps:.0} of {TILE_KBPS} kbit/s");
    Ok(())
}

fn tile(publisher: &Participant) -> WantedTrack {
    WantedTrack { participant: publisher.id().to_owned(), source: Camera, width: TILE.0, height: TILE.1 }
}

/// Whether a participant receives the lowest layer of everyone else.
fn shows_grid(report: &Report, size: usize) -> bool {
    let is_tile =
        |slot: &&SlotReport| slot.stats.layer == Some(0) && slot.stats.current_gap.is_some_and(|gap| gap < MAX_GAP);
    report.slots_of(SlotKind::Video).filter(is_tile).count() + 1 == size
}
