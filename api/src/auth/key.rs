//! API keys of the form `key_<id>.<secret>`. The cluster stores only a digest of the secret. A plain hash is enough,
//! because the secret is random and can't be guessed.

use aws_lc_rs::constant_time::verify_slices_are_equal;
use aws_lc_rs::digest::{SHA256, digest};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use plenary_directory::model::{ApiKey, KeyId, Meeting, Platform, Timestamp};
use plenary_directory::state::State;

use super::credential::Credential;
use super::token::TokenError;
use super::user::User;

/// The number of random bytes in a secret.
const BYTES: usize = 32;

/// Creates an API key: the string to give to the application, and the digest to store.
#[must_use]
pub fn mint(id: KeyId) -> Option<(String, [u8; 32])> {
    let mut bytes = [0; BYTES];
    aws_lc_rs::rand::fill(&mut bytes).ok()?;
    let secret = URL_SAFE_NO_PAD.encode(bytes);
    Some((format!("{id}.{secret}"), hash(&secret)))
}

/// Splits an API key into id and secret. `None` if the text is not an API key, for example a token.
pub(crate) fn parse(text: &str) -> Option<(KeyId, &str)> {
    let (id, secret) = text.split_once('.')?;
    Some((id.parse().ok()?, secret))
}

/// Checks the secret of an API key and returns the user that the key acts as.
pub(crate) fn verify(key: &ApiKey, secret: &str) -> Result<User, TokenError> {
    // The secret of a platform's key only registers the platform.
    (key.platform.is_none() && has_secret(key, secret)).then(|| key.into()).ok_or(TokenError::Invalid)
}

pub(crate) fn has_secret(key: &ApiKey, secret: &str) -> bool {
    verify_slices_are_equal(&hash(secret), &key.digest).is_ok()
}

/// Whether a key still works, for what was obtained with it.
pub(super) fn is_usable(state: &State, key: KeyId, now: Timestamp) -> bool {
    state.key(key).is_some_and(|key| Credential::ApiKey(key).check(state, now).is_ok())
}

/// Whether the application that has created a meeting still has a key that works.
pub(super) fn has_usable_key(state: &State, meeting: &Meeting, now: Timestamp) -> bool {
    state.keys_of(&meeting.tenant, &meeting.creator).any(|key| is_usable(state, key.id, now))
}

/// Whether that application has a working key whose links to recordings don't expire.
pub(super) fn has_lasting_links(state: &State, meeting: &Meeting, now: Timestamp) -> bool {
    let mut keys = state.keys_of(&meeting.tenant, &meeting.creator);
    keys.any(|key| key.platform.as_ref().is_some_and(Platform::has_lasting_links) && is_usable(state, key.id, now))
}

pub(super) fn hash(secret: &str) -> [u8; 32] {
    let mut hash = [0; 32];
    hash.copy_from_slice(digest(&SHA256, secret.as_bytes()).as_ref());
    hash
}
