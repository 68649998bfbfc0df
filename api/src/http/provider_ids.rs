//! Decides which identity provider a user id belongs to, for single sign-on and for bearer tokens alike.
//!
//! Ids are unique only within a provider, so an id belongs to the provider that used it first in its tenant. A provider
//! that is no longer configured has lost its ids, so that users keep their meetings when it moves to another URL.

use plenary_directory::model::Profile;
use plenary_directory::state::{Command, ProfileCommand, State};

use super::problem::Problem;
use crate::app::App;
use crate::auth::audit::{Actor, AuditContext};
use crate::auth::{EmailTrust, Issuer, TokenError, User};
use crate::client_address::ClientAddress;
use crate::ports::ldap;
use crate::settings::Settings;

/// The first cluster version that records a user's provider.
const SINCE_CLUSTER_VERSION: u8 = 3;

/// Replaces `@` in an id that must not count as an email address.
const ESCAPED_AT: &str = "%40";

/// Escapes the id of a new user if it is an address that they may have chosen. Invitations list ids and addresses alike, so
/// it would otherwise match another person's. `None` if the id can't be told from an escaped one, or gets too long.
pub(crate) fn escaped(app: &App, state: &State, provider: &str, user: User) -> Option<User> {
    let id = user.id.as_str();
    // The prefix of an id from LDAP keeps it from matching anybody's address.
    let may_be_address = id.contains(['@', '%']) && provider != ldap::ISSUER;
    let trust = if may_be_address { email_trust(app, provider) } else { EmailTrust::All };
    if trust == EmailTrust::All {
        return Some(user);
    }
    if id.contains(ESCAPED_AT) {
        return None;
    }
    let new = id.replace('@', ESCAPED_AT).parse().ok();
    let is_escaped = new.as_ref().is_some_and(|new| state.knows_user(&user.tenant, new));
    let is_own = || trust == EmailTrust::Unchanged && !state.is_address_taken(&user.tenant, &user.id, id);
    // Nodes of version 4 would give the same person the plain id.
    if !is_escaped && (state.cluster_version() < 5 || is_own() || is_existing_user(app, state, provider, &user)) {
        return Some(user);
    }
    Some(User { id: new?, ..user })
}

/// How far the addresses and ids of a provider's users count. A token says itself whether its address is verified.
pub(crate) fn email_trust(app: &App, provider: &str) -> EmailTrust {
    let Settings { saml, providers, issuers, ldap: servers, .. } = &app.settings;
    let of_saml = saml.iter().find(|one| one.issuer() == provider).map(|one| one.email_trust());
    let of_ldap = servers.as_ref().filter(|_| provider == ldap::ISSUER).map(|one| one.email_trust());
    let has_untrusted_ids = providers.iter().any(|one| one.issuer() == provider && one.has_untrusted_ids())
        || issuers.iter().any(|one| one.provider() == Some(provider) && one.has_untrusted_ids());
    of_saml.or(of_ldap).unwrap_or(if has_untrusted_ids { EmailTrust::None } else { EmailTrust::All })
}

/// Whether a provider has used an id before, so that meetings or a disabling may belong to it.
fn is_existing_user(app: &App, state: &State, provider: &str, user: &User) -> bool {
    let User { tenant, id, .. } = user;
    // A bearer token need not leave the record of a sign-in.
    let has_tokens = app.settings.issuers.iter().any(|one| one.provider() == Some(provider));
    let is_known =
        state.signs_in_here(tenant, id) || state.is_disabled(tenant, id) || has_tokens && state.knows_user(tenant, id);
    is_known && !is_taken(app, state, provider, user)
}

/// Whether the id of a user of `provider` belongs to another provider, an account or an API key.
pub(crate) fn is_taken(app: &App, state: &State, provider: &str, user: &User) -> bool {
    owner(app, state, user).is_some_and(|owner| owner != provider)
        // An id from LDAP has a prefix, and its user is stored before the sign-in.
        || provider != ldap::ISSUER && unrecorded_owner(app, state, user).is_some_and(|owner| owner != provider)
        || state.account(&user.tenant, &user.id).is_some()
        || user.id.as_str().parse().ok().and_then(|id| state.key(id)).is_some_and(|key| key.user == user.id)
}

