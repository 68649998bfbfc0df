//! The keys of learning platforms, which use BigBlueButton's API or LTI.

use schemars::JsonSchema;
use serde::Serialize;

/// The protocol of a learning platform's key. Such a key is no bearer token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Platform {
    /// The shared secret is encrypted instead of hashed, because nodes compute checksums with it.
    BigBlueButton {
        sealed_secret: Vec<u8>,
    },
    Lti(LtiRegistration),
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
