//! Lookups of accounts, invitations and API keys, and of who has lost their access.

use crate::format::struct_layout;
use crate::model::{Account, ApiKey, Invitation, InvitationId, KeyId, Profile, TenantId, UserId, UserKind};
use crate::state::State;
use crate::state::features::accounts::appointments::Appointment;
use crate::state::index::lookup::Term;
use crate::state::records::digest_of;

/// The latest disabling of a user. It is kept after they are enabled, so that their earlier tokens stay invalid.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Disabling {
    /// Log index of the entry that disabled the user.
    pub(crate) revision: u64,
    pub(crate) is_lifted: bool,
    /// The user's identity provider asked for it, and so may lift it.
    pub(crate) is_by_provider: bool,
}

struct_layout!(Disabling { revision, is_lifted, is_by_provider });

impl State {
    #[must_use]
    pub fn account(&self, tenant: &TenantId, id: &UserId) -> Option<&Account> {
        self.accounts.get(&(tenant.clone(), id.clone())).map(|account| &**account)
    }

    /// The accounts of a tenant, by id.
    pub fn accounts(&self, tenant: &TenantId) -> impl Iterator<Item = &Account> {
        self.accounts_after(tenant, None)
    }

    /// The accounts of a tenant with an id after `after`, by id.
    pub fn accounts_after(&self, tenant: &TenantId, after: Option<&UserId>) -> impl Iterator<Item = &Account> {
        let after = after.map(|id| (tenant.clone(), id.clone()));
        self.accounts.prefixed(tenant, after.as_ref()).map(|(_, account)| &**account)
    }

    /// The tenant's account with this email address.
    #[must_use]
    pub fn account_at(&self, email: &str, tenant: &TenantId) -> Option<&Account> {
        self.accounts_at(email).find(|account| account.tenant == *tenant)
    }

    /// The accounts with this email address: at most one per tenant.
    pub fn accounts_at(&self, email: &str) -> impl Iterator<Item = &Account> {
        let email = email.to_lowercase();
        let known = self.index.accounts.range((email.clone(), None)..).take_while(move |((at, _), _)| *at == email);
        known.filter_map(|((_, of), id)| self.account(of.as_ref()?, id))
    }

    /// An invitation, which may have expired.
    #[must_use]
    pub fn invitation(&self, id: InvitationId) -> Option<&Invitation> {
        self.invitations.get(&id).map(|invitation| &**invitation)
    }

    /// The invitations to an email address, oldest first. Some may have expired.
    pub fn invitations_to(&self, tenant: &TenantId, address: &str) -> impl Iterator<Item = &Invitation> + use<'_> {
        let found = self.find_invitations(&Term::InvitationsTo(tenant, address.to_lowercase().into()));
        let is_to = |one: &&Invitation| {
            one.tenant == *tenant
                && one.email.as_ref().is_some_and(|email| email.to_lowercase() == address.to_lowercase())
        };
        found.filter(is_to).collect::<Vec<_>>().into_iter()
    }

    /// The invitations that may match a term, oldest first.
    pub(crate) fn find_invitations(&self, term: &Term<'_>) -> impl Iterator<Item = &Invitation> + use<'_> {
        self.index.lookup.find(term).filter_map(|id| self.invitation(InvitationId::from_uuid(id)))
    }

    /// Whether a user has an account, a profile, or a record of their secrets, former names or disabling.
    pub(crate) fn has_account_data(&self, tenant: &TenantId, user: &UserId) -> bool {
        self.account(tenant, user).is_some()
            || self.profile(tenant, user).is_some()
            || self.recorded_secrets(tenant, user).next().is_some()
            || !self.former_names(tenant, user).is_empty()
            || self.disabled_at(tenant, user).is_some()
            || self.has_appointment(tenant, user)
    }

    #[must_use]
    pub fn profile(&self, tenant: &TenantId, user: &UserId) -> Option<&Profile> {
        self.profiles.get(&(tenant.clone(), user.clone())).map(|profile| &**profile)
    }

    #[must_use]
    pub fn key(&self, id: KeyId) -> Option<&ApiKey> {
        self.keys.get(&id).map(|key| &**key)
    }

    /// The API keys that act as a user, oldest first.
    pub fn keys_of(&self, tenant: &TenantId, user: &UserId) -> impl Iterator<Item = &ApiKey> {
        let found = self.index.lookup.find(&Term::KeysOf(tenant, user));
        let keys = found.filter_map(|id| self.key(KeyId::from_uuid(id)));
        keys.filter(move |key| key.tenant == *tenant && key.user == *user)
    }

    /// Whether some issuer has or had made a user an administrator.
    #[must_use]
    pub fn has_appointment(&self, tenant: &TenantId, user: &UserId) -> bool {
        // Every write with a token asks.
        !self.appointments.is_empty() && self.appointment(tenant, user).is_some()
    }

    pub(crate) fn appointment(&self, tenant: &TenantId, user: &UserId) -> Option<&Appointment> {
        self.appointments.get(&(tenant.clone(), user.clone()))
    }

    #[must_use]
    pub fn is_disabled(&self, tenant: &TenantId, user: &UserId) -> bool {
        self.disablings.get(&(tenant.clone(), user.clone())).is_some_and(|one| !one.is_lifted)
            || !self.erased_disablings.is_empty() && self.erased_disablings.contains_key(&digest_of(tenant, user))
    }

    /// Log index of the entry that last disabled a user, who may have been enabled since.
    #[must_use]
    pub fn disabled_at(&self, tenant: &TenantId, user: &UserId) -> Option<u64> {
        self.disablings.get(&(tenant.clone(), user.clone())).map(|one| one.revision)
    }

    pub(crate) fn is_account_removed(&self, tenant: &TenantId, user: &UserId) -> bool {
        user.kind() == UserKind::Account && self.account(tenant, user).is_none()
    }

    /// Whether a user is disabled, or their account was removed. For a `mailto:` id, whether the address is that of a
    /// disabled user, and of nobody who has access.
    #[must_use]
    pub fn has_lost_access(&self, tenant: &TenantId, user: &UserId) -> bool {
        let is_out = |user: &UserId| self.is_disabled(tenant, user) || self.is_account_removed(tenant, user);
        let Some(address) = user.address() else { return is_out(user) };
        self.users_at(tenant, address).any(|user| self.is_disabled(tenant, user))
            && self.users_at(tenant, address).all(is_out)
    }

    /// Whether a user with exactly this id exists, or has left data.
    #[must_use]
    pub fn knows_user(&self, tenant: &TenantId, user: &UserId) -> bool {
        let is_known = self.has_account_data(tenant, user)
            || self.person(tenant, user).is_some()
            || self.subject(tenant, user).is_some()
            || self.is_disabled(tenant, user);
        is_known && user.address().is_none()
    }
}
