//! `/api/meeting/:meeting_id/chat`: the chat messages of a meeting.

use plenary_directory::model::{ChatReader, FileId, Message, MessageId, Participant, ParticipantId};
use plenary_directory::state::{ChatRejection, Command, ContentKind, FileRejection, Readable, SegmentKind, State};
use uuid::Uuid;

use super::fields::{
    MAX_TEXT, NewMessage, RoomChoice, check_all_rooms, check_mentions, check_recipient, max_text, read_edit,
    read_message, read_page,
};
use super::view::{MessageList, MessageView};
use crate::auth::Action;
use crate::http::body::JsonObject;
use crate::http::caller::IdInMeeting;
use crate::http::endpoint::{Access, Endpoint, LimitedAction};
use crate::http::participation::ParticipantRequest;
use crate::http::problem::{Code, Problem};
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, Created};
use crate::http::revision::Consistency;

/// The first cluster version with breakout rooms.
const ROOMS_SINCE_CLUSTER_VERSION: u8 = 2;

pub(crate) fn endpoints() -> Vec<Endpoint> {
    const CHAT: &str = "/api/meeting/{meeting_id}/chat";
    const EXPORT: &str = "/api/meeting/{meeting_id}/chat/export";
    const MESSAGE: &str = "/api/meeting/{meeting_id}/chat/{message_id}";
    const REACTIONS: &str = "/api/meeting/{meeting_id}/chat/{message_id}/reactions";
    const REACTION: &str = "/api/meeting/{meeting_id}/chat/{message_id}/reactions/{reaction}";
    let use_chat = Access::Member(Action::UseChat);
    vec![
        Endpoint::get(CHAT, "List chat messages", use_chat, list).query(read_page).description(
            "Returns the newest messages, oldest first. For earlier ones, pass the `id` of the first message as \
                `before`. Each breakout room has its own chat. `room` selects one; the default is the caller's \
                current room.",
        ),
        Endpoint::post(CHAT, "Send a chat message", use_chat, send)
            .body(|fields| read_message(fields, MAX_TEXT))
            .limited_as(LimitedAction::Message)
            .description(
                "Requires an open session on `/ws`. For a private message, set `to` to the `id` of a \
                    participant. To send files, upload them with POST …/files first, and set `files` to their ids: \
                    `message` can then be left out. A public message reaches only the sender's room, unless a host or \
                    co-host sets `to_all_rooms`. Hosts can move the sender at any time, so set `room` to make sure \
                    that the message reaches the intended room.",
            ),
        Endpoint::get(EXPORT, "Export the chat", use_chat, super::export::export)
            .query(super::export::read_options)
            .media_types(&["text/plain", crate::http::spreadsheet::MEDIA_TYPE, "application/json"])
            .description("All messages that the caller can read, as a file."),
        Endpoint::get(MESSAGE, "Get a chat message", use_chat, read),
        Endpoint::patch(MESSAGE, "Edit a chat message", use_chat, super::changes::edit)
            .body(|fields| read_edit(fields, MAX_TEXT))
            .limited_as(LimitedAction::Message)
            .description("Participants can edit only their own messages. The earlier text is deleted."),
        Endpoint::delete(MESSAGE, "Delete a chat message", use_chat, super::changes::delete).description(
            "Hosts and co-hosts can delete every public message, other participants only their own. The text is \
                deleted permanently, and a placeholder remains.",
        ),
        Endpoint::get(REACTIONS, "List the people who reacted to a chat message", use_chat, super::changes::reactions),
        Endpoint::put(REACTION, "React to a chat message", use_chat, super::changes::add_reaction)
            .path_parameter("reaction", "An emoji, such as 👍.")
            .limited_as(LimitedAction::Message)
            .description(
                "`reaction` is an emoji in percent-encoded UTF-8. A message can have up to 20 different emojis.",
            ),
        Endpoint::delete(REACTION, "Remove a reaction from a chat message", use_chat, super::changes::remove_reaction)
            .path_parameter("reaction", "An emoji, such as 👍."),
    ]
}

/// `GET`: lists the newest messages that the caller can read, or those before a given message, oldest first.
async fn list(
    request: ParticipantRequest,
    consistency: Consistency,
    query: Parameters,
) -> Result<ApiResponse<MessageList>, Problem> {
    let page = parameters(query, read_page)?;
    let state = request.check_read(consistency, ContentKind::Chat.readers()).await?;
    let (id, reader) = (request.id, request.chat_reader(&state, page.room)?);
    let (me, viewer) = (reader.participant, request.viewer(&state));
    let sees = Message::filter(&state, &viewer);
    let is_readable = |message: &Message| message.is_visible_to(reader) && sees(message);
    let end = page.before.map_or(u64::MAX, |before| state.message(id, before).map_or(0, |(sequence, _)| sequence));
    let found = |(_, message): &(u64, &Message)| is_readable(message) && page.time.contains(message.sent_at);
    let newest: Vec<(u64, &Message)> = match page.since {
        Some(since) => state.messages_since(id, since, end).filter(found).take(page.limit).collect(),
        None => state.messages_before(id, end).rev().filter(found).take(page.limit).collect(),
    };
    let messages = newest.into_iter().rev().map(|(sequence, one)| MessageView::new(&state, id, sequence, one, me));
    let sees_all = state.messages(id).next().is_none_or(|(_, first)| state.sees_chat_since(&viewer, first.sent_at));
    let total_messages = if sees_all {
        state.readable_messages(id, reader)
    } else {
        state.messages(id).filter(|(_, message)| is_readable(message)).count()
    };
    let is_partial = state.lacks_archived(id, SegmentKind::Chat).then_some(true);
    let data = MessageList { messages: messages.collect(), total_messages, is_partial, revision: state.revision() };
    Ok(ApiResponse::new(state.revision(), data))
}

