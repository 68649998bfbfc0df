//! The numbers and the code with which people join a meeting by telephone. Callers enter through
//! [`crate::transports::telephone`].

mod errors;
pub(crate) mod routes;
pub(crate) mod view;

use crate::app::App;
use crate::http::problem::{Code, Problem};

/// Refuses to open a meeting to callers who could not get in.
pub(crate) fn check_enabling(app: &App, is_encrypted: bool, admits_guests: bool) -> Result<(), Problem> {
    let message = if app.settings.telephone_numbers.is_empty() {
        "this server has no telephone number: ask your administrator to set up dial-in"
    } else if is_encrypted {
        "a telephone can't encrypt end to end: turn off `e2ee` or `telephone_enabled`"
    } else if !admits_guests {
        "people who call join as guests: set `guests_allowed`"
    } else {
        return Ok(());
    };
    Err(Problem::of_field(Code::ValidationFailed, "telephone_enabled", "not_allowed", message))
}
