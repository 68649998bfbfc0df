//! Parses and checks chat requests.

use plenary_directory::model::{ChatScope, FileId, MeetingId, Mentions, MessageId, Participant, ParticipantId, RoomId};
use plenary_directory::state::{ENCRYPTED_MESSAGE_MAX, MENTIONS_MAX, MESSAGE_FILES_MAX, State};
use serde_json::Value;

use super::view::EVERYONE;
use crate::http::body::JsonObject;
use crate::http::fields::Fields;
use crate::http::problem::{Code, Problem};
use crate::http::query::Parameters;
use crate::http::time_range::TimeRange;
use crate::input;
use crate::input::{misnamed, text};

/// The default number of messages.
const DEFAULT_LIMIT: u64 = 100;

/// The maximum length of a message in characters.
pub(crate) const MAX_TEXT: usize = 4000;

/// The largest integer that a JSON number represents exactly in all languages.
const MAX_REVISION: u64 = (1 << 53) - 1;

/// The value of `room` that selects the main room.
const MAIN_ROOM: &str = "main";

/// Which messages to list.
#[derive(Debug)]
pub(crate) struct MessagePage {
    pub(crate) limit: usize,
    /// Only messages that were sent before this one.
    pub(crate) before: Option<MessageId>,
    /// Only messages that were sent or changed after this revision.
    pub(crate) since: Option<u64>,
    pub(crate) room: RoomChoice,
    pub(crate) time: TimeRange,
}

/// The room whose chat a request refers to.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum RoomChoice {
    /// The caller's current room.
    #[default]
    Current,
    Main,
    Breakout(RoomId),
}

/// The request body of a new message.
#[derive(Debug)]
pub(crate) struct NewMessage {
    pub(crate) text: String,
    pub(crate) to: Option<ParticipantId>,
    pub(crate) reply_to: Option<MessageId>,
    pub(crate) mentions: Mentions,
    pub(crate) files: Vec<FileId>,
    /// Whether the message goes to all breakout rooms.
    pub(crate) to_all_rooms: bool,
    /// The target room of a public message.
    pub(crate) room: RoomChoice,
}

impl NewMessage {
    /// The audience of a public message. `None` means the sender's room at the time the command is applied.
    pub(crate) const fn scope(&self) -> Option<ChatScope> {
        match self.room {
            _ if self.to_all_rooms => Some(ChatScope::AllRooms),
            RoomChoice::Current => None,
            RoomChoice::Main => Some(ChatScope::MainRoom),
            RoomChoice::Breakout(room) => Some(ChatScope::BreakoutRoom(room)),
        }
    }
}

/// Reads the query parameters of the list.
pub(crate) fn read_page(fields: &mut Fields<'_>) -> Option<MessagePage> {
    fields.about("before", "Only messages before the one with this `id`.");
    fields.about("since", "Only messages that were sent or changed after this revision.");
    fields.about("limit", "The maximum number of messages.");
    fields
        .about("partial", "If earlier occurrences can't be read within a second, return the rest, with `is_partial`.");
    // `http::archives` acts on this parameter.
    fields.boolean("partial");
    let before = fields.id("before", "message");
    let since = fields.integer("since", 0..=MAX_REVISION);
    let limit = fields.integer("limit", 1..=1000).unwrap_or(DEFAULT_LIMIT);
    let (room, time) = (read_room(fields), TimeRange::read(fields));
    Some(MessagePage { limit: usize::try_from(limit).unwrap_or(usize::MAX), before, since, room, time })
}

/// Reads the room whose chat the caller wants to read or write to.
pub(crate) fn read_room(fields: &mut Fields<'_>) -> RoomChoice {
    fields.about("room", "The `id` of a breakout room, or `main`. Default: your current room.");
    let Some(room) = fields.text("room", 0..=64).filter(|room| !room.is_empty()) else { return RoomChoice::Current };
    if text::symbol(&room).eq_ignore_ascii_case(MAIN_ROOM) {
        return RoomChoice::Main;
    }
    let id = input::id(&room);
    if id.is_none() {
        let message = format!("`room` must be the `id` of a breakout room, or `{MAIN_ROOM}`");
        fields.add_error("room", "unknown_value", message);
    }
    id.map(RoomChoice::Breakout).unwrap_or_default()
}

/// The maximum length of a message in characters. Ciphertext is longer than the text that it hides.
pub(crate) fn max_text(state: &State, meeting: MeetingId) -> usize {
    if state.is_encrypted(meeting) { ENCRYPTED_MESSAGE_MAX } else { MAX_TEXT }
}

