//! Reads id fields: this cluster's ids, such as `meeting_0197…`, and external ones, such as user ids.

use std::ops::RangeInclusive;
use std::str::FromStr;

use serde_json::Value;

use super::{Fields, text_error, text_schema};
use crate::input::{self, text};

/// The allowed length of an id of this cluster, including pasted characters around it.
const LENGTH: RangeInclusive<usize> = 1..=128;

/// Floating-point numbers of this size or larger may have lost digits.
const EXACT: f64 = 9_007_199_254_740_992.0;

impl<'a> Fields<'a> {
    /// Reads an id of this cluster. `owner` names the kind of record in error messages.
    pub(crate) fn id<T: FromStr>(&mut self, name: &str, owner: &str) -> Option<T> {
        let id = self.text(name, LENGTH)?;
        self.parsed_id(name, &id, owner)
    }

    /// Reads an array of ids of this cluster.
    pub(crate) fn ids<T: FromStr>(&mut self, name: &str, max_items: usize, owner: &str) -> Option<Vec<T>> {
        self.list(name, max_items, |fields, path, item| {
            let id = fields.text_at(path, item, &LENGTH)?;
            fields.parsed_id(path, &id, owner)
        })
    }

    fn parsed_id<T: FromStr>(&mut self, path: &str, id: &str, owner: &str) -> Option<T> {
        let parsed = input::id(id);
        if parsed.is_none() {
            self.add_error(path, "unknown_value", format!("`{path}` must be the `id` of a {owner}"));
        }
        parsed
    }

    /// Reads an external id, which may also be an integer. `7.0`, as spreadsheets and some languages write it, becomes
    /// 7.
    pub(crate) fn foreign_id(&mut self, name: &str, length: RangeInclusive<usize>) -> Option<String> {
        if self.add_schema(name, || text_schema(&length)) {
            return None;
        }
        let value = self.value(name)?;
        if value.is_string() {
            return self.text_at(name, value, &length);
        }
        let id = self.foreign_id_at(name, value)?;
        if let Some(fault) = text_error(name, &id, &length) {
            self.add_error(name, "out_of_range", fault);
            return None;
        }
        Some(id)
    }

    /// Reads an external id at `path`, for example an array item.
    pub(super) fn foreign_id_at(&mut self, path: &str, value: &'a Value) -> Option<String> {
        if value.is_boolean() {
            self.wrong_type(path, "a string or a whole number", value);
            return None;
        }
        let written = self.as_text(path, value)?;
        let is_plain = written.trim_start_matches('-').bytes().all(|byte| byte.is_ascii_digit());
        if value.is_string() || is_plain {
            return Some(text::line(&written));
        }
        let number = value.as_f64().filter(|number| number.fract() == 0.0 && number.abs() < EXACT);
        if number.is_none() {
            self.add_error(path, "wrong_type", format!("`{path}` must be a string or a whole number, not {written}"));
        }
        number.map(|number| format!("{number:.0}"))
    }
}
