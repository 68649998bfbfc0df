//! Encrypts short secrets with a secret of the cluster, which is neither in the log nor in snapshots.
//!
//! ```text
//! key    = HKDF-SHA-256(the cluster's secret, salt, label)    RFC 5869
//! sealed = | salt | AES-256-GCM(key, plain text) |
//! ```

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use aws_lc_rs::hkdf;

/// The size of the salt, in bytes.
const SALT: usize = 32;

/// Encrypts `plain`. `label` says what it is for, and is needed to open it.
///
/// # Panics
/// If the system provides no random numbers.
#[must_use]
pub fn seal(secret: &[u8], label: &str, plain: &[u8]) -> Vec<u8> {
    let (mut salt, mut sealed) = ([0; SALT], plain.to_vec());
    aws_lc_rs::rand::fill(&mut salt).expect("the system provides random numbers");
    let key = derive(secret, &salt, label);
    key.seal_in_place_append_tag(nonce(), Aad::empty(), &mut sealed).expect("a secret is short");
    [&salt[..], &sealed].concat()
}

/// Decrypts the result of [`seal`]. `None` if the secret or the label differs.
#[must_use]
pub fn open(secret: &[u8], label: &str, sealed: &[u8]) -> Option<Vec<u8>> {
    let (salt, sealed) = sealed.split_at_checked(SALT)?;
    let mut buffer = sealed.to_vec();
    derive(secret, salt, label).open_in_place(nonce(), Aad::empty(), &mut buffer).ok().map(|plain| plain.to_vec())
}

fn derive(secret: &[u8], salt: &[u8], label: &str) -> LessSafeKey {
    let (extracted, info) = (hkdf::Salt::new(hkdf::HKDF_SHA256, salt).extract(secret), [label.as_bytes()]);
    LessSafeKey::new(UnboundKey::from(extracted.expand(&info, &AES_256_GCM).expect("a key is short enough for HKDF")))
}

/// The nonce can be constant, because each salt gives a new key that encrypts one text.
fn nonce() -> Nonce {
    Nonce::assume_unique_for_key([0; NONCE_LEN])
}
