//! `GET /api/audit`: the audit trail.

use std::sync::Arc;
use std::time::Duration;

use plenary_directory::model::{AuditEntry, MeetingId, TenantId, Timestamp};
use plenary_directory::state::{AuditArchive, AuditFilter, State};
use tokio::time::Instant;

use super::archives;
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

/// A page ends early after reading this many archives, or after reading archives for this long.
const PAGE_ARCHIVES: usize = 64;
const PAGE_TIME: Duration = Duration::from_secs(5);

const AUDIT_DESCRIPTION: &str = "Newest first. Records changes to meetings, participants, API keys and accounts, but \
    no reads, password sign-ins or rejected requests. `plenary audit verify` on a node proves that no entry was \
    changed or removed. A page of old entries can be short or empty: the list ends only when `next_cursor` is `null`.";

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
    let (limit, resident) = (filter.limit, Arc::clone(&state));
    let tenant = user.tenant.clone();
    let mut search =
        app.background.run(move || Search::of_resident(&resident, filter.resolve(&resident, tenant), limit)).await?;
    let next = search.fill_page(&app, limit).await?;
    let shared = app.clone();
    let respond = move || {
        let data: Vec<_> = search.found.iter().map(|entry| ListedAuditEntry::new(&shared, &state, entry)).collect();
        ApiResponse::new(state.revision(), data).with_next_cursor(next)
    };
    Ok(app.background.run(respond).await?)
}

/// The search for one page.
struct Search {
    filter: AuditFilter,
    /// Newest first.
    found: Vec<Arc<AuditEntry>>,
    /// The archives that are left to read, oldest first.
    archives: Vec<Arc<AuditArchive>>,
}

impl Search {
    fn of_resident(state: &State, filter: AuditFilter, limit: usize) -> Self {
        let found: Vec<_> = state.find_audit_entries(&filter).rev().take(limit + 1).cloned().collect();
        let archives = if found.len() > limit { Vec::new() } else { state.find_audit_archives(&filter) };
        Self { filter, found, archives }
    }

    /// Reads archives until the page is full, and returns the cursor of the next one.
    async fn fill_page(&mut self, app: &App, limit: usize) -> Result<Option<u64>, Problem> {
        let (started, mut read) = (Instant::now(), 0);
        while self.found.len() <= limit {
            let Some(archive) = self.archives.pop() else { return Ok(None) };
            let resume = Some(self.filter.before.unwrap_or(u64::MAX).min(archive.last + 1));
            if read == PAGE_ARCHIVES || started.elapsed() > PAGE_TIME {
                return Ok(resume);
            }
            match archives::search(app, &archive, &self.filter).await {
                Ok(entries) => self.found.extend(entries.into_iter().rev()),
                // The newer entries stay readable, and the next page reports the fault.
                Err(_) if !self.found.is_empty() => return Ok(resume),
                Err(fault) => return Err(fault.into_problem(&format!("skip them with `cursor={}`", archive.first))),
            }
            read += 1;
        }
        self.found.truncate(limit);
        Ok(self.found.last().map(|last| last.sequence))
    }
}

impl Filter {
    fn resolve(self, state: &State, tenant: TenantId) -> AuditFilter {
        let Self { before, meeting, user, action, from, to, .. } = self;
        let user = user.and_then(|text| people::data_subject(state, &tenant, &text));
        let subjects = user.map(|of| state.subjects_of(&state.whole_identity_of(&tenant, &of)).collect());
        AuditFilter { tenant, before, action: action.unwrap_or_default(), meeting, subjects, from, to }
    }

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
