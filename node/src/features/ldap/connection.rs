//! One encrypted connection to one server, bound as the service account. Every request has a timeout.

use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt;
use ldap3::controls::RawControl;
use ldap3::{LdapConnAsync, LdapConnSettings, LdapResult, Scope, SearchEntry, SearchOptions, SearchResult};
use plenary_api::ports::ldap::{LdapCause, LdapError};
use reqwest::Url;
use rustls::CertificateError;
use tokio::task::JoinSet;

use super::entry::{ACCOUNT_CONTROL, Entry, LOCKED_PERMANENTLY, LOCKED_TIME};
use super::schema::{self, Schema};
use super::{LdapServers, refusal};
use crate::config;

/// How long a server may take to connect, or to answer a request.
const TIMEOUT: Duration = Duration::from_secs(4);

/// Result codes (RFC 4511 §4.1.9).
const SUCCESS: u32 = 0;
const SIZE_LIMIT_EXCEEDED: u32 = 4;
const COMPARE_FALSE: u32 = 5;
const REFERRAL: u32 = 10;
const NO_SUCH_ATTRIBUTE: u32 = 16;
const UNDEFINED_ATTRIBUTE_TYPE: u32 = 17;
const NO_SUCH_OBJECT: u32 = 32;
const INVALID_DN_SYNTAX: u32 = 34;
const BUSY: u32 = 51;
const UNAVAILABLE: u32 = 52;

/// The capability by which Active Directory announces itself (`LDAP_CAP_ACTIVE_DIRECTORY_OID`).
const ACTIVE_DIRECTORY: &str = "1.2.840.113556.1.4.800";

/// The class of the root entry by which OpenLDAP announces itself.
const OPENLDAP: &str = "OpenLDAProotDSE";

/// Requests no attributes (RFC 4511 §4.5.1.8).
const NO_ATTRIBUTES: &str = "1.1";

pub(super) struct Connection<'s> {
    pub(super) config: &'s config::Ldap,
    pub(super) schema: Schema,
    /// `group_base` as the server spells it.
    pub(super) group_base: String,
    is_openldap: bool,
    ldap: ldap3::Ldap,
    /// Reads and writes the socket, until it is dropped.
    _driver: JoinSet<ldap3::result::Result<()>>,
}

impl<'s> Connection<'s> {
    /// Succeeds only if the server has the configured entries, so that another server is tried otherwise.
    pub(super) async fn open(servers: &'s LdapServers, url: &Url) -> Result<Self, LdapError> {
        let config = &servers.config;
        // With `ldaps`, StartTLS is ignored. With `ldap`, a server that refuses it is an error.
        let settings = LdapConnSettings::new().set_config(Arc::clone(&servers.tls)).set_starttls(true);
        let (socket, ldap) = answer(LdapConnAsync::with_settings(settings, url.as_str())).await?;
        let mut driver = JoinSet::new();
        driver.spawn(socket.drive());
        let schema = Schema::new(config, false);
        let mut connection =
            Self { config, schema, group_base: String::new(), is_openldap: false, ldap, _driver: driver };
        connection.bind_as_service().await?;
        let root = connection.read("", &["supportedCapabilities", "objectClass"]).await?;
        let announces = |attribute: &str, value: &str| {
            root.as_ref().is_some_and(|root| root.texts(attribute).iter().any(|one| one == value))
        };
        connection.schema = Schema::new(config, announces("supportedCapabilities", ACTIVE_DIRECTORY));
        // Its access rules can hide the root entry too.
        connection.is_openldap = root.is_none() || announces("objectClass", OPENLDAP);
        let missing = |key: &str| {
            let detail = format!("`auth.ldap.{key}` does not exist, or `bind_dn` may not read it: correct one of them");
            LdapError::new(LdapCause::SearchFailed, detail)
        };
        connection.spelling_of(&config.base).await?.ok_or_else(|| missing("base"))?;
        if !config.groups().is_empty() {
            let found = connection.spelling_of(&schema::group_base(config)).await?;
            connection.group_base = found.ok_or_else(|| missing("group_base"))?;
        }
        Ok(connection)
    }

