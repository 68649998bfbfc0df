//! Why a command about accounts is rejected.

use crate::format::enum_layout;

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum AccountRejection {
    /// The account doesn't exist or belongs to another tenant.
    #[error("account not found")]
    NotFound,
    #[error("account is disabled")]
    Disabled,
    /// Another account of the tenant has this email address.
    #[error("email address already taken")]
    EmailTaken,
    /// The invitation doesn't exist, has expired, or was used or revoked.
    #[error("invitation not found")]
    InvitationNotFound,
    /// The tenant would have no account of an administrator left.
    #[error("account is the last administrator")]
    LastAdministrator,
    /// Another import or an erasure has discarded parts of this import.
    #[error("import was interrupted")]
    ImportInterrupted,
    /// The tenant has reached the limit of open invitations.
    #[error("too many invitations are open")]
    TooManyInvitations,
    /// The cluster has reached the limit of sign-outs that it remembers.
    #[error("too many recent sign-outs")]
    TooManySignOuts,
    #[error("the user has no such unconfirmed address or name")]
    NothingToConfirm,
    #[error("the user has requested too many links to confirm an address")]
    TooManyAddressLinks,
}

enum_layout!(AccountRejection {
    28: NotFound,
    29: EmailTaken,
    30: InvitationNotFound,
    31: TooManyInvitations,
    211 since 3: LastAdministrator,
    212 since 3: ImportInterrupted,
    220 since 4: Disabled,
    225 since 4: TooManySignOuts,
    720 since 7: NothingToConfirm,
    721 since 7: TooManyAddressLinks,
});
