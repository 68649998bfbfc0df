//! The encryption keys for personal data. The key of each person can be deleted separately.
//!
//! There is one key for each subject id, and none of them is stored. They are derived from one seed through a binary
//! tree of 64 levels, in which each seed yields two (Goldreich, Goldwasser, Micali: How to Construct Random Functions,
//! 1986). To delete the key of a subject, the keyring removes the seeds on the path to that key and keeps the siblings
//! along the path. All other keys can still be derived from these:
//!
//! ```text
//!        seed                       ·
//!       /    \        forget       / \            kept: two seeds in place of one,
//!      0      1       ──────►     ·   1           at most 64 for each deleted subject
//!     / \    / \                 / \
//!   00  01  10  11             00   ·
//! ```
//!
//! Nodes that start with the same seed and delete the same subjects have the same keyring, whatever the order.

use std::collections::BTreeMap;

use aws_lc_rs::aead::{AES_256_GCM, Aad, NONCE_LEN, Nonce, RandomizedNonceKey};
use aws_lc_rs::digest::{SHA256, digest};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use parking_lot::{Mutex, RwLock};
use plenary_directory::model::SubjectId;

/// The depth of the tree: one level for each bit of a subject id.
const LEVELS: u8 = 64;

/// The first bytes of a keyring file.
const MAGIC: &[u8; 8] = b"PLKEYS\x00\x01";

/// The length of a seed in the file: its path, its depth and the seed itself.
const ENTRY: usize = 8 + 1 + 32;

/// The maximum number of cached keys.
const CACHED_KEYS: usize = 4096;

/// The number of seeds in a part, which then has about a megabyte.
const PART_SEEDS: usize = if cfg!(test) { 20 } else { 25_000 };

type Secret = [u8; 32];

/// A tree node. Its secret yields the keys of all subjects whose ids share the first `depth` bits of its path.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Seed {
    depth: u8,
    secret: Secret,
}

/// The keys of all subjects except the deleted ones.
pub struct Keyring {
    seeds: RwLock<Seeds>,
    /// Recently derived keys, since each takes up to 64 hashes. It is used only while `seeds` is locked, so a deleted key
    /// can't return to it.
    cache: Mutex<BTreeMap<SubjectId, Secret>>,
}

/// Seeds by path. Their subtrees are disjoint.
type Seeds = BTreeMap<u64, Seed>;

/// Why a keyring can't be read or created.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum KeyringError {
    #[error("the file is not a keyring")]
    Foreign,
    #[error("the keyring is damaged")]
    Damaged,
    #[error("the system's random number generator failed")]
    Random,
}

impl std::fmt::Debug for Keyring {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Keyring").field("seeds", &self.seeds.read().len()).finish_non_exhaustive()
    }
}

impl Keyring {
    fn of(seeds: Seeds) -> Self {
        Self { seeds: RwLock::new(seeds), cache: Mutex::default() }
    }

    /// Creates a keyring with a random seed.
    ///
    /// # Errors
    /// If the system's random number generator fails.
    pub fn generate() -> Result<Self, KeyringError> {
        let mut secret = Secret::default();
        aws_lc_rs::rand::fill(&mut secret).map_err(|_| KeyringError::Random)?;
        Ok(Self::of(Seeds::from([(0, Seed { depth: 0, secret })])))
    }

