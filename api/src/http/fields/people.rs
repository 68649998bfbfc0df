//! Reads fields that identify people, by user id or email address.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::Fields;
use crate::input::address::{self, MAX_LENGTH, Mailbox};
use crate::input::text;

/// The hint in error messages.
const EXAMPLE: &str = "send a plain email address, such as ada@example.org";

/// The maximum number of at signs in the lists of one request. Pasted lists have duplicates, and addresses as names.
const MAX_AT_SIGNS: usize = 5000;

/// Reads a person from an object with `email` or `user_id`.
fn person(fields: &mut Fields<'_>) -> Option<Mailbox> {
    let (mailbox, id) = (fields.mailbox("email"), fields.foreign_id("user_id", 1..=MAX_LENGTH));
    if mailbox.is_none() && id.is_none() && !fields.has_error("email") && !fields.has_error("user_id") {
        fields.add_error("user_id", "required", "`user_id` or `email` is required");
    }
    // A search returns `mailto:` ids for people who have not created their account yet.
    let mailbox = mailbox.or_else(|| address::read_one(id.as_ref()?.strip_prefix("mailto:")?));
    mailbox.or_else(|| Some(Mailbox { name: id?, address: String::new() }))
}

impl<'a> Fields<'a> {
    /// Reads an email address, optionally with a display name.
    pub(crate) fn mailbox(&mut self, name: &str) -> Option<Mailbox> {
        if self.add_schema(name, || json!({"type": "string", "minLength": 3, "maxLength": MAX_LENGTH})) {
            return None;
        }
        let value = self.filled_value(name)?;
        let text = self.as_text(name, value)?;
        let mailbox = address::read_one(&text).filter(|mailbox| mailbox.address.chars().count() <= MAX_LENGTH);
        if mailbox.is_none() {
            self.add_error(name, "unknown_value", format!("`{name}` is not a single valid address: {EXAMPLE}"));
        }
        mailbox
    }

    /// Reads an array of user ids and email addresses. One string can contain several addresses.
    pub(crate) fn people(&mut self, name: &str, max_items: usize) -> Option<Vec<String>> {
        let people = self.list(name, max_items, |fields, path, item| {
            if fields.add_schema(path, || super::text_schema(&(1..=MAX_LENGTH))) {
                return None;
            }
            if item.is_object() {
                return fields.nested(path, item, person).flatten().map(|person| vec![person]);
            }
            fields.people_in(path, item)
        })?;
        let (mut all, mut seen) = (Vec::new(), BTreeSet::new());
        for person in people.into_iter().flatten() {
            let named = if person.address.is_empty() { person.name } else { person.address };
            // Duplicates in a pasted list are invited only once.
            if seen.insert(named.clone()) {
                all.push(named);
            }
        }
        if all.len() > max_items {
            self.add_error(name, "out_of_range", format!("`{name}` may have at most {max_items} people"));
            return None;
        }
        Some(all)
    }

    /// Reads the people in one string: email addresses, or a user id, which is returned as a mailbox with only a
    /// `name`.
    pub(crate) fn people_in(&mut self, path: &str, item: &'a Value) -> Option<Vec<Mailbox>> {
        let Value::String(written) = item else {
            let name = self.foreign_id_at(path, item)?;
            return Some(vec![Mailbox { name, address: String::new() }]);
        };
        self.at_signs += written.matches('@').take(MAX_AT_SIGNS + 1).count();
        if self.at_signs > MAX_AT_SIGNS {
            self.add_error(path, "out_of_range", format!("`{path}` has too many addresses: send fewer at a time"));
            return None;
        }
        if !written.contains('@') {
            let name = self.text_at(path, item, &(1..=MAX_LENGTH))?;
            return Some(vec![Mailbox { name, address: String::new() }]);
        }
        let id = text::line(written);
        let is_id = id.starts_with('@') && !id.contains([' ', '<', ',', ';']);
        let people =
            if is_id { Ok(vec![Mailbox { name: id.clone(), address: String::new() }]) } else { address::read(written) };
        let people = match people {
            // Keep the exact spelling: the string may be a user id that looks like an address, and ids match exactly.
            Ok(people) if matches!(&people[..], [only] if only.address.eq_ignore_ascii_case(&id)) => {
                vec![Mailbox { name: String::new(), address: id }]
            }
            Ok(people) => people,
            Err(part) => {
                let message = format!("`{path}` contains {part:?}, which is not a valid address: {EXAMPLE}");
                self.add_error(path, "unknown_value", message);
                return None;
            }
        };
        for Mailbox { name, address } in &people {
            let named = if address.is_empty() { name } else { address };
            if let Some(fault) = super::text_error(path, named, &(1..=MAX_LENGTH)) {
                self.add_error(path, "out_of_range", fault);
                return None;
            }
        }
        Some(people)
    }
}
