//! The tokens with which a provider ends sessions (OpenID Connect Back-Channel Logout 1.0).

use std::time::Duration;

use jsonwebtoken::dangerous::insecure_decode_claims;
use plenary_directory::model::{TenantId, Timestamp, UserId};
use plenary_directory::state::SIGN_OUT_LIFETIME;

use super::{Provider, SignInError};
use crate::auth::claims::{self, Claims, fault};
use crate::auth::issuer::{LEEWAY_SECONDS, check_times, is_logout};
use crate::auth::token::TokenError;
use crate::auth::user_rules::{Sources, UserRules};

/// How long after `iat` a token is accepted. It leaves time for the provider's retries.
const MAX_AGE: Duration = Duration::from_hours(1);

const _: () = assert!(2 * MAX_AGE.as_secs() < SIGN_OUT_LIFETIME.as_secs(), "a replay must find the first use");

/// A user and their session, as a provider calls them.
#[derive(Debug, Clone)]
pub(crate) struct ProviderSession {
    /// `sub`, which may differ from the user id.
    subject: Option<String>,
    /// `sid`.
    id: Option<String>,
}

impl ProviderSession {
    pub(super) fn of(claims: &Claims) -> Self {
        Self { subject: claims::label(claims, "sub"), id: claims::label(claims, "sid") }
    }

    /// The labels of a session that begins. A sign-out with one of them ends it.
    pub(crate) fn labels(&self) -> Vec<String> {
        [self.all_of_subject(), self.by_id().or_else(|| self.unnamed_of_subject())].into_iter().flatten().collect()
    }

    /// The labels that a sign-out ends (§2.7). Sessions that began without an id end with any session of their subject.
    pub(crate) fn ended_labels(&self) -> Vec<String> {
        let of_subject = if self.id.is_some() { self.unnamed_of_subject() } else { self.all_of_subject() };
        [self.by_id(), of_subject].into_iter().flatten().collect()
    }

    fn by_id(&self) -> Option<String> {
        self.id.as_ref().map(|id| format!("session {id}"))
    }

    fn all_of_subject(&self) -> Option<String> {
        self.subject.as_ref().map(|subject| format!("subject {subject}"))
    }

    fn unnamed_of_subject(&self) -> Option<String> {
        self.subject.as_ref().map(|subject| format!("unnamed {subject}"))
    }
}

/// The content of a valid logout token.
#[derive(Debug)]
pub(crate) struct Logout {
    /// A label of the token itself, which reveals a replay.
    pub(crate) request: String,
    pub(crate) session: ProviderSession,
    /// The tenant and the user, as far as the token names them.
    pub(crate) tenant: Option<TenantId>,
    pub(crate) user: Option<UserId>,
}

impl Provider {
    /// Whether a token names this provider and this client. The signature is not verified.
    pub(crate) fn is_named_in(&self, token: &str) -> bool {
        insecure_decode_claims::<Claims>(token).is_ok_and(|claims| {
            claims::label(&claims, "iss").is_some_and(|iss| iss.trim_end_matches('/') == self.issuer())
                && claims::list(&claims, "aud").is_ok_and(|all| all.contains(&self.registration.client_id))
        })
    }

    /// Validates a logout token (§2.6). The caller must refuse a replay.
    pub(crate) async fn verify_logout(&self, token: &str) -> Result<Logout, SignInError> {
        let metadata = self.discovery.latest(&*self.web, self.rules.now()).await?;
        let claims = self.signed_claims(&metadata, token).await?;
        read(&claims, &self.rules.users, self.rules.now()).map_err(SignInError::Token)
    }
}

fn read(claims: &Claims, rules: &UserRules, now: Timestamp) -> Result<Logout, TokenError> {
    if !is_logout(claims) {
        return Err(fault("events", "does not name a back-channel logout"));
    }
    if claims::has(claims, "nonce") {
        return Err(fault("nonce", "is not allowed in a logout token"));
    }
    // The first version of the specification had no `exp`, and Glewlwyd sends none.
    if claims::has(claims, "exp") {
        check_times(claims, now)?;
    }
    let issued = claims::seconds(claims, "iat")?.ok_or_else(|| fault("iat", "is missing"))?;
    let age = i128::from(now.millis() / 1000) - issued;
    if age > i128::from(MAX_AGE.as_secs()) {
        return Err(TokenError::Expired);
    }
    if age < -LEEWAY_SECONDS {
        return Err(TokenError::NotYetValid { seconds: -age });
    }
    let request = claims::id(claims, "jti")?.ok_or_else(|| fault("jti", "is missing"))?;
    // An unreadable `sid` must not turn into a sign-out of all the user's sessions.
    let (session, subject) = (claims::id(claims, "sid")?, claims::id(claims, "sub")?);
    if session.is_none() && subject.is_none() {
        return Err(fault("sub", "is missing, and so is `sid`"));
    }
    let (tenant, user) = (rules.tenant(claims).ok(), rules.id(Sources::only(claims)).ok());
    Ok(Logout { request: format!("request {request}"), session: ProviderSession::of(claims), tenant, user })
}
