//! CSV files (RFC 4180), written so that spreadsheet programs recognise texts and times correctly.

use std::iter::once;

use csv::{Terminator, WriterBuilder};
use plenary_calendar::zone::Zone;
use plenary_directory::model::Timestamp;

use super::fields::Fields;

/// The media type of the files.
pub(crate) const MEDIA_TYPE: &str = "text/csv; charset=utf-8";

/// Tells Excel that the file is in UTF-8.
const BYTE_ORDER_MARK: &str = "\u{feff}";

/// Characters that start a formula in spreadsheet programs, even inside quotes.
const FORMULA_SIGNS: [char; 6] = ['=', '+', '-', '@', '\t', '\r'];

/// The size of the row buffer in bytes. Longer rows are written in several parts.
const ROW_BUFFER: usize = 256;

const DELIMITERS: [(&str, Delimiter); 4] = [
    ("comma", Delimiter::Comma),
    ("semicolon", Delimiter::Semicolon),
    (",", Delimiter::Comma),
    (";", Delimiter::Semicolon),
];

/// The cell separator.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Delimiter {
    #[default]
    Comma,
    /// Excel expects this in locales with a decimal comma.
    Semicolon,
}

/// How a table is written.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Dialect {
    /// The time zone for formatting times; its name is added as a column. If `None`, times are in RFC 3339.
    pub(crate) timezone: Option<Zone>,
    pub(crate) delimiter: Delimiter,
}

impl Dialect {
    /// Reads the query parameters `timezone` and `delimiter`.
    pub(crate) fn read(fields: &mut Fields<'_>) -> Self {
        fields.about(
            "timezone",
            "The IANA time zone of the times in a table, such as `Europe/Berlin`. They are then formatted for \
             spreadsheet programs. Default: RFC 3339 in UTC.",
        );
        fields.about(
            "delimiter",
            "The cell separator: `comma` (default), or `semicolon` for Excel in locales with a decimal comma. With \
             `semicolon`, numbers have a decimal comma.",
        );
        Self { timezone: read_timezone(fields), delimiter: fields.choice("delimiter", &DELIMITERS).unwrap_or_default() }
    }

    /// The cell for a time.
    pub(crate) fn time(self, time: Timestamp) -> String {
        self.timezone.map_or_else(|| time.to_string(), |zone| local_time(time, zone, "%Y-%m-%d %H:%M:%S"))
    }

    /// Formats a number. Locales that use semicolons need a decimal comma, or `2.5` would be read as 2 May.
    pub(crate) fn decimal(self, number: f64) -> String {
        match self.delimiter {
            Delimiter::Comma => number.to_string(),
            Delimiter::Semicolon => number.to_string().replace('.', ","),
        }
    }

