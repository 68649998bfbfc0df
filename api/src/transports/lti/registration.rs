//! Finds the registration of a platform among the API keys of all tenants.

use plenary_directory::model::{ApiKey, KeyId, LtiRegistration};
use plenary_directory::state::State;

use crate::http::problem::{Code, Problem};

pub(super) type Registered<'s> = (&'s ApiKey, &'s LtiRegistration);

fn registered(key: &ApiKey) -> Option<Registered<'_>> {
    Some((key, key.lti().filter(|one| !one.is_pending())?))
}

/// The registration that one of this cluster's tokens names.
pub(super) fn by_key(state: &State, id: KeyId) -> Result<Registered<'_>, Problem> {
    let message = "the platform's registration was revoked: open the activity again, or ask your administrator";
    state.key(id).and_then(registered).ok_or_else(|| Problem::new(Code::InvalidToken, message))
}

/// The registration that a login names. A replacement takes over as soon as it exists.
///
/// All customers of a hosted platform can have the same issuer and client id, so this never guesses between tenants or
/// applications.
pub(super) fn find<'s>(
    state: &'s State,
    issuer: &str,
    client: Option<&str>,
    deployment: Option<&str>,
) -> Result<Registered<'s>, Problem> {
    let matches = |(_, one): &Registered<'_>| {
        one.issuer.trim_end_matches('/') == issuer.trim_end_matches('/')
            && client.is_none_or(|client| one.client_id == client)
            && deployment.is_none_or(|deployment| one.has_deployment(deployment))
    };
    let found: Vec<_> = state.platform_keys().filter_map(registered).filter(matches).collect();
    let refusal = |cause: &str, fix: &str| {
        let sent = [("issuer", Some(issuer)), ("client id", client), ("deployment id", deployment)];
        let sent: Vec<_> = sent.into_iter().filter_map(|(name, value)| Some(format!("{name} `{}`", value?))).collect();
        Problem::new(Code::SignInFailed, format!("{cause} ({}): ask your administrator to {fix}", sent.join(", ")))
    };
    let newest = found.iter().copied().max_by_key(|(key, _)| (key.created_at, key.id));
    let newest = newest.ok_or_else(|| refusal("this platform is not registered", "register it with these values"))?;
    let owner = |(key, one): Registered<'s>| (&key.tenant, &key.user, &one.client_id);
    if found.iter().any(|other| owner(*other) != owner(newest)) {
        let fix = "let the platform send `client_id` and `lti_deployment_id`, or to revoke all but one";
        return Err(refusal("several registrations match this platform", fix));
    }
    Ok(newest)
}
