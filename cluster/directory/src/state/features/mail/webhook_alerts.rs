//! Emails that alert administrators when a webhook has stopped working. They are queued by the log entry that records
//! the failure.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use super::{ADDRESS_MAX, State};
use crate::model::{ADMIN, Mail, MailId, MailKind, MailStatus, MeetingId, TenantId, UserId, WebhookId, WebhookProblem};
use crate::state::Webhook;

/// The maximum number of administrators who are alerted if the creator can't be reached.
const ADMINISTRATORS_MAX: usize = 10;

/// How many steps to follow a chain of API keys in which each key created the next. Keys can change owners, so the
/// chain may contain a cycle.
const KEY_CHAIN_MAX: usize = 10;

impl State {
    /// Queues emails about a webhook to these addresses.
    pub(crate) fn report_webhook(&mut self, webhook: &Webhook, problem: WebhookProblem, addresses: &BTreeSet<String>) {
        // Drop any queued alerts, since the new alert supersedes them.
        let outdated = self.queued_mails(&webhook.tenant).filter(|mail| is_about(mail, webhook.id));
        let outdated = outdated.map(|mail| mail.id).collect();
        self.delete_mails(outdated);
        for (place, address) in (0_u32..).zip(addresses) {
            let seed = [&webhook.id.uuid().as_bytes()[..], &place.to_be_bytes()].concat();
            self.put_mail(Mail {
                id: MailId::from_uuid(self.derived_id(&seed)),
                tenant: webhook.tenant.clone(),
                meeting: MeetingId::from_uuid(Uuid::nil()),
                address: address.clone(),
                kind: MailKind::Webhook { webhook: webhook.id, problem },
                written_at: self.now,
                status: MailStatus::Waiting { until: self.now },
                tries: 0,
                tried_at: None,
                fault: None,
                refused_since: None,
            });
        }
        self.trim_mails();
    }

    /// The recipients of a failure alert: the webhook's creator, if they are still an administrator with a known
    /// address. Otherwise, the current administrators.
    pub(crate) fn addresses_about(&self, webhook: &Webhook) -> BTreeSet<String> {
        let creator = self.address_of_creator(webhook).filter(|address| address.len() <= ADDRESS_MAX);
        creator.map_or_else(|| self.addresses_of_administrators(&webhook.tenant, None), |one| [one].into())
    }

    /// The address of the administrator who created a webhook, either directly or through an API key.
    fn address_of_creator(&self, webhook: &Webhook) -> Option<String> {
        let mut creator = webhook.created_by.clone()?;
        for _ in 0..KEY_CHAIN_MAX {
            let key = creator.as_str().parse().ok().and_then(|id| self.key(id));
            let Some(key) = key.filter(|key| key.tenant == webhook.tenant) else { break };
            creator = key.created_by.clone()?;
        }
        let account = self.account(&webhook.tenant, &creator).filter(|account| is_admin(account.user_type.as_ref()));
        let person = self.person(&webhook.tenant, &creator).filter(|person| is_admin(person.user_type.as_ref()));
        account.map(|account| account.email.clone()).or_else(|| person?.email.clone())
    }

    /// The addresses of a limited number of a tenant's administrators, except the one being `removed`. This scans all
    /// users of the tenant.
    pub(crate) fn addresses_of_administrators(&self, tenant: &TenantId, removed: Option<&UserId>) -> BTreeSet<String> {
        let people = self.people.prefixed(tenant, None).filter(|(_, person)| is_admin(person.user_type.as_ref()));
        let known = people.filter_map(|(_, person)| Some((&person.id, person.email.as_ref()?)));
        let accounts = self.accounts(tenant).filter(|account| is_admin(account.user_type.as_ref()));
        let all: BTreeMap<&UserId, &String> =
            known.chain(accounts.map(|account| (&account.id, &account.email))).collect();
        let others = all.into_iter().filter(|(user, address)| removed != Some(*user) && address.len() <= ADDRESS_MAX);
        let others = others.filter(|(user, _)| self.cluster_version() < 4 || !self.has_lost_access(tenant, user));
        // Deduplicate the addresses, because some people have several accounts.
        let unique: BTreeMap<String, &String> = others.map(|(_, address)| (address.to_lowercase(), address)).collect();
        unique.into_values().take(ADMINISTRATORS_MAX).cloned().collect()
    }
}

fn is_admin(user_type: Option<&String>) -> bool {
    user_type.is_some_and(|user_type| user_type == ADMIN)
}

fn is_about(mail: &Mail, id: WebhookId) -> bool {
    matches!(mail.kind, MailKind::Webhook { webhook, .. } if webhook == id)
}
