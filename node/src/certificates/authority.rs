//! The requests to a certificate authority (RFC 8555). This module knows nothing about the cluster.

use std::ops::Range;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use hyper::header::RETRY_AFTER;
use hyper::{Request, Response};
use instant_acme::{
    Account, AccountBuilder, AccountCredentials, AuthorizationStatus, BodyWrapper, BytesResponse,
    CertificateIdentifier, ChallengeStatus, ChallengeType, Error, ExternalAccountKey, HttpClient, Identifier,
    NewAccount, NewOrder, Order, OrderStatus, RetryPolicy, RevocationReason, RevocationRequest,
};
use parking_lot::Mutex;
use plenary_directory::model::Timestamp;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;

use super::failure::Failure;
use crate::clock::now;
use crate::config::Acme;
use crate::tls_client;

/// How long the authority may take for one request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);

/// How the results of a validation and of an issuance are polled. Let's Encrypt needs a few seconds for each.
const POLLING: RetryPolicy = RetryPolicy::new().backoff(1.5).timeout(Duration::from_mins(3));

/// An HTTP client that remembers `Retry-After`, which the errors of `instant_acme` leave out.
#[derive(Clone)]
struct Http {
    client: reqwest::Client,
    retry_after: Arc<Mutex<Option<Duration>>>,
}

impl HttpClient for Http {
    fn request(
        &self,
        request: Request<BodyWrapper<Bytes>>,
    ) -> Pin<Box<dyn Future<Output = Result<BytesResponse, Error>> + Send>> {
        let Self { client, retry_after } = self.clone();
        Box::pin(async move {
            let request = reqwest::Request::try_from(request.map(reqwest::Body::wrap)).map_err(other)?;
            let response = client.execute(request).await.map_err(other)?;
            if response.error_for_status_ref().is_err() {
                let header = response.headers().get(RETRY_AFTER).and_then(|value| value.to_str().ok());
                *retry_after.lock() = header.and_then(|text| parse_retry_after(text, now()));
            }
            Ok(BytesResponse::from(Response::<reqwest::Body>::from(response)))
        })
    }
}

fn other(error: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> Error {
    Error::Other(error.into())
}

/// RFC 9110 §10.2.3: a number of seconds, or a date.
fn parse_retry_after(text: &str, now: Timestamp) -> Option<Duration> {
    text.parse().map(Duration::from_secs).ok().or_else(|| {
        let date = chrono::DateTime::parse_from_rfc2822(text).ok()?;
        Some(Duration::from_millis(Timestamp::from_millis(date.timestamp_millis()).millis_since(now)))
    })
}

/// The connection to the authority for one order or one request for advice.
pub(super) struct Authority<'c> {
    config: &'c Acme,
    http: Http,
}

impl<'c> Authority<'c> {
    pub(super) fn new(config: &'c Acme) -> Result<Self, Failure> {
        let client = tls_client::http().https_only(true).timeout(REQUEST_TIMEOUT).build().map_err(other)?;
        Ok(Self { config, http: Http { client, retry_after: Arc::default() } })
    }

    /// How long the authority asked to wait when it last refused a request.
    pub(super) fn retry_after(&self) -> Option<Duration> {
        *self.http.retry_after.lock()
    }

    fn builder(&self) -> AccountBuilder {
        Account::builder_with_http(Box::new(self.http.clone()))
    }

    pub(super) async fn open_account(&self, credentials: AccountCredentials) -> Result<Account, Failure> {
        Ok(self.builder().from_credentials(credentials).await?)
    }

    /// Creates an account, and so accepts the authority's terms of service.
    pub(super) async fn create_account(&self) -> Result<(Account, AccountCredentials), Failure> {
        let Acme { directory, email, eab_id, eab_key } = self.config;
        let key = URL_SAFE_NO_PAD.decode(eab_key.0.trim_end_matches('=')).map_err(|_| {
            Failure::Other("`tls.acme.eab_key` is not in base64url: copy it from the authority again".to_owned())
        })?;
        let binding = (!eab_id.is_empty()).then(|| ExternalAccountKey::new(eab_id.clone(), &key));
        let mailto = format!("mailto:{email}");
        let contact = if email.is_empty() { Vec::new() } else { vec![mailto.as_str()] };
        let account = NewAccount { contact: &contact, terms_of_service_agreed: true, only_return_existing: false };
        Ok(self.builder().create(&account, directory.clone(), binding.as_ref()).await?)
    }
}

