//! Changes a user's role in their tenant, and keeps a tenant from losing its last administrator.
//!
//! An administrator, an identity provider or a token can report a new role. For the last two,
//! [`appointments`](super::appointments) decides whether that is a demotion.

use std::sync::Arc;

use super::ACCOUNT_TEXT_MAX;
use crate::model::{ADMIN, Account, ApiKey, Author, Person, TenantId, UserId, UserKind};
use crate::state::{AccountCommand, AccountRejection, Applied, Command, Rejection, RoleReport, State};

impl State {
    pub(super) fn set_user_type(
        &mut self,
        tenant: &TenantId,
        user: &UserId,
        user_type: Option<&String>,
    ) -> Result<Applied, Rejection> {
        let before = self.account(tenant, user).cloned().ok_or(AccountRejection::NotFound)?;
        if user_type.is_some_and(|text| text.len() > ACCOUNT_TEXT_MAX) {
            return Err(Rejection::TooLarge);
        }
        let is_demoted = is_admin(before.user_type.as_ref()) && !is_admin(user_type);
        if is_demoted && self.administrator_accounts(tenant).all(|other| other == user) {
            return Err(AccountRejection::LastAdministrator.into());
        }
        self.change_role(tenant, user, before.user_type.as_ref(), user_type);
        Ok(Applied::Done)
    }

    pub(super) fn set_user_type_by_provider(
        &mut self,
        tenant: &TenantId,
        user: &UserId,
        user_type: Option<&String>,
    ) -> Result<Applied, Rejection> {
        let before = self.person(tenant, user).cloned().ok_or(Rejection::PersonNotFound)?;
        if user_type.is_some_and(|text| text.len() > ACCOUNT_TEXT_MAX) {
            return Err(Rejection::TooLarge);
        }
        // Two sign-ins can notice the same change, and the second must not end the session of the first.
        let is_new = before.user_type.as_ref() != user_type;
        if is_new {
            self.end_provider_sessions(tenant, user);
        }
        if self.records_appointments() && self.account(tenant, user).is_none() {
            self.follow_report(&RoleReport::of_provider(tenant, user, user_type));
        } else if is_new {
            self.change_role(tenant, user, before.user_type.as_ref(), user_type);
        }
        Ok(Applied::Done)
    }

    /// Stores a user's new role, and takes away what depended on the one `before`.
    pub(super) fn change_role(
        &mut self,
        tenant: &TenantId,
        user: &UserId,
        before: Option<&String>,
        user_type: Option<&String>,
    ) {
        let is_by_appointment = self.records_appointments() && self.account(tenant, user).is_none();
        let was_admin = is_admin(before) && !is_admin(user_type);
        if was_admin && !is_by_appointment {
            return self.demote(tenant, user, user_type);
        }
        self.store_role(tenant, user, user_type);
        if is_admin(user_type) && !is_by_appointment {
            self.former_administrators.remove(&(tenant.clone(), user.clone()));
        }
        // An administrator who only uses another token keeps everything.
        if !was_admin {
            self.review_role(tenant, user);
        }
    }

    /// Gives an administrator another role.
    pub(super) fn demote(&mut self, tenant: &TenantId, user: &UserId, user_type: Option<&String>) {
        self.store_role(tenant, user, user_type);
        // An API key that acts as a former administrator must not keep their rights.
        let own = self.keys_of(tenant, user).filter(|one| is_admin(one.user_type.as_ref()));
        for own in own.cloned().collect::<Vec<ApiKey>>() {
            self.put_key(ApiKey { user_type: user_type.cloned(), ..own });
        }
        if self.cluster_version() >= 5 {
            self.former_administrators.insert((tenant.clone(), user.clone()), ());
            // Their tokens still have the role.
            self.end_provider_sessions(tenant, user);
        }
        self.review_role(tenant, user);
    }

    fn store_role(&mut self, tenant: &TenantId, user: &UserId, user_type: Option<&String>) {
        let key = (tenant.clone(), user.clone());
        if let Some(account) = self.account(tenant, user).cloned() {
            self.accounts.insert(key.clone(), Arc::new(Account { user_type: user_type.cloned(), ..account }));
        }
        if let Some(person) = self.person(tenant, user).cloned() {
            self.people.insert(key, Arc::new(Person { user_type: user_type.cloned(), ..person }));
        }
    }

