//! Deserialises the configuration leniently. The type of a key decides how its value is read, so new keys need no code
//! here: a list may be a comma-separated string, a number may be quoted, and a secret is taken verbatim.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::rc::Rc;

use plenary_input::file;
use serde::de::value::StringDeserializer;
use serde::de::{self, DeserializeSeed, Deserializer, Expected, IntoDeserializer, MapAccess, SeqAccess, Visitor};
use serde::forward_to_deserialize_any;

use super::names;
use super::scalar::{self, is_blank, unquoted};
use super::text::trimmed;
use super::tree::{Entry, Place, Value, normal};

/// The name of the type for secrets, whose values are never modified, logged or shown.
const SECRET: &str = "Secret";

/// The suffix of a key that names a file with a secret: `secret_file` for `secret`.
const FILE_ENDING: &str = "_file";

/// The only secret that is a list of certificates, so its file need not be text.
const CERTIFICATES_KEY: &str = "auth.ldap.ca";

/// Reads a whole configuration. Also returns warnings for the operator.
///
/// # Errors
/// The location and key of an invalid value, and how to correct it.
pub(super) fn read<T: de::DeserializeOwned>(root: &Entry) -> Result<(T, Vec<String>), String> {
    let mut ignored = BTreeSet::new();
    loop {
        let notes = Rc::new(Notes { ignored: ignored.clone(), warnings: RefCell::default() });
        let reader = Reader { entry: root.clone(), key: String::new(), is_secret: false, notes: Rc::clone(&notes) };
        match T::deserialize(reader) {
            Ok(read) => return Ok((read, notes.warnings.take())),
            // Retry without the blank value, so that the key keeps its default or its value from the file. Keys that
            // expect text accept blank values.
            Err(Fault { blank: Some(key), .. }) if ignored.insert(key.clone()) => {}
            Err(fault) => return Err(fault.to_string()),
        }
    }
}

/// State shared by all readers of one configuration.
struct Notes {
    /// Keys with blank values.
    ignored: BTreeSet<String>,
    warnings: RefCell<Vec<String>>,
}

/// An invalid value.
#[derive(Debug)]
pub(super) struct Fault {
    problem: String,
    /// The location and the key.
    at: Option<String>,
    /// The key, if its value is blank.
    blank: Option<String>,
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.at {
            Some(at) => write!(f, "{at}: {}", self.problem),
            None => f.write_str(&self.problem),
        }
    }
}

impl std::error::Error for Fault {}

impl de::Error for Fault {
    fn custom<T: fmt::Display>(problem: T) -> Self {
        Self { problem: problem.to_string(), at: None, blank: None }
    }

    fn unknown_field(_: &str, _: &'static [&'static str]) -> Self {
        Self::custom("there is no such key")
    }
}

/// Reads one value.
struct Reader {
    entry: Entry,
    /// The whole key, such as `http.listen`.
    key: String,
    is_secret: bool,
    notes: Rc<Notes>,
}

impl Reader {
    fn inner(&self, entry: Entry, name: &str) -> Self {
        let key = match (self.key.as_str(), name) {
            ("", name) => name.to_owned(),
            (key, "") => key.to_owned(),
            (key, name) => format!("{key}.{name}"),
        };
        Self { entry, key, is_secret: false, notes: Rc::clone(&self.notes) }
    }

    /// Adds the location to an error that has none yet.
    fn placed(at: &Place, key: &str, blank: bool) -> impl FnOnce(Fault) -> Fault + use<> {
        let at = format!("{at}: `{key}`");
        let key = blank.then(|| key.to_owned());
        move |fault| match fault.at {
            Some(_) => fault,
            None => Fault { problem: fault.problem, at: Some(at), blank: key },
        }
    }

    fn is_blank(&self) -> bool {
        matches!(&self.entry.value, Value::Text(text) if is_blank(text))
    }

    fn run<T>(self, read: impl FnOnce(Self) -> Result<T, Fault>) -> Result<T, Fault> {
        let placed = Self::placed(&self.entry.place, &self.key, self.is_blank());
        read(self).map_err(placed)
    }

