//! `…/join-links` and `…/link-session`: an application makes a link, and its user's page opens it.

use std::time::Duration;

use plenary_directory::model::{NameSource, ParticipantId, Role, Timestamp};
use schemars::JsonSchema;
use serde::Serialize;

use super::{
    Integration, JoinLink, LINK_LIFETIME, LinkRequest, RETURN_URL_MAX, SESSION_LIFETIME, application_required,
    return_url,
};
use crate::app::App;
use crate::auth::{Action, expiry};
use crate::client_address::ClientAddress;
use crate::features::participants::join::MAX_NAME_LENGTH;
use crate::features::participants::routes::ROLES;
use crate::http::access::{Member, check};
use crate::http::body::JsonObject;
use crate::http::caller::MeetingPath;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::{Fields, Protective};
use crate::http::link_token::LinkedCaller;
use crate::http::origin::Site;
use crate::http::problem::Problem;
use crate::http::response::{ApiResponse, Created};

/// The longest lifetime of a link, in seconds.
const EXPIRES_IN_MAX: u64 = 24 * 3_600;

const CREATE: &str = "Needs an API key with `application`. The user needs no account, password or invitation, and \
    skips the waiting room. All links for one `user_id` lead to the same participant.";

const OPEN: &str = "Send the link's `token` as the bearer token. The result replaces it for 12 hours, and can't be \
    extended. The web client does this when it opens the link.";

#[derive(Debug, Serialize, JsonSchema)]
struct LinkSession {
    /// A user token for this meeting.
    token: String,
    expires_at: Timestamp,
    name: String,
    participant_id: ParticipantId,
    return_url: Option<String>,
}

pub(crate) fn endpoints() -> [Endpoint; 2] {
    const LINKS: &str = "/api/meeting/{meeting_id}/join-links";
    const SESSION: &str = "/api/meeting/{meeting_id}/link-session";
    [
        Endpoint::post(LINKS, "Create a join link", Access::Member(Action::InvitePeople), create)
            .body(read_link)
            .description(CREATE),
        Endpoint::post(SESSION, "Open a join link", Access::Custom(Action::ViewMeeting), open).description(OPEN),
    ]
}

async fn create(
    app: App,
    MeetingPath(id): MeetingPath,
    Member(user): Member,
    address: ClientAddress,
    site: Site,
    body: JsonObject,
) -> Result<Created<ApiResponse<JoinLink>>, Problem> {
    let state = app.directory().read_local();
    let key = user.audit_context().actor.key.and_then(|key| state.key(key)).ok_or_else(application_required)?;
    let (integration, request) = (Integration::new(&app, key, address)?, body.read(read_link)?);
    if request.role.can_moderate() {
        check(&app, id, &user, Action::AssignRoles).await?;
    }
    let link = integration.link(&app, &site, id, request).await?;
    Ok(Created(ApiResponse::new(app.directory().read_local().revision(), link).with_message("Join link created")))
}

async fn open(
    app: App,
    _: MeetingPath,
    LinkedCaller(mut link, user): LinkedCaller,
) -> Result<ApiResponse<LinkSession>, Problem> {
    if !link.is_session {
        (link.is_session, link.exp) = (true, expiry(app.services.clock.now(), SESSION_LIFETIME));
    }
    let session = LinkSession {
        token: app.tokens.issue_join_link(&link)?,
        expires_at: link.expires_at(),
        name: user.name.unwrap_or_default(),
        participant_id: link.participant,
        return_url: link.return_url,
    };
    Ok(ApiResponse::new(app.directory().read_local().revision(), session))
}

fn read_link(fields: &mut Fields<'_>) -> Option<LinkRequest> {
    fields.about("user_id", "The user's id in your application. It never matches a user of another one.");
    fields.about("name", "The name under which they join.");
    fields.about("role", "Their role in the meeting. Default: `attendee`.");
    fields.about("expires_in", "For how many seconds the link can be opened. Default: 600.");
    fields.about("return_url", "The page that they are offered after leaving.");
    let (id, name) = (fields.foreign_id("user_id", 1..=200), fields.text("name", 1..=MAX_NAME_LENGTH));
    let role = fields.choice("role", &ROLES).unwrap_or(Role::Attendee);
    let expires_in = Protective::always("expires_in").hints("expire expires expiry expiration ttl");
    let seconds = fields.protective(expires_in, |fields, name| fields.integer(name, 1..=EXPIRES_IN_MAX));
    let url = fields.text("return_url", 1..=RETURN_URL_MAX);
    if url.as_deref().is_some_and(|url| return_url(url).is_none()) {
        let message =
            format!("`return_url` must begin with https:// or http://, and have at most {RETURN_URL_MAX} bytes");
        fields.add_error("return_url", "malformed", message);
    }
    let (id, name) = (fields.require("user_id", id), fields.require("name", name));
    let lifetime = seconds.map_or(LINK_LIFETIME, Duration::from_secs);
    Some(LinkRequest { return_url: url, lifetime, ..LinkRequest::new(id?, name?, NameSource::Application, role) })
}
