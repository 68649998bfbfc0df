//! `/api/meeting/:meeting_id/captions`: reading, writing and deleting captions.

use plenary_directory::model::{Caption, CaptionSource, ParticipantId, Permission, RoomId, Timestamp};
use plenary_directory::state::{
    CAPTIONS_AT_ONCE, CaptionCommand, CaptionWriter, Command, ContentKind, Readable, State,
};
use tokio::time::Instant;
use uuid::Uuid;

use super::view::{
    CaptionId, CaptionList, CaptionPermission, SpeechRecognition, Words, caption_info, in_spoken_order, interim_notice,
    with_ids,
};
use crate::auth::Action;
use crate::http::body::JsonObject;
use crate::http::caller::ParticipantPath;
use crate::http::endpoint::{Access, Endpoint};
use crate::http::fields::Fields;
use crate::http::page::Page;
use crate::http::participation::ParticipantRequest;
use crate::http::problem::{Code, Problem};
use crate::http::query::{Parameters, parameters};
use crate::http::response::{ApiResponse, Created, MessageResponse, Paged, Streamed};
use crate::http::revision::Consistency;
use crate::http::streamed;
use crate::http::time_range::TimeRange;

/// The maximum length of a caption in characters.
pub(crate) const MAX_TEXT: usize = 500;

pub(crate) fn endpoints() -> [Endpoint; 6] {
    const CAPTIONS: &str = "/api/meeting/{meeting_id}/captions";
    const PERMISSION: &str = "/api/meeting/{meeting_id}/participants/{participant_id}/captions";
    let (take_part, moderate) = (Access::Member(Action::TakePart), Access::Member(Action::ModeratePeople));
    [
        Endpoint::get(CAPTIONS, "List or search captions", Access::Member(Action::ViewRecordings), list)
            .query(read_search)
            .description(
                "Ordered by `start`. Hosts and co-hosts see all captions. Other participants see the captions \
                    from a room for the time that they were in it. After the meeting, that excludes the time of \
                    recordings that are for hosts only.",
            ),
        Endpoint::post(CAPTIONS, "Write captions", take_part, write).body(read_lines).description(
            "Hosts, co-hosts and participants with the caption permission can write captions while the \
                    meeting is live. An `interim` line is shown immediately and is not stored; the same participant's \
                    next line replaces it.",
        ),
        Endpoint::delete(CAPTIONS, "Delete captions", Access::Member(Action::ManageStoredData), delete)
            .query(read_speaker)
            .description(
                "Deletes all captions of the meeting, or one participant's captions. They are also removed from the \
                transcripts of recordings.",
            ),
        Endpoint::put(
            "/api/meeting/{meeting_id}/captions/live",
            "Turn speech recognition on or off",
            moderate,
            set_live,
        )
        .body(read_live)
        .description(
            "Speech is shown as captions. A speaker's captions are stored only if they have agreed to be \
                recorded.",
        ),
        Endpoint::put(PERMISSION, "Allow a participant to write captions", moderate, permit),
        Endpoint::delete(PERMISSION, "Revoke a participant's permission to write captions", moderate, forbid),
    ]
}

async fn list(
    request: ParticipantRequest,
    consistency: Consistency,
    query: Parameters,
) -> Result<Streamed<Paged<CaptionList>>, Problem> {
    let (words, time, page) = parameters(query, |fields| Some(read_search(fields)))?;
    let state = request.check_read(consistency, ContentKind::Captions.readers()).await?;
    let viewer = request.viewer(&state);
    let (revision, meeting, is_search) = (state.revision(), request.id, !words.is_empty());
    let write = move || {
        let readable = {
            let sees = Caption::filter(&state, &viewer);
            in_spoken_order(with_ids(state.captions(meeting)).filter(|(_, one)| sees(one)))
        };
        let first = page.after().map_or(0, |after| index_after(&readable, *after));
        let found = readable
            .into_iter()
            .skip(first)
            .filter(|(_, one)| time.overlaps(one.start, Some(one.end)) && words.are_in(one));
        let (ids, next) = page.take_from(found.map(|(id, _)| id), |id| *id);
        let captions = ids.into_iter().filter_map(move |id| {
            Some(caption_info(id, id.find(&state, meeting)?, |who| state.is_unverified(meeting, who)))
        });
        streamed::json_list(|captions| CaptionList { captions }, captions).page(next)
    };
    let app = &request.app;
    Ok(if is_search {
        streamed::slow_json(app, meeting, revision, write).await?
    } else {
        streamed::json(app, meeting, revision, write).await?
    })
}

/// The index at which the page after a caption starts. If that caption was deleted, the page starts at the first
/// caption that was stored after it.
fn index_after(captions: &[(CaptionId, &Caption)], after: CaptionId) -> usize {
    let next = captions.iter().position(|(id, _)| *id == after).map(|index| index + 1);
    next.or_else(|| captions.iter().position(|(id, _)| *id > after)).unwrap_or(captions.len())
}

