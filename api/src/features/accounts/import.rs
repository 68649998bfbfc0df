//! `POST /api/auth/invitations/import`: invites all people in a CSV file, or none of them.

mod columns;
mod layout;
mod people;
mod rows;
mod vocabulary;

#[cfg(test)]
mod tests;

use std::collections::HashMap;
use std::sync::Arc;

use axum::body::{Body, Bytes, to_bytes};
use axum::http::HeaderMap;
use axum::http::header::ACCEPT_LANGUAGE;
use encoding_rs::Encoding;
use plenary_directory::model::{Invitation, Profile, TenantId, Timestamp};
use plenary_directory::state::{Command, INVITATIONS_CAP, Import, InvitedPerson, State};
use plenary_protocol::FieldError;
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use self::columns::ImportField;
use self::people::{Fault, ImportColumn, PeopleFile, SkippedRow};
use super::invitations::{mail_quota, read_send_email};
use super::people::remember_maker;
use super::users::SignInMethod;
use crate::app::App;
use crate::auth::audit::AuditContext;
use crate::http::caller::Admin;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::{Fields, Protective};
use crate::http::origin::Site;
use crate::http::problem::{Code, Problem};
use crate::http::query::{Parameters, parameters};
use crate::http::response::ApiResponse;
use crate::http::weights::acceptable;
use crate::input::encoding;

/// The maximum size of a file in bytes. Exports of user directories have dozens of columns, and may be in UTF-16.
const MAX_FILE_BYTES: usize = 8_000_000;

/// The lifetime of imported invitations, in milliseconds. Schools import their users some weeks before a term begins.
const LIFETIME_MS: i64 = 30 * 24 * 3_600_000;

/// The maximum number of faulty rows that an error lists.
const MAX_FAULTS: usize = 20;

/// The maximum length of the parameter `columns`, in characters. It has room for a field in each column of a file.
const MAX_COLUMNS_LENGTH: usize = 6000;

/// The number of a browser's languages that are considered.
const MAX_LANGUAGES: usize = 8;

const DESCRIPTION: &str = "The body is a CSV file with at most 5,000 people, and columns for the email address and \
    optionally the name and the role (the user type). If a row is faulty, nobody is invited, and `errors` names the \
    rows. Users, suspended people and rows without an address are skipped. The invitations expire after 30 days. \
    Importing a file again changes nothing, and returns the links of the caller's invitations that are still open.";

