//! Reads a provider's configuration (OpenID Connect Discovery 1.0).

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use serde::Deserialize;
use tokio::sync::Mutex;
use url::Url;

use super::SignInError;
use super::documents::read;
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

type Fetched = Result<Arc<Metadata>, SignInError>;

/// Fetches the discovery document of one provider.
pub(super) struct Discovery {
    url: Url,
    issuer: String,
    /// The result of the latest fetch. It stays locked during a fetch.
    latest: Mutex<Option<Fetched>>,
    /// The number of finished fetches.
    fetches: AtomicU64,
}

impl Discovery {
    pub(super) fn new(issuer: &str) -> Result<Self, String> {
        let issuer = issuer.trim_end_matches('/');
        if let Some(meant) = issuer.strip_suffix(PATH) {
            return Err(format!("`issuer` must not end with {PATH}: set it to \"{meant}\""));
        }
        let url = Url::parse(&format!("{issuer}{PATH}")).ok().filter(|url| is_web(url) && url.path().ends_with(PATH));
        let url = url.ok_or("with `client_id`, `issuer` must be the provider's URL, like https://id.example.org")?;
        Ok(Self { url, issuer: issuer.to_owned(), latest: Mutex::new(None), fetches: AtomicU64::new(0) })
    }

    pub(super) fn host(&self) -> &str {
        self.url.host_str().unwrap_or_default()
    }

    /// Fetches the document. Concurrent callers share one request, because anyone can start a sign-in.
    pub(super) async fn fetch(&self, web: &dyn WebClient) -> Fetched {
        let before = self.fetches.load(Ordering::Acquire);
        let mut latest = self.latest.lock().await;
        if let Some(shared) = latest.as_ref().filter(|_| self.fetches.load(Ordering::Acquire) > before) {
            return shared.clone();
        }
        let fetched = self.download(web).await;
        *latest = Some(fetched.clone());
        self.fetches.fetch_add(1, Ordering::Release);
        fetched
    }

    /// Returns the document of the latest fetch, or fetches it if that failed.
    pub(super) async fn latest(&self, web: &dyn WebClient) -> Fetched {
        let known = self.latest.lock().await.clone();
        if let Some(Ok(metadata)) = known { Ok(metadata) } else { self.fetch(web).await }
    }

    async fn download(&self, web: &dyn WebClient) -> Fetched {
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
        Ok(Arc::new(metadata))
    }
}

fn is_web(url: &Url) -> bool {
    matches!(url.scheme(), "http" | "https")
}
