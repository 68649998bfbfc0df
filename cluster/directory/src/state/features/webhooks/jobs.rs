//! Deliveries as a queue of background jobs. Those of a disabled webhook don't count, since nothing will send them.

use super::{Delivery, DeliveryStatus, ReplaySelection, Webhook};
use crate::model::{TenantId, Timestamp, WebhookId};
use crate::state::jobs::Declaration;
use crate::state::{Backlog, State};

pub(crate) const QUEUE: Declaration = Declaration { count: Some(count), retry, ..Declaration::RECORDED };

fn enabled<'s>(state: &'s State, tenant: Option<&'s TenantId>) -> impl Iterator<Item = &'s Webhook> {
    state.all_webhooks().filter(move |one| one.disabled.is_none() && tenant.is_none_or(|tenant| one.tenant == *tenant))
}

/// Leaves out the text of a response, which can repeat personal data.
fn problem(delivery: &Delivery) -> String {
    let webhook = delivery.webhook;
    match delivery.response_status {
        Some(status) => format!("{webhook}: the answer was {status}"),
        None => format!("{webhook}: {}", delivery.response_text),
    }
}

fn count(state: &State, tenant: Option<&TenantId>, backlog: &mut Backlog) {
    for webhook in enabled(state, tenant) {
        let (stored, mut first_events) = (state.stored_deliveries(webhook.id), 0);
        for (_, delivery) in state.next_deliveries(webhook.id) {
            let has_failed = delivery.attempted_at >= Some(delivery.queued_at);
            backlog.add(Some(delivery.queued_at), has_failed.then(|| problem(delivery)).as_deref());
            first_events += 1;
        }
        // The other events wait behind the first of their meeting.
        backlog.waiting += stored.waiting - first_events;
        backlog.failed += stored.failed;
    }
}

fn retry(state: &mut State, tenant: Option<&TenantId>) {
    let all: Vec<(TenantId, WebhookId)> = enabled(state, tenant).map(|one| (one.tenant.clone(), one.id)).collect();
    for (tenant, webhook) in all {
        let postponed = state.next_deliveries(webhook).filter(|(until, _)| *until > state.now);
        for delivery in postponed.map(|(_, one)| one.clone()).collect::<Vec<Delivery>>() {
            state.put_delivery(Delivery { status: DeliveryStatus::Waiting { until: state.now }, ..delivery });
        }
        // Only a missing or disabled webhook is rejected.
        let _ = state.replay(&tenant, webhook, ReplaySelection::FailedSince(Timestamp::default()));
    }
}
