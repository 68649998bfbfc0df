//! Draws the pictures of a whiteboard for ffmpeg. Like ffmpeg, the drawing runs at the lowest priority.

use std::fs::File;
use std::io::{self, BufReader};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use plenary_api::features::whiteboards::timeline::Replay;
use plenary_recording::Span;
use rustix::time::{ClockId, clock_gettime};
use tokio::io::AsyncWriteExt;
use tokio::net::unix::pipe::Sender;
use tokio::task::spawn_blocking;
use tokio::time::sleep;

use crate::balance::cpu::is_limited;
use crate::ffmpeg::layout::Area;
use crate::ffmpeg::svg::{Rasterizer, is_safe_image};
use crate::ffmpeg::with_lowest_priority;

/// The named pipe for the pictures, in ffmpeg's working folder.
pub(super) const PICTURES: &str = "whiteboard";

/// Nodes store what people draw once a second, so more pictures would show nothing new.
pub(super) const PICTURES_PER_SECOND: u32 = 2;

/// A picture stays in the video for at least this multiple of the CPU time that drawing it took. A crowded whiteboard
/// is therefore updated less often, and does not hold up the node's other composites. Tests get every picture, since
/// their result must not depend on the speed of the machine.
const REST_FACTOR: u32 = if cfg!(test) { 0 } else { 4 };

/// The pictures of one whiteboard, in the order of time.
pub(super) struct Pictures(Arc<Mutex<Renderer>>);

struct Renderer {
    replay: Replay<BufReader<File>>,
    rasterizer: Rasterizer,
    area: Area,
    /// The pixels of the latest picture, as RGBA.
    picture: Bytes,
    /// Whether the whiteboard has changed since that picture.
    is_outdated: bool,
    /// The time in the recording before which no other picture is drawn.
    next_ms: u64,
}

impl Pictures {
    /// Opens the file with a timeline, for pictures that fill `area`.
    pub(super) fn new(timeline: &Path, area: Area) -> io::Result<Self> {
        let replay = Replay::new(BufReader::new(File::open(timeline)?), is_safe_image);
        let rasterizer = Rasterizer::default();
        let renderer = Renderer { replay, rasterizer, area, picture: Bytes::new(), is_outdated: true, next_ms: 0 };
        Ok(Self(Arc::new(Mutex::new(renderer))))
    }

    /// Sends the pictures of a scene to ffmpeg.
    pub(super) async fn send(&self, scene: Span, mut pipe: Sender) -> io::Result<()> {
        for at_ms in (scene.start_ms..scene.end_ms).step_by(1_000 / PICTURES_PER_SECOND as usize) {
            let renderer = Arc::clone(&self.0);
            let draw = move || renderer.lock().picture_at(at_ms);
            // Tests use normal priority, since a busy machine would starve the thread.
            let (picture, cpu_time) =
                spawn_blocking(move || if cfg!(test) { draw() } else { with_lowest_priority(draw) }).await??;
            if pipe.write_all(&picture).await.is_err() {
                // ffmpeg has closed the pipe because it has read all that it needs.
                break;
            }
            // Priorities don't help under a container's CPU limit, so leave most of the time to calls.
            if !cpu_time.is_zero() && is_limited() {
                sleep(cpu_time * REST_FACTOR).await;
            }
        }
        Ok(())
    }
}

impl Renderer {
    /// Returns the picture at a time, and the CPU time that drawing it took.
    fn picture_at(&mut self, at_ms: u64) -> io::Result<(Bytes, Duration)> {
        self.is_outdated |= self.replay.advance(at_ms)?;
        if !self.is_outdated || at_ms < self.next_ms {
            return Ok((self.picture.clone(), Duration::ZERO));
        }
        let begun = thread_cpu_time();
        let Area { width, height, .. } = self.area;
        let pixels = self.rasterizer.draw(&self.replay.picture(width, height), width, height);
        (self.picture, self.is_outdated) = (pixels.into(), false);
        let cpu_time = thread_cpu_time().saturating_sub(begun);
        self.next_ms = at_ms.saturating_add(u64::try_from((cpu_time * REST_FACTOR).as_millis()).unwrap_or(u64::MAX));
        Ok((self.picture.clone(), cpu_time))
    }
}

fn thread_cpu_time() -> Duration {
    Duration::try_from(clock_gettime(ClockId::ThreadCPUTime)).unwrap_or_default()
}
