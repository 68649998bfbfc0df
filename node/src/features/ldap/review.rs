//! Follows the LDAP server: disables the users whom it has disabled or deleted, enables those who are back, and ends the
//! sessions of those whose role has changed. The leader does this, and keeps nothing that its successor would need.
//!
//! **Invariant:** only a complete answer of the server changes a user. An outage changes nobody.
//!
//! **Invariant:** nobody is enabled while the server hides whether they are disabled.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use plenary_api::ports::ldap::{ISSUER, LdapError};
use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory;
use plenary_directory::model::{Author, TenantId, UserId};
use plenary_directory::state::{AccountCommand, Command, RoleReport, State};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::LdapServers;
use super::connection::Connection;
use super::entry::Entry;
use super::groups::{self, Roles};
use crate::ticks;

/// How soon a new leader begins.
const TICK: Duration = Duration::from_secs(1);

/// How soon a failed check is repeated.
const RETRY_INTERVAL: Duration = Duration::from_secs(30);

/// How many users one search asks for. Their groups are searched concurrently.
const USERS_PER_SEARCH: usize = 32;

/// What the server says about a user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Standing {
    /// Deleted, disabled, or no longer matched by the filter.
    Gone,
    /// Active, with this user type.
    Role(Option<String>),
    /// Active, but the user type was not or could not be looked up.
    Active,
}

/// Runs until cancelled.
pub(crate) async fn run(
    servers: Arc<LdapServers>,
    directory: Arc<dyn Directory>,
    clock: Clock,
    cancelled: CancellationToken,
) {
    let interval = Duration::from_secs(servers.config.check_seconds.into());
    let (mut ticks, mut due) = (ticks::interval(TICK), Instant::now());
    while cancelled.run_until_cancelled(ticks.tick()).await.is_some() {
        let (status, now) = (directory.status(), Instant::now());
        if status.leader != Some(status.node) {
            due = now;
        } else if now >= due {
            due = now + interval;
            if let Some(Err(error)) = cancelled.run_until_cancelled(review(&servers, &*directory, &clock)).await {
                let cause = error.cause.code();
                tracing::warn!(cause, %error, "could not check which LDAP users are disabled; they keep their access");
                due = due.min(Instant::now() + RETRY_INTERVAL);
            }
        }
    }
}

async fn review(servers: &LdapServers, directory: &dyn Directory, clock: &Clock) -> Result<(), LdapError> {
    let users: Vec<(TenantId, UserId)> = directory.read_local().users_of_provider(ISSUER).cloned().collect();
    if users.is_empty() {
        return Ok(());
    }
    let connection = servers.connect().await?;
    connection.some_users(1).await?;
    let roles = Roles::read(&connection).await?;
    if !roles.missing.is_empty() {
        let groups = roles.missing.join("; ");
        tracing::warn!(groups, "groups in `auth.ldap` don't exist, so roles change only when users sign in");
    }
    let mut unknown = Vec::new();
    for some in users.chunks(USERS_PER_SEARCH) {
        let state = directory.read_local();
        let ids: Vec<&UserId> = some.iter().map(|(_, id)| id).collect();
        let mut active = BTreeMap::new();
        for entry in connection.users(&connection.schema.with_ids(&ids)).await? {
            if let Some(id) = connection.schema.id_of(&entry).filter(|_| !entry.is_disabled(clock.now())) {
                active.insert(id, entry);
            }
        }
        let mut lookups = Vec::new();
        for (tenant, user) in some {
            // Someone without a role has none to lose, which saves the searches for their groups.
            let has_role = state.person(tenant, user).is_some_and(|person| person.user_type.is_some());
            let checks_role = roles.missing.is_empty() && (has_role || servers.config.require_role);
            lookups.push(look_up(&connection, checks_role.then_some(&roles), active.get(user)));
        }
        for ((tenant, user), standing) in some.iter().zip(join_all(lookups).await) {
            let command = change(&state, tenant, user, standing, servers.config.require_role);
            let enables = matches!(command, Some(AccountCommand::EnableByProvider { .. }));
            // Other servers need a request for each user, so they are asked only when it matters.
            let hidden = match active.get(user).filter(|_| enables || connection.schema.is_active_directory) {
                Some(entry) => connection.hidden_status(entry).await,
                None => None,
            };
            unknown.extend(hidden);
            if let Some(command) = command.filter(|_| !enables || hidden.is_none()) {
                carry_out(directory, tenant, user, command).await;
            }
        }
    }
    if let Some(&attribute) = unknown.first() {
        let users = unknown.len();
        tracing::warn!(attribute, users, "the LDAP server hides whether users are disabled; run `plenary doctor`");
    }
    connection.close().await;
    Ok(())
}

async fn look_up(connection: &Connection<'_>, roles: Option<&Roles>, entry: Option<&Entry>) -> Standing {
    let Some(entry) = entry else { return Standing::Gone };
    let Some(roles) = roles else { return Standing::Active };
    match groups::of_user(connection, entry).await {
        Ok(groups) => Standing::Role(roles.user_type(&groups)),
        Err(error) => {
            tracing::warn!(%error, "could not read the groups of an LDAP user; they keep their role");
            Standing::Active
        }
    }
}

/// The command that brings a user in line with the server, if they differ.
pub(super) fn change(
    state: &State,
    tenant: &TenantId,
    user: &UserId,
    standing: Standing,
    requires_role: bool,
) -> Option<AccountCommand> {
    let (is_disabled, is_ours) = (state.is_disabled(tenant, user), state.is_disabled_by_provider(tenant, user));
    let stored = state.person(tenant, user).and_then(|person| person.user_type.clone());
    let (tenant, user) = (tenant.clone(), user.clone());
    match standing {
        Standing::Gone => (!is_disabled).then_some(AccountCommand::DisableByProvider { tenant, user }),
        Standing::Role(None) if requires_role => {
            (!is_disabled).then_some(AccountCommand::DisableByProvider { tenant, user })
        }
        Standing::Active if requires_role => None,
        Standing::Active | Standing::Role(_) if is_ours => Some(AccountCommand::EnableByProvider { tenant, user }),
        Standing::Role(user_type)
            if user_type != stored
                || state.is_demotion(&RoleReport::of_provider(&tenant, &user, user_type.as_ref())) =>
        {
            Some(AccountCommand::SetUserTypeByProvider { tenant, user, user_type })
        }
        Standing::Active | Standing::Role(_) => None,
    }
}

async fn carry_out(directory: &dyn Directory, tenant: &TenantId, user: &UserId, command: AccountCommand) {
    let change = if matches!(command, AccountCommand::DisableByProvider { .. }) {
        "disabled"
    } else if matches!(command, AccountCommand::EnableByProvider { .. }) {
        "enabled"
    } else {
        "role"
    };
    let author = Arc::new(Author::provider(tenant.clone()));
    match directory.propose_for(Some(author), None, Command::Account(command)).await {
        Ok(_) => tracing::info!(%user, change, "a user has changed at the LDAP server"),
        Err(error) => tracing::warn!(%user, change, %error, "could not change an LDAP user; trying again later"),
    }
}
