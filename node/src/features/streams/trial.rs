//! Streams the [`sample`] through a real decoder, encoder and RTMP target, and checks the results.

use std::cell::Cell;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, ensure};
use plenary_directory::model::{ParticipantId, Source};
use tokio::time::{Instant, sleep_until};
use uuid::Uuid;

use super::CANVAS;
use super::decoder::Decoder;
use super::encoder::{Encoder, Flv};
use super::playlist::parse_segments;
use super::scene::View;
use super::target::listener::Listener;
use super::workspace::Workspace;
use crate::ffmpeg::ScratchFolder;
use crate::ffmpeg::layout::FRAME_RATE;
use crate::ffmpeg::sample::{self, LENGTH_MS, MARK_MS};

/// Unlike a real stream, the trial skips no picture on a busy machine.
const DECODING_MAX: Duration = Duration::from_secs(20);

/// Each segment lasts a second.
const SEGMENTS: usize = 2;
const _: () = assert!(SEGMENTS as u64 * 1_000 == LENGTH_MS);

const JOINED: &str = "joined.ts";

/// Works in a new folder inside `folder`. `memory_bytes` is the limit of each process.
pub(crate) async fn run(folder: &Path, memory_bytes: u64) -> anyhow::Result<()> {
    let scratch = ScratchFolder::new(&folder.join("stream"))?;
    let workspace = Workspace { folder: scratch.0.clone(), memory_bytes };
    let (listener, flv) = (Listener::bind().await?, Arc::new(Flv::default()));
    let target = listener.target(workspace.clone(), Arc::clone(&flv));
    let (encoder, output) = Encoder::start(&workspace, "trial", 0).await?;
    let (is_live, is_received) = (Cell::new(false), Cell::new(false));
    let forward = async {
        // If the output ends, the next write fails and finds the cause.
        let _ = flv.forward(output).await;
        std::future::pending().await
    };
    let receive = async { listener.accept().await?.receive(|| is_received.set(true)).await };
    let segments = tokio::select! {
        segments = encode(&workspace, encoder, || is_live.get() && is_received.get()) => segments?,
        Err(error) = target.send(|| is_live.set(true)) => return Err(error.context("RTMP fails")),
        Err(error) = receive => return Err(error.context("RTMP fails")),
        never = forward => never,
    };
    tokio::fs::write(workspace.folder.join(JOINED), segments).await?;
    sample::measure(&workspace.folder, JOINED).await?.check()
}

/// Encodes in real time, since a target goes live by the clock, until `has_arrived`. Returns the first segments.
async fn encode(
    workspace: &Workspace,
    mut encoder: Encoder,
    has_arrived: impl Fn() -> bool,
) -> anyhow::Result<Vec<u8>> {
    let (participant, name) = (ParticipantId::from_uuid(Uuid::nil()), "Ada".to_owned());
    let view = View { participant, source: Some(Source::Camera), name, area: CANVAS.whole() };
    let mut decoder = Decoder::for_video(workspace, &view, &sample::picture(0))?;
    let (start, mut frame, mut segments) = (Instant::now(), 0, None);
    loop {
        let time_ms = frame * 1_000 / FRAME_RATE;
        sleep_until(start + Duration::from_millis(time_ms)).await;
        decoder.push(&sample::picture(time_ms));
        ensure!(decoder.advance(time_ms), "the decoder has ended");
        decoder.catch_up(Instant::now() + DECODING_MAX).await;
        let picture = decoder.picture().context("the decoder returns no picture")?;
        if let Err(error) = encoder.write(time_ms, Some(&picture), &sound(time_ms)).await {
            encoder.finish().await?;
            return Err(error.into());
        }
        // They are read early, because the encoder deletes old segments.
        if segments.is_none() {
            segments = first_segments(workspace).await?;
        }
        if let Some(segments) = segments.take_if(|_| has_arrived()) {
            encoder.finish().await?;
            return Ok(segments);
        }
        frame += 1;
    }
}

/// The sound of one frame, in two interleaved channels. The tone is a square wave of 600 Hz.
fn sound(time_ms: u64) -> Vec<f32> {
    let level = if time_ms < MARK_MS { 0.0 } else { 0.5 };
    let samples = (0..48_000 / FRAME_RATE).map(|at| if at % 80 < 40 { level } else { -level });
    samples.flat_map(|sample| [sample; 2]).collect()
}

/// The segments of the large size that hold the sample, concatenated; `None` until the playlist has them all.
async fn first_segments(workspace: &Workspace) -> anyhow::Result<Option<Vec<u8>>> {
    let playlist = tokio::fs::read_to_string(workspace.folder.join(format!("{}p.m3u8", CANVAS.height))).await;
    let playlist = playlist.unwrap_or_default();
    let names: Vec<&str> = playlist.lines().filter(|line| !line.starts_with('#')).collect();
    ensure!(parse_segments(&playlist, 0).len() == names.len(), "its playlist has an unknown format");
    let Some(names) = names.get(..SEGMENTS) else { return Ok(None) };
    let mut joined = Vec::new();
    for name in names {
        joined.extend(tokio::fs::read(workspace.folder.join(name)).await.context("a listed segment is missing")?);
    }
    Ok(Some(joined))
}

#[cfg(test)]
mod tests {
    #[tokio::test]
    async fn a_stream_has_lip_sync_and_reaches_an_rtmp_server() {
        super::run(tempfile::tempdir().unwrap().path(), 400_000_000).await.unwrap();
    }
}
