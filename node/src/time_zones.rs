//! Reads the system's time zone database.

use std::path::{Path, PathBuf};
use std::{env, fs};

use plenary_calendar::tzdb::Database;

/// Switches to the system's rules if they are newer than the bundled ones. Call this before anything uses a time zone.
pub(crate) fn install() {
    // With a damaged database, the bundled rules apply, and `plenary doctor` names the file.
    if let Ok(Some(database)) = newer_on_system() {
        database.install();
    }
}

/// The system's database, if there is one that is newer than the bundled one.
pub(crate) fn newer_on_system() -> Result<Option<Database>, String> {
    // The C library reads the same variable (tzset(3)).
    let folder = env::var_os("TZDIR").filter(|folder| !folder.is_empty());
    newer_in(&folder.map_or_else(|| "/usr/share/zoneinfo".into(), PathBuf::from))
}

fn newer_in(folder: &Path) -> Result<Option<Database>, String> {
    let Ok(listing) = fs::read_to_string(folder.join("tzdata.zi")) else { return Ok(None) };
    let database = Database::of_system(&listing, |name| fs::read(folder.join(name)).ok());
    database.map_err(|error| format!("in {}, {error}", folder.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_may_have_no_database_a_newer_one_or_a_damaged_one() {
        let folder = tempfile::tempdir().unwrap();
        let version = || newer_in(folder.path()).map(|found| found.map(|database| database.version().to_owned()));
        assert_eq!(version(), Ok(None));
        fs::write(folder.path().join("tzdata.zi"), "# version 2999a\nZ CET 1 - CET\n").unwrap();
        assert_eq!(version(), Ok(Some("2999a".to_owned())));
        fs::write(folder.path().join("CET"), "TZif").unwrap();
        assert!(version().unwrap_err().starts_with(&format!("in {}, the file of CET", folder.path().display())));
    }
}
