//! A running node: identity, links, replicated state, media workers and API, started in order and stopped in reverse.
//!
//! Start: joining → inherited settings → HTTP and TLS ports (early, so that an occupied port is reported before a new
//! cluster is created) → identity → control link → Raft → media link and workers → admin socket → registration → API.
//! Until the API is up, clients are told what the node is waiting for.
//!
//! Stop: leadership and sessions move to other nodes → the API refuses requests and closes its sessions → reconcile
//! loop → workers → links → Raft.

mod api;
mod doctor;
mod joining;
mod listeners;
mod live_meeting;
mod metrics_port;
mod parts;
mod peer_requests;
mod services;
mod site;
mod starting;
mod tasks;
mod telephone;
mod turn;

use std::sync::Arc;
use std::time::Duration;

use plenary_api::ports::storage::Storage;
use plenary_directory::directory::Directory;
use plenary_directory::model::{MeetingId, NodeAddresses};
use tokio::signal::unix::{SignalKind, signal};
use tokio::task::JoinSet;

pub use crate::membership::identity::Origin;
pub(crate) use site::Site;

use crate::balance::drain::Drainer;
use crate::config::Config;
use crate::data_folder;
use crate::gateway::Gateway;
use crate::membership::inheritance::Inheritance;
use crate::membership::{identity, nat};
use crate::storage::ObjectStorage;
use listeners::{bind_gateway, bind_http, bind_socket_io};
use metrics_port::MetricsPort;
use parts::Parts;
use starting::Starting;
use tasks::Tasks;

/// A running node.
pub struct Node {
    parts: Parts,
    storage: ObjectStorage,
    drainer: Arc<Drainer>,
    tasks: Tasks,
    /// The startup HTTP server, kept so that the requests it accepted still get their responses.
    _starting: Starting,
}

impl Node {
    /// Starts the node and returns once it accepts clients.
    ///
    /// # Errors
    /// When a port is in use, the data folder can't be used, or the cluster refuses the node.
    pub async fn start(mut config: Config, origin: Origin) -> anyhow::Result<Self> {
        if !matches!(origin, Origin::Join { replaces: true, .. }) {
            identity::check_removal(&config.data_dir)?;
        }
        let origin = joining::join(&mut config, origin).await?;
        let identity_folder = identity::folder(&config.data_dir);
        let inheritance = Inheritance::apply(&mut config, identity_folder, crate::features::check_config)?;
        config.apply_tls()?;
        listeners::warn_of_unlimited_trust(&config);
        let (listener, http) = bind_http(&config).await?;
        let tls_ports = bind_gateway(&mut config)?;
        let socket_io_listener = bind_socket_io(&config).await?;
        let metrics_port = MetricsPort::bind(&config).await?;
        let sip_ports = telephone::bind_sip(&config).await?;
        let mut starting = Starting::begin(&listener, &config)?;
        nat::advertise_media(&mut config).await;
        data_folder::prepare(&config.data_dir)?;
        let parts = Parts::assemble(config, inheritance, origin, http, tls_ports, &mut starting).await?;

        let mut tasks = Tasks::default();
        parts.start_certificates(&mut tasks);
        parts.start_discovery(&mut tasks);
        parts.start_admin(&mut tasks);
        parts.start_memory_guard(&mut tasks);
        parts.register(&mut tasks).await?;
        parts.start_settings_check(&mut tasks).await;
        parts.start_certificate_orders(&mut tasks);
        parts.start_media(&mut tasks);
        parts.start_turn(&mut tasks);
        let storage = parts.start_storage(&mut tasks)?;
        let archives = parts.start_archives(&mut tasks, &storage);
        parts.start_notifications(&mut tasks, &archives)?;
        parts.start_recorder(&mut tasks, &storage, &archives);
        #[cfg(feature = "speech")]
        parts.start_speech(&mut tasks, &storage, &archives)?;
        parts.start_summaries(&mut tasks, &storage, &archives)?;
        parts.start_service_checks(&mut tasks);
        let keyring = parts.start_keyring(&mut tasks).await?;
        parts.start_backups(&mut tasks, &storage, &keyring);
        parts.start_housekeeping(&mut tasks, &archives);
        parts.start_room_bus(&mut tasks);
        let mut server = parts.api_server(&mut tasks, keyring, storage.clone())?;
        if let Some(listener) = socket_io_listener {
            server = server.with_socket_io_on(listener);
        }
        if let Some(port) = metrics_port {
            port.serve(&mut tasks, &server)?;
        }
        if let Some(gateway) = &parts.gateway {
            server = server.with_https_on(gateway.https());
        }
        if let Some(ports) = sip_ports {
            parts.start_telephone(&mut tasks, &server, ports)?;
        }
        parts.start_quality(&mut tasks, &server);
        parts.start_health_monitor(&mut tasks, &server);
        let drainer = parts.start_balancing(&mut tasks, &server);
        let listener = tokio::net::TcpListener::from_std(listener)?;
        tasks.spawn("API server", |cancelled| async move { server.run(listener, cancelled).await });
        starting.end().await;
        Ok(Self { parts, storage, drainer, tasks, _starting: starting })
    }

