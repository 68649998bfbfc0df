//! What roles and a tenant's policy add to the authentication of a token or key.

use std::sync::Arc;

use plenary_directory::model::{Person, Right, Timestamp};
use plenary_directory::state::{Command, PolicyRejection, State};

use crate::app::App;
use crate::auth::{ADMIN, GUEST, User};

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
    // Without a policy, only the role `admin` has consequences, and applications leave out a role that they don't need.
    let is_other =
        |known: &Person| user.user_type.is_some() && (known.user_type.as_deref() == Some(ADMIN)) != user.is_admin();
    let matters = state.policy(&user.tenant).is_some() || state.person(&user.tenant, &user.id).is_some_and(is_other);
    let Some(person) = matters.then(|| with_new_role(&state, user)).flatten() else { return };
    // A sign-in records a user who has an address, and an older session must not undo that.
    let is_recorded = user.email.is_some() && state.person(&user.tenant, &user.id).is_some();
    if is_recorded && app.tokens.is_sign_in(token) {
        return;
    }
    if let Err(error) = app.directory().propose(None, Command::UpdatePerson(Arc::new(person))).await {
        tracing::debug!(%error, "the user's role could not be recorded");
    }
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
