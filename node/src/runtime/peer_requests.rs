//! Dispatches requests from other nodes and from joining nodes.

use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use futures_util::future::BoxFuture;
use plenary_api::ForwardedRequests;
use plenary_api::balance::Loads;
use plenary_api::features::whiteboards::Whiteboards;
use plenary_api::ports::peers::PeerStream;
use plenary_api::room_bus::{NoticeContent, RoomBus};
use plenary_api::weak_connections::WeakConnections;
use plenary_cluster::raft::RaftNode;
use plenary_directory::directory::{Directory, ProposeError, Written};
use plenary_directory::model::NodeId;
use plenary_directory::state::{Applied, Command, Rejection};

use crate::balance::load;
use crate::certificates::challenge;
use crate::doctor::Doctor;
use crate::features::audit::keyring::KeyringFile;
use crate::features::model_status::{self, SharedModelStatus};
use crate::features::quality::live;
use crate::features::quality::survey::Measurements;
use crate::features::streams::Streamer;
use crate::features::whiteboards;
use crate::link::bootstrap::Responder;
use crate::link::{EnrollError, EnrollReply, EnrollRequest, Handler, StreamKind, reach, request_tag, room_bus};
use crate::membership::inheritance::Inheritance;
use crate::membership::key_replacement::KeyReplacement;
use crate::membership::locator::Locator;
use crate::storage::ObjectStorage;
use crate::turn::LocalWorkers;
use crate::workers::media_adapter::MediaAdapter;
use crate::workers::stats::StatsQuery;

/// Handles requests of other nodes.
pub(super) struct PeerRequests {
    pub(super) directory: Arc<RaftNode>,
    /// Empty until the media workers run.
    pub(super) media: OnceLock<Arc<MediaAdapter>>,
    /// Empty until the media workers run.
    pub(super) workers: OnceLock<LocalWorkers>,
    pub(super) keyring: Arc<KeyringFile>,
    pub(super) inheritance: Arc<Inheritance>,
    /// Empty until the admin socket is open.
    pub(super) doctor: OnceLock<Arc<Doctor>>,
    pub(super) speech_model: SharedModelStatus,
    pub(super) telephone: Arc<crate::features::telephone::status::Status>,
    pub(super) locator: Arc<Locator>,
    pub(super) bootstrap: Option<Responder>,
    pub(super) loads: Loads,
    pub(super) quality: Measurements,
    pub(super) weak_connections: WeakConnections,
    pub(super) room_bus: RoomBus,
    pub(super) whiteboards: Whiteboards,
    /// Empty until clients can connect.
    pub(super) forwarded: OnceLock<ForwardedRequests>,
    /// Empty until this node has registered.
    pub(super) streamer: OnceLock<Arc<Streamer>>,
    /// Empty until this node has registered.
    pub(super) storage: Arc<OnceLock<ObjectStorage>>,
    /// Empty until the admin socket is open.
    pub(super) key_replacement: OnceLock<Arc<KeyReplacement>>,
}

impl PeerRequests {
    async fn stats(&self, request: Bytes) -> Result<Bytes, String> {
        let query = StatsQuery::decode(&request[1..])?;
        let media = self.media.get().ok_or("this node is starting")?;
        serde_json::to_vec(&media.local_stats(query).await).map(Bytes::from).map_err(|error| error.to_string())
    }
}

