//! Opens and finds an application's rooms by name.

use std::collections::BTreeMap;
use std::sync::Arc;

use plenary_directory::model::{BreakoutPermissions, Features, FileId, MeetingId, Permission, RecordingAccess, RoomId};
use plenary_directory::state::{Command, NewMeeting, PlatformCommand, RoomSettings, State};
use plenary_input::text;
use uuid::Uuid;

use crate::app::App;
use crate::features::integrations::Integration;
use crate::features::meetings::draft::MAX_PARTICIPANTS;
use crate::http::problem::Problem;

/// Longer titles are cut to this many characters, since the person who joins can't correct them.
const TITLE_LENGTH: usize = 200;

/// The running meeting of a room.
pub(crate) fn running(state: &State, integration: &Integration, name: &str) -> Option<MeetingId> {
    state.open_room(&integration.key.tenant, &integration.key.user, name)
}

/// All meetings of a room, including ended and archived ones, oldest first.
pub(crate) fn meetings(state: &State, integration: &Integration, name: &str) -> std::vec::IntoIter<MeetingId> {
    state.room_meetings(&integration.key.tenant, &integration.key.user, Some(name)).into_iter()
}

/// The name of the room for a user who comes from `context`, such as a course. A room belongs to the first context that
/// is seen once it has a meeting. Each other context gets a room of its own.
pub(crate) async fn of_context(
    app: &App,
    state: &State,
    Integration { key, .. }: &Integration,
    name: &str,
    context: Option<&str>,
) -> Result<String, Problem> {
    let Some(context) = context.filter(|_| state.stores_room_contexts()) else { return Ok(name.to_owned()) };
    let own = format!("{name}-{context}");
    // The other context's room may have become empty since.
    if state.first_room_meeting(&key.tenant, &key.user, &own).is_some() {
        return Ok(own);
    }
    let Some((meeting, first)) = state.first_room_meeting(&key.tenant, &key.user, name) else {
        return Ok(name.to_owned());
    };
    let mut owner = first.context.clone();
    if owner.is_none() {
        let command = PlatformCommand::ClaimRoom { meeting, context: context.to_owned() };
        let written = app.directory().propose(None, Command::Platform(command)).await?;
        let state = app.directory().read_at_least(written.revision).await?;
        owner = state.platform_meeting(meeting).and_then(|one| one.context.clone());
    }
    Ok(if owner.as_deref() == Some(context) { name.to_owned() } else { own })
}

/// The running meeting of a context's room, which is created with the default settings if there is none.
pub(crate) async fn open(
    app: &App,
    integration: &Integration,
    name: &str,
    context: Option<&str>,
    title: &str,
) -> Result<MeetingId, Problem> {
    let meeting = open_named(app, integration, name, title).await?;
    // A room's first meeting is claimed only now, and another context may have been quicker.
    let own = of_context(app, &app.directory().read_local(), integration, name, context).await?;
    if own == name { Ok(meeting) } else { open_named(app, integration, &own, title).await }
}

async fn open_named(app: &App, integration: &Integration, name: &str, title: &str) -> Result<MeetingId, Problem> {
    if let Some(meeting) = running(&*app.directory().read_linearizable().await?, integration, name) {
        return Ok(meeting);
    }
    Opening::new(app, integration, title).propose(app, integration, name).await
}

/// The settings with which a room is opened.
pub(crate) struct Opening {
    pub(crate) meeting: NewMeeting,
    pub(crate) settings: RoomSettings,
    pub(crate) metadata: BTreeMap<String, String>,
    pub(crate) documents: Vec<(FileId, String)>,
    pub(crate) downloadable: Vec<FileId>,
}

impl Opening {
    /// The defaults, within those of the tenant's policy. A looser setting may be rejected.
    pub(crate) fn new(app: &App, Integration { key, .. }: &Integration, title: &str) -> Self {
        let (id, room) = (MeetingId::from_uuid(app.codes.unused_id()), RoomId::from_uuid(Uuid::now_v7()));
        let title = text::line(if text::is_blank(title) { "Meeting" } else { title });
        let title: String = title.chars().filter(|letter| !letter.is_control()).take(TITLE_LENGTH).collect();
        let state = app.directory().read_local();
        let meeting = NewMeeting {
            max_participants: MAX_PARTICIPANTS,
            features: Features { breakout_rooms_enabled: true, ..Features::default() },
            // The platform vouches for the names.
            denied: [Permission::Rename].into(),
            recording_access: RecordingAccess::Play,
            // Older nodes can't read this setting.
            breakout_permissions: if state.cluster_version() >= 6 {
                BreakoutPermissions::ALL
            } else {
                BreakoutPermissions::default()
            },
            ..NewMeeting::new(id, room, key.tenant.clone(), key.user.clone(), title)
        };
        let meeting = state.with_meeting_defaults(meeting);
        let (settings, metadata, documents, downloadable) = Default::default();
        Self { meeting, settings, metadata, documents, downloadable }
    }

    /// Returns the room's running meeting. That is another one if a concurrent request has opened the room first.
    pub(crate) async fn propose(self, app: &App, integration: &Integration, name: &str) -> Result<MeetingId, Problem> {
        let Self { meeting, settings, metadata, documents, downloadable } = self;
        let (id, meeting, settings) = (meeting.id, Arc::new(meeting), Arc::new(settings));
        let command =
            PlatformCommand::Open { room: name.to_owned(), meeting, settings, metadata, documents, downloadable };
        match integration.propose(app, id, Command::Platform(command)).await {
            Ok(_) => Ok(id),
            Err(problem) => running(&*app.directory().read_linearizable().await?, integration, name).ok_or(problem),
        }
    }
}
