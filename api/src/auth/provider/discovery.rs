//! Reads a provider's configuration (OpenID Connect Discovery 1.0).

use std::sync::Arc;
use std::time::Duration;

use plenary_directory::model::Timestamp;
use serde::Deserialize;
use url::Url;

use super::SignInError;
use super::documents::read;
use crate::auth::last_good::{Current, LastGood};
use crate::ports::web::WebClient;

const PATH: &str = "/.well-known/openid-configuration";

/// The fields of the discovery document (§3) that a sign-in needs.
#[derive(Debug, Deserialize)]
pub(super) struct Metadata {
    pub(super) issuer: String,
    pub(super) authorization_endpoint: Url,
    pub(super) token_endpoint: Url,
    pub(super) jwks_uri: Url,
    pub(super) userinfo_endpoint: Option<Url>,
    pub(super) end_session_endpoint: Option<Url>,
    pub(super) id_token_signing_alg_values_supported: Vec<String>,
    #[serde(default)]
    token_endpoint_auth_methods_supported: Vec<String>,
    #[serde(default)]
    pub(super) authorization_response_iss_parameter_supported: bool,
}

impl Metadata {
    /// Whether the provider announces this way for clients to authenticate.
    pub(super) fn offers(&self, method: &str) -> bool {
        self.token_endpoint_auth_methods_supported.iter().any(|one| one == method)
    }
}

/// Fetches the discovery document of one provider.
pub(super) struct Discovery {
    url: Url,
    issuer: String,
    document: LastGood<Metadata, SignInError>,
}

impl Discovery {
    pub(super) fn new(issuer: &str) -> Result<Self, String> {
        let issuer = issuer.trim_end_matches('/');
        if let Some(meant) = issuer.strip_suffix(PATH) {
            return Err(format!("`issuer` must not end with {PATH}: set it to \"{meant}\""));
        }
        let url = Url::parse(&format!("{issuer}{PATH}")).ok().filter(|url| is_web(url) && url.path().ends_with(PATH));
        let url = url.ok_or("with `client_id`, `issuer` must be the provider's URL, like https://id.example.org")?;
        let document = LastGood::new(url.to_string(), Duration::ZERO).without_pause();
        Ok(Self { url, issuer: issuer.to_owned(), document })
    }

    pub(super) fn host(&self) -> &str {
        self.url.host_str().unwrap_or_default()
    }

    /// Fetches the document, or falls back on its last good copy.
    pub(super) async fn fetch(
        &self,
        web: &dyn WebClient,
        now: Timestamp,
    ) -> Result<Current<Metadata, SignInError>, SignInError> {
        match self.document.read(now, self.download(web)).await? {
            // The server that gives no answer also issues the tokens, so no copy can help.
            Current { value, outage: Some(error @ SignInError::Unreachable(_)) }
                if value.token_endpoint.origin() == self.url.origin() =>
            {
                Err(error)
            }
            current => Ok(current),
        }
    }

    /// Returns the last good copy, or fetches the document if there is none.
    pub(super) async fn latest(&self, web: &dyn WebClient, now: Timestamp) -> Result<Arc<Metadata>, SignInError> {
        match self.document.copy(now) {
            Some(metadata) => Ok(metadata),
            None => Ok(self.fetch(web, now).await?.value),
        }
    }

    /// Renews the last good copy, and returns it.
    pub(super) async fn refresh(&self, web: &dyn WebClient, now: Timestamp) -> Option<Arc<Metadata>> {
        self.document.refresh(now, self.download(web)).await.ok().or_else(|| self.document.copy(now))
    }

    pub(super) async fn download(&self, web: &dyn WebClient) -> Result<Metadata, SignInError> {
        let unusable = |problem: String| SignInError::Unusable(format!("{}: {problem}", self.url));
        let json = read(web, &self.url, None).await?;
        let metadata: Metadata = serde_json::from_slice(&json).map_err(|error| unusable(error.to_string()))?;
        // §4.3. Some providers are inconsistent about the trailing slash of their URL.
        if metadata.issuer.trim_end_matches('/') != self.issuer {
            return Err(SignInError::Issuer { found: Some(metadata.issuer), expected: self.issuer.clone() });
        }
        // The web client navigates to these two URLs.
        if !metadata.end_session_endpoint.iter().chain([&metadata.authorization_endpoint]).all(is_web) {
            return Err(unusable("an endpoint is not an HTTP URL".to_owned()));
        }
        Ok(metadata)
    }
}

fn is_web(url: &Url) -> bool {
    matches!(url.scheme(), "http" | "https")
}
