//! Builds the API server from the configuration and the parts of the node.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use plenary_api::auth::{Keyring, Provider, SamlProvider};
use plenary_api::settings::{Settings, Turn};
use plenary_api::{Server, Services};
use plenary_directory::clock::Clock;
use plenary_directory::model::{ExternalProcessing, MailQuota, Savings};
use tokio_util::sync::CancellationToken;

use super::parts::Parts;
use super::tasks::Tasks;
use crate::config::{self, Config};
use crate::features::ldap::{LdapServers, review};
use crate::features::model_status::ModelStatus;
use crate::features::office::LibreOffice;
use crate::features::platforms::PlatformClient;
use crate::features::quality::explain::relays::ClusterRelays;
use crate::features::{accounts, mail, telephone};
use crate::link::StreamKind;
use crate::storage::ObjectStorage;
use crate::telemetry::Exporter;

/// How often the copies of the providers' metadata and keys are renewed.
const PROVIDER_REFRESH: Duration = Duration::from_mins(10);

impl Parts {
    /// Creates the server, and starts fetching the keys of token issuers and providers for it.
    pub(super) fn api_server(
        &self,
        tasks: &mut Tasks,
        keyring: Arc<Keyring>,
        storage: ObjectStorage,
    ) -> anyhow::Result<Server> {
        let (issuers, key_sources) = accounts::issuers(&self.config.auth)?;
        for source in key_sources {
            tasks.spawn("issuer keys", |cancelled| accounts::refresh_keys(source, cancelled));
        }
        let (secret, token_keys) =
            (self.identity.keys().first_secret().as_bytes().to_vec(), self.identity.token_keys());
        let model = self.peer_requests.speech_model.clone();
        let speech_model_is_ready = Arc::new(move || *model.borrow() == ModelStatus::Ready);
        let providers = accounts::providers(&self.config.auth, &self.raft.agreed_clock())?;
        let defaults =
            Settings { issuers, providers, token_keys, speech_model_is_ready, ..Settings::new(secret, keyring) };
        let ldap = LdapServers::from_config(&self.config.auth.ldap)?;
        if let Some(servers) = ldap.clone() {
            let clock = self.raft.agreed_clock();
            tasks.spawn("LDAP users", |cancelled| review::run(servers, self.directory(), clock, cancelled));
        }
        let defaults =
            Settings { ldap: ldap.map(|servers| servers as _), transfers: self.transfers.clone(), ..defaults };
        let connectivity = Arc::clone(&self.connectivity);
        let metrics = Exporter {
            recorded: self.metrics.clone(),
            raft: Arc::clone(&self.raft),
            control_link: Arc::clone(&self.control_link),
            media_link: Arc::clone(&self.media_link),
            measurements: self.peer_requests.quality.clone(),
            workers: self.workers.gauges().to_vec(),
            zone: self.config.zone.clone(),
        };
        let services = Services {
            directory: self.directory(),
            media: Arc::clone(&self.media) as _,
            metrics: Arc::new(move || metrics.render()),
            // Use the cluster's time to check expiry, because this machine's clock may be wrong.
            clock: self.raft.agreed_clock(),
            problem: Arc::new(move || connectivity.problem()),
            loads: self.peer_requests.loads.clone(),
            room_bus: self.peer_requests.room_bus.clone(),
            weak_connections: self.peer_requests.weak_connections.clone(),
            peers: self.peer_streams(StreamKind::Client),
            relays: Arc::new(ClusterRelays {
                nodes: self.media.others().clone(),
                measurements: self.peer_requests.quality.clone(),
            }),
            encoders: self.start_streamer(tasks, &storage),
            storage: Arc::new(storage),
        };
        let settings = settings(&self.config, defaults)?;
        tasks.spawn("identity providers", |cancelled| {
            refresh_providers(settings.providers.clone(), settings.saml.clone(), services.clock.clone(), cancelled)
        });
        let server = Server::new(settings, services, self.peer_requests.whiteboards.clone());
        self.peer_requests.forwarded.get_or_init(|| server.forwarded_requests());
        Ok(server)
    }
}

/// A sign-in can finish on any node, so each needs recent copies for an outage, also after days without a sign-in.
async fn refresh_providers(
    open_id: Vec<Arc<Provider>>,
    saml: Vec<Arc<SamlProvider>>,
    clock: Clock,
    cancelled: CancellationToken,
) {
    let refresh = async {
        loop {
            tokio::join!(
                join_all(open_id.iter().map(|provider| provider.refresh())),
                join_all(saml.iter().map(|provider| provider.refresh(clock.now()))),
            );
            tokio::time::sleep(PROVIDER_REFRESH).await;
        }
    };
    cancelled.run_until_cancelled(refresh).await;
}

/// Applies the configuration to the API's settings.
fn settings(config: &Config, defaults: Settings) -> anyhow::Result<Settings> {
    let Config { http, turn, mail, storage, .. } = config;
    Ok(Settings {
        guest_tokens: config.auth.guest_users,
        saml: accounts::saml::providers(config)?,
        development_tokens: config.auth.development_tokens,
        // Only `plenary dev` sets that.
        loopback_origins: config.auth.development_tokens,
        livekit_development_key: config.auth.livekit_development_key,
        limits: config.limits,
        origins: http.origins.iter().map(|origin| config::origin(origin)).collect::<Result<_, _>>()?,
        proxies: http.proxies.clone(),
        proxy_protocol: http.proxy_protocol.clone(),
        url: http.address(),
        next_request_within: Duration::from_secs(http.idle_timeout.into()),
        warm_standby: http.warm_standby,
        max_video_height: config.media.max_video_height,
        savings: Savings { alternatives: config.media.av1_screens, bundled_audio: config.media.bundle_audio },
        turn: (!turn.urls.is_empty()).then(|| Turn { urls: turn.urls.clone(), secret: turn.secret.0.clone() }),
        built_in_turn: crate::turn::built_in(config),
        meetings_kept: config.retention.meeting_period(),
        occurrences_kept: config.retention.occurrence_period(),
        largest_file: storage.max_file_bytes(),
        storage_quota: storage.quota(),
        sends_mails: !mail.smtp.0.is_empty(),
        mail_quota: MailQuota { per_user: mail.daily_per_user, per_tenant: mail.daily_per_tenant },
        sender: mail::sender(mail).map_or(defaults.sender, |sender| sender.email.to_string()),
        receivers: config.webhooks.receiver_rules(),
        platform_client: Some(Arc::new(PlatformClient::new(config.webhooks.receiver_rules()))),
        converter: Some(Arc::new(LibreOffice::new(config.storage_parent().join("conversions")))),
        cdn_url: config.streaming.cdn_base(),
        tenant_streams: if config.streaming.tenant_streams == 0 { u32::MAX } else { config.streaming.tenant_streams },
        telephone_numbers: telephone::settings::numbers(&config.telephone),
        speech_recognition: !config.speech.model.is_empty(),
        transcribes: config.transcription.enabled,
        summarises: !config.summary.url.is_empty(),
        external_processing: if config.transcription.enabled && !config.transcription.url.is_empty() {
            Some(ExternalProcessing::Speech)
        } else {
            (!config.summary.url.is_empty()).then_some(ExternalProcessing::Text)
        },
        ..defaults
    })
}