    /// Reads the output of [`Keyring::to_bytes`].
    ///
    /// # Errors
    /// If the bytes are not a valid keyring.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, KeyringError> {
        let (entries, rest) = bytes.strip_prefix(MAGIC).ok_or(KeyringError::Foreign)?.as_chunks::<ENTRY>();
        if !rest.is_empty() {
            return Err(KeyringError::Damaged);
        }
        let read = |entry: &[u8; ENTRY]| {
            let (path, entry) = entry.split_first_chunk::<8>()?;
            let ([depth], secret) = entry.split_first_chunk::<1>()?;
            let seed = Seed { depth: *depth, secret: secret.try_into().ok()? };
            (seed.depth <= LEVELS).then_some((u64::from_be_bytes(*path), seed))
        };
        let seeds: Option<Seeds> = entries.iter().map(read).collect();
        seeds.map(Self::of).ok_or(KeyringError::Damaged)
    }

    /// Serialises the seeds. After keys are deleted, the old keyring file must be overwritten, not just unlinked.
    pub fn to_bytes(&self) -> Vec<u8> {
        serialise(self.seeds.read().iter())
    }

    /// Serialises some of the seeds, beginning at a path. Tens of thousands of erasures make a keyring too large for one
    /// message.
    pub fn part(&self, from: u64) -> Vec<u8> {
        serialise(self.seeds.read().range(from..).take(PART_SEEDS))
    }

    /// The path at which the next part begins; `None` if no seed can follow. Seeds are split but never merged, so the
    /// parts fit together even if keys are deleted in between.
    pub fn end(&self) -> Option<u64> {
        let (path, depth) = self.seeds.read().last_key_value().map(|(path, seed)| (*path, seed.depth))?;
        (path | u64::MAX.checked_shr(u32::from(depth)).unwrap_or(0)).checked_add(1)
    }

    /// Adds the seeds of the next part.
    pub fn append(&mut self, part: Self) {
        self.seeds.get_mut().extend(part.seeds.into_inner());
    }

    /// Deletes the keys of subjects permanently. Returns whether any of them still existed.
    pub fn forget(&self, subjects: impl IntoIterator<Item = SubjectId>) -> bool {
        let mut seeds = self.seeds.write();
        let mut any = false;
        for subject in subjects {
            let Some((path, Seed { depth, mut secret })) = covering_seed(&seeds, subject) else { continue };
            seeds.remove(&path);
            self.cache.lock().remove(&subject);
            any = true;
            for level in depth..LEVELS {
                let (bit, flipped) = (bit(subject, level), path_to(subject, level + 1) ^ (1 << (LEVELS - 1 - level)));
                seeds.insert(flipped, Seed { depth: level + 1, secret: child(&secret, !bit) });
                secret = child(&secret, bit);
            }
        }
        any
    }

    /// Encrypts a text with the key of a subject (AES-256-GCM). `None` if the key was deleted.
    pub fn seal(&self, subject: SubjectId, text: &str) -> Option<String> {
        let mut bytes = text.as_bytes().to_vec();
        let nonce = self.key(subject)?.seal_in_place_append_tag(Aad::empty(), &mut bytes).ok()?;
        bytes.splice(0..0, *nonce.as_ref());
        Some(URL_SAFE_NO_PAD.encode(bytes))
    }

    /// Decrypts a text. `None` if the subject's key was deleted or the text was not encrypted with it.
    pub fn open(&self, subject: SubjectId, sealed: &str) -> Option<String> {
        let bytes = URL_SAFE_NO_PAD.decode(sealed).ok()?;
        let (nonce, sealed) = bytes.split_first_chunk::<NONCE_LEN>()?;
        let mut sealed = sealed.to_vec();
        let text = self.key(subject)?.open_in_place(Nonce::from(nonce), Aad::empty(), &mut sealed).ok()?;
        String::from_utf8(text.to_vec()).ok()
    }

    fn key(&self, subject: SubjectId) -> Option<RandomizedNonceKey> {
        let seeds = self.seeds.read();
        let (_, Seed { depth, secret }) = covering_seed(&seeds, subject)?;
        let cached = self.cache.lock().get(&subject).copied();
        let secret = cached.unwrap_or_else(|| {
            let secret = (depth..LEVELS).fold(secret, |secret, level| child(&secret, bit(subject, level)));
            let mut cache = self.cache.lock();
            if cache.len() >= CACHED_KEYS {
                cache.clear();
            }
            cache.insert(subject, secret);
            secret
        });
        RandomizedNonceKey::new(&AES_256_GCM, &secret).ok()
    }
}

fn serialise<'s>(seeds: impl Iterator<Item = (&'s u64, &'s Seed)>) -> Vec<u8> {
    let mut bytes = MAGIC.to_vec();
    for (path, Seed { depth, secret }) in seeds {
        bytes.extend_from_slice(&path.to_be_bytes());
        bytes.push(*depth);
        bytes.extend_from_slice(secret);
    }
    bytes
}

