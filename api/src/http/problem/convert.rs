//! Converts the errors of the directory and of authentication into error responses.

use std::time::Duration;

use plenary_directory::directory::{ProposeError, ReadError};
use plenary_directory::state::AccountRejection;

use super::{Code, Problem};
use crate::auth::credential::End;
use crate::auth::{PasswordError, TokenError};
use crate::limits::background::Interrupted;

/// The retry delay when the password hashing queue is full.
const HASHING_RETRY_AFTER: Duration = Duration::from_secs(5);

impl From<Interrupted> for Problem {
    fn from(_: Interrupted) -> Self {
        Self::internal()
    }
}

impl From<ProposeError> for Problem {
    fn from(error: ProposeError) -> Self {
        match error {
            ProposeError::Rejected(rejection) => rejection.into(),
            ProposeError::Unavailable { retry_after } => Self::no_quorum(retry_after),
            full @ ProposeError::StorageFull { .. } => Self::new(Code::InsufficientStorage, full.to_string()),
        }
    }
}

impl From<ReadError> for Problem {
    fn from(error: ReadError) -> Self {
        let ReadError::Unavailable { retry_after } = error;
        Self::no_quorum(retry_after)
    }
}

impl From<TokenError> for Problem {
    fn from(error: TokenError) -> Self {
        let (code, fault, message) = match error {
            TokenError::Expired => {
                (Code::TokenExpired, "expired", "the token in `Authorization` has expired: sign in again".to_owned())
            }
            TokenError::Invalid => (
                Code::InvalidToken,
                "invalid",
                "the token in `Authorization` is not valid for this cluster: sign in again".to_owned(),
            ),
            TokenError::NotYetValid { seconds } => (
                Code::InvalidToken,
                "not_yet_valid",
                format!(
                    "the token in `Authorization` is not valid yet: its `nbf` is {seconds} seconds ahead of the clock of \
                     this node. Check the clocks of both servers"
                ),
            ),
            TokenError::Claim { name, problem } => (
                Code::InvalidToken,
                "invalid_claim",
                format!("the claim `{name}` of the token in `Authorization` {problem}"),
            ),
            TokenError::KeysUnavailable => {
                let message = "the keys of the identity provider that issued the token could not be read: try again \
                    after the time in `Retry-After`";
                let problem = Self::of_field(Code::IssuerUnavailable, "Authorization", "unavailable", message);
                return Self { retry_after: Some(Duration::from_secs(5)), ..problem };
            }
        };
        Self::of_field(code, "Authorization", fault, message)
    }
}

/// For a user token or a key.
impl From<End> for Problem {
    #[expect(clippy::wildcard_enum_match_arm, reason = "after any other end, the caller needs a new token")]
    fn from(end: End) -> Self {
        match end {
            End::Disabling => AccountRejection::Disabled.into(),
            End::Linking => {
                let message = "this user id is closed, because it was linked to another: sign in as the user who \
                    continues, or ask an administrator for another id";
                Self::of_field(Code::InvalidToken, "Authorization", "closed_id", message)
            }
            End::Expiry => TokenError::Expired.into(),
            End::Inactivity => {
                let message = "you were signed out for inactivity: sign in again, and report activity with POST \
                    /api/auth/activity";
                Self::of_field(Code::TokenExpired, "Authorization", "idle", message)
            }
            End::Demotion => {
                let message =
                    "the person who created this key is no longer an administrator: ask an administrator for a new key";
                Self::of_field(Code::InvalidToken, "Authorization", "revoked", message)
            }
            _ => TokenError::Invalid.into(),
        }
    }
}

impl From<PasswordError> for Problem {
    fn from(error: PasswordError) -> Self {
        match error {
            PasswordError::Overload => {
                let message = "this node is verifying too many passwords: try again after the time in `Retry-After`";
                Self { retry_after: Some(HASHING_RETRY_AFTER), ..Self::new(Code::NodeFull, message) }
            }
            PasswordError::Failed => Self::internal(),
        }
    }
}

#[cfg(test)]
mod tests {
    use plenary_directory::model::NodeId;

    use super::*;

    #[test]
    fn a_full_disk_error_names_the_node_and_who_can_help() {
        let full = ProposeError::StorageFull { node: NodeId::new(2) };
        let problem = Problem::from(full);
        assert_eq!((problem.code.status().as_u16(), problem.code.as_str()), (507, "INSUFFICIENT_STORAGE"));
        assert!(problem.message.contains("node 2") && problem.message.contains("operator"));
    }
}
