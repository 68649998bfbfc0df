//! Who made each secret. The maker is a user, or an API key, which has a maker in turn.
//!
//! The `created_by` of a record is not enough: it names the user that a key acts as, and the key's maker chooses that
//! name. It is all that is known about secrets from before cluster version 4.

use crate::model::{ADMIN, Author, KeyId, ShareAudience, TenantId, UserId};
use crate::state::{
    AccountCommand, CalendarFeedCommand, Command, LiveKitCommand, Secret, ShareCommand, State, WebhookCommand,
};

/// How many keys to follow from a secret to a person. Keys can change makers, so the chain may contain a cycle.
pub(super) const CHAIN_MAX: usize = 32;

/// The name of an API key as a maker. Issuers can't give such an id to a user.
pub(super) fn key_as_maker(key: KeyId) -> Option<UserId> {
    key.to_string().parse().ok()
}

impl State {
    /// The secrets that a command creates or redirects if it succeeds.
    #[expect(clippy::wildcard_enum_match_arm, reason = "few commands are about secrets")]
    pub(super) fn secrets_made_by(&self, command: &Command) -> Vec<Secret> {
        vec![match command {
            Command::CreateKey(key) => Secret::ApiKey(key.id),
            Command::LiveKit(LiveKitCommand::CreateKey(key)) => Secret::LiveKitKey(key.id),
            Command::Account(AccountCommand::Invite(invitation) | AccountCommand::InviteByMail { invitation, .. }) => {
                Secret::Invitation(invitation.id)
            }
            Command::Account(AccountCommand::Import(import)) => {
                return self.ids_for_import(import).map(Secret::Invitation).collect();
            }
            Command::Webhook(WebhookCommand::Create(webhook)) => Secret::Webhook(webhook.id),
            Command::Webhook(WebhookCommand::RotateSecret { webhook, .. }) => Secret::Webhook(*webhook),
            Command::Webhook(WebhookCommand::Update { tenant, webhook, patch }) => {
                let (secret, old) = (Secret::Webhook(*webhook), self.webhook(tenant, *webhook));
                let is_redirected = patch.url.as_ref().zip(old).is_some_and(|(url, old)| *url != old.url);
                let is_adopted = patch.is_enabled == Some(true) && self.maker_of(tenant, secret).is_none();
                return (is_redirected || is_adopted).then_some(secret).into_iter().collect();
            }
            &Command::Share(ShareCommand::Share { meeting, recording, audience: ShareAudience::Anyone, .. }) => {
                let old = self.recording_share(meeting, recording);
                let keeps_link = old.is_some_and(|old| old.audience == ShareAudience::Anyone && old.is_open(self.now));
                return (!keeps_link).then_some(Secret::Share { meeting, recording }).into_iter().collect();
            }
            Command::CalendarFeed(CalendarFeedCommand::Create { digest, .. }) => Secret::CalendarFeed(*digest),
            Command::Stream(command) => {
                let unlinked = command.linked_meeting().filter(|meeting| self.watch_link(*meeting).is_none());
                return unlinked.map(Secret::WatchLink).into_iter().collect();
            }
            _ => return Vec::new(),
        }]
    }

    pub(super) fn record_makers(&mut self, secrets: &[Secret], author: &Author) {
        let maker = author.key.and_then(key_as_maker).or_else(|| author.user.clone());
        for (secret, maker) in secrets.iter().filter_map(|secret| Some((secret, maker.as_ref()?))) {
            self.set_maker(*secret, &author.tenant, maker);
        }
    }

    /// Passes what was made with a key to the key's maker. Otherwise, revoking the key would hide its successors.
    pub(super) fn pass_on_secrets(&mut self, tenant: &TenantId, key: KeyId) {
        let heir = self.maker_of(tenant, Secret::ApiKey(key)).cloned();
        let Some((heir, maker)) = heir.zip(key_as_maker(key)) else { return };
        let mut secrets = self.secrets_naming(tenant, &maker);
        secrets.retain(|secret| !self.makers.contains_key(&secret.key()));
        secrets.extend(self.recorded_secrets(tenant, &maker));
        for secret in secrets {
            self.set_maker(secret, tenant, &heir);
        }
    }

    /// The person with whose access a secret ends. `None` if its origin is unknown, or if they have been removed.
    #[must_use]
    pub fn person_behind(&self, tenant: &TenantId, mut secret: Secret) -> Option<&UserId> {
        for _ in 0..CHAIN_MAX {
            let maker = self.maker_of(tenant, secret)?;
            match key_named(maker) {
                Some(key) => secret = Secret::ApiKey(key),
                None => return Some(maker).filter(|maker| !self.has_lost_access(tenant, maker)),
            }
        }
        None
    }

    pub(super) fn maker_of(&self, tenant: &TenantId, secret: Secret) -> Option<&UserId> {
        if let Some((_, maker)) = self.makers.get(&secret.key()) {
            return Some(maker);
        }
        let named = match secret {
            Secret::ApiKey(id) => &self.key(id)?.created_by,
            Secret::LiveKitKey(id) => &self.livekit_key(id)?.created_by,
            Secret::Invitation(id) => &self.invitation(id)?.created_by,
            Secret::Webhook(id) => &self.webhook(tenant, id)?.created_by,
            Secret::Share { .. } | Secret::CalendarFeed(_) | Secret::WatchLink(_) => return None,
        };
        named.as_ref().filter(|named| key_named(named).is_some() || self.is_only_a_person(tenant, named))
    }

    /// Whether a user id is that of a real person, in whose name no other administrator's key can make secrets.
    fn is_only_a_person(&self, tenant: &TenantId, user: &UserId) -> bool {
        let is_person =
            self.signs_in_here(tenant, user) || self.person(tenant, user).is_some_and(|one| one.email.is_some());
        let mut keys = self.keys_of(tenant, user).filter(|key| key.user_type.as_deref() == Some(ADMIN));
        is_person && keys.all(|key| key.created_by.as_ref() == Some(user))
    }
}

pub(super) fn key_named(maker: &UserId) -> Option<KeyId> {
    maker.as_str().parse().ok().filter(|key| key_as_maker(*key).as_ref() == Some(maker))
}