    /// The header and the rows of a file. User input that would start a formula is prefixed with an apostrophe.
    pub(crate) fn table<const N: usize>(
        self,
        header: [&'static str; N],
        rows: impl Iterator<Item = [String; N]>,
    ) -> impl Iterator<Item = Vec<u8>> {
        self.lines(header.map(str::to_owned), rows, N)
    }

    /// Like [`Self::table`], but the last column follows `timezone`. It is newer, and programs read columns by position.
    pub(crate) fn extended_table<const N: usize>(
        self,
        header: [&'static str; N],
        rows: impl Iterator<Item = [String; N]>,
    ) -> impl Iterator<Item = Vec<u8>> {
        self.lines(header.map(str::to_owned), rows, N - 1)
    }

    /// Like [`Self::table`], for columns that depend on the data.
    pub(crate) fn wide_table(
        self,
        header: Vec<String>,
        rows: impl Iterator<Item = Vec<String>>,
    ) -> impl Iterator<Item = Vec<u8>> {
        let columns = header.len();
        self.lines(header, rows, columns)
    }

    fn lines(
        self,
        header: impl IntoIterator<Item = String>,
        rows: impl Iterator<Item: IntoIterator<Item = String>>,
        zone_column: usize,
    ) -> impl Iterator<Item = Vec<u8>> {
        let header = self.line(header, self.timezone.map(|_| "timezone"), zone_column);
        let rows = rows.map(move |row| self.line(row, self.timezone.map(Zone::name), zone_column));
        once([BYTE_ORDER_MARK.as_bytes(), &header].concat()).chain(rows)
    }

    fn line(self, cells: impl IntoIterator<Item = String>, zone: Option<&str>, zone_column: usize) -> Vec<u8> {
        let delimiter = match self.delimiter {
            Delimiter::Comma => b',',
            Delimiter::Semicolon => b';',
        };
        let mut builder = WriterBuilder::new();
        builder.delimiter(delimiter).terminator(Terminator::CRLF).buffer_capacity(ROW_BUFFER);
        let mut writer = builder.from_writer(Vec::new());
        let cells: Vec<String> = cells.into_iter().map(as_text).collect();
        let (before, after) = cells.split_at(zone_column);
        let record = before.iter().map(String::as_str).chain(zone).chain(after.iter().map(String::as_str));
        writer.write_record(record).expect("writing to memory succeeds");
        writer.into_inner().expect("writing to memory succeeds")
    }
}

/// The cell for a value that can be missing.
pub(crate) fn optional(value: Option<impl ToString>) -> String {
    value.map(|value| value.to_string()).unwrap_or_default()
}

/// The cell for a boolean.
pub(crate) fn mark(is_set: bool) -> String {
    optional(is_set.then_some("yes"))
}

/// A human-readable local time.
pub(crate) fn local_time(time: Timestamp, timezone: Zone, pattern: &str) -> String {
    timezone.local(time).format(&pattern.replace("%Z", &timezone.abbreviation(time))).to_string()
}

/// Reads the query parameter `timezone`.
pub(crate) fn read_timezone(fields: &mut Fields<'_>) -> Option<Zone> {
    let name = fields.text("timezone", 1..=64)?;
    // A space may stand for `+` (`Etc/GMT+2` in a query string) or for `_` (`America/New York`).
    let timezone = ["+", "_"].into_iter().find_map(|sign| Zone::named(&name.replace(' ', sign)));
    if timezone.is_none() {
        fields.add_error("timezone", "unknown_value", "`timezone` must be an IANA time zone such as Europe/Berlin");
    }
    timezone
}

fn as_text(cell: String) -> String {
    let is_formula = cell.starts_with(FORMULA_SIGNS) && !cell.parse().is_ok_and(f64::is_finite);
    if is_formula { format!("'{cell}") } else { cell }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(dialect: Dialect, header: [&'static str; 2], rows: &[[&str; 2]]) -> String {
        let lines = dialect.table(header, rows.iter().map(|row| row.map(str::to_owned)));
        String::from_utf8(lines.flatten().collect()).expect("UTF-8")
    }

    #[test]
    fn texts_stay_texts() {
        let rows = [["Ada", "=HYPERLINK(\"http://x\")"], ["-5", "two\nlines, \"quoted\""], ["@Bob", ""], ["-inf", ""]];
        let expected = "\u{feff}name,message\r\nAda,\"'=HYPERLINK(\"\"http://x\"\")\"\r\n-5,\"two\nlines, \
                        \"\"quoted\"\"\"\r\n'@Bob,\r\n'-inf,\r\n";
        assert_eq!(file(Dialect::default(), ["name", "message"], &rows), expected);
    }

    #[test]
    fn times_and_numbers_are_written_as_the_reader_expects_them() {
        let summer = Timestamp::from_millis(1_782_900_000_000);
        let plain = Dialect::default();
        assert_eq!([plain.time(summer), plain.decimal(2.5)], [summer.to_string(), "2.5".to_owned()]);
        let german = Dialect { timezone: Some(Zone::named("Europe/Berlin").unwrap()), delimiter: Delimiter::Semicolon };
        assert_eq!(
            file(german, ["at", "place"], &[[&german.time(summer), &german.decimal(2.5)], ["", "a; b"]]),
            "\u{feff}at;place;timezone\r\n2026-07-01 12:00:00;2,5;Europe/Berlin\r\n;\"a; b\";Europe/Berlin\r\n"
        );
        let extended = german.extended_table(["at", "guest"], once([String::new(), mark(true)]));
        assert_eq!(
            extended.flatten().collect::<Vec<_>>(),
            "\u{feff}at;timezone;guest\r\n;Europe/Berlin;yes\r\n".as_bytes()
        );
    }
}
