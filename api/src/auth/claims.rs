//! Reads the claims of tokens from external issuers.
//!
//! Issuers encode the same data in different ways: ids as numbers, a single value as a list, times as text. An
//! unreadable claim causes an error that names it. It is never replaced by a default, which could give access to
//! another person's data.

use std::slice;

use serde_json::{Map, Value};

use super::token::TokenError;

/// The claims of a token, with names that depend on the issuer.
pub(crate) type Claims = Map<String, Value>;

/// Timestamps at or above this value are read as milliseconds. As seconds, they would be in the year 5138 or later.
const FIRST_MILLISECONDS: i128 = 100_000_000_000;

/// The error for a claim that can't be used. `problem` continues a sentence that begins with the claim's name.
pub(super) fn fault(name: &str, problem: impl Into<String>) -> TokenError {
    TokenError::Claim { name: name.to_owned(), problem: problem.into() }
}

/// Finds a claim by its name or its path: `realm_access.roles` is the claim `roles` in `realm_access`. Names can contain
/// dots themselves, such as `https://example.org/roles`. `null` counts as absent.
fn find<'c>(claims: &'c Claims, path: &str) -> Option<&'c Value> {
    let within =
        || path.match_indices('.').find_map(|(dot, _)| find(claims.get(&path[..dot])?.as_object()?, &path[dot + 1..]));
    claims.get(path).or_else(within).filter(|value| !value.is_null())
}

/// Whether a claim is present and not empty.
pub(super) fn has(claims: &Claims, name: &str) -> bool {
    !list(claims, name).is_ok_and(|values| values.is_empty())
}

/// Returns a string or an integer as text. Rejects numbers that may have lost precision.
fn text(value: &Value) -> Option<String> {
    const EXACT: f64 = 9_007_199_254_740_992.0;
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Number(number) if number.is_f64() => {
            number.as_f64().filter(|number| number.fract() == 0.0 && number.abs() < EXACT).map(|n| format!("{n:.0}"))
        }
        Value::Number(number) => Some(number.to_string()),
        Value::Null | Value::Bool(_) | Value::Array(_) | Value::Object(_) => None,
    }
}

/// Returns an identifier claim. `None` if the token does not have it.
pub(super) fn id(claims: &Claims, name: &str) -> Result<Option<String>, TokenError> {
    let Some(value) = find(claims, name) else { return Ok(None) };
    let value = match value.as_array().map(Vec::as_slice) {
        None => value,
        Some([only]) => only,
        Some(_) => return Err(fault(name, "must have exactly one value")),
    };
    let text = text(value).ok_or_else(|| fault(name, "must be a string or a whole number"))?;
    if text.trim().is_empty() {
        return Err(fault(name, "is blank: leave it out, or set a value"));
    }
    Ok(Some(text))
}

/// Returns the trimmed values of a descriptive claim. `false` and blank strings count as no value.
pub(super) fn list(claims: &Claims, name: &str) -> Result<Vec<String>, TokenError> {
    texts(values(claims, name), name)
}

/// Like [`list`], but roles can also be the keys of objects: Zitadel maps each role to the organisations that grant it.
pub(super) fn roles(claims: &Claims, name: &str) -> Result<Vec<String>, TokenError> {
    let is_grant =
        |value: &Value| value.as_object().is_some_and(|by| !by.is_empty() && by.values().all(Value::is_string));
    let mut roles = Vec::new();
    for value in values(claims, name) {
        match value.as_object().filter(|object| object.values().all(is_grant)) {
            Some(object) => roles.extend(object.keys().cloned()),
            None => roles.extend(texts(slice::from_ref(value), name)?),
        }
    }
    Ok(roles)
}

fn values<'c>(claims: &'c Claims, name: &str) -> &'c [Value] {
    match find(claims, name) {
        None => &[],
        Some(Value::Array(values)) => values,
        Some(value) => slice::from_ref(value),
    }
}

fn texts(values: &[Value], name: &str) -> Result<Vec<String>, TokenError> {
    let values = values.iter().filter(|value| !value.is_null() && **value != Value::Bool(false));
    let texts = values.map(|value| {
        text(value).map(|text| text.trim().to_owned()).ok_or_else(|| fault(name, "must be one or more strings"))
    });
    texts.filter(|text| text.as_ref().map_or(true, |text| !text.is_empty())).collect()
}

/// Returns a display-only claim. An unreadable value is ignored, because it grants no access.
pub(super) fn label(claims: &Claims, name: &str) -> Option<String> {
    list(claims, name).ok()?.into_iter().next()
}

