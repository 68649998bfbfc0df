//! `/api/jobs`: the backlog of each queue of background jobs, and retrying them.

use std::sync::Arc;

use plenary_directory::model::TenantId;
use plenary_directory::state::{Command, JobCommand, Queue, State};

use super::view::JobQueue;
use crate::app::App;
use crate::auth::{DEFAULT_TENANT, User};
use crate::http::body::JsonObject;
use crate::http::caller::Admin;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::Fields;
use crate::http::problem::{Code, Problem};
use crate::http::query::{Parameters, parameters};
use crate::http::response::ApiResponse;
use crate::http::revision::Consistency;

pub(crate) fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/jobs", "List the queues of background jobs", Access::Admin, list)
            .query(read_all_tenants)
            .description("Such as composite videos, archives, webhook events and emails."),
        Endpoint::post("/api/jobs/retry", "Retry background jobs", Access::Admin, retry).body(read_retry).description(
            "Ends the delays of waiting jobs, and queues failed ones again: at most 10,000 composite videos per \
                request. Returns the queues.",
        ),
    ]
}

async fn list(
    app: App,
    Admin(user): Admin,
    consistency: Consistency,
    query: Parameters,
) -> Result<ApiResponse<Vec<JobQueue>>, Problem> {
    let tenant = tenant_of(&user, parameters(query, |fields| Some(read_all_tenants(fields)))?)?;
    queues(&app, consistency.state(&app).await?, tenant).await
}

async fn retry(app: App, Admin(user): Admin, body: JsonObject) -> Result<ApiResponse<Vec<JobQueue>>, Problem> {
    let (queue, all_tenants) = body.read(|fields| Some(read_retry(fields)))?;
    let tenant = tenant_of(&user, all_tenants)?;
    if !app.directory().read_local().records_jobs() {
        return Err(Problem::new(
            Code::Conflict,
            "this needs cluster version 6: finish the upgrade of all nodes first",
        ));
    }
    app.propose(user.audit_context(), None, Command::Job(JobCommand::Retry { queue, tenant: tenant.clone() })).await?;
    queues(&app, app.directory().read_local(), tenant).await
}

async fn queues(app: &App, state: Arc<State>, tenant: Option<TenantId>) -> Result<ApiResponse<Vec<JobQueue>>, Problem> {
    let shared = app.clone();
    let list = move || {
        let view = |queue: &Queue| JobQueue::new(&shared, &state, *queue, tenant.as_ref());
        ApiResponse::new(state.revision(), Queue::ALL.iter().map(view).collect::<Vec<JobQueue>>())
    };
    Ok(app.background.run(list).await?)
}

/// The tenant whose jobs a request is about; `None` for all.
fn tenant_of(user: &User, all_tenants: bool) -> Result<Option<TenantId>, Problem> {
    if all_tenants && user.tenant.as_str() != DEFAULT_TENANT {
        let message = format!("only administrators of the tenant `{DEFAULT_TENANT}` can set `all_tenants`");
        return Err(Problem::of_field(Code::AccessDenied, "all_tenants", "not_allowed", message));
    }
    Ok((!all_tenants).then(|| user.tenant.clone()))
}

fn read_all_tenants(fields: &mut Fields<'_>) -> bool {
    fields.about("all_tenants", "Covers the whole cluster. Only for administrators of the tenant `default`.");
    fields.boolean("all_tenants").unwrap_or(false)
}

fn read_retry(fields: &mut Fields<'_>) -> (Option<Queue>, bool) {
    let names: Vec<(&str, Queue)> = Queue::ALL.iter().map(|queue| (queue.name(), *queue)).collect();
    fields.about("queue", "Default: all queues.");
    (fields.choice("queue", &names), read_all_tenants(fields))
}
