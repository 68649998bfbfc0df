//! Rejoin tokens, which let a person return to one meeting as the same participant and see its recordings.
//!
//! They are stateless: a token is valid while it matches the participant record and the account that it names.

use plenary_directory::model::{MeetingId, Participant, ParticipantId, Timestamp};
use plenary_directory::state::State;
use serde::{Deserialize, Serialize};

use super::credential::Kind;
use super::token::{TokenError, Tokens};
use super::user::User;

/// The content of a rejoin token.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Rejoin {
    pub(crate) meeting: MeetingId,
    pub(crate) participant: ParticipantId,
    /// [`Participant::removals`] when the token was issued.
    pub(crate) removals: u32,
    /// The participant's user, stripped of administrator rights. `None` for guests who joined without a token.
    pub(crate) user: Option<User>,
    /// [`State::credential_revision`] of the user.
    pub(crate) password_revision: Option<u64>,
    /// The expiry time, in seconds since 1970.
    exp: i64,
}

impl Rejoin {
    /// The content of a token for a participant and their user.
    pub(crate) fn new(state: &State, record: &Participant, user: Option<&User>, expires_at: Timestamp) -> Self {
        let limited = |user: &User| {
            let user_type = user.user_type.clone().filter(|_| user.is_guest());
            User { name: None, picture: None, user_type, ..user.clone() }
        };
        Self {
            meeting: record.meeting,
            participant: record.id,
            removals: record.removals,
            user: user.map(limited),
            password_revision: user.and_then(|user| state.credential_revision(&user.tenant, &user.id)),
            exp: expires_at.millis() / 1000,
        }
    }

    pub(crate) const fn expires_at(&self) -> Timestamp {
        Timestamp::from_millis(self.exp.saturating_mul(1000))
    }
}

impl Tokens {
    pub(crate) fn issue_rejoin(&self, rejoin: &Rejoin) -> Result<String, TokenError> {
        self.sign(Kind::RejoinToken, rejoin, None)
    }

    pub(crate) fn verify_rejoin(&self, token: &str) -> Result<Rejoin, TokenError> {
        self.open(Kind::RejoinToken, token)
    }
}

#[cfg(test)]
mod tests {
    use plenary_directory::clock::Clock;
    use uuid::Uuid;

    use super::*;

    #[test]
    fn a_rejoin_token_expires_and_is_no_other_token() {
        let tokens = Tokens::new(b"0123456789abcdef0123456789abcdef");
        let (id, now) = (Uuid::from_u128(7), Clock::system().now().millis() / 1000);
        let (meeting, participant) = (MeetingId::from_uuid(id), ParticipantId::from_uuid(id));
        let rejoin = Rejoin { meeting, participant, removals: 0, user: None, password_revision: None, exp: now + 600 };
        let token = tokens.issue_rejoin(&rejoin).unwrap();
        assert_eq!(tokens.verify_rejoin(&token), Ok(rejoin.clone()));
        assert_eq!(tokens.verify_room(&token), Err(TokenError::Invalid));
        assert_eq!(tokens.verify_user(&token), Err(TokenError::Invalid));
        assert_eq!(Tokens::new(b"the secret of some other cluster").verify_rejoin(&token), Err(TokenError::Invalid));
        let expired = tokens.issue_rejoin(&Rejoin { exp: now - 60, ..rejoin }).unwrap();
        assert_eq!(tokens.verify_rejoin(&expired), Err(TokenError::Expired));
    }
}
