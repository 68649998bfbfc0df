//! Tickets, which let a client resume its session on another node. Any node can verify a ticket locally, even without a
//! quorum.

use plenary_directory::model::{NodeId, SessionId, Timestamp};
use serde::{Deserialize, Serialize};

use super::credential::Kind;
use super::token::{Grant, ROOM_LIFETIME, TokenError, Tokens, expiry};

/// The content of a ticket.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ticket {
    /// The content of the client's room token.
    #[serde(flatten)]
    pub grant: Grant,
    /// The session that the client can resume.
    pub session: SessionId,
    /// The node that serves this session.
    pub node: NodeId,
    /// That node's epoch.
    pub node_epoch: u64,
}

impl Tokens {
    /// Issues a ticket that expires ten minutes after `now`.
    ///
    /// # Errors
    /// [`TokenError::Invalid`] if signing fails, which only happens if the crypto library is broken.
    pub fn issue_ticket(&self, ticket: &Ticket, now: Timestamp) -> Result<String, TokenError> {
        self.sign(Kind::Ticket, ticket, Some(expiry(now, ROOM_LIFETIME)))
    }

    /// Verifies a ticket.
    ///
    /// # Errors
    /// [`TokenError`] if it is not a ticket of this cluster, or it has expired.
    pub fn verify_ticket(&self, ticket: &str) -> Result<Ticket, TokenError> {
        self.open(Kind::Ticket, ticket)
    }
}

#[cfg(test)]
mod tests {
    use plenary_directory::clock::Clock;
    use plenary_directory::model::{MeetingId, ParticipantId, Role, RoomId};
    use uuid::Uuid;

    use super::*;

    #[test]
    fn a_ticket_is_no_room_token_and_the_reverse() {
        let tokens = Tokens::new(b"0123456789abcdef0123456789abcdef");
        let id = Uuid::from_u128(7);
        let grant = Grant {
            meeting: MeetingId::from_uuid(id),
            room: RoomId::from_uuid(id),
            participant: ParticipantId::from_uuid(id),
            role: Role::CoHost,
            name: "Ada".to_owned(),
            audience: false,
            guest: false,
            inside: true,
            owner: None,
            occurrence: None,
            password: None,
            renewal: None,
        };
        let ticket =
            Ticket { grant: grant.clone(), session: SessionId::from_uuid(id), node: NodeId::new(3), node_epoch: 44 };
        let now = Clock::system().now();
        let (issued, room) = (tokens.issue_ticket(&ticket, now).unwrap(), tokens.issue_room(&grant, now).unwrap());
        assert_eq!(tokens.verify_ticket(&issued), Ok(ticket.clone()));
        assert_eq!(tokens.verify_room(&issued), Err(TokenError::Invalid));
        assert_eq!(tokens.verify_ticket(&room), Err(TokenError::Invalid));
        let old = Timestamp::from_millis(now.millis() - 11 * 60_000);
        assert_eq!(tokens.verify_ticket(&tokens.issue_ticket(&ticket, old).unwrap()), Err(TokenError::Expired));
    }
}