    pub(super) async fn close(mut self) {
        // The socket is closed either way.
        let _ = answer(self.ldap.unbind()).await;
    }

    async fn bind(&self, dn: &str, password: &str, control: Option<RawControl>) -> Result<LdapResult, LdapError> {
        let mut ldap = self.ldap.clone();
        if let Some(control) = control {
            ldap.with_controls(control);
        }
        let result = answer(ldap.simple_bind(dn, password)).await?;
        if matches!(result.rc, BUSY | UNAVAILABLE) {
            return Err(LdapError::new(LdapCause::Unreachable, format!("the server is unavailable ({result})")));
        }
        Ok(result)
    }

    async fn bind_as_service(&self) -> Result<(), LdapError> {
        let result = self.bind(&self.config.bind_dn, &self.config.bind_password.0, None).await?;
        if result.rc == SUCCESS {
            return Ok(());
        }
        let detail = format!("the server refuses the service account ({result}): check `bind_dn` and `bind_password`");
        Err(LdapError::new(LdapCause::ServiceAccount, detail))
    }

    /// Binds as a user, and then as the service account again, since users often may not read groups.
    pub(super) async fn check_password(&self, dn: &str, password: &str) -> Result<(), LdapError> {
        match refusal::of_bind(&self.bind(dn, password, Some(refusal::policy_request())).await?) {
            Some(refusal) => Err(refusal),
            None => self.bind_as_service().await,
        }
    }

    /// The attribute that says whether this user is disabled, if the service account may not read it. Servers silently
    /// leave such an attribute out.
    pub(super) async fn hidden_status(&self, user: &Entry) -> Option<&'static str> {
        if self.schema.is_active_directory {
            // Every user has it.
            return user.values(ACCOUNT_CONTROL).is_empty().then_some(ACCOUNT_CONTROL);
        }
        if !self.is_openldap || !user.values(LOCKED_TIME).is_empty() {
            return None;
        }
        // Most users lack it. Unlike a search, a comparison reports missing rights.
        let mut ldap = self.ldap.clone();
        let code = answer(ldap.compare(&user.dn, LOCKED_TIME, LOCKED_PERMANENTLY)).await.map(|result| result.0.rc);
        (!matches!(code, Ok(COMPARE_FALSE | NO_SUCH_ATTRIBUTE | UNDEFINED_ATTRIBUTE_TYPE))).then_some(LOCKED_TIME)
    }

    /// The users who meet a condition.
    pub(super) async fn users(&self, condition: &str) -> Result<Vec<Entry>, LdapError> {
        let filter = self.schema.users(condition);
        complete(self.search(&self.config.base, Scope::Subtree, &filter, self.schema.attributes(), 0).await?)
    }

    /// The distinguished names of the groups that match a filter.
    pub(super) async fn groups(&self, filter: &str) -> Result<Vec<String>, LdapError> {
        let found = self.search(&self.group_base, Scope::Subtree, filter, vec![NO_ATTRIBUTES.to_owned()], 0).await?;
        Ok(complete(found)?.into_iter().map(|group| group.dn).collect())
    }

    /// A server hides the entries that an account may not read. This tells that apart from deleted users: it returns
    /// up to `limit` users, and fails if there is none.
    pub(super) async fn some_users(&self, limit: i32) -> Result<Vec<Entry>, LdapError> {
        let filter = self.schema.users(&format!("({}=*)", self.schema.id));
        let (entries, result) =
            self.search(&self.config.base, Scope::Subtree, &filter, self.schema.attributes(), limit).await?;
        let entries = if result.rc == SIZE_LIMIT_EXCEEDED { entries } else { complete((entries, result))? };
        if entries.iter().any(|entry| self.schema.id_of(entry).is_some()) {
            return Ok(entries);
        }
        let detail = format!(
            "no user with `{}` is found: check `base`, `filter` and `attributes.id`, and what `bind_dn` may read",
            self.schema.id
        );
        Err(LdapError::new(LdapCause::SearchFailed, detail))
    }

    /// A distinguished name as the server writes it; `None` if there is no such entry.
    pub(super) async fn spelling_of(&self, dn: &str) -> Result<Option<String>, LdapError> {
        Ok(self.read(dn, &[NO_ATTRIBUTES]).await?.map(|entry| entry.dn))
    }

    async fn read(&self, dn: &str, attributes: &[&str]) -> Result<Option<Entry>, LdapError> {
        let attributes = attributes.iter().map(|name| (*name).to_owned()).collect();
        let (entries, result) = self.search(dn, Scope::Base, "(objectClass=*)", attributes, 0).await?;
        if matches!(result.rc, NO_SUCH_OBJECT | INVALID_DN_SYNTAX | REFERRAL) {
            return Ok(None);
        }
        Ok(complete((entries, result))?.pop())
    }

    /// `limit` is the maximum number of entries; 0 leaves it to the server.
    async fn search(
        &self,
        base: &str,
        scope: Scope,
        filter: &str,
        attributes: Vec<String>,
        limit: i32,
    ) -> Result<(Vec<Entry>, LdapResult), LdapError> {
        let mut ldap = self.ldap.clone();
        ldap.with_search_options(SearchOptions::new().sizelimit(limit));
        let search = async move {
            let SearchResult(entries, result) = ldap.search(base, scope, filter, attributes).await?;
            let entries: Vec<Entry> = entries.into_iter().map(SearchEntry::construct).map(Entry::from).collect();
            Ok::<_, ldap3::LdapError>((entries, result))
        };
        answer(search).await
    }
}

