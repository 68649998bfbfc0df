//! Finds the columns with addresses, names and roles, by their headings or else by their content.

use plenary_directory::model::words;

use super::rows::Row;

// The headings are folded and have no spaces or punctuation. Earlier ones win if a file has several of them.
const ADDRESS: &str = "email emailaddress emailadresse mail mailaddress mailadresse primaryemail email1value workemail \
    useremail memberemail studentemail emails courriel adresseemail correo correoelectronico userprincipalname \
    benutzerprinzipalname upn username benutzername address adresse";
const FULL_NAME: &str = "displayname anzeigename fullname vollstandigername vorundnachname name membername \
    studentname nomcomplet nom nombre";
const FIRST_NAME: &str = "firstname givenname forename first vorname vornamen rufname prenom nombre";
const LAST_NAME: &str = "lastname surname familyname last nachname familienname zuname apellido apellidos";
/// Beside a column of first names, these headings mean the last name.
const NAME_BESIDE_FIRST_NAME: &str = "name nom";
const ROLE: &str = "role rolle userrole benutzerrolle roles rollen role1 usertype benutzertyp accounttype type typ rol";

/// The number of bytes of a heading that are compared.
const MAX_HEADING_BYTES: usize = 200;

/// The positions of the columns that an import uses.
#[derive(Debug, Default)]
pub(super) struct Columns {
    pub(super) address: usize,
    /// The columns whose cells make up the name, in that order.
    pub(super) name: Vec<usize>,
    /// The column with the whole name, for rows in which `name` is empty.
    pub(super) other_name: Option<usize>,
    pub(super) role: Option<usize>,
}

impl Columns {
    /// Reads a row of headings. `None` if it has no heading that is known. The column of addresses needs no known
    /// heading, since `rows` reveal it.
    pub(super) fn of_header(header: &Row, rows: &[Row]) -> Option<Self> {
        let find = |headings| columns_named(header, headings).next();
        let has_addresses = |column: &usize| rows.iter().any(|row| row.cell(*column).contains('@'));
        let (first, last) = (find(FIRST_NAME), find(LAST_NAME));
        let last = last.or_else(|| find(NAME_BESIDE_FIRST_NAME).filter(|_| first.is_some()));
        let full = find(FULL_NAME).filter(|full| last.is_none() || ![first, last].contains(&Some(*full)));
        let parts = [first, last].into_iter().flatten().collect();
        let (name, other_name) = match full {
            Some(full) if first.is_none() || last.is_none() => (vec![full], None),
            full => (parts, full),
        };
        let role = find(ROLE);
        let is_known = role.is_some() || !name.is_empty();
        let by_content = || (0..header.cells().len()).find(has_addresses).filter(|_| is_known);
        let address =
            columns_named(header, ADDRESS).find(has_addresses).or_else(by_content).or_else(|| find(ADDRESS))?;
        Some(Self { address, name, other_name, role })
    }

    /// Infers the columns of a file without headings. Its columns are the address, the name and the role; or the name
    /// in one or two columns, the address and the role.
    ///
    /// # Errors
    /// Why the columns are ambiguous.
    pub(super) fn of_content(rows: &[Row]) -> Result<Self, String> {
        let width = rows.iter().map(|row| row.cells().len()).max().unwrap_or(0);
        let used: Vec<usize> =
            (0..width).filter(|column| rows.iter().any(|row| !row.cell(*column).is_empty())).collect();
        let addresses = |column: &usize| rows.iter().filter(|row| row.cell(*column).contains('@')).count();
        let address = used.iter().copied().rev().max_by_key(addresses).unwrap_or(0);
        let (before, after): (Vec<usize>, Vec<usize>) =
            used.into_iter().filter(|column| *column != address).partition(|column| *column < address);
        let has = |column: usize, is_it: fn(&str) -> bool| rows.iter().any(|row| is_it(row.cell(column)));
        let (name, role) = match (&before[..], &after[..]) {
            ([], [] | [_]) => (after, None),
            // Single words are more likely to be first and last names than names and roles.
            ([], &[name, role]) if has(name, |cell| cell.contains(' ')) => (vec![name], Some(role)),
            ([_] | [_, _], [] | [_]) => (before, after.first().copied()),
            _ => return Err(ambiguous()),
        };
        let is_number = |cell: &str| cell.starts_with(|letter: char| letter.is_ascii_digit());
        if name.iter().chain(&role).any(|column| has(*column, is_number)) {
            return Err(ambiguous());
        }
        Ok(Self { address, name, other_name: None, role })
    }

    pub(super) fn uses(&self, column: usize) -> bool {
        column == self.address || self.name.contains(&column) || [self.other_name, self.role].contains(&Some(column))
    }
}

fn ambiguous() -> String {
    "the meaning of the columns is not clear: add a first row with the headings Email, Name and Role".to_owned()
}

/// The columns that have one of these headings, in the order of the headings.
fn columns_named(header: &Row, headings: &'static str) -> impl Iterator<Item = usize> {
    let spellings: Vec<Vec<String>> = header.cells().map(spellings).collect();
    headings.split(' ').filter_map(move |heading| spellings.iter().position(|all| all.iter().any(|one| one == heading)))
}

/// The folded parts of a heading. Google and Microsoft add remarks in brackets: `Name [displayName] Required`.
fn spellings(heading: &str) -> Vec<String> {
    let heading = &heading[..heading.floor_char_boundary(MAX_HEADING_BYTES)];
    heading.split(['[', ']', '(', ')']).take(2).map(|part| words(part).concat()).collect()
}
