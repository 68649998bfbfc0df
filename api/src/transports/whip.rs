//! WHIP (RFC 9725) and WHEP (draft-ietf-wish-whep-03) for standard clients that publish to a meeting or watch it
//! without the signalling protocol. Each client is a participant. Every node accepts them.
//!
//! ```text
//! POST   /whip/{meeting}                          SDP offer ▶ SDP answer and session URL, to publish
//! POST   /whep/{meeting}                          the same, to watch
//! PATCH  /whip/{meeting}/{participant}/{session}  ICE candidates; only acknowledged, because nodes do not need them
//! DELETE /whip/{meeting}/{participant}/{session}  ends the session, on any node
//! ```

use std::time::Duration;

use axum::body::Bytes;
use axum::extract::{self, DefaultBodyLimit, FromRequest};
use axum::http::header::{AUTHORIZATION, CONTENT_TYPE, ETAG, IF_MATCH, LINK, LOCATION};
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use axum::routing::{patch, post};
use axum::{Extension, Router};
use plenary_directory::model::{MeetingId, ParticipantId, SessionId};
use plenary_directory::state::{Command, Rejection};
use plenary_protocol::{
    ClientInfo, ErrorCode, IceServer, Interest, ProtocolError, Reply, Request, TrackInfo, VideoInterest,
};
use tokio::time::{Instant, timeout_at};
use tower_http::cors::{Any, CorsLayer};
use tower_http::set_header::SetResponseHeaderLayer;

use crate::app::App;
use crate::client_address::ClientAddress;
use crate::features::participants::join::cluster_full;
use crate::http::caller::{MeetingPath, count_anonymous};
use crate::http::entity_tag::Condition;
use crate::http::origin::Site;
use crate::http::path::Path;
use crate::http::problem::{Code, Problem};
use crate::input;
use crate::input::encoding::{decode, media_type};
use crate::ports::media::{Codecs, MediaCommand};
use crate::signalling::InternalClient;
use crate::transports::node_url::Addressed;
use credentials::JoinCredentials;
pub(crate) use describe::{ABOUT, paths};
use offered_media::{OfferedMedia, UnsupportedOffer};
use options::Options;
use redirect::{Client, Refusal, forward_offer};

pub(crate) mod credentials;
mod describe;
mod offered_media;
mod options;
mod redirect;

/// The protocol of a client.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Protocol {
    /// For publishing.
    Whip,
    /// For watching.
    Whep,
}

impl Protocol {
    /// The platform name of participants that use this protocol. It is also their default display name.
    const fn platform(self) -> &'static str {
        match self {
            Self::Whip => "WHIP",
            Self::Whep => "WHEP",
        }
    }

    /// The first segment of the URL path.
    const fn path(self) -> &'static str {
        match self {
            Self::Whip => "whip",
            Self::Whep => "whep",
        }
    }
}

const SDP: &str = "application/sdp";
const TRICKLE: &str = "application/trickle-ice-sdpfrag";
const ACCEPT_POST: HeaderName = HeaderName::from_static("accept-post");
const ACCEPT_PATCH: HeaderName = HeaderName::from_static("accept-patch");
/// The header that gives recording consent, for clients in which a header is easier to set than a URL parameter.
const RECORDING_CONSENT: HeaderName = HeaderName::from_static("plenary-recording-consent");
const STREAMING_CONSENT: HeaderName = HeaderName::from_static("plenary-streaming-consent");
/// The maximum size of an offer. It is enough for a hundred m-lines.
const MAX_OFFER_BYTES: usize = 256 * 1024;

/// The deadline for answering an offer. Publishers retry or give up if they get no response within about 8 s.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(7);

/// All routes, with and without a trailing slash, because people type these URLs.
#[expect(clippy::disallowed_methods, reason = "an offer is a join, and the URL of a session is its credential")]
pub(crate) fn routes() -> Router<App> {
    let mut router = Router::new();
    for protocol in [Protocol::Whip, Protocol::Whep] {
        for end in ["", "/"] {
            let offer = if protocol == Protocol::Whip { post(publish) } else { post(watch) };
            let (endpoint, session) = (format!("/{}/{{meeting_id}}", protocol.path()), "{participant}/{session}");
            router = router
                .route(&format!("{endpoint}{end}"), offer.options(preflight))
                .route(&format!("{endpoint}/{session}{end}"), patch(trickle).delete(end_session).options(preflight));
        }
    }
    // Web players run on other origins. They authenticate with the `Authorization` header, never with cookies.
    let origins = CorsLayer::new()
        .allow_origin(Any)
        .allow_methods([Method::POST, Method::PATCH, Method::DELETE])
        .allow_headers([AUTHORIZATION, CONTENT_TYPE, IF_MATCH, RECORDING_CONSENT, STREAMING_CONSENT])
        .expose_headers([LOCATION, LINK, ETAG]);
    let accepts = SetResponseHeaderLayer::if_not_present(ACCEPT_POST, HeaderValue::from_static(SDP));
    router.layer(DefaultBodyLimit::max(MAX_OFFER_BYTES)).layer(origins).layer(accepts)
}

