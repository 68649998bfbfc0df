//! The keys that an identity provider publishes.
//!
//! Providers rotate their keys without notice, so a token with an unknown key triggers a new fetch. Only requests with
//! such tokens wait for it. The caller of [`PublishedKeys::fetch`] limits how often it runs.
//!
//! While fetches fail, the last keys stay in use for [`KEPT_FOR`].

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use jsonwebtoken::jwk::{Jwk, PublicKeyUse};
use jsonwebtoken::{DecodingKey, decode_header};
use parking_lot::RwLock;
use serde::de::Error as _;
use serde_json::Value;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, timeout};

use super::last_good::KEPT_FOR;
use super::token::TokenError;

/// How long a request with an unknown key waits for the keys of its issuer.
pub(super) const KEY_TIMEOUT: Duration = Duration::from_secs(7);

/// After a fetch fails to find a key, tokens with that key are rejected for this long without refetching. Some
/// providers use a key a few seconds before they publish it.
const ABSENT_FOR: Duration = Duration::from_secs(10);

/// The maximum number of absent keys that are remembered.
const MAX_ABSENT: usize = 1_000;

const NO_KEY_SET: &str = "not a JSON Web Key Set (RFC 7517)";

/// The published keys (JWKS, RFC 7517 §5) of an issuer as last fetched. Until the first fetch there are none.
#[derive(Clone, Default)]
pub struct PublishedKeys(Arc<Shared>);

#[derive(Default)]
struct Shared {
    keys: RwLock<KeySet>,
    /// Notified when a request needs new keys.
    wanted: Notify,
    fetches: watch::Sender<Fetches>,
}

#[derive(Default)]
struct KeySet {
    /// `None` until the first successful fetch, and after a long outage.
    keys: Option<Vec<Jwk>>,
    /// A fetch that fails after this time drops the keys, since the issuer may have withdrawn one.
    kept_until: Option<Instant>,
    /// The ids of keys that a fetch did not return, with the time of that fetch.
    absent: BTreeMap<Option<String>, Instant>,
}

/// Counts the key fetches that have started and finished.
#[derive(Debug, Clone, Copy, Default)]
struct Fetches {
    started: u64,
    finished: u64,
    /// Whether the last fetch succeeded.
    successful: bool,
}

impl PublishedKeys {
    /// Replaces the keys. Keys of unknown types are ignored.
    ///
    /// # Errors
    /// If `json` is neither a key set nor a key. The previous keys remain in use.
    pub fn replace(&self, json: &[u8]) -> Result<usize, serde_json::Error> {
        let json: Value = plenary_input::file::text(json)
            .and_then(|text| serde_json::from_str(&text).map_err(|error| error.to_string()))
            .map_err(|error| serde_json::Error::custom(format!("{NO_KEY_SET}: {error}")))?;
        let keys = match (json["keys"].as_array(), json["kty"].as_str()) {
            (Some(keys), _) => keys.clone(),
            (None, Some(_)) => vec![json],
            (None, None) => return Err(serde_json::Error::custom(format!("{NO_KEY_SET}: `keys` is missing"))),
        };
        let keys: Vec<Jwk> = keys.into_iter().filter_map(|key| serde_json::from_value(key).ok()).collect();
        let count = keys.len();
        let mut set = self.0.keys.write();
        (set.keys, set.kept_until) = (Some(keys), Some(Instant::now() + KEPT_FOR));
        Ok(count)
    }

    /// Awaits the fetched `json` and replaces the keys, then wakes the requests that were waiting for new keys.
    ///
    /// # Errors
    /// If the fetch fails, or its result is not a key set.
    pub async fn fetch<E: From<serde_json::Error>>(
        &self,
        json: impl Future<Output = Result<Vec<u8>, E>>,
    ) -> Result<usize, E> {
        self.0.fetches.send_modify(|fetches| fetches.started += 1);
        let replaced = json.await.and_then(|json| Ok(self.replace(&json)?));
        if replaced.is_err() && self.0.keys.read().kept_until.is_some_and(|until| until <= Instant::now()) {
            self.0.keys.write().keys = None;
        }
        self.0.fetches.send_modify(|fetches| {
            fetches.finished = fetches.started;
            fetches.successful = replaced.is_ok();
        });
        replaced
    }

