//! The test video: encoded by ffmpeg, with a hash of each decoded frame.

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::path::Path;

use anyhow::{Context, Result, ensure};
use plenary_codec::packet::Codec;
use plenary_tests::Ivf;
use plenary_tests::ffmpeg::{ffmpeg, run};
use tempfile::TempDir;

use crate::decoders::format::{Format, TEMPORAL_LAYERS};

/// Frames per second.
pub(crate) const FRAME_RATE: u32 = 15;

/// The number of frames in each encoding. A multiple of all keyframe intervals in [`LAYERS`], so that the video can be
/// repeated.
const FRAMES: usize = 80;

/// The size and the keyframe interval of each layer.
const LAYERS: [(&str, usize); 3] = [("128x72", 8), ("256x144", 16), ("512x288", 20)];

/// The ffmpeg filters that make a different video for each source.
const SOURCES: [&str; 2] = ["null", "negate,hflip"];

/// One layer of one source.
pub(crate) struct Encoding {
    pub(crate) frames: Vec<Vec<u8>>,
    /// The hash of each decoded frame.
    pub(crate) hashes: Vec<String>,
}

/// All layers of the first source in ascending order, then those of the second.
pub(crate) fn encode_test_video(format: &Format) -> Result<Vec<Encoding>> {
    let encoded = encode(format)?;
    let all: Vec<Vec<u8>> = encoded.concat();
    ensure!(all.len() == FRAMES * encoded.len(), "{} frames", all.len());
    let hashes: Vec<String> =
        decode(format, all)?.into_iter().collect::<Option<_>>().context("a frame was not decoded")?;
    let mut different = hashes.clone();
    different.sort_unstable();
    different.dedup();
    ensure!(different.len() == hashes.len(), "two frames have the same hash");
    let shown = hashes.chunks(FRAMES);
    Ok(encoded.into_iter().zip(shown).map(|(frames, hashes)| Encoding { frames, hashes: hashes.to_vec() }).collect())
}

/// Encoding takes longer than the tests themselves, so its result is kept in Cargo's target folder.
fn encode(format: &Format) -> Result<Vec<Vec<Vec<u8>>>> {
    let mut ffmpeg = ffmpeg();
    let encodings =
        || SOURCES.iter().flat_map(|filter| LAYERS.iter().map(move |(size, keyframes)| (filter, size, keyframes)));
    for (filter, size, _) in encodings() {
        let picture = format!("testsrc2=size={size}:rate={FRAME_RATE},{filter},format=yuv420p");
        ffmpeg.args(["-f", "lavfi", "-i", &picture]);
    }
    let files: Vec<_> = (0..encodings().count()).map(|number| number.to_string()).collect();
    for (number, (file, (_, _, keyframes))) in files.iter().zip(encodings()).enumerate() {
        let layers = if format.temporal_layers { TEMPORAL_LAYERS } else { "" };
        let encoder = format!(
            "-map {number} -frames:v {FRAMES} -c:v {} -g {keyframes} {layers} -threads 1 -f {}",
            format.encoder, format.container
        );
        ffmpeg.args(encoder.split_whitespace()).arg(file);
    }
    let key = BuildHasherDefault::<DefaultHasher>::new().hash_one(ffmpeg.get_args().collect::<Vec<_>>());
    let cache = Path::new(env!("CARGO_TARGET_TMPDIR"));
    let folder = cache.join(format!("video-{key:x}"));
    if !folder.exists() {
        std::fs::create_dir_all(cache)?;
        let unfinished = TempDir::new_in(cache)?;
        run(ffmpeg.current_dir(&unfinished))?;
        // Another test may have finished the same video first.
        std::fs::rename(&unfinished, &folder).or_else(|error| if folder.exists() { Ok(()) } else { Err(error) })?;
    }
    files.iter().map(|file| (format.frames)(&std::fs::read(folder.join(file))?)).collect()
}

/// The hash of each frame when ffmpeg decodes them in this order; `None` for frames that it does not output.
pub(crate) fn decode(format: &Format, frames: Vec<Vec<u8>>) -> Result<Vec<Option<String>>> {
    let mut shown = vec![None; frames.len()];
    let file = tempfile::NamedTempFile::new()?;
    std::fs::write(&file, Ivf { codec: format.fourcc, frame_rate: FRAME_RATE, frames }.write()?)?;
    let mut ffmpeg = ffmpeg();
    if format.codec == Codec::H265 {
        // ffmpeg does not know the four-character code of H.265 in IVF.
        ffmpeg.args(["-codec:v", "hevc"]);
    }
    ffmpeg.args(["-threads", "1", "-f", "ivf", "-i"]).arg(file.path());
    // Output every frame exactly once, without scaling.
    ffmpeg.args(["-fps_mode", "passthrough", "-noautoscale", "-f", "framehash", "-hash", "md5", "-"]);
    for line in run(&mut ffmpeg)?.lines().filter(|line| !line.starts_with('#')) {
        // The fields: stream, DTS, PTS, duration, size, hash.
        let fields: Vec<&str> = line.split(',').map(str::trim).collect();
        let [_, _, time, _, _, hash] = fields[..] else { anyhow::bail!("{line:?}: expected six fields") };
        *shown.get_mut(time.parse::<usize>()?).context("a frame that was not in the input")? = Some(hash.to_owned());
    }
    Ok(shown)
}
