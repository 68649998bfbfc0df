//! The settings and services that all request handlers share.

use std::convert::Infallible;
use std::fmt::Display;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::FromRequestParts;
use axum::http::Extensions;
use axum::http::request::Parts;
use futures_util::future::BoxFuture;
use plenary_directory::claims::SessionClaims;
use plenary_directory::clock::Clock;
use plenary_directory::directory::{Directory, ProposeError, Written};
use plenary_directory::model::{MeetingId, NodeId, folded};
use plenary_directory::search::Search;
use plenary_directory::state::Command;
use plenary_protocol::IceServer;
use tokio::time::MissedTickBehavior;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::archives::Archives;
use crate::auth::audit::AuditContext;
use crate::auth::pseudonyms::Pseudonyms;
use crate::auth::request_key::RequestKey;
use crate::auth::{Passwords, SigningSecrets, Tokens};
use crate::balance::clients::Clients;
use crate::balance::load::{Load, Loads, Placement};
use crate::balance::redirects::Redirects;
use crate::balance::{MediaFailures, PacedQueue};
use crate::batching::Batching;
use crate::client_address::Proxies;
use crate::codes::Codes;
use crate::hub::{Describe, Hub};
use crate::limits::background::Background;
use crate::limits::concurrency::ConcurrencyLimit;
use crate::limits::connections::ConnectionLimits;
use crate::limits::rate::Quotas;
use crate::ports::encoders::Encoders;
use crate::ports::media::Media;
use crate::ports::peers::Peers;
use crate::ports::relays::Relays;
use crate::ports::storage::Storage;
use crate::room_bus::RoomBus;
use crate::settings::Settings;
use crate::transfers::paced::PacedStorage;
use crate::weak_connections::WeakConnections;

/// How often the search index is refreshed.
const SEARCH_REFRESH: Duration = Duration::from_secs(10);

/// The maximum number of concurrent uploads per participant and per node.
const UPLOADS_PER_PARTICIPANT: u32 = 6;
const UPLOADS_MAX: u32 = 200;

/// The memory for large request bodies, of which one address can use all: a thousand SAML responses with 250 groups each.
const BODY_BYTES_MAX: u32 = 63 << 20;

/// More such memory, per address and per node, so that a few addresses can't shut out the others.
const SPARE_BODY_BYTES_PER_ADDRESS: u32 = 1 << 20;
const SPARE_BODY_BYTES_MAX: u32 = 33 << 20;

/// The maximum number of standby media sessions per participant on this node. More than one is allowed, because a
/// client may reconnect before its previous connection has ended.
const PREPARED_PER_PARTICIPANT: u32 = 2;

/// The services that this crate uses.
#[derive(Clone)]
pub struct Services {
    /// The replicated state of the cluster.
    pub directory: Arc<dyn Directory>,
    /// The media plane of this node.
    pub media: Arc<dyn Media>,
    /// Renders all metrics in the Prometheus text format.
    pub metrics: Arc<dyn Fn() -> String + Send + Sync>,
    /// The wall clock.
    pub clock: Clock,
    /// Why this node can't serve requests that need the cluster, in plain words; `None` if it can.
    pub problem: Arc<dyn Fn() -> Option<String> + Send + Sync>,
    /// The load of all nodes.
    pub loads: Loads,
    /// Short-lived notices between the people in a meeting.
    pub room_bus: RoomBus,
    /// The participants whose connection is weak at the moment.
    pub weak_connections: WeakConnections,
    /// Forwards client requests to other nodes.
    pub peers: Arc<dyn Peers>,
    /// The media links between the nodes.
    pub relays: Arc<dyn Relays>,
    /// The encoders of live streams.
    pub encoders: Arc<dyn Encoders>,
    /// The object storage for files and recordings.
    pub storage: Arc<dyn Storage>,
}

impl std::fmt::Debug for Services {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Services").field("clock", &self.clock).finish_non_exhaustive()
    }
}

/// Returns the path of a URL, without a trailing slash.
fn path_of(url: &str) -> &str {
    let address = url.split_once("://").map_or(url, |(_, address)| address);
    let path = address.find('/').map_or("", |start| &address[start..]);
    path.split(['?', '#']).next().unwrap_or_default().trim_end_matches('/')
}

