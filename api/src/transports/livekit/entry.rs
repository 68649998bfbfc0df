//! Accepts the WebSocket of a LiveKit client, on the node that is to serve it.

use std::collections::HashMap;
use std::io::Read;
use std::sync::Arc;

use axum::Extension;
use axum::body::Body;
use axum::extract::{FromRequestParts, Request, WebSocketUpgrade};
use axum::http::Uri;
use axum::response::{IntoResponse, Response};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use livekit_protocol::wrapped_join_request::Compression;
use livekit_protocol::{ConnectionSettings, JoinRequest, WrappedJoinRequest};
use plenary_directory::model::{LiveKitClient, Source};
use prost::Message;

use super::access::{Access, Credentials, parameter};
use super::admission::{self, admit, open_room};
use super::client::{self, CONSENT, End, Entry, STREAMING_CONSENT, Sdk};
use super::protobuf;
use super::resume::{self, Resumable};
use super::socket::{Socket, refuse};
use super::token::Claims;
use crate::app::App;
use crate::http::in_process::InProcess;
use crate::http::problem::{Code, Problem};
use crate::signalling::refusal;
use crate::transports::forward::{forward_join, forward_to};
use crate::transports::node_url::Addressed;

/// The maximum size of a join request after decompression.
const MAX_JOIN_BYTES: u64 = 1024 * 1024;

/// The maximum number of tracks that a join request publishes: all of a participant's audio and video tracks.
const MAX_JOIN_TRACKS: usize = 2 * Source::PER_TYPE as usize;

/// The number of PeerConnections that a client uses on a path, unless it sends a join request, which means one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Mode {
    OneConnection,
    /// The node makes the offers for the second one, on which the client receives media.
    TwoConnections,
}

pub(super) async fn connect(
    app: App,
    Extension((mode, rest, resumable)): Extension<(Mode, InProcess, Resumable)>,
    Credentials(access): Credentials,
    http: Request,
) -> Response {
    let connecting = async {
        let mut access = access?;
        access.require(access.claims.video.room_join, "roomJoin")?;
        let permits = app.connections.take(access.address).map_err(refusal)?;
        let request = join_request(http.uri())?;
        let has_one_connection = mode == Mode::OneConnection || parameter(http.uri(), "join_request").is_some();
        let (mut head, _) = http.into_parts();
        let session = resume::find(&app, &access, &request.participant_sid).filter(|_| request.reconnect);
        if let Some(node) = session.as_ref().map(|session| session.node).filter(|node| *node != app.media().node().0) {
            let copy = Request::from_parts(head.clone(), Body::empty());
            if let Some(response) = forward_to(&app, node, copy, access.address).await {
                return Ok(response);
            }
        }
        let copy = head.extensions.get::<Addressed>().is_none().then(|| head.clone());
        let upgrade = match WebSocketUpgrade::from_request_parts(&mut head, &()).await {
            Ok(upgrade) => upgrade,
            Err(rejection) => return Ok(rejection.into_response()),
        };
        if request.reconnect {
            return Ok(Socket::accept(upgrade, move |socket| async move {
                // A PeerConnection can't continue on another node, so without its session the client starts again.
                if let Some(socket) = resumable.hand_over(session.map(|session| session.id), socket) {
                    let reason = resume::reason_to_stay_out(&app, &access, &request.participant_sid).await;
                    End::refuse_resume(socket, reason).await;
                }
                drop(permits);
            }));
        }
        check_draining(&app)?;
        add_to_claims(&mut access.claims, request.metadata, request.participant_attributes);
        let (meeting, user) = open_room(&app, &access).await?;
        if let Some(copy) = copy.map(|head| Request::from_parts(head, Body::empty()))
            && let Some((_, response)) = forward_join(&app, meeting, copy, access.address).await
        {
            return Ok(response);
        }
        let (participant, token) = admit(&app, &access, meeting, user).await?;
        let entry = Entry {
            client: Arc::new(client_of(&access)),
            access,
            meeting,
            participant,
            has_one_connection,
            auto_subscribe: request.connection_settings.is_none_or(|settings| settings.auto_subscribe),
            tracks: request.add_track_requests.into_iter().take(MAX_JOIN_TRACKS).collect(),
            offer: request.publisher_offer,
            sdk: Sdk::of(request.client_info, &head),
        };
        Ok(Socket::accept(upgrade, move |socket| client::run(app, socket, entry, token, permits, rest, resumable)))
    };
    connecting.await.unwrap_or_else(refuse)
}

