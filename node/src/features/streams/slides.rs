//! Draws the slide that is shown in the main room, with the drawings on it. Other whiteboards are not streamed.

use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use plenary_api::features::whiteboards::timeline::StreamedSlide;
use plenary_directory::model::{FileContent, ParticipantId};
use tokio::sync::watch;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep, timeout};

use super::production::FOLLOW_INTERVAL;
use super::{CANVAS, Streamer, Task};
use crate::ffmpeg::layout::Area;
use crate::ffmpeg::svg::{Rasterizer, is_safe_image};

/// How long reading a page's image may take, and the time until the next attempt.
const IMAGE_TIMEOUT: Duration = Duration::from_secs(3);
const IMAGE_RETRY: Duration = Duration::from_secs(1);

/// After a picture, new strokes wait for this multiple of the time that it took, so that drawing leaves most of a core
/// to the encoder. A new page does not wait.
const REST_FACTOR: u32 = 4;

#[derive(Debug, Clone)]
pub(super) struct SlidePicture {
    pub(super) presenter: ParticipantId,
    /// In I420, with the size of the large area.
    pub(super) picture: Bytes,
}

impl Streamer {
    /// Keeps `to` current. Returns only if drawing has panicked.
    pub(super) async fn draw_slides(&self, task: Task, to: watch::Sender<Option<SlidePicture>>) -> anyhow::Result<()> {
        let rasterizer = Arc::new(Mutex::new(Rasterizer::default()));
        let (mut drawn, mut image, mut rests_until) = (None::<StreamedSlide>, None, Instant::now());
        loop {
            sleep(FOLLOW_INTERVAL).await;
            let state = self.directory.read_local();
            if task.find(&state).is_none() {
                // The last frames keep their slide, although the stop has deleted the consents.
                return pending().await;
            }
            let shown = StreamedSlide::shown(&state, task.meeting);
            drop(state);
            let Some(slide) = shown else {
                (drawn, image) = (None, None);
                to.send_replace(None);
                continue;
            };
            let is_current =
                |drawn: &StreamedSlide| *drawn == slide || drawn.image == slide.image && Instant::now() < rests_until;
            if drawn.as_ref().is_some_and(is_current) {
                continue;
            }
            let Some(content) = self.read_slide(&slide, &mut image).await else {
                // The previous page would not match what is being said.
                drawn = None;
                to.send_replace(None);
                sleep(IMAGE_RETRY).await;
                continue;
            };
            let (rasterizer, begun) = (Arc::clone(&rasterizer), Instant::now());
            let (picture, slide) = spawn_blocking(move || (draw(&rasterizer.lock(), &slide, &content), slide)).await?;
            to.send_replace(Some(SlidePicture { presenter: slide.presenter, picture }));
            (drawn, rests_until) = (Some(slide), Instant::now() + begun.elapsed() * REST_FACTOR);
        }
    }

    /// Reads a page's image, unless it is the `last` one.
    async fn read_slide(&self, slide: &StreamedSlide, last: &mut Option<(FileContent, Bytes)>) -> Option<Bytes> {
        if last.as_ref().is_none_or(|(image, _)| *image != slide.image) {
            let Ok(Ok(content)) = timeout(IMAGE_TIMEOUT, slide.read_image(&*self.storage)).await else {
                tracing::info!(object = %slide.image.object.id, "could not read a slide for a live stream; trying again");
                return None;
            };
            *last = Some((slide.image.clone(), content));
        }
        last.as_ref().map(|(_, content)| content.clone())
    }
}

fn draw(rasterizer: &Rasterizer, slide: &StreamedSlide, image: &[u8]) -> Bytes {
    let Area { width, height, .. } = CANVAS.beside().0;
    let pixels = rasterizer.draw(&slide.picture(image, is_safe_image, width, height), width, height);
    to_i420(pixels.as_chunks().0, width as usize).into()
}

/// Converts opaque RGBA pixels as the encoder expects them: ITU-R BT.601, in the limited range. The sides are even.
fn to_i420(pixels: &[[u8; 4]], width: usize) -> Vec<u8> {
    let luma = pixels.iter().map(|pixel| component(&[*pixel], [66, 129, 25], 16));
    let blocks = pixels.chunks_exact(2 * width).flat_map(|rows| {
        (0..width).step_by(2).map(move |x| [rows[x], rows[x + 1], rows[width + x], rows[width + x + 1]])
    });
    let chroma = |weights| blocks.clone().map(move |block| component(&block, weights, 128));
    luma.chain(chroma([-38, -74, 112])).chain(chroma([112, -94, -18])).collect()
}

/// One component of the average of some pixels. The weights of red, green and blue are in 256ths.
fn component<const N: usize>(pixels: &[[u8; 4]; N], [red, green, blue]: [i32; 3], offset: i32) -> u8 {
    let weighted = |[r, g, b, _]: &[u8; 4]| red * i32::from(*r) + green * i32::from(*g) + blue * i32::from(*b);
    let average = pixels.iter().map(weighted).sum::<i32>() >> N.ilog2();
    u8::try_from(((average + 128) >> 8) + offset).expect("the weights keep it within the limited range")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn colours_are_converted_as_in_bt_601() {
        let (white, black, red) = ([255; 4], [0, 0, 0, 255], [255, 0, 0, 255]);
        let rows = [[white, white, red, red], [black, black, red, red]];
        assert_eq!(to_i420(rows.as_flattened(), 4), [235, 235, 82, 82, 16, 16, 82, 82, 128, 90, 128, 240]);
    }
}
