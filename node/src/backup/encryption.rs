//! Encrypts the files of a repository with a key that is derived from a passphrase.
//!
//! ```text
//! repository key = Argon2id(passphrase, the repository's salt)          RFC 9106
//! file key       = HKDF-SHA-256(repository key, the file's salt, name)  RFC 5869
//! file           = | salt | chunk | .. | last chunk |                   each chunk: AES-256-GCM
//! ```
//!
//! The chunks follow the STREAM construction, as in age and Tink: a nonce consists of the chunk's number and a flag for
//! the last chunk. Reordered or truncated content is therefore detected. A file with another name has another key.

use std::io;

use anyhow::{anyhow, bail, ensure};
use argon2::{Algorithm, Argon2, Params, Version};
use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use aws_lc_rs::{hkdf, hmac};
use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};
use plenary_api::ports::storage::Content;
use serde::{Deserialize, Serialize};
use tokio::io::AsyncReadExt;
use tokio_util::io::StreamReader;

use super::passphrase::Passphrase;

/// The size of the plain text in a chunk, in bytes. The last chunk is always smaller, and may be empty.
const CHUNK: u64 = 64 << 10;

/// The size of a chunk's authentication tag, in bytes.
const TAG: u64 = 16;

/// The size of a file's salt, in bytes.
const SALT: usize = 32;

/// The second recommended option of RFC 9106 §4: 64 MiB, three passes and four lanes.
const ARGON2: (u32, u32, u32) = (64 << 10, 3, 4);

/// The public parameters of a repository's encryption.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Parameters {
    salt: [u8; 16],
    /// An HMAC of a constant text, which tells a wrong passphrase from a damaged backup.
    check: [u8; 16],
}

/// The key of a repository.
#[derive(Clone)]
pub(super) struct Key([u8; 32]);

impl Key {
    /// Derives the key for a new repository.
    pub(super) fn create(passphrase: &Passphrase) -> anyhow::Result<(Self, Parameters)> {
        let (passphrase, salt) = (passphrase.bytes(), random()?);
        ensure!(!passphrase.is_empty(), "the passphrase is empty: write it into the file");
        let key = Self::derive(&passphrase, &salt)?;
        let check = key.check();
        Ok((key, Parameters { salt, check }))
    }

    /// Derives the key of an existing repository.
    pub(super) fn open(passphrase: &Passphrase, parameters: &Parameters) -> anyhow::Result<Self> {
        for candidate in passphrase.candidates() {
            let key = Self::derive(&candidate, &parameters.salt)?;
            if key.check() == parameters.check {
                return Ok(key);
            }
        }
        bail!("the passphrase is wrong, or this file is damaged")
    }

    fn derive(passphrase: &[u8], salt: &[u8]) -> anyhow::Result<Self> {
        let (memory_kib, passes, lanes) = ARGON2;
        let mut key = [0; 32];
        Params::new(memory_kib, passes, lanes, None)
            .map(|params| Argon2::new(Algorithm::Argon2id, Version::V0x13, params))
            .and_then(|argon2| argon2.hash_password_into(passphrase, salt, &mut key))
            .map_err(|error| anyhow!("no key can be derived from the passphrase: {error}"))?;
        Ok(Self(key))
    }

    fn check(&self) -> [u8; 16] {
        let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, &self.0), b"plenary backup");
        *tag.as_ref().first_chunk().expect("SHA-256 has 32 bytes")
    }

    fn for_file(&self, salt: &[u8], name: &str) -> LessSafeKey {
        let (secret, info) = (hkdf::Salt::new(hkdf::HKDF_SHA256, salt).extract(&self.0), [name.as_bytes()]);
        LessSafeKey::new(UnboundKey::from(secret.expand(&info, &AES_256_GCM).expect("a key is short enough for HKDF")))
    }

    /// Encrypts the content of the file `name`.
    pub(super) fn encrypt(&self, name: &str, content: Content) -> io::Result<Content> {
        let salt: [u8; SALT] = random()?;
        let key = self.for_file(&salt, name);
        let chunks = chunks(StreamReader::new(content), CHUNK, move |nonce, chunk| {
            let sealed = key.seal_in_place_append_tag(nonce, Aad::empty(), chunk);
            sealed.map_err(|_| io::Error::other("encryption has failed"))
        });
        Ok(stream::iter([Ok(Bytes::copy_from_slice(&salt))]).chain(chunks).boxed())
    }

    /// Decrypts the content of the file `name`.
    pub(super) async fn decrypt(&self, name: &str, content: Content) -> io::Result<Content> {
        let (mut from, mut salt) = (StreamReader::new(content), [0; SALT]);
        from.read_exact(&mut salt).await?;
        let key = self.for_file(&salt, name);
        Ok(chunks(from, CHUNK + TAG, move |nonce, chunk| {
            let opened = key.open_in_place(nonce, Aad::empty(), chunk);
            let length = opened.map_err(|_| io::Error::new(io::ErrorKind::InvalidData, "it can't be decrypted"))?.len();
            chunk.truncate(length);
            Ok(())
        }))
    }
}