/// Records a sign-in, which gives the user's id to `provider`. Returns the revision of the record.
pub(crate) async fn record(
    app: &App,
    provider: &str,
    user: &User,
    client: ClientAddress,
    has_persistent_id: bool,
    mut unconfirmed_emails: Vec<String>,
) -> Result<u64, Problem> {
    let (tenant, issuer) = (user.tenant.clone(), provider.to_owned());
    if app.directory().read_local().cluster_version() < Profile::CONFIRMATIONS_SINCE_VERSION {
        unconfirmed_emails.clear();
    }
    let command = Command::Profile(ProfileCommand::SignIn {
        tenant,
        user: user.id.clone(),
        issuer,
        has_persistent_id,
        unconfirmed_emails,
    });
    let context = AuditContext { tenant: &user.tenant, actor: &Actor::user(user, client), request: None };
    Ok(app.propose(context, None, command).await?.revision)
}

/// Checks the id in a provider's bearer token. If there are several providers, its first use counts as a sign-in.
pub(super) async fn check_token(app: &App, provider: &str, user: &User, client: ClientAddress) -> Result<(), Problem> {
    let mut state = app.directory().read_local();
    let has_rival = providers(app).any(|one| one == provider) && providers(app).any(|one| one != provider);
    let is_free = |state: &State| owner(app, state, user).is_none() && !is_taken(app, state, provider, user);
    if has_rival && state.cluster_version() >= SINCE_CLUSTER_VERSION && is_free(&state) {
        state = app.directory().read_linearizable().await?;
        if is_free(&state) {
            return record(app, provider, user, client, false, Vec::new()).await.map(drop);
        }
    }
    if is_taken(app, &state, provider, user) {
        let problem = "names a user of another issuer: ask an administrator to set another `claims.user` or `tenant` \
            in `auth.issuers`, or `shares_users` if both issuers have the same users; the older issuer must be listed first";
        return Err(TokenError::Claim { name: "sub".to_owned(), problem: problem.to_owned() }.into());
    }
    Ok(())
}

/// Whether asking a provider for persistent ids changes nobody's id: it was asked for them before, or it has no users yet.
pub(crate) fn can_use_persistent_ids(app: &App, state: &State, provider: &str) -> bool {
    let verdict = |is_theirs: &dyn Fn(&str) -> bool| {
        let mut users = state.sign_ins().filter(|(issuer, _)| is_theirs(issuer)).peekable();
        users.peek().is_some().then(|| users.any(|(_, is_persistent)| is_persistent))
    };
    // The users of a provider that is no longer configured may be this one's, if it has moved to another URL.
    let of_former = || verdict(&|issuer| providers(app).all(|one| one != issuer));
    state.cluster_version() >= Profile::PERSISTENT_IDS_SINCE_VERSION
        && verdict(&|issuer| issuer == provider).or_else(of_former).unwrap_or(true)
}

fn owner<'s>(app: &App, state: &'s State, user: &User) -> Option<&'s str> {
    let issuer = state.profile(&user.tenant, &user.id)?.issuer.as_deref();
    issuer.filter(|issuer| providers(app).any(|one| one == *issuer))
}

/// The provider of a known user without a sign-in. Only the bearer tokens of a sole provider leave no record, and that one
/// is listed before those that were added later.
fn unrecorded_owner<'a>(app: &'a App, state: &State, user: &User) -> Option<&'a str> {
    let User { tenant, id, .. } = user;
    let is_unrecorded = state.cluster_version() >= SINCE_CLUSTER_VERSION
        && state.person(tenant, id).is_some()
        && !state.signs_in_here(tenant, id);
    app.settings.issuers.iter().find_map(Issuer::provider).filter(|_| is_unrecorded)
}

/// The issuer URLs of all configured providers.
fn providers(app: &App) -> impl Iterator<Item = &str> {
    let of_tokens = app.settings.issuers.iter().filter_map(Issuer::provider);
    let of_tokens = of_tokens.chain(app.settings.ldap.is_some().then_some(ldap::ISSUER));
    let saml = app.settings.saml.iter().map(|provider| provider.issuer());
    app.settings.providers.iter().map(|provider| provider.issuer()).chain(saml).chain(of_tokens)
}
