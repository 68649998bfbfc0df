//! Starts the background tasks of a node. Tasks that depend on time use the cluster's clock, because this machine's may
//! be wrong.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use parking_lot::Mutex;
use plenary_api::auth::{CodeKey, Keyring, SigningSecrets, Tokens};
use plenary_api::{Archives, Server};
use plenary_cluster::raft::Registration;
use plenary_directory::directory::Directory;
use plenary_directory::model::versions::FORMAT;

use super::parts::Parts;
use super::tasks::Tasks;
use crate::admin::server::AdminServer;
use crate::backup::server::BackupServer;
use crate::balance::drain::Drainer;
use crate::balance::load::LoadExchange;
use crate::certificates::orderer::Orderer;
use crate::certificates::upkeep::Upkeep;
use crate::features::archives::{Archiver, ThrottledStorage};
use crate::features::audit::archiver::AuditArchiver;
#[cfg(feature = "speech")]
use crate::features::captions::{Captioner, Model};
use crate::features::jobs;
use crate::features::mail::Mailer;
use crate::features::meetings;
use crate::features::model_server::ModelServer;
use crate::features::participants;
use crate::features::privacy::{occurrences, retention, time_jump};
use crate::features::quality::live::LiveQuality;
use crate::features::quality::monitor::QualityMonitor;
use crate::features::quotas;
use crate::features::recordings::{self, Recorder};
use crate::features::signing_secrets;
use crate::features::streams::{self, Streamer};
use crate::features::summaries::Summariser;
use crate::features::text_jobs::TextJobs;
#[cfg(feature = "speech")]
use crate::features::transcripts::Transcriber;
use crate::features::webhooks::WebhookSender;
use crate::features::whiteboards;
use crate::link::StreamKind;
use crate::link::room_bus::NoticeSender;
use crate::membership::key_replacement::KeyReplacement;
use crate::membership::registrar::Registrar;
use crate::membership::renewal::Renewal;
use crate::membership::settings::SettingsCheck;
use crate::membership::{bootstrap, identity, last_quorum};
use crate::memory::MemoryGuard;
use crate::storage::{self, Backend, ObjectStorage, Replicator};
use crate::workers::media_guard::MediaGuard;
use crate::workers::reconciler::Reconciler;
use crate::workers::reconciler::zone_limits::ZoneLimiter;
use crate::workers::tap::Taps;
use crate::{data_folder, service_manager, telemetry};

impl Parts {
    /// Looks for the other nodes, and logs when they can't be reached.
    pub(super) fn start_discovery(&self, tasks: &mut Tasks) {
        let (locator, connectivity) = (Arc::clone(&self.peer_requests.locator), Arc::clone(&self.connectivity));
        tasks.spawn("locator", |cancelled| async move { locator.run(cancelled).await });
        tasks.spawn("connectivity log", |cancelled| async move { connectivity.log_changes(cancelled).await });
        let (connectivity, certificates) = (Arc::clone(&self.connectivity), self.certificates.clone());
        let missing_certificate = move || {
            let missing = certificates.as_ref()?.status().into_iter().find(|status| status.expires.is_none())?;
            Some(format!("waiting for a certificate for {}", missing.domain))
        };
        tasks.spawn("service status", |cancelled| {
            service_manager::follow_status(move || connectivity.problem().or_else(&missing_certificate), cancelled)
        });
    }

    /// Keeps the certificates of the TLS port current. This starts before registration, which needs a quorum.
    pub(super) fn start_certificates(&self, tasks: &mut Tasks) {
        let (certificates, identity) = (self.certificates.clone(), Arc::clone(&self.identity));
        let upkeep = Upkeep { certificates, directory: self.directory(), identity };
        tasks.spawn("TLS certificates", |cancelled| upkeep.run(cancelled));
    }

    /// Orders certificates by ACME while this node is the leader.
    pub(super) fn start_certificate_orders(&self, tasks: &mut Tasks) {
        let Some(certificates) = self.certificates.clone() else { return };
        let orderer = Orderer {
            certificates,
            config: self.config.tls.acme.clone(),
            directory: self.directory(),
            rpc: Arc::clone(&self.control_link) as _,
            identity: Arc::clone(&self.identity),
            clock: self.raft.agreed_clock(),
        };
        tasks.spawn("certificate orders", |cancelled| orderer.run(cancelled));
    }

