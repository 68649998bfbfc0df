//! `/api/outbox`: a tenant's sent and unsent emails about meetings and webhooks, with their content.

use std::sync::Arc;

use plenary_directory::model::{Mail, MailId, MailStatus, Timestamp};
use plenary_directory::state::{Applied, Command, Need};

use super::view::{OutboxEntry, QueuedEmails};
use crate::app::App;
use crate::http::body::JsonObject;
use crate::http::caller::Admin;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::Fields;
use crate::http::origin::Site;
use crate::http::page::Page;
use crate::http::problem::{Code, Problem};
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, Paged};
use crate::http::revision::Consistency;
use crate::input;

/// The default number of emails.
const DEFAULT_LIMIT: usize = 50;

/// The maximum number of ids in one request.
const MAX_IDS: usize = 1000;

/// The values of the `status` filter. The `until` time in `Waiting` is only a placeholder.
const STATUSES: [(&str, MailStatus); 3] = [
    ("waiting", MailStatus::Waiting { until: Timestamp::from_millis(0) }),
    ("sent", MailStatus::Sent),
    ("failed", MailStatus::Failed),
];

pub(crate) fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/outbox", "List emails about meetings", Access::Admin, list)
            .query(Filter::read)
            .description(
                "Each entry has the text of the email, whether or not it was sent, without personal links and \
                    telephone codes. The outbox keeps all \
                    unsent emails, and the newest 45,000 emails across all tenants, except withdrawn invitations.",
            ),
        Endpoint::post("/api/outbox/retry", "Send emails now", Access::Admin, retry).body(read_selection).description(
            "Sends emails without waiting for their next scheduled attempt. Without `mail_ids`, selects all \
                    waiting emails. GET /api/outbox shows the result a moment later.",
        ),
    ]
}

/// The query parameters.
#[derive(Debug)]
pub(crate) struct Filter {
    status: Option<MailStatus>,
    page: Page<MailId>,
}

/// Lists the emails, newest first.
async fn list(
    app: App,
    Admin(user): Admin,
    consistency: Consistency,
    query: Parameters,
    site: Site,
) -> Result<Paged<Vec<OutboxEntry>>, Problem> {
    let filter = parameters(query, |fields| Some(Filter::read(fields)))?;
    let state = consistency.state(&app).await?;
    let (listed, tenant) = (Arc::clone(&state), user.tenant.clone());
    let find = move || {
        let mails = listed.mails_before(&tenant, filter.status, filter.page.after().copied());
        filter.page.take_from(mails.cloned(), |mail| mail.id)
    };
    let (page, next) = app.background.run(find).await?;
    let mut data = Vec::new();
    for mails in page.chunk_by(|one, other| one.meeting == other.meeting).map(<[Mail]>::to_vec).collect::<Vec<_>>() {
        // If the meeting's archive can't be read, its emails are listed without their text.
        let with_meeting = app.directory().with_meeting(Arc::clone(&state), mails[0].meeting, Need::Nothing).await;
        let state = with_meeting.unwrap_or_else(|_| Arc::clone(&state));
        let (shared, address) = (app.clone(), site.link(&app, ""));
        let render = move || Vec::from_iter(mails.iter().map(|mail| OutboxEntry::new(&shared, &state, mail, &address)));
        data.extend(app.background.run(render).await?);
    }
    Ok(ApiResponse::new(state.revision(), data).with_next_cursor(next))
}

/// `POST /api/outbox/retry`: makes the leader send emails immediately.
async fn retry(app: App, Admin(user): Admin, body: JsonObject) -> Result<ApiResponse<QueuedEmails>, Problem> {
    let ids = body.read(|fields| Some(read_selection(fields)))?;
    let mails = ids.map(|ids| ids.iter().map(|id| parse(id)).collect::<Result<Vec<_>, _>>()).transpose()?;
    let some = mails.is_some();
    let command = Command::RetryMails { tenant: user.tenant.clone(), mails };
    let written = app.propose(user.audit_context(), None, command).await?;
    let Applied::Mailed { written: queued, .. } = written.applied else { return Err(Problem::internal()) };
    if some && queued == 0 {
        let message = "none of `mail_ids` is an unsent email: take the ids from GET /api/outbox";
        return Err(Problem::of_field(Code::NotFound, "mail_ids", "not_found", message));
    }
    let message = if app.settings.sends_mails {
        format!("{queued} emails are being sent")
    } else {
        format!("{queued} emails are waiting: no mail server is configured (`mail.smtp`)")
    };
    Ok(ApiResponse::new(written.revision, QueuedEmails { queued }).with_message(message))
}

/// Reads the selected emails; `None` selects all emails that are waiting to be sent.
fn read_selection(fields: &mut Fields<'_>) -> Option<Vec<String>> {
    fields.about("mail_ids", "The `id`s of unsent emails, including those with the status `failed`.");
    fields.texts("mail_ids", MAX_IDS, 1..=100)
}

fn parse(id: &str) -> Result<MailId, Problem> {
    input::id(id).ok_or_else(|| {
        let message = format!("`{id}` is not the id of an email: take the `id` from GET /api/outbox");
        Problem::of_field(Code::ValidationFailed, "mail_ids", "unknown_value", message)
    })
}

impl Filter {
    pub(crate) fn read(fields: &mut Fields<'_>) -> Self {
        fields.about("status", "Only items with this status.");
        Self { status: fields.choice("status", &STATUSES), page: Page::read(fields, DEFAULT_LIMIT) }
    }
}
