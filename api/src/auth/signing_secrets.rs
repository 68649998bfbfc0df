//! The secrets of LiveKit keys, BigBlueButton keys and webhooks. Nodes sign with them, so the directory can't store just their hashes.
//! It stores them encrypted, and each can be decrypted only for its own record.

use plenary_directory::model::{ApiKey, KeyId, LiveKitKey, Platform, WebhookId};
use plenary_directory::state::{Command, LiveKitCommand, State, WebhookCommand, WebhookSecret};

use super::sealing;

/// Older nodes can't decrypt the secrets.
const SINCE_CLUSTER_VERSION: u8 = 4;

/// Encrypts and decrypts the secrets.
#[derive(Clone)]
pub struct SigningSecrets {
    /// The secret with which the cluster was created. Unlike the current one, it stays when the keys are replaced.
    first_secret: Vec<u8>,
}

impl std::fmt::Debug for SigningSecrets {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("SigningSecrets(..)")
    }
}

impl SigningSecrets {
    #[must_use]
    pub fn new(first_secret: &[u8]) -> Self {
        Self { first_secret: first_secret.to_vec() }
    }

    /// Encrypts the secret of a new key, if all nodes can decrypt it.
    pub(crate) fn protect_key(&self, state: &State, key: LiveKitKey) -> LiveKitKey {
        if state.cluster_version() < SINCE_CLUSTER_VERSION {
            return key;
        }
        LiveKitKey { sealed_secret: Some(self.seal_key(&key)), plain_secret: String::new(), ..key }
    }

    /// The stored form of a webhook's new secret: encrypted, if all nodes can decrypt it.
    #[must_use]
    pub fn protect_webhook(&self, state: &State, webhook: WebhookId, key: [u8; 32]) -> WebhookSecret {
        if state.cluster_version() < SINCE_CLUSTER_VERSION {
            return WebhookSecret { plain_key: key, sealed_key: None, expires_at: None };
        }
        WebhookSecret { plain_key: [0; 32], sealed_key: Some(self.seal_webhook(webhook, &key)), expires_at: None }
    }

    /// The secret of a key. `None` if another cluster has encrypted it.
    pub(crate) fn of_key(&self, key: &LiveKitKey) -> Option<Vec<u8>> {
        match &key.sealed_secret {
            Some(sealed) => sealing::open(&self.first_secret, &key_label(key.id), sealed),
            None => Some(key.plain_secret.clone().into_bytes()),
        }
    }

    pub(crate) fn protect_platform(&self, key: KeyId, secret: &str) -> Vec<u8> {
        self.seal(&platform_label(key), secret.as_bytes())
    }

    /// The shared secret of a key for BigBlueButton's API. `None` for other keys.
    #[must_use]
    pub fn of_platform(&self, key: &ApiKey) -> Option<Vec<u8>> {
        let Some(Platform::BigBlueButton { sealed_secret, .. }) = &key.platform else { return None };
        self.open(&platform_label(key.id), sealed_secret)
    }

    /// A secret of a webhook. `None` if another cluster has encrypted it.
    #[must_use]
    pub fn of_webhook(&self, webhook: WebhookId, secret: &WebhookSecret) -> Option<Vec<u8>> {
        match &secret.sealed_key {
            Some(sealed) => sealing::open(&self.first_secret, &webhook_label(webhook), sealed),
            None => Some(secret.plain_key.to_vec()),
        }
    }

    /// The commands that encrypt the secrets that were stored before all nodes could decrypt them.
    #[must_use]
    pub fn migration(&self, state: &State) -> Vec<Command> {
        if state.cluster_version() < SINCE_CLUSTER_VERSION {
            return Vec::new();
        }
        let keys = state.livekit_keys().filter(|key| key.sealed_secret.is_none());
        let mut commands: Vec<Command> = keys
            .map(|key| Command::LiveKit(LiveKitCommand::SealSecret { key: key.id, sealed: self.seal_key(key) }))
            .collect();
        for webhook in state.all_webhooks() {
            for secret in webhook.secrets.iter().filter(|secret| secret.sealed_key.is_none()) {
                commands.push(Command::Webhook(WebhookCommand::SealSecret {
                    tenant: webhook.tenant.clone(),
                    webhook: webhook.id,
                    digest: secret.plain_digest(),
                    sealed: self.seal_webhook(webhook.id, &secret.plain_key),
                }));
            }
        }
        commands
    }

