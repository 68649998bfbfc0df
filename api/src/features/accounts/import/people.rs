//! Reads the people in a CSV file.

use std::collections::HashMap;

use plenary_directory::model::{ADMIN, words};
use plenary_directory::state::{IMPORT_MAX, InvitedPerson};
use schemars::JsonSchema;
use serde::Serialize;

use super::columns::{Columns, Headings, ImportField};
use super::layout::Layout;
use super::rows::{self, Row};
use crate::input::address::{self, MAX_LENGTH, Mailbox};
use crate::input::text;

/// The maximum length of a name or a role, in characters.
const MAX_TEXT_LENGTH: usize = 100;

/// Marks the principal name of a guest in Microsoft's exports, such as `ada_example.org#EXT#@north.onmicrosoft.com`. It
/// is no mailbox, and not always made from the guest's present address.
const GUEST_MARK: &str = "#EXT#@";

/// The content of a file.
#[derive(Debug, Default)]
pub(super) struct PeopleFile {
    /// The people with the numbers of their rows. A person can be in several rows.
    pub(super) people: Vec<(usize, InvitedPerson)>,
    pub(super) skipped: Vec<SkippedRow>,
    pub(super) columns: Vec<ImportColumn>,
    pub(super) ignored_columns: Vec<String>,
    /// The file can be imported only if there are none.
    pub(super) faults: Vec<Fault>,
}

/// A column of an imported file.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct ImportColumn {
    /// The heading, or else the first value. Empty if the whole column is.
    pub(super) label: String,
    pub(super) field: ImportField,
}

/// A row of an imported file that names nobody to invite.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct SkippedRow {
    /// The number of the row, as spreadsheet programs show it.
    pub(super) row: usize,
    pub(super) email: Option<String>,
    pub(super) name: Option<String>,
    pub(super) reason: SkipReason,
}

/// Why an import skips a row. `inactive`: the file says that the person is suspended or has left. `no_email`: the row
/// has no address. `guest_without_email`: it has only the sign-in name of a guest in Microsoft 365.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum SkipReason {
    Inactive,
    NoEmail,
    GuestWithoutEmail,
}

/// A reason to refuse a file.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Fault {
    /// `None` if the fault concerns the whole file.
    pub(super) row: Option<usize>,
    /// The cause and the fix.
    pub(super) cause: String,
}

impl Fault {
    pub(super) const fn of_file(cause: String) -> Self {
        Self { row: None, cause }
    }
}

/// Reads a decoded file. `chosen` replaces the fields that the headings suggest.
///
/// # Errors
/// If the text is no table with addresses.
pub(super) fn read(text: &str, chosen: Option<Vec<ImportField>>) -> Result<PeopleFile, Fault> {
    let rows = rows::read(text).map_err(Fault::of_file)?;
    let mut layout = Layout::of(&rows).ok_or_else(|| {
        Fault::of_file("the file has no email addresses: add a column Email with the address of each person".to_owned())
    })?;
    if let Some(mut chosen) = chosen {
        chosen.resize(layout.fields.len(), ImportField::Ignored);
        (layout.fields, layout.is_ambiguous) = (chosen, false);
    }
    let mut file = PeopleFile::with_columns(&layout);
    if layout.is_ambiguous {
        let fix = "choose what each contains, or add a first row with the headings Email, Name and Role";
        file.faults.push(Fault::of_file(format!("the meaning of the columns is not clear: {fix}")));
    } else if layout.fields.contains(&ImportField::Email) {
        file.add_rows(&layout);
    } else {
        file.faults.push(Fault::of_file("no column is chosen for the email addresses: choose one".to_owned()));
    }
    Ok(file)
}

impl PeopleFile {
    fn with_columns(&Layout { header, rows, ref fields, .. }: &Layout<'_>) -> Self {
        let mut file = Self::default();
        for (column, field) in fields.iter().copied().enumerate() {
            let label = header.into_iter().chain(rows).map(|row| row.cell(column)).find(|cell| !cell.is_empty());
            file.columns.push(ImportColumn { label: shown(label.unwrap_or_default()), field });
            let heading = header.map(|header| header.cell(column)).filter(|heading| !heading.is_empty());
            file.ignored_columns.extend(heading.filter(|_| field == ImportField::Ignored).map(str::to_owned));
        }
        file
    }

    fn add_rows(&mut self, &Layout { header, rows, ref fields, .. }: &Layout<'_>) {
        let columns = Columns::new(fields, &header.map(Headings::of).unwrap_or_default());
        // Lists that were joined from several files repeat the header.
        for row in rows.iter().filter(|row| header.is_none_or(|header| header.cells().ne(row.cells()))) {
            if let Err(cause) = check_cells(row, header).and_then(|()| self.add_row(row, &columns)) {
                self.faults.push(Fault { row: Some(row.number), cause });
            }
        }
        self.faults.extend(conflicts(&self.people));
        if self.people.len() > IMPORT_MAX {
            let (count, fix) = (std::mem::take(&mut self.people).len(), "split it into several files");
            self.faults
                .push(Fault::of_file(format!("the file has {count} people, and the limit is {IMPORT_MAX}: {fix}")));
        }
        self.faults.sort_by_key(|fault| fault.row);
    }

