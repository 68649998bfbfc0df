//! The node-side code of each feature: background work and files that the API and the directory don't handle.

pub(crate) mod accounts;
pub(crate) mod archives;
pub(crate) mod audit;
#[cfg(feature = "speech")]
pub(crate) mod captions;
pub(crate) mod jobs;
pub(crate) mod ldap;
pub(crate) mod mail;
pub(crate) mod meetings;
pub(crate) mod model_status;
pub(crate) mod participants;
pub(crate) mod platforms;
pub(crate) mod privacy;
pub(crate) mod quality;
pub(crate) mod quotas;
pub(crate) mod recordings;
pub(crate) mod signing_secrets;
pub(crate) mod streams;
pub(crate) mod webhooks;
pub(crate) mod whiteboards;

use plenary_directory::clock::Clock;

use crate::config::{Config, ConfigError, invalid};

/// Sent to identity providers, whose web application firewalls refuse requests without this header.
const USER_AGENT: &str = concat!("Plenary/", env!("CARGO_PKG_VERSION"));

/// Checks the settings that features parse themselves, so that a mistake is reported before the node bootstraps or joins
/// a cluster.
///
/// # Errors
/// The first invalid setting.
pub fn check_config(config: &Config) -> Result<(), ConfigError> {
    if !config.mail.smtp.0.is_empty() {
        mail::sender(&config.mail).map_err(|problem| invalid("mail.from", &problem))?;
        mail::transport(&config.mail).map_err(|(key, problem)| invalid(key, &problem))?;
    }
    if !cfg!(feature = "speech") && !config.speech.model.is_empty() {
        let problem = "this build has no speech recognition: use a package, or `cargo build --release -p plenary`";
        return Err(invalid("speech.model", problem));
    }
    ldap::LdapServers::from_config(&config.auth.ldap)?;
    accounts::issuers(&config.auth)
        .and_then(|_| accounts::providers(&config.auth, &Clock::system()))
        .map_err(|error| invalid("auth.issuers", format!("{error:#}").trim_start_matches("`auth.issuers`: ")))?;
    accounts::saml::providers(config).map_err(|error| invalid("auth.saml", &format!("{error:#}")))?;
    Ok(())
}
