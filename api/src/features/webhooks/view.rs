//! The JSON representation of webhooks and their deliveries.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use plenary_directory::model::{DeliveryId, MeetingId, Timestamp, UserId, WebhookId};
use plenary_directory::state::{Delivery, DeliveryStatus, DisabledBy, State, Webhook, WebhookEvent};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Map, Value};

use crate::app::App;

/// A webhook, without its secret.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Webhook")]
pub(crate) struct WebhookView {
    id: WebhookId,
    url: String,
    description: String,
    /// The subscribed events; `null` for all except `message.sent`.
    events: Option<Vec<WebhookEventType>>,
    is_enabled: bool,
    disabled_by: Option<WebhookDisabledBy>,
    created_at: Timestamp,
    created_by: Option<UserId>,
    /// When the current series of failed attempts began.
    failing_since: Option<Timestamp>,
    /// Deliveries are paused until this time, after failed attempts.
    paused_until: Option<Timestamp>,
    waiting_events: u32,
    /// The number of events whose delivery was abandoned. They can be replayed.
    failed_events: u32,
    /// The number of undelivered events that were dropped because of storage limits.
    lost_events: u64,
    /// Present if events have LiveKit's format: the key that signs them.
    #[serde(skip_serializing_if = "Option::is_none")]
    livekit_key: Option<plenary_directory::model::KeyId>,
}

#[derive(Debug, Serialize, JsonSchema)]
#[schemars(extend("enum" = WebhookEvent::ALL.iter().map(|(name, _)| name).collect::<Vec<_>>()))]
struct WebhookEventType(&'static str);

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum WebhookDisabledBy {
    Administrator,
    Receiver,
    AccountRemoval,
}

impl WebhookView {
    pub(crate) fn new(state: &State, webhook: &Webhook) -> Self {
        let stored = state.stored_deliveries(webhook.id);
        Self {
            livekit_key: webhook.livekit_key,
            id: webhook.id,
            url: webhook.url.clone(),
            description: webhook.description.clone(),
            events: webhook.events.as_ref().map(|all| all.iter().map(|one| WebhookEventType(one.name())).collect()),
            is_enabled: webhook.disabled.is_none(),
            disabled_by: webhook.disabled.map(|by| match by {
                DisabledBy::Administrator => WebhookDisabledBy::Administrator,
                DisabledBy::Receiver => WebhookDisabledBy::Receiver,
                DisabledBy::AccountRemoval => WebhookDisabledBy::AccountRemoval,
            }),
            created_at: webhook.created_at,
            created_by: webhook.created_by.clone(),
            failing_since: webhook.failing_since,
            paused_until: (webhook.paused_until > state.now()).then_some(webhook.paused_until),
            waiting_events: stored.waiting,
            failed_events: stored.failed,
            lost_events: webhook.lost,
        }
    }
}

/// A webhook with its new secret, which no later response contains.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct WebhookWithSecret {
    #[serde(flatten)]
    webhook: WebhookView,
    /// The key for verifying signatures: `whsec_` followed by Base64.
    secret: Option<String>,
}

impl WebhookWithSecret {
    pub(super) fn new(app: &App, state: &State, webhook: &Webhook) -> Self {
        let key = webhook.secrets.first().and_then(|secret| app.signing_secrets.of_webhook(webhook.id, secret));
        let secret = key.map(|key| format!("whsec_{}", STANDARD.encode(key)));
        Self { webhook: WebhookView::new(state, webhook), secret }
    }
}

/// The delivery of one event to a webhook.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct WebhookDelivery {
    /// Sent as the header `webhook-id`.
    id: DeliveryId,
    r#type: WebhookEventType,
    meeting_id: Option<MeetingId>,
    /// When the event occurred.
    timestamp: Timestamp,
    status: DeliveryState,
    attempts: u32,
    last_attempt_at: Option<Timestamp>,
    next_attempt_at: Option<Timestamp>,
    /// The HTTP status of the last attempt; `null` if there was no response.
    response_status: Option<u16>,
    /// The start of the last response body, or the error.
    response: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum DeliveryState {
    Waiting,
    Accepted,
    Failed,
}

impl WebhookDelivery {
    pub(super) fn new(webhook: &Webhook, delivery: &Delivery) -> Self {
        let (status, next_attempt_at) = match delivery.status {
            DeliveryStatus::Waiting { until } => (DeliveryState::Waiting, Some(until.max(webhook.paused_until))),
            DeliveryStatus::Accepted => (DeliveryState::Accepted, None),
            DeliveryStatus::Failed => (DeliveryState::Failed, None),
        };
        Self {
            id: delivery.id,
            r#type: WebhookEventType(delivery.event.name()),
            meeting_id: delivery.meeting,
            timestamp: delivery.at,
            status,
            attempts: delivery.attempts,
            last_attempt_at: delivery.attempted_at,
            next_attempt_at,
            response_status: delivery.response_status,
            response: delivery.response_text.clone(),
        }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct WebhookDeliveryDetails {
    #[serde(flatten)]
    pub(crate) delivery: WebhookDelivery,
    /// The request body that the receiver gets.
    #[schemars(with = "Map<String, Value>")]
    pub(crate) payload: Value,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct QueuedDeliveries {
    /// The number of events that will be sent again.
    pub(crate) queued: u32,
}
