//! Finds the header of a file, and the rows with people below it.

use super::columns::{Headings, ImportField, address_column, fields_by_content, only_addresses, other_columns};
use super::rows::Row;
use crate::input::address;

/// The number of rows in which the header is looked for. The rows above it are titles.
const MAX_HEADER_ROW: usize = 20;

/// The structure of a file.
pub(super) struct Layout<'r> {
    pub(super) header: Option<&'r Row>,
    /// The rows below the header and the titles.
    pub(super) rows: &'r [Row],
    /// The field of each column.
    pub(super) fields: Vec<ImportField>,
    /// Only the column of addresses was recognised, and the others may have names.
    pub(super) is_ambiguous: bool,
}

impl<'r> Layout<'r> {
    /// `None` if the file has no addresses.
    pub(super) fn of(rows: &'r [Row]) -> Option<Self> {
        let first = rows.iter().position(Row::has_at_sign)?;
        Some(Self::by_headings(rows).unwrap_or_else(|| Self::by_content(rows, first)))
    }

    fn by_headings(all: &'r [Row]) -> Option<Self> {
        // A title may contain an address, but a row of people above the header would be lost.
        let is_title = |row: &&Row| row.cells().all(|cell| address::read_one(cell).is_none());
        let candidates = all.iter().take(MAX_HEADER_ROW).take_while(is_title).enumerate();
        let layouts = candidates.filter(|(_, row)| !row.has_at_sign()).filter_map(|(at, header)| {
            let rows = &all[at + 1..];
            Some(Self { header: Some(header), rows, fields: Headings::of(header).fields(rows)?, is_ambiguous: false })
        });
        // If a title happens to look like a heading, the real header has more known headings.
        layouts.min_by_key(|layout| {
            std::cmp::Reverse(layout.fields.iter().filter(|field| **field != ImportField::Ignored).count())
        })
    }

    /// `first` is the position of the first row with an address.
    fn by_content(all: &'r [Row], first: usize) -> Self {
        // Rows with one cell above the first address are titles.
        let is_title = |row: &&Row| row.cells().filter(|cell| !cell.is_empty()).count() == 1;
        let titles = all[..first].iter().take_while(is_title).count();
        let (rows, address) = (&all[titles..], address_column(&all[titles..]));
        // Headings in an unknown language. Unlike a mistyped address, the heading of the addresses has no dot.
        let is_header = |row: &&Row| !row.cell(address).is_empty() && !row.cell(address).contains('.');
        let header = all[titles..first].first().filter(is_header);
        let fields = if header.is_none() { fields_by_content(rows, address) } else { None };
        Self {
            header,
            rows: &rows[usize::from(header.is_some())..],
            is_ambiguous: fields.is_none() && other_columns(rows, address).next().is_some(),
            fields: fields.unwrap_or_else(|| only_addresses(rows, address)),
        }
    }
}
