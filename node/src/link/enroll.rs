//! Enrolment of a new node. It sends a join token and a certificate signing request. It receives a node id, a
//! certificate, and the cluster's certificate authority and secret, which every node has.
//!
//! The joining node trusts a server whose certificate chain ends in the CA that the token names. The member accepts a
//! token if this cluster created it, it has not expired, and the replicated state does not list it as used. The wire
//! format is one stream with the framing of the control link. A body is `version u16` followed by a bincode value.
//! For a node that supports cluster version 3, the list of the cluster's replaced keys and its shared settings follow the
//! reply. A cluster that has replaced its keys admits no older node.

use std::collections::VecDeque;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use plenary_directory::model::versions::{ENROLMENT, FORMAT};
use plenary_directory::model::{NodeId, Timestamp};
use quinn::{Connection, ConnectionError, Endpoint, VarInt};
use rustls::pki_types::CertificateDer;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::net::UdpSocket;
use tokio::sync::Semaphore;
use uuid::Uuid;

use super::accept::peer_identity;
use super::control::{Handler, WireError, read_answer, read_body, write_answer, write_body};
use super::identity::Identity;
use super::keys::{ClusterKeys, ClusterSecret, ReplacedKeys};
use super::pki::{ClusterCa, NodeKey, PkiError, check_request};
use super::refusal::Refusal;
use super::token::{JoinToken, TokenError};
use super::{bootstrap, reach, socket, tls};

/// The maximum size of a request in bytes. It holds a token and a key.
const MAX_BODY: usize = 16 << 10;
/// The maximum size of a reply in bytes. Its settings may list an identity provider for each tenant.
const MAX_REPLY: usize = 1 << 20;
/// The first cluster version whose nodes read what follows the reply.
const APPENDIX_SINCE: u8 = 3;
/// The timeout of an enrolment, which needs only one proposal.
const ENROLMENT_TIME: Duration = Duration::from_secs(10);
/// The timeout for connecting to a member.
const DIAL_TIME: Duration = Duration::from_secs(3);

/// A join request whose token is authentic and has not expired.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct EnrollRequest {
    /// The id of the token, to be marked as used.
    pub token: u128,
    /// When the token expires.
    pub expires: Timestamp,
    /// The control address that the joining node announces.
    pub control: SocketAddr,
    /// The newest cluster version that the joining node supports.
    pub format: u8,
}

/// The response to a joining node that was admitted.
pub struct EnrollReply {
    /// The new node's id, assigned through Raft.
    pub node: NodeId,
    /// The shared settings as JSON, including secrets.
    pub settings: String,
}

/// Why a member refuses a joining node. Variants are sent by index, so add new ones at the end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum EnrollError {
    /// The token was not created by this cluster, or was altered.
    #[error(
        "token: not created by this cluster, or changed; create one with `plenary token` on a member of this cluster"
    )]
    Forged,
    /// The token has expired.
    #[error("token: expired at {at}; create a new one with `plenary token` on a member")]
    Expired { at: Timestamp },
    /// The token was already used.
    #[error("token: already used; each token admits one node, create a new one with `plenary token` on a member")]
    Spent,
    /// The request does not parse, or the signature of its signing request is invalid.
    #[error("request: malformed ({what}); use the same version of Plenary on both nodes")]
    Malformed { what: String },
    /// The cluster can't process the request now.
    #[error("cluster: can't admit a node now ({reason}); try again when a majority of the voters is up")]
    Unavailable { reason: String },
    /// Members can't reach the joining node. Only sent to nodes that support the reachability check.
    #[error(
        "control address: the cluster can't reach this node at {control}; open its UDP port in the firewalls between \
         them, or set `control.advertise` to an address of this machine that the other nodes can reach; behind NAT, \
         add --node-domain"
    )]
    Unreachable {
        /// The address that the joining node announced.
        control: SocketAddr,
    },
    /// The joining node would be unable to reach a member.
    #[error(
        "cluster: its node {node} tells other nodes to reach it at {control}, which only works on its own machine; set \
         `control.advertise` and `media_link.advertise` there, and restart it"
    )]
    LoopbackMember {
        /// The member.
        node: NodeId,
        /// The address that the member announces.
        control: SocketAddr,
    },
    /// The joining node would miss a step of the replacement.
    #[error(
        "cluster: its keys are being replaced; wait for `plenary cluster replace-keys` or run it again, then create a \
         new token"
    )]
    ReplacingKeys,
}

