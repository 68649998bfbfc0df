//! The export of a person's data. It is streamed in chunks, so it can have any size.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use axum::BoxError;
use axum::body::{Body, Bytes};
use futures_util::stream::try_unfold;
use plenary_directory::directory::ProposeError;
use plenary_directory::model::{
    AuditEntry, InvitationId, KeyId, MailId, MeetingId, Participant, ParticipantId, TenantId, UserId, UserKind,
};
use plenary_directory::state::{AuditArchive, AuditFilter, ContentKind, Need, PersonIdentity, State};
use serde::Serialize;
use serde_json::json;
use uuid::Uuid;

use super::content::{Entries, lists_of};
use super::view::{PersonalData, UserRecords};
use crate::app::App;
use crate::archives::Person;
use crate::features::accounts::view::{ApiKeyView, InvitationView};
use crate::features::audit::archives;
use crate::features::audit::view::AuditEntryView;
use crate::features::mail::view::EmailView;
use crate::features::meetings::view::MeetingView;
use crate::features::registrations::view::ExportedRegistration;
use crate::http::personal_data::Subject;
use crate::http::problem::Problem;
use crate::http::response::{ApiResponse, Streamed};
use crate::http::streamed::json_response;
use crate::transfers::Transfer;

/// A chunk is sent as soon as it reaches this size.
const CHUNK_BYTES: usize = 64 * 1024;

/// Stands for a person in a meeting to which they have added something without having joined it.
const UNJOINED: ParticipantId = ParticipantId::from_uuid(Uuid::nil());

