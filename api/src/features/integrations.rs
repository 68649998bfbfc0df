//! Applications that let their own users in. Join links, BigBlueButton's API and LTI all act through an
//! [`Integration`] (`api/adr/0031-join-links.md`).

pub(crate) mod embedding;
pub(crate) mod routes;

use std::time::Duration;

use plenary_directory::directory::Written;
use plenary_directory::model::{
    ApiKey, LinkGrant, MeetingId, NameSource, Participant, ParticipantId, Platform, Recording, Right, Role, Timestamp,
    UserId, UserKind,
};
use plenary_directory::state::{AccountRejection, Applied, Command, IntegrationCommand, Rejection, State};
use schemars::JsonSchema;
use serde::Serialize;
use url::Url;
use uuid::Uuid;

use crate::app::App;
use crate::auth::RecordingLink;
use crate::auth::audit::{Actor, AuditContext};
use crate::auth::credential::{Credential, End};
use crate::auth::join_link::LinkToken;
use crate::auth::playback_link::{Instructor, PlaybackLink};
use crate::auth::recordings::Watcher;
use crate::auth::{User, expiry};
use crate::client_address::ClientAddress;
use crate::features::participants::join::MAX_NAME_LENGTH;
use crate::features::recordings::shares::LINK_PREFIX;
use crate::features::recordings::view::page_url;
use crate::http::origin::Site;
use crate::http::problem::{Code, Problem};
use crate::input::text;

/// How long a join link can be opened by default.
const LINK_LIFETIME: Duration = Duration::from_mins(10);

/// How long an opened join link and a temporary playback link work: a day of classes.
const SESSION_LIFETIME: Duration = Duration::from_hours(12);

/// The maximum size of a return URL in bytes. It is part of the token, which must fit into a header.
const RETURN_URL_MAX: usize = 2_000;

/// The key of an application, which has made the current request.
#[derive(Debug)]
pub(crate) struct Integration {
    pub(crate) key: ApiKey,
    actor: Actor,
}

/// One of an application's users, and how they may join.
#[derive(Debug)]
pub(crate) struct LinkRequest {
    /// The id by which the application knows them.
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) name_source: NameSource,
    pub(crate) role: Role,
    pub(crate) skips_waiting_room: bool,
    /// Ignored unless it is the URL of a web page.
    pub(crate) return_url: Option<String>,
    pub(crate) lifetime: Duration,
}

