//! `GET /api/streams`: what a tenant is broadcasting. Its quota keeps the list short.

use plenary_directory::model::{MeetingId, Timestamp, UserId};
use plenary_directory::state::{State, Stream, StreamId};
use schemars::JsonSchema;
use serde::Serialize;

use crate::app::App;
use crate::features::accounts::names::display_name;
use crate::http::caller::Admin;
use crate::http::problem::Problem;
use crate::http::response::ApiResponse;
use crate::http::revision::Consistency;

/// A running stream, without its watch link and stream keys.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct ListedStream {
    id: StreamId,
    meeting_id: MeetingId,
    meeting_name: String,
    started_at: Timestamp,
    /// `null` for an anonymous guest.
    started_by: Option<UserId>,
    started_by_name: Option<String>,
    /// Whether the meeting has a watch link.
    has_link: bool,
    /// The RTMP servers.
    targets: Vec<String>,
}

impl ListedStream {
    fn new(state: &State, stream: &Stream) -> Self {
        Self {
            id: stream.id,
            meeting_id: stream.meeting,
            meeting_name: state.meeting(stream.meeting).map(|one| one.name.clone()).unwrap_or_default(),
            started_at: stream.started_at,
            started_by: stream.starter.clone(),
            started_by_name: stream.starter.as_ref().and_then(|user| display_name(state, &stream.tenant, user)),
            has_link: state.watch_link(stream.meeting).is_some(),
            targets: stream.targets.iter().map(|one| one.destination.server.clone()).collect(),
        }
    }
}

pub(super) async fn list(
    app: App,
    Admin(admin): Admin,
    consistency: Consistency,
) -> Result<ApiResponse<Vec<ListedStream>>, Problem> {
    let state = consistency.state(&app).await?;
    let own = state.streams().filter(|one| one.tenant == admin.tenant);
    Ok(ApiResponse::new(state.revision(), own.map(|one| ListedStream::new(&state, one)).collect()))
}