impl From<TokenError> for EnrollError {
    fn from(error: TokenError) -> Self {
        match error {
            TokenError::Malformed | TokenError::Version => Self::Malformed { what: "token".to_owned() },
            TokenError::Forged => Self::Forged,
            TokenError::Expired { at } => Self::Expired { at },
        }
    }
}

/// Why this node could not join.
#[derive(Debug, thiserror::Error)]
pub enum JoinError {
    /// No node responds at the address.
    #[error(
        "join: no node responds at {address} ({reason}); use a running node's control address (port 4510 by default) and \
         open its UDP port{}",
        if address.ip().is_loopback() { "; a loopback address can't reach another machine" } else { "" }
    )]
    Unreachable {
        address: SocketAddr,
        /// The transport's error.
        reason: String,
    },
    /// The clocks of the two machines differ by more than a day.
    #[error(
        "join: the certificate of {address} is not valid at this machine's time; set the clocks of both machines, such \
         as with `timedatectl set-ntp true`"
    )]
    Clock { address: SocketAddr },
    /// This node's control port can't be used.
    #[error("`control.listen`: {listen}: {reason}; use an address of this machine and a free port")]
    Listen {
        listen: SocketAddr,
        /// The system's error.
        reason: String,
    },
    /// The node at the address belongs to a different cluster than the token.
    #[error(
        "join: the token is for another cluster than the node at {address}, or that cluster has replaced its keys; \
         create a token on a node of that cluster"
    )]
    WrongCluster { address: SocketAddr },
    /// The member refused the request.
    #[error(transparent)]
    Refused(#[from] EnrollError),
    /// The member's response is missing or invalid.
    #[error("join: invalid response from {address} ({what}); use the same version of Plenary on both nodes")]
    Answer { address: SocketAddr, what: String },
    /// Keys could not be generated.
    #[error(transparent)]
    Identity(#[from] PkiError),
}

/// The result of joining.
pub struct Joined {
    /// This node's new identity, not stored yet.
    pub identity: Identity,
    /// The member that admitted this node.
    pub introducer: NodeId,
    /// See [`EnrollReply::settings`]. Members of earlier releases send none.
    pub settings: Option<String>,
}

impl std::fmt::Debug for Joined {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Joined").field("identity", &self.identity).finish_non_exhaustive()
    }
}

#[derive(Serialize, Deserialize)]
struct RequestBody {
    token: String,
    signing_request: Vec<u8>,
    control: SocketAddr,
}

/// Version 2 of the request. Version 1 lacks `format`, and its senders support only cluster version 1.
#[derive(Serialize, Deserialize)]
struct VersionedRequest {
    request: RequestBody,
    format: u8,
}

#[derive(Serialize, Deserialize)]
struct ReplyBody {
    certificate: Vec<u8>,
    ca_certificate: Vec<u8>,
    ca_key: String,
    secret: [u8; 32],
    cluster: u128,
    #[serde(skip)]
    appendix: Option<Appendix>,
}

/// What follows the reply.
#[derive(Serialize, Deserialize)]
struct Appendix {
    replaced: Vec<ReplacedKeys>,
    settings: String,
}

/// Asks the member at `address` to admit this node. This node's control endpoint will listen at `listen`, and other
/// nodes will reach it at `control`.
///
/// # Errors
/// [`JoinError`], which names the fix. After [`JoinError::Answer`], it is unknown whether the token was used up.
pub async fn join(
    address: SocketAddr,
    token: &JoinToken,
    listen: SocketAddr,
    mut control: SocketAddr,
) -> Result<Joined, JoinError> {
    let any = if address.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let unreachable = |reason: String| JoinError::Unreachable { address, reason };
    let endpoint = Endpoint::client(SocketAddr::new(any, 0)).map_err(|error| unreachable(error.to_string()))?;
    // This socket answers the reachability check. It is closed before the control endpoint binds the same address.
    let reached =
        UdpSocket::bind(listen).await.map_err(|error| JoinError::Listen { listen, reason: error.to_string() })?;
    if control.port() == 0 {
        control.set_port(reached.local_addr().map_or(0, |bound| bound.port()));
    }
    let outcome = tokio::select! {
        asked = tokio::time::timeout(ENROLMENT_TIME, ask(&endpoint, address, token, control)) => {
            asked.unwrap_or_else(|_| Err(JoinError::Answer { address, what: "timed out".to_owned() }))
        }
        () = reach::respond(&reached, token) => unreachable!("the reachability responder never returns"),
    };
    endpoint.close(VarInt::from_u32(0), b"done");
    outcome
}

