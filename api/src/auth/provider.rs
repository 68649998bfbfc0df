//! Single sign-on at an identity provider: the authorization code flow of OpenID Connect Core 1.0 §3.1, with PKCE
//! (RFC 7636).
//!
//! A node keeps nothing between the two halves of a sign-in, so any node can finish it. The provider's configuration
//! and keys are fetched for each sign-in, so they are out of date only while their last good copy stands in.

mod discovery;
pub(super) mod documents;
mod error;
mod exchange;
mod logout_token;

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use aws_lc_rs::digest::{SHA256, digest};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use oauth2::{CsrfToken, PkceCodeChallenge, Scope};
use serde::{Deserialize, Serialize};
use url::Url;

use super::claims::{self, Claims};
use super::issuer::{Issuer, Keys, check_times};
use super::last_good::{Current, LastGood};
use super::mapping::Mapped;
use super::published_keys::PublishedKeys;
use super::report::{Received, Report, WarningLog};
use super::token::TokenError;
use super::user_rules::{ClaimNames, Sources};
use crate::ports::web::WebClient;
use discovery::{Discovery, Metadata};
use documents::read;
pub(crate) use error::SignInError;
pub(crate) use logout_token::{Logout, ProviderSession};

/// The scopes of the user's id, name and email address (Core §5.4).
const SCOPES: [&str; 3] = ["openid", "profile", "email"];

/// This cluster's registration at a provider.
#[derive(Clone)]
pub struct Registration {
    /// The provider's issuer URL.
    pub issuer: String,
    /// The client id.
    pub client_id: String,
    /// `None` for a public client, which only PKCE protects.
    pub client_secret: Option<String>,
    /// The provider's name on the sign-in page. Default: its host name.
    pub label: Option<String>,
    /// Scopes to request in addition to `openid`, `profile` and `email`.
    pub scopes: Vec<String>,
}

impl std::fmt::Debug for Registration {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Registration").field("issuer", &self.issuer).finish_non_exhaustive()
    }
}

/// An identity provider at which users can sign in.
pub struct Provider {
    /// The same on all nodes, whatever the order of their configuration.
    pub(crate) id: String,
    pub(crate) label: String,
    registration: Registration,
    /// Turns ID tokens into users.
    rules: Issuer,
    discovery: Discovery,
    /// The key set, as JSON.
    keys: LastGood<Vec<u8>, SignInError>,
    web: Arc<dyn WebClient>,
    /// Whether the latest successful sign-in sent the client secret in the body, rather than with HTTP Basic.
    took_secret_in_body: AtomicBool,
    warnings: WarningLog,
}

impl std::fmt::Debug for Provider {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.registration.fmt(f)
    }
}

/// The random values that tie the end of a sign-in to its start.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Challenge {
    pub(crate) state: String,
    /// The provider repeats it in what it signs. For SAML, it is the id of the request.
    pub(super) nonce: String,
    /// For PKCE, which SAML does not have.
    verifier: String,
    redirect_uri: Url,
    /// Whether a SAML request has asked for a persistent NameID.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) needs_persistent_id: bool,
}

impl Challenge {
    pub(super) const fn of_saml(state: String, request: String, consumer: Url, needs_persistent_id: bool) -> Self {
        Self { state, nonce: request, verifier: String::new(), redirect_uri: consumer, needs_persistent_id }
    }
}

/// The result of a sign-in.
pub(crate) struct SignedIn {
    pub(crate) user: Mapped,
    pub(crate) session: ProviderSession,
    /// The ID token, if the provider has a page for signing out, which may ask for it.
    pub(crate) sign_out_hint: Option<String>,
}

impl SignedIn {
    /// A sign-in that its provider can't end, and that a sign-out here does not end there.
    pub(crate) fn without_sign_out(user: Mapped) -> Self {
        Self { user, session: ProviderSession::of(&Claims::new()), sign_out_hint: None }
    }
}

/// The header of a signed or encrypted token (RFC 7515 §4.1, RFC 7516 §4.1).
#[derive(Deserialize)]
struct Header {
    alg: String,
    enc: Option<String>,
}

impl Provider {
    /// Creates a provider whose users get their tenant, type and email address by the rules of `rules`. The keys,
    /// algorithm, issuer and audience of `rules` are ignored.
    ///
    /// # Errors
    /// If the issuer is not an HTTP URL.
    pub fn new(registration: Registration, rules: Issuer, web: Arc<dyn WebClient>) -> Result<Self, String> {
        let discovery = Discovery::new(&registration.issuer)?;
        let name = digest(&SHA256, format!("{} {}", registration.issuer, registration.client_id).as_bytes());
        let id = URL_SAFE_NO_PAD.encode(&name.as_ref()[..9]);
        let label = registration.label.clone().unwrap_or_else(|| discovery.host().to_owned());
        let (took_secret_in_body, warnings) = (AtomicBool::new(false), WarningLog::default());
        let keys = LastGood::new(format!("the keys of {}", registration.issuer), Duration::ZERO);
        Ok(Self {
            id,
            label,
            registration,
            rules: rules.refusing_own_ids(),
            discovery,
            keys,
            web,
            took_secret_in_body,
            warnings,
        })
    }

