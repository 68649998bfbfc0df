//! Creates the parts that a node's tasks share: identity, links, Raft and media workers.

use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};

use anyhow::Context;
use metrics_exporter_prometheus::PrometheusHandle;
use plenary_api::balance::{LoadLimits, Loads};
use plenary_api::features::whiteboards::Whiteboards;
use plenary_api::room_bus::RoomBus;
use plenary_api::transfers::Transfers;
use plenary_api::weak_connections::WeakConnections;
use plenary_cluster::raft::{Options, RaftNode};
use plenary_directory::clock::Clock;
use plenary_directory::directory::Directory;
use plenary_directory::model::NodeId;

use super::listeners::check_addresses;
use super::peer_requests::PeerRequests;
use super::starting::Starting;
use crate::certificates::Certificates;
use crate::config::Config;
use crate::features::audit::keyring::KeyringFile;
use crate::features::quality::survey::Measurements;
use crate::gateway::{Gateway, Ports};
use crate::link::exits::Exits;
use crate::link::peer_streams::PeerStreams;
use crate::link::{ControlLink, Identity, LinkThreads, MediaLink, Roster, StreamKind};
use crate::membership::advertised::{Advertised, Listener};
use crate::membership::connectivity::Connectivity;
use crate::membership::identity::{self, Origin};
use crate::membership::inheritance::Inheritance;
use crate::membership::locator::Locator;
use crate::membership::removal::Removals;
use crate::membership::{bootstrap, nat};
use crate::memory::MemoryStatus;
use crate::telemetry;
use crate::turn::LocalWorkers;
use crate::workers::driver::{NodeLinks, SharedPort, Workers};
use crate::workers::media_adapter::MediaAdapter;
use crate::workers::relay_adapter::{RelaySender, WorkerSink};
use crate::workers::stats::OtherNodes;

/// Everything that exists before the node registers with its cluster.
pub(super) struct Parts {
    pub(super) config: Config,
    /// The certificates and the TLS port. Both exist if the node serves TLS.
    pub(super) certificates: Option<Arc<Certificates>>,
    pub(super) gateway: Option<Gateway>,
    pub(super) identity: Arc<Identity>,
    pub(super) raft: Arc<RaftNode>,
    pub(super) control_link: Arc<ControlLink>,
    pub(super) media_link: Arc<MediaLink>,
    pub(super) control_threads: LinkThreads,
    _link_threads: LinkThreads,
    pub(super) advertised: Arc<Advertised>,
    pub(super) connectivity: Arc<Connectivity>,
    /// The handler for requests from other nodes. It also holds the parts that serve those requests.
    pub(super) peer_requests: Arc<PeerRequests>,
    pub(super) workers: Workers,
    pub(super) media: Arc<MediaAdapter>,
    pub(super) memory: MemoryStatus,
    pub(super) transfers: Transfers,
    pub(super) metrics: PrometheusHandle,
}

