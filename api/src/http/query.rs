//! Reads query parameters and form data in the same way as the fields of a JSON body.

use std::convert::Infallible;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use percent_encoding::percent_decode_str;
use plenary_protocol::FieldError;
use serde_json::{Map, Value};

use super::envelope::RequestContext;
use super::fields::Fields;
use super::problem::Problem;

/// The maximum number of parameters in a query or a form, including repeated ones.
const MAX_PARAMETERS: usize = 5000;

/// The query parameters of a request.
#[derive(Debug)]
pub(crate) struct Parameters {
    pairs: Result<Vec<(String, String)>, FieldError>,
    context: RequestContext,
}

impl<S: Send + Sync> FromRequestParts<S> for Parameters {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Infallible> {
        let context = parts.extensions.get::<RequestContext>().cloned().unwrap_or_default();
        Ok(Self { pairs: decode(parts.uri.query().unwrap_or_default()), context })
    }
}

impl Parameters {
    /// The parameters of a query, for a reader whose unknown fields cause no warning.
    pub(super) fn of(query: &str) -> Self {
        Self { pairs: decode(query), context: RequestContext::default() }
    }

    /// The context of the request, which collects the warnings for its response.
    pub(crate) fn context(&self) -> RequestContext {
        self.context.clone()
    }

    /// Whether there are no parameters at all. A parameter without a value still counts.
    pub(crate) fn is_empty(&self) -> bool {
        self.pairs.as_ref().is_ok_and(Vec::is_empty)
    }

    /// The comma-separated values of a parameter that can be repeated.
    pub(crate) fn all(&self, name: &str) -> Result<Vec<String>, Problem> {
        let pairs = self.pairs.as_ref().map_err(|error| invalid(error.clone()))?;
        let values = pairs.iter().filter(|(given, _)| given == name).flat_map(|(_, values)| values.split(','));
        Ok(values.map(str::trim).filter(|value| !value.is_empty()).map(str::to_owned).collect())
    }
}

/// Reads the parameters. If some are invalid, one error reports all of them. Empty ones count as absent.
pub(crate) fn parameters<T>(
    Parameters { pairs, context }: Parameters,
    read: impl FnOnce(&mut Fields<'_>) -> Option<T>,
) -> Result<T, Problem> {
    let pairs = pairs.map_err(invalid)?.into_iter().filter(|(_, value)| !value.trim().is_empty());
    let mut object = Map::new();
    for (name, value) in pairs {
        let value = Value::from(value);
        if object.get(&name).is_some_and(|before| *before != value) {
            return Err(repeated_parameter(&name));
        }
        object.insert(name, value);
    }
    let mut fields = Fields::new(&object);
    let value = read(&mut fields);
    context.add_unknown_fields(fields.unknown());
    Problem::of_fields(fields.finish())?;
    value.ok_or_else(Problem::internal)
}

/// The error for a parameter that has several different values.
pub(crate) fn repeated_parameter(name: &str) -> Problem {
    let message = format!("`{name}` is in the query twice, with different values: send it once");
    invalid(FieldError { path: name.to_owned(), code: "duplicate".to_owned(), message })
}

fn invalid(error: FieldError) -> Problem {
    Problem::of_fields(vec![error]).err().unwrap_or_else(Problem::internal)
}

/// Reads the fields of a form. Repeated ones become an array.
pub(crate) fn form(text: &str) -> Result<Value, Problem> {
    let mut object = Map::new();
    for (name, value) in decode(text.trim()).map_err(invalid)? {
        let value = Value::from(value);
        match object.get_mut(&name) {
            Some(Value::Array(values)) => values.push(value),
            Some(first) => *first = Value::Array(vec![first.take(), value]),
            None => drop(object.insert(name, value)),
        }
    }
    Ok(Value::Object(object))
}

/// Decodes `application/x-www-form-urlencoded`.
fn decode(text: &str) -> Result<Vec<(String, String)>, FieldError> {
    if text.split('&').nth(MAX_PARAMETERS).is_some() {
        let message = format!("the request has more than {MAX_PARAMETERS} parameters: send fewer at a time");
        return Err(FieldError { path: "parameters".to_owned(), code: "too_large".to_owned(), message });
    }
    let plain = |text: &str| percent_decode_str(&text.replace('+', " ")).decode_utf8().map(String::from);
    let pairs = text.split('&').filter(|pair| !pair.is_empty()).map(|pair| {
        let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
        plain(name).and_then(|name| Ok((name, plain(value)?))).map_err(|_| {
            let message = format!("`{name}` is not valid UTF-8: percent-encode its UTF-8 bytes, such as %C3%BC for ü");
            FieldError { path: name.to_owned(), code: "malformed".to_owned(), message }
        })
    });
    pairs.collect()
}
