//! The JSON representation of a queue.

use plenary_directory::model::{NodeId, TenantId, Timestamp};
use plenary_directory::state::{Backlog, Queue, State};
use schemars::JsonSchema;
use serde::Serialize;

use crate::app::App;

/// The backlog of one kind of background job.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct JobQueue {
    /// Its name, such as `composites`. Later versions can have more queues.
    queue: String,
    /// The jobs that are waiting or running.
    waiting: u32,
    /// How many of those are held up by a failed attempt.
    retrying: u32,
    /// The jobs that were given up, and can be retried.
    failed: u32,
    /// When the oldest waiting job entered the queue.
    oldest_at: Option<Timestamp>,
    /// Why a job is held up or has failed.
    problem: Option<String>,
    /// The nodes that take no jobs of this queue for a while. Empty without `all_tenants`.
    barred_nodes: Vec<BarredNode>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct BarredNode {
    node_id: NodeId,
    until: Timestamp,
    problem: String,
}

impl JobQueue {
    /// A tenant's part of a queue, or with `None` all of it.
    pub(super) fn new(app: &App, state: &State, queue: Queue, tenant: Option<&TenantId>) -> Self {
        let now = app.services.clock.now();
        let Backlog { waiting, retrying, failed, oldest, mut problem } = state.backlog(queue, tenant, now);
        if queue == Queue::Mail && waiting > 0 && !app.settings.sends_mails {
            problem = Some("no mail server is configured (`mail.smtp`)".to_owned());
        }
        let bars = state.bars(queue, now).filter(|_| tenant.is_none());
        let barred_nodes =
            bars.map(|(node_id, bar)| BarredNode { node_id, until: bar.until, problem: bar.cause.clone() }).collect();
        Self { queue: queue.name().to_owned(), waiting, retrying, failed, oldest_at: oldest, problem, barred_nodes }
    }
}
