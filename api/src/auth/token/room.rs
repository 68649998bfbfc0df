//! Room tokens.

use plenary_directory::model::{MeetingId, ParticipantId, Pseudonym, Role, RoomId, Timestamp};
use serde::{Deserialize, Serialize};

use super::{Kind, ROOM_LIFETIME, TokenError, Tokens, expiry};
use crate::auth::renewal::Renewal;
use crate::auth::user::User;

/// The content of a room token: access to one meeting as one participant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Grant {
    /// The meeting.
    pub meeting: MeetingId,
    /// The meeting's room.
    pub room: RoomId,
    pub participant: ParticipantId,
    /// The role when the token was issued.
    pub role: Role,
    /// The name that the participant joined with.
    pub name: String,
    /// The token is for a viewer, who has no participant record in the directory.
    #[serde(default)]
    pub audience: bool,
    /// The participant joined without a token or with the token of a guest. False in tokens issued by earlier versions.
    #[serde(default)]
    pub guest: bool,
    /// Whether the client has connected with this token or an earlier one. The lock does not apply to such a viewer.
    pub inside: bool,
    /// The signed-in user, for participants whose directory record does not name a user.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owner: Option<Box<Owner>>,
    /// The occurrence of the meeting that a viewer may watch ([`plenary_directory::model::Meeting::occurrence`]).
    /// Participants have `None`, since the directory knows when they were admitted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub occurrence: Option<u32>,
    /// The version of the meeting's password when a viewer joined. Absent in tokens issued by earlier versions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub password: Option<u32>,
    /// The limits for renewing the token. Absent in tokens issued by earlier versions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub renewal: Option<Renewal>,
}

/// The user who owns a session, for participants whose directory record does not name a user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Owner {
    pub user: User,
    /// A log index at which the user's account on this cluster existed. `None` if the user had no account.
    pub account: Option<u64>,
    /// Identifies a blocked user after their data was erased. Absent in tokens issued by earlier versions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pseudonym: Option<Pseudonym>,
    /// The log index of the user's latest disabling when they joined. A later one revokes the token for good.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disabled_at: Option<u64>,
    /// For a user without an account, a log index at which the user directory had them, or the meeting had the record
    /// of their join link. Erasure removes them from both.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub listed_at: Option<u64>,
}

impl Tokens {
    /// Issues a room token that expires ten minutes after `now`.
    ///
    /// # Errors
    /// [`TokenError::Invalid`] if signing fails, which only happens if the crypto library is broken.
    pub fn issue_room(&self, grant: &Grant, now: Timestamp) -> Result<String, TokenError> {
        self.sign(Kind::RoomToken, grant, Some(expiry(now, ROOM_LIFETIME)))
    }

    /// Verifies a room token.
    ///
    /// # Errors
    /// [`TokenError`] if it is not a room token of this cluster, or it has expired.
    pub fn verify_room(&self, token: &str) -> Result<Grant, TokenError> {
        self.open(Kind::RoomToken, token)
    }
}
