//! Times in the notations that people and programs write.

use plenary_api::fuzzing::read_time;

/// A time that is accepted can be sent again in the form in which responses have it.
pub fn time(data: &[u8]) {
    let Some(time) = read_time(&String::from_utf8_lossy(data)) else { return };
    assert_eq!(read_time(&time.to_string()), Some(time), "{time}");
}
