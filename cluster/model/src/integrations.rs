//! The keys of learning platforms, which use BigBlueButton's API or LTI.

use schemars::JsonSchema;
use serde::Serialize;

/// The protocol of a learning platform's key. Such a key is no bearer token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Platform {
    /// The shared secret is encrypted instead of hashed, because nodes compute checksums with it.
    BigBlueButton {
        sealed_secret: Vec<u8>,
        /// The platform may also send a `userID` for people whom it does not know.
        doubts_user_ids: bool,
        /// An administrator has said that it doesn't. A secret of version 0.6 can have neither.
        trusts_user_ids: bool,
        /// Its links to published recordings don't expire, even if the policy forbids public links.
        has_lasting_links: bool,
    },
    Lti(LtiRegistration),
}

impl Platform {
    /// Whether an administrator has said that everyone with a `userID` from this platform is known there.
    #[must_use]
    pub const fn trusts_user_ids(&self) -> bool {
        matches!(self, Self::BigBlueButton { trusts_user_ids: true, .. })
    }

    /// Whether the key has a default of version 0.6 that no longer applies unless an administrator chooses it.
    #[must_use]
    pub fn needs_decision(&self) -> bool {
        match self {
            Self::BigBlueButton { doubts_user_ids, trusts_user_ids, .. } => !doubts_user_ids && !trusts_user_ids,
            Self::Lti(registration) => registration.has_unconfirmed_role(),
        }
    }

    #[must_use]
    pub const fn has_lasting_links(&self) -> bool {
        matches!(self, Self::BigBlueButton { has_lasting_links: true, .. })
    }
}

/// A platform that launches Plenary with LTI 1.3. While a dynamic registration is pending, all its texts are empty.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct LtiRegistration {
    pub issuer: String,
    pub client_id: String,
    pub deployment_ids: Vec<String>,
    pub authorization_url: String,
    pub jwks_url: String,
    /// The roles that host. Absent in registrations of version 0.5, in which only `membership#Instructor` does.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub host_roles: Vec<LtiRole>,
    /// An administrator has chosen both of [`Self::FORMER_DEFAULT`].
    #[serde(skip)]
    pub has_confirmed_roles: bool,
}

impl LtiRegistration {
    /// In `deployment_ids`, this accepts every deployment of the client id.
    pub const ANY_DEPLOYMENT: &str = "*";

    /// Version 0.6 stored these roles without asking.
    const FORMER_DEFAULT: [LtiRole; 2] = [LtiRole::Instructor, LtiRole::InstitutionInstructor];

    /// With the roles that an administrator has chosen.
    #[must_use]
    pub fn with_host_roles(self, host_roles: Vec<LtiRole>) -> Self {
        let has_confirmed_roles = Self::FORMER_DEFAULT.iter().all(|role| host_roles.contains(role));
        Self { host_roles, has_confirmed_roles, ..self }
    }

    /// Whether a user with this role hosts.
    #[must_use]
    pub fn hosts(&self, role: LtiRole) -> bool {
        let is_listed = self.host_roles.contains(&role);
        if role != LtiRole::InstitutionInstructor {
            return is_listed;
        }
        is_listed && !self.has_unconfirmed_role() || self.is_open_edx() && self.hosts(LtiRole::Instructor)
    }

    fn has_unconfirmed_role(&self) -> bool {
        Self::FORMER_DEFAULT.iter().all(|role| self.host_roles.contains(role))
            && !self.has_confirmed_roles
            && !self.is_open_edx()
    }

    /// Until April 2026, Open edX gave a course's instructors only the institution's role, and did not name itself in a
    /// launch. Its endpoints have a fixed path.
    fn is_open_edx(&self) -> bool {
        self.authorization_url.contains("/api/lti_consumer/")
    }

    /// Whether the platform has yet to register itself.
    #[must_use]
    pub const fn is_pending(&self) -> bool {
        self.issuer.is_empty()
    }

    #[must_use]
    pub fn has_deployment(&self, id: &str) -> bool {
        self.deployment_ids.iter().any(|own| own == id || own == Self::ANY_DEPLOYMENT)
    }

    /// Whether a launch could belong to both.
    #[must_use]
    pub fn overlaps(&self, other: &Self) -> bool {
        let accepts = |one: &Self, other: &Self| other.deployment_ids.iter().any(|id| one.has_deployment(id));
        self.issuer.trim_end_matches('/') == other.issuer.trim_end_matches('/')
            && self.client_id == other.client_id
            && (accepts(self, other) || accepts(other, self))
    }
}

/// A role in a launch that can make its user a host. Those in the institution count only for a user who has no role in
/// the course.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum LtiRole {
    Instructor,
    TeachingAssistant,
    ContentDeveloper,
    Administrator,
    InstitutionInstructor,
    InstitutionAdministrator,
}
