//! Editing and deleting messages, and reactions to messages.

use std::convert::Infallible;

use axum::extract::{FromRequestParts, Path};
use axum::http::request::Parts;
use plenary_directory::model::{MessageId, ParticipantId};
use plenary_directory::state::{ChatRejection, Command, ContentKind};

use super::fields::{check_mentions, max_text, read_edit};
use super::view::{MessageView, ReactionDetails, ReactionList, ReactionSender};
use crate::app::App;
use crate::auth::Action;
use crate::http::body::JsonObject;
use crate::http::caller::IdInMeeting;
use crate::http::participation::ParticipantRequest;
use crate::http::problem::{Code, Problem};
use crate::http::response::ApiResponse;
use crate::http::revision::Consistency;
use crate::input::emoji;

/// The maximum number of people whose names are listed for each emoji.
const MAX_NAMES: usize = 100;

/// Extracts the emoji at the end of the path.
#[derive(Debug)]
pub(crate) struct Emoji(String);

impl FromRequestParts<App> for Emoji {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Infallible> {
        let texts = Path::<Vec<(String, String)>>::from_request_parts(parts, app).await;
        Ok(Self(texts.ok().and_then(|Path(texts)| Some(texts.last()?.1.trim().to_owned())).unwrap_or_default()))
    }
}

/// `PATCH …/:message_id`: replaces the text of a message.
pub(crate) async fn edit(
    IdInMeeting(message): IdInMeeting<MessageId>,
    request: ParticipantRequest,
    body: JsonObject,
) -> Result<ApiResponse<Option<MessageView>>, Problem> {
    let max_text = max_text(&request.app.directory().read_local(), request.id);
    let (text, mentions) = body.read(|fields| read_edit(fields, max_text))?;
    let state = request.check(Action::UseChat).await?;
    let me = request.writer(&state)?;
    check_mentions(me, &mentions)?;
    let message = message.ok_or(ChatRejection::MessageNotFound)?;
    let (meeting, participant, text) = (request.id, me.id, text.into());
    let command = Command::EditMessage { meeting, message, participant, text, mentions };
    change(&request, message, command, "Message edited").await
}

/// `DELETE …/:message_id`: deletes the text of a message.
pub(crate) async fn delete(
    IdInMeeting(message): IdInMeeting<MessageId>,
    request: ParticipantRequest,
) -> Result<ApiResponse<Option<MessageView>>, Problem> {
    let state = request.check(Action::UseChat).await?;
    let (meeting, message) = (request.id, message.ok_or(ChatRejection::MessageNotFound)?);
    let participant = request.participant(&state).map(|me| me.id);
    let is_own = state.message(meeting, message).is_some_and(|(_, one)| Some(one.participant) == participant);
    let is_host = !is_own && request.may_delete(|state| Some(state.message(meeting, message)?.1.sent_at)).await;
    let command = Command::DeleteMessage { meeting, message, participant, is_host };
    change(&request, message, command, "Message deleted").await
}

/// `PUT …/reactions/:reaction`: reacts to a message.
pub(crate) async fn add_reaction(
    IdInMeeting(message): IdInMeeting<MessageId>,
    emoji: Emoji,
    request: ParticipantRequest,
) -> Result<ApiResponse<Option<MessageView>>, Problem> {
    react(message, emoji, request, true).await
}

/// `DELETE …/reactions/:reaction`: removes a reaction.
pub(crate) async fn remove_reaction(
    IdInMeeting(message): IdInMeeting<MessageId>,
    emoji: Emoji,
    request: ParticipantRequest,
) -> Result<ApiResponse<Option<MessageView>>, Problem> {
    react(message, emoji, request, false).await
}

async fn react(
    message: Option<MessageId>,
    Emoji(written): Emoji,
    request: ParticipantRequest,
    is_added: bool,
) -> Result<ApiResponse<Option<MessageView>>, Problem> {
    let state = request.check(Action::UseChat).await?;
    let participant = request.writer(&state)?.id;
    let message = message.ok_or(ChatRejection::MessageNotFound)?;
    let emoji = emoji::read(&written).ok_or_else(|| {
        let message = "`reaction` in the path must be an emoji, such as 👍";
        Problem::of_field(Code::ValidationFailed, "reaction", "unknown_value", message)
    })?;
    let command = Command::ReactToMessage { meeting: request.id, message, participant, emoji, is_added };
    change(&request, message, command, if is_added { "Reaction added" } else { "Reaction removed" }).await
}

/// Proposes a command that changes a message, and returns the updated message.
async fn change(
    request: &ParticipantRequest,
    message: MessageId,
    command: Command,
    outcome: &str,
) -> Result<ApiResponse<Option<MessageView>>, Problem> {
    let written = request.app.propose(request.requester.audit_context(), Some(request.id), command).await;
    let state = request.app.directory().read_local();
    let written = written.map_err(|error| request.explain_deleted(error.into(), &state, Some(message)))?;
    let changed = request.message(&state, Some(message)).ok();
    let changed = changed.map(|((sequence, one), me)| MessageView::new(&state, request.id, sequence, one, me));
    Ok(ApiResponse::new(written.revision, changed).with_message(outcome))
}

/// `GET …/reactions`: lists the participants who reacted with each emoji.
pub(crate) async fn reactions(
    IdInMeeting(message): IdInMeeting<MessageId>,
    request: ParticipantRequest,
    consistency: Consistency,
) -> Result<ApiResponse<ReactionList>, Problem> {
    let state = request.check_read(consistency, ContentKind::Chat.readers()).await?;
    let ((sequence, _), _) = request.message(&state, message)?;
    let person = |id| ReactionSender { participant_id: id, participant_name: state.participant_name(request.id, id) };
    let viewer = request.viewer(&state);
    let is_known =
        |id: &ParticipantId| state.participant(request.id, *id).is_none_or(|one| viewer.sees_person(&state, one));
    let counts = state.reactions_to(request.id, sequence).into_iter().flat_map(|all| &all.counts);
    let reactions = counts.map(|(emoji, count)| {
        let chose = |(id, emojis): (ParticipantId, &[String])| emojis.contains(emoji).then_some(id);
        let people =
            state.reactors(request.id, sequence).filter_map(chose).filter(is_known).take(MAX_NAMES).map(person);
        ReactionDetails { reaction: emoji.clone(), count: *count, participants: people.collect() }
    });
    Ok(ApiResponse::new(state.revision(), ReactionList { reactions: reactions.collect() }))
}
