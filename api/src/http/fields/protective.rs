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

/// Words for an object that only groups settings. The fields of any other object, such as `recording_config`, are about
/// that object.
const GROUPS: &str = "settings options config configuration features properties security privacy permissions data";

/// Values that report a state and ask for nothing, as in `approval: "pending"`.
const STATES: &str = "pending approved accepted rejected declined unknown";

/// Names that describe the caller, although they have only the words of a protective field.
const UNRELATED: &str = "isguest";

/// The values with which a field protects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Protects {
    WithText,
    When(bool),
    WithSwitchOff,
    Unless(&'static str),
}

/// A field that must not be ignored under a wrong name. Read it with [`Fields::protective`].
#[derive(Debug, Clone, Copy)]
pub(crate) struct Protective {
    name: &'static str,
    protects: Protects,
    synonyms: &'static str,
    hints: &'static str,
}

impl Protective {
    /// The end of an invitation, a key or a share.
    pub(crate) const EXPIRES_AT: Self = Self::with_text("expires_at").hints("expire expires expiry expiration");

    const fn new(name: &'static str, protects: Protects) -> Self {
        Self { name, protects, synonyms: "", hints: "" }
    }

    /// A field that protects with any text or number.
    pub(crate) const fn with_text(name: &'static str) -> Self {
        Self::new(name, Protects::WithText)
    }

    /// A boolean, or an object of booleans, that protects with this value.
    pub(crate) const fn when(name: &'static str, value: bool) -> Self {
        Self::new(name, Protects::When(value))
    }

    /// An object of booleans that protect by being false.
    pub(crate) const fn switches(name: &'static str) -> Self {
        Self::new(name, Protects::WithSwitchOff)
    }

    /// A choice that may protect with any label but `open`. It may also loosen, so a wrong name is never applied.
    pub(crate) const fn unless(name: &'static str, open: &'static str) -> Self {
        Self::new(name, Protects::Unless(open))
    }

    /// A field that may protect with any value, even an empty list. A wrong name is never applied.
    pub(crate) const fn always(name: &'static str) -> Self {
        Self::unless(name, "")
    }

    /// Sets the names that clearly mean the same, without their underscores and separated by spaces.
    pub(crate) const fn synonyms(self, synonyms: &'static str) -> Self {
        Self { synonyms, ..self }
    }

    /// Sets the words that may be about the field, separated by spaces. Without them, only typos are found.
    pub(crate) const fn hints(self, hints: &'static str) -> Self {
        Self { hints, ..self }
    }

    /// Whether a field may be this one. `letters` is the right name without its underscores.
    fn resembles(self, letters: &str, one: &Sent<'_>) -> bool {
        if self.hints.is_empty() {
            let typos = if one.parent.is_some() { 0 } else { 1 + usize::from(letters.len() >= MIN_LETTERS_FOR_TYPO) };
            return osa_distance(&one.letters, letters) <= typos && one.is_a_setting();
        }
        let is_hinted = || !one.words.is_empty() && one.words.iter().all(|word| is_near(word, self.hints, 1));
        self.is_named_by(letters, one, letters.len() / 4) || is_hinted() && one.is_a_setting() && !one.is_a_fact()
    }

    fn is_named_by(self, letters: &str, one: &Sent<'_>, typos: usize) -> bool {
        is_near(&one.letters, letters, typos) || is_near(&one.letters, self.synonyms, 1)
    }
}

impl Protects {
    /// Whether a value may ask for the protection.
    fn is_asked_by(self, value: &Value, is_negated: bool) -> bool {
        if self == Self::WithSwitchOff {
            return value.is_object() && Self::When(false).is_asked_by(value, is_negated);
        }
        if let Self::Unless(open) = self {
            return !value.is_null() && !is_blank(value) && value != open;
        }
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
            Self::Unless(_) | Self::WithSwitchOff => false,
        }
    }
}

/// A field of the request.
#[derive(Debug)]
pub(super) struct Sent<'a> {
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

    /// Whether it is about the request's subject, and not about an object within it.
    fn is_a_setting(&self) -> bool {
        self.parent
            .is_none_or(|parent| snake_case(parent).split('_').all(|word| is_in(GROUPS, word) || is_in(FILLERS, word)))
    }

    /// Whether it states something and asks for nothing, as the count `guests: 0` does.
    fn is_a_fact(&self) -> bool {
        let is_count = self.value == 0 && self.words.contains(&self.letters);
        let is_state =
            self.value.as_str().is_some_and(|text| STATES.split(' ').any(|one| one.eq_ignore_ascii_case(text)));
        is_count || is_state || is_in(UNRELATED, &self.letters)
    }
}

fn is_in(list: &str, word: &str) -> bool {
    list.split(' ').any(|one| one == word)
}

/// Whether a text is one of the names in a list, with at most this many typos.
fn is_near(text: &str, names: &str, typos: usize) -> bool {
    names.split_whitespace().any(|name| {
        let is_comparable = name.len() >= MIN_LETTERS_FOR_TYPO && name.len().abs_diff(text.len()) <= typos;
        text == name || is_comparable && osa_distance(text, name) <= typos
    })
}

impl<'a> Fields<'a> {
    /// Reads a protective field with `read`, which gets its name. Describe the object's fields first, so that none of
    /// them is taken for a misspelling.
    pub(crate) fn protective<T>(&mut self, field: Protective, read: impl FnOnce(&mut Self, &str) -> T) -> T {
        self.find_misspelt(field);
        read(self, field.name)
    }

    fn find_misspelt(&mut self, field: Protective) {
        let sent = self.candidates.take().or_else(|| self.sent_fields()).unwrap_or_else(|| {
            let message = format!("the request has more than {MAX_FIELDS} fields: leave out those that are not known");
            self.add_error("body", "too_large", message);
            Vec::new()
        });
        // An ordinary request has no unknown field, but may have put this one into a known object.
        if !sent.is_empty() && (!field.hints.is_empty() || self.described.len() < self.object.len()) {
            self.apply_or_refuse(field, &sent);
        }
        self.candidates = Some(sent);
    }

    fn apply_or_refuse(&mut self, field: Protective, sent: &[Sent<'a>]) {
        let Protective { name, protects, .. } = field;
        let given = self.object.get(name);
        if given.is_some_and(|value| protects.is_asked_by(value, false)) {
            return;
        }
        let letters = name.replace('_', "");
        let similar = sent.iter().filter(|one| field.resembles(&letters, one));
        let found: Vec<_> = similar.filter(|one| protects.is_asked_by(one.value, one.is_negated)).collect();
        let Some(first) = found.first() else { return };
        let is_clear = first.parent.is_none() && field.is_named_by(&letters, first, 1) && protects.accepts(first.value);
        let path = first.parent.map_or_else(|| first.name.to_owned(), |parent| format!("{parent}.{}", first.name));
        if is_clear && given.is_none() && found.iter().all(|other| other.value == first.value) {
            self.aliases.insert(name, first.name);
            let message = format!("`{path}` is not a known field and was read as `{name}`: rename it");
            self.unknown.push(field_error(format!("{}{path}", self.prefix), "unknown_field", message));
            self.known.borrow_mut().insert(path);
        } else {
            let message = format!(
                "`{path}` is not a known field and would protect nothing: set `{name}` instead, or leave it out"
            );
            self.add_error(&path, "unknown_field", message);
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
