//! `GET …/export`: the chat as a file.

use std::collections::BTreeSet;
use std::fmt::Write;
use std::iter::once;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use axum::Json;
use plenary_calendar::zone::Zone;
use plenary_directory::model::{
    ChatReader, Cut, DuplicateNames, MeetingId, Message, ParticipantId, Recording, Timestamp,
};
use plenary_directory::state::{ContentKind, Readable, State, Viewer};

use super::fields::{RoomChoice, read_room};
use super::view::{ChatExport, MessageView};
use crate::http::fields::Fields;
use crate::http::file;
use crate::http::participation::ParticipantRequest;
use crate::http::problem::Problem;
use crate::http::query::{Parameters, parameters};
use crate::http::response::FileResponse;
use crate::http::revision::Consistency;
use crate::http::spreadsheet::{self, Dialect, local_time, mark, optional};
use crate::http::streamed::{self, Parts, parts};
use crate::http::time_range::TimeRange;

/// Explains the ciphertext in the export of an encrypted meeting.
const ENCRYPTED_NOTE: &str = "This chat is end-to-end encrypted, so the server can't read it. For a readable copy, \
    save the chat in the web client.\n";

const FORMATS: [(&str, Format); 3] = [("text", Format::Text), ("csv", Format::Csv), ("json", Format::Json)];

/// The characters that some programs treat as line breaks.
const LINE_BREAKS: [char; 7] = ['\n', '\r', '\u{b}', '\u{c}', '\u{85}', '\u{2028}', '\u{2029}'];

/// The prefix of a message's continuation lines. It prevents a sender from forging a line that looks like another
/// person's message.
const INDENT: &str = "    ";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Format {
    Text,
    Csv,
    Json,
}

/// The export's query parameters.
#[derive(Debug)]
pub(crate) struct Options {
    format: Format,
    dialect: Dialect,
    room: RoomChoice,
    time: TimeRange,
}

/// The part of a meeting's chat that one reader can see.
pub(crate) struct Chat {
    state: Arc<State>,
    meeting: MeetingId,
    reader: ChatReader,
    viewer: Viewer,
    /// Only messages sent within this range.
    time: TimeRange,
    /// No messages sent within these ranges.
    left_out: Vec<Range<Timestamp>>,
    /// See [`Recording::marks_guests`].
    marks_guests: bool,
}

pub(crate) fn read_options(fields: &mut Fields<'_>) -> Option<Options> {
    fields.about("format", "`text` (default), `csv` for spreadsheet programs, or `json`.");
    fields.about("timezone", "The IANA time zone of the times, such as `Europe/Berlin`. Default: UTC.");
    let format = fields.choice("format", &FORMATS).unwrap_or(Format::Text);
    Some(Options { format, room: read_room(fields), dialect: Dialect::read(fields), time: TimeRange::read(fields) })
}

/// Returns all messages that the caller can read.
pub(crate) async fn export(
    request: ParticipantRequest,
    consistency: Consistency,
    query: Parameters,
) -> Result<FileResponse<Json<ChatExport>>, Problem> {
    let Options { format, dialect, room, time } = parameters(query, read_options)?;
    let timezone = dialect.timezone.unwrap_or(Zone::UTC);
    let state = request.check_read(consistency, ContentKind::Chat.readers()).await?;
    let (reader, viewer) = (request.chat_reader(&state, room)?, request.viewer(&state));
    let revision = state.revision();
    let chat = Chat { state, meeting: request.id, reader, viewer, time, left_out: Vec::new(), marks_guests: true };
    let write = move || match format {
        Format::Text => chat.text(timezone, Vec::new()),
        Format::Csv => chat.csv(Dialect { timezone: Some(timezone), ..dialect }),
        Format::Json => chat.json(),
    };
    let content = streamed::export(&request.app, request.id, write).await?;
    let (media_type, name) = match format {
        Format::Text => ("text/plain; charset=utf-8", "chat.txt"),
        Format::Csv => (spreadsheet::MEDIA_TYPE, "chat.csv"),
        Format::Json => ("application/json", "chat.json"),
    };
    Ok(file::download(name, media_type, revision, content))
}

impl Chat {
    /// The public messages that were sent in a recording's room during the recording.
    pub(crate) fn during(state: Arc<State>, recording: &Recording, viewer: Viewer) -> Self {
        let reader = ChatReader { participant: None, room: recording.room };
        let time = TimeRange { from: Some(recording.started_at), to: recording.ended_at };
        let marks_guests = recording.marks_guests;
        Self { viewer, state, meeting: recording.meeting, reader, time, left_out: Vec::new(), marks_guests }
    }

    /// Leaves out the messages that were sent during these cuts of a recording.
    pub(crate) fn without(self, recording: &Recording, cuts: &[Cut]) -> Self {
        let at = |ms| recording.started_at.after(Duration::from_millis(ms));
        Self { left_out: cuts.iter().map(|cut| at(cut.start_ms)..at(cut.end_ms)).collect(), ..self }
    }