/// The state shared by all handlers of one server.
#[derive(Debug, Clone)]
pub(crate) struct App(Arc<Inner>);

#[derive(Debug)]
pub(crate) struct Inner {
    pub(crate) settings: Settings,
    pub(crate) services: Services,
    /// The directory, with archived meetings.
    pub(crate) archives: Arc<Archives>,
    /// The storage for content that a client reads at its own pace.
    pub(crate) downloads: Arc<dyn Storage>,
    pub(crate) tokens: Tokens,
    pub(crate) passwords: Passwords,
    /// The queue for lists and indexed searches.
    pub(crate) background: Background,
    /// The queue for full scans, such as exports.
    pub(crate) exports: Background,
    pub(crate) search: Arc<Search>,
    pub(crate) codes: Arc<Codes>,
    pub(crate) quotas: Quotas,
    pub(crate) connections: ConnectionLimits,
    pub(crate) clients: Clients,
    pub(crate) claims: SessionClaims,
    pub(crate) joins: PacedQueue,
    pub(crate) requests: PacedQueue,
    pub(crate) redirects: Redirects,
    pub(crate) media_failures: MediaFailures,
    /// Limits the standby media sessions per participant.
    pub(crate) prepared: Arc<ConcurrencyLimit>,
    /// Limits the concurrent uploads per participant.
    pub(crate) uploads: Arc<ConcurrencyLimit>,
    /// Limits the bytes that large request bodies occupy.
    pub(crate) bodies: Arc<ConcurrencyLimit>,
    pub(crate) spare_bodies: Arc<ConcurrencyLimit>,
    pub(crate) hub: Arc<Hub>,
    /// The state of the features on this node, by type: see [`App::feature`].
    features: Extensions,
    /// The key for the request hashes that are stored to recognise retries.
    pub(crate) request_key: RequestKey,
    pub(crate) pseudonyms: Pseudonyms,
    pub(crate) signing_secrets: SigningSecrets,
    /// The path of `Settings::url`, such as `/video`, which prefixes all paths that browsers see. Usually empty.
    pub(crate) path_prefix: String,
    proxies: Proxies,
    /// Cancelled when the node shuts down. Signalling sessions then notify their clients.
    pub(crate) shutdown: CancellationToken,
    /// Tasks of sessions that have no client connection (WHIP and WHEP), and requests to learning platforms. They end
    /// after `shutdown`.
    pub(crate) sessions: TaskTracker,
}

impl std::ops::Deref for App {
    type Target = Inner;

    fn deref(&self) -> &Inner {
        &self.0
    }
}

impl AsRef<Proxies> for App {
    fn as_ref(&self) -> &Proxies {
        &self.proxies
    }
}

impl FromRequestParts<Self> for App {
    type Rejection = Infallible;

    async fn from_request_parts(_: &mut Parts, app: &Self) -> Result<Self, Infallible> {
        Ok(app.clone())
    }
}

impl App {
    pub(crate) fn new(settings: Settings, mut services: Services, features: Extensions, describe: Describe) -> Self {
        services.directory = Arc::new(Batching::new(services.directory));
        let mut tokens =
            Tokens::with_keys(&settings.token_keys).with_issuers(settings.issuers.clone()).with_clock(&services.clock);
        if settings.development_tokens {
            tokens.accept_development_tokens();
        }
        let (hub, shutdown) = (Hub::new(Arc::clone(&services.directory), describe), CancellationToken::new());
        let limits = settings.limits;
        let request_key = RequestKey::new(&settings.secret);
        let pseudonyms = Pseudonyms::new(&settings.secret);
        let proxies = Proxies::new(settings.proxies.clone());
        let path_prefix = settings.url.as_deref().map(path_of).unwrap_or_default().to_owned();
        Self(Arc::new(Inner {
            archives: Arc::new(Archives::new(Arc::clone(&services.directory), Arc::clone(&services.storage))),
            downloads: Arc::new(PacedStorage::new(Arc::clone(&services.storage), settings.transfers.clone())),
            codes: Arc::new(Codes::new(&settings, Arc::clone(&services.directory))),
            signing_secrets: SigningSecrets::new(&settings.secret),
            settings,
            services,
            tokens,
            passwords: Passwords::new(limits.hashes, limits.waiting_hashes),
            quotas: Quotas::new(limits),
            connections: ConnectionLimits::new(limits),
            clients: Clients::default(),
            claims: SessionClaims::default(),
            joins: PacedQueue::for_joins(),
            requests: PacedQueue::for_requests(),
            redirects: Redirects::default(),
            media_failures: MediaFailures::default(),
            prepared: ConcurrencyLimit::new(PREPARED_PER_PARTICIPANT, 0),
            uploads: ConcurrencyLimit::new(UPLOADS_PER_PARTICIPANT, UPLOADS_MAX),
            bodies: ConcurrencyLimit::new(0, BODY_BYTES_MAX),
            spare_bodies: ConcurrencyLimit::new(SPARE_BODY_BYTES_PER_ADDRESS, SPARE_BODY_BYTES_MAX),
            background: Background::default(),
            exports: Background::default(),
            search: Arc::new(Search::new(folded)),
            hub,
            features,
            request_key,
            pseudonyms,
            path_prefix,
            proxies,
            shutdown,
            sessions: TaskTracker::new(),
        }))
    }

