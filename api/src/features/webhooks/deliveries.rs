//! `/api/webhooks/:webhook_id/deliveries`: listing and replaying a webhook's deliveries.

use std::mem::discriminant;
use std::sync::Arc;

use plenary_directory::model::{DeliveryId, Timestamp};
use plenary_directory::state::{
    Applied, Command, Delivery, DeliveryStatus, ReplaySelection, WebhookCommand, WebhookRejection,
};

use super::payload::payload;
use super::routes::{parse, propose};
use super::view::{QueuedDeliveries, WebhookDelivery, WebhookDeliveryDetails};
use crate::app::App;
use crate::http::body::JsonObject;
use crate::http::caller::{Admin, SignedInUser};
use crate::http::fields::Fields;
use crate::http::page::Page;
use crate::http::path::Path;
use crate::http::problem::Problem;
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, Paged};
use crate::http::revision::Consistency;
use crate::input;

/// The default number of events.
const DEFAULT_LIMIT: usize = 50;

/// The values of the `status` filter. The `until` time in `Waiting` is only a placeholder.
const STATUSES: [(&str, DeliveryStatus); 3] = [
    ("waiting", DeliveryStatus::Waiting { until: Timestamp::from_millis(0) }),
    ("accepted", DeliveryStatus::Accepted),
    ("failed", DeliveryStatus::Failed),
];

/// The query parameters.
#[derive(Debug)]
pub(crate) struct Filter {
    status: Option<DeliveryStatus>,
    page: Page<DeliveryId>,
}

impl Filter {
    pub(crate) fn read(fields: &mut Fields<'_>) -> Self {
        fields.about("status", "Only items with this status.");
        Self { status: fields.choice("status", &STATUSES), page: Page::read(fields, DEFAULT_LIMIT) }
    }
}

/// Lists the deliveries, newest first.
pub(crate) async fn list(
    app: App,
    Admin(user): Admin,
    Path(id): Path<String>,
    consistency: Consistency,
    query: Parameters,
) -> Result<Paged<Vec<WebhookDelivery>>, Problem> {
    let filter = parameters(query, |fields| Some(Filter::read(fields)))?;
    let state = consistency.state(&app).await?;
    let webhook = state.webhook(&user.tenant, parse(&id)?).ok_or(WebhookRejection::NotFound)?.clone();
    let find = move || {
        let has_status =
            |one: &&Delivery| filter.status.is_none_or(|status| discriminant(&status) == discriminant(&one.status));
        let found = state.deliveries_before(webhook.id, filter.page.after().copied()).filter(has_status);
        let (page, next) = filter.page.take_from(found, |one| one.id);
        let data = page.into_iter().map(|one| WebhookDelivery::new(&webhook, one)).collect();
        ApiResponse::new(state.revision(), data).with_next_cursor(next)
    };
    Ok(app.background.run(find).await?)
}

/// Returns one delivery with its payload.
pub(crate) async fn read(
    app: App,
    Admin(user): Admin,
    Path((webhook, delivery)): Path<(String, String)>,
    consistency: Consistency,
) -> Result<ApiResponse<WebhookDeliveryDetails>, Problem> {
    let state = consistency.state(&app).await?;
    let webhook = state.webhook(&user.tenant, parse(&webhook)?).ok_or(WebhookRejection::NotFound)?;
    let delivery = state.delivery(webhook.id, parse_delivery(&delivery)?).ok_or(WebhookRejection::DeliveryNotFound)?;
    let payload = payload(app.directory(), Arc::clone(&state), delivery).await?;
    let data = WebhookDeliveryDetails { delivery: WebhookDelivery::new(webhook, delivery), payload };
    Ok(ApiResponse::new(state.revision(), data))
}

/// Queues a test event, and returns its pending delivery.
pub(crate) async fn test(
    app: App,
    Admin(user): Admin,
    Path(id): Path<String>,
) -> Result<ApiResponse<Option<WebhookDelivery>>, Problem> {
    let (tenant, webhook) = (user.tenant.clone(), parse(&id)?);
    let revision = propose(&app, &user, WebhookCommand::Test { tenant, webhook }).await?;
    let state = app.directory().read_local();
    let mut latest = state.deliveries_before(webhook, None);
    let sent = latest.find(|one| one.meeting.is_none()).zip(state.webhook(&user.tenant, webhook));
    let data = sent.map(|(delivery, webhook)| WebhookDelivery::new(webhook, delivery));
    Ok(ApiResponse::new(revision, data).with_message("Test event is being sent"))
}

pub(crate) async fn replay_failed(
    app: App,
    Admin(user): Admin,
    Path(id): Path<String>,
    body: JsonObject,
) -> Result<ApiResponse<QueuedDeliveries>, Problem> {
    let since = body.read(read_since)?;
    replay(&app, &user, &id, ReplaySelection::FailedSince(since)).await
}

pub(crate) async fn replay_one(
    app: App,
    Admin(user): Admin,
    Path((webhook, delivery)): Path<(String, String)>,
) -> Result<ApiResponse<QueuedDeliveries>, Problem> {
    let delivery = parse_delivery(&delivery)?;
    replay(&app, &user, &webhook, ReplaySelection::One(delivery)).await
}

async fn replay(
    app: &App,
    user: &SignedInUser,
    webhook: &str,
    selection: ReplaySelection,
) -> Result<ApiResponse<QueuedDeliveries>, Problem> {
    let command = WebhookCommand::Replay { tenant: user.tenant.clone(), webhook: parse(webhook)?, selection };
    let written = app.propose(user.audit_context(), None, Command::Webhook(command)).await?;
    let Applied::Replayed { deliveries } = written.applied else { return Err(Problem::internal()) };
    let message = format!("{deliveries} events are being sent");
    Ok(ApiResponse::new(written.revision, QueuedDeliveries { queued: deliveries }).with_message(message))
}

/// Reads the start time for replaying failed events. By default, all failed events are replayed.
pub(crate) fn read_since(fields: &mut Fields<'_>) -> Option<Timestamp> {
    fields.about("since", "Only events at this time or later. A date means 00:00 UTC.");
    Some(fields.range_start("since").unwrap_or_default())
}

fn parse_delivery(id: &str) -> Result<DeliveryId, Problem> {
    input::id(id).ok_or_else(|| WebhookRejection::DeliveryNotFound.into())
}