/// A piece of the export that has not been written yet.
enum Item {
    /// The name of the next list.
    List(&'static str),
    Action(Arc<AuditEntry>),
    /// An archive of the audit trail, which is replaced with its matching entries when its turn comes.
    Actions(Arc<AuditArchive>, Arc<AuditFilter>),
    Invitation(InvitationId),
    Key(KeyId),
    Mail(MailId),
    Meeting(MeetingId),
    /// A participant's entries of one list.
    Of(Entries, MeetingId, ParticipantId),
}

/// Where a person may have entries of a list, in the order of the export.
type Found = BTreeSet<(&'static str, MeetingId, ParticipantId)>;

fn lists() -> impl Iterator<Item = (&'static str, Entries)> {
    ContentKind::ALL.iter().flat_map(|kind| lists_of(*kind)).copied()
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Recipient {
    ThePerson,
    /// An administrator, whose export excludes private messages.
    Administrator,
}

/// An export in progress.
struct Export {
    app: App,
    /// All user ids of the person, the current one first.
    ids: Vec<UserId>,
    /// The person's participant records in resident meetings.
    person: Person,
    recipient: Recipient,
    /// One snapshot of the state, so that all chunks about resident meetings come from the same revision.
    state: Arc<State>,
    /// The archived meeting that was loaded last, and a state that contains it.
    loaded: Option<(MeetingId, Arc<State>)>,
    /// The registrations in archived meetings that are not approved. They belong to no participant record.
    registrations: Vec<ExportedRegistration>,
    items: VecDeque<Item>,
    /// The JSON text after the lists.
    end: Option<String>,
    text: Vec<u8>,
    has_list: bool,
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
    let lease = app.settings.transfers.admit(&owner, Transfer::Export)?;
    let (app, items, text) = (app.clone(), VecDeque::new(), Vec::new());
    let export = Export {
        app,
        ids: Vec::new(),
        person: Person::default(),
        recipient,
        state,
        loaded: None,
        registrations: Vec::new(),
        items,
        end: None,
        text,
        has_list: false,
        is_first: true,
    };
    let export = export.plan(&owner, tenant, user).await?;
    let chunks = try_unfold((export, owner), |(mut export, owner)| async move {
        export.load_actions().await?;
        if let Some(meeting) = export.missing_meeting() {
            export.load(meeting).await?;
        }
        let (app, turn) = (export.app.clone(), owner.clone());
        let next = move || export.next_chunk().map(|chunk| (chunk, (export, owner)));
        Ok::<_, BoxError>(app.exports.run_for(turn, next).await?)
    });
    Ok(json_response(revision, Body::from_stream(lease.for_stream(chunks))))
}

fn has_archives(state: &State, meeting: MeetingId) -> bool {
    !state.archives_for(meeting, Need::Everything).is_empty()
}

/// The person's entries in the audit trail, oldest first. Those in archives are not kept, since there can be millions.
async fn find_actions(app: &App, state: Arc<State>, identity: &PersonIdentity) -> Result<Vec<Item>, Problem> {
    let (tenant, subjects) = (identity.tenant(), Some(state.subjects_of(identity).collect()));
    let filter = Arc::new(AuditFilter { subjects, ..AuditFilter::new(tenant.clone()) });
    let wanted = Arc::clone(&filter);
    let find = move || {
        let resident: Vec<Item> = state.find_audit_entries(&wanted).cloned().map(Item::Action).collect();
        (state.find_audit_archives(&wanted), resident)
    };
    let ((candidates, resident), mut items) = (app.exports.run_for(tenant.to_string(), find).await?, Vec::new());
    for archive in candidates {
        let entries = archives::search(app, &archive, &filter).await;
        if !entries.map_err(|fault| fault.into_problem("ask the operator"))?.is_empty() {
            items.push(Item::Actions(archive, Arc::clone(&filter)));
        }
    }
    items.extend(resident);
    Ok(items)
}

impl Export {
    /// Finds the person's data. This reads each of their archives, so an unreadable one fails the request before the
    /// response begins.
    async fn plan(mut self, owner: &str, tenant: TenantId, user: UserId) -> Result<Self, Problem> {
        let (app, state) = (self.app.clone(), Arc::clone(&self.state));
        let in_memory = move || {
            let identity = state.whole_identity_of(&tenant, &user);
            let meetings = state.meetings_naming_person(&identity);
            let records = state.participants_of(&identity).map(|one| (one.meeting, one.id));
            let resident = records.filter(|(meeting, _)| !has_archives(&state, *meeting));
            let found: Found =
                resident.flat_map(|(meeting, id)| lists().map(move |(name, _)| (name, meeting, id))).collect();
            let series = state.participants_of(&identity).map(|one| one.meeting).filter(|id| has_archives(&state, *id));
            let archives: BTreeSet<MeetingId> = state.archives_of(&identity).chain(series).collect();
            let person: BTreeSet<ParticipantId> = state.participants_of(&identity).map(|one| one.id).collect();
            (identity, found, meetings, archives, person)
        };
        let (mut identity, mut found, meetings, archives, person) =
            app.exports.run_for(owner.to_owned(), in_memory).await?;
        self.ids = identity.users().collect();
        self.person = Arc::new(person);
        for meeting in archives {
            self.load(meeting).await?;
            let search = move || {
                self.search_archive(meeting, &mut identity, &mut found);
                (self, identity, found)
            };
            (self, identity, found) = app.exports.run_for(owner.to_owned(), search).await?;
        }
        let actions = find_actions(&app, Arc::clone(&self.state), &identity).await?;
        let finish = move || {
            found.extend(meetings.into_iter().flat_map(|meeting| self.lists_with_entries(meeting, UNJOINED)));
            self.with_items(&identity, &found, actions)
        };
        Ok(app.exports.run_for(owner.to_owned(), finish).await?)
    }

    /// Adds the person's data in the loaded archive to `found`. Lists without entries are left out, because the archive
    /// is loaded again for each list.
    fn search_archive(&mut self, meeting: MeetingId, identity: &mut PersonIdentity, found: &mut Found) {
        let state = self.state_for(meeting);
        let records: Vec<Participant> =
            state.participants_of(identity).filter(|one| one.meeting == meeting).cloned().collect();
        *identity = state.with_entered_addresses(identity.clone(), &records);
        if self.state.archive(meeting).is_some() {
            let requests = state.registration_requests_of(identity).filter(|(id, _)| *id == meeting);
            self.registrations.extend(requests.map(ExportedRegistration::of_request));
        }
        found.extend(
            records.iter().map(|one| one.id).chain([UNJOINED]).flat_map(|id| self.lists_with_entries(meeting, id)),
        );
    }

    fn lists_with_entries(&self, meeting: MeetingId, id: ParticipantId) -> Found {
        let state = self.state_for(meeting);
        let subject = self.subject(&state, meeting, id, &self.ids);
        let filled = lists().filter(|(_, entries)| entries(&subject).next().is_some());
        filled.map(|(name, _)| (name, meeting, id)).collect()
    }

    fn subject<'a>(&self, state: &'a State, meeting: MeetingId, id: ParticipantId, users: &'a [UserId]) -> Subject<'a> {
        // An identity provider may have given a former id to somebody else, whose private messages these would be. A
        // record without an account may have been found by that person's address.
        let is_former = |user: &UserId| user.kind() == UserKind::External && users.first() != Some(user);
        let account = state.participant(meeting, id).and_then(Participant::account);
        let is_reusable = account.map_or_else(|| users.iter().any(is_former), is_former);
        let is_for_administrator = self.recipient != Recipient::ThePerson;
        Subject { state, meeting, id, users, is_own: !is_for_administrator && !is_reusable, is_for_administrator }
    }

    fn with_items(mut self, identity: &PersonIdentity, found: &Found, actions: Vec<Item>) -> Self {
        let (state, items, tenant) = (&self.state, &mut self.items, identity.tenant());
        let created: BTreeSet<MeetingId> =
            identity.ids().flat_map(|id| state.meetings_created_by(tenant, id)).collect();
        let invitations = identity.addresses().flat_map(|address| state.invitations_to(tenant, address));
        let keys = identity.ids().flat_map(|id| state.keys_of(tenant, id));
        let mut all: BTreeMap<&str, Vec<Item>> = BTreeMap::from([
            ("actions", actions),
            ("invitations", invitations.map(|one| Item::Invitation(one.id)).collect()),
            ("keys", keys.map(|key| Item::Key(key.id)).collect()),
            ("mails", state.mails_of(identity).map(|mail| Item::Mail(mail.id)).collect()),
            ("meetings_created", created.into_iter().map(Item::Meeting).collect()),
        ]);
        for (name, entries) in lists() {
            let of_list = found.iter().filter(|(list, ..)| *list == name);
            all.insert(name, of_list.map(|(_, meeting, id)| Item::Of(entries, *meeting, *id)).collect());
        }
        items.extend(all.into_iter().flat_map(|(name, list)| std::iter::once(Item::List(name)).chain(list)));

        let own = json!(UserRecords::new(&self.app, state, identity, std::mem::take(&mut self.registrations)));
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

    fn is_at_archived_actions(&self) -> bool {
        matches!(self.items.front(), Some(Item::Actions(..)))
    }

    async fn load_actions(&mut self) -> Result<(), archives::Unreadable> {
        let Some(Item::Actions(archive, filter)) = self.items.front() else { return Ok(()) };
        let entries = archives::search(&self.app, archive, filter).await?;
        self.items.pop_front();
        entries.into_iter().rev().for_each(|entry| self.items.push_front(Item::Action(entry)));
        Ok(())
    }

    async fn load(&mut self, meeting: MeetingId) -> Result<(), ProposeError> {
        self.loaded = Some((meeting, self.app.archives.with_content_of(&self.state, meeting, &self.person).await?));
        Ok(())
    }

    fn state_for(&self, meeting: MeetingId) -> Arc<State> {
        let loaded = self.loaded.as_ref().filter(|(loaded, _)| *loaded == meeting);
        Arc::clone(loaded.map_or(&self.state, |(_, state)| state))
    }

    /// Writes the next chunk, which ends early if an archive has to be loaded. `None` at the end.
    fn next_chunk(&mut self) -> Option<Bytes> {
        while self.text.len() < CHUNK_BYTES && self.missing_meeting().is_none() && !self.is_at_archived_actions() {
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
                let before = if std::mem::replace(&mut self.has_list, true) { "]" } else { "" };
                self.text.extend(format!(r#"{before},"{name}":["#).into_bytes());
                self.is_first = true;
            }
            Item::Action(entry) => self.write_value(Some(AuditEntryView::new(&self.app, &state, entry))),
            Item::Actions(..) => unreachable!("a chunk ends before an archive"),
            Item::Invitation(id) => self.write_value(state.invitation(*id).map(InvitationView::new)),
            Item::Key(id) => self.write_value(state.key(*id).map(ApiKeyView::new)),
            Item::Mail(id) => self.write_value(state.mail(*id).map(EmailView::new)),
            Item::Meeting(id) => self.write_value(state.listed_meeting(*id).as_deref().map(MeetingView::new)),
            &Item::Of(entries, meeting, id) => {
                let (state, users) = (self.state_for(meeting), self.ids.clone());
                let subject = self.subject(&state, meeting, id, &users);
                entries(&subject).for_each(|entry| self.write_value(Some(entry)));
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
