//! This node's copies of the keys that learning platforms publish.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use jsonwebtoken::decode_header;
use parking_lot::Mutex;
use plenary_directory::model::{LtiRegistration, Timestamp};

use super::LaunchError;
use crate::auth::claims::Claims;
use crate::auth::last_good::{Current, LastGood};
use crate::auth::provider::documents::read_as;
use crate::auth::{ClaimNames, Issuer, Keys, PublishedKeys, TokenError};
use crate::ports::web::WebClient;

/// How long a known key is used without asking whether the platform has withdrawn it.
const FRESH_FOR: Duration = Duration::from_mins(5);

/// The pause between fetches for unknown keys, since anyone can send a token with one.
const PAUSE: Duration = Duration::from_secs(5);

/// The standard requires the first. Blackboard also offers others.
const ALGORITHMS: [&str; 6] = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512"];

struct KeySet {
    keys: PublishedKeys,
    fetched_at: Timestamp,
}

type Source = Arc<LastGood<KeySet, String>>;

/// The key sets by URL.
#[derive(Clone, Default)]
pub(crate) struct PlatformKeys(Arc<Mutex<BTreeMap<String, Source>>>);

impl PlatformKeys {
    /// The claims of a token that the platform has signed for this registration.
    pub(crate) async fn signed_claims(
        &self,
        web: &dyn WebClient,
        LtiRegistration { issuer, client_id, jwks_url, .. }: &LtiRegistration,
        token: &str,
        now: Timestamp,
    ) -> Result<Claims, LaunchError> {
        let algorithm = format!("{:?}", decode_header(token).map_err(|_| LaunchError::Signature)?.alg);
        if algorithm.starts_with("HS") {
            return Err(LaunchError::Signature);
        }
        if !ALGORITHMS.contains(&&*algorithm) {
            return Err(LaunchError::Algorithm(algorithm));
        }
        let verify = |set: &KeySet| {
            let keys = Keys::Published(set.keys.clone());
            let verifier = Issuer::new(&algorithm, keys, Some(issuer), Some(client_id), ClaimNames::default());
            verifier.expect("RSA takes published keys").signed_claims(token)
        };
        let source = self.source(jwks_url, now);
        let fresh = source.copy(now).filter(|set| Duration::from_millis(now.millis_since(set.fetched_at)) < FRESH_FOR);
        if let Some(verified) = fresh.map(|set| verify(&set)).filter(|one| *one != Err(TokenError::KeysUnavailable)) {
            return Ok(verified?);
        }
        let Current { value, outage } = source.read(now, fetch(web, jwks_url, now)).await.map_err(LaunchError::Keys)?;
        match (verify(&value), outage) {
            // The last good copy may lack a new key.
            (Err(TokenError::KeysUnavailable), Some(outage)) => Err(LaunchError::Keys(outage)),
            (verified, _) => Ok(verified?),
        }
    }

    fn source(&self, url: &str, now: Timestamp) -> Source {
        let mut sources = self.0.lock();
        if !sources.contains_key(url) {
            // This drops the keys of revoked registrations.
            sources.retain(|_, source| Arc::strong_count(source) > 1 || source.copy(now).is_some());
        }
        Arc::clone(sources.entry(url.to_owned()).or_insert_with(|| Arc::new(LastGood::new(url.to_owned(), PAUSE))))
    }
}

async fn fetch(web: &dyn WebClient, url: &str, now: Timestamp) -> Result<KeySet, String> {
    let url = url.parse().map_err(|error: url::ParseError| error.to_string())?;
    let json = read_as(web, &url, "application/json", None).await.map_err(|error| error.detail())?;
    let keys = PublishedKeys::default();
    keys.replace(&json).map_err(|error| error.to_string())?;
    Ok(KeySet { keys, fetched_at: now })
}
