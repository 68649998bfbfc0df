//! The user represented by a token, an API key or an account.

use plenary_directory::model::{Account, TenantId, UserId, UserKind};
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
    /// The email address.
    pub email: Option<String>,
    /// The user type, which each tenant can choose freely. Guests of this cluster have the type `guest`.
    pub user_type: Option<String>,
    /// The URL of a profile picture.
    pub picture: Option<String>,
}

pub use plenary_directory::model::ADMIN;

/// The user type of guests whose id was created by this cluster.
pub(crate) const GUEST: &str = "guest";

impl User {
    #[must_use]
    pub fn is_admin(&self) -> bool {
        self.user_type.as_deref() == Some(ADMIN)
    }

    /// Whether the user is a guest of this cluster, who has no account anywhere: see `POST /api/auth/guest`. Other issuers
    /// may have a user type with the same name.
    pub(crate) fn is_cluster_guest(&self) -> bool {
        self.is_guest() && self.id.kind() == UserKind::Guest
    }

    /// Whether the user is a guest. Guests do not appear in the user directory.
    pub(crate) fn is_guest(&self) -> bool {
        self.user_type.as_deref() == Some(GUEST)
    }
}

impl From<&Account> for User {
    fn from(account: &Account) -> Self {
        Self {
            id: account.id.clone(),
            tenant: account.tenant.clone(),
            name: Some(account.name.clone()),
            email: Some(account.email.clone()),
            user_type: account.user_type.clone(),
            picture: None,
        }
    }
}
