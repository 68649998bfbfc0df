//! `/api/meeting/:meeting_id/breakout-rooms`: smaller groups within a meeting.

use std::collections::BTreeSet;
use std::sync::Arc;

use plenary_directory::model::{BreakoutRoom, MeetingId, ParticipantId, RoomId, RoomVisit};
use plenary_directory::state::{
    Applied, BREAKOUT_ROOMS_MAX, BreakoutCommand, BreakoutPatch, BreakoutRejection, Command, ContentKind, State,
};
use uuid::Uuid;

use super::view::{BreakoutRoomList, BreakoutVisit, BreakoutVisitList};
use crate::auth::Action;
use crate::features::moderation::routes::read_participant_ids;
use crate::http::body::JsonObject;
use crate::http::caller::{IdInMeeting, ParticipantPath};
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::Fields;
use crate::http::file::{FileFormat, read_format};
use crate::http::participation::ParticipantRequest;
use crate::http::problem::{Code, Problem};
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, Created, FileResponse};
use crate::http::revision::Consistency;
use crate::http::spreadsheet::{Dialect, mark, optional};
use crate::http::streamed::{self, Parts, parts};

/// The maximum length of a room's name in characters.
pub(super) const MAX_NAME: usize = 60;

/// The maximum time until open rooms close automatically: one day.
const MAX_SECONDS: u64 = 86_400;

/// The largest integer that a JSON number represents exactly in all languages.
const MAX_SEED: u64 = (1 << 53) - 1;

type Rooms = ApiResponse<BreakoutRoomList>;

pub(crate) fn endpoints() -> [Endpoint; 12] {
    const ROOMS: &str = "/api/meeting/{meeting_id}/breakout-rooms";
    const ROOM: &str = "/api/meeting/{meeting_id}/breakout-rooms/{room_id}";
    const HELP: &str = "/api/meeting/{meeting_id}/participants/{participant_id}/help";
    let (take_part, manage) = (Access::Member(Action::TakePart), Access::Member(Action::ManageBreakoutRooms));
    [
        Endpoint::get(ROOMS, "List breakout rooms", take_part, list).description(
            "Includes the participants in each room. Hosts and co-hosts also see the participants who are \
                assigned to a room but are not in it.",
        ),
        Endpoint::post(ROOMS, "Create breakout rooms", manage, create).body(read_new).description(
            "Requires the feature `breakout_rooms_enabled`. Rooms can be created before the meeting starts. \
                Participants move into them when they are opened.",
        ),
        Endpoint::patch(ROOMS, "Open, close or configure breakout rooms", manage, update).body(read_patch).description(
            "`open` moves everyone to their assigned room, or back to the main room. All participants see the \
                time left until the rooms close. To extend it, send `closes_in_seconds` again.",
        ),
        Endpoint::delete(ROOMS, "Delete all breakout rooms", manage, delete_all)
            .description("Their participants return to the main room. Their chats are kept with the meeting's chat."),
        Endpoint::get(
            "/api/meeting/{meeting_id}/breakout-rooms/export",
            "Export breakout room visits",
            Access::Member(Action::ManageStoredData),
            export,
        )
        .query(read_format)
        .media_types(crate::http::file::MEDIA_TYPES)
        .description("The last 100 visits of each participant, including visits to deleted rooms."),
        Endpoint::patch(ROOM, "Rename a breakout room", manage, rename).body(read_name),
        Endpoint::delete(ROOM, "Delete a breakout room", manage, delete_one),
        Endpoint::post(
            "/api/meeting/{meeting_id}/breakout-rooms/assign",
            "Assign people to a breakout room",
            manage,
            assign,
        )
        .body(read_assignment)
        .description("If the rooms are open, connected participants move immediately."),
        Endpoint::post(
            "/api/meeting/{meeting_id}/breakout-rooms/distribute",
            "Assign people to breakout rooms at random",
            manage,
            distribute,
        )
        .body(read_distribution)
        .description(
            "Distributes participants evenly, excluding hosts and co-hosts. Before the meeting, this assigns \
                all invited people. During the meeting, it assigns all connected participants.",
        ),
        Endpoint::post("/api/meeting/{meeting_id}/breakout-rooms/enter", "Enter a breakout room", take_part, enter)
            .body(read_room)
            .description(
                "Hosts and co-hosts can enter any room. For other participants, `participants_choose` and \
                    `participants_may_return` apply. Requires an open session on `/ws`, which continues in the new \
                    room.",
            ),
        Endpoint::put(HELP, "Ask for help in a breakout room", take_part, ask_for_help).description(
            "Participants can ask only for themselves. The request ends when a host enters the room or the \
                participant leaves it.",
        ),
        Endpoint::delete(HELP, "Withdraw a request for help", take_part, withdraw_help)
            .description("Hosts and co-hosts can withdraw every request, other participants only their own."),
    ]
}

