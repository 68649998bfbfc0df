//! Why a command about email is rejected.

use crate::format::enum_layout;

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum MailRejection {
    /// The user has reached the daily email quota.
    #[error("user has sent {limit} emails within a day")]
    UserQuotaReached {
        limit: u32,
        /// Seconds until the request can succeed.
        retry_after: u32,
    },
    /// The tenant has reached the daily email quota.
    #[error("tenant has sent {limit} emails within a day")]
    TenantQuotaReached {
        limit: u32,
        /// Seconds until the request can succeed.
        retry_after: u32,
    },
    /// The email queue is so full that further emails would be dropped.
    #[error("{limit} emails are queued for the mail server")]
    TooManyUnsent { limit: u32 },
}

enum_layout!(MailRejection {
    34 since 2: UserQuotaReached { limit, retry_after },
    35 since 2: TenantQuotaReached { limit, retry_after },
    36 since 2: TooManyUnsent { limit },
});