    /// Ends what a user's stored role does not allow.
    fn review_role(&mut self, tenant: &TenantId, user: &UserId) {
        if self.cluster_version() >= 5 {
            self.review_secrets_of(tenant, user);
        }
        self.enforce_role(tenant, user);
    }

    /// The administrators with an account that is not disabled.
    fn administrator_accounts(&self, tenant: &TenantId) -> impl Iterator<Item = &UserId> {
        let all = self.accounts(tenant).filter(|one| is_admin(one.user_type.as_ref()));
        all.filter(|one| !self.is_disabled(&one.tenant, &one.id)).map(|one| &one.id)
    }

    /// Rejects the disabling, removal or erasure of the last administrator who can sign in.
    #[expect(clippy::wildcard_enum_match_arm, reason = "few commands end a person's access")]
    pub(super) fn check_administrator_remains(&self, command: &Command, author: &Author) -> Result<(), Rejection> {
        let tenant = &author.tenant;
        let (user, is_erased) = match command {
            Command::Account(AccountCommand::Remove { user, .. } | AccountCommand::Disable { user, .. }) => {
                (user, false)
            }
            Command::ForgetPerson { user, .. } => {
                let owner = user.address().and_then(|at| self.user_at(tenant, at));
                (owner.map_or(user, |owner| self.current_id(tenant, owner)), true)
            }
            _ => return Ok(()),
        };
        let former = if is_erased { self.former_ids(tenant, user) } else { &[] };
        let is_theirs = |id: &UserId| id == user || former.contains(id);
        let is_own = author.user.as_ref().is_some_and(is_theirs);
        let is_locked_out = |user: &UserId| match self.account(tenant, user) {
            Some(account) => is_admin(account.user_type.as_ref()),
            // The user of a provider can sign in again after an erasure.
            None => {
                !is_erased && (is_own || self.person(tenant, user).is_some_and(|one| is_admin(one.user_type.as_ref())))
            }
        };
        // Any other person who may send the command is an administrator, even if only their token says so. An account
        // is looked up instead, because it may have been erased or demoted since the request was authenticated.
        let is_by_token =
            author.key.is_none() && !author.user.as_ref().is_some_and(|user| user.kind() == UserKind::Account);
        let is_locked_out =
            former.iter().chain([user]).any(|id| is_locked_out(id) && !self.has_lost_access(tenant, id));
        if !is_locked_out || !is_own && is_by_token {
            return Ok(());
        }
        let people = self.people(tenant).filter(|one| is_admin(one.user_type.as_ref())).map(|one| &one.id);
        let of_providers = people.filter(|id| {
            self.account(tenant, id).is_none() && self.signs_in_here(tenant, id) && !self.is_disabled(tenant, id)
        });
        let is_last = self.administrator_accounts(tenant).chain(of_providers).all(is_theirs);
        if is_last { Err(AccountRejection::LastAdministrator.into()) } else { Ok(()) }
    }

    pub(crate) fn update_person(&mut self, person: &Person) -> Result<Applied, Rejection> {
        let texts = [Some(&person.name), person.email.as_ref(), person.user_type.as_ref(), person.image.as_ref()];
        if texts.into_iter().flatten().chain(&person.other_emails).map(String::len).sum::<usize>() > PERSON_TEXT_MAX {
            return Err(Rejection::TooLarge);
        }
        let key = (person.tenant.clone(), person.id.clone());
        let person = Arc::new(Person { seen_at: self.now, ..person.clone() });
        let old = self.people.insert(key, Arc::clone(&person));
        if let Some(old) = &old {
            self.index.remove_person(old);
            self.record_rename(&person.tenant, &person.id, &old.name, &person.name);
        }
        self.index.add_person(&person);
        let Person { tenant, id, user_type, .. } = &*person;
        // An account has its own role, which may have changed since the request read it.
        let follows_tokens = || self.cluster_version() >= 5 && self.account(tenant, id).is_none();
        match old {
            // They may have been invited as co-host while their role was unknown.
            None => self.enforce_role(tenant, id),
            Some(old) if old.user_type != *user_type && follows_tokens() => {
                self.change_role(tenant, id, old.user_type.as_ref(), user_type.as_ref());
            }
            Some(_) => {}
        }
        Ok(Applied::Done)
    }
}

pub(super) fn is_admin(user_type: Option<&String>) -> bool {
    user_type.is_some_and(|user_type| user_type == ADMIN)
}

/// The maximum size of all texts in a person's record, in bytes.
pub(crate) const PERSON_TEXT_MAX: usize = 4 * 1024;
