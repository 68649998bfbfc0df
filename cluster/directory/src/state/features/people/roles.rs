//! Finds the role by which a policy treats a person, and who belongs to the organisation.

use crate::model::{
    ADMIN, APPLICATION_ROLE, Author, GUEST_ROLE, Participant, ParticipantStatus, Person, Policy, Right, TenantId,
    UserId, UserKind,
};
use crate::state::State;

impl State {
    /// The role of a user, or of a guest if `user` is `None`. The result is `None` for a user without a role.
    #[must_use]
    pub fn role_of(&self, tenant: &TenantId, user: Option<&UserId>) -> Option<&str> {
        let Some(user) = user else { return Some(GUEST_ROLE) };
        if user.kind() == UserKind::Application {
            return Some(APPLICATION_ROLE);
        }
        // One person can teach one course and attend another, so an application's users all have its own role.
        if let Some(application) =
            user.integration_name().filter(|_| self.cluster_version() >= 5).and_then(UserId::of_integration)
        {
            let of_key = self.keys_of(tenant, &application).last().and_then(|key| key.user_type.as_deref());
            return of_key.filter(|role| *role != ADMIN).or(Some(APPLICATION_ROLE));
        }
        if let Some(account) = self.account(tenant, user) {
            return account.user_type.as_deref();
        }
        let person = self.person(tenant, user);
        let of_person = person.and_then(|person| person.user_type.as_deref());
        // A user without an address may exist only as the name under which a key acts.
        let key = self.keys_of(tenant, user).next().filter(|_| person.is_none_or(|person| person.email.is_none()));
        match (key, person) {
            (Some(key), _) => of_person.or(key.user_type.as_deref()).or(Some(APPLICATION_ROLE)),
            (None, Some(_)) => of_person,
            // Only guests are missing from the user directory.
            (None, None) => Some(GUEST_ROLE),
        }
    }

    /// Whether a user or guest has a right. Without a policy, everyone has.
    #[must_use]
    pub fn has_right(&self, tenant: &TenantId, user: Option<&UserId>, right: Right) -> bool {
        self.policy(tenant).is_none_or(|policy| policy.allows(self.role_of(tenant, user), right))
    }

    /// Whether a meeting's creator has a right that its settings need. A creator who is gone limits nothing.
    #[must_use]
    pub fn creator_has_right(&self, tenant: &TenantId, creator: &UserId, right: Right) -> bool {
        let is_erased = || creator.looks_erased() && !self.knows_user(tenant, creator);
        self.policy(tenant).is_none_or(|policy| policy.allows(self.creator_role(tenant, creator), right))
            || self.cluster_version() >= 5 && (is_erased() || self.has_lost_access(tenant, creator))
    }

    /// An API key with a role of its own needs the right both by that role and as the user for whom it acts.
    pub(crate) fn author_has_right(&self, author: &Author, right: Right) -> bool {
        let of_key = author.key.and_then(|key| self.key(key)?.user_type.as_deref());
        let key_allows = of_key.zip(self.policy(&author.tenant)).is_none_or(|(role, by)| by.allows(Some(role), right));
        key_allows && self.has_right(&author.tenant, author.user.as_ref(), right)
    }

    /// Whether the author of a command may admit a participant from the waiting room.
    pub(crate) fn may_admit(&self, author: &Author, one: &Participant) -> bool {
        self.author_has_right(author, Right::AdmitGuests)
            || self.role_of(&author.tenant, one.user.as_ref()) != Some(GUEST_ROLE)
    }

    /// Whether a participant may be host or co-host.
    pub(crate) fn may_host(&self, tenant: &TenantId, one: &Participant) -> bool {
        // An application's rights are only for those whom it has made hosts.
        if let Some(link) = one.link.filter(|link| !link.role.can_moderate()) {
            let role = link.is_guest.then_some(GUEST_ROLE);
            if self.policy(tenant).is_some_and(|policy| !policy.allows(role, Right::Host)) {
                return false;
            }
        }
        if one.status == ParticipantStatus::Invited && one.link.is_none() {
            return self.invitee_may_host(tenant, one.user.as_ref(), one.email.as_deref());
        }
        self.has_right(tenant, one.user.as_ref(), Right::Host)
    }

    /// The role of a person who has never signed in is unknown, so it is checked when they join.
    pub(crate) fn invitee_may_host(&self, tenant: &TenantId, user: Option<&UserId>, email: Option<&str>) -> bool {
        let is_known = |user: &&UserId| self.account(tenant, user).is_some() || self.person(tenant, user).is_some();
        let known = user.filter(is_known).or_else(|| self.user_at(tenant, email?));
        known.is_none_or(|user| self.has_right(tenant, Some(user), Right::Host))
    }

    /// Whether an invited user id or email address is outside the organisation. An unknown user id is not, because only
    /// the tenant's own identity provider can make use of it.
    pub(crate) fn is_outsider(&self, tenant: &TenantId, name: &str) -> bool {
        let user = name.parse::<UserId>().ok();
        if user.as_ref().is_some_and(|user| self.person(tenant, user).is_some()) {
            return false;
        }
        if !name.contains('@') {
            return user.is_some_and(|user| user.kind() == UserKind::Guest);
        }
        let is_member = self.users_at(tenant, name).next().is_some()
            || self.invitations_to(tenant, name).any(|one| one.expires_at > self.now)
            || self.policy(tenant).is_some_and(|policy| policy.owns_address(name));
        !is_member
    }

    /// The policy of a tenant; `None` until an administrator has chosen one.
    #[must_use]
    pub fn policy(&self, tenant: &TenantId) -> Option<&Policy> {
        self.policies.get(tenant).map(|stored| &*stored.policy)
    }

    /// The role by which a policy treats the meetings that a user has created.
    pub(crate) fn creator_role(&self, tenant: &TenantId, creator: &UserId) -> Option<&str> {
        // A person whose id the key has used gets their role from their tokens.
        let is_only_a_key = |role: &&String| {
            let is_from_key =
                |one: &Person| one.email.is_none() && one.user_type.as_ref().is_none_or(|own| own == *role);
            self.keys_of(tenant, creator).next().is_none() && self.person(tenant, creator).is_none_or(is_from_key)
        };
        let kept = self.key_roles.get(&(tenant.clone(), creator.clone())).filter(is_only_a_key);
        kept.map(String::as_str).or_else(|| self.role_of(tenant, Some(creator)))
    }
}