/// Reads a message of at most `max_text` characters, and the recipient of a private one.
pub(crate) fn read_message(fields: &mut Fields<'_>, max_text: usize) -> Option<NewMessage> {
    fields.about(
        "message",
        "The text of the message. Can be omitted if there are `files`. In an encrypted meeting, ciphertext can have up \
         to 22,000 characters.",
    );
    fields.about("files", "The `id`s of uploaded files to send, at most 10.");
    fields.about("to", "The `id` of the recipient of a private message.");
    fields.about("reply_to", "The `id` of the message that this one replies to.");
    fields.about("to_all_rooms", "Send the message to all breakout rooms. For hosts and co-hosts.");
    fields.about(
        "room",
        "The `id` of the breakout room that the message is for, or `main`. If you are in another room, the error is \
         `ROOM_CHANGED`. Default: your current room.",
    );
    let files = read_files(fields);
    let text = if files.is_empty() {
        fields.paragraphs("message", 1..=max_text)
    } else {
        Some(fields.paragraphs("message", 0..=max_text).unwrap_or_default())
    };
    if text.is_none() && !fields.has_error("message") && !fields.has_error("files") {
        fields.add_error("message", "required", "`message` is required, unless there are `files`");
    }
    let (to, reply_to) = (fields.id("to", "participant"), fields.id("reply_to", "message"));
    let mentions = read_mentions(fields);
    let (to_all_rooms, room) = (fields.boolean("to_all_rooms").unwrap_or(false), read_room(fields));
    if to_all_rooms && to.is_some() {
        let message = "a private message is for one person: leave out `to_all_rooms` or `to`";
        fields.add_error("to_all_rooms", "invalid", message);
    }
    Some(NewMessage { text: text?, to, reply_to, mentions, files, to_all_rooms, room })
}

fn read_files(fields: &mut Fields<'_>) -> Vec<FileId> {
    let mut files: Vec<FileId> = Vec::new();
    for file in fields.ids("files", MESSAGE_FILES_MAX, "file").unwrap_or_default() {
        if !files.contains(&file) {
            files.push(file);
        }
    }
    files
}

/// Reads the new text of a message.
pub(crate) fn read_edit(fields: &mut Fields<'_>, max_text: usize) -> Option<(String, Mentions)> {
    let (text, mentions) = (read_text(fields, max_text), read_mentions(fields));
    Some((text?, mentions))
}

fn read_text(fields: &mut Fields<'_>, max_text: usize) -> Option<String> {
    fields.about("message", "The text of the message.");
    let text = fields.paragraphs("message", 1..=max_text);
    fields.require("message", text)
}

fn read_mentions(fields: &mut Fields<'_>) -> Mentions {
    fields.about("mentions", "The `id`s of mentioned participants; hosts can also send `everyone`.");
    let found = fields.list("mentions", MENTIONS_MAX, |fields, path, item| {
        let mention = fields.text_at(path, item, &(1..=128))?;
        let participant = input::id(&mention);
        if participant.is_none() && !text::symbol(&mention).eq_ignore_ascii_case(EVERYONE) {
            let message = format!("`{path}` must be the `id` of a participant, or `{EVERYONE}`");
            fields.add_error(path, "unknown_value", message);
            return None;
        }
        Some(participant)
    });
    let mut mentions = Mentions::default();
    for mention in found.into_iter().flatten() {
        match mention {
            Some(participant) if mentions.participants.contains(&participant) => {}
            Some(participant) => mentions.participants.push(participant),
            None => mentions.everyone = true,
        }
    }
    mentions
}

/// Rejects a message that looks private but has no `to` in its body, because everyone would receive it.
pub(crate) fn check_recipient(writer: &Participant, body: &JsonObject, query: &Parameters) -> Result<(), Problem> {
    let sent = body.as_sent();
    if sent.and_then(|sent| sent.get("to")).is_none_or(Value::is_null) && !query.all("to")?.is_empty() {
        let message = "`to` is in the query, where it has no effect: send it in the body, beside `message`";
        return Err(Problem::of_field(Code::ValidationFailed, "to", "invalid", message));
    }
    match sent.and_then(|sent| misnamed::recipient(sent, &["message", "mentions"], Some(writer.id))) {
        Some(name) => {
            Err(Problem::of_field(Code::ValidationFailed, name, "unknown_field", misnamed::recipient_fault(name)))
        }
        None => Ok(()),
    }
}

/// Rejects `to_all_rooms` unless the writer is a host or co-host.
pub(crate) fn check_all_rooms(writer: &Participant, to_all_rooms: bool) -> Result<(), Problem> {
    if writer.role.can_moderate() || !to_all_rooms {
        return Ok(());
    }
    let message = "only hosts and co-hosts can write to all rooms: leave out `to_all_rooms`";
    Err(Problem::of_field(Code::AccessDenied, "to_all_rooms", "not_allowed", message))
}

/// Rejects a mention of `everyone` unless the writer is a host or co-host.
pub(crate) fn check_mentions(writer: &Participant, mentions: &Mentions) -> Result<(), Problem> {
    if writer.role.can_moderate() || !mentions.everyone {
        return Ok(());
    }
    let message = format!("only hosts and co-hosts can mention `{EVERYONE}`: mention the participants one by one");
    Err(Problem::of_field(Code::AccessDenied, "mentions", "not_allowed", message))
}
