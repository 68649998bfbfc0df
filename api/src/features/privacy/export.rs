//! The export of a person's data. It is streamed in chunks, so it can have any size.

use std::collections::{BTreeSet, VecDeque};
use std::iter::once;
use std::sync::Arc;

use axum::BoxError;
use axum::body::{Body, Bytes};
use futures_util::stream::try_unfold;
use plenary_directory::directory::ProposeError;
use plenary_directory::model::{
    Caption, ConsentAnswer, File, InvitationId, KeyId, MailId, MeetingId, Message, Participant, ParticipantId,
    Question, RoomVisit, SubjectId, TenantId, UserId,
};
use plenary_directory::state::{Need, PersonIdentity, State, Viewer};
use serde::Serialize;
use serde_json::json;
use uuid::Uuid;

use super::view::{
    Exported, ExportedCaption, ExportedConsent, ExportedDrawing, ExportedReactions, ExportedVisit, ExportedVote,
    Participation, PersonalData, UserRecords,
};
use crate::app::App;
use crate::features::accounts::view::{ApiKeyView, InvitationView};
use crate::features::attendance::view::ExportedAttendance;
use crate::features::audit::view::AuditEntryView;
use crate::features::chat::view::MessageView;
use crate::features::files::view::SharedFile;
use crate::features::mail::view::EmailView;
use crate::features::meetings::view::MeetingView;
use crate::features::quality::view::ExportedQuality;
use crate::features::questions::view::question_info;
use crate::http::problem::Problem;
use crate::http::response::{ApiResponse, Streamed};
use crate::http::streamed::json_response;
use crate::room_bus::Element;

/// A chunk is sent as soon as it reaches this size.
const CHUNK_BYTES: usize = 64 * 1024;

/// The uploader of the slides that a host has added without having joined.
const UNJOINED: ParticipantId = ParticipantId::from_uuid(Uuid::nil());

/// A piece of the export that has not been written yet.
enum Item {
    /// The name of the next list.
    List(&'static str),
    Action(u64),
    Invitation(InvitationId),
    Key(KeyId),
    Mail(MailId),
    Meeting(MeetingId),
    /// One kind of data of a participant.
    Of(Kind, MeetingId, ParticipantId),
}

/// The kinds of data that a participant has in a meeting.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    /// The times and the activity in each occurrence.
    Attendance,
    /// Visits to breakout rooms.
    BreakoutRooms,
    Captions,
    /// Answers to requests for recording consent.
    Consent,
    /// Whiteboard elements.
    Drawings,
    Files,
    MessageReactions,
    Messages,
    Participation,
    /// The quality history.
    Quality,
    /// The questions that they have asked or answered.
    Questions,
    /// Votes in polls.
    Votes,
}

impl Kind {
    /// The kinds of data that a participant may have.
    fn of(state: &State, one: &Participant) -> impl Iterator<Item = Self> + use<> {
        let always = [Self::Consent, Self::Files, Self::MessageReactions, Self::Participation];
        let attended = [
            Self::Attendance,
            Self::BreakoutRooms,
            Self::Captions,
            Self::Drawings,
            Self::Quality,
            Self::Questions,
            Self::Votes,
        ];
        let attended = one.joined_at.map(|_| attended).into_iter().flatten();
        always.into_iter().chain(attended).chain(state.may_have_written(one).then_some(Self::Messages))
    }
}

/// Where a person has data, in the order of the export.
type Found = BTreeSet<(Kind, MeetingId, ParticipantId)>;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Recipient {
    ThePerson,
    /// An administrator, whose export excludes private messages.
    Administrator,
}

/// An export in progress.
struct Export {
    app: App,
    /// All user ids of the person.
    ids: Vec<UserId>,
    recipient: Recipient,
    /// One snapshot of the state, so that all chunks about resident meetings come from the same revision.
    state: Arc<State>,
    /// The archived meeting that was loaded last, and a state that contains it.
    loaded: Option<(MeetingId, Arc<State>)>,
    items: VecDeque<Item>,
    /// The JSON text after the lists.
    end: Option<String>,
    text: Vec<u8>,
    /// Whether the next value is the first of its list.
    is_first: bool,
}

/// The response with all data of a person.
pub(crate) async fn export(
    app: &App,
    state: Arc<State>,
    tenant: TenantId,
    user: UserId,
    recipient: Recipient,
) -> Result<Streamed<ApiResponse<PersonalData>>, Problem> {
    let (revision, owner) = (state.revision(), tenant.to_string());
    let (app, items, text) = (app.clone(), VecDeque::new(), Vec::new());
    let export =
        Export { app, ids: Vec::new(), recipient, state, loaded: None, items, end: None, text, is_first: true };
    let export = export.plan(&owner, tenant, user).await?;
    let chunks = try_unfold((export, owner), |(mut export, owner)| async move {
        if let Some(meeting) = export.missing_meeting() {
            export.load(meeting).await?;
        }
        let (app, turn) = (export.app.clone(), owner.clone());
        let next = move || export.next_chunk().map(|chunk| (chunk, (export, owner)));
        Ok::<_, BoxError>(app.exports.run_for(turn, next).await?)
    });
    Ok(json_response(revision, Body::from_stream(chunks)))
}

