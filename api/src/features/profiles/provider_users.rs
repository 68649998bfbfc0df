//! Decides who an identity provider's user is on this cluster, whatever the protocol, and stores changes of their role.

use std::sync::Arc;

use plenary_directory::model::{Author, TenantId};
use plenary_directory::state::{AccountCommand, Command, RoleReport, State};

use super::vetting;
use crate::app::App;
use crate::auth::{EmailTrust, Mapped, Report, SignInError, User};
use crate::http::caller::normalised;
use crate::http::problem::Problem;
use crate::http::provider_ids;
use crate::ports::ldap;

/// The maximum length of a name in characters, as for accounts.
const NAME_MAX: usize = 100;

/// The maximum size of a picture's URL, in bytes. It is part of the session's cookie.
const PICTURE_MAX: usize = 300;

/// A user who may sign in.
pub(super) struct Admitted {
    /// As their session describes them.
    pub(super) user: User,
    pub(super) unconfirmed_emails: Vec<String>,
}

/// Decides whether a user may sign in, and as whom. It changes nothing.
pub(super) fn admit(
    app: &App,
    state: &State,
    issuer: &str,
    mut mapped: Mapped,
    report: &mut Report,
) -> Result<Admitted, SignInError> {
    let mut user = mapped.user;
    if let Some(name) = user.name.as_mut().filter(|name| name.chars().count() > NAME_MAX) {
        *name = name.chars().take(NAME_MAX).collect();
        report.inform("name_shortened", format!("the name is cut off after {NAME_MAX} characters"));
    }
    if user.picture.take_if(|url| url.len() > PICTURE_MAX).is_some() {
        report.inform("picture_ignored", format!("the picture is ignored: its URL has more than {PICTURE_MAX} bytes"));
    }
    mapped.user = provider_ids::escaped(app, state, issuer, normalised(state, user)).ok_or(SignInError::ReservedId)?;
    let has_reusable_id = mapped.has_reusable_id;
    let mut user = mapped.settle_and_explain(state, report);
    if provider_ids::is_taken(app, state, issuer, &user) {
        return Err(SignInError::ReservedId);
    }
    // The provider has just accepted the user, so only an administrator's decision still counts.
    let is_back = issuer == ldap::ISSUER && state.is_disabled_by_provider(&user.tenant, &user.id);
    if state.is_disabled(&user.tenant, &user.id) && !is_back {
        return Err(SignInError::Disabled);
    }
    if state.is_closed(&user.tenant, &user.id) {
        return Err(SignInError::ClosedId);
    }
    if has_reusable_id && vetting::may_be_somebody_else(state, &user) {
        return Err(SignInError::Held(Box::new(user)));
    }
    let is_vetted = provider_ids::email_trust(app, issuer) == EmailTrust::Unchanged;
    let unconfirmed_emails = if is_vetted { vetting::withhold_addresses(app, state, &mut user) } else { Vec::new() };
    if !unconfirmed_emails.is_empty() {
        let message = "an address has changed, or somebody else has it, so it counts only once it is confirmed by email \
            or under Admin › Users, which works once all nodes are upgraded. \
            If users can't edit their address at the provider, set `trust_emails = true`";
        report.inform("email_unconfirmed", message);
    }
    Ok(Admitted { user, unconfirmed_emails })
}

/// Stores a known user's role if it has changed at the provider. That ends their sessions, which carry the old role.
pub(super) async fn store_new_role(app: &App, state: &State, user: &User) -> Result<(), Problem> {
    // Another issuer's token may have stored the same role already.
    let is_demoted = state.is_demotion(&RoleReport::of_provider(&user.tenant, &user.id, user.user_type.as_ref()));
    if state.person(&user.tenant, &user.id).is_none_or(|known| known.user_type == user.user_type && !is_demoted) {
        return Ok(());
    }
    let User { id, tenant, user_type, .. } = user.clone();
    propose_as_provider(app, &user.tenant, AccountCommand::SetUserTypeByProvider { tenant, user: id, user_type }).await
}

/// Proposes a change for which the audit trail names the identity provider.
pub(super) async fn propose_as_provider(app: &App, tenant: &TenantId, change: AccountCommand) -> Result<(), Problem> {
    let author = Arc::new(Author::provider(tenant.clone()));
    app.directory().propose_for(Some(author), None, Command::Account(change)).await?;
    Ok(())
}