impl Handler for PeerRequests {
    fn serve_stream(&self, kind: StreamKind, stream: PeerStream) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            // If this node is not ready yet, the stream is dropped, and the other node tries elsewhere.
            match kind {
                StreamKind::Client => {
                    if let Some(forwarded) = self.forwarded.get() {
                        forwarded.serve(stream).await;
                    }
                }
                StreamKind::Turn => {
                    if let Some(workers) = self.workers.get() {
                        workers.serve(stream).await;
                    }
                }
                StreamKind::Live => {
                    if let Some(streamer) = self.streamer.get() {
                        streamer.serve(stream).await;
                    }
                }
                StreamKind::Object => {
                    if let Some(storage) = self.storage.get() {
                        storage.serve(stream).await;
                    }
                }
            }
        })
    }

    fn handle(&self, from: NodeId, request: Bytes) -> BoxFuture<'_, Result<Bytes, String>> {
        let response = match request.first() {
            Some(&request_tag::STATS) => return Box::pin(self.stats(request)),
            Some(&request_tag::CHALLENGE) => return Box::pin(challenge::answer(&*self.directory, request)),
            Some(&request_tag::KEYS) => match self.key_replacement.get() {
                Some(replacement) => return Box::pin(replacement.answer(request)),
                None => Err("this node is starting".to_owned()),
            },
            Some(&request_tag::DOCTOR) => match self.doctor.get() {
                Some(doctor) => return Box::pin(doctor.answer(request)),
                None => Err("this node is starting".to_owned()),
            },
            Some(&request_tag::SPEECH_MODEL) => Ok(model_status::answer(&self.speech_model)),
            Some(&request_tag::WORKER_ADDRESSES) => {
                self.workers.get().map(|workers| workers.encode()).ok_or_else(|| "this node is starting".to_owned())
            }
            Some(&request_tag::KEYRING) => self.keyring.export(&request),
            Some(&request_tag::SETTINGS) => Ok(self.inheritance.export().into()),
            Some(&request_tag::ADDRESSES) => self.locator.answer(from, &request),
            Some(&request_tag::LOAD) => load::answer(&self.loads, from, &request),
            Some(&request_tag::QUALITY) => self.quality.answer(&request),
            Some(&request_tag::WEAK_CONNECTIONS) => live::receive(&self.weak_connections, from, &request),
            Some(&request_tag::NOTICES) => room_bus::receive(&request, |notice, now| {
                if let NoticeContent::Drawn { whiteboard, elements } = &notice.content {
                    self.whiteboards.receive(*whiteboard, elements, now);
                } else {
                    self.room_bus.deliver(notice, now);
                }
            }),
            Some(&request_tag::WHITEBOARD) => {
                whiteboards::answer(&self.whiteboards, &self.directory.read_local(), &request)
            }
            Some(_) | None => return self.directory.handle(from, request),
        };
        Box::pin(std::future::ready(response))
    }

    fn bootstrap_responder(&self) -> Option<&Responder> {
        self.bootstrap.as_ref()
    }

    fn enroll(&self, request: EnrollRequest) -> BoxFuture<'_, Result<EnrollReply, EnrollError>> {
        Box::pin(async move {
            let EnrollRequest { token, expires, control, format } = request;
            let needed = self.directory.read_local().cluster_version();
            if format < needed {
                let what = format!("this cluster needs cluster version {needed}, and the new node supports {format}");
                return Err(EnrollError::Malformed { what });
            }
            let state = self.directory.read_local();
            if !reach::is_local(control)
                && let Some(member) = state.nodes().find(|node| node.addresses.control.ip().is_loopback())
            {
                return Err(EnrollError::LoopbackMember { node: member.id, control: member.addresses.control });
            }
            let command = Command::AdmitNode { token, expires, control };
            match self.directory.propose(None, command).await {
                Ok(Written { applied: Applied::Admitted { node }, .. }) => {
                    Ok(EnrollReply { node, settings: self.inheritance.export() })
                }
                Ok(Written { applied, .. }) => {
                    Err(EnrollError::Unavailable { reason: format!("unexpected result {applied:?}") })
                }
                Err(ProposeError::Rejected(Rejection::TokenSpent)) if expires <= self.directory.read_local().now() => {
                    Err(EnrollError::Expired { at: expires })
                }
                Err(ProposeError::Rejected(Rejection::TokenSpent)) => Err(EnrollError::Spent),
                Err(error) => Err(EnrollError::Unavailable { reason: error.to_string() }),
            }
        })
    }
}