    /// Opens the admin socket and starts certificate renewal, both before registration. Operators need to see why a
    /// registration is stuck, and the node may need a new certificate if its current one was issued with a wrong clock.
    pub(super) fn start_admin(&self, tasks: &mut Tasks) {
        let renewal = Arc::new(Renewal {
            identity: Arc::clone(&self.identity),
            folder: identity::folder(&self.config.data_dir),
            control: Arc::clone(&self.control_link),
            media: Arc::clone(&self.media_link),
            renewing: Mutex::default(),
        });
        let key_replacement = Arc::new(KeyReplacement::new(self.directory(), Arc::clone(&renewal)));
        self.peer_requests.key_replacement.get_or_init(|| Arc::clone(&key_replacement));
        tasks.spawn("key replacement", |cancelled| Arc::clone(&key_replacement).run(cancelled));
        let admin = AdminServer {
            directory: Arc::clone(&self.raft),
            identity: Arc::clone(&self.identity),
            renewal: Arc::clone(&renewal),
            key_replacement,
            certificates: self.certificates.clone(),
            keyring: Arc::clone(&self.peer_requests.keyring),
            media: Arc::clone(&self.media),
            links: Arc::clone(&self.media_link),
            addresses: self.workers.addresses().to_vec(),
            url: self.config.http.address(),
            storage: Arc::clone(&self.peer_requests.storage),
            max_copies: self.config.storage.copies(),
            connectivity: Arc::clone(&self.connectivity),
            loads: self.peer_requests.loads.clone(),
            memory: self.memory.clone(),
            diagnose: self.start_doctor(),
            quality: self.peer_requests.quality.clone(),
        };
        tasks.spawn("admin socket", |cancelled| admin.run(self.config.data_dir.clone(), cancelled));
        tasks.spawn("certificate renewal", |cancelled| async move { renewal.run(cancelled).await });
    }

    /// Returns once the cluster has registered this node, and keeps it registered from then on.
    pub(super) async fn register(&self, tasks: &mut Tasks) -> anyhow::Result<()> {
        let config = &self.config;
        let registrar = Registrar {
            directory: Arc::clone(&self.raft),
            media: Arc::clone(&self.media),
            advertised: Arc::clone(&self.advertised),
            registration: Registration {
                addresses: self.advertised.current().0,
                workers: self.workers.count(),
                zone: config.zone.clone(),
                version: env!("CARGO_PKG_VERSION").to_owned(),
                format: config.max_cluster_version.map_or(FORMAT, |held| held.clamp(1, FORMAT)),
            },
            host: hostname::get().map(|host| host.to_string_lossy().into_owned()).unwrap_or_default(),
            url: config.http.node_url.trim_end_matches('/').to_owned(),
        };
        let removals = self.removals();
        tokio::select! {
            registered = registrar.register() => registered?,
            // Watch for a failure of the store here, since no other task does so yet.
            failure = self.raft.stopped() => anyhow::bail!("the directory stopped: {failure}"),
            reason = removals.until_removed() => {
                removals.mark_removed();
                anyhow::bail!("{reason}: {}", identity::rejoin_help(&config.data_dir));
            }
        }
        let version = self.raft.read_local().cluster_version();
        if config.max_cluster_version.is_some_and(|limit| limit < version) {
            tracing::warn!(
                cluster_version = version,
                "`max_cluster_version` has no effect: the cluster already has a newer version, and can't be downgraded"
            );
        }
        tasks.spawn("registrar", |cancelled| registrar.run(cancelled));
        tasks.spawn("node removals", |cancelled| removals.disconnect_removed(cancelled));
        if config.bootstrap.is_on() {
            let (directory, (addresses, names)) = (Arc::clone(&self.raft), self.advertised.current());
            let remove =
                |cancelled| bootstrap::remove_predecessors(directory, names.control, addresses.control, cancelled);
            tasks.spawn("predecessors", remove);
        }
        let data_dir = config.data_dir.clone();
        tasks.spawn("last quorum", |cancelled| last_quorum::record(self.directory(), data_dir, cancelled));
        Ok(())
    }

    /// Compares the shared settings with those of the other nodes. The first check completes here, because retention
    /// waits for this node's report.
    pub(super) async fn start_settings_check(&self, tasks: &mut Tasks) {
        let mut check = SettingsCheck::new(Arc::clone(&self.raft), Arc::clone(&self.identity), &self.config);
        check.check().await;
        tasks.spawn("settings check", |cancelled| check.run(cancelled));
        let (inheritance, others) = (Arc::clone(&self.peer_requests.inheritance), self.media.others().clone());
        tasks.spawn("inherited settings", |cancelled| async move { inheritance.follow(others, cancelled).await });
    }

