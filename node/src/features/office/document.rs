//! Finds the type of an office document, its fonts and its equations.
//! LibreOffice would show a file that it doesn't know as plain text.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, BufReader, Read, Seek, SeekFrom};
use std::iter::repeat;
use std::path::Path;
use std::process::Stdio;
use std::sync::LazyLock;

use plenary_api::ports::converter::{COMPOUND_SIGNATURE, ConversionError, ZIP_SIGNATURE};
use regex::bytes::Regex;
use tokio::process::Command;
use zip::ZipArchive;

/// The maximum size of a ZIP file's directory, which is read into memory. That is enough for 20,000 parts.
const DIRECTORY_BYTES_MAX: usize = 2_000_000;

/// This many bytes of XML are read, and this many fonts are named.
const XML_BYTES_MAX: u64 = 20_000_000;
const FONTS_MAX: usize = 20;

/// LibreOffice takes minutes for XML that is nested much deeper. Real documents have a few dozen levels.
const DEPTH_MAX: usize = 500;

/// The parts that name fonts, by the start of their path.
const WITH_FONTS: [&str; 7] = [
    "ppt/slides/slide",
    "ppt/theme/theme1.",
    "word/document",
    "word/styles",
    "word/theme/theme1.",
    "content.xml",
    "styles.xml",
];

/// Fonts, each with a free one whose letters have the same widths, so that the layout stays.
const TWINS: [(&str, &str); 6] = [
    ("arial", "liberation sans"),
    ("helvetica", "liberation sans"),
    ("times new roman", "liberation serif"),
    ("courier new", "liberation mono"),
    ("calibri", "carlito"),
    ("cambria", "caladea"),
];

#[derive(Debug)]
pub(super) struct Document {
    /// LibreOffice's name for its format.
    pub(super) filter: &'static str,
    /// Empty for the binary formats from before 2007.
    pub(super) fonts: BTreeSet<String>,
    /// Whether it has Word's equations, of which the file has no picture.
    pub(super) needs_math: bool,
}

impl Document {
    pub(super) fn read(path: &Path) -> Result<Self, ConversionError> {
        let (mut file, mut signature) = (BufReader::new(File::open(path)?), [0; 4]);
        file.read_exact(&mut signature).map_err(|_| ConversionError::OtherType)?;
        file.rewind()?;
        match &signature[..] {
            ZIP_SIGNATURE => Self::read_zip(file),
            COMPOUND_SIGNATURE => Self::read_compound(file),
            _ => Err(ConversionError::OtherType),
        }
    }

    /// The name of each stream begins an entry of 128 bytes, in UTF-16 (MS-CFB §2.6). The document's own streams come
    /// before those of embedded ones.
    fn read_compound(mut file: impl Read) -> Result<Self, ConversionError> {
        let mut entry = [0; 128];
        while file.read_exact(&mut entry).is_ok() {
            let is = |name: &str| {
                name.bytes().chain([0]).flat_map(|byte| [byte, 0]).zip(entry).all(|(one, other)| one == other)
            };
            if is("EncryptedPackage") {
                return Err(ConversionError::Encrypted);
            }
            let formats = [("PowerPoint Document", "MS PowerPoint 97"), ("WordDocument", "MS Word 97")];
            if let Some((_, filter)) = formats.into_iter().find(|(name, _)| is(name)) {
                return Ok(Self { filter, fonts: BTreeSet::new(), needs_math: false });
            }
        }
        Err(ConversionError::OtherType)
    }

