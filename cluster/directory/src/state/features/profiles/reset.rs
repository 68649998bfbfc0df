//! Queues the emails with password reset links. A link is signed when its email is sent, so the state holds no secret.

use std::collections::BTreeSet;

use uuid::Uuid;

use crate::model::{Account, Mail, MailId, MailKind, MailStatus, MeetingId, RESET_MAIL_LIFETIME, TenantId, UserId};
use crate::state::State;

/// The maximum number of an account's emails whose links are still valid. Further requests are ignored. This limit
/// can't lock the owner out, because each of those emails has a link that works.
const VALID_MAILS_MAX: usize = 3;

impl State {
    pub(super) fn mail_reset_links(&mut self, accounts: &[(TenantId, UserId)]) {
        for (place, (tenant, user)) in (0_u32..).zip(accounts) {
            let Some(account) = self.account(tenant, user).filter(|_| !self.is_disabled(tenant, user)) else {
                continue;
            };
            let kind = MailKind::PasswordReset { user: user.clone(), password_revision: account.password_revision };
            if self.valid_reset_mails(account, &kind) >= VALID_MAILS_MAX {
                continue;
            }
            let address = account.email.clone();
            self.put_mail(Mail {
                id: MailId::from_uuid(self.derived_id(&place.to_be_bytes())),
                tenant: tenant.clone(),
                meeting: MeetingId::from_uuid(Uuid::nil()),
                address,
                kind,
                written_at: self.now,
                status: MailStatus::Waiting { until: self.now },
                tries: 0,
                tried_at: None,
                fault: None,
                refused_since: None,
            });
            self.trim_mails();
        }
    }

    fn valid_reset_mails(&self, account: &Account, kind: &MailKind) -> usize {
        let address = account.email.to_lowercase();
        let is_recent =
            |mail: &Mail| u128::from(self.now.millis_since(mail.written_at)) < RESET_MAIL_LIFETIME.as_millis();
        let mails = self.mails_with(&account.tenant, &BTreeSet::from([address.as_str()]), &account.id);
        mails.filter(|mail| mail.kind == *kind && is_recent(mail)).count()
    }
}
