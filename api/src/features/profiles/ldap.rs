//! Signing in with the password of an LDAP user, and the test of that.

use std::sync::Arc;

use plenary_directory::model::{Account, Person, Timestamp, UserId};
use plenary_directory::state::{AccountCommand, Command, State};

use super::provider_users::{Admitted, admit, propose_as_provider, store_new_role};
use super::single_sign_on::{SESSION_LIFETIME, problem};
use super::view::SignInTest;
use crate::app::App;
use crate::auth::{DEFAULT_TENANT, Received, Report, SessionToken, SignInError, User};
use crate::client_address::ClientAddress;
use crate::features::accounts::sign_in::{ADDRESS_LIMITS, PasswordAttempt, SignInResponse};
use crate::features::accounts::view::UserToken;
use crate::http::body::JsonObject;
use crate::http::caller::Admin;
use crate::http::fields::Fields;
use crate::http::origin::Site;
use crate::http::problem::{Code, Problem};
use crate::http::response::ApiResponse;
use crate::http::{password_attempts, provider_ids};
use crate::input::address::MAX_LENGTH;
use crate::ports::ldap::{ISSUER, Ldap, LdapCause, LdapError, LdapUser};

/// The first cluster version that can end the access of users whom the LDAP server disables.
const SINCE_CLUSTER_VERSION: u8 = 4;

/// Continues an attempt that no built-in account has accepted. `accounts` are those with the same address.
pub(super) async fn sign_in(
    app: &App,
    site: &Site,
    ldap: &dyn Ldap,
    attempt: &PasswordAttempt<'_>,
    accounts: &[&Account],
) -> Result<SignInResponse, Problem> {
    let (limits, counted) = (attempt.limits(app), app.services.clock.now());
    let outcome = authenticate(app, ldap, attempt).await;
    // The attempt was counted as a wrong password. If there is an account, it was one: an LDAP user could otherwise set
    // their own password to each guess in turn.
    if accounts.is_empty() {
        if is_password_right(&outcome) {
            password_attempts::refund(&limits, counted);
        } else if outcome.as_ref().is_err_and(|error| error.cause.is_outage()) {
            // A school that keeps trying must not lock out its administrator, who has the same IP address.
            password_attempts::refund(&limits[..ADDRESS_LIMITS], counted);
        }
    }
    let found = outcome.map_err(|error| failure(ldap, attempt, &error))?;
    start_session(app, ldap, &found, attempt, site).await
}

/// Asks the LDAP server. A user goes by many names, so wrong passwords are also counted by the user's id.
async fn authenticate(app: &App, ldap: &dyn Ldap, attempt: &PasswordAttempt<'_>) -> Result<LdapUser, LdapError> {
    let (quotas, address, now) = (&app.quotas, attempt.address, app.services.clock.now());
    if app.directory().read_local().cluster_version() < SINCE_CLUSTER_VERSION {
        let detail = "LDAP needs cluster version 4: upgrade all nodes, and remove `max_cluster_version`";
        return Err(LdapError::new(LdapCause::Unreachable, detail));
    }
    // No name that was entered has a NUL, so nobody can probe these counters.
    let limits = |id: &UserId| {
        [(&quotas.account_passwords, format!("{address}\0{id}")), (&quotas.all_account_passwords, format!("\0{id}"))]
    };
    let mut tried = None;
    let mut may_try = |id: &UserId| password_attempts::count(tried.insert(limits(id)).as_slice(), now).is_ok();
    let outcome = ldap.authenticate(attempt.email, &attempt.password, &mut may_try).await;
    if let Some(limits) = tried.filter(|_| is_password_right(&outcome)) {
        password_attempts::refund(&limits, now);
    }
    outcome
}

/// A password that must be changed is no guess: a whole class may have been given the same first password.
fn is_password_right(outcome: &Result<LdapUser, LdapError>) -> bool {
    outcome.as_ref().err().is_none_or(|error| error.cause == LdapCause::PasswordMustChange)
}

/// Logs the cause. Without the right password, the response reveals nothing about the user or the servers.
fn failure(ldap: &dyn Ldap, attempt: &PasswordAttempt<'_>, error: &LdapError) -> Problem {
    let cause = error.cause.code();
    if error.cause.is_outage() {
        tracing::warn!(cause, %error, "an LDAP sign-in failed");
        let message = "the LDAP server can't be used, so only built-in accounts can sign in: try again in a few \
            minutes, or ask your administrator to run `plenary doctor`";
        return Problem::new(Code::IssuerUnavailable, message);
    }
    tracing::info!(cause, %error, "an LDAP sign-in failed");
    if error.cause == LdapCause::NoRole {
        return Problem::new(Code::AccessDenied, "you are in no group that may sign in here: ask your administrator");
    }
    if error.cause == LdapCause::PasswordMustChange {
        let label = ldap.label();
        let message = format!("your password is right, but must be changed first: change it at {label}, then sign in");
        return Problem::new(Code::PasswordChangeRequired, message);
    }
    attempt.error()
}

