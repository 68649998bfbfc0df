//! `/api/webhooks`: the URLs at which applications receive the events of a tenant's meetings.

use std::sync::Arc;

use plenary_directory::model::{Timestamp, WebhookId};
use plenary_directory::state::{Command, Webhook, WebhookCommand, WebhookRejection, WebhookSecret};
use uuid::Uuid;

use super::fields::{read_new, read_overlap, read_patch};
use super::view::{WebhookView, WebhookWithSecret};
use crate::app::App;
use crate::features::accounts::people;
use crate::http::body::JsonObject;
use crate::http::caller::{Admin, SignedInUser};
use crate::http::endpoint::{Access, Endpoint};
use crate::http::path::Path;
use crate::http::problem::{Code, Problem};
use crate::http::response::{ApiResponse, Created, MessageResponse};
use crate::http::revision::Consistency;
use crate::input;
use crate::settings::webhooks::ReceiverRules;

const CREATE_DESCRIPTION: &str = "The `url` receives a POST request for each event, in the format of the Standard \
    Webhooks specification. The receiver verifies the signatures with the `secret`, which only this response and \
    `POST …/rotate-secret` return.";

const REPLAY_DESCRIPTION: &str = "Resends all failed events, or only those after `since`. Each keeps its `webhook-id`.";

pub(crate) fn endpoints() -> Vec<Endpoint> {
    const WEBHOOKS: &str = "/api/webhooks";
    const WEBHOOK: &str = "/api/webhooks/{webhook_id}";
    const SECRET: &str = "/api/webhooks/{webhook_id}/rotate-secret";
    const TEST: &str = "/api/webhooks/{webhook_id}/test";
    const REPLAY: &str = "/api/webhooks/{webhook_id}/replay";
    const DELIVERIES: &str = "/api/webhooks/{webhook_id}/deliveries";
    const DELIVERY: &str = "/api/webhooks/{webhook_id}/deliveries/{delivery_id}";
    const REPLAY_ONE: &str = "/api/webhooks/{webhook_id}/deliveries/{delivery_id}/replay";
    const DELIVERY_ID: &str = "The `id` of the delivery, which its receiver gets as `webhook-id`.";
    let rules = ReceiverRules::default();
    vec![
        Endpoint::post(WEBHOOKS, "Create a webhook", Access::Admin, create)
            .body(|fields| read_new(fields, &rules))
            .description(CREATE_DESCRIPTION),
        Endpoint::get(WEBHOOKS, "List webhooks", Access::Admin, list),
        Endpoint::get(WEBHOOK, "Get a webhook", Access::Admin, read),
        Endpoint::patch(WEBHOOK, "Update a webhook", Access::Admin, update)
            .body(|fields| read_patch(fields, &rules))
            .description(
                "While a webhook is disabled, new events are neither sent nor stored. Events that were already \
                    waiting are sent when it is enabled again.",
            ),
        Endpoint::delete(WEBHOOK, "Delete a webhook", Access::Admin, delete)
            .description("Waiting events are discarded."),
        Endpoint::post(SECRET, "Rotate the secret of a webhook", Access::Admin, rotate_secret)
            .body(read_overlap)
            .description(
                "During the overlap period, events are signed with both secrets, so the receiver can switch at \
                    any time.",
            ),
        Endpoint::post(TEST, "Send a test event", Access::Admin, super::deliveries::test).description(
            "Sends a `webhook.test` event immediately, even if earlier attempts failed. `GET …/deliveries` \
                shows the result.",
        ),
        Endpoint::post(REPLAY, "Replay failed events", Access::Admin, super::deliveries::replay_failed)
            .body(super::deliveries::read_since)
            .description(REPLAY_DESCRIPTION),
        Endpoint::get(DELIVERIES, "List the deliveries of a webhook", Access::Admin, super::deliveries::list)
            .query(super::deliveries::Filter::read)
            .description("Newest first, with the result of the last attempt. Deliveries are kept for up to 30 days."),
        Endpoint::get(DELIVERY, "Get a delivery of a webhook", Access::Admin, super::deliveries::read)
            .path_parameter("delivery_id", DELIVERY_ID)
            .description("Includes the `payload`."),
        Endpoint::post(REPLAY_ONE, "Replay an event", Access::Admin, super::deliveries::replay_one)
            .path_parameter("delivery_id", DELIVERY_ID)
            .description("Works for accepted events too. The event keeps its `webhook-id`."),
    ]
}

