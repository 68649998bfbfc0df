//! The causes of a failed SAML sign-in. The sign-in page shows the messages, so each says who can fix what.

use std::fmt::Display;

use saml_rs::SamlError;
use saml_rs::error::SubjectConfirmationReason as Confirmation;

/// The maximum length of a text from a response in a message, in characters.
const QUOTE_MAX: usize = 300;

const CHECK_METADATA: &str = "check that `metadata` in `auth.saml` is the provider's current metadata";

/// Why a SAML sign-in failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{problem}: ask your administrator to {fix}")]
pub struct SamlFailure {
    /// The stable code in the log and in `errors` of the response.
    pub(crate) cause: &'static str,
    /// Whether the provider's metadata could not be fetched or read.
    pub(crate) is_unreachable: bool,
    /// What is wrong.
    pub problem: String,
    /// What an administrator can do about it, as an imperative.
    pub fix: String,
}

impl SamlFailure {
    pub(super) fn new(cause: &'static str, problem: impl Into<String>, fix: impl Into<String>) -> Self {
        Self { cause, is_unreachable: false, problem: problem.into(), fix: fix.into() }
    }

    pub(super) fn malformed(detail: impl Display) -> Self {
        let problem = format!("the provider's response can't be used ({})", quote(detail));
        Self::new("invalid_response", problem, "check this application's settings at the provider")
    }

    pub(super) fn wrapped(detail: &str) -> Self {
        let problem = format!("the response may have been altered after it was signed ({detail})");
        Self::new("wrapped", problem, "check that the provider sends one assertion, with a standard signature")
    }

    pub(super) fn invalid_signature() -> Self {
        let problem = "the response was altered, or signed with a key that is not in the provider's metadata";
        Self::new("invalid_signature", problem, CHECK_METADATA)
    }

    pub(super) fn weak_algorithm(algorithm: &str) -> Self {
        let problem = format!("the response's signature uses {}, which is not accepted", quote(algorithm));
        Self::new("weak_algorithm", problem, "choose RSA with SHA-256 and exclusive canonicalization at the provider")
    }

    pub(crate) fn reserved_id() -> Self {
        let problem = "your user id at the provider is reserved for somebody else on this server";
        Self::new("reserved_id", problem, "choose another `attributes.user` or `tenant` in `auth.saml`")
    }
}

impl From<SamlError> for SamlFailure {
    #[expect(clippy::wildcard_enum_match_arm, reason = "most of the library's errors mean the same to a user")]
    fn from(error: SamlError) -> Self {
        match error {
            SamlError::SignatureMissing => {
                Self::new("unsigned", "the response is not signed", "let the provider sign its assertions")
            }
            SamlError::CertificateMismatch => {
                let problem = "the response is signed with a certificate that is not in the provider's metadata";
                Self::new("wrong_certificate", problem, CHECK_METADATA)
            }
            SamlError::SignatureVerification { .. } => Self::invalid_signature(),
            SamlError::PotentialWrappingAttack
            | SamlError::SignedReferenceMismatch
            | SamlError::ReferenceResolution { .. } => Self::wrapped("the signature does not cover the assertion"),
            SamlError::AlgorithmUnsupported => Self::weak_algorithm("a combination of algorithms"),
            SamlError::IssuerMismatch { expected, actual } => {
                let found = quote(actual.unwrap_or_default());
                Self::new("wrong_issuer", format!("the assertion is from `{found}`, not `{expected}`"), CHECK_METADATA)
            }
            SamlError::AudienceMismatch { expected } => {
                let fix = format!("set this application's entity id (audience) at the provider to `{expected}`");
                Self::new("wrong_audience", "the assertion is meant for another application", fix)
            }
            SamlError::DestinationMismatch { .. }
            | SamlError::SubjectConfirmationInvalid { reason: Confirmation::RecipientMismatch } => {
                let fix = "set this application's reply URL at the provider to `http.url` followed by `/saml/acs`";
                Self::new("wrong_recipient", "the response is addressed to another URL", fix)
            }
            SamlError::InResponseToMismatch { .. }
            | SamlError::SubjectConfirmationInvalid { reason: Confirmation::InResponseToMismatch } => {
                let problem = "the response does not answer this browser's request. Sign in again. If this continues";
                Self::new("wrong_request", problem, "check that the provider sends `InResponseTo`")
            }
            SamlError::TimeWindowInvalid { .. }
            | SamlError::SubjectConfirmationInvalid { reason: Confirmation::TimeWindowInvalid } => {
                let problem = "the assertion has expired or is not valid yet. Sign in again. If this continues";
                Self::new("expired", problem, "check the clocks of both servers")
            }
            other => Self::malformed(other),
        }
    }
}

/// Makes a text from another party fit for one line of the log.
pub(super) fn quote(text: impl Display) -> String {
    text.to_string().chars().map(|one| if one.is_control() { ' ' } else { one }).take(QUOTE_MAX).collect()
}