/// Browsers hide why a handshake failed, so the SDKs ask here. It changes nothing.
pub(super) async fn validate(app: App, Credentials(access): Credentials) -> Response {
    let checked = async {
        let access = access?;
        check_draining(&app)?;
        admission::preview(&app, &access).await
    };
    checked.await.map_or_else(refuse, |_| "success".into_response())
}

fn check_draining(app: &App) -> Result<(), Problem> {
    if app.clients.is_draining() {
        return Err(Problem::new(Code::NodeFull, "this node is about to be stopped: connect again"));
    }
    Ok(())
}

/// Applies the metadata and the attributes of a join request, if the token lets the client change them. Empty values
/// change nothing.
fn add_to_claims(claims: &mut Claims, metadata: String, attributes: HashMap<String, String>) {
    if !claims.video.permissions().can_update_metadata {
        return;
    }
    if !metadata.is_empty() {
        claims.metadata = metadata;
    }
    // The Go SDK repeats its attributes with every join, which would bring back consent that has been withdrawn.
    let is_consent = |name: &str| [CONSENT, STREAMING_CONSENT].contains(&name);
    claims.attributes.extend(attributes.into_iter().filter(|(name, value)| !value.is_empty() && !is_consent(name)));
}

fn client_of(Access { claims, .. }: &Access) -> LiveKitClient {
    LiveKitClient {
        is_agent: claims.video.agent || claims.kind.eq_ignore_ascii_case("agent"),
        metadata: claims.metadata.clone(),
        attributes: claims.attributes.clone(),
        permissions: claims.video.permissions().encode_to_vec().into(),
        subscribers: claims.limits_subscribers.then(Arc::default),
        ..LiveKitClient::default()
    }
}

/// What the client asks for. Older clients use plain parameters.
fn join_request(uri: &Uri) -> Result<JoinRequest, Problem> {
    if let Some(wrapped) = parameter(uri, "join_request") {
        let unreadable =
            || Problem::new(Code::ValidationFailed, "`join_request` can't be read or is too large: use a LiveKit SDK");
        return read_join_request(&wrapped).ok_or_else(unreadable);
    }
    let flag = |name| parameter(uri, name).map(|value| value == "1" || value == "true");
    let settings = ConnectionSettings { auto_subscribe: flag("auto_subscribe").unwrap_or(true), ..Default::default() };
    let (reconnect, participant_sid) = (flag("reconnect").unwrap_or(false), parameter(uri, "sid").unwrap_or_default());
    let attributes = parameter(uri, "attributes").filter(|text| !text.is_empty());
    let participant_attributes = attributes.map_or_else(|| Some(HashMap::new()), |text| read_attributes(&text));
    let participant_attributes = participant_attributes.ok_or_else(|| {
        Problem::new(Code::ValidationFailed, "`attributes` must be a JSON object of strings in Base64")
    })?;
    let connection_settings = Some(settings);
    Ok(JoinRequest {
        connection_settings,
        reconnect,
        participant_sid,
        participant_attributes,
        ..JoinRequest::default()
    })
}

/// The SDKs use both alphabets of Base64.
fn read_base64(text: &str) -> Option<Vec<u8>> {
    URL_SAFE_NO_PAD.decode(text.trim_end_matches('=').replace(['+', ' '], "-").replace('/', "_")).ok()
}

pub(super) fn read_attributes(text: &str) -> Option<HashMap<String, String>> {
    serde_json::from_slice(&read_base64(text)?).ok()
}

pub(super) fn read_join_request(text: &str) -> Option<JoinRequest> {
    let wrapped: WrappedJoinRequest = protobuf::decode(&read_base64(text)?).ok()?;
    let mut bytes = Vec::new();
    match wrapped.compression() {
        Compression::None => bytes = wrapped.join_request,
        Compression::Gzip => {
            flate2::read::GzDecoder::new(&*wrapped.join_request)
                .take(MAX_JOIN_BYTES + 1)
                .read_to_end(&mut bytes)
                .ok()?;
        }
    }
    (bytes.len() as u64 <= MAX_JOIN_BYTES).then(|| protobuf::decode(&bytes).ok())?
}