async fn create(
    app: App,
    Admin(user): Admin,
    body: JsonObject,
) -> Result<Created<ApiResponse<Option<WebhookWithSecret>>>, Problem> {
    let new = body.read(|fields| read_new(fields, &app.settings.receivers))?;
    if let Some(id) = new.livekit_key
        && app.directory().read_linearizable().await?.livekit_key(id).is_none_or(|key| key.tenant != user.tenant)
    {
        let message = "`livekit_key` is not a LiveKit key: take the `id` from GET /api/livekit/keys";
        return Err(Problem::of_field(Code::ValidationFailed, "livekit_key", "not_found", message));
    }
    let id = WebhookId::from_uuid(Uuid::now_v7());
    let webhook = Webhook {
        id,
        tenant: user.tenant.clone(),
        url: new.url,
        description: new.description,
        events: new.events,
        secrets: vec![new_secret(&app, id)?],
        created_at: Timestamp::default(),
        created_by: None,
        disabled: None,
        failures: 0,
        failing_since: None,
        is_reported: false,
        paused_until: Timestamp::default(),
        lost: 0,
        livekit_key: new.livekit_key,
    };
    let revision = propose(&app, &user, WebhookCommand::Create(Arc::new(webhook))).await?;
    let state = app.directory().read_local();
    let created = user.created_id(&state).map_or(id, WebhookId::from_uuid);
    let data = state.webhook(&user.tenant, created).map(|webhook| WebhookWithSecret::new(&app, &state, webhook));
    Ok(Created(ApiResponse::new(revision, data).with_message("Webhook created")))
}

async fn list(
    app: App,
    Admin(user): Admin,
    consistency: Consistency,
) -> Result<ApiResponse<Vec<WebhookView>>, Problem> {
    let state = consistency.state(&app).await?;
    let data = state.webhooks(&user.tenant).map(|webhook| WebhookView::new(&state, webhook)).collect();
    Ok(ApiResponse::new(state.revision(), data))
}

async fn read(
    app: App,
    Admin(user): Admin,
    Path(id): Path<String>,
    consistency: Consistency,
) -> Result<ApiResponse<WebhookView>, Problem> {
    let state = consistency.state(&app).await?;
    let webhook = state.webhook(&user.tenant, parse(&id)?).ok_or(WebhookRejection::NotFound)?;
    Ok(ApiResponse::new(state.revision(), WebhookView::new(&state, webhook)))
}

async fn update(
    app: App,
    Admin(user): Admin,
    Path(id): Path<String>,
    body: JsonObject,
) -> Result<ApiResponse<Option<WebhookView>>, Problem> {
    let patch = body.read_update(|fields| read_patch(fields, &app.settings.receivers))?;
    let (tenant, webhook) = (user.tenant.clone(), parse(&id)?);
    let revision = propose(&app, &user, WebhookCommand::Update { tenant, webhook, patch }).await?;
    let state = app.directory().read_local();
    let data = state.webhook(&user.tenant, webhook).map(|webhook| WebhookView::new(&state, webhook));
    Ok(ApiResponse::new(revision, data).with_message("Webhook updated"))
}

async fn delete(app: App, Admin(user): Admin, Path(id): Path<String>) -> Result<MessageResponse, Problem> {
    let (tenant, webhook) = (user.tenant.clone(), parse(&id)?);
    let revision = propose(&app, &user, WebhookCommand::Delete { tenant, webhook }).await?;
    Ok(MessageResponse::new(revision, "Webhook deleted"))
}

async fn rotate_secret(
    app: App,
    Admin(user): Admin,
    Path(id): Path<String>,
    body: JsonObject,
) -> Result<ApiResponse<Option<WebhookWithSecret>>, Problem> {
    let overlap = i64::try_from(body.read(read_overlap)?.as_millis()).map_err(|_| Problem::internal())?;
    let (tenant, webhook) = (user.tenant.clone(), parse(&id)?);
    let both_until = Timestamp::from_millis(app.services.clock.now().millis().saturating_add(overlap));
    let command = WebhookCommand::RotateSecret { tenant, webhook, secret: new_secret(&app, webhook)?, both_until };
    let revision = propose(&app, &user, command).await?;
    let state = app.directory().read_local();
    let data = state.webhook(&user.tenant, webhook).map(|webhook| WebhookWithSecret::new(&app, &state, webhook));
    Ok(ApiResponse::new(revision, data).with_message("Secret replaced"))
}

/// Proposes a command, and returns its revision.
pub(crate) async fn propose(app: &App, user: &SignedInUser, command: WebhookCommand) -> Result<u64, Problem> {
    // This also lets the cluster email them if the receiver fails.
    people::remember_maker(app, user).await;
    Ok(app.propose(user.audit_context(), None, Command::Webhook(command)).await?.revision)
}

pub(crate) fn parse(id: &str) -> Result<WebhookId, Problem> {
    input::id(id).ok_or_else(|| WebhookRejection::NotFound.into())
}

fn new_secret(app: &App, webhook: WebhookId) -> Result<WebhookSecret, Problem> {
    let mut key = [0; 32];
    aws_lc_rs::rand::fill(&mut key).map_err(|_| Problem::internal())?;
    Ok(app.signing_secrets.protect_webhook(&app.directory().read_local(), webhook, key))
}
