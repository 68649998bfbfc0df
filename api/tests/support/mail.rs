//! Emails as their recipients get them. The outbox hides their links and codes.

use plenary_api::auth::CodeKey;
use plenary_api::features::mail::{RenderedEmail, Writer};
use plenary_directory::directory::Directory as _;
use serde_json::{Value, json};

use super::World;

/// The emails of a tenant, newest first, in the form of `mail` in the outbox.
pub(crate) fn letters_of(world: &World, tenant: &str) -> Vec<Value> {
    let (state, settings, codes) =
        (world.directory.read_local(), &world.settings, CodeKey::new(&world.settings.secret));
    let writer = Writer {
        address: "https://meet.example.org",
        sender: &settings.sender,
        tokens: &world.tokens,
        codes: &codes,
        telephone_numbers: &settings.telephone_numbers,
    };
    let tenant = tenant.parse().expect("a tenant");
    let letters = state.mails(&tenant).rev().filter_map(|mail| writer.letter_to_send(&state, mail));
    let view = |RenderedEmail { to, subject, text, html, calendar, .. }| json!({"to": to, "subject": subject, "text": text, "html": html, "calendar": calendar.map(|(_, text)| text)});
    letters.map(view).collect()
}

/// The emails of the usual tenant.
pub(crate) fn letters(world: &World) -> Vec<Value> {
    letters_of(world, "campus_123")
}

/// The token in an email's personal link.
pub(crate) fn personal_link(letter: &Value) -> Option<String> {
    let (_, rest) = letter["text"].as_str()?.split_once("#invitation=")?;
    rest.split_whitespace().next().map(str::to_owned)
}
