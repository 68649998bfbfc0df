//! The sections `[[auth.saml]]`.

use serde::{Deserialize, Serialize, Serializer};

use super::roles::Role;

/// A SAML identity provider.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Saml {
    /// The URL or the file of the provider's metadata.
    pub metadata: String,
    /// The provider's name on the sign-in page; empty: the host name of `metadata`.
    pub label: String,
    /// The tenant of the provider's users; empty: the default tenant.
    pub tenant: String,
    pub attributes: Attributes,
    /// The kind of NameID to ask for: `persistent` or `any`; empty: `persistent` unless users would get other ids.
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
    /// Whether all of the provider's email addresses count, or none. Default: a changed one needs a confirmation.
    #[serde(serialize_with = "write_trust")]
    pub trust_emails: Option<bool>,
}

/// Nodes compare and inherit this form, in which releases up to 0.6.0 write their default as `true`. So that value
/// stands for no choice (see `config::inherited`), and the operator's choice is the text `"true"`.
fn write_trust<S: Serializer>(is_trusted: &Option<bool>, serializer: S) -> Result<S::Ok, S::Error> {
    match is_trusted {
        Some(true) => serializer.serialize_str("true"),
        Some(false) | None => serializer.serialize_bool(is_trusted.is_none()),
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
