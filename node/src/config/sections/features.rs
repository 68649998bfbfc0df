//! The sections `[retention]`, `[recording]`, `[speech]`, `[transcription]`, `[summary]`, `[mail]` and `[webhooks]`.

use std::time::Duration;

use ipnet::IpNet;
use plenary_api::settings::ReceiverRules;
use serde::Deserialize;

use super::Secret;
use super::network::networks;

/// Automatic deletion.
#[derive(Debug, Clone, Copy, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Retention {
    /// Days to keep a meeting, with its participants and chat, after it ends; 0: for ever.
    pub meeting_days: u32,
    /// Days to keep the content of an occurrence of a series after it ends; 0: as long as the series.
    pub occurrence_days: u32,
    /// Days to keep an entry of the audit trail; 0: for ever.
    pub audit_days: u32,
}

impl Retention {
    /// How long meetings are kept after their end; `None` keeps them for ever.
    pub(crate) fn meeting_period(self) -> Option<Duration> {
        (self.meeting_days > 0).then(|| Duration::from_hours(24) * self.meeting_days)
    }

    /// How long occurrences are kept after their end; `None` keeps them as long as their series.
    pub(crate) fn occurrence_period(self) -> Option<Duration> {
        (self.occurrence_days > 0).then(|| Duration::from_hours(24) * self.occurrence_days)
    }

    /// How long audit entries are kept; `None` keeps them for ever.
    pub(crate) fn audit_period(self) -> Option<Duration> {
        (self.audit_days > 0).then(|| Duration::from_hours(24) * self.audit_days)
    }
}

/// Recordings of meetings. Use the same settings on every node, because any of them can record.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Recording {
    /// The maximum height of recorded camera video, in pixels. Screen shares are recorded at their original size.
    pub camera_height: u16,
    /// Whether screens are recorded in AV1 if their publishers send that. Many phones can't play it.
    pub av1_screens: bool,
    /// Whether to create a composite video of each recording. This takes up to half a second of CPU time per
    /// recorded second.
    pub compose: bool,
    /// Whether a composite video is created only when somebody asks for it.
    pub compose_on_demand: bool,
    /// Days to keep a recording after it ends, unless its meeting overrides this; 0: as long as the meeting.
    pub keep_days: u32,
    /// Seconds to wait for offline nodes before a recording becomes playable without the parts stored on them.
    pub wait_seconds: u32,
    /// Megabytes of this node's disk for the parts that can't be stored yet.
    pub spool_mb: u32,
}

impl Default for Recording {
    fn default() -> Self {
        Self {
            camera_height: 720,
            av1_screens: false,
            compose: true,
            compose_on_demand: false,
            keep_days: 0,
            wait_seconds: 300,
            spool_mb: 20_000,
        }
    }
}

/// Live streams.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Streaming {
    /// The base URL of watch links. Empty: the cluster's own address.
    pub cdn_url: String,
    /// The number of streams that a tenant may run simultaneously; 0: unlimited.
    pub tenant_streams: u32,
    /// The number of streams that this node may encode.
    pub node_streams: u32,
    /// The idle CPU time that this node needs to take a stream, in percent of a core; 0: not checked.
    pub spare_cpu_percent: u32,
    /// The memory limit of each ffmpeg process.
    pub memory_mb: u32,
}

impl Default for Streaming {
    fn default() -> Self {
        Self { cdn_url: String::new(), tenant_streams: 20, node_streams: 4, spare_cpu_percent: 80, memory_mb: 400 }
    }
}

impl Streaming {
    pub(crate) fn cdn_base(&self) -> Option<String> {
        Some(self.cdn_url.trim_end_matches('/').to_owned()).filter(|url| !url.is_empty())
    }
}

/// Speech recognition for live captions. Use the same settings on every node, since any node may run it.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Speech {
    /// A folder with a Whisper model, or the model's name on Hugging Face, such as `openai/whisper-base`. Empty: no
    /// speech recognition.
    pub model: String,
    /// Threads for speech recognition; 0: half the number of CPU cores.
    pub threads: u16,
}