/// Deletes the captions of the meeting, or of one participant.
async fn delete(request: ParticipantRequest, query: Parameters, body: JsonObject) -> Result<MessageResponse, Problem> {
    let is_for_all = query.is_empty() && body.is_empty();
    let participant = parameters(query, |fields| Some(read_speaker(fields)))?;
    if participant.is_none() && !is_for_all {
        // The request seems to target one participant, so reject it rather than delete everyone's captions.
        let message =
            "add `?participant_id=ID` to delete one participant's captions, or send no parameters to delete all";
        return Err(Problem::of_field(Code::ValidationFailed, "participant_id", "required", message));
    }
    request.check(Action::ManageStoredData).await?;
    let revision = propose(&request, CaptionCommand::Delete { meeting: request.id, participant }).await?;
    Ok(MessageResponse::new(revision, "Captions deleted"))
}

/// A caption as a client sends it.
#[derive(Default)]
struct NewLine {
    text: String,
    participant: Option<ParticipantId>,
    name: String,
    language: Option<String>,
    start: Option<Timestamp>,
    end: Option<Timestamp>,
    room: Option<RoomId>,
    is_interim: bool,
}

async fn write(request: ParticipantRequest, body: JsonObject) -> Result<Created<MessageResponse>, Problem> {
    let lines = body.read(read_lines)?;
    let state = request.check(Action::TakePart).await?;
    let me = request.participant(&state).filter(|me| me.session.is_some());
    // A host's application can write captions without joining.
    let writer = match me {
        Some(me) => {
            state.check_permission(request.id, Some(me.id), Permission::Caption)?;
            CaptionWriter::Person(me.id)
        }
        None if request.viewer(&state).is_host => CaptionWriter::Program,
        None => return Err(request.not_connected()),
    };
    let (now, mut revision) = (request.app.services.clock.now(), state.revision());
    let (interim, lines): (Vec<NewLine>, Vec<NewLine>) = lines.into_iter().partition(|line| line.is_interim);
    for line in interim {
        // `from` is excluded from the recipients of the interim line. An application has no participant id, so it uses
        // the nil id.
        let from = me.map_or(ParticipantId::from_uuid(Uuid::nil()), |me| me.id);
        let room = me.map_or(line.room, |me| me.room);
        let caption = line.into_caption(&state, &request, writer, now);
        let info =
            caption_info(CaptionId { entry: 0, number: 0 }, &caption, |who| state.is_unverified(request.id, who));
        request.app.services.room_bus.send(interim_notice(request.id, room, from, info), Instant::now());
    }
    if !lines.is_empty() {
        let captions = lines.into_iter().map(|line| line.into_caption(&state, &request, writer, now)).collect();
        let command = CaptionCommand::Add { meeting: request.id, writer, captions };
        // Propose without an author, because captions do not belong in the audit trail.
        revision = request.app.directory().propose(Some(request.id), Command::Caption(command)).await?.revision;
    }
    Ok(Created(MessageResponse::new(revision, "Captions written")))
}

impl NewLine {
    fn into_caption(
        self,
        state: &State,
        request: &ParticipantRequest,
        writer: CaptionWriter,
        now: Timestamp,
    ) -> Caption {
        let speaker = self.participant.and_then(|speaker| state.participant(request.id, speaker));
        let end = self.end.unwrap_or(now);
        Caption {
            participant: speaker.map(|speaker| speaker.id),
            name: speaker.map_or(self.name, |speaker| speaker.name.clone()),
            text: self.text,
            start: self.start.unwrap_or(end).min(end),
            end,
            language: self.language,
            source: match writer {
                CaptionWriter::Recognizer { .. } => CaptionSource::Speech,
                CaptionWriter::Person(_) => CaptionSource::Person,
                CaptionWriter::Program => CaptionSource::Program,
                CaptionWriter::Typist(_) => CaptionSource::RealTimeText,
            },
            room: self.room,
            number: 0,
            writer: None,
            is_untimed: false,
        }
    }
}

async fn set_live(request: ParticipantRequest, body: JsonObject) -> Result<ApiResponse<SpeechRecognition>, Problem> {
    let (enabled, language) = body.read(read_live)?;
    request.check(Action::ModeratePeople).await?;
    if enabled && !request.app.settings.speech_recognition {
        let message = "speech recognition is not configured on this server: ask its operator, or write captions with POST \
                …/captions";
        return Err(Problem::new(Code::Unprocessable, message));
    }
    if enabled && !(request.app.settings.speech_model_is_ready)() {
        let message = "speech recognition is not available, because the server's speech model is not \
                       loaded: ask its operator to run `plenary doctor`";
        return Err(Problem::new(Code::Unprocessable, message));
    }
    let shown = SpeechRecognition { enabled, language: language.clone() };
    let revision = propose(&request, CaptionCommand::SetLive { meeting: request.id, enabled, language }).await?;
    let message = if enabled { "Speech recognition is on" } else { "Speech recognition is off" };
    Ok(ApiResponse::new(revision, shown).with_message(message))
}

