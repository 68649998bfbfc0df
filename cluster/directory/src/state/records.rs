//! The records that all features share: meetings, participants and nodes. This is the lowest layer, which calls no
//! feature. The commands that change these records are in the features `meetings`, `participants` and `nodes`.

pub(crate) mod backstage;
pub(crate) mod meetings;
mod nodes;
pub(crate) mod participants;
mod permissions;
pub(crate) mod presence;
use sha2::{Digest, Sha256};
use uuid::{Builder, Uuid};

use super::State;
use crate::model::{TenantId, UserId};

impl State {
    /// Derives a UUIDv7 for a record that `apply` creates. `seed` must be unique within the log entry. A counter
    /// distinguishes entries of the same millisecond (RFC 9562 §6.2, method 1).
    pub(crate) fn derived_id(&self, seed: &[u8]) -> Uuid {
        let digest = Sha256::new().chain_update(self.revision.to_be_bytes()).chain_update(seed).finalize();
        let millis = u64::try_from(self.now.millis()).unwrap_or(0);
        let mut random: [u8; 10] = *digest.first_chunk().expect("a digest has 32 bytes");
        let [.., high, low] = self.revision.to_be_bytes();
        (random[0], random[1]) = (high, low);
        Builder::from_unix_timestamp_millis(millis, &random).into_uuid()
    }
}

/// Recognises a user without storing their id. Digests are stored, so this must never change.
pub(crate) fn digest_of(tenant: &TenantId, user: &UserId) -> u128 {
    let hash = Sha256::new().chain_update(tenant.as_bytes()).chain_update([0]).chain_update(user.as_bytes()).finalize();
    u128::from_be_bytes(<[u8; 32]>::from(hash).as_chunks().0[0])
}
