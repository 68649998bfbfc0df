//! Who people are: the directory of a tenant's users, with their ids, accounts and roles. [`crate::search`] finds them by
//! name. A change to a person can concern every feature, so the commands are in `accounts`, a higher layer.

pub(crate) mod accounts;
pub(crate) mod identity;
pub(crate) mod roles;
pub(crate) mod secrets;

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::model::{GUEST_ROLE, Person, TenantId, UserId, is_same_address};
use crate::state::State;
use crate::state::index::address_digest;

/// How many former names of a user are kept, and the maximum size of each in bytes. Together they must fit into one row.
const FORMER_NAMES_MAX: usize = 20;
const FORMER_NAME_BYTES_MAX: usize = 400;

impl State {
    #[must_use]
    pub fn person(&self, tenant: &TenantId, id: &UserId) -> Option<&Person> {
        self.people.get(&(tenant.clone(), id.clone())).map(|person| &**person)
    }

    /// Whether an id, or the address that it stands for, belongs to an account or to a user in the directory.
    #[must_use]
    pub fn is_in_directory(&self, tenant: &TenantId, id: &UserId) -> bool {
        match id.address() {
            Some(address) => self.user_at(tenant, address).is_some(),
            None => self.person(tenant, id).is_some() || self.account(tenant, id).is_some(),
        }
    }

    /// Whether the tenant has any known users.
    #[must_use]
    pub fn has_people(&self, tenant: &TenantId) -> bool {
        // A space is a lower bound for user ids, which are never empty and contain no control characters.
        let first = " ".parse().ok().map(|first: UserId| (tenant.clone(), first));
        first.is_some_and(|first| self.people.range(first..).next().is_some_and(|((of, _), _)| of == tenant))
    }

