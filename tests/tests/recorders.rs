//! Records one hour of a meeting, faster than real time, and opens the track files with ffprobe and ffmpeg. Packets are
//! lost and reordered, all clocks of the publisher drift, the camera changes its layer, and both camera and microphone
//! are muted for a while. The quick run records six minutes, in which the clocks still drift by more than is allowed.
//!
//! ```text
//! ffmpeg ─▶ frames ─▶ RTP ─▶ loss, delay ─▶ CaptureClock ─▶ Depacketizer ─▶ PartWriter ─▶ track files ─▶ ffprobe, ffmpeg
//! ```

mod publisher;
mod recorder;

use std::ops::Range;

use anyhow::{Context, Result, ensure};
use plenary_recording::{Codec, Piece, Track};
use plenary_tests::say;
use plenary_tests::{Player, test_size};

use crate::decoders::format::Format;
use crate::decoders::video::{self, FRAME_RATE};
use crate::recorders::publisher::{Publisher, layer_at};
use crate::recorders::recorder::{Recorded, Recorder};

/// The duration of a recording and the times of its events, in seconds.
pub(crate) struct Schedule {
    duration: u32,
    muted_camera: Range<u32>,
    muted_microphone: Range<u32>,
    /// When many packets are lost.
    bad_network: Range<u32>,
}

const HOUR: Schedule =
    Schedule { duration: 3_600, muted_camera: 1_200..1_440, muted_microphone: 1_300..1_500, bad_network: 2_400..2_404 };
const SIX_MINUTES: Schedule =
    Schedule { duration: 360, muted_camera: 120..144, muted_microphone: 130..150, bad_network: 240..244 };

/// How far the times of audio and video may be apart, in milliseconds.
const IN_SYNC_MS: i64 = 80;

/// Records a meeting with a camera of this codec, and plays the files.
fn check_codec(format: &Format) -> Result<()> {
    let encodings = video::encode_test_video(format)?;
    let schedule = test_size(SIX_MINUTES, HOUR);
    let mut publisher = Publisher::new(format, &encodings, &schedule)?;
    let mut recorder = Recorder::new(publisher.begin(), publisher.frames()?);
    while let Some((now, packet)) = publisher.poll_packet()? {
        recorder.handle_packet(now, &packet)?;
    }
    let recorded = recorder.finish()?;
    let apart = check_sync(&recorded)?;

    let [microphone, camera] = recorded.index.tracks() else {
        anyhow::bail!("{} tracks", recorded.index.tracks().len())
    };
    let sound = play(&schedule, &recorded, microphone, recorded.sound.len())?;
    let video = play(&schedule, &recorded, camera, recorded.pictures.len())?;
    ensure!(sound.decode(schedule.duration / 6, 5)?.len() >= 248, "five seconds have 250 packets");
    let mut decoded = 0;
    // Decode the beginning, a layer switch, the bad network, and the end.
    for (from, seconds) in [(0, 4), (78, 4), (schedule.bad_network.start, 6), (schedule.duration - 10, 10)] {
        let pictures = video.decode(from, seconds)?;
        ensure!(!pictures.is_empty(), "nothing is shown from {from} s on");
        for (time_ms, hash) in pictures {
            let number = recorded.pictures.get(&(time_ms + camera.span.start_ms));
            let number = *number.with_context(|| format!("no frame has the time {time_ms} ms"))?;
            let expected = &encodings[layer_at(number)].hashes[usize::try_from(number)? % encodings[0].hashes.len()];
            ensure!(hash == *expected, "the picture at {time_ms} ms is not frame {number}");
            decoded += 1;
        }
    }
    let frames = recorded.pictures.len();
    say(format!("{:?}: {frames} frames, {decoded} decoded; sound and pictures at most {apart} ms apart", format.codec));
    Ok(())
}

/// Compares the times of all frames with their capture times. Returns the maximum offset between audio and video in
/// milliseconds.
fn check_sync(recorded: &Recorded) -> Result<i64> {
    let captured = |number: &u32| i64::from(*number) * 1_000 / i64::from(FRAME_RATE);
    let video = recorded.pictures.iter().map(|(time_ms, number)| Ok(i64::try_from(*time_ms)? - captured(number)));
    let audio =
        recorded.sound.iter().map(|(time_ms, captured)| Ok(i64::try_from(*time_ms)? - i64::try_from(*captured)?));
    let errors = video.chain(audio).collect::<Result<Vec<i64>>>()?;
    let (least, most) = (errors.iter().min().context("no frames")?, errors.iter().max().context("no frames")?);
    ensure!(most - least <= IN_SYNC_MS, "audio and video are {} ms apart", most - least);
    Ok(most - least)
}

/// Opens the file of a track in a player. `frames` is the number of frames that were recorded.
fn play(schedule: &Schedule, recorded: &Recorded, track: &Track, frames: usize) -> Result<Player> {
    let file = track.file();
    let mut bytes = Vec::with_capacity(usize::try_from(file.len())?);
    for piece in file.read(0..file.len()) {
        match piece {
            Piece::Bytes(piece) => bytes.extend(piece),
            Piece::Part { number, range } => {
                let part = &recorded.parts[usize::try_from(number)?];
                bytes.extend_from_slice(&part[usize::try_from(range.start)?..usize::try_from(range.end)?]);
            }
        }
    }
    ensure!(bytes.len() as u64 == file.len(), "{} bytes instead of {}", bytes.len(), file.len());
    let player = Player::new(&bytes)?;
    let expected = track.span.duration_ms();
    let duration = player.duration_ms()?;
    ensure!(duration.abs_diff(expected) <= expected / 100, "ffprobe says {duration} ms instead of {expected} ms");
    let scheduled = u64::from(schedule.duration) * 1_000;
    ensure!(expected.abs_diff(scheduled) <= scheduled / 100, "{expected} ms of {scheduled} ms");

    let muted = if track.codec() == Codec::Opus { &schedule.muted_microphone } else { &schedule.muted_camera };
    // Take the longest gap; shorter gaps lie between a loss and the next keyframe.
    let gap = track.gaps().into_iter().max_by_key(|gap| gap.duration_ms()).context("no gap")?;
    let [start, end] = [muted.start, muted.end].map(|seconds| u64::from(seconds) * 1_000);
    ensure!(gap.start_ms.abs_diff(start) < 1_000 && gap.end_ms.abs_diff(end) < 1_000, "{gap:?}");

    let times = player.times_ms()?;
    // Audio also has inserted silence where packets were lost.
    let expected_frames = if track.codec() == Codec::Opus { frames..frames + 500 } else { frames..frames + 1 };
    ensure!(expected_frames.contains(&times.len()), "{} of {frames} frames", times.len());
    ensure!(times.is_sorted_by(|one, next| one < next), "the times are not in order");
    let last = times.last().context("no frames")?;
    ensure!(last.abs_diff(expected) < 1_000, "the last frame is at {last} ms of {expected} ms");
    Ok(player)
}

#[test]
fn a_long_recording_of_vp8_can_be_played() -> Result<()> {
    check_codec(&Format::VP8)
}

#[test]
fn a_long_recording_of_vp9_can_be_played() -> Result<()> {
    check_codec(&Format::VP9)
}

#[test]
fn a_long_recording_of_h264_can_be_played() -> Result<()> {
    check_codec(&Format::H264)
}

#[test]
fn a_long_recording_of_h265_can_be_played() -> Result<()> {
    check_codec(&Format::H265)
}

#[test]
fn a_long_recording_of_av1_can_be_played() -> Result<()> {
    check_codec(&Format::AV1)
}