    /// The text of a single value.
    fn text(&self) -> Result<String, Fault> {
        match &self.entry.value {
            Value::Text(text) if self.is_secret => {
                self.warn_of_ends(text);
                Ok(text.clone())
            }
            // Strip quotation marks, which remain in a variable if no shell has processed its env file.
            Value::Text(text) if matches!(self.entry.place, Place::Variable(_)) => Ok(unquoted(text).to_owned()),
            Value::Text(text) => Ok(trimmed(text).to_owned()),
            Value::Literal(text) => Ok(text.clone()),
            Value::List(_) | Value::Table(_) => Err(de::Error::custom("takes a single value, not a list or section")),
        }
    }

    /// Warns about suspicious characters at the start or end of a secret. They are usually a mistake, but are not
    /// removed, because the other party's copy of the secret may contain them too.
    fn warn_of_ends(&self, secret: &str) {
        let quoted = unquoted(secret);
        if quoted != secret {
            let (place, key) = (&self.entry.place, &self.key);
            let which = if quoted == trimmed(secret) { "white space" } else { "quotation marks" };
            let warning = format!("{place}: `{key}` starts or ends with {which}, kept as part of the secret");
            self.notes.warnings.borrow_mut().push(warning);
        }
    }

    fn number<T: TryFrom<i128>>(&self, least: i128, most: i128) -> Result<T, Fault> {
        let number = scalar::whole_number(&self.text()?, &self.key).map_err(de::Error::custom)?;
        // Many keys refuse 0 later, so don't suggest it.
        if number < 0 && least == 0 {
            return Err(de::Error::custom(format!("{number} must not be negative")));
        }
        T::try_from(number).map_err(|_| de::Error::custom(format!("{number} must be between {least} and {most}")))
    }

    /// The entries of a list, even if it was written as a single string.
    fn entries(&self) -> Result<Vec<Entry>, Fault> {
        let place = &self.entry.place;
        if self.is_blank() {
            return Err(de::Error::custom("is blank"));
        }
        let mut entries = match self.entry.value.clone() {
            Value::List(entries) => entries,
            // Accept a single section where a list of sections is expected.
            table @ Value::Table(_) => vec![Entry::new(table, place.clone())],
            literal @ Value::Literal(_) => vec![Entry::new(literal, place.clone())],
            Value::Text(text) => match Entry::structured(unquoted(&text), place) {
                Some(value) => {
                    let value = value.map_err(de::Error::custom)?;
                    return self.inner(Entry::new(value, place.clone()), "").entries();
                }
                None => {
                    let words = scalar::list(unquoted(&text)).into_iter();
                    words.map(|word| Entry::new(Value::Text(word.to_owned()), place.clone())).collect()
                }
            },
        };
        entries.retain(|entry| !matches!(&entry.value, Value::Text(text) if is_blank(text)));
        Ok(entries)
    }

