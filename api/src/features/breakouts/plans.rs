//! `/api/meeting/:meeting_id/planned-groups`: the groups that hosts prepare for the dates of a series.

use std::collections::BTreeSet;
use std::sync::Arc;

use plenary_directory::model::{MeetingId, ParticipantId, Timestamp};
use plenary_directory::state::{
    BREAKOUT_ROOMS_MAX, BreakoutCommand, Command, ContentKind, PLANNED_MEMBERS_MAX, PlannedGroup, State,
};
use schemars::JsonSchema;
use serde::Serialize;

use super::routes::MAX_NAME;
use crate::auth::Action;
use crate::http::body::JsonObject;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::Fields;
use crate::http::participation::ParticipantRequest;
use crate::http::problem::Problem;
use crate::http::response::{ApiResponse, MessageResponse};
use crate::http::revision::Consistency;

#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct PlannedGroupList {
    /// The groups of a date are in the order in which they were sent.
    groups: Vec<PlannedGroupView>,
}

#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "PlannedGroup")]
pub(crate) struct PlannedGroupView {
    /// The start of the occurrence.
    planned_for: Timestamp,
    name: String,
    participants: Vec<ParticipantId>,
}

pub(crate) fn endpoints() -> [Endpoint; 3] {
    const GROUPS: &str = "/api/meeting/{meeting_id}/planned-groups";
    let (manage, prepare) = (Access::Member(Action::ManageBreakoutRooms), Access::Member(Action::UpdateMeeting));
    [
        Endpoint::get(GROUPS, "List the prepared groups", manage, list),
        Endpoint::put(GROUPS, "Prepare the groups of a date", prepare, plan)
            .body(read_plan)
            .description("Replaces the groups of that date. An empty list deletes them."),
        Endpoint::post("/api/meeting/{meeting_id}/planned-groups/use", "Use the groups of a date", manage, use_plan)
            .body(read_date)
            .description("Replaces the breakout rooms, which must be closed, and assigns the groups' people to them."),
    ]
}

async fn list(request: ParticipantRequest, consistency: Consistency) -> Result<ApiResponse<PlannedGroupList>, Problem> {
    let state = request.check_read(consistency, ContentKind::PlannedGroups.readers()).await?;
    Ok(ApiResponse::new(state.revision(), list_of(&state, request.id)))
}

fn list_of(state: &State, meeting: MeetingId) -> PlannedGroupList {
    let view = |(date, group): (Timestamp, &PlannedGroup)| PlannedGroupView {
        planned_for: state.moved_start(meeting, date),
        name: group.name.clone(),
        participants: group.members.clone(),
    };
    PlannedGroupList { groups: state.planned_groups(meeting).map(view).collect() }
}

async fn plan(request: ParticipantRequest, body: JsonObject) -> Result<MessageResponse, Problem> {
    let (date, groups) = body.read(read_plan)?;
    let date = request.check(Action::UpdateMeeting).await?.ruled_start(request.id, date);
    let command = Command::Breakout(BreakoutCommand::Plan { meeting: request.id, date, groups });
    let (_, written) = request.write(Action::UpdateMeeting, command).await?;
    Ok(MessageResponse::new(written.revision, "Groups saved"))
}

async fn use_plan(request: ParticipantRequest, body: JsonObject) -> Result<MessageResponse, Problem> {
    let date = body.read(read_date)?;
    let date = request.check(Action::ManageBreakoutRooms).await?.ruled_start(request.id, date);
    let command = Command::Breakout(BreakoutCommand::UsePlan { meeting: request.id, date });
    let (_, written) = request.write(Action::ManageBreakoutRooms, command).await?;
    Ok(MessageResponse::new(written.revision, "Breakout rooms created"))
}

fn read_date(fields: &mut Fields<'_>) -> Option<Timestamp> {
    fields.about("planned_for", "The start of the occurrence.");
    let date = fields.time("planned_for");
    fields.require("planned_for", date)
}

fn read_plan(fields: &mut Fields<'_>) -> Option<(Timestamp, Vec<Arc<PlannedGroup>>)> {
    fields.about("groups", "The groups, each of which becomes a breakout room.");
    let date = read_date(fields);
    let groups =
        fields.list("groups", BREAKOUT_ROOMS_MAX, |fields, path, item| fields.nested(path, item, read_group).flatten());
    let members: Vec<&ParticipantId> = groups.iter().flatten().flat_map(|group| &group.members).collect();
    if members.len() > PLANNED_MEMBERS_MAX {
        let message =
            format!("`groups` can have at most {PLANNED_MEMBERS_MAX} people: assign the others during the call");
        fields.add_error("groups", "out_of_range", message);
    } else if members.iter().collect::<BTreeSet<_>>().len() < members.len() {
        fields.add_error("groups", "duplicate", "a participant is listed twice: put each into one group");
    }
    let groups = fields.require("groups", groups);
    date.zip(groups)
}

fn read_group(fields: &mut Fields<'_>) -> Option<Arc<PlannedGroup>> {
    fields.about("name", "The name of the room.");
    fields.about("participants", "Ids from `GET …/participants`. `POST …/participants` gives an invitee one.");
    let name = fields.text("name", 1..=MAX_NAME);
    let members = fields.ids("participants", PLANNED_MEMBERS_MAX, "participant").unwrap_or_default();
    Some(Arc::new(PlannedGroup { name: fields.require("name", name)?, members }))
}
