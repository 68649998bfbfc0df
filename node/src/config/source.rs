//! Collects the raw values from the configuration file and the environment.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io::ErrorKind;
use std::path::Path;
use std::sync::Arc;

use plenary_input::encoding::utf_16_lossy;
use plenary_input::file::is_der_certificate;

use super::names;
use super::text::Text;
use super::tree::{Entry, Place, Value, file_path};
use crate::data_folder;

/// The prefix of variables that set keys: `PLENARY__HTTP__LISTEN` sets `http.listen`.
const PREFIX: &str = "PLENARY__";

/// Names the file with the trusted root certificates.
const ROOTS_VARIABLE: &str = "SSL_CERT_FILE";

/// The name of the variable that sets a key.
pub(super) fn variable(key: &str) -> String {
    format!("{PREFIX}{}", key.replace('.', "__").to_uppercase())
}

/// Returns all keys that are set, and warnings about variables that match no key.
///
/// # Errors
/// A problem with the file or a variable, and how to correct it.
pub(super) fn gather(
    file: Option<&Path>,
    variables: impl IntoIterator<Item = (OsString, OsString)>,
) -> Result<(Entry, Vec<String>), String> {
    let mut root = match file {
        Some(path) => read_file(&file_path(path))?,
        None => Entry::new(Value::Table(BTreeMap::new()), Place::Variable(Arc::from("the environment"))),
    };
    // Sorted, so that a section comes before its keys and the entries of a list are in order.
    let mut variables: Vec<(OsString, OsString)> = variables.into_iter().collect();
    variables.sort_by_cached_key(|(name, _)| {
        let name = name.to_string_lossy().to_uppercase();
        name.split("__").map(|part| (part.parse::<usize>().ok(), part.to_owned())).collect::<Vec<_>>()
    });
    let mut warnings = Vec::new();
    for (name, text) in variables {
        let Some(name) = name.to_str() else { continue };
        if name == ROOTS_VARIABLE {
            warnings.extend(check_roots(Path::new(&text)));
        }
        let upper = name.to_uppercase();
        let Some(key) = upper.strip_prefix(PREFIX) else {
            warnings.extend(names::misspelt(name));
            continue;
        };
        let text = text.into_string().map_err(|_| format!("{name}: the value is not UTF-8"))?;
        let key = key.to_lowercase();
        let place = Place::Variable(Arc::from(name));
        let keys: Vec<&str> = key.split("__").collect();
        root.set(&keys, text, &place).map_err(|problem| format!("{name}: {problem}"))?;
    }
    Ok((root, warnings))
}

/// The TLS libraries read this file themselves, and silently skip certificates in DER or UTF-16, or after a byte-order
/// mark.
fn check_roots(path: &Path) -> Option<String> {
    let bytes = std::fs::read(path).ok()?;
    let fix = if is_der_certificate(&bytes) {
        "convert it to PEM with `openssl x509 -inform DER`"
    } else if utf_16_lossy(&bytes).is_some() || String::from_utf8_lossy(&bytes).contains("\u{feff}-----BEGIN") {
        "save it as UTF-8 without a byte-order mark"
    } else {
        return None;
    };
    Some(format!("{ROOTS_VARIABLE}: certificates in {} are ignored: {fix}", path.display()))
}

fn read_file(path: &Path) -> Result<Entry, String> {
    let shown = path.display();
    let bytes = std::fs::read(path).map_err(|error| {
        let kind = error.kind();
        if kind == ErrorKind::NotFound {
            format!("{shown}: there is no such file; `plenary node --print-config > {shown}` creates it")
        } else if kind == ErrorKind::IsADirectory {
            format!("{shown} is a folder: give the path of the file, such as {shown}/plenary.toml")
        } else if kind == ErrorKind::PermissionDenied {
            data_folder::denied(path)
        } else {
            format!("{shown}: {error}")
        }
    })?;
    Entry::parse(path, &Text::decode(&bytes))
}
