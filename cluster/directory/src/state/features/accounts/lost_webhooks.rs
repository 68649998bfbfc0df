//! Restores the webhooks that cluster version 5 disabled because their maker used a token with another role.
//!
//! That version stored neither the cause nor the maker. The audit trail has the maker, and has every other cause.

use std::collections::BTreeSet;

use super::makers::key_named;
use super::user_types::is_admin;
use crate::model::{AuditCategory, Author, TenantId, UserId};
use crate::state::features::people::secrets::Secret;
use crate::state::{Command, DisabledBy, FeatureCommand, State, Webhook, WebhookCommand, WebhookPatch};

impl State {
    /// Enables those whose makers are administrators now, and returns the makers.
    pub(super) fn restore_webhooks(&mut self, tenant: &TenantId) -> Vec<UserId> {
        let lost = self.webhooks(tenant).filter(|one| one.disabled == Some(DisabledBy::AccountRemoval));
        let lost = lost.filter_map(|one| Some((one.id, one.url.clone(), self.undemoted_maker(one)?)));
        let mut makers = Vec::new();
        for (webhook, url, (maker, person)) in lost.collect::<Vec<_>>().into_iter().rev() {
            // A receiver whose webhook was replaced would get each event twice.
            if self.webhooks(tenant).any(|one| one.disabled.is_none() && one.url == url) {
                continue;
            }
            let patch = WebhookPatch { is_enabled: Some(true), ..WebhookPatch::default() };
            let enable = WebhookCommand::Update { tenant: tenant.clone(), webhook, patch };
            if let Ok(applied) = enable.execute(self, None) {
                self.set_maker(Secret::Webhook(webhook), tenant, &maker);
                self.append_audit_entry(&Author::automatic(tenant.clone()), &Command::Webhook(enable), &applied);
                makers.push(person);
            }
        }
        makers
    }

    /// The sequence numbers of the audit entries on which a later restoration depends.
    pub(crate) fn creations_of_lost_webhooks(&self) -> BTreeSet<u64> {
        let lost = self.webhooks.values().filter(|one| one.disabled == Some(DisabledBy::AccountRemoval));
        lost.filter_map(|one| Some(self.unchallenged_creation(one)?.0)).collect()
    }

    /// The user or key that made a webhook, and the person behind it, if that is an administrator now.
    fn undemoted_maker(&self, webhook: &Webhook) -> Option<(UserId, UserId)> {
        let (tenant, (_, maker, person)) = (&webhook.tenant, self.unchallenged_creation(webhook)?);
        let is_administrator = self.person(tenant, person).is_some_and(|one| is_admin(one.user_type.as_ref()))
            && !self.is_former_administrator(tenant, person)
            && self.disabled_at(tenant, person).is_none();
        is_administrator.then(|| (maker.clone(), person.clone()))
    }

    /// The sequence number of a webhook's creation, the user or key that made it, and the person behind that. `None` unless
    /// the trail is complete since then, and shows that nobody else has changed the webhook and nobody has changed the
    /// person's role. Archived entries were checked when they left memory.
    fn unchallenged_creation(&self, webhook: &Webhook) -> Option<(u64, &UserId, &UserId)> {
        let (tenant, id) = (&webhook.tenant, Some(webhook.id.to_string()));
        let trail = self.audit_with_evidence().filter(|one| one.tenant == *tenant);
        let trail = trail.filter(|one| one.category == Some(AuditCategory::Administration));
        let mut trail = trail.skip_while(|one| one.action != "webhook.create" || one.about != id);
        let creation = trail.next()?;
        let maker = self.owner(creation.subject)?;
        let person = key_named(maker).map_or(Some(maker), |key| self.person_behind(tenant, Secret::ApiKey(key)))?;
        let subjects: Vec<_> = self.subjects(tenant, person).map(|one| Some(one.number().to_string())).collect();
        let is_clear = trail.all(|one| {
            let is_by_other =
                || one.about == id && self.owner(one.subject).is_none_or(|by| by != maker && by != person);
            let has_other_cause = match one.action.as_str() {
                "webhook.update" | "webhook.rotate_secret" => is_by_other(),
                action => action.starts_with("account.") && subjects.contains(&one.about),
            };
            one.follows.is_none() && !has_other_cause
        });
        is_clear.then_some((creation.sequence, maker, person))
    }
}