    /// The entries of a section, by field name.
    fn fields(&self, fields: &'static [&'static str]) -> Result<Vec<(String, Entry)>, Fault> {
        let expected = if fields.is_empty() {
            "is a table: write it like { \"name\" = value }"
        } else {
            "is a section: set its keys"
        };
        let written = match self.entry.value.clone() {
            Value::Table(entries) => entries,
            Value::Text(text) => match Entry::structured(unquoted(&text), &self.entry.place) {
                Some(Ok(Value::Table(entries))) => entries,
                Some(Err(problem)) => return Err(de::Error::custom(problem)),
                Some(Ok(_)) | None => return Err(de::Error::custom(expected)),
            },
            Value::Literal(_) | Value::List(_) => return Err(de::Error::custom(expected)),
        };
        let mut entries: BTreeMap<String, Entry> = BTreeMap::new();
        for (name, mut entry) in written {
            let name = if fields.is_empty() { name } else { normal(&name) };
            let is_known = fields.is_empty() || fields.contains(&name.as_str());
            let named = name.strip_suffix(FILE_ENDING).filter(|stem| !is_known && fields.contains(stem));
            let field = named.unwrap_or(&name).to_owned();
            let key = self.inner(entry.clone(), &field).key;
            // Skip blank values of ignored keys, and blank file names.
            if named.is_some() || self.notes.ignored.contains(&key) {
                while matches!(&entry.value, Value::Text(text) if is_blank(text)) {
                    let Some(replaced) = entry.replaced else { break };
                    entry = *replaced;
                }
                if matches!(&entry.value, Value::Text(text) if is_blank(text)) {
                    continue;
                }
            }
            if named.is_some() {
                let place = entry.place.clone();
                entry = Entry::new(Value::Table(BTreeMap::from([(FILE_ENDING.to_owned(), entry)])), place);
            }
            let is_variable = |entry: &Entry| matches!(entry.place, Place::Variable(_));
            match entries.get(&field) {
                // The environment overrides the configuration file, even if one sets `secret` and the other
                // `secret_file`.
                Some(other) if is_variable(other) && !is_variable(&entry) => {}
                Some(other) if is_variable(other) == is_variable(&entry) => {
                    let problem = format!("is set twice, also in {}", other.place);
                    return Err(Self::placed(&entry.place, &key, false)(de::Error::custom(problem)));
                }
                Some(_) | None => {
                    entries.insert(field, entry);
                }
            }
        }
        Ok(entries.into_iter().collect())
    }

    /// Reads the secret from the file that the value names, without the trailing line break that editors add.
    fn secret_from_file(mut self) -> Result<Self, Fault> {
        let Value::Table(entries) = &self.entry.value else { return Ok(self) };
        let Some(named) = entries.get(FILE_ENDING) else { return Ok(self) };
        let path = self.inner(named.clone(), "").text()?;
        let bytes = std::fs::read(&path).map_err(|error| de::Error::custom(format!("{path}: {error}")))?;
        // Text is never converted, since nodes of different releases compare the value.
        let secret = match file::secret(&bytes) {
            Ok(secret) => secret,
            Err(_) if self.key == CERTIFICATES_KEY => file::pem(&bytes).trim().to_owned(),
            Err(fault) => return Err(de::Error::custom(format!("{path} {fault}"))),
        };
        self.entry.value = Value::Text(secret);
        Ok(self)
    }
}

macro_rules! whole_numbers {
    ($($read:ident $type:ident $visit:ident)*) => {$(
        fn $read<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Fault> {
            self.run(|reader| visitor.$visit(reader.number(i128::from($type::MIN), i128::from($type::MAX))?))
        }
    )*};
}

impl<'de> Deserializer<'de> for Reader {
    type Error = Fault;

    whole_numbers! {
        deserialize_u8 u8 visit_u8
        deserialize_u16 u16 visit_u16
        deserialize_u32 u32 visit_u32
        deserialize_u64 u64 visit_u64
        deserialize_i8 i8 visit_i8
        deserialize_i16 i16 visit_i16
        deserialize_i32 i32 visit_i32
        deserialize_i64 i64 visit_i64
    }

    fn deserialize_f32<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Fault> {
        self.deserialize_f64(visitor)
    }

