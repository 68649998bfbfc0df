//! Splits a CSV file into rows and cells, whichever encoding and separator the spreadsheet program has chosen.

use std::borrow::Cow;
use std::io::Read;

use csv::{ReaderBuilder, StringRecord};
use encoding_rs::Encoding;
use plenary_directory::state::IMPORT_MAX;
use plenary_input::code_page::{Decoded, decode_or_guess, decode_with};

use crate::input::text;

/// The separators that are detected, the most likely one last.
const SEPARATORS: [u8; 4] = *b"|,;\t";

/// The maximum number of rows and of bytes from which the separator is detected.
const SAMPLE_ROWS: usize = 100;
const SAMPLE_BYTES: usize = 128 * 1024;

/// The number of rows at which reading stops. It leaves room for titles and repeated headers.
const MAX_ROWS: usize = 2 * IMPORT_MAX;

/// The maximum number of cells in a row. Empty cells after them are ignored.
const MAX_CELLS: usize = 500;

/// The number of bytes after which a row is no longer read. The reader needs eight bytes of memory for each cell.
const MAX_ROW_BYTES: u64 = 256 * 1024;

/// The first bytes of a ZIP archive (`.xlsx`, `.ods`, `.numbers`) and of a compound file (`.xls`).
const WORKBOOKS: [&[u8]; 2] = [b"PK\x03\x04", b"\xd0\xcf\x11\xe0"];

/// A row that is not empty.
#[derive(Debug)]
pub(super) struct Row {
    /// The number that a spreadsheet program shows. The first row is 1.
    pub(super) number: usize,
    /// All cells in one text, and where each of them ends. A string for each cell would take many times the file's size.
    text: Box<str>,
    ends: Box<[u32]>,
    /// A stray quotation mark has made other rows part of a cell.
    pub(super) swallows_rows: bool,
    /// The row has content after its first [`MAX_CELLS`] cells, which is left out.
    is_too_wide: bool,
    /// Reading has stopped within the row, after [`MAX_ROW_BYTES`].
    is_too_long: bool,
}

impl Row {
    pub(super) fn cell(&self, column: usize) -> &str {
        let Some(end) = self.ends.get(column) else { return "" };
        let start = if column == 0 { 0 } else { self.ends[column - 1] };
        &self.text[start as usize..*end as usize]
    }

    pub(super) fn cells(&self) -> impl ExactSizeIterator<Item = &str> {
        (0..self.ends.len()).map(|column| self.cell(column))
    }

    pub(super) fn has_at_sign(&self) -> bool {
        self.text.contains('@')
    }
}

/// Decodes a file. `chosen` is the administrator's choice, and `charset` is what their program has declared.
/// Without either, their `languages` guide the guess.
///
/// # Errors
/// Why the file is not a text file, and the fix.
pub(super) fn decode<'b>(
    bytes: &'b [u8],
    chosen: Option<&'static Encoding>,
    charset: Option<&str>,
    languages: &[String],
) -> Result<Decoded<'b>, String> {
    if WORKBOOKS.iter().any(|start| bytes.starts_with(start)) {
        let fix = "in your spreadsheet program, choose Save As or Download, and then the format CSV";
        return Err(format!("the file is a workbook, such as .xlsx or .ods, and not a CSV file: {fix}"));
    }
    let fix = "save it in the format CSV UTF-8";
    let decoded = match chosen {
        Some(encoding) => decode_with(bytes, encoding),
        None => decode_or_guess(bytes, charset, languages).map_err(|row| {
            format!("row {row} has characters in an encoding that the rest of the file doesn't have: {fix}")
        })?,
    };
    if decoded.text.contains('\0') { Err(format!("the file is not a text file: {fix}")) } else { Ok(decoded) }
}

/// Reads the rows that are not empty.
///
/// # Errors
/// Why the file is too large, and the fix.
pub(super) fn read(text: &str) -> Result<Vec<Row>, String> {
    let mut text = Cow::Borrowed(text);
    for line_break in ["\r\n", "\r"] {
        if text.contains(line_break) {
            text = text.replace(line_break, "\n").into();
        }
    }
    // Excel's hint `sep=;` names the separator, and is not shown as a row.
    let hint = text.split_once('\n').and_then(|(first, rest)| {
        let first = first.trim_matches(['"', ' ']).to_ascii_lowercase();
        Some((*first.strip_prefix("sep=")?.as_bytes().first()?, rest))
    });
    let (separator, text) = hint.unwrap_or_else(|| (separator_of(&text), &*text));
    let mut found = Vec::new();
    for row in rows(text, separator) {
        if row.is_too_wide {
            let number = row.number;
            return Err(format!(
                "row {number} has more than {MAX_CELLS} cells: delete the columns that are not needed"
            ));
        }
        if row.is_too_long {
            let fix = "if a quotation mark is not closed, add the second one, or else delete what is not needed";
            return Err(format!("row {} is longer than {MAX_ROW_BYTES} bytes: {fix}", row.number));
        }
        if found.len() == MAX_ROWS {
            let fix = "split it into several files";
            return Err(format!("the file has more than {MAX_ROWS} rows, and the limit is {IMPORT_MAX}: {fix}"));
        }
        found.push(row);
    }
    Ok(found)
}

