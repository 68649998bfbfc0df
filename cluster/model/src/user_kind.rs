//! The reserved prefixes of user ids, and the kind of user that each stands for.

use uuid::Uuid;

use crate::{KeyId, UserId};

const ACCOUNT: &str = "user_";
const GUEST: &str = "guest_";
const ERASED: &str = "somebody_";
const ADDRESS: &str = "mailto:";
const APPLICATION_USER: &str = "livekit:";
const APPLICATION: &str = "livekit-key:";
const INTEGRATION: &str = "plenary-app:";

/// What the form of a [`UserId`] says about its user.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UserKind<'i> {
    /// Has or had an account on this cluster.
    Account,
    /// Got a user token without signing in.
    Guest,
    /// Has no account, and was invited at this email address.
    Address(&'i str),
    /// An application vouches for this identity. The prefix keeps it from naming a user who has an account.
    ApplicationUser(&'i str),
    /// An application's key, which creates meetings and calls the server API.
    Application,
    /// The API keys with one `application`: `plenary-app:NAME`.
    Integration,
    /// A user of such an application: `plenary-app:NAME:ID`.
    IntegrationUser,
    /// An identity provider chose the id.
    External,
}

impl UserId {
    /// Begins the random identity of an application's user for whom it has sent none.
    pub const ANONYMOUS_IDENTITY: &str = "anonymous-";

    /// Begins the random ids that Greenlight sends since version 3.4 for visitors who have only typed a name.
    pub const GREENLIGHT_VISITOR: &str = "gl-guest-";

    #[must_use]
    pub fn kind(&self) -> UserKind<'_> {
        let id = self.as_str();
        let uuid = |prefix| Uuid::try_parse(id.strip_prefix(prefix).filter(|digits| digits.len() == 32)?).ok();
        if let Some(address) = id.strip_prefix(ADDRESS) {
            UserKind::Address(address)
        } else if let Some(identity) = id.strip_prefix(APPLICATION_USER) {
            UserKind::ApplicationUser(identity)
        } else if id.starts_with(APPLICATION) {
            UserKind::Application
        } else if let Some(rest) = id.strip_prefix(INTEGRATION) {
            if rest.contains(':') { UserKind::IntegrationUser } else { UserKind::Integration }
        } else if uuid(ACCOUNT).is_some_and(|uuid| uuid.get_version_num() == 7) {
            UserKind::Account
        } else if uuid(GUEST).is_some() {
            UserKind::Guest
        } else {
            UserKind::External
        }
    }

    /// Whether the id was made up for one visit, so that anybody can cause any number of them.
    #[must_use]
    pub fn is_throwaway(&self) -> bool {
        match self.kind() {
            UserKind::Guest => true,
            UserKind::IntegrationUser => self.integration_identity().is_some_and(|identity| {
                [Self::ANONYMOUS_IDENTITY, Self::GREENLIGHT_VISITOR].iter().any(|prefix| identity.starts_with(prefix))
            }),
            UserKind::Account
            | UserKind::Address(_)
            | UserKind::ApplicationUser(_)
            | UserKind::Application
            | UserKind::Integration
            | UserKind::External => false,
        }
    }

    /// The email address, if this is the id of a person without an account.
    #[must_use]
    pub fn address(&self) -> Option<&str> {
        // Unlike `kind`, this parses no UUID. Indexes call it for every participant.
        self.as_str().strip_prefix(ADDRESS)
    }

    /// The identity, if this is an application's user.
    #[must_use]
    pub fn application_identity(&self) -> Option<&str> {
        self.as_str().strip_prefix(APPLICATION_USER)
    }

    /// Parses a user id from an untrusted source. Returns `None` if it is invalid or a `mailto:` URI, because only an
    /// invitation link proves ownership of an address.
    #[must_use]
    pub fn from_untrusted(id: &str) -> Option<Self> {
        id.parse().ok().filter(|id: &Self| id.address().is_none())
    }

    /// The id of an account. `uuid` must be of version 7.
    #[must_use]
    pub fn of_account(uuid: Uuid) -> Self {
        Self::prefixed(ACCOUNT, uuid.as_simple())
    }

    #[must_use]
    pub fn of_guest(uuid: Uuid) -> Self {
        Self::prefixed(GUEST, uuid.as_simple())
    }

    /// The id that replaces an erased user as the creator of meetings.
    #[must_use]
    pub fn of_erased(uuid: Uuid) -> Self {
        Self::prefixed(ERASED, uuid.as_simple())
    }

    /// Whether this has the form of [`Self::of_erased`], which issuers may use too.
    #[must_use]
    pub fn looks_erased(&self) -> bool {
        self.as_str().starts_with(ERASED)
    }

    /// The `mailto:` URI of an address (RFC 6068). `None` if it is too long.
    #[must_use]
    pub fn of_address(address: &str) -> Option<Self> {
        format!("{ADDRESS}{}", address.to_lowercase()).parse().ok()
    }

    /// `None` if the identity is empty, too long or not printable.
    #[must_use]
    pub fn of_application_user(identity: &str) -> Option<Self> {
        format!("{APPLICATION_USER}{identity}").parse().ok().filter(|_| !identity.is_empty())
    }

    #[must_use]
    pub fn of_application(key: KeyId) -> Self {
        Self::prefixed(APPLICATION, key)
    }

    /// `None` unless the name has 1 to 40 lower-case letters, digits, dots, hyphens and underscores.
    #[must_use]
    pub fn of_integration(name: &str) -> Option<Self> {
        let is_allowed = |byte: u8| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'.' | b'-' | b'_');
        ((1..=40).contains(&name.len()) && name.bytes().all(is_allowed)).then(|| Self::prefixed(INTEGRATION, name))
    }

    /// `None` if the identity is empty, too long or not printable.
    #[must_use]
    pub fn of_integration_user(integration: &Self, identity: &str) -> Option<Self> {
        format!("{integration}:{identity}").parse().ok().filter(|_| !identity.is_empty())
    }

    /// The name of the application, for an integration and for its users.
    #[must_use]
    pub fn integration_name(&self) -> Option<&str> {
        self.as_str().strip_prefix(INTEGRATION)?.split(':').next()
    }

    /// The id by which an integration knows this user.
    #[must_use]
    pub fn integration_identity(&self) -> Option<&str> {
        self.as_str().strip_prefix(INTEGRATION)?.split_once(':').map(|(_, identity)| identity)
    }

    fn prefixed(prefix: &str, id: impl std::fmt::Display) -> Self {
        format!("{prefix}{id}").parse().expect("ids are short and printable")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_exact_reserved_forms_have_a_kind() {
        let uuid = Uuid::from_u128(0x0193_0000_0000_7000_8000_0000_0000_0001);
        assert_eq!(UserId::of_account(uuid).kind(), UserKind::Account);
        assert_eq!(UserId::of_guest(Uuid::nil()).kind(), UserKind::Guest);
        assert_eq!(UserId::of_application(KeyId::from_uuid(uuid)).kind(), UserKind::Application);
        for (id, kind) in [
            ("mailto:ada@example.org", UserKind::Address("ada@example.org")),
            ("livekit:ada", UserKind::ApplicationUser("ada")),
            ("plenary-app:moodle", UserKind::Integration),
            ("plenary-app:moodle:urn:7", UserKind::IntegrationUser),
            ("user_123", UserKind::External),
            ("user_00000000000040008000000000000001", UserKind::External),
            ("guest_speaker", UserKind::External),
        ] {
            assert_eq!(id.parse::<UserId>().expect("printable").kind(), kind, "{id}");
        }
    }
}
