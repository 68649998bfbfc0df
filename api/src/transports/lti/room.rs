//! What the page of a room shows and does.

use std::cmp::Reverse;
use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use plenary_directory::model::{
    NameSource, Recording, RecordingAccess, RecordingId, RecordingStatus, Role, TenantId, Timestamp, UserId,
};
use plenary_directory::state::{Command, Need, RecordingRejection, ShareCommand, State};
use serde::Serialize;

use super::{ROOM_PAGE, registration};
use crate::app::App;
use crate::archives::IfUnreadable;
use crate::auth::credential::Credential;
use crate::auth::lti::{Launch, LtiToken};
use crate::client_address::ClientAddress;
use crate::features::integrations::{Integration, LinkRequest, Playback};
use crate::features::participants::join::MAX_NAME_LENGTH;
use crate::features::platforms::rooms;
use crate::http::body::JsonObject;
use crate::http::caller::{bearer_token, count_anonymous, count_request};
use crate::http::fields::Fields;
use crate::http::origin::Site;
use crate::http::problem::{Code, Problem};
use crate::http::response::{ApiResponse, MessageResponse};
use crate::http::revision::Consistency;

/// The bearer of a launch's token, whose registration is still valid.
pub(super) struct Visitor {
    /// Its `room` is that of the visitor's course.
    launch: Launch,
    user: UserId,
    integration: Integration,
    state: Arc<State>,
}

#[derive(Serialize)]
pub(super) struct RoomView {
    campus_id: TenantId,
    title: Option<String>,
    /// Without one, the page asks for it.
    name: Option<String>,
    is_instructor: bool,
    /// The roles that the platform has sent for somebody who can't start the meeting.
    roles: Vec<String>,
    /// Leads back to the course.
    return_url: Option<String>,
    is_running: bool,
    /// The newest first.
    recordings: Vec<RecordingView>,
}

#[derive(Serialize)]
struct RecordingView {
    id: RecordingId,
    title: Option<String>,
    started_at: Timestamp,
    duration_seconds: u64,
    breakout_room: Option<String>,
    published: bool,
    url: String,
}

#[derive(Serialize)]
pub(super) struct Running {
    is_running: bool,
}

#[derive(Serialize)]
pub(super) struct Link {
    url: String,
}

/// Charges a request to the user, since a whole lecture may share an address.
pub(super) fn count(app: &App, launch: &Launch, parts: &Parts) -> Result<(), Problem> {
    count_request(app, &format!("lti {} {}", launch.key, launch.user), parts)
}

impl FromRequestParts<App> for Visitor {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let Ok(client) = ClientAddress::from_request_parts(parts, app).await;
        let Some(LtiToken::Launch(launch)) = bearer_token(parts)?.and_then(|token| app.tokens.verify_lti(token)) else {
            count_anonymous(app, client)?;
            let message = "this tab has no launch, because it has expired, the page was opened directly, or the browser \
                blocks this site's storage: open the activity again";
            return Err(Problem::new(Code::InvalidToken, message));
        };
        count(app, &launch, parts)?;
        let consistency = if parts.method.is_safe() { Consistency::Local } else { Consistency::Linearizable };
        let state = consistency.state(app).await?;
        let integration = Integration::new(app, registration::by_key(&state, launch.key)?.0, client)?;
        let user = UserId::of_integration_user(&integration.key.user, &launch.user).ok_or_else(|| {
            Problem::new(Code::SignInFailed, "the platform's id for you is not printable: tell your administrator")
        })?;
        Credential::LtiPage(&launch, &integration.key.tenant, &user).check(&state, app.services.clock.now())?;
        let room = rooms::of_context(app, &state, &integration, &launch.room, launch.context.as_deref()).await?;
        Ok(Self { launch: Launch { room, ..launch }, user, integration, state })
    }
}

impl Visitor {
    /// The room's playable recordings, also of archived meetings.
    fn recordings(&self) -> impl Iterator<Item = &Recording> {
        let meetings = rooms::meetings(&self.state, &self.integration, &self.launch.room);
        meetings.flat_map(|meeting| self.state.recordings(meeting)).filter(|one| one.status == RecordingStatus::Ready)
    }

    fn managed_recording(&self, id: &str) -> Result<&Recording, Problem> {
        if !self.launch.is_instructor {
            return Err(Problem::new(
                Code::AccessDenied,
                "only instructors can publish and edit recordings: ask one of them",
            ));
        }
        Ok(self.recordings().find(|one| one.id.to_string() == id).ok_or(RecordingRejection::NotFound)?)
    }