/// The handler for OPTIONS. The CORS layer adds the headers.
async fn preflight() {}

/// The result of an accepted offer.
struct CreatedSession {
    answer: String,
    location: String,
    session: String,
    ice_servers: Vec<IceServer>,
}

/// An SDP offer with the credentials of the client.
#[derive(FromRequest)]
#[from_request(state(App))]
struct OfferRequest {
    app: App,
    meeting: MeetingPath,
    credentials: JoinCredentials,
    address: ClientAddress,
    site: Site,
    addressed: Option<Extension<Addressed>>,
    options: Options,
    uri: Uri,
    headers: HeaderMap,
    offer: Sdp,
}

/// The text of a body, in any encoding that clients send.
struct Sdp(String);

impl<S: Send + Sync> FromRequest<S> for Sdp {
    type Rejection = Problem;

    async fn from_request(request: extract::Request, state: &S) -> Result<Self, Problem> {
        let headers = request.headers().clone();
        let bytes = Bytes::from_request(request, state).await.map_err(|rejection| {
            let (code, fault) = if rejection.into_response().status() == StatusCode::PAYLOAD_TOO_LARGE {
                (Code::PayloadTooLarge, format!("is too large: send at most {MAX_OFFER_BYTES} bytes"))
            } else {
                (Code::ValidationFailed, "is incomplete: send as many bytes as `Content-Length` says".to_owned())
            };
            Problem::of_field(code, "body", "invalid", format!("the request body {fault}"))
        })?;
        let text = decode(&bytes, &headers).map_err(|fault| invalid_offer(&format!("the request body {fault}")))?;
        Ok(Self(text.into_owned()))
    }
}

async fn publish(request: OfferRequest) -> Result<Response, Refusal> {
    let media = read_offer(&request, Protocol::Whip)?;
    if media.tracks.is_empty() {
        return Err(invalid_offer("the offer sends no media: add an m-line with `a=sendonly` and `a=mid`").into());
    }
    let tracks = media.tracks.iter().map(|track| TrackInfo { source: track.source, muted: false }).collect();
    open(request, Protocol::Whip, media, Request::Publish { tracks }).await
}

async fn watch(request: OfferRequest) -> Result<Response, Refusal> {
    let media = read_offer(&request, Protocol::Whep)?;
    if media.slots.is_empty() {
        return Err(invalid_offer("the offer receives no media: add an m-line with `a=recvonly` and `a=mid`").into());
    }
    let wanted = Interest { audio: true, video: VideoInterest::Speakers { max: media.video_slots } };
    open(request, Protocol::Whep, media, Request::Interest(wanted)).await
}

/// Joins the meeting and opens a session, which lasts until its media ends. Fails quickly if the cluster does not
/// respond.
async fn open(
    request: OfferRequest,
    protocol: Protocol,
    media: OfferedMedia,
    purpose: Request,
) -> Result<Response, Refusal> {
    let deadline = Instant::now() + ANSWER_TIMEOUT;
    if let Some(response) = forward_offer(&request, protocol).await {
        return Ok(response);
    }
    let (client, node) = (Client::of(&request, protocol), request.app.clone());
    let opened = timeout_at(deadline, async {
        let OfferRequest {
            app,
            meeting: MeetingPath(meeting),
            credentials,
            address,
            options,
            offer: Sdp(offer),
            headers,
            ..
        } = request;
        let consents = options.consents(&headers)?;
        let token = match credentials {
            JoinCredentials::Participant(participant) => participant.into_token(consents).await?,
            JoinCredentials::User(user) => {
                let request = options.join_request(protocol, user.as_deref(), address, consents)?;
                request.join(&app, meeting, user.map(|user| *user)).await?.token
            }
        };
        let mut client = InternalClient::connect(&app, address);
        match negotiate(&app, &mut client, meeting, token, Negotiation { protocol, sdp: offer, media, purpose }).await {
            Ok(opened) => {
                app.sessions.spawn(client.run_until_closed());
                Ok(opened)
            }
            Err(problem) => {
                // Leave before responding, so that no participant is left behind without a client.
                client.leave().await;
                Err(problem)
            }
        }
    });
    let late = || if node.joins.is_paced() { cluster_full(&node) } else { Problem::no_quorum(Duration::from_secs(1)) };
    let opened = opened.await.unwrap_or_else(|_| Err(late()));
    opened.map(IntoResponse::into_response).map_err(|problem| client.refuse(problem))
}

