//! A LiveKit key with its decrypted secret.

use plenary_directory::model::LiveKitKey;

use crate::auth::SigningSecrets;

/// A key that can sign and verify tokens.
#[derive(Clone)]
pub(super) struct Key {
    record: LiveKitKey,
    secret: Vec<u8>,
}

impl Key {
    /// `None` if the secret can't be decrypted.
    pub(super) fn open(record: LiveKitKey, secrets: &SigningSecrets) -> Option<Self> {
        Some(Self { secret: secrets.of_key(&record)?, record })
    }

    pub(super) fn secret(&self) -> &[u8] {
        &self.secret
    }
}

impl std::ops::Deref for Key {
    type Target = LiveKitKey;

    fn deref(&self) -> &LiveKitKey {
        &self.record
    }
}

impl std::fmt::Debug for Key {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.record.fmt(f)
    }
}
