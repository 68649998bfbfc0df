//! The token in the host link of `plenary dev`. It is printed to a terminal and belongs to an administrator, so it has an
//! audience of its own: a production node refuses it, even one that is started on the same data folder.

use std::time::Duration;

use plenary_directory::model::Timestamp;

use super::{Kind, TokenError, Tokens, User, UserClaims, audience_of, expiry};

impl Tokens {
    /// Issues a user token that only a development node accepts.
    ///
    /// # Errors
    /// [`TokenError::Invalid`] if signing fails, which only happens if the crypto library is broken.
    pub fn issue_development(&self, user: &User, now: Timestamp, lifetime: Duration) -> Result<String, TokenError> {
        self.sign(Kind::DevelopmentToken, &UserClaims::of(user, expiry(now, lifetime)), None)
    }

    pub(crate) fn accept_development_tokens(&mut self) {
        let audiences: Vec<_> = [Kind::UserToken, Kind::DevelopmentToken].into_iter().filter_map(audience_of).collect();
        self.validations[Kind::UserToken as usize].iter_mut().for_each(|rules| rules.set_audience(&audiences));
    }
}
