//! Serves the admin socket.

use std::net::SocketAddr;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use futures_util::future::BoxFuture;
use plenary_api::auth;
use plenary_api::balance::Loads;
use plenary_api::ports::media::Media;
use plenary_cluster::raft::RaftNode;
use plenary_directory::directory::{Directory, ProposeError};
use plenary_directory::model::{Author, NodeId, TenantId, Timestamp};
use plenary_directory::state::{AccountCommand, Command, ObjectCommand, Rejection};
use serde::Serialize;
use serde_json::Value;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{UnixListener, UnixStream};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::{
    Confirmed, Drained, Failure, Invited, Leader, Leaving, Minted, NodeLoad, REQUEST_TIMEOUT, Removed, Renewed,
    Request, Status, TakenOver, Worker, WrongClock, warnings,
};
use crate::certificates::{self, Certificates};
use crate::data_folder;
use crate::features::audit;
use crate::features::audit::keyring::KeyringFile;
use crate::features::privacy::time_jump;
use crate::features::quality::explain::explain;
use crate::features::quality::survey::Measurements;
use crate::link::{Identity, JoinToken, MediaLink};
use crate::membership::connectivity::Connectivity;
use crate::membership::departure;
use crate::membership::key_replacement::{self, KeyReplacement};
use crate::membership::renewal::Renewal;
use crate::memory::MemoryStatus;
use crate::storage::{ObjectStorage, Survey};
use crate::workers::media_adapter::MediaAdapter;

/// The delay after a failed `accept`.
const ACCEPT_RETRY: Duration = Duration::from_millis(100);

/// How long a removal is retried. It may have to wait for an election.
const REMOVE_TIMEOUT: Duration = Duration::from_secs(6);

/// The maximum size of a request. The largest has new keys and about 130 bytes for each node.
const MAX_REQUEST_BYTES: u64 = 1 << 20;

/// Examines the cluster, starting from this node's status, and returns the report of `plenary doctor`.
pub(crate) type Diagnose = Box<dyn Fn(Status) -> BoxFuture<'static, Value> + Send + Sync>;

/// The parts of the node that operators can inspect and control.
pub(crate) struct AdminServer {
    pub(crate) directory: Arc<RaftNode>,
    /// This node's identity, for join tokens.
    pub(crate) identity: Arc<Identity>,
    pub(crate) renewal: Arc<Renewal>,
    pub(crate) key_replacement: Arc<KeyReplacement>,
    /// `None` without TLS.
    pub(crate) certificates: Option<Arc<Certificates>>,
    pub(crate) keyring: Arc<KeyringFile>,
    pub(crate) media: Arc<MediaAdapter>,
    pub(crate) links: Arc<MediaLink>,
    /// The addresses that each worker announces to clients.
    pub(crate) addresses: Vec<Vec<SocketAddr>>,
    /// The URL of the web client, if configured.
    pub(crate) url: Option<String>,
    /// Empty until this node has registered.
    pub(crate) storage: Arc<OnceLock<ObjectStorage>>,
    pub(crate) max_copies: usize,
    pub(crate) connectivity: Arc<Connectivity>,
    pub(crate) loads: Loads,
    pub(crate) memory: MemoryStatus,
    pub(crate) diagnose: Diagnose,
    pub(crate) quality: Measurements,
}