    /// The users that changed since an older state, as pairs of old and new record. Guests, and users who have lost
    /// their access, count as absent.
    pub(crate) fn people_since<'s>(
        &'s self,
        old: &'s Self,
    ) -> impl Iterator<Item = (Option<&'s Arc<Person>>, Option<&'s Arc<Person>>)> {
        let mut users: BTreeSet<&(TenantId, UserId)> =
            self.people.changes(&old.people).map(|(user, ..)| user).collect();
        users.extend(self.accounts.changes(&old.accounts).map(|(user, ..)| user));
        users.extend(self.disablings.changes(&old.disablings).map(|(user, ..)| user));
        users.into_iter().map(move |user| {
            let listed = |state: &'s Self| {
                let member = state.people.get(user).filter(|one| one.user_type.as_deref() != Some(GUEST_ROLE));
                member.filter(|one| !state.has_lost_access(&one.tenant, &one.id))
            };
            (listed(old), listed(self))
        })
    }

    /// The known users who have an email address, or whose user id is that address. The one with an account is first, and
    /// may appear twice. A secondary address counts only if it is nobody's main one.
    fn holders_of(&self, tenant: &TenantId, address: &str) -> Vec<&UserId> {
        let account = self.account_at(address, tenant).map(|account| &account.id);
        let people = self.index.addresses.prefixed(&address_digest(tenant, address));
        let mut users: Vec<&UserId> = account.into_iter().chain(people.map(|(_, user)| user)).collect();
        if users.len() > 1 && users.iter().any(|user| !self.is_secondary_address(tenant, user, address)) {
            users.retain(|user| !self.is_secondary_address(tenant, user, address));
        }
        users
    }

    /// The [holders](Self::holders_of) that an address names. A secondary address that several users have, such as an
    /// office's, names nobody.
    pub fn users_at(&self, tenant: &TenantId, address: &str) -> impl Iterator<Item = &UserId> + use<'_> {
        let mut users = self.holders_of(tenant, address);
        if users.iter().any(|user| *user != users[0]) && self.is_secondary_address(tenant, users[0], address) {
            users.clear();
        }
        users.into_iter()
    }

    /// The first of [`Self::users_at`].
    #[must_use]
    pub fn user_at(&self, tenant: &TenantId, address: &str) -> Option<&UserId> {
        self.users_at(tenant, address).next()
    }

    /// Whether another user has this address, as after a move to single sign-on. Its invitations and emails are then theirs.
    pub(crate) fn is_address_of_other(&self, tenant: &TenantId, user: &UserId, address: &str) -> bool {
        self.is_address_of_others(tenant, address, |id| id == user)
    }

    /// Like [`Self::is_address_of_other`], for a person with several ids.
    pub(crate) fn is_address_of_others(
        &self,
        tenant: &TenantId,
        address: &str,
        is_own: impl Fn(&UserId) -> bool,
    ) -> bool {
        let is_other = |other: &UserId| !is_own(other) && !self.is_account_removed(tenant, other);
        self.cluster_version() >= 4 && self.holders_of(tenant, address).into_iter().any(is_other)
    }

    /// Whether a user has this address besides their main one.
    #[must_use]
    pub fn is_secondary_address(&self, tenant: &TenantId, user: &UserId, address: &str) -> bool {
        let person = self.person(tenant, user);
        person.is_some_and(|person| person.other_emails.iter().any(|other| is_same_address(other, address)))
    }

    /// The names that a user had before, oldest first. They are kept only so that an erasure finds them in texts.
    #[must_use]
    pub fn former_names(&self, tenant: &TenantId, user: &UserId) -> &[String] {
        self.former_names.get(&(tenant.clone(), user.clone())).map_or(&[], Vec::as_slice)
    }

    pub(crate) fn record_rename(&mut self, tenant: &TenantId, user: &UserId, old: &str, new: &str) {
        if self.cluster_version() < 4 || old == new || !(1..=FORMER_NAME_BYTES_MAX).contains(&old.len()) {
            return;
        }
        self.former_names.change((tenant.clone(), user.clone()), |names| {
            names.retain(|name| name != old);
            names.push(old.to_owned());
            names.drain(..names.len().saturating_sub(FORMER_NAMES_MAX));
        });
    }

    /// The people of a tenant who have a record, by id.
    pub fn people(&self, tenant: &TenantId) -> impl Iterator<Item = &Person> {
        self.people.prefixed(tenant, None).map(|(_, person)| &**person)
    }

    /// Like [`Self::people_since`], for people who are known only from an invitation to create an account.
    pub(crate) fn invited_people_since(&self, old: &Self) -> Vec<[Option<Arc<Person>>; 2]> {
        let invitations = self.invitations.changes(&old.invitations).flat_map(|(_, before, now)| [before, now]);
        let invited = invitations.flatten().map(|one| (&one.tenant, &one.email));
        let people = self
            .people
            .changes(&old.people)
            .flat_map(|(_, before, now)| [before, now])
            .flatten()
            .map(|one| (&one.tenant, &one.email));
        let addresses: BTreeSet<(&TenantId, String)> = invited
            .chain(people)
            .filter_map(|(tenant, email)| Some((tenant, email.as_ref()?.to_lowercase())))
            .collect();
        let records =
            |(tenant, address): (&TenantId, String)| [old, self].map(|state| state.invited_person(tenant, &address));
        addresses.into_iter().map(records).filter(|[before, now]| before != now).collect()
    }

    /// The name in the latest invitation to create an account at this address, as an import of users has it.
    #[must_use]
    pub fn invited_name(&self, tenant: &TenantId, address: &str) -> Option<&String> {
        self.invitations_to(tenant, address).filter(|one| one.expires_at > self.now).last()?.name.as_ref()
    }

    /// The record for an invited address, unless a user with that address has signed in since the invitation.
    fn invited_person(&self, tenant: &TenantId, address: &str) -> Option<Arc<Person>> {
        let invitation = self.invitations_to(tenant, address).last()?;
        let known = self.user_at(tenant, address).and_then(|user| self.person(tenant, user));
        if known.is_some_and(|known| known.seen_at >= invitation.created_at) {
            return None;
        }
        Some(Arc::new(Person {
            tenant: tenant.clone(),
            id: UserId::of_address(address)?,
            name: invitation.name.clone().unwrap_or_default(),
            email: invitation.email.clone(),
            other_emails: Vec::new(),
            user_type: invitation.user_type.clone(),
            image: None,
            seen_at: invitation.created_at,
        }))
    }
}
