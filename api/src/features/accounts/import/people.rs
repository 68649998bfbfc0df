//! Reads the people in a CSV file.

use std::collections::HashMap;

use plenary_directory::model::{ADMIN, words};
use plenary_directory::state::{IMPORT_MAX, InvitedPerson};

use super::columns::Columns;
use super::rows::{self, Row};
use crate::input::address::{self, MAX_LENGTH, Mailbox};
use crate::input::text;

/// The maximum length of a name or a role, in characters.
const MAX_TEXT_LENGTH: usize = 100;

/// The number of rows in which the header is looked for. The rows above it are titles.
const MAX_HEADER_ROW: usize = 20;

/// The content of a file without faults.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct PeopleFile {
    /// The people with the numbers of their rows. A person can be in several rows.
    pub(super) people: Vec<(usize, InvitedPerson)>,
    pub(super) ignored_columns: Vec<String>,
}

/// A reason to refuse a file.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Fault {
    /// `None` if the fault concerns the whole file.
    pub(super) row: Option<usize>,
    /// The cause and the fix.
    pub(super) cause: String,
}

pub(super) fn read(bytes: &[u8], charset: Option<&str>) -> Result<PeopleFile, Vec<Fault>> {
    let of_file = |cause: String| vec![Fault { row: None, cause }];
    let rows = rows::read(bytes, charset).map_err(of_file)?;
    let (header, columns, rows) = split(&rows).map_err(of_file)?;
    // Lists that were joined from several files repeat the header.
    let rows: Vec<&Row> =
        rows.iter().filter(|row| header.is_none_or(|header| header.cells().ne(row.cells()))).collect();
    if rows.len() > IMPORT_MAX {
        let count = rows.len();
        return Err(of_file(format!(
            "the file has {count} rows, and the limit is {IMPORT_MAX}: split it into several files"
        )));
    }
    let (mut people, mut faults) = (Vec::new(), Vec::new());
    for row in rows {
        match person(row, &columns, header) {
            Ok(person) => people.push((row.number, person)),
            Err(cause) => faults.push(Fault { row: Some(row.number), cause }),
        }
    }
    faults.extend(conflicts(&people));
    faults.sort_by_key(|fault| fault.row);
    let headings = header.into_iter().flat_map(|header| header.cells().enumerate());
    let ignored = headings.filter(|(column, heading)| !columns.uses(*column) && !heading.is_empty());
    let ignored_columns = ignored.map(|(_, heading)| heading.to_owned()).collect();
    if faults.is_empty() { Ok(PeopleFile { people, ignored_columns }) } else { Err(faults) }
}

/// Finds the header, the columns and the rows with people.
fn split(rows: &[Row]) -> Result<(Option<&Row>, Columns, &[Row]), String> {
    let Some(first) = rows.iter().position(Row::has_at_sign) else {
        return Err("the file has no email addresses: add a column Email with the address of each person".to_owned());
    };
    // If a title happens to look like a heading, the real header has more known headings.
    let candidates = rows.iter().enumerate().take(MAX_HEADER_ROW).filter(|(_, row)| !row.has_at_sign());
    let headers =
        candidates.filter_map(|(at, row)| Some((row, Columns::of_header(row, &rows[at + 1..])?, &rows[at + 1..])));
    // A title may contain an address, but a row of people above the header would be lost.
    let is_title = |row: &Row| row.cells().all(|cell| address::read_one(cell).is_none());
    let headers = headers.filter(|(header, ..)| rows.iter().take_while(|row| row.number < header.number).all(is_title));
    let known =
        |header: &Row, columns: &Columns| (0..header.cells().len()).filter(|column| columns.uses(*column)).count();
    if let Some((header, columns, rows)) = headers.rev().max_by_key(|(header, columns, _)| known(header, columns)) {
        return Ok((Some(header), columns, rows));
    }
    // Rows with one cell above the first address are titles. Other rows are people whose address is missing.
    let is_title = |row: &&Row| row.cells().filter(|cell| !cell.is_empty()).count() == 1;
    let rows = &rows[rows[..first].iter().take_while(is_title).count()..];
    Ok((None, Columns::of_content(rows)?, rows))
}

fn person(row: &Row, columns: &Columns, header: Option<&Row>) -> Result<InvitedPerson, String> {
    if row.swallows_rows {
        return Err("a quotation mark is not closed: add the second one, or delete it".to_owned());
    }
    if header.is_some_and(|header| row.cells().skip(header.cells().len()).any(|cell| !cell.is_empty())) {
        let fix = "put quotation marks around a name that contains a comma, or add the missing heading";
        return Err(format!("it has more cells than the header: {fix}"));
    }
    let Mailbox { name: name_in_address, address: email } = mailbox(row.cell(columns.address))?;
    let parts: Vec<&str> =
        columns.name.iter().map(|column| row.cell(*column)).filter(|part| !part.is_empty()).collect();
    let other = columns.other_name.map_or("", |column| row.cell(column));
    let name = [&parts.join(" "), other, &name_in_address].into_iter().find(|name| !name.is_empty()).map(str::to_owned);
    let user_type = columns.role.map(|column| row.cell(column)).filter(|role| !role.is_empty()).map(user_type);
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

fn mailbox(cell: &str) -> Result<Mailbox, String> {
    if cell.is_empty() {
        return Err("the email address is missing: add it, or delete the row".to_owned());
    }
    address::read_one(cell).filter(|mailbox| mailbox.address.chars().count() <= MAX_LENGTH).ok_or_else(|| {
        let shown: String = cell.chars().take(MAX_TEXT_LENGTH).collect();
        format!("{shown:?} is not an email address: write one address, such as ada@example.org, or delete the row")
    })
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
