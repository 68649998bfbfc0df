//! `plenary config`: checks a configuration without starting a node.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::{print_warning, say};
use crate::certificates::Certificates;
use crate::config::{Config, Issuer};
use crate::features::{check_config, telephone};
use crate::membership::identity;
use crate::membership::inheritance::Inheritance;
use crate::telemetry;

#[derive(Debug, Args)]
pub(super) struct Configuration {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Validate a configuration file together with the PLENARY__ variables. Binds no port and contacts no server.
    Check {
        /// Configuration file (TOML). Without a file, only the environment is checked.
        file: Option<PathBuf>,
        /// The same as FILE.
        #[arg(long, conflicts_with = "file")]
        config: Option<PathBuf>,
    },
}

impl Configuration {
    pub(super) fn run(self) -> anyhow::Result<()> {
        let Action::Check { file, config } = self.action;
        let file = file.or(config);
        crate::install_crypto();
        let mut config = Config::load(file.as_deref(), check_config)?;
        config.warnings.iter().for_each(|warning| print_warning(warning));
        telemetry::log_filter(&config.log)?;
        // Only the node's user can read the data folder. Other users get a check of the file alone.
        let (folder, is_readable) = (identity::folder(&config.data_dir), identity::exists(&config.data_dir));
        let inheritance = is_readable.then(|| Inheritance::apply(&mut config, folder, check_config)).transpose()?;
        let refusals: Vec<String> = config.auth.issuers.iter().filter_map(Issuer::refusal).collect();
        anyhow::ensure!(refusals.is_empty(), "{}", refusals.join("\n"));
        // A node that has not joined yet may lack the domain that its other TLS settings need.
        match telephone::settings::check_certificate(&config) {
            Err(error) if !is_readable => print_warning(&format!(
                "{error}; the node starts only if it gets a domain from --domain or its cluster"
            )),
            checked => checked?,
        }
        if config.tls.is_on() {
            config.apply_tls()?;
            let certificates = Certificates::open(&config)?;
            // Certificates by ACME are in the directory, which this command does not open.
            if !config.tls.certificate.as_os_str().is_empty() {
                certificates
                    .status()
                    .into_iter()
                    .filter_map(|status| status.problem)
                    .for_each(|text| print_warning(&text));
            }
        }
        let name = file.map_or_else(|| "the configuration".to_owned(), |file| file.display().to_string());
        say(&format!("{name} is valid"))?;
        match inheritance.as_ref().map(Inheritance::keys) {
            Some(keys) if !keys.is_empty() => say(&format!("inherited from the cluster: {}", keys.join(", "))),
            Some(_) | None => Ok(()),
        }
    }
}
