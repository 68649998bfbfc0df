//! Unpredictable values from a seed: tags, branches and keys.

use sha2::{Digest, Sha256};

pub(crate) struct Random {
    seed: [u8; 32],
    count: u64,
}

impl Random {
    pub(crate) const fn new(seed: [u8; 32]) -> Self {
        Self { seed, count: 0 }
    }

    /// Up to 32 bytes.
    pub(crate) fn bytes<const N: usize>(&mut self) -> [u8; N] {
        self.count += 1;
        let hash = Sha256::new().chain_update(self.seed).chain_update(self.count.to_be_bytes()).finalize();
        *hash.first_chunk().expect("SHA-256 has 32 bytes")
    }

    pub(crate) fn number(&mut self) -> u32 {
        u32::from_be_bytes(self.bytes())
    }

    pub(crate) fn token(&mut self) -> String {
        format!("{:016x}", u64::from_be_bytes(self.bytes()))
    }
}
