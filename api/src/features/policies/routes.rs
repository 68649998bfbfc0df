//! `/api/policy`: administrators read and replace the policy of their tenant.

use std::sync::Arc;
use std::time::Duration;

use axum::http::{HeaderName, HeaderValue};
use plenary_directory::model::{RetentionDays, TenantId, Timestamp};
use plenary_directory::state::{Command, PolicyCommand, State};

use super::activity;
use super::fields::{NO_POLICY, read_policy};
use super::view::{PolicyDetails, RetentionLimits};
use crate::app::App;
use crate::http::body::JsonObject;
use crate::http::caller::Admin;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::problem::{Code, Problem};
use crate::http::response::ApiResponse;
use crate::http::revision::{Consistency, IfMatch, tag};

type Tagged = ([(HeaderName, HeaderValue); 1], ApiResponse<PolicyDetails>);

pub(crate) fn endpoints() -> Vec<Endpoint> {
    const POLICY: &str = "/api/policy";
    vec![
        Endpoint::get(POLICY, "Get the policy of my tenant", Access::Admin, read),
        Endpoint::put(POLICY, "Replace the policy of my tenant", Access::Admin, replace)
            .body(|fields| read_policy(fields, RetentionLimits::default()))
            .description(
                "An omitted field gets its value from the preset `open`. The policy also applies to existing meetings. \
                 Send the `ETag` in `If-Match` to detect concurrent changes.",
            ),
        Endpoint::post("/api/auth/activity", "Postpone the idle sign-out", Access::User, activity::report).description(
            "Send this about once a minute while the user is active or in a call. Other requests don't count as \
             activity.",
        ),
    ]
}

async fn read(app: App, Admin(admin): Admin, consistency: Consistency) -> Result<Tagged, Problem> {
    respond(&app, consistency.state(&app).await?, admin.tenant.clone()).await
}

async fn replace(app: App, Admin(admin): Admin, if_match: IfMatch, body: JsonObject) -> Result<Tagged, Problem> {
    if body.is_absent {
        return Err(Problem::of_field(Code::ValidationFailed, "body", "required", NO_POLICY));
    }
    let (policy, is_confirmed) = body.read(|fields| Some(read_policy(fields, RetentionLimits::of(&app.settings))))?;
    let (state, tenant) = (app.directory().read_linearizable().await?, admin.tenant.clone());
    let expected = if_match.expected(state.policy_revision(&tenant));
    let policy = if state.stores_policies_as_sent() { policy } else { policy.compact() };
    let (retention, now) = (policy.retention, app.services.clock.now());
    if !is_confirmed && app.background.run(move || deletes_data(&state, &tenant, retention, now)).await? {
        let message = "this `retention` deletes data within minutes: check GET /api/retention/preview with the same \
            periods, and send `confirm_deletion: true`";
        return Err(Problem::of_field(Code::Conflict, "confirm_deletion", "required", message));
    }
    let command = PolicyCommand::Set { tenant: admin.tenant.clone(), policy: Arc::new(policy), expected };
    let written = app.propose(admin.audit_context(), None, Command::Policy(command)).await?;
    let state = app.directory().read_at_least(written.revision).await?;
    let (tag, response) = respond(&app, state, admin.tenant.clone()).await?;
    Ok((tag, response.with_message("Policy saved")))
}

async fn respond(app: &App, state: Arc<State>, tenant: TenantId) -> Result<Tagged, Problem> {
    let (tag, limits) = (tag(state.policy_revision(&tenant)), RetentionLimits::of(&app.settings));
    let describe = move || ApiResponse::new(state.revision(), PolicyDetails::new(&state, &tenant, limits));
    Ok((tag, app.background.run(describe).await?))
}

/// Whether data is older than one of the periods that `new` shortens.
fn deletes_data(state: &State, tenant: &TenantId, new: RetentionDays, now: Timestamp) -> bool {
    let old = state.policy(tenant).map(|policy| policy.retention).unwrap_or_default();
    let shortened = |new: Option<u32>, old: Option<u32>| {
        new.filter(|new| old.is_none_or(|old| *new < old)).map(|days| Duration::from_hours(24) * days)
    };
    let is_own = |meeting| state.tenant_of_meeting(meeting).as_ref() == Some(tenant);
    shortened(new.meeting_days, old.meeting_days)
        .is_some_and(|kept| state.expired_meetings(now, kept).any(|meeting| meeting.tenant == *tenant))
        || shortened(new.occurrence_days, old.occurrence_days)
            .is_some_and(|kept| state.expired_occurrences(now.before(kept)).any(|(series, _)| is_own(series)))
        || shortened(new.recording_days, old.recording_days)
            .is_some_and(|kept| state.recordings_older_than(kept, now).any(|(_, one)| is_own(one.meeting)))
}