async fn ask(
    endpoint: &Endpoint,
    address: SocketAddr,
    token: &JoinToken,
    control: SocketAddr,
) -> Result<Joined, JoinError> {
    let key = NodeKey::generate()?;
    let request =
        || Ok::<_, PkiError>(RequestBody { token: token.to_string(), signing_request: key.request()?, control });
    let body = VersionedRequest { request: request()?, format: FORMAT };
    let (mut introducer, mut reply) = exchange(endpoint, address, token, encode(ENROLMENT, &body)).await?;
    if matches!(&reply, Err(EnrollError::Malformed { what }) if what == OTHER_VERSION) {
        // Retry with version 1: an older member rejected the request, but did not use up the token.
        (introducer, reply) = exchange(endpoint, address, token, encode(1, &request()?)).await?;
    }
    let reply = reply?;
    let ca_certificate = CertificateDer::from(reply.ca_certificate);
    let ca = ClusterCa::from_parts(Uuid::from_u128(reply.cluster), ca_certificate, &reply.ca_key)?;
    if ca.fingerprint() != token.fingerprint() {
        return Err(JoinError::WrongCluster { address });
    }
    let (replaced, settings) = reply.appendix.map(|appendix| (appendix.replaced, appendix.settings)).unzip();
    let keys = ClusterKeys::new(ca, ClusterSecret::from_bytes(reply.secret), replaced.unwrap_or_default());
    let identity = Identity::from_parts(keys, CertificateDer::from(reply.certificate), key)?;
    Ok(Joined { identity, introducer, settings })
}

/// Sends a request on a new connection, since a member handles only one per connection. Returns the member's id and its
/// reply.
async fn exchange(
    endpoint: &Endpoint,
    address: SocketAddr,
    token: &JoinToken,
    request: Bytes,
) -> Result<(NodeId, Result<ReplyBody, EnrollError>), JoinError> {
    let malformed = |what: &dyn std::fmt::Display| JoinError::Answer { address, what: what.to_string() };
    let connection = dial(endpoint, address, token).await?;
    let introducer = match peer_identity(&connection) {
        Some(Ok(peer)) => peer.node,
        Some(Err(_)) | None => return Err(malformed(&"its certificate names no node")),
    };
    let (mut send, mut recv) = connection.open_bi().await.map_err(|error| malformed(&error))?;
    write_body(&mut send, request).await.map_err(|error| malformed(&error))?;
    let answer = read_answer(&mut recv).await.map_err(|error| malformed(&error))?;
    let answer = answer.map_err(|reason| malformed(&reason))?;
    let version = version(&answer).ok_or_else(|| malformed(&"version"))?;
    if let Ok((reply, appendix)) = decode::<(Result<ReplyBody, EnrollError>, _)>(&answer, version) {
        return Ok((introducer, reply.map(|reply| ReplyBody { appendix: Some(appendix), ..reply })));
    }
    Ok((introducer, decode(&answer, version).map_err(|what| malformed(&what))?))
}

async fn dial(endpoint: &Endpoint, address: SocketAddr, token: &JoinToken) -> Result<Connection, JoinError> {
    let unreachable = |reason: String| JoinError::Unreachable { address, reason };
    let client = socket::client(tls::newcomer(token.fingerprint())?, &socket::control_transport(0));
    let connecting =
        endpoint.connect_with(client, address, "member.plenary").map_err(|error| unreachable(error.to_string()))?;
    match tokio::time::timeout(DIAL_TIME, connecting).await {
        Ok(Ok(connection)) => Ok(connection),
        Ok(Err(error)) if Refusal::of(&error) == Some(Refusal::UnknownAuthority) => {
            Err(JoinError::WrongCluster { address })
        }
        Ok(Err(ConnectionError::TransportError(error)))
            if ["not valid yet", "NotValidYet", "expired", "Expired"]
                .iter()
                .any(|part| error.reason.contains(part)) =>
        {
            Err(JoinError::Clock { address })
        }
        Ok(Err(error @ ConnectionError::TimedOut)) => Err(unreachable(error.to_string())),
        Ok(Err(error)) => Err(unreachable(error.to_string())),
        Err(_) => Err(unreachable("timed out".to_owned())),
    }
}