/// The separator that leaves the most addresses alone in their cells, and otherwise gives the most cells.
fn separator_of(text: &str) -> u8 {
    let sample = text.trim_start();
    let sample = &sample[..sample.floor_char_boundary(SAMPLE_BYTES)];
    let score = |separator: &u8| {
        let rows: Vec<Row> = rows(sample, *separator).take(SAMPLE_ROWS).collect();
        let cells = || rows.iter().flat_map(Row::cells);
        let is_address = |cell: &&str| cell.contains('@') && !cell.contains([',', ';', '|', ' ']);
        (cells().filter(is_address).count(), cells().count())
    };
    SEPARATORS.into_iter().max_by_key(score).unwrap_or(b',')
}

fn rows(text: &str, separator: u8) -> impl Iterator<Item = Row> {
    let input = text.as_bytes().take(0);
    let mut reader = ReaderBuilder::new().delimiter(separator).has_headers(false).flexible(true).from_reader(input);
    let (mut number, mut record) = (0, StringRecord::new());
    let rows = std::iter::from_fn(move || {
        reader.get_mut().set_limit(MAX_ROW_BYTES);
        // The only possible error is a character that the limit has cut in two.
        let has_record = reader.read_record(&mut record).unwrap_or(false);
        let is_too_long = reader.get_ref().limit() == 0;
        if !has_record && !is_too_long {
            return None;
        }
        // The reader skips empty lines, which spreadsheet programs count as rows.
        let start = record.position().and_then(|position| usize::try_from(position.byte()).ok()).unwrap_or(0);
        number += 1 + text.bytes().skip(start).take_while(|byte| *byte == b'\n').count();
        let end = usize::try_from(reader.position().byte()).unwrap_or(0);
        let written = text.get(start..end).unwrap_or_default().trim_matches('\n');
        let (mut cells, mut ends) = (String::new(), Vec::with_capacity(record.len().min(MAX_CELLS)));
        for written in record.iter().take(MAX_CELLS) {
            cells.push_str(&cell(written));
            ends.push(u32::try_from(cells.len()).expect("the length of a row is limited"));
        }
        Some(Row {
            number,
            swallows_rows: record.as_slice().contains('\n') && swallows_rows(written, &record, separator),
            text: cells.into(),
            ends: ends.into(),
            is_too_long,
            is_too_wide: record.iter().skip(MAX_CELLS).any(|cell| !cell.trim().is_empty()),
        })
    });
    rows.filter(|row| row.is_too_wide || row.is_too_long || !row.text.is_empty())
}

/// Whether a record of several lines is really several rows. A note with line breaks is properly quoted, and its lines
/// don't look like rows. `written` is the record as it stands in the file.
fn swallows_rows(written: &str, record: &StringRecord, separator: u8) -> bool {
    let shape = |line: &str| {
        let cells = || line.split(char::from(separator));
        Some((cells().position(|cell| cell.contains('@'))?, cells().count()))
    };
    let mut lines = written.lines().map(shape);
    // Two stray marks, such as ditto marks, make a properly quoted cell of the rows between them.
    let whole_row = lines.next().flatten().filter(|(_, cells)| *cells >= record.len());
    if whole_row.is_some() && lines.any(|line| line == whole_row) {
        return true;
    }
    let mut multi_line = record.iter().filter(|cell| cell.trim_end().contains('\n'));
    let quoted = |cell: &str| format!("\"{}\"", cell.replace('"', "\"\""));
    multi_line.try_fold(written, |rest, cell| Some(rest.split_once(&quoted(cell))?.1)).is_none()
}

/// Removes white space, the quotes of a cell that began with a space, and Excel's notation for text (`="…"`).
fn cell(written: &str) -> Cow<'_, str> {
    if written.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'"') {
        return written.into();
    }
    let cell = text::line(written);
    let quoted = cell.trim_start_matches('=').strip_prefix('"').and_then(|rest| rest.strip_suffix('"'));
    quoted.filter(|inner| !inner.contains('"')).map_or_else(|| cell.clone(), text::line).into()
}