    /// The state that a feature holds on this node. It is looked up by type, so that this module does not depend on the features.
    pub(crate) fn feature<T: Send + Sync + 'static>(&self) -> &Arc<T> {
        self.features.get().expect("`features::state` registers it")
    }

    pub(crate) fn media(&self) -> &dyn Media {
        &*self.services.media
    }

    pub(crate) fn directory(&self) -> &dyn Directory {
        &*self.archives
    }

    /// Proposes a command to the cluster and records its author in the audit trail.
    pub(crate) fn propose(
        &self,
        context: AuditContext<'_>,
        meeting: Option<MeetingId>,
        command: Command,
    ) -> BoxFuture<'_, Result<Written, ProposeError>> {
        let author = context.author(&self.directory().read_local(), &self.settings.keyring, &self.pseudonyms);
        self.directory().propose_for(author.map(Arc::new), meeting, command)
    }

    /// The load of this node, including pending joins.
    fn load(&self) -> Load {
        self.media().load(self.services.loads.joining(&self.directory().read_local(), self.media().node().0))
    }

    /// Chooses the node for a new session by load alone.
    pub(crate) fn place(&self, meeting: MeetingId) -> Placement {
        self.services.loads.place(&self.directory().read_local(), self.media().node().0, self.load(), meeting)
    }

    /// The node in this zone that has the meeting and can take more of its people.
    pub(crate) fn room_node(&self, meeting: MeetingId) -> Option<NodeId> {
        self.services.loads.room_node(&self.directory().read_local(), self.media().node().0, self.load(), meeting)
    }

    /// Like [`App::room_node`], but has a node chosen if the meeting needs one.
    pub(crate) async fn assign_node(&self, meeting: MeetingId) -> Option<NodeId> {
        self.services.loads.assign_node(&*self.services.directory, self.media().node().0, self.load(), meeting).await
    }

    /// The best other node for a new session, if this one is full.
    pub(crate) fn place_elsewhere(&self, meeting: MeetingId) -> Option<NodeId> {
        self.services.loads.place_elsewhere(&self.directory().read_local(), self.media().node().0, meeting)
    }

    /// Refreshes the indexes and the cache of archives periodically, so that outdated records don't stay in them for long.
    pub(crate) async fn refresh_caches(&self) {
        let mut interval = tokio::time::interval(SEARCH_REFRESH);
        interval.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            interval.tick().await;
            self.archives.expire_cache();
            let codes = Arc::clone(&self.codes);
            // This fails only when the node is shutting down.
            let _ = self.background.run(move || codes.refresh()).await;
            if self.search.is_used() {
                let (search, state) = (Arc::clone(&self.search), self.directory().read_local());
                // This fails only when the node is shutting down.
                let _ = self.background.run(move || search.refresh(&state)).await;
            }
        }
    }

    /// The ICE servers for a client's `RTCPeerConnection`, with TURN credentials for `user`.
    pub(crate) fn ice_servers(&self, user: &impl Display) -> Vec<IceServer> {
        let now = self.services.clock.now();
        let Settings { turn, built_in_turn, token_keys, .. } = &self.settings;
        let built_in = built_in_turn.iter().map(|turn| turn.server(&token_keys.borrow(), user, now));
        built_in.chain(turn.iter().map(|turn| turn.server(user, now))).collect()
    }
}
