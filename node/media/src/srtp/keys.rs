//! The SRTP keys that DTLS has negotiated. str0m does not expose them, but it accepts a custom cryptographic provider,
//! so our DTLS provider ([`dtls`](super::dtls)) records the keys.
//!
//! An `Rtc` is driven on one thread, and its DTLS calls happen before the driving call returns. So the caller that has
//! just driven an `Rtc` gets its keys with [`take`].

use std::cell::RefCell;
use std::fmt;

use aws_lc_rs::cipher::{AES_128, AES_256};
use str0m::config::CryptoProvider;
use str0m::crypto::dtls::SrtpProfile;

use super::dtls::Provider;
use super::{add_key_stream, counter_key};

thread_local! {
    static RECORDED: RefCell<Option<SrtpKeys>> = const { RefCell::new(None) };
}

/// The SRTP protection profiles (RFC 5764 §4.1.2, RFC 7714 §14.2).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Profile {
    /// `SRTP_AES128_CM_HMAC_SHA1_80`.
    AesCounter,
    /// `SRTP_AEAD_AES_128_GCM`.
    AesGcm128,
    /// `SRTP_AEAD_AES_256_GCM`.
    AesGcm256,
}

impl Profile {
    /// The lengths of the master key and the master salt in bytes.
    const fn lengths(self) -> (usize, usize) {
        match self {
            Self::AesCounter => (16, 14),
            Self::AesGcm128 => (16, 12),
            Self::AesGcm256 => (32, 12),
        }
    }
}

/// The direction of the packets.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Direction {
    /// From us to the client.
    Sent,
    /// From the client to us.
    Received,
}

/// The master keys and salts of both directions.
pub(crate) struct SrtpKeys {
    profile: Profile,
    /// The client's key, the server's key, the client's salt and the server's salt, in this order (RFC 5764 §4.2).
    pub(super) material: Vec<u8>,
    /// Whether we are the DTLS client.
    client: bool,
}

impl fmt::Debug for SrtpKeys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SrtpKeys").field("profile", &self.profile).finish_non_exhaustive()
    }
}

impl SrtpKeys {
    /// Creates the keys from DTLS keying material. Returns `None` for an unsupported profile.
    pub(crate) fn new(material: &[u8], profile: SrtpProfile, client: bool) -> Option<Self> {
        let profile = match profile {
            SrtpProfile::AES128_CM_SHA1_80 => Profile::AesCounter,
            SrtpProfile::AEAD_AES_128_GCM => Profile::AesGcm128,
            SrtpProfile::AEAD_AES_256_GCM => Profile::AesGcm256,
            _ => return None,
        };
        let (key, salt) = profile.lengths();
        (material.len() == 2 * (key + salt)).then(|| Self { profile, material: material.to_vec(), client })
    }

    /// The same master key and salt in both directions, for a cipher that is used in only one.
    pub(crate) fn pre_shared(key_and_salt: &[u8; 30]) -> Self {
        let (key, salt) = key_and_salt.split_at(16);
        Self { profile: Profile::AesCounter, material: [key, key, salt, salt].concat(), client: true }
    }

    pub(crate) const fn profile(&self) -> Profile {
        self.profile
    }

    /// RFC 3711 §4.3: derives a session key, salt or authentication key.
    pub(crate) fn derive(&self, direction: Direction, label: u8, out: &mut [u8]) {
        let (key_length, salt_length) = self.profile.lengths();
        let of_client = self.client == (direction == Direction::Sent);
        let (keys, salts) = self.material.split_at(2 * key_length);
        let pick = |two: &'_ [u8], length| if of_client { two[..length].to_vec() } else { two[length..].to_vec() };
        let (key, salt) = (pick(keys, key_length), pick(salts, salt_length));
        let algorithm = if key_length == 16 { &AES_128 } else { &AES_256 };
        let mut counter = [0; 16];
        counter[..salt_length].copy_from_slice(&salt);
        counter[7] ^= label;
        out.fill(0);
        add_key_stream(&counter_key(algorithm, &key), counter, out);
    }
}

/// Returns the keys that an `Rtc` on this thread has negotiated since the last call.
pub(crate) fn take() -> Option<SrtpKeys> {
    RECORDED.with_borrow_mut(Option::take)
}

/// Records the keys of a new connection for [`take`]. `client` says whether we are the DTLS client.
pub(crate) fn record(material: &[u8], profile: SrtpProfile, client: bool) {
    let keys = SrtpKeys::new(material, profile, client);
    RECORDED.with_borrow_mut(|recorded| *recorded = keys);
}

/// str0m's cryptographic provider, with a DTLS provider that records the keys for [`take`].
pub(crate) fn provider() -> CryptoProvider {
    static DTLS: Provider = Provider::new();
    CryptoProvider { dtls_provider: &DTLS, ..str0m::crypto::from_feature_flags() }
}
