//! The issuers whose user tokens this node accepts, their published keys, and the providers for single sign-on.

pub(crate) mod saml;
mod web;

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use plenary_api::auth::{ClaimNames, Issuer, Keys, Provider, PublishedKeys, Registration};
use plenary_directory::clock::Clock;
use reqwest::Url;
use serde::Deserialize;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::USER_AGENT;
use crate::{config, tls_client};
use web::ProviderClient;

/// How often published keys are fetched. Identity providers announce new keys a day or more in advance.
const REFRESH_INTERVAL: Duration = Duration::from_mins(10);

/// How soon keys are fetched again after a failure.
const RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// The largest response of a provider that is accepted, in bytes, and the timeout for fetching it.
const MAX_RESPONSE_BYTES: usize = 256 * 1024;
const FETCH_TIMEOUT: Duration = Duration::from_secs(10);

/// The location of a published key set (a URL or a file), and this node's copy of its keys.
pub(crate) struct KeySource {
    source: String,
    keys: PublishedKeys,
    /// See [`config::Issuer::refusal`].
    refusal: Option<String>,
}

/// Builds the issuers of a configuration, and lists the key sets that must be kept up to date for them.
pub(crate) fn issuers(auth: &config::Auth) -> Result<(Vec<Issuer>, Vec<KeySource>)> {
    let mut published = Vec::new();
    let with_keys = |one: &config::Issuer| {
        let keys = if one.jwks.is_empty() {
            Keys::Shared(one.secret.0.as_bytes().to_vec())
        } else {
            let keys = PublishedKeys::default();
            published.push(KeySource { source: one.jwks.clone(), keys: keys.clone(), refusal: one.refusal() });
            Keys::Published(keys)
        };
        issuer(one, &one.algorithm, keys)
    };
    let issuers = auth.issuers.iter().filter(|one| one.has_keys()).map(with_keys).collect::<Result<Vec<_>>>()?;
    Ok((issuers, published))
}

/// Builds the providers for single sign-on. They check the expiry of ID tokens against `clock`.
pub(crate) fn providers(auth: &config::Auth, clock: &Clock) -> Result<Vec<Arc<Provider>>> {
    let provider = |one: &config::Issuer| {
        let given = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
        let registration = Registration {
            issuer: one.issuer.trim().to_owned(),
            client_id: one.client_id.trim().to_owned(),
            client_secret: given(&one.client_secret.0),
            label: given(&one.label),
            scopes: one.scopes.clone(),
        };
        // Each sign-in replaces the algorithm and the keys with those that the provider announces.
        let rules = issuer(one, "RS256", Keys::Published(PublishedKeys::default()))?.with_clock(clock.clone());
        let provider = Provider::new(registration, rules, Arc::new(ProviderClient::new()?));
        provider.map(Arc::new).map_err(|error| anyhow::anyhow!("`auth.issuers`: {error}"))
    };
    auth.issuers.iter().filter(|one| !one.client_id.is_empty()).map(provider).collect()
}

fn issuer(one: &config::Issuer, algorithm: &str, keys: Keys) -> Result<Issuer> {
    let config::Claims { user, tenant, name, email, user_type } = one.claims.clone();
    let claims = ClaimNames { user, tenant, name, email, user_type };
    let iss = Some(one.issuer.as_str()).filter(|text| !text.is_empty());
    let issuer = Issuer::new(algorithm, keys, iss, one.required_audience(), claims);
    let issuer = issuer.map_err(|error| anyhow::anyhow!("`auth.issuers`: {error}"))?;
    let mapping = config::mapping(&one.admins, &one.roles, one.require_role);
    let issuer = issuer.with_mapping(mapping.map_err(|error| anyhow::anyhow!("`auth.issuers`: {error}"))?);
    let issuer = if one.client_id.is_empty() { issuer } else { issuer.refusing_own_ids() };
    let issuer = issuer.sharing_users(one.shares_users);
    let issuer = match one.trust_emails {
        Some(trusted) => issuer.trusting_emails(trusted),
        None => issuer,
    };
    match one.tenant.as_str() {
        "" => Ok(issuer),
        tenant => Ok(issuer.of_tenant(tenant.parse().context("`auth.issuers.tenant`")?)),
    }
}