    /// The provider's issuer URL.
    #[must_use]
    pub fn issuer(&self) -> &str {
        self.registration.issuer.trim_end_matches('/')
    }

    /// Whether an id may be an address that its user has chosen.
    pub(crate) fn has_untrusted_ids(&self) -> bool {
        self.rules.has_untrusted_ids()
    }

    /// Fetches the provider's configuration and keys, as a sign-in would. No copy stands in for them.
    ///
    /// # Errors
    /// The reason why a sign-in would fail.
    pub async fn check(&self) -> Result<(), String> {
        let metadata = self.discovery.download(&*self.web).await.map_err(|error| error.detail())?;
        let json = read(&*self.web, &metadata.jwks_uri, None).await.map_err(|error| error.detail())?;
        match PublishedKeys::default().replace(&json).map_err(|error| error.to_string())? {
            0 => Err("it publishes no signing key".to_owned()),
            _ => Ok(()),
        }
    }

    /// Renews the copies of the configuration and the keys that stand in during an outage.
    pub async fn refresh(&self) {
        if let Some(metadata) = self.discovery.refresh(&*self.web, self.rules.now()).await {
            let _ = self.keys.refresh(self.rules.now(), self.download_keys(&metadata)).await;
        }
    }

    async fn download_keys(&self, metadata: &Metadata) -> Result<Vec<u8>, SignInError> {
        let json = read(&*self.web, &metadata.jwks_uri, None).await?;
        PublishedKeys::default().replace(&json).map_err(|error| SignInError::Unusable(error.to_string()))?;
        Ok(json)
    }

    /// Returns the URL to which the browser must go, and the values that [`Self::finish`] needs. The `state`
    /// begins with `state_prefix`.
    pub(crate) async fn start(&self, redirect_uri: Url, state_prefix: &str) -> Result<(Url, Challenge), SignInError> {
        // A new fetch shows whether the provider is down. The browser would only show an error page of its own.
        let metadata = self.discovery.fetch(&*self.web, self.rules.now()).await?.value;
        let (challenge, verifier) = PkceCodeChallenge::new_random_sha256();
        let nonce = CsrfToken::new_random().into_secret();
        let more = self.registration.scopes.iter().map(String::as_str).filter(|scope| !SCOPES.contains(scope));
        let (url, state) = self
            .client(&metadata, &redirect_uri)
            .authorize_url(|| CsrfToken::new(format!("{state_prefix}{}", CsrfToken::new_random().secret())))
            .add_scopes(SCOPES.into_iter().chain(more).map(|scope| Scope::new(scope.to_owned())))
            .add_extra_param("nonce", nonce.clone())
            .set_pkce_challenge(challenge)
            .url();
        let (state, verifier) = (state.into_secret(), verifier.into_secret());
        Ok((url, Challenge { state, nonce, verifier, redirect_uri, needs_persistent_id: false }))
    }

    /// Exchanges the code of an authorization response for the user. `iss` is the response's parameter of that name.
    pub(crate) async fn finish(
        &self,
        challenge: &Challenge,
        code: &str,
        iss: Option<&str>,
        report: &mut Report,
    ) -> Result<SignedIn, SignInError> {
        let metadata = self.discovery.latest(&*self.web, self.rules.now()).await?;
        // RFC 9207 §2.4: a code from another provider must not be sent to this one.
        if iss.map_or(metadata.authorization_response_iss_parameter_supported, |iss| iss != metadata.issuer) {
            return Err(SignInError::Issuer { found: iss.map(str::to_owned), expected: metadata.issuer.clone() });
        }
        let tokens = self.exchange(&metadata, challenge, code).await?;
        let id_token = tokens.id_token.ok_or_else(|| SignInError::Unusable("it has no ID token".to_owned()))?;
        let claims = self.verify_id_token(&metadata, challenge, &id_token).await?;
        report.received.push(Received { source: "id_token", claims: claims.clone() });
        let mut info = None;
        if !self.rules.users.is_complete(&claims) {
            info = self.user_info(&metadata, tokens.access_token.secret(), &claims).await.unwrap_or_else(|error| {
                // The user's identity is proven, and some providers refuse this request for all users.
                report.warn("userinfo_failed", format!("the userinfo endpoint is ignored: {}", error.detail()));
                None
            });
        }
        report.received.extend(info.clone().map(|claims| Received { source: "userinfo", claims }));
        let sources = Sources { main: &claims, extra: info.as_ref() };
        let user = self.rules.users.signed_in_user(sources, report)?;
        let sign_out_hint = metadata.end_session_endpoint.is_some().then_some(id_token);
        Ok(SignedIn { user, session: ProviderSession::of(&claims), sign_out_hint })
    }

