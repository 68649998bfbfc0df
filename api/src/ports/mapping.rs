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
