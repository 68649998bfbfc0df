//! The requests of the authorization code flow, on the crate `oauth2`.

use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use axum::http::StatusCode;
use futures_util::future::BoxFuture;
use oauth2::basic::{
    BasicErrorResponse, BasicRevocationErrorResponse, BasicTokenIntrospectionResponse, BasicTokenType,
};
use oauth2::{
    AccessToken, AsyncHttpClient, AuthType, AuthUrl, AuthorizationCode, ClientId, ClientSecret, EndpointNotSet,
    EndpointSet, HttpRequest, HttpResponse, PkceCodeVerifier, RedirectUrl, RefreshToken, Scope, StandardRevocableToken,
    TokenResponse, TokenUrl,
};
use serde::{Deserialize, Serialize};
use url::Url;

use super::discovery::Metadata;
use super::{Challenge, Provider, SignInError};
use crate::ports::web::WebClient;

/// The fields of the token endpoint's response that a sign-in needs. Others are not read, since their types vary:
/// Microsoft sends `expires_in` as text.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct IssuedTokens {
    pub(super) id_token: Option<String>,
    /// Empty for Azure AD B2C, which issues access tokens only for APIs.
    #[serde(default = "no_access_token")]
    pub(super) access_token: AccessToken,
}

fn no_access_token() -> AccessToken {
    AccessToken::new(String::new())
}

impl TokenResponse for IssuedTokens {
    type TokenType = BasicTokenType;

    fn access_token(&self) -> &AccessToken {
        &self.access_token
    }

    fn token_type(&self) -> &BasicTokenType {
        &BasicTokenType::Bearer
    }

    fn expires_in(&self) -> Option<Duration> {
        None
    }

    fn refresh_token(&self) -> Option<&RefreshToken> {
        None
    }

    fn scopes(&self) -> Option<&Vec<Scope>> {
        None
    }
}

/// Carries the requests of `oauth2`.
struct Transport(Arc<dyn WebClient>);

impl<'c> AsyncHttpClient<'c> for Transport {
    type Error = io::Error;
    type Future = BoxFuture<'c, io::Result<HttpResponse>>;

    fn call(&'c self, request: HttpRequest) -> Self::Future {
        Box::pin(async move {
            let url = request.uri().clone();
            let response = self.0.send(request).await?;
            let status = response.status();
            if status.is_success() || serde_json::from_slice::<BasicErrorResponse>(response.body()).is_ok() {
                return Ok(response);
            }
            // The response is no OAuth error, and `oauth2` would drop its status. 401 has one meaning (RFC 6749 §5.2).
            if status == StatusCode::UNAUTHORIZED {
                return Ok(response.map(|_| br#"{"error": "invalid_client"}"#.to_vec()));
            }
            Err(io::Error::other(format!("{url} responded with {status}")))
        })
    }
}

type Client<HasEndpoints> = oauth2::Client<
    BasicErrorResponse,
    IssuedTokens,
    BasicTokenIntrospectionResponse,
    StandardRevocableToken,
    BasicRevocationErrorResponse,
    HasEndpoints,
    EndpointNotSet,
    EndpointNotSet,
    EndpointNotSet,
    HasEndpoints,
>;

impl Provider {
    pub(super) fn client(&self, metadata: &Metadata, redirect_uri: &Url) -> Client<EndpointSet> {
        let mut client = Client::<EndpointNotSet>::new(ClientId::new(self.registration.client_id.clone()));
        if let Some(secret) = &self.registration.client_secret {
            client = client.set_client_secret(ClientSecret::new(secret.clone()));
        }
        client
            .set_redirect_uri(RedirectUrl::from_url(redirect_uri.clone()))
            .set_auth_uri(AuthUrl::from_url(metadata.authorization_endpoint.clone()))
            .set_token_uri(TokenUrl::from_url(metadata.token_endpoint.clone()))
    }

    /// Exchanges a code for tokens.
    ///
    /// A provider that announces both ways to send the client secret may accept only one: it is a setting of the client,
    /// or the provider doesn't percent-decode HTTP Basic (RFC 6749 §2.3.1). So after a refusal, the other way is tried.
    pub(super) async fn exchange(
        &self,
        metadata: &Metadata,
        challenge: &Challenge,
        code: &str,
    ) -> Result<IssuedTokens, SignInError> {
        let transport = Transport(Arc::clone(&self.web));
        let mut refusal = None;
        for is_in_body in self.ways_to_send_secret(metadata) {
            let auth_type = if is_in_body { AuthType::RequestBody } else { AuthType::BasicAuth };
            let client = self.client(metadata, &challenge.redirect_uri).set_auth_type(auth_type);
            let verifier = PkceCodeVerifier::new(challenge.verifier.clone());
            let request = client.exchange_code(AuthorizationCode::new(code.to_owned())).set_pkce_verifier(verifier);
            match request.request_async(&transport).await.map_err(SignInError::from) {
                Ok(tokens) => {
                    self.took_secret_in_body.store(is_in_body, Ordering::Relaxed);
                    return Ok(tokens);
                }
                Err(error @ SignInError::Client(_)) => refusal = refusal.or(Some(error)),
                Err(error) => return Err(refusal.unwrap_or(error)),
            }
        }
        Err(refusal.expect("there is at least one way"))
    }

    /// For each attempt, whether the secret goes into the body. The way that worked last comes first, because providers
    /// throttle clients that keep failing.
    fn ways_to_send_secret(&self, metadata: &Metadata) -> Vec<bool> {
        let has_secret = self.registration.client_secret.is_some();
        match (has_secret && metadata.offers("client_secret_post"), metadata.offers("client_secret_basic")) {
            (false, _) => vec![false],
            (true, false) => vec![true],
            (true, true) => {
                let first = self.took_secret_in_body.load(Ordering::Relaxed);
                vec![first, !first]
            }
        }
    }
}
