//! Converts office documents to PDF, which browsers can turn into slides.

use std::io;

use axum::body::Bytes;
use futures_util::future::BoxFuture;
use futures_util::stream::BoxStream;

/// Why a node can't take an office document.
pub const NO_CONVERTER: &str = "this server can't convert office documents: export the file as a PDF";

/// The first bytes of a ZIP file, and of a compound file of Microsoft Office.
pub const ZIP_SIGNATURE: &[u8] = b"PK\x03\x04";
pub const COMPOUND_SIGNATURE: &[u8] = b"\xd0\xcf\x11\xe0";

pub(crate) fn is_office_file(start: &[u8]) -> bool {
    start.starts_with(ZIP_SIGNATURE) || start.starts_with(COMPOUND_SIGNATURE)
}

pub struct Converted {
    pub pdf: BoxStream<'static, io::Result<Bytes>>,
    pub size: u64,
    /// The fonts that the document names and the node lacks.
    pub replaced_fonts: Vec<String>,
}

/// Users see these texts.
#[derive(Debug, thiserror::Error)]
pub enum ConversionError {
    #[error("the file is not a presentation or a text of PowerPoint, Word or LibreOffice: export it as a PDF")]
    OtherType,
    #[error("the file needs a password: save a copy without one")]
    Encrypted,
    #[error("the file is damaged, or needs too much memory to convert: export it as a PDF")]
    Damaged,
    #[error("the file has equations, which this server would leave out: export it as a PDF")]
    Equations,
    #[error("converting the file takes too long: export it as a PDF")]
    TooSlow,
    #[error("the server is converting too many files: try again in a minute, or export the file as a PDF")]
    Busy,
    /// The error of the file's stream.
    #[error("{0}")]
    Upload(io::Error),
    #[error("the converter has failed: {0}")]
    Node(#[from] io::Error),
}

/// Converts files one after the other, with what calls leave of the CPU.
pub trait Converter: Send + Sync + 'static {
    fn is_available(&self) -> bool;

    /// Dropping the future ends the conversion, and deletes its files.
    fn convert(&self, file: BoxStream<'static, io::Result<Bytes>>)
    -> BoxFuture<'_, Result<Converted, ConversionError>>;
}
