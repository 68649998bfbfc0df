//! The last activity of a sign-in, for the idle sign-out. It is the `iat` of the token, so nothing is stored, and any
//! node can check it.

use std::time::Duration;

use plenary_directory::model::Timestamp;

use super::{Kind, Tokens, UserClaims, expiry};

/// No sign-in lasts longer. A token that was forged with keys that are being replaced could name any end.
const LIFETIME_MAX: Duration = Duration::from_hours(7 * 24);

impl Tokens {
    /// Whether this is the token of a sign-in. Other tokens have no idle sign-out.
    pub(crate) fn is_sign_in(&self, token: &str) -> bool {
        self.sign_in_claims(token).is_some()
    }

    /// Issues the token of a sign-in again at `now`. Returns it with the rest of its lifetime.
    pub(crate) fn mark_active(&self, token: &str, now: Timestamp) -> Option<(String, Duration)> {
        let (claims, seconds) = (self.sign_in_claims(token)?, now.millis() / 1000);
        let exp = claims.exp.min(expiry(now, LIFETIME_MAX));
        let left = Duration::from_secs(u64::try_from(exp - seconds).ok()?);
        let kind = if claims.password_revision.is_some() { Kind::AccountSession } else { Kind::ProviderSession };
        Some((self.sign(kind, &UserClaims { iat: Some(seconds), exp, ..claims }, None).ok()?, left))
    }

    fn sign_in_claims(&self, token: &str) -> Option<UserClaims> {
        let claims = self.open::<UserClaims>(Kind::UserToken, token).ok();
        claims.filter(|claims| claims.password_revision.is_some() || claims.sign_in_revision.is_some())
    }
}
