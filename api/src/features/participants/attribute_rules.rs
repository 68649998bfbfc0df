//! Checks the attributes that clients want to set.

use std::collections::BTreeMap;

use plenary_directory::state::ATTRIBUTES_BYTES_MAX;
use plenary_protocol::FieldError;

use crate::http::fields::text_error;

/// Checks new attributes for invalid characters, empty names, and the size limit per participant.
pub(crate) fn check(changes: &BTreeMap<String, Option<String>>) -> Result<(), FieldError> {
    let error = |path: &str, code: &str, message| FieldError { path: path.to_owned(), code: code.to_owned(), message };
    for (name, value) in changes {
        if let Some(fault) = text_error("name", name, &(1..=ATTRIBUTES_BYTES_MAX)) {
            return Err(error("attributes", "invalid", format!("in `attributes`, each {fault}")));
        }
        let path = format!("attributes.{name}");
        if let Some(message) = text_error(&path, value.as_deref().unwrap_or_default(), &(0..=ATTRIBUTES_BYTES_MAX)) {
            return Err(error(&path, "invalid", message));
        }
    }
    let bytes: usize = changes.iter().map(|(name, value)| name.len() + value.as_ref().map_or(0, String::len)).sum();
    if bytes > ATTRIBUTES_BYTES_MAX {
        let message = format!("`attributes` may have at most {ATTRIBUTES_BYTES_MAX} bytes, names and values together");
        return Err(error("attributes", "out_of_range", message));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn path_of(name: &str, value: Option<&str>) -> Option<String> {
        check(&[(name.to_owned(), value.map(str::to_owned))].into()).err().map(|error| error.path)
    }

    #[test]
    fn invalid_attributes_are_found() {
        assert_eq!(path_of("seat", Some("12 b, Straße\n2nd floor")), None);
        assert_eq!(path_of("seat", None), None);
        assert_eq!(path_of("seat", Some("")), None);
        assert_eq!(path_of(" ", Some("12")).as_deref(), Some("attributes"));
        assert_eq!(path_of("a\0b", Some("12")).as_deref(), Some("attributes"));
        assert_eq!(path_of("seat", Some("\u{1b}[2J")).as_deref(), Some("attributes.seat"));
        // Each of these characters takes two bytes.
        assert_eq!(path_of("seat", Some(&"ä".repeat(ATTRIBUTES_BYTES_MAX / 2))).as_deref(), Some("attributes"));
    }

    #[test]
    fn an_invalid_name_gets_its_own_cause() {
        let message = |name: &str| check(&[(name.to_owned(), None)].into()).unwrap_err().message;
        assert_eq!(message("a\0b"), "in `attributes`, each `name` must not contain control characters");
        assert!(message(" ").starts_with("in `attributes`, each `name` must be 1 to"));
    }
}
