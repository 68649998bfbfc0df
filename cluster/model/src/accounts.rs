//! Users, built-in accounts for tenants without an identity provider, invitations to create accounts, and API keys.

use super::{InvitationId, KeyId, LtiRegistration, Platform, TenantId, Timestamp, UserId, words};

/// A user who signs in with a password.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Account {
    pub tenant: TenantId,
    pub id: UserId,
    /// The email address, unique within the tenant regardless of letter case.
    pub email: String,
    pub name: String,
    /// The user's type, such as `admin`.
    pub user_type: Option<String>,
    /// An Argon2id hash in PHC string format.
    pub password_hash: String,
    /// Log index of the entry that set the password, or last disabled the account. Tokens contain this index, so both
    /// invalidate older tokens regardless of the nodes' clocks.
    pub password_revision: u64,
    pub created_at: Timestamp,
}

/// An invitation that allows one person to create an account. Only that person knows its secret.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Invitation {
    pub id: InvitationId,
    /// The tenant that the new account will belong to.
    pub tenant: TenantId,
    /// The email address of the new account. If absent, the invited person chooses it.
    pub email: Option<String>,
    /// The user type of the new account, such as `admin`.
    pub user_type: Option<String>,
    /// SHA-256 of the secret. All zeros for an imported invitation, which has only a signed link.
    pub digest: [u8; 32],
    pub created_at: Timestamp,
    pub expires_at: Timestamp,
    /// The administrator who created it, if known.
    pub created_by: Option<UserId>,
    /// The name of the invited person, which they can change when they accept.
    pub name: Option<String>,
}

/// Authenticates an application as a user. Only the application knows the secret.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApiKey {
    pub id: KeyId,
    pub tenant: TenantId,
    /// A description of the key's purpose.
    pub name: String,
    /// The user that the application acts as.
    pub user: UserId,
    /// The user's type, such as `admin`.
    pub user_type: Option<String>,
    /// SHA-256 of the secret.
    pub digest: [u8; 32],
    pub created_at: Timestamp,
    /// When the key expires; `None` if it never does.
    pub expires_at: Option<Timestamp>,
    /// The administrator who created it, if known.
    pub created_by: Option<UserId>,
    /// Set for the key of a learning platform.
    pub platform: Option<Platform>,
}

impl ApiKey {
    #[must_use]
    pub const fn lti(&self) -> Option<&LtiRegistration> {
        if let Some(Platform::Lti(registration)) = &self.platform { Some(registration) } else { None }
    }
}

/// The user type of administrators. Tenants define all other types.
pub const ADMIN: &str = "admin";

/// A user with an account, as described by their latest token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Person {
    /// The tenant. Users of other tenants can't find this person.
    pub tenant: TenantId,
    pub id: UserId,
    /// The name; empty if no token contained one.
    pub name: String,
    /// The main address, to which emails go.
    pub email: Option<String>,
    /// Secondary addresses from the identity provider. They only match invitations.
    pub other_emails: Vec<String>,
    /// The user's type, such as `teacher`. Each tenant defines its own.
    pub user_type: Option<String>,
    /// The URL of a profile picture.
    pub image: Option<String>,
    /// When this record was last updated.
    pub seen_at: Timestamp,
}

impl Person {
    /// All email addresses, the main one first.
    pub fn addresses(&self) -> impl Iterator<Item = &str> {
        self.email.iter().chain(&self.other_emails).map(String::as_str)
    }

    /// The search terms for this person, as [`words`] returns them. May contain duplicates.
    pub fn words(&self) -> impl Iterator<Item = String> {
        let texts = [Some(&self.name), self.email.as_ref()];
        let words: Vec<String> = texts.into_iter().flatten().flat_map(|text| words(text)).collect();
        words.into_iter()
    }
}

/// Whether two email addresses are equal regardless of letter case.
#[must_use]
pub fn is_same_address(one: &str, other: &str) -> bool {
    one.eq_ignore_ascii_case(other) || !one.is_ascii() && one.to_lowercase() == other.to_lowercase()
}
