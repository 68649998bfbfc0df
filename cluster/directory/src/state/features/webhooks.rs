//! Webhooks send the events of a tenant's meetings to its applications.
//!
//! An event is queued by the same log entry as the change that it reports, so node failures can't lose it. The leader
//! sends it, and [`WebhookCommand::Record`] stores the result. A meeting's events are delivered in order: each waits
//! until the earlier ones were accepted or abandoned. It does not block the events of other meetings.
//!
//! `events` defines the events, `queue` orders and limits the deliveries, and `attempts` handles the responses.

mod attempts;
mod events;
pub(crate) mod jobs;
mod queue;
mod records;
pub(crate) mod rejection;

#[cfg(test)]
pub(crate) mod tests;

use std::collections::BTreeSet;
use std::sync::Arc;

pub use attempts::{AttemptResult, DeliveryAttempt, RESPONSE_TEXT_MAX};
pub use events::WebhookEvent;
pub use queue::StoredDeliveries;
pub use records::{Delivery, DeliveryStatus, DisabledBy, EventContent, Webhook, WebhookSecret};

use crate::format::{enum_layout, struct_layout};
use crate::model::{Author, DeliveryId, MeetingId, TenantId, Timestamp, UserId, WebhookId, WebhookProblem};
use crate::state::{Applied, FeatureCommand, Properties, Rejection, Secret, State, WebhookRejection};

/// The maximum number of webhooks of a tenant.
pub const WEBHOOKS_MAX: usize = 50;

/// The maximum size of all texts in a webhook, in bytes.
const WEBHOOK_TEXT_MAX: usize = 8 * 1024;

/// The maximum number of signing secrets that a webhook can have active at the same time.
const SECRETS_MAX: usize = 5;

/// A command that changes webhooks or their deliveries.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum WebhookCommand {
    Create(Arc<Webhook>),
    Update {
        tenant: TenantId,
        webhook: WebhookId,
        patch: WebhookPatch,
    },
    /// Replaces the secret.
    RotateSecret {
        tenant: TenantId,
        webhook: WebhookId,
        secret: WebhookSecret,
        /// Until this time, events are also signed with the previous secrets.
        both_until: Timestamp,
    },
    /// Replaces a secret with its encrypted form.
    SealSecret {
        tenant: TenantId,
        webhook: WebhookId,
        /// See [`WebhookSecret::plain_digest`]. A position would change with a concurrent rotation.
        digest: [u8; 32],
        sealed: Vec<u8>,
    },
    Delete {
        tenant: TenantId,
        webhook: WebhookId,
    },
    /// Queues a test event.
    Test {
        tenant: TenantId,
        webhook: WebhookId,
    },
    /// Sends events again, even if the receiver has already accepted them.
    Replay {
        tenant: TenantId,
        webhook: WebhookId,
        selection: ReplaySelection,
    },
    /// Records the results of delivery attempts.
    Record(Vec<DeliveryAttempt>),
    /// Deletes a batch of deliveries that are older than the given time.
    DeleteOld {
        before: Timestamp,
    },
}

/// Which events are sent again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ReplaySelection {
    One(DeliveryId),
    /// All failed deliveries whose event happened at or after this time.
    FailedSince(Timestamp),
}

/// Changes to a webhook. Fields with `None` stay as they are.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct WebhookPatch {
    pub url: Option<String>,
    pub description: Option<String>,
    /// See [`Webhook::events`].
    pub events: Option<Option<BTreeSet<WebhookEvent>>>,
    pub is_enabled: Option<bool>,
}

struct_layout!(WebhookPatch { url, description, events, is_enabled });
enum_layout!(ReplaySelection { 0 since 2: One(delivery), 1 since 2: FailedSince(time) });
enum_layout!(WebhookCommand {
    0 since 2: Create(webhook),
    1 since 2: Update { tenant, webhook, patch },
    2 since 2: RotateSecret { tenant, webhook, secret, both_until },
    3 since 2: Delete { tenant, webhook },
    4 since 2: Test { tenant, webhook },
    5 since 2: Replay { tenant, webhook, selection },
    6 since 2: Record(attempts),
    7 since 2: DeleteOld { before },
    8 since 4: SealSecret { tenant, webhook, digest, sealed },
});

impl WebhookCommand {
    /// The webhook that the command refers to, if there is exactly one.
    pub(crate) fn webhook(&self) -> Option<WebhookId> {
        match self {
            Self::Create(webhook) => Some(webhook.id),
            Self::Update { webhook, .. }
            | Self::RotateSecret { webhook, .. }
            | Self::SealSecret { webhook, .. }
            | Self::Delete { webhook, .. }
            | Self::Test { webhook, .. }
            | Self::Replay { webhook, .. } => Some(*webhook),
            Self::Record(_) | Self::DeleteOld { .. } => None,
        }
    }
}

