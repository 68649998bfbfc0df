//! Turns the SVG pictures of whiteboards into pixels for ffmpeg.

use std::sync::{Arc, LazyLock};

use resvg::tiny_skia::{Color, Pixmap, Transform};
use resvg::usvg::fontdb::Database;
use resvg::usvg::{FontdbResolver, Group, Node, Options, Resolvers, Tree};

/// The image types that are drawn. An SVG image is not, because a small one can take any amount of time and memory.
const IMAGE_TYPES: [&str; 4] = ["image/png", "image/jpeg", "image/gif", "image/webp"];

/// The maximum number of pixels in an image, which take 64 MB when decoded. The web client uploads at most a quarter.
const IMAGE_PIXELS_MAX: f32 = 16e6;

/// The fonts for text, in order of preference. The editor's own fonts are in a format that only browsers read.
const SANS_SERIF: [&str; 4] = ["Liberation Sans", "Arial", "Noto Sans", "DejaVu Sans"];
const MONOSPACE: [&str; 3] = ["Liberation Mono", "Noto Sans Mono", "DejaVu Sans Mono"];

/// The list of the system's fonts. Their content is loaded only while a [`Rasterizer`] needs it.
static FONTS: LazyLock<Arc<Database>> = LazyLock::new(|| Arc::new(system_fonts()));

/// Draws pictures, and keeps the fonts that they have used.
pub(crate) struct Rasterizer(FontdbResolver);

impl Default for Rasterizer {
    fn default() -> Self {
        Self(FontdbResolver::new(|| Arc::clone(&FONTS)))
    }
}

impl Rasterizer {
    /// The pixels of a picture, as RGBA on white. The SVG must have the aspect ratio of this size.
    pub(crate) fn draw(&self, svg: &[u8], width: u32, height: u32) -> Vec<u8> {
        let mut pixmap = Pixmap::new(width, height).expect("the stage has a size");
        pixmap.fill(Color::WHITE);
        let resolvers = Resolvers { font: &self.0, ..Resolvers::default() };
        match Tree::from_data(svg, &Options::default(), &resolvers) {
            Ok(tree) => {
                let scale = width as f32 / tree.size().width();
                resvg::render(&tree, Transform::from_scale(scale, scale), &mut pixmap.as_mut());
            }
            Err(error) => tracing::info!(%error, "could not draw a whiteboard in a video"),
        }
        pixmap.take()
    }
}

/// Whether an image can be decoded with bounded memory. `data` is in Base64. Only the image's header is decoded.
pub(crate) fn is_safe_image(media_type: &str, data: &str) -> bool {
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
