//! The configuration of the server.

pub(crate) mod webhooks;

use std::sync::Arc;
use std::time::Duration;

use axum::http::HeaderValue;
use ipnet::IpNet;
use plenary_directory::model::{MailQuota, Savings, StorageQuota};
use tokio::sync::watch;

pub use crate::auth::turn::{BuiltInTurn, Turn};
use crate::auth::{Issuer, Keyring, Provider, SamlProvider, TokenKeys};
pub use crate::client_address::{is_public, parse_proxy};
pub use crate::limits::rate::Limits;
use crate::ports::converter::Converter;
use crate::ports::ldap::Ldap;
use crate::ports::web::WebClient;
use crate::transfers::Transfers;
pub use webhooks::ReceiverRules;

/// A number that people call to join a meeting.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TelephoneNumber {
    /// As people read it, such as `+49 30 1234567`.
    pub number: String,
    /// Tells it from the other numbers, such as `Berlin`. May be empty.
    pub label: String,
}

/// Settings of the HTTP server and of signalling.
#[derive(Clone)]
pub struct Settings {
    /// The secret of stored hashes, such as pseudonyms. It must be the same on all nodes, and must never change.
    pub secret: Vec<u8>,
    /// The keys of this cluster's tokens. When they change, connected clients get new tokens.
    pub token_keys: watch::Receiver<TokenKeys>,
    /// Whether `POST /api/auth/guest` gives everyone a user token. Meant for development.
    pub guest_tokens: bool,
    /// Whether the token in the host link of `plenary dev` is accepted.
    pub development_tokens: bool,
    /// Whether clients on this machine can use LiveKit's well-known development key.
    pub livekit_development_key: bool,
    /// The lifetime of these guest tokens.
    pub guest_lifetime: Duration,
    /// Other issuers whose user tokens are accepted.
    pub issuers: Vec<Issuer>,
    /// The identity providers at which users of the web client can sign in.
    pub providers: Vec<Arc<Provider>>,
    /// Likewise, those that use SAML.
    pub saml: Vec<Arc<SamlProvider>>,
    /// The LDAP servers whose users sign in with their password.
    pub ldap: Option<Arc<dyn Ldap>>,
    /// Rate limits and concurrency limits.
    pub limits: Limits,
    /// Additional origins that can use the API from a browser (CORS), such as `https://app.example.org`.
    pub origins: Vec<HeaderValue>,
    /// Whether pages on this machine can use the API and embed calls. Meant for development.
    pub loopback_origins: bool,
    /// Addresses of trusted proxies, whose `X-Forwarded-For` header is used.
    pub proxies: Vec<IpNet>,
    /// Addresses of load balancers, whose PROXY protocol header is used.
    pub proxy_protocol: Vec<IpNet>,
    /// Idle timeout: a connection is closed if no complete request head arrives within this time. It must exceed the
    /// idle timeout of proxies, which is usually a minute.
    pub next_request_within: Duration,
    /// A long response is ended if its client takes no further piece within this time.
    pub stall_timeout: Duration,
    /// The memory budget of downloads and uploads.
    pub transfers: Transfers,
    /// Whether the web client keeps an idle media connection to another node.
    pub warm_standby: bool,
    /// The largest video that clients should send, as the length of its shorter side in pixels.
    pub max_video_height: u16,
    /// The savings of bytes and packets that clients may use.
    pub savings: Savings,
    /// The public URL of the web client, such as `https://meet.example.org`. If absent, links use the host name of the
    /// request. With a path, such as `https://example.org/video`, all URLs of this server begin with it.
    pub url: Option<String>,
    /// The sender address of emails.
    pub sender: String,
    /// Whether a mail server is configured.
    pub sends_mails: bool,
    /// The maximum number of emails that can be created per day.
    pub mail_quota: MailQuota,
    /// Outside TURN servers for clients that can't reach any node directly. STUN servers are not needed, because nodes
    /// learn the clients' addresses from connectivity checks.
    pub turn: Option<Turn>,
    /// This node's own TURN server.
    pub built_in_turn: Option<BuiltInTurn>,
    /// The retention time of ended meetings. `None` keeps them forever.
    pub meetings_kept: Option<Duration>,
    /// The retention time of the occurrences of a series. `None` keeps them as long as the series.
    pub occurrences_kept: Option<Duration>,
    /// The maximum file size in bytes; 0 disables file sharing.
    pub largest_file: u64,
    /// The storage quotas for meetings and tenants.
    pub storage_quota: StorageQuota,
    /// Whether hosts can turn on speech recognition.
    pub speech_recognition: bool,
    /// Whether this node's speech model works at the moment.
    pub speech_model_is_ready: Arc<dyn Fn() -> bool + Send + Sync>,
    /// Whether recordings are transcribed afterwards.
    pub transcribes: bool,
    /// Whether recordings are summarised.
    pub summarises: bool,
    /// What these jobs send to other servers.
    pub external_processing: Option<plenary_directory::model::ExternalProcessing>,
    /// The base URL of watch links, without a trailing slash, if a CDN serves them.
    pub cdn_url: Option<String>,
    /// The maximum number of running streams of a tenant.
    pub tenant_streams: u32,
    /// The allowed webhook receivers and RTMP targets.
    pub receivers: ReceiverRules,
    /// Sends requests to learning platforms, at the addresses that `receivers` allows.
    pub platform_client: Option<Arc<dyn WebClient>>,
    /// Converts office documents for slides.
    pub converter: Option<Arc<dyn Converter>>,
    /// The numbers that people call to join a meeting. Without one, no telephone code is shown or accepted.
    pub telephone_numbers: Vec<TelephoneNumber>,
    /// The keys that encrypt personal data in the audit trail. They must be the same on all nodes of the cluster.
    pub keyring: Arc<Keyring>,
}

impl Settings {
    /// Settings without guests, rate limits and TURN servers.
    #[must_use]
    pub fn new(secret: Vec<u8>, keyring: Arc<Keyring>) -> Self {
        let guest_lifetime = Duration::from_hours(12);
        Self {
            token_keys: TokenKeys::fixed(&secret),
            secret,
            guest_tokens: false,
            development_tokens: false,
            livekit_development_key: false,
            guest_lifetime,
            issuers: Vec::new(),
            providers: Vec::new(),
            ldap: None,
            saml: Vec::new(),
            limits: Limits::NONE,
            origins: Vec::new(),
            loopback_origins: false,
            proxies: Vec::new(),
            proxy_protocol: Vec::new(),
            next_request_within: Duration::from_secs(75),
            stall_timeout: Duration::from_mins(1),
            transfers: Transfers::default(),
            warm_standby: false,
            max_video_height: 2_160,
            savings: Savings { alternatives: true, bundled_audio: true },
            url: None,
            sender: "plenary@localhost".to_owned(),
            sends_mails: false,
            mail_quota: MailQuota::default(),
            turn: None,
            built_in_turn: None,
            meetings_kept: None,
            occurrences_kept: None,
            largest_file: 1 << 40,
            storage_quota: StorageQuota::default(),
            speech_recognition: false,
            speech_model_is_ready: Arc::new(|| true),
            transcribes: false,
            summarises: false,
            external_processing: None,
            cdn_url: None,
            tenant_streams: 20,
            receivers: ReceiverRules::default(),
            platform_client: None,
            converter: None,
            telephone_numbers: Vec::new(),
            keyring,
        }
    }
}

impl std::fmt::Debug for Settings {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // Secrets must not appear in logs.
        f.debug_struct("Settings").field("guest_tokens", &self.guest_tokens).finish_non_exhaustive()
    }
}
