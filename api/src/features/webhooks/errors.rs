//! The errors for rejected commands about webhooks.

use plenary_directory::state::{WEBHOOKS_MAX, WebhookRejection};

use crate::http::problem::{Code, Problem};

impl From<WebhookRejection> for Problem {
    fn from(rejection: WebhookRejection) -> Self {
        match rejection {
            WebhookRejection::NotFound => {
                Self::new(Code::NotFound, "there is no webhook with this id: take the `id` from GET /api/webhooks")
            }
            WebhookRejection::TooMany => Self::of_limit(
                "webhooks",
                WEBHOOKS_MAX,
                format!("your organisation can have at most {WEBHOOKS_MAX} webhooks: delete some of them"),
            ),
            WebhookRejection::Disabled => Self::new(
                Code::Conflict,
                "the webhook is disabled: set `is_enabled` to true with PATCH /api/webhooks/:id first",
            ),
            WebhookRejection::DeliveryNotFound => Self::new(
                Code::NotFound,
                "this webhook keeps no event with this id: take the `id` from GET /api/webhooks/:id/deliveries",
            ),
        }
    }
}