/// Transcripts that are made after a recording. Use the same settings on every node, since any node may make one.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Transcription {
    pub enabled: bool,
    /// The spoken language, such as `en`. Empty: detected automatically.
    pub language: String,
    /// The base URL of a speech server with OpenAI's API. Empty: `speech.model` is used.
    pub url: String,
    /// The name of the model on that server.
    pub model: String,
    /// The server's API key.
    pub key: Secret,
}

impl Default for Transcription {
    fn default() -> Self {
        Self {
            enabled: false,
            language: String::new(),
            url: String::new(),
            model: "whisper-1".to_owned(),
            key: Secret::default(),
        }
    }
}

impl Transcription {
    /// The language without its region, which speech servers refuse. `None` if it is no language tag.
    pub(crate) fn language_code(&self) -> Option<String> {
        let code = self.language.trim().split(['-', '_']).next()?.to_ascii_lowercase();
        ((2..=3).contains(&code.len()) && code.bytes().all(|letter| letter.is_ascii_lowercase())).then_some(code)
    }
}

/// Summaries of recordings. Use the same settings on every node, since any node may ask for one.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Summary {
    /// The base URL of a language model's server with OpenAI's API. Empty: no summaries.
    pub url: String,
    /// The name of the model on that server.
    pub model: String,
    /// The server's API key.
    pub key: Secret,
}

/// Invitations and reminders. Use the same settings on every node, because the leader sends them.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Mail {
    /// The mail server, such as `smtps://user:password@mail.example.org`. Without one, emails stay in the outbox.
    pub smtp: Secret,
    /// The sender, such as `Plenary <plenary@example.org>`.
    pub from: String,
    /// Minutes before a meeting at which reminders are sent; 0: no reminders.
    pub remind_minutes: u16,
    /// The maximum number of emails per user per day; 0: unlimited.
    pub daily_per_user: u32,
    /// The maximum number of emails per tenant per day; 0: unlimited.
    pub daily_per_tenant: u32,
    /// OAuth settings, for signing in to the mail server with an access token instead of a password.
    pub oauth: OAuth,
}

impl Default for Mail {
    fn default() -> Self {
        Self {
            smtp: Secret::default(),
            from: String::new(),
            remind_minutes: 10,
            daily_per_user: 20_000,
            daily_per_tenant: 100_000,
            oauth: OAuth::default(),
        }
    }
}

/// An OAuth 2.0 client that gets access tokens with its own credentials (RFC 6749 §4.4).
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct OAuth {
    /// The token endpoint of the identity provider. Empty: OAuth is not used.
    pub token_url: String,
    pub client_id: String,
    /// The client secret.
    pub secret: Secret,
    /// The scope of the tokens. The default is for Microsoft 365.
    pub scope: String,
}

impl Default for OAuth {
    fn default() -> Self {
        let scope = "https://outlook.office365.com/.default".to_owned();
        Self { token_url: String::new(), client_id: String::new(), secret: Secret::default(), scope }
    }
}

/// Events that are sent to applications. Use the same settings on every node, because the leader sends them.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Webhooks {
    /// Private networks to which events may be sent, such as `10.0.0.0/8`.
    #[serde(deserialize_with = "networks")]
    pub private_networks: Vec<IpNet>,
    /// Whether events may be sent without encryption.
    pub allow_http: bool,
    /// Milliseconds before the first retry of a failed delivery. The delay doubles with each attempt.
    pub retry_ms: u32,
    /// Days after which an undelivered event is dropped.
    pub retry_days: u32,
}

impl Default for Webhooks {
    fn default() -> Self {
        Self { private_networks: Vec::new(), allow_http: false, retry_ms: 5_000, retry_days: 3 }
    }
}

impl Webhooks {
    pub(crate) fn receiver_rules(&self) -> ReceiverRules {
        ReceiverRules { allow_http: self.allow_http, private_networks: self.private_networks.clone() }
    }
}