    fn add_row(&mut self, row: &Row, columns: &Columns) -> Result<(), String> {
        let (address, name) = (address_cell(columns.cells(row, ImportField::Email)), name(row, columns));
        match if columns.is_inactive(row) { Err(SkipReason::Inactive) } else { address } {
            Ok(cell) => {
                let role = columns.cells(row, ImportField::Role).next();
                self.people.push((row.number, person(cell, name, role)?));
            }
            Err(reason) => {
                let (email, name) = (address.ok().map(shown), name.as_deref().map(shown));
                self.skipped.push(SkippedRow { row: row.number, email, name, reason });
            }
        }
        Ok(())
    }
}

fn check_cells(row: &Row, header: Option<&Row>) -> Result<(), String> {
    if row.swallows_rows {
        return Err("a quotation mark is not closed: add the second one, or delete it".to_owned());
    }
    if header.is_some_and(|header| row.cells().skip(header.cells().len()).any(|cell| !cell.is_empty())) {
        let fix = "put quotation marks around a name that contains a comma, or add the missing heading";
        return Err(format!("it has more cells than the header: {fix}"));
    }
    Ok(())
}

/// The first of these cells that should be the person's address.
fn address_cell<'r>(cells: impl Iterator<Item = &'r str>) -> Result<&'r str, SkipReason> {
    let mut reason = SkipReason::NoEmail;
    // People type a dash or a question mark where they have no address.
    for cell in cells.filter(|cell| cell.contains(char::is_alphanumeric)) {
        let cell = primary_proxy_address(cell).unwrap_or(cell);
        if cell.to_ascii_uppercase().contains(GUEST_MARK) {
            reason = SkipReason::GuestWithoutEmail;
        } else if reason == SkipReason::NoEmail || address::read_one(cell).is_some() {
            return Ok(cell);
        }
    }
    Err(reason)
}

/// Exchange marks the primary address with upper case: `smtp:old@example.org+SMTP:ada@example.org`.
fn primary_proxy_address(cell: &str) -> Option<&str> {
    let (_, rest) = cell.split_once("SMTP:")?;
    let domain = rest.find('@')?;
    Some(rest[domain..].find(['+', ';', ',', ' ']).map_or(rest, |end| &rest[..domain + end]))
}

/// The first and last name, or else the full name.
fn name(row: &Row, columns: &Columns) -> Option<String> {
    let [first, last, full] = [ImportField::FirstName, ImportField::LastName, ImportField::Name]
        .map(|field| columns.cells(row, field).collect::<Vec<_>>().join(" "));
    // Chinese, Japanese and Korean names begin with the family name.
    let is_han_or_hangul = |letter| matches!(letter, '\u{3400}'..='\u{9fff}' | '\u{ac00}'..='\u{d7a3}');
    let parts = if last.starts_with(is_han_or_hangul) { [last, first] } else { [first, last] };
    let is_partial = parts.iter().any(String::is_empty);
    let name = if is_partial && !full.is_empty() { full } else { parts.join(" ").trim().to_owned() };
    Some(name).filter(|name| !name.is_empty())
}

fn person(cell: &str, name: Option<String>, role: Option<&str>) -> Result<InvitedPerson, String> {
    let mailbox = address::read_one(cell).filter(|mailbox| mailbox.address.chars().count() <= MAX_LENGTH);
    let Mailbox { name: name_in_address, address: email } = mailbox.ok_or_else(|| {
        let fix = "write one address, such as ada@example.org, or delete the row";
        format!("{:?} is not an email address: {fix}", shown(cell))
    })?;
    let name = name.or_else(|| Some(name_in_address).filter(|name| !name.is_empty()));
    let user_type = role.map(user_type);
    for (what, text) in [("name", &name), ("role", &user_type)] {
        let text = text.as_deref().unwrap_or_default();
        if text.chars().count() > MAX_TEXT_LENGTH {
            return Err(format!("the {what} has more than {MAX_TEXT_LENGTH} characters: shorten it"));
        }
        if text.contains(|letter: char| letter.is_control() || letter == char::REPLACEMENT_CHARACTER) {
            return Err(format!(
                "the {what} {text:?} has a damaged character: correct it, and save the file as CSV UTF-8"
            ));
        }
    }
    Ok(InvitedPerson { email, name, user_type })
}

/// The part of a cell that a response quotes.
fn shown(cell: &str) -> String {
    cell.chars().take(MAX_TEXT_LENGTH).collect()
}

/// The user type for a role. It is in lower case, so that `Teacher` and `teacher` are the same type.
fn user_type(role: &str) -> String {
    if role.len() > text::MAX_SYMBOL_BYTES {
        return role.to_owned();
    }
    let is_admin = matches!(&*words(role).concat(), "admin" | "administrator" | "administratorin");
    if is_admin { ADMIN.to_owned() } else { text::symbol(role).trim_end_matches('.').to_lowercase() }
}

/// The rows that repeat an address with another name or role. Nobody can tell which of the rows is right.
fn conflicts(people: &[(usize, InvitedPerson)]) -> Vec<Fault> {
    let mut firsts: HashMap<String, &(usize, InvitedPerson)> = HashMap::new();
    let conflicts = people.iter().filter_map(|entry @ (row, person)| {
        let (first_row, first) = *firsts.entry(person.email.to_lowercase()).or_insert(entry);
        let differs = first.name != person.name || first.user_type != person.user_type;
        let cause =
            format!("{} is also in row {first_row}, with another name or role: delete one of the rows", person.email);
        differs.then_some(Fault { row: Some(*row), cause })
    });
    conflicts.collect()
}
