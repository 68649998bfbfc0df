//! Finds protective fields that were sent under a wrong name, such as `meetingPassword`.
//!
//! Ignoring such a field would leave open what the caller wants to close. It is applied with a warning if its meaning is
//! clear, and refused otherwise. A wrong name never removes a protection: `guestsAllowed: true` stays an unknown field.

use plenary_input::spelling::snake_case;
use serde_json::Value;
use strsim::osa_distance;

use super::values::{as_boolean, is_blank};
use super::{Fields, field_error};

/// The maximum number of fields that are searched, including those of nested objects.
const MAX_FIELDS: usize = 1000;

/// The length in bytes above which a name is no misspelling.
const MAX_NAME_BYTES: usize = 40;

/// Shorter names are one typo away from other words, as `locked` is from `blocked`.
const MIN_LETTERS_FOR_TYPO: usize = 8;

/// Words that don't change what a name is about.
const FILLERS: &str = "meeting room host join entry access is use with enable enabled on require required requires \
    need needs allow allowed protected end to at in days";

/// Words that reverse the meaning of a name.
const NEGATIONS: &str = "no not disable disabled disallow disallowed deny block skip bypass without";

/// The values with which a field protects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Protects {
    WithText,
    When(bool),
}

/// Each protective field, with the names that clearly mean the same, and the words that may be about it.
const PROTECTIVE: [(&str, Protects, &str, &str); 9] = [
    (
        "meeting_password",
        Protects::WithText,
        "password passcode meetingpasscode",
        "password passcode passwd pass pwd pw pin",
    ),
    ("waiting_room_enabled", Protects::When(true), "waitingroom enablewaitingroom", "waiting waitingroom lobby"),
    ("require_host_approval", Protects::When(true), "hostapproval requireapproval", "approval approve"),
    ("guests_allowed", Protects::When(false), "allowguests", "guest guests"),
    ("locked", Protects::When(true), "islocked", "lock locked loked lockd"),
    ("e2ee", Protects::When(true), "e2eeenabled", "e2ee e2e ee2e encrypt encrypted encryption"),
    ("expires_at", Protects::WithText, "", "expire expires expiry expiration"),
    ("dry_run", Protects::When(true), "", "dry"),
    ("watch_link", Protects::When(false), "", "watch link"),
];

impl Protects {
    /// Whether a value may ask for the protection.
    fn is_asked_by(self, value: &Value, is_negated: bool) -> bool {
        let is_off = |text: &str| ["no", "off", "none", "disabled"].iter().any(|off| off.eq_ignore_ascii_case(text));
        let is_on = match value {
            Value::Null | Value::Array(_) => return false,
            Value::String(_) if is_blank(value) => return false,
            Value::Object(inner) => return inner.values().any(|value| self.is_asked_by(value, is_negated)),
            Value::String(_) | Value::Number(_) if self == Self::WithText => true,
            Value::Bool(_) | Value::Number(_) | Value::String(_) => {
                as_boolean(value).unwrap_or_else(|| !value.as_str().is_some_and(is_off))
            }
        };
        (is_on != is_negated) == (self != Self::When(false))
    }

    fn accepts(self, value: &Value) -> bool {
        match self {
            Self::WithText => value.is_string() || value.is_number(),
            Self::When(_) => as_boolean(value).is_some(),
        }
    }
}

/// A field of the request.
struct Sent<'a> {
    /// The object that contains the field, unless it is at the top level.
    parent: Option<&'a str>,
    name: &'a str,
    value: &'a Value,
    letters: String,
    /// The words of the name, without fillers and negations.
    words: Vec<String>,
    is_negated: bool,
}

impl<'a> Sent<'a> {
    fn new(parent: Option<&'a str>, name: &'a str, value: &'a Value) -> Self {
        let snake = snake_case(name);
        let words = || snake.split(['_', ' ', '.']).filter(|word| !word.is_empty());
        let is_in = |list: &str, word: &str| list.split(' ').any(|one| one == word);
        let is_negated = words().any(|word| is_in(NEGATIONS, word));
        let telling = words().filter(|word| !is_in(FILLERS, word) && !is_in(NEGATIONS, word));
        Self {
            parent,
            name,
            value,
            letters: words().collect(),
            words: telling.map(str::to_owned).collect(),
            is_negated,
        }
    }
}

/// Whether a text is one of the names in a list, with at most this many typos.
fn is_near(text: &str, names: &str, typos: usize) -> bool {
    names.split_whitespace().any(|name| {
        let is_comparable = name.len() >= MIN_LETTERS_FOR_TYPO && name.len().abs_diff(text.len()) <= typos;
        text == name || is_comparable && osa_distance(text, name) <= typos
    })
}

impl<'a> Fields<'a> {
    /// Looks for these protective fields under other names. Call it before reading them.
    pub(crate) fn protect(&mut self, names: &[&str]) {
        let Some(sent) = self.sent_fields() else {
            let message = format!("the request has more than {MAX_FIELDS} fields: leave out those that are not known");
            return self.add_error("body", "too_large", message);
        };
        if sent.is_empty() {
            return;
        }
        for (name, protects, synonyms, hints) in PROTECTIVE.into_iter().filter(|(name, ..)| names.contains(name)) {
            let given = self.object.get(name);
            if given.is_some_and(|value| protects.is_asked_by(value, false)) {
                continue;
            }
            let letters = name.replace('_', "");
            let is_named =
                |one: &Sent<'_>, typos| is_near(&one.letters, &letters, typos) || is_near(&one.letters, synonyms, 1);
            let is_hinted =
                |one: &Sent<'_>| !one.words.is_empty() && one.words.iter().all(|word| is_near(word, hints, 1));
            let similar = sent.iter().filter(|one| is_named(one, letters.len() / 4) || is_hinted(one));
            let found: Vec<_> = similar.filter(|one| protects.is_asked_by(one.value, one.is_negated)).collect();
            let Some(first) = found.first() else { continue };
            let is_clear = first.parent.is_none() && is_named(first, 1) && protects.accepts(first.value);
            let path = first.parent.map_or_else(|| first.name.to_owned(), |parent| format!("{parent}.{}", first.name));
            if is_clear && given.is_none() && found.iter().all(|other| other.value == first.value) {
                self.aliases.insert(name, first.name);
                self.known.borrow_mut().insert(path.clone());
                let message = format!("`{path}` is not a known field and was read as `{name}`: rename it");
                self.unknown.push(field_error(path, "unknown_field", message));
            } else {
                let message = format!(
                    "`{path}` is not a known field and would protect nothing: set `{name}` instead, or leave it out"
                );
                self.add_error(&path, "unknown_field", message);
            }
        }
    }

    /// The fields of the first two levels, except for described ones and an application's own metadata. `None` if
    /// there are too many.
    fn sent_fields(&self) -> Option<Vec<Sent<'a>>> {
        let all = self.object.iter().flat_map(|(name, value)| {
            let inner = value.as_object().filter(|_| !name.to_ascii_lowercase().contains("meta")).into_iter().flatten();
            std::iter::once((None, name, value)).chain(inner.map(move |(key, value)| (Some(name.as_str()), key, value)))
        });
        let all: Vec<_> = all.take(MAX_FIELDS + 1).collect();
        let short = all.iter().copied().filter(|(_, name, _)| name.len() <= MAX_NAME_BYTES);
        let unknown = short.filter(|(parent, name, _)| parent.is_some() || !self.described.contains(&name.as_str()));
        (all.len() <= MAX_FIELDS).then(|| unknown.map(|(parent, name, value)| Sent::new(parent, name, value)).collect())
    }
}
