//! API requests wait for their turn while this node is busy (`api/adr/0036-request-queue.md`).

use std::pin::{Pin, pin};
use std::time::Duration;

use axum::extract::{FromRequestParts, MatchedPath, RawPathParams, Request, State};
use axum::http::request::Parts;
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use plenary_directory::model::{MeetingId, Participant, ParticipantId};
use tokio::time::timeout;

use super::archives::include_meeting;
use super::caller::{bearer_token, quota_key, user_of_token};
use super::envelope::short_hash;
use super::origin::cookie_token;
use super::problem::{Code, Problem};
use crate::app::App;
use crate::auth::{parse_key, verify_key};
use crate::balance::queue::{Client, Lane, Place};
use crate::client_address::ClientAddress;
use crate::input;

/// How long a request waits for its turn. The client library gives up after 10 s.
const MAX_WAIT: Duration = Duration::from_secs(8);

/// A request that takes longer waits for something else than this node, such as an upload, and gives up its place.
const MAX_HOLD: Duration = Duration::from_secs(1);

/// Joins have their own queue, and health checks must be answered by a busy node too.
const UNQUEUED_ROUTES: [&str; 3] =
    ["/api/meeting/{meeting_id}/join", "/api/meeting/system/health", "/api/meeting/system/webrtc-health"];

/// Marks a request that has arrived over signalling, which has its own pacing.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Unqueued;

/// The middleware of the REST API: waits for the request's turn, and then runs [`include_meeting`].
pub(crate) async fn in_turn(State(app): State<App>, mut request: Request, next: Next) -> Response {
    let route = request.extensions().get::<MatchedPath>().map_or("", MatchedPath::as_str);
    let is_queued = !UNQUEUED_ROUTES.contains(&route) && request.extensions().get::<Unqueued>().is_none();
    let mut place = is_queued.then(|| app.requests.begin_request()).flatten();
    if is_queued && place.is_none() {
        // Boxed, so that other requests don't allocate this large future.
        (request, place) = match Box::pin(wait_in_own_lane(&app, request)).await {
            Ok(turn) => turn,
            Err(problem) => return problem.into_response(),
        };
    }
    let response = pin!(include_meeting(State(app), request, next));
    holding(place, response).await
}

async fn wait_in_own_lane(app: &App, request: Request) -> Result<(Request, Option<Place>), Problem> {
    let (mut parts, body) = request.into_parts();
    let place = match client_of(app, &mut parts).await {
        Some(client) => Some(wait(app, client, parts.method.is_safe()).await?),
        None => None,
    };
    Ok((Request::from_parts(parts, body), place))
}

/// Waits for the turn of a request whose client is known. Pass the place to [`holding`].
pub(crate) async fn turn(app: &App, client: Client, is_read: bool) -> Result<Place, Problem> {
    match app.requests.begin_request() {
        Some(place) => Ok(place),
        None => wait(app, client, is_read).await,
    }
}

async fn wait(app: &App, client: Client, is_read: bool) -> Result<Place, Problem> {
    let lane = if is_read { Lane::Reads(client) } else { Lane::Writes(client) };
    let mut place = app.requests.enter(lane).ok_or_else(|| refusal(app, client))?;
    if place.turn_within(MAX_WAIT).await { Ok(place) } else { Err(refusal(app, client)) }
}

/// Carries out a request, and keeps its place for up to [`MAX_HOLD`]. Slow commits thus slow the queue.
pub(crate) async fn holding<F: Future>(place: Option<Place>, mut work: Pin<&mut F>) -> F::Output {
    if let Some(_place) = place
        && let Ok(output) = timeout(MAX_HOLD, work.as_mut()).await
    {
        return output;
    }
    work.await
}

/// The client of requests without valid credentials.
pub(crate) fn anonymous(address: ClientAddress) -> Client {
    Client::Address(short_hash(&[address.to_string().as_bytes()]))
}

/// `None` for administrators and for people in the call, who don't wait. Their rate limits bound what they can send,
/// which is not so for API keys. Credentials are verified, so that nobody can fill another's lane.
async fn client_of(app: &App, parts: &mut Parts) -> Option<Client> {
    let Ok(address) = ClientAddress::from_request_parts(parts, app).await;
    let path = RawPathParams::from_request_parts(parts, app).await.ok();
    let meeting = path.iter().flatten().find(|(name, _)| *name == "meeting_id");
    let meeting: Option<MeetingId> = meeting.and_then(|(_, text)| input::id(text));
    let Some(token) = bearer_token(parts).ok().flatten().or_else(|| cookie_token(parts)) else {
        return Some(anonymous(address));
    };
    let state = app.directory().read_local();
    if let Some((id, secret)) = parse_key(token) {
        let is_valid = state.key(id).is_some_and(|key| verify_key(key, secret).is_ok());
        return Some(if is_valid { Client::Key(id) } else { anonymous(address) });
    }
    let unless_in_call = |meeting: MeetingId, id: ParticipantId| {
        let person = || Client::Person(id.uuid().as_u128());
        (!state.participant(meeting, id).is_some_and(is_in_call)).then(person)
    };
    if let Ok(link) = app.tokens.verify_join_link(token) {
        return unless_in_call(link.meeting, link.participant);
    }
    if let Ok(grant) = app.tokens.verify_room(token) {
        // Viewers have no record. They get a token that says `inside` when they connect.
        return unless_in_call(grant.meeting, grant.participant).filter(|_| !(grant.audience && grant.inside));
    }
    let Ok(user) = user_of_token(app, token, address).await else { return Some(anonymous(address)) };
    let record = meeting.and_then(|meeting| state.participant_of(meeting, &user.id));
    let is_exempt = user.is_admin() || record.is_some_and(is_in_call);
    (!is_exempt).then(|| Client::Person(short_hash(&[quota_key(&user).as_bytes()])))
}

const fn is_in_call(one: &Participant) -> bool {
    one.session.is_some() || one.lost.is_some()
}

fn refusal(app: &App, client: Client) -> Problem {
    let (kind, key) = match client {
        Client::Key(id) => ("key", Some(id)),
        Client::Person(_) => ("person", None),
        Client::Address(_) => ("anonymous", None),
    };
    metrics::counter!("plenary_http_requests_refused_total", "client" => kind).increment(1);
    let who = key.map_or_else(|| kind.to_owned(), |id| id.to_string());
    if let Some(Ok(_)) = app.quotas.overload_warnings.take(app.services.clock.now(), &who) {
        tracing::warn!(client = who, "a client sends more API requests than this node can serve");
    }
    let message = "the server has too many requests: try again after the time in `Retry-After`";
    Problem { retry_after: Some(app.services.loads.retry_after()), ..Problem::new(Code::NodeFull, message) }
}
