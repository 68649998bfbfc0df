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
pub(crate) mod model_server;
pub(crate) mod model_status;
pub(crate) mod office;
pub(crate) mod participants;
pub(crate) mod platforms;
pub(crate) mod privacy;
pub(crate) mod quality;
pub(crate) mod quotas;
pub(crate) mod recordings;
pub(crate) mod signing_secrets;
pub(crate) mod streams;
pub(crate) mod summaries;
pub(crate) mod telephone;
pub(crate) mod text_jobs;
#[cfg(feature = "speech")]
pub(crate) mod transcripts;
pub(crate) mod webhooks;
pub(crate) mod whiteboards;

use plenary_directory::clock::Clock;

use self::model_server::ModelServer;
use crate::config::{self, Config, ConfigError, invalid};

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
    let config::Transcription { enabled: transcribes, language, url, .. } = &config.transcription;
    if !cfg!(feature = "speech") && (*transcribes || !config.speech.model.is_empty()) {
        let problem = "this build has no speech recognition: use a package, or `cargo build --release -p plenary`";
        return Err(invalid(if *transcribes { "transcription.enabled" } else { "speech.model" }, problem));
    }
    if *transcribes && url.is_empty() && config.speech.model.is_empty() {
        return Err(invalid("transcription.enabled", "set `speech.model` or `transcription.url` too"));
    }
    if !language.is_empty() && config.transcription.language_code().is_none() {
        return Err(invalid("transcription.language", "write a language code such as \"en\" or \"de\""));
    }
    telephone::settings::check(config)?;
    ModelServer::for_speech(config)?;
    ModelServer::for_summaries(config)?;
    ldap::LdapServers::from_config(&config.auth.ldap)?;
    accounts::issuers(&config.auth)
        .and_then(|_| accounts::providers(&config.auth, &Clock::system()))
        .map_err(|error| invalid("auth.issuers", format!("{error:#}").trim_start_matches("`auth.issuers`: ")))?;
    accounts::saml::providers(config).map_err(|error| invalid("auth.saml", &format!("{error:#}")))?;
    Ok(())
}