async fn permit(path: ParticipantPath, request: ParticipantRequest) -> Result<ApiResponse<CaptionPermission>, Problem> {
    set_permission(path, request, true).await
}

async fn forbid(path: ParticipantPath, request: ParticipantRequest) -> Result<ApiResponse<CaptionPermission>, Problem> {
    set_permission(path, request, false).await
}

async fn set_permission(
    ParticipantPath(meeting, participant): ParticipantPath,
    request: ParticipantRequest,
    is_permitted: bool,
) -> Result<ApiResponse<CaptionPermission>, Problem> {
    request.check(Action::ModeratePeople).await?;
    let revision = propose(&request, CaptionCommand::Permit { meeting, participant, is_permitted }).await?;
    Ok(ApiResponse::new(revision, CaptionPermission { participant_id: participant, may_caption: is_permitted }))
}

/// Proposes a host's command, and returns its revision.
async fn propose(request: &ParticipantRequest, command: CaptionCommand) -> Result<u64, Problem> {
    let context = request.requester.audit_context();
    Ok(request.app.propose(context, Some(request.id), Command::Caption(command)).await?.revision)
}

fn read_search(fields: &mut Fields<'_>) -> (Words, TimeRange, Page<CaptionId>) {
    fields.about("q", "Words or word parts in the text or the speaker's name. Ignores case and accents.");
    (Words::new(&fields.text("q", 0..=200).unwrap_or_default()), TimeRange::read(fields), Page::read_or_all(fields))
}

/// Reads the participant whose captions to delete; `None` for all.
fn read_speaker(fields: &mut Fields<'_>) -> Option<ParticipantId> {
    fields.about("participant_id", "Delete only the captions of this participant.");
    fields.id("participant_id", "participant")
}

/// Reads new lines. A plain string is a line without a speaker.
fn read_lines(fields: &mut Fields<'_>) -> Option<Vec<NewLine>> {
    fields.about("captions", "At most 10 lines: strings, or objects with a `text`.");
    let lines = fields.list("captions", CAPTIONS_AT_ONCE, |fields, path, item| {
        if item.is_object() || item.is_null() {
            return fields.nested(path, item, read_line).flatten();
        }
        Some(NewLine { text: fields.text_at(path, item, &(1..=MAX_TEXT))?, ..NewLine::default() })
    });
    fields.require("captions", lines)
}

fn read_line(fields: &mut Fields<'_>) -> Option<NewLine> {
    fields.about("text", "The spoken text.");
    fields.about("participant_id", "The `id` of the speaker.");
    fields.about("name", "The name of a speaker who is not a participant.");
    fields.about(
        "start",
        "The time of the first word. Default: `end`. Recordings show a line without a duration for as long as it \
         takes to read.",
    );
    fields.about("end", "The time after the last word. Default: now.");
    fields.about("room_id", "The speaker's breakout room. Only applications set this. A participant's captions go to the room that they are in.");
    fields.about("interim", "The line can still change. It is shown immediately and not stored.");
    let text = fields.text("text", 1..=MAX_TEXT);
    let line = NewLine {
        text: String::new(),
        participant: fields.id("participant_id", "participant"),
        name: fields.text("name", 0..=100).unwrap_or_default(),
        language: read_language(fields),
        start: fields.time("start"),
        end: fields.time("end"),
        room: fields.id("room_id", "breakout room"),
        is_interim: fields.boolean("interim").unwrap_or(false),
    };
    Some(NewLine { text: fields.require("text", text)?, ..line })
}

/// Reads whether speech recognition is on, and the spoken language.
fn read_live(fields: &mut Fields<'_>) -> Option<(bool, Option<String>)> {
    fields.about("enabled", "Whether speech recognition is on.");
    let (enabled, language) = (fields.boolean("enabled"), read_language(fields));
    Some((fields.require("enabled", enabled)?, language))
}

/// Reads a language tag such as `en` or `pt-BR` (RFC 5646 §2.1).
fn read_language(fields: &mut Fields<'_>) -> Option<String> {
    fields.about("language", "The spoken language, such as `en` or `pt-BR`. Default: detected automatically.");
    let tag = fields.text("language", 0..=35)?.replace('_', "-");
    let mut parts = tag.split('-');
    let is_language =
        |part: &str| (2..=8).contains(&part.len()) && part.bytes().all(|letter| letter.is_ascii_alphabetic());
    let is_other =
        |part: &str| (1..=8).contains(&part.len()) && part.bytes().all(|letter| letter.is_ascii_alphanumeric());
    if tag.is_empty() {
        return None;
    }
    if parts.next().is_some_and(is_language) && parts.all(is_other) {
        return Some(tag);
    }
    fields.add_error("language", "unknown_value", "`language` must be a language tag such as `en` or `pt-BR`");
    None
}