impl FeatureCommand for WebhookCommand {
    fn meeting(&self) -> Option<MeetingId> {
        None
    }

    fn properties(&self) -> Properties<'_> {
        match self {
            Self::Create(webhook) => Properties::audited("webhook.create").creates(webhook.id.uuid()),
            Self::Update { .. } => Properties::audited("webhook.update"),
            Self::RotateSecret { .. } => Properties::audited("webhook.rotate_secret"),
            Self::Delete { .. } => Properties::audited("webhook.delete").frees_space(),
            Self::Test { .. } => Properties::audited("webhook.test"),
            Self::Replay { .. } => Properties::audited("webhook.replay"),
            Self::SealSecret { .. } | Self::Record(_) | Self::DeleteOld { .. } => Properties::default().frees_space(),
        }
    }

    fn execute(&self, state: &mut State, author: Option<&Author>) -> Result<Applied, Rejection> {
        let by = author.and_then(|author| author.user.as_ref());
        match self {
            Self::Create(webhook) => state.create_webhook(webhook, by),
            Self::Update { tenant, webhook, patch } => state.update_webhook(tenant, *webhook, patch),
            Self::RotateSecret { tenant, webhook, secret, both_until } => {
                state.rotate_secret(tenant, *webhook, secret, *both_until)
            }
            Self::SealSecret { tenant, webhook, digest, sealed } => state.seal_secret(tenant, *webhook, digest, sealed),
            Self::Delete { tenant, webhook } => {
                state.known_webhook(tenant, *webhook)?;
                state.delete_deliveries(*webhook);
                state.remove_maker(Secret::Webhook(*webhook));
                state.webhooks.remove(&(tenant.clone(), *webhook));
                Ok(Applied::Done)
            }
            Self::Test { tenant, webhook } => state.test_webhook(tenant, *webhook),
            Self::Replay { tenant, webhook, selection } => state.replay(tenant, *webhook, *selection),
            Self::Record(attempts) => {
                attempts.iter().for_each(|attempt| state.record_attempt(attempt));
                Ok(Applied::Done)
            }
            Self::DeleteOld { before } => {
                state.delete_old_deliveries(*before);
                Ok(Applied::Done)
            }
        }
    }
}

impl State {
    #[must_use]
    pub fn webhook(&self, tenant: &TenantId, id: WebhookId) -> Option<&Webhook> {
        self.webhooks.get(&(tenant.clone(), id)).map(|webhook| &**webhook)
    }

    /// The webhooks of a tenant, oldest first.
    pub fn webhooks(&self, tenant: &TenantId) -> impl Iterator<Item = &Webhook> {
        self.webhooks.prefixed(tenant, None).map(|(_, webhook)| &**webhook)
    }

    /// The webhooks of all tenants.
    pub fn all_webhooks(&self) -> impl Iterator<Item = &Webhook> {
        self.webhooks.values().map(|webhook| &**webhook)
    }

    fn known_webhook(&self, tenant: &TenantId, id: WebhookId) -> Result<Webhook, Rejection> {
        self.webhook(tenant, id).cloned().ok_or_else(|| WebhookRejection::NotFound.into())
    }

    fn create_webhook(&mut self, new: &Webhook, by: Option<&UserId>) -> Result<Applied, Rejection> {
        if self.webhook(&new.tenant, new.id).is_some() {
            return Err(Rejection::AlreadyExists);
        }
        if self.webhooks(&new.tenant).count() >= WEBHOOKS_MAX {
            return Err(WebhookRejection::TooMany.into());
        }
        check_texts(new)?;
        self.put_webhook(Webhook { created_at: self.now, created_by: by.cloned(), ..new.clone() });
        Ok(Applied::Done)
    }

    fn update_webhook(&mut self, tenant: &TenantId, id: WebhookId, patch: &WebhookPatch) -> Result<Applied, Rejection> {
        let old = self.known_webhook(tenant, id)?;
        let WebhookPatch { url, description, events, is_enabled } = patch.clone();
        let disabled = match is_enabled {
            Some(true) => None,
            Some(false) => old.disabled.or(Some(DisabledBy::Administrator)),
            None => old.disabled,
        };
        let mut webhook = Webhook {
            url: url.unwrap_or_else(|| old.url.clone()),
            description: description.unwrap_or_else(|| old.description.clone()),
            events: events.unwrap_or_else(|| old.events.clone()),
            disabled,
            ..old.clone()
        };
        check_texts(&webhook)?;
        if webhook.url != old.url || (old.disabled.is_some() && disabled.is_none()) {
            webhook.forget_failures();
        }
        self.put_webhook(webhook);
        Ok(Applied::Done)
    }

