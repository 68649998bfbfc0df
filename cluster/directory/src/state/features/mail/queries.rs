//! Finds emails by their tenant, meeting, recipient and sender.

use std::collections::BTreeSet;
use std::mem::discriminant;

use super::State;
use crate::model::{Mail, MailId, MailKind, MailStatus, MeetingId, TenantId, Timestamp, UserId};
use crate::state::index::lookup::{Term, mailbox};

impl State {
    /// The emails about a tenant's meetings, oldest first.
    pub fn mails(&self, tenant: &TenantId) -> impl DoubleEndedIterator<Item = &Mail> {
        let found = self.index.lookup.find(&Term::Mails(tenant));
        found
            .map(MailId::from_uuid)
            .filter_map(self.mails.getter())
            .map(|mail| &**mail)
            .filter(move |mail| mail.tenant == *tenant)
    }

    /// The emails about a tenant's meetings that are older than `before`, newest first, optionally filtered by status.
    /// The time in [`MailStatus::Waiting`] is ignored.
    pub fn mails_before(
        &self,
        tenant: &TenantId,
        status: Option<MailStatus>,
        before: Option<MailId>,
    ) -> impl Iterator<Item = &Mail> {
        let kind = status.map(|status| discriminant(&status));
        let term = kind.map_or(Term::Mails(tenant), |kind| Term::MailsWith(tenant, kind));
        let found = self.index.lookup.find_before(&term, before.map(|id| id.uuid())).rev();
        let is_wanted =
            move |mail: &&Mail| mail.tenant == *tenant && kind.is_none_or(|kind| kind == discriminant(&mail.status));
        found.map(MailId::from_uuid).filter_map(self.mails.getter()).map(|mail| &**mail).filter(is_wanted)
    }

    /// The queued emails about a tenant's meetings, newest first.
    pub(super) fn queued_mails(&self, tenant: &TenantId) -> impl Iterator<Item = &Mail> {
        self.mails_before(tenant, Some(MailStatus::Waiting { until: Timestamp::default() }), None)
    }

    /// The emails about a meeting, oldest first.
    pub(crate) fn mails_about(&self, meeting: MeetingId) -> impl Iterator<Item = &Mail> {
        let found = self.index.lookup.find(&Term::MailsAbout(meeting));
        found
            .map(MailId::from_uuid)
            .filter_map(self.mails.getter())
            .map(|mail| &**mail)
            .filter(move |mail| mail.meeting == meeting)
    }

    /// The tenant's emails that ask to confirm a registration of this address, with any `+tag`.
    pub(crate) fn confirmations_to<'s>(
        &'s self,
        tenant: &'s TenantId,
        address: &str,
    ) -> impl Iterator<Item = &'s Mail> + use<'s> {
        let wanted = mailbox(address);
        let found = self.index.lookup.find(&Term::ConfirmationsTo(tenant, wanted.clone())).map(MailId::from_uuid);
        found.filter_map(|id| self.mail(id)).filter(move |mail| {
            matches!(mail.kind, MailKind::Confirmation { .. })
                && mail.tenant == *tenant
                && mailbox(&mail.address) == wanted
        })
    }

    /// The tenant's emails that may be addressed to one of `addresses` (lower case) or sent by `user`, oldest first.
    pub(crate) fn mails_with<'s>(
        &'s self,
        tenant: &TenantId,
        addresses: &BTreeSet<&str>,
        user: &UserId,
    ) -> impl Iterator<Item = &'s Mail> + use<'s> {
        let terms = addresses.iter().map(|address| Term::MailsTo(tenant, (*address).into()));
        let terms = terms.chain([Term::MailsBy(tenant, user)]);
        let found: BTreeSet<MailId> =
            terms.flat_map(|term| self.index.lookup.find(&term)).map(MailId::from_uuid).collect();
        found.into_iter().filter_map(|id| self.mail(id))
    }
}