impl AdminServer {
    /// Listens until cancelled.
    ///
    /// # Errors
    /// When the socket can't be created.
    pub(crate) async fn run(self, data_dir: PathBuf, cancelled: CancellationToken) -> std::io::Result<()> {
        let path = data_folder::admin_socket(&data_dir);
        // A killed process leaves its socket file behind. Removing it is safe, since only one process can open the
        // data folder.
        let _ = std::fs::remove_file(&path);
        let listener = UnixListener::bind(&path)?;
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o600))?;
        loop {
            tokio::select! {
                () = cancelled.cancelled() => break,
                accepted = listener.accept() => {
                    let Ok((stream, _)) = accepted else {
                        // The process is probably out of file descriptors. Wait and retry, rather than stop the node.
                        tokio::time::sleep(ACCEPT_RETRY).await;
                        continue;
                    };
                    // Serve one request at a time: requests are rare, and a slow one times out.
                    if tokio::time::timeout(REQUEST_TIMEOUT, self.serve(stream)).await.is_err() {
                        tracing::debug!("admin socket request timed out");
                    }
                }
            }
        }
        let _ = std::fs::remove_file(&path);
        Ok(())
    }

    async fn serve(&self, stream: UnixStream) -> std::io::Result<()> {
        let (reader, mut writer) = stream.into_split();
        let mut line = String::new();
        let mut reader = tokio::io::AsyncReadExt::take(BufReader::new(reader), MAX_REQUEST_BYTES);
        reader.read_line(&mut line).await?;
        let answer = match serde_json::from_str(&line) {
            Ok(request) => self.answer(request).await,
            Err(error) => Err(format!("not a valid request: {error}; run the same version of `plenary` as the node")),
        };
        let answer = match answer {
            Ok(answer) => answer,
            Err(error) => serde_json::to_value(Failure { error })?,
        };
        writer.write_all(&serde_json::to_vec(&answer)?).await?;
        writer.shutdown().await
    }

    async fn answer(&self, request: Request) -> Result<Value, String> {
        match request {
            Request::Status => json(self.status()),
            Request::Doctor => Ok((self.diagnose)(self.status()).await),
            Request::Token { minutes } => {
                let now = self.directory.time().millis();
                let expires = Timestamp::from_millis(now.saturating_add(i64::from(minutes) * 60_000));
                let token = JoinToken::mint(&self.identity, rand::random(), expires).to_string();
                json(Minted { token, expires })
            }
            Request::Remove { node, force } => json(self.remove(node, force).await?),
            Request::TransferLeader { to } => {
                let leader = self.directory.transfer_leadership(to).await.map_err(|error| error.to_string())?;
                json(Leader { leader })
            }
            Request::Drain { node, seconds, rate } => {
                let node = node.unwrap_or_else(|| self.identity.node());
                let command = Command::DrainNode { node, time_ms: u64::from(seconds) * 1000, rate };
                json(self.drain(node, command).await?)
            }
            Request::Undrain { node } => {
                let node = node.unwrap_or_else(|| self.identity.node());
                json(self.drain(node, Command::UndrainNode { node }).await?)
            }
            Request::Storage(request) => json(self.storage.get().ok_or("this node is starting")?.handle_job(request)?),
            Request::Survey { without } => json(match self.storage.get() {
                Some(storage) => storage.survey(None, without).await,
                None => Survey::of_records(&self.directory.read_local(), without, self.max_copies),
            }),
            Request::GiveUp { meeting, with_files } => {
                let storage = self.storage.get().ok_or("this node is starting")?;
                json(storage.give_up(meeting, with_files, self.operator()?).await.map_err(|error| error.to_string())?)
            }
            Request::ConfirmTime => json(self.confirm_time().await?),
            Request::TakeOver => json(self.take_over().await?),
            Request::Leave => json(Leaving { waits_for: departure::try_to_leave(&self.directory).await? }),
            Request::People { node } => json(self.people_on(node)),
            Request::Explain { meeting } => json(
                explain(self.media.others(), &self.quality, self.storage.get(), self.directory.time(), meeting).await?,
            ),
            Request::Rotate => {
                self.renewal.renew().map_err(|error| format!("could not renew the certificate: {error}"))?;
                json(Renewed { node: self.identity.node() })
            }
            Request::MemberKeys => json(self.key_replacement.members().await?),
            Request::ReplaceKeys(order) => self.key_replacement.take_everywhere(*order).await.map(|()| Value::Null),
            Request::RecordKeyReplacement => {
                let author = self.operator()?;
                let proposed = self.directory.propose_for(Some(Arc::new(author)), None, Command::RecordKeyReplacement);
                proposed.await.map(|_| Value::Null).map_err(|error| error.to_string())
            }
            Request::AuditGaps => json(audit::pages::gaps(&*self.directory).await?),
            Request::Audit { from, most } => {
                json(audit::pages::page(&*self.directory, self.storage.get(), from, most).await?)
            }
            Request::Invite { tenant } => json(self.invite(tenant).await?),
            Request::ResetLink { email, tenant } => json(self.reset_link(&email, tenant.as_ref()).await?),
        }
    }

    async fn invite(&self, tenant: TenantId) -> Result<Invited, String> {
        let expires = auth::invited_until(self.directory.time());
        let invited = auth::invite(tenant.clone(), None, Some(auth::ADMIN.to_owned()), expires);
        let (invitation, path) = invited.ok_or("the system provides no random numbers")?;
        let command = Command::Account(AccountCommand::Invite(Arc::new(invitation)));
        self.directory
            .propose(None, command)
            .await
            .map_err(|error| format!("could not create the invitation: {error}"))?;
        let state = self.directory.read_local();
        let administrators = state.accounts(&tenant).filter(|one| one.user_type.as_deref() == Some(auth::ADMIN));
        Ok(Invited { link: self.link(&path)?, expires, administrators: administrators.count() })
    }

    /// The URL of a path in the web client.
    pub(super) fn link(&self, path: &str) -> Result<String, String> {
        let state = self.directory.read_local();
        let node = state.node(self.identity.node()).ok_or("this node is not a member of the cluster")?;
        let site = self.url.clone().unwrap_or_else(|| format!("http://{}", node.http_host()));
        Ok(format!("{}{path}", site.trim_end_matches('/')))
    }

    /// The author of the operator's commands in the audit trail.
    fn operator(&self) -> Result<Author, String> {
        Ok(auth::operator(self.keyring.loaded()?).ok_or("the system provides no random numbers")?)
    }

    async fn confirm_time(&self) -> Result<Confirmed, String> {
        let state = self.directory.read_linearizable().await.map_err(|error| error.to_string())?;
        let time = self.directory.time();
        if state.time_jump(time).is_none() {
            return Ok(Confirmed { confirmed: None });
        }
        if !state.can_confirm_time(time) {
            return Err(format!("this clock shows {time}, and the cluster {}: wait until it is set back", state.now()));
        }
        let proposed =
            self.directory.propose_for(Some(Arc::new(self.operator()?)), None, Command::ConfirmTime { time });
        proposed.await.map(|_| Confirmed { confirmed: Some(time) }).map_err(|error| error.to_string())
    }

    async fn take_over(&self) -> Result<TakenOver, String> {
        let state = self.directory.read_linearizable().await.map_err(|error| error.to_string())?;
        if state.bucket_folder().is_none() {
            return Err("this cluster has no restore to confirm: run the command on the restored cluster".to_owned());
        }
        let taken_over = state.awaits_takeover();
        if taken_over {
            let (author, command) = (Arc::new(self.operator()?), Command::Object(ObjectCommand::TakeOver));
            self.directory.propose_for(Some(author), None, command).await.map_err(|error| error.to_string())?;
        }
        Ok(TakenOver { taken_over })
    }

    async fn drain(&self, node: NodeId, command: Command) -> Result<Drained, String> {
        self.directory.propose(None, command).await.map_err(|error| match error {
            ProposeError::Rejected(Rejection::NodeNotFound) => {
                format!("there is no node {node}; `plenary cluster status` lists them")
            }
            ProposeError::Rejected(Rejection::NodeNotCurrent) => {
                format!("node {node} is down, so nobody is connected to it")
            }
            ProposeError::Rejected(Rejection::LastNode) => {
                format!("no other node could take over: start one first, or stop node {node} without draining")
            }
            ProposeError::Rejected(Rejection::NotSupportedYet) => {
                "not every node supports this yet: upgrade the others, or stop this node without draining".to_owned()
            }
            error @ (ProposeError::Rejected(_)
            | ProposeError::Unavailable { .. }
            | ProposeError::StorageFull { .. }) => error.to_string(),
        })?;
        Ok(self.people_on(node))
    }

    fn people_on(&self, node: NodeId) -> Drained {
        let state = self.directory.read_local();
        let drains = state.node(node).is_some_and(|node| node.drain.is_some());
        Drained { node, drains, people: state.people_on(node) }
    }

    async fn remove(&self, node: NodeId, force: bool) -> Result<Removed, String> {
        let until = Instant::now() + REMOVE_TIMEOUT;
        loop {
            let proposed = self.directory.propose(None, Command::RemoveNode { node, while_up: force }).await;
            let Err(error) = proposed else { return Ok(Removed { removed: node }) };
            // Check the state, since an earlier attempt may have succeeded although its response was lost.
            if self.directory.read_local().is_removed(node) {
                return Ok(Removed { removed: node });
            }
            return Err(match error {
                ProposeError::Rejected(Rejection::NodeNotFound) => {
                    format!("there is no node {node}; `plenary cluster status` lists them")
                }
                ProposeError::Rejected(Rejection::NodeUp) => {
                    format!("node {node} is up: stop it first, or use --force to drop its calls now")
                }
                ProposeError::Rejected(Rejection::LastNode) => {
                    format!("node {node} is the last running node; the cluster can't continue without it")
                }
                ProposeError::Rejected(Rejection::QuorumNeedsNode) => format!(
                    "without node {node} the remaining voters have no quorum: start the other nodes first, or add \
                     a node and wait until it is a voter (`plenary cluster status`)"
                ),
                ProposeError::Rejected(rejection) => rejection.to_string(),
                full @ ProposeError::StorageFull { .. } => full.to_string(),
                ProposeError::Unavailable { .. } if Instant::now() < until => continue,
                ProposeError::Unavailable { .. } => {
                    "the cluster has no quorum; try again when a majority of the voters is up".to_owned()
                }
            });
        }
    }

    fn status(&self) -> Status {
        let (node, epoch) = self.media.node();
        let workers = self.media.workers().into_iter().zip(&self.addresses).map(|(worker, addresses)| Worker {
            addresses: addresses.clone(),
            sessions: worker.sessions,
            rooms: worker.rooms,
            load_percent: worker.load_percent,
        });
        let state = self.directory.read_local();
        let wrong_clocks = self.directory.wrong_clocks().into_iter();
        let loads = self.loads.reports().into_iter();
        let raft = self.directory.status_with_learners();
        let mut warnings = warnings::collect(&state, &raft, &self.memory);
        for (node, message) in certificates::warnings(&state, node, self.certificates.as_deref()) {
            warnings.push(warnings::NodeWarning { node, kind: warnings::WarningKind::Certificate, message });
        }
        if self.identity.keys().is_being_replaced() {
            let message = key_replacement::UNFINISHED.to_owned();
            warnings.push(warnings::NodeWarning { node, kind: warnings::WarningKind::Keys, message });
        }
        if let Some(message) = time_jump::warning(&state, self.directory.time()) {
            warnings.push(warnings::NodeWarning { node, kind: warnings::WarningKind::TimeJump, message });
        }
        let site = self.url.as_deref().filter(|_| self.certificates.is_some());
        Status {
            https_port: site.and_then(|url| reqwest::Url::parse(url).ok()?.port_or_known_default()),
            node,
            epoch,
            warnings,
            raft,
            cluster_version: state.cluster_version(),
            nodes: state.nodes().cloned().collect(),
            problem: self.connectivity.problem(),
            loads: loads.map(|one| NodeLoad { node: one.node, percent: one.load.percent() }).collect(),
            unreachable: self.connectivity.unreachable(),
            wrong_clocks: wrong_clocks.map(|(node, ahead_ms)| WrongClock { node, ahead_ms }).collect(),
            workers: workers.collect(),
            // A zone limit also creates statistics for peers that never had a link.
            links: self.links.stats().into_iter().filter(|link| link.ups > 0 || self.links.needs(link.peer)).collect(),
        }
    }
}

fn json(answer: impl Serialize) -> Result<Value, String> {
    serde_json::to_value(answer).map_err(|error| error.to_string())
}