/// `GET …/:message_id`: returns a message.
async fn read(
    IdInMeeting(message): IdInMeeting<MessageId>,
    request: ParticipantRequest,
    consistency: Consistency,
) -> Result<ApiResponse<MessageView>, Problem> {
    let state = request.check_read(consistency, ContentKind::Chat.readers()).await?;
    let ((sequence, message), me) = request.message(&state, message)?;
    Ok(ApiResponse::new(state.revision(), MessageView::new(&state, request.id, sequence, message, me)))
}

/// `POST`: sends a message to everyone or to one participant.
async fn send(
    request: ParticipantRequest,
    query: Parameters,
    body: JsonObject,
) -> Result<Created<ApiResponse<Option<MessageView>>>, Problem> {
    let max_text = max_text(&request.app.directory().read_local(), request.id);
    let new = body.read(|fields| read_message(fields, max_text))?;
    let state = request.check(Action::UseChat).await?;
    // Omit the scope on older cluster versions, which have no breakout rooms.
    let scope = new.scope().filter(|_| state.cluster_version() >= ROOMS_SINCE_CLUSTER_VERSION);
    let NewMessage { text, to, reply_to, mentions, files, to_all_rooms, room: _ } = new;
    let me = request.writer(&state)?;
    check_recipient(me, &body, &query)?;
    check_mentions(me, &mentions)?;
    check_all_rooms(me, to_all_rooms)?;
    let (from, message) = (me.id, MessageId::from_uuid(Uuid::now_v7()));
    let (ParticipantRequest { app, requester, .. }, id) = (&request, request.id);
    let (meeting, participant, text, attached) = (id, from, text.into(), files.clone());
    let command = Command::SendMessage { meeting, message, participant, to, text, reply_to, mentions, files, scope };
    let written = app.propose(requester.audit_context(), Some(id), command).await;
    let state = app.directory().read_local();
    let written = written.map_err(|error| {
        let is_used =
            |file: &&FileId| state.file(id, **file).is_some_and(|one| one.participant == from && !one.is_unsent());
        let used =
            || attached.iter().find(is_used).map(|file| format!("{file} has already been shared: upload it again"));
        request.explain_deleted(error.into(), &state, reply_to).with_cause(FileRejection::NotFound, used)
    })?;
    let message = requester.created_id(&state).map_or(message, MessageId::from_uuid);
    // The message is missing if the meeting was deleted in the meantime.
    let sent =
        state.message(id, message).map(|(sequence, one)| MessageView::new(&state, id, sequence, one, Some(from)));
    Ok(Created(ApiResponse::new(written.revision, sent).with_message("Message sent")))
}

impl ParticipantRequest {
    /// Tells a caller who can read a message that it was not found because it is deleted.
    pub(super) fn explain_deleted(&self, problem: Problem, state: &State, id: Option<MessageId>) -> Problem {
        problem.with_cause(ChatRejection::MessageNotFound, || {
            let ((_, message), _) = self.message(state, id).ok()?;
            message.deleted_by.map(|_| "this message was deleted: choose another one".to_owned())
        })
    }

    /// Returns the caller's participant record, which is required for writing in the chat.
    pub(super) fn writer<'s>(&self, state: &'s State) -> Result<&'s Participant, Problem> {
        self.participant(state).ok_or_else(|| self.not_connected())
    }

    /// Builds the `ChatReader` that determines which messages the caller can read in the chosen room.
    pub(super) fn chat_reader(&self, state: &State, room: RoomChoice) -> Result<ChatReader, Problem> {
        let participant = self.participant(state).map(|one| one.id);
        let room = match room {
            RoomChoice::Current => return Ok(state.chat_reader(self.id, participant)),
            RoomChoice::Main => None,
            RoomChoice::Breakout(room) => Some(room),
        };
        let has_been_in = |room| participant.is_some_and(|me| state.may_read_room(self.id, me, room));
        if room.is_some_and(|room| !has_been_in(room)) && !self.viewer(state).is_host {
            let message = "only hosts, co-hosts and people who were in this breakout room can read its chat";
            return Err(Problem::of_field(Code::AccessDenied, "room", "not_allowed", message));
        }
        Ok(ChatReader { participant, room })
    }

    /// A message that the caller may read, with its sequence number, and the caller's own id.
    pub(super) fn message<'s>(&self, state: &'s State, id: Option<MessageId>) -> Result<FoundMessage<'s>, Problem> {
        let viewer = self.viewer(state);
        let found = id.and_then(|id| state.message(self.id, id)).filter(|(_, message)| viewer.sees(state, *message));
        Ok((found.ok_or(ChatRejection::MessageNotFound)?, viewer.participant))
    }
}

type FoundMessage<'s> = ((u64, &'s Message), Option<ParticipantId>);
