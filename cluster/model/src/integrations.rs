//! The keys of learning platforms, which use BigBlueButton's API or LTI.

use schemars::JsonSchema;
use serde::Serialize;

/// The protocol of a learning platform's key. Such a key is no bearer token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Platform {
    /// The shared secret is encrypted instead of hashed, because nodes compute checksums with it.
    BigBlueButton {
        sealed_secret: Vec<u8>,
        /// The platform also sends a `userID` for people whom it does not know.
        doubts_user_ids: bool,
    },
    Lti(LtiRegistration),
}

impl Platform {
    /// Whether an administrator has said that this platform's `userID` does not prove a sign-in.
    #[must_use]
    pub const fn doubts_user_ids(&self) -> bool {
        matches!(self, Self::BigBlueButton { doubts_user_ids: true, .. })
    }
}

/// A platform that launches Plenary with LTI 1.3.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct LtiRegistration {
    pub issuer: String,
    pub client_id: String,
    pub deployment_ids: Vec<String>,
    pub authorization_url: String,
    pub jwks_url: String,
}
