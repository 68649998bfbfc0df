//! The sections `[[auth.saml]]`.

use serde::{Deserialize, Serialize};

use super::roles::Role;

/// A SAML identity provider.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Saml {
    /// The URL or the file of the provider's metadata.
    pub metadata: String,
    /// The provider's name on the sign-in page; empty: the host name of `metadata`.
    pub label: String,
    /// The tenant of the provider's users; empty: the default tenant.
    pub tenant: String,
    pub attributes: Attributes,
    /// The kind of NameID to ask for: `persistent` or `any`; empty: `persistent` where that is known to be safe.
    // Left out when it is empty, so that nodes of earlier releases can inherit the other keys.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub name_id: String,
    /// The roles or groups that make a user an administrator.
    pub admins: Vec<String>,
    /// The user types that roles or groups give. The first match counts.
    pub roles: Vec<Role>,
    /// Whether users without a user type are refused.
    // Left out when it is false, so that nodes of earlier releases can inherit the other keys.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub require_role: bool,
    /// Whether the provider's email addresses are used.
    pub trust_emails: bool,
}

impl Default for Saml {
    fn default() -> Self {
        let [metadata, label, tenant, name_id] = [const { String::new() }; 4];
        let attributes = Attributes::default();
        let (admins, roles) = Default::default();
        Self { metadata, label, tenant, attributes, name_id, admins, roles, require_role: false, trust_emails: true }
    }
}

/// Names of attributes. An empty one stands for the usual names.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Attributes {
    pub user: String,
    pub name: String,
    pub email: String,
    pub user_type: String,
}
