//! Which sites may show a call in a frame. The portal and the administration can never be framed.

use axum::http::header::CONTENT_SECURITY_POLICY;
use axum::response::Response;
use plenary_directory::model::MeetingId;
use url::Url;

use super::caller::count_anonymous;
use super::problem::Problem;
use crate::app::App;
use crate::client_address::ClientAddress;

/// The hosts of [`is_loopback`], as a content security policy names them. Its syntax has no IPv6 addresses.
const LOOPBACK_HOSTS: [&str; 3] = ["localhost", "*.localhost", "127.0.0.1"];

/// Marks a response whose own policy says who may frame it.
#[derive(Clone, Copy)]
pub(crate) struct Frameable;

pub(crate) fn is_loopback(origin: &str) -> bool {
    let is_local = |host: &str| LOOPBACK_HOSTS.contains(&host) || host.ends_with(".localhost");
    Url::parse(origin).is_ok_and(|url| url.host_str().is_some_and(is_local))
}

/// The sources for `frame-ancestors` of a meeting's page.
pub(super) async fn ancestors(app: &App, meeting: MeetingId, address: ClientAddress) -> Result<Vec<String>, Problem> {
    let mut state = app.directory().read_local();
    // An application may have created the meeting on another node a moment ago.
    if !state.has_meeting(meeting) {
        count_anonymous(app, address)?;
        state = app.directory().read_linearizable().await?;
    }
    let of_tenant = state.listed_meeting(meeting).map(|record| state.embedding_origins(&record.tenant).to_vec());
    let mut all = of_tenant.unwrap_or_default();
    if app.settings.loopback_origins {
        // In a policy, `http` also matches HTTPS.
        all.extend(LOOPBACK_HOSTS.map(|host| format!("http://{host}:*")));
    }
    Ok(all)
}

pub(crate) async fn allows(
    app: &App,
    meeting: MeetingId,
    address: ClientAddress,
    origin: &str,
) -> Result<bool, Problem> {
    let is_listed = ancestors(app, meeting, address).await?.iter().any(|allowed| allowed == origin);
    Ok(is_listed || app.settings.loopback_origins && is_loopback(origin))
}

/// Lets these sources frame a page. That includes the page of an outage, which reloads until the outage is over.
pub(crate) fn allow(mut page: Response, sources: &str) -> Result<Response, Problem> {
    if let Some(policy) = page.headers_mut().get_mut(CONTENT_SECURITY_POLICY).filter(|_| !sources.is_empty()) {
        let allowed = format!("frame-ancestors {sources}");
        let changed = policy.to_str().unwrap_or_default().replacen("frame-ancestors 'none'", &allowed, 1);
        *policy = changed.parse().map_err(|_| Problem::internal())?;
        page.extensions_mut().insert(Frameable);
    }
    Ok(page)
}