/// A client's offer, and the request that follows the answer.
struct Negotiation {
    protocol: Protocol,
    sdp: String,
    media: OfferedMedia,
    /// The request to send after the answer: `publish` or `interest`.
    purpose: Request,
}

/// Joins the meeting, negotiates the media connection, and then publishes or subscribes.
async fn negotiate(
    app: &App,
    client: &mut InternalClient,
    meeting: MeetingId,
    token: String,
    negotiation: Negotiation,
) -> Result<CreatedSession, Problem> {
    let Negotiation { protocol, sdp, media, purpose } = negotiation;
    let info = ClientInfo { name: protocol.path().to_owned(), version: String::new() };
    let join = Request::Join {
        token,
        meeting: meeting.to_string(),
        client: info,
        resume: None,
        redirect: false,
        e2ee: false,
        queue: false,
        rejoins: false,
        roster_limit: Some(0),
    };
    let Reply::Joined(joined) = client.request(join).await.map_err(to_problem)? else {
        return Err(Problem::internal());
    };
    let offer = Request::Offer {
        sdp,
        tracks: media.tracks.clone(),
        slots: media.slots.clone(),
        alternatives: false,
        bundled_audio: false,
    };
    let Reply::Answer { sdp: answer } = client.request(offer).await.map_err(to_problem)? else {
        return Err(Problem::internal());
    };
    media.check(&answer).map_err(|fault| not_acceptable(app, &fault))?;
    client.request(purpose).await.map_err(to_problem)?;
    let location =
        format!("{}/{}/{meeting}/{}/{}", app.path_prefix, protocol.path(), joined.participant, joined.session);
    Ok(CreatedSession { answer, location, session: joined.session, ice_servers: joined.ice_servers })
}

impl IntoResponse for CreatedSession {
    fn into_response(self) -> Response {
        let Self { answer, location, session, ice_servers } = self;
        let mut response = (StatusCode::CREATED, [(CONTENT_TYPE, SDP)], answer).into_response();
        let headers = response.headers_mut();
        let mut set = |name: HeaderName, value: &str| {
            if let Ok(value) = HeaderValue::from_str(value) {
                headers.append(name, value);
            }
        };
        set(LOCATION, &location);
        set(ETAG, &format!("\"{session}\""));
        set(ACCEPT_PATCH, TRICKLE);
        // RFC 9725 §4.6.
        for IceServer { urls, username, credential } in &ice_servers {
            let (username, credential) =
                (username.as_deref().unwrap_or_default(), credential.as_deref().unwrap_or_default());
            for url in urls {
                let login =
                    format!("username=\"{username}\"; credential=\"{credential}\"; credential-type=\"password\"");
                set(LINK, &format!("<{url}>; rel=\"ice-server\"; {login}"));
            }
        }
        response
    }
}

/// The ids of the meeting, the participant and the session.
type SessionPath = Path<(String, String, String)>;

/// Parses the ids in a session URL. Malformed ids count as an unknown session.
fn parse_session_path(
    Path((meeting, participant, session)): &SessionPath,
) -> Result<(MeetingId, ParticipantId, SessionId), Problem> {
    let ids = || Some((input::id(meeting)?, input::id(participant)?, input::id(session)?));
    ids().ok_or_else(no_session)
}

fn no_session() -> Problem {
    Problem::new(Code::NotFound, "there is no such session: it may have ended already")
}

/// Acknowledges ICE candidates. Nodes learn them from connectivity checks. To restart ICE, a client opens a new
/// session.
async fn trickle(path: SessionPath, headers: HeaderMap, Sdp(fragment): Sdp) -> Result<StatusCode, Problem> {
    let (_, _, session) = parse_session_path(&path)?;
    if !has_content_type(&headers, TRICKLE) {
        return Err(Problem::new(
            Code::UnsupportedMediaType,
            format!("candidates must have the content type `{TRICKLE}`"),
        ));
    }
    let condition = Condition::read(&headers, &IF_MATCH);
    // RFC 9725 §4.3.3: an ICE restart has new ICE credentials.
    if condition == Some(Condition::Any) && fragment.contains("a=ice-ufrag:") {
        return Err(Problem::new(Code::Unprocessable, "ICE restart is not supported: send a new POST to the endpoint"));
    }
    if condition.is_some_and(|condition| !condition.includes(&session.to_string())) {
        let message = "`If-Match` does not match this session: send the `ETag` of the response to your POST";
        return Err(Problem::of_field(Code::PreconditionFailed, "If-Match", "unknown_value", message));
    }
    Ok(StatusCode::NO_CONTENT)
}

