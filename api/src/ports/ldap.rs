//! An LDAP server, such as Active Directory, that checks the passwords of its users.

use std::collections::BTreeMap;

use futures_util::future::BoxFuture;
use plenary_directory::model::{TenantId, UserId};

use super::mapping::{Attributes, EmailTrust, Mapping};

/// The issuer in the profiles of LDAP users. It names no server, so that users stay the same when servers are replaced.
pub const ISSUER: &str = "ldap";

/// Decides whether the password of this user may be tried.
pub type MayTry<'a> = &'a mut (dyn FnMut(&UserId) -> bool + Send);

/// The configured LDAP servers, which all have the same users.
pub trait Ldap: Send + Sync + 'static {
    /// The name that people know them by.
    fn label(&self) -> &str;

    /// The tenant of all their users.
    fn tenant(&self) -> &TenantId;

    fn email_trust(&self) -> EmailTrust;

    /// Finds the one user who goes by `name`, and checks their password. The time that a refusal takes does not reveal
    /// its cause.
    fn authenticate<'a>(
        &'a self,
        name: &'a str,
        password: &'a str,
        may_try: MayTry<'a>,
    ) -> BoxFuture<'a, Result<LdapUser, LdapError>>;
}

/// A user whose password was right.
#[derive(Debug, Clone)]
pub struct LdapUser {
    /// It stays the same when the entry is renamed or moved.
    pub id: UserId,
    pub name: Option<String>,
    /// The user's groups and addresses.
    pub sent: Attributes,
    /// The configured roles, with their groups spelled as in `sent`.
    pub mapping: Mapping,
    /// The attribute that says whether the user is disabled, if nodes may not read it.
    pub hidden_status: Option<&'static str>,
    /// The entry or the server's answer to the password proves that the user is not disabled.
    pub is_known_active: bool,
    /// The attributes that were read, with the entry's `dn` and its `groups`.
    pub attributes: BTreeMap<String, Vec<String>>,
    /// The groups in the configuration that the server doesn't have.
    pub missing_groups: Vec<String>,
}

/// Why a user was not authenticated.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{detail}")]
pub struct LdapError {
    pub cause: LdapCause,
    /// The cause and the fix, for operators. It has neither the name nor the password that was entered.
    pub detail: String,
}

impl LdapError {
    #[must_use]
    pub fn new(cause: LdapCause, detail: impl Into<String>) -> Self {
        Self { cause, detail: detail.into() }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LdapCause {
    UnknownUser,
    /// Several entries have the name.
    AmbiguousName,
    /// The entry lacks the attribute that identifies users.
    NoId,
    WrongPassword,
    /// The password is right, but it has expired or an administrator has reset it.
    PasswordMustChange,
    Disabled,
    TooManyAttempts,
    NoRole,
    Unreachable,
    Certificate,
    /// The server refuses the account with which nodes search.
    ServiceAccount,
    SearchFailed,
}

impl LdapCause {
    /// The stable code in the log and in the result of a test.
    #[must_use]
    pub const fn code(self) -> &'static str {
        match self {
            Self::UnknownUser => "unknown_user",
            Self::AmbiguousName => "ambiguous_name",
            Self::NoId => "no_id",
            Self::WrongPassword => "wrong_password",
            Self::PasswordMustChange => "password_must_change",
            Self::Disabled => "disabled",
            Self::TooManyAttempts => "too_many_attempts",
            Self::NoRole => "no_role",
            Self::Unreachable => "unreachable",
            Self::Certificate => "invalid_certificate",
            Self::ServiceAccount => "invalid_service_account",
            Self::SearchFailed => "search_failed",
        }
    }

    /// Whether the servers can't be used for any user.
    #[must_use]
    pub const fn is_outage(self) -> bool {
        matches!(self, Self::Unreachable | Self::Certificate | Self::ServiceAccount | Self::SearchFailed)
    }
}