/// The size of a file after encryption.
pub(super) const fn encrypted_size(size: u64) -> u64 {
    SALT as u64 + size + (size / CHUNK + 1) * TAG
}

/// Splits content into chunks of `size` bytes and a smaller last one, and converts each.
fn chunks(
    from: StreamReader<Content, Bytes>,
    size: u64,
    convert: impl Fn(Nonce, &mut Vec<u8>) -> io::Result<()> + Send + 'static,
) -> Content {
    let chunks = stream::try_unfold((from, Some(0_u64)), move |(mut from, number)| async move {
        let Some(number) = number else { return io::Result::Ok(None) };
        let mut chunk = Vec::new();
        let is_last = ((&mut from).take(size).read_to_end(&mut chunk).await? as u64) < size;
        let mut nonce = [0; NONCE_LEN];
        nonce[3..11].copy_from_slice(&number.to_be_bytes());
        nonce[11] = is_last.into();
        Ok(Some(((nonce, chunk), (from, (!is_last).then_some(number + 1)))))
    });
    let converted = chunks.and_then(move |(nonce, mut chunk)| {
        std::future::ready(convert(Nonce::assume_unique_for_key(nonce), &mut chunk).map(|()| Bytes::from(chunk)))
    });
    converted.boxed()
}

fn random<const N: usize>() -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    aws_lc_rs::rand::fill(&mut bytes).map_err(|_| io::Error::other("the system provides no random numbers"))?;
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::backup::place::{content_of, read_all};

    #[test]
    fn a_key_whose_passphrase_began_with_a_byte_order_mark_is_still_opened() {
        let salt = [1; 16];
        let key = Key::derive("\u{feff}seven lamps".as_bytes(), &salt).unwrap();
        for file in ["\u{feff}seven lamps\r\n", "seven lamps\n"] {
            let passphrase = Passphrase::of_file(file.into()).unwrap();
            assert_eq!(Key::open(&passphrase, &Parameters { salt, check: key.check() }).unwrap().0, key.0);
        }
        assert!(Key::create(&Passphrase::of_file("\u{feff}\r\n".into()).unwrap()).is_err());
    }

    #[tokio::test]
    async fn only_the_unchanged_file_is_decrypted() {
        let key = Key([7; 32]);
        let decrypt = async |name, bytes: &[u8]| read_all(key.decrypt(name, content_of(bytes.to_vec())).await?).await;
        let (chunk, sealed_chunk) = (usize::try_from(CHUNK).unwrap(), usize::try_from(CHUNK + TAG).unwrap());
        for size in [0, 1, chunk - 1, chunk, 2 * chunk, 2 * chunk + 1] {
            let plain = vec![1; size];
            let sealed = read_all(key.encrypt("a", content_of(plain.clone())).unwrap()).await.unwrap();
            assert_eq!(sealed.len() as u64, encrypted_size(size as u64));
            assert_eq!(decrypt("a", &sealed).await.unwrap(), plain);
            assert!(decrypt("b", &sealed).await.is_err(), "renamed");
            assert!(decrypt("a", &[&sealed[..], &[0]].concat()).await.is_err(), "extended");
            for end in (SALT..sealed.len()).step_by(sealed_chunk).chain([0, sealed.len() - 1]) {
                assert!(decrypt("a", &sealed[..end]).await.is_err(), "{size} bytes, cut at {end}");
            }
            if size >= 2 * chunk {
                let mut swapped = sealed.clone();
                swapped[SALT..SALT + 2 * sealed_chunk].rotate_left(sealed_chunk);
                assert!(decrypt("a", &swapped).await.is_err(), "reordered");
            }
        }
    }
}
