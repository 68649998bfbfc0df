//! Finds a user's groups and role. It searches for the groups' members, since not all servers have `memberOf`, and only
//! Active Directory can resolve nested groups itself.

use std::collections::BTreeSet;

use plenary_api::auth::Mapping;
use plenary_api::ports::ldap::LdapError;

use super::connection::Connection;
use super::entry::Entry;

/// How many groups one filter names.
const GROUPS_PER_SEARCH: usize = 50;

/// The configured roles, as one server knows their groups.
pub(super) struct Roles {
    /// Its `roles` have all groups that exist, those of administrators first, in the form of [`comparable`].
    pub(super) mapping: Mapping,
    /// The groups that don't exist, or that no search for groups would find.
    pub(super) missing: Vec<String>,
}

impl Roles {
    pub(super) async fn read(connection: &Connection<'_>) -> Result<Self, LdapError> {
        let (mut found, mut missing) = (Vec::new(), Vec::new());
        for (group, user_type) in connection.config.groups() {
            let dn = connection.spelling_of(group).await?.map(|dn| dn.to_lowercase());
            match dn.filter(|dn| dn.ends_with(&connection.group_base.to_lowercase())) {
                Some(dn) => found.push((dn, user_type.to_owned())),
                None => missing.push(group.to_owned()),
            }
        }
        let mapping = Mapping { admins: Vec::new(), roles: found, requires_role: connection.config.require_role };
        Ok(Self { mapping, missing })
    }

    pub(super) fn user_type(&self, groups: &BTreeSet<String>) -> Option<String> {
        let groups = comparable(groups);
        self.mapping.listed_type(|group| groups.contains(group)).map(str::to_owned)
    }
}

/// Distinguished names ignore case.
pub(super) fn comparable(groups: &BTreeSet<String>) -> BTreeSet<String> {
    groups.iter().map(|dn| dn.to_lowercase()).collect()
}

/// All groups that a user is in, directly or through other groups. Empty if no roles are configured.
pub(super) async fn of_user(connection: &Connection<'_>, user: &Entry) -> Result<BTreeSet<String>, LdapError> {
    let mut all = BTreeSet::new();
    if connection.config.groups().is_empty() {
        return Ok(all);
    }
    let mut latest = connection.groups(&connection.schema.groups_of_user(user)).await?;
    loop {
        // Each group is followed once, so a cycle ends.
        latest.retain(|group| all.insert(group.clone()));
        if latest.is_empty() {
            return Ok(all);
        }
        let members = std::mem::take(&mut latest);
        for some in members.chunks(GROUPS_PER_SEARCH) {
            latest.extend(connection.groups(&connection.schema.groups_of(some)).await?);
        }
    }
}