fn has_archives(state: &State, meeting: MeetingId) -> bool {
    !state.archives_for(meeting, Need::Everything).is_empty()
}

/// Whether a file is a page of a user's own deck.
fn is_slide_of(state: &State, file: &File, ids: &[UserId]) -> bool {
    let slides = file.whiteboard.and_then(|id| state.whiteboard(file.meeting, id)?.slides.as_deref());
    slides.is_some_and(|slides| slides.owner.as_ref().is_some_and(|owner| ids.contains(owner)))
}

/// Finds the slides that a user has added to a meeting without having joined it.
fn unjoined_slides(state: &State, meeting: MeetingId, ids: &[UserId]) -> Option<(Kind, MeetingId, ParticipantId)> {
    let has_any = state.files(meeting).any(|file| file.participant == UNJOINED && is_slide_of(state, file, ids));
    has_any.then_some((Kind::Files, meeting, UNJOINED))
}

impl Export {
    /// Finds the person's data. This reads each of their archives, so an unreadable one fails the request before the
    /// response begins.
    async fn plan(mut self, owner: &str, tenant: TenantId, user: UserId) -> Result<Self, Problem> {
        let (app, state) = (self.app.clone(), Arc::clone(&self.state));
        let in_memory = move || {
            let identity = state.whole_identity_of(&tenant, &user);
            let ids: Vec<UserId> = identity.users().collect();
            let kinds = |one: &Participant| {
                let (meeting, id) = (one.meeting, one.id);
                Kind::of(&state, one).map(move |kind| (kind, meeting, id))
            };
            let resident = state.participants_of(&identity).filter(|one| !has_archives(&state, one.meeting));
            let mut found: Found = resident.flat_map(kinds).collect();
            let mut meetings = state.meetings_naming_person(&identity);
            meetings.extend(state.participants_of(&identity).map(|one| one.meeting));
            found.extend(meetings.into_iter().filter_map(|meeting| unjoined_slides(&state, meeting, &ids)));
            let series = state.participants_of(&identity).map(|one| one.meeting).filter(|id| has_archives(&state, *id));
            let archives: BTreeSet<MeetingId> = state.archives_of(&identity).chain(series).collect();
            (identity, found, archives)
        };
        let (mut identity, mut found, archives) = app.exports.run_for(owner.to_owned(), in_memory).await?;
        self.ids = identity.users().collect();
        for meeting in archives {
            self.load(meeting).await?;
            let search = move || {
                self.search_archive(meeting, &mut identity, &mut found);
                (self, identity, found)
            };
            (self, identity, found) = app.exports.run_for(owner.to_owned(), search).await?;
        }
        Ok(app.exports.run_for(owner.to_owned(), move || self.with_items(&identity, &found)).await?)
    }

    /// Adds the person's data in the loaded archive to `found`. Kinds without data are left out, because the archive is
    /// loaded again for each kind.
    fn search_archive(&mut self, meeting: MeetingId, identity: &mut PersonIdentity, found: &mut Found) {
        let state = self.state_for(meeting);
        let records: Vec<Participant> =
            state.participants_of(identity).filter(|one| one.meeting == meeting).cloned().collect();
        found.extend(unjoined_slides(&state, meeting, &self.ids));
        *identity = state.with_entered_addresses(identity.clone(), &records);
        for (kind, id) in records.iter().flat_map(|one| Kind::of(&state, one).map(|kind| (kind, one.id))) {
            self.write_data(kind, meeting, id);
            found.extend((!std::mem::take(&mut self.text).is_empty()).then_some((kind, meeting, id)));
        }
    }