async fn start_session(
    app: &App,
    ldap: &dyn Ldap,
    found: &LdapUser,
    attempt: &PasswordAttempt<'_>,
    site: &Site,
) -> Result<SignInResponse, Problem> {
    let state = app.directory().read_linearizable().await?;
    let Admitted { user, unconfirmed_emails } =
        user_of(app, &state, ldap, found, &mut Report::default()).map_err(|error| {
            if let SignInError::Ldap(error) = &error {
                return failure(ldap, attempt, error);
            }
            tracing::info!(cause = error.cause(), %error, "an LDAP sign-in failed");
            problem(&error)
        })?;
    catch_up(app, &state, &user).await?;
    let revision = provider_ids::record(app, ISSUER, &user, attempt.address, false, unconfirmed_emails).await?;
    let session = SessionToken { revision, provider: Some(ISSUER.to_owned()), labels: Vec::new() };
    let token = app.tokens.issue_session(&user, session, app.services.clock.now(), SESSION_LIFETIME);
    let token = token.map_err(|_| Problem::internal())?;
    let cookie = site.token_cookie(&token, SESSION_LIFETIME);
    let token = UserToken::new(token, SESSION_LIFETIME, user.id, user.name.unwrap_or_default());
    Ok((cookie, ApiResponse::new(revision, token).with_message("Signed in")))
}

/// Decides whether a user may sign in, and as whom.
fn user_of(
    app: &App,
    state: &State,
    ldap: &dyn Ldap,
    found: &LdapUser,
    report: &mut Report,
) -> Result<Admitted, SignInError> {
    let user = User { name: found.name.clone(), ..User::new(found.id.clone(), ldap.tenant().clone()) };
    let Ok(mapped) = found.mapping.apply(user, found.sent.clone()) else {
        let detail = "the user is in no group of `admins` or `roles`, and `require_role` is set: add them to one";
        return Err(SignInError::Ldap(LdapError::new(LdapCause::NoRole, detail)));
    };
    let admitted = admit(app, state, ISSUER, mapped, report)?;
    if !found.is_known_active && state.is_disabled(&admitted.user.tenant, &admitted.user.id) {
        let detail = "the user was disabled, and the server hides whether they still are: run `plenary doctor`";
        return Err(SignInError::Ldap(LdapError::new(LdapCause::Disabled, detail)));
    }
    Ok(admitted)
}

/// Stores what has changed at the server. The periodic check compares with the stored role, so a failure here must fail
/// the sign-in.
async fn catch_up(app: &App, state: &State, user: &User) -> Result<(), Problem> {
    let User { id, tenant, name, email, user_type, .. } = user.clone();
    let known = state.person(&tenant, &id);
    if state.is_disabled_by_provider(&tenant, &id) {
        let enable = AccountCommand::EnableByProvider { tenant: tenant.clone(), user: id.clone() };
        propose_as_provider(app, &tenant, enable).await?;
    }
    store_new_role(app, state, user).await?;
    let seen_at = known.map_or_else(Timestamp::default, |known| known.seen_at);
    let (name, other_emails) = (name.unwrap_or_default(), user.stored_other_emails(state));
    let person = Person { tenant, id, name, email, other_emails, user_type, image: None, seen_at };
    if known != Some(&person) {
        app.directory().propose(None, Command::UpdatePerson(Arc::new(person))).await?;
    }
    Ok(())
}

/// `POST /api/auth/ldap/test`. It writes nothing and sets no cookie.
pub(super) async fn test(
    app: App,
    Admin(admin): Admin,
    address: ClientAddress,
    body: JsonObject,
) -> Result<ApiResponse<SignInTest>, Problem> {
    // The result says which users exist, which is no business of other tenants.
    let may_test = |tenant: &str| [tenant, DEFAULT_TENANT].contains(&admin.tenant.as_str());
    let Some(ldap) = app.settings.ldap.as_deref().filter(|ldap| may_test(ldap.tenant().as_str())) else {
        return Err(Problem::new(Code::NotFound, "your tenant has no LDAP server: set `auth.ldap` on all nodes"));
    };
    let (name, password) = body.read(read_test)?;
    let attempt = PasswordAttempt { address, email: &name, password, field: "password" };
    let limits = attempt.limits(&app);
    let counted = password_attempts::count(&limits, app.services.clock.now()).map_err(Problem::rate_limited)?;
    let mut report = Report::default();
    let outcome = authenticate(&app, ldap, &attempt).await;
    if is_password_right(&outcome) {
        password_attempts::refund(&limits, counted);
    }
    let outcome = match outcome {
        Ok(found) => {
            explain(&found, &mut report);
            let state = app.directory().read_linearizable().await?;
            user_of(&app, &state, ldap, &found, &mut report).map(|admitted| admitted.user)
        }
        Err(error) => Err(SignInError::Ldap(error)),
    };
    Ok(ApiResponse::without_revision(SignInTest::new(ldap.label().to_owned(), outcome, report)))
}

fn explain(found: &LdapUser, report: &mut Report) {
    report.received.push(Received::of_attributes("ldap", &found.attributes));
    if found.sent.addresses.is_empty() {
        let message = "the user has no address, so invitations don't reach them: add one, or check `attributes.email` \
            and `trust_emails` in `auth.ldap`";
        report.warn("email_missing", message);
    }
    for group in &found.missing_groups {
        report.warn("group_missing", format!("there is no group `{group}` in `group_base`: correct it in `auth.ldap`"));
    }
    if let Some(attribute) = found.hidden_status {
        let message = format!(
            "`bind_dn` may not read `{attribute}`, so users who are disabled keep their sessions: `plenary doctor` \
             names the permission"
        );
        report.warn("status_unknown", message);
    }
    if found.mapping.listed_type(|group| found.sent.groups.contains(group)).is_none() {
        report.inform("roles_missing", "the user is in no group of `admins` or `roles`, so they have no user type");
    }
}

pub(super) fn read_test(fields: &mut Fields<'_>) -> Option<(String, String)> {
    fields.about("username", "A name with which the user signs in.");
    fields.about("password", "The user's password.");
    let (name, password) = (fields.text("username", 1..=MAX_LENGTH), fields.password("password", 1..=128));
    let (name, password) = (fields.require("username", name), fields.require("password", password));
    Some((name?, password?))
}
