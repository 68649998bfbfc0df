//! Authenticates the requests of LiveKit's SDKs.

use axum::extract::FromRequestParts;
use axum::http::header::{AUTHORIZATION, HOST, ORIGIN};
use axum::http::request::Parts;
use axum::http::{HeaderMap, Uri};
use plenary_directory::directory::Written;
use plenary_directory::model::{KeyId, LiveKitKey, MeetingId, Timestamp, UserId};
use plenary_directory::state::{Command, State};
use url::{Host, Url, form_urlencoded};
use uuid::Uuid;

use super::key::Key;
use super::token::{self, Claims, DEVELOPMENT_KEY};
use crate::app::App;
use crate::auth::DEFAULT_TENANT;
use crate::auth::audit::{Actor, AuditContext};
use crate::auth::credential::Credential;
use crate::client_address::{ClientAddress, is_forwarded};
use crate::http::caller::{count_anonymous, count_request};
use crate::http::problem::{Code, Problem};

/// The holder of a valid access token.
#[derive(Debug, Clone)]
pub(super) struct Access {
    pub(super) key: Key,
    pub(super) claims: Claims,
    pub(super) address: ClientAddress,
}

/// The result of authentication. Each endpoint reports a problem in its own format.
pub(super) struct Credentials(pub(super) Result<Access, Problem>);

impl FromRequestParts<App> for Credentials {
    type Rejection = std::convert::Infallible;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Self::Rejection> {
        let address = ClientAddress::from_request_parts(parts, app).await?;
        Ok(Self(match authenticate(app, parts, address).await {
            Ok(access) => access.count_request(app, parts).map(|()| access),
            Err(problem) => count_anonymous(app, address).and(Err(problem)),
        }))
    }
}

pub(super) async fn authenticate(app: &App, parts: &Parts, address: ClientAddress) -> Result<Access, Problem> {
    let bearer = parts.headers.get(AUTHORIZATION).and_then(|value| value.to_str().ok()?.strip_prefix("Bearer "));
    let missing = || Problem::new(Code::AuthenticationRequired, "send a LiveKit access token");
    let token = bearer.map(str::to_owned).or_else(|| parameter(&parts.uri, "access_token")).ok_or_else(missing)?;
    let issuer = token::issuer(token.trim())?;
    let key = match issuer.parse::<KeyId>() {
        Ok(id) => match app.directory().read_local().livekit_key(id).cloned() {
            Some(key) => Some(key),
            None => {
                count_anonymous(app, address)?;
                app.directory().read_linearizable().await?.livekit_key(id).cloned()
            }
        },
        Err(_) if issuer == DEVELOPMENT_KEY && app.settings.livekit_development_key => {
            is_local(&parts.headers, address).then(development_key)
        }
        Err(_) => None,
    };
    let unknown = || {
        token::invalid(
            "has an API key that is not a LiveKit key of this cluster: create one with POST /api/livekit/keys",
        )
    };
    let key = Key::open(key.ok_or_else(unknown)?, &app.signing_secrets).ok_or_else(Problem::internal)?;
    let claims = token::verify(token.trim(), &key, app.services.clock.now())?;
    Credential::LiveKitKey(&key).check(&app.directory().read_local(), app.services.clock.now())?;
    Ok(Access { key, claims, address })
}

impl Access {
    /// Charges a participant's request to their rate limit. The application's own calls are like those with an API key.
    pub(super) fn count_request(&self, app: &App, parts: &Parts) -> Result<(), Problem> {
        if !self.claims.video.room_join {
            return Ok(());
        }
        count_request(app, &format!("{} {}", self.key.id, self.claims.sub), parts)
    }

    /// Fails unless the token has a grant.
    pub(super) fn require(&self, is_granted: bool, name: &str) -> Result<(), Problem> {
        let scope = if name == "roomAdmin" { " for this room" } else { "" };
        let message = || format!("the token lacks the grant `{name}`{scope}");
        if is_granted { Ok(()) } else { Err(Problem::new(Code::AccessDenied, message())) }
    }

    /// Fails unless the key has created the meeting. Nobody may listen to other meetings unnoticed.
    pub(super) fn check_may_hide(&self, state: &State, meeting: MeetingId) -> Result<(), Problem> {
        let is_own = state.livekit_room(meeting).is_some_and(|room| room.key == Some(self.key.id));
        let message = "the grants `hidden` and `recorder` work only in rooms that the same key has created";
        if is_own { Ok(()) } else { Err(Problem::new(Code::AccessDenied, message)) }
    }

    /// Whether an administrator has revoked the key, or its maker has lost that role, since the request began.
    pub(super) fn is_revoked(&self, state: &State) -> bool {
        Credential::LiveKitKey(&self.key).check(state, state.now()).is_err()
    }

    /// Proposes a command, with the key as its author in the audit trail.
    pub(super) async fn propose(&self, app: &App, meeting: MeetingId, command: Command) -> Result<Written, Problem> {
        let (user_id, name) = (Some(UserId::of_application(self.key.id).to_string()), Some(self.key.name.clone()));
        let actor = Actor { user_id, name, ..Actor::anonymous(self.address) };
        let context = AuditContext { tenant: &self.key.tenant, actor: &actor, request: None };
        Ok(app.propose(context, Some(meeting), command).await?)
    }
}

/// The value of a query parameter.
pub(super) fn parameter(uri: &Uri, name: &str) -> Option<String> {
    let mut pairs = form_urlencoded::parse(uri.query()?.as_bytes());
    pairs.find(|(given, _)| given == name).map(|(_, value)| value.into_owned())
}

/// LiveKit's well-known key for development.
fn development_key() -> LiveKitKey {
    LiveKitKey {
        id: KeyId::from_uuid(Uuid::nil()),
        tenant: DEFAULT_TENANT.parse().expect("the default tenant has a printable name"),
        name: DEVELOPMENT_KEY.to_owned(),
        plain_secret: "secret".to_owned(),
        sealed_secret: None,
        created_at: Timestamp::default(),
        created_by: None,
        restricts_creation: false,
    }
}

/// Whether a request comes from a program or page on this machine. Everyone knows the development key, so it must not
/// work through a tunnel, from another site's page, or under a name that resolves to loopback.
fn is_local(headers: &HeaderMap, ClientAddress(address): ClientAddress) -> bool {
    let is_loopback = |url: &str| {
        Url::parse(url).is_ok_and(|url| match url.host() {
            Some(Host::Domain(name)) => name == "localhost",
            Some(Host::Ipv4(address)) => address.is_loopback(),
            Some(Host::Ipv6(address)) => address.is_loopback(),
            None => false,
        })
    };
    let text = |name| headers.get(name).map(|value| value.to_str().unwrap_or_default());
    address.is_some_and(|address| address.to_canonical().is_loopback())
        && !is_forwarded(headers)
        && text(HOST).is_some_and(|host| is_loopback(&format!("http://{host}")))
        && text(ORIGIN).is_none_or(is_loopback)
}
