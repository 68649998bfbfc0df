//! The addresses and names from an identity provider that count only once somebody has confirmed them
//! (`api/adr/0040-confirmations.md`).

use std::sync::Arc;

use crate::model::{Person, Profile, TenantId, Timestamp, UserId, is_same_address, words};
use crate::state::{AccountRejection, Rejection, State};

impl State {
    /// Whether an address belongs to another user, or to a guest who has used its personal link.
    #[must_use]
    pub fn is_address_taken(&self, tenant: &TenantId, user: &UserId, address: &str) -> bool {
        let guest = UserId::of_address(&address.to_lowercase());
        self.is_address_of_other_person(tenant, user, address)
            || guest.is_some_and(|guest| self.subject(tenant, &guest).is_some())
    }

    fn is_address_of_other_person(&self, tenant: &TenantId, user: &UserId, address: &str) -> bool {
        self.is_address_of_others(tenant, address, |id| id == user || self.linked_ids(tenant, user).contains(id))
    }

    #[must_use]
    pub fn is_unconfirmed_address(&self, tenant: &TenantId, user: &UserId, address: &str) -> bool {
        let profile = self.profile(tenant, user);
        profile.is_some_and(|profile| profile.unconfirmed_emails.iter().any(|one| is_same_address(one, address)))
    }

    /// The addresses that a user lacks until they are confirmed.
    #[must_use]
    pub fn withheld_addresses(&self, tenant: &TenantId, user: &UserId) -> Vec<String> {
        let unconfirmed = self.profile(tenant, user).into_iter().flat_map(|profile| &profile.unconfirmed_emails);
        unconfirmed.filter(|address| !self.lists_address(tenant, user, address)).cloned().collect()
    }

    /// Whether the directory or their account lists this address for a user.
    #[must_use]
    pub fn lists_address(&self, tenant: &TenantId, user: &UserId, address: &str) -> bool {
        let of_person = self.person(tenant, user).into_iter().flat_map(Person::addresses);
        let of_account = self.account(tenant, user).map(|account| account.email.as_str());
        of_person.chain(of_account).any(|own| is_same_address(own, address))
    }

    /// The users who can't sign in, or have no address, until somebody confirms it. It visits all profiles.
    pub fn users_to_confirm(&self) -> impl Iterator<Item = &(TenantId, UserId)> {
        let waits = |(tenant, user): &(TenantId, UserId), profile: &Profile| {
            let has_no_address = || self.person(tenant, user).is_none_or(|person| person.email.is_none());
            let waits =
                profile.unconfirmed_name.is_some() || !profile.unconfirmed_emails.is_empty() && has_no_address();
            waits && !self.is_disabled(tenant, user) && !self.is_closed(tenant, user)
        };
        self.profiles.iter().filter(move |(user, profile)| waits(user, profile)).map(|(user, _)| user)
    }

    pub(crate) fn confirm(
        &mut self,
        tenant: &TenantId,
        user: &UserId,
        email: Option<&String>,
        name: Option<&String>,
    ) -> Result<(), Rejection> {
        let mut profile = self.profile(tenant, user).cloned().ok_or(AccountRejection::NothingToConfirm)?;
        let mut person = self.person(tenant, user).cloned().unwrap_or_else(|| Person {
            tenant: tenant.clone(),
            id: user.clone(),
            name: String::new(),
            email: None,
            other_emails: Vec::new(),
            user_type: None,
            image: None,
            seen_at: Timestamp::default(),
        });
        if let Some(name) = name {
            person.name = profile
                .unconfirmed_name
                .take_if(|held| words(held) == words(name))
                .ok_or(AccountRejection::NothingToConfirm)?;
        }
        if let Some(email) = email {
            let place = profile.unconfirmed_emails.iter().position(|one| is_same_address(one, email));
            let address = profile.unconfirmed_emails.remove(place.ok_or(AccountRejection::NothingToConfirm)?);
            if person.email.is_none() {
                person.email = Some(address);
            } else if !self.lists_address(tenant, user, &address) {
                person.other_emails.push(address);
            }
        }
        self.update_person(&person)?;
        self.profiles.insert((tenant.clone(), user.clone()), Arc::new(profile));
        // A request with an older session would store the former name and addresses again.
        self.end_provider_sessions(tenant, user);
        Ok(())
    }

    /// A link says that two users are one person, so the addresses of the former one need no other proof.
    pub(crate) fn confirm_addresses_of(&mut self, tenant: &TenantId, former: &UserId, user: &UserId) {
        let mut addresses = self.profile(tenant, user).map(|one| one.unconfirmed_emails.clone()).unwrap_or_default();
        addresses.retain(|address| self.lists_address(tenant, former, address));
        for address in addresses {
            // An address that does not fit into the user's record stays unconfirmed.
            let _ = self.confirm(tenant, user, Some(&address), None);
        }
    }

    /// Before cluster version 7, a user could take another's address. Nobody knows whose it is, so each of them has to
    /// confirm it. Their next sign-in withholds it, unless their provider's addresses are trusted.
    pub(crate) fn doubt_shared_addresses(&mut self) {
        let mut doubted = Vec::new();
        for ((tenant, user), profile) in self.profiles.iter().filter(|(_, profile)| profile.issuer.is_some()) {
            let addresses = self.person(tenant, user).into_iter().flat_map(Person::addresses);
            let shared = addresses.filter(|address| self.is_address_of_other_person(tenant, user, address));
            let unconfirmed_emails: Vec<String> = shared.map(str::to_owned).collect();
            if !unconfirmed_emails.is_empty() {
                doubted.push((tenant.clone(), user.clone(), Profile { unconfirmed_emails, ..Profile::clone(profile) }));
            }
        }
        for (tenant, user, profile) in doubted {
            self.profiles.insert((tenant.clone(), user.clone()), Arc::new(profile));
            // Their sessions still carry the address.
            self.end_provider_sessions(&tenant, &user);
        }
    }
}