async fn list(request: ParticipantRequest, consistency: Consistency) -> Result<Rooms, Problem> {
    let state = request.check_read(consistency, Action::TakePart).await?;
    Ok(respond(&request, &state, state.revision()))
}

async fn create(request: ParticipantRequest, body: JsonObject) -> Result<Created<Rooms>, Problem> {
    let new = body.read(read_new)?;
    let state = request.check(Action::ManageBreakoutRooms).await?;
    let names = match new {
        NewRooms::Named(names) => names,
        NewRooms::Count(count) => {
            let rooms = state.breakouts(request.id).map_or(&[][..], |breakouts| &breakouts.rooms);
            // Skip names that are in use: after a room is deleted, the next number may already be taken.
            let is_free = |name: &String| rooms.iter().all(|room| room.name != *name);
            (rooms.len() + 1..).map(|number| format!("Room {number}")).filter(is_free).take(count).collect()
        }
    };
    let room = |name| BreakoutRoom { id: RoomId::from_uuid(Uuid::now_v7()), name };
    let rooms: Vec<BreakoutRoom> = names.into_iter().map(room).collect();
    let message = counted(rooms.len(), "room", "created");
    let (_, response) = propose(&request, BreakoutCommand::Create { meeting: request.id, rooms }).await?;
    Ok(Created(response.with_message(message)))
}

async fn update(request: ParticipantRequest, body: JsonObject) -> Result<Rooms, Problem> {
    let patch = body.read_update(read_patch)?;
    request.check(Action::ManageBreakoutRooms).await?;
    let message = match patch.open {
        Some(true) => "Breakout rooms opened",
        Some(false) => "Breakout rooms closed",
        None => "Breakout rooms updated",
    };
    let (_, response) = propose(&request, BreakoutCommand::Update { meeting: request.id, patch }).await?;
    Ok(response.with_message(message))
}

async fn delete_all(request: ParticipantRequest) -> Result<Rooms, Problem> {
    delete(request, None, "Breakout rooms deleted").await
}

async fn delete_one(IdInMeeting(id): IdInMeeting<RoomId>, request: ParticipantRequest) -> Result<Rooms, Problem> {
    delete(request, Some(id.ok_or(BreakoutRejection::NotFound)?), "Breakout room deleted").await
}

async fn delete(request: ParticipantRequest, room: Option<RoomId>, message: &str) -> Result<Rooms, Problem> {
    request.check(Action::ManageBreakoutRooms).await?;
    let (_, response) = propose(&request, BreakoutCommand::Delete { meeting: request.id, room }).await?;
    Ok(response.with_message(message))
}

async fn rename(
    IdInMeeting(id): IdInMeeting<RoomId>,
    request: ParticipantRequest,
    body: JsonObject,
) -> Result<Rooms, Problem> {
    let name = body.read(read_name)?;
    request.check(Action::ManageBreakoutRooms).await?;
    let (meeting, room) = (request.id, id.ok_or(BreakoutRejection::NotFound)?);
    let (_, response) = propose(&request, BreakoutCommand::Rename { meeting, room, name }).await?;
    Ok(response.with_message("Breakout room renamed"))
}

async fn assign(request: ParticipantRequest, body: JsonObject) -> Result<Rooms, Problem> {
    let (participants, room) = body.read(read_assignment)?;
    request.check(Action::ManageBreakoutRooms).await?;
    propose_assignment(&request, BreakoutCommand::Assign { meeting: request.id, participants, room }).await
}

async fn distribute(request: ParticipantRequest, body: JsonObject) -> Result<Rooms, Problem> {
    let (seed, everyone) = body.read(read_distribution)?;
    request.check(Action::ManageBreakoutRooms).await?;
    let (_, random) = Uuid::now_v7().as_u64_pair();
    let seed = seed.unwrap_or(random);
    propose_assignment(&request, BreakoutCommand::Distribute { meeting: request.id, seed, everyone }).await
}