/// The maximum number of join requests processed concurrently. Further requests with a valid token wait.
const MAX_CONCURRENT_JOINS: usize = 8;
/// The maximum number of connections that have not shown a valid token yet. Beyond this limit, the oldest is closed. A
/// real node sends its request immediately, so idle connections can't lock it out.
const MAX_UNVERIFIED: usize = 256;

/// A member's limits for join requests.
#[derive(Debug)]
pub(crate) struct JoinLimits {
    /// Acquired only after the token was verified.
    permits: Semaphore,
    unverified: Mutex<VecDeque<Connection>>,
}

impl Default for JoinLimits {
    fn default() -> Self {
        Self { permits: Semaphore::new(MAX_CONCURRENT_JOINS), unverified: Mutex::default() }
    }
}

impl JoinLimits {
    fn add_unverified(&self, connection: &Connection) {
        let mut unverified = self.unverified.lock();
        unverified.retain(|connection| connection.close_reason().is_none());
        unverified.push_back(connection.clone());
        if unverified.len() > MAX_UNVERIFIED
            && let Some(oldest) = unverified.pop_front()
        {
            oldest.close(VarInt::from_u32(1), b"too many join requests at a time; try again");
        }
    }

    fn remove_unverified(&self, connection: &Connection) {
        self.unverified.lock().retain(|other| other.stable_id() != connection.stable_id());
    }
}

/// The member's side of an enrolment: exactly one request and one response.
pub(crate) async fn admit(
    join_limits: &JoinLimits,
    identity: &Identity,
    handler: &dyn Handler,
    connection: &Connection,
) {
    let remote = connection.remote_address();
    join_limits.add_unverified(connection);
    let served = tokio::time::timeout(ENROLMENT_TIME, serve(join_limits, identity, handler, connection)).await;
    join_limits.remove_unverified(connection);
    match served {
        Ok(Ok(None)) => {}
        Ok(Ok(Some(Ok(node)))) => tracing::info!(%remote, %node, "a new node joined the cluster"),
        Ok(Ok(Some(Err(error)))) => tracing::warn!(%remote, %error, "join request refused"),
        Ok(Err(error)) => tracing::debug!(%remote, %error, "a join request was interrupted"),
        Err(_) => tracing::warn!(%remote, "a join request timed out"),
    }
}

/// Returns the outcome of a join request, or `None` after a bootstrap query.
async fn serve(
    join_limits: &JoinLimits,
    identity: &Identity,
    handler: &dyn Handler,
    connection: &Connection,
) -> Result<Option<Result<NodeId, EnrollError>>, WireError> {
    let Ok((mut send, mut recv)) = connection.accept_bi().await else { return Err(WireError::CutOff) };
    let body = read_body(&mut recv, MAX_BODY).await?;
    if bootstrap::is_query(&body) {
        write_answer(&mut send, bootstrap::respond(handler.bootstrap_responder(), connection, &body)).await?;
        let _ = send.stopped().await;
        return Ok(None);
    }
    let outcome = match verify(identity, &body) {
        Ok(verified) => {
            join_limits.remove_unverified(connection);
            let Ok(_permit) = join_limits.permits.acquire().await else { return Err(WireError::CutOff) };
            decide(identity, handler, verified).await
        }
        Err(error) => Err(error),
    };
    let (outcome, reply) = match outcome {
        Ok((node, reply)) => (Ok(node), Ok(reply)),
        // An older node can't decode the newer variants.
        Err(error @ EnrollError::LoopbackMember { .. }) if version(&body) == Some(1) => {
            (Err(error.clone()), Err(EnrollError::Unavailable { reason: error.to_string() }))
        }
        Err(error) => (Err(error.clone()), Err(error)),
    };
    // Respond in the version of the request, so that the joining node can decode it.
    let version = version(&body).filter(|version| *version <= ENROLMENT).unwrap_or(1);
    let answer = match &reply {
        Ok(ReplyBody { appendix: Some(appendix), .. }) => encode(version, &(&reply, appendix)),
        Ok(_) | Err(_) => encode(version, &reply),
    };
    write_answer(&mut send, Ok(answer)).await?;
    // Wait for the acknowledgement: dropping the connection earlier would discard the response.
    let _ = send.stopped().await;
    Ok(Some(outcome))
}

