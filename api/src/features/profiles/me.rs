//! `/api/me`: the current user and their preferences.

use std::sync::Arc;

use plenary_calendar::zone::Zone;
use plenary_directory::model::Right;
use plenary_directory::state::{Command, ProfileCommand, ProfilePatch, State};

use crate::app::App;
use crate::auth::User;
use crate::features::accounts::view::CurrentUser;
use crate::http::body::JsonObject;
use crate::http::caller::Caller;
use crate::http::fields::Fields;
use crate::http::policy::{check_right, role_of};
use crate::http::problem::{Code, Problem};
use crate::http::response::ApiResponse;

/// `GET`: reads this node's state, so that it also works without a quorum.
pub(super) async fn read(app: App, Caller(user): Caller) -> ApiResponse<CurrentUser> {
    ApiResponse::without_revision(current_user(&app, &app.directory().read_local(), &user))
}

/// `PATCH`.
pub(super) async fn update(
    app: App,
    Caller(user): Caller,
    body: JsonObject,
) -> Result<ApiResponse<CurrentUser>, Problem> {
    if user.is_cluster_guest() {
        return Err(Problem::new(Code::AccessDenied, "guests have no stored preferences: sign in with an account"));
    }
    let mut patch = body.read_update(read_patch)?;
    // Forms send all their fields, so an unchanged name is no error for a provider's user.
    patch.name.take_if(|name| user.name.as_ref() == Some(&*name));
    if patch.name.is_some() && app.directory().read_local().account(&user.tenant, &user.id).is_none() {
        let message = "your name comes from your identity provider: change it there";
        return Err(Problem::of_field(Code::ValidationFailed, "name", "read_only", message));
    }
    if patch.name.is_some() {
        check_right(&app, &user, Right::RenameSelf)?;
    }
    let renamed = User { name: patch.name.clone().or_else(|| user.name.clone()), ..User::clone(&user) };
    let command = ProfileCommand::Update { tenant: user.tenant.clone(), user: user.id.clone(), patch: Arc::new(patch) };
    let written = app.propose(user.audit_context(), None, Command::Profile(command)).await?;
    let state = app.directory().read_at_least(written.revision).await?;
    Ok(ApiResponse::new(written.revision, current_user(&app, &state, &renamed)).with_message("Saved"))
}

fn current_user(app: &App, state: &State, user: &User) -> CurrentUser {
    let profile = state.profile(&user.tenant, &user.id).cloned().unwrap_or_default();
    let has_password = state.account(&user.tenant, &user.id).is_some();
    let has_telephone = !app.settings.telephone_numbers.is_empty() && state.cluster_version() >= 6;
    let mut policy = state.policy(&user.tenant).map(|policy| policy.for_role(role_of(state, user)));
    if let Some(policy) = policy.as_mut().filter(|_| !has_telephone) {
        policy.rights.remove(&Right::AdmitCallers);
    }
    let User { id, tenant, name, email, user_type, picture, .. } = user.clone();
    CurrentUser {
        user_id: id,
        campus_id: tenant,
        name,
        email,
        unconfirmed_emails: state.withheld_addresses(&user.tenant, &user.id),
        user_type,
        profile_image: picture,
        language: profile.language,
        browser_language: profile.browser_language,
        timezone: profile.timezone,
        has_password,
        cluster_version: state.cluster_version(),
        sends_mail: app.settings.sends_mails,
        has_telephone,
        policy,
    }
}

pub(super) fn read_patch(fields: &mut Fields<'_>) -> Option<ProfilePatch> {
    fields.about("name", "The display name. It can be changed with an account on this cluster and `rename_self`.");
    fields.about("language", "The language of the web client, such as `en`. Default: the browser's.");
    fields.about("timezone", "An IANA time zone, such as `Europe/Berlin`. Default: the browser's.");
    fields.about("browser_language", "The language that the user sees while `language` is `null`. Emails use it.");
    let name = fields.text("name", 1..=100);
    let mut read_preferred =
        |name: &str| fields.removable(name, |fields| read_language(fields, name)).map(Option::unwrap_or_default);
    let language = read_preferred("language");
    let browser_language = read_preferred("browser_language");
    let timezone = fields.removable("timezone", read_timezone).map(Option::unwrap_or_default);
    let is_valid = ["name", "language", "browser_language", "timezone"].iter().all(|name| !fields.has_error(name));
    is_valid.then_some(ProfilePatch { name, language, timezone, browser_language })
}

/// Reads a language tag. Only its form is checked (RFC 5646 §2.1), since each client has its own languages.
fn read_language(fields: &mut Fields<'_>, name: &str) -> Option<String> {
    let tag = fields.text(name, 2..=35)?.replace('_', "-");
    let is_subtag = |part: &str| (1..=8).contains(&part.len()) && part.bytes().all(|byte| byte.is_ascii_alphanumeric());
    let is_language = |part: &str| part.len() <= 3 && part.bytes().all(|byte| byte.is_ascii_alphabetic());
    if !tag.split('-').all(is_subtag) || !tag.split('-').next().is_some_and(is_language) {
        fields.add_error(name, "unknown_value", format!("`{name}` must be a language tag, such as en or de-CH"));
    }
    Some(tag)
}

fn read_timezone(fields: &mut Fields<'_>) -> Option<String> {
    let found = Zone::named(&fields.text("timezone", 1..=100)?);
    if found.is_none() {
        let message = "`timezone` must be an IANA time zone name, such as Europe/Berlin";
        fields.add_error("timezone", "unknown_value", message);
    }
    found.map(|zone| zone.name().to_owned())
}