/// Returns a boolean claim, which some issuers encode as a string.
pub(super) fn answer(claims: &Claims, name: &str) -> Option<bool> {
    let value = find(claims, name)?;
    let is_yes = |text: String| matches!(&*text.trim().to_lowercase(), "true" | "1" | "yes");
    Some(value.as_bool().unwrap_or_else(|| text(value).is_some_and(is_yes)))
}

/// Returns a time in seconds since 1970 (RFC 7519 §2). The claim may also be a string, or in milliseconds.
pub(super) fn seconds(claims: &Claims, name: &str) -> Result<Option<i128>, TokenError> {
    let Some(value) = find(claims, name) else { return Ok(None) };
    let number = value.as_f64().or_else(|| value.as_str()?.trim().parse().ok()).filter(|number| number.is_finite());
    let whole = number.and_then(|number| format!("{:.0}", number.floor()).parse::<i128>().ok());
    let whole = whole.ok_or_else(|| fault(name, "must be a time in seconds since 1970, such as 1790000000"))?;
    Ok(Some(if whole < FIRST_MILLISECONDS { whole } else { whole / 1000 }))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn claims(value: Value) -> Claims {
        value.as_object().unwrap().clone()
    }

    #[test]
    fn an_id_is_exact_or_refused_by_name() {
        let table = [
            (json!("north"), Some("north")),
            (json!(7), Some("7")),
            (json!(7.0), Some("7")),
            (json!("007"), Some("007")),
            (json!(18_446_744_073_709_551_615_u64), Some("18446744073709551615")),
            (json!(["north"]), Some("north")),
            (json!([7]), Some("7")),
            (json!(7.5), None),
            (json!(1e300), None),
            (json!(""), None),
            (json!(" \u{a0}"), None),
            (json!([]), None),
            (json!(["north", "south"]), None),
            (json!([null]), None),
            (json!(true), None),
            (json!({"id": 7}), None),
        ];
        for (value, expected) in table {
            let found = id(&claims(json!({ "school": value })), "school");
            match expected {
                Some(expected) => assert_eq!(found.unwrap().as_deref(), Some(expected), "{value}"),
                None => assert!(found.unwrap_err().to_string().contains("`school`"), "{value}"),
            }
        }
        assert_eq!(id(&claims(json!({"school": null})), "school"), Ok(None));
        assert_eq!(id(&claims(json!({})), "school"), Ok(None));
    }

    #[test]
    fn claims_are_found_by_name_and_by_path() {
        let claims = claims(json!({
            "https://example.org/roles": ["a"],
            "realm_access": {"roles": ["b"]},
            "resource_access": {"meet.example.org": {"roles": ["c", " ", null]}},
            "groups": "d",
            "wrong": {"roles": [{}]},
        }));
        let table = [
            ("https://example.org/roles", "a"),
            ("realm_access.roles", "b"),
            ("resource_access.meet.example.org.roles", "c"),
            ("groups", "d"),
        ];
        for (path, role) in table {
            assert_eq!(list(&claims, path), Ok(vec![role.to_owned()]), "{path}");
        }
        assert_eq!(list(&claims, "realm_access.groups"), Ok(Vec::new()));
        assert!(list(&claims, "wrong.roles").unwrap_err().to_string().contains("`wrong.roles`"));
    }

    #[test]
    fn the_keys_of_an_object_are_roles_only_if_an_organisation_grants_them() {
        let read = |value: Value| roles(&claims(json!({ "roles": value })), "roles").ok();
        let granted = json!({"head": {"2001": "north.example.org"}});
        assert_eq!(read(granted.clone()), Some(vec!["head".to_owned()]));
        assert_eq!(read(json!([granted, "staff"])), Some(vec!["head".to_owned(), "staff".to_owned()]));
        assert_eq!(read(json!({})), Some(Vec::new()));
        for other in [json!({"admin": false}), json!({"admin": {}}), json!({"admin": {"roles": ["viewer"]}})] {
            assert_eq!(read(other.clone()), None, "{other}");
        }
    }

    #[test]
    fn times_can_be_text_fractions_or_milliseconds() {
        let exact = 1_790_000_000;
        for value in [
            json!(exact),
            json!(1_790_000_000.9),
            json!("1790000000"),
            json!(" 1790000000.25 "),
            json!(1_790_000_000_123_i64),
        ] {
            assert_eq!(seconds(&claims(json!({ "exp": value })), "exp"), Ok(Some(exact)), "{value}");
        }
        for value in [json!("tomorrow"), json!(""), json!("NaN"), json!([exact]), json!(true)] {
            assert!(seconds(&claims(json!({ "exp": value })), "exp").is_err(), "{value}");
        }
    }
}
