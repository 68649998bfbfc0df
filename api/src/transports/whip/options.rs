//! The URL parameters of a WHIP or WHEP client.

use axum::extract::FromRequestParts;
use axum::http::HeaderMap;
use axum::http::request::Parts;
use plenary_directory::model::Device;
use url::form_urlencoded;

use super::{Protocol, RECORDING_CONSENT, STREAMING_CONSENT};
use crate::auth::User;
use crate::client_address::ClientAddress;
use crate::features::participants::join::JoinRequest;
use crate::http::fields::text_error;
use crate::http::problem::{Code, Problem};
use crate::http::query::repeated_parameter;
use crate::input::text;

/// The query parameters.
#[derive(Debug)]
pub(super) struct Options {
    /// The participant's name. Default: the name of the user.
    name: Option<String>,
    /// The recording consent, which can also be sent in the [`RECORDING_CONSENT`] header.
    recording_consent: Option<String>,
    /// Likewise, with the [`STREAMING_CONSENT`] header.
    streaming_consent: Option<String>,
}

impl<S: Send + Sync> FromRequestParts<S> for Options {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        let query = parts.uri.query().unwrap_or_default();
        Ok(Self {
            name: parameter(query, "name")?,
            recording_consent: parameter(query, "recording_consent")?,
            streaming_consent: parameter(query, "streaming_consent")?,
        })
    }
}

/// The value of one parameter. Other parameters are not validated, since encoders and players add their own.
fn parameter(query: &str, name: &str) -> Result<Option<String>, Problem> {
    let pairs = form_urlencoded::parse(query.as_bytes());
    let mut values = pairs.filter(|(given, _)| given == name).map(|(_, value)| value);
    let Some(first) = values.next() else { return Ok(None) };
    if values.any(|other| other != first) {
        return Err(repeated_parameter(name));
    }
    Ok(Some(first.into_owned()))
}

/// The client's answers, if it sent any.
#[derive(Debug, Clone, Copy)]
pub(super) struct Consents {
    pub(super) recording: Option<bool>,
    pub(super) streaming: Option<bool>,
}

fn consent(
    name: &str,
    in_query: Option<&str>,
    header: Option<&axum::http::HeaderValue>,
) -> Result<Option<bool>, Problem> {
    let in_header = header.map(|value| value.to_str().unwrap_or("?"));
    match in_query.or(in_header).map(text::symbol).unwrap_or_default().to_lowercase().as_str() {
        "" => Ok(None),
        "true" | "1" | "yes" => Ok(Some(true)),
        "false" | "0" | "no" => Ok(Some(false)),
        _ => {
            let message = format!("`{name}` must be `true` or `false`");
            Err(Problem::of_field(Code::ValidationFailed, name, "wrong_type", message))
        }
    }
}

impl Options {
    pub(super) fn consents(&self, headers: &HeaderMap) -> Result<Consents, Problem> {
        Ok(Consents {
            recording: consent("recording_consent", self.recording_consent.as_deref(), headers.get(RECORDING_CONSENT))?,
            streaming: consent("streaming_consent", self.streaming_consent.as_deref(), headers.get(STREAMING_CONSENT))?,
        })
    }

    pub(super) fn join_request(
        self,
        protocol: Protocol,
        user: Option<&User>,
        address: ClientAddress,
        consents: Consents,
    ) -> Result<JoinRequest, Problem> {
        let given = self.name.map(|name| text::line(&name)).filter(|name| !name.is_empty());
        let fault = given.as_ref().and_then(|name| {
            // Decoding the query replaces invalid bytes with this character.
            let is_broken = name.contains(char::REPLACEMENT_CHARACTER);
            let encoding = is_broken.then(|| "`name` is not valid UTF-8: percent-encode its UTF-8 bytes".to_owned());
            encoding.or_else(|| text_error("name", name, &(1..=100)))
        });
        if let Some(fault) = fault {
            return Err(Problem::of_field(Code::ValidationFailed, "name", "out_of_range", fault));
        }
        let known = || user.and_then(|user| user.name.clone());
        let device = Device { platform: protocol.platform().to_owned(), ..Device::default() };
        let name = given.or_else(known).unwrap_or_else(|| protocol.platform().to_owned());
        Ok(JoinRequest {
            name,
            password: None,
            is_vouched_for: false,
            device,
            separate: true,
            audience: false,
            address,
            invitation: None,
            request: None,
            rejoin: None,
            key: None,
            recording_consent: consents.recording,
            streaming_consent: consents.streaming,
        })
    }
}