    fn deserialize_f64<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Fault> {
        self.run(|reader| visitor.visit_f64(scalar::number(&reader.text()?).map_err(de::Error::custom)?))
    }

    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Fault> {
        self.run(|reader| visitor.visit_bool(scalar::boolean(&reader.text()?).map_err(de::Error::custom)?))
    }

    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Fault> {
        self.run(|reader| visitor.visit_string(reader.text()?))
    }

    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Fault> {
        // The target type can only be identified by serde's description of it. A test fails if that text changes.
        let expected = (&visitor as &dyn Expected).to_string();
        self.run(|reader| {
            let text = reader.text()?;
            let text = match expected.as_str() {
                "socket address" => scalar::socket_address(&text, &reader.key).map_err(de::Error::custom)?,
                "IP address" => scalar::ip_address(&text).map_err(de::Error::custom)?,
                _ => text,
            };
            visitor.visit_string(text)
        })
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        mut self,
        name: &'static str,
        visitor: V,
    ) -> Result<V::Value, Fault> {
        if name == SECRET {
            self.is_secret = true;
            return self.run(|reader| visitor.visit_newtype_struct(reader.secret_from_file()?));
        }
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Fault> {
        if self.is_blank() {
            return self.run(|_| Err(de::Error::custom("is blank")));
        }
        visitor.visit_some(self)
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Fault> {
        self.run(|reader| {
            let entries = reader.entries()?.into_iter();
            visitor.visit_seq(Entries { of: reader, entries })
        })
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Fault> {
        self.run(|reader| {
            let entries = reader.fields(fields)?.into_iter();
            visitor.visit_map(Fields { of: reader, fields, entries, next: None })
        })
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Fault> {
        self.deserialize_struct("", &[], visitor)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Fault> {
        self.run(|reader| {
            let written = reader.text()?;
            let variant = variants.iter().find(|variant| normal(variant) == normal(&written));
            let variant = variant.ok_or_else(|| {
                de::Error::custom(format!("\"{written}\" is not one of the allowed values: {}", variants.join(", ")))
            })?;
            visitor.visit_enum(IntoDeserializer::<Fault>::into_deserializer(*variant))
        })
    }

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Fault> {
        match &self.entry.value {
            Value::List(_) => self.deserialize_seq(visitor),
            Value::Table(_) => self.deserialize_map(visitor),
            Value::Text(_) => self.deserialize_string(visitor),
            Value::Literal(literal) if scalar::boolean(literal).is_ok() && literal.parse::<i64>().is_err() => {
                self.deserialize_bool(visitor)
            }
            Value::Literal(literal) if literal.parse::<i64>().is_ok() => self.deserialize_i64(visitor),
            Value::Literal(_) => self.deserialize_string(visitor),
        }
    }

    fn deserialize_ignored_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Fault> {
        visitor.visit_unit()
    }

    forward_to_deserialize_any! {
        i128 u128 char bytes byte_buf unit unit_struct tuple tuple_struct identifier
    }
}

struct Entries {
    of: Reader,
    entries: std::vec::IntoIter<Entry>,
}

impl<'de> SeqAccess<'de> for Entries {
    type Error = Fault;

    fn next_element_seed<T: DeserializeSeed<'de>>(&mut self, seed: T) -> Result<Option<T::Value>, Fault> {
        self.entries.next().map(|entry| seed.deserialize(self.of.inner(entry, ""))).transpose()
    }
}

struct Fields {
    of: Reader,
    fields: &'static [&'static str],
    entries: std::vec::IntoIter<(String, Entry)>,
    next: Option<Reader>,
}

impl<'de> MapAccess<'de> for Fields {
    type Error = Fault;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, Fault> {
        let Some((name, entry)) = self.entries.next() else { return Ok(None) };
        let reader = self.of.inner(entry, &name);
        let placed = Reader::placed(&reader.entry.place, &reader.key, false);
        self.next = Some(reader);
        let text: StringDeserializer<Fault> = name.clone().into_deserializer();
        seed.deserialize(text).map(Some).map_err(|fault| {
            let reader = self.next.as_ref();
            let meant = reader.and_then(|reader| names::meant_by(&name, self.fields, &reader.key, &reader.entry));
            let hint = meant.map_or_else(
                || "; `plenary node --print-config` prints all of them".to_owned(),
                |meant| format!("; did you mean {meant}?"),
            );
            placed(Fault { problem: fault.problem + &hint, ..fault })
        })
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, Fault> {
        let reader = self.next.take().ok_or_else(|| de::Error::custom("a value was read before its key"))?;
        // Adds the location to errors from a type's own `Deserialize` implementation.
        let placed = Reader::placed(&reader.entry.place, &reader.key, reader.is_blank());
        seed.deserialize(reader).map_err(placed)
    }
}

#[cfg(test)]
mod tests;
