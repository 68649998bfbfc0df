//! `GET /api/audit`: the audit trail.

use plenary_directory::model::{MeetingId, SubjectId, TenantId, Timestamp};
use plenary_directory::search::AuditFilter;
use plenary_directory::state::State;

use super::view::ListedAuditEntry;
use crate::app::App;
use crate::features::accounts::people;
use crate::http::caller::Admin;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::Fields;
use crate::http::problem::Problem;
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, Paged};
use crate::http::revision::Consistency;
use crate::input;

/// The default number of entries.
const DEFAULT_LIMIT: u64 = 100;

const AUDIT_DESCRIPTION: &str = "Newest first. Records changes to meetings, participants, API keys and accounts, but \
    no reads, password sign-ins or rejected requests. `plenary audit verify` on a node proves that no entry was \
    changed or removed.";

pub(crate) fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/audit", "List audit entries", Access::Admin, list)
            .query(Filter::read)
            .description(AUDIT_DESCRIPTION),
    ]
}

/// The query parameters.
#[derive(Debug)]
pub(crate) struct Filter {
    limit: usize,
    /// Selects only entries with a sequence number below this value.
    before: Option<u64>,
    meeting: Option<MeetingId>,
    user: Option<String>,
    action: Option<String>,
    from: Option<Timestamp>,
    to: Option<Timestamp>,
}

/// Lists the entries of the caller's tenant, newest first.
async fn list(
    app: App,
    Admin(user): Admin,
    consistency: Consistency,
    query: Parameters,
) -> Result<Paged<Vec<ListedAuditEntry>>, Problem> {
    let filter = parameters(query, |fields| Some(Filter::read(fields)))?;
    let state = consistency.state(&app).await?;
    let (tenant, shared) = (user.tenant.clone(), app.clone());
    Ok(app.background.run(move || find(&shared, &state, &tenant, &filter)).await?)
}

fn find(app: &App, state: &State, tenant: &TenantId, filter: &Filter) -> Paged<Vec<ListedAuditEntry>> {
    let user = filter.user.as_ref().and_then(|text| people::data_subject(state, tenant, text));
    let subjects: Option<Vec<SubjectId>> =
        user.as_ref().map(|of| state.subjects_of(&state.whole_identity_of(tenant, of)).collect());
    let wanted = AuditFilter {
        tenant,
        before: filter.before,
        action: filter.action.as_deref(),
        meeting: filter.meeting,
        subjects: subjects.as_deref(),
    };
    // The index has no times, because the cluster's time can be set back. A tenant has at most 50,000 entries to scan.
    let has_times = filter.from.is_some() || filter.to.is_some();
    let mut page =
        app.search.audit(state, &wanted, if has_times { usize::MAX } else { filter.limit.saturating_add(1) });
    page.retain(|entry| filter.from.is_none_or(|from| entry.at >= from) && filter.to.is_none_or(|to| entry.at < to));
    let has_more = page.len() > filter.limit;
    page.truncate(filter.limit);
    let next = page.last().filter(|_| has_more).map(|last| last.sequence.to_string());
    let data: Vec<_> = page.into_iter().map(|entry| ListedAuditEntry::new(app, state, entry)).collect();
    ApiResponse::new(state.revision(), data).with_next_cursor(next)
}

impl Filter {
    pub(crate) fn read(fields: &mut Fields<'_>) -> Self {
        fields.about("cursor", "The `next_cursor` of the previous page.");
        fields.about("limit", "The maximum number of entries.");
        fields.about("meeting_id", "Only entries about this meeting.");
        fields.about("user_id", "Only entries of this user, under any of their linked ids.");
        fields.about("action", "Only actions with this prefix, such as `meeting.` or `account.remove`.");
        fields.about("from", "Only entries from this time on. A date means 00:00 UTC.");
        fields.about("to", "Only entries before this time. A date includes that day (UTC).");
        let cursor = fields.text("cursor", 1..=20).map(|text| text.parse());
        if matches!(cursor, Some(Err(_))) {
            fields.add_error("cursor", "unknown_value", "`cursor` must be the `next_cursor` of a previous response");
        }
        let meeting = fields.text("meeting_id", 1..=128).map(|text| input::id(&text));
        if meeting == Some(None) {
            fields.add_error("meeting_id", "unknown_value", "`meeting_id` must be the `id` of a meeting");
        }
        Self {
            limit: usize::try_from(fields.integer("limit", 1..=1000).unwrap_or(DEFAULT_LIMIT)).unwrap_or(usize::MAX),
            before: cursor.and_then(Result::ok),
            meeting: meeting.flatten(),
            user: fields.text("user_id", 1..=261),
            action: fields.text("action", 1..=40),
            from: fields.range_start("from"),
            to: fields.range_end("to"),
        }
    }
}
