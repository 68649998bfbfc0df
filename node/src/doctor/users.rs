//! Asks for the decisions about who a user is that only an operator or an administrator can make.

use plenary_directory::model::{TenantId, UserId};
use plenary_directory::state::State;

use super::finding::{Finding, listed};
use crate::config::Saml;

const CHECK: &str = "users";

/// How many users a finding names.
const NAMED_MAX: usize = 10;

pub(super) fn check(state: &State, providers: &[Saml]) -> Vec<Finding> {
    let undecided = providers.iter().filter_map(|provider| judge_ids(provider, state.sign_ins()));
    undecided.chain(judge_unconfirmed(state.users_to_confirm())).chain(judge_links(state.contested_links())).collect()
}

/// `sign_ins` has the provider of each user, and whether it was asked for a persistent id.
fn judge_ids<'s>(provider: &Saml, sign_ins: impl Iterator<Item = (&'s str, bool)>) -> Option<Finding> {
    let Saml { metadata, name_id, attributes, .. } = provider;
    let asked: Vec<bool> = sign_ins.filter(|(issuer, _)| *issuer == metadata.trim()).map(|(_, asked)| asked).collect();
    let is_undecided = name_id.is_empty() && attributes.user.is_empty() && !asked.is_empty() && !asked.contains(&true);
    is_undecided.then(|| {
        Finding::warning(
            CHECK,
            format!("{metadata} is not asked for persistent ids, because its users could get other ids"),
            "if it sends usernames, a newcomer is told from a leaver only by their name and address",
            "test a sign-in under Admin › Single sign-on. If the id is never reused, set `attributes.user` in \
             `auth.saml` to its source; otherwise set `name_id = \"persistent\"`, and link each user to their new id",
        )
    })
}

fn judge_unconfirmed<'s>(users: impl Iterator<Item = &'s (TenantId, UserId)>) -> Option<Finding> {
    Some(Finding::warning(
        CHECK,
        format!("the address or the name from the identity provider is not confirmed for {}", named(users)?),
        "invitations by address don't reach them, or they can't sign in",
        "confirm it under Admin › Users if it is theirs. If users can't edit their address at the provider, set \
         `trust_emails = true` in `auth.saml` or `auth.ldap`",
    ))
}

fn judge_links<'s>(former: impl Iterator<Item = &'s (TenantId, UserId)>) -> Option<Finding> {
    Some(Finding::warning(
        CHECK,
        format!("former ids were used after they were linked, perhaps by a newcomer: {}", named(former)?),
        "the linked users can't be exported or erased",
        "under Admin › Users, link each of these ids again: to the same user if they used it themselves, or else to \
         the newcomer's new id",
    ))
}

/// `None` if there are no users.
fn named<'s>(mut users: impl Iterator<Item = &'s (TenantId, UserId)>) -> Option<String> {
    let names = listed(users.by_ref().take(NAMED_MAX).map(|(tenant, user)| format!("`{user}` in `{tenant}`")));
    match users.count() {
        0 => Some(names).filter(|names| !names.is_empty()),
        more => Some(format!("{names} and {more} more")),
    }
}

#[cfg(test)]
mod tests {
    use super::super::finding::assert_faults;
    use super::*;

    #[test]
    fn a_provider_whose_users_may_have_usernames_needs_a_decision() {
        let unset = Saml { metadata: "idp.xml".to_owned(), ..Saml::default() };
        let decided = Saml { name_id: "any".to_owned(), ..unset.clone() };
        for (provider, sign_in, expected) in [
            (&unset, ("idp.xml", false), &["Warning users…idp.xml…`attributes.user`…`name_id"][..]),
            (&unset, ("idp.xml", true), &[]),
            (&unset, ("ldap", false), &[]),
            (&decided, ("idp.xml", false), &[]),
        ] {
            assert_faults(judge_ids(provider, [sign_in].into_iter()).as_slice(), expected);
        }
    }

    #[test]
    fn the_first_users_who_wait_for_a_decision_are_named() {
        let users: Vec<(TenantId, UserId)> =
            (0..12).map(|n| ("campus".parse().unwrap(), format!("user{n}").parse().unwrap())).collect();
        assert_faults(judge_unconfirmed(users.iter()).as_slice(), &["`user9` in `campus` and 2 more…`trust_emails"]);
        assert_faults(judge_links(users[..1].iter()).as_slice(), &["`user0` in `campus` -> …link each"]);
        assert_faults(&check(&State::default(), &[]), &[]);
    }
}
