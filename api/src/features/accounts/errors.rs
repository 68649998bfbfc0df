//! The errors for rejected commands about accounts.

use plenary_directory::state::{AccountRejection, INVITATIONS_CAP};

use crate::http::problem::{Code, Problem};

impl From<AccountRejection> for Problem {
    fn from(rejection: AccountRejection) -> Self {
        match rejection {
            AccountRejection::NotFound => Self::new(
                Code::AccountNotFound,
                "there is no account with this id: take the `user_id` from GET /api/accounts",
            ),
            AccountRejection::Disabled => {
                Self::new(Code::AccountDisabled, "your account is disabled: ask an administrator to enable it")
            }
            AccountRejection::EmailTaken => Self::new(
                Code::EmailTaken,
                "there is already an account with this email address: sign in, or use another address",
            ),
            AccountRejection::InvitationNotFound => Self::new(
                Code::InvitationNotFound,
                "this invitation is not open: sign in if you have an account, or ask an administrator for a new one",
            ),
            AccountRejection::LastAdministrator => Self::new(
                Code::Conflict,
                "this is the last account of an administrator: make another account an administrator first",
            ),
            AccountRejection::ImportInterrupted => Self::new(
                Code::Conflict,
                "nobody was imported, because users were imported or removed at the same time: import the file again",
            ),
            AccountRejection::TooManyInvitations => Self::of_limit(
                "invitations",
                INVITATIONS_CAP,
                "there are too many open invitations: revoke some with DELETE /api/auth/invitations/:id",
            ),
            AccountRejection::NothingToConfirm => Self::new(
                Code::NotFound,
                "the user has no such unconfirmed address or name: take it from GET /api/me or GET /api/users",
            ),
            AccountRejection::TooManyAddressLinks => Self::new(
                Code::Conflict,
                "you have requested three links within an hour: use one of them, or try again later",
            ),
            AccountRejection::TooManySignOuts => Self::new(
                Code::Conflict,
                "identity providers have ended too many sessions in the last 13 hours: disable the user instead",
            ),
        }
    }
}
