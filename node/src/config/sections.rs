//! The types of the configuration's sections, with their defaults.

pub(super) mod auth;
pub(super) mod bootstrap;
pub(super) mod bucket;
pub(super) mod features;
pub(super) mod ldap;
pub(super) mod media;
pub(super) mod memory;
pub(super) mod network;
pub(super) mod quotas;
pub(super) mod roles;
pub(super) mod saml;
pub(super) mod storage;
pub(super) mod telephone;
pub(super) mod tls;

use serde::{Deserialize, Serialize};

/// A value that is taken verbatim and never logged. A key `secret` of this type can also be read from a file named by
/// `secret_file`.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Secret(pub String);

impl std::fmt::Debug for Secret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(if self.0.is_empty() { "none" } else { "secret" })
    }
}

#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Log {
    /// A filter such as `info,openraft=error,plenary=debug`.
    pub filter: String,
    pub format: LogFormat,
}

impl Default for Log {
    fn default() -> Self {
        Self { filter: "info,openraft=error".to_owned(), format: LogFormat::Text }
    }
}

/// The format of log lines.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LogFormat {
    /// Human-readable.
    Text,
    /// One JSON object per line.
    Json,
}