    fn read_zip(file: impl Read + Seek) -> Result<Self, ConversionError> {
        let left = Cell::new(DIRECTORY_BYTES_MAX);
        let mut zip = ZipArchive::new(Limited { file, left: &left }).map_err(|_| ConversionError::Damaged)?;
        left.set(usize::MAX);
        let names: Vec<String> = zip.file_names().filter_map(|name| Some(name.ok()?.into_owned())).collect();
        let mut budget = XML_BYTES_MAX;
        let mut read = |name: &str| {
            let mut content = Vec::new();
            // LibreOffice decides whether a part is damaged.
            let _ = zip.by_name(name).map(|part| part.take(budget).read_to_end(&mut content));
            budget -= content.len() as u64;
            content
        };
        let has = |start: &str| names.iter().any(|name| name.starts_with(start));
        let filter = match read("mimetype").strip_prefix(b"application/vnd.oasis.opendocument.") {
            Some(_) if read("META-INF/manifest.xml").windows(15).any(|one| one == b"encryption-data") => {
                return Err(ConversionError::Encrypted);
            }
            Some(kind) if kind.starts_with(b"presentation") => "impress8",
            Some(kind) if kind.starts_with(b"text") => "writer8",
            None if has("ppt/presentation") => "Impress MS PowerPoint 2007 XML",
            None if has("word/document") => "MS Word 2007 XML",
            Some(_) | None => return Err(ConversionError::OtherType),
        };
        let (mut fonts, mut needs_math) = (BTreeSet::new(), false);
        let (with_fonts, others): (Vec<_>, Vec<_>) = (names.iter().filter(|name| name.ends_with("xml")))
            .partition(|name| WITH_FONTS.iter().any(|start| name.starts_with(start)));
        for (name, names_fonts) in with_fonts.into_iter().zip(repeat(true)).chain(others.into_iter().zip(repeat(false)))
        {
            let xml = read(name);
            if is_too_deep(&xml) {
                return Err(ConversionError::Damaged);
            }
            // Even with Math, Impress leaves out an equation that shares its box with anything else.
            if name.starts_with("ppt/slides/") && has_equation(&xml) {
                return Err(ConversionError::Equations);
            }
            needs_math |= name.starts_with("word/") && has_equation(&xml);
            for font in names_fonts.then(|| fonts_in(&xml)).into_iter().flatten() {
                if fonts.len() < FONTS_MAX {
                    fonts.insert(font);
                }
            }
        }
        Ok(Self { filter, fonts, needs_math })
    }
}

fn is_too_deep(xml: &[u8]) -> bool {
    let mut depth = 0_usize;
    xml.array_windows().any(|pair| {
        match pair {
            b"</" | b"/>" => depth = depth.saturating_sub(1),
            [b'<', next] if !b"?!".contains(next) => depth += 1,
            _ => {}
        }
        depth > DEPTH_MAX
    })
}

/// Whether a part has an element of Office Math, with any prefix.
fn has_equation(xml: &[u8]) -> bool {
    static EQUATION: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"(?-u)</(?:\w+:)?oMath>").expect("a valid pattern"));
    EQUATION.is_match(xml)
}

/// The fonts for Latin text. Those for other scripts are mostly defaults that no text uses.
fn fonts_in(xml: &[u8]) -> impl Iterator<Item = String> {
    // A name with a plus refers to the theme. OpenDocument numbers the variants of a font.
    static FONT: LazyLock<Regex> = LazyLock::new(|| {
        let pattern = r#"(?:<a:latin typeface|w:ascii)="([^"+][^"]{0,60})"|style:font-name="([^"]{1,60}?)(?-u:\B\d)?""#;
        Regex::new(pattern).expect("a valid pattern")
    });
    FONT.captures_iter(xml).map(|found| String::from_utf8_lossy(found.extract::<1>().1[0]).replace("&amp;", "&"))
}

/// Those of these fonts that this system lacks. None if it can't list its fonts.
pub(super) async fn missing(fonts: BTreeSet<String>) -> Vec<String> {
    let listed = Command::new("fc-list").args([":", "family"]).stdin(Stdio::null()).kill_on_drop(true).output().await;
    let Ok(listed) = listed else { return Vec::new() };
    let listed = String::from_utf8_lossy(&listed.stdout).to_lowercase().replace('\\', "");
    let installed: BTreeSet<&str> = listed.split(['\n', ',']).collect();
    let is_installed = |font: &str| {
        installed.contains(font) || TWINS.iter().any(|(original, twin)| *original == font && installed.contains(twin))
    };
    fonts.into_iter().filter(|font| !is_installed(&font.to_lowercase())).collect()
}

/// Fails after `left` bytes.
struct Limited<'l, R> {
    file: R,
    left: &'l Cell<usize>,
}

impl<R: Read> Read for Limited<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.file.read(buffer)?;
        self.left.set(self.left.get().checked_sub(count).ok_or(io::ErrorKind::FileTooLarge)?);
        Ok(count)
    }
}

impl<R: Seek> Seek for Limited<'_, R> {
    fn seek(&mut self, position: SeekFrom) -> io::Result<u64> {
        self.file.seek(position)
    }
}

