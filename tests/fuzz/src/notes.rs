//! An update of shared notes: how it is read, stored, erased and exported.

use plenary_api::fuzzing::export_notes;

/// Checks that nothing is left of an update's text once its author is erased.
pub fn notes(data: &[u8]) {
    if let Some([_, erased]) = export_notes(data) {
        assert_eq!(erased, "");
    }
}