/// The seed from which the key of a subject is derived.
fn covering_seed(seeds: &Seeds, subject: SubjectId) -> Option<(u64, Seed)> {
    let (path, seed) = seeds.range(..=subject.number()).next_back()?;
    (path_to(subject, seed.depth) == *path).then_some((*path, *seed))
}

/// The first `depth` bits of a subject id.
fn path_to(subject: SubjectId, depth: u8) -> u64 {
    let below = u64::MAX.checked_shr(u32::from(depth)).unwrap_or(0);
    subject.number() & !below
}

fn bit(subject: SubjectId, level: u8) -> bool {
    subject.number() >> (LEVELS - 1 - level) & 1 == 1
}

fn child(secret: &Secret, right: bool) -> Secret {
    let mut input = [0; 33];
    input[..32].copy_from_slice(secret);
    input[32] = u8::from(right);
    let mut output = Secret::default();
    output.copy_from_slice(digest(&SHA256, &input).as_ref());
    output
}

#[cfg(test)]
mod tests {
    use super::*;

    const ADA: SubjectId = SubjectId::new(0x0123_4567_89ab_cdef);
    const BOB: SubjectId = SubjectId::new(0x0123_4567_89ab_cdee);
    const EVE: SubjectId = SubjectId::new(u64::MAX);

    #[test]
    fn only_entries_of_forgotten_subjects_become_unreadable() {
        let keys = Keyring::generate().unwrap();
        let sealed = [ADA, BOB, EVE].map(|one| (one, keys.seal(one, "from 10.0.0.1").unwrap()));
        let read = |keys: &Keyring| sealed.clone().map(|(one, sealed)| keys.open(one, &sealed));
        let known = Some("from 10.0.0.1".to_owned());
        assert_eq!(read(&keys), [known.clone(), known.clone(), known.clone()]);
        assert!(keys.forget([ADA]));
        assert_eq!(read(&keys), [None, known.clone(), known.clone()]);
        assert!(!keys.cache.lock().contains_key(&ADA));
        assert_eq!(keys.seal(ADA, "again"), None);
        assert!(!keys.forget([ADA]), "once");

        let back = Keyring::from_bytes(&keys.to_bytes()).unwrap();
        assert_eq!(read(&back), [None, known.clone(), known]);
        assert!(back.forget([BOB, EVE]));
        assert_eq!(read(&back), [None, None, None]);
    }

    #[test]
    fn forgetting_gives_the_same_keyring_in_any_order() {
        let one = Keyring::generate().unwrap();
        let other = Keyring::from_bytes(&one.to_bytes()).unwrap();
        one.forget([ADA, BOB, EVE]);
        other.forget([EVE]);
        other.forget([BOB, ADA]);
        assert_eq!(one.to_bytes(), other.to_bytes());
        assert!(one.to_bytes().len() <= MAGIC.len() + 3 * 64 * ENTRY);
    }

    #[test]
    fn a_copy_in_parts_is_complete_although_keys_are_deleted_meanwhile() {
        let keys = Keyring::generate().unwrap();
        keys.forget([ADA, EVE]);
        let part = |from| Keyring::from_bytes(&keys.part(from)).unwrap();
        let (mut copy, mut from) = (part(0), 0);
        let meanwhile = [SubjectId::new(1), BOB, SubjectId::new(1 << 63)];
        keys.forget(meanwhile);
        while let Some(next) = copy.end().filter(|next| *next > from) {
            copy.append(part(next));
            from = next;
        }
        copy.forget(meanwhile);
        assert_eq!(copy.to_bytes(), keys.to_bytes());
    }

    #[test]
    fn damaged_files_are_rejected() {
        let bytes = Keyring::generate().unwrap().to_bytes();
        assert_eq!(Keyring::from_bytes(&bytes[1..]).map(drop), Err(KeyringError::Foreign));
        assert_eq!(Keyring::from_bytes(&bytes[..bytes.len() - 1]).map(drop), Err(KeyringError::Damaged));
    }
}
