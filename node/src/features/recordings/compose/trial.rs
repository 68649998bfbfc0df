//! Composes the [`sample`] with the arguments of a real composite, and checks the result. Files replace the pipes.

use std::fs::{self, File};
use std::path::Path;
use std::process::Stdio;

use anyhow::{Context, bail};
use plenary_directory::model::{ParticipantId, Source};
use plenary_recording::scenes::scenes;
use plenary_recording::{PartWriter, Piece, RecordingIndex, Track, TrackInfo};
use uuid::Uuid;

use super::composer::{CHAPTERS, ENCODE_SOUND, TAKE_THUMBNAIL, VIDEO, WRITE_VIDEO};
use super::picture::{TEXTS, draw};
use super::sound;
use crate::ffmpeg::layout::{Canvas, FRAME_RATE};
use crate::ffmpeg::sample::{self, LENGTH_MS, PACKET_MS};
use crate::ffmpeg::texts::{chapters, subtitles};
use crate::ffmpeg::{Ffmpeg, ScratchFolder};

/// Small, to save CPU time.
const CANVAS: Canvas = Canvas { width: 320, height: 180 };

const FRAMES: u64 = LENGTH_MS * FRAME_RATE / 1_000;
const NAME: &str = "Ada";

/// The output of one step, which is the input of the next.
const BETWEEN: &str = "between";

/// Works in a new folder inside `folder`.
pub(crate) async fn run(folder: &Path) -> anyhow::Result<()> {
    let scratch = ScratchFolder::new(&folder.join("composite"))?;
    let (folder, (part, index)) = (scratch.0.as_path(), record());
    let mix = sound::mix(&index, index.span());
    let mixed = convert(folder, &part, &mix.tracks, &mix.arguments).await?;
    ffmpeg(folder, mixed, sound::FORMAT.iter().chain(ENCODE_SOUND).copied()).await?;

    let [scene] = scenes(&index)[..] else { bail!("the sample is not one scene") };
    let drawing = draw(CANVAS, &index, &scene, 0, |_| NAME.to_owned(), |_| NAME.to_owned());
    fs::write(folder.join(TEXTS), subtitles(CANVAS, &drawing.texts))?;
    fs::write(folder.join(CHAPTERS), chapters(NAME, [(scene.span, NAME.to_owned())]))?;
    let drawn = convert(folder, &part, &drawing.tracks, &drawing.arguments).await?;
    ffmpeg(folder, drawn, WRITE_VIDEO.iter().copied()).await?;
    ffmpeg(folder, Stdio::null(), TAKE_THUMBNAIL.iter().copied()).await?;
    sample::measure(folder, VIDEO).await?.check()
}

/// The only part of a recording of the sample, and the index.
fn record() -> (Vec<u8>, RecordingIndex) {
    let mut writer = PartWriter::new(0);
    let track = |source| TrackInfo { participant: ParticipantId::from_uuid(Uuid::nil()), source };
    for frame in 0..FRAMES {
        writer.push(track(Source::Camera), &sample::picture(frame * 1_000 / FRAME_RATE));
    }
    for time_ms in (0..LENGTH_MS).step_by(PACKET_MS) {
        writer.push(track(Source::Microphone), &sample::sound(time_ms));
    }
    let (part, index) = writer.finish(LENGTH_MS);
    let index = RecordingIndex::join(vec![(0, part.len() as u64, index)]);
    (part, index)
}

/// Runs ffmpeg on tracks. Returns its output as the input of the next step.
async fn convert(folder: &Path, part: &[u8], tracks: &[Track], arguments: &[String]) -> anyhow::Result<Stdio> {
    for (number, track) in tracks.iter().enumerate() {
        let mut content = Vec::new();
        for piece in track.file().read(0..u64::MAX) {
            content.extend_from_slice(match &piece {
                Piece::Bytes(bytes) => bytes,
                Piece::Part { range, .. } => {
                    part.get(usize::try_from(range.start)?..usize::try_from(range.end)?).context("a wrong index")?
                }
            });
        }
        fs::write(folder.join(format!("in{number}")), content)?;
    }
    fs::write(folder.join(BETWEEN), ffmpeg(folder, Stdio::null(), arguments.iter().map(String::as_str)).await?)?;
    Ok(File::open(folder.join(BETWEEN))?.into())
}

async fn ffmpeg(folder: &Path, input: Stdio, arguments: impl Iterator<Item = &str>) -> anyhow::Result<Vec<u8>> {
    Ok(Ffmpeg::start("ffmpeg", folder, "log", input, arguments)?.output().await?)
}

#[cfg(test)]
mod tests {
    #[tokio::test]
    async fn a_composite_has_its_frame_rate_and_lip_sync() {
        super::run(tempfile::tempdir().unwrap().path()).await.unwrap();
    }
}
