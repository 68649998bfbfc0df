//! The keys of the tokens that this cluster issues.

use aws_lc_rs::hmac;
use jsonwebtoken::{DecodingKey, EncodingKey};
use tokio::sync::watch;

use super::{Form, Kind};

/// The key that signs new tokens, and the keys whose tokens are accepted.
pub struct TokenKeys {
    pub(super) signing: EncodingKey,
    /// Begins with the signing key. There are others only while the cluster replaces its keys.
    pub(super) accepted: Vec<DecodingKey>,
    /// The HMAC keys of each kind in [`Kind::ALL`], in the order of `accepted`.
    derived: Vec<Vec<hmac::Key>>,
}

impl TokenKeys {
    /// Keys that sign with `secret`, and also accept tokens that were signed with one of `others`.
    #[must_use]
    pub fn new<'a>(secret: &'a [u8], others: impl IntoIterator<Item = &'a [u8]>) -> Self {
        let secrets: Vec<&[u8]> = std::iter::once(secret).chain(others).collect();
        let derived = |kind: &Kind| {
            let Form::Derived(purpose) = kind.declaration().form else { return Vec::new() };
            let purpose = purpose.as_bytes();
            let tags = secrets.iter().map(|secret| hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret), purpose));
            tags.map(|tag| hmac::Key::new(hmac::HMAC_SHA256, tag.as_ref())).collect()
        };
        Self {
            signing: EncodingKey::from_secret(secret).expect("a secret is not empty"),
            accepted: secrets.iter().filter_map(|secret| DecodingKey::from_secret(secret).ok()).collect(),
            derived: Kind::ALL.iter().map(derived).collect(),
        }
    }

    /// The keys of a kind that is [derived](Form::Derived), beginning with the one that signs.
    pub(in crate::auth) fn of(&self, kind: Kind) -> &[hmac::Key] {
        &self.derived[kind as usize]
    }

    /// Keys that are never replaced.
    #[must_use]
    pub fn fixed(secret: &[u8]) -> watch::Receiver<Self> {
        watch::channel(Self::new(secret, [])).1
    }
}

impl std::fmt::Debug for TokenKeys {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("TokenKeys(..)")
    }
}