/// Ends a session on any node. The session id serves as the credential, since only the client knows it.
async fn end_session(app: App, path: SessionPath, address: ClientAddress) -> Result<StatusCode, Problem> {
    let (meeting, participant, session) = parse_session_path(&path)?;
    count_anonymous(&app, address)?;
    if app.directory().read_linearizable().await?.participant(meeting, participant).is_none() {
        // The client may be a viewer, which the directory does not record. Only a viewer's own node can close it.
        let closed = app.media().command(session, MediaCommand::Close);
        return closed.map(|()| StatusCode::OK).map_err(|_| no_session());
    }
    let command = Command::CloseSession { meeting, participant, session, left: true };
    match app.directory().propose(Some(meeting), command).await {
        Ok(_) => Ok(StatusCode::OK),
        Err(plenary_directory::directory::ProposeError::Rejected(
            Rejection::SessionNotCurrent | Rejection::ParticipantNotFound | Rejection::MeetingNotFound,
        )) => Err(no_session()),
        Err(error) => Err(error.into()),
    }
}

fn read_offer(
    OfferRequest { app, headers, offer: Sdp(offer), .. }: &OfferRequest,
    protocol: Protocol,
) -> Result<OfferedMedia, Problem> {
    // Many clients set no content type, so their libraries default to a text or form type.
    let is_generic = media_type(headers).is_none_or(|given| {
        matches!(given.as_str(), "text/plain" | "application/x-www-form-urlencoded" | "application/octet-stream")
    });
    let is_offer = has_content_type(headers, SDP) || is_generic && offer.trim_start().starts_with("v=0");
    if !is_offer {
        return Err(Problem::new(Code::UnsupportedMediaType, format!("the offer must have the content type `{SDP}`")));
    }
    offered_media::read(offer, protocol, &app.media().codecs()).map_err(|fault| not_acceptable(app, &fault))
}

/// The error for an offer with an unsupported m-line. One such m-line makes the whole offer fail.
fn not_acceptable(app: &App, fault: &UnsupportedOffer) -> Problem {
    let Codecs { audio, video } = app.media().codecs();
    let known = format!("{} for audio, {} for video", audio.join(", "), video.join(", "));
    Problem::of_field(
        Code::NotAcceptable,
        "body",
        "not_acceptable",
        format!("{fault}: the supported codecs are {known}"),
    )
}

fn has_content_type(headers: &HeaderMap, expected: &str) -> bool {
    media_type(headers).as_deref() == Some(expected)
}

fn invalid_offer(message: &str) -> Problem {
    Problem::of_field(Code::ValidationFailed, "body", "invalid", message)
}

/// Converts an error of the signalling protocol to an HTTP error.
fn to_problem(fault: ProtocolError) -> Problem {
    let code = match fault.code {
        ErrorCode::MeetingNotFound => return Problem::meeting_not_found(),
        ErrorCode::MeetingEnded => Code::MeetingEnded,
        ErrorCode::MeetingNotLive => Code::MeetingNotLive,
        ErrorCode::MeetingFull => Code::MeetingFull,
        ErrorCode::AccessDenied => Code::AccessDenied,
        ErrorCode::E2eeRequired => return Problem::e2ee_required(),
        ErrorCode::NoQuorum => Code::NoQuorum,
        ErrorCode::NodeFull => Code::NodeFull,
        ErrorCode::InsufficientStorage => Code::InsufficientStorage,
        ErrorCode::QuotaReached => Code::QuotaReached,
        ErrorCode::MemoryLow => Code::MemoryLow,
        ErrorCode::MalformedSdp | ErrorCode::InvalidField => return invalid_offer(&fault.message),
        ErrorCode::MalformedMessage
        | ErrorCode::UnsupportedVersion
        | ErrorCode::UnknownType
        | ErrorCode::MessageTooLarge
        | ErrorCode::NotJoined
        | ErrorCode::AlreadyJoined
        | ErrorCode::InvalidToken
        | ErrorCode::TokenExpired
        | ErrorCode::TokenMeetingMismatch
        | ErrorCode::ParticipantNotFound
        | ErrorCode::SessionReplaced
        | ErrorCode::MalformedCandidate
        | ErrorCode::WhiteboardNotFound
        | ErrorCode::WhiteboardFull
        | ErrorCode::NotesNotFound
        | ErrorCode::NotesFull
        | ErrorCode::NotesBehind
        | ErrorCode::RateLimitExceeded
        | ErrorCode::Internal => return Problem::internal(),
    };
    Problem { retry_after: fault.retry_after_ms.map(Duration::from_millis), ..Problem::new(code, fault.message) }
}