impl LinkRequest {
    pub(crate) const fn new(id: String, name: String, name_source: NameSource, role: Role) -> Self {
        Self { id, name, name_source, role, skips_waiting_room: true, return_url: None, lifetime: LINK_LIFETIME }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct JoinLink {
    /// The page to open or to embed. It signs in anyone who has it as this user.
    pub(crate) url: String,
    /// The secret of `url`. It works as a user token in this meeting.
    pub(crate) token: String,
    expires_at: Timestamp,
    /// The user's id in attendance, webhooks, exports and erasure.
    user_id: UserId,
    pub(crate) participant_id: ParticipantId,
}

/// The kinds of links to a recording.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Playback<'a> {
    /// For a platform that stores the link. It is temporary unless [`Integration::allows_permanent_links`].
    Permanent,
    Temporary,
    /// Temporary, and also plays a recording that is not published, while this user has access.
    ForHost(&'a UserId),
}

impl Integration {
    /// The caller has proved that the request comes from the key's owner.
    pub(crate) fn new(app: &App, key: &ApiKey, address: ClientAddress) -> Result<Self, Problem> {
        Credential::ApiKey(key).check(&app.directory().read_local(), app.services.clock.now()).map_err(|end| {
            let message = "this key has expired, or its application is disabled: ask an administrator for a new key";
            if end == End::Demotion { end.into() } else { Problem::new(Code::TokenExpired, message) }
        })?;
        if key.user.kind() != UserKind::Integration {
            return Err(application_required());
        }
        Ok(Self { key: key.clone(), actor: Actor { key: Some(key.id), ..Actor::user(&key.into(), address) } })
    }

    pub(crate) const fn audit_context(&self) -> AuditContext<'_> {
        AuditContext { tenant: &self.key.tenant, actor: &self.actor, request: None }
    }

    pub(crate) async fn propose(&self, app: &App, meeting: MeetingId, command: Command) -> Result<Written, Problem> {
        Ok(app.propose(self.audit_context(), Some(meeting), command).await?)
    }

    /// Makes a join link. The caller has checked that the application manages the meeting.
    pub(crate) async fn link(
        &self,
        app: &App,
        site: &Site,
        meeting: MeetingId,
        request: LinkRequest,
    ) -> Result<JoinLink, Problem> {
        let user_id = self.user_for(app, meeting, &request.id)?;
        let name = [&request.name, &request.id].into_iter().map(|one| text::line(one)).find(|one| !one.is_empty());
        let command = IntegrationCommand::Link {
            meeting,
            participant: ParticipantId::from_uuid(Uuid::now_v7()),
            user: user_id.clone(),
            name: name.unwrap_or_default().chars().filter(|one| !one.is_control()).take(MAX_NAME_LENGTH).collect(),
            grant: LinkGrant {
                role: request.role,
                is_guest: request.name_source == NameSource::Guest,
                skips_waiting_room: request.skips_waiting_room,
            },
            has_typed_name: request.name_source == NameSource::Typed
                && app.directory().read_local().cluster_version() >= NameSource::TYPED_SINCE_VERSION,
        };
        let written = self.propose(app, meeting, Command::Integration(command)).await?;
        let Applied::Participants(linked) = written.applied else { return Err(Problem::internal()) };
        let link = LinkToken {
            meeting,
            participant: *linked.first().ok_or_else(Problem::internal)?,
            key: self.key.id,
            revision: written.revision,
            return_url: request.return_url.as_deref().and_then(return_url),
            is_session: false,
            exp: expiry(app.services.clock.now(), request.lifetime),
        };
        let (expires_at, participant_id) = (link.expires_at(), link.participant);
        let token = app.tokens.issue_join_link(&link)?;
        let url = site.link(app, &format!("/m/{meeting}#link={token}"));
        Ok(JoinLink { url, token, expires_at, user_id, participant_id })
    }

    /// A join link for a host of a meeting that may have ended, which opens the page of one of its recordings.
    pub(crate) fn host_url(
        &self,
        app: &App,
        site: &Site,
        recording: &Recording,
        user: &UserId,
    ) -> Result<String, Problem> {
        let (state, meeting) = (app.directory().read_local(), recording.meeting);
        let is_host = |one: &&Participant| one.link.is_some() && Watcher::Participant(one.id).sees_all(&state, meeting);
        let host = state.participant_of(meeting, user).filter(is_host).ok_or_else(|| {
            Problem::new(Code::AccessDenied, "only the hosts of its meeting can edit a recording: ask one of them")
        })?;
        let link = LinkToken {
            meeting,
            participant: host.id,
            key: self.key.id,
            revision: state.revision(),
            return_url: None,
            is_session: false,
            exp: expiry(app.services.clock.now(), LINK_LIFETIME),
        };
        Ok(format!("{}#link={}", page_url(app, site, meeting, recording.id), app.tokens.issue_join_link(&link)?))
    }

    /// The user with the application's `id`, unless they are disabled or blocked.
    fn user_for(&self, app: &App, meeting: MeetingId, id: &str) -> Result<UserId, Problem> {
        let message = "the user's id must have 1 to 200 printable bytes";
        let id = UserId::of_integration_user(&self.key.user, id)
            .ok_or_else(|| Problem::of_field(Code::ValidationFailed, "user_id", "out_of_range", message))?;
        let (state, user) = (app.directory().read_local(), User::new(id, self.key.tenant.clone()));
        if state.is_disabled(&user.tenant, &user.id) || state.is_closed(&user.tenant, &user.id) {
            return Err(AccountRejection::Disabled.into());
        }
        let standing = state.meeting(meeting).map(|meeting| user.standing(&state, meeting));
        if standing.is_some_and(|one| one.with_pseudonyms(|| app.pseudonyms.of_person(&user)).is_blocked()) {
            return Err(Rejection::ParticipantRemoved.into());
        }
        Ok(user.id)
    }

    /// Whether the application's links to recordings can be permanent.
    pub(crate) fn allows_permanent_links(&self, state: &State) -> bool {
        self.key.platform.as_ref().is_some_and(Platform::has_lasting_links)
            || state.has_right(&self.key.tenant, Some(&self.key.user), Right::SharePublicly)
    }

    /// The player's page for a recording of one of the application's meetings.
    pub(crate) fn playback_url(&self, app: &App, site: &Site, recording: &Recording, kind: Playback<'_>) -> String {
        let (state, ApiKey { id: key, tenant, .. }) = (app.directory().read_local(), &self.key);
        let is_permanent = kind == Playback::Permanent && self.allows_permanent_links(&state);
        let exp = (!is_permanent).then(|| expiry(app.services.clock.now(), SESSION_LIFETIME));
        let holder = match kind {
            Playback::ForHost(user) => {
                let (subject, revision) = (state.subject(tenant, user), state.revision());
                Some(Instructor { user: user.clone(), subject, key: *key, revision })
            }
            Playback::Permanent | Playback::Temporary => None,
        };
        let link = PlaybackLink { recording: recording.id, is_host: holder.is_some(), holder, exp };
        let token = app.tokens.issue_playback_link(&link).expect("HMAC signs any claims");
        format!("{}#share={LINK_PREFIX}{token}", page_url(app, site, recording.meeting, recording.id))
    }
}

/// A link to one `route` below a recording, such as its thumbnail, that works while the platform's users may play it.
/// Unlike the player's link, it can be in a page's markup and in logs.
pub(crate) fn preview_url(app: &App, site: &Site, &Recording { meeting, id, .. }: &Recording, route: &str) -> String {
    let watcher = Watcher::Platform { recording: id, is_host: false, holder: None, is_permanent: false };
    let link = RecordingLink { meeting, recording: id, file: route.to_owned(), watcher };
    let key = app.tokens.issue_recording_link_for(&link, app.services.clock.now(), SESSION_LIFETIME);
    site.link(
        app,
        &format!("/api/meeting/{meeting}/recordings/{id}/{route}?key={}", key.expect("HMAC signs any claims")),
    )
}

/// A URL that a page can link to without running a script.
pub(crate) fn return_url(text: &str) -> Option<String> {
    let url = Url::parse(text).ok().filter(|url| matches!(url.scheme(), "http" | "https"))?;
    Some(url.into()).filter(|url: &String| url.len() <= RETURN_URL_MAX)
}

fn application_required() -> Problem {
    let message = "join links need an API key with an application ID (`application`): ask an administrator for one";
    Problem::new(Code::AccessDenied, message)
}
