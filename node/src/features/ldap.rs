//! Signing in at an LDAP server or Active Directory: search for the user's entry, then bind as it (RFC 4513 §5.1.3).
//!
//! **Invariant:** nothing but the request for StartTLS is sent before the server's certificate is verified.
//!
//! **Invariant:** referrals are not followed, so passwords reach only the configured servers.

mod connection;
mod entry;
mod groups;
mod refusal;
pub(crate) mod review;
mod schema;
mod settings;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use futures_util::future::{BoxFuture, join_all};
use plenary_api::auth::{Attributes, EmailTrust};
use plenary_api::ports::ldap::{Ldap, LdapCause, LdapError, LdapUser, MayTry};
use plenary_directory::model::TenantId;
use reqwest::Url;
use rustls::ClientConfig;
use tokio::time::{Instant, sleep_until};

use crate::config;
use connection::Connection;
pub(crate) use entry::ACCOUNT_CONTROL;
use entry::Entry;
use groups::Roles;

/// The shortest time that a refusal takes. It hides that the server checks no password for an unknown user.
const REFUSAL_TIME: Duration = Duration::from_millis(500);

/// How many users an examination looks at. One is too few: it could be the service account, which may read itself.
const USERS_EXAMINED: i32 = 50;

/// What is wrong with a server at which users can sign in.
#[derive(Debug, Default)]
pub(crate) struct Examination {
    /// The configured groups that it lacks.
    pub(crate) missing_groups: Vec<String>,
    /// The attribute that says whether a user is disabled, if the service account may not read it.
    pub(crate) hidden_status: Option<&'static str>,
}

/// The configured servers. Each sign-in has a connection of its own.
pub(crate) struct LdapServers {
    config: config::Ldap,
    urls: Vec<Url>,
    tls: Arc<ClientConfig>,
    tenant: TenantId,
    label: String,
    /// The index of the server that last worked, so that only one sign-in waits for a server that is down.
    preferred: AtomicUsize,
}

impl LdapServers {
    pub(crate) fn urls(&self) -> &[Url] {
        &self.urls
    }

    /// Connects to the first server that works.
    async fn connect(&self) -> Result<Connection<'_>, LdapError> {
        let (first, count) = (self.preferred.load(Ordering::Relaxed), self.urls.len());
        let mut errors = Vec::new();
        for step in 0..count {
            let index = (first + step) % count;
            match Connection::open(self, &self.urls[index]).await {
                Ok(connection) => {
                    for error in &errors {
                        tracing::warn!(%error, "an LDAP server can't be used; using another");
                    }
                    self.preferred.store(index, Ordering::Relaxed);
                    return Ok(connection);
                }
                Err(error) => errors.push(LdapError::new(error.cause, format!("{}: {error}", self.urls[index]))),
            }
        }
        let cause = errors.first().map_or(LdapCause::Unreachable, |error| error.cause);
        Err(LdapError::new(cause, errors.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ")))
    }

    /// Checks all that a sign-in and the review need from one server.
    pub(crate) async fn examine(&self, url: &Url) -> Result<Examination, LdapError> {
        let connection = Connection::open(self, url).await?;
        let users = connection.some_users(USERS_EXAMINED).await?;
        let mut checks = Vec::new();
        for user in &users {
            checks.push(connection.hidden_status(user));
        }
        let hidden_status = join_all(checks).await.into_iter().flatten().next();
        let roles = Roles::read(&connection).await?;
        connection.close().await;
        Ok(Examination { missing_groups: roles.missing, hidden_status })
    }

    async fn sign_in(&self, name: &str, password: &str, may_try: MayTry<'_>) -> Result<LdapUser, LdapError> {
        // RFC 4513 §5.1.2: a bind without a password succeeds, as an anonymous one. Some servers stop reading at a NUL.
        if password.is_empty() || password.contains('\0') {
            return Err(LdapError::new(LdapCause::WrongPassword, "the password is empty, or has a NUL character"));
        }
        let connection = self.connect().await?;
        let outcome = verify(&connection, name, password, may_try).await;
        connection.close().await;
        outcome
    }
}

impl Ldap for LdapServers {
    fn label(&self) -> &str {
        &self.label
    }

    fn tenant(&self) -> &TenantId {
        &self.tenant
    }

