//! Why a command about webhooks is rejected.

use crate::format::enum_layout;

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum WebhookRejection {
    /// The webhook doesn't exist or belongs to another tenant.
    #[error("webhook not found")]
    NotFound,
    /// The tenant has the maximum number of webhooks.
    #[error("tenant has too many webhooks")]
    TooMany,
    /// The webhook is disabled, so nothing can be sent to it.
    #[error("webhook is disabled")]
    Disabled,
    /// The delivery is no longer stored, or belongs to another webhook.
    #[error("event not found")]
    DeliveryNotFound,
}

enum_layout!(WebhookRejection {
    90 since 2: NotFound,
    91 since 2: TooMany,
    92 since 2: Disabled,
    93 since 2: DeliveryNotFound,
});
