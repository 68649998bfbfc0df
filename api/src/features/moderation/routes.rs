//! Moderation of a live meeting: the waiting room, muting and renaming.

use plenary_directory::model::{ParticipantId, Source};
use plenary_directory::state::{Applied, Command};

use super::view::{AffectedParticipants, WaitingRoom, WaitingRoomNotice};
use super::{blocked, spotlight, waiting_room};
use crate::auth::Action;
use crate::features::participants::routes::MAX_PEOPLE;
use crate::features::participants::view::ParticipantView;
use crate::http::body::JsonObject;
use crate::http::caller::ParticipantPath;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::Fields;
use crate::http::participation::ParticipantRequest;
use crate::http::problem::{Code, Problem};
use crate::http::response::ApiResponse;
use crate::http::revision::Consistency;
use crate::input::misnamed;

const SOURCES: [(&str, Source); 3] =
    [("microphone", Source::Microphone), ("camera", Source::Camera), ("screen", Source::Screen)];

const WAITING_ROOM_DESCRIPTION: &str = "Lists people who have opened `/ws` and sent `join`. A request to `POST …/join` \
    alone does not put anyone into the waiting room.";

pub(crate) fn endpoints() -> Vec<Endpoint> {
    const PARTICIPANT: &str = "/api/meeting/{meeting_id}/participants/{participant_id}";
    const WAITING_ROOM: &str = "/api/meeting/{meeting_id}/waiting-room";
    let mut all = vec![
        Endpoint::get(WAITING_ROOM, "List the waiting room", Access::Member(Action::AdmitPeople), waiting)
            .description(WAITING_ROOM_DESCRIPTION),
        Endpoint::post(
            "/api/meeting/{meeting_id}/waiting-room/admit",
            "Admit people from the waiting room",
            Access::Member(Action::AdmitPeople),
            admit,
        )
        .body(read_participant_ids),
        Endpoint::post(
            "/api/meeting/{meeting_id}/waiting-room/admit-all",
            "Admit everyone in the waiting room",
            Access::Member(Action::AdmitPeople),
            admit_all,
        ),
        Endpoint::post(
            "/api/meeting/{meeting_id}/waiting-room/deny",
            "Deny entry to people in the waiting room",
            Access::Member(Action::AdmitPeople),
            deny,
        )
        .body(read_participant_ids),
        Endpoint::post(
            "/api/meeting/{meeting_id}/waiting-room/move",
            "Move participants to the waiting room",
            Access::Member(Action::AdmitPeople),
            move_back,
        )
        .body(read_participant_ids)
        .description("Ends their sessions until a host admits them again. Hosts and co-hosts are skipped."),
        Endpoint::patch(PARTICIPANT, "Rename a participant", Access::Member(Action::TakePart), rename)
            .body(read_name)
            .description("Hosts and co-hosts can rename everyone, other participants only themselves."),
        Endpoint::post(
            "/api/meeting/{meeting_id}/participants/mute",
            "Mute participants",
            Access::Member(Action::ModeratePeople),
            mute,
        )
        .body(read_mute_target)
        .description(
            "Without `participant_ids`, mutes everyone except the caller. Participants can unmute themselves, \
                unless they are attendees and `attendee_permissions` deny unmuting.",
        ),
        Endpoint::post(
            "/api/meeting/{meeting_id}/participants/ask-to-unmute",
            "Ask participants to unmute themselves",
            Access::Member(Action::ModeratePeople),
            ask_to_unmute,
        )
        .body(read_mute_target)
        .description(
            "The selected participants can unmute their microphone until a host mutes them again, even if \
                `attendee_permissions` deny unmuting.",
        ),
    ];
    all.extend(blocked::endpoints());
    all.extend(spotlight::endpoints());
    all.extend(waiting_room::endpoints());
    all
}

/// `GET …/waiting-room`: lists the people in the waiting room, longest waiting first.
async fn waiting(request: ParticipantRequest, consistency: Consistency) -> Result<ApiResponse<WaitingRoom>, Problem> {
    let state = request.check_read(consistency, Action::AdmitPeople).await?;
    let participants: Vec<_> =
        state.waiting(request.id).map(|one| ParticipantView::for_caller(&request, &state, one)).collect();
    let notice = WaitingRoomNotice::new(&state, request.id);
    let data = WaitingRoom { total_count: participants.len(), participants, notice };
    Ok(ApiResponse::new(state.revision(), data))
}

/// `POST …/waiting-room/admit`: admits the given participants.
async fn admit(request: ParticipantRequest, body: JsonObject) -> Result<ApiResponse<AffectedParticipants>, Problem> {
    set_admitted(&request, &body, true).await
}

/// `POST …/waiting-room/admit-all`: admits everyone in the waiting room whom the policy lets the caller admit.
async fn admit_all(request: ParticipantRequest) -> Result<ApiResponse<AffectedParticipants>, Problem> {
    let command = Command::AdmitParticipants { meeting: request.id, participants: None, admitted: true };
    moderate(&request, Action::AdmitPeople, command, "admitted").await
}

/// `POST …/waiting-room/deny`: denies entry to the given participants.
async fn deny(request: ParticipantRequest, body: JsonObject) -> Result<ApiResponse<AffectedParticipants>, Problem> {
    set_admitted(&request, &body, false).await
}

