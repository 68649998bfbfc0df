//! Decides the user type and the addresses of a provider's user, in the same way for OpenID Connect, bearer tokens, SAML
//! and LDAP. Each protocol only finds the values.
//!
//! **Invariant:** the order in which a provider lists roles, groups or addresses never matters.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use plenary_directory::model::{APPLICATION_ROLE, Person, is_same_address};
use plenary_directory::state::State;

use super::report::Report;
use super::user::{ADMIN, GUEST, User};
use crate::input::address;
pub use crate::ports::mapping::{Attributes, EmailTrust, Mapping};

/// The limits for a user's secondary addresses, which are part of the session's cookie.
const OTHER_ADDRESSES_MAX: usize = 10;
const OTHER_ADDRESSES_MAX_BYTES: usize = 500;

/// A user whose type and main address are provisional, since they can depend on the directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Mapped {
    pub(crate) user: User,
    /// The roles that could each be the user type, in alphabetical order.
    candidates: Vec<String>,
    ignored_addresses: usize,
    /// Whether the provider could give the id to another person, as it can a username.
    pub(crate) has_reusable_id: bool,
}

/// The mapping requires a role, and the user has none.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct NoRole;

impl Mapping {
    /// The user type that `admins` or `roles` give to a user who has the values that `has` accepts.
    pub fn listed_type(&self, has: impl Fn(&str) -> bool) -> Option<&str> {
        if self.admins.iter().any(|value| has(value)) {
            return Some(ADMIN);
        }
        self.roles.iter().find(|(value, _)| has(value)).map(|(_, user_type)| user_type.as_str())
    }

    /// Sets the user's type and addresses.
    pub(crate) fn apply(&self, user: User, sent: Attributes) -> Result<Mapped, NoRole> {
        let listed = self.listed_type(|value| sent.roles.contains(value) || sent.groups.contains(value));
        let mut candidates = Vec::new();
        if listed.is_none() && self.roles.is_empty() {
            candidates.extend(sent.roles.into_iter().filter(|role| can_be_user_type(role)));
        }
        let user_type = listed.or_else(|| choose(&candidates, |_| None, None)).map(str::to_owned);
        if self.requires_role && user_type.is_none() {
            return Err(NoRole);
        }
        let mut addresses = usable(&sent.addresses);
        let email = addresses.next();
        let (count, mut bytes) = (addresses.len(), 0);
        let fits = |address: &String| {
            bytes += address.len();
            bytes <= OTHER_ADDRESSES_MAX_BYTES
        };
        let other_emails: Vec<String> = addresses.take(OTHER_ADDRESSES_MAX).take_while(fits).collect();
        let ignored_addresses = count - other_emails.len();
        Ok(Mapped {
            user: User { email, other_emails, user_type, ..user },
            candidates,
            ignored_addresses,
            has_reusable_id: false,
        })
    }
}

impl Mapped {
    /// Chooses among several roles and addresses. The user's id and tenant must be final.
    pub(crate) fn settle(self, state: &State) -> User {
        let Self { mut user, candidates, .. } = self;
        if candidates.len() < 2 && user.other_emails.is_empty() {
            return user;
        }
        let known = state.person(&user.tenant, &user.id);
        if candidates.len() > 1 {
            let rights = |role: &str| state.policy(&user.tenant)?.rights_of_listed(role);
            let stored = known.and_then(|person| person.user_type.as_deref());
            user.user_type = choose(&candidates, rights, stored).map(str::to_owned);
        }
        keep_main_address(&mut user, known);
        user
    }

    /// Like [`Self::settle`], and explains the choices in `report`.
    pub(crate) fn settle_and_explain(self, state: &State, report: &mut Report) -> User {
        let (candidates, ignored) = (self.candidates.clone(), self.ignored_addresses);
        let user = self.settle(state);
        if let (Some(chosen), 2..) = (&user.user_type, candidates.len()) {
            let message = format!(
                "`{chosen}` is the user type, out of {} roles. To choose another, list it in the policy or in `roles`",
                candidates.len()
            );
            report.inform("several_roles", message);
        }
        if !user.other_emails.is_empty() {
            let others = user.other_emails.join("`, `");
            report.inform("several_addresses", format!("invitations to `{others}` reach the user too"));
        }
        if ignored > 0 {
            let message = format!("the user has too many addresses, so invitations to {ignored} of them are missed");
            report.warn("addresses_ignored", message);
        }
        user
    }
}

impl From<User> for Mapped {
    /// A user about whom nothing is left to decide.
    fn from(user: User) -> Self {
        Self { user, candidates: Vec::new(), ignored_addresses: 0, has_reusable_id: false }
    }
}

/// `rights` counts the rights of a role that the policy lists. Next comes `guest`, which a group such as `Everyone`
/// must not lift, and then the `stored` type, so that a new group ends nobody's sessions.
fn choose<'c>(
    candidates: &'c [String],
    rights: impl Fn(&str) -> Option<usize>,
    stored: Option<&str>,
) -> Option<&'c str> {
    // Policies list that role for API keys, so a group of the same name means nothing.
    let rights = |role: &str| rights(role).filter(|_| !role.eq_ignore_ascii_case(APPLICATION_ROLE));
    let rank = |role: &&str| Reverse((rights(role), role.eq_ignore_ascii_case(GUEST), stored == Some(*role)));
    candidates.iter().map(String::as_str).min_by_key(rank)
}

