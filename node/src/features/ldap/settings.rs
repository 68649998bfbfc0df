//! Checks `[auth.ldap]`, without contacting a server.

use std::sync::Arc;
use std::sync::atomic::AtomicUsize;

use reqwest::Url;
use rustls::ClientConfig;

use super::{LdapServers, schema};
use crate::config::{self, ConfigError, invalid};
use crate::tls_client::trust;

impl LdapServers {
    /// `None` if LDAP is off.
    pub(crate) fn from_config(config: &config::Ldap) -> Result<Option<Arc<Self>>, ConfigError> {
        if config.urls.is_empty() {
            let is_forgotten = !config.base.is_empty() || !config.bind_dn.is_empty();
            let problem = "must be set, such as [\"ldaps://dc1.example.org\"], or remove the section";
            return if is_forgotten { Err(invalid("auth.ldap.urls", problem)) } else { Ok(None) };
        }
        let urls = config.urls.iter().map(|text| url(text)).collect::<Result<Vec<Url>, _>>()?;
        check_searches(config)?;
        check_roles(config)?;
        if config.bind_dn.is_empty() != config.bind_password.0.is_empty() {
            return Err(invalid(
                "auth.ldap.bind_password",
                "set both it and `bind_dn`, or neither to search anonymously",
            ));
        }
        if !(1..=3_600).contains(&config.check_seconds) {
            return Err(invalid("auth.ldap.check_seconds", "must be between 1 and 3600"));
        }
        let tenant = config.tenant.parse().map_err(|_| invalid("auth.ldap.tenant", "must be the id of a tenant"))?;
        let labels = [config.label.clone(), schema::domain(&config.base)];
        let label = labels.into_iter().find(|label| !label.is_empty()).unwrap_or_else(|| "LDAP".to_owned());
        let (tls, preferred) = (Arc::new(tls(&config.ca.0)?), AtomicUsize::new(0));
        Ok(Some(Arc::new(Self { config: config.clone(), urls, tls, tenant, label, preferred })))
    }
}

fn url(text: &str) -> Result<Url, ConfigError> {
    let is_server = |url: &Url| {
        matches!(url.scheme(), "ldap" | "ldaps")
            && url.host_str().is_some_and(|host| !host.is_empty() && !host.starts_with('['))
            && matches!(url.path(), "" | "/")
            && url.query().is_none()
            && !text.contains('@')
    };
    // The text is not quoted, since it may have a password.
    let problem = "each must be like ldaps://dc1.example.org, or ldap://dc1.example.org for StartTLS: a host name or \
        IPv4 address, and optionally a port";
    Url::parse(text).ok().filter(is_server).ok_or_else(|| invalid("auth.ldap.urls", problem))
}

fn check_searches(config: &config::Ldap) -> Result<(), ConfigError> {
    if !config.base.contains('=') {
        return Err(invalid("auth.ldap.base", "must be the entry above the users, such as \"dc=example,dc=org\""));
    }
    let filter = &config.filter;
    // Other products have a placeholder for the user's name here, which would match nobody.
    let has_placeholder = ["%s", "%u", "{"].into_iter().any(|mark| filter.contains(mark));
    if !filter.is_empty() && (!filter.starts_with('(') || ldap3::parse_filter(filter).is_err() || has_placeholder) {
        let problem = "must be a filter in parentheses, such as \"(employeeType=staff)\", without a placeholder: the \
            user's name is looked up in `attributes.login`";
        return Err(invalid("auth.ldap.filter", problem));
    }
    let config::LdapAttributes { login, id, name, email } = &config.attributes;
    let is_name = |name: &String| name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-.;".contains(&byte));
    if !login.iter().chain([id, name, email]).all(is_name) {
        return Err(invalid("auth.ldap.attributes", "must be names of attributes, such as \"uid\""));
    }
    Ok(())
}

fn check_roles(config: &config::Ldap) -> Result<(), ConfigError> {
    let are_names = |groups: &[String]| groups.iter().all(|group| group.contains('='));
    if !are_names(&config.admins) {
        return Err(invalid("auth.ldap.admins", "must be distinguished names, such as \"cn=it,dc=example,dc=org\""));
    }
    let is_complete = |role: &config::GroupRole| !role.groups.is_empty() && (1..=100).contains(&role.user_type.len());
    if !config.roles.iter().all(|role| is_complete(role) && are_names(&role.groups)) {
        let problem = "each needs a user type and the distinguished names of groups, such as \
            { user_type = \"teacher\", groups = [\"cn=staff,dc=example,dc=org\"] }";
        return Err(invalid("auth.ldap.roles", problem));
    }
    if config.require_role && config.groups().is_empty() {
        return Err(invalid("auth.ldap.require_role", "would refuse everybody: set `admins` or `roles`"));
    }
    Ok(())
}

fn tls(trusted: &str) -> Result<ClientConfig, ConfigError> {
    let trusted = if trusted.is_empty() { Ok(trust::installed()) } else { trust::in_file(trusted.as_bytes()) };
    Ok(trust::settings(trusted.map_err(|fault| invalid("auth.ldap.ca", &format!("{fault}; then set `ca_file`")))?))
}
