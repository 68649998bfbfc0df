//! Finds out what each column contains, by its heading or else by its content.

use schemars::JsonSchema;
use serde::Serialize;

use super::rows::Row;
use super::vocabulary::{
    ACTIVE, EMAIL, FIRST_NAME, FULL_NAME, GUEST_EMAIL, INACTIVE, LAST_NAME, NAME_BESIDE_FIRST_NAME, NO, NO_VALUE,
    POSSIBLE_EMAIL, PRINCIPAL_NAME, ROLE, SECOND_LAST_NAME, STATUS, Terms, folded,
};

/// What a column of an imported file contains. `status`: whether the person's account is in use.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum ImportField {
    Email,
    Name,
    FirstName,
    LastName,
    Role,
    Status,
    Ignored,
}

impl ImportField {
    pub(super) const LABELS: [(&str, Self); 7] = [
        ("email", Self::Email),
        ("name", Self::Name),
        ("first_name", Self::FirstName),
        ("last_name", Self::LastName),
        ("role", Self::Role),
        ("status", Self::Status),
        ("ignored", Self::Ignored),
    ];
}

/// The folded parts of each heading. Google and Microsoft add remarks in brackets: `Name [displayName] Required`.
#[derive(Debug, Default)]
pub(super) struct Headings(Vec<Vec<String>>);

impl Headings {
    pub(super) fn of(header: &Row) -> Self {
        Self(header.cells().map(|heading| heading.split(['[', ']', '(', ')']).take(2).map(folded).collect()).collect())
    }

    /// The columns that have one of these headings, in the order of the terms.
    fn named(&self, terms: &'static Terms) -> impl Iterator<Item = usize> {
        terms.all().iter().filter_map(|term| self.0.iter().position(|parts| parts.contains(term)))
    }

    fn is(&self, column: usize, terms: &Terms) -> bool {
        self.0.get(column).is_some_and(|parts| parts.iter().any(|part| terms.has(part)))
    }

    /// The field of each column. `None` if no heading is known. The column of addresses needs no known heading, since
    /// `rows` reveal it.
    pub(super) fn fields(&self, rows: &[Row]) -> Option<Vec<ImportField>> {
        let mut fields = vec![ImportField::Ignored; self.0.len()];
        let (names, role) = (self.names(), self.named(&ROLE).next());
        let is_known = role.is_some() || !names.is_empty();
        let has_addresses = |column: &usize| rows.iter().any(|row| row.cell(*column).contains('@'));
        let named = || [&EMAIL, &PRINCIPAL_NAME, &POSSIBLE_EMAIL].into_iter().flat_map(|terms| self.named(terms));
        let by_content = || (0..self.0.len()).find(has_addresses).filter(|_| is_known);
        let address = named().find(has_addresses).or_else(by_content).or_else(|| named().next())?;
        for (column, field) in names.into_iter().chain(role.map(|role| (role, ImportField::Role))) {
            fields[column] = field;
        }
        for column in [&STATUS, &ACTIVE, &INACTIVE].into_iter().flat_map(|terms| self.named(terms)) {
            fields[column] = ImportField::Status;
        }
        // In Microsoft's exports, no single column has everybody's address.
        if let Some(principal) = self.named(&PRINCIPAL_NAME).next() {
            self.named(&GUEST_EMAIL).chain([principal]).for_each(|column| fields[column] = ImportField::Email);
        }
        fields[address] = ImportField::Email;
        Some(fields)
    }

    fn names(&self) -> Vec<(usize, ImportField)> {
        let first = self.named(&FIRST_NAME).next();
        let beside_first =
            || self.named(&NAME_BESIDE_FIRST_NAME).find(|last| first.is_some_and(|first| first != *last));
        let last = self.named(&LAST_NAME).next().or_else(beside_first);
        let full = self.named(&FULL_NAME).find(|full| last.is_none() || ![first, last].contains(&Some(*full)));
        let parts = [
            (first, ImportField::FirstName),
            (last, ImportField::LastName),
            (self.named(&SECOND_LAST_NAME).next(), ImportField::LastName),
        ];
        let uses_parts = full.is_none() || first.is_some() && last.is_some();
        let columns = parts.into_iter().filter(|_| uses_parts).chain([(full, ImportField::Name)]);
        columns.filter_map(|(column, field)| Some((column?, field))).collect()
    }
}

