//! The packets of a slot are decodable, whatever it switches between and whatever is lost before the node: a real
//! decoder outputs exactly the frames of the layer that the slot shows, from the keyframe of each switch on.
//!
//! ```text
//! ffmpeg ─▶ frames ─┬▶ RTP ─▶ loss, delay ─▶ Forwarder ─▶ receiver ─▶ frames ─▶ ffmpeg ─▶ hashes
//!                   └─────────────────────────────────────────────────────────▶ ffmpeg ─▶ the same hashes
//! ```
//!
//! `DECODERS_SEED=7 DECODERS_SEQUENCES=1` runs only the sequence of seed 7.

pub(crate) mod format;
mod receiver;
mod sequence;
pub(crate) mod video;

use anyhow::{Context, Result, ensure};
use plenary_tests::{say, setting, test_size};

use crate::decoders::format::Format;

/// Runs random sequences and decodes what the slot sent.
fn check_codec(format: &Format) -> Result<()> {
    let encodings = video::encode_test_video(format)?;
    let (seed, sequences) = (setting("DECODERS_SEED", 0), setting("DECODERS_SEQUENCES", test_size(5, 50)));
    let (mut frame_ids, mut frames, mut switches) = (Vec::new(), Vec::new(), 0);
    for seed in seed..seed + sequences {
        let result = sequence::run(format, &encodings, seed.into()).with_context(|| format!("seed {seed}"))?;
        let received = receiver::receive(format, &result).with_context(|| format!("seed {seed}"))?;
        let last = received.last().map(|(frame_id, _)| *frame_id);
        ensure!(last == Some(result.last), "seed {seed}: the last frame is {last:?}, not {:?}", result.last);
        switches += result.sent.iter().filter(|packet| packet.begins.is_some()).count();
        for (frame_id, picture) in received {
            frame_ids.push((seed, frame_id));
            frames.push(picture);
        }
    }
    let shown = video::decode(format, frames)?;
    let mut wrong = Vec::new();
    for ((seed, frame_id), shown) in frame_ids.iter().zip(&shown) {
        if shown.as_deref() != Some(frame_id.hash(&encodings)?) {
            wrong.push((seed, frame_id));
        }
    }
    if let Some((seed, frame_id)) = wrong.first() {
        let (wrong, all) = (wrong.len(), shown.len());
        anyhow::bail!("{wrong} of {all} frames differ from their source, first with seed {seed}: {frame_id:?}");
    }
    say(format!("{:?}: {sequences} sequences, {switches} switches, {} frames decoded", format.codec, shown.len()));
    Ok(())
}

#[test]
fn vp8_stays_decodable_after_switches() -> Result<()> {
    check_codec(&Format::VP8)
}

#[test]
fn vp9_stays_decodable_after_switches() -> Result<()> {
    check_codec(&Format::VP9)
}

#[test]
fn h264_stays_decodable_after_switches() -> Result<()> {
    check_codec(&Format::H264)
}

#[test]
fn h265_stays_decodable_after_switches() -> Result<()> {
    check_codec(&Format::H265)
}

#[test]
fn av1_stays_decodable_after_switches() -> Result<()> {
    check_codec(&Format::AV1)
}
