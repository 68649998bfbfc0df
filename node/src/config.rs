//! The configuration of a node: one type, parsed and validated once. Each part of the node gets its section.
//!
//! The sources are, in rising priority: built-in defaults, the TOML file, environment variables
//! (`PLENARY__HTTP__LISTEN`) and command-line flags. An unknown key is an error.
//!
//! Sections only need to derive `Deserialize`: `read.rs` accepts the usual spellings of each type's values.

mod bucket_file;
pub mod host_address;
mod https;
mod inherited;
mod loading;
mod names;
mod read;
mod scalar;
mod sections;
mod shared;
mod source;
#[cfg(test)]
pub(crate) mod tests;
mod text;
mod tree;
mod validation;

use std::path::{Path, PathBuf};

use plenary_api::settings::Limits;
use serde::Deserialize;

pub(crate) use inherited::Values;
pub use loading::Check;
pub(crate) use scalar::time;
pub use sections::auth::{Auth, Claims, Issuer};
pub use sections::bootstrap::Bootstrap;
pub use sections::bucket::{Bucket, Role, RoleSource};
pub use sections::features::{Mail, OAuth, Recording, Retention, Speech, Streaming, Summary, Transcription, Webhooks};
pub use sections::ldap::{GroupRole, Ldap, LdapAttributes};
pub use sections::media::{Media, Turn};
pub use sections::memory::Memory;
pub use sections::network::{CONTROL_PORT, Control, DEFAULT_HTTP_PORT, Http, Link, origin};
pub use sections::quotas::Quotas;
pub(crate) use sections::roles::mapping;
pub use sections::saml::Saml;
pub use sections::storage::Storage;
pub(crate) use sections::telephone::SIP_TLS_PORT;
pub use sections::telephone::{Number, Srtp, Telephone, Trunk};
pub(crate) use sections::tls::dns_name;
pub use sections::tls::{Acme, Tls};
pub use sections::{Log, LogFormat, Secret};
pub use validation::ConfigError;
pub(crate) use validation::invalid;

/// The sample file: all keys with their defaults and explanations.
pub const SAMPLE: &str = include_str!("../../deploy/plenary.toml");

/// The whole configuration.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Config {
    /// Where the node keeps its identity and the replicated state.
    pub data_dir: PathBuf,
    /// A free-form label. Voters and relay trees are spread over zones.
    pub zone: String,
    /// Seconds that clients have to move to other nodes when the process is told to stop.
    pub drain_seconds: u32,
    /// The newest cluster version that this node supports. Setting it before an upgrade keeps a rollback possible.
    pub max_cluster_version: Option<u8>,
    /// The listener for the REST API, signalling and the web client.
    pub http: Http,
    /// HTTPS, ICE-TCP and TURN on one port.
    pub tls: Tls,
    /// Rate limits and concurrency limits.
    pub limits: Limits,
    /// The memory guard.
    pub memory: Memory,
    /// The endpoint for Raft, forwarded proposals and joining nodes.
    pub control: Control,
    /// Automatic bootstrap and join.
    pub bootstrap: Bootstrap,
    /// The endpoint for media relayed between nodes.
    pub media_link: Link,
    /// The WebRTC media workers.
    pub media: Media,
    /// TURN servers for clients that can't reach a node directly.
    pub turn: Turn,
    /// Who may sign in.
    pub auth: Auth,
    /// Retention periods.
    pub retention: Retention,
    /// Shared files and other stored objects.
    pub storage: Storage,
    /// Limits on what meetings store.
    pub quotas: Quotas,
    /// Recordings of meetings.
    pub recording: Recording,
    /// Live streams.
    pub streaming: Streaming,
    /// Dial-in.
    pub telephone: Telephone,
    /// Live captions.
    pub speech: Speech,
    /// Transcripts of recordings.
    pub transcription: Transcription,
    /// Summaries of recordings.
    pub summary: Summary,
    /// Invitations and reminders.
    pub mail: Mail,
    /// Events for applications.
    pub webhooks: Webhooks,
    pub log: Log,
    /// Problems that the operator should know about, but that don't prevent the start.
    #[serde(skip)]
    pub warnings: Vec<String>,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            data_dir: PathBuf::from("plenary-data"),
            zone: String::new(),
            drain_seconds: 20,
            max_cluster_version: None,
            http: Http::default(),
            tls: Tls::default(),
            limits: Limits::default(),
            memory: Memory::default(),
            control: Control::default(),
            bootstrap: Bootstrap::default(),
            media_link: Link::default(),
            media: Media::default(),
            turn: Turn::default(),
            auth: Auth::default(),
            retention: Retention::default(),
            storage: Storage::default(),
            quotas: Quotas::default(),
            recording: Recording::default(),
            streaming: Streaming::default(),
            telephone: Telephone::default(),
            speech: Speech::default(),
            transcription: Transcription::default(),
            summary: Summary::default(),
            mail: Mail::default(),
            webhooks: Webhooks::default(),
            log: Log::default(),
            warnings: Vec::new(),
        }
    }
}

impl Config {
    /// The parent folder of this node's folders for large files.
    pub(crate) fn storage_parent(&self) -> &Path {
        let folder = &self.storage.folder;
        if folder.as_os_str().is_empty() { &self.data_dir } else { folder }
    }
}
