//! The token in the host link of `plenary dev`. It is printed to a terminal and belongs to an administrator, so it has an
//! audience of its own: a production node refuses it, even one that is started on the same data folder.

use std::time::Duration;

use plenary_directory::model::Timestamp;

use super::{TokenError, Tokens, USER_AUDIENCE, User, UserClaims, expiry};

/// The web client recognises it, too (`api/web/src/rest/development.ts`).
const DEVELOPMENT_AUDIENCE: &str = "urn:plenary:development";

impl Tokens {
    /// Issues a user token that only a development node accepts.
    ///
    /// # Errors
    /// [`TokenError::Invalid`] if signing fails, which only happens if the crypto library is broken.
    pub fn issue_development(&self, user: &User, now: Timestamp, lifetime: Duration) -> Result<String, TokenError> {
        self.sign(&UserClaims { aud: DEVELOPMENT_AUDIENCE.to_owned(), ..UserClaims::of(user, expiry(now, lifetime)) })
    }

    pub(crate) fn accept_development_tokens(&mut self) {
        self.user.validation.set_audience(&[USER_AUDIENCE, DEVELOPMENT_AUDIENCE]);
    }
}