async fn propose_assignment(request: &ParticipantRequest, command: BreakoutCommand) -> Result<Rooms, Problem> {
    let (applied, response) = propose(request, command).await?;
    let Applied::Participants(changed) = applied else { return Err(Problem::internal()) };
    Ok(response.with_message(counted(changed.len(), "participant", "assigned")))
}

async fn enter(request: ParticipantRequest, body: JsonObject) -> Result<Rooms, Problem> {
    let room = body.read(read_room)?;
    let state = request.check(Action::TakePart).await?;
    let participant = request.participant(&state).ok_or_else(|| request.not_connected())?.id;
    let entered = propose(&request, BreakoutCommand::Enter { meeting: request.id, participant, room }).await;
    let no_return = "participants can't return to the main room: ask a host to move you, or to set \
        `participants_may_return`";
    let cause = || room.is_none().then(|| no_return.to_owned());
    let (_, response) = entered.map_err(|problem| problem.with_cause(BreakoutRejection::NotAllowed, cause))?;
    Ok(response.with_message(if room.is_some() { "Breakout room entered" } else { "Returned to the main room" }))
}

async fn ask_for_help(path: ParticipantPath, request: ParticipantRequest) -> Result<Rooms, Problem> {
    let ParticipantPath(_, participant) = path;
    let state = request.check(Action::TakePart).await?;
    if request.participant(&state).is_none_or(|me| me.id != participant) {
        return Err(Problem::new(Code::AccessDenied, "participants can ask for help only for themselves"));
    }
    set_help(request, participant, true, "Help requested").await
}

async fn withdraw_help(path: ParticipantPath, request: ParticipantRequest) -> Result<Rooms, Problem> {
    let ParticipantPath(_, participant) = path;
    let state = request.check(Action::TakePart).await?;
    if request.participant(&state).is_none_or(|me| me.id != participant) {
        request.check(Action::ManageBreakoutRooms).await?;
    }
    set_help(request, participant, false, "Request for help withdrawn").await
}

async fn set_help(
    request: ParticipantRequest,
    participant: ParticipantId,
    asks: bool,
    message: &str,
) -> Result<Rooms, Problem> {
    let command = BreakoutCommand::AskForHelp { meeting: request.id, participant, asks };
    let (_, response) = propose(&request, command).await?;
    Ok(response.with_message(message))
}

async fn export(
    request: ParticipantRequest,
    consistency: Consistency,
    query: Parameters,
) -> Result<FileResponse<ApiResponse<BreakoutVisitList>>, Problem> {
    let (format, dialect) = parameters(query, read_format)?;
    let state = request.check_read(consistency, ContentKind::Stays.readers()).await?;
    let (revision, meeting) = (state.revision(), request.id);
    let write = move || write_visits(state, meeting, format, dialect);
    Ok(format.response("breakout-rooms", revision, streamed::export(&request.app, meeting, write).await?))
}

/// Writes all room visits, ordered by participant and time.
fn write_visits(state: Arc<State>, meeting: MeetingId, format: FileFormat, dialect: Dialect) -> Parts {
    let visitors: BTreeSet<ParticipantId> = state.room_visits(meeting).map(|(id, _)| id).collect();
    let visits = visitors.into_iter().flat_map(move |id| {
        let name = optional(state.participant(meeting, id).map(|one| &one.name));
        let unverified = state.is_unverified(meeting, id);
        state.room_visits_of(meeting, id).map(|visit| (id, name.clone(), unverified, visit.clone())).collect::<Vec<_>>()
    });
    if format == FileFormat::Json {
        let visits =
            visits.map(|(id, person, unverified, RoomVisit { room, name, entered_at, left_at })| BreakoutVisit {
                participant_id: id,
                participant_name: person,
                unverified,
                room_id: room,
                room_name: name,
                entered_at,
                left_at,
            });
        return streamed::sorted_json_list(|visits| BreakoutVisitList { visits }, visits).success().into_parts();
    }
    let rows = visits.map(move |(id, person, unverified, RoomVisit { room, name, entered_at, left_at })| {
        let left_at = optional(left_at.map(|at| dialect.time(at)));
        [person, name, dialect.time(entered_at), left_at, id.to_string(), room.to_string(), mark(unverified)]
    });
    let header = ["participant", "room", "entered_at", "left_at", "participant_id", "room_id", "guest"];
    parts(dialect.extended_table(header, rows))
}