impl Parts {
    /// Creates the parts.
    pub(super) async fn assemble(
        config: Config,
        inheritance: Inheritance,
        origin: Origin,
        http: Listener,
        tls_ports: Option<Ports>,
        starting: &mut Starting,
    ) -> anyhow::Result<Self> {
        let roster = Roster::default();
        let book = Arc::clone(roster.addresses());
        let (control, announced) = check_addresses(&config, &origin, &book.resolver).await?;
        let certificates = config.tls.is_on().then(|| Certificates::open(&config)).transpose()?;
        let identity = Arc::new(identity::obtain(origin, &config.data_dir, control.bound, announced).await?);
        let id = identity.node();

        // Start metrics first, since anything counted earlier is lost.
        let metrics = telemetry::start_metrics()?;
        let gateway = tls_ports.zip(certificates.clone());
        let gateway = gateway.map(|(ports, certificates)| Gateway::start(ports, &config, certificates));
        if let Some(gateway) = &gateway {
            starting.answer_https(gateway.https());
        }
        let control_threads = LinkThreads::for_control()?;
        let bind = || ControlLink::bind(control.bound, Arc::clone(&identity), roster.clone());
        let control_link = Arc::new(control_threads.run(bind)?);
        book.keep_in(&config.data_dir);
        let raft = start_raft(&config, id, announced, &control_link, &control_threads).await?;
        let connectivity = Arc::new(Connectivity::new(Arc::clone(&raft), Arc::clone(&control_link)));
        starting.explain(Arc::clone(&connectivity));
        // Certificates are checked against the cluster's time, because this machine's clock may be wrong.
        identity.use_clock(raft.agreed_clock());
        let lookup = Arc::clone(&raft);
        roster.connect(Arc::new(move |node| lookup.standing(node)));

        let sink = Arc::new(WorkerSink::default());
        let link_threads = LinkThreads::start()?;
        let bind = || MediaLink::bind(config.media_link.listen, Arc::clone(&identity), Arc::clone(&sink) as _, roster);
        let media_link = Arc::new(link_threads.run(bind)?);
        let bound = media_link.local_address().context("media link has no address")?;
        let relay = Listener { bound, advertise: config.media_link.advertise.clone() };
        let public_host = nat::public_host(&config);
        let advertised = Arc::new(Advertised::new(http, control, relay, public_host, &book.resolver).await);
        let room_bus = RoomBus::default();
        let peer_requests = Arc::new(PeerRequests {
            directory: Arc::clone(&raft),
            keyring: Arc::new(KeyringFile::new(&config.data_dir)),
            inheritance: Arc::new(inheritance),
            doctor: OnceLock::new(),
            speech_model: Default::default(),
            telephone: Arc::default(),
            locator: Arc::new(Locator {
                directory: Arc::clone(&raft),
                control: Arc::clone(&control_link),
                book,
                advertised: Arc::clone(&advertised),
                peers: config.control.peers.clone(),
            }),
            bootstrap: bootstrap::responder(&config, &identity, &raft, &connectivity),
            loads: Loads::with_policy(
                LoadLimits::percent(config.media.soft_limit, config.media.hard_limit),
                config.media.placement,
            ),
            quality: Measurements::default(),
            weak_connections: WeakConnections::default(),
            whiteboards: Whiteboards::new(room_bus.clone()),
            room_bus,
            media: OnceLock::new(),
            workers: OnceLock::new(),
            forwarded: OnceLock::new(),
            streamer: OnceLock::new(),
            storage: Arc::default(),
            key_replacement: OnceLock::new(),
        });
        control_link.serve(Arc::clone(&peer_requests) as _);

        let node_links: Arc<dyn NodeLinks> = Arc::new(RelaySender(Arc::clone(&media_link)));
        let shared =
            gateway.as_ref().map(|port| SharedPort { bound: port.address(), connections: port.take_ice_tcp() });
        let workers = Workers::start(id, &config.media, shared, &config.http.proxy_protocol, &node_links)?;
        peer_requests.workers.get_or_init(|| LocalWorkers::of(&workers));
        sink.connect(workers.mailboxes());
        let others = OtherNodes { node: id, directory: Arc::clone(&raft) as _, rpc: Arc::clone(&control_link) as _ };
        let media = Arc::new(MediaAdapter::new(others, &workers, &config.media));
        peer_requests.media.get_or_init(|| Arc::clone(&media));
        Ok(Self {
            config,
            certificates,
            gateway,
            identity,
            raft,
            control_link,
            media_link,
            control_threads,
            _link_threads: link_threads,
            advertised,
            connectivity,
            peer_requests,
            workers,
            media,
            memory: MemoryStatus::default(),
            transfers: Transfers::default(),
            metrics,
        })
    }

    pub(super) fn id(&self) -> NodeId {
        self.raft.id()
    }

    pub(super) fn directory(&self) -> Arc<dyn Directory> {
        Arc::clone(&self.raft) as _
    }

    pub(super) fn removals(&self) -> Removals {
        Removals::new(&self.raft, &self.control_link, &self.media_link, &self.config.data_dir)
    }

    pub(super) fn peer_streams(&self, kind: StreamKind) -> Arc<PeerStreams> {
        Arc::new(PeerStreams {
            kind,
            directory: self.directory(),
            control: Arc::clone(&self.control_link),
            this: self.id(),
            exits: Exits::default(),
        })
    }

    pub(super) async fn stop(&mut self) {
        self.workers.stop();
        self.media_link.close().await;
        self.raft.shutdown().await;
        self.control_link.close().await;
    }
}

async fn start_raft(
    config: &Config,
    id: NodeId,
    control_address: SocketAddr,
    link: &Arc<ControlLink>,
    threads: &LinkThreads,
) -> anyhow::Result<Arc<RaftNode>> {
    let data_dir = config.data_dir.join("raft");
    let had_store = identity::had_store(&config.data_dir, &data_dir)?;
    let options = Options { id, data_dir, control_address, clock: Clock::system(), rpc: Arc::clone(link) as _ };
    let raft = threads.handle().spawn(RaftNode::start(options)).await??;
    crate::ticks::align(raft.uptime());
    // Bootstrap the cluster on the first node, even if its previous start ended before this step.
    if !had_store && id == identity::FIRST_NODE && !raft.is_initialized().await? {
        raft.initialize().await?;
    }
    identity::mark_store_created(&config.data_dir)?;
    Ok(raft)
}