    fn with_items(mut self, identity: &PersonIdentity, found: &Found) -> Self {
        let (state, items, tenant) = (&self.state, &mut self.items, identity.tenant());
        let subjects: Vec<SubjectId> = state.subjects_of(identity).collect();
        let created: BTreeSet<MeetingId> =
            identity.ids().flat_map(|id| state.meetings_created_by(tenant, id)).collect();
        let list = |name, wanted: Kind| {
            let of_kind = found.iter().filter(move |(kind, ..)| *kind == wanted);
            once(Item::List(name)).chain(of_kind.map(|(kind, meeting, id)| Item::Of(*kind, *meeting, *id)))
        };

        items.push_back(Item::List("actions"));
        let actions = state.audit(0).filter(|entry| subjects.contains(&entry.subject));
        items.extend(actions.map(|entry| Item::Action(entry.sequence)));
        items.extend(list("attendance", Kind::Attendance));
        items.extend(list("breakout_rooms", Kind::BreakoutRooms));
        items.extend(list("captions", Kind::Captions));
        items.extend(list("consents", Kind::Consent));
        items.extend(list("drawings", Kind::Drawings));
        items.extend(list("files", Kind::Files));
        items.push_back(Item::List("invitations"));
        let invitations = identity.addresses().flat_map(|address| state.invitations_to(tenant, address));
        items.extend(invitations.map(|one| Item::Invitation(one.id)));
        items.push_back(Item::List("keys"));
        items.extend(identity.ids().flat_map(|id| state.keys_of(tenant, id)).map(|key| Item::Key(key.id)));
        items.push_back(Item::List("mails"));
        items.extend(state.mails_of(identity).map(|mail| Item::Mail(mail.id)));
        items.push_back(Item::List("meetings_created"));
        items.extend(created.into_iter().map(Item::Meeting));
        items.extend(list("message_reactions", Kind::MessageReactions));
        items.extend(list("messages", Kind::Messages));
        items.extend(list("participations", Kind::Participation));
        items.extend(list("quality", Kind::Quality));
        items.extend(list("questions", Kind::Questions));
        items.extend(list("votes", Kind::Votes));

        let own = json!(UserRecords::new(&self.app, state, identity));
        self.text = format!(r#"{{"data":{own}"#).into_bytes();
        // Reopen the object, because the lists follow its fields.
        self.text.pop();
        self.end = Some(r#"]},"success":true}"#.to_owned());
        self
    }

    /// The archived meeting that must be loaded before the next item can be written.
    fn missing_meeting(&self) -> Option<MeetingId> {
        let Item::Of(_, meeting, _) = self.items.front()? else { return None };
        let is_loaded = self.loaded.as_ref().is_some_and(|(loaded, _)| loaded == meeting);
        (!is_loaded && has_archives(&self.state, *meeting)).then_some(*meeting)
    }

    async fn load(&mut self, meeting: MeetingId) -> Result<(), ProposeError> {
        self.loaded = Some((
            meeting,
            self.app.directory().with_meeting(Arc::clone(&self.state), meeting, Need::Everything).await?,
        ));
        Ok(())
    }

    fn state_for(&self, meeting: MeetingId) -> Arc<State> {
        let loaded = self.loaded.as_ref().filter(|(loaded, _)| *loaded == meeting);
        Arc::clone(loaded.map_or(&self.state, |(_, state)| state))
    }

    /// Writes the next chunk, which ends early if an archive has to be loaded. `None` at the end.
    fn next_chunk(&mut self) -> Option<Bytes> {
        while self.text.len() < CHUNK_BYTES && self.missing_meeting().is_none() {
            let Some(item) = self.items.pop_front() else {
                self.text.extend(self.end.take().into_iter().flat_map(String::into_bytes));
                break;
            };
            self.write(&item);
        }
        let chunk = std::mem::take(&mut self.text);
        (!chunk.is_empty() || self.end.is_some()).then(|| chunk.into())
    }

    fn write(&mut self, item: &Item) {
        let state = Arc::clone(&self.state);
        match item {
            Item::List(name) => {
                // Every list except the first must close the previous one.
                let before = if *name == "actions" { "" } else { "]" };
                self.text.extend(format!(r#"{before},"{name}":["#).into_bytes());
                self.is_first = true;
            }
            Item::Action(sequence) => {
                let entry = state.audit(*sequence).next().map(|entry| AuditEntryView::new(&self.app, &state, entry));
                self.write_value(entry);
            }
            Item::Invitation(id) => self.write_value(state.invitation(*id).map(InvitationView::new)),
            Item::Key(id) => self.write_value(state.key(*id).map(ApiKeyView::new)),
            Item::Mail(id) => self.write_value(state.mail(*id).map(EmailView::new)),
            Item::Meeting(id) => self.write_value(state.listed_meeting(*id).as_deref().map(MeetingView::new)),
            Item::Of(kind, meeting, id) => self.write_data(*kind, *meeting, *id),
        }
    }

    fn write_data(&mut self, kind: Kind, meeting: MeetingId, id: ParticipantId) {
        let (state, is_own) = (self.state_for(meeting), self.recipient == Recipient::ThePerson);
        let is_shown = |message: &Message| is_own || message.to.is_none();
        match kind {
            Kind::Attendance => {
                for one in
                    state.participant(meeting, id).into_iter().flat_map(|who| ExportedAttendance::all(&state, who))
                {
                    self.write_value(Some(one));
                }
            }
            Kind::BreakoutRooms => {
                for RoomVisit { room, name, entered_at, left_at } in state.room_visits_of(meeting, id).cloned() {
                    self.write_value(Some(ExportedVisit {
                        meeting_id: meeting,
                        room_id: room,
                        name,
                        entered_at,
                        left_at,
                    }));
                }
            }
            Kind::Captions => {
                for (_, caption) in
                    state.captions(meeting).filter(|(_, caption)| caption.participant.or(caption.writer) == Some(id))
                {
                    let Caption { text, start, end, language, .. } = caption.clone();
                    self.write_value(Some(ExportedCaption { meeting_id: meeting, text, start, end, language }));
                }
            }
            Kind::Consent => {
                let proofs = state.recordings(meeting).filter_map(|one| state.proof_of_consent(one, id));
                let answers = proofs.flat_map(|proof| &proof.answers).chain(state.last_consent(meeting, id));
                // Deduplicate, because one consent answer can apply to several recordings.
                let answers: BTreeSet<_> = answers.map(|one| (one.at, one.answer == ConsentAnswer::Agreed)).collect();
                for (at, agreed) in answers {
                    self.write_value(Some(ExportedConsent { meeting_id: meeting, agreed, answered_at: at }));
                }
            }
            Kind::Drawings => {
                for whiteboard in state.whiteboards(meeting) {
                    let theirs = state.elements(whiteboard.id).filter(|(_, one)| one.is_by(id));
                    let elements = theirs.filter_map(|(element, stored)| Element::from_stored(element, stored)?.json);
                    for element in elements.filter_map(|json| serde_json::from_str(&json).ok()) {
                        self.write_value(Some(ExportedDrawing {
                            meeting_id: meeting,
                            whiteboard_id: whiteboard.id,
                            element,
                        }));
                    }
                }
            }
            Kind::Files => {
                let ids = self.ids.clone();
                let uploaded = state.files(meeting).filter(|file| file.participant == id);
                let theirs = uploaded.filter(|file| id != UNJOINED || is_slide_of(&state, file, &ids));
                for file in
                    theirs.filter(|file| is_own || file.slide.is_some() || state.is_file_visible_to(file, None, true))
                {
                    self.write_value(Some(Exported { meeting_id: meeting, record: SharedFile::new(&state, file) }));
                }
            }
            Kind::Messages => {
                for (sequence, message) in
                    state.messages(meeting).filter(|(_, message)| message.participant == id && is_shown(message))
                {
                    let record = MessageView::new(&state, meeting, sequence, message, Some(id));
                    self.write_value(Some(Exported { meeting_id: meeting, record }));
                }
            }
            Kind::MessageReactions => {
                for sequence in state.reacted_to(meeting, id) {
                    let Some(message) = state.message_at(meeting, sequence).filter(|one| is_shown(one)) else {
                        continue;
                    };
                    let reactions = state.reactions_by(meeting, sequence, id).to_vec();
                    self.write_value(Some(ExportedReactions {
                        meeting_id: meeting,
                        message_id: message.id,
                        reactions,
                    }));
                }
            }
            Kind::Participation => {
                self.write_value(state.participant(meeting, id).map(|one| Participation::new(&state, one)));
            }
            Kind::Quality => self.write_value(ExportedQuality::new(&state, meeting, id)),
            Kind::Questions => {
                let viewer = &Viewer::host(meeting, Some(id));
                let is_theirs = |one: &&Question| [one.participant, one.answered_by].contains(&Some(id));
                for question in state.questions(meeting).filter(is_theirs) {
                    let question = question_info(&state, question, viewer);
                    self.write_value(question.map(|record| Exported { meeting_id: meeting, record }));
                }
            }
            Kind::Votes => {
                // Anonymous polls are omitted: together with the results, even the fact that a person voted could
                // reveal their choice.
                for (poll, choices) in state.polls(meeting).filter_map(|poll| Some((poll, state.vote_of(poll, id)?))) {
                    let options = &poll.content.options;
                    let text = |choice: &u8| options.get(usize::from(*choice)).map(|option| option.text.clone());
                    let (question, choices) =
                        (poll.content.question.clone(), choices.iter().filter_map(text).collect());
                    self.write_value(Some(ExportedVote { meeting_id: meeting, poll_id: poll.id, question, choices }));
                }
            }
        }
    }

    fn write_value(&mut self, value: Option<impl Serialize>) {
        let Some(value) = value else { return };
        if !std::mem::take(&mut self.is_first) {
            self.text.push(b',');
        }
        // `json!` sorts the keys, so the export does not depend on the order of fields in the views.
        serde_json::to_writer(&mut self.text, &json!(value)).expect("JSON values can be written to memory");
    }
}
