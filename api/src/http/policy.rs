//! What roles and a tenant's policy add to the authentication of a token or key.

use std::sync::Arc;

use plenary_directory::model::{Person, Right, Timestamp};
use plenary_directory::state::{AccountCommand, Command, PolicyRejection, RoleReport, RoleSource, State};

use crate::app::App;
use crate::auth::{ADMIN, GUEST, User, VerifiedToken};

/// The role by which a policy treats the caller. An API key without a user type has a role too.
pub(crate) fn role_of<'a>(state: &'a State, user: &'a User) -> Option<&'a str> {
    user.user_type.as_deref().or_else(|| state.role_of(&user.tenant, Some(&user.id)).filter(|role| *role != GUEST))
}

/// Checks a right that concerns no meeting.
pub(crate) fn check_right(app: &App, user: &User, right: Right) -> Result<(), PolicyRejection> {
    let state = app.directory().read_local();
    let is_allowed = state.policy(&user.tenant).is_none_or(|policy| policy.allows(role_of(&state, user), right));
    is_allowed.then_some(()).ok_or(PolicyRejection::AuthorLacks { right })
}

/// Stores the role in a token before a write. The state machine sees no tokens, so it takes roles from the directory.
pub(super) async fn record_role(app: &App, token: &str, user: &User) {
    let state = app.directory().read_local();
    let User { tenant, id, .. } = user;
    // Without a policy, only the role `admin` has consequences, and applications leave out a role that they don't need.
    let has_policy = state.policy(tenant).is_some();
    if !has_policy && user.user_type.is_none() {
        return;
    }
    let known = state.person(tenant, id);
    let is_other = |known: &Person| (known.user_type.as_deref() == Some(ADMIN)) != user.is_admin();
    let changed = (has_policy || known.is_some_and(is_other)).then(|| with_new_role(&state, user)).flatten();
    let may_be_appointed = state.records_appointments()
        && (user.is_admin() || state.has_appointment(tenant, id))
        && state.account(tenant, id).is_none();
    if changed.is_none() && !may_be_appointed {
        return;
    }
    // A sign-in records a user who has an address, and an older session must not undo that.
    let is_session = user.email.is_some() && known.is_some() && app.tokens.is_sign_in(token);
    let mut changed = changed.filter(|_| !is_session);
    if let Some(person) = changed.take_if(|_| known.is_none() || !state.records_appointments()) {
        propose_role(app, Command::UpdatePerson(Arc::new(person))).await;
    }
    let Some(source) = (changed.is_some() || may_be_appointed).then(|| source_of(app, token)).flatten() else { return };
    let (user_type, has_address) = (user.user_type.clone(), user.email.is_some());
    let report = RoleReport { tenant: tenant.clone(), user: id.clone(), user_type, source, has_address, is_session };
    if changed.is_some() || state.changes_appointment(&report) {
        propose_role(app, Command::Account(AccountCommand::ReportRole(Arc::new(report)))).await;
    }
}

async fn propose_role(app: &App, command: Command) {
    if let Err(error) = app.directory().propose(None, command).await {
        tracing::debug!(%error, "the user's role could not be recorded");
    }
}

/// Who has put the role into a token. `None` if the token has just expired.
fn source_of(app: &App, token: &str) -> Option<RoleSource> {
    if !matches!(app.tokens.verify(token).ok()?, VerifiedToken::User(_)) {
        return Some(RoleSource::Provider);
    }
    let application = app.settings.issuers.iter().find_map(|issuer| issuer.name_for(token));
    Some(application.map_or(RoleSource::Operator, RoleSource::Application))
}

/// The user's entry for the directory, if it is missing or has another role.
#[must_use]
pub fn with_new_role(state: &State, user: &User) -> Option<Person> {
    if state.account(&user.tenant, &user.id).is_some() {
        return None;
    }
    let user_type = user.user_type.clone();
    match state.person(&user.tenant, &user.id) {
        Some(known) => (known.user_type != user_type).then(|| Person { user_type, ..known.clone() }),
        None if user.is_guest() => None,
        None => Some(Person {
            tenant: user.tenant.clone(),
            id: user.id.clone(),
            name: user.name.clone().unwrap_or_default(),
            email: user.email.clone(),
            other_emails: user.stored_other_emails(state),
            user_type,
            image: user.picture.clone(),
            seen_at: Timestamp::default(),
        }),
    }
}
