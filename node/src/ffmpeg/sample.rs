//! A short signal whose picture turns white when its tone begins, and its measurement in a file that was made from it.
//!
//! The frames are constants, so a trial needs no encoder that Plenary doesn't need.

use std::path::Path;
use std::process::Stdio;

use anyhow::{Context, ensure};
use plenary_recording::{Codec, Frame, Setup};

use super::Ffmpeg;
use super::layout::FRAME_RATE;

pub(crate) const LENGTH_MS: u64 = 2_000;

/// The picture turns white, and the tone begins. With 25 frames taken for 30, the picture would be 250 ms early.
pub(crate) const MARK_MS: u64 = 1_500;

/// The duration of an audio packet.
pub(crate) const PACKET_MS: usize = 20;

/// Two frames. AAC alone delays the start of a file by 21 ms.
const TOLERANCE_FRAMES: u64 = 2;
const TOLERANCE_MS: u64 = 70;

/// VP8 keyframes of 16 by 16 pixels.
const BLACK: &[u8] =
    b"\x10\x02\x00\x9d\x01\x2a\x10\x00\x10\x00\x00\x47\x08\x85\x85\x88\x85\x84\x88\x02\x02\x00\x0c\x0d\
                       \x60\x00\xfe\xff\xab\x50\x80";
const WHITE: &[u8] =
    b"\x10\x02\x00\x9d\x01\x2a\x10\x00\x10\x00\x00\x47\x08\x85\x85\x88\x85\x84\x88\x02\x02\x00\x0c\x0d\
                       \x60\x00\xfe\xff\xa3\xde\x00";

/// Opus packets. The tone has 500 Hz. It was encoded without prediction, or it would take 60 ms to become loud.
const SILENCE: &[u8] = b"\xf8\xff\xfe";
const TONE: &[u8] = b"\x98\x63\x05\x81\xce\x85\xb2\x76\xb4\xee\x8e\x07\x0e\x30\x26\x77\x15\xdf\xae\x2b";

/// Writes the time and the brightness of each frame, and 8 samples for each millisecond. It is one run, so that picture
/// and sound have the same start. The crop avoids the bars beside a square picture.
const MEASURE: &str = "-map 0:v -map 0:a -vf crop=8:8,scale=1:1,format=gray -fps_mode passthrough -enc_time_base:v 1:1000 \
                       -c:v rawvideo -af aresample=8000:async=1:first_pts=0 -ac 1 -c:a pcm_u8 -f tee \
                       [select=v:f=framecrc]times|[select=v:f=rawvideo]pixels|[select=a:f=u8]samples";
const SAMPLES_PER_MS: u64 = 8;

/// The least values of a white pixel and of a loud sample. Silence is 128.
const BRIGHT: u8 = 128;
const LOUD: u8 = 150;

pub(crate) fn picture(time_ms: u64) -> Frame {
    let data = if time_ms < MARK_MS { BLACK } else { WHITE }.to_vec();
    let setup = Setup { width: 16, height: 16, bytes: Vec::new() };
    Frame { time_ms, audio_samples: 0, codec: Codec::Vp8, keyframe: true, speech: false, data, setup }
}

pub(crate) fn sound(time_ms: u64) -> Frame {
    let data = if time_ms < MARK_MS { SILENCE } else { TONE }.to_vec();
    let setup = Setup { bytes: vec![1], ..Setup::default() };
    Frame {
        time_ms,
        audio_samples: 48 * PACKET_MS as u64,
        codec: Codec::Opus,
        keyframe: true,
        speech: true,
        data,
        setup,
    }
}

/// What a file has that should last [`LENGTH_MS`].
#[derive(Debug)]
pub(crate) struct Measured {
    frames: u64,
    flash_ms: Option<u64>,
    tone_ms: Option<u64>,
}

