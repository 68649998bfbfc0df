//! Rejoin tokens, which let a person return to one meeting as the same participant and see its recordings.
//!
//! They are stateless: a token is valid while it matches the participant record and the account that it names.

use plenary_directory::model::{MeetingId, Participant, ParticipantId, ParticipantStatus, Timestamp};
use plenary_directory::state::State;
use serde::{Deserialize, Serialize};

use super::token::{REJOIN_AUDIENCE, TokenError, Tokens};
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

#[derive(Clone, Serialize, Deserialize)]
struct RejoinClaims {
    #[serde(flatten)]
    rejoin: Rejoin,
    aud: String,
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
            password_revision: user.and_then(|user| password_revision_of(state, user)),
            exp: expires_at.millis() / 1000,
        }
    }

    pub(crate) const fn expires_at(&self) -> Timestamp {
        Timestamp::from_millis(self.exp.saturating_mul(1000))
    }

    /// False once the participant was removed or erased, their account was deleted or disabled, or its password changed.
    pub(crate) fn is_valid_in(&self, state: &State) -> bool {
        let user = self.user.as_ref();
        if user.and_then(|user| password_revision_of(state, user)) != self.password_revision {
            return false;
        }
        let id = user.map(|user| &user.id);
        match state.participant(self.meeting, self.participant) {
            Some(record) => {
                record.user.as_ref() == id
                    && record.removals == self.removals
                    && !state.has_participant_lost_access(record)
                    && record.status != ParticipantStatus::Removed
            }
            // The record is deleted if its participant never connected. Only the creator's token then stays valid.
            None => state.meeting(self.meeting).is_some_and(|meeting| Some(&meeting.creator) == id),
        }
    }
}

fn password_revision_of(state: &State, user: &User) -> Option<u64> {
    state.credential_revision(&user.tenant, &user.id)
}

impl Tokens {
    pub(crate) fn issue_rejoin(&self, rejoin: Rejoin) -> Result<String, TokenError> {
        self.sign(&RejoinClaims { rejoin, aud: REJOIN_AUDIENCE.to_owned() })
    }

    /// Verifies the signature and the expiry time. See also [`Rejoin::is_valid_in`].
    pub(crate) fn verify_rejoin(&self, token: &str) -> Result<Rejoin, TokenError> {
        self.rejoin.verify(token).map(|RejoinClaims { rejoin, .. }| rejoin)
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
        let token = tokens.issue_rejoin(rejoin.clone()).unwrap();
        assert_eq!(tokens.verify_rejoin(&token), Ok(rejoin.clone()));
        assert_eq!(tokens.verify_room(&token), Err(TokenError::Invalid));
        assert_eq!(tokens.verify_user(&token), Err(TokenError::Invalid));
        assert_eq!(Tokens::new(b"the secret of some other cluster").verify_rejoin(&token), Err(TokenError::Invalid));
        let expired = tokens.issue_rejoin(Rejoin { exp: now - 60, ..rejoin }).unwrap();
        assert_eq!(tokens.verify_rejoin(&expired), Err(TokenError::Expired));
    }
}
