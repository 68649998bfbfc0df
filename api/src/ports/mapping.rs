//! The inputs from which `auth::mapping` decides the type and the addresses of a provider's user.

use std::collections::BTreeSet;

/// The operator's settings for the roles of one provider's users.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Mapping {
    /// The roles or groups of administrators.
    pub admins: Vec<String>,
    /// Roles or groups, each with the user type that it gives. The first that a user has counts.
    pub roles: Vec<(String, String)>,
    /// Whether users without a user type are refused.
    pub requires_role: bool,
}

/// What a provider says about a user.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Attributes {
    /// Values that can become the user type as they are.
    pub roles: BTreeSet<String>,
    /// Values that count only if the [`Mapping`] lists them.
    pub groups: BTreeSet<String>,
    /// The trusted email addresses.
    pub addresses: BTreeSet<String>,
}

/// Which addresses count, of a provider that does not say whether it has verified them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum EmailTrust {
    /// Those of a user's first sign-in that nobody else has, and those that were confirmed.
    #[default]
    Unchanged,
    All,
    None,
}

impl EmailTrust {
    /// The meaning of the setting `trust_emails`.
    #[must_use]
    pub const fn of_setting(is_trusted: Option<bool>) -> Self {
        match is_trusted {
            None => Self::Unchanged,
            Some(true) => Self::All,
            Some(false) => Self::None,
        }
    }
}