/// Only `admins` makes administrators, and Keycloak gives the other roles here to every user.
pub(super) fn can_be_user_type(role: &str) -> bool {
    const OF_EVERYONE: [&str; 5] =
        ["offline_access", "uma_authorization", "view-profile", "manage-account", "manage-account-links"];
    role != ADMIN && !OF_EVERYONE.contains(&role) && !role.starts_with("default-roles-")
}

/// The values that are addresses, each once, in the stored form and in alphabetical order.
fn usable(values: &BTreeSet<String>) -> impl ExactSizeIterator<Item = String> + use<> {
    let addresses = values.iter().filter(|value| value.contains('@')).map(|value| address::canonical(value));
    let addresses = addresses.filter(|address| address.chars().count() <= address::MAX_LENGTH);
    addresses.map(|address| (address.to_lowercase(), address)).collect::<BTreeMap<_, _>>().into_values()
}

/// Emails go to the main address, so it changes only when the provider drops it.
fn keep_main_address(user: &mut User, known: Option<&Person>) {
    let stored = known.and_then(|person| person.email.as_deref());
    let other = user.other_emails.iter_mut().find(|other| stored.is_some_and(|stored| is_same_address(other, stored)));
    if let Some((main, other)) = user.email.as_mut().zip(other) {
        std::mem::swap(main, other);
        user.other_emails.sort_by_key(|address| address.to_lowercase());
    }
}

#[cfg(test)]
mod tests {
    use plenary_directory::model::Preset;

    use super::*;

    fn texts<C: FromIterator<String>>(values: &[&str]) -> C {
        values.iter().map(|&value| value.to_owned()).collect()
    }

    fn mapped(mapping: &Mapping, sent: Attributes) -> Result<User, NoRole> {
        let (id, tenant) = ("ada".parse().unwrap(), "campus".parse().unwrap());
        mapping.apply(User::new(id, tenant), sent).map(|mapped| mapped.user)
    }

    #[test]
    fn the_policy_then_guest_then_the_stored_type_decide_among_several_roles() {
        let school = Preset::School.policy();
        for (roles, stored, expected) in [
            (&["maths", "teacher"][..], Some("maths"), "teacher"),
            (&["Student", "Teacher"], Some("Student"), "Teacher"),
            (&["art", "student"], None, "student"),
            (&["staff", "teacher"], Some("teacher"), "teacher"),
            (&["application", "student"], None, "student"),
            (&["art", "maths"], Some("maths"), "maths"),
            (&["Everyone", "Guest"], Some("Everyone"), "Guest"),
            (&["art", "maths"], Some("teacher"), "art"),
        ] {
            let roles: Vec<String> = texts(roles);
            assert_eq!(choose(&roles, |role| school.rights_of_listed(role), stored), Some(expected), "{roles:?}");
        }
    }

    #[test]
    fn admins_and_the_order_of_roles_come_first() {
        let roles = [("staff", "teacher"), ("pupils", "student")].map(|(value, to)| (value.to_owned(), to.to_owned()));
        let mapping = Mapping { admins: texts(&["it"]), roles: roles.into(), requires_role: false };
        let required = Mapping { requires_role: true, ..mapping.clone() };
        for (roles, groups, expected) in [
            (&["pupils"][..], &["staff", "it"][..], Some("admin")),
            (&["pupils", "staff"], &[], Some("teacher")),
            (&[], &["pupils"], Some("student")),
            (&["teacher", "admin"], &[], None),
        ] {
            let sent = Attributes { roles: texts(roles), groups: texts(groups), ..Attributes::default() };
            assert_eq!(mapped(&mapping, sent.clone()).unwrap().user_type.as_deref(), expected);
            assert_eq!(mapped(&required, sent).is_ok(), expected.is_some());
        }
    }

    #[test]
    fn groups_and_the_roles_of_everyone_are_no_user_type() {
        let roles = texts(&["admin", "default-roles-school", "manage-account", "view-profile"]);
        let sent = Attributes { roles, groups: texts(&["art"]), ..Attributes::default() };
        assert_eq!(mapped(&Mapping::default(), sent).unwrap().user_type, None);
    }

    #[test]
    fn addresses_are_sorted_distinct_and_limited() {
        let of = |addresses| mapped(&Mapping::default(), Attributes { addresses, ..Attributes::default() }).unwrap();
        let user = of(texts(&["Zoe@example.org", "ada", "ada@example.org", "ADA@example.org"]));
        assert_eq!((user.email.as_deref(), user.other_emails), (Some("ada@example.org"), texts(&["Zoe@example.org"])));
        assert_eq!(of((0..50).map(|n| format!("{n}@example.org")).collect()).other_emails.len(), 10);
        assert_eq!(of((0..50).map(|n| format!("{n:0200}@example.org")).collect()).other_emails.len(), 2);
    }
}
