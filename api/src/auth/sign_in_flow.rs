//! A single sign-on in progress. The browser keeps it as a signed token in a cookie.

use std::time::Duration;

use plenary_directory::model::Timestamp;
use serde::{Deserialize, Serialize};

use super::credential::Kind;
use super::provider::Challenge;
use super::token::{TokenError, Tokens, expiry};

/// What the start of a sign-in passes to its end.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct SignInFlow {
    /// The provider's id.
    pub(crate) provider: String,
    /// The path of the page to return to.
    pub(crate) next: String,
    pub(crate) challenge: Challenge,
}

impl SignInFlow {
    /// How long a user may stay at the provider. The first sign-in can include setting up a second factor.
    pub(crate) const LIFETIME: Duration = Duration::from_mins(30);
}

#[derive(Clone, Serialize, Deserialize)]
struct FlowClaims {
    flow: SignInFlow,
}

impl Tokens {
    pub(crate) fn issue_sign_in_flow(&self, flow: SignInFlow, now: Timestamp) -> Result<String, TokenError> {
        self.sign(Kind::SignInFlow, &FlowClaims { flow }, Some(expiry(now, SignInFlow::LIFETIME)))
    }

    pub(crate) fn verify_sign_in_flow(&self, token: &str) -> Result<SignInFlow, TokenError> {
        self.open::<FlowClaims>(Kind::SignInFlow, token).map(|claims| claims.flow)
    }
}