    /// Logs the warnings of a sign-in, unless they were logged recently.
    pub(crate) fn log_warnings(&self, report: &Report) {
        self.warnings.write(self.issuer(), report, self.rules.now());
    }

    /// The URL that signs the user out at the provider (RP-Initiated Logout 1.0 §2), if it has one and can be reached.
    pub(crate) async fn sign_out_url(&self, id_token: Option<&str>, return_to: &str) -> Option<Url> {
        let Current { value: metadata, outage } = self.discovery.fetch(&*self.web, self.rules.now()).await.ok()?;
        let mut url = metadata.end_session_endpoint.clone().filter(|_| outage.is_none())?;
        url.query_pairs_mut()
            .append_pair("client_id", &self.registration.client_id)
            .append_pair("post_logout_redirect_uri", return_to)
            .extend_pairs(id_token.map(|token| ("id_token_hint", token)));
        Some(url)
    }

    /// Core §3.1.3.7.
    async fn verify_id_token(
        &self,
        metadata: &Metadata,
        challenge: &Challenge,
        token: &str,
    ) -> Result<Claims, SignInError> {
        let claims = self.signed_claims(metadata, token).await?;
        check_times(&claims, self.rules.now()).map_err(SignInError::Token)?;
        if let Some(other) = claims::label(&claims, "azp").filter(|azp| *azp != self.registration.client_id) {
            return Err(SignInError::Token(claims::fault("azp", format!("names another client, `{other}`"))));
        }
        if claims::label(&claims, "nonce").as_ref() != Some(&challenge.nonce) {
            return Err(SignInError::Nonce);
        }
        Ok(claims)
    }

    /// The claims of a token that this provider has signed for this client, with a published key and an algorithm that
    /// it announces.
    async fn signed_claims(&self, metadata: &Metadata, token: &str) -> Result<Claims, SignInError> {
        let header = token.split_once('.').and_then(|(header, _)| URL_SAFE_NO_PAD.decode(header).ok());
        let header = header.and_then(|json| serde_json::from_slice(&json).ok());
        let Header { alg, enc } = header.ok_or_else(|| SignInError::Unusable("its token is no JWT".to_owned()))?;
        if enc.is_some() {
            return Err(SignInError::Encrypted);
        }
        let (keys, iss, aud) = (PublishedKeys::default(), &*metadata.issuer, &*self.registration.client_id);
        let verifier = Issuer::new(&alg, Keys::Published(keys.clone()), Some(iss), Some(aud), ClaimNames::default());
        let verifier = verifier.ok().filter(|_| metadata.id_token_signing_alg_values_supported.contains(&alg));
        let verifier = verifier.ok_or_else(|| SignInError::Algorithm(alg.chars().take(20).collect()))?;
        let Current { value: json, outage } = self.keys.read(self.rules.now(), self.download_keys(metadata)).await?;
        keys.replace(&json).map_err(|error| SignInError::Unusable(error.to_string()))?;
        verifier.signed_claims(token).map_err(|error| {
            if error != TokenError::KeysUnavailable {
                return SignInError::Token(error);
            }
            // A token that matches none of the current keys has a wrong signature, but a copy may lack a new key.
            outage.unwrap_or(SignInError::Token(TokenError::Invalid))
        })
    }

    /// The claims of the userinfo endpoint (Core §5.3.2), if the provider has one.
    async fn user_info(
        &self,
        metadata: &Metadata,
        access_token: &str,
        claims: &Claims,
    ) -> Result<Option<Claims>, SignInError> {
        let Some(url) = metadata.userinfo_endpoint.as_ref().filter(|_| !access_token.is_empty()) else {
            return Ok(None);
        };
        let body = read(&*self.web, url, Some(access_token)).await?;
        let info = match serde_json::from_slice::<Claims>(&body) {
            Ok(info) => info,
            Err(_) if body.starts_with(b"ey") => {
                self.signed_claims(metadata, String::from_utf8_lossy(&body).trim()).await?
            }
            Err(_) => return Err(SignInError::Unusable("its response is neither a JSON object nor a JWT".to_owned())),
        };
        if claims::label(&info, "sub") != claims::label(claims, "sub") {
            return Err(SignInError::Unusable("it describes another user".to_owned()));
        }
        Ok(Some(info))
    }
}