/// Decodes a file, and leaves more files in its folder.
pub(crate) async fn measure(folder: &Path, file: &str) -> anyhow::Result<Measured> {
    let arguments = ["-threads", "1", "-i", file].into_iter().chain(MEASURE.split(' '));
    Ffmpeg::start("ffmpeg", folder, "measure.log", Stdio::null(), arguments)?.finish().await?;
    let [pixels, samples] = ["pixels", "samples"].map(|name| std::fs::read(folder.join(name)));
    let (times, pixels, samples) = (std::fs::read_to_string(folder.join("times"))?, pixels?, samples?);
    // The third column has the presentation time.
    let times = times.lines().filter(|line| !line.starts_with('#')).map(|line| line.split(',').nth(2));
    let flash = times.zip(&pixels).find(|(_, pixel)| **pixel >= BRIGHT);
    Ok(Measured {
        frames: pixels.len() as u64,
        flash_ms: flash.and_then(|(time, _)| time?.trim().parse().ok()),
        tone_ms: samples.iter().position(|sample| *sample >= LOUD).map(|at| at as u64 / SAMPLES_PER_MS),
    })
}

impl Measured {
    /// Says how the file differs from the sample.
    pub(crate) fn check(&self) -> anyhow::Result<()> {
        ensure!(
            self.frames.abs_diff(LENGTH_MS * FRAME_RATE / 1_000) <= TOLERANCE_FRAMES,
            "it has {} frames per second instead of {FRAME_RATE}",
            self.frames * 1_000 / LENGTH_MS
        );
        let flash_ms = self.flash_ms.context("the picture stays black")?;
        let tone_ms = self.tone_ms.context("it has no sound")?;
        let (offset_ms, place) = (flash_ms.abs_diff(tone_ms), if flash_ms < tone_ms { "ahead of" } else { "behind" });
        ensure!(offset_ms <= TOLERANCE_MS, "the picture is {offset_ms} ms {place} the sound");
        ensure!(flash_ms.abs_diff(MARK_MS) <= TOLERANCE_MS, "what belongs at {MARK_MS} ms is at {flash_ms} ms");
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wrong_rate_or_an_offset_is_named() {
        for (frames, flash_ms, tone_ms, expected) in [
            (61, Some(1_533), Some(1_500), None),
            (50, Some(1_500), Some(1_500), Some("it has 25 frames per second instead of 30")),
            (60, Some(1_250), Some(1_500), Some("the picture is 250 ms ahead of the sound")),
            (60, Some(1_500), Some(1_400), Some("the picture is 100 ms behind the sound")),
            (60, Some(1_250), Some(1_250), Some("what belongs at 1500 ms is at 1250 ms")),
            (60, None, Some(1_500), Some("the picture stays black")),
            (60, Some(1_500), None, Some("it has no sound")),
        ] {
            let problem = Measured { frames, flash_ms, tone_ms }.check().err().map(|error| error.to_string());
            assert_eq!(problem.as_deref(), expected);
        }
    }

    #[tokio::test]
    async fn an_early_picture_is_measured() {
        let folder = tempfile::tempdir().unwrap();
        // The frames of 25 per second are played at 30 per second.
        let early = "-f lavfi -i color=black:s=64x64:r=25:d=2.4,negate=enable='gte(t,1.5)',settb=1/30,setpts=N \
                     -f lavfi -i aevalsrc='gte(t,1.5)*sin(3000*t)/2':s=48000:d=2 -r 30 -c:v libx264 -c:a aac early.mp4";
        Ffmpeg::start("ffmpeg", folder.path(), "log", Stdio::null(), early.split(' ')).unwrap().finish().await.unwrap();
        let measured = measure(folder.path(), "early.mp4").await.unwrap();
        assert_eq!((measured.flash_ms, measured.tone_ms), (Some(1_267), Some(1_500)), "{measured:?}");
        assert_eq!(measured.check().unwrap_err().to_string(), "the picture is 233 ms ahead of the sound");
    }
}
