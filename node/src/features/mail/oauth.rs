//! Access tokens for mail servers that don't accept passwords, such as Microsoft 365. Uses the client credentials grant
//! of OAuth 2.0 (RFC 6749 §4.4).

use std::net::IpAddr;
use std::time::Duration;

use parking_lot::Mutex;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::header::CONTENT_TYPE;
use reqwest::redirect::Policy;
use reqwest::{StatusCode, Url};
use serde_json::Value;
use tokio::time::Instant;

use super::InvalidSetting;
use super::refusal::{Refusal, Stage};
use crate::config::OAuth;
use crate::features::USER_AGENT;
use crate::tls_client;

/// The timeout of a token request, including its response.
const TIMEOUT: Duration = Duration::from_secs(30);

/// A token is replaced this long before it expires, because a connection can take that long to sign in.
const RENEWAL_MARGIN: Duration = Duration::from_mins(5);

/// How many characters of the identity provider's explanation are shown.
const EXPLANATION_MAX: usize = 400;

/// The characters that are percent-encoded in a form.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_');

/// Gets access tokens, and caches the latest.
pub(super) struct TokenSource {
    url: Url,
    client: OAuth,
    /// The token, and when it has to be replaced.
    cached: Mutex<Option<(String, Instant)>>,
}

impl TokenSource {
    /// Creates the token source without sending a request. Returns `None` if OAuth is not configured.
    pub(super) fn from_config(config: &OAuth) -> Result<Option<Self>, InvalidSetting> {
        let OAuth { token_url, client_id, secret, scope: _ } = config;
        if token_url.is_empty() && client_id.is_empty() && secret.0.is_empty() {
            return Ok(None);
        }
        let is_safe = |url: &Url| url.scheme() == "https" || (url.scheme() == "http" && is_loopback(url));
        let Some(url) = Url::parse(token_url).ok().filter(is_safe) else {
            let problem = "must be a URL like https://login.microsoftonline.com/TENANT/oauth2/v2.0/token";
            return Err(("mail.oauth.token_url", problem.to_owned()));
        };
        if client_id.is_empty() {
            return Err(("mail.oauth.client_id", "must be the id of the application".to_owned()));
        }
        if secret.0.is_empty() {
            return Err(("mail.oauth.secret", "must be the value of the application's client secret".to_owned()));
        }
        Ok(Some(Self { url, client: config.clone(), cached: Mutex::default() }))
    }

    /// The latest token, unless it expires soon.
    pub(super) fn cached(&self) -> Option<String> {
        self.cached.lock().clone().filter(|(_, until)| Instant::now() < *until).map(|(token, _)| token)
    }

    /// Requests a new token.
    pub(super) async fn renew(&self) -> Result<String, Refusal> {
        *self.cached.lock() = None;
        let requested_at = Instant::now();
        let response = self.request().await.map_err(|error| format!("{:#}", anyhow::Error::from(error.without_url())));
        let read = response.and_then(|(status, body)| read_response(status, &body, &self.client.secret.0));
        let (token, lifetime) = read.map_err(|problem| Refusal::without_reply(Stage::TokenRequest, problem))?;
        let until = requested_at.checked_add(lifetime.saturating_sub(RENEWAL_MARGIN));
        *self.cached.lock() = until.map(|until| (token.clone(), until));
        Ok(token)
    }

    async fn request(&self) -> reqwest::Result<(StatusCode, Value)> {
        let OAuth { client_id, secret, scope, token_url: _ } = &self.client;
        let fields = [
            ("grant_type", "client_credentials"),
            ("client_id", client_id.as_str()),
            ("client_secret", secret.0.as_str()),
            ("scope", scope.as_str()),
        ];
        let form = fields.map(|(name, value)| format!("{name}={}", utf8_percent_encode(value, ESCAPED)));
        // Follow no redirects, and bypass proxies for loopback URLs, so that no third party sees the secret.
        let client = tls_client::http().user_agent(USER_AGENT).timeout(TIMEOUT).redirect(Policy::none());
        let client = if is_loopback(&self.url) { client.no_proxy() } else { client }.build()?;
        let request = client.post(self.url.clone()).header(CONTENT_TYPE, "application/x-www-form-urlencoded");
        let response = request.body(form.join("&")).send().await?;
        let status = response.status();
        Ok((status, serde_json::from_slice(&response.bytes().await?).unwrap_or_default()))
    }
}

fn is_loopback(url: &Url) -> bool {
    let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
    host == "localhost" || host.parse::<IpAddr>().is_ok_and(|address| address.is_loopback())
}

/// Parses the token and its lifetime (RFC 6749 §5.1). An error (§5.2) is returned without the client secret.
fn read_response(status: StatusCode, body: &Value, secret: &str) -> Result<(String, Duration), String> {
    if let Some(token) = body["access_token"].as_str().filter(|_| status.is_success()) {
        // Version 1 of Microsoft's endpoint sends the number as a string.
        let lifetime = &body["expires_in"];
        let seconds = lifetime.as_u64().or_else(|| lifetime.as_str()?.parse().ok());
        return Ok((token.to_owned(), Duration::from_secs(seconds.unwrap_or(0))));
    }
    let Some(error) = body["error"].as_str() else {
        return Err(format!("the response ({status}) is not a valid token response: check `token_url`"));
    };
    // Keep only the first line. The others contain ids for the provider's support staff.
    let description = body["error_description"].as_str().and_then(|text| text.lines().next());
    let explanation = description.map_or_else(|| error.to_owned(), |description| format!("{error}: {description}"));
    Err(explanation.replace(secret, "…").chars().take(EXPLANATION_MAX).collect())
}