/// The entries of a search, unless some may be missing.
fn complete((entries, result): (Vec<Entry>, LdapResult)) -> Result<Vec<Entry>, LdapError> {
    if result.rc == SUCCESS {
        return Ok(entries);
    }
    let detail = format!("a search failed ({result}): check `auth.ldap`, and the rights and limits of `bind_dn`");
    Err(LdapError::new(LdapCause::SearchFailed, detail))
}

/// Waits for the answer to a request.
async fn answer<T>(request: impl Future<Output = ldap3::result::Result<T>>) -> Result<T, LdapError> {
    let unreachable = |problem: &str| {
        LdapError::new(
            LdapCause::Unreachable,
            format!("{problem}: check the server, the firewall and `auth.ldap.urls`"),
        )
    };
    // `ldap3` panics if a response is malformed.
    match tokio::time::timeout(TIMEOUT, AssertUnwindSafe(request).catch_unwind()).await {
        Ok(Ok(Ok(answer))) => Ok(answer),
        Ok(Ok(Err(error))) => Err(tls_fault(&error).unwrap_or_else(|| unreachable(&error.to_string()))),
        Ok(Err(_)) => Err(unreachable("the response is not LDAP")),
        Err(_) => Err(unreachable(&format!("no answer within {} s", TIMEOUT.as_secs()))),
    }
}

fn tls_fault(error: &ldap3::LdapError) -> Option<LdapError> {
    // Only the request for StartTLS turns a result code into an error.
    if let ldap3::LdapError::LdapResult { result } = error {
        let detail = format!("the server refuses StartTLS ({result}): give it a certificate, since TLS is required");
        return Some(LdapError::new(LdapCause::Certificate, detail));
    }
    let ldap3::LdapError::Io { source } = error else { return None };
    let fault = source.get_ref()?.downcast_ref::<rustls::Error>()?;
    let rustls::Error::InvalidCertificate(fault) = fault else { return None };
    let fix = certificate_fix(fault);
    Some(LdapError::new(LdapCause::Certificate, format!("the server's certificate is refused ({fault}): {fix}")))
}

/// `doctor` takes the text after the last `: ` for the fix, so none of these has one.
const fn certificate_fix(fault: &CertificateError) -> &'static str {
    use CertificateError::{
        Expired, ExpiredContext, NotValidForName, NotValidForNameContext, NotValidYet, NotValidYetContext,
    };
    if matches!(fault, NotValidForName | NotValidForNameContext { .. }) {
        "use one of its names in `auth.ldap.urls`; if it has only a common name, set `ca_file` to the certificate itself"
    } else if matches!(fault, Expired | ExpiredContext { .. } | NotValidYet | NotValidYetContext { .. }) {
        "renew it, or correct this machine's clock"
    } else {
        "set `auth.ldap.ca_file` to its authority, or to the certificate itself"
    }
}