    /// Waits until a request needs a key that was not in the last fetch.
    pub async fn wanted(&self) {
        self.0.wanted.notified().await;
    }

    /// Finds the key for a token. The `uses` callback checks whether the token is signed with a given key.
    pub(super) fn find<T>(&self, token: &str, uses: impl Fn(&DecodingKey) -> Option<T>) -> Result<T, TokenError> {
        let id = key_id(token)?;
        let set = self.0.keys.read();
        let candidates = set.keys.iter().flatten().filter(|key| {
            let named = id.is_none() || key.common.key_id.is_none() || key.common.key_id == id;
            named && key.common.public_key_use != Some(PublicKeyUse::Encryption)
        });
        let found = candidates.filter_map(|key| DecodingKey::from_jwk(key).ok()).find_map(|key| uses(&key));
        found.ok_or_else(|| match set.absent.get(&id) {
            Some(since) if since.elapsed() < ABSENT_FOR => TokenError::Invalid,
            Some(_) | None => TokenError::KeysUnavailable,
        })
    }

    /// Requests a fetch that begins after this call, and waits for it. Concurrent requests share one fetch.
    pub(super) async fn reload_for(&self, token: &str, is_known: impl Fn() -> bool) {
        let Ok(id) = key_id(token) else { return };
        let mut fetches = self.0.fetches.subscribe();
        let reloaded = timeout(KEY_TIMEOUT, async {
            let Fetches { started, finished, .. } = *fetches.borrow_and_update();
            if started > finished {
                // Wait for the running fetch. It may predate the key's publication, so a second one may be needed.
                let _ = fetches.wait_for(|fetches| fetches.finished >= started).await;
                if is_known() {
                    return false;
                }
            }
            let last = fetches.borrow().finished;
            self.0.wanted.notify_one();
            fetches.wait_for(|fetches| fetches.finished > last).await.is_ok_and(|fetches| fetches.successful)
        });
        if reloaded.await == Ok(true) && !is_known() {
            let absent = &mut self.0.keys.write().absent;
            if absent.len() >= MAX_ABSENT {
                absent.clear();
            }
            absent.insert(id, Instant::now());
        }
    }
}

/// The `kid` of a token, if it has one.
fn key_id(token: &str) -> Result<Option<String>, TokenError> {
    decode_header(token).map(|header| header.kid).map_err(|_| TokenError::Invalid)
}

impl std::fmt::Debug for PublishedKeys {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("keys")
    }
}

#[cfg(test)]
mod tests {
    use base64::Engine;
    use base64::engine::general_purpose::URL_SAFE_NO_PAD;

    use super::*;

    #[tokio::test]
    async fn keys_outlast_a_short_outage_but_not_a_long_one() {
        let (keys, set) = (PublishedKeys::default(), r#"{"keys": [{"kty": "OKP", "crv": "Ed25519", "x": "AAAA"}]}"#);
        let token = format!("{}.e30.AAAA", URL_SAFE_NO_PAD.encode(r#"{"alg": "EdDSA"}"#));
        let find_after = async |body: &str| {
            let _ = keys.fetch(async { Ok::<_, serde_json::Error>(body.as_bytes().to_vec()) }).await;
            keys.find(&token, |_| Some(()))
        };
        let earliest = Instant::now() + Duration::from_hours(24);
        assert_eq!(find_after(set).await, Ok(()));
        assert_eq!(find_after("<h1>Maintenance</h1>").await, Ok(()));
        assert!(keys.0.keys.write().kept_until.replace(Instant::now()) >= Some(earliest));
        assert_eq!(find_after("<h1>Maintenance</h1>").await, Err(TokenError::KeysUnavailable));
        assert_eq!(find_after(set).await, Ok(()));
    }
}