fn leaf_of(chain: &str) -> Result<CertificateDer<'static>, Error> {
    CertificateDer::from_pem_slice(chain.as_bytes()).map_err(other)
}

fn identifier_of(chain: &str) -> Result<CertificateIdentifier<'static>, Error> {
    CertificateIdentifier::try_from(&leaf_of(chain)?).map_err(other)
}

/// The window in which the authority advises to renew a certificate, and when to ask again (RFC 9773).
pub(super) async fn advice(account: &Account, chain: &str) -> Result<(Range<Timestamp>, Duration), Failure> {
    let (advice, wait) = account.renewal_info(&identifier_of(chain)?).await?;
    let window = [advice.suggested_window.start, advice.suggested_window.end];
    let [start, end] = window.map(|time| Timestamp::from_millis(time.unix_timestamp().saturating_mul(1000)));
    Ok((start..end, wait))
}

/// Begins an order. Naming the chain that it `replaces` exempts a renewal from the rate limits of Let's Encrypt.
pub(super) async fn new_order(account: &Account, domain: &str, replaces: Option<&str>) -> Result<Order, Failure> {
    let identifiers = [Identifier::Dns(domain.to_owned())];
    if let Some(replaced) = replaces.and_then(|chain| identifier_of(chain).ok()) {
        match account.new_order(&NewOrder::new(&identifiers).replaces(replaced)).await.map_err(Failure::from) {
            Ok(order) => return Ok(order),
            Err(failure @ Failure::Authority(Error::Api(_))) if !failure.is_refusal() => return Err(failure),
            // The authority lacks this extension, or an interrupted order has already named the certificate.
            Err(failure) => tracing::debug!(%failure, "ordering without naming the previous certificate"),
        }
    }
    Ok(account.new_order(&NewOrder::new(&identifiers)).await?)
}

/// The digest that the nodes must present; `None` if the authority still trusts an earlier validation.
pub(super) async fn challenge(order: &mut Order) -> Result<Option<[u8; 32]>, Failure> {
    let mut authorizations = order.authorizations();
    let Some(mut authorization) = authorizations.next().await.transpose()? else { return Ok(None) };
    if authorization.status == AuthorizationStatus::Valid {
        return Ok(None);
    }
    let challenge = authorization.challenge(ChallengeType::TlsAlpn01).ok_or_else(no_challenge)?;
    let digest = challenge.key_authorization().digest().as_ref().try_into();
    Ok(Some(digest.expect("SHA-256 has 32 bytes")))
}

fn no_challenge() -> Failure {
    Failure::Other("the authority does not offer TLS-ALPN-01: use another authority, or `tls.certificate`".to_owned())
}

/// Asks the authority to validate the name, and waits for the result.
pub(super) async fn validate(order: &mut Order) -> Result<(), Failure> {
    if let Some(mut authorization) = order.authorizations().next().await.transpose()? {
        let mut challenge = authorization.challenge(ChallengeType::TlsAlpn01).ok_or_else(no_challenge)?;
        // A previous leader may have started the same challenge.
        if challenge.status == ChallengeStatus::Pending {
            challenge.set_ready().await?;
        }
    }
    if order.poll_ready(&POLLING).await? == OrderStatus::Ready {
        return Ok(());
    }
    // The reason is in the challenge, not in the order.
    if let Some(mut authorization) = order.authorizations().next().await.transpose()?
        && let Some(problem) = authorization.refresh().await?.challenges.iter().find_map(|one| one.error.clone())
    {
        return Err(Error::Api(problem).into());
    }
    Err(Failure::Other("the authority rejected the order without a reason: ask its operator".to_owned()))
}

/// Requests the certificate for a new key. Returns the chain and the key in PEM format.
pub(super) async fn finish(order: &mut Order) -> Result<(String, String), Failure> {
    let key = order.finalize().await?;
    Ok((order.poll_certificate(&POLLING).await?, key))
}

pub(super) async fn revoke(account: &Account, chain: &str) -> Result<(), Failure> {
    let request = RevocationRequest { certificate: &leaf_of(chain)?, reason: Some(RevocationReason::Superseded) };
    Ok(account.revoke(&request).await?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retry_after_is_a_number_of_seconds_or_a_date() {
        let parse = |text| parse_retry_after(text, Timestamp::from_millis(60_000)).map(|wait| wait.as_secs());
        assert_eq!(["120", "Thu, 01 Jan 1970 00:10:00 GMT", "soon"].map(parse), [Some(120), Some(540), None]);
    }
}