/// Proposes a command, and returns the updated rooms.
async fn propose(request: &ParticipantRequest, command: BreakoutCommand) -> Result<(Applied, Rooms), Problem> {
    let context = request.requester.audit_context();
    let written = request.app.propose(context, Some(request.id), Command::Breakout(command)).await?;
    let state = request.app.directory().read_local();
    Ok((written.applied, respond(request, &state, written.revision)))
}

fn respond(request: &ParticipantRequest, state: &State, revision: u64) -> Rooms {
    let is_host = request.may(state, Action::ManageBreakoutRooms);
    ApiResponse::new(revision, BreakoutRoomList::new(state, &request.viewer(state), is_host))
}

/// Formats a message such as "1 room created" or "2 rooms created".
fn counted(count: usize, noun: &str, outcome: &str) -> String {
    let ending = if count == 1 { "" } else { "s" };
    format!("{count} {noun}{ending} {outcome}")
}

/// The rooms to create: either a list of names, or a count of rooms to name automatically.
enum NewRooms {
    Named(Vec<String>),
    Count(usize),
}

fn read_new(fields: &mut Fields<'_>) -> Option<NewRooms> {
    fields.about("rooms", "The names of the new rooms.");
    fields.about("count", "The number of rooms to create. They are named Room 1, Room 2, and so on.");
    let names = fields.texts("rooms", BREAKOUT_ROOMS_MAX, 1..=MAX_NAME).filter(|names| !names.is_empty());
    let count = fields.integer("count", 1..=BREAKOUT_ROOMS_MAX as u64);
    match (names, count) {
        (Some(names), _) => Some(NewRooms::Named(names)),
        (None, Some(count)) => Some(NewRooms::Count(usize::try_from(count).unwrap_or(BREAKOUT_ROOMS_MAX))),
        (None, None) => {
            if !fields.has_error("rooms") && !fields.has_error("count") {
                fields.add_error(
                    "rooms",
                    "required",
                    "`rooms` with the names of the rooms is required, or their `count`",
                );
            }
            None
        }
    }
}

fn read_patch(fields: &mut Fields<'_>) -> Option<BreakoutPatch> {
    fields.about("closes_in_seconds", "Seconds until the rooms close; `null` if a host will close them.");
    fields.about("participants_choose", "People can enter any room, not only their own. Default: false.");
    fields.about("participants_may_return", "People can return to the main room early. Default: true.");
    fields.about("assign_latecomers", "Assign people who join later to the emptiest room. Default: true.");
    fields.about("open", "Whether the rooms are open.");
    let closes_in =
        fields.removable("closes_in_seconds", |fields| fields.integer("closes_in_seconds", 1..=MAX_SECONDS));
    Some(BreakoutPatch {
        people_choose: fields.boolean("participants_choose"),
        people_may_return: fields.boolean("participants_may_return"),
        assigns_latecomers: fields.boolean("assign_latecomers"),
        open: fields.boolean("open"),
        closes_in: closes_in.map(|seconds| seconds.map(|seconds| seconds * 1000)),
    })
}

fn read_name(fields: &mut Fields<'_>) -> Option<String> {
    fields.about("name", "The new name of the room.");
    let name = fields.text("name", 1..=MAX_NAME);
    fields.require("name", name)
}

fn read_assignment(fields: &mut Fields<'_>) -> Option<(Vec<ParticipantId>, Option<RoomId>)> {
    let (participants, room) = (read_participant_ids(fields), read_room(fields));
    Some((participants?, room?))
}

/// Reads a room; `Some(None)` is the main room.
fn read_room(fields: &mut Fields<'_>) -> Option<Option<RoomId>> {
    fields.about("room_id", "The `id` of a breakout room, or `null` for the main room.");
    let room = fields.removable("room_id", |fields| fields.id("room_id", "breakout room"));
    fields.require("room_id", room)
}

fn read_distribution(fields: &mut Fields<'_>) -> Option<(Option<u64>, bool)> {
    fields.about("seed", "The same seed gives the same groups for the same people. Default: random.");
    fields.about("everyone", "Also reassign people who already have a room.");
    Some((fields.integer("seed", 0..=MAX_SEED), fields.boolean("everyone").unwrap_or(false)))
}