    fn email_trust(&self) -> EmailTrust {
        EmailTrust::of_setting(self.config.trust_emails)
    }

    fn authenticate<'a>(
        &'a self,
        name: &'a str,
        password: &'a str,
        may_try: MayTry<'a>,
    ) -> BoxFuture<'a, Result<LdapUser, LdapError>> {
        Box::pin(async move {
            let earliest_refusal = Instant::now() + REFUSAL_TIME;
            let outcome = self.sign_in(name, password, may_try).await;
            if outcome.as_ref().is_err_and(|error| !error.cause.is_outage()) {
                sleep_until(earliest_refusal).await;
            }
            outcome
        })
    }
}

async fn verify(
    connection: &Connection<'_>,
    name: &str,
    password: &str,
    may_try: MayTry<'_>,
) -> Result<LdapUser, LdapError> {
    let (entry, schema, config) = (find(connection, name).await?, &connection.schema, connection.config);
    let Some(id) = schema.id_of(&entry) else {
        let detail = format!("the entry has no usable `{}`: check `auth.ldap.attributes.id`", schema.id);
        return Err(LdapError::new(LdapCause::NoId, detail));
    };
    let about_user = |error: LdapError| LdapError::new(error.cause, format!("user {id}: {error}"));
    if entry.is_disabled(crate::clock::now()) {
        return Err(about_user(LdapError::new(LdapCause::Disabled, "the account is disabled or has expired")));
    }
    if !may_try(&id) {
        return Err(about_user(LdapError::new(LdapCause::TooManyAttempts, "too many wrong passwords: wait a minute")));
    }
    connection.check_password(&entry.dn, password).await.map_err(about_user)?;
    let roles = Roles::read(connection).await?;
    let groups = groups::of_user(connection, &entry).await?;
    let addresses =
        entry.texts(&config.attributes.email).into_iter().filter(|_| config.trust_emails != Some(false)).collect();
    let sent = Attributes { roles: BTreeSet::new(), groups: groups::comparable(&groups), addresses };
    let hidden_status = connection.hidden_status(&entry).await;
    let text = |attribute: &str| entry.texts(attribute).into_iter().next();
    let mut attributes = schema.shown(&entry);
    attributes.insert("groups".to_owned(), groups.into_iter().collect());
    Ok(LdapUser {
        id,
        name: text(&config.attributes.name).or_else(|| text("cn")).or_else(|| Some(name.to_owned())),
        sent,
        mapping: roles.mapping,
        hidden_status,
        // Active Directory refuses the bind of a disabled user. OpenLDAP does so only under a policy with `pwdLockout`.
        is_known_active: hidden_status.is_none() || schema.is_active_directory,
        attributes,
        missing_groups: roles.missing,
    })
}

/// Finds the one entry that a name stands for. The password is never tried at several.
async fn find(connection: &Connection<'_>, typed: &str) -> Result<Entry, LdapError> {
    for name in schema::names(typed, &connection.config.base) {
        let mut entries = connection.users(&connection.schema.named(&name)).await?;
        if entries.len() > 1 {
            entries = best_matches(connection, &name).await?;
        }
        if entries.len() > 1 {
            let detail = "several entries have this name: correct them, or set `auth.ldap.attributes.login`";
            return Err(LdapError::new(LdapCause::AmbiguousName, detail));
        }
        if let Some(entry) = entries.pop() {
            return Ok(entry);
        }
    }
    let detail = format!(
        "no user has this name in `{}`: check the name, and `base` and `filter` in `auth.ldap`",
        connection.schema.login.join("`, `")
    );
    Err(LdapError::new(LdapCause::UnknownUser, detail))
}

/// The entries with a name in the first login attribute in which any has it. Active ones come before disabled ones.
async fn best_matches(connection: &Connection<'_>, name: &str) -> Result<Vec<Entry>, LdapError> {
    for attribute in &connection.schema.login {
        let (entries, now) = (connection.users(&schema::equals(attribute, name)).await?, crate::clock::now());
        if !entries.is_empty() {
            let (disabled, active): (Vec<_>, Vec<_>) = entries.into_iter().partition(|entry| entry.is_disabled(now));
            return Ok(if active.is_empty() { disabled } else { active });
        }
    }
    Ok(Vec::new())
}