    fn rotate_secret(
        &mut self,
        tenant: &TenantId,
        id: WebhookId,
        secret: &WebhookSecret,
        both_until: Timestamp,
    ) -> Result<Applied, Rejection> {
        let mut webhook = self.known_webhook(tenant, id)?;
        for old in &mut webhook.secrets {
            old.expires_at = Some(old.expires_at.map_or(both_until, |end| end.min(both_until)));
        }
        webhook.secrets.retain(|old| old.is_valid(self.now));
        webhook.secrets.insert(0, secret.clone());
        webhook.secrets.truncate(SECRETS_MAX);
        self.put_webhook(webhook);
        Ok(Applied::Done)
    }

    fn seal_secret(
        &mut self,
        tenant: &TenantId,
        id: WebhookId,
        digest: &[u8; 32],
        sealed: &[u8],
    ) -> Result<Applied, Rejection> {
        let mut webhook = self.known_webhook(tenant, id)?;
        if let Some(secret) = webhook.secrets.iter_mut().find(|secret| secret.plain_digest() == *digest) {
            (secret.plain_key, secret.sealed_key) = ([0; 32], Some(sealed.to_vec()));
            self.put_webhook(webhook);
            // Purges the earlier log entries and rows, which have the secret.
            self.forgot_at = self.revision;
        }
        Ok(Applied::Done)
    }

    fn test_webhook(&mut self, tenant: &TenantId, id: WebhookId) -> Result<Applied, Rejection> {
        self.resume_webhook(tenant, id)?;
        self.queue_event(tenant, id, WebhookEvent::WebhookTest, None, EventContent::Webhook);
        Ok(Applied::Done)
    }

    /// Ends the backoff after failures, so that an administrator can check whether the receiver has recovered.
    fn resume_webhook(&mut self, tenant: &TenantId, id: WebhookId) -> Result<(), Rejection> {
        let webhook = self.known_webhook(tenant, id)?;
        if webhook.disabled.is_some() {
            return Err(WebhookRejection::Disabled.into());
        }
        if webhook.paused_until > self.now {
            self.put_webhook(Webhook { paused_until: self.now, ..webhook });
        }
        Ok(())
    }

    fn put_webhook(&mut self, webhook: Webhook) {
        self.webhooks.insert((webhook.tenant.clone(), webhook.id), Arc::new(webhook));
    }

    /// Disables the webhooks of a user whose access ends. Otherwise the user would keep receiving events.
    pub(crate) fn disable_webhooks_of(
        &mut self,
        tenant: &TenantId,
        user: &UserId,
        is_theirs: impl Fn(WebhookId) -> bool,
    ) {
        let theirs: Vec<Webhook> = self.webhooks(tenant).filter(|one| is_theirs(one.id)).cloned().collect();
        let is_enabled = |webhook: &Webhook| webhook.disabled.is_none();
        // Look up the administrators only once, because this scans all users of the tenant.
        let others = theirs.iter().any(is_enabled).then(|| self.addresses_of_administrators(tenant, Some(user)));
        let others = others.unwrap_or_default();
        for webhook in theirs {
            let was_enabled = is_enabled(&webhook);
            let disabled = webhook.disabled.or(Some(DisabledBy::AccountRemoval));
            let webhook = Webhook { created_by: None, disabled, ..webhook };
            if was_enabled {
                self.report_webhook(&webhook, WebhookProblem::CreatorRemoved, &others);
            }
            self.put_webhook(webhook);
        }
    }

    /// Clamps the times of webhooks and deliveries to `to`, so that no retry waits for a time set by the wrong clock.
    pub(crate) fn correct_webhooks(&mut self, to: Timestamp) {
        let limit = |at: Option<Timestamp>| at.map(|at| at.min(to));
        for webhook in self.all_webhooks().cloned().collect::<Vec<Webhook>>() {
            let corrected = Webhook {
                created_at: webhook.created_at.min(to),
                failing_since: limit(webhook.failing_since),
                paused_until: webhook.paused_until.min(to),
                ..webhook.clone()
            };
            if corrected != webhook {
                self.put_webhook(corrected);
            }
        }
        self.correct_deliveries(to);
    }
}

fn check_texts(webhook: &Webhook) -> Result<(), Rejection> {
    let size = webhook.url.len() + webhook.description.len();
    if size > WEBHOOK_TEXT_MAX { Err(Rejection::TooLarge) } else { Ok(()) }
}
