//! Forwards a WHIP or WHEP offer to its meeting's node. A full node redirects the client, or tells it to retry later.

use axum::body::Body;
use axum::http::header::{
    AUTHORIZATION, CONTENT_ENCODING, CONTENT_LENGTH, CONTENT_TYPE, EXPECT, LOCATION, ORIGIN, TRANSFER_ENCODING,
};
use axum::http::{HeaderMap, HeaderValue, Request, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use plenary_directory::model::{MeetingId, ParticipantId};
use uuid::Uuid;

use super::{OfferRequest, Protocol, SDP, Sdp};
use crate::app::App;
use crate::client_address::ClientAddress;
use crate::http::caller::MeetingPath;
use crate::http::origin::url_of;
use crate::http::problem::{Code, Problem};
use crate::signalling::SharedSite;
use crate::transports::forward::forward_join;

/// Marks clients that another node has redirected here. They are not redirected again.
const REDIRECTED: &str = "redirected";

/// Why an offer was not accepted.
#[derive(Debug)]
pub(super) enum Refusal {
    /// The client must resend its offer to this URL, as WHIP and WHEP require.
    Redirect(String),
    Problem(Problem),
}

impl From<Problem> for Refusal {
    fn from(problem: Problem) -> Self {
        Self::Problem(problem)
    }
}

impl IntoResponse for Refusal {
    fn into_response(self) -> Response {
        match self {
            Self::Redirect(url) => (StatusCode::TEMPORARY_REDIRECT, [(LOCATION, url)]).into_response(),
            Self::Problem(problem) => problem.into_response(),
        }
    }
}

/// Returns the response of the meeting's node, or `None` if this node has to answer. Unlike a redirect, this works with
/// every client.
pub(super) async fn forward_offer(request: &OfferRequest, protocol: Protocol) -> Option<Response> {
    let OfferRequest { app, meeting: MeetingPath(meeting), address, uri, offer: Sdp(offer), .. } = request;
    if request.addressed.is_some() || is_redirected(uri) {
        return None;
    }
    let path = format!("/{}/{meeting}?{}", protocol.path(), query(uri));
    let mut copy = Request::post(path).body(Body::from(offer.clone())).ok()?;
    let headers = copy.headers_mut();
    headers.clone_from(&request.headers);
    // The offer has been read and decoded.
    for name in [CONTENT_ENCODING, CONTENT_LENGTH, EXPECT, TRANSFER_ENCODING] {
        headers.remove(name);
    }
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(SDP));
    let (node, mut response) = forward_join(app, *meeting, copy, *address).await?;
    // Only its own node can end a viewer's session.
    if request.credentials.is_viewer(app)
        && let Some(location) = response.headers_mut().get_mut(LOCATION)
        && let Some(path) = location.to_str().ok().and_then(|path| path.strip_prefix(&app.path_prefix))
        && let Ok(addressed) = format!("{}/node/{}{path}", app.path_prefix, node.number()).parse()
    {
        *location = addressed;
    }
    Some(response)
}

/// The data needed to redirect a client if this node is full.
pub(super) struct Client {
    app: App,
    meeting: MeetingId,
    address: ClientAddress,
    /// The path and query to use in a redirect to another node.
    path: String,
    can_go_elsewhere: bool,
    /// Set if the client may be unable to use the addresses of nodes.
    site: Option<SharedSite>,
}

impl Client {
    pub(super) fn of(request: &OfferRequest, protocol: Protocol) -> Self {
        let OfferRequest { app, meeting: MeetingPath(meeting), address, site, uri, headers, .. } = request;
        Self {
            app: app.clone(),
            meeting: *meeting,
            address: *address,
            path: format!("/{}/{meeting}?{}", protocol.path(), query(uri)),
            can_go_elsewhere: !is_redirected(uri) && keeps_token(headers),
            site: SharedSite::of(app, site, headers),
        }
    }

    /// Turns a "node full" error into a redirect, if the client can reach another node that has capacity. Otherwise,
    /// tells the client when to try again.
    pub(super) fn refuse(&self, problem: Problem) -> Refusal {
        if problem.code != Code::NodeFull {
            return problem.into();
        }
        if let Some(url) = self.can_go_elsewhere.then(|| self.other_node()).flatten() {
            metrics::counter!("plenary_joins_redirected_total").increment(1);
            return Refusal::Redirect(url);
        }
        if problem.retry_after.is_some() {
            return problem.into();
        }
        metrics::counter!("plenary_joins_refused_total").increment(1);
        Problem { retry_after: Some(self.app.services.loads.retry_after()), ..problem }.into()
    }

    fn other_node(&self) -> Option<String> {
        let node = self.app.place_elsewhere(self.meeting)?;
        let own = url_of(self.app.directory().read_local().node(node)?, self.address);
        let url = match &self.site {
            Some(site) => site.node_url(&self.app, node.number(), own)?,
            None => own?,
        };
        // Never redirect from HTTPS to HTTP, which would expose the token and the offer.
        let is_secure = self.site.as_ref().is_some_and(|site| site.is_secure);
        let url = Some(url.trim_end_matches('/')).filter(|url| !is_secure || url.starts_with("https://"))?;
        // Reserve capacity on that node until the client arrives.
        self.app.services.loads.reserve(self.meeting, node).hold_for(ParticipantId::from_uuid(Uuid::now_v7()));
        Some(format!("{url}{}", self.path))
    }
}

/// Whether a redirect is safe for the token. Browsers drop `Authorization` on cross-origin redirects.
fn keeps_token(headers: &HeaderMap) -> bool {
    !(headers.contains_key(ORIGIN) && headers.contains_key(AUTHORIZATION))
}

fn is_redirected(uri: &Uri) -> bool {
    uri.query().unwrap_or_default().split('&').any(|pair| pair.split('=').next() == Some(REDIRECTED))
}

fn query(uri: &Uri) -> String {
    let given = uri.query().filter(|query| !query.is_empty()).map(|query| format!("{query}&")).unwrap_or_default();
    format!("{given}{REDIRECTED}=1")
}
