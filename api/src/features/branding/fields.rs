//! Reads a change of branding.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use plenary_directory::model::{Branding, LegalLink, Logo};
use plenary_directory::state::LOGO_BYTES_MAX;
use plenary_input::encoding::utf_16_lossy;
use quick_xml::Reader;
use quick_xml::events::Event;
use url::{ParseError, Url};

use crate::features::files::media_types::by_signature;
use crate::http::body::MAX_BODY_BYTES;
use crate::http::fields::Fields;

/// The maximum lengths in characters, and the maximum number of links.
const NAME_MAX: usize = 60;
const LABEL_MAX: usize = 40;
const URL_MAX: usize = 500;
const LINKS_MAX: usize = 5;

// A character takes up to four bytes, and a stored URL is ASCII. The rest of the 32 KiB is for the command's author.
const _: () = assert!(LOGO_BYTES_MAX + 4 * NAME_MAX + LINKS_MAX * (4 * LABEL_MAX + URL_MAX) <= 28 * 1024);

const SVG: &str = "image/svg+xml";

/// The media types that a logo can have.
pub(super) const LOGO_TYPES: &[&str] = &["image/png", "image/jpeg", "image/gif", "image/webp", "image/avif", SVG];

/// Returns `current` with the changes in a request.
pub(super) fn read_change(fields: &mut Fields<'_>, current: Branding) -> Branding {
    fields.about("name", "Replaces the product's name on pages and in emails.");
    fields.about("links", "Replaces the links to legal pages, such as the privacy policy.");
    let name = fields.removable("name", |fields| fields.text("name", 1..=NAME_MAX));
    let (colour, logo) = (fields.removable("colour", read_colour), fields.removable("logo", read_logo));
    let links = fields.list("links", LINKS_MAX, |fields, path, item| fields.nested(path, item, read_link).flatten());
    Branding {
        name: name.unwrap_or(current.name),
        colour: colour.unwrap_or(current.colour),
        logo: logo.unwrap_or(current.logo),
        links: links.unwrap_or(current.links),
    }
}

fn read_colour(fields: &mut Fields<'_>) -> Option<String> {
    fields.about("colour", "The accent colour in any CSS notation, such as `#0b5fff`. Pages adjust its lightness.");
    let Ok(colour) = csscolorparser::parse(&fields.text("colour", 1..=100)?) else {
        fields.add_error("colour", "malformed", "`colour` is not a colour: send one such as `#0b5fff`");
        return None;
    };
    let [red, green, blue, _] = colour.to_rgba8();
    Some(format!("#{red:02x}{green:02x}{blue:02x}"))
}

fn read_link(fields: &mut Fields<'_>) -> Option<LegalLink> {
    fields.about("label", "The text of the link.");
    fields.about("url", "An `http` or `https` URL.");
    let (label, url) = (fields.text("label", 1..=LABEL_MAX), fields.text("url", 1..=URL_MAX));
    let (label, url) = (fields.require("label", label), fields.require("url", url)?);
    let parsed = match Url::parse(&url) {
        Ok(url) if url.as_str().len() > URL_MAX => {
            Err(format!("`url` has more than {URL_MAX} characters when it is percent-encoded: use a shorter one"))
        }
        Ok(url) if matches!(url.scheme(), "http" | "https") => Ok(url),
        Ok(_) | Err(ParseError::RelativeUrlWithoutBase) => {
            Err("`url` must begin with `https://` or `http://`".to_owned())
        }
        Err(error) => Err(format!("`url` is not a valid URL: {error}")),
    };
    let url = parsed.map_err(|message| fields.add_error("url", "malformed", message)).ok()?;
    Some(LegalLink { label: label?, url: url.into() })
}

fn read_logo(fields: &mut Fields<'_>) -> Option<Logo> {
    fields.about("logo", "A PNG, JPEG, GIF, WebP, AVIF or SVG file of at most 24 KiB, in Base64 or as a `data:` URL.");
    let logo = decode_logo(&fields.paragraphs("logo", 1..=MAX_BODY_BYTES)?);
    logo.map_err(|(fault, message)| fields.add_error("logo", fault, message)).ok()
}

/// The content decides the media type, because file names and declared types are often wrong.
fn decode_logo(text: &str) -> Result<Logo, (&'static str, String)> {
    let encoded: String = text.split_once(";base64,").map_or(text, |(_, rest)| rest).split_whitespace().collect();
    let not_base64 = |_| ("malformed", "`logo` is not Base64: send the content of the file, encoded".to_owned());
    let bytes = BASE64_STANDARD.decode(encoded).map_err(not_base64)?;
    if bytes.len() > LOGO_BYTES_MAX {
        let size = bytes.len();
        let message =
            format!("`logo` has {size} bytes, but may have {LOGO_BYTES_MAX}: scale it to 96 pixels in height");
        return Err(("too_large", message));
    }
    let no_image = || ("unsupported", "`logo` is not an image: send a PNG, JPEG, WebP or SVG file".to_owned());
    let media_type = by_signature(&bytes).or_else(|| is_svg(&bytes).then_some(SVG)).ok_or_else(no_image)?;
    Ok(Logo { media_type: media_type.to_owned(), bytes: bytes.into() })
}

/// Whether the first element is `svg`. Drawing programs put declarations and comments before it.
fn is_svg(bytes: &[u8]) -> bool {
    let text = utf_16_lossy(bytes).unwrap_or_else(|| String::from_utf8_lossy(bytes));
    let mut reader = Reader::from_str(&text);
    let mut events = std::iter::from_fn(|| reader.read_event().ok().filter(|event| *event != Event::Eof));
    let first = events.find(|event| matches!(event, Event::Start(_) | Event::Empty(_)));
    matches!(first, Some(Event::Start(tag) | Event::Empty(tag)) if tag.local_name().as_ref() == "svg")
}
