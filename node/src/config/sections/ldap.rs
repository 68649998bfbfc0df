//! The section `[auth.ldap]`.

use plenary_api::auth::ADMIN;
use serde::{Deserialize, Serialize};

use super::Secret;

/// The LDAP servers whose users sign in with their password.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Ldap {
    /// Servers with the same users; empty: LDAP is off.
    pub urls: Vec<String>,
    /// The trusted certificate authorities, as PEM; empty: those of the machine. As a secret it is read from `ca_file`,
    /// and joining nodes inherit the content instead of a path.
    pub ca: Secret,
    /// The account with which nodes search; empty: they search anonymously.
    pub bind_dn: String,
    pub bind_password: Secret,
    /// The entry below which the users are.
    pub base: String,
    /// A condition that users must meet; empty: none.
    pub filter: String,
    /// The entry below which the groups are; empty: the domain of `base`.
    pub group_base: String,
    /// The groups of administrators.
    pub admins: Vec<String>,
    /// Any other user gets the first of these that applies.
    pub roles: Vec<GroupRole>,
    /// Whether users without a role are refused.
    pub require_role: bool,
    /// Whether all of the directory's email addresses count, or none. Default: a changed one needs a confirmation.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub trust_emails: Option<bool>,
    pub attributes: LdapAttributes,
    /// The tenant of all users.
    pub tenant: String,
    /// The name on the sign-in page; empty: the domain of `base`.
    pub label: String,
    /// Seconds between two checks for users who have lost their access or their role.
    pub check_seconds: u32,
}

impl Ldap {
    /// Each group with the user type of its members, in the order of precedence.
    pub(crate) fn groups(&self) -> Vec<(&str, &str)> {
        let mut all: Vec<(&str, &str)> = self.admins.iter().map(|group| (group.as_str(), ADMIN)).collect();
        for GroupRole { user_type, groups } in &self.roles {
            all.extend(groups.iter().map(|group| (group.as_str(), user_type.as_str())));
        }
        all
    }
}

impl Default for Ldap {
    fn default() -> Self {
        Self {
            urls: Vec::new(),
            ca: Secret::default(),
            bind_dn: String::new(),
            bind_password: Secret::default(),
            base: String::new(),
            filter: String::new(),
            group_base: String::new(),
            admins: Vec::new(),
            roles: Vec::new(),
            require_role: false,
            trust_emails: None,
            attributes: LdapAttributes::default(),
            tenant: "default".to_owned(),
            label: String::new(),
            check_seconds: 300,
        }
    }
}

/// The user type of the members of some groups.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default, expecting = "a table with `user_type` and `groups`")]
pub struct GroupRole {
    pub user_type: String,
    /// Distinguished names.
    #[serde(alias = "values")]
    pub groups: Vec<String>,
}

/// Names of attributes.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct LdapAttributes {
    /// The names with which users sign in; empty: the usual ones for the kind of server.
    pub login: Vec<String>,
    /// Empty: the usual one for the kind of server.
    pub id: String,
    pub name: String,
    /// Empty: users have no address.
    pub email: String,
}

impl Default for LdapAttributes {
    fn default() -> Self {
        Self { login: Vec::new(), id: String::new(), name: "displayName".to_owned(), email: "mail".to_owned() }
    }
}