    /// This node's view of the replicated state.
    #[must_use]
    pub fn directory(&self) -> Arc<dyn Directory> {
        self.parts.directory()
    }

    /// The cluster's object storage, as this node reaches it.
    #[must_use]
    pub fn storage(&self) -> &dyn Storage {
        &self.storage
    }

    /// The line that `plenary node` prints once it is ready. Scripts parse it.
    #[must_use]
    pub fn ready_line(&self) -> String {
        let media: Vec<String> = self.parts.workers.addresses().iter().flatten().map(ToString::to_string).collect();
        let (NodeAddresses { http, control, media_link }, _) = self.parts.advertised.current();
        let (media, id) = (media.join(","), self.parts.id());
        let gateway = self.parts.gateway.as_ref();
        let https = gateway.map(|gateway| format!(" https={}", gateway.address())).unwrap_or_default();
        let redirect = gateway.and_then(Gateway::redirect_address);
        let redirect = redirect.map(|address| format!(" redirect={address}")).unwrap_or_default();
        format!("ready http={http} control={control} media_link={media_link} media={media} node={id}{https}{redirect}")
    }

    /// The site that the node serves over HTTPS, if any.
    pub(crate) fn site(&self) -> Option<Site> {
        Site::of(&self.parts)
    }

    /// The URL at which people join a meeting.
    #[must_use]
    pub fn meeting_url(&self, meeting: MeetingId) -> String {
        format!("http://{}/m/{meeting}", self.parts.advertised.current().0.http)
    }

    /// Runs until SIGINT or SIGTERM arrives, the cluster removes this node, or one of its tasks fails. The first signal
    /// drains the node, and a second one stops it immediately.
    ///
    /// # Errors
    /// When the directory, a media worker or a task failed.
    pub async fn run_until_signalled(mut self) -> anyhow::Result<()> {
        let (mut terminate, mut interrupt) = (signal(SignalKind::terminate())?, signal(SignalKind::interrupt())?);
        let mut signalled = async || {
            tokio::select! {
                _ = terminate.recv() => {}
                _ = interrupt.recv() => {}
            }
        };
        crate::service_manager::ready();
        let drained = async {
            signalled().await;
            crate::service_manager::stopping();
            let time = Duration::from_secs(self.parts.config.drain_seconds.into());
            tokio::select! {
                () = self.drainer.leave(time, self.parts.gateway.as_ref()) => {}
                () = signalled() => tracing::info!("received a second signal; stopping immediately"),
            }
        };
        let removals = self.parts.removals();
        // This wait is polled at every Raft heartbeat. As a task, it does not wake the main thread each time.
        let (raft, mut stopped) = (Arc::clone(&self.parts.raft), JoinSet::new());
        stopped.spawn(async move { raft.stopped().await });
        let outcome = tokio::select! {
            () = drained => Ok(()),
            reason = removals.until_removed() => {
                let help = identity::rejoin_help(&self.parts.config.data_dir);
                tracing::warn!(node = %self.parts.id(), reason, help, "this node was removed from the cluster and stops");
                removals.leave().await;
                Ok(())
            }
            Some(Ok(failure)) = stopped.join_next() => Err(anyhow::anyhow!("the directory stopped: {failure}")),
            () = self.parts.workers.panicked() => Err(anyhow::anyhow!("a media worker stopped unexpectedly")),
            error = self.tasks.first_failure() => Err(error),
        };
        stopped.shutdown().await;
        if let Some(gateway) = &self.parts.gateway {
            gateway.stop_accepting();
        }
        self.tasks.stop().await;
        self.parts.stop().await;
        outcome
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::{Ipv4Addr, SocketAddr};

    use crate::config::{Control, Http, Link, Media};
    use crate::workers::driver::Message;

    /// The test deadline, longer than a node needs to start and stop even on a busy machine.
    const DEADLINE: Duration = Duration::from_secs(60);

    #[tokio::test(flavor = "multi_thread")]
    async fn a_node_stops_with_an_error_when_a_worker_panics() {
        crate::install_crypto();
        let folder = tempfile::tempdir().expect("a temporary folder");
        let listen = SocketAddr::from((Ipv4Addr::LOCALHOST, 0));
        let link = Link { listen, ..Link::default() };
        let config = Config {
            data_dir: folder.path().to_owned(),
            http: Http { listen, ..Http::default() },
            control: Control { listen, ..Control::default() },
            media_link: link,
            media: Media { listen: vec![listen], workers: 2, ..Media::default() },
            ..Config::default()
        };
        let node = Node::start(config, Origin::Init).await.expect("a node");
        node.parts.workers.mailboxes()[1].control(Message::Panic).expect("room for a message");
        let ended = tokio::time::timeout(DEADLINE, node.run_until_signalled()).await.expect("it ends by itself");
        assert_eq!(ended.expect_err("a fault").to_string(), "a media worker stopped unexpectedly");
    }
}
