//! `/api/meeting/:meeting_id/hands` and `…/reactions`.

use plenary_directory::model::ParticipantId;
use plenary_directory::state::{Applied, Command};

use super::collector::Reactions;
use super::view::{RaisedHandList, SentReaction};
use crate::auth::Action;
use crate::http::body::JsonObject;
use crate::http::caller::ParticipantPath;
use crate::http::endpoint::{Access, Endpoint, LimitedAction};
use crate::http::fields::Fields;
use crate::http::participation::ParticipantRequest;
use crate::http::problem::{Code, Problem};
use crate::http::response::ApiResponse;
use crate::http::revision::Consistency;
use crate::input::emoji;

pub(crate) fn endpoints() -> [Endpoint; 5] {
    const HANDS: &str = "/api/meeting/{meeting_id}/hands";
    const HAND: &str = "/api/meeting/{meeting_id}/participants/{participant_id}/hand";
    let take_part = Access::Member(Action::TakePart);
    [
        Endpoint::get(HANDS, "List raised hands", take_part, list).description("Ordered by the time they were raised."),
        Endpoint::delete(HANDS, "Lower all hands", Access::Member(Action::ModeratePeople), lower_all)
            .description("While breakout rooms are open, this lowers only the hands in the caller's room."),
        Endpoint::put(HAND, "Raise a hand", take_part, raise)
            .description("Participants can raise only their own hand. It stays raised when they lose the connection."),
        Endpoint::delete(HAND, "Lower a hand", take_part, lower)
            .description("Hosts and co-hosts can lower every hand, other participants only their own."),
        Endpoint::post("/api/meeting/{meeting_id}/reactions", "Send a reaction", take_part, react)
            .body(read_reaction)
            .limited_as(LimitedAction::Message)
            .description(
                "`reaction` is an emoji. All clients receive it in a `reactions` push, with the sender's id. If \
                    many people react simultaneously, the push has only counts.",
            ),
    ]
}

async fn list(request: ParticipantRequest, consistency: Consistency) -> Result<ApiResponse<RaisedHandList>, Problem> {
    let state = request.check_read(consistency, Action::TakePart).await?;
    Ok(ApiResponse::new(state.revision(), RaisedHandList::new(&state, &request.viewer(&state))))
}

async fn raise(path: ParticipantPath, request: ParticipantRequest) -> Result<ApiResponse<RaisedHandList>, Problem> {
    let ParticipantPath(_, participant) = path;
    let state = request.check(Action::TakePart).await?;
    if request.participant(&state).is_none_or(|me| me.id != participant) {
        return Err(Problem::new(Code::AccessDenied, "participants can raise only their own hand"));
    }
    set(request, Some(vec![participant]), true).await
}

async fn lower(path: ParticipantPath, request: ParticipantRequest) -> Result<ApiResponse<RaisedHandList>, Problem> {
    let ParticipantPath(_, participant) = path;
    let state = request.check(Action::TakePart).await?;
    if request.participant(&state).is_none_or(|me| me.id != participant) {
        request.check(Action::ModeratePeople).await?;
    }
    set(request, Some(vec![participant]), false).await
}

async fn lower_all(request: ParticipantRequest) -> Result<ApiResponse<RaisedHandList>, Problem> {
    let state = request.check(Action::ModeratePeople).await?;
    // While breakout rooms are open, a host lowers only the hands in their own room.
    let are_apart = state.breakouts(request.id).is_some_and(|breakouts| breakouts.are_open());
    let here = request.participant(&state).filter(|_| are_apart).map(|me| {
        let hands = state.raised_hands(request.id).into_iter().filter(|one| one.room == me.room);
        hands.map(|one| one.id).collect()
    });
    set(request, here, false).await
}

async fn set(
    request: ParticipantRequest,
    participants: Option<Vec<ParticipantId>>,
    raised: bool,
) -> Result<ApiResponse<RaisedHandList>, Problem> {
    let (app, id, requester) = (&request.app, request.id, &request.requester);
    let command = Command::SetHands { meeting: id, participants, raised };
    let written = app.propose(requester.audit_context(), Some(id), command).await?;
    let Applied::Participants(changed) = written.applied else { return Err(Problem::internal()) };
    let message = match (raised, changed.len()) {
        (true, _) => "Hand raised".to_owned(),
        (false, 1) => "1 hand lowered".to_owned(),
        (false, count) => format!("{count} hands lowered"),
    };
    let state = app.directory().read_local();
    Ok(ApiResponse::new(written.revision, RaisedHandList::new(&state, &request.viewer(&state))).with_message(message))
}

async fn react(request: ParticipantRequest, body: JsonObject) -> Result<ApiResponse<SentReaction>, Problem> {
    let reaction = body.read(read_reaction)?;
    let state = request.check(Action::TakePart).await?;
    let me = request.participant(&state).filter(|me| me.session.is_some()).ok_or_else(|| request.not_connected())?;
    request.app.feature::<Reactions>().add_to(&state, request.id, me.id, false, reaction)?;
    Ok(ApiResponse::new(state.revision(), SentReaction {}).with_message("Reaction sent"))
}

fn read_reaction(fields: &mut Fields<'_>) -> Option<String> {
    fields.about("reaction", "An emoji, such as 👍.");
    let reaction = fields.text("reaction", 1..=64).map(|text| emoji::read(&text));
    if reaction == Some(None) {
        fields.add_error("reaction", "unknown_value", "`reaction` must be an emoji, such as 👍");
    }
    fields.require("reaction", reaction.flatten())
}