    /// `None` if the visitor may not see the recording.
    fn view(&self, app: &App, site: &Site, recording: &Recording) -> Option<RecordingView> {
        let meeting = self.state.listed_meeting(recording.meeting)?;
        // What a group has said in its breakout room is not for the whole course.
        let published = recording.room.is_none() && !self.state.is_withheld(recording, &meeting);
        let playback = if self.launch.is_instructor { Playback::ForHost(&self.user) } else { Playback::Temporary };
        (published || self.launch.is_instructor).then(|| RecordingView {
            id: recording.id,
            title: recording.title().map(str::to_owned),
            started_at: recording.started_at,
            duration_seconds: recording.duration_without(&recording.all_cuts()) / 1000,
            breakout_room: recording.room.map(|_| recording.room_name.clone()),
            published,
            url: self.integration.playback_url(app, site, recording, playback),
        })
    }
}

/// `GET /lti/room`.
pub(super) async fn read(app: App, site: Site, visitor: Visitor) -> ApiResponse<RoomView> {
    let mut recordings: Vec<_> = visitor.recordings().filter_map(|one| visitor.view(&app, &site, one)).collect();
    recordings.sort_by_key(|one| Reverse(one.started_at));
    let Visitor {
        launch: Launch { room, title, name, is_instructor, roles, return_url, .. }, integration, state, ..
    } = visitor;
    let (campus_id, is_running) =
        (integration.key.tenant.clone(), rooms::running(&state, &integration, &room).is_some());
    ApiResponse::new(
        state.revision(),
        RoomView { campus_id, title, name, is_instructor, roles, return_url, is_running, recordings },
    )
}

/// `GET /lti/running`. A whole lecture polls this, so it must stay cheap.
pub(super) async fn is_running(Visitor { launch, integration, state, .. }: Visitor) -> ApiResponse<Running> {
    ApiResponse::new(
        state.revision(),
        Running { is_running: rooms::running(&state, &integration, &launch.room).is_some() },
    )
}

/// `POST /lti/join`. An instructor opens the meeting if it is not running.
pub(super) async fn join(
    app: App,
    site: Site,
    Visitor { launch, integration, state, .. }: Visitor,
    body: JsonObject,
) -> Result<ApiResponse<Link>, Problem> {
    let source = if launch.name.is_some() { NameSource::Application } else { NameSource::Typed };
    let name = body.read(|fields| {
        let typed = fields.text("name", 1..=MAX_NAME_LENGTH);
        fields.require("name", launch.name.or(typed))
    })?;
    let (meeting, role) = if launch.is_instructor {
        let (title, context) = (launch.title.unwrap_or_default(), launch.context.as_deref());
        (rooms::open(&app, &integration, &launch.room, context, &title).await?, Role::Host)
    } else {
        let not_started = || Problem::new(Code::MeetingNotLive, "the meeting has not started: wait for an instructor");
        (rooms::running(&state, &integration, &launch.room).ok_or_else(not_started)?, Role::Attendee)
    };
    let request = LinkRequest {
        return_url: Some(site.link(&app, ROOM_PAGE)),
        ..LinkRequest::new(launch.user, name, source, role)
    };
    Ok(ApiResponse::without_revision(Link { url: integration.link(&app, &site, meeting, request).await?.url }))
}

/// `POST /lti/publish`.
pub(super) async fn publish(app: App, visitor: Visitor, body: JsonObject) -> Result<MessageResponse, Problem> {
    let (id, published) = body.read(|fields| {
        let (id, published) = (read_recording(fields), fields.boolean("published"));
        id.zip(fields.require("published", published))
    })?;
    let found = Some(visitor.managed_recording(&id)?).filter(|one| one.room.is_none());
    let &Recording { id: recording, meeting, .. } = found.ok_or(RecordingRejection::NotFound)?;
    let access = if published { RecordingAccess::Play } else { RecordingAccess::Hosts };
    let command = Command::Share(ShareCommand::SetAccess { meeting, recording, access });
    let revision = visitor.integration.propose(&app, meeting, command).await?.revision;
    Ok(MessageResponse::new(revision, "Access to the recording changed"))
}

/// `POST /lti/edit`. A playback link can't change a recording, since it may be passed on.
pub(super) async fn edit(
    app: App,
    site: Site,
    visitor: Visitor,
    body: JsonObject,
) -> Result<ApiResponse<Link>, Problem> {
    let id = body.read(read_recording)?;
    let recording = visitor.managed_recording(&id)?;
    let url = async { visitor.integration.host_url(&app, &site, recording, &visitor.user) };
    let url = app.archives.about(recording.meeting, Need::Nothing, IfUnreadable::Fail, url).await??;
    Ok(ApiResponse::without_revision(Link { url }))
}

fn read_recording(fields: &mut Fields<'_>) -> Option<String> {
    let id = fields.text("recording_id", 1..=100);
    fields.require("recording_id", id)
}