/// A request with a valid token.
struct VerifiedRequest {
    enroll: EnrollRequest,
    signing_request: Vec<u8>,
    token: JoinToken,
    /// The keys that signed the token. The node gets only these, even if they are replaced while it is being admitted.
    keys: Arc<ClusterKeys>,
    /// Whether the joining node responds to the reachability check.
    answers: bool,
}

fn verify(identity: &Identity, body: &[u8]) -> Result<VerifiedRequest, EnrollError> {
    let VersionedRequest { request, format } = match version(body) {
        Some(1) => VersionedRequest { request: decode(body, 1).map_err(malformed)?, format: 1 },
        _ => decode(body, ENROLMENT).map_err(malformed)?,
    };
    let token: JoinToken = request.token.parse()?;
    let keys = identity.keys();
    token.verify(keys.secret(), identity.now())?;
    if keys.is_being_replaced() {
        return Err(EnrollError::ReplacingKeys);
    }
    // Check the signing request first, so that an invalid one does not use up the token.
    check_request(&request.signing_request).map_err(|_| malformed("key"))?;
    let enroll = EnrollRequest { token: token.id(), expires: token.expires(), control: request.control, format };
    // Nodes of the first release don't respond to the reachability check.
    let answers = version(body) != Some(1);
    Ok(VerifiedRequest { enroll, signing_request: request.signing_request, token, keys, answers })
}

async fn decide(
    identity: &Identity,
    handler: &dyn Handler,
    VerifiedRequest { enroll, signing_request, token, keys, answers }: VerifiedRequest,
) -> Result<(NodeId, ReplyBody), EnrollError> {
    if answers && !reach::is_reached(enroll.control, &token).await {
        return Err(EnrollError::Unreachable { control: enroll.control });
    }
    let EnrollReply { node, settings } = handler.enroll(enroll).await?;
    let ca = keys.ca();
    let certificate = ca.issue(node, &signing_request, identity.now()).map_err(|_| malformed("key"))?;
    let reply = ReplyBody {
        certificate: certificate.to_vec(),
        ca_certificate: ca.certificate().to_vec(),
        ca_key: ca.key_pem(),
        secret: *keys.secret().as_bytes(),
        cluster: identity.cluster().as_u128(),
        appendix: (enroll.format >= APPENDIX_SINCE).then(|| Appendix { replaced: keys.replaced().to_vec(), settings }),
    };
    Ok((node, reply))
}

fn malformed(what: &str) -> EnrollError {
    EnrollError::Malformed { what: what.to_owned() }
}

fn encode(version: u16, body: &impl Serialize) -> Bytes {
    let value = (version, body);
    // The version comes first and has a fixed width, so that every version can detect a mismatch.
    let bytes = bincode::serde::encode_to_vec(value, bincode::config::standard().with_fixed_int_encoding());
    Bytes::from(bytes.expect("in-memory encoding of plain values does not fail"))
}

fn version(body: &[u8]) -> Option<u16> {
    body.first_chunk().map(|bytes| u16::from_le_bytes(*bytes))
}

/// The error detail that indicates a version mismatch. Older members send the same text.
const OTHER_VERSION: &str = "version";

fn decode<T: DeserializeOwned>(body: &[u8], expected: u16) -> Result<T, &'static str> {
    let config = bincode::config::standard().with_fixed_int_encoding().with_limit::<MAX_REPLY>();
    if version(body) != Some(expected) {
        return Err(OTHER_VERSION);
    }
    let decoded: Result<((u16, T), usize), _> = bincode::serde::decode_from_slice(body, config);
    match decoded {
        Ok(((_, value), read)) if read == body.len() => Ok(value),
        Ok(_) | Err(_) => Err("body"),
    }
}

#[cfg(test)]
mod tests;