    /// Measures this node's memory, and reports pressure to the cluster.
    pub(super) fn start_memory_guard(&self, tasks: &mut Tasks) {
        let guard = MemoryGuard {
            directory: Arc::clone(&self.raft),
            configured_limit: self.config.memory.limit_bytes(),
            whiteboards: self.peer_requests.whiteboards.clone(),
            transfers: self.transfers.clone(),
            status: self.memory.clone(),
        };
        tasks.spawn("memory guard", |cancelled| guard.run(cancelled));
    }

    /// Keeps the media workers in line with the directory.
    pub(super) fn start_media(&self, tasks: &mut Tasks) {
        let (media, fence) = (Arc::clone(&self.media), Arc::clone(self.workers.fence()));
        let guard = MediaGuard { directory: Arc::clone(&self.raft), media: Arc::clone(&media), fence };
        // Media stands still until the guard acts, so it must not wait behind clients.
        self.control_threads.run(|| tasks.spawn("media guard", |cancelled| guard.run(cancelled)));
        let (mailboxes, links) = (self.workers.mailboxes().to_vec(), Arc::clone(&self.media_link));
        if let Some(limiter) = ZoneLimiter::new(self.id(), &self.config, self.directory(), Arc::clone(&links)) {
            tasks.spawn("zone limits", |cancelled| limiter.run(cancelled));
        }
        let reconciler = Reconciler::new(self.id(), self.directory(), mailboxes, media, links);
        tasks.spawn("reconciler", |cancelled| reconciler.run(cancelled));
    }

    /// Archives meetings and the audit trail while this node is the leader. Returns the directory for tasks that need archived meetings.
    pub(super) fn start_archives(&self, tasks: &mut Tasks, storage: &ObjectStorage) -> Arc<dyn Directory> {
        let throttled = ThrottledStorage::new(Arc::new(storage.clone()), self.config.storage.copy_bytes_per_second());
        let archives = Arc::new(Archives::new(self.directory(), Arc::new(throttled)));
        let delay = Duration::from_secs(self.config.storage.archive_seconds.into());
        let archiver = Archiver::new(Arc::clone(&archives), self.raft.agreed_clock(), delay);
        tasks.spawn("archiver", |cancelled| archiver.run(cancelled));
        let audit = AuditArchiver {
            directory: self.directory(),
            storage: Arc::new(storage.clone()),
            clock: self.raft.agreed_clock(),
            retention: self.config.retention.audit_period(),
        };
        tasks.spawn("audit archiver", |cancelled| audit.run(cancelled));
        archives
    }

    /// Sends email and webhook events while this node is the leader.
    pub(super) fn start_notifications(&self, tasks: &mut Tasks, archives: &Arc<dyn Directory>) -> anyhow::Result<()> {
        let (tokens, clock) = (Tokens::with_keys(&self.identity.token_keys()), self.raft.agreed_clock());
        let codes = CodeKey::new(self.identity.keys().first_secret().as_bytes());
        if let Some(mailer) = Mailer::from_config(&self.config, tokens, codes, Arc::clone(archives), clock.clone())? {
            tasks.spawn("mail", |cancelled| mailer.run(cancelled));
        }
        let sender = WebhookSender::new(&self.config.webhooks, Arc::clone(archives), self.signing_secrets(), clock);
        tasks.spawn("webhooks", |cancelled| sender.run(cancelled));
        Ok(())
    }

    fn signing_secrets(&self) -> SigningSecrets {
        SigningSecrets::new(self.identity.keys().first_secret().as_bytes())
    }

    /// Opens the object storage and starts replication.
    pub(super) fn start_storage(&self, tasks: &mut Tasks) -> anyhow::Result<ObjectStorage> {
        let (config, parent) = (&self.config.storage, self.config.storage_parent());
        data_folder::make_writable(parent).map_err(|problem| anyhow::anyhow!("`storage.folder`: {problem}"))?;
        let disk = Backend::on_disk(&storage::folder(parent)).context("`storage.folder`")?;
        let folder = storage::bucket_folder(&self.raft.read_local(), self.identity.cluster());
        let bucket = (!config.bucket.name.is_empty()).then(|| Backend::in_bucket(&config.bucket, folder));
        let bucket = bucket.transpose().context("`storage.bucket`")?;
        let peers = self.peer_streams(StreamKind::Object);
        let storage = ObjectStorage::new(
            self.id(),
            self.directory(),
            peers,
            disk,
            bucket,
            config.copies(),
            self.transfers.clone(),
        );
        self.peer_requests.storage.get_or_init(|| storage.clone());
        let rates = storage::Rates { copy: config.copy_bytes_per_second(), scrub: config.scrub_bytes_per_second() };
        let replicator = Replicator::new(storage.clone(), rates, storage::Timing::default());
        tasks.spawn("replicator", |cancelled| async move { replicator.run(cancelled).await });
        Ok(storage)
    }