    fn messages(&self) -> impl Iterator<Item = (u64, &Message)> {
        let is_wanted = |message: &Message| {
            message.is_visible_to(self.reader)
                && self.time.contains(message.sent_at)
                && !self.left_out.iter().any(|time| time.contains(&message.sent_at))
        };
        let sees = Message::filter(&self.state, &self.viewer);
        self.state.messages(self.meeting).filter(move |(_, message)| is_wanted(message) && sees(message))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.messages().next().is_none()
    }

    /// Lazily maps each message with `write`.
    fn each<T>(self, mut write: impl FnMut(&Self, (u64, &Message)) -> T) -> impl Iterator<Item = T> {
        let sequences: Vec<u64> = self.messages().map(|(sequence, _)| sequence).collect();
        sequences.into_iter().filter_map(move |sequence| {
            let message = self.state.message_at(self.meeting, sequence)?;
            Some(write(&self, (sequence, message)))
        })
    }

    fn meeting_name(&self) -> &str {
        self.state.meeting(self.meeting).map_or("", |meeting| meeting.name.as_str())
    }

    /// The name of a private message's recipient; empty for a public message.
    fn recipient(&self, message: &Message) -> String {
        let Some(to) = message.to else { return String::new() };
        self.state.participant(self.meeting, to).map_or_else(|| to.to_string(), |one| one.name.clone())
    }

    /// Renders the chat as text. Duplicate names get a number. The people in `numbered_first` are numbered first, then
    /// the rest in the order in which they were added.
    pub(crate) fn text(self, timezone: Zone, numbered_first: Vec<ParticipantId>) -> Parts {
        let people: BTreeSet<ParticipantId> =
            self.messages().flat_map(|(_, message)| once(message.participant).chain(message.to)).collect();
        let duplicates = self.state.duplicate_names(self.meeting, numbered_first.into_iter().chain(people));
        let duplicates = duplicates.marking_guests_if(self.marks_guests);
        let note = if self.state.is_encrypted(self.meeting) { ENCRYPTED_NOTE } else { "" };
        let (title, mut last_day) = (format!("{}\n{note}", self.meeting_name()), String::new());
        let messages = self.each(move |chat, (_, message)| {
            let day = local_time(message.sent_at, timezone, "%Y-%m-%d %Z");
            let heading = if day == last_day { String::new() } else { format!("\n{day}\n") };
            last_day = day;
            heading + &chat.message_text(message, timezone, &duplicates)
        });
        parts(once(title).chain(messages))
    }

    fn message_text(&self, message: &Message, timezone: Zone, duplicates: &DuplicateNames) -> String {
        let time = local_time(message.sent_at, timezone, "%H:%M:%S");
        let from = duplicates.display_name(Some(message.participant), &message.name);
        let recipient = duplicates.display_name(message.to, &self.recipient(message));
        let to = if recipient.is_empty() { recipient } else { format!(" to {recipient}, privately") };
        let trace = match (message.deleted_by, message.edited_at) {
            (Some(_), _) => "(deleted)",
            (None, Some(_)) => " (edited)",
            (None, None) => "",
        };
        let said = message.text.replace("\r\n", "\n").replace(LINE_BREAKS, &format!("\n{INDENT}"));
        let mut text = format!("[{time}] {from}{to}: {said}{trace}\n");
        for shared in &message.files {
            // Writing to a `String` never fails.
            let _ = writeln!(text, "{INDENT}(file: {})", shared.name);
        }
        text
    }

    fn csv(self, dialect: Dialect) -> Parts {
        let header = [
            "time",
            "from",
            "to",
            "message",
            "edited",
            "deleted",
            "reactions",
            "id",
            "reply_to",
            "files",
            "from_id",
            "to_id",
            "from_guest",
        ];
        let rows = self.each(move |chat, (sequence, message)| {
            let counts = chat.state.reactions_to(chat.meeting, sequence).into_iter().flat_map(|all| &all.counts);
            let reactions: Vec<String> = counts.map(|(emoji, count)| format!("{emoji} {count}")).collect();
            [
                dialect.time(message.sent_at),
                message.name.clone(),
                chat.recipient(message),
                message.text.clone(),
                mark(message.edited_at.is_some()),
                mark(message.deleted_by.is_some()),
                reactions.join(", "),
                message.id.to_string(),
                optional(message.reply_to),
                message.files.iter().map(|shared| shared.name.as_str()).collect::<Vec<_>>().join(", "),
                message.participant.to_string(),
                optional(message.to),
                mark(chat.state.is_unverified(chat.meeting, message.participant)),
            ]
        });
        parts(dialect.extended_table(header, rows))
    }

    pub(crate) fn json(self) -> Parts {
        let (meeting_id, meeting_name) = (self.meeting, self.meeting_name().to_owned());
        let messages = self.each(|chat, (sequence, one)| {
            let message = MessageView::new(&chat.state, chat.meeting, sequence, one, chat.reader.participant);
            if chat.marks_guests { message } else { message.without_guest_marks() }
        });
        streamed::sorted_json_list(|messages| ChatExport { meeting_id, meeting_name, messages }, messages).into_parts()
    }
}
