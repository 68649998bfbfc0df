//! Draws the pictures of a whiteboard for ffmpeg. Like ffmpeg, the drawing runs at the lowest priority.

use std::fs::File;
use std::io::{self, BufReader};
use std::path::Path;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use plenary_api::features::whiteboards::timeline::Replay;
use plenary_recording::Span;
use resvg::tiny_skia::{Color, Pixmap, Transform};
use resvg::usvg::fontdb::Database;
use resvg::usvg::{FontdbResolver, Group, Node, Options, Resolvers, Tree};
use rustix::time::{ClockId, clock_gettime};
use tokio::io::AsyncWriteExt;
use tokio::net::unix::pipe::Sender;
use tokio::task::spawn_blocking;
use tokio::time::sleep;

use crate::balance::cpu::is_limited;
use crate::ffmpeg::layout::Area;
use crate::ffmpeg::with_lowest_priority;

/// The named pipe for the pictures, in ffmpeg's working folder.
pub(super) const PICTURES: &str = "whiteboard";

/// Nodes store what people draw once a second, so more pictures would show nothing new.
pub(super) const PICTURES_PER_SECOND: u32 = 2;

/// A picture stays in the video for at least this multiple of the CPU time that drawing it took. A crowded whiteboard
/// is therefore updated less often, and does not hold up the node's other composites.
const REST_FACTOR: u32 = 4;

/// The image types that are drawn. An SVG image is not, because a small one can take any amount of time and memory.
const IMAGE_TYPES: [&str; 4] = ["image/png", "image/jpeg", "image/gif", "image/webp"];

/// The maximum number of pixels in an image, which take 64 MB when decoded. The web client uploads at most a quarter.
const IMAGE_PIXELS_MAX: f32 = 16e6;

/// The fonts for text, in order of preference. The editor's own fonts are in a format that only browsers read.
const SANS_SERIF: [&str; 4] = ["Liberation Sans", "Arial", "Noto Sans", "DejaVu Sans"];
const MONOSPACE: [&str; 3] = ["Liberation Mono", "Noto Sans Mono", "DejaVu Sans Mono"];

/// The list of the system's fonts. Their content is loaded only while a composite needs it.
static FONTS: LazyLock<Arc<Database>> = LazyLock::new(|| Arc::new(system_fonts()));

/// The pictures of one whiteboard, in the order of time.
pub(super) struct Pictures(Arc<Mutex<Renderer>>);

struct Renderer {
    replay: Replay<BufReader<File>>,
    fonts: FontdbResolver,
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
        let fonts = FontdbResolver::new(|| Arc::clone(&FONTS));
        let renderer = Renderer { replay, fonts, area, picture: Bytes::new(), is_outdated: true, next_ms: 0 };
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
        (self.picture, self.is_outdated) = (self.draw().into(), false);
        let cpu_time = thread_cpu_time().saturating_sub(begun);
        self.next_ms = at_ms.saturating_add(u64::try_from((cpu_time * REST_FACTOR).as_millis()).unwrap_or(u64::MAX));
        Ok((self.picture.clone(), cpu_time))
    }

    fn draw(&self) -> Vec<u8> {
        let Area { width, height, .. } = self.area;
        let mut pixmap = Pixmap::new(width, height).expect("the stage has a size");
        pixmap.fill(Color::WHITE);
        let resolvers = Resolvers { font: &self.fonts, ..Resolvers::default() };
        match Tree::from_data(&self.replay.picture(width, height), &Options::default(), &resolvers) {
            Ok(tree) => {
                let scale = width as f32 / tree.size().width();
                resvg::render(&tree, Transform::from_scale(scale, scale), &mut pixmap.as_mut());
            }
            Err(error) => tracing::info!(%error, "could not draw a whiteboard in a composite video"),
        }
        pixmap.take()
    }
}

/// Whether an image can be decoded with bounded memory. `data` is in Base64. Only the image's header is decoded.
fn is_safe_image(media_type: &str, data: &str) -> bool {
    fn pixels(group: &Group) -> Option<f32> {
        match group.children().first()? {
            Node::Image(image) => Some(image.size().width() * image.size().height()),
            Node::Group(group) => pixels(group),
            Node::Path(_) | Node::Text(_) => None,
        }
    }
    if !IMAGE_TYPES.contains(&media_type) {
        return false;
    }
    let svg =
        format!(r#"<svg xmlns="http://www.w3.org/2000/svg"><image href="data:{media_type};base64,{data}"/></svg>"#);
    let tree = Tree::from_str(&svg, &Options::default(), &Resolvers::default());
    tree.ok().and_then(|tree| pixels(tree.root())).is_some_and(|pixels| pixels <= IMAGE_PIXELS_MAX)
}

/// Lists the system's fonts, and chooses installed ones for the generic families. Otherwise text would be left out.
fn system_fonts() -> Database {
    let mut fonts = Database::new();
    fonts.load_system_fonts();
    let installed: Vec<String> = fonts.faces().filter_map(|face| Some(face.families.first()?.0.clone())).collect();
    let first = |names: &[&str]| names.iter().find_map(|name| installed.iter().find(|one| one == name));
    if let Some(plain) = first(&SANS_SERIF).or_else(|| installed.first()) {
        fonts.set_monospace_family(first(&MONOSPACE).unwrap_or(plain));
        fonts.set_sans_serif_family(plain);
        fonts.set_serif_family(plain);
        fonts.set_cursive_family(plain);
    }
    fonts
}

fn thread_cpu_time() -> Duration {
    Duration::try_from(clock_gettime(ClockId::ThreadCPUTime)).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use base64::Engine;
    use base64::prelude::BASE64_STANDARD;

    use super::*;

    #[test]
    fn images_that_could_exhaust_the_node_are_not_drawn() {
        let mut png = Pixmap::new(2, 2).expect("a size").encode_png().expect("encoded");
        assert!(is_safe_image("image/png", &BASE64_STANDARD.encode(&png)));
        // The header of a PNG file has the width and the height at these offsets.
        png[16..24].copy_from_slice(&[30_000_u32.to_be_bytes(); 2].concat());
        assert!(!is_safe_image("image/png", &BASE64_STANDARD.encode(&png)));
        let svg = BASE64_STANDARD.encode(r#"<svg xmlns="http://www.w3.org/2000/svg" width="1" height="1"/>"#);
        assert!(!is_safe_image("image/svg+xml", &svg) && !is_safe_image("image/png", &svg));
    }
}
