//! The entries of the audit trail in responses.

use plenary_directory::model::{AuditEntry, MeetingId, ParticipantId, SubjectId, TenantId, Timestamp};
use plenary_directory::state::State;
use schemars::JsonSchema;
use serde::Serialize;

use crate::app::App;
use crate::auth::audit::Actor;
use crate::features::accounts::names::display_name;

/// An entry of the audit trail.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "AuditEntry")]
pub(crate) struct AuditEntryView {
    sequence: u64,
    timestamp: Timestamp,
    action: String,
    meeting_id: Option<MeetingId>,
    /// The affected participants.
    participant_ids: Vec<ParticipantId>,
    /// The id of another affected record, such as a user or an API key.
    about: Option<String>,
    /// The user to whom meetings were handed over.
    #[serde(skip_serializing_if = "Option::is_none")]
    recipient: Option<String>,
    /// The user who performed the action.
    user_id: Option<String>,
    name: Option<String>,
    /// The IP address of the request.
    address: Option<String>,
    /// The personal data of the user who performed the action has been erased.
    forgotten: bool,
    revision: u64,
}

impl AuditEntryView {
    pub(crate) fn new(app: &App, state: &State, entry: &AuditEntry) -> Self {
        let text = app.settings.keyring.open(entry.subject, &entry.sealed);
        let actor: Option<Actor> = text.and_then(|text| serde_json::from_str(&text).ok());
        let built_in = match entry.subject {
            SubjectId::RETENTION => Some("Retention"),
            SubjectId::PROVIDER => Some("Identity provider"),
            SubjectId::AUTOMATIC => Some("Plenary"),
            _ => None,
        };
        let actor = actor.or_else(|| Some(Actor { name: Some(built_in?.to_owned()), ..Actor::default() }));
        let forgotten = actor.is_none();
        // If `about` holds a subject id, resolve it to the id of the person that it belongs to.
        let mut parts = entry.about.iter().flat_map(|about| about.split('>')).map(|about| match about.parse() {
            Ok(subject) => state.owner(SubjectId::new(subject)).map(ToString::to_string),
            Err(_) => Some(about.to_owned()),
        });
        let (about, recipient) = (parts.next().flatten(), parts.next().flatten());
        let Actor { user_id, name, address, .. } = actor.unwrap_or_default();
        Self {
            sequence: entry.sequence,
            timestamp: entry.at,
            action: entry.action.clone(),
            meeting_id: entry.meeting,
            participant_ids: entry.participants.clone(),
            about,
            recipient,
            user_id,
            name,
            address,
            forgotten,
            revision: entry.revision,
        }
    }
}

/// An entry of the audit trail, with the current names of what it refers to.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct ListedAuditEntry {
    #[serde(flatten)]
    entry: AuditEntryView,
    /// `null` if the entry is about no meeting, or the meeting was deleted.
    meeting_name: Option<String>,
    /// The name of the user, API key, invitation or webhook in `about`; `null` if it no longer exists.
    about_name: Option<String>,
    /// The name of the user in `recipient`, while they exist.
    #[serde(skip_serializing_if = "Option::is_none")]
    recipient_name: Option<String>,
}

impl ListedAuditEntry {
    pub(super) fn new(app: &App, state: &State, stored: &AuditEntry) -> Self {
        let entry = AuditEntryView::new(app, state, stored);
        let meeting = stored.meeting.and_then(|id| state.listed_meeting(id));
        Self {
            meeting_name: meeting.map(|meeting| meeting.name.clone()),
            about_name: entry.about.as_deref().and_then(|about| name_of(state, &stored.tenant, about)),
            recipient_name: entry.recipient.as_deref().and_then(|user| name_of(state, &stored.tenant, user)),
            entry,
        }
    }
}

fn name_of(state: &State, tenant: &TenantId, id: &str) -> Option<String> {
    let webhook = || {
        let webhook = state.webhook(tenant, id.parse().ok()?)?;
        Some(if webhook.description.is_empty() { &webhook.url } else { &webhook.description }.clone())
    };
    let invitation = || state.invitation(id.parse().ok()?).filter(|one| one.tenant == *tenant)?.email.clone();
    let user_or_key = || display_name(state, tenant, &id.parse().ok()?);
    webhook().or_else(invitation).or_else(user_or_key)
}