/// The result of an import, or of its dry run.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct UserImport {
    /// The people in the order of the file.
    people: Vec<ImportedUser>,
    /// The rows that are not in `people`, because they name nobody to invite.
    skipped: Vec<SkippedRow>,
    /// What must be corrected before the file can be imported. Empty without `list_faults`.
    faults: Vec<String>,
    /// The encoding in which the file was read, such as `UTF-8` or `windows-1250`.
    encoding: String,
    /// The encoding was guessed from the content, so check the names.
    is_encoding_guessed: bool,
    /// All columns in the order of the file.
    columns: Vec<ImportColumn>,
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
    lists_faults: bool,
    sends_email: bool,
    encoding: Option<&'static Encoding>,
    columns: Option<Vec<ImportField>>,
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
    let options = parameters(query, |fields| Some(read_options(fields)))?;
    let (is_dry_run, mail) = (options.is_dry_run, mail_quota(&app, options.sends_email));
    let (bytes, charset) = (read_body(body).await?, encoding::parameter(&headers, "charset"));
    let (before, now) = (app.directory().read_linearizable().await?, app.services.clock.now());
    let (state, tenant) = (Arc::clone(&before), admin.tenant.clone());
    let languages = languages(before.profile(&admin.tenant, &admin.id), &headers);
    let read = move || {
        UserImport::read(&bytes, charset.as_deref(), &languages, options, |people| plan(&state, &tenant, people, now))
    };
    let mut result = UserImport { is_mailed: mail.is_some(), ..app.background.run(read).await?? };
    if is_dry_run {
        return Ok(ApiResponse::new(before.revision(), result).with_message("Dry run: nobody was invited"));
    }
    let people: Vec<InvitedPerson> = result.people.iter().filter_map(ImportedUser::to_invite).collect();
    let mut message = match result.skipped.len() {
        0 => format!("People invited: {}", people.len()),
        skipped => format!("People invited: {}. Rows skipped: {skipped}", people.len()),
    };
    if result.is_encoding_guessed {
        message += ". The file's encoding was guessed: if the names are garbled, save it as CSV UTF-8";
    }
    let mut revision = before.revision();
    if !people.is_empty() {
        let (tenant, number) = (admin.tenant.clone(), Uuid::new_v4().as_u64_pair().1);
        let expires_at = Timestamp::from_millis(now.millis().saturating_add(LIFETIME_MS));
        for command in (Import { tenant, number, parts: 0, people, expires_at, mail }).into_commands() {
            // A repeated import changes nothing, so it needs no idempotency key.
            let context = AuditContext { request: None, ..admin.audit_context() };
            remember_maker(&app, &admin).await;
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

impl UserImport {
    /// Reads a file, and lets `plan` decide about its people.
    fn read(
        bytes: &[u8],
        charset: Option<&str>,
        languages: &[String],
        options: Options,
        plan: impl FnOnce(Vec<(usize, InvitedPerson)>) -> Result<Vec<ImportedUser>, Problem>,
    ) -> Result<Self, Problem> {
        let decoded = rows::decode(bytes, options.encoding, charset, languages)
            .map_err(|cause| refusal(Fault::of_file(cause)))?;
        let PeopleFile { people, skipped, columns, ignored_columns, faults } =
            people::read(&decoded.text, options.columns).map_err(refusal)?;
        let mut faults = errors(faults);
        if !(options.is_dry_run && options.lists_faults) {
            Problem::of_fields(std::mem::take(&mut faults))?;
        }
        Ok(Self {
            people: plan(people)?,
            skipped,
            faults: faults.into_iter().map(|fault| fault.message).collect(),
            encoding: decoded.encoding.to_owned(),
            is_encoding_guessed: decoded.is_guessed,
            columns,
            ignored_columns,
            is_mailed: false,
        })
    }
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

/// The language that the administrator has chosen, those of their browser, and the one that their pages last had.
/// The profile alone is not enough, because it has only the languages of the web client.
fn languages(profile: Option<&Profile>, headers: &HeaderMap) -> Vec<String> {
    let chosen = profile.and_then(|profile| profile.language.as_deref());
    let last_shown = profile.and_then(|profile| profile.browser_language.as_deref());
    // Browsers list the preferred language first, so the weights need no sorting.
    let accepted = acceptable(headers, ACCEPT_LANGUAGE);
    chosen.into_iter().chain(accepted.take(MAX_LANGUAGES)).chain(last_shown).map(str::to_owned).collect()
}

async fn read_body(body: Body) -> Result<Bytes, Problem> {
    to_bytes(body, MAX_FILE_BYTES).await.map_err(|_| {
        let megabytes = MAX_FILE_BYTES / 1_000_000;
        let message =
            format!("the file is incomplete or larger than {megabytes} MB: delete the columns that are not needed");
        Problem::of_field(Code::PayloadTooLarge, "file", "too_large", message)
    })
}

fn refusal(fault: Fault) -> Problem {
    Problem::of_fields(errors(vec![fault])).err().unwrap_or_else(Problem::internal)
}

/// The errors for the first faults of a file.
fn errors(faults: Vec<Fault>) -> Vec<FieldError> {
    let error = |path: String, message| FieldError { path, code: "malformed".to_owned(), message };
    let more = faults.len().checked_sub(MAX_FAULTS).filter(|more| *more > 0);
    let more = more.map(|more| error("file".to_owned(), format!("further rows with faults: {more}")));
    let errors = faults.into_iter().take(MAX_FAULTS).map(|Fault { row, cause }| match row {
        Some(row) => error(format!("rows.{row}"), format!("row {row}: {cause}")),
        None => error("file".to_owned(), cause),
    });
    errors.chain(more).collect()
}

fn read_options(fields: &mut Fields<'_>) -> Options {
    fields.about("dry_run", "Whether to only report what the import would do. Default: `false`.");
    fields
        .about("list_faults", "Whether a dry run lists faulty rows in `faults` instead of failing. Default: `false`.");
    Options {
        is_dry_run: fields.protective(Protective::when("dry_run", true).hints("dry"), Fields::boolean).unwrap_or(false),
        lists_faults: fields.boolean("list_faults").unwrap_or(false),
        sends_email: read_send_email(fields),
        encoding: read_encoding(fields),
        columns: read_columns(fields),
    }
}

fn read_encoding(fields: &mut Fields<'_>) -> Option<&'static Encoding> {
    fields.about(
        "encoding",
        "The encoding of a file without a byte-order mark. Default: it is detected from the content, with the help of \
         the caller's `language` or `Accept-Language`.",
    );
    let encoding = Encoding::for_label_no_replacement(fields.text("encoding", 1..=40)?.as_bytes());
    if encoding.is_none() {
        fields.add_error("encoding", "unknown_value", "`encoding` is not known: send one such as `windows-1250`");
    }
    encoding
}

fn read_columns(fields: &mut Fields<'_>) -> Option<Vec<ImportField>> {
    fields.about(
        "columns",
        "The content of each column from the left, separated by commas: `email`, `name`, `first_name`, `last_name`, \
         `role`, `status` or `ignored`. Further columns are ignored. Default: the content is detected.",
    );
    let list = fields.text("columns", 1..=MAX_COLUMNS_LENGTH)?;
    let field = |written: &str| {
        let known = ImportField::LABELS.into_iter().find(|(label, _)| label.eq_ignore_ascii_case(written.trim()));
        if known.is_none() {
            let labels = ImportField::LABELS.map(|(label, _)| label).join("`, `");
            fields.add_error("columns", "unknown_value", format!("`columns` has {written:?}: send one of `{labels}`"));
        }
        known.map(|(_, field)| field)
    };
    list.split(',').map(field).collect()
}
