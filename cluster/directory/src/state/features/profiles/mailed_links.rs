//! Queues the emails with links that reset a password or confirm an address. A link is signed when its email is sent, so
//! the state holds no secret.

use std::collections::BTreeSet;

use uuid::Uuid;

use crate::model::{Mail, MailId, MailKind, MailStatus, MeetingId, RESET_MAIL_LIFETIME, TenantId, UserId};
use crate::state::{AccountRejection, Rejection, State};

/// The maximum number of a user's emails of one kind whose links are still valid. Further requests for a reset are
/// ignored. That can't lock the owner out, because each of those emails has a link that works.
const VALID_MAILS_MAX: usize = 3;

impl State {
    pub(super) fn mail_reset_links(&mut self, accounts: &[(TenantId, UserId)]) {
        for (place, (tenant, user)) in (0_u32..).zip(accounts) {
            let Some(account) = self.account(tenant, user).filter(|_| !self.is_disabled(tenant, user)) else {
                continue;
            };
            let kind = MailKind::PasswordReset { user: user.clone(), password_revision: account.password_revision };
            let address = account.email.clone();
            if self.valid_links(tenant, user, &address, &kind) < VALID_MAILS_MAX {
                self.queue_secret_link(place, tenant, address, kind);
            }
        }
    }

    pub(super) fn mail_address_link(
        &mut self,
        tenant: &TenantId,
        user: &UserId,
        address: &str,
    ) -> Result<(), Rejection> {
        if !self.is_unconfirmed_address(tenant, user, address) {
            return Err(AccountRejection::NothingToConfirm.into());
        }
        let kind = MailKind::AddressConfirmation { user: user.clone() };
        if self.valid_links(tenant, user, address, &kind) >= VALID_MAILS_MAX {
            return Err(AccountRejection::TooManyAddressLinks.into());
        }
        self.queue_secret_link(0, tenant, address.to_owned(), kind);
        Ok(())
    }

    fn queue_secret_link(&mut self, place: u32, tenant: &TenantId, address: String, kind: MailKind) {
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

    fn valid_links(&self, tenant: &TenantId, user: &UserId, address: &str, kind: &MailKind) -> usize {
        let address = address.to_lowercase();
        let is_recent =
            |mail: &Mail| u128::from(self.now.millis_since(mail.written_at)) < RESET_MAIL_LIFETIME.as_millis();
        let mails = self.mails_with(tenant, &BTreeSet::from([address.as_str()]), user);
        mails.filter(|mail| mail.kind == *kind && is_recent(mail)).count()
    }
}