    /// Records the meetings that the directory assigns to this node.
    pub(super) fn start_recorder(&self, tasks: &mut Tasks, storage: &ObjectStorage, archives: &Arc<dyn Directory>) {
        let (taps, storage) = (Taps::new(self.workers.mailboxes()), Arc::new(storage.clone()));
        let settings = recordings::Settings::from_config(&self.config);
        let recorder =
            Recorder::new(self.id(), Arc::clone(archives), self.raft.agreed_clock(), taps, storage, settings);
        tasks.spawn("recordings", |cancelled| recorder.run(cancelled));
    }

    /// Encodes the live streams that the directory assigns to this node.
    pub(super) fn start_streamer(&self, tasks: &mut Tasks, storage: &ObjectStorage) -> Arc<Streamer> {
        let streamer = Arc::new(Streamer {
            node: self.id(),
            directory: self.directory(),
            clock: self.raft.agreed_clock(),
            peers: self.peer_streams(StreamKind::Live),
            taps: Taps::new(self.workers.mailboxes()),
            storage: Arc::new(storage.clone()),
            room_bus: self.peer_requests.room_bus.clone(),
            secrets: self.signing_secrets(),
            settings: streams::Settings::from_config(&self.config),
            cache: streams::FileCache::default(),
            store: streams::Store::default(),
        });
        self.peer_requests.streamer.get_or_init(|| Arc::clone(&streamer));
        tasks.spawn("live streams", |cancelled| Arc::clone(&streamer).run(cancelled));
        streamer
    }

    fn text_jobs(&self, storage: &ObjectStorage, archives: &Arc<dyn Directory>) -> TextJobs {
        TextJobs {
            node: self.id(),
            directory: Arc::clone(archives),
            clock: self.raft.agreed_clock(),
            storage: Arc::new(storage.clone()),
        }
    }

    /// Summarises recordings, if a server is configured.
    pub(super) fn start_summaries(
        &self,
        tasks: &mut Tasks,
        storage: &ObjectStorage,
        archives: &Arc<dyn Directory>,
    ) -> anyhow::Result<()> {
        if let Some(server) = ModelServer::for_summaries(&self.config)? {
            let summariser = Summariser {
                jobs: self.text_jobs(storage, archives),
                server,
                awaits_transcripts: self.config.transcription.enabled,
            };
            tasks.spawn("summaries", |cancelled| summariser.run_until(cancelled));
        }
        Ok(())
    }

    /// Starts live captions and transcription, as far as they are configured. They share the model.
    #[cfg(feature = "speech")]
    pub(super) fn start_speech(
        &self,
        tasks: &mut Tasks,
        storage: &ObjectStorage,
        archives: &Arc<dyn Directory>,
    ) -> anyhow::Result<()> {
        let model = Model::from_config(&self.config, self.peer_requests.speech_model.clone());
        if self.config.transcription.enabled {
            let (jobs, server) = (self.text_jobs(storage, archives), ModelServer::for_speech(&self.config)?);
            let transcriber =
                Transcriber { jobs, server, model: model.clone(), language: self.config.transcription.language_code() };
            tasks.spawn("transcripts", |cancelled| transcriber.run_until(cancelled));
        }
        let Some(model) = model else { return Ok(()) };
        let captioner = Captioner {
            node: self.id(),
            directory: self.directory(),
            rpc: Arc::clone(&self.control_link) as _,
            clock: self.raft.agreed_clock(),
            taps: Taps::new(self.workers.mailboxes()),
            room_bus: self.peer_requests.room_bus.clone(),
            model,
        };
        tasks.spawn("captions", |cancelled| captioner.run(cancelled));
        Ok(())
    }

    /// Loads the keyring of the audit trail, and deletes the keys of erased people from then on.
    pub(super) async fn start_keyring(&self, tasks: &mut Tasks) -> anyhow::Result<Arc<Keyring>> {
        let (file, directory) = (Arc::clone(&self.peer_requests.keyring), self.directory());
        let keyring = file.obtain(self.media.others()).await?;
        tasks.spawn("keyring", |cancelled| async move { file.forget_people(directory, cancelled).await });
        Ok(keyring)
    }

