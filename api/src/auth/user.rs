//! The user represented by a token, an API key or an account.

use plenary_directory::model::{Account, ApiKey, TenantId, UserId, UserKind};
use plenary_directory::state::State;
use serde::{Deserialize, Serialize};

/// The user that a token identifies.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct User {
    /// The user id.
    pub id: UserId,
    /// The tenant.
    pub tenant: TenantId,
    /// The display name.
    pub name: Option<String>,
    /// The main email address.
    pub email: Option<String>,
    /// Secondary addresses from an identity provider. They only match invitations.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub other_emails: Vec<String>,
    /// The user type, which each tenant can choose freely. Guests of this cluster have the type `guest`.
    pub user_type: Option<String>,
    /// The URL of a profile picture.
    pub picture: Option<String>,
}

pub use plenary_directory::model::ADMIN;

/// The user type of guests whose id was created by this cluster.
pub(crate) const GUEST: &str = "guest";

impl User {
    /// A user of whom nothing else is known.
    #[must_use]
    pub const fn new(id: UserId, tenant: TenantId) -> Self {
        Self { id, tenant, name: None, email: None, other_emails: Vec::new(), user_type: None, picture: None }
    }

    /// All email addresses, the main one first.
    pub(crate) fn addresses(&self) -> impl Iterator<Item = &str> {
        self.email.iter().chain(&self.other_emails).map(String::as_str)
    }

    /// The secondary addresses for the user directory, which has room for them from cluster version 5.
    pub(crate) fn stored_other_emails(&self, state: &State) -> Vec<String> {
        if state.cluster_version() >= 5 { self.other_emails.clone() } else { Vec::new() }
    }

    #[must_use]
    pub fn is_admin(&self) -> bool {
        self.user_type.as_deref() == Some(ADMIN)
    }

    /// Whether the user is a guest of this cluster, who has no account anywhere: see `POST /api/auth/guest`. Other issuers
    /// may have a user type with the same name.
    pub(crate) fn is_cluster_guest(&self) -> bool {
        self.is_guest() && self.id.kind() == UserKind::Guest
    }

    /// Whether the user belongs to the organisation: they are in its user directory, and may read it.
    pub(crate) fn is_member(&self) -> bool {
        !self.is_guest() && self.id.integration_identity().is_none()
    }

    /// Whether the user is a guest. Guests do not appear in the user directory.
    pub(crate) fn is_guest(&self) -> bool {
        self.user_type.as_deref() == Some(GUEST)
    }
}

impl From<&ApiKey> for User {
    fn from(key: &ApiKey) -> Self {
        let (name, user_type) = (Some(key.name.clone()), key.user_type.clone());
        Self { name, user_type, ..Self::new(key.user.clone(), key.tenant.clone()) }
    }
}

impl From<&Account> for User {
    fn from(account: &Account) -> Self {
        Self {
            name: Some(account.name.clone()),
            email: Some(account.email.clone()),
            user_type: account.user_type.clone(),
            ..Self::new(account.id.clone(), account.tenant.clone())
        }
    }
}