#[cfg(test)]
mod tests {
    use std::io::{Cursor, Write};

    use zip::ZipWriter;
    use zip::write::SimpleFileOptions;

    use super::*;

    fn zip_of(parts: impl IntoIterator<Item = (String, String)>) -> Result<Document, String> {
        let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
        for (name, content) in parts {
            zip.start_file(name, SimpleFileOptions::default().compression_method(zip::CompressionMethod::Stored))
                .unwrap();
            zip.write_all(content.as_bytes()).unwrap();
        }
        Document::read_zip(zip.finish().unwrap()).map_err(|error| error.to_string())
    }

    fn read(parts: &[(&str, &str)]) -> Result<(&'static str, Vec<String>), String> {
        let document = zip_of(parts.iter().map(|(name, content)| ((*name).to_owned(), (*content).to_owned())))?;
        Ok((document.filter, document.fonts.into_iter().collect()))
    }

    #[test]
    fn the_content_tells_the_type_and_the_fonts() {
        let slide =
            r#"<a:latin typeface="+mn-lt"/><a:latin typeface="Gill Sans" panose="1"/><a:ea typeface="Meiryo"/>"#;
        let (filter, fonts) = read(&[("ppt/presentation.xml", ""), ("ppt/slides/slide7.xml", slide)]).unwrap();
        assert_eq!((filter, &*fonts.join("|")), ("Impress MS PowerPoint 2007 XML", "Gill Sans"));
        let text =
            r#"<a style:font-name="Noto Sans1" style:font-name-asian="SimSun"/><a style:font-name="Source Sans 3"/>"#;
        let (filter, fonts) =
            read(&[("mimetype", "application/vnd.oasis.opendocument.text"), ("content.xml", text)]).unwrap();
        assert_eq!((filter, &*fonts.join("|")), ("writer8", "Noto Sans|Source Sans 3"));
    }

    #[test]
    fn equations_need_math_in_a_text_and_are_refused_on_a_slide() {
        let equation = "<m:oMathPara><m:oMath><m:r><m:t>y=7x</m:t></m:r></m:oMath></m:oMathPara>";
        let needs_math = |main: &str, part: &str, xml: &str| {
            let parts = [(main, ""), (part, xml)].map(|(name, content)| (name.to_owned(), content.to_owned()));
            zip_of(parts).map(|document| document.needs_math)
        };
        for part in ["word/document2.xml", "word/footnotes.xml", "word/header1.xml"] {
            assert_eq!(needs_math("word/document.xml", part, equation), Ok(true), "{part}");
        }
        assert_eq!(needs_math("word/document.xml", "word/settings.xml", "<m:mathPr>oMath</m:mathPr>"), Ok(false));
        let slides = "ppt/presentation.xml";
        assert!(needs_math(slides, "ppt/slides/slide2.xml", equation).unwrap_err().contains("equations"));
        assert_eq!(needs_math(slides, "ppt/notesSlides/notesSlide2.xml", equation), Ok(false));
    }

    #[test]
    fn other_encrypted_and_endless_files_are_refused() {
        assert!(read(&[("xl/workbook.xml", "")]).unwrap_err().contains("not a presentation"));
        let slides = ("mimetype", "application/vnd.oasis.opendocument.presentation");
        assert!(
            read(&[slides, ("META-INF/manifest.xml", "<manifest:encryption-data>")]).unwrap_err().contains("password")
        );
        let parts = (0..2_500).map(|number| (format!("ppt/presentation{number:01000}"), String::new()));
        assert!(zip_of(parts).unwrap_err().contains("damaged"));
        assert!(read(&[slides, ("content.xml", &"<g>".repeat(501))]).unwrap_err().contains("damaged"));
        assert!(read(&[slides, ("content.xml", &"<g><p/><!-- --></g>".repeat(501))]).is_ok());
        assert!(read(&[slides, ("ppt/slideMasters/slideMaster1.xml", &"<g>".repeat(501))]).is_err());
        let name: Vec<u8> = "EncryptedPackage".bytes().flat_map(|byte| [byte, 0]).collect();
        let compound = [&[1; 512][..], &name, &[0; 96]].concat();
        assert!(matches!(Document::read_compound(&compound[..]), Err(ConversionError::Encrypted)));
        assert!(matches!(Document::read_compound(&compound[..512]), Err(ConversionError::OtherType)));
    }
}
