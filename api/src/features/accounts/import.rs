//! `POST /api/auth/invitations/import`: invites all people in a CSV file, or none of them.

mod columns;
mod people;
mod rows;

#[cfg(test)]
mod tests;

use std::collections::HashMap;
use std::sync::Arc;

use axum::body::{Body, Bytes, to_bytes};
use axum::http::HeaderMap;
use plenary_directory::model::{Invitation, TenantId, Timestamp};
use plenary_directory::state::{Command, INVITATIONS_CAP, Import, InvitedPerson, State};
use plenary_protocol::FieldError;
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use self::people::{Fault, PeopleFile};
use super::invitations::{mail_quota, read_send_email};
use super::users::SignInMethod;
use crate::app::App;
use crate::auth::audit::AuditContext;
use crate::http::caller::Admin;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::Fields;
use crate::http::origin::Site;
use crate::http::problem::{Code, Problem};
use crate::http::query::{Parameters, parameters};
use crate::http::response::ApiResponse;
use crate::input::encoding;

/// The maximum size of a file in bytes. Exports of user directories have dozens of columns, and may be in UTF-16.
const MAX_FILE_BYTES: usize = 8_000_000;

/// The lifetime of imported invitations, in milliseconds. Schools import their users some weeks before a term begins.
const LIFETIME_MS: i64 = 30 * 24 * 3_600_000;

/// The maximum number of faulty rows that an error lists.
const MAX_FAULTS: usize = 20;

const DESCRIPTION: &str = "The body is a CSV file with at most 5,000 people, and columns for the email address and \
    optionally the name and the role (the user type). If a row is faulty, nobody is invited, and `errors` names the \
    rows. People who are users already are skipped. The invitations expire after 30 days. Importing a file again \
    changes nothing, and returns the links of the caller's invitations that are still open.";

/// The result of an import, or of its dry run.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct UserImport {
    /// The people in the order of the file.
    people: Vec<ImportedUser>,
    /// The headings of the columns that were not used.
    ignored_columns: Vec<String>,
    /// The people with the status `new` or `changed` get an email.
    is_mailed: bool,
}

/// One row of an imported file.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct ImportedUser {
    /// The number of the row, as spreadsheet programs show it.
    row: usize,
    email: String,
    name: Option<String>,
    user_type: Option<String>,
    status: ImportStatus,
    /// The link of the open invitation; `null` if there is none, if somebody else created it, and in a dry run.
    link: Option<String>,
}

/// What an import does with a row. `new`: the person is invited. `changed`: their invitation is replaced, because it
/// has another name or type. `invited`: they keep their invitation. `exists`: they are a user already. `duplicate`: an
/// earlier row has the same person.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum ImportStatus {
    New,
    Changed,
    Invited,
    Exists,
    Duplicate,
}

struct Options {
    is_dry_run: bool,
    sends_email: bool,
}

pub(super) fn endpoint() -> Endpoint {
    Endpoint::post("/api/auth/invitations/import", "Invite the people in a CSV file", Access::Admin, import)
        .query(read_options)
        .takes_table()
        .description(DESCRIPTION)
}

async fn import(
    app: App,
    Admin(admin): Admin,
    site: Site,
    query: Parameters,
    headers: HeaderMap,
    body: Body,
) -> Result<ApiResponse<UserImport>, Problem> {
    let Options { is_dry_run, sends_email } = parameters(query, |fields| Some(read_options(fields)))?;
    let (bytes, charset) = (read_body(body).await?, encoding::parameter(&headers, "charset"));
    let (before, now) = (app.directory().read_linearizable().await?, app.services.clock.now());
    let (state, tenant) = (Arc::clone(&before), admin.tenant.clone());
    let read = move || {
        let PeopleFile { people, ignored_columns } = people::read(&bytes, charset.as_deref()).map_err(refusal)?;
        Ok::<_, Problem>((plan(&state, &tenant, people, now)?, ignored_columns))
    };
    let (people, ignored_columns) = app.background.run(read).await??;
    let mail = mail_quota(&app, sends_email);
    let mut result = UserImport { people, ignored_columns, is_mailed: mail.is_some() };
    if is_dry_run {
        return Ok(ApiResponse::new(before.revision(), result).with_message("Dry run: nobody was invited"));
    }
    let people: Vec<InvitedPerson> = result.people.iter().filter_map(ImportedUser::to_invite).collect();
    let (message, mut revision) = (format!("People invited: {}", people.len()), before.revision());
    if !people.is_empty() {
        let (tenant, number) = (admin.tenant.clone(), Uuid::new_v4().as_u64_pair().1);
        let expires_at = Timestamp::from_millis(now.millis().saturating_add(LIFETIME_MS));
        for command in (Import { tenant, number, parts: 0, people, expires_at, mail }).into_commands() {
            // A repeated import changes nothing, so it needs no idempotency key.
            let context = AuditContext { request: None, ..admin.audit_context() };
            revision = app.propose(context, None, Command::Account(command)).await?.revision;
        }
    }
    let state = app.directory().read_local();
    for person in &mut result.people {
        let has_link = !matches!(person.status, ImportStatus::Exists | ImportStatus::Duplicate);
        let invitation = open_invitation(&state, &admin.tenant, &person.email, now).filter(|_| has_link);
        // Another administrator's invitation would outlast the removal of the caller.
        let invitation = invitation.filter(|one| one.created_by.as_ref() == Some(&admin.id));
        person.link = invitation.map(|one| site.link(&app, &app.tokens.invitation_path(one.id)));
    }
    Ok(ApiResponse::new(revision, result).with_message(message))
}