/// Fetches an issuer's keys periodically, and when a token has an unknown key.
pub(crate) async fn refresh_keys(KeySource { source, keys, refusal }: KeySource, cancelled: CancellationToken) {
    if let Some(problem) = refusal {
        tracing::warn!(problem, "an issuer lacks `issuer` or `audience`");
    }
    let mut extra = ExtraFetches::new(Instant::now());
    let refresh = async {
        loop {
            let wait = match keys.fetch(fetch(&source)).await {
                Ok(count) => {
                    tracing::debug!(source, count, "fetched the keys of an issuer");
                    REFRESH_INTERVAL
                }
                Err(error) => {
                    tracing::warn!(
                        source,
                        error = format!("{error:#}"),
                        "could not fetch the keys of an issuer; check `jwks` in `auth.issuers`"
                    );
                    RETRY_INTERVAL
                }
            };
            tokio::select! {
                () = tokio::time::sleep(wait) => {}
                () = async {
                    keys.wanted().await;
                    tokio::time::sleep_until(extra.next(Instant::now())).await;
                } => {}
            }
        }
    };
    cancelled.run_until_cancelled(refresh).await;
}

/// Rate limit for the fetches caused by tokens with unknown keys, since anyone can send such tokens. It allows a burst,
/// then one fetch every few seconds.
struct ExtraFetches {
    /// The time at which the full burst is available again.
    full_at: Instant,
}

impl ExtraFetches {
    const INTERVAL: Duration = Duration::from_secs(6);
    const BURST: u32 = 10;

    const fn new(now: Instant) -> Self {
        Self { full_at: now }
    }

    /// Reserves one fetch, and returns the time at which it may begin.
    fn next(&mut self, now: Instant) -> Instant {
        self.full_at = self.full_at.max(now) + Self::INTERVAL;
        now.max(self.full_at.checked_sub(Self::INTERVAL * Self::BURST).unwrap_or(now))
    }
}

/// Reads a key set from a file or URL. The URL may also be the provider's discovery document (OpenID Connect Discovery
/// 1.0 §4), which links to the keys.
async fn fetch(source: &str) -> Result<Vec<u8>> {
    let Some(url) = Url::parse(source).ok().filter(|url| matches!(url.scheme(), "http" | "https")) else {
        return Ok(tokio::fs::read(source).await?);
    };
    // This reads the trusted certificates from the disk.
    let client = tokio::task::spawn_blocking(tls_client::http).await?;
    let client = client.user_agent(USER_AGENT).timeout(FETCH_TIMEOUT).build()?;
    let json = download(&client, url).await?;
    match serde_json::from_slice::<Discovery>(&json) {
        Ok(Discovery { jwks_uri }) => download(&client, jwks_uri.parse()?).await,
        Err(_) => Ok(json),
    }
}

/// The configuration of an identity provider.
#[derive(Deserialize)]
struct Discovery {
    jwks_uri: String,
}

async fn download(client: &reqwest::Client, url: Url) -> Result<Vec<u8>> {
    read_body(client.get(url).send().await?.error_for_status()?).await
}

async fn read_body(mut response: reqwest::Response) -> Result<Vec<u8>> {
    let mut json = Vec::new();
    while let Some(part) = response.chunk().await? {
        json.extend_from_slice(&part);
        anyhow::ensure!(json.len() <= MAX_RESPONSE_BYTES, "the response is larger than {MAX_RESPONSE_BYTES} bytes");
    }
    Ok(json)
}

#[cfg(test)]
mod tests;
