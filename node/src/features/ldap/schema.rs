//! The attributes and search filters (RFC 4515) for one kind of server. Every value in a filter is escaped here.

use std::collections::BTreeMap;

use ldap3::ldap_escape;
use plenary_directory::model::UserId;
use uuid::Uuid;

use super::entry::{Entry, STATUS_ATTRIBUTES};
use crate::config;

/// Begins the ids of LDAP users. Without it, a UUID could have the form of a built-in account's id.
const ID_PREFIX: &str = "ldap-";

/// Active Directory's id, which is binary.
const GUID: &str = "objectGUID";

pub(super) struct Schema {
    pub(super) id: String,
    pub(super) login: Vec<String>,
    /// The attributes with a user's name and address.
    described_by: Vec<String>,
    /// The conditions that make an entry a user.
    conditions: String,
    pub(super) is_active_directory: bool,
}

impl Schema {
    pub(super) fn new(config: &config::Ldap, is_active_directory: bool) -> Self {
        let (class, usual_id, usual_login) = if is_active_directory {
            ("(objectCategory=person)(objectClass=user)", GUID, vec!["sAMAccountName", "userPrincipalName", "mail"])
        } else {
            ("(objectClass=person)", "entryUUID", vec!["uid", "mail"])
        };
        let config::LdapAttributes { login, id, name, email } = config.attributes.clone();
        Self {
            id: if id.is_empty() { usual_id.to_owned() } else { id },
            login: if login.is_empty() { usual_login.into_iter().map(str::to_owned).collect() } else { login },
            described_by: [name, "cn".to_owned(), email].into_iter().filter(|one| !one.is_empty()).collect(),
            conditions: format!("{class}{}", config.filter),
            is_active_directory,
        }
    }

    /// The attributes to request of a user.
    pub(super) fn attributes(&self) -> Vec<String> {
        let for_groups = if self.is_active_directory { ["objectSid", "primaryGroupID"] } else { ["uid", "gidNumber"] };
        let fixed = STATUS_ATTRIBUTES.into_iter().chain(for_groups).map(str::to_owned);
        let mut all: Vec<String> = self.login.iter().chain(&self.described_by).chain([&self.id]).cloned().collect();
        all.extend(fixed);
        all.sort();
        all.dedup();
        all
    }

    /// What a test shows of an entry.
    pub(super) fn shown(&self, entry: &Entry) -> BTreeMap<String, Vec<String>> {
        let all = self.login.iter().chain(&self.described_by).map(|name| (name.clone(), entry.texts(name)));
        all.filter(|(_, values)| !values.is_empty()).chain([("dn".to_owned(), vec![entry.dn.clone()])]).collect()
    }

    pub(super) fn id_of(&self, entry: &Entry) -> Option<UserId> {
        let [value] = entry.values(&self.id) else { return None };
        let text = if self.id.eq_ignore_ascii_case(GUID) {
            Uuid::from_slice_le(value).ok()?.to_string()
        } else {
            str::from_utf8(value).ok().filter(|text| !text.is_empty() && text.trim() == *text)?.to_owned()
        };
        format!("{ID_PREFIX}{text}").parse().ok()
    }

    pub(super) fn users(&self, condition: &str) -> String {
        format!("(&{}{condition})", self.conditions)
    }

    pub(super) fn named(&self, name: &str) -> String {
        any(self.login.iter().map(|attribute| equals(attribute, name)))
    }

    pub(super) fn with_ids(&self, ids: &[&UserId]) -> String {
        any(ids.iter().map(|id| {
            let text = id.as_str().strip_prefix(ID_PREFIX).unwrap_or_else(|| id.as_str());
            match Uuid::parse_str(text).ok().filter(|_| self.id.eq_ignore_ascii_case(GUID)) {
                Some(guid) => equals_bytes(GUID, &guid.to_bytes_le()),
                None => equals(&self.id, text),
            }
        }))
    }

    /// The filter for the groups that a user is directly in.
    pub(super) fn groups_of_user(&self, user: &Entry) -> String {
        let mut all = vec![self.groups_of(std::slice::from_ref(&user.dn))];
        all.extend(user.primary_group().map(|sid| equals_bytes("objectSid", &sid)));
        if !self.is_active_directory {
            // The members of a `posixGroup` (RFC 2307).
            all.extend(user.texts("uid").iter().map(|uid| equals("memberUid", uid)));
            // The primary group doesn't list its members. Users have a `gidNumber` too, hence the class.
            let primary = |gid: &String| format!("(&(objectClass=posixGroup){})", equals("gidNumber", gid));
            all.extend(user.texts("gidNumber").iter().map(primary));
        }
        any(all.into_iter())
    }

    /// The filter for the groups that one of these entries is directly in.
    pub(super) fn groups_of(&self, members: &[String]) -> String {
        let attributes: &[&str] = if self.is_active_directory { &["member"] } else { &["member", "uniqueMember"] };
        any(members.iter().flat_map(|dn| attributes.iter().map(move |attribute| equals(attribute, dn))))
    }
}

pub(super) fn equals(attribute: &str, value: &str) -> String {
    format!("({attribute}={})", ldap_escape(value))
}

fn equals_bytes(attribute: &str, value: &[u8]) -> String {
    format!("({attribute}={})", value.iter().map(|byte| format!("\\{byte:02x}")).collect::<Vec<_>>().concat())
}

fn any(filters: impl Iterator<Item = String>) -> String {
    format!("(|{})", filters.collect::<String>())
}

/// The names to search for, best first, when someone has typed `ada`, `SCHOOL\ada` or `ada@school.example`. The server
/// ignores case.
pub(super) fn names(typed: &str, base: &str) -> Vec<String> {
    let name = typed.split_once('\\').map_or(typed, |(_, name)| name).trim();
    let in_own_domain = name.rsplit_once('@').filter(|(_, at)| at.eq_ignore_ascii_case(&domain(base)));
    let all = [name].into_iter().chain(in_own_domain.map(|(name, _)| name));
    all.filter(|name| !name.is_empty()).map(str::to_owned).collect()
}

/// The values of the `dc` components with which a distinguished name ends.
fn domain_components(dn: &str) -> Vec<&str> {
    let values = dn.rsplit(',').map_while(|part| {
        let (attribute, value) = part.split_once('=')?;
        attribute.trim().eq_ignore_ascii_case("dc").then_some(value.trim())
    });
    let mut values: Vec<&str> = values.collect();
    values.reverse();
    values
}

/// `school.example` for `ou=people,dc=school,dc=example` (RFC 2247). Empty if the name has no domain.
pub(super) fn domain(dn: &str) -> String {
    domain_components(dn).join(".")
}

pub(super) fn group_base(config: &config::Ldap) -> String {
    let root: Vec<String> = domain_components(&config.base).iter().map(|value| format!("dc={value}")).collect();
    let choices = [config.group_base.clone(), root.join(","), config.base.clone()];
    choices.into_iter().find(|dn| !dn.is_empty()).unwrap_or_default()
}