    /// Opens the socket through which `plenary backup` reads the cluster's data.
    pub(super) fn start_backups(&self, tasks: &mut Tasks, storage: &ObjectStorage, keyring: &Arc<Keyring>) {
        let server = BackupServer {
            directory: self.directory(),
            storage: storage.clone(),
            identity: Arc::clone(&self.identity),
            keyring: Arc::clone(keyring),
            clock: self.raft.agreed_clock(),
        };
        tasks.spawn("backup socket", |cancelled| server.run(self.config.data_dir.clone(), cancelled));
    }

    /// Maintains the metrics and deletes expired meetings.
    pub(super) fn start_housekeeping(&self, tasks: &mut Tasks, archives: &Arc<dyn Directory>) {
        let (metrics, data_dir) = (self.metrics.clone(), self.config.data_dir.clone());
        tasks.spawn("metrics", |cancelled| telemetry::maintain_metrics(metrics, data_dir, cancelled));
        tasks.spawn("quotas", |cancelled| quotas::run(self.directory(), self.config.quotas.clone(), cancelled));
        let (clock, queues) = (self.raft.agreed_clock(), jobs::queues_in_use(&self.config));
        tasks.spawn("backlogs", |cancelled| jobs::export_backlogs(self.directory(), clock, queues, cancelled));
        let secrets = self.signing_secrets();
        tasks.spawn("signing secrets", |cancelled| signing_secrets::migrate(self.directory(), secrets, cancelled));
        tasks.spawn("time jumps", |cancelled| time_jump::log(self.directory(), self.raft.agreed_clock(), cancelled));
        tasks.spawn("deserted meetings", |cancelled| {
            meetings::run(self.directory(), self.raft.agreed_clock(), cancelled)
        });
        // These also run without the operator's periods, because a tenant's policy can have its own.
        let (clock, period) = (self.raft.agreed_clock(), self.config.retention.meeting_period());
        tasks.spawn("retention", |cancelled| retention::run(Arc::clone(archives), clock, period, cancelled));
        let (clock, period) = (self.raft.agreed_clock(), self.config.retention.occurrence_period());
        tasks.spawn("occurrences", |cancelled| occurrences::run(Arc::clone(archives), clock, period, cancelled));
    }

    /// Forwards the notices of the room bus to other nodes.
    pub(super) fn start_room_bus(&self, tasks: &mut Tasks) {
        let (rpc, bus) = (Arc::clone(&self.control_link) as _, self.peer_requests.room_bus.clone());
        let sender = NoticeSender { node: self.id(), directory: self.directory(), rpc, bus };
        let open = self.peer_requests.whiteboards.clone();
        tasks.spawn("room bus", |cancelled| async move {
            sender.run(|node| whiteboards::catch_up(&sender, &open, node), cancelled).await;
        });
    }

    /// Measures the quality of this node's sessions, writes their history, and reports weak connections.
    pub(super) fn start_quality(&self, tasks: &mut Tasks, server: &Server) {
        let monitor = QualityMonitor {
            directory: self.directory(),
            clock: self.raft.agreed_clock(),
            media: Arc::clone(&self.media),
            links: Arc::clone(&self.media_link),
            clients: server.clients(),
            measurements: self.peer_requests.quality.clone(),
            hard_limit: self.config.media.hard_limit,
        };
        tasks.spawn("quality", |cancelled| monitor.run(cancelled));
        let live = LiveQuality {
            directory: self.directory(),
            media: Arc::clone(&self.media),
            rpc: Arc::clone(&self.control_link) as _,
            weak_connections: self.peer_requests.weak_connections.clone(),
        };
        tasks.spawn("live quality", |cancelled| live.run(cancelled));
    }

    /// Moves the server's clients to other nodes when this one is overloaded or drained, and closes sessions without one.
    pub(super) fn start_balancing(&self, tasks: &mut Tasks, server: &Server) -> Arc<Drainer> {
        let exchange = LoadExchange {
            directory: Arc::clone(&self.raft),
            control: Arc::clone(&self.control_link),
            media: Arc::clone(&self.media),
            loads: self.peer_requests.loads.clone(),
            clients: server.clients(),
            joins: server.join_queue(),
            requests: server.request_queue(),
            links: Arc::clone(&self.media_link),
            bandwidth_mbps: self.config.media.bandwidth_mbps,
        };
        tasks.spawn("load exchange", |cancelled| async move { exchange.run(cancelled).await });
        let (directory, claims) = (self.directory(), server.session_claims());
        tasks.spawn("orphaned sessions", |cancelled| participants::close_orphans(directory, claims, cancelled));
        let drainer = Arc::new(Drainer::new(Arc::clone(&self.raft), server.clients()));
        let shared = Arc::clone(&drainer);
        tasks.spawn("drain", |cancelled| async move { shared.run(cancelled).await });
        drainer
    }
}