/// The column with the most addresses.
pub(super) fn address_column(rows: &[Row]) -> usize {
    let addresses = |column: &usize| rows.iter().filter(|row| row.cell(*column).contains('@')).count();
    (0..width(rows)).rev().max_by_key(addresses).unwrap_or(0)
}

pub(super) fn width(rows: &[Row]) -> usize {
    rows.iter().map(|row| row.cells().len()).max().unwrap_or(0)
}

/// The columns that are not empty, apart from that of the addresses.
pub(super) fn other_columns(rows: &[Row], address: usize) -> impl Iterator<Item = usize> {
    (0..width(rows)).filter(move |column| *column != address && rows.iter().any(|row| !row.cell(*column).is_empty()))
}

/// Infers the fields of a file without headings. Its columns are the address, the name and the role; or the name in one
/// or two columns, the address and the role. `None` if they are ambiguous.
pub(super) fn fields_by_content(rows: &[Row], address: usize) -> Option<Vec<ImportField>> {
    use ImportField::{FirstName, LastName, Name, Role};
    let (before, after): (Vec<usize>, Vec<usize>) = other_columns(rows, address).partition(|column| *column < address);
    let has = |column: usize, is_it: fn(&str) -> bool| rows.iter().any(|row| is_it(row.cell(column)));
    let meanings: &[ImportField] = match (&before[..], &after[..]) {
        ([] | [_], [] | [_]) => &[Name, Role],
        // Single words are more likely to be first and last names than names and roles.
        ([], &[name, _]) if has(name, |cell| cell.contains(' ')) => &[Name, Role],
        ([_, _], [] | [_]) => &[FirstName, LastName, Role],
        _ => return None,
    };
    let mut fields = only_addresses(rows, address);
    for (column, field) in before.into_iter().chain(after).zip(meanings) {
        if has(column, |cell| cell.starts_with(|letter: char| letter.is_ascii_digit())) {
            return None;
        }
        fields[column] = *field;
    }
    Some(fields)
}

pub(super) fn only_addresses(rows: &[Row], address: usize) -> Vec<ImportField> {
    (0..width(rows)).map(|column| if column == address { ImportField::Email } else { ImportField::Ignored }).collect()
}

/// Reads the fields of a row.
pub(super) struct Columns {
    /// The columns that are used. Those with addresses are in the order in which they are tried.
    used: Vec<(usize, ImportField)>,
    /// The columns in which any value but "no" means that the account is not in use.
    inactive_flags: Vec<usize>,
    /// The columns in which "no" means that.
    active_flags: Vec<usize>,
}

impl Columns {
    pub(super) fn new(fields: &[ImportField], headings: &Headings) -> Self {
        let mut used: Vec<_> = fields.iter().copied().enumerate().filter(|one| one.1 != ImportField::Ignored).collect();
        used.sort_by_cached_key(|(column, _)| [&GUEST_EMAIL, &PRINCIPAL_NAME].map(|terms| headings.is(*column, terms)));
        let flags = |terms| (0..fields.len()).filter(|column| headings.is(*column, terms)).collect();
        Self { used, inactive_flags: flags(&INACTIVE), active_flags: flags(&ACTIVE) }
    }

    /// The cells of a field that are not empty.
    pub(super) fn cells<'r>(&self, row: &'r Row, field: ImportField) -> impl Iterator<Item = &'r str> {
        self.of(field).map(|column| row.cell(column)).filter(|cell| !cell.is_empty())
    }

    /// Whether the person is suspended or has left.
    pub(super) fn is_inactive(&self, row: &Row) -> bool {
        self.of(ImportField::Status).any(|column| {
            let value = folded(row.cell(column));
            // Programs write 0.0 in a column of numbers that has empty cells.
            let is_no = NO.has(&value) || row.cell(column).replace(',', ".").parse() == Ok(0.0_f64);
            if self.inactive_flags.contains(&column) {
                !value.is_empty() && !NO_VALUE.has(&value) && !is_no && !ACTIVE.has(&value)
            } else {
                INACTIVE.has(&value) || self.active_flags.contains(&column) && is_no
            }
        })
    }

    fn of(&self, field: ImportField) -> impl Iterator<Item = usize> {
        self.used.iter().filter(move |(_, used)| *used == field).map(|(column, _)| *column)
    }
}