    /// Encrypts another kind of secret. `label` names its kind and its record.
    pub(crate) fn seal(&self, label: &str, secret: &[u8]) -> Vec<u8> {
        sealing::seal(&self.first_secret, label, secret)
    }

    /// Decrypts the result of [`Self::seal`].
    pub(crate) fn open(&self, label: &str, sealed: &[u8]) -> Option<Vec<u8>> {
        sealing::open(&self.first_secret, label, sealed)
    }

    fn seal_key(&self, key: &LiveKitKey) -> Vec<u8> {
        sealing::seal(&self.first_secret, &key_label(key.id), key.plain_secret.as_bytes())
    }

    fn seal_webhook(&self, webhook: WebhookId, key: &[u8; 32]) -> Vec<u8> {
        sealing::seal(&self.first_secret, &webhook_label(webhook), key)
    }
}

fn key_label(key: KeyId) -> String {
    format!("plenary LiveKit key\0{key}")
}

fn platform_label(key: KeyId) -> String {
    format!("plenary BigBlueButton key\0{key}")
}

fn webhook_label(webhook: WebhookId) -> String {
    format!("plenary webhook\0{webhook}")
}

#[cfg(test)]
mod tests {
    use plenary_directory::clock::Clock;
    use plenary_directory::directory::Directory;
    use plenary_directory::local::Local;
    use plenary_directory::model::Timestamp;
    use uuid::Uuid;

    use super::*;

    fn key() -> LiveKitKey {
        LiveKitKey {
            id: KeyId::from_uuid(Uuid::from_u128(1)),
            tenant: "campus".parse().unwrap(),
            name: "App".to_owned(),
            plain_secret: "secret".to_owned(),
            sealed_secret: None,
            created_at: Timestamp::default(),
            created_by: None,
            restricts_creation: false,
        }
    }

    #[test]
    fn a_secret_opens_only_in_its_cluster_and_for_its_record() {
        let state = Local::single(Clock::system(), 1).read_local();
        let (ours, theirs) = (SigningSecrets::new(b"ours"), SigningSecrets::new(b"theirs"));
        let key = ours.protect_key(&state, key());
        assert_eq!((key.plain_secret.as_str(), ours.of_key(&key)), ("", Some(b"secret".to_vec())));
        let moved = LiveKitKey { id: KeyId::from_uuid(Uuid::from_u128(2)), ..key.clone() };
        assert_eq!((theirs.of_key(&key), ours.of_key(&moved)), (None, None));

        let [webhook, other] = [1, 2].map(|number| WebhookId::from_uuid(Uuid::from_u128(number)));
        let secret = ours.protect_webhook(&state, webhook, [7; 32]);
        assert_eq!((secret.plain_key, ours.of_webhook(webhook, &secret)), ([0; 32], Some(vec![7; 32])));
        assert_eq!((theirs.of_webhook(webhook, &secret), ours.of_webhook(other, &secret)), (None, None));
    }

    #[test]
    fn secrets_stay_readable_for_older_nodes_until_the_cluster_version_rises() {
        let (secrets, state) = (SigningSecrets::new(b"ours"), State::default());
        assert_eq!(secrets.protect_key(&state, key()), key());
        let secret = secrets.protect_webhook(&state, WebhookId::from_uuid(Uuid::nil()), [7; 32]);
        assert_eq!((secret.plain_key, secret.sealed_key), ([7; 32], None));
    }

    #[tokio::test]
    async fn the_migration_encrypts_a_stored_secret_once() {
        let (secrets, directory) = (SigningSecrets::new(b"ours"), Local::single(Clock::system(), 1));
        directory.propose(None, Command::LiveKit(LiveKitCommand::CreateKey(key()))).await.unwrap();
        for command in secrets.migration(&directory.read_local()) {
            directory.propose(None, command).await.unwrap();
        }
        let state = directory.read_local();
        let stored = state.livekit_key(key().id).unwrap();
        assert_eq!((stored.plain_secret.as_str(), secrets.of_key(stored)), ("", Some(b"secret".to_vec())));
        assert_eq!((secrets.migration(&state), state.forgot_at()), (Vec::new(), state.revision()));
    }
}