/// `POST …/waiting-room/move`: makes connected participants wait for a new admission.
async fn move_back(
    request: ParticipantRequest,
    body: JsonObject,
) -> Result<ApiResponse<AffectedParticipants>, Problem> {
    let command = Command::MoveToWaitingRoom { meeting: request.id, participants: body.read(read_participant_ids)? };
    moderate(&request, Action::AdmitPeople, command, "moved").await
}

async fn set_admitted(
    request: &ParticipantRequest,
    body: &JsonObject,
    admitted: bool,
) -> Result<ApiResponse<AffectedParticipants>, Problem> {
    let participants = Some(body.read(read_participant_ids)?);
    let command = Command::AdmitParticipants { meeting: request.id, participants, admitted };
    moderate(request, Action::AdmitPeople, command, if admitted { "admitted" } else { "denied" }).await
}

/// `POST …/participants/mute`: mutes the given participants, or everyone except the caller.
async fn mute(request: ParticipantRequest, body: JsonObject) -> Result<ApiResponse<AffectedParticipants>, Problem> {
    set_muted(&request, &body, true).await
}

/// `POST …/participants/ask-to-unmute`: asks participants to unmute themselves. Hosts can't unmute others.
async fn ask_to_unmute(
    request: ParticipantRequest,
    body: JsonObject,
) -> Result<ApiResponse<AffectedParticipants>, Problem> {
    set_muted(&request, &body, false).await
}

async fn set_muted(
    request: &ParticipantRequest,
    body: &JsonObject,
    muted: bool,
) -> Result<ApiResponse<AffectedParticipants>, Problem> {
    let (participants, source) = body.read(read_mute_target)?;
    let state = request.check(Action::ModeratePeople).await?;
    let except = request.participant(&state).map(|me| me.id).filter(|_| participants.is_none());
    let all_tracks = state.cluster_version() >= 4;
    let command = Command::MuteParticipants { meeting: request.id, participants, except, source, muted, all_tracks };
    moderate(request, Action::ModeratePeople, command, if muted { "muted" } else { "asked" }).await
}

/// `PATCH …/:participant_id`: renames a participant. Everyone can rename themselves.
async fn rename(
    ParticipantPath(id, participant): ParticipantPath,
    request: ParticipantRequest,
    body: JsonObject,
) -> Result<ApiResponse<Option<ParticipantView>>, Problem> {
    let name = body.read(read_name)?;
    let state = request.check(Action::TakePart).await?;
    let is_own = request.participant(&state).is_some_and(|me| me.id == participant);
    if !is_own {
        request.check(Action::ModeratePeople).await?;
    }
    let ParticipantRequest { app, requester, .. } = &request;
    // Leave the flag unset on cluster version 1, whose nodes don't know the `rename` permission.
    let by_themselves = is_own && state.cluster_version() >= 2;
    let command = Command::RenameParticipant { meeting: id, participant, name, by_themselves };
    let written = app.propose(requester.audit_context(), Some(id), command).await?;
    let after = app.directory().read_local();
    let record = after.participant(id, participant).map(|one| ParticipantView::for_caller(&request, &after, one));
    Ok(ApiResponse::new(written.revision, record).with_message("Participant renamed"))
}

/// Proposes a moderation command if the caller may perform `action`, and returns the affected participants.
async fn moderate(
    request: &ParticipantRequest,
    action: Action,
    command: Command,
    outcome: &str,
) -> Result<ApiResponse<AffectedParticipants>, Problem> {
    request.check(action).await?;
    let named = matches!(command, Command::AdmitParticipants { participants: Some(_), .. });
    let written = request.app.propose(request.requester.audit_context(), Some(request.id), command).await?;
    let Applied::Participants(people) = written.applied else { return Err(Problem::internal()) };
    if action == Action::AdmitPeople && people.is_empty() && named {
        let message = "none of `participant_ids` is in the waiting room: take the ids from GET …/waiting-room";
        return Err(Problem::of_field(Code::ParticipantNotFound, "participant_ids", "not_found", message));
    }
    let message = format!("{} participants {outcome}", people.len());
    Ok(ApiResponse::new(written.revision, AffectedParticipants { participant_ids: people }).with_message(message))
}

/// Reads the required list of participants.
pub(crate) fn read_participant_ids(fields: &mut Fields<'_>) -> Option<Vec<ParticipantId>> {
    let ids = optional_participant_ids(fields);
    fields.require("participant_ids", ids)
}

/// Reads the participants (`None` for everyone except the caller) and the source to mute.
fn read_mute_target(fields: &mut Fields<'_>) -> Option<(Option<Vec<ParticipantId>>, Source)> {
    fields.about("participant_ids", "The `id`s of participants. Default: everyone except the caller.");
    fields.about("source", "The source to mute. Default: the microphone, which stands for all audio.");
    let target = (optional_participant_ids(fields), fields.choice("source", &SOURCES).unwrap_or(Source::Microphone));
    fields.refuse_misnamed("participant_ids", misnamed::chooses_people);
    Some(target)
}

fn read_name(fields: &mut Fields<'_>) -> Option<String> {
    fields.about("name", "The display name.");
    let name = fields.text("name", 1..=crate::features::participants::join::MAX_NAME_LENGTH);
    fields.require("name", name)
}

fn optional_participant_ids(fields: &mut Fields<'_>) -> Option<Vec<ParticipantId>> {
    fields.about("participant_ids", "The `id`s of participants.");
    fields.ids("participant_ids", MAX_PEOPLE, "participant")
}