impl ImportedUser {
    fn to_invite(&self) -> Option<InvitedPerson> {
        let is_invited = matches!(self.status, ImportStatus::New | ImportStatus::Changed);
        let (email, name, user_type) = (self.email.clone(), self.name.clone(), self.user_type.clone());
        is_invited.then_some(InvitedPerson { email, name, user_type })
    }
}

/// Decides what happens to each row.
fn plan(
    state: &State,
    tenant: &TenantId,
    people: Vec<(usize, InvitedPerson)>,
    now: Timestamp,
) -> Result<Vec<ImportedUser>, Problem> {
    let mut first_rows = HashMap::new();
    let decide = |(row, InvitedPerson { email, name, user_type })| {
        let is_user = |user| SignInMethod::of(state, tenant, user) != SignInMethod::None;
        let status = match open_invitation(state, tenant, &email, now) {
            _ if *first_rows.entry(email.to_lowercase()).or_insert(row) != row => ImportStatus::Duplicate,
            _ if state.user_at(tenant, &email).is_some_and(is_user) => ImportStatus::Exists,
            Some(open) if open.name == name && open.user_type == user_type => ImportStatus::Invited,
            Some(_) => ImportStatus::Changed,
            None => ImportStatus::New,
        };
        ImportedUser { row, email, name, user_type, status, link: None }
    };
    let people: Vec<ImportedUser> = people.into_iter().map(decide).collect();
    let new = people.iter().filter(|one| one.status == ImportStatus::New).count();
    let open = state.invitations(tenant).filter(|one| one.expires_at > now).count();
    if open + new > INVITATIONS_CAP {
        let message = format!(
            "at most {INVITATIONS_CAP} invitations can be open, and these {new} don't fit beside the {open} open \
             ones: wait until people have accepted, or revoke invitations"
        );
        return Err(Problem::new(Code::Conflict, message));
    }
    Ok(people)
}

fn open_invitation<'s>(state: &'s State, tenant: &TenantId, email: &str, now: Timestamp) -> Option<&'s Invitation> {
    state.invitations_to(tenant, email).filter(|one| one.expires_at > now).last()
}

async fn read_body(body: Body) -> Result<Bytes, Problem> {
    to_bytes(body, MAX_FILE_BYTES).await.map_err(|_| {
        let megabytes = MAX_FILE_BYTES / 1_000_000;
        let message =
            format!("the file is incomplete or larger than {megabytes} MB: delete the columns that are not needed");
        Problem::of_field(Code::PayloadTooLarge, "file", "too_large", message)
    })
}

/// The error for a file with faults. It lists the first of them.
fn refusal(faults: Vec<Fault>) -> Problem {
    let error = |path: String, message| FieldError { path, code: "malformed".to_owned(), message };
    let more = faults.len().checked_sub(MAX_FAULTS).filter(|more| *more > 0);
    let more = more.map(|more| error("file".to_owned(), format!("further rows with faults: {more}")));
    let errors = faults.into_iter().take(MAX_FAULTS).map(|Fault { row, cause }| match row {
        Some(row) => error(format!("rows.{row}"), format!("row {row}: {cause}")),
        None => error("file".to_owned(), cause),
    });
    Problem::of_fields(errors.chain(more).collect()).err().unwrap_or_else(Problem::internal)
}

fn read_options(fields: &mut Fields<'_>) -> Options {
    fields.protect(&["dry_run"]);
    fields.about("dry_run", "Whether to only report what the import would do. Default: `false`.");
    Options { is_dry_run: fields.boolean("dry_run").unwrap_or(false), sends_email: read_send_email(fields) }
}
